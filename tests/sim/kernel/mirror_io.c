/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a mirror does to its legs: writes, reads, copies, and what their errors mean. */
#include <errno.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/kernel/mirror_set.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/legs_helper.h"
#include "tests/sim/world.h"

uint32_t mirror_set_choose(const struct mirror_set *set)
{
	for (uint32_t i = 0; i < set->leg_count; i++) {
		/* downwards, and around */
		uint32_t index = (set->default_mirror + set->leg_count - i) % set->leg_count;

		if (!set->error_count[index])
			return index;
	}
	return SET_LEGS_MAX;
}

bool mirror_set_any_valid(const struct mirror_set *set)
{
	return mirror_set_choose(set) != SET_LEGS_MAX;
}

static void fail_mirror(struct mirror_set *set, uint32_t index, bool is_read)
{
	bool first = set->error_count[index] == 0;

	set->leg_failure = true;
	COUNT(set->kernel->world, LEG_ERRORS);
	set->error_count[index]++;
	if (!is_read)
		set->write_errors |= 1U << index;
	legs_helper_tell_error(set->kernel, set->mirror->index);
	if (!first || !set->errors_handled || index != set->default_mirror || !set->in_sync)
		return;
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (!set->error_count[i]) {
			set->default_mirror = i;
			return;
		}
}

uint32_t mirror_set_loaded_index(const struct mirror_set *set, uint32_t disk)
{
	uint32_t index = 0;

	while (set->loaded[index].device.leg != disk)
		index++;
	return index;
}

static void count_write(struct mirror_set *set, uint32_t region, int change)
{
	uint16_t *count = &set->kernel->leg_writes[set->mirror->index][region];

	*count = (uint16_t)(*count + change);
	exposure_write(set, region);
}

void mirror_set_count_write(struct mirror_set *set, const struct bio *bio, int change)
{
	if (!bio->is_flush && change)
		count_write(set, bio->region, change);
}

void mirror_set_hold(struct mirror_set *set, struct bio *bio)
{
	if (!set->suspending) {
		COUNT(set->kernel->world, HELD);
		list_append(&set->holds, &bio->list);
		return;
	}
	bio->status = set->noflush ? BIO_REQUEUE : -EIO;
	mapped_device_end_io(bio);
}

/* --- writes --- */

static void write_leg(struct mirror_set *set, uint32_t index, uint32_t block, uint32_t value,
		      leg_done done, void *context)
{
	struct node *node = set->kernel->node;

	check_written_disk(set->mirror, node->id, set->loaded[index].right_disk,
			   set->loaded[index].device.leg);
	legs_write(&set->mirror->legs, node, set->loaded[index].device, block, value, done,
		   context);
}

static void write_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;
	struct mirror_set *set = bio->set;
	bool should_wake;

	(void)value;
	mirror_set_count_write(set, bio, -1);
	if (error)
		bio->error_legs |= 1U << mirror_set_loaded_index(set, leg);
	if (--bio->outstanding)
		return;
	if (!bio->error_legs) {
		mapped_device_end_io(bio);
		return;
	}
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (bio->error_legs & (1U << i))
			fail_mirror(set, i, false);
	set->dead_legs |= bio->error_legs;
	should_wake = list_is_empty(&set->failures);
	list_append(&set->failures, &bio->list);
	if (should_wake)
		mirror_set_wake(set);
}

void mirror_set_write_legs(struct mirror_set *set, struct bio *bio, uint32_t legs, leg_done done,
			   void *context)
{
	if (!bio->is_flush)
		check_write_begins(set->log);
	bio->error_legs = 0;
	for (; legs; legs &= legs - 1) {
		uint32_t i = (uint32_t)__builtin_ctz(legs);

		if (bio->is_flush) {
			legs_flush(&set->mirror->legs, set->kernel->node, set->loaded[i].device,
				   done, context);
			continue;
		}
		count_write(set, bio->region, 1);
		write_leg(set, i, bio->block, bio->value, done, context);
	}
}

void mirror_set_write_all(struct mirror_set *set, struct bio *bio)
{
	bio->outstanding = set->leg_count;
	mirror_set_write_legs(set, bio, (1U << set->leg_count) - 1, write_done, bio);
}

static void write_default_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;

	(void)leg;
	(void)value;
	count_write(bio->set, bio->region, -1);
	bio->status = error;
	mapped_device_end_io(bio);
}

void mirror_set_write_default(struct mirror_set *set, struct bio *bio)
{
	COUNT(set->kernel->world, PRIMARY_ONLY);
	bio->is_first_leg_only = true;
	count_write(set, bio->region, 1);
	write_leg(set, set->default_mirror, bio->block, bio->value, write_default_done, bio);
}

/* --- reads --- */

static void read_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;
	struct mirror_set *set = bio->set;

	bio->value = value;
	bio->leg = leg;
	if (!error) {
		mapped_device_end_io(bio);
		return;
	}
	fail_mirror(set, mirror_set_loaded_index(set, leg), true);
	if (mirror_set_any_valid(set)) {
		bool should_wake = list_is_empty(&set->reads);

		list_append(&set->reads, &bio->list);
		if (should_wake)
			mirror_set_wake(set);
		return;
	}
	bio->status = -EIO;
	mapped_device_end_io(bio);
}

void mirror_set_read(struct mirror_set *set, struct bio *bio, uint32_t index)
{
	legs_read(&set->mirror->legs, set->kernel->node, mirror_set_leg(set, index), bio->block,
		  read_done, bio);
}

static void read_first_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;

	bio->value = value;
	bio->leg = leg;
	bio->status = error;
	mapped_device_end_io(bio);
}

void mirror_set_read_first(struct mirror_set *set, struct bio *bio)
{
	bio->is_first_leg_only = true;
	legs_read(&set->mirror->legs, set->kernel->node, mirror_set_leg(set, 0), bio->block,
		  read_first_done, bio);
}

/* --- a copy reads each piece from one leg, and then writes it to the others --- */

#define SLOW_COPY_US (12 * US_PER_S)

struct copy_piece {
	struct copy *copy;
	uint32_t block;
	uint32_t legs; /* that have yet to answer; bits by index */
	bool is_writing, has_ended;
};

struct copy {
	struct mirror_set *set;
	uint32_t region;
	void (*done)(void *context, uint32_t failed_legs);
	void *context;
	uint32_t source;  /* index */
	uint32_t targets; /* bits */
	struct copy_piece pieces[BLOCKS_PER_REGION];
	uint32_t pieces_left;
	bool read_failed;
	bool raced;      /* another node wrote to the region meanwhile */
	uint32_t failed; /* bits by index */
};

static bool others_write(const struct mirror_set *set, uint32_t region)
{
	const struct world *world = set->kernel->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;

		if (kernel && kernel != set->kernel &&
		    kernel->leg_writes[set->mirror->index][region])
			return true;
	}
	return false;
}

static void end_copy(struct copy *copy)
{
	struct mirror_set *set = copy->set;
	bool success = !copy->read_failed && !copy->failed;

	COUNT(set->kernel->world, COPIES);
	if (copy->raced)
		COUNT(set->kernel->world, COPIES_RACED);
	TRACE(set->kernel->world, set->kernel->node->id, "copied region %u of %s%s", copy->region,
	      set->mirror->uuid, success ? "" : " (failed)");
	copy->done(copy->context, copy->failed | (uint32_t)copy->read_failed << copy->source);
}

static void end_piece(struct copy_piece *piece)
{
	struct copy *copy = piece->copy;

	piece->has_ended = true;
	if (piece->is_writing && piece->legs)
		count_write(copy->set, copy->region, -__builtin_popcount(piece->legs));
	if (piece->is_writing && copy->set->own)
		own_target_end_copy_write(copy->set->own);
	if (--copy->pieces_left == 0)
		end_copy(copy);
}

static uint32_t legs_in_use(const struct mirror_set *set)
{
	return set->own ? own_target_state(set->own)->legs : UINT32_MAX;
}

void mirror_set_leave_copy(struct mirror_set *set)
{
	for (uint32_t i = 0; set->copy && i < BLOCKS_PER_REGION; i++) {
		struct copy_piece *piece = &set->copy->pieces[i];

		if (!piece->has_ended && piece->legs && !(piece->legs & legs_in_use(set)))
			end_piece(piece);
	}
}

/* False: the own target has left this request behind. */
static bool take_answer(struct copy_piece *piece, uint32_t leg)
{
	uint32_t index = mirror_set_loaded_index(piece->copy->set, leg);

	piece->copy->set->copy_requests[index]--;
	piece->legs &= ~(1U << index);
	return !piece->has_ended;
}

static void piece_written(void *context, uint32_t leg, int error, uint32_t value)
{
	struct copy_piece *piece = context;
	struct copy *copy = piece->copy;

	(void)value;
	if (!take_answer(piece, leg))
		return;
	count_write(copy->set, copy->region, -1);
	if (error) {
		copy->failed |= 1U << mirror_set_loaded_index(copy->set, leg);
	} else {
		if (copy->set->kernel->node->may_diverge)
			exposure_copy_is_overtaken(copy->set, copy->region);
		exposure_copied(copy->set, copy->set->loaded[copy->source].device.leg, leg,
				piece->block);
		check_copied(copy->set, leg, piece->block);
	}
	if (!(piece->legs & legs_in_use(copy->set)))
		end_piece(piece);
}

static void write_piece(void *context, uint64_t value)
{
	struct copy_piece *piece = context;
	struct copy *copy = piece->copy;
	struct mirror_set *set = copy->set;

	if (set->kernel->fibers->killed)
		return;
	if (set->own && !own_target_begin_copy_write(set->own)) {
		end_piece(piece);
		return;
	}
	copy->raced = copy->raced || others_write(set, copy->region);
	piece->is_writing = true;
	piece->legs = copy->targets;
	for (uint32_t i = 0; i < SET_LEGS_MAX; i++) {
		if (!(copy->targets & 1U << i))
			continue;
		count_write(set, copy->region, 1);
		set->copy_requests[i]++;
		write_leg(set, i, piece->block, (uint32_t)value, piece_written, piece);
	}
}

static void piece_read(void *context, uint32_t leg, int error, uint32_t value)
{
	struct copy_piece *piece = context;
	struct world *world = piece->copy->set->kernel->world;

	if (!take_answer(piece, leg))
		return;
	if (error) {
		piece->copy->read_failed = true;
		end_piece(piece);
		return;
	}
	/* kcopyd waits for its turn, longer where it is throttled. */
	if (world->settings.slow_copy_per_mille && !world->is_healing &&
	    piece->block % BLOCKS_PER_REGION == 0 &&
	    random_chance(&world->random_io, world->settings.slow_copy_per_mille))
		clock_after(&world->clock, random_below(&world->random_io, SLOW_COPY_US),
			    write_piece, piece, value);
	else if (world->settings.copy_stall_us)
		clock_after(&world->clock, world->settings.copy_stall_us, write_piece, piece,
			    value);
	else if (world->settings.copy_pause_us)
		clock_after(&world->clock,
			    random_delay(&world->random_io, world->settings.copy_pause_us),
			    write_piece, piece, value);
	else
		write_piece(piece, value);
}

void mirror_set_copy(struct mirror_set *set, uint32_t region, uint32_t source, uint32_t legs,
		     void (*done)(void *context, uint32_t failed_legs), void *context)
{
	struct arena *arena = &set->kernel->world->arena;
	struct copy *copy = arena_new(arena, sizeof(*copy));

	*copy = (struct copy){.set = set,
			      .region = region,
			      .done = done,
			      .context = context,
			      .source = source,
			      .targets = legs & ~(1U << source),
			      .pieces_left = BLOCKS_PER_REGION};
	set->copy = copy;
	for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++) {
		struct copy_piece *piece = &copy->pieces[i];

		set->copy_requests[source]++;
		piece->legs = 1U << source;
		piece->copy = copy;
		piece->block = region * BLOCKS_PER_REGION + i;
		legs_read(&set->mirror->legs, set->kernel->node, set->loaded[source].device,
			  piece->block, piece_read, piece);
	}
}

struct recovery_job {
	struct mirror_set *set;
	struct region *region;
	uint32_t source; /* index */
};

static void end_recovery(void *context, uint32_t failed_legs)
{
	const struct recovery_job *job = context;
	struct mirror_set *set = job->set;

	if (failed_legs & (1U << job->source))
		fail_mirror(set, set->default_mirror, false);
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (i != job->source && failed_legs & (1U << i))
			fail_mirror(set, i, false);
	region_hash_recovery_end(&set->hash, job->region, !failed_legs);
}

void mirror_set_recover(struct mirror_set *set, struct region *region)
{
	const struct recovery_job job = {set, region, set->default_mirror};

	mirror_set_copy(set, region->key, set->default_mirror, (1U << set->leg_count) - 1,
			end_recovery, arena_copy(&set->kernel->world->arena, &job, sizeof(job)));
}
