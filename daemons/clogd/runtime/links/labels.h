/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of shared/files/label_file.h. It never reads or writes a label itself: clogctl and the helper do. */
#ifndef CLOGD_DAEMONS_LABELS_H
#define CLOGD_DAEMONS_LABELS_H

#include <stddef.h>
#include <stdint.h>

struct runtime;
struct saved;

/* Publishes a SAVED_LABEL. */
void labels_recall_record(const struct saved *saved);
/* After that: messages call the mirrors by their names, and the engine knows their options. */
void labels_recall_published(struct runtime *runtime);
/* The helper has found newer labels than the record, which an earlier daemon could not save. */
void labels_catch_up(struct runtime *runtime, const char *uuid);
/* After each helper that may have written labels: all nodes save their generations, which reveal a later rollback. */
void labels_helper_ended(struct runtime *runtime, const char *uuid);
/* The verb "label" (verbs.h). */
void labels_verb(struct runtime *runtime, uint64_t call, const char *words);

#endif
