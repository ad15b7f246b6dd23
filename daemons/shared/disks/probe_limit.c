/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each device has a file, on which its probes hold a shared lock. The file is not empty if one of them was abandoned. */
#include "daemons/shared/disks/probe_limit.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/paths.h"

#define PROBES_DIR PROCESS_RUN_DIR "/probes"

static int open_lock(const char *device, int flags)
{
	char path[sizeof(PROBES_DIR) + DISK_NUMBER_SIZE];
	char number[DISK_NUMBER_SIZE];
	int lock;

	(void)disk_scan_resolve(device, number);
	(void)snprintf(path, sizeof(path), PROBES_DIR "/%s", *number ? number : "0:0");
	lock = open(path, O_RDWR | O_CLOEXEC | flags, 0600);
	if (lock >= 0 || !(flags & O_CREAT))
		return lock;
	(void)mkdir(PROBES_DIR, 0700);
	return open(path, O_RDWR | O_CLOEXEC | flags, 0600);
}

static bool has_abandoned(int lock)
{
	return lseek(lock, 0, SEEK_END) > 0;
}

void probe_limit_enter(const char *device)
{
	int lock = open_lock(device, O_CREAT);

	if (lock < 0)
		return;
	if (has_abandoned(lock) && flock(lock, LOCK_EX) == 0)
		(void)!ftruncate(lock, 0);
	(void)flock(lock, LOCK_SH);
}

void probe_limit_abandon(const char *device)
{
	int lock = open_lock(device, 0);

	if (lock < 0)
		return;
	(void)!ftruncate(lock, 1);
	close(lock);
}

bool probe_limit_is_stuck(const char *device)
{
	int lock = open_lock(device, 0);
	bool is_stuck;

	if (lock < 0)
		return false;
	is_stuck = has_abandoned(lock) && flock(lock, LOCK_EX | LOCK_NB) < 0;
	close(lock);
	return is_stuck;
}
