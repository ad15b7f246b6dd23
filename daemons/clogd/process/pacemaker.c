/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/process/pacemaker.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Any user can listen at an abstract address, so the owner of the socket decides. */
bool pacemaker_is_running(void)
{
	/* libqb binds the whole of sun_path, with all its null bytes. */
	static const struct sockaddr_un address = {AF_UNIX, "\0stonith-ng"};
	int fencer = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct ucred owner;
	bool is_running;

	if (fencer < 0)
		return false;
	is_running = connect(fencer, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
		     getsockopt(fencer, SOL_SOCKET, SO_PEERCRED, &owner,
				&(socklen_t){sizeof(owner)}) == 0 &&
		     owner.uid == 0;
	close(fencer);
	return is_running;
}
