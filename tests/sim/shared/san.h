/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How the nodes see the disks of one mirror. On each node the names that the administrator uses lead to disks, and a disk
 * that is present has a device number and perhaps an identity. A table holds numbers. A number is never used twice, so a
 * table does not reach a disk again that has vanished and returned.
 *
 * A disk is called by its role: one that can be a leg or spare by its index in legs.h, LEG_STRANGER, SAN_LOG or SAN_OTHER_LOG.
 *
 * The tables of a labelled mirror hold the numbers of its members instead (daemons/shared/labels/label_member.h). These stay when the
 * disk vanishes, and reach it again when they are mapped anew. The log area on a disk has the role SAN_LOG plus its index.
 */
#ifndef CLOGD_SIM_SAN_H
#define CLOGD_SIM_SAN_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/disk_set.h"
#include "tests/sim/settings.h"

struct disk_job;
struct mirror;

#define SAN_STAND_IN  LEG_DEVICES /* the log device of a mirror that has its log on the legs */
#define SAN_LOG       (LEG_DEVICES + 1)
#define SAN_OTHER_LOG (SAN_LOG + 1) /* the two take each other's place */
#define SAN_DISKS     (SAN_LOG + LEG_DEVICES)
#define SAN_NONE      SAN_DISKS

/* What a device-set number stands for. */
struct definition {
	const struct definition *earlier; /* that was made before it, or NULL */
	uint32_t devices_id;              /* a later one has a higher number */
	uint8_t count;                    /* legs and spares */
	uint8_t spares;
	uint8_t disks[DISK_PLACES]; /* by place; or SAN_NONE */
};

static inline bool definition_has_log_on_legs(const struct definition *definition)
{
	return definition->disks[LEGS_LOG_PLACE] == SAN_STAND_IN;
}

/* The devices of a table on one node, by place. 0: there is none; a table has a placeholder for such a leg. */
struct san_devices {
	uint32_t numbers[DISK_PLACES];
};

/* The two devices that a node has for the data and the log area of a labelled disk. */
struct san_member {
	uint32_t serial; /* in their identity; 0: there are none */
	uint32_t path;   /* that they map; 0: they fail all I/O */
};

struct san {
	struct mirror *mirror;
	uint32_t serials[SAN_DISKS];
	uint32_t numbers[NODES_MAX + 1][SAN_DISKS]; /* 0: it is absent there */
	uint8_t names[NODES_MAX + 1][SAN_DISKS];    /* where the name of each leads to */
	uint32_t made;                              /* serials and numbers so far */
	bool stranger_is_empty;
	/* Only of a labelled mirror. */
	uint32_t paths[NODES_MAX + 1][SAN_DISKS]; /* the numbers of the disks themselves, or 0 */
	uint32_t bare; /* a bit for each disk that has no label, and so is in tables itself */
	struct san_member members[NODES_MAX + 1][LEG_DEVICES];
};

/* After the mirror has got its log device. */
void san_init(struct san *san, struct mirror *mirror);
/* The place of a disk, or -1. */
int definition_place_of(const struct definition *definition, uint32_t disk);
/* The disk that has this number on that node, or SAN_NONE. */
uint32_t san_disk_at(const struct san *san, uint32_t node, uint32_t number);
/* The log area of the labelled disk that has this number itself, or SAN_NONE. */
uint32_t san_area_at(const struct san *san, uint32_t node, uint32_t number);
/* The index of the mirror to whose disks a number was given. */
uint32_t san_mirror_of(uint32_t number);
/* The disk is present on that node, and answers. */
bool san_works(const struct san *san, uint32_t node, uint32_t disk);
/* All names lead to the right disks on that node, and these work. */
bool san_is_in_order(const struct san *san, uint32_t node);
/* "" if that node sees none. */
void san_identify(const struct san *san, uint32_t node, uint32_t disk, char id[DISK_ID_SIZE]);

/* What a table says of the mirror. */
struct mirror_shape san_shape(const struct san *san, const struct definition *definition,
			      uint32_t region_count);
/* The mirror's own disks, as somebody finds them who makes no mistakes. */
struct san_devices san_right_devices(const struct san *san, const struct definition *definition,
				     uint32_t node);
struct san_devices san_named_devices(const struct san *san, const struct definition *definition,
				     uint32_t node);
void san_describe(const struct san *san, uint32_t node, const struct san_devices *devices,
		  const struct mirror_shape *shape, struct disk_list *list);

/* The devices that disk_set_choose() leads to, starting from the names. */
struct san_choice {
	struct san_devices devices; /* a stranger stays in its place */
	uint16_t absent, strangers;
};
/* `set`: NULL, or of another device-set number: the names count. */
struct san_choice san_choose(const struct san *san, const struct definition *names_of,
			     uint32_t node, const struct disk_set *set,
			     const struct mirror_shape *shape);

/* The number of the device that such a job opens if the table names `number`; 0: none. */
uint32_t san_choose_log(const struct san *san, const struct disk_job *job, uint32_t number);

/* --- labelled mirrors --- */

/* The mirror is a labelled one, and that disk has a label or can get one. */
bool san_is_member(const struct san *san, uint32_t disk);
/* The disk's own number on that node, whether it is a member or not; 0: it is absent. */
uint32_t san_path(const struct san *san, uint32_t node, uint32_t disk);
/* The number of the bare disk with that identity; 0: it is absent. */
uint32_t san_find_bare(const struct san *san, uint32_t node, const char *id);
/* The disk itself for a leg, and the one that it is on for a log area. */
uint32_t san_host_of(uint32_t disk);
/* False if the member for that leg or log area maps no disk, or one whose path is broken. True for any other mirror. */
bool san_member_works(const struct san *san, uint32_t node, uint32_t disk);
void san_new_label_id(struct san *san, uint32_t disk, char id[DISK_ID_SIZE]);
uint32_t san_disk_of_label(const char *id);
/* `id`: of a disk or of its log area. NULL: that node has none with this identity. */
struct san_member *san_find_member(struct san *san, uint32_t node, const char *id);
/* Makes it if need be, and returns the number of the device with that identity. */
uint32_t san_need_member(struct san *san, uint32_t node, const char *id);
void san_remove_members(struct san *san, uint32_t node);
/* Of MAJOR:MINOR. */
uint32_t san_parse_number(const char *number);

/* --- accidents; `nodes` are bits --- */

void san_vanish(struct san *san, uint32_t nodes, uint32_t disk);
/* The log device vanishes, and what a table calls it leads to the stranger. Only while no daemon has it open. */
void san_stranger_takes_log_number(struct san *san, uint32_t nodes);
/* All disks that are absent come back, under new numbers. */
void san_return(struct san *san);
/* Places are those of the mirror's present definition. */
void san_swap_names(struct san *san, uint32_t node, uint8_t place, uint8_t other);
void san_name_stranger(struct san *san, uint32_t nodes, uint8_t place);
/* All names lead to the mirror's disks again. */
void san_mend_names(struct san *san);
/* The disk is gone for good. A blank one with another identity has its name on all nodes. */
void san_exchange(struct san *san, uint32_t disk);

#endif
