/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/leg_change.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/clogctl/print/text.h"
#include "daemons/shared/dm/mirror_line.h"

struct arguments {
	char *words[2 * MIRROR_LEGS_MAX + 16];
	int count;
};

static void add(struct arguments *arguments, const char *word)
{
	arguments->words[arguments->count++] = (char *)(uintptr_t)word;
}

static void add_option(struct arguments *arguments, const char *name, const char *value)
{
	add(arguments, name);
	add(arguments, value);
}

int leg_change_run(const struct command *command, const char *table, const char *seconds)
{
	struct arguments arguments = {0};
	struct mirror_line line;
	char sectors[TEXT_NUMBER];
	char number[TEXT_NUMBER];
	int at = 0;

	if (sscanf(table, "0 %20[0-9] mirror %n", sectors, &at) != 1 || at == 0 ||
	    mirror_line_parse(table + at, &line))
		return command_fail(command, "'%s' is no table of a mirror", table);
	(void)snprintf(number, sizeof(number), "%" PRIu32, line.devices_id);
	add_option(&arguments, adjust_command.name, "--force");
	add_option(&arguments, "--timeout", seconds);
	add_option(&arguments, "--size", sectors);
	add_option(&arguments, "--devices-id", number);
	if (mirror_line_switches(&line).block_on_error)
		add(&arguments, "--block-on-error");
	if (mirror_line_switches(&line).integrated_flush)
		add(&arguments, "--integrated-flush");
	if (mirror_line_log_device(&line))
		add_option(&arguments, "--log", mirror_line_log_device(&line));
	for (size_t i = 0; i < line.spare_count; i++)
		if (strcmp(line.spares[i], "0:0") != 0)
			add_option(&arguments, "--spare", line.spares[i]);
	add_option(&arguments, "--", line.uuid);
	for (size_t i = 0; i < line.leg_count; i++)
		add(&arguments, line.legs[i].device);
	optind = 0;
	return adjust_command.run(command, arguments.count, arguments.words);
}
