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

#include "cluster/engine/legs/legs.h"
#include "cluster/state/label/label_generations.h"
#include "cluster/state/label/label_verdict.h"
#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/wire_disks.h"
#include "cluster/state/replica/replica.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/memory.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogd/control/outages.h"
#include "daemons/clogd/control/verified.h"
#include "daemons/clogd/store/legs_index.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/files/legs_file.h"
#include "daemons/shared/tables/next_table.h"
#include "daemons/shared/tables/table_cache.h"
#include "tests/lib/engine_harness.h"

#define UUID    "LVM-stored"
#define LUID    0xffff888012340000ULL
#define RUN_DIR "/run/clogd"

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
	return strncmp(path, RUN_DIR, strlen(RUN_DIR)) == 0
		       ? stored_path("run", path + strlen(RUN_DIR))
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

/* Pairs of hexadecimal digits; "@OFFSET", in decimal, skips to that byte. Returns where the last byte ends. */
static size_t read_hex(const char *name, uint8_t *bytes, size_t capacity)
{
	FILE *file = fopen(stored_path("", name), "re");
	unsigned int byte;
	size_t size = 0;

	assert_non_null(file);
	while (fscanf(file, " @%zu", &size) != EOF && fscanf(file, "%2x", &byte) == 1) {
		assert_true(size < capacity);
		bytes[size++] = (uint8_t)byte;
	}
	assert_true(feof(file));
	(void)fclose(file);
	return size;
}

/* --- /run/clogd and /var/lib/clogd --- */

struct seen {
	size_t logs;
	size_t count;
	uint32_t numbers[8];
	uint64_t value;
};

static bool take(void *context, const struct saved *saved)
{
	struct seen *seen = context;

	if (saved->uuid)
		assert_string_equal(saved->uuid, UUID);
	assert_true(saved->count <= ARRAY_SIZE(seen->numbers));
	memcpy(seen->numbers, saved->numbers, saved->count * sizeof(*saved->numbers));
	seen->count = saved->count;
	seen->value = saved->value;
	seen->logs++;
	return true;
}

static struct seen load(enum saved_kind kind)
{
	struct seen seen = {0};

	run_state_load(kind, &seen, take);
	assert_int_equal(seen.logs, 1);
	return seen;
}

static void the_nodes_of_a_log_are_read(void **state)
{
	struct seen seen = {0};

	(void)state;
	run_state_load(SAVED_ATTACHED, &seen, take);
	assert_int_equal(seen.logs, 1);
	assert_int_equal(seen.count, 3);
	assert_int_equal(seen.numbers[2], 3);
}

static void regions_on_one_leg_are_read(void **state)
{
	struct seen seen = {0};
	const uint32_t *regions = seen.numbers;

	(void)state;
	run_state_load(SAVED_ONE_LEG, &seen, take);
	assert_int_equal(seen.logs, 1);
	assert_int_equal(seen.value, LUID);
	assert_int_equal(seen.count, 2);
	assert_int_equal(regions[0], 5);
	assert_int_equal(regions[1], 100);
}

static void the_nodes_that_were_met_are_read(void **state)
{
	const struct seen seen = load(SAVED_KNOWN_NODES);

	(void)state;
	assert_int_equal(seen.count, 3);
	assert_int_equal(seen.numbers[0], 1);
	assert_int_equal(seen.numbers[2], 3);
}

/*
 * The story of the following files: three nodes used the mirror "m", of 128 regions, with the device-set number 5. Its legs
 * were compared, and differ in region 9; a second comparison was stopped. A change to the number 6 was begun. Then the first
 * leg failed on all nodes. The files in held/ and one-leg/ and the one that ends in .changing are from direct calls of the
 * release's functions.
 */
#define DEGRADED_ID 347043855U /* the number that clogd chose for the table without that leg */

static void a_held_table_and_the_live_one_are_read(void **state)
{
	struct seen seen = {0};

	(void)state;
	run_state_load(SAVED_SUSPENDED, &seen, take);
	assert_int_equal(seen.logs, 1);
	assert_int_equal(seen.numbers[0], 5);
	run_state_load(SAVED_LIVE, &seen, take);
	assert_int_equal(seen.logs, 2);
	assert_int_equal(seen.value, 2527654400U);
}

static void the_configured_table_and_its_disks_are_read(void **state)
{
	struct leg_disk disks[2] = {0};
	struct mirror_line line;
	struct dm_table table;

	(void)state;
	assert_int_equal(table_cache_load(UUID, &table), 0);
	assert_int_equal(table.length_sectors, 131072);
	assert_int_equal(mirror_line_parse(table.parameters, &line), 0);
	assert_int_equal(line.devices_id, 5);
	assert_int_equal(line.leg_count, 2);
	table_cache_load_disks(UUID, disks, ARRAY_SIZE(disks));
	for (size_t i = 0; i < ARRAY_SIZE(disks); i++) {
		assert_string_equal(disks[i].device, line.legs[i].device);
		assert_int_not_equal(disks[i].sequence, 0);
		assert_false(disks[i].replaced);
	}
	assert_true(change_note_exists(UUID));
}

struct wanted_file {
	const char *uuid;
	struct bytes_buffer *content;
};

static void take_file(void *context, const char *uuid, const void *bytes, size_t size)
{
	const struct wanted_file *wanted = context;

	assert_string_equal(uuid, wanted->uuid);
	bytes_put_raw(wanted->content, bytes, size);
}

/* The only file of that kind must belong to the mirror with that UUID. */
static void load_file(enum saved_kind kind, const char *uuid, struct bytes_buffer *content)
{
	bytes_reset(content);
	legs_file_load(kind, &(struct wanted_file){uuid, content}, take_file);
}

/* For the caller to free. */
static struct bytes_buffer load_record(enum saved_kind what, struct bytes_reader *reader)
{
	struct bytes_buffer record = {0};

	load_file(what, UUID, &record);
	assert_int_not_equal(record.size, 0);
	bytes_reader_init(reader, record.data, record.size);
	return record;
}

static void assert_first_leg_is_out(struct bytes_reader *reader)
{
	struct legs_entry entry;

	legs_entry_decode(reader, &entry);
	assert_true(bytes_reader_done(reader));
	assert_int_equal(entry.configured_id, 5);
	assert_int_equal(entry.configured, 2);
	assert_int_equal(entry.region_count, 128);
	assert_int_equal(entry.layout.devices_id, DEGRADED_ID);
	assert_false(legs_uses(&entry.layout, 0));
	assert_true(legs_is_complete(&entry.layout, 1));
}

static void the_records_of_legs_are_read(void **state)
{
	struct bytes_reader reader;
	struct bytes_buffer record = load_record(SAVED_LEGS, &reader);
	struct harness *harness = harness_new_with(1, NULL, harness_add_silent_legs);
	struct engine *engine = harness_node(harness, 1)->engine;
	struct outages outages = {0};

	(void)state;
	assert_first_leg_is_out(&reader);
	assert_true(engine_recall(engine, &(struct saved){SAVED_LEGS, UUID, .bytes = record.data,
							  .size = record.size}));
	assert_int_equal(legs_first(engine, UUID, 5), 1);
	harness_free(harness);
	bytes_free(&record);

	record = load_record(SAVED_OUTAGES, &reader);
	outages_decode(&outages, UUID, record.data, record.size);
	assert_non_null(outages_find(&outages, UUID, 0));
	assert_int_equal(outages_find(&outages, UUID, 0)->node_count, 3);
	outages_free(&outages);
	bytes_free(&record);

	record = load_record(SAVED_DEVICES, &reader);
	assert_int_equal(bytes_get_u32(&reader), DEGRADED_ID);
	assert_int_equal(bytes_get_u64(&reader), 1);
	assert_true(bytes_reader_done(&reader));
	bytes_free(&record);
}

static void take_comparison(void *context, const char *uuid, const struct comparison *comparison)
{
	assert_string_equal(uuid, UUID);
	*(struct comparison *)context = *comparison;
}

static void assert_result(enum result_file file, uint64_t place)
{
	struct result result;

	result_init(&result);
	assert_int_equal(result_load(file, UUID, &result), 0);
	assert_int_equal(result.regions, 128);
	assert_int_equal(result.place, place);
	assert_int_equal(result_count(&result, FINDING_DIFFERS), 1);
	assert_int_equal(regionset_next(result.found[FINDING_DIFFERS], 0), 9);
	result_free(&result);
}

static void the_records_of_comparisons_are_read(void **state)
{
	struct bytes_reader reader;
	struct bytes_buffer record = load_record(SAVED_COMPARISON, &reader);
	struct comparison comparison;

	(void)state;
	comparison_decode(&reader, &comparison);
	assert_true(bytes_reader_done(&reader));
	assert_int_equal(comparison.node, 1);
	assert_int_equal(comparison.differing, 1);
	bytes_free(&record);

	comparison = (struct comparison){0};
	verified_load(&comparison, take_comparison);
	assert_int_equal(comparison.regions, 128);
	assert_int_equal(comparison.differing, 1);
	assert_result(RESULT_FINISHED, 128);
	assert_result(RESULT_UNFINISHED, 16);
}

static void take_witness(void *context, const char *name, const void *bytes, size_t size)
{
	assert_string_equal(name, LEGS_FILE_NODE);
	bytes_put_raw(context, bytes, size);
}

/* From direct calls of the release's functions: the second leg was replaced, and the number went from 4 to 5. */
static void the_disk_set_and_the_witness_are_read(void **state)
{
	struct bytes_buffer file = {0};
	struct disks_message witness;
	struct disk_set set;
	uint32_t node;

	(void)state;
	load_file(SAVED_DISK_SET, UUID, &file);
	assert_true(disk_set_load(file.data, file.size, &set, &node));
	assert_int_equal(node, 3);
	assert_int_equal(set.shape.devices_id, 5);
	assert_int_equal(set.shape.size_sectors, 131072);
	assert_true(disk_set_is_former(&set, 4));
	assert_int_equal(disk_set_place_of(&set, "naa.600b"), 1);
	assert_int_equal(disk_set_place_of(&set, "serial.log/1"), LEGS_LOG_PLACE);
	disk_set_free(&set);

	bytes_reset(&file);
	legs_file_load(SAVED_WITNESS, &file, take_witness);
	assert_int_equal(disks_message_decode(file.data, file.size, false, &witness), 0);
	assert_true(witness.is_witness);
	assert_int_equal(witness.nodes.count, 3);
	bytes_free(&file);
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

/* Three nodes lost power while they used their slots. The bitmap calls 3604 of the 4096 regions clean. */
static void the_slots_of_a_log_device_are_read(void **state)
{
	static const uint64_t only_in_slots[] = {2,   38,  46,  71,  85,   88,
						 151, 173, 176, 251, 2619, 2628};
	struct harness *harness = harness_new(2, NULL);
	struct harness_device *device = harness_device(harness, HARNESS_DEVICE);

	(void)state;
	free(device->bytes);
	device->size_bytes = 4 << 20;
	device->bytes = memory_new(1, device->size_bytes);
	(void)read_hex("log-device-slots.hex", device->bytes, device->size_bytes);
	harness->uuid = "lab-m";
	harness_activate(harness, 1, LUID, "131072 clustered-disk " HARNESS_DEVICE " 32 devices:5");
	assert_int_equal(harness_sync_count(harness, 1, LUID), 3604 - ARRAY_SIZE(only_in_slots));
	for (size_t i = 0; i < ARRAY_SIZE(only_in_slots); i++)
		assert_false(harness_in_sync(harness, 1, LUID, only_in_slots[i]));
	harness_end(harness);
}

static void the_note_of_legs_on_a_log_device_is_read(void **state)
{
	uint8_t bytes[4096] = {0};
	struct disklog_header header;
	struct bytes_reader reader;
	const uint8_t *note;
	size_t size;

	(void)state;
	(void)read_hex("log-device-degraded.hex", bytes, sizeof(bytes));
	disklog_header_decode(bytes, &header);
	assert_int_equal(header.devices_id, DEGRADED_ID);
	assert_int_equal(header.owner, disklog_owner(UUID));
	note = disklog_note_decode(bytes, &size);
	assert_non_null(note);
	bytes_reader_init(&reader, note, size);
	assert_first_leg_is_out(&reader);
}

/* --- a labelled mirror --- */

/*
 * Three nodes with fencing used the mirror "data", of two legs and a spare. Node 1, whose files these are, preferred the second
 * leg. The first leg was taken out by hand, so the log moved to the second, and more was written. Then node 3 lost power, and
 * was fenced. Each disk's file has its first two MiB: the label and the log area.
 */
#define LABELLED_UUID "c78c7a0c-data"
#define STALE_ID      "label.c867a3f1733c7fc8172ea18ec78c7a0c"
#define COMPLETE_ID   "label.8edd22bb6339929e6e1fd76361ed922a"
#define METADATA_SIZE (2U << 20)

/* Returns the disk's metadata, for the caller to free. */
static uint8_t *read_disk(const char *name, struct label *label)
{
	uint8_t *bytes = memory_new(1, METADATA_SIZE);

	(void)read_hex(name, bytes, METADATA_SIZE);
	label_decode(bytes, label);
	assert_int_equal(label->kind, LABEL_VALID);
	return bytes;
}

static void read_label(const char *name, struct label *label)
{
	uint8_t *bytes = read_disk(name, label);

	(void)label_add_copy(bytes + LABEL_COPY_OFFSET, label);
	assert_string_equal(label->header.name, "data");
	assert_string_equal(label->header.uuid, LABELLED_UUID);
	assert_int_equal(label->header.data_offset_bytes, METADATA_SIZE);
	free(bytes);
}

static void assert_is_newest_record(const struct label_record *record)
{
	assert_string_equal(record->cluster, "lab");
	assert_string_equal(record->members[0].id, STALE_ID);
	assert_string_equal(record->members[LEGS_LOG_PLACE].id, COMPLETE_ID LABEL_LOG_SUFFIX);
	assert_true(label_has_option(record, "size=reserve"));
	assert_int_equal(record->region_size_sectors, 1024);
	assert_int_equal(record->shape.size_sectors, 27 * 1024);
	assert_int_equal(record->shape.spares, 1);
	assert_int_equal(record->entry.epoch, 3);
}

static void labels_say_which_leg_is_complete(void **state)
{
	struct label stale;
	struct label complete;
	struct label spare;
	const struct label_group group = {{&stale, &complete, &spare}, 3};
	struct label_record newest;

	(void)state;
	read_label("stale-leg.hex", &stale);
	read_label("complete-leg.hex", &complete);
	read_label("spare.hex", &spare);
	assert_false(label_is_clone(&stale.header, "naa.6001405d40bedf6904d84ee1970ca4aa"));
	assert_true(label_is_clone(&stale.header, complete.header.hardware_id));
	assert_true(label_find_newest(&group, NULL, &newest));
	assert_is_newest_record(&newest);
	assert_true(label_is_proof(&newest, &group));
	assert_int_equal(label_judge(&newest, &stale), LABEL_STALE);
	assert_int_equal(label_judge(&newest, &complete), LABEL_COMPLETE);
	assert_int_equal(label_judge(&newest, &spare), LABEL_SPARE);
}

static void the_log_area_of_a_labelled_disk_is_read(void **state)
{
	struct disklog_header header;
	struct label label;
	uint8_t *bytes = read_disk("complete-leg.hex", &label);

	(void)state;
	disklog_header_decode(bytes + label.header.log_offset_bytes, &header);
	assert_int_equal(header.owner, disklog_owner(LABELLED_UUID));
	assert_int_equal(header.devices_id, label.record.entry.layout.devices_id);
	free(bytes);
}

static void the_saved_files_of_a_labelled_mirror_are_read(void **state)
{
	struct label_generations generations;
	struct bytes_buffer file = {0};
	struct legs_index index = {0};
	struct label_record record;
	struct legs_entry entry;

	(void)state;
	load_file(SAVED_LABEL, LABELLED_UUID, &file);
	assert_int_equal(file.size, LABEL_BLOCK_BYTES);
	assert_int_equal(label_record_decode(file.data, &record), LABEL_VALID);
	assert_string_equal(record.members[1].id, COMPLETE_ID);

	load_file(SAVED_LEGS, LABELLED_UUID, &file);
	assert_true(legs_entry_load(file.data, file.size, &entry));
	assert_false(legs_uses(&entry.layout, 0));
	assert_true(legs_is_complete(&entry.layout, 1));

	load_file(SAVED_GENERATIONS, LABELLED_UUID, &file);
	assert_true(label_generations_decode(file.data, file.size, &generations));
	assert_int_equal(label_generations_find(&generations, STALE_ID), 8);

	load_file(SAVED_PREFERENCE, LABELLED_UUID, &file);
	assert_int_equal(file.size, strlen(COMPLETE_ID));
	assert_memory_equal(file.data, COMPLETE_ID, file.size);
	bytes_free(&file);

	assert_true(legs_index_load(&index));
	legs_index_free(&index);
}

static void the_published_files_of_a_labelled_mirror_are_read(void **state)
{
	struct label_record record;
	struct next_table next;

	(void)state;
	assert_true(label_file_load(LABELLED_UUID, &record));
	assert_true(label_file_follow_daemon(&record));
	assert_is_newest_record(&record);
	assert_true(next_table_load(LABELLED_UUID, 2, &next));
	assert_int_equal(next.base_id, 1);
	assert_string_equal(next.leaving[LEGS_LOG_PLACE], STALE_ID LABEL_LOG_SUFFIX);
}

static void fencings_and_rings_are_read(void **state)
{
	const struct seen saved = load(SAVED_FENCINGS);
	const struct fencings fencings = fencings_decode(saved.numbers, saved.count);
	const struct seen heard = load(SAVED_HEARD);

	(void)state;
	assert_int_equal(fencings.count, 1);
	assert_int_equal(fencings.entries[0].node, 3);
	assert_int_equal(heard.value, 17);
	assert_int_equal(heard.count, 1);
	assert_int_equal(heard.numbers[0], 2);
	assert_int_equal(load(SAVED_SERVING_RING).value, 17);
	assert_int_equal(load(SAVED_UP_TO_DATE_RING).value, 17);
}

/* --- a labelled mirror with a write map, and its log on all legs --- */

/*
 * Two nodes used the mirror "data", of 48 regions and one in reserve, on disks that had zeroed themselves. Region 6 was written.
 * Then the first leg failed, and region 20 was written. The files are those of node 1 and of the second leg.
 */
#define MAPPED_UUID    "2216bc71-data"
#define MAPPED_REGIONS 49
#define FAILED_ID      "label.9631a6d391dfa78c36a473862216bc71"
#define FAILED_WWID    "naa.6001405d40bedf6904d84ee1970ca4aa"

static void the_write_map_is_read(void **state)
{
	const struct logargs table = {.length_sectors = MAPPED_REGIONS * 1024ULL,
				      .region_size_sectors = 1024,
				      .region_count = MAPPED_REGIONS,
				      .has_reserve = true};
	struct label label;
	uint8_t *bytes = read_disk("complete-leg.hex", &label);
	struct regionset *unwritten =
		diskmap_decode(bytes + LABEL_MAP_OFFSET, disklog_owner(MAPPED_UUID), &table);

	(void)state;
	assert_true(diskmap_has_stamp(bytes + label.header.log_offset_bytes));
	assert_non_null(unwritten);
	for (uint64_t region = 0; region < MAPPED_REGIONS; region++)
		assert_int_equal(regionset_count_range(unwritten, region, region + 1),
				 region != 6 && region != 20);
	regionset_free(unwritten);
	free(bytes);
}

static void the_log_on_a_leg_says_what_another_one_lacks(void **state)
{
	char stand_in[DISK_ID_SIZE];
	struct label label;
	uint8_t *bytes = read_disk("complete-leg.hex", &label);
	const uint8_t *log = bytes + label.header.log_offset_bytes;

	(void)state;
	label_make_stand_in(MAPPED_UUID, stand_in);
	assert_string_equal(label.record.members[LEGS_LOG_PLACE].id, stand_in);
	assert_true(label_is_stand_in(stand_in));
	assert_false(legs_uses(&label.record.entry.layout, 0));
	assert_true(disklog_shows_missed(log));
	for (uint32_t region = 0; region < MAPPED_REGIONS; region++) {
		uint32_t bit = disklog_bit_in_block(region, LABEL_BLOCK_BYTES);

		assert_int_equal(log[bit / 8] >> bit % 8 & 1, region != 20);
	}
	free(bytes);
}

static void the_backup_of_a_header_is_read(void **state)
{
	struct label label;
	uint8_t *bytes = read_disk("complete-leg.hex", &label);

	(void)state;
	memset(bytes, 0, LABEL_RING_OFFSET);
	label_decode(bytes, &label);
	assert_int_equal(label.kind, LABEL_DAMAGED);
	label_add_backup(bytes, bytes + LABEL_BACKUP_OFFSET, &label);
	assert_int_equal(label.kind, LABEL_VALID);
	assert_string_equal(label.header.id, label.record.members[1].id);
	free(bytes);
}

static void the_names_of_a_failed_disk_are_read(void **state)
{
	const struct seen_disk seen = disk_set_file_find_seen(MAPPED_UUID, NULL, FAILED_ID);
	struct bytes_buffer published = {0};
	struct bytes_buffer saved = {0};
	char wwid[DISK_ID_SIZE];
	struct seen_disks disks;
	struct label label;

	(void)state;
	assert_string_equal(seen.wwid, FAILED_WWID);
	assert_string_equal(seen.path, "/dev/mapper/dleg0");

	disk_set_file_load_seen(MAPPED_UUID, &disks);
	disk_set_file_encode_seen(&disks, &published);
	load_file(SAVED_SEEN_DISKS, MAPPED_UUID, &saved);
	assert_int_equal(saved.size, published.size);
	assert_memory_equal(saved.data, published.data, saved.size);
	bytes_free(&published);
	bytes_free(&saved);

	free(read_disk("complete-leg.hex", &label));
	assert_true(label_record_get_wwid(&label.record, FAILED_ID, wwid));
	assert_string_equal(wwid, FAILED_WWID);
}

static bool take_flag(void *context, const struct saved *saved)
{
	assert_string_equal(saved->uuid, MAPPED_UUID);
	*(bool *)context = !saved_is_empty(saved);
	return true;
}

static void the_flag_of_a_labelled_table_is_read(void **state)
{
	bool is_set = false;

	(void)state;
	run_state_load(SAVED_LABELLED_TABLE, &is_set, take_flag);
	assert_true(is_set);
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

		OF_RELEASE("9bfa518", the_nodes_of_a_log_are_read),
		OF_RELEASE("9bfa518", regions_on_one_leg_are_read),
		OF_RELEASE("9bfa518", the_nodes_that_were_met_are_read),
		OF_RELEASE("9bfa518", a_held_table_and_the_live_one_are_read),
		OF_RELEASE("9bfa518", the_configured_table_and_its_disks_are_read),
		OF_RELEASE("9bfa518", the_records_of_legs_are_read),
		OF_RELEASE("9bfa518", the_records_of_comparisons_are_read),
		OF_RELEASE("9bfa518", the_slots_of_a_log_device_are_read),
		OF_RELEASE("9bfa518", the_note_of_legs_on_a_log_device_is_read),
		OF_RELEASE("9bfa518", a_snapshot_with_slots_means_the_same),

		OF_RELEASE("6f5c16c", the_disk_set_and_the_witness_are_read),

		OF_RELEASE("91722f63", labels_say_which_leg_is_complete),
		OF_RELEASE("91722f63", the_log_area_of_a_labelled_disk_is_read),
		OF_RELEASE("91722f63", the_saved_files_of_a_labelled_mirror_are_read),
		OF_RELEASE("91722f63", the_published_files_of_a_labelled_mirror_are_read),
		OF_RELEASE("91722f63", fencings_and_rings_are_read),

		OF_RELEASE("cf0d1825", the_write_map_is_read),
		OF_RELEASE("cf0d1825", the_log_on_a_leg_says_what_another_one_lacks),
		OF_RELEASE("cf0d1825", the_backup_of_a_header_is_read),
		OF_RELEASE("cf0d1825", the_names_of_a_failed_disk_are_read),
		OF_RELEASE("cf0d1825", the_flag_of_a_labelled_table_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
