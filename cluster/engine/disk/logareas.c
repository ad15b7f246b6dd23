/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/disk/logareas.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"
#include "common/memory.h"

void logareas_close_handle(struct engine *engine, int handle)
{
	struct disk_job job = {.kind = DISK_CLOSE, .handle = handle};

	if (handle >= 0)
		engine->ports.disk(engine->ports.context, &job);
}

void logareas_close(struct engine *engine, struct instance *table)
{
	for (size_t i = 0; i < table->area_count; i++) {
		logareas_close_handle(engine, table->areas[i].handle);
		table->areas[i].handle = -1;
	}
}

struct log_area *logareas_find(const struct instance *table, uint64_t key)
{
	for (size_t i = 0; i < table->area_count; i++)
		if (table->areas[i].key == key)
			return &table->areas[i];
	return NULL;
}

/* One that the table has already stays open. */
static struct log_area take_area(const struct instance *table, const struct leg_with_log *leg)
{
	struct log_area area = {.key = bytes_hash(BYTES_HASH_START, leg->id, strlen(leg->id)) | 1,
				.handle = -1};
	struct log_area *former = logareas_find(table, area.key);

	if (former) {
		area = *former;
		former->handle = -1;
	}
	memcpy(area.leg, leg->id, strlen(leg->id) + 1);
	area.is_complete = leg->is_complete;
	return area;
}

void logareas_choose(struct engine *engine, const char *uuid, struct instance *table)
{
	struct leg_with_log legs[LEGS_MAX];
	struct log_area *areas;
	size_t count;

	/* A table that is resumed after a change was decided still writes to the legs that it had. */
	if (!table->is_on_legs ||
	    (table->area_count && legs_of_table(engine, uuid, &table->args).are_outdated))
		return;
	count = legs_with_log(engine, uuid, &table->args, legs);
	areas = memory_new(count + 1, sizeof(*areas));
	for (size_t i = 0; i < count; i++)
		areas[i] = take_area(table, &legs[i]);
	logareas_close(engine, table);
	free(table->areas);
	table->areas = areas;
	table->area_count = count;
	table->may_lack_area = !legs_are_known(engine, uuid, &table->args);
}

int64_t logareas_opened(struct engine *engine, struct instance *table, uint64_t key,
			const struct disk_result *result)
{
	struct log_area *area = logareas_find(table, key);
	bool fits = result->size_bytes >=
		    disklog_size_bytes(table->args.region_count, table->block_bytes);

	if (result->result < 0)
		return result->result;
	if (!area || !fits || area->handle >= 0) {
		logareas_close_handle(engine, (int)result->result);
		return !area ? -ENXIO : fits ? 0 : -ENOSPC;
	}
	area->handle = (int)result->result;
	area->block_bytes = result->block_bytes;
	if (result->size_bytes < table->size_bytes)
		table->size_bytes = result->size_bytes;
	return 0;
}

bool logareas_are_open(const struct instance *table)
{
	for (size_t i = 0; i < table->area_count; i++)
		if (table->areas[i].handle < 0)
			return false;
	return table->handle >= 0;
}

uint32_t logareas_header_bytes(const struct instance *table)
{
	uint32_t bytes = table->block_bytes;

	for (size_t i = 0; i < table->area_count; i++)
		if (table->areas[i].block_bytes < bytes)
			bytes = table->areas[i].block_bytes;
	return bytes;
}

void logareas_write_failed(struct engine *engine, const char *uuid, struct log_area *area)
{
	if (!area->has_failed)
		legs_write_failed(engine, uuid);
	area->has_failed = true;
}

void logareas_round_ended(struct engine *engine, const char *uuid, struct instance *table,
			  bool has_failed)
{
	if (has_failed && !table->has_failed_round)
		legs_had_error(engine, uuid);
	table->has_failed_round = has_failed;
	for (size_t i = 0; i < table->area_count && !has_failed; i++)
		table->areas[i].has_failed = false;
}
