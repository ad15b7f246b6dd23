/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node keeps for each mirror beside its record, for legs/ and stack/ only. Both may read all of it. Each part is
 * written only by the file that it names. Masks have a bit for each place in the administrator's table.
 */
#ifndef CLOGD_CLUSTER_LEGS_WATCH_H
#define CLOGD_CLUSTER_LEGS_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/legs/decide.h"
#include "cluster/engine/node/ports.h"
#include "cluster/state/nodelist.h"

struct engine;

#define LEGS_NEVER    UINT64_MAX
#define LEGS_AGAIN_MS 1000 /* between two attempts at the same thing */
#define LEGS_PAST_IDS 16

/* legs_views.c: the helper's look at this node's disks. */
struct legs_look {
	bool is_running;
	uint64_t change_serial; /* when it started */
	uint32_t configured_id; /* of the record then; 0: it had no entry */
	bool must_report; /* the server waits for this node's view, even if that has not changed */
	int error;        /* of the last one */
	uint16_t unused;  /* legs that were out of use when it started */
	uint16_t skipped; /* disks that it leaves out, because they are offline */
	uint16_t failing; /* at the last look, or with errors that keep coming back */
	uint16_t sent;    /* in the last view, which may still be on its way */
	uint64_t reloaded_ms; /* when the table was last reloaded to clear errors; 0: never */
};

/* legs_quick.c */
struct legs_quick {
	bool is_wanted;
	bool has_failed;     /* a write of this node, since the last result */
	uint64_t hurried_ms; /* when legs_hurry() was last called; 0: the helper is needed */
};

/* legs_silent.c: the disks that nodes have reported to hang. */
struct legs_hangs {
	uint16_t here, anywhere;
	uint64_t until_ms; /* they count until then, unless they are reported again */
};

/* The last view that a node has reported. */
struct legs_heard {
	struct legs_view view;
	uint32_t table_id;
	uint8_t configured; /* legs and spares in its table */
	uint64_t heard_ms;
	uint64_t starting_until_ms; /* the view counts until then even if that node has no table */
	/* legs_spares.c: so many more views may predate another mirror's first write to its spare. */
	uint8_t early_views;
};

/* legs_views.c: what all nodes have reported. */
struct legs_views {
	struct legs_heard *heard; /* ascending by node */
	size_t count;
	uint8_t configured, spares; /* as in struct legs_entry, from the last view; 0: not known */
	/* The layout before the mirror last got other disks, or 0. Views of it have the disks in their former places. */
	uint32_t void_id;
	uint64_t alarm_ms; /* when a disk in use was first reported to fail; LEGS_NEVER: none was */
};

/* legs_obstacles.c: why a disk that answers is not used. */
struct legs_disk {
	enum disk_obstacle obstacle; /* at the last look, if the disk would be overwritten */
	bool is_erasable; /* an administrator has returned it, knowing of another program's signature */
	uint64_t dropped_ms;    /* when it was last taken out of use; 0: not known */
	uint64_t returned_ms;   /* when it was put into use; 0: long ago, or it has failed since */
	uint8_t failed_returns; /* in a row: it could be read, and writes failed at once */
	bool was_refused;       /* the last time, the kernel did not even take a table with it */
	uint64_t retry_ms;      /* after those, it counts as failing until then */
};

/* Hashes of the identities of disks, whose places change when the mirror gets other disks. */
struct legs_disk_keys {
	uint64_t keys[LEGS_MAX];
	size_t count;
};

/* legs_suspect.c */
struct legs_suspects {
	struct legs_disk_keys changed;   /* were another disk, or an older one */
	struct legs_disk_keys restarted; /* may have lost their volatile cache */
};

/* legs_spares.c */
struct legs_spares {
	uint16_t show_data;   /* this mirror has taken them, and a node has found data on them */
	uint16_t vouched_for; /* an administrator has said that no other mirror has them */
	bool is_taking;       /* this node has proposed to use one, and that is not ordered yet */
};

/* legs_propose.c: the server's decisions. */
struct legs_proposal {
	uint64_t sent_ms;  /* when it sent a message that is not ordered yet; 0: there is none */
	uint64_t lost_ms;  /* since when fewer legs are in use than wanted; 0: there are enough */
	uint64_t whole_ms; /* since when there are enough; 0: there are not */
	uint64_t unsynced_ms; /* since when it has seen regions out of sync; 0: there are none */
	uint64_t unsynced;    /* how many there were then */
	bool is_stuck;        /* a failed disk has to stay in use, and that was logged */
	bool needs_epoch; /* an administrator has changed the record, and its epoch is still the same */
};

/* legs_return.c: the operation that put the missed regions of a returned leg out of sync. */
struct legs_return {
	uint64_t position;   /* in the order; 0: there was none */
	uint64_t generation; /* of the log then */
	bool is_on_log;      /* the log device has it, or there is none */
};

/* legs_record.c: the device-set numbers that the record has had since this daemon started. */
struct legs_history {
	/* Also those that no table has used: somebody else's resume may activate a table that was loaded long ago. */
	uint32_t ids[LEGS_PAST_IDS];
	size_t last;
	uint32_t
		replaced_id; /* of the administrator's table before the present one; 0: not known */
	/* Of an OP_DEVICES, until the ATTACH behind it: the sender's record had that layout, whatever has been ordered since. */
	uint32_t attaching_id;
	uint64_t merges; /* that have changed the record */
};

/* legs_ordered.c: the log device. */
struct legs_log {
	bool has_failed; /* since the last change: the kernel may hold writes until it has another table */
	uint32_t failed_id; /* the device-set number under which it was last seen to fail */
	bool is_in_doubt;   /* from legs_doubt_logs() until a node attaches */
};

/* legs_watch.c: requests to stack/. */
struct legs_target {
	uint64_t serial;        /* raised whenever the table has to be compared with the record */
	uint8_t readable_legs;  /* stack_readable_legs() of the record */
	uint64_t reload_serial; /* the last of these that asked to reload it unchanged; 0: none */
};

/* reconciler_state.c has the transitions. */
enum change_state {
	CHANGE_SETTLED,    /* the table has the record's layout, as far as is known */
	CHANGE_OUTDATED,   /* it may not: the helper starts at `load_ms` */
	CHANGE_LOADING,    /* the helper loads the wanted table and suspends the device */
	CHANGE_UNFINISHED, /* like OUTDATED, but an earlier daemon has begun the change */
	CHANGE_FINISHING,  /* like LOADING, for such a change */
	CHANGE_SUSPENDED,  /* the wanted table is loaded, and may not be used yet */
	CHANGE_RESUMING,   /* the helper resumes the device */
};

/* Why a device in CHANGE_SUSPENDED is not resumed. */
enum change_wait {
	CHANGE_WAIT_NONE,
	CHANGE_WAIT_QUORUM,
	CHANGE_WAIT_RESTART,     /* this daemon is stopping */
	CHANGE_WAIT_UNHEARD,     /* kernels whose legs no daemon knows */
	CHANGE_WAIT_UNATTENDED,  /* reconciler_unattended.c */
	CHANGE_WAIT_FENCING,     /* peers/unfenced.h */
	CHANGE_WAIT_FORMER_LEGS, /* other nodes still use them */
	CHANGE_WAIT_LOOK,        /* this node has not reported its view yet */
	CHANGE_WAIT_FIRST_LEG,   /* the leg that reads would use fails on this node */
	CHANGE_WAIT_CATCH_UP,    /* this daemon was stalled, and may have missed a later change */
};

/* stack/reconciler.c and reconciler_state.c: the change of this node's table. */
struct table_change {
	enum change_state state;
	uint64_t serial;          /* raised by each transition that touches the device */
	uint64_t target_serial;   /* the last request that was taken up */
	uint64_t reloaded_serial; /* requests to reload are done up to this one */
	uint64_t load_ms;
	uint32_t tried_id; /* the agreed legs when the helper last began to load a table */
	bool is_reload; /* that was the live table once more, so the read device was left alone */
	uint32_t ready_id; /* of the loaded table in CHANGE_SUSPENDED; otherwise 0 */
	enum change_wait waits_for;
	int error;                     /* of the helper's last run */
	char cause[ENGINE_CAUSE_SIZE]; /* of that error, or "" if its number says all */
	uint32_t busy_tries; /* runs in a row that found somebody else changing the device */
	uint64_t release_ms; /* when to announce next that the former devices are released */
	uint64_t probe_ms;   /* when to test next whether this daemon has caught up */

	/* Why this daemon last refused the helper's table, or "". Device-mapper tells the helper only EINVAL. */
	char refusal[ENGINE_REASON_SIZE];
	uint64_t refused_serial; /* `serial` at that time */
};

/* stack/reconciler_live.c: whether this node's device is live, where its requests do not show that. */
struct reconciler_live {
	bool is_detached;       /* it is live, with a table that is not attached to the log */
	uint64_t detached_luid; /* of that table; 0: not known */
	uint64_t announce_ms;   /* when to tell the cluster again, if it does not know */
	bool may_be_suspended;  /* its table has reconnected, perhaps only for a status */
	uint64_t resumes;       /* counts signs that it was resumed */
	bool is_asking;         /* ports->find_live has not answered yet */
	uint64_t asked_resumes; /* `resumes` when it was asked */
	uint64_t ask_ms;        /* when to ask next */
	uint32_t seen_id;       /* of its table at the last look; 0: not known */
	uint32_t live_id;       /* the same, if it was then found live while no daemon knew that */
};

/* stack/reconciler_unattended.c: nodes whose daemon ended while their mirror was suspended. */
struct reconciler_unattended {
	struct nodelist nodes; /* in the cluster, and still without a daemon */
	uint32_t next_id;      /* of the table that all of them had loaded; 0: there is none */
	uint64_t until_ms;     /* a mirror that was resumed has reached its next daemon by then */
};

/* stack/reconciler_offers.c: the nodes that have sent OP_OFFER for that layout, and are attached ever since. */
struct reconciler_offers {
	uint32_t devices_id;
	struct nodelist nodes;
};

/* stack/preference.c */
struct legs_preference {
	char id[DISK_ID_SIZE]; /* of the disk that this node prefers to read; "": none */
	bool is_spread;        /* without such a disk: the nodes take turns with the legs */
	uint16_t in_force;     /* its place, while it may be read; otherwise 0 */
};

struct legs_watch {
	char uuid[ULOG_UUID_SIZE];
	/* Brought forward by legs_look_at() and legs_decide_now(). */
	uint64_t look_ms, decide_ms;
	uint64_t start_again_ms; /* legs_start.c sends nothing before that */
	uint16_t given_up;       /* legs_silent.c: disks that hang here, and count as failing */
	/* legs_status.c: legs that stay under the layout `replaced_id`, although their successors are complete. */
	uint16_t replaced;
	uint32_t replaced_id;
	struct legs_look look;
	struct legs_quick quick;
	struct legs_hangs hangs;
	struct legs_views views;
	struct legs_disk disks[DISK_PLACES];
	struct legs_suspects suspects;
	struct legs_spares spares;
	struct legs_proposal proposal;
	struct legs_return returned;
	struct legs_history history;
	struct legs_log log;
	struct legs_target target;
	struct legs_preference preference;
	struct table_change change;
	struct reconciler_live live;
	struct reconciler_unattended unattended;
	struct reconciler_offers offers;
	uint32_t offered_id; /* reconciler_offers.c: by this daemon, last; 0: none */
};

/* Makes one if there is none yet. */
struct legs_watch *legs_need_watch(struct engine *engine, const char *uuid);
/* NULL: there is none. */
struct legs_watch *legs_find_watch(const struct engine *engine, const char *uuid);
const struct mirror_record *legs_find_record(const struct engine *engine, const char *uuid);

/* This daemon keeps the mirror's table in line with its record. If switched off, only where the administrator's is wrong. */
bool legs_are_followed(const struct engine *engine, const char *uuid);
/* All daemons know OP_LEGS, and are switched on. */
bool legs_can_agree(const struct engine *engine);
/* NULL: that node has not reported its view. */
const struct legs_heard *legs_find_heard(const struct legs_watch *watch, uint32_t node);

/* The helper is changing the table. */
bool legs_helper_is_running(const struct legs_watch *watch);
/* No change of the table is under way, or asked for. */
bool legs_table_is_settled(const struct legs_watch *watch);
/* clogd has not touched the device since the last look started, so that look describes its present table. */
bool legs_look_is_current(const struct legs_watch *watch);

/* Asks for a pass over all mirrors at that time, or earlier. */
void legs_wake_at(struct engine *engine, uint64_t when_ms);
/* The same, at the end of this input. */
void legs_wake(struct engine *engine);
/* Has stack/ compare this node's table with the record, and change it if they differ. */
void legs_want_check(struct engine *engine, struct legs_watch *watch);
/* Whether a table that names an absent disk fails to load with this error. mirror_ctr() gives -EINVAL for a log device. */
bool legs_may_lack_disk(int error);
/* Has the helper look at the disks at that time, or earlier if that was planned. */
void legs_look_at(struct engine *engine, struct legs_watch *watch, uint64_t when_ms);

/* For the pass, which reconciler_follow() makes. False: none is due. */
bool legs_begin_pass(struct engine *engine);
/* Looks at the disks and decides, if that is due. */
void legs_follow(struct engine *engine, struct legs_watch *watch);
/* When legs_follow() has something to do next. */
uint64_t legs_next_ms(const struct engine *engine, const struct legs_watch *watch);
/* When the helper may begin what is due at that time, and is no part of dropping a leg in place (legs_hurry()). */
uint64_t legs_after_hurry(const struct engine *engine, const struct legs_watch *watch,
			  uint64_t due_ms);

#endif
