/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/leg_name.h"

#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_disk.h"
#include "daemons/shared/sysfs.h"

#define SYSFS_BLOCK "/sys/dev/block/"
#define LINE_SIZE   160
#define LIST_SIZE   2048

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

/* --- disks that the mirror's devices do not lead to --- */

static struct seen_disk find_seen(const struct defined_mirror *mirror, uint8_t place)
{
	const char *id = disk_set_id_at(&mirror->set, place, LABEL_ID_PREFIX);
	struct label_record record;

	return disk_set_file_find_seen(mirror->uuid,
				       label_file_load(mirror->uuid, &record) ? &record : NULL, id);
}

/* What a word stands for on this node. */
struct named {
	const char *word;
	char number[DISK_NUMBER_SIZE]; /* "": no device */
	char path[DISK_NAME_SIZE];
	char identity[DISK_ID_SIZE];
};

static struct named look_up(const char *word)
{
	struct named named = {.word = word};
	struct leg_disk disk;
	dev_t device;

	if (!find_device(word, &device))
		return named;
	(void)snprintf(named.number, sizeof(named.number), "%u:%u", major(device), minor(device));
	disk_name(&DISK_ROOTS, named.number, named.path);
	leg_disk_identify(LEG_DISK_SYSFS, named.number, &disk);
	memcpy(named.identity, disk.identity, DISK_ID_SIZE);
	return named;
}

static bool has_wwid(const struct named *named, const char *wwid)
{
	return *named->number ? *wwid && strcmp(named->identity, wwid) == 0
			      : disk_id_is_named(wwid, named->word);
}

static bool had_path(const struct named *named, const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash && (strcmp(named->word, path) == 0 || strcmp(named->path, path) == 0 ||
			 (!*named->number && strcmp(named->word, slash + 1) == 0));
}

/* The name of a disk that is gone may be another one's now. Only a device that cannot be told from it counts by its name. */
static bool is_disk(const struct named *named, const struct seen_disk *seen, bool is_absent)
{
	struct label_disk disk = {0};

	if (has_wwid(named, seen->wwid))
		return true;
	if (!is_absent || (*named->identity && *seen->wwid))
		return false;
	if (*named->number && label_is_id(seen->id)) {
		memcpy(disk.number, named->number, DISK_NUMBER_SIZE);
		label_disk_read(&disk, 1, LABEL_DISK_HURRIED_MS);
		if (!disk.error)
			return label_disk_is(&disk, seen->id) && !label_disk_is_clone(&disk);
	}
	return had_path(named, seen->path);
}

static uint16_t find_known(const struct defined_mirror *mirror, const char *word)
{
	const struct named named = look_up(word);
	int identified = disk_set_place_of(&mirror->set, named.identity);
	uint16_t places = 0;

	if (*named.identity && identified >= 0)
		return PLACE_BIT(identified);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct seen_disk seen;

		/* A log area has the names of its leg. */
		if (!(mirror_shape_places(&mirror->shape) & PLACE_BIT(place)) ||
		    (place == LEGS_LOG_PLACE &&
		     label_is_id(disk_set_id_at(&mirror->set, place, LABEL_ID_PREFIX))))
			continue;
		seen = find_seen(mirror, place);
		if (is_disk(&named, &seen, !*mirror->disks.numbers[place]))
			places |= PLACE_BIT(place);
	}
	return places;
}

/* --- names --- */

struct disk_text leg_name_text(const struct defined_mirror *mirror, uint8_t place)
{
	const struct seen_disk seen = find_seen(mirror, place);
	char path[DISK_NAME_SIZE];

	disk_name(&DISK_ROOTS, mirror->disks.numbers[place], path);
	if (!*path && !*seen.wwid && !*seen.path)
		return (struct disk_text){"an absent disk"};
	return disk_name_text(path, seen.wwid, seen.path);
}

const char *leg_name_new_disk(const char *word, char path[DISK_NAME_SIZE])
{
	char number[DISK_NUMBER_SIZE];

	if (disk_scan_resolve(word, number) || !disk_scan_find_wwid(&DISK_ROOTS, word, number))
		return word;
	disk_name(&DISK_ROOTS, number, path);
	return path;
}

static void list_legs(const struct defined_mirror *mirror, char list[LIST_SIZE])
{
	*list = '\0';
	for (uint8_t place = 0; place < mirror->shape.count; place++)
		text_append(list, LIST_SIZE, "%s%d (%s)", place ? ", " : "", place + 1,
			    leg_name_text(mirror, place).text);
}

static int refuse_word(const struct command *command, const struct defined_mirror *mirror,
		       const char *word)
{
	char list[LIST_SIZE];

	list_legs(mirror, list);
	return command_fail(command, "'%s' is neither a block device nor the number of a leg: %s%s",
			    word, *list ? "the legs are " : "the first in the table is 1", list);
}

static int refuse_disk(const struct command *command, const struct defined_mirror *mirror,
		       const char *word, bool is_ambiguous)
{
	char list[LIST_SIZE];

	list_legs(mirror, list);
	return command_fail_to(command, "%s %s of %s; its legs are %s", word,
			       is_ambiguous ? "holds more than one part" : "is not a leg",
			       mirror->log->title, list);
}

bool leg_name_parse(const char *word, uint32_t *number)
{
	*number = LEG_NAME_LOG;
	return strcmp(word, "log") == 0 || text_parse_id(word, number);
}

static uint16_t find_named(const struct defined_mirror *mirror, const char *word)
{
	int identified = disk_set_place_of(&mirror->set, word);
	uint16_t places = identified >= 0 ? PLACE_BIT(identified)
					  : find_places(&mirror->disks, &mirror->paths, word);

	return places ? places : find_known(mirror, word);
}

int leg_name_place(const struct defined_mirror *mirror, const char *word)
{
	uint32_t number;

	if (!leg_name_parse(word, &number)) {
		uint16_t places = find_named(mirror, word);

		return __builtin_popcount(places) == 1 ? __builtin_ctz(places) : -1;
	}
	if (number == LEG_NAME_LOG)
		return LEGS_LOG_PLACE;
	return number <= mirror->shape.count ? (int)number - 1 : -1;
}

int leg_name_resolve(const struct command *command, const struct defined_mirror *mirror,
		     const char *word, uint32_t *number)
{
	uint16_t places;
	dev_t device;

	if (leg_name_parse(word, number))
		return 0;
	places = find_named(mirror, word);
	if (__builtin_popcount(places) != 1)
		return places || find_device(word, &device)
			       ? refuse_disk(command, mirror, word, places)
			       : refuse_word(command, mirror, word);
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
	failed = defined_mirror_ask(command, log, 0, &mirror);
	if (failed)
		return failed;
	if (defined_mirror_read(&mirror) == 0)
		failed = leg_name_resolve(command, &mirror, word, number);
	else if (!find_device(word, &device))
		failed = refuse_word(command, &mirror, word);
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
	struct disk_paths paths;
	uint32_t number;
	uint16_t places;

	if (leg_name_parse(word, &number))
		return number <= LEGS_MAX &&
		       defined_mirror_lost(mirror, number == LEG_NAME_LOG ? LEGS_LOG_PLACE
									  : (uint8_t)(number - 1));
	disk_set_file_load_paths(mirror->uuid, mirror->last.base_id, &paths);
	places = find_places(&mirror->last.disks, &paths, word);
	return places && defined_mirror_lost(mirror, (uint8_t)__builtin_ctz(places));
}
