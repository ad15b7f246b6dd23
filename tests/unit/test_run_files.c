/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files that cannot be written for a while. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/store/run_files.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

static bool is_full;
static char written[256];
static int reports;

static int write_text(const char *kind, const char *uuid, const void *bytes, size_t size)
{
	if (is_full)
		return -ENOSPC;
	text_append(written, sizeof(written), "[%s %s %.*s]", kind, uuid, (int)size,
		    (const char *)bytes);
	return 0;
}

int label_file_publish_entry(const char *uuid, const void *bytes, size_t size)
{
	return write_text("legs", uuid, bytes, size);
}

int disk_set_file_publish(const char *uuid, const void *bytes, size_t size)
{
	return write_text("disks", uuid, bytes, size);
}

int run_state_write(const struct saved *saved)
{
	char digit = (char)('0' + saved->numbers[saved->count - 1]);

	return write_text("state", saved->uuid ? saved->uuid : "node", &digit, 1);
}

void run_state_report(const struct saved *saved, int error)
{
	(void)saved;
	assert_int_equal(error, -ENOSPC);
	reports++;
}

/* The arguments are gone when the write is repeated. */
static void store(struct run_files *files, enum saved_kind kind, const char *uuid, char letter)
{
	char name[8] = "";

	text_append(name, sizeof(name), "%s", uuid);
	run_files_store(files, &(struct saved){kind, name, .bytes = &letter, .size = 1});
	memset(name, '?', sizeof(name) - 1);
}

static void store_nodes(struct run_files *files, uint32_t last)
{
	run_files_store(files, &(struct saved){SAVED_KNOWN_NODES, .numbers = (uint32_t[]){1, last},
					       .count = 2});
}

static void the_latest_of_each_file_is_written_when_there_is_room(void **state)
{
	struct run_files files = {0};

	(void)state;
	*written = '\0';
	is_full = true;
	store(&files, SAVED_LEGS, "a", '1');
	store(&files, SAVED_DISK_SET, "a", '2');
	store(&files, SAVED_LEGS, "b", '3');
	store(&files, SAVED_LEGS, "a", '4');
	store_nodes(&files, 5);
	store_nodes(&files, 6);
	assert_int_equal(run_files_follow(&files, 100), 100 + RUN_FILES_RETRY_MS);
	assert_int_equal(reports, 1);
	is_full = false;
	assert_int_equal(run_files_follow(&files, 101), 100 + RUN_FILES_RETRY_MS);
	assert_string_equal(written, "");
	assert_int_equal(run_files_follow(&files, 100 + RUN_FILES_RETRY_MS), UINT64_MAX);
	assert_string_equal(written, "[legs a 4][disks a 2][legs b 3][state node 6]");
}

static void a_write_that_works_is_not_undone_by_an_earlier_one(void **state)
{
	struct run_files files = {0};

	(void)state;
	*written = '\0';
	is_full = true;
	store(&files, SAVED_LEGS, "a", '1');
	is_full = false;
	store(&files, SAVED_LEGS, "a", '2');
	assert_int_equal(run_files_follow(&files, RUN_FILES_RETRY_MS), UINT64_MAX);
	assert_string_equal(written, "[legs a 2]");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_latest_of_each_file_is_written_when_there_is_room),
		cmocka_unit_test(a_write_that_works_is_not_undone_by_an_earlier_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
