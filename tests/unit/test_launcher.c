/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests through the launcher. This program is the daemon, the launcher and the helpers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <argz.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/clogd/process/launcher.h"
#include "daemons/shared/process_title.h"

#define TEXT_SIZE    512
#define DESCRIPTORS  64
#define THREADS      8
#define STARTS_EACH  20
#define MOST_PATIENT 19

static char text[TEXT_SIZE];

static void tell_surroundings(char *line)
{
	sigset_t all;
	sigset_t blocked;
	int open_count = 0;

	for (int descriptor = 0; descriptor < DESCRIPTORS; descriptor++)
		open_count += fcntl(descriptor, F_GETFD) >= 0;
	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, &blocked);
	text_append(line, TEXT_SIZE,
		    "%d descriptors, niceness %d, own group %d, blocked %d, alarm %u", open_count,
		    getpriority(PRIO_PROCESS, 0), getpgrp() == getpid(),
		    sigismember(&blocked, SIGTERM), alarm(60));
}

static void tell_title(char *line)
{
	int descriptor = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);

	if (read(descriptor, line, TEXT_SIZE - 1) > 0)
		line[strlen(line)] = ' ';
	close(descriptor);
}

/* Opens both ends of a FIFO in two requests, each of which waits for the other. */
static int meet(const char *path, const char *end)
{
	return close(open(path, *end == 'r' ? O_RDONLY : O_WRONLY));
}

/* A request is a few words, with a null byte after each. */
static int be_helper(void *request, size_t size, struct bytes_buffer *answer)
{
	int argc = (int)argz_count(request, size);
	char line[TEXT_SIZE] = "";
	char *argv[8];

	argz_extract(request, size, argv);
	process_title_set(request, size);
	if (strcmp(argv[0], "fail") == 0)
		return -(int)strtol(argv[1], NULL, 10);
	if (strcmp(argv[0], "die") == 0)
		return raise(SIGKILL);
	if (strcmp(argv[0], "meet") == 0)
		return meet(argv[1], argv[2]);
	if (strcmp(argv[0], "orphan") == 0)
		return kill(getppid(), SIGKILL);
	if (strcmp(argv[0], "surroundings") == 0)
		tell_surroundings(line);
	else if (strcmp(argv[0], "title") == 0)
		tell_title(line);
	else if (strcmp(argv[0], "pid") == 0)
		text_append(line, sizeof(line), "%d", getpid());
	else
		for (int i = 1; i < argc; i++)
			text_append(line, sizeof(line), "[%s]", argv[i]);
	bytes_put_raw(answer, line, strlen(line));
	return (uintptr_t)request % _Alignof(max_align_t) ? -EINVAL : 0;
}

static int ask_into(char answer[TEXT_SIZE], const char *const *arguments)
{
	struct bytes_buffer bytes = {0};
	struct bytes_buffer request = {0};
	int result;

	for (; *arguments; arguments++)
		bytes_put_raw(&request, *arguments, strlen(*arguments) + 1);
	result = launcher_run(request.data, request.size, MOST_PATIENT, &bytes,
			      (struct launcher_watch){0});
	bytes_free(&request);
	bytes_put_u8(&bytes, '\0');
	memcpy(answer, bytes.data, bytes.size);
	bytes_free(&bytes);
	return result;
}

#define ASK(...) ask_into(text, (const char *[]){__VA_ARGS__, NULL})

static pid_t helper_pid(void)
{
	assert_int_equal(ASK("pid"), 0);
	return (pid_t)strtol(text, NULL, 10);
}

static void a_helper_gets_its_arguments(void **state)
{
	(void)state;
	assert_int_equal(ASK("echo", "a b", "", "c"), 0);
	assert_string_equal(text, "[a b][][c]");
	assert_int_equal(ASK("fail", "17"), -17);
	assert_int_equal(ASK("title", "here"), 0);
	assert_string_equal(text, "title here");
}

/* The first test, so that the launcher is started with these signals and descriptors. */
static void a_request_inherits_nothing(void **state)
{
	int descriptor = open("/dev/null", O_RDONLY);
	sigset_t all;
	sigset_t former;

	(void)state;
	sigfillset(&all);
	assert_int_equal(sigprocmask(SIG_BLOCK, &all, &former), 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(ASK("surroundings"), 0);
		/* The standard ones, the launcher's socket, and the pipe for the answer. */
		assert_string_equal(text,
				    "5 descriptors, niceness 19, own group 1, blocked 0, alarm 0");
	}
	assert_int_equal(sigprocmask(SIG_SETMASK, &former, NULL), 0);
	close(descriptor);
}

static void a_helper_that_has_lacked_memory_is_not_used_again(void **state)
{
	pid_t first = helper_pid();

	(void)state;
	assert_int_equal(ASK("fail", "12"), -ENOMEM);
	assert_int_not_equal(helper_pid(), first);
}

static void a_helper_is_used_again_while_it_lives(void **state)
{
	pid_t first = helper_pid();

	(void)state;
	assert_int_equal(helper_pid(), first);
	assert_int_equal(ASK("die"), -EINTR);
	for (int i = 0; i < STARTS_EACH; i++)
		assert_int_equal(kill(helper_pid(), SIGKILL), 0);
}

static void an_idle_helper_ends(void **state)
{
	pid_t pid = helper_pid();

	(void)state;
	for (int left_ms = 60000; kill(pid, 0) == 0; left_ms -= 50) {
		assert_true(left_ms > 0);
		(void)usleep(50000);
	}
}

static void a_killed_launcher_is_replaced_and_its_helpers_finish(void **state)
{
	(void)state;
	for (int i = 0; i < STARTS_EACH; i++) {
		assert_int_equal(ASK("orphan"), 0);
		assert_int_equal(ASK("fail", "3"), -3);
	}
}

static void too_much_is_refused(void **state)
{
	static char longest[LAUNCHER_REQUEST_BYTES];

	(void)state;
	memset(longest, '0', sizeof(longest) - sizeof("fail"));
	assert_int_equal(ASK("fail", longest), -E2BIG);
	assert_int_equal(ASK("fail", longest + 1), 0);
}

static void *read_fifo(void *path)
{
	char answer[TEXT_SIZE];

	return ask_into(answer, (const char *[]){"meet", path, "r", NULL}) ? NULL : path;
}

static void no_request_waits_for_another(void **state)
{
	char path[] = "/tmp/clogd-launcher-XXXXXX";
	pthread_t thread;
	void *result;

	(void)state;
	close(mkstemp(path));
	assert_int_equal(unlink(path) || mkfifo(path, 0600), 0);
	assert_int_equal(pthread_create(&thread, NULL, read_fifo, path), 0);
	assert_int_equal(ASK("meet", path, "w"), 0);
	assert_int_equal(pthread_join(thread, &result), 0);
	assert_non_null(result);
	assert_int_equal(unlink(path), 0);
}

/* Counts the answers that were meant for this thread. */
static void *ask_often(void *answers)
{
	char word[32];
	char wanted[TEXT_SIZE];
	char answer[TEXT_SIZE];

	(void)snprintf(word, sizeof(word), "%p", answers);
	(void)snprintf(wanted, sizeof(wanted), "[%s]", word);
	for (int i = 0; i < STARTS_EACH; i++)
		*(int *)answers += ask_into(answer, (const char *[]){"echo", word, NULL}) == 0 &&
				   strcmp(answer, wanted) == 0;
	return NULL;
}

static void each_thread_gets_its_own_answers(void **state)
{
	pthread_t threads[THREADS];
	int answers[THREADS] = {0};

	(void)state;
	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, ask_often, &answers[i]), 0);
	for (size_t i = 0; i < THREADS; i++) {
		assert_int_equal(pthread_join(threads[i], NULL), 0);
		assert_int_equal(answers[i], STARTS_EACH);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_inherits_nothing),
		cmocka_unit_test(a_helper_gets_its_arguments),
		cmocka_unit_test(a_helper_is_used_again_while_it_lives),
		cmocka_unit_test(a_helper_that_has_lacked_memory_is_not_used_again),
		cmocka_unit_test(an_idle_helper_ends),
		cmocka_unit_test(a_killed_launcher_is_replaced_and_its_helpers_finish),
		cmocka_unit_test(too_much_is_refused),
		cmocka_unit_test(no_request_waits_for_another),
		cmocka_unit_test(each_thread_gets_its_own_answers),
	};

	if (argc > 1 && strcmp(argv[1], LAUNCHER_OPTION) == 0)
		return launcher_main(argc, argv, be_helper);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
