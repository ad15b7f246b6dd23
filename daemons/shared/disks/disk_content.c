/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_content.h"

#include <blkid/blkid.h>
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/types.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/bytes.h"
#include "common/disklog.h"

#define SECTOR_BYTES 512
#define BLOCK_BYTES  DISK_CONTENT_BLOCK_BYTES

#define PIECE_BYTES   65536
#define END_PIECES    16 /* at each end, where nearly every format has its metadata */
#define SPREAD_PIECES 64

static const char *value_of(blkid_probe probe, const char *name)
{
	const char *value = "";

	(void)blkid_probe_lookup_value(probe, name, &value, NULL);
	return value;
}

static void take_signature(blkid_probe probe, struct disk_signature *signature)
{
	bool is_table = !*value_of(probe, "TYPE");
	const char *member = value_of(probe, "UUID_SUB");

	(void)snprintf(signature->type, sizeof(signature->type), "%s",
		       value_of(probe, is_table ? "PTTYPE" : "TYPE"));
	(void)snprintf(signature->uuid, sizeof(signature->uuid), "%s%s%s",
		       value_of(probe, is_table ? "PTUUID" : "UUID"), *member ? "/" : "", member);
}

/* libblkid does not know it. */
static bool find_label(const struct disk_area *area, struct disk_signature *signature)
{
	uint8_t blocks[LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES];
	struct label_header header;

	if (pread(area->descriptor, blocks, sizeof(blocks),
		  (off_t)(area->offset_sectors * SECTOR_BYTES + LABEL_HEADER_OFFSET)) !=
		    sizeof(blocks) ||
	    label_header_decode(blocks, &header) == LABEL_NONE)
		return false;
	(void)snprintf(signature->type, sizeof(signature->type), DISK_CONTENT_LABEL);
	(void)snprintf(signature->uuid, sizeof(signature->uuid), "%.100s", header.id);
	return true;
}

/* Results of blkid_do_safeprobe(). */
enum { PROBE_AMBIVALENT = -2, PROBE_ERROR = -1, PROBE_FOUND = 0 };

static int probe_signature(const struct disk_area *area, struct disk_signature *signature)
{
	blkid_probe probe = blkid_new_probe();
	int result = PROBE_ERROR;

	if (!probe)
		return -EIO;
	if (blkid_probe_set_device(probe, area->descriptor,
				   (blkid_loff_t)(area->offset_sectors * SECTOR_BYTES),
				   (blkid_loff_t)(area->length_sectors * SECTOR_BYTES)) == 0 &&
	    blkid_probe_enable_superblocks(probe, 1) == 0 &&
	    blkid_probe_enable_partitions(probe, 1) == 0)
		result = blkid_do_safeprobe(probe);
	if (result == PROBE_FOUND)
		take_signature(probe, signature);
	if (result == PROBE_AMBIVALENT)
		(void)snprintf(signature->type, sizeof(signature->type), "several signatures");
	blkid_free_probe(probe);
	return result == PROBE_ERROR ? -EIO : 0;
}

int disk_content_signature(const struct disk_area *area, struct disk_signature *signature)
{
	*signature = (struct disk_signature){0};
	return find_label(area, signature) ? 0 : probe_signature(area, signature);
}

int disk_content_signature_in(const struct disk_excerpt *excerpts, size_t count,
			      uint64_t disk_bytes, struct disk_signature *signature)
{
	int image = memfd_create("disk", MFD_CLOEXEC);
	int error = image < 0 || ftruncate(image, (off_t)disk_bytes) ? -EIO : 0;

	*signature = (struct disk_signature){0};
	for (const struct disk_excerpt *part = excerpts; part < excerpts + count && !error; part++)
		if (pwrite(image, part->bytes, part->size, (off_t)part->offset_bytes) !=
		    (ssize_t)part->size)
			error = -EIO;
	if (!error)
		error = probe_signature(&(struct disk_area){.descriptor = image}, signature);
	if (image >= 0)
		close(image);
	return error;
}

int disk_content_erase_signatures(int descriptor)
{
	blkid_probe probe = blkid_new_probe();
	int result = PROBE_ERROR;

	if (!probe)
		return -EIO;
	if (blkid_probe_set_device(probe, descriptor, 0, 0) == 0 &&
	    blkid_probe_enable_superblocks(probe, 1) == 0 &&
	    blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_MAGIC | BLKID_SUBLKS_BADCSUM) ==
		    0 &&
	    blkid_probe_enable_partitions(probe, 1) == 0 &&
	    blkid_probe_set_partitions_flags(probe, BLKID_PARTS_MAGIC | BLKID_PARTS_FORCE_GPT) == 0)
		while ((result = blkid_do_probe(probe)) == PROBE_FOUND &&
		       blkid_do_wipe(probe, 0) == 0)
			;
	blkid_free_probe(probe);
	return result > PROBE_FOUND ? 0 : -EIO;
}

bool disk_content_same_identity(const struct disk_area *area, const struct disk_area *other)
{
	struct disk_signature here;
	struct disk_signature there;

	return disk_content_signature(area, &here) == 0 &&
	       disk_content_signature(other, &there) == 0 && here.uuid[0] &&
	       strcmp(here.type, there.type) == 0 && strcmp(here.uuid, there.uuid) == 0;
}

struct visitor {
	bool (*accepts)(void *context, uint64_t at,
			const uint8_t *block); /* false ends the visit */
	void *context;
};

static bool visit_piece(const struct disk_area *area, uint64_t length, uint64_t piece,
			const struct visitor *visitor)
{
	uint8_t bytes[PIECE_BYTES] = {0};
	uint64_t at = piece * PIECE_BYTES;
	size_t size = length - at < PIECE_BYTES ? length - at : PIECE_BYTES;

	if (pread(area->descriptor, bytes, size,
		  (off_t)(area->offset_sectors * SECTOR_BYTES + at)) != (ssize_t)size)
		return false;
	for (size_t i = 0; i < size; i += BLOCK_BYTES)
		if (!visitor->accepts(visitor->context, at + i, bytes + i))
			return false;
	return true;
}

static uint64_t next_piece(uint64_t piece, uint64_t count)
{
	uint64_t step = count > SPREAD_PIECES ? count / SPREAD_PIECES : 1;

	if (piece < END_PIECES || piece + END_PIECES >= count)
		return piece + 1;
	return piece + step + END_PIECES < count ? piece + step : count - END_PIECES;
}

/* True: all samples were read and accepted. */
static bool visit_samples(const struct disk_area *area, const struct visitor *visitor)
{
	off_t start = (off_t)(area->offset_sectors * SECTOR_BYTES);
	off_t length = area->length_sectors ? (off_t)(area->length_sectors * SECTOR_BYTES)
					    : lseek(area->descriptor, 0, SEEK_END) - start;
	uint64_t count = ((uint64_t)length + PIECE_BYTES - 1) / PIECE_BYTES;

	if (length <= 0)
		return false;
	for (uint64_t piece = 0; piece < count; piece = next_piece(piece, count))
		if (!visit_piece(area, (uint64_t)length, piece, visitor))
			return false;
	return true;
}

struct exception {
	bool (*is_own)(const uint8_t *block);
};

static bool is_unused(void *context, uint64_t at, const uint8_t *block)
{
	const struct exception *exception = context;
	struct disklog_header header;

	if (at == 0) {
		disklog_header_decode(block, &header);
		return disklog_header_kind(&header) == DISKLOG_NEW;
	}
	return bytes_are_zero(block, BLOCK_BYTES) ||
	       (exception->is_own && exception->is_own(block));
}

bool disk_content_is_empty_except(const struct disk_area *area,
				  bool (*is_own)(const uint8_t *block))
{
	struct disk_signature signature;

	return visit_samples(area, &(struct visitor){is_unused, &(struct exception){is_own}}) &&
	       disk_content_signature(area, &signature) == 0 && !signature.type[0];
}

bool disk_content_is_empty(const struct disk_area *area)
{
	return disk_content_is_empty_except(area, NULL);
}

static bool add_to_digest(void *context, uint64_t at, const uint8_t *block)
{
	uint64_t *digest = context;

	(void)at;
	*digest = bytes_hash(*digest, block, BLOCK_BYTES);
	return true;
}

uint64_t disk_content_digest(const struct disk_area *area)
{
	uint64_t digest = BYTES_HASH_START;

	return visit_samples(area, &(struct visitor){add_to_digest, &digest}) ? digest | 1 : 0;
}

enum disk_log disk_content_log(const uint8_t *block, const char *uuid, uint32_t devices_id)
{
	struct disklog_header header;
	bool own;

	disklog_header_decode(block, &header);
	if (disklog_header_kind(&header) == DISKLOG_NEW)
		return DISK_LOG_NONE;
	own = header.owner ? header.owner == disklog_owner(uuid)
			   : header.devices_id && header.devices_id == devices_id;
	return own && disklog_header_kind(&header) == DISKLOG_VALID ? DISK_LOG_OWN
								    : DISK_LOG_OTHERS;
}
