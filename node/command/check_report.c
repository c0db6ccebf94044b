/* Builds the file of `stagger check --report`. A secret can be anywhere in what the operator, a
 * hook or the node has written, so only what is known to be harmless is copied:
 * numbers, codes and versions, and no sentence. */
#include <string.h>
#include <sys/utsname.h>

#include "node/base/json_value.h"
#include "node/command/check.h"

#define HIDDEN "***"
#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_+~"
#define SECRET_MIN 6 /* bytes; shorter words, such as "node", are in many paths */

extern const char stagger_commit[]; /* made by node/package/commit.cmake */

/* Returns whether the word is in a list that has a blank before and after each. */
static bool is_listed(const char *list, const char *word)
{
    char spaced[64];
    return snprintf(spaced, sizeof spaced, " %s ", word) < (int)sizeof spaced &&
           strstr(list, spaced);
}

static bool is_number_or_choice(enum setting_kind kind)
{
    return kind == SETTING_IS_WHOLE || kind == SETTING_IS_DURATION || kind == SETTING_IS_BOOL ||
           kind == SETTING_IS_CHOICE || kind == SETTING_IS_FRACTION || kind == SETTING_IS_PAIR;
}

/* --- texts --- */

/* Returns whether a version's name might be a command, a URL, a path, a variable, or a part of a
 * setting. */
static bool is_name_suspect(const struct settings *settings, const char *name)
{
    for (enum setting i = 0; i < SETTING_COUNT && strlen(name) >= SECRET_MIN; i++) {
        const char *value =
            settings_is_default(settings, i) ? NULL : settings_get_spelling(settings, i);
        if (value && !is_number_or_choice(setting_row(i)->kind) && strstr(value, name))
            return true;
    }
    return name[strspn(name, NAME_CHARS)] != '\0';
}

static json_t *copy_harmless_text(const struct settings *settings, const char *key,
                                  const char *text)
{
    static const char codes[] =
        " asked_by began chain_id change code driver ended errand health head_time kind level "
        "outcome owner phase problem result sha256 since situation stage state step time topic "
        "type until whose word wording ";
    static const char versions[] = " installed node_version patch previous target version ";
    bool is_harmless =
        is_listed(codes, key) || (is_listed(versions, key) && !is_name_suspect(settings, text));
    return json_text(is_harmless || !*text ? text : HIDDEN);
}

/* NOLINTNEXTLINE(misc-no-recursion): jansson's parser has limited the depth. */
static json_t *copy_harmless(const struct settings *settings, const char *key, json_t *value)
{
    const char *name;
    json_t *part;
    size_t index;
    if (strcmp(key, "quote") == 0) /* none of its words are stagger's own */
        return json_string(HIDDEN);
    if (json_is_string(value))
        return copy_harmless_text(settings, key, json_string_value(value));
    if (!json_is_object(value) && !json_is_array(value))
        return json_incref(value);
    json_t *copy = json_is_array(value) ? json_array() : json_object();
    json_array_foreach(value, index, part)
        json_array_append_new(copy, copy_harmless(settings, key, part));
    json_object_foreach(value, name, part)
        json_set(copy, name, copy_harmless(settings, name, part));
    return copy;
}

/* --- settings --- */

static json_t *list_given_settings(const struct settings *settings)
{
    json_t *given = json_object();
    char name[64];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        snprintf(name, sizeof name, "%s.%s", row->section, row->key);
        if (!settings_is_default(settings, i))
            json_set(given, name,
                     json_some(is_number_or_choice(row->kind) ? settings_get_spelling(settings, i)
                                                              : HIDDEN));
    }
    return given;
}

json_t *check_build_report(const struct settings *settings, json_t *facts)
{
    struct utsname host = {.release = ""};
    (void)uname(&host);
    json_t *report = json_pack("{s:i, s:s, s:s, s:s, s:s, s:o}", "version", 1, "stagger",
                               STAGGER_VERSION, "commit", stagger_commit, "kernel", host.release,
                               "machine", host.machine, "settings", list_given_settings(settings));
    json_object_update_new(report, copy_harmless(settings, "", facts));
    json_decref(facts);
    return report;
}
