/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A fiber that runs real code of clogctl or of the daemon's helper, for one labelled mirror. That code names neither its node nor
 * its world, so the functions that it calls find them here.
 */
#ifndef CLOGD_SIM_PROCESS_H
#define CLOGD_SIM_PROCESS_H

#include <stddef.h>

#include "daemons/clogd/store/own_records.h"
#include <stdint.h>

struct legs_layout;
struct mirror;
struct node;
struct world;

struct process {
	struct world *world;
	struct node *node;
	struct mirror *mirror;
	struct own_record record;       /* what a request to the helper carries */
	const struct legs_layout *used; /* that of shared/legs.h, when its attempt to start began */
};

/* The calling fiber is such a process from now on. */
void process_enter(struct node *node, struct mirror *mirror);
struct process *process_current(void);
/* Its record is the daemon's of now, as when it was entered. */
void process_renew_record(void);
/* It is about to change something: the power may fail here (world.step_trap). */
void process_step(void);

/* As common/memory.h and free(3). A fiber may be killed anywhere, so the world keeps a list of this memory. */
void *process_new(size_t count, size_t size);
void *process_resize(void *memory, size_t size);
void process_free(void *memory);
void process_free_all(struct world *world);

/* As daemons/shared/clock.h. */
uint64_t process_now_ms(void);
void process_pause_ms(unsigned int ms);

#endif
