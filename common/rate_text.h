/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits of rates as people type them: "100M", "100MB/s", "1.5 GiB / s", "off". In bytes per second; 0: no limit. */
#ifndef CLOGD_COMMON_RATE_TEXT_H
#define CLOGD_COMMON_RATE_TEXT_H

#include "common/quantity_text.h"

#define RATE_TEXT_SIZE QUANTITY_TEXT_SIZE

/* For messages that refuse a rate: "'x' is not " RATE_WORDS. */
#define RATE_WORDS "'none' or a rate in bytes with a unit, such as 100M or 100MB/s"
/* The same for the limit of a resync. With less, a resync would take years. */
#define RATE_LIMIT_LEAST (64 * 1024)
#define RATE_LIMIT_WORDS "'none' or a rate from 64K, in bytes with a unit, such as 100M or 100MB/s"

/*
 * A number without a unit is refused, because other programs take it for KiB per second, and so is "100Mb", which usually
 * means bits. False: *rate is unchanged.
 */
bool rate_parse(const char *text, uint64_t *rate);
/* The same for the limit of a resync, rounded down to whole KiB. */
bool rate_parse_limit(const char *text, uint64_t *rate);
/* "none", "100M": a text that rate_parse_limit() of every released version accepts. */
void rate_show_limit(char text[RATE_TEXT_SIZE], uint64_t rate);

#endif
