/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the engine asks for, and where it goes. Nothing here calls back into the engine. */
#ifndef CLOGD_DAEMONS_RUNTIME_PORTS_H
#define CLOGD_DAEMONS_RUNTIME_PORTS_H

struct engine_ports;
struct runtime;

/* Sets the engine's ports and the callbacks of `removals`, with this runtime as their context. */
void runtime_ports_init(struct runtime *runtime, struct engine_ports *ports);

#endif
