/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/logio/blockio.h"
#include "tests/unit/fake_sysfs.h"

#define FILE_BYTES (1024 * 1024)
#define JOBS       600 /* more than the ring of io_uring takes */
#define UUID       "log"
#define WAIT_MS    10000
#define STARTED_MS 5 /* before any real daemon of this machine */

/* A file to work on, and what has been completed. */
struct bench {
	struct workers *workers;
	struct blockio *blockio;
	char path[64];
	size_t done;
	struct disk_result last;
	uint8_t last_data[DISK_JOB_BYTES_MAX];
	int64_t results[JOBS + 1]; /* by id */
};

static void record(void *context, const struct disk_result *result)
{
	struct bench *bench = context;

	bench->done++;
	bench->last = *result;
	if (result->data && result->result > 0)
		memcpy(bench->last_data, result->data, (size_t)result->result);
	assert_true(result->id <= JOBS);
	bench->results[result->id] = result->result;
}

static void run_once(struct bench *bench)
{
	struct pollfd polled[] = {
		{.fd = workers_descriptor(bench->workers), .events = POLLIN},
		{.fd = blockio_descriptor(bench->blockio), .events = POLLIN},
	};

	blockio_start(bench->blockio);
	assert_true(poll(polled, 2, WAIT_MS) > 0);
	if (polled[0].revents)
		workers_dispatch(bench->workers);
	if (polled[1].revents)
		blockio_dispatch(bench->blockio);
}

static void wait_for(struct bench *bench, size_t done)
{
	while (bench->done < done)
		run_once(bench);
	assert_int_equal(bench->done, done);
}

static void submit(struct bench *bench, struct disk_job job)
{
	blockio_submit(bench->blockio, &job);
}

static int open_file(struct bench *bench)
{
	bench->done = 0;
	submit(bench, (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = bench->path});
	wait_for(bench, 1);
	bench->done = 0;
	return (int)bench->last.result;
}

static int set_up(void **state, enum blockio_kind kind)
{
	struct bench *bench = memory_new(1, sizeof(*bench));
	struct blockio_settings settings = {
		.kind = kind,
		.node_directory = "/tmp",
		.roots = &FAKE_ROOTS,
		.started_ms = STARTED_MS,
		.context = bench,
		.done = record,
	};
	int descriptor;

	strcpy(bench->path, "/tmp/test_blockio-XXXXXX");
	descriptor = mkstemp(bench->path);
	if (descriptor < 0 || ftruncate(descriptor, FILE_BYTES))
		return -1;
	close(descriptor);
	bench->workers = workers_new();
	settings.workers = bench->workers;
	bench->blockio = blockio_new(&settings);
	*state = bench;
	return 0;
}

static int set_up_threads(void **state)
{
	return set_up(state, BLOCKIO_THREADS);
}

static int set_up_uring(void **state)
{
	return set_up(state, BLOCKIO_URING);
}

static int tear_down(void **state)
{
	struct bench *bench = *state;

	unlink(bench->path);
	while (bench->blockio && !blockio_is_idle(bench->blockio))
		run_once(bench);
	blockio_free(bench->blockio);
	workers_free(bench->workers);
	free(bench);
	return 0;
}

/* Not every kernel, and not every container, lets io_uring be used. */
static struct bench *bench_of(void **state)
{
	struct bench *bench = *state;

	if (!bench->blockio)
		skip();
	return bench;
}

static void what_is_written_is_read(void **state)
{
	static uint8_t data[8192];
	struct bench *bench = bench_of(state);
	int handle = open_file(bench);

	assert_true(handle >= 0);
	assert_int_equal(bench->last.size_bytes, FILE_BYTES);
	assert_int_equal(bench->last.block_bytes, 512);
	memset(data, 0x5a, sizeof(data));
	submit(bench, (struct disk_job){.id = 1,
					.kind = DISK_WRITE,
					.handle = handle,
					.offset_bytes = 4096,
					.length_bytes = sizeof(data),
					.data = data});
	memset(data, 0, sizeof(data)); /* the job has its own copy */
	wait_for(bench, 1);
	assert_int_equal(bench->results[1], sizeof(data));
	submit(bench, (struct disk_job){.id = 2,
					.kind = DISK_READ,
					.handle = handle,
					.offset_bytes = 0,
					.length_bytes = 16384});
	wait_for(bench, 2);
	assert_int_equal(bench->results[2], 16384);
	for (size_t i = 0; i < 16384; i++)
		assert_int_equal(bench->last_data[i], i >= 4096 && i < 12288 ? 0x5a : 0);
	submit(bench, (struct disk_job){.kind = DISK_CLOSE, .handle = handle});
}

static void what_cannot_be_opened_says_why(void **state)
{
	struct bench *bench = bench_of(state);

	submit(bench,
	       (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = "/nonexistent/device"});
	wait_for(bench, 1);
	assert_int_equal(bench->last.result, -ENOENT);
	submit(bench, (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = "/tmp"});
	wait_for(bench, 2);
	assert_int_equal(bench->last.result, -ENOTBLK);
	submit(bench, (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = "/dev/null"});
	wait_for(bench, 3);
	assert_int_equal(bench->last.result, -ENOTBLK);
}

static void reading_past_the_end_is_an_error(void **state)
{
	struct bench *bench = bench_of(state);
	int handle = open_file(bench);

	submit(bench, (struct disk_job){.kind = DISK_READ,
					.handle = handle,
					.offset_bytes = FILE_BYTES - 512,
					.length_bytes = 1024});
	wait_for(bench, 1);
	assert_int_equal(bench->last.result, -EIO);
	submit(bench, (struct disk_job){.kind = DISK_CLOSE, .handle = handle});
}

/* Far more jobs than the engine takes at once, a close behind them, and a new open at once. */
static void many_jobs_all_end_once(void **state)
{
	static uint8_t data[512];
	struct bench *bench = bench_of(state);
	int handle = open_file(bench);

	memset(bench->results, 0, sizeof(bench->results));
	for (uint64_t id = 1; id <= JOBS; id++) {
		data[0] = (uint8_t)id;
		submit(bench, (struct disk_job){.id = id,
						.kind = DISK_WRITE,
						.handle = handle,
						.offset_bytes = id * 512,
						.length_bytes = sizeof(data),
						.data = data});
	}
	submit(bench, (struct disk_job){.kind = DISK_CLOSE, .handle = handle});
	submit(bench, (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = bench->path});
	wait_for(bench, JOBS + 1);
	for (uint64_t id = 1; id <= JOBS; id++)
		assert_int_equal(bench->results[id], sizeof(data));
	handle = (int)bench->results[0];
	assert_true(handle >= 0);
	bench->done = 0;
	submit(bench, (struct disk_job){.kind = DISK_READ,
					.handle = handle,
					.offset_bytes = 512,
					.length_bytes = DISK_JOB_BYTES_MAX});
	wait_for(bench, 1);
	assert_int_equal(bench->last.result, DISK_JOB_BYTES_MAX);
	for (size_t i = 0; i < DISK_JOB_BYTES_MAX / 512; i++)
		assert_int_equal(bench->last_data[i * 512], (uint8_t)(i + 1));
	submit(bench, (struct disk_job){.kind = DISK_CLOSE, .handle = handle});
}

static int lowest_free_descriptor(void)
{
	int descriptor = open("/dev/null", O_RDONLY | O_CLOEXEC);

	close(descriptor);
	return descriptor;
}

static void a_device_is_closing_until_its_descriptor_is_gone(void **state)
{
	static const uint8_t data[512];
	struct bench *bench = bench_of(state);
	int descriptor = lowest_free_descriptor();
	int handle;

	submit(bench, (struct disk_job){.kind = DISK_OPEN, .uuid = UUID, .device = bench->path});
	assert_true(blockio_is_opening_or_closing(bench->blockio, UUID));
	wait_for(bench, 1);
	handle = (int)bench->last.result;
	assert_false(blockio_is_opening_or_closing(bench->blockio, UUID));
	assert_int_not_equal(lowest_free_descriptor(), descriptor);
	submit(bench, (struct disk_job){.kind = DISK_WRITE,
					.handle = handle,
					.length_bytes = sizeof(data),
					.data = data});
	submit(bench, (struct disk_job){.kind = DISK_CLOSE, .handle = handle});
	assert_false(blockio_is_opening_or_closing(bench->blockio, "another"));
	while (blockio_is_opening_or_closing(bench->blockio, UUID))
		run_once(bench);
	assert_int_equal(lowest_free_descriptor(), descriptor);
}

static unsigned opened_minor;

int __wrap_device_node_open_kept(const char *directory, unsigned major_number,
				 unsigned minor_number, int flags);
int __wrap_device_node_open_kept(const char *directory, unsigned major_number,
				 unsigned minor_number, int flags)
{
	(void)directory, (void)major_number, (void)flags;
	opened_minor = minor_number;
	return -ENODEV;
}

/* The table names 8:32. Returns the minor number of the device that is opened, or 0. */
static unsigned open_log(struct bench *bench, const struct disk_set *set, bool may_search)
{
	bench->done = opened_minor = 0;
	submit(bench, (struct disk_job){.kind = DISK_OPEN,
					.uuid = UUID,
					.device = "8:32",
					.set = set,
					.node = 1,
					.may_search = may_search});
	wait_for(bench, 1);
	assert_int_equal(bench->last.result, opened_minor ? -ENODEV : -ENXIO);
	return opened_minor;
}

static void a_log_device_is_opened_by_its_identity(void **state)
{
	struct disk_set_id ids[] = {
		{.place = 0, .node = 2, .id = "naa.5000c500000000aa"},
		{.place = LEGS_LOG_PLACE, .node = 2, .id = "naa.5000c500000000cc"}};
	const struct disk_set set = {
		.shape = {.devices_id = 5, .count = 2, .has_log = true}, .ids = ids, .id_count = 2};
	struct bench *bench = bench_of(state);

	assert_int_equal(fake_sysfs_make(NULL), 0);
	fake_sysfs_disk("8:32", ids[1].id);
	assert_int_equal(open_log(bench, &set, false), 32);
	fake_sysfs_disk("8:32", "");
	assert_int_equal(open_log(bench, &set, true), 32);
	fake_sysfs_disk("8:32", ids[0].id);
	assert_int_equal(open_log(bench, &set, true), 0);
	fake_sysfs_disk("8:32", "naa.5000c500000000dd");
	assert_int_equal(open_log(bench, &set, true), 0);
	assert_int_equal(open_log(bench, NULL, true), 32);

	fake_sysfs_disk("8:48", ids[1].id);
	assert_int_equal(open_log(bench, &set, true), 48);
	assert_int_equal(open_log(bench, &set, false), 0);
	fake_sysfs_unplug("8:32");
	assert_int_equal(open_log(bench, &set, true), 48);
	assert_int_equal(fake_sysfs_remove(NULL), 0);
}

/* Returns a descriptor with the lock that a daemon of that start takes. */
static int lock_as_daemon(const struct bench *bench, off_t started_ms)
{
	struct flock lock = {
		.l_type = F_RDLCK, .l_start = ((off_t)1 << 62) + started_ms, .l_len = 1};
	int descriptor = open(bench->path, O_RDONLY | O_CLOEXEC);

	assert_int_equal(fcntl(descriptor, F_OFD_SETLK, &lock), 0);
	return descriptor;
}

static void old_writes_end_with_the_lock_of_their_daemon(void **state)
{
	struct bench *bench = bench_of(state);
	int earlier = lock_as_daemon(bench, STARTED_MS - 1);
	int own = lock_as_daemon(bench, STARTED_MS);

	assert_true(blockio_has_old_writes(bench->blockio));
	close(earlier);
	assert_false(blockio_has_old_writes(bench->blockio));
	close(own);
}

#define ON_BOTH(test)                                                    \
	{#test " (threads)", test, set_up_threads, tear_down, NULL},     \
	{                                                                \
#test " (io_uring)", test, set_up_uring, tear_down, NULL \
	}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		ON_BOTH(what_is_written_is_read),
		ON_BOTH(what_cannot_be_opened_says_why),
		ON_BOTH(a_log_device_is_opened_by_its_identity),
		ON_BOTH(reading_past_the_end_is_an_error),
		ON_BOTH(many_jobs_all_end_once),
		ON_BOTH(a_device_is_closing_until_its_descriptor_is_gone),
		ON_BOTH(old_writes_end_with_the_lock_of_their_daemon),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
