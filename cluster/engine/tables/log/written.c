/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/log/written.h"

#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/locallog.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"

struct regionset *written_now(const struct locallog *log)
{
	struct regionset *written = regionset_new();

	marks_collect(log, written);
	recovery_collect_copying(log, written);
	return written;
}

struct regionset *written_before(const struct locallog *log)
{
	struct regionset *written = regionset_new();

	recovery_collect_copied(log, written);
	marks_collect_unconfirmed(log, written);
	return written;
}

struct regionset *written_ever(const struct locallog *log)
{
	struct regionset *written = regionset_new();

	marks_collect(log, written);
	recovery_collect_copying(log, written);
	recovery_collect_copied(log, written);
	marks_collect_unconfirmed(log, written);
	marks_collect_missed(log, written);
	return written;
}
