/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/settings/config_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/printable.h"

#define FILE_MAX   (256 * 1024) /* bytes */
#define SHOWN_SIZE 128

struct reader {
	const char *path;
	unsigned line; /* from 1 */
	struct options *options;
	struct config_lines *lines;
	FILE *errors;
	bool wrong;
};

static void refuse(struct reader *reader, const char *name, const char *why)
{
	char shown[SHOWN_SIZE];

	reader->wrong = true;
	printable_copy(shown, sizeof(shown), name);
	fprintf(reader->errors, "clogd: %s:%u: %s%s%s\n", reader->path, reader->line, shown,
		*shown ? ": " : "", why);
}

/* The bytes of the blank that begins here; also those of web pages, and a byte order mark. 0: none. */
static size_t blank_size(const char *text)
{
	if (*text == ' ' || *text == '\t')
		return 1;
	if (strncmp(text, "\u00a0", 2) == 0)
		return 2;
	return strncmp(text, "\u202f", 3) == 0 || strncmp(text, "\ufeff", 3) == 0 ? 3 : 0;
}

/* Without blanks at either end. */
static char *trim(char *text)
{
	char *end;

	while (blank_size(text))
		text += blank_size(text);
	end = text;
	for (char *at = text; *at;) {
		size_t size = blank_size(at);

		at += size ? size : 1;
		if (!size)
			end = at;
	}
	*end = '\0';
	return text;
}

static void cut_comment(char *text)
{
	bool after_blank = true;

	while (*text) {
		size_t size = blank_size(text);

		if (after_blank && (*text == '#' || *text == ';')) {
			*text = '\0';
			return;
		}
		after_blank = size > 0;
		text += size ? size : 1;
	}
}

static char *unquote(char *text)
{
	size_t length = strlen(text);

	if (length < 2 || (*text != '"' && *text != '\'') || text[length - 1] != *text)
		return text;
	text[length - 1] = '\0';
	return text + 1;
}

static void refuse_name(struct reader *reader, const char *name)
{
	char list[SETTINGS_COUNT * 24];
	char why[sizeof(list) + 64];

	settings_list(list, sizeof(list));
	(void)snprintf(why, sizeof(why), "unknown setting; the settings are %s", list);
	refuse(reader, name, why);
}

static void set(struct reader *reader, const char *name, const char *value)
{
	const struct setting *setting = settings_find(name);
	char why[SETTING_WHY_SIZE];
	unsigned *line;

	if (!setting) {
		refuse_name(reader, name);
		return;
	}
	line = &reader->lines->line[setting - settings];
	if (*line) {
		(void)snprintf(why, sizeof(why), "already set in line %u", *line);
		refuse(reader, setting->name, why);
	} else if (!setting_set(setting, value, reader->options, why)) {
		refuse(reader, setting->name, why);
	} else if (setting_is_doubtful(setting, value, why)) {
		fprintf(reader->errors, "clogd: %s:%u: warning: %s: %s\n", reader->path,
			reader->line, setting->name, why);
	}
	*line = reader->line;
}

static void take_line(struct reader *reader, char *text)
{
	char *equals;

	cut_comment(text);
	text = trim(text);
	if (!*text)
		return;
	equals = text + strcspn(text, "=:");
	if (!*equals) {
		refuse(reader, text, "expected 'name = value'");
		return;
	}
	*equals = '\0';
	set(reader, trim(text), unquote(trim(equals + 1)));
}

/* A line ends with "\n", "\r\n" or "\r". Otherwise a comment could hide the settings that an editor shows below it. */
static void take_text(struct reader *reader, char *text)
{
	while (*text) {
		char *line = text;
		char *end = line + strcspn(line, "\r\n");

		text = end + (strncmp(end, "\r\n", 2) == 0 ? 2 : *end != '\0');
		*end = '\0';
		reader->line++;
		take_line(reader, line);
	}
}

/* 0 or a negative errno. */
static int read_bytes(const char *path, char *bytes, size_t *size)
{
	FILE *file = fopen(path, "re");
	int error = 0;

	if (!file)
		return -errno;
	errno = 0;
	*size = fread(bytes, 1, FILE_MAX + 1, file);
	if (ferror(file)) /* a directory opens, and fails here */
		error = errno ? -errno : -EIO;
	else if (*size > FILE_MAX)
		error = -EFBIG;
	(void)fclose(file);
	return error;
}

int config_file_read(const char *path, struct options *options, struct config_lines *lines,
		     FILE *errors)
{
	struct reader reader = {.path = path, .options = options, .lines = lines, .errors = errors};
	char *text = memory_new(1, FILE_MAX + 1);
	size_t size = 0;
	int error = read_bytes(path, text, &size);

	memset(lines, 0, sizeof(*lines));
	if (!error && memchr(text, '\0', size)) {
		fprintf(errors,
			"clogd: %s: contains NUL bytes, so it is UTF-16 or no text: save it as "
			"UTF-8\n",
			path);
		error = -EINVAL;
	}
	if (!error)
		take_text(&reader, text);
	free(text);
	return reader.wrong ? -EINVAL : error;
}
