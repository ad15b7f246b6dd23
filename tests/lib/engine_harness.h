/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Some engines in one process: a perfect ordered bus, log devices in memory,
 * kernels that only send what the test tells them to, and a clock that moves
 * when the test says so. Every reply is checked against what the kernel of
 * that request takes, and every request has exactly one answer.
 *
 * Nothing moves by itself: after an input, harness_run() delivers messages and
 * completes disk jobs until there is nothing left; `hold_bus` and `hold_disk`
 * keep them back, the step functions let single ones through.
 */
#ifndef CLOGD_TESTS_LIB_ENGINE_HARNESS_H
#define CLOGD_TESTS_LIB_ENGINE_HARNESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/engine.h"

#define HARNESS_NODES_MAX 4
#define HARNESS_UUID      "LVM-harness-log"
#define HARNESS_DEVICE    "254:3"

/* A request as the kernel sees it. */
struct harness_request {
	struct ulog_request request;
	bool dropped; /* sent again with a new seq, or its daemon died: an answer is not due */
	bool answered;
	uint64_t answered_ms;
	struct ulog_reply reply;
};

struct harness_node {
	struct harness *harness;
	uint32_t id;
	struct engine *engine; /* NULL: no daemon */
	bool up;               /* the machine runs */
	bool member;           /* of the group, as far as views were delivered */
	unsigned int side;     /* of a partition */
	bool refuses_sends;    /* -EAGAIN */
	bool quorum_is_late;   /* a partition or its end does not report the quorum */
	bool disk_hangs;       /* its jobs are kept back */
	uint32_t lacks;        /* capabilities that its HELLO leaves out, like an older daemon's */
	unsigned int starts;
	/* Since the last harness_count_from_here(). */
	unsigned int messages, disk_reads, disk_writes;
	size_t message_bytes;
	char reports[4096]; /* lines for an operator; what is too much is left out */
	/* Since the start. */
	bool has_labelled_table;
	bool is_changing; /* the last change of a device has not been answered */
	enum device_change_kind change;
	unsigned int cycles, renewals, wakes, errors_reported;
	char cycle_uuid[ULOG_UUID_SIZE];
	unsigned int flushes; /* of the legs: asked for, and not answered */
	uint64_t last_flush;  /* its serial number */
	/* The last answer to engine_end_watch(); 0: none. */
	uint64_t watch_call;
	bool watch_quiet;
	char last_report[512];
	/* Unless a test has its own ports, harness_run() answers these for the helper: it can neither tell nor repair anything. */
	char unidentified[4][ULOG_UUID_SIZE], unrepaired[ULOG_UUID_SIZE];
	size_t unidentified_count;
	/* What the daemons keep for their successors on this machine. */
	struct harness_memory {
		char uuid[ULOG_UUID_SIZE];
		uint32_t nodes[HARNESS_NODES_MAX];
		size_t count;
	} memory[4];
	struct harness_one_leg {
		char uuid[ULOG_UUID_SIZE];
		uint64_t luid;
		uint32_t regions[8];
		size_t count;
	} one_leg;           /* of the last log that had any */
	uint64_t live_table; /* luid of the last log's, as its daemons keep it; 0: none */
	char live_uuid[ULOG_UUID_SIZE];
	bool had_error; /* that table */
	/* Of the last log whose kernel reconnected; "": none. A test decides whether its guard dies with the daemon. */
	char reconnecting[ULOG_UUID_SIZE], interrupted[ULOG_UUID_SIZE];
	bool cannot_guard;
	uint8_t witness[64]; /* also survives a reboot */
	size_t witness_size;
	struct harness_request *requests;
	size_t request_count, request_capacity;
	uint32_t last_seq;
};

struct harness_device {
	struct harness_device *next;
	char name[LOGARGS_DEVICE_SIZE];
	uint32_t major, minor;
	uint32_t block_bytes;
	uint64_t size_bytes;
	uint8_t *bytes;   /* the write maps follow the log */
	bool fails;       /* each read and write: -EIO */
	bool is_gone;     /* it cannot be opened: -ENXIO */
	bool is_stand_in; /* for the log device of a mirror whose log is on its legs */
	int opens;        /* handles that are open now */
};

struct harness_event;
struct legs_entry;
struct wire_op;
struct harness_job;

struct harness {
	/* NULL, or what else the ports of a daemon that starts do; their context is the node. Without look_at_legs, it leaves legs alone. */
	void (*add_ports)(struct engine_ports *ports);
	/* NULL, or what else a daemon that starts recalls. */
	void (*recall)(struct harness_node *node);
	/* NULL, or what a test checks when a write has landed, before its node hears of that. */
	void (*after_write)(struct harness *harness, const struct harness_device *device);
	uint64_t now_ms;
	struct engine_settings settings; /* of daemons that start from now on */
	const char *uuid;                /* of the requests that the helpers send */
	uint32_t version;                /* of these requests; 3 */
	struct harness_node nodes[HARNESS_NODES_MAX];
	size_t node_count;
	bool hold_bus, hold_disk;
	bool is_disk_reversed; /* the newest job ends first */
	bool keeps_marks; /* kernels do not clear what is marked still before they send POSTSUSPEND */
	struct harness_event *first_event, **last_event;
	struct harness_job *first_job, **last_job;
	struct harness_device *devices;
	uint64_t events_delivered;
};

/* --- engine_harness.c: the cluster --- */
/* Nodes 1 .. node_count with daemons in one quorate group; `settings` may be NULL. */
struct harness *harness_new(size_t node_count, const struct engine_settings *settings);
struct harness *harness_new_with(size_t node_count, const struct engine_settings *settings,
				 void (*add_ports)(struct engine_ports *ports));
/* The same, but no daemon runs. */
struct harness *harness_new_stopped(size_t node_count, const struct engine_settings *settings);
/* For `add_ports`: helpers for legs that never answer. */
void harness_add_silent_legs(struct engine_ports *ports);
/* For `add_ports`: the legs need flushes, which the test answers with harness_end_flush(). */
void harness_add_caches(struct engine_ports *ports);
/* Does not run the bus. `result` as for engine_legs_flushed(). */
void harness_end_flush(struct harness_node *node, uint64_t serial, int result);
/* The port `save`. A test's own one passes on to it what it does not keep. */
void harness_save(void *context, const struct saved *saved);
/* These assert that the engine takes it. */
void harness_recall(struct engine *engine, struct saved saved);
void harness_recall_bytes(struct engine *engine, enum saved_kind kind, const char *uuid,
			  const void *bytes, size_t size);
void harness_recall_devices(struct engine *engine, const char *uuid, uint32_t devices_id,
			    uint64_t changeovers);
void harness_recall_disk_set(struct engine *engine, const char *uuid, const struct disk_set *set);
/* As if an earlier daemon had saved this record of the legs of HARNESS_UUID. */
void harness_recall_legs(struct engine *engine, const struct legs_entry *entry);
void harness_free(struct harness *harness);
struct harness_node *harness_node(struct harness *harness, uint32_t node);
/* What happens to daemons and nodes; ordered behind what is on the bus already. */
void harness_start(struct harness *harness, uint32_t node);
void harness_kill(struct harness *harness, uint32_t node);      /* the daemon dies */
void harness_leave(struct harness *harness, uint32_t node);     /* the daemon ends */
void harness_node_down(struct harness *harness, uint32_t node); /* the machine dies */
void harness_quorum(struct harness *harness, uint32_t node, enum quorum quorum);
/* The nodes from `node` on are cut off without quorum, and come back. The bus must be empty. */
void harness_cut_off(struct harness *harness, uint32_t node);
void harness_heal(struct harness *harness);
/* Puts an operation on the log of `uuid` on the bus, as if that node had sent it, and frees it. */
void harness_order(struct harness *harness, uint32_t node, struct wire_op *op);

/* --- engine_harness_run.c: time and steps --- */
void harness_run(struct harness *harness);
/* Lets time pass, with ticks when the engines ask for them. */
void harness_advance(struct harness *harness, uint64_t ms);
bool harness_step_bus(struct harness *harness);
bool harness_step_disk(struct harness *harness);
bool harness_step_helpers(struct harness *harness);
void harness_count_from_here(struct harness *harness);
/* All joined engines at one position say the same. */
void harness_assert_equal_digests(struct harness *harness);
/* Asks the engine to end until it is ready; fails when it never is. */
void harness_quiesce(struct harness *harness, uint32_t node);

/* --- engine_harness_disk.c --- */
/* The device of that name; made with zeroes, 1 MiB in blocks of 512 bytes, when it is not there yet. */
struct harness_device *harness_device(struct harness *harness, const char *name);
void harness_device_set_header(struct harness_device *device, uint32_t magic, uint32_t version,
			       uint64_t region_count);
uint64_t harness_device_region_count(const struct harness_device *device);
void harness_device_set_bits(struct harness_device *device, uint64_t first, uint64_t end,
			     bool clean);
bool harness_device_is_clean(const struct harness_device *device, uint64_t region);
/* How many of the regions below `end` are clean. */
uint64_t harness_device_count_clean(const struct harness_device *device, uint64_t end);

/* --- engine_harness_requests.c: the kernels --- */
/* A request as it comes from the connector. The decoder's error, or 0 when the engine has it. */
int harness_raw(struct harness *harness, uint32_t node, const void *bytes, size_t size);
/* These return the request's seq; none runs the bus. */
uint32_t harness_send(struct harness *harness, uint32_t node, enum ulog_type type, uint64_t luid);
uint32_t harness_send_regions(struct harness *harness, uint32_t node, enum ulog_type type,
			      uint64_t luid, const uint64_t *regions, uint32_t count);
uint32_t harness_send_set_sync(struct harness *harness, uint32_t node, uint64_t luid,
			       uint64_t region, bool in_sync);
uint32_t harness_send_ctr(struct harness *harness, uint32_t node, uint64_t luid,
			  const char *constructor, bool reconnect);
/* The kernel waited long enough: the same again under a new seq. */
uint32_t harness_send_again(struct harness *harness, uint32_t node, uint32_t seq);
bool harness_is_answered(struct harness *harness, uint32_t node, uint32_t seq);
/* The answer that must be there. */
const struct ulog_reply *harness_answer(struct harness *harness, uint32_t node, uint32_t seq);
uint64_t harness_value(const struct ulog_reply *reply, size_t index);
/* Requests that are due and have no answer. */
size_t harness_unanswered(const struct harness *harness, uint32_t node);

/* --- engine_harness_kernel.c: send, run, and give the answer, which must come --- */
const struct ulog_reply *harness_ask(struct harness *harness, uint32_t node, enum ulog_type type,
				     uint64_t luid);
const struct ulog_reply *harness_ask_region(struct harness *harness, uint32_t node,
					    enum ulog_type type, uint64_t luid, uint64_t region);
void harness_set_sync(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region,
		      bool in_sync);
/* GET_RESYNC_WORK: the region, or UINT64_MAX for none. */
uint64_t harness_get_work(struct harness *harness, uint32_t node, uint64_t luid);
bool harness_in_sync(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region);
uint64_t harness_sync_count(struct harness *harness, uint32_t node, uint64_t luid);
/* Whole sequences that must succeed. */
void harness_construct(struct harness *harness, uint32_t node, uint64_t luid,
		       const char *constructor);
void harness_activate(struct harness *harness, uint32_t node, uint64_t luid,
		      const char *constructor);
void harness_suspend(struct harness *harness, uint32_t node, uint64_t luid);
void harness_resume(struct harness *harness, uint32_t node, uint64_t luid);
/* What the kernel sends to a daemon that does not know its table: CTR and RESUME. */
void harness_reconnect(struct harness *harness, uint32_t node, uint64_t luid,
		       const char *constructor);
void harness_mark_flush(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region);
void harness_clear(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region);
/* Asks for work until there is none and copies it all. Returns how many regions it copied. */
uint64_t harness_recover(struct harness *harness, uint32_t node, uint64_t luid);
/* The port that counts `cycles` and `renewals`. Nothing is answered by itself. */
void harness_change_device(void *context, const char *uuid, struct device_change change);
/* The helper for the change that is under way ends with this result. */
void harness_end_change(struct harness *harness, uint32_t node, int result);
/* A new daemon suspends and resumes a device to make its kernel reconnect. Ends that change, if it is under way. */
void harness_end_wakeup(struct harness *harness, uint32_t node, int result);
/* What the daemon asked for with DEVICE_SUSPEND_RESUME. */
void harness_cycle(struct harness *harness, uint32_t node, uint64_t luid);
/* A copy of the status of the log of `uuid`; only the plain values are good. False when there is none. */
bool harness_status(struct harness *harness, uint32_t node, struct engine_log_status *status);
struct engine_log_status harness_log(struct harness *harness,
				     uint32_t node); /* one that is there */
/* What the status of that log says that writes wait for; "" if they do not. Valid until the next call. */
const char *harness_wait_reason(struct engine *engine, const char *uuid);
/* A cluster on which all nodes have activated that table, as `luid`. */
struct harness *harness_new_active(size_t node_count, uint64_t luid, const char *constructor);
/* The same, whose daemons have more ports. */
struct harness *harness_new_active_with(size_t node_count, uint64_t luid, const char *constructor,
					void (*add_ports)(struct engine_ports *ports));
/* After harness_new_stopped(): all daemons start, and all nodes activate that table. */
void harness_start_active(struct harness *harness, uint64_t luid, const char *constructor);
/* Everything that was asked has its answer, all nodes agree, and the harness goes. */
void harness_end(struct harness *harness);

/* --- between the files of the harness --- */
struct view;
void harness_bus_send(struct harness *harness, uint32_t node, const void *bytes, size_t size);
void harness_disk_submit(struct harness_node *node, const struct disk_job *job);
void harness_disk_forget(struct harness *harness, uint32_t node);
void harness_reply(struct harness_node *node, const struct ulog_reply *reply);
void harness_event_free_all(struct harness *harness);
void harness_disk_free_all(struct harness *harness);
void harness_order_change(struct harness *harness, uint32_t node, int change);
void harness_quorum_all(struct harness *harness, enum quorum quorum);

#endif
