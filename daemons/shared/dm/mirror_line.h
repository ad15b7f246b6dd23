/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parameters of a mirror with a clustered log, as device-mapper has them:
 *
 *   <userspace | clogd | target> <count> <uuid> [integrated_flush] <clustered-disk DEVICE | clustered-core> <region size> [word...]
 *       <legs> {DEVICE OFFSET}... [<count> feature...]
 *
 * Taken apart, and put together again with other legs. Text in, text out.
 */
#ifndef CLOGD_DAEMONS_MIRROR_LINE_H
#define CLOGD_DAEMONS_MIRROR_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/ulog.h"

/* The types of log, to the kernel: its own, and that of the module dm-log-clogd. */
#define MIRROR_LOG_OF_KERNEL "userspace"
#define MIRROR_LOG_OF_MODULE "clogd"
/* In their place for the target of the module dm-clogd. That may have a single leg. */
#define MIRROR_LOG_OF_TARGET "target"

#define MIRROR_LINE_SIZE  2048 /* with NUL; what does not fit is refused */
#define MIRROR_LINE_WORDS 64
#define MIRROR_LEGS_MAX   9
#define MIRROR_NO_DEVICE  "0:0" /* in the place of an absent disk; the kernel refuses it */

struct mirror_leg {
	const char *device; /* MAJOR:MINOR */
	const char *offset; /* sectors */
};

struct mirror_line {
	char text[MIRROR_LINE_SIZE]; /* what the pointers below point into */
	const char *type;            /* of the log, to the kernel */
	const char *uuid;
	const char *log[MIRROR_LINE_WORDS]; /* from integrated_flush or the log's type on */
	size_t log_count;
	struct mirror_leg legs[MIRROR_LEGS_MAX];
	size_t leg_count;
	const char *features[MIRROR_LINE_WORDS];
	size_t feature_count;
	uint32_t devices_id; /* 0: it has none */
	/* MAJOR:MINOR of devices that may take the place of a leg. */
	const char *spares[MIRROR_LEGS_MAX];
	size_t spare_count;
	size_t first_leg; /* of the legs in their usual order, the one named first, from 0 (common/logargs.h) */
	bool is_nosync; /* for mirror_line_render() only: the legs are equal, and the line is to say so */
};

/* How long the first word is, if it is such a log's; 0: it is another's. */
size_t mirror_line_type_length(const char *parameters);

/* They are those of the module's own target. */
bool mirror_line_is_of_target(const char *parameters);

/* 0, or -EINVAL when it is not such a line. `line` must not be copied: it points into itself. */
int mirror_line_parse(const char *parameters, struct mirror_line *line);

/*
 * The line with these legs, and that number for them (0: none); with `log_in_memory`
 * without its log device. The words sync and nosync of a parsed line are left out: they were for
 * the first use of that table. 0, or -ENAMETOOLONG.
 */
int mirror_line_render(const struct mirror_line *line, uint32_t devices_id, bool log_in_memory,
		       const struct mirror_leg *legs, size_t leg_count,
		       char text[MIRROR_LINE_SIZE]);
/*
 * The letters in a mirror's status, one for each leg in the order of its table: A alive, D a write failed, F a flush, S a
 * copy, R a read; r a read of the own target, which goes on using that leg. False: it is no such status.
 */
#define MIRROR_LETTERS_SIZE 32
bool mirror_line_letters(const char *status, char letters[MIRROR_LETTERS_SIZE]);
/* The status does not count exactly all regions as in sync. A mirror with one leg may show one more, once. */
bool mirror_line_is_resyncing(const char *status);
/* Those errors that the kernel repeats no write for until it has another table; not R, for it reads another leg then. */
#define MIRROR_LETTERS_OF_WRITES "DFS"
/* The other legs keep their order. */
void mirror_legs_put_first(struct mirror_leg *legs, size_t position);
/* Puts legs and spares in their usual order, where another one was named first. */
void mirror_line_put_in_order(struct mirror_line *line);
/* The reverse, for a line whose legs end with its spares. Afterwards they no longer do. */
void mirror_line_put_first(struct mirror_line *line, size_t place);
/* Appends the spares to the legs, so that both are indexed by place. */
void mirror_line_add_spares(struct mirror_line *line);

/* The words of the log that can be changed while the mirror is in use. */
struct mirror_switches {
	bool block_on_error;
	bool integrated_flush;
};
struct mirror_switches mirror_line_switches(const struct mirror_line *line);
/* Gives the line these switches and this log device, which is borrowed; NULL: the log is in memory. */
void mirror_line_set_log(struct mirror_line *line, const char *device,
			 struct mirror_switches switches);
bool mirror_line_has_word(const struct mirror_line *line, const char *word);
/* By how much the device above it is shorter: see LOGARGS_RESERVE. */
uint64_t mirror_line_reserved_sectors(const struct mirror_line *line);
/* In sectors; 0: the line has none. */
uint64_t mirror_line_region_size(const struct mirror_line *line);
/* The log device; NULL: the log is in memory. */
const char *mirror_line_log_device(const struct mirror_line *line);

#endif
