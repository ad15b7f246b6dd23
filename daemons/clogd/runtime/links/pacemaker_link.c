/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/pacemaker_link.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "common/memory.h"
#include "daemons/clogd/process/pacemaker.h"
#include "daemons/clogd/process/program.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"

#define QUERY_LIMIT_MS 20000

/*
 * Prints when the node with the ID $1 was last fenced, in milliseconds since 1970. `stonith_admin --last`, like the library call
 * that dlm uses, would also count an unfencing, which is the action "on".
 */
static const char last_fencing_script[] =
	"name=$(crm_node --name-for-id \"$1\") &&"
	" stonith_admin --history \"$name\" --verbose --output-as xml |"
	" sed -En '/<fence_event .*action=\"(off|reboot)\"/ { / status=\"success\"/ s/.* "
	"completed=\"([^\"]*)\".*/\\1/p }' |"
	" date --file - +%s%3N | sort -n | tail -n 1";

struct query {
	struct work work; /* first */
	struct lane lane;
	struct runtime *runtime;
	uint32_t node;
	uint64_t fenced_ms; /* 0: never */
};

/* Converts milliseconds since 1970. 0: the time is from before this node's boot, or in the future because the clock was set back. */
static uint64_t to_engine_time(uint64_t calendar_ms)
{
	uint64_t now_ms = clock_now_ms();
	struct timespec now;
	uint64_t age_ms;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	age_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000 - calendar_ms;
	return age_ms < now_ms ? now_ms - age_ms : 0;
}

static void run(struct work *work)
{
	struct query *query = (struct query *)work;
	struct program program;
	char id[16];

	if (!pacemaker_is_running())
		return;
	(void)snprintf(id, sizeof(id), "%" PRIu32, query->node);
	program_init(&program, "/bin/sh", QUERY_LIMIT_MS, 0);
	program_add_argument(&program, "-c");
	program_add_argument(&program, last_fencing_script);
	program_add_argument(&program, "sh");
	program_add_argument(&program, id);
	program_run(&program, PROGRAM_SOCKET);
	if (program.has_succeeded)
		query->fenced_ms = to_engine_time(strtoull(program.words, NULL, 10));
	program_free(&program);
}

static void done(struct work *work)
{
	struct query *query = (struct query *)work;
	struct runtime *runtime = query->runtime;

	engine_fence_history_read(runtime->engine, runtime_now_ms(runtime), query->node,
				  query->fenced_ms);
	free(query);
}

void pacemaker_link_ask(void *context, uint32_t node)
{
	struct query *query = memory_new(1, sizeof(*query));

	*query = (struct query){
		.work = {.run = run, .done = done}, .runtime = context, .node = node};
	workers_submit(query->runtime->workers, &query->lane, &query->work);
}

/* Corosync writes the number of each new ring to this file. */
uint64_t pacemaker_link_ring_formed_ms(uint32_t node)
{
	char path[PATH_MAX];
	struct stat file;
	uint64_t formed_ms = 0;

	(void)snprintf(path, sizeof(path), "/var/lib/corosync/ringid_%" PRIu32, node);
	if (stat(path, &file) == 0)
		formed_ms = to_engine_time((uint64_t)file.st_mtim.tv_sec * 1000 +
					   (uint64_t)file.st_mtim.tv_nsec / 1000000);
	return formed_ms ? formed_ms : clock_now_ms();
}
