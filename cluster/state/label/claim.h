/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A claim on a disk says that a command may be writing to that disk. A write can wait in a path's queue for any length of time,
 * so a claim has no time limit. Bytes in, values out; docs/formats.md describes the format.
 *
 * Each node has its own block, so a claim that reaches the disk late cannot hide the claim of another node. The blocks are in a
 * part of the label's area that nothing else uses or checks, so such a late claim does not harm a labelled mirror either.
 */
#ifndef CLOGD_CLUSTER_CLAIM_H
#define CLOGD_CLUSTER_CLAIM_H

#include "cluster/state/label/label.h"

#define DISK_CLAIM_BYTES   LABEL_BLOCK_BYTES
#define DISK_CLAIM_BLOCKS  64U /* a node has the block with its ID modulo this */
#define DISK_CLAIMS_OFFSET LABEL_BYTES
#define DISK_CLAIMS_BYTES  ((size_t)DISK_CLAIM_BLOCKS * DISK_CLAIM_BYTES)
#define DISK_CLAIMS_END    (DISK_CLAIMS_OFFSET + DISK_CLAIMS_BYTES)

#define DISK_CLAIM_BOOT_SIZE 40
#define DISK_CLAIM_HOST_SIZE 65

struct disk_claim {
	uint64_t id;      /* random; 0: there is no claim */
	uint64_t cluster; /* a hash of its name */
	uint64_t ring;    /* Corosync's ring when the claim was made */
	uint32_t node;    /* 0: the command ran without clogd */
	uint32_t device;  /* the disk's device number on that node, which names its lock */
	char boot[DISK_CLAIM_BOOT_SIZE]; /* the kernel's boot ID */
	char host[DISK_CLAIM_HOST_SIZE];
	char command[16]; /* such as "create" */
};

/* Each block has DISK_CLAIM_BYTES. */
void disk_claim_encode(const struct disk_claim *claim, uint8_t *block);
/* False, and the claim is all zero: the block has no valid claim. */
bool disk_claim_decode(const uint8_t *block, struct disk_claim *claim);
bool disk_claim_is_in(const uint8_t *block);

#endif
