/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/runs/scenarios.h"

#include <string.h>

#include "tests/sim/checks/excuses.h"
#include "tests/sim/runs/batch.h"
#include "tests/sim/runs/story.h"

struct verdict {
	const struct known_failure *known; /* NULL: the story must be fine */
	uint64_t wrong_telling;            /* the first; 0: none */
	uint64_t known_telling;            /* the first that has failed as expected; 0: none */
	struct run_result wrong, expected;
};

static void judge(void *context, uint64_t telling, const struct run_result *result)
{
	struct verdict *verdict = context;
	const struct known_failure *known = verdict->known;
	uint32_t allowed = known ? 1U << known->excuse | known->side_effects : 0;

	if ((result->failed || result->excused & ~allowed) && !verdict->wrong_telling) {
		verdict->wrong_telling = telling;
		verdict->wrong = *result;
	}
	if (known && result->excused_kinds[known->excuse] & known->violation &&
	    !verdict->known_telling) {
		verdict->known_telling = telling;
		verdict->expected = *result;
	}
}

static bool report(const struct story *story, const struct verdict *verdict)
{
	char names[EXCUSES_TEXT_SIZE];

	if (verdict->wrong_telling && verdict->wrong.failed)
		printf("FAILED story %s, telling %llu: %s\n", story->name,
		       (unsigned long long)verdict->wrong_telling, verdict->wrong.failure);
	else if (verdict->wrong_telling)
		printf("FAILED story %s, telling %llu: unexpectedly excused (%s): %s\n",
		       story->name, (unsigned long long)verdict->wrong_telling,
		       excuses_text(verdict->wrong.excused, names), verdict->wrong.failure);
	else if (verdict->known && !verdict->known_telling)
		printf("FAILED story %s: it does not fail as expected any more. If its case is "
		       "fixed, remove it from "
		       "the known failures, and lower their number in check-sim\n",
		       story->name);
	else if (verdict->known)
		printf("known failure %s: %s\n  excused (%s): %s\n", story->name, story->tells,
		       excuses_text(verdict->expected.excused, names), verdict->expected.failure);
	else
		printf("ok %s: %s\n", story->name, story->tells);
	return !verdict->wrong_telling && (!verdict->known || verdict->known_telling);
}

static bool tell(const struct story *story, const struct known_failure *known, uint32_t tellings,
		 FILE *trace)
{
	struct verdict verdict = {.known = known};
	struct run_result result;
	uint64_t traced;

	/* A known failure may need a certain order of events, so it gets all tellings that it takes. */
	for (uint64_t telling = 1; !verdict.wrong_telling &&
				   (telling <= tellings ||
				    (known && !verdict.known_telling && telling <= STORY_TELLINGS));
	     telling++)
		batch_run(story, &telling, 1, judge, &verdict);
	traced = verdict.wrong_telling ? verdict.wrong_telling : verdict.known_telling;
	if (trace)
		batch_run_here(story, traced ? traced : 1, &(struct trace){trace, trace}, &result);
	return report(story, &verdict);
}

const struct story *scenarios_at(size_t index)
{
	const struct {
		const struct story *stories;
		size_t count;
	} lists[] = {
		{stories, story_count},
		{disk_stories, disk_story_count},
		{redefine_stories, redefine_story_count},
		{label_stories, label_story_count},
		{changed_disk_stories, changed_disk_story_count},
		{fencing_stories, fencing_story_count},
		{command_stories, command_story_count},
		{paused_stories, paused_story_count},
		{quorum_stories, quorum_story_count},
		{target_stories, target_story_count},
		{wide_stories, wide_story_count},
		{silent_stories, silent_story_count},
		{sector_stories, sector_story_count},
		{late_stories, late_story_count},
		{log_stories, log_story_count},
		{damage_stories, damage_story_count},
		{thin_stories, thin_story_count},
	};

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		if (index < lists[i].count)
			return &lists[i].stories[index];
		index -= lists[i].count;
	}
	return NULL;
}

const struct story *scenarios_find(const char *name)
{
	const struct story *story;

	for (size_t i = 0; (story = scenarios_at(i)); i++)
		if (strcmp(name, story->name) == 0)
			return story;
	return NULL;
}

int scenarios_run(const char *name, uint32_t tellings, FILE *trace)
{
	int fine = 0, known = 0, failed = 0;
	const struct story *story;

	for (size_t i = 0; (story = scenarios_at(i)); i++)
		if (!name || strcmp(name, story->name) == 0)
			++*(tell(story, NULL, tellings, trace) ? &fine : &failed);
	for (size_t i = 0; i < known_failure_count; i++) {
		const struct known_failure *failure = &known_failures[i];

		if (!name || strcmp(name, failure->story.name) == 0)
			++*(tell(&failure->story, failure, tellings, trace) ? &known : &failed);
	}
	if (fine + known + failed == 0) {
		printf("no story %s\n", name);
		return 1;
	}
	printf("%d stories, %d fine, %d known failures, %d failed\n", fine + known + failed, fine,
	       known, failed);
	fflush(stdout);
	return failed;
}
