/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/quantity_text.h"

#include <string.h>

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

const char *quantity_read(const char *text, struct quantity *quantity)
{
	size_t digits = strspn(text, DIGITS);

	*quantity = (struct quantity){.decimals = ""};
	for (size_t i = 0; i < digits; i++)
		if (__builtin_mul_overflow(quantity->whole, 10, &quantity->whole) ||
		    __builtin_add_overflow(quantity->whole, text[i] - '0', &quantity->whole))
			return NULL;
	text += digits;
	if (*text == '.') {
		quantity->decimals = text + 1;
		quantity->decimal_count = strspn(quantity->decimals, DIGITS);
		if (!quantity->decimal_count)
			return NULL;
		text = quantity->decimals + quantity->decimal_count;
	} else if (!digits) {
		return NULL;
	}
	quantity->unit = text + strspn(text, " \t");
	quantity->unit_length = strspn(quantity->unit, LETTERS);
	return quantity->unit_length ? quantity->unit + quantity->unit_length : text;
}

/* Not tolower(), which depends on the locale. */
static int lower(char letter)
{
	return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

static bool is_among(const char *text, size_t length, const char *words)
{
	while (*words) {
		size_t word_length = strcspn(words, " ");
		size_t same = 0;

		while (same < length && same < word_length && lower(text[same]) == words[same])
			same++;
		if (same == length && same == word_length)
			return true;
		words += word_length + (words[word_length] ? 1 : 0);
	}
	return false;
}

bool quantity_has_unit(const struct quantity *quantity, const char *words)
{
	return is_among(quantity->unit, quantity->unit_length, words);
}

bool quantity_is_word(const char *text, const char *words)
{
	return is_among(text, strlen(text), words);
}

bool quantity_scale(const struct quantity *quantity, uint64_t factor, uint64_t *value)
{
	bool has_fraction = strspn(quantity->decimals, "0") < quantity->decimal_count;
	uint64_t fraction = 0;
	uint64_t result;

	/* From the last digit to the first, which is exact however many there are. */
	for (size_t i = quantity->decimal_count; i-- > 0;)
		fraction = ((uint64_t)(quantity->decimals[i] - '0') * factor + fraction) / 10;
	if (__builtin_mul_overflow(quantity->whole, factor, &result) ||
	    __builtin_add_overflow(result, fraction, &result) ||
	    (has_fraction && (factor == 1 || result == 0)))
		return false;
	*value = result;
	return true;
}
