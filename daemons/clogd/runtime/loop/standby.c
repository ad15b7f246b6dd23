/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/loop/standby.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/uuidmap.h"
#include "daemons/clogd/kernel/anchor.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/shared/clock.h"

/* Locked for the life of a standby. Not a name that ends in .lock: those belong to mirrors. */
#define LOCK_PATH PROCESS_RUN_DIR "/standby"

/* After the daemon's end: a thread whose CTR was answered last sends its RESUME within the first, unless it is held up. */
#define LISTEN_MIN_MS 100
#define LISTEN_MAX_MS 2000
#define POLL_MS       10
/* Each attempt to start an anchor can block the daemon, and one that was slow may still come. */
#define RETRY_MS 5000

/* --- the process: forked from a daemon with threads, so it must not log --- */

struct resume {
	struct resume *next; /* an older one */
	uint64_t heard_ms;
	struct ulog_request request;
};

struct listener {
	struct netlink *netlink;
	struct resume *resumes; /* which of them the daemon has answered is not known */
	bool is_alone;          /* the daemon has ended */
	struct uuidmap noted;   /* then: the logs that have a note */
	size_t notes_left;
	struct ulog_request anchor; /* the latest CTR of its anchor */
};

struct noted {
	char uuid[ULOG_UUID_SIZE];
	bool is_answered;
};

static void remember(struct listener *listener, const struct ulog_request *request)
{
	struct resume *resume = memory_new(1, sizeof(*resume));
	struct resume **at = &listener->resumes;

	*resume = (struct resume){*at, clock_now_ms(), *request};
	*at = resume;
	while (*at && (*at)->heard_ms + NETLINK_REPEATED_MS > resume->heard_ms)
		at = &(*at)->next;
	while (*at) {
		struct resume *old = *at;

		*at = old->next;
		free(old);
	}
}

/* The kernel ignores an answer to a request that has had one. No RESUME is refused: it may be of an earlier daemon's reconnect. */
static void answer(struct listener *listener, const struct ulog_request *request)
{
	struct noted *noted = uuidmap_find(&listener->noted, request->uuid);
	bool resumes = request->type == ULOG_RESUME;
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	if (!resumes)
		ulog_reply_set_no_server(&reply);
	netlink_reply(listener->netlink, &reply);
	if (resumes && noted && !noted->is_answered) {
		noted->is_answered = true;
		listener->notes_left--;
	}
}

static void hear(void *context, const struct ulog_request *request)
{
	struct listener *listener = context;

	if (listener->is_alone)
		answer(listener, request);
	else if (request->type == ULOG_RESUME)
		remember(listener, request);
}

static void hear_anchor(void *context, const struct ulog_request *request)
{
	struct listener *listener = context;

	if (anchor_belongs_to(request, getpid()))
		listener->anchor = *request;
}

static bool add_note(void *context, const struct saved *note)
{
	struct listener *listener = context;
	struct noted *noted;

	if (strlen(note->uuid) >= ULOG_UUID_SIZE || uuidmap_find(&listener->noted, note->uuid))
		return true;
	noted = memory_new(1, sizeof(*noted));
	ulog_uuid_copy(noted->uuid, note->uuid);
	uuidmap_add(&listener->noted, noted->uuid, noted);
	listener->notes_left++;
	return true;
}

static void listen_beside_daemon(struct listener *listener, int lifeline)
{
	struct pollfd waits[] = {{.fd = lifeline, .events = POLLIN},
				 {.fd = netlink_descriptor(listener->netlink), .events = POLLIN}};

	while (!waits[0].revents) {
		(void)poll(waits, 2, -1);
		netlink_drain(listener->netlink);
	}
}

static void listen_alone(struct listener *listener)
{
	uint64_t begun_ms = clock_now_ms();
	const struct noted *noted;

	run_state_load(SAVED_RECONNECTING, listener, add_note);
	listener->is_alone = true;
	for (const struct resume *resume = listener->resumes; resume; resume = resume->next)
		if (uuidmap_find(&listener->noted, resume->request.uuid))
			answer(listener, &resume->request);
	while (clock_now_ms() < begun_ms + (listener->notes_left ? LISTEN_MAX_MS : LISTEN_MIN_MS)) {
		clock_pause_ms(POLL_MS);
		netlink_drain(listener->netlink);
	}
	netlink_stop_listening(listener->netlink);
	netlink_drain(listener->netlink);
	for (size_t i = 0; (noted = uuidmap_at(&listener->noted, i)); i++)
		if (noted->is_answered)
			(void)run_state_store(saved_flag(SAVED_RECONNECTING, noted->uuid, false));
	if (!listener->notes_left && listener->anchor.type == ULOG_CTR)
		anchor_release(listener->netlink, &listener->anchor);
}

static int compare_descriptors(const void *one, const void *other)
{
	return *(const int *)one - *(const int *)other;
}

/* The daemon's sockets and log devices must go with the daemon. */
static void close_all_but(int *kept, size_t count)
{
	unsigned int first = 0;

	qsort(kept, count, sizeof(*kept), compare_descriptors);
	for (size_t i = 0; i < count; first = (unsigned int)kept[i++] + 1)
		if (first < (unsigned int)kept[i])
			(void)close_range(first, (unsigned int)kept[i] - 1, 0);
	closefrom((int)first);
}

static _Noreturn void run(struct listener *listener, int lifeline, int lock)
{
	int kept[] = {netlink_descriptor(listener->netlink), lifeline, lock};
	sigset_t all;
	int anchor_error;

	/* Signals that are meant for the daemon's process group. */
	(void)setpgid(0, 0);
	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	(void)prctl(PR_SET_NAME, "clogd-standby");
	close_all_but(kept, sizeof(kept) / sizeof(kept[0]));
	anchor_error = anchor_start();
	(void)!write(lifeline, &anchor_error, sizeof(anchor_error));
	listen_beside_daemon(listener, lifeline);
	listen_alone(listener);
	_exit(EXIT_SUCCESS);
}

/* --- the daemon --- */

/* A descriptor, or a negative errno. */
static int lock(void)
{
	int descriptor = open(LOCK_PATH, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	int error;

	if (descriptor < 0)
		return -errno;
	if (flock(descriptor, LOCK_EX | LOCK_NB) == 0)
		return descriptor;
	error = -errno;
	close(descriptor);
	return error;
}

/* No program is executed: it might have to be read from the very mirror that waits for this. */
static int fork_process(struct standby *standby, struct listener *listener)
{
	int locked = lock();
	int ends[2];
	int error = 0;
	int anchor_error = -ESRCH;

	if (locked < 0)
		return locked;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends)) {
		error = -errno;
		close(locked);
		return error;
	}
	standby->pid = fork();
	if (standby->pid == 0)
		run(listener, ends[1], locked);
	if (standby->pid < 0)
		error = -errno;
	close(locked);
	close(ends[1]);
	if (error) {
		standby->pid = 0;
		close(ends[0]);
		return error;
	}
	standby->lifeline = ends[0];
	(void)!TEMP_FAILURE_RETRY(read(standby->lifeline, &anchor_error, sizeof(anchor_error)));
	standby->has_anchor = !anchor_error;
	standby->retry_ms = clock_now_ms() + RETRY_MS;
	if (anchor_error)
		log_warning("cannot start clogd-anchor: %s; I/O waits for it",
			    strerror(-anchor_error));
	return 0;
}

static void start(struct standby *standby)
{
	struct listener listener = {0};
	struct netlink_settings settings = {.buffer_bytes = NETLINK_BUFFER_DEFAULT,
					    .context = &listener,
					    .request = hear,
					    .anchor = hear_anchor};
	int error = netlink_open_for_child(&settings, &listener.netlink);

	if (!error)
		error = fork_process(standby, &listener);
	netlink_close(listener.netlink);
	if (error)
		log_warning("cannot start clogd-standby: %s; I/O waits for it", strerror(-error));
}

static void reap(struct standby *standby)
{
	close(standby->lifeline);
	(void)TEMP_FAILURE_RETRY(waitpid(standby->pid, NULL, 0));
	standby->pid = 0;
	standby->has_anchor = false;
	standby->anchor = (struct ulog_request){0};
}

/* It says nothing after it has started, so the lifeline is readable only when it is dead. */
static bool has_died(const struct standby *standby)
{
	return poll(&(struct pollfd){.fd = standby->lifeline, .events = POLLIN}, 1, 0) > 0;
}

bool standby_open(struct standby *standby, const char *uuid)
{
	bool retries = !standby->has_anchor && clock_now_ms() >= standby->retry_ms;

	if (standby->pid && (retries || has_died(standby))) {
		(void)kill(standby->pid, SIGKILL);
		reap(standby);
	}
	if (!standby->pid)
		start(standby);
	if (!standby->has_anchor || !run_state_store(saved_flag(SAVED_RECONNECTING, uuid, true)))
		return false;
	standby->open_count++;
	return true;
}

static void end_anchor(struct netlink *netlink, const struct ulog_request *request)
{
	log_info("clogd-anchor ends: the kernel's \"Error creating mirror dirty log\" is about its "
		 "dummy table, and harmless");
	anchor_release(netlink, request);
}

void standby_close(struct standby *standby, struct netlink *netlink, const char *uuid)
{
	(void)run_state_store(saved_flag(SAVED_RECONNECTING, uuid, false));
	if (--standby->open_count > 0 || !standby->pid)
		return;
	(void)kill(standby->pid, SIGKILL);
	if (standby->anchor.type == ULOG_CTR)
		end_anchor(netlink, &standby->anchor);
	reap(standby);
}

static bool find_note(void *is_found, const struct saved *note)
{
	(void)note;
	*(bool *)is_found = true;
	return true;
}

/* A note is removed only when its table is gone, so no RESUME of an earlier daemon's reconnect can wait any more. */
static bool is_any_interrupted(void)
{
	bool is_found = false;

	run_state_load(SAVED_INTERRUPTED, &is_found, find_note);
	return is_found;
}

void standby_hear_anchor(struct standby *standby, struct netlink *netlink,
			 const struct ulog_request *request)
{
	if (anchor_belongs_to(request, standby->pid)) {
		standby->anchor = *request;
		standby->has_anchor = true;
	} else if (!is_any_interrupted()) {
		end_anchor(netlink, request);
	}
}

void standby_take_over(struct standby *standby)
{
	if (standby->pid)
		reap(standby);
	standby->open_count = 0;
}

/* --- the next daemon --- */

static void wait_for_last_standby(void)
{
	uint64_t until_ms = clock_now_ms() + 2 * LISTEN_MAX_MS;
	int descriptor;

	while ((descriptor = lock()) == -EWOULDBLOCK && clock_now_ms() < until_ms)
		clock_pause_ms(POLL_MS);
	if (descriptor >= 0)
		close(descriptor);
}

void standby_note_interrupted(void)
{
	wait_for_last_standby();
	run_state_move_all(SAVED_RECONNECTING, SAVED_INTERRUPTED);
}
