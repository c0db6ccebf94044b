#include "proto/base/utc.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "proto/base/input.h"

/* Without its end; returns the length. */
static size_t second_text(int64_t ms, char text[UTC_TEXT_MAX])
{
    struct tm parts;
    time_t seconds = (time_t)(ms / 1000 - (ms % 1000 < 0));
    const struct tm *known = gmtime_r(&seconds, &parts);
    assert(known);
    size_t size = strftime(text, UTC_TEXT_MAX, "%Y-%m-%dT%H:%M:%S", &parts);
    assert(size > 0);
    return size;
}

const char *utc_text(int64_t ms, char text[UTC_TEXT_MAX])
{
    size_t size = second_text(ms, text);
    (void)snprintf(text + size, UTC_TEXT_MAX - size, ".%03dZ", (int)((ms % 1000 + 1000) % 1000));
    return text;
}

const char *utc_text_whole(int64_t ms, char text[UTC_TEXT_MAX])
{
    size_t size = second_text(ms, text);
    (void)snprintf(text + size, UTC_TEXT_MAX - size, "Z");
    return text;
}

const char *utc_text_exact(const struct utc_time *time, char text[UTC_TEXT_MAX])
{
    size_t size = second_text(time->seconds * 1000, text);
    if (time->nanos) {
        size += (size_t)snprintf(text + size, UTC_TEXT_MAX - size, ".%09d", time->nanos);
        while (text[size - 1] == '0')
            size--;
    }
    (void)snprintf(text + size, UTC_TEXT_MAX - size, "Z");
    return text;
}

/* --- reading --- */

struct reader {
    const char *at, *end;
};

static bool take(struct reader *reader, const char *any)
{
    bool good = reader->at < reader->end && *reader->at && strchr(any, *reader->at);
    reader->at += good;
    return good;
}

/* Exactly so many digits, from `min` to `max`. */
static bool number_take(struct reader *reader, int digits, int min, int max, int *number)
{
    *number = 0;
    for (int i = 0; i < digits; i++) {
        if (reader->at == reader->end || *reader->at < '0' || *reader->at > '9')
            return false;
        *number = *number * 10 + (*reader->at++ - '0');
    }
    return *number >= min && *number <= max;
}

/* Reads a date, and sets the seconds from 1970 to its midnight. */
static bool day_take(struct reader *reader, int64_t *seconds)
{
    int year, month, day;
    if (!number_take(reader, 4, 1, 9999, &year) || !take(reader, "-") ||
        !number_take(reader, 2, 1, 12, &month) || !take(reader, "-") ||
        !number_take(reader, 2, 1, 31, &day))
        return false;
    struct tm date = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    *seconds = timegm(&date);
    return date.tm_mday == day; /* timegm() moves a day that the month lacks into the next one. */
}

static bool decimals_take(struct reader *reader, int32_t *nanos)
{
    int digit, count = 0;
    for (int32_t unit = 100000000; number_take(reader, 1, 0, 9, &digit); unit /= 10, count++)
        *nanos += digit * unit;
    return count > 0;
}

/* "Z", "+02:00", "+0200", " +0000 UTC", "" */
static bool zone_take(struct reader *reader, struct utc_time *time)
{
    int hours, minutes;
    (void)take(reader, " ");
    const char *sign = reader->at;
    if (take(reader, "+-")) {
        if (!number_take(reader, 2, 0, 23, &hours))
            return false;
        (void)take(reader, ":");
        if (!number_take(reader, 2, 0, 59, &minutes))
            return false;
        time->seconds -= (hours * 60 + minutes) * 60 * (*sign == '-' ? -1 : 1);
        time->zoned = true;
        if (take(reader, " ")) /* Go adds the zone's name */
            while (take(reader, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"))
                continue;
    } else if (take(reader, "Zz")) {
        time->zoned = true;
    } else if (reader->end - reader->at == 3 && memcmp(reader->at, "UTC", 3) == 0) {
        reader->at = reader->end;
        time->zoned = true;
    }
    return reader->at == reader->end;
}

bool utc_read(const char *text, size_t length, struct utc_time *time)
{
    struct reader reader = {text, text + length};
    int64_t midnight;
    int hour, minute, second = 0;
    *time = (struct utc_time){0};
    if (!day_take(&reader, &midnight) || !take(&reader, "Tt ") ||
        !number_take(&reader, 2, 0, 23, &hour) || !take(&reader, ":") ||
        !number_take(&reader, 2, 0, 59, &minute) ||
        (take(&reader, ":") && (!number_take(&reader, 2, 0, 59, &second) ||
                                (take(&reader, ".") && !decimals_take(&reader, &time->nanos)))))
        return false;
    time->seconds = midnight + (hour * 60 + minute) * 60 + second;
    return zone_take(&reader, time);
}

bool utc_seconds(const char *text, int64_t *seconds)
{
    uint64_t number;
    struct utc_time time;
    bool plain = input_whole(text, &number);
    if (plain ? number > INT64_MAX
              : !utc_read(text, strlen(text), &time) || !time.zoned || time.nanos)
        return false;
    *seconds = plain ? (int64_t)number : time.seconds;
    return true;
}
