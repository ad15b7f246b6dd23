/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Partings and what comes of them, hellos that are no answers, and random lives. */
#include "tests/unit/unit.h"

#include "tests/unit/membership_world.h"

#define LARGE (150U * 1024U) /* a snapshot of three pieces */

static bool is_live(struct world *world, uint32_t node)
{
	return membership_is_live(world_node(world, node)->membership);
}

static unsigned int all_empties(const struct world *world)
{
	unsigned int count = 0;

	for (size_t i = 0; i < WORLD_NODES; i++)
		count += world->nodes[i].empties;
	return count;
}

static void of_those_that_were_all_cut_off_the_furthest_is_the_authority(void **state)
{
	(void)state;
	for (int further = 0; further < 2; further++) {
		struct world world;

		world_init(&world);
		world_join(&world, (const uint32_t[]){1, 2, 3, 0});
		world_run(&world);
		world_part(&world, 2);
		for (uint32_t node = 1; node <= 3; node++)
			world_quorum(&world, node, QUORUM_NO);
		/* {1} and {2, 3}; what is ordered on either side makes it the further one */
		for (int i = 0; i < 5; i++)
			world_op(&world, further ? 3 : 1);
		world_run(&world);
		world_merge(&world, QUORUM_YES);
		world_run(&world);
		assert_true(world_is_equal(&world));
		assert_int_equal(world_node(&world, 1)->loads, further ? 1 : 0);
		/* the first load was when it joined; 2 and 3 know the same, 2 is the lower */
		assert_int_equal(world_node(&world, 2)->loads, further ? 1 : 2);
		assert_int_equal(world_node(&world, 3)->loads, 2);
		assert_int_equal(world_node(&world, 1)->outdateds, further);
		assert_int_equal(all_empties(&world), 1);
		world_fini(&world);
	}
}

/* Of three; 2 and 3 are quorate, and go on. */
static void cut_off_the_first(struct world *world)
{
	world_init(world);
	world_join(world, (const uint32_t[]){1, 2, 3, 0});
	world_run(world);
	world_part(world, 2);
	world_quorum(world, 1, QUORUM_NO);
	world_quorum(world, 2, QUORUM_YES);
	world_quorum(world, 3, QUORUM_YES);
	world_op(world, 3);
	world_run(world);
}

static void one_that_was_cut_off_takes_the_state_of_those_that_went_on(void **state)
{
	struct world world;

	(void)state;
	cut_off_the_first(&world);
	world_merge(&world, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_int_equal(world_node(&world, 1)->outdateds, 1);
	assert_int_equal(world_node(&world, 1)->loads, 1);
	assert_int_equal(world_node(&world, 2)->outdateds, 0);
	assert_int_equal(world_node(&world, 3)->outdateds, 0);
	world_fini(&world);
}

/* Those that went on are not there to say so: their nodes are back, their daemons are not. */
static void one_that_was_cut_off_and_meets_nobody_does_not_vouch_for_its_state_alone(void **state)
{
	struct world world;

	(void)state;
	cut_off_the_first(&world);
	world_lose(&world, 2, VIEW_PROCDOWN);
	world_lose(&world, 3, VIEW_PROCDOWN);
	world_quorum(&world, 1, QUORUM_UNSURE);
	world_quorum(&world, 1, QUORUM_YES);
	assert_false(is_live(&world, 1));
	world_run(&world);
	assert_true(is_live(&world, 1));
	assert_int_equal(world_node(&world, 1)->foundings, 1);
	assert_true(membership_vouches(world_node(&world, 1)->membership, 1));
	assert_false(membership_vouches(world_node(&world, 1)->membership, 2));
	/* Asked once: quorum that is said again changes nothing. */
	world_quorum(&world, 1, QUORUM_YES);
	assert_true(is_live(&world, 1));
	world_fini(&world);
}

/* A daemon that stands still holds up the state exchange, while those that have the state go on. */
static void one_that_has_heard_of_a_live_state_does_not_vouch_for_its_own(void **state)
{
	struct world world;

	(void)state;
	cut_off_the_first(&world);
	world_merge(&world, QUORUM_YES);
	while (world_step(&world, 1) || world_step(&world, 2)) {
	}
	world_lose(&world, 2, VIEW_PROCDOWN);
	world_lose(&world, 3, VIEW_PROCDOWN);
	world_run(&world);
	assert_true(is_live(&world, 1));
	assert_false(membership_vouches(world_node(&world, 1)->membership, 1));
	world_fini(&world);
}

/* Quorum is lost before the founded state is proven, so that state is still behind the one that has died. */
static void founding_a_state_does_not_make_an_outdated_node_vouch(void **state)
{
	struct world world;

	(void)state;
	cut_off_the_first(&world);
	world_merge(&world, QUORUM_YES);
	while (world_step(&world, 1) || world_step(&world, 2)) {
	}
	world_node(&world, 1)->founds_unproven = true;
	world_lose(&world, 2, VIEW_PROCDOWN);
	world_lose(&world, 3, VIEW_PROCDOWN);
	world_run(&world);
	world_quorum(&world, 1, QUORUM_NO);
	world_quorum(&world, 1, QUORUM_YES);
	world_run(&world);
	assert_int_equal(world_node(&world, 1)->foundings, 2);
	assert_false(membership_vouches(world_node(&world, 1)->membership, 1));
	world_fini(&world);
}

/* Node 1 has no daemon when it leaves with node 2. It may start one there, before node 2 comes back without its own. */
static void a_lost_node_that_gives_quorum_may_have_given_it_to_others(void **state)
{
	(void)state;
	for (uint32_t missing = 0; missing <= 1; missing++) {
		static const uint32_t nodes[] = {1, 2, 3};
		struct membership *third;
		struct world world;

		world_init(&world);
		world_join(&world, (const uint32_t[]){2, 3, 0});
		world_run(&world);
		third = world_node(&world, 3)->membership;
		membership_quorum(third, QUORUM_YES, 8, nodes, 3);
		world_quorum(&world, 3, QUORUM_UNSURE);
		world_lose(&world, 2, VIEW_NODEDOWN);
		membership_quorum(third, QUORUM_YES, 16, nodes + missing, 3 - missing);
		world_run(&world);
		assert_true(is_live(&world, 3));
		assert_int_equal(world_node(&world, 3)->foundings, missing);
		world_fini(&world);
	}
}

static size_t count_nodes(const uint32_t *nodes)
{
	size_t count = 0;

	while (nodes[count])
		count++;
	return count;
}

/* Only node 1 of three runs a daemon, so no view shows any of this. Sets of nodes end with 0. */
static void nodes_from_another_ring_may_have_had_quorum_there(void **state)
{
	static const struct {
		uint32_t before[4], arrived[4], after[4];
		unsigned int foundings;
	} cases[] = {
		{{1, 2, 3}, {2, 3}, {1, 2, 3}, 1}, /* node 1 was paused */
		{{1, 2, 3}, {3}, {1, 3}, 1},       /* and node 2 has died since */
		{{1, 2}, {3}, {1, 3}, 1},          /* node 3 has booted meanwhile */
		{{1, 2}, {2}, {1, 2}, 1},          /* and is gone again */
		{{1, 2, 3}, {3}, {1, 2, 3}, 0},    /* node 3 was alone */
		{{1, 2}, {3}, {1, 2, 3}, 0},       {{1, 2, 3}, {0}, {1, 3}, 0},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct membership *first;
		struct world world;

		world_init(&world);
		world_join_one(&world, 1);
		first = world_node(&world, 1)->membership;
		membership_configure(first, 3);
		membership_quorum(first, QUORUM_YES, 8, cases[i].before,
				  count_nodes(cases[i].before));
		world_run(&world);
		membership_arrived(first, 16, cases[i].arrived, count_nodes(cases[i].arrived));
		world_quorum(&world, 1, QUORUM_UNSURE);
		membership_quorum(first, QUORUM_YES, 16, cases[i].after,
				  count_nodes(cases[i].after));
		world_run(&world);
		assert_true(is_live(&world, 1));
		assert_int_equal(world_node(&world, 1)->foundings, cases[i].foundings);
		world_fini(&world);
	}
}

static const uint32_t three[] = {1, 2, 3};

/* Node 1 was paused, and hears that the others come from another ring. */
static struct membership *begin_arrival(struct world *world)
{
	struct membership *first;

	world_init(world);
	world_join_one(world, 1);
	first = world_node(world, 1)->membership;
	membership_quorum(first, QUORUM_YES, 8, three, 3);
	world_run(world);
	membership_arrived(first, 16, three + 1, 2);
	return first;
}

/* Corosync's services report independently of each other. */
static void an_arrival_outlasts_a_late_report_of_an_earlier_quorum(void **state)
{
	struct world world;
	struct membership *first = begin_arrival(&world);

	(void)state;
	membership_quorum(first, QUORUM_YES, 12, three, 3);
	world_run(&world);
	membership_quorum(first, QUORUM_YES, 16, three, 3);
	assert_false(is_live(&world, 1));
	world_run(&world);
	membership_quorum(first, QUORUM_YES, 16, three, 3);
	assert_true(is_live(&world, 1));
	world_fini(&world);
}

static void an_arrival_does_not_outdate_a_state_that_was_founded_after_it(void **state)
{
	struct world world;
	struct membership *first = begin_arrival(&world);

	(void)state;
	world_quorum(&world, 1, QUORUM_NO);
	world_quorum(&world, 1, QUORUM_UNSURE);
	world_join_one(&world, 2);
	world_run(&world);
	assert_int_equal(world_node(&world, 1)->foundings, 1);
	membership_quorum(first, QUORUM_YES, 16, three, 3);
	world_run(&world);
	assert_int_equal(world_node(&world, 1)->foundings, 1);
	assert_int_equal(world_node(&world, 1)->loads, 0);
	world_fini(&world);
}

/* A lost node that gives quorum, with two survivors of five, of which one is asked before it has heard of its quorum. */
static void a_survivor_doubts_before_quorum_has_named_the_lost_node(void **state)
{
	static const uint32_t nodes[] = {1, 2, 3, 4, 5};
	struct world world;

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){3, 4, 5, 0});
	world_run(&world);
	for (uint32_t node = 4; node <= 5; node++) {
		membership_quorum(world_node(&world, node)->membership, QUORUM_YES, 8, nodes, 5);
		world_quorum(&world, node, QUORUM_UNSURE);
	}
	world_lose(&world, 3, VIEW_NODEDOWN);
	membership_quorum(world_node(&world, 4)->membership, QUORUM_YES, 16, nodes + 2, 3);
	world_run(&world);
	membership_quorum(world_node(&world, 5)->membership, QUORUM_YES, 16, nodes + 2, 3);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_true(world_node(&world, 4)->foundings > 0);
	world_fini(&world);
}

/* The others take it for the server, so nobody else would serve the joiner. */
static void one_that_doubts_after_it_has_answered_asks_again(void **state)
{
	struct world world;

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){1, 2, 0});
	world_run(&world);
	world_join_one(&world, 3);
	assert_int_equal(world_next_kind(&world, 1), WIRE_EXCHANGE);
	world_step(&world, 1);
	world_quorum(&world, 1, QUORUM_NO);
	world_quorum(&world, 1, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	world_fini(&world);
}

/*
 * With a quorum device those that were lost may have had quorum first, and have died since. Whoever hears of its own quorum
 * first asks, and the others know as little.
 */
static void those_left_when_as_many_were_lost_found_the_state_anew(void **state)
{
	static const uint32_t left[] = {1, 2};

	(void)state;
	for (uint32_t first = 1; first <= 2; first++) {
		struct world world;

		world_init(&world);
		world_join(&world, (const uint32_t[]){1, 2, 3, 4, 0});
		world_run(&world);
		for (uint32_t node = 1; node <= 2; node++)
			world_quorum(&world, node, QUORUM_UNSURE);
		for (uint32_t node = 3; node <= 4; node++)
			world_lose(&world, node, VIEW_NODEDOWN);
		for (uint32_t i = 0; i < 2; i++) {
			membership_quorum(world_node(&world, i ? 3 - first : first)->membership,
					  QUORUM_YES, 8, left, 2);
			world_run(&world);
			assert_true(world_is_equal(&world));
			assert_int_equal(world_node(&world, 1)->foundings, 1);
			assert_int_equal(world_node(&world, 2)->foundings, 0);
		}
		world_fini(&world);
	}
}

static void a_fresh_daemon_does_not_outvote_one_that_knows_something(void **state)
{
	struct world world;

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){2, 3, 0});
	world_run(&world);
	world_op(&world, 3);
	world_run(&world);
	for (uint32_t node = 2; node <= 3; node++)
		world_quorum(&world, node, QUORUM_NO);
	world_join_one(&world, 1);
	world_run(&world);
	/* without quorum the one that founds it serves nobody yet */
	assert_false(world_is_equal(&world));
	assert_int_equal(world_node(&world, 2)->foundings, 1);
	for (uint32_t node = 1; node <= 3; node++)
		world_quorum(&world, node, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_int_equal(world_node(&world, 1)->empties, 0);
	assert_int_equal(world_node(&world, 1)->loads, 1);
	world_fini(&world);
}

static void a_lost_connection_makes_the_state_stale(void **state)
{
	struct world world;
	struct view view = {.members = {1}, .member_count = 1, .change_count = 1};

	(void)state;
	world_init(&world);
	world_join_one(&world, 1);
	world_run(&world);
	membership_disconnected(world_node(&world, 1)->membership);
	assert_false(is_live(&world, 1));
	assert_int_equal(world_node(&world, 1)->outdateds, 1);
	/* alone again: it is the one that knows most */
	view.changes[0].node = 1;
	view.changes[0].change = VIEW_JOINED;
	membership_view(world_node(&world, 1)->membership, &view);
	world_quorum(&world, 1, QUORUM_YES);
	world_run(&world);
	assert_true(is_live(&world, 1));
	assert_int_equal(world_node(&world, 1)->empties, 1);
	world_fini(&world);
}

/* Its node lost no daemon when it was parted from us: no view said so. Now it brings one. */
static void one_that_comes_out_of_another_ring_was_parted_from_us(void **state)
{
	static const struct {
		uint32_t quorate[3];
		bool with_ring, parted;
	} cases[] = {
		{{1, 2, 3}, true, true},
		{{1, 2, 3}, false, false}, /* it only starts */
		{{2, 3, 0}, true, false},  /* we have had a quorum without it */
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct view view = {.members = {1, 2}, .member_count = 2, .change_count = 1};
		struct membership *membership;
		struct world world;

		world_init(&world);
		world_join_one(&world, 2);
		world_run(&world);
		membership = world_node(&world, 2)->membership;
		membership_quorum(membership, QUORUM_YES, 1, cases[i].quorate, 3);
		membership_quorum(membership, QUORUM_UNSURE, 2, cases[0].quorate, 3);
		view.changes[0].node = 1;
		view.changes[0].change = VIEW_JOINED;
		view.changes[0].with_ring = cases[i].with_ring;
		membership_view(membership, &view);
		membership_quorum(membership, QUORUM_YES, 2, cases[0].quorate, 3);
		assert_int_equal(is_live(&world, 2), !cases[i].parted);
		world_fini(&world);
	}
}

/*
 * With a quorum device first the one node is quorate and then the other, whose Corosync was restarted: quorum is known there
 * before there is a view, or an answer to who has the state.
 */
static void found_alone_in_turn(struct world *world)
{
	static const uint32_t first[] = {1}, second[] = {2};
	struct view alone = {.members = {2}, .member_count = 1, .change_count = 1};
	struct membership *membership;

	world_init(world);
	world_join(world, (const uint32_t[]){1, 2, 0});
	world_run(world);
	world_part(world, 2);
	world_quorum(world, 2, QUORUM_NO);
	membership_quorum(world_node(world, 1)->membership, QUORUM_YES, 5, first, 1);
	for (unsigned int i = 0; i < 5; i++)
		world_op(world, 1);
	world_run(world);
	world_quorum(world, 1, QUORUM_NO);

	membership = world_node(world, 2)->membership;
	membership_disconnected(membership);
	membership_quorum(membership, QUORUM_YES, 7, second, 1);
	alone.changes[0].node = 2;
	alone.changes[0].change = VIEW_JOINED;
	membership_view(membership, &alone);
	membership_quorum(membership, QUORUM_YES, 7, second, 1);
	world_run(world);
	assert_true(is_live(world, 2));
}

static void a_quorum_that_comes_before_the_view_makes_the_state_the_latest(void **state)
{
	struct world world;

	(void)state;
	found_alone_in_turn(&world);
	world_op(&world, 2);
	world_run(&world);
	world_quorum(&world, 2, QUORUM_NO);
	world_merge(&world, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_int_equal(world_node(&world, 1)->loads, 1);
	world_fini(&world);
}

/* It was cut off again before anybody could go on with what it had founded: so the one before is the latest. */
static void a_state_that_nobody_went_on_with_is_not_the_latest(void **state)
{
	struct world world;

	(void)state;
	found_alone_in_turn(&world);
	world_quorum(&world, 2, QUORUM_NO);
	world_node(&world, 2)->unproven = true;
	world_merge(&world, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_int_equal(world_node(&world, 1)->loads, 0);
	world_fini(&world);
}

/* --- hellos --- */

static void a_hello_of_an_earlier_exchange_is_no_answer(void **state)
{
	struct world world;
	struct wire_hello hello = {.version_min = 1,
				   .version_max = 1,
				   .state = HELLO_FRESH,
				   .join_id = 77,
				   .exchange = 12345};

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){1, 2, 0});
	assert_true(world_step(&world, 1)); /* the state exchange */
	assert_true(world_step(&world, 1)); /* node 1's own answer */
	membership_hello(world_node(&world, 1)->membership, 2, &hello);
	assert_false(is_live(&world, 1));
	world_run(&world);
	assert_true(world_is_equal(&world));
	world_fini(&world);
}

static void a_hello_of_a_stranger_is_ignored(void **state)
{
	struct world world;
	struct wire_hello hello = {.version_min = 1,
				   .version_max = 1,
				   .state = HELLO_LIVE,
				   .join_id = 77,
				   .unasked = true};

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){2, 3, 0});
	membership_hello(world_node(&world, 2)->membership, 1, &hello);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_false(membership_is_member(world_node(&world, 2)->membership, 1));
	assert_true(membership_is_member(world_node(&world, 2)->membership, 3));
	world_fini(&world);
}

static void random_lives_end_in_equal_states(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= (unit_is_quick() ? 20 : 1500); seed++) {
		uint64_t random = seed;
		struct world world;

		world_init(&world);
		world.snapshot_bytes = seed % 2 ? 16 : LARGE;
		for (int i = 0; i < 60; i++) {
			uint32_t node = 1 + (uint32_t)(unit_random(&random) % WORLD_NODES);
			struct world_node *it = world_node(&world, node);

			switch (unit_random(&random) % 8) {
			case 0:
				if (it->in_group)
					world_lose(&world, node, VIEW_PROCDOWN);
				else
					world_join_one(&world, node);
				break;
			case 1:
				if (it->in_group && is_live(&world, node))
					world_op(&world, node);
				break;
			default:
				world_step(&world, node);
				break;
			}
		}
		if (!world_node(&world, 1)->in_group)
			world_join_one(&world, 1);
		world_run(&world);
		if (!world_is_equal(&world))
			fail_msg("seed %llu: the states differ", (unsigned long long)seed);
		world_fini(&world);
	}
}

/* Parted for less than a token timeout, quorum says nothing. On each side a daemon gets the state, and then all meet. */
static void a_snapshot_of_one_that_was_parted_is_not_the_latest(void **state)
{
	(void)state;
	for (unsigned int steps = 0; steps < 40; steps++) {
		struct world world;

		world_init(&world);
		world.snapshot_bytes = LARGE;
		world_join(&world, (const uint32_t[]){1, 3, 0});
		world_run(&world);
		world_join(&world, (const uint32_t[]){2, 4, 0});
		world_part(&world, 3);
		world_op(&world, 1);
		world_op(&world, 3);
		for (unsigned int i = 0; i < steps; i++)
			world_step(&world, 1 + i % 4);
		world_merge(&world, QUORUM_UNSURE);
		for (unsigned int i = 0; i < 8; i++)
			world_step(&world, 1 + i % 4);
		world_run(&world);
		for (uint32_t node = 1; node <= 4; node++)
			world_quorum(&world, node, QUORUM_YES);
		world_run(&world);
		if (!world_is_equal(&world))
			fail_msg("after %u steps: the states differ", steps);
		world_fini(&world);
	}
}

static void say_quorum(struct world *world, enum quorum quorum, const uint32_t *nodes)
{
	size_t count = 0;

	while (nodes[count])
		count++;
	membership_quorum(world_node(world, 1)->membership, quorum, 0, nodes, count);
}

/* Of three that are all parted two that meet are a majority: nobody can have gone on without both. */
static void it_is_known_who_may_have_had_a_quorum_meanwhile(void **state)
{
	struct world world;
	struct membership *membership;

	(void)state;
	world_init(&world);
	world_join_one(&world, 1);
	world_run(&world);
	membership = world_node(&world, 1)->membership;
	say_quorum(&world, QUORUM_NO, (const uint32_t[]){1, 2, 3, 0});
	assert_false(membership_majority_lost_quorum(membership));
	say_quorum(&world, QUORUM_YES, (const uint32_t[]){1, 2, 3, 0});
	membership_thawed(membership);
	assert_int_equal(membership_missing(membership), 0);
	say_quorum(&world, QUORUM_NO, (const uint32_t[]){1, 0});
	say_quorum(&world, QUORUM_YES, (const uint32_t[]){1, 2, 0});
	assert_int_equal(membership_missing(membership), 1);
	assert_false(membership_majority_lost_quorum(membership));
	say_quorum(&world, QUORUM_YES, (const uint32_t[]){1, 4, 0});
	assert_int_equal(membership_missing(membership), 2);
	say_quorum(&world, QUORUM_NO, (const uint32_t[]){1, 2, 3, 0});
	assert_true(membership_majority_lost_quorum(membership));
	say_quorum(&world, QUORUM_YES, (const uint32_t[]){1, 2, 3, 0});
	assert_true(membership_majority_lost_quorum(membership));
	membership_thawed(membership);
	assert_false(membership_majority_lost_quorum(membership));
	world_fini(&world);
}

static void nodes_that_an_earlier_daemon_met_are_missing_too(void **state)
{
	struct world world;
	struct membership *membership;

	(void)state;
	world_init(&world);
	world_join_one(&world, 1);
	membership = world_node(&world, 1)->membership;
	membership_recall_nodes(membership, (const uint32_t[]){1, 2, 3, 0}, 4);
	say_quorum(&world, QUORUM_YES, (const uint32_t[]){1, 4, 0});
	assert_int_equal(membership_missing(membership), 2);
	world_fini(&world);
}

/* Node 3 was refused quorum, a new daemon on node 1 gets its state, and speaks for both. */
static void a_daemon_that_was_started_meanwhile_knows_it_as_well(void **state)
{
	static const uint32_t both[] = {1, 3, 0}, alone[] = {1, 0};

	(void)state;
	for (int together = 0; together < 2; together++) {
		struct world world;
		struct membership *membership;

		world_init(&world);
		world_join_one(&world, 3);
		world_run(&world);
		world_join_one(&world, 1);
		membership = world_node(&world, 1)->membership;
		say_quorum(&world, QUORUM_NO, together ? both : alone);
		say_quorum(&world, QUORUM_UNSURE, both);
		assert_false(membership_majority_lost_quorum(membership));
		world_run(&world);
		assert_int_equal(world_node(&world, 1)->loads, 1);
		assert_int_equal(membership_majority_lost_quorum(membership), together);
		say_quorum(&world, QUORUM_YES, both);
		membership_thawed(membership);
		assert_false(membership_majority_lost_quorum(membership));
		world_fini(&world);
	}
}

/* Node 3 has no daemon, and gives quorum first to node 1, then to node 2. Node 1 never hears that it has lost it. */
static void two_that_were_quorate_in_turn_do_not_both_keep_their_state(void **state)
{
	struct world world;

	(void)state;
	world_init(&world);
	world_join(&world, (const uint32_t[]){1, 2, 0});
	world_run(&world);
	world_part(&world, 2);
	for (uint32_t node = 1; node <= 2; node++) {
		membership_quorum(world_node(&world, node)->membership, QUORUM_YES, 10 + node,
				  (const uint32_t[]){node, 3}, 2);
		world_op(&world, node);
		world_run(&world);
	}
	world_merge(&world, QUORUM_YES);
	world_run(&world);
	assert_true(world_is_equal(&world));
	assert_int_equal(world_node(&world, 1)->foundings, 0);
	assert_int_equal(world_node(&world, 2)->foundings, 1);
	world_fini(&world);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_those_that_were_all_cut_off_the_furthest_is_the_authority),
		cmocka_unit_test(one_that_was_cut_off_takes_the_state_of_those_that_went_on),
		cmocka_unit_test(
			one_that_was_cut_off_and_meets_nobody_does_not_vouch_for_its_state_alone),
		cmocka_unit_test(founding_a_state_does_not_make_an_outdated_node_vouch),
		cmocka_unit_test(a_lost_node_that_gives_quorum_may_have_given_it_to_others),
		cmocka_unit_test(nodes_from_another_ring_may_have_had_quorum_there),
		cmocka_unit_test(an_arrival_outlasts_a_late_report_of_an_earlier_quorum),
		cmocka_unit_test(an_arrival_does_not_outdate_a_state_that_was_founded_after_it),
		cmocka_unit_test(a_survivor_doubts_before_quorum_has_named_the_lost_node),
		cmocka_unit_test(one_that_doubts_after_it_has_answered_asks_again),
		cmocka_unit_test(those_left_when_as_many_were_lost_found_the_state_anew),
		cmocka_unit_test(a_fresh_daemon_does_not_outvote_one_that_knows_something),
		cmocka_unit_test(a_lost_connection_makes_the_state_stale),
		cmocka_unit_test(one_that_comes_out_of_another_ring_was_parted_from_us),
		cmocka_unit_test(a_quorum_that_comes_before_the_view_makes_the_state_the_latest),
		cmocka_unit_test(a_state_that_nobody_went_on_with_is_not_the_latest),
		cmocka_unit_test(a_hello_of_an_earlier_exchange_is_no_answer),
		cmocka_unit_test(one_that_has_heard_of_a_live_state_does_not_vouch_for_its_own),
		cmocka_unit_test(a_hello_of_a_stranger_is_ignored),
		cmocka_unit_test(a_snapshot_of_one_that_was_parted_is_not_the_latest),
		cmocka_unit_test(random_lives_end_in_equal_states),
		cmocka_unit_test(it_is_known_who_may_have_had_a_quorum_meanwhile),
		cmocka_unit_test(nodes_that_an_earlier_daemon_met_are_missing_too),
		cmocka_unit_test(a_daemon_that_was_started_meanwhile_knows_it_as_well),
		cmocka_unit_test(two_that_were_quorate_in_turn_do_not_both_keep_their_state),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
