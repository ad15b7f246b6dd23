/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk in the place of a leg: nobody's, this mirror's, or somebody else's. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/disklog.h"
#include "daemons/shared/disks/disk_content.h"

#define SECTORS     16384
#define OFFSET      64 /* sectors before the leg */
#define BLOCK_BYTES 4096

/* A file stands for the disk. */
static struct disk_area make_disk(FILE **file)
{
	*file = tmpfile();
	assert_non_null(*file);
	assert_int_equal(ftruncate(fileno(*file), (SECTORS + OFFSET) * 512L), 0);
	return (struct disk_area){fileno(*file), OFFSET, SECTORS};
}

static void write_at(const struct disk_area *disk, uint64_t at, const void *bytes, size_t size)
{
	assert_int_equal(pwrite(disk->descriptor, bytes, size, (off_t)(OFFSET * 512 + at)), size);
}

/* Data that differs from block to block. */
static void fill(const struct disk_area *disk, uint64_t first, uint64_t end, unsigned char salt)
{
	for (uint64_t block = first; block < end; block++) {
		unsigned char bytes[BLOCK_BYTES];

		memset(bytes, (int)(block % 251) + 1, sizeof(bytes));
		bytes[7] = salt;
		write_at(disk, block * BLOCK_BYTES, bytes, sizeof(bytes));
	}
}

/* The superblock of ext2: a size in blocks, the magic number, and a UUID. */
static void format(const struct disk_area *disk, const char uuid[16])
{
	write_at(disk, 1024 + 4, "\x00\x08", 2);
	write_at(disk, 1024 + 56, "\x53\xef", 2);
	write_at(disk, 1024 + 104, uuid, 16);
}

static void a_signature_or_a_log_is_not_empty(void **state)
{
	FILE *file;
	struct disk_area disk = make_disk(&file);
	struct disk_signature signature;
	uint8_t log[512] = {0};

	(void)state;
	assert_true(disk_content_is_empty(&disk));
	format(&disk, "0123456789abcdef");
	assert_false(disk_content_is_empty(&disk));
	assert_int_equal(disk_content_signature(&disk, &signature), 0);
	assert_string_equal(signature.type, "ext2");
	/* As wipefs does it. */
	write_at(&disk, 1024 + 56, "\0\0", 2);
	assert_true(disk_content_is_empty(&disk));
	disklog_header_encode(
		&(struct disklog_header){.magic = DISKLOG_MAGIC, .version = DISKLOG_VERSION}, log);
	write_at(&disk, 0, log, sizeof(log));
	assert_false(disk_content_is_empty(&disk));
	(void)fclose(file);
}

static void a_label_is_a_signature(void **state)
{
	struct label_header header = {
		.id = "label.0123456789abcdef0123456789abcdef", .name = "m", .uuid = "m"};
	FILE *file;
	struct disk_area disk = make_disk(&file);
	struct disk_signature signature;
	uint8_t block[LABEL_BLOCK_BYTES];

	(void)state;
	label_lay_out(SECTORS, 1024, &header);
	label_header_encode(&header, block);
	write_at(&disk, LABEL_HEADER_OFFSET + LABEL_BLOCK_BYTES, block, sizeof(block));
	assert_int_equal(disk_content_signature(&disk, &signature), 0);
	assert_string_equal(signature.type, DISK_CONTENT_LABEL);
	assert_string_equal(signature.uuid, header.id);
	(void)fclose(file);
}

static void data_without_a_signature_is_not_empty(void **state)
{
	/* Near the start, in the middle, and the last block. */
	static const uint64_t blocks[][2] = {{1, 2}, {255, 256}, {1000, 1032}, {2047, 2048}};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(blocks); i++) {
		FILE *file;
		struct disk_area disk = make_disk(&file);
		uint64_t digest = disk_content_digest(&disk);

		fill(&disk, blocks[i][0], blocks[i][1], 1);
		assert_false(disk_content_is_empty(&disk));
		assert_int_not_equal(disk_content_digest(&disk), digest);
		disk.length_sectors = 0;
		assert_false(disk_content_is_empty(&disk));
		(void)fclose(file);
	}
}

static void what_cannot_be_read_is_not_empty(void **state)
{
	FILE *file;
	struct disk_area disk = make_disk(&file);

	(void)state;
	disk.length_sectors += 8;
	assert_false(disk_content_is_empty(&disk));
	assert_int_equal(disk_content_digest(&disk), 0);
	(void)fclose(file);
}

static void a_former_leg_is_known_by_its_uuid(void **state)
{
	FILE *files[2];
	struct disk_area leg = make_disk(&files[0]);
	struct disk_area other = make_disk(&files[1]);

	(void)state;
	fill(&leg, 1, 1500, 1);
	fill(&other, 1, 1500, 1);
	assert_false(disk_content_same_identity(&other, &leg));
	/* Two runs of mkfs differ in little else. */
	format(&leg, "0123456789abcdef");
	format(&other, "0123456789abcdeF");
	assert_false(disk_content_same_identity(&other, &leg));
	format(&other, "0123456789abcdef");
	fill(&leg, 1, 1500, 2);
	assert_true(disk_content_same_identity(&other, &leg));
	for (size_t i = 0; i < 2; i++)
		(void)fclose(files[i]);
}

static enum disk_log kind_of(const struct disklog_header *header)
{
	uint8_t block[512] = {0};

	disklog_header_encode(header, block);
	return disk_content_log(block, "mirror-1", 7);
}

static void a_log_says_whose_it_is(void **state)
{
	struct disklog_header header = {
		.magic = DISKLOG_MAGIC,
		.version = DISKLOG_VERSION,
		.region_count = 100,
		.devices_id = 9, /* of any legs that the mirror had */
		.owner = disklog_owner("mirror-1"),
	};

	(void)state;
	assert_int_equal(kind_of(&(struct disklog_header){0}), DISK_LOG_NONE);
	assert_int_equal(kind_of(&header), DISK_LOG_OWN);
	header.owner = disklog_owner("mirror-2");
	assert_int_equal(kind_of(&header), DISK_LOG_OTHERS);
	header.owner = disklog_owner("mirror-1");
	header.version = 3;
	assert_int_equal(kind_of(&header), DISK_LOG_OTHERS);
}

static void an_older_log_is_known_by_its_number(void **state)
{
	struct disklog_header header = {
		.magic = DISKLOG_MAGIC, .version = DISKLOG_VERSION, .devices_id = 7};

	(void)state;
	assert_int_equal(kind_of(&header), DISK_LOG_OWN);
	header.devices_id = 8;
	assert_int_equal(kind_of(&header), DISK_LOG_OTHERS);
	/* The kernel's own log */
	header.devices_id = 0;
	assert_int_equal(kind_of(&header), DISK_LOG_OTHERS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_signature_or_a_log_is_not_empty),
		cmocka_unit_test(a_label_is_a_signature),
		cmocka_unit_test(data_without_a_signature_is_not_empty),
		cmocka_unit_test(what_cannot_be_read_is_not_empty),
		cmocka_unit_test(a_former_leg_is_known_by_its_uuid),
		cmocka_unit_test(a_log_says_whose_it_is),
		cmocka_unit_test(an_older_log_is_known_by_its_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
