/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/replace_offers.h"

#include <errno.h>
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "common/bytes.h"

#define MAGIC 0x636c6f67642d6c67ULL
#define GONE  15 /* a node that has written nothing for so many meetings */

static void encode(const struct replace_offer *offer, uint8_t block[REPLACE_BLOCK_BYTES])
{
	struct bytes_buffer buffer = {0};

	bytes_put_u64(&buffer, MAGIC);
	bytes_put_u32(&buffer, offer->node);
	bytes_put_u64(&buffer, offer->plan);
	bytes_put_u64(&buffer, offer->beat);
	bytes_put_u8(&buffer, offer->begun);
	bytes_put_u64(&buffer, bytes_hash(BYTES_HASH_START, buffer.data, buffer.size));
	memset(block, 0, REPLACE_BLOCK_BYTES);
	memcpy(block, buffer.data, buffer.size);
	bytes_free(&buffer);
}

static struct replace_offer decode(const uint8_t *block)
{
	struct replace_offer offer;
	struct bytes_reader reader;
	uint64_t magic;
	size_t size;

	bytes_reader_init(&reader, block, REPLACE_BLOCK_BYTES);
	magic = bytes_get_u64(&reader);
	offer.node = bytes_get_u32(&reader);
	offer.plan = bytes_get_u64(&reader);
	offer.beat = bytes_get_u64(&reader);
	offer.begun = bytes_get_u8(&reader) != 0;
	size = REPLACE_BLOCK_BYTES - bytes_left(&reader);
	if (magic != MAGIC || bytes_get_u64(&reader) != bytes_hash(BYTES_HASH_START, block, size))
		return (struct replace_offer){0};
	return offer;
}

bool replace_offers_is_offer(const uint8_t *block)
{
	return decode(block).node != 0;
}

static int write_block(const struct replace_offers *offers, size_t place,
		       const struct replace_offer *offer)
{
	static _Alignas(REPLACE_BLOCK_BYTES) uint8_t block[REPLACE_BLOCK_BYTES];
	off_t at = (off_t)(place * REPLACE_BLOCK_BYTES);

	if (offer)
		encode(offer, block);
	else
		memset(block, 0, sizeof(block));
	return pwrite(offers->descriptor, block, sizeof(block), at) == sizeof(block) ? 0 : -EIO;
}

int replace_offers_meet(struct replace_offers *offers, size_t place)
{
	static _Alignas(REPLACE_BLOCK_BYTES) uint8_t blocks[REPLACE_TOTAL_BYTES];

	if (place >= REPLACE_NODES_MAX)
		return -EINVAL;
	offers->own.beat++;
	if (write_block(offers, place, &offers->own) ||
	    pread(offers->descriptor, blocks, sizeof(blocks), 0) != sizeof(blocks))
		return -EIO;
	for (size_t i = 0; i < REPLACE_NODES_MAX; i++) {
		struct replace_offer offer = decode(blocks + i * REPLACE_BLOCK_BYTES);

		if (offers->met > 0 &&
		    (offer.node != offers->found[i].node || offer.beat != offers->found[i].beat))
			offers->changed[i] = offers->met;
		offers->found[i] = offer;
	}
	offers->met++;
	return 0;
}

/* What was there when this node came may have been left by a command that was killed. */
static bool is_there(const struct replace_offers *offers, size_t i)
{
	const struct replace_offer *offer = &offers->found[i];

	return offer->node && offer->node != offers->own.node && offer->plan == offers->own.plan &&
	       offers->changed[i] > 0 && offers->met - offers->changed[i] <= GONE;
}

bool replace_offers_has(const struct replace_offers *offers, uint64_t node)
{
	for (size_t i = 0; i < REPLACE_NODES_MAX; i++)
		if (offers->found[i].node == node && is_there(offers, i))
			return true;
	return false;
}

bool replace_offers_begun(const struct replace_offers *offers)
{
	for (size_t i = 0; i < REPLACE_NODES_MAX; i++)
		if (offers->found[i].begun && is_there(offers, i))
			return true;
	return false;
}

void replace_offers_withdraw(struct replace_offers *offers, size_t place)
{
	if (offers->met > 0 && place < REPLACE_NODES_MAX)
		(void)write_block(offers, place, NULL);
}
