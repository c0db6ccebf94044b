/* Creates or reads the network for a run, checks the options against it, and turns --late and
 * validators that are down into faults. */
#include "sim/run/network.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"
#include "proto/base/input.h"
#include "proto/chain/chain.h"
#include "sim/base/common.h"
#include "sim/cosmos/cosmos.h"
#include "sim/genesis/network_file.h"
#include "sim/genesis/synthetic.h"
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
    genesis->kind = config->chain = CHAIN_OPEN;
    return true;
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
 * numbers of validators. */
static bool check_options_fit_network(const struct sim_config *config,
                                      const struct genesis *genesis, char error[CONFIG_ERROR_MAX])
{
    uint32_t active = world_members(genesis);
    const char *name = config->node[0] ? config->node : config->genesis;
    if (genesis->told && config->chain != genesis->kind)
        return input_fail(error, "--chain: %.300s is a %s genesis; say %s or nothing", name,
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

/* Loads the network from --genesis or --node, fills in the options that follow from it, and checks
 * the others against it. */
static bool load_network(struct sim_config *config, history_reader *reader, struct genesis *genesis,
                         char error[CONFIG_ERROR_MAX])
{
    int64_t block_ms = 0;
    if (strcmp(config->genesis, SYNTHETIC) == 0)
        genesis_synthetic(genesis, "testnet-synthetic", 263, 119, 12, 6, 1);
    else if (config->node[0] ? !network_from_node(config->node, reader, genesis, &block_ms, error)
                             : !network_from_file(config->genesis, genesis, error))
        return false;
    if (block_ms && !config_given(config, "block-time"))
        config->block_time_ms = block_ms;
    if (!config_given(config, "chain"))
        config->chain = genesis->kind;
    if (genesis->plain && !config->min_validators)
        genesis->properties.min_validators = 2 * (uint64_t)genesis->record_count / 3 + 1;
    return check_options_fit_network(config, genesis, error);
}

/* --- the targets of faults --- */

struct weight {
    int64_t power;
    uint32_t validator;
};

static int compare_heaviest_first(const void *a, const void *b)
{
    const struct weight *x = a, *y = b;
    if (x->power != y->power)
        return x->power > y->power ? -1 : 1;
    return x->validator < y->validator ? -1 : 1;
}

/* Replaces a fault's target such as "top2" or "2nd" with the validators' numbers. `weights` is
 * sorted, the heaviest first. */
static void resolve_ranked_target(const struct weight *weights, uint32_t count,
                                  struct sim_fault *fault)
{
    size_t digits = strspn(fault->who, "0123456789"), used = 0;
    bool top = strncmp(fault->who, "top", 3) == 0;
    if (!top && (!digits || !fault->who[digits] || !strchr("snrt", fault->who[digits])))
        return;
    uint32_t number = (uint32_t)strtoul(fault->who + (top ? 3 : 0), NULL, 10);
    number = number < count ? number : count;
    for (uint32_t i = top ? 0 : number - 1; i < number; i++)
        used += (size_t)snprintf(fault->who + used, sizeof fault->who - used, "%s%" PRIu32,
                                 used ? "," : "", weights[i].validator);
}

/* Resolves the targets of all faults that name active validators by their rank in voting power. */
static void resolve_ranked_targets(struct sim_config *config, const struct genesis *genesis)
{
    struct weight *weights = array_new(genesis->record_count, sizeof *weights);
    uint32_t count = 0;
    for (uint32_t v = 0; v < genesis->record_count; v++)
        if (genesis->records[v].status == STATUS_ACTIVE)
            weights[count++] = (struct weight){genesis->records[v].power, v};
    qsort(weights, count, sizeof *weights, compare_heaviest_first);
    for (uint32_t i = 0; count && i < config->fault_count; i++)
        resolve_ranked_target(weights, count, &config->faults[i]);
    free(weights);
}

/* Inserts a fault at the start of the configuration's list. */
static void prepend_fault(struct sim_config *config, const struct sim_fault *fault)
{
    config->faults =
        realloc(config->faults, (config->fault_count + (size_t)1) * sizeof *config->faults);
    assert(config->faults);
    memmove(config->faults + 1, config->faults, config->fault_count * sizeof *config->faults);
    config->faults[0] = *fault;
    config->fault_count++;
}

/* Turns --late into faults. A late operator keeps the agent from taking a turn. In an upgrade the
 * operator does nothing until then: on a Cosmos chain the new version is not started, even by an
 * agent, and on other chains the agent tries in vain. */
static void add_late_operator_faults(struct sim_config *config)
{
    struct sim_fault fault = {.kind = FAULT_HOLD, .for_ms = config->late.ms};
    if (!config->late.who[0])
        return;
    if (config->upgrade.kind) {
        fault.kind = FAULT_ASLEEP;
        fault.for_ms += config->upgrade.halt_ms;
    }
    memcpy(fault.who, config->late.who, sizeof fault.who);
    config->late.who[0] = '\0';
    prepend_fault(config, &fault);
    fault.kind = FAULT_NO_START;
    if (config->upgrade.kind && config->chain != CHAIN_OPEN)
        prepend_fault(config, &fault);
}

/* Adds a lost host for each validator that was down when the network was read. */
static void add_faults_for_down_nodes(struct sim_config *config, const struct genesis *genesis)
{
    struct sim_fault fault = {.kind = FAULT_LOSE_HOST};
    for (uint32_t v = 0; v < genesis->record_count; v++)
        if (genesis->records[v].down) {
            snprintf(fault.who, sizeof fault.who, "%" PRIu32, v);
            prepend_fault(config, &fault);
        }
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
    if (config->lost >= (genesis->record_count + 2) / 3)
        return input_fail(error,
                          "--lost: with %" PRIu32 " of %" PRIu32
                          " lost there may be no blocks; give fewer",
                          config->lost, genesis->record_count);
    return true;
}

bool network_choose(struct sim_config *config, history_reader *reader, struct genesis *genesis,
                    char error[CONFIG_ERROR_MAX])
{
    bool good = wants_synthetic_network(config) ? create_synthetic_network(config, genesis, error)
                                                : load_network(config, reader, genesis, error);
    if (!good || !check_cosmos_options(config, genesis, error) ||
        !config_check_late(config, genesis->record_count, error))
        return false;
    genesis_seat(genesis, config->seats);
    add_late_operator_faults(config);
    add_faults_for_down_nodes(config, genesis);
    resolve_ranked_targets(config, genesis);
    return true;
}
