/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A change of legs that another one overtakes, as when clogd removes a replaced leg just then. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/redefine/leg_redefine.h"
#include "daemons/clogctl/redefine/redefine.h"
#include "tests/unit/clogctl_samples.h"

#define FIRST_ID 5
#define IN_USE   "{\"state\":\"in use\"}"
#define STATUS(legs)                                               \
	SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "active", "", 128, \
				 "\"device_set\":5,\"legs\":[" legs "],"))

/* The mirror has the legs /disks/a to /disks/d. The first proposal comes too late: the first leg has left. */
static struct {
	unsigned int proposals;
	struct redefinition last;
} cluster;

static struct mirror_shape present_shape(void)
{
	return (struct mirror_shape){.devices_id = cluster.proposals ? FIRST_ID + 1 : FIRST_ID,
				     .count = cluster.proposals ? 3 : 4,
				     .size_sectors = 131072};
}

int client_ask(const char *line, struct answer *answer)
{
	(void)line;
	*answer = (struct answer){
		.text = memory_string(cluster.proposals
					      ? STATUS(IN_USE "," IN_USE "," IN_USE)
					      : STATUS(IN_USE "," IN_USE "," IN_USE "," IN_USE))};
	return 0;
}

int __wrap_defined_mirror_read(struct defined_mirror *mirror);
int __wrap_defined_mirror_read(struct defined_mirror *mirror)
{
	strcpy(mirror->uuid, "uuid-m");
	mirror->shape = mirror->set.shape = mirror->disks.list.shape = present_shape();
	for (int place = 0; place < mirror->shape.count; place++)
		(void)snprintf(mirror->paths.paths[place], DISK_PATH_SIZE, "/disks/%c",
			       'e' - mirror->shape.count + place);
	return 0;
}

bool __wrap_disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node);
bool __wrap_disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node)
{
	(void)uuid;
	*set = (struct disk_set){.shape = present_shape()};
	*node = 2;
	return true;
}

int __wrap_propose(const char *uuid, const struct proposal *proposal,
		   struct propose_refusal *refusal);
int __wrap_propose(const char *uuid, const struct proposal *proposal,
		   struct propose_refusal *refusal)
{
	(void)uuid;
	cluster.last = proposal->redefinition;
	*refusal = (struct propose_refusal){.text = "the mirror has changed"};
	return cluster.proposals++ ? CTL_FINE : CTL_ATTENTION;
}

static int remove_leg(const char *leg)
{
	cluster.proposals = 0;
	return leg_redefine_remove(&leg_command, &(struct leg_request){.log = "m", .leg = leg});
}

static void a_leg_that_is_named_by_its_disk_is_found_in_its_new_place(void **state)
{
	(void)state;
	assert_int_equal(remove_leg("/disks/c"), CTL_FINE);
	assert_int_equal(cluster.proposals, 2);
	assert_int_equal(cluster.last.base_id, FIRST_ID + 1);
	assert_int_equal(cluster.last.shape.count, 2);
	assert_memory_equal(cluster.last.sources, ((uint8_t[]){0, 2}), 2);
}

static void a_number_is_not_applied_to_another_leg(void **state)
{
	(void)state;
	assert_int_equal(remove_leg("3"), CTL_ATTENTION);
	assert_int_equal(cluster.proposals, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leg_that_is_named_by_its_disk_is_found_in_its_new_place),
		cmocka_unit_test(a_number_is_not_applied_to_another_leg),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
