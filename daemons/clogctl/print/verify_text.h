/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `clogctl verify` has found, for people and for programs. */
#ifndef CLOGD_CLOGCTL_VERIFY_TEXT_H
#define CLOGD_CLOGCTL_VERIFY_TEXT_H

#include <json-c/json.h>
#include <stdio.h>

#include "daemons/clogctl/compare/bad_sectors.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/compare/verifier.h"

/* The mirror that a finding is about. */
struct verify_subject {
	const char *title; /* of the log */
	uint64_t region_sectors;
	uint64_t sectors;
	const char *const *legs; /* names of their devices */
	size_t leg_count;
	const char *failed_leg; /* of a region that cannot be read */
	const char *error;
};

/* A line for each place; nothing of what is only counted. */
void verify_print_finding(const struct verify_subject *subject, const struct finding *finding,
			  FILE *out);
/* The same as objects, added to an array. */
void verify_add_finding(const struct verify_subject *subject, const struct finding *finding,
			struct json_object *array);
/* "128 regions read, 1 differs" */
void verify_summary(const struct result *result, char *text, size_t size);
/* The counts as members of an object. */
void verify_add_result(const struct result *result, struct json_object *object);
/* A line for each leg that has bad sectors in the region, or an object in an array. */
void verify_print_bad_sectors(const struct verify_subject *subject, uint32_t region,
			      const struct bad_sectors *bad, FILE *out);
void verify_add_bad_sectors(const struct verify_subject *subject, uint32_t region,
			    const struct bad_sectors *bad, struct json_object *array);

#endif
