/* Parses numbers as people and spreadsheets write them: 1,234.5   1.234,5   1 234   $12.3M   6 % */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sim/genesis/rows.h"

#define DIGITS "0123456789"
#define UNICODE_MINUS "\xe2\x88\x92"
#define EXPONENT_MAX 400
#define GLUE_MAX 3 /* bytes of one character */

/* Returns the length in bytes of the blank or apostrophe at `text` that can group digits, or 0. */
static size_t measure_gap(const char *text)
{
    static const char *const gaps[] = {" ",
                                       "'",
                                       "_",
                                       "\xc2\xa0",
                                       "\xe2\x80\x89",
                                       "\xe2\x80\xaf",
                                       "\xe2\x80\x99",
                                       "\xe2\x80\x87",
                                       "\xe2\x80\x88",
                                       "\xe2\x80\x8a",
                                       "\xca\xbc"};
    for (size_t i = 0; i < sizeof gaps / sizeof *gaps; i++)
        if (*text == *gaps[i] && strncmp(text, gaps[i], strlen(gaps[i])) == 0)
            return strlen(gaps[i]);
    return 0;
}

/* Returns the length of the gap at `text` if exactly three digits follow it, or 0. */
static size_t measure_grouping_gap(const char *text)
{
    size_t gap = measure_gap(text);
    return gap && strspn(text + gap, DIGITS) == 3 ? gap : 0;
}

/* Returns whether the text begins with '.' or ',' before a digit. */
static bool is_mark(const char *text)
{
    return (*text == '.' || *text == ',') && isdigit((unsigned char)text[1]);
}

/* Returns where the number begins, after a currency's sign, or NULL if there is none or it is
 * negative. */
static const char *find_start(const char *text)
{
    for (; *text && !isalnum((unsigned char)*text) && !is_mark(text); text++)
        if (*text == '-' || *text == '#' || strncmp(text, UNICODE_MINUS, 3) == 0)
            return NULL;
    return isdigit((unsigned char)*text) || is_mark(text) ? text : NULL;
}

/* Returns the end of the digits, marks and grouping gaps that begin at `text`. */
static const char *find_end(const char *text)
{
    for (;;) {
        text += strspn(text, DIGITS);
        size_t step = is_mark(text) ? 1 : measure_grouping_gap(text);
        if (step == 0)
            return text;
        text += step;
    }
}

/* Returns whether the byte can be part of a word, in any script. */
static bool is_letter(char c)
{
    return isalpha((unsigned char)c) || (unsigned char)c >= 0x80;
}

/* Returns the factor of a suffix such as k or "million" at *text, and moves *text past it. Returns
 * 1 if there is none. */
static double parse_suffix(const char **text)
{
    static const struct {
        double factor;
        const char *words[10];
    } suffixes[] = {
        {1e3, {"k", "thousand", "tsd", "тыс"}},
        {1e4, {"万", "萬", "만"}},
        {1e6, {"m", "mm", "mn", "mio", "mln", "million", "millions", "millionen", "млн"}},
        {1e8, {"亿", "億", "억"}},
        {1e9, {"b", "bn", "mrd", "billion", "billions", "млрд"}},
        {1e12, {"t", "tn", "trillion"}}};
    const char *at = *text + measure_gap(*text);
    for (size_t i = 0; is_letter(*at) && i < sizeof suffixes / sizeof *suffixes; i++)
        for (const char *const *word = suffixes[i].words; *word; word++) {
            size_t length = strlen(*word);
            if (strncasecmp(at, *word, length) != 0 ||
                (isalpha((unsigned char)*at) && isalpha((unsigned char)at[length])))
                continue;
            *text = at + length + (at[length] == '.');
            return suffixes[i].factor;
        }
    return 1;
}

/* Returns the exponent at the start of the text, or 0. */
static long parse_exponent(const char *text)
{
    long exponent = *text == 'e' || *text == 'E' ? strtol(text + 1, NULL, 10) : 0;
    if (exponent < -EXPONENT_MAX)
        return -EXPONENT_MAX;
    return exponent > EXPONENT_MAX ? EXPONENT_MAX : exponent;
}

/* Returns the text after the exponent at its start, if there is one. */
static const char *skip_exponent(const char *text)
{
    if (*text != 'e' && *text != 'E')
        return text;
    const char *digits = text + 1 + (text[1] == '+' || text[1] == '-');
    return isdigit((unsigned char)*digits) ? digits + strspn(digits, DIGITS) : text;
}

/* Returns whether digits follow the end of a number so closely that they belong to it: in a date, a
 * sum, a typo such as 4O0, or after a separator of thousands in an unknown encoding. */
static bool has_more_digits(const char *end)
{
    size_t between = strcspn(end, DIGITS " \t\n([%");
    return between <= GLUE_MAX && isdigit((unsigned char)end[between]);
}

bool numbers_is_percent(const char *text)
{
    const char *start = find_start(text), *end = start ? find_end(start) : "";
    return end[measure_gap(end)] == '%';
}

char numbers_infer_mark(const char *text)
{
    const char *start = find_start(text), *last = NULL;
    size_t marks[2] = {0, 0}, gaps = 0;
    if (!start)
        return MARK_NONE;
    const char *end = find_end(start);
    for (const char *c = start; c < end; c++) {
        gaps += measure_gap(c) > 0;
        if (is_mark(c)) {
            marks[*c == ',']++;
            last = c;
        }
    }
    if (!last)
        return MARK_NONE;
    if (marks[*last == ','] > 1)
        return *last == ',' ? '.' : ',';
    bool can_group = marks[*last != ','] == 0 && gaps == 0 && end - last == 4 && last > start &&
                     last - start <= 3 && *start != '0';
    if (can_group && !numbers_is_percent(text) && !parse_exponent(end) &&
        (*last == ',' || parse_suffix(&end) < 2))
        return MARK_OPEN;
    return *last;
}

double numbers_parse(const char *text, char mark)
{
    double value = 0, part = 1;
    bool decimals = false;
    const char *start = find_start(text);
    if (!start)
        return -1;
    const char *end = find_end(start);
    for (const char *c = start; c < end; c++) {
        if (isdigit((unsigned char)*c)) {
            value = value * 10 + (*c - '0');
            part *= decimals ? 10 : 1;
        } else if (is_mark(c)) {
            size_t group = strspn(c + 1, DIGITS); /* of two digits in India */
            bool is_last = c + 1 + group == end;
            if (decimals || (*c != mark && group != 3 && (group != 2 || is_last)))
                return -1;
            decimals = *c == mark;
        }
    }
    if (has_more_digits(skip_exponent(end)))
        return -1;
    value /= part;
    long exponent = parse_exponent(end);
    for (long i = labs(exponent); i > 0; i--)
        value = exponent < 0 ? value / 10 : value * 10;
    return value * parse_suffix(&end);
}

void numbers_copy_unit(const char *text, char unit[NUMBERS_UNIT_MAX])
{
    const char *start = find_start(text), *at = start ? skip_exponent(find_end(start)) : "";
    size_t used = 0;
    (void)parse_suffix(&at);
    at += measure_gap(at);
    for (; is_letter(*at) && !measure_gap(at) && used + 1 < NUMBERS_UNIT_MAX; at++)
        unit[used++] = (char)tolower((unsigned char)*at);
    used -= used > 1 && unit[used - 1] == 's'; /* a plural */
    unit[used] = '\0';
}
