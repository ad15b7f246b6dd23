/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_node.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/activity.h"
#include "daemons/shared/client/client.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_expected.h"

struct configuration {
	cmap_handle_t cmap;
	bool has_failed;
};

/* The caller frees the text. NULL: there is no such key, or it cannot be read. */
static char *read_key(struct configuration *configuration, const char *key)
{
	char *text;
	cs_error_t result = cmap_get_string(configuration->cmap, key, &text);

	configuration->has_failed |= result != CS_OK && result != CS_ERR_NOT_EXIST;
	return result == CS_OK ? text : NULL;
}

/* Adds a text of Corosync's configuration to a hash. False: there is no such key. */
static bool hash_node_key(struct configuration *configuration, unsigned int index,
			  const char *member, uint64_t *hash)
{
	char key[CMAP_KEYNAME_MAXLEN];
	char *text;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.%s", index, member);
	text = read_key(configuration, key);
	if (!text)
		return false;
	*hash = bytes_hash(*hash, text, strlen(text) + 1);
	free(text);
	return true;
}

/* The order of the nodes does not matter. 0: there is no node list. */
static uint64_t hash_node_list(struct configuration *configuration)
{
	uint64_t sum = 0;

	for (unsigned int index = 0;; index++) {
		uint64_t hash = BYTES_HASH_START;
		bool has_name = hash_node_key(configuration, index, "name", &hash);

		if (!hash_node_key(configuration, index, "ring0_addr", &hash) && !has_name)
			return sum;
		sum += hash;
	}
}

/* Two hosts without Corosync may share a SAN too. */
static void name_standalone_node(struct label_cluster *cluster)
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host) - 1);
	(void)snprintf(cluster->nodes, sizeof(cluster->nodes), "%016" PRIx64,
		       bytes_hash(BYTES_HASH_START, host, strcspn(host, ".")));
}

bool labelled_read_cluster(struct label_cluster *cluster)
{
	struct configuration configuration = {0};
	uint64_t nodes;
	char *name;

	*cluster = (struct label_cluster){0};
	if (cmap_initialize(&configuration.cmap) != CS_OK) {
		name_standalone_node(cluster);
		return false;
	}
	name = read_key(&configuration, "totem.cluster_name");
	(void)snprintf(cluster->name, sizeof(cluster->name), "%s", name ? name : "");
	free(name);
	nodes = hash_node_list(&configuration);
	(void)cmap_finalize(configuration.cmap);
	if (nodes)
		(void)snprintf(cluster->nodes, sizeof(cluster->nodes), "%016" PRIx64, nodes);
	for (char *at = cluster->name; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	return !configuration.has_failed;
}

/* Returns the error of client_ask(). `unfenced`: a node of the other half of the cluster whose fencing clogd waits for, or 0. */
static int ask_status(struct labelled_node *node, bool *is_ready, uint64_t *unfenced)
{
	struct json_object *other_half;
	struct json_object *status;
	struct json_object *own;
	struct answer answer;
	int error = client_ask("status brief", &answer);

	if (error)
		return error;
	status = json_tokener_parse(answer.text);
	own = json_member(status, "node");
	node->id = json_number(own, "id");
	*is_ready = json_flag(own, "joined") && json_flag(own, "quorate");
	other_half = json_member(own, "rivals");
	*unfenced = json_length(other_half)
			    ? json_object_get_uint64(json_object_array_get_idx(other_half, 0))
			    : 0;
	node->member_count = json_length(json_member(own, "members"));
	node->has_corosync = json_number(own, "configured_nodes");
	node->has_fencing = json_flag(json_member(own, "settings"), "fencing");
	error = own ? 0 : -EBADMSG;
	json_object_put(status);
	free(answer.text);
	return error;
}

int labelled_await_daemon(struct reporter reporter, struct labelled_node *node)
{
	uint64_t until_ms = clock_now_ms() + START_LIMIT_MS;

	activity_begin("hear from clogd that it has quorum");
	for (;;) {
		bool is_ready = false;
		uint64_t unfenced = 0;
		int error = ask_status(node, &is_ready, &unfenced);

		if (error)
			return reporter_no_daemon(reporter, error);
		if (is_ready)
			break;
		if (clock_pause_before(until_ms))
			continue;
		if (unfenced)
			return reporter_fail(
				reporter,
				"node %" PRIu64 " is missing, and may be running the mirrors by "
				"itself: start that node, or make sure that it is off and run "
				"'clogctl fenced %" PRIu64 "'",
				unfenced, unfenced);
		return reporter_fail(reporter,
				     "clogd has no quorum, or has not joined the cluster: "
				     "start Corosync and clogd on more nodes");
	}
	activity_begin("read Corosync's configuration");
	/* A start writes the cluster's name into the labels, and other nodes would take the mirror for a stranger's. */
	while (!labelled_read_cluster(&node->cluster) && node->has_corosync)
		if (!clock_pause_before(until_ms))
			return reporter_fail(reporter, "cannot read Corosync's configuration");
	activity_end();
	return 0;
}

bool labelled_tell_daemon(const char *action, const char *uuid)
{
	char line[CTL_LINE_SIZE];
	struct answer answer;

	(void)snprintf(line, sizeof(line), "label %s %s", action, uuid);
	if (client_ask(line, &answer))
		return false;
	free(answer.text);
	return answer.status == CTL_FINE;
}

void labelled_forget(const char *uuid)
{
	label_file_remove(uuid);
	labelled_expected_forget(uuid);
	(void)labelled_tell_daemon("keep", uuid);
}
