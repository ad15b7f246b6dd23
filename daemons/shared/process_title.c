/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/process_title.h"

#include <string.h>

static char *title;
static size_t title_size;

void process_title_init(int argc, char **argv)
{
	title = argv[0];
	title_size = (size_t)(strchr(argv[argc - 1], '\0') + 1 - argv[0]);
}

void process_title_set(const char *words, size_t size)
{
	if (!title)
		return;
	memset(title, 0, title_size);
	memcpy(title, words, size < title_size ? size : title_size - 1);
}
