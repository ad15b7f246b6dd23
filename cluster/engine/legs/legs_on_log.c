/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which legs are in use, as the log device says it. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"

void legs_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block)
{
	const struct mirror_record *record = legs_find_record(engine, state->uuid);
	struct bytes_buffer buffer = {0};

	/* A change that was agreed on, and not made yet, is not what the bits speak of. */
	if (!record || record->entry.layout.devices_id != state->devices_id)
		return;
	legs_entry_encode(&record->entry, &buffer);
	disklog_note_encode(buffer.data, buffer.size, block);
	bytes_free(&buffer);
}

static bool read_note(const char *uuid, const uint8_t *block, struct legs_entry *entry)
{
	struct disklog_header header;
	struct bytes_reader reader;
	size_t size;
	const uint8_t *note = disklog_note_decode(block, &size);

	disklog_header_decode(block, &header);
	if (!note || disklog_header_kind(&header) != DISKLOG_VALID ||
	    header.owner != disklog_owner(uuid))
		return false;
	bytes_reader_init(&reader, note, size);
	legs_entry_decode(&reader, entry);
	return bytes_reader_done(&reader) && entry->layout.devices_id == header.devices_id;
}

/* Is the log's word later than what is known here? */
static bool is_news(const struct mirror_record *record, const struct logargs *table,
		    const struct legs_entry *noted)
{
	const struct legs_entry *known = record ? &record->entry : NULL;

	if (!known)
		return true;
	/* An administrator has given the mirror other legs while this node was away. */
	if (known->configured_id != noted->configured_id)
		return table->devices_id == noted->configured_id;
	/* The device has missed what came after. */
	if (legs_log_lacks_marks(known))
		return false;
	return noted->epoch >= known->epoch &&
	       noted->layout.devices_id != known->layout.devices_id &&
	       noted->layout.devices_id != known->previous_id;
}

void legs_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			 const uint8_t *block)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct record_table *book = &legs_need(engine)->book;
	struct legs_entry entry;

	if (!engine->ports.look_at_legs || !table->devices_id || !read_note(uuid, block, &entry) ||
	    !is_news(record, table, &entry))
		return;
	if (legs_is_as_configured(&entry) && !legs_are_followed(engine, uuid))
		return;
	/* Nodes that were parted have changed to different legs: these were used last. */
	if (record && record->entry.epoch >= entry.epoch)
		entry.epoch = record->entry.epoch + 1;
	record_table_forget(book, uuid);
	legs_book_recall(book, uuid, &entry, NULL, 0);
	record = legs_find_record(engine, uuid);
	legs_keep(engine, record);
	if (membership_is_live(engine->membership) && legs_can_agree(engine))
		legs_tell(engine, record, false);
	/* The table may be in use already. Loaded anew, it would be refused. */
	legs_need_watch(engine, uuid)->renew = false;
	legs_want_change(engine, legs_need_watch(engine, uuid));
}
