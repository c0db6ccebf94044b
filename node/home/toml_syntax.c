#include "node/home/toml_syntax.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <regex.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define DEPTH_MAX 64
#define ITEMS_MAX 20000 /* parts of keys, and values; a node's own files have a few hundred */
#define WORD_MAX 400    /* bytes of a number or a date */
#define SHOWN_MAX 60    /* bytes of a key in a message */

#define DIGITS "[0-9](_?[0-9])*"
#define DAY "[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])"
#define TIME "([01][0-9]|2[0-3]):[0-5][0-9]:([0-5][0-9]|60)(\\.[0-9]+)?"
#define ZONE "([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])"

static const char valid_words[] =
    "^(true|false|[+-]?(inf|nan|(0|[1-9](_?[0-9])*)(\\." DIGITS ")?([eE][+-]?" DIGITS ")?)|"
    "0x[0-9a-fA-F](_?[0-9a-fA-F])*|0o[0-7](_?[0-7])*|0b[01](_?[01])*|" TIME "|" DAY
    "([Tt ]" TIME ZONE "?)?)$";
static const char doubtful_words[] =
    "^([+-]?[0-9_]+(\\.[0-9_]+)?([eE][+-]?[0-9_]+)?|0[xob][0-9a-fA-F_]+|"
    "([0-9]{4}-|[0-9]{2}:)[0-9][0-9:.TtZz +-]*)$";

/* How a key was defined. */
enum key_kind {
    KEY_NEW,
    KEY_ABOVE,  /* the a of [a.b] */
    KEY_DOTTED, /* the a of a.b = 1 */
    KEY_TABLE,  /* [a] */
    KEY_TABLES, /* [[a]] */
    KEY_INLINE, /* a = {} or a = [] */
    KEY_VALUE,
};

struct parser {
    const char *text, *at;
    enum toml_verdict verdict;
    struct fault *why;
    regex_t valid_word, doubtful_word;
    /* The keys so far, by their table's number and their name. Each has its "kind", the "offset" of
     * its definition, and its own number as a "table". */
    json_t *keys;
    int64_t table_count;
    int item_count;
    int depth;        /* of arrays and inline tables */
    int inline_depth; /* of the latter alone */
};

/* --- verdicts --- */

static int find_line(const struct parser *parser, const char *at)
{
    int line = 1;
    for (const char *c = parser->text; c < at; c++)
        line += *c == '\n';
    return line;
}

/* Records a mistake at the present place, if it is the worst so far. Returns whether to
 * continue. */
__attribute__((format(printf, 3, 4))) static bool note_mistake(struct parser *parser,
                                                               enum toml_verdict verdict,
                                                               const char *format, ...)
{
    char text[FAULT_MAX];
    va_list arguments;
    if (verdict > parser->verdict) {
        va_start(arguments, format);
        (void)vsnprintf(text, sizeof text, format, arguments);
        va_end(arguments);
        stranger_disarm_text(text); /* it can quote a key */
        parser->verdict = verdict;
        (void)fault_set(parser->why, "line %d: %.300s", find_line(parser, parser->at), text);
    }
    return verdict != TOML_BROKEN;
}

static bool refuse_text(struct parser *parser, const char *what)
{
    return note_mistake(parser, TOML_BROKEN, "%s", what);
}

static void doubt_text(struct parser *parser, const char *what)
{
    (void)note_mistake(parser, TOML_DOUBTFUL, "%s", what);
}

/* Counts a part of a key or a value. Returns false if there are too many, since each takes time
 * and memory. */
static bool count_item(struct parser *parser)
{
    if (++parser->item_count > ITEMS_MAX)
        doubt_text(parser, "it has too many keys and values to be checked");
    return parser->item_count <= ITEMS_MAX;
}

/* --- characters --- */

static bool take_text(struct parser *parser, const char *text)
{
    bool is_there = text_starts_with(parser->at, text);
    parser->at += is_there ? strlen(text) : 0;
    return is_there;
}

/* Returns whether a non-breaking space or a typographic mark begins here, as web pages have
 * them. */
static bool is_typographic(const char *at)
{
    return text_starts_with(at, "\xC2\xA0") || text_starts_with(at, "\xE2\x80");
}

/* Refuses the text, and names a character that looks right and is not. */
static bool refuse_character(struct parser *parser, const char *what)
{
    return refuse_text(
        parser, is_typographic(parser->at)
                    ? "it has a typographic quotation mark, dash or space; type the plain one"
                    : what);
}

static void skip_blanks(struct parser *parser)
{
    parser->at += strspn(parser->at, " \t\r");
}

static void skip_to_line_end(struct parser *parser)
{
    skip_blanks(parser);
    if (*parser->at == '#')
        parser->at += strcspn(parser->at, "\n");
}

/* Skips blanks, comments and line ends. Returns whether there was a line end. */
static bool skip_empty_lines(struct parser *parser)
{
    bool has_line_end = false;
    for (skip_to_line_end(parser); take_text(parser, "\n"); skip_to_line_end(parser))
        has_line_end = true;
    return has_line_end;
}

/* Notes control characters, and the first line that is not UTF-8. */
static void judge_characters(struct parser *parser)
{
    for (; *parser->at; parser->at += *parser->at == '\n') {
        size_t length = strcspn(parser->at, "\n");
        json_t *line = json_stringn(parser->at, length);
        if (!line)
            doubt_text(parser, "it is not UTF-8");
        json_decref(line);
        for (; length > 0; length--, parser->at++)
            if (iscntrl((unsigned char)*parser->at) && *parser->at != '\t' &&
                !text_starts_with(parser->at, "\r\n"))
                doubt_text(parser, "it has a control character");
    }
    parser->at = parser->text;
}

/* --- strings --- */

/* Reads what follows a backslash. */
static bool read_escape(struct parser *parser, bool is_multiline)
{
    const char letter = *parser->at;
    size_t digits = strspn(parser->at + (letter != '\0'), "0123456789abcdefABCDEF");
    if (is_multiline && parser->at[strspn(parser->at, " \t\r")] == '\n')
        return true;
    if (letter && strchr("/ex \t\r\n", letter))
        doubt_text(parser, "a backslash is followed by an unusual character");
    else if (!(letter && strchr("btnfr\"\\", letter)) && !(letter == 'u' && digits >= 4) &&
             !(letter == 'U' && digits >= 8))
        return refuse_text(parser, "a backslash in a text has to be written twice");
    parser->at++;
    return true;
}

static bool read_multiline_string(struct parser *parser, const char *marks)
{
    const char *start = parser->at;
    while (*parser->at && !text_starts_with(parser->at, marks))
        if (*parser->at++ == '\\' && *marks == '"' && !read_escape(parser, true))
            return false;
    if (!take_text(parser, marks)) {
        parser->at = start;
        return refuse_text(parser, "a quotation mark is not closed");
    }
    for (int i = 0; i < 2 && *parser->at == *marks; i++) /* the text can end with two of them */
        parser->at++;
    return true;
}

/* Reads a string in single quotation marks. go-toml 1 lets it continue on further lines. */
static bool read_literal_string(struct parser *parser)
{
    const char *end = strchr(parser->at, '\'');
    bool spans_lines = end && memchr(parser->at, '\n', (size_t)(end - parser->at));
    if (!end || (spans_lines && !strchr("#\n,]}", end[1 + strspn(end + 1, " \t\r")])))
        return refuse_text(parser, "a quotation mark is not closed");
    if (spans_lines)
        doubt_text(parser, "a quotation mark is not closed on its line");
    parser->at = end + 1;
    return true;
}

static bool read_string(struct parser *parser)
{
    if (*parser->at++ == '\'')
        return read_literal_string(parser);
    while (*parser->at && !strchr("\"\n", *parser->at))
        if (*parser->at++ == '\\' && !read_escape(parser, false))
            return false;
    return take_text(parser, "\"") || refuse_text(parser, "a quotation mark is not closed");
}

/* --- keys --- */

/* Reads one part of a key, and returns its entry in this table, which can be new. Returns NULL
 * after a mistake. */
static json_t *read_key_part(struct parser *parser, int64_t table)
{
    skip_blanks(parser);
    const char *start = parser->at;
    const size_t marks = *start == '"' || *start == '\'';
    if (!count_item(parser) || (marks && !read_string(parser)))
        return NULL;
    for (; !marks && *parser->at && !is_typographic(parser->at); parser->at++) {
        const unsigned char letter = (unsigned char)*parser->at;
        if (letter >= 0x80)
            doubt_text(parser, "a key has a letter that is not ASCII");
        else if (!isalnum(letter) && letter != '_' && letter != '-')
            break;
    }
    if (parser->at == start) {
        (void)refuse_character(parser, "expected KEY = VALUE, [TABLE], or a comment after #");
        return NULL;
    }
    size_t length = (size_t)(parser->at - start) - 2 * marks, room = length + 32;
    char *name = malloc(room);
    assert(name);
    snprintf(name, room, "%lld %.*s", (long long)table, (int)length, start + marks);
    json_t *key = json_object_get(parser->keys, name);
    if (!key) {
        key = json_pack("{s:I}", "table", (json_int_t)++parser->table_count);
        int failed = json_object_set_new_nocheck(parser->keys, name, key);
        assert(!failed);
    }
    free(name);
    skip_blanks(parser);
    return key;
}

static enum key_kind get_kind(const json_t *key)
{
    return (enum key_kind)in_number(key, "kind");
}

static void define_key(struct parser *parser, json_t *key, enum key_kind kind, const char *start)
{
    json_set(key, "kind", json_integer(kind));
    json_set(key, "offset", json_integer(start - parser->text));
}

/* Notes that the key or header at `start` contradicts the earlier definition of `key`. Returns
 * whether to continue. */
static bool note_repetition(struct parser *parser, enum toml_verdict verdict, const json_t *key,
                            const char *start)
{
    if (verdict <= parser->verdict)
        return true; /* counting the lines each time would take long */
    int length = (int)strcspn(start, "=#\r\n");
    while (length > 0 && isblank((unsigned char)start[length - 1]))
        length--;
    return note_mistake(parser, verdict, "%.*s is already defined in line %d; merge the two",
                        length < SHOWN_MAX ? length : SHOWN_MAX, start,
                        find_line(parser, parser->text + in_number(key, "offset")));
}

/* Reads a key with its dots, and returns the entry of its last part, or NULL after a mistake. The
 * parts before that are defined as `passed`. */
static json_t *read_key(struct parser *parser, int64_t table, enum key_kind passed,
                        const char *start)
{
    json_t *key = read_key_part(parser, table);
    while (key && take_text(parser, ".")) {
        const enum key_kind kind = get_kind(key);
        bool is_closed = kind == KEY_INLINE || (passed == KEY_DOTTED && kind >= KEY_TABLE);
        if (kind == KEY_VALUE && !note_repetition(parser, TOML_BROKEN, key, start))
            return NULL;
        if (is_closed)
            (void)note_repetition(parser, TOML_DOUBTFUL, key, start);
        if (kind == KEY_NEW)
            define_key(parser, key, passed, start);
        key = read_key_part(parser, in_number(key, "table"));
    }
    return key;
}

/* --- values --- */

static bool is_too_large(const char *word)
{
    char digits[WORD_MAX], *end;
    size_t count = 0;
    for (; *word; word++)
        if (*word != '_')
            digits[count++] = *word;
    digits[count] = '\0';
    errno = 0;
    (void)strtoll(digits, &end, 0);
    return errno == ERANGE && !*end;
}

/* Reads a number, a date, true or false. */
static bool read_word(struct parser *parser)
{
    static const char ends[] = " \t\r\n#,]}";
    const size_t day_length = strlen("2050-01-01");
    char word[WORD_MAX];
    const char *at = parser->at;
    size_t length = strcspn(at, ends);
    if (length == 0)
        return refuse_text(parser, "a value is missing; an empty text is written as \"\"");
    if (length == day_length && at[4] == '-' && at[length] == ' ' &&
        isdigit((unsigned char)at[length + 1]))
        length += 1 + strcspn(at + length + 1, ends);
    snprintf(word, sizeof word, "%.*s", (int)length, at);
    if (regexec(&parser->valid_word, word, 0, NULL, 0) == 0) {
        if (is_too_large(word))
            doubt_text(parser, "a number is too large");
    } else if (length >= sizeof word || regexec(&parser->doubtful_word, word, 0, NULL, 0) == 0) {
        doubt_text(parser, "a number or a date is written in an unusual way");
    } else {
        return refuse_character(
            parser, "a value that is not a number, true or false needs quotation marks");
    }
    parser->at += length;
    return true;
}

static bool read_value(struct parser *parser, int64_t table);

/* NOLINTNEXTLINE(misc-no-recursion): read_value() limits the depth. */
static bool read_pair(struct parser *parser, int64_t table)
{
    const char *start = parser->at;
    json_t *key = read_key(parser, table, KEY_DOTTED, start);
    if (!key)
        return false;
    if (parser->at[strspn(parser->at, " \t\r\n")] != '=')
        return refuse_character(parser, "expected KEY = VALUE, [TABLE], or a comment after #");
    if (skip_empty_lines(parser))
        doubt_text(parser, "the = is not on the line of its key");
    parser->at++;
    skip_blanks(parser);
    if (get_kind(key) != KEY_NEW &&
        !note_repetition(parser, parser->inline_depth > 0 ? TOML_DOUBTFUL : TOML_BROKEN, key,
                         start))
        return false;
    define_key(parser, key, *parser->at == '{' || *parser->at == '[' ? KEY_INLINE : KEY_VALUE,
               start);
    return read_value(parser, in_number(key, "table"));
}

/* NOLINTNEXTLINE(misc-no-recursion): read_value() limits the depth. */
static bool read_array(struct parser *parser)
{
    do {
        (void)skip_empty_lines(parser);
        if (*parser->at == ']' || !*parser->at)
            break;
        if (!read_value(parser, ++parser->table_count))
            return false;
        (void)skip_empty_lines(parser);
    } while (take_text(parser, ","));
    return take_text(parser, "]") || refuse_character(parser, "a list lacks a comma or its ]");
}

static void skip_in_braces(struct parser *parser)
{
    const char *before = parser->at;
    if (!skip_empty_lines(parser))
        return;
    const char *after = parser->at;
    parser->at = before;
    doubt_text(parser, "a table in { } continues on the next line");
    parser->at = after;
}

/* NOLINTNEXTLINE(misc-no-recursion): read_value() limits the depth. */
static bool read_inline_table(struct parser *parser, int64_t table)
{
    parser->inline_depth++;
    skip_in_braces(parser);
    for (bool has_more = *parser->at != '}'; has_more;) {
        if (!read_pair(parser, table))
            return false;
        skip_in_braces(parser);
        has_more = take_text(parser, ",");
        skip_in_braces(parser);
        if (has_more && *parser->at == '}') {
            doubt_text(parser, "a table in { } ends with a comma");
            has_more = false;
        }
    }
    parser->inline_depth--;
    return take_text(parser, "}") || refuse_character(parser, "a table lacks a comma or its }");
}

/* Reads any value. If it is a table, its keys go into `table`. */
/* NOLINTNEXTLINE(misc-no-recursion): it limits the depth. */
static bool read_value(struct parser *parser, int64_t table)
{
    const char first = *parser->at;
    if (!count_item(parser))
        return false;
    if (take_text(parser, "\"\"\""))
        return read_multiline_string(parser, "\"\"\"");
    if (take_text(parser, "'''"))
        return read_multiline_string(parser, "'''");
    if (first == '"' || first == '\'')
        return read_string(parser);
    if (first != '[' && first != '{')
        return read_word(parser);
    if (parser->depth == DEPTH_MAX) {
        doubt_text(parser, "lists are nested too deeply to be checked");
        return false;
    }
    parser->at++;
    parser->depth++;
    bool is_read = first == '[' ? read_array(parser) : read_inline_table(parser, table);
    parser->depth--;
    return is_read;
}

/* --- lines --- */

/* Judges a header for a key that is already defined. go-toml 1 finds a repeated header only if it
 * is spelled the same. */
static enum toml_verdict judge_repeated_header(const struct parser *parser, const json_t *key,
                                               enum key_kind kind, const char *start)
{
    const enum key_kind earlier = get_kind(key);
    if (earlier == KEY_NEW || (earlier == KEY_ABOVE && kind == KEY_TABLE) ||
        (earlier == KEY_TABLES && kind == KEY_TABLES))
        return TOML_VALID;
    if (earlier == KEY_TABLE && kind == KEY_TABLE)
        return strncmp(parser->text + in_number(key, "offset"), start,
                       (size_t)(parser->at - start)) == 0
                   ? TOML_BROKEN
                   : TOML_DOUBTFUL;
    return earlier == KEY_INLINE || earlier == KEY_DOTTED ? TOML_DOUBTFUL : TOML_BROKEN;
}

/* Reads [NAME] or [[NAME]], and sets the table that gets the following keys. */
static bool read_header(struct parser *parser, int64_t *table)
{
    const char *start = parser->at++;
    const enum key_kind kind = take_text(parser, "[") ? KEY_TABLES : KEY_TABLE;
    json_t *key = read_key(parser, 0, KEY_ABOVE, start);
    if (!key)
        return false;
    if (!take_text(parser, kind == KEY_TABLES ? "]]" : "]"))
        return refuse_character(parser, "the name of a table lacks its ]");
    if (!note_repetition(parser, judge_repeated_header(parser, key, kind, start), key, start))
        return false;
    define_key(parser, key, kind, start);
    if (kind == KEY_TABLES)
        json_set(key, "table", json_integer(++parser->table_count));
    *table = in_number(key, "table");
    return true;
}

static void read_lines(struct parser *parser)
{
    int64_t table = 0;
    if (take_text(parser, "\xEF\xBB\xBF"))
        doubt_text(parser, "it begins with a byte order mark; save it as UTF-8 without BOM");
    for ((void)skip_empty_lines(parser); *parser->at;) {
        bool is_header = *parser->at == '[';
        if (!(is_header ? read_header(parser, &table) : read_pair(parser, table)))
            return;
        if (skip_empty_lines(parser) || !*parser->at)
            continue;
        if (!is_header) {
            (void)refuse_character(parser, "the value is followed by more text");
            return;
        }
        doubt_text(parser, "the name of a table is followed by more text");
    }
}

enum toml_verdict toml_judge_syntax(const char *text, size_t size, struct fault *why)
{
    struct parser parser = {.text = text, .at = text, .why = why};
    if (text_starts_with(text, "\xFF\xFE") || text_starts_with(text, "\xFE\xFF")) {
        (void)refuse_text(&parser, "it is UTF-16; save it as UTF-8");
        return parser.verdict;
    }
    if (strlen(text) < size) {
        parser.at += strlen(text);
        doubt_text(&parser, "it has a zero byte");
        return parser.verdict;
    }
    int failed = regcomp(&parser.valid_word, valid_words, REG_EXTENDED | REG_NOSUB) |
                 regcomp(&parser.doubtful_word, doubtful_words, REG_EXTENDED | REG_NOSUB);
    parser.keys = json_object();
    assert(!failed && parser.keys);
    judge_characters(&parser);
    read_lines(&parser);
    json_decref(parser.keys);
    regfree(&parser.valid_word);
    regfree(&parser.doubtful_word);
    return parser.verdict;
}
