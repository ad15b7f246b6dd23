/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The administrator's programs, with real processes. This file is its own runner. */
#include "tests/unit/unit.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "daemons/clogd/process/program.h"
#include "daemons/shared/clock.h"

#define SOCKET   "test_program.socket" /* only one test listens there */
#define PID_FILE "test_program.pid"
#define LONG_MS  30000
/* Its child is in its process group, and has its output open. */
#define LEAVE_CHILD "sleep 60 & echo $! >" PID_FILE ".new; mv " PID_FILE ".new " PID_FILE "; "

static void prepare(struct program *program, const char *script, uint32_t limit_ms)
{
	(void)unlink(PID_FILE);
	program_init(program, "/bin/sh", limit_ms, 19);
	program_add_argument(program, "-c");
	program_add_argument(program, script);
}

static void *run(void *program)
{
	program_run(program, SOCKET);
	return NULL;
}

static void assert_result(struct program *program, bool has_succeeded, const char *words)
{
	assert_string_equal(program->words, words);
	assert_int_equal(program->has_succeeded, has_succeeded);
	program_free(program);
}

static void assert_script(const char *script, bool has_succeeded, const char *words)
{
	struct program program;

	prepare(&program, script, LONG_MS);
	run(&program);
	assert_result(&program, has_succeeded, words);
}

/* Of LEAVE_CHILD; waits for it. */
static pid_t take_child(void)
{
	char text[16] = "";
	FILE *file;

	for (int i = 0; i < LONG_MS / 10 && access(PID_FILE, F_OK) != 0; i++)
		usleep(10000);
	file = fopen(PID_FILE, "r");
	assert_non_null(file);
	assert_non_null(fgets(text, sizeof(text), file));
	assert_int_equal(fclose(file), 0);
	assert_int_equal(unlink(PID_FILE), 0);
	return (pid_t)strtol(text, NULL, 10);
}

/* It is an orphan, and may stay a zombie for long. */
static bool is_running(pid_t pid)
{
	char text[256];
	FILE *file;
	bool is_read;

	(void)snprintf(text, sizeof(text), "/proc/%d/stat", pid);
	file = fopen(text, "r");
	if (!file)
		return false;
	is_read = fgets(text, sizeof(text), file);
	assert_int_equal(fclose(file), 0);
	return is_read && !strstr(text, ") Z ");
}

static void assert_ends(pid_t pid)
{
	for (int i = 0; i < 500 && is_running(pid); i++)
		usleep(10000);
	assert_false(is_running(pid));
}

static void arguments_arrive_unchanged(void **state)
{
	static const char *const arguments[] = {"[%s]", "a  b", "", "$(echo c)", "'\"*;", "-n", ""};
	struct program program;

	(void)state;
	program_init(&program, "/usr/bin/printf", LONG_MS, 0);
	for (size_t i = 0; i < ARRAY_SIZE(arguments); i++)
		program_add_argument(&program, arguments[i]);
	run(&program);
	assert_result(&program, true, "[a  b][][$(echo c)]['\"*;][-n][]");
	prepare(&program, "printf %s \"$0\" | od -An -tx1", LONG_MS);
	program_add_argument(&program, "a\n\xff");
	run(&program);
	assert_result(&program, true, "61 0a ff");
}

static void it_gets_its_limit_and_niceness_and_nothing_of_the_daemon(void **state)
{
	(void)state;
	assert_int_equal(setenv("NOTIFY_SOCKET", "inherited", 1), 0);
	assert_script("echo $CLOGD_TIMEOUT $(nice) ${NOTIFY_SOCKET-unset}", true, "30 19 unset");
	assert_script("cat; ls /proc/self/fd | xargs", true, "0 1 2 3"); /* 3 is the directory */
}

static void only_status_0_is_a_success(void **state)
{
	(void)state;
	assert_script("exit 0", true, "");
	assert_script("exit 1", false, "exit status 1");
	assert_script("echo 0 errors; exit 255", false, "0 errors (exit status 255)");
	assert_script("kill -TERM $$", false, "ended by signal 15");
}

static void the_last_line_is_kept(void **state)
{
	struct program program;

	(void)state;
	assert_script("echo one; echo two >&2", true, "two");
	assert_script("printf 'one\\r\\n  two\\r\\n \\t\\n\\n'", true, "two");
	assert_script("printf 'one\\ntw'; sleep 0.1; printf o", true, "two");
	assert_script("seq 100000", true, "100000");
	assert_script("printf '\\033[2J'", true, "\\x1b[2J");
	prepare(&program, "printf 'begin%01000d' 0; exit 3", LONG_MS);
	run(&program);
	assert_says(program.words, "begin000");
	assert_says(program.words, "000 (exit status 3)");
	program_free(&program);
}

static void a_missing_program_is_named(void **state)
{
	struct program program;

	(void)state;
	program_init(&program, "/nonexistent/fence", LONG_MS, 0);
	run(&program);
	assert_result(&program, false, "/nonexistent/fence: No such file or directory");
}

static void too_long_a_request_is_not_cut(void **state)
{
	static char argument[PROGRAM_REQUEST_SIZE];
	struct program program;

	(void)state;
	memset(argument, 'a', sizeof(argument) - 1);
	prepare(&program, "exit 0", LONG_MS);
	program_add_argument(&program, argument);
	run(&program);
	assert_false(program.has_succeeded);
	assert_says(program.words, "has not answered");
	program_free(&program);
}

static void the_limit_kills_the_whole_process_group(void **state)
{
	uint64_t begun_ms = clock_now_ms();
	struct program program;

	(void)state;
	prepare(&program, "trap '' TERM; " LEAVE_CHILD "echo waiting; wait", 2000);
	run(&program);
	assert_in_range(clock_now_ms() - begun_ms, 2000, LONG_MS);
	assert_result(&program, false, "waiting (killed after 2 s)");
	assert_ends(take_child());
}

static void a_stop_kills_it_too(void **state)
{
	uint64_t begun_ms = clock_now_ms();
	struct program program;
	pthread_t thread;
	pid_t child;

	(void)state;
	prepare(&program, LEAVE_CHILD "wait", LONG_MS);
	assert_int_equal(pthread_create(&thread, NULL, run, &program), 0);
	child = take_child();
	program_stop(&program);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_true(clock_now_ms() - begun_ms < LONG_MS);
	assert_false(program.has_succeeded);
	assert_ends(child);
	program_free(&program);
}

/* However the program has failed, and wherever its descendants have gone. */
static void nothing_outlives_a_failure(void **state)
{
	static const char *const starts[] = {"", "timeout 60", "setsid", "setsid --fork"};
	static const char *const ends[] = {"sleep 60", "exit 1", "kill $$", "kill $PPID; sleep 60"};

	(void)state;
	for (size_t i = 0; i < 16; i++) {
		struct program program;
		char script[256];

		(void)snprintf(script, sizeof(script),
			       "%s sh -c '" LEAVE_CHILD "wait' & until [ -e " PID_FILE
			       " ]; do sleep 0.01; done; %s",
			       starts[i / 4], ends[i % 4]);
		prepare(&program, script, i % 4 ? LONG_MS : 2000);
		run(&program);
		assert_false(program.has_succeeded);
		assert_ends(take_child());
		program_free(&program);
	}
}

/* As a mailer does, to deliver in the background. */
static void a_child_may_outlive_a_program_that_has_ended(void **state)
{
	pid_t child;

	(void)state;
	assert_script(LEAVE_CHILD "echo queued", true, "queued");
	child = take_child();
	assert_true(is_running(child));
	assert_int_equal(kill(child, SIGKILL), 0);
}

/* Plays clogd-command.socket, whose runner may be of another version: so these bytes must not change. */
static void a_listening_runner_is_asked_instead(void **state)
{
	static const char expected[] = "30000\00019\0/bin/sh\0-c\0exit 1";
	struct sockaddr_un address = {AF_UNIX, SOCKET};
	int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	struct program program;
	char request[100];
	pthread_t thread;
	int runner;

	(void)state;
	(void)unlink(SOCKET);
	assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
	assert_int_equal(listen(listener, 1), 0);
	prepare(&program, "exit 1", LONG_MS);
	assert_int_equal(pthread_create(&thread, NULL, run, &program), 0);
	assert_int_equal(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, LONG_MS), 1);
	runner = accept(listener, NULL, NULL);
	assert_int_equal(recv(runner, request, sizeof(request), 0), sizeof(expected));
	assert_memory_equal(request, expected, sizeof(expected));
	assert_int_equal(send(runner, "0done", 5, 0), 5);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_result(&program, true, "done");
	close(runner);
	close(listener);
	/* The name is left behind when the unit stops. */
	assert_script("echo child", true, "child");
	assert_int_equal(unlink(SOCKET), 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(arguments_arrive_unchanged),
		cmocka_unit_test(it_gets_its_limit_and_niceness_and_nothing_of_the_daemon),
		cmocka_unit_test(only_status_0_is_a_success),
		cmocka_unit_test(the_last_line_is_kept),
		cmocka_unit_test(a_missing_program_is_named),
		cmocka_unit_test(too_long_a_request_is_not_cut),
		cmocka_unit_test(the_limit_kills_the_whole_process_group),
		cmocka_unit_test(a_stop_kills_it_too),
		cmocka_unit_test(nothing_outlives_a_failure),
		cmocka_unit_test(a_child_may_outlive_a_program_that_has_ended),
		cmocka_unit_test(a_listening_runner_is_asked_instead),
	};

	if (argc > 1 && strcmp(argv[1], PROGRAM_OPTION) == 0)
		return program_runner_main();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
