/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A log that this node has something to do with: the tables of its kernel, the
 * requests that wait, and what is on its way. Owned by the engine.
 */
#ifndef CLOGD_CLUSTER_LOCALLOG_H
#define CLOGD_CLUSTER_LOCALLOG_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"
#include "cluster/state/log/regionlog.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "common/ulog.h"

struct engine;
struct logdisk;
struct marks;
struct recovery;
struct tables;

/* What leads from one to the next: tables/tablestate.c. */
enum instance_state {
	INSTANCE_OPENING,  /* CTR waits for its log device */
	INSTANCE_INACTIVE, /* constructed, not resumed */
	INSTANCE_RESUMING, /* its ATTACH is to be ordered */
	INSTANCE_ACTIVE,   /* attached */
	INSTANCE_REATTACHING, /* its kernel uses it, but the cluster has forgotten the log: as RESUMING */
	INSTANCE_RELEASING, /* POSTSUSPEND: the end of its marks is to be ordered */
	INSTANCE_RELEASED,  /* it is; the log device is written out */
	INSTANCE_DETACHING, /* that is done; DETACH is to be ordered */
	INSTANCE_SUSPENDED,
};

/* Whether another mirror of this node has the log's UUID: tables/othermirror.c. */
enum other_mirror {
	OTHER_UNKNOWN,
	OTHER_ASKED,   /* the RESUME waits for the answer */
	OTHER_IS_NONE, /* the answer */
	OTHER_IS_LIVE, /* the same */
	OTHER_REFUSED, /* this one, beside another that the daemon may not have met */
};

/* How far the comparison of a table's disks with the mirror's has come: identity/identity_check.c. */
enum disk_check {
	DISK_CHECK_DUE,        /* at its next RESUME; also after it has failed */
	DISK_CHECK_ASKED,      /* a helper reads the table */
	DISK_CHECK_IDENTIFIED, /* its disks are known */
	DISK_CHECK_PROPOSED, /* what they add to the disk set is being ordered; then it is IDENTIFIED again */
	DISK_CHECK_PASSED,
};

/* The helper that reads a table's errors (ports->read_errors) makes the kernel ask for the sync count, as every status does. */
enum errors_reader {
	READER_NONE,
	READER_EXPECTED, /* it runs, and the next such request is taken for its own */
	READER_HAS_ASKED,
};

/* The log area of a labelled leg that a table uses: disk/logareas.h. */
struct log_area {
	char leg[DISK_ID_SIZE];
	uint64_t key;     /* stands for the leg; not 0 */
	bool is_complete; /* the leg was, when the table began to use the log */
	int handle;       /* -1: it is not open */
	uint32_t block_bytes;
	bool has_failed; /* a write of this node, since its last whole round */
};

/* What the engine has to allow for in the kernel's mirror (docs/kernel.md). The module's own target does none of this. */
struct kernel_quirks {
	/* After a failed flush or MARK it does not report the writes that miss a leg, and holds all writes until it gets a table. */
	bool hides_failures;
	bool stops_asking; /* for regions to copy: while it has no I/O, and once it was told that all are in sync */
	bool waits_for_resync;  /* it asks before a write whether another node copies the region */
	bool forgets_copies;    /* that have waited for its own writes */
	bool clears_in_extents; /* regions that it had marked before it borrowed their extent */
	bool reloads_for_cache; /* it gets another table when a leg gets a cache, or it would pass no flush on */
};

/* Only the module's own target gets orders: tables/orders.c. Its legs are sets as in module/target/questions.h. */
struct target_orders {
	uint32_t orders;       /* the last answer */
	uint32_t woken_orders; /* for which it was last woken; not again before `wake_ms` */
	uint64_t wake_ms;
	uint16_t legs; /* that the table's device-set number stands for; 0: not known yet */
	uint8_t places[LEGS_MAX]; /* of these, by their index in the table */
	uint32_t configured_id;   /* of the disks that have those places; 0: not known yet */
	uint64_t asked_ms;        /* for orders, last */
	uint16_t shown, may_read; /* by the last question and its answer */
	bool has_failed;          /* the last question has said so */
};

/* How far the own target has come with dropping legs: tables/in_place.c. */
struct in_place {
	enum in_place_step {
		IN_PLACE_NONE,
		IN_PLACE_PREPARING, /* the record is being saved, and reads and copies leave those legs */
		IN_PLACE_OFFERED,
		IN_PLACE_SECURED,    /* this node has written the labels */
		IN_PLACE_CONFIRMING, /* OP_DROP is ordered, and the table has the next number */
		IN_PLACE_TELLING,    /* the target is to drop the legs */
	} step;
	uint64_t since_ms; /* when that step began */
	uint64_t sent_ms;  /* OP_OFFER or OP_DROP that has not come back; 0: there is none */
	bool awaits_saves, awaits_labels;
	/* The layout for which that was begun last, its legs, and the complete ones. No other leg is read before OP_DROP. */
	uint32_t next_id;
	uint16_t next_legs, next_readable;
	bool withholds_drop; /* OP_DROP is ordered, but the target must not hear of it */
};

/* One table of this node's kernel that uses the log. Requests name it by the log's UUID and its `luid`. */
struct instance {
	struct instance *next;
	uint64_t luid;
	struct logargs args;
	char constructor[ULOG_PAYLOAD_MAX + 1];

	/* Its life: tables/. */
	enum instance_state state;
	bool reconnect; /* its kernel knew an earlier daemon */
	bool constructed_again; /* by its kernel, though it was known here: a late answer of an earlier daemon; a RESUME follows */
	bool lacks_guard; /* its last attempt to reconnect was refused (tables/restart/reconnect.h) */
	bool was_resumed;
	/* Suspended, it was attached again by a reconnect: perhaps only for a thread that asks late (log->live_luid tells). */
	bool may_be_suspended;
	bool is_displaced; /* taken for a former table without a suspend, until it attaches again */
	bool is_new;       /* its kernel never had it live: newtable.c */
	uint64_t generation;        /* of the cluster's state when it was constructed */
	enum attach_result refused; /* ATTACH_OK: it is not */
	/* It is refused because its log device has this device-set number; 0: not for that. */
	uint32_t later_id;
	bool suspending;        /* PRESUSPEND was seen: its kernel copies nothing until RESUME */
	uint64_t suspending_ms; /* since when */
	bool may_be_resumed; /* a RESUME has come since, perhaps only of a thread that reconnects */
	bool ends_early; /* POSTSUSPEND came before its ATTACH was ordered: it is released right after */
	enum other_mirror other_mirror;
	uint64_t other_asked_ms;
	enum disk_check disk_check;
	uint64_t disk_check_ms;    /* when it began */
	uint64_t unheard_until_ms; /* a suspend of which no daemon heard may last until then */

	/* What the kernel was told about the resync: recovery/. */
	uint64_t
		hint; /* the kernel takes regions below this one as in sync, and never asks about them */
	/*
	 * The kernel resets its hint just before it sends a RESUME. If it was told that all is in sync around that time, it may
	 * have either value, until a request shows which.
	 */
	bool hint_in_doubt;
	bool was_in_sync; /* it was told once that all is in sync; a RESUME does not reset this */
	bool gave_up;     /* a copy failed: it gets no more work until the next resume */
	/* Until its suspend, it may write to regions that are being copied between complete legs (recovery_yield.c). */
	bool writes_beside_resync;
	bool leaves_resync; /* it was told that all is in sync while other nodes still copy (recovery_last.c) */
	bool may_not_ask; /* it was told ULOG_ASK_NO_MORE, which holds until its suspend */
	bool lacks_hint; /* it has one leg, and has asked for work: its own hint is below `hint` (recovery_give_hint()) */
	bool wants_work; /* it asked for a region to copy, and there was none */
	/* It was told that no node copies these. IN_SYNC is 1 for them until their writes are marked, or left to the first leg. */
	struct regionset *told_clear;

	struct target_orders target;
	struct in_place in_place;

	/* Its kernel writes these to one leg, unmarked, until the table is reloaded: oneleg.c. */
	struct regionset *one_leg;

	/* Signs of a failed cache flush, which the kernel does not report: tables/errors/silentfailure.h. */
	struct {
		bool is_known; /* its worker was told that all is in sync, and has no reason to ask again */
		bool last_was_all;
		uint32_t asked, asked_all; /* answers to GET_SYNC_COUNT, but those of a status */
		uint64_t asked_ms;         /* the last one */
		/*
		 * A flush may have failed unnoticed, because the kernel was asking for the sync count anyway. The next mark that it
		 * clears proves that none did.
		 */
		bool is_unproven;
		uint64_t
			silent_since_ms; /* since when it has held marks without clearing any, or 0 */
		bool must_prove; /* that has lasted too long, so a suspend has to show whether it clears them */
	} count;
	/* Whether the kernel has counted errors on its legs: tables/errors/synccount.c. */
	struct {
		bool was_asked; /* since its first RESUME: it may have met some */
		enum errors_reader reader;
		bool has_any;  /* until it has another table */
		bool got_less; /* than "all", so its worker may have gone on to write */
		uint64_t
			check_ms; /* when who waits is answered, or errors are read; 0: nobody waits */
		/* ports->events: when it had none for certain, and when they were last about to be read. */
		uint64_t clean_events, read_events;
		bool tells_sync; /* one more is to come, of which it is known */
	} errors;
	bool gets_other_legs;   /* refused, and its table is being changed (legs/) */
	bool is_left_suspended; /* refused, and its device suspended for that (tables/outdated.c) */
	bool writes_unmarked; /* refused, and a mark as well since its RESUME (tables/log/unmarked.c) */
	/* It writes to one leg what it has marked, or holds all writes since a mark was refused, until it has another table. */
	bool needs_table;
	bool wants_table; /* it works, but only a new table can be told that all is in sync (tables/errors/synccount.c) */

	/* The log device: disk/. */
	int handle; /* -1: none, or it could not be opened: each access tries that again */
	uint32_t block_bytes;
	uint32_t major, minor;
	uint64_t size_bytes; /* of the smallest area, if the log is on the legs */
	/* Its log device is only a stand-in, and these have the log. */
	bool is_on_legs;
	struct log_area *areas; /* owned */
	size_t area_count;
	bool may_lack_area; /* the table may write to a leg that has no area here, so no mark can be written */
	bool is_probed;        /* disk/logprobe.c has a read under way */
	bool has_failed_round; /* as the log writer, the last time */
};

enum wait_for {
	WAIT_STATE,   /* for quorum, the cluster's state, or the instance: start over then */
	WAIT_OPEN,    /* CTR: for the device */
	WAIT_RESUME,  /* RESUME: for its attach and the header on the device */
	WAIT_SETTLED, /* for a ticket to be ordered and on the device */
	WAIT_WORK,    /* GET_RESYNC_WORK: for the hand-out */
	WAIT_TURN,    /* IS_REMOTE_RECOVERING: that another log has its turn */
	WAIT_ERRORS,  /* GET_SYNC_COUNT: for errors of legs to be read */
	WAIT_REST,    /* POSTSUSPEND: for what the kernel still has to say */
	WAIT_DETACH,  /* POSTSUSPEND */
};

struct pending {
	struct pending *next;
	enum wait_for wait;
	uint64_t ticket;
	uint64_t since_ms;
	struct ulog_request request;
};

enum counter {
	COUNTER_REQUESTS,
	COUNTER_MARKS,
	COUNTER_MARKS_RETAINED,
	COUNTER_CLEARS,
	COUNTER_FLUSHES,
	COUNTER_FLUSHES_AT_ONCE,
	COUNTER_OPERATIONS,
	COUNTER_DISK_WRITES,
	COUNTER_DISK_ERRORS,
	COUNTER_RECOVERED,
	COUNTER_QUEUED,
	COUNTER_LEG_FLUSHES,
	COUNTER_SLOT_WRITES,
	COUNTER_COUNT,
};

/* `disk`, `marks`, `recovery` and `tables` are private to the directories of these names. tables/log/logs.c creates them. */
struct locallog {
	struct locallog *next;
	bool resting; /* see deadline.h */
	char uuid[ULOG_UUID_SIZE];
	struct instance *instances;
	struct instance *active; /* the one attached, or being attached */
	struct pending *pending;
	uint64_t ticket; /* last one used */

	struct logdisk *disk;
	struct marks *marks;
	struct recovery *recovery;

	struct tables *tables;

	uint64_t adopted_ms; /* when this node took over what the cluster says of it */
	/* marks/unflushed.c, on the node that ends resyncs: all is in sync, and a power failure cannot undo the copies. */
	bool are_copies_flushed;
	uint64_t live_luid; /* livetable.c; 0: not known yet */

	/* For the operator's line: reports.c. */
	bool was_syncing;
	uint64_t sync_started_ms;
	uint64_t sync_said_ms;
	uint64_t sync_said_regions; /* out of sync at that time */
	uint64_t sync_regions;      /* at its start */

	/* For the status: trend.c. */
	struct {
		struct moment {
			uint64_t ms;
			uint64_t in_sync;   /* regions */
		} moments[2];               /* the older one first; ms 0: there is none */
		uint64_t last_rate;         /* of a resync, in bytes per second; 0: none was seen */
		uint64_t changing_since_ms; /* its legs; 0: they are not */
		bool had_log_device;        /* since this daemon uses the log */
		uint64_t in_memory_since_ms;           /* 0: it is not, or was before */
		uint64_t counted_ms, counted_requests; /* COUNTER_REQUESTS, and when it was that */
		bool was_asked_often;
	} trend;

	uint64_t counters[COUNTER_COUNT];
};

/* What the cluster knows of it; NULL: nothing. And of this node's part in it. */
struct regionlog *locallog_state(const struct engine *engine, const struct locallog *log);
struct regionlog_node *locallog_own_node(const struct engine *engine, const struct locallog *log);
struct locallog *locallog_find(const struct engine *engine, const char *uuid);
/* The log must not exist yet. The caller adds its private parts. */
struct locallog *locallog_new(struct engine *engine, const char *uuid);
/* Frees the log with its tables and the requests that wait, but not its private parts. */
void locallog_free(struct engine *engine, struct locallog *log);
/* The table that is attached has all of these regions. */
bool locallog_has_regions(const struct locallog *log, const uint64_t *regions, uint32_t count);
/* Its kernel may write the regions below this one without asking whether another node resyncs them. */
uint64_t instance_first_asked(const struct instance *instance);
/*
 * To be added to each limit for the copy of one region: the time in ms that large regions need on slow disks. 0 for regions
 * below 16 MiB, and without a table.
 */
uint64_t instance_long_copy_ms(const struct instance *instance);
/* `instance` may be NULL, which has them all. */
struct kernel_quirks instance_quirks(const struct instance *instance);
/* Legs were dropped in place, but the kernel still shows the table with these legs and its former number. `instance` may be NULL. */
bool instance_shows_dropped(const struct instance *instance);
struct instance *instance_find(const struct locallog *log, uint64_t luid);
/* A table was loaded for the log, and is not used yet. */
bool locallog_has_new_table(const struct locallog *log);
/* The table that may not be used beside those of other nodes (refusal.c), or NULL. */
const struct instance *locallog_refused_table(const struct locallog *log);
/*
 * The cluster takes this node for one that has the devices which the others have, while the kernel uses that table, refused
 * for its other ones.
 */
bool locallog_has_given_up_devices(const struct engine *engine, const struct locallog *log,
				   const struct instance *refused);
struct instance *instance_new(struct locallog *log, uint64_t luid);
/*
 * What the state says is true of the live table's legs. Told "all" of one that is
 * not resumed yet, the kernel would take any of its legs for good after an error.
 */
bool instance_knows_its_legs(const struct engine *engine, const struct locallog *log,
			     const struct instance *instance);
/* The table waits for its ATTACH to be ordered. */
bool instance_is_attaching(const struct instance *instance);
/* The end of this node's part in the log is under way. */
bool instance_is_releasing(const struct instance *instance);
/* The kernel has sent POSTSUSPEND, so the table is being released or is about to be. */
bool instance_is_ending(const struct instance *instance);
/* Its kernel knew an earlier daemon, and its RESUME has not come to an end here. */
bool instance_is_reconnecting(const struct instance *instance);
void instance_free(struct instance *instance); /* it is in no list any more */
/* For messages, after the words "log device". A stand-in would mean nothing to the reader. */
const char *instance_device_name(const struct instance *instance);
/* As an ATTACH or a REJOIN describes its log. */
struct regionlog_attach instance_shape(const struct instance *instance);
struct pending *pending_add(struct engine *engine, struct locallog *log,
			    const struct ulog_request *request, enum wait_for wait,
			    uint64_t ticket);
/* Drops what the kernel has asked again with this request, which is answered without it. */
void pending_drop_repeated(const struct engine *engine, struct locallog *log,
			   const struct ulog_request *request);
/* A RESUME waits for its answer. `log` may be NULL. */
bool pending_has_resume(const struct locallog *log);
/* A request of some table waits for that. */
bool pending_has(const struct locallog *log, enum wait_for wait);
/* Takes the first that waits for that out of the list, of that table or (0) of any; the caller frees it. NULL: none. */
struct pending *pending_take(struct locallog *log, enum wait_for wait, uint64_t luid);
void reply_error(struct engine *engine, const struct ulog_request *request, int error);
/* The end of WAIT_SETTLED. IN_SYNC waits for it when the region is left to this node: that is a no. */
void reply_settled(struct engine *engine, const struct ulog_request *request);
void reply_u64(struct engine *engine, const struct ulog_request *request, uint64_t value);
void reply_pair(struct engine *engine, const struct ulog_request *request, uint64_t first,
		uint64_t second);
/*
 * -ESRCH makes a running kernel construct its log here. A suspend only has to
 * end. A RESUME may be the second half of a reconnect that an earlier daemon saw
 * begin: an error would fail the log for good; answered, the request behind it
 * comes and starts the reconnect anew.
 */
void reply_unknown(struct engine *engine, const struct ulog_request *request);

#endif
