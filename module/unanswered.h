/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * CLEARs that the daemon does not answer, for both modules. They go past the kernel's log "userspace", because its requests wait
 * for a daemon, and a device must come to its suspend without one.
 */
#ifndef CLOGD_MODULE_UNANSWERED_H
#define CLOGD_MODULE_UNANSWERED_H

#include <linux/connector.h>
#include <linux/dm-dirty-log.h>
#include <linux/dm-log-userspace.h>
#include <linux/string.h>

#define UNANSWERED_REGIONS_MAX 32
/* Of the bits that the protocol reserves. */
#define UNANSWERED_REQUEST 0x100

struct unanswered {
	u64 luid;
	char uuid[DM_UUID_LEN];
	u8 message[sizeof(struct cn_msg) + sizeof(struct dm_ulog_request) +
		   UNANSWERED_REGIONS_MAX * sizeof(u64)] __aligned(8);
};

/* `log` is of the type "userspace", and has checked the length of its UUID. */
static inline void unanswered_init(struct unanswered *sender, const struct dm_dirty_log *log,
				   const char *uuid)
{
	/* As userspace_ctr() makes it. */
	sender->luid = (unsigned long)log->context;
	strscpy(sender->uuid, uuid, sizeof(sender->uuid));
}

/* One call at a time. False: there was no memory for the message. */
static inline bool unanswered_clear(struct unanswered *sender, const uint64_t *regions,
				    unsigned int count, gfp_t how)
{
	struct cn_msg *message = (struct cn_msg *)sender->message;
	struct dm_ulog_request request = {
		.luid = sender->luid,
		.version = DM_ULOG_REQUEST_VERSION,
		.request_type = DM_ULOG_CLEAR_REGION | UNANSWERED_REQUEST,
		.data_size = count * sizeof(*regions),
	};
	int error;

	memcpy(request.uuid, sender->uuid, sizeof(request.uuid));
	memset(message, 0, sizeof(*message));
	message->id.idx = CN_IDX_DM;
	message->id.val = CN_VAL_DM_USERSPACE_LOG;
	message->seq = request.seq;
	message->len = sizeof(request) + request.data_size;
	memcpy(message->data, &request, sizeof(request));
	memcpy(message->data + sizeof(request), regions, request.data_size);
	error = cn_netlink_send(message, 0, CN_IDX_DM, how);
	/* Without a daemon there is nobody to tell: the next one has the device suspended. */
	return !error || error == -ESRCH;
}

#endif
