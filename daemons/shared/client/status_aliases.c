/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/client/status_aliases.h"

#include "daemons/shared/client/json_read.h"

static const struct {
	const char *name, *alias;
} aliases[] = {
	{"active_on", "attached"},     {"log_writer", "writer"},
	{"device_set", "devices_id"},  {"device_set_changes", "changeovers"},
	{"resyncing", "recovering"},   {"unfenced", "lost"},
	{"unknown_writes", "unheard"},
};
#define ALIASES (sizeof(aliases) / sizeof(aliases[0]))

void status_aliases_add(struct json_object *log)
{
	for (size_t i = 0; i < ALIASES; i++)
		json_object_object_add(log, aliases[i].alias,
				       json_object_get(json_member(log, aliases[i].name)));
}

void status_aliases_remove(struct json_object *status)
{
	struct json_object *logs = json_member(status, "logs");

	for (size_t log = 0; log < json_length(logs); log++)
		for (size_t i = 0; i < ALIASES; i++)
			if (json_member(json_at(logs, log), aliases[i].alias))
				json_object_object_del(json_at(logs, log), aliases[i].alias);
}
