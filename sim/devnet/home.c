/* Creates the home directories of a devnet's nodes, and reads their chain.json and config.toml. */
#include "sim/devnet/home.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/node_config.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "sim/devnet/internal.h"

#define CHAIN_FILE "data/chain.json"
#define DEFAULT_VOTE_S 300 /* sekaid's own */

const char *devnet_home_file(const char *home, const char *place, char path[DEVNET_PATH_MAX])
{
    (void)snprintf(path, DEVNET_PATH_MAX, "%.4000s/%.60s", home, place);
    return path;
}

/* --- chain.json --- */

bool devnet_data_read(const char *home, struct devnet_data *data, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    const char *chain;
    size_t size;
    json_int_t upgraded, spoilt;
    *data = (struct devnet_data){0};
    if (!devnet_exists(devnet_home_file(home, CHAIN_FILE, path)))
        return true;
    json_t *json = devnet_read_json(path, fault);
    if (!json)
        return false;
    data->begun = json_unpack(json, "{s:s%, s:I, s:I}", "chain", &chain, &size, "upgraded",
                              &upgraded, "spoilt", &spoilt) == 0 &&
                  hex_decode(chain, size, data->chain, HASH_SIZE);
    if (data->begun) {
        data->upgraded = upgraded;
        data->spoilt = spoilt;
    }
    json_decref(json);
    return data->begun ||
           fault_set(fault, "%s: not as a node wrote it; put the data of a backup back", path);
}

bool devnet_data_write(const char *home, const struct devnet_data *data, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], chain[HEX_TEXT(HASH_SIZE)], text[256];
    hex_encode(data->chain, HASH_SIZE, chain);
    (void)snprintf(text, sizeof text,
                   "{\"chain\": \"%s\", \"upgraded\": %" PRId64 ", \"spoilt\": %" PRId64 "}\n",
                   chain, data->upgraded, data->spoilt);
    return devnet_make_folder(devnet_home_file(home, "data", path), fault) &&
           devnet_write_alone(devnet_home_file(home, CHAIN_FILE, path), 0600, text, fault);
}

bool devnet_home_chain(const struct devnet_dir *dir, const char *home, struct devnet_data *data,
                       struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    if (!devnet_data_read(home, data, fault) || data->begun)
        return data->begun;
    if (!devnet_exists(devnet_home_file(home, "config/genesis.json", path)))
        return true; /* an older release made this home; it knew only the original chain */
    json_t *genesis = devnet_read_json(path, fault);
    bool good = genesis && devnet_chain_add(dir, genesis, data->chain, fault);
    json_decref(genesis);
    return good;
}

/* --- config.toml --- */

static const char CONFIG[] = "# a node of a devnet reads [rpc] laddr and [mempool] size\n"
                             "moniker = \"%s\"\n"
                             "db_dir = \"data\"\n\n"
                             "[rpc]\n"
                             "laddr = \"tcp://127.0.0.1:%u\"\n"
                             "pprof_laddr = \"\"\n\n"
                             "[p2p]\n"
                             "laddr = \"tcp://127.0.0.1:0\"\n"
                             "persistent_peers = \"\"\n\n"
                             "[mempool]\n"
                             "size = 5000\n\n"
                             "[consensus]\n"
                             "wal_file = \"data/cs.wal/wal\"\n"
                             "%s"
                             "double_sign_check_height = 0\n";

#define REST_MS 120000 /* between empty blocks; shorter times only speed up a test */

/* Writes the home's config.toml, with this name, RPC port and time between empty blocks, and its
 * app.toml. */
static bool write_config_files(const char *home, const char *moniker, uint16_t port,
                               int64_t empty_ms, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], rest[100] = "", text[sizeof CONFIG + sizeof rest + 128];
    if (empty_ms >= REST_MS)
        (void)snprintf(rest, sizeof rest,
                       "create_empty_blocks = false\ncreate_empty_blocks_interval = \"%llds\"\n",
                       (long long)(empty_ms / 1000));
    (void)snprintf(text, sizeof text, CONFIG, moniker, port, rest);
    return devnet_write(devnet_home_file(home, "config/config.toml", path), 0600, text, fault) &&
           devnet_write(devnet_home_file(home, "config/app.toml", path), 0600,
                        "minimum-gas-prices = \"0stake\"\n", fault);
}

uint16_t devnet_home_port(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    const char *colon = node_config_value(home, "rpc.laddr", value) ? strrchr(value, ':') : NULL;
    uint64_t port;
    return colon && input_whole(colon + 1, &port) && port <= UINT16_MAX ? (uint16_t)port : 0;
}

bool devnet_home_is_open(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    return node_config_value(home, "rpc.laddr", value) && strstr(value, "//0.0.0.0:");
}

uint32_t devnet_home_pool(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t size;
    bool given = node_config_value(home, "mempool.size", value) && input_whole(value, &size);
    return given && size < DEVNET_POOL_MAX ? (uint32_t)size : DEVNET_POOL_MAX;
}

/* --- creating homes --- */

bool devnet_home_folders(const char *home, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    return devnet_make_folder(home, fault) &&
           devnet_make_folder(devnet_home_file(home, "config", path), fault) &&
           devnet_make_folder(devnet_home_file(home, "data", path), fault);
}

/* Moves a file from HOME/name, where older releases kept it, to HOME/place, and leaves a link
 * behind. A real file at the old path is the newer one, and wins. */
static bool migrate_legacy_file(const char *home, const char *name, const char *place,
                                struct fault *fault)
{
    char old[DEVNET_PATH_MAX], new[DEVNET_PATH_MAX];
    struct stat state;
    devnet_home_file(home, name, old);
    devnet_home_file(home, place, new);
    bool there = lstat(old, &state) == 0;
    if (there && S_ISLNK(state.st_mode))
        return true;
    if ((!there || rename(old, new) == 0) && (symlink(place, old) == 0 || errno == EEXIST))
        return true;
    return fault_set(fault, "%s: cannot be moved to %s: %s", old, place, strerror(errno));
}

static bool copy_genesis_if_missing(const struct devnet_dir *dir, const char *home,
                                    struct fault *fault)
{
    char from[DEVNET_PATH_MAX], to[DEVNET_PATH_MAX];
    if (devnet_exists(devnet_home_file(home, "config/genesis.json", to)))
        return true;
    json_t *json = devnet_read_json(devnet_dir_file(dir, "genesis.json", from), fault);
    return json && devnet_write_json(to, 0600, json, fault);
}

bool devnet_homes_make(const struct devnet_dir *dir, struct fault *fault)
{
    char home[DEVNET_PATH_MAX], moniker[32];
    int64_t empty_ms = dir->genesis.kind == CHAIN_DCL ? dir->empty_blocks_ms : 0;
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++) {
        uint16_t port = devnet_node_port(dir, i);
        (void)devnet_node_file(dir, i, "", home);
        (void)snprintf(moniker, sizeof moniker, "node-%u", i);
        if (!devnet_home_folders(home, fault) ||
            !migrate_legacy_file(home, "priv_validator_key.json", "config/priv_validator_key.json",
                                 fault) ||
            !migrate_legacy_file(home, "node_key.json", "config/node_key.json", fault) ||
            !migrate_legacy_file(home, "priv_validator_state.json",
                                 "data/priv_validator_state.json", fault) ||
            !copy_genesis_if_missing(dir, home, fault) ||
            (devnet_home_port(home) != port &&
             !write_config_files(home, moniker, port, empty_ms, fault)))
            return false;
    }
    return true;
}

bool devnet_home_init(const char *home, const struct chain_driver *driver, const char *chain_id,
                      const char *version, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    struct devnet_seat seat;
    const struct devnet_plan plan = {
        .driver = driver,
        .chain_id = chain_id,
        .time_ms = time(NULL) * INT64_C(1000),
        .min_validators = 1,
        .proposal_s = DEFAULT_VOTE_S,
        .enactment_s = DEFAULT_VOTE_S,
    };
    bool good = devnet_home_folders(home, fault) && devnet_seat_make(&seat, 0, false, 0, fault) &&
                devnet_seat_write(&seat, home, false, fault) &&
                write_config_files(home, "node", 26657, 0, fault);
    devnet_seat_clear(&seat);
    if (!good)
        return false;
    json_t *genesis = devnet_genesis_make(&plan);
    json_t *upgrade = json_object_get(json_object_get(genesis, "app_state"), "upgrade");
    if (driver->kind == CHAIN_KIRA)
        (void)json_object_set_new(upgrade, "version", json_string(version));
    return devnet_write_json(devnet_home_file(home, "config/genesis.json", path), 0600, genesis,
                             fault);
}
