/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about a former log writer that puts an old block onto the log device after another node has taken over. */
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"

#define NODES  3
#define MARKED 5

static struct disk *log_disk(struct world *world)
{
	return world->mirrors[0]->log_disk;
}

static void lose_power_in_write(struct world *world, uint32_t node)
{
	STORY_AWAIT(world, moment_is_torn(world->nodes[node]));
	story_power_off_all(world);
	run_converge(world);
}

static void tell_late_write_meets_backup(struct world *world)
{
	uint32_t node;

	story_start(world);
	node = story_kill_slow_log_writer(world) % NODES + 1;
	story_start_endless_writer(world, node, REGION(MARKED), 0);
	STORY_AWAIT(world, log_disk(world)->writes == 0 && world->counts.of[COUNT_DISK_LATE]);
	lose_power_in_write(world, node);
}

/* The next writer stops in order, and the third has not seen the first one die. */
static void tell_backup_is_handed_on(struct world *world)
{
	uint32_t second, third;

	story_start(world);
	second = story_log_writer(world) % NODES + 1;
	third = second % NODES + 1;
	story_suspend(world, third);
	story_kill_slow_log_writer(world);
	story_write(world, second, REGION(9));
	story_resume(world, third);
	story_write(world, third, REGION(11));
	story_suspend(world, second);
	story_start_endless_writer(world, third, REGION(MARKED), 0);
	STORY_AWAIT(world, log_disk(world)->writes == 0 && world->counts.of[COUNT_DISK_LATE]);
	story_run_ms(world, 100);
	story_expect(world, disk_has_backup(log_disk(world)), "the third writer keeps a backup");
	lose_power_in_write(world, third);
}

/* It is paused with a round due after the present one, and begins it before it learns that it is out. */
static void tell_paused_log_writer_runs_on(struct world *world)
{
	uint32_t writer;

	story_start(world);
	writer = story_log_writer(world);
	log_disk(world)->slow_factor = 1000;
	story_start_write(world, writer, REGION(50));
	STORY_AWAIT(world, log_disk(world)->writes > 0);
	log_disk(world)->slow_factor = 1;
	story_start_write(world, writer % NODES + 1, REGION(52));
	story_run_ms(world, 10);
	node_freeze(world->nodes[writer], 30 * US_PER_S, true, 3 * US_PER_S);
	story_run_ms(world, 25000);
	story_keep_writing(world, writer % NODES + 1, MARKED);
	story_run_ms(world, 8000);
	story_expect(world, world->counts.of[COUNT_DISK_LATE], "its write lands");
	run_converge(world);
}

/* Without fencing, the state has forgotten the paused log writer by the time that the survivor attaches again. */
static void tell_log_writer_is_lost_with_quorum(struct world *world)
{
	uint32_t writer;
	struct node *absent;

	story_start(world);
	writer = story_log_writer(world);
	absent = world->nodes[writer % NODES + 1];
	node_power_off(absent);
	story_run_ms(world, 10000);
	node_freeze(world->nodes[writer], 40 * US_PER_S, true, 3 * US_PER_S);
	story_run_ms(world, 10000);
	node_power_on(absent);
	story_run_ms(world, 25000);
	story_expect(world, disk_has_backup(log_disk(world)), "the next writer keeps a backup");
	run_converge(world);
}

static void tell_backup_ends(struct world *world)
{
	story_start(world);
	node_start_daemon(world->nodes[story_kill_slow_log_writer(world)]);
	STORY_AWAIT(world, disk_has_backup(log_disk(world)));
	STORY_AWAIT(world, !disk_has_backup(log_disk(world)));
	story_expect(world, world->counts.of[COUNT_DISK_LATE], "the late write has landed by then");
	run_converge(world);
}

static void with_room(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->late_disk_writes = true;
	settings->log_has_room = true;
}

static void with_fencing(struct settings *settings)
{
	with_room(settings);
	settings->fencing = true;
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, with_room)

const struct story late_stories[] = {
	STORY(late_write_meets_backup, "all nodes lose power, and the backup has the marks"),
	STORY(backup_is_handed_on, "a log writer learns from the device that it needs one"),
	STORY_WITH(paused_log_writer_runs_on, "its old block hides no mark", NODES, LOG_TYPE_DISK,
		   with_fencing),
	STORY(log_writer_is_lost_with_quorum, "a state that is founded again remembers it"),
	STORY(backup_ends, "when the former writer has a daemon again"),
};
const size_t late_story_count = sizeof(late_stories) / sizeof(late_stories[0]);
