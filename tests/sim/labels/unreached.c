/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the real code calls only for things that are not simulated: destroyed mirrors, and the devices of single disks. */
#include <stdlib.h>

#include "daemons/shared/disks/disk_claim.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/start/labelled_node.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters) */

void labelled_forget(const char *uuid)
{
	abort();
}

int label_member_attach(const char *uuid, const char *id, const char *disk,
			char device[DISK_NUMBER_SIZE])
{
	abort();
}

int label_member_detach(const char *id)
{
	abort();
}

/* No command erases labels here. */
bool disk_claim_find_eraser(const char *number, struct disk_claim *claim)
{
	return false;
}

int disk_claim_void(const char *number, const struct disk_claim *claim)
{
	abort();
}

/* NOLINTEND(misc-unused-parameters) */
