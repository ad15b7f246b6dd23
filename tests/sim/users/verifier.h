/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `clogctl verify`: on each node, regions are read from all legs, one after the other, while others write. What the daemon
 * says to be a difference must be one: legs that nobody has written past the mirror are equal where they are clean.
 */
#ifndef CLOGD_SIM_VERIFIER_H
#define CLOGD_SIM_VERIFIER_H

#include <stdbool.h>
#include <stdint.h>

struct node;
struct world;

void verifier_start(struct node *node);
/* For stories: reads a region of the first mirror in no time. If it is clean and its legs differ, the daemon is asked. */
bool verifier_sees_difference(struct node *node, uint32_t region);
/* The daemon's answer to what the verifier asked with `call`. */
void verifier_answer(uint64_t call, bool quiet);
/* Something that no write has put there, on one leg; the verifiers look at nothing else then. All must be in sync. */
void verifier_plant(struct world *world);
bool verifier_has_found_it(struct world *world);

/* As `--copy` does it, from some node. */
void verifier_copy(struct world *world);
bool verifier_has_copied(struct world *world);

#endif
