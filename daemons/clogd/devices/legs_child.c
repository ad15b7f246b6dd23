/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/legs_child.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/legs_child_label.h"
#include "daemons/clogd/devices/legs_child_members.h"
#include "daemons/clogd/devices/legs_child_request.h"
#include "daemons/clogd/devices/prepare.h"
#include "daemons/clogd/process/process.h"
#include "daemons/shared/replace_note.h"

static bool parse_layout(const char *word, struct legs_request *request)
{
	unsigned complete;
	int length = 0;

	if (strspn(word, "0123456789") == strlen(word)) {
		request->configured_id = (uint32_t)strtoul(word, NULL, 10);
		return true;
	}
	request->has_layout = true;
	if (sscanf(word, "%" SCNu32 ":%" SCNu32 ":%u:%n", &request->configured_id,
		   &request->layout.devices_id, &complete, &length) != 3 ||
	    length == 0)
		return false;
	request->layout.complete = (uint8_t)complete;
	for (word += length; *word && request->layout.count < LEGS_MAX; word++) {
		char *end;

		request->layout.places[request->layout.count++] = (uint8_t)strtoul(word, &end, 10);
		word = end;
		if (*word != ',')
			break;
	}
	request->layout.log_in_memory = strcmp(word, LEGS_CHILD_IN_MEMORY) == 0;
	return legs_layout_is_valid(&request->layout, LEGS_MAX);
}

/* `words`: the action, UUID, LAYOUT, DIRECTORY and HELD. */
static int act(char *const *words)
{
	struct legs_request request = {0};

	request.uuid = words[1];
	request.node_directory = words[3];
	(void)sscanf(words[4], "%" SCNu16 ":%" SCNu16, &request.orders.offline,
		     &request.orders.erasable);
	if (!parse_layout(words[2], &request))
		return EINVAL;
	if (strcmp(words[0], LEGS_CHILD_LOOK) == 0)
		return -legs_child_look(&request);
	if (strcmp(words[0], LEGS_CHILD_IDENTIFY) == 0)
		return -legs_child_identify(&request);
	if (strcmp(words[0], LEGS_CHILD_CHANGE) == 0)
		return -legs_child_change(&request);
	if (strcmp(words[0], LEGS_CHILD_USE) == 0)
		return -legs_child_use(&request);
	if (strcmp(words[0], LEGS_CHILD_ADVANCE) == 0)
		return -legs_child_advance_labels(&request);
	return EINVAL;
}

/* Finishes a "clogctl leg replace" that was killed. If this process is killed too, the next one does it. */
static int end_replacement(const char *name, const char *word)
{
	struct replace_cluster cluster;
	uint32_t devices_id;
	int error;

	if (sscanf(word, "%" SCNu64 ":%" SCNu32, &cluster.changeovers, &cluster.devices_id) != 2)
		return -EINVAL;
	(void)mlockall(MCL_CURRENT);
	error = replace_note_end(PROCESS_RUN_DIR, name, cluster, &devices_id);
	if (error)
		return error;
	printf("%" PRIu32 "\n", devices_id);
	return fflush(stdout) ? -EIO : 0;
}

static int tend(const char *uuid)
{
	uint16_t kept = 0;
	int error = legs_child_tend(uuid, &kept);

	if (kept)
		printf(LEGS_CHILD_KEPT " %u\n", kept);
	return fflush(stdout) ? -EIO : error;
}

int legs_child_main(int argc, char **argv)
{
	if (argc == 7 && strcmp(argv[2], PREPARE_ACTION) == 0)
		return -prepare_main(argv + 3);
	if (argc < 3 || strncmp(argv[2], LEGS_CHILD_PREFIX, strlen(LEGS_CHILD_PREFIX)) != 0)
		return device_child_main(argc, argv);
	device_dm_init();
	if (strcmp(argv[2], LEGS_CHILD_ERRORS) == 0)
		return -legs_child_errors(argv + 3);
	if (argc == 4 && strcmp(argv[2], LEGS_CHILD_TEND) == 0)
		return -tend(argv[3]);
	if (argc == 5 && strcmp(argv[2], LEGS_CHILD_END) == 0)
		return -end_replacement(argv[3], argv[4]);
	if (argc == 6 && strcmp(argv[2], LEGS_CHILD_REPAIR) == 0)
		return -legs_child_repair(argv[3], argv[4], argv[5]);
	return argc == 7 ? act(argv + 2) : EINVAL;
}
