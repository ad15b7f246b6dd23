/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What released versions have stored, read by today's: the files under COMMIT/stored, which they wrote themselves. (Their
 * messages: tests/unit/wire_golden.h.)
 */
#include "tests/unit/unit.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/regionlog.h"
#include "cluster/state/replica.h"
#include "daemons/clogd/runtime/kept.h"
#include "tests/lib/engine_harness.h"

#define UUID     "LVM-stored"
#define LUID     0xffff888012340000ULL
#define KEPT_DIR "/run/clogd"

/* The directory of the release whose test runs. */
static char stored[PATH_MAX / 2];

static const char *stored_path(const char *directory, const char *name)
{
	static char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s%s", stored, directory, name);
	return path;
}

/* The state of a test is the commit of its release. */
static int choose_release(void **state)
{
	(void)snprintf(stored, sizeof(stored), SOURCES_DIR "/tests/released/%s/stored",
		       (const char *)*state);
	return setenv("STATE_DIRECTORY", stored_path("state", ""), 1);
}

/* The linker leads the readers here: what is kept of this machine's mirrors is not touched. */
static const char *moved(const char *path)
{
	return strncmp(path, KEPT_DIR, strlen(KEPT_DIR)) == 0
		       ? stored_path("run", path + strlen(KEPT_DIR))
		       : path;
}

int __real_access(const char *path, int mode);
int __wrap_access(const char *path, int mode);
int __wrap_access(const char *path, int mode)
{
	return __real_access(moved(path), mode);
}

DIR *__real_opendir(const char *path);
DIR *__wrap_opendir(const char *path);
DIR *__wrap_opendir(const char *path)
{
	return __real_opendir(moved(path));
}

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode)
{
	return __real_fopen(moved(path), mode);
}

static size_t read_hex(const char *name, uint8_t *bytes, size_t capacity)
{
	FILE *file = fopen(stored_path("", name), "re");
	unsigned int byte;
	size_t size = 0;

	assert_non_null(file);
	while (fscanf(file, "%2x", &byte) == 1) {
		assert_true(size < capacity);
		bytes[size++] = (uint8_t)byte;
	}
	(void)fclose(file);
	return size;
}

/* --- /run/clogd and /var/lib/clogd --- */

struct seen {
	size_t logs;
	size_t count;
	uint32_t numbers[8];
};

static void take(void *context, const char *uuid, const uint32_t *numbers, size_t count)
{
	struct seen *seen = context;

	assert_string_equal(uuid, UUID);
	assert_true(count <= ARRAY_SIZE(seen->numbers));
	memcpy(seen->numbers, numbers, count * sizeof(*numbers));
	seen->count = count;
	seen->logs++;
}

static void the_nodes_of_a_log_are_read(void **state)
{
	struct seen seen = {0};

	(void)state;
	kept_load(KEPT_ATTACHED, &seen, take);
	assert_int_equal(seen.logs, 1);
	assert_int_equal(seen.count, 3);
	assert_int_equal(seen.numbers[2], 3);
}

static void regions_on_one_leg_are_read(void **state)
{
	struct seen seen = {0};
	const uint32_t *regions = seen.numbers;
	uint64_t luid;

	(void)state;
	kept_load(KEPT_ONE_LEG, &seen, take);
	assert_int_equal(seen.logs, 1);
	assert_true(kept_split_one_leg(&luid, &regions, &seen.count));
	assert_int_equal(luid, LUID);
	assert_int_equal(seen.count, 2);
	assert_int_equal(regions[0], 5);
	assert_int_equal(regions[1], 100);
}

static void the_nodes_that_were_met_are_read(void **state)
{
	uint32_t nodes[8];

	(void)state;
	assert_int_equal(kept_load_met(nodes, ARRAY_SIZE(nodes)), 3);
	assert_int_equal(nodes[0], 1);
	assert_int_equal(nodes[2], 3);
}

/* --- what the cluster knows --- */

/* Two logs with marks, a dead node that waits for fencing, and a region that is being copied. */
static void a_snapshot_means_the_same(void **state)
{
	uint8_t bytes[1024];
	size_t size = read_hex("snapshot.hex", bytes, sizeof(bytes));
	struct replica *replica = replica_decode(bytes, size);

	(void)state;
	assert_non_null(replica);
	assert_int_equal(replica_position(replica), 21);
	assert_int_equal(replica_log_count(replica), 2);
	assert_true(replica_awaits_fencing(replica, 3));
	assert_true(replica_digest(replica) == 0x4148229e8dedc93dULL);
	replica_free(replica);
}

/* Node 3 has died while it used its slot, which nobody has read yet. */
static void a_snapshot_with_slots_means_the_same(void **state)
{
	uint8_t bytes[1024];
	size_t size = read_hex("snapshot.hex", bytes, sizeof(bytes));
	struct replica *replica = replica_decode(bytes, size);
	const struct regionlog *log;

	(void)state;
	assert_non_null(replica);
	assert_int_equal(replica_position(replica), 66);
	assert_true(replica_awaits_fencing(replica, 3));
	log = replica_find(replica, HARNESS_UUID);
	assert_non_null(log);
	assert_int_equal(log->slots.epoch, 0xfa0a20d2bce4e4a5ULL);
	assert_int_equal(log->slots.offset_bytes, 786432);
	assert_int_equal(log->unread_slots, diskslots_bit(3));
	assert_int_equal(replica_digest(replica), 0x738f2e67651bce1ULL);
	replica_free(replica);
}

/* It was in use: regions 3, 9, 100 and 127 of 128 were marked. */
static void a_log_device_says_what_is_in_sync(void **state)
{
	struct harness *harness = harness_new(2, NULL);
	struct harness_device *device = harness_device(harness, HARNESS_DEVICE);

	(void)state;
	(void)read_hex("log-device.hex", device->bytes, device->size_bytes);
	harness_activate(harness, 1, LUID,
			 "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:7");
	assert_int_equal(harness_sync_count(harness, 1, LUID), 124);
	assert_false(harness_in_sync(harness, 1, LUID, 3));
	assert_false(harness_in_sync(harness, 1, LUID, 127));
	assert_true(harness_in_sync(harness, 1, LUID, 4));
	assert_int_equal(harness_recover(harness, 1, LUID), 4);
	harness_end(harness);
}

#define OF_RELEASE(commit, test)                                      \
	{                                                             \
		commit ": " #test, test, choose_release, NULL, commit \
	}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		OF_RELEASE("49797c4", the_nodes_of_a_log_are_read),
		OF_RELEASE("49797c4", regions_on_one_leg_are_read),
		OF_RELEASE("49797c4", the_nodes_that_were_met_are_read),
		OF_RELEASE("49797c4", a_snapshot_means_the_same),
		OF_RELEASE("49797c4", a_log_device_says_what_is_in_sync),

		OF_RELEASE("9bfa518", regions_on_one_leg_are_read),
		OF_RELEASE("9bfa518", a_snapshot_with_slots_means_the_same),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
