/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/leg_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/printable.h"
#include "daemons/clogctl/commands/replace_change.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/paths.h"

#define TEXT_SIZE 1024

/* `0 LENGTH mirror PARAMETERS`: NULL, or the parameters. */
static const char *take_apart(const char *table, uint64_t *length_sectors, struct mirror_line *line)
{
	int at = 0;

	if (sscanf(table, "0 %" SCNu64 " mirror %n", length_sectors, &at) != 1 || at == 0 ||
	    mirror_line_parse(table + at, line))
		return NULL;
	return table + at;
}

static int change(const struct command *command, struct replace_status *status,
		  uint64_t length_sectors, const char *parameters, uint32_t limit_s)
{
	struct replace_mirror mirror = {.table.length_sectors = length_sectors};
	char reason[TEXT_SIZE];
	int error = replace_mirror_name(status->uuid, &mirror);

	if (!error)
		error = replace_change(&mirror, parameters, status, limit_s, PROCESS_RUN_DIR);
	if (error) {
		replace_change_reason(error, limit_s, reason, sizeof(reason));
		return command_fail_to(command, "%s", reason);
	}
	return replace_status_is_taken(status)
		       ? CTL_FINE
		       : command_fail_to(command, "clogd refuses the new table: %s",
					 status->log->reason);
}

int leg_change_run(const struct command *command, const char *table, const char *seconds)
{
	struct replace_status status = {.devices_id = 0};
	struct mirror_line line;
	uint64_t length_sectors;
	const char *parameters = take_apart(table, &length_sectors, &line);
	uint32_t limit_s;
	int failed;

	if (!parameters)
		return command_fail(command, "'%s' is no table of a mirror", table);
	if (!text_parse_id(seconds, &limit_s))
		return command_fail(command, "'%s' is no number of seconds", seconds);
	/* By nothing else: another mirror may have that name. */
	printable_copy(status.uuid, sizeof(status.uuid), line.uuid);
	if (!replace_status_look(&status))
		return command_fail_to(command, "clogd does not answer, or does not know %s",
				       status.uuid);
	failed = change(command, &status, length_sectors, parameters, limit_s);
	status_free(&status.status);
	return failed;
}
