/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/commands.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/client/client.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_down.h"
#include "daemons/shared/start/labelled_up.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

#define UNIT_AGAIN_MS 10000 /* clogd-up.service */
#define POLL_MS       100

/* --- messages --- */

/* The nodes that remember using the mirror, and whose files can be trusted. */
static uint32_t count_users(const struct process *process)
{
	uint32_t count = 0;

	for (uint32_t id = 1; id <= process->world->settings.node_count; id++) {
		const struct node *node = process->world->nodes[id];

		count += node->saved.of[SAVED_DEVICES][process->mirror->index].size > 0 &&
			 !(process->mirror->labels->unsaved & NODE_BIT(id));
	}
	return count;
}

/* The administrator follows the advice to force a start only if its cause is real. */
static void consider_force(const struct process *process, const char *refusal)
{
	struct labels *labels = process->mirror->labels;
	bool blames_bare_leg = strstr(refusal, "a leg has no label") ||
			       (labels->unsaved && strstr(refusal, "lost its files") &&
				process->world->settings.origin == ORIGIN_ADOPTED);

	if ((labels->unsaved & NODE_BIT(process->node->id) && strstr(refusal, "state in /var")) ||
	    (labels->unsaved && process->mirror->legs.exchanged && strstr(refusal, "--force")))
		labels->needs_force = true;
	/* Labels cannot rule out that a bare leg went on alone, and most nodes have never used the mirror, or have forgotten it. */
	if (blames_bare_leg && 2 * count_users(process) <= process->world->settings.node_count)
		labels->needs_force = true;
}

static void say(void *context, enum reporter_kind kind, const char *text)
{
	const struct process *process = process_current();

	(void)context;
	if (kind == REPORTER_PROGRESS)
		return;
	TRACE(process->world, process->node->id, "clogctl: %s%s",
	      kind == REPORTER_WARNING ? "warning: " : "", text);
	consider_force(process, text);
}

const char *client_error_text(int error)
{
	return strerror(-error);
}

void disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE])
{
	(void)roots;
	snprintf(name, DISK_NAME_SIZE, "%s", number);
}

struct disk_text disk_name_text(const char *path, const char *wwid, const char *last_path)
{
	struct disk_text disk;

	snprintf(disk.text, sizeof(disk.text), "%s%s%s", path, wwid, last_path);
	return disk;
}

struct seen_disk disk_set_file_find_seen(const char *uuid, const struct label_record *record,
					 const char *id)
{
	(void)uuid, (void)record, (void)id;
	return (struct seen_disk){0};
}

/* --- up and down --- */

static void await_daemon(void)
{
	while (!daemon_is_quorate(node_listening_daemon(process_current()->node)))
		process_pause_ms(POLL_MS);
}

static bool run_up(struct labelled_up *up)
{
	const struct process *process = process_current();
	const char *word = process->mirror->uuid;
	struct labelled_list list;
	int status;

	up->reporter.say = say;
	labelled_list_take(&list);
	status = labelled_up(up, &list, &word, 1);
	labelled_list_free(&list);
	if (status)
		COUNT(process->world, STARTS_REFUSED);
	return !status;
}

void commands_force_up(void)
{
	(void)run_up(&(struct labelled_up){.force = true});
}

bool commands_down(void)
{
	const char *word = process_current()->mirror->uuid;

	return !labelled_down((struct reporter){.say = say}, &word, 1, false);
}

/* --- create, as daemons/clogctl/commands/cmd_create.c --- */

static void make_record(const struct label_reading *reading, struct label_record *record)
{
	const struct process *process = process_current();
	const struct mirror *mirror = process->mirror;
	uint32_t log = mirror->definition->disks[LEGS_LOG_PLACE];
	char *log_id = record->members[LEGS_LOG_PLACE].id;

	*record = (struct label_record){
		.region_size_sectors = mirror->settings.region_size_sectors,
		.shape = san_shape(&mirror->san, mirror->definition, mirror->settings.region_count),
		.set_generation = 1,
	};
	snprintf(record->name, sizeof(record->name), "%s", mirror->uuid);
	snprintf(record->uuid, sizeof(record->uuid), "%s", mirror->uuid);
	for (uint32_t i = 0; i < mirror->definition->count; i++)
		if (san_is_member(&mirror->san, i))
			memcpy(record->members[i].id, reading->disks[i].label.header.id,
			       DISK_ID_SIZE);
		else
			san_identify(&mirror->san, process->node->id, i, record->members[i].id);
	if (log == SAN_STAND_IN)
		label_make_stand_in(mirror->uuid, log_id);
	else if (san_is_member(&mirror->san, log))
		text_append(log_id, DISK_ID_SIZE, "%s" LABEL_LOG_SUFFIX,
			    record->members[san_host_of(log)].id);
	else
		san_identify(&mirror->san, process->node->id, log, log_id);
}

/* False: one cannot be read. */
static bool read_given_disks(struct label_reading *reading)
{
	const struct mirror *mirror = process_current()->mirror;
	bool all = true;

	reading->count = mirror->definition->count;
	for (uint32_t i = 0; i < reading->count; i++)
		disks_number(i, reading->disks[i].number, DISK_NUMBER_SIZE);
	label_reading_take(mirror->uuid, LABEL_DISK_PATIENT_MS, reading);
	for (uint32_t i = 0; i < reading->count; i++)
		all = all && !reading->disks[i].error;
	return all;
}

/* Unless an earlier command has done that. */
static bool write_labels(struct label_reading *reading)
{
	struct label_record record;

	if (!read_given_disks(reading))
		return false;
	if (reading->newest.generation)
		return true;
	for (uint32_t disk = 0; disk < reading->count; disk++)
		if (san_is_member(&process_current()->mirror->san, disk) && disks_format(disk, ""))
			return false;
	for (uint32_t disk = 0; disk < reading->count; disk++)
		(void)disks_zero(disk);
	if (!read_given_disks(reading))
		return false;
	make_record(reading, &record);
	(void)label_set_option(&record, LABELLED_UNFINISHED, true);
	return label_update_write(reading, &record, LABEL_DISK_PATIENT_MS) == 0;
}

/* `is_forced`: the labels are written, and the administrator finishes the creation with "clogctl up --force". */
static bool create(bool is_forced)
{
	const struct mirror *mirror = process_current()->mirror;
	struct labelled_up up = {.is_nosync = mirror->settings.sync == LOG_SYNC_NONE && !is_forced,
				 .force = is_forced};
	struct label_reading *reading = process_new(1, sizeof(*reading));
	bool has_labels = mirror->labels->creation != CREATION_BEGUN || write_labels(reading);

	process_free(reading);
	if (!has_labels || !run_up(&up))
		return false;
	mirror->labels->creation = CREATION_STARTED;
	up.options.cleared[0] = LABELLED_UNFINISHED;
	if (!run_up(&up))
		return false;
	mirror->labels->creation = CREATION_FINISHED;
	return true;
}

/* --- adopt, as remember() in daemons/shared/start/node_task.c --- */

/* The command is run before anything else happens, and again for a node that was reinstalled, once its daemon knows the disks. */
static void remember_adopted(void)
{
	const struct process *process = process_current();
	struct labels *labels = process->mirror->labels;
	struct label_record record;

	if (!labels->adopted_record) {
		make_record(NULL, &record);
		record.generation = 1;
		labels->adopted_record =
			arena_copy(&process->world->arena, &record, sizeof(record));
	}
	if (label_file_load(process->mirror->uuid, &record))
		return;
	record = *labels->adopted_record;
	if (labels->adopted & NODE_BIT(process->node->id) && !label_file_follow_daemon(&record))
		return;
	(void)label_file_store(&record);
	if (labelled_tell_daemon("keep", record.uuid) && !process->node->is_store_full)
		labels->adopted |= NODE_BIT(process->node->id);
}

void commands_up(void)
{
	const struct process *process = process_current();
	const struct labels *labels = process->mirror->labels;
	struct node *node = process->node;
	uint32_t index = process->mirror->index;

	if (node->kernel->is_starting[index])
		return;
	node->kernel->is_starting[index] = true;
	while (node->id != 1 && labels->creation == CREATION_BEGUN)
		process_pause_ms(POLL_MS);
	for (bool is_forced = false;;
	     is_forced = labels->needs_force && process->world->is_healing) {
		await_daemon();
		if (process->world->settings.origin == ORIGIN_ADOPTED)
			remember_adopted();
		if (!node->has_device[index] ||
		    (node->id == 1 && labels->creation != CREATION_FINISHED
			     ? create(is_forced)
			     : run_up(&(struct labelled_up){.force = is_forced})))
			break;
		process_pause_ms(UNIT_AGAIN_MS);
	}
	node->kernel->is_starting[index] = false;
}

/* --- leg, as daemons/clogctl/redefine/leg_redefine.c and redefine_plan.c --- */

static bool is_complete(const struct definition *definition, const struct legs_entry *entry,
			uint32_t disk)
{
	int place = definition_place_of(definition, disk);

	return place >= 0 && (!entry->epoch || legs_is_complete(&entry->layout, (uint8_t)place));
}

static void insert(struct definition *next, uint8_t place, uint32_t disk)
{
	memmove(&next->disks[place + 1], &next->disks[place], next->count++ - place);
	next->disks[place] = (uint8_t)disk;
}

/* A spare that is in use takes the place of a leg that is not. */
static void take_out(struct definition *next, const struct legs_entry *entry, uint8_t place)
{
	uint8_t legs = next->count - next->spares;

	if (place < legs && next->spares && legs_uses(&entry->layout, legs) &&
	    !legs_uses(&entry->layout, place)) {
		next->disks[place] = next->disks[legs];
		place = legs;
	}
	next->spares -= place >= legs;
	memmove(&next->disks[place], &next->disks[place + 1], next->count-- - place);
}

/* SAN_NONE: no leg has a log area. */
static void keep_log(struct definition *next)
{
	const struct san *san = &process_current()->mirror->san;
	uint8_t *log = &next->disks[LEGS_LOG_PLACE];

	if (!san_is_member(san, *log) ||
	    (*log != SAN_STAND_IN && definition_place_of(next, *log - SAN_LOG) >= 0))
		return;
	*log = SAN_NONE;
	for (uint8_t place = 0; place < next->count - next->spares; place++)
		if (san_is_member(san, next->disks[place]))
			*log = SAN_STAND_IN;
}

/* False: it is refused, or the simulated kernel would have too many legs. */
static bool plan(const struct leg_command *command, struct definition *next)
{
	const struct process *process = process_current();
	const struct definition *present = process->mirror->definition;
	const struct legs_entry entry =
		store_published_entry(process->node, process->mirror->index);
	int place = definition_place_of(present, command->disk);
	uint8_t legs = present->count - present->spares;

	*next = *present;
	if (place < 0 && command->action != LEG_ADD && command->action != LEG_ADD_SPARE)
		return false;
	if (command->action == LEG_MOVE_LOG) {
		if (!san_is_member(&process->mirror->san, command->disk))
			return false;
		next->disks[LEGS_LOG_PLACE] = SAN_STAND_IN;
	} else if (command->action == LEG_REMOVE) {
		take_out(next, &entry, (uint8_t)place);
	} else if (command->action == LEG_REPLACE && !is_complete(present, &entry, command->disk)) {
		next->disks[place] = (uint8_t)command->new_disk;
	} else {
		next->spares += command->action == LEG_ADD_SPARE;
		insert(next, command->action == LEG_ADD_SPARE ? next->count : legs,
		       command->new_disk);
	}
	keep_log(next);
	legs = next->count - next->spares;
	return legs >= 2 && legs <= SET_LEGS_MAX && next->spares <= 1 &&
	       next->disks[LEGS_LOG_PLACE] != SAN_NONE;
}

/* The real command has all nodes check that. */
static bool is_free(const struct mirror *mirror, uint32_t disk)
{
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++) {
		const struct kernel *kernel = mirror->world->nodes[id]->kernel;
		const struct disk_set *set = kernel ? kernel->disk_sets[mirror->index] : NULL;
		const struct mapped_device *device = kernel ? kernel->devices[mirror->index] : NULL;

		if (set && definition_place_of(mirror_definition(mirror, set->shape.devices_id),
					       disk) >= 0)
			return false;
		if (device && device->live &&
		    definition_place_of(device->live->definition, disk) >= 0)
			return false;
	}
	return !mirror->commands && san_is_member(&mirror->san, disk) &&
	       definition_place_of(mirror->definition, disk) < 0;
}

static bool label_new_disk(const struct leg_command *command)
{
	const struct process *process = process_current();
	struct mirror *mirror = process->mirror;
	char replaces[DISK_ID_SIZE] = "";

	if (command->action == LEG_REMOVE || command->action == LEG_MOVE_LOG)
		return true;
	if (command->action == LEG_REPLACE)
		san_identify(&mirror->san, process->node->id, command->disk, replaces);
	if (!is_free(mirror, command->new_disk) || disks_format(command->new_disk, replaces))
		return false;
	/* The real command holds the disk meanwhile, which keeps other commands off. */
	if (is_free(mirror, command->new_disk))
		(void)disks_zero(command->new_disk);
	return true;
}

static bool run_leg(const struct leg_command *command)
{
	const struct process *process = process_current();
	const struct mapped_device *device = process->node->kernel->devices[process->mirror->index];
	const struct definition *present = process->mirror->definition;
	const struct proposal_status *status;
	struct definition next;

	if (!device || !device->live || !plan(command, &next) || !label_new_disk(command))
		return false;
	process_step();
	if (process->mirror->definition != present)
		return false;
	status = redefine_disks_to(process->node, process->mirror, &next);
	while (status->state == PROPOSAL_VOTING)
		process_pause_ms(POLL_MS);
	return status->state == PROPOSAL_ACCEPTED;
}

struct leg_call {
	struct node *node;
	struct mirror *mirror;
	struct leg_command command;
};

static void run_call(void *context)
{
	struct leg_call *call = context;

	process_enter(call->node, call->mirror);
	call->command.has_succeeded = run_leg(&call->command);
	call->command.is_over = true;
}

const struct leg_command *commands_start_leg(struct node *node, struct mirror *mirror,
					     struct leg_command command)
{
	struct leg_call *call = arena_new(&node->world->arena, sizeof(*call));

	*call = (struct leg_call){node, mirror, command};
	if (node->is_on)
		fiber_spawn(node->kernel->fibers, run_call, call);
	return &call->command;
}
