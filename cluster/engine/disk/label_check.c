/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/disk/label_check.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/disk/lost_writes.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/label/label.h"
#include "common/memory.h"

/* Between two checks of a mirror. With hundreds of mirrors both grow, so that a node checks at most 125 in a second. */
#define IDLE_MS       3000
#define WRITTEN_MS    400
#define PER_MIRROR_MS 8
/*
 * Frequent checks of written mirrors only shorten the time for which a stranger's volume may be overwritten, because marks end only
 * after a check anyway. So they get a fifth of that rate, and leave the processor to the changes of legs when an array fails.
 */
#define PER_WRITTEN_MIRROR_MS 40
/* Periodic checks wait while so many reads are under way, because each takes a thread for a moment. */
#define READS_AT_ONCE 8

#define EPOCHS (LABEL_RING_BLOCKS / LABEL_EPOCH_BLOCKS)
/* Where a record can be: in the block of any epoch, in the ring or in its copy. */
#define RECORD_PLACES (2 * EPOCHS)
/* Where the header is read: both copies with the zeros around them, and after an error each copy by itself. */
#define HEADER_PLACES (1 + LABEL_HEADER_COPIES)
#define FRONT_BYTES   (LABEL_HEADER_OFFSET + (LABEL_HEADER_COPIES + 1) * LABEL_BLOCK_BYTES)

enum verdict { VERDICT_SAME, VERDICT_UNREADABLE, VERDICT_OTHER_DISK, VERDICT_ROLLED_BACK };

struct leg_check {
	char id[DISK_ID_SIZE]; /* "": the entry is free */
	bool is_complete;

	/* The check that is under way. */
	uint64_t serial; /* of its read; 0: there is none */
	uint64_t ticket;
	uint64_t generation; /* of the record that it looks for; 0 while it looks for the header */
	unsigned int misses; /* reads that have not found that */
	bool had_error;      /* in one of these */

	/* What earlier checks have found. */
	uint64_t ended_ticket;
	enum verdict verdict;
	uint64_t seen_generation;  /* of the last record that was looked for and found; 0: none */
	unsigned int record_place; /* where that was; the next search begins there */
	uint64_t front_hash;       /* of the first FRONT_BYTES; 0: they were never read */
	struct disk_links links;
	bool is_loss_saved;     /* save_loss() */
	uint64_t look_again_ms; /* the helper is not asked to look at a failing disk before */
};

struct label_checks {
	char uuid[ULOG_UUID_SIZE];
	struct leg_check legs[LEGS_MAX];
	uint64_t ticket;                   /* the last one that was given out */
	uint64_t begun_ms, first_write_ms; /* when checks last began: at all, and for a write */
};

/* --- one leg --- */

static void read_next(struct engine *engine, const struct label_checks *checks,
		      struct leg_check *check)
{
	struct label_read read = {.serial = ++engine->label_reads.last_serial,
				  .uuid = checks->uuid,
				  .disk = check->id,
				  .length_bytes = LABEL_BLOCK_BYTES};
	unsigned int place = (check->record_place + check->misses) % RECORD_PLACES;
	uint64_t block = (uint64_t)(place % EPOCHS) * LABEL_EPOCH_BLOCKS +
			 check->generation % LABEL_EPOCH_BLOCKS;

	if (check->generation)
		read.offset_bytes = (place < EPOCHS ? LABEL_RING_OFFSET : LABEL_COPY_OFFSET) +
				    block * LABEL_BLOCK_BYTES;
	else if (check->misses)
		read.offset_bytes = LABEL_HEADER_OFFSET + (check->misses - 1) * LABEL_BLOCK_BYTES;
	else
		read.length_bytes = FRONT_BYTES;
	check->serial = read.serial;
	engine->label_reads.under_way++;
	engine->ports.read_label(engine->ports.context, &read);
}

static void search(struct engine *engine, const struct label_checks *checks,
		   struct leg_check *check, uint64_t generation)
{
	check->generation = generation;
	check->misses = 0;
	check->had_error = false;
	read_next(engine, checks, check);
}

static void start_if_wanted(struct engine *engine, const struct label_checks *checks,
			    struct leg_check *check)
{
	if (check->serial || check->ended_ticket == checks->ticket)
		return;
	check->ticket = checks->ticket;
	search(engine, checks, check, 0);
}

/*
 * All nodes may crash before the leg is dropped, and start again with the right disk, from which the dirty regions would then be
 * copied. So they save at once that the disk has had a record which it has not got. A start takes such a disk for rolled back.
 */
static void save_loss(struct engine *engine, const struct label_checks *checks,
		      struct leg_check *check)
{
	const struct regionlog *state = replica_find(engine->replica, checks->uuid);
	/* The check for a write may end before the mark is ordered. */
	bool is_written = engine->now_ms < checks->first_write_ms + IDLE_MS;

	if (check->is_loss_saved || !(is_written || (state && regionlog_dirty_count(state))) ||
	    !(legs_suspects(engine, checks->uuid) & legs_place_of(engine, checks->uuid, check->id)))
		return;
	check->is_loss_saved = true;
	identity_raise_generation(
		engine, checks->uuid, check->id,
		1 + (check->seen_generation
			     ? check->seen_generation
			     : identity_generation(engine, checks->uuid, check->id)));
}

static void take_verdict(struct engine *engine, const struct label_checks *checks,
			 struct leg_check *check, enum verdict verdict)
{
	uint16_t place = legs_place_of(engine, checks->uuid, check->id);
	bool is_news = verdict != check->verdict && legs_use_disk(engine, checks->uuid, check->id);

	check->verdict = verdict;
	/* A leg is not dropped for an error that lasts only a moment. */
	if (is_news && verdict == VERDICT_UNREADABLE) {
		node_report(engine, REPORT_NOTICE, "%s: cannot read the label of leg %d",
			    node_log_name(checks->uuid), __builtin_ffs(place));
		check->look_again_ms = engine->now_ms + WRITTEN_MS;
		return;
	}
	if (is_news && verdict == VERDICT_ROLLED_BACK)
		lost_writes_found(engine, checks->uuid, place, LOSS_ROLLED_BACK);
	if (is_news && verdict == VERDICT_OTHER_DISK)
		lost_writes_found(engine, checks->uuid, place, LOSS_OTHER_DISK);
	if (verdict == VERDICT_OTHER_DISK || verdict == VERDICT_ROLLED_BACK)
		save_loss(engine, checks, check);
	if (verdict != VERDICT_SAME && (is_news || engine->now_ms >= check->look_again_ms)) {
		check->look_again_ms = engine->now_ms + ENGINE_LOOK_AT_LEGS_MS;
		legs_had_error(engine, checks->uuid);
	}
}

static void end_check(struct engine *engine, const struct label_checks *checks,
		      struct leg_check *check, enum verdict verdict)
{
	check->ended_ticket = check->ticket;
	take_verdict(engine, checks, check, verdict);
	start_if_wanted(engine, checks, check);
}

/* An array cannot have restarted if one connection to it has lasted. */
static void follow_links(struct engine *engine, const struct label_checks *checks,
			 struct leg_check *check, const struct disk_links *links)
{
	bool has_lost_all = check->links.count > 0;

	for (size_t i = 0; i < check->links.count; i++)
		for (size_t j = 0; j < links->count; j++)
			has_lost_all = has_lost_all && check->links.ids[i] != links->ids[j];
	check->links = *links;
	if (has_lost_all)
		lost_writes_found(engine, checks->uuid,
				  legs_place_of(engine, checks->uuid, check->id), LOSS_OF_CACHE);
}

/* Some programs format a disk and leave the header. The helper can tell that from decay, and reads all of the label. */
static void follow_front(struct engine *engine, const struct label_checks *checks,
			 struct leg_check *check, const uint8_t *front)
{
	uint64_t hash = bytes_hash(BYTES_HASH_START, front, FRONT_BYTES);

	if (check->front_hash ? hash != check->front_hash
			      : !bytes_are_zero(front, LABEL_HEADER_OFFSET))
		legs_had_error(engine, checks->uuid);
	check->front_hash = hash;
}

static void take_header(struct engine *engine, const struct label_checks *checks,
			struct leg_check *check, const uint8_t *bytes)
{
	uint8_t copies[LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES] = {0};
	uint64_t generation = identity_generation(engine, checks->uuid, check->id);
	struct label_header header;

	if (!bytes) {
		if (++check->misses < HEADER_PLACES)
			read_next(engine, checks, check);
		else
			end_check(engine, checks, check, VERDICT_UNREADABLE);
		return;
	}
	if (check->misses) {
		memcpy(copies, bytes, LABEL_BLOCK_BYTES);
	} else {
		memcpy(copies, bytes + LABEL_HEADER_OFFSET, sizeof(copies));
		follow_front(engine, checks, check, bytes);
	}
	if (label_header_decode(copies, &header) != LABEL_VALID ||
	    strcmp(header.id, check->id) != 0)
		end_check(engine, checks, check, VERDICT_OTHER_DISK);
	else if (generation)
		search(engine, checks, check, generation);
	else
		end_check(engine, checks, check, VERDICT_SAME);
}

static void take_record(struct engine *engine, const struct label_checks *checks,
			struct leg_check *check, const uint8_t *block)
{
	struct label_record record;

	check->had_error |= !block;
	if (block && label_record_decode(block, &record) == LABEL_VALID &&
	    record.generation >= check->generation) {
		check->record_place = (check->record_place + check->misses) % RECORD_PLACES;
		check->seen_generation = check->generation;
		end_check(engine, checks, check, VERDICT_SAME);
	} else if (++check->misses < RECORD_PLACES) {
		read_next(engine, checks, check);
	} else if (check->had_error) {
		end_check(engine, checks, check, VERDICT_UNREADABLE);
	} else {
		/* A leg that gets a full copy because it was rolled back lacks the record until its label is next written. */
		end_check(engine, checks, check,
			  check->is_complete || check->seen_generation ? VERDICT_ROLLED_BACK
								       : VERDICT_SAME);
	}
}

/* --- one mirror --- */

static struct leg_check *find_check(struct label_checks *checks, const char *id)
{
	for (struct leg_check *check = checks->legs; check < checks->legs + LEGS_MAX; check++)
		if (strcmp(check->id, id) == 0)
			return check;
	return NULL;
}

/* Gives each labelled leg in use an entry. While the table is outdated, it still has those that were dropped, and no new ones. */
static void follow_legs(const struct engine *engine, struct label_checks *checks)
{
	bool is_outdated = legs_table_is_outdated(engine, checks->uuid);
	uint16_t complete = legs_complete_places(engine, checks->uuid);
	uint16_t places =
		legs_labelled_in_use(engine, checks->uuid) & (is_outdated ? complete : UINT16_MAX);

	for (struct leg_check *check = checks->legs; check < checks->legs + LEGS_MAX; check++)
		if (*check->id && !is_outdated && !legs_use_disk(engine, checks->uuid, check->id))
			*check = (struct leg_check){0};
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const char *id = places & PLACE_BIT(place)
					 ? legs_label_at(engine, checks->uuid, place)
					 : NULL;
		struct leg_check *check = id ? find_check(checks, id) : NULL;

		if (id && !check && (check = find_check(checks, "")))
			memcpy(check->id, id, strlen(id) + 1);
		if (check)
			check->is_complete = complete & PLACE_BIT(place);
	}
}

uint64_t label_check_begin(struct engine *engine, const char *uuid)
{
	struct label_checks *checks = mirror_find(engine, uuid)->labels;

	if (!engine->ports.read_label || (!checks && !legs_labelled_in_use(engine, uuid)))
		return 0;
	if (!checks) {
		checks = mirror_need(engine, uuid)->labels = memory_new(1, sizeof(*checks));
		ulog_uuid_copy(checks->uuid, uuid);
	}
	checks->begun_ms = engine->now_ms;
	checks->ticket = ++engine->label_reads.last_serial;
	follow_legs(engine, checks);
	for (struct leg_check *check = checks->legs; check < checks->legs + LEGS_MAX; check++)
		if (*check->id)
			start_if_wanted(engine, checks, check);
	return checks->ticket;
}

static int result_of_leg(const struct engine *engine, const char *uuid,
			 const struct leg_check *check, uint64_t ticket)
{
	/* A change of legs does not wait for a leg that was dropped because it hangs. */
	if (check->ticket < ticket && !legs_use_disk(engine, uuid, check->id))
		return -ESTALE;
	if (check->ended_ticket < ticket)
		return -EINPROGRESS;
	/* Bad sectors in the label of the only complete leg must not keep another leg from becoming complete. */
	if (check->verdict == VERDICT_UNREADABLE &&
	    legs_complete_places(engine, uuid) == legs_place_of(engine, uuid, check->id))
		return 0;
	return check->verdict == VERDICT_SAME ? 0 : -ESTALE;
}

int label_check_result(struct engine *engine, const char *uuid, uint64_t ticket)
{
	struct label_checks *checks = mirror_find(engine, uuid)->labels;
	int result = 0;

	/* It is about to be dropped. If a suspend gave up on the marks before that, other nodes could copy from it. */
	if (legs_suspects(engine, uuid))
		return -EINPROGRESS;
	if (!checks || legs_had_suspects(engine, uuid))
		return -ESTALE;
	follow_legs(engine, checks);
	for (size_t i = 0; i < LEGS_MAX && result != -ESTALE; i++) {
		struct leg_check *check = &checks->legs[i];
		int own;

		if (!*check->id)
			continue;
		start_if_wanted(engine, checks, check);
		own = result_of_leg(engine, uuid, check, ticket);
		result = own ? own : result;
	}
	return result;
}

int label_check_result_of(const struct engine *engine, const char *uuid, const char *id,
			  uint64_t ticket)
{
	struct label_checks *checks = mirror_find(engine, uuid)->labels;
	const struct leg_check *check = checks ? find_check(checks, id) : NULL;

	if (check &&
	    (check->verdict == VERDICT_OTHER_DISK || check->verdict == VERDICT_ROLLED_BACK))
		return -ESTALE;
	if (check && check->ended_ticket < ticket)
		return -EINPROGRESS;
	return check && check->verdict == VERDICT_SAME ? 0 : -EIO;
}

void label_check_take_sight(struct engine *engine, const char *uuid, const struct legs_sight *sight)
{
	if (!label_check_begin(engine, uuid))
		return;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		struct label_checks *checks = mirror_find(engine, uuid)->labels;
		struct leg_check *check = find_check(checks, sight->disks.ids[place]);

		if (sight->changed & PLACE_BIT(place) && check)
			take_verdict(engine, checks, check, VERDICT_OTHER_DISK);
	}
}

void label_check_forget(struct engine *engine, const char *uuid)
{
	MIRROR_FREE_PART(engine, uuid, labels);
}

/* --- all mirrors --- */

static bool has_passed(const struct engine *engine, uint64_t since_ms, uint64_t interval_ms)
{
	uint64_t paced_ms = engine->mirrors.count * PER_MIRROR_MS;

	return !since_ms ||
	       engine->now_ms >= since_ms + (paced_ms > interval_ms ? paced_ms : interval_ms);
}

void label_check_follow_first_write(struct engine *engine, const char *uuid)
{
	struct label_checks *checks = mirror_find(engine, uuid)->labels;

	if ((!checks || has_passed(engine, checks->first_write_ms, WRITTEN_MS)) &&
	    label_check_begin(engine, uuid))
		mirror_find(engine, uuid)->labels->first_write_ms = engine->now_ms;
}

static bool is_due(const struct engine *engine, const struct mirror *mirror)
{
	const struct instance *table = mirror->log ? mirror->log->active : NULL;
	uint64_t begun_ms = mirror->labels ? mirror->labels->begun_ms : 0;
	uint64_t written_ms = engine->mirrors.count * PER_WRITTEN_MIRROR_MS;
	const struct regionlog_node *own;

	if (!table || table->state != INSTANCE_ACTIVE || legs_are_hurried(engine, mirror->uuid))
		return false;
	if (written_ms < WRITTEN_MS)
		written_ms = WRITTEN_MS;
	if (!has_passed(engine, begun_ms, written_ms < IDLE_MS ? written_ms : IDLE_MS))
		return false;
	if (has_passed(engine, begun_ms, IDLE_MS))
		return true;
	own = node_own_part(engine, mirror->uuid);
	return own && !(regionset_is_empty(own->marked) && regionset_is_empty(own->working));
}

/* Goes on where it has stopped, so that each mirror gets its turn. */
static void start_due(struct engine *engine)
{
	struct label_reads *reads = &engine->label_reads;

	while (reads->mirrors_left && engine->mirrors.count && reads->under_way < READS_AT_ONCE) {
		const struct mirror *mirror =
			mirror_at(engine, reads->next++ % engine->mirrors.count);

		reads->mirrors_left--;
		if (is_due(engine, mirror))
			(void)label_check_begin(engine, mirror->uuid);
	}
}

/* Reads that are still under way no longer count, so a disk that hangs delays no other. */
void label_check_follow_time(struct engine *engine)
{
	engine->label_reads.mirrors_left = engine->mirrors.count;
	engine->label_reads.under_way = 0;
	start_due(engine);
}

void label_check_take_read(struct engine *engine, const struct label_read_result *result)
{
	struct label_checks *checks = mirror_find(engine, result->uuid)->labels;

	if (engine->label_reads.under_way)
		engine->label_reads.under_way--;
	if (checks)
		follow_legs(engine, checks);
	for (size_t i = 0; checks && i < LEGS_MAX; i++) {
		struct leg_check *check = &checks->legs[i];

		if (check->serial != result->serial)
			continue;
		check->serial = 0;
		if (!check->generation && !check->misses)
			follow_links(engine, checks, check, &result->links);
		if (check->generation)
			take_record(engine, checks, check, result->bytes);
		else
			take_header(engine, checks, check, result->bytes);
	}
	start_due(engine);
}
