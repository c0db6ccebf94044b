/* Files, fragments and the environment. */
#include <assert.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/shell.h"
#include "node/settings/internal.h"
#include "proto/base/text.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"
#include "node/base/disk.h"

#define PREFIX "STAGGER_"
#define BLANKS " \t"

struct source {
    struct settings *settings;
    const char *name;
    uint32_t line;
    const char *section;           /* as the file has it; "" before the first */
    bool continues;                /* a pair stands before, which an indented line continues */
    enum setting pair;             /* the one that was read last */
    uint32_t taken[SETTING_COUNT]; /* line of each key in this file, 0: none */
    struct fault *fault;
};

__attribute__((format(printf, 2, 3))) static bool source_fail(struct source *source,
                                                              const char *format, ...)
{
    char text[FAULT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return fault_set(source->fault, "%s:%u: %s", text_brief(source->name).text, source->line, text);
}

/* --- texts --- */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* Whether a ';' or '#' behind a blank begins a comment. In a text, path or command it is one of its words when more than a
 * blank follows '#': "--channel #ops". */
static bool comment_begins(const char *c, enum setting_kind kind)
{
    bool words = kind == SETTING_IS_TEXT || kind == SETTING_IS_PATH || kind == SETTING_IS_COMMAND;
    return *c == ';' || (*c == '#' && (!words || !c[1] || is_blank(c[1])));
}

/* Ends the value where its comment begins, but not between quotation marks. These stand anywhere in a command, else
 * around the value. */
static void comment_cut(char *value, enum setting_kind kind)
{
    char quote = '\0', *first = value + strspn(value, BLANKS);
    for (char *c = value; *c; c++) {
        if (quote)
            quote = *c == quote ? '\0' : quote;
        else if ((*c == '"' || *c == '\'') && (c == first || kind == SETTING_IS_COMMAND))
            quote = *c;
        if (!quote && c > value && is_blank(c[-1]) && comment_begins(c, kind)) {
            *c = '\0';
            return;
        }
    }
}

/* --- pairs --- */

static bool section_exists(const char *section)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (strcasecmp(setting_row(i)->section, section) == 0)
            return true;
    return false;
}

static bool refuse_section(struct source *source, const char *section)
{
    char quoted[INPUT_QUOTE_MAX];
    struct input_nearest nearest = {section, NULL, 0};
    if (!*section)
        return source_fail(
            source, "a key comes before the first section; expected [chain] or a different one");
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        input_nearest_offer(&nearest, setting_row(i)->section);
    return source_fail(source, "there is no section [%s]%s", input_quote(section, quoted),
                       input_hint(&nearest).text);
}

/* The nearest key of the section. */
static struct input_hint key_hint(const char *section, const char *key)
{
    struct input_nearest nearest = {key, NULL, 0};
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (strcmp(setting_row(i)->section, section) == 0)
            input_nearest_offer(&nearest, setting_row(i)->key);
    return input_hint(&nearest);
}

static bool refuse_key(struct source *source, const char *section, const char *key)
{
    char quoted[INPUT_QUOTE_MAX];
    struct input_hint hint = key_hint(section, key);
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (strcmp(setting_row(i)->section, section) != 0 && setting_key_is(setting_row(i), key))
            snprintf(hint.text, sizeof hint.text, "; it belongs to [%s]", setting_row(i)->section);
    return source_fail(source, "%s.%s: there is no such key%s", section, input_quote(key, quoted),
                       hint.text);
}

static bool setting_find(const char *section, const char *key, enum setting *found)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        if (strcasecmp(setting_row(i)->section, section) != 0 ||
            !setting_key_is(setting_row(i), key))
            continue;
        *found = i;
        return true;
    }
    return false;
}

static bool pair_set(struct source *source, enum setting setting, const char *value)
{
    char where[SETTINGS_PATH_MAX + 16];
    snprintf(where, sizeof where, "%s:%u", source->name, source->line);
    return setting_take(source->settings, setting, value, SETTING_FROM_FILE, where, source->fault);
}

/* Without the backslash that continues a line in a shell. */
static char *backslash_cut(char *text)
{
    size_t length = strlen(text);
    if (length > 0 && text[length - 1] == '\\' && (length == 1 || is_blank(text[length - 2])))
        text[length - 1] = '\0';
    return text_trim(text);
}

/* An indented line: more of a list, or more words of a command. */
static bool pair_continue(struct source *source, char *more)
{
    const struct setting_row *row = setting_row(source->pair);
    const char *so_far = source->settings->values[source->pair].text;
    bool list = setting_is_list(row);
    if (!list && row->kind != SETTING_IS_COMMAND)
        return source_fail(
            source,
            "the line begins with a blank, so it would continue the previous one; begin it in the "
            "first column");
    comment_cut(more, row->kind);
    more = backslash_cut(text_trim(more));
    size_t length = strlen(so_far), size = length + strlen(more) + 3;
    bool comma = list && so_far[length - 1] != ',' && *more != ',';
    char *whole = malloc(size);
    assert(whole);
    snprintf(whole, size, "%s%s %s", so_far, comma ? "," : "", more);
    bool good = pair_set(source, source->pair, whole);
    free(whole);
    return good;
}

static bool pair_take(struct source *source, const char *key, char *value)
{
    const char *section = source->section;
    enum setting setting;
    if (!section_exists(section))
        return refuse_section(source, section);
    if (!setting_find(section, key, &setting))
        return refuse_key(source, section, key);
    if (source->taken[setting])
        return source_fail(source, "%s.%s: line %u has it already; keep one of them",
                           setting_row(setting)->section, setting_row(setting)->key,
                           source->taken[setting]);
    source->taken[setting] = source->line;
    source->pair = setting;
    enum setting_kind kind = setting_row(setting)->kind;
    const char *whole = text_trim(value); /* "state # 1": a release without such comments made it */
    if (kind != SETTING_IS_PATH || access(whole, F_OK) != 0)
        comment_cut(value, kind);
    value = text_trim(value);
    return pair_set(source, setting, kind == SETTING_IS_COMMAND ? backslash_cut(value) : value);
}

/* --- lines --- */

/* What stands behind the name of a section is a comment or a mistake. */
static bool section_take(struct source *source, char *line)
{
    char *close = strchr(line, ']');
    size_t blanks = close ? strspn(close + 1, BLANKS) : 0;
    if (!close || (close[1] && !(blanks && strchr(";#", close[1 + blanks]))))
        return source_fail(source, "expected [section] and nothing else on the line");
    *close = '\0';
    source->section = text_trim(line + 1);
    source->continues = false;
    return true;
}

/* People indent whole sections: "  grace = 2m" is no more of the command above it. */
static bool is_pair(const struct source *source, const char *line)
{
    char key[40];
    enum setting unused;
    size_t length = strcspn(line, "=:");
    if (!line[length] || length >= sizeof key)
        return false;
    snprintf(key, sizeof key, "%.*s", (int)length, line);
    return setting_find(source->section, text_trim(key), &unused);
}

static bool line_take(struct source *source, char *line)
{
    bool indented = is_blank(*line);
    line = text_trim(line);
    if (!*line || *line == ';' || *line == '#')
        return true;
    if (indented && source->continues && !is_pair(source, line))
        return pair_continue(source, line);
    if (*line == '[')
        return section_take(source, line);
    char *equals = line + strcspn(line, "=:");
    if (!*equals)
        return source_fail(source, "expected [section] or key = value");
    *equals = '\0';
    source->continues = true;
    return pair_take(source, text_trim(line), equals + 1);
}

/* Returns whether the line begins the pair of this setting. `source` follows the sections. */
static bool is_line_of(struct source *source, char *line, enum setting setting)
{
    enum setting found;
    if (*line == '[')
        (void)!section_take(source, line);
    if (!is_pair(source, line))
        return false;
    line[strcspn(line, "=:")] = '\0';
    return setting_find(source->section, text_trim(line), &found) && found == setting;
}

char *settings_replace_value(const char *text, enum setting setting, const char *value)
{
    struct source source = {.name = "", .section = ""};
    char *copy = strdup(text), *result = NULL;
    size_t from = 0, to = 0;
    bool is_inside = false;
    assert(copy);
    for (char *rest = copy; rest;) {
        char *line = strsep(&rest, "\n");
        const size_t begin = (size_t)(line - copy), end = begin + strcspn(line, "\r");
        const bool is_indented = is_blank(*line);
        line[end - begin] = '\0';
        line = text_trim(line);
        if (!*line || *line == ';' || *line == '#')
            continue;
        if (!is_inside || !is_indented || is_pair(&source, line)) {
            is_inside = is_line_of(&source, line, setting);
            from = is_inside ? begin : from;
        }
        to = is_inside ? end : to;
    }
    free(copy);
    if (to == 0 || asprintf(&result, "%.*s%s = %s%s", (int)from, text, setting_row(setting)->key,
                            value, text + to) < 0)
        return NULL;
    return result;
}

static bool line_check(struct source *source, const char *line, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if ((unsigned char)line[i] < ' ' && line[i] != '\t')
            return source_fail(source, "the line has a control character; expected text");
    return length <= SETTINGS_LINE_MAX ||
           source_fail(
               source,
               "the line has %zu bytes; expected at most %d; continue it on an indented line",
               length, SETTINGS_LINE_MAX);
}

/* The lines of a text that ends with a zero byte; they are taken apart in their place. */
static bool lines_read(struct source *source, char *text, size_t size)
{
    for (char *end = text + size; text < end; text++) {
        char *line = text, *newline = memchr(text, '\n', (size_t)(end - text));
        text = newline ? newline : end;
        source->line++;
        if (!line_check(source, line, (size_t)(text - line)))
            return false;
        *text = '\0';
        if (!line_take(source, line))
            return false;
    }
    return true;
}

bool settings_read_text(struct settings *settings, const char *name, const char *text, size_t size,
                        struct fault *fault)
{
    struct source source = {.settings = settings, .name = name, .section = "", .fault = fault};
    char *clean = malloc(TEXT_ROOM(size));
    assert(clean);
    const char *wrong = text_clean(text, size, clean, &size);
    bool good = wrong ? fault_set(fault, "%s: %s", text_brief(name).text, wrong)
                      : lines_read(&source, clean, size);
    free(clean);
    return good;
}

/* --- files --- */

/* Notes who else than root can write a file of the configuration. */
static void note_writer(struct settings *settings, const char *path, struct rights_owner writer)
{
    char word[SHELL_TEXT_MAX];
    struct stat about;
    bool is_shared =
        stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
        ((about.st_mode & S_IWOTH) || ((about.st_mode & S_IWGRP) && about.st_gid != 0));
    if (writer.uid == 0 && is_shared)
        (void)fault_set(
            &settings->unsafe,
            "%.150s can be written by other users, who could have root run their commands: `chmod go-w %.150s`",
            path, shell_quote_word(path, word));
    else if (writer.uid != 0 && settings->writer.uid != 0 && writer.uid != settings->writer.uid)
        (void)fault_set(
            &settings->unsafe,
            "the files of the configuration belong to two users, who could run commands as each other: read them, then `" SETTINGS_PROTECT
            " %.200s`",
            shell_quote_word(settings->file ? settings->file : path, word));
    else if (writer.uid != 0)
        settings->writer = writer;
}

bool settings_find_writer(const struct settings *settings, struct rights_owner *writer,
                          struct fault *fault)
{
    *writer = settings->writer;
    return !*settings->unsafe.text || fault_set(fault, "%s", settings->unsafe.text);
}

/* The file is looked at before and after it is read, since the owner of its folder can exchange it. */
static bool file_read(struct settings *settings, const char *path, struct fault *fault)
{
    RIGHTS_FOR(path);
    note_writer(settings, path, rights_find_controller(path));
    char error[INPUT_ERROR_MAX], *text = NULL;
    size_t size;
    if (!input_file(path, SETTINGS_FILE_MAX, false, &text, &size, error)) {
        settings->denied = !disk_allows(path, R_OK) && errno == EACCES;
        return fault_set(fault, "%s: %.200s", text_brief(path).text, error);
    }
    note_writer(settings, path, rights_find_controller(path));
    bool good = settings_read_text(settings, path, text, size, fault);
    free(text);
    return good;
}

static int is_fragment(const struct dirent *entry)
{
    const char *name = entry->d_name;
    size_t length = strlen(name);
    return name[0] != '.' && length > 5 && strcmp(name + length - 5, ".conf") == 0;
}

static int by_bytes(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool fragments_read(struct settings *settings, const char *folder, struct fault *fault)
{
    char path[SETTINGS_PATH_MAX + NAME_MAX + 2];
    struct dirent **list = NULL;
    RIGHTS_FOR(folder);
    int count = scandir(folder, &list, is_fragment, by_bytes);
    if (count < 0) {
        settings->denied = errno == EACCES;
        return errno == ENOENT || errno == ENOTDIR ||
               fault_set(fault, "%s: %s", text_brief(folder).text, strerror(errno));
    }
    bool good = count <= SETTINGS_FRAGMENTS_MAX ||
                fault_set(fault, "%s: more than %d files; merge some of them",
                          text_brief(folder).text, SETTINGS_FRAGMENTS_MAX);
    for (int i = 0; i < count; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, list[i]->d_name);
        good = good && file_read(settings, path, fault);
        free(list[i]);
    }
    free(list);
    return good;
}

bool settings_read_file(struct settings *settings, const char *path, struct fault *fault)
{
    char beside[SETTINGS_PATH_MAX];
    const char *slash = strrchr(path, '/');
    if (!file_read(settings, path, fault))
        return false;
    free(settings->file);
    settings->file = strdup(path);
    assert(settings->file);
    snprintf(beside, sizeof beside, "%.*sconf.d", slash ? (int)(slash - path) + 1 : 0, path);
    return fragments_read(settings, beside, fault);
}

/* --- the agent's folder, where nobody names it --- */

#define AGENT_LEFT "./stagger"
#define SOCKET_PATH_ROOM 90 /* of the 108 that the kernel takes */

/* Whether a folder can be made beside the configuration, and a socket in it. */
static bool has_room_beside(const char *path)
{
    char folder[PATH_MAX];
    const char *slash = strrchr(path, '/');
    snprintf(folder, sizeof folder, "%.*s", slash ? (int)(slash - path) + 1 : 1,
             slash ? path : ".");
    return strlen(path) < SOCKET_PATH_ROOM && access(folder, W_OK | X_OK) == 0;
}

bool settings_place_agent(struct settings *settings, const char *config, struct fault *fault)
{
    RIGHTS_AS(
        0); /* it only looks, and has to find the same folder when the settings are read again */
    char beside[SETTINGS_PATH_MAX + sizeof ".agent"];
    size_t length = strlen(config);
    if (!settings_is_default(settings, SETTING_AGENT_DIR))
        return true;
    if (length > 5 && strcmp(config + length - 5, ".conf") == 0)
        length -= 5;
    snprintf(beside, sizeof beside, "%.*s.agent", (int)length, config);
    bool left = (access(AGENT_LEFT "/agent.json", F_OK) == 0 && !settings_is_planted(AGENT_LEFT)) ||
                !has_room_beside(config);
    return (access(beside, F_OK) != 0 && left) ||
           setting_take(settings, SETTING_AGENT_DIR, beside, SETTING_FROM_DEFAULT, "default",
                        fault);
}

/* --- the environment --- */

static bool variable_read(struct settings *settings, const char *variable, struct fault *fault)
{
    char name[80], lower[80], quoted[INPUT_QUOTE_MAX];
    const char *equals = strchr(variable, '='), *section = NULL, *key = "";
    if (!equals || !equals[1] || strncmp(variable, PREFIX, sizeof PREFIX - 1) != 0)
        return true;
    snprintf(name, sizeof name, "%.*s", (int)(equals - variable), variable);
    for (size_t i = 0; i == 0 || name[i - 1]; i++) {
        if (islower((unsigned char)name[i]))
            return true;
        lower[i] = (char)tolower((unsigned char)name[i]);
    }
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        size_t length = strlen(row->section);
        const char *rest = lower + sizeof PREFIX - 1;
        if (strncmp(rest, row->section, length) != 0 || rest[length] != '_')
            continue;
        section = row->section;
        key = rest + length + 1;
        if (setting_key_is(row, key))
            return setting_take(settings, i, equals + 1, SETTING_FROM_ENVIRONMENT, name, fault);
    }
    return !section ||
           fault_set(fault, "environment variable %s: there is no key %s.%s%s",
                     input_quote(name, quoted), section, key, key_hint(section, key).text);
}

bool settings_read_environment(struct settings *settings, char *const *environment,
                               struct fault *fault)
{
    for (; *environment; environment++)
        if (!variable_read(settings, *environment, fault))
            return false;
    return true;
}
