/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sizes as people type them: "1024", "512K", "64 MiB", "1.5G", "100MB". All units are powers of 1024, also KB, MB, GB and TB:
 * a region of 512KB can mean nothing else.
 */
#ifndef CLOGD_COMMON_SIZE_TEXT_H
#define CLOGD_COMMON_SIZE_TEXT_H

#include "common/quantity_text.h"

enum size_kind {
	SIZE_WRONG, /* not a size, or beyond 64 bits; *number is unchanged */
	SIZE_PLAIN, /* a whole number without a unit */
	SIZE_BYTES, /* it has a unit; the number is in bytes, rounded down */
};

/* For messages that refuse a size. */
#define SIZE_UNITS "K, M, G or T (powers of 1024)"

enum size_kind size_parse(const char *text, uint64_t *number);
/* The same for a quantity that has been read. */
enum size_kind size_of_quantity(const struct quantity *quantity, uint64_t *number);
/* In sectors of 512 bytes: a plain number, one with "s" as in LVM, or a size that is a whole number of sectors. */
bool size_parse_sectors(const char *text, uint64_t *sectors);
/* With the largest unit that is exact: "32M", "1536K", "1000". */
void size_show(char text[QUANTITY_TEXT_SIZE], uint64_t bytes);

#endif
