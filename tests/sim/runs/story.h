/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the scripted stories are told with. Time goes on only inside these calls. */
#ifndef CLOGD_SIM_STORY_H
#define CLOGD_SIM_STORY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/ulog.h"
#include "tests/sim/world.h"

struct legs;
struct mapped_device;
struct node;
struct run_result;

/* Delays are drawn, so a story is told several times. */
#define STORY_TELLINGS 8

/* The first block of a region. */
#define REGION(region) ((region)*BLOCKS_PER_REGION)

/* Lets time pass in small steps until the condition holds; the story fails if that takes a minute. */
#define STORY_AWAIT(world, condition)                                             \
	do {                                                                      \
		uint64_t since_us = (world)->clock.now_us;                        \
		while (!(condition) && story_step(world, since_us, #condition)) { \
		}                                                                 \
	} while (0)

/* A read or write that a story has started. */
struct story_io {
	struct world *world;
	struct mapped_device *device;
	uint32_t block;
	bool is_write;
	bool is_flush;
	bool is_over;
	int status;
	uint32_t value; /* read, or written */
};

/* For STORY_AWAIT(): runs the next event. False when the story has failed. */
bool story_step(struct world *world, uint64_t since_us, const char *awaited);
void story_run_ms(struct world *world, uint64_t duration_ms);
/* All nodes on, all devices made, everything in sync and quiet. */
void story_start(struct world *world);
void story_settle(struct world *world);
void story_expect(struct world *world, bool condition, const char *what);
struct mapped_device *story_device(struct world *world, uint32_t node);

struct mirror *story_mirror(struct world *world);
uint64_t story_count_copies(const struct world *world);
struct legs *story_legs(struct world *world);
uint32_t story_log_writer(struct world *world);
/* Kills the log writer's daemon with a write under way that takes seconds. Returns its node. */
uint32_t story_kill_slow_log_writer(struct world *world);
void story_power_off_all(struct world *world);
/* clogctl leg fail, or return: the change has only been ordered when this returns. */
void story_set_leg_offline(struct world *world, uint32_t node, unsigned int place, bool offline);
/* In bytes per second; 0: no limit. */
void story_limit_resync(struct world *world, uint64_t rate);
/* dmsetup suspend --noflush */
void story_suspend(struct world *world, uint32_t node);
/* Writes a block on node 1, whose daemon is killed just before that write's request of this type. `end` ends the next one between CTR and RESUME. */
struct story_io *story_break_reconnect(struct world *world, uint32_t block, enum ulog_type type,
				       void (*end)(struct node *node));
/* Writes a block on node 1, and has clogd and its standby killed in two reconnects of that write. */
struct story_io *story_kill_in_two_reconnects(struct world *world, uint32_t block);
/* The same with an anchor that is deaf, until the kernel has written that block, to its first leg only. */
struct story_io *story_write_first_leg_only(struct world *world, uint32_t block);
/* With `lacks_anchor`: a write on node 1 waits for the anchor, and so survives that clogd and its standby are killed. */
void story_expect_wait_for_anchor(struct world *world, uint32_t block);
/* Starts dmsetup resume. */
void story_resume(struct world *world, uint32_t node);
/* Writes that block again and again, with such pauses, until the load is stopped. */
void story_start_endless_writer(struct world *world, uint32_t node, uint32_t block,
				uint64_t pause_us);
/* Writes that overlap, so that the kernel keeps its mark on the region and asks nothing. */
void story_keep_writing(struct world *world, uint32_t node, uint32_t region);
bool story_is_copying(struct world *world, uint32_t node, uint32_t region);
/* Node 3 dies while it writes that region. Returns node 1 or 2, which has read it for a resync, and writes it many seconds later. */
uint32_t story_begin_slow_copy(struct world *world, uint32_t region);
struct story_io *story_start_flush(struct world *world, uint32_t node);
struct story_io *story_start_write(struct world *world, uint32_t node, uint32_t block);
struct story_io *story_start_read(struct world *world, uint32_t node, uint32_t block);
/* Until it is over; the story fails when it takes too long. */
void story_wait(struct story_io *io, uint64_t limit_ms);
void story_write(struct world *world, uint32_t node, uint32_t block);
/* The story fails unless that node reads what the write wrote, in time. */
void story_expect_read_back(const struct story_io *write, uint32_t node, uint64_t limit_ms);

/* As LVM repairs and converts: all nodes load the newest table, all suspend, all resume. */
void story_reload_in_step(struct world *world);

/* The settings that the manual recommends, without clients; for such a cluster, story_start() with fencing. */
void story_recommended(struct settings *settings);
void story_with_three_legs(struct settings *settings);
void story_start_fenced(struct world *world);
bool story_is_running(struct world *world, uint32_t node);
/* Waits for the node's device, and writes and reads a block. */
void story_expect_write(struct world *world, uint32_t node);
void story_expect_writes(struct world *world); /* on all nodes */
void story_reboot(struct world *world, uint32_t node);
/* Both on all nodes. */
void story_break_leg(struct world *world, uint32_t leg);
void story_break_log(struct world *world);

struct story {
	const char *name;
	const char *tells;
	uint32_t node_count;
	enum log_type type;
	void (*tell)(struct world *world);
	void (*prepare)(struct settings *settings); /* or NULL */
};
/* The entry of a story that the function tell_NAME() tells. */
#define STORY_WITH(name, tells, nodes, type, prepare)           \
	{                                                       \
#name, tells, nodes, type, tell_##name, prepare \
	}

void story_tell(const struct story *story, uint64_t telling, const struct trace *trace,
		struct run_result *result);

/* stories.c */
extern const struct story stories[];
extern const size_t story_count;

/* disk_stories.c */
extern const struct story disk_stories[];
extern const size_t disk_story_count;

/* redefine_stories.c */
extern const struct story redefine_stories[];
extern const size_t redefine_story_count;

/* label_stories.c */
extern const struct story label_stories[];
extern const size_t label_story_count;

/* changed_disk_stories.c */
extern const struct story changed_disk_stories[];
extern const size_t changed_disk_story_count;

/* target_stories.c */
extern const struct story target_stories[];
extern const size_t target_story_count;

/* wide_stories.c */
extern const struct story wide_stories[];
extern const size_t wide_story_count;

/* command_stories.c */
extern const struct story command_stories[];
extern const size_t command_story_count;
/* fencing_stories.c */
extern const struct story fencing_stories[];
extern const size_t fencing_story_count;

/* paused_stories.c */
extern const struct story paused_stories[];
extern const size_t paused_story_count;

/* quorum_stories.c */
extern const struct story quorum_stories[];
extern const size_t quorum_story_count;

/* silent_stories.c */
extern const struct story silent_stories[];
extern const size_t silent_story_count;

/* sector_stories.c */
extern const struct story sector_stories[];
extern const size_t sector_story_count;

/* log_stories.c */
extern const struct story log_stories[];
extern const size_t log_story_count;

/* thin_stories.c */
extern const struct story thin_stories[];
extern const size_t thin_story_count;

/* late_stories.c */
extern const struct story late_stories[];
extern const size_t late_story_count;

/* damage_stories.c */
extern const struct story damage_stories[];
extern const size_t damage_story_count;

/* known_failures.c */
struct known_failure {
	struct story story;
	enum excuse excuse;
	uint32_t violation;    /* bits: in some telling, it must excuse one of these checks */
	uint32_t side_effects; /* bits: other excuses that the story may need */
};
extern const struct known_failure known_failures[];
extern const size_t known_failure_count;

/* The first leg fails, and node 1's daemon dies while the mirror is suspended for the change. Returns a write that waits. */
struct story_io *story_kill_daemon_in_change(struct world *world);

struct story_status {
	uint64_t out_of_sync; /* regions */
	bool writes_wait;
	char reason[1024];
};

/* Of a story's only mirror. All zero if that node's daemon does not list it. */
struct story_status story_status(struct world *world, uint32_t node);
/* That node's status says that writes wait, and has these words in the reason. */
void story_expect_wait_reason(struct world *world, uint32_t node, const char *words);

#endif
