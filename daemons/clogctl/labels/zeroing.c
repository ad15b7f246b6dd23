/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/labels/zeroing.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/disklog.h"
#include "common/memory.h"
#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_name.h"

/* The disks do one piece at a time, side by side. Pieces grow until one takes about a second. */
#define FIRST_PIECE_BYTES (UINT64_C(1) << 20)
#define PIECE_MS          1000
#define SAMPLES           4 /* in each piece */
#define SAMPLE_BYTES      LABEL_BLOCK_BYTES
#define SAMPLE_PATTERN    0x5a
#define QUIET_MS          2000  /* until the first progress is shown */
#define LINE_MS           30000 /* between two lines, if that is no terminal */
#define BUSY_TRIES        10    /* udev and clogd's helper open a disk for a moment */
#define BUSY_PAUSE_MS     50

/* The disk has reported success, and a sample is not zero. */
#define NOT_ZERO (-EILSEQ)

struct target {
	const struct zeroing_disk *disk;
	struct label_header header;
	bool transfers_zeros;
	int descriptor;
	int error;
	uint64_t offset, length; /* of the present piece, in bytes of the disk */
	uint8_t *buffer;         /* DISKMAP_BYTES, for direct I/O */
	pthread_t thread;
};

static int read_at(const struct target *target, size_t size, uint64_t offset)
{
	ssize_t length = pread(target->descriptor, target->buffer, size, (off_t)offset);

	return length == (ssize_t)size ? 0 : length < 0 ? -errno : -EIO;
}

static int write_at(const struct target *target, size_t size, uint64_t offset)
{
	ssize_t length = pwrite(target->descriptor, target->buffer, size, (off_t)offset);

	return length == (ssize_t)size ? 0 : length < 0 ? -errno : -EIO;
}

static int flush(const struct target *target)
{
	return fdatasync(target->descriptor) ? -errno : 0;
}

/* --- opening --- */

static int open_disk(const struct zeroing *zeroing, const char *number)
{
	int flags = O_RDWR | O_DIRECT | (zeroing->is_growth ? 0 : O_EXCL);
	int descriptor = device_node_open_number(number, flags);

	for (int i = 1; i < BUSY_TRIES && descriptor == -EBUSY; i++) {
		clock_pause_ms(BUSY_PAUSE_MS);
		descriptor = device_node_open_number(number, flags);
	}
	return descriptor;
}

/* The label is read when the disk is open. With a record it has been in use, and may have data. */
static int open_target(const struct zeroing *zeroing, struct target *target)
{
	struct label_disk disk = {0};

	target->descriptor = open_disk(zeroing, target->disk->number);
	if (target->descriptor < 0)
		return target->descriptor;
	memcpy(disk.number, target->disk->number, sizeof(disk.number));
	label_disk_read(&disk, 1, LABEL_DISK_PATIENT_MS);
	if (disk.error)
		return disk.error;
	target->header = disk.label.header;
	if (!label_disk_is(&disk, target->disk->id) || disk.label.is_overwritten)
		return -ESTALE;
	return disk.label.record.generation && !zeroing->is_growth ? -ESTALE : 0;
}

/* --- a piece --- */

/* Unlike BLKZEROOUT, this lets the disk unmap, and fails where the kernel would write the zeros itself. */
static int punch(const struct target *target)
{
	return fallocate(target->descriptor, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			 (off_t)target->offset, (off_t)target->length)
		       ? -errno
		       : 0;
}

/* The first block, the last one, and some at odd places between them. */
static uint64_t sample_offset(const struct target *target, unsigned int sample)
{
	uint64_t blocks = target->length / SAMPLE_BYTES;
	const uint64_t chance[] = {target->offset, sample};

	if (sample < 2)
		return target->offset + sample * (target->length - SAMPLE_BYTES);
	return target->offset +
	       bytes_hash(BYTES_HASH_START, chance, sizeof(chance)) % blocks * SAMPLE_BYTES;
}

static int fill_samples(const struct target *target, unsigned int samples, uint8_t byte)
{
	int error = 0;

	memset(target->buffer, byte, SAMPLE_BYTES);
	for (unsigned int i = 0; i < samples && !error; i++)
		error = write_at(target, SAMPLE_BYTES, sample_offset(target, i));
	return error;
}

/*
 * The samples get other bytes first: zeros that were there before would prove nothing. If the disk fails to remove these, they are
 * overwritten, so that a mirror of blank disks is blank.
 */
static int zero_and_check(const struct target *target)
{
	unsigned int samples = target->length < SAMPLE_BYTES ? 0 : SAMPLES;
	int error = fill_samples(target, samples, SAMPLE_PATTERN);

	if (!error)
		error = punch(target);
	for (unsigned int i = 0; i < samples && !error; i++) {
		error = read_at(target, SAMPLE_BYTES, sample_offset(target, i));
		if (!error && !bytes_are_zero(target->buffer, SAMPLE_BYTES))
			error = NOT_ZERO;
	}
	if (error)
		(void)fill_samples(target, samples, 0);
	return error;
}

static int transfer_zeros(const struct target *target)
{
	uint64_t range[] = {target->offset, target->length};

	return ioctl(target->descriptor, BLKZEROOUT, range) ? -errno : 0;
}

static void *run_piece(void *context)
{
	struct target *target = context;

	target->error = zero_and_check(target);
	if (target->error && target->transfers_zeros)
		target->error = transfer_zeros(target);
	return NULL;
}

static void set_piece(struct target *target, uint64_t at, uint64_t length)
{
	target->offset = target->header.data_offset_bytes + at;
	target->length = length;
}

static void zero_piece(struct target *targets, size_t count, uint64_t at, uint64_t length)
{
	bool has_thread[LEGS_MAX] = {false};

	for (size_t i = 0; i < count; i++) {
		if (targets[i].error)
			continue;
		set_piece(&targets[i], at, length);
		has_thread[i] = !pthread_create(&targets[i].thread, NULL, run_piece, &targets[i]);
		if (!has_thread[i])
			(void)run_piece(&targets[i]);
	}
	for (size_t i = 0; i < count; i++)
		if (has_thread[i])
			(void)pthread_join(targets[i].thread, NULL);
}

/* --- all of the range --- */

struct progress {
	uint64_t begun_ms, said_ms;
};

static void show_progress(const struct zeroing *zeroing, struct progress *progress, uint64_t done,
			  uint64_t all)
{
	bool is_terminal = isatty(STDERR_FILENO);
	uint64_t now_ms = clock_now_ms();
	uint64_t took_ms = now_ms - progress->begun_ms;
	char percent[TEXT_NUMBER], size[TEXT_NUMBER], left[TEXT_NUMBER];

	if (took_ms < QUIET_MS ||
	    (progress->said_ms && !is_terminal && now_ms < progress->said_ms + LINE_MS))
		return;
	progress->said_ms = now_ms;
	text_percent(percent, sizeof(percent), done, all);
	text_bytes(size, sizeof(size), all);
	text_duration(left, sizeof(left), (all - done) / (done / took_ms + 1) / 1000);
	fprintf(stderr, "%sclogctl %s: zeroing %s: %s, %s left%s",
		is_terminal ? TEXT_CLEAR_LINE : "", zeroing->command->name, size, percent, left,
		is_terminal ? "" : "\n");
}

static bool is_of_use(const struct target *targets, size_t count)
{
	bool any_works = false;

	for (size_t i = 0; i < count; i++) {
		if (targets[i].error && !targets[i].disk->is_spare)
			return false;
		any_works |= !targets[i].error;
	}
	return any_works;
}

/* False: it was told to stop. */
static bool zero_range(const struct zeroing *zeroing, struct target *targets)
{
	const uint64_t first = zeroing->range.first * SECTOR_BYTES;
	const uint64_t end = zeroing->range.end * SECTOR_BYTES;
	struct progress progress = {.begun_ms = clock_now_ms()};
	uint64_t piece = FIRST_PIECE_BYTES;
	bool may_continue = true;

	for (uint64_t at = first; at < end && may_continue && is_of_use(targets, zeroing->count);) {
		uint64_t length = end - at < piece ? end - at : piece;
		uint64_t begun_ms = clock_now_ms();
		uint64_t took_ms;

		zero_piece(targets, zeroing->count, at, length);
		at += length;
		took_ms = clock_now_ms() - begun_ms;
		if (took_ms < PIECE_MS / 2 && piece < end)
			piece *= took_ms < PIECE_MS / 8 ? 8 : 2;
		else if (took_ms > 2 * PIECE_MS && piece > FIRST_PIECE_BYTES)
			piece /= 2;
		show_progress(zeroing, &progress, at - first, end - first);
		may_continue = !zeroing->may_continue || zeroing->may_continue(zeroing->context);
	}
	if (progress.said_ms && isatty(STDERR_FILENO))
		fputs(TEXT_CLEAR_LINE, stderr);
	return may_continue;
}

/* --- the write map --- */

static int extend_map(const struct target *target, struct diskmap_zeroed range)
{
	int error = read_at(target, DISKMAP_BLOCK_BYTES, LABEL_MAP_OFFSET);

	if (error)
		return error;
	return diskmap_add_zeroed(disklog_owner(target->header.uuid), range, target->buffer)
		       ? write_at(target, DISKMAP_BLOCK_BYTES, LABEL_MAP_OFFSET)
		       : -EOPNOTSUPP;
}

static int create_map(const struct target *target, struct diskmap_zeroed range)
{
	int error;

	diskmap_format(disklog_owner(target->header.uuid), range, target->buffer);
	error = write_at(target, DISKMAP_BYTES, LABEL_MAP_OFFSET);
	memset(target->buffer, 0, LABEL_BLOCK_BYTES);
	diskmap_stamp(target->buffer);
	return error ? error : write_at(target, LABEL_BLOCK_BYTES, target->header.log_offset_bytes);
}

/* The zeros have to survive a power failure before the map tells of them. */
static int record(const struct zeroing *zeroing, const struct target *target,
		  struct diskmap_zeroed range)
{
	int error = flush(target);

	if (!error && !zeroing->transfers_zeros)
		error = zeroing->is_growth ? extend_map(target, range) : create_map(target, range);
	return error ? error : flush(target);
}

/* --- the command --- */

/*
 * A disk that cannot do it gets no samples. The map of any other must not have the range while these are there, as it may after a
 * command that was interrupted.
 */
static int begin(const struct zeroing *zeroing, struct target *target)
{
	const struct diskmap_zeroed range = zeroing->range;
	uint64_t length = (range.end - range.first) * SECTOR_BYTES;
	int error;

	if (!length || zeroing->transfers_zeros)
		return 0;
	set_piece(target, range.first * SECTOR_BYTES,
		  length < SAMPLE_BYTES ? length : SAMPLE_BYTES);
	error = punch(target);
	return error ? error
		     : record(zeroing, target, (struct diskmap_zeroed){range.first, range.first});
}

static bool is_taken(const struct zeroing *zeroing, const struct target *target)
{
	return !zeroing->is_growth && (target->error == -EBUSY || target->error == -ESTALE);
}

/* That a disk does not offer it is nothing unusual. */
static void warn(const struct zeroing *zeroing, const struct target *target)
{
	char name[DISK_NAME_SIZE];

	if (!target->error || target->error == -EOPNOTSUPP || is_taken(zeroing, target))
		return;
	disk_name(&DISK_ROOTS, target->disk->number, name);
	fprintf(stderr, "clogctl %s: warning: cannot zero %s: %s%s\n", zeroing->command->name, name,
		target->error == NOT_ZERO ? "it reports success, but keeps its data"
					  : label_disk_error_text(target->error),
		zeroing->transfers_zeros ? "" : "; it gets a full copy instead");
}

static enum zeroing_result run(const struct zeroing *zeroing, struct target *targets)
{
	const size_t count = zeroing->count;

	for (size_t i = 0; i < count; i++) {
		targets[i].error = open_target(zeroing, &targets[i]);
		if (is_taken(zeroing, &targets[i]))
			return ZEROING_STOPPED;
	}
	if (zeroing->may_continue && !zeroing->may_continue(zeroing->context))
		return ZEROING_STOPPED;
	for (size_t i = 0; i < count && is_of_use(targets, count); i++)
		if (!targets[i].error)
			targets[i].error = begin(zeroing, &targets[i]);
	if (!zero_range(zeroing, targets))
		return ZEROING_STOPPED;
	for (size_t i = 0; i < count && is_of_use(targets, count); i++)
		if (!targets[i].error)
			targets[i].error = record(zeroing, &targets[i], zeroing->range);
	return is_of_use(targets, count) ? ZEROING_DONE : ZEROING_UNABLE;
}

enum zeroing_result zeroing_run(const struct zeroing *zeroing)
{
	struct target targets[LEGS_MAX];
	enum zeroing_result result;

	for (size_t i = 0; i < zeroing->count; i++) {
		targets[i] = (struct target){.disk = &zeroing->disks[i],
					     .transfers_zeros = zeroing->transfers_zeros,
					     .descriptor = -1};
		targets[i].buffer = aligned_alloc(LABEL_BLOCK_BYTES, DISKMAP_BYTES);
		if (!targets[i].buffer)
			memory_exhausted();
	}
	result = run(zeroing, targets);
	for (size_t i = 0; i < zeroing->count; i++) {
		warn(zeroing, &targets[i]);
		if (targets[i].descriptor >= 0)
			close(targets[i].descriptor);
		free(targets[i].buffer);
	}
	return result;
}
