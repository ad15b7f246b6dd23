/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A claim is a locked file with the UUID. The check adds a newline. */
#include "daemons/shared/files/name_claim.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/ulog.h"

static int open_claim(const char *directory, const char *name, int flags)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.claim", directory, name);
	return open(path, flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600);
}

int name_claim_announce(const char *directory, const char *name, const char *uuid)
{
	struct flock lock = {.l_type = F_WRLCK};
	int claim = open_claim(directory, name, O_CREAT);
	int error = 0;

	if (claim < 0)
		return -errno;
	if (fcntl(claim, F_OFD_SETLK, &lock))
		error = -EBUSY;
	else if (ftruncate(claim, 0) || dprintf(claim, "%s", uuid) < 0)
		error = -errno;
	if (error)
		close(claim);
	return error ? error : claim;
}

bool name_claim_check(const char *directory, const char *name, const char *uuid)
{
	struct flock lock = {.l_type = F_WRLCK};
	char text[ULOG_UUID_SIZE + 1] = "";
	int claim = open_claim(directory, name, 0);
	bool is_granted;

	if (claim < 0)
		return true;
	if (fcntl(claim, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
		(void)!read(claim, text, sizeof(text) - 1);
	is_granted = strchr(text, '\n');
	text[strcspn(text, "\n")] = '\0';
	if (strcmp(text, uuid) == 0)
		(void)!pwrite(claim, "\n", 1, (off_t)strlen(uuid));
	close(claim);
	return !is_granted || strcmp(text, uuid) == 0;
}
