/* Remembers the validators' monikers, because a halted node might not answer the query for them.
 * An agent keeps them in a file, so that it knows them even if it starts during a halt. */
#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/rollcall/internal.h"
#include "proto/base/encoding.h"
#include "proto/base/json_file.h"
#include "proto/base/stranger.h"

#define NAMES_FILE "names.json"
#define NAMES_MAX ((size_t)2 * REPLY_MEMBERS_MAX)
#define NAMES_FILE_MAX ((size_t)16 << 20)

/* Stores a moniker under an address in hex. Returns whether it is new. */
static bool store_name(struct names *names, const char *address, const char *moniker)
{
    struct chain_name name;
    snprintf(name.moniker, sizeof name.moniker, "%s", moniker);
    stranger_disarm_text(name.moniker);
    if (!*name.moniker || strcmp(in_text(names->monikers, address), name.moniker) == 0)
        return false;
    json_set(names->monikers, address, json_text(name.moniker));
    return true;
}

/* Reads the names of the last run. A file that is missing or damaged has none. */
static void load_names(struct names *names)
{
    char path[PATH_MAX], error[INPUT_ERROR_MAX];
    snprintf(path, sizeof path, "%s/" NAMES_FILE, names->folder);
    json_t *kept = json_file_read(path, NAMES_FILE_MAX, error), *moniker;
    const char *address;
    json_object_foreach(kept, address, moniker)
    {
        if (json_is_string(moniker))
            (void)store_name(names, address, json_string_value(moniker));
    }
    json_decref(kept);
}

void names_open(struct names *names, const char *folder)
{
    *names = (struct names){.monikers = json_object(), .folder = folder ? strdup(folder) : NULL};
    assert(names->monikers);
    if (names->folder)
        load_names(names);
}

void names_close(struct names *names)
{
    json_decref(names->monikers);
    free(names->folder);
    *names = (struct names){0};
}

bool names_learn(struct names *names, const struct chain_facts *facts)
{
    char address[HEX_TEXT(ADDRESS_SIZE)];
    bool has_news = false;
    if (!facts->records_at.known || facts->records_at.read_ms == names->learnt_ms)
        return false;
    names->learnt_ms = facts->records_at.read_ms;
    if (json_object_size(names->monikers) + facts->record_count > NAMES_MAX)
        (void)json_object_clear(names->monikers);
    for (uint32_t i = 0; i < facts->record_count; i++) {
        hex_encode_upper(facts->records[i].consensus, ADDRESS_SIZE, address);
        has_news |= store_name(names, address, facts->records[i].moniker);
    }
    /* If that fails, the next start shows addresses until a node tells the names. */
    if (has_news && names->folder)
        (void)!light_save_json(names->folder, NAMES_FILE, json_incref(names->monikers), NULL);
    return has_news;
}

const char *names_find(const struct names *names, const uint8_t address[ADDRESS_SIZE])
{
    char key[HEX_TEXT(ADDRESS_SIZE)];
    hex_encode_upper(address, ADDRESS_SIZE, key);
    return in_text(names->monikers, key);
}
