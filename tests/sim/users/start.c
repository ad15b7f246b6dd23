/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The loop of daemons/clogctl/start/table_start.c around the real decision. */
#include "tests/sim/users/start.h"

#include <string.h>

#include "cluster/state/start/start_plan.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

#define AGAIN_US (300 * US_PER_MS)

void start_ask_daemon(const struct node *node, const char *uuid, uint32_t devices_id,
		      uint16_t absent, struct start_answer *answer)
{
	struct daemon *daemon = node_listening_daemon(node);
	struct engine_start start;

	*answer = (struct start_answer){.verdict = ANSWER_NONE};
	if (!daemon)
		return;
	engine_start_mirror(daemon->engine, daemon_now_ms(daemon), uuid, devices_id, absent, false,
			    &start);
	daemon_settle(daemon);
	*answer = (struct start_answer){
		.verdict = start.verdict == START_READY   ? ANSWER_READY
			   : start.verdict == START_WAITS ? ANSWER_WAITS
							  : ANSWER_REFUSED,
		.first_leg = start.first_leg,
		.places_in_use = start.places_in_use,
		.used_by_others = start.used_by_others,
		.used_here = start.used_here,
	};
	memcpy(answer->generations, start.generations, sizeof(start.generations));
	snprintf(answer->reason, sizeof(answer->reason), "%s", start.reason);
}

/* Returns the devices that would be used. */
static struct san_devices look_at_disks(const struct command *command,
					const struct definition *unit, struct start_facts *facts)
{
	const struct mirror *mirror = command->mirror;
	const struct san *san = &mirror->san;
	const struct san_devices named = san_named_devices(san, unit, facts->node);
	const struct mirror_shape shape = facts->named.shape;
	struct san_choice choice = san_choose(san, unit, facts->node, facts->set,
					      facts->set ? &facts->set->shape : &shape);
	bool probes = facts->answer.verdict == ANSWER_READY && !facts->answer.used_here;

	san_describe(san, facts->node, &named, &shape, &facts->named);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint32_t number = choice.devices.numbers[place];

		facts->disks[place] = (struct start_disk){
			.name = "its name",
			.found = "another name",
			.source = choice.absent & (1U << place)      ? DISK_ABSENT
				  : choice.strangers & (1U << place) ? DISK_STRANGER
				  : number == named.numbers[place]   ? DISK_AS_NAMED
								     : DISK_FOUND,
			.sectors = (uint64_t)mirror->region_count *
				   mirror->settings.region_size_sectors,
			.is_unreadable =
				probes && number && facts->answer.places_in_use & (1U << place) &&
				!san_works(san, facts->node, san_disk_at(san, facts->node, number)),
		};
	}
	return choice.devices;
}

static void use_devices(const struct command *command, struct table *table,
			const struct san_devices *devices)
{
	table->devices = arena_copy(&command->node->world->arena, devices, sizeof(*devices));
}

static bool refuse(const struct command *command, const char *reason)
{
	COUNT(command->node->world, STARTS_REFUSED);
	TRACE(command->node->world, command->node->id, "clogctl table refuses %s: %s",
	      command->mirror->uuid, reason);
	return false;
}

bool start_correct_table(const struct command *command, bool gives_size, struct table *table)
{
	const struct mirror *mirror = command->mirror;
	const struct definition *unit = command->node->units[command->index];
	uint64_t begun_us = mirror->world->clock.now_us;
	struct start_facts facts = {.node = command->node->id,
				    .named.shape = san_shape(&mirror->san, unit,
							     gives_size ? table->region_count : 0)};
	struct start_plan plan = {0};
	struct san_devices devices;

	for (;;) {
		const struct disk_set *set = command->kernel->disk_sets[command->index];

		facts.set = set && start_plan_knows(set, &facts.named.shape) ? set : NULL;
		table->devices_id =
			facts.set ? set->shape.devices_id : facts.named.shape.devices_id;
		start_ask_daemon(command->node, command->mirror->uuid, table->devices_id,
				 plan.to_drop, &facts.answer);
		facts.waited_ms = (mirror->world->clock.now_us - begun_us) / US_PER_MS;
		devices = look_at_disks(command, unit, &facts);
		start_plan_decide(&facts, &plan);
		if (plan.step != START_ASK_AGAIN)
			break;
		fiber_sleep_us(AGAIN_US);
	}
	if (table->devices_id != unit->devices_id)
		COUNT(mirror->world, FORMER_NUMBERS);
	table->definition = mirror_definition(mirror, table->devices_id);
	if (plan.step == START_REFUSE)
		return refuse(command, plan.text);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (plan.missing & (1U << place))
			devices.numbers[place] = 0;
		else if (!(plan.found & (1U << place)))
			devices.numbers[place] =
				san_named_devices(&mirror->san, unit, facts.node).numbers[place];
	/* An absent spare is no obstacle. */
	if (facts.named.absent & (uint16_t) ~(plan.found | plan.missing) &
	    ((1U << (table->definition->count - table->definition->spares)) - 1 +
	     (1U << LEGS_LOG_PLACE)))
		return refuse(command, "no such disk");
	use_devices(command, table, &devices);
	table->first_leg = facts.answer.first_leg;
	if (plan.size_sectors)
		table->region_count =
			(uint32_t)(plan.size_sectors / mirror->settings.region_size_sectors);
	return true;
}

bool start_raw_table(const struct command *command, struct table *table)
{
	const struct san *san = &command->mirror->san;
	const struct definition *unit = command->node->units[command->index];
	struct mirror_shape shape = san_shape(san, unit, table->region_count);
	struct san_choice choice = san_choose(san, unit, command->node->id, NULL, &shape);

	COUNT(command->node->world, RAW_TABLES);
	table->definition = unit;
	table->devices_id = unit->devices_id;
	use_devices(command, table, &choice.devices);
	return !choice.absent;
}
