/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The generation that the label of each disk of a mirror is known to have reached. A disk whose label has a lower one was
 * restored from a snapshot. The labels of the other legs tell that too, but these may be absent, so the daemons share it.
 */
#ifndef CLOGD_CLUSTER_LABEL_GENERATIONS_H
#define CLOGD_CLUSTER_LABEL_GENERATIONS_H

#include "cluster/state/label/label.h"

/* All zero: nothing is known. */
struct label_generations {
	uint8_t count;
	struct label_generation {
		uint64_t disk; /* a hash of its identity */
		uint64_t generation;
	} of[LEGS_MAX];
};

struct label_generations label_generations_of(const struct label_record *record);
struct label_generations label_generations_of_disk(const char *id, uint64_t generation);
/* 0 if none is known for the disk with that identity. */
uint64_t label_generations_find(const struct label_generations *generations, const char *id);
/*
 * Keeps the higher generation of each disk. If there is no room, the lowest one is dropped: that disk was written longest ago,
 * as one that has been replaced. Returns whether `ours` has changed.
 */
bool label_generations_merge(struct label_generations *ours,
			     const struct label_generations *theirs);

/* For messages and for files. */
void label_generations_encode(const struct label_generations *generations,
			      struct bytes_buffer *buffer);
/* False: the bytes are malformed. */
bool label_generations_decode(const void *bytes, size_t size,
			      struct label_generations *generations);

#endif
