/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/client/client.h"

#include <errno.h>
#include <poll.h>
#include <qb/qbipcc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"

#define REQUEST_ID 1
#define ANSWER_MAX (256U * 1024 * 1024)

/* Between two looks for what libqb has no descriptor for. */
#define PAUSE_FIRST_US 50
#define PAUSE_MAX_US   10000

/* --- the time that is left --- */

struct patience {
	uint64_t deadline_us;
	uint64_t pause_us;
};

static uint64_t now_us(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/*
 * A little longer each time, but not when `descriptor` hangs up (-1: none).
 * 0, -ETIMEDOUT at the deadline, or -EINTR after a signal.
 */
static int wait_a_little(struct patience *patience, int descriptor)
{
	struct pollfd end = {.fd = descriptor};
	uint64_t now = now_us();
	struct timespec pause;

	if (now >= patience->deadline_us)
		return -ETIMEDOUT;
	if (patience->pause_us > patience->deadline_us - now)
		patience->pause_us = patience->deadline_us - now;
	pause = (struct timespec){.tv_nsec = (long)patience->pause_us * 1000};
	patience->pause_us *= 2;
	if (patience->pause_us > PAUSE_MAX_US)
		patience->pause_us = PAUSE_MAX_US;
	return ppoll(&end, 1, &pause, NULL) < 0 ? -errno : 0;
}

/* --- both kinds of connection --- */

struct connection {
	int descriptor;
	qb_ipcc_connection_t *libqb; /* NULL: it is to the control socket */
	bool may_change;
};

/* Any user can listen at an abstract name, and claim that a mirror may start. */
static bool is_daemon(int descriptor)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);

	return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	       (peer.uid == 0 || peer.uid == geteuid());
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

/* --- the control socket --- */

/* The size of the packet, or a negative errno. */
static ssize_t receive_packet(int descriptor, struct patience *patience, void *bytes, size_t size)
{
	struct pollfd end = {.fd = descriptor, .events = POLLIN};
	uint64_t now = now_us();
	int ready = now < patience->deadline_us
			    ? poll(&end, 1, (int)((patience->deadline_us - now + 999) / 1000))
			    : 0;
	ssize_t got;

	if (ready <= 0)
		return ready ? -errno : -ETIMEDOUT;
	got = recv(descriptor, bytes, size, 0);
	return got > 0 ? got : got ? connect_error(errno) : -ECONNRESET;
}

static int greet(const char *path, struct patience *patience, struct connection *connection)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	uint8_t greeting = CTL_REFUSED;
	ssize_t got;

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	while (connect(connection->descriptor, (struct sockaddr *)&address, sizeof(address))) {
		int error = errno == EAGAIN ? wait_a_little(patience, -1) : connect_error(errno);

		if (error)
			return error;
	}
	if (!is_daemon(connection->descriptor))
		return -ENOENT;
	got = receive_packet(connection->descriptor, patience, &greeting, sizeof(greeting));
	if (got < 0)
		return (int)got;
	connection->may_change = greeting == CTL_MAY_CHANGE;
	return greeting == CTL_REFUSED ? -EACCES : greeting == CTL_BUSY ? -EBUSY : 0;
}

static int connect_to_socket(const char *path, struct patience *patience,
			     struct connection *connection)
{
	int error;

	connection->descriptor = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (connection->descriptor < 0)
		return -errno;
	error = greet(path, patience, connection);
	if (error)
		close(connection->descriptor);
	return error;
}

/* --- libqb's IPC, which is all that a daemon before 0.3.0 has --- */

/* The queue of a server that accepts nobody is full after a while. */
static int begin_connecting(const char *service, struct patience *patience,
			    qb_ipcc_connection_t **connection, int *descriptor)
{
	int error;

	while (!(*connection = qb_ipcc_connect_async(service, CTL_MESSAGE_MAX, descriptor))) {
		if (errno != EAGAIN)
			return connect_error(errno);
		error = wait_a_little(patience, -1);
		if (error)
			return error;
	}
	return 0;
}

/* 0 when the server has said in full whether it takes us, and *refusal what it said. */
static int read_handshake(int descriptor, int *refusal)
{
	struct qb_ipc_response_header header;
	struct pollfd end = {.fd = descriptor};
	int available = 0;

	if (poll(&end, 1, 0) < 0 || ioctl(descriptor, FIONREAD, &available))
		return -errno;
	if (available >= (int)sizeof(header) &&
	    recv(descriptor, &header, sizeof(header), MSG_PEEK | MSG_DONTWAIT) ==
		    (ssize_t)sizeof(header) &&
	    header.size <= available) {
		*refusal = header.error == -EAGAIN ? -EBUSY : connect_error(abs(header.error));
		return 0;
	}
	return end.revents & (POLLHUP | POLLERR) ? -ECONNRESET : -EAGAIN;
}

/* libqb would open the files that the handshake of an impostor names. */
static void discard_input(int descriptor)
{
	char bytes[4096];

	(void)shutdown(descriptor, SHUT_RDWR);
	while (recv(descriptor, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
		;
}

static int await_handshake(int descriptor, struct patience *patience, int *refusal)
{
	int error;

	if (!is_daemon(descriptor)) {
		discard_input(descriptor);
		return -ENOENT;
	}
	while ((error = read_handshake(descriptor, refusal)) == -EAGAIN) {
		error = wait_a_little(patience, descriptor);
		if (error)
			break;
	}
	return error;
}

/*
 * qb_ipcc_connect() waits for the server without a limit, and
 * qb_ipcc_connect_continue() not at all: it fails when not everything is there.
 * It has to be called all the same, for only it gives up what was begun.
 */
static int connect_to_service(const char *service, struct patience *patience,
			      struct connection *connection)
{
	int refusal = 0;
	int error =
		begin_connecting(service, patience, &connection->libqb, &connection->descriptor);
	int result;

	if (error)
		return error;
	connection->may_change = true;
	error = await_handshake(connection->descriptor, patience, &refusal);
	result = qb_ipcc_connect_continue(connection->libqb);
	if (!result)
		return 0;
	if (error)
		return error;
	/* It had taken us: what it shares with us is gone again. */
	return refusal ? refusal : result == -ENOMEM ? -ENOMEM : -ECONNRESET;
}

static ssize_t send_to_service(qb_ipcc_connection_t *connection, const struct bytes_buffer *request)
{
	struct qb_ipc_request_header header = {.id = REQUEST_ID,
					       .size = (int32_t)(sizeof(header) + request->size)};
	const struct iovec parts[] = {{&header, sizeof(header)}, {request->data, request->size}};

	return qb_ipcc_sendv(connection, parts, 2);
}

/* libqb's own wait goes by the clock on the wall, and a signal does not end it. */
static ssize_t receive_from_service(const struct connection *connection, struct patience *patience,
				    uint8_t *message)
{
	ssize_t got;

	patience->pause_us = PAUSE_FIRST_US;
	while ((got = qb_ipcc_recv(connection->libqb, message, CTL_MESSAGE_MAX, 0)) == -ETIMEDOUT ||
	       got == -EAGAIN) {
		int error = wait_a_little(patience, connection->descriptor);

		if (error)
			return error;
	}
	return got < 0 ? connect_error((int)-got) : got;
}

/* --- asking --- */

static int send_request(const struct connection *connection, const struct ctl_request *request)
{
	struct bytes_buffer buffer = {0};
	ssize_t sent;

	ctl_request_encode(request, &buffer);
	if (connection->libqb)
		sent = send_to_service(connection->libqb, &buffer);
	else
		sent = send(connection->descriptor, buffer.data, buffer.size, MSG_NOSIGNAL) < 0
			       ? -errno
			       : 0;
	bytes_free(&buffer);
	return sent < 0 ? connect_error((int)-sent) : 0;
}

static int receive_reply(const struct connection *connection, struct patience *patience,
			 uint8_t *message, struct ctl_reply *reply)
{
	const size_t header_size = connection->libqb ? sizeof(struct qb_ipc_response_header) : 0;
	ssize_t got = connection->libqb ? receive_from_service(connection, patience, message)
					: receive_packet(connection->descriptor, patience, message,
							 CTL_MESSAGE_MAX);

	if (got < 0)
		return (int)got;
	if ((size_t)got < header_size)
		return -EBADMSG;
	return ctl_reply_decode(message + header_size, (size_t)got - header_size, reply);
}

static int fetch(const struct connection *connection, struct patience *patience, const char *line,
		 struct bytes_buffer *text, enum ctl_status *status)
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
			error = receive_reply(connection, patience, message, &reply);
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

int client_ask_at(const char *path, const char *service, unsigned int timeout_ms, const char *line,
		  struct answer *answer)
{
	struct patience patience = {.deadline_us = now_us() + (uint64_t)timeout_ms * 1000,
				    .pause_us = PAUSE_FIRST_US};
	struct bytes_buffer text = {0};
	struct connection connection = {0};
	int error = connect_to_socket(path, &patience, &connection);

	if (error == -ENOENT)
		error = connect_to_service(service, &patience, &connection);
	if (error)
		return error;
	error = fetch(&connection, &patience, line, &text, &answer->status);
	if (connection.libqb)
		qb_ipcc_disconnect(connection.libqb);
	else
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
	return client_ask_at(CTL_SOCKET, CTL_SERVICE, CLIENT_TIMEOUT_S * 1000, line, answer);
}
