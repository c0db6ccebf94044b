#include "node/settings/snapshot.h"

#include <assert.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/settings/internal.h"
#include "proto/base/url_secret.h"

#define SETTING_NAME_MAX 64
#define STAND_IN_MAX 8192
#define DIGEST_BYTES 8

static const char *write_name(enum setting setting, char name[SETTING_NAME_MAX])
{
    snprintf(name, SETTING_NAME_MAX, "%s.%s", setting_row(setting)->section,
             setting_row(setting)->key);
    return name;
}

static json_t *make_digest(const char *text)
{
    uint8_t hash[EVP_MAX_MD_SIZE] = {0};
    int is_hashed = EVP_Digest(text, strlen(text), hash, NULL, EVP_sha256(), NULL);
    assert(is_hashed == 1);
    return json_hex(hash, DIGEST_BYTES);
}

/* Appends a URL to a list. If it has a password or a key, a digest replaces its path, so that two
 * URLs of one host still differ. Returns whether it has. */
static bool append_url(char list[STAND_IN_MAX], const char *url)
{
    char shown[STAND_IN_MAX];
    setting_url_shown(url, shown, sizeof shown);
    const bool has_secret = strcmp(shown, url) != 0;
    const char *host = strstr(shown, "://");
    if (has_secret && host) {
        const size_t kept = (size_t)(host + 3 - shown) + strcspn(host + 3, "/?");
        json_t *digest = make_digest(url);
        snprintf(shown + kept, sizeof shown - kept, "/%s", json_string_value(digest));
        json_decref(digest);
    }
    const size_t used = strlen(list);
    snprintf(list + used, STAND_IN_MAX - used, "%s%.2000s", used ? ", " : "", shown);
    return has_secret;
}

/* Returns whether a value can hold a secret, and then writes a valid one that does not. A flag
 * holds none, as every user can see it. */
static bool write_stand_in(const struct setting_row *row, const struct setting_value *value,
                           char stand_in[STAND_IN_MAX])
{
    const char *text = value->text;
    bool has_secret = false;
    *stand_in = '\0';
    if (value->source == SETTING_FROM_DEFAULT || value->source == SETTING_FROM_FLAG)
        return false;
    if (row->kind == SETTING_IS_URL)
        return append_url(stand_in, text);
    if (row->kind == SETTING_IS_SECRET) {
        snprintf(stand_in, STAND_IN_MAX, "%s",
                 row->max == SECRET_URL ? "https://withheld.invalid/" : "withheld");
        return !settings_secret_is_path(text);
    }
    if (row->kind == SETTING_IS_COMMAND &&
        (strcmp(row->section, "hooks") == 0 || strcmp(row->section, "notify") == 0)) {
        char **words = settings_words(text, NULL);
        has_secret = words && words[0] && words[1];
        if (has_secret)
            snprintf(stand_in, STAND_IN_MAX, "'%s'", words[0]);
        free(words);
    }
    for (uint32_t i = 0; row->kind == SETTING_IS_URLS && i < value->item_count; i++)
        has_secret |= append_url(stand_in, value->items[i]);
    return has_secret;
}

/* Returns whether masking changes the text, as it would in the agent's answer, and writes the result. */
static bool write_masked(const char *text, char stand_in[STAND_IN_MAX])
{
    snprintf(stand_in, STAND_IN_MAX, "%s", text);
    return strncmp(url_hide_secrets(stand_in, STAND_IN_MAX), text, STAND_IN_MAX - 1) != 0;
}

json_t *settings_make_snapshot(const struct settings *settings)
{
    json_t *snapshot = json_object();
    char name[SETTING_NAME_MAX], stand_in[STAND_IN_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_value *value = &settings->values[i];
        if (!value->given)
            continue;
        const bool has_secret =
            write_stand_in(setting_row(i), value, stand_in) || write_masked(value->text, stand_in);
        json_t *entry = json_pack("{s:s, s:i, s:o}", "text", has_secret ? stand_in : value->text,
                                  "source", (int)value->source, "where", json_text(value->where));
        if (!entry) {
            json_decref(snapshot);
            return NULL;
        }
        if (has_secret)
            json_set(entry, "digest", make_digest(value->text));
        json_set(snapshot, write_name(i, name), entry);
    }
    return snapshot;
}

void settings_complete_snapshot(json_t *snapshot, const struct settings *own)
{
    char name[SETTING_NAME_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        json_t *entry = json_object_get(snapshot, write_name(i, name));
        if (!json_object_get(entry, "digest") || !own->values[i].given)
            continue;
        json_t *digest = make_digest(own->values[i].text);
        if (json_equal(digest, json_object_get(entry, "digest"))) {
            json_set(entry, "text", json_text(own->values[i].text));
            (void)json_object_del(entry, "digest");
        }
        json_decref(digest);
    }
}

bool settings_snapshot_has_stand_in(const json_t *snapshot, const char *section, const char *key)
{
    char name[SETTING_NAME_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        if (strcmp(row->section, section) == 0 && strncmp(row->key, key, strlen(key)) == 0 &&
            json_object_get(json_object_get(snapshot, write_name(i, name)), "digest"))
            return true;
    }
    return false;
}

bool settings_apply_snapshot(struct settings *settings, const json_t *snapshot,
                             enum setting_source least, struct fault *fault)
{
    char name[SETTING_NAME_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const json_t *entry = json_object_get(snapshot, write_name(i, name));
        int64_t source = in_number(entry, "source");
        if (entry && source >= least && source <= SETTING_FROM_FLAG &&
            !setting_take(settings, i, in_text(entry, "text"), (enum setting_source)source,
                          in_text(entry, "where"), fault))
            return false;
    }
    return true;
}

bool setting_is_live(enum setting setting)
{
    return strcmp(setting_row(setting)->section, "limits") == 0 || setting == SETTING_AGENT_LOG ||
           setting == SETTING_AGENT_EXPECTED || setting == SETTING_CHAIN_OTHERS;
}
