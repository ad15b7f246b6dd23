/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

/* It leaves room for the suffixes of the UUID and of the devices below the mirror. */
#define NAME_LENGTH_MAX 64
#define AGAIN_MS        100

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
	list->is_whole = label_file_list(list, add_remembered);
	sort_mirrors(list);
}

void labelled_list_take(struct labelled_list *list)
{
	activity_begin("read the labels of all disks");
	labelled_list_recall(list);
	label_scan_take(LABEL_SCAN_ALL, LABEL_DISK_HURRIED_MS, &list->scan);
	for (size_t i = 0; i < list->scan.count; i++) {
		const struct label *label = &list->scan.disks[i].label;
		struct labelled_mirror *mirror;

		if (label->kind == LABEL_TOO_NEW || !label->record.generation)
			continue;
		mirror = need_mirror(list, &label->record);
		mirror->is_on_disks = true;
		mirror->is_intact |= label->kind == LABEL_VALID && !label->is_overwritten;
	}
	sort_mirrors(list);
	activity_end();
}

/* Every daemon saves the disks of all mirrors that any node has used, and tells a daemon that joins. */
static bool is_known_to_cluster(const char *uuid)
{
	struct disk_set set;
	uint32_t node;
	bool is_known = disk_set_file_load(uuid, &set, &node);

	disk_set_free(&set);
	return is_known;
}

static void judge(const struct labelled_list *list, const struct label_cluster *cluster,
		  struct labelled_mirror *mirror)
{
	struct label_record newest = {0};
	bool is_known = label_file_load(mirror->uuid, &newest) || is_known_to_cluster(mirror->uuid);
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(&list->scan, mirror->uuid, &count);
	bool all_fit = true;

	for (const struct label_disk *disk = disks; count--; disk++) {
		const struct label_header *header = &disk->label.header;
		const struct label_disk *twin;
		const struct label_disk *best =
			label_scan_find(&list->scan, mirror->uuid, header->id, &twin);

		/* A copy beside its original says nothing. */
		if (best && best != disk)
			continue;
		/* Of two that cannot be told apart, the newer one may be a clone that another cluster has taken over. */
		if (twin ? !newest.generation : label_record_is_newer(&disk->label.record, &newest))
			newest = disk->label.record;
		all_fit = all_fit && label_fits_device(header, disk->hardware_id, disk->medium);
	}
	mirror->owner = label_find_owner(&newest, cluster, is_known, all_fit);
	memcpy(mirror->cluster, newest.cluster, sizeof(mirror->cluster));
}

/* Any device-set number will do for that question. */
static bool has_daemon_heard(const char *uuid)
{
	struct start_answer answer;

	(void)start_ask(uuid, 1, 0, false, &answer);
	return answer.verdict != ANSWER_WAITS;
}

void labelled_list_judge(struct labelled_list *list, const struct label_cluster *cluster)
{
	uint64_t until_ms = clock_now_ms() + START_PATIENCE_MS;

	activity_begin("find out whose mirrors these are");
	for (size_t i = 0; i < list->count; i++) {
		struct labelled_mirror *mirror = &list->mirrors[i];

		judge(list, cluster, mirror);
		if (mirror->owner == LABEL_OWN || mirror->owner == LABEL_OTHER_CLUSTER)
			continue;
		while (!has_daemon_heard(mirror->uuid) && clock_now_ms() < until_ms)
			clock_pause_ms(AGAIN_MS);
		judge(list, cluster, mirror);
	}
	activity_end();
}

void labelled_describe_owner(const struct labelled_mirror *mirror, char *text, size_t size)
{
	static const char *const doubts[] = {
		[LABEL_OTHER_NODES] = "its labels name other nodes",
		[LABEL_OTHER_DEVICE] = "its labels may be those of a guest or of another host",
		[LABEL_UNLABELLED_DISK] = "it names a disk that has no label",
	};

	if (mirror->owner != LABEL_OTHER_CLUSTER)
		(void)snprintf(text, size, "it is not known to any node of this cluster, and %s",
			       doubts[mirror->owner]);
	else if (*mirror->cluster)
		(void)snprintf(text, size, "it belongs to the cluster '%s'", mirror->cluster);
	else
		(void)snprintf(text, size, "it belongs to a standalone node");
}

void labelled_list_free(struct labelled_list *list)
{
	label_scan_free(&list->scan);
	free(list->mirrors);
	*list = (struct labelled_list){0};
}

bool labelled_is_destroyed(const char *uuid)
{
	struct disk_set set;
	uint32_t node;
	bool is_gone = disk_set_file_load(uuid, &set, &node) &&
		       disk_set_place_of(&set, LABELLED_DESTROYED) >= 0;

	disk_set_free(&set);
	return is_gone;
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

/*
 * How well the word fits; 0: not at all. A node may remember a mirror that was destroyed while it was down, and see the old disk
 * of another one.
 */
static int rank(const struct labelled_mirror *mirror, const char *word)
{
	bool has_name = strcmp(mirror->name, labelled_plain_name(word)) == 0;

	if (!has_name && strcmp(mirror->uuid, word) != 0)
		return 0;
	return 1 + 8 * (mirror->owner == LABEL_OWN) + 4 * !has_name + 2 * mirror->is_on_disks +
	       mirror->is_remembered;
}

const struct labelled_mirror *labelled_list_find(const struct labelled_list *list, const char *word,
						 char reason[LABELLED_REASON_SIZE])
{
	const struct labelled_mirror *found = NULL;
	const struct labelled_mirror *namesake = NULL;
	int best = 0;

	for (size_t i = 0; i < list->count; i++) {
		int fit = rank(&list->mirrors[i], word);

		if (!fit || fit < best)
			continue;
		namesake = fit == best ? found : NULL;
		found = &list->mirrors[i];
		best = fit;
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
		if (rank(&list->mirrors[i], word) &&
		    (list->mirrors[i].is_remembered || list->mirrors[i].owner == LABEL_OWN))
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
		const struct label_disk *found =
			label_scan_find(&list->scan, uuid, disks[i].label.header.id, &twin);

		/* If one of two is a clone, its label may tell of another cluster's changes. */
		if (found == &disks[i] && (!twin || label_disks_are_paths(found, twin)))
			reading->disks[reading->count++] = disks[i];
	}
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

struct disk_text labelled_absent_name(const struct label_record *record, uint8_t place)
{
	const char *id = record->members[place].id;
	struct seen_disk seen = disk_set_file_find_seen(record->uuid, record, id);

	return disk_name_text("", *seen.wwid || *seen.path ? seen.wwid : id, seen.path);
}

bool labelled_has_lost_label(const struct label_record *record, uint8_t place,
			     struct labelled_name *disk)
{
	const char *id = record->members[place].id;
	struct seen_disk seen = disk_set_file_find_seen(record->uuid, record, id);
	struct label_disk found = {0};

	if (place == LEGS_LOG_PLACE || !label_is_id(id) || !*seen.wwid ||
	    !disk_scan_find_wwid(&DISK_ROOTS, seen.wwid, found.number))
		return false;
	label_disk_read(&found, 1, LABEL_DISK_HURRIED_MS);
	*disk = labelled_disk_name(found.number);
	return !found.error &&
	       (found.label.kind == LABEL_NONE || found.label.kind == LABEL_DAMAGED);
}
