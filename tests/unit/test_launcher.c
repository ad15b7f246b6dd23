/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starting children through the launcher. This program is the daemon, the launcher and the children. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogd/process/launcher.h"

#define TEXT_SIZE    512
#define DESCRIPTORS  64
#define THREADS      8
#define STARTS_EACH  20
#define MOST_PATIENT 19

static void print_surroundings(void)
{
	sigset_t blocked;
	int open_count = 0;

	for (int descriptor = 0; descriptor < DESCRIPTORS; descriptor++)
		open_count += fcntl(descriptor, F_GETFD) >= 0;
	(void)sigprocmask(SIG_BLOCK, NULL, &blocked);
	printf("%d descriptors, niceness %d, own group %d, blocked %d", open_count,
	       getpriority(PRIO_PROCESS, 0), getpgrp() == getpid(), sigismember(&blocked, SIGTERM));
}

static int be_child(int argc, char **argv)
{
	if (strcmp(argv[0], "exit") == 0)
		return (int)strtol(argv[1], NULL, 10);
	if (strcmp(argv[0], "pause") == 0)
		return pause();
	if (strcmp(argv[0], "surroundings") == 0)
		print_surroundings();
	for (int i = 1; i < argc; i++)
		printf("[%s]", argv[i]);
	return argv[argc] != NULL;
}

/* Returns the exit status, or the negative number of the signal. */
static int finish(struct launched child, char text[TEXT_SIZE])
{
	size_t length = 0;
	ssize_t got;
	int status = 0;

	while ((got = read(child.output, text + length, TEXT_SIZE - 1 - length)) > 0)
		length += (size_t)got;
	text[length] = '\0';
	close(child.output);
	if (waitpid(child.pid, &status, 0) != child.pid)
		return INT32_MIN;
	return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static struct launched start(const char *const *arguments)
{
	struct launched child;

	assert_int_equal(launcher_start(arguments, MOST_PATIENT, &child), 0);
	return child;
}

static size_t read_proc(pid_t pid, const char *name, char text[TEXT_SIZE])
{
	char path[64];
	int descriptor;
	ssize_t length;

	(void)snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
	descriptor = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(descriptor >= 0);
	length = read(descriptor, text, TEXT_SIZE - 1);
	assert_true(length >= 0);
	text[length] = '\0';
	close(descriptor);
	return (size_t)length;
}

static void a_child_gets_its_arguments_and_is_ours(void **state)
{
	char text[TEXT_SIZE];

	(void)state;
	assert_int_equal(finish(start((const char *[]){"echo", "a b", "", "c", NULL}), text), 0);
	assert_string_equal(text, "[a b][][c]");
	assert_int_equal(finish(start((const char *[]){"exit", "17", NULL}), text), 17);
}

/* The first test, so that the launcher is started with these signals and descriptors. */
static void a_child_inherits_nothing(void **state)
{
	int descriptor = open("/dev/null", O_RDONLY);
	char text[TEXT_SIZE];
	sigset_t all;
	sigset_t former;

	(void)state;
	sigfillset(&all);
	assert_int_equal(sigprocmask(SIG_BLOCK, &all, &former), 0);
	assert_int_equal(finish(start((const char *[]){"surroundings", NULL}), text), 0);
	assert_string_equal(text, "3 descriptors, niceness 19, own group 1, blocked 0");
	assert_int_equal(sigprocmask(SIG_SETMASK, &former, NULL), 0);
	close(descriptor);
}

static void lists_of_processes_show_the_arguments(void **state)
{
	struct launched child = start((const char *[]){"pause", "here", NULL});
	char text[TEXT_SIZE];

	(void)state;
	assert_true(read_proc(child.pid, "cmdline", text) >= sizeof("pause\0here"));
	assert_memory_equal(text, "pause\0here", sizeof("pause\0here"));
	assert_int_equal(kill(child.pid, SIGKILL), 0);
	assert_int_equal(finish(child, text), -SIGKILL);
}

/* The only child of this process that is not `other`. */
static pid_t find_launcher(pid_t other)
{
	char name[64];
	char text[TEXT_SIZE];
	char *rest;
	pid_t first;

	(void)snprintf(name, sizeof(name), "task/%d/children", getpid());
	(void)read_proc(getpid(), name, text);
	first = (pid_t)strtol(text, &rest, 10);
	return first == other ? (pid_t)strtol(rest, NULL, 10) : first;
}

static void a_killed_launcher_is_replaced_and_its_children_go_on(void **state)
{
	struct launched waiting = start((const char *[]){"pause", NULL});
	char text[TEXT_SIZE];

	(void)state;
	for (int i = 0; i < STARTS_EACH; i++) {
		pid_t launcher = find_launcher(waiting.pid);

		assert_true(launcher > 0);
		assert_int_equal(kill(launcher, SIGKILL), 0);
		assert_int_equal(finish(start((const char *[]){"exit", "3", NULL}), text), 3);
		assert_int_equal(kill(launcher, 0), -1);
	}
	assert_int_equal(kill(waiting.pid, SIGTERM), 0);
	assert_int_equal(finish(waiting, text), -SIGTERM);
}

static void too_much_is_refused(void **state)
{
	static char longest[LAUNCHER_ARGUMENTS_BYTES];
	const char *many[LAUNCHER_ARGUMENTS_MAX + 2] = {"exit"};
	struct launched child;
	char text[TEXT_SIZE];

	(void)state;
	for (size_t i = 1; i <= LAUNCHER_ARGUMENTS_MAX; i++)
		many[i] = "5";
	assert_int_equal(launcher_start(many, 0, &child), -E2BIG);
	many[LAUNCHER_ARGUMENTS_MAX] = NULL;
	assert_int_equal(finish(start(many), text), 5);

	memset(longest, '0', sizeof(longest) - sizeof("exit"));
	assert_int_equal(launcher_start((const char *[]){"exit", longest, NULL}, 0, &child),
			 -E2BIG);
	assert_int_equal(finish(start((const char *[]){"exit", longest + 1, NULL}), text), 0);
}

/* Counts the children that answered this thread. */
static void *start_many(void *answers)
{
	char word[32];
	char wanted[TEXT_SIZE];
	char text[TEXT_SIZE];
	struct launched child;

	(void)snprintf(word, sizeof(word), "%p", answers);
	(void)snprintf(wanted, sizeof(wanted), "[%s]", word);
	for (int i = 0; i < STARTS_EACH; i++)
		*(int *)answers +=
			launcher_start((const char *[]){"echo", word, NULL}, 0, &child) == 0 &&
			finish(child, text) == 0 && strcmp(text, wanted) == 0;
	return NULL;
}

static void each_thread_gets_its_own_children(void **state)
{
	pthread_t threads[THREADS];
	int answers[THREADS] = {0};

	(void)state;
	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, start_many, &answers[i]), 0);
	for (size_t i = 0; i < THREADS; i++) {
		assert_int_equal(pthread_join(threads[i], NULL), 0);
		assert_int_equal(answers[i], STARTS_EACH);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_child_inherits_nothing),
		cmocka_unit_test(a_child_gets_its_arguments_and_is_ours),
		cmocka_unit_test(lists_of_processes_show_the_arguments),
		cmocka_unit_test(a_killed_launcher_is_replaced_and_its_children_go_on),
		cmocka_unit_test(too_much_is_refused),
		cmocka_unit_test(each_thread_gets_its_own_children),
	};

	if (argc > 1 && strcmp(argv[1], LAUNCHER_OPTION) == 0)
		return launcher_main(argc, argv, be_child);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
