/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/mirror_line.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/logargs.h"

#define DEVICES_WORD "devices:"
#define FIRST_WORD   "first:"
#define SPARE_WORD   "spare:"
#define BLOCK_WORD   "block_on_error"
#define FLUSH_WORD   "integrated_flush"

struct words {
	char *rest;
};

/* The next word, or NULL. */
static const char *next(struct words *words)
{
	return strtok_r(NULL, " ", &words->rest);
}

/* A count, at most `limit`; -1: it is none. */
static int next_count(struct words *words, int limit)
{
	const char *word = next(words);
	char *end;
	long count = word ? strtol(word, &end, 10) : -1;

	return word && *end == '\0' && count >= 0 && count <= limit ? (int)count : -1;
}

static int parse_log(struct words *words, struct mirror_line *line)
{
	int count = next_count(words, MIRROR_LINE_WORDS);

	line->uuid = next(words);
	if (count < 3 || !line->uuid)
		return -EINVAL;
	for (int i = 1; i < count; i++) {
		const char *word = next(words);

		if (!word)
			return -EINVAL;
		if (strncmp(word, DEVICES_WORD, strlen(DEVICES_WORD)) == 0)
			line->devices_id = (uint32_t)strtoul(word + strlen(DEVICES_WORD), NULL, 10);
		if (strncmp(word, FIRST_WORD, strlen(FIRST_WORD)) == 0)
			line->first_leg = strtoul(word + strlen(FIRST_WORD), NULL, 10) - 1;
		if (strncmp(word, SPARE_WORD, strlen(SPARE_WORD)) == 0 &&
		    line->spare_count < MIRROR_LEGS_MAX)
			line->spares[line->spare_count++] = word + strlen(SPARE_WORD);
		line->log[line->log_count++] = word;
	}
	return 0;
}

size_t mirror_line_type_length(const char *parameters)
{
	static const char *const types[] = {MIRROR_LOG_OF_KERNEL, MIRROR_LOG_OF_MODULE,
					    MIRROR_LOG_OF_TARGET};
	size_t length = strcspn(parameters, " ");

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (length == strlen(types[i]) && memcmp(parameters, types[i], length) == 0)
			return length;
	return 0;
}

bool mirror_line_is_of_target(const char *parameters)
{
	return strncmp(parameters, MIRROR_LOG_OF_TARGET " ", sizeof(MIRROR_LOG_OF_TARGET)) == 0;
}

int mirror_line_parse(const char *parameters, struct mirror_line *line)
{
	struct words words;
	const char *word;
	int count;

	*line = (struct mirror_line){0};
	if (strlen(parameters) >= sizeof(line->text) || !mirror_line_type_length(parameters))
		return -EINVAL;
	memcpy(line->text, parameters, strlen(parameters) + 1);
	line->type = strtok_r(line->text, " ", &words.rest);
	if (parse_log(&words, line) < 0)
		return -EINVAL;
	count = next_count(&words, MIRROR_LEGS_MAX);
	for (int i = 0; i < count; i++) {
		struct mirror_leg leg = {.device = next(&words)};

		leg.offset = next(&words);
		if (!leg.offset)
			return -EINVAL;
		line->legs[line->leg_count++] = leg;
	}
	if (line->leg_count < (mirror_line_is_of_target(parameters) ? 1 : 2) ||
	    line->leg_count + line->spare_count > MIRROR_LEGS_MAX ||
	    line->first_leg >= line->leg_count + line->spare_count)
		return -EINVAL;
	count = next_count(&words, MIRROR_LINE_WORDS);
	for (int i = 0; i < count; i++) {
		word = next(&words);
		if (!word)
			return -EINVAL;
		line->features[line->feature_count++] = word;
	}
	return 0;
}

/* Text that grows up to MIRROR_LINE_SIZE. */
struct output {
	char *text;
	size_t length;
	bool full;
};

__attribute__((format(printf, 2, 3))) static void add(struct output *output, const char *format,
						      ...)
{
	size_t left = MIRROR_LINE_SIZE - output->length;
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(output->text + output->length, left, format, arguments);
	va_end(arguments);
	if (length < 0 || (size_t)length >= left)
		output->full = true;
	else
		output->length += (size_t)length;
}

static bool stays(const char *word)
{
	assert(word);
	return strcmp(word, "sync") != 0 && strcmp(word, "nosync") != 0 &&
	       strncmp(word, DEVICES_WORD, strlen(DEVICES_WORD)) != 0 &&
	       strncmp(word, FIRST_WORD, strlen(FIRST_WORD)) != 0 &&
	       strncmp(word, SPARE_WORD, strlen(SPARE_WORD)) != 0;
}

void mirror_line_put_in_order(struct mirror_line *line)
{
	struct mirror_leg first = line->legs[0];

	if (line->first_leg >= line->leg_count) {
		/* A spare has all data, and stands in the place of the usual one. */
		const char **spare = &line->spares[line->first_leg - line->leg_count];

		line->legs[0] = (struct mirror_leg){.device = *spare, .offset = "0"};
		*spare = first.device;
	} else {
		for (size_t i = 0; i < line->first_leg; i++)
			line->legs[i] = line->legs[i + 1];
		line->legs[line->first_leg] = first;
	}
	line->first_leg = 0;
}

void mirror_legs_put_first(struct mirror_leg *legs, size_t position)
{
	struct mirror_leg first = legs[position];

	memmove(legs + 1, legs, position * sizeof(*legs));
	legs[0] = first;
}

void mirror_line_put_first(struct mirror_line *line, size_t place)
{
	assert(place < line->leg_count && !line->first_leg);
	line->leg_count -= line->spare_count;
	if (place >= line->leg_count) {
		line->spares[place - line->leg_count] = line->legs[0].device;
		line->legs[0] = line->legs[place];
	} else {
		mirror_legs_put_first(line->legs, place);
	}
	line->first_leg = place;
}

void mirror_line_add_spares(struct mirror_line *line)
{
	for (size_t i = 0; i < line->spare_count; i++)
		line->legs[line->leg_count++] =
			(struct mirror_leg){.device = line->spares[i], .offset = "0"};
}

const char *mirror_line_log_device(const struct mirror_line *line)
{
	for (size_t i = 0; i + 1 < line->log_count; i++)
		if (strcmp(line->log[i], "clustered-disk") == 0)
			return line->log[i + 1];
	return NULL;
}

bool mirror_line_has_word(const struct mirror_line *line, const char *word)
{
	for (size_t i = 0; i < line->log_count; i++)
		if (strcmp(line->log[i], word) == 0)
			return true;
	return false;
}

struct mirror_switches mirror_line_switches(const struct mirror_line *line)
{
	return (struct mirror_switches){.block_on_error = mirror_line_has_word(line, BLOCK_WORD),
					.integrated_flush = mirror_line_has_word(line, FLUSH_WORD)};
}

/* It follows the type of the log and its device. */
static size_t index_of_region_size(const struct mirror_line *line)
{
	return (size_t)mirror_line_has_word(line, FLUSH_WORD) +
	       (mirror_line_log_device(line) ? 2 : 1);
}

uint64_t mirror_line_region_size(const struct mirror_line *line)
{
	size_t index = index_of_region_size(line);

	return index < line->log_count ? strtoull(line->log[index], NULL, 10) : 0;
}

void mirror_line_set_log(struct mirror_line *line, const char *device,
			 struct mirror_switches switches)
{
	size_t region_size = index_of_region_size(line);
	const char *words[MIRROR_LINE_WORDS];
	size_t count = 0;

	if (switches.integrated_flush)
		words[count++] = FLUSH_WORD;
	words[count++] = device ? "clustered-disk" : "clustered-core";
	if (device)
		words[count++] = device;
	for (size_t i = region_size; i < line->log_count && count < MIRROR_LINE_WORDS - 1; i++)
		if (strcmp(line->log[i], BLOCK_WORD) != 0)
			words[count++] = line->log[i];
	if (switches.block_on_error)
		words[count++] = BLOCK_WORD;
	memcpy(line->log, words, count * sizeof(words[0]));
	line->log_count = count;
}

/* The words of the log that the new line has, in their order. */
static size_t choose_words(const struct mirror_line *line, bool log_in_memory,
			   const char *words[MIRROR_LINE_WORDS])
{
	const char *device = log_in_memory ? mirror_line_log_device(line) : NULL;
	size_t count = 0;

	for (size_t i = 0; i < line->log_count; i++) {
		if (!stays(line->log[i]) || line->log[i] == device)
			continue;
		words[count++] = device && strcmp(line->log[i], "clustered-disk") == 0
					 ? "clustered-core"
					 : line->log[i];
	}
	return count;
}

int mirror_line_render(const struct mirror_line *line, uint32_t devices_id, bool log_in_memory,
		       const struct mirror_leg *legs, size_t leg_count, char text[MIRROR_LINE_SIZE])
{
	struct output output = {.text = text};
	const char *words[MIRROR_LINE_WORDS];
	size_t count = choose_words(line, log_in_memory, words);

	/* With the uuid, and the number where there is one. */
	add(&output, "%s %zu %s", line->type,
	    count + 1 + line->is_nosync + (devices_id != 0) + (line->first_leg != 0) +
		    line->spare_count,
	    line->uuid);
	for (size_t i = 0; i < count; i++)
		add(&output, " %s", words[i]);
	if (line->is_nosync)
		add(&output, " nosync");
	if (devices_id)
		add(&output, " " DEVICES_WORD "%u", devices_id);
	if (line->first_leg)
		add(&output, " " FIRST_WORD "%zu", line->first_leg + 1);
	for (size_t i = 0; i < line->spare_count; i++)
		add(&output, " " SPARE_WORD "%s", line->spares[i]);
	add(&output, " %zu", leg_count);
	for (size_t i = 0; i < leg_count; i++)
		add(&output, " %s %s", legs[i].device, legs[i].offset);
	if (line->feature_count)
		add(&output, " %zu", line->feature_count);
	for (size_t i = 0; i < line->feature_count; i++)
		add(&output, " %s", line->features[i]);
	return output.full ? -ENAMETOOLONG : 0;
}

/* A status is "<legs> {device}... <in sync>/<all> 1 <letters> ...". Returns what follows the devices, or "". */
static const char *skip_legs(const char *status)
{
	const char *at;
	unsigned legs;
	int length = 0;

	if (sscanf(status, "%u%n", &legs, &length) != 1)
		return "";
	at = status + length;
	for (unsigned i = 0; i < legs && *at; i++)
		at += 1 + strcspn(at + 1, " ");
	return at;
}

bool mirror_line_letters(const char *status, char letters[MIRROR_LETTERS_SIZE])
{
	return sscanf(skip_legs(status), "%*s %*u %31s", letters) == 1;
}

bool mirror_line_is_resyncing(const char *status)
{
	char *end;
	unsigned long long in_sync = strtoull(skip_legs(status), &end, 10);

	return *end == '/' && in_sync != strtoull(end + 1, NULL, 10);
}

uint64_t mirror_line_reserved_sectors(const struct mirror_line *line)
{
	return mirror_line_has_word(line, LOGARGS_RESERVE) ? mirror_line_region_size(line) : 0;
}
