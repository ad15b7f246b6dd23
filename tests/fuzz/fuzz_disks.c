/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages about disk sets: what is accepted can be encoded again, and whatever is learnt from it stays valid. */
#include <assert.h>

#include "cluster/state/record/wire_disks.h"
#include "tests/fuzz/fuzz.h"

static void check_again(const struct disks_message *message, bool has_uuid)
{
	struct bytes_buffer buffer = {0};
	struct disks_message again;
	int result;

	disks_message_encode(message, &buffer);
	result = disks_message_decode(buffer.data, buffer.size, has_uuid, &again);
	assert(result == 0 && buffer.size <= DISK_SET_BYTES_MAX);
	disks_message_free(&again);
	bytes_free(&buffer);
}

/* The set's own identities, each in the next place. */
static void learn_from_itself(const struct disk_set *set, uint16_t replaced)
{
	struct disk_list list = {.shape = set->shape};
	struct disks_message next = {.kind = DISKS_KNOWN};

	for (uint8_t place = 0; place < set->shape.count; place++) {
		const char *id = disk_set_id_at(set, (place + 1) % set->shape.count, "");

		for (size_t i = 0; id[i]; i++)
			list.ids[place][i] = id[i];
	}
	if (set->former_ids[0] && replaced & 1)
		list.shape.devices_id = set->former_ids[0];
	if (!disk_set_learn(set, 1, &list, replaced, UINT16_MAX, &next.set))
		return;
	check_again(&next, true);
	disks_message_free(&next);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (int has_uuid = 0; has_uuid <= 1; has_uuid++) {
		struct disks_message message;

		if (disks_message_decode(data, size, has_uuid, &message) < 0)
			continue;
		check_again(&message, has_uuid);
		if (message.kind == DISKS_CHANGE)
			learn_from_itself(&message.set, message.places);
		disks_message_free(&message);
	}
	return 0;
}
