/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/client/client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"

#define ANSWER_MAX (256U * 1024 * 1024)

/* poll(2) cannot wait for room in the queue of a listening socket. */
#define CONNECT_PAUSE_MS 10

struct connection {
	int descriptor;
	uint64_t deadline_us;
	bool may_change;
};

static uint64_t now_us(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static int left_ms(const struct connection *connection)
{
	uint64_t now = now_us();

	return now < connection->deadline_us ? (int)((connection->deadline_us - now + 999) / 1000)
					     : 0;
}

/* The lack of a server has several errors. */
static int connect_error(int error)
{
	switch (error) {
	case ECONNREFUSED:
	case ENOENT:
		return -ENOENT;
	case EPERM:
		return -EACCES;
	case EPIPE:
	case ENOTCONN:
		return -ECONNRESET;
	default:
		return -error;
	}
}

/* The size of the packet, or a negative errno. */
static ssize_t receive_packet(const struct connection *connection, void *bytes, size_t size)
{
	struct pollfd end = {.fd = connection->descriptor, .events = POLLIN};
	int timeout_ms = left_ms(connection);
	int ready = timeout_ms ? poll(&end, 1, timeout_ms) : 0;
	ssize_t got;

	if (ready <= 0)
		return ready ? -errno : -ETIMEDOUT;
	got = recv(connection->descriptor, bytes, size, 0);
	return got > 0 ? got : got ? connect_error(errno) : -ECONNRESET;
}

/* Another user's program could claim that a mirror may start. */
static bool is_daemon(int descriptor)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);

	return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	       (peer.uid == 0 || peer.uid == geteuid());
}

static int greet(const char *path, struct connection *connection)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	uint8_t greeting = CTL_REFUSED;
	ssize_t got;

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	while (connect(connection->descriptor, (struct sockaddr *)&address, sizeof(address))) {
		if (errno != EAGAIN)
			return connect_error(errno);
		if (!left_ms(connection))
			return -ETIMEDOUT;
		if (poll(NULL, 0, CONNECT_PAUSE_MS) < 0)
			return -errno;
	}
	if (!is_daemon(connection->descriptor))
		return -ENOENT;
	got = receive_packet(connection, &greeting, sizeof(greeting));
	if (got < 0)
		return (int)got;
	connection->may_change = greeting == CTL_MAY_CHANGE;
	return greeting == CTL_REFUSED ? -EACCES : greeting == CTL_BUSY ? -EBUSY : 0;
}

static int send_request(const struct connection *connection, const struct ctl_request *request)
{
	struct bytes_buffer buffer = {0};
	int error = 0;

	ctl_request_encode(request, &buffer);
	if (send(connection->descriptor, buffer.data, buffer.size, MSG_NOSIGNAL) < 0)
		error = connect_error(errno);
	bytes_free(&buffer);
	return error;
}

static int receive_reply(const struct connection *connection, uint8_t *message,
			 struct ctl_reply *reply)
{
	ssize_t got = receive_packet(connection, message, CTL_MESSAGE_MAX);

	return got < 0 ? (int)got : ctl_reply_decode(message, (size_t)got, reply);
}

static int fetch(const struct connection *connection, const char *line, struct bytes_buffer *text,
		 enum ctl_status *status)
{
	struct ctl_request request = {.kind = CTL_RUN};
	uint8_t *message;
	struct ctl_reply reply = {0};
	int error;

	if (snprintf(request.line, sizeof(request.line), "%s", line) >= (int)sizeof(request.line))
		return -EINVAL;
	if (!connection->may_change && !ctl_line_only_reads(line))
		return -EPERM;
	message = memory_new(1, CTL_MESSAGE_MAX);
	do {
		error = send_request(connection, &request);
		if (!error)
			error = receive_reply(connection, message, &reply);
		if (!error &&
		    (reply.text_size > ANSWER_MAX - text->size || (reply.more && !reply.text_size)))
			error = -EBADMSG;
		if (error)
			break;
		bytes_put_raw(text, reply.text, reply.text_size);
		*status = reply.status;
		request = (struct ctl_request){.kind = CTL_NEXT};
	} while (reply.more);
	free(message);
	return error;
}

int client_ask_at(const char *path, unsigned int timeout_ms, const char *line,
		  struct answer *answer)
{
	struct connection connection = {
		.deadline_us = now_us() + (uint64_t)timeout_ms * 1000,
		.descriptor = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
	};
	struct bytes_buffer text = {0};
	int error;

	if (connection.descriptor < 0)
		return -errno;
	error = greet(path, &connection);
	if (!error)
		error = fetch(&connection, line, &text, &answer->status);
	close(connection.descriptor);
	if (error) {
		bytes_free(&text);
		return error;
	}
	answer->size = text.size;
	bytes_put_u8(&text, 0);
	answer->text = (char *)text.data;
	return 0;
}

int client_ask(const char *line, struct answer *answer)
{
	return client_ask_at(CTL_SOCKET, CLIENT_TIMEOUT_S * 1000, line, answer);
}
