/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides how a node gets from the device-mapper devices that it has for a mirror to those that it is to have: at a start, a stop, a
 * reload, and a change of legs. daemons/shared/stack/executor.h performs the steps.
 *
 * A mirror is either one device, the top one, which users open. Or it is split: the top device is a delay target that sends
 * writes to the mirror target, and reads past it (daemons/shared/dm/legs_plan.h says why). A labelled mirror is always split,
 * unless it has the module's own target, which chooses the leg to read by itself.
 *
 * A change of legs has two halves, with a barrier between them that the engine opens once no node uses the old layout. Before it,
 * the new tables are loaded and the devices are suspended from the top down. After it, they are resumed from the bottom up.
 * The caller observes the devices once for each half, and then loops:
 *
 *     step = stack_next(&wanted, &observed, barrier);
 *     ... performs the step, unless it is STACK_DONE or STACK_WAIT ...
 *     error = stack_advance(&observed, &wanted, step, result of the step);
 *
 * So a half that was interrupted anywhere, or made for a layout that is outdated by now, is simply run again. That also serves
 * a node that lacks the first leg: it suspends without new tables, and its second half ends with STACK_TABLE_REPLACED.
 */
#ifndef CLOGD_CLUSTER_STACK_H
#define CLOGD_CLUSTER_STACK_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/mirror_record.h"
#include "common/device_gone.h"

enum stack_role {
	STACK_TOP,
	STACK_READ,  /* only in a split mirror */
	STACK_WRITE, /* the same */
	STACK_ROLES,
};

enum stack_target {
	STACK_NO_TABLE,
	STACK_MIRROR, /* with this mirror's log */
	STACK_DELAY,
	STACK_READS, /* the table of the read device */
	STACK_OTHER,
};

struct stack_table {
	enum stack_target target;
	uint64_t length_sectors;
	/* STACK_READS: it has so many legs from the start of the layout. It reads one, and another after an error. */
	uint8_t legs;
	uint8_t read_position; /* of that one in the layout */
	bool had_errors;       /* so the kernel has stopped reading some leg */
	/* The rest is for STACK_MIRROR only. */
	uint32_t devices_id;
	uint8_t spares;
	bool is_own_target; /* that of the module, which only the top device can have */
	uint16_t
		displaced; /* places for which it has another device than this node would use now */
};

struct stack_device {
	bool exists;
	bool suspended;
	struct stack_table live;
	struct stack_table loaded;
	/* Set by stack_advance(). */
	bool was_created;
	bool was_loaded;
	bool is_held_open; /* it could not be removed */
};

struct stack_observed {
	struct stack_device devices[STACK_ROLES];
	/* clogd began a change earlier and has not finished it, so what is suspended or loaded may be its own doing. */
	bool is_changing;
	/* The last stack_changing_sectors() of that change; 0: unknown. */
	uint64_t changing_sectors;
	uint32_t configured_id; /* of the administrator's table */
	uint16_t unusable;      /* places whose disk is absent or foreign on this node */
	/* Of a labelled mirror: stack_readable_legs() for the wanted layout. 0 for any other mirror. */
	uint8_t readable_legs;
	uint8_t read_position; /* of the leg that this node is to read; below `readable_legs`, or 0 */
	bool is_layout_unused; /* of a labelled mirror: it was only decided on, and may be withdrawn */
	uint64_t reserved_sectors; /* the top device of the split mirror is shorter by so much */
	/* What the nodes have agreed on, which the live table may not have yet. All zero: the live table tells. */
	uint64_t agreed_sectors;
	uint8_t agreed_spares;
	/* Set by stack_advance(). */
	bool has_begun; /* with another device than the read device */
	bool top_timed_out;
	int failure; /* of a step after which a loaded table has to be cleared; 0: none */
};

enum stack_goal {
	STACK_GOAL_LEGS, /* stack_wanted() */
	/*
	 * From no device to a split mirror, whose mirror target has `agreed_sectors`. The lower devices run at the barrier, and the top
	 * device behind it. If the wanted table of the top device has the own target, that is the only device.
	 */
	STACK_GOAL_START,
	STACK_GOAL_STOP,
	/* These concern one device, and give way to anybody who has begun to change that device. */
	STACK_GOAL_RELOAD, /* with the same legs */
	STACK_GOAL_SUSPEND_RESUME,
	STACK_GOAL_SUSPEND,
	STACK_GOAL_RESUME,
};

struct stack_wanted {
	enum stack_goal goal;
	enum stack_role
		role;     /* of the one device: STACK_TOP, or STACK_WRITE for any internal one */
	bool holds_reads; /* a start leaves the read device suspended */
	struct stack_table tables[STACK_ROLES]; /* STACK_NO_TABLE: there is to be no such device */
	/* The mirror target gets the table that it has once more, so that its kernel forgets errors. */
	bool is_reload;
	/* Sets of places, empty for a reload. */
	uint16_t places;    /* whose disks the layout needs, with LEGS_LOG_PLACE */
	uint16_t first_leg; /* of the layout */
};

enum stack_barrier { STACK_BARRIER_CLOSED, STACK_BARRIER_OPEN };

enum stack_action {
	STACK_DONE,
	STACK_WAIT,
	STACK_CREATE,
	STACK_LOAD,
	STACK_SUSPEND,
	STACK_RESUME,
	STACK_CLEAR, /* the loaded table */
	STACK_REMOVE,
};

enum stack_reason {
	STACK_NO_REASON,
	STACK_AT_BARRIER, /* the old layout is out of use here */
	STACK_BUSY, /* somebody else has suspended a device or loaded a table, or writes do not end */
	STACK_TABLE_REPLACED, /* the wanted table is not loaded, so the first half must be run again */
	STACK_LACKS_DISK,     /* the layout needs a disk that is absent or foreign here */
	STACK_GONE,           /* the top device was removed, or is no longer this mirror */
	STACK_FAILED,         /* see stack_observed.failure */
};

struct stack_step {
	enum stack_action action;
	enum stack_role role;
	enum stack_target target; /* STACK_LOAD: what kind of table */
	unsigned int
		timeout_s; /* STACK_SUSPEND: give up with -ETIMEDOUT after this time; 0: never */
	/*
	 * STACK_RESUME: fail with -EAGAIN unless a daemon has accepted the live table of the mirror target. The kernel resumes
	 * a table that was refused, or that no daemon has heard of, and the other nodes may give up its legs at any time.
	 */
	bool needs_accepted_table;
	unsigned int
		patience_s; /* the step is repeated for so long while it fails, unless the device is gone */
	enum stack_reason reason; /* STACK_WAIT */
};

/* Long enough for the writes in flight to end, unless the mirror target holds them. */
#define STACK_DRAIN_S 20
/* The same while other nodes wait for this one. */
#define STACK_SHORT_DRAIN_S 2
/* udev and clogd's probes open a device for a moment. */
#define STACK_OPEN_S 5
/* clogd's helper keeps devices open or locked while it waits for I/O, and the kernel takes 15 s to repeat a lost request. */
#define STACK_HELPER_S 30

/* How many legs of the entry's layout, from the first on, have every completed write. An entry with epoch 0 has one. */
uint8_t stack_readable_legs(const struct legs_entry *entry);
/* The position of that leg in the entry's layout, or -1 if it is not one of these. */
int stack_position_to_read(const struct legs_entry *entry, uint8_t place);
/*
 * Fills in what a labelled mirror is to read under `layout`, which may be NULL; the devices must have been observed. `entry` is
 * the one that the daemon has published, all zero if there is none: then only the first leg is read. If it has another layout,
 * `layout` was overtaken, perhaps because its first leg has failed. A mirror that has `layout` then keeps the reads that it has,
 * until the change that follows. `preferred`: a place, or -1.
 */
void stack_choose_reads(struct stack_observed *observed, const struct legs_layout *layout,
			const struct legs_entry *entry, int preferred);
bool stack_is_split(const struct stack_observed *observed);
/* `layout` NULL asks for a reload. The length is the present one, unless a redefinition has given the mirror more. */
struct stack_wanted stack_wanted(const struct legs_layout *layout,
				 const struct stack_observed *observed);
/* A reload of a labelled mirror that gives it the own target, or splits it. Both halves can follow each other at once. */
struct stack_wanted stack_wanted_form(bool has_own_target, const struct stack_observed *observed);
/* The mirror is split or not as wanted. If it is, it is long enough and reads the wanted legs, whatever its mirror target has. */
bool stack_has_wanted_form(const struct stack_wanted *wanted,
			   const struct stack_observed *observed);
struct stack_step stack_next(const struct stack_wanted *wanted,
			     const struct stack_observed *observed, enum stack_barrier barrier);
/* The table for a STACK_LOAD. */
struct stack_table stack_table_to_load(const struct stack_wanted *wanted,
				       const struct stack_observed *observed,
				       struct stack_step step);
/*
 * Notes the effect of a step that returned `result`, 0 or a negative errno. Returns 0 if stack_next() knows how to continue,
 * and otherwise that error.
 */
int stack_advance(struct stack_observed *observed, const struct stack_wanted *wanted,
		  struct stack_step step, int result);
/* What the engine is told of a STACK_DONE or STACK_WAIT: 0, -EBUSY, -ENXIO or DEVICE_GONE. Not for STACK_FAILED. */
int stack_result(struct stack_step step);
/* The device-set number that the mirror is to have. */
uint32_t stack_wanted_id(const struct stack_wanted *wanted);
/* The length of the longest mirror target that this change may have loaded. The caller saves it before the first step. */
uint64_t stack_changing_sectors(const struct stack_wanted *wanted,
				const struct stack_observed *observed);
/*
 * A leg that has vanished from the live table and is back as another device is `displaced`. It counts as failing, so it is
 * dropped and then taken back. The last complete leg cannot be dropped: returns the legs that need a reload instead.
 */
uint16_t stack_legs_to_reload(const struct legs_layout *layout, uint16_t displaced,
			      uint16_t failing);

#endif
