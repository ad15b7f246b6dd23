/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_cib.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool labelled_cib_has(const char *path, const char *name)
{
	FILE *file = fopen(path, "re");
	bool is_in_mirror = false;
	bool is_found = false;
	char *tag = NULL;
	size_t size = 0;
	char value[256];

	if (!file)
		return false;
	(void)snprintf(value, sizeof(value), " value=\"%s\"", name);
	while (!is_found && getdelim(&tag, &size, '>', file) > 0) {
		/* A resource may take its agent from a template, and then any agent counts. */
		if (strstr(tag, "<primitive "))
			is_in_mirror = strstr(tag, " template=\"") ||
				       (strstr(tag, " provider=\"clogd\"") &&
					strstr(tag, " type=\"mirror\""));
		else if (strstr(tag, "</primitive"))
			is_in_mirror = false;
		is_found = is_in_mirror && strstr(tag, " name=\"name\"") && strstr(tag, value);
	}
	free(tag);
	(void)fclose(file);
	return is_found;
}
