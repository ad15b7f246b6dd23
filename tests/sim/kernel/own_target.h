/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The simulator as the host of the module's own target (module/target/host.h). In a table of a labelled mirror, that target takes the
 * place of the kernel's mirror and of the read device. The functions here are those of mirror_set.h for such a table.
 */
#ifndef CLOGD_SIM_OWN_TARGET_H
#define CLOGD_SIM_OWN_TARGET_H

#include "module/target/target.h"

struct bio;
struct mirror_set;
struct own_target;

struct own_target *own_target_new(struct mirror_set *set);
void own_target_destroy(struct own_target *own);
void own_target_map(struct own_target *own, struct bio *bio);
void own_target_presuspend(struct own_target *own);
void own_target_postsuspend(struct own_target *own);
/* Returns the answer to the RESUME. */
int own_target_resume(struct own_target *own);
/* The first request of a status. */
void own_target_count(struct own_target *own);
/* For the checks and the stories. */
const struct target *own_target_state(const struct own_target *own);
/* As the functions of module/target/target.h. */
bool own_target_begin_copy_write(struct own_target *own);
void own_target_end_copy_write(struct own_target *own);
/* The daemon has other orders. */
void own_target_wake(struct own_target *own);

#endif
