/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The copies of a log that is on the legs: one in the log area of each labelled leg in use. A write counts only when all have it,
 * so any one of them has all marks that were answered. If a write to one fails, the log has failed until the table is replaced;
 * legs/ has that leg taken out of use.
 */
#ifndef CLOGD_CLUSTER_LOGAREAS_H
#define CLOGD_CLUSTER_LOGAREAS_H

#include <stdbool.h>
#include <stdint.h>

struct disk_result;
struct engine;
struct instance;
struct log_area;

/* Gives the table the areas that the record calls for now. An outdated one keeps those that it has, and one with a log device gets none. */
void logareas_choose(struct engine *engine, const char *uuid, struct instance *table);
/* NULL: the table no longer has that one. */
struct log_area *logareas_find(const struct instance *table, uint64_t key);
/* The result of its DISK_OPEN. Returns 0, or a negative errno if the area cannot be used. */
int64_t logareas_opened(struct engine *engine, struct instance *table, uint64_t key,
			const struct disk_result *result);
void logareas_close(struct engine *engine, struct instance *table);
/* The table's log device is open, and so are all areas. */
bool logareas_are_open(const struct instance *table);
/* How much of the log's beginning is written together with its header, on the disk with the smallest sectors. */
uint32_t logareas_header_bytes(const struct instance *table);

void logareas_write_failed(struct engine *engine, const char *uuid, struct log_area *area);
/* The log writer has ended a round. */
void logareas_round_ended(struct engine *engine, const char *uuid, struct instance *table,
			  bool has_failed);

void logareas_close_handle(struct engine *engine, int handle);

#endif
