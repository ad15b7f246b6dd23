// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The dirty log "clogd": the kernel's own "userspace" log, which asks clogd for
 * each write, with a memory. It takes the same words in a table, speaks the same
 * protocol with the same daemon, and spares it the questions whose answers are
 * known (mark_cache.h).
 */
#include <linux/device-mapper.h>
#include <linux/dm-dirty-log.h>
#include <linux/jiffies.h>
#include <linux/module.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <linux/timekeeping.h>
#include <linux/workqueue.h>

#include "mark_cache.h"
#include "unanswered.h"

#define DM_MSG_PREFIX "dirty region log clogd"

#define ASKED_TYPE "userspace"
#define OWN_TYPE   "clogd"

struct clogd_log {
	struct dm_dirty_log *asked;
	struct delayed_work tidy;
	region_t region_count;
	/* For all below. Nothing that holds it waits. */
	spinlock_t lock;
	struct mark_cache cache;
	struct unanswered clears;
};

static struct dm_dirty_log *asked(struct dm_dirty_log *log)
{
	return ((struct clogd_log *)log->context)->asked;
}

/* Goes on while the machine sleeps, for others may take it for dead meanwhile. */
static u64 now_ms(void)
{
	return ktime_to_ms(ktime_get_coarse_boottime());
}

/* The lock makes sure that a later mark of the same region is sent later. */
static bool send_clears(void *context, const uint64_t *regions, unsigned int count)
{
	struct clogd_log *own = context;

	BUILD_BUG_ON(MARK_CACHE_CLEARS_MAX > UNANSWERED_REGIONS_MAX);
	return unanswered_clear(&own->clears, regions, count, GFP_ATOMIC);
}

static void tidy(struct work_struct *work)
{
	struct clogd_log *own = container_of(to_delayed_work(work), struct clogd_log, tidy);
	bool again;

	spin_lock(&own->lock);
	mark_cache_tidy(&own->cache, now_ms());
	again = mark_cache_has_idle(&own->cache);
	spin_unlock(&own->lock);
	if (again)
		schedule_delayed_work(&own->tidy, HZ / 2);
}

static void end(struct clogd_log *own)
{
	spin_lock(&own->lock);
	mark_cache_end(&own->cache);
	spin_unlock(&own->lock);
}

static int clogd_ctr(struct dm_dirty_log *log, struct dm_target *ti, unsigned int argc, char **argv)
{
	struct clogd_log *own = kvzalloc(sizeof(*own), GFP_KERNEL);

	if (!own)
		return -ENOMEM;
	own->asked = dm_dirty_log_create(ASKED_TYPE, ti, log->flush_callback_fn, argc, argv);
	if (!own->asked) {
		kvfree(own);
		return -EINVAL;
	}
	own->region_count =
		dm_sector_div_up(ti->len, own->asked->type->get_region_size(own->asked));
	mark_cache_size_extents(&own->cache, own->region_count,
				own->asked->type->get_region_size(own->asked));
	own->cache.extents = kvcalloc(own->cache.extent_sets,
				      MARK_CACHE_WAYS * sizeof(struct cached_extent), GFP_KERNEL);
	if (!own->cache.extents) {
		dm_dirty_log_destroy(own->asked);
		kvfree(own);
		return -ENOMEM;
	}
	unanswered_init(&own->clears, own->asked, argv[0]);
	spin_lock_init(&own->lock);
	INIT_DELAYED_WORK(&own->tidy, tidy);
	own->cache.clear = send_clears;
	own->cache.context = own;
	log->context = own;
	return 0;
}

static void clogd_dtr(struct dm_dirty_log *log)
{
	struct clogd_log *own = log->context;

	cancel_delayed_work_sync(&own->tidy);
	dm_dirty_log_destroy(own->asked);
	kvfree(own->cache.extents);
	kvfree(own);
}

static int clogd_presuspend(struct dm_dirty_log *log)
{
	return asked(log)->type->presuspend(asked(log));
}

/* No write is under way. The daemon is told so before it hears of the suspend. */
static int clogd_postsuspend(struct dm_dirty_log *log)
{
	end(log->context);
	return asked(log)->type->postsuspend(asked(log));
}

/* What a status was told before this returns may be of before the suspend. */
static int clogd_resume(struct dm_dirty_log *log)
{
	int result;

	end(log->context);
	result = asked(log)->type->resume(asked(log));
	end(log->context);
	return result;
}

static uint32_t clogd_get_region_size(struct dm_dirty_log *log)
{
	return asked(log)->type->get_region_size(asked(log));
}

static int clogd_is_clean(struct dm_dirty_log *log, region_t region)
{
	return asked(log)->type->is_clean(asked(log), region);
}

/*
 * Once clogd has let the kernel keep marks, it says that each region is in sync
 * until the next resume. Known here, reads go to a leg past the mirror's worker.
 * May be called by any context.
 */
static int clogd_in_sync(struct dm_dirty_log *log, region_t region, int can_block)
{
	struct clogd_log *own = log->context;

	if (can_block ? READ_ONCE(own->cache.is_on) : mark_cache_may_read(&own->cache, now_ms()))
		return 1;
	return own->asked->type->in_sync(own->asked, region, can_block);
}

/* The mirror's worker comes here between the marks and their writes. */
static int clogd_flush(struct dm_dirty_log *log)
{
	struct clogd_log *own = log->context;
	u64 begun_ms = now_ms();
	uint64_t region;
	bool must_ask;
	int error;

	spin_lock(&own->lock);
	must_ask = mark_cache_must_ask(&own->cache, begun_ms, &region);
	spin_unlock(&own->lock);
	if (must_ask)
		own->asked->type->mark_region(own->asked, region);
	error = own->asked->type->flush(own->asked);
	spin_lock(&own->lock);
	mark_cache_flushed(&own->cache, begun_ms, !error);
	spin_unlock(&own->lock);
	return error;
}

static void clogd_mark_region(struct dm_dirty_log *log, region_t region)
{
	struct clogd_log *own = log->context;
	bool is_marked;

	spin_lock(&own->lock);
	is_marked = mark_cache_mark(&own->cache, region);
	spin_unlock(&own->lock);
	if (!is_marked)
		own->asked->type->mark_region(own->asked, region);
}

static void clogd_clear_region(struct dm_dirty_log *log, region_t region)
{
	struct clogd_log *own = log->context;
	bool is_kept;

	spin_lock(&own->lock);
	is_kept = mark_cache_clear(&own->cache, region, now_ms());
	spin_unlock(&own->lock);
	if (is_kept)
		schedule_delayed_work(&own->tidy, HZ / 2);
	else
		own->asked->type->clear_region(own->asked, region);
}

static region_t get_sync_count(struct clogd_log *own, bool by_mirror)
{
	uint32_t ends = READ_ONCE(own->cache.ends);
	region_t count = own->asked->type->get_sync_count(own->asked);

	spin_lock(&own->lock);
	mark_cache_counted(&own->cache, ends, count >= own->region_count, by_mirror);
	spin_unlock(&own->lock);
	return count;
}

/* As a status does, so that the daemon does not take it for the sign of a failed leg. */
static void look_whether_all_is_in_sync(struct clogd_log *own)
{
	char ignored[128];

	get_sync_count(own, false);
	own->asked->type->status(own->asked, STATUSTYPE_INFO, ignored, sizeof(ignored));
}

/* The mirror's worker begins each round with this. */
static int clogd_get_resync_work(struct dm_dirty_log *log, region_t *region)
{
	struct clogd_log *own = log->context;
	uint32_t ends = READ_ONCE(own->cache.ends);
	bool wants_count;
	int result;

	/* The log below leaves it as it is if it does not ask. */
	*region = 0;
	result = own->asked->type->get_resync_work(own->asked, region);
	spin_lock(&own->lock);
	if (!result)
		mark_cache_no_work(&own->cache, ends, *region);
	mark_cache_round(&own->cache, now_ms());
	wants_count = !result && mark_cache_wants_count(&own->cache, now_ms());
	spin_unlock(&own->lock);
	if (wants_count)
		look_whether_all_is_in_sync(own);
	return result;
}

static void clogd_set_region_sync(struct dm_dirty_log *log, region_t region, int in_sync)
{
	struct clogd_log *own = log->context;

	if (!in_sync) {
		spin_lock(&own->lock);
		mark_cache_fail(&own->cache);
		spin_unlock(&own->lock);
	}
	own->asked->type->set_region_sync(own->asked, region, in_sync);
}

static region_t clogd_get_sync_count(struct dm_dirty_log *log)
{
	struct clogd_log *own = log->context;
	bool by_mirror = current->flags & PF_WQ_WORKER;

	/* Until the answer is "all", the mirror's worker asks in each round. */
	if (by_mirror && READ_ONCE(own->cache.has_one_leg))
		return own->region_count - 1;
	return get_sync_count(own, by_mirror);
}

/* "userspace WORDS" becomes "clogd WORDS". */
static int clogd_status(struct dm_dirty_log *log, status_type_t type, char *result,
			unsigned int length)
{
	int size = asked(log)->type->status(asked(log), type, result, length);
	const int shorter = strlen(ASKED_TYPE) - strlen(OWN_TYPE);

	if (type != STATUSTYPE_TABLE || size < (int)strlen(ASKED_TYPE))
		return size;
	memmove(result + strlen(OWN_TYPE), result + strlen(ASKED_TYPE),
		strlen(result) + 1 - strlen(ASKED_TYPE));
	memcpy(result, OWN_TYPE, strlen(OWN_TYPE));
	return size - shorter;
}

static void borrow(struct clogd_log *own, region_t region, u64 range)
{
	int answer = own->asked->type->is_clean(own->asked, range);

	spin_lock(&own->lock);
	mark_cache_borrowed(&own->cache, region, answer, now_ms());
	spin_unlock(&own->lock);
	schedule_delayed_work(&own->tidy, HZ / 2);
}

/*
 * Asked for each write, before its region is marked. Extents are borrowed here, because
 * the mirror holds a lock while it marks. It has flushed its clears in this round.
 */
static int clogd_is_remote_recovering(struct dm_dirty_log *log, region_t region)
{
	struct clogd_log *own = log->context;
	bool may_write, wants_extent;
	uint64_t range;
	int answer = 0;

	if (!READ_ONCE(own->cache.writes_pass))
		answer = own->asked->type->is_remote_recovering(own->asked, region);
	spin_lock(&own->lock);
	may_write = mark_cache_may_write(&own->cache, region, answer);
	wants_extent = may_write && mark_cache_wants_extent(&own->cache, region, &range);
	spin_unlock(&own->lock);
	if (wants_extent)
		borrow(own, region, range);
	return !may_write;
}

static struct dm_dirty_log_type clogd_type = {
	.name = OWN_TYPE,
	.module = THIS_MODULE,
	.ctr = clogd_ctr,
	.dtr = clogd_dtr,
	.presuspend = clogd_presuspend,
	.postsuspend = clogd_postsuspend,
	.resume = clogd_resume,
	.get_region_size = clogd_get_region_size,
	.is_clean = clogd_is_clean,
	.in_sync = clogd_in_sync,
	.flush = clogd_flush,
	.mark_region = clogd_mark_region,
	.clear_region = clogd_clear_region,
	.get_resync_work = clogd_get_resync_work,
	.set_region_sync = clogd_set_region_sync,
	.get_sync_count = clogd_get_sync_count,
	.status = clogd_status,
	.is_remote_recovering = clogd_is_remote_recovering,
};

static int __init clogd_init(void)
{
	return dm_dirty_log_type_register(&clogd_type);
}

static void __exit clogd_exit(void)
{
	dm_dirty_log_type_unregister(&clogd_type);
}

module_init(clogd_init);
module_exit(clogd_exit);

MODULE_DESCRIPTION("device-mapper dirty log for clogd that keeps marks");
MODULE_AUTHOR("clogd maintainers <clogd@example.org>");
MODULE_SOFTDEP("pre: dm-log-userspace");
MODULE_LICENSE("GPL");
