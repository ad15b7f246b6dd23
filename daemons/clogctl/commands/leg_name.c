/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/leg_name.h"

#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/text_append.h"
#include "daemons/clogctl/commands/replace_status.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/replace_mirror.h"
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
	if (!sysfs_read_line(folder, "dm/uuid", line, sizeof(line)) ||
	    strncmp(line, "mpath-", strlen("mpath-")) != 0)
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

static void append_device(char *list, const char *name)
{
	char folder[PATH_MAX];
	char mapped[LINE_SIZE];

	(void)snprintf(folder, sizeof(folder), SYSFS_BLOCK "%s", name);
	if (sysfs_read_line(folder, "dm/name", mapped, sizeof(mapped)))
		text_append(list, LIST_SIZE, " (/dev/mapper/%s)", mapped);
	else
		text_append(list, LIST_SIZE, " (%s)", name);
}

static int search(const struct command *command, const char *title, const struct mirror_line *line,
		  const char *word, dev_t device, uint32_t *number)
{
	const char *log_device = mirror_line_log_device(line);
	char list[LIST_SIZE] = "";
	size_t matches = 0;

	for (size_t i = 0; i < line->leg_count + line->spare_count; i++) {
		const char *name = i < line->leg_count ? line->legs[i].device
						       : line->spares[i - line->leg_count];

		text_append(list, sizeof(list), "%s%zu", i ? ", " : "", i + 1);
		append_device(list, name);
		if (is_device(name, device) || is_path_of(name, device)) {
			*number = (uint32_t)i + 1;
			matches++;
		}
	}
	if (log_device && (is_device(log_device, device) || is_path_of(log_device, device))) {
		*number = LEG_NAME_LOG;
		matches++;
	}
	if (matches == 1)
		return 0;
	return command_fail_to(command, "%s %s of %s; its legs are %s", word,
			       matches ? "holds more than one part" : "is not a leg", title, list);
}

int leg_name_find(const struct command *command, char *log, const char *word, uint32_t *number)
{
	struct replace_status status = {.devices_id = 0};
	struct replace_mirror mirror;
	dev_t device;
	int failed;

	*number = LEG_NAME_LOG;
	if (strcmp(word, "log") == 0 || text_parse_id(word, number))
		return 0;
	if (!find_device(word, &device))
		return command_fail(command,
				    "'%s' is neither a block device nor the number of a leg: the "
				    "first in the table is 1",
				    word);
	failed = command_ask_logs(command, COMMAND_BRIEF, &log, 1, &status.status);
	if (failed)
		return failed;
	replace_status_begin(&status);
	if (replace_mirror_find(status.log->uuid, status.devices_id, &mirror))
		failed = command_fail_to(command,
					 "cannot read the table of %s, which needs root and the "
					 "mirror active on this node: name the leg by its number",
					 status.log->title);
	else
		failed = search(command, status.log->title, &mirror.configured, word, device,
				number);
	status_free(&status.status);
	return failed;
}
