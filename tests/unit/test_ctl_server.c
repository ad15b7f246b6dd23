/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of the control socket, in a process of its own, and asked as clogctl does. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/control/ctl_server.h"
#include "daemons/clogd/process/turn.h"
#include "daemons/shared/client/client.h"

#define TIMEOUT_MS  30000
#define ANSWER_SIZE (3 * CTL_CHUNK_MAX + 1)
#define NO_PATH     "/nonexistent/socket"

static char path[64];
static char service[64];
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
	const struct ctl_server_settings settings = {.loop = qb_loop_create(),
						     .path = path,
						     .service = service,
						     .request = answer_at_length};

	if (turn_init() == 0 && (server = ctl_server_new(&settings)) && write(ready, "", 1) == 1)
		qb_loop_run(settings.loop);
	_exit(1);
}

/* `taken`: a descriptor that the server is not to inherit, or -1. */
static void start_server(int taken)
{
	int ready[2];
	char byte;

	assert_int_equal(pipe(ready), 0);
	child = fork();
	assert_true(child >= 0);
	if (!child) {
		close(taken);
		serve(ready[1]);
	}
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

static int ask(const char *at)
{
	struct answer answer;
	int error = client_ask_at(at, service, TIMEOUT_MS, "status", &answer);

	if (error)
		return error;
	assert_int_equal(answer.status, CTL_ATTENTION);
	assert_int_equal(strspn(answer.text, "s"), ANSWER_SIZE);
	free(answer.text);
	return 0;
}

static void both_sockets_give_a_long_answer(void **state)
{
	(void)state;
	start_server(-1);
	assert_int_equal(ask(path), 0);
	assert_int_equal(ask(NO_PATH), 0);
}

static void the_socket_of_a_killed_daemon_is_replaced(void **state)
{
	start_server(-1);
	(void)kill_server(state);
	assert_int_equal(ask(path), -ENOENT);
	start_server(-1);
	assert_int_equal(ask(path), 0);
}

static void the_abstract_name_is_taken_when_it_is_free(void **state)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int taken = socket(AF_UNIX, SOCK_STREAM, 0);
	int error = -ENOENT;

	(void)state;
	memcpy(address.sun_path + 1, service, strlen(service));
	assert_int_equal(bind(taken, (struct sockaddr *)&address, sizeof(address)), 0);
	start_server(taken);
	assert_int_equal(ask(path), 0);
	assert_int_equal(ask(NO_PATH), -ENOENT);
	close(taken);
	for (int i = 0; i < TIMEOUT_MS / 10 && (error = ask(NO_PATH)) == -ENOENT; i++)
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
		cmocka_unit_test_teardown(both_sockets_give_a_long_answer, kill_server),
		cmocka_unit_test_teardown(the_socket_of_a_killed_daemon_is_replaced, kill_server),
		cmocka_unit_test_teardown(the_abstract_name_is_taken_when_it_is_free, kill_server),
		cmocka_unit_test(only_questions_count_as_reading),
	};
	int failed;

	(void)snprintf(service, sizeof(service), "clogd-test-server-%d", (int)getpid());
	(void)snprintf(path, sizeof(path), "/tmp/clogd-test-server-%d", (int)getpid());
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	(void)unlink(path);
	return failed;
}
