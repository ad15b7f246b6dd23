/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of the control socket, in a process of its own, and asked as clogctl does. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/control/ctl_server.h"
#include "daemons/clogd/process/turn.h"
#include "daemons/shared/client/client.h"

#define TIMEOUT_MS  30000
#define ANSWER_SIZE (3 * CTL_CHUNK_MAX + 1)

static char path[64];
static struct ctl_server *server;
static pid_t child;

static void answer_at_length(void *context, uint64_t call, const char *line)
{
	char *text = memory_new(1, ANSWER_SIZE + 1);

	(void)context;
	memset(text, *line, ANSWER_SIZE);
	ctl_server_answer(server, call, CTL_ATTENTION, text);
}

static _Noreturn void serve(int ready)
{
	const struct ctl_server_settings settings = {
		.loop = qb_loop_create(), .path = path, .request = answer_at_length};

	if (turn_init() == 0 && (server = ctl_server_new(&settings)) && write(ready, "", 1) == 1)
		qb_loop_run(settings.loop);
	_exit(1);
}

static void start_server(void)
{
	int ready[2];
	char byte;

	assert_int_equal(pipe(ready), 0);
	child = fork();
	assert_true(child >= 0);
	if (!child)
		serve(ready[1]);
	close(ready[1]);
	assert_int_equal(read(ready[0], &byte, 1), 1);
	close(ready[0]);
}

static int kill_server(void **state)
{
	(void)state;
	if (child > 0 && kill(child, SIGKILL) == 0)
		(void)waitpid(child, NULL, 0);
	child = 0;
	return 0;
}

static int ask(void)
{
	struct answer answer;
	int error = client_ask_at(path, TIMEOUT_MS, "status", &answer);

	if (error)
		return error;
	assert_int_equal(answer.status, CTL_ATTENTION);
	assert_int_equal(strspn(answer.text, "s"), ANSWER_SIZE);
	free(answer.text);
	return 0;
}

static void a_long_answer_comes_whole(void **state)
{
	(void)state;
	start_server();
	assert_int_equal(ask(), 0);
}

static void the_socket_of_a_killed_daemon_is_replaced(void **state)
{
	start_server();
	(void)kill_server(state);
	assert_int_equal(ask(), -ENOENT);
	start_server();
	assert_int_equal(ask(), 0);
}

static void a_socket_that_cannot_be_opened_is_tried_again(void **state)
{
	int error = -ENOENT;

	(void)state;
	(void)unlink(path);
	assert_int_equal(mkdir(path, 0700), 0);
	start_server();
	assert_int_equal(ask(), -ENOENT);
	assert_int_equal(rmdir(path), 0);
	for (int i = 0; i < TIMEOUT_MS / 10 && (error = ask()) == -ENOENT; i++)
		usleep(10000);
	assert_int_equal(error, 0);
}

static void only_questions_count_as_reading(void **state)
{
	static const char *const changes[] = {"fenced 2",        "stop",    "log-level debug",
					      "resync-limit 1M", "dump",    "status digests",
					      "start 1 0 0 u",   "mapping", ""};

	(void)state;
	assert_true(ctl_line_only_reads("status brief"));
	assert_true(ctl_line_only_reads("map u 100"));
	for (size_t i = 0; i < ARRAY_SIZE(changes); i++)
		assert_false(ctl_line_only_reads(changes[i]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_long_answer_comes_whole, kill_server),
		cmocka_unit_test_teardown(the_socket_of_a_killed_daemon_is_replaced, kill_server),
		cmocka_unit_test_teardown(a_socket_that_cannot_be_opened_is_tried_again,
					  kill_server),
		cmocka_unit_test(only_questions_count_as_reading),
	};
	int failed;

	(void)snprintf(path, sizeof(path), "/tmp/clogd-test-server-%d", (int)getpid());
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	(void)unlink(path);
	return failed;
}
