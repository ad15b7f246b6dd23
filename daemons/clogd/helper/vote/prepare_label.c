/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/vote/prepare_label.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/tasks/label_task.h"

/* --- clogctl --- */

/* For execlp(): the one beside this program, which has the same version; else the search path decides. */
static void find_clogctl(char path[PATH_MAX])
{
	ssize_t length = readlink("/proc/self/exe", path, PATH_MAX - sizeof("clogctl"));
	char *slash = length > 0 ? memrchr(path, '/', (size_t)length) : NULL;

	if (slash)
		memcpy(slash + 1, "clogctl", sizeof("clogctl"));
	if (!slash || access(path, X_OK))
		memcpy(path, "clogctl", sizeof("clogctl"));
}

static _Noreturn void execute(const char *path, const char *text, int errors)
{
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (dup2(errors, STDERR_FILENO) >= 0 && dup2(nothing, STDIN_FILENO) >= 0 &&
	    dup2(nothing, STDOUT_FILENO) >= 0)
		execlp(path, "clogctl", LABEL_TASK_COMMAND, text, (char *)NULL);
	fprintf(stderr, "cannot run %s: %s\n", path, strerror(errno));
	_exit(EXIT_FAILURE);
}

/* The first line that is no warning, without the name of the command. */
static void read_reason(int errors, struct vote *vote)
{
	FILE *stream = fdopen(errors, "r");
	char *line = NULL;
	size_t size = 0;

	while (stream && getline(&line, &size, stream) > 0) {
		const char *text =
			strncmp(line, "clogctl", strlen("clogctl")) == 0 && strstr(line, ": ")
				? strstr(line, ": ") + 2
				: line;

		if (!*vote->reason && strncmp(text, "warning: ", strlen("warning: ")) != 0)
			(void)vote_refuse(vote, "%.*s", (int)strcspn(text, "\n"), text);
	}
	free(line);
	if (stream)
		(void)fclose(stream);
}

bool prepare_run_clogctl(const struct prepare_request *request, struct vote *vote)
{
	char path[PATH_MAX];
	int status = 1;
	int ends[2];
	pid_t child;

	find_clogctl(path);
	if (pipe2(ends, O_CLOEXEC) || (child = fork()) < 0)
		return vote_refuse(vote, "cannot run clogctl: %s", strerror(errno));
	if (child == 0)
		execute(path, request->proposal->text, ends[1]);
	close(ends[1]);
	read_reason(ends[0], vote);
	(void)waitpid(child, &status, 0);
	if (status && !*vote->reason)
		return vote_refuse(vote, "clogctl has failed there");
	return status == 0;
}

/* --- a new mirror --- */

static bool check_found(const struct label_task_disk *wanted, const char *number, struct vote *vote)
{
	struct label_header header = {0};
	char name[DISK_NAME_SIZE];
	struct leg_disk disk;
	uint64_t sectors = new_disk_sectors(&DISK_ROOTS, number);

	disk_name(&DISK_ROOTS, number, name);
	leg_disk_identify(LEG_DISK_SYSFS, number, &disk);
	memcpy(header.hardware_id, wanted->disk.id, DISK_ID_SIZE);
	if (label_is_clone(&header, disk.identity))
		return vote_refuse(vote,
				   "%s has another WWID there (%s, %s), so it could not be told "
				   "from a clone",
				   wanted->disk.path, name, disk.identity);
	if (sectors < wanted->disk.sectors)
		return vote_refuse(vote, "%s has only %" PRIu64 " sectors there: rescan it", name,
				   sectors);
	return new_disk_is_free(name, number, vote->reason, sizeof(vote->reason));
}

static bool check_disk(const struct label_task_disk *wanted, struct vote *vote)
{
	const struct new_disk *disk = &wanted->disk;
	char number[DISK_NUMBER_SIZE] = "";

	/* A disk that keeps its data is known by its identity alone, of whatever kind that is. */
	if (new_disk_find(&DISK_ROOTS, disk, number) || (wanted->is_kept && *number))
		return check_found(wanted, number, vote);
	if (disk->token || wanted->is_kept)
		return vote_refuse(vote, "it does not see the disk %s", disk->path);
	/* A token must not go into a file system that is mounted here. Without an identity, the same name is the best guess. */
	if (!wanted->has_signature || !disk_scan_resolve(disk->path, number) ||
	    new_disk_sectors(&DISK_ROOTS, number) != disk->sectors)
		return true;
	new_disk_topmost(&DISK_ROOTS, number);
	return new_disk_is_free(disk->path, number, vote->reason, sizeof(vote->reason));
}

bool prepare_check_creation(const struct prepare_request *request, struct vote *vote)
{
	struct label_task_check check;
	struct dm_state state;

	if (!label_task_check_decode(request->json, &check))
		return vote_refuse(vote, "its clogd cannot read the request");
	if (dm_table_state(check.name, &state) == 0 && state.exists)
		return vote_refuse(vote, "it has a device /dev/mapper/%s already", check.name);
	if (*check.claim && !name_claim_check(PROCESS_RUN_DIR, check.name, check.claim))
		return vote_refuse(vote, "another command is creating %s there", check.name);
	for (size_t i = 0; i < check.count; i++)
		if (!check_disk(&check.disks[i], vote))
			return false;
	return true;
}
