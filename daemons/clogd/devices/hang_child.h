/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process (device_helper.h) that concern hanging disks. DEVICES is MAJOR:MINOR[,MAJOR:MINOR...]. */
#ifndef CLOGD_DAEMONS_HANG_CHILD_H
#define CLOGD_DAEMONS_HANG_CHILD_H

/*
 * DEVICES that are stalled (io_stalls.h), or "". Probes the disks of all mirrors that may be affected by those, or by a
 * multipath device without paths. Prints the following lines for each mirror with a hanging disk, with the members of the
 * structures in cluster/engine/hangs/survey.h.
 */
#define HANG_CHILD_SURVEY "hang-survey"
#define HANG_LINE_MIRROR  "mirror" /* UUID TABLE-ID IS-SPLIT IS-SUSPENDED IS-STALLED */
#define HANG_LINE_DISK \
	"disk" /* DEVICE IS-LOG ANSWER CAUSE WAITED-MS HAD-ERRORS: of the last mirror */
#define HANG_LINE_QUEUE "queue" /* DEVICE: a multipath device that holds the I/O of the last disk */
#define HANG_LINE_USER \
	"user" /* DEVICE: it lies above the last queue, is in use, and is no disk of a live table */
/* Last, and alone: a multipath device could not be made to queue again yet, so another survey is needed. */
#define HANG_LINE_AGAIN "again"

/* DEVICES; as multipath_release(). */
#define HANG_CHILD_RELEASE "hang-release"

/* As legs_child_main(), which gets all other calls. */
int hang_child_main(int argc, char **argv);

#endif
