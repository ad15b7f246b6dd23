/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What lists of processes show as the command line. For processes that do one thing after another. Not thread safe. */
#ifndef CLOGD_DAEMONS_PROCESS_TITLE_H
#define CLOGD_DAEMONS_PROCESS_TITLE_H

#include <stddef.h>

/* Gives up the arguments of main(), whose memory holds the title. Without this call, titles stay as they are. */
void process_title_init(int argc, char **argv);
/* `words` has a null byte after each word. What does not fit is cut off. */
void process_title_set(const char *words, size_t size);

#endif
