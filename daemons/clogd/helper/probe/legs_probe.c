/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/legs_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/types.h>
#include <unistd.h>

#include "daemons/clogd/helper/probe/probe_limit.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_content.h"
#include "daemons/shared/disks/leg_disk.h"

#define BLOCK_BYTES DISK_CONTENT_BLOCK_BYTES
#define PATIENCE_MS 2000
#define EXAMINE_MS  5000
#define END_MS      500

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

static bool works(const struct legs_probe *probe, const char *directory)
{
	int descriptor = device_node_open_to_read(probe->device, directory, O_DIRECT);
	bool is_well;

	if (descriptor < 0)
		return false;
	is_well = legs_probe_can_read(descriptor, probe->offset_sectors, probe->length_sectors) &&
		  (!probe->is_unused || seems_writable(descriptor));
	close(descriptor);
	return is_well;
}

/* Other nodes may have written to it since this one has read it. */
static int open_uncached(const char *device, const char *directory)
{
	int descriptor = device_node_open_to_read(device, directory, 0);

	if (descriptor >= 0) {
		(void)ioctl(descriptor, BLKFLSBUF, 0);
		(void)posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM);
	}
	return descriptor;
}

/* It is mounted on this node, or part of another device. */
static bool is_busy(const struct legs_probe *probe, const char *directory)
{
	for (int i = 0; i < BUSY_TRIES; i++) {
		int descriptor = device_node_open_to_read(probe->device, directory, O_EXCL);

		if (descriptor >= 0)
			close(descriptor);
		if (descriptor != -EBUSY)
			return false;
		clock_pause_ms(BUSY_PAUSE_MS);
	}
	return true;
}

static bool has_mirrors_identity(const struct legs_probe *probe, const struct disk_area *area,
				 const char *directory)
{
	struct disk_area leg = {open_uncached(probe->leg_in_use, directory),
				probe->leg_offset_sectors, probe->length_sectors};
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
			     const char *directory, uint64_t *digest)
{
	struct disk_signature signature;
	bool has_identity;

	if (disk_content_signature(area, &signature) < 0)
		return false;
	has_identity = signature.type[0] && has_mirrors_identity(probe, area, directory);
	if (probe->digest == LEG_DISK_NOT_READ && (has_identity || !signature.type[0])) {
		uint64_t first = disk_content_digest(area);

		*digest = first ? first : probe->digest;
		return first != 0;
	}
	return (has_identity && !probe->is_spare) ||
	       (probe->digest && probe->digest == disk_content_digest(area));
}

static enum disk_obstacle examine_leg(const struct legs_probe *probe, int descriptor,
				      const char *directory, struct legs_finding *finding)
{
	struct disk_area area = {descriptor, probe->offset_sectors, probe->length_sectors};
	/* All mirrors that share a spare must read the same samples of it, whatever their size. */
	bool is_empty = disk_content_is_empty(
		probe->is_spare ? &(struct disk_area){descriptor, 0, 0} : &area);

	/* An error is no proof of data. */
	finding->has_data = probe->is_spare && !is_empty && works(probe, directory);
	if (!probe->is_unused)
		return OBSTACLE_UNEXAMINED;
	if (is_busy(probe, directory))
		return OBSTACLE_BUSY;
	if (is_empty)
		finding->digest = 0;
	return is_empty || has_mirrors_data(probe, &area, directory, &finding->digest)
		       ? OBSTACLE_NONE
		       : OBSTACLE_DATA;
}

/* A table that is loaded to use it again may hold a device that has this mirror's log. */
static enum disk_obstacle examine_log(const struct legs_probe *probe, int descriptor,
				      const char *directory)
{
	uint8_t header[BLOCK_BYTES];

	if (pread(descriptor, header, sizeof(header), 0) != sizeof(header))
		return OBSTACLE_UNEXAMINED;
	if (disk_content_log(header, probe->log_of, probe->devices_id) == DISK_LOG_OWN)
		return OBSTACLE_NONE;
	if (is_busy(probe, directory))
		return OBSTACLE_BUSY;
	return disk_content_is_empty(&(struct disk_area){descriptor, 0, 0}) ? OBSTACLE_NONE
									    : OBSTACLE_DATA;
}

static void examine(const struct legs_probe *probe, const char *directory,
		    struct legs_finding *finding)
{
	int descriptor = open_uncached(probe->device, directory);

	if (descriptor < 0)
		return;
	finding->obstacle = probe->log_of ? examine_log(probe, descriptor, directory)
					  : examine_leg(probe, descriptor, directory, finding);
	close(descriptor);
}

static struct legs_finding first_finding(const struct legs_probe *probe, bool is_well)
{
	return (struct legs_finding){
		.works = is_well, .obstacle = OBSTACLE_UNEXAMINED, .digest = probe->digest};
}

/* Reports twice: whether the disk works, and later what is on it. */
static void probe_one(const struct legs_probe *probe, const char *directory, int output)
{
	struct legs_finding finding;

	probe_limit_enter(probe->device);
	finding = first_finding(probe, works(probe, directory));
	(void)!write(output, &finding, sizeof(finding));
	if (finding.works && (probe->is_unused || probe->is_spare))
		examine(probe, directory, &finding);
	(void)!write(output, &finding, sizeof(finding));
}

struct child {
	pid_t pid; /* 0: there is none */
	int input;
};

static struct child start(const struct legs_probe *probe, const char *directory)
{
	int ends[2];
	pid_t pid;

	if (!probe->device || probe->is_known_to_hang || pipe2(ends, O_CLOEXEC))
		return (struct child){0};
	pid = fork();
	if (pid == 0) {
		/* Whoever reads what this program prints must not wait for a disk. */
		close(STDIN_FILENO);
		close(STDOUT_FILENO);
		close(STDERR_FILENO);
		close(ends[0]);
		probe_one(probe, directory, ends[1]);
		_exit(0);
	}
	close(ends[1]);
	if (pid > 0)
		return (struct child){pid, ends[0]};
	close(ends[0]);
	return (struct child){0};
}

static int left_ms(uint64_t until_ms)
{
	uint64_t now_ms = clock_now_ms();

	return now_ms < until_ms ? (int)(until_ms - now_ms) : 0;
}

/* The finding stays as it is if no report comes in time. */
static void await(const struct child *child, int ms, struct legs_finding *finding)
{
	struct pollfd waits = {.fd = child->input, .events = POLLIN};

	if (child->pid && poll(&waits, 1, ms) == 1)
		(void)!read(child->input, finding, sizeof(*finding));
}

/* The pipe is closed when the child ends, as is its disk. Nobody waits for a disk that does not answer. */
static void end(const struct child *child, bool disk_works)
{
	struct pollfd closed = {.fd = child->input};

	(void)kill(child->pid, SIGKILL);
	if (disk_works)
		(void)poll(&closed, 1, END_MS);
	close(child->input);
}

void legs_probe_all(const struct legs_probe *probes, size_t count, const char *directory,
		    struct legs_finding *findings)
{
	struct child children[DISK_PLACES];
	uint64_t begun_ms = clock_now_ms();
	bool writes_wait = false;

	for (size_t i = 0; i < count; i++) {
		findings[i] = first_finding(&probes[i], !probes[i].device);
		children[i] = start(&probes[i], directory);
		findings[i].is_silent = children[i].pid || probes[i].is_known_to_hang;
	}
	for (size_t i = 0; i < count; i++) {
		await(&children[i], left_ms(begun_ms + PATIENCE_MS), &findings[i]);
		writes_wait = writes_wait || (!findings[i].works && !probes[i].is_unused);
	}
	for (size_t i = 0; i < count; i++) {
		if (!children[i].pid)
			continue;
		if (findings[i].works)
			await(&children[i], writes_wait ? 0 : left_ms(begun_ms + EXAMINE_MS),
			      &findings[i]);
		end(&children[i], findings[i].works);
		if (findings[i].is_silent)
			probe_limit_abandon(probes[i].device);
	}
}
