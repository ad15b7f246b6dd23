/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts labelled mirrors on this node. */
#ifndef CLOGD_DAEMONS_LABELLED_UP_H
#define CLOGD_DAEMONS_LABELLED_UP_H

#include "daemons/shared/start/labelled_list.h"
#include "daemons/shared/start/labelled_node.h"

/* The options of a start that an administrator asks of all nodes. */
#define LABELLED_UP_BY_HAND \
	((struct label_options){.cleared = {LABELLED_BY_PACEMAKER, LABELLED_UNFINISHED}})

struct labelled_up {
	struct reporter reporter;
	struct labelled_node node;
	bool force, is_dry_run;
	bool is_boot;   /* a mirror that was stopped since the boot stays so */
	bool is_nosync; /* for the first start of a new mirror */
	struct label_options options;
};

/*
 * Starts the mirrors that these words name (labelled_list_find()), side by side, and waits a while for disks and nodes that
 * are late. `list` has been taken and judged, and is taken again as needed. Returns the exit status; failures have been reported.
 */
int labelled_up(const struct labelled_up *up, struct labelled_list *list, const char *const *words,
		size_t count);
/* One attempt for one mirror. Returns the exit status, or -EAGAIN where labelled_up() would wait. */
int labelled_up_once(const struct labelled_up *up, const struct labelled_list *list,
		     const char *word);

#endif
