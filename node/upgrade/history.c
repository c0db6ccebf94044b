#include "node/upgrade/history.h"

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

static bool is_list(const json_t *list)
{
    const json_t *entry;
    size_t i;
    json_array_foreach(list, i,
                       entry) if (!json_string_value(json_object_get(entry, "name"))) return false;
    return json_is_array(list);
}

/* The whole file; NULL with a fault. *damaged: nobody can read it. */
static json_t *file_read(const char *dir, bool *damaged, struct fault *fault)
{
    size_t size = 0;
    bool missing = false;
    char *text = malloc(SIZE_LIMIT);
    bool good = text && file_load(dir, HISTORY_NAME, text, SIZE_LIMIT, &size, &missing, fault);
    json_t *file = good      ? json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL)
                   : missing ? json_pack("{s:i, s:[]}", "version", VERSION, "upgrades")
                             : NULL;
    free(text);
    if (!good && !missing)
        return NULL;
    json_int_t version = in_number(file, "version");
    *damaged = version <= VERSION && !is_list(json_object_get(file, "upgrades"));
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
    json_t *file = file_read(dir, &damaged, fault);
    json_t *list = json_incref(json_object_get(file, "upgrades"));
    json_decref(file);
    if (!list)
        (void)fault_within(fault, dir);
    return list;
}

static bool says(const json_t *entry, const char *key, const char *text)
{
    return strcmp(in_text(entry, key), text) == 0;
}

bool history_is_off(const char *dir, const char *name, uint64_t height)
{
    json_t *list = history_read(dir, NULL);
    const json_t *entry;
    bool off = false;
    size_t i;
    json_array_foreach(list, i, entry)
    {
        off |= says(entry, "verdict", "off") && says(entry, "name", name) &&
               (uint64_t)in_number(entry, "height") == height;
    }
    json_decref(list);
    return off;
}

/* The latest entry with this version decides. What nodes change in turns is not needed by the chain. */
bool history_is_past(const char *dir, const char *version, char *since, size_t size)
{
    json_t *list = history_read(dir, NULL);
    bool past = false, known = false;
    for (size_t i = json_array_size(list); i-- > 0 && !known;) {
        const json_t *entry = json_array_get(list, i);
        if (!says(entry, "verdict", "pass") || says(entry, "kind", "rolling"))
            continue;
        past = says(entry, "from", version);
        known = past || says(entry, "name", version) || says(entry, "version", version) ||
                says(entry, "runs", version);
        if (past)
            snprintf(since, size, "%s", json_string_value(json_object_get(entry, "name")));
    }
    json_decref(list);
    return past;
}

/* --- writing --- */

static bool is_same(const json_t *one, const json_t *other)
{
    const json_t *time = json_object_get(one, "time");
    const char *way = json_is_string(time) ? "time" : "height";
    return json_equal(json_object_get(one, "name"), json_object_get(other, "name")) &&
           json_equal(json_object_get(one, way), json_object_get(other, way));
}

/* False: it says so already. */
static bool merge(json_t *list, json_t *entry)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        json_t *known = json_array_get(list, i);
        if (!is_same(known, entry))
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
    json_t *file = file_read(dir, &damaged, fault);
    int OPENED folder = damaged ? folder_open(dir, &missing, fault) : -1;
    if (folder >= 0 && renameat(folder, HISTORY_NAME, folder, ASIDE) == 0)
        file = file_read(dir, &damaged, fault);
    bool good = file && (!merge(json_object_get(file, "upgrades"), entry) ||
                         json_save(dir, HISTORY_NAME, json_incref(file), fault));
    json_decref(file);
    json_decref(entry);
    return good || fault_within(fault, dir);
}
