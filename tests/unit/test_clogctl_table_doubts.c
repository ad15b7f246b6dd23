/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl table` refuses destructive mistakes, and lets a mirror that exists start in whatever state its disks are. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "common/disklog.h"
#include "common/text_append.h"
#include "daemons/clogctl/tables/table_doubts.h"
#include "daemons/shared/files/legs_file.h"
#include "tests/unit/clogctl_samples.h"

#define MIB    (UINT64_C(1) << 20)
#define NUMBER 5 /* the device-set number */
#define IN_USE(name, number, instances, rest)                                              \
	SAMPLE_STATUS("{\"uuid\":\"" name "\",\"name\":\"" name "\",\"state\":\"active\"," \
		      "\"device_set\":" #number ",\"region_size\":1024,\"regions\":128,"   \
		      "\"active_on\":[1],\"instances\":[" instances "]" rest "}")
#define HERE "{\"luid\":1}"

static char directory[] = "/tmp/clogd-test-XXXXXX";

/* Legs A and B of 64 MiB, spare S, and log device L of 8 MiB: all blank and unused. */
static struct table_request request;
static struct table_disk a, b, spare, log_disk;
static const char *status_text; /* NULL: no daemon */
static char refusals[4096], warnings[4096];

static struct table_disk make_disk(enum table_role role, struct table_device *device,
				   const char *path, uint64_t mib)
{
	*device = (struct table_device){.path = path, .bytes = mib * MIB, .block_bytes = 512};
	return (struct table_disk){.role = role,
				   .device = device,
				   .extent = {.disk = {*path}, .sectors = 1},
				   .probe.is_blank = true};
}

static int begin(void **state)
{
	(void)state;
	request = (struct table_request){
		.uuid = "m", .devices_id = NUMBER, .leg_count = 2, .spare_count = 1};
	a = make_disk(TABLE_LEG, &request.legs[0], "A", 64);
	b = make_disk(TABLE_LEG, &request.legs[1], "B", 64);
	spare = make_disk(TABLE_SPARE, &request.spares[0], "S", 64);
	log_disk = make_disk(TABLE_LOG, &request.log, "L", 8);
	status_text = SAMPLE_STATUS("");
	strcpy(directory + sizeof(directory) - 7, "XXXXXX");
	return mkdtemp(directory) ? setenv("STATE_DIRECTORY", directory, 1) : -1;
}

static int end(void **state)
{
	char command[64];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

/* --- what disks may have --- */

/* Each call writes other data. */
static void put_data(struct table_disk *disk)
{
	static uint64_t digest;

	disk->probe = (struct disk_probe){.digest = ++digest};
}

static void put_signature(struct table_disk *disk, const char *type, const char *uuid)
{
	put_data(disk);
	strcpy(disk->probe.signature.type, type);
	strcpy(disk->probe.signature.uuid, uuid);
}

static void put_log(struct table_disk *disk, const char *uuid, uint32_t devices_id)
{
	struct disklog_header header = {.magic = DISKLOG_MAGIC,
					.version = DISKLOG_VERSION,
					.devices_id = devices_id,
					.owner = disklog_owner(uuid)};

	put_data(disk);
	disklog_header_encode(&header, disk->probe.first_sector);
}

static void hold(struct table_disk *disk, const char *holder)
{
	strcpy(disk->users.holders[disk->users.holder_count++], holder);
}

/* Only B is in use. On the log device or, without one, in the state directory. */
static void record_first_leg_out(struct table_disk *log)
{
	struct legs_entry entry = {
		.configured_id = NUMBER,
		.configured = 3,
		.spares = 1,
		.epoch = 1,
		.previous_id = 77,
		.layout = {.devices_id = 77, .count = 1, .complete = 1, .places = {1}}};
	struct bytes_buffer buffer = {0};

	legs_entry_encode(&entry, &buffer);
	if (log) {
		put_log(log, "m", entry.layout.devices_id);
		disklog_note_encode(buffer.data, buffer.size, log->probe.first_sector);
	} else {
		assert_int_equal(legs_file_store(SAVED_LEGS, "m", buffer.data, buffer.size), 0);
	}
	bytes_free(&buffer);
}

/* --- the verdict --- */

static void take(void *context, const struct table_doubt *doubt)
{
	(void)context;
	text_append(doubt->advice ? refusals : warnings, sizeof(refusals), "%s\n", doubt->cause);
}

static const char *judge(void)
{
	struct table_survey survey = {.disks = {a, b, spare, log_disk},
				      .count = request.log.path ? 4 : 3};
	struct status status = sample_status(status_text ? status_text : SAMPLE_STATUS(""));

	*refusals = *warnings = '\0';
	table_survey_find_mirror(&request, status_text ? &status : NULL, &survey);
	table_doubts_find(&request, &survey, NULL, take);
	status_free(&status);
	return refusals;
}

#define assert_accepted()   assert_string_equal(judge(), "")
#define assert_refused(why) assert_says(judge(), why)

/* --- a new mirror --- */

static void blank_disks_and_data_on_the_first_leg_are_accepted(void **state)
{
	(void)state;
	assert_accepted();
	put_signature(&a, "LVM2_member", "1");
	request.legs[1].bytes *= 16;
	assert_accepted();
	put_data(&b);
	put_data(&log_disk);
	assert_accepted();
	assert_string_equal(warnings, "");
}

static void data_on_another_leg_is_not_overwritten(void **state)
{
	(void)state;
	put_data(&b);
	assert_refused("the first leg A is blank, and would be copied over B, which has data");
	request.sync = LOG_SYNC_NONE;
	assert_accepted();
	put_signature(&b, "gpt", "1");
	assert_refused("B, which has a partition table");
	put_data(&a);
	assert_refused("leg B has a partition table that is not on the first leg");
	put_signature(&a, "ext4", "1");
	put_signature(&b, "ext4", "2");
	assert_refused("leg B has a file system or volume (ext4) that is not on the first leg");
	put_signature(&a, "minix", "");
	put_signature(&b, "minix", "");
	assert_refused("(minix)");
}

static void data_on_a_spare_or_the_log_device_is_not_overwritten(void **state)
{
	(void)state;
	put_signature(&spare, "crypto_LUKS", "1");
	assert_refused("spare S is not empty: it has a LUKS volume");
	put_log(&spare, "other", 1);
	assert_refused("spare S is not empty: it has a mirror log");
	put_signature(&log_disk, "linux_raid_member", "2");
	assert_refused("log device L has a member of an MD array, which the log would overwrite");
}

static void the_log_of_a_mirror_in_use_is_not_overwritten(void **state)
{
	(void)state;
	put_log(&log_disk, "other", NUMBER);
	assert_accepted();
	assert_says(warnings, "log device L has the log of another mirror");
	status_text = IN_USE("other", 5, "", "");
	assert_refused("log device L has the log of mirror other, which is in use");
}

static void a_log_device_among_the_legs_is_noticed(void **state)
{
	(void)state;
	request.legs[0].bytes = 8 * MIB;
	request.log.bytes = 64 * MIB;
	assert_refused("log device L has 64.0 MiB, but leg A only 8.0 MiB");
	request.log.path = NULL;
	spare.role = TABLE_LEG;
	request.leg_count = 3;
	assert_refused("leg A is much smaller than the other legs");
	request.size_sectors = 8 * MIB / 512;
	assert_accepted();
	put_log(&a, "m", NUMBER);
	assert_refused("leg A has a mirror log");
}

static void a_file_system_is_not_cut_off(void **state)
{
	(void)state;
	put_signature(&a, "gfs2", "1");
	request.legs[1].bytes = 48 * MIB;
	assert_refused("which a mirror of 48.0 MiB may cut off");
	a.probe.file_system_bytes = 48 * MIB;
	assert_accepted();
	request.size_sectors = 32 * MIB / 512;
	assert_refused("of 48.0 MiB, which a mirror of 32.0 MiB would cut off");
}

static void disks_in_use_are_refused(void **state)
{
	(void)state;
	a.is_claimed = true;
	assert_refused("leg A or one of its partitions is in use");
	strcpy(a.users.mount_point, "/srv");
	assert_refused("leg A is mounted on /srv");
	hold(&b, "other");
	hold(&log_disk, "other");
	assert_refused("leg B is in use by the device other");
	assert_refused("log device L is in use by the device other");
}

static void disks_must_be_separate_and_have_one_sector_size(void **state)
{
	(void)state;
	b.extent = log_disk.extent = a.extent;
	assert_refused("leg A and leg B are two paths to the same disk");
	assert_refused("leg A and log device L are two paths to the same disk");
	request.legs[1].block_bytes = request.spares[0].block_bytes = 4096;
	request.log.block_bytes = 4096;
	assert_refused("leg B has sectors of 4096 bytes, but leg A of 512");
	assert_refused("spare S has sectors of 4096 bytes");
	assert_silent(refusals, "L has sectors");
}

static void unreadable_disks_are_only_warned_of(void **state)
{
	(void)state;
	a.probe = (struct disk_probe){.error = -ETIMEDOUT};
	log_disk.probe = (struct disk_probe){.error = -EIO};
	put_signature(&b, "ext4", "1");
	assert_accepted();
	assert_says(warnings, "leg A was not checked: it does not answer");
}

/* --- a mirror that exists --- */

/* All that a new mirror is refused for, and that one which works may have. */
static void age_disks(void)
{
	put_signature(&a, "gfs2", "1");
	put_signature(&b, "ext4", "older");
	put_signature(&spare, "xfs", "of a mirror that shares it");
	hold(&spare, "other");
	hold(&a, "partition-map");
	request.legs[0].bytes *= 2;
	request.legs[1].block_bytes = 4096;
	assert_string_not_equal(judge(), "");
}

static void the_log_header_is_evidence(void **state)
{
	(void)state;
	age_disks();
	put_log(&log_disk, "m", NUMBER + 1);
	assert_refused("leg B");
	put_log(&log_disk, "other", NUMBER);
	assert_refused("leg B");
	put_log(&log_disk, "m", 0);
	assert_accepted();
	put_log(&log_disk, "m", NUMBER);
	strcpy(log_disk.probe.signature.type, "gfs2");
	request.log.bytes = 1024 * MIB;
	assert_accepted();
	assert_says(warnings, "leg B has a file system");
}

static void other_nodes_are_evidence(void **state)
{
	(void)state;
	age_disks();
	status_text = IN_USE("m", 6, "", "");
	assert_refused("leg B");
	status_text = IN_USE("m", 5, "", "");
	assert_accepted();
	put_signature(&log_disk, "ext4", "2");
	assert_refused("log device L");
	status_text = IN_USE("m", 5, "", ",\"log_device\":{\"in_memory\":true}");
	assert_accepted();
}

static void a_record_is_evidence_where_no_log_can_be_read(void **state)
{
	static const uint8_t used[12] = {NUMBER};

	(void)state;
	age_disks();
	assert_int_equal(legs_file_store(SAVED_DEVICES, "m", used, sizeof(used)), 0);
	assert_refused("leg B");
	log_disk.probe = (struct disk_probe){.error = -EIO};
	assert_accepted();
	request.log.path = NULL;
	assert_accepted();
	request.devices_id++;
	assert_refused("leg B");
}

static void equal_legs_need_no_evidence(void **state)
{
	(void)state;
	request.log.path = NULL;
	request.legs[0].bytes *= 2;
	request.legs[1].block_bytes = 4096;
	put_signature(&a, "gfs2", "1");
	put_signature(&b, "gfs2", "1");
	put_signature(&spare, "gfs2", "1");
	assert_accepted();
	put_log(&a, "on the mirror", 1);
	b.probe = spare.probe = a.probe;
	assert_accepted();
}

static void the_first_leg_may_be_blank_only_if_it_is_out_of_use(void **state)
{
	(void)state;
	put_log(&log_disk, "m", NUMBER);
	put_data(&b);
	assert_accepted();
	put_signature(&b, "ext4", "1");
	assert_refused("the first leg A is blank");
	record_first_leg_out(&log_disk);
	assert_accepted();
	request.log.path = NULL;
	assert_refused("the first leg A is blank");
	record_first_leg_out(NULL);
	assert_accepted();
}

/* B was the complete leg, so it comes first; `a` is the first disk of the table. */
static void a_new_mirror_is_not_copied_the_way_of_a_removed_one(void **state)
{
	(void)state;
	request.legs[0].path = "B";
	request.legs[1].path = "A";
	request.first_leg = 1;
	record_first_leg_out(NULL);
	record_first_leg_out(&log_disk);
	put_signature(&b, "ext4", "new");
	assert_refused("A has a file system or volume (ext4), but would be overwritten from B");
	put_data(&a);
	assert_accepted();
	log_disk.probe = (struct disk_probe){.is_blank = true};
	assert_refused("log device L was erased, and A would be overwritten from B");
	/* The same file system may differ anywhere behind its start. */
	put_signature(&a, "ext4", "new");
	assert_refused("log device L was erased");
	status_text = IN_USE("m", 5, "", ",\"legs\":[{\"state\":\"not in use\"}]");
	assert_accepted();
}

static void placeholders_are_not_doubted(void **state)
{
	(void)state;
	put_signature(&a, "ext4", "1");
	request.legs[1] = request.log =
		(struct table_device){.path = "P", .bytes = UINT64_MAX, .is_placeholder = true};
	b.probe = log_disk.probe = (struct disk_probe){.error = -ENXIO};
	assert_accepted();
	assert_string_equal(warnings, "");
}

static void a_reload_checks_only_new_disks(void **state)
{
	(void)state;
	put_signature(&a, "gfs2", "1");
	put_signature(&b, "ext4", "being overwritten");
	request.legs[0].bytes *= 2;
	put_log(&log_disk, "m", NUMBER);
	hold(&a, "m-clogd-write");
	hold(&log_disk, "m-clogd-write");
	status_text = IN_USE("m", 5, HERE, "");
	assert_refused("leg B has a file system");
	status_text =
		IN_USE("m", 5, HERE, ",\"legs\":[{\"state\":\"in use\"},{\"state\":\"spare\"}]");
	assert_accepted();
	request.devices_id++;
	assert_refused("leg B has a file system");
	put_data(&b);
	assert_accepted();
	request.legs[1].bytes /= 2;
	assert_refused("may cut off");
	hold(&b, "m-clogd-write");
	assert_accepted();
	status_text = NULL;
	assert_accepted();
	assert_string_equal(warnings, "");
}

static void log_and_leg_are_never_exchanged(void **state)
{
	(void)state;
	put_log(&a, "m", NUMBER);
	put_data(&b);
	put_data(&log_disk);
	hold(&a, "m");
	hold(&b, "m");
	hold(&log_disk, "m");
	status_text = IN_USE("m", 5, HERE, "");
	assert_refused("leg A has a mirror log");
}

static void a_mirror_does_not_shrink_unasked(void **state)
{
	(void)state;
	request.least_sectors = 64 * MIB / 512;
	assert_string_equal(judge(), "");
	request.legs[1].bytes -= 512;
	assert_refused("leg B has 131071 sectors, but the mirror 131072");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(blank_disks_and_data_on_the_first_leg_are_accepted),
		TEST(data_on_another_leg_is_not_overwritten),
		TEST(data_on_a_spare_or_the_log_device_is_not_overwritten),
		TEST(the_log_of_a_mirror_in_use_is_not_overwritten),
		TEST(a_log_device_among_the_legs_is_noticed),
		TEST(a_file_system_is_not_cut_off),
		TEST(disks_in_use_are_refused),
		TEST(disks_must_be_separate_and_have_one_sector_size),
		TEST(unreadable_disks_are_only_warned_of),
		TEST(the_log_header_is_evidence),
		TEST(other_nodes_are_evidence),
		TEST(a_record_is_evidence_where_no_log_can_be_read),
		TEST(equal_legs_need_no_evidence),
		TEST(the_first_leg_may_be_blank_only_if_it_is_out_of_use),
		TEST(a_new_mirror_is_not_copied_the_way_of_a_removed_one),
		TEST(placeholders_are_not_doubted),
		TEST(a_reload_checks_only_new_disks),
		TEST(log_and_leg_are_never_exchanged),
		TEST(a_mirror_does_not_shrink_unasked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
