/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the labelled disks among the devices of this node, by reading all of them. Needs no udev. */
#ifndef CLOGD_DAEMONS_LABEL_SCAN_H
#define CLOGD_DAEMONS_LABEL_SCAN_H

#include "daemons/shared/labels/label_disk.h"

struct label_scan {
	struct label_disk *disks; /* owned; in the order of label_scan_sort() */
	size_t count;
};

enum label_scan_scope {
	LABEL_SCAN_ALL,
	LABEL_SCAN_FREE, /* only devices that no other one is built on */
};

/* Of the devices that show the same disk it takes the topmost one, such as a multipath map rather than its paths. It leaves
 * out a volume that holds an image of a disk which is here too. */
void label_scan_take(enum label_scan_scope scope, unsigned int timeout_ms, struct label_scan *scan);
void label_scan_free(struct label_scan *scan);

/* label_lookup.c */

/* By the UUID of their mirrors, then by their identities. The functions below rely on that. */
void label_scan_sort(struct label_scan *scan);
/* The first of the `count` disks whose headers name that mirror; NULL: there is none. */
const struct label_disk *label_scan_of_mirror(const struct label_scan *scan, const char *uuid,
					      size_t *count);
/*
 * That mirror's disk with that identity; NULL: there is none. It is a clone (label_disk_is_clone()) only if the original is not
 * there. `twin` is set to another device that may just as well be that disk, or to NULL. Then neither may be used.
 */
const struct label_disk *label_scan_find(const struct label_scan *scan, const char *uuid,
					 const char *id, const struct label_disk **twin);
/* The disk of the scan of which `disk` is a clone; NULL: there is none. `disk` need not be part of the scan. */
const struct label_disk *label_scan_find_original(const struct label_scan *scan,
						  const struct label_disk *disk);
/* For two devices with the same label: they lead to one disk. */
bool label_disks_are_paths(const struct label_disk *one, const struct label_disk *other);

#endif
