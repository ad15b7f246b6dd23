/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clogd-planted: does the simulator find bugs? Each bug of common/planted.h needs a story or a seed that fails with it, and
 * does not fail without it. A file lists them, so the result depends on neither the clock nor chance. --search finds new ones.
 */
#include "common/planted.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/runs/batch.h"
#include "tests/sim/runs/scenarios.h"
#include "tests/sim/runs/story.h"

/* A change of the engine changes what a seed does, so a search collects some in reserve. */
#define WITNESSES_WANTED 3

enum planted planted_bug;

struct bug {
	const char *name;
	const char *effect;
};

#define BUG_TEXT(name, option, effect) [PLANTED_##name] = {option, effect},
static const struct bug bugs[PLANTED_COUNT] = {PLANTED_BUGS(BUG_TEXT)};
#undef BUG_TEXT

struct arguments {
	const char *seed_file;
	const char *seed;
	uint64_t search; /* that many seeds */
	uint64_t first;
	bool traced;
};

static enum planted bug_by_name(const char *name)
{
	for (int bug = PLANTED_NONE + 1; bug < PLANTED_COUNT; bug++)
		if (strcmp(bugs[bug].name, name) == 0)
			return (enum planted)bug;
	return PLANTED_NONE;
}

static void keep_result(void *context, uint64_t seed, const struct run_result *result)
{
	(void)seed;
	*(struct run_result *)context = *result;
}

/* A run that fails without the bug says nothing about it. Nor does one that is only excused. */
static bool shows(enum planted bug, const struct story *story, uint64_t seed,
		  struct run_result *with)
{
	struct run_result without;

	planted_bug = bug;
	batch_run(story, &seed, 1, keep_result, with);
	if (!with->failed)
		return false;
	planted_bug = PLANTED_NONE;
	batch_run(story, &seed, 1, keep_result, &without);
	return !without.failed;
}

/* `witness` is a seed, or the name of a story. */
static bool try_witness(enum planted bug, const char *witness, struct run_result *result)
{
	const struct story *story = scenarios_find(witness);
	char *end;
	uint64_t seed = strtoull(witness, &end, 10);

	if (!story && *end) {
		fprintf(stderr, "%s: '%s' is neither a story nor a seed\n", bugs[bug].name,
			witness);
		exit(2);
	}
	if (!story)
		return shows(bug, NULL, seed, result);
	for (uint64_t telling = 1; telling <= STORY_TELLINGS; telling++)
		if (shows(bug, story, telling, result))
			return true;
	return false;
}

/* Leaves the rest of the bug's line to strtok(). */
static bool read_line_of(const char *path, enum planted bug, char *line, int size)
{
	FILE *file = fopen(path, "r");
	bool found = false;

	if (!file) {
		perror(path);
		exit(2);
	}
	while (!found && fgets(line, size, file)) {
		const char *name = strtok(line, " \n");

		found = name && strcmp(name, bugs[bug].name) == 0;
	}
	fclose(file);
	return found;
}

static bool find(enum planted bug, const struct arguments *arguments)
{
	double started = batch_cpu_seconds();
	struct run_result result;
	const char *witness;
	char line[512];
	bool is_listed = read_line_of(arguments->seed_file, bug, line, sizeof(line));

	while (is_listed && (witness = strtok(NULL, " \n")))
		if (try_witness(bug, witness, &result)) {
			printf("%-20s found by %s in %.1f s of CPU: %s\n", bugs[bug].name, witness,
			       batch_cpu_seconds() - started, result.failure);
			return true;
		}
	printf("%-20s NOT FOUND (%s); --search looks for other stories and seeds\n", bugs[bug].name,
	       bugs[bug].effect);
	return false;
}

/* Prints a line for the file. */
static bool search(enum planted bug, const struct arguments *arguments)
{
	struct run_result result;
	int found = 0;

	printf("%s", bugs[bug].name);
	for (size_t i = 0; scenarios_at(i) && found < WITNESSES_WANTED; i++)
		if (shows(bug, scenarios_at(i), 1, &result)) {
			printf(" %s", scenarios_at(i)->name);
			found++;
		}
	for (uint64_t seed = arguments->first;
	     seed - arguments->first < arguments->search && found < WITNESSES_WANTED; seed++)
		if (shows(bug, NULL, seed, &result)) {
			printf(" %llu", (unsigned long long)seed);
			found++;
		}
	printf("\n");
	return found > 0;
}

static int replay(enum planted bug, const struct arguments *arguments)
{
	const struct story *story = scenarios_find(arguments->seed);
	char names[EXCUSES_TEXT_SIZE];
	struct run_result result;

	planted_bug = bug;
	batch_run_here(story, story ? arguments->first : strtoull(arguments->seed, NULL, 10),
		       &(struct trace){arguments->traced ? stdout : NULL, stdout}, &result);
	if (!result.failed && result.excused)
		printf("excused (%s): ", excuses_text(result.excused, names));
	printf("%s\n", result.failed || result.excused ? result.failure : "fine");
	return result.failed;
}

static void usage(FILE *out, const char *program)
{
	fprintf(out,
		"usage: %s [--seed-file FILE] [BUG...]\n"
		"       %s --search COUNT [--first N] [BUG...]\n"
		"       %s --seed SEED|STORY [--first N] [--trace] BUG\n"
		"  --seed-file    lines of a BUG and the stories and seeds that find it "
		"(tests/sim/planted-seeds)\n"
		"  --search       try all stories and COUNT seeds, and print new lines for that "
		"file\n"
		"  --first        the first of these seeds, or the telling of STORY (1)\n"
		"  --seed         that one with BUG built in; with --trace, tell all that happens\n"
		"BUG is one of these; none means all of them:\n",
		program, program, program);
	for (int bug = PLANTED_NONE + 1; bug < PLANTED_COUNT; bug++)
		fprintf(out, "  %-20s %s\n", bugs[bug].name, bugs[bug].effect);
}

/* 0 to go on, or the exit status plus one. */
static int parse(int argc, char **argv, struct arguments *arguments)
{
	static const struct option options[] = {
		{"seed-file", required_argument, NULL, 'f'},
		{"search", required_argument, NULL, 's'},
		{"first", required_argument, NULL, '1'},
		{"seed", required_argument, NULL, 'n'},
		{"trace", no_argument, NULL, 't'},
		{"help", no_argument, NULL, 'h'},
		{0},
	};
	int option;

	while ((option = getopt_long(argc, argv, "h", options, NULL)) != -1) {
		if (option == 'f')
			arguments->seed_file = optarg;
		else if (option == 's')
			arguments->search = strtoull(optarg, NULL, 10);
		else if (option == '1')
			arguments->first = strtoull(optarg, NULL, 10);
		else if (option == 'n')
			arguments->seed = optarg;
		else if (option == 't')
			arguments->traced = true;
		else {
			usage(option == 'h' ? stdout : stderr, argv[0]);
			return option == 'h' ? 1 : 3;
		}
	}
	for (int i = optind; i < argc; i++)
		if (!bug_by_name(argv[i])) {
			usage(stderr, argv[0]);
			return 3;
		}
	return 0;
}

int main(int argc, char **argv)
{
	struct arguments arguments = {.seed_file = "tests/sim/planted-seeds", .first = 1};
	int found = 0, count = 0;
	int status = parse(argc, argv, &arguments);

	if (status)
		return status - 1;
	if (arguments.seed)
		return replay(optind < argc ? bug_by_name(argv[optind]) : PLANTED_NONE, &arguments);
	for (int bug = PLANTED_NONE + 1; bug < PLANTED_COUNT; bug++) {
		bool wanted = optind == argc;

		for (int i = optind; i < argc; i++)
			wanted = wanted || bug_by_name(argv[i]) == (enum planted)bug;
		if (!wanted)
			continue;
		count++;
		found += (arguments.search ? search : find)((enum planted)bug, &arguments);
	}
	printf("%d planted bugs, %d found, %.0f s of CPU\n", count, found, batch_cpu_seconds());
	return found < count;
}
