/* Checks and rewrites the numbers of a stream of JSON (jq_numbers.h). */
#include "node/genesis/jq_numbers.h"

#include <jv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static constexpr int EXACT_DIGITS = 15; /* that every double keeps */
static constexpr int NUMBER_MAX = 60;   /* with its terminator; a longer number is refused */
static constexpr int SHOWN_MAX = 40;

/* --- one number --- */

/* Splits a JSON number into its significant digits and the position of the decimal point: both 1200
 * and 1.2e3 give "12" and 4. */
static void normalize_number(const char *text, size_t size, char digits[64], long *point)
{
    size_t count = 0, i = 0;
    bool in_fraction = false;
    *point = 0;
    for (; i < size && text[i] != 'e' && text[i] != 'E'; i++) {
        if (text[i] == '.')
            in_fraction = true;
        if (text[i] < '0' || text[i] > '9' || (count == 0 && text[i] == '0')) {
            *point -= in_fraction && text[i] == '0';
            continue;
        }
        if (count < 63)
            digits[count++] = text[i];
        *point += !in_fraction;
    }
    if (i < size)
        *point += strtol(text + i + 1, nullptr, 10);
    while (count > 0 && digits[count - 1] == '0')
        count--;
    digits[count] = '\0';
    *point = count ? *point : 0;
}

/* Returns whether a JSON number keeps its value when jq converts it to a double and prints it. */
static bool jq_preserves_number(const char *text)
{
    char before[64], after[64];
    long one, other;
    jv number = jv_parse(text);
    /* This forces the conversion, as jq 1.7 keeps a number's text until a rule calculates with
     * it. */
    jv back = jv_dump_string(jv_number(jv_number_value(number)), 0);
    jv_free(number);
    normalize_number(text, strlen(text), before, &one);
    normalize_number(jv_string_value(back), strlen(jv_string_value(back)), after, &other);
    jv_free(back);
    return one == other && strcmp(before, after) == 0;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Returns the length of the number at `text`. *is_plain says whether it is a short whole number,
 * which jq prints as it is. */
static size_t measure_number(const char *text, const char *end, bool *is_plain)
{
    const char *at = text + 1;
    while (at < end && is_digit(*at))
        at++;
    const char *whole_end = at;
    while (at < end && (is_digit(*at) || strchr("-+.eE", *at)))
        at++;
    *is_plain = at == whole_end && at - text <= EXACT_DIGITS;
    return (size_t)(at - text);
}

static bool write_bytes(const struct jq_numbers *passage, const char *text, size_t size)
{
    return !passage->sink || size == 0 || passage->sink->write(passage->sink->owner, text, size);
}

static bool write_number(const struct jq_numbers *passage, const char *text, size_t size)
{
    char number[NUMBER_MAX];
    snprintf(number, sizeof number, "%.*s", (int)size, text);
    if (size >= sizeof number || !jq_preserves_number(number))
        return fault_set(passage->fault,
                         "module %.80s: the number %.*s would change in jq, which counts in "
                         "doubles; write it as a string, or use no rule for this module",
                         passage->module, SHOWN_MAX, number);
    jv printed = jv_dump_string(jv_parse(number), 0);
    bool ok = write_bytes(passage, jv_string_value(printed), strlen(jv_string_value(printed)));
    jv_free(printed);
    return ok;
}

/* --- a stream --- */

/* Returns the position after the open string, or `end` if that continues in the next piece. */
static const char *skip_string(struct jq_numbers *passage, const char *at, const char *end)
{
    bool is_escaped = passage->is_escaped;
    for (; at < end && (is_escaped || *at != '"'); at++)
        is_escaped = !is_escaped && *at == '\\';
    passage->is_escaped = is_escaped;
    passage->is_in_string = at == end;
    return at == end ? end : at + 1;
}

bool jq_numbers_pass_text(void *owner, const char *text, size_t size)
{
    struct jq_numbers *passage = owner;
    const char *unwritten = text, *end = text + size;
    const char *at = passage->is_in_string ? skip_string(passage, text, end) : text;
    passage->size += size;
    while (at < end) {
        const char *token = at++;
        if (*token == '"') {
            at = skip_string(passage, at, end);
        } else if (*token == ',') {
            passage->commas += passage->depth == 1;
        } else if (*token == '[' || *token == '{') {
            passage->depth++;
        } else if (*token == ']' || *token == '}') {
            if (--passage->depth == 0)
                end = token;
        } else if (*token == '-' || is_digit(*token)) {
            bool is_plain;
            at = token + measure_number(token, end, &is_plain);
            if (is_plain)
                continue;
            if (!write_bytes(passage, unwritten, (size_t)(token - unwritten)) ||
                !write_number(passage, token, (size_t)(at - token)))
                return false;
            unwritten = at;
        }
    }
    return write_bytes(passage, unwritten, (size_t)(end - unwritten));
}

bool jq_numbers_check_text(const char *module, const char *text, struct fault *fault)
{
    struct jq_numbers passage = {.module = module, .fault = fault};
    return jq_numbers_pass_text(&passage, text, strlen(text));
}
