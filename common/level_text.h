/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Log levels as people type them: "warning", "WARN", "err". The numbers are syslog's priorities. */
#ifndef CLOGD_COMMON_LEVEL_TEXT_H
#define CLOGD_COMMON_LEVEL_TEXT_H

/* For messages that refuse a level: "'x' is not " LEVEL_WORDS. */
#define LEVEL_WORDS "one of error, warning, notice, info and debug"

/* -1 for any other text. */
int level_parse(const char *text);
/* One of the words in LEVEL_WORDS; "" for any other priority. */
const char *level_word(int priority);

#endif
