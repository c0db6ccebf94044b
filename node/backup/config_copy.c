#include "node/backup/config_copy.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "proto/base/node_config.h"
#include "node/base/rights.h"

#define ENDING ".toml"
#define SHOWN_LINES 2 /* of each text */
#define SHOWN_BYTES 60

/* The key of the remote signer's address: CometBFT's, and Sei's. */
static const char *const signer_keys[] = {"priv_validator_laddr", "priv-validator.laddr"};

#define BOM "\xEF\xBB\xBF"

/* What becomes of a saved line if the present file has none for its key. */
enum if_absent {
    ABSENT_DROPS,
    ABSENT_RETURNS, /* a node that waits for its signer in vain is safer than two that sign */
    ABSENT_RETURNS_IF_FILE, /* if the file that it names exists */
    /* if the signing state that it names is not lower than the usual one */
    ABSENT_RETURNS_IF_STATE,
};

/* A line whose value stays as it is now. */
struct preserved_key {
    const char *file, *key;
    enum if_absent if_absent;
};

static const struct preserved_key preserved_keys[] = {
    {"config.toml", "priv_validator_laddr", ABSENT_RETURNS},
    {"config.toml", "priv_validator_key_file", ABSENT_RETURNS_IF_FILE},
    {"config.toml", "priv_validator_state_file", ABSENT_RETURNS_IF_STATE},
    {"config.toml", "priv-validator.laddr", ABSENT_RETURNS}, /* as Sei has them */
    {"config.toml", "priv-validator.key-file", ABSENT_RETURNS_IF_FILE},
    {"config.toml", "priv-validator.state-file", ABSENT_RETURNS_IF_STATE},
    {"config.toml", "consensus.double_sign_check_height", ABSENT_RETURNS},
    {"config.toml", "mempool.size", ABSENT_RETURNS},
    {"app.toml", "halt-height", ABSENT_DROPS},
    {"app.toml", "halt-time", ABSENT_DROPS},
};

bool config_is_settings_file(const char *name)
{
    const char *ending = strrchr(name, '.');
    return *name != '.' && ending && strcmp(ending, ENDING) == 0;
}

char *config_read(const char *folder, const char *name)
{
    struct stat about;
    int OPENED opened = disk_folder(folder, NULL);
    int OPENED file = openat(opened, name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    bool is_linked = file < 0 && errno == ELOOP;
    if (is_linked)
        file = openat(opened, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || !rights_may_copy(is_linked ? -1 : opened, file) || fstat(file, &about) != 0 ||
        !S_ISREG(about.st_mode) || (size_t)about.st_size > NODE_CONFIG_BYTES_MAX)
        return NULL;
    char *text = calloc(1, (size_t)about.st_size + 1);
    assert(text);
    if (read(file, text, (size_t)about.st_size) == about.st_size)
        return text;
    free(text);
    return NULL;
}

bool config_is_unreadable(const char *folder, const char *name)
{
    int OPENED opened = disk_folder(folder, NULL);
    char *text = config_read(folder, name);
    bool is_unreadable = !text && faccessat(opened, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
    free(text);
    return is_unreadable;
}

bool config_save(const char *home, int to, struct fault *fault)
{
    char folder[PATH_MAX];
    bool good = true;
    snprintf(folder, sizeof folder, "%s/config", home);
    DIR *LISTED list = opendir(folder);
    for (const char *name; good && (name = disk_next(list)) != NULL;) {
        char *text = config_is_settings_file(name) ? config_read(folder, name) : NULL;
        good = !text || file_put(to, name, text, strlen(text), true, fault) == FILE_PUT ||
               fault_within(fault, name);
        free(text);
    }
    return good;
}

/* --- keys whose present values are preserved --- */

/* A piece of one line of a text. */
struct line {
    const char *begin; /* NULL: there is none */
    size_t length;
};

static const char *skip_bom(const char *text)
{
    return strncmp(text, BOM, strlen(BOM)) == 0 ? text + strlen(BOM) : text;
}

/* Returns the rest of the line from where the value of `key` begins in a TOML text, including any
 * comment. `begin` is NULL if the key is missing. */
static struct line find_value(const char *text, const char *key)
{
    const char *begin = node_config_find(skip_bom(text), key);
    return (struct line){begin, begin ? strcspn(begin, "\r\n") : 0};
}

/* Copies the text between the quotation marks of a TOML string value to `out`. Writes "" if the
 * value is missing or not quoted, such as a number. */
static void read_quoted_string(struct line value, char out[PATH_MAX])
{
    *out = '\0';
    if (value.begin && (*value.begin == '"' || *value.begin == '\'')) {
        const char ends[] = {*value.begin, '\r', '\n', '\0'};
        snprintf(out, PATH_MAX, "%.*s", (int)strcspn(value.begin + 1, ends), value.begin + 1);
    }
}

bool config_is_value_different(const char *home, const char *saved_in, const char *key)
{
    char folder[PATH_MAX], saved_value[PATH_MAX], present_value[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/config", home);
    char *saved = config_read(saved_in, "config.toml"),
         *present = config_read(folder, "config.toml");
    read_quoted_string(find_value(saved ? saved : "", key), saved_value);
    read_quoted_string(find_value(present ? present : "", key), present_value);
    bool differs = saved && strcmp(saved_value, present_value) != 0;
    free(saved);
    free(present);
    return differs;
}

bool config_has_preserved_keys(const char *name)
{
    for (size_t i = 0; i < sizeof preserved_keys / sizeof *preserved_keys; i++)
        if (strcmp(name, preserved_keys[i].file) == 0)
            return true;
    return false;
}

/* Returns whether the signing state at `path` is lower than the one in HOME/data. */
static bool is_state_outdated(const char *home, const char *path)
{
    char usual[PLACE_MAX];
    struct signing_state named, present;
    snprintf(usual, sizeof usual, "%s/data/" PLACE_STATE, home);
    (void)!signing_state_read(path, &named);
    (void)!signing_state_read(usual, &present);
    bool is_lower = signing_is_lower(named.point, present.point);
    signing_state_clear(&named);
    signing_state_clear(&present);
    return is_lower;
}

/* Returns whether to restore a saved key that the present file lacks, by the key's rule
 * `if_absent`. `saved` is its value. It can be missing because a version has rewritten the file, or
 * because the operator has gone back to the default. */
static bool should_restore_saved_line(const char *home, struct line saved, enum if_absent if_absent)
{
    char value[PATH_MAX], path[PLACE_MAX];
    read_quoted_string(saved, value);
    snprintf(path, sizeof path, "%s/%s", *value == '/' ? "" : home, value);
    if (if_absent == ABSENT_RETURNS_IF_FILE)
        return access(path, F_OK) == 0 || errno != ENOENT;
    if (if_absent == ABSENT_RETURNS_IF_STATE)
        return !is_state_outdated(home, path);
    return if_absent == ABSENT_RETURNS;
}

/* Returns the end of the line that begins the table `name`, or NULL. */
static const char *find_heading_end(const char *text, const char *name, size_t length)
{
    for (const char *at = text; *at; at += strcspn(at, "\n"), at += *at == '\n') {
        const char *word = at + strspn(at, " \t");
        if (*word++ != '[')
            continue;
        word += strspn(word, " \t");
        if (strncmp(word, name, length) == 0 && word[length + strspn(word + length, " \t")] == ']')
            return at + strcspn(at, "\r\n");
    }
    return NULL;
}

/* Returns a new text in which `before`, `piece` and `after` replace the range `old`. Frees
 * `text`. */
static char *replace_piece(char *text, struct line old, const char *before, struct line piece,
                           const char *after)
{
    size_t room = strlen(text) + strlen(before) + piece.length + strlen(after) + 1;
    char *merged = malloc(room);
    assert(merged);
    snprintf(merged, room, "%.*s%s%.*s%s%s", (int)(old.begin - text), text, before,
             (int)piece.length, piece.begin, after, old.begin + old.length);
    free(text);
    return merged;
}

/* Returns a new TOML text with `key = value` added after the heading of its table, or else with its
 * full key at the top. Frees `text`. */
static char *add_line(char *text, const char *key, struct line value)
{
    char before[80];
    const char *dot = strchr(key, '.'), *line_break = strstr(text, "\r\n") ? "\r\n" : "\n";
    const char *heading_end =
        dot ? find_heading_end(skip_bom(text), key, (size_t)(dot - key)) : NULL;
    if (heading_end) {
        snprintf(before, sizeof before, "%s%s = ", line_break, dot + 1);
        return replace_piece(text, (struct line){heading_end, 0}, before, value, "");
    }
    snprintf(before, sizeof before, "%s = ", key);
    return replace_piece(text, (struct line){skip_bom(text), 0}, before, value, line_break);
}

/* Returns `text`, which it frees, without the line that holds `value`. */
static char *drop_line(char *text, struct line value)
{
    const char *begin = value.begin;
    while (begin > skip_bom(text) && begin[-1] != '\n')
        begin--;
    const struct line whole = {begin, (size_t)(value.begin - begin) + value.length};
    return replace_piece(text, whole, "", (struct line){"", 0}, "");
}

/* Returns whether a saved line names a remote signer, and the present one names none. */
static bool is_signer_emptied(const char *key, struct line saved, struct line present)
{
    char before[PATH_MAX], now[PATH_MAX];
    read_quoted_string(saved, before);
    read_quoted_string(present, now);
    return (strcmp(key, signer_keys[0]) == 0 || strcmp(key, signer_keys[1]) == 0) && *before &&
           !*now;
}

/* Returns the saved settings `text`, which it takes over, with one key set to its value in
 * `present`. If `present` lacks the key, its `if_absent` rule keeps or drops the line. The key
 * keeps the spelling that the previous version knows. */
static char *preserve_present_value(const char *home, char *text, const char *present,
                                    const struct preserved_key *staying)
{
    struct line old = find_value(text, staying->key), now = find_value(present, staying->key);
    if (old.begin && now.begin)
        return replace_piece(text, old, "", now, "");
    if (now.begin)
        return add_line(text, staying->key, now);
    if (old.begin && !should_restore_saved_line(home, old, staying->if_absent))
        return drop_line(text, old);
    return text;
}

char *config_merge(const char *home, const char *name, const char *saved, const char *present,
                   bool is_rollback)
{
    char *text = strdup(saved);
    assert(text);
    for (size_t i = 0; i < sizeof preserved_keys / sizeof *preserved_keys; i++) {
        const char *key = preserved_keys[i].key;
        bool keeps_signer =
            is_rollback && is_signer_emptied(key, find_value(text, key), find_value(present, key));
        if (strcmp(name, preserved_keys[i].file) == 0 && !keeps_signer)
            text = preserve_present_value(home, text, present, &preserved_keys[i]);
    }
    return text;
}

static bool is_key_of_signer(const struct preserved_key *staying)
{
    return strncmp(staying->key, "priv", strlen("priv")) == 0;
}

/* Returns whether a line begins with a key of the signer, and no merge would carry it over: the key
 * has an earlier line, or this one is malformed. */
static bool has_stray_signer_line(const char *text, const struct preserved_key *staying)
{
    size_t count = 0;
    for (const char *at = skip_bom(text); *at; at += strcspn(at, "\n"), at += *at == '\n')
        count += strncasecmp(at + strspn(at, " \t\"'"), staying->key, strlen(staying->key)) == 0;
    return is_key_of_signer(staying) && count > (find_value(text, staying->key).begin ? 1 : 0);
}

static bool is_mostly_gone(const char *saved, const char *present)
{
    return strlen(present) < strlen(saved) / 2;
}

/* Returns whether only the file's beginning is left, as after a power cut or a full disk. */
static bool is_torn(const char *saved, const char *present)
{
    return is_mostly_gone(saved, present) && strncmp(saved, present, strlen(present)) == 0;
}

/* Returns whether a node would sign in the same way without the line that has this value. */
static bool is_signer_default(struct line value)
{
    char text[PATH_MAX];
    read_quoted_string(value, text);
    return !*text || strcmp(text, "config/priv_validator_key.json") == 0 ||
           strcmp(text, "data/" PLACE_STATE) == 0;
}

char *config_merge_as_it_is(const char *home, const char *name, const char *saved,
                            const char *present)
{
    char *text = config_merge(home, name, saved, present, false);
    for (size_t i = 0; text && i < sizeof preserved_keys / sizeof *preserved_keys; i++) {
        const struct preserved_key *staying = &preserved_keys[i];
        if (strcmp(name, staying->file) != 0 || !is_key_of_signer(staying))
            continue;
        const struct line merged = find_value(text, staying->key);
        const bool is_removed =
            merged.begin && !find_value(present, staying->key).begin && !is_torn(saved, present);
        /* A file that was overwritten by mistake says nothing about who is meant to sign. */
        const bool is_lost =
            is_removed && is_mostly_gone(saved, present) && !is_signer_default(merged);
        if (is_lost || has_stray_signer_line(present, staying)) {
            free(text);
            text = NULL;
        } else if (is_removed) {
            text = drop_line(text, merged);
        }
    }
    return text;
}

/* Returns whether the key has the same value in both texts. Without a line it is empty or zero. */
static bool is_value_same(const char *one, const char *other, const char *key)
{
    char values[2][NODE_CONFIG_VALUE_MAX];
    const char *const texts[] = {skip_bom(one), skip_bom(other)};
    const struct line lines[] = {find_value(one, key), find_value(other, key)};
    if (lines[0].begin && lines[1].begin)
        return lines[0].length == lines[1].length &&
               memcmp(lines[0].begin, lines[1].begin, lines[0].length) == 0;
    for (size_t i = 0; i < 2; i++)
        if (!node_config_copy_value(texts[i], key, values[i]) || strcmp(values[i], "0") == 0)
            values[i][0] = '\0';
    return strcmp(values[0], values[1]) == 0;
}

void config_list_staying_differences(const char *name, const char *saved, const char *present,
                                     struct config_keys *keys)
{
    for (size_t i = 0; i < sizeof preserved_keys / sizeof *preserved_keys; i++) {
        const struct preserved_key *staying = &preserved_keys[i];
        if (strcmp(name, staying->file) != 0 || is_torn(saved, present) ||
            (is_value_same(saved, present, staying->key) &&
             !has_stray_signer_line(present, staying)))
            continue;
        const size_t used = strlen(keys->names);
        snprintf(keys->names + used, sizeof keys->names - used, "%s%s", used > 0 ? " and " : "",
                 staying->key);
        keys->has_signer |= is_key_of_signer(staying);
    }
}

/* --- the remote signer --- */

/* Returns the value of the remote signer's line in a config.toml, which can be NULL. */
static struct line find_signer(const char *text)
{
    struct line value = find_value(text ? text : "", signer_keys[0]);
    return value.begin ? value : find_value(text ? text : "", signer_keys[1]);
}

bool config_brings_signer_back(const char *present, const char *restored)
{
    return is_signer_emptied(signer_keys[0], find_signer(restored), find_signer(present));
}

bool config_read_signer(const char *home, char signer[PATH_MAX])
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/config", home);
    char *text = config_read(folder, "config.toml");
    const struct line value = find_signer(text);
    bool has_line = value.begin != NULL;
    read_quoted_string(value, signer);
    free(text);
    return has_line;
}

bool config_set_saved_signer(const char *saved_in, const char *signer, struct fault *fault)
{
    char *text = config_read(saved_in, "config.toml");
    const struct line old = find_signer(text);
    if (!old.begin) {
        free(text);
        return true;
    }
    text = replace_piece(text, old, "\"", (struct line){signer, strlen(signer)}, "\"");
    int OPENED folder = disk_folder(saved_in, fault);
    bool good =
        folder >= 0 && file_put(folder, "config.toml", text, strlen(text), true, fault) == FILE_PUT;
    free(text);
    return good;
}

/* --- the difference --- */

static bool has_line(const char *text, struct line line)
{
    for (const char *at = text; *at; at += strcspn(at, "\n"), at += *at == '\n')
        if (strcspn(at, "\r\n") == line.length && memcmp(at, line.begin, line.length) == 0)
            return true;
    return false;
}

/* Returns whether a line contains a word such as "pass" or "token", or a URL. */
static bool might_hold_secret(struct line line)
{
    static const char *const words[] = {"pass", "secret", "token", "key",
                                        "conn", "auth",   "@",     "://"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        for (size_t at = 0; at + strlen(words[i]) <= line.length; at++)
            if (strncasecmp(line.begin + at, words[i], strlen(words[i])) == 0)
                return true;
    return false;
}

/* Appends the first lines of `text` that `other` lacks, each after `sign`. */
static void describe_extra_lines(const char *text, const char *other, char sign, char *out,
                                 size_t room)
{
    int shown = 0;
    for (const char *at = text; *at && shown < SHOWN_LINES;
         at += strcspn(at, "\n"), at += *at == '\n') {
        const struct line line = {at, strcspn(at, "\r\n")};
        if (strchr("#\r\n", at[strspn(at, " \t")]) || has_line(other, line))
            continue;
        size_t length = might_hold_secret(line) ? strcspn(at, "=\r\n") : line.length;
        size_t used = strlen(out);
        snprintf(out + used, room - used, " %c%.*s", sign,
                 (int)(length < SHOWN_BYTES ? length : SHOWN_BYTES), at);
        shown++;
    }
}

void config_describe_change(const char *present, const char *restored, char *out, size_t room)
{
    describe_extra_lines(skip_bom(present), skip_bom(restored), '-', out, room);
    describe_extra_lines(skip_bom(restored), skip_bom(present), '+', out, room);
}
