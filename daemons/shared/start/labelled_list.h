/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The labelled mirrors that this node knows of: from its disks, and from what it remembers. */
#ifndef CLOGD_DAEMONS_LABELLED_LIST_H
#define CLOGD_DAEMONS_LABELLED_LIST_H

#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/labels/label_scan.h"
#include "daemons/shared/labels/label_update.h"

/* A destroyed mirror gets a last disk set with this identity, from which nodes that were down learn of its end. */
#define LABELLED_DESTROYED "destroyed"

#define LABELLED_REASON_SIZE 1024

struct labelled_mirror {
	char name[LABEL_NAME_SIZE];
	char uuid[ULOG_UUID_SIZE];
	bool is_on_disks; /* a disk here has a record of it */
	bool is_intact;   /* such a disk is not damaged */
	bool is_remembered;
	enum label_owner owner; /* LABEL_OWN until labelled_list_judge() */
	char cluster[LABEL_CLUSTER_SIZE];
};

struct labelled_list {
	struct label_scan scan;
	struct labelled_mirror *mirrors; /* sorted by name */
	size_t count;
	bool is_whole; /* it has all that this node remembers */
};

void labelled_list_take(struct labelled_list *list);
/* Without reading any disk. */
void labelled_list_recall(struct labelled_list *list);
/* Finds out whose each mirror is. If one is in doubt, it waits a while for the daemon to hear what other nodes remember. */
void labelled_list_judge(struct labelled_list *list, const struct label_cluster *cluster);
void labelled_list_free(struct labelled_list *list);
/*
 * `word`: a name, also with "/dev/mapper/", or a UUID. A mirror of this cluster wins over any other. NULL, with the reason: there
 * is none, or more than one.
 */
const struct labelled_mirror *labelled_list_find(const struct labelled_list *list, const char *word,
						 char reason[LABELLED_REASON_SIZE]);
/* The word fits at least one mirror that this node remembers, or that is this cluster's. */
bool labelled_list_has(const struct labelled_list *list, const char *word);
/* Why a mirror does not count as this cluster's, as a sentence that begins with "it". */
void labelled_describe_owner(const struct labelled_mirror *mirror, char *text, size_t size);
/* Reads the mirror's labels again, from one device for each disk (label_scan_find()). The caller frees the result. */
struct label_reading *labelled_list_read(const struct labelled_list *list, const char *uuid);
/* The daemon has learned of the end of this mirror. */
bool labelled_is_destroyed(const char *uuid);

/* Why a mirror cannot have this name; NULL: it can. */
const char *labelled_name_flaw(const char *name);
/* Without the "/dev/mapper/" that may come before it. */
const char *labelled_plain_name(const char *word);

struct labelled_name {
	char text[DISK_NAME_SIZE];
};
/* What people call that device. */
struct labelled_name labelled_disk_name(const char *number);
/* For a member that is absent: its WWID and its last path, as far as they are known. */
struct disk_text labelled_absent_name(const struct label_record *record, uint8_t place);
/* A member that no label was found of may be here all the same: a disk has its WWID, can be read, and has no label of any mirror. */
bool labelled_has_lost_label(const struct label_record *record, uint8_t place,
			     struct labelled_name *disk);

#endif
