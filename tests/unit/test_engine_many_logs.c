/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a daemon knows of other mirrors does not slow down the writes to one. Linked with --wrap=strcmp. */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define TABLE  "131072 clustered-core 1024 nosync devices:5"
#define LUID   100
#define OTHERS 4000

static unsigned long comparisons;

int __real_strcmp(const char *one, const char *other);
int __wrap_strcmp(const char *one, const char *other);

int __wrap_strcmp(const char *one, const char *other)
{
	comparisons++;
	return __real_strcmp(one, other);
}

static void recall_other_mirrors(struct engine *engine)
{
	static const uint32_t nodes[] = {1, 2};
	const struct legs_entry entry = {.configured_id = 5,
					 .configured = 2,
					 .epoch = 1,
					 .layout = {.devices_id = 6, .count = 1, .complete = 1}};
	struct bytes_buffer legs = {0};
	char uuid[32];

	legs_entry_encode(&entry, &legs);
	for (int i = 0; i < OTHERS; i++) {
		/* Half of them on either side of the one that is written. */
		snprintf(uuid, sizeof(uuid), "LVM-%s-%d", i % 2 ? "a" : "z", i);
		harness_recall(engine, (struct saved){SAVED_ATTACHED, uuid, .numbers = nodes,
						      .count = ARRAY_SIZE(nodes)});
		harness_recall_bytes(engine, SAVED_LEGS, uuid, legs.data, legs.size);
		harness_recall_devices(engine, uuid, 6, 1);
		harness_recall(engine, (struct saved){SAVED_LIVE, uuid, .value = LUID});
	}
	bytes_free(&legs);
}

static void a_write_does_not_search_all_other_mirrors(void **state)
{
	struct harness *harness = harness_new_active_with(2, LUID, TABLE, harness_add_silent_legs);

	(void)state;
	recall_other_mirrors(harness_node(harness, 1)->engine);
	comparisons = 0;
	assert_true(harness_in_sync(harness, 1, LUID, 7));
	harness_mark_flush(harness, 1, LUID, 7);
	harness_clear(harness, 1, LUID, 7);
	assert_in_range(comparisons, 1, OTHERS / 4);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_write_does_not_search_all_other_mirrors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
