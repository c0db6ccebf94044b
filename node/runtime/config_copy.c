#include "node/runtime/config_copy.h"

#include <assert.h>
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
#include "proto/base/node_config.h"

#define ENDING ".toml"
#define FILE_BYTES_MAX ((off_t)4 << 20)
#define SHOWN_LINES 2 /* of each text */
#define SHOWN_BYTES 60

/* A line that stays as it is now. */
struct staying_key {
    const char *file, *key;
    /* If the present file lacks it, the saved line returns. A node that waits for its signer in vain is safer than two that sign. */
    bool is_never_dropped;
};

static const struct staying_key staying_keys[] = {
    {"config.toml", "priv_validator_laddr", true},
    {"config.toml", "priv_validator_key_file", true},
    {"config.toml", "priv_validator_state_file", true},
    {"config.toml", "mempool.size", true},
    {"app.toml", "halt-height", false},
    {"app.toml", "halt-time", false},
};

bool config_is_settings_file(const char *name)
{
    const char *ending = strrchr(name, '.');
    return *name != '.' && ending && strcmp(ending, ENDING) == 0;
}

char *config_read(const char *folder, const char *name)
{
    char path[PATH_MAX + NAME_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/%s", folder, name);
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || fstat(file, &about) != 0 || !S_ISREG(about.st_mode) ||
        about.st_size > FILE_BYTES_MAX)
        return NULL;
    char *text = calloc(1, (size_t)about.st_size + 1);
    assert(text);
    if (read(file, text, (size_t)about.st_size) == about.st_size)
        return text;
    free(text);
    return NULL;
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

/* --- lines that stay --- */

/* A line of a text, without its line break. */
struct line {
    const char *begin; /* NULL: there is none */
    size_t length;
};

static struct line find_line(const char *text, const char *key)
{
    const char *begin = node_config_find(text, key);
    while (begin && begin > text && begin[-1] != '\n')
        begin--;
    return (struct line){begin, begin ? strcspn(begin, "\r\n") : 0};
}

/* Returns where a line for this key can be added: at the top, or after the heading of its table. Returns NULL without that table. */
static const char *find_place_for(const char *text, const char *key)
{
    char heading[40];
    const char *dot = strchr(key, '.');
    if (!dot)
        return text + (strncmp(text, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0);
    snprintf(heading, sizeof heading, "[%.*s]", (int)(dot - key), key);
    const char *found = strstr(text, heading), *end = found ? strchr(found, '\n') : NULL;
    return end ? end + 1 : NULL;
}

/* Returns `text`, which it frees, with the line of `present` for this key. */
static char *keep_line(char *text, const char *present, const struct staying_key *staying)
{
    struct line old = find_line(text, staying->key), now = find_line(present, staying->key);
    bool adds = !old.begin;
    if (adds)
        old.begin = find_place_for(text, staying->key);
    if (!old.begin || (!now.begin && (adds || staying->is_never_dropped)))
        return text;
    size_t room = strlen(text) + now.length + 2;
    char *merged = malloc(room);
    assert(merged);
    snprintf(merged, room, "%.*s%.*s%s%s", (int)(old.begin - text), text, (int)now.length,
             now.begin ? now.begin : "", adds ? "\n" : "", old.begin + old.length);
    free(text);
    return merged;
}

char *config_merge(const char *name, const char *saved, const char *present)
{
    char *text = strdup(saved);
    assert(text);
    for (size_t i = 0; i < sizeof staying_keys / sizeof *staying_keys; i++)
        if (strcmp(name, staying_keys[i].file) == 0)
            text = keep_line(text, present, &staying_keys[i]);
    return text;
}

/* --- the difference --- */

static bool has_line(const char *text, struct line line)
{
    for (const char *at = text; *at; at += strcspn(at, "\n"), at += *at == '\n')
        if (strcspn(at, "\r\n") == line.length && memcmp(at, line.begin, line.length) == 0)
            return true;
    return false;
}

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
    describe_extra_lines(present, restored, '-', out, room);
    describe_extra_lines(restored, present, '+', out, room);
}
