/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a mirror its new table together with the other nodes, or leaves it as it was: for administrators (leg_replace.h) and
 * for the resource agent (leg_change.h). Its writes wait meanwhile, so this must come to an end, whatever becomes of the
 * command: a process of its own does it, which the end of a session and a lack of memory leave alone. Should that one be
 * killed, this one sees to the rest; and clogd, should both be (replace_note.h).
 */
#ifndef CLOGD_CLOGCTL_REPLACE_CHANGE_H
#define CLOGD_CLOGCTL_REPLACE_CHANGE_H

#include <stddef.h>
#include <stdint.h>

#include "daemons/clogctl/commands/replace_status.h"
#include "daemons/shared/replace_mirror.h"

/*
 * 0: the new table is in use, and clogd may still refuse it; or a negative errno: the old one is. -ETIME: not all nodes have
 * suspended the mirror within `limit_s`; -ENODEV: it was removed meanwhile; -ENOTRECOVERABLE: this node cannot resume it.
 * All signals are blocked from here on. `directory`: where clogd looks for notes.
 */
int replace_change(const struct replace_mirror *mirror, const char *parameters,
		   struct replace_status *status, uint32_t limit_s, const char *directory);
/* What such an error means, for people. */
void replace_change_reason(int error, uint32_t limit_s, char *reason, size_t size);

#endif
