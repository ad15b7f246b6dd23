/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The promises (docs/design.md, "Invariants"), each watched by its own file. The first one that is broken ends the run,
 * unless a documented case excuses it (excuses.h).
 */
#ifndef CLOGD_SIM_CHECK_H
#define CLOGD_SIM_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/ulog.h"

#include "tests/sim/checks/excuses.h"

struct bio;
struct daemon;
struct disk;
struct kernel;
struct kernel_log;
struct mapped_device;
struct mirror;
struct mirror_set;
struct node;
struct receiving_package;
struct world;

/* Where a check has failed. Each kind has only the members that make sense for it. */
struct violation {
	enum violation_kind kind;
	const struct mirror *mirror;
	const struct mirror_set *set; /* the table that reads, or has the mark */
	uint32_t region;
	uint32_t leg;           /* the device that was read */
	bool is_first_leg_only; /* no other may be used there, because of a resync */
	bool has_no_leg_left;   /* as in struct bio */
	uint64_t since_us;      /* when the comparison began */
};

/* check.c */
void check_init(struct world *world);

/* Fails the run, unless a documented case applies to that place at this time. */
void check_violated(struct world *world, const struct violation *violation, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Fails the run: nothing excuses this. */
void check_fail(struct world *world, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* check_answers.c: each request is answered once, and soon when all is well (5). */
void check_answer(const struct receiving_package *package, const struct ulog_reply *reply);
void check_stray_answer(struct kernel *kernel, const struct ulog_reply *reply);
void check_frozen(const struct daemon *daemon, const struct ulog_reply *reply);
/* A mirror whose kernel keeps marks writes to its legs. */
void check_write_begins(const struct kernel_log *log);
void check_answers_in_time(struct world *world);
/* `epoch`: of the daemon that answered the CTR of this reconnect. */
void check_resume_refused(struct kernel_log *log, uint32_t epoch, int result);
/* The loop does not spin. */
void check_ticked(struct daemon *daemon);

/* check_marks.c: what a kernel was promised to be dirty is dirty, on the device and in each replica (1). */
void check_flushed(struct kernel_log *log);
void check_disk(struct disk *disk);
void check_replicas(struct world *world);

/* check_data.c: reads return the truth, and what counts as in sync is equal (2, 4). */
/* `acked`: the last write of that block that was acknowledged when the read began. */
void check_read(const struct bio *bio, uint32_t acked);
void check_legs_equal(struct world *world);
/* The legs differ in the region, although `what`. */
void check_legs_differ(const struct mirror *mirror, uint32_t region, const char *what);
/* All nodes are off: what the log device calls clean must be equal. */
void check_blackout(struct world *world);

/* check_legs.c: what clogd has in use has all data, and what a leg that is not in use lacks is known. */
/* Now and then, and whenever clogd has a node use other legs. */
void check_first_legs(const struct mirror *mirror);
/* The tables with which a labelled mirror is about to start read no leg that was given up before, and lacks a write. */
void check_first_reads(const struct mapped_device *device);
/* The worker has heard that all is in sync. A labelled mirror has no flush under way then, whose error would be lost. */
void check_errors_are_forgotten(const struct mirror_set *set);
/* A region's last write has ended after a failed flush, so its copy never begins, and the next suspend never ends. */
void check_copy_is_forgotten(const struct mirror_set *set, uint32_t region);
/* A resync has written that block: a leg that could take the place of the first has lost no acknowledged write. */
void check_copied(const struct mirror_set *set, uint32_t leg, uint32_t block);
/* A node writes to `disk` (san.h) what is meant for that place: no disk is written that does not belong there. */
void check_written_disk(const struct mirror *mirror, uint32_t node, uint32_t right, uint32_t disk);
/* Of a daemon that has heard all that was ordered. */
void check_missing_legs(struct daemon *daemon);
/* No request of a program fails while a leg with all data works on its node. */
void check_no_error(const struct mapped_device *device, const struct bio *bio);

/* check_waits.c: no dead node is waited for without fencing (4). */
void check_waits(struct world *world);

/* check_digest.c: replicas at the same position are equal (3). */
void check_position(struct daemon *daemon);

/* check_founding.c: notes what a state is founded without (exposure.h). */
void check_founding(struct daemon *daemon);

/* check_converge.c: once nothing hurts any more, all comes to be well. */
bool check_all_joined(struct world *world);
bool check_all_records_agree(struct world *world);
bool check_all_quiet(struct world *world);
/* Every region is in sync; clients may be writing. */
bool check_all_resynced(struct world *world);
bool check_all_in_sync(struct world *world);
void check_explain(struct world *world);

#endif
