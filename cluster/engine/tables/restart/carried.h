/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks of this node's kernel that only the state knows, when the state is replaced. */
#ifndef CLOGD_CLUSTER_CARRIED_H
#define CLOGD_CLUSTER_CARRIED_H

struct engine;
struct locallog;

/* The state is about to be replaced: notes the marks that only it knows. */
void carried_take(struct engine *engine);
/*
 * The end of this node's part in the log was ordered. Without quorum that may count on this side of a partition only, so
 * it is noted, to be told to the state that comes.
 */
void carried_end(struct engine *engine, struct locallog *log);
/* Forgets these ends once there is quorum, with a state that was told of them. */
void carried_settle(struct engine *engine);
/* This node has the new state: sends what was noted. */
void carried_send(struct engine *engine);
void carried_free(struct engine *engine);

#endif
