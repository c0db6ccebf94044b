#include "node/backup/facts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/backup/folder.h"
#include "node/backup/outside.h"
#include "node/backup/tree_compare.h"
#include "node/home/signing_state.h"
#include "proto/base/json_file.h"

#define NAME "facts.json"
#define VERSION 1
#define BYTES_MAX 65536
#define FINGERPRINT_MAX 17

static const char *const health_names[] = {[BACKUP_UNKNOWN] = "",
                                           [BACKUP_SIGNING] = "signing",
                                           [BACKUP_IN_SYNC] = "in sync",
                                           [BACKUP_STUCK] = "stuck"};

const char *backup_health_name(enum backup_health health)
{
    return health_names[health];
}

/* Writes, in hex, a hash of the names, sizes and times of all files of the node's state. */
static void write_fingerprint(const struct backup *backup, char text[FINGERPRINT_MAX])
{
    struct place_outside place;
    uint64_t sum = tree_fingerprint(&(struct tree_part){backup->data, backup_left_out, NULL});
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++)
        if (place_outside(backup->tree.home, backup->data, i, &place))
            sum += tree_fingerprint(
                &(struct tree_part){place.path, NULL, place.only[0] ? place.only : NULL});
    snprintf(text, FINGERPRINT_MAX, "%016" PRIx64, sum);
}

/* Returns a new JSON object with the path of each part of the node's state that is outside of the
 * data folder, such as "wasm" or "db_dir". */
static json_t *list_outside_paths(const struct backup *backup)
{
    json_t *places = json_object();
    struct place_outside place;
    char path[PLACE_MAX + NAME_MAX + 16];
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++) {
        if (!place_outside(backup->tree.home, backup->data, i, &place))
            continue;
        snprintf(path, sizeof path, "%s%s%s", place.path, *place.wal[0] ? "/" : "", place.wal[0]);
        (void)json_object_set_new(places, place.name, json_string(path));
    }
    return places;
}

bool backup_facts_write(const struct backup *backup, int outside, struct fault *fault)
{
    char fingerprint[FINGERPRINT_MAX];
    uint64_t height = backup->node.height;
    write_fingerprint(backup, fingerprint);
    json_t *facts =
        json_pack("{s:i, s:o, s:s, s:s, s:o}", "version", VERSION, "height",
                  json_number(height > 0 ? height : place_signed_height(backup->tree.home)), "node",
                  health_names[backup->node.health], "fingerprint", fingerprint, "places",
                  list_outside_paths(backup));
    if (*backup->node.version)
        json_object_set_new(facts, "installed", json_text(backup->node.version));
    const struct signing_owner owner = signing_owner_read(backup->tree.home);
    if (*owner.network)
        json_object_set_new(facts, "network", json_text(owner.network));
    char *text = json_dumps(facts, JSON_COMPACT);
    bool good = text && file_put(outside, NAME, text, strlen(text), true, fault) == FILE_PUT;
    free(text);
    json_decref(facts);
    return good || fault_within(fault, NAME);
}

/* Returns the facts.json of the backup at `path`, or NULL. */
static json_t *load_facts(const char *path)
{
    char file[PATH_MAX + 64], error[INPUT_ERROR_MAX];
    snprintf(file, sizeof file, "%s/" BACKUP_OUTSIDE "/" NAME, path);
    return json_file_read(file, BYTES_MAX, error);
}

struct backup_node backup_facts_read(const char *path)
{
    json_t *facts = load_facts(path);
    struct backup_node node = {.height = (uint64_t)in_number(facts, "height")};
    snprintf(node.version, sizeof node.version, "%s", in_text(facts, "installed"));
    for (enum backup_health health = BACKUP_SIGNING; health <= BACKUP_STUCK; health++)
        if (strcmp(in_text(facts, "node"), health_names[health]) == 0)
            node.health = health;
    json_decref(facts);
    return node;
}

bool backup_facts_are_current(const struct backup *backup, const char *path)
{
    char fingerprint[FINGERPRINT_MAX];
    json_t *facts = load_facts(path);
    write_fingerprint(backup, fingerprint);
    bool same = strcmp(in_text(facts, "fingerprint"), fingerprint) == 0;
    json_decref(facts);
    return same;
}

bool backup_is_in_place(const struct backup *backup, const char *path)
{
    struct place_outside place;
    char copy[PATH_MAX + 64];
    json_t *facts = load_facts(path), *places = list_outside_paths(backup);
    bool is_same = json_equal(json_object_get(facts, "places"), places) &&
                   tree_is_copy(&(struct tree_part){backup->data, backup_left_out, NULL}, path);
    json_decref(facts);
    json_decref(places);
    for (unsigned i = 0; is_same && i < PLACES_OUTSIDE; i++) {
        if (!place_outside(backup->tree.home, backup->data, i, &place))
            continue;
        snprintf(copy, sizeof copy, "%s/" BACKUP_OUTSIDE "/%s", path, place.name);
        is_same = tree_is_copy(
            &(struct tree_part){place.path, NULL, place.only[0] ? place.only : NULL}, copy);
    }
    return is_same;
}

bool backup_facts_are_of_other_genesis(const struct backup *backup, const char *path)
{
    const struct signing_owner now = signing_owner_read(backup->tree.home);
    struct signing_owner then = now;
    json_t *facts = load_facts(path);
    snprintf(then.network, sizeof then.network, "%s", in_text(facts, "network"));
    json_decref(facts);
    return signing_compare_owners(&then, &now) != OWNER_SAME;
}

bool backup_facts_are_of_chain(const char *path, const char *chain_id)
{
    struct signing_owner owner = {.key = ""};
    char own[CHAIN_ID_MAX];
    json_t *facts = load_facts(path);
    snprintf(owner.network, sizeof owner.network, "%s", in_text(facts, "network"));
    json_decref(facts);
    signing_owner_get_chain_id(&owner, own);
    return *own && strcmp(own, chain_id) == 0;
}

bool backup_facts_find_place(const char *path, struct place_outside *place)
{
    json_t *facts = load_facts(path);
    const char *recorded = in_text(json_object_get(facts, "places"), place->name);
    bool known = *recorded == '/';
    if (known)
        place_set_path(place, recorded);
    json_decref(facts);
    return known;
}
