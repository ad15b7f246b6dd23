/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/proposal_line.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/files/mirror_file.h"

#define ENDING_SIZE        24
#define PROPOSAL_LINE_SIZE (PROPOSAL_TEXT_SIZE + 160)

/* The numbers in the order of their structs, and then the text. */
static void write_line(const struct proposal *proposal, char line[PROPOSAL_LINE_SIZE])
{
	const struct redefinition *redefinition = &proposal->redefinition;
	const struct mirror_shape *shape = &redefinition->shape;

	(void)snprintf(line, PROPOSAL_LINE_SIZE,
		       "%d %" PRIu32 " %" PRIu32 " %" PRIu32 " %u %u %d %" PRIu64 " %" PRIu32 " %d",
		       (int)proposal->kind, proposal->timeout_ms, redefinition->base_id,
		       shape->devices_id, shape->count, shape->spares, shape->has_log,
		       shape->size_sectors, shape->sector_bytes, redefinition->has_labels);
	for (size_t place = 0; place < DISK_PLACES; place++)
		text_append(line, PROPOSAL_LINE_SIZE, " %u", redefinition->sources[place]);
	text_append(line, PROPOSAL_LINE_SIZE, " %s", proposal->text);
}

/* Checks only the syntax. */
static bool parse_line(const char *line, struct proposal *proposal)
{
	struct redefinition *redefinition = &proposal->redefinition;
	struct mirror_shape *shape = &redefinition->shape;
	int kind;
	int has_log;
	int has_labels;
	int length;

	*proposal = (struct proposal){0};
	if (sscanf(line,
		   "%d %" SCNu32 " %" SCNu32 " %" SCNu32 " %" SCNu8 " %" SCNu8 " %d %" SCNu64
		   " %" SCNu32 " %d%n",
		   &kind, &proposal->timeout_ms, &redefinition->base_id, &shape->devices_id,
		   &shape->count, &shape->spares, &has_log, &shape->size_sectors,
		   &shape->sector_bytes, &has_labels, &length) != 10 ||
	    (kind != PROPOSAL_REDEFINE && kind != PROPOSAL_TASK))
		return false;
	proposal->kind = (enum proposal_kind)kind;
	shape->has_log = has_log;
	redefinition->has_labels = has_labels;
	for (size_t place = 0; place < DISK_PLACES; place++) {
		line += length;
		if (sscanf(line, "%" SCNu8 "%n", &redefinition->sources[place], &length) != 1)
			return false;
	}
	line += length;
	if (*line != ' ' || strlen(line) > sizeof(proposal->text))
		return false;
	memcpy(proposal->text, line + 1, strlen(line));
	return true;
}

static const char *name_file(uint32_t ticket, char ending[ENDING_SIZE])
{
	(void)snprintf(ending, ENDING_SIZE, ".proposal-%" PRIu32, ticket);
	return ending;
}

int proposal_line_store(const char *uuid, uint32_t ticket, const struct proposal *proposal)
{
	char line[PROPOSAL_LINE_SIZE];
	char ending[ENDING_SIZE];

	write_line(proposal, line);
	return mirror_file_write(uuid, name_file(ticket, ending), line, strlen(line));
}

bool proposal_line_load(const char *uuid, uint32_t ticket, struct proposal *proposal)
{
	char line[PROPOSAL_LINE_SIZE];
	char ending[ENDING_SIZE];

	line[mirror_file_read(uuid, name_file(ticket, ending), line, sizeof(line) - 1)] = '\0';
	return parse_line(line, proposal);
}

void proposal_line_remove(const char *uuid, uint32_t ticket)
{
	char ending[ENDING_SIZE];

	mirror_file_remove(uuid, name_file(ticket, ending));
}
