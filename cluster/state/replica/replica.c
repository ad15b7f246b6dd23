/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All logs at one position: finding, adding and dropping them. */
#include <stdlib.h>

#include "cluster/state/replica/replica_internal.h"
#include "common/memory.h"

struct replica *replica_new(void)
{
	return memory_new(1, sizeof(struct replica));
}

static void free_log(void *log)
{
	regionlog_free(log);
}

void replica_free(struct replica *replica)
{
	if (!replica)
		return;
	uuidmap_clear(&replica->logs, free_log);
	staged_free(&replica->staged);
	free(replica->changed.bits);
	free(replica);
}

uint64_t replica_position(const struct replica *replica)
{
	return replica->position;
}

void replica_advance(struct replica *replica)
{
	replica->position++;
}

struct regionlog *replica_find(const struct replica *replica, const char *uuid)
{
	return uuidmap_find(&replica->logs, uuid);
}

size_t replica_log_count(const struct replica *replica)
{
	return replica->logs.count;
}

struct regionlog *replica_log(const struct replica *replica, size_t index)
{
	return uuidmap_at(&replica->logs, index);
}

struct regionlog *replica_need_log(struct replica *replica, const char *uuid)
{
	struct regionlog *log = replica_find(replica, uuid);

	if (!log) {
		log = regionlog_new(uuid);
		log->generation = replica->generation;
		uuidmap_add(&replica->logs, log->uuid, log);
	}
	return log;
}

uint64_t replica_generation(const struct replica *replica, const char *uuid)
{
	const struct regionlog *log = replica_find(replica, uuid);

	return log ? log->generation : replica->generation;
}

uint32_t replica_staging_node(const struct replica *replica, const char *uuid)
{
	return staged_owner(&replica->staged, uuid);
}

void replica_drop_if_unused(struct replica *replica, const char *uuid)
{
	struct regionlog *log = replica_find(replica, uuid);

	if (!log || !regionlog_is_unused(log))
		return;
	if (log->generation >= replica->generation)
		replica->generation = log->generation + 1;
	regionlog_free(uuidmap_remove(&replica->logs, uuid));
}

void replica_drop_unused(struct replica *replica)
{
	for (size_t i = replica->logs.count; i-- > 0;)
		replica_drop_if_unused(replica, replica_log(replica, i)->uuid);
}

void replica_set_unproven(struct replica *replica, uint64_t lineage)
{
	replica->lineage = lineage;
	replica->unproven = true;
	/* Each of its daemons says anew what it knows. */
	replica->attendance = (struct attendance){0};
}

uint64_t replica_lineage(const struct replica *replica)
{
	return replica->lineage;
}

bool replica_is_unproven(const struct replica *replica)
{
	return replica->unproven;
}

bool replica_is_present(const struct replica *replica, uint32_t node)
{
	return attendance_is_present(&replica->attendance, node);
}

const struct attendance *replica_attendance(const struct replica *replica)
{
	return &replica->attendance;
}

bool replica_went_down(const struct replica *replica, uint32_t node)
{
	for (size_t i = 0; i < replica->logs.count; i++) {
		const struct regionlog_node *entry =
			regionlog_find_node(replica_log(replica, i), node);

		if (entry && entry->lost)
			return true;
	}
	return false;
}

void replica_collect_nodes(const struct replica *replica, struct nodelist *into)
{
	for (uint32_t i = 0; i < replica->attendance.strangers.count; i++)
		nodelist_add(into, replica->attendance.strangers.nodes[i]);
	for (size_t i = 0; i < replica->logs.count; i++) {
		const struct regionlog *log = replica_log(replica, i);

		for (size_t j = 0; j < log->node_count; j++)
			nodelist_add(into, log->nodes[j].node);
	}
}

bool replica_is_unheard(const struct replica *replica, uint32_t node)
{
	if (attendance_is_stranger(&replica->attendance, node))
		return true;
	for (size_t i = 0; i < replica->logs.count; i++) {
		const struct regionlog_node *entry =
			regionlog_find_node(replica_log(replica, i), node);

		if (entry && !entry->lost && regionlog_awaits_fencing(entry))
			return true;
	}
	return false;
}

bool replica_awaits_fencing(const struct replica *replica, uint32_t node)
{
	if (attendance_is_stranger(&replica->attendance, node))
		return true;
	for (size_t i = 0; i < replica->logs.count; i++) {
		const struct regionlog_node *entry =
			regionlog_find_node(replica_log(replica, i), node);

		if (entry && regionlog_awaits_fencing(entry))
			return true;
	}
	return false;
}
