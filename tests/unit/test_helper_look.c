/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the helper reports of a mirror with two legs, when the second one fails before, during or after its probes. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/legs/fit.h"
#include "daemons/clogd/helper/legs/identify.h"
#include "daemons/clogd/helper/legs/look.h"
#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/clogd/helper/probe/multipath.h"
#include "daemons/clogd/helper/stack/abandoned.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/clogd/helper/tables/known_disks.h"

#define SECOND_LEG 2U

static struct second_leg {
	bool is_broken;
	bool had_error; /* in the kernel's status */
	bool breaks_after_probe;
} leg;

int find_mirror(const struct legs_request *request, struct legs_mirror *mirror)
{
	(void)request;
	*mirror = (struct legs_mirror){.name = "m", .live_places = 3, .place_of_leg = {0, 1}};
	mirror->live.leg_count = 2;
	mirror->live.legs[0] = (struct mirror_leg){.device = "0:1", .offset = "0"};
	mirror->live.legs[1] = (struct mirror_leg){.device = "0:2", .offset = "0"};
	mirror->configured = mirror->live;
	return 0;
}

void known_disks_find(const char *uuid, const char *name, const struct mirror_line *configured,
		      const struct legs_places *places, struct known_disks *disks)
{
	(void)uuid, (void)name, (void)places;
	*disks = (struct known_disks){.count = configured->leg_count};
}

void legs_probe_all(const struct legs_probe *probes, size_t count, struct legs_finding *findings)
{
	(void)probes;
	for (size_t i = 0; i < count; i++)
		findings[i] = (struct legs_finding){.works = i != 1 || !leg.is_broken};
	if (leg.breaks_after_probe)
		leg = (struct second_leg){.is_broken = true, .had_error = true};
}

int __wrap_dm_table_status(const char *name, struct dm_table *table);
int __wrap_dm_table_status(const char *name, struct dm_table *table)
{
	(void)name;
	(void)snprintf(table->parameters, sizeof(table->parameters),
		       "2 0:1 0:2 64/64 1 A%c 1 clustered-core", leg.had_error ? 'D' : 'A');
	return 0;
}

/* --- what has no part in this --- */

int __wrap_dm_table_state(const char *name, struct dm_state *state);
int __wrap_dm_table_state(const char *name, struct dm_state *state)
{
	(void)name, (void)state;
	return -ENXIO;
}

bool abandoned_check(const struct legs_names *names)
{
	(void)names;
	return false;
}

void abandoned_remove(const struct legs_names *names)
{
	(void)names;
}

struct label_findings leg_labels_judge(const struct legs_request *request,
				       const struct legs_mirror *mirror, uint16_t in_use,
				       struct legs_finding findings[DISK_PLACES])
{
	(void)request, (void)mirror, (void)in_use, (void)findings;
	return (struct label_findings){0};
}

uint16_t fit_find_unfit(const struct legs_request *request, const struct legs_mirror *mirror,
			struct legs_finding findings[DISK_PLACES])
{
	(void)request, (void)mirror, (void)findings;
	return 0;
}

void identify_tell_disks(const struct disk_devices *disks, uint16_t unusable,
			 struct disk_devices *told)
{
	(void)disks, (void)unusable, (void)told;
}

uint16_t known_disks_take(const char *uuid, struct known_disks *disks,
			  const struct legs_finding *findings)
{
	(void)uuid, (void)disks, (void)findings;
	return 0;
}

void members_detach_former(const struct own_record *record)
{
	(void)record;
}

bool multipath_holds_io_of(const char *device)
{
	(void)device;
	return false;
}

bool observe_has_wrong_form(const struct legs_request *request, const struct legs_mirror *mirror)
{
	(void)request, (void)mirror;
	return false;
}

static void assert_look_says(uint16_t failing, uint16_t errors)
{
	const struct legs_request request = {.uuid = "u"};
	struct helper_legs answer = {0};

	assert_int_equal(look_at_disks(&request, &answer), 0);
	assert_int_equal(answer.sight.failing, failing);
	assert_int_equal(answer.sight.errors, errors);
}

static void a_leg_that_works_again_has_only_errors(void **state)
{
	(void)state;
	leg = (struct second_leg){.had_error = true};
	assert_look_says(0, SECOND_LEG);
}

static void a_leg_that_fails_during_a_look_does_not_seem_to_work_again(void **state)
{
	(void)state;
	leg = (struct second_leg){.breaks_after_probe = true};
	assert_look_says(0, 0);
	assert_look_says(SECOND_LEG, SECOND_LEG);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leg_that_works_again_has_only_errors),
		cmocka_unit_test(a_leg_that_fails_during_a_look_does_not_seem_to_work_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
