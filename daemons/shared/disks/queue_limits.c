/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/queue_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/legs_plan.h"

#define VALUE_SIZE 32

enum feature {
	FEATURE_FLUSH = 1,   /* a device has it if any below it has */
	FEATURE_DISCARD = 2, /* if all below it have */
};

/* "" if the kernel does not tell. A partition has the queue of its disk. */
static void read_limit(const char *device, const char *limit, char value[VALUE_SIZE])
{
	char path[64];

	(void)snprintf(path, sizeof(path), "../queue/%s", limit);
	if (!block_tree_read(device, path + strlen("../"), value, VALUE_SIZE) &&
	    !block_tree_read(device, path, value, VALUE_SIZE))
		*value = '\0';
}

bool queue_limits_has_cache(const char *device)
{
	char value[VALUE_SIZE];

	read_limit(device, "write_cache", value);
	return strcmp(value, "write through") != 0;
}

bool queue_limits_takes_discards(const char *device)
{
	char value[VALUE_SIZE];

	read_limit(device, "discard_max_bytes", value);
	return strcmp(value, "0") != 0;
}

int queue_limits_refuse_discards(const char *device)
{
	char path[sizeof(LEG_DISK_SYSFS) + DISK_NUMBER_SIZE + VALUE_SIZE];
	int descriptor;
	int error;

	(void)snprintf(path, sizeof(path), LEG_DISK_SYSFS "/%s/queue/discard_max_bytes", device);
	descriptor = open(path, O_WRONLY | O_CLOEXEC);
	if (descriptor < 0)
		return errno == ENOENT ? -ENXIO : -errno;
	error = write(descriptor, "0", 1) < 0 ? -errno : 0;
	close(descriptor);
	return error;
}

static unsigned features_of(const char *device)
{
	return (queue_limits_has_cache(device) ? FEATURE_FLUSH : 0) |
	       (queue_limits_takes_discards(device) ? FEATURE_DISCARD : 0);
}

/* What the devices below one offer together. */
struct offer {
	size_t count;
	unsigned of_any, of_all;
	uint64_t digest;                     /* of what each has, in any order */
	char write_device[DISK_NUMBER_SIZE]; /* if that of a split mirror is among them */
};

static bool add_to_offer(void *context, const char *device)
{
	struct offer *offer = context;
	unsigned features = features_of(device);

	offer->digest += bytes_hash(BYTES_HASH_START + features, device, strlen(device));
	offer->of_any |= features;
	offer->of_all = offer->count++ ? offer->of_all & features : features;
	if (block_tree_name_ends_with(device, LEGS_WRITE_SUFFIX))
		(void)snprintf(offer->write_device, sizeof(offer->write_device), "%s", device);
	return true;
}

bool queue_limits_lag_behind(const char *device, char (*legs)[DISK_NUMBER_SIZE], size_t count)
{
	struct offer offer = {0};

	for (size_t i = 0; i < count; i++)
		(void)add_to_offer(&offer, legs[i]);
	return offer.of_any & FEATURE_FLUSH && !queue_limits_has_cache(device);
}

/* --- the top device of a split mirror --- */

static uint64_t digest_limits(const char *device)
{
	static const char *const limits[] = {
		"physical_block_size", "minimum_io_size",   "optimal_io_size",
		"max_sectors_kb",      "max_hw_sectors_kb", "max_segments",
		"max_segment_size",    "stable_writes",     "rotational",
	};
	uint64_t digest = BYTES_HASH_START;

	for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
		char value[VALUE_SIZE];

		read_limit(device, limits[i], value);
		digest = bytes_hash(digest, value, strlen(value) + 1);
	}
	return digest;
}

static bool note_stand_in(void *context, const char *device)
{
	*(bool *)context |= block_tree_name_ends_with(device, LEGS_NOTHING);
	return true;
}

/*
 * The limits of the device that stands in for a missing leg say nothing about the disks, and hold only for a while. And
 * programs that have the mirror open rely on its logical sector size, which new legs may have lowered.
 */
static bool should_follow(const char *top, const char *write_device)
{
	char sector_bytes[2][VALUE_SIZE];
	bool has_stand_in = false;

	block_tree_slaves(write_device, &has_stand_in, note_stand_in);
	read_limit(top, "logical_block_size", sector_bytes[0]);
	read_limit(write_device, "logical_block_size", sector_bytes[1]);
	return !has_stand_in && strcmp(sector_bytes[0], sector_bytes[1]) == 0;
}

struct queue_verdict queue_limits_judge(const char *device)
{
	const unsigned own = features_of(device);
	const bool takes_discards = own & FEATURE_DISCARD;
	struct queue_verdict verdict;
	struct offer offer = {0};
	bool is_read_device;
	bool lacks_flush;

	block_tree_slaves(device, &offer, add_to_offer);
	is_read_device = offer.count && block_tree_name_ends_with(device, LEGS_READ_SUFFIX);
	lacks_flush = (is_read_device || offer.of_any & FEATURE_FLUSH) && !(own & FEATURE_FLUSH);
	verdict = (struct queue_verdict){.lacks_flush = lacks_flush,
					 .is_outdated =
						 lacks_flush || (is_read_device && takes_discards),
					 .may_discard_on_legs = takes_discards && offer.count > 1,
					 .is_split_top = *offer.write_device,
					 .wanted = offer.digest + takes_discards};
	if (!verdict.is_split_top)
		return verdict;
	verdict.is_outdated |= takes_discards && !(offer.of_all & FEATURE_DISCARD);
	if (should_follow(device, offer.write_device)) {
		uint64_t limits = digest_limits(offer.write_device);

		verdict.is_outdated |= limits != digest_limits(device);
		verdict.wanted ^= limits;
	}
	return verdict;
}
