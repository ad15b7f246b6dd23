/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/replace_change.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogctl/commands/command.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/replace_note.h"

#ifndef PR_SET_IO_FLUSHER /* Linux 5.6 */
#define PR_SET_IO_FLUSHER 57
#endif

#define PROCESS_NAME "replace-disk" /* who kills each clogctl by its name does not mean this one */

#define LOOK_MS   250
#define JOINS_MAX 3

enum step {
	STEP_JOIN, /* loads the new table, and suspends the mirror */
	STEP_WAIT, /* until all nodes have */
	STEP_GO_ON,
	STEP_GO_BACK,
	STEP_SETTLE, /* the others may have gone on in the moment in which this node gave up */
	STEP_END,
};

/* Shared by the processes: where one was killed, the next goes on. */
struct progress {
	enum step step;
	unsigned int joins;
	uint64_t waited_ms; /* since the mirror was to be suspended */
	int error;
};

struct change {
	const struct replace_mirror *mirror;
	const char *parameters;
	struct replace_status *status;
	uint64_t before;   /* changeovers */
	uint64_t limit_ms; /* for all nodes to suspend the mirror, while its writes wait */
	const char *directory;
	struct progress *progress;
};

static void follow_restarts(struct change *change)
{
	/* When all daemons have ended, the next ones count from 0. */
	if (change->status->changeovers < change->before)
		change->before = change->status->changeovers;
	/* One that knows only the former table tells the others that this node keeps its devices. */
	if (replace_status_is(change->status, "suspended") && change->status->log->instances == 1)
		(void)replace_mirror_load(change->mirror, change->parameters);
}

static bool have_all_changed(struct change *change)
{
	if (!replace_status_look(change->status))
		return false;
	if (change->status->changeovers > change->before)
		return true;
	follow_restarts(change);
	return false;
}

/* --- the steps: each may be broken off, and is done once more then, but for the first --- */

static enum step join(struct change *change)
{
	struct progress *progress = change->progress;
	uint64_t begun_ms = clock_now_ms();

	progress->joins++;
	progress->error = replace_mirror_suspend(change->mirror, change->parameters);
	progress->waited_ms = clock_now_ms() - begun_ms;
	return progress->error ? STEP_END : STEP_WAIT;
}

static enum step wait_for_all(struct change *change)
{
	struct progress *progress = change->progress;

	for (;;) {
		uint64_t asked_ms = clock_now_ms();

		/* The next one of that name is another mirror. */
		if (replace_mirror_is_gone(change->mirror)) {
			progress->error = -ENODEV;
			return STEP_END;
		}
		if (have_all_changed(change))
			return STEP_GO_ON;
		/* A daemon that hangs takes its time. */
		progress->waited_ms += clock_now_ms() - asked_ms;
		if (progress->waited_ms >= change->limit_ms)
			break;
		clock_pause_ms(LOOK_MS);
		progress->waited_ms += LOOK_MS;
	}
	progress->error = -ETIME;
	return STEP_GO_BACK;
}

static enum step go_on(struct change *change)
{
	change->progress->error = replace_mirror_go_on(change->mirror);
	return change->progress->error ? STEP_GO_BACK : STEP_END;
}

static enum step go_back(struct change *change)
{
	int error = replace_mirror_go_back(change->mirror, change->parameters);

	if (error || !change->progress->error)
		change->progress->error = error ? error : -EINTR;
	return STEP_SETTLE;
}

/* Refused, this node could not write: it follows the others. */
static enum step settle(struct change *change)
{
	bool follows = !replace_status_is_taken(change->status) &&
		       change->status->changeovers > change->before &&
		       change->progress->joins < JOINS_MAX;

	return follows ? STEP_JOIN : STEP_END;
}

static void go_through(struct change *change)
{
	static enum step (*const steps[])(struct change * change) = {
		[STEP_JOIN] = join,       [STEP_WAIT] = wait_for_all, [STEP_GO_ON] = go_on,
		[STEP_GO_BACK] = go_back, [STEP_SETTLE] = settle,
	};

	while (change->progress->step != STEP_END)
		change->progress->step = steps[change->progress->step](change);
	/* Where the mirror cannot be resumed, clogd goes on trying. */
	if (change->progress->error != -ENOTRECOVERABLE)
		replace_note_remove(change->directory, change->mirror);
}

/* --- the process --- */

/* Its code may lie on the mirror, and so may what the kernel would write to get memory. */
static void keep_memory(void)
{
	(void)mlockall(MCL_CURRENT | MCL_FUTURE);
	(void)prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
}

/* A terminal that is stopped or gone must not hold it up either. */
static void leave_session(void)
{
	static const char never[] = "-1000";
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	(void)setsid();
	(void)prctl(PR_SET_NAME, PROCESS_NAME);
	for (int i = STDIN_FILENO; null >= 0 && i <= STDERR_FILENO; i++)
		(void)dup2(null, i);
	if (score >= 0) {
		(void)!write(score, never, sizeof(never) - 1);
		close(score);
	}
}

/* False: there is no process to be had. */
static bool run_process(struct change *change)
{
	pid_t child;

	(void)fflush(stdout);
	child = fork();
	if (child == 0) {
		leave_session();
		keep_memory();
		go_through(change);
		_exit(0);
	}
	while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
		;
	return child > 0;
}

static void see_to_end(struct change *change)
{
	struct progress *progress = change->progress;

	if (!run_process(change)) {
		progress->error = -EAGAIN;
		return;
	}
	while (progress->step != STEP_END) {
		clock_pause_ms(LOOK_MS);
		/* How far it came is not known: what it has done can be taken back in any case. */
		if (progress->step == STEP_JOIN)
			progress->step = STEP_GO_BACK;
		if (!run_process(change))
			go_through(change);
	}
}

int replace_change(const struct replace_mirror *mirror, const char *parameters,
		   struct replace_status *status, uint32_t limit_s, const char *directory)
{
	struct change change = {.mirror = mirror,
				.parameters = parameters,
				.status = status,
				.before = status->changeovers,
				.limit_ms = (uint64_t)limit_s * 1000,
				.directory = directory};
	sigset_t all;
	int error;
	int note;

	change.progress = mmap(NULL, sizeof(*change.progress), PROT_READ | PROT_WRITE,
			       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (change.progress == MAP_FAILED)
		return -errno;
	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	keep_memory();
	note = replace_note_write(directory, mirror, parameters, change.before, change.limit_ms);
	if (note >= 0) {
		see_to_end(&change);
		close(note);
	}
	error = note < 0 ? note : change.progress->error;
	(void)munmap(change.progress, sizeof(*change.progress));
	return error;
}

void replace_change_reason(int error, uint32_t limit_s, char *reason, size_t size)
{
	const char *text = strerror(-error);

	if (error == -EINTR)
		text = "the process that was to change the mirror was killed";
	else if (error == -ENODEV)
		text = "the mirror was removed";
	else if (error == -ENOTRECOVERABLE)
		text = "this node cannot resume the mirror: 'dmsetup info' tells its state";
	if (error == -ETIME)
		(void)snprintf(reason, size,
			       "not all nodes have suspended the mirror within %" PRIu32 " s",
			       limit_s);
	else
		(void)snprintf(reason, size, "%s", text);
}
