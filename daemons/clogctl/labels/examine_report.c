/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/labels/examine_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

static void add_text(struct json_object *object, const char *key, const char *text)
{
	json_object_object_add(object, key, json_object_new_string(text));
}

static void add_number(struct json_object *object, const char *key, uint64_t number)
{
	json_object_object_add(object, key, json_object_new_uint64(number));
}

static void add_flag(struct json_object *object, const char *key, bool flag)
{
	json_object_object_add(object, key, json_object_new_boolean(flag));
}

/* --- disks --- */

static const char *state_of(const struct label_disk *disk, const struct label_record *newest)
{
	static const char *const kinds[] = {[LABEL_NONE] = "no label",
					    [LABEL_DAMAGED] = "damaged label",
					    [LABEL_TOO_NEW] = "needs a newer clogd"};
	static const char *const states[] = {
		[LABEL_COMPLETE] = "complete",
		[LABEL_SYNCING] = "syncing",
		[LABEL_STALE] = "stale",
		[LABEL_SPARE] = "spare",
		[LABEL_ROLLED_BACK] = "rolled back",
		[LABEL_OVERWRITTEN] = "overwritten",
		[LABEL_DIVERGED] = "diverged",
		[LABEL_NO_MEMBER] = "not in a mirror",
	};

	if (disk->error)
		return "unreadable";
	if (disk->label.kind != LABEL_VALID)
		return kinds[disk->label.kind];
	return states[label_judge(newest, &disk->label)];
}

static bool has_log(const struct label_record *newest, const struct label *label)
{
	enum label_state state = label_judge(newest, label);

	return label_is_stand_in(newest->members[LEGS_LOG_PLACE].id) &&
	       !newest->entry.layout.log_in_memory &&
	       (state == LABEL_COMPLETE || state == LABEL_SYNCING);
}

/* Another device with the label of this disk, if the two cannot be told apart and are not paths to one disk; else NULL. */
static const struct label_disk *find_duplicate(const struct label_scan *scan,
					       const struct label_disk *disk)
{
	const struct label_disk *twin;
	const struct label_disk *found =
		label_scan_find(scan, disk->label.header.uuid, disk->label.header.id, &twin);

	if (!twin || label_disks_are_paths(found, twin))
		return NULL;
	return strcmp(found->number, disk->number) == 0 ? twin : found;
}

/* Replaces the state of a disk that is not used because it is a clone, or may be one. Returns whether it has. */
static bool describe_clone(const struct label_scan *scan, const struct label_disk *disk,
			   struct json_object *object)
{
	const struct label_disk *original = label_scan_find_original(scan, disk);
	const struct label_disk *other = original ? original : find_duplicate(scan, disk);
	bool is_clone = original || label_disk_is_clone(disk);

	if (!is_clone && !other)
		return false;
	add_text(object, "state", is_clone ? "clone" : "duplicate");
	if (original || !is_clone)
		add_text(object, "same_label_as", labelled_disk_name(other->number).text);
	return true;
}

static struct json_object *describe_disk(const struct label_scan *scan,
					 const struct label_disk *disk,
					 const struct label_record *newest)
{
	const struct label_header *header = &disk->label.header;
	int leg = label_record_place_of(newest, header->id) + 1;
	struct json_object *object = json_object_new_object();
	bool is_leg;

	add_text(object, "device", labelled_disk_name(disk->number).text);
	add_text(object, "state", state_of(disk, newest));
	if (*header->uuid) {
		add_text(object, "mirror", header->name);
		add_text(object, "uuid", header->uuid);
	} else if (*disk->hardware_id) {
		const struct label_file_mirror mirror =
			label_file_find_unlabelled(disk->hardware_id, "");

		if (*mirror.name)
			add_text(object, "mirror", mirror.name);
	}
	if (disk->label.kind != LABEL_VALID)
		return object;
	is_leg = !describe_clone(scan, disk, object);
	if (*disk->signature)
		add_text(object, "signature", disk->signature);
	add_text(object, "id", header->id);
	add_text(object, "hardware_id", header->hardware_id);
	add_number(object, "leg", (uint64_t)leg);
	add_flag(object, "newest", is_leg && label_judge(newest, &disk->label) == LABEL_COMPLETE);
	add_flag(object, "has_log", is_leg && has_log(newest, &disk->label));
	add_flag(object, "damaged_log", disk->label.has_damaged_log);
	add_flag(object, "damaged_map", label_disk_has_damaged_map(disk));
	add_number(object, "generation", disk->label.record.generation);
	add_number(object, "epoch", disk->label.record.entry.epoch);
	add_number(object, "created", header->created_s);
	add_number(object, "data_offset", header->data_offset_bytes);
	return object;
}

/* --- mirrors --- */

/* Legs whose labels cannot be read here. */
static struct json_object *describe_others(const struct label_scan *scan,
					   const struct label_reading *reading)
{
	const struct label_record *newest = &reading->newest;
	struct legs_layout layout = label_record_layout(newest);
	struct json_object *others = json_object_new_array();

	for (uint8_t place = 0; place < newest->shape.count; place++) {
		const char *id = newest->members[place].id;
		struct json_object *object;
		struct labelled_name disk;
		const struct label_disk *twin;
		const struct label_disk *found = label_scan_find(scan, newest->uuid, id, &twin);
		struct seen_disk seen;

		if (label_reading_find(reading, id) || (twin && !label_disk_is_clone(found)))
			continue;
		seen = disk_set_file_find_seen(newest->uuid, newest, id);
		object = json_object_new_object();
		add_number(object, "leg", place + 1U);
		add_text(object, "id", id);
		add_text(object, "wwid", seen.wwid);
		add_text(object, "last_path", seen.path);
		add_flag(object, "labelled", label_is_id(id));
		if (labelled_has_lost_label(newest, place, &disk))
			add_text(object, "device_without_label", disk.text);
		add_text(object, "state",
			 legs_is_complete(&layout, place) ? "complete"
			 : legs_uses(&layout, place)      ? "syncing"
							  : "not in use");
		json_object_array_add(others, object);
	}
	return others;
}

static struct json_object *describe_mirror(const struct label_scan *scan,
					   const struct labelled_mirror *mirror,
					   const struct label_reading *reading)
{
	const struct label_record *newest = &reading->newest;
	struct json_object *object = json_object_new_object();
	char options[LABEL_OPTIONS_SIZE];

	label_record_get_options(newest, options);
	add_text(object, "name", newest->name);
	add_text(object, "uuid", newest->uuid);
	add_text(object, "cluster", newest->cluster);
	add_flag(object, "own", mirror->owner == LABEL_OWN);
	add_number(
		object, "size",
		(newest->shape.size_sectors -
		 (label_has_option(newest, LABELLED_RESERVE) ? newest->region_size_sectors : 0)) *
			SECTOR_BYTES);
	add_number(object, "region_size", (uint64_t)newest->region_size_sectors * SECTOR_BYTES);
	add_text(object, "options", options);
	add_flag(object, "proven",
		 label_is_proof(newest, &reading->group) &&
			 !label_places(newest, &reading->group, LABEL_DIVERGED));
	json_object_object_add(object, "other_legs", describe_others(scan, reading));
	return object;
}

static bool is_of_mirror(const struct label_disk *disk, const char *uuid)
{
	return disk->label.kind == LABEL_VALID && strcmp(disk->label.header.uuid, uuid) == 0;
}

/* Sets `done` for the disks that it has added. */
static void add_mirror(const struct labelled_list *list, const struct labelled_mirror *mirror,
		       const struct label_disk *disks, size_t count, bool *done,
		       struct json_object *report)
{
	const char *uuid = mirror->uuid;
	struct label_reading *reading = labelled_list_read(list, uuid);

	if (reading->newest.generation)
		json_object_array_add(json_member(report, "mirrors"),
				      describe_mirror(&list->scan, mirror, reading));
	for (int place = 0; place < LEGS_MAX; place++)
		for (size_t i = 0; i < count; i++) {
			struct label_disk disk = disks[i];

			if (!is_of_mirror(&disk, uuid) ||
			    label_record_place_of(&reading->newest, disk.label.header.id) != place)
				continue;
			/* A label that was read before the newest record would look rolled back. */
			label_disk_read(&disk, 1, LABEL_DISK_HURRIED_MS);
			json_object_array_add(json_member(report, "disks"),
					      describe_disk(&list->scan, &disk, &reading->newest));
			done[i] = true;
		}
	free(reading);
}

struct json_object *examine_report(const struct labelled_list *list, const struct label_disk *named,
				   size_t count)
{
	static const struct label_record none;
	const struct label_disk *disks = named ? named : list->scan.disks;
	struct json_object *report = json_object_new_object();
	bool *done;

	if (!named)
		count = list->scan.count;
	done = memory_new(count + 1, sizeof(*done));
	json_object_object_add(report, "mirrors", json_object_new_array());
	json_object_object_add(report, "disks", json_object_new_array());
	for (size_t i = 0; i < list->count; i++) {
		bool is_wanted = !named;

		for (size_t j = 0; j < count && !is_wanted; j++)
			is_wanted = is_of_mirror(&disks[j], list->mirrors[i].uuid);
		if (is_wanted)
			add_mirror(list, &list->mirrors[i], disks, count, done, report);
	}
	for (size_t i = 0; i < count; i++)
		if (!done[i])
			json_object_array_add(json_member(report, "disks"),
					      describe_disk(&list->scan, &disks[i], &none));
	free(done);
	return report;
}

/* --- text --- */

static bool is_leg_of(struct json_object *disk, struct json_object *mirror)
{
	return json_number(disk, "leg") &&
	       strcmp(json_string(disk, "uuid"), json_string(mirror, "uuid")) == 0;
}

static void print_leg(struct json_object *disk, FILE *out)
{
	struct disk_text wwid = disk_name_text("", json_string(disk, "hardware_id"), "");
	const char *other = json_string(disk, "same_label_as");
	const char *signature = json_string(disk, "signature");
	bool is_clone = strcmp(json_string(disk, "state"), "clone") == 0;
	char offset[TEXT_NUMBER];

	text_bytes(offset, sizeof(offset), json_number(disk, "data_offset"));
	fprintf(out, "  leg %" PRIu64 "  %s: %s%s%s%s%s%s%s", json_number(disk, "leg"),
		json_string(disk, "device"), json_string(disk, "state"), *other ? " of " : "",
		other, *signature ? " with " : "", signature,
		json_flag(disk, "newest") ? ", newest" : "",
		json_flag(disk, "has_log") ? ", has the log" : "");
	fprintf(out, "; generation %" PRIu64 ", data offset %s", json_number(disk, "generation"),
		offset);
	if (*wwid.text)
		fprintf(out, ", %s%s", is_clone ? "labelled for " : "", wwid.text);
	fputc('\n', out);
	if (json_flag(disk, "damaged_log"))
		fputs("    Its copy of the log is damaged. The next start or change of legs "
		      "repairs "
		      "that.\n",
		      out);
	if (json_flag(disk, "damaged_map"))
		fputs("    Its write map is damaged. After the next start or change of legs, all "
		      "regions count as written.\n",
		      out);
}

/* `is_redundant`: another leg that is here has all data. */
static void print_other_leg(struct json_object *leg, const char *mirror, bool is_redundant,
			    FILE *out)
{
	const char *device = json_string(leg, "device_without_label");
	struct disk_text disk =
		disk_name_text(device, json_string(leg, "wwid"), json_string(leg, "last_path"));
	uint64_t number = json_number(leg, "leg");

	fprintf(out, "  leg %" PRIu64 "  %s: %s; last known as %s\n", number,
		*disk.text ? disk.text : json_string(leg, "id"),
		*device                      ? "has lost its label"
		: json_flag(leg, "labelled") ? "absent"
					     : "has no label",
		json_string(leg, "state"));
	if (*device && is_redundant)
		fprintf(out,
			"    If no other program needs that disk, this labels it for a full copy:\n"
			"    clogctl repair --mirror %s --leg %" PRIu64 " %s\n",
			mirror, number, device);
	else if (*device)
		fputs("    It may still have the data: see 'clogctl repair --help'.\n", out);
}

static void print_mirror(struct json_object *mirror, struct json_object *disks, FILE *out)
{
	struct json_object *others = json_member(mirror, "other_legs");
	struct json_object *best = NULL;
	char size[TEXT_NUMBER];
	char region[TEXT_NUMBER];

	text_bytes(size, sizeof(size), json_number(mirror, "size"));
	text_bytes(region, sizeof(region), json_number(mirror, "region_size"));
	fprintf(out, "%s: %s in regions of %s, UUID %s%s%s\n", json_string(mirror, "name"), size,
		region, json_string(mirror, "uuid"),
		*json_string(mirror, "cluster") ? ", cluster " : "",
		json_string(mirror, "cluster"));
	for (size_t i = 0; i < json_length(disks); i++) {
		struct json_object *disk = json_at(disks, i);

		if (!is_leg_of(disk, mirror))
			continue;
		print_leg(disk, out);
		if (!best || (json_flag(disk, "newest") && !json_flag(best, "newest")))
			best = disk;
	}
	for (size_t i = 0; i < json_length(others); i++)
		print_other_leg(json_at(others, i), json_string(mirror, "name"),
				best && json_flag(best, "newest"), out);
	if (!json_flag(mirror, "own"))
		fputs("  It is not known to be this cluster's, and is not started at boot.\n", out);
	if (!json_flag(mirror, "proven"))
		fputs("  These labels alone do not prove which leg is the newest.\n", out);
	if (best)
		fprintf(out,
			"  To read leg %" PRIu64 " without clogd:\n    losetup --find --show "
			"--read-only --offset %" PRIu64 " --sizelimit %" PRIu64 " %s\n",
			json_number(best, "leg"), json_number(best, "data_offset"),
			json_number(mirror, "size"), json_string(best, "device"));
}

void examine_report_print(struct json_object *report, FILE *out)
{
	struct json_object *mirrors = json_member(report, "mirrors");
	struct json_object *disks = json_member(report, "disks");

	for (size_t i = 0; i < json_length(mirrors); i++) {
		fputs(i ? "\n" : "", out);
		print_mirror(json_at(mirrors, i), disks, out);
	}
	for (size_t i = 0; i < json_length(disks); i++) {
		struct json_object *disk = json_at(disks, i);

		if (json_number(disk, "leg"))
			continue;
		fprintf(out, "%s: %s", json_string(disk, "device"), json_string(disk, "state"));
		if (*json_string(disk, "mirror"))
			fprintf(out, "; it %s %s",
				*json_string(disk, "uuid") ? "was labelled for" : "belongs to",
				json_string(disk, "mirror"));
		fputc('\n', out);
	}
	if (!json_length(mirrors) && !json_length(disks))
		fputs("No disk of this node has a label.\n", out);
}
