/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is known of legs is saved beside the loop, in order, and before a mirror changes. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "daemons/clogd/store/leg_saves.h"
#include "daemons/shared/files/atomic_file.h"

#define UUID    "LVM-saved"
#define INDEX   "records.index"
#define WAIT_MS 60000

struct place {
	char directory[32];
	char unsaved[48];
	struct workers *workers;
	struct leg_saves *saves;
};

static int make_place(void **state)
{
	static struct place place;

	place = (struct place){.directory = "/tmp/clogd-saves.XXXXXX"};
	assert_non_null(mkdtemp(place.directory));
	assert_int_equal(setenv("STATE_DIRECTORY", place.directory, 1), 0);
	place.workers = workers_new();
	(void)snprintf(place.unsaved, sizeof(place.unsaved), "%s/unsaved", place.directory);
	place.saves = leg_saves_new(place.workers, place.unsaved);
	*state = &place;
	return 0;
}

static int remove_place(void **state)
{
	struct place *place = *state;
	char legs[sizeof(place->unsaved) + 8];

	workers_free(place->workers);
	leg_saves_free(place->saves);
	(void)snprintf(legs, sizeof(legs), "%s/legs", place->directory);
	(void)rmdir(legs);
	(void)snprintf(legs, sizeof(legs), "%s/legs", place->unsaved);
	(void)rmdir(legs);
	(void)rmdir(place->unsaved);
	return rmdir(place->directory);
}

static void dispatch(struct place *place)
{
	struct pollfd ready = {.fd = workers_descriptor(place->workers), .events = POLLIN};

	assert_int_equal(poll(&ready, 1, WAIT_MS), 1);
	workers_dispatch(place->workers);
}

static void save_all(struct place *place)
{
	while (leg_saves_are_pending(place->saves))
		dispatch(place);
}

static void save(struct place *place, enum saved_kind what, const char *text)
{
	leg_saves_add(place->saves, what, what == SAVED_WITNESS ? LEGS_FILE_NODE : UUID, text,
		      strlen(text));
	save_all(place);
}

static void take(void *context, const char *uuid, const void *bytes, size_t size)
{
	assert_string_equal(uuid, UUID);
	assert_int_equal(size, 1);
	*(char *)context = *(const char *)bytes;
}

static char saved(void)
{
	char found = '-';

	legs_file_load(SAVED_LEGS, &found, take);
	return found;
}

static void the_last_one_stays(void **state)
{
	struct place *place = *state;

	assert_int_equal(saved(), '-');
	for (const char *at = "abcdefgh"; *at; at++)
		leg_saves_add(place->saves, SAVED_LEGS, UUID, at, 1);
	save_all(place);
	assert_int_equal(saved(), 'h');
	save(place, SAVED_LEGS, "");
	assert_int_equal(saved(), '-');
}

struct change {
	struct leg_saves *saves;
	char found; /* what was saved when it could begin */
	int save_error;
	bool done;
};

static void begin_change(void *context)
{
	struct change *change = context;

	change->found = saved();
	change->save_error = leg_saves_error(change->saves, UUID);
	change->done = true;
}

static void a_change_comes_after_what_is_to_be_saved(void **state)
{
	struct place *place = *state;

	for (int pending = 0; pending < 2; pending++) {
		struct change change = {.saves = place->saves};

		if (pending)
			for (const char *at = "abcdefgh"; *at; at++)
				leg_saves_add(place->saves, SAVED_LEGS, UUID, at, 1);
		leg_saves_await(place->saves, UUID, begin_change, &change);
		while (!change.done)
			dispatch(place);
		assert_int_equal(change.found, pending ? 'h' : '-');
	}
	save(place, SAVED_LEGS, "");
}

static void a_change_waits_for_no_other_mirror_and_no_status(void **state)
{
	struct place *place = *state;
	struct change change = {.saves = place->saves};

	leg_saves_add(place->saves, SAVED_LEGS, "another", "", 0);
	leg_saves_add(place->saves, SAVED_OUTAGES, UUID, "", 0);
	leg_saves_await(place->saves, UUID, begin_change, &change);
	assert_true(change.done);
	assert_true(leg_saves_hold_up(place->saves, "another"));
	save_all(place);
	assert_false(leg_saves_hold_up(place->saves, "another"));
}

/* As a full file system: files can be made, but not written. */
static void set_full(bool is_full)
{
	struct rlimit limit;

	(void)signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
	limit.rlim_cur = is_full ? 0 : limit.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void a_failed_save_is_told_to_the_change_and_repeated(void **state)
{
	struct place *place = *state;
	struct change change = {.saves = place->saves};

	set_full(true);
	leg_saves_add(place->saves, SAVED_LEGS, UUID, "a", 1);
	leg_saves_add(place->saves, SAVED_LEGS, UUID, "b", 1);
	leg_saves_await(place->saves, UUID, begin_change, &change);
	while (!change.done)
		dispatch(place);
	set_full(false);
	assert_int_equal(change.save_error, -EFBIG);
	assert_int_equal(leg_saves_error(place->saves, "another"), 0);
	leg_saves_retry(place->saves);
	save_all(place);
	assert_int_equal(leg_saves_error(place->saves, UUID), 0);
	assert_int_equal(saved(), 'b');
	save(place, SAVED_LEGS, "");
}

static bool take_letter(void *context, const struct saved *saved)
{
	if (saved->size == 1)
		take(context, saved->uuid, saved->bytes, saved->size);
	return saved->size == 1;
}

static char recalled(struct place *place)
{
	char found = '-';

	leg_saves_free(place->saves);
	place->saves = leg_saves_new(place->workers, place->unsaved);
	leg_saves_load_index(place->saves);
	leg_saves_recall(place->saves, SAVED_LEGS, &found, take_letter);
	save_all(place);
	return found;
}

static void the_next_daemon_gets_what_was_not_saved(void **state)
{
	struct place *place = *state;

	save(place, SAVED_LEGS, "a");
	assert_int_equal(setenv("STATE_DIRECTORY", "/dev/null", 1), 0);
	save(place, SAVED_LEGS, "b");
	assert_int_equal(recalled(place), 'b');
	assert_int_equal(leg_saves_error(place->saves, UUID), -ENOTDIR);

	assert_int_equal(setenv("STATE_DIRECTORY", place->directory, 1), 0);
	assert_int_equal(saved(), 'a');
	assert_int_equal(recalled(place), 'b');
	assert_int_equal(saved(), 'b');
	save(place, SAVED_LEGS, "");
	assert_int_equal(recalled(place), '-');
}

static void copy_text(void *context, const char *uuid, const void *bytes, size_t size)
{
	(void)uuid;
	memcpy(context, bytes, size);
}

static void assert_witness(const char *expected)
{
	char text[16] = "";

	legs_file_load(SAVED_WITNESS, text, copy_text);
	assert_string_equal(text, expected);
}

static void check_unsaved(struct place *place, enum saved_kind what)
{
	save(place, SAVED_WITNESS, "older");
	set_full(true);
	save(place, what, "a");
	set_full(false);
	assert_witness("o");
	save(place, SAVED_WITNESS, "newer");
	assert_witness("o");
	leg_saves_retry(place->saves);
	save_all(place);
	assert_witness("newer");
	leg_saves_add(place->saves, what, UUID, NULL, 0);
	save(place, SAVED_WITNESS, "");
}

static void the_witness_file_is_void_while_a_record_is_unsaved(void **state)
{
	check_unsaved(*state, SAVED_LEGS);
	check_unsaved(*state, SAVED_DISK_SET);
	check_unsaved(*state, SAVED_GENERATIONS);
}

static bool take_witness(void *context, const struct saved *saved)
{
	assert_null(saved->uuid);
	copy_text(context, LEGS_FILE_NODE, saved->bytes, saved->size);
	return true;
}

/* Without `contents` it deletes the file. */
static void overwrite(const char *name, const char *contents, size_t size)
{
	char path[PATH_MAX];

	assert_int_equal(legs_file_path(name, path), 0);
	assert_int_equal(contents ? atomic_file_write(path, contents, size, 0) : unlink(path), 0);
}

/* Whether the next daemon gets the witness file, if this one saves it now. */
static bool restarts_as_witness(struct place *place)
{
	char witness[2] = "-";

	save(place, SAVED_WITNESS, "w");
	(void)recalled(place);
	leg_saves_recall(place->saves, SAVED_WITNESS, witness, take_witness);
	save_all(place);
	assert_witness(witness);
	save(place, SAVED_WITNESS, "");
	return *witness == 'w';
}

/* The same if a record's file has these contents. */
static bool stays_witness(struct place *place, const char *contents, size_t size)
{
	char name[LEGS_FILE_NAME_SIZE];
	bool is_witness;

	legs_file_name(SAVED_LEGS, UUID, name);
	overwrite(name, contents, size);
	is_witness = restarts_as_witness(place);
	save(place, SAVED_LEGS, "");
	return is_witness;
}

static void a_deleted_record_makes_the_witness_file_void_once(void **state)
{
	const enum saved_kind records[] = {SAVED_LEGS, SAVED_DISK_SET, SAVED_GENERATIONS};

	for (size_t i = 0; i < sizeof(records) / sizeof(*records); i++) {
		save(*state, records[i], "a");
		assert_int_equal(legs_file_store(records[i], UUID, NULL, 0), 0);
		assert_false(restarts_as_witness(*state));
		assert_true(restarts_as_witness(*state));
	}
}

static void a_record_that_the_daemon_has_removed_is_not_missed(void **state)
{
	save(*state, SAVED_LEGS, "a");
	assert_true(restarts_as_witness(*state));
	save(*state, SAVED_LEGS, "");
	assert_true(restarts_as_witness(*state));
}

static void records_of_an_older_daemon_are_indexed(void **state)
{
	assert_int_equal(legs_file_store(SAVED_LEGS, UUID, "a", 1), 0);
	assert_int_equal(legs_file_store(SAVED_WITNESS, LEGS_FILE_NODE, "older", 5), 0);
	assert_int_equal(recalled(*state), 'a');
	assert_witness("older");
	overwrite(INDEX, NULL, 0);
	assert_true(restarts_as_witness(*state));
	assert_false(stays_witness(*state, NULL, 0));
}

static void emptying_the_directory_under_the_daemon_is_noticed(void **state)
{
	save(*state, SAVED_LEGS, "a");
	overwrite(INDEX, NULL, 0);
	assert_false(stays_witness(*state, NULL, 0));
}

static void a_damaged_index_makes_the_witness_file_void_once(void **state)
{
	for (size_t size = 0; size <= 4; size++) {
		overwrite(INDEX, "ab\0\n", size);
		assert_false(restarts_as_witness(*state));
		assert_true(restarts_as_witness(*state));
	}
}

static void a_loss_is_recorded_on_a_full_file_system(void **state)
{
	save(*state, SAVED_WITNESS, "witness");
	save(*state, SAVED_LEGS, "a");
	assert_int_equal(legs_file_store(SAVED_LEGS, UUID, NULL, 0), 0);
	set_full(true);
	(void)recalled(*state);
	set_full(false);
	assert_witness("w");
	save(*state, SAVED_WITNESS, "");
}

static void a_damaged_record_makes_the_witness_file_void(void **state)
{
	assert_true(stays_witness(*state, UUID "\0a", sizeof(UUID) + 1));
	assert_false(stays_witness(*state, UUID "\0ab", sizeof(UUID) + 2));
	assert_false(stays_witness(*state, UUID, sizeof(UUID)));
	assert_false(stays_witness(*state, "other\0a", 7));
	assert_false(stays_witness(*state, "\0\0\0", 4));
	assert_false(stays_witness(*state, "", 0));
}

/* As a bad disk does it: the file stays the same, and so does its length. */
static void alter_last_byte(enum saved_kind what, const char *uuid, char byte)
{
	char name[LEGS_FILE_NAME_SIZE];
	char path[PATH_MAX];
	int descriptor;

	legs_file_name(what, uuid, name);
	assert_int_equal(legs_file_path(name, path), 0);
	descriptor = open(path, O_WRONLY);
	assert_int_equal(pwrite(descriptor, &byte, 1, lseek(descriptor, -1, SEEK_END)), 1);
	close(descriptor);
}

static void need_attributes(const struct place *place)
{
	if (setxattr(place->directory, "user.test", "", 0, 0) < 0 && errno == ENOTSUP)
		skip();
}

static void a_record_that_is_altered_but_well_formed_is_not_believed(void **state)
{
	need_attributes(*state);
	save(*state, SAVED_LEGS, "a");
	alter_last_byte(SAVED_LEGS, UUID, 'b');
	assert_int_not_equal(recalled(*state), 'b');
	assert_false(restarts_as_witness(*state));
	save(*state, SAVED_LEGS, "a");
	assert_true(restarts_as_witness(*state));
	save(*state, SAVED_LEGS, "");
}

/* It writes another file without the attribute, and renames that. */
static void a_record_that_an_older_daemon_has_replaced_is_believed(void **state)
{
	char name[LEGS_FILE_NAME_SIZE];
	char path[PATH_MAX];
	char temporary[PATH_MAX];
	FILE *file;

	save(*state, SAVED_LEGS, "a");
	legs_file_name(SAVED_LEGS, UUID, name);
	assert_int_equal(legs_file_path(name, path) || legs_file_path("new", temporary), 0);
	file = fopen(temporary, "we");
	assert_non_null(file);
	assert_int_equal(fwrite(UUID "\0b", sizeof(UUID) + 1, 1, file), 1);
	assert_int_equal(fclose(file) || rename(temporary, path), 0);
	assert_int_equal(recalled(*state), 'b');
	assert_true(restarts_as_witness(*state));
	save(*state, SAVED_LEGS, "");
}

static void a_failed_save_is_retried_until_it_succeeds(void **state)
{
	struct place *place = *state;
	uint64_t due_ms;

	set_full(true);
	save(place, SAVED_LEGS, "a");
	due_ms = leg_saves_follow(place->saves, 1);
	save_all(place);
	set_full(false);
	assert_int_equal(leg_saves_follow(place->saves, due_ms - 1), due_ms);
	assert_false(leg_saves_are_pending(place->saves));
	(void)leg_saves_follow(place->saves, due_ms);
	save_all(place);
	assert_int_equal(leg_saves_error(place->saves, UUID), 0);
	assert_int_equal(leg_saves_follow(place->saves, due_ms), UINT64_MAX);
	save(place, SAVED_LEGS, "");
}

static void the_first_leg_and_a_log_in_memory_have_to_be_saved(void **state)
{
	const struct legs_layout first = {.devices_id = 7, .count = 1, .complete = 1};
	struct legs_entry entry = {.configured_id = 5, .configured = 2, .layout = first};
	struct legs_layout in_memory = first;
	struct bytes_buffer buffer = {0};

	(void)state;
	in_memory.log_in_memory = true;
	entry.layout.places[0] = 1;
	assert_true(leg_saves_suffice(UUID, 5, &first));
	assert_false(leg_saves_suffice(UUID, 5, &in_memory));
	assert_false(leg_saves_suffice(UUID, 5, &entry.layout));
	legs_entry_encode(&entry, &buffer);
	assert_int_equal(legs_file_store(SAVED_LEGS, UUID, buffer.data, buffer.size), 0);
	assert_true(leg_saves_suffice(UUID, 5, &entry.layout));
	assert_false(leg_saves_suffice(UUID, 5, &first));
	assert_false(leg_saves_suffice(UUID, 6, &entry.layout));
	assert_false(leg_saves_suffice(UUID, 6, &first));
	assert_int_equal(legs_file_store(SAVED_LEGS, UUID, NULL, 0), 0);
	bytes_free(&buffer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_last_one_stays, make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_change_comes_after_what_is_to_be_saved,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_change_waits_for_no_other_mirror_and_no_status,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(the_first_leg_and_a_log_in_memory_have_to_be_saved,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(the_witness_file_is_void_while_a_record_is_unsaved,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_failed_save_is_retried_until_it_succeeds,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(the_next_daemon_gets_what_was_not_saved, make_place,
						remove_place),
		cmocka_unit_test_setup_teardown(a_failed_save_is_told_to_the_change_and_repeated,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_damaged_record_makes_the_witness_file_void,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(
			a_record_that_is_altered_but_well_formed_is_not_believed, make_place,
			remove_place),
		cmocka_unit_test_setup_teardown(
			a_record_that_an_older_daemon_has_replaced_is_believed, make_place,
			remove_place),
		cmocka_unit_test_setup_teardown(a_deleted_record_makes_the_witness_file_void_once,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_record_that_the_daemon_has_removed_is_not_missed,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(records_of_an_older_daemon_are_indexed, make_place,
						remove_place),
		cmocka_unit_test_setup_teardown(emptying_the_directory_under_the_daemon_is_noticed,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_damaged_index_makes_the_witness_file_void_once,
						make_place, remove_place),
		cmocka_unit_test_setup_teardown(a_loss_is_recorded_on_a_full_file_system,
						make_place, remove_place),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
