/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The legs of a mirror of this node, as device-mapper tells them, read past all caches. */
#ifndef CLOGD_CLOGCTL_LEG_READER_H
#define CLOGD_CLOGCTL_LEG_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/mirror_line.h"

#define LEG_NAME_SIZE 256

struct leg {
	char name[LEG_NAME_SIZE]; /* the path of its device */
	unsigned int major_number;
	unsigned int minor_number;
	uint64_t offset; /* of its data, in bytes */
	int descriptor;  /* -1: closed */
	uint8_t *buffer; /* owned */
};

struct leg_reader {
	char uuid[ULOG_UUID_SIZE];     /* of the log */
	char device[DEVICE_NAME_SIZE]; /* the mirror's */
	uint64_t bytes;
	uint64_t digest; /* of sizes and legs */
	struct leg legs[MIRROR_LEGS_MAX];
	size_t count; /* without what clogd uses in the place of a missing one: may be 1 */
	const uint8_t *contents[MIRROR_LEGS_MAX]; /* as leg_reader_read() returns it */
	size_t sector_bytes;  /* the least that can be read or go bad; known once they are open */
	uint16_t failed_legs; /* bits: those that the last read has failed on */
	size_t failed;        /* the leg that could not be read last */
	int error;            /* and why */
};

/* Finds them closed. 0; -ENOENT: no device here has that log; -ENODATA: it is only a part of its device; or another negative errno. */
int leg_reader_find(const char *uuid, struct leg_reader *reader);
void leg_reader_free(struct leg_reader *reader);
/* The leg on the device with that path, or `count`. */
size_t leg_reader_find_leg(const struct leg_reader *reader, const char *path);
/* Device-mapper has the same legs still. */
bool leg_reader_is_current(const struct leg_reader *reader);
/* 0 or a negative errno, with the leg in `failed`. While they are open they cannot be removed. */
int leg_reader_open(struct leg_reader *reader);
void leg_reader_close(struct leg_reader *reader);
/*
 * The same place of each leg, all read at once; at most VERIFIER_PIECE_BYTES, borrowed until the next call. NULL when one
 * cannot be read: `failed` and `error` say which, and why. `contents` still has the legs that are not among `failed_legs`.
 */
const uint8_t *const *leg_reader_read(struct leg_reader *reader, uint64_t offset, size_t bytes);

#endif
