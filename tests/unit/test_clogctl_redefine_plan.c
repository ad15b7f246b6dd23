/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `leg replace`, `leg add`, `leg remove` and `grow` make of a mirror's places. */
#include "tests/unit/unit.h"

#include <string.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/clogctl/redefine/managed.h"
#include "daemons/clogctl/redefine/redefine_plan.h"
#include "tests/unit/clogctl_samples.h"

#define TEXT_SIZE 1024
#define LOG       LEGS_LOG_PLACE

enum action { REPLACE, ADD, ADD_SPARE, REMOVE };

/* clang-format off */
static const struct example {
	/* Of each disk: in use, copying, out of use, taken out, in use but failing, or an idle spare. Spares follow a blank. */
	const char *disks;
	bool is_in_sync;
	enum action action;
	uint8_t place;
	const char *result; /* the present number of each disk, or N for the new one; or a part of the refusal */
} examples[] = {
	{"UU", true, REPLACE, 1, "1N"},
	{"UU", true, REPLACE, 0, "2N"},
	{"UU", true, REPLACE, LOG, "12 log"},
	{"OU", false, REPLACE, 0, "2N"},
	{"OU", false, REPLACE, LOG, "21 log"},
	{"OCU", false, REPLACE, 0, "32N"},
	{"UU S", true, REPLACE, 1, "1N 3"},
	{"UU", false, REPLACE, 0, "no other leg is known to have all data"},
	{"OU", false, REPLACE, 1, "no other leg is known to have all data"},
	{"UC", false, REPLACE, 0, "no other leg is known to have all data"},
	{"FU", true, REPLACE, 1, "no other leg is known to have all data"},
	{"UO U", true, REPLACE, 1, "a spare is in use"},
	{"TU", true, REPLACE, 1, "'clogctl leg m return 1' first"},
	{"TU", true, REPLACE, 0, "2N"},
	/* clogd leaves the legs alone. */
	{"??", false, REPLACE, 1, "1N"},
	{"??", false, REPLACE, 0, "no other leg is known to have all data"},
	{"??", true, REPLACE, 0, "2N"},

	{"UU", true, ADD, 0, "12N"},
	{"UU SS", true, ADD, 0, "12N 34"},
	{"UU S", true, ADD_SPARE, 0, "12 3N"},
	{"OU", false, ADD_SPARE, 0, "21 N"},
	{"UUUUUUUU S", true, ADD, 0, "at most 9 legs and spares"},

	{"UUU", true, REMOVE, 0, "23"},
	{"UUU S", true, REMOVE, 1, "13 4"},
	{"UU SS", true, REMOVE, 2, "12 4"},
	{"UCU", false, REMOVE, 0, "32"},
	{"UUU", false, REMOVE, 0, "no other leg is known to have all data"},
	{"UU S", true, REMOVE, 1, "a mirror needs two legs"},
	{"UO SU", true, REMOVE, 1, "14 3"},
	{"OU C", false, REMOVE, 0, "23"},
};
/* clang-format on */

static struct status make_status(const struct example *example, struct mirror_shape *shape)
{
	static const char *const legs[] = {
		['U'] = "\"in use\"",
		['C'] = "\"copying\"",
		['O'] = "\"not in use\"",
		['T'] = "\"not in use\",\"taken_out\":true",
		['F'] = "\"in use\",\"failing_on\":[3]",
		['S'] = "\"spare\"",
	};
	char text[TEXT_SIZE] = "";

	*shape = (struct mirror_shape){.devices_id = 5, .has_log = true};
	text_append(
		text, sizeof(text),
		"{\"node\":{},\"logs\":[{\"name\":\"m\",\"regions\":9,\"in_sync\":%d,\"legs\":[",
		example->is_in_sync ? 9 : 1);
	for (const char *disk = example->disks; *disk; disk++) {
		if (*disk == ' ') {
			shape->spares = (uint8_t)strlen(disk + 1);
			continue;
		}
		if (*disk != '?')
			text_append(text, sizeof(text), "%s{\"state\":%s}", shape->count ? "," : "",
				    legs[(int)*disk]);
		shape->count++;
	}
	text_append(text, sizeof(text), "]}]}");
	return sample_status(text);
}

static void describe(const struct redefine_plan *plan, char text[TEXT_SIZE])
{
	const struct redefinition *redefinition = &plan->redefinition;

	assert_true(redefinition_is_valid(redefinition));
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		assert_int_equal(plan->paths[place] != NULL,
				 redefinition_new_places(redefinition) >> place & 1);
	for (uint8_t place = 0; place < redefinition->shape.count; place++)
		text_append(text, TEXT_SIZE, "%s%c",
			    place == redefinition->shape.count - redefinition->shape.spares ? " "
											    : "",
			    plan->paths[place] ? 'N' : '1' + redefinition->sources[place]);
	if (plan->paths[LOG])
		text_append(text, TEXT_SIZE, " log");
}

static void the_plans_are_as_listed(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		const struct example *example = &examples[i];
		struct mirror_shape shape;
		struct status status = make_status(example, &shape);
		struct redefine_plan plan;
		char text[TEXT_SIZE] = "";
		bool is_made;

		redefine_plan_keep(&plan, &shape, (struct mirror_switches){0});
		assert_false(redefine_plan_moves_disks(&plan, &shape));
		if (example->action == REPLACE)
			is_made = redefine_plan_replace(&plan, status.logs, example->place,
							"/dev/new");
		else if (example->action == REMOVE)
			is_made = redefine_plan_remove(&plan, status.logs, example->place);
		else
			is_made = redefine_plan_add(&plan, status.logs, "/dev/new",
						    example->action == ADD_SPARE);
		if (is_made)
			describe(&plan, text);
		if (is_made ? strcmp(text, example->result) != 0 ||
				      !redefine_plan_moves_disks(&plan, &shape)
			    : !strstr(plan.reason, example->result))
			fail_msg("example %zu: \"%s%s\" instead of \"%s\"", i, text, plan.reason,
				 example->result);
		status_free(&status);
	}
}

static uint32_t number_after(uint32_t present, uint32_t wanted)
{
	const struct disk_set set = {.former_ids = {7, 4, 8}};
	struct redefine_plan plan = {.redefinition.base_id = present};

	redefine_plan_number(&plan, &set, wanted);
	return plan.redefinition.shape.devices_id;
}

static void the_number_is_one_that_the_mirror_has_not_had(void **state)
{
	(void)state;
	assert_int_equal(number_after(5, 0), 6);
	assert_int_equal(number_after(6, 0), 9);
	assert_int_equal(number_after(UINT32_MAX, 0), 1);
	assert_int_equal(number_after(5, 77), 77);
	assert_int_equal(number_after(5, 5), 6);
	assert_int_equal(number_after(5, 4), 6);
}

static void it_grows_by_whole_sectors(void **state)
{
	struct redefine_plan plan = {
		.redefinition.shape = {.size_sectors = 64, .sector_bytes = 4096}};

	(void)state;
	assert_false(redefine_plan_grow(&plan, 56));
	assert_says(plan.reason, "cannot be made smaller");
	assert_false(redefine_plan_grow(&plan, 68));
	assert_says(plan.reason, "a multiple of its sectors of 4096 bytes");
	assert_true(redefine_plan_grow(&plan, 72));
	assert_int_equal(plan.redefinition.shape.size_sectors, 72);
}

static void pacemakers_mirrors_are_known(void **state)
{
	char path[] = "/tmp/clogd-cib.XXXXXX";
	int descriptor = mkstemp(path);
	static const char text[] =
		"<cib>\n<nvpair id=\"a\" name=\"clogd-devices-m\" value=\"b\"/>\n";

	(void)state;
	assert_int_equal(write(descriptor, text, strlen(text)), strlen(text));
	close(descriptor);
	assert_true(managed_by_pacemaker(path, "m"));
	assert_false(managed_by_pacemaker(path, "mirror"));
	(void)unlink(path);
	assert_false(managed_by_pacemaker(path, "m"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_plans_are_as_listed),
		cmocka_unit_test(the_number_is_one_that_the_mirror_has_not_had),
		cmocka_unit_test(it_grows_by_whole_sectors),
		cmocka_unit_test(pacemakers_mirrors_are_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
