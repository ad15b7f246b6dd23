/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The replicated state of one mirror log. Every function that changes it is a
 * deterministic step of an ordered event: equal states and equal events give
 * equal states on every node.
 *
 * Regions are indices below `region_count`; steps ignore those beyond it. A region
 * is in sync when it is neither in `unsynced` nor marked by a lost node.
 */
#ifndef CLOGD_CLUSTER_REGIONLOG_H
#define CLOGD_CLUSTER_REGIONLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/diskslots.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "common/ulog.h"

#define REGIONLOG_WANTED_MAX 64 /* others are copied in their turn */

/* One node's part in the log. */
struct regionlog_node {
	uint32_t node;
	bool holds; /* its kernel has a table that was attached once: a core log is kept as long */
	bool attached; /* its kernel has the mirror resumed */
	bool released; /* attached, but suspending: it has no marks, and writes the log device until it is detached */
	bool absent; /* its daemon is gone, its kernel is not (PROCDOWN) */
	bool lost; /* the node is down and not known to be fenced: nobody may copy what it has marked */
	bool opaque; /* its kernel may hold marks that no daemon knows: no other node copies anything */
	bool replaces; /* suspended, with another table loaded: it will use the devices of that table */
	uint64_t region_count;    /* as its table says */
	struct regionset *marked; /* its kernel may be writing these */
	struct regionset *
		primary_only; /* its kernel may write these to one leg, unmarked: only it may recover them */
	struct regionset *working; /* handed out to it: its kernel may be copying them */
	struct regionset *
		tainted; /* part of `working`: other nodes have written them since, so the copy does not count */
	/*
	 * Counts only while it is lost: those of its marks that were in sync when it was lost. Snapshots do not have it, so no
	 * ordered step may depend on it. NULL: this daemon has not seen the loss.
	 */
	struct regionset *in_sync_at_loss;
};

struct regionlog {
	char uuid[ULOG_UUID_SIZE];
	enum log_type type;
	uint32_t region_size_sectors;
	uint32_t devices_id; /* the legs and the log device that all use (logargs.h); 0: unknown */
	uint64_t region_count; /* the largest of the attached and lost nodes */
	uint64_t
		generation; /* grows with the first attach and the last detach: what was read from the device before is stale */
	uint64_t
		changeovers; /* grows when no node is left that has the devices: all may change to others */
	bool failed;         /* the log device could not be written: its content is out of date */
	/*
	 * The node that writes the log device; 0: none. It stays the writer as long as it
	 * can: after a change, a write that the former one has under way could land last.
	 */
	uint32_t writer;
	struct regionset *unsynced;
	/*
	 * Regions that are zeros on all legs in use, by their write maps (common/diskmap.h). None is dirty. NULL: the mirror has no such
	 * map, or has lost it for good.
	 */
	struct regionset *unwritten;
	struct regionlog_node *nodes; /* ascending by node */
	size_t node_count;
	uint32_t wanted
		[REGIONLOG_WANTED_MAX]; /* unsynced regions that a node waits to write, longest waiting first */
	size_t wanted_count;
	/*
	 * While the slots have an epoch, kernels may write regions that are not marked here yet, and nothing is copied. It lasts as
	 * long as one of these sets of diskslots_bit() has a node. A node is in both while its kernel lives without the daemon
	 * that used the slot.
	 */
	struct diskslots slots;
	uint32_t slot_users;   /* attached nodes whose marks may come late */
	uint32_t unread_slots; /* these may have marks that will never come */
};

/* What a node says of its table in OP_ATTACH; OP_REJOIN uses some of it. */
struct regionlog_attach {
	enum log_type type;
	uint32_t region_size_sectors;
	uint64_t region_count;
	uint32_t devices_id; /* 0: unknown */
	enum log_sync sync;  /* LOG_SYNC_DEFAULT for all but the first resume of an instance */
	bool reconnect; /* the table was live before this daemon started, and may write what nobody knows */
	uint64_t generation;  /* that the log had when its device was read */
	uint64_t valid_count; /* the device has bits for the regions below it */
	/*
	 * The regions that the device calls dirty; NULL when it was not read.
	 * regionlog_attach() may empty the set, the caller frees it. With `staged` they
	 * were ordered before, in pieces (staged_bitmaps.h).
	 */
	struct regionset *unsynced;
	bool staged;
	struct regionset *unwritten; /* as in the log, by what was read; the caller frees it */
};

/* An empty log that no node has. */
struct regionlog *regionlog_new(const char *uuid);
void regionlog_free(struct regionlog *log);

/* NULL when the node has no part in the log. Good until the next ordered step. */
struct regionlog_node *regionlog_find_node(const struct regionlog *log, uint32_t node);
bool regionlog_any_attached(const struct regionlog *log);

/* That node is attached, and its daemon runs. */
static inline bool regionlog_is_served(const struct regionlog_node *entry)
{
	return entry->attached && !entry->absent;
}

/* May the kernel of that node be writing to the mirror? */
bool regionlog_may_write(const struct regionlog_node *entry);
/*
 * Does that node keep the devices it has? It does while its kernel may be writing
 * to them, and while it is suspended without another table loaded.
 */
bool regionlog_has_its_devices(const struct regionlog_node *entry);
/* That is so of a node other than this one (0: of any node). */
bool regionlog_others_have_devices(const struct regionlog *log, uint32_t node);
/* No node has a part in the log. */
bool regionlog_is_unused(const struct regionlog *log);

/* --- questions --- */
bool regionlog_in_sync(const struct regionlog *log, uint32_t region);
bool regionlog_is_marked(const struct regionlog *log, uint32_t region);
/* In sync, and no node has marked it: what the region's bit on the log device says. */
bool regionlog_is_clean(const struct regionlog *log, uint32_t region);
/* The legs can differ only where a write is under way that a node is known to be finishing. */
bool regionlog_has_identical_legs(const struct regionlog *log);
/* Of the first `region_count` regions, which may be more than the log has. */
uint64_t regionlog_sync_count(const struct regionlog *log, uint64_t region_count);
/* Regions that some node has marked. */
uint64_t regionlog_dirty_count(const struct regionlog *log);
/* Adds the regions that some node may write without sending another operation. */
void regionlog_collect_writable(const struct regionlog *log, struct regionset *into);
/* Lowest region that is not in sync, or `region_count`. */
uint64_t regionlog_first_unsynced(const struct regionlog *log, uint64_t region_count);
/* The sets whose regions are dirty: those not in sync, and the marks of each node. NULL behind the last, which is `node_count`. */
const struct regionset *regionlog_dirty_set(const struct regionlog *log, size_t index);
/*
 * Clears the bits of the regions [first, end) that are marked or not in sync. Region `first` has bit `first_bit` of
 * `block`, and the caller has set all bits.
 */
void regionlog_render_bits(const struct regionlog *log, uint64_t first, uint64_t end,
			   uint8_t *block, uint32_t first_bit);

/* --- ordered steps --- */
enum attach_result {
	ATTACH_OK, /* the node is attached */
	ATTACH_FIRST, /* the same, and no other node is attached: any bit of the log device may have changed */
	ATTACH_STALE,         /* refused: the log device must be read, or read again */
	ATTACH_MISMATCH,      /* refused: attached nodes use another type or region size */
	ATTACH_OTHER_DEVICES, /* refused: another node has other legs, or another log device */
	ATTACH_OTHER_MIRROR,  /* never ordered: this node has another live mirror with that UUID */
	ATTACH_OTHER_DISKS, /* never ordered: the table has the right number, but not the mirror's disks */
};
enum attach_result regionlog_attach(struct regionlog *log, uint32_t node,
				    const struct regionlog_attach *attach);
/*
 * The node will use other devices, which have the data of those that the log had.
 * `type` may differ too: the log may be kept elsewhere. Nothing changes while
 * another node has the old devices.
 */
void regionlog_take_over_devices(struct regionlog *log, uint32_t node, uint32_t devices_id,
				 enum log_type type);
/* All nodes that have the log's devices are among these, have a daemon, and stay attached. */
bool regionlog_may_drop_legs(const struct regionlog *log, const uint32_t *nodes, uint32_t count);
/* Those nodes go on with a part of the legs. The effects are those of a first attach with these legs, but the marks stay. */
void regionlog_drop_legs(struct regionlog *log, uint32_t devices_id, bool leaves_one_leg);
/* Would that node write to legs that others do not have? Then it must neither attach nor rejoin. */
bool regionlog_has_other_devices(const struct regionlog *log, uint32_t node, uint32_t devices_id);
/*
 * A daemon of `origin` that has just started says that these nodes were attached
 * when the former daemon stopped: they become opaque. Nodes that have a part in
 * the log already stay as they are; if there is any, only `origin` can become opaque.
 */
void regionlog_expect(struct regionlog *log, uint32_t origin, const uint32_t *nodes,
		      uint32_t count);
/* The node suspends, and has no marks and no copies any more. What a lost node had marked is out of sync. */
void regionlog_release(struct regionlog *log, uint32_t node);
/* The same, and the node is suspended: not attached any more. */
void regionlog_detach(struct regionlog *log, uint32_t node);
/*
 * A detached node has another table loaded, and so gives up its devices. Without
 * that it keeps them: clogd suspends mirrors itself, and a node that waits to use
 * other devices must not take that for the end of the old ones.
 */
void regionlog_replace(struct regionlog *log, uint32_t node);
/*
 * A node that was partitioned still has a table with these devices, and may read them. If they are the log's, or nobody has
 * used the log, it keeps them as a suspended node does.
 */
void regionlog_hold(struct regionlog *log, uint32_t node, uint32_t devices_id, enum log_type type);
/* The node has no table of the mirror any more. */
void regionlog_forget(struct regionlog *log, uint32_t node);
/* Both do nothing for a node without an entry, or a region beyond the end. */
void regionlog_mark(struct regionlog *log, uint32_t node, uint32_t region);
void regionlog_clear(struct regionlog *log, uint32_t node, uint32_t region);
/*
 * A node that was partitioned names all regions that it may be writing; with
 * attach->reconnect only those that its daemon knows, so it is opaque. Those that
 * the log had not marked for it become out of sync: others may have written or
 * copied them meanwhile. Of `attach`, only region_count is used besides.
 */
void regionlog_rejoin(struct regionlog *log, uint32_t node, const struct regionlog_attach *attach,
		      const struct regionset *marked, const struct regionset *primary_only);
/*
 * A node that was partitioned cannot rejoin, because the others have changed their
 * legs meanwhile. It may be writing these regions to legs that they still have, so
 * it counts as lost with them until it has suspended or is fenced.
 */
void regionlog_refuse_rejoin(struct regionlog *log, uint32_t node, const struct regionset *marked,
			     const struct regionset *primary_only);
/* Regions to be copied for a reason that the state does not show, for example that the log device calls them dirty. */
void regionlog_add_unsynced(struct regionlog *log, const struct regionset *dirty);
/*
 * A write of `node` may have missed a leg. Until its kernel has copied the region, it
 * writes it to one leg and does not mark it, so no other node may copy it.
 */
void regionlog_unsync(struct regionlog *log, uint32_t node, uint32_t region);
/* The node's kernel may hold marks that no daemon knows. */
void regionlog_make_opaque(struct regionlog *log, uint32_t node);
/*
 * Other nodes may have written while this state was cut off from them, so it does
 * not count. For a disk log, what they marked is on the device: all nodes have to
 * attach again, and the first one reads it. A core log has no other record, so
 * none of its regions is in sync.
 */
void regionlog_invalidate(struct regionlog *log);
/* The state is not known until a node attaches: a node that was partitioned cannot just rejoin. */
bool regionlog_needs_attach(const struct regionlog *log);
/* The node's daemon is gone, its kernel is not: an attached node keeps its marks. */
void regionlog_daemon_gone(struct regionlog *log, uint32_t node);
/* The node is down. If it had marks or copies under way, it is lost with them until regionlog_fenced(). */
void regionlog_node_down(struct regionlog *log, uint32_t node);
/* That node's kernel may be copying the region. A daemon that has not seen a loss says so of more regions. */
bool regionlog_may_copy(const struct regionlog *log, const struct regionlog_node *entry,
			uint32_t region);
/* Nobody speaks for that node's kernel, and it may be writing. */
bool regionlog_awaits_fencing(const struct regionlog_node *entry);
/* The node cannot write any more: what it had marked is out of sync. True when the log waited for that. */
bool regionlog_fenced(struct regionlog *log, uint32_t node);

/* --- recovery (regionlog_recovery.c) --- */
/* A node waits to write this region: it is copied before others. */
void regionlog_want(struct regionlog *log, uint32_t region);
bool regionlog_is_wanted(const struct regionlog *log, uint32_t region);
/*
 * A region that several nodes write all the time comes into sync only if one of them copies it while the others wait. That
 * is done for one region at a time, so that no two nodes wait for each other's copies: the lowest that can be copied.
 * REGION_NONE: there is none.
 */
uint64_t regionlog_contested(const struct regionlog *log);
/* The node that is to copy it; 0: none. With each `turn` it is another one, for some may be unable to. */
uint32_t regionlog_copier(const struct regionlog *log, uint32_t region, uint64_t turn);
/* The node's kernel has copied the region, or failed to. True when the region is in sync now. */
bool regionlog_recovered(struct regionlog *log, uint32_t node, uint32_t region, bool success);
/* Regions that are out of sync and that no node copies. */
uint64_t regionlog_unassigned_count(const struct regionlog *log);
/* Has the node copy up to `count` regions more; returns how many. They are in its `working`. */
uint32_t regionlog_hand_out(struct regionlog *log, uint32_t node, uint32_t count);
/* Would regionlog_hand_out() give this node a region? And one that a node waits to write? */
bool regionlog_has_work(const struct regionlog *log, uint32_t node);
bool regionlog_has_wanted_work(const struct regionlog *log, uint32_t node);

/* --- slots (regionlog_slots.c) --- */
bool regionlog_uses_slot(const struct regionlog *log, uint32_t node);
bool regionlog_has_unread_slot(const struct regionlog *log, uint32_t node);
/* The log device works, all is in sync, and the bitmap ends before these slots. */
bool regionlog_allows_slots(const struct regionlog *log, const struct diskslots *slots);
/* The node uses its slot from here on, if it may. The first one to do so chooses the epoch and the place. */
void regionlog_take_slot(struct regionlog *log, uint32_t node, const struct diskslots *proposed);
/* All marks of the node have been ordered, and its next ones will be before they count. */
void regionlog_end_slot(struct regionlog *log, uint32_t node);
/* What an unread slot names: marks of its node, or out of sync if those have ended since. */
void regionlog_slot_read(struct regionlog *log, uint32_t node, const uint32_t *regions,
			 uint32_t count);
/* An unread slot cannot be read, so nothing is in sync. False: it was not unread. */
bool regionlog_slot_lost(struct regionlog *log, uint32_t node);

/* --- regions that were never written (regionlog_unwritten.c) --- */

/* After each step: a chunk with a dirty region counts as written from now on. True if there was such a chunk. */
bool regionlog_note_writes(struct regionlog *log);

/* All regions count as written, also those that the mirror gains later. */
void regionlog_drop_map(struct regionlog *log);

/* --- snapshot (regionlog_codec.c) --- */
void regionlog_encode(const struct regionlog *log, struct bytes_buffer *buffer);
/* For the caller to free. NULL with reader->failed set when the bytes are malformed. */
struct regionlog *regionlog_decode(struct bytes_reader *reader);

#endif
