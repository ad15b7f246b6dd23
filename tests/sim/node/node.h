/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One machine: power, kernel, corosync and daemon. */
#ifndef CLOGD_SIM_NODE_H
#define CLOGD_SIM_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/fencings.h"
#include "common/comparison.h"
#include "tests/sim/node/store.h"
#include "tests/sim/settings.h"

struct daemon;
struct definition;
struct kernel;
struct world;

struct node {
	struct world *world;
	uint32_t id;
	uint32_t power_epoch; /* changes when power is lost */
	bool is_on;
	struct kernel *kernel;  /* NULL while off */
	struct daemon *daemon;  /* NULL while none runs */
	uint32_t daemon_epochs; /* started so far */
	uint64_t clock_offset_ms;
	uint64_t frozen_until_us;
	uint64_t clock_stops_until_us;
	uint64_t clock_lag_us;        /* behind the world's, after that */
	bool daemon_wanted;           /* systemd starts it again */
	bool has_device[MIRRORS_MAX]; /* what is configured to be active here */
	/* What it is told to start a mirror with: disks and number, and once a size in regions, unless that is 0. */
	const struct definition *units[MIRRORS_MAX];
	uint32_t other_size[MIRRORS_MAX];
	struct store_items saved; /* on its disk, where saving them never fails */
	struct store store;       /* also on its disk */
	bool has_fencing_off;     /* in its own configuration, whatever the other nodes have */
	bool is_store_full;
	bool target_is_deaf; /* its daemon cannot wake the own target */
	bool has_unsaved;    /* its last daemon could not save everything */
	uint64_t look_us;    /* that its helper needs for a look at the disks, beyond the usual */
	struct store_file heard_legs
		[MIRRORS_MAX]; /* what it would have there, had no save failed and nothing been lost */
	bool must_reboot;      /* no daemon starts until then */
	bool may_diverge; /* it was cut off unfenced: what it writes is its own until it is back */
};

struct node *node_new(struct world *world, uint32_t id);
/* Power: the kernel boots, corosync and clogd start, then the configured devices are made. */
void node_power_on(struct node *node);
void node_power_on_without_daemon(struct node *node);
void node_power_off(struct node *node);
void node_kill_daemon(struct node *node);
/* killall -9 */
void node_kill_daemon_and_standby(struct node *node);
void node_start_daemon(struct node *node);
/* The daemon, if it answers clogctl now; else NULL. */
struct daemon *node_listening_daemon(const struct node *node);
/*
 * The machine stands still, like a virtual one that is paused, and the others lose contact with it. Afterwards its Corosync
 * needs `unaware_us` to notice that. The caller heals the network.
 */
void node_freeze(struct node *node, uint64_t duration_us, bool stops_clock, uint64_t unaware_us);
bool node_stands_still(const struct node *node);
/* Its monotonic clock, without the offset that it got at its boot. */
uint64_t node_now_us(const struct node *node);
/* The others take it for dead, and it lives. */
void node_cut_off(struct node *node);
void node_is_back(struct node *node);

/* Corosync crashes, and comes back after `down_us`. */
void node_crash_corosync(struct node *node, uint64_t down_us);

#endif
