#define _XOPEN_SOURCE 700 /* realpath() */

#include "sim/devnet/dir.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "sim/devnet/internal.h"

/* --- names --- */

const char *devnet_dir_file(const struct devnet_dir *dir, const char *name,
                            char path[DEVNET_PATH_MAX])
{
    int size = snprintf(path, DEVNET_PATH_MAX, "%s/%s", dir->path, name);
    assert(size > 0 && size < DEVNET_PATH_MAX);
    (void)size;
    return path;
}

const char *devnet_node_file(const struct devnet_dir *dir, uint32_t node, const char *name,
                             char path[DEVNET_PATH_MAX])
{
    char place[128];
    (void)snprintf(place, sizeof place, "node/%u%s%s", node, name[0] ? "/" : "", name);
    return devnet_dir_file(dir, place, path);
}

uint16_t devnet_node_port(const struct devnet_dir *dir, uint32_t node)
{
    assert(node < devnet_count_nodes(dir) && dir->base_port + node <= UINT16_MAX);
    return (uint16_t)(dir->base_port + node);
}

/* --- settings.json --- */

static bool time_take(const char *text, int64_t *ms)
{
    return input_duration(text, ms) && *ms >= 1;
}

static bool socket_take(struct devnet_dir *dir, const char *text)
{
    bool own = text[0] != '/'; /* in DIR, which may have been moved */
    int size = snprintf(dir->socket, sizeof dir->socket, "%s%s%s", own ? dir->path : "",
                        own ? "/" : "", text);
    return *text && (size_t)size < sizeof dir->socket;
}

static bool node_take(struct devnet_dir *dir, uint32_t node, json_t *json)
{
    const char *key, *id;
    size_t key_size, id_size;
    uint8_t bytes[ADDRESS_SIZE];
    struct app_validator *validator = &dir->genesis.validators[node];
    return json_unpack(json, "{s:s%,s:s%}", "account_key", &key, &key_size, "node_id", &id,
                       &id_size) == 0 &&
           hex_decode(key, key_size, validator->account_key, ACCOUNT_PUBLIC_SIZE) &&
           account_public_check(validator->account_key) &&
           hex_decode(id, id_size, bytes, sizeof bytes) &&
           snprintf(dir->node_ids[node], DEVNET_NODE_ID_TEXT, "%s", id) == 40;
}

/* Reads the node id and the consensus key of a sentry from its entry in settings.json. */
static bool read_sentry(struct devnet_dir *dir, uint32_t node, json_t *json)
{
    const char *key, *id;
    size_t key_size;
    return json_unpack(json, "{s:s%,s:s}", "consensus_key", &key, &key_size, "node_id", &id) == 0 &&
           hex_decode(key, key_size, dir->sentries[node - dir->genesis.count].consensus_key,
                      ED25519_KEY_SIZE) &&
           snprintf(dir->node_ids[node], DEVNET_NODE_ID_TEXT, "%s", id) == 40;
}

static bool nodes_take(struct devnet_dir *dir, json_t *nodes)
{
    size_t count = json_array_size(nodes);
    if (count > DEVNET_NODES_MAX || count < dir->genesis.count)
        return false;
    dir->node_ids = array_new(count, sizeof *dir->node_ids);
    dir->sentry_count = (uint32_t)count - dir->genesis.count;
    for (uint32_t i = 0; i < count; i++)
        if (!(i < dir->genesis.count ? node_take : read_sentry)(dir, i, json_array_get(nodes, i)))
            return false;
    return true;
}

/* NULL, or the first value that is wrong. */
static const char *settings_take(struct devnet_dir *dir, json_t *json, json_error_t *error)
{
    const char *chain, *block, *empty, *propose, *socket;
    json_int_t version, port, min_validators, trustees;
    json_t *seed, *nodes;
    int guard;
    if (json_unpack_ex(json, error, 0,
                       "{s:I, s:s, s:I, s:s, s:s, s:s, s:I, s:b, s:I, s:o, s:s, s:o}", "version",
                       &version, "chain", &chain, "base_port", &port, "block_time", &block,
                       "empty_blocks", &empty, "timeout_propose", &propose, "min_validators",
                       &min_validators, "guard", &guard, "trustees", &trustees, "seed", &seed,
                       "socket", &socket, "nodes", &nodes) != 0)
        return error->text;
    dir->driver = chain_driver_named(chain);
    dir->base_port = (uint16_t)port;
    dir->min_validators = (uint64_t)min_validators;
    dir->genesis.trustees = (uint32_t)trustees;
    dir->genesis.properties.guard = guard;
    dir->seeded = json_is_string(seed);
    const struct {
        const char *name;
        bool good;
    } values[] = {
        {"version (1 expected)", version == 1},
        {"chain", dir->driver && dir->driver->kind == dir->genesis.kind},
        {"base_port", port >= 0 && port + (json_int_t)json_array_size(nodes) - 1 <= UINT16_MAX},
        {"block_time", time_take(block, &dir->block_time_ms)},
        {"empty_blocks", time_take(empty, &dir->empty_blocks_ms)},
        {"timeout_propose", time_take(propose, &dir->timeout_propose_ms)},
        {"min_validators", min_validators >= 0 && min_validators <= INT32_MAX},
        {"trustees", trustees >= 0 && trustees <= dir->genesis.count},
        {"seed",
         dir->seeded ? input_whole(json_string_value(seed), &dir->seed) : json_is_null(seed)},
        {"socket", socket_take(dir, socket)},
        {"nodes", nodes_take(dir, nodes)},
    };
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (!values[i].good)
            return values[i].name;
    return NULL;
}

static bool settings_read(struct devnet_dir *dir, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    json_error_t error;
    json_t *json = devnet_read_json(devnet_dir_file(dir, "settings.json", path), fault);
    if (!json)
        return false;
    const char *wrong = settings_take(dir, json, &error);
    json_decref(json);
    return !wrong ||
           fault_set(
               fault,
               "%s: %s: not a devnet's file; restore it, or start again in a different folder",
               path, wrong);
}

/* --- the whole --- */

bool devnet_dir_open(const char *path, struct devnet_dir *dir, struct fault *fault)
{
    char file[DEVNET_PATH_MAX];
    *dir = (struct devnet_dir){.path = realpath(path, NULL)};
    if (!dir->path)
        return fault_set(fault,
                         "%s: %s; pass a different one with --dir, or create a devnet with "
                         "`stagger devnet --dir DIR`",
                         path, errno == ENOENT ? "there is no such folder" : strerror(errno));
    bool good = true;
    if (strlen(dir->path) > DEVNET_DIR_MAX)
        good = fault_set(fault, "%.100s...: the name is too long; at most %d bytes expected",
                         dir->path, DEVNET_DIR_MAX);
    else if (!devnet_exists(devnet_dir_file(dir, "settings.json", file)))
        good =
            fault_set(fault, "%s: there is no devnet in it; `stagger devnet --dir DIR` creates one",
                      dir->path);
    good = good &&
           devnet_genesis_read(devnet_dir_file(dir, "genesis.json", file), false, &dir->genesis,
                               fault) &&
           settings_read(dir, fault);
    if (!good)
        devnet_dir_close(dir);
    return good;
}

void devnet_dir_close(struct devnet_dir *dir)
{
    devnet_genesis_clear(&dir->genesis);
    free(dir->node_ids);
    free(dir->path);
    *dir = (struct devnet_dir){0};
}
