/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/trouble.h"

#include <inttypes.h>
#include <string.h>

#include "common/kernel_release.h"
#include "common/text_append.h"
#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/dm/mirror_line.h"

#define CHANGING_LONG_S 5 /* mirrors change to other legs within a second or two */
#define WAIT_LONG_S     30 /* snapshots suspend a device, and daemons join the cluster, in less time */

static bool is_in_state(const struct log_status *log, const char *state)
{
	return strcmp(log->state, state) == 0;
}

/* A device that is in use, or about to be, while writes to it wait. */
static bool is_stuck(const struct log_status *log)
{
	return log->writes_wait && (is_in_state(log, "active") || is_in_state(log, "suspended"));
}

static void say_reason(const struct log_status *log, struct trouble *trouble)
{
	if (is_stuck(log)) {
		text_append(trouble->text, sizeof(trouble->text), "%s", log->reason);
		return;
	}
	text_append(trouble->text, sizeof(trouble->text), "%s%s%s", log->state,
		    *log->reason ? ": " : "", log->reason);
}

static void say_fencing(const struct log_status *log, struct trouble *trouble)
{
	char nodes[280];

	text_nodes(nodes, sizeof(nodes), &log->lost);
	text_append(trouble->text, sizeof(trouble->text),
		    "dead %s not confirmed as fenced, resync waits; if fencing failed, power the "
		    "node off and run 'clogctl fenced %" PRIu64 "'",
		    nodes, log->lost.ids[0]);
}

static void say_unsynced(const struct log_status *log, struct trouble *trouble)
{
	char bytes[TEXT_NUMBER];

	text_bytes(bytes, sizeof(bytes), log_unsynced_bytes(log));
	text_append(trouble->text, sizeof(trouble->text),
		    "%" PRIu64 " of %" PRIu64 " regions out of sync (%s), %s",
		    log->regions - log->in_sync, log->regions, bytes,
		    log->recovering.count ? "resync in progress" : "no resync in progress");
}

/* For a second after a restart, as a rule; for long only where no clogd runs. */
static void say_unheard(const struct log_status *log, struct trouble *trouble)
{
	char nodes[280] = "";

	text_nodes(nodes, sizeof(nodes), &log->unheard);
	text_append(trouble->text, sizeof(trouble->text),
		    "%s may be writing regions that no daemon knows of, resync waits; start clogd "
		    "there, or power the node off and run 'clogctl fenced %" PRIu64
		    "'. If clogd runs there, its log says why it cannot suspend the mirror",
		    nodes, log->unheard.ids[0]);
}

/* If the list of legs shows nothing, the daemon's reason tells, unless that is about another trouble. */
static void say_legs(const struct log_status *log, struct trouble *trouble)
{
	if (!legs_text(log, trouble->text, sizeof(trouble->text)) && !is_stuck(log) &&
	    !log->log_in_memory)
		say_reason(log, trouble);
}

static void say_failing_legs(const struct log_status *log, struct trouble *trouble)
{
	(void)legs_text_failing(log, trouble->text, sizeof(trouble->text));
}

static void say_log_device(const struct log_status *log, struct trouble *trouble)
{
	char nodes[280];
	char duration[TEXT_NUMBER];

	if (log->log_on_legs) {
		text_append(
			trouble->text, sizeof(trouble->text),
			"the log could not be kept on the legs: the daemons keep it in memory%s",
			log->left_alone ? "; " LEGS_TEXT_LEFT_ALONE
					: " until a labelled leg takes it, and all is in sync");
		return;
	}
	text_nodes(nodes, sizeof(nodes), &log->log_failing_on);
	text_duration(duration, sizeof(duration), log->log_in_memory_s);
	text_append(trouble->text, sizeof(trouble->text), "the log device failed");
	if (log->log_in_memory_s)
		text_append(trouble->text, sizeof(trouble->text), " %s ago", duration);
	if (log->log_failing_on.count)
		text_append(trouble->text, sizeof(trouble->text), ", and still fails on %s", nodes);
	text_append(trouble->text, sizeof(trouble->text), ": the daemons keep the log in memory%s",
		    log->left_alone ? "; " LEGS_TEXT_LEFT_ALONE
				    : ", and use the device again when it works");
}

/* Within a second, as a rule; for long where a node cannot change its table. */
static void say_changing(const struct log_status *log, struct trouble *trouble)
{
	char nodes[280] = "";
	char duration[TEXT_NUMBER];

	text_nodes(nodes, sizeof(nodes), &log->changing);
	text_duration(duration, sizeof(duration), log->changing_s);
	if (log->changing_s < CHANGING_LONG_S)
		text_append(trouble->text, sizeof(trouble->text),
			    "the mirror changes to other legs, and writes wait for %s", nodes);
	else
		text_append(trouble->text, sizeof(trouble->text),
			    "the mirror changes to other legs, and writes have waited for %s for "
			    "%s",
			    nodes, duration);
	if (log_hangs_on_any(log, &log->changing))
		text_append(trouble->text, sizeof(trouble->text),
			    "; I/O to a disk hangs there, and has to end first");
	else if (*log->change_waits_for)
		text_append(trouble->text, sizeof(trouble->text), "; this node waits for %s",
			    log->change_waits_for);
	else
		text_append(trouble->text, sizeof(trouble->text),
			    "; clogd must run there, and reach a complete leg");
}

/* No other node waits for this one, as when it starts the mirror. */
static void say_changing_here(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text), "the change of legs waits for %s",
		    log->change_waits_for);
}

static void say_sizes(const struct log_status *log, struct trouble *trouble)
{
	(void)log;
	text_append(trouble->text, sizeof(trouble->text),
		    "the mirror has different sizes on its nodes: reload it where it is smaller, "
		    "before you use the new space");
}

static void say_difference(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "the legs differ in %" PRIu64
		    " region%s, as 'clogctl verify' found on node %" PRIu64,
		    log->verified.differing, log->verified.differing == 1 ? "" : "s",
		    log->verified.node);
	if (log_legs_in_use(log) > 2)
		text_append(trouble->text, sizeof(trouble->text),
			    "; 'clogctl verify --copy %s' keeps what most legs have", log->title);
	else
		text_append(
			trouble->text, sizeof(trouble->text),
			"; find the right leg, and name it in 'clogctl verify --copy-from LEG %s'",
			log->title);
	if (log_lacks_leg(log) && log_legs_in_use(log) > 1)
		text_append(trouble->text, sizeof(trouble->text),
			    ". Until then no other leg or spare is taken into use");
}

static void say_replaced(const struct log_status *log, struct trouble *trouble)
{
	for (size_t i = 0; i < log->leg_count; i++)
		if (log->legs[i].is_replaced)
			text_append(
				trouble->text, sizeof(trouble->text),
				"%sleg %zu has been replaced, but stays until all other legs are "
				"complete, so that no copy of the data is given up",
				*trouble->text ? "; " : "", i + 1);
}

static void say_unreadable(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "a leg has bad sectors in %" PRIu64 " region%s, as 'clogctl verify' found; "
		    "'clogctl verify --copy %s' rewrites them from another leg",
		    log->verified.unreadable, log->verified.unreadable == 1 ? "" : "s", log->title);
}

static void say_lost_sectors(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "the resync cannot end, because no complete leg can read sector %" PRIu64
		    "; restore the data there, or give it up with 'dd if=/dev/zero "
		    "of=/dev/mapper/%s bs=%" PRIu64 " seek=%" PRIu64
		    " count=1 oflag=direct,seek_bytes'",
		    log->lost_sector, log->name, log->lost_sector_count * SECTOR_BYTES,
		    log->lost_sector * SECTOR_BYTES);
}

static void say_swap(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "the swap space %s is on this mirror, so this node may hang when a leg fails; "
		    "run 'swapoff %s', and swap to a local disk",
		    log->hazards.swap, log->hazards.swap);
}

static void say_state_directory(const struct log_status *log, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "clogd's directory %s is on this mirror, so writes may hang when a leg fails; "
		    "move it to a local disk",
		    log->hazards.state_directory);
}

static void say_bypass(const struct log_status *log, struct trouble *trouble)
{
	text_append(
		trouble->text, sizeof(trouble->text),
		"the volume %s is directly on a leg, so its writes bypass the mirror; deactivate "
		"it, reject that disk in LVM's global_filter, and name that leg in "
		"'clogctl verify --copy-from LEG %s'",
		log->hazards.bypass, log->title);
}

static void say_no_flush(const struct log_status *log, struct trouble *trouble)
{
	text_append(
		trouble->text, sizeof(trouble->text),
		"a leg has a write cache, but %s passes no flushes on to it, so a power failure "
		"may lose completed writes; on this node, run 'lvchange --refresh' if that is a "
		"logical volume, or else stop and start that device",
		log->hazards.no_flush_above);
}

static void say_suspended(const struct log_status *log, struct trouble *trouble)
{
	char duration[TEXT_NUMBER];

	text_duration(duration, sizeof(duration), log->suspended_s);
	text_append(trouble->text, sizeof(trouble->text), "I/O has waited for %s: %s", duration,
		    log->reason);
}

size_t log_troubles(const struct log_status *log, struct trouble *troubles)
{
	const struct {
		bool is_so;
		enum severity severity;
		void (*say)(const struct log_status *log, struct trouble *trouble);
		bool in_table;
	} kinds[TROUBLES_MAX] = {
		/* Another table of this node may be refused while the log itself goes on. */
		{is_in_state(log, "frozen") || is_in_state(log, "failed") ||
			 is_in_state(log, "refused") || log->device_is_dead ||
			 (is_in_state(log, "active") && *log->reason && !log->degraded) ||
			 is_stuck(log),
		 SEVERITY_CRITICAL, say_reason, false},
		{log->suspended_s >= WAIT_LONG_S && !is_stuck(log), SEVERITY_CRITICAL,
		 say_suspended, false},
		{log->lost_sector_count > 0, SEVERITY_CRITICAL, say_lost_sectors, false},
		/* It works, and the next failure may be one too many. */
		{(is_in_state(log, "active") && log->degraded) || log_lacks_leg(log),
		 SEVERITY_WARNING, say_legs, false},
		{is_in_state(log, "active") || is_stuck(log), SEVERITY_WARNING, say_failing_legs,
		 false},
		{true, SEVERITY_WARNING, say_replaced, false},
		{is_in_state(log, "active") && log->log_in_memory, SEVERITY_WARNING, say_log_device,
		 false},
		{log->changing.count > 0,
		 log->changing_s < CHANGING_LONG_S ? SEVERITY_WARNING : SEVERITY_CRITICAL,
		 say_changing, false},
		{!log->changing.count && *log->change_waits_for, SEVERITY_WARNING,
		 say_changing_here, false},
		{*log->hazards.no_flush_above, SEVERITY_WARNING, say_no_flush, false},
		{*log->hazards.swap, SEVERITY_WARNING, say_swap, false},
		{*log->hazards.state_directory, SEVERITY_WARNING, say_state_directory, false},
		{log->sizes_differ, SEVERITY_WARNING, say_sizes, false},
		{*log->hazards.bypass, SEVERITY_CRITICAL, say_bypass, false},
		/* To a node that is cut off all others look dead. */
		{log->waits_for_fencing && !is_in_state(log, "frozen"), SEVERITY_CRITICAL,
		 say_fencing, false},
		{is_in_state(log, "joining"), SEVERITY_WARNING, say_reason, true},
		{log->unheard.count > 0 && log->in_sync < log->regions, SEVERITY_WARNING,
		 say_unheard, false},
		{log->in_sync < log->regions && !log_lacks_leg(log), SEVERITY_WARNING, say_unsynced,
		 true},
		{log->verified.differing > 0, SEVERITY_WARNING, say_difference, false},
		{log->verified.unreadable > 0, SEVERITY_WARNING, say_unreadable, false},
	};
	size_t count = 0;

	for (enum severity severity = SEVERITY_CRITICAL; severity > SEVERITY_FINE; severity--)
		for (size_t i = 0; i < TROUBLES_MAX; i++) {
			if (!kinds[i].is_so || kinds[i].severity != severity)
				continue;
			troubles[count] = (struct trouble){.severity = severity,
							   .in_table = kinds[i].in_table};
			kinds[i].say(log, &troubles[count]);
			count += *troubles[count].text != '\0';
		}
	return count;
}

enum severity log_severity(const struct log_status *log)
{
	struct trouble troubles[TROUBLES_MAX];

	return log_troubles(log, troubles) ? troubles[0].severity : SEVERITY_FINE;
}

static void say_split_brain(const struct node_status *node, struct trouble *trouble)
{
	char other_half[280] = "";

	text_nodes(other_half, sizeof(other_half), &node->other_half);
	text_append(trouble->text, sizeof(trouble->text),
		    "%s may be quorate too, writes wait for fencing; if it failed, power the node "
		    "off and run 'clogctl fenced %" PRIu64 "'",
		    other_half, node->other_half.ids[0]);
}

static void say_no_quorum(const struct node_status *node, struct trouble *trouble)
{
	char members[280];

	text_nodes(members, sizeof(members), &node->members);
	if (node->members.count)
		text_append(trouble->text, sizeof(trouble->text), "no quorum: only %s seen",
			    members);
	else
		text_append(trouble->text, sizeof(trouble->text), "Corosync does not answer");
}

static void say_not_joined(const struct node_status *node, struct trouble *trouble)
{
	(void)node;
	text_append(trouble->text, sizeof(trouble->text),
		    "clogd has not joined the cluster, so no mirror can start: see its log");
}

static void say_unfenced(const struct node_status *node, struct trouble *trouble)
{
	char nodes[280] = "";

	text_nodes(nodes, sizeof(nodes), &node->unfenced);
	text_append(trouble->text, sizeof(trouble->text),
		    "failed %s not confirmed as fenced: if a disk fails now, its mirror waits; "
		    "if fencing failed, power the node off and run 'clogctl fenced %" PRIu64 "'",
		    nodes, node->unfenced.ids[0]);
}

static void say_too_old(const struct node_status *node, struct trouble *trouble)
{
	char nodes[280] = "";

	text_nodes(nodes, sizeof(nodes), &node->too_old);
	text_append(
		trouble->text, sizeof(trouble->text),
		"clogd on %s is older than 1.0, and is refused: stop clogd there, and upgrade it",
		nodes);
}

static void say_kernel(const struct node_status *node, struct trouble *trouble)
{
	text_append(trouble->text, sizeof(trouble->text),
		    "the kernel %s can crash when a program such as QEMU uses a mirror with direct "
		    "I/O from a misaligned buffer; boot " KERNEL_RELEASE_REMEDY,
		    node->kernel);
}

static bool has_only_own_targets(const struct status *status)
{
	for (size_t i = 0; i < status->log_count; i++)
		if (strcmp(status->logs[i].kernel_log, MIRROR_LOG_OF_TARGET) != 0)
			return false;
	return status->log_count > 0;
}

size_t node_troubles(const struct status *status, struct trouble *troubles)
{
	const struct node_status *node = &status->node;
	/* Some things do no harm until there is a mirror. */
	enum severity for_mirrors =
		status->log_count || node->missing_count ? SEVERITY_WARNING : SEVERITY_FINE;
	const struct {
		bool is_so;
		enum severity severity;
		void (*say)(const struct node_status *node, struct trouble *trouble);
		bool in_table;
	} kinds[] = {
		{!node->quorate && node->other_half.count, SEVERITY_CRITICAL, say_split_brain,
		 false},
		{!node->quorate && !node->other_half.count, SEVERITY_CRITICAL, say_no_quorum, true},
		{node->quorate && !node->joined && node->uptime_seconds >= WAIT_LONG_S,
		 SEVERITY_WARNING, say_not_joined, false},
		{node->quorate && node->unfenced.count, for_mirrors, say_unfenced, false},
		{node->too_old.count, SEVERITY_WARNING, say_too_old, false},
		{node->kernel_may_crash && !has_only_own_targets(status), for_mirrors, say_kernel,
		 false},
	};
	size_t count = 0;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (!kinds[i].is_so)
			continue;
		troubles[count] = (struct trouble){.severity = kinds[i].severity,
						   .in_table = kinds[i].in_table};
		kinds[i].say(node, &troubles[count++]);
	}
	return count;
}

enum severity node_severity(const struct status *status)
{
	struct trouble troubles[TROUBLES_MAX];

	return node_troubles(status, troubles) ? troubles[0].severity : SEVERITY_FINE;
}

void missing_trouble(const struct missing_mirror *mirror, struct trouble *trouble)
{
	*trouble = (struct trouble){.severity = SEVERITY_CRITICAL};
	text_append(trouble->text, sizeof(trouble->text),
		    "should run on this node, but does not: %s. Run 'clogctl up %s', or 'clogctl "
		    "down --local %s' if it is not needed here",
		    mirror->reason, mirror->name, mirror->name);
}

enum severity status_severity(const struct status *status)
{
	enum severity worst =
		status->node.missing_count ? SEVERITY_CRITICAL : node_severity(status);

	for (size_t i = 0; i < status->log_count; i++) {
		enum severity severity = log_severity(&status->logs[i]);

		if (severity > worst)
			worst = severity;
	}
	return worst;
}
