/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/runtime.h"
#include "daemons/clogd/store/run_state.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/devices/disk_events.h"
#include "daemons/clogd/devices/dm_events.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/runtime/links/commands_link.h"
#include "daemons/clogd/runtime/links/hangs_link.h"
#include "daemons/clogd/runtime/links/legs_link.h"
#include "daemons/clogd/runtime/links/limits_link.h"
#include "daemons/clogd/runtime/links/pacemaker_link.h"
#include "daemons/clogd/runtime/links/saved_link.h"
#include "daemons/clogd/runtime/links/troubles.h"
#include "daemons/clogd/runtime/loop/lifecycle.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/runtime/runtime_ports.h"
#include "daemons/clogd/runtime/verbs/verbs.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/change_note.h"

#define CLUSTER_GROUP_NAME "clogd"

/* --- the engine --- */

/* On its one processor it would take the turns of the writers that it serves, whose writes then come one by one. */
static bool kernel_thread_may_hurry(void)
{
	return sysconf(_SC_NPROCESSORS_ONLN) > 1;
}

/* Of this process, whose runtime begins anew after requests were lost: with more room, for all threads ask at once then. */
static uint64_t overruns;
static uint64_t buffer_bytes;
#define BUFFER_GROWTH 8
/*
 * Kernels that have something to ask have found a new daemon by then. They repeat a request that the last daemon took along,
 * and reconnect 2 s later (dm-log-userspace-base.c).
 */
#define RECONNECTED_NS ((NETLINK_REPEATED_MS + 2000ULL) * 1000 * 1000)

static int open_netlink(struct runtime *runtime)
{
	struct netlink_settings settings = {
		.buffer_bytes = (uint32_t)buffer_bytes,
		.realtime = runtime->options->realtime && kernel_thread_may_hurry(),
		.overruns = overruns,
		.context = runtime,
		.request = runtime_request,
		.anchor = runtime_anchor,
		.lost = lifecycle_requests_lost,
	};
	int error = netlink_open(&settings, &runtime->netlink);

	if (error)
		log_error("cannot listen to the kernel: %s", strerror(-error));
	return error;
}

static void find_errors_late(void *context)
{
	error_watch_check_all(((struct runtime *)context)->error_watch);
}

/*
 * An earlier daemon may have left a mirror suspended for other legs, or a kernel may hold writes and have no reason to speak.
 * Asked at once, kernels that are just reconnecting would do so once more for who asks.
 */
static void find_errors_of_before(struct runtime *runtime)
{
	qb_loop_timer_handle ignored;

	if (change_note_any())
		error_watch_check_all(runtime->error_watch);
	else
		(void)qb_loop_timer_add(runtime->loop, QB_LOOP_LOW, RECONNECTED_NS, runtime,
					find_errors_late, &ignored);
}

/* Once, when the node's id is known. Only then does the kernel find a log server. */
static void start_engine(struct runtime *runtime)
{
	struct engine_settings settings = runtime->options->engine;
	struct engine_ports ports;

	settings.node = group_node(runtime->group);
	engine_settings_take_votes(&settings, group_votes(runtime->group));
	settings.ring_formed_ms = pacemaker_link_ring_formed_ms(settings.node);
	settings.has_fence_command = *runtime->options->fence_command;
	settings.has_event_command = *runtime->options->event_command;
	settings.leaves_legs_alone = !runtime->options->replace_legs;
	settings.log_devices_are_shared = !runtime->options->slots;
	if (!runtime->options->slots)
		settings.slot_after_writes = 0;
	if (getrandom(&settings.join_seed, sizeof(settings.join_seed), 0) !=
	    sizeof(settings.join_seed))
		settings.join_seed = clock_now_ms() << 20 ^ (uint64_t)getpid();
	runtime_ports_init(runtime, &ports);
	runtime->engine = engine_new(&settings, &ports, runtime_now_ms(runtime));
	standby_note_interrupted();
	saved_link_recall(runtime);
	if (open_netlink(runtime)) {
		runtime_end_loop(runtime, EXIT_FAILURE);
		return;
	}
	log_info("serving the kernel as node %u, log devices by %s", settings.node,
		 blockio_engine(runtime->blockio));
	find_errors_of_before(runtime);
	troubles_watch(runtime);
	lifecycle_ready(runtime);
}

static void run_group(struct runtime *runtime)
{
	if (!runtime->engine && group_node(runtime->group))
		start_engine(runtime);
	group_dispatch(runtime->group);
}

/* --- the loop's turns --- */

static int32_t in_turn(struct runtime *runtime, void (*run)(struct runtime *runtime))
{
	turn_take();
	run(runtime);
	if (runtime->requests_lost)
		lifecycle_begin_again(runtime);
	if (runtime->engine)
		runtime_after_input(runtime);
	turn_give();
	return 0;
}

static void run_blockio(struct runtime *runtime)
{
	blockio_dispatch(runtime->blockio);
}

static void run_workers(struct runtime *runtime)
{
	workers_dispatch(runtime->workers);
}

static int32_t on_timer(int32_t descriptor, int32_t events, void *data)
{
	(void)descriptor, (void)events;
	return in_turn(data, runtime_tick);
}

static int32_t on_blockio(int32_t descriptor, int32_t events, void *data)
{
	(void)descriptor, (void)events;
	return in_turn(data, run_blockio);
}

static int32_t on_workers(int32_t descriptor, int32_t events, void *data)
{
	(void)descriptor, (void)events;
	return in_turn(data, run_workers);
}

/* Which device it was is found out beside the loop. */
static int32_t on_dm_event(int32_t descriptor, int32_t events, void *data)
{
	struct runtime *runtime = data;

	(void)events;
	runtime->dm_event_count++;
	dm_events_take(descriptor);
	hang_watch_event(runtime->hang_watch);
	limits_link_event(runtime);
	if (runtime->engine)
		error_watch_event(runtime->error_watch);
	return 0;
}

static void take_disk_event(void *context, const char *id, bool may_have_lost_cache)
{
	struct runtime *runtime = context;

	turn_take();
	if (runtime->engine) {
		engine_disk_event(runtime->engine, runtime_now_ms(runtime), id,
				  may_have_lost_cache);
		runtime_after_input(runtime);
	}
	turn_give();
}

/* Most events concern no leg, and the kernel's requests do not wait while that is found out. */
static int32_t on_disk_events(int32_t descriptor, int32_t events, void *data)
{
	(void)events;
	disk_events_take(descriptor, data, take_disk_event);
	return 0;
}

static int32_t on_group(int32_t descriptor, int32_t events, void *data)
{
	(void)descriptor, (void)events;
	return in_turn(data, run_group);
}

/* --- setting up and taking down --- */

/* A descriptor of -1 is none. */
static int watch(struct runtime *runtime, int descriptor, qb_loop_poll_dispatch_fn run)
{
	return descriptor < 0 ? 0
			      : qb_loop_poll_add(runtime->loop, QB_LOOP_HIGH, descriptor, POLLIN,
						 runtime, run);
}

static int open_disks(struct runtime *runtime)
{
	struct blockio_settings disks = {
		.kind = runtime->options->io_uring ? BLOCKIO_BEST : BLOCKIO_THREADS,
		.node_directory = PROCESS_NODE_DIR,
		.started_ms = clock_now_ms(),
		.context = runtime,
		.done = runtime_disk_done,
		.label_read = runtime_label_read,
	};
	struct devices_settings devices = {
		.context = runtime,
		.changed = runtime_device_changed,
		.errors_read = runtime_errors_read,
		.live_found = runtime_live_found,
		.refreshed = verbs_names_ready,
	};
	int error;

	runtime->workers = workers_new();
	if (!runtime->workers)
		return -errno;
	disks.workers = runtime->workers;
	devices.workers = runtime->workers;
	runtime->blockio = blockio_new(&disks);
	if (!runtime->blockio)
		return -errno;
	runtime->devices = devices_new(&devices);
	runtime->dm_events = dm_events_open();
	legs_link_init(runtime);
	hangs_link_init(runtime);
	limits_link_init(runtime);
	error = watch(runtime, runtime->dm_events, on_dm_event);
	if (error)
		return error;
	error = watch(runtime, workers_descriptor(runtime->workers), on_workers);
	return error ? error : watch(runtime, blockio_descriptor(runtime->blockio), on_blockio);
}

static int open_disk_events(struct runtime *runtime)
{
	runtime->disk_events = disk_events_open();
	return runtime->disk_events < 0 ? runtime->disk_events
					: watch(runtime, runtime->disk_events, on_disk_events);
}

static int open_group(struct runtime *runtime)
{
	struct group_callbacks callbacks = {
		.context = runtime,
		.message = runtime_message,
		.view = runtime_view,
		.quorum = runtime_quorum,
		.arrived = runtime_arrived,
		.disconnected = runtime_disconnected,
		.reconfigured = runtime_reconfigured,
	};

	runtime->group = runtime->options->standalone
				 ? group_alone_new(runtime->options->node, &callbacks)
				 : group_cpg_new(CLUSTER_GROUP_NAME, &callbacks);
	if (!runtime->group)
		return -errno;
	return watch(runtime, group_descriptor(runtime->group), on_group);
}

static int open_control(struct runtime *runtime)
{
	struct ctl_server_settings settings = {
		.loop = runtime->loop,
		.path = CTL_SOCKET,
		.group = runtime->options->group,
		.read_group = runtime->options->read_group,
		.context = runtime,
		.request = verbs_run,
	};

	runtime->ctl = ctl_server_new(&settings);
	return runtime->ctl ? 0 : -errno;
}

static int open_timer(struct runtime *runtime)
{
	runtime->armed_ms = RUNTIME_NEVER;
	runtime->timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (runtime->timer < 0)
		return -errno;
	return watch(runtime, runtime->timer, on_timer);
}

static int open_all(struct runtime *runtime)
{
	static const struct {
		int (*open)(struct runtime *runtime);
		const char *what;
	} steps[] = {
		{open_timer, "a timer"},
		{open_disks, "disk I/O"},
		{open_disk_events, "the kernel's uevents"},
		{open_control, "the control socket"},
		{open_group, "the cluster"},
	};

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		int error = steps[i].open(runtime);

		if (error) {
			log_error("cannot set up %s: %s", steps[i].what, strerror(-error));
			return error;
		}
	}
	lifecycle_open(runtime);
	return 0;
}

/* What the kernel asks from now on fails at once, and is asked again of the next daemon; so is what was asked. */
static void close_netlink(struct runtime *runtime)
{
	if (!runtime->netlink)
		return;
	netlink_stop_listening(runtime->netlink);
	netlink_stop(runtime->netlink);
	engine_hand_back(runtime->engine, runtime_now_ms(runtime));
	netlink_drain(runtime->netlink);
	removals_end(&runtime->removals);
	overruns = netlink_counters(runtime->netlink)->overruns;
	buffer_bytes *= BUFFER_GROWTH;
	if (buffer_bytes > NETLINK_BUFFER_MAX)
		buffer_bytes = NETLINK_BUFFER_MAX;
	netlink_close(runtime->netlink);
	runtime->netlink = NULL;
	standby_take_over(&runtime->standby);
}

static void close_all(struct runtime *runtime)
{
	close_netlink(runtime);
	commands_link_stop_all(runtime);
	group_free(runtime->group);
	ctl_server_free(runtime->ctl);
	if (runtime->engine)
		engine_free(runtime->engine);
	devices_free(runtime->devices);
	leg_flush_free(&runtime->leg_flush);
	blockio_free(runtime->blockio);
	workers_free(runtime->workers);
	error_watch_free(runtime->error_watch);
	if (runtime->dm_events > 0)
		close(runtime->dm_events);
	if (runtime->disk_events > 0)
		close(runtime->disk_events);
	hang_watch_free(runtime->hang_watch);
	limits_link_free(&runtime->limits);
	leg_saves_free(runtime->leg_saves);
	run_files_free(&runtime->run_files);
	own_records_free(&runtime->records);
	if (runtime->timer > 0)
		close(runtime->timer);
}

/* True when it is to begin anew. */
static bool run_once(const struct options *options, int *exit_status)
{
	struct runtime *runtime = memory_new(1, sizeof(*runtime));
	bool again;

	runtime->options = options;
	runtime->started_ms = clock_now_ms();
	runtime->loop = qb_loop_create();
	if (!runtime->loop) {
		free(runtime);
		return false;
	}
	runtime->exit_status = EXIT_FAILURE;
	if (!open_all(runtime))
		qb_loop_run(runtime->loop);
	close_all(runtime);
	outages_free(&runtime->outages);
	uuidmap_clear(&runtime->leg_devices, free);
	uuidmap_clear(&runtime->redefinitions, free);
	uuidmap_clear(&runtime->repairs, free);
	uuidmap_clear(&runtime->troubles, free);
	*exit_status = runtime->exit_status;
	again = runtime->again;
	qb_loop_destroy(runtime->loop);
	free(runtime);
	return again;
}

int runtime_run(const struct options *options)
{
	int exit_status = EXIT_FAILURE;

	buffer_bytes = options->socket_buffer_bytes;
	if (turn_init())
		abort();
	while (run_once(options, &exit_status))
		;
	return exit_status;
}
