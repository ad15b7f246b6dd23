/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/message_text.h"

#include <inttypes.h>
#include <string.h>

#include "cluster/state/record/wire_legs.h"
#include "cluster/state/wire/wire.h"
#include "common/text_append.h"

#define REGIONS_NAMED 8

static const char *const op_names[OP_KIND_MAX + 1] = {
	[OP_ATTACH] = "ATTACH",
	[OP_RELEASE] = "RELEASE",
	[OP_DETACH] = "DETACH",
	[OP_FORGET] = "FORGET",
	[OP_UPDATE] = "UPDATE",
	[OP_WORK] = "WORK",
	[OP_WANT] = "WANT",
	[OP_UNSYNC] = "UNSYNC",
	[OP_WRITTEN] = "WRITTEN",
	[OP_HEALTH] = "HEALTH",
	[OP_REJOIN] = "REJOIN",
	[OP_EXPECT] = "EXPECT",
	[OP_FOUND] = "FOUND",
	[OP_NODE_DOWN] = "NODE_DOWN",
	[OP_DAEMON_GONE] = "DAEMON_GONE",
	[OP_FENCED] = "FENCED",
	[OP_FOUNDED] = "FOUNDED",
	[OP_PRESENT] = "PRESENT",
	[OP_REPLACE] = "REPLACE",
	[OP_STATE] = "STATE",
	[OP_LEGS] = "LEGS",
	[OP_DEVICES] = "DEVICES",
	[OP_COMPARED] = "COMPARED",
	[OP_LIMIT] = "LIMIT",
	[OP_SLOT] = "SLOT",
	[OP_SLOT_READ] = "SLOT_READ",
	[OP_DISKS] = "DISKS",
	[OP_PROPOSAL] = "PROPOSAL",
	[OP_RECORD] = "RECORD",
	[OP_HANGS] = "HANGS",
	[OP_GENERATIONS] = "GENERATIONS",
	[OP_WAS_FENCED] = "WAS_FENCED",
	[OP_CONFIRMED] = "CONFIRMED",
	[OP_HOLD] = "HOLD",
	[OP_RECEIPT] = "RECEIPT",
	[OP_UNSEEN] = "UNSEEN",
	[OP_OLD_WRITES] = "OLD_WRITES",
	[OP_COMMAND] = "COMMAND",
	[OP_ATTACH_MAP] = "ATTACH_MAP",
	[OP_FENCING_SETTING] = "FENCING_SETTING",
	[OP_OFFER] = "OFFER",
	[OP_DROP] = "DROP",
};

static void add_regions(char *text, const char *sign, const uint32_t *regions, uint32_t count)
{
	for (uint32_t i = 0; i < count && i < REGIONS_NAMED; i++)
		text_append(text, MESSAGE_TEXT_SIZE, " %s%" PRIu32, sign, regions[i]);
	if (count > REGIONS_NAMED)
		text_append(text, MESSAGE_TEXT_SIZE, " and %" PRIu32 " more",
			    count - REGIONS_NAMED);
}

static void add_set(char *text, const char *what, const struct regionset *set)
{
	uint32_t regions[REGIONS_NAMED];
	uint32_t count = regionset_list(set, 0, regions, REGIONS_NAMED);

	text_append(text, MESSAGE_TEXT_SIZE, " %s %zu:", what, (size_t)regionset_count(set));
	add_regions(text, "", regions, count);
}

static void add_layout(char *text, const struct legs_entry *entry)
{
	text_append(text, MESSAGE_TEXT_SIZE,
		    " %" PRIu64 ": number %" PRIu32 " after %" PRIu32 ", %u complete of",
		    entry->epoch, entry->layout.devices_id, entry->previous_id,
		    entry->layout.complete);
	for (uint8_t i = 0; i < entry->layout.count; i++)
		text_append(text, MESSAGE_TEXT_SIZE, " %u", entry->layout.places[i]);
	text_append(text, MESSAGE_TEXT_SIZE, "%s%s", entry->returning ? ", returning" : "",
		    entry->layout.log_in_memory ? ", log in memory" : "");
}

static void add_legs(char *text, const struct wire_op *op)
{
	static const char *const kinds[] = {
		[LEGS_MESSAGE_VIEW] = "view",    [LEGS_MESSAGE_CHANGE] = "change",
		[LEGS_MESSAGE_KNOWN] = "known",  [LEGS_MESSAGE_RESYNC_QUEUED] = "said",
		[LEGS_MESSAGE_OFFLINE] = "held",
	};
	struct legs_message news;

	if (legs_message_decode(op->bytes, op->byte_count, &news) < 0)
		return;
	text_append(text, MESSAGE_TEXT_SIZE, " %s", kinds[news.kind]);
	if (news.kind == LEGS_MESSAGE_VIEW)
		text_append(text, MESSAGE_TEXT_SIZE, " %x fail of number %" PRIu32, news.failing,
			    news.table_id);
	if (news.kind == LEGS_MESSAGE_CHANGE || news.kind == LEGS_MESSAGE_KNOWN)
		add_layout(text, &news.entry);
	legs_message_free(&news);
}

static void add_op(char *text, const struct wire_op *op)
{
	text_append(text, MESSAGE_TEXT_SIZE, "%s%s%s", op_names[op->kind], *op->uuid ? " " : "",
		    op->uuid);
	if (op->slot_news)
		text_append(text, MESSAGE_TEXT_SIZE, " slot %s of",
			    op->slot_news == SLOT_ENDED ? "ended" : "lost");
	if (op->node)
		text_append(text, MESSAGE_TEXT_SIZE, " node %" PRIu32, op->node);
	if (op->kind == OP_WRITTEN || op->kind == OP_RECEIPT)
		text_append(text, MESSAGE_TEXT_SIZE, " up to %" PRIu64, op->position);
	if (op->kind == OP_WORK && op->want)
		text_append(text, MESSAGE_TEXT_SIZE, " want %" PRIu32, op->want);
	if (op->kind == OP_LEGS || op->kind == OP_RECORD)
		add_legs(text, op);
	if (op->marked)
		add_set(text, "marked", op->marked);
	add_regions(text, "+", op->regions, op->region_count);
	add_regions(text, "-", op->others, op->other_count);
}

static void add_ops(char *text, struct bytes_reader *reader)
{
	struct wire_op op;

	for (const char *between = ""; bytes_left(reader) > 0; between = ", ") {
		if (wire_op_decode(reader, &op) < 0)
			return;
		text_append(text, MESSAGE_TEXT_SIZE, "%s", between);
		add_op(text, &op);
		wire_op_free(&op);
	}
}

void message_text(const void *bytes, size_t size, char text[MESSAGE_TEXT_SIZE])
{
	static const char *const kinds[] = {
		[WIRE_HELLO] = "HELLO",
		[WIRE_EXCHANGE] = "EXCHANGE",
		[WIRE_SNAPSHOT_BEGIN] = "SNAPSHOT_BEGIN",
		[WIRE_SNAPSHOT_DATA] = "SNAPSHOT_DATA",
	};
	struct bytes_reader reader;
	enum wire_kind kind;

	*text = '\0';
	bytes_reader_init(&reader, bytes, size);
	if (wire_open(&reader, &kind) < 0)
		text_append(text, MESSAGE_TEXT_SIZE, "not one of ours");
	else if (kind == WIRE_OPS)
		add_ops(text, &reader);
	else
		text_append(text, MESSAGE_TEXT_SIZE, "%s", kinds[kind]);
	if (strlen(text) == MESSAGE_TEXT_SIZE - 1)
		memcpy(text + MESSAGE_TEXT_SIZE - 4, "...", 3);
}
