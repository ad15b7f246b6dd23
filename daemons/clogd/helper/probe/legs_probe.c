/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/legs_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/types.h>
#include <unistd.h>

#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_content.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/disks/leg_disk.h"

#define BLOCK_BYTES DISK_CONTENT_BLOCK_BYTES
#define PATIENCE_MS 2000
#define EXAMINE_MS  3000

#define NEARBY_BLOCKS 256 /* bad sectors tend to come in runs */

/* The probe of another mirror may have the same spare open for an instant. */
#define BUSY_TRIES    3
#define BUSY_PAUSE_MS 50

static bool can_read_block(int descriptor, uint64_t offset_sectors, uint64_t block)
{
	static _Alignas(BLOCK_BYTES) uint8_t buffer[BLOCK_BYTES];

	return pread(descriptor, buffer, BLOCK_BYTES,
		     (off_t)(offset_sectors * 512 + block * BLOCK_BYTES)) == BLOCK_BYTES;
}

/*
 * First, middle and last block: a path that is dead fails at each, a table that lost a part of a disk at one. A bad sector
 * may happen to be in such a place, so another block nearby stands in for one that fails.
 */
bool legs_probe_can_read(int descriptor, uint64_t offset_sectors, uint64_t length_sectors)
{
	uint64_t blocks = length_sectors * 512 / BLOCK_BYTES;
	uint64_t last = blocks ? blocks - 1 : 0;
	uint64_t step = blocks / 8 < NEARBY_BLOCKS ? blocks / 8 : NEARBY_BLOCKS;
	const uint64_t places[][2] = {
		{0, step}, {blocks / 2, blocks / 2 + step}, {last, last - step}};

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++)
		if (!can_read_block(descriptor, offset_sectors, places[i][0]) &&
		    !can_read_block(descriptor, offset_sectors, places[i][1]))
			return false;
	return true;
}

/* As far as that shows without a write. */
static bool seems_writable(int descriptor)
{
	int is_read_only = 0;

	(void)ioctl(descriptor, BLKROGET, &is_read_only);
	return !is_read_only && fsync(descriptor) == 0;
}

static bool works(const struct legs_probe *probe)
{
	int descriptor = device_node_open_number(probe->device, O_RDONLY | O_DIRECT);
	bool is_well;

	if (descriptor < 0)
		return false;
	is_well = legs_probe_can_read(descriptor, probe->offset_sectors, probe->length_sectors) &&
		  (!probe->is_unused || seems_writable(descriptor));
	close(descriptor);
	return is_well;
}

/* Other nodes may have written to it since this one has read it. */
static int open_uncached(const char *device)
{
	int descriptor = device_node_open_number(device, O_RDONLY);

	if (descriptor >= 0) {
		(void)ioctl(descriptor, BLKFLSBUF, 0);
		(void)posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM);
	}
	return descriptor;
}

/* It is mounted on this node, or part of another device. */
static bool is_busy(const struct legs_probe *probe)
{
	if (probe->is_held)
		return false;
	for (int i = 0; i < BUSY_TRIES; i++) {
		int descriptor = device_node_open_number(probe->device, O_RDONLY | O_EXCL);

		if (descriptor >= 0)
			close(descriptor);
		if (descriptor != -EBUSY)
			return false;
		clock_pause_ms(BUSY_PAUSE_MS);
	}
	return true;
}

static bool has_mirrors_identity(const struct legs_probe *probe, const struct disk_area *area)
{
	struct disk_area leg = {open_uncached(probe->leg_in_use), probe->leg_offset_sectors,
				probe->length_sectors};
	bool is_same;

	if (leg.descriptor < 0)
		return false;
	is_same = disk_content_same_identity(area, &leg);
	close(leg.descriptor);
	return is_same;
}

/*
 * The disk was in use here and has not been written to since, or it has the UUID of the mirror's file system. The UUID is
 * not enough for a spare: a clone of the mirror may have taken it.
 */
static bool has_mirrors_data(const struct legs_probe *probe, const struct disk_area *area,
			     uint64_t *digest)
{
	struct disk_signature signature;
	bool has_identity;

	if (disk_content_signature(area, &signature) < 0)
		return false;
	has_identity = signature.type[0] && has_mirrors_identity(probe, area);
	if (probe->digest == LEG_DISK_NOT_READ && (has_identity || !signature.type[0])) {
		uint64_t first = disk_content_digest(area);

		*digest = first ? first : probe->digest;
		return first != 0;
	}
	return (has_identity && !probe->is_spare) ||
	       (probe->digest && probe->digest == disk_content_digest(area));
}

static enum disk_obstacle examine_leg(const struct legs_probe *probe, int descriptor,
				      struct legs_finding *finding)
{
	struct disk_area area = {descriptor, probe->offset_sectors, probe->length_sectors};
	/* All mirrors that share a spare must read the same samples of it, whatever their size. */
	bool is_empty = disk_content_is_empty(
		probe->is_spare ? &(struct disk_area){descriptor, 0, 0} : &area);

	/* An error is no proof of data. */
	finding->has_data = probe->is_spare && !is_empty && works(probe);
	if (!probe->is_unused)
		return OBSTACLE_UNEXAMINED;
	if (is_busy(probe))
		return OBSTACLE_BUSY;
	if (is_empty)
		finding->digest = 0;
	return is_empty || has_mirrors_data(probe, &area, &finding->digest) ? OBSTACLE_NONE
									    : OBSTACLE_DATA;
}

/* A table that is loaded to use it again may hold a device that has this mirror's log. */
static enum disk_obstacle examine_log(const struct legs_probe *probe, int descriptor)
{
	uint8_t header[BLOCK_BYTES];

	if (pread(descriptor, header, sizeof(header), 0) != sizeof(header))
		return OBSTACLE_UNEXAMINED;
	if (disk_content_log(header, probe->log_of, probe->devices_id) == DISK_LOG_OWN)
		return OBSTACLE_NONE;
	if (is_busy(probe))
		return OBSTACLE_BUSY;
	return disk_content_is_empty(&(struct disk_area){descriptor, 0, 0}) ? OBSTACLE_NONE
									    : OBSTACLE_DATA;
}

static struct legs_finding first_finding(const struct legs_probe *probe, bool is_well)
{
	return (struct legs_finding){
		.works = is_well, .obstacle = OBSTACLE_UNEXAMINED, .digest = probe->digest};
}

static int run_test(const char *device, const void *probe, void *finding)
{
	(void)device;
	*(struct legs_finding *)finding = first_finding(probe, works(probe));
	return 0;
}

static int run_examination(const char *device, const void *request, void *result)
{
	const struct legs_probe *probe = request;
	struct legs_finding *finding = result;
	int descriptor;

	*finding = first_finding(probe, true);
	if (probe->has_label) {
		if (probe->is_unused && is_busy(probe))
			finding->obstacle = OBSTACLE_BUSY;
		return 0;
	}
	descriptor = open_uncached(device);
	if (descriptor < 0)
		return descriptor;
	finding->obstacle = *probe->log_of ? examine_log(probe, descriptor)
					   : examine_leg(probe, descriptor, finding);
	return 0;
}

/* Runs the probes whose bits are set. A finding stays as it is if its task fails. Returns the bits of those that were too late. */
static unsigned int run_all(const struct disk_work *work, const struct legs_probe *probes,
			    unsigned int chosen, struct legs_finding *findings)
{
	struct legs_finding results[DISK_PLACES];
	struct disk_task tasks[DISK_PLACES];
	unsigned int late = 0;
	size_t count = 0;

	for (size_t i = 0; i < DISK_PLACES; i++)
		if (chosen & (1U << i))
			tasks[count++] = (struct disk_task){.disk = probes[i].device,
							    .request = &probes[i],
							    .result = &results[i]};
	disk_work_run(work, tasks, count);
	for (const struct disk_task *task = tasks; task < tasks + count; task++) {
		ptrdiff_t i = (const struct legs_probe *)task->request - probes;

		if (!task->error)
			findings[i] = results[i];
		else if (task->error == -ETIMEDOUT)
			late |= 1U << i;
	}
	return late;
}

void legs_probe_all(const struct legs_probe *probes, size_t count, struct legs_finding *findings)
{
	static const struct disk_work test = {run_test, sizeof(*probes), sizeof(*findings),
					      PATIENCE_MS};
	static const struct disk_work examination = {run_examination, sizeof(*probes),
						     sizeof(*findings), EXAMINE_MS};
	unsigned int to_test = 0;
	unsigned int to_examine = 0;
	unsigned int late;
	bool writes_wait = false;

	for (size_t i = 0; i < count; i++) {
		findings[i] = first_finding(&probes[i], probes[i].is_skipped);
		if (!probes[i].is_skipped && !probes[i].is_known_to_hang)
			to_test |= 1U << i;
	}
	late = run_all(&test, probes, to_test, findings);
	for (size_t i = 0; i < count; i++) {
		findings[i].is_silent = probes[i].is_known_to_hang || (late & (1U << i));
		writes_wait = writes_wait || (!findings[i].works && !probes[i].is_unused);
		if (findings[i].works && (probes[i].is_unused || probes[i].is_spare))
			to_examine |= to_test & (1U << i);
	}
	if (!writes_wait)
		(void)run_all(&examination, probes, to_examine, findings);
}
