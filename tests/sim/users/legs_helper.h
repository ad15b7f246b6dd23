/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's helper (daemons/clogd/devices), where it gives a node's mirror other legs. The three devices of a
 * mirror that lacks a leg are one device here, whose reads bypass the mirror.
 */
#ifndef CLOGD_SIM_LEGS_HELPER_H
#define CLOGD_SIM_LEGS_HELPER_H

#include "tests/sim/users/legs_look.h"

/* Also those of legs_look.h. */
void legs_helper_add_ports(struct engine_ports *ports);

#endif
