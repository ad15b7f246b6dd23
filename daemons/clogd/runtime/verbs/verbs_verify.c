/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "verify": clogctl compares the legs of a mirror in use, and asks whether a region was written meanwhile. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "common/regionset.h"
#include "daemons/clogd/control/verified.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/runtime/verbs/verbs.h"

static void answer(struct runtime *runtime, uint64_t call, enum ctl_status status, const char *text)
{
	ctl_server_answer(runtime->ctl, call, status, memory_string(text));
}

static void refuse(struct runtime *runtime, uint64_t call, int error)
{
	const char *word = error == -ENOENT    ? "unused\n"
			   : error == -EBUSY   ? "written\n"
			   : error == -ENODATA ? "unsynced\n"
					       : "unsure\n";

	answer(runtime, call, CTL_ATTENTION, word);
}

static void begin(struct runtime *runtime, uint64_t call, uint32_t region, const char *uuid)
{
	char number[32];
	uint64_t watch;
	int error = runtime->engine ? engine_watch_region(runtime->engine, runtime_now_ms(runtime),
							  uuid, region, &watch)
				    : -EAGAIN;

	if (error) {
		refuse(runtime, call, error);
		return;
	}
	(void)snprintf(number, sizeof(number), "%" PRIu64 "\n", watch);
	answer(runtime, call, CTL_FINE, number);
}

static void end(struct runtime *runtime, uint64_t call, uint64_t watch)
{
	int error = runtime->engine ? engine_end_watch(runtime->engine, runtime_now_ms(runtime),
						       watch, call)
				    : -EAGAIN;

	if (error)
		refuse(runtime, call, error == -ENOENT ? -EAGAIN : error);
	if (runtime->engine)
		runtime_after_input(runtime);
}

static void tell_written(struct runtime *runtime, uint64_t call, uint32_t from, const char *uuid)
{
	char numbers[48];
	uint64_t first, end;

	if (!runtime->engine) {
		refuse(runtime, call, -EAGAIN);
		return;
	}
	first = engine_next_written(runtime->engine, uuid, from, &end);
	(void)snprintf(numbers, sizeof(numbers), "%" PRIu64 " %" PRIu64 "\n", first, end);
	answer(runtime, call, CTL_FINE, numbers);
}

static void take_result(struct runtime *runtime, uint64_t call, const char *words)
{
	struct comparison comparison;
	char uuid[ULOG_UUID_SIZE];

	if (verified_parse(words, uuid, &comparison)) {
		answer(runtime, call, CTL_USAGE, "verify: 'done' takes six numbers and a uuid\n");
		return;
	}
	/* The next daemon finds it in the file. */
	if (!runtime->engine ||
	    engine_compared(runtime->engine, runtime_now_ms(runtime), uuid, &comparison)) {
		refuse(runtime, call, -EAGAIN);
		return;
	}
	answer(runtime, call, CTL_FINE, "");
	runtime_after_input(runtime);
}

/* "3,5-9 "; returns what follows, or NULL. */
static const char *parse_regions(const char *words, struct regionset *regions)
{
	char separator = ',';

	while (separator == ',') {
		uint32_t first;
		uint32_t last;
		int length = 0;

		if (sscanf(words, "%" SCNu32 "%n", &first, &length) != 1)
			return NULL;
		words += length;
		last = first;
		if (*words == '-') {
			if (sscanf(++words, "%" SCNu32 "%n", &last, &length) != 1 || last < first)
				return NULL;
			words += length;
		}
		regionset_add_range(regions, first, last + UINT64_C(1));
		separator = *words++;
	}
	return separator == ' ' && *words ? words : NULL;
}

static void copy(struct runtime *runtime, uint64_t call, const char *words)
{
	struct regionset *regions = regionset_new();
	const char *uuid = parse_regions(words, regions);
	int error = !uuid ? -EINVAL
		    : runtime->engine
			    ? engine_resync_regions(runtime->engine, runtime_now_ms(runtime), uuid,
						    regions)
			    : -EAGAIN;

	regionset_free(regions);
	if (error == -EINVAL)
		answer(runtime, call, CTL_USAGE, "verify: 'copy' takes regions and a uuid\n");
	else if (error)
		refuse(runtime, call, error);
	else
		answer(runtime, call, CTL_FINE, "");
	if (runtime->engine)
		runtime_after_input(runtime);
}

void verbs_verify(struct runtime *runtime, uint64_t call, const char *words)
{
	uint32_t region;
	uint64_t watch;
	int length = 0;

	if (sscanf(words, "watch %" SCNu32 " %n", &region, &length) == 1 && length && words[length])
		begin(runtime, call, region, words + length);
	else if (sscanf(words, "written %" SCNu32 " %n", &region, &length) == 1 && length &&
		 words[length])
		tell_written(runtime, call, region, words + length);
	else if (sscanf(words, "end %" SCNu64 "%n", &watch, &length) == 1 && !words[length])
		end(runtime, call, watch);
	else if (strncmp(words, "done ", 5) == 0)
		take_result(runtime, call, words + 5);
	else if (strncmp(words, "copy ", 5) == 0)
		copy(runtime, call, words + 5);
	else
		answer(runtime, call, CTL_USAGE,
		       "verify: watch, written, end, done or copy is wanted\n");
}

void verbs_watched(struct runtime *runtime, uint64_t call, bool quiet)
{
	if (quiet)
		answer(runtime, call, CTL_FINE, "quiet\n");
	else
		refuse(runtime, call, -EBUSY);
}
