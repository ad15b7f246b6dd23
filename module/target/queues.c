// SPDX-License-Identifier: GPL-2.0-or-later
/* I/O that waits, and what becomes of it in a suspend. */
#include "target_internal.h"

void queue_add(struct target_queue *queue, struct target_io *io)
{
	io->next = NULL;
	*(queue->last ? &queue->last->next : &queue->first) = io;
	queue->last = io;
	queue->count++;
}

struct target_io *queue_pop(struct target_queue *queue)
{
	struct target_io *io = queue->first;

	if (!io)
		return NULL;
	queue->first = io->next;
	if (!queue->first)
		queue->last = NULL;
	queue->count--;
	return io;
}

void queue_put_back(struct target_queue *queue, struct target_queue *from)
{
	if (!from->last)
		return;
	from->last->next = queue->first;
	if (!queue->last)
		queue->last = from->last;
	queue->first = from->first;
	queue->count += from->count;
	*from = (struct target_queue){0};
}

void queue_end_all(struct target *target, struct target_queue *queue, enum host_result result)
{
	struct target_io *io;

	while ((io = queue_pop(queue)))
		host_end(target, io, result);
}

/* A suspend with a flush waits for all I/O, and no other table can come meanwhile. So what needs another table has to fail. */
void queues_unlock(struct target *target)
{
	bool takes_back = target->is_suspending && host_takes_io_back(target);
	struct target_queue ended = {0};

	if (takes_back)
		queue_put_back(&ended, &target->unordered_reads);
	if (takes_back || (target->is_suspending && target->failed_legs)) {
		queue_put_back(&ended, &target->unmarked);
		queue_put_back(&ended, &target->blocked);
		queue_put_back(&ended, &target->unleased);
		queue_put_back(&ended, &target->held);
	}
	host_unlock(target);
	queue_end_all(target, &ended, takes_back ? HOST_TAKE_BACK : HOST_FAILURE);
}
