/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The compiler includes this before each file of the product that runs in a simulated process (sources.am). It gives that process
 * the virtual clock, and memory that is freed when its node dies. What else those files need is defined in this directory.
 */
#ifndef CLOGD_SIM_REDIRECT_H
#define CLOGD_SIM_REDIRECT_H

#include <stdlib.h>

#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "tests/sim/labels/process.h"

#define memory_new     process_new
#define memory_resize  process_resize
#define free           process_free
#define clock_now_ms   process_now_ms
#define clock_pause_ms process_pause_ms

#endif
