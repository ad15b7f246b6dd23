/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the disks on this node and then on all, labels them, and starts the mirror on this node and then on all. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/size_text.h"
#include "common/text_append.h"
#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/disks/disk_token.h"
#include "daemons/clogctl/labels/create_check.h"
#include "daemons/clogctl/labels/zeroing.h"
#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/start/on_node.h"
#include "daemons/clogctl/tables/table_line.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/labelled_up.h"
#include "daemons/shared/tasks/label_task.h"

#define CHECK_S 60

static const struct option options[] = {
	{"spare", required_argument, NULL, 'p'},
	{"size", required_argument, NULL, 's'},
	{"region-size", required_argument, NULL, 'r'},
	{"keep-data", no_argument, NULL, 'k'},
	{"nosync", no_argument, NULL, 'y'},
	{"full-copy", no_argument, NULL, 'c'},
	{"without-fencing", no_argument, NULL, 'w'},
	{"force", no_argument, NULL, 'f'},
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

struct creation {
	const struct command *command;
	struct create_request request;
	const char *spares[LEGS_MAX];
	bool is_without_fencing;
	struct guard guard;
	struct claims claims;
	struct labelled_node node;
	struct labelled_list list;
	struct create_plan plan;
	struct label_header headers[LEGS_MAX];
	char uuid[ULOG_UUID_SIZE];
};

static bool is_kept(const struct creation *creation, size_t index)
{
	return creation->request.keeps_data && index == 0;
}

/* --- the command line --- */

static int parse_size(const struct command *command, const char *option, uint64_t *sectors)
{
	if (size_parse_sectors(optarg, sectors) && *sectors && *sectors < UINT64_MAX / 1024)
		return 0;
	return command_fail(command,
			    "--%s: '%s' is not a whole number of 512-byte sectors: give a number "
			    "of sectors, or a size with " SIZE_UNITS,
			    option, optarg);
}

static int parse_option(int option, struct creation *creation)
{
	struct create_request *request = &creation->request;

	request->keeps_data |= option == 'k';
	creation->guard.is_forced |= option == 'f';
	creation->request.is_nosync |= option == 'y';
	creation->request.is_full_copy |= option == 'c';
	creation->is_without_fencing |= option == 'w';
	creation->guard.is_dry_run |= option == 'n';
	if (option == 's')
		return parse_size(creation->command, "size", &request->size_sectors);
	if (option == 'r')
		return parse_size(creation->command, "region-size", &request->region_size_sectors);
	if (option == 'p' && request->spare_count++ < LEGS_MAX)
		creation->spares[request->spare_count - 1] = optarg;
	return option == '?' ? CTL_USAGE : 0;
}

static int parse(int argc, char **argv, struct creation *creation)
{
	const struct command *command = creation->command;
	struct create_request *request = &creation->request;
	size_t leg_count;
	int status = 0;
	int option;

	while (!status && (option = command_option(command, argc, argv, options)) != -1)
		status = parse_option(option, creation);
	if (status)
		return status;
	if (argc - optind < 3)
		return command_fail(command, "give a name and at least two disks");
	request->name = argv[optind++];
	leg_count = (size_t)(argc - optind);
	if (labelled_name_flaw(request->name))
		return command_fail(command, "'%s': %s", request->name,
				    labelled_name_flaw(request->name));
	if (leg_count + request->spare_count > LEGS_MAX)
		return command_fail(command, "a mirror has at most %d legs and spares", LEGS_MAX);
	if (request->keeps_data && creation->request.is_nosync)
		return command_fail(command, "'--keep-data' and '--nosync' exclude each other: the "
					     "data has to be copied");
	if (creation->request.is_full_copy && creation->request.is_nosync)
		return command_fail(command, "'--full-copy' and '--nosync' exclude each other");
	request->count = leg_count + request->spare_count;
	for (size_t i = 0; i < request->count && !status; i++) {
		struct create_disk *disk = &request->disks[i];

		disk->path = leg_name_new_disk(i < leg_count ? argv[(size_t)optind + i]
							     : creation->spares[i - leg_count],
					       disk->found);
		status = labelled_resolve(command, disk->path, disk->disk.number);
	}
	return status;
}

/* --- the name --- */

/* How many of the given disks belong to that mirror. */
static size_t count_given(const struct creation *creation, const struct label_record *record)
{
	size_t count = 0;

	for (size_t i = 0; i < creation->request.count; i++) {
		const struct label_disk *disk = &creation->request.disks[i].disk;
		const char *id = is_kept(creation, i) ? disk->hardware_id : disk->label.header.id;

		count += label_record_place_of(record, id) >= 0;
	}
	return count;
}

/* Of a mirror that this node only remembers, and whose labels are gone, nothing is left to lose. */
static bool holds_name(const struct creation *creation, const struct label_reading *reading)
{
	const struct label_record *record = &reading->newest;

	for (uint8_t place = 0; place < record->shape.count; place++)
		if (!label_is_id(record->members[place].id))
			return true;
	return reading->group.count >
	       (creation->guard.is_forced ? count_given(creation, record) : 0);
}

static void scan(struct creation *creation)
{
	labelled_list_free(&creation->list);
	labelled_list_take(&creation->list);
	labelled_list_judge(&creation->list, &creation->node.cluster);
}

/* Unless `may_finish` is false, it sets the UUID if an earlier command was interrupted after it had labelled these disks. */
static int check_name(struct creation *creation, bool may_finish)
{
	const struct create_request *request = &creation->request;
	int status = CTL_FINE;

	scan(creation);
	for (size_t i = 0; i < creation->list.count && !status; i++) {
		const struct labelled_mirror *mirror = &creation->list.mirrors[i];
		struct label_reading *reading;

		if (strcmp(mirror->name, request->name) != 0 || mirror->owner != LABEL_OWN)
			continue;
		reading = labelled_list_read(&creation->list, mirror->uuid);
		if (may_finish && label_has_option(&reading->newest, LABELLED_UNFINISHED) &&
		    reading->newest.shape.count == request->count &&
		    count_given(creation, &reading->newest) == request->count)
			memcpy(creation->uuid, mirror->uuid, sizeof(creation->uuid));
		else if (holds_name(creation, reading))
			status = command_fail_to(
				creation->command,
				"a mirror %s exists already: start it with 'clogctl "
				"up', or remove it with 'clogctl destroy'",
				request->name);
		free(reading);
	}
	return status;
}

/* --- the other nodes --- */

static int ask_nodes(const struct creation *creation, const struct label_task_check *check)
{
	struct json_object *task = label_task_check_encode(check);
	int status = propose_task(creation->command, "clogctl-create", task, CHECK_S);

	json_object_put(task);
	return status;
}

/* Each node has to find a token on each disk. A refusal leaves the disks as they were. */
static int prove_shared(const struct creation *creation, struct label_task_check *check)
{
	struct disk_token *tokens = memory_new(LEGS_MAX, sizeof(*tokens));
	uint64_t purpose = bytes_hash(BYTES_HASH_START, creation->uuid, strlen(creation->uuid));
	int status = CTL_FINE;

	for (size_t i = 0; i < check->count && !status; i++) {
		struct new_disk *disk = &check->disks[i].disk;
		int error = is_kept(creation, i) ? 0 : disk_token_write(&tokens[i], disk, purpose);

		if (error)
			status = command_fail_to(creation->command, "cannot write to %s: %s",
						 disk->path, strerror(-error));
	}
	if (!status)
		status = ask_nodes(creation, check);
	for (size_t i = check->count; status && i-- > 0;)
		disk_token_withdraw(&tokens[i]);
	free(tokens);
	return status;
}

/* It lasts until this process ends. */
static int claim_name(const struct creation *creation, struct label_task_check *check)
{
	int claim = name_claim_announce(PROCESS_RUN_DIR, check->name, creation->uuid);

	memcpy(check->claim, creation->uuid, sizeof(check->claim));
	if (claim == -EBUSY)
		return command_fail_to(creation->command, "another command is creating %s",
				       check->name);
	return claim < 0 ? command_fail_to(creation->command, "cannot write to %s: %s",
					   PROCESS_RUN_DIR, strerror(-claim))
			 : CTL_FINE;
}

static int check_nodes(struct creation *creation)
{
	const struct create_request *request = &creation->request;
	struct label_task_check check = {.count = request->count};
	int status = CTL_FINE;

	(void)snprintf(check.name, sizeof(check.name), "%s", request->name);
	for (size_t i = 0; i < request->count; i++) {
		if (!disk_token_describe(request->disks[i].path, &check.disks[i].disk))
			return command_fail_to(creation->command,
					       "%s is gone, or its name is too long",
					       request->disks[i].path);
		check.disks[i].is_kept = is_kept(creation, i);
		check.disks[i].has_signature = *request->disks[i].probe.signature.type;
	}
	/* The administrator is asked only about disks that no node uses. The answer may take long, so the nodes check again below. */
	if (creation->guard.is_dry_run || guard_must_ask(&creation->guard))
		status = ask_nodes(creation, &check);
	if (!status && !guard_allows(&creation->guard))
		status = CTL_ATTENTION;
	if (status || creation->guard.is_dry_run)
		return status;
	status = claim_name(creation, &check);
	if (!status)
		status = ask_nodes(creation, &check);
	/* The command that had the name until a moment ago may have labelled its disks, and been killed. */
	if (!status)
		status = check_name(creation, false);
	*check.claim = '\0';
	if (!status && !claims_take(&creation->claims))
		status = command_fail_to(creation->command, "%s", creation->claims.reason);
	return status ? status : prove_shared(creation, &check);
}

/* --- the labels --- */

static void make_headers(struct creation *creation)
{
	const struct create_request *request = &creation->request;
	const struct label_header *layout = &creation->plan.layout;

	for (size_t i = 0; i < request->count; i++) {
		struct label_header *header = &creation->headers[i];

		label_disk_new_header(request->disks[i].disk.number, header);
		/* clogd's messages show the end of the UUID. */
		if (i == 0)
			(void)snprintf(creation->uuid, sizeof(creation->uuid), "%s-%s",
				       header->id + strlen(header->id) - LABELLED_UUID_DIGITS,
				       request->name);
		(void)snprintf(header->name, sizeof(header->name), "%s", request->name);
		memcpy(header->uuid, creation->uuid, sizeof(header->uuid));
		header->log_offset_bytes = layout->log_offset_bytes;
		header->log_bytes = layout->log_bytes;
		header->data_offset_bytes = layout->data_offset_bytes;
	}
}

static void make_record(const struct creation *creation, struct label_record *record)
{
	const struct create_request *request = &creation->request;

	*record = (struct label_record){
		.region_size_sectors = (uint32_t)request->region_size_sectors,
		.shape = {.devices_id = 1,
			  .count = (uint8_t)request->count,
			  .spares = (uint8_t)request->spare_count,
			  .has_log = true,
			  .size_sectors =
				  creation->plan.size_sectors + creation->plan.reserved_sectors,
			  .sector_bytes = creation->plan.sector_bytes},
		.set_generation = 1,
	};
	memcpy(record->name, creation->headers[0].name, sizeof(record->name));
	memcpy(record->uuid, creation->uuid, sizeof(record->uuid));
	label_set_owner(record, &creation->node.cluster);
	for (size_t i = 0; i < request->count; i++) {
		const struct label_header *header = &creation->headers[i];

		memcpy(record->members[i].id,
		       is_kept(creation, i) ? header->hardware_id : header->id, DISK_ID_SIZE);
	}
	label_make_stand_in(record->uuid, record->members[LEGS_LOG_PLACE].id);
	(void)label_set_option(record, LABELLED_RESERVE, creation->plan.reserved_sectors > 0);
	(void)label_set_option(record, LABELLED_UNFINISHED, true);
}

static int zero_disks(const struct creation *creation)
{
	const struct create_request *request = &creation->request;
	const struct create_plan *plan = &creation->plan;
	struct zeroing zeroing = {.command = creation->command,
				  .range.end = plan->size_sectors + plan->reserved_sectors,
				  .count = request->count};
	enum zeroing_result result;

	if (request->keeps_data || request->is_nosync || request->is_full_copy)
		return CTL_FINE;
	for (size_t i = 0; i < request->count; i++) {
		memcpy(zeroing.disks[i].number, request->disks[i].disk.number, DISK_NUMBER_SIZE);
		memcpy(zeroing.disks[i].id, creation->headers[i].id, DISK_ID_SIZE);
		zeroing.disks[i].is_spare = i >= request->count - request->spare_count;
	}
	result = zeroing_run(&zeroing);
	/* The first disk will be copied, so the mirror would show what that has had. */
	if (result == ZEROING_UNABLE && !request->disks[0].contents.is_empty) {
		zeroing.count = 1;
		zeroing.transfers_zeros = true;
		result = zeroing_run(&zeroing);
		if (result == ZEROING_UNABLE)
			return command_fail_to(creation->command,
					       "cannot erase the former data of %s",
					       request->disks[0].path);
	}
	if (result == ZEROING_STOPPED)
		return command_fail_to(creation->command,
				       "another program has taken one of the disks");
	return CTL_FINE;
}

/* The mirror exists from its first record on, so all else is done before that. */
static int write_labels(const struct creation *creation)
{
	const struct create_request *request = &creation->request;
	struct label_reading *reading = memory_new(1, sizeof(*reading));
	struct label_record record;
	int status = CTL_FINE;

	for (size_t i = request->keeps_data; i < request->count && !status; i++) {
		const struct create_disk *disk = &request->disks[i];
		/* As with mdadm --assume-clean, people use --nosync to get at the data of a mirror that has lost its labels. */
		int error = label_disk_format(disk->disk.number, &creation->headers[i],
					      request->is_nosync);

		if (error)
			status = command_fail_to(creation->command, "cannot label %s: %s",
						 disk->path, label_disk_error_text(error));
		reading->disks[reading->count++] = disk->disk;
	}
	if (!status)
		status = zero_disks(creation);
	if (!status) {
		make_record(creation, &record);
		label_reading_take(creation->uuid, LABEL_DISK_PATIENT_MS, reading);
		if (label_update_write(reading, &record, LABEL_DISK_PATIENT_MS))
			status = command_fail_to(creation->command, "cannot write the labels");
	}
	free(reading);
	return status;
}

/* --- the start --- */

static void forget_namesakes(const struct creation *creation)
{
	for (size_t i = 0; i < creation->list.count; i++) {
		const struct labelled_mirror *mirror = &creation->list.mirrors[i];
		const char *uuid = mirror->uuid;

		if (strcmp(mirror->name, creation->request.name) == 0 && !mirror->is_on_disks &&
		    strcmp(uuid, creation->uuid) != 0)
			(void)on_all_nodes(creation->command, ON_NODE_FORGET, &uuid, 1);
	}
}

static int start(struct creation *creation)
{
	struct labelled_up up = {.reporter = command_reporter(creation->command),
				 .node = creation->node,
				 .is_nosync = creation->request.is_nosync};
	const char *uuid = creation->uuid;
	int status;

	scan(creation);
	status = labelled_up(&up, &creation->list, &uuid, 1);
	if (!status)
		status = on_all_nodes(creation->command, ON_NODE_UP, &uuid, 1);
	up.options.cleared[0] = LABELLED_UNFINISHED;
	if (!status)
		status = labelled_up(&up, &creation->list, &uuid, 1);
	/* So that all nodes remember it as finished, and start it at boot. */
	if (!status)
		status = on_all_nodes(creation->command, ON_NODE_UP, &uuid, 1);
	if (status)
		return command_fail_to(
			creation->command,
			"the disks are labelled, but %s is not up on all nodes: repeat "
			"this command, or run 'clogctl destroy %s'",
			creation->request.name, creation->request.name);
	forget_namesakes(creation);
	printf("/dev/mapper/%s is ready on %zu node%s\n", creation->request.name,
	       creation->node.member_count, creation->node.member_count == 1 ? "" : "s");
	return CTL_FINE;
}

static void describe(const struct creation *creation)
{
	const struct create_request *request = &creation->request;
	char size[TEXT_NUMBER];

	text_bytes(size, sizeof(size), creation->plan.size_sectors * SECTOR_BYTES);
	printf("%s would have %s\n", request->name, size);
	for (size_t i = 0; i < request->count; i++)
		printf("  %s %s\n", request->disks[i].path,
		       is_kept(creation, i) ? "would keep its data"
		       : request->is_nosync ? "would be labelled, and keep what is behind the label"
					    : "would be labelled and overwritten");
}

static bool survey_claims(struct creation *creation)
{
	const struct create_request *request = &creation->request;

	for (size_t i = 0; i < request->count; i++)
		(void)claims_add(&creation->claims, request->disks[i].path,
				 request->disks[i].disk.number,
				 is_kept(creation, i) ? CLAIM_ONLY_CHECK : CLAIM_TO_OVERWRITE);
	return claims_survey(&creation->claims);
}

static int create(struct creation *creation)
{
	const struct command *command = creation->command;
	int status = labelled_await_daemon(command_reporter(command), &creation->node);

	if (status)
		return status;
	if (creation->node.member_count > 1 && !creation->node.has_fencing &&
	    !creation->is_without_fencing)
		return command_fail_to(
			command,
			"clogd is not set up for fencing, so a node that hangs could "
			"write to the mirror when the others have given it up: set up "
			"fencing ('man clogd.conf'), or accept that with --without-fencing");
	if (!survey_claims(creation))
		return command_fail_to(command, "%s", creation->claims.reason);
	create_check_survey(&creation->request);
	status = check_name(creation, true);
	if (status)
		return status;
	if (*creation->uuid && creation->guard.is_dry_run)
		return printf("The creation of %s would be finished\n", creation->request.name) < 0;
	if (*creation->uuid)
		return start(creation);
	if (!create_check(&creation->request, &creation->plan, &creation->guard))
		return command_fail_to(command, "%s", creation->plan.reason);
	make_headers(creation);
	status = check_nodes(creation);
	if (!status && creation->guard.is_dry_run) {
		describe(creation);
		return CTL_FINE;
	}
	if (!status)
		status = write_labels(creation);
	claims_release(&creation->claims);
	return status ? status : start(creation);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct creation *creation = memory_new(1, sizeof(*creation));
	int status;

	creation->command = creation->guard.command = creation->claims.command = command;
	creation->request.region_size_sectors = TABLE_REGION_SIZE;
	status = parse(argc, argv, creation);
	if (!status)
		status = labelled_need_root(command);
	if (!status)
		status = create(creation);
	labelled_list_free(&creation->list);
	free(creation);
	return status;
}

const struct command create_command = {
	.name = "create",
	.arguments = "NAME DISK DISK... [OPTION]...",
	.summary = "create a labelled mirror, and start it on all nodes",
	.help = "Labels the disks, and returns when /dev/mapper/NAME can be used on every node\n"
		"that runs clogd. The labels describe the mirror, and the log is on its disks, so\n"
		"there is nothing else to set up. If the disks can zero themselves, they do, and\n"
		"only what is written later is ever copied. Otherwise the first disk is copied to\n"
		"the others.\n"
		"\n"
		"A disk is refused if a node does not see it or uses it, or if its size or sector\n"
		"size does not fit. If a disk is not empty, the command says what would be lost,\n"
		"and asks.\n"
		"\n"
		"  --spare DISK        replaces a leg that has been missing for a minute; may be\n"
		"                      repeated\n"
		"  --size SIZE         default: as large as the disks allow\n"
		"  --region-size SIZE  a power of two; default 512K\n"
		"  --keep-data         mirror what is on the first disk, which gets no label. The\n"
		"                      others must be larger, by 2 MiB and 4 MiB for each TiB\n"
		"  --nosync            treat the disks as equal: no initial copy. What is behind\n"
		"                      the new labels stays\n"
		"  --full-copy         do not zero the disks: copy the first one\n"
		"  --without-fencing   needed if there are several nodes and no fencing\n"
		"  --force             do not ask; needed without a terminal\n"
		"  --dry-run           only check, and say what would be done\n"
		"\n"
		"SIZE is a number of 512-byte sectors, or of bytes with K, M, G or T.\n"
		"\n"
		"Exit status: 0; 1 refused, with the reason; 2 no daemon, or wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl create data /dev/mapper/mpatha /dev/mapper/mpathb\n",
	.run = run,
};
