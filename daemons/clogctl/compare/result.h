/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a comparison of a mirror's legs has found, and how far it got; kept in a file of text over reboots. */
#ifndef CLOGD_CLOGCTL_RESULT_H
#define CLOGD_CLOGCTL_RESULT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/regionset.h"
#include "common/ulog.h"
#include "daemons/clogctl/compare/verifier.h"

struct result {
	char uuid[ULOG_UUID_SIZE]; /* of the log */
	uint64_t legs; /* a digest of legs and sizes: with others it is another mirror */
	uint64_t regions;
	uint64_t place;                         /* all below are settled; `regions`: finished */
	uint64_t begun_s;                       /* Unix time */
	uint64_t ended_s;                       /* of its last part */
	struct regionset *found[FINDING_KINDS]; /* owned */
};

void result_init(struct result *result);
void result_free(struct result *result);
bool result_is_finished(const struct result *result);
/* How many regions are of that kind. */
uint64_t result_count(const struct result *result, enum finding_kind kind);
/* What was found from there on will be found again. */
void result_go_back(struct result *result, uint64_t place);
/* A leg has failed since that place: what it did not give is read again, for it may work by then. */
void result_read_again(struct result *result, uint64_t place);

/* The regions that are proven to differ, by zeros or otherwise. */
uint64_t result_count_differing(const struct result *result);

/*
 * What the daemon is told of it, and finds in the file: "ENDED REGIONS DIFFERING UNPROVEN UNREADABLE DISCARDED UUID". Zeroed
 * regions count as differing, so that daemons of all versions warn of them. DISCARDED is always 0.
 */
void result_summary(const struct result *result, char *text, size_t size);

/* As text, without a NUL. */
void result_encode(const struct result *result, struct bytes_buffer *text);
/* 0 or -EBADMSG; then the result is as after result_init(). It must be so before, too. */
int result_decode(const char *text, struct result *result);

/* Of the last finished comparison, or of one that is to be continued. */
enum result_file { RESULT_FINISHED, RESULT_UNFINISHED, RESULT_FILES };
/* 0, -ENOENT, -EBADMSG or another negative errno. */
int result_load(enum result_file file, const char *uuid, struct result *result);
/* Replaces the file; a finished result also removes the unfinished one. 0 or a negative errno. */
int result_store(const struct result *result);

#endif
