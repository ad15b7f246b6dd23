/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/new_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/disklog.h"
#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_loop.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/sysfs.h"

#define TOKEN_MAGIC  0x6b742d64676f6c63ULL /* "clogd-tk" */
#define SECTOR_BYTES 512

#define READ_MS 5000

/* A command on this node, or a probe of clogd's, may have the disk open for a moment. */
#define BUSY_TRIES    10
#define BUSY_PAUSE_MS 100

/* --- the token --- */

void new_disk_token_encode(const struct new_disk_token *token, uint8_t block[NEW_DISK_BLOCK_BYTES])
{
	const uint64_t words[] = {TOKEN_MAGIC, token->value, token->purpose, token->written_s};

	memset(block, 0, NEW_DISK_BLOCK_BYTES);
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		bytes_store(block + i * sizeof(words[0]), words[i], sizeof(words[0]));
}

struct new_disk_token new_disk_token_decode(const uint8_t block[NEW_DISK_BLOCK_BYTES])
{
	uint8_t again[NEW_DISK_BLOCK_BYTES];
	struct new_disk_token token;
	struct bytes_reader reader;

	bytes_reader_init(&reader, block, NEW_DISK_BLOCK_BYTES);
	(void)bytes_get_u64(&reader);
	token.value = bytes_get_u64(&reader);
	token.purpose = bytes_get_u64(&reader);
	token.written_s = bytes_get_u64(&reader);
	new_disk_token_encode(&token, again);
	return memcmp(block, again, sizeof(again)) == 0 ? token : (struct new_disk_token){0};
}

/* --- sysfs --- */

static uint64_t read_number(const struct disk_roots *roots, const char *number, const char *name)
{
	char folder[PATH_MAX];
	char line[32];

	(void)snprintf(folder, sizeof(folder), "%s/%s", roots->sysfs, number);
	return *number && sysfs_read_line(folder, name, line, sizeof(line))
		       ? strtoull(line, NULL, 10)
		       : 0;
}

uint64_t new_disk_sectors(const struct disk_roots *roots, const char *number)
{
	return read_number(roots, number, "size");
}

/* How many devices a folder such as "holders" links to. `first` gets the number of one, or "". */
static size_t count_links(const struct disk_roots *roots, const char *number, const char *name,
			  char first[DISK_NUMBER_SIZE])
{
	char pattern[PATH_MAX];
	glob_t found = {0};
	size_t count;

	(void)snprintf(pattern, sizeof(pattern), "%s/%s/%s/*", roots->sysfs, number, name);
	(void)glob(pattern, GLOB_NOSORT, NULL, &found);
	count = found.gl_pathc;
	if (!count || !sysfs_read_line(found.gl_pathv[0], "dev", first, DISK_NUMBER_SIZE))
		*first = '\0';
	globfree(&found);
	return count;
}

void new_disk_topmost(const struct disk_roots *roots, char number[DISK_NUMBER_SIZE])
{
	char holder[DISK_NUMBER_SIZE];
	char slave[DISK_NUMBER_SIZE];

	while (count_links(roots, number, "holders", holder) == 1 &&
	       (disk_scan_is_path(roots, number) ||
		(count_links(roots, holder, "slaves", slave) == 1 &&
		 new_disk_sectors(roots, holder) == new_disk_sectors(roots, number))))
		memcpy(number, holder, sizeof(holder));
}

/* --- finding it --- */

struct search {
	const struct disk_roots *roots;
	uint64_t token;
	char (*candidates)[DISK_NUMBER_SIZE];
	size_t count;
	char found[DISK_NUMBER_SIZE];
};

static int find_token(const char *number, const void *token, void *result)
{
	uint8_t *block = disk_work_memory(NEW_DISK_BLOCK_BYTES);
	int descriptor = device_node_open_number(number, O_RDONLY | O_DIRECT | O_NONBLOCK);

	(void)result;
	if (descriptor < 0 ||
	    pread(descriptor, block, NEW_DISK_BLOCK_BYTES, 0) != NEW_DISK_BLOCK_BYTES)
		return -EIO;
	return new_disk_token_decode(block).value == *(const uint64_t *)token ? 0 : -ENODATA;
}

/* A mirror or array shows the token of its member too. The member must be the one that is found, so that it counts as in use. */
static void take_device(struct search *search, const char *number)
{
	char holder[DISK_NUMBER_SIZE];

	if (!*search->found || count_links(search->roots, number, "holders", holder))
		memcpy(search->found, number, sizeof(search->found));
}

static void add_candidate(struct search *search, const char *number)
{
	char topmost[DISK_NUMBER_SIZE];

	(void)snprintf(topmost, sizeof(topmost), "%.*s", DISK_NUMBER_SIZE - 1, number);
	new_disk_topmost(search->roots, topmost);
	if (!*number || read_number(search->roots, topmost, "dm/suspended"))
		return;
	search->candidates =
		memory_resize(search->candidates, (search->count + 1) * sizeof(topmost));
	memcpy(search->candidates[search->count++], topmost, sizeof(topmost));
}

static void read_candidates(struct search *search)
{
	const struct disk_work work = {find_token, sizeof(search->token), 0, READ_MS};
	struct disk_task *tasks = memory_new(search->count + 1, sizeof(*tasks));

	for (size_t i = 0; i < search->count; i++)
		tasks[i] = (struct disk_task){.disk = search->candidates[i],
					      .request = &search->token};
	disk_work_run(&work, tasks, search->count);
	for (size_t i = 0; i < search->count; i++)
		if (!tasks[i].error)
			take_device(search, tasks[i].disk);
	search->count = 0;
	free(tasks);
}

static void read_all_of_size(struct search *search, uint64_t sectors)
{
	DIR *devices = opendir(search->roots->sysfs);
	const struct dirent *entry;

	while (devices && (entry = readdir(devices)))
		if (new_disk_sectors(search->roots, entry->d_name) == sectors)
			add_candidate(search, entry->d_name);
	if (devices)
		(void)closedir(devices);
	read_candidates(search);
}

static void find_by_identity(const struct disk_roots *roots, const char *id,
			     char number[DISK_NUMBER_SIZE])
{
	struct disk_scan scan;

	*number = '\0';
	disk_scan_all(roots, &scan);
	for (size_t i = 0; i < scan.count; i++)
		if (strcmp(scan.ids[i], id) == 0)
			memcpy(number, scan.numbers[i], DISK_NUMBER_SIZE);
	disk_scan_free(&scan);
	new_disk_topmost(roots, number);
}

bool new_disk_find(const struct disk_roots *roots, const struct new_disk *disk,
		   char number[DISK_NUMBER_SIZE])
{
	struct search search = {.roots = roots, .token = disk->token};

	find_by_identity(roots, disk->id, number);
	if (!disk->token)
		return *number && disk_id_is_global(disk->id);
	add_candidate(&search, number);
	read_candidates(&search);
	if (!*search.found && disk->sectors)
		read_all_of_size(&search, disk->sectors);
	/* This node may see another size, if the disk was resized and not rescanned. */
	if (!*search.found && *disk->path == '/' && disk_scan_resolve(disk->path, number)) {
		add_candidate(&search, number);
		read_candidates(&search);
	}
	free(search.candidates);
	memcpy(number, search.found, sizeof(search.found));
	return *number;
}

/* --- checking it --- */

static bool fits_log(const char *name, uint64_t bytes, const struct disk_needs *needs, char *reason,
		     size_t size)
{
	uint64_t regions =
		(needs->size_sectors + needs->region_sectors - 1) / needs->region_sectors;
	uint64_t needed = disklog_size_bytes(regions, NEW_DISK_BLOCK_BYTES);

	if (bytes < needed)
		(void)snprintf(reason, size,
			       "%s has %" PRIu64 " bytes, and the log needs %" PRIu64
			       ": name a larger device",
			       name, bytes, needed);
	return bytes >= needed;
}

bool new_disk_fits(const char *name, uint64_t sectors, uint32_t sector_bytes,
		   const struct disk_needs *needs, char *reason, size_t size)
{
	struct label_header label = {0};

	if (needs->is_log)
		return fits_log(name, sectors * SECTOR_BYTES, needs, reason, size);
	if (needs->gets_label)
		label_lay_out(needs->size_sectors, (uint32_t)needs->region_sectors, &label);
	if (sectors < needs->size_sectors + label.data_offset_bytes / SECTOR_BYTES)
		(void)snprintf(reason, size,
			       "%s has %" PRIu64 " sectors, and the mirror %" PRIu64
			       "%s: name a disk that is at least as large",
			       name, sectors,
			       needs->size_sectors + label.data_offset_bytes / SECTOR_BYTES,
			       needs->gets_label ? " with its label" : "");
	else if (sector_bytes > needs->sector_bytes)
		(void)snprintf(
			reason, size,
			"%s has sectors of %" PRIu32 " bytes, and the mirror of %" PRIu32
			", which its users may rely on: name a disk with sectors of that size",
			name, sector_bytes, needs->sector_bytes);
	else
		return true;
	return false;
}

bool new_disk_is_free(const char *name, const char *number, char *reason, size_t size)
{
	int descriptor = device_node_open_number(number, O_RDONLY | O_EXCL);
	char loop[DISK_LOOP_NAME_SIZE];
	int is_read_only = 0;

	for (int i = 1; i < BUSY_TRIES && descriptor == -EBUSY; i++) {
		clock_pause_ms(BUSY_PAUSE_MS);
		descriptor = device_node_open_number(number, O_RDONLY | O_EXCL);
	}
	if (descriptor >= 0) {
		(void)ioctl(descriptor, BLKROGET, &is_read_only);
		close(descriptor);
	}
	if (descriptor == -EBUSY)
		(void)snprintf(reason, size,
			       "%s is in use: it is mounted, or belongs to another device", name);
	else if (descriptor < 0)
		(void)snprintf(reason, size, "%s: %s", name, strerror(-descriptor));
	else if (is_read_only)
		(void)snprintf(reason, size, "%s is read-only", name);
	else if (disk_loop_find(number, loop))
		(void)snprintf(reason, size,
			       "%s is in use by %s: detach that with 'losetup --detach'", name,
			       loop);
	else
		return true;
	return false;
}
