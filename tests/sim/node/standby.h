/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's standby process (daemons/clogd/runtime/loop/standby.h). It listens while a kernel reconnects, and answers that
 * kernel's RESUME if the daemon ends. If it is killed too, its notes tell the next daemon, and its anchor
 * (daemons/clogd/kernel/anchor.h) takes each RESUME without answering for as long as a note is left.
 */
#ifndef CLOGD_SIM_STANDBY_H
#define CLOGD_SIM_STANDBY_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"
#include "common/ulog.h"

struct daemon;
struct kernel;

/* The engine's ports guard_reconnect and forget_interrupted. */
bool standby_guard(void *context, const char *uuid, bool is_open);
void standby_forget(void *context, const char *uuid);
/* Gives a new daemon the notes that are left. */
void standby_recall(struct daemon *daemon);

/* Does it, or an anchor, listen to such a request beside the daemon? */
bool standby_listens(const struct kernel *kernel, enum ulog_type type);
/* For how long it still answers in place of the daemon, which cannot start until then; 0: it does not. */
uint64_t standby_answers_for_us(const struct kernel *kernel);
void standby_daemon_ended(struct kernel *kernel);
void standby_kill(struct kernel *kernel);

#endif
