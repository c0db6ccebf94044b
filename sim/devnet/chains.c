/* Manages the chains of a devnet: its original one, and those that nodes have started from a
 * different genesis. A chain's name is the hash of its genesis, and all zeros for the original. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include <openssl/sha.h>

#include "proto/base/encoding.h"
#include "sim/devnet/app/store.h"
#include "sim/devnet/internal.h"

static const uint8_t original_chain[HASH_SIZE];

/* Writes the path of the file `name` of the chain dir->chain to `path`, and returns it. */
const char *devnet_chain_file(const struct devnet_dir *dir, const char *name,
                              char path[DEVNET_PATH_MAX])
{
    char chain[HEX_TEXT(HASH_SIZE)], inner[HEX_TEXT(HASH_SIZE) + 32];
    bool is_original = memcmp(dir->chain, original_chain, HASH_SIZE) == 0;
    if (is_original && strcmp(name, "genesis.json") == 0)
        return devnet_dir_file(dir, name, path);
    hex_encode(dir->chain, HASH_SIZE, chain);
    (void)snprintf(inner, sizeof inner, "chain/%s%s%.20s", is_original ? "" : chain,
                   is_original ? "" : "/", name);
    return devnet_dir_file(dir, inner, path);
}

/* Computes the SHA-256 of a genesis in canonical JSON, so that its formatting does not matter.
 * Returns false if it is NULL or cannot be serialized. */
static bool hash_genesis(const json_t *genesis, uint8_t name[HASH_SIZE])
{
    char *text = genesis ? json_dumps(genesis, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    if (text)
        (void)SHA256((const uint8_t *)text, strlen(text), name);
    free(text);
    return text != NULL;
}

/* Computes that without the version that a genesis of KIRA names, which sekaid checks and does not
 * store. */
static bool hash_state(const json_t *genesis, uint8_t name[HASH_SIZE])
{
    json_t *copy = json_deep_copy(genesis);
    (void)json_object_del(json_object_get(json_object_get(copy, "app_state"), "upgrade"),
                          "version");
    bool good = hash_genesis(copy, name);
    json_decref(copy);
    return good;
}

/* Sets `name` to the name of the chain that starts from this genesis, and creates the chain's
 * folder if it is new. */
bool devnet_chain_add(const struct devnet_dir *dir, const json_t *genesis, uint8_t name[HASH_SIZE],
                      struct fault *fault)
{
    struct devnet_dir other = {.path = dir->path};
    uint8_t first[HASH_SIZE];
    char path[DEVNET_PATH_MAX];
    json_t *begun = devnet_read_json(devnet_dir_file(dir, "genesis.json", path), fault);
    bool good = begun && hash_genesis(begun, first) && hash_genesis(genesis, name);
    json_decref(begun);
    if (!good)
        return false;
    if (memcmp(name, first, HASH_SIZE) == 0) {
        memset(name, 0, HASH_SIZE);
        return true;
    }
    memcpy(other.chain, name, HASH_SIZE);
    if (devnet_exists(devnet_chain_file(&other, "genesis.json", path)))
        return true;
    if (!hash_state(genesis, name)) /* earlier releases have named a chain as above */
        return false;
    memcpy(other.chain, name, HASH_SIZE);
    if (devnet_exists(devnet_chain_file(&other, "genesis.json", path)))
        return true;
    if (!devnet_make_folder(devnet_chain_file(&other, "", path), fault))
        return false;
    json_t *whole = json_deep_copy(genesis);
    if (dir->genesis.kind != CHAIN_KIRA)
        app_dcl_set(whole);
    return devnet_write_json(devnet_chain_file(&other, "genesis.json", path), 0600, whole, fault);
}

/* Gives each node of a later chain (`view`) the account key and node id that it has in the
 * devnet, because only the devnet's settings hold those. Fails for a validator that is not the
 * devnet's. */
static bool copy_validator_keys(const struct devnet_dir *dir, struct devnet_dir *view,
                                struct fault *fault)
{
    for (uint32_t v = 0; v < view->genesis.count; v++) {
        struct app_validator *validator = &view->genesis.validators[v];
        uint32_t node = 0;
        uint8_t address[ACCOUNT_ADDRESS_SIZE];
        for (; node < dir->genesis.count; node++) {
            account_address(dir->genesis.validators[node].account_key, address);
            if (memcmp(address, validator->account, ACCOUNT_ADDRESS_SIZE) == 0)
                break;
        }
        if (node == dir->genesis.count || v >= DEVNET_NODES_MAX)
            return fault_set(
                fault,
                "genesis.json: validator %u does not belong to this devnet; a state that was "
                "exported from it expected",
                v);
        memcpy(validator->account_key, dir->genesis.validators[node].account_key,
               ACCOUNT_PUBLIC_SIZE);
        memcpy(view->node_ids[v], dir->node_ids[node], DEVNET_NODE_ID_TEXT);
    }
    if (devnet_count_nodes(view) > DEVNET_NODES_MAX)
        return fault_set(fault, "genesis.json: it has too many validators");
    memcpy(view->node_ids + view->genesis.count, dir->node_ids + dir->genesis.count,
           dir->sentry_count * sizeof *dir->node_ids);
    return true;
}

/* --- which nodes hold a chain's blocks --- */

/* Returns whether the data of any of the devnet's nodes belong to this chain. */
static bool is_chain_held_by_any_node(const struct devnet_dir *dir, const uint8_t name[HASH_SIZE])
{
    char home[DEVNET_PATH_MAX];
    struct devnet_data data;
    struct fault ignored;
    bool held = false;
    for (uint32_t i = 0; i < devnet_count_nodes(dir) && !held; i++)
        held = devnet_data_read(devnet_node_file(dir, i, "", home), &data, &ignored) &&
               data.begun && memcmp(data.chain, name, HASH_SIZE) == 0;
    return held;
}

/* Binds a home's empty data to the chain data->chain. If no node holds that chain, its blocks are
 * lost, so they are deleted and it starts again. The original chain keeps its blocks. */
bool devnet_chain_hold(const struct devnet_dir *dir, const char *home, struct devnet_data *data,
                       struct fault *fault)
{
    struct devnet_dir other = {.path = dir->path};
    char path[DEVNET_PATH_MAX];
    memcpy(other.chain, data->chain, HASH_SIZE);
    /* The lock is needed because all nodes might start at once. */
    int lock = open(devnet_chain_file(&other, "genesis.json", path), O_RDONLY | O_CLOEXEC);
    bool good = lock >= 0 && devnet_lock_wait(lock);
    if (good && memcmp(data->chain, original_chain, HASH_SIZE) != 0 &&
        !is_chain_held_by_any_node(dir, data->chain)) {
        (void)unlink(devnet_chain_file(&other, "proposal.json", path));
        (void)unlink(devnet_chain_file(&other, "blocks.log", path));
    }
    data->begun = true;
    good = good ? devnet_data_write(home, data, fault)
                : fault_set(fault, "%s: %s", path, strerror(errno));
    if (lock >= 0)
        (void)close(lock);
    return good;
}

/* --- a chain that forks by skipping an upgrade --- */

#define FORK_KEY "devnet" /* in its genesis: {"parent": NAME, "skipped": [HEIGHT, ...]} */

/* Reads the parent chain and the skipped upgrade heights from a forked chain's genesis. Returns
 * true for a genesis without that marker, and false if it is malformed. */
static bool read_fork_marker(const json_t *genesis, uint8_t parent[HASH_SIZE],
                             int64_t skipped[APP_SKIPS_MAX])
{
    const json_t *parted = json_object_get(genesis, FORK_KEY), *height;
    const json_t *name = json_object_get(parted, "parent");
    size_t i;
    json_array_foreach(json_object_get(parted, "skipped"), i, height)
    {
        if (i < APP_SKIPS_MAX)
            skipped[i] = json_integer_value(height);
    }
    return !parted ||
           (json_is_string(name) &&
            hex_decode(json_string_value(name), json_string_length(name), parent, HASH_SIZE));
}

/* Returns the height of the latest stored block of this chain, or 0 if it has none. */
static int64_t read_chain_height(const struct devnet_dir *view)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    struct store *store = store_open(devnet_chain_file(view, "blocks.log", path), false, &fault);
    int64_t head = store ? store_head(store) : 0;
    store_close(&store);
    return head;
}

/* Adds the chain that forks from `view` by skipping the upgrade at `height`, and sets `name` to its
 * name. */
static bool add_forked_chain(const struct devnet_dir *view, int64_t height, uint8_t name[HASH_SIZE],
                             struct fault *fault)
{
    char path[DEVNET_PATH_MAX], parent[HEX_TEXT(HASH_SIZE)];
    json_t *genesis = devnet_read_json(devnet_chain_file(view, "genesis.json", path), fault);
    json_t *skipped = json_array();
    hex_encode(view->chain, HASH_SIZE, parent);
    for (uint32_t i = 0; i < APP_SKIPS_MAX && view->genesis.skipped[i] > 0; i++)
        (void)json_array_append_new(skipped, json_integer(view->genesis.skipped[i]));
    (void)json_array_append_new(skipped, json_integer(height));
    (void)json_object_set_new(genesis, FORK_KEY,
                              json_pack("{s:s, s:o}", "parent", parent, "skipped", skipped));
    bool good = genesis && devnet_chain_add(view, genesis, name, fault);
    json_decref(genesis);
    return good;
}

/* Applies --unsafe-skip-upgrades: if the chain has reached `height` and the data have not executed
 * that upgrade, it moves them to a fork that skips it. */
bool devnet_chain_skip(const struct devnet_dir *dir, struct devnet_data *data, int64_t height,
                       struct fault *fault)
{
    struct devnet_dir view;
    if (height <= data->upgraded)
        return true;
    if (!devnet_chain_open(dir, data->chain, &view, fault))
        return false;
    bool good = true;
    if (read_chain_height(&view) >= height) {
        good = add_forked_chain(&view, height, data->chain, fault);
        data->upgraded = height;
    }
    devnet_dir_close(&view);
    return good;
}

/* --- a chain as its nodes see it --- */

/* Fills `view` with a copy of the devnet that has the genesis and the files of the named chain.
 * After success the caller closes it with devnet_dir_close(). */
bool devnet_chain_open(const struct devnet_dir *dir, const uint8_t name[HASH_SIZE],
                       struct devnet_dir *view, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    bool other = memcmp(name, original_chain, HASH_SIZE) != 0;
    *view = *dir;
    memcpy(view->chain, name, HASH_SIZE);
    view->path = strdup(dir->path);
    view->node_ids = array_new(DEVNET_NODES_MAX, sizeof *view->node_ids);
    view->genesis =
        (struct app_genesis){.kind = dir->genesis.kind, .trustees = dir->genesis.trustees};
    bool good = devnet_genesis_read(devnet_chain_file(view, "genesis.json", path), other,
                                    &view->genesis, fault) &&
                copy_validator_keys(dir, view, fault);
    json_t *genesis = good ? devnet_read_json(path, fault) : NULL;
    good = genesis && (read_fork_marker(genesis, view->parent, view->genesis.skipped) ||
                       fault_set(fault, "%s: " FORK_KEY ": not as a node wrote it", path));
    json_decref(genesis);
    view->genesis.properties.guard = dir->genesis.properties.guard;
    if (!good)
        devnet_dir_close(view);
    return good;
}
