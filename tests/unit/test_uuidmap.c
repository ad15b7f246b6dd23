/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/memory.h"
#include "common/uuidmap.h"

#define COUNT 101 /* a prime: steps of any size reach each number once */

static const char *uuid_of(size_t number)
{
	static char uuid[32];

	snprintf(uuid, sizeof(uuid), "LVM-%03zu", number);
	return uuid;
}

static void fill(struct uuidmap *map)
{
	for (size_t i = 0; i < COUNT; i++) {
		char *value = memory_string(uuid_of(i * 37 % COUNT));

		assert_null(uuidmap_find(map, value));
		uuidmap_add(map, value, value);
	}
}

static void values_are_found_and_in_order(void **state)
{
	struct uuidmap map = {0};

	(void)state;
	assert_null(uuidmap_at(&map, 0));
	fill(&map);
	for (size_t i = 0; i < COUNT; i++) {
		assert_string_equal(uuidmap_at(&map, i), uuid_of(i));
		assert_ptr_equal(uuidmap_find(&map, uuid_of(i)), uuidmap_at(&map, i));
	}
	assert_null(uuidmap_at(&map, COUNT));
	assert_null(uuidmap_find(&map, ""));
	assert_null(uuidmap_find(&map, "LVM-05"));
	assert_null(uuidmap_find(&map, "LVM-0500"));
	uuidmap_clear(&map, free);
	assert_null(uuidmap_find(&map, uuid_of(0)));
}

static void only_what_is_removed_is_gone(void **state)
{
	struct uuidmap map = {0};

	(void)state;
	assert_null(uuidmap_remove(&map, uuid_of(0)));
	fill(&map);
	for (size_t i = 0; i < COUNT; i += 2) {
		char *value = uuidmap_remove(&map, uuid_of(i));

		assert_string_equal(value, uuid_of(i));
		free(value);
		assert_null(uuidmap_remove(&map, uuid_of(i)));
	}
	assert_int_equal(map.count, COUNT / 2);
	for (size_t i = 0; i < map.count; i++)
		assert_string_equal(uuidmap_at(&map, i), uuid_of(2 * i + 1));
	uuidmap_clear(&map, free);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_are_found_and_in_order),
		cmocka_unit_test(only_what_is_removed_is_gone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
