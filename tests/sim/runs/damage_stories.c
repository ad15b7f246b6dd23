/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stories in which each field of one leg's label, log and write map is changed in turn (damage_fields.h). A story brings the mirror
 * into some state once. Each change is then made in a copy of the process, which tells the rest of the story.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/disklog.h"
#include "common/diskmap.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/damage_fields.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"

#define NODES       3
#define REGIONS     48
#define BUSY_REGION 32
#define IN_A_ROW    12 /* first writes, after which a node uses its slot */

/* The rest of a story, after that leg was damaged. */
typedef void (*ending)(struct world *world, uint32_t leg);

static uint32_t count_legs(struct world *world)
{
	return story_mirror(world)->definition->count;
}

static bool runs_with(struct world *world, uint32_t legs)
{
	for (uint32_t id = 1; id <= NODES; id++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[id], 0);

		if (!story_is_running(world, id) || entry.layout.count != legs ||
		    entry.layout.complete != legs || entry.layout.log_in_memory ||
		    entry.layout.devices_id != story_device(world, id)->live->devices_id)
			return false;
	}
	return true;
}

static bool is_whole(struct world *world)
{
	return runs_with(world, count_legs(world)) && check_all_resynced(world);
}

/* --- going through the changes --- */

/* What the damaged labels have decoded to. Shared by all processes of a story. */
struct outcomes {
	size_t count;
	uint64_t hashes[1024];
};

/* Most changes of a label have the same effect, such as a wrong checksum. The rest of the story is told once for each effect. */
static bool is_new_outcome(struct world *world, const struct damage *damage, struct outcomes *seen)
{
	const struct label *label = &story_mirror(world)->labels->areas[damage->leg].label;
	uint64_t hash = bytes_hash(BYTES_HASH_START, label, sizeof(*label));

	if (!damage_is_of_label(damage))
		return true;
	for (size_t i = 0; i < seen->count; i++)
		if (seen->hashes[i] == hash)
			return false;
	assert(seen->count < sizeof(seen->hashes) / sizeof(seen->hashes[0]));
	seen->hashes[seen->count++] = hash;
	return true;
}

static void try_damage(struct world *world, const struct damage *damage, struct outcomes *seen,
		       ending end)
{
	char failure[sizeof(world->failure)] = "the daemon's code crashed";
	char name[DAMAGE_NAME_SIZE];
	int ends[2];
	pid_t child;

	damage_describe(damage, name);
	TRACE(world, 0, "%s", name);
	fflush(NULL);
	if (pipe(ends) != 0 || (child = fork()) < 0) {
		check_fail(world, "cannot start a process");
		return;
	}
	if (child == 0) {
		if (damage_apply(story_mirror(world), damage) &&
		    is_new_outcome(world, damage, seen))
			end(world, damage->leg);
		snprintf(failure, sizeof(failure), "%s",
			 world->failed    ? world->failure
			 : world->excused ? world->first_excused
					  : "");
		fflush(NULL);
		_exit(write(ends[1], failure, sizeof(failure)) != sizeof(failure));
	}
	close(ends[1]);
	if (read(ends[0], failure, sizeof(failure)) < 0 || *failure)
		check_fail(world, "%s: %s", name, failure);
	close(ends[0]);
	waitpid(child, NULL, 0);
}

/*
 * The first leg and `other_leg` take turns. Stories whose endings take long try only every `stride`th change, which with 3 is
 * still one for each field that no checksum covers. Another telling makes other choices.
 */
static void try_all(struct world *world, uint32_t other_leg, size_t stride, ending end)
{
	struct damage damage = {.turn = (uint32_t)random_below(&world->random_fault, 8)};
	struct outcomes *seen = mmap(NULL, sizeof(*seen), PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	assert(seen != MAP_FAILED);
	while (!world->failed && damage_next(&damage)) {
		damage.leg = (damage.count + damage.turn / CHANGES) % 2 ? other_leg : 0;
		if ((damage.count + damage.turn) % stride == 0)
			try_damage(world, &damage, seen, end);
	}
	munmap(seen, sizeof(*seen));
}

/* --- endings --- */

/* A label that names another mirror, or needs a newer clogd, is not this mirror's to repair. */
static bool is_of_mirror(const struct mirror *mirror, uint32_t leg)
{
	const struct label *label = &mirror->labels->areas[leg].label;

	return label->kind == LABEL_VALID && strcmp(label->header.uuid, mirror->uuid) == 0;
}

static void expect_healing(struct world *world, uint32_t leg)
{
	const struct mirror *mirror = story_mirror(world);
	const struct disk *log = mirror->logs[leg];

	if (world->failed || !is_of_mirror(mirror, leg))
		return;
	faults_mend_disks(world);
	for (uint32_t place = 0; place < count_legs(world); place++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[1], 0);

		if (!legs_uses(&entry.layout, (uint8_t)place))
			story_set_leg_offline(world, 1, place, false);
	}
	for (int i = 0; i < 600 && !world->failed && !is_whole(world); i++)
		story_run_ms(world, 100);
	story_expect(world, is_whole(world), "all legs become complete");
	/* This finds a region that was not resynced, and a write that was lost to a stale leg. */
	check_legs_equal(world);
	story_expect(world, !disklog_copy_is_damaged(log->bytes, mirror->uuid),
		     "the log is repaired");
	story_expect(world,
		     !diskmap_has_stamp(log->bytes) ||
			     !diskmap_is_damaged(log->map, disklog_owner(mirror->uuid)),
		     "a damaged write map is no longer in use");
}

static void start_again(struct world *world, uint32_t leg)
{
	world_start(world);
	story_expect_writes(world);
	expect_healing(world, leg);
}

static void lose_another_leg(struct world *world, uint32_t leg)
{
	story_break_leg(world, leg == 0);
	story_expect_writes(world);
	expect_healing(world, leg);
}

/* --- the stories --- */

/* Afterwards the disks have every structure: a record beside the log's header, and a backup of the bitmap. */
static void start(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 1, true);
	STORY_AWAIT(world, runs_with(world, count_legs(world) - 1));
	story_set_leg_offline(world, 1, 1, false);
	STORY_AWAIT(world, runs_with(world, count_legs(world)));
	story_reboot(world, story_log_writer(world));
	story_expect_writes(world);
	story_run_ms(world, 15000);
	story_expect_writes(world);
	story_run_ms(world, 15000);
}

/* The legs differ in a region whose mark is only in a slot. */
static void tell_damage_follows_crash(struct world *world)
{
	start(world);
	/* The first write to a region waits for the write map, and so does not use the slot. */
	for (uint32_t i = 0; i < IN_A_ROW; i++)
		story_write(world, 2, REGION(BUSY_REGION + 1 + i));
	story_run_ms(world, 1000);
	story_write(world, 2, REGION(BUSY_REGION));
	story_run_ms(world, 15000);
	for (uint32_t i = 0; i < IN_A_ROW; i++)
		story_write(world, 2, REGION(BUSY_REGION + 1 + i));
	story_keep_writing(world, 2, BUSY_REGION);
	STORY_AWAIT(world, legs_differ(story_legs(world), BUSY_REGION));
	story_expect(world, disk_has_in_slot(story_mirror(world)->logs[0], BUSY_REGION),
		     "the mark is only in a slot");
	story_power_off_all(world);
	try_all(world, count_legs(world) - 1, 1, start_again);
}

static void tell_damage_precedes_failure(struct world *world)
{
	start(world);
	try_all(world, 2, 3, lose_another_leg);
}

/* The first leg has missed writes. It is damaged, or one of two other legs that know which. */
static void tell_damage_beside_stale_leg(struct world *world)
{
	start(world);
	story_break_leg(world, 0);
	for (uint32_t i = 0; i < IN_A_ROW; i++)
		story_write(world, 2, REGION(BUSY_REGION + i));
	STORY_AWAIT(world, runs_with(world, count_legs(world) - 1));
	story_run_ms(world, 20000);
	story_power_off_all(world);
	faults_mend_disks(world);
	try_all(world, count_legs(world) > 2 ? 1 : 0, 3, start_again);
}

static void two_legs(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = settings->has_thin_disks = true;
	settings->mark_ahead_regions = 0;
	settings->fence_per_mille = 1000;
	settings->mirrors[0].region_count = REGIONS;
}

static void three_legs(struct settings *settings)
{
	two_legs(settings);
	settings->mirrors[0].leg_count = 3;
}

const struct story damage_stories[] = {
	{"damage_follows_crash", "the other leg tells what to resync", NODES, LOG_TYPE_DISK,
	 tell_damage_follows_crash, two_legs},
	{"damage_precedes_failure", "writes go on when another of three legs fails", NODES,
	 LOG_TYPE_DISK, tell_damage_precedes_failure, three_legs},
	{"damage_is_on_stale_leg", "it does not pass for complete", NODES, LOG_TYPE_DISK,
	 tell_damage_beside_stale_leg, two_legs},
	{"damage_is_beside_stale_leg", "which gets all that it has missed", NODES, LOG_TYPE_DISK,
	 tell_damage_beside_stale_leg, three_legs},
};
const size_t damage_story_count = sizeof(damage_stories) / sizeof(damage_stories[0]);
