/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The simulator with daemons of two versions in one cluster: each start of a daemon takes today's core or that of the last release
 * (make-core), so nodes are upgraded and downgraded all the time, whatever else happens to them. All checkers stay: replicas
 * of both versions must be equal after each message.
 *
 * bridge.c passes the simulator's calls on to released daemons; mixed.c chooses the versions.
 */
#ifndef CLOGD_TESTS_RELEASED_MIXED_H
#define CLOGD_TESTS_RELEASED_MIXED_H

#include "cluster/engine/engine.h"
#include "door.h"

/* What the linker calls the two ends of a wrapped function. */
#define WRAP(result, name, ...)            \
	result __real_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__)

/* A running daemon of the release. */
struct released {
	struct released_engine *engine;
	/*
	 * What the simulator holds instead: an idle engine of today, whose ports lead nowhere. It gets the calls that the
	 * release does not have, so a new call needs nothing here.
	 */
	struct engine *stand_in;
	struct engine_ports ports; /* their context is the simulator's daemon */
	struct engine_settings settings;
	struct released *next;
};

/* NULL: it is today's. */
struct released *released_of(const struct engine *engine);

/* A daemon starts: whether it is to be a released one. */
bool mixed_starts_released(const struct engine_settings *settings);

#endif
