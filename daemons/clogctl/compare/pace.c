/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/pace.h"

#define MS_PER_S 1000

uint64_t pace_rest_ms(uint64_t limit, uint64_t bytes, uint64_t took_ms)
{
	uint64_t wanted_ms;

	if (!limit)
		return took_ms;
	wanted_ms = bytes * MS_PER_S / limit;
	return wanted_ms > took_ms ? wanted_ms - took_ms : 0;
}

uint64_t pace_rate(uint64_t bytes, uint64_t took_ms)
{
	return took_ms < MS_PER_S ? 0 : (uint64_t)((double)bytes * MS_PER_S / (double)took_ms);
}
