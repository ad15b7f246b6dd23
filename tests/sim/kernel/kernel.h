/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One booted kernel: what the mirrors of a node share, and the transfer of
 * requests to the daemon (drivers/md/dm-log-userspace-transfer.c).
 */
#ifndef CLOGD_SIM_KERNEL_H
#define CLOGD_SIM_KERNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"
#include "common/ulog.h"
#include "tests/sim/base/fiber.h"
#include "tests/sim/base/list.h"
#include "tests/sim/node/store.h"
#include "tests/sim/settings.h"

struct disk_set;
struct mapped_device;
struct definition;
struct node;
struct world;

#define KERNEL_HZ 250
#define JIFFY_US  (US_PER_S / KERNEL_HZ)

/* A request that waits for its answer. */
struct receiving_package {
	struct list list;
	struct kernel *kernel;
	uint32_t seq;
	enum ulog_type type;
	const char *uuid;
	uint64_t luid;
	uint64_t sent_us;
	bool lost; /* the daemon never got it, or its answer never came */
	uint32_t daemon_epoch;
	bool complete;
	int error;
	size_t capacity; /* for data, in bytes */
	size_t data_size;
	uint8_t *data;
	struct waitlist waiting;
};

struct kernel {
	struct world *world;
	struct node *node;
	struct fiber_set *fibers;
	uint32_t ulog_seq;
	uint64_t next_luid;
	struct list receiving;
	uint64_t
		recovering_limit; /* jiffies; the `static limit` of userspace_is_remote_recovering() */
	struct mapped_device *devices[MIRRORS_MAX];
	uint64_t dm_events; /* that device-mapper told of */
	/* /run: what the daemon keeps over its own death. */
	struct store_items saved;
	const struct disk_set *disk_sets[MIRRORS_MAX];         /* also in /run; or NULL */
	struct store_file generations[MIRRORS_MAX];            /* also in /run */
	struct store_file legs_entries[MIRRORS_MAX];           /* also in /run */
	const struct label_record *label_records[MIRRORS_MAX]; /* also in /run; or NULL */
	/* Of labelled mirrors: the lock of "clogctl up" and "down", and whether the unit that starts them runs. */
	struct fiber_mutex start_locks[MIRRORS_MAX];
	bool is_starting[MIRRORS_MAX];
	/* Also in /run: the redefinition that the helper has last agreed to. */
	struct next_table {
		const struct definition *base, *definition; /* NULL: there is none */
		uint32_t region_count;
		bool has_grown; /* a helper has found that size in the live table */
	} next_tables[MIRRORS_MAX];
	struct fiber_mutex repair_locks[MIRRORS_MAX]; /* users/repair_helper.h */
	uint32_t interrupted; /* also in /run: mirrors (bits) whose standby process was killed */
	uint32_t guarded;     /* mirrors (bits) whose reconnect that process listens to */
	uint64_t standby_until_us; /* it answers in place of the daemon */
	/* Called once, just before the next request of that type that may start or finish a reconnect. */
	struct {
		enum ulog_type type;
		void (*act)(struct node *node);
	} trap;
	uint16_t leg_writes[MIRRORS_MAX][REGIONS_MAX]; /* on their way to the legs */
};

struct kernel *kernel_new(struct node *node);
uint64_t kernel_jiffies(const struct kernel *kernel);
/* A reply of the daemon. */
void kernel_answer(struct kernel *kernel, const uint8_t *bytes, size_t size);
/* The standby process answers that RESUME with success. */
void kernel_standby_answers(struct receiving_package *package);
/* That request's answer never comes. */
void kernel_lose_answer(struct kernel *kernel, uint32_t seq);

/*
 * dm_consult_userspace(): sends `request` (version, seq are filled in), waits
 * for its answer, sends it again after 15 s. *data_size is the room and then
 * the size of data[]. From a fiber only.
 */
int kernel_consult(struct kernel *kernel, struct ulog_request *request, void *data,
		   size_t *data_size);

#endif
