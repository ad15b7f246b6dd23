/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Labels on disks that are arrays of bytes: their format, and what they say after changes, power failures and rollbacks. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/label/label_convert.h"
#include "common/disklog.h"

#define A      0x1
#define B      0x2
#define C      0x4
#define DISKS  3
#define NUMBER 7

static uint8_t disks[DISKS][LABEL_BYTES];
static uint8_t snapshot[LABEL_BYTES];
static struct label labels[DISKS];
static struct label_group group;
static struct label_record newest;
/* Writes that succeed before the power fails; the next one is torn. */
static int writes_left;

static void read_disks(uint16_t present)
{
	group.count = 0;
	for (int i = 0; i < DISKS; i++) {
		label_decode(disks[i], &labels[i]);
		if (present & (1 << i))
			group.labels[group.count++] = &labels[i];
	}
	assert_true(label_find_newest(&group, NULL, &newest));
}

static uint16_t put_record(struct label_record *record, uint16_t places)
{
	uint8_t block[LABEL_BLOCK_BYTES];
	uint16_t written = 0;

	label_record_encode(record, block);
	for (int i = 0; i < DISKS && writes_left >= 0; i++) {
		if (!(places & (1 << i)))
			continue;
		memcpy(disks[i] + label_record_offset(record), block,
		       writes_left-- ? sizeof(block) : 24);
		written |= writes_left >= 0 ? 1 << i : 0;
	}
	label_note_written(record, written);
	return written;
}

static uint16_t write_once(struct label_record *record, uint16_t places)
{
	label_next_generation(record, places);
	return put_record(record, places);
}

/* As a node does. Returns whether it may use the layout. */
static bool write_record(struct label_record *record, uint16_t present)
{
	uint16_t places = 0;

	for (int i = 0; i < DISKS; i++)
		if (present & (1 << i) && label_is_target(record, &labels[i]))
			places |= 1 << i;
	places = write_once(record, places);
	record->generation++;
	(void)put_record(record, places);
	return label_is_secured(record, places) && writes_left >= 0;
}

static void set_legs(struct label_record *record, uint16_t complete, uint16_t syncing)
{
	struct legs_entry *entry = &record->entry;

	*entry = (struct legs_entry){
		.configured_id = NUMBER, .configured = DISKS, .epoch = entry->epoch + 1};
	for (uint8_t i = 0; i < 2 * DISKS; i++)
		if ((complete | syncing << DISKS) & (1 << i))
			entry->layout.places[entry->layout.count++] = i % DISKS;
	entry->layout.complete = (uint8_t)__builtin_popcount(complete);
	entry->layout.devices_id = (uint32_t)(entry->epoch << 16 | complete << 8 | syncing);
}

static bool change_legs(uint16_t complete, uint16_t syncing)
{
	read_disks(complete | syncing);
	set_legs(&newest, complete, syncing);
	return write_record(&newest, complete | syncing);
}

/* A start or a stop. */
static bool advance(uint16_t present)
{
	read_disks(present);
	return write_record(&newest, present);
}

static struct label_header make_header(int disk)
{
	struct label_header header = {
		.name = "data", .uuid = "data.1", .hardware_id = "naa.1", .created_s = 1};

	(void)snprintf(header.id, sizeof(header.id), "label.%032x", disk + 1);
	label_lay_out(1 << 15, 1024, &header);
	return header;
}

/* Three complete legs. */
static int begin(void **state)
{
	struct label_record record = {
		.name = "data",
		.uuid = "data.1",
		.cluster = "lab",
		.region_size_sectors = 1024,
		.shape = {NUMBER, DISKS, 0, true, 1 << 15, 512},
		.set_generation = 1,
		.members[LEGS_LOG_PLACE].id = "label.00000000000000000000000000000001/log",
	};

	(void)state;
	memset(disks, 0, sizeof(disks));
	memset(snapshot, 0, sizeof(snapshot));
	writes_left = INT32_MAX;
	for (int i = 0; i < DISKS; i++) {
		struct label_header header = make_header(i);

		label_header_encode(&header, disks[i] + LABEL_HEADER_OFFSET);
		label_header_encode(&header, disks[i] + LABEL_HEADER_OFFSET + LABEL_BLOCK_BYTES);
		label_decode(disks[i], &labels[i]);
		memcpy(record.members[i].id, header.id, DISK_ID_SIZE);
	}
	return write_record(&record, A | B | C) && change_legs(A | B | C, 0) ? 0 : -1;
}

static uint16_t places(uint16_t present, enum label_state state)
{
	read_disks(present);
	return label_places(&newest, &group, state);
}

static bool is_proof(uint16_t present)
{
	read_disks(present);
	return label_is_proof(&newest, &group);
}

/* --- the format --- */

static void the_format_is_frozen(void **state)
{
	(void)state;
	assert_int_equal(bytes_hash(BYTES_HASH_START, disks[0], LABEL_BYTES), 0x3d5467a166e4669a);
}

static void one_copy_of_the_header_tells_the_disk(void **state)
{
	(void)state;
	disks[0][LABEL_HEADER_OFFSET + 100] ^= 1;
	assert_int_equal(places(A, LABEL_OVERWRITTEN), A);
	disks[0][LABEL_HEADER_OFFSET + LABEL_BLOCK_BYTES + 100] ^= 1;
	label_decode(disks[0], &labels[0]);
	assert_int_equal(labels[0].kind, LABEL_DAMAGED);
}

static void a_trace_of_another_program_makes_a_leg_no_source(void **state)
{
	static const size_t offsets[] = {0, 4095, 4096, 8192 + 100, 12288, LABEL_RING_OFFSET - 1};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(offsets); i++) {
		disks[0][offsets[i]] ^= 1;
		assert_int_equal(places(A | B | C, LABEL_OVERWRITTEN), A);
		assert_false(label_is_target(&newest, &labels[0]));
		assert_false(label_is_proof(&newest, &group));
		assert_int_equal(label_force(&newest, &group, 0), B | C);
		read_disks(A);
		assert_int_equal(label_force(&newest, &group, 0), 0);
		disks[0][offsets[i]] ^= 1;
	}
	assert_int_equal(places(A | B | C, LABEL_COMPLETE), A | B | C);
}

static void the_backup_counts_only_beside_a_record(void **state)
{
	uint8_t backup[LABEL_BLOCK_BYTES];
	struct label *label = &labels[0];

	(void)state;
	memcpy(backup, disks[0] + LABEL_HEADER_OFFSET, sizeof(backup));
	memset(disks[0], 0, LABEL_RING_OFFSET);
	label_decode(disks[0], label);
	assert_int_equal(label->kind, LABEL_DAMAGED);
	assert_string_equal(label->header.name, "data");
	label_add_backup(disks[0], backup, label);
	assert_int_equal(label->kind, LABEL_VALID);
	assert_int_equal(label_judge(&newest, label), LABEL_OVERWRITTEN);

	/* As an older version erases a label. */
	memset(disks[0], 0, LABEL_BYTES);
	label_decode(disks[0], label);
	label_add_backup(disks[0], backup, label);
	assert_int_equal(label->kind, LABEL_NONE);
}

static void a_leg_whose_log_is_gone_yields_to_another(void **state)
{
	uint8_t log[LABEL_BLOCK_BYTES] = {0};

	(void)state;
	read_disks(A | B);
	label_make_stand_in(newest.uuid, newest.members[LEGS_LOG_PLACE].id);
	label_add_log(log, &labels[0]);
	assert_int_equal(label_find_erased_log(&newest, &group), 0);
	newest.entry.previous_id = newest.entry.layout.devices_id;
	assert_int_equal(label_find_erased_log(&newest, &group), A);
	newest.entry.log_is_old = true;
	assert_int_equal(label_find_erased_log(&newest, &group), 0);
	newest.entry.log_is_old = false;
	label_add_log(log, &labels[1]);
	assert_int_equal(label_find_erased_log(&newest, &group), 0);

	log[100] = 1;
	label_add_log(log, &labels[0]);
	assert_int_equal(label_judge(&newest, &labels[0]), LABEL_OVERWRITTEN);
	disklog_header_encode(
		&(struct disklog_header){.magic = DISKLOG_MAGIC, .version = DISKLOG_VERSION}, log);
	read_disks(A | B);
	label_make_stand_in(newest.uuid, newest.members[LEGS_LOG_PLACE].id);
	newest.entry.previous_id = newest.entry.layout.devices_id;
	label_add_log(log, &labels[0]);
	assert_int_equal(label_judge(&newest, &labels[0]), LABEL_COMPLETE);
	assert_int_equal(label_find_erased_log(&newest, &group), 0);
}

static void equally_new_records_outvote_a_wrong_size(void **state)
{
	(void)state;
	for (int wrong = 0; wrong < DISKS; wrong++) {
		read_disks(A | B | C);
		labels[wrong].record.shape.size_sectors *= 2;
		assert_true(label_find_newest(&group, NULL, &newest));
		assert_int_equal(newest.shape.size_sectors, 1 << 15);
	}
}

/* As version 0.2.0 has left the mirror. Only the first leg has a log. */
static void read_with_log_on_first_leg(uint16_t present)
{
	read_disks(present);
	newest.entry.previous_id = newest.entry.layout.devices_id;
	labels[1].has_blank_log = labels[2].has_blank_log = true;
	assert_true(label_is_log_of_one_leg(newest.members[LEGS_LOG_PLACE].id));
}

static void a_log_on_one_leg_is_converted_like_a_change_that_is_not_used_yet(void **state)
{
	struct label_record before;

	(void)state;
	assert_true(change_legs(A | B, C));
	read_with_log_on_first_leg(A | B | C);
	before = newest;
	label_convert(&newest, &group);
	assert_true(label_is_stand_in(newest.members[LEGS_LOG_PLACE].id));
	assert_true(label_record_is_newer(&newest, &before));
	assert_int_equal(newest.former_ids[0], NUMBER);
	assert_int_equal(newest.entry.configured_id, newest.shape.devices_id);
	assert_int_not_equal(newest.entry.layout.devices_id, before.entry.layout.devices_id);
	assert_int_equal(newest.entry.previous_id, before.entry.layout.devices_id);
	assert_false(legs_log_lacks_marks(&newest.entry));
	assert_true(label_is_proof(&newest, &group));
	assert_int_equal(label_find_erased_log(&newest, &group), 0);
	assert_true(write_record(&newest, A | B | C));
	assert_int_equal(places(A | B | C, LABEL_COMPLETE), A | B);
}

static void a_converted_log_that_may_lack_a_resync_is_not_trusted(void **state)
{
	(void)state;
	for (int doubt = 0; doubt < 3; doubt++) {
		read_with_log_on_first_leg(A | B | C);
		newest.entry.previous_id += doubt == 0;
		newest.entry.returning = doubt == 1;
		newest.entry.only_first_leg_valid = doubt == 2;
		label_convert(&newest, &group);
		assert_true(legs_log_lacks_marks(&newest.entry));
	}
}

static void a_leg_that_has_lost_the_only_log_is_given_up_unless_it_is_the_last(void **state)
{
	(void)state;
	read_with_log_on_first_leg(A | B);
	labels[0].has_blank_log = true;
	label_convert(&newest, &group);
	assert_int_equal(label_places(&newest, &group, LABEL_COMPLETE), B);
	read_with_log_on_first_leg(A);
	labels[0].has_blank_log = true;
	label_convert(&newest, &group);
	assert_int_equal(label_places(&newest, &group, LABEL_COMPLETE), A);
}

static void a_leg_without_records_can_be_made_the_only_one(void **state)
{
	(void)state;
	memset(disks[1] + LABEL_RING_OFFSET, 0, LABEL_RING_BYTES);
	assert_int_equal(places(A | B, LABEL_ROLLED_BACK), B);
	label_force_leg(&newest, &group, 1);
	assert_true(write_record(&newest, A | B));
	assert_int_equal(places(A | B | C, LABEL_COMPLETE), B);
	assert_true(is_proof(B));
}

/* Returns whether the copy is good for the label of the first disk, once that record's block cannot be read. */
static bool lose_block(const struct label_record *record, const uint8_t *copy)
{
	memset(disks[0] + label_record_offset(record), 0, LABEL_BLOCK_BYTES);
	label_decode(disks[0], &labels[0]);
	return label_add_copy(copy, &labels[0]);
}

static void the_copy_has_a_change_whose_blocks_are_unreadable(void **state)
{
	struct label_record first;

	(void)state;
	assert_true(change_legs(A, 0));
	first = newest;
	first.generation--;
	memcpy(snapshot, disks[0], LABEL_BYTES);
	assert_true(lose_block(&newest, snapshot + LABEL_RING_OFFSET));
	assert_true(lose_block(&first, snapshot + LABEL_RING_OFFSET));
	assert_int_equal(labels[0].record.generation, newest.generation);
	assert_int_equal(labels[0].record.entry.layout.count, 1);
}

/* Returns the state of the first disk after `late` has taken the place of a current record, in one of its rings. */
static enum label_state judge_overtaken(const struct label_record *late, bool is_in_copy)
{
	const uint8_t *spoilt = snapshot, *whole = disks[0];
	struct label label;

	memcpy(snapshot, disks[0], LABEL_BYTES);
	label_record_encode(late, snapshot + label_record_offset(late));
	label_decode(is_in_copy ? whole : spoilt, &label);
	(void)label_add_copy((is_in_copy ? spoilt : whole) + LABEL_RING_OFFSET, &label);
	assert_int_equal(label.record.generation, newest.generation);
	return label_judge(&newest, &label);
}

static void a_write_that_the_whole_ring_has_overtaken_is_no_rollback(void **state)
{
	struct label_record late;

	(void)state;
	assert_true(change_legs(A | B, 0));
	late = newest;
	for (unsigned int i = 0; i < LABEL_RING_BLOCKS / LABEL_EPOCH_BLOCKS; i++)
		assert_true(change_legs(A, 0));
	read_disks(A);
	for (late.generation = 1; late.generation <= LABEL_EPOCH_BLOCKS; late.generation++) {
		assert_int_equal(judge_overtaken(&late, false), LABEL_COMPLETE);
		assert_int_equal(judge_overtaken(&late, true), LABEL_COMPLETE);
	}
}

static void a_copy_that_an_older_version_left_behind_is_refused(void **state)
{
	(void)state;
	assert_false(lose_block(&newest, snapshot + LABEL_RING_OFFSET));
	memcpy(snapshot, disks[0], LABEL_BYTES);
	assert_true(change_legs(A, 0));
	assert_false(lose_block(&newest, snapshot + LABEL_RING_OFFSET));
}

static void an_empty_copy_does_not_vouch_for_an_unreadable_ring(void **state)
{
	(void)state;
	memset(disks[0] + LABEL_RING_OFFSET, 0, LABEL_RING_BYTES);
	assert_false(lose_block(&newest, snapshot + LABEL_RING_OFFSET));
}

static void patch(uint8_t *block, size_t at)
{
	block[at] = 1;
	bytes_store(block + 8, bytes_hash(BYTES_HASH_START, block + 16, LABEL_BLOCK_BYTES - 16), 8);
}

static void later_fields_are_skipped_and_later_features_refused(void **state)
{
	uint8_t *block;

	(void)state;
	read_disks(A);
	block = disks[0] + label_record_offset(&newest);
	patch(block, LABEL_BLOCK_BYTES - 1);
	label_decode(disks[0], &labels[0]);
	assert_int_equal(labels[0].record.generation, newest.generation);
	patch(block, 16);
	label_decode(disks[0], &labels[0]);
	assert_int_equal(labels[0].kind, LABEL_TOO_NEW);
}

static void fill(char *text, size_t size, char letter)
{
	memset(text, letter, size - 1);
}

static void the_largest_record_fits(void **state)
{
	struct label_record again;

	(void)state;
	read_disks(A);
	fill(newest.name, sizeof(newest.name), 'n');
	fill(newest.uuid, sizeof(newest.uuid), 'u');
	fill(newest.cluster, sizeof(newest.cluster), 'c');
	fill(newest.options, sizeof(newest.options), 'o');
	newest.shape.count = newest.entry.configured = LEGS_MAX;
	for (int i = 0; i < DISK_PLACES; i++)
		fill(newest.members[i].id, DISK_ID_SIZE, (char)('a' + i));
	label_record_encode(&newest, snapshot);
	assert_int_equal(label_record_decode(snapshot, &again), LABEL_VALID);
	assert_string_equal(again.options, newest.options);
	assert_false(label_set_option(&again, "a=b", true));
}

static void there_is_room_to_grow(void **state)
{
	const uint64_t sectors = UINT64_C(100) << 31;
	struct label_header header = make_header(0);

	(void)state;
	assert_int_equal(header.data_offset_bytes, 2 << 20);
	assert_int_equal(label_room_sectors(&header, 16 << 11, 1024), 14 << 11);
	assert_int_equal(label_room_sectors(&header, 2 << 11, 1024), 0);
	assert_in_range(label_room_sectors(&header, sectors, 1024) >> 30, 5, 6);
	label_lay_out(sectors, 1024, &header);
	assert_int_equal(label_room_sectors(&header, 16 * sectors, 1024),
			 16 * sectors - header.data_offset_bytes / 512);
	assert_in_range(header.data_offset_bytes >> 20, 401, 403);
}

static void unknown_options_are_preserved(void **state)
{
	struct label_record record = {.options = "a=1 read=x b=2"};

	(void)state;
	assert_false(label_has_option(&record, "read="));
	assert_true(label_set_option(&record, "a=1", false));
	assert_true(label_set_option(&record, "c=3", true));
	assert_true(label_set_option(&record, "c=3", true));
	assert_true(label_set_option(&record, "b=2", false));
	assert_string_equal(record.options, "read=x c=3");
	assert_int_equal(record.options_serial, 3);
}

/* --- verdicts --- */

static void a_dropped_leg_proves_nothing(void **state)
{
	(void)state;
	assert_true(is_proof(A | B | C));
	assert_true(change_legs(B, 0));
	assert_false(is_proof(A));
	assert_false(is_proof(A | C));
	assert_true(is_proof(B));
	assert_int_equal(places(A | B | C, LABEL_STALE), A | C);
}

static void a_leg_that_is_being_synced_may_have_gone_on_alone(void **state)
{
	(void)state;
	assert_true(change_legs(A, B));
	assert_false(is_proof(A));
	assert_true(change_legs(B, 0));
	assert_int_equal(places(A | B, LABEL_STALE), A);
}

static void a_rollback_is_noticed_after_one_stop(void **state)
{
	(void)state;
	memcpy(snapshot, disks[1], LABEL_BYTES);
	assert_true(advance(A | B | C));
	memcpy(disks[1], snapshot, LABEL_BYTES);
	assert_int_equal(places(A | B | C, LABEL_ROLLED_BACK), B);
	assert_false(is_proof(A | B | C));
	/* Nothing covers it up but the start of a copy. */
	assert_true(advance(A | B | C));
	assert_true(change_legs(A | C, 0));
	assert_int_equal(places(A | B | C, LABEL_ROLLED_BACK), B);
	assert_true(change_legs(A | C, B));
	assert_int_equal(places(A | B | C, LABEL_SYNCING), B);
}

/* The write was under way while the disk was restored. */
static void a_late_record_does_not_cover_up_a_rollback(void **state)
{
	(void)state;
	memcpy(snapshot, disks[1], LABEL_BYTES);
	assert_true(advance(A | B | C));
	for (unsigned int later = 0; later < 2 * LABEL_EPOCH_BLOCKS; later++) {
		struct label_record late;

		memcpy(disks[1], snapshot, LABEL_BYTES);
		read_disks(A | B | C);
		late = newest;
		late.generation += later;
		assert_int_equal(write_once(&late, B), B);
		assert_int_equal(places(A | B | C, LABEL_ROLLED_BACK), B);
		assert_int_equal(places(B, LABEL_ROLLED_BACK), B);
	}
}

static void a_torn_record_is_no_rollback(void **state)
{
	struct label_record next;

	(void)state;
	read_disks(A | B | C);
	next = newest;
	/* That of the record before the newest, which says that it has reached the disk. */
	next.generation += LABEL_EPOCH_BLOCKS - 1;
	writes_left = 0;
	assert_int_equal(put_record(&next, A), 0);
	assert_int_equal(places(A | B | C, LABEL_ROLLED_BACK), 0);
}

static void a_rollback_of_all_legs_is_noticed_by_a_node(void **state)
{
	struct label_record saved;

	(void)state;
	assert_true(change_legs(A, 0));
	memcpy(snapshot, disks[0], LABEL_BYTES);
	assert_true(advance(A));
	saved = newest;
	memcpy(disks[0], snapshot, LABEL_BYTES);
	assert_true(is_proof(A));
	assert_true(label_find_newest(&group, &saved, &newest));
	assert_false(label_is_proof(&newest, &group));
	assert_int_equal(label_force(&newest, &group, 0), A);
	assert_true(write_record(&newest, A));
	read_disks(A);
	assert_true(label_find_newest(&group, &saved, &newest));
	assert_true(label_is_proof(&newest, &group));
}

/* Whatever was written under its last record also went to a leg that is still complete. */
static void a_record_that_reaches_a_leg_late_is_no_divergence(void **state)
{
	struct label_record late;

	(void)state;
	assert_true(change_legs(A | B | C, 0));
	read_disks(A | B);
	late = newest;
	set_legs(&late, A | B, 0);
	assert_true(change_legs(A, 0));
	assert_true(change_legs(A, C));
	assert_true(change_legs(A | C, 0));
	(void)write_once(&late, B);
	assert_int_equal(places(A | B | C, LABEL_STALE), B);
}

static void nor_if_that_leg_was_still_being_copied_to(void **state)
{
	struct label_record late;

	(void)state;
	assert_true(change_legs(A | B, 0));
	read_disks(A | B | C);
	set_legs(&newest, A | B, C);
	late = newest;
	assert_true(write_record(&newest, A | C));
	assert_true(change_legs(A | C, 0));
	assert_true(change_legs(C, 0));
	(void)write_once(&late, B);
	assert_int_equal(places(A | B | C, LABEL_DIVERGED), 0);
}

static void legs_that_ran_apart_have_diverged(void **state)
{
	(void)state;
	assert_true(change_legs(B, 0));
	read_disks(A);
	assert_int_equal(label_force(&newest, &group, 0), A);
	assert_true(write_record(&newest, A));
	assert_true(is_proof(A));
	assert_int_equal(places(A | B | C, LABEL_DIVERGED), B);
	assert_int_equal(label_force(&newest, &group, 0), A);
	assert_true(write_record(&newest, A | B | C));
	assert_int_equal(places(A | B | C, LABEL_ROLLED_BACK), B | C);
}

/* B's last record has A in use, and A's label shows that C was copied from it afterwards. */
static void a_former_leg_shows_that_a_late_record_is_no_divergence(void **state)
{
	struct label_record late;

	(void)state;
	assert_true(change_legs(A | B | C, 0));
	read_disks(A | B);
	late = newest;
	set_legs(&late, A | B, 0);
	assert_true(change_legs(A, 0));
	assert_true(change_legs(A, C));
	assert_true(change_legs(A | C, 0));
	assert_true(change_legs(C, 0));
	(void)write_once(&late, B);
	assert_int_equal(places(B | C, LABEL_DIVERGED), B);
	assert_int_equal(places(A | B | C, LABEL_STALE), A | B);
}

static void legs_that_ran_apart_together_do_not_vouch_for_each_other(void **state)
{
	(void)state;
	assert_true(change_legs(A | B | C, 0));
	assert_true(change_legs(B | C, 0));
	assert_true(change_legs(C, 0));
	read_disks(A);
	assert_int_equal(label_force(&newest, &group, 0), A);
	assert_true(write_record(&newest, A));
	for (int i = 0; i < 2; i++)
		assert_true(change_legs(A, 0));
	assert_int_equal(places(A | B | C, LABEL_DIVERGED), B | C);
}

static void a_forced_start_spares_the_newer_leg_that_a_node_remembers(void **state)
{
	struct label_record saved;

	(void)state;
	assert_true(change_legs(B, 0));
	saved = newest;
	read_disks(A);
	assert_true(label_find_newest(&group, &saved, &newest));
	assert_int_equal(label_force(&newest, &group, 0), A);
	assert_true(write_record(&newest, A));
	assert_int_equal(places(A | B | C, LABEL_DIVERGED), B);
}

static void not_even_force_starts_from_half_a_copy(void **state)
{
	(void)state;
	assert_true(change_legs(A, B));
	read_disks(B);
	assert_int_equal(label_force(&newest, &group, 0), 0);
}

/* A node that could not save trusts only the first leg, but the second one has been complete all the time. */
static void force_prefers_a_doubted_leg_to_one_that_was_rolled_back(void **state)
{
	struct label_record saved;

	(void)state;
	assert_true(change_legs(A | B, 0));
	memcpy(snapshot, disks[0], LABEL_BYTES);
	assert_true(advance(A | B));
	saved = newest;
	saved.entry.only_first_leg_valid = true;
	memcpy(disks[0], snapshot, LABEL_BYTES);
	read_disks(A | B);
	assert_int_equal(label_force(&saved, &group, 0), B);
}

static void a_late_write_does_not_undo_a_change(void **state)
{
	struct label_record late;

	(void)state;
	read_disks(A | B | C);
	late = newest;
	assert_true(change_legs(A | B, 0));
	for (int i = 0; i < 20; i++)
		assert_int_equal(write_once(&late, A | B | C), A | B | C);
	assert_int_equal(places(A | B | C, LABEL_COMPLETE), A | B);
}

static void only_a_global_identity_tells_a_clone(void **state)
{
	struct label_header header = make_header(0);

	(void)state;
	assert_true(label_is_clone(&header, "naa.2"));
	assert_false(label_is_clone(&header, "naa.1"));
	assert_true(label_is_clone(&header, "serial.2"));
	assert_true(label_is_clone(&header, "eui.2"));
	assert_true(label_is_clone(&header, ""));
	strcpy(header.hardware_id, "serial.1");
	assert_false(label_is_clone(&header, "serial.2"));
}

/* Whichever disks are present, labels that are a proof call only legs complete that have all data. */
static void check_proofs(uint16_t have_all)
{
	read_disks(A | B | C);
	assert_true(label_is_proof(&newest, &group));
	assert_int_equal(label_places(&newest, &group, LABEL_ROLLED_BACK), 0);
	assert_int_equal(label_places(&newest, &group, LABEL_DIVERGED), 0);
	for (int present = 1; present <= (A | B | C); present++) {
		group.count = 0;
		for (int i = 0; i < DISKS; i++)
			if (present & (1 << i))
				group.labels[group.count++] = &labels[i];
		assert_true(label_find_newest(&group, NULL, &newest));
		if (label_is_proof(&newest, &group))
			assert_int_equal(label_places(&newest, &group, LABEL_COMPLETE) & ~have_all,
					 0);
	}
}

/* Legs fail, return and become complete. After a power failure the mirror starts as its labels say. */
static void the_power_may_fail_during_any_write(void **state)
{
	uint64_t seed = 1;
	uint16_t have_all = A | B | C;
	int failures = 0;

	(void)state;
	for (int round = 0; round < (unit_is_quick() ? 20 : 80); round++) {
		uint16_t complete = places(A | B | C, LABEL_COMPLETE);
		uint16_t syncing = label_places(&newest, &group, LABEL_SYNCING);
		uint16_t next;

		assert_true(advance(complete | syncing));
		have_all = complete | (syncing & (uint16_t)unit_random(&seed));
		next = have_all & (uint16_t)unit_random(&seed);
		next = next ? next : complete;
		writes_left = (int)(unit_random(&seed) % 8);
		if (change_legs(next, (A | B | C) & ~next & unit_random(&seed)))
			have_all = next;
		else
			failures++;
		writes_left = INT32_MAX;
		check_proofs(have_all);
	}
	assert_true(failures > 5);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

static void the_options_have_the_wwids_of_the_members(void **state)
{
	struct label_header first = {.id = "label.11111111111111111111111111111111",
				     .hardware_id = "naa.61"};
	struct label_header second = {.id = "label.22222222222222222222222222222222",
				      .hardware_id = "naa.62"};
	struct label_record record = {.shape.count = 2, .options = "later=word"};
	char options[LABEL_OPTIONS_SIZE];
	char wwid[DISK_ID_SIZE];

	(void)state;
	memcpy(record.members[0].id, first.id, DISK_ID_SIZE);
	memcpy(record.members[1].id, second.id, DISK_ID_SIZE);
	label_record_put_wwid(&record, &first);
	label_record_put_wwid(&record, &second);
	assert_string_equal(record.options, "later=word wwid.11111111=naa.61 wwid.22222222=naa.62");
	assert_int_equal(record.options_serial, 0);
	assert_true(label_record_get_wwid(&record, first.id, wwid));
	assert_string_equal(wwid, "naa.61");
	label_record_get_options(&record, options);
	assert_string_equal(options, "later=word");

	record.shape.count = 1;
	label_record_put_wwid(&record, &second);
	assert_false(label_record_get_wwid(&record, second.id, wwid));
	assert_true(label_record_get_wwid(&record, first.id, wwid));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_format_is_frozen),
		TEST(one_copy_of_the_header_tells_the_disk),
		TEST(a_trace_of_another_program_makes_a_leg_no_source),
		TEST(the_backup_counts_only_beside_a_record),
		TEST(a_leg_whose_log_is_gone_yields_to_another),
		TEST(equally_new_records_outvote_a_wrong_size),
		TEST(a_log_on_one_leg_is_converted_like_a_change_that_is_not_used_yet),
		TEST(a_converted_log_that_may_lack_a_resync_is_not_trusted),
		TEST(a_leg_that_has_lost_the_only_log_is_given_up_unless_it_is_the_last),
		TEST(a_leg_without_records_can_be_made_the_only_one),
		TEST(the_copy_has_a_change_whose_blocks_are_unreadable),
		TEST(a_copy_that_an_older_version_left_behind_is_refused),
		TEST(an_empty_copy_does_not_vouch_for_an_unreadable_ring),
		TEST(later_fields_are_skipped_and_later_features_refused),
		TEST(the_largest_record_fits),
		TEST(there_is_room_to_grow),
		TEST(unknown_options_are_preserved),
		TEST(the_options_have_the_wwids_of_the_members),
		TEST(a_dropped_leg_proves_nothing),
		TEST(a_leg_that_is_being_synced_may_have_gone_on_alone),
		TEST(a_rollback_is_noticed_after_one_stop),
		TEST(a_late_record_does_not_cover_up_a_rollback),
		TEST(a_torn_record_is_no_rollback),
		TEST(a_write_that_the_whole_ring_has_overtaken_is_no_rollback),
		TEST(a_rollback_of_all_legs_is_noticed_by_a_node),
		TEST(a_record_that_reaches_a_leg_late_is_no_divergence),
		TEST(nor_if_that_leg_was_still_being_copied_to),
		TEST(legs_that_ran_apart_have_diverged),
		TEST(a_former_leg_shows_that_a_late_record_is_no_divergence),
		TEST(legs_that_ran_apart_together_do_not_vouch_for_each_other),
		TEST(a_forced_start_spares_the_newer_leg_that_a_node_remembers),
		TEST(not_even_force_starts_from_half_a_copy),
		TEST(force_prefers_a_doubted_leg_to_one_that_was_rolled_back),
		TEST(a_late_write_does_not_undo_a_change),
		TEST(only_a_global_identity_tells_a_clone),
		TEST(the_power_may_fail_during_any_write),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
