/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/ctl_libqb.h"

#include <errno.h>
#include <qb/qbipcs.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define REPLY_ID 1

/* libqb's poll handlers and its accept carry no context. */
static struct {
	qb_loop_t *loop;
	struct ctl_access *access;
	struct ctl_clients *clients;
	qb_ipcs_service_t *service;
} server;

/* --- libqb's IPC on our loop --- */

static int32_t add_job(enum qb_loop_priority priority, void *data, qb_loop_job_dispatch_fn run)
{
	return qb_loop_job_add(server.loop, priority, data, run);
}

/*
 * The user is checked here, where libqb closes the connection if that fails. Before it calls accept_client(), it waits for the
 * client's first message without a limit, and allocates as much memory as that asks for. The listening socket has our own user.
 */
static int32_t add_descriptor(enum qb_loop_priority priority, int32_t descriptor, int32_t events,
			      void *data, qb_ipcs_dispatch_fn_t run)
{
	if (ctl_access_check(server.access, descriptor) != CTL_MAY_CHANGE)
		return -EACCES;
	return qb_loop_poll_add(server.loop, priority, descriptor, events, data, run);
}

static int32_t change_descriptor(enum qb_loop_priority priority, int32_t descriptor, int32_t events,
				 void *data, qb_ipcs_dispatch_fn_t run)
{
	return qb_loop_poll_mod(server.loop, priority, descriptor, events, data, run);
}

static int32_t remove_descriptor(int32_t descriptor)
{
	return qb_loop_poll_del(server.loop, descriptor);
}

/* --- messages --- */

static bool send_reply(struct ctl_client *client, const struct bytes_buffer *reply)
{
	struct qb_ipc_response_header header = {.id = REPLY_ID,
						.size = (int32_t)(sizeof(header) + reply->size)};
	const struct iovec parts[] = {{&header, sizeof(header)}, {reply->data, reply->size}};

	return qb_ipcs_response_sendv(client->connection, parts, 2) >= 0;
}

static void disconnect(void *data)
{
	qb_ipcs_connection_t *connection = data;

	qb_ipcs_disconnect(connection);
	qb_ipcs_connection_unref(connection);
}

/* Not at once: libqb uses the connection after a request was handled. */
static void hang_up(struct ctl_client *client)
{
	qb_ipcs_connection_ref(client->connection);
	if (qb_loop_job_add(server.loop, QB_LOOP_MED, client->connection, disconnect))
		qb_ipcs_connection_unref(client->connection);
}

static const struct ctl_transport transport = {.send = send_reply, .hang_up = hang_up};

/* A message with a wrong header counts as empty, which is malformed. */
static int32_t handle_request(qb_ipcs_connection_t *connection, void *data, size_t size)
{
	struct qb_ipc_request_header header = {0}; /* in shared memory, and not aligned there */
	bool is_valid;

	if (size >= sizeof(header))
		memcpy(&header, data, sizeof(header));
	is_valid = header.size >= (int32_t)sizeof(header) && (size_t)header.size <= size;
	ctl_clients_handle(server.clients, qb_ipcs_context_get(connection),
			   is_valid ? (const uint8_t *)data + sizeof(header) : data,
			   is_valid ? (size_t)header.size - sizeof(header) : 0);
	return 0;
}

/* --- connections --- */

static int32_t accept_client(qb_ipcs_connection_t *connection, uid_t uid, gid_t gid)
{
	if (!ctl_clients_have_room(server.clients, CTL_MAY_CHANGE))
		return -EAGAIN;
	qb_ipcs_connection_auth_set(connection, uid, gid, 0600);
	return 0;
}

static void create_client(qb_ipcs_connection_t *connection)
{
	struct ctl_client *client = memory_new(1, sizeof(*client));

	*client = (struct ctl_client){
		.transport = &transport, .connection = connection, .right = CTL_MAY_CHANGE};
	ctl_clients_add(server.clients, client);
	qb_ipcs_context_set(connection, client);
}

static int32_t close_client(qb_ipcs_connection_t *connection)
{
	struct ctl_client *client = qb_ipcs_context_get(connection);

	if (client)
		ctl_clients_remove(server.clients, client);
	return 0;
}

static void destroy_client(qb_ipcs_connection_t *connection)
{
	(void)close_client(connection);
	free(qb_ipcs_context_get(connection));
	qb_ipcs_context_set(connection, NULL);
}

/* --- the service --- */

int ctl_libqb_open(const char *name, qb_loop_t *loop, struct ctl_access *access,
		   struct ctl_clients *clients)
{
	static struct qb_ipcs_service_handlers handlers = {
		.connection_accept = accept_client,
		.connection_created = create_client,
		.msg_process = handle_request,
		.connection_closed = close_client,
		.connection_destroyed = destroy_client,
	};
	static struct qb_ipcs_poll_handlers poll_handlers = {
		.job_add = add_job,
		.dispatch_add = add_descriptor,
		.dispatch_mod = change_descriptor,
		.dispatch_del = remove_descriptor,
	};

	server.loop = loop;
	server.access = access;
	server.clients = clients;
	server.service = qb_ipcs_create(name, 0, QB_IPC_NATIVE, &handlers);
	if (!server.service)
		return -errno;
	qb_ipcs_poll_handlers_set(server.service, &poll_handlers);
	qb_ipcs_enforce_buffer_size(server.service, CTL_MESSAGE_MAX);
	return qb_ipcs_run(server.service); /* which destroys the service if it fails */
}

void ctl_libqb_close(void)
{
	qb_ipcs_destroy(server.service);
}
