/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/tables/table_line.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "common/disklog.h"
#include "common/text_append.h"
#include "daemons/shared/dm/mirror_line.h"

#define SECTOR_BYTES 512

#define LOG_BLOCK_BYTES 4096 /* what the log device is written in */

struct reason {
	char *text;
	size_t size;
};

static int __attribute__((format(printf, 2, 3)))
refuse(const struct reason *reason, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(reason->text, reason->size, format, values);
	va_end(values);
	return -EINVAL;
}

/*
 * Why the kernel would read another word than this one, or NULL. It takes a
 * character for a blank by its byte, as in Latin-1, and 0xa0 is one there: the
 * last byte of an a with a grave accent, and of others.
 */
static const char *find_flaw(const char *word)
{
	if (strchr(word, ' '))
		return "contains blanks";
	if (strchr(word, '\xa0'))
		return "contains a letter with the byte 0xa0, which the kernel takes for a blank";
	for (; *word; word++)
		if ((unsigned char)*word < ' ' || *word == 0x7f)
			return "contains a control character";
	return NULL;
}

static int check_uuid(const char *uuid, const struct reason *reason)
{
	const char *flaw;

	if (!uuid || !*uuid || strlen(uuid) > TABLE_UUID_MAX)
		return refuse(reason, "the UUID '%s' is not a word of 1 to %d characters",
			      uuid ? uuid : "", TABLE_UUID_MAX);
	flaw = find_flaw(uuid);
	/* `dmsetup table` prints it without the second one: loaded again that line would have another UUID. */
	if (!flaw && strchr(uuid, '\\'))
		flaw = "contains a backslash, which the kernel removes";
	return flaw ? refuse(reason, "the UUID '%s' %s", uuid, flaw) : 0;
}

static int check_path(const char *path, const struct reason *reason)
{
	const char *flaw = path ? find_flaw(path) : NULL;

	return flaw ? refuse(reason, "the path '%s' %s: use another name of the device", path, flaw)
		    : 0;
}

static int check_names(const struct table_request *request, const struct reason *reason)
{
	int error = check_uuid(request->uuid, reason);

	if (!error && (request->leg_count < 2 || request->leg_count > TABLE_LEGS_MAX))
		error = refuse(reason, "a mirror has 2 to %d legs, not %zu", TABLE_LEGS_MAX,
			       request->leg_count);
	if (!error && request->leg_count + request->spare_count > TABLE_LEGS_MAX)
		error = refuse(reason, "%zu legs and %zu spares are more than %d devices",
			       request->leg_count, request->spare_count, TABLE_LEGS_MAX);
	for (size_t i = 0; i < request->leg_count && !error; i++)
		error = check_path(request->legs[i].path, reason);
	return error ? error : check_path(request->log.path, reason);
}

bool table_line_has_valid_names(const struct table_request *request)
{
	return check_names(request, &(struct reason){NULL, 0}) == 0;
}

static bool lies_on(const struct table_device *device, const struct table_device *other)
{
	for (size_t i = 0; i < device->below_count; i++)
		if (device->below[i] == other->number)
			return true;
	return false;
}

static int check_pair(const struct table_device *one, const struct table_device *other,
		      const struct reason *reason)
{
	if (lies_on(one, other))
		return refuse(reason, "%s is on %s: use separate devices", one->path, other->path);
	return lies_on(other, one) ? check_pair(other, one, reason) : 0;
}

/* Legs, then spares. */
static const struct table_device *disk(const struct table_request *request, size_t number)
{
	return number < request->leg_count ? &request->legs[number]
					   : &request->spares[number - request->leg_count];
}

void table_line_put_first(struct table_request *request, uint8_t place)
{
	struct table_device leg;

	if (place >= request->leg_count + request->spare_count)
		return;
	request->first_leg = place;
	leg = *disk(request, place);
	if (place >= request->leg_count)
		request->spares[place - request->leg_count] = request->legs[0];
	else
		memmove(&request->legs[1], &request->legs[0], place * sizeof(leg));
	request->legs[0] = leg;
}

static int check_distinct(const struct table_request *request, const struct reason *reason)
{
	int error = 0;

	for (size_t i = 0; i < request->leg_count + request->spare_count && !error; i++) {
		const struct table_device *leg = disk(request, i);

		for (size_t j = 0; j < i && !error; j++)
			error = leg->number && disk(request, j)->number == leg->number
					? refuse(reason, "%s and %s are the same device",
						 disk(request, j)->path, leg->path)
					: check_pair(disk(request, j), leg, reason);
		if (error || !request->log.path)
			continue;
		error = request->log.number == leg->number
				? refuse(reason, "%s is a leg and cannot hold the log as well",
					 leg->path)
				: check_pair(&request->log, leg, reason);
	}
	return error;
}

/* The mirror cuts reads and writes at the ends of regions. */
static int check_blocks(const struct table_request *request, const struct reason *reason)
{
	for (size_t i = 0; i < request->leg_count + request->spare_count; i++)
		if (request->region_size_sectors < disk(request, i)->block_bytes / SECTOR_BYTES)
			return refuse(reason,
				      "region size %" PRIu64 " is below a block of %s: %" PRIu32
				      " sectors",
				      request->region_size_sectors, disk(request, i)->path,
				      disk(request, i)->block_bytes / SECTOR_BYTES);
	return 0;
}

static int find_size(const struct table_request *request, uint64_t *sectors,
		     const struct reason *reason)
{
	const struct table_device *smallest = &request->legs[0];

	for (size_t i = 1; i < request->leg_count; i++)
		if (request->legs[i].bytes < smallest->bytes)
			smallest = &request->legs[i];
	*sectors = smallest->bytes / 512;
	if (!*sectors)
		return refuse(reason, "%s has no sectors", smallest->path);
	if (request->size_sectors > *sectors)
		return refuse(reason, "a size of %" PRIu64 " sectors is more than %s has: %" PRIu64,
			      request->size_sectors, smallest->path, *sectors);
	if (request->size_sectors)
		*sectors = request->size_sectors;
	for (size_t i = 0; i < request->spare_count; i++)
		if (request->spares[i].bytes / SECTOR_BYTES < *sectors)
			return refuse(reason,
				      "spare %s has %" PRIu64 " sectors, and the mirror %" PRIu64
				      ": use a larger device, or --size",
				      request->spares[i].path,
				      request->spares[i].bytes / SECTOR_BYTES, *sectors);
	return 0;
}

/* The words that the daemon gets, checked by what the daemon checks them with. */
static int check_log(const struct table_request *request, uint64_t sectors, const char *words,
		     const struct reason *reason)
{
	char constructor[TABLE_LINE_SIZE + sizeof("18446744073709551615 ")];
	struct logargs args;
	uint64_t needed;

	(void)snprintf(constructor, sizeof(constructor), "%" PRIu64 " %s", sectors, words);
	if (logargs_parse(constructor, &args, reason->text, reason->size))
		return -EINVAL;
	if (!request->log.path)
		return 0;
	needed = disklog_size_bytes(args.region_count, LOG_BLOCK_BYTES);
	if (request->log.bytes < needed)
		return refuse(reason,
			      "log device %s has %" PRIu64 " bytes; %" PRIu64
			      " regions need %" PRIu64 ": use a larger device or larger regions",
			      request->log.path, request->log.bytes, args.region_count, needed);
	return 0;
}

/* The kernel takes a backslash for a sign that the next character is meant as it is. */
static void append_path(char *text, size_t size, const char *path)
{
	for (; *path; path++)
		text_append(text, size, "%s%c", *path == '\\' ? "\\" : "", *path);
}

/* As the kernel gets them or, `plain`, as the daemon does. */
static void write_log_words(const struct table_request *request, bool plain, char *words,
			    size_t size)
{
	static const char *const sync_words[] = {
		[LOG_SYNC_DEFAULT] = "", [LOG_SYNC_FORCE] = " sync", [LOG_SYNC_NONE] = " nosync"};

	*words = '\0';
	text_append(words, size, "%s",
		    log_type_name(request->log.path ? LOG_TYPE_DISK : LOG_TYPE_CORE));
	if (request->log.path) {
		text_append(words, size, " ");
		if (plain)
			text_append(words, size, "%s", request->log.path);
		else
			append_path(words, size, request->log.path);
	}
	text_append(words, size, " %" PRIu64 "%s%s", request->region_size_sectors,
		    sync_words[request->sync], request->block_on_error ? " block_on_error" : "");
	if (request->devices_id)
		text_append(words, size, " devices:%" PRIu32, request->devices_id);
	if (request->first_leg)
		text_append(words, size, " first:%u", request->first_leg + 1U);
	for (size_t i = 0; i < request->spare_count; i++)
		text_append(words, size, " spare:%u:%u", major(request->spares[i].number),
			    minor(request->spares[i].number));
}

static unsigned int count_words(const char *text)
{
	unsigned int count = 1;

	for (; *text; text++)
		count += *text == ' ';
	return count;
}

int table_line(const struct table_request *request, char *line, size_t line_size, char *reason_text,
	       size_t reason_size)
{
	const struct reason reason = {reason_text, reason_size};
	char words[TABLE_LINE_SIZE];
	uint64_t sectors = 0;
	int error = check_names(request, &reason);

	if (!error)
		error = check_distinct(request, &reason);
	if (!error)
		error = find_size(request, &sectors, &reason);
	write_log_words(request, true, words, sizeof(words));
	if (!error)
		error = check_log(request, sectors, words, &reason);
	if (!error)
		error = check_blocks(request, &reason);
	if (error)
		return error;
	write_log_words(request, false, words, sizeof(words));
	*line = '\0';
	text_append(line, line_size, "0 %" PRIu64 " mirror %s %u %s%s %s %zu", sectors,
		    request->keeps_marks ? MIRROR_LOG_OF_MODULE : MIRROR_LOG_OF_KERNEL,
		    count_words(words) + 1 + request->integrated_flush, request->uuid,
		    request->integrated_flush ? " integrated_flush" : "", words,
		    request->leg_count);
	for (size_t i = 0; i < request->leg_count; i++) {
		text_append(line, line_size, " ");
		append_path(line, line_size, request->legs[i].path);
		text_append(line, line_size, " 0");
	}
	text_append(line, line_size, " 1 handle_errors");
	return strlen(line) + 1 < line_size ? 0 : refuse(&reason, "the paths are too long");
}
