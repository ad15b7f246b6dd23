/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "clogctl examine" finds, as the JSON that clogctl-json(7) describes. Its text for people is made from that as well. */
#ifndef CLOGD_CLOGCTL_EXAMINE_REPORT_H
#define CLOGD_CLOGCTL_EXAMINE_REPORT_H

#include <json-c/json.h>
#include <stdio.h>

#include "daemons/shared/start/labelled_list.h"

/* About these disks, whose labels have been read, and about their mirrors. `named` NULL: about all of the list. */
struct json_object *examine_report(const struct labelled_list *list, const struct label_disk *named,
				   size_t count);
void examine_report_print(struct json_object *report, FILE *out);

#endif
