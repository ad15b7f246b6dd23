/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/legs_plan.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static bool has_suffix(const char *name, const char *suffix)
{
	size_t length = strlen(name);

	return length > strlen(suffix) && strcmp(name + length - strlen(suffix), suffix) == 0;
}

void legs_cut_suffix(char *name)
{
	if (has_suffix(name, LEGS_WRITE_SUFFIX))
		name[strlen(name) - strlen(LEGS_WRITE_SUFFIX)] = '\0';
	else if (has_suffix(name, LEGS_READ_SUFFIX))
		name[strlen(name) - strlen(LEGS_READ_SUFFIX)] = '\0';
}

int legs_names_of(const char *mirror, struct legs_names *names, bool *is_split)
{
	size_t length = strlen(mirror);
	size_t suffix = strlen(LEGS_WRITE_SUFFIX);

	*is_split = has_suffix(mirror, LEGS_WRITE_SUFFIX);
	if (*is_split)
		length -= suffix;
	if (length + suffix >= DEVICE_NAME_SIZE)
		return -ENAMETOOLONG;
	(void)snprintf(names->user, sizeof(names->user), "%.*s", (int)length, mirror);
	(void)snprintf(names->read, sizeof(names->read), "%.*s" LEGS_READ_SUFFIX, (int)length,
		       mirror);
	(void)snprintf(names->write, sizeof(names->write), "%.*s" LEGS_WRITE_SUFFIX, (int)length,
		       mirror);
	return 0;
}
