/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clogd: the cluster log daemon. From the command line to the loop, and back. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/clogd/helper/helper.h"
#include "daemons/clogd/kernel/netlink.h"
#include "daemons/clogd/process/blackbox.h"
#include "daemons/clogd/process/launcher.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/process/program.h"
#include "daemons/clogd/runtime/runtime.h"
#include "daemons/clogd/settings/options.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/dm/device_dm.h"

#define EXIT_USAGE 2
#define NAME       "clogd"

#define BLACKBOX_CRASH_PATH PROCESS_BLACKBOX ".crash"

static int fail(const char *what, int error)
{
	fprintf(stderr, "clogd: %s: %s\n", what, strerror(-error));
	return EXIT_FAILURE;
}

static int fail_netlink(int error)
{
	if (error == -EPERM)
		return fail(
			"talking to the kernel takes CAP_NET_ADMIN and CAP_SYS_ADMIN; run as root",
			error);
	if (error == -EPROTONOSUPPORT)
		return fail("the kernel has no connector (module cn)", error);
	return fail("the kernel's connector", error);
}

static int fail_lock(const char *pid_file, int error)
{
	if (error != -EAGAIN)
		return fail(pid_file, error);
	fprintf(stderr, "clogd: another daemon is running (it holds the lock on %s)\n", pid_file);
	return EXIT_FAILURE;
}

/* As the daemon's process, in the foreground or not. */
static int run(const struct options *options)
{
	int exit_status;
	int error = process_make_run_directory();

	if (error)
		return fail(PROCESS_RUN_DIR, error);
	error = process_lock(options->pid_file);
	if (error)
		return fail_lock(options->pid_file, error);
	log_open(NAME, options->log_priority);
	blackbox_remove_leftovers(NAME);
	blackbox_catch_crashes(BLACKBOX_CRASH_PATH);
	process_protect();
	log_start(options->foreground);
	if (options->realtime)
		process_hurry();
	exit_status = runtime_run(options);
	log_close();
	process_end(options->pid_file);
	return exit_status;
}

int main(int argc, char **argv)
{
	struct options options;
	int error;

	if (argc == 4 && strcmp(argv[1], HELPER_OPTION) == 0) {
		device_dm_init();
		return -helper_run_by_name(argv[2], argv[3]);
	}
	if (argc > 1 && strcmp(argv[1], LAUNCHER_OPTION) == 0) {
		device_dm_init();
		return launcher_main(argc, argv, helper_run);
	}
	if (argc > 1 && strcmp(argv[1], PROGRAM_OPTION) == 0)
		return program_runner_main();
	switch (options_parse(argc, argv, &options)) {
	case OPTIONS_DONE:
		return EXIT_SUCCESS;
	case OPTIONS_WRONG:
		return EXIT_USAGE;
	case OPTIONS_RUN:
		break;
	}
	if (run_state_is_fenced()) {
		fprintf(stderr, "clogd: this node was fenced while it used mirrors: reboot it\n");
		return RUNTIME_EXIT_FENCED;
	}
	error = netlink_probe();
	if (error)
		return fail_netlink(error);
	error = options.foreground ? 0 : process_background();
	if (error)
		return fail("going into the background", error);
	return run(&options);
}
