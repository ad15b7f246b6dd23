/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/tasks/redefine_text.h"

#include <stdio.h>
#include <string.h>

static void put_number(struct json_object *object, const char *key, uint64_t value)
{
	json_object_object_add(object, key, json_object_new_uint64(value));
}

static void put_string(struct json_object *object, const char *key, const char *value)
{
	json_object_object_add(object, key, json_object_new_string(value));
}

static uint64_t get_number(struct json_object *object, const char *key)
{
	return json_object_get_uint64(json_object_object_get(object, key));
}

static void get_string(struct json_object *object, const char *key, char *text, size_t size)
{
	const char *value = json_object_get_string(json_object_object_get(object, key));

	(void)snprintf(text, size, "%s", value ? value : "");
}

/* An object for a new disk, the present place for one that stays. */
static struct json_object *encode_place(const struct redefine_text *text, uint8_t place)
{
	const struct new_disk *disk = &text->disks[place];
	struct json_object *object;

	if (text->redefinition.sources[place] != DISK_IS_NEW)
		return json_object_new_int(text->redefinition.sources[place]);
	object = json_object_new_object();
	put_string(object, "path", disk->path);
	put_string(object, "id", disk->id);
	put_string(object, "label", text->labels[place]);
	put_number(object, "sectors", disk->sectors);
	put_number(object, "token", disk->token);
	return object;
}

struct json_object *redefine_text_encode(const struct redefine_text *text, const char *task)
{
	const struct mirror_shape *shape = &text->redefinition.shape;
	struct json_object *json = json_object_new_object();
	struct json_object *disks = json_object_new_array();

	if (task)
		put_string(json, "task", task);
	if (*text->claim)
		put_string(json, "claim", text->claim);
	put_number(json, "base_id", text->redefinition.base_id);
	put_number(json, "has_labels", text->redefinition.has_labels);
	put_number(json, "devices_id", shape->devices_id);
	put_number(json, "spares", shape->spares);
	put_number(json, "sectors", shape->size_sectors);
	put_number(json, "block_on_error", text->switches.block_on_error);
	put_number(json, "integrated_flush", text->switches.integrated_flush);
	for (uint8_t place = 0; place < shape->count; place++)
		json_object_array_add(disks, encode_place(text, place));
	json_object_object_add(json, "disks", disks);
	if (shape->has_log)
		json_object_object_add(json, "log", encode_place(text, LEGS_LOG_PLACE));
	return json;
}

static bool decode_place(struct json_object *object, uint8_t place, struct redefine_text *text)
{
	struct new_disk *disk = &text->disks[place];
	uint64_t source = json_object_get_uint64(object);

	if (json_object_is_type(object, json_type_int)) {
		text->redefinition.sources[place] = (uint8_t)source;
		return source < DISK_PLACES;
	}
	if (!json_object_is_type(object, json_type_object))
		return false;
	get_string(object, "path", disk->path, sizeof(disk->path));
	get_string(object, "id", disk->id, sizeof(disk->id));
	get_string(object, "label", text->labels[place], sizeof(text->labels[place]));
	disk->sectors = get_number(object, "sectors");
	disk->token = get_number(object, "token");
	return true;
}

bool redefine_text_decode(struct json_object *json, struct redefine_text *text)
{
	struct json_object *disks = json_object_object_get(json, "disks");
	struct json_object *log = json_object_object_get(json, "log");
	size_t count =
		json_object_is_type(disks, json_type_array) ? json_object_array_length(disks) : 0;

	if (count > LEGS_MAX)
		return false;
	*text = (struct redefine_text){
		.redefinition.base_id = (uint32_t)get_number(json, "base_id"),
		.redefinition.has_labels = get_number(json, "has_labels"),
		.redefinition.shape = {.devices_id = (uint32_t)get_number(json, "devices_id"),
				       .count = (uint8_t)count,
				       .spares = (uint8_t)get_number(json, "spares"),
				       .has_log = log != NULL,
				       .size_sectors = get_number(json, "sectors")},
		.switches = {.block_on_error = get_number(json, "block_on_error"),
			     .integrated_flush = get_number(json, "integrated_flush")},
	};
	get_string(json, "claim", text->claim, sizeof(text->claim));
	memset(text->redefinition.sources, DISK_IS_NEW, sizeof(text->redefinition.sources));
	for (size_t place = 0; place < count; place++)
		if (!decode_place(json_object_array_get_idx(disks, place), (uint8_t)place, text))
			return false;
	return (!log || decode_place(log, LEGS_LOG_PLACE, text)) &&
	       redefinition_is_valid(&text->redefinition);
}
