/* The effective settings on paper, and a command line from its text. */
#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "node/settings/print.h"
#include "node/settings/internal.h"

#define VALUE_COLUMN 34
#define SAVE_COLUMN 44
#define SAVE_COLUMNS 110
#define URL_SHOWN_MAX 512
#define NAME_WITH_DIGITS_MAX 12

/* `whole`: with what nobody else should read. */
static int list_write(const struct setting_row *row, const struct setting_value *value, bool whole,
                      FILE *out)
{
    char shown[URL_SHOWN_MAX];
    int used = value->item_count == 0 ? fprintf(out, SETTINGS_NONE) : 0;
    for (uint32_t i = 0; i < value->item_count; i++) {
        const char *item = value->items[i];
        bool masked = row->kind == SETTING_IS_URLS && !whole;
        if (masked)
            setting_url_shown(item, shown, sizeof shown);
        used += fprintf(out, "%s%s", i ? ",\n    " : "", masked ? shown : item);
    }
    return used;
}

const char *settings_hide_arguments(const char *command, char shown[SETTINGS_COMMAND_SHOWN_MAX])
{
    const char *program = command + strspn(command, " \t");
    bool quoted = *program == '"' || *program == '\'';
    size_t length =
        quoted ? 1 + strcspn(program + 1, (char[]){*program, '\0'}) : strcspn(program, " \t");
    length += quoted && program[length];
    snprintf(shown, SETTINGS_COMMAND_SHOWN_MAX, "%.*s%s", (int)length, program,
             program[length] ? " ..." : "");
    return shown;
}

/* Returns whether the word has a run of letters and digits that is too long for a name. */
static bool has_random_run(const char *word)
{
    size_t length = 0;
    bool has_digit = false;
    for (; *word; word++) {
        length = isalnum((unsigned char)*word) ? length + 1 : 0;
        has_digit = length > 0 && (has_digit || isdigit((unsigned char)*word));
        if (length >= (has_digit ? NAME_WITH_DIGITS_MAX : 2 * NAME_WITH_DIGITS_MAX))
            return true;
    }
    return false;
}

bool settings_is_command_plain(const char *command)
{
    static const char *const hints[] = {"://",    "token",  "secret", "pass", "key",
                                        "bearer", "cookie", "auth",   "cred", NULL};
    char **words = settings_words(command, NULL);
    bool is_plain = words && words[0] && !strstr(words[0], "sshpass");
    for (size_t i = 1; is_plain && words[i]; i++) {
        bool is_path = *words[i] == '/';
        bool is_login = *words[i - 1] == '-' && strchr(words[i], ':'); /* as in -u NAME:PASSWORD */
        is_plain = is_path || (!is_login && !has_random_run(words[i]));
        for (size_t j = 0; is_plain && !is_path && hints[j]; j++)
            is_plain = !strcasestr(words[i], hints[j]);
    }
    free(words);
    return is_plain;
}

/* Of a URL who is asked, of a token nothing. */
static int secret_write(const char *text, FILE *out)
{
    const char *host = strstr(text, "://");
    char shown[URL_SHOWN_MAX];
    if (settings_secret_is_path(text))
        return fprintf(out, "%s", text);
    if (!host)
        return fprintf(out, "***");
    setting_url_shown(text, shown, sizeof shown);
    host = strstr(shown, "://") + 3;
    return fprintf(out, "%.*s/***", (int)(host - shown + (ptrdiff_t)strcspn(host, "/?#")), shown);
}

/* The marks without which the text would be read as another one: "" for none. */
static const char *quote_needed(const char *text)
{
    bool blanks = *text == ' ' || (*text && text[strlen(text) - 1] == ' ');
    if (!blanks && !strchr("\"'", *text) && !strstr(text, " ;") && !strstr(text, " #"))
        return "";
    return strchr(text, '"') ? "'" : "\"";
}

/* "key = value", and how many bytes that are. */
static int pair_write(const struct setting_row *row, const struct setting_value *value, bool whole,
                      FILE *out)
{
    char shown[URL_SHOWN_MAX];
    int used = fprintf(out, "%s = ", row->key);
    if (row->kind == SETTING_IS_URL && !whole) {
        setting_url_shown(value->text, shown, sizeof shown);
        used += fprintf(out, "%s", shown);
    } else if (setting_is_list(row)) {
        used += list_write(row, value, whole, out);
    } else if (row->kind == SETTING_IS_SECRET && !whole) {
        used += secret_write(value->text, out);
    } else if (row->kind == SETTING_IS_COMMAND) {
        char program[SETTINGS_COMMAND_SHOWN_MAX];
        used +=
            fprintf(out, "%s", whole ? value->text : settings_hide_arguments(value->text, program));
    } else {
        const char *quote = quote_needed(value->text);
        used += fprintf(out, "%s%s%s", quote, value->text, quote);
    }
    return used;
}

/* The source gets a line of its own if the output could not be read as a file otherwise. */
static void value_write(const struct setting_row *row, const struct setting_value *value, FILE *out)
{
    int used = pair_write(row, value, false, out);
    int pad = used < VALUE_COLUMN ? VALUE_COLUMN - used : 0;
    bool fits = (size_t)(used + pad) + strlen(value->where) + 3 <= SETTINGS_LINE_MAX;
    fprintf(out, "%*s%c; %.*s\n", pad, "", fits ? ' ' : '\n', SETTINGS_LINE_MAX - 2, value->where);
}

void settings_print(const struct settings *settings, FILE *out)
{
    settings_print_for_driver(settings, false, out);
}

void settings_print_for_driver(const struct settings *settings, bool switches_at_height, FILE *out)
{
    const char *section = "";
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        if (strcmp(row->section, section) != 0)
            fprintf(out, "%s[%s]\n", *section ? "\n" : "", row->section);
        section = row->section;
        if (i == SETTING_UPGRADE_AT_HEIGHT && switches_at_height &&
            settings_is_default(settings, i))
            fprintf(out, "%-*s ; default with this driver\n", VALUE_COLUMN, "at_height = yes");
        else if (settings->values[i].given)
            value_write(row, &settings->values[i], out);
        else
            fprintf(out, "; %s: not set\n", row->key);
    }
}

/* The first part of what the help says, where the line has room for it. */
static void save_write(const struct setting_row *row, const struct setting_value *value, bool whole,
                       FILE *out)
{
    int used = pair_write(row, value, whole, out), length = (int)strcspn(row->help, ";");
    int column = used < SAVE_COLUMN ? SAVE_COLUMN : used + 1;
    if (column + length > SAVE_COLUMNS)
        fputc('\n', out);
    else
        fprintf(out, "%*s; %.*s\n", column - used, "", length, row->help);
}

static void save_all(const struct settings *settings, bool whole, bool shows_args, FILE *out)
{
    const char *section = "";
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        if (settings_is_default(settings, i))
            continue;
        if (strcmp(row->section, section) != 0)
            fprintf(out, "\n[%s]\n", row->section);
        section = row->section;
        save_write(row, &settings->values[i], i == SETTING_PROCESS_ARGS ? shows_args : whole, out);
    }
}

/* Every user of the host can see the node's arguments. */
void settings_save(const struct settings *settings, bool whole, FILE *out)
{
    save_all(settings, whole, true, out);
}

void settings_preview(const struct settings *settings, FILE *out)
{
    save_all(settings, false, false, out);
}

const char *settings_get_spelling(const struct settings *settings, enum setting setting)
{
    return settings->values[setting].text;
}

void settings_show(const struct settings *settings, enum setting setting, FILE *out)
{
    const struct setting_row *row = setting_row(setting);
    fprintf(out, "%s.", row->section);
    if (settings_given(settings, setting))
        (void)pair_write(row, &settings->values[setting], false, out);
    else
        fprintf(out, "%s: not set", row->key);
}

/* Copies one word to `out` without its quotes and moves both on; false at a quote that is not closed. */
static bool word_read(const char **text, char **out)
{
    char quote = '\0';
    for (; **text && (quote || (**text != ' ' && **text != '\t')); (*text)++) {
        if (!quote && (**text == '\'' || **text == '"'))
            quote = **text;
        else if (**text == quote)
            quote = '\0';
        else
            *(*out)++ = **text;
    }
    *(*out)++ = '\0';
    return !quote;
}

/* What only a shell would make of the word that the text begins with; NULL: nothing. Words such as <b>, >=2, $5 and #ops
 * mean themselves. */
static const char *shell_part(const char *text)
{
    static const char *const alone[] = {"&&", "||", "|", "&", "<"};
    size_t length = strcspn(text, " \t"), name = strcspn(text, "='\" \t");
    const char *value = text[name] == '=' ? text + name + 1 : text;
    const char *arrow = text + strspn(text, "12&");
    for (size_t i = 0; i < sizeof alone / sizeof alone[0]; i++)
        if (strlen(alone[i]) == length && memcmp(text, alone[i], length) == 0)
            return alone[i];
    if (*arrow == '>' && arrow[1] != '=')
        return ">";
    if (strncmp(value, "~/", 2) == 0)
        return "~/";
    if (*value == '$' &&
        (isalpha((unsigned char)value[1]) || (value[1] && strchr("_{(", value[1]))))
        return "$";
    return *value == '`' ? "`" : NULL;
}

/* Behind it a shell does read the words, on the other host. */
static bool word_is_ssh(const char *word)
{
    const char *slash = strrchr(word, '/');
    return strcmp(slash ? slash + 1 : word, "ssh") == 0;
}

char **settings_words(const char *text, struct fault *fault)
{
    size_t length = strlen(text), limit = length / 2 + 2, count = 0;
    char **words = malloc(limit * sizeof *words + length + 1);
    assert(words);
    char *out = (char *)(words + limit);
    bool remote = false;
    for (text += strspn(text, " \t"); *text; text += strspn(text, " \t")) {
        const char *part = remote ? NULL : shell_part(text);
        assert(count + 1 < limit);
        if (part) {
            free(words);
            fault_set(fault,
                      "this runs without a shell, so %s would be taken literally; write it out, or "
                      "use sh -c '...'",
                      part);
            return NULL;
        }
        words[count++] = out;
        if (!word_read(&text, &out)) {
            free(words);
            fault_set(fault, "a quotation mark is not closed");
            return NULL;
        }
        remote = remote || word_is_ssh(words[count - 1]);
    }
    words[count] = NULL;
    if (count)
        return words;
    free(words);
    fault_set(fault, "no command is given");
    return NULL;
}
