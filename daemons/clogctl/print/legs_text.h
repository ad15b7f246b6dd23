/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What there is to say of the disks of a mirror, above all of those that fail or are not in use. */
#ifndef CLOGD_CLOGCTL_LEGS_TEXT_H
#define CLOGD_CLOGCTL_LEGS_TEXT_H

#include "daemons/clogctl/answers/status.h"

/* Of a disk that is not in use. */
#define LEGS_TEXT_LEFT_ALONE "it stays out of use while a node has 'replace-legs = off'"

/*
 * Half a sentence: which leg, since when, why, how much it lacks, and what comes next. False when all are in use, or the
 * daemon does not say; then the text is empty.
 */
bool legs_text(const struct log_status *log, char *text, size_t size);
/* The same of legs in use that fail or hang: for a moment, or because no other one can replace them. */
bool legs_text_failing(const struct log_status *log, char *text, size_t size);

/* Everything about one disk but its name: its state, what it lacks, where it fails, and its identity. */
void legs_text_leg(const struct log_status *log, size_t number, char *text, size_t size);
void legs_text_log_device(const struct log_status *log, char *text, size_t size);
/* "in use", "not in use" or "failed". */
const char *legs_text_log_state(const struct log_status *log);

/*
 * The disks of a mirror in one word: "ok", "hanging", "resyncing", "degraded", "degraded,resyncing", "unsynced" (and nothing is being
 * copied) or "differ"; "-" while the daemon does not know.
 */
const char *legs_text_summary(const struct log_status *log);

/* "only 1 of 2 legs", in the place of a percentage if log_lacks_leg(). */
void legs_text_in_use(const struct log_status *log, char *text, size_t size);

#endif
