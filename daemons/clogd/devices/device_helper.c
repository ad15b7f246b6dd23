/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/device_helper.h"

#include <string.h>

#include "daemons/clogd/devices/helper_packet.h"
#include "daemons/clogd/devices/helper_waits.h"
#include "daemons/clogd/process/launcher.h"
#include "daemons/shared/dm/legs_plan.h"

/*
 * When a leg fails, writes wait for these helpers one after the other. So they go before the application, and before the
 * helpers that the same failure starts but no write waits for.
 */
static int niceness_of(enum helper_action action)
{
	if (helper_action_changes_legs(action) || action == HELPER_FLUSH)
		return -20;
	return action == HELPER_LOOK ? -10 : 0;
}

int device_helper_ask(const struct helper_request *request, struct bytes_buffer *answer)
{
	struct helper_wait wait = {.request = request};
	struct bytes_buffer packet = {0};
	int error;

	helper_packet_make(request, &packet);
	error = launcher_run(packet.data, packet.size, niceness_of(request->action), answer,
			     (struct launcher_watch){helper_waits_note, &wait});
	helper_waits_end(&wait);
	bytes_free(&packet);
	return error;
}

int device_helper_ask_one(const struct helper_request *request, void *answer, size_t size)
{
	struct bytes_buffer bytes = {0};
	int error = device_helper_ask(request, &bytes);

	if (size && bytes.size == size)
		memcpy(answer, bytes.data, size);
	bytes_free(&bytes);
	return error;
}

int device_helper_list(struct device_list *list)
{
	const struct helper_request request = {.action = HELPER_LIST};
	struct bytes_buffer answer = {0};
	int error = device_helper_ask(&request, &answer);

	list->entries = (void *)answer.data;
	list->count = answer.size / sizeof(*list->entries);
	for (size_t i = 0; i < list->count; i++)
		legs_cut_suffix(list->entries[i].name);
	device_list_sort(list);
	return error;
}
