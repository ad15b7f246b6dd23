/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The configuration file: lines of `name = value`, names as of the long
 * options; `name: value`, capitals, `_` for `-`, quotes, a byte order mark and
 * any line ends are taken too. It is UTF-8. A `#` or `;` at the start of a line or
 * behind a blank begins a comment.
 */
#ifndef CLOGD_DAEMONS_CONFIG_FILE_H
#define CLOGD_DAEMONS_CONFIG_FILE_H

#include <stdio.h>

#include "daemons/clogd/settings/settings.h"

#define CONFIG_FILE_DEFAULT "/etc/clogd/clogd.conf"

/* The line that each setting was last set in, by its index in settings[]; 0: in none. */
struct config_lines {
	unsigned line[SETTINGS_COUNT];
};

/*
 * Sets what the file says. Each line that is wrong is told of on `errors`, with
 * file, line number and what is allowed; warnings go there too.
 * 0; -EINVAL when a line was wrong; or why the file cannot be read, which is left
 * to the caller to tell.
 */
int config_file_read(const char *path, struct options *options, struct config_lines *lines,
		     FILE *errors);

#endif
