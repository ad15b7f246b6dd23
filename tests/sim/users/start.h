/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clogctl table (daemons/clogctl), for a mirror whose legs clogd replaces. */
#ifndef CLOGD_SIM_START_H
#define CLOGD_SIM_START_H

#include <stdbool.h>
#include <stdint.h>

struct command;
struct node;
struct start_answer;
struct table;

/* The request "start". */
void start_ask_daemon(const struct node *node, const char *uuid, uint32_t devices_id,
		      uint16_t absent, struct start_answer *answer);

/*
 * From a fiber. Corrects the administrator's table as the daemon and the disk set say: its disks, its first leg, its size and
 * its number. `gives_size`: with --size. False: it is refused.
 */
bool start_correct_table(const struct command *command, bool gives_size, struct table *table);
/* The same without clogctl: the disks that the names lead to. False: one of them is absent. */
bool start_raw_table(const struct command *command, struct table *table);

#endif
