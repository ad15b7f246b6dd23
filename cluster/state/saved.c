/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/saved.h"

#include "common/bytes.h"

void saved_devices_encode(struct saved_devices devices, uint8_t bytes[SAVED_DEVICES_BYTES])
{
	bytes_store(bytes, devices.devices_id, sizeof(uint32_t));
	bytes_store(bytes + sizeof(uint32_t), devices.changeovers, sizeof(uint64_t));
}

bool saved_devices_decode(const struct saved *saved, struct saved_devices *devices)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, saved->bytes, saved->size);
	devices->devices_id = bytes_get_u32(&reader);
	devices->changeovers = bytes_get_u64(&reader);
	return bytes_reader_done(&reader);
}
