/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/checks/check.h"

#include <stdarg.h>

#include "tests/sim/checks/check_internal.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/world.h"

void check_init(struct world *world)
{
	world->checks = arena_new(&world->arena, sizeof(*world->checks));
}

void check_fail(struct world *world, const char *format, ...)
{
	va_list arguments;

	if (world->failed)
		return;
	world->failed = true;
	va_start(arguments, format);
	vsnprintf(world->failure, sizeof(world->failure), format, arguments);
	va_end(arguments);
	TRACE(world, 0, "FAILED: %s", world->failure);
}

/* The other cases are documented only for other configurations, whatever exposure.c has found. */
static uint32_t documented_for(const struct settings *settings)
{
	if (!settings_have_full_promise(settings))
		return ~0U;
	return EXCUSE_BIT(EACH_LEG_FAILED) | EXCUSE_BIT(FIRST_LEG_IN_RESYNC);
}

void check_violated(struct world *world, const struct violation *violation, const char *format, ...)
{
	uint32_t exposure = exposure_of(world, violation) & documented_for(&world->settings);
	uint32_t excuses = excuses_for(exposure | world->checks->excuses, violation->kind);
	char text[sizeof(world->failure)];
	enum excuse excuse;
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	if (!excuses) {
		check_fail(world, "%s", text);
		return;
	}
	excuse = (enum excuse)__builtin_ctz(excuses);
	TRACE(world, 0, "EXCUSED (%s): %s", excuse_name(excuse), text);
	if (!world->excused)
		snprintf(world->first_excused, sizeof(world->first_excused), "%s", text);
	world->excused |= 1U << excuse;
	world->excused_kinds[excuse] |= violation->kind;
}
