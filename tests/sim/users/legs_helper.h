/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's helper for legs (daemons/clogd/devices): it looks at them, and gives a node's mirror others. What is
 * two devices below a third while a leg is missing is one here, whose reads pass the mirror by.
 */
#ifndef CLOGD_SIM_LEGS_HELPER_H
#define CLOGD_SIM_LEGS_HELPER_H

#include <stdint.h>

struct daemon;
struct engine_ports;
struct kernel;

void legs_helper_add_ports(struct engine_ports *ports);
/* What was kept on the node's disk; before the daemon has any input. */
void legs_helper_recall(struct daemon *daemon);
/* For the port read_errors. */
void legs_helper_read_errors(struct daemon *daemon, const char *uuid);
/* A new daemon looks for errors, and for what an earlier one has left suspended. */
void legs_helper_find_errors(const struct daemon *daemon);
/* The kernel had an error of a leg: device-mapper tells the daemon. */
void legs_helper_tell_error(struct kernel *kernel, uint32_t mirror);

#endif
