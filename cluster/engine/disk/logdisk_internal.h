/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What disk/ keeps of a log. */
#ifndef CLOGD_CLUSTER_LOGDISK_INTERNAL_H
#define CLOGD_CLUSTER_LOGDISK_INTERNAL_H

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/nodelist.h"
#include "common/regionset.h"

struct mirror_record;

/* Stands for this node's block of the write maps among the changed blocks. No bitmap has that many. */
#define MAP_BLOCK UINT32_MAX

/* A block of the log device (LOGDISK_BLOCK_BYTES) that differs from the state. */
struct changed_block {
	uint64_t block;
	uint64_t first, last; /* positions of the first and the last change since it was written */
	uint64_t first_dirty; /* of the first by which a bit became dirty; UINT64_MAX: none did */
	uint64_t last_dirty;  /* of the last */
	bool writing; /* in the round that is out; later changes make an entry of their own */
};

/* What a new writer does before it writes; logdisk_recheck.c. */
enum recheck { RECHECK_NONE, RECHECK_READING, RECHECK_ORDERING };

/* A new writer goes through these in their order, or from BACKUP_READING straight to BACKUP_OFF. */
enum backup_state {
	BACKUP_UNREAD,
	BACKUP_READING,
	BACKUP_CONFIRMING, /* that this node is still the writer; no round starts */
	BACKUP_ON,
	BACKUP_ENDING, /* no former writer is left, and the bitmap is written anew */
	BACKUP_OFF,    /* rounds write a void backup, if this node had begun one */
};

struct logdisk_backup {
	struct nodelist former_writers; /* that may still write; kept by every node */
	struct nodelist unheard; /* of these: all that is known is that they may have a table */
	bool is_handed_over; /* the last writer has detached, and left its former writers on the device */
	bool has_told_idle;
	enum backup_state state;
	uint64_t offset_bytes; /* of this node's block; 0: it has none */
	uint64_t serial;       /* 0: it writes none */
	uint64_t ticket;       /* that confirms */
	uint64_t ending_position;
	uint64_t written_hash; /* of the block that is on the device or under way; 0: unknown */
};

/* Whether the bitmap also calls dirty what a missing leg lacks; logdisk_missed.c. */
enum missed_state {
	MISSED_UNKNOWN, /* this node has only just become the writer */
	MISSED_SHOWN,
	MISSED_ENDING, /* it does, but the header is to stop saying so */
	MISSED_HIDDEN,
};

struct logdisk_missed {
	enum missed_state state;
	uint64_t ending_position;
	uint64_t serial; /* legs_missed_serial(), when the bitmap was last written anew */
	uint64_t epoch;  /* of the record, when the header was */
};

/* What a load reads, in this order. */
enum load_part { PART_BITMAP, PART_SLOTS, PART_BACKUPS, PART_MAPS };

/*
 * This node's account of the log device. Every attached node keeps it, so that each can go on when the writer is lost. A
 * position is settled when no entry has a bit that became dirty at or before it; a bit that became clean can wait, for
 * being late there costs no more than a copy after a crash.
 *
 * Positions are places in the order of events (replica_position()); 0: none.
 */
struct logdisk {
	/* What differs from the device: single blocks, and a range whose blocks are written whatever they hold. */
	struct changed_block *changed;
	size_t changed_count, changed_capacity;
	uint64_t rewrite_block, rewrite_end; /* empty when equal */
	uint64_t rewrite_first,
		rewrite_last;      /* positions of the first and the last reason to rewrite */
	uint64_t changed_position; /* of the last change of a bit */
	uint64_t resume_position;  /* RESUME is answered when it is settled */
	uint64_t region_count;     /* as last seen */
	struct logdisk_missed missed;
	/*
	 * The header may speak of other legs or fewer regions yet, or there is none: it goes to the device when all else
	 * is there. One that came first would vouch for bits of before.
	 */
	bool header_is_last;
	uint32_t delayed_bits; /* logdisk_changed_in_slot(), since the last round began */

	/* The position at which slots last ended. A plain header voids them, so it waits for all that was changed before. */
	uint64_t slots_ended;
	/* While they may count, the bitmap on the device ends here; 0: they do not. */
	uint64_t regions_before_slots;
	uint32_t unread_slots;  /* those that are to be read now, as last seen */
	uint64_t read_slots_ms; /* not before */
	uint64_t slots_job;     /* that reads them; 0: none */
	bool writes_slot;       /* a write of this node's is out */

	/* The writer's rounds: one at a time, of all that differs when it starts. */
	uint32_t writer;          /* node id, as last seen */
	uint32_t round_jobs;      /* writes that are out; 0: no round is */
	uint64_t rewrite_writing; /* the round has [rewrite_block, rewrite_writing) of the range */
	bool round_spares_header;
	bool round_only_cleans; /* all marks were on the device when it began */
	bool round_failed;
	bool round_again;     /* the device had to be opened first: the round says nothing of it */
	bool urgent;          /* somebody waits for the next round */
	uint64_t write_at_ms; /* a lazy write, or another try, is due; UINT64_MAX: none */
	uint64_t probe_again_ms;

	/* What the writer tells the others, by WRITTEN. */
	uint64_t others_first, others_last; /* positions that they wait for */
	uint64_t told_position;             /* of the last WRITTEN that was sent, or heard */
	uint64_t heard_position; /* of the last that was heard, by all nodes at this place */
	uint64_t tell_at_ms;     /* not before, when nobody waits for it */

	/* The last writer may have had these blocks under way, and its writes may land after ours: so ours are repeated. */
	struct regionset *repeated;
	uint64_t repeat_at_ms; /* UINT64_MAX: never */
	uint64_t repeat_step_ms;
	/* Former writers that are lost, and may only be paused or partitioned. */
	struct nodelist lost_writers;
	struct regionset *of_lost_writers; /* what only they had marked */
	struct logdisk_backup backup;

	/* Reading it: at the first attach, or before a new writer writes. */
	enum recheck recheck;
	uint64_t recheck_ticket;
	struct logdisk_content loaded; /* as far as it was read */
	enum load_part load_part;
	uint64_t load_offset;
	int load_error;
	/* The keys of the copies that count, and have been readable so far. */
	uint64_t loaded_copies[LEGS_MAX];
	size_t loaded_copy_count;
	/* The same of the copies that have the stamp of a write map. None: the maps do not count. */
	uint64_t stamped_copies[LEGS_MAX];
	size_t stamped_copy_count;
	/* The bitmap shows what legs miss under the record of this epoch; 0: it does not. */
	uint64_t loaded_missed_epoch;
	bool is_loaded_former; /* it was written under the table before this one */
	bool is_loaded_ours;   /* it was written under the cluster's present state */
	bool skips_bitmap;     /* only its first piece was read, because the state tells the rest */
	struct diskslots loaded_slots; /* as its header says */
	struct regionset *in_slots;    /* what they name; NULL: they were not read */
};

/* The old writer is gone, this node is the new one. */
void logdisk_take_over(struct engine *engine, struct locallog *log);
/* All that it vouches for is on the device: now the header is to be written. */
void logdisk_owe_header(struct logdisk *disk);
/* The header is to say something else, and what is ordered from here on waits for that. */
void logdisk_header_changed(struct engine *engine, struct locallog *log);
/* How many regions the log has on the device: fewer than in the state, if it has grown into slots that may count. */
uint64_t logdisk_written_regions(const struct logdisk *disk, const struct regionlog *state);
/* Keeps the bitmap out of the slots while they may count, and has the rest of it written afterwards. */
void logdisk_spare_slots(struct engine *engine, struct locallog *log,
			 const struct regionlog *state);
/* Has the log writer read the slots that are unread, when it is time. */
void logdisk_read_slots(struct engine *engine, struct locallog *log, const struct regionlog *state);
/* Writes once more what the last writer may have had under way. */
void logdisk_repeat(struct engine *engine, struct locallog *log);
/* Makes a set so coarse that it fits one message. */
void logdisk_make_fit(struct engine *engine, const struct locallog *log, struct regionset *unsynced,
		      uint64_t region_count);
/* Begins to read it once more, before the first write of a new writer. */
void logdisk_recheck(struct engine *engine, struct locallog *log);

/* The record whose missed regions are to be dirty on the device; or NULL. */
const struct mirror_record *logdisk_missed(const struct engine *engine, const struct locallog *log);
/* Has the header say so, if the bitmap shows all that legs miss. */
void logdisk_missed_note(const struct locallog *log, uint8_t *block);
/* As the log writer, before each round. */
void logdisk_missed_follow(struct engine *engine, struct locallog *log);

/* That block is to be written, and what is ordered from here on waits for it. `since`: as early as that it may have changed. */
void logdisk_block_changed(struct engine *engine, struct locallog *log, uint64_t block,
			   uint64_t since);

/* Adds the write of this node's block of the write maps to the round that begins. */
void logdisk_map_write(struct engine *engine, struct locallog *log, const struct regionlog *state);

/* At a load, after the header was judged: notes the copies whose write maps are to be read. */
void logdisk_map_find_stamps(struct engine *engine, const struct disk_finished *read);

/* They are not to be read after all. */
void logdisk_map_distrust(struct engine *engine, struct locallog *log, const char *why);

/* Their read has ended, with or without an error. */
void logdisk_map_take(struct engine *engine, const struct disk_finished *read);

/* That node cannot write the bitmap any more. */
void logdisk_drop_former_writer(struct logdisk_backup *backup, uint32_t node);
void logdisk_backup_take_over(struct engine *engine, struct locallog *log,
			      const struct regionlog *state);
/* Says that this node has no write of the bitmap under way, if the writer may be waiting for that. */
void logdisk_tell_idle(struct engine *engine, struct locallog *log, const struct regionlog *state);
/* Ends the backup when no former writer is left. */
void logdisk_backup_follow(struct engine *engine, struct locallog *log,
			   const struct regionlog *state);
/* Both add a job to the round that begins, if they have to. True: that round must write nothing. */
bool logdisk_backup_read(struct engine *engine, struct locallog *log,
			 const struct regionlog *state);
void logdisk_backup_write(struct engine *engine, struct locallog *log,
			  const struct regionlog *state);

#endif
