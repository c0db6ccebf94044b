#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif

#include "proto/base/input.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"

#define NS_PER_MS 1000000
#define NUMBER_DIGITS_MAX 15 /* so that digits and scale are exact in a double */

struct decimal {
    uint64_t digits, scale; /* digits / scale; scale a power of ten */
};

/* The first name of each is written, and all are read. */
static const struct unit {
    const char *names;
    uint64_t ns;
} units[] = {{" d day days ", UINT64_C(86400000000000)},
             {" h hr hrs hour hours ", UINT64_C(3600000000000)},
             {" m min mins minute minutes ", UINT64_C(60000000000)},
             {" s sec secs second seconds ", 1000000000},
             {" ms msec millisecond milliseconds ", NS_PER_MS},
             {" us \xc2\xb5s \xce\xbcs ", 1000},
             {" ns ", 1}};

#define UNIT_COUNT (sizeof units / sizeof units[0])
#define UNIT_MS 4 /* the last one that is written */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* The digits at the beginning of the text, which may be none. False: they are too large a number. */
static bool digits_take(const char **text, uint64_t *number)
{
    for (*number = 0; is_digit(**text); ++*text)
        if (__builtin_mul_overflow(*number, (uint64_t)10, number) ||
            __builtin_add_overflow(*number, (uint64_t)(**text - '0'), number))
            return false;
    return true;
}

bool input_whole(const char *text, uint64_t *value)
{
    const char *end = text;
    uint64_t number;
    if (!digits_take(&end, &number) || end == text || *end)
        return false;
    *value = number;
    return true;
}

/* Reads a decimal at the beginning of the text; returns what follows it, or NULL. */
static const char *decimal_read(const char *text, struct decimal *out)
{
    uint32_t digits = 0;
    bool point = false;
    *out = (struct decimal){0, 1};
    for (; is_digit(*text) || *text == '.'; text++) {
        if (*text == '.') {
            if (point || digits == 0 || !is_digit(text[1]))
                return NULL;
            point = true;
            continue;
        }
        if (++digits > NUMBER_DIGITS_MAX)
            return NULL;
        out->digits = out->digits * 10 + (uint64_t)(*text - '0');
        out->scale *= point ? 10 : 1;
    }
    return digits ? text : NULL;
}

bool input_number(const char *text, double *value)
{
    struct decimal d;
    const char *rest = decimal_read(text, &d);
    if (!rest || *rest)
        return false;
    *value = (double)d.digits / (double)d.scale;
    return true;
}

/* The unit at the beginning of the text; 0: none. A capital M alone would be months to some. */
static uint64_t unit_take(const char **text)
{
    char word[16] = " ";
    size_t length = strcspn(*text, "0123456789. ");
    if (length == 0 || length + 3 > sizeof word || (length == 1 && **text == 'M'))
        return 0;
    for (size_t i = 0; i < length; i++)
        word[i + 1] = (char)tolower((unsigned char)(*text)[i]);
    word[length + 1] = ' ';
    *text += length;
    for (size_t i = 0; i < UNIT_COUNT; i++)
        if (strstr(units[i].names, word))
            return units[i].ns;
    return 0;
}

/* "1.5" of this unit, from a part of a billion on cut off. */
static bool amount_take(const char **text, uint64_t *whole, uint64_t *part, uint64_t *scale)
{
    const char *first = *text;
    *part = 0;
    *scale = 1;
    if (!digits_take(text, whole))
        return false;
    size_t point = **text == '.';
    for (*text += point; point && is_digit(**text); ++*text)
        if (*scale < 1000000000) {
            *part = *part * 10 + (uint64_t)(**text - '0');
            *scale *= 10;
        }
    return *text > first + point;
}

bool input_nanoseconds(const char *text, uint64_t *ns)
{
    static const char blanks[] = " ";
    uint64_t sum = 0, last = UINT64_MAX;
    do {
        uint64_t whole, part, scale;
        if (!amount_take(&text, &whole, &part, &scale))
            return false;
        text += strspn(text, blanks);
        uint64_t unit = unit_take(&text);
        if (unit == 0 || unit >= last || __builtin_mul_overflow(whole, unit, &whole) ||
            __builtin_add_overflow(sum, whole, &sum))
            return false;
        part = unit % scale == 0 ? part * (unit / scale) : part / (scale / unit);
        if (__builtin_add_overflow(sum, part, &sum))
            return false;
        last = unit;
        text += strspn(text, blanks);
    } while (*text);
    *ns = sum;
    return true;
}

bool input_duration(const char *text, int64_t *ms)
{
    uint64_t ns;
    if (!input_nanoseconds(text, &ns) || ns % NS_PER_MS)
        return false;
    *ms = (int64_t)(ns / NS_PER_MS);
    return true;
}

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
    while (b) {
        uint64_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

bool input_pair(const char *text, const char *between, uint64_t number[2])
{
    char first[INPUT_WORD_MAX];
    const char *at = strstr(text, between);
    size_t length = at ? (size_t)(at - text) : sizeof first;
    if (length >= sizeof first)
        return false;
    memcpy(first, text, length);
    first[length] = '\0';
    at += strlen(between);
    return input_whole(text_trim(first), &number[0]) &&
           input_whole(at + strspn(at, " "), &number[1]);
}

bool input_ratio(const char *text, uint64_t *num, uint64_t *den)
{
    uint64_t parts[2];
    if (!input_pair(text, "/", parts)) {
        struct decimal d;
        const char *rest = decimal_read(text, &d);
        rest += rest ? strspn(rest, " ") : 0;
        if (!rest || (*rest && strcmp(rest, "%") != 0))
            return false;
        parts[0] = d.digits;
        parts[1] = *rest ? d.scale * 100 : d.scale;
    }
    if (parts[1] == 0 || parts[0] > parts[1])
        return false;
    uint64_t divisor = common_divisor(parts[0], parts[1]);
    *num = parts[0] / divisor;
    *den = parts[1] / divisor;
    return true;
}

bool input_fraction(const char *text, double *value)
{
    uint64_t num, den;
    if (!input_ratio(text, &num, &den))
        return false;
    *value = (double)num / (double)den;
    return true;
}

void input_duration_text(int64_t ms, char out[INPUT_DURATION_MAX])
{
    size_t unit = 0;
    while (unit < UNIT_MS && (ms == 0 || ms % (int64_t)(units[unit].ns / NS_PER_MS) != 0))
        unit++;
    const char *name = units[unit].names + 1;
    snprintf(out, INPUT_DURATION_MAX, "%" PRId64 "%.*s", ms / (int64_t)(units[unit].ns / NS_PER_MS),
             (int)strcspn(name, " "), name);
}

const char *input_quote(const char *text, char out[INPUT_QUOTE_MAX])
{
    return text_shown(text, out, INPUT_QUOTE_MAX);
}

bool input_unquote(char *text)
{
    if (*text != '"' && *text != '\'')
        return true;
    char *close = strchr(text + 1, *text);
    if (!close || close[1])
        return false;
    *close = '\0';
    memmove(text, text + 1, (size_t)(close - text));
    return true;
}

/* Letters to insert, drop, replace or exchange with their neighbour to get from a to b; both shorter than
 * INPUT_WORD_MAX. */
static uint32_t edit_distance(const char *a, const char *b)
{
    uint32_t rows[3][INPUT_WORD_MAX]; /* of the prefixes of a with i, i - 1 and i - 2 letters */
    uint32_t width = (uint32_t)strlen(b), i = 0;
    assert(width < INPUT_WORD_MAX);
    for (uint32_t j = 0; j <= width; j++)
        rows[0][j] = j;
    while (a[i++]) {
        uint32_t *row = rows[i % 3], *above = rows[(i + 2) % 3], *top = rows[(i + 1) % 3];
        row[0] = i;
        for (uint32_t j = 1; j <= width; j++) {
            uint32_t best = above[j - 1] + (a[i - 1] != b[j - 1]);
            best = above[j] + 1 < best ? above[j] + 1 : best;
            best = row[j - 1] + 1 < best ? row[j - 1] + 1 : best;
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                best = top[j - 2] + 1 < best ? top[j - 2] + 1 : best;
            row[j] = best;
        }
    }
    return rows[(i - 1) % 3][width];
}

void input_nearest_offer(struct input_nearest *nearest, const char *word)
{
    size_t length = strlen(nearest->given);
    if (length < 2 || length >= INPUT_WORD_MAX || strlen(word) >= INPUT_WORD_MAX)
        return;
    uint32_t distance = edit_distance(nearest->given, word);
    if (length >= 3 && strncmp(word, nearest->given, length) == 0)
        distance = 1; /* the beginning of a word means it */
    if (distance > (length < 6 ? 1 : length / 3))
        return;
    if (nearest->best && distance >= nearest->distance)
        return;
    nearest->best = word;
    nearest->distance = distance;
}

struct input_hint input_hint(const struct input_nearest *nearest)
{
    struct input_hint hint = {""};
    if (nearest->best)
        snprintf(hint.text, sizeof hint.text, "; did you mean '%s'?", nearest->best);
    return hint;
}

bool input_fail(char error[INPUT_ERROR_MAX], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(error, INPUT_ERROR_MAX, format, arguments);
    va_end(arguments);
    if (length < 0 || length >= INPUT_ERROR_MAX)
        text_mark_cut(error, INPUT_ERROR_MAX);
    (void)text_shown(error, error, INPUT_ERROR_MAX);
    return false;
}

/* --- files --- */

static bool late;

bool input_was_late(void)
{
    return late;
}

const char *input_trouble(int wrong)
{
    return wrong == ETIMEDOUT ? "no data came for too long" : strerror(wrong);
}

static bool person_is_there(void)
{
    int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NOCTTY);
    return terminal >= 0 && close(terminal) == 0;
}

ssize_t input_read(int fd, void *into, size_t size, int patience_ms)
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    bool returns = fcntl(fd, F_GETFL) & O_NONBLOCK; /* and tells of a pipe that nobody writes to */
    int ready = returns || poll(&readable, 1, 0) > 0;
    for (;;) {
        ssize_t got = ready > 0 ? read(fd, into, size) : 0;
        if (ready > 0 && (got >= 0 || (errno != EINTR && errno != EAGAIN)))
            return got;
        ready = poll(&readable, 1, person_is_there() ? -1 : patience_ms);
        if (ready == 0)
            break;
    }
    late = true;
    errno = ETIMEDOUT;
    return -1;
}

static bool file_is_fit(int fd, bool plain_only, char error[INPUT_ERROR_MAX])
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return input_fail(error, "it cannot be examined: %s", strerror(errno));
    if (S_ISDIR(status.st_mode))
        return input_fail(error, "it is a directory; expected a file");
    if (plain_only && !S_ISREG(status.st_mode))
        return input_fail(error, "it is not a regular file");
    return true;
}

/* Reads into *text, which the caller frees even after a failure. A small file gets a small buffer:
 * one of `max` bytes would be mapped and unmapped for each file that an agent polls. */
static bool file_read(int fd, size_t max, char **text, size_t *size, char error[INPUT_ERROR_MAX])
{
    const size_t small = 4096;
    *size = 0;
    for (size_t room = 0;;) {
        if (*size == room) {
            room = room == 0 && max > small ? small : max + 1;
            char *larger = realloc(*text, room + 1);
            if (!larger)
                return input_fail(error, "out of memory");
            *text = larger;
        }
        ssize_t got = read(fd, *text + *size, room - *size); /* it was opened not to block */
        if (got < 0)
            got = input_read(fd, *text + *size, room - *size, INPUT_PATIENCE_MS);
        if (got < 0)
            return input_fail(error, "it cannot be read: %s", input_trouble(errno));
        *size += (size_t)got;
        if (*size > max)
            return input_fail(error, "it is larger than the %zu bytes allowed; shorten it", max);
        if (got == 0)
            break;
    }
    (*text)[*size] = '\0';
    return true;
}

static bool (*file_check)(int fd);

void input_set_file_check(bool (*check)(int fd))
{
    file_check = check;
}

int input_open(const char *path, int flags)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    if (fd < 0 || !file_check || file_check(fd))
        return fd;
    int why = errno;
    close(fd);
    errno = why;
    return -1;
}

bool input_file(const char *path, size_t max, bool plain_only, char **text, size_t *size,
                char error[INPUT_ERROR_MAX])
{
    *text = NULL;
    int fd = input_open(path, O_NONBLOCK); /* a pipe without a writer is empty */
    if (fd < 0)
        return input_fail(error, "it cannot be opened: %s", strerror(errno));
    bool good = file_is_fit(fd, plain_only, error) && file_read(fd, max, text, size, error);
    close(fd);
    if (!good) {
        free(*text);
        *text = NULL;
    }
    return good;
}

bool input_text(const char *path, size_t max, bool plain_only, char **text, size_t *size,
                char error[INPUT_ERROR_MAX])
{
    char *raw;
    *text = NULL;
    if (!input_file(path, max, plain_only, &raw, size, error))
        return false;
    *text = malloc(TEXT_ROOM(*size));
    const char *wrong = *text ? text_clean(raw, *size, *text, size) : "out of memory";
    free(raw);
    if (!wrong)
        return true;
    free(*text);
    *text = NULL;
    return input_fail(error, "%s", wrong);
}
