/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "daemons/shared/client/client.h"

#define STRING_OF(text) #text
#define STRING(number)  STRING_OF(number)

const char *client_error_text(int error)
{
	switch (error) {
	case -ENOENT:
		return "no clogd runs on this node";
	case -EACCES:
		return "clogd does not answer this user: only root, and members of the groups in "
		       "its settings 'group' and 'read-group'";
	case -EPERM:
		return "this user may only read the status: that needs root, or the group in "
		       "clogd's setting 'group'";
	case -ETIMEDOUT:
		return "clogd does not answer within " STRING(
			CLIENT_TIMEOUT_S) " s: it hangs or is stopped";
	case -ECONNRESET:
		return "clogd ended before it answered";
	case -EBUSY:
		return "clogd is busy with other connections; try again";
	case -EPROTO:
		return "the running clogd has another version than clogctl: restart clogd";
	case -EBADMSG:
		return "cannot read clogd's answer: clogd and clogctl may have different versions";
	case -EINTR:
		return "interrupted while waiting for clogd";
	default:
		return strerror(-error);
	}
}
