/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <unistd.h>

#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/files/label_file.h"

static const struct option options[] = {
	{"force", no_argument, NULL, 'f'},
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

struct wipe {
	const struct command *command;
	const char *path;
	struct guard guard;
	struct claims claims;
	struct label_disk disk;
};

/* It may have been wiped a moment ago. But whoever names a disk with other contents has made a mistake. */
static int report_no_label(const struct wipe *wipe)
{
	struct disk_probe probe;

	disk_probe_all(&wipe->path, 1, LABEL_DISK_PATIENT_MS, &probe);
	if (*probe.signature.type)
		return command_fail_to(
			wipe->command,
			"%s has no label of a mirror, but other contents (%s), which "
			"are left alone",
			wipe->path, probe.signature.type);
	printf("%s has no label\n", wipe->path);
	return CTL_FINE;
}

/* What this node cannot know about a label's mirror. */
static const char *find_doubt(const struct label *label, enum labelled_use use)
{
	struct label_record remembered;

	if (use == LABELLED_NO_DAEMON)
		return " (without clogd it is not known whether other nodes use it)";
	if (!label_file_load(label->header.uuid, &remembered))
		return " (this node does not know that mirror, so another cluster may be using it)";
	return "";
}

static int erase(struct wipe *wipe, enum labelled_use use)
{
	const struct label *label = &wipe->disk.label;
	const char *name = *label->header.name ? label->header.name : "an unknown mirror";
	int error;

	if (wipe->guard.is_dry_run) {
		printf("%s: the label of %s would be erased\n", wipe->path, name);
		return CTL_FINE;
	}
	guard_add_loss(&wipe->guard, "%s has the label of %s, and loses its copy of the data%s",
		       wipe->path, name, find_doubt(label, use));
	if (!guard_allows(&wipe->guard))
		return CTL_ATTENTION;
	/* What another program has written must stay. */
	if (label->kind == LABEL_DAMAGED || *wipe->disk.signature)
		wipe->claims.disks[0].use = CLAIM_ONLY_CHECK;
	if (!claims_take(&wipe->claims))
		return command_fail_to(wipe->command, "%s", wipe->claims.reason);
	error = label_disk_erase(wipe->disk.number,
				 label->kind == LABEL_VALID ? label->header.id : NULL);
	if (error)
		return command_fail_to(wipe->command, "cannot erase the label of %s: %s",
				       wipe->path, label_disk_error_text(error));
	printf("%s: the label of %s is erased\n", wipe->path, name);
	return CTL_FINE;
}

static int wipe_disk(struct wipe *wipe)
{
	const struct label *label = &wipe->disk.label;
	enum labelled_use use;
	int status;

	(void)claims_add(&wipe->claims, wipe->path, wipe->disk.number, CLAIM_TO_OVERWRITE);
	if (!claims_survey(&wipe->claims))
		return command_fail_to(wipe->command, "%s", wipe->claims.reason);
	label_disk_read(&wipe->disk, 1, LABEL_DISK_PATIENT_MS);
	if (wipe->disk.error)
		return command_fail_to(wipe->command, "cannot read %s: %s", wipe->path,
				       label_disk_error_text(wipe->disk.error));
	if (label->kind == LABEL_NONE)
		return report_no_label(wipe);
	use = *label->header.uuid ? labelled_find_use(label) : LABELLED_UNUSED;
	/* The mirror does not count on a clone. */
	if (use == LABELLED_IN_USE && !label_disk_is_clone(&wipe->disk))
		return command_fail_to(
			wipe->command,
			"%s belongs to the mirror %s, which is up: remove the leg, or "
			"run 'clogctl down %s' first",
			wipe->path, label->header.name, label->header.name);
	if (use == LABELLED_UNDECIDED)
		return command_fail_to(wipe->command,
				       "clogd has no quorum, or has not heard from the other nodes "
				       "yet whether they use %s: try again",
				       wipe->path);
	status = labelled_need_unused(wipe->command, wipe->path, wipe->disk.number,
				      wipe->claims.node != 0);
	if (!status)
		status = erase(wipe, use);
	claims_release(&wipe->claims);
	return status;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct wipe wipe = {
		.command = command, .guard.command = command, .claims.command = command};
	struct labelled_name name;
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		wipe.guard.is_forced |= option == 'f';
		wipe.guard.is_dry_run |= option == 'n';
	}
	if (argc - optind != 1)
		return command_fail(command, "name one disk");
	status = labelled_need_root(command);
	if (!status)
		status = labelled_resolve(command, argv[optind], wipe.disk.number);
	if (status)
		return status;
	name = labelled_disk_name(wipe.disk.number);
	wipe.path = access(argv[optind], F_OK) == 0 ? argv[optind] : name.text;
	return wipe_disk(&wipe);
}

const struct command wipe_command = {
	.name = "wipe",
	.arguments = "[--force] [--dry-run] DISK",
	.summary = "erase the label of a disk",
	.help = "Erases the label, so that the disk no longer belongs to its mirror and can be\n"
		"used for something else. wipefs does not know this label. A disk of a mirror\n"
		"that is up on any node is refused. The data is not overwritten.\n"
		"\n"
		"  --force    do not ask; needed without a terminal\n"
		"  --dry-run  only check, and say what would be done\n"
		"\n"
		"Exit status: 0 the disk has no label now; 1 refused; 2 wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl wipe /dev/sdc\n",
	.run = run,
};
