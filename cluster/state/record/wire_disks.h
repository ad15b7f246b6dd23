/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The body of OP_DISKS (wire.h): what daemons tell each other about the disk sets of mirrors. */
#ifndef CLOGD_CLUSTER_WIRE_DISKS_H
#define CLOGD_CLUSTER_WIRE_DISKS_H

#include "cluster/state/nodelist.h"
#include "cluster/state/record/disk_set.h"

enum disks_message_kind {
	DISKS_CHANGE = 1, /* the next generation of the set; `places` have got other disks */
	DISKS_KNOWN = 2,  /* the set that the sender remembers */
	DISKS_OFFER = 3,  /* the sender could use the foreign disks of `list` in these `places` */
	/* Of no mirror: whether the sender remembers the cluster's history, and which nodes it knows. */
	DISKS_WITNESS = 4,
	/* Of no mirror: an administrator has said that all members are to count as witnesses. */
	DISKS_OVERRULE = 5,
	/* The sender has used this mirror, and has not lost its files since. Only for daemons that read OP_PROPOSAL. */
	DISKS_USED = 6,
};

struct disks_message {
	enum disks_message_kind kind;
	struct disk_set set; /* CHANGE, KNOWN; owned by a message that was decoded */
	uint16_t places;     /* CHANGE, OFFER */
	struct disk_list list;
	bool is_witness;
	bool is_up_to_date; /* a witness that cannot have missed a change */
	struct nodelist nodes;
};

void disks_message_free(struct disks_message *message);
void disks_message_encode(const struct disks_message *message, struct bytes_buffer *buffer);
/* `has_uuid`: the operation names a mirror. 0, or -EBADMSG with nothing to free. */
int disks_message_decode(const void *bytes, size_t size, bool has_uuid,
			 struct disks_message *message);

#endif
