/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/start/start_verdict.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster/state/label/label.h"
#include "common/planted.h"
#include "common/text_append.h"

/* --- the disks of a labelled mirror --- */

static enum start_rule judge_labels_read(const struct start_question *question)
{
	if (!question->seen.has_record && question->seen.has_damaged_label)
		return START_RULE_LABELS_DAMAGED;
	if (!question->seen.has_record)
		return question->seen.may_be_late ? START_RULE_DISK_IS_LATE
						  : START_RULE_LABELS_UNREADABLE;
	if (!question->seen.is_own && !question->mirror.is_in_use && !question->is_forced)
		return START_RULE_NOT_OURS;
	/* Paths appear before their multipath device. */
	if (question->seen.twins == TWINS_PATHS && question->seen.may_be_late)
		return START_RULE_DISK_IS_LATE;
	if (question->seen.twins)
		return START_RULE_TWINS;
	return question->seen.diverged ? START_RULE_DIVERGED : START_RULE_NONE;
}

static enum start_rule judge_disks_seen(const struct start_question *question)
{
	uint16_t lacking = question->absent & question->mirror.places_in_use;

	if (question->seen.is_undecided && !question->is_forced)
		return START_RULE_SIGNATURES_DIFFER;
	if (!lacking)
		return START_RULE_NONE;
	/* A spoilt disk does not get better by itself, but a node that uses the mirror may be labelling it again just now. */
	if (((lacking & ~question->seen.spoilt) || question->mirror.is_in_use) &&
	    question->seen.may_be_late)
		return START_RULE_DISK_IS_LATE;
	/* This node would take another disk for that leg than the others. */
	if ((lacking & question->seen.present) && question->mirror.is_in_use)
		return START_RULE_OTHERS_USE_LEG;
	return question->seen.complete & ~lacking ? START_RULE_DROP_ABSENT
						  : START_RULE_NO_COMPLETE_LEG;
}

/* --- witnesses --- */

static bool do_labels_prove(const struct start_question *question)
{
	return question->mirror.labels == LABELS_PROVE && question->mirror.are_labels_recent;
}

/* Other nodes may have changed the legs even if this one leaves them alone. A node that has lost its files would not know. */
static bool may_have_other_legs(const struct start_question *question)
{
	return question->mirror.is_watched ||
	       (question->table->devices_id &&
		(!question->cluster.is_witness || question->mirror.has_history));
}

/* A table with `sync` declares its first leg to be the newest. One of a mirror in use gets the legs that are in use. */
static bool needs_witnesses(const struct start_question *question)
{
	return question->table->sync != LOG_SYNC_FORCE && may_have_other_legs(question) &&
	       !question->mirror.is_in_use && !question->mirror.is_used_here &&
	       !do_labels_prove(question);
}

/* Labels that prove everything else cannot tell that all of them were rolled back. */
static bool are_witnesses_unheard(const struct start_question *question)
{
	return question->cluster.witnesses == WITNESS_UNHEARD &&
	       (needs_witnesses(question) ||
		(question->stage == START_ASKED && question->mirror.labels != LABELS_UNREAD &&
		 !question->mirror.is_in_use));
}

/* Without labels, nothing on the disks shows that other nodes have given up a leg together with the log device. */
static bool lacks_witnesses(const struct start_question *question)
{
	return needs_witnesses(question) && (question->cluster.witnesses == WITNESS_LACKING ||
					     (question->table->kind != MIRROR_LABELLED &&
					      question->mirror.may_have_run_elsewhere));
}

/*
 * In a new cluster nobody is a witness, and there is nothing to remember. Nodes that owe their quorum to a quorum device or to
 * two_node cannot tell that from having been reinstalled. Nor can a minority of the daemons, unless a blank log device shows it.
 */
static bool seems_new_cluster(const struct start_question *question)
{
	return question->table->type == LOG_TYPE_DISK && question->cluster.are_most_nodes_up &&
	       !question->cluster.has_witness && !question->cluster.knows_any_mirror &&
	       !question->mirror.disks->generation && !question->mirror.has_history;
}

/*
 * Two quorums need not share a node if there are two nodes, or a quorum device. Only the log device then tells of changes that the
 * nodes here have missed.
 */
static bool needs_log(const struct start_question *question)
{
	if (question->mirror.is_in_use || do_labels_prove(question))
		return false;
	return question->cluster.witnesses != WITNESS_PROVEN ||
	       (question->mirror.labels != LABELS_UNREAD &&
		!question->mirror.have_most_nodes_used_it);
}

bool start_needs_no_log(const struct start_question *question)
{
	return question->mirror.disks->shape.devices_id && !needs_log(question);
}

/* --- before there is a table --- */

static bool uses_unlabelled_leg(const struct start_question *question)
{
	return question->mirror.places_in_use & ~LEGS_LOG_BIT &
	       ~label_labelled_legs(question->mirror.disks);
}

static enum start_rule judge_labels(const struct start_question *question)
{
	if (question->mirror.labels == LABELS_UNREAD || question->is_forced ||
	    question->mirror.is_used_here)
		return START_RULE_NONE;
	/* A log that is on a leg is as old as that leg. */
	if (needs_log(question) && question->mirror.labels == LABELS_DISAGREE)
		return START_RULE_LABELS_DISAGREE;
	if (needs_log(question))
		return uses_unlabelled_leg(question) ? START_RULE_LEG_UNLABELLED
						     : START_RULE_LABEL_MISSING;
	if (question->mirror.may_lack_generations && !question->mirror.has_user &&
	    !question->mirror.is_in_use)
		return START_RULE_GENERATIONS_LOST;
	return START_RULE_NONE;
}

static enum start_rule judge_absent_disks(const struct start_question *question)
{
	uint16_t in_use = question->mirror.places_in_use;

	if (!(question->absent & in_use))
		return START_RULE_NONE;
	if (!question->cluster.can_drop_disks)
		return START_RULE_CANNOT_DROP;
	if (!question->is_forced && !(in_use & ~question->absent & LEGS_LOG_BIT) &&
	    needs_log(question))
		return START_RULE_LOG_MISSING;
	return START_RULE_DROP_ABSENT;
}

/* --- the table --- */

/* With two nodes or a quorum device, the missing nodes may have given the mirror other disks, and changed its legs since. */
static bool may_be_later(const struct start_question *question, uint32_t devices_id)
{
	const struct disk_set *disks = question->mirror.disks;

	return disks->shape.devices_id && devices_id && !disk_set_knows_number(disks, devices_id) &&
	       question->cluster.witnesses != WITNESS_PROVEN;
}

bool start_log_is_later(const struct start_question *question)
{
	uint32_t known_id = question->mirror.disks->shape.devices_id;

	/* The record may be from that very log device, and then leads from this table to the later number. */
	return may_be_later(question, question->id_on_log) && !question->mirror.is_in_use &&
	       (question->table->devices_id == known_id || question->configured_id == known_id);
}

/* When a node fails to follow a replacement, the others go back to the table that they had. */
static bool has_former_number(const struct start_question *question)
{
	const struct logargs *table = question->table;

	return table->devices_id && disk_set_is_former(question->mirror.disks, table->devices_id) &&
	       table->sync != LOG_SYNC_FORCE && !question->others_have_its_number &&
	       !PLANTED(ANY_NUMBER);
}

static enum start_rule judge_table(const struct start_question *question)
{
	const struct logargs *table = question->table;

	if (has_former_number(question))
		return START_RULE_FORMER_NUMBER;
	if (question->others_have_another_size && !PLANTED(ANY_SIZE))
		return START_RULE_OTHER_SIZE;
	/* A log device may still confirm the table's number. */
	if ((table->type == LOG_TYPE_DISK && question->stage != START_LOG_READ) ||
	    !needs_witnesses(question) || question->is_forced)
		return START_RULE_NONE;
	if (question->id_on_log != table->devices_id && question->is_administrators &&
	    may_be_later(question, table->devices_id))
		return START_RULE_UNKNOWN_NUMBER;
	return start_log_is_later(question) ? START_RULE_LOG_IS_LATER : START_RULE_NONE;
}

enum start_rule start_decide(const struct start_question *question)
{
	bool is_asked = question->stage == START_ASKED;
	enum start_rule rule;

	if (question->stage == START_LABELS_READ)
		return judge_labels_read(question);
	if (question->stage == START_DISKS_SEEN)
		return judge_disks_seen(question);
	if (is_asked && question->cluster.is_frozen)
		return START_RULE_FROZEN;
	if (question->cluster.lacks_backup_block && !question->mirror.is_used_here)
		return START_RULE_TOO_MANY_NODES;
	if (question->mirror.are_legs_unheard)
		return START_RULE_LEGS_UNHEARD;
	if (are_witnesses_unheard(question))
		return START_RULE_WITNESSES_UNHEARD;
	if (!is_asked && question->first_leg_lacks_data)
		return START_RULE_STALE_FIRST_LEG;
	/* Also in what seems a new cluster: the table is not known yet, and may have no log device to show that. */
	if (is_asked && question->is_forced && lacks_witnesses(question))
		return START_RULE_OVERRULE;
	if (lacks_witnesses(question) && !seems_new_cluster(question))
		return question->mirror.may_have_run_elsewhere ? START_RULE_RAN_ELSEWHERE
							       : START_RULE_NO_WITNESSES;
	/* After the refusal: if that table is suspended, it stays until somebody has forced the next one. */
	if (question->mirror.awaits_former_table)
		return START_RULE_LEGS_UNHEARD;
	if (!is_asked)
		return judge_table(question);
	rule = judge_labels(question);
	return rule ? rule : judge_absent_disks(question);
}

/* --- in words --- */

#define NODES_TEXT_SIZE 128 /* leaves room for the advice */
#define UNHEARD         "clogd has not heard from the other nodes yet which legs have all data"

static const struct {
	const char *name;
	enum start_verdict verdict;
	bool asks_for_nodes; /* the text is the cause of a doubt that missing nodes can end */
	const char *text;
} rules[START_RULES] = {
	[START_RULE_NONE] = {"none", START_READY, false, ""},
	[START_RULE_DISK_IS_LATE] = {"disk-is-late", START_WAITS, false, ""},
	[START_RULE_LABELS_DAMAGED] = {"labels-damaged", START_REFUSED, false, ""},
	[START_RULE_LABELS_UNREADABLE] = {"labels-unreadable", START_REFUSED, false, ""},
	[START_RULE_NOT_OURS] = {"not-ours", START_REFUSED, false, ""},
	[START_RULE_TWINS] = {"twins", START_REFUSED, false, ""},
	[START_RULE_DIVERGED] = {"diverged", START_REFUSED, false, ""},
	[START_RULE_SIGNATURES_DIFFER] = {"signatures-differ", START_REFUSED, false, ""},
	[START_RULE_OTHERS_USE_LEG] = {"others-use-leg", START_REFUSED, false, ""},
	[START_RULE_FROZEN] = {"frozen", START_WAITS, false,
			       "clogd has no quorum, or has not joined the cluster yet"},
	/* It is no refusal, which --force would try to overcome. */
	[START_RULE_TOO_MANY_NODES] =
		{"too-many-nodes", START_WAITS, false,
		 "only the 32 nodes with the lowest IDs in corosync.conf can use mirrors safely: "
		 "do not run clogd on this node, or remove other nodes"},
	[START_RULE_LEGS_UNHEARD] = {"legs-unheard", START_WAITS, false, UNHEARD},
	[START_RULE_WITNESSES_UNHEARD] = {"witnesses-unheard", START_WAITS, false, UNHEARD},
	[START_RULE_STALE_FIRST_LEG] = {"stale-first-leg", START_REFUSED, false,
					"its first leg failed and lacks data: name a complete one "
					"first, as clogctl table does"},
	[START_RULE_OVERRULE] = {"overrule", START_WAITS, false,
				 "the other nodes have not answered yet"},
	[START_RULE_RAN_ELSEWHERE] = {"ran-elsewhere", START_REFUSED, true,
				      "other nodes may have used it alone, and it has no labels"},
	[START_RULE_NO_WITNESSES] = {"no-witnesses", START_REFUSED, true,
				     "a node is new or has lost its files in /var/lib/clogd"},
	[START_RULE_LABELS_DISAGREE] = {"labels-disagree", START_REFUSED, true,
					"its labels differ from the state in /var/lib/clogd"},
	[START_RULE_LABEL_MISSING] = {"label-missing", START_REFUSED, true,
				      "a leg is missing that may have a newer label"},
	[START_RULE_LEG_UNLABELLED] = {"leg-unlabelled", START_REFUSED, true,
				       "a leg has no label to show whether it was used alone"},
	[START_RULE_GENERATIONS_LOST] =
		{"generations-lost", START_REFUSED, false,
		 "clogd could not save its state in /var/lib/clogd, or read it back, so it cannot "
		 "tell whether the legs were restored from a snapshot"},
	[START_RULE_CANNOT_DROP] = {"cannot-drop", START_REFUSED, false,
				    "a disk in use is missing, and cannot be taken out of use "
				    "while a node has 'replace-legs = off'"},
	[START_RULE_LOG_MISSING] = {"log-missing", START_REFUSED, true,
				    "a disk in use is missing, and no log device can be read"},
	[START_RULE_DROP_ABSENT] = {"drop-absent", START_WAITS, false,
				    "the other nodes have not taken the missing disk out of use "
				    "yet: see 'clogctl status' there"},
	[START_RULE_NO_COMPLETE_LEG] =
		{"no-complete-leg", START_REFUSED, false,
		 "no leg that has all data is present on this node: connect one, or, if it is lost "
		 "for good, start from an outdated leg as the manual describes"},
	[START_RULE_FORMER_NUMBER] =
		{"former-number", START_REFUSED, false,
		 "its device-set number is outdated, because a disk was replaced: "},
	[START_RULE_OTHER_SIZE] = {"other-size", START_REFUSED, false, ""},
	[START_RULE_UNKNOWN_NUMBER] = {"unknown-number", START_REFUSED, true,
				       "the nodes here do not know this device-set number"},
	[START_RULE_LOG_IS_LATER] = {"log-is-later", START_REFUSED, false,
				     "its log device shows that a disk was replaced while this "
				     "node was away: start clogd on the other nodes, or "},
};

enum start_verdict start_verdict_of(enum start_rule rule)
{
	return rules[rule].verdict;
}

const char *start_rule_name(enum start_rule rule)
{
	return rules[rule].name;
}

static void ask_for_nodes(enum start_rule rule, const struct start_question *question, char *text,
			  size_t size)
{
	bool is_labelled = rule == START_RULE_LOG_MISSING
				   ? question->mirror.labels != LABELS_UNREAD
				   : question->table->kind == MIRROR_LABELLED;
	const struct nodelist *missing = &question->cluster.missing;
	/* All nodes are here, and no disk could tell more. */
	bool is_unknowable = rule == START_RULE_NO_WITNESSES && !missing->count &&
			     (!is_labelled || !label_is_on_disks(question->mirror.disks));
	char nodes[NODES_TEXT_SIZE] = "";

	for (uint32_t i = 0; i < missing->count; i++)
		text_append(nodes, sizeof(nodes), "%s %" PRIu32, i ? "," : "", missing->nodes[i]);
	if (missing->count)
		text_append(
			text, size,
			", so only node%s%s can tell which leg is the newest: start clogd there",
			missing->count > 1 ? "s" : "", nodes);
	else if (rule == START_RULE_LEG_UNLABELLED)
		text_append(text, size,
			    ", and too few nodes remember which leg is the newest: start clogd on "
			    "any other node that has used the mirror");
	else if (is_unknowable)
		text_append(
			text, size,
			", and too few nodes remember which leg is the newest: make sure that it "
			"has not used the mirror alone without a leg");
	else
		text_append(text, size,
			    ", and too few nodes remember which leg is the newest: connect any "
			    "missing disk");
	text_append(text, size, "%s", is_unknowable ? ". Then" : ". If that is impossible,");
	text_append(text, size,
		    " 'clogctl %s --force%s%s' goes on, and may lose "
		    "recent writes",
		    is_labelled ? "up" : "table", is_labelled ? " " : "",
		    is_labelled ? question->uuid : "");
}

void start_explain(enum start_rule rule, const struct start_question *question, char *text,
		   size_t size)
{
	const struct mirror_shape *shape = &question->mirror.disks->shape;

	(void)snprintf(text, size, "%s", rules[rule].text);
	if (rules[rule].asks_for_nodes)
		ask_for_nodes(rule, question, text, size);
	if (rules[rule].verdict == START_WAITS && question->stage != START_ASKED &&
	    rule != START_RULE_TOO_MANY_NODES)
		text_append(text, size, ": try again when it runs on most of them");
	if (rule == START_RULE_FORMER_NUMBER || rule == START_RULE_LOG_IS_LATER)
		text_append(text, size, "use '--devices-id %" PRIu32 "' and the present disks",
			    rule == START_RULE_LOG_IS_LATER ? question->id_on_log
							    : shape->devices_id);
	if (rule == START_RULE_OTHER_SIZE)
		text_append(text, size,
			    "it has %" PRIu64
			    " sectors, and the other nodes use the mirror with %" PRIu64
			    ": start it with that size, then resize it on all nodes",
			    question->table->length_sectors, shape->size_sectors);
}
