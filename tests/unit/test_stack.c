/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps from the devices that a mirror has to those that its layout calls for. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/state/stack/stack.h"
#include "common/text_append.h"

#define LENGTH     1024
#define TRACE_SIZE 256
#define STEPS_MAX  16

/* Number 1 is the administrator's. */
static const struct legs_layout whole = {1, .count = 2, .complete = 2, .places = {0, 1}};
static const struct legs_layout one_leg = {5, .count = 1, .complete = 1, .places = {1}};
static const struct legs_layout resyncing = {7, .count = 2, .complete = 1, .places = {1, 0}};
static const struct legs_layout without_log = {9, .count = 2, .complete = 2, .places = {0, 1},
					       .log_in_memory = true};

/* clang-format off */
#define MIRROR(id, ...) {STACK_MIRROR, LENGTH, .devices_id = (id), __VA_ARGS__}
#define LONGER          {STACK_MIRROR, 2ULL * LENGTH, .devices_id = 1}
#define DELAY           {STACK_DELAY, .length_sectors = LENGTH}
#define READS(n, ...)   {STACK_READS, LENGTH, .legs = (n), __VA_ARGS__}
#define LINEAR          READS(1)
#define DEVICE(...)     {.exists = true, __VA_ARGS__}
#define STOPPED(...)    {.exists = true, .suspended = true, __VA_ARGS__}
#define LABELLED(id, reads) .devices = {DEVICE(.live = DELAY), DEVICE(.live = reads), DEVICE(.live = MIRROR(id))}
#define OWN(id)         MIRROR(id, .is_own_target = true)
#define GROWN           .agreed_sectors = 2ULL * LENGTH
#define LOWER(id)       DEVICE(.live = LINEAR), DEVICE(.live = MIRROR(id))
/* Loaded and suspended for the layout `resyncing`. */
#define LOWER_PREPARED  STOPPED(.live = LINEAR, .loaded = LINEAR), STOPPED(.live = MIRROR(5), .loaded = MIRROR(7))

#define SPLIT_STEPS     "create write, load write, create read, load read, load top, suspend top, barrier"
#define SPLIT_RESUMES   "resume write, resume read, resume top, done"
#define LOWER_STEPS     "load write, load read, suspend read, suspend write, barrier"
#define LOWER_RESUMES   "resume write, resume read, done"
#define ONLY_READS      "load read, resume read, done"
#define JOIN_RESUMES    "resume top, remove write, remove read, done"

/* Layouts that stand for a change to the own target, and from it. */
static const struct legs_layout to_own_target, from_own_target;

static const struct example {
	const char *name;
	struct stack_observed observed;
	const struct legs_layout *layout;
	const char *first_half, *second_half; /* NULL: that half is not run */
	enum stack_action failing;            /* all steps of this kind fail, */
	int error;                            /* with this error; -ETIMEDOUT only where there is a timeout */
} examples[] = {
	{"in place", {.devices = {DEVICE(.live = MIRROR(1))}}, &whole, "done", .second_half = "done"},
	{"in place, split", {.devices = {DEVICE(.live = DELAY), LOWER(5)}}, &one_leg, "done", .second_half = "done"},
	{"a leg fails", {.devices = {DEVICE(.live = MIRROR(1))}}, &one_leg, SPLIT_STEPS, .second_half = SPLIT_RESUMES},
	{"a leg returns", {.devices = {DEVICE(.live = DELAY), LOWER(5)}}, &resyncing, LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"the resync ends", {.devices = {DEVICE(.live = DELAY), LOWER(7)}}, &whole,
	 "load top, suspend top 2 s, suspend write, barrier", .second_half = JOIN_RESUMES},
	{"writes are held at the join", {.devices = {DEVICE(.live = DELAY), LOWER(7)}}, &whole,
	 "load top, suspend top 2 s, clear top, " LOWER_STEPS, LOWER_RESUMES, STACK_SUSPEND, -ETIMEDOUT},
	{"the join is made up for", {.devices = {DEVICE(.live = DELAY), LOWER(1)}}, &whole,
	 "load top, suspend top 20 s, suspend write, barrier", .second_half = JOIN_RESUMES},
	{"the log device fails", {.devices = {DEVICE(.live = MIRROR(1))}, .unusable = 1U << LEGS_LOG_PLACE}, &without_log,
	 "load top, suspend top, barrier", .second_half = "resume top, done"},
	{"reload", {.devices = {DEVICE(.live = MIRROR(9))}}, NULL, "load top, suspend top, barrier", .second_half = "resume top, done"},
	{"reload, split", {.devices = {DEVICE(.live = DELAY), LOWER(5)}}, NULL,
	 "load write, suspend write, barrier", .second_half = "resume write, done"},
	{"a table is refused", {.devices = {DEVICE(.live = MIRROR(1))}}, &without_log, "load top, error", NULL, STACK_LOAD, -EINVAL},

	{"the right number on other disks", {.devices = {DEVICE(.live = MIRROR(1, .displaced = 2))}}, &whole,
	 "load top, suspend top, barrier", .second_half = "resume top, done"},
	{"a leg is absent", {.devices = {DEVICE(.live = DELAY), LOWER(5)}, .unusable = 1}, &resyncing, .first_half = "lacks disk"},
	{"the log device is absent", {.devices = {DEVICE(.live = MIRROR(9))}, .unusable = 1U << LEGS_LOG_PLACE}, &whole,
	 .first_half = "lacks disk"},
	{"the first leg is absent", {.devices = {DEVICE(.live = MIRROR(1))}, .unusable = 3}, &one_leg,
	 "suspend top, barrier", .second_half = "replaced"},
	{"the first leg is absent, split", {.devices = {DEVICE(.live = DELAY), LOWER(5)}, .unusable = 2}, &resyncing,
	 "suspend read, suspend write, barrier", .second_half = "replaced"},
	{"the first leg vanishes between two loads",
	 {.devices = {DEVICE(.live = DELAY), DEVICE(.live = LINEAR), DEVICE(.live = MIRROR(5), .loaded = MIRROR(7))},
	  .is_changing = true, .unusable = 2}, &resyncing, "clear write, suspend read, suspend write, barrier", .second_half = "replaced"},
	{"the first leg is absent, and no other node waits", {.devices = {DEVICE(.live = MIRROR(1, .displaced = 1))}, .unusable = 1},
	 &whole, .first_half = "lacks disk"},
	{"an unused leg is absent", {.devices = {DEVICE(.live = MIRROR(1))}, .unusable = 1}, &one_leg, .first_half = SPLIT_STEPS},

	{"suspended by hand", {.devices = {STOPPED(.live = MIRROR(1))}}, &one_leg, .first_half = "busy"},
	{"loaded by hand", {.devices = {DEVICE(.live = MIRROR(1), .loaded = MIRROR(1))}}, &one_leg, .first_half = "busy"},
	{"suspended by hand, split", {.devices = {STOPPED(.live = DELAY), LOWER(5)}}, &resyncing, .first_half = "busy"},
	{"the lower mirror is suspended by others",
	 {.devices = {DEVICE(.live = DELAY), DEVICE(.live = LINEAR), STOPPED(.live = MIRROR(5))}}, &resyncing, .first_half = "busy"},
	{"a leg is being replaced", {.devices = {DEVICE(.live = DELAY, .loaded = MIRROR(2)), LOWER(5)}}, &resyncing, .first_half = "busy"},
	{"our table was replaced", {.devices = {STOPPED(.live = MIRROR(1), .loaded = MIRROR(2))}, .is_changing = true}, &without_log,
	 .second_half = "replaced"},
	{"a longer table is not overwritten", {.devices = {STOPPED(.live = MIRROR(1), .loaded = LONGER)}, .is_changing = true}, &one_leg,
	 "busy", .second_half = "replaced"},
	{"a table with a new spare is not overwritten",
	 {.devices = {STOPPED(.live = MIRROR(1), .loaded = MIRROR(1, .spares = 1))}, .is_changing = true}, &one_leg, .first_half = "busy"},

	/* The administrator's suspend waits for the writes in the lower devices. */
	{"a reload waits above suspended devices", {.devices = {DEVICE(.live = DELAY, .loaded = LONGER), LOWER_PREPARED}, .is_changing = true},
	 &resyncing, .second_half = LOWER_RESUMES},
	{"a reload waits above a failed leg", {.devices = {DEVICE(.live = DELAY, .loaded = LONGER), LOWER(7)}}, &one_leg,
	 LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"a reload waits when the resync ends", {.devices = {DEVICE(.live = DELAY, .loaded = LONGER), LOWER(7)}}, &whole,
	 LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"a reload delays the join", {.devices = {DEVICE(.live = DELAY, .loaded = LONGER), LOWER(1)}}, &whole, .first_half = "busy"},

	{"growth", {.devices = {DEVICE(.live = MIRROR(1))}, GROWN}, &resyncing, SPLIT_STEPS, .second_half = SPLIT_RESUMES},
	{"growth with the same layout", {.devices = {DEVICE(.live = MIRROR(1))}, GROWN}, &whole,
	 "load top, suspend top, barrier", .second_half = "resume top, done"},
	{"growth, split", {.devices = {DEVICE(.live = DELAY), LOWER(5)}, GROWN}, &resyncing,
	 LOWER_STEPS, .second_half = "resume write, resume read, load top, suspend top 20 s, resume top, done"},
	{"writes are held when the top device is to grow", {.devices = {DEVICE(.live = DELAY), LOWER(5)}, GROWN}, &resyncing,
	 LOWER_STEPS, "resume write, resume read, load top, suspend top 20 s, clear top, busy", STACK_SUSPEND, -ETIMEDOUT},
	{"our own table with a new spare is overwritten",
	 {.devices = {STOPPED(.live = MIRROR(1), .loaded = MIRROR(2, .spares = 1))}, .is_changing = true,
	  .agreed_sectors = LENGTH, .agreed_spares = 1}, &without_log, .first_half = "load top, barrier"},
	{"our own table from before the mirror shrank is overwritten",
	 {.devices = {STOPPED(.live = MIRROR(1), .loaded = LONGER)}, .is_changing = true, .changing_sectors = 2ULL * LENGTH},
	 &without_log, .first_half = "load top, barrier"},
	{"our own table from before the growth is overwritten",
	 {.devices = {STOPPED(.live = MIRROR(1), .loaded = MIRROR(9))}, .is_changing = true, GROWN, .agreed_spares = 1},
	 &whole, .first_half = "load top, barrier"},

	{"labelled, in place", {LABELLED(1, READS(2)), .readable_legs = 2}, &whole, .first_half = "done"},
	{"labelled, the first copy ends", {LABELLED(1, LINEAR), .readable_legs = 2}, &whole, .first_half = ONLY_READS},
	{"labelled, all is copied again", {LABELLED(1, READS(2)), .readable_legs = 1}, &whole, .first_half = ONLY_READS},
	{"labelled, all is copied again, and the first leg is absent", {LABELLED(1, READS(2)), .readable_legs = 1, .unusable = 1},
	 &whole, .first_half = ONLY_READS},
	{"labelled, the first copy ends, and its target is absent", {LABELLED(1, LINEAR), .readable_legs = 2, .unusable = 2}, &whole,
	 .first_half = "lacks disk"},
	{"labelled, another leg is preferred", {LABELLED(1, READS(2)), .readable_legs = 2, .read_position = 1}, &whole,
	 .first_half = ONLY_READS},
	{"labelled, no longer", {LABELLED(1, READS(2, .read_position = 1)), .readable_legs = 2}, &whole, .first_half = ONLY_READS},
	{"labelled, a read has failed", {LABELLED(1, READS(2, .had_errors = true)), .readable_legs = 2}, &whole,
	 .first_half = ONLY_READS},
	{"labelled, a leg fails", {LABELLED(1, READS(2, .had_errors = true)), .readable_legs = 1}, &one_leg,
	 LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"labelled, the resync ends", {LABELLED(7, LINEAR), .readable_legs = 2}, &whole, LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"labelled, it ends while a refused table has all legs", {LABELLED(1, LINEAR), .readable_legs = 2, .is_layout_unused = true},
	 &whole, LOWER_STEPS, .second_half = LOWER_RESUMES},
	{"labelled, reload", {LABELLED(1, READS(2)), .readable_legs = 1}, NULL,
	 "load write, suspend write, barrier", .second_half = "resume write, done"},

	{"own target, in place", {.devices = {DEVICE(.live = OWN(1))}, .readable_legs = 2, .read_position = 1}, &whole, .first_half = "done"},
	{"own target, a leg fails", {.devices = {DEVICE(.live = OWN(1))}, .readable_legs = 1}, &one_leg,
	 "load top, suspend top, barrier", .second_half = "resume top, done"},
	{"own target, the first leg is absent", {.devices = {DEVICE(.live = OWN(1))}, .readable_legs = 1, .unusable = 3}, &one_leg,
	 "suspend top, barrier", .second_half = "replaced"},

	{"reloaded by hand", {.devices = {DEVICE(.live = LONGER), LOWER(7)}}, &resyncing,
	 "remove write, remove read, " SPLIT_STEPS, .second_half = SPLIT_RESUMES},
	{"reloaded by hand during a change", {.devices = {DEVICE(.live = LONGER), LOWER_PREPARED}, .is_changing = true}, &resyncing,
	 "remove write, remove read, " SPLIT_STEPS, .second_half = SPLIT_RESUMES},
	{"a left-over mirror is open", {.devices = {DEVICE(.live = LONGER), LOWER(7)}}, &resyncing,
	 "remove write, error", NULL, STACK_REMOVE, -EBUSY},
	{"a left-over read device is open", {.devices = {DEVICE(.live = MIRROR(1)), DEVICE(.live = LINEAR)}}, &one_leg,
	 "remove read, create write, load write, load read, load top, suspend top, suspend read, barrier", SPLIT_RESUMES,
	 STACK_REMOVE, -EBUSY},
	{"removed by hand", {.devices = {{0}, LOWER(7)}}, &whole, .first_half = "remove write, remove read, gone"},
	{"a leg fails during the join",
	 {.devices = {STOPPED(.live = DELAY, .loaded = MIRROR(1)), DEVICE(.live = LINEAR), STOPPED(.live = MIRROR(7))}, .is_changing = true},
	 &one_leg, "clear top, load write, load read, suspend read, barrier", .second_half = SPLIT_RESUMES},
};
/* clang-format on */

static void note(char trace[TRACE_SIZE], struct stack_step step)
{
	static const char *const actions[] = {
		[STACK_CREATE] = "create", [STACK_LOAD] = "load",   [STACK_SUSPEND] = "suspend",
		[STACK_RESUME] = "resume", [STACK_CLEAR] = "clear", [STACK_REMOVE] = "remove",
	};
	static const char *const roles[] = {"top", "read", "write"};
	static const char *const reasons[] = {"done",     "barrier",    "busy",
					      "replaced", "lacks disk", "gone"};

	if (!actions[step.action])
		text_append(trace, TRACE_SIZE, "%s", reasons[step.reason]);
	else if (step.timeout_s)
		text_append(trace, TRACE_SIZE, "suspend top %u s, ", step.timeout_s);
	else
		text_append(trace, TRACE_SIZE, "%s %s, ", actions[step.action], roles[step.role]);
}

/* What the next helper process finds. */
static void observe_again(struct stack_observed *observed)
{
	observed->is_changing = observed->is_changing || observed->has_begun ||
				observed->devices[STACK_READ].was_loaded ||
				observed->devices[STACK_READ].was_created;
	observed->has_begun = observed->top_timed_out = false;
	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++) {
		struct stack_device *device = &observed->devices[role];

		device->was_created = device->was_loaded = device->is_held_open = false;
	}
}

/* Runs one half, and is killed after `limit` steps. Returns the step that it did not take. */
static struct stack_step run(struct example *example, enum stack_barrier barrier, int limit,
			     char trace[TRACE_SIZE])
{
	struct stack_observed *observed = &example->observed;
	struct stack_wanted wanted =
		example->layout == &to_own_target || example->layout == &from_own_target
			? stack_wanted_form(example->layout == &to_own_target, observed)
			: stack_wanted(example->layout, observed);
	struct stack_step step;

	*trace = '\0';
	observed->configured_id = whole.devices_id;
	for (;; limit--) {
		bool fails;

		step = stack_next(&wanted, observed, barrier);
		note(trace, step);
		if (step.action == STACK_DONE || step.action == STACK_WAIT || limit == 0)
			break;
		fails = step.action == example->failing &&
			(example->error != -ETIMEDOUT || step.timeout_s);
		if (stack_advance(observed, &wanted, step, fails ? example->error : 0) < 0) {
			text_append(trace, TRACE_SIZE, "error");
			break;
		}
	}
	observe_again(observed);
	observed->is_changing = observed->is_changing && step.action != STACK_DONE;
	return step;
}

static void check_half(struct example *example, enum stack_barrier barrier, const char *expected)
{
	char trace[TRACE_SIZE];

	if (!expected)
		return;
	(void)run(example, barrier, STEPS_MAX, trace);
	if (strcmp(trace, expected) != 0)
		fail_msg("%s: \"%s\" instead of \"%s\"", example->name, trace, expected);
}

static void the_steps_are_as_listed(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		struct example example = examples[i];

		check_half(&example, STACK_BARRIER_CLOSED, example.first_half);
		check_half(&example, STACK_BARRIER_OPEN, example.second_half);
	}
}

static void aim_at(struct example *example, const struct legs_layout *layout)
{
	example->layout = layout;
	if (example->observed.readable_legs)
		example->observed.readable_legs = layout->complete;
}

static void change_to(struct example *example, const struct legs_layout *layout)
{
	char trace[TRACE_SIZE];
	struct stack_wanted wanted;

	aim_at(example, layout);
	if (run(example, STACK_BARRIER_CLOSED, STEPS_MAX, trace).reason == STACK_AT_BARRIER)
		assert_int_equal(run(example, STACK_BARRIER_OPEN, STEPS_MAX, trace).action,
				 STACK_DONE);
	wanted = stack_wanted(layout, &example->observed);
	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++) {
		const struct stack_device *device = &example->observed.devices[role];

		assert_int_equal(device->exists, wanted.tables[role].target != STACK_NO_TABLE);
		assert_int_equal(device->live.target, wanted.tables[role].target);
		assert_int_equal(device->live.devices_id, wanted.tables[role].devices_id);
		assert_int_equal(device->live.length_sectors, wanted.tables[role].length_sectors);
		assert_int_equal(device->live.is_own_target, wanted.tables[role].is_own_target);
		assert_int_equal(device->live.legs, wanted.tables[role].legs);
		assert_int_equal(device->loaded.target, STACK_NO_TABLE);
		assert_false(device->suspended);
	}
	assert_false(example->observed.is_changing);
}

static void interrupt_and_change(const struct legs_layout *from, const struct legs_layout *first,
				 const struct legs_layout *second, uint64_t agreed_sectors)
{
	static const struct example labelled = {
		.observed = {
			.devices = {DEVICE(.live = {STACK_DELAY, .length_sectors = LENGTH - 8}),
				    LOWER(1)},
			.readable_legs = 2,
			.reserved_sectors = 8}};

	for (int i = 0; i < 4 * STEPS_MAX; i++) {
		struct example example = i % 2 ? labelled : examples[0];
		int steps = i / 2;
		char trace[TRACE_SIZE];

		change_to(&example, from);
		aim_at(&example, first);
		example.observed.agreed_sectors = agreed_sectors;
		(void)run(&example, STACK_BARRIER_CLOSED, steps, trace);
		if (steps >= STEPS_MAX)
			(void)run(&example, STACK_BARRIER_OPEN, steps - STEPS_MAX, trace);
		change_to(&example, second);
	}
}

static void any_layout_is_reached_from_any_interrupted_change(void **state)
{
	const struct legs_layout *layouts[] = {&whole, &one_leg, &resyncing, &without_log};

	(void)state;
	for (size_t from = 0; from < ARRAY_SIZE(layouts); from++)
		for (size_t first = 0; first < ARRAY_SIZE(layouts); first++)
			for (size_t second = 0; second < ARRAY_SIZE(layouts); second++) {
				interrupt_and_change(layouts[from], layouts[first], layouts[second],
						     0);
				interrupt_and_change(layouts[from], layouts[first], layouts[second],
						     2ULL * LENGTH);
			}
}

static struct example change_of_form(bool gets_own_target)
{
	struct example example = {.name = gets_own_target ? "to the own target"
							  : "from the own target",
				  .observed = {.devices = {DEVICE(.live = OWN(1))},
					       .readable_legs = 1,
					       .reserved_sectors = 8},
				  .layout = gets_own_target ? &to_own_target : &from_own_target};
	const struct stack_device split[] = {
		DEVICE(.live = {STACK_DELAY, .length_sectors = LENGTH - 8}), LOWER(1)};

	if (gets_own_target)
		memcpy(example.observed.devices, split, sizeof(split));
	return example;
}

static void a_mirror_changes_to_the_own_target_and_back(void **state)
{
	struct example example = change_of_form(true);
	const struct stack_table *top = &example.observed.devices[STACK_TOP].live;

	(void)state;
	check_half(&example, STACK_BARRIER_CLOSED,
		   "load top, suspend top 20 s, suspend write, barrier");
	check_half(&example, STACK_BARRIER_OPEN, JOIN_RESUMES);
	assert_true(top->is_own_target);
	assert_int_equal(top->length_sectors, LENGTH);

	example.layout = &from_own_target;
	check_half(&example, STACK_BARRIER_CLOSED, SPLIT_STEPS);
	check_half(&example, STACK_BARRIER_OPEN, SPLIT_RESUMES);
	assert_false(top->is_own_target ||
		     example.observed.devices[STACK_WRITE].live.is_own_target);
	assert_int_equal(top->length_sectors, LENGTH - 8);
}

static void writes_that_are_held_keep_a_mirror_split(void **state)
{
	struct example example = change_of_form(true);

	(void)state;
	example.failing = STACK_SUSPEND;
	example.error = -ETIMEDOUT;
	check_half(&example, STACK_BARRIER_CLOSED,
		   "load top, suspend top 20 s, clear top, load write, suspend write, barrier");
	assert_false(example.observed.devices[STACK_WRITE].loaded.is_own_target);
	check_half(&example, STACK_BARRIER_OPEN, "resume write, done");
}

static void any_layout_is_reached_from_any_interrupted_change_of_form(void **state)
{
	const struct legs_layout *layouts[] = {&whole, &one_leg, &resyncing};

	(void)state;
	for (size_t layout = 0; layout < ARRAY_SIZE(layouts); layout++)
		for (int i = 0; i < 4 * STEPS_MAX; i++) {
			struct example example = change_of_form(i % 2);
			int steps = i / 2;
			char trace[TRACE_SIZE];

			(void)run(&example, STACK_BARRIER_CLOSED, steps, trace);
			if (steps >= STEPS_MAX)
				(void)run(&example, STACK_BARRIER_OPEN, steps - STEPS_MAX, trace);
			change_to(&example, layouts[layout]);
		}
}

static void all_devices_get_the_length_that_users_see(void **state)
{
	struct stack_observed observed = {.devices = {DEVICE(.live = LONGER), LOWER(7)}};
	struct stack_wanted wanted = stack_wanted(&resyncing, &observed);

	(void)state;
	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++)
		assert_int_equal(wanted.tables[role].length_sectors, 2 * LENGTH);
}

static void the_reserve_stays_hidden_when_the_mirror_grows(void **state)
{
	struct stack_observed observed = {LABELLED(1, READS(2)), .readable_legs = 1,
					  .reserved_sectors = 8, GROWN};
	struct stack_wanted wanted = stack_wanted(&resyncing, &observed);

	(void)state;
	assert_int_equal(wanted.tables[STACK_TOP].length_sectors, 2 * LENGTH - 8);
	assert_int_equal(wanted.tables[STACK_WRITE].length_sectors, 2 * LENGTH);
}

/* It was loaded before the mirror grew, and resumed when the mirror had the same legs again. */
static void a_short_table_has_the_wrong_form(void **state)
{
	struct stack_observed observed = {LABELLED(1, READS(2)), .readable_legs = 2};
	struct stack_wanted wanted = stack_wanted(&whole, &observed);

	(void)state;
	assert_true(stack_has_wanted_form(&wanted, &observed));
	observed.agreed_sectors = 2 * LENGTH;
	wanted = stack_wanted(&whole, &observed);
	assert_false(stack_has_wanted_form(&wanted, &observed));
}

static void only_legs_with_all_data_are_read(void **state)
{
	struct legs_entry entry = {
		.configured_id = 1, .configured = 2, .layout = whole, .previous_id = 1};

	(void)state;
	assert_int_equal(stack_readable_legs(&entry), 1);
	entry.epoch = 1;
	assert_int_equal(stack_readable_legs(&entry), 2);
	entry.only_first_leg_valid = true;
	assert_int_equal(stack_readable_legs(&entry), 1);
	entry.only_first_leg_valid = false;
	entry.layout = resyncing;
	assert_int_equal(stack_readable_legs(&entry), 1);
}

/* The first leg was given up after the helper had been started. Reading that one alone would fail. */
static void an_overtaken_layout_keeps_its_reads(void **state)
{
	const struct legs_entry next = {.configured_id = 1,
					.configured = 2,
					.epoch = 2,
					.layout = one_leg,
					.previous_id = 1};
	struct stack_observed observed = {LABELLED(1, READS(2, .read_position = 1))};

	(void)state;
	stack_choose_reads(&observed, &whole, &next, -1);
	assert_int_equal(observed.readable_legs, 2);
	assert_int_equal(observed.read_position, 1);
	/* Nothing is known of a layout that the mirror does not have, nor without an entry. */
	observed.read_position = 0;
	stack_choose_reads(&observed, &without_log, &next, -1);
	assert_int_equal(observed.readable_legs, 1);
	stack_choose_reads(&observed, &whole, &(struct legs_entry){0}, -1);
	assert_int_equal(observed.readable_legs, 1);
}

static void the_engine_is_told_why_nothing_was_done(void **state)
{
	(void)state;
	assert_int_equal(stack_result((struct stack_step){.reason = STACK_AT_BARRIER}), 0);
	assert_int_equal(stack_result((struct stack_step){.reason = STACK_LACKS_DISK}), -ENXIO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_steps_are_as_listed),
		cmocka_unit_test(any_layout_is_reached_from_any_interrupted_change),
		cmocka_unit_test(a_mirror_changes_to_the_own_target_and_back),
		cmocka_unit_test(writes_that_are_held_keep_a_mirror_split),
		cmocka_unit_test(any_layout_is_reached_from_any_interrupted_change_of_form),
		cmocka_unit_test(all_devices_get_the_length_that_users_see),
		cmocka_unit_test(the_reserve_stays_hidden_when_the_mirror_grows),
		cmocka_unit_test(a_short_table_has_the_wrong_form),
		cmocka_unit_test(only_legs_with_all_data_are_read),
		cmocka_unit_test(an_overtaken_layout_keeps_its_reads),
		cmocka_unit_test(the_engine_is_told_why_nothing_was_done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
