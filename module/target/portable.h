/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The few things of the kernel that the target's decisions use, so that the simulator can run the same code. */
#ifndef CLOGD_MODULE_TARGET_PORTABLE_H
#define CLOGD_MODULE_TARGET_PORTABLE_H

#ifdef __KERNEL__

#include <linux/atomic.h>
#include <linux/build_bug.h>
#include <linux/types.h>

static_assert(BITS_PER_LONG == 64, "times of 64 bits are read without a lock");

#define PLANTED(name) false

#else

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/planted.h"

/* A thread of the simulator runs until it waits. */
#define READ_ONCE(variable)               (variable)
#define WRITE_ONCE(variable, value)       ((variable) = (value))
#define smp_load_acquire(pointer)         (*(pointer))
#define smp_store_release(pointer, value) (*(pointer) = (value))
typedef int atomic_t;
#define atomic_read(pointer)              (*(pointer))
#define atomic_inc(pointer)               (++*(pointer))
#define atomic_dec(pointer)               (--*(pointer))

#endif
#endif
