/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/log/logs.h"

#include <stdlib.h>

#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/tables/log/statepieces.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "common/memory.h"

struct locallog *logs_need(struct engine *engine, const char *uuid)
{
	struct locallog *log = locallog_find(engine, uuid);

	if (log)
		return log;
	log = locallog_new(engine, uuid);
	log->disk = logdisk_new();
	log->marks = marks_new(engine->settings.window_regions);
	log->recovery = recovery_new();
	log->tables = memory_new(1, sizeof(*log->tables));
	log->tables->pieces = statepieces_new();
	log->tables->unmarked = regionset_new();
	return log;
}

void logs_free(struct engine *engine, struct locallog *log)
{
	label_check_forget(engine, log->uuid);
	logdisk_free(log->disk);
	marks_free(log->marks);
	recovery_free(log->recovery);
	statepieces_free(log->tables->pieces);
	regionset_free(log->tables->unmarked);
	free(log->tables);
	locallog_free(engine, log);
}

void logs_drop_if_unused(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (log->instances || log->pending)
		return;
	if (state)
		unmarked_tell_now(engine, log, state->region_count, state->region_size_sectors);
	logs_free(engine, log);
}
