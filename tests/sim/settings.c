/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/settings.h"

#include <string.h>

#include "tests/sim/base/clock.h"

#define PACE_STREAM      10230
#define TWO_NODE_STREAM  10231
#define SHRINK_STREAM    10232
#define OUTAGE_STREAM    10233
#define REPLACE_STREAM   10234
#define TABLES_STREAM    10240
#define GROUP_STREAM     10250
#define VOTES_STREAM     10260
#define CACHE_STREAM     10270
#define OVERRUN_STREAM   10280
#define LIMIT_STREAM     10290
#define LEGS_STREAM      10300
#define KEPT_STREAM      10310
#define LOG_STREAM       10320
#define SLOT_STREAM      10330
#define FEATURE_STREAM   10340
#define DISKS_STREAM     10350
#define LABELS_STREAM    10360
#define WIDE_STREAM      10420
#define SLOW_COPY_STREAM 10430
#define SILENT_STREAM    10440
#define ROOM_STREAM      10450
#define TARGET_STREAM    10460

static const char *const fault_names[FAULT_KINDS] = {
	[FAULT_POWER_OFF] = "power-off",
	[FAULT_DAEMON_KILL] = "daemon-kill",
	[FAULT_DAEMON_STOP] = "daemon-stop",
	[FAULT_DAEMON_PAUSE] = "daemon-pause",
	[FAULT_ALL_DAEMONS] = "all-daemons",
	[FAULT_PARTITION] = "partition",
	[FAULT_COROSYNC] = "corosync",
	[FAULT_SLOW_BUS] = "slow-bus",
	[FAULT_NETLINK_LOSS] = "netlink",
	[FAULT_SLOW_DISK] = "slow-disk",
	[FAULT_BAD_DISK] = "bad-disk",
	[FAULT_BAD_PATH] = "bad-path",
	[FAULT_CYCLE] = "cycle",
	[FAULT_RELOAD] = "reload",
	[FAULT_GROW] = "grow",
	[FAULT_REMOVE] = "remove",
	[FAULT_STATUS] = "status",
	[FAULT_JOIN_STORM] = "join-storm",
	[FAULT_BLACKOUT] = "blackout",
	[FAULT_SHRINK] = "shrink",
	[FAULT_REPLACE] = "replace-leg",
	[FAULT_SEGMENT] = "next-segment",
	[FAULT_TWIN] = "same-uuid",
	[FAULT_VOTES] = "votes-move",
	[FAULT_BAD_FLUSH] = "bad-flush",
	[FAULT_OVERRUN] = "overrun",
	[FAULT_LEG] = "leg",
	[FAULT_RECONNECT] = "reconnect",
	[FAULT_VANISH] = "vanish",
	[FAULT_NAMES] = "names",
	[FAULT_EXCHANGE] = "exchange",
	[FAULT_REINSTALL] = "reinstall",
	[FAULT_FULL_STORE] = "full-store",
	[FAULT_OTHER_SIZE] = "other-size",
	[FAULT_REDEFINE] = "redefine",
	[FAULT_ROLLBACK] = "rollback",
	[FAULT_LATE_LABEL] = "late-label",
	[FAULT_STEP] = "step",
	[FAULT_SECTOR] = "sector",
	[FAULT_HANG] = "hang",
	[FAULT_FREEZE] = "freeze",
};

const char *fault_name(enum fault_kind kind)
{
	return fault_names[kind];
}

static uint64_t pick(struct random *random, const uint64_t *values, size_t count)
{
	return values[random_below(random, count)];
}
#define PICK(random, ...)                             \
	pick(random, (const uint64_t[]){__VA_ARGS__}, \
	     sizeof((const uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t))

static void draw_mirror(struct mirror_settings *mirror, struct random *random)
{
	uint32_t sync = (uint32_t)random_below(random, 10);

	mirror->type = random_chance(random, 600) ? LOG_TYPE_DISK : LOG_TYPE_CORE;
	mirror->sync = sync < 7 ? LOG_SYNC_DEFAULT : sync < 9 ? LOG_SYNC_NONE : LOG_SYNC_FORCE;
	mirror->region_size_sectors = 1024;
	mirror->region_count = (uint32_t)PICK(random, 16, 24, 48, 96, 128);
	mirror->leg_count = random_chance(random, 150) ? 3 : 2;
	mirror->block_bytes = random_chance(random, 500) ? 512 : 4096;
	mirror->integrated_flush = random_chance(random, 250);
	mirror->handle_errors = random_chance(random, 800);
	mirror->block_on_error = random_chance(random, 200);
}

static void draw_engine(struct settings *settings, struct random *random)
{
	settings->window_regions = (uint32_t)PICK(random, 0, 4, 16, 64, 1024);
	settings->hold_ms = (uint32_t)PICK(random, 200, 1000, 3000, 10000);
	settings->mark_ahead_regions = (uint32_t)PICK(random, 0, 2, 8);
	settings->recovery_batch = (uint32_t)PICK(random, 1, 2, 8, 64);
	settings->fencing = settings->node_count > 2 && random_chance(random, 350);
}

static void draw_world(struct settings *settings, struct random *random)
{
	settings->bus_order_us = PICK(random, 200, 1000, 3000);
	settings->bus_deliver_us = PICK(random, 100, 500, 3000);
	settings->bus_outbox_max = (uint32_t)PICK(random, 2, 8, 64);
	settings->bus_again_per_mille = (uint32_t)PICK(random, 0, 0, 20, 200);
	/* Unused: without this draw every known seed would be another. */
	(void)random_chance(random, 300);
	settings->late_disk_writes = random_chance(random, 300);
	settings->foreign_listener = random_chance(random, 100);
	settings->leg_delay_us = (uint32_t)PICK(random, 300, 1000, 10000, 50000);
	settings->netlink_loss_per_mille = (uint32_t)PICK(random, 20, 100, 400);
}

static void draw_load(struct settings *settings, struct random *random)
{
	settings->clients_per_node = (uint32_t)random_between(random, 1, 4);
	settings->think_us = PICK(random, 50, 150, 400, 1000) * US_PER_MS;
	settings->write_per_mille = (uint32_t)PICK(random, 300, 600, 900);
	settings->pattern = (enum load_pattern)random_below(random, LOAD_PATTERNS);
}

/* A swarm: each seed knows some kinds of trouble only, so that one does not always hide the other. */
static void draw_faults(struct settings *settings, struct random *random)
{
	uint32_t most = (uint32_t)PICK(random, 100, 250, 500, 800);

	for (int kind = 0; kind < FAULT_SHRINK; kind++)
		if (random_chance(random, most))
			settings->fault_weights[kind] = (uint32_t)random_between(random, 1, 10);
	/* The rough ones spoil a whole run for the subtle ones. */
	if (!random_chance(random, 200))
		settings->fault_weights[FAULT_BLACKOUT] = 0;
	if (!random_chance(random, 300))
		settings->fault_weights[FAULT_ALL_DAEMONS] = 0;
	settings->hurt_s = (uint32_t)random_between(random, 30, 150);
	settings->fault_interval_us = PICK(random, 1, 3, 8, 20) * US_PER_S;
}

/* Of a stream of its own: seeds for which it draws the first values tell the story that they told before. */
static void draw_pace(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, PACE_STREAM);
	settings->copy_pause_us = PICK(&random, 0, 0, 20, 200) * US_PER_MS;
	settings->fence_per_mille = (uint32_t)PICK(&random, 400, 400, 400, 30);
	settings->state_piece_bytes = (uint32_t)PICK(&random, 32, 32, 64, 16384);
	settings->first_quorum_us = PICK(&random, 0, 0, 0, 5, 100) * US_PER_MS;
	settings->snapshot_piece_bytes = (uint32_t)PICK(&random, 65536, 200, 40);
}

/* Half of the cluster is quorate, which fencing only makes safe; also of a stream of its own. */
static void draw_two_node(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, TWO_NODE_STREAM);
	settings->two_node = settings->node_count == 2 && random_chance(&random, 500);
	settings->fencing = settings->fencing || settings->two_node;
}

/* Of a mirror that grows as well, else it is soon a small one; also of a stream of its own. */
static void draw_shrink(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, SHRINK_STREAM);
	if (settings->fault_weights[FAULT_GROW] > 0 && random_chance(&random, 400))
		settings->fault_weights[FAULT_SHRINK] = (uint32_t)random_between(&random, 1, 10);
}

/* Devices and paths that are bad for longer than kernels and administrators wait; also of a stream of its own. */
static void draw_outage(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, OUTAGE_STREAM);
	settings->outage_factor = (uint32_t)PICK(&random, 1, 1, 1, 8);
}

/* Also of a stream of its own. What a log device of an earlier leg says after a blackout is not looked at. */
static void draw_replace(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, REPLACE_STREAM);
	if (random_chance(&random, 250))
		settings->fault_weights[FAULT_REPLACE] = (uint32_t)random_between(&random, 1, 10);
}

/* Also of a stream of its own. */
static void draw_tables(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, TABLES_STREAM);
	if (random_chance(&random, 250))
		settings->fault_weights[FAULT_SEGMENT] = (uint32_t)random_between(&random, 1, 10);
	if (random_chance(&random, 150))
		settings->fault_weights[FAULT_TWIN] = (uint32_t)random_between(&random, 1, 5);
}

/*
 * Also of a stream of its own. With fencing a node that was ever named is waited for until it is fenced, and nobody fences
 * one that there is not.
 */
static void draw_group(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, GROUP_STREAM);
	settings->late_join_us = PICK(&random, 0, 0, 5, 60) * US_PER_S;
	settings->absent_member = random_chance(&random, 250) && !settings->fencing;
}

/* Also of a stream of its own. */
static void draw_votes(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, VOTES_STREAM);
	settings->quorum_device =
		settings->node_count > 1 && !settings->two_node && random_chance(&random, 200);
	if (settings->quorum_device && random_chance(&random, 700))
		settings->fault_weights[FAULT_VOTES] = (uint32_t)random_between(&random, 1, 10);
}

/* Also of a stream of its own. */
static void draw_caches(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, CACHE_STREAM);
	settings->volatile_legs = random_chance(&random, 300);
	if (random_chance(&random, 300)) {
		settings->sync_per_mille = (uint32_t)PICK(&random, 20, 100, 300);
		settings->fault_weights[FAULT_BAD_FLUSH] = (uint32_t)random_between(&random, 1, 10);
	}
}

/* Also of a stream of its own. */
static void draw_overrun(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, OVERRUN_STREAM);
	if (random_chance(&random, 200))
		settings->fault_weights[FAULT_OVERRUN] = (uint32_t)random_between(&random, 1, 10);
}

/* Also of a stream of its own. A resync still ends long before the simulator gives up. */
static void draw_limit(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, LIMIT_STREAM);
	if (random_chance(&random, 150))
		settings->resync_limit = PICK(&random, 4, 32) * 1024 * 1024;
}

/* Recorded seeds have no administrators who change tables themselves. */
static void draw_legs(struct settings *settings, uint64_t seed, uint64_t features)
{
	static const enum fault_kind others[] = {FAULT_REPLACE, FAULT_SEGMENT, FAULT_BAD_DISK};
	static const enum fault_kind by_hand[] = {FAULT_RELOAD, FAULT_GROW, FAULT_SHRINK};
	struct random random;

	random_init(&random, seed, LEGS_STREAM);
	settings->replaces_legs = true;
	settings->verifies = features & COMPARED_SEEDS;
	/* What it plants would be on a leg that is not in use. */
	settings->plants = false;
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		settings->fault_weights[others[i]] = 0;
	for (size_t i = 0; settings->has_mild_faults && i < sizeof(by_hand) / sizeof(by_hand[0]);
	     i++)
		settings->fault_weights[by_hand[i]] = 0;
	for (uint32_t i = 0; i < MIRRORS_MAX; i++)
		settings->mirrors[i].handle_errors = true;
	if (settings->has_mild_faults)
		settings->fault_weights[FAULT_TWIN] = 0;
	settings->fault_weights[FAULT_LEG] = (uint32_t)random_between(&random, 2, 10);
	settings->spares = random_chance(&random, 300);
	if (!(features & SWITCHED_SEEDS))
		return;
	settings->switched_off_s = (uint32_t)random_between(&random, 1, settings->hurt_s);
	settings->fault_weights[FAULT_DAEMON_STOP] += 5;
}

/* Also of a stream of its own. The daemons then keep the log in memory, until the device works again. */
static void draw_logs(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, LOG_STREAM);
	for (uint32_t i = 0; i < MIRRORS_MAX; i++)
		settings->mirrors[i].type = LOG_TYPE_DISK;
	settings->fault_weights[FAULT_BAD_DISK] = (uint32_t)random_between(&random, 5, 20);
}

/* Also of a stream of its own. Marks are kept for a short time: what matters happens between writes that follow soon. */
static void draw_kept(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, KEPT_STREAM);
	settings->keeps_marks = true;
	settings->think_us = PICK(&random, 5, 20, 100, 400) * US_PER_MS;
}

/* Also of a stream of its own. */
static void draw_target(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, TARGET_STREAM);
	settings->own_target_nodes = UINT32_MAX;
	if (random_chance(&random, 400))
		settings->own_target_nodes = (uint32_t)random_below(&random, UINT32_MAX);
	settings->think_us = PICK(&random, 20, 100, 400) * US_PER_MS;
}

/* Also of a stream of its own. Slots are for first writes that follow each other quickly. */
static void draw_slots(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, SLOT_STREAM);
	settings->slot_after_writes = (uint32_t)PICK(&random, 1, 1, 2, 8);
	settings->mirrors[0].type = LOG_TYPE_DISK;
	settings->think_us = PICK(&random, 10, 30, 100, 300) * US_PER_MS;
	settings->window_regions = (uint32_t)PICK(&random, 0, 4, 8, 16);
	settings->fault_interval_us = PICK(&random, 3, 8, 15) * US_PER_S;
}

/* The log area of a labelled mirror always has room. */
static void draw_room(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, ROOM_STREAM);
	settings->log_has_room = settings->has_labels || random_chance(&random, 800);
}

/* Also of a stream of its own. Extents are small and marks widen early, because mirrors are small and writes are few. */
static void draw_wide(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, WIDE_STREAM);
	if (!random_chance(&random, 500))
		return;
	settings->window_adapts = random_chance(&random, 800);
	settings->window_regions = (uint32_t)PICK(&random, 32, 64, 1024);
	settings->extent_regions = (uint32_t)PICK(&random, 2, 4, 8, 16);
	settings->mark_ahead_regions = 16;
	settings->widen_after_writes = (uint32_t)PICK(&random, 1, 1, 2, 4);
	if (random_chance(&random, 500))
		draw_kept(settings, seed);
}

/* Copies that outlast the restart of a daemon, or a partition. */
static void draw_slow_copies(struct settings *settings, uint64_t seed)
{
	struct random random;

	random_init(&random, seed, SLOW_COPY_STREAM);
	if (random_chance(&random, 250))
		settings->slow_copy_per_mille = (uint32_t)PICK(&random, 20, 100);
}

/* Faults that nothing reports when they begin. Those of legs only where clogd handles failing disks. */
static void draw_silent_faults(struct settings *settings, uint64_t seed)
{
	static const enum fault_kind kinds[] = {FAULT_SECTOR, FAULT_HANG, FAULT_FREEZE};
	struct random random;

	random_init(&random, seed, SILENT_STREAM);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (random_chance(&random, 200) &&
		    (settings->replaces_legs || kinds[i] == FAULT_FREEZE))
			settings->fault_weights[kinds[i]] =
				(uint32_t)random_between(&random, 3, 15);
}

/* Also of a stream of its own. In most clusters all nodes see the same kind of identity. */
static void draw_disks(struct settings *settings, uint64_t seed)
{
	static const enum fault_kind accidents[] = {FAULT_VANISH,     FAULT_NAMES,
						    FAULT_EXCHANGE,   FAULT_REINSTALL,
						    FAULT_FULL_STORE, FAULT_OTHER_SIZE,
						    FAULT_REDEFINE};
	enum identity_kind usual;
	struct random random;
	bool differ;

	random_init(&random, seed, DISKS_STREAM);
	usual = (enum identity_kind)PICK(&random, IDENTITY_WWID, IDENTITY_WWID, IDENTITY_WWID,
					 IDENTITY_SERIAL, IDENTITY_LOCAL_SERIAL, IDENTITY_NONE);
	differ = random_chance(&random, 300);
	for (uint32_t node = 1; node <= settings->node_count; node++)
		settings->identities[node] =
			differ ? (enum identity_kind)random_below(&random, IDENTITY_NONE + 1)
			       : usual;
	settings->raw_table_per_mille = (uint32_t)PICK(&random, 0, 0, 200, 600);
	for (size_t i = 0; i < sizeof(accidents) / sizeof(accidents[0]); i++)
		if (random_chance(&random, 350))
			settings->fault_weights[accidents[i]] =
				(uint32_t)random_between(&random, 3, 15);
}

/* Also of a stream of its own. Nobody makes the tables of a labelled mirror by hand, or names its disks. */
static void draw_labels(struct settings *settings, uint64_t seed)
{
	static const enum fault_kind by_hand[] = {FAULT_RELOAD,    FAULT_GROW,  FAULT_SHRINK,
						  FAULT_TWIN,      FAULT_NAMES, FAULT_EXCHANGE,
						  FAULT_OTHER_SIZE};
	static const enum fault_kind own[] = {FAULT_ROLLBACK, FAULT_LATE_LABEL, FAULT_STEP,
					      FAULT_REDEFINE, FAULT_REMOVE};
	struct random random;

	random_init(&random, seed, LABELS_STREAM);
	settings->has_labels = true;
	settings->raw_table_per_mille = 0;
	if (seed & (KEPT_DATA_SEEDS | ADOPTED_SEEDS))
		settings->origin = seed & ADOPTED_SEEDS ? ORIGIN_ADOPTED : ORIGIN_KEPT_DATA;
	settings->has_thin_disks = seed & THIN_SEEDS;
	settings->unzeroed_per_mille = settings->has_thin_disks ? 100 : 0;
	settings->begins_on_one_leg =
		seed % 7 == 0 && !settings->has_thin_disks && settings->origin != ORIGIN_ADOPTED;
	for (uint32_t i = 0; i < MIRRORS_MAX; i++) {
		settings->mirrors[i].type = LOG_TYPE_DISK;
		if ((settings->origin || settings->has_thin_disks) &&
		    settings->mirrors[i].sync == LOG_SYNC_NONE)
			settings->mirrors[i].sync = LOG_SYNC_DEFAULT;
	}
	for (size_t i = 0; i < sizeof(by_hand) / sizeof(by_hand[0]); i++)
		settings->fault_weights[by_hand[i]] = 0;
	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
		if (random_chance(&random, 450))
			settings->fault_weights[own[i]] = (uint32_t)random_between(&random, 3, 15);
}

uint64_t settings_fresh_seed(uint64_t number)
{
	static const uint64_t origins[] = {THIN_SEEDS, KEPT_DATA_SEEDS, 0, ADOPTED_SEEDS,
					   THIN_SEEDS};
	/* Not by the remainder of 5, which chooses the fence-command. */
	const uint64_t labelled = number | LABEL_SEEDS |
				  origins[number / 5 % (sizeof(origins) / sizeof(origins[0]))] |
				  (number % 2 ? TARGET_SEEDS : 0);

	if (number >= PLAIN_SEEDS)
		return number;
	if (number % 3)
		return labelled | RECOMMENDED_SEEDS;
	return number / 25 % 5 ? number : labelled;
}

/* Returns the bits that a recorded seed would have. Follows draw_engine(), whose choice of fencing it may replace. */
static uint64_t draw_features(struct settings *settings, uint64_t seed)
{
	struct random random;
	uint64_t features = 0;
	bool is_recommended;

	random_init(&random, seed, FEATURE_STREAM);
	is_recommended = random_chance(&random, 600) || seed & RECOMMENDED_SEEDS;
	if (is_recommended) {
		settings->fencing = true;
		if (settings->node_count == 1)
			settings->node_count = 2;
	}
	if (is_recommended || random_chance(&random, 400))
		features |= LEGS_SEEDS | COMPARED_SEEDS |
			    (is_recommended || random_chance(&random, 300) ? LOG_SEEDS : 0);
	if (is_recommended || random_chance(&random, 500))
		features |= SLOT_SEEDS;
	if (!is_recommended && random_chance(&random, 250))
		features |= SWITCHED_SEEDS;
	if (random_chance(&random, 250))
		features |= KEPT_SEEDS;
	if (random_chance(&random, 300))
		settings->fault_weights[FAULT_RECONNECT] = (uint32_t)random_between(&random, 1, 10);
	settings->compares_always = random_chance(&random, 100);
	settings->lacks_anchor = !is_recommended && random_chance(&random, 500);
	return features;
}

void settings_draw(struct settings *settings, uint64_t seed)
{
	const bool has_labels = (seed & ~(PLAIN_SEEDS - 1) &
				 ~(KEPT_DATA_SEEDS | ADOPTED_SEEDS | THIN_SEEDS |
				   RECOMMENDED_SEEDS | TARGET_SEEDS)) == LABEL_SEEDS;
	const bool is_recorded = seed >= PLAIN_SEEDS && !has_labels;
	uint64_t features = seed;
	struct random random;

	memset(settings, 0, sizeof(*settings));
	settings->seed = seed;
	if (is_recorded && seed < SLOT_SEEDS)
		seed -= PLAIN_SEEDS;
	settings->chance = seed;
	settings->has_mild_faults = is_recorded;
	settings->bus_agreed_loss = !is_recorded;
	random_init(&random, seed, 1);
	settings->node_count = (uint32_t)PICK(&random, 1, 2, 3, 3, 3, 3, 4, 5);
	settings->mirror_count = random_chance(&random, 250) ? 2 : 1;
	for (uint32_t i = 0; i < MIRRORS_MAX; i++)
		draw_mirror(&settings->mirrors[i], &random);
	draw_engine(settings, &random);
	if (!is_recorded)
		features = draw_features(settings, seed);
	if (has_labels)
		features = (features | LEGS_SEEDS | COMPARED_SEEDS) & ~SWITCHED_SEEDS;
	draw_world(settings, &random);
	draw_load(settings, &random);
	draw_faults(settings, &random);
	draw_pace(settings, seed);
	draw_two_node(settings, seed);
	draw_shrink(settings, seed);
	draw_outage(settings, seed);
	draw_replace(settings, seed);
	draw_tables(settings, seed);
	draw_group(settings, seed);
	draw_votes(settings, seed);
	draw_caches(settings, seed);
	draw_overrun(settings, seed);
	draw_limit(settings, seed);
	settings->verifies = settings->plants = true;
	if (features >= LEGS_SEEDS)
		draw_legs(settings, seed, features);
	if (features >= LEGS_SEEDS && !is_recorded)
		draw_disks(settings, seed);
	if (features & LOG_SEEDS)
		draw_logs(settings, seed);
	if (features & KEPT_SEEDS)
		draw_kept(settings, seed);
	if (features & SLOT_SEEDS)
		draw_slots(settings, seed);
	if (has_labels)
		draw_labels(settings, seed);
	if (has_labels && seed & TARGET_SEEDS)
		draw_target(settings, seed);
	if (!is_recorded) {
		draw_wide(settings, seed);
		draw_slow_copies(settings, seed);
		draw_silent_faults(settings, seed);
		draw_room(settings, seed);
	}
	settings->has_commands = settings->fencing && !is_recorded && seed % 5 < 2;
}

bool settings_have_full_promise(const struct settings *settings)
{
	return settings->has_labels && settings->fencing && !settings->anchor_is_deaf;
}

void settings_calm(struct settings *settings, uint64_t seed, uint32_t node_count,
		   enum log_type type)
{
	memset(settings, 0, sizeof(*settings));
	settings->seed = settings->chance = seed;
	settings->bus_agreed_loss = true;
	settings->node_count = node_count;
	settings->mirror_count = 1;
	settings->mirrors[0] = (struct mirror_settings){
		.type = type,
		.region_size_sectors = 1024,
		.region_count = 64,
		.leg_count = 2,
		.block_bytes = 512,
		.handle_errors = true,
	};
	settings->window_regions = 16;
	settings->state_piece_bytes = 16384;
	settings->snapshot_piece_bytes = 65536;
	settings->hold_ms = 1000;
	settings->recovery_batch = 8;
	settings->outage_factor = 1;
	settings->bus_order_us = 1000;
	settings->bus_deliver_us = 500;
	settings->bus_outbox_max = 64;
	settings->leg_delay_us = 1000;
	settings->clients_per_node = 1;
	settings->think_us = 100 * US_PER_MS;
	settings->write_per_mille = 700;
}

static void describe_mirror(const struct mirror_settings *mirror, FILE *out)
{
	static const char *const sync_names[] = {"", ", sync", ", nosync"};

	fprintf(out, "  mirror: %s%s, %u regions, %u legs, log blocks of %u bytes%s%s%s\n",
		mirror->type == LOG_TYPE_DISK ? "disk" : "core", sync_names[mirror->sync],
		mirror->region_count, mirror->leg_count, mirror->block_bytes,
		mirror->integrated_flush ? ", integrated flush" : "",
		mirror->handle_errors ? ", handle_errors" : "",
		mirror->block_on_error ? ", block_on_error" : "");
}

static void describe_identities(const struct settings *settings, FILE *out)
{
	static const char *const names[] = {"WWID", "serial", "local serial", "none"};

	fprintf(out, "  identities:");
	for (uint32_t node = 1; node <= settings->node_count; node++)
		fprintf(out, " %s,", names[settings->identities[node]]);
	fprintf(out, " raw tables %u/1000\n", settings->raw_table_per_mille);
}

void settings_describe(const struct settings *settings, FILE *out)
{
	fprintf(out,
		"seed %llu: %u nodes, window %u, hold %u ms, mark ahead %u, recovery batch %u, "
		"state in pieces of %u bytes, snapshot of %u%s%s%s\n",
		(unsigned long long)settings->seed, settings->node_count, settings->window_regions,
		settings->hold_ms, settings->mark_ahead_regions, settings->recovery_batch,
		settings->state_piece_bytes, settings->snapshot_piece_bytes,
		settings->has_commands ? ", fence-command"
		: settings->fencing    ? ", fencing"
				       : "",
		settings->two_node ? ", two_node" : "",
		settings->quorum_device ? ", quorum device" : "");
	if (settings->resync_limit)
		fprintf(out, "  resync limit: %llu MiB/s\n",
			(unsigned long long)(settings->resync_limit / (1024 * 1024)));
	if (settings->replaces_legs)
		fprintf(out, "  clogd replaces legs that fail%s\n",
			settings->spares ? ", by a spare too" : "");
	if (settings->has_labels)
		fprintf(out, "  mirrors have labels%s%s\n",
			settings->has_thin_disks ? " and thin disks" : "",
			(const char *[]){"", ", and have kept their data",
					 ", and were adopted"}[settings->origin]);
	else if (settings->replaces_legs)
		describe_identities(settings, out);
	if (settings->switched_off_s)
		fprintf(out, "  but not daemons that start after %u s\n", settings->switched_off_s);
	if (settings->keeps_marks)
		fprintf(out, "  kernels keep marks\n");
	if (settings->own_target_nodes)
		fprintf(out, "  the own target on the nodes with the bits %x\n",
			settings->own_target_nodes);
	if (settings->extent_regions)
		fprintf(out, "  extents of %u regions, marks widen after %u first writes%s\n",
			settings->extent_regions, settings->widen_after_writes,
			settings->window_adapts ? ", the window adapts" : "");
	if (settings->log_has_room)
		fprintf(out, "  room for backups of the bitmap\n");
	if (settings->slot_after_writes)
		fprintf(out, "  slots after %u first writes\n", settings->slot_after_writes);
	for (uint32_t i = 0; i < settings->mirror_count; i++)
		describe_mirror(&settings->mirrors[i], out);
	fprintf(out,
		"  bus: order %llu us, deliver %llu us, outbox %u, again %u/1000, "
		"first quorum %llu ms%s; leg %u us, copy pause %llu ms%s%s%s; netlink loss "
		"%u/1000\n",
		(unsigned long long)settings->bus_order_us,
		(unsigned long long)settings->bus_deliver_us, settings->bus_outbox_max,
		settings->bus_again_per_mille,
		(unsigned long long)(settings->first_quorum_us / US_PER_MS),
		settings->absent_member ? ", a member without a node" : "", settings->leg_delay_us,
		(unsigned long long)(settings->copy_pause_us / US_PER_MS),
		settings->late_disk_writes ? ", late disk writes" : "",
		settings->foreign_listener ? ", foreign listener" : "",
		settings->lacks_anchor ? ", late anchor" : "", settings->netlink_loss_per_mille);
	fprintf(out, "  legs%s, fsync %u/1000\n",
		settings->volatile_legs ? " with volatile caches" : "", settings->sync_per_mille);
	fprintf(out, "  faults for %u s, about every %llu ms:", settings->hurt_s,
		(unsigned long long)(settings->fault_interval_us / US_PER_MS));
	for (int kind = 0; kind < FAULT_KINDS; kind++)
		if (settings->fault_weights[kind])
			fprintf(out, " %s %u", fault_names[kind], settings->fault_weights[kind]);
	fprintf(out, "\n");
}
