/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the legs of a mirror in use, step by step. The caller reads, asks the daemon, and says when to go on.
 *
 * Whatever differs at first sight may be in the middle of a write. So its region is read again until the daemon vouches that
 * no node has written it meanwhile, or until nothing differs any more: a write goes to all legs, so a block that it has
 * changed since was one that it was about to change. After a minute in which the region was written all the time, a
 * difference that has not changed is reported as not proven.
 */
#ifndef CLOGD_CLOGCTL_VERIFIER_H
#define CLOGD_CLOGCTL_VERIFIER_H

#include <stddef.h>
#include <stdint.h>

#include "daemons/clogctl/compare/difference.h"

#define VERIFIER_PIECE_BYTES (1024U * 1024U) /* of each leg, in one read */
#define VERIFIER_PROVE_MS    60000           /* then a difference remains unproven */
#define VERIFIER_SUSPECTS    256 /* with as many nothing more is read until some are settled */

enum verifier_word {
	VERIFIER_QUIET,    /* the region is clean, or was not written since its watch began */
	VERIFIER_WRITTEN,  /* some node may be writing it */
	VERIFIER_UNSYNCED, /* it is out of sync: it will be copied */
	VERIFIER_UNSURE,   /* the daemon cannot tell now */
};

enum finding_kind {
	FINDING_DIFFERS,
	FINDING_ZEROED,     /* differs only in blocks that are zero on some legs */
	FINDING_UNPROVEN,   /* differs, but may have been written all the time */
	FINDING_UNSYNCED,   /* was not compared: it is out of sync */
	FINDING_UNREADABLE, /* on some leg */
	FINDING_KINDS,
};

struct finding {
	enum finding_kind kind;
	uint32_t region;
	const struct differences *differences; /* borrowed */
};

struct verifier_ports {
	void *context;
	uint64_t (*now_ms)(void *context);
	/* The same place of each leg; borrowed until the next call. NULL: a leg cannot be read there. */
	const uint8_t *const *(*read)(void *context, uint64_t offset, size_t bytes);
	/* Begins to watch a region: QUIET with the watch's number. */
	enum verifier_word (*watch)(void *context, uint32_t region, uint64_t *watch);
	/* Ends it: QUIET when the region was not written since. */
	enum verifier_word (*end_watch)(void *context, uint64_t watch);
	/* May be NULL. As engine_next_written(): other regions are not read. */
	uint64_t (*next_written)(void *context, uint32_t from, uint64_t *end);
	void (*found)(void *context, const struct finding *finding);
};

struct verifier_settings {
	size_t leg_count;
	uint64_t bytes;        /* of the mirror */
	uint64_t region_bytes; /* a power of two */
	uint32_t first_region; /* to begin with */
};

enum verifier_state {
	VERIFIER_READS, /* there is more to do now */
	VERIFIER_WAITS, /* not before *next_ms */
	VERIFIER_DONE,
};

struct verifier;

struct verifier *verifier_new(const struct verifier_settings *settings,
			      const struct verifier_ports *ports);
void verifier_free(struct verifier *verifier);
/* Does the next bit, of some reads at most. */
enum verifier_state verifier_step(struct verifier *verifier, uint64_t *next_ms);
/* How far it has read, in bytes of the mirror. */
uint64_t verifier_position(const struct verifier *verifier);
/* All regions below this one are settled: where to begin next time. */
uint32_t verifier_place(const struct verifier *verifier);

#endif
