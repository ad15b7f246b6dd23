/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/group/group_cpg_votes.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster/group/group_thread.h"

#define END_MS 1000
/* cmap_dispatch() has a buffer of 1 MiB on the stack. */
#define STACK_BYTES ((size_t)1280 * 1024)

/* Corosync stores a number as an integer of some width, or as text where it does not know the key. */
static bool is_above(cmap_handle_t cmap, const char *key, unsigned long limit)
{
	uint32_t wide;
	uint8_t narrow;
	char *text;
	bool is_so;

	if (cmap_get_uint32(cmap, key, &wide) == CS_OK)
		return wide > limit;
	if (cmap_get_uint8(cmap, key, &narrow) == CS_OK)
		return narrow > limit;
	if (cmap_get_string(cmap, key, &text) != CS_OK)
		return false;
	is_so = strtoul(text, NULL, 10) > limit;
	free(text);
	return is_so;
}

static bool has_text(cmap_handle_t cmap, const char *key, const char *wanted, bool if_unset)
{
	char *text;
	bool is_so;

	if (cmap_get_string(cmap, key, &text) != CS_OK)
		return if_unset;
	is_so = strcmp(text, wanted) == 0;
	free(text);
	return is_so;
}

/* A node needs no particular key: it may lack a name, an ID, or an address on link 0. */
static bool has_entry(cmap_handle_t cmap, uint32_t index)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t keys;
	bool has_key;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.", index);
	if (cmap_iter_init(cmap, key, &keys) != CS_OK)
		return false;
	has_key = cmap_iter_next(cmap, keys, key, NULL, NULL) == CS_OK;
	(void)cmap_iter_finalize(cmap, keys);
	return has_key;
}

/* One that is too long counts as none: a part of it might name another node. */
static bool read_name(cmap_handle_t cmap, uint32_t index, const char *member,
		      char name[VIEW_NAME_SIZE])
{
	char key[CMAP_KEYNAME_MAXLEN];
	char *text;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.%s", index, member);
	if (cmap_get_string(cmap, key, &text) != CS_OK)
		return false;
	if (strlen(text) < VIEW_NAME_SIZE)
		memcpy(name, text, strlen(text) + 1);
	free(text);
	return *name;
}

/* 0: Corosync does not say. */
static uint32_t read_timeout_ms(cmap_handle_t cmap, const char *key)
{
	uint32_t timeout_ms = 0;

	(void)cmap_get_uint32(cmap, key, &timeout_ms);
	return timeout_ms;
}

/* See votequorum(5). The entries of corosync.conf's nodelist are numbered from 0. */
static struct group_votes read_votes(cmap_handle_t cmap)
{
	struct group_votes votes = {0};
	bool two_node = is_above(cmap, "quorum.two_node", 0);

	votes.breaks_ties = !two_node && (is_above(cmap, "quorum.auto_tie_breaker", 0) ||
					  cmap_get(cmap, "quorum.device.model", NULL, &(size_t){0},
						   NULL) == CS_OK);
	votes.loss_notice_ms = read_timeout_ms(cmap, "runtime.config.totem.token") +
			       read_timeout_ms(cmap, "runtime.config.totem.consensus");
	votes.half_suffices = two_node || votes.breaks_ties;
	/* corosync.conf(5): secauth only changes the default of crypto_hash. */
	votes.lacks_key = has_text(cmap, "totem.crypto_hash", "none",
				   !has_text(cmap, "totem.secauth", "on", false));
	/* With the algorithm lms a quorum device has as many votes as all nodes but one. */
	votes.minority_suffices = is_above(cmap, "quorum.last_man_standing", 0) ||
				  is_above(cmap, "quorum.allow_downscale", 0) ||
				  is_above(cmap, "quorum.device.votes", 1) ||
				  has_text(cmap, "quorum.device.net.algorithm", "lms", false);
	for (; has_entry(cmap, votes.nodes); votes.nodes++) {
		char key[CMAP_KEYNAME_MAXLEN];

		(void)snprintf(key, sizeof(key), "nodelist.node.%u.quorum_votes", votes.nodes);
		votes.minority_suffices = votes.minority_suffices || is_above(cmap, key, 1);
		(void)snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", votes.nodes);
		if (votes.nodes >= VIEW_NODES_MAX)
			continue;
		(void)cmap_get_uint32(cmap, key, &votes.ids[votes.nodes]);
		if (!read_name(cmap, votes.nodes, "name", votes.names[votes.nodes]))
			(void)read_name(cmap, votes.nodes, "ring0_addr", votes.names[votes.nodes]);
	}
	return votes;
}

static void note_change(cmap_handle_t cmap, cmap_track_handle_t handle, int32_t event,
			const char *key, struct cmap_notify_value value,
			struct cmap_notify_value former, void *has_changed)
{
	(void)cmap, (void)handle, (void)event, (void)key, (void)value, (void)former;
	*(bool *)has_changed = true;
}

static bool track(cmap_handle_t cmap, const char *prefix, bool *has_changed)
{
	cmap_track_handle_t handle;

	return cmap_track_add(cmap, prefix,
			      CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY |
				      CMAP_TRACK_PREFIX,
			      note_change, has_changed, &handle) == CS_OK;
}

/* read_votes() takes a failed read for a key that is not set. A broken connection stays broken, so this tells them apart. */
static bool is_connected(cmap_handle_t cmap)
{
	cs_error_t error = cmap_get(cmap, "quorum.provider", NULL, &(size_t){0}, NULL);

	return error == CS_OK || error == CS_ERR_NOT_EXIST;
}

static void report_changes(cmap_handle_t cmap, int report, bool *has_changed)
{
	struct pollfd waits[] = {{.events = POLLIN}, {.fd = report, .events = POLLIN}};

	if (cmap_fd_get(cmap, &waits[0].fd) != CS_OK)
		return;
	while (!waits[1].revents) {
		struct group_votes votes = read_votes(cmap);

		*has_changed = false;
		if (!is_connected(cmap) || cmap_dispatch(cmap, CS_DISPATCH_ALL) != CS_OK)
			return;
		/* Then some keys were read before the change, and others after it. */
		if (*has_changed)
			continue;
		if (send(report, &votes, sizeof(votes), MSG_NOSIGNAL) != sizeof(votes))
			return;
		(void)poll(waits, 2, -1);
	}
}

static void watch_votes(void *argument, int report)
{
	cmap_handle_t cmap;
	bool has_changed;

	(void)argument;
	if (cmap_initialize(&cmap) != CS_OK)
		return;
	if (track(cmap, "nodelist.", &has_changed) && track(cmap, "quorum.", &has_changed) &&
	    track(cmap, "totem.crypto_", &has_changed))
		report_changes(cmap, report, &has_changed);
	(void)cmap_finalize(cmap);
}

int cpg_votes_watch(void)
{
	return group_thread_start(watch_votes, NULL, STACK_BYTES);
}

bool cpg_votes_receive(int watch, struct group_votes *votes)
{
	return TEMP_FAILURE_RETRY(recv(watch, votes, sizeof(*votes), 0)) == sizeof(*votes);
}

/* The thread logs through libqb as it disconnects, and a daemon that stops is about to free libqb's log. */
void cpg_votes_end(int watch)
{
	(void)shutdown(watch, SHUT_WR);
	(void)TEMP_FAILURE_RETRY(poll(&(struct pollfd){.fd = watch}, 1, END_MS));
	close(watch);
}
