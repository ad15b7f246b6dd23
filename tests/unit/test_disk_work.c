/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The worker processes for disks that may hang. A task that pauses stands for I/O that hangs. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/disks/probe_limit.h"

#define PATIENT_MS  60000
#define DESCRIPTORS 64
#define TASKS       12
#define DISK        "8:0"

enum order { ANSWER, FAIL, HANG, AWAIT_FILE, MAKE_FILE };

struct report {
	pid_t pid;
	int descriptors;
	bool had_zeros;
};

static char directory[] = "/tmp/clogd-disk-work-XXXXXX";

static int run(const char *disk, const void *request, void *result)
{
	enum order order = *(const enum order *)request;
	struct report *report = result;
	uint8_t *memory = disk_work_memory(1);

	(void)disk;
	report->pid = getpid();
	report->had_zeros = !*memory && (uintptr_t)memory % 4096 == 0;
	*memory = 1;
	for (int descriptor = 0; descriptor < DESCRIPTORS; descriptor++)
		report->descriptors += fcntl(descriptor, F_GETFD) >= 0;
	(void)open(order == MAKE_FILE ? "file" : "/dev/null", O_WRONLY | O_CREAT, 0600);
	while (order == AWAIT_FILE && access("file", F_OK))
		(void)usleep(1000);
	if (order == HANG)
		(void)pause();
	return order == FAIL ? -EIO : 0;
}

static int ask(enum order order, unsigned int timeout_ms, struct report *report)
{
	const struct disk_work work = {run, sizeof(order), sizeof(*report), timeout_ms};

	return disk_work_run_one(&work, DISK, &order, report);
}

static struct report answer(void)
{
	struct report report;

	assert_int_equal(ask(ANSWER, PATIENT_MS, &report), 0);
	return report;
}

static void a_worker_is_used_again_and_keeps_nothing(void **state)
{
	struct report first = answer();
	struct report report;

	(void)state;
	assert_int_equal(ask(FAIL, PATIENT_MS, &report), -EIO);
	assert_int_equal(report.pid, 0);
	report = answer();
	assert_int_equal(report.pid, first.pid);
	assert_int_equal(report.descriptors, 2); /* its socket and the disk's lock */
	assert_true(report.had_zeros);
}

static void a_worker_that_is_late_is_killed(void **state)
{
	pid_t first = answer().pid;
	struct report report;
	int status;

	(void)state;
	assert_int_equal(ask(HANG, 20, &report), -ETIMEDOUT);
	assert_int_equal(waitpid(first, &status, 0), first);
	assert_true(WIFSIGNALED(status));
	assert_int_not_equal(answer().pid, first);
}

static void the_death_of_an_idle_worker_is_no_error(void **state)
{
	pid_t first = answer().pid;

	(void)state;
	assert_int_equal(kill(first, SIGKILL), 0);
	assert_int_equal(waitid(P_PID, (id_t)first, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
	assert_int_not_equal(answer().pid, first);
}

/* All but the last task wait for that one. */
static void slow_disks_hold_up_no_others(void **state)
{
	static const enum order waits = AWAIT_FILE;
	static const enum order ends_wait = MAKE_FILE;
	const struct disk_work work = {run, sizeof(waits), sizeof(struct report), PATIENT_MS};
	struct report reports[TASKS];
	struct disk_task tasks[TASKS];

	(void)state;
	for (size_t i = 0; i < TASKS; i++)
		tasks[i] = (struct disk_task){.disk = DISK,
					      .request = i < TASKS - 1 ? &waits : &ends_wait,
					      .result = &reports[i]};
	disk_work_run(&work, tasks, TASKS);
	for (size_t i = 0; i < TASKS; i++) {
		assert_int_equal(tasks[i].error, 0);
		assert_int_not_equal(reports[i].pid, reports[(i + 1) % TASKS].pid);
	}
	assert_int_equal(unlink("file"), 0);
}

/* This process holds the lock as a worker would that cannot be killed. */
static void nothing_is_added_to_io_that_hangs(void **state)
{
	struct report report;
	int lock;

	(void)state;
	(void)answer();
	lock = open("probes/" DISK, O_RDONLY | O_CLOEXEC);
	assert_int_equal(flock(lock, LOCK_SH), 0);
	(void)answer();
	probe_limit_abandon(DISK);
	assert_true(probe_limit_is_stuck(DISK));
	assert_int_equal(ask(MAKE_FILE, 100, &report), -ETIMEDOUT);
	assert_int_equal(access("file", F_OK), -1);
	close(lock);
	(void)answer();
	assert_false(probe_limit_is_stuck(DISK));
}

static int enter(void **state)
{
	(void)state;
	return mkdtemp(directory) ? chdir(directory) : -1;
}

static int leave(void **state)
{
	(void)state;
	disk_work_finish();
	return unlink("probes/" DISK) || rmdir("probes") || rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_worker_is_used_again_and_keeps_nothing),
		cmocka_unit_test(a_worker_that_is_late_is_killed),
		cmocka_unit_test(the_death_of_an_idle_worker_is_no_error),
		cmocka_unit_test(slow_disks_hold_up_no_others),
		cmocka_unit_test(nothing_is_added_to_io_that_hangs),
	};

	return cmocka_run_group_tests(tests, enter, leave);
}
