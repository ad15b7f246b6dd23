/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connections of clogctl: their requests, and the answers that they fetch piece by piece. */
#ifndef CLOGD_DAEMONS_CTL_CLIENTS_H
#define CLOGD_DAEMONS_CTL_CLIENTS_H

#include "common/ctlproto.h"

/* The caller of ctl_clients_add() owns it, and sets the first two members. */
struct ctl_client {
	int descriptor; /* does not block; shut down when the caller is to end the connection */
	enum ctl_greeting right;

	struct ctl_client *next;
	uint64_t call; /* waits for its answer; 0: none */
	char *text;    /* the answer, while the client fetches it */
	size_t size;
	size_t offset;
	enum ctl_status status;
	bool is_leaving;
};

struct ctl_clients {
	void *context;
	void (*request)(void *context, uint64_t call, const char *line);
	struct ctl_client *first;
	uint64_t last_call;
};

/* These are for the loop's thread, without the turn. Readers have their own limit, so that they cannot keep root out. */
bool ctl_clients_have_room(const struct ctl_clients *clients, enum ctl_greeting right);
void ctl_clients_add(struct ctl_clients *clients, struct ctl_client *client);
void ctl_clients_remove(struct ctl_clients *clients, struct ctl_client *client);
void ctl_clients_handle(struct ctl_clients *clients, struct ctl_client *client, const void *request,
			size_t size);

/* As ctl_server_answer(). */
void ctl_clients_answer(struct ctl_clients *clients, uint64_t call, enum ctl_status status,
			char *text);

#endif
