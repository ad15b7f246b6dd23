/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/legs_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"

static void say_since(const struct leg_status *leg, char *text, size_t size)
{
	time_t since = (time_t)leg->since_s;
	struct tm parts;
	char stamp[32];

	if (!leg->since_s || !localtime_r(&since, &parts))
		return;
	(void)strftime(stamp, sizeof(stamp), "%Y-%m-%d %H:%M", &parts);
	text_append(text, size, " since %s", stamp);
}

/* Once it works again only those are known where it failed at first. */
static void say_why(const struct leg_status *leg, char *text, size_t size)
{
	const struct id_list *nodes = leg->failing_on.count ? &leg->failing_on : &leg->failed_on;
	char names[280];

	if (leg->taken_out) {
		text_append(text, size, ", taken out by hand");
		return;
	}
	text_nodes(names, sizeof(names), nodes);
	if (nodes->count)
		text_append(text, size, ", %s on %s", leg->failing_on.count ? "fails" : "failed",
			    names);
}

static void say_next(const struct log_status *log, size_t number, char *text, size_t size)
{
	const struct leg_status *leg = &log->legs[number - 1];
	char duration[TEXT_NUMBER];

	text_duration(duration, sizeof(duration), leg->returns_after_s);
	if (log->left_alone)
		text_append(text, size, "; " LEGS_TEXT_LEFT_ALONE);
	else if (leg->taken_out)
		text_append(text, size, "; clogd uses it again after 'clogctl leg %s return %zu'",
			    log->title, number);
	else if (leg->returns_after_s)
		text_append(text, size,
			    "; clogd uses it again when all nodes have reached it for %s",
			    duration);
	else
		text_append(text, size, "; clogd uses it again when all nodes reach it");
}

/* A spare may well be out of use, but should work. */
static bool is_worth_telling(const struct leg_status *leg)
{
	return strcmp(leg->state, "not in use") == 0 || *leg->obstacle ||
	       (strcmp(leg->state, "spare") == 0 && leg->failing_on.count);
}

bool legs_text_failing(const struct log_status *log, char *text, size_t size)
{
	char nodes[280];

	*text = '\0';
	for (size_t i = 0; i < log->leg_count; i++) {
		const struct leg_status *leg = &log->legs[i];

		if (!leg->failing_on.count || !leg_is_in_use(leg))
			continue;
		text_nodes(nodes, sizeof(nodes), &leg->failing_on);
		text_append(text, size, "%sleg %zu of %zu fails on %s", *text ? "; " : "", i + 1,
			    log->leg_count, nodes);
	}
	return *text;
}

bool legs_text(const struct log_status *log, char *text, size_t size)
{
	char bytes[TEXT_NUMBER];

	*text = '\0';
	text_bytes(bytes, sizeof(bytes), log->missed * log->region_bytes);
	for (size_t i = 0; i < log->leg_count; i++) {
		if (!is_worth_telling(&log->legs[i]))
			continue;
		text_append(text, size, "%sleg %zu of %zu is %s", *text ? "; " : "", i + 1,
			    log->leg_count,
			    strcmp(log->legs[i].state, "spare") == 0 ? "a spare" : "not in use");
		if (*log->legs[i].obstacle) {
			text_append(text, size, ", and cannot be used: %s", log->legs[i].obstacle);
			continue;
		}
		say_since(&log->legs[i], text, size);
		say_why(&log->legs[i], text, size);
		if (strcmp(log->legs[i].state, "spare") == 0) {
			text_append(text, size, "; replace it");
			continue;
		}
		text_append(text, size, ", and lacks %s", bytes);
		say_next(log, i + 1, text, size);
	}
	return *text;
}

void legs_text_in_use(const struct log_status *log, char *text, size_t size)
{
	(void)snprintf(text, size, "only %zu of %zu legs", log_legs_in_use(log), log->leg_count);
}
