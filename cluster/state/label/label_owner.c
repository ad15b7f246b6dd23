/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/label_owner.h"

#include <stdio.h>
#include <string.h>

bool label_fits_device(const struct label_header *header, const char *hardware_id,
		       enum label_medium medium)
{
	return *header->id && strcmp(header->hardware_id, hardware_id) == 0 &&
	       (medium == LABEL_ON_DISK || (medium == LABEL_ON_VOLUME && *hardware_id));
}

enum label_owner label_find_owner(const struct label_record *record,
				  const struct label_cluster *cluster, bool is_known, bool all_fit)
{
	char nodes[LABEL_OPTIONS_SIZE];

	if (strcmp(record->cluster, cluster->name) != 0)
		return LABEL_OTHER_CLUSTER;
	if (is_known)
		return LABEL_OWN;
	if (!all_fit)
		return LABEL_OTHER_DEVICE;
	/* Labels that version 0.2.0 has written lack that option. */
	if (label_find_key(record, LABEL_NODES_KEY, nodes) &&
	    strcmp(nodes + strlen(LABEL_NODES_KEY "="), cluster->nodes) != 0)
		return LABEL_OTHER_NODES;
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if ((mirror_shape_places(&record->shape) & PLACE_BIT(place)) &&
		    !label_is_id(record->members[place].id))
			return LABEL_UNLABELLED_DISK;
	return LABEL_OWN;
}

void label_set_owner(struct label_record *record, const struct label_cluster *cluster)
{
	char wanted[LABEL_OPTIONS_SIZE];
	char present[LABEL_OPTIONS_SIZE];

	memcpy(record->cluster, cluster->name, sizeof(record->cluster));
	(void)snprintf(wanted, sizeof(wanted), LABEL_NODES_KEY "=%s", cluster->nodes);
	if (label_find_key(record, LABEL_NODES_KEY, present) && strcmp(present, wanted) != 0)
		(void)label_set_option(record, present, false);
	(void)label_set_option(record, wanted, *cluster->nodes);
}
