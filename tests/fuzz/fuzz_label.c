/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Labels: what is accepted can be judged, forced and written again. The input gets a valid checksum, or nothing would pass. */
#include <assert.h>
#include <string.h>

#include "cluster/state/label/claim.h"
#include "cluster/state/label/label_generations.h"
#include "cluster/state/label/label_owner.h"
#include "cluster/state/label/label_verdict.h"
#include "tests/fuzz/fuzz.h"

#define HASHED_FROM 16

static void seal(const char *magic, const uint8_t *data, size_t size, uint8_t *block)
{
	const size_t room = LABEL_BLOCK_BYTES - HASHED_FROM;

	memset(block, 0, LABEL_BLOCK_BYTES);
	memcpy(block, magic, 8);
	memcpy(block + HASHED_FROM, data, size < room ? size : room);
	bytes_store(block + 8, bytes_hash(BYTES_HASH_START, block + HASHED_FROM, room), 8);
}

static void try_header(const uint8_t *data, size_t size)
{
	static uint8_t blocks[LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES];
	struct label_header header;
	struct label_header again;

	seal("clogdLBL", data, size, blocks);
	if (label_header_decode(blocks, &header) != LABEL_VALID)
		return;
	assert(label_room_sectors(&header, UINT32_MAX, 1024) < UINT32_MAX);
	(void)label_is_clone(&header, header.replaces);
	label_header_encode(&header, blocks);
	assert(label_header_decode(blocks, &again) == LABEL_VALID);
	assert(memcmp(&header, &again, sizeof(header)) == 0);
}

/* The daemon hands the set to other nodes, which must accept it. */
static void check_set(const struct label_record *record)
{
	struct bytes_buffer buffer = {0};
	struct bytes_reader reader;
	struct disk_set set;

	label_record_get_set(record, &set);
	disk_set_encode(&set, &buffer);
	disk_set_free(&set);
	bytes_reader_init(&reader, buffer.data, buffer.size);
	disk_set_decode(&reader, &set);
	assert(bytes_reader_done(&reader));
	disk_set_free(&set);
	bytes_free(&buffer);
}

static void try_record(const uint8_t *data, size_t size)
{
	static uint8_t block[LABEL_BLOCK_BYTES];
	static const struct label_cluster cluster = {.nodes = "1"};
	struct label label = {.kind = LABEL_VALID};
	struct label_group group = {.labels = {&label}, .count = 1};
	struct label_record newest;
	struct legs_layout layout;

	seal("clogdREC", data, size, block);
	if (label_record_decode(block, &label.record) != LABEL_VALID)
		return;
	check_set(&label.record);
	label_record_encode(&label.record, block);
	assert(label_record_decode(block, &newest) == LABEL_VALID);
	assert(label_record_offset(&newest) + LABEL_BLOCK_BYTES <= LABEL_BYTES);
	memcpy(label.header.id, label.record.members[size % 2].id, DISK_ID_SIZE);
	assert(label_find_newest(&group, NULL, &newest));
	(void)label_is_proof(&newest, &group);
	(void)label_force(&newest, &group, 1);
	layout = label_record_layout(&newest);
	assert(legs_layout_is_valid(&layout, newest.shape.count));
	label_set_owner(&newest, &cluster);
	(void)label_find_owner(&newest, &cluster, false, true);
	if (label_set_option(&newest, "a=b", true))
		assert(label_has_option(&newest, "a=b"));
	(void)label_set_option(&newest, "a=b", false);
	label_record_encode(&newest, block);
}

static void try_generations(const uint8_t *data, size_t size)
{
	struct label_generations theirs;
	struct label_generations ours = {0};
	struct bytes_buffer buffer = {0};

	if (!label_generations_decode(data, size, &theirs))
		return;
	(void)label_generations_merge(&ours, &theirs);
	assert(!label_generations_merge(&ours, &theirs));
	label_generations_encode(&ours, &buffer);
	assert(label_generations_decode(buffer.data, buffer.size, &theirs));
	bytes_free(&buffer);
}

static void try_claim(const uint8_t *data, size_t size)
{
	static uint8_t block[DISK_CLAIM_BYTES];
	struct disk_claim claim;
	struct disk_claim again;

	seal("clogdCLM", data, size, block);
	if (!disk_claim_decode(block, &claim))
		return;
	disk_claim_encode(&claim, block);
	assert(disk_claim_decode(block, &again));
	assert(again.id == claim.id && strcmp(again.host, claim.host) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	try_header(data, size);
	try_record(data, size);
	try_claim(data, size);
	try_generations(data, size);
	return 0;
}
