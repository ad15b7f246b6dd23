/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's status, parsed: what every command prints from. The fields are
 * those of `clogctl status --json`; what the daemon did not say is 0 or "".
 */
#ifndef CLOGD_CLOGCTL_STATUS_H
#define CLOGD_CLOGCTL_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SECTOR_BYTES 512

struct json_object;

struct id_list {
	uint64_t *ids; /* owned by the status, as are all lists here */
	size_t count;
};

bool id_list_has(const struct id_list *list, uint64_t id);

struct node_regions {
	uint64_t node;
	uint64_t regions; /* in log_status.recovering: one region's number */
};

struct node_regions_list {
	struct node_regions *entries;
	size_t count;
};

struct counter {
	const char *name;
	uint64_t value;
};

struct counter_list {
	struct counter *entries;
	size_t count;
};

/* The last comparison of the legs; regions are 0 where there was none. */
struct verified_status {
	uint64_t node;    /* that made it */
	uint64_t ended_s; /* of the last one that read all regions, Unix time; 0: none has */
	uint64_t regions;
	uint64_t differing;
	uint64_t unproven;
	uint64_t unreadable;
};

/* Which disk a leg or the log device is. */
struct disk_status {
	const char *path; /* its name on this node; "": it is absent, or this node has not looked */
	const char *device;    /* MAJOR:MINOR of what this node's table has for it; or "" */
	bool is_absent;        /* on this node */
	const char *last_path; /* its name when this node last had it; or "" */
	const char *wwid;      /* of the disk itself, also if it has a label; or "" */
	const char *id;        /* the identity under which the cluster knows it; or "" */
	bool is_unverified;    /* this node cannot tell whether it has that disk */
};

/* A leg of the administrator's table. */
struct leg_status {
	struct disk_status disk;
	const char *state;     /* "in use", "copying", "not in use" */
	const char *preferred; /* for reading on this node: "read", "waiting", or "" if it is not */
	bool taken_out;        /* an administrator wants it out of use */
	bool is_replaced; /* its successor is complete, but it stays because another leg is not */
	const char *obstacle; /* why this node does not use a disk that answers; or "" */
	bool is_formatted;    /* by another program: the next order to return it has it erased */
	uint64_t lacking_regions;
	struct id_list failing_on;
	/* Of one that is not in use: */
	uint64_t since_s; /* Unix time; 0: not known */
	struct id_list failed_on;
	uint64_t returns_after_s; /* when it has worked that long */
};

/* A disk whose I/O neither ends nor fails. */
struct hanging_disk {
	uint64_t leg; /* from 1; 0: the log device */
	struct id_list nodes;
};

/* What is wrong around the mirror on this node. Each is the path of a device or file, or "". */
struct hazard_status {
	const char *swap;
	const char *state_directory;
	const char *no_flush_above;
	const char *no_flush_below;
	const char *no_cache_claimed;
	const char *bypass;
};

struct log_status {
	const char *uuid;
	const char *
		name; /* of the device on this node, as device-mapper spells it; "" when it has none */
	const char *title;      /* what people call it: the name as they typed it, or the uuid */
	const char *type;       /* "clustered-disk" or "clustered-core" */
	const char *kernel_log; /* "userspace", "clogd" with the module dm-log-clogd, or "" */
	bool is_module_advised;
	bool spreads_reads;
	const char *state;    /* "active", "joining", "suspended", "frozen", "refused", "failed" */
	const char *reason;   /* why it is not active */
	bool writes_wait;     /* on this node, for that reason */
	uint64_t suspended_s; /* for how long the device has been suspended on this node */
	uint64_t devices_id;  /* the device-set number of the administrator's table; 0: none */
	uint64_t region_bytes;
	uint64_t reserved_regions; /* of `regions`: users do not see them */
	uint64_t regions;
	uint64_t in_sync;
	bool has_write_map;
	uint64_t unwritten; /* by that map; the reserved regions may be among them */
	uint64_t dirty;
	uint64_t retained;
	uint64_t window_regions; /* 0: as the node's */
	uint64_t writer;         /* node; 0: none */
	struct id_list attached;
	struct id_list lost;    /* dead nodes that wait to be fenced */
	struct id_list unheard; /* nodes whose kernels may hold marks that no clogd knows */
	struct node_regions_list recovering;
	uint64_t resync_limit; /* bytes per second; 0: none */
	uint64_t
		resync_rate; /* likewise, of all nodes together; 0: not known, or nothing gets in sync */
	struct node_regions_list marked;
	const char *device; /* of the log; "" when it is kept in memory */
	struct disk_status log_disk;
	bool device_is_dead;
	bool lacks_backup;  /* this node could not keep a backup of the bitmap on the log device */
	bool log_on_legs;   /* its log device is a stand-in */
	bool log_in_memory; /* because its device failed, which it still does on these nodes: */
	struct id_list log_failing_on;
	uint64_t log_in_memory_s; /* for how long; 0: not known */
	bool degraded;            /* it works, but not on all its disks */
	bool resync_finishing;   /* all is copied, but only the first leg is recorded as complete */
	struct leg_status *legs; /* none where clogd has never handled them */
	size_t leg_count;
	struct hanging_disk *hanging; /* also where `legs` is empty */
	size_t hanging_count;
	bool left_alone;              /* clogd takes no disk back */
	uint64_t missed;              /* regions that legs lack which are not in use */
	struct id_list changing;      /* nodes that still use other legs than all are to use */
	uint64_t changing_s;          /* for how long there have been any */
	const char *change_waits_for; /* what the change of this node's table waits for; or "" */
	bool sizes_differ;            /* between the tables of the nodes */
	bool waits_for_fencing;
	size_t instances; /* tables on this node */
	/* The resync cannot end, because no complete leg can read so many sectors from that one on. */
	uint64_t lost_sector, lost_sector_count;
	bool repairs_sectors; /* a resync takes from another leg what the first one cannot read */
	struct hazard_status hazards;
	struct verified_status verified;
	struct counter_list counters;
};

/* A run of the fence-command. */
struct fence_attempt {
	uint64_t node, run_by;
	const char *state; /* running, succeeded, failed, stopped */
	uint64_t age_s, took_s;
	const char *output;
};

/* A mirror that should run on this node, and does not. */
struct missing_mirror {
	const char *uuid;
	const char *name;
	const char *reason;
};

struct node_status {
	uint64_t id; /* 0: not known yet */
	const char *version;
	uint64_t protocol;
	bool quorate;
	bool joined;
	struct id_list members;
	struct id_list other_half; /* may have quorum as well: writes wait until they are fenced */
	struct id_list unfenced;   /* have failed: legs do not change until they are fenced */
	struct fence_attempt *attempts; /* the oldest first */
	size_t attempt_count;
	struct missing_mirror *missing;
	size_t missing_count;
	const char *kernel;
	bool kernel_may_crash; /* in its mirror target */
	bool corosync_lacks_key;
	uint64_t configured_nodes;
	const char *fence_command; /* "": none */
	uint64_t uptime_seconds;
	const char *log_level;
	uint64_t window_regions;
	uint64_t hold_ms;
	bool fencing;
	struct id_list fencing_kept_on_by; /* empty unless this node has `fencing = off` */
	struct id_list too_old;            /* their daemons are older than 1.0, and are refused */
	bool lacks_io_uring;
	struct counter_list counters;
};

struct status {
	struct json_object *json; /* the strings are borrowed from it */
	struct node_status node;
	struct log_status *logs;
	size_t log_count;
};

/* 0, or -EBADMSG when the text is not a status; then there is nothing to free. */
int status_parse(const char *text, struct status *status);
void status_free(struct status *status);

/* It gets writes, whether or not it is complete. */
bool leg_is_in_use(const struct leg_status *leg);
/* 0: the daemon does not tell. */
size_t log_legs_in_use(const struct log_status *log);
/*
 * The mirror lacks a leg, and nothing is left to copy between the others. `in_sync` says nothing about its redundancy then:
 * with one leg it stays at whatever it was when the other one went.
 */
bool log_lacks_leg(const struct log_status *log);
/* The nodes on which a leg hangs, counted from 1, or for 0 the log device. The list is borrowed. */
struct id_list log_hanging_on(const struct log_status *log, uint64_t leg);
/* Whether a disk of the mirror hangs on one of these nodes. */
bool log_hangs_on_any(const struct log_status *log, const struct id_list *nodes);
bool disk_has_label(const struct disk_status *disk);
/* The log device as the table names it; for the log area of a labelled disk, that disk. */
const char *log_device_name(const struct log_status *log);
/* The daemon knows the disks of the mirror, and a log device is among them. */
bool log_lists_log_device(const struct log_status *log);
/* A leg, a spare or the log device fails or is not in use. A leg that is being resynced does not count. */
bool log_is_degraded(const struct log_status *log);
/* Regions are out of sync, and are being copied. */
bool log_is_resyncing(const struct log_status *log);
/* Some node is changing its table, or this one does not use it at the moment. */
bool log_is_changing(const struct log_status *log);
/* All legs are in use, work, and have the same data. */
bool log_is_in_sync(const struct log_status *log);
uint64_t log_unsynced_bytes(const struct log_status *log);
/* Until all is in sync, at that many bytes a second; 0: never. */
uint64_t log_seconds_left(const struct log_status *log, uint64_t bytes_per_second);
/* device-mapper's "gr\xc3\xb6n" as it was typed. False when that is not printable; then `text` is the name. */
bool log_plain_name(char *text, size_t size, const char *name);
/* The node that holds most marks, and how many these are; 0 marks for node 0. */
struct node_regions log_most_marked(const struct log_status *log);

#endif
