/* Parses command-line options, and prints their lines of the help text. */
#include "proto/base/option.h"

#include <assert.h>
#include <string.h>

#include "proto/base/value.h"

#define HELP_COLUMN 30
#define HELP_COLUMNS 80

/* Writes the error for an unknown option, with the most similar name. Returns OPTION_WRONG. */
static int refuse_unknown_option(const struct option_reader *reader, const char *word,
                                 char error[INPUT_ERROR_MAX])
{
    char shown[INPUT_QUOTE_MAX];
    input_quote(word, shown);
    shown[strcspn(shown, "=")] = '\0'; /* the value may be a secret */
    struct input_nearest nearest = {shown + strspn(shown, "-"), NULL, 0};
    for (uint32_t i = 0; i < reader->count; i++)
        input_nearest_offer(&nearest, reader->list[i].name);
    input_fail(error, "unknown option '%s'%s%s%s; see stagger %s --help", shown,
               nearest.best ? "; did you mean '--" : "", nearest.best ? nearest.best : "",
               nearest.best ? "'?" : "", reader->command);
    return OPTION_WRONG;
}

/* Returns the index of the option that the argument names in full, or OPTION_WRONG. */
static int find_option(const struct option_reader *reader, const char *word)
{
    const char *name = strcmp(word, "-h") == 0 ? "--help" : word;
    size_t length = strcspn(name, "=");
    if (strncmp(name, "--", 2) != 0)
        return OPTION_WRONG;
    for (uint32_t i = 0; i < reader->count; i++)
        if (strlen(reader->list[i].name) == length - 2 &&
            strncmp(name + 2, reader->list[i].name, length - 2) == 0)
            return (int)i;
    return OPTION_WRONG;
}

static bool parse_bool(const char *text, bool *yes)
{
    uint64_t number[2];
    bool good = text && value_read(&(struct value_rule){.kind = VALUE_BOOL}, text, number);
    *yes = good && number[0];
    return good;
}

/* Returns whether the argument turns a flag off as Go programs do: "--json=false". */
static bool is_flag_set_to_false(const struct option_row *row, const char *word)
{
    const char *equals = strchr(word, '=');
    bool yes;
    return !row->argument && equals && parse_bool(equals + 1, &yes) && !yes;
}

/* Reads the current option's value, from after the '=' or from the next argument. Returns false
 * with an error if the value is missing or not allowed. */
static bool read_option_value(struct option_reader *reader, const struct option_row *row,
                              const char **value, char error[INPUT_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    const char *equals = strchr(reader->argv[reader->at], '=');
    const char *next = reader->at + 1 < reader->argc ? reader->argv[reader->at + 1] : NULL;
    *value = equals ? equals + 1 : next;
    bool yes;
    if (!row->argument) {
        *value = NULL;
        return !equals || parse_bool(equals + 1, &yes) ||
               input_fail(error, "--%s takes no value", row->name);
    }
    if (!equals && strcmp(row->argument, OPTION_BOOL) == 0 && !parse_bool(next, &yes)) {
        *value = "yes";
        return true;
    }
    if (!*value) {
        reader->lacks = (uint32_t)(row - reader->list) + 1;
        return input_fail(error, "--%s: its value is missing; give --%s %s", row->name, row->name,
                          row->argument);
    }
    if (!equals && strncmp(next, "--", 2) == 0)
        return input_fail(
            error,
            "--%s: its value is missing, '%s' follows it; write a value that begins with two "
            "dashes as --%s=VALUE",
            row->name, input_quote(next, quoted), row->name);
    reader->at += !equals;
    return true;
}

/* Returns whether the current argument is the --all of `--help --all` or `--all --help`. */
static bool is_all_of_help(const struct option_reader *reader)
{
    if (strcmp(reader->argv[reader->at], "--all") != 0)
        return false;
    int help = find_option(reader, "--help");
    return help >= 0 && (reader->given[help] || (reader->at + 1 < reader->argc &&
                                                 option_is_help(reader->argv[reader->at + 1])));
}

int option_next(struct option_reader *reader, const char **value, char error[INPUT_ERROR_MAX])
{
    assert(reader->count <= OPTION_LIST_MAX);
    if (++reader->at >= reader->argc)
        return OPTION_END;
    const char *word = reader->argv[reader->at];
    if (!reader->words_only && strcmp(word, "--") == 0) {
        reader->words_only = true;
        return option_next(reader, value, error);
    }
    *value = word;
    if (reader->words_only || *word != '-' || !word[1])
        return OPTION_WORD;
    int found = find_option(reader, word);
    if (found < 0 && is_all_of_help(reader))
        return option_next(reader, value, error);
    if (found < 0)
        return refuse_unknown_option(reader, word, error);
    const struct option_row *row = &reader->list[found];
    if (reader->given[found] && !row->many) {
        input_fail(error, "--%s was passed twice; keep one of them", row->name);
        return OPTION_WRONG;
    }
    reader->given[found] = true;
    if (is_flag_set_to_false(row, word))
        return option_next(reader, value, error);
    return read_option_value(reader, row, value, error) ? found : OPTION_WRONG;
}

void option_help(FILE *out, const char *name, const char *argument, const char *help)
{
    static const char blanks[] = " \n";
    int at = fprintf(out, "  --%s%s%s", name, argument ? " " : "", argument ? argument : "");
    if (at >= HELP_COLUMN)
        at = fprintf(out, "\n") - 1;
    at += fprintf(out, "%*s", HELP_COLUMN - at - 1, "");
    while (*help) {
        int length = (int)strcspn(help, blanks);
        if (at + 1 + length > HELP_COLUMNS)
            at = fprintf(out, "\n%*s", HELP_COLUMN - 1, "") - 1;
        at += fprintf(out, " %.*s", length, help);
        help += length + (help[length] != '\0');
    }
    fputc('\n', out);
}

bool option_is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

bool option_wants_full_help(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--all") == 0)
            return true;
    return false;
}

bool option_is_used_in(const char *text, const char *name)
{
    size_t length = strlen(name);
    for (const char *at = strstr(text, "--"); at; at = strstr(at + 2, "--"))
        if (strcspn(at + 2, " \n") == length && strncmp(at + 2, name, length) == 0)
            return true;
    return false;
}

void option_print_full_help_hint(FILE *out, const char *command)
{
    fprintf(out, "\n`stagger %s --help --all` lists the other options too.\n", command);
}
