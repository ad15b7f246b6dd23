/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/base/arena.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define CHUNK_BYTES ((size_t)256 * 1024)

struct arena_chunk {
	struct arena_chunk *next;
	size_t used;
	size_t size;
	_Alignas(ARENA_ALIGNMENT) unsigned char bytes[];
};

struct arena_spare {
	struct arena_spare *next;
};

static size_t round_up(size_t size)
{
	return (size + ARENA_ALIGNMENT - 1) & ~(size_t)(ARENA_ALIGNMENT - 1);
}

/* Where pieces of that size wait, or NULL. */
static struct arena_spare **spare_of(struct arena *arena, size_t rounded)
{
	size_t kind = rounded / ARENA_ALIGNMENT;

	return kind > 0 && kind < ARENA_SPARE_KINDS ? &arena->spare[kind] : NULL;
}

void arena_return(struct arena *arena, void *piece, size_t size)
{
	struct arena_spare **at = spare_of(arena, round_up(size));
	struct arena_spare *spare = piece;

	if (!at)
		return;
	spare->next = *at;
	*at = spare;
}

/* Not zeroed. */
static void *take(struct arena *arena, size_t size)
{
	struct arena_chunk *chunk = arena->chunks;
	size_t rounded = round_up(size);
	struct arena_spare **at = spare_of(arena, rounded);

	if (at && *at) {
		struct arena_spare *spare = *at;

		*at = spare->next;
		return spare;
	}
	if (!chunk || chunk->size - chunk->used < rounded) {
		size_t bytes = rounded > CHUNK_BYTES ? rounded : CHUNK_BYTES;

		chunk = memory_resize(NULL, sizeof(*chunk) + bytes);
		*chunk = (struct arena_chunk){.next = arena->chunks, .size = bytes};
		arena->chunks = chunk;
	}
	chunk->used += rounded;
	return chunk->bytes + chunk->used - rounded;
}

void *arena_new(struct arena *arena, size_t size)
{
	return memset(take(arena, size), 0, size);
}

void *arena_copy(struct arena *arena, const void *bytes, size_t size)
{
	void *copy = take(arena, size ? size : 1);

	if (size)
		memcpy(copy, bytes, size);
	return copy;
}

void arena_free(struct arena *arena)
{
	while (arena->chunks) {
		struct arena_chunk *chunk = arena->chunks;

		arena->chunks = chunk->next;
		free(chunk);
	}
}
