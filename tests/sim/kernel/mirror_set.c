/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/kernel/mirror_set.h"

#include <errno.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define DELAYED_WAKE_US (US_PER_S / 5)
#define ROUND_US        (10 * US_PER_MS)

void mirror_set_wake(struct mirror_set *set)
{
	if (set->work_pending)
		return;
	set->work_pending = true;
	set->work_queued++;
	waitlist_wake(&set->work_waiting);
}

static void delayed_wake_fires(void *context, uint64_t number)
{
	struct mirror_set *set = context;

	if (number != set->timer_number || set->kernel->fibers->killed)
		return;
	set->timer_pending = false;
	mirror_set_wake(set);
}

static void delayed_wake(struct mirror_set *set)
{
	if (set->timer_pending)
		return;
	set->timer_pending = true;
	clock_after(&set->kernel->world->clock, DELAYED_WAKE_US, delayed_wake_fires, set,
		    ++set->timer_number);
}

static void next_round(void *context, uint64_t argument)
{
	struct mirror_set *set = context;

	(void)argument;
	if (!set->kernel->fibers->killed)
		mirror_set_wake(set);
}

/*
 * Once its log has failed the kernel's worker wakes itself whenever there are writes, also when all were put back: round
 * and round without a pause, with the same questions. A round from time to time tells as much, and costs much less.
 */
static void wake_itself(struct mirror_set *set, bool has_failures)
{
	if (has_failures)
		mirror_set_wake(set);
	else
		clock_after(&set->kernel->world->clock, ROUND_US, next_round, set, 0);
}

static void queue_bio(struct mirror_set *set, struct bio *bio, bool is_write)
{
	struct list *list = is_write ? &set->writes : &set->reads;
	bool should_wake = list_is_empty(list);

	list_append(list, &bio->list);
	if (should_wake)
		mirror_set_wake(set);
}

void mirror_set_dispatch_bios(struct mirror_set *set, struct list *bios)
{
	for (struct list *at = list_pop(bios); at; at = list_pop(bios))
		queue_bio(set, list_entry(at, struct bio, list), true);
}

/* The kernel's own log cannot answer without blocking: then no read goes directly. */
static bool goes_directly(const struct mirror_set *set, const struct bio *bio)
{
	return !bio->is_write && kernel_module_may_read(set->log) && mirror_set_any_valid(set);
}

void mirror_set_map(struct mirror_set *set, struct bio *bio)
{
	bio->set = set;
	bio->error_legs = 0;
	bio->status = 0;
	if (set->own) {
		own_target_map(set->own, bio);
		return;
	}
	if (set->reads_pass_by && !bio->is_write && !bio->is_wake) {
		mirror_set_read_first(set, bio);
		return;
	}
	if (goes_directly(set, bio))
		mirror_set_read(set, bio, mirror_set_choose(set));
	else
		queue_bio(set, bio, bio->is_write);
}

void mirror_set_end_io(struct mirror_set *set, struct bio *bio)
{
	if (bio->is_write && !bio->is_flush && !set->own)
		region_hash_dec(&set->hash, bio->region);
}

static void do_recovery(struct mirror_set *set)
{
	struct region *region;

	region_hash_recovery_prepare(&set->hash);
	while ((region = region_hash_recovery_start(&set->hash)))
		mirror_set_recover(set, region);
	if (set->in_sync || kernel_log_get_sync_count(set->log, true) != set->region_count)
		return;
	check_errors_are_forgotten(set);
	set->kernel->dm_events++;
	set->in_sync = true;
	set->leg_failure = false;
	for (uint32_t i = 0; i < SET_LEGS_MAX; i++)
		set->error_count[i] = 0;
	set->write_errors = set->dead_legs = 0;
}

static void do_reads(struct mirror_set *set, struct list *reads)
{
	for (struct list *at = list_pop(reads); at; at = list_pop(reads)) {
		struct bio *bio = list_entry(at, struct bio, list);
		enum region_state state = region_hash_state(&set->hash, bio->region);
		uint32_t index = set->default_mirror;

		bio->is_first_leg_only = state != REGION_CLEAN && state != REGION_DIRTY;
		if (!bio->is_first_leg_only)
			index = mirror_set_choose(set);
		else if (set->error_count[index])
			index = SET_LEGS_MAX;
		if (index != SET_LEGS_MAX) {
			mirror_set_read(set, bio, index);
		} else {
			bio->status = -EIO;
			mapped_device_end_io(bio);
		}
	}
}

/* Which legs a write goes to is decided here, before its region is looked at again and marked. */
static void classify(struct mirror_set *set, struct list *writes, struct list *sync,
		     struct list *nosync, struct list *recover)
{
	struct list requeue;

	list_init(&requeue);
	for (struct list *at = list_pop(writes); at; at = list_pop(writes)) {
		struct bio *bio = list_entry(at, struct bio, list);

		if (bio->is_flush) {
			list_append(sync, &bio->list);
			continue;
		}
		if (kernel_log_is_remote_recovering(set->log, bio->region)) {
			list_append(&requeue, &bio->list);
			COUNT(set->kernel->world, PUT_BACK);
			continue;
		}
		switch (region_hash_state(&set->hash, bio->region)) {
		case REGION_CLEAN:
		case REGION_DIRTY:
			list_append(sync, &bio->list);
			break;
		case REGION_NOSYNC:
			list_append(nosync, &bio->list);
			break;
		case REGION_RECOVERING:
			list_append(recover, &bio->list);
			break;
		}
	}
	if (!list_is_empty(&requeue)) {
		list_move_all(&set->writes, &requeue);
		delayed_wake(set);
	}
}

/* The log is asked twice for a region that is not in the hash; the legs were chosen by the first answer. */
static void count_changed_minds(struct mirror_set *set, const struct list *sync,
				const struct list *nosync)
{
	for (const struct list *at = sync->next; at != sync; at = at->next) {
		const struct bio *bio = list_entry(at, struct bio, list);

		if (!bio->is_flush && set->hash.regions[bio->region]->state == REGION_NOSYNC)
			COUNT(set->kernel->world, CHANGED_MIND);
	}
	for (const struct list *at = nosync->next; at != nosync; at = at->next)
		if (set->hash.regions[list_entry(at, struct bio, list)->region]->state !=
		    REGION_NOSYNC)
			COUNT(set->kernel->world, CHANGED_MIND);
}

static void do_writes(struct mirror_set *set, struct list *writes)
{
	struct list sync, nosync, recover;

	if (list_is_empty(writes))
		return;
	set->has_written = true;
	list_init(&sync);
	list_init(&nosync);
	list_init(&recover);
	classify(set, writes, &sync, &nosync, &recover);
	region_hash_inc_pending(&set->hash, &sync);
	region_hash_inc_pending(&set->hash, &nosync);
	count_changed_minds(set, &sync, &nosync);
	if (kernel_log_flush(set->log)) {
		set->log_failure = true;
		COUNT(set->kernel->world, LOG_FAILURES);
	}
	if (set->log_failure && set->errors_handled) {
		bool has_failures = !list_is_empty(&sync);

		list_move_all(&set->failures, &sync);
		wake_itself(set, has_failures);
	}
	for (struct list *at = list_pop(&sync); at; at = list_pop(&sync))
		mirror_set_write_all(set, list_entry(at, struct bio, list));
	for (struct list *at = list_pop(&recover); at; at = list_pop(&recover)) {
		region_hash_delay(&set->hash, list_entry(at, struct bio, list));
		COUNT(set->kernel->world, DELAYED);
	}
	for (struct list *at = list_pop(&nosync); at; at = list_pop(&nosync)) {
		if (set->leg_failure && set->errors_handled) {
			list_append(&set->failures, at);
			mirror_set_wake(set);
		} else {
			mirror_set_write_default(set, list_entry(at, struct bio, list));
		}
	}
}

static void do_failures(struct mirror_set *set, struct list *failures)
{
	for (struct list *at = list_pop(failures); at; at = list_pop(failures)) {
		struct bio *bio = list_entry(at, struct bio, list);

		if (!set->log_failure) {
			set->in_sync = false;
			/* The log is not told. */
			if (bio->is_flush) {
				COUNT(set->kernel->world, FLUSH_FAILURES);
				set->hash.flush_failure = true;
			} else
				region_hash_mark_nosync(&set->hash, bio->region);
		}
		if (!mirror_set_any_valid(set)) {
			bio->status = -EIO;
			mapped_device_end_io(bio);
		} else if (set->errors_handled) {
			mirror_set_hold(set, bio);
		} else {
			mapped_device_end_io(bio);
		}
	}
}

static void do_mirror(struct mirror_set *set)
{
	struct list reads, writes, failures;

	list_init(&reads);
	list_init(&writes);
	list_init(&failures);
	list_move_all(&reads, &set->reads);
	list_move_all(&writes, &set->writes);
	list_move_all(&failures, &set->failures);
	region_hash_update_states(&set->hash, set->errors_handled);
	do_recovery(set);
	do_reads(set, &reads);
	do_writes(set, &writes);
	do_failures(set, &failures);
}

/* kmirrord: the work queue runs one piece of work at a time. */
static void run_worker(void *context)
{
	struct mirror_set *set = context;

	for (;;) {
		uint64_t number;

		while (!set->work_pending && !set->stopped)
			waitlist_wait(&set->work_waiting, FIBER_FOREVER);
		if (!set->work_pending)
			return;
		fiber_sleep_us(random_delay(&set->kernel->world->random_io, 50));
		set->work_pending = false;
		number = set->work_queued;
		do_mirror(set);
		set->work_done = number;
		waitlist_wake(&set->flush_waiting);
	}
}

/* flush_workqueue(): what is queued now has run then. */
static void flush_work(struct mirror_set *set)
{
	uint64_t number = set->work_queued;

	while (set->work_done < number)
		waitlist_wait(&set->flush_waiting, FIBER_FOREVER);
}

static void order_as_agreed(struct mirror_set *set, const struct legs_layout *layout)
{
	set->layout = layout;
	set->leg_count = layout->count;
	set->reads_pass_by = legs_is_split(layout);
	for (uint32_t i = 0; i < layout->count; i++)
		set->places[i] = layout->places[i];
	if (layout->count == 1 && !mirror_has_own_target(set->mirror, set->kernel->node->id))
		set->places[set->leg_count++] = LEG_NOTHING;
}

static void order_legs(struct mirror_set *set)
{
	for (uint32_t i = 0; i < set->leg_count; i++)
		set->places[i] = legs_device(&set->mirror->legs,
					     (i + set->mirror->legs.primary) % set->leg_count,
					     set->devices_id);
}

static void name_first(struct mirror_set *set, uint8_t first)
{
	uint32_t place;

	set->first_leg = first;
	/* A spare stands in the place of the usual one (daemons/shared/dm/mirror_line.c). */
	if (first >= set->leg_count) {
		set->places[0] = first;
		return;
	}
	place = set->places[first];
	for (uint8_t i = first; i > 0; i--)
		set->places[i] = set->places[i - 1];
	set->places[0] = place;
}

struct leg_device mirror_set_leg(const struct mirror_set *set, uint32_t index)
{
	uint32_t place = set->places[index];

	return (struct leg_device){set->leg_order[index],
				   place == LEG_NOTHING ? 0 : set->devices.numbers[place]};
}

uint32_t mirror_set_right_disk(const struct mirror_set *set, uint32_t index)
{
	return set->places[index] == LEG_NOTHING ? LEG_NOTHING
						 : set->definition->disks[set->places[index]];
}

struct disk *mirror_set_log_disk(const struct mirror_set *set)
{
	return mirror_log(set->mirror, set->definition->disks[LEGS_LOG_PLACE]);
}

bool mirror_set_has_wrong_disk(const struct mirror_set *set)
{
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (set->leg_order[i] != mirror_set_right_disk(set, i))
			return true;
	return set->has_wrong_log;
}

/* False: a device has vanished since the table was written. A placeholder stands for the right disk, and never reaches it. */
static bool open_legs(struct mirror_set *set)
{
	for (uint32_t i = 0; i < set->leg_count; i++) {
		uint32_t number = mirror_set_leg(set, i).number;
		uint32_t disk = san_disk_at(&set->mirror->san, set->kernel->node->id, number);

		if (number && disk == SAN_NONE)
			return false;
		if (!number && set->places[i] != LEG_NOTHING)
			COUNT(set->kernel->world, PLACEHOLDERS);
		set->leg_order[i] = !number           ? mirror_set_right_disk(set, i)
				    : disk >= SAN_LOG ? LEG_STRANGER
						      : disk;
		set->loaded[i] =
			(struct loaded_leg){mirror_set_leg(set, i), mirror_set_right_disk(set, i)};
	}
	return true;
}

struct mirror_set *mirror_set_new(struct kernel *kernel, struct mirror *mirror,
				  const struct table *table, int *error)
{
	const struct san_devices devices = mirror_devices(mirror, table, kernel->node->id);
	const struct definition *definition =
		table->definition ? table->definition : mirror->definition;
	const uint32_t log_disk =
		san_disk_at(&mirror->san, kernel->node->id, devices.numbers[LEGS_LOG_PLACE]);
	struct kernel_log *log = kernel_log_new(kernel, mirror, table, error);
	struct mirror_set *set;

	/* mirror_ctr() does not pass the log's error on. */
	if (!log) {
		*error = -EINVAL;
		return NULL;
	}
	set = arena_new(&kernel->world->arena, sizeof(*set));
	set->kernel = kernel;
	set->mirror = mirror;
	set->log = log;
	set->region_count = table->region_count;
	set->devices_id = table->devices_id;
	set->definition = definition;
	set->leg_count = definition->count - definition->spares;
	set->errors_handled = mirror->settings.handle_errors;
	if (table->layout)
		order_as_agreed(set, table->layout);
	else
		order_legs(set);
	set->reads_pass_by = set->reads_pass_by || mirror->labels;
	name_first(set, table->first_leg);
	set->devices = devices;
	set->has_wrong_log = !table->layout && log_disk != SAN_NONE &&
			     log_disk != definition->disks[LEGS_LOG_PLACE];
	if (!open_legs(set)) {
		kernel_log_destroy(log);
		*error = -ENXIO;
		return NULL;
	}
	region_hash_init(&set->hash, set, log);
	list_init(&set->reads);
	list_init(&set->writes);
	list_init(&set->failures);
	list_init(&set->holds);
	if (mirror_has_own_target(mirror, kernel->node->id)) {
		set->own = own_target_new(set);
		return set;
	}
	fiber_spawn(kernel->fibers, run_worker, set);
	mirror_set_wake(set);
	return set;
}

void mirror_set_show(struct mirror_set *set, uint32_t legs, const struct legs_layout *layout)
{
	order_as_agreed(set, layout);
	set->reads_pass_by = true;
	set->devices_id = layout->devices_id;
	set->first_leg = 0;
	for (uint32_t i = 0; i < set->leg_count; i++, legs &= legs - 1) {
		const struct loaded_leg *leg = &set->loaded[legs ? __builtin_ctz(legs) : 0];

		if (!legs || leg->right_disk != mirror_set_right_disk(set, i))
			check_fail(set->kernel->world,
				   "node %u has dropped other legs than the layout",
				   set->kernel->node->id);
		set->leg_order[i] = leg->device.leg;
	}
}

void mirror_set_destroy(struct mirror_set *set)
{
	if (set->own)
		own_target_destroy(set->own);
	set->timer_number++;
	flush_work(set);
	set->stopped = true;
	waitlist_wake(&set->work_waiting);
	region_hash_check_idle(&set->hash);
	kernel_log_destroy(set->log);
}

int mirror_set_status(struct mirror_set *set)
{
	int error;

	set->readers++;
	if (set->own)
		own_target_count(set->own);
	else
		kernel_log_get_sync_count(set->log, false);
	error = kernel_log_status(set->log);
	set->readers--;
	waitlist_wake(&set->readers_waiting);
	return error;
}

void mirror_set_wait_for_readers(struct mirror_set *set)
{
	while (set->readers)
		waitlist_wait(&set->readers_waiting, FIBER_FOREVER);
}

void mirror_set_presuspend(struct mirror_set *set)
{
	struct list holds;

	set->suspending = true;
	if (set->own) {
		own_target_presuspend(set->own);
		return;
	}
	list_init(&holds);
	list_move_all(&holds, &set->holds);
	for (struct list *at = list_pop(&holds); at; at = list_pop(&holds))
		mirror_set_hold(set, list_entry(at, struct bio, list));
	region_hash_stop_recovery(&set->hash);
	(void)kernel_log_presuspend(set->log);
	flush_work(set);
}

void mirror_set_postsuspend(struct mirror_set *set)
{
	if (set->own)
		own_target_postsuspend(set->own);
	else if (kernel_log_postsuspend(set->log) < 0)
		exposure_flush_is_unnoticed(set);
}

char mirror_set_letter(const struct mirror_set *set, uint32_t index)
{
	if (set->own)
		return own_target_state(set->own)
			->letters[mirror_set_loaded_index(set, set->leg_order[index])];
	if (set->write_errors & (1U << index))
		return set->dead_legs & (1U << index) ? 'D' : 'S';
	return set->error_count[index] ? 'R' : 'A';
}

bool mirror_set_is_copying(const struct mirror_set *set, uint32_t region)
{
	if (set && set->own)
		return own_target_state(set->own)->copying == region;
	return set && set->hash.regions[region] &&
	       set->hash.regions[region]->state == REGION_RECOVERING;
}

bool mirror_set_has_one_leg(const struct mirror_set *set)
{
	return set->layout && set->layout->count == 1;
}

bool mirror_set_has_log_in_memory(const struct mirror_set *set)
{
	return set->layout && set->layout->log_in_memory;
}

void mirror_set_resume(struct mirror_set *set)
{
	set->suspending = false;
	if (mirror_set_has_wrong_disk(set))
		COUNT(set->kernel->world, WRONG_TABLES);
	if (set->own) {
		set->resumed = own_target_resume(set->own);
		return;
	}
	set->resumed = kernel_log_resume(set->log);
	region_hash_start_recovery(&set->hash);
}
