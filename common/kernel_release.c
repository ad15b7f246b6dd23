/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/kernel_release.h"

#include <stdlib.h>

bool kernel_release_crashes_in_mirror(const char *release)
{
	char *end;
	unsigned long long major = strtoull(release, &end, 10);
	unsigned long long minor = *end == '.' ? strtoull(end + 1, &end, 10) : 0;
	unsigned long long patch = *end == '.' ? strtoull(end + 1, &end, 10) : 0;

	if (major == 6)
		return minor > 18 || (minor == 18 && patch < 50);
	return major == 7 && (minor < 2 || (minor == 2 && patch < 4));
}
