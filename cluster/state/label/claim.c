/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/claim.h"

#include <assert.h>
#include <string.h>

#include "common/bytes.h"

#define MAGIC_BYTES 8
#define HEAD_BYTES  16 /* the magic number, and a hash of the rest of the block */

static const uint8_t magic[MAGIC_BYTES] = {'c', 'l', 'o', 'g', 'd', 'C', 'L', 'M'};

static_assert(DISK_CLAIMS_END <= LABEL_COPY_OFFSET, "the claims are between the two rings");

static uint64_t hash_of(const uint8_t *block)
{
	return bytes_hash(BYTES_HASH_START, block + HEAD_BYTES, DISK_CLAIM_BYTES - HEAD_BYTES);
}

void disk_claim_encode(const struct disk_claim *claim, uint8_t *block)
{
	struct bytes_buffer fields = {0};

	bytes_put_u64(&fields, claim->id);
	bytes_put_u64(&fields, claim->cluster);
	bytes_put_u64(&fields, claim->ring);
	bytes_put_u32(&fields, claim->node);
	bytes_put_u32(&fields, claim->device);
	bytes_put_string(&fields, claim->boot);
	bytes_put_string(&fields, claim->host);
	bytes_put_string(&fields, claim->command);
	memset(block, 0, DISK_CLAIM_BYTES);
	memcpy(block, magic, MAGIC_BYTES);
	memcpy(block + HEAD_BYTES, fields.data, fields.size);
	bytes_store(block + MAGIC_BYTES, hash_of(block), sizeof(uint64_t));
	bytes_free(&fields);
}

bool disk_claim_decode(const uint8_t *block, struct disk_claim *claim)
{
	struct bytes_reader reader;

	*claim = (struct disk_claim){0};
	bytes_reader_init(&reader, block + MAGIC_BYTES, DISK_CLAIM_BYTES - MAGIC_BYTES);
	if (memcmp(block, magic, MAGIC_BYTES) != 0 || bytes_get_u64(&reader) != hash_of(block))
		return false;
	claim->id = bytes_get_u64(&reader);
	claim->cluster = bytes_get_u64(&reader);
	claim->ring = bytes_get_u64(&reader);
	claim->node = bytes_get_u32(&reader);
	claim->device = bytes_get_u32(&reader);
	bytes_get_string(&reader, claim->boot, sizeof(claim->boot));
	bytes_get_string(&reader, claim->host, sizeof(claim->host));
	bytes_get_string(&reader, claim->command, sizeof(claim->command));
	if (reader.failed || !claim->id)
		*claim = (struct disk_claim){0};
	return claim->id != 0;
}

bool disk_claim_is_in(const uint8_t *block)
{
	struct disk_claim claim;

	return disk_claim_decode(block, &claim);
}
