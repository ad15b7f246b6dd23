/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A device-mapper table line for a cluster mirror, made of sizes and names that were looked up before. */
#ifndef CLOGD_DAEMONS_TABLE_LINE_H
#define CLOGD_DAEMONS_TABLE_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/logargs.h"

#define TABLE_LEGS_MAX    9 /* dm-raid1.c: the copies that kcopyd writes at once, and the source */
#define TABLE_UUID_MAX    128 /* characters */
#define TABLE_LINE_SIZE   4096
#define TABLE_BELOW_MAX   32
#define TABLE_REGION_SIZE 1024 /* sectors, where none is given */

struct table_device {
	const char *path;
	uint64_t bytes;
	uint64_t number;      /* of the device: two paths of one device have the same */
	uint32_t block_bytes; /* nothing smaller is read or written; 0: not known */
	/* Numbers of all that it lies on: the disk of a partition, what a volume is made of, and so on. */
	uint64_t below[TABLE_BELOW_MAX];
	size_t below_count;
	bool is_placeholder; /* it stands for a disk that is missing, and fails all I/O */
};

struct table_request {
	const char *uuid;
	struct table_device legs[TABLE_LEGS_MAX];
	size_t leg_count;
	struct table_device spares[TABLE_LEGS_MAX];
	size_t spare_count;
	struct table_device log; /* path NULL: the log is kept in memory */
	uint64_t region_size_sectors;
	uint64_t size_sectors; /* 0: as large as the smallest leg */
	uint64_t
		least_sectors; /* the size that the mirror has had, unless it is meant to shrink; or 0 */
	enum log_sync sync;
	bool block_on_error;
	bool integrated_flush;
	uint32_t devices_id; /* 0: none */
	uint8_t first_leg; /* legs[0] is that one of legs and spares in their usual order, from 0 */
	bool keeps_marks;  /* the kernel's log is that of the module dm-log-clogd */
};

/* Of legs and spares in their usual order. The kernel reads from the leg that is named first, and copies it. */
void table_line_put_first(struct table_request *request, uint8_t place);
/* The UUID, the paths and their number are such as table_line() accepts. */
bool table_line_has_valid_names(const struct table_request *request);
/* The line, without a newline, as the kernel reads it: a backslash in a path is there twice. 0, or -EINVAL with a sentence: what is wrong and what is allowed. */
int table_line(const struct table_request *request, char *line, size_t line_size, char *reason,
	       size_t reason_size);

#endif
