/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "daemons/clogctl/redefine/redefine_label.h"
#include "daemons/clogctl/tables/block_device.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_content.h"
#include "daemons/shared/disks/new_disk.h"

/* The first bytes of the blocks in which the commands of earlier releases waited for each other. */
#define OFFER_MAGIC "gl-dgolc"
/* For how long after it has written its token a command may yet make the disk part of its mirror. */
#define CLAIM_S 60

uint64_t redefine_disk_purpose(const struct defined_mirror *mirror)
{
	return bytes_hash(BYTES_HASH_START, mirror->uuid, strlen(mirror->uuid));
}

/* --- the mirror's own disks --- */

static bool lies_on(const struct table_device *device, uint64_t number)
{
	for (size_t i = 0; i < device->below_count; i++)
		if (device->below[i] == number)
			return true;
	return false;
}

/* `other`: MAJOR:MINOR, or "". */
static bool shares(const struct table_device *device, const char *other)
{
	struct table_device used = {0};
	unsigned major_number;
	unsigned minor_number;

	if (!device_node_parse(other, &major_number, &minor_number))
		return false;
	used.number = makedev(major_number, minor_number);
	block_device_find_below("/sys", used.number, &used);
	return device->number == used.number || lies_on(device, used.number) ||
	       lies_on(&used, device->number);
}

/* A leg that leaves may come back as a new disk, if it is not in use. */
static bool check_mirror(const struct table_device *device, const struct defined_mirror *mirror,
			 struct redefine_plan *plan)
{
	const struct mirror_shape *shape = &mirror->shape;

	for (uint8_t place = 0; place < shape->count; place++) {
		if (!memchr(plan->redefinition.sources, place, DISK_PLACES) ||
		    !shares(device, mirror->disks.numbers[place]))
			continue;
		if (place < shape->count - shape->spares)
			return redefine_plan_refuse(plan,
						    "%s is leg %d of this mirror, or on the same "
						    "disk: name another disk",
						    device->path, place + 1);
		return redefine_plan_refuse(plan,
					    "%s is a spare of this mirror: clogd uses it by itself "
					    "when a leg has failed",
					    device->path);
	}
	return !shares(device, mirror->disks.numbers[LEGS_LOG_PLACE]) ||
	       redefine_plan_refuse(plan, "%s has the log of this mirror: name another disk",
				    device->path);
}

/* --- what is on it --- */

struct content {
	struct disk_area area;
	struct disk_signature signature;
	enum disk_log log; /* libblkid does not know it */
	struct new_disk_token token;
	enum disk_relation relation;
};

static bool read_content(const struct defined_mirror *mirror, struct content *content)
{
	uint8_t block[NEW_DISK_BLOCK_BYTES];

	/* Another node may have written to it since this one has read it. */
	(void)ioctl(content->area.descriptor, BLKFLSBUF, 0);
	if (pread(content->area.descriptor, block, sizeof(block), 0) != sizeof(block) ||
	    disk_content_signature(&content->area, &content->signature) < 0)
		return false;
	content->log = disk_content_log(block, mirror->uuid, mirror->shape.devices_id);
	content->token = new_disk_token_decode(block);
	return true;
}

static bool is_offer(const uint8_t *block)
{
	return memcmp(block, OFFER_MAGIC, strlen(OFFER_MAGIC)) == 0;
}

static bool is_claimed(const struct new_disk_token *token)
{
	return token->value && token->written_s + CLAIM_S > (uint64_t)time(NULL);
}

/* It was a leg before, and still has the UUID of the file system on the leg that will be copied to it. */
static bool has_mirrors_signature(const struct defined_mirror *mirror,
				  const struct redefine_plan *plan, const struct content *content)
{
	uint8_t first = plan->redefinition.sources[0];
	struct disk_area leg = {.descriptor = -1};
	unsigned major_number;
	unsigned minor_number;
	bool is_same;

	if (first != DISK_IS_NEW &&
	    device_node_parse(mirror->disks.numbers[first], &major_number, &minor_number))
		leg.descriptor = device_node_open(PROCESS_RUN_DIR, major_number, minor_number,
						  O_RDONLY | O_CLOEXEC);
	if (leg.descriptor < 0)
		return false;
	is_same = disk_content_same_identity(&content->area, &leg);
	close(leg.descriptor);
	return is_same;
}

static bool may_overwrite(const struct defined_mirror *mirror, const struct redefine_plan *plan,
			  const struct content *content, enum redefine_overwrite overwrite)
{
	if (overwrite == OVERWRITE_ANYTHING || content->relation == RELATION_STRAY)
		return true;
	if (content->log == DISK_LOG_OTHERS)
		return false;
	if (*content->signature.type)
		return overwrite == OVERWRITE_UNKNOWN_DATA &&
		       has_mirrors_signature(mirror, plan, content);
	/* The command on another node has checked it, and its token may hide that the rest is a former log. */
	if (is_claimed(&content->token) && content->token.purpose == redefine_disk_purpose(mirror))
		return true;
	return overwrite == OVERWRITE_UNKNOWN_DATA || content->log == DISK_LOG_OWN ||
	       disk_content_is_empty_except(&content->area, is_offer);
}

static bool judge_content(const struct defined_mirror *mirror, struct redefine_plan *plan,
			  uint8_t place, const struct content *content,
			  enum redefine_overwrite overwrite)
{
	const struct mirror_shape *shape = &plan->redefinition.shape;
	const char *path = plan->paths[place];
	const char *type = content->signature.type;
	bool is_spare = place >= shape->count - shape->spares && place != LEGS_LOG_PLACE;

	/* Mirrors may share a spare. */
	if (!is_spare && is_claimed(&content->token) &&
	    content->token.purpose != redefine_disk_purpose(mirror))
		return redefine_plan_refuse(plan,
					    "%s was just named for another mirror: name another "
					    "disk, or try again in a minute",
					    path);
	if (content->relation == RELATION_LATER && overwrite != OVERWRITE_ANYTHING)
		return redefine_plan_refuse(
			plan,
			"%s joined this mirror without this node's knowledge, and "
			"may have its newest data: see 'clogctl examine'. If "
			"nobody needs that, use --force",
			path);
	if (may_overwrite(mirror, plan, content, overwrite))
		return true;
	if (content->log == DISK_LOG_OTHERS)
		return redefine_plan_refuse(plan,
					    "%s has the log of another mirror. If nobody needs "
					    "that: '" DISK_CONTENT_ERASE " %s', or use --force",
					    path, path);
	return redefine_plan_refuse(
		plan,
		"%s is not empty: it has %s%s. If nobody needs that: '" DISK_CONTENT_ERASE
		" %s', or use --force",
		path, *type ? "the signature of " : "data without a signature", type, path);
}

static bool check_content(const struct defined_mirror *mirror, struct redefine_plan *plan,
			  uint8_t place, enum redefine_overwrite overwrite)
{
	const char *path = plan->paths[place];
	struct content content = {.area.descriptor = open(path, O_RDONLY | O_CLOEXEC)};
	struct label label;
	bool is_well;

	if (content.area.descriptor < 0)
		return redefine_plan_refuse(plan, "%s: %s", path, strerror(errno));
	content.relation = redefine_label_relation(mirror, path, &label);
	is_well = read_content(mirror, &content)
			  ? judge_content(mirror, plan, place, &content, overwrite)
			  : redefine_plan_refuse(plan, "%s cannot be read", path);
	close(content.area.descriptor);
	return is_well;
}

bool redefine_disk_check(const struct defined_mirror *mirror, struct redefine_plan *plan,
			 uint8_t place, enum redefine_overwrite overwrite)
{
	const struct disk_needs needs = {
		.is_log = place == LEGS_LOG_PLACE,
		.gets_label = mirror->has_labels,
		.size_sectors = plan->redefinition.shape.size_sectors,
		.region_sectors = mirror_line_region_size(&mirror->line),
		.sector_bytes = mirror->shape.sector_bytes,
	};
	const char *path = plan->paths[place];
	char number[DISK_NUMBER_SIZE];
	struct table_device device;
	int error = block_device_look_up(path, &device);

	if (error)
		return redefine_plan_refuse(plan, "%s: %s; name a disk that this node has", path,
					    error == -ENOTBLK ? "not a block device"
							      : strerror(-error));
	(void)snprintf(number, sizeof(number), "%u:%u", major(device.number), minor(device.number));
	return check_mirror(&device, mirror, plan) &&
	       new_disk_fits(path, device.bytes / SECTOR_BYTES, device.block_bytes, &needs,
			     plan->reason, sizeof(plan->reason)) &&
	       new_disk_is_free(path, number, plan->reason, sizeof(plan->reason)) &&
	       check_content(mirror, plan, place, overwrite);
}
