/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories in which the disk behind a leg in use becomes another one or an older one, while all I/O goes on succeeding. */
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/world.h"

#define NODES  3
#define WRITER 2
#define BLOCK  REGION(3)
/* No mark lasts that long, and the labels get their next generation. */
#define QUIET_MS 70000
/* Far fewer than the mirror has. */
#define FEW_REGIONS 4

/* What the array presents in place of a leg. */
enum volume {
	VOLUME_BLANK,
	VOLUME_FOREIGN,
	VOLUME_OF_OTHER_MIRROR,
	VOLUME_OTHER_LEG,
	VOLUME_SNAPSHOT,
	VOLUMES,
};

struct accident {
	enum volume volume;
	uint32_t leg;
	uint32_t nodes; /* as bits */
};

static void labelled(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
	settings->mark_ahead_regions = 0;
	settings->mirrors[0].region_count = 32;
}

static bool is_in_use(struct world *world, uint32_t leg)
{
	const struct legs_entry entry = store_heard_entry(world->nodes[1], 0);

	return legs_uses(&entry.layout, (uint8_t)leg);
}

static bool is_whole(struct world *world)
{
	const struct legs_entry entry = store_heard_entry(world->nodes[1], 0);

	return legs_is_as_configured(&entry) && legs_entry_was_used(&entry) &&
	       check_all_resynced(world);
}

/* With each further failure a leg would have to wait twice as long. */
static void take_back(struct world *world, uint32_t leg)
{
	story_run_ms(world, 3000);
	story_set_leg_offline(world, 1, leg, false);
	STORY_AWAIT(world, is_whole(world));
}

static void make_volume(struct world *world, const struct accident *accident,
			struct label_area *volume)
{
	struct mirror *mirror = story_mirror(world);
	const struct label_area *legs = mirror->labels->areas;
	struct label_header header = legs[accident->leg].label.header;

	if (accident->volume == VOLUME_OTHER_LEG || accident->volume == VOLUME_SNAPSHOT)
		memcpy(volume->bytes,
		       legs[accident->volume == VOLUME_SNAPSHOT ? accident->leg : !accident->leg]
			       .bytes,
		       DISKS_AREA_BYTES);
	else
		memset(volume->bytes, accident->volume == VOLUME_FOREIGN ? 0xa5 : 0,
		       DISKS_AREA_BYTES);
	header.uuid[0] ^= 1;
	memset(header.id + strlen(LABEL_ID_PREFIX), 'e', LABEL_ID_DIGITS);
	for (size_t copy = 0; accident->volume == VOLUME_OF_OTHER_MIRROR && copy < 2; copy++)
		label_header_encode(&header,
				    volume->bytes + LABEL_HEADER_OFFSET + copy * LABEL_BLOCK_BYTES);
	label_decode(volume->bytes, &volume->label);
}

static void remap(struct world *world, const struct accident *accident,
		  const struct label_area *volume)
{
	TRACE(world, 0, "leg %u is %s volume %d", accident->leg, volume ? "now" : "no longer",
	      accident->volume);
	for (uint32_t id = 1; id <= NODES; id++)
		if (accident->nodes & NODE_BIT(id))
			story_legs(world)->instead[id][accident->leg] = volume;
}

static void correct(struct world *world, const struct accident *accident)
{
	remap(world, accident, NULL);
}

/* `go_on` tells what follows the accident, until the leg is the right disk again and is out of use. */
static void tell_each_accident(struct world *world,
			       void (*go_on)(struct world *world, const struct accident *accident))
{
	struct label_area *volume = arena_new(&world->arena, sizeof(*volume));

	volume->bytes = arena_new(&world->arena, DISKS_AREA_BYTES);
	story_start_fenced(world);
	for (uint32_t i = 0; i < VOLUMES * 4 && !world->failed; i++) {
		const struct accident accident = {.volume = (enum volume)(i / 4),
						  .leg = i % 2,
						  .nodes = i & 2 ? world->all_nodes
								 : NODE_BIT(WRITER)};
		struct story_io *write;

		make_volume(world, &accident, volume);
		write = story_start_write(world, 1, REGION(5));
		story_run_ms(world, QUIET_MS);
		remap(world, &accident, volume);
		go_on(world, &accident);
		story_expect(world, !is_in_use(world, accident.leg), "the leg is out of use");
		take_back(world, accident.leg);
		story_expect(world, !legs_differ(story_legs(world), BLOCK / BLOCKS_PER_REGION),
			     "both legs have the write");
		story_expect_read_back(write, WRITER, 1000);
		story_wait(story_start_read(world, WRITER, BLOCK), 1000);
	}
	run_converge(world);
}

static void stay_idle(struct world *world, const struct accident *accident)
{
	story_run_ms(world, 6000);
	correct(world, accident);
}

static void tell_idle_leg_is_remapped(struct world *world)
{
	tell_each_accident(world, stay_idle);
}

static void write_and_wait(struct world *world, const struct accident *accident)
{
	story_write(world, WRITER, BLOCK);
	story_run_ms(world, 3000);
	story_expect(world, !is_in_use(world, accident->leg), "the leg is dropped at once");
	story_run_ms(world, 20000);
	correct(world, accident);
}

static void tell_written_leg_is_remapped(struct world *world)
{
	tell_each_accident(world, write_and_wait);
}

/* Until the check that the write has started is over, but no helper has looked yet. */
static void write_briefly(struct world *world)
{
	story_write(world, WRITER, BLOCK);
	story_run_ms(world, 3);
}

static void correct_at_once(struct world *world, const struct accident *accident)
{
	write_briefly(world);
	correct(world, accident);
	story_run_ms(world, 3000);
}

static void tell_remapping_is_corrected_at_once(struct world *world)
{
	tell_each_accident(world, correct_at_once);
}

/* The write is not noticed: its label is read only after the disk has begun to fail. */
static void fail_unnoticed(struct world *world, const struct accident *accident)
{
	struct labels *labels = story_mirror(world)->labels;

	labels->read_delay_us = 15 * US_PER_S;
	story_write(world, WRITER, BLOCK);
	story_run_ms(world, 12000);
	/* The node that advances the labels reads them too. */
	story_expect(world, is_in_use(world, accident->leg) || accident->nodes == world->all_nodes,
		     "nothing has been noticed");
	story_break_leg(world, accident->leg);
	labels->read_delay_us = 0;
	story_run_ms(world, 10000);
	correct(world, accident);
	legs_mend(story_legs(world));
}

static void tell_remapped_leg_fails(struct world *world)
{
	tell_each_accident(world, fail_unnoticed);
}

static void restart_daemon(struct world *world, const struct accident *accident)
{
	write_briefly(world);
	node_kill_daemon(world->nodes[WRITER]);
	correct(world, accident);
	story_run_ms(world, 500);
	node_start_daemon(world->nodes[WRITER]);
	STORY_AWAIT(world, !is_in_use(world, accident->leg));
}

static void tell_daemon_dies_after_remapping(struct world *world)
{
	tell_each_accident(world, restart_daemon);
}

static void start_again(struct world *world, const struct accident *accident)
{
	story_power_off_all(world);
	correct(world, accident);
	story_run_ms(world, 1000);
	world_start(world);
	STORY_AWAIT(world, !is_in_use(world, accident->leg));
	story_expect_writes(world);
}

static void crash(struct world *world, const struct accident *accident)
{
	write_briefly(world);
	start_again(world, accident);
}

static void tell_power_fails_after_remapping(struct world *world)
{
	tell_each_accident(world, crash);
}

static void stop(struct world *world, const struct accident *accident)
{
	write_briefly(world);
	correct(world, accident);
	for (uint32_t id = 1; id <= NODES; id++)
		admin_remove(world->nodes[id], 0, false);
	STORY_AWAIT(world,
		    !story_device(world, 1) && !story_device(world, 2) && !story_device(world, 3));
	story_run_ms(world, 3000);
	story_expect(world, !is_in_use(world, accident->leg), "the leg is dropped all the same");
	for (uint32_t id = 1; id <= NODES; id++)
		admin_create(world->nodes[id], 0);
	story_expect_writes(world);
}

static void tell_mirror_stops_after_remapping(struct world *world)
{
	tell_each_accident(world, stop);
}

static void tell_idle_leg_is_formatted(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_run_ms(world, QUIET_MS);
	disks_overwrite(story_mirror(world), 0, true);
	story_run_ms(world, 6000);
	story_expect(world, !is_in_use(world, 0), "the leg is out of use");
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* --- resyncs --- */

static const struct label_area blank;

static void remap_first_leg(struct world *world, const struct label_area *volume)
{
	remap(world, &(struct accident){.nodes = world->all_nodes}, volume);
}

static void resync_all(struct world *world)
{
	struct mirror *mirror = story_mirror(world);

	for (uint32_t region = 0; region < mirror->region_count; region++)
		daemon_push_resync(world->nodes[1]->daemon, mirror->uuid, region);
}

/* At each moment between two checks of the idle mirror. */
static void tell_source_is_remapped_before_a_resync(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	for (uint64_t delay_ms = 0; delay_ms < 3000 && !world->failed; delay_ms += 700) {
		uint64_t copies;

		story_run_ms(world, QUIET_MS + delay_ms);
		copies = story_count_copies(world);
		remap_first_leg(world, &blank);
		resync_all(world);
		STORY_AWAIT(world, !is_in_use(world, 0));
		story_expect(world, story_count_copies(world) == copies, "nothing is copied");
		remap_first_leg(world, NULL);
		take_back(world, 0);
	}
	run_converge(world);
}

static void await_some_copies(struct world *world)
{
	uint64_t copies = story_count_copies(world);

	STORY_AWAIT(world, story_count_copies(world) >= copies + FEW_REGIONS);
}

/* The checks of the simulator would end the story at the first copy of garbage, so the other volume has the same data. */
static void tell_source_is_remapped_in_a_resync(struct world *world)
{
	story_start_fenced(world);
	story_run_ms(world, QUIET_MS);
	story_legs(world)->instead_reads_the_same = true;
	resync_all(world);
	await_some_copies(world);
	remap_first_leg(world, &blank);
	STORY_AWAIT(world, !is_in_use(world, 0));
	remap_first_leg(world, NULL);
	story_run_ms(world, 2 * QUIET_MS);
	story_expect(world, !is_in_use(world, 0), "the leg does not return by itself");
	take_back(world, 0);
	run_converge(world);
}

static void tell_only_source_is_remapped_in_a_resync(struct world *world)
{
	story_start_fenced(world);
	story_set_leg_offline(world, 1, 1, true);
	STORY_AWAIT(world, !is_in_use(world, 1));
	for (uint32_t region = 0; region < story_mirror(world)->region_count; region++)
		story_write(world, 1, REGION(region));
	story_run_ms(world, QUIET_MS);
	story_set_leg_offline(world, 1, 1, false);
	await_some_copies(world);
	remap_first_leg(world, &blank);
	story_run_ms(world, 3000);
	remap_first_leg(world, NULL);
	STORY_AWAIT(world, is_whole(world));
	run_converge(world);
}

/* --- volatile caches --- */

static void with_caches(struct settings *settings)
{
	labelled(settings);
	settings->volatile_legs = true;
}

/* Only the connections show it, or only a uevent does. */
static void restart_array(struct world *world, uint32_t leg, bool has_event)
{
	const struct mirror *mirror = story_mirror(world);

	legs_lose_cache(story_legs(world), leg);
	if (!has_event)
		mirror->labels->logins[leg]++;
	for (uint32_t id = 1; has_event && id <= NODES; id++) {
		struct daemon *daemon = world->nodes[id]->daemon;

		engine_disk_event(daemon->engine, daemon_now_ms(daemon),
				  mirror->labels->given_ids[leg], true);
		daemon_settle(daemon);
	}
}

static void tell_array_loses_its_cache(struct world *world)
{
	story_start_fenced(world);
	for (uint32_t i = 0; i < 4 && !world->failed; i++) {
		uint64_t copies = story_count_copies(world);
		uint32_t leg = i % 2;
		struct story_io *write;

		story_run_ms(world, QUIET_MS);
		restart_array(world, leg, i & 2);
		story_run_ms(world, 10000);
		story_expect(world, is_whole(world), "a leg without unflushed writes stays");
		write = story_start_write(world, WRITER, BLOCK);
		story_run_ms(world, 1000);
		restart_array(world, leg, i & 2);
		STORY_AWAIT(world, !is_in_use(world, leg));
		take_back(world, leg);
		story_expect_read_back(write, 1, 1000);
		story_expect(world, story_count_copies(world) - copies < FEW_REGIONS,
			     "only what was not flushed is copied");
	}
	run_converge(world);
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, labelled)

const struct story changed_disk_stories[] = {
	STORY(idle_leg_is_remapped,
	      "another volume is behind a leg of a mirror that nobody writes"),
	STORY(written_leg_is_remapped, "another volume is behind a leg, and gets a write"),
	STORY(remapping_is_corrected_at_once, "the leg is the right disk again before any look"),
	STORY(remapped_leg_fails, "the other volume fails before its label was read"),
	STORY(daemon_dies_after_remapping,
	      "the daemon that has noticed the other volume is killed"),
	STORY(power_fails_after_remapping, "all nodes crash before the other volume is dropped"),
	STORY(mirror_stops_after_remapping, "the mirror stops before the other volume is dropped"),
	STORY(idle_leg_is_formatted, "the first leg of a mirror that nobody writes is formatted"),
	STORY(source_is_remapped_before_a_resync, "no copy begins before the label was read"),
	STORY(source_is_remapped_in_a_resync, "the leg with the right data is not overwritten"),
	STORY(only_source_is_remapped_in_a_resync, "copies from another volume are repeated"),
	STORY_WITH(array_loses_its_cache, "an array restarts, and no I/O fails", NODES,
		   LOG_TYPE_DISK, with_caches),
};

const size_t changed_disk_story_count =
	sizeof(changed_disk_stories) / sizeof(changed_disk_stories[0]);
