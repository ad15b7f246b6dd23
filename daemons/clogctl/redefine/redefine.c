/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/disks/disk_token.h"
#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/redefine/managed.h"
#include "daemons/clogctl/redefine/redefine_label.h"
#include "daemons/clogctl/redefine/redefine_zero.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/tasks/redefine_text.h"

#define POLL_MS   100
#define SETTLE_MS 10000 /* clogd suspends a mirror itself now and then, for a moment */
#define ATTEMPTS  5

struct attempt {
	struct redefine *redefine;
	struct redefine_text text;
	struct guard guard;
	struct claims claims;
	struct disk_token tokens[DISK_PLACES];
	bool is_uncertain; /* the nodes may have accepted it */
	bool has_lost_token;
};

static bool is(const struct log_status *log, const char *state)
{
	return strcmp(log->state, state) == 0;
}

/* --- whether it can be changed at all --- */

/* Those whose daemon was restarted are there, and suspend the mirror like the others. */
static bool any_may_write_unseen(const struct log_status *log)
{
	for (size_t i = 0; i < log->unheard.count; i++)
		if (!id_list_has(&log->attached, log->unheard.ids[i]))
			return true;
	return log->lost.count > 0;
}

static bool refuse_state(struct redefine *redefine)
{
	const struct log_status *log = redefine->mirror.log;

	return redefine_plan_refuse(&redefine->plan, "the mirror is %s here%s%s", log->state,
				    *log->reason ? ": " : "", log->reason);
}

static bool read_mirror(struct redefine *redefine)
{
	struct defined_mirror *mirror = &redefine->mirror;
	struct redefine_plan *plan = &redefine->plan;
	int error;

	if (!mirror->status.node.quorate)
		return redefine_plan_refuse(plan, "this node has no quorum");
	if (redefine->parameter && !mirror->has_labels &&
	    managed_by_pacemaker(MANAGED_CIB, mirror->log->name))
		return redefine_plan_refuse(
			plan,
			"Pacemaker manages the mirror: change the parameter '%s' of its "
			"resource. If it does not any more, delete the cluster property "
			"clogd-devices-%s first",
			redefine->parameter, mirror->log->name);
	if (is(mirror->log, "refused"))
		return refuse_state(redefine);
	if (!mirror->log->devices_id)
		return redefine_plan_refuse(
			plan,
			"the mirror's table has no device-set number, by which clogd would "
			"refuse a node with the old disk: LVM manages it, or it needs a table "
			"with '--devices-id'. Under Pacemaker, stop it on all nodes and start it "
			"again");
	error = defined_mirror_read(mirror);
	if (error)
		return is(mirror->log, "active")
			       ? redefine_plan_refuse(plan, "its table cannot be read: %s",
						      strerror(-error))
			       : refuse_state(redefine);
	redefine_plan_keep(plan, &mirror->shape, mirror_line_switches(&mirror->line));
	plan->redefinition.has_labels = mirror->has_labels;
	plan->reserved_sectors = mirror_line_reserved_sectors(&mirror->line);
	return true;
}

/* Where clogd cannot keep the log in memory, the mirror has failed with its log device. */
static bool check_state(struct redefine *redefine)
{
	const struct log_status *log = redefine->mirror.log;

	if (!is(log, "active") &&
	    !(is(log, "failed") &&
	      redefine->plan.redefinition.sources[LEGS_LOG_PLACE] == DISK_IS_NEW))
		return refuse_state(redefine);
	return !any_may_write_unseen(log) ||
	       redefine_plan_refuse(&redefine->plan, "a missing node may still be writing to it: "
						     "'clogctl status' shows what to do");
}

/* Another command or clogd's removal of a replaced leg has come first, or a cancelled proposal has used up the number. */
static bool is_overtaken(const struct attempt *attempt)
{
	const struct defined_mirror *mirror = &attempt->redefine->mirror;
	struct disk_set set;
	uint32_t node;
	bool has_changed = *mirror->uuid && disk_set_file_load(mirror->uuid, &set, &node);

	if (has_changed) {
		has_changed = set.generation != mirror->set.generation ||
			      set.shape.devices_id != mirror->shape.devices_id;
		disk_set_free(&set);
	}
	return has_changed || attempt->has_lost_token || attempt->claims.is_overtaken;
}

/* --- the new disks --- */

static int refuse_unclaimed(struct attempt *attempt)
{
	(void)redefine_plan_refuse(&attempt->redefine->plan, "%s", attempt->claims.reason);
	return CTL_ATTENTION;
}

/* A disk without a label has no room for a claim once it is in use. Its only write is the token, under lock_unchanged(). */
static int survey_new_disks(struct attempt *attempt)
{
	const struct redefine *redefine = attempt->redefine;
	char number[DISK_NUMBER_SIZE];

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *path = redefine->plan.paths[place];
		bool gets_label = redefine->mirror.has_labels && place != LEGS_LOG_PLACE;

		if (path && disk_scan_resolve(path, number))
			(void)claims_add(&attempt->claims, path, number,
					 gets_label ? CLAIM_TO_OVERWRITE : CLAIM_ONLY_CHECK);
	}
	return !attempt->claims.count || claims_survey(&attempt->claims)
		       ? 0
		       : refuse_unclaimed(attempt);
}

static int ask_guard(struct attempt *attempt)
{
	/* The data on a new disk may be what the same command on another node has just had copied there. */
	if (*attempt->guard.losses && is_overtaken(attempt)) {
		(void)redefine_plan_refuse(&attempt->redefine->plan,
					   "the mirror has changed meanwhile");
		return CTL_ATTENTION;
	}
	return guard_allows(&attempt->guard) ? 0 : CTL_ATTENTION;
}

static bool check_disks(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	struct redefine_plan *plan = &redefine->plan;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!plan->paths[place])
			continue;
		if (!redefine_disk_check(&redefine->mirror, plan, place, redefine->overwrite,
					 &attempt->guard))
			return false;
		if (!disk_token_describe(plan->paths[place], &attempt->text.disks[place]))
			return redefine_plan_refuse(plan, "%s: the name is too long",
						    plan->paths[place]);
	}
	return true;
}

/*
 * A command on another node may make the same disk part of the mirror at any time, and a write of ours would then destroy
 * data. But no node uses the new table before this one has loaded it, which needs the lock. So the disk may be written
 * while the lock is held and the mirror still has its number. Returns the lock, or a negative errno.
 */
static int lock_unchanged(const struct redefine *redefine)
{
	const struct defined_mirror *mirror = &redefine->mirror;
	int lock = device_lock_open(mirror->names.user);
	struct disk_set set;
	uint32_t node;

	for (unsigned waited_ms = 0; lock == -EBUSY && waited_ms < SETTLE_MS;
	     waited_ms += POLL_MS) {
		clock_pause_ms(POLL_MS);
		lock = device_lock_open(mirror->names.user);
	}
	if (lock >= 0 && disk_set_file_load(mirror->uuid, &set, &node)) {
		if (disk_set_is_former(&set, mirror->shape.devices_id)) {
			close(lock);
			lock = -EBUSY;
		}
		disk_set_free(&set);
	}
	return lock;
}

static bool write_tokens(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	int error = 0;

	for (uint8_t place = 0; place < DISK_PLACES && !error; place++) {
		if (redefine->plan.paths[place])
			error = disk_token_write(&attempt->tokens[place],
						 &attempt->text.disks[place],
						 redefine_disk_purpose(&redefine->mirror));
		if (error)
			(void)redefine_plan_refuse(&redefine->plan,
						   "%s cannot be read and written: %s",
						   redefine->plan.paths[place], strerror(-error));
	}
	return !error;
}

static bool write_labels(struct attempt *attempt)
{
	return redefine_label_write(&attempt->redefine->mirror, &attempt->redefine->plan,
				    attempt->text.labels);
}

static bool withdraw(struct attempt *attempt)
{
	/* Only its label tells the next command that the traces of a zeroing are nobody's data. */
	if (!redefine_zero_is_wanted(attempt->redefine))
		redefine_label_erase(&attempt->redefine->plan, attempt->text.labels);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		attempt->has_lost_token |= disk_token_is_lost(&attempt->tokens[place]);
		disk_token_withdraw(&attempt->tokens[place]);
	}
	return true;
}

static int write_locked(struct attempt *attempt, bool (*write_disks)(struct attempt *attempt))
{
	struct redefine_plan *plan = &attempt->redefine->plan;
	int lock = lock_unchanged(attempt->redefine);
	bool is_written = lock >= 0 && write_disks(attempt);

	if (lock >= 0)
		close(lock);
	else if (!*plan->reason)
		(void)redefine_plan_refuse(plan, "its table cannot be locked: %s", strerror(-lock));
	return is_written ? 0 : CTL_ATTENTION;
}

/* --- the other nodes --- */

/* `task`: NULL for the redefinition itself. */
static int ask_all(struct attempt *attempt, const char *task)
{
	struct redefine *redefine = attempt->redefine;
	struct json_object *json = redefine_text_encode(&attempt->text, task);
	struct proposal proposal = {.kind = task ? PROPOSAL_TASK : PROPOSAL_REDEFINE,
				    .timeout_ms = redefine->timeout_s * 1000,
				    .redefinition = attempt->text.redefinition};
	struct propose_refusal refusal;
	int failed = propose_set_text(&proposal, json, &refusal)
			     ? propose(redefine->mirror.uuid, &proposal, &refusal)
			     : CTL_ATTENTION;

	json_object_put(json);
	if (failed && !*redefine->plan.reason)
		(void)redefine_plan_refuse(&redefine->plan, "%s", refusal.text);
	attempt->is_uncertain |= failed && !task && refusal.is_uncertain;
	return failed;
}

/* An interrupted command may have left devices on a new disk, which would count as its users. */
static int release_strays(struct attempt *attempt)
{
	const struct redefine *redefine = attempt->redefine;
	bool has_strays = false;
	struct label label;
	int failed;

	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const char *path = redefine->plan.paths[place];

		if (!path ||
		    redefine_label_relation(&redefine->mirror, path, &label) != RELATION_STRAY)
			continue;
		memcpy(attempt->text.labels[place], label.header.id, DISK_ID_SIZE);
		has_strays = true;
	}
	failed = has_strays ? ask_all(attempt, REDEFINE_TASK_RELEASE) : 0;
	memset(attempt->text.labels, 0, sizeof(attempt->text.labels));
	return failed;
}

/* A label destroys more than a token, so all nodes must have found the token first. */
static int propose_with_disks(struct attempt *attempt)
{
	bool has_labels = attempt->redefine->mirror.has_labels;
	int failed;

	if (has_labels && !claims_take(&attempt->claims))
		return refuse_unclaimed(attempt);
	failed = write_locked(attempt, write_tokens);
	if (!failed && has_labels)
		failed = ask_all(attempt, REDEFINE_TASK_CHECK);
	if (!failed && has_labels)
		failed = write_locked(attempt, write_labels);
	if (!failed && redefine_zero_is_wanted(attempt->redefine) &&
	    !redefine_zero_new_disks(attempt->redefine, attempt->text.labels))
		failed = CTL_ATTENTION;
	if (!failed)
		failed = ask_all(attempt, NULL);
	if (!failed || attempt->is_uncertain)
		return failed;
	if (has_labels)
		(void)ask_all(attempt, REDEFINE_TASK_RELEASE);
	(void)write_locked(attempt, withdraw);
	return failed;
}

static bool has_paths(const struct redefine_plan *plan)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (plan->paths[place])
			return true;
	return false;
}

static bool grows(const struct redefine *redefine)
{
	return redefine->plan.redefinition.shape.size_sectors > redefine->mirror.shape.size_sectors;
}

/* Claims the labelled disks, on which another command may still be zeroing the space behind the end. */
static int claim_for_growth(struct attempt *attempt)
{
	const struct defined_mirror *mirror = &attempt->redefine->mirror;

	for (uint8_t place = 0; place < mirror->shape.count; place++) {
		const char *id = mirror->disks.list.ids[place];
		bool is_spare = place >= mirror->shape.count - mirror->shape.spares;
		char name[DISK_NAME_SIZE];
		uint64_t room;

		if (!label_is_id(id) || mirror->disks.list.absent & PLACE_BIT(place) ||
		    (is_spare && label_member_room(mirror->uuid, id, &room)))
			continue;
		disk_name(&DISK_ROOTS, mirror->disks.numbers[place], name);
		(void)claims_add(&attempt->claims, name, mirror->disks.numbers[place],
				 CLAIM_TO_EXTEND);
	}
	return claims_survey(&attempt->claims) && claims_take(&attempt->claims)
		       ? 0
		       : refuse_unclaimed(attempt);
}

/* Once all nodes have checked the name's claim, they refuse the growth of any other command, which would put the space to use. */
static int zero_and_grow(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	char *token = attempt->text.claim;
	int claim, failed;

	(void)snprintf(token, sizeof(attempt->text.claim), "%" PRIu64 ".%d",
		       redefine->mirror.status.node.id, (int)getpid());
	claim = name_claim_announce(PROCESS_RUN_DIR, redefine->mirror.uuid, token);
	if (claim < 0) {
		(void)redefine_plan_refuse(&redefine->plan, "%s",
					   claim == -EBUSY ? REDEFINE_IS_CLAIMED
							   : strerror(-claim));
		return CTL_ATTENTION;
	}
	failed = ask_all(attempt, REDEFINE_TASK_CHECK);
	if (!failed)
		failed = claim_for_growth(attempt);
	if (!failed)
		failed = redefine_zero_growth(redefine, &attempt->claims) ? ask_all(attempt, NULL)
									  : CTL_ATTENTION;
	close(claim);
	return failed;
}

static int carry_out(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	const struct redefine_plan *plan = &redefine->plan;
	int failed;

	attempt->text = (struct redefine_text){.redefinition = plan->redefinition,
					       .switches = plan->switches};
	failed = survey_new_disks(attempt);
	if (!failed)
		failed = release_strays(attempt);
	if (!failed && !check_disks(attempt))
		failed = CTL_ATTENTION;
	if (!failed && grows(redefine) && redefine_zero_is_wanted(redefine) && !has_paths(plan) &&
	    !redefine->is_dry_run)
		return zero_and_grow(attempt);
	/* Only this reaches the nodes without the mirror, where another command may still be zeroing. */
	if (!failed && (has_paths(plan) || redefine->is_dry_run ||
			(grows(redefine) && redefine->mirror.has_labels)))
		failed = ask_all(attempt, REDEFINE_TASK_CHECK);
	if (!failed)
		failed = ask_guard(attempt);
	if (!failed && !redefine->is_dry_run && grows(redefine) && redefine->mirror.has_labels)
		failed = claim_for_growth(attempt);
	if (failed || redefine->is_dry_run)
		return failed;
	if (has_paths(plan))
		return propose_with_disks(attempt);
	/* Without new disks that only names the log area. */
	return !redefine->mirror.has_labels || write_labels(attempt) ? ask_all(attempt, NULL)
								     : CTL_ATTENTION;
}

static bool needs_new_number(const struct redefine *redefine)
{
	struct mirror_switches present = mirror_line_switches(&redefine->mirror.line);
	const struct redefine_plan *plan = &redefine->plan;

	return redefine_plan_moves_disks(plan, &redefine->mirror.shape) ||
	       plan->switches.block_on_error != present.block_on_error ||
	       plan->switches.integrated_flush != present.integrated_flush;
}

/* Returns 0, or the exit status. A failure has been reported unless the plan has a reason. */
static int try_once(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	const struct defined_mirror *mirror = &redefine->mirror;
	int failed;

	if (!read_mirror(redefine))
		return CTL_ATTENTION;
	if (!redefine->first_id)
		redefine->first_id = mirror->shape.devices_id;
	redefine->was_done = redefine->is_done && redefine->is_done(redefine);
	if (redefine->was_done)
		return 0;
	if (mirror->shape.devices_id != redefine->first_id && redefine->has_leg_number) {
		(void)redefine_plan_refuse(&redefine->plan,
					   "the mirror's disks have changed meanwhile, so that "
					   "number may mean another leg now: see "
					   "'clogctl status %s'",
					   mirror->log->title);
		return CTL_ATTENTION;
	}
	failed = redefine->make_plan(redefine);
	if (failed)
		return failed;
	if (mirror->has_labels && !redefine_label_keep_log(mirror, &redefine->plan))
		return CTL_ATTENTION;
	if (needs_new_number(redefine))
		redefine_plan_number(&redefine->plan, &mirror->set, redefine->devices_id);
	else
		redefine->was_done = redefine->plan.redefinition.shape.size_sectors ==
				     mirror->shape.size_sectors;
	if (redefine->was_done)
		return 0;
	return check_state(redefine) ? carry_out(attempt) : CTL_ATTENTION;
}

static int report_refusal(const struct attempt *attempt, int failed)
{
	const struct redefine *redefine = attempt->redefine;
	const char *title = redefine->mirror.log->title;
	const char *reason = redefine->plan.reason;

	if (attempt->is_uncertain)
		return command_fail_to(redefine->command,
				       "%s: %s. All nodes make the change or none does: repeat the "
				       "command, or see 'clogctl status'",
				       title, reason);
	if (*reason)
		(void)command_fail_to(redefine->command, "%s%s%s stays as it is: %s", title,
				      *redefine->subject ? ": " : "", redefine->subject, reason);
	return failed;
}

/* --- waiting --- */

static int say_waiting(const struct redefine *redefine, const struct log_status *log)
{
	char nodes[280] = "this node";

	if (log->changing.count)
		text_nodes(nodes, sizeof(nodes), &log->changing);
	return command_fail_to(
		redefine->command,
		"not done yet: the change of %s is decided, and %s must still change its table. "
		"'clogctl status' there shows what it waits for",
		log->title, nodes);
}

static int await_tables(const struct redefine *redefine)
{
	char *words[] = {(char *)(uintptr_t)redefine->log};
	struct status status;
	int failed;

	if (command_await_logs(redefine->command, words, 1, log_is_changing,
			       redefine->timeout_s * 1000ULL, &status))
		return command_fail_to(
			redefine->command,
			"not done yet: the change is decided, and clogd completes it");
	failed = log_is_changing(status.logs) ? say_waiting(redefine, status.logs) : 0;
	status_free(&status);
	return failed;
}

/* A node has changed over when it has resumed its mirror target. The devices above and below that follow a moment later. */
static int await_change(struct attempt *attempt)
{
	struct redefine *redefine = attempt->redefine;
	int failed;

	if (redefine->was_done && !redefine->mirror.log->changing.count)
		return 0;
	failed = await_tables(redefine);
	if (!failed && !redefine->was_done && (grows(redefine) || redefine->mirror.has_labels) &&
	    ask_all(attempt, REDEFINE_TASK_AWAIT))
		return command_fail_to(
			redefine->command,
			"not done yet: the change is decided, and clogd completes it; %s",
			redefine->plan.reason);
	return failed;
}

int redefine_run(struct redefine *redefine)
{
	struct attempt attempt;
	int attempts = 0;
	int failed;

	do {
		attempt = (struct attempt){.redefine = redefine,
					   .guard = {.command = redefine->command,
						     .is_forced = redefine->overwrite ==
								  OVERWRITE_ANYTHING,
						     .is_dry_run = redefine->is_dry_run},
					   .claims.command = redefine->command};
		*redefine->plan.reason = '\0';
		defined_mirror_free(&redefine->mirror);
		failed = defined_mirror_ask(redefine->command, redefine->log, SETTLE_MS,
					    &redefine->mirror);
		if (failed)
			return failed;
		failed = try_once(&attempt);
		claims_release(&attempt.claims);
		/* Two commands that have given way to each other must not meet again. */
		if (attempt.claims.is_overtaken)
			clock_pause_ms(attempt.claims.node % DISK_CLAIM_BLOCKS * 2 * POLL_MS);
	} while (failed && *redefine->plan.reason && !attempt.is_uncertain &&
		 ++attempts < ATTEMPTS && is_overtaken(&attempt));
	if (failed)
		failed = report_refusal(&attempt, failed);
	else if (!redefine->is_dry_run)
		failed = await_change(&attempt);
	else if (!redefine->was_done)
		redefine_describe(redefine);
	if (failed)
		defined_mirror_free(&redefine->mirror);
	return failed;
}

/* --- the plan in words --- */

struct words {
	char text[32];
};

static struct words name_place(const struct mirror_shape *shape, uint8_t place)
{
	struct words words = {"the log device"};

	if (place != LEGS_LOG_PLACE)
		(void)snprintf(words.text, sizeof(words.text), "leg %d%s", place + 1,
			       place < shape->count - shape->spares ? "" : ", a spare");
	return words;
}

static struct disk_text name_disk(const struct defined_mirror *mirror, uint8_t place)
{
	char path[DISK_NAME_SIZE];

	disk_name(&DISK_ROOTS, mirror->disks.numbers[place], path);
	return *path ? disk_name_text(path, "", "") : leg_name_text(mirror, place);
}

static bool is_log_area(const struct defined_mirror *mirror, uint8_t place)
{
	return place == LEGS_LOG_PLACE && label_is_id(mirror->disks.list.ids[place]);
}

void redefine_describe(const struct redefine *redefine)
{
	const struct defined_mirror *mirror = &redefine->mirror;
	const struct redefinition *redefinition = &redefine->plan.redefinition;
	const struct mirror_shape *shape = &redefinition->shape;
	char bytes[TEXT_NUMBER];

	printf("%s %s on all nodes:\n", mirror->log->title,
	       redefine->is_dry_run ? "would be changed" : "was changed");
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&mirror->shape) & (1U << place) &&
		    !is_log_area(mirror, place) &&
		    !memchr(redefinition->sources, place, DISK_PLACES))
			printf("  %s (%s) leaves the mirror\n", name_disk(mirror, place).text,
			       name_place(&mirror->shape, place).text);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint8_t source = redefinition->sources[place];

		if (redefine->plan.paths[place])
			printf("  %s becomes %s\n", redefine->plan.paths[place],
			       name_place(shape, place).text);
		else if (source != DISK_IS_NEW && strcmp(name_place(&mirror->shape, source).text,
							 name_place(shape, place).text) != 0)
			printf("  %s (%s) becomes %s\n", name_disk(mirror, source).text,
			       name_place(&mirror->shape, source).text,
			       name_place(shape, place).text);
	}
	if (redefinition_new_places(redefinition) & LEGS_LOG_BIT &&
	    !redefine->plan.paths[LEGS_LOG_PLACE])
		printf("  the log goes to all legs\n");
	if (redefine->plan.replaces && shape->count > mirror->shape.count)
		printf("  %s leaves the mirror when the new one is complete\n", redefine->subject);
	text_bytes(bytes, sizeof(bytes), redefine_plan_size(&redefine->plan) * SECTOR_BYTES);
	if (shape->size_sectors != mirror->shape.size_sectors)
		printf("  it grows to %s (%" PRIu64 " sectors)\n", bytes,
		       redefine_plan_size(&redefine->plan));
	if (shape->devices_id != redefinition->base_id && !mirror->has_labels)
		printf("  it gets the device-set number %" PRIu32 "\n", shape->devices_id);
}

/* 0: the disk is absent. */
static uint64_t find_room(const struct redefine *redefine, uint8_t place)
{
	const struct defined_mirror *mirror = &redefine->mirror;
	uint8_t source = redefine->plan.redefinition.sources[place];
	uint64_t offset = source < mirror->line.leg_count
				  ? strtoull(mirror->line.legs[source].offset, NULL, 10)
				  : 0;
	char number[DISK_NUMBER_SIZE];
	uint64_t sectors;

	if (source != DISK_IS_NEW && label_is_id(mirror->disks.list.ids[source]))
		return label_member_room(mirror->uuid, mirror->disks.list.ids[source], &sectors)
			       ? 0
			       : sectors;
	(void)disk_scan_resolve(source == DISK_IS_NEW ? redefine->plan.paths[place]
						      : mirror->disks.numbers[source],
				number);
	sectors = new_disk_sectors(&DISK_ROOTS, number);
	return sectors > offset ? sectors - offset : 0;
}

uint64_t redefine_largest_size(const struct redefine *redefine)
{
	const struct mirror_shape *present = &redefine->mirror.shape;
	const struct mirror_shape *shape = &redefine->plan.redefinition.shape;
	uint64_t smallest = 0;

	for (uint8_t place = 0; place < shape->count - shape->spares; place++) {
		uint64_t sectors = find_room(redefine, place);

		if (sectors && (!smallest || sectors < smallest))
			smallest = sectors;
	}
	if (present->sector_bytes)
		smallest -= smallest % (present->sector_bytes / SECTOR_BYTES);
	if (smallest < present->size_sectors)
		smallest = present->size_sectors;
	return smallest - redefine->plan.reserved_sectors;
}
