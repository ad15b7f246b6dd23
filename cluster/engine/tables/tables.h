/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * CTR and DTR: tables of the kernel come and go. What becomes of their requests depends on the table's state; "early" is
 * one that was suspended before its ATTACH was ordered. tablestate.c says what leads from one state to the next.
 *
 *              OPENING    INACTIVE   RESUMING,     ACTIVE     early, RELEASING,     SUSPENDED
 *                                    REATTACHING              RELEASED, DETACHING
 *   CTR 1      held       answered   answered      answered   answered              answered
 *   RESUME     held       attach 2   held          answered   held                  attach 2
 *   POSTSUSP.  answered   answered   early         release    held                  answered
 *   DTR        gone       gone       gone          gone       gone                  gone
 *
 * 1  Of the same table, whose kernel reconnects or asks again. Where another table has got its number, this one is gone
 *    without a DTR.
 * 2  When no other table of the log is in use. Of two tables that met a new daemon, the second is served by the
 *    attachment of the first: ACTIVE at once. One beside which another is live is refused: two mirrors with one UUID.
 */
#ifndef CLOGD_CLUSTER_TABLES_H
#define CLOGD_CLUSTER_TABLES_H

#include <stdint.h>

struct disk_finished;
struct engine;
struct instance;
struct locallog;
struct ulog_request;

void tables_construct(struct engine *engine, const struct ulog_request *request);
/* A CTR that came at `asked_ms` waits: this daemon is about to hear which legs have all data. */
bool tables_is_early(const struct engine *engine, const struct ulog_request *request,
		     uint64_t asked_ms);
void tables_opened(struct engine *engine, const struct disk_finished *job);
void tables_destroy(struct engine *engine, const struct ulog_request *request);
/* With each housekeeping. */
void tables_follow(struct engine *engine);

/* The end of the daemon: all logs, without a word to anybody. */
void tables_free_all(struct engine *engine);

#endif
