/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One running clogd: the real engine, behind queues such as the daemon's
 * sockets are. Inputs of one source keep their order; between sources the loop
 * takes them as it likes.
 */
#ifndef CLOGD_SIM_DAEMON_H
#define CLOGD_SIM_DAEMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/engine.h"
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/node/store.h"
#include "tests/sim/shared/bus.h"

struct node;
struct world;

enum daemon_source { SOURCE_NETLINK, SOURCE_GROUP, SOURCE_DISK, SOURCE_ADMIN, SOURCES };

enum input_kind {
	INPUT_REQUEST,
	INPUT_MESSAGE,
	INPUT_VIEW,
	INPUT_QUORUM,
	INPUT_ARRIVED,
	INPUT_DISCONNECTED,
	INPUT_DISK_DONE,
	INPUT_LABEL_READ,
	INPUT_DEVICE_CHANGED,
	INPUT_LEGS_FLUSHED,
	INPUT_LIVE_FOUND,
	INPUT_ERRORS_READ,
	INPUT_REPAIRED,
	INPUT_LEGS_SEEN,
	INPUT_DISKS_IDENTIFIED,
	INPUT_LEGS_CHANGED,
	INPUT_SAVES_ENDED,
	INPUT_LABELS_SECURED,
	INPUT_PREPARED,
	INPUT_LEG_FAILED,
	INPUT_FENCED,
	INPUT_COMMAND_ENDED,
	INPUT_END_WATCH,
	INPUT_RESYNC,
};

struct input {
	struct input *next;
	enum input_kind kind;
	uint64_t entry_id;
	uint64_t history; /* of its delivery */
	uint32_t node;
	const uint8_t *bytes;
	size_t size;
	const struct view *view;
	enum quorum quorum;
	uint64_t ring;
	uint32_t nodes; /* bits */
	struct disk_result disk;
	struct label_read_result *label; /* with `size` bytes behind it */
	const char *uuid;
	enum device_change_kind change;
	int result;
	uint64_t watch, call;
	uint32_t region;
	const struct legs_sight *sight;
	const struct disk_list *disks;
	uint32_t ready_id;
	uint64_t serial;
	const struct vote *vote;
	struct repair_result repair;
};

struct input_queue {
	struct input *first;
	struct input **last;
	size_t count;
};

struct daemon {
	struct world *world;
	struct node *node;
	uint32_t epoch;
	uint64_t started_us, ended_us;
	struct engine *engine; /* NULL: it ended */
	struct input_queue queues[SOURCES];
	bool draining; /* an event is on its way */
	uint64_t paused_until_us;
	uint64_t group_from_us; /* nothing from Corosync reaches it before */
	uint64_t tick_at_ms;    /* of the newest tick asked for */
	uint64_t clock_offset_ms;
	uint32_t disk_writes;  /* under way */
	struct store to_store; /* what it has saved, or has yet to */
	bool is_switched_off;  /* it has replace-legs = off, in a run that otherwise has it on */
	bool stopping;         /* asked to stop: quiescing, and deaf to its kernel */
	bool overrun; /* its socket was full: until it has read all, the kernel drops what comes */
	bool again;   /* then another one starts */
	uint64_t last_entry; /* the newest of the group's entries it was given */
	uint64_t last_history;
	bool sees_hangs; /* in its last survey of the disks */
	uint32_t probe_answer;
	bool probe_answered;
	enum quorum quorum; /* as it was told */
	/* By its node's clock: it was not told that it is quorate since. */
	uint64_t unsure_since_us;
	uint32_t named;           /* bits: the nodes that quorum ever named to it */
	uint64_t joined_since_us; /* 0: not joined */
	bool decides;             /* has the state, in a quorate ring */
	uint32_t decisions;       /* times that it came to decide */
	uint64_t waits_since_us;  /* for a dead node; 0: it does not */
	/* Its helper suspends and resumes that mirror. */
	bool cycling[MIRRORS_MAX];
	bool owes_renewal[MIRRORS_MAX];
	const struct legs_layout
		*wanted_legs[MIRRORS_MAX]; /* by its other helper; NULL: as they are */
	const struct legs_layout *secured_legs[MIRRORS_MAX];
	uint32_t changes_before[MIRRORS_MAX]; /* legs->changes when that helper was started */
	struct legs_layout looked_legs[MIRRORS_MAX]; /* of its last look; no legs: none was given */
	/* The numbers of the administrator's table that were given with these; 0: none was. */
	uint32_t wanted_ids[MIRRORS_MAX], looked_ids[MIRRORS_MAX];
	struct legs_orders looked_orders[MIRRORS_MAX];
	uint64_t checked[MIRRORS_MAX]; /* what helper_auto_repair() has asked last */
	uint64_t prepared_serials
		[MIRRORS_MAX]; /* of the proposal that it has last asked its helper about */
	uint32_t identified_ids[MIRRORS_MAX]; /* of the table whose disks it asked for last */
	uint32_t held_devices[MIRRORS_MAX];   /* of the table that it wants suspended, or resumed */
};

#define DAEMON_SOCKET_MAX 64 /* requests that fit a paused daemon's socket */
#define PROBE_SEQ         0xfffffff0U

/* daemon.c */
struct daemon *daemon_start(struct node *node);
/* Killed: what it had in its queues is gone. */
void daemon_kill(struct daemon *daemon);
void daemon_stop(struct daemon *daemon);
void daemon_pause(struct daemon *daemon, uint64_t duration_us);
/* It runs, and gets nothing from Corosync for that long. */
void daemon_delay_group(struct daemon *daemon, uint64_t duration_us);
/* It stands still, with its socket full. */
void daemon_overrun(struct daemon *daemon, uint64_t duration_us);
/* After each call of its engine: when to come back, and whether a daemon that is asked to stop may. */
void daemon_settle(struct daemon *daemon);
/* By its own status, it has joined the cluster and has quorum. False for NULL. */
bool daemon_is_quorate(const struct daemon *daemon);
uint64_t daemon_now_ms(const struct daemon *daemon);
/*
 * What its status says of one log. Of the pointers, only `uuid` and `state` may be used. If there is no daemon, or it does not
 * know that log, `state` is empty and the rest is zero.
 */
struct engine_log_status daemon_log_status(const struct daemon *daemon, const char *uuid);
bool daemon_log_is_active(const struct daemon *daemon, const char *uuid);
/* Asks the replica itself whether the region is clean; -1 when it cannot tell. */
int daemon_probe_clean(struct daemon *daemon, const char *uuid, uint64_t luid, uint32_t region);

/* daemon_input.c: 0; -ESRCH: nobody listens, or there is no room; -EAGAIN: it was lost on its way. */
int daemon_push_request(struct daemon *daemon, const uint8_t *bytes, size_t size);
void daemon_push_message(struct daemon *daemon, const struct bus_entry *entry, uint64_t history);
void daemon_push_view(struct daemon *daemon, const struct view *view, uint64_t entry_id);
void daemon_push_quorum(struct daemon *daemon, enum quorum quorum, const struct ring *ring);
void daemon_push_arrived(struct daemon *daemon, uint32_t nodes, const struct ring *ring);
void daemon_push_disconnected(struct daemon *daemon);
void daemon_push_disk_done(struct daemon *daemon, const struct disk_result *result,
			   size_t data_size);
void daemon_push_label_read(struct daemon *daemon, const struct label_read_result *result,
			    size_t size);
void daemon_push_device_changed(struct daemon *daemon, const char *uuid,
				enum device_change_kind change, int result);
void daemon_push_live_found(struct daemon *daemon, const char *uuid, int result);
void daemon_push_errors_read(struct daemon *daemon, const char *uuid, int result);
void daemon_push_repaired(struct daemon *daemon, const char *uuid,
			  const struct repair_result *result);
void daemon_push_flushed(struct daemon *daemon, const char *uuid, uint64_t serial, int result);
void daemon_push_legs_seen(struct daemon *daemon, const char *uuid, int result,
			   const struct legs_sight *sight);
void daemon_push_disks_identified(struct daemon *daemon, const char *uuid, int result,
				  const struct disk_list *list);
void daemon_push_legs_changed(struct daemon *daemon, const char *uuid, int result,
			      uint32_t ready_id);
void daemon_push_saves_ended(struct daemon *daemon, const char *uuid);
void daemon_push_labels_secured(struct daemon *daemon, const char *uuid, uint32_t devices_id,
				int result);
void daemon_push_prepared(struct daemon *daemon, const char *uuid, uint64_t serial,
			  const struct vote *vote);
void daemon_push_leg_failed(struct daemon *daemon, const char *uuid);
void daemon_push_command_ended(struct daemon *daemon, uint64_t serial, bool has_succeeded);
void daemon_push_fenced(struct daemon *daemon, uint32_t node);
void daemon_push_end_watch(struct daemon *daemon, uint64_t watch, uint64_t call);
void daemon_push_resync(struct daemon *daemon, const char *uuid, uint32_t region);
struct input *daemon_next_input(struct daemon *daemon);
struct input *daemon_next_of(struct daemon *daemon, enum daemon_source source);
/* It was handled. */
void daemon_drop_input(struct daemon *daemon, struct input *input);
void daemon_handle(struct daemon *daemon, const struct input *input);
void daemon_wake(struct daemon *daemon);

/* daemon_ports.c */
extern const struct engine_ports daemon_ports;

#endif
