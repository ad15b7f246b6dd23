/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes and reads a mirror together with other nodes, and checks each read against a ledger on another disk.
 *
 *     ledger MIRROR LEDGER BLOCKS NODE NODES SEED STOP_FILE
 *
 * All nodes read all blocks. Each block has one writer, because nobody says which of two simultaneous writes is the last;
 * neighbouring blocks have different ones, so all nodes write each region. A write gives its block the next version, and when it is
 * acknowledged, that version goes into the block's sector of the ledger. So a read must find at least the version that the ledger
 * had before, and at most one more than it has afterwards.
 *
 * A block and its sector repeat one word of 64 bits: the version, and above it the block's number. Version 0 is all zeros. Each word
 * is checked by itself, since a read may meet half of a write.
 *
 * It ends when STOP_FILE exists, and prints how many writes and reads it has made. Any I/O error or wrong read ends it with 1.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define BLOCK_BYTES  4096
#define SECTOR_BYTES 512
#define WRITERS      4 /* threads; one more reads */
#define WRITE_GAP_US 100000
#define READ_GAP_US  10000
/* All nodes work on the same few blocks, and move on together. So regions become dirty and clean all the time. */
#define HOT_BLOCKS 48
#define HOT_S      2
#define HOT_STRIDE 7919

struct versions {
	uint32_t lowest, highest;
};

struct worker {
	pthread_t thread;
	unsigned int lane; /* writes the blocks whose number has this remainder */
	unsigned short random[3];
	uint64_t done;
	_Alignas(BLOCK_BYTES) uint64_t words[BLOCK_BYTES / sizeof(uint64_t)];
};

struct disk {
	const char *path;
	size_t bytes; /* for each block */
	int descriptor;
};

static struct disk mirror = {.bytes = BLOCK_BYTES}, ledger = {.bytes = SECTOR_BYTES};
static uint32_t blocks, lanes;
static const char *stop_file;

static struct versions read_versions(struct worker *worker, const struct disk *disk, uint32_t block)
{
	struct versions found = {UINT32_MAX, 0};

	if (pread(disk->descriptor, worker->words, disk->bytes, (off_t)(block * disk->bytes)) !=
	    (ssize_t)disk->bytes)
		err(1, "%s: cannot read block %" PRIu32, disk->path, block);
	for (size_t i = 0; i < disk->bytes / sizeof(uint64_t); i++) {
		uint64_t word = worker->words[i];
		uint32_t version = (uint32_t)word;

		if (word != 0 && word >> 32 != block)
			errx(1, "%s: block %" PRIu32 " has foreign data: %#" PRIx64, disk->path,
			     block, word);
		found.lowest = version < found.lowest ? version : found.lowest;
		found.highest = version > found.highest ? version : found.highest;
	}
	return found;
}

static void write_version(struct worker *worker, const struct disk *disk, uint32_t block,
			  uint32_t version)
{
	for (size_t i = 0; i < disk->bytes / sizeof(uint64_t); i++)
		worker->words[i] = (uint64_t)block << 32 | version;
	if (pwrite(disk->descriptor, worker->words, disk->bytes, (off_t)(block * disk->bytes)) !=
	    (ssize_t)disk->bytes)
		err(1, "%s: cannot write block %" PRIu32, disk->path, block);
}

/* Returns the version that was acknowledged last. */
static uint32_t check(struct worker *worker, uint32_t block)
{
	uint32_t before = read_versions(worker, &ledger, block).lowest;
	struct versions found = read_versions(worker, &mirror, block);

	if (found.lowest < before)
		errx(1,
		     "a write is lost: block %" PRIu32 " has version %" PRIu32 ", but %" PRIu32
		     " was acknowledged",
		     block, found.lowest, before);
	if (found.highest > before + 1 &&
	    found.highest > read_versions(worker, &ledger, block).highest + 1)
		errx(1, "block %" PRIu32 " has version %" PRIu32 ", which nobody has written",
		     block, found.highest);
	return before;
}

static uint32_t choose(struct worker *worker)
{
	uint64_t hot = (uint64_t)time(NULL) / HOT_S * HOT_STRIDE;
	uint64_t chance = (uint64_t)nrand48(worker->random);

	return (uint32_t)((nrand48(worker->random) % 4 ? hot + chance % HOT_BLOCKS : chance) %
			  blocks);
}

static bool pause_unless_stopped(useconds_t gap_us)
{
	usleep(gap_us);
	return access(stop_file, F_OK) != 0;
}

static void *keep_writing(void *argument)
{
	struct worker *worker = argument;

	for (; pause_unless_stopped(WRITE_GAP_US); worker->done++) {
		uint32_t block = choose(worker) / lanes * lanes + worker->lane;
		/* Or this write would hide the loss of the one before. */
		uint32_t version = check(worker, block) + 1;

		write_version(worker, &mirror, block, version);
		write_version(worker, &ledger, block, version);
	}
	return NULL;
}

static uint32_t number(const char *word)
{
	char *end;
	unsigned long value = strtoul(word, &end, 10);

	if (end == word || *end || value > UINT32_MAX)
		errx(2, "%s is no number", word);
	return (uint32_t)value;
}

static void open_disk(struct disk *disk, const char *path)
{
	disk->path = path;
	disk->descriptor = open(path, O_RDWR | O_DIRECT);
	if (disk->descriptor < 0)
		err(1, "%s", path);
}

int main(int argc, char **argv)
{
	static struct worker workers[WRITERS + 1];
	struct worker *reader = &workers[WRITERS];
	uint64_t writes = 0;
	uint32_t node, nodes;

	if (argc != 8)
		errx(2, "the arguments are described in tests/lab/node/ledger.c");
	node = number(argv[4]);
	nodes = number(argv[5]);
	lanes = WRITERS * nodes;
	blocks = number(argv[3]);
	if (node == 0 || node > nodes || blocks == 0 || blocks % lanes)
		errx(2, "nodes count from 1, and BLOCKS must be a multiple of %d times NODES",
		     WRITERS);
	stop_file = argv[7];
	open_disk(&mirror, argv[1]);
	open_disk(&ledger, argv[2]);
	for (unsigned int i = 0; i <= WRITERS; i++) {
		workers[i].lane = i * nodes + node - 1;
		workers[i].random[1] = (unsigned short)number(argv[6]);
		workers[i].random[2] = (unsigned short)workers[i].lane;
		if (i < WRITERS &&
		    pthread_create(&workers[i].thread, NULL, keep_writing, &workers[i]))
			errx(1, "cannot start a thread");
	}
	for (; pause_unless_stopped(READ_GAP_US); reader->done++)
		check(reader, choose(reader));
	for (unsigned int i = 0; i < WRITERS; i++) {
		pthread_join(workers[i].thread, NULL);
		writes += workers[i].done;
	}
	printf("%" PRIu64 " %" PRIu64 "\n", writes, reader->done + writes);
	return 0;
}
