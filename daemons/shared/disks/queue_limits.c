/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/queue_limits.h"

#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/dm/dm_table.h"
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

static unsigned features_of(const char *device)
{
	char discard_bytes[VALUE_SIZE];

	read_limit(device, "discard_max_bytes", discard_bytes);
	return (queue_limits_has_cache(device) ? FEATURE_FLUSH : 0) |
	       (strcmp(discard_bytes, "0") != 0 ? FEATURE_DISCARD : 0);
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
	unsigned features;

	/* It is below a target that takes discards by itself. */
	if (block_tree_name_ends_with(device, LEGS_READ_SUFFIX DM_ZERO_SUFFIX))
		return true;
	features = features_of(device);
	offer->digest += bytes_hash(BYTES_HASH_START + features, device, strlen(device));
	offer->of_any |= features;
	offer->of_all = offer->count++ ? offer->of_all & features : features;
	if (block_tree_name_ends_with(device, LEGS_WRITE_SUFFIX))
		(void)snprintf(offer->write_device, sizeof(offer->write_device), "%s", device);
	return true;
}

static unsigned features_offered(const struct offer *offer)
{
	return (offer->of_any & FEATURE_FLUSH) | (offer->of_all & FEATURE_DISCARD);
}

bool queue_limits_lag_behind(const char *device, char (*legs)[DISK_NUMBER_SIZE], size_t count)
{
	struct offer offer = {0};

	for (size_t i = 0; i < count; i++)
		(void)add_to_offer(&offer, legs[i]);
	return features_offered(&offer) & ~features_of(device);
}

/* --- the top device of a split mirror --- */

static uint64_t digest_limits(const char *device)
{
	static const char *const limits[] = {
		"physical_block_size", "minimum_io_size", "optimal_io_size",  "max_sectors_kb",
		"max_hw_sectors_kb",   "max_segments",    "max_segment_size", "discard_max_bytes",
		"discard_granularity", "stable_writes",   "rotational",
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
 * The device that stands in for a missing leg would take discards away from all that is stacked on the mirror meanwhile. And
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
	struct queue_verdict verdict;
	struct offer offer = {0};
	unsigned wanted;
	unsigned missing;

	block_tree_slaves(device, &offer, add_to_offer);
	wanted = features_offered(&offer);
	if (offer.count && block_tree_name_ends_with(device, LEGS_READ_SUFFIX))
		wanted |= FEATURE_FLUSH;
	missing = wanted & ~features_of(device);
	verdict = (struct queue_verdict){.lacks_flush = missing & FEATURE_FLUSH,
					 .is_outdated = missing,
					 .is_split_top = *offer.write_device,
					 .wanted = offer.digest};
	if (!verdict.is_split_top)
		return verdict;
	verdict.is_outdated = verdict.lacks_flush;
	if (should_follow(device, offer.write_device)) {
		uint64_t limits = digest_limits(offer.write_device);

		verdict.is_outdated |= limits != digest_limits(device);
		verdict.wanted ^= limits;
	}
	return verdict;
}
