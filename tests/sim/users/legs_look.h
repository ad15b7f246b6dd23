/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon's helper (daemons/clogd/devices) sees of a node's legs. */
#ifndef CLOGD_SIM_LEGS_LOOK_H
#define CLOGD_SIM_LEGS_LOOK_H

#include <stdint.h>

#include "tests/sim/shared/san.h"

struct command;
struct daemon;
struct engine_ports;
struct kernel;
struct legs_layout;
struct mapped_device;
struct mirror_set;

/* The devices that the helper would use on a node now. Masks are by place. */
struct legs_devices {
	struct san_devices chosen;
	uint16_t unusable;  /* the disk is absent or foreign */
	uint16_t displaced; /* the live table has another device */
};

/* Sleeps for as long as a helper process needs to start. For a labelled mirror the fiber is one then (labels/process.h). */
void legs_look_take_time(const struct command *command);

void legs_look_add_ports(struct engine_ports *ports);
/* The administrator's table with this number (0: that of the live table), or NULL if this node does not have it. */
const struct definition *legs_look_definition(const struct mirror_set *live,
					      uint32_t configured_id);
/* As next_table_wanted_sectors(), in regions. The second one takes its note, and is for the helper alone. */
uint32_t legs_look_agreed_size(const struct mirror_set *live, const struct definition *definition);
void legs_look_note_size(const struct mirror_set *live, const struct definition *definition);
struct legs_devices legs_look_at_devices(const struct mirror_set *live,
					 const struct definition *definition);
/* For the port read_errors. */
void legs_helper_read_errors(struct daemon *daemon, const char *uuid);
/* A new daemon looks for errors, and for what an earlier one has left suspended. */
void legs_helper_find_errors(const struct daemon *daemon);
/* The kernel had an error of a leg: device-mapper tells the daemon. */
void legs_helper_tell_error(struct kernel *kernel, uint32_t mirror);

#endif
