/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The configuration file and the settings it sets. */
#include "unit.h"

#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "daemons/clogd/settings/config_file.h"
#include "daemons/clogd/settings/options.h"

#define PATH      "test_config_file.conf"
#define TIME_HINT ", with ms, s, min, h or d; a number alone means milliseconds\n"

/* In the place of libc's, whose name service keeps memory that valgrind would show. */
struct group *getgrnam(const char *name)
{
	static struct group root = {.gr_name = "root"};

	return strcmp(name, root.gr_name) == 0 ? &root : NULL;
}

struct reading {
	struct options options;
	struct config_lines lines;
	int result;
	char *errors;
};

static void read_path(const char *path, struct reading *reading)
{
	size_t size;
	FILE *errors = open_memstream(&reading->errors, &size);

	reading->options = (struct options){0};
	settings_set_defaults(&reading->options);
	reading->result = config_file_read(path, &reading->options, &reading->lines, errors);
	assert_int_equal(fclose(errors), 0);
}

static void read_bytes(const char *text, size_t length, struct reading *reading)
{
	FILE *file = fopen(PATH, "w");

	assert_non_null(file);
	assert_int_equal(fwrite(text, 1, length, file), length);
	assert_int_equal(fclose(file), 0);
	read_path(PATH, reading);
	assert_int_equal(unlink(PATH), 0);
}

static void read_text(const char *text, struct reading *reading)
{
	read_bytes(text, strlen(text), reading);
}

static void assert_refused(const char *text, const char *errors)
{
	struct reading reading;

	read_text(text, &reading);
	assert_int_equal(reading.result, -EINVAL);
	assert_string_equal(reading.errors, errors);
	free(reading.errors);
}

static void each_kind_of_setting_is_taken(void **state)
{
	struct reading reading;

	(void)state;
	read_text("# a comment\n"
		  "\n"
		  "window = 7\n"
		  "\thold=250ms\t # behind a value\r\n"
		  "fencing = on\n"
		  "log-level = debug\n"
		  "group = root\n"
		  "pid-file = /run/x#y.pid",
		  &reading);
	assert_string_equal(reading.errors, "");
	assert_int_equal(reading.result, 0);
	assert_int_equal(reading.options.engine.window_regions, 7);
	assert_false(reading.options.engine.window_adapts);
	assert_int_equal(reading.options.engine.hold_ms, 250);
	assert_true(reading.options.engine.fencing);
	assert_int_equal(reading.options.log_priority, LOG_DEBUG);
	assert_string_equal(reading.options.pid_file, "/run/x#y.pid");
	assert_int_equal(reading.lines.line[settings_find("hold") - settings], 4);
	free(reading.errors);
}

static void what_is_wrong_is_told_with_its_line(void **state)
{
	(void)state;
	assert_refused("\nwindow = 1048577\n",
		       "clogd: " PATH ":2: window: '1048577' is not a number from 0 to 1048576\n");
	assert_refused("recovery-batch = 0\n",
		       "clogd: " PATH ":1: recovery-batch: '0' is not a number from 1 to 1024\n");
	assert_refused("hold = -1\n",
		       "clogd: " PATH ":1: hold: '-1' is not a time from 0 to 1h" TIME_HINT);
	assert_refused("return-after = 300\n",
		       "clogd: " PATH
		       ":1: return-after: '300' is not a time from 5s to 1h" TIME_HINT);
	assert_refused("spare-after = off\n",
		       "clogd: " PATH
		       ":1: spare-after: 'off' is not a time from 5s to 24h" TIME_HINT);
	assert_refused(
		"disk-timeout = 20\n",
		"clogd: " PATH
		":1: disk-timeout: '20' is not a time from 5s to 1h, with ms, s, min, h or d, "
		"or 'off'; a number alone means milliseconds\n");
	/* It would be 5 s in 32 bits. */
	assert_refused("hold = 4294972296\n",
		       "clogd: " PATH
		       ":1: hold: '4294972296' is not a time from 0 to 1h" TIME_HINT);
	assert_refused("Socket_Buffer = 1GB\n",
		       "clogd: " PATH ":1: socket-buffer: '1GB' is not a size from 64K to 512M; a "
		       "number alone means bytes\n");
	assert_refused("resync-limit = 100\n",
		       "clogd: " PATH ":1: resync-limit: '100' is not 'none' or a rate from 64K, "
		       "in bytes with a unit, such as 100M or 100MB/s\n");
	assert_refused("window = 1K\n",
		       "clogd: " PATH ":1: window: '1K' is not a number from 0 to 1048576\n");
	assert_refused("fencing = maybe\n",
		       "clogd: " PATH ":1: fencing: 'maybe' is not 'on' or 'off'\n");
	assert_refused("log-level =\n",
		       "clogd: " PATH ":1: log-level: '' is not one of error, warning, notice, "
		       "info and debug\n");
	assert_refused("pid-file = x\n",
		       "clogd: " PATH ":1: pid-file: 'x' is not an absolute path\n");
	assert_refused("group = no\033group\n",
		       "clogd: " PATH ":1: group: 'no\\x1bgroup' is not a group of this system\n");
	assert_refused("standalone\n", "clogd: " PATH ":1: standalone: expected 'name = value'\n");
}

/* Each says that fencing is on, in the second line. */
static void a_file_is_read_as_people_save_it(void **state)
{
	static const char *const texts[] = {
		"\nfencing = on\n",
		"#x\r\nfencing = on\r\n",
		"#x\rfencing = on\r",
		"\357\273\277#x\nfencing = on",
		"\nFencing = ON",
		"\nfencing = yes ; of course",
		"; x\nfencing = True",
		"\nfencing=1",
		"\nfencing: enabled",
		"\nfencing = \"on\"",
		"\n\302\240fencing\302\240=\302\240on\302\240# x",
	};
	struct reading reading;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		read_text(texts[i], &reading);
		assert_string_equal(reading.errors, "");
		assert_int_equal(reading.result, 0);
		assert_true(reading.options.engine.fencing);
		assert_int_equal(reading.lines.line[settings_find("fencing") - settings], 2);
		free(reading.errors);
	}
}

static void utf_16_is_refused_with_the_remedy(void **state)
{
	static const char texts[][25] = {
		"\377\376f\0e\0n\0c\0i\0n\0g\0=\0o\0n\0\n\0",
		"\376\377\0f\0e\0n\0c\0i\0n\0g\0=\0o\0n\0\n",
		"#\0\n\0s\0l\0o\0t\0s\0=\0o\0f\0f\0\n\0",
	};
	struct reading reading;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		read_bytes(texts[i], sizeof(texts[i]) - 1, &reading);
		assert_int_equal(reading.result, -EINVAL);
		assert_non_null(strstr(reading.errors, "UTF-16 or no text: save it as UTF-8\n"));
		free(reading.errors);
	}
}

static void numbers_have_units_where_they_are_of_something(void **state)
{
	struct reading reading;

	(void)state;
	read_text("hold = 5 s\nsocket_buffer = 64M\nLOG_LEVEL = Debug\n", &reading);
	assert_string_equal(reading.errors, "");
	assert_int_equal(reading.options.engine.hold_ms, 5000);
	assert_int_equal(reading.options.socket_buffer_bytes, 64 * 1024 * 1024);
	assert_int_equal(reading.options.log_priority, LOG_DEBUG);
	free(reading.errors);
	read_text("hold = 250ms\nsocket-buffer = 512 KiB\n", &reading);
	assert_string_equal(reading.errors, "");
	assert_int_equal(reading.options.engine.hold_ms, 250);
	assert_int_equal(reading.options.socket_buffer_bytes, 512 * 1024);
	free(reading.errors);
	read_text("spare-after = 2h\nreturn-after = 10min\nhold = off\nresync-limit = 1.5G\n"
		  "log-level = warn\n",
		  &reading);
	assert_string_equal(reading.errors, "");
	assert_int_equal(reading.options.engine.spare_after_ms, 7200000);
	assert_int_equal(reading.options.engine.return_after_ms, 600000);
	assert_int_equal(reading.options.engine.hold_ms, 0);
	assert_int_equal(reading.options.engine.resync_limit, 1536 * 1024 * 1024);
	assert_int_equal(reading.options.log_priority, LOG_WARNING);
	free(reading.errors);
}

static void a_number_that_looks_like_seconds_keeps_its_meaning_with_a_warning(void **state)
{
	static const struct {
		const char *name;
		const char *value;
		bool doubtful;
	} cases[] = {
		{"hold", "5", true},
		{"hold", "5000", false},
		{"hold", "5ms", false},
		{"hold", "0", false},
		{"crash-resync", "60", true},
		{"return-after", "7200", false},
		{"spare-after", "60000", false},
		{"spare-after", "36000", true},
		{"spare-after", "86400", true},
		{"spare-after", "90500", false},
		{"window", "5", false},
	};
	char why[SETTING_WHY_SIZE];
	struct reading reading;

	(void)state;
	read_text("spare-after = 7200\n", &reading);
	assert_int_equal(reading.result, 0);
	assert_int_equal(reading.options.engine.spare_after_ms, 7200);
	assert_string_equal(
		reading.errors,
		"clogd: " PATH ":1: warning: spare-after: 7200 without a unit means 7200 "
		"milliseconds; write 7200ms if you mean that, or 2h if you mean seconds\n");
	free(reading.errors);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		assert_int_equal(setting_is_doubtful(settings_find(cases[i].name), cases[i].value,
						     why),
				 cases[i].doubtful);
}

static void an_unknown_setting_is_told_what_there_is(void **state)
{
	struct reading reading;

	(void)state;
	read_text("windw = 3\n", &reading);
	assert_int_equal(reading.result, -EINVAL);
	for (size_t i = 0; i < SETTINGS_COUNT; i++)
		assert_non_null(strstr(reading.errors, settings[i].name));
	assert_ptr_equal(strstr(reading.errors, "clogd: " PATH ":1: windw: unknown setting"),
			 reading.errors);
	free(reading.errors);
}

static void all_that_is_wrong_is_told_at_once(void **state)
{
	(void)state;
	assert_refused("hold = x\nwindow = 1\nwindow = 2\n",
		       "clogd: " PATH ":1: hold: 'x' is not a time from 0 to 1h" TIME_HINT
		       "clogd: " PATH ":3: window: already set in line 2\n");
}

static void a_binary_file_is_refused(void **state)
{
	struct reading reading;

	(void)state;
	read_bytes("hold = 1\0\n", 10, &reading);
	assert_int_equal(reading.result, -EINVAL);
	assert_string_equal(reading.errors,
			    "clogd: " PATH
			    ": contains NUL bytes, so it is UTF-16 or no text: save it as UTF-8\n");
	free(reading.errors);
}

static void a_file_that_cannot_be_read_is_left_to_the_caller(void **state)
{
	struct reading reading;

	(void)state;
	read_path("no-such-file", &reading);
	assert_int_equal(reading.result, -ENOENT);
	assert_string_equal(reading.errors, "");
	free(reading.errors);
	read_path("/", &reading);
	assert_int_equal(reading.result, -EISDIR);
	free(reading.errors);
}

/* Each value that is shown is one that is taken, and means the same. */
static void what_is_shown_can_be_set(void **state)
{
	struct options options = {0};
	char text[SETTING_TEXT_SIZE];
	char again[SETTING_TEXT_SIZE];
	char why[SETTING_WHY_SIZE];

	(void)state;
	settings_set_defaults(&options);
	for (size_t i = 0; i < SETTINGS_COUNT; i++) {
		setting_show(&settings[i], &options, text);
		assert_true(setting_set(&settings[i], text, &options, why));
		setting_show(&settings[i], &options, again);
		assert_string_equal(text, again);
	}
}

/* With its comment signs taken away, the installed file sets each setting to its default. */
static void the_installed_file_shows_the_defaults(void **state)
{
	FILE *file = fopen(SOURCES_DIR "/etc/clogd.conf", "r");
	char text[8192];
	size_t length;
	char shown[SETTING_TEXT_SIZE];
	char expected[SETTING_TEXT_SIZE];
	struct options defaults = {0};
	struct reading reading;

	(void)state;
	assert_non_null(file);
	length = fread(text, 1, sizeof(text) - 1, file);
	assert_int_equal(fclose(file), 0);
	text[length] = '\0';
	for (char *at = text; (at = strstr(at, "\n#")); at++)
		if (at[2] != ' ')
			at[1] = ' ';
	read_text(text, &reading);
	assert_string_equal(reading.errors, "");
	settings_set_defaults(&defaults);
	for (size_t i = 0; i < SETTINGS_COUNT; i++) {
		assert_int_not_equal(reading.lines.line[i], 0);
		setting_show(&settings[i], &reading.options, shown);
		setting_show(&settings[i], &defaults, expected);
		assert_string_equal(shown, expected);
	}
	free(reading.errors);
}

static void commands_are_paths_or_none(void **state)
{
	struct reading reading;

	(void)state;
	read_text("fence-command = /bin/true\nfence-timeout = 2min\nevent-command = /bin/false\n",
		  &reading);
	assert_string_equal(reading.errors, "");
	assert_string_equal(reading.options.fence_command, "/bin/true");
	assert_int_equal(reading.options.engine.fence_timeout_ms, 120000);
	assert_string_equal(reading.options.event_command, "/bin/false");
	free(reading.errors);
	for (const char *const *word = (const char *const[]){"none", "None", "off", "", NULL};
	     *word; word++) {
		char why[SETTING_WHY_SIZE];

		strcpy(reading.options.fence_command, "/bin/true");
		assert_true(
			setting_set(settings_find("fence-command"), *word, &reading.options, why));
		assert_string_equal(reading.options.fence_command, "");
	}
}

static void wrong_commands_are_refused(void **state)
{
	char line[2 * OPTIONS_COMMAND_SIZE];
	struct reading reading;

	(void)state;
	assert_refused("fence-command = clogd-fence\n",
		       "clogd: " PATH ":1: fence-command: 'clogd-fence' is not the absolute path "
		       "of a program, or 'none'\n");
	assert_refused("event-command = /bin/echo -n\n",
		       "clogd: " PATH
		       ":1: event-command: '/bin/echo -n' is not a path; the program gets no "
		       "arguments from here, so name a script that adds them\n");
	assert_refused("fence-timeout = 60\n",
		       "clogd: " PATH
		       ":1: fence-timeout: '60' is not a time from 5s to 1h" TIME_HINT);
	assert_refused("fence-timeout = 61min\n",
		       "clogd: " PATH
		       ":1: fence-timeout: '61min' is not a time from 5s to 1h" TIME_HINT);
	(void)snprintf(line, sizeof(line), "event-command = /%0*d\n", OPTIONS_COMMAND_SIZE - 1, 0);
	read_text(line, &reading);
	assert_int_equal(reading.result, -EINVAL);
	assert_string_equal(reading.options.event_command, OPTIONS_MAIL_EVENT);
	free(reading.errors);
}

/* Mirrors need the daemon more than that program. */
static void a_missing_command_is_only_warned_of(void **state)
{
	struct reading reading;

	(void)state;
	read_text("event-command = /nonexistent\n", &reading);
	assert_int_equal(reading.result, 0);
	assert_string_equal(reading.options.event_command, "/nonexistent");
	assert_string_equal(
		reading.errors,
		"clogd: " PATH
		":1: warning: event-command: '/nonexistent' is not a program that can be run\n");
	free(reading.errors);
}

/* With that file and that option. `refusal` NULL: the daemon runs. */
static void assert_start(const char *text, const char *option, const char *refusal)
{
	char *arguments[] = {"clogd", "--config", PATH, (char *)(uintptr_t)option, NULL};
	FILE *file = fopen(PATH, "w");
	FILE *real = stderr;
	enum options_result result;
	struct options options;
	char *errors;
	size_t size;

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	stderr = open_memstream(&errors, &size);
	optind = 0;
	result = options_parse(4, arguments, &options);
	file = stderr;
	stderr = real;
	assert_int_equal(fclose(file), 0);
	assert_int_equal(unlink(PATH), 0);
	assert_int_equal(result, refusal ? OPTIONS_WRONG : OPTIONS_RUN);
	if (refusal)
		assert_says(errors, refusal);
	free(errors);
}

static void the_fence_command_needs_fencing_and_no_pacemaker(void **state)
{
	(void)state;
	assert_start("fence-command = /bin/true\n", "--foreground", NULL);
	assert_start("fencing = on\nfence-command = /bin/true\n", "--fencing=off",
		     PATH ":2: fence-command: needs 'fencing = on'\n");
	assert_start("fencing = off\n", "--fence-command=/bin/true",
		     "clogd: --fence-command: needs 'fencing = on'\n");
	assert_start("fence-command = /bin/true\n", "--fence-command=none", NULL);
	assert_int_equal(setenv("OCF_RESOURCE_INSTANCE", "clogd", 1), 0);
	assert_start("fence-command = /bin/true\n", "--fencing=on",
		     PATH ":1: fence-command: not allowed under Pacemaker");
	assert_start("event-command = /bin/true\n", "--fencing=on", NULL);
	assert_int_equal(unsetenv("OCF_RESOURCE_INSTANCE"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kind_of_setting_is_taken),
		cmocka_unit_test(what_is_wrong_is_told_with_its_line),
		cmocka_unit_test(a_file_is_read_as_people_save_it),
		cmocka_unit_test(utf_16_is_refused_with_the_remedy),
		cmocka_unit_test(numbers_have_units_where_they_are_of_something),
		cmocka_unit_test(a_number_that_looks_like_seconds_keeps_its_meaning_with_a_warning),
		cmocka_unit_test(an_unknown_setting_is_told_what_there_is),
		cmocka_unit_test(all_that_is_wrong_is_told_at_once),
		cmocka_unit_test(a_binary_file_is_refused),
		cmocka_unit_test(a_file_that_cannot_be_read_is_left_to_the_caller),
		cmocka_unit_test(what_is_shown_can_be_set),
		cmocka_unit_test(the_installed_file_shows_the_defaults),
		cmocka_unit_test(commands_are_paths_or_none),
		cmocka_unit_test(wrong_commands_are_refused),
		cmocka_unit_test(a_missing_command_is_only_warned_of),
		cmocka_unit_test(the_fence_command_needs_fencing_and_no_pacemaker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
