/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/kernel/own_target.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "module/target/host.h"
#include "module/target/questions.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/in_place_helper.h"
#include "tests/sim/users/legs_helper.h"
#include "tests/sim/world.h"

struct job {
	struct own_target *own;
	enum target_job kind;
	uint64_t due_us; /* FIBER_FOREVER: it is not planned */
	bool is_running;
	struct waitlist waiting;
};

struct own_target {
	struct target target; /* first */
	struct mirror_set *set;
	bool is_locked, is_destroyed;
	uint32_t under_way[2];
	struct list transfers;
	uint32_t reads[TARGET_LEGS_MAX]; /* under way */
	struct job jobs[TARGET_JOBS];
	struct waitlist signal;
	uint64_t answered_us; /* when the daemon's last answer came */
};

static struct own_target *own_of(struct target *target)
{
	return (struct own_target *)target;
}

static struct bio *bio_of(struct target_io *io)
{
	return list_entry(io, struct bio, target_io);
}

/* For all that the kernel could not do with the lock. */
static struct mirror_set *unlocked_set(struct target *target)
{
	assert(!own_of(target)->is_locked);
	return own_of(target)->set;
}

const struct target *own_target_state(const struct own_target *own)
{
	return &own->target;
}

/* --- lock, clock and threads --- */

void host_lock(struct target *target)
{
	assert(!own_of(target)->is_locked);
	own_of(target)->is_locked = true;
}

void host_unlock(struct target *target)
{
	assert(own_of(target)->is_locked);
	own_of(target)->is_locked = false;
}

uint64_t host_now_ms(struct target *target)
{
	return node_now_us(own_of(target)->set->kernel->node) / US_PER_MS;
}

static void run_job(void *context)
{
	struct job *job = context;
	struct own_target *own = job->own;
	struct world *world = own->set->kernel->world;

	while (!own->is_destroyed) {
		if (job->due_us > world->clock.now_us) {
			waitlist_wait(&job->waiting, job->due_us == FIBER_FOREVER
							     ? FIBER_FOREVER
							     : job->due_us - world->clock.now_us);
			continue;
		}
		job->is_running = true;
		fiber_sleep_us(random_delay(&world->random_io, 50));
		job->due_us = FIBER_FOREVER;
		target_run(&own->target, job->kind);
		job->is_running = false;
		waitlist_wake(&own->signal);
	}
}

void host_wake(struct target *target, enum target_job kind, unsigned int delay_ms)
{
	struct job *job = &own_of(target)->jobs[kind];

	if (delay_ms && job->due_us != FIBER_FOREVER)
		return;
	job->due_us = own_of(target)->set->kernel->world->clock.now_us + delay_ms * US_PER_MS;
	waitlist_wake(&job->waiting);
}

void host_signal(struct target *target)
{
	waitlist_wake(&own_of(target)->signal);
}

void host_wait(struct target *target, bool (*is_over)(struct target *target))
{
	(void)unlocked_set(target);
	while (!is_over(target))
		waitlist_wait(&own_of(target)->signal, FIBER_FOREVER);
}

void host_sleep(struct target *target, unsigned int ms)
{
	(void)unlocked_set(target);
	fiber_sleep_us(ms * US_PER_MS);
}

static bool runs_no_job(struct target *target)
{
	for (int kind = 0; kind < TARGET_JOBS; kind++)
		if (own_of(target)->jobs[kind].is_running)
			return false;
	return true;
}

void host_end_jobs(struct target *target)
{
	host_wait(target, runs_no_job);
	for (int kind = 0; kind < TARGET_JOBS; kind++)
		own_of(target)->jobs[kind].due_us = FIBER_FOREVER;
}

void host_count_begun(struct target *target, uint32_t epoch)
{
	own_of(target)->under_way[epoch & 1]++;
}

void host_count_ended(struct target *target, uint32_t epoch)
{
	assert(own_of(target)->under_way[epoch & 1] > 0);
	own_of(target)->under_way[epoch & 1]--;
}

bool host_have_all_ended(struct target *target, uint32_t epoch)
{
	return own_of(target)->under_way[epoch & 1] == 0;
}

/* --- I/O --- */

bool host_takes_io_back(struct target *target)
{
	return own_of(target)->set->noflush;
}

void host_end(struct target *target, struct target_io *io, enum host_result result)
{
	static const int statuses[] = {[HOST_FAILURE] = -EIO, [HOST_TAKE_BACK] = BIO_REQUEUE};

	(void)unlocked_set(target);
	bio_of(io)->status = statuses[result];
	mapped_device_end_io(bio_of(io));
}

void host_announce_error(struct target *target)
{
	struct mirror_set *set = unlocked_set(target);

	COUNT(set->kernel->world, LEG_ERRORS);
	legs_helper_tell_error(set->kernel, set->mirror->index);
}

void host_show_legs(struct target *target, unsigned int legs, uint32_t devices_id)
{
	in_place_helper_show(unlocked_set(target), legs, devices_id);
}

/* As in module/target/linux/transfers.c. */
struct transfer {
	struct list link;
	struct own_target *own;
	struct bio *bio; /* NULL: the write has ended without the remaining legs */
	uint32_t legs;   /* that have yet to answer */
};

/* The checks do not count a write that is left behind: it goes to no leg in use. */
static void end_if_over(struct transfer *transfer)
{
	struct target *target = &transfer->own->target;
	struct bio *bio = transfer->bio;

	if (!bio || transfer->legs & target->legs)
		return;
	transfer->bio = NULL;
	if (transfer->legs)
		COUNT(bio->set->kernel->world, WRITES_LEFT);
	mirror_set_count_write(bio->set, bio, -__builtin_popcount(transfer->legs));
	target_write_ended(target, &bio->target_io, bio->error_legs);
}

static void leg_written(void *context, uint32_t leg, int error, uint32_t value)
{
	struct transfer *transfer = context;
	struct mirror_set *set = transfer->own->set;
	const uint32_t bit = 1U << mirror_set_loaded_index(set, leg);

	(void)value;
	transfer->legs &= ~bit;
	if (transfer->bio) {
		mirror_set_count_write(set, transfer->bio, -1);
		transfer->bio->error_legs |= error ? bit : 0;
	}
	end_if_over(transfer);
	if (transfer->legs)
		return;
	list_remove(&transfer->link);
	arena_return(&set->kernel->world->arena, transfer, sizeof(*transfer));
}

#define FOR_EACH_TRANSFER(own, at) \
	for (struct list *at = (own)->transfers.next; at != &(own)->transfers; at = at->next)

void host_leave_writes(struct target *target)
{
	in_place_helper_dropped(unlocked_set(target), target->legs);
	FOR_EACH_TRANSFER(own_of(target), at)
		end_if_over(list_entry(at, struct transfer, link));
	mirror_set_leave_copy(own_of(target)->set);
}

bool host_uses_legs(struct target *target, unsigned int legs)
{
	uint32_t used = 0;

	FOR_EACH_TRANSFER(own_of(target), at)
		used |= list_entry(at, struct transfer, link)->legs;
	for (unsigned int leg = 0; leg < target->leg_count; leg++)
		used |= own_of(target)->reads[leg] || own_of(target)->set->copy_requests[leg]
				? 1U << leg
				: 0;
	return used & legs;
}

void host_write(struct target *target, struct target_io *io)
{
	struct mirror_set *set = unlocked_set(target);
	struct bio *bio = bio_of(io);
	struct transfer *transfer = arena_new(&set->kernel->world->arena, sizeof(*transfer));

	if (!bio->is_flush && !set->log->promised[bio->region])
		check_fail(set->kernel->world, "node %u writes region %u without a mark",
			   set->kernel->node->id, bio->region);
	set->log->is_unasked =
		set->kernel->world->clock.now_us > own_of(target)->answered_us + US_PER_MS;
	if (!bio->is_flush && set->log->is_unasked)
		COUNT(set->kernel->world, KEPT_MARKS);
	*transfer = (struct transfer){.own = own_of(target), .bio = bio, .legs = target->legs};
	list_append(&own_of(target)->transfers, &transfer->link);
	mirror_set_write_legs(set, bio, target->legs, leg_written, transfer);
}

static void read_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;
	struct target *target = &bio->set->own->target;

	bio->value = value;
	bio->leg = leg;
	own_of(target)->reads[bio->target_io.leg]--;
	if (target_read_ended(target, &bio->target_io, !error))
		host_end(target, &bio->target_io, HOST_SUCCESS);
	else
		COUNT(bio->set->kernel->world, READS_RETRIED);
}

void host_read(struct target *target, struct target_io *io)
{
	struct mirror_set *set = unlocked_set(target);

	own_of(target)->reads[io->leg]++;
	legs_read(&set->mirror->legs, set->kernel->node, set->loaded[io->leg].device,
		  bio_of(io)->block, read_done, bio_of(io));
}

struct copy_wait {
	struct waitlist waiting;
	bool is_over;
	uint32_t failed_legs;
};

static void copy_ended(void *context, uint32_t failed_legs)
{
	struct copy_wait *wait = context;

	wait->failed_legs = failed_legs;
	wait->is_over = true;
	waitlist_wake(&wait->waiting);
}

unsigned int host_copy(struct target *target, uint32_t region, unsigned int source,
		       unsigned int legs)
{
	struct mirror_set *set = unlocked_set(target);
	struct copy_wait *wait = arena_new(&set->kernel->world->arena, sizeof(*wait));

	if (!target->may_copy)
		return 0;
	mirror_set_copy(set, region, source, legs, copy_ended, wait);
	while (!wait->is_over)
		waitlist_wait(&wait->waiting, FIBER_FOREVER);
	return wait->failed_legs;
}

bool own_target_begin_copy_write(struct own_target *own)
{
	return target_begin_copy_write(&own->target);
}

void own_target_end_copy_write(struct own_target *own)
{
	target_end_copy_write(&own->target);
}

/* --- the daemon --- */

static void note_answer(struct target *target)
{
	own_of(target)->answered_us = own_of(target)->set->kernel->world->clock.now_us;
}

bool host_mark(struct target *target, const uint64_t *regions, unsigned int count)
{
	struct kernel_log *log = unlocked_set(target)->log;
	int error;

	for (unsigned int i = 0; i < count; i++)
		kernel_log_mark_region(log, (uint32_t)regions[i]);
	error = kernel_log_flush(log);
	note_answer(target);
	return !error;
}

bool host_clear(struct target *target, const uint64_t *regions, unsigned int count)
{
	struct mirror_set *set = unlocked_set(target);

	for (unsigned int i = 0; i < count; i++) {
		uint64_t end = ulog_is_range(regions[i])
				       ? ulog_range_end(regions[i], set->region_count)
				       : regions[i] + 1;

		for (uint32_t region = (uint32_t)regions[i]; region < end; region++)
			if (region != target->copying &&
			    set->kernel->leg_writes[set->mirror->index][region])
				check_fail(set->kernel->world,
					   "node %u clears region %u, which it is writing",
					   set->kernel->node->id, region);
	}
	return kernel_module_send_clears(set->log, regions, count);
}

uint32_t host_ask(struct target *target, uint64_t question)
{
	struct kernel_log *log = unlocked_set(target)->log;
	int64_t answer = 0;
	size_t size = sizeof(answer);

	if (kernel_log_request(log, ULOG_IS_CLEAN, &question, 1, false, &answer, &size))
		answer = 0;
	note_answer(target);
	if (!answer || question >= QUESTION_SYNC_COUNT)
		return (uint32_t)answer;
	COUNT(log->kernel->world, EXTENTS);
	for (uint32_t region = (uint32_t)question;
	     region < ulog_range_end(question, log->region_count); region++)
		log->promised[region] = log->by_extent[region] = true;
	return (uint32_t)answer;
}

uint32_t host_get_work(struct target *target)
{
	uint32_t region;

	return kernel_log_get_resync_work(unlocked_set(target)->log, &region) == 1
		       ? region
		       : TARGET_NO_REGION;
}

void host_report(struct target *target, uint32_t region, bool is_in_sync)
{
	kernel_log_set_region_sync(unlocked_set(target)->log, region, is_in_sync);
}

/* --- the table, as in module/target/linux/table.c --- */

static void give_places(struct arena *arena, struct mark_table *table, uint32_t sets)
{
	table->sets = sets;
	table->marks = arena_new(arena, mark_table_size(table) * sizeof(*table->marks));
}

struct own_target *own_target_new(struct mirror_set *set)
{
	struct world *world = set->kernel->world;
	struct own_target *own = arena_new(&world->arena, sizeof(*own));

	own->set = set;
	list_init(&own->transfers);
	target_init(&own->target, set->leg_count, set->region_count,
		    set->mirror->settings.region_size_sectors);
	if (world->settings.extent_regions)
		own->target.extent_order =
			(unsigned int)__builtin_ctz(world->settings.extent_regions);
	/* So few that they fill up. */
	give_places(&world->arena, &own->target.regions, 2);
	give_places(&world->arena, &own->target.extents, 2);
	for (enum target_job kind = 0; kind < TARGET_JOBS; kind++) {
		own->jobs[kind] = (struct job){.own = own, .kind = kind, .due_us = FIBER_FOREVER};
		fiber_spawn(set->kernel->fibers, run_job, &own->jobs[kind]);
	}
	return own;
}

void own_target_destroy(struct own_target *own)
{
	host_end_jobs(&own->target);
	own->is_destroyed = true;
	for (int kind = 0; kind < TARGET_JOBS; kind++)
		waitlist_wake(&own->jobs[kind].waiting);
}

void own_target_map(struct own_target *own, struct bio *bio)
{
	bio->target_io.region = bio->is_flush ? TARGET_NO_REGION : bio->region;
	if (bio->is_write)
		target_write(&own->target, &bio->target_io);
	else if (target_read(&own->target, &bio->target_io))
		host_read(&own->target, &bio->target_io);
}

void own_target_presuspend(struct own_target *own)
{
	target_begin_suspend(&own->target);
	(void)kernel_log_presuspend(own->set->log);
}

void own_target_postsuspend(struct own_target *own)
{
	if (!list_is_empty(&own->transfers) ||
	    host_uses_legs(&own->target, QUESTIONS_ALL_LEGS & ~own->target.legs))
		check_fail(own->set->kernel->world, "node %u is suspended, and still uses a leg",
			   own->set->kernel->node->id);
	/* Nothing can be written any more, and the jobs may take long to end. */
	memset(own->set->log->promised, 0, sizeof(own->set->log->promised));
	target_end_suspend(&own->target);
	(void)kernel_log_postsuspend(own->set->log);
}

int own_target_resume(struct own_target *own)
{
	int result = kernel_log_resume(own->set->log);

	target_resume(&own->target);
	return result;
}

void own_target_wake(struct own_target *own)
{
	target_wake(&own->target);
}

void own_target_count(struct own_target *own)
{
	(void)host_ask(&own->target, QUESTION_SYNC_COUNT);
}
