#include "sim/report/words.h"

#include <assert.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/shown.h"

#define VALUE_MAX 9e12
#define PLAIN_MAX 1024

static bool in_range(double value)
{
    return value >= -VALUE_MAX && value <= VALUE_MAX; /* false for NaN too */
}

int64_t words_ms(double seconds)
{
    if (!in_range(seconds)) {
        return seconds > 0   ? (int64_t)VALUE_MAX * 1000
               : seconds < 0 ? -(int64_t)VALUE_MAX * 1000
                             : 0;
    }
    return (int64_t)(seconds * 1000 + (seconds < 0 ? -0.5 : 0.5));
}

const char *words_duration(char text[WORDS_MAX], int64_t ms)
{
    if (ms < 0) {
        snprintf(text, WORDS_MAX, "-");
        return text;
    }
    if (ms > 0 && ms < 9950) {
        int64_t tenths = ms / 100 + (ms % 100 >= 50);
        snprintf(text, WORDS_MAX, "%" PRId64 ".%" PRId64 "s", tenths / 10, tenths % 10);
        return text;
    }
    int64_t s = ms / 1000 + (ms % 1000 >= 500);
    int64_t h = s / 3600, min = s / 60 % 60;
    if (h >= 100) {
        int64_t whole = s / 60 + (s % 60 >= 30);
        snprintf(text, WORDS_MAX, "%" PRId64 "h%02" PRId64 "m", whole / 60, whole % 60);
    } else if (h > 0) {
        snprintf(text, WORDS_MAX, "%" PRId64 "h%02" PRId64 "m%02" PRId64 "s", h, min, s % 60);
    } else if (min > 0) {
        snprintf(text, WORDS_MAX, "%" PRId64 "m%02" PRId64 "s", min, s % 60);
    } else {
        snprintf(text, WORDS_MAX, "%" PRId64 "s", s);
    }
    return text;
}

const char *words_number(char text[WORDS_MAX], uint64_t n)
{
    char digits[WORDS_MAX];
    int count = snprintf(digits, sizeof digits, "%" PRIu64, n);
    int used = 0;
    for (int i = 0; i < count; i++) {
        if (i > 0 && (count - i) % 3 == 0) {
            text[used++] = ',';
        }
        text[used++] = digits[i];
    }
    assert(used < WORDS_MAX);
    text[used] = '\0';
    return text;
}

const char *words_fixed(char text[WORDS_MAX], double value, unsigned decimals)
{
    assert(decimals <= 6);
    if (!in_range(value)) {
        return NULL;
    }
    uint64_t unit = 1;
    for (unsigned i = 0; i < decimals; i++) {
        unit *= 10;
    }
    double size = value < 0 ? -value : value;
    uint64_t whole = (uint64_t)size;
    uint64_t part = (uint64_t)((size - (double)whole) * (double)unit + 0.5);
    if (part >= unit) {
        whole++;
        part -= unit;
    }
    const char *sign = value < 0 && (whole > 0 || part > 0) ? "-" : "";
    if (decimals == 0) {
        snprintf(text, WORDS_MAX, "%s%" PRIu64, sign, whole);
    } else {
        snprintf(text, WORDS_MAX, "%s%" PRIu64 ".%0*" PRIu64, sign, whole, (int)decimals, part);
    }
    return text;
}

const char *words_plural(uint64_t n)
{
    return n == 1 ? "" : "s";
}

const char *words_strategy(const char *strategy)
{
    return strcmp(strategy, "draw") == 0 ? "stagger" : strategy;
}

bool words_is_amount(const char *value)
{
    char *end = NULL;
    (void)strtod(value, &end); /* which also takes "nan" and "1e9" */
    return !end[strspn(end, "0123456789.,/%+- ")];
}

void words_wrap(FILE *out, const char *text, int at, int indent)
{
    char word[PLAIN_MAX], shown[PLAIN_MAX];
    for (bool first = true; *text; first = false) {
        size_t length = strcspn(text, " ");
        if (strncmp(text + length, " %", 2) == 0) /* it stays with its number */
            length += 1 + strcspn(text + length + 1, " ");
        snprintf(word, sizeof word, "%.*s", (int)length, text);
        int width = (int)text_columns(word, PLAIN_MAX, shown, sizeof shown);
        if (at > indent && at + !first + width > WORDS_COLUMNS) {
            fprintf(out, "\n%*s", indent, "");
            at = indent;
        } else if (!first) {
            fputc(' ', out);
            at++;
        }
        fputs(shown, out);
        at += width;
        text += length + strspn(text + length, " ");
    }
    fputc('\n', out);
}

void words_plain(FILE *out, const char *text)
{
    char shown[PLAIN_MAX];
    fputs(text_shown(text, shown, sizeof shown), out);
}

size_t words_shell(char *out, size_t room, const char *word)
{
    bool quoted = !text_is_word(word);
    size_t used = (size_t)snprintf(out, room, quoted ? " '" : " ");
    for (; *word && used < room; word++)
        used += (size_t)snprintf(out + used, room - used, *word == '\'' ? "'\\''" : "%c", *word);
    if (quoted && used < room)
        used += (size_t)snprintf(out + used, room - used, "'");
    return used;
}
