/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/labels/repair_plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"

#define MIB (UINT64_C(1) << 20)

static bool __attribute__((format(printf, 2, 3)))
refuse(struct repair_plan *plan, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(plan->text, sizeof(plan->text), format, values);
	va_end(values);
	return false;
}

/* The offset follows from the mirror's size when the disk was labelled, or from the disk's. Either may have grown since. */
static bool find_offset(const struct repair_request *request, struct repair_plan *plan)
{
	const struct label_record *newest = &request->newest;
	struct label_header *header = &plan->header;
	struct label_header largest;

	label_lay_out(newest->shape.size_sectors, newest->region_size_sectors, header);
	label_lay_out(request->disk.sectors, newest->region_size_sectors, &largest);
	if (request->data_offset_bytes) {
		header->data_offset_bytes = request->data_offset_bytes;
		header->log_bytes = header->data_offset_bytes - header->log_offset_bytes;
	} else if (largest.data_offset_bytes > 2 * MIB) {
		return refuse(plan,
			      "the data on %s begins at 2M to %" PRIu64 "M, and at %" PRIu64
			      "M unless the mirror has grown: check that with 'losetup --offset', "
			      "and give --data-offset",
			      request->path, largest.data_offset_bytes / MIB,
			      header->data_offset_bytes / MIB);
	}
	if (label_room_sectors(header, request->disk.sectors, newest->region_size_sectors) <
	    newest->shape.size_sectors)
		return refuse(plan, "%s has no room for %s behind a data offset of %" PRIu64 "M",
			      request->path, newest->name, header->data_offset_bytes / MIB);
	return true;
}

static bool make_header(const struct repair_request *request, struct repair_plan *plan)
{
	const struct label_record *newest = &request->newest;
	const char *id = request->leg ? newest->members[request->leg - 1].id : "";

	if (!request->leg)
		return refuse(plan,
			      "no header is left on %s to tell which leg of %s it was: give --leg",
			      request->path, newest->name);
	if (!label_is_id(id))
		return refuse(plan, "%s has no leg %" PRIu32 " with a label", newest->name,
			      request->leg);
	for (size_t i = 0; i < request->group->count; i++)
		if (strcmp(request->group->labels[i]->header.id, id) == 0)
			return refuse(plan, "another disk has the label of leg %" PRIu32,
				      request->leg);
	memcpy(plan->header.id, id, DISK_ID_SIZE);
	memcpy(plan->header.name, newest->name, sizeof(newest->name));
	memcpy(plan->header.uuid, newest->uuid, sizeof(newest->uuid));
	memcpy(plan->header.hardware_id, request->disk.hardware_id, DISK_ID_SIZE);
	return find_offset(request, plan);
}

static bool find_header(const struct repair_request *request, struct repair_plan *plan)
{
	const struct label *label = &request->disk.label;
	int place;

	if (label->kind == LABEL_TOO_NEW)
		return refuse(plan, "the label of %s needs a newer clogd", request->path);
	if (*label->header.uuid && strcmp(label->header.uuid, request->newest.uuid) != 0)
		return refuse(plan, "%s was labelled for another mirror, %s", request->path,
			      label->header.name);
	if (label->kind == LABEL_VALID)
		plan->header = label->header;
	else if (!make_header(request, plan))
		return false;
	place = label_record_place_of(&request->newest, plan->header.id);
	if (place < 0)
		return refuse(plan, "%s has left the mirror %s: 'clogctl wipe' frees it",
			      request->path, request->newest.name);
	if (request->leg && request->leg != (uint32_t)place + 1)
		return refuse(plan, "%s is leg %d, not leg %" PRIu32, request->path, place + 1,
			      request->leg);
	if (request->data_offset_bytes &&
	    request->data_offset_bytes != plan->header.data_offset_bytes)
		return refuse(plan, "the data on %s begins at %" PRIu64 "M", request->path,
			      plan->header.data_offset_bytes / MIB);
	plan->place = (uint8_t)place;
	return true;
}

/* A leg without a label cannot show damage. */
static uint16_t find_intact(const struct repair_request *request, uint16_t complete)
{
	uint16_t intact = label_places(&request->newest, request->group, LABEL_COMPLETE);

	for (uint8_t place = 0; place < request->newest.shape.count; place++)
		if (!label_is_id(request->newest.members[place].id))
			intact |= complete & PLACE_BIT(place);
	return intact;
}

static bool plan_to_keep(const struct repair_request *request, uint16_t complete,
			 struct repair_plan *plan)
{
	const struct label_record *newest = &request->newest;
	struct label label = request->disk.label;

	label.header = plan->header;
	if (request->is_up)
		return refuse(plan,
			      "%s is up: run 'clogctl down %s' first, or leave out --keep-data",
			      newest->name, newest->name);
	if (label_places(newest, request->group, LABEL_COMPLETE))
		return refuse(
			plan,
			"another leg of %s is complete and intact: leave out --keep-data, and "
			"%s gets a copy of that",
			newest->name, request->path);
	if (!label_was_complete(newest, &label))
		return refuse(plan, "%s has never had all data of %s", request->path, newest->name);
	text_append(plan->text, sizeof(plan->text),
		    ", and what is on it now becomes the data of %s and overwrites the other legs",
		    newest->name);
	if (!(complete & PLACE_BIT(plan->place)))
		text_append(plan->text, sizeof(plan->text),
			    "; it is stale, so the writes that only those have are lost");
	return true;
}

bool repair_plan(const struct repair_request *request, struct repair_plan *plan)
{
	const struct label_record *newest = &request->newest;
	struct legs_layout layout = label_record_layout(newest);
	uint16_t complete = legs_places_complete(&layout);

	*plan = (struct repair_plan){0};
	if (!find_header(request, plan))
		return false;
	text_append(plan->text, sizeof(plan->text), "%s gets the label of leg %d of %s",
		    request->path, plan->place + 1, newest->name);
	if (*request->disk.signature)
		text_append(plan->text, sizeof(plan->text), " in place of its signature (%s)",
			    request->disk.signature);
	if (request->keeps_data)
		return plan_to_keep(request, complete, plan);
	if (!find_intact(request, complete))
		return refuse(
			plan,
			"no complete leg of %s is here and intact, from which %s could get a "
			"copy: connect one. If there is none, find the disk whose data is intact, "
			"and repair that first with --keep-data",
			newest->name, request->path);
	text_append(plan->text, sizeof(plan->text), ", and a full copy overwrites what is on it");
	return true;
}
