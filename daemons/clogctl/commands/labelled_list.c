/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/labelled_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/disk_placeholder.h"
#include "daemons/shared/label_file.h"
#include "daemons/shared/legs_plan.h"

/* It leaves room for the suffixes of the UUID and of the devices below the mirror. */
#define NAME_LENGTH_MAX 64

static struct labelled_mirror *need_mirror(struct labelled_list *list,
					   const struct label_record *record)
{
	struct labelled_mirror *mirror;

	for (size_t i = list->count; i-- > 0;)
		if (strcmp(list->mirrors[i].uuid, record->uuid) == 0)
			return &list->mirrors[i];
	list->mirrors = memory_resize(list->mirrors, (list->count + 1) * sizeof(*mirror));
	mirror = &list->mirrors[list->count++];
	*mirror = (struct labelled_mirror){0};
	memcpy(mirror->name, record->name, sizeof(mirror->name));
	memcpy(mirror->uuid, record->uuid, sizeof(mirror->uuid));
	return mirror;
}

static void add_remembered(void *list, const struct label_record *record)
{
	need_mirror(list, record)->is_remembered = true;
}

static int compare_mirrors(const void *one, const void *other)
{
	const struct labelled_mirror *first = one;
	const struct labelled_mirror *second = other;
	int order = strcmp(first->name, second->name);

	return order ? order : strcmp(first->uuid, second->uuid);
}

static void sort_mirrors(struct labelled_list *list)
{
	if (list->count)
		qsort(list->mirrors, list->count, sizeof(*list->mirrors), compare_mirrors);
}

void labelled_list_recall(struct labelled_list *list)
{
	*list = (struct labelled_list){0};
	label_file_list(list, add_remembered);
	sort_mirrors(list);
}

void labelled_list_take(struct labelled_list *list)
{
	labelled_list_recall(list);
	label_scan_take(LABEL_SCAN_ALL, LABEL_DISK_HURRIED_MS, &list->scan);
	for (size_t i = 0; i < list->scan.count; i++) {
		const struct label *label = &list->scan.disks[i].label;

		if (label->kind == LABEL_VALID && label->record.generation)
			need_mirror(list, &label->record)->is_on_disks = true;
	}
	sort_mirrors(list);
}

void labelled_list_free(struct labelled_list *list)
{
	label_scan_free(&list->scan);
	free(list->mirrors);
	*list = (struct labelled_list){0};
}

const char *labelled_plain_name(const char *word)
{
	static const char folder[] = "/dev/mapper/";

	return strncmp(word, folder, strlen(folder)) == 0 ? word + strlen(folder) : word;
}

const char *labelled_name_flaw(const char *name)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+.-";

	if (!*name || strlen(name) > NAME_LENGTH_MAX || name[strspn(name, allowed)] ||
	    strchr(".-", *name))
		return "a name has 1 to 64 letters, digits and the characters _+.-, and begins "
		       "with neither a dot nor a dash";
	if (strcmp(name, "control") == 0 || strstr(name, "-clogd-") ||
	    strncmp(name, DISK_PLACEHOLDER_PREFIX, strlen(DISK_PLACEHOLDER_PREFIX)) == 0 ||
	    strcmp(name, LEGS_NOTHING) == 0)
		return "that name is reserved for an internal device";
	return NULL;
}

/* A node may remember a mirror that was destroyed while it was down, and see the old disk of another one. */
static int rank(const struct labelled_mirror *mirror)
{
	return 2 * mirror->is_on_disks + mirror->is_remembered;
}

const struct labelled_mirror *labelled_list_find(const struct labelled_list *list, const char *word,
						 char reason[LABELLED_REASON_SIZE])
{
	const char *name = labelled_plain_name(word);
	const struct labelled_mirror *found = NULL;
	const struct labelled_mirror *namesake = NULL;

	for (size_t i = 0; i < list->count; i++) {
		const struct labelled_mirror *mirror = &list->mirrors[i];

		if (strcmp(mirror->uuid, word) == 0 && strcmp(mirror->name, name) != 0)
			return mirror;
		if (strcmp(mirror->name, name) != 0 || (found && rank(mirror) < rank(found)))
			continue;
		namesake = found && rank(mirror) == rank(found) ? found : NULL;
		found = mirror;
	}
	if (!found)
		(void)snprintf(reason, LABELLED_REASON_SIZE,
			       "no disk of this node has the label of a mirror with that name");
	else if (namesake)
		(void)snprintf(reason, LABELLED_REASON_SIZE,
			       "several mirrors have that name: give the UUID of one, %s or %s",
			       namesake->uuid, found->uuid);
	return namesake ? NULL : found;
}

bool labelled_list_has(const struct labelled_list *list, const char *word)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->mirrors[i].name, labelled_plain_name(word)) == 0)
			return true;
	return false;
}

struct label_reading *labelled_list_read(const struct labelled_list *list, const char *uuid)
{
	struct label_reading *reading = memory_new(1, sizeof(*reading));
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(&list->scan, uuid, &count);

	for (size_t i = 0; i < count && reading->count < DISK_PLACES; i++) {
		const struct label_disk *twin;

		if (label_scan_find(&list->scan, uuid, disks[i].label.header.id, &twin) ==
		    &disks[i])
			reading->disks[reading->count++] = disks[i];
	}
	label_scan_unmap_pages(&list->scan);
	label_reading_take(uuid, LABEL_DISK_PATIENT_MS, reading);
	return reading;
}

struct labelled_name labelled_disk_name(const char *number)
{
	struct labelled_name name;

	disk_name(&DISK_ROOTS, number, name.text);
	if (!*name.text)
		(void)snprintf(name.text, sizeof(name.text), "%s", number);
	return name;
}
