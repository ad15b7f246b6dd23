/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/leg_name.h"

#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disk_id.h"
#include "daemons/shared/disk_name.h"
#include "daemons/shared/sysfs.h"

#define SYSFS_BLOCK "/sys/dev/block/"
#define LINE_SIZE   160
#define LIST_SIZE   1024

/* A name without a slash is never taken from the current directory. */
static bool find_device(const char *word, dev_t *device)
{
	static const char *const directories[] = {"/dev/", "/dev/mapper/"};
	unsigned int major_number;
	unsigned int minor_number;
	struct stat status;
	char path[PATH_MAX];
	bool found;

	if (device_node_parse(word, &major_number, &minor_number)) {
		*device = makedev(major_number, minor_number);
		return *device != 0; /* 0:0 stands for a spare that is missing */
	}
	found = strchr(word, '/') && stat(word, &status) == 0;
	for (size_t i = 0; !found && i < sizeof(directories) / sizeof(directories[0]); i++) {
		(void)snprintf(path, sizeof(path), "%s%s", directories[i], word);
		found = stat(path, &status) == 0;
	}
	if (!found || !S_ISBLK(status.st_mode))
		return false;
	*device = status.st_rdev;
	return true;
}

static bool is_device(const char *name, dev_t device)
{
	dev_t named;

	return find_device(name, &named) && named == device;
}

/* `name` is a device of the mirror's table. */
static bool is_path_of(const char *name, dev_t path)
{
	char folder[PATH_MAX];
	char line[LINE_SIZE];
	bool found = false;
	glob_t slaves;

	(void)snprintf(folder, sizeof(folder), SYSFS_BLOCK "%s", name);
	if (!sysfs_read_line(folder, "dm/uuid", line, sizeof(line)) || !disk_id_is_multipath(line))
		return false;
	text_append(folder, sizeof(folder), "/slaves/*");
	if (glob(folder, 0, NULL, &slaves))
		return false;
	for (size_t i = 0; i < slaves.gl_pathc && !found; i++)
		found = sysfs_read_line(slaves.gl_pathv[i], "dev", line, sizeof(line)) &&
			is_device(line, path);
	globfree(&slaves);
	return found;
}

/* The places whose disk has this name. A name that leads to no device counts if the administrator gave it. */
static uint16_t find_places(const struct disk_devices *disks, const struct disk_paths *paths,
			    const char *word)
{
	uint16_t present = 0;
	uint16_t absent = 0;
	dev_t device = 0;
	bool exists = find_device(word, &device);

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *number = disks->numbers[place];

		if (*number && exists && (is_device(number, device) || is_path_of(number, device)))
			present |= (uint16_t)(1U << place);
		else if (*word && (!*number || !exists) && strcmp(paths->paths[place], word) == 0)
			absent |= (uint16_t)(1U << place);
	}
	return present ? present : absent;
}

static int refuse_word(const struct command *command, const char *word)
{
	return command_fail(command,
			    "'%s' is neither a block device nor the number of a leg: the first in "
			    "the table is 1",
			    word);
}

static int refuse_disk(const struct command *command, const struct defined_mirror *mirror,
		       const char *word, bool is_ambiguous)
{
	char list[LIST_SIZE] = "";
	char name[DISK_NAME_SIZE];

	for (uint8_t place = 0; place < mirror->shape.count; place++) {
		disk_name(&DISK_ROOTS, mirror->disks.numbers[place], name);
		text_append(list, sizeof(list), "%s%d (%s)", place ? ", " : "", place + 1,
			    *name ? name : "absent");
	}
	return command_fail_to(command, "%s %s of %s; its legs are %s", word,
			       is_ambiguous ? "holds more than one part" : "is not a leg",
			       mirror->log->title, list);
}

bool leg_name_parse(const char *word, uint32_t *number)
{
	*number = LEG_NAME_LOG;
	return strcmp(word, "log") == 0 || text_parse_id(word, number);
}

static uint16_t find_present(const struct defined_mirror *mirror, const char *word)
{
	int identified = disk_set_place_of(&mirror->set, word);

	return identified >= 0 ? (uint16_t)(1U << identified)
			       : find_places(&mirror->disks, &mirror->paths, word);
}

int leg_name_place(const struct defined_mirror *mirror, const char *word)
{
	uint16_t places = find_present(mirror, word);
	uint32_t number;

	if (!leg_name_parse(word, &number))
		return __builtin_popcount(places) == 1 ? __builtin_ctz(places) : -1;
	if (number == LEG_NAME_LOG)
		return LEGS_LOG_PLACE;
	return number <= mirror->shape.count ? (int)number - 1 : -1;
}

int leg_name_resolve(const struct command *command, const struct defined_mirror *mirror,
		     const char *word, uint32_t *number)
{
	uint16_t places = find_present(mirror, word);
	dev_t device;

	if (leg_name_parse(word, number))
		return 0;
	if (__builtin_popcount(places) != 1)
		return places || find_device(word, &device)
			       ? refuse_disk(command, mirror, word, places)
			       : refuse_word(command, word);
	*number = places == LEGS_LOG_BIT ? LEG_NAME_LOG : (uint32_t)__builtin_ctz(places) + 1;
	return 0;
}

int leg_name_find(const struct command *command, const char *log, const char *word,
		  uint32_t *number)
{
	struct defined_mirror mirror;
	dev_t device;
	int failed;

	if (leg_name_parse(word, number))
		return 0;
	failed = defined_mirror_ask(command, log, &mirror);
	if (failed)
		return failed;
	if (defined_mirror_read(&mirror) == 0)
		failed = leg_name_resolve(command, &mirror, word, number);
	else if (!find_device(word, &device))
		failed = refuse_word(command, word);
	else
		failed = command_fail_to(command,
					 "cannot read the table of %s, which needs root and the "
					 "mirror active on this node: name the leg by its number",
					 mirror.log->title);
	defined_mirror_free(&mirror);
	return failed;
}

bool leg_name_has_left(const struct defined_mirror *mirror, const char *word)
{
	struct disk_devices disks;
	struct disk_paths paths;
	uint32_t number;
	uint16_t places;

	if (leg_name_parse(word, &number))
		return number <= LEGS_MAX &&
		       defined_mirror_lost(mirror, number == LEG_NAME_LOG ? LEGS_LOG_PLACE
									  : (uint8_t)(number - 1));
	defined_mirror_former(mirror, &disks, &paths);
	places = find_places(&disks, &paths, word);
	return places && defined_mirror_lost(mirror, (uint8_t)__builtin_ctz(places));
}
