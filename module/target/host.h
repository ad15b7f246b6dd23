/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the target's decisions need of the kernel or the simulator. The host embeds struct target and struct target_io in its own. */
#ifndef CLOGD_MODULE_TARGET_HOST_H
#define CLOGD_MODULE_TARGET_HOST_H

#include "target.h"

/* --- These never wait, and may be called with the lock or by an interrupt --- */

void host_lock(struct target *target);
void host_unlock(struct target *target);
uint64_t host_now_ms(struct target *target);
/* The job runs once after that time; a delay is ignored if the job is planned already. A job never runs beside itself. */
void host_wake(struct target *target, enum target_job job, unsigned int delay_ms);
/* Makes host_wait() look at its condition again. */
void host_signal(struct target *target);

/*
 * Count the writes under way, apart for even and odd epochs, without memory that processors share. The first two end with a full
 * memory barrier, and the third begins with one.
 */
void host_count_begun(struct target *target, uint32_t epoch);
void host_count_ended(struct target *target, uint32_t epoch);
bool host_have_all_ended(struct target *target, uint32_t epoch);

/* The device is being suspended without a flush, so device-mapper takes I/O back, and repeats it after the resume. */
bool host_takes_io_back(struct target *target);

enum host_result { HOST_SUCCESS, HOST_FAILURE, HOST_TAKE_BACK };
/* Not with the lock. */
void host_end(struct target *target, struct target_io *io, enum host_result result);

/* --- These may wait --- */

void host_wait(struct target *target, bool (*is_over)(struct target *target));
void host_sleep(struct target *target, unsigned int ms);
/* Returns when no job runs or is planned. */
void host_end_jobs(struct target *target);
/* Makes the daemon look at the letters. */
void host_announce_error(struct target *target);

/* From now on, the table's words and status have only these legs, and that device-set number. */
void host_show_legs(struct target *target, unsigned int legs, uint32_t devices_id);

/* Begins to write the same bytes to `target->legs`, or to flush them. target_write_ended() follows. */
void host_write(struct target *target, struct target_io *io);
/* Writes and copies under way no longer wait for legs that are not in `target->legs`. Their I/O to such legs is left behind. */
void host_leave_writes(struct target *target);
/* Whether a read or write of one of these legs is under way, also one that was left behind. */
bool host_uses_legs(struct target *target, unsigned int legs);
/* Begins to read `io->leg`. target_read_ended() follows. */
void host_read(struct target *target, struct target_io *io);
/* Copies the region from the leg `source` to the others of `legs`, with target_begin_copy_write(). Returns the legs that have failed. */
unsigned int host_copy(struct target *target, uint32_t region, unsigned int source,
		       unsigned int legs);

/* --- Requests to the daemon. All but host_clear() wait until a daemon answers --- */

/* MARK and FLUSH. False: writes must not begin. */
bool host_mark(struct target *target, const uint64_t *regions, unsigned int count);
/* CLEAR of regions or ranges. A later request arrives later. False: there was no memory. */
bool host_clear(struct target *target, const uint64_t *regions, unsigned int count);
/* IS_CLEAN, with a question (questions.h) or with the range of an extent to borrow. */
uint32_t host_ask(struct target *target, uint64_t question);
/* GET_RESYNC_WORK. TARGET_NO_REGION: there is none. */
uint32_t host_get_work(struct target *target);
/* SET_REGION_SYNC. */
void host_report(struct target *target, uint32_t region, bool is_in_sync);

#endif
