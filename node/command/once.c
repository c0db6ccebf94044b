/* Takes repetitions out of the agent's sentences, and gives each clause a line (once.h). */
#include "node/command/once.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "node/command/commands.h"
#include "node/notify/brief.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/word.h"

#define WORDS_MIN 3         /* fewer only introduce what follows, as "its last line" does */
#define JOINT 2             /* bytes of ": ", "; " and ". " */
#define DETAILS "Details: " /* after which brief_move_command_up() has put the cause */
#define LAST_LINE "last line: "
#define CUT "..." /* with which text_mark_cut() ends a text */

struct span {
    const char *text;
    size_t length;
};

static void append_span(char *text, size_t size, struct span more)
{
    size_t used = strlen(text);
    text_fit(text + used, size - used, "%.*s", (int)more.length, more.text);
}

static void append_text(char *text, size_t size, const char *more)
{
    append_span(text, size, (struct span){more, strlen(more)});
}

/* Returns whether the text begins with one of the openings, whose list ends with NULL. */
static bool has_opening(const char *text, const char *const *openings)
{
    while (*openings && !word_has_prefix(text, *openings))
        openings++;
    return *openings != NULL;
}

/* Returns whether the double quote at `at` begins a quotation inside another, as in err="...". */
static bool is_inner_opening(const char *at)
{
    return strchr(" =(", at[-1]) && !strchr(" ;,)", at[1]);
}

/* Returns the last character of the quotation or bracket that begins at `open`, or NULL. A line of
 * the node that was cut lacks its closing marks. It ends with the cut, and not with the marks of a
 * later quotation. */
static const char *find_closing(const char *open)
{
    if (*open == '`')
        return strchr(open + 1, '`');
    int depth = 1;
    for (const char *at = open + 1; *at; at++) {
        if (*open == '(')
            depth += (*at == '(') - (*at == ')');
        else if (*at == '"' && at[-1] != '\\')
            depth += is_inner_opening(at) ? 1 : -1;
        if (depth == 0)
            return at;
    }
    const char *cut = strstr(open, CUT);
    return cut ? cut + strlen(CUT) - (cut[strlen(CUT)] != '"') : NULL;
}

/* Returns the text up to the first of these marks that ends a word outside of quotes and
 * brackets. */
static struct span take_until(const char *text, const char *marks)
{
    size_t length = 0;
    for (; text[length]; length++) {
        char c = text[length];
        const char *closing = strchr("`\"(", c) ? find_closing(text + length) : NULL;
        if (closing)
            length = (size_t)(closing - text);
        else if (strchr(marks, c) && text[length + 1] == ' ')
            break;
    }
    return (struct span){text, length};
}

/* Returns the text after the span and its joint. */
static const char *skip_span(struct span span)
{
    return span.text + span.length + (span.text[span.length] ? JOINT : 0);
}

/* --- what has been said --- */

/* Returns the length of the time with which a quoted line of the node begins at `at`, or 0. */
static size_t measure_time_stamp(struct span span, const char *at)
{
    size_t length = strcspn(at, " "), before = strcspn(at, ":");
    bool is_line = (size_t)(at - span.text) >= strlen(LAST_LINE) &&
                   word_has_prefix(at - strlen(LAST_LINE), LAST_LINE);
    return is_line && before < length && isdigit((unsigned char)at[before + 1]) ? length : 0;
}

/* Writes the span's words in lower case and between blanks, without punctuation and articles, so
 * that "its node" equals "the node". Returns their number. The words of a command are joined by
 * underscores, and so are those that follow a negation or a condition: a piece of them means
 * something else. */
static int list_words(struct span span, char words[ONCE_LINE_MAX])
{
    static const char *const articles[] = {"the ", "its ", "this ", "a ", NULL};
    static const char *const qualifiers[] = {"cannot ", "if ",     "never ", "no ",      "not ",
                                             "once ",   "unless ", "until ", "whether ", NULL};
    const char *end = span.text + span.length;
    bool is_qualified = false, is_command = false, is_joined = false;
    int count = 0;
    *words = '\0';
    for (const char *at = span.text; at < end;) {
        at += measure_time_stamp(span, at);
        size_t length = at < end ? strcspn(at, " :;,()`") : 0;
        bool is_word = length > 0 && (length > 1 || *at != '.') && !has_opening(at, articles);
        length = at + length > end && length > 0 ? (size_t)(end - at) : length;
        if (is_word) {
            append_text(words, ONCE_LINE_MAX, is_joined ? "_" : " ");
            append_span(words, ONCE_LINE_MAX, (struct span){at, length - (at[length - 1] == '.')});
            is_qualified = at[length - 1] != '.' && (is_qualified || has_opening(at, qualifiers));
            is_joined = is_qualified || is_command;
            count++;
        } else if (length == 0 && *at != ' ') {
            is_command ^= *at == '`';
            is_joined &= is_command && *at != '`';
            is_qualified = false;
        }
        at += length + (length == 0);
    }
    append_text(words, ONCE_LINE_MAX, " ");
    for (char *c = words; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return count;
}

static void remember_words(struct once *once, struct span span)
{
    char words[ONCE_LINE_MAX];
    list_words(span, words);
    append_text(once->words, sizeof once->words, words);
    append_text(once->words, sizeof once->words, "\n");
}

static bool is_said(const struct once *once, struct span span)
{
    char words[ONCE_LINE_MAX];
    return list_words(span, words) >= WORDS_MIN && strstr(once->words, words);
}

void once_count_as_said(struct once *once, const char *text)
{
    remember_words(once, (struct span){text, strlen(text)});
}

bool once_has_words(const struct once *once, const char *text, size_t length)
{
    return is_said(once, (struct span){text, length});
}

bool once_has_cause(const struct once *once, const char *text)
{
    return is_said(once, take_until(text, ":;"));
}

bool once_has_command(const struct once *once, const char *command)
{
    char quoted[ONCE_LINE_MAX];
    return strstr(once->commands, text_fit(quoted, sizeof quoted, "`%s`", command)) != NULL;
}

static void remember_command(struct once *once, const char *command)
{
    char quoted[ONCE_LINE_MAX];
    if (!once_has_command(once, command))
        append_text(once->commands, sizeof once->commands,
                    text_fit(quoted, sizeof quoted, "`%s`\n", command));
}

/* Returns whether the clause tells the reader what to do, or under which condition. */
static bool is_advice(struct span clause)
{
    static const char *const openings[] = {
        "add ",     "agree ",   "ask ",       "bring ",   "call ", "check ",  "compare ",
        "contact ", "correct ", "do not ",    "fix ",     "free ", "give ",   "help ",
        "if ",      "keep ",    "let ",       "list ",    "load ", "make ",   "never ",
        "once ",    "only if ", "otherwise ", "provide ", "put ",  "remove ", "repeat ",
        "restart ", "restore ", "run ",       "send ",    "set ",  "start ",  "stop ",
        "to sign ", "unless ",  "wait ",      "when ",    "you ",  "wait, ",  NULL};
    return has_opening(clause.text, openings) || memchr(clause.text, '`', clause.length);
}

/* Returns whether the node's own words begin in this part. */
static bool is_quotation(struct span part)
{
    char text[ONCE_LINE_MAX];
    text_fit(text, sizeof text, "%.*s", (int)part.length, part.text);
    return brief_find_quotation_end(text) != text;
}

/* Returns the next part of a clause: up to a colon, but with enough words to say something. */
static struct span take_part(const char *text, const char *end)
{
    char words[ONCE_LINE_MAX];
    struct span part = take_until(text, ":;.");
    while (part.text + part.length < end && list_words(part, words) < WORDS_MIN) {
        struct span next = take_until(skip_span(part), ":;.");
        part.length = (size_t)(next.text + next.length - part.text);
    }
    return part;
}

/* Returns whether each part from `at` to `end` has been said, however short the last one is. */
static bool is_rest_said(const struct once *once, const char *at, const char *end)
{
    char words[ONCE_LINE_MAX];
    for (struct span part; at < end; at = skip_span(part)) {
        part = take_part(at, end);
        list_words(part, words);
        if (!strstr(once->words, words))
            return false;
    }
    return true;
}

bool once_has_clauses(const struct once *once, const char *text)
{
    return once_has_cause(once, text) && is_rest_said(once, text, text + strlen(text));
}

/* Returns whether a neighbour that is printed needs the clause: one before it that it restricts, or
 * one after it that refers to it. */
static bool is_needed(const struct once *once, struct span clause)
{
    static const char *const restrictions[] = {"but ",  "do not ", "never ",
                                               "only ", "unless ", NULL};
    static const char *const sequels[] = {"if not",     "if so", "if that ", "if they ",
                                          "otherwise ", "then ", NULL};
    if (once->has_kept_clause && has_opening(clause.text, restrictions))
        return true;
    while (has_opening(skip_span(clause), sequels)) {
        clause = take_until(skip_span(clause), ";.");
        if (!is_rest_said(once, clause.text, clause.text + clause.length))
            return true;
    }
    return false;
}

/* Writes the parts of the clause that are new. Its advice and the node's words stay whole, or are
 * left out whole. `is_first` means that the clause begins its text. */
static void write_news(struct once *once, struct span clause, bool is_first,
                       char news[ONCE_LINE_MAX])
{
    const char *end = clause.text + clause.length;
    once->has_kept_clause &= !is_first;
    bool keeps_all = is_needed(once, clause);
    *news = '\0';
    for (const char *at = clause.text; at < end;) {
        struct span part = take_part(at, end);
        bool is_whole = is_advice(part) || is_quotation(part);
        bool is_subject = once->tells_events && is_first && at == clause.text;
        /* A short end belongs to what introduces it, as in "missing: anna". */
        bool is_end = part.text + part.length >= end && !*news &&
                      (at > clause.text || memchr(part.text, ':', part.length));
        bool is_new = is_whole || is_end ? !is_rest_said(once, at, end) : !is_said(once, part);
        if (is_whole)
            part.length = (size_t)(end - at);
        if (is_new || is_subject || keeps_all) {
            append_text(news, ONCE_LINE_MAX, *news ? ": " : "");
            append_span(news, ONCE_LINE_MAX, part);
        }
        at = skip_span(part);
    }
    once->has_kept_clause = *news != '\0';
}

/* --- commands --- */

/* Returns the first word of a command, or the one or two words after "stagger". */
static struct span name_command(const char *command)
{
    const char *name = command + (word_has_prefix(command, "stagger ") ? strlen("stagger ") : 0);
    size_t length = strcspn(name, " `");
    if (name != command && name[length] == ' ' && islower((unsigned char)name[length + 1]))
        length += 1 + strcspn(name + length + 1, " `");
    return (struct span){name, length};
}

/* Appends words that point to a command which stands above, such as `the "reboot" command above`,
 * or `the second "reboot" command above` if several have that name. Returns false if no such words
 * identify the command. */
static bool append_reference(const struct once *once, char line[ONCE_LINE_MAX], const char *command)
{
    static const char *const ordinals[] = {"first ", "second ", "third "};
    const struct span name = name_command(command);
    size_t count = 0, index = SIZE_MAX;
    for (const char *at = once->commands; *at && strchr(at, '\n'); at = strchr(at, '\n') + 1) {
        const struct span other = name_command(at + 1);
        if (text_starts_with(at + 1, command) && at[1 + strlen(command)] == '`')
            index = count;
        count += other.length == name.length && memcmp(other.text, name.text, name.length) == 0;
    }
    if (!strchr(command, ' ') || index >= sizeof ordinals / sizeof *ordinals)
        return false;
    size_t used = strlen(line);
    text_fit(line + used, ONCE_LINE_MAX - used, "the %s\"%.*s\" command above",
             count > 1 ? ordinals[index] : "", (int)name.length, name.text);
    return true;
}

/* Appends words that point to the line "to type". A command in brackets, or after a colon at the
 * end, needs none. Returns the rest of the text. */
static const char *point_to_remedy(char line[ONCE_LINE_MAX], const char *rest)
{
    size_t used = strlen(line);
    const char *before = line + (used > JOINT ? used - JOINT : used);
    bool is_in_brackets = strcmp(before, " (") == 0 && *rest == ')';
    if (is_in_brackets || (strcmp(before, ": ") == 0 && !*rest))
        line[used - JOINT] = '\0';
    else
        append_text(line, ONCE_LINE_MAX, "the command below");
    return rest + is_in_brackets;
}

/* Copies the text with each command that stands elsewhere replaced by words that point there. */
static void replace_commands(struct once *once, const char *text, char line[ONCE_LINE_MAX])
{
    char command[ONCE_LINE_MAX];
    const char *open, *close;
    *line = '\0';
    while ((open = strchr(text, '`')) && (close = strchr(open + 1, '`'))) {
        append_span(line, ONCE_LINE_MAX, (struct span){text, (size_t)(open - text)});
        text_fit(command, sizeof command, "%.*s", (int)(close - open - 1), open + 1);
        text = close + 1;
        if (once->remedy && strcmp(command, once->remedy) == 0) {
            text = point_to_remedy(line, text);
        } else if (!append_reference(once, line, command)) {
            append_span(line, ONCE_LINE_MAX, (struct span){open, (size_t)(text - open)});
            remember_command(once, command);
        }
    }
    append_text(line, ONCE_LINE_MAX, text);
}

/* --- lines --- */

void once_print_fact(struct once *once, const char *label, const char *format, ...)
{
    char text[ONCE_LINE_MAX], line[ONCE_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    remember_words(once, (struct span){text, strlen(text)});
    replace_commands(once, text, line);
    if (label)
        print_line(once->out, "%-10s %s", label, line);
    else
        print_line(once->out, "%s", line);
}

void once_print_quote(const struct once *once, const char *label, const char *text)
{
    print_line(once->out, "%-10s %s", label, text);
}

/* Returns whether the text is more than a command that has a line elsewhere. */
static bool has_content(const struct once *once, const char *text)
{
    char command[ONCE_LINE_MAX];
    if (*text != '`' || strchr(text + 1, '`') != text + strlen(text) - 1)
        return *text != '\0';
    text_fit(command, sizeof command, "%.*s", (int)strlen(text) - 2, text + 1);
    return !once_has_command(once, command) &&
           !(once->remedy && strcmp(command, once->remedy) == 0);
}

bool once_print_news(struct once *once, const char *label, const char *text)
{
    char line[ONCE_LINE_MAX] = "", news[ONCE_LINE_MAX];
    const char *first = text;
    for (struct span clause; *text; text = skip_span(clause)) {
        clause = take_until(text, ";.");
        write_news(once, clause, text == first, news);
        if (*line && *news)
            append_span(line, sizeof line, (struct span){text - JOINT, JOINT});
        append_text(line, sizeof line, news);
    }
    if (!has_content(once, line))
        return false;
    once_print_fact(once, label, "%s", line);
    return true;
}

/* Returns whether the text begins with a word that has a capital only at a sentence's beginning. */
static bool begins_with_common_word(const char *text)
{
    static const char *const words[] = {"a ",   "an ",   "it ",   "its ",  "no ",    "other ",
                                        "the ", "then ", "that ", "this ", "until ", NULL};
    return has_opening(text, words) || is_advice((struct span){text, 0});
}

/* Prints what is new in the clause. If there is any, later lines need no label. It begins in lower
 * case like the other lines, unless it `is_quoted` from the node. */
static void print_clause(struct once *once, const char **label, struct span clause, bool is_first,
                         bool is_quoted)
{
    char news[ONCE_LINE_MAX];
    if (word_has_prefix(clause.text, DETAILS))
        clause = (struct span){clause.text + strlen(DETAILS), clause.length - strlen(DETAILS)};
    write_news(once, clause, is_first, news);
    if (!has_content(once, news))
        return;
    if (!is_quoted && begins_with_common_word(news) && !isupper((unsigned char)news[1]))
        *news = (char)tolower((unsigned char)*news);
    once_print_fact(once, *label, "%s", news);
    *label = "";
}

void once_print_clauses(struct once *once, const char *label, const char *text)
{
    const char *first = text, *quoted_end = brief_find_quotation_end(text);
    for (struct span clause; *text; text = skip_span(clause)) {
        clause = take_until(text, ";.");
        print_clause(once, &label, clause, text == first, text < quoted_end);
    }
}

void once_print_named_cause(struct once *once, const char *label, const char *name,
                            const char *cause)
{
    char text[ONCE_LINE_MAX];
    text_fit(text, sizeof text, "%s: %.*s", name, (int)take_until(cause, ":;").length, cause);
    /* As a clause of its own, a new name does not make a known cause look new. */
    bool is_only_name_new =
        once_has_cause(once, cause) && !once_has_words(once, text, strlen(text));
    text_fit(text, sizeof text, "%s%s %s", name, is_only_name_new ? ", as said above;" : ":",
             cause);
    once_print_clauses(once, label, text);
}

/* --- a problem --- */

static void print_remedy(struct once *once)
{
    if (!once->remedy)
        return;
    print_line(once->out, "%-10s %s", "to type", once->remedy);
    remember_command(once, once->remedy);
    once->remedy = NULL;
}

/* Prints the advice in its order, with the line "to type" next to the clause that names it. */
static void print_advice(struct once *once, const char *text)
{
    char quoted[ONCE_LINE_MAX];
    const char *label = "to do";
    text_fit(quoted, sizeof quoted, "`%s`", once->remedy ? once->remedy : "");
    for (struct span clause; *text; text = skip_span(clause)) {
        clause = take_until(text, ";.");
        const char *remedy = once->remedy ? strstr(text, quoted) : NULL;
        int left = (int)clause.length - (int)strlen(quoted);
        bool is_subject =
            remedy == text && (left == 0 || (text[strlen(quoted)] == ' ' &&
                                             !word_has_prefix(text + strlen(quoted), " or ")));
        if (!is_subject)
            print_clause(once, &label, clause, false, false);
        if (!remedy || remedy >= text + clause.length)
            continue;
        print_remedy(once);
        remember_words(once, clause);
        if (is_subject && left > 0)
            once_print_fact(once, "", "that%.*s", left, text + strlen(quoted));
        once->has_kept_clause = true;
        label = "also";
    }
    print_remedy(once);
}

/* Returns where the advice begins: at the first clause that gives some, and is not quoted from the
 * node. A cause before a colon, as in "the signer is away: start it", is no part of it. */
static const char *find_advice(const char *text)
{
    const char *quoted_end = brief_find_quotation_end(text), *at = text;
    for (struct span part; *at; at = skip_span(part)) {
        part = take_until(at, ":;.");
        bool is_bare_command =
            *at == '`' && at[part.length - 1] == '`' && at > text && at[-2] == ':';
        if (at < quoted_end || *at == '"' || !is_advice(part))
            continue;
        if (!is_bare_command)
            return at;
        const char *clause = text; /* the words before the colon say what the command is for */
        for (const char *next; (next = skip_span(take_until(clause, ";."))) <= at; clause = next)
            continue;
        return clause < quoted_end ? at : clause;
    }
    return at;
}

void once_print_problem(struct once *once, const char *text)
{
    char front[ONCE_LINE_MAX], cause[ONCE_LINE_MAX] = "";
    const char *details = word_has_prefix(text, DETAILS) ? text : strstr(text, ". " DETAILS);
    text_fit(front, sizeof front, "%.*s", details ? (int)(details - text) : (int)strlen(text),
             text);
    if (details)
        append_text(cause, sizeof cause, strstr(details, DETAILS) + strlen(DETAILS));
    const char *advice = find_advice(front);
    if (advice > front) {
        append_text(cause, sizeof cause, *cause ? "; " : "");
        append_span(cause, sizeof cause,
                    (struct span){front, (size_t)(advice - front) - (*advice ? JOINT : 0)});
    }
    once_print_clauses(once, "why", cause);
    print_advice(once, advice);
}
