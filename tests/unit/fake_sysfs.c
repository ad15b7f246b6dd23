/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/fake_sysfs.h"

const struct disk_roots FAKE_ROOTS = {.sysfs = "sys", .udev = "udev"};

static char top[32];

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *where)
{
	(void)status;
	(void)type;
	(void)where;
	return remove(path);
}

static int remove_tree(const char *path)
{
	return nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

int fake_sysfs_make(void **state)
{
	(void)state;
	(void)snprintf(top, sizeof(top), "/tmp/clogd-sysfs.XXXXXX");
	return mkdtemp(top) ? chdir(top) : -1;
}

int fake_sysfs_remove(void **state)
{
	(void)state;
	return chdir("/") || remove_tree(top);
}

void fake_sysfs_write(const char *path, const char *text)
{
	char directory[PATH_MAX];
	FILE *file;

	for (const char *at = path; (at = strchr(at, '/')); at++) {
		(void)snprintf(directory, sizeof(directory), "%.*s", (int)(at - path), path);
		(void)mkdir(directory, 0700);
	}
	file = fopen(path, "we");
	assert_non_null(file);
	assert_true(fprintf(file, "%s\n", text) >= 0);
	assert_int_equal(fclose(file), 0);
}

static void write_attribute(const char *number, const char *name, const char *text)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "sys/%s/%s", number, name);
	fake_sysfs_write(path, text);
}

void fake_sysfs_unplug(const char *number)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "sys/%s", number);
	(void)remove_tree(path);
}

static void plug(const char *number)
{
	static unsigned sequence;
	char text[16];

	fake_sysfs_unplug(number);
	(void)snprintf(text, sizeof(text), "%u", ++sequence);
	write_attribute(number, "diskseq", text);
	write_attribute(number, "dev", number);
	write_attribute(number, "size", "2048");
}

void fake_sysfs_disk(const char *number, const char *wwid)
{
	plug(number);
	write_attribute(number, "device/wwid", wwid);
}

void fake_sysfs_map(const char *number, const char *name, const char *uuid)
{
	plug(number);
	write_attribute(number, "dm/name", name);
	write_attribute(number, "dm/uuid", uuid);
}
