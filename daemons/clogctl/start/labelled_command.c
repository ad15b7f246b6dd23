/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/labelled_command.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogctl/start/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

#define AGAIN_MS 300

int labelled_need_root(const struct command *command)
{
	if (geteuid() == 0) {
		device_dm_init();
		return 0;
	}
	(void)command_fail_to(command, "only root can do that");
	return CTL_USAGE;
}

int labelled_resolve(const struct command *command, const char *word, char number[DISK_NUMBER_SIZE])
{
	int error;

	if (disk_scan_resolve(word, number))
		return 0;
	if (access(word, F_OK) == 0)
		return command_fail(command, "'%s' is not a block device", word);
	error = errno;
	if (disk_scan_find_wwid(&DISK_ROOTS, word, number))
		return 0;
	return command_fail(command, "'%s': %s", word, strerror(error));
}

/* Adds a text of Corosync's configuration to a hash. False: there is no such key. */
static bool hash_node_key(cmap_handle_t cmap, unsigned int index, const char *member,
			  uint64_t *hash)
{
	char key[CMAP_KEYNAME_MAXLEN];
	char *text;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.%s", index, member);
	if (cmap_get_string(cmap, key, &text) != CS_OK)
		return false;
	*hash = bytes_hash(*hash, text, strlen(text) + 1);
	free(text);
	return true;
}

/* The order of the nodes does not matter. 0: there is no node list. */
static uint64_t hash_node_list(cmap_handle_t cmap)
{
	uint64_t sum = 0;

	for (unsigned int index = 0;; index++) {
		uint64_t hash = BYTES_HASH_START;
		bool has_name = hash_node_key(cmap, index, "name", &hash);

		if (!hash_node_key(cmap, index, "ring0_addr", &hash) && !has_name)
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

void labelled_read_cluster(struct label_cluster *cluster)
{
	cmap_handle_t cmap;
	uint64_t nodes;
	char *text;

	*cluster = (struct label_cluster){0};
	if (cmap_initialize(&cmap) != CS_OK) {
		name_standalone_node(cluster);
		return;
	}
	if (cmap_get_string(cmap, "totem.cluster_name", &text) == CS_OK) {
		(void)snprintf(cluster->name, sizeof(cluster->name), "%s", text);
		free(text);
	}
	nodes = hash_node_list(cmap);
	(void)cmap_finalize(cmap);
	if (nodes)
		(void)snprintf(cluster->nodes, sizeof(cluster->nodes), "%016" PRIx64, nodes);
	for (char *at = cluster->name; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
}

int labelled_await_daemon(const struct command *command, struct labelled_node *node)
{
	uint64_t until_ms = clock_now_ms() + START_LIMIT_MS;

	for (;;) {
		struct status status;
		int failed = command_ask_status(COMMAND_BRIEF, &status);
		bool is_ready;

		if (failed)
			return failed;
		is_ready = status.node.joined && status.node.quorate;
		node->member_count = status.node.members.count;
		node->has_fencing = status.node.fencing;
		status_free(&status);
		if (is_ready)
			break;
		if (clock_now_ms() >= until_ms)
			return command_fail_to(
				command, "clogd has no quorum, or has not joined the cluster: "
					 "start Corosync and clogd on more nodes");
		clock_pause_ms(AGAIN_MS);
	}
	labelled_read_cluster(&node->cluster);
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
	label_file_set_down(uuid, false);
	(void)labelled_tell_daemon("keep", uuid);
}

enum labelled_use labelled_find_use(const struct label *label)
{
	struct start_answer answer;
	struct disk_set set;
	uint32_t node;
	bool has_left;

	/* Any number will do to ask who uses the mirror. */
	(void)start_ask(label->header.uuid, 1, 0, false, &answer);
	if (answer.verdict == ANSWER_NONE)
		return LABELLED_NO_DAEMON;
	if (!answer.used_here && !answer.used_by_others)
		return answer.verdict == ANSWER_WAITS ? LABELLED_UNDECIDED : LABELLED_UNUSED;
	has_left = disk_set_file_load(label->header.uuid, &set, &node) &&
		   disk_set_place_of(&set, label->header.id) < 0;
	disk_set_free(&set);
	return has_left ? LABELLED_UNUSED : LABELLED_IN_USE;
}
