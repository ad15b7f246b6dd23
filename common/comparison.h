/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `clogctl verify` has found out about a mirror's legs: as daemons tell each other, and keep it. */
#ifndef CLOGD_COMMON_COMPARISON_H
#define CLOGD_COMMON_COMPARISON_H

#include <stdint.h>

#include "common/bytes.h"

struct comparison {
	uint32_t node;   /* that has read the legs */
	uint64_t said_s; /* Unix time; of two the later one holds */
	uint64_t
		ended_s; /* when the last one that read all regions ended, Unix time; 0: none has */
	uint64_t regions; /* that were read; of these: */
	uint64_t differing;
	uint64_t unproven; /* they seem to differ, and were written all the time */
	uint64_t unreadable;
	uint64_t
		discarded; /* 0, unless version 1.0 has compared and taken differences for discards */
};

void comparison_encode(const struct comparison *comparison, struct bytes_buffer *buffer);
/* Fails the reader when it makes no sense. */
void comparison_decode(struct bytes_reader *reader, struct comparison *comparison);

#endif
