/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One run of "verify" on one mirror: verify_log.c compares its legs, and verify_repair.c makes them equal. */
#ifndef CLOGD_CLOGCTL_VERIFY_INTERNAL_H
#define CLOGD_CLOGCTL_VERIFY_INTERNAL_H

#include "daemons/clogctl/compare/leg_reader.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/verify/verify_log.h"

struct session {
	const struct log_status *log;
	const struct verify_options *options;
	struct leg_reader legs;
	size_t source; /* the leg that options->source names */
	const char *names[MIRROR_LEGS_MAX];
	struct result result;
	struct verifier *verifier;
	uint64_t bytes_read; /* of each leg */
	uint64_t begun_ms;
	uint64_t begun_at; /* in bytes of the mirror */
	uint64_t first_region;
	bool leg_failed;   /* or the mirror has other legs now, perhaps for that */
	uint64_t said_ms;  /* the progress */
	bool has_progress; /* on the terminal's last line */
	size_t findings;
	size_t failed_regions;      /* with more bad sectors than could be read around */
	struct json_object *object; /* for programs; or NULL */
	struct json_object *places, *bad_sectors; /* members of it */
};

/* verify_session.c */
/* Waits, and returns true when a signal asks for the end. It remains pending, for the next mirror. */
bool verify_rest(uint64_t ms);
void verify_clear_progress(struct session *session);
/* About the mirror as a whole: a line for people, or the member "reason" for programs. */
void verify_say(struct session *session, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* verify_repair.c: has the regions of the finished result copied, and takes those out of it that are. */
void verify_repair(struct session *session);

#endif
