/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/leg_errors.h"

#include <string.h>

#include "daemons/shared/mirror_line.h"

/*
 * Copies read the first leg, so a failed one says of it that a place cannot be read. Another complete leg takes over then.
 * Is there none, another table would only meet that place again: nothing is held for it, and the other regions are copied.
 */
static bool is_unreadable_place(char letter, size_t leg, size_t complete)
{
	return letter == 'S' && leg == 0 && complete == 1;
}

/* After an error the kernel reads another leg, and never goes back: with the last one it fails all reads. */
static bool is_none_read(const char *letters)
{
	return letters[strspn(letters, "R")] == '\0';
}

bool leg_errors_count(const char *letters, size_t leg, size_t complete)
{
	if (!letters[leg])
		return false;
	return is_none_read(letters) || (strchr(MIRROR_LETTERS_OF_WRITES, letters[leg]) &&
					 !is_unreadable_place(letters[leg], leg, complete));
}

/* With one complete leg, reads go past the mirror target. */
bool leg_errors_stop_reads(const char *status, size_t complete)
{
	char letters[MIRROR_LETTERS_SIZE];

	return complete > 1 && mirror_line_letters(status, letters) && letters[0] == 'R' &&
	       mirror_line_is_resyncing(status);
}
