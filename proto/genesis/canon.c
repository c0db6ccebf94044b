/* A recursive parser that copies JSON in canonical form. Each copy_*() function reads at c->at,
 * writes at c->out, and advances both. */
#include "proto/genesis/canon.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/base/text.h"
#include "proto/genesis/wide.h"

#define INSERTION_SORT_MAX 24 /* up to this many members are sorted by insertion */

struct canon_member {
    const char *name; /* in the output, with its quotes */
    uint32_t name_size, size;
};

static enum canon_outcome copy_value(struct canon *c, unsigned depth);

static enum canon_outcome fail_with_reason(struct canon *c, const char *what)
{
    c->wrong = what;
    return CANON_WRONG;
}

bool canon_blanks(struct canon *c)
{
    const char *at = c->at;
    while (at < c->end && (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t'))
        at++;
    c->at = at;
    return at < c->end;
}

/* --- strings --- */

/* Returns the value of the four hex digits of a Unicode escape, or -1 if they are not valid. */
static int32_t parse_four_hex_digits(const char *text)
{
    uint8_t bytes[2];
    return hex_decode(text, 4, bytes, sizeof bytes) ? bytes[0] << 8 | bytes[1] : -1;
}

/* Writes one code point, escaped only if JSON requires it. Returns the end of the output. */
static char *write_json_character(char *out, uint32_t c)
{
    static const char hex[] = "0123456789abcdef";
    static const char shorts[] = "btn\0fr"; /* escape letters of the codes from 8 */
    if (c == '"' || c == '\\' || (c >= 8 && c <= 13 && c != 11)) {
        *out++ = '\\';
        *out++ = c < ' ' ? shorts[c - 8] : (char)c;
    } else if (c < ' ') {
        memcpy(out, "\\u00", 4);
        out[4] = hex[c >> 4];
        out[5] = hex[c & 15];
        out += 6;
    } else {
        out += text_character_write(c, out);
    }
    return out;
}

/* Copies a backslash escape of at most 12 bytes in canonical form. An unpaired surrogate becomes
 * U+FFFD, as in Go and jq. */
static enum canon_outcome copy_escape_sequence(struct canon *c)
{
    static const char from[] = "\"\\/bfnrt", to[] = "\"\\/\b\f\n\r\t";
    if (c->end - c->at < 2)
        return CANON_SHORT;
    const char *known = c->at[1] ? strchr(from, c->at[1]) : NULL;
    if (known) {
        c->out = write_json_character(c->out, (uint8_t)to[known - from]);
        c->at += 2;
        return CANON_DONE;
    }
    if (c->end - c->at < 12 && !c->last)
        return CANON_SHORT;
    int32_t number = c->at[1] == 'u' && c->end - c->at >= 6 ? parse_four_hex_digits(c->at + 2) : -1;
    if (number < 0)
        return fail_with_reason(c, "JSON has no such escape");
    c->at += 6;
    if (number >= 0xD800 && number < 0xDC00 && c->end - c->at >= 6 && c->at[0] == '\\' &&
        c->at[1] == 'u') {
        int32_t low = parse_four_hex_digits(c->at + 2);
        if (low >= 0xDC00 && low < 0xE000) {
            c->at += 6;
            c->out = write_json_character(
                c->out, (uint32_t)(0x10000 + (number - 0xD800) * 1024 + low - 0xDC00));
            return CANON_DONE;
        }
    }
    c->out = write_json_character(c->out,
                                  number >= 0xD800 && number < 0xE000 ? 0xFFFD : (uint32_t)number);
    return CANON_DONE;
}

/* Copies an escape or a non-ASCII character of a string. Refuses control characters and invalid
 * UTF-8. */
static enum canon_outcome copy_special_character(struct canon *c)
{
    uint32_t number;
    uint8_t first = (uint8_t)*c->at;
    if (first == '\\')
        return copy_escape_sequence(c);
    if (first < ' ')
        return fail_with_reason(
            c, first == '\n' || first == '\r'
                   ? "the line ends within a string; a quotation mark is missing"
                   : "a string has a control character; it must be written as an escape");
    size_t size = text_character(c->at, (size_t)(c->end - c->at), &number);
    if (size == 0 && c->end - c->at < 4 && !c->last)
        return CANON_SHORT;
    if (size == 0)
        return fail_with_reason(c, "the text is not in UTF-8; save the file as UTF-8");
    memcpy(c->out, c->at, size);
    c->out += size;
    c->at += size;
    return CANON_DONE;
}

/* Copies the JSON string at the cursor in canonical form. */
static enum canon_outcome copy_string(struct canon *c)
{
    *c->out++ = *c->at++;
    for (;;) {
        unsigned plain;
        do {
            plain = wide_plain(c->at);
            memcpy(c->out, c->at, WIDE_TEXT);
            c->at += plain;
            c->out += plain;
        } while (plain == WIDE_TEXT && c->at < c->end);
        if (c->at >= c->end) {
            c->out -= c->at - c->end;
            c->at = c->end;
            return CANON_SHORT;
        }
        if (*c->at == '"') {
            *c->out++ = *c->at++;
            return CANON_DONE;
        }
        enum canon_outcome outcome = copy_special_character(c);
        if (outcome != CANON_DONE)
            return outcome;
    }
}

/* --- numbers, true, false and null --- */

static const char *skip_digits(const char *at, const char *end)
{
    while (at < end && *at >= '0' && *at <= '9')
        at++;
    return at;
}

/* Returns whether the text is a JSON number: -1.5e+10 is one; 01, .5, +1 and NaN are not. */
static bool is_json_number(const char *at, const char *end)
{
    at += at < end && *at == '-';
    const char *whole = skip_digits(at, end);
    if (whole == at || (*at == '0' && whole != at + 1))
        return false;
    at = whole;
    if (at < end && *at == '.') {
        const char *part = skip_digits(at + 1, end);
        if (part == at + 1)
            return false;
        at = part;
    }
    if (at < end && (*at | 0x20) == 'e') {
        at += 1 + (at + 1 < end && (at[1] == '+' || at[1] == '-'));
        const char *power = skip_digits(at, end);
        if (power == at)
            return false;
        at = power;
    }
    return at == end;
}

/* Copies the number, true, false or null at the cursor. */
static enum canon_outcome copy_literal(struct canon *c)
{
    const char *at = c->at;
    while (at < c->end && *at > ' ' && *at != ',' && *at != '}' && *at != ']' && *at != ':' &&
           *at != '"' && *at != '{' && *at != '[')
        at++;
    if (at == c->end && !c->last)
        return CANON_SHORT;
    size_t size = (size_t)(at - c->at);
    bool good = (size == 4 && (!memcmp(c->at, "null", 4) || !memcmp(c->at, "true", 4))) ||
                (size == 5 && !memcmp(c->at, "false", 5)) || is_json_number(c->at, at);
    if (!good)
        return fail_with_reason(c, "a value of JSON is expected here");
    memcpy(c->out, c->at, size);
    c->out += size;
    c->at = at;
    return CANON_DONE;
}

/* --- objects and lists --- */

static int compare_member_names(const void *a, const void *b)
{
    const struct canon_member *one = a, *other = b;
    /* without the closing quote, so that "a" comes before "ab" */
    size_t size = one->name_size < other->name_size ? one->name_size : other->name_size;
    int order = memcmp(one->name, other->name, size - 1);
    return order ? order
                 : (one->name_size > other->name_size) - (one->name_size < other->name_size);
}

/* Appends an entry to the stack of object members. Returns NULL without memory. */
static struct canon_member *push_member(struct canon *c)
{
    if (c->member_count == c->member_room) {
        size_t room = c->member_room ? c->member_room * 2 : 256;
        struct canon_member *more = realloc(c->members, room * sizeof *more);
        if (!more)
            return NULL;
        c->members = more;
        c->member_room = room;
    }
    return &c->members[c->member_count++];
}

static void sort_members_by_name(struct canon_member *members, size_t count)
{
    if (count > INSERTION_SORT_MAX) {
        qsort(members, count, sizeof *members, compare_member_names);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        struct canon_member copy_object_member = members[i];
        size_t k = i;
        for (; k > 0 && compare_member_names(&members[k - 1], &copy_object_member) > 0; k--)
            members[k] = members[k - 1];
        members[k] = copy_object_member;
    }
}

/* Sorts the object members that were written to [first, c->out) by name; `from` is the index of
 * their first entry. Returns false for a duplicate name or without memory. */
static bool reorder_members_in_output(struct canon *c, size_t from, char *first)
{
    struct canon_member *members = c->members + from;
    size_t count = c->member_count - from, size = (size_t)(c->out - first);
    sort_members_by_name(members, count);
    for (size_t i = 1; i < count; i++)
        if (compare_member_names(&members[i - 1], &members[i]) == 0)
            return false;
    if (size > c->spare_room) {
        free(c->spare);
        c->spare_room = size * 2;
        c->spare = malloc(c->spare_room);
        if (!c->spare) {
            c->spare_room = 0;
            return false;
        }
    }
    char *to = c->spare;
    for (size_t i = 0; i < count; i++) {
        memcpy(to, members[i].name, members[i].size);
        to += members[i].size;
        *to++ = ',';
    }
    memcpy(first, c->spare, size);
    return true;
}

/* Copies one name, colon and value. Clears *sorted if the name does not sort after the previous
 * one of this object, whose entries start at index `from`. */
static enum canon_outcome copy_object_member(struct canon *c, unsigned depth, size_t from,
                                             bool *sorted)
{
    if (*c->at != '"')
        return fail_with_reason(c, "a name in quotation marks is expected here");
    char *name = c->out;
    enum canon_outcome outcome = copy_string(c);
    if (outcome != CANON_DONE)
        return outcome;
    struct canon_member *new = push_member(c);
    if (!new)
        return fail_with_reason(c, "out of memory");
    size_t mine = c->member_count - 1;
    *new = (struct canon_member){name, (uint32_t)(c->out - name), 0};
    if (mine > from && *sorted)
        *sorted = compare_member_names(new - 1, new) < 0;
    if (!canon_blanks(c))
        return CANON_SHORT;
    if (*c->at != ':')
        return fail_with_reason(c, "expected a colon after the name");
    *c->out++ = *c->at++;
    outcome = copy_value(c, depth + 1);
    c->members[mine].size = (uint32_t)(c->out - name);
    return outcome;
}

/* Copies the JSON object at the cursor, with its members sorted by name. */
static enum canon_outcome copy_object(struct canon *c, unsigned depth)
{
    *c->out++ = *c->at++;
    char *first = c->out;
    size_t from = c->member_count;
    bool sorted = true;
    if (!canon_blanks(c))
        return CANON_SHORT;
    if (*c->at == '}') {
        *c->out++ = *c->at++;
        return CANON_DONE;
    }
    for (;;) {
        enum canon_outcome outcome = copy_object_member(c, depth, from, &sorted);
        if (outcome != CANON_DONE)
            return outcome;
        if (!canon_blanks(c))
            return CANON_SHORT;
        if (*c->at == '}')
            break;
        if (*c->at != ',')
            return fail_with_reason(c, "a comma or } is expected here");
        *c->out++ = *c->at++;
        if (!canon_blanks(c))
            return CANON_SHORT;
    }
    if (!sorted && !reorder_members_in_output(c, from, first))
        return fail_with_reason(c,
                                "the object that ends here has a name twice; keep one of the two");
    c->member_count = from;
    *c->out++ = *c->at++;
    return CANON_DONE;
}

/* Copies the JSON array at the cursor in canonical form. */
static enum canon_outcome copy_array(struct canon *c, unsigned depth)
{
    *c->out++ = *c->at++;
    if (!canon_blanks(c))
        return CANON_SHORT;
    if (*c->at == ']') {
        *c->out++ = *c->at++;
        return CANON_DONE;
    }
    for (;;) {
        enum canon_outcome outcome = copy_value(c, depth + 1);
        if (outcome != CANON_DONE)
            return outcome;
        if (!canon_blanks(c))
            return CANON_SHORT;
        if (*c->at != ',' && *c->at != ']')
            return fail_with_reason(c, "a comma or ] is expected here");
        *c->out++ = *c->at++;
        if (c->at[-1] == ']')
            return CANON_DONE;
    }
}

/* Copies the next JSON value of any type in canonical form. */
static enum canon_outcome copy_value(struct canon *c, unsigned depth)
{
    if (!canon_blanks(c))
        return CANON_SHORT;
    if (depth > CANON_DEPTH)
        return fail_with_reason(c, "the text is nested deeper than any genesis (200 levels)");
    switch (*c->at) {
    case '"':
        return copy_string(c);
    case '{':
        return copy_object(c, depth);
    case '[':
        return copy_array(c, depth);
    default:
        return copy_literal(c);
    }
}

enum canon_outcome canon_value(struct canon *c)
{
    c->member_count = 0;
    return copy_value(c, 0);
}

void canon_clear(struct canon *c)
{
    free(c->members);
    free(c->spare);
    *c = (struct canon){0};
}
