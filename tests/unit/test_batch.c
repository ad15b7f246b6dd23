/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which requests for the helper run at the same time. */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "daemons/clogd/devices/batch.h"

#define WIDTH 4
#define JOBS  1000

static struct batch batch;
static struct batch_job jobs[JOBS];

static bool is_busy;

static bool is_node_busy(void)
{
	return is_busy;
}

static void add_all(void)
{
	batch_init(&batch, WIDTH, is_node_busy);
	for (size_t i = 0; i < JOBS; i++)
		batch_add(&batch, &jobs[i], 0);
}

static size_t start_all(uint64_t now_ms)
{
	size_t count = 0;

	while (batch_next(&batch, now_ms))
		count++;
	return count;
}

static void no_more_than_the_width_run_while_jobs_end(void **state)
{
	(void)state;
	add_all();
	assert_int_equal(start_all(0), WIDTH);
	for (size_t i = 0; i < JOBS; i++) {
		batch_end(&batch, &jobs[i]);
		assert_int_equal(start_all(i * (BATCH_STALL_MS / WIDTH - 1)), i + WIDTH < JOBS);
	}
	assert_int_equal(batch_deadline_ms(&batch), UINT64_MAX);
}

static void lower_ranks_overtake(void **state)
{
	static const unsigned int ranks[] = {2, 1, 2, 0, 1};
	static const size_t order[] = {3, 1, 4, 0, 2};

	(void)state;
	batch_init(&batch, 1, is_node_busy);
	for (size_t i = 0; i < ARRAY_SIZE(ranks); i++)
		batch_add(&batch, &jobs[i], ranks[i]);
	for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
		assert_ptr_equal(batch_next(&batch, 0), &jobs[order[i]]);
		assert_null(batch_next(&batch, 0));
		batch_end(&batch, &jobs[order[i]]);
	}
}

static void if_all_hang_twice_as_many_begin_each_time(void **state)
{
	size_t waits = 0;
	size_t started;

	(void)state;
	add_all();
	for (started = start_all(0); batch_deadline_ms(&batch) != UINT64_MAX; waits++)
		started += start_all(batch_deadline_ms(&batch));
	assert_int_equal(started, JOBS);
	assert_int_equal(waits, 7);

	for (size_t i = 0; i < JOBS; i++)
		batch_end(&batch, &jobs[i]);
	for (size_t i = 0; i < JOBS; i++)
		batch_add(&batch, &jobs[i], 0);
	assert_int_equal(start_all(UINT32_MAX), WIDTH);
}

static void slow_jobs_on_a_busy_node_make_no_room_until_much_later(void **state)
{
	(void)state;
	is_busy = true;
	add_all();
	assert_int_equal(start_all(0), WIDTH);
	while (batch_deadline_ms(&batch) < BATCH_BUSY_STALL_MS)
		assert_int_equal(start_all(batch_deadline_ms(&batch)), 0);
	assert_int_equal(start_all(BATCH_BUSY_STALL_MS), 2 * WIDTH);
	is_busy = false;
}

static void routine_waits_for_other_jobs_unless_they_stall(void **state)
{
	(void)state;
	batch_init(&batch, WIDTH, is_node_busy);
	batch_add(&batch, &jobs[0], BATCH_ROUTINE);
	batch_add(&batch, &jobs[1], BATCH_ROUTINE);
	batch_add(&batch, &jobs[2], BATCH_THIRD);
	assert_int_equal(start_all(0), 1);
	batch_end(&batch, &jobs[2]);
	assert_int_equal(start_all(0), 2);

	batch_add(&batch, &jobs[2], BATCH_FIRST);
	batch_add(&batch, &jobs[3], BATCH_ROUTINE);
	assert_int_equal(start_all(0), 1);
	assert_ptr_equal(batch_next(&batch, batch_deadline_ms(&batch)), &jobs[3]);
}

/* Jobs come, end and hang at random. A queued one always has a running one whose end or stall will start the next. */
static void no_job_is_forgotten(void **state)
{
	(void)state;
	for (unsigned int seed = 0; seed < 50; seed++) {
		struct batch_job *running[JOBS];
		size_t added = 0, started = 0, count = 0;
		unsigned int random = seed;

		is_busy = seed % 2;
		batch_init(&batch, 1 + seed % WIDTH, is_node_busy);
		for (uint64_t now_ms = 0; started < JOBS;
		     now_ms += (uint64_t)rand_r(&random) % 50) {
			struct batch_job *job;

			for (int left = rand_r(&random) % 4; left > 0 && added < JOBS; left--)
				batch_add(&batch, &jobs[added++],
					  (unsigned int)rand_r(&random) % BATCH_RANKS);
			if (count && rand_r(&random) % 2) {
				size_t index = (size_t)rand_r(&random) % count;

				batch_end(&batch, running[index]);
				running[index] = running[--count];
			}
			for (; (job = batch_next(&batch, now_ms)); started++)
				running[count++] = job;
			if (started < added)
				assert_in_range(batch_deadline_ms(&batch), now_ms + 1,
						now_ms + BATCH_STALL_MS);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_more_than_the_width_run_while_jobs_end),
		cmocka_unit_test(lower_ranks_overtake),
		cmocka_unit_test(if_all_hang_twice_as_many_begin_each_time),
		cmocka_unit_test(slow_jobs_on_a_busy_node_make_no_room_until_much_later),
		cmocka_unit_test(routine_waits_for_other_jobs_unless_they_stall),
		cmocka_unit_test(no_job_is_forgotten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
