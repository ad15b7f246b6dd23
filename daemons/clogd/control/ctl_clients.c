/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/ctl_clients.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/turn.h"

#define CLIENTS_MAX 32 /* with each right */

/* --- answers --- */

static void forget_answer(struct ctl_client *client)
{
	free(client->text);
	client->text = NULL;
}

static void let_go(struct ctl_client *client)
{
	(void)shutdown(client->descriptor, SHUT_RDWR);
	client->is_leaving = true;
}

/* A client that does not take its replies is let go: the loop never waits for one. */
static void send_piece(struct ctl_client *client)
{
	struct bytes_buffer buffer = {0};
	size_t left = client->size - client->offset;
	size_t piece = left < CTL_CHUNK_MAX ? left : CTL_CHUNK_MAX;
	struct ctl_reply reply = {
		.status = client->status,
		.more = piece < left,
		.text = client->text + client->offset,
		.text_size = piece,
	};

	ctl_reply_encode(&reply, &buffer);
	client->offset += piece;
	if (!reply.more)
		forget_answer(client);
	if (send(client->descriptor, buffer.data, buffer.size, MSG_NOSIGNAL) !=
	    (ssize_t)buffer.size)
		let_go(client);
	bytes_free(&buffer);
}

void ctl_clients_answer(struct ctl_clients *clients, uint64_t call, enum ctl_status status,
			char *text)
{
	struct ctl_client *client = clients->first;

	while (client && client->call != call)
		client = client->next;
	if (!client) {
		free(text);
		return;
	}
	client->call = 0;
	client->status = status;
	client->text = text;
	client->size = strlen(text);
	client->offset = 0;
	send_piece(client);
}

/* --- requests --- */

static int check(const struct ctl_client *client, const struct ctl_request *request)
{
	if (client->call || (request->kind == CTL_NEXT) != (client->text != NULL))
		return -EPROTO; /* out of turn */
	if (request->kind == CTL_RUN && client->right != CTL_MAY_CHANGE &&
	    !ctl_line_only_reads(request->line))
		return -EPERM;
	return 0;
}

static void handle(struct ctl_clients *clients, struct ctl_client *client, const void *bytes,
		   size_t size)
{
	static struct log_limit limit;
	struct ctl_request request;
	int error = ctl_request_decode(bytes, size, &request);
	unsigned skipped;

	if (!error)
		error = check(client, &request);
	if (error) {
		if (log_limit_pass(&limit, &skipped))
			log_warning(
				"closing a connection to the control socket: %s (%u more before)",
				strerror(-error), skipped);
		let_go(client);
	} else if (request.kind == CTL_NEXT) {
		send_piece(client);
	} else {
		client->call = ++clients->last_call;
		clients->request(clients->context, client->call, request.line);
	}
}

void ctl_clients_handle(struct ctl_clients *clients, struct ctl_client *client, const void *request,
			size_t size)
{
	turn_take();
	if (!client->is_leaving)
		handle(clients, client, request, size);
	turn_give();
}

/* --- connections --- */

bool ctl_clients_have_room(const struct ctl_clients *clients, enum ctl_greeting right)
{
	size_t count = 0;

	for (const struct ctl_client *client = clients->first; client; client = client->next)
		count += client->right == right;
	return count < CLIENTS_MAX;
}

void ctl_clients_add(struct ctl_clients *clients, struct ctl_client *client)
{
	turn_take();
	client->next = clients->first;
	clients->first = client;
	turn_give();
}

void ctl_clients_remove(struct ctl_clients *clients, struct ctl_client *client)
{
	struct ctl_client **link = &clients->first;

	turn_take();
	while (*link != client)
		link = &(*link)->next;
	*link = client->next;
	forget_answer(client);
	turn_give();
}
