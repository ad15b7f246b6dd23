/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves what is known of mirrors' legs (legs_file.h) in a thread, one after the other: a disk may take seconds, or be the
 * one that fails, and all writes of this node wait for the loop.
 *
 * A record that cannot be saved is kept in /run for the next daemon. After a reboot, that node must not vouch for its older
 * record. So the witness file is truncated too, which the next daemon takes for "no witness". It is restored when everything
 * else has been saved.
 */
#ifndef CLOGD_DAEMONS_LEG_SAVES_H
#define CLOGD_DAEMONS_LEG_SAVES_H

#include <stdbool.h>
#include <stddef.h>

#include "cluster/state/record/mirror_record.h"
#include "daemons/clogd/process/workers.h"
#include "daemons/shared/files/legs_file.h"

struct leg_saves;

/* Both arguments are borrowed. To be freed after them: what a stuck thread still uses stays. */
struct leg_saves *leg_saves_new(struct workers *workers, const char *unsaved_directory);
void leg_saves_free(struct leg_saves *saves);

/* Finds out whether a record's file is missing. Once, before any record or witness file is recalled or saved. */
void leg_saves_load_index(struct leg_saves *saves);
/* As legs_file_store(); `bytes` are copied. A failure is logged. */
void leg_saves_add(struct leg_saves *saves, enum saved_kind what, const char *uuid,
		   const void *bytes, size_t size);
/*
 * As legs_file_load(), followed by the records that an earlier daemon could not save. These are saved again. `take` returns
 * false for a damaged one. Recall the witness file last: if any vital file was damaged or missing, a truncated one follows it and
 * takes its place.
 */
void leg_saves_recall(struct leg_saves *saves, enum saved_kind what, void *context,
		      saved_function *take);
/* Tries the saves that have failed again, unless others are under way. */
void leg_saves_retry(struct leg_saves *saves);
/* The same every few seconds, so that a node without a running mirror recovers too. Returns when to call it again, or UINT64_MAX. */
uint64_t leg_saves_follow(struct leg_saves *saves, uint64_t now_ms);
/* The negative errno with which the latest save of the legs that this mirror uses has failed, or 0. */
int leg_saves_error(struct leg_saves *saves, const char *uuid);
/* A save is pending on which a change of this mirror's legs depends. */
bool leg_saves_hold_up(const struct leg_saves *saves, const char *uuid);
/* Calls `proceed` in the loop's thread when all such saves have ended or failed, which may be at once. */
void leg_saves_await(struct leg_saves *saves, const char *uuid, void (*proceed)(void *context),
		     void *context);
/* legs_entry_covers() for the entry on stable storage. Reads files, so it may block. */
bool leg_saves_suffice(const char *uuid, uint32_t configured_id, const struct legs_layout *layout);
/* Whether something is still to be saved. */
bool leg_saves_are_pending(const struct leg_saves *saves);

#endif
