/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/verify_legs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogctl/compare/majority.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/shared/device_node.h"

/* By whose name failures are said. */
static const struct command command = {.name = "verify"};

/* log->leg_count: the status does not have that device. */
static size_t find_place(const struct log_status *log, const struct leg *leg)
{
	unsigned int major_number;
	unsigned int minor_number;
	size_t place = 0;

	while (place < log->leg_count &&
	       !(device_node_parse(log->legs[place].disk.device, &major_number, &minor_number) &&
		 major_number == leg->major_number && minor_number == leg->minor_number))
		place++;
	return place;
}

size_t verify_legs_place(const struct log_status *log, const struct leg_reader *reader, size_t leg)
{
	size_t place = find_place(log, &reader->legs[leg]);

	return place < log->leg_count ? place : leg;
}

const char *verify_legs_name(const struct log_status *log, const struct leg_reader *reader,
			     size_t leg)
{
	size_t place = find_place(log, &reader->legs[leg]);

	return place < log->leg_count && *log->legs[place].disk.path ? log->legs[place].disk.path
								     : reader->legs[leg].name;
}

static size_t leg_in_place(const struct log_status *log, const struct leg_reader *reader,
			   size_t place)
{
	size_t leg = 0;

	while (leg < reader->count && verify_legs_place(log, reader, leg) != place)
		leg++;
	return leg;
}

size_t verify_legs_find(const struct log_status *log, const struct leg_reader *reader,
			const char *word)
{
	struct defined_mirror mirror;
	uint32_t number;
	size_t leg;
	int place = -1;

	if (leg_name_parse(word, &number))
		return number == LEG_NAME_LOG ? reader->count
					      : leg_in_place(log, reader, number - 1);
	/* This also serves a mirror whose disks clogd does not know, such as LVM's. */
	leg = leg_reader_find_leg(reader, word);
	if (leg < reader->count || !log->leg_count ||
	    defined_mirror_ask(&command, log->uuid, 0, &mirror))
		return leg;
	if (defined_mirror_read(&mirror) == 0)
		place = leg_name_place(&mirror, word);
	defined_mirror_free(&mirror);
	return place < 0 ? reader->count : leg_in_place(log, reader, (size_t)place);
}

/* Of this node, whichever file has it. False: the last comparison was made elsewhere, or of other legs. */
static bool load_result(const struct log_status *log, const struct leg_reader *reader,
			struct result *result)
{
	for (enum result_file file = 0; file < RESULT_FILES; file++) {
		result_init(result);
		if (result_load(file, reader->uuid, result) == 0 &&
		    result->legs == reader->digest && result->ended_s == log->verified.ended_s)
			return true;
		result_free(result);
	}
	return false;
}

static void find_need(const struct log_status *log, struct leg_reader *reader, size_t leg,
		      const struct regionset *regions, char *text, size_t size)
{
	struct majority majority;

	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE && !*text;
	     region = regionset_next(regions, region + 1)) {
		(void)majority_find(reader, region, log->region_bytes, &majority);
		if (majority.bad.needed_legs & (1U << leg))
			(void)snprintf(text, size,
				       "no other leg can read sector %" PRIu64
				       ": run 'clogctl verify --copy %s' first",
				       majority.bad.only_copy[leg], log->title);
		else if (majority.is_tied)
			(void)snprintf(
				text, size,
				"the legs differ in region %" PRIu64
				", and this one may be the right one: name the right leg with "
				"'clogctl verify --copy-from LEG %s' first",
				region, log->title);
		else if (majority.outvoted_legs & ~(1U << leg))
			(void)snprintf(text, size,
				       "another leg is wrong in region %" PRIu64
				       ": run 'clogctl verify --copy %s' first",
				       region, log->title);
	}
}

bool verify_legs_is_needed(const struct log_status *log, size_t place, char *text, size_t size)
{
	struct leg_reader reader;
	struct result result;
	size_t leg;

	*text = '\0';
	/* "verify" could not help while a leg is incomplete, and a leg that fails is of no use anyway. */
	if (!(log->verified.unreadable || log->verified.differing) || place >= log->leg_count ||
	    log->legs[place].failing_on.count || log->in_sync < log->regions ||
	    leg_reader_find(log->uuid, &reader))
		return false;
	leg = leg_in_place(log, &reader, place);
	if (leg < reader.count && load_result(log, &reader, &result)) {
		for (size_t kind = 0; kind < FINDING_KINDS; kind++)
			find_need(log, &reader, leg, result.found[kind], text, size);
		result_free(&result);
	} else if (leg < reader.count && reader.count > 1 && log->verified.differing) {
		(void)snprintf(text, size,
			       "the legs differ, and this one may be the right one: run 'clogctl "
			       "verify --copy %s' on this node first",
			       log->title);
	} else if (leg < reader.count && reader.count == 2) {
		(void)snprintf(text, size,
			       "'clogctl verify' has found bad sectors, of which this leg may have "
			       "the only copy: run 'clogctl verify --copy %s' on this node first",
			       log->title);
	}
	leg_reader_free(&reader);
	return *text;
}

bool verify_legs_may_return(struct guard *guard, const struct log_status *log, size_t place)
{
	if (log->verified.differing && log_legs_in_use(log) > 1 && place < log->leg_count &&
	    !leg_is_in_use(&log->legs[place]))
		guard_add_loss(
			guard,
			"the legs of %s differ, and a resync would overwrite the others with the "
			"first, which may be wrong ('clogctl verify --copy %s' avoids that)",
			log->title, log->title);
	return guard_allows(guard);
}
