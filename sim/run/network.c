/* Creates or reads the network for a run, and checks the options against it. */
#include "sim/run/network.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"
#include "proto/base/input.h"
#include "proto/chain/chain.h"
#include "sim/base/common.h"
#include "sim/cosmos/cosmos.h"
#include "sim/genesis/synthetic.h"
#include "sim/run/operators.h"
#include "sim/world/world.h"

#define SYNTHETIC "synthetic"
#define BLOCK_MOST_MS 60000 /* the open draw does not work with slower blocks */

/* --- synthetic networks --- */

/* Creates the synthetic Cosmos network that --network names, and sets the configuration's kind of
 * chain, and its block time unless that was given. */
static bool create_cosmos_network(struct sim_config *config, struct genesis *genesis,
                                  char error[CONFIG_ERROR_MAX])
{
    struct cosmos_network n = cosmos_networks[config->network];
    if (config_given(config, "validators"))
        n.validators = config->validators;
    if (n.validators > COSMOS_VALIDATORS_MAX)
        return input_fail(error, "--validators: on a chain without pauses at most %d; give fewer",
                          COSMOS_VALIDATORS_MAX);
    if (!config_given(config, "block-time"))
        config->block_time_ms = n.block_ms;
    int64_t *powers = array_new(n.validators, sizeof *powers);
    cosmos_powers(&n, powers);
    genesis_synthetic(genesis, n.name, n.validators, 0, 0, 0, 0);
    for (uint32_t v = 0; v < n.validators; v++)
        genesis->records[v].power = powers[v];
    free(powers);
    genesis->slashing.window = n.window;
    genesis->slashing.must = n.must;
    config->chain_is_overruled = config->chain != CHAIN_OPEN;
    genesis->kind = config->chain = CHAIN_OPEN;
    return true;
}

bool network_is_real(const struct sim_config *config)
{
    return config->node[0] || (config->genesis[0] && strcmp(config->genesis, SYNTHETIC) != 0);
}

/* Returns whether the configuration has neither a file nor a node to read the network from. */
static bool wants_synthetic_network(const struct sim_config *config)
{
    return !config->genesis[0] && !config->node[0];
}

/* Creates a synthetic Cosmos, KIRA or DCL network, as the configuration specifies. */
static bool create_synthetic_network(struct sim_config *config, struct genesis *genesis,
                                     char error[CONFIG_ERROR_MAX])
{
    if (config_given(config, "network") || config->chain == CHAIN_OPEN)
        return create_cosmos_network(config, genesis, error);
    genesis_synthetic(genesis, config->chain == CHAIN_KIRA ? "synthetic-1" : "synthetic-dcl",
                      config->validators, 0, 0, 0, config->min_validators);
    return true;
}

/* --- real networks --- */

static const char *get_chain_title(enum chain_kind kind)
{
    if (kind == CHAIN_KIRA)
        return "KIRA";
    return kind == CHAIN_DCL ? "DCL" : "Cosmos";
}

/* Checks that the options fit a network that was read: the kind of chain, min_validators and the
 * numbers of validators. CometBFT's own list in a genesis can be played by any rules. */
static bool check_options_fit_network(const struct sim_config *config,
                                      const struct genesis *genesis, bool is_plain_genesis,
                                      char error[CONFIG_ERROR_MAX])
{
    uint32_t active = world_members(genesis);
    const char *name = config->node[0] ? config->node : config->genesis;
    if (genesis->told && config->chain != genesis->kind && !is_plain_genesis)
        return input_fail(error, "--chain: %.300s is a %s genesis; pass %s or nothing", name,
                          get_chain_title(genesis->kind), chain_driver_ruled(genesis->kind)->name);
    if (config->chain != CHAIN_OPEN && !config->min_validators &&
        genesis->properties.min_validators > active)
        return input_fail(error,
                          "%.300s: min_validators is %" PRIu64 ", above its %" PRIu32
                          " active validators, so no validator could ever restart; override it, "
                          "for example with --min-validators %" PRIu32,
                          name, genesis->properties.min_validators, active, active * 2 / 3 + 1);
    return config_check_network(config, genesis->record_count, active, error);
}

void network_clear_source(struct network_source *source)
{
    genesis_clear(&source->genesis);
    reading_clear(&source->reading);
    source->name[0] = '\0';
}

/* Reads the network of --genesis or --node into the source, unless it is there already. */
static bool read_source(const struct sim_config *config, struct network_source *source,
                        char error[CONFIG_ERROR_MAX])
{
    char name[sizeof source->name];
    const struct table_hints hints = {config->power_column, "\0.,"[config->decimal_mark]};
    (void)snprintf(name, sizeof name, "%s\n%s\n%s\n%" PRIu32, config->genesis, config->node,
                   config->power_column, config->decimal_mark);
    if (strcmp(name, source->name) == 0)
        return true;
    network_clear_source(source);
    bool good = true;
    if (!network_is_real(config))
        genesis_synthetic(&source->genesis, "testnet-synthetic", 263, 119, 12, 6, 1);
    else if (config->node[0])
        good = network_from_node(config->node, source->reader, &source->genesis, &source->reading,
                                 error);
    else
        good =
            network_from_file(config->genesis, &hints, &source->genesis, &source->reading, error);
    if (good)
        memcpy(source->name, name, sizeof name);
    return good;
}

/* Copies the source's network, and fills in the options that follow from it. */
static void take_network(struct sim_config *config, const struct network_source *source,
                         struct genesis *genesis)
{
    size_t size = source->genesis.record_count * sizeof *genesis->records;
    *genesis = source->genesis;
    genesis->records = memcpy(array_new(size, 1), source->genesis.records, size);
    config->from_table = source->reading.is_table;
    config->table_has_marks = source->reading.decimal_mark != 0;
    if (source->reading.block_ms && !config_given(config, "block-time"))
        config->block_time_ms = source->reading.block_ms;
    if (!config_given(config, "chain"))
        config->chain = genesis->kind;
    bool has_min_validators = !genesis->plain || source->reading.min_validators > 0;
    if (!has_min_validators && !config->min_validators)
        genesis->properties.min_validators = 2 * (uint64_t)genesis->record_count / 3 + 1;
    /* KIRA counts records outside the set too, so its value can be higher. No turn is possible with
     * either number. */
    if (genesis->plain && genesis->properties.min_validators > genesis->record_count)
        genesis->properties.min_validators = genesis->record_count;
    const struct {
        const char *key;
        bool shown;
    } facts[] = {{"validators", true},
                 {"block-time", source->reading.block_ms > 0},
                 {"chain", genesis->told},
                 {"min-validators", has_min_validators},
                 {"slashing", genesis->slashing.window > 0}};
    for (size_t i = 0; network_is_real(config) && i < sizeof facts / sizeof *facts; i++)
        if (facts[i].shown)
            config_mark_measured(config, facts[i].key);
}

/* --- a chain without pauses --- */

/* Refuses the options and sizes that cannot be simulated on a chain without pauses. On other chains
 * it accepts everything. */
static bool check_cosmos_options(const struct sim_config *config, const struct genesis *genesis,
                                 char error[CONFIG_ERROR_MAX])
{
    const char *foreign = config_foreign(config);
    if (config->chain != CHAIN_OPEN)
        return true;
    if (config->upgrade.kind == UPGRADE_FORK || config->upgrade.kind == UPGRADE_FORK_ID)
        return input_fail(error, "--upgrade: a Cosmos chain continues with its state; use switch");
    if (config->upgrade.kind && config_given(config, "enrolment"))
        return input_fail(error,
                          "--enrolment: a Cosmos chain has nothing of the kind; leave it out");
    if (config->upgrade.kind && config_given(config, "then-reboot"))
        return input_fail(error, "--then-reboot: on a Cosmos chain, simulate the restarts by "
                                 "themselves: leave out --upgrade");
    if (config->upgrade.kind)
        return true;
    if (config->shrink[0])
        return input_fail(error,
                          "--shrink: turns on a Cosmos chain cannot be made smaller; --trace "
                          "and --html show what happened");
    if (foreign)
        return input_fail(error, "--%s: a Cosmos chain has nothing of the kind; leave it out",
                          foreign);
    if (genesis->record_count > COSMOS_VALIDATORS_MAX)
        return input_fail(
            error, "%.300s: on a chain without pauses at most %d validators can be simulated",
            config->genesis, COSMOS_VALIDATORS_MAX);
    if (config->block_time_ms > BLOCK_MOST_MS)
        return input_fail(
            error, "--block-time: with blocks rarer than one a minute no turns can be drawn on a "
                   "Cosmos chain; give 60s or less");
    return true;
}

/* Refuses restarts on a Cosmos chain with so many validators lost that it hardly runs. */
static bool check_lost_on_cosmos(const struct sim_config *config, const struct genesis *genesis,
                                 char error[CONFIG_ERROR_MAX])
{
    if (config->chain == CHAIN_OPEN && !config->upgrade.kind && !(config->lists & LIST_LOST) &&
        config->lost >= (genesis->record_count + 2) / 3)
        return input_fail(error,
                          "--lost: with %" PRIu32 " of %" PRIu32
                          " lost there may be no blocks; give fewer",
                          config->lost, genesis->record_count);
    return true;
}

/* Checks the options against a network that was read. A genesis that looks like a Cosmos chain's is
 * played by KIRA's rules if only those fit the options, as it was before there were others. */
static bool fit_options_to_network(struct sim_config *config, const struct genesis *genesis,
                                   bool is_plain_genesis, char error[CONFIG_ERROR_MAX])
{
    char ignored[CONFIG_ERROR_MAX];
    if (check_options_fit_network(config, genesis, is_plain_genesis, error) &&
        check_cosmos_options(config, genesis, error))
        return true;
    if (!is_plain_genesis || config->chain != CHAIN_OPEN || config_given(config, "chain"))
        return false;
    size_t used = strlen(config->command);
    (void)snprintf(config->command + used, sizeof config->command - used, " --chain kira");
    config->takes_pauses = true;
    return config_set(config, "--chain", "chain", "kira", ignored) &&
           check_options_fit_network(config, genesis, true, error);
}

bool network_choose(struct sim_config *config, struct network_source *source,
                    struct genesis *genesis, char error[CONFIG_ERROR_MAX])
{
    if (wants_synthetic_network(config)) {
        if (!create_synthetic_network(config, genesis, error) ||
            !check_cosmos_options(config, genesis, error))
            return false;
    } else {
        if (!read_source(config, source, error))
            return false;
        take_network(config, source, genesis);
        if (!fit_options_to_network(config, genesis, source->reading.is_genesis && genesis->plain,
                                    error))
            return false;
    }
    if (!config_given(config, "slashing")) {
        config->slashing.window = genesis->slashing.window;
        config->slashing.must = genesis->slashing.must;
    }
    config->members = world_members(genesis);
    if (config->chain == CHAIN_KIRA)
        genesis_seat(genesis, config->seats);
    return check_lost_on_cosmos(config, genesis, error) &&
           operators_settle(config, genesis, &source->reading, error);
}
