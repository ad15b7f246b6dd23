/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/leg_order.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogctl/legs/leg_loss.h"
#include "daemons/clogctl/legs/verify_legs.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/clock.h"

#define LOOK_MS  250
#define WAIT_MS  30000
#define HEARD_MS 3000 /* by then all daemons have the order */

#define TEXT_SIZE 512

/* --- before --- */

static int refuse_number(const struct leg_order *order)
{
	const struct log_status *log = order->log;
	char legs[TEXT_SIZE] = "";

	for (size_t i = 0; i < log->leg_count; i++)
		text_append(legs, sizeof(legs), "%s%zu (%s)", i ? ", " : "", i + 1,
			    log->legs[i].state);
	return command_fail_to(order->command, "%s has no leg %" PRIu32 "; its legs are %s",
			       log->title, order->number, legs);
}

static int send_order(struct leg_order *order)
{
	char line[CTL_LINE_SIZE];
	struct answer answer;
	int error;
	int failed = 0;
	char reason[VERIFY_LEGS_REASON_SIZE];

	if (order->spares_only_copy &&
	    verify_legs_is_needed(order->log, order->number - 1, reason, sizeof(reason)))
		return command_fail_to(order->command, "%s: leg %" PRIu32 " stays in use: %s",
				       order->log->title, order->number, reason);
	(void)snprintf(line, sizeof(line), "leg %s %" PRIu32 " %s", order->out ? "fail" : "return",
		       order->number, order->uuid);
	error = client_ask(line, &answer);
	if (error)
		return command_fail_ask(error);
	if (answer.status != CTL_FINE) {
		(void)command_fail_to(order->command, "%s: %s", order->log->title, answer.text);
		failed = (int)answer.status;
	}
	order->is_sent = !failed;
	free(answer.text);
	return failed;
}

/* --- after --- */

static bool is_out(const struct leg_order *order)
{
	return strcmp(order->leg->state, "not in use") == 0;
}

/* A leg that had failed is as it was until the order is heard. */
static bool is_done(const struct leg_order *order, unsigned int waited_ms)
{
	return order->log->changing.count == 0 && is_out(order) == order->out &&
	       (order->leg->taken_out == order->out || waited_ms >= HEARD_MS);
}

static bool is_last_complete(const struct leg_order *order)
{
	for (size_t i = 0; i < order->log->leg_count; i++)
		if (i != order->number - 1 && strcmp(order->log->legs[i].state, "in use") == 0)
			return false;
	return true;
}

/* By the time it was heard no other complete leg was left. While there is one, Corosync may only be late with the order. */
static bool was_overtaken(const struct leg_order *order, unsigned int waited_ms)
{
	return order->out && !order->leg->taken_out && !is_out(order) && waited_ms >= HEARD_MS &&
	       is_last_complete(order);
}

static int look_again(struct leg_order *order)
{
	char *words[] = {order->uuid};
	int failed;

	status_free(&order->status);
	failed = command_ask_logs(order->command, COMMAND_BRIEF, words, 1, &order->status);
	if (failed)
		return failed;
	order->log = &order->status.logs[0];
	if (order->number > order->log->leg_count) {
		status_free(&order->status);
		return command_fail_to(order->command, "the mirror has other legs now");
	}
	order->leg = &order->log->legs[order->number - 1];
	return 0;
}

static void say_done(const struct leg_order *order)
{
	const char *title = order->log->title;
	char bytes[TEXT_NUMBER];

	if (!order->done)
		return;
	text_bytes(bytes, sizeof(bytes), log_unsynced_bytes(order->log));
	if (order->out)
		fprintf(order->done, "leg %" PRIu32 " of %s is out of use on all nodes\n",
			order->number, title);
	else if (strcmp(order->leg->state, "spare") == 0)
		fprintf(order->done, "leg %" PRIu32 " of %s is a spare again\n", order->number,
			title);
	else if (strcmp(order->leg->state, "copying") != 0)
		fprintf(order->done, "leg %" PRIu32 " of %s is in use again, and complete\n",
			order->number, title);
	else if (log_unsynced_bytes(order->log) > 0)
		fprintf(order->done,
			"leg %" PRIu32 " of %s is in use again, and %s are being copied to it\n",
			order->number, title, bytes);
	else /* the copy has ended, but the nodes have yet to agree that the leg is complete */
		fprintf(order->done, "leg %" PRIu32 " of %s is in use again\n", order->number,
			title);
}

/* The order stands. */
static int say_waiting(const struct leg_order *order)
{
	const struct log_status *log = order->log;
	const struct id_list *failing = &order->leg->failing_on;
	char nodes[280] = "all nodes";

	if (log->hanging_count)
		return command_fail_to(order->command,
				       "not done yet: %s. 'clogctl status' shows when this is done",
				       log->reason);
	if (log->changing.count) {
		text_nodes(nodes, sizeof(nodes), &log->changing);
		return command_fail_to(order->command,
				       "not done yet: %s must still change the mirror's table. "
				       "'clogctl status' there shows what it waits for",
				       nodes);
	}
	if (order->out)
		return command_fail_to(order->command,
				       "not done yet: leg %" PRIu32
				       " is still in use. 'clogctl status' shows when it is not",
				       order->number);
	if (failing->count)
		text_nodes(nodes, sizeof(nodes), failing);
	return command_fail_to(
		order->command,
		"not done yet: leg %" PRIu32
		" does not work on %s. clogd uses it again when it does%s",
		order->number, nodes,
		disk_has_label(&order->leg->disk) ? ", and no loop device is attached to it" : "");
}

/* The daemon has found a signature since the order, and erases the disk only if the order is repeated. */
static int confirm_erasing(struct leg_order *order)
{
	if (!order->is_loss_allowed)
		leg_loss_add_formatted(order->guard, order->log, order->number);
	return guard_allows(order->guard) ? send_order(order) : CTL_ATTENTION;
}

static int send_guarded_order(struct leg_order *order)
{
	if (order->out || !order->guard)
		return send_order(order);
	if (!verify_legs_may_return(order->guard, order->log, order->number - 1) ||
	    !leg_loss_add(order->guard, order->log, order->number))
		return CTL_ATTENTION;
	order->is_loss_allowed = *order->guard->losses;
	return guard_allows(order->guard) ? send_order(order) : CTL_ATTENTION;
}

static int wait_until_done(struct leg_order *order)
{
	/* If the status has reported a signature, the order has answered that. */
	bool may_ask = !order->out && order->guard &&
		       !(order->number <= order->log->leg_count &&
			 order->log->legs[order->number - 1].is_formatted);

	for (unsigned int waited_ms = 0;; waited_ms += LOOK_MS) {
		int failed = look_again(order);

		if (failed)
			return failed;
		if (is_done(order, waited_ms)) {
			say_done(order);
			break;
		}
		if (may_ask && order->leg->is_formatted) {
			may_ask = false;
			waited_ms = 0;
			failed = confirm_erasing(order);
		} else if (was_overtaken(order, waited_ms)) {
			failed = command_fail_to(order->command,
						 "leg %" PRIu32
						 " stays in use: another one was taken "
						 "out at the same time, and it is the last",
						 order->number);
		} else if (waited_ms >= WAIT_MS) {
			failed = say_waiting(order);
		}
		if (failed) {
			status_free(&order->status);
			return failed;
		}
		clock_pause_ms(LOOK_MS);
	}
	status_free(&order->status);
	return CTL_FINE;
}

int leg_order_run(struct leg_order *order, const char *log)
{
	char *words[] = {order->uuid};
	int failed;

	order->is_sent = false;
	(void)snprintf(order->uuid, sizeof(order->uuid), "%s", log);
	failed = command_ask_logs(order->command, COMMAND_BRIEF, words, 1, &order->status);
	if (failed)
		return failed;
	order->log = &order->status.logs[0];
	(void)snprintf(order->uuid, sizeof(order->uuid), "%s", order->log->uuid);
	failed = order->log->leg_count && order->number > order->log->leg_count
			 ? refuse_number(order)
			 : send_guarded_order(order);
	if (failed) {
		status_free(&order->status);
		return failed;
	}
	return wait_until_done(order);
}
