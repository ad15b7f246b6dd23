/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has the daemons copy the regions in which the legs of a mirror differ. */
#ifndef CLOGD_CLOGCTL_VERIFY_COPY_H
#define CLOGD_CLOGCTL_VERIFY_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/regionset.h"

/* "3-3,5-9", as many as fit, from that region on. Returns the region to continue with, or REGION_NONE. */
uint64_t verify_copy_list(const struct regionset *regions, uint64_t from, char *text, size_t size);

/* A copy from the first leg in use that is not among the places `passed_over`, a bit each, to the others. */
struct copy_step {
	const struct regionset *regions;
	uint16_t passed_over; /* includes those of the step before */
};

/*
 * Orders each step when the one before has ended. Returns how many were ordered: fewer than `count` if the daemons refuse, or a
 * copy takes minutes. What becomes of the legs that are passed over is said on `out`, or nowhere.
 */
size_t verify_copy(const char *uuid, const struct copy_step *steps, size_t count, FILE *out);
/* Waits for the end of a copy that was just ordered. False: it has not ended within minutes. */
bool verify_copy_wait(const char *uuid);
/*
 * The number of a leg in use that another program has written to, by its label; 0: there is none. The daemon reads the labels only
 * after writes, so it may not have noticed yet.
 */
int verify_copy_find_overwritten(const char *uuid);

#endif
