/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The orders for the module's own target (module/target/questions.h): which legs it reads, whether it copies, and whether writes may
 * use the marks that it has. The kernel's mirror needs another table or a suspend for each such change.
 */
#ifndef CLOGD_CLUSTER_ORDERS_H
#define CLOGD_CLUSTER_ORDERS_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct instance;
struct legs_entry;
struct locallog;
struct ulog_request;

/* The request asks for orders, which only a live table does. */
bool orders_are_asked(const struct ulog_request *request);
/* Answers an IS_CLEAN that is a question of the target. False: it is none. */
bool orders_answer(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request);
/* The table's legs that are the first `count` of the entry's layout. 0: it lacks one, or has them in another order. */
uint16_t orders_legs_of(const struct instance *instance, const struct legs_entry *entry,
			uint8_t count);
/* It has no orders after a suspend, and unknown ones after a reconnect. */
void orders_resumed(struct instance *instance);
/* The active table is a target that would go on with former orders for as long as it has no I/O. */
bool orders_are_untold(const struct engine *engine, const struct locallog *log);
/* Has such a target ask. */
void orders_follow(struct engine *engine, struct locallog *log);

#endif
