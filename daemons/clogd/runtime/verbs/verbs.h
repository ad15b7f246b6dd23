/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the control socket can be asked:
 *   status            JSON: this node and all logs
 *   status brief      the same, without the counters of logs
 *   status digests    the same as "status", with digests of the replicated state
 *   map UUID CELLS    JSON: the regions of a log, in at most CELLS cells
 *   fenced NODE       that node cannot write any more
 *   leg fail|return NUMBER UUID
 *   prefer NUMBER UUID
 *                     orders it; the status tells when it is done
 *   start NUMBER ABSENT FORCE UUID
 *                     JSON: struct engine_start, for a table with that device-set number. ABSENT is a mask of places, FORCE
 *                     is 0 or 1: see engine_start_mirror()
 *   label keep|learn|prove|trust UUID
 *                     about the record that clogctl has left in shared/files/label_file.h. "keep" saves it, or forgets it if there
 *                     is none. The others hand it to engine_learn_label(); "trust" also calls engine_trust_labels()
 *   propose TICKET UUID
 *                     asks all nodes for the proposal in that file (shared/files/proposal_line.h). JSON: struct proposal_status
 *   proposal SERIAL UUID
 *                     JSON: the same, as it is now
 *   verify watch REGION UUID
 *                     begins to watch the region; the answer is the watch's number, or a word: unused, written, unsynced or
 *                     unsure (regionwatch.h)
 *   verify end NUMBER "quiet", or "written": no node, or one, has written it since then; "unsure" of an unknown watch
 *   verify done ENDED REGIONS DIFFERING UNPROVEN UNREADABLE DISCARDED UUID
 *                     a comparison has ended, or has found differences so far (control/verified.h)
 *   verify copy REGIONS UUID
 *                     resyncs these regions: "3,5-9"
 *   dump              writes the flight recorder; the answer is the file's path
 *   log-level         the answer is a level
 *   log-level LEVEL   sets it
 *   resync-limit      the answer is the limit of all mirrors
 *   resync-limit RATE|none [UUID]
 *                     sets it on all nodes, or that of one mirror; the answer says where it holds
 *   stop              ends the daemon; refused, with their names, while mirrors are live
 *   stop force        not refused
 */
#ifndef CLOGD_DAEMONS_VERBS_H
#define CLOGD_DAEMONS_VERBS_H

#include <stdbool.h>
#include <stdint.h>

struct runtime;
struct verbs_waiting;

/* A request line of the control socket; `context` is the runtime. */
void verbs_run(void *context, uint64_t call, const char *line);
/* The names are fresh; `context` is the runtime. */
void verbs_names_ready(void *context);

/* Of verbs_wait.c, for verbs.c: answered with fresh names, if device-mapper tells them in time. */
void verbs_wait(struct runtime *runtime, const struct verbs_waiting *waiting);
/* Of verbs_verify.c: what follows the verb. */
void verbs_verify(struct runtime *runtime, uint64_t call, const char *words);
/* Of verbs_leg.c: likewise. */
void verbs_leg(struct runtime *runtime, uint64_t call, const char *words);
/* Of verbs_start.c: likewise. */
void verbs_start(struct runtime *runtime, uint64_t call, const char *words);
/* The answer to "verify end". */
void verbs_watched(struct runtime *runtime, uint64_t call, bool quiet);
/* Of verbs_stop.c: stops, or refuses, at once. */
void verbs_stop(struct runtime *runtime, uint64_t call, bool forced);

#endif
