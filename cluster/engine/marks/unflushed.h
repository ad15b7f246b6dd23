/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks whose writes have ended, but that a leg may yet turn out to lack: it may lose its cache with its power, or another disk
 * may have got them. They stay until the caches of the legs have been flushed, and the labels have been checked after that
 * (disk/label_check.h). One flush is for all writes that have ended when it begins, whichever node made them.
 */
#ifndef CLOGD_CLUSTER_UNFLUSHED_H
#define CLOGD_CLUSTER_UNFLUSHED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/regionset.h"

struct engine;
struct locallog;

enum last_flush {
	LAST_FLUSH_NONE,
	LAST_FLUSH_WANTED,
	LAST_FLUSH_BEGUN,
	LAST_FLUSH_DONE,
	LAST_FLUSH_FAILED
};

struct unflushed {
	struct regionset *waiting; /* for the next flush */
	struct regionset *begun;   /* for the one that is under way */
	bool has_writes;           /* `waiting` has more than copies of a resync */
	bool has_stream;           /* a sequential writer has left marks there */
	uint64_t flushing;         /* the serial number of the one that is under way; 0: none */
	uint64_t checking;         /* the ticket of the check that ends it; 0: none is under way */
	uint64_t cacheless_ms;     /* until then the legs are taken to have no volatile cache */
	bool outdated;             /* the one that is under way was begun for another table */
	uint64_t begun_ms;         /* of the last flush; 0: there was none */
	uint64_t retry_ms;         /* when a failed flush is repeated; 0: the last did not fail */
	uint64_t safe_ms;          /* what had ended before is on stable storage; 0: not known */
	uint64_t copied_ms;        /* when a resync ended that makes a leg complete; 0: none has */
	enum last_flush last;      /* of a table that is suspended */
};

void unflushed_init(struct unflushed *unflushed);
void unflushed_free(struct unflushed *unflushed); /* what it holds */
/* Another table, or another state: nothing is known, and nothing waits. */
void unflushed_forget(struct unflushed *unflushed);

/* Might a write that ended at that time be lost? */
bool unflushed_may_lose(const struct engine *engine, const struct locallog *log, uint64_t ended_ms);
bool unflushed_contains(const struct unflushed *unflushed, uint32_t region);
/* Their writes have ended. */
void unflushed_add_written(struct unflushed *unflushed, const struct regionset *regions);
/* True when it was there. */
bool unflushed_remove(struct unflushed *unflushed, uint32_t region);
uint64_t unflushed_count(const struct unflushed *unflushed);

/* Begins a flush when it is time for one. */
void unflushed_follow(struct engine *engine, struct locallog *log);
/* The same when a sequential writer has left marks behind: that time comes sooner. */
void unflushed_follow_stream(struct engine *engine, struct locallog *log);
/*
 * A leg may count as complete only when its copies are on stable storage. Their marks are not enough: after a power failure the
 * mirror may start with that leg alone. Keeps log->are_copies_flushed up to date.
 */
void unflushed_follow_resync(struct engine *engine, struct locallog *log);
/* A flush may outlast the table that it was for, and then proves nothing about the writes of the next. */
bool unflushed_awaits(const struct locallog *log, uint64_t serial);
/* That flush has ended (ports.h): true when `begun`, and what waited if the legs have no such caches, is safe now. */
bool unflushed_ended(struct engine *engine, struct locallog *log, int result);
/* The check of the labels may have ended: true when it has, and `begun` is either safe or waits again. */
bool unflushed_checked(struct engine *engine, struct locallog *log);

#endif
