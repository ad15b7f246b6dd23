/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/ctl_access.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/turn.h"

struct users {
	bool has_group;
	gid_t gid;
	uid_t *members;
	size_t member_count;
};

struct ctl_access {
	struct users changers, readers;
	struct log_limit refusals;
};

static void add_members(struct users *users, char *const *names)
{
	for (; *names; names++) {
		const struct passwd *user = getpwnam(*names);

		if (!user)
			continue;
		users->members = memory_resize(users->members,
					       (users->member_count + 1) * sizeof(*users->members));
		users->members[users->member_count++] = user->pw_uid;
	}
}

/* 0 or a negative errno. */
static int look_up(const char *group, struct users *users)
{
	const struct group *found;
	int error;

	if (!group || strcmp(group, "root") == 0)
		return 0;
	errno = 0;
	found = getgrnam(group);
	if (!found) {
		error = errno ? -errno : -ENOENT;
		log_error("there is no group '%s'", group);
		return error;
	}
	users->has_group = true;
	users->gid = found->gr_gid;
	add_members(users, found->gr_mem);
	return 0;
}

struct ctl_access *ctl_access_new(const char *group, const char *read_group)
{
	struct ctl_access *access = memory_new(1, sizeof(*access));
	int error = look_up(group, &access->changers);

	if (!error)
		error = look_up(read_group, &access->readers);
	if (!error)
		return access;
	ctl_access_free(access);
	errno = -error;
	return NULL;
}

void ctl_access_free(struct ctl_access *access)
{
	if (!access)
		return;
	free(access->changers.members);
	free(access->readers.members);
	free(access);
}

bool ctl_access_has_groups(const struct ctl_access *access)
{
	return access->changers.has_group || access->readers.has_group;
}

static bool is_among(const struct users *users, const struct ucred *peer)
{
	for (size_t i = 0; i < users->member_count; i++)
		if (users->members[i] == peer->uid)
			return true;
	return users->has_group && peer->gid == users->gid;
}

enum ctl_greeting ctl_access_check(struct ctl_access *access, int descriptor)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);
	unsigned skipped;

	if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size))
		return CTL_REFUSED;
	if (peer.uid == 0 || peer.uid == geteuid() || is_among(&access->changers, &peer))
		return CTL_MAY_CHANGE;
	if (is_among(&access->readers, &peer))
		return CTL_MAY_READ;
	if (log_limit_pass(&access->refusals, &skipped)) {
		turn_take();
		log_notice("refused a control connection of user %u (%u more before)", peer.uid,
			   skipped);
		turn_give();
	}
	return CTL_REFUSED;
}
