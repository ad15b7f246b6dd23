/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One loaded table of a mirror (drivers/md/dm-raid1.c): its worker, which does
 * one thing after the other and is blocked by every request to the daemon, and
 * the I/O to the legs.
 */
#ifndef CLOGD_SIM_MIRROR_SET_H
#define CLOGD_SIM_MIRROR_SET_H

#include "tests/sim/kernel/own_target.h"
#include "tests/sim/kernel/region_hash.h"
#include "tests/sim/shared/legs.h"
#include "tests/sim/shared/san.h"

struct legs_layout;
struct table;

struct mirror_set {
	struct kernel *kernel;
	struct mirror *mirror;
	struct kernel_log *log;
	struct own_target *
		own; /* not NULL: that target has the table, and the mirror's worker does not run */
	struct region_hash hash;
	uint32_t region_count;
	uint32_t leg_count;
	uint32_t devices_id;
	const struct definition
		*definition;              /* of the administrator's table that it was made from */
	const struct legs_layout *layout; /* of the table; NULL: the administrator's legs */
	uint8_t first_leg;
	uint32_t excuses; /* bits: the documented cases that it is exposed to (checks/exposure.h) */
	int resumed;      /* what its RESUME was answered; the kernel goes on in any case */
	bool reads_pass_by; /* to the first leg: the others may lack data */
	struct san_devices devices;
	bool has_wrong_log;
	uint32_t places[SET_LEGS_MAX];    /* of the table's n-th mirror; or LEG_NOTHING */
	uint32_t leg_order[SET_LEGS_MAX]; /* the disks that it has there */
	/* The same as it was loaded, for I/O. The own target may have dropped legs since, which those above no longer have. */
	struct loaded_leg {
		struct leg_device device;
		uint32_t right_disk;
	} loaded[SET_LEGS_MAX];
	struct copy *copy;                    /* the last one */
	uint32_t copy_requests[SET_LEGS_MAX]; /* under way, by the index in `loaded` */
	uint32_t default_mirror;              /* index into leg_order */
	uint32_t error_count[SET_LEGS_MAX];
	uint32_t write_errors; /* bits by index: a write, a flush or a copy failed */
	uint32_t dead_legs;    /* of these: not only a copy */
	struct list reads;
	struct list writes;
	struct list failures;
	struct list holds;
	bool errors_handled;
	bool in_sync;
	bool has_written; /* its worker has taken a write or a flush; for the checks */
	bool log_failure;
	bool leg_failure;
	bool suspending; /* ms->suspend */
	bool noflush;    /* of the suspend under way: held writes are given back */
	/* the work queue */
	bool work_pending;
	bool stopped;
	uint64_t work_queued; /* number of the newest queued run */
	uint64_t work_done;   /* number of the newest finished run */
	struct waitlist work_waiting;
	struct waitlist flush_waiting;
	bool timer_pending;
	uint64_t timer_number;
	/* Who looks at the table (md->io_barrier): its suspend, and the next table, wait for them. */
	uint32_t readers;
	struct waitlist readers_waiting;
};

/* The constructor: CTR, GET_REGION_SIZE, and the first run of the worker. */
struct mirror_set *mirror_set_new(struct kernel *kernel, struct mirror *mirror,
				  const struct table *table, int *error);
/* The own target shows only these legs of `loaded` from now on, which are that layout. */
void mirror_set_show(struct mirror_set *set, uint32_t legs, const struct legs_layout *layout);
void mirror_set_destroy(struct mirror_set *set);
/* The table's n-th mirror. */
struct leg_device mirror_set_leg(const struct mirror_set *set, uint32_t index);
/* The disk that belongs there, or LEG_NOTHING. */
uint32_t mirror_set_right_disk(const struct mirror_set *set, uint32_t index);
/* The log device that belongs to it, even if it has the log in memory; or NULL. */
struct disk *mirror_set_log_disk(const struct mirror_set *set);
/* A leg, or the log device, is not the disk that belongs there. */
bool mirror_set_has_wrong_disk(const struct mirror_set *set);
void mirror_set_map(struct mirror_set *set, struct bio *bio);
/* Drops the region's pending count; the device ends the bio then. */
void mirror_set_end_io(struct mirror_set *set, struct bio *bio);
void mirror_set_presuspend(struct mirror_set *set);
void mirror_set_postsuspend(struct mirror_set *set);
void mirror_set_resume(struct mirror_set *set);
void mirror_set_wake(struct mirror_set *set);
/* dmsetup status. Returns the error of the request for the log's status. */
int mirror_set_status(struct mirror_set *set);
/* Of the table's n-th mirror, as in the status. */
char mirror_set_letter(const struct mirror_set *set, uint32_t index);
/* `set` may be NULL. */
bool mirror_set_is_copying(const struct mirror_set *set, uint32_t region);
/* clogd has taken the others out of use. */
bool mirror_set_has_one_leg(const struct mirror_set *set);
/* clogd has taken the log device out of use. */
bool mirror_set_has_log_in_memory(const struct mirror_set *set);
void mirror_set_wait_for_readers(struct mirror_set *set);
void mirror_set_dispatch_bios(struct mirror_set *set, struct list *bios);

/* mirror_io.c */
/* The index in `loaded` of the leg that is that disk. */
uint32_t mirror_set_loaded_index(const struct mirror_set *set, uint32_t disk);
/* From `source` to the others of `legs`. All legs are indices in `loaded`, or bits by these. */
void mirror_set_copy(struct mirror_set *set, uint32_t region, uint32_t source, uint32_t legs,
		     void (*done)(void *context, uint32_t failed_legs), void *context);
/* The copy no longer waits for legs that the own target has dropped. */
void mirror_set_leave_copy(struct mirror_set *set);
void mirror_set_recover(struct mirror_set *set, struct region *region);
/* `done` is called for each of these legs, and has to count the end of that write. */
void mirror_set_write_legs(struct mirror_set *set, struct bio *bio, uint32_t legs, leg_done done,
			   void *context);
void mirror_set_count_write(struct mirror_set *set, const struct bio *bio, int change);
void mirror_set_write_all(struct mirror_set *set, struct bio *bio);
void mirror_set_write_default(struct mirror_set *set, struct bio *bio);
void mirror_set_read(struct mirror_set *set, struct bio *bio, uint32_t index);
/* Past the mirror, to the first leg. */
void mirror_set_read_first(struct mirror_set *set, struct bio *bio);
/* The mirror to read from, or SET_LEGS_MAX when all have failed. */
uint32_t mirror_set_choose(const struct mirror_set *set);
bool mirror_set_any_valid(const struct mirror_set *set);
void mirror_set_hold(struct mirror_set *set, struct bio *bio);

#endif
