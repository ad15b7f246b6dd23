/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What clogctl makes of a status: values for people, names of logs, troubles, the table, one log. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/answers/find_log.h"
#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/trouble.h"
#include "tests/unit/clogctl_samples.h"

static void values_are_cut_off_not_rounded(void **state)
{
	static const struct {
		uint64_t bytes;
		const char *text;
	} sizes[] = {
		{0, "0 B"},
		{1023, "1023 B"},
		{1024, "1.0 KiB"},
		{1024 * 1024 - 1, "1023.9 KiB"},
		{3ULL << 19, "1.5 MiB"},
		{1ULL << 50, "1.0 PiB"},
		{UINT64_MAX, "15.9 EiB"},
	};
	static const struct {
		uint64_t part, whole;
		const char *text;
	} percents[] = {
		{0, 0, "-"},
		{0, 7, "0.0%"},
		{1, 3, "33.3%"},
		{2, 3, "66.6%"},
		{999999999, 1000000000, "99.9%"},
		{UINT64_MAX - 1, UINT64_MAX, "99.9%"},
		{7, 7, "100.0%"},
	};
	static const struct {
		uint64_t seconds;
		const char *text;
	} durations[] = {
		{0, "0 s"},
		{59, "59 s"},
		{60, "1 min 00 s"},
		{3599, "59 min 59 s"},
		{3600, "1 h 00 min"},
		{86399, "23 h 59 min"},
		{5 * 86400, "5 d 00 h"},
	};
	char text[TEXT_NUMBER];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		text_bytes(text, sizeof(text), sizes[i].bytes);
		assert_string_equal(text, sizes[i].text);
	}
	for (size_t i = 0; i < ARRAY_SIZE(percents); i++) {
		text_percent(text, sizeof(text), percents[i].part, percents[i].whole);
		assert_string_equal(text, percents[i].text);
	}
	for (size_t i = 0; i < ARRAY_SIZE(durations); i++) {
		text_duration(text, sizeof(text), durations[i].seconds);
		assert_string_equal(text, durations[i].text);
	}
}

static void what_is_no_status_is_refused(void **state)
{
	static const char *const texts[] = {"",
					    "{",
					    "[]",
					    "3",
					    "{}",
					    "{\"node\":{}}",
					    "{\"logs\":[]}",
					    "{\"node\":{},\"logs\":{}}"};
	struct status status;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		assert_int_equal(status_parse(texts[i], &status), -EBADMSG);
	/* What a daemon does not say counts as nothing. */
	status = sample_status("{\"node\":{},\"logs\":[{}, 3]}");
	assert_int_equal(status.log_count, 2);
	assert_string_equal(status.logs[0].uuid, "");
	assert_int_equal(status.logs[1].attached.count, 0);
	status_free(&status);
}

static void a_log_goes_by_many_names(void **state)
{
	static const struct {
		const char *word;
		const char *uuid; /* NULL: none */
		const char *reason;
	} cases[] = {
		{"fine", "LVM-abcfine", ""},
		{"/dev/mapper/fine", "LVM-abcfine", ""},
		{"LVM-abcmarked", "LVM-abcmarked", ""},
		{"marked", "LVM-abcmarked", ""},
		{"cfrozen", "LVM-abcfrozen", ""},
		{"n", NULL,
		 "'n': 2 logs have a UUID with this end; give more of it: LVM-rn, LVM-sn"},
		{"rn", "LVM-rn", ""},
		{"LVM", NULL, "'LVM': no log with this device"},
		{"", NULL, "'': no log with this device"},
		{"/dev/mapper/absent", NULL, "there are: fine, marked, frozen, other"},
	};
	struct status status = sample_status(SAMPLE_STATUS(
		SAMPLE_FINE "," SAMPLE_MARKED "," SAMPLE_FROZEN
			    "," SAMPLE_LOG("other", "LVM-rn", "active", "", 128, "") "," SAMPLE_LOG(
				    "fifth", "LVM-sn", "active", "", 128, "")));

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char reason[512] = "";
		const struct log_status *log =
			find_log(&status, cases[i].word, reason, sizeof(reason));

		if (cases[i].uuid)
			assert_string_equal(log ? log->uuid : reason, cases[i].uuid);
		else
			assert_null(log);
		assert_says(reason, cases[i].reason);
	}
	status_free(&status);
}

static void a_name_wins_over_an_end_of_a_uuid(void **state)
{
	char reason[512];
	struct status status = sample_status(SAMPLE_STATUS(
		SAMPLE_LOG("a", "LVM-one", "active", "", 128,
			   "") "," SAMPLE_LOG("one", "LVM-two", "active", "", 128, "")));

	(void)state;
	assert_string_equal(find_log(&status, "one", reason, sizeof(reason))->uuid, "LVM-two");
	status_free(&status);
}

static void the_end_of_a_name_means_no_mirror(void **state)
{
	static const char *const words[] = {"data", "a", "/dev/mapper/data"};
	char reason[512];
	struct status status = sample_status(
		SAMPLE_STATUS(SAMPLE_LOG("app-data", "a693b98e-app-data", "active", "", 128, "")));

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		assert_null(find_log(&status, words[i], reason, sizeof(reason)));
	assert_non_null(find_log(&status, "693b98e-app-data", reason, sizeof(reason)));
	status_free(&status);
}

static void a_word_for_two_mirrors_means_neither(void **state)
{
	char reason[512];
	struct status status = sample_status(SAMPLE_STATUS(SAMPLE_LOG(
		"a", "b", "active", "", 128, "") "," SAMPLE_LOG("b", "c", "active", "", 128, "")));

	(void)state;
	assert_null(find_log(&status, "b", reason, sizeof(reason)));
	assert_says(reason, "give /dev/mapper/b or a");
	assert_string_equal(find_log(&status, "/dev/mapper/b", reason, sizeof(reason))->uuid, "c");
	assert_string_equal(find_log(&status, "a", reason, sizeof(reason))->uuid, "b");
	status_free(&status);
}

static void only_named_logs_are_kept_in_order(void **state)
{
	char *words[] = {"marked", "fine", "LVM-abcmarked"};
	char *wrong[] = {"fine", "absent"};
	char reason[512];
	struct status status =
		sample_status(SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_MARKED "," SAMPLE_FROZEN));

	(void)state;
	assert_int_equal(find_logs(&status, NULL, 0, reason, sizeof(reason)), 0);
	assert_int_equal(status.log_count, 3);
	assert_int_equal(find_logs(&status, wrong, 2, reason, sizeof(reason)), -ENOENT);
	assert_says(reason, "'absent'");
	assert_int_equal(status.log_count, 3);
	assert_int_equal(find_logs(&status, words, 3, reason, sizeof(reason)), 0);
	assert_int_equal(status.log_count, 2);
	assert_string_equal(status.logs[0].name, "marked");
	assert_string_equal(status.logs[1].name, "fine");
	status_free(&status);
}

#define CHANGING_FOR(seconds)                                  \
	SAMPLE_LOG("c", "u", "suspended", "is suspended", 128, \
		   "\"changing_legs\":[1,3],\"changing_legs_s\":" seconds ",")

static void the_worst_log_decides(void **state)
{
	static const struct {
		const char *text;
		enum severity severity;
	} cases[] = {
		{SAMPLE_STATUS(""), SEVERITY_FINE},
		{SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_MARKED "," SAMPLE_NAMELESS), SEVERITY_FINE},
		{SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_COPYING), SEVERITY_WARNING},
		{SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_DEGRADED), SEVERITY_WARNING},
		{SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_CHANGING), SEVERITY_WARNING},
		{SAMPLE_STATUS(CHANGING_FOR("4")), SEVERITY_WARNING},
		{SAMPLE_STATUS(CHANGING_FOR("5")), SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_COPYING "," SAMPLE_FROZEN), SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_LOST), SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_STUCK), SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_LOG("both", "u", "active", "leg 2 of 2 failed", 128,
					  "\"degraded\":true,\"waits_for_fencing\":true,")),
		 SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_LOG("f", "u", "failed", "", 128, "")), SEVERITY_CRITICAL},
		{SAMPLE_STATUS(SAMPLE_LOG("j", "u", "joining", "", 128, "")), SEVERITY_WARNING},
		{"{\"node\":{\"quorate\":false},\"logs\":[]}", SEVERITY_CRITICAL},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct status status = sample_status(cases[i].text);

		assert_int_equal(status_severity(&status), cases[i].severity);
		status_free(&status);
	}
}

static const struct status_look plain;

static char *print_table(const char *text, bool colour)
{
	const struct status_look look = {.colour = colour};
	struct status status = sample_status(text);
	struct printed printed;

	printed_begin(&printed);
	status_print(&status, &look, printed.out);
	printed_end(&printed);
	status_free(&status);
	return printed.text;
}

static void the_table_has_a_line_a_log_and_says_what_to_do(void **state)
{
	char *text = print_table(SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_COPYING "," SAMPLE_LOST
							   "," SAMPLE_NAMELESS),
				 false);

	(void)state;
	assert_says(text, "node 2, clogd 0.1.0: quorate, members 1,2,3\n"
			  "NAME  ");
	assert_says(text, "\nfine     ");
	assert_says(text, "  resyncing  -     99.2%  ");
	assert_says(text, "...89012345678901234567890123456789  64.0 MiB  suspended  ");
	assert_says(text, "\nlost: dead node 3 not confirmed as fenced, resync waits; if fencing "
			  "failed, power the node off and run 'clogctl fenced 3'\n");
	/* The table says it already. */
	assert_silent(text, "copying: ");
	assert_silent(text, "\033");
	assert_silent(text, " \n");
	free(text);
	text = print_table(SAMPLE_STATUS(SAMPLE_FROZEN), true);
	assert_says(text, TEXT_RED "frozen");
	assert_says(text, "frozen:" TEXT_PLAIN " frozen: no | quorum\n");
	free(text);
	text = print_table(SAMPLE_STATUS(""), false);
	assert_says(text, "no mirrors\n");
	free(text);
	text = print_table(SAMPLE_STATUS(SAMPLE_LOG("unheard", "u", "active", "", 120,
						    "\"unknown_writes\":[2,3],")),
			   false);
	assert_says(text, "\nunheard: nodes 2,3 may be writing regions that no daemon knows of");
	free(text);
	text = print_table("{\"node\":{\"version\":\"0.1.0\"},\"logs\":[]}", false);
	assert_says(text, "clogd 0.1.0: waiting for Corosync\n");
	free(text);
}

/* A zone without daylight saving time, so that the time of day is known. */
static void a_leg_that_is_out_is_told_with_all_that_is_known(void **state)
{
	char *text;

	(void)state;
	assert_int_equal(setenv("TZ", "UTC", 1), 0);
	text = print_table(SAMPLE_STATUS(SAMPLE_DEGRADED), false);
	assert_says(text,
		    "\ndegraded: leg 2 of 3 is not in use since 2023-11-14 22:13, failed on "
		    "nodes 1,3, and lacks 12.0 MiB; clogd uses it again when all nodes have "
		    "reached it for 1 min 00 s; leg 3 of 3 is not in use, taken out by hand, "
		    "and lacks 12.0 MiB; clogd uses it again after 'clogctl leg degraded return "
		    "3'\n");
	free(text);
	text = print_table(
		SAMPLE_STATUS(SAMPLE_LOG(
			"off", "u", "active", "", 128,
			"\"degraded\":true,\"disks_left_alone\":true,\"missed\":24,"
			"\"legs\":[{\"state\":\"in use\"},{\"state\":\"not in use\"}],")),
		false);
	assert_says(text,
		    "\noff: leg 2 of 2 is not in use, and lacks 12.0 MiB; it stays out of use "
		    "while a node has 'replace-legs = off'\n");
	free(text);
	/* Without a list of legs there is only the reason. */
	text = print_table(SAMPLE_STATUS(SAMPLE_LOG("old", "u", "active", "leg 2 of 2 failed", 128,
						    "\"degraded\":true,")),
			   false);
	assert_says(text, "\nold: active: leg 2 of 2 failed\n");
	free(text);
	text = print_table(SAMPLE_STATUS(SAMPLE_CHANGING), false);
	assert_says(text, "\nchanging: the mirror changes to other legs, and writes wait for node "
			  "3; clogd must run there, and reach a complete leg\n");
	free(text);
	text = print_table(SAMPLE_STATUS(CHANGING_FOR("75")), false);
	assert_says(text, "\nc: the mirror changes to other legs, and writes have waited for nodes "
			  "1,3 for 1 min 15 s; clogd must run there, and reach a complete leg\n");
	free(text);
}

#define ONE_LEG(in_sync)                              \
	SAMPLE_LOG("one", "u", "active", "", in_sync, \
		   "\"degraded\":true,\"missed\":96," \
		   "\"legs\":[{\"state\":\"not in use\"},{\"state\":\"in use\"}],")

static char *print_log(const char *text)
{
	struct status status = sample_status(text);
	struct printed printed;

	printed_begin(&printed);
	status_print_log(&status, &status.logs[0], &plain, printed.out);
	printed_end(&printed);
	status_free(&status);
	return printed.text;
}

/* How many regions count as in sync depends on whether the log device went with the leg. */
static void one_leg_looks_the_same_however_the_other_one_went(void **state)
{
	char *texts[] = {print_table(SAMPLE_STATUS(ONE_LEG(128)), false),
			 print_table(SAMPLE_STATUS(ONE_LEG(33)), false),
			 print_log(SAMPLE_STATUS(ONE_LEG(128))),
			 print_log(SAMPLE_STATUS(ONE_LEG(33)))};

	(void)state;
	assert_string_equal(texts[0], texts[1]);
	assert_says(texts[0], "  degraded  1 of 2  -  ");
	assert_string_equal(texts[2], texts[3]);
	assert_says(texts[2], "in sync       only 1 of 2 legs\n");
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_silent(texts[i], "%");
		assert_says(texts[i], "leg 1 of 2 is not in use, and lacks 48.0 MiB");
		free(texts[i]);
	}
}

static void assert_severity(const char *text, enum severity severity)
{
	struct status status = sample_status(text);

	assert_int_equal(status_severity(&status), severity);
	status_free(&status);
}

static void a_disk_that_cannot_be_verified_is_only_remarked_on(void **state)
{
	static const char json[] = SAMPLE_STATUS(
		SAMPLE_LOG("m", "u", "active", "", 128,
			   "\"legs\":[{\"state\":\"in use\",\"id\":\"naa.1\",\"verified\":true},"
			   "{\"state\":\"in use\",\"id\":\"naa.2\",\"verified\":false},"
			   "{\"state\":\"in use\",\"verified\":false}],"));
	char *text = print_log(json);

	(void)state;
	assert_says(text, "leg 1         in use, naa.1\n");
	assert_says(text, "leg 2         in use, naa.2; clogd cannot verify this node's disk");
	assert_says(text,
		    "leg 3         in use; clogd cannot verify this node's disk: it has no WWID");
	assert_severity(json, SEVERITY_FINE);
	free(text);
}

#define NUMBERED(state, in_sync, rest) \
	SAMPLE_STATUS(SAMPLE_LOG("m", "u", state, "", in_sync, "\"device_set\":1," rest))
#define LEGS(second) "\"legs\":[{\"state\":\"in use\"}," second "],"
#define IN_USE       "{\"state\":\"in use\"}"

static void the_disks_are_summed_up_in_a_word(void **state)
{
	static const struct {
		const char *text;
		const char *word;
		bool is_in_sync;
	} cases[] = {
		{NUMBERED("active", 128, LEGS(IN_USE)), "ok", true},
		{NUMBERED("active", 9, LEGS("{\"state\":\"copying\"}")), "resyncing", false},
		{NUMBERED("active", 128, LEGS("{\"state\":\"copying\"}")), "ok", false},
		{NUMBERED("active", 128, LEGS(IN_USE) "\"resync_finishing\":true,"), "ok", false},
		{NUMBERED("active", 128, LEGS(IN_USE) "\"changing_legs\":[2],"), "ok", false},
		/* With one leg all regions may count as in sync. */
		{NUMBERED("active", 128, LEGS("{\"state\":\"not in use\"}")), "degraded", false},
		{NUMBERED("active", 9, LEGS("{\"state\":\"not in use\"}")), "degraded", false},
		{NUMBERED("active", 128, LEGS("{\"state\":\"in use\",\"failing_on\":[2]}")),
		 "degraded", false},
		{NUMBERED("active", 128, LEGS(IN_USE ",{\"state\":\"spare\",\"failing_on\":[2]}")),
		 "degraded", true},
		{NUMBERED("active", 9, LEGS("{\"state\":\"copying\"},{\"state\":\"not in use\"}")),
		 "degraded,resyncing", false},
		{NUMBERED("active", 9, "\"waits_for_fencing\":true,"), "unsynced", false},
		{SAMPLE_STATUS(SAMPLE_LOG("lvm", "u", "active", "", 127, "")), "unsynced", false},
		{SAMPLE_STATUS(SAMPLE_COPYING), "resyncing", false},
		{SAMPLE_STATUS(SAMPLE_DIFFERS), "differ", true},
		/* After a restart of the daemon. */
		{SAMPLE_STATUS("{\"uuid\":\"u\",\"state\":\"joining\"}"), "-", false},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct status status = sample_status(cases[i].text);

		assert_string_equal(legs_text_summary(&status.logs[0]), cases[i].word);
		assert_int_equal(log_is_in_sync(&status.logs[0]), cases[i].is_in_sync);
		status_free(&status);
	}
}

static void an_absent_disk_is_named_by_its_wwid_and_last_path(void **state)
{
	static const char json[] = SAMPLE_STATUS(
		SAMPLE_LOG("m", "u", "active", "", 128,
			   "\"legs\":[{\"state\":\"not in use\",\"path\":\"\",\"id\":\"label.1\","
			   "\"last_path\":\"/dev/sdb\",\"wwid\":\"naa.1\"}],"));
	char *text = print_log(json);

	(void)state;
	assert_says(text, "(absent)  not in use, naa.1, last seen as /dev/sdb\n");
	assert_says(text, "its disk: WWID naa.1, last seen as /dev/sdb");
	assert_silent(text, "label.");
	free(text);
}

static void each_disk_has_a_line(void **state)
{
	char *text = print_log(SAMPLE_STATUS(SAMPLE_DISKS));

	(void)state;
	assert_says(text,
		    "  disks         degraded,resyncing\n"
		    "  leg 1         /dev/mapper/a  in use, naa.1\n"
		    "  leg 2         /dev/sdb       copying, lacks 4.0 MiB, naa.2\n"
		    "  leg 3         (absent)       not in use, lacks 12.0 MiB, fails on nodes "
		    "1,2, naa.3\n"
		    "  leg 4         /dev/sdd       not in use, lacks 12.0 MiB, taken out by hand\n"
		    "  log device    /dev/sde       not in use, fails on node 3, naa.5\n");
	assert_says(text, "'clogctl leg disks return 4'; on this node it is /dev/sdd\n");
	free(text);
}

static void a_disk_that_hangs_is_named(void **state)
{
	static const char json[] = SAMPLE_STATUS(SAMPLE_LOG(
		"m", "u", "active", "leg 2 hangs", 128,
		LEGS(IN_USE) "\"writes_wait\":true,\"changing_legs\":[3],\"hanging\":[{\"disk\":"
			     "\"leg\","
			     "\"leg\":2,\"nodes\":[1,3]},{\"disk\":\"log\",\"nodes\":[1]}],"));
	char *text = print_log(json);

	(void)state;
	assert_says(text, "  disks         hanging\n"
			  "  leg 1         in use\n"
			  "  leg 2         in use, hangs on nodes 1,3\n"
			  "  log device    in use, hangs on node 1\n");
	assert_says(text, "writes wait for node 3; I/O to a disk hangs there");
	assert_severity(json, SEVERITY_CRITICAL);
	free(text);

	text = print_log(SAMPLE_STATUS(SAMPLE_LOG(
		"m", "u", "active", "leg 1 hangs", 128,
		"\"legs\":[{\"state\":\"in use\",\"path\":\"/dev/sdb\",\"wwid\":\"naa.1\"}],"
		"\"hanging\":[{\"disk\":\"leg\",\"leg\":1,\"nodes\":[3]}],")));
	assert_says(text, "hangs on node 3; on this node it is /dev/sdb, WWID naa.1");
	free(text);
}

static void missing_protection_is_named_but_is_no_trouble(void **state)
{
	static const char *const cases[][2] = {
		{SAMPLE_STATUS(SAMPLE_FINE), "unprotected   LVM's table has no device-set number"},
		{SAMPLE_STATUS(SAMPLE_LOG("m", "u", "active", "", 128, "")),
		 "unprotected   the table has no device-set number"},
		{NUMBERED("active", 128, "\"disks_left_alone\":true,"), "'replace-legs = on'"},
		{"{\"node\":{\"quorate\":true,\"members\":[1,2]},\"logs\":[" SAMPLE_FINE "]}",
		 "'fencing = on'"},
		{"{\"node\":{\"quorate\":true,\"members\":[1,2]},\"logs\":[{\"uuid\":\"u\","
		 "\"state\":\"active\",\"log_device\":{\"lacks_backup\":true}}]}",
		 "cannot keep a backup"},
	};
	char *text = print_log(NUMBERED("active", 128, ""));

	(void)state;
	assert_silent(text, "unprotected");
	free(text);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		text = print_log(cases[i][0]);
		assert_says(text, cases[i][1]);
		assert_severity(cases[i][0], SEVERITY_FINE);
		free(text);
	}
}

static void the_leg_that_keeps_a_mirror_suspended_is_named(void **state)
{
	char *text =
		print_table(SAMPLE_STATUS(SAMPLE_LOG(
				    "m", "u", "suspended", "no leg works", 0,
				    "\"writes_wait\":true,\"legs\":[{\"state\":\"not in use\"},"
				    "{\"state\":\"in use\",\"failing_on\":[2]}],")),
			    false);

	(void)state;
	assert_says(text, "\nm: no leg works\n");
	assert_says(text, "\nm: leg 2 of 2 fails on node 2\n");
	free(text);
}

static void different_sizes_and_a_change_that_waits_are_warned_of(void **state)
{
	static const char *const cases[][2] = {
		{SAMPLE_STATUS(SAMPLE_LOG("m", "u", "active", "", 128, "\"sizes_differ\":true,")),
		 "\nm: the mirror has different sizes on its nodes"},
		{SAMPLE_STATUS(SAMPLE_LOG("m", "u", "suspended", "", 128,
					  "\"change_waits_for\":\"quorum\",")),
		 "\nm: the change of legs waits for quorum\n"},
		{SAMPLE_STATUS(
			 SAMPLE_LOG("m", "u", "suspended", "", 128,
				    "\"change_waits_for\":\"quorum\",\"changing_legs\":[2],")),
		 "writes wait for node 2; this node waits for quorum\n"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char *text = print_table(cases[i][0], false);

		assert_says(text, cases[i][1]);
		assert_severity(cases[i][0], SEVERITY_WARNING);
		free(text);
	}
}

/* What one of them says does not hide the others. */
static void all_that_fails_is_told(void **state)
{
	char *text = print_table(SAMPLE_STATUS(SAMPLE_STUCK), true);
	struct status status = sample_status(SAMPLE_STATUS(SAMPLE_STUCK));
	struct printed printed;

	(void)state;
	assert_says(text, TEXT_RED "waiting");
	assert_says(text, TEXT_RED "stuck:" TEXT_PLAIN " no leg works here: writes wait\n");
	assert_says(text, " leg 1 of 2 fails on nodes 1,2,3\n");
	assert_says(text, " leg 2 of 2 is not in use, fails on node 2, and lacks 12.0 MiB; ");
	assert_says(text, " the log device failed 1 min 15 s ago, and still fails on nodes 1,2: "
			  "the daemons keep "
			  "the log in memory, and use the device again when it works\n");
	free(text);
	printed_begin(&printed);
	status_print_log(&status, &status.logs[0], &plain, printed.out);
	printed_end(&printed);
	assert_says(printed.text, "log           in memory, because the log device failed\n");
	free(printed.text);
	status_free(&status);
}

static void one_log_is_told_in_full(void **state)
{
	struct status status = sample_status(SAMPLE_STATUS(SAMPLE_MARKED "," SAMPLE_COPYING));
	struct printed printed;

	(void)state;
	printed_begin(&printed);
	status_print_log(&status, &status.logs[0], &plain, printed.out);
	status_print_log(&status, &status.logs[1], &plain, printed.out);
	printed_end(&printed);
	assert_says(printed.text, "marked\n  uuid          LVM-abcmarked\n");
	assert_says(printed.text, "128 regions (64.0 MiB), each 512.0 KiB (1024 sectors)");
	assert_says(printed.text, "dirty         12 regions (6.0 MiB); node 1: 5, node 3: 8\n");
	assert_says(printed.text,
		    "crash cost    8 regions (4.0 MiB) to resync if node 3 crashed now, "
		    "12 regions (6.0 MiB) if all did\n");
	assert_says(printed.text, "retained      3 on this node; up to 1024 regions (512.0 MiB) "
				  "stay dirty for 5.0 s after their last write\n");
	assert_says(printed.text, "in sync       99.2%, left to resync: 1 region (512.0 KiB)\n");
	assert_says(printed.text, "resyncing     node 2 from region 9, limit 100.0 MiB/s\n");
	assert_says(printed.text, "    flushes              7\n");
	free(printed.text);
	status_free(&status);
}

static void a_resync_is_told_with_its_speed_and_end(void **state)
{
	struct status status = sample_status(SAMPLE_STATUS(SAMPLE_RESYNC));
	char *text = print_table(SAMPLE_STATUS(SAMPLE_RESYNC), false);
	struct printed printed;

	(void)state;
	assert_says(text, "  87.5%, 16 s left  ");
	free(text);
	printed_begin(&printed);
	status_print_log(&status, &status.logs[0], &plain, printed.out);
	printed_end(&printed);
	assert_says(printed.text, "resyncing     node 2 from region 9, 512.0 KiB/s, 16 s left\n");
	free(printed.text);
	status_free(&status);
}

static void the_last_comparison_is_told_with_its_node(void **state)
{
	static const struct {
		const char *text;
		const char *said;
	} cases[] = {
		{SAMPLE_STATUS(SAMPLE_DIFFERS),
		 "2023-11-14 22:13, by node 3: 2 regions differ, 1 not "
		 "proven, 0 unreadable\n"},
		{SAMPLE_STATUS(SAMPLE_LOG("part", "u", "active", "", 128,
					  "\"verified\":{\"node\":1,\"ended\":0,\"regions\":9,"
					  "\"differing\":1},")),
		 "not all regions yet, by node 1: 1 region differs, "},
		{SAMPLE_STATUS(SAMPLE_LOG("equal", "u", "active", "", 128,
					  "\"verified\":{\"node\":2,\"ended\":1700000000,"
					  "\"regions\":128},")),
		 "2023-11-14 22:13, by node 2: the legs are equal\n"},
	};

	(void)state;
	assert_int_equal(setenv("TZ", "UTC", 1), 0);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct status status = sample_status(cases[i].text);
		struct printed printed;

		printed_begin(&printed);
		status_print_log(&status, &status.logs[0], &plain, printed.out);
		printed_end(&printed);
		assert_says(printed.text, cases[i].said);
		free(printed.text);
		status_free(&status);
	}
}

static void half_of_a_cluster_says_whom_to_fence(void **state)
{
	struct status status = sample_status(SAMPLE_HALF);
	struct printed printed;

	(void)state;
	printed_begin(&printed);
	status_print(&status, &plain, printed.out);
	printed_end(&printed);
	assert_says(printed.text,
		    "node 1, clogd 0.1.0: half of the cluster, waiting for fencing, members 1\n");
	assert_says(printed.text, "\nnode 2 may be quorate too, writes wait for fencing; if it "
				  "failed, power the node off and run 'clogctl fenced 2'\n");
	assert_silent(printed.text, ": quorate");
	free(printed.text);
	status_free(&status);
}

static void a_terminal_gets_lines_that_fit_it(void **state)
{
	const struct status_look looks[] = {{.width = 80}, {.colour = true, .width = 80}};
	struct status status =
		sample_status(SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_LOST "," SAMPLE_MARKED));

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(looks); i++) {
		struct printed printed;

		printed_begin(&printed);
		status_print(&status, &looks[i], printed.out);
		for (size_t j = 0; j < status.log_count; j++)
			status_print_log(&status, &status.logs[j], &looks[i], printed.out);
		printed_end(&printed);
		assert_says(printed.text, "\n                5.0 s after their last write");
		for (char *line = strtok(printed.text, "\n"); line; line = strtok(NULL, "\n"))
			if (!i && strlen(line) > 80)
				fail_msg("too long: %s", line);
		free(printed.text);
	}
	status_free(&status);
}

static void a_terminal_and_a_pipe_get_the_same_table(void **state)
{
	struct status status = sample_status(SAMPLE_STATUS(
		SAMPLE_FINE "," SAMPLE_DEGRADED "," SAMPLE_RESYNC "," SAMPLE_STUCK "," SAMPLE_DISKS
			    "," SAMPLE_FROZEN "," SAMPLE_LOST "," SAMPLE_DIFFERS));
	struct printed printed;

	(void)state;
	for (int width = 0; width <= 80; width += 80) {
		printed_begin(&printed);
		status_print(&status, &(struct status_look){.width = width}, printed.out);
		printed_end(&printed);
		assert_says(
			printed.text,
			"NAME      SIZE      HEALTH     LEGS    PROGRESS                  NODES\n"
			"fine      64.0 MiB  healthy    -       -                         1,2,3\n"
			"degraded  64.0 MiB  degraded   1 of 3  -                         1,2,3\n"
			"resync    64.0 MiB  resyncing  -       87.5%, 16 s left          1,2,3\n"
			"stuck     64.0 MiB  waiting    1 of 2  -                         1,2,3\n"
			"disks     64.0 MiB  degraded   1 of 4  93.7%                     1,2,3\n"
			"frozen    64.0 MiB  frozen     -       -                         1,2,3\n"
			"lost      64.0 MiB  unsynced   -       93.7%, waits for fencing  1,2,3\n"
			"differs   64.0 MiB  differ     -       -                         1,2,3\n");
		free(printed.text);
	}
	status_free(&status);
}

/* Node 2 was fenced, and is back. */
#define WITH_ATTEMPTS(logs)                                                                    \
	"{\"node\":{\"id\":1,\"members\":[1,2],\"fence_attempts\":["                           \
	"{\"node\":2,\"run_by\":1,\"state\":\"succeeded\",\"age_s\":900,\"output\":\"off\"},"  \
	"{\"node\":3,\"run_by\":1,\"state\":\"failed\",\"age_s\":75,\"output\":\"no route\"}," \
	"{\"node\":3,\"run_by\":2,\"state\":\"running\",\"age_s\":4,\"output\":\"\"}]},"       \
	"\"logs\":[" logs "]}"

static void attempts_to_fence_a_node_are_shown_until_it_is_back(void **state)
{
	static const char *const statuses[] = {WITH_ATTEMPTS(SAMPLE_LOST), WITH_ATTEMPTS("")};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(statuses); i++) {
		char *text = print_table(statuses[i], false);

		assert_says(
			text,
			"\n\nfencing of node 3 by node 1, begun 1 min 15 s ago: failed: no route\n"
			"fencing of node 3 by node 2, begun 4 s ago: running\n");
		assert_silent(text, "fencing of node 2");
		free(text);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_are_cut_off_not_rounded),
		cmocka_unit_test(what_is_no_status_is_refused),
		cmocka_unit_test(a_log_goes_by_many_names),
		cmocka_unit_test(a_name_wins_over_an_end_of_a_uuid),
		cmocka_unit_test(the_end_of_a_name_means_no_mirror),
		cmocka_unit_test(a_word_for_two_mirrors_means_neither),
		cmocka_unit_test(only_named_logs_are_kept_in_order),
		cmocka_unit_test(the_worst_log_decides),
		cmocka_unit_test(the_table_has_a_line_a_log_and_says_what_to_do),
		cmocka_unit_test(a_leg_that_is_out_is_told_with_all_that_is_known),
		cmocka_unit_test(one_leg_looks_the_same_however_the_other_one_went),
		cmocka_unit_test(a_disk_that_cannot_be_verified_is_only_remarked_on),
		cmocka_unit_test(the_disks_are_summed_up_in_a_word),
		cmocka_unit_test(a_disk_that_hangs_is_named),
		cmocka_unit_test(an_absent_disk_is_named_by_its_wwid_and_last_path),
		cmocka_unit_test(each_disk_has_a_line),
		cmocka_unit_test(missing_protection_is_named_but_is_no_trouble),
		cmocka_unit_test(different_sizes_and_a_change_that_waits_are_warned_of),
		cmocka_unit_test(the_leg_that_keeps_a_mirror_suspended_is_named),
		cmocka_unit_test(all_that_fails_is_told),
		cmocka_unit_test(one_log_is_told_in_full),
		cmocka_unit_test(a_resync_is_told_with_its_speed_and_end),
		cmocka_unit_test(a_terminal_and_a_pipe_get_the_same_table),
		cmocka_unit_test(a_terminal_gets_lines_that_fit_it),
		cmocka_unit_test(the_last_comparison_is_told_with_its_node),
		cmocka_unit_test(half_of_a_cluster_says_whom_to_fence),
		cmocka_unit_test(attempts_to_fence_a_node_are_shown_until_it_is_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
