/* Parses and validates values by their kind, and words the error messages. */
#include "proto/base/value.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/text.h"

#define FRACTION_PART_MAX 1000000 /* keeps a product with the size of a network far from overflow */

/* Looks up the text, ignoring case, in a list that ends with NULL. The list itself can be NULL. */
static bool find_word(const char *const *words, const char *text, uint64_t *index)
{
    for (*index = 0; words && words[*index]; ++*index)
        if (strcasecmp(text, words[*index]) == 0)
            return true;
    return false;
}

static bool is_within_bounds(const struct value_rule *rule, uint64_t number)
{
    return number >= rule->min && number <= rule->max;
}

/* Parses a duration into milliseconds. It must be a multiple of `step_ms`. */
static bool parse_duration(const char *text, int64_t step_ms, uint64_t *number)
{
    int64_t ms;
    if (!input_duration(text, &ms) || ms % step_ms != 0)
        return false;
    *number = (uint64_t)ms;
    return true;
}

/* Parses a fraction of at least min/max and below 1 into numerator and denominator. */
static bool parse_fraction(const struct value_rule *rule, const char *text, uint64_t number[2])
{
    return input_ratio(text, &number[0], &number[1]) && number[1] <= FRACTION_PART_MAX &&
           number[0] < number[1] && number[0] * rule->max >= number[1] * rule->min;
}

static bool parse_bool(const char *text, uint64_t *number)
{
    static const char *const words[] = {"no", "yes", "false", "true", "off", "on", "0", "1", NULL};
    bool good = find_word(words, text, number);
    *number %= 2;
    return good;
}

/* Returns whether the text has only letters, digits, '-', '_' and '.', and starts with none of
 * the last three. */
static bool is_valid_name(const char *text)
{
    static const char letters[] =
        "-_.abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    return strspn(text, "-_.") == 0 && text[strspn(text, letters)] == '\0';
}

/* Returns whether the text has no control character, no byte above `last` and no `refused`. */
static bool has_only_allowed_bytes(const char *text, unsigned char last, char refused)
{
    for (; *text; text++)
        if ((unsigned char)*text < ' ' || (unsigned char)*text > last || *text == 0x7f ||
            *text == refused)
            return false;
    return true;
}

bool value_read(const struct value_rule *rule, const char *text, uint64_t number[2])
{
    number[1] = 0;
    if (rule->kind <= VALUE_SECONDS && find_word(rule->words, text, &number[0])) {
        number[1] = 1;
        return true;
    }
    switch (rule->kind) {
    case VALUE_WHOLE:
        return input_whole(text, number) && is_within_bounds(rule, *number);
    case VALUE_DURATION:
    case VALUE_SECONDS:
        return parse_duration(text, rule->kind == VALUE_SECONDS ? 1000 : 1, number) &&
               is_within_bounds(rule, *number);
    case VALUE_PART:
        return input_ratio(text, &number[0], &number[1]);
    case VALUE_FRACTION:
        return parse_fraction(rule, text, number);
    case VALUE_PAIR:
        return input_pair(text, ",", number) && is_within_bounds(rule, number[0]) &&
               is_within_bounds(rule, number[1]);
    case VALUE_BOOL:
        return parse_bool(text, number);
    case VALUE_CHOICE:
        return find_word(rule->words, text, number);
    case VALUE_TEXT:
        return has_only_allowed_bytes(text, '~', '\0') && is_within_bounds(rule, strlen(text));
    case VALUE_NAME:
        return is_valid_name(text) && is_within_bounds(rule, strlen(text));
    case VALUE_PATH:
        return *text && has_only_allowed_bytes(text, 0xff, '\0');
    case VALUE_PLAIN_PATH:
        return *text && has_only_allowed_bytes(text, 0xff, ';');
    case VALUE_KIND_COUNT:
        break;
    }
    assert(!(bool)"a kind that its user reads");
    return false;
}

/* What each kind expects, as a format that takes the two bounds. */
static const char *const expected[] = {
    [VALUE_WHOLE] = "a whole number from %s to %s",
    [VALUE_DURATION] = "a duration from %s to %s",
    [VALUE_SECONDS] = "a duration from %s to %s in whole seconds",
    [VALUE_PART] = "a fraction from 0 to 1, written 0.1, 10%% or 1/10",
    [VALUE_FRACTION] = "a fraction of at least %s/%s and below 1",
    [VALUE_PAIR] = "two whole numbers from %s to %s with a comma between them",
    [VALUE_BOOL] = "yes or no",
    [VALUE_CHOICE] = "",
    [VALUE_TEXT] = "%s to %s printable characters",
    [VALUE_NAME] = "%s to %s letters, digits, '-', '_' or '.'",
    [VALUE_PATH] = "a path",
    [VALUE_PLAIN_PATH] = "a path without control characters or ';'",
};

void value_expected(const struct value_rule *rule, char out[VALUE_EXPECTED_MAX])
{
    char from[INPUT_DURATION_MAX], to[INPUT_DURATION_MAX];
    bool time = rule->kind == VALUE_DURATION || rule->kind == VALUE_SECONDS;
    snprintf(from, sizeof from, "%" PRIu64, rule->min);
    snprintf(to, sizeof to, "%" PRIu64, rule->max);
    if (time) {
        input_duration_text((int64_t)rule->min, from);
        input_duration_text((int64_t)rule->max, to);
    }
    size_t used = (size_t)snprintf(out, VALUE_EXPECTED_MAX, expected[rule->kind], from, to);
    for (uint32_t i = 0; rule->words && rule->words[i]; i++) {
        used += (size_t)snprintf(out + used, VALUE_EXPECTED_MAX - used, "%s%s", used ? " or " : "",
                                 rule->words[i]);
        assert(used < VALUE_EXPECTED_MAX);
    }
}

bool value_refuse(const char *text, const char *wanted, const char *const *words,
                  const char *example, char error[INPUT_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    struct input_nearest nearest = {text, NULL, 0};
    for (uint32_t i = 0; words && words[i]; i++)
        input_nearest_offer(&nearest, words[i]);
    struct input_hint hint = input_hint(&nearest);
    if (!nearest.best && example)
        snprintf(hint.text, sizeof hint.text, "; for example '%s'", example);
    char what[TEXT_ODD_MAX];
    if (!*text)
        return input_fail(error, "it is empty; expected %s%s", wanted, hint.text);
    /* it can look just like what is expected */
    if (has_only_allowed_bytes(text, 0xff, '\0') && text_odd(text, false, what))
        return input_fail(error, "%s; expected %s%s", what, wanted, hint.text);
    return input_fail(error, "'%s' is not accepted; expected %s%s", input_quote(text, quoted),
                      wanted, hint.text);
}
