/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has all nodes take a leg out of use, or back, and waits until they have. */
#ifndef CLOGD_CLOGCTL_LEG_ORDER_H
#define CLOGD_CLOGCTL_LEG_ORDER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "daemons/clogctl/cli/guard.h"

struct leg_order {
	/* What is wanted. */
	const struct command *command; /* by whose name failures are said */
	uint32_t number;               /* of the leg, the first being 1 */
	bool out;
	bool spares_only_copy; /* it is refused if verify_legs_is_needed() */
	struct guard *
		guard; /* decides about what a leg that returns would lose; NULL: it was taken out just before */
	FILE *done; /* where to say that it is done; NULL: nowhere */

	/* What became of it. */
	bool is_loss_allowed;
	bool is_sent; /* it stands, even if it takes longer than this waits */
	char uuid[CTL_LINE_SIZE - 32];
	struct status status; /* as the daemon gave it last */
	const struct log_status *log;
	const struct leg_status *leg;
};

/* `log` is what people call it. Returns the exit status; a failure has been said. */
int leg_order_run(struct leg_order *order, const char *log);

#endif
