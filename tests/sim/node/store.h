/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node's daemons save in /run, and in /var/lib/clogd, which may be full or get lost. */
#ifndef CLOGD_SIM_STORE_H
#define CLOGD_SIM_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/fencings.h"
#include "cluster/state/saved.h"
#include "tests/sim/settings.h"

struct daemon;
struct disk_set;
struct label_record;
struct legs_entry;
struct legs_layout;
struct node;

struct store_file {
	const void *bytes;
	size_t size; /* 0: there is none */
};

struct store {
	struct store_file legs[MIRRORS_MAX];
	const struct disk_set *disk_sets[MIRRORS_MAX];  /* or NULL */
	const struct label_record *labels[MIRRORS_MAX]; /* or NULL */
	struct store_file generations[MIRRORS_MAX];
	struct store_file witness;
};

/* The other kinds, by mirror; those of the node count as the first mirror's. They point into the world's arena. */
struct store_items {
	struct saved of[SAVED_KINDS][MIRRORS_MAX];
};

/* The engine's port. */
void store_save(void *context, const struct saved *saved);
struct fencings store_fencings(const struct node *node);
void store_forget_fencings(struct node *node);
/* Before the daemon has any input. */
void store_recall(struct daemon *daemon);
/* Tries the saves that have failed again. False: the directory is still full. */
bool store_retry(struct daemon *daemon);
/* What is saved leads to the disks and first leg of this layout, and distrusts the log device if it has to (store/leg_saves.h). */
bool store_allows(struct daemon *daemon, uint32_t mirror, const struct legs_layout *layout);
/* Of node->heard_legs; all zero if there is none. */
struct legs_entry store_heard_entry(const struct node *node, uint32_t mirror);
/* The same of what its last daemon has published in /run. */
struct legs_entry store_published_entry(const struct node *node, uint32_t mirror);
/* `record` may be NULL, and is not copied. */
void store_keep_label(struct daemon *daemon, uint32_t mirror, const struct label_record *record);
/* The node is reinstalled, while it is off. */
void store_lose(struct node *node);
/* As labels_helper_ended() in daemons/clogd/runtime/links/labels.c. */
void store_share_generations(struct daemon *daemon, const char *uuid);

#endif
