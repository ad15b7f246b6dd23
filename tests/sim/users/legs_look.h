/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon's helper (daemons/clogd/devices) sees of a node's legs, and what the daemon saves about them. */
#ifndef CLOGD_SIM_LEGS_LOOK_H
#define CLOGD_SIM_LEGS_LOOK_H

#include <stdint.h>

struct command;
struct daemon;
struct engine_ports;
struct kernel;

/* The index of the mirror with this uuid in the world. */
uint32_t legs_look_index_of(const struct daemon *daemon, const char *uuid);
/* Sleeps for as long as a helper process needs to start. */
void legs_look_take_time(const struct command *command);

void legs_look_add_ports(struct engine_ports *ports);
/* What was kept on the node's disk; before the daemon has any input. */
void legs_helper_recall(struct daemon *daemon);
/* For the port read_errors. */
void legs_helper_read_errors(struct daemon *daemon, const char *uuid);
/* A new daemon looks for errors, and for what an earlier one has left suspended. */
void legs_helper_find_errors(const struct daemon *daemon);
/* The kernel had an error of a leg: device-mapper tells the daemon. */
void legs_helper_tell_error(struct kernel *kernel, uint32_t mirror);

#endif
