/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the target asks clogd beyond the requests of the kernel's mirror. The kernel's log for programs has no request to spare, so
 * a question takes the place of the region in IS_CLEAN. The answer has 32 bits, and is 0 after any error. The daemon's side is
 * cluster/engine/tables/orders.c.
 */
#ifndef CLOGD_MODULE_TARGET_QUESTIONS_H
#define CLOGD_MODULE_TARGET_QUESTIONS_H

/* The target adds this word to those of its log. */
#define QUESTIONS_LOG_WORD "own_target"

/*
 * How many regions are in sync? GET_SYNC_COUNT does not serve: after the answer "all", the kernel's log would not pass on
 * GET_RESYNC_WORK any more until the next resume.
 */
#define QUESTION_SYNC_COUNT 0xffffffff00000000ULL
/* What may the target do? The answer is its orders. */
#define QUESTION_ORDERS 0xffffffff00000001ULL
/* The same, from a target that lets no write use a mark which was made before this question. */
#define QUESTION_ORDERS_ANEW 0xffffffff00000002ULL

/* So many legs, from the first on, have every completed write. 0: the table is not accepted, and nothing may be read. */
#define ORDERS_READABLE(orders) ((orders)&0xfU)
/* The one of these legs that is read first. */
#define ORDERS_FIRST(orders)            ((orders) >> 4 & 0xfU)
#define ORDERS_TO_READ(readable, first) ((readable) | (first) << 4)
/* Each read goes to the readable leg that has the fewest. */
#define ORDER_SPREAD_READS 0x100U
/* Another table is about to follow, so a read that no leg can serve waits for it. */
#define ORDER_EXPECT_TABLE 0x200U
/* Regions are out of sync: the target asks for some to copy, and ends its marks soon, because these keep other nodes from copying. */
#define ORDER_RESYNC 0x400U
/* For a short time, writes may use the marks that the target has. Without this order, each write needs a MARK of its own. */
#define ORDER_REUSE_MARKS 0x800U

#endif
