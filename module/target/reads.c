// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The way of a read. Each read tries the readable legs in the same order, whatever other reads have met: a leg may have only a bad
 * sector, or be back already. After a crash the legs may differ, and all nodes then read the same one as long as it works.
 */
#include "target_internal.h"

/* A leg that fails all reads would cause an event for each. */
#define ANNOUNCE_MS 1000

static unsigned int readable_legs(const struct target *target, uint32_t orders)
{
	return READ_ONCE(target->legs) &
	       (PLANTED(TARGET_READS_ANY_LEG) ? QUESTIONS_ALL_LEGS : ORDERS_READABLE(orders));
}

/* False: the orders name no leg that the read has not tried. */
static bool choose_leg(struct target *target, struct target_io *io, uint32_t orders)
{
	unsigned int untried = readable_legs(target, orders) & ~(unsigned int)io->tried;
	unsigned int best = ORDERS_FIRST(orders);

	if (!untried)
		return false;
	if (!(untried & 1U << best))
		best = (unsigned int)__builtin_ctz(untried);
	io->is_spread = orders & ORDER_SPREAD_READS && !io->tried;
	if (io->is_spread) {
		for (unsigned int leg = 0; leg < target->leg_count; leg++)
			if (untried & 1U << leg && atomic_read(&target->spread_reads[leg]) <
							   atomic_read(&target->spread_reads[best]))
				best = leg;
		atomic_inc(&target->spread_reads[best]);
	}
	io->leg = (uint8_t)best;
	io->tried |= (uint16_t)(1U << best);
	return true;
}

static void await_orders(struct target *target, struct target_io *io, unsigned int delay_ms)
{
	host_lock(target);
	queue_add(&target->unordered_reads, io);
	host_wake(target, TARGET_JOB_ORDERS, delay_ms);
	queues_unlock(target);
}

bool target_read(struct target *target, struct target_io *io)
{
	io->tried = 0;
	orders_note_use(target);
	if (choose_leg(target, io, READ_ONCE(target->orders)))
		return true;
	await_orders(target, io, 0);
	return false;
}

static void note_failure(struct target *target, unsigned int leg)
{
	if (target->letters[leg] == 'A')
		target->letters[leg] = 'r';
	if (host_now_ms(target) < target->announce_ms)
		return;
	target->announce_ms = host_now_ms(target) + ANNOUNCE_MS;
	target->has_new_error = true;
}

/* A leg that was dropped while the read was under way may have got other contents since. */
bool target_read_ended(struct target *target, struct target_io *io, bool success)
{
	bool is_in_use = READ_ONCE(target->legs) & 1U << io->leg;

	if (io->is_spread)
		atomic_dec(&target->spread_reads[io->leg]);
	if (success && is_in_use)
		return true;
	host_lock(target);
	if (is_in_use)
		note_failure(target, io->leg);
	queue_add(&target->failed_reads, io);
	host_wake(target, TARGET_JOB_ERRORS, 0);
	host_unlock(target);
	return false;
}

/* Another leg may have become complete since the last orders. So a read fails without a question only if it has tried all legs. */
void reads_repeat_failed(struct target *target)
{
	struct target_queue reads = {0};
	struct target_io *io;

	host_lock(target);
	queue_put_back(&reads, &target->failed_reads);
	host_unlock(target);
	while ((io = queue_pop(&reads))) {
		if (choose_leg(target, io, READ_ONCE(target->orders)))
			host_read(target, io);
		else if (!(READ_ONCE(target->legs) & ~(unsigned int)io->tried))
			host_end(target, io, HOST_FAILURE);
		else
			await_orders(target, io, 0);
	}
}

void reads_follow_orders(struct target *target, struct target_queue *reads)
{
	uint32_t orders = READ_ONCE(target->orders);
	bool expects_table = !ORDERS_READABLE(orders) || orders & ORDER_EXPECT_TABLE;
	struct target_io *io;
	bool may_wait;

	host_lock(target);
	may_wait = !target->is_suspending || host_takes_io_back(target);
	host_unlock(target);
	while ((io = queue_pop(reads))) {
		if (choose_leg(target, io, orders))
			host_read(target, io);
		else if (expects_table && may_wait)
			await_orders(target, io, TARGET_POLL_MS);
		else
			host_end(target, io, HOST_FAILURE);
	}
}
