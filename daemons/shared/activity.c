/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/activity.h"

#include <stdarg.h>
#include <stdio.h>

static char present[ACTIVITY_SIZE];
static void (*show_text)(const char *text);

void activity_begin(const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(present, sizeof(present), format, values);
	va_end(values);
	if (show_text)
		show_text(present);
}

void activity_end(void)
{
	activity_begin("%s", "");
}

const char *activity_text(void)
{
	return present;
}

void activity_show_with(void (*show)(const char *text))
{
	show_text = show;
}
