/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/tables/table_doubts.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/disklog.h"
#include "daemons/clogctl/print/text.h"

#define CAUSE_SIZE 1024

struct review {
	const struct table_request *request;
	const struct table_survey *survey;
	const struct table_disk *legs; /* the first one is copied to the others */
	const struct table_disk *legs_end;
	const struct table_disk *log; /* NULL: it is kept in memory */
	void *context;
	void (*take)(void *context, const struct table_doubt *doubt);
};

/* `advice`: NULL for a warning. */
static void __attribute__((format(printf, 3, 4)))
doubt(const struct review *review, const char *advice, const char *format, ...)
{
	char cause[CAUSE_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(cause, sizeof(cause), format, values);
	va_end(values);
	review->take(review->context, &(struct table_doubt){cause, advice});
}

static const char *unless(bool is_excused, const char *advice)
{
	return is_excused ? NULL : advice;
}

/* --- what is on a disk --- */

/* `owner`: disklog_owner(), or 0 if the log does not say. */
static bool has_log(const struct table_disk *disk, uint32_t *owner)
{
	struct disklog_header header;

	disklog_header_decode(disk->probe.first_sector, &header);
	*owner = header.owner;
	return disklog_header_kind(&header) != DISKLOG_NEW;
}

static bool has_any_log(const struct table_disk *disk)
{
	uint32_t owner;

	return has_log(disk, &owner);
}

static bool has_others_log(const struct review *review, const struct table_disk *disk)
{
	uint32_t owner;

	return has_log(disk, &owner) && owner && owner != disklog_owner(review->request->uuid);
}

static bool has_signature(const struct table_disk *disk)
{
	return *disk->probe.signature.type != '\0';
}

static bool is_blank(const struct table_disk *disk)
{
	return disk->probe.is_blank && !has_signature(disk);
}

/* One is a copy of the other, or was: they begin with the same data, or have the same UUID. */
static bool are_copies(const struct table_disk *one, const struct table_disk *other)
{
	const struct disk_probe *first = &one->probe;
	const struct disk_probe *second = &other->probe;

	if (first->error || second->error)
		return false;
	return (!first->is_blank && first->digest == second->digest) ||
	       (*first->signature.uuid &&
		strcmp(first->signature.uuid, second->signature.uuid) == 0 &&
		strcmp(first->signature.type, second->signature.type) == 0);
}

static bool all_legs_are_copies(const struct review *review)
{
	for (const struct table_disk *leg = review->legs + 1; leg < review->legs_end; leg++)
		if (!are_copies(review->legs, leg))
			return false;
	return true;
}

/* The mirror has had this disk before. While it is live with all its legs, it holds every one that it has. */
static bool is_known(const struct review *review, const struct table_disk *disk)
{
	const struct table_survey *survey = review->survey;

	return disk->in_mirror || (survey->exists && (!survey->is_live || survey->legs_changed ||
						      disk->role == TABLE_SPARE));
}

static bool all_legs_are_known(const struct review *review)
{
	for (const struct table_disk *leg = review->legs; leg < review->legs_end; leg++)
		if (!is_known(review, leg))
			return false;
	return true;
}

/* --- words --- */

struct words {
	char text[CAUSE_SIZE / 4];
};

/* "leg /dev/sdb" */
static struct words name_of(const struct table_disk *disk)
{
	static const char *const roles[] = {
		[TABLE_LEG] = "leg", [TABLE_SPARE] = "spare", [TABLE_LOG] = "log device"};
	struct words words;

	(void)snprintf(words.text, sizeof(words.text), "%s %s", roles[disk->role],
		       disk->device->path);
	return words;
}

static struct words content_of(const struct table_disk *disk)
{
	static const struct {
		const char *type;
		const char *text;
	} kinds[] = {
		{"LVM2_member", "an LVM physical volume"},
		{"crypto_LUKS", "a LUKS volume"},
		{"linux_raid_member", "a member of an MD array"},
		{"gpt", "a partition table"},
		{"PMBR", "a partition table"},
		{"dos", "a partition table"},
		{"swap", "swap space"},
		{DISK_CONTENT_LABEL, "the label of a mirror"},
	};
	struct words words;

	(void)snprintf(words.text, sizeof(words.text), "a file system or volume (%s)",
		       disk->probe.signature.type);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (strcmp(disk->probe.signature.type, kinds[i].type) == 0)
			(void)snprintf(words.text, sizeof(words.text), "%s", kinds[i].text);
	if (!has_signature(disk))
		(void)snprintf(words.text, sizeof(words.text), "%s",
			       has_any_log(disk) ? "a mirror log" : "data");
	return words;
}

static struct words size_of(uint64_t bytes)
{
	struct words words;

	text_bytes(words.text, sizeof(words.text), bytes);
	return words;
}

/* --- disks in the wrong place --- */

static const struct table_disk *smallest_leg(const struct review *review)
{
	const struct table_disk *smallest = review->legs;

	for (const struct table_disk *leg = review->legs; leg < review->legs_end; leg++)
		if (leg->device->bytes < smallest->device->bytes)
			smallest = leg;
	return smallest;
}

/* All legs begin with a log if the mirror is itself the log device of another one. */
static void check_log_among_legs(const struct review *review)
{
	for (const struct table_disk *leg = review->legs; leg < review->legs_end; leg++)
		if (has_any_log(leg) && !all_legs_are_copies(review) &&
		    !(has_others_log(review, leg) && is_known(review, leg)))
			doubt(review, "name the log device with --log", "%s has a mirror log",
			      name_of(leg).text);
}

static void check_log_forgotten(const struct review *review)
{
	const struct table_disk *small = smallest_leg(review);

	if (review->log || review->request->leg_count < 3 || review->request->size_sectors ||
	    small->in_mirror || review->survey->is_in_use || review->survey->legs_changed)
		return;
	for (const struct table_disk *leg = review->legs; leg < review->legs_end; leg++)
		if (leg != small &&
		    (leg->device->bytes / 2 < small->device->bytes || are_copies(leg, small)))
			return;
	if (!small->probe.error)
		doubt(review, "name it with --log if it is the log device",
		      "%s is much smaller than the other legs, and the mirror would have only %s",
		      name_of(small).text, size_of(small->device->bytes).text);
}

/* A log does not cover its whole device, so an older signature may have survived behind it. */
static void check_log_device(const struct review *review)
{
	const struct table_survey *survey = review->survey;
	const struct table_disk *log = review->log;
	const struct table_disk *small = smallest_leg(review);

	if (*survey->log_user)
		doubt(review, unless(survey->log_in_memory, "give each mirror its own log device"),
		      "%s has the log of mirror %s, which is in use", name_of(log).text,
		      survey->log_user);
	else if (has_others_log(review, log))
		doubt(review, NULL, "%s has the log of another mirror, which will be overwritten",
		      name_of(log).text);
	if (has_any_log(log))
		return;
	if (has_signature(log))
		doubt(review, unless(survey->log_in_memory, "name an empty device"),
		      "%s has %s, which the log would overwrite", name_of(log).text,
		      content_of(log).text);
	if (!survey->exists && log->device->bytes / 2 >= small->device->bytes)
		doubt(review, "check whether the two are exchanged", "%s has %s, but %s only %s",
		      name_of(log).text, size_of(log->device->bytes).text, name_of(small).text,
		      size_of(small->device->bytes).text);
}

/* --- each disk --- */

static void check_users(const struct review *review, const struct table_disk *disk)
{
	bool is_known_disk = is_known(review, disk);

	/* The kernel would refuse a mounted leg too, but not say why. It does not open spares. */
	if (*disk->users.mount_point)
		doubt(review, unless(is_known_disk && disk->role == TABLE_SPARE, "unmount it"),
		      "%s is mounted on %s", name_of(disk).text, disk->users.mount_point);
	else if (disk->users.holder_count && !disk->in_mirror)
		doubt(review, unless(is_known_disk, "name a device that is not in use"),
		      "%s is in use by the device %s", name_of(disk).text, disk->users.holders[0]);
	else if (disk->is_claimed)
		doubt(review, "name a device that is not in use",
		      "%s or one of its partitions is in use", name_of(disk).text);
}

/* Its data begins behind the label, and its log and legs are the labelled mirror's business. */
static void check_label(const struct review *review, const struct table_disk *disk)
{
	if (strcmp(disk->probe.signature.type, DISK_CONTENT_LABEL) == 0)
		doubt(review,
		      unless(is_known(review, disk),
			     "start that with 'clogctl up', erase the label with 'clogctl wipe'"),
		      "%s belongs to a labelled mirror", name_of(disk).text);
}

static void check_overlap(const struct review *review, const struct table_disk *disk)
{
	for (const struct table_disk *other = review->legs; other < disk; other++)
		if (!other->device->is_placeholder &&
		    disk_extents_overlap(&other->extent, &disk->extent))
			doubt(review,
			      unless(is_known(review, other) && is_known(review, disk),
				     "name separate disks"),
			      "%s and %s are two paths to the same disk (%s)", name_of(other).text,
			      name_of(disk).text, disk->extent.disk);
}

/* The mirror gets the largest sector size of its legs, and what is on it may need a smaller one. */
static void check_sector_size(const struct review *review, const struct table_disk *disk)
{
	const struct table_disk *first = review->legs;

	if (disk->device->block_bytes != first->device->block_bytes)
		doubt(review,
		      unless((is_known(review, first) && is_known(review, disk)) ||
				     are_copies(first, disk),
			     "name disks with the same logical sector size"),
		      "%s has sectors of %" PRIu32 " bytes, but %s of %" PRIu32, name_of(disk).text,
		      disk->device->block_bytes, name_of(first).text, first->device->block_bytes);
}

/* --- data that the first leg would overwrite --- */

/*
 * A mirror that is down and has all its legs cannot have a file system on one of them and nothing on the first: that disk
 * has been exchanged or erased. Data without a signature proves less, because --nosync leaves old data on other legs.
 */
static void check_blank_source(const struct review *review, const struct table_disk *leg)
{
	const struct table_survey *survey = review->survey;
	bool are_known = is_known(review, review->legs) && is_known(review, leg);

	if (!has_signature(leg) && (are_known || review->request->sync == LOG_SYNC_NONE))
		return;
	if (are_known && (review->legs->in_mirror || survey->is_in_use || survey->legs_changed))
		return;
	doubt(review, "name the leg with the data first",
	      "the first %s is blank, and would be copied over %s, which has %s",
	      name_of(review->legs).text, leg->device->path, content_of(leg).text);
}

static void check_target(const struct review *review, const struct table_disk *disk)
{
	const struct table_disk *first = review->legs;
	bool is_leg = disk->role == TABLE_LEG;

	if (disk->probe.error || is_blank(disk) || are_copies(first, disk) ||
	    (first->in_mirror && disk->in_mirror))
		return;
	if (is_leg && is_blank(first))
		check_blank_source(review, disk);
	else if (!is_leg && (has_signature(disk) || has_any_log(disk)))
		doubt(review, unless(is_known(review, disk), "name an empty disk"),
		      "%s is not empty: it has %s", name_of(disk).text, content_of(disk).text);
	else if (has_signature(disk) && !first->probe.error)
		doubt(review,
		      unless(is_known(review, first) && is_known(review, disk),
			     "name it first to keep its data, erase it with 'wipefs --all'"),
		      "%s has %s that is not on the first leg, and would be overwritten",
		      name_of(disk).text, content_of(disk).text);
}

/*
 * clogd's record outlives its mirror. If the record has the administrator's first leg out of use, a new mirror with the same
 * UUID and number would be copied the wrong way.
 */
static void check_former_mirror(const struct review *review)
{
	static const char advice[] = "give a new mirror another device-set number or UUID";
	const struct table_request *request = review->request;
	const struct table_disk *source = review->legs;
	const struct table_disk *log = review->log;
	const struct table_disk *usual = review->legs + 1;

	if (!request->first_leg || review->survey->is_in_use)
		return;
	/* It has changed places with a spare. */
	while (request->first_leg >= request->leg_count &&
	       usual->device != &request->spares[request->first_leg - request->leg_count])
		if (++usual == review->survey->disks + review->survey->count)
			return;
	if (usual->probe.error || is_blank(usual))
		return;
	if (is_blank(source))
		doubt(review, advice,
		      "%s has %s, but would be overwritten from %s, which is blank and was the "
		      "complete leg when this device-set number was last used",
		      usual->device->path, content_of(usual).text, source->device->path);
	else if (log && !log->probe.error && !has_any_log(log) && !review->survey->log_in_memory)
		doubt(review, advice,
		      "%s was erased, and %s would be overwritten from %s, which was the complete "
		      "leg when this device-set number was last used",
		      name_of(log).text, usual->device->path, source->device->path);
}

/* Where the size of the contents is not known, they may fill the first leg, unless they were written through the mirror. */
static void check_cut_off(const struct review *review)
{
	const struct table_disk *first = review->legs;
	const struct table_disk *small = smallest_leg(review);
	uint64_t size_bytes = review->request->size_sectors * SECTOR_BYTES;
	uint64_t bytes = size_bytes ? size_bytes : small->device->bytes;
	uint64_t needed = first->probe.file_system_bytes;
	const char *advice = size_bytes ? "give a larger --size" : "name larger legs";

	if (!has_signature(first) || bytes >= first->device->bytes)
		return;
	if (needed > bytes)
		doubt(review, unless(all_legs_are_known(review), advice),
		      "%s has %s of %s, which a mirror of %s would cut off", name_of(first).text,
		      content_of(first).text, size_of(needed).text, size_of(bytes).text);
	else if (!needed && !all_legs_are_known(review) && !all_legs_are_copies(review) &&
		 !(review->survey->used_bytes && bytes >= review->survey->used_bytes))
		doubt(review, advice, "%s of %s has %s, which a mirror of %s may cut off",
		      name_of(first).text, size_of(first->device->bytes).text,
		      content_of(first).text, size_of(bytes).text);
}

static void check_shrinks(const struct review *review)
{
	const struct table_disk *small = smallest_leg(review);
	uint64_t sectors = small->device->bytes / SECTOR_BYTES;

	if (sectors < review->request->least_sectors)
		doubt(review,
		      review->survey->is_in_use && !review->survey->is_live
			      ? "rescan the disk"
			      : "rescan the disk, give --size",
		      "%s has %" PRIu64 " sectors, but the mirror %" PRIu64, name_of(small).text,
		      sectors, review->request->least_sectors);
}

void table_doubts_find(const struct table_request *request, const struct table_survey *survey,
		       void *context, void (*take)(void *context, const struct table_doubt *doubt))
{
	const struct table_disk *end = survey->disks + survey->count;
	const struct review review = {
		.request = request,
		.survey = survey,
		.legs = survey->disks,
		.legs_end = survey->disks + request->leg_count,
		.log = request->log.path ? end - 1 : NULL,
		.context = context,
		.take = take,
	};

	for (const struct table_disk *disk = survey->disks; disk < end; disk++)
		check_label(&review, disk);
	check_former_mirror(&review);
	check_log_among_legs(&review);
	check_log_forgotten(&review);
	if (review.log)
		check_log_device(&review);
	for (const struct table_disk *disk = survey->disks; disk < end; disk++) {
		if (disk->device->is_placeholder)
			continue;
		check_overlap(&review, disk);
		check_users(&review, disk);
		if (disk != review.legs && disk != review.log) {
			check_target(&review, disk);
			check_sector_size(&review, disk);
		}
		if (disk->probe.error)
			doubt(&review, NULL, "%s was not checked: %s", name_of(disk).text,
			      disk->probe.error == -ETIMEDOUT ? "it does not answer"
							      : strerror(-disk->probe.error));
	}
	check_cut_off(&review);
	check_shrinks(&review);
}
