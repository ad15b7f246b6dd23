/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/change_note.h"

#include "daemons/shared/files/mirror_file.h"

#define ENDING ".changing"

void change_note_begin(const char *uuid, uint64_t sectors)
{
	if (mirror_file_write(uuid, ENDING, &sectors, sizeof(sectors)))
		mirror_file_touch(uuid, ENDING);
}

void change_note_end(const char *uuid)
{
	mirror_file_remove(uuid, ENDING);
}

bool change_note_exists(const char *uuid)
{
	return mirror_file_exists(uuid, ENDING);
}

uint64_t change_note_sectors(const char *uuid)
{
	uint64_t sectors;

	return mirror_file_read(uuid, ENDING, &sectors, sizeof(sectors)) == sizeof(sectors)
		       ? sectors
		       : 0;
}

bool change_note_any(void)
{
	return mirror_file_any(ENDING);
}
