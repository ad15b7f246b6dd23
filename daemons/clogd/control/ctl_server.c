/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/ctl_server.h"

#include <qb/qbdefs.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/control/ctl_socket.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/turn.h"

#define RETRY_FIRST_MS 250
/* Each attempt that fails is logged. */
#define RETRY_MAX_MS (10ULL * 60 * 1000)

struct ctl_server {
	struct ctl_server_settings settings;
	struct ctl_access *access;
	struct ctl_clients clients;
	struct ctl_socket socket;
	bool has_socket;
	uint64_t retry_ms;
	qb_loop_timer_handle retry;
};

static void open_socket(void *data)
{
	struct ctl_server *server = data;
	const struct ctl_server_settings *settings = &server->settings;
	int error = ctl_socket_open(&server->socket);

	server->has_socket = !error;
	if (!error)
		return;
	turn_take();
	log_error("cannot listen at %s, and keeps trying: %s", settings->path, strerror(-error));
	turn_give();
	(void)qb_loop_timer_add(settings->loop, QB_LOOP_LOW, server->retry_ms * QB_TIME_NS_IN_MSEC,
				server, open_socket, &server->retry);
	if (server->retry_ms < RETRY_MAX_MS)
		server->retry_ms *= 2;
}

struct ctl_server *ctl_server_new(const struct ctl_server_settings *settings)
{
	struct ctl_access *access = ctl_access_new(settings->group, settings->read_group);
	struct ctl_server *server;

	if (!access)
		return NULL;
	server = memory_new(1, sizeof(*server));
	*server = (struct ctl_server){
		.settings = *settings,
		.access = access,
		.clients = {.context = settings->context, .request = settings->request},
		.socket = {settings->path, settings->loop, access, &server->clients},
		.retry_ms = RETRY_FIRST_MS,
	};
	open_socket(server);
	return server;
}

void ctl_server_free(struct ctl_server *server)
{
	if (!server)
		return;
	if (server->has_socket)
		ctl_socket_close(&server->socket);
	else
		(void)qb_loop_timer_del(server->settings.loop, server->retry);
	ctl_access_free(server->access);
	free(server);
}

void ctl_server_answer(struct ctl_server *server, uint64_t call, enum ctl_status status, char *text)
{
	ctl_clients_answer(&server->clients, call, status, text);
}
