/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens a log device: by path, by number even where /dev does not list it, or by its identity. Or the log area of a leg. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "daemons/clogd/logio/blockio_internal.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_links.h"
#include "daemons/shared/disks/disk_scan.h"

#define FILE_BLOCK_BYTES 512
#define BLOCK_BYTES_MIN  512
#define BLOCK_BYTES_MAX  4096

#define LOCKS_OFFSET BLOCKIO_NOWHERE

#define OPEN_FLAGS (O_RDWR | O_DSYNC | O_CLOEXEC)

static int open_number(unsigned major_number, unsigned minor_number, const char *node_directory)
{
	return device_node_open_kept(node_directory, major_number, minor_number,
				     OPEN_FLAGS | O_DIRECT);
}

/* Plain files do without O_DIRECT: not every file system has it. */
static int open_path(const char *path, const char *node_directory)
{
	struct stat status;

	if (stat(path, &status))
		return -errno;
	if (S_ISBLK(status.st_mode))
		return open_number(major(status.st_rdev), minor(status.st_rdev), node_directory);
	if (!S_ISREG(status.st_mode))
		return -ENOTBLK;
	int descriptor = open(path, OPEN_FLAGS);
	return descriptor < 0 ? -errno : descriptor;
}

static int probe_device(int descriptor, const struct stat *status, struct disk_result *result)
{
	uint64_t size_bytes;
	int block_bytes;

	if (ioctl(descriptor, BLKGETSIZE64, &size_bytes) ||
	    ioctl(descriptor, BLKSSZGET, &block_bytes))
		return -errno;
	if (block_bytes < BLOCK_BYTES_MIN || block_bytes > BLOCK_BYTES_MAX)
		return -EINVAL;
	result->size_bytes = size_bytes;
	result->block_bytes = (uint32_t)block_bytes;
	result->major = major(status->st_rdev);
	result->minor = minor(status->st_rdev);
	return 0;
}

static int probe(int descriptor, struct disk_result *result)
{
	struct stat status;

	if (fstat(descriptor, &status))
		return -errno;
	if (S_ISBLK(status.st_mode))
		return probe_device(descriptor, &status, result);
	result->size_bytes = (uint64_t)status.st_size;
	result->block_bytes = FILE_BLOCK_BYTES;
	return 0;
}

/* Changes `number` to the device that is the mirror's log device now. False: there is none. */
static bool choose(const struct blockio_job *job, const struct disk_roots *roots,
		   char number[DISK_NUMBER_SIZE])
{
	struct disk_devices named = {0};
	struct disk_choice choice;
	struct disk_scan scan;
	const char *id = named.list.ids[LEGS_LOG_PLACE];
	bool is_found;

	disk_scan_put(roots, &named, LEGS_LOG_PLACE, number);
	if (disk_set_match(&job->set, job->node, &named.list, LEGS_LOG_PLACE) == DISK_MATCHES)
		return true;
	disk_scan_all(roots, &scan);
	choice = disk_set_choose_log(&job->set, job->node, named.list.absent ? NULL : id,
				     (const char *const *)scan.ids, scan.count);
	is_found = choice.source == DISK_FOUND && job->may_search;
	if (is_found)
		memcpy(number, scan.numbers[choice.found], DISK_NUMBER_SIZE);
	disk_scan_free(&scan);
	return is_found || choice.source == DISK_AS_NAMED;
}

static int open_device(const char *device, const char *node_directory)
{
	unsigned major_number;
	unsigned minor_number;

	if (!device_node_parse(device, &major_number, &minor_number))
		return open_path(device, node_directory);
	return open_number(major_number, minor_number, node_directory);
}

static int open_chosen(const struct blockio_job *job, const struct blockio_settings *settings)
{
	const struct disk_roots *roots = settings->roots ? settings->roots : &DISK_ROOTS;
	char number[DISK_NUMBER_SIZE];

	/* A path that leads to something else than a block device leads to a plain file, which has no identity. */
	if (!job->set.id_count ||
	    (!disk_scan_resolve(job->device, number) && access(job->device, F_OK) == 0))
		return open_device(job->device, settings->node_directory);
	return choose(job, roots, number) ? open_device(number, settings->node_directory) : -ENXIO;
}

static int open_area(struct blockio_job *job, const struct blockio_settings *settings)
{
	struct log_area_place *area = &job->file->area;
	int error = log_area_find(job->device, area);

	return error ? error
		     : open_number(area->major_number, area->minor_number,
				   settings->node_directory);
}

int blockio_open_label(const struct blockio_job *job, const struct blockio_settings *settings)
{
	struct log_area_place area;
	char number[DISK_NUMBER_SIZE];
	int error = log_area_find(job->device, &area);

	if (error)
		return error;
	(void)snprintf(number, sizeof(number), "%u:%u", area.major_number, area.minor_number);
	if (job->offset_bytes == 0)
		disk_links_find(number, &job->label->links);
	return device_node_open(settings->node_directory, area.major_number, area.minor_number,
				O_RDONLY | O_DIRECT | O_CLOEXEC);
}

static bool is_stand_in(const struct disk_result *device, const struct blockio_settings *settings)
{
	struct disk_devices found = {0};
	char number[DISK_NUMBER_SIZE];

	(void)snprintf(number, sizeof(number), "%u:%u", device->major, device->minor);
	disk_scan_put(settings->roots ? settings->roots : &DISK_ROOTS, &found, LEGS_LOG_PLACE,
		      number);
	return label_is_stand_in(found.list.ids[LEGS_LOG_PLACE]);
}

static int lock_range(int descriptor, short type, uint64_t first, uint64_t count)
{
	struct flock lock = {.l_type = type,
			     .l_whence = SEEK_SET,
			     .l_start = (off_t)(LOCKS_OFFSET + first),
			     .l_len = (off_t)count};

	while (fcntl(descriptor, F_OFD_SETLKW, &lock) < 0)
		if (errno != EINTR)
			return -errno;
	return 0;
}

/*
 * Each daemon locks the byte that stands for its start. The lock ends with the open file, and a request in io_uring keeps that
 * until it is complete.
 */
static int await_earlier_daemons(int descriptor, uint64_t started_ms)
{
	int error = lock_range(descriptor, F_WRLCK, 0, started_ms);

	if (!error)
		error = lock_range(descriptor, F_UNLCK, 0, started_ms);
	return error ? error : lock_range(descriptor, F_RDLCK, started_ms, 1);
}

/* A line of /proc/locks ends with the last byte of the lock. */
static bool is_earlier_lock(const char *line, uint64_t started_ms)
{
	const char *last = strrchr(line, ' ');
	uint64_t end = last ? strtoull(last, NULL, 10) : 0;

	return strstr(line, ": OFDLCK ") && strstr(line, " READ ") && end >= LOCKS_OFFSET &&
	       end < LOCKS_OFFSET + started_ms;
}

/* The devices themselves are not asked: which they are is unknown, and opening one may block. */
bool blockio_find_earlier_lock(uint64_t started_ms)
{
	FILE *locks = fopen("/proc/locks", "re");
	bool is_found = false;
	char line[256];

	if (!locks)
		return true;
	while (!is_found && fgets(line, sizeof(line), locks))
		is_found = is_earlier_lock(line, started_ms);
	is_found = is_found || ferror(locks);
	fclose(locks);
	return is_found;
}

int blockio_open(struct blockio_job *job, const struct blockio_settings *settings)
{
	int descriptor = job->is_log_area ? open_area(job, settings) : open_chosen(job, settings);
	int error;

	if (descriptor < 0)
		return descriptor;
	error = probe(descriptor, &job->result);
	if (job->is_log_area)
		job->result.size_bytes = job->file->area.size_bytes;
	else if (job->result.major)
		job->result.is_stand_in = is_stand_in(&job->result, settings);
	/* Several daemons on one machine may share a plain file. */
	if (!error && job->result.major)
		error = await_earlier_daemons(descriptor, settings->started_ms);
	if (error) {
		close(descriptor);
		return error;
	}
	return descriptor;
}
