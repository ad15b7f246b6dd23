/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All fields of the structures on a labelled leg, and ways to change them. */
#ifndef CLOGD_SIM_DAMAGE_FIELDS_H
#define CLOGD_SIM_DAMAGE_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mirror;

#define DAMAGE_NAME_SIZE 160

struct damage {
	uint32_t leg;
	uint32_t
		turn; /* chooses the change for a field on which all changes have the same effect */
	/* The rest is all zero before the first damage_next(). */
	size_t count;
	const struct damage_structure *structure;
	const struct damage_field *field;
	enum { CHANGE_FLIP, CHANGE_ZERO, CHANGE_ONES, CHANGE_HIGHER, CHANGES } change;
};

/* False: all have been gone through. */
bool damage_next(struct damage *damage);
bool damage_is_of_label(const struct damage *damage);
void damage_describe(const struct damage *damage, char name[DAMAGE_NAME_SIZE]);
/* False: the field has that value already, or the leg lacks the structure. Only slots may be lacking. */
bool damage_apply(struct mirror *mirror, const struct damage *damage);

#endif
