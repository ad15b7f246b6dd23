/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/replace_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/disklog.h"
#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/commands/block_device.h"
#include "daemons/clogctl/commands/replace_offers.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disk_content.h"

struct reason {
	char *text;
	size_t size;
};

__attribute__((format(printf, 3, 4))) static int refuse(const struct reason *reason, int error,
							const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(reason->text, reason->size, format, values);
	va_end(values);
	return error;
}

static bool lies_on(const struct table_device *device, uint64_t number)
{
	for (size_t i = 0; i < device->below_count; i++)
		if (device->below[i] == number)
			return true;
	return false;
}

/* `other`: MAJOR:MINOR, or the path of a log device that the kernel has lost. */
static bool shares(const struct table_device *device, const char *other)
{
	struct table_device used = {.path = other};
	struct stat status;
	unsigned major_number;
	unsigned minor_number;

	if (device_node_parse(other, &major_number, &minor_number))
		used.number = makedev(major_number, minor_number);
	else if (stat(other, &status) == 0)
		used.number = status.st_rdev;
	else
		return false;
	block_device_find_below("/sys", used.number, &used);
	return device->number == used.number || lies_on(device, used.number) ||
	       lies_on(&used, device->number);
}

/* The leg's own disk may get everything anew while it is not in use: check_use() tells. */
static int check_mirror(const struct table_device *device, const struct mirror_line *configured,
			size_t place, const struct reason *reason)
{
	const char *log = mirror_line_log_device(configured);

	for (size_t i = 0; i < configured->leg_count; i++)
		if (i != place && shares(device, configured->legs[i].device))
			return refuse(reason, -EBUSY,
				      "%s is leg %zu of this mirror, or on the same disk: name "
				      "another disk",
				      device->path, i + 1);
	for (size_t i = 0; i < configured->spare_count; i++)
		if (shares(device, configured->spares[i]))
			return refuse(reason, -EBUSY,
				      "%s is a spare of this mirror: clogd uses it by itself when "
				      "a leg has failed",
				      device->path);
	return log && shares(device, log)
		       ? refuse(reason, -EBUSY, "%s has the log of this mirror: name another disk",
				device->path)
		       : 0;
}

/* Its first blocks are also where the nodes meet. */
static int check_log_size(const struct table_device *device, uint64_t length_sectors,
			  uint64_t region_bytes, const struct reason *reason)
{
	uint64_t regions = (length_sectors * SECTOR_BYTES + region_bytes - 1) / region_bytes;
	uint64_t needed = disklog_size_bytes(regions, REPLACE_BLOCK_BYTES);

	if (needed < REPLACE_TOTAL_BYTES)
		needed = REPLACE_TOTAL_BYTES;
	return device->bytes >= needed
		       ? 0
		       : refuse(reason, -ENOSPC,
				"%s has %" PRIu64 " bytes, and the log needs %" PRIu64
				": name a larger device",
				device->path, device->bytes, needed);
}

static int check_leg_size(const struct table_device *device, uint64_t length_sectors,
			  uint32_t sector_bytes, const struct reason *reason)
{
	if (device->bytes / SECTOR_BYTES < length_sectors)
		return refuse(reason, -ENOSPC,
			      "%s has %" PRIu64 " sectors, and the mirror %" PRIu64
			      ": name a disk that is at least as large",
			      device->path, device->bytes / SECTOR_BYTES, length_sectors);
	if (device->block_bytes > sector_bytes)
		return refuse(
			reason, -EINVAL,
			"%s has sectors of %" PRIu32 " bytes, and the mirror of %" PRIu32
			", which its users may rely on: name a disk with sectors of that size",
			device->path, device->block_bytes, sector_bytes);
	return 0;
}

/* Nobody has a log device open as a mirror has its legs, and libblkid does not know it. */
static enum disk_log find_log(const struct disk_area *area, const struct mirror_line *configured)
{
	uint8_t block[SECTOR_BYTES];

	return pread(area->descriptor, block, sizeof(block), 0) == sizeof(block)
		       ? disk_content_log(block, configured->uuid, configured->devices_id)
		       : DISK_LOG_NONE;
}

static int check_content(const char *path, const struct disk_area *area,
			 const struct mirror_line *configured, const struct reason *reason)
{
	struct disk_signature signature;
	enum disk_log log;

	/* Another node may have written to it since this one has read it. */
	(void)ioctl(area->descriptor, BLKFLSBUF, 0);
	if (disk_content_signature(area, &signature) < 0)
		return refuse(reason, -EIO, "%s cannot be read", path);
	log = find_log(area, configured);
	if (log == DISK_LOG_OTHERS)
		return refuse(reason, -EEXIST,
			      "%s has the log of another mirror. If nobody needs that: "
			      "'" DISK_CONTENT_ERASE " %s'",
			      path, path);
	if ((log == DISK_LOG_OWN && !signature.type[0]) ||
	    disk_content_is_empty_except(area, replace_offers_is_offer))
		return 0;
	return refuse(reason, -EEXIST,
		      "%s is not empty: it has %s%s. If nobody needs that: '" DISK_CONTENT_ERASE
		      " %s'",
		      path, signature.type[0] ? "the signature of " : "data without a signature",
		      signature.type, path);
}

/* A file system that is mounted, a volume, another mirror; or one that is not, just now or on this node. */
static int check_use(const char *path, const struct mirror_line *configured,
		     const struct reason *reason)
{
	struct disk_area area = {.descriptor = open(path, O_RDWR | O_EXCL | O_CLOEXEC)};
	int error;

	if (area.descriptor < 0 && errno == EBUSY)
		return refuse(reason, -EBUSY,
			      "%s is in use: it is mounted, or belongs to another device", path);
	if (area.descriptor < 0)
		return refuse(reason, -errno, "%s: %s", path, strerror(errno));
	error = check_content(path, &area, configured, reason);
	close(area.descriptor);
	return error;
}

int replace_disk_open(const char *path, const struct mirror_line *configured, size_t place,
		      uint64_t length_sectors, uint64_t region_bytes, uint32_t sector_bytes,
		      struct replace_disk *disk, char *reason_text, size_t size)
{
	const struct reason reason = {reason_text, size};
	struct table_device device;
	int error = block_device_look_up(path, &device);

	if (error)
		return refuse(&reason, error, "%s: %s; name a disk that this node has", path,
			      error == -ENOTBLK ? "not a block device" : strerror(-error));
	error = check_mirror(&device, configured, place, &reason);
	if (!error && place == REPLACE_LOG_PLACE)
		error = check_log_size(&device, length_sectors, region_bytes, &reason);
	else if (!error)
		error = check_leg_size(&device, length_sectors, sector_bytes, &reason);
	if (!error)
		error = check_use(path, configured, &reason);
	if (error)
		return error;
	disk->path = path;
	(void)snprintf(disk->number, sizeof(disk->number), "%u:%u", major(device.number),
		       minor(device.number));
	disk->descriptor = open(path, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
	return disk->descriptor >= 0 ? 0 : refuse(&reason, -errno, "%s: %s", path, strerror(errno));
}
