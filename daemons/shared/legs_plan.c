/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/legs_plan.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static bool has_suffix(const char *name, size_t length)
{
	size_t suffix = strlen(LEGS_WRITE_SUFFIX);

	return length > suffix && strcmp(name + length - suffix, LEGS_WRITE_SUFFIX) == 0;
}

void legs_cut_suffix(char *name)
{
	size_t length = strlen(name);

	if (has_suffix(name, length))
		name[length - strlen(LEGS_WRITE_SUFFIX)] = '\0';
}

int legs_names_of(const char *mirror, struct legs_names *names, bool *is_split)
{
	size_t length = strlen(mirror);
	size_t suffix = strlen(LEGS_WRITE_SUFFIX);

	*is_split = has_suffix(mirror, length);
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
