/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log device: what is to be written, writing it, and reading it. */
#ifndef CLOGD_CLUSTER_LOGDISK_H
#define CLOGD_CLUSTER_LOGDISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct disk_finished;
struct engine;
struct locallog;
struct regionlog;
struct regionset;

#define LOGDISK_BLOCK_BYTES 4096U

struct logdisk *logdisk_new(void);
void logdisk_free(struct logdisk *disk);

/* logdisk.c: what is to be written; logdisk_round.c: writing it */

/* A bit changed. One that became dirty is written at once. */
void logdisk_changed(struct engine *engine, struct locallog *log, uint32_t region, bool dirty);
/* The same of a bit that became dirty by a mark that its node has in its slot: it is written soon, with others. */
void logdisk_changed_in_slot(struct engine *engine, struct locallog *log, uint32_t region);
/* Somebody may wait for those bits. */
void logdisk_end_delay(struct locallog *log);
/* All blocks from that of `region` on, and the header. */
void logdisk_rewrite(struct engine *engine, struct locallog *log, uint64_t region);
/* The blocks of these regions, and the header. */
void logdisk_rewrite_regions(struct engine *engine, struct locallog *log,
			     const struct regionset *regions);
/*
 * A lost writer may have written until one of these, however long that takes. So its blocks are written again, and after a
 * fencing the regions that only it had marked are resynced again. A node that is back reports its marks itself.
 */
void logdisk_node_is_back(struct engine *engine, struct locallog *log, uint32_t node);
void logdisk_node_is_fenced(struct engine *engine, struct locallog *log, uint32_t node);
/* What is noted beside the header is outdated: the record, or the nodes. No mark waits for that. */
void logdisk_note_changed(struct engine *engine, struct locallog *log);
/* The writer says that the device holds everything up to a position. */
void logdisk_written(struct locallog *log, uint64_t position);
bool logdisk_is_settled(const struct locallog *log, uint64_t position);
bool logdisk_is_written(const struct locallog *log); /* the device says what the state says */
/* Another node waits until the device holds all that is ordered now. `always`: it does not know what was told before. */
void logdisk_others_wait(struct engine *engine, struct locallog *log, bool always);
/* More regions count as written. What is ordered from here on waits until the write maps say so. */
void logdisk_map_changed(struct engine *engine, struct locallog *log);
/*
 * This node has not seen what was changed before, and that may not be on the device yet: any block may differ, so all are
 * to be written until the writer says WRITTEN.
 */
void logdisk_rewrite_unknown(struct engine *engine, struct locallog *log);
/* This node has attached: what it has to write, or (not `first`) may have, as the writer says. */
void logdisk_attached(struct engine *engine, struct locallog *log, bool is_first,
		      uint64_t changed_from);
/* The active table has dropped legs in place. logdisk_has_attach() tells when the others have its next number. */
void logdisk_legs_dropped(struct engine *engine, struct locallog *log);
/* The device has what this node's attach changed. */
bool logdisk_has_attach(const struct locallog *log);
/* The next round is not to wait, even if it only has bits that became clean. */
void logdisk_hurry(struct locallog *log);
/* This node writes it, as last seen. */
bool logdisk_is_writer(const struct engine *engine, const struct locallog *log);
/* Another table of this node has the log now. `may_land`: writes for the last one were under way, and go out again. */
void logdisk_change_table(struct engine *engine, struct locallog *log, bool may_land);
bool logdisk_is_quiet(const struct locallog *log); /* nothing of this node is being written */
void logdisk_reset(struct locallog *log);
/* Sees who writes now, and starts a round when one is due. True when it ended at once: what waits for it may go on. */
bool logdisk_follow(struct engine *engine, struct locallog *log);
/* When a lazy write is due; UINT64_MAX: none. */
uint64_t logdisk_deadline(const struct engine *engine, const struct locallog *log);
/* Until an input is about the log there is nothing to write, to read, or to tell others. */
bool logdisk_may_rest(const struct engine *engine, const struct locallog *log);
/* A write of the round has ended. True: it was the last one. */
bool logdisk_round_done(struct engine *engine, struct locallog *log, int64_t result);
/* The writer tells the others what the device holds (WRITTEN), when that is due. */
void logdisk_tell_written(struct engine *engine, struct locallog *log);

/* logdisk_slots.c: the slots */

/* So long after it sent a message that came back may a node answer marks that are not ordered. Its slot is read later. */
#define LOGDISK_SLOT_LEASE_MS 250
/* They count from this position on, or no longer. */
void logdisk_slots_changed(struct engine *engine, struct locallog *log,
			   const struct regionlog *state);
/* A new writer has read the device. If slots count there of which the state knows nothing, has the header written anew. */
void logdisk_void_loaded_slots(struct engine *engine, struct locallog *log);
/* The read of the unread ones has ended: has their marks ordered. */
void logdisk_slots_were_read(struct engine *engine, const struct disk_finished *read);
/* When they are to be read; UINT64_MAX: never. */
uint64_t logdisk_slots_deadline(const struct engine *engine, const struct locallog *log);

/* logdisk_backup.c: the backup of the bitmap, against late writes of former log writers */

/* As the log writer, this node could not keep one. False while that is not known. */
bool logdisk_lacks_backup(const struct engine *engine, const struct locallog *log);
/* That node has no write of the bitmap under way. It says so by a WRITTEN of position 0, when it has attached or is asked. */
void logdisk_node_is_idle(struct engine *engine, struct locallog *log, uint32_t node);
/* That node's DETACH was applied. */
void logdisk_node_detached(struct engine *engine, struct locallog *log, uint32_t node);
/* The log writer asks by an empty FOUND. */
void logdisk_asked_if_idle(struct locallog *log);
/* The read of all nodes' backups has ended. Returns the result for logdisk_round_done(): nothing was written. */
int64_t logdisk_backups_were_read(struct engine *engine, const struct disk_finished *read);
/* A FOUND of this node with this ticket was ordered. */
void logdisk_backup_confirmed(struct engine *engine, struct locallog *log, uint64_t ticket);

/* logdisk_map.c: the write maps of the legs */

void logdisk_report_map_lost(struct engine *engine, const char *uuid, const char *why);

/* The maps may call one of these regions unwritten. */
bool logdisk_map_may_lack(const struct engine *engine, const struct locallog *log,
			  const struct regionset *regions);

/* What a log device's header was found to be. From HEADER_OF_MIRROR on, it names the nodes that may be writing. */
enum logdisk_header {
	HEADER_UNKNOWN,   /* it was not read, cannot be read, or belongs to another mirror */
	HEADER_BLANK,     /* never written, or overwritten */
	HEADER_OF_MIRROR, /* but it is outdated, or was written by the kernel */
	HEADER_CURRENT,   /* clogd has written it for this mirror as it is now */
};

/* What a log device says. */
struct logdisk_content {
	struct regionset *unsynced;  /* NULL: nothing was read */
	struct regionset *unwritten; /* by the write maps; NULL: they do not count */
	uint64_t valid_count;        /* it speaks of these regions, from the first on */
	uint64_t generation;         /* of the cluster's state when it was read */
	uint32_t later_id;           /* its device-set number, if identity_log_is_later(); else 0 */
	enum logdisk_header header;
};

/* logdisk_load.c: reading a log, at its first attach or again */
void logdisk_load(struct engine *engine, struct locallog *log);
/* Whatever is being read is of no use any more. */
void logdisk_stop_loading(struct engine *engine, struct locallog *log);
/* What was read; the sets are the caller's now. */
struct logdisk_content logdisk_take_content(struct locallog *log);
void logdisk_content_free(struct logdisk_content *content);
enum load_step {
	LOAD_GOES_ON,
	LOAD_FOR_ATTACH,  /* it is read, or cannot be: nothing is in sync then */
	LOAD_IS_NEEDLESS, /* another node has attached meanwhile, so the cluster's state counts */
	LOAD_FOR_RECHECK, /* it is read, or cannot be, which is the recheck's matter */
};
enum load_step logdisk_load_piece(struct engine *engine, const struct disk_finished *read);
/* Of a read from the log's beginning: the copy whose header counts, or a blank one if all are damaged. */
const uint8_t *logdisk_newest_header(const struct disk_finished *read);

/*
 * logdisk_recheck.c: when the writer died, the device may have dirty bits that nobody else knows. The new writer reads
 * them before it writes, and has them ordered. When that ends logdisk_follow() is to be called.
 */
/* This node is with the cluster again: what it had sent before its first write may be lost. */
void logdisk_restart_recheck(struct engine *engine, struct locallog *log);
/* The device was read: has the bits ordered that only it knew. */
void logdisk_recheck_loaded(struct engine *engine, struct locallog *log);
/* The operation with this ticket was ordered: if it carried those bits, the device may be written. */
void logdisk_recheck_ordered(struct locallog *log, uint64_t ticket);

/* Has all nodes take these regions, which are taken over, for out of sync. Returns the ticket. */
uint64_t logdisk_order_found(struct engine *engine, struct locallog *log, struct regionset *regions,
			     uint64_t region_count);

#endif
