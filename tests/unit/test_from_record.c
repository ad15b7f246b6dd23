/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A labelled mirror is described from its record, whatever table is live. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/helper/labelled/from_record.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"

#define UUID      "0badcafe-m"
#define DISKS     10 /* named by their digits; disk N has the device 253:N */
#define LOG_DISK  9
#define WORDS     "1024 labelled reserve"
#define SET_ID    2
#define LAYOUT_ID 77
#define SECTORS   4096
#define ZERO      "253:99"

static bool has_device[DISKS];
static struct disk_set_id ids[DISK_PLACES];
static struct legs_request request;
static struct legs_mirror mirror;

static void name_disk(int disk, char id[DISK_ID_SIZE])
{
	(void)snprintf(id, DISK_ID_SIZE, LABEL_ID_PREFIX "%032d%s", disk,
		       disk == LOG_DISK ? LABEL_LOG_SUFFIX : "");
}

static int disk_of(const char *id)
{
	return id[strlen(LABEL_ID_PREFIX) + LABEL_ID_DIGITS - 1] - '0';
}

/* --- what the helper calls --- */

int label_member_find_devices(const struct disk_list *list, struct disk_devices *devices)
{
	*devices = (struct disk_devices){.list = *list};
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!*list->ids[place])
			continue;
		if (has_device[disk_of(list->ids[place])])
			text_append(devices->numbers[place], DISK_NUMBER_SIZE, "253:%d",
				    disk_of(list->ids[place]));
		else
			devices->list.absent |= PLACE_BIT(place);
	}
	return 0;
}

int label_member_map(const char *name, const char *id, const struct label_disk *disk,
		     char device[DISK_NUMBER_SIZE])
{
	(void)name, (void)disk;
	*device = '\0';
	has_device[disk_of(id)] = true;
	return 0;
}

int label_member_detach(const char *id)
{
	has_device[disk_of(id)] = false;
	return 0;
}

int label_member_disk(const char *id, char disk[DISK_NUMBER_SIZE])
{
	(void)id;
	*disk = '\0';
	return -ENXIO;
}

int label_member_attach(const char *uuid, const char *id, const char *disk,
			char device[DISK_NUMBER_SIZE])
{
	return label_member_map(uuid, id, (const void *)disk, device);
}

int label_member_replaces(const char *id, char old[DISK_ID_SIZE])
{
	(void)id;
	*old = '\0';
	return 0;
}

bool label_file_load(const char *uuid, struct label_record *record)
{
	(void)uuid;
	*record = (struct label_record){.name = "m"};
	return true;
}

/* --- tests --- */

/* `disks`: a digit for each leg and spare. */
static void set_disks(uint32_t devices_id, const char *disks, uint8_t spares)
{
	struct disk_set *set = &request.record.disks;
	uint8_t count = (uint8_t)strlen(disks);

	label_list_disks(set, &request.record.former_disks);
	*set = (struct disk_set){.shape = {devices_id, count, spares, true,
					   .size_sectors = SECTORS},
				 .ids = ids,
				 .id_count = count + 1U};
	for (uint8_t i = 0; i <= count; i++) {
		ids[i].place = i < count ? i : LEGS_LOG_PLACE;
		name_disk(i < count ? disks[i] - '0' : LOG_DISK, ids[i].id);
	}
	request.configured_id = request.record.entry.configured_id = devices_id;
}

static int start(void **state)
{
	(void)state;
	request = (struct legs_request){.uuid = UUID};
	memset(has_device, true, sizeof(has_device));
	set_disks(SET_ID, "012", 1);
	return 0;
}

/* `log`: the words from its type on. `legs`: their number, and each device with its offset. */
static int describe(const char *log, const char *legs)
{
	unsigned int words = 2;

	for (const char *at = log; *at; at++)
		words += *at == ' ';
	mirror = (struct legs_mirror){.kind = MIRROR_LABELLED, .table.length_sectors = SECTORS};
	text_append(mirror.table.parameters, MIRROR_LINE_SIZE,
		    "userspace %u " UUID " %s %s 1 handle_errors", words, log, legs);
	assert_int_equal(mirror_line_parse(mirror.table.parameters, &mirror.live), 0);
	return from_record_describe(&request, &mirror);
}

static void assert_full_table(const char *expected)
{
	const struct mirror_line *line = &mirror.configured;
	char text[MIRROR_LINE_SIZE];

	assert_int_equal(mirror_line_render(line, line->devices_id, false, line->legs,
					    line->leg_count - line->spare_count, text),
			 0);
	assert_string_equal(text, expected);
}

#define FULL_TABLE                                                                             \
	"userspace 8 " UUID " clustered-disk 253:9 " WORDS " devices:2 spare:253:2 2 253:0 0 " \
	"253:1 0 1 handle_errors"

static void check_layout(struct legs_layout layout)
{
	char log[128] = "";
	char legs[128] = "2";

	text_append(log, sizeof(log), "%s " WORDS " devices:%d",
		    layout.log_in_memory ? "clustered-core" : "clustered-disk 253:9", LAYOUT_ID);
	for (uint8_t i = 0; i < layout.count; i++)
		text_append(legs, sizeof(legs), " 253:%d 0", layout.places[i]);
	if (layout.count == 1)
		text_append(legs, sizeof(legs), " " ZERO " 0");
	request.has_layout = true;
	request.layout = layout;
	assert_int_equal(describe(log, legs), 0);
	assert_full_table(FULL_TABLE);
	assert_int_equal(mirror.live_places,
			 legs_places_in_use(&layout) | (layout.log_in_memory ? 0 : LEGS_LOG_BIT));
	assert_int_equal(mirror.place_of_leg[0], layout.places[0]);
	assert_int_equal(mirror.place_of_leg[1], layout.count == 1 ? -1 : layout.places[1]);
}

static void every_layout_leads_to_the_same_table(void **state)
{
	(void)state;
	for (uint8_t first = 0; first < 3; first++)
		for (uint8_t second = 0; second < 3; second++)
			for (int in_memory = 0; in_memory < 2; in_memory++)
				check_layout((struct legs_layout){LAYOUT_ID,
								  first == second ? 1 : 2,
								  1,
								  {first, second},
								  in_memory});
}

static void a_start_may_name_a_spare_first(void **state)
{
	(void)state;
	request.configured_id = 0;
	assert_int_equal(describe("clustered-disk 253:9 " WORDS " devices:2 first:3 spare:253:0",
				  "2 253:2 0 253:1 0"),
			 0);
	assert_full_table(FULL_TABLE);
	assert_int_equal(mirror.place_of_leg[0], 2);
}

static int describe_first_table(void)
{
	return describe("clustered-disk 253:9 " WORDS " devices:2 spare:253:2",
			"2 253:0 0 253:1 0");
}

static void a_node_that_has_missed_a_vote_gets_the_new_disk_and_size(void **state)
{
	(void)state;
	set_disks(SET_ID + 1, "15", 0);
	request.record.disks.shape.size_sectors = 2ULL * SECTORS;
	has_device[5] = false;
	assert_int_equal(describe_first_table(), 0);
	assert_full_table("userspace 7 " UUID " clustered-disk 253:9 " WORDS
			  " devices:3 2 253:1 0 253:5 0 1 handle_errors");
	assert_int_equal(mirror.agreed_sectors, 2 * SECTORS);
	assert_int_equal(mirror.place_of_leg[0], -1);
	assert_int_equal(mirror.place_of_leg[1], 0);
	assert_int_equal(mirror.unusable, 0);
}

static void a_request_that_was_overtaken_has_the_former_disks(void **state)
{
	(void)state;
	set_disks(SET_ID + 1, "15", 0);
	request.configured_id = SET_ID;
	assert_int_equal(describe_first_table(), 0);
	assert_full_table(FULL_TABLE);
}

static void only_the_disks_that_have_left_lose_their_devices(void **state)
{
	(void)state;
	set_disks(SET_ID + 1, "15", 0);
	request.record.entry.configured_id = SET_ID;
	members_detach_former(&request.record);
	assert_null(memchr(has_device, false, sizeof(has_device)));
	request.record.entry.configured_id = SET_ID + 1;
	members_detach_former(&request.record);
	for (int disk = 0; disk < DISKS; disk++)
		assert_int_equal(has_device[disk], disk != 0 && disk != 2);
}

static void the_record_does_not_suffice_for_other_devices(void **state)
{
	(void)state;
	assert_int_equal(describe("clustered-disk 253:9 " WORDS " devices:2", "2 253:0 0 8:16 0"),
			 -EMEDIUMTYPE);
	assert_int_equal(describe("clustered-disk 8:32 " WORDS " devices:2", "2 253:0 0 253:1 0"),
			 -EMEDIUMTYPE);
	request.has_layout = true;
	request.layout = (struct legs_layout){LAYOUT_ID, 2, 2, .places = {0, 1}};
	assert_int_equal(describe("clustered-core " WORDS " devices:77", "2 253:0 0 253:2 0"),
			 -EMEDIUMTYPE);
	strcpy(ids[2].id, "naa.1");
	assert_int_equal(describe_first_table(), -EMEDIUMTYPE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(every_layout_leads_to_the_same_table, start),
		cmocka_unit_test_setup(a_start_may_name_a_spare_first, start),
		cmocka_unit_test_setup(a_node_that_has_missed_a_vote_gets_the_new_disk_and_size,
				       start),
		cmocka_unit_test_setup(a_request_that_was_overtaken_has_the_former_disks, start),
		cmocka_unit_test_setup(only_the_disks_that_have_left_lose_their_devices, start),
		cmocka_unit_test_setup(the_record_does_not_suffice_for_other_devices, start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
