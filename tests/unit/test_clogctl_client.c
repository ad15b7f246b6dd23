/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A question gets its answer or an error in time, whatever the daemon does. Servers of our own play it. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <qb/qbipcs.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "daemons/shared/client/client.h"

#define TIMEOUT_MS 400
#define LONG_MS    30000 /* for what comes before the timeout, however busy the machine is */
#define LATE_MS    2000  /* on a busy machine */

static char service[64];
static qb_loop_t *loop;

/* --- servers, each in a process of its own --- */

static int32_t add_job(enum qb_loop_priority priority, void *data, qb_loop_job_dispatch_fn run)
{
	return qb_loop_job_add(loop, priority, data, run);
}

static int32_t add_descriptor(enum qb_loop_priority priority, int32_t descriptor, int32_t events,
			      void *data, qb_ipcs_dispatch_fn_t run)
{
	return qb_loop_poll_add(loop, priority, descriptor, events, data, run);
}

static int32_t change_descriptor(enum qb_loop_priority priority, int32_t descriptor, int32_t events,
				 void *data, qb_ipcs_dispatch_fn_t run)
{
	return qb_loop_poll_mod(loop, priority, descriptor, events, data, run);
}

static int32_t remove_descriptor(int32_t descriptor)
{
	return qb_loop_poll_del(loop, descriptor);
}

static int32_t take_all(qb_ipcs_connection_t *connection, uid_t uid, gid_t gid)
{
	(void)connection, (void)uid, (void)gid;
	return 0;
}

static int32_t take_none(qb_ipcs_connection_t *connection, uid_t uid, gid_t gid)
{
	(void)connection, (void)uid, (void)gid;
	return -EACCES;
}

static int32_t take_no_more(qb_ipcs_connection_t *connection, uid_t uid, gid_t gid)
{
	(void)connection, (void)uid, (void)gid;
	return -EAGAIN;
}

static int32_t say_nothing(qb_ipcs_connection_t *connection, void *data, size_t size)
{
	(void)connection, (void)data, (void)size;
	return 0;
}

static int32_t die(qb_ipcs_connection_t *connection, void *data, size_t size)
{
	(void)connection, (void)data, (void)size;
	return raise(SIGKILL);
}

static int32_t say_fine(qb_ipcs_connection_t *connection, void *data, size_t size)
{
	struct qb_ipc_response_header header = {.id = 1};
	struct ctl_reply reply = {.status = CTL_FINE, .text = "fine", .text_size = 4};
	struct bytes_buffer buffer = {0};
	struct iovec parts[2];

	(void)data, (void)size;
	ctl_reply_encode(&reply, &buffer);
	header.size = (int32_t)(sizeof(header) + buffer.size);
	parts[0] = (struct iovec){&header, sizeof(header)};
	parts[1] = (struct iovec){buffer.data, buffer.size};
	(void)qb_ipcs_response_sendv(connection, parts, 2);
	bytes_free(&buffer);
	return 0;
}

struct behaviour {
	qb_ipcs_connection_accept_fn accept;
	qb_ipcs_msg_process_fn process;
	bool stands_still; /* its loop never runs */
};

static void tell(int ready)
{
	(void)!write(ready, "", 1);
}

static void serve(const void *context, int ready)
{
	const struct behaviour *behaviour = context;
	struct qb_ipcs_service_handlers handlers = {.connection_accept = behaviour->accept,
						    .msg_process = behaviour->process};
	struct qb_ipcs_poll_handlers poll_handlers = {
		.job_add = add_job,
		.dispatch_add = add_descriptor,
		.dispatch_mod = change_descriptor,
		.dispatch_del = remove_descriptor,
	};
	qb_ipcs_service_t *server;

	loop = qb_loop_create();
	server = qb_ipcs_create(service, 0, QB_IPC_NATIVE, &handlers);
	qb_ipcs_poll_handlers_set(server, &poll_handlers);
	if (qb_ipcs_run(server))
		return;
	tell(ready);
	if (behaviour->stands_still)
		pause();
	qb_loop_run(loop);
}

/* libqb's address of a service. */
static int open_socket(struct sockaddr_un *address)
{
	*address = (struct sockaddr_un){.sun_family = AF_UNIX};
	(void)snprintf(address->sun_path + 1, sizeof(address->sun_path) - 1, "%s", service);
	return socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

static int listen_only(int queue)
{
	struct sockaddr_un address;
	int descriptor = open_socket(&address);

	if (bind(descriptor, (struct sockaddr *)&address, sizeof(address)) ||
	    listen(descriptor, queue))
		_exit(1);
	return descriptor;
}

/* The first part of a long answer, and no more. */
static void say_half(const void *context, int ready)
{
	struct qb_ipc_response_header header = {.size = 12000};
	int descriptor = listen_only(8);
	int client;

	(void)context;
	tell(ready);
	while ((client = accept(descriptor, NULL, NULL)) < 0)
		usleep(1000);
	(void)!write(client, &header, sizeof(header));
	pause();
}

static void hang_up(const void *context, int ready)
{
	int descriptor = listen_only(8);
	int client;

	(void)context;
	tell(ready);
	while ((client = accept(descriptor, NULL, NULL)) < 0)
		usleep(1000);
	close(client);
	pause();
}

/* As a daemon that was stopped long ago, when many have asked since. */
static void have_full_queue(const void *context, int ready)
{
	struct sockaddr_un address;
	int client;

	(void)context;
	(void)listen_only(1);
	do {
		client = open_socket(&address);
	} while (connect(client, (struct sockaddr *)&address, sizeof(address)) == 0);
	tell(ready);
	pause();
}

/* --- the client --- */

static useconds_t alarm_us; /* a signal so often while it waits; 0: none */

static int ask(unsigned int timeout_ms, struct answer *answer)
{
	struct timespec before, after;
	int64_t took_ms;
	int error;

	(void)clock_gettime(CLOCK_MONOTONIC, &before);
	(void)ualarm(alarm_us, alarm_us);
	error = client_ask_at("/nonexistent", service, timeout_ms, "status", answer);
	(void)ualarm(0, 0);
	(void)clock_gettime(CLOCK_MONOTONIC, &after);
	took_ms =
		(after.tv_sec - before.tv_sec) * 1000 + (after.tv_nsec - before.tv_nsec) / 1000000;
	assert_true(took_ms < (timeout_ms == LONG_MS ? LONG_MS : TIMEOUT_MS + LATE_MS));
	return error;
}

static int ask_server(void (*run)(const void *context, int ready), const void *context,
		      unsigned int timeout_ms, struct answer *answer)
{
	int ready[2];
	char byte;
	pid_t child;
	int error;

	assert_int_equal(pipe(ready), 0);
	child = fork();
	assert_true(child >= 0);
	if (!child) {
		close(ready[0]);
		run(context, ready[1]);
		_exit(1);
	}
	close(ready[1]);
	assert_int_equal(read(ready[0], &byte, 1), 1);
	close(ready[0]);
	error = ask(timeout_ms, answer);
	(void)kill(child, SIGKILL);
	assert_int_equal(waitpid(child, NULL, 0), child);
	return error;
}

static int descriptors(void)
{
	int free_one = dup(0);

	close(free_one);
	return free_one;
}

static void expect(int error, void (*run)(const void *context, int ready), const void *context)
{
	int before = descriptors();
	struct answer answer;

	assert_int_equal(ask_server(run, context, error == -ETIMEDOUT ? TIMEOUT_MS : LONG_MS,
				    &answer),
			 error);
	assert_int_equal(descriptors(), before);
}

/* --- tests --- */

static void an_answer_comes(void **state)
{
	static const struct behaviour fine = {take_all, say_fine, false};
	struct answer answer;

	(void)state;
	assert_int_equal(ask_server(serve, &fine, LONG_MS, &answer), 0);
	assert_int_equal(answer.status, CTL_FINE);
	assert_string_equal(answer.text, "fine");
	free(answer.text);
}

static void there_is_no_daemon(void **state)
{
	struct answer answer;

	(void)state;
	assert_int_equal(ask(TIMEOUT_MS, &answer), -ENOENT);
}

static void a_daemon_that_hangs_is_given_up(void **state)
{
	static const struct behaviour hangs = {take_all, say_nothing, true};
	static const struct behaviour never_answers = {take_all, say_nothing, false};

	(void)state;
	expect(-ETIMEDOUT, serve, &hangs);
	expect(-ETIMEDOUT, serve, &never_answers);
	expect(-ETIMEDOUT, say_half, NULL);
	expect(-ETIMEDOUT, have_full_queue, NULL);
}

static void a_daemon_that_ends_is_noticed_at_once(void **state)
{
	static const struct behaviour dies = {take_all, die, false};

	(void)state;
	expect(-ECONNRESET, serve, &dies);
	expect(-ECONNRESET, hang_up, NULL);
}

static void a_refusal_is_told(void **state)
{
	static const struct behaviour refuses = {take_none, say_nothing, false};
	static const struct behaviour is_full = {take_no_more, say_nothing, false};

	(void)state;
	expect(-EACCES, serve, &refuses);
	expect(-EBUSY, serve, &is_full);
}

static void on_alarm(int number)
{
	(void)number;
}

static void a_signal_ends_the_wait(void **state)
{
	static const struct behaviour never_answers = {take_all, say_nothing, false};
	struct sigaction action = {.sa_handler = on_alarm};

	(void)state;
	(void)sigaction(SIGALRM, &action, NULL);
	alarm_us = TIMEOUT_MS * 1000 / 2;
	expect(-EINTR, serve, &never_answers);
	alarm_us = 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_comes),
		cmocka_unit_test(there_is_no_daemon),
		cmocka_unit_test(a_daemon_that_hangs_is_given_up),
		cmocka_unit_test(a_daemon_that_ends_is_noticed_at_once),
		cmocka_unit_test(a_refusal_is_told),
		cmocka_unit_test(a_signal_ends_the_wait),
	};

	(void)snprintf(service, sizeof(service), "clogd-test-%d", (int)getpid());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
