/* Maps an archive's paths to the node's folders (shape.h). */
#include "node/snapshot/shape.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"
#include "node/base/disk.h"
#include "node/home/databases.h"
#include "proto/base/text.h"

#define CONTRACTS "wasm"

/* Patterns of the names that are taken at no depth. */
static const char *const unwanted[] = {
    /* what belongs to the node that the snapshot was made of */
    "priv_validator*", "node_key*", "*_key.json", "keyring*", "config", "*.toml", "genesis.json",
    "addrbook.json", "cs.wal", "upgrade-info.json*", "cosmovisor", "data-backup-*",
    "data-replaced-*",
    /* machine code, which the node would run */
    "*.module",
    /* what belongs to stagger, to a file system or to macOS */
    ".stagger*", "lost+found", "._*", nullptr};

/* The folders among the contracts in which CosmWasm keeps what it has compiled. */
static const char *const compiled[] = {"cache", "modules", nullptr};

/* The databases without which no node runs, if it has them at all. Sei keeps CometBFT's in a
 * folder. */
static const char *const needed[] = {"application.db", "blockstore.db", "state.db", "tendermint",
                                     nullptr};

/* --- paths --- */

/* Writes the first name of a path, and returns what follows its slash. */
static const char *split_first_name(const char *path, char name[SHAPE_PATH_MAX])
{
    const size_t length = strcspn(path, "/");
    (void)snprintf(name, SHAPE_PATH_MAX, "%.*s", (int)length, path);
    return path + length + (path[length] == '/');
}

static bool has_any_name(const char *path, const char *const *patterns)
{
    char name[SHAPE_PATH_MAX];
    while (*path) {
        path = split_first_name(path, name);
        if (tree_takes(nullptr, patterns, name))
            return true;
    }
    return false;
}

/* Returns what follows the folder `name` at the beginning of a path, or NULL. */
static const char *skip_folder(const char *path, const char *name)
{
    return place_is_within(path, name) ? path + strlen(name) : nullptr;
}

bool shape_accept_name(const char *name, char path[SHAPE_PATH_MAX])
{
    return name && *name != '/' && unpack_normalize_path(name, path) && *path &&
           !has_any_name(path, unwanted) && !strstr(path, "/cache/modules");
}

/* --- the node's side --- */

/* Writes the path at which the node has the entry `name` of a usual data folder. */
static const char *locate_entry(const struct shape *shape, const char *name, char path[PATH_MAX])
{
    char real[PATH_MAX];
    if (*shape->db_dir && text_ends_with(name, ".db")) {
        const bool is_cometbfts = databases_is_of_node(name) && strcmp(name, "application.db") != 0;
        (void)snprintf(path, PATH_MAX, "%.3000s/%s", shape->db_dir, name);
        if (is_cometbfts || disk_allows(path, F_OK))
            return path;
    }
    (void)snprintf(path, PATH_MAX, "%.3000s/%s", shape->backup->data, name);
    if (tree_takes(nullptr, place_links, name) && realpath(path, real))
        memcpy(path, real, strlen(real) + 1);
    return path;
}

/* Finds the node's folder of contracts, in its data or next to them. */
static bool find_contracts(const struct shape *shape, bool is_in_data, char folder[PATH_MAX])
{
    char path[PATH_MAX];
    const struct backup *backup = shape->backup;
    return disk_join_path(path, is_in_data ? backup->data : backup->tree.home, CONTRACTS,
                          nullptr) &&
           realpath(path, folder);
}

/* Writes the folder that gets the archive's contracts. Each chain has its own place for them, so the
 * archive's counts only if the node has both or neither. */
static bool choose_contracts(struct shape *shape, bool is_in_data, char folder[PATH_MAX],
                             struct fault *fault)
{
    if (find_contracts(shape, is_in_data, folder) || find_contracts(shape, !is_in_data, folder))
        return true;
    if (is_in_data)
        return disk_join_path(folder, shape->backup->data, CONTRACTS, fault);
    return snapshot_add_contracts(shape->backup, shape->sites, fault) &&
           (find_contracts(shape, false, folder) || disk_fault(CONTRACTS, fault));
}

/* Writes where a path of the node is among the snapshot's folders. Returns false if no site has
 * it. */
static bool stage_path(const struct shape *shape, const char *live, char staged[PATH_MAX])
{
    const struct snapshot_site *site = snapshot_find_site(shape->sites, live);
    return site && snprintf(staged, PATH_MAX, "%s%s", site->arriving,
                            live + strlen(site->place.path)) < PATH_MAX;
}

struct shape shape_begin(const struct backup *backup, struct snapshot_sites *sites)
{
    struct shape shape = {.backup = backup, .sites = sites, .has_other_databases = true};
    char path[PATH_MAX];
    if (!place_find_db_dir(backup->tree.home, shape.db_dir) ||
        disk_same(shape.db_dir, backup->data))
        *shape.db_dir = '\0';
    for (const char *const *name = needed; *name; name++)
        shape.has_other_databases &= !disk_allows(locate_entry(&shape, *name, path), F_OK);
    return shape;
}

/* --- the archive's side --- */

/* A node with databases of its own kind shows their names by its data. */
static bool is_database(const struct shape *shape, const char *name)
{
    char path[PATH_MAX];
    if (databases_is_of_node(name) || tree_takes(nullptr, needed, name))
        return true;
    return shape->has_other_databases && strcmp(name, CONTRACTS) != 0 &&
           disk_allows(locate_entry(shape, name, path), F_OK);
}

/* Takes the folder above a database for the root, if it is at the top or is called "data". A
 * database elsewhere can be a sidecar's. */
static void look_for_root(struct shape *shape, const char *path)
{
    char name[SHAPE_PATH_MAX];
    bool is_in_data = false;
    const char *at = path;
    for (unsigned depth = 0; *at && !shape->has_root; depth++) {
        const char *next = split_first_name(at, name);
        shape->has_root = (depth <= 1 || is_in_data) && is_database(shape, name);
        (void)snprintf(shape->root, sizeof shape->root, "%.*s", (int)(at - path), path);
        is_in_data = strcmp(name, "data") == 0;
        at = next;
    }
}

/* Returns the part of a path below the folder of contracts that is next to the root, or NULL. */
static const char *skip_contracts_next_to_root(const struct shape *shape, const char *path)
{
    size_t above = strlen(shape->root);
    if (above == 0)
        return nullptr;
    for (above--; above > 0 && shape->root[above - 1] != '/';)
        above--;
    return strncmp(path, shape->root, above) == 0 ? skip_folder(path + above, CONTRACTS) : nullptr;
}

static bool is_contract(const char *path)
{
    return !has_any_name(path, compiled) && !text_ends_with(path, ".lock");
}

enum shape_answer shape_place_entry(struct shape *shape, const char *path, bool is_folder,
                                    char staged[PATH_MAX], struct fault *fault)
{
    char name[SHAPE_PATH_MAX], folder[PATH_MAX], live[PATH_MAX + SHAPE_PATH_MAX];
    look_for_root(shape, path);
    if (!shape->has_root)
        return SHAPE_HOLD;
    const size_t length = strlen(shape->root);
    const char *in_data = strncmp(path, shape->root, length) == 0 ? path + length : nullptr;
    const char *rest =
        in_data ? skip_folder(in_data, CONTRACTS) : skip_contracts_next_to_root(shape, path);
    if (rest ? has_any_name(rest, compiled) : !in_data)
        return SHAPE_LEAVE_OUT;
    if (rest && !choose_contracts(shape, in_data != nullptr, folder, fault))
        return SHAPE_FAULT;
    shape->has_contracts |= rest && !is_folder && is_contract(rest);
    if (!rest) {
        (void)split_first_name(in_data, name);
        rest = in_data + strlen(name);
        locate_entry(shape, name, folder);
    }
    (void)snprintf(live, sizeof live, "%s%s", folder, rest);
    return stage_path(shape, live, staged) ? SHAPE_TAKE : SHAPE_LEAVE_OUT;
}

/* --- the whole --- */

static bool pass_over_all_but_contracts(void *owner, const char *path)
{
    (void)owner;
    return !is_contract(path);
}

static bool has_node_contracts(const struct shape *shape, bool is_in_data)
{
    char folder[PATH_MAX];
    return find_contracts(shape, is_in_data, folder) &&
           !tree_visit_paths(&(struct tree_part){.path = folder}, pass_over_all_but_contracts,
                             nullptr);
}

/* Returns whether anything has arrived for the database at this path of the node. */
static bool has_database_arrived(const struct shape *shape, const char *database)
{
    char inside[PATH_MAX + 2], staged[PATH_MAX];
    struct stat about;
    (void)snprintf(inside, sizeof inside, "%s/x", database); /* it can be a site itself */
    if (!stage_path(shape, inside, staged))
        return false;
    *strrchr(staged, '/') = '\0';
    return stat(staged, &about) == 0 && (S_ISREG(about.st_mode) || snapshot_has_files(staged));
}

bool shape_check_whole(const struct shape *shape, struct fault *fault)
{
    char path[PATH_MAX];
    if (!shape->has_root)
        return fault_set(fault, "it has none of the node's databases, such as blockstore.db");
    for (const char *const *name = needed; *name; name++)
        if (disk_allows(locate_entry(shape, *name, path), F_OK) &&
            !has_database_arrived(shape, path))
            return fault_set(fault, "it lacks the node's database %s", *name);
    if (!shape->has_contracts &&
        (has_node_contracts(shape, false) || has_node_contracts(shape, true)))
        return fault_set(fault, "it has no contracts, and this node has some: take a snapshot that "
                                "includes the folder " CONTRACTS);
    return true;
}
