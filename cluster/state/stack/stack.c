/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/stack/stack.h"

#include <assert.h>
#include <errno.h>

#include "cluster/state/stack/stack_goals_internal.h"
#include "common/planted.h"

uint8_t stack_readable_legs(const struct legs_entry *entry)
{
	return !entry->epoch || entry->only_first_leg_valid ? 1 : legs_count_complete(entry);
}

int stack_position_to_read(const struct legs_entry *entry, uint8_t place)
{
	for (uint8_t i = 0; i < stack_readable_legs(entry); i++)
		if (entry->layout.places[i] == place)
			return i;
	return -1;
}

void stack_choose_reads(struct stack_observed *observed, const struct legs_layout *layout,
			const struct legs_entry *entry, int preferred)
{
	const struct stack_table *reads = &observed->devices[STACK_READ].live;
	int position;

	observed->readable_legs = 1;
	if (!layout || !entry->layout.devices_id)
		return;
	if (entry->layout.devices_id != layout->devices_id) {
		if (observed->devices[STACK_WRITE].live.devices_id == layout->devices_id &&
		    reads->read_position < reads->legs) {
			observed->readable_legs = reads->legs;
			observed->read_position = reads->read_position;
		}
		return;
	}
	observed->readable_legs = stack_readable_legs(entry);
	observed->is_layout_unused = !legs_entry_was_used(entry);
	position = preferred < 0 ? -1 : stack_position_to_read(entry, (uint8_t)preferred);
	observed->read_position = position < 0 ? 0 : (uint8_t)position;
}

bool stack_is_split(const struct stack_observed *observed)
{
	return observed->devices[STACK_TOP].live.target == STACK_DELAY;
}

static enum stack_role mirror_role(const struct stack_observed *observed)
{
	return stack_is_split(observed) ? STACK_WRITE : STACK_TOP;
}

static const struct stack_device *mirror_device(const struct stack_observed *observed)
{
	return &observed->devices[mirror_role(observed)];
}

static bool wants_split(const struct stack_wanted *wanted)
{
	return wanted->tables[STACK_TOP].target == STACK_DELAY;
}

static const struct stack_table *wanted_mirror(const struct stack_wanted *wanted)
{
	return &wanted->tables[wants_split(wanted) ? STACK_WRITE : STACK_TOP];
}

uint32_t stack_wanted_id(const struct stack_wanted *wanted)
{
	return wanted_mirror(wanted)->devices_id;
}

uint64_t stack_changing_sectors(const struct stack_wanted *wanted,
				const struct stack_observed *observed)
{
	uint64_t length = wanted_mirror(wanted)->length_sectors;

	return length > observed->changing_sectors ? length : observed->changing_sectors;
}

static uint16_t places_needed(const struct legs_layout *layout)
{
	return (uint16_t)(legs_places_in_use(layout) |
			  (layout->log_in_memory ? 0 : 1U << LEGS_LOG_PLACE));
}

/* The length of the mirror target that belongs below this table of the top device. */
static uint64_t length_below(const struct stack_observed *observed, const struct stack_table *top)
{
	return top->length_sectors + (top->target == STACK_DELAY ? observed->reserved_sectors : 0);
}

/* In a split mirror that grows, the mirror target gets the new length before the top device. */
static uint64_t wanted_length(const struct stack_observed *observed)
{
	uint64_t top = length_below(observed, &observed->devices[STACK_TOP].live);
	uint64_t mirror = mirror_device(observed)->live.length_sectors;
	uint64_t length = top > mirror ? top : mirror;

	return length > observed->agreed_sectors ? length : observed->agreed_sectors;
}

static bool is_top_short(const struct stack_observed *observed)
{
	return length_below(observed, &observed->devices[STACK_TOP].live) < wanted_length(observed);
}

static uint8_t wanted_spares(const struct stack_observed *observed)
{
	return observed->agreed_sectors ? observed->agreed_spares
					: mirror_device(observed)->live.spares;
}

static struct stack_table table_of(const struct stack_observed *observed, enum stack_target target)
{
	struct stack_table table = {.target = target, .length_sectors = wanted_length(observed)};

	if (target == STACK_DELAY)
		table.length_sectors -= observed->reserved_sectors;
	if (target == STACK_READS) {
		table.legs = observed->readable_legs ? observed->readable_legs : 1;
		table.read_position = observed->read_position;
		assert(table.read_position < table.legs);
	}
	return table;
}

static struct stack_wanted wanted_with(const struct legs_layout *layout, bool is_split,
				       bool has_own_target, const struct stack_observed *observed)
{
	const struct stack_table *live = &mirror_device(observed)->live;
	struct stack_table mirror = table_of(observed, STACK_MIRROR);
	struct stack_wanted wanted = {
		.is_reload = !layout,
		.places = layout ? places_needed(layout) : 0,
		.first_leg = layout ? PLACE_BIT(layout->places[0]) : 0,
	};

	mirror.devices_id = layout ? layout->devices_id : live->devices_id;
	mirror.spares = wanted_spares(observed);
	mirror.is_own_target = has_own_target;
	if (is_split && !has_own_target) {
		wanted.tables[STACK_TOP] = table_of(observed, STACK_DELAY);
		wanted.tables[STACK_READ] = table_of(observed, STACK_READS);
		wanted.tables[STACK_WRITE] = mirror;
	} else {
		wanted.tables[STACK_TOP] = mirror;
	}
	return wanted;
}

/* The live table decides about the own target, so a change to it or from it that was interrupted is undone. */
struct stack_wanted stack_wanted(const struct legs_layout *layout,
				 const struct stack_observed *observed)
{
	bool is_split = layout ? legs_is_split(layout) || observed->readable_legs
			       : stack_is_split(observed);

	return wanted_with(layout, is_split, observed->devices[STACK_TOP].live.is_own_target,
			   observed);
}

struct stack_wanted stack_wanted_form(bool has_own_target, const struct stack_observed *observed)
{
	return wanted_with(NULL, true, has_own_target, observed);
}

static bool has_live(const struct stack_device *device)
{
	return device->live.target != STACK_NO_TABLE;
}

static bool has_loaded(const struct stack_device *device)
{
	return device->loaded.target != STACK_NO_TABLE;
}

static bool is_idle(const struct stack_device *device)
{
	return !device->suspended && !has_loaded(device);
}

static bool is_wanted(const struct stack_wanted *wanted, const struct stack_table *table)
{
	return table->target == STACK_MIRROR && table->devices_id == stack_wanted_id(wanted) &&
	       table->length_sectors >= wanted_mirror(wanted)->length_sectors &&
	       !(table->displaced & wanted->places);
}

/* --- the first half: load and suspend --- */

/*
 * Whether somebody else has loaded the top device. During a change of ours that shows only in what no layout changes, the
 * length and the spares. A table of ours may be from before a redefinition, and then has those of the live one. Or
 * the mirror may have shrunk since we loaded it.
 */
static bool has_foreign_table(const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];
	uint64_t length = length_below(observed, &top->loaded);

	if (!has_loaded(top) || top->was_loaded)
		return false;
	return !observed->is_changing || length < length_below(observed, &top->live) ||
	       (length > wanted_length(observed) && length > observed->changing_sectors) ||
	       (top->loaded.target == STACK_MIRROR &&
		top->loaded.spares != wanted_spares(observed) &&
		top->loaded.spares != mirror_device(observed)->live.spares);
}

/* The mirror target has the wanted table, and no change of ours is under way on it. */
static bool has_wanted_mirror(const struct stack_wanted *wanted,
			      const struct stack_observed *observed)
{
	const struct stack_device *mirror = mirror_device(observed);

	if (wanted->is_reload || observed->has_begun || !is_wanted(wanted, &mirror->live))
		return false;
	if (!observed->is_changing)
		return !mirror->suspended;
	return is_idle(mirror) &&
	       (!stack_is_split(observed) || is_idle(&observed->devices[STACK_READ]));
}

bool stack_has_wanted_form(const struct stack_wanted *wanted, const struct stack_observed *observed)
{
	const struct stack_table *reads = &observed->devices[STACK_READ].live;

	if (!wants_split(wanted))
		return !stack_is_split(observed);
	return stack_is_split(observed) && reads->legs == wanted->tables[STACK_READ].legs &&
	       reads->read_position == wanted->tables[STACK_READ].read_position &&
	       !reads->had_errors && !is_top_short(observed);
}

static bool is_in_place(const struct stack_wanted *wanted, const struct stack_observed *observed)
{
	return has_wanted_mirror(wanted, observed) && !is_top_short(observed) &&
	       stack_has_wanted_form(wanted, observed) &&
	       (!observed->is_changing || is_idle(&observed->devices[STACK_TOP]) ||
		has_foreign_table(observed));
}

/*
 * Our resume would end a suspension that somebody else relies on, or put their table into use too early.
 *
 * The exception is an administrator's reload of a split mirror. Its suspend waits for the writes in the lower devices, and
 * these may be held until the mirror target has the new layout. So the lower devices are changed, and the top one is not.
 */
static bool must_leave_alone(const struct stack_wanted *wanted,
			     const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];

	if (observed->has_begun)
		return false;
	if (!observed->is_changing && (top->suspended || !is_idle(mirror_device(observed))))
		return true;
	if (!has_foreign_table(observed))
		return false;
	if (!stack_is_split(observed) || has_wanted_mirror(wanted, observed))
		return true;
	return !observed->is_changing && top->loaded.devices_id != observed->configured_id;
}

static struct stack_step load(const struct stack_observed *observed, enum stack_role role,
			      enum stack_target target)
{
	if (!observed->devices[role].exists)
		return step_of(STACK_CREATE, role);
	return (struct stack_step){.action = STACK_LOAD, .role = role, .target = target};
}

/* The status of other tables does not show a refusal. */
static struct stack_step resume_reads(const struct stack_observed *observed)
{
	struct stack_step step = step_of(STACK_RESUME, STACK_READ);

	step.needs_accepted_table = observed->readable_legs &&
				    (observed->devices[STACK_READ].suspended ||
				     observed->devices[STACK_TOP].live.is_own_target) &&
				    !PLANTED(READ_REFUSED);
	return step;
}

/*
 * The lower devices are loaded first, because the top one's table names them. The mirror target comes before the read device:
 * if an earlier daemon's helper loads outdated legs, only the mirror target shows that, or is refused.
 */
static struct stack_step prepare_split(const struct stack_wanted *wanted,
				       const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];

	if (stack_is_split(observed) && has_loaded(top) && !has_foreign_table(observed))
		return step_of(STACK_CLEAR, STACK_TOP);
	if (!observed->devices[STACK_WRITE].was_loaded)
		return load(observed, STACK_WRITE, STACK_MIRROR);
	if (!(wanted->is_reload && stack_is_split(observed)) &&
	    !observed->devices[STACK_READ].was_loaded)
		return load(observed, STACK_READ, STACK_READS);
	if (!stack_is_split(observed) && !top->was_loaded)
		return load(observed, STACK_TOP, STACK_DELAY);
	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++) {
		const struct stack_device *device = &observed->devices[role];

		if (device->was_loaded && has_live(device) && !device->suspended)
			return step_of(STACK_SUSPEND, role);
	}
	return wait_because(STACK_AT_BARRIER);
}

/*
 * Suspending the top of a split mirror waits for its writes. The mirror target holds them if its table was refused or a leg
 * has just failed, hence the timeout.
 */
static struct stack_step prepare_single(const struct stack_wanted *wanted,
					const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];
	const struct stack_device *mirror = mirror_device(observed);
	struct stack_step suspend = step_of(STACK_SUSPEND, STACK_TOP);

	if (!top->was_loaded)
		return load(observed, STACK_TOP, STACK_MIRROR);
	if (stack_is_split(observed))
		suspend.timeout_s = mirror->live.devices_id == stack_wanted_id(wanted)
					    ? STACK_DRAIN_S
					    : STACK_SHORT_DRAIN_S;
	if (!top->suspended)
		return suspend;
	if (!mirror->suspended)
		return step_of(STACK_SUSPEND, STACK_WRITE);
	return wait_because(STACK_AT_BARRIER);
}

/*
 * A later change takes other disks out of use if a node lacks them, but the first leg may be the only complete one. So this
 * node lets the others go on without it. A table that is left from an earlier attempt must not be resumed alone.
 */
static struct stack_step prepare_without_disk(const struct stack_wanted *wanted,
					      const struct stack_observed *observed)
{
	enum stack_role role = mirror_role(observed);
	const struct stack_device *mirror = &observed->devices[role];

	if (!(wanted->first_leg & observed->unusable) ||
	    mirror->live.devices_id == stack_wanted_id(wanted))
		return wait_because(STACK_LACKS_DISK);
	if (has_loaded(mirror))
		return step_of(STACK_CLEAR, role);
	if (stack_is_split(observed) && !observed->devices[STACK_READ].suspended)
		return step_of(STACK_SUSPEND, STACK_READ);
	return mirror->suspended ? wait_because(STACK_AT_BARRIER) : step_of(STACK_SUSPEND, role);
}

static bool wants_fewer_reads(const struct stack_wanted *wanted,
			      const struct stack_observed *observed)
{
	return wanted->tables[STACK_READ].legs < observed->devices[STACK_READ].live.legs;
}

/*
 * The legs in use stay the same, so no other node is concerned, and writes go on. But a refused table may happen to have the
 * layout that comes next. Its legs are not certain to be complete until the other nodes have stopped writing under the old one.
 */
static bool needs_only_reads(const struct stack_wanted *wanted,
			     const struct stack_observed *observed)
{
	const struct stack_device *write = &observed->devices[STACK_WRITE];

	return !wanted->is_reload && !observed->has_begun && wants_split(wanted) &&
	       stack_is_split(observed) && !is_top_short(observed) &&
	       is_idle(&observed->devices[STACK_TOP]) && is_idle(write) &&
	       is_wanted(wanted, &write->live) &&
	       (!observed->is_layout_unused || wants_fewer_reads(wanted, observed));
}

/* This must not wait for an absent disk: if that is the first leg, reads would fall back on one that lacks data. */
static bool needs_only_fewer_reads(const struct stack_wanted *wanted,
				   const struct stack_observed *observed)
{
	return needs_only_reads(wanted, observed) && wants_fewer_reads(wanted, observed);
}

static struct stack_step prepare(const struct stack_wanted *wanted,
				 const struct stack_observed *observed)
{
	if (is_in_place(wanted, observed))
		return step_of(STACK_DONE, STACK_TOP);
	if (must_leave_alone(wanted, observed))
		return wait_because(STACK_BUSY);
	if (wanted->places & observed->unusable && !needs_only_fewer_reads(wanted, observed))
		return prepare_without_disk(wanted, observed);
	if (needs_only_reads(wanted, observed))
		return observed->devices[STACK_READ].was_loaded
			       ? resume_reads(observed)
			       : load(observed, STACK_READ, STACK_READS);
	/* If the top device cannot be changed now, the mirror stays split with the new layout, and a later change joins it. */
	if (wants_split(wanted) || observed->top_timed_out || has_foreign_table(observed))
		return prepare_split(wanted, observed);
	return prepare_single(wanted, observed);
}

/* --- the second half: resume --- */

static const struct stack_table *next_table(const struct stack_device *device)
{
	return has_loaded(device) ? &device->loaded : &device->live;
}

static bool stays_split(const struct stack_wanted *wanted, const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];

	return top->loaded.target == STACK_DELAY ||
	       (stack_is_split(observed) && !(top->suspended && is_wanted(wanted, &top->loaded)));
}

/*
 * The top device of a mirror that stays split grows last, because its suspend waits for the writes in the lower devices. If
 * the mirror target holds these, the change is made again later.
 */
static struct stack_step grow_top(const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];
	struct stack_step suspend = step_of(STACK_SUSPEND, STACK_TOP);

	if (observed->top_timed_out)
		return top->was_loaded ? step_of(STACK_CLEAR, STACK_TOP) : wait_because(STACK_BUSY);
	if (!top->was_loaded)
		return load(observed, STACK_TOP, STACK_DELAY);
	suspend.timeout_s = STACK_DRAIN_S;
	return top->suspended ? step_of(STACK_RESUME, STACK_TOP) : suspend;
}

/* A table that is not the wanted one would read legs that the other nodes have given up. */
static struct stack_step resume(const struct stack_wanted *wanted,
				const struct stack_observed *observed)
{
	const struct stack_device *top = &observed->devices[STACK_TOP];
	enum stack_role mirror = stays_split(wanted, observed) ? STACK_WRITE : STACK_TOP;

	if (!is_wanted(wanted, next_table(&observed->devices[mirror])))
		return wait_because(STACK_TABLE_REPLACED);
	if (!is_idle(&observed->devices[mirror]))
		return step_of(STACK_RESUME, mirror);
	if (mirror == STACK_WRITE && !is_idle(&observed->devices[STACK_READ]))
		return resume_reads(observed);
	if (stack_is_split(observed) && is_top_short(observed) &&
	    (!has_loaded(top) || top->was_loaded))
		return grow_top(observed);
	/* Any other table that is loaded there is somebody else's, who will resume it. */
	if (!is_idle(top) && next_table(top)->target == STACK_DELAY)
		return step_of(STACK_RESUME, STACK_TOP);
	return step_of(STACK_DONE, STACK_TOP);
}

/*
 * No table of the top device names this lower one: the mirror was joined, or somebody removed or reloaded it. A mirror target
 * that was left behind would keep the log and go on copying.
 */
static bool is_left_over(const struct stack_observed *observed, enum stack_role role)
{
	const struct stack_device *device = &observed->devices[role];

	return device->exists && !device->was_created && !device->was_loaded &&
	       !device->is_held_open && !stack_is_split(observed) &&
	       observed->devices[STACK_TOP].loaded.target != STACK_DELAY;
}

struct stack_step stack_next(const struct stack_wanted *wanted,
			     const struct stack_observed *observed, enum stack_barrier barrier)
{
	if (wanted->goal != STACK_GOAL_LEGS)
		return stack_goals_next(wanted, observed, barrier);
	if (is_left_over(observed, STACK_WRITE))
		return step_of(STACK_REMOVE, STACK_WRITE);
	if (is_left_over(observed, STACK_READ))
		return step_of(STACK_REMOVE, STACK_READ);
	if (mirror_device(observed)->live.target != STACK_MIRROR)
		return wait_because(STACK_GONE);
	return barrier == STACK_BARRIER_OPEN ? resume(wanted, observed) : prepare(wanted, observed);
}

struct stack_table stack_table_to_load(const struct stack_wanted *wanted,
				       const struct stack_observed *observed,
				       struct stack_step step)
{
	struct stack_table table;

	if (wanted->goal == STACK_GOAL_RELOAD)
		return observed->devices[step.role].live;
	table = wanted->goal == STACK_GOAL_LEGS && step.target == STACK_MIRROR
			? *wanted_mirror(wanted)
			: table_of(observed, step.target);
	table.is_own_target = step.role == STACK_TOP && wanted->tables[STACK_TOP].is_own_target &&
			      step.target == STACK_MIRROR;
	return table;
}

static int note_failure(struct stack_observed *observed, struct stack_step step, int error)
{
	struct stack_device *device = &observed->devices[step.role];

	if (step.timeout_s && error == -ETIMEDOUT)
		observed->top_timed_out = true;
	else if (step.action == STACK_REMOVE && device->live.target != STACK_MIRROR)
		device->is_held_open = true;
	else
		return error;
	return 0;
}

int stack_advance(struct stack_observed *observed, const struct stack_wanted *wanted,
		  struct stack_step step, int result)
{
	struct stack_device *device = &observed->devices[step.role];

	if (result < 0)
		return wanted->goal == STACK_GOAL_LEGS
			       ? note_failure(observed, step, result)
			       : stack_goals_note_failure(observed, wanted, step, result);
	switch (step.action) {
	case STACK_CREATE:
		device->exists = device->was_created = true;
		break;
	case STACK_LOAD:
		device->loaded = stack_table_to_load(wanted, observed, step);
		device->was_loaded = true;
		break;
	case STACK_SUSPEND:
		device->suspended = true;
		break;
	case STACK_RESUME:
		*device = (struct stack_device){.exists = true, .live = *next_table(device)};
		break;
	case STACK_CLEAR:
		device->loaded = (struct stack_table){0};
		device->was_loaded = false;
		break;
	case STACK_REMOVE:
		*device = (struct stack_device){0};
		return 0;
	case STACK_DONE:
	case STACK_WAIT:
		assert(false);
	}
	observed->has_begun = observed->has_begun || step.role != STACK_READ;
	return 0;
}

int stack_result(struct stack_step step)
{
	static const int results[] = {
		[STACK_BUSY] = -EBUSY,
		[STACK_TABLE_REPLACED] = -EBUSY,
		[STACK_LACKS_DISK] = -ENXIO,
		[STACK_GONE] = DEVICE_GONE,
	};

	return results[step.reason];
}

uint16_t stack_legs_to_reload(const struct legs_layout *layout, uint16_t displaced,
			      uint16_t failing)
{
	/* Without a layout the first resync has not ended, and only the first leg is complete. */
	uint16_t complete = layout->count ? legs_places_complete(layout) : 1;

	return complete & ~(displaced | failing) || PLANTED(KEEP_DEAD_DEVICE)
		       ? 0
		       : complete & (uint16_t)~failing;
}
