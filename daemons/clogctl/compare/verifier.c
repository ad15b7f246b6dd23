/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/verifier.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define PAUSE_FIRST_MS 200
#define PAUSE_MAX_MS   1000
#define LOOKS_MAX      4 /* at a busy region: then it is waited for a pause of its writers */

/* A region that differed when it was read. */
struct suspect {
	uint32_t region;
	uint32_t looks;
	struct differences steady; /* the same in each look */
	uint64_t since_ms;
	uint64_t next_ms;
	uint64_t pause_ms;
};

struct verifier {
	struct verifier_settings settings;
	struct verifier_ports ports;
	uint64_t position;
	uint64_t written_end;     /* in bytes: up to there everything is to be read */
	struct suspect *suspects; /* ascending by region */
	size_t suspect_count;
};

struct verifier *verifier_new(const struct verifier_settings *settings,
			      const struct verifier_ports *ports)
{
	struct verifier *verifier = memory_new(1, sizeof(*verifier));

	assert(settings->region_bytes > 0);
	verifier->settings = *settings;
	verifier->ports = *ports;
	verifier->position = settings->first_region * settings->region_bytes;
	verifier->written_end = ports->next_written ? 0 : settings->bytes;
	return verifier;
}

void verifier_free(struct verifier *verifier)
{
	for (size_t i = 0; i < verifier->suspect_count; i++)
		differences_free(&verifier->suspects[i].steady);
	free(verifier->suspects);
	free(verifier);
}

uint64_t verifier_position(const struct verifier *verifier)
{
	return verifier->position < verifier->settings.bytes ? verifier->position
							     : verifier->settings.bytes;
}

uint32_t verifier_place(const struct verifier *verifier)
{
	uint64_t region_bytes = verifier->settings.region_bytes;
	/* The last region may be shorter. */
	uint64_t region = verifier->position < verifier->settings.bytes
				  ? verifier->position / region_bytes
				  : (verifier->settings.bytes + region_bytes - 1) / region_bytes;

	if (verifier->suspect_count > 0 && verifier->suspects[0].region < region)
		return verifier->suspects[0].region;
	return (uint32_t)region;
}

static uint64_t smaller(uint64_t one, uint64_t other)
{
	return one < other ? one : other;
}

static uint64_t region_end(const struct verifier *verifier, uint64_t region)
{
	return smaller((region + 1) * verifier->settings.region_bytes, verifier->settings.bytes);
}

/* --- suspects --- */

static void suspect(struct verifier *verifier, uint64_t region)
{
	uint64_t now_ms = verifier->ports.now_ms(verifier->ports.context);

	verifier->suspects = memory_resize(verifier->suspects, (verifier->suspect_count + 1) *
								       sizeof(*verifier->suspects));
	verifier->suspects[verifier->suspect_count++] = (struct suspect){
		.region = (uint32_t)region,
		.since_ms = now_ms,
		.next_ms = now_ms,
		.pause_ms = PAUSE_FIRST_MS,
	};
}

static void settle(struct verifier *verifier, struct suspect *suspect)
{
	size_t at = (size_t)(suspect - verifier->suspects);

	differences_free(&suspect->steady);
	verifier->suspect_count--;
	memmove(suspect, suspect + 1, (verifier->suspect_count - at) * sizeof(*suspect));
}

static void report(const struct verifier *verifier, enum finding_kind kind, uint32_t region,
		   const struct differences *differences)
{
	struct finding finding = {.kind = kind, .region = region, .differences = differences};

	verifier->ports.found(verifier->ports.context, &finding);
}

/* All of the region. False when a leg cannot be read. */
static bool look(const struct verifier *verifier, uint32_t region, struct differences *seen)
{
	uint64_t begin = region * verifier->settings.region_bytes;
	uint64_t end = region_end(verifier, region);

	for (uint64_t offset = begin; offset < end; offset += VERIFIER_PIECE_BYTES) {
		size_t bytes = (size_t)smaller(end - offset, VERIFIER_PIECE_BYTES);
		const uint8_t *const *legs =
			verifier->ports.read(verifier->ports.context, offset, bytes);

		if (!legs)
			return false;
		differences_find(seen, legs, verifier->settings.leg_count, bytes,
				 (uint32_t)((offset - begin) / DIFFERENCE_BLOCK_BYTES));
	}
	return true;
}

/* Of a region that may have been written: only what no write has changed since the first look can be more than a write. */
static bool remains_suspect(struct suspect *suspect, struct differences *seen)
{
	if (suspect->looks++ > 0) {
		differences_keep_steady(&suspect->steady, seen);
		return suspect->steady.count > 0;
	}
	suspect->steady = *seen;
	*seen = (struct differences){0};
	return true;
}

static bool is_late(const struct verifier *verifier, const struct suspect *suspect)
{
	return verifier->ports.now_ms(verifier->ports.context) >=
	       suspect->since_ms + VERIFIER_PROVE_MS;
}

static void postpone(const struct verifier *verifier, struct suspect *suspect)
{
	suspect->next_ms = verifier->ports.now_ms(verifier->ports.context) + suspect->pause_ms;
	suspect->pause_ms = smaller(2 * suspect->pause_ms, PAUSE_MAX_MS);
}

/* True when nothing more is to be found out. */
static bool judge(const struct verifier *verifier, struct suspect *suspect, enum verifier_word word,
		  struct differences *seen)
{
	if (word == VERIFIER_QUIET) {
		report(verifier, differences_zero_legs(seen) ? FINDING_ZEROED : FINDING_DIFFERS,
		       suspect->region, seen);
		return true;
	}
	if (!remains_suspect(suspect, seen))
		return true;
	if (is_late(verifier, suspect)) {
		report(verifier, word == VERIFIER_UNSYNCED ? FINDING_UNSYNCED : FINDING_UNPROVEN,
		       suspect->region, &suspect->steady);
		return true;
	}
	postpone(verifier, suspect);
	return false;
}

static void look_again(struct verifier *verifier, struct suspect *suspect)
{
	struct differences seen = {0};
	uint64_t watch;
	enum verifier_word word =
		verifier->ports.watch(verifier->ports.context, suspect->region, &watch);
	bool is_settled = true;

	if (word != VERIFIER_QUIET && suspect->looks >= LOOKS_MAX && !is_late(verifier, suspect)) {
		postpone(verifier, suspect);
		return;
	}
	if (!look(verifier, suspect->region, &seen)) {
		report(verifier, FINDING_UNREADABLE, suspect->region, &seen);
	} else if (seen.count > 0) {
		if (word == VERIFIER_QUIET)
			word = verifier->ports.end_watch(verifier->ports.context, watch);
		is_settled = judge(verifier, suspect, word, &seen);
	}
	differences_free(&seen);
	if (is_settled)
		settle(verifier, suspect);
}

/* --- reading on --- */

/* Is anything different in a part of the piece that was read? */
static bool differs(const struct verifier *verifier, const uint8_t *const *legs, uint64_t begin,
		    uint64_t end)
{
	for (size_t leg = 1; leg < verifier->settings.leg_count; leg++)
		if (memcmp(legs[0] + begin, legs[leg] + begin, (size_t)(end - begin)) != 0)
			return true;
	return false;
}

/* A region that is suspected is read as a whole, so what is left of it need not be read here. */
static void read_on(struct verifier *verifier)
{
	uint64_t begin = verifier->position;
	uint64_t end = smaller(begin + VERIFIER_PIECE_BYTES, verifier->written_end);
	const uint8_t *const *legs =
		verifier->ports.read(verifier->ports.context, begin, (size_t)(end - begin));

	if (legs && !differs(verifier, legs, 0, end - begin)) {
		verifier->position = end;
		return;
	}
	while (verifier->position < end) {
		uint64_t region = verifier->position / verifier->settings.region_bytes;
		uint64_t next = region_end(verifier, region);

		if (!legs ||
		    differs(verifier, legs, verifier->position - begin, smaller(next, end) - begin))
			suspect(verifier, region);
		else
			next = smaller(next, end);
		verifier->position = next;
	}
}

static void skip_unwritten(struct verifier *verifier)
{
	uint64_t from = verifier->position / verifier->settings.region_bytes;
	uint64_t end;
	uint64_t first =
		verifier->ports.next_written(verifier->ports.context, (uint32_t)from, &end);

	assert(from <= first && first < end);
	if (first > from)
		verifier->position = region_end(verifier, smaller(first - 1, UINT32_MAX));
	verifier->written_end = region_end(verifier, smaller(end - 1, UINT32_MAX));
}

static struct suspect *next_suspect(const struct verifier *verifier)
{
	struct suspect *next = verifier->suspects;

	for (size_t i = 1; i < verifier->suspect_count; i++)
		if (verifier->suspects[i].next_ms < next->next_ms)
			next = &verifier->suspects[i];
	return verifier->suspect_count > 0 ? next : NULL;
}

enum verifier_state verifier_step(struct verifier *verifier, uint64_t *next_ms)
{
	struct suspect *next = next_suspect(verifier);

	if (next && next->next_ms <= verifier->ports.now_ms(verifier->ports.context)) {
		look_again(verifier, next);
		return VERIFIER_READS;
	}
	if (verifier->position < verifier->settings.bytes &&
	    verifier->suspect_count < VERIFIER_SUSPECTS) {
		if (verifier->position < verifier->written_end)
			read_on(verifier);
		else
			skip_unwritten(verifier);
		return VERIFIER_READS;
	}
	if (!next)
		return VERIFIER_DONE;
	*next_ms = next->next_ms;
	return VERIFIER_WAITS;
}
