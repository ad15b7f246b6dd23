/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/tending.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label.h"
#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/runtime_internal.h"

#define AGAIN_MS 5000
/* Until then another node may merely have been faster. */
#define QUIET_TRIES 3

/* In runtime->tended. */
struct tended {
	char uuid[ULOG_UUID_SIZE];
	uint32_t table_id; /* the last one for which a helper was started */
};

struct tending {
	struct work work; /* first */
	struct lane lane;
	struct runtime *runtime;
	struct tended mirror;
	unsigned int tries;
	int result;
	uint16_t kept;  /* as legs_child_tend() has it */
	char said[512]; /* the first line */
};

static void take_line(void *into, const char *line)
{
	struct tending *tending = into;

	if (sscanf(line, HELPER_KEPT " %" SCNu16, &tending->kept) != 1 && !*tending->said)
		(void)snprintf(tending->said, sizeof(tending->said), "%.*s",
			       (int)strcspn(line, "\n"), line);
}

static void run(struct work *work)
{
	struct tending *tending = (struct tending *)work;
	const char *words[] = {HELPER_TEND, tending->mirror.uuid, NULL};
	struct bytes_buffer said = {0};

	if (tending->tries++)
		clock_pause_ms(AGAIN_MS);
	*tending->said = '\0';
	tending->kept = 0;
	tending->result = device_helper_ask(words, &said);
	bytes_put_u8(&said, 0);
	take_line(tending, (const char *)said.data);
	bytes_free(&said);
}

static void done(struct work *work)
{
	struct tending *tending = (struct tending *)work;
	struct runtime *runtime = tending->runtime;
	const struct tended *tended = uuidmap_find(&runtime->tended, tending->mirror.uuid);

	if (tended && tended->table_id == tending->mirror.table_id)
		engine_note_replaced_legs(runtime->engine, tended->uuid, tended->table_id,
					  tending->kept);
	if (!tending->result && *tending->said)
		log_notice("%s: %s", tending->mirror.uuid, tending->said);
	if (!tending->result || !tended || tended->table_id != tending->mirror.table_id ||
	    runtime->stopping) {
		free(tending);
		return;
	}
	if (tending->tries == QUIET_TRIES)
		log_warning("%s: cannot move its log or remove a replaced leg yet, and keeps "
			    "trying: %s",
			    tending->mirror.uuid,
			    *tending->said ? tending->said : strerror(-tending->result));
	workers_submit(runtime->workers, &tending->lane, &tending->work);
}

/* A leg is being replaced only if there are more than two, and the log has to move only if it is on one. */
static bool may_be_due(const struct legs_sight *sight)
{
	const struct disk_list *disks = &sight->disks;
	bool has_labels = false;

	for (size_t place = 0; place < DISK_PLACES; place++)
		has_labels |= label_is_id(disks->ids[place]);
	return has_labels && (disks->shape.count - disks->shape.spares > 2 ||
			      sight->table_id != disks->shape.devices_id);
}

void tending_follow(struct runtime *runtime, const char *uuid, const struct legs_sight *sight)
{
	struct tended *tended = uuidmap_find(&runtime->tended, uuid);
	struct tending *tending;

	if (sight->is_changing || (tended && tended->table_id == sight->table_id) ||
	    !engine_has_table(runtime->engine, uuid))
		return;
	tending_forget(runtime, uuid);
	if (!may_be_due(sight))
		return;
	tending = memory_new(1, sizeof(*tending));
	*tending = (struct tending){.work = {.run = run, .done = done},
				    .runtime = runtime,
				    .mirror.table_id = sight->table_id};
	ulog_uuid_copy(tending->mirror.uuid, uuid);
	tended = memory_copy(&tending->mirror, sizeof(*tended));
	uuidmap_add(&runtime->tended, tended->uuid, tended);
	workers_submit(runtime->workers, &tending->lane, &tending->work);
}

void tending_forget(struct runtime *runtime, const char *uuid)
{
	free(uuidmap_remove(&runtime->tended, uuid));
}
