/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/disk_loss.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/disklog.h"
#include "daemons/shared/disks/disk_claim.h"
#include "daemons/shared/disks/disk_work.h"

#define READ_MS        30000
#define ERASED_SECTORS 2048 /* of the data, by label_disk_format() */

/* The first bytes of the blocks in which the commands of version 0.2.0 waited for each other. Disks keep them. */
#define OFFER_MAGIC "gl-dgolc"

static bool is_own_mark(const uint8_t *block)
{
	return disk_claim_is_in(block) || memcmp(block, OFFER_MAGIC, strlen(OFFER_MAGIC)) == 0;
}

/* As are the samples by which a zeroing is checked. */
static bool is_one_byte_repeated(const uint8_t *block)
{
	return memcmp(block, block + 1, DISK_CONTENT_BLOCK_BYTES - 1) == 0;
}

static int read_contents(const char *path, const void *data_offset_sectors, void *result)
{
	struct disk_area area = {.descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
	struct disk_contents *contents = result;

	if (area.descriptor < 0)
		return -errno;
	/* The cache does not know what other nodes have written. */
	(void)posix_fadvise(area.descriptor, 0, 0, POSIX_FADV_DONTNEED);
	if (pread(area.descriptor, contents->first_block, sizeof(contents->first_block), 0) < 0 ||
	    disk_content_signature(&area, &contents->signature))
		return -EIO;
	contents->is_empty = disk_content_is_empty_except(&area, is_own_mark);
	area.offset_sectors = *(const uint64_t *)data_offset_sectors;
	area.length_sectors = ERASED_SECTORS;
	contents->is_left_over =
		area.offset_sectors && disk_content_is_empty_except(&area, is_one_byte_repeated);
	return 0;
}

void disk_loss_read(const char *path, const struct label *label, struct disk_contents *contents)
{
	bool is_unused = label->kind == LABEL_VALID && !label->record.generation;
	const uint64_t offset = is_unused ? label->header.data_offset_bytes / SECTOR_BYTES : 0;
	const struct disk_work work = {read_contents, sizeof(offset), sizeof(*contents), READ_MS};

	contents->error = disk_work_run_one(&work, path, &offset, contents);
}

void disk_loss_add(struct guard *guard, const char *path, const struct label *label,
		   const struct disk_contents *contents, const char *advice)
{
	const char *type = contents->signature.type;
	char what[LABEL_NAME_SIZE + 128] = "data without a signature";
	struct disklog_header log;

	if (contents->is_empty && label->kind == LABEL_NONE)
		return;
	disklog_header_decode(contents->first_block, &log);
	if (label->kind != LABEL_NONE)
		(void)snprintf(what, sizeof(what), "the label of %s%s",
			       *label->header.name ? label->header.name : "an unknown mirror",
			       label->is_overwritten || label->kind == LABEL_DAMAGED
				       ? ", and what another program has written since"
				       : "");
	else if (*type)
		(void)snprintf(what, sizeof(what), "the signature of %s", type);
	else if (disklog_header_kind(&log) != DISKLOG_NEW)
		(void)snprintf(what, sizeof(what), "the log of another mirror");
	guard_add_loss(guard, "%s is not empty: it has %s. %s", path, what,
		       *advice ? advice : "That would be lost");
}

void disk_loss_add_shared(struct guard *guard, const char *one, const char *other)
{
	guard_add_risk(guard,
		       "%s and %s are on the same disk, so both copies would be lost with it", one,
		       other);
}
