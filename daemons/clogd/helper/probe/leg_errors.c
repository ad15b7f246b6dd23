/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/leg_errors.h"

#include <string.h>

#include "daemons/shared/dm/mirror_line.h"

/* Copies read the first leg, so a failed one says of it that a place cannot be read. */
bool leg_errors_are_of_reads(const char *letters, size_t leg)
{
	return letters[leg] == 'R' || (letters[leg] == 'S' && leg == 0);
}

/*
 * While a leg is incomplete, reads go past the mirror target, and it goes on copying from the first leg. Nothing is held for a
 * place that this leg cannot read, and another table would only meet that place again.
 */
static bool is_unreadable_place(const char *letters, size_t leg, size_t complete)
{
	return leg_errors_are_of_reads(letters, leg) && complete < strlen(letters);
}

/* After an error the kernel reads another leg, and never goes back: with the last one it fails all reads. */
static bool is_none_read(const char *letters)
{
	return letters[strspn(letters, "R")] == '\0';
}

/*
 * The kernel reads the regions that are out of sync from the first leg only, and after any error of that leg not at all. With one
 * complete leg, reads go past the mirror target.
 */
static bool stops_reads_in_resync(char letter, size_t leg, size_t complete)
{
	return letter == 'R' && leg == 0 && complete > 1;
}

bool leg_errors_count(const char *letters, size_t leg, size_t complete, bool is_resyncing)
{
	char letter = letters[leg];

	if (!letter)
		return false;
	if (is_none_read(letters) || (is_resyncing && stops_reads_in_resync(letter, leg, complete)))
		return true;
	return strchr(MIRROR_LETTERS_OF_WRITES, letter) &&
	       !is_unreadable_place(letters, leg, complete);
}
