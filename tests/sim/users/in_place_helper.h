/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ports with which a daemon has the own target drop legs in place, and what the checks must know of such a change. */
#ifndef CLOGD_SIM_IN_PLACE_HELPER_H
#define CLOGD_SIM_IN_PLACE_HELPER_H

#include <stdint.h>

struct daemon;
struct engine_ports;
struct mirror_set;

void in_place_helper_add_ports(struct engine_ports *ports);
/* After each message, which may have been an OP_DROP. */
void in_place_helper_follow(struct daemon *daemon);
/* As host_show_legs(). */
void in_place_helper_show(struct mirror_set *set, uint32_t legs, uint32_t devices_id);
/* The target now writes only these legs, although its table may still show others. */
void in_place_helper_dropped(struct mirror_set *set, uint32_t legs);
/* The device-set number of the legs that must be equal for this table. A target stops reading legs before it shows that. */
uint32_t in_place_helper_read_id(const struct mirror_set *set);

#endif
