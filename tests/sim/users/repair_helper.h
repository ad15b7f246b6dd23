/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's helper, where it runs the real repair_region() on the simulated legs. It outlives its daemon. */
#ifndef CLOGD_SIM_REPAIR_HELPER_H
#define CLOGD_SIM_REPAIR_HELPER_H

struct engine_ports;

void repair_helper_add_ports(struct engine_ports *ports);

#endif
