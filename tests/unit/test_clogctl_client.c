/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A question gets its answer or an error in time, whatever the daemon does. Servers of our own play it. */
#include "tests/unit/unit.h"

#include <errno.h>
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

static struct sockaddr_un address = {.sun_family = AF_UNIX};

/* --- servers, each in a process of its own --- */

static void say_nothing(int client)
{
	(void)client;
}

static void die(int client)
{
	(void)client;
	(void)raise(SIGKILL);
}

static void reply_with(int client, bool more)
{
	struct ctl_reply reply = {.status = CTL_FINE, .more = more, .text = "fine", .text_size = 4};
	struct bytes_buffer buffer = {0};

	ctl_reply_encode(&reply, &buffer);
	(void)!write(client, buffer.data, buffer.size);
	bytes_free(&buffer);
}

static void say_fine(int client)
{
	reply_with(client, false);
}

static void say_half(int client)
{
	reply_with(client, true);
}

static void say_nonsense(int client)
{
	(void)!write(client, "\1\377", 2);
}

struct behaviour {
	uint8_t greeting; /* enum ctl_greeting */
	void (*answer)(int client);
};

static void tell(int ready)
{
	(void)!write(ready, "", 1);
}

static int listen_only(int queue)
{
	int descriptor = socket(AF_UNIX, SOCK_SEQPACKET, 0);

	if (bind(descriptor, (struct sockaddr *)&address, sizeof(address)) ||
	    listen(descriptor, queue))
		_exit(1);
	return descriptor;
}

static int take_client(int ready)
{
	int descriptor = listen_only(8);

	tell(ready);
	return accept(descriptor, NULL, NULL);
}

static void serve(const void *context, int ready)
{
	const struct behaviour *behaviour = context;
	int client = take_client(ready);
	char request[2 * CTL_LINE_SIZE];

	if (write(client, &behaviour->greeting, 1) == 1 &&
	    read(client, request, sizeof(request)) > 0)
		behaviour->answer(client);
	pause();
}

static void stand_still(const void *context, int ready)
{
	(void)context;
	(void)listen_only(8);
	tell(ready);
	pause();
}

static void hang_up(const void *context, int ready)
{
	(void)context;
	close(take_client(ready));
	pause();
}

/* As a daemon that was stopped long ago, when many have asked since. */
static void have_full_queue(const void *context, int ready)
{
	int client;

	(void)context;
	(void)listen_only(1);
	do {
		client = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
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
	error = client_ask_at(address.sun_path, timeout_ms, "status", answer);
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
	assert_int_equal(unlink(address.sun_path), 0);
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
	static const struct behaviour fine = {CTL_MAY_CHANGE, say_fine};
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
	static const struct behaviour stops_halfway = {CTL_MAY_CHANGE, say_half};
	static const struct behaviour never_answers = {CTL_MAY_CHANGE, say_nothing};

	(void)state;
	expect(-ETIMEDOUT, stand_still, NULL);
	expect(-ETIMEDOUT, serve, &never_answers);
	expect(-ETIMEDOUT, serve, &stops_halfway);
	expect(-ETIMEDOUT, have_full_queue, NULL);
}

static void a_daemon_that_ends_is_noticed_at_once(void **state)
{
	static const struct behaviour dies = {CTL_MAY_CHANGE, die};

	(void)state;
	expect(-ECONNRESET, serve, &dies);
	expect(-ECONNRESET, hang_up, NULL);
}

static void a_refusal_is_told(void **state)
{
	static const struct behaviour refuses = {CTL_REFUSED, say_nothing};
	static const struct behaviour is_full = {CTL_BUSY, say_nothing};

	(void)state;
	expect(-EACCES, serve, &refuses);
	expect(-EBUSY, serve, &is_full);
}

static void a_malformed_answer_is_an_error(void **state)
{
	static const struct behaviour confused = {CTL_MAY_CHANGE, say_nonsense};

	(void)state;
	expect(-EBADMSG, serve, &confused);
}

static void on_alarm(int number)
{
	(void)number;
}

static void a_signal_ends_the_wait(void **state)
{
	static const struct behaviour never_answers = {CTL_MAY_CHANGE, say_nothing};
	struct sigaction action = {.sa_handler = on_alarm};

	(void)state;
	(void)sigaction(SIGALRM, &action, NULL);
	alarm_us = TIMEOUT_MS * 1000 / 2;
	expect(-EINTR, serve, &never_answers);
	expect(-EINTR, have_full_queue, NULL);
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
		cmocka_unit_test(a_malformed_answer_is_an_error),
		cmocka_unit_test(a_signal_ends_the_wait),
	};

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "/tmp/clogd-test-client-%d",
		       (int)getpid());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
