/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/level_text.h"

#include <syslog.h>

#include "common/quantity_text.h"

static const struct {
	int priority;
	const char *shown;
	const char *typed;
} levels[] = {
	{LOG_ERR, "error", "error err errors"},
	{LOG_WARNING, "warning", "warning warn warnings"},
	{LOG_NOTICE, "notice", "notice"},
	{LOG_INFO, "info", "info information informational"},
	{LOG_DEBUG, "debug", "debug"},
};
#define LEVEL_COUNT (sizeof(levels) / sizeof(levels[0]))

int level_parse(const char *text)
{
	for (size_t i = 0; i < LEVEL_COUNT; i++)
		if (quantity_is_word(text, levels[i].typed))
			return levels[i].priority;
	return -1;
}

const char *level_word(int priority)
{
	for (size_t i = 0; i < LEVEL_COUNT; i++)
		if (levels[i].priority == priority)
			return levels[i].shown;
	return "";
}
