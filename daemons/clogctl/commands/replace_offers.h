/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where the nodes that are to replace a leg meet: on the new disk. Nobody uses it yet, all of it is copied over later,
 * and those who meet there have the same disk, whatever it is called. Each node writes a block of its own again and
 * again, which says what it is about to do.
 *
 * Nothing may be written there once this node has suspended the mirror: the last one that does lets all others use the disk.
 */
#ifndef CLOGD_CLOGCTL_REPLACE_OFFERS_H
#define CLOGD_CLOGCTL_REPLACE_OFFERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPLACE_NODES_MAX   64 /* Corosync's */
#define REPLACE_BLOCK_BYTES 4096
#define REPLACE_TOTAL_BYTES (REPLACE_NODES_MAX * REPLACE_BLOCK_BYTES)

struct replace_offer {
	uint32_t node; /* 0: there is none */
	uint64_t plan; /* the same for all that are about to do the same */
	uint64_t beat; /* grows */
	bool begun;    /* it saw the offers of all others, and suspends the mirror now */
};

struct replace_offers {
	int descriptor; /* of the disk, borrowed */
	struct replace_offer own;
	size_t met; /* how often */
	/* By block: as it is there, and when it changed last; 0: not since the first time, so its node may be gone. */
	struct replace_offer found[REPLACE_NODES_MAX];
	size_t changed[REPLACE_NODES_MAX];
};

/* Says what this node offers, and hears the others. `place`: how many nodes come before this one. 0 or a negative errno. */
int replace_offers_meet(struct replace_offers *offers, size_t place);
/* That node is there, and about to do the same. */
bool replace_offers_has(const struct replace_offers *offers, uint64_t node);
/* One of the others has begun since this node came. */
bool replace_offers_begun(const struct replace_offers *offers);
/* That block of the disk was written by a node that waits, or waited, for the others. */
bool replace_offers_is_offer(const uint8_t *block);
void replace_offers_withdraw(struct replace_offers *offers, size_t place);

#endif
