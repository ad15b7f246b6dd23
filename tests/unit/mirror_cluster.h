/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three engines with one mirror of two legs and a log device, whose tables are changed as their reconcilers ask. */
#ifndef CLOGD_TESTS_MIRROR_CLUSTER_H
#define CLOGD_TESTS_MIRROR_CLUSTER_H

#include "cluster/state/record/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define NODES   3
#define SECTORS 16384
#define REGIONS 16
/* Of a mirror that has its log on the legs. Its bitmap has 200 blocks. */
#define LARGE_REGIONS (200 * BLOCK_REGIONS)
#define BLOCK_REGIONS UINT64_C(32768)
#define FIRST_LEG_ID  "label.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define SECOND_LEG_ID "label.bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

/* A node's helper and kernel, which do at once what the daemon asks for. */
struct machine {
	uint64_t luid;     /* of the live table; 0: none */
	uint32_t table_id; /* its number */
	uint32_t loaded_id;
	struct disk_set set;
	struct legs_entry entry;
	uint16_t failing, replaced; /* as in struct legs_sight */
	uint16_t small;             /* legs that are unfit, with OBSTACLE_SMALL */
	uint16_t refused;           /* its kernel loads no table with one of these legs */
	bool has_cache;             /* its legs need flushes, which the test answers */
	bool is_labelled;           /* its tables have that word */
	bool has_log_on_legs;       /* then the mirror has LARGE_REGIONS */
	bool is_stuck;              /* its helper does not answer */
	/* What was asked. */
	uint16_t preferred; /* a bit for the place that its read device is to try first */
	bool identifies, looks, changes, uses;
	uint32_t configured_id;
	struct legs_layout layout;
	uint64_t serial;
	unsigned int preparations;
	/* How it answers a proposal. */
	const char *objects;
	bool is_slow;
};
extern struct machine machines[NODES + 1];

/* The mirror runs on the first `count` nodes, with the device-set number 5, and is in sync. */
struct harness *cluster_start(uint32_t count, bool leaves_legs_alone);
void cluster_start_mirror(struct harness *harness, uint32_t node);
/* All nodes lose power and boot, and start the mirror with the legs that they have saved. */
void cluster_power_cycle(struct harness *harness);
void cluster_wait_ms(struct harness *harness, uint64_t ms);
/* Node 1 copies what is out of sync. Returns how many regions that were. */
uint64_t cluster_resync(struct harness *harness);
/* `legs`: the places in use, with '+' before those that lack data. */
void cluster_assert_legs(uint32_t configured_id, const char *legs);
void cluster_end(struct harness *harness);

#endif
