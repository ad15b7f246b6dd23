/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Describes a labelled mirror from its record. The record names every disk by its label, and the device of a labelled disk has
 * a UUID that follows from that. So nothing has to be saved or guessed.
 */
#ifndef CLOGD_DAEMONS_FROM_RECORD_H
#define CLOGD_DAEMONS_FROM_RECORD_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

/*
 * Fills in what follows the live table in `mirror`. 0 or a negative errno. -EMEDIUMTYPE: the record does not suffice, because a
 * disk has no label, or because an administrator has made the live table.
 */
int from_record_describe(const struct legs_request *request, struct legs_mirror *mirror);

#endif
