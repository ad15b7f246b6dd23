/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/ctl_socket.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/memory.h"

#define REQUEST_BYTES \
	(2 * CTL_LINE_SIZE) /* more than any has, so that one that is too long is malformed */

struct connection {
	struct ctl_client client; /* first */
	struct ctl_socket *listener;
};

static void end(struct connection *connection)
{
	ctl_clients_remove(connection->listener->clients, &connection->client);
	(void)qb_loop_poll_del(connection->listener->loop, connection->client.descriptor);
	close(connection->client.descriptor);
	free(connection);
}

static int32_t on_request(int32_t descriptor, int32_t events, void *data)
{
	struct connection *connection = data;
	uint8_t request[REQUEST_BYTES];
	ssize_t size = recv(descriptor, request, sizeof(request), 0);

	(void)events;
	if (size > 0)
		ctl_clients_handle(connection->listener->clients, &connection->client, request,
				   (size_t)size);
	else if (size == 0 || (errno != EAGAIN && errno != EINTR))
		end(connection);
	return 0;
}

static bool welcome(struct ctl_socket *listener, int descriptor, enum ctl_greeting right)
{
	struct connection *connection = memory_new(1, sizeof(*connection));

	*connection = (struct connection){
		.client = {.descriptor = descriptor, .right = right},
		.listener = listener,
	};
	if (qb_loop_poll_add(listener->loop, QB_LOOP_MED, descriptor, POLLIN, connection,
			     on_request)) {
		free(connection);
		return false;
	}
	ctl_clients_add(listener->clients, &connection->client);
	return true;
}

static int32_t on_connection(int32_t listening, int32_t events, void *data)
{
	struct ctl_socket *listener = data;
	int descriptor = accept4(listening, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	enum ctl_greeting greeting;

	(void)events;
	if (descriptor < 0)
		return 0;
	greeting = ctl_access_check(listener->access, descriptor);
	if (greeting != CTL_REFUSED && !(ctl_clients_have_room(listener->clients, greeting) &&
					 welcome(listener, descriptor, greeting)))
		greeting = CTL_BUSY;
	(void)send(descriptor, &(uint8_t){(uint8_t)greeting}, 1, MSG_NOSIGNAL);
	if (greeting == CTL_REFUSED || greeting == CTL_BUSY)
		close(descriptor);
	return 0;
}

/* The mode cannot express two groups, so with any group it is left to the check of each connection. */
static int listen_at_path(struct ctl_socket *listener)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", listener->path);
	(void)unlink(listener->path);
	if (bind(listener->descriptor, (struct sockaddr *)&address, sizeof(address)) ||
	    chmod(listener->path, ctl_access_has_groups(listener->access) ? 0666 : 0600) ||
	    listen(listener->descriptor, SOMAXCONN))
		return -errno;
	return qb_loop_poll_add(listener->loop, QB_LOOP_MED, listener->descriptor, POLLIN, listener,
				on_connection);
}

int ctl_socket_open(struct ctl_socket *listener)
{
	int error;

	listener->descriptor = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (listener->descriptor < 0)
		return -errno;
	error = listen_at_path(listener);
	if (error)
		close(listener->descriptor);
	return error;
}

void ctl_socket_close(struct ctl_socket *listener)
{
	(void)unlink(listener->path);
	(void)qb_loop_poll_del(listener->loop, listener->descriptor);
	close(listener->descriptor);
	for (struct ctl_client *client = listener->clients->first, *next; client; client = next) {
		next = client->next;
		end((struct connection *)client);
	}
}
