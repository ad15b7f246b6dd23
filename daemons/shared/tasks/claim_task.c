/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/tasks/claim_task.h"

#include <stdio.h>

struct json_object *claim_task_encode(const struct disk_claim *claim)
{
	struct json_object *json = json_object_new_object();

	json_object_object_add(json, "task", json_object_new_string(CLAIM_TASK));
	json_object_object_add(json, "device", json_object_new_uint64(claim->device));
	json_object_object_add(json, "boot", json_object_new_string(claim->boot));
	json_object_object_add(json, "host", json_object_new_string(claim->host));
	return json;
}

static void get_text(struct json_object *json, const char *key, char *text, size_t size)
{
	const char *value = json_object_get_string(json_object_object_get(json, key));

	(void)snprintf(text, size, "%s", value ? value : "");
}

void claim_task_decode(struct json_object *json, struct disk_claim *claim)
{
	*claim = (struct disk_claim){
		.device = (uint32_t)json_object_get_uint64(json_object_object_get(json, "device"))};
	get_text(json, "boot", claim->boot, sizeof(claim->boot));
	get_text(json, "host", claim->host, sizeof(claim->host));
}
