/* Parses time zones: offsets, abbreviations, and names from the system's database. */
#include "sim/base/zone.h"
#include "proto/base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define EN_DASH "\u2013" /* it has as many bytes as the minus sign */
#define ZONE_TEXT_MAX 100
#define UNICODE_MINUS "\xe2\x88\x92"
#define OFFSET_MAX_MINUTES (14 * 60)
#define DATABASE "/usr/share/zoneinfo/"
#define RULE_MAX 96 /* bytes at the end of a zone's file, which hold its last line */

/* Parses "5", "5:30", "0530" or "5.5" as minutes. Returns the rest of the text, or NULL. */
static const char *parse_hours(const char *text, int32_t *minutes)
{
    size_t length = strspn(text, DIGITS);
    if (length == 0 || length == 3 || length > 4)
        return NULL;
    int32_t number = (int32_t)strtol(text, NULL, 10);
    *minutes = length == 4 ? number / 100 * 60 + number % 100 : number * 60;
    text += length;
    size_t more = *text && strchr(":.,", *text) ? strspn(text + 1, DIGITS) : 0;
    if (more == 0 || more > 2)
        return text;
    int32_t part = (int32_t)strtol(text + 1, NULL, 10);
    int32_t hundredths = more == 1 ? part * 10 : part;
    *minutes += *text == ':' ? part : hundredths * 60 / 100;
    return *text == ':' && part >= 60 ? NULL : text + 1 + more;
}

/* Parses hours with an optional sign. Returns the rest of the text, or NULL. */
static const char *parse_signed_hours(const char *text, int32_t *minutes)
{
    bool unicode = strncmp(text, UNICODE_MINUS, strlen(UNICODE_MINUS)) == 0 ||
                   strncmp(text, EN_DASH, strlen(EN_DASH)) == 0;
    bool minus = unicode || *text == '-';
    text += unicode ? strlen(UNICODE_MINUS) : (size_t)(minus || *text == '+');
    text = parse_hours(text + strspn(text, " "), minutes);
    if (text && minus)
        *minutes = -*minutes;
    return text;
}

static bool find_abbreviation(const char *text, int32_t *minutes)
{
    static const struct {
        const char *name;
        int32_t hours;
    } known[] = {{"UTC", 0},
                 {"GMT", 0},
                 {"WET", 0},
                 {"CET", 1},
                 {"CEST", 2},
                 {"EET", 2},
                 {"EEST", 3},
                 {"MSK", 3},
                 {"ICT", 7},
                 {"SGT", 8},
                 {"HKT", 8},
                 {"JST", 9},
                 {"KST", 9},
                 {"BRT", -3},
                 {"EDT", -4},
                 {"AEST", 10},
                 {"EST", -5},
                 {"MDT", -6},
                 {"MST", -7},
                 {"PDT", -7},
                 {"PST", -8},
                 {"CDT", -5},
                 {"AEDT", 11},
                 {"NZST", 12},
                 {"WIB", 7},
                 {"MEZ", 1},
                 {"MESZ", 2},
                 {"UTC\u00b10", 0},
                 {"UTC\u00b100:00", 0},
                 {"Eastern Time", -5},
                 {"Central Time", -6},
                 {"Mountain Time", -7},
                 {"Pacific Time", -8},
                 {"Eastern Standard Time", -5},
                 {"Pacific Standard Time", -8},
                 {"Central European Time", 1},
                 {"Central Standard Time", -6},
                 {"ET", -5},
                 {"PT", -8},
                 {"Beijing", 8}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strcasecmp(text, known[i].name) == 0) {
            *minutes = 60 * known[i].hours;
            return true;
        }
    return false;
}

/* Reads the standard offset of a zone such as Europe/Berlin. Its file ends with a rule such as
 * "CET-1CEST,M3.5.0,M10.5.0/3" or "<+03>-3", which counts hours to the west. */
static bool read_from_database(const char *name, int32_t *minutes)
{
    char path[128], tail[RULE_MAX + 1] = "";
    for (const char *at = name; *at; at++)
        if (!isalnum((unsigned char)*at) && !strchr("/_+-", *at))
            return false;
    bool fits = (size_t)snprintf(path, sizeof path, DATABASE "%s", name) < sizeof path;
    FILE *file = fits ? fopen(path, "re") : NULL;
    if (!file)
        return false;
    size_t size = fseek(file, -RULE_MAX, SEEK_END) == 0 ? fread(tail, 1, RULE_MAX, file) : 0;
    (void)fclose(file);
    size_t begin = size ? size - 1 : 0;
    while (begin > 0 && tail[begin - 1] != '\n')
        begin--;
    const char *rule = tail + begin, *quoted = *rule == '<' ? strchr(rule, '>') : NULL;
    const char *offset = quoted ? quoted + 1 : rule + strcspn(rule, "+-" DIGITS);
    if (!parse_signed_hours(offset, minutes))
        return false;
    *minutes = -*minutes;
    return true;
}

static bool parse_whole_zone(const char *text, int32_t *minutes)
{
    if (find_abbreviation(text, minutes))
        return true;
    if (isalpha((unsigned char)*text) && strchr(text, '/'))
        return read_from_database(text, minutes);
    if (strncasecmp(text, "UTC", 3) == 0 || strncasecmp(text, "GMT", 3) == 0)
        text += 3 + strspn(text + 3, " ");
    text = parse_signed_hours(text, minutes);
    return text && !*text && abs(*minutes) <= OFFSET_MAX_MINUTES;
}

/* Finds an offset within a text, as in "(UTC+01:00) Berlin" or "Berlin +1". Returns how many
 * different ones it has, up to 2, and 2 also for one that is none. */
static int find_offsets(const char *text, int32_t *minutes)
{
    int count = 0;
    for (const char *at = text; *at; at++) {
        int32_t found;
        bool follows_base = at - text >= 3 && (strncasecmp(at - 3, "UTC", 3) == 0 ||
                                               strncasecmp(at - 3, "GMT", 3) == 0);
        bool can_begin =
            !strchr(DIGITS " ", *at) && (at == text || follows_base || strchr(" ([/", at[-1]));
        const char *end = can_begin ? parse_signed_hours(at, &found) : NULL;
        bool is_range = at - text >= 2 && at[-1] == ' ' && isdigit((unsigned char)at[-2]);
        if (!end || is_range)
            continue;
        bool goes_on = *end && (isdigit((unsigned char)end[1]) ||
                                (isalnum((unsigned char)*end) && *end != 'h'));
        if (goes_on || abs(found) > OFFSET_MAX_MINUTES || (count > 0 && found != *minutes))
            return 2;
        *minutes = found;
        count = 1;
    }
    return count;
}

/* Finds a city of the database, with or without its area, in any letter case: "new york". */
static bool find_city(const char *text, int32_t *minutes)
{
    static const char *const areas[] = {"Europe",    "Asia",   "America",
                                        "Australia", "Africa", "Pacific"};
    char name[2 * ZONE_TEXT_MAX];
    for (size_t i = 0; i < sizeof areas / sizeof *areas; i++) {
        (void)snprintf(name, sizeof name, "%s/%s", areas[i], text);
        for (char *at = name + 1; *at; at++) {
            int letter = *at == ' ' ? '_' : (unsigned char)*at;
            *at = (char)(at[-1] == '/' || at[-1] == '_' ? toupper(letter) : tolower(letter));
        }
        if (read_from_database(name, minutes))
            return true;
    }
    return false;
}

bool zone_parse(const char *text, int32_t *minutes)
{
    char copy[ZONE_TEXT_MAX], *rest = NULL;
    bool is_abbreviation = false;
    if (parse_whole_zone(text, minutes))
        return true;
    if (strpbrk(text, DIGITS))
        return find_offsets(text, minutes) == 1;
    (void)snprintf(copy, sizeof copy, "%s", text);
    int count = 0;
    for (char *part = strtok_r(copy, "(),/", &rest); part; part = strtok_r(NULL, "(),/", &rest)) {
        int32_t found;
        part = text_trim(part);
        if (!find_abbreviation(part, &found) && !find_city(part, &found)) {
            if (count > 0 && !is_abbreviation) /* "Victoria, Canada" is not the one in Australia */
                return false;
        } else if (count++ == 0) {
            *minutes = found;
            is_abbreviation = isupper((unsigned char)part[1]);
        } else if (abs(found - *minutes) > 60) { /* more than summer time */
            return false;
        }
    }
    return count > 0;
}
