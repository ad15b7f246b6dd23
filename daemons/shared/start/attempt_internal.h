/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One attempt of labelled_up.c to start a mirror. */
#ifndef CLOGD_DAEMONS_ATTEMPT_INTERNAL_H
#define CLOGD_DAEMONS_ATTEMPT_INTERNAL_H

#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/start/labelled_up.h"

enum outcome {
	UP_GO_ON, /* with the next step of this attempt */
	UP_AGAIN,
	UP_DONE,
	UP_FAILED,
};

/* What lasts from one attempt to the next. */
struct start {
	const char *word;
	enum outcome outcome;
	uint64_t begun_ms;
	bool has_accepted_clones, has_forced;
	/* Once is enough. Each time takes blocks of the ring, on which a stalled write may still land. */
	bool has_advanced;
	bool has_named_suspects, has_named_failure;
};

/* Why a disk cannot be used. */
enum flaw {
	FLAW_NONE,
	FLAW_ABSENT,
	FLAW_CLONE,
	FLAW_TWINS, /* two devices have its label, and nothing tells which is the clone */
	FLAW_ROLLED_BACK,
	FLAW_OVERWRITTEN,
	FLAW_LOG_ERASED,
	FLAW_TOO_SMALL,
	FLAW_LARGE_SECTORS,
	FLAW_READ_ONLY,
};

struct attempt {
	const struct labelled_up *up;
	const struct labelled_list *list;
	const struct labelled_mirror *mirror;
	struct start *start;
	uint64_t waited_ms; /* since the command began */
	struct label_reading *reading;
	struct label_record record; /* the newest one, then with the daemon's disks and legs */
	struct start_answer answer;
	struct {
		enum flaw flaw;
		char number[DISK_NUMBER_SIZE];
		const struct label_disk *disk; /* NULL: it is absent, or has no label */
	} places[DISK_PLACES];
	char reason[LABELLED_REASON_SIZE];
};

/* --- attempt.c --- */

/* Sets the reason, and returns UP_FAILED. */
enum outcome attempt_refuse(struct attempt *attempt, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void attempt_warn(const struct attempt *attempt, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The disk with that identity, even if it is a clone; NULL: there is none. */
const struct label_disk *attempt_find_any(const struct label_reading *reading, const char *id);
/* Fills in `places`, for the disks of `record`. */
void attempt_look_at_disks(struct attempt *attempt);
uint16_t attempt_places_with(const struct attempt *attempt, enum flaw flaw);
uint16_t attempt_flawed_places(const struct attempt *attempt);
/* Appends a clause for each of these places that has a flaw. A log area shares that of its leg. */
void attempt_describe_flaws(const struct attempt *attempt, uint16_t places, char *text,
			    size_t size);
/*
 * A leg without a label shows that it was formatted only by differing from the others. Returns the places of those that differ from
 * `model`, which is a leg with a label if any is here.
 */
uint16_t attempt_find_formatted(const struct attempt *attempt, uint8_t *model);

/* --- attempt_force.c --- */

/* A disk that is here, but whose label is damaged or was overwritten; NULL: there is none. A complete leg is best. */
const struct label_disk *attempt_find_damaged(const struct attempt *attempt);
/* For a refusal that an administrator may overrule. Its reason is in `attempt` already. */
enum outcome attempt_refuse_or_force(struct attempt *attempt);
/* The daemon's refusals advise --force, which needs a leg to start from. */
bool attempt_is_beyond_force(const struct attempt *attempt);

#endif
