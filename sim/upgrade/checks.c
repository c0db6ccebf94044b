/* Checks the invariants of an upgrade. It uses only votes, blocks and the order of effects, and
 * never asks the core.
 *
 *     one-proven     no two attempts have the block that proves them
 *     one-block      no two blocks of one height are committed under one chain id
 *     signs-once     no validator with an agent signs twice for one chain id, height and round
 *     data-kept      the data of the halt are there until an attempt is proven
 *     durable-first  PERSIST is the first effect, and a node starts only when the journal knows its attempt
 *     legal-memory   the journal holds only what the agent would accept when it reads it
 *     open-in-turns  at most a tenth of the members, or one, restart at once to accept transactions
 *                    again, and the others produce blocks
 *
 * end.c judges whether all end in one proven attempt after the faults are over (`undone`).
 */
#include <inttypes.h>
#include <stdio.h>

#include "sim/upgrade/upgrade.h"

struct network_checks {
    struct ladder_signed (*signed_last)[2]; /* [host_count] the checker's own record */
    struct violation discarded;             /* takes the violations that the result does not keep */
};

void checks_open(struct network *net)
{
    net->checks = memory_take(&net->memory, 1, sizeof *net->checks);
    net->proven = -1;
    net->checks->signed_last =
        memory_take(&net->memory, net->host_count, sizeof *net->checks->signed_last);
}

/* Records a violation of the invariant in the result, and returns the buffer for its description.
 * The buffer is a scratch one if the result is full or the strategy has no agents. */
static char *record_violation(struct network *net, const char *invariant, uint64_t height,
                              uint32_t host_id)
{
    struct result *r = net->result;
    struct violation *x = &net->checks->discarded;
    if (net->config->strategy == STRATEGY_DRAW && r->violation_count++ < VIOLATIONS_KEPT)
        x = &r->violations[r->violation_count - 1];
    *x = (struct violation){.height = height,
                            .validator = host_id == VALIDATOR_NONE ? host_id
                                                                   : net->hosts[host_id].validator};
    snprintf(x->invariant, sizeof x->invariant, "%s", invariant);
    return x->text;
}

#define VIOLATE(net, invariant, height, host_id, ...)                                              \
    snprintf(record_violation(net, invariant, height, host_id),                                    \
             sizeof(((struct violation *)0)->text), __VA_ARGS__)

void check_effects(struct network *net, uint32_t host_id, const struct ladder_effects *effects)
{
    for (uint32_t i = 1; i < effects->count; i++)
        if (effects->list[i].kind == LADDER_PERSIST)
            VIOLATE(net, "durable-first", 0, host_id, "PERSIST is effect %" PRIu32, i);
    if (effects->count && effects->list[0].kind == LADDER_PERSIST &&
        !ladder_memory_valid(&net->hosts[host_id].ladder.memory))
        VIOLATE(net, "legal-memory", 0, host_id, "what is written would not be taken back");
}

void check_data(struct network *net, uint32_t host_id, const struct ladder_effect *build)
{
    const struct network_host *host = &net->hosts[host_id];
    if (host->data_attempt != OLD_CHAIN && !host->has_backup && !build->node.borrow &&
        host->role == HOST_AGENT)
        VIOLATE(net, "data-kept", 0, host_id,
                "attempt %" PRIu32 " is to be made, and the data are gone",
                build->node.rung.attempt);
}

void check_drop(struct network *net, uint32_t host_id)
{
    if (net->proven < 0)
        VIOLATE(net, "data-kept", 0, host_id, "the data of the halt are dropped before any proof");
}

void check_start(struct network *net, uint32_t host_id, const struct ladder_rung *rung)
{
    const struct network_host *host = &net->hosts[host_id];
    if (host->role == HOST_AGENT &&
        (!host->has_journal || !host->journal.launched || host->journal.attempt != rung->attempt))
        VIOLATE(net, "durable-first", rung->first.n, host_id,
                "a node starts that the journal does not know");
}

void check_vote(struct network *net, uint32_t host_id, const struct network_chain *chain)
{
    struct ladder_signed *last = &net->checks->signed_last[host_id][chain->rung.new_id];
    struct height height = height_after(chain->head, 1);
    bool again =
        last->height.n == height.n ? last->round >= chain->round : last->height.n > height.n;
    if (again && last->height.n) {
        net->result->upgrade.signed_twice++;
        if (net->hosts[host_id].role == HOST_AGENT)
            VIOLATE(net, "signs-once", height.n, host_id,
                    "it signs round %" PRIu32 ", and has signed round %" PRIu32
                    " of block %" PRIu64,
                    chain->round, last->round, last->height.n);
    }
    *last = (struct ladder_signed){.height = height, .round = chain->round};
}

void check_leaving(struct network *net, const struct network_chain *chain, uint32_t leaving,
                   int64_t going, int64_t signing)
{
    if ((leaving > 1 && 10 * going > net->power) || !network_has_quorum(net, signing))
        VIOLATE(net, "open-in-turns", chain->head.n, VALIDATOR_NONE,
                "%" PRIu32 " of %" PRIu32 " nodes are started at once, and %" PRId64 " others sign",
                leaving, net->members, signing);
}

void check_block(struct network *net, const struct network_chain *chain)
{
    uint64_t height = chain->head.n;
    for (uint32_t i = 0; i < net->chain_count; i++) {
        const struct network_chain *other = &net->chains[i];
        if (other != chain && other->rung.new_id == chain->rung.new_id && height >= other->from.n &&
            height >= chain->from.n && height <= other->head.n)
            VIOLATE(net, "one-block", height, VALIDATOR_NONE,
                    "attempts %" PRIu32 " and %" PRIu32 " both have such a block", other->attempt,
                    chain->attempt);
    }
    if (height != chain->rung.first.n + net->policy.trial)
        return;
    if (net->proven >= 0)
        VIOLATE(net, "one-proven", height, VALIDATOR_NONE,
                "attempt %" PRIu32 " is proven, as attempt %" PRId32 " was", chain->attempt,
                net->proven);
    net->proven = (int32_t)chain->attempt;
    net->proven_ms = net->now_ms;
}
