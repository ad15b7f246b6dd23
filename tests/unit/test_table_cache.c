/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What helper processes leave to each other. Built with the working directory for PROCESS_RUN_DIR. */
#include "tests/unit/unit.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/shared/files/change_note.h"
#include "daemons/shared/tables/table_cache.h"

#define UUID   "LVM-log"
#define STORES 2000

static int enter_new_directory(void **state)
{
	char *path = strdup("/tmp/clogd-legs-kept.XXXXXX");

	*state = path;
	return path && mkdtemp(path) ? chdir(path) : -1;
}

static int remove_directory(void **state)
{
	DIR *directory = opendir("legs");
	const struct dirent *entry;

	assert_non_null(directory);
	while ((entry = readdir(directory)))
		(void)unlinkat(dirfd(directory), entry->d_name, 0);
	assert_int_equal(closedir(directory), 0);
	assert_int_equal(rmdir("legs"), 0);
	assert_int_equal(rmdir(*state), 0);
	free(*state);
	return 0;
}

/* One helper looks at the legs while another one changes them. */
static void the_disks_never_take_the_place_of_the_table(void **state)
{
	const struct dm_table table = {.length_sectors = 1024, .parameters = "userspace"};
	const struct leg_disk disk = {.device = "8:16"};
	unsigned int wrong = 0;
	pid_t parent = getpid();
	pid_t other;

	(void)state;
	other = fork();
	assert_true(other >= 0);
	if (other == 0) {
		while (getppid() == parent)
			table_cache_store_disks(UUID, &disk, 1);
		_exit(0);
	}
	for (int i = 0; i < STORES; i++) {
		struct dm_table kept;

		table_cache_store(UUID, &table);
		wrong += table_cache_load(UUID, &kept) < 0 ||
			 strcmp(kept.parameters, table.parameters) != 0;
	}
	assert_int_equal(kill(other, SIGKILL), 0);
	assert_int_equal(waitpid(other, NULL, 0), other);
	assert_int_equal(wrong, 0);
}

static void a_change_is_noted_with_its_length(void **state)
{
	(void)state;
	change_note_begin(UUID, 1ULL << 40);
	assert_true(change_note_exists(UUID) && change_note_any());
	assert_int_equal(change_note_sectors(UUID), 1ULL << 40);
	change_note_end(UUID);
	assert_false(change_note_exists(UUID) || change_note_any());
	assert_int_equal(change_note_sectors(UUID), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_disks_never_take_the_place_of_the_table,
						enter_new_directory, remove_directory),
		cmocka_unit_test_setup_teardown(a_change_is_noted_with_its_length,
						enter_new_directory, remove_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
