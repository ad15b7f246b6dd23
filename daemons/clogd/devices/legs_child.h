/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The actions of the helper process that concern legs (device_helper.h says why there is such a process). Each of them
 * reads the present state from the kernel, so it can be repeated after any other one was interrupted.
 */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_H
#define CLOGD_DAEMONS_LEGS_CHILD_H

#include <errno.h>

/* Each action of this process begins with the prefix. */
#define LEGS_CHILD_PREFIX "legs-"
/*
 * UUID LAYOUT DIRECTORY ORDERS; prints a line with the members of struct legs_sight in their order, the obstacles as a digit
 * each, and then the disks.
 */
#define LEGS_CHILD_LOOK "legs-look"
/*
 * Its result if only clogd's internal devices are left. LEGS_CHILD_ERRORS removes them. A look must not: the removal would wait
 * for its end (runtime/removals.h).
 */
#define LEGS_CHILD_ABANDONED (-ENOLINK)
#define LEGS_CHILD_IDENTIFY \
	"legs-identify" /* the same; prints the disks as the live table names them */
#define LEGS_CHILD_CHANGE  "legs-change" /* the same; prints the id that is ready, 0: it is in use */
#define LEGS_CHILD_USE     "legs-use"    /* the same */
#define LEGS_CHILD_ADVANCE "legs-advance" /* the same; as legs_child_advance_labels() */
/* Names of devices, or none for all; prints the uuids of their mirrors whose kernel had errors of a leg. */
#define LEGS_CHILD_ERRORS "legs-errors"
#define LEGS_CHILD_TEND   "legs-tend" /* UUID; as legs_child_tend() */
#define LEGS_CHILD_KEPT   "kept"      /* it prints this word and these places, if there are any */
/* UUID TASK DIRECTORY, with the members of struct repair_task joined by colons; prints those of struct repair_result. */
#define LEGS_CHILD_REPAIR "legs-repair"
#define LEGS_CHILD_END \
	"legs-end" /* NAME CHANGEOVERS:ID; ends what replace_note.h tells of, and prints the device-set number */

/*
 * LAYOUT: CONFIGURED-ID, of the administrator's table (0: that is in use), then for other legs
 * :ID:COMPLETE:PLACE[,PLACE...], and where the log is kept in memory LEGS_CHILD_IN_MEMORY.
 * ORDERS: the members of struct legs_orders, joined by a colon.
 */
#define LEGS_CHILD_IN_MEMORY ":memory"

/*
 * The disks of a table with a device-set number are printed as a line with the members of struct mirror_shape, then a line
 * PLACE MAJOR:MINOR [IDENTITY] for each that is not absent. These lines begin with a word, so that older daemons skip them.
 */
#define LEGS_CHILD_SHAPE "shape"
#define LEGS_CHILD_DISK  "disk"
/* A look also prints a line with this word and legs_sight.silent. */
#define LEGS_CHILD_SILENT "silent"
/* And one with legs_sight.read_errors, if there are any. */
#define LEGS_CHILD_READ_ERRORS "read-errors"

/* As device_child_main(), which gets the calls that are not about legs. */
int legs_child_main(int argc, char **argv);

#endif
