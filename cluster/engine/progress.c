/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/progress.h"

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/unflushed.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/reports.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/engine/tables/attach.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/in_place.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/resume.h"
#include "cluster/engine/tables/suspend.h"

void progress_table(struct engine *engine, struct locallog *log)
{
	attach_follow_others(engine, log);
	resume_answer(engine, log);
	suspend_advance(engine, log);
}

static void tell_legs(struct engine *engine, const struct locallog *log)
{
	uint64_t position = legs_awaited_position(engine, log->uuid);

	if (position && log->active && log->active->state == INSTANCE_ACTIVE &&
	    logdisk_is_settled(log, position))
		legs_are_on_log(engine, log->uuid);
}

void progress_log(struct engine *engine, struct locallog *log)
{
	activity_settle(engine, log);
	activity_follow_device(engine, log);
	tell_legs(engine, log);
	recovery_follow_source(engine, log);
	progress_table(engine, log);
	recovery_yield(engine, log);
	recovery_check_hint(engine, log);
	logfailure_answer_unheld(engine, log);
	unflushed_follow_resync(engine, log);
	preference_follow(engine, log->uuid);
	in_place_follow(engine, log);
	orders_follow(engine, log);
	reports_follow(engine, log);
}

void progress_all_logs(struct engine *engine)
{
	for (struct locallog *log = engine->logs; log; log = log->next)
		progress_log(engine, log);
}
