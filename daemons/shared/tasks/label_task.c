/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/tasks/label_task.h"

#include <string.h>

struct json_object *label_task_check_encode(const struct label_task_check *check)
{
	struct json_object *json = json_object_new_object();
	struct json_object *disks = json_object_new_array();

	json_object_object_add(json, "task", json_object_new_string(LABEL_TASK_CHECK));
	json_object_object_add(json, "name", json_object_new_string(check->name));
	json_object_object_add(json, "claim", json_object_new_string(check->claim));
	json_object_object_add(json, "disks", disks);
	for (size_t i = 0; i < check->count; i++) {
		const struct label_task_disk *from = &check->disks[i];
		struct json_object *to = json_object_new_object();

		json_object_object_add(to, "path", json_object_new_string(from->disk.path));
		json_object_object_add(to, "id", json_object_new_string(from->disk.id));
		json_object_object_add(to, "sectors", json_object_new_uint64(from->disk.sectors));
		json_object_object_add(to, "token", json_object_new_uint64(from->disk.token));
		json_object_object_add(to, "kept", json_object_new_boolean(from->is_kept));
		json_object_object_add(to, "signature",
				       json_object_new_boolean(from->has_signature));
		json_object_array_add(disks, to);
	}
	return json;
}

static bool get_text(struct json_object *json, const char *key, char *text, size_t size)
{
	const char *value = json_object_get_string(json_object_object_get(json, key));

	if (!value || strlen(value) >= size)
		return false;
	memcpy(text, value, strlen(value) + 1);
	return true;
}

bool label_task_check_decode(struct json_object *json, struct label_task_check *check)
{
	struct json_object *disks = json_object_object_get(json, "disks");

	*check = (struct label_task_check){0};
	if (!get_text(json, "name", check->name, sizeof(check->name)) ||
	    !get_text(json, "claim", check->claim, sizeof(check->claim)) ||
	    !json_object_is_type(disks, json_type_array) ||
	    json_object_array_length(disks) > LEGS_MAX)
		return false;
	for (; check->count < json_object_array_length(disks); check->count++) {
		struct json_object *from = json_object_array_get_idx(disks, check->count);
		struct label_task_disk *to = &check->disks[check->count];

		if (!get_text(from, "path", to->disk.path, sizeof(to->disk.path)) ||
		    !get_text(from, "id", to->disk.id, sizeof(to->disk.id)))
			return false;
		to->disk.sectors = json_object_get_uint64(json_object_object_get(from, "sectors"));
		to->disk.token = json_object_get_uint64(json_object_object_get(from, "token"));
		to->is_kept = json_object_get_boolean(json_object_object_get(from, "kept"));
		to->has_signature =
			json_object_get_boolean(json_object_object_get(from, "signature"));
	}
	return true;
}
