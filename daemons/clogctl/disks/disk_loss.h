/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What would be lost if a whole disk were overwritten, for the guard (cli/guard.h). */
#ifndef CLOGD_CLOGCTL_DISK_LOSS_H
#define CLOGD_CLOGCTL_DISK_LOSS_H

#include "daemons/clogctl/cli/guard.h"
#include "daemons/shared/labels/label_disk.h"

struct disk_contents {
	int error; /* a negative errno, and then all else is zero */
	struct disk_signature signature;
	uint8_t first_block[DISK_CONTENT_BLOCK_BYTES];
	bool is_empty; /* as disk_content_is_empty() has it, apart from the marks of clogd's commands */
	/* It has a label without a record, and the start of its data is erased: a command was interrupted after that. */
	bool is_left_over;
};

/* Within a time limit. `label`: the disk's, which the caller has read. */
void disk_loss_read(const char *path, const struct label *label, struct disk_contents *contents);
/* Tells the guard what the disk has, unless it is empty. `advice` follows that, and may be "". */
void disk_loss_add(struct guard *guard, const char *path, const struct label *label,
		   const struct disk_contents *contents, const char *advice);
/* Two legs or spares, named for people, are parts of one disk. */
void disk_loss_add_shared(struct guard *guard, const char *one, const char *other);

#endif
