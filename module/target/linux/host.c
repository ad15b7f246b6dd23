// SPDX-License-Identifier: GPL-2.0-or-later
/* The lock, clock and threads of a target, and its requests to the daemon. */
#include <linux/blkdev.h>
#include <linux/delay.h>
#include <linux/percpu.h>
#include <linux/timekeeping.h>

#include "mirror.h"

void host_lock(struct target *target) __acquires(&mirror_of(target)->lock)
{
	unsigned long flags;

	spin_lock_irqsave(&mirror_of(target)->lock, flags);
	mirror_of(target)->lock_flags = flags;
}

void host_unlock(struct target *target) __releases(&mirror_of(target)->lock)
{
	spin_unlock_irqrestore(&mirror_of(target)->lock, mirror_of(target)->lock_flags);
}

/* Goes on while the machine sleeps, because other nodes may take this one for dead meanwhile. */
uint64_t host_now_ms(struct target *target)
{
	return ktime_to_ms(ktime_get_coarse_boottime());
}

/* --- threads --- */

static void run_job(struct work_struct *work)
{
	struct mirror_job *job = container_of(to_delayed_work(work), struct mirror_job, work);
	struct blk_plug plug;

	blk_start_plug(&plug);
	target_run(&job->mirror->target, job - job->mirror->jobs);
	blk_finish_plug(&plug);
}

void mirror_init_jobs(struct mirror *mirror)
{
	for (int job = 0; job < TARGET_JOBS; job++) {
		INIT_DELAYED_WORK(&mirror->jobs[job].work, run_job);
		mirror->jobs[job].mirror = mirror;
	}
}

void host_wake(struct target *target, enum target_job job, unsigned int delay_ms)
{
	struct mirror *mirror = mirror_of(target);

	if (delay_ms)
		queue_delayed_work(mirror->queue, &mirror->jobs[job].work,
				   msecs_to_jiffies(delay_ms));
	else
		mod_delayed_work(mirror->queue, &mirror->jobs[job].work, 0);
}

/* The first round waits for jobs that may wake others. Those that run after it do nothing, because the target is suspended. */
void host_end_jobs(struct target *target)
{
	for (int round = 0; round < 2; round++)
		for (int job = 0; job < TARGET_JOBS; job++)
			cancel_delayed_work_sync(&mirror_of(target)->jobs[job].work);
}

void host_signal(struct target *target)
{
	wake_up_all(&mirror_of(target)->signal);
}

void host_wait(struct target *target, bool (*is_over)(struct target *target))
{
	wait_event(mirror_of(target)->signal, is_over(target));
}

void host_sleep(struct target *target, unsigned int ms)
{
	msleep(ms);
}

/* --- writes under way --- */

void host_count_begun(struct target *target, uint32_t epoch)
{
	this_cpu_inc(mirror_of(target)->cpus->begun[epoch & 1]);
	smp_mb(); /* with that in host_have_all_ended() */
}

void host_count_ended(struct target *target, uint32_t epoch)
{
	this_cpu_inc(mirror_of(target)->cpus->ended[epoch & 1]);
	smp_mb(); /* the same */
}

/* As in SRCU: a write may end on another processor, so the ends are added up first. */
bool host_have_all_ended(struct target *target, uint32_t epoch)
{
	struct mirror_cpu __percpu *cpus = mirror_of(target)->cpus;
	unsigned long balance = 0;
	int cpu;

	smp_mb(); /* with those of the two counts */
	for_each_possible_cpu(cpu)
		balance += READ_ONCE(per_cpu_ptr(cpus, cpu)->ended[epoch & 1]);
	smp_mb(); /* the beginning of each of these writes is seen below */
	for_each_possible_cpu(cpu)
		balance -= READ_ONCE(per_cpu_ptr(cpus, cpu)->begun[epoch & 1]);
	return balance == 0;
}

/* --- device-mapper --- */

bool host_takes_io_back(struct target *target)
{
	return dm_noflush_suspending(mirror_of(target)->ti);
}

void host_announce_error(struct target *target)
{
	dm_table_event(mirror_of(target)->ti->table);
}

void host_show_legs(struct target *target, unsigned int legs, uint32_t devices_id)
{
	host_lock(target);
	mirror_of(target)->shown = (struct mirror_shown){legs, devices_id};
	host_unlock(target);
}

/* --- the daemon --- */

bool host_mark(struct target *target, const uint64_t *regions, unsigned int count)
{
	struct dm_dirty_log *log = mirror_of(target)->log;

	for (unsigned int i = 0; i < count; i++)
		log->type->mark_region(log, regions[i]);
	return log->type->flush(log) == 0;
}

bool host_clear(struct target *target, const uint64_t *regions, unsigned int count)
{
	BUILD_BUG_ON(TARGET_BATCH_MAX > UNANSWERED_REGIONS_MAX);
	return unanswered_clear(&mirror_of(target)->clears, regions, count, GFP_NOIO);
}

uint32_t host_ask(struct target *target, uint64_t question)
{
	struct dm_dirty_log *log = mirror_of(target)->log;

	return log->type->is_clean(log, question);
}

uint32_t host_get_work(struct target *target)
{
	struct mirror *mirror = mirror_of(target);
	region_t region;

	if (mirror->log->type->get_resync_work(mirror->log, &region) != 1 ||
	    region > (mirror->sectors - 1) >> mirror->region_shift)
		return TARGET_NO_REGION;
	return region;
}

void host_report(struct target *target, uint32_t region, bool is_in_sync)
{
	struct dm_dirty_log *log = mirror_of(target)->log;

	log->type->set_region_sync(log, region, is_in_sync);
}
