/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/split_mirror.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"

/* Nothing is ever dirty in the read device, so its regions only cost memory and cut requests in two. */
#define READ_REGION_SECTORS (1U << 21)

static int add_device(const char *name, struct dm_table *table)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (error || !state.exists)
		return error ? error : -ENXIO;
	text_append(table->parameters, sizeof(table->parameters), "%s%s 0 0",
		    *table->parameters ? " " : "", state.number);
	return 0;
}

int split_mirror_load_top(const struct legs_names *names, uint64_t length_sectors)
{
	struct dm_table table = {.type = "delay", .length_sectors = length_sectors};
	int error = add_device(names->read, &table);

	if (!error)
		error = add_device(names->write, &table);
	return error ? error : dm_table_load(names->user, &table);
}

/* Without handle_errors the kernel would raise no event for a failed read (fail_mirror() in dm-raid1.c). */
static struct dm_table mirror_of(uint64_t length_sectors, const struct mirror_leg *legs,
				 size_t count)
{
	struct dm_table table = {.type = "mirror", .length_sectors = length_sectors};
	uint32_t region_sectors = READ_REGION_SECTORS;

	while (region_sectors > length_sectors)
		region_sectors /= 2;
	text_append(table.parameters, sizeof(table.parameters), "core 2 %" PRIu32 " nosync %zu",
		    region_sectors, count);
	for (size_t i = 0; i < count; i++)
		text_append(table.parameters, sizeof(table.parameters), " %s %s", legs[i].device,
			    legs[i].offset);
	text_append(table.parameters, sizeof(table.parameters), " 1 handle_errors");
	return table;
}

int split_mirror_load_reads(const struct legs_names *names, uint64_t length_sectors,
			    const struct mirror_leg *legs, size_t count)
{
	struct dm_table table = {.type = "linear", .length_sectors = length_sectors};

	if (count > 1)
		table = mirror_of(length_sectors, legs, count);
	else
		text_append(table.parameters, sizeof(table.parameters), "%s %s", legs->device,
			    legs->offset);
	table.has_tail = true;
	return dm_table_load(names->read, &table);
}

/* The status of a mirror target begins with the number of its legs, and their devices. */
static uint8_t position_of_first(const char *status, const struct mirror_line *writes)
{
	char first[DM_NUMBER_SIZE];
	const char *word = status + strcspn(status, " ");

	word += strspn(word, " ");
	(void)snprintf(first, sizeof(first), "%.*s", (int)strcspn(word, " "), word);
	for (size_t i = 0; writes && i < writes->leg_count; i++)
		if (strcmp(writes->legs[i].device, first) == 0)
			return (uint8_t)i;
	return 0;
}

struct stack_table split_mirror_reads(const struct legs_names *names,
				      const struct mirror_line *writes)
{
	struct stack_table reads = {.target = STACK_READS};
	char letters[MIRROR_LETTERS_SIZE];
	struct dm_table status;

	if (dm_table_status(names->read, &status))
		return reads;
	if (strcmp(status.type, "linear") == 0) {
		reads.legs = 1;
	} else if (mirror_line_letters(status.parameters, letters)) {
		reads.legs = (uint8_t)strlen(letters);
		reads.read_position = position_of_first(status.parameters, writes);
		reads.had_errors = letters[strspn(letters, "A")] != '\0';
	}
	return reads;
}

/* dm-log-userspace-base.c prints that word if its request for the status gets an error, or no answer. */
bool split_mirror_is_accepted(const char *name)
{
	struct dm_table status;

	return dm_table_status(name, &status) == 0 && !strstr(status.parameters, "COM_FAILURE");
}
