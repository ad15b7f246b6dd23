/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Memory of one run, given back all at once. Events and abandoned fibers may
 * point at what is long over, so nothing is freed before the run ends, but what
 * comes and goes by the ten thousand takes the place of what went before.
 */
#ifndef CLOGD_SIM_ARENA_H
#define CLOGD_SIM_ARENA_H

#include <stddef.h>

struct arena_chunk;
struct arena_spare;

#define ARENA_ALIGNMENT   16
#define ARENA_SPARE_KINDS 257 /* by size */

struct arena {
	struct arena_chunk *chunks;
	struct arena_spare *spare[ARENA_SPARE_KINDS];
};

/* Zeroed, aligned to 16 bytes. */
void *arena_new(struct arena *arena, size_t size);
void *arena_copy(struct arena *arena, const void *bytes, size_t size);
/* Nothing points at this piece any more. */
void arena_return(struct arena *arena, void *piece, size_t size);
void arena_free(struct arena *arena);

#endif
