/* The home directory of a node, laid out as CometBFT does. Each node of a devnet has one,
 * DIR/node/N, and the `init` command of the chain's binary creates others.
 *
 *     HOME/config/   genesis.json  config.toml  app.toml  priv_validator_key.json  node_key.json
 *     HOME/data/     priv_validator_state.json  upgrade-info.json  chain.json
 *
 * The blocks are stored once in DIR, as if peers always had them ready. So chain.json stands in for
 * a node's database, and can be copied like one: it records which chain the data belong to and
 * which upgrades they have executed. Data without it are empty, and their chain is that of
 * config/genesis.json. With it, the node stays on its chain whatever config/genesis.json holds, as
 * a real node does.
 */
#ifndef STAGGER_SIM_DEVNET_HOME_H
#define STAGGER_SIM_DEVNET_HOME_H

#include "sim/devnet/dir.h"

/* The content of data/chain.json. */
struct devnet_data {
    bool begun; /* false: the data are empty */
    uint8_t chain[HASH_SIZE];
    int64_t upgraded; /* the height of the last upgrade that they executed; 0: none */
    int64_t spoilt;   /* from this height their state is corrupt; 0: it is intact */
};

/* Reads the home's data/chain.json. If the file is missing, it succeeds with `begun` false. */
MUST_CHECK bool devnet_data_read(const char *home, struct devnet_data *data, struct fault *fault);

/* Writes the home's data/chain.json, and creates data/ if necessary. */
MUST_CHECK bool devnet_data_write(const char *home, const struct devnet_data *data,
                                  struct fault *fault);

/* Writes HOME/PLACE to `path` and returns it. `place` is a relative path such as
 * "config/genesis.json". */
const char *devnet_home_file(const char *home, const char *place, char path[DEVNET_PATH_MAX]);

/* Creates the home with its config/ and data/, as far as they are missing. */
MUST_CHECK bool devnet_home_folders(const char *home, struct fault *fault);

/* Creates what is missing in the homes of all the devnet's nodes. No node must be running. */
MUST_CHECK bool devnet_homes_make(const struct devnet_dir *dir, struct fault *fault);

/* Creates a home as the chain's `init` command does: with new keys, settings and a genesis without
 * validators. */
MUST_CHECK bool devnet_home_init(const char *home, const struct chain_driver *driver,
                                 const char *chain_id, const char *version, struct fault *fault);

/* Returns the port of [rpc] laddr in the home's config.toml, or 0 if there is none. */
uint16_t devnet_home_port(const char *home);

/* Returns whether [rpc] laddr is on 0.0.0.0, so that the node answers anyone who can reach this
 * host. */
bool devnet_home_is_open(const char *home);

#define DEVNET_POOL_MAX 5000

/* Returns [mempool] size from the home's config.toml, at most DEVNET_POOL_MAX. With 0 the node
 * accepts no transactions, but still produces blocks. */
uint32_t devnet_home_pool(const char *home);

/* Finds the chain that the home belongs to: that of its data, or for empty data that of its
 * genesis, which is added to the devnet if it is new. */
MUST_CHECK bool devnet_home_chain(const struct devnet_dir *dir, const char *home,
                                  struct devnet_data *data, struct fault *fault);

#endif
