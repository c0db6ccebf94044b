/* Finds validators by the names in an option or in a file (monikers.h). */
#include "sim/genesis/monikers.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "sim/genesis/rows.h"

#define NAMES_FILE_MAX 1048576                /* bytes */
#define WRITTEN_MAX (2 * GENESIS_MONIKER_MAX) /* of a name with its quotation marks and blanks */
#define TITLE_LINES 50                        /* the lines in which titles are looked for */
#define SEPARATORS ",;|\t"

/* --- one name --- */

/* Reads a consensus address in hex or in bech32. */
static bool read_address(const char *name, uint8_t address[ADDRESS_SIZE])
{
    struct bech32 decoded;
    if (hex_decode(name, strlen(name), address, ADDRESS_SIZE))
        return true;
    if (bech32_decode(name, strlen(name), &decoded) || decoded.size != ADDRESS_SIZE)
        return false;
    memcpy(address, decoded.bytes, ADDRESS_SIZE);
    return true;
}

/* Returns how many validators in the set, or outside of it, have this name or consensus address,
 * and sets *found to the first. Letter case counts only with `exactly`. */
static uint32_t count_records(const struct genesis *genesis, const char *name, bool in_set,
                              bool exactly, uint32_t *found)
{
    uint8_t address[ADDRESS_SIZE];
    bool is_address = read_address(name, address);
    uint32_t count = 0;
    for (uint32_t v = 0; v < genesis->record_count; v++) {
        const struct genesis_record *record = &genesis->records[v];
        bool same =
            (exactly ? strcmp(record->moniker, name) : strcasecmp(record->moniker, name)) == 0 ||
            (is_address && memcmp(record->address, address, ADDRESS_SIZE) == 0);
        if (same && (record->status == STATUS_ACTIVE) == in_set && count++ == 0)
            *found = v;
    }
    return count;
}

/* The same, in any letter case unless a validator's name is spelt exactly so. */
static uint32_t count_named(const struct genesis *genesis, const char *name, bool in_set,
                            uint32_t *found)
{
    uint32_t count = count_records(genesis, name, in_set, true, found);
    return count ? count : count_records(genesis, name, in_set, false, found);
}

/* Returns the row of this name that the reading has left out, or NULL. */
static const struct left_out_row *find_left_out(const struct network_reading *reading,
                                                const char *name)
{
    for (uint32_t i = 0; *name && i < reading->left_out_count; i++)
        if (strcasecmp(reading->left_out[i].name, name) == 0)
            return &reading->left_out[i];
    return NULL;
}

/* Returns the name in the set that is most like this one, or NULL. */
static const char *find_similar_name(const struct genesis *genesis, const char *name)
{
    struct input_nearest nearest = {name, NULL, 0};
    for (const struct genesis_record *r = genesis->records;
         r < genesis->records + genesis->record_count; r++) {
        if (r->status != STATUS_ACTIVE)
            continue;
        if (*name && strcasestr(r->moniker, name))
            return r->moniker;
        input_nearest_offer(&nearest, r->moniker);
    }
    return nearest.best;
}

/* Returns whether the name has a combining accent, U+0300 to U+033F, as macOS can write it. It then
 * looks like a name from which it differs. */
static bool has_separate_accent(const char *name)
{
    return strchr(name, '\xcc') != NULL && text_is_utf8(name, strlen(name));
}

/* Fails with the reason why no validator in the set has this name, or with one that is like it. */
static bool refuse_name(const struct name_search *search, const char *name,
                        char error[INPUT_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX], shown[GENESIS_MONIKER_MAX];
    const struct left_out_row *row = find_left_out(search->reading, name);
    const char *colon = strrchr(name, ':'), *like = find_similar_name(search->genesis, name);
    bool is_late = strcmp(search->option, "late") == 0;
    input_quote(name, quoted);
    if (row)
        return input_fail(error, "--%s: the row of '%s' is left out, %s; name one in the set",
                          search->option, quoted, row->why);
    if (is_late && colon && isdigit((unsigned char)colon[1]))
        return input_fail(
            error,
            "--late: no validator in the set is called '%s'; all are late by one time, "
            "as in A,B:2h, and --vary late=A:1h,B:2h compares them",
            quoted);
    if (has_separate_accent(name))
        return input_fail(
            error,
            "--%s: no validator in the set is called '%s', whose accent is a separate "
            "character; type the name again",
            search->option, quoted);
    if (like)
        return input_fail(error, "--%s: no validator in the set is called '%s'; did you mean '%s'?",
                          search->option, quoted, text_shown(like, shown, sizeof shown));
    return input_fail(error, "--%s: no validator in the set is called '%s'; pass its whole name%s",
                      search->option, quoted,
                      is_late ? ", or 3, up to 16 numbers such as 3,5,7, top2, 2nd or 10%" : "");
}

bool monikers_is_in_set(const struct name_search *search, const char *name)
{
    uint32_t unused = 0;
    return count_records(search->genesis, name, true, false, &unused) > 0;
}

bool monikers_find(const struct name_search *search, const char *name, uint32_t *found,
                   char error[INPUT_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX], address[HEX_TEXT(ADDRESS_SIZE)];
    uint32_t count = count_named(search->genesis, name, true, found);
    if (count == 0)
        return refuse_name(search, name, error);
    hex_encode_upper(search->genesis->records[*found].address, ADDRESS_SIZE, address);
    return count == 1 ||
           input_fail(error,
                      "--%s: %" PRIu32
                      " validators are called '%s'; pass an address, such as the first one's: %s",
                      search->option, count, input_quote(name, quoted), address);
}

/* Returns whether any validator has this name, in the set or not. */
static bool is_known(const struct name_search *search, const char *name)
{
    uint32_t unused = 0;
    return monikers_is_in_set(search, name) || find_left_out(search->reading, name) ||
           count_records(search->genesis, name, false, false, &unused) > 0;
}

/* Marks the validator of this name. One in the set comes before a namesake outside of it. */
static bool mark_name(const struct name_search *search, const char *name, bool *marks,
                      char error[INPUT_ERROR_MAX])
{
    const struct left_out_row *row = find_left_out(search->reading, name);
    uint32_t v = 0;
    if (monikers_is_in_set(search, name) || !is_known(search, name)) {
        if (!monikers_find(search, name, &v, error))
            return false;
    } else if (row) {
        v = search->genesis->record_count + (uint32_t)(row - search->reading->left_out);
    } else {
        (void)count_named(search->genesis, name, false, &v);
    }
    marks[v] = true;
    return true;
}

/* --- a list --- */

/* Copies `length` characters, and returns them without blanks and quotation marks around them. */
static const char *copy_name(char copy[WRITTEN_MAX], const char *text, size_t length)
{
    (void)snprintf(copy, WRITTEN_MAX, "%.*s", (int)length, text);
    char *name = text_trim(copy);
    (void)input_unquote(name);
    return text_trim(name);
}

/* Returns the length of the longest known name with which the list begins, or else that of its
 * first item. */
static size_t measure_first_name(const struct name_search *search, const char *list)
{
    char copy[WRITTEN_MAX];
    size_t first = strcspn(list, SEPARATORS);
    for (size_t length = strnlen(list, WRITTEN_MAX - 1); length > first; length--)
        if (strchr(SEPARATORS, list[length]) && is_known(search, copy_name(copy, list, length)))
            return length;
    return first;
}

/* Marks every name of a list. With `skips_numbers`, a number that is no name can stand next to a
 * name, as a rank or a voting power does. */
static bool mark_list(const struct name_search *search, const char *list, bool skips_numbers,
                      bool *marks, char error[INPUT_ERROR_MAX])
{
    static const char digits[] = "0123456789.% " SEPARATORS;
    char copy[WRITTEN_MAX];
    skips_numbers &= list[strspn(list, digits)] != '\0';
    while (*(list += strspn(list, SEPARATORS " "))) {
        size_t length = measure_first_name(search, list);
        const char *name = copy_name(copy, list, length);
        bool is_filler = skips_numbers && !name[strspn(name, digits)] && !is_known(search, name);
        if (*name && !is_filler && !mark_name(search, name, marks, error))
            return false;
        list += length;
    }
    return true;
}

/* --- a file --- */

/* Returns the line without the mark of an item, such as "- " or "3. ". Returns "" for a comment, a
 * rule or the fence of a code block. */
static const char *skip_markup(const struct name_search *search, const char *line)
{
    size_t digits = strspn(line, "0123456789");
    if (is_known(search, line))
        return line;
    if (*line == '#' || text_starts_with(line, "//") || text_starts_with(line, "```") ||
        !line[strspn(line, "-=:+| ")])
        return "";
    if (text_starts_with(line, "- ") || text_starts_with(line, "* "))
        return line + 2;
    if (text_starts_with(line, "• "))
        return line + strlen("• ");
    bool is_numbered =
        text_starts_with(line + digits, ". ") || text_starts_with(line + digits, ") ");
    return digits && is_numbered ? line + digits + 2 : line;
}

/* Marks the names on every line after line number `titles`, and counts the lines in *number. */
static bool mark_lines(const struct name_search *search, char *text, uint32_t titles, bool *marks,
                       uint32_t *number, char error[INPUT_ERROR_MAX])
{
    for (char *line; (line = strsep(&text, "\n")) != NULL;)
        if (++*number > titles &&
            !mark_list(search, skip_markup(search, text_trim(line)), true, marks, error))
            return false;
    return true;
}

/* Returns the line with the titles, and sets *column to that of the names. Returns NULL if no such
 * line comes before the first name. */
static const struct table_line *find_name_column(const struct name_search *search,
                                                 const struct table_line *lines, uint32_t count,
                                                 uint32_t *column)
{
    static const char *const titles[] = {"moniker",  "name",  "validatorname", "validator",
                                         "monikers", "names", "validators",    "consensusaddress",
                                         "address",  NULL};
    char plain[ROWS_TITLE_MAX];
    for (const struct table_line *l = lines; l < lines + count && l < lines + TITLE_LINES; l++) {
        for (uint32_t c = 0; c < l->count; c++)
            if (is_known(search, table_get_cell(l, c)))
                return NULL;
        for (const char *const *title = titles; *title; title++)
            for (*column = 0; *column < l->count; ++*column) {
                const char *cell = table_get_cell(l, *column);
                rows_normalize_name(cell, plain);
                if (strcmp(plain, *title) == 0 && !strpbrk(cell, "0123456789"))
                    return l;
            }
    }
    return NULL;
}

/* Marks the names in a file's text, which it changes. On failure, *number is the line. */
static bool mark_text(const struct name_search *search, char *text, bool *marks, uint32_t *number,
                      char error[INPUT_ERROR_MAX])
{
    char *cells = strdup(text);
    struct table_line *lines = NULL;
    uint32_t count = 0, column = 0;
    bool good = true;
    assert(cells);
    const struct table_line *titles = table_split_lines(cells, &lines, &count, error)
                                          ? find_name_column(search, lines, count, &column)
                                          : NULL;
    if (!titles || titles->count == 1)
        good = mark_lines(search, text, titles ? titles->number : 0, marks, number, error);
    else
        for (const struct table_line *l = titles + 1; good && l < lines + count; l++) {
            const char *name = table_get_cell(l, column);
            *number = l->number;
            good = !*skip_markup(search, name) || mark_name(search, name, marks, error);
        }
    free(lines);
    free(cells);
    return good;
}

static bool mark_file(const struct name_search *search, const char *path, bool *marks,
                      char error[INPUT_ERROR_MAX])
{
    char reason[INPUT_ERROR_MAX], quoted[INPUT_QUOTE_MAX], *text = NULL;
    size_t size = 0;
    uint32_t line = 0;
    const char *slash = strrchr(path, '/');
    input_quote(slash && strlen(path) >= INPUT_QUOTE_MAX / 2 ? slash + 1 : path, quoted);
    if (!input_text(path, NAMES_FILE_MAX, true, &text, &size, reason))
        return input_fail(error, "--%s: '%s' cannot be read: %.200s; expected a file of names",
                          search->option, quoted, reason);
    bool is_utf8 = text_is_utf8(text, size);
    bool good = strlen(text) == size ||
                input_fail(error, "--%s: '%s' is not a text file; write a name on each line",
                           search->option, quoted);
    if (good && !mark_text(search, text, marks, &line, reason))
        good = input_fail(error, "--%s: '%s', line %" PRIu32 ": %.280s%s", search->option, quoted,
                          line, strchr(reason, ' ') + 1, is_utf8 ? "" : "; " TEXT_NOT_UTF8);
    free(text);
    return good;
}

bool monikers_mark(const struct name_search *search, const char *value, bool *marks,
                   char error[INPUT_ERROR_MAX])
{
    char copy[WRITTEN_MAX];
    if (is_known(search, copy_name(copy, value, measure_first_name(search, value))))
        return mark_list(search, value, false, marks, error);
    if (*value == '@')
        return mark_file(search, value + 1, marks, error);
    if (access(value, F_OK) == 0)
        return mark_file(search, value, marks, error);
    if (mark_list(search, value, false, marks, error))
        return true;
    size_t used = strlen(error);
    if (!strchr(value, ',') && !has_separate_accent(value) && error[used - 1] != '?')
        (void)snprintf(error + used, INPUT_ERROR_MAX - used,
                       ", a number, or the name of a file that exists");
    return false;
}
