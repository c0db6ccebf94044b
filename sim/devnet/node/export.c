/* The `export` command of a devnet's node: replays the chain's blocks and prints the state as a
 * genesis. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "sim/devnet/dir.h"
#include "sim/devnet/file.h"
#include "sim/devnet/home.h"
#include "sim/devnet/node/ledger.h"

/* Replays the chain on a new application up to `height`. With height 0 it goes as far as it can,
 * which is up to the first upgrade after `upgraded`. Returns NULL with a fault if it cannot reach
 * the height. */
static struct devnet_ledger *replay_blocks(const struct devnet_dir *dir, int64_t upgraded,
                                           int64_t height, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    int64_t begin = (int64_t)dir->genesis.initial_height.n - 1;
    struct app *app = app_create(&dir->genesis, fault);
    if (!app)
        return NULL;
    app_program(app, "", true, upgraded);
    struct devnet_ledger *ledger =
        devnet_ledger_create(devnet_chain_file(dir, "blocks.log", path), app, NULL, NULL);
    uint32_t limit = height ? 0 : UINT32_MAX;
    if (height > begin)
        limit = (uint32_t)(height - begin);
    if (!devnet_ledger_follow(ledger, limit, fault)) {
        devnet_ledger_destroy(&ledger);
        return NULL;
    }
    if (height == 0 || (int64_t)model_height(app_model(app)).n == height)
        return ledger;
    (void)fault_set(fault, "failed to load state at height %" PRId64, height);
    devnet_ledger_destroy(&ledger);
    return NULL;
}

/* Prints the ledger's state as a genesis on standard output. */
static bool print_exported_genesis(const struct devnet_dir *dir, const struct devnet_ledger *ledger,
                                   struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    json_t *genesis = devnet_read_json(devnet_chain_file(dir, "genesis.json", path), fault);
    if (!genesis)
        return false;
    app_export(ledger->app, genesis);
    (void)json_object_del(genesis, "devnet");
    char *text = json_dumps(genesis, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(genesis);
    bool good = text && puts(text) >= 0 && fflush(stdout) == 0;
    free(text);
    return good || fault_set(fault, "the state cannot be written");
}

/* Prints the state of the home's chain after block `height`, or with 0 after the last block that
 * its data have executed. Returns the exit status. */
int devnet_node_export(const struct devnet_dir *dir, const char *home, int64_t height)
{
    struct devnet_data data;
    struct devnet_dir view;
    struct fault fault;
    bool good = devnet_home_chain(dir, home, &data, &fault) &&
                devnet_chain_open(dir, data.chain, &view, &fault);
    if (good) {
        struct devnet_ledger *ledger = replay_blocks(&view, data.upgraded, height, &fault);
        good = ledger && print_exported_genesis(&view, ledger, &fault);
        devnet_ledger_destroy(&ledger);
        devnet_dir_close(&view);
    }
    if (!good)
        fprintf(stderr, "Error: error exporting state: %s\n", fault.text);
    return good ? 0 : 1;
}
