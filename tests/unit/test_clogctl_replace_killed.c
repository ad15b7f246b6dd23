/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `clogctl leg LOG replace` suspends a mirror, and is killed at each step: the mirror runs again. Device-mapper and the other
 * nodes are played here, in memory that all processes share.
 */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogctl/commands/replace_change.h"
#include "daemons/shared/device_lock.h"
#include "daemons/shared/replace_note.h"
#include "tests/unit/clogctl_samples.h"

#define OLD    "userspace 5 uuid-m clustered-disk 253:9 1024 devices:5 2 253:1 0 253:2 0"
#define NEW    "userspace 6 uuid-m clustered-disk 253:9 1024 sync devices:6 2 253:1 0 8:16 0"
#define CLOGDS "userspace 5 uuid-m clustered-disk 253:9 1024 devices:77 2 253:1 0 253:2 0"
#define READS  "253:1 0"
#define WAYS   "253:7 0 0 253:8 0 0"

enum { USER, READ, WRITE, DEVICES };
enum victim { NOBODY, COMMAND, HELPER, BOTH };

struct device {
	bool exists;
	bool suspended;
	char live[MIRROR_LINE_SIZE];
	char loaded[MIRROR_LINE_SIZE];
};

static struct world {
	struct device devices[DEVICES];
	bool others_follow;
	bool others_are_late; /* they go on when this node has given up */
	bool has_changed;     /* no node has the old legs any more */
	int resume_errors;    /* left */
	bool is_removed;      /* while the others are waited for */

	pid_t command;
	enum victim victim;
	int signal;
	int steps;
	int pauses;
	int killed_at; /* step; 0: never */
	int result;
	uint64_t ahead_ms;     /* of the clock */
	bool clogd_interferes; /* though somebody is at work */
} * world;

static char directory[] = "/tmp/clogd-replace-XXXXXX";

/* --- the victim --- */

static void step(void)
{
	if (++world->steps != world->killed_at)
		return;
	if (world->victim != HELPER)
		(void)kill(world->command, world->signal);
	if (world->victim != COMMAND && getpid() != world->command)
		(void)raise(world->signal);
}

/* --- device-mapper --- */

static struct device *find(const char *name)
{
	static const char *const names[DEVICES] = {"m", "m-clogd-read", "m-clogd-write"};

	for (size_t i = 0; i < DEVICES; i++)
		if (strcmp(name, names[i]) == 0)
			return &world->devices[i];
	fail_msg("there is no device %s", name);
	return NULL;
}

int device_lock_open(const char *name)
{
	assert_string_equal(name, "m");
	return dup(STDOUT_FILENO);
}

int dm_table_state(const char *name, struct dm_state *state)
{
	const struct device *device = find(name);

	*state = (struct dm_state){
		.exists = device->exists,
		.suspended = device->suspended,
		.has_loaded = *device->loaded,
	};
	return 0;
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	const struct device *device = find(name);

	*table = (struct dm_table){.type = "mirror"};
	(void)snprintf(table->parameters, sizeof(table->parameters), "%s",
		       loaded ? device->loaded : device->live);
	return *table->parameters ? 0 : -ENODATA;
}

int dm_table_status(const char *name, struct dm_table *table)
{
	(void)name;
	(void)table;
	return -ENODATA;
}

int dm_table_load(const char *name, const struct dm_table *table)
{
	step();
	(void)snprintf(find(name)->loaded, sizeof(find(name)->loaded), "%s", table->parameters);
	step();
	return 0;
}

int dm_table_clear(const char *name)
{
	step();
	*find(name)->loaded = '\0';
	step();
	return 0;
}

static bool is_suspended(void)
{
	const struct device *devices = world->devices;

	return devices[USER].suspended && (!devices[WRITE].exists || devices[WRITE].suspended);
}

int dm_table_suspend_above(const char *name, unsigned int seconds)
{
	(void)seconds;
	return dm_table_suspend(name);
}

int dm_table_suspend(const char *name)
{
	step();
	assert_true(find(name)->exists);
	find(name)->suspended = true;
	if (is_suspended() && world->others_follow)
		world->has_changed = true;
	step();
	return 0;
}

int dm_table_resume(const char *name, bool hidden)
{
	struct device *device = find(name);

	(void)hidden;
	step();
	if (world->resume_errors > 0 && world->resume_errors--)
		return -ENOMEM;
	if (*device->loaded)
		memcpy(device->live, device->loaded, sizeof(device->live));
	*device->loaded = '\0';
	device->suspended = false;
	if (world->others_are_late)
		world->has_changed = true;
	step();
	return 0;
}

int dm_table_remove(const char *name)
{
	step();
	*find(name) = (struct device){.exists = false};
	step();
	return 0;
}

/* --- the daemon --- */

int clock_gettime(clockid_t clock, struct timespec *time)
{
	long error = syscall(SYS_clock_gettime, clock, time);

	time->tv_sec += (time_t)(world->ahead_ms / 1000);
	return (int)error;
}

/* What its helper process does. */
static int end_replacement(void)
{
	uint32_t ignored;

	return replace_note_end(directory, "m",
				(struct replace_cluster){.changeovers = 3 + world->has_changed},
				&ignored);
}

int client_ask(const char *line, struct answer *answer)
{
	bool has_new = strcmp(world->devices[USER].live, NEW) == 0;
	const char *state = world->devices[USER].suspended  ? "suspended"
			    : has_new == world->has_changed ? "active"
							    : "refused";
	char text[1024];

	(void)line;
	if (world->devices[USER].suspended && end_replacement() != -EAGAIN)
		world->clogd_interferes = true;
	(void)snprintf(text, sizeof(text),
		       "{\"node\":{\"id\":2},\"logs\":[{\"uuid\":\"uuid-m\",\"state\":\"%s\","
		       "\"devices_id\":5,\"changeovers\":%d}]}",
		       state, 3 + world->has_changed);
	*answer = (struct answer){.text = memory_string(text)};
	return 0;
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)time;
	(void)left;
	if (world->is_removed)
		world->devices[USER] = (struct device){.exists = false};
	/* One pause is like the other. */
	if (++world->pauses <= 2)
		step();
	return 0;
}

/* --- the command --- */

static void set_up(bool is_split)
{
	struct device *devices = world->devices;

	*world = (struct world){.others_follow = true, .result = 1};
	devices[USER] = (struct device){.exists = true};
	(void)snprintf(devices[USER].live, sizeof(devices[USER].live), "%s", is_split ? WAYS : OLD);
	if (!is_split)
		return;
	devices[READ] = (struct device){.exists = true, .live = READS};
	devices[WRITE] = (struct device){.exists = true, .live = OLD};
}

static void run_command(void)
{
	struct replace_mirror mirror = {.names = {"m", "m-clogd-read", "m-clogd-write"},
					.is_split = world->devices[WRITE].exists};
	struct replace_status status = {.uuid = "uuid-m"};

	world->command = getpid();
	assert_true(replace_status_look(&status));
	world->result = replace_change(&mirror, NEW, &status, 30, directory);
	_exit(0);
}

/* Until the last process has ended that it has left. */
static void run(void)
{
	pid_t child = fork();

	assert_true(child >= 0);
	if (child == 0)
		run_command();
	while (wait(NULL) >= 0 || errno == EINTR)
		;
	assert_int_equal(errno, ECHILD);
}

static void assert_runs(const char *table)
{
	const struct device *user = &world->devices[USER];

	if (user->suspended || *user->loaded || strcmp(user->live, table) != 0)
		fail_msg("after step %d of %d: %s, live %s, loaded %s", world->killed_at,
			 world->steps, user->suspended ? "suspended" : "in use", user->live,
			 user->loaded);
	assert_false(world->devices[WRITE].suspended);
	assert_string_equal(world->devices[WRITE].loaded, "");
}

/* Returns how many there are. */
static int kill_at_each_step(bool is_split, bool others_follow, enum victim victim, int signal)
{
	const char *old = is_split ? WAYS : OLD;
	int at = 1;

	for (;; at += unit_is_quick() ? 4 : 1) {
		set_up(is_split);
		world->others_follow = others_follow;
		world->victim = victim;
		world->signal = signal;
		world->killed_at = at;
		run();
		assert_runs(world->has_changed ? NEW : old);
		/* It is taken back only where the process that does the work is killed. */
		if (victim != HELPER || signal != SIGKILL)
			assert_int_equal(world->has_changed, others_follow);
		if (signal != SIGKILL)
			assert_int_equal(world->result, others_follow ? 0 : -ETIME);
		if (world->steps < at)
			return world->steps;
	}
}

static void the_change_ends_without_the_command(void **state)
{
	static const int signals[] = {SIGKILL, SIGHUP, SIGINT, SIGTERM};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		assert_true(kill_at_each_step(false, true, COMMAND, signals[i]) >= 6);
		assert_true(kill_at_each_step(true, true, COMMAND, signals[i]) >= 12);
	}
	assert_true(kill_at_each_step(false, false, COMMAND, SIGKILL) >= 8);
	assert_true(kill_at_each_step(true, false, COMMAND, SIGKILL) >= 12);
}

static void the_command_sees_to_it_when_its_process_is_killed(void **state)
{
	(void)state;
	for (int split = 0; split < 2; split++) {
		assert_true(kill_at_each_step(split, true, HELPER, SIGKILL) >= 6);
		assert_true(kill_at_each_step(split, false, HELPER, SIGKILL) >= 8);
		(void)kill_at_each_step(split, true, HELPER, SIGTERM);
	}
}

/* Until then it is as the killed processes left it. Returns how many steps there were. */
static int kill_both(int at, bool is_split, bool others_follow)
{
	set_up(is_split);
	world->others_follow = others_follow;
	world->victim = BOTH;
	world->signal = SIGKILL;
	world->killed_at = at;
	run();
	assert_false(world->clogd_interferes);
	return world->steps;
}

static void clogd_ends_it_when_both_are_killed(void **state)
{
	(void)state;
	for (int variant = 0; variant < 4; variant++) {
		bool is_split = variant & 1;
		int at = 1;

		while (kill_both(at, is_split, variant & 2) >= at) {
			/* The other nodes may follow yet. */
			if (world->devices[USER].suspended && !world->has_changed) {
				assert_int_equal(end_replacement(), -EAGAIN);
				assert_true(world->devices[USER].suspended);
				world->ahead_ms = 41000;
			}
			(void)end_replacement();
			assert_runs(world->has_changed ? NEW : is_split ? WAYS : OLD);
			assert_false(world->has_changed && world->devices[WRITE].exists);
			assert_int_equal(end_replacement(), -ENOENT);
			at++;
		}
		assert_true(at > 6);
	}
}

/* Its helper process may be killed as well: the next one goes on. */
static void clogd_ends_it_at_the_second_try(void **state)
{
	(void)state;
	for (int variant = 0; variant < 4; variant++) {
		bool is_split = variant & 1;
		int last = is_split ? 6 : 4; /* the mirror has just been suspended */

		for (int at = 1; at < 6; at++) {
			pid_t child;

			assert_int_equal(kill_both(last, is_split, variant & 2), last);
			world->ahead_ms = 41000;
			world->victim = HELPER;
			world->killed_at = last + at;
			child = fork();
			assert_true(child >= 0);
			if (child == 0)
				_exit(-end_replacement());
			assert_int_equal(waitpid(child, NULL, 0), child);
			(void)end_replacement();
			assert_runs(world->has_changed ? NEW : is_split ? WAYS : OLD);
			assert_int_equal(end_replacement(), -ENOENT);
		}
	}
}

static void the_result_is_told(void **state)
{
	(void)state;
	set_up(false);
	run();
	assert_int_equal(world->result, 0);
	assert_runs(NEW);
	set_up(false);
	world->others_follow = false;
	run();
	assert_int_equal(world->result, -ETIME);
	assert_runs(OLD);
	/* Refused with the old legs, it could not write. */
	set_up(false);
	world->others_follow = false;
	world->others_are_late = true;
	run();
	assert_int_equal(world->result, 0);
	assert_runs(NEW);
	/* Once is not enough. */
	set_up(true);
	world->resume_errors = 3;
	run();
	assert_int_equal(world->result, 0);
	assert_runs(NEW);
}

/* Another one may soon have its name. */
static void nothing_is_waited_for_when_the_mirror_is_removed(void **state)
{
	(void)state;
	set_up(false);
	world->others_follow = false;
	world->is_removed = true;
	run();
	assert_int_equal(world->result, -ENODEV);
	assert_int_equal(world->pauses, 1);
	assert_int_equal(end_replacement(), -ENOENT);
}

/* It has loaded a table of its own, and will resume it. */
static void what_clogd_does_meanwhile_is_left_alone(void **state)
{
	struct device *user = &world->devices[USER];

	(void)state;
	set_up(false);
	(void)snprintf(user->loaded, sizeof(user->loaded), "%s", CLOGDS);
	user->suspended = true;
	world->victim = HELPER;
	world->signal = SIGKILL;
	world->killed_at = 2;
	run();
	assert_int_equal(world->result, -EINTR);
	assert_true(user->suspended);
	assert_string_equal(user->loaded, CLOGDS);
}

/* They count changeovers from 0 again. */
static void new_daemons_follow_the_devices_of_the_other_nodes(void **state)
{
	uint32_t used;

	(void)state;
	assert_int_equal(kill_both(4, false, true), 4);
	assert_int_equal(replace_note_end(directory, "m", (struct replace_cluster){.devices_id = 5},
					  &used),
			 -EAGAIN);
	assert_int_equal(replace_note_end(directory, "m", (struct replace_cluster){.devices_id = 6},
					  &used),
			 0);
	assert_runs(NEW);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_result_is_told),
		cmocka_unit_test(the_change_ends_without_the_command),
		cmocka_unit_test(the_command_sees_to_it_when_its_process_is_killed),
		cmocka_unit_test(clogd_ends_it_when_both_are_killed),
		cmocka_unit_test(clogd_ends_it_at_the_second_try),
		cmocka_unit_test(nothing_is_waited_for_when_the_mirror_is_removed),
		cmocka_unit_test(what_clogd_does_meanwhile_is_left_alone),
		cmocka_unit_test(new_daemons_follow_the_devices_of_the_other_nodes),
	};
	int failed;

	world = mmap(NULL, sizeof(*world), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		     0);
	/* What the killed command leaves becomes ours. */
	if (world == MAP_FAILED || prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) || !mkdtemp(directory))
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	(void)rmdir(directory);
	return failed;
}
