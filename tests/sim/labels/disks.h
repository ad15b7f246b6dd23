/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The labels on the disks of one mirror, as bytes. A write that is under way when its node loses power lands in part, and one
 * that has timed out lands late. Also has the functions of daemons/shared/labels/label_disk.h and label_scan.h.
 */
#ifndef CLOGD_SIM_LABEL_DISKS_H
#define CLOGD_SIM_LABEL_DISKS_H

#include "cluster/state/label/label.h"
#include "tests/sim/settings.h"

struct daemon;
struct label_read;
struct mirror;

/* Of the device numbers that stand for whole disks (san.paths). */
#define DISKS_MAJOR 8

/* Of a label: the ring's copy follows the ring directly. */
#define DISKS_AREA_BYTES (LABEL_BYTES + LABEL_RING_BYTES)

struct label_area {
	uint8_t *bytes;     /* DISKS_AREA_BYTES; NULL: nothing was ever written */
	struct label label; /* what they say */
	bool has_signature; /* of another program */
};

struct labels {
	struct label_area areas[LEG_DEVICES];
	char given_ids[LEG_DEVICES][DISK_ID_SIZE];             /* by the last disks_format() */
	uint64_t stalled_until_us[NODES_MAX + 1][LEG_DEVICES]; /* no record lands before */
	bool stalls_between_copies; /* a stall may also begin after the write to the copy of the ring */
	uint64_t read_delay_us;     /* added to each read of a daemon */
	uint32_t logins[LEG_DEVICES]; /* how often all nodes have connected to the disk anew */
	struct {
		uint32_t disk;
		struct label_area area; /* without bytes: there is no snapshot */
		uint8_t *log, *map;
		uint32_t *content; /* of a thin disk */
	} snapshot;
	/*
	 * Only an administrator can start the mirror. After a failure to save, daemons cannot rule out that all legs were rolled
	 * back, or, if one was, that the others were dropped. The latter also holds if half of the nodes were reinstalled since.
	 * Nor can they rule out that a bare leg went on alone, unless most nodes remember the mirror.
	 */
	bool needs_force;
	uint32_t unsaved; /* nodes, as bits: a daemon has started there after a failure to save */
	uint32_t reinstalled;                      /* nodes, as bits: while a leg was rolled back */
	const struct label_record *adopted_record; /* what "clogctl adopt" has made of the table */
	uint32_t adopted;                          /* nodes, as bits: they have saved that */
	/* How far "clogctl create" has come. */
	enum { CREATION_BEGUN, CREATION_STARTED, CREATION_FINISHED } creation;
};

/* The disk's present number on the node of the calling process, as MAJOR:MINOR. */
void disks_number(uint32_t disk, char *number, size_t size);
/* The daemon's port read_label. */
void disks_read_for_daemon(struct daemon *daemon, const struct label_read *read);
/* From a process. Gives the disk a new identity and an empty log area. `replaces`: as in the header. 0 or a negative errno. */
int disks_format(uint32_t disk, const char *replaces);

/* From a process, as clogctl's zeroing.c: a disk that it has just labelled is zeroed, and gets a write map. False: it cannot. */
bool disks_zero(uint32_t disk);

/* The same at once, for these regions of all disks of the mirror that this node reaches. */
void disks_zero_growth(struct mirror *mirror, uint32_t node, uint32_t first_region,
		       uint32_t end_region);

/* The array takes a snapshot of a disk that has a label. */
void disks_take_snapshot(struct mirror *mirror, uint32_t disk);
/* The other legs know of a later record on that disk. Without that, nobody can notice a rollback (docs/reliability.md). */
bool disks_snapshot_is_outdated(const struct mirror *mirror);
/* Its label and its log area are those of the snapshot again. Its data is worthless, as that of an exchanged disk (legs.h). */
void disks_roll_back(struct mirror *mirror);

/*
 * Another program writes to the disk: one header and the data are worthless. With `has_signature` it has formatted the disk, which
 * erases the log too. Without, only the header shows it.
 */
void disks_overwrite(struct mirror *mirror, uint32_t disk, bool has_signature);

/* The label of that disk has other legs in use, and the mirror has none of these any more. */
bool disks_label_names_former_legs(const struct mirror *mirror, uint32_t disk);

#endif
