/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scripted stories: what broke earlier implementations, and what administrators do every day. */
#ifndef CLOGD_SIM_SCENARIOS_H
#define CLOGD_SIM_SCENARIOS_H

#include <stdint.h>
#include <stdio.h>

struct story;

/* One story by its name, or all of them with NULL; known failures too. Returns the number of those that went wrong. */
int scenarios_run(const char *name, uint32_t tellings, FILE *trace);
/* All stories but the known failures, from 0; NULL behind the last. */
const struct story *scenarios_at(size_t index);
/* NULL if there is none, or it is a known failure. */
const struct story *scenarios_find(const char *name);

#endif
