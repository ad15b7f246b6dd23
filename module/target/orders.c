// SPDX-License-Identifier: GPL-2.0-or-later
/* TARGET_JOB_ORDERS: asks the daemon what the target may do, and lets the I/O go on that has waited for the answer. */
#include "target_internal.h"

static unsigned int legs_to_read(const struct target *target)
{
	return ORDERS_READABLE(target->orders) | 1U << target->source;
}

/* The lease counts from the question, because the answer may have been under way for any length of time. */
static void take_orders(struct target *target, uint32_t orders, uint64_t asked_ms)
{
	bool may_reuse = orders & ORDER_REUSE_MARKS;

	if (!may_reuse && target->orders & ORDER_REUSE_MARKS) {
		mark_table_close_idle(&target->regions, 0, 0, target->epoch);
		mark_table_close_idle(&target->extents, 0, 0, target->epoch);
		host_wake(target, TARGET_JOB_MARKS, 0);
		/* That may have been all that the daemon wanted. */
		host_wake(target, TARGET_JOB_ORDERS, 0);
	}
	/* The other nodes wait until the daemon knows that. */
	if (ORDERS_READABLE(orders) && legs_to_read(target) & ~orders)
		host_wake(target, TARGET_JOB_ORDERS, 0);
	if (ORDERS_READABLE(orders) && target->source != (uint32_t)__builtin_ctz(orders)) {
		target->source = (uint32_t)__builtin_ctz(orders);
		resync_give_up(target);
	}
	WRITE_ONCE(target->orders, orders);
	smp_store_release(&target->lease_until_ms, may_reuse ? asked_ms + TARGET_LEASE_MS : 0);
	WRITE_ONCE(target->renew_ms, asked_ms + TARGET_LEASE_MS / 2);
	if (orders & ORDER_RESYNC)
		host_wake(target, TARGET_JOB_RESYNC, 0);
	if (orders & ORDER_RESYNC || target->failed_legs)
		host_wake(target, TARGET_JOB_ORDERS, TARGET_POLL_MS);
}

static uint64_t make_question(const struct target *target)
{
	unsigned int copied =
		target->copy_writes && !PLANTED(TARGET_HIDES_COPY) ? 1U << target->copy_source : 0;

	return QUESTION_ORDERS | FACTS_OF_LEGS(target->shown_legs, legs_to_read(target) | copied) |
	       (target->orders & ORDER_REUSE_MARKS ? 0 : FACT_ANEW) |
	       (target->failed_legs ? FACT_FAILED : 0);
}

/* The table names a leg for as long as I/O to the leg is under way. Only this job changes `legs` and `shown_legs`. */
static void show_legs(struct target *target)
{
	uint32_t devices_id = host_uses_legs(target, target->shown_legs & ~target->legs)
				      ? 0
				      : host_ask(target, QUESTION_NUMBER | target->legs);

	if (devices_id) {
		host_show_legs(target, target->legs, devices_id);
		target->shown_legs = target->legs;
	}
	host_wake(target, TARGET_JOB_ORDERS, devices_id ? 0 : TARGET_POLL_MS);
}

void orders_run(struct target *target)
{
	struct target_queue writes = {0}, reads = {0}, ready = {0};
	uint64_t asked_ms = host_now_ms(target);
	struct target_io *io;
	uint64_t question;
	uint32_t orders;

	host_lock(target);
	WRITE_ONCE(target->is_used, false);
	queue_put_back(&writes, &target->unleased);
	queue_put_back(&reads, &target->unordered_reads);
	question = make_question(target);
	host_unlock(target);

	orders = host_ask(target, question);

	host_lock(target);
	/* A mark that is being made now was asked for before this answer. */
	target->lapses += !!(question & FACT_ANEW);
	take_orders(target, orders, asked_ms);
	/* These need no lease, or a daemon that takes longer than a lease to answer would stop all writes. */
	while ((io = queue_pop(&writes)))
		writes_admit(target, io, WRITE_NEEDS_MARK, &ready);
	writes_unlock_and_begin(target, &ready);
	if (ORDERS_DROPPED(orders) & target->legs)
		writes_drop_legs(target, ORDERS_DROPPED(orders));
	reads_follow_orders(target, &reads);
	if (target->shown_legs != target->legs)
		show_legs(target);
}
