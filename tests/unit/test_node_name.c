/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A name must never be taken for another node: `clogctl fenced` would let a resync run beside that node's writes. */
#include "tests/unit/unit.h"

#include <corosync/cmap.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/cli/node_name.h"

static const struct {
	uint32_t id;
	const char *name;
	const char *address;
} nodes[] = {
	{1, "node10", "10.0.0.10"},   {2, "node1.example.com", "10.0.0.1"},
	{3, "db.east", "10.0.0.3"},   {4, "db.west", "10.0.0.4"},
	{5, NULL, "web.example.com"}, {6, "web", "10.0.0.6"},
	{7, "2", "10.0.0.7"},
};

static bool corosync_runs;

/* In the place of Corosync's. */
cs_error_t cmap_initialize(cmap_handle_t *handle)
{
	*handle = 1;
	return corosync_runs ? CS_OK : CS_ERR_LIBRARY;
}

cs_error_t cmap_finalize(cmap_handle_t handle)
{
	(void)handle;
	return CS_OK;
}

static size_t index_of(const char *key)
{
	return strtoul(key + strlen("nodelist.node."), NULL, 10);
}

cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key_name, uint32_t *u32)
{
	(void)handle;
	if (index_of(key_name) >= ARRAY_SIZE(nodes))
		return CS_ERR_NOT_EXIST;
	*u32 = nodes[index_of(key_name)].id;
	return CS_OK;
}

cs_error_t cmap_get_string(cmap_handle_t handle, const char *key_name, char **str)
{
	size_t index = index_of(key_name);
	const char *text = strstr(key_name, ".name") ? nodes[index].name : nodes[index].address;

	(void)handle;
	if (!text)
		return CS_ERR_NOT_EXIST;
	*str = memory_string(text);
	return CS_OK;
}

/* 0: refused. */
static uint32_t find(const char *word)
{
	uint32_t node = 0;

	return node_name_find(&(struct command){.name = "fenced"}, word, &node) ? 0 : node;
}

static void a_node_is_found_by_name_or_address(void **state)
{
	(void)state;
	corosync_runs = true;
	assert_int_equal(find("node10"), 1);
	assert_int_equal(find("Node1.Example.com"), 2);
	assert_int_equal(find("node1"), 2);
	assert_int_equal(find("10.0.0.1"), 2);
	assert_int_equal(find("db.west"), 4);
	assert_int_equal(find("web.example.com"), 5);
	assert_int_equal(find("web"), 6);
}

static void a_doubtful_name_is_refused(void **state)
{
	static const char *const words[] = {"db", "node", "node1.example", "10.0.0",
					    "",   "0",    "4294967297"};

	(void)state;
	corosync_runs = true;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		assert_int_equal(find(words[i]), 0);
}

static void a_number_is_an_id_and_needs_no_corosync(void **state)
{
	(void)state;
	corosync_runs = true;
	assert_int_equal(find("2"), 2);
	corosync_runs = false;
	assert_int_equal(find("9"), 9);
	assert_int_equal(find("web"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_is_found_by_name_or_address),
		cmocka_unit_test(a_doubtful_name_is_refused),
		cmocka_unit_test(a_number_is_an_id_and_needs_no_corosync),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
