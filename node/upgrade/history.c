/* Reads and writes the history of upgrades (history.h). */
#include "node/upgrade/history.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"

#define VERSION 1
#define SIZE_LIMIT ((size_t)4 << 20)
#define ASIDE HISTORY_NAME ".damaged"

/* Returns whether `list` is a JSON array whose entries all have a name. */
static bool is_upgrade_list(const json_t *list)
{
    const json_t *entry;
    size_t i;
    json_array_foreach(list, i,
                       entry) if (!json_string_value(json_object_get(entry, "name"))) return false;
    return json_is_array(list);
}

/* Returns the whole file as JSON, an empty history if it is missing, or NULL with a fault. Sets
 * *damaged if no release could read it. */
static json_t *load_history_file(const char *dir, bool *damaged, struct fault *fault)
{
    size_t size = 0;
    bool missing = false;
    char *text = malloc(SIZE_LIMIT);
    bool good = text && file_load(dir, HISTORY_NAME, text, SIZE_LIMIT, &size, &missing, fault);
    json_t *file = NULL;

    if (good)
        file = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    else if (missing)
        file = json_pack("{s:i, s:[]}", "version", VERSION, "upgrades");
    free(text);
    if (!good && !missing)
        return NULL;
    json_int_t version = in_number(file, "version");
    *damaged = version <= VERSION && !is_upgrade_list(json_object_get(file, "upgrades"));
    if (version <= VERSION && !*damaged)
        return file;
    json_decref(file);
    (void)fault_set(fault, *damaged ? HISTORY_NAME " is not a history of upgrades"
                                    : HISTORY_NAME " is of a newer stagger: use that one");
    return NULL;
}

json_t *history_read(const char *dir, struct fault *fault)
{
    bool damaged = false;
    json_t *file = load_history_file(dir, &damaged, fault);
    json_t *list = json_incref(json_object_get(file, "upgrades"));
    json_decref(file);
    if (!list)
        (void)fault_within(fault, dir);
    return list;
}

static bool has_text_value(const json_t *entry, const char *key, const char *text)
{
    return strcmp(in_text(entry, key), text) == 0;
}

bool history_is_agreed(const json_t *entry)
{
    return has_text_value(entry, "kind", "agreed");
}

bool history_was_cancelled(const char *dir, const char *name, uint64_t height)
{
    json_t *list = history_read(dir, NULL);
    const json_t *entry;
    bool off = false;
    size_t i;
    json_array_foreach(list, i, entry)
    {
        off |= has_text_value(entry, "verdict", "off") && has_text_value(entry, "name", name) &&
               (uint64_t)in_number(entry, "height") == height && !history_is_agreed(entry);
    }
    json_decref(list);
    return off;
}

bool history_has_version_run(const char *dir, const char *version)
{
    json_t *list = history_read(dir, NULL);
    bool has_run = false;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        bool was_tried =
            has_text_value(entry, "verdict", "pass") || has_text_value(entry, "verdict", "fail");
        has_run |= has_text_value(entry, "from", version) ||
                   (was_tried && has_text_value(entry, "name", version));
    }
    json_decref(list);
    return has_run;
}

bool history_is_version_obsolete(const char *dir, const char *version, struct height_plan *since)
{
    /* The latest entry with this version decides. A rolling upgrade does not count, because the
     * chain does not need it. */
    json_t *list = history_read(dir, NULL);
    bool past = false, known = false;
    for (size_t i = json_array_size(list); i-- > 0 && !known;) {
        const json_t *entry = json_array_get(list, i);
        if (!has_text_value(entry, "verdict", "pass") || has_text_value(entry, "kind", "rolling"))
            continue;
        past = has_text_value(entry, "from", version) ||
               (*version && has_text_value(entry, "replaces", version));
        known = past || has_text_value(entry, "name", version) ||
                has_text_value(entry, "version", version) || has_text_value(entry, "runs", version);
        since->height = (uint64_t)in_number(entry, "height");
        snprintf(since->name, sizeof since->name, "%s", in_text(entry, "name"));
    }
    json_decref(list);
    return past;
}

static const char *skip_v(const char *version)
{
    return version + (*version == 'v');
}

enum history_match history_match_version(const struct query_plan *plan, const char *reported)
{
    bool has_number = false;
    for (uint32_t i = 0; *reported && i <= plan->resource_count; i++) {
        const char *version = skip_v(i == 0 ? plan->name : plan->resources[i - 1].version);
        if (strcmp(version, skip_v(reported)) == 0)
            return HISTORY_SAME_VERSION;
        has_number |= isdigit((unsigned char)*version) && strchr(version, '.');
    }
    return has_number ? HISTORY_OTHER_VERSION : HISTORY_NO_VERSION;
}

/* --- writing --- */

/* Returns whether two entries have the same name and the same time, or height if there is no
 * time. */
static bool is_same_upgrade(const json_t *one, const json_t *other)
{
    const json_t *time = json_object_get(one, "time");
    const char *way = json_is_string(time) ? "time" : "height";
    return json_equal(json_object_get(one, "name"), json_object_get(other, "name")) &&
           json_equal(json_object_get(one, way), json_object_get(other, way));
}

/* Updates the list's entry for the same upgrade, or appends `entry`. Returns whether the list
 * has changed. */
static bool merge_entry(json_t *list, json_t *entry)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        json_t *known = json_array_get(list, i);
        if (!is_same_upgrade(known, entry))
            continue;
        json_t *before = json_copy(known);
        (void)json_object_update(known, entry);
        bool news = !json_equal(before, known);
        json_decref(before);
        return news;
    }
    (void)json_array_append(list, entry);
    while (json_array_size(list) > HISTORY_MAX)
        (void)json_array_remove(list, 0);
    return true;
}

bool history_put(const char *dir, json_t *entry, struct fault *fault)
{
    RIGHTS_OF_AGENT(dir);
    bool missing = false, damaged = false;
    json_t *file = load_history_file(dir, &damaged, fault);
    int OPENED folder = damaged ? folder_open(dir, &missing, fault) : -1;
    if (folder >= 0 && renameat(folder, HISTORY_NAME, folder, ASIDE) == 0)
        file = load_history_file(dir, &damaged, fault);
    bool good = file && (!merge_entry(json_object_get(file, "upgrades"), entry) ||
                         json_save(dir, HISTORY_NAME, json_incref(file), fault));
    json_decref(file);
    json_decref(entry);
    return good || fault_within(fault, dir);
}

bool history_note_restored(const char *dir, const json_t *upgrade, const char *version,
                           struct fault *fault)
{
    json_t *entry = json_deep_copy(upgrade);
    json_set(entry, "restored", json_some(version));
    return history_put(dir, entry, fault);
}

const json_t *history_find_restored(const json_t *list)
{
    for (size_t i = json_array_size(list); i-- > 0;)
        if (*in_text(json_array_get(list, i), "restored"))
            return json_array_get(list, i);
    return NULL;
}
