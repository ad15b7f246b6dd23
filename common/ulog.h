/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's log requests, bytes <-> validated structs.
 *
 * Sources: <linux/dm-log-userspace.h>, drivers/md/dm-log-userspace-base.c and
 * -transfer.c (6.1), <linux/connector.h>. The request is the payload of a
 * struct cn_msg; both are in the byte order of this host.
 */
#ifndef CLOGD_COMMON_ULOG_H
#define CLOGD_COMMON_ULOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ULOG_UUID_SIZE      129 /* with NUL: DM_UUID_LEN */
#define ULOG_REQUEST_BYTES  160 /* sizeof(struct dm_ulog_request) without data */
#define ULOG_PAYLOAD_MAX    512 /* what a request may carry; the kernel sends at most 512 - 180 */
#define ULOG_REGIONS_MAX    64  /* ULOG_PAYLOAD_MAX / 8; the kernel groups at most 32 */
#define ULOG_REPLY_DATA_MAX 512 /* what a reply may carry */
/*
 * 1: Linux 2.6.31; 2: CTR may be answered with the name of a device; 3: FLUSH may carry marks. By
 * number: the headers of the machine that builds may be older than the kernel that asks.
 */
#define ULOG_VERSION_MAX 3
/*
 * The kernel repeats an unanswered request after this time, under a new number (DM_ULOG_RETRY_TIMEOUT in
 * dm-log-userspace-transfer.c). Its timers may be an eighth late.
 */
#define ULOG_REPEAT_MS 15000

/* DM_ULOG_*; the numbers are the kernel's. */
enum ulog_type {
	ULOG_CTR = 1,
	ULOG_DTR,
	ULOG_PRESUSPEND,
	ULOG_POSTSUSPEND,
	ULOG_RESUME,
	ULOG_GET_REGION_SIZE,
	ULOG_IS_CLEAN,
	ULOG_IN_SYNC,
	ULOG_FLUSH,
	ULOG_MARK_REGION,
	ULOG_CLEAR_REGION,
	ULOG_GET_RESYNC_WORK,
	ULOG_SET_REGION_SYNC,
	ULOG_GET_SYNC_COUNT,
	ULOG_STATUS_INFO,
	ULOG_STATUS_TABLE,
	ULOG_IS_REMOTE_RECOVERING,
};
#define ULOG_TYPE_MAX ULOG_IS_REMOTE_RECOVERING
/* Beside the type, of the bits that the kernel's protocol reserves: module/main.c waits for no answer. */
#define ULOG_UNANSWERED 0x100U
/*
 * An answer to IS_REMOTE_RECOVERING. The module lets this write pass, and all further ones until the next suspend
 * (module/mark_cache.h). A kernel without it takes every answer but 0 for "wait", and asks again.
 */
#define ULOG_ASK_NO_MORE 2
/*
 * The region of an answer "none" to GET_RESYNC_WORK: the mirror has only one leg. The module then keeps marks until the next
 * suspend, as if all were in sync (module/mark_cache.h). A kernel without it ignores the region of that answer.
 */
#define ULOG_ONLY_LEG 0x6f6e6c79206c6567ULL

/* In IS_CLEAN and CLEAR_REGION the module can name a range: its first region, with the length in the upper half. */
static inline bool ulog_is_range(uint64_t region)
{
	return region > UINT32_MAX;
}

/* The region behind it, but at most `region_count`: the last extent of a mirror may be shorter than the others. */
static inline uint64_t ulog_range_end(uint64_t range, uint64_t region_count)
{
	uint64_t end = (uint32_t)range + (range >> 32);

	return end < region_count ? end : region_count;
}

/* A request whose shape is right: sizes fit the type, the uuid is NUL-terminated and not empty. */
struct ulog_request {
	uint64_t luid;
	char uuid[ULOG_UUID_SIZE];
	uint32_t version; /* 1, 2 or 3 */
	uint32_t seq;
	enum ulog_type type;
	bool unanswered; /* nobody waits for the reply */
	/*
	 * MARK, CLEAR, FLUSH, IS_CLEAN, IN_SYNC, IS_REMOTE_RECOVERING and
	 * SET_REGION_SYNC have regions; they are not range checked.
	 */
	uint32_t region_count;
	uint64_t regions[ULOG_REGIONS_MAX];
	bool in_sync; /* SET_REGION_SYNC */
	/* CTR: the NUL was counted, so the kernel has no room for a payload */
	bool reconnect;
	char constructor[ULOG_PAYLOAD_MAX + 1]; /* CTR: the string, NUL-terminated */
};

/* A reply. `data` in host byte order, as the kernel's shapes have it. */
struct ulog_reply {
	uint64_t luid;
	char uuid[ULOG_UUID_SIZE];
	uint32_t version;
	uint32_t seq;
	enum ulog_type type;
	bool unanswered; /* as the request: not to be sent */
	int32_t error;   /* 0 or negative errno */
	uint32_t data_size;
	uint8_t data[ULOG_REPLY_DATA_MAX];
};

/* Copies a uuid into an array of ULOG_UUID_SIZE; a longer one is our bug. */
void ulog_uuid_copy(char *to, const char *from);

/* The name of a file about a uuid, which may hold any byte: a digest of it, in sixteen digits. */
#define ULOG_UUID_FILE_SIZE 17
void ulog_uuid_file(const char *uuid, char name[ULOG_UUID_FILE_SIZE]);

/* It has marks: MARK, or with integrated flush also FLUSH. Writes wait for the answer. */
bool ulog_has_marks(const struct ulog_request *request);

/* "CTR", "RESUME", …; "?" for an unknown number. */
const char *ulog_type_name(enum ulog_type type);

/*
 * Decodes one request. 0, or:
 *  -EBADMSG   too short for a request, or a data_size beyond the bytes given: nothing can be answered;
 *  -EPROTO    unknown version (0 or above ULOG_VERSION_MAX);
 *  -ENOSYS    unknown type;
 *  -EINVAL    payload of a wrong size, uuid empty or without NUL.
 * For all but -EBADMSG luid, version, seq, type, unanswered and what there is of the uuid are set, for ulog_reply_init().
 */
int ulog_request_decode(const void *bytes, size_t size, struct ulog_request *request);

/* The empty success reply to a request; the setters below fill it. */
void ulog_reply_init(struct ulog_reply *reply, const struct ulog_request *request);
void ulog_reply_set_u64(struct ulog_reply *reply, uint64_t value);
void ulog_reply_set_pair(struct ulog_reply *reply, uint64_t first, uint64_t second);
/* -ESRCH: the kernel acts as if nobody had listened to the request. */
void ulog_reply_set_no_server(struct ulog_reply *reply);
#define ULOG_STATUS_SIZE 80 /* of the longest line of a status; device-mapper offers more */
/* The string, with its NUL when `count_nul` (CTR's device name; the status lines do not count it). -ENOSPC when too long. */
int ulog_reply_set_string(struct ulog_reply *reply, const char *string, bool count_nul);

/*
 * Encodes a reply as struct dm_ulog_request with data. Returns the number of
 * bytes written, or -ENOSPC. out needs at most ULOG_REQUEST_BYTES + ULOG_REPLY_DATA_MAX.
 */
int ulog_reply_encode(const struct ulog_reply *reply, void *out, size_t capacity);

/* The other direction, for tests, the simulator and the benchmark: encode a request, decode a reply. */
int ulog_request_encode(const struct ulog_request *request, void *out, size_t capacity);
int ulog_reply_decode(const void *bytes, size_t size, struct ulog_reply *reply);

#endif
