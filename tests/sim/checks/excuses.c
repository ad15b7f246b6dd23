/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/checks/excuses.h"

#include "common/text_append.h"

static const struct {
	const char *name;
	uint32_t kinds;
	const char *page;
	const char *words;
} cases[EXCUSE_COUNT] = {
#define X(name, text, kinds, page, words) {text, kinds, page, words},
	EXCUSES(X)
#undef X
};

const char *excuse_name(enum excuse excuse)
{
	return cases[excuse].name;
}

uint32_t excuses_for(uint32_t excuses, enum violation_kind kind)
{
	for (int i = 0; i < EXCUSE_COUNT; i++)
		if (!(cases[i].kinds & kind))
			excuses &= ~(1U << i);
	return excuses;
}

const char *excuses_text(uint32_t excuses, char text[EXCUSES_TEXT_SIZE])
{
	*text = '\0';
	for (int i = 0; i < EXCUSE_COUNT; i++)
		if (excuses & (1U << i))
			text_append(text, EXCUSES_TEXT_SIZE, "%s%s", *text ? ", " : "",
				    cases[i].name);
	return text;
}

void excuses_print(FILE *out)
{
	for (int i = 0; i < EXCUSE_COUNT; i++)
		if (cases[i].page)
			fprintf(out, "%s\t%s\t%s\n", cases[i].name, cases[i].page, cases[i].words);
}
