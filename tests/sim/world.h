/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One run: the cluster, its clock and its chances. */
#ifndef CLOGD_SIM_WORLD_H
#define CLOGD_SIM_WORLD_H

#include "tests/sim/base/arena.h"
#include "tests/sim/base/clock.h"
#include "tests/sim/base/list.h"
#include "tests/sim/base/random.h"
#include "tests/sim/checks/excuses.h"
#include "tests/sim/counts.h"
#include "tests/sim/node/programs.h"
#include "tests/sim/settings.h"
#include "tests/sim/shared/bus.h"
#include "tests/sim/trace.h"

struct checks;
struct mirror;
struct node;
struct segment_move;

struct world {
	struct settings settings;
	struct clock clock;
	struct arena arena;
	struct trace trace;
	struct random random_io; /* delays of disks and daemons */
	struct random random_bus;
	struct random random_load;
	struct random random_fault;
	struct random random_verify;
	struct bus bus;
	struct node *nodes[NODES_MAX + 1]; /* by id */
	uint32_t all_nodes;                /* bits */
	struct mirror *mirrors[MIRRORS_MAX];
	struct segment_move *segment_moves[MIRRORS_MAX]; /* the last one, or NULL */
	struct checks *checks;
	struct programs programs;
	uint32_t netlink_loss_per_mille;
	/* What was changed on one leg past the mirror: users/verifier.c. */
	struct {
		const struct mirror *mirror; /* NULL: nothing */
		uint32_t region;
		bool is_found;
	} planted;
	uint32_t reinstalled;    /* bits: nodes that have lost their files since all last met */
	struct list allocations; /* of labels/process.h */
	/* `strike` is called with the node whose process takes the last of so many steps; 0: never. */
	struct {
		uint32_t steps;
		clock_function strike;
	} step_trap;
	bool watches_hangs; /* users/hang_watch.c has its timer */
	bool load_stopped;
	bool is_healing; /* no more faults */

	uint64_t healthy_since_us;
	uint64_t renewed_us; /* when a daemon last had a table loaded anew; 0: never */
	uint64_t next_bio;
	struct counts counts;
	uint64_t operations;
	uint32_t excused; /* bits: the excuses for checks that have failed (checks/excuses.h) */
	uint32_t excused_kinds[EXCUSE_COUNT]; /* of these checks, as bits */
	char first_excused[512];
	bool failed;
	char failure[512];
};

struct world *world_new(const struct settings *settings, const struct trace *trace);
void world_free(struct world *world);
/* NULL: no mirror has a log with this UUID. */
struct mirror *world_mirror(const struct world *world, const char *uuid);
/* All nodes get power. */
void world_start(struct world *world);
/* Time goes on; false as soon as something has failed. */
bool world_run_us(struct world *world, uint64_t duration_us);
/* Until the condition holds; false when it does not within that time, or something has failed. */
bool world_run_until(struct world *world, uint64_t duration_us,
		     bool (*condition)(struct world *world));

#endif
