/* Builds the file of `stagger check --report`. A secret can be anywhere in what the operator, a
 * hook or the node has written, so only what is known to be harmless is copied. */
#include <string.h>
#include <sys/utsname.h>

#include "node/base/json_value.h"
#include "node/command/check.h"

#define HIDDEN "***"
#define TEXT_MAX 400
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

/* Returns the length of stagger's own words at the beginning of a sentence. What it quotes comes
 * after a colon or semicolon, a quotation mark or a bracket. */
static size_t measure_own_words(const char *text)
{
    const char *colon = strstr(text, ": ");
    const char *quote = strstr(text, " '");
    size_t length = strcspn(text, "\"`([;");
    if (quote && (size_t)(quote - text) < length)
        length = (size_t)(quote - text);
    return colon && (size_t)(colon - text) < length ? (size_t)(colon - text) : length;
}

/* Returns whether a word might be a URL, a path, a variable, or a part of a setting. */
static bool is_word_suspect(const struct settings *settings, const char *word, size_t length)
{
    char bare[TEXT_MAX];
    snprintf(bare, sizeof bare, "%.*s", (int)strcspn(word, " ,:;"), word);
    for (enum setting i = 0; i < SETTING_COUNT && strlen(bare) >= SECRET_MIN; i++) {
        const char *value =
            settings_is_default(settings, i) ? NULL : settings_get_spelling(settings, i);
        if (value && !is_number_or_choice(setting_row(i)->kind) && strstr(value, bare))
            return true;
    }
    return strcspn(word, "/@=?") < length || strcspn(word, ":") + 1 < length;
}

static json_t *copy_own_words(const struct settings *settings, const char *text)
{
    char copy[TEXT_MAX] = "";
    const char *end = text + measure_own_words(text);
    for (const char *word = text; word < end; word += strspn(word, " ")) {
        size_t length = strcspn(word, " "), used = strlen(copy);
        int shown = (int)(word + length < end ? length : (size_t)(end - word));
        bool is_hidden = is_word_suspect(settings, word, length);
        snprintf(copy + used, sizeof copy - used, "%s%.*s", used ? " " : "",
                 is_hidden ? (int)strlen(HIDDEN) : shown, is_hidden ? HIDDEN : word);
        word += length;
    }
    return json_text(copy);
}

static json_t *copy_harmless_text(const struct settings *settings, const char *key,
                                  const char *text)
{
    static const char codes[] =
        " asked_by began chain_id change code driver ended errand health head_time kind level "
        "outcome owner phase result sha256 since stage state step time topic type until whose ";
    static const char sentences[] =
        " failure headline installed needs node_version patch previous sentence "
        "state_sentence target text version waiting_for ";
    if (is_listed(codes, key))
        return json_text(text);
    return is_listed(sentences, key) ? copy_own_words(settings, text)
                                     : json_string(*text ? HIDDEN : "");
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
