/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/answers/find_log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/shared/files/label_file.h"

#define MAPPER    "/dev/mapper/"
#define NAMED_MAX 6 /* logs named in a message */
#define WORD_SIZE 1024

static bool ends_with(const char *uuid, const char *tail)
{
	size_t length = strlen(uuid);
	size_t tail_length = strlen(tail);

	return tail_length > 0 && tail_length <= length &&
	       strcmp(uuid + length - tail_length, tail) == 0;
}

/* By its name in either spelling, typed or as /dev/mapper has it; libdevmapper gives the daemon one or the other. */
static bool is_called(const struct log_status *log, const char *name)
{
	char plain[WORD_SIZE];

	(void)log_plain_name(plain, sizeof(plain), name);
	return *log->name && (strcmp(log->name, name) == 0 || strcmp(log->title, plain) == 0);
}

/*
 * A UUID often ends with the name of its mirror. The end of a name is no abbreviation: "data" does not mean "app-data", but a
 * mirror that is stopped, or it was mistyped.
 */
static bool is_abbreviated(const struct log_status *log, const char *tail)
{
	return ends_with(log->uuid, tail) && !ends_with(log->name, tail);
}

/* "a, b and 3 more" of the logs that `tail` abbreviates; "" fits all. */
static void name_logs(const struct status *status, const char *tail, char *text, size_t size)
{
	size_t named = 0;
	size_t fitting = 0;

	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];

		if (*tail && !is_abbreviated(log, tail))
			continue;
		if (fitting++ < NAMED_MAX) {
			text_append(text, size, "%s%s", named++ ? ", " : "",
				    *tail ? log->uuid : log->title);
		}
	}
	if (fitting > named)
		text_append(text, size, " and %zu more", fitting - named);
}

static const struct log_status *find_by_tail(const struct status *status, const char *tail,
					     char *reason, size_t reason_size)
{
	const struct log_status *found = NULL;
	size_t count = 0;

	for (size_t i = 0; i < status->log_count; i++)
		if (is_abbreviated(&status->logs[i], tail)) {
			found = &status->logs[i];
			count++;
		}
	if (count == 1)
		return found;
	if (count) {
		text_append(reason, reason_size,
			    "%zu logs have a UUID with this end; give more of it: ", count);
		name_logs(status, tail, reason, reason_size);
	} else if (status->log_count) {
		text_append(reason, reason_size,
			    "no log with this device, UUID or end of a UUID; there are: ");
		name_logs(status, "", reason, reason_size);
	} else {
		text_append(reason, reason_size, "there are no logs");
	}
	return NULL;
}

static const struct log_status *find_by_uuid(const struct status *status, const char *uuid)
{
	for (size_t i = 0; i < status->log_count; i++)
		if (strcmp(status->logs[i].uuid, uuid) == 0)
			return &status->logs[i];
	return NULL;
}

/* A labelled mirror keeps its name while it is stopped, and before the daemon has seen its device. */
struct labelled_search {
	const struct status *status;
	const char *name;
	bool is_known;
	const struct log_status *log;
};

static void match_record(void *context, const struct label_record *record)
{
	struct labelled_search *search = context;

	if (strcmp(record->name, search->name) != 0)
		return;
	search->is_known = true;
	if (!search->log)
		search->log = find_by_uuid(search->status, record->uuid);
}

static const struct missing_mirror *find_missing(const struct node_status *node, const char *word)
{
	for (size_t i = 0; i < node->missing_count; i++)
		if (strcmp(node->missing[i].name, word) == 0 ||
		    strcmp(node->missing[i].uuid, word) == 0)
			return &node->missing[i];
	return NULL;
}

static const struct log_status *find(const struct status *status, const char *word, char *reason,
				     size_t reason_size)
{
	const char *name =
		strncmp(word, MAPPER, strlen(MAPPER)) == 0 ? word + strlen(MAPPER) : word;
	const struct log_status *by_uuid = find_by_uuid(status, word);
	const struct missing_mirror *missing = find_missing(&status->node, name);
	struct labelled_search labelled = {.status = status, .name = name};

	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];

		if (!is_called(log, name))
			continue;
		if (!by_uuid || by_uuid == log)
			return log;
		text_append(reason, reason_size,
			    "that is the name of one mirror and the UUID of another: give " MAPPER
			    "%s or %s",
			    log->name, by_uuid->title);
		return NULL;
	}
	if (by_uuid)
		return by_uuid;
	if (missing) {
		text_append(reason, reason_size,
			    "that mirror is not up on this node, although it should be: %s",
			    missing->reason);
		return find_by_uuid(status, missing->uuid);
	}
	(void)label_file_list(&labelled, match_record);
	if (!labelled.is_known)
		return find_by_tail(status, word, reason, reason_size);
	text_append(reason, reason_size, "that mirror is not up on this node");
	return labelled.log;
}

const struct log_status *find_log(const struct status *status, const char *typed, char *reason,
				  size_t reason_size)
{
	const struct log_status *found;
	char word[WORD_SIZE]; /* as a status shows it */

	printable_copy(word, sizeof(word), typed);
	(void)snprintf(reason, reason_size, "'%s': ", word);
	found = find(status, word, reason, reason_size);
	if (found)
		*reason = '\0';
	return found;
}

static void free_all_but(struct status *status, const struct log_status *kept, size_t kept_count)
{
	struct status rest = {.logs = memory_new(status->log_count + 1, sizeof(*rest.logs))};

	for (size_t i = 0; i < status->log_count; i++) {
		bool keep = false;

		for (size_t j = 0; j < kept_count; j++)
			keep = keep || kept[j].uuid == status->logs[i].uuid;
		if (!keep)
			rest.logs[rest.log_count++] = status->logs[i];
	}
	status_free(&rest);
}

static void drop_other_missing(struct status *status)
{
	struct node_status *node = &status->node;
	size_t count = 0;

	for (size_t i = 0; i < node->missing_count; i++)
		if (find_by_uuid(status, node->missing[i].uuid))
			node->missing[count++] = node->missing[i];
	node->missing_count = count;
}

int find_logs(struct status *status, char *const *words, size_t word_count, char *reason,
	      size_t reason_size)
{
	struct log_status *kept;
	size_t count = 0;

	if (!word_count)
		return 0;
	kept = memory_new(word_count, sizeof(*kept));
	for (size_t i = 0; i < word_count; i++) {
		const struct log_status *log = find_log(status, words[i], reason, reason_size);
		bool again = false;

		if (!log) {
			free(kept);
			return -ENOENT;
		}
		for (size_t j = 0; j < count; j++)
			again = again || kept[j].uuid == log->uuid;
		if (!again)
			kept[count++] = *log;
	}
	free_all_but(status, kept, count);
	free(status->logs);
	status->logs = kept;
	status->log_count = count;
	drop_other_missing(status);
	return 0;
}
