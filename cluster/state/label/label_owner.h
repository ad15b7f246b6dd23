/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whose mirror a label describes. A node also sees the labels of other clusters on its SAN, and those of its own guests on their
 * volumes. Anybody who can write to a device can put a label there, with any cluster name. No I/O and no clock.
 */
#ifndef CLOGD_CLUSTER_LABEL_OWNER_H
#define CLOGD_CLUSTER_LABEL_OWNER_H

#include "cluster/state/label/label.h"

/* What kind of device has the label. A device that is built on others is of the last kind that any of these is. */
enum label_medium {
	LABEL_ON_DISK,
	LABEL_ON_VOLUME, /* a logical volume, a loop device, another mirror: its contents may be a guest's */
	LABEL_ON_REMOVABLE, /* anybody may have prepared it, and chosen its serial number */
};

/* The option of a record that has label_cluster.nodes. */
#define LABEL_NODES_KEY "nodes"

/* The cluster that this node is in. */
struct label_cluster {
	char name[LABEL_CLUSTER_SIZE]; /* as in a record */
	char nodes
		[17]; /* a hash of the names and addresses in Corosync's node list; "": there is none */
};

enum label_owner {
	LABEL_OWN,
	LABEL_OTHER_CLUSTER, /* it has another name */
	/* No node here has ever used the mirror, and */
	LABEL_OTHER_NODES,     /* a cluster with the same name and other nodes has */
	LABEL_OTHER_DEVICE,    /* a label was not written to its device as this node sees it */
	LABEL_UNLABELLED_DISK, /* it names a disk that shows no sign of belonging to it */
};

/* The label was written by a node that saw this very device. A guest sees its volumes under other identities, or none. */
bool label_fits_device(const struct label_header *header, const char *hardware_id,
		       enum label_medium medium);

/*
 * `is_known`: a node of the cluster remembers the mirror. That is proof. Otherwise all nodes may have been reinstalled, and then
 * everything else must agree. `all_fit`: label_fits_device() is true for all its disks that are here.
 */
enum label_owner label_find_owner(const struct label_record *record,
				  const struct label_cluster *cluster, bool is_known, bool all_fit);
/* Makes the record name that cluster. */
void label_set_owner(struct label_record *record, const struct label_cluster *cluster);

#endif
