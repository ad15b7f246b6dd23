/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/verify/verify_copy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/record/disk_set.h"
#include "common/memory.h"
#include "common/text_append.h"
#include "common/ulog.h"
#include "daemons/clogctl/legs/leg_order.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_update.h"

#define RANGE_SIZE 24 /* of two regions, a dash and a comma */

#define LOOK_MS    100
#define ORDERED_MS 3000 /* by then the daemon has the regions out of sync */
#define COPY_MS    300000

/* By whose name failures are said. */
static const struct command command = {.name = "verify"};

uint64_t verify_copy_list(const struct regionset *regions, uint64_t from, char *text, size_t size)
{
	uint64_t first = regionset_next(regions, from);

	*text = '\0';
	while (first != REGION_NONE && strlen(text) + RANGE_SIZE < size) {
		uint64_t last = first;

		while (regionset_next(regions, last + 1) == last + 1)
			last++;
		text_append(text, size, "%s%" PRIu64 "-%" PRIu64, *text ? "," : "", first, last);
		first = regionset_next(regions, last + 1);
	}
	return first;
}

static bool order_copy(const char *uuid, const struct regionset *regions)
{
	uint64_t next = 0;

	while (next != REGION_NONE) {
		char list[CTL_LINE_SIZE - ULOG_UUID_SIZE - sizeof("verify copy  ")];
		char line[CTL_LINE_SIZE];
		struct answer answer;
		bool is_ordered;

		next = verify_copy_list(regions, next, list, sizeof(list));
		(void)snprintf(line, sizeof(line), "verify copy %s %s", list, uuid);
		if (client_ask(line, &answer))
			return false;
		is_ordered = answer.status == CTL_FINE;
		free(answer.text);
		if (!is_ordered)
			return false;
	}
	return true;
}

int verify_copy_find_overwritten(const char *uuid)
{
	struct label_reading *reading;
	struct label_record record;
	struct legs_layout layout;
	uint16_t places;

	if (!label_file_load(uuid, &record) || !label_file_follow_daemon(&record))
		return 0;
	layout = label_record_layout(&record);
	reading = memory_new(1, sizeof(*reading));
	label_reading_take_members(&record, legs_places_in_use(&layout), LABEL_DISK_PATIENT_MS,
				   reading);
	places = label_places(&record, &reading->group, LABEL_OVERWRITTEN);
	free(reading);
	return __builtin_ffs(places);
}

/* `taken` gets the places whose order stands. */
static bool take_out(struct leg_order *order, const char *uuid, uint16_t places, uint16_t *taken)
{
	bool is_done = true;

	for (uint32_t place = 0; is_done && place < LEGS_MAX; place++) {
		if (!(places & ~*taken & PLACE_BIT(place)))
			continue;
		order->number = place + 1;
		is_done = leg_order_run(order, uuid) == CTL_FINE;
		if (order->is_sent)
			*taken |= PLACE_BIT(place);
	}
	return is_done;
}

/*
 * The kernel copies from the first leg in use. So the legs before the right one are taken out of use, and lack these regions when
 * they come back. Their return also copies what was written meanwhile to all legs. So no leg returns before the last step, whose
 * source has got the right data in all earlier ones.
 */
size_t verify_copy(const char *uuid, const struct copy_step *steps, size_t count, FILE *out)
{
	struct leg_order order = {.command = &command, .done = out, .out = true};
	uint16_t taken = 0;
	size_t done = 0;

	while (done < count && (done == 0 || verify_copy_wait(uuid)) &&
	       take_out(&order, uuid, steps[done].passed_over, &taken) &&
	       order_copy(uuid, steps[done].regions))
		done++;
	order.out = false;
	for (order.number = LEGS_MAX; order.number > 0; order.number--)
		if (taken & PLACE_BIT(order.number - 1))
			(void)leg_order_run(&order, uuid);
	return done;
}

bool verify_copy_wait(const char *uuid)
{
	char word[ULOG_UUID_SIZE];
	char *words[] = {word};
	bool has_begun = false;

	ulog_uuid_copy(word, uuid);
	for (unsigned int waited_ms = 0; waited_ms < COPY_MS; waited_ms += LOOK_MS) {
		struct status status;
		bool is_over;

		if (command_ask_logs(&command, COMMAND_BRIEF, words, 1, &status))
			return false;
		is_over = status.logs[0].in_sync == status.logs[0].regions;
		status_free(&status);
		if (is_over && (has_begun || waited_ms >= ORDERED_MS))
			return true;
		has_begun = has_begun || !is_over;
		clock_pause_ms(LOOK_MS);
	}
	return false;
}
