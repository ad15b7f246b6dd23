/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the engine and the files of saved state (cluster/state/saved.h). */
#ifndef CLOGD_DAEMONS_SAVED_LINK_H
#define CLOGD_DAEMONS_SAVED_LINK_H

#include "cluster/state/saved.h"

struct runtime;

/* The engine's port `save`. The context is the runtime. */
void saved_link_save(void *context, const struct saved *saved);
void saved_link_save_outages(struct runtime *runtime, const char *uuid);
/* Takes over all that earlier daemons have saved, before the engine has any input. */
void saved_link_recall(struct runtime *runtime);

#endif
