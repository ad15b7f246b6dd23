/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Everything that a daemon saves for the next one on its node. The contents are released formats. The files that hold them are
 * named in daemons/shared/files/saved_files.c.
 */
#ifndef CLOGD_CLUSTER_SAVED_H
#define CLOGD_CLUSTER_SAVED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* In the order in which they are recalled. The comments name the members of struct saved that each kind uses. */
enum saved_kind {
	/* Of a mirror, until the next boot: they describe the kernel's tables. */
	SAVED_ATTACHED, /* numbers: the nodes whose kernels use the log, or may hold marks in it */
	SAVED_UNATTENDED, /* numbers: the nodes whose daemon has ended while the mirror was suspended there */
	SAVED_ONE_LEG, /* value: a table's luid; numbers: the regions that it writes to one leg only */
	SAVED_LIVE,    /* value: the luid of the table that was live last */
	SAVED_LABELLED_TABLE, /* a flag: that table has the word "labelled" */
	SAVED_ERROR,          /* a flag: that table was given an error for a mark */
	/* numbers: the device-set number of a table that clogd has left suspended, and then 1 if it has the wrong disks */
	SAVED_SUSPENDED,
	SAVED_RECONNECTING, /* a flag: the kernel may be between the CTR and the RESUME of a reconnect */
	SAVED_INTERRUPTED, /* a flag: no daemon was running to receive that RESUME */

	/* Over reboots. */
	SAVED_KNOWN_NODES, /* of the node; numbers: those on which a clogd was ever seen */
	SAVED_LABEL,       /* bytes: the newest record of the labels that this node has seen */
	SAVED_SEEN_DISKS,  /* bytes: the names that the disks had last on this node */
	SAVED_LEGS, /* bytes: legs_entry_encode(). Is on stable storage before the mirror changes its legs */
	SAVED_OUTAGES,     /* bytes, for the status: since when legs are out of use */
	SAVED_COMPARISON,  /* bytes: comparison_encode() */
	SAVED_DEVICES,     /* bytes: saved_devices_encode() */
	SAVED_DISK_SET,    /* bytes: disk_set_save() */
	SAVED_GENERATIONS, /* bytes: how far any node has seen the labels advance */
	SAVED_WITNESS, /* of the node; bytes: whether the kinds above are complete. Is saved in order with them */
	SAVED_PREFERENCE, /* bytes: the identity of the disk that this node prefers to read */
	SAVED_FENCINGS, /* of the node; numbers: fencings_encode() of the fenced nodes that are not back */

	/* Of the node, until the next boot. Each value is the number of one of Corosync's rings. */
	SAVED_HEARD, /* numbers: the nodes that were not fenced since they were last seen, as of that ring */
	SAVED_SERVING_RING,    /* the last in which this node had quorum and the cluster's state */
	SAVED_UP_TO_DATE_RING, /* the last in which it knew the latest legs of all mirrors */

	/* Of the node, over reboots. */
	SAVED_FENCING_NODES, /* numbers: the other nodes that have `fencing = on` */

	/* Of a mirror, until a reboot. New kinds go last, because the tests pass these numbers to released code. */
	/* value: the luid of a table that has dropped legs; numbers: its device-set number then and now, and the legs that are left */
	SAVED_DROPPED,
	SAVED_KINDS,
};

/* All pointers are borrowed. One without a value, numbers and bytes stands for the removal of what was saved. */
struct saved {
	enum saved_kind kind;
	const char *uuid; /* NULL: it is of the node */
	uint64_t value;
	const uint32_t *numbers;
	size_t count;
	const void *bytes;
	size_t size;
};

/* Takes one that was read. False: it is damaged. */
typedef bool saved_function(void *context, const struct saved *saved);

static inline struct saved saved_flag(enum saved_kind kind, const char *uuid, bool is_set)
{
	static const uint32_t one = 1;

	return (struct saved){kind, uuid, .numbers = &one, .count = is_set};
}

static inline bool saved_is_empty(const struct saved *saved)
{
	return !saved->value && !saved->count && !saved->size;
}

/* With which disks this node used a mirror last. */
struct saved_devices {
	uint32_t devices_id;
	uint64_t changeovers;
};

#define SAVED_DEVICES_BYTES 12

void saved_devices_encode(struct saved_devices devices, uint8_t bytes[SAVED_DEVICES_BYTES]);
/* False: it is damaged. */
bool saved_devices_decode(const struct saved *saved, struct saved_devices *devices);

#endif
