/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Proposals, votes and claims of commands: what is accepted can be encoded again, and a record that takes a redefinition can be saved. */
#include <assert.h>
#include <string.h>

#include "cluster/state/record/mirror_apply.h"
#include "cluster/state/record/redefine.h"
#include "cluster/state/record/wire_proposal.h"
#include "cluster/state/wire/wire_command.h"
#include "tests/fuzz/fuzz.h"

static void check_saved(const struct mirror_record *record)
{
	struct bytes_buffer buffer = {0};
	struct bytes_reader reader;
	struct legs_entry entry;
	struct disk_set disks;

	disk_set_encode(&record->disks, &buffer);
	legs_entry_encode(&record->entry, &buffer);
	bytes_reader_init(&reader, buffer.data, buffer.size);
	disk_set_decode(&reader, &disks);
	legs_entry_decode(&reader, &entry);
	assert(bytes_reader_done(&reader) && entry.configured_id == disks.shape.devices_id);
	disk_set_free(&disks);
	bytes_free(&buffer);
}

static void redefine(const struct proposal_message *message)
{
	const struct redefinition *redefinition = &message->proposal.redefinition;
	struct disk_set disks = {.shape = {.devices_id = redefinition->base_id,
					   .count = 3,
					   .spares = 1,
					   .has_log = true},
				 .generation = 1};
	struct record_table table = {0};
	struct disk_set next;
	struct record_op op = {.kind = RECORD_REDEFINE,
			       .redefinition = redefinition,
			       .disks = &next,
			       .change = &message->change};

	if (redefinition_misfit(redefinition, &disks))
		return;
	for (uint8_t place = 0; place < disks.shape.count; place++)
		disk_set_add_id(&disks, place, 1, "naa.1");
	record_apply(&table, "m", &(struct record_op){.kind = RECORD_SET_DISKS, .disks = &disks});
	redefine_disks(&disks, redefinition, &next);
	if (record_apply(&table, "m", &op) != RECORD_REJECTED)
		check_saved(record_table_find(&table, "m"));
	disk_set_free(&next);
	disk_set_free(&disks);
	record_table_free(&table);
}

static void try_as_command(const uint8_t *data, size_t size)
{
	struct bytes_buffer buffer = {0};
	struct command_message message;

	if (command_message_decode(data, size, &message) < 0)
		return;
	command_message_encode(&message, &buffer);
	assert(buffer.size == size && memcmp(buffer.data, data, size) == 0);
	bytes_free(&buffer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct proposal_message message, again;
	struct bytes_buffer buffer = {0};
	int result;

	try_as_command(data, size);
	if (proposal_message_decode(data, size, &message) < 0)
		return 0;
	proposal_message_encode(&message, &buffer);
	result = proposal_message_decode(buffer.data, buffer.size, &again);
	assert(result == 0 && buffer.size == size);
	bytes_free(&buffer);
	if (message.proposal.kind == PROPOSAL_REDEFINE)
		redefine(&message);
	return 0;
}
