/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/managed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool managed_by_pacemaker(const char *cib, const char *name)
{
	char wanted[256];
	char *line = NULL;
	size_t size = 0;
	FILE *file = fopen(cib, "re");
	bool found = false;

	if (!file)
		return false;
	(void)snprintf(wanted, sizeof(wanted), "name=\"clogd-devices-%s\"", name);
	while (!found && getline(&line, &size, file) >= 0)
		found = strstr(line, wanted) != NULL;
	free(line);
	(void)fclose(file);
	return found;
}
