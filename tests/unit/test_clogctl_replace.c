/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl leg LOG replace`: all nodes change to the new disk together, or none does. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogctl/commands/command.h"
#include "daemons/clogctl/commands/managed.h"
#include "daemons/clogctl/commands/replace_disk.h"
#include "daemons/clogctl/commands/replace_offers.h"
#include "daemons/clogctl/commands/replace_plan.h"
#include "daemons/shared/replace_note.h"
#include "tests/unit/clogctl_samples.h"

#define LEG(state, rest) "{\"state\":\"" state "\"" rest "}"
#define IN_USE           LEG("in use", "")
#define LOG(state, in_sync, legs, set, changes)       \
	SAMPLE_LOG("m", "uuid-m", state, "", in_sync, \
		   "\"legs\":[" legs "],\"devices_id\":" #set ",\"changeovers\":" #changes ",")
#define STATUS(state, in_sync, legs, set, changes) \
	SAMPLE_STATUS(LOG(state, in_sync, legs, set, changes))
#define TWO     IN_USE "," IN_USE
#define AT_REST STATUS("active", 128, TWO, 5, 3)
/* With the next table loaded; of two members with one name the later counts. */
#define WAITING                                                       \
	SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "suspended", "", 128, \
				 "\"instances\":[{},{}],\"devices_id\":5,\"changeovers\":3,"))

#define TABLE                                                                                  \
	"userspace 7 uuid-m clustered-disk 253:9 1024 block_on_error devices:5 spare:253:3 2 " \
	"253:1 0 253:2 0 1 handle_errors"

#define IN_MEMORY \
	"userspace 4 uuid-m clustered-core 1024 devices:5 2 253:1 0 253:2 0 1 handle_errors"

/* --- the mirror and the disk --- */

/* Shared with the process that changes the mirror. */
static struct lab {
	const char *const *statuses; /* one after the other, the last one for good */
	FILE *disk;
	bool has_no_log;
	int suspend_error;
	char done[4096];         /* what was done to the mirror */
	uint64_t length_sectors; /* of the new table */
	uint64_t slept_ms;
	/* The other nodes, 1 and 3, and when they come. */
	struct replace_offers others[2];
	uint64_t others_ms;
	bool others_have_begun;
	uint64_t others_plan;
	int signal; /* comes while the others are waited for; 0: none */
} * lab;

int client_ask(const char *line, struct answer *answer)
{
	(void)line;
	*answer = (struct answer){.text = memory_string(*lab->statuses)};
	if (lab->statuses[1])
		lab->statuses++;
	return 0;
}

/* Only sleep takes time, however slow this machine is. */
int clock_gettime(clockid_t clock, struct timespec *now)
{
	uint64_t ms = lab ? lab->slept_ms : 0;

	(void)clock;
	*now = (struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
	return 0;
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)left;
	lab->slept_ms += (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
	for (size_t i = 0; i < 2 && lab->slept_ms >= lab->others_ms; i++)
		assert_int_equal(replace_offers_meet(&lab->others[i], 2 * i), 0);
	if (lab->signal)
		(void)raise(lab->signal);
	return 0;
}

int replace_mirror_find(const char *uuid, uint32_t configured_id, struct replace_mirror *mirror)
{
	assert_string_equal(uuid, "uuid-m");
	assert_int_equal(configured_id, 5);
	mirror->table.length_sectors = 131072;
	mirror->sector_bytes = 512;
	return mirror_line_parse(lab->has_no_log ? IN_MEMORY : TABLE, &mirror->configured);
}

int replace_mirror_name(const char *uuid, struct replace_mirror *mirror)
{
	(void)mirror;
	return strcmp(uuid, "uuid-m") == 0 ? 0 : -ENOENT;
}

bool replace_mirror_is_gone(const struct replace_mirror *mirror)
{
	(void)mirror;
	return false;
}

bool replace_mirror_has_leg(const struct replace_mirror *mirror, size_t place)
{
	return place < mirror->configured.leg_count;
}

int replace_mirror_suspend(const struct replace_mirror *mirror, const char *parameters)
{
	lab->length_sectors = mirror->table.length_sectors;
	text_append(lab->done, sizeof(lab->done), "suspend %s\n", parameters);
	return lab->suspend_error;
}

int replace_mirror_load(const struct replace_mirror *mirror, const char *parameters)
{
	(void)mirror;
	text_append(lab->done, sizeof(lab->done), "load %s\n", parameters);
	return 0;
}

int replace_mirror_go_on(const struct replace_mirror *mirror)
{
	(void)mirror;
	text_append(lab->done, sizeof(lab->done), "go on\n");
	return 0;
}

int replace_mirror_go_back(const struct replace_mirror *mirror, const char *parameters)
{
	(void)mirror;
	(void)parameters;
	text_append(lab->done, sizeof(lab->done), "go back\n");
	return 0;
}

int replace_note_write(const char *directory, const struct replace_mirror *mirror,
		       const char *parameters, uint64_t changeovers, uint64_t limit_ms)
{
	(void)limit_ms;
	(void)directory;
	(void)mirror;
	(void)parameters;
	(void)changeovers;
	return dup(STDOUT_FILENO);
}

void replace_note_remove(const char *directory, const struct replace_mirror *mirror)
{
	(void)directory;
	(void)mirror;
}

int replace_disk_open(const char *path, const struct mirror_line *configured, size_t place,
		      uint64_t length_sectors, uint64_t region_bytes, uint32_t sector_bytes,
		      struct replace_disk *disk, char *reason, size_t size)
{
	assert_true(place < configured->leg_count || place == REPLACE_LOG_PLACE);
	assert_int_equal(length_sectors, 131072);
	assert_int_equal(region_bytes, 524288);
	assert_int_equal(sector_bytes, 512);
	*disk = (struct replace_disk){path, "8:16", dup(fileno(lab->disk))};
	(void)snprintf(reason, size, "%s is in use", path);
	return strcmp(path, "/dev/used") == 0 ? -EBUSY : 0;
}

/* --- the command --- */

#define PLACE 1

/* As the command names it: the number of a leg, or "log". */
static size_t place_of(const char *number)
{
	return strcmp(number, "log") == 0 ? REPLACE_LOG_PLACE : strtoul(number, NULL, 10) - 1;
}

static uint64_t plan_of(const char *text, size_t place)
{
	struct status status = sample_status(text);
	struct replace_plan plan;
	char reason[256];
	uint64_t hash = 0;

	if (!replace_plan_make(&status.logs[0], 2, 5, place, &plan, reason, sizeof(reason)))
		hash = replace_plan_hash(&plan, "uuid-m");
	status_free(&status);
	return hash;
}

/* On node 2 of three. What it prints, on either way, is in `text`. */
static int give(char **words, const char *const *statuses, char text[2048])
{
	FILE *streams[] = {stdout, stderr};
	struct printed printed;
	sigset_t none;
	int count = 0;
	int status;

	/* As a new process has it. */
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	lab->statuses = statuses;
	lab->slept_ms = 0;
	lab->done[0] = '\0';
	lab->disk = tmpfile();
	assert_non_null(lab->disk);
	assert_int_equal(ftruncate(fileno(lab->disk), REPLACE_TOTAL_BYTES), 0);
	for (uint32_t i = 0; i < 2; i++)
		lab->others[i] = (struct replace_offers){.descriptor = fileno(lab->disk),
							 .own = {.node = 1 + 2 * i,
								 .plan = lab->others_plan,
								 .begun = lab->others_have_begun}};
	printed_begin(&printed);
	stdout = stderr = printed.out;
	optind = 1;
	while (words[count])
		count++;
	status = leg_command.run(&leg_command, count, words);
	stdout = streams[0];
	stderr = streams[1];
	printed_end(&printed);
	(void)snprintf(text, 2048, "%s", printed.text);
	free(printed.text);
	(void)fclose(lab->disk);
	return status;
}

static int run(const char *number, const char *device, const char *const *statuses, char text[2048])
{
	char *words[] = {
		"leg", "m", "replace", (char *)(uintptr_t)number, (char *)(uintptr_t)device, NULL};

	return give(words, statuses, text);
}

#define NEW_TABLE                                                                     \
	"userspace 8 uuid-m clustered-disk 253:9 1024 block_on_error sync devices:6 " \
	"spare:253:3 2 253:1 0 8:16 0 1 handle_errors"

static void all_change_when_all_can(void **state)
{
	const char *const statuses[70] = {
		[0 ... 64] = AT_REST,
		[65] = WAITING,
		[66] = STATUS("suspended", 128, TWO, 5, 4),
		[67] = STATUS("active", 0, TWO, 6, 4),
	};
	char text[2048];

	(void)state;
	lab->others_ms = 60000;
	assert_int_equal(run("2", "/dev/new", statuses, text), 0);
	assert_string_equal(lab->done, "suspend " NEW_TABLE "\ngo on\n");
	assert_true(lab->slept_ms > 60000 && lab->slept_ms < 65000);
	assert_says(text, "creates m at boot: '--devices-id 6', and these legs: the present leg 1, "
			  "/dev/new\n");
	assert_says(text, "Waiting for nodes 1,3: give the same command there");
	assert_says(text, "/dev/new is a leg of m now, and everything is being copied to it\n");
}

/* The others have suspended the mirror already: they are not attached, and count as changing. */
static void the_last_one_follows(void **state)
{
#define OTHERS_BEGUN                                                                      \
	SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "active", "", 128,                        \
				 "\"legs\":[" TWO "],\"devices_id\":5,\"changeovers\":3," \
				 "\"changing_legs\":[1,3],"))
	static const char *const statuses[] = {AT_REST, OTHERS_BEGUN, OTHERS_BEGUN,
					       STATUS("active", 0, TWO, 6, 4), NULL};
	char text[2048];

	(void)state;
	lab->others_ms = 0;
	lab->others_have_begun = true;
	assert_int_equal(run("2", "/dev/new", statuses, text), 0);
	assert_string_equal(lab->done, "suspend " NEW_TABLE "\ngo on\n");
	lab->others_have_begun = false;
}

static void nothing_is_suspended_before(void **state)
{
	static const char *const statuses[] = {AT_REST, NULL};
	char text[2048];

	(void)state;
	lab->others_ms = UINT64_MAX;
	assert_int_equal(run("2", "/dev/new", statuses, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "");
	assert_says(text, "m: leg 2 stays as it is: the command was not given on nodes 1,3, or "
			  "names another disk there");
	/* They are about to replace another leg. */
	lab->others_ms = 0;
	assert_int_equal(run("1", "/dev/new", statuses, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "");
}

static void a_signal_ends_the_wait(void **state)
{
	static const char *const statuses[] = {AT_REST, NULL};
	static const int signals[] = {SIGHUP, SIGINT, SIGTERM};
	char text[2048];

	(void)state;
	lab->others_ms = UINT64_MAX;
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		lab->signal = signals[i];
		assert_int_equal(run("2", "/dev/new", statuses, text), CTL_ATTENTION);
		assert_string_equal(lab->done, "");
		assert_says(text, "leg 2 stays as it is: interrupted");
	}
	lab->signal = 0;
}

static void where_one_does_not_follow_all_go_back(void **state)
{
	static const char *const stays[] = {AT_REST, NULL};
	/* The last one suspended when this one gave up. */
	const char *const late[130] = {[0 ... 124] = AT_REST,
				       [125] = STATUS("refused", 0, TWO, 6, 4),
				       [126] = STATUS("active", 0, TWO, 6, 4)};
	char text[2048];

	(void)state;
	lab->others_ms = 0;
	assert_int_equal(run("2", "/dev/new", stays, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "suspend " NEW_TABLE "\ngo back\n");
	assert_says(text, "not all nodes have suspended the mirror within 30 s");
	assert_int_equal(run("2", "/dev/new", late, text), 0);
	assert_string_equal(lab->done,
			    "suspend " NEW_TABLE "\ngo back\nsuspend " NEW_TABLE "\ngo on\n");
	lab->suspend_error = -EBUSY;
	assert_int_equal(run("2", "/dev/new", stays, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "suspend " NEW_TABLE "\n");
	assert_says(text, "leg 2 stays as it is: Device or resource busy");
	lab->suspend_error = 0;
}

static void assert_refused(const char *status, const char *number, const char *device,
			   const char *reason)
{
	const char *const statuses[] = {status, NULL};
	char text[2048];

	assert_int_equal(run(number, device, statuses, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "");
	assert_int_equal(lab->slept_ms, 0);
	assert_says(text, reason);
}

static void what_cannot_be_is_refused_with_a_reason(void **state)
{
	(void)state;
	assert_refused(AT_REST, "3", "/dev/new", "m has no leg 3: its legs are 1 to 2");
	assert_refused(AT_REST, "2", "/dev/used", "leg 2 stays as it is: /dev/used is in use");
	assert_refused(STATUS("active", 128, TWO, 0, 3), "2", "/dev/new", "no device-set number");
	assert_refused(STATUS("refused", 128, TWO, 5, 3), "2", "/dev/new", "the mirror is refused");
	assert_refused(STATUS("active", 9, TWO, 5, 3), "1", "/dev/new",
		       "no other leg is known to have all data");
	assert_refused(STATUS("active", 128, LEG("not in use", ",\"taken_out\":true") "," IN_USE, 5,
			      3),
		       "2", "/dev/new", "'clogctl leg m return 1' first");
	assert_refused(SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "active", "", 128,
						"\"devices_id\":5,\"unheard\":[1,4],")),
		       "2", "/dev/new", "a missing node may still be writing to it");
	assert_refused("{\"node\":{\"id\":2,\"members\":[2]},\"logs\":[" LOG("frozen", 128, TWO, 5,
									     3) "]}",
		       "2", "/dev/new", "this node has no quorum");
}

/* --- what is copied --- */

static size_t source_of(const char *text, size_t legs, uint32_t number)
{
	struct status status = sample_status(text);
	struct replace_plan plan;
	char reason[256];
	int error = replace_plan_make(&status.logs[0], legs, 5, number - 1, &plan, reason,
				      sizeof(reason));

	status_free(&status);
	return error ? 99 : plan.source;
}

static void a_complete_leg_is_copied_to_the_others(void **state)
{
#define OUT     LEG("not in use", "")
#define COPYING LEG("copying", "")
#define FAILS   LEG("in use", ",\"failing_on\":[3]")
	(void)state;
	assert_int_equal(source_of(AT_REST, 2, 2), 0);
	assert_int_equal(source_of(AT_REST, 2, 1), 1);
	assert_int_equal(source_of(STATUS("active", 90, OUT "," IN_USE, 5, 3), 2, 1), 1);
	assert_int_equal(source_of(STATUS("active", 90, OUT "," IN_USE, 5, 3), 2, 2), 99);
	assert_int_equal(source_of(STATUS("active", 90, IN_USE "," COPYING, 5, 3), 2, 1), 99);
	assert_int_equal(source_of(STATUS("active", 90, OUT "," COPYING "," IN_USE, 5, 3), 3, 1),
			 2);
	assert_int_equal(source_of(STATUS("active", 128, FAILS "," IN_USE, 5, 3), 2, 2), 99);
	/* A spare has the place of a leg already. */
	assert_int_equal(source_of(STATUS("active", 128, IN_USE "," OUT "," IN_USE, 5, 3), 2, 2),
			 99);
	/* clogd leaves legs alone. */
	assert_int_equal(source_of(STATUS("active", 90, "", 5, 3), 2, 2), 0);
	assert_int_equal(source_of(STATUS("active", 90, "", 5, 3), 2, 1), 99);
	assert_int_equal(source_of(STATUS("active", 128, "", 5, 3), 2, 1), 1);
}

static void the_log_device_is_replaced_like_a_leg(void **state)
{
#define NEW_LOG(device)                                                                  \
	"suspend userspace 8 uuid-m clustered-disk " device " 1024 block_on_error sync " \
	"devices:6 spare:253:3 2 253:1 0 253:2 0 1 handle_errors\ngo on\n"
	static const char *const fails[] = {
		STATUS("failed", 128, TWO, 5, 3), STATUS("failed", 128, TWO, 5, 3),
		STATUS("failed", 128, TWO, 5, 3), STATUS("failed", 128, TWO, 5, 3),
		STATUS("active", 0, TWO, 6, 4),   NULL};
	static const char *const stays[] = {AT_REST, NULL};
	char text[2048];

	(void)state;
	lab->others_ms = 0;
	lab->others_plan = plan_of(AT_REST, place_of("log"));
	assert_int_equal(run("log", "/dev/disk/by-id/log-2", fails, text), 0);
	assert_string_equal(lab->done, NEW_LOG("/dev/disk/by-id/log-2"));
	assert_says(text, "creates m at boot: '--devices-id 6' and '--log /dev/disk/by-id/log-2', "
			  "and these legs: the present leg 1, the present leg 2\n");
	assert_says(text, "log-2 has the log of m now, and everything is being resynced\n");
	/* The kernel would read another word. */
	assert_int_equal(run("log", "/dev/a b", fails, text), 0);
	assert_string_equal(lab->done, NEW_LOG("8:16"));
	/* The others are about to replace a leg. */
	lab->others_plan = plan_of(AT_REST, place_of("2"));
	assert_int_equal(run("log", "/dev/new", stays, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "");
	assert_says(text, "m: the log device stays as it is: the command was not given on nodes");
	assert_refused(AT_REST, "log", "/dev/used", "the log device stays as it is: /dev/used is");
	lab->has_no_log = true;
	assert_refused(AT_REST, "log", "/dev/new", "m has no log device");
	lab->has_no_log = false;
	/* Only its log device may have failed. */
	assert_refused(fails[0], "2", "/dev/new", "the mirror is failed here");
}

static int change(char *table, char *seconds, const char *const *statuses, char text[2048])
{
	char *words[] = {"leg", "change", table, seconds, NULL};

	return give(words, statuses, text);
}

/* It has seen to all else. */
static void the_agents_table_is_taken_as_it_is(void **state)
{
#define AGENTS "userspace 6 uuid-m clustered-disk /dev/log 1024 sync devices:99 2 8:16 0 253:1 0"
	static const char *const follow[] = {AT_REST, WAITING, STATUS("suspended", 128, TWO, 5, 4),
					     STATUS("active", 0, TWO, 99, 4), NULL};
	static const char *const refuses[] = {AT_REST, STATUS("suspended", 128, TWO, 5, 4),
					      STATUS("refused", 0, TWO, 7, 4), NULL};
	static const char *const stays[] = {AT_REST, NULL};
	static char *const wrong[] = {"0 4096 mirror", "0 4096 linear 8:16 0",
				      "1 4096 mirror " AGENTS, "0 4096 mirror core 1 1024"};
	char text[2048];

	(void)state;
	assert_int_equal(change("0 4096 mirror " AGENTS, "60", follow, text), 0);
	assert_string_equal(lab->done, "suspend " AGENTS "\ngo on\n");
	assert_int_equal(lab->length_sectors, 4096);
	assert_string_equal(text, "");
	assert_int_equal(change("0 4096 mirror " AGENTS, "60", stays, text), CTL_ATTENTION);
	assert_string_equal(lab->done, "suspend " AGENTS "\ngo back\n");
	assert_in_range(lab->slept_ms, 60000, 61000);
	assert_string_equal(text,
			    "clogctl leg: not all nodes have suspended the mirror within 60 s\n");
	assert_int_equal(change("0 4096 mirror " AGENTS, "60", refuses, text), CTL_ATTENTION);
	assert_says(text, "clogctl leg: clogd refuses the new table: ");
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		assert_int_equal(change(wrong[i], "60", stays, text), CTL_USAGE);
		assert_says(text, "is no table of a mirror");
		assert_string_equal(lab->done, "");
	}
	assert_int_equal(change("0 4096 mirror " AGENTS, "soon", stays, text), CTL_USAGE);
}

/* They have heard only of the former table, and count changes from 0. */
static void a_change_goes_on_under_new_daemons(void **state)
{
	static const char *const restarted[] = {AT_REST,
						AT_REST,
						AT_REST,
						STATUS("suspended", 128, TWO, 5, 0),
						STATUS("suspended", 128, TWO, 5, 1),
						STATUS("active", 0, TWO, 6, 1),
						NULL};
	char text[2048];

	(void)state;
	assert_int_equal(change("0 4096 mirror " AGENTS, "60", restarted, text), 0);
	assert_string_equal(lab->done, "suspend " AGENTS "\nload " AGENTS "\ngo on\n");
}

static void it_is_named_first(void **state)
{
	struct replace_plan plan = {.place = 0, .source = 1, .devices_id = 6};
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse(TABLE, &line), 0);
	assert_int_equal(replace_plan_table(&plan, &line, "8:16", text), 0);
	assert_string_equal(text,
			    "userspace 8 uuid-m clustered-disk 253:9 1024 block_on_error sync "
			    "devices:6 spare:253:3 2 253:2 0 8:16 0 1 handle_errors");
}

/* --- the nodes meet --- */

static void a_node_that_was_killed_offers_nothing(void **state)
{
	FILE *file = tmpfile();
	struct replace_offers first = {.descriptor = fileno(file), .own = {1, 7, 100, false}};
	struct replace_offers second = {.descriptor = fileno(file), .own = {2, 7, 200, true}};

	(void)state;
	assert_int_equal(ftruncate(fileno(file), REPLACE_TOTAL_BYTES), 0);
	assert_int_equal(replace_offers_meet(&second, 1), 0);
	for (int i = 0; i < 3; i++)
		assert_int_equal(replace_offers_meet(&first, 0), 0);
	assert_false(replace_offers_has(&first, 2));
	assert_false(replace_offers_begun(&first));
	/* It comes again. */
	assert_int_equal(replace_offers_meet(&second, 1), 0);
	assert_int_equal(replace_offers_meet(&first, 0), 0);
	assert_true(replace_offers_has(&first, 2));
	assert_true(replace_offers_begun(&first));
	for (int i = 0; i < 20; i++)
		assert_int_equal(replace_offers_meet(&first, 0), 0);
	assert_false(replace_offers_has(&first, 2));
	/* It withdraws. */
	assert_int_equal(replace_offers_meet(&second, 1), 0);
	replace_offers_withdraw(&second, 1);
	assert_int_equal(replace_offers_meet(&first, 0), 0);
	assert_false(replace_offers_has(&first, 2));
	(void)fclose(file);
}

static void pacemakers_mirrors_are_known(void **state)
{
	char path[] = "/tmp/clogd-cib.XXXXXX";
	int descriptor = mkstemp(path);
	static const char text[] =
		"<cib>\n<nvpair id=\"a\" name=\"clogd-devices-m\" value=\"b\"/>\n";

	(void)state;
	assert_int_equal(write(descriptor, text, strlen(text)), strlen(text));
	close(descriptor);
	assert_true(managed_by_pacemaker(path, "m"));
	assert_false(managed_by_pacemaker(path, "mirror"));
	(void)unlink(path);
	assert_false(managed_by_pacemaker(path, "m"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_change_when_all_can),
		cmocka_unit_test(the_last_one_follows),
		cmocka_unit_test(nothing_is_suspended_before),
		cmocka_unit_test(a_signal_ends_the_wait),
		cmocka_unit_test(where_one_does_not_follow_all_go_back),
		cmocka_unit_test(what_cannot_be_is_refused_with_a_reason),
		cmocka_unit_test(a_complete_leg_is_copied_to_the_others),
		cmocka_unit_test(the_log_device_is_replaced_like_a_leg),
		cmocka_unit_test(the_agents_table_is_taken_as_it_is),
		cmocka_unit_test(a_change_goes_on_under_new_daemons),
		cmocka_unit_test(it_is_named_first),
		cmocka_unit_test(a_node_that_was_killed_offers_nothing),
		cmocka_unit_test(pacemakers_mirrors_are_known),
	};

	lab = mmap(NULL, sizeof(*lab), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (lab == MAP_FAILED)
		return 1;
	lab->others_plan = plan_of(AT_REST, place_of("2"));
	return cmocka_run_group_tests(tests, NULL, NULL);
}
