/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One device of a node (drivers/md/dm.c, dm-ioctl.c): its live and its loaded
 * table, suspending, and the I/O that waits meanwhile.
 */
#ifndef CLOGD_SIM_MAPPED_DEVICE_H
#define CLOGD_SIM_MAPPED_DEVICE_H

#include "tests/sim/kernel/mirror_set.h"
#include "tests/sim/kernel/read_device.h"

struct table;

struct mapped_device {
	struct kernel *kernel;
	struct mirror *mirror;
	struct mirror_set *live;
	struct mirror_set *loaded;
	struct read_device
		reads; /* of a labelled mirror; the rest is about the mirror target then */
	/* The device above these two, which administrators suspend and resume. */
	struct {
		bool blocks_io, suspended;
		struct list deferred;
		bool is_removed; /* it goes first: the devices below it may take long */
	} top;
	bool suspended;
	uint64_t resumed_us; /* when that ended last */
	bool block_io;       /* DMF_BLOCK_IO_FOR_SUSPEND */
	bool noflush;        /* DMF_NOFLUSH_SUSPENDING */
	struct list deferred;
	uint32_t pending_io; /* mapped, not ended */
	struct waitlist waiting;
	/* Whoever does more than one step with the device holds this. */
	struct fiber_mutex administration;
	bool is_changing;         /* it is being given other legs, by its agent */
	bool has_new_legs;        /* loaded by clogd's helper, and not yet in use */
	uint64_t new_legs_length; /* of the longest table that the helper has wanted meanwhile */
	bool is_taking_legs;      /* that helper is resuming it with them */
	uint64_t
		helper_delay_us; /* for a story: the next helper that changes it starts that late */
	bool closing;            /* clients stay away */
	uint32_t open_count;
	struct waitlist closing_waiting;
};

struct mapped_device *mapped_device_new(struct kernel *kernel, struct mirror *mirror);
/* Loads a table; 0 or negative errno. A loaded one is dropped first. From here on: from fibers. */
int mapped_device_load(struct mapped_device *device, const struct table *table);
/* Drops the loaded table. */
void mapped_device_clear(struct mapped_device *device);
void mapped_device_suspend(struct mapped_device *device, bool noflush);
/* Takes the loaded table, if any, into use. `drop_first`: the old one is destroyed before the new one resumes. */
void mapped_device_resume(struct mapped_device *device, bool drop_first);
/* The same in two halves. I/O goes on after the first, which returns the former table; the second may wait long for its DTR. */
struct mirror_set *mapped_device_begin_resume(struct mapped_device *device, bool drop_first);
void mapped_device_end_resume(struct mapped_device *device, struct mirror_set *old);
void mapped_device_remove(struct mapped_device *device);
/* It is a labelled mirror without the own target. Only then do `reads` and `top` count. */
bool mapped_device_has_read_device(const struct mapped_device *device);
/* Of such a mirror. The suspend waits for the I/O in the devices below, which stay as they are. */
void mapped_device_suspend_top(struct mapped_device *device);
void mapped_device_resume_top(struct mapped_device *device);

/* These two from anywhere. bio->done is called at the end. */
void mapped_device_submit(struct mapped_device *device, struct bio *bio);
void mapped_device_end_io(struct bio *bio);

/*
 * A daemon answers a RESUME without judging the table if it does not know the table, or is stopping. Its kernel reconnects
 * before it writes.
 */
bool mapped_device_is_unjudged(const struct mapped_device *device);
/* In its daemon's status. The RESUME of a table that has reconnected is answered with 0 even then. */
bool mapped_device_shows_refused(const struct mapped_device *device);

#endif
