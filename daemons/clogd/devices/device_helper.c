/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/device_helper.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogd/process/launcher.h"
#include "daemons/shared/dm/legs_plan.h"

#define MY_NAME "clogd-device" /* in lists of processes */

/*
 * When a leg fails, writes wait for these helpers one after the other. So they go before the application, and before the
 * helpers that the same failure starts but no write waits for.
 */
static int niceness_of(const char *action)
{
	if (strcmp(action, HELPER_CHANGE) == 0 || strcmp(action, HELPER_USE) == 0 ||
	    strcmp(action, HELPER_FLUSH) == 0)
		return -20;
	return strcmp(action, HELPER_LOOK) == 0 ? -10 : 0;
}

int device_helper_ask(const char *const *words, struct bytes_buffer *answer)
{
	const char *arguments[DEVICE_HELPER_WORDS_MAX + 3] = {MY_NAME, HELPER_OPTION};
	int niceness = niceness_of(words[0]);
	static_assert(DEVICE_HELPER_WORDS_MAX + 2 <= LAUNCHER_ARGUMENTS_MAX,
		      "the launcher takes all words");

	for (size_t i = 0; i < DEVICE_HELPER_WORDS_MAX && words[i]; i++)
		arguments[2 + i] = words[i];
	return launcher_run(arguments, niceness, answer);
}

int device_helper_ask_one(const char *const *words, void *answer, size_t size)
{
	struct bytes_buffer bytes = {0};
	int error = device_helper_ask(words, &bytes);

	if (size && bytes.size == size)
		memcpy(answer, bytes.data, size);
	bytes_free(&bytes);
	return error;
}

int device_helper_run(const char *action, const struct device_entry *entry, const char *word)
{
	char number[32] = "-";
	const char *words[] = {action, entry->uuid, number, word, NULL};

	if (*entry->name)
		(void)snprintf(number, sizeof(number), "%u:%u", entry->major_number,
			       entry->minor_number);
	return device_helper_ask_one(words, NULL, 0);
}

int device_helper_list(struct device_list *list)
{
	const char *words[] = {HELPER_LIST, NULL};
	struct bytes_buffer answer = {0};
	int error = device_helper_ask(words, &answer);

	list->entries = (void *)answer.data;
	list->count = answer.size / sizeof(*list->entries);
	for (size_t i = 0; i < list->count; i++)
		legs_cut_suffix(list->entries[i].name);
	device_list_sort(list);
	return error;
}
