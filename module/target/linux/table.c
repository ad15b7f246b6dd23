// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The device-mapper target "clogd". Only clogd makes its tables. They have the words of the kernel's mirror, with another first one:
 *
 *     0 SECTORS clogd target COUNT UUID LOG-WORD... devices:NUMBER LEGS {DEVICE OFFSET}... 1 handle_errors
 *
 * Its status is that of the kernel's mirror too, so that the same programs can read both. After the target has dropped legs, its
 * words and status are those of a table that was loaded without them.
 */
#include <linux/blkdev.h>
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "../questions.h"
#include "mirror.h"

#define DM_MSG_PREFIX "clogd"

#define LOG_WORDS_MAX 32
/* The log has one more region than the device (common/logargs.h). */
#define RESERVE_WORD "reserve"
#define NUMBER_WORD  "devices:%u"

/* --- all tables, for the daemon. The kernel's log lets it answer, but not speak first --- */

static LIST_HEAD(mirrors);
static DEFINE_MUTEX(mirrors_lock);

static int wake_mirror(const char *uuid, const struct kernel_param *parameter)
{
	struct mirror *mirror;

	mutex_lock(&mirrors_lock);
	list_for_each_entry(mirror, &mirrors, link)
		if (sysfs_streq(uuid, mirror->clears.uuid))
			target_wake(&mirror->target);
	mutex_unlock(&mirrors_lock);
	return 0;
}

static const struct kernel_param_ops wake_ops = {.set = wake_mirror};
module_param_cb(wake, &wake_ops, NULL, 0200);
MODULE_PARM_DESC(wake, "clogd writes the UUID of a mirror here when it has other orders for that");

/* --- the constructor. Each step leaves what it has made to free_mirror() --- */

static void free_mirror(struct mirror *mirror)
{
	if (mirror->queue)
		destroy_workqueue(mirror->queue);
	if (mirror->log)
		dm_dirty_log_destroy(mirror->log);
	for (int leg = 0; leg < TARGET_LEGS_MAX && mirror->legs[leg].device; leg++)
		dm_put_device(mirror->ti, mirror->legs[leg].device);
	mempool_exit(&mirror->pages);
	mempool_exit(&mirror->transfers);
	free_percpu(mirror->cpus);
	kvfree(mirror->target.regions.marks);
	kvfree(mirror->target.extents.marks);
	kfree(mirror->log_words);
	kfree(mirror);
}

static int save_log_words(struct mirror *mirror, unsigned int count, char **words)
{
	size_t size = sizeof(__stringify(LOG_WORDS_MAX));
	size_t used;

	for (unsigned int i = 0; i < count; i++)
		size += strlen(words[i]) + 1;
	mirror->ti->error = "Not enough memory";
	mirror->log_words = kmalloc(size, GFP_KERNEL);
	if (!mirror->log_words)
		return -ENOMEM;
	used = scnprintf(mirror->log_words, size, "%u", count);
	for (unsigned int i = 0; i < count; i++)
		if (sscanf(words[i], NUMBER_WORD, &mirror->shown.devices_id) != 1)
			used += scnprintf(mirror->log_words + used, size - used, " %s", words[i]);
	mirror->ti->error = "The words of the log have no device-set number";
	return mirror->shown.devices_id ? 0 : -EINVAL;
}

static bool takes_word(struct dm_arg_set *words, const char *expected)
{
	const char *word = dm_shift_arg(words);

	return word && strcmp(word, expected) == 0;
}

/* Returns their number. */
static int open_legs(struct mirror *mirror, struct dm_arg_set *words)
{
	static const struct dm_arg leg_count = {1, TARGET_LEGS_MAX, "Invalid number of legs"};
	struct dm_target *ti = mirror->ti;
	unsigned int count;
	int error = dm_read_arg(&leg_count, words, &count, &ti->error);

	for (unsigned int i = 0; !error && i < count; i++) {
		const char *device = dm_shift_arg(words);
		const char *offset = dm_shift_arg(words);

		ti->error = "A leg needs a device and an offset";
		if (!offset || kstrtoull(offset, 10, &mirror->legs[i].offset))
			return -EINVAL;
		ti->error = "Cannot open a leg";
		error = dm_get_device(ti, device, dm_table_get_mode(ti->table),
				      &mirror->legs[i].device);
	}
	return error ? error : count;
}

static int create_log(struct mirror *mirror, unsigned int count, char **words)
{
	char *all[LOG_WORDS_MAX + 1];
	uint32_t region_sectors;

	memcpy(all, words, count * sizeof(*words));
	all[count] = QUESTIONS_LOG_WORD;
	mirror->ti->error = "clogd has refused the log, or does not run";
	mirror->log = dm_dirty_log_create("userspace", mirror->ti, NULL, count + 1, all);
	if (!mirror->log)
		return -EINVAL;
	region_sectors = mirror->log->type->get_region_size(mirror->log);
	if (!is_power_of_2(region_sectors))
		return -EINVAL;
	unanswered_init(&mirror->clears, mirror->log, words[0]);
	mirror->region_shift = ilog2(region_sectors);
	mirror->sectors = mirror->ti->len;
	if (match_string((const char *const *)words, count, RESERVE_WORD) >= 0)
		mirror->sectors += region_sectors;
	return 0;
}

static uint64_t count_regions(const struct mirror *mirror)
{
	return ((mirror->sectors - 1) >> mirror->region_shift) + 1;
}

static int read_words(struct mirror *mirror, struct dm_arg_set *words)
{
	static const struct dm_arg log_count = {3, LOG_WORDS_MAX,
						"Invalid number of words for the log"};
	struct dm_target *ti = mirror->ti;
	unsigned int count;
	char **log_words;
	int leg_count;
	int error;

	ti->error = "The target must begin at sector 0, and its words with \"target\"";
	if (ti->begin || !takes_word(words, "target"))
		return -EINVAL;
	error = dm_read_arg_group(&log_count, words, &count, &ti->error);
	if (error)
		return error;
	log_words = words->argv;
	dm_consume_args(words, count);
	leg_count = open_legs(mirror, words);
	if (leg_count < 0)
		return leg_count;
	ti->error = "The words must end with \"1 handle_errors\"";
	if (!takes_word(words, "1") || !takes_word(words, "handle_errors") || words->argc)
		return -EINVAL;
	error = save_log_words(mirror, count, log_words);
	if (!error)
		error = create_log(mirror, count, log_words);
	if (error)
		return error;
	target_init(&mirror->target, leg_count, count_regions(mirror), 1U << mirror->region_shift);
	mirror->shown.legs = mirror->target.legs;
	return 0;
}

static int allocate(struct mirror *mirror)
{
	struct target *target = &mirror->target;
	const size_t transfer_bytes =
		sizeof(struct transfer) + target->leg_count * sizeof(struct bio);
	int cpu;

	mirror->ti->error = "Not enough memory";
	target->regions.marks =
		kvcalloc(mark_table_size(&target->regions), sizeof(struct mark), GFP_KERNEL);
	target->extents.marks =
		kvcalloc(mark_table_size(&target->extents), sizeof(struct mark), GFP_KERNEL);
	mirror->cpus = alloc_percpu(struct mirror_cpu);
	mirror->queue = alloc_workqueue("clogd", WQ_MEM_RECLAIM | WQ_UNBOUND, 0);
	if (!target->regions.marks || !target->extents.marks || !mirror->cpus || !mirror->queue)
		return -ENOMEM;
	for_each_possible_cpu(cpu) {
		spin_lock_init(&per_cpu_ptr(mirror->cpus, cpu)->lock);
		INIT_LIST_HEAD(&per_cpu_ptr(mirror->cpus, cpu)->transfers);
	}
	if (mempool_init_kmalloc_pool(&mirror->transfers, 1, transfer_bytes))
		return -ENOMEM;
	return mempool_init_page_pool(&mirror->pages, PIECE_PAGES, 0);
}

static int mirror_ctr(struct dm_target *ti, unsigned int argc, char **argv)
{
	struct mirror *mirror = kzalloc(sizeof(*mirror), GFP_KERNEL);
	struct dm_arg_set words = {.argc = argc, .argv = argv};
	int error;

	ti->error = "Not enough memory";
	if (!mirror)
		return -ENOMEM;
	mirror->ti = ti;
	spin_lock_init(&mirror->lock);
	mutex_init(&mirror->pages_lock);
	init_waitqueue_head(&mirror->signal);
	mirror_init_jobs(mirror);
	mirror_init_copy(mirror);
	error = read_words(mirror, &words);
	if (!error)
		error = allocate(mirror);
	if (error) {
		free_mirror(mirror);
		return error;
	}
	ti->private = mirror;
	ti->per_io_data_size = sizeof(struct mirror_io);
	ti->num_write_zeroes_bios = 1;
	ti->num_flush_bios = 1;
	/* A device above takes flushes only if this one does when that is loaded, and a leg with a cache may come later. */
	ti->flush_supported = true;
	mutex_lock(&mirrors_lock);
	list_add(&mirror->link, &mirrors);
	mutex_unlock(&mirrors_lock);
	return 0;
}

static void mirror_dtr(struct dm_target *ti)
{
	struct mirror *mirror = ti->private;

	mutex_lock(&mirrors_lock);
	list_del(&mirror->link);
	mutex_unlock(&mirrors_lock);
	host_end_jobs(&mirror->target);
	free_mirror(mirror);
}

/* --- suspends. The target finds out by its next question whether the daemon has heard these requests --- */

static void mirror_presuspend(struct dm_target *ti)
{
	struct mirror *mirror = ti->private;

	target_begin_suspend(&mirror->target);
	mirror->log->type->presuspend(mirror->log);
}

static void mirror_postsuspend(struct dm_target *ti)
{
	struct mirror *mirror = ti->private;

	target_end_suspend(&mirror->target);
	mirror->log->type->postsuspend(mirror->log);
}

static void mirror_resume(struct dm_target *ti)
{
	struct mirror *mirror = ti->private;

	mirror->log->type->resume(mirror->log);
	target_resume(&mirror->target);
}

/* --- what it tells of itself --- */

static void emit_words(struct mirror *mirror, char *result, unsigned int maxlen)
{
	struct mirror_shown shown;
	unsigned int leg, sz = 0;

	host_lock(&mirror->target);
	shown = mirror->shown;
	host_unlock(&mirror->target);
	DMEMIT("target %s " NUMBER_WORD " %lu ", mirror->log_words, shown.devices_id,
	       hweight_long(shown.legs));
	for_each_set_bit(leg, &shown.legs, TARGET_LEGS_MAX)
		DMEMIT("%s %llu ", mirror->legs[leg].device->name, mirror->legs[leg].offset);
	DMEMIT("1 handle_errors");
}

static void emit_status(struct mirror *mirror, char *result, unsigned int maxlen)
{
	struct target *target = &mirror->target;
	uint32_t in_sync = host_ask(target, QUESTION_SYNC_COUNT);
	char letters[sizeof(target->letters)] = "";
	unsigned int leg, count = 0, sz = 0;
	unsigned long legs;

	host_lock(target);
	legs = mirror->shown.legs;
	for_each_set_bit(leg, &legs, TARGET_LEGS_MAX)
		letters[count++] = target->letters[leg];
	host_unlock(target);
	DMEMIT("%u ", count);
	for_each_set_bit(leg, &legs, TARGET_LEGS_MAX)
		DMEMIT("%s ", mirror->legs[leg].device->name);
	DMEMIT("%u/%llu 1 %s ", in_sync, count_regions(mirror), letters);
	if (sz < maxlen)
		mirror->log->type->status(mirror->log, STATUSTYPE_INFO, result + sz, maxlen - sz);
}

static void mirror_status(struct dm_target *ti, status_type_t type, unsigned int flags,
			  char *result, unsigned int maxlen)
{
	if (type == STATUSTYPE_TABLE)
		emit_words(ti->private, result, maxlen);
	else if (type == STATUSTYPE_INFO)
		emit_status(ti->private, result, maxlen);
	else
		*result = '\0';
}

static int mirror_iterate_devices(struct dm_target *ti, iterate_devices_callout_fn visit,
				  void *context)
{
	struct mirror *mirror = ti->private;
	int result = 0;

	for (unsigned int leg = 0; !result && leg < mirror->target.leg_count; leg++)
		result = visit(ti, mirror->legs[leg].device, mirror->legs[leg].offset,
			       mirror->sectors, context);
	return result;
}

/* Programs that have the mirror open rely on its sector size, also while the leg with the largest sectors is missing. */
static void mirror_io_hints(struct dm_target *ti, struct queue_limits *limits)
{
	struct gendisk *disk = dm_disk(dm_table_get_md(ti->table));

	limits->logical_block_size = max_t(unsigned int, limits->logical_block_size,
					   queue_logical_block_size(disk->queue));
}

static struct target_type mirror_type = {
	.name = "clogd",
	.version = {1, 0, 0},
	.features = DM_TARGET_SINGLETON,
	.module = THIS_MODULE,
	.ctr = mirror_ctr,
	.dtr = mirror_dtr,
	.map = mirror_map,
	.end_io = mirror_end_io,
	.presuspend = mirror_presuspend,
	.presuspend_undo = mirror_resume,
	.postsuspend = mirror_postsuspend,
	.resume = mirror_resume,
	.status = mirror_status,
	.iterate_devices = mirror_iterate_devices,
	.io_hints = mirror_io_hints,
};

static int __init mirror_init(void)
{
	return dm_register_target(&mirror_type);
}

static void __exit mirror_exit(void)
{
	dm_unregister_target(&mirror_type);
}

module_init(mirror_init);
module_exit(mirror_exit);

MODULE_DESCRIPTION("device-mapper target for the labelled mirrors of clogd");
MODULE_AUTHOR("clogd maintainers <clogd@example.org>");
MODULE_SOFTDEP("pre: dm-log-userspace");
MODULE_LICENSE("GPL");
