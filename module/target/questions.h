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
/* What may the target do? The lower bits are FACTS, and the answer is its orders. */
#define QUESTION_ORDERS 0xffffffff80000000ULL
/* Which device-set number has this table, now that it uses only the legs in the lower bits? 0: ask again later. */
#define QUESTION_NUMBER 0xffffffff40000000ULL

#define QUESTIONS_KIND 0xffffffffc0000000ULL

/* A set of legs has a bit for each leg with which the table was loaded. */
#define QUESTIONS_ALL_LEGS 0x1ffU

/* The legs that the table's words name now. */
#define FACTS_SHOWN(question) ((unsigned int)(question)&QUESTIONS_ALL_LEGS)
/* Until the answer comes, no other leg is read, and nothing that a copy has read from another leg is written. */
#define FACTS_READABLE(question)       ((unsigned int)(question) >> 9 & QUESTIONS_ALL_LEGS)
#define FACTS_OF_LEGS(shown, readable) ((shown) | (readable) << 9)
/* No write will use a mark that was made before this question. */
#define FACT_ANEW 0x40000U
/* Writes wait because a leg has failed one. */
#define FACT_FAILED 0x80000U

/* The legs that have every completed write. None: the table is not accepted, and nothing may be read. */
#define ORDERS_READABLE(orders) ((orders)&QUESTIONS_ALL_LEGS)
/* The index of the one that is read first. */
#define ORDERS_FIRST(orders)            ((orders) >> 9 & 0xfU)
#define ORDERS_TO_READ(readable, first) ((readable) | (first) << 9)
/* The legs that no node uses any more. This table never uses them again. */
#define ORDERS_DROPPED(orders) ((orders) >> 17 & QUESTIONS_ALL_LEGS)
#define ORDERS_TO_DROP(legs)   ((legs) << 17)
/* Each read goes to the readable leg that has the fewest. */
#define ORDER_SPREAD_READS 0x2000U
/* Another table is about to follow, so a read that no leg can serve waits for it. */
#define ORDER_EXPECT_TABLE 0x4000U
/* Regions are out of sync: the target asks for some to copy, and ends its marks soon, because these keep other nodes from copying. */
#define ORDER_RESYNC 0x8000U
/* For a short time, writes may use the marks that the target has. Without this order, each write needs a MARK of its own. */
#define ORDER_REUSE_MARKS 0x10000U

#endif
