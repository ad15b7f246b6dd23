/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/start/start_plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/text_append.h"

#define LOG_BIT (1U << LEGS_LOG_PLACE)

/* The places of the table, by what this node has in them. */
struct places {
	uint16_t all;
	uint16_t legs; /* without the spares */
	uint16_t in_use;
	uint16_t matching;   /* the name leads to the right disk */
	uint16_t foreign;    /* the name leads to a disk that is not the mirror's */
	uint16_t found;      /* the right disk has another name */
	uint16_t missing;    /* there is no disk to use */
	uint16_t unreadable; /* there is one, but it fails */
};

static bool has(uint16_t mask, uint8_t place)
{
	return mask & (1U << place);
}

static uint8_t first_of(uint16_t mask)
{
	return (uint8_t)__builtin_ctz(mask);
}

static bool is_former(const struct start_facts *facts)
{
	return facts->set && facts->set->shape.devices_id != facts->named.shape.devices_id;
}

bool start_plan_knows(const struct disk_set *set, const struct mirror_shape *shape)
{
	if (set->shape.devices_id != shape->devices_id)
		return disk_set_is_former(set, shape->devices_id);
	return set->shape.count - set->shape.spares == shape->count - shape->spares &&
	       set->shape.has_log == shape->has_log;
}

/* --- what is in each place --- */

/*
 * Spares can be changed without a new device-set number, so their names count, unless they lead to a disk that is needed.
 * A node that joins others does not change them: its names may just have changed with its boot.
 */
static bool is_free_spare(const struct start_facts *facts, const struct places *places,
			  uint8_t place)
{
	uint16_t needed = places->legs | places->in_use | LOG_BIT;
	int belongs_to = disk_set_place_of(facts->set, facts->named.ids[place]);
	bool joins = facts->answer.used_by_others && !facts->answer.used_here;

	return !is_former(facts) && !joins && !has(needed, place) &&
	       (belongs_to < 0 || !has(needed, (uint8_t)belongs_to));
}

static void sort_place(const struct start_facts *facts, uint8_t place, struct places *places)
{
	const struct start_disk *disk = &facts->disks[place];
	uint64_t size = facts->named.shape.size_sectors ? facts->named.shape.size_sectors
							: facts->set->shape.size_sectors;
	uint16_t bit = (uint16_t)(1U << place);
	/* Names that were given for a former number prove nothing. */
	bool is_usable =
		disk->source == DISK_FOUND || (disk->source == DISK_AS_NAMED &&
					       (!is_former(facts) || has(places->matching, place)));

	if (!is_usable || (has(places->legs & ~places->in_use, place) && disk->sectors < size))
		places->missing |= bit;
	else if (disk->source == DISK_FOUND)
		places->found |= bit;
	if (is_usable && disk->is_unreadable)
		places->unreadable |= bit;
}

static struct places sort_places(const struct start_facts *facts, uint16_t forced)
{
	const struct mirror_shape *shape =
		is_former(facts) ? &facts->set->shape : &facts->named.shape;
	struct places places = {.all = mirror_shape_places(shape),
				.legs = (uint16_t)((1U << (shape->count - shape->spares)) - 1)};

	places.in_use = facts->answer.verdict == ANSWER_READY ? facts->answer.places_in_use
							      : places.legs | LOG_BIT;
	places.in_use &= places.all;
	if (!facts->set)
		return places;
	places.matching = disk_set_matching(facts->set, facts->node, &facts->named, DISK_MATCHES);
	places.foreign = disk_set_matching(facts->set, facts->node, &facts->named, DISK_FOREIGN);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has(places.all & ~(forced & places.in_use), place) &&
		    !is_free_spare(facts, &places, place))
			sort_place(facts, place, &places);
	return places;
}

/* Every name that leads anywhere leads to a foreign disk. */
static bool is_other_mirror(const struct start_facts *facts, const struct places *places)
{
	uint16_t present = mirror_shape_places(&facts->named.shape) & ~facts->named.absent &
			   (places->legs | places->in_use | LOG_BIT);

	return present && !(present & ~places->foreign);
}

/*
 * The legs in use that the mirror would start from, if none of the disks that are present is known to be its own, and some
 * are absent. Those might show that this node sees the same identities as the others, and so that these legs are foreign.
 */
static uint16_t find_doubtful(const struct start_facts *facts, const struct places *places)
{
	uint16_t doubtful;

	if (!facts->set || facts->force || facts->answer.verdict != ANSWER_READY ||
	    facts->answer.used_here || places->matching ||
	    !(facts->named.absent & (places->legs | LOG_BIT)))
		return 0;
	doubtful = disk_set_doubtful(facts->set, facts->node, &facts->named);
	return doubtful & places->in_use & (uint16_t) ~(places->found | LOG_BIT);
}

/* --- words --- */

struct words {
	char text[START_TEXT_SIZE];
};

static struct words name_place(uint8_t place)
{
	struct words words = {"the log device"};

	if (place != LEGS_LOG_PLACE)
		(void)snprintf(words.text, sizeof(words.text), "leg %d", place + 1);
	return words;
}

/* What is wrong with a place, such as "leg 1: /dev/sdb is leg 2". */
static struct words describe(const struct start_facts *facts, uint8_t place)
{
	const struct start_disk *disk = &facts->disks[place];
	const char *id = facts->named.ids[place];
	enum disk_match match = disk_set_match(facts->set, facts->node, &facts->named, place);
	struct words words = name_place(place);
	const size_t size = sizeof(words.text);

	text_append(words.text, size, ": %s ", disk->name ? disk->name : "its name");
	if (match == DISK_FOREIGN)
		text_append(words.text, size, "is another disk (%s, not %s)", id,
			    disk_set_id_at(facts->set, place, id));
	else if (match == DISK_MISPLACED)
		text_append(words.text, size, "is %s (%s)",
			    name_place((uint8_t)disk_set_place_of(facts->set, id)).text, id);
	else if (has(facts->named.absent, place) || disk->source == DISK_ABSENT)
		text_append(words.text, size, "is absent");
	else if (disk->is_unreadable)
		text_append(words.text, size, "cannot be read");
	else if (is_former(facts) && match == DISK_UNVERIFIED)
		text_append(words.text, size, "cannot be verified");
	else
		text_append(words.text, size, "is smaller than the mirror");
	return words;
}

/* --- whether the mirror can start --- */

/* The reason is given when that time is over; it may pass until then. */
static void __attribute__((format(printf, 4, 5)))
refuse_after(uint64_t wait_ms, const struct start_facts *facts, struct start_plan *plan,
	     const char *format, ...)
{
	va_list values;

	plan->step = facts->waited_ms < wait_ms ? START_ASK_AGAIN : START_REFUSE;
	va_start(values, format);
	(void)vsnprintf(plan->text, sizeof(plan->text), format, values);
	va_end(values);
}

/* A leg that only fails is no obstacle: the daemon takes it out of use later. A table needs its log device at once. */
static uint16_t find_lacking(const struct places *places)
{
	return (places->missing | (places->unreadable & LOG_BIT)) & places->in_use;
}

static void follow_daemon(const struct start_facts *facts, const struct places *places,
			  struct start_plan *plan)
{
	const struct start_answer *answer = &facts->answer;
	uint64_t wait_ms = answer->verdict == ANSWER_WAITS ? START_LIMIT_MS : START_PATIENCE_MS;
	uint16_t missing = places->missing | (places->unreadable & plan->to_drop);

	/* The kernel asks the daemon about such a table anyway, and waits for it. */
	if (answer->verdict == ANSWER_WAITS && !missing && !plan->to_drop && !is_former(facts)) {
		if (facts->waited_ms < START_PATIENCE_MS)
			plan->step = START_ASK_AGAIN;
		return;
	}
	refuse_after(wait_ms, facts, plan, "%s", answer->reason);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has(missing, place))
			text_append(plan->text, sizeof(plan->text), "; %s",
				    describe(facts, place).text);
	plan->to_drop &= missing;
}

static void follow_lacking(const struct start_facts *facts, const struct places *places,
			   struct start_plan *plan)
{
	const struct start_answer *answer = &facts->answer;
	uint16_t lacking = find_lacking(places);
	uint16_t strangers = lacking & places->foreign;
	struct words what = describe(facts, first_of(strangers ? strangers : lacking));

	if (answer->verdict == ANSWER_NONE) {
		refuse_after(0, facts, plan,
			     "%s; only a running clogd can start the mirror without it", what.text);
	} else if (answer->used_here) {
		refuse_after(0, facts, plan, "%s, but the mirror uses that disk on this node",
			     what.text);
	} else if (is_former(facts)) {
		refuse_after(START_PATIENCE_MS, facts, plan,
			     "device-set number %" PRIu32 " was replaced by %" PRIu32
			     ": give that number and its disks; %s",
			     facts->named.shape.devices_id, facts->set->shape.devices_id,
			     what.text);
	} else if (strangers && answer->used_by_others) {
		refuse_after(START_PATIENCE_MS, facts, plan,
			     "%s, and other nodes use the right one: connect it to this node",
			     what.text);
	} else {
		refuse_after(START_LIMIT_MS, facts, plan, "%s, and is still in use", what.text);
		if (facts->waited_ms >= START_PATIENCE_MS)
			plan->to_drop = places->missing | places->unreadable;
	}
}

/* Leaves plan->step at START_PRINT if nothing is in the way. */
static void find_obstacle(const struct start_facts *facts, const struct places *places,
			  struct start_plan *plan)
{
	bool is_late = facts->named.absent & places->in_use;
	bool is_patient = facts->answer.verdict != ANSWER_NONE && !facts->answer.used_here;
	uint16_t doubtful = find_doubtful(facts, places);

	if (!plan->forced && is_other_mirror(facts, places))
		refuse_after(is_late && is_patient ? START_PATIENCE_MS : 0, facts, plan,
			     "none of these disks belongs to the mirror with device-set number "
			     "%" PRIu32 ", and a new mirror needs another number or UUID; %s",
			     facts->named.shape.devices_id,
			     describe(facts, first_of(places->foreign)).text);
	else if (doubtful)
		refuse_after(START_PATIENCE_MS, facts, plan,
			     "%s may be another disk (%s) than the mirror's: connect the absent "
			     "disks. If it is the right disk, use --force",
			     name_place(first_of(doubtful)).text,
			     facts->named.ids[first_of(doubtful)]);
	else if (facts->answer.verdict == ANSWER_WAITS || facts->answer.verdict == ANSWER_REFUSED)
		follow_daemon(facts, places, plan);
	else if (find_lacking(places))
		follow_lacking(facts, places, plan);
	/* A disk that was found may be a single path, whose multipath device is about to get that name. */
	else if (facts->set && !is_former(facts) && is_late && is_patient &&
		 facts->waited_ms < START_PATIENCE_MS)
		plan->step = START_ASK_AGAIN;
}

/* --- the table --- */

static uint64_t smallest_leg(const struct start_facts *facts, const struct places *places)
{
	uint64_t sectors = UINT64_MAX;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has((places->legs | places->in_use) & ~places->missing & ~LOG_BIT, place) &&
		    facts->disks[place].sectors < sectors)
			sectors = facts->disks[place].sectors;
	return sectors;
}

/* The mirror does not shrink unasked, and does not grow while a leg is missing, which may be the smallest. */
static void choose_size(const struct start_facts *facts, const struct places *places,
			struct start_plan *plan)
{
	uint64_t known = facts->set->shape.size_sectors;
	uint64_t given = facts->named.shape.size_sectors;
	uint64_t room = smallest_leg(facts, places);
	bool joins = facts->answer.used_by_others && !facts->answer.used_here;

	if (!known || (!joins && (given || (room >= known && !(places->missing & places->legs)))))
		return;
	plan->least_sectors = known;
	if (room < known)
		return;
	plan->size_sectors = known;
	if (joins && (given ? given : room) != known)
		text_append(plan->text, sizeof(plan->text),
			    "the mirror starts with the %" PRIu64 " sectors that other nodes use, "
			    "not %" PRIu64 "; to change its size, reload it on all nodes\n",
			    known, given ? given : room);
}

static void list_corrections(const struct start_facts *facts, const struct places *places,
			     struct start_plan *plan)
{
	const size_t size = sizeof(plan->text);

	if (is_former(facts))
		text_append(plan->text, size,
			    "device-set number %" PRIu32 " was replaced by %" PRIu32
			    ", which is used instead: correct the number and the disks in this "
			    "command\n",
			    facts->named.shape.devices_id, facts->set->shape.devices_id);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has(places->found, place))
			text_append(plan->text, size, "%s; using %s instead\n",
				    describe(facts, place).text, facts->disks[place].found);
		else if (has(places->missing, place))
			text_append(plan->text, size, "%s; the mirror runs without it\n",
				    describe(facts, place).text);
		else if (has(plan->forced, place))
			text_append(plan->text, size, "%s; it is taken for the right one\n",
				    describe(facts, place).text);
}

/* --force serves several purposes, so a foreign disk is trusted only where the mirror would not start otherwise. */
static uint16_t find_forced(const struct start_facts *facts, const struct places *places,
			    const struct start_plan *plan)
{
	if (!facts->force || plan->forced || plan->step != START_REFUSE || is_former(facts) ||
	    facts->answer.verdict == ANSWER_WAITS)
		return 0;
	return places->foreign & (is_other_mirror(facts, places) ? places->all : places->missing);
}

void start_plan_decide(const struct start_facts *facts, struct start_plan *plan)
{
	struct places places = sort_places(facts, plan->forced);
	uint16_t forced;

	plan->step = START_PRINT;
	plan->size_sectors = plan->least_sectors = 0;
	*plan->text = '\0';
	find_obstacle(facts, &places, plan);
	forced = find_forced(facts, &places, plan);
	if (forced)
		*plan = (struct start_plan){.step = START_ASK_AGAIN, .forced = forced};
	if (plan->step != START_PRINT || !facts->set)
		return;
	plan->found = places.found;
	plan->missing = places.missing;
	list_corrections(facts, &places, plan);
	choose_size(facts, &places, plan);
}
