/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each file in this directory compiles one source file of the product, with the calls that would leave the simulation turned
 * into those of a simulated process. What else that file needs is defined in the directory above, under its real name.
 */
#ifndef CLOGD_SIM_REDIRECT_H
#define CLOGD_SIM_REDIRECT_H

#include <stdlib.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/process.h"

#define memory_new     process_new
#define memory_resize  process_resize
#define free           process_free
#define clock_now_ms   process_now_ms
#define clock_pause_ms process_pause_ms
#define close          commands_unlock
#define isatty(fd)     false

#endif
