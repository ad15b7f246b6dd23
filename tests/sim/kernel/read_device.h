/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The device that serves the reads of a labelled mirror (daemons/shared/dm/split_mirror.c). It asks no daemon, and is suspended and
 * reloaded apart from the mirror target. It reads its first leg, and after an error the next. With several legs, it does not
 * try one again that has had an error until it has another table.
 */
#ifndef CLOGD_SIM_READ_DEVICE_H
#define CLOGD_SIM_READ_DEVICE_H

#include "tests/sim/base/fiber.h"
#include "tests/sim/base/list.h"
#include "tests/sim/shared/legs.h"

struct bio;
struct mapped_device;

struct read_table {
	uint32_t count; /* 0: there is no table */
	struct leg_device legs[SET_LEGS_MAX];
	uint32_t errors;         /* bits by index */
	bool omits_complete_leg; /* one that the former table had: no resync explains an error then */
};

struct read_device {
	struct read_table live, loaded;
	bool suspended;
	struct list deferred;
	uint32_t pending_io;
	struct waitlist waiting;
};

/* From anywhere. bio->done is called at the end. */
void read_device_submit(struct mapped_device *device, struct bio *bio);
/* These two from fibers. The second one takes the loaded table, if any, into use. */
void read_device_suspend(struct mapped_device *device);
void read_device_resume(struct mapped_device *device);

#endif
