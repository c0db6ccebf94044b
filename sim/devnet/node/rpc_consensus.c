/* Answers /consensus_state: the round that this node is in, and the votes that it has seen. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "sim/devnet/block.h"
#include "sim/devnet/node/rpc_internal.h"
#include "sim/devnet/round_file.h"

#define FINGERPRINT_SIZE 6
#define ROUNDS_LISTED 100 /* CometBFT lists all rounds from the first */

/* A round with the validators of its height. Here round.votes is by position in the set. */
struct seen_round {
    struct devnet_round round;
    struct stored_member *members;
    uint32_t count;
};

/* --- what the node has seen --- */

/* Fills in the votes that decided the latest block, which the node could not execute. */
static void see_last_commit(const struct devnet_rpc *rpc, struct seen_round *seen)
{
    struct stored_block block;
    seen->round.step = DEVNET_STEP_COMMIT;
    if (!devnet_ledger_read(rpc->ledger, rpc->ledger->head, &block))
        return;
    seen->round.round = block.seen_commit.round;
    hex_encode_upper(block.id.hash.bytes, FINGERPRINT_SIZE, seen->round.block);
    for (uint32_t i = 0; i < block.seen_commit.count && i < seen->count; i++)
        if (block.seen_commit.sigs[i].flag == COMMIT_FOR_BLOCK)
            seen->round.votes[i] = DEVNET_PRECOMMITTED;
    stored_block_clear(&block);
}

/* Fills in the votes that the chain process has published, if they are for this node's height. */
static void see_published_votes(const struct devnet_rpc *rpc, struct seen_round *seen)
{
    struct devnet_round published;
    if (!devnet_round_read(rpc->dir, &published) || published.height != seen->round.height)
        return;
    seen->round = published;
    for (uint32_t i = 0; i < seen->count; i++) {
        uint32_t node = app_validator(rpc->ledger->app, seen->members[i].member.address);
        seen->round.votes[i] = node < DEVNET_NODES_MAX ? published.votes[node] : DEVNET_NO_VOTE;
    }
}

/* --- as JSON --- */

static bool has_vote(const struct seen_round *seen, uint32_t i, bool is_precommit)
{
    char vote = seen->round.votes[i];
    return vote == DEVNET_PRECOMMITTED || (vote == DEVNET_PREVOTED && !is_precommit);
}

/* Returns the vote of validator `i` as CometBFT prints it. The signature is left as zeros. */
static json_t *format_vote(const struct devnet_rpc *rpc, const struct seen_round *seen, uint32_t i,
                           bool is_precommit)
{
    char voter[HEX_TEXT(FINGERPRINT_SIZE)];
    const struct time_stamp stamp = devnet_time_of_ms(rpc->round_ms);
    json_t *time = rpc_json_time(&stamp);
    hex_encode_upper(seen->members[i].member.address, FINGERPRINT_SIZE, voter);
    json_t *vote = json_sprintf("Vote{%" PRIu32 ":%s %" PRId64 "/%02" PRId32
                                "/SIGNED_MSG_TYPE_%s %s 000000000000 @ %s}",
                                i, voter, seen->round.height, seen->round.round,
                                is_precommit ? "PRECOMMIT(Precommit)" : "PREVOTE(Prevote)",
                                seen->round.block, time ? json_string_value(time) : "");
    json_decref(time);
    return vote;
}

static json_t *list_votes(const struct devnet_rpc *rpc, const struct seen_round *seen,
                          bool is_precommit)
{
    json_t *votes = json_array();
    for (uint32_t i = 0; i < seen->count && votes; i++)
        json_array_append_new(votes, has_vote(seen, i, is_precommit)
                                         ? format_vote(rpc, seen, i, is_precommit)
                                         : json_string("nil-Vote"));
    return votes;
}

/* Returns the votes and their power in the form "BA{4:_x__} 1/4 = 0.25". */
static json_t *format_bit_array(const struct seen_round *seen, bool is_precommit)
{
    char bits[DEVNET_NODES_MAX + 1] = "";
    int64_t total = 0, power = 0;
    for (uint32_t i = 0; i < seen->count; i++) {
        bool has_voted = has_vote(seen, i, is_precommit);
        total += seen->members[i].member.power;
        power += has_voted ? seen->members[i].member.power : 0;
        bits[i] = has_voted ? 'x' : '_';
    }
    return json_sprintf("BA{%" PRIu32 ":%s} %" PRId64 "/%" PRId64 " = %.2f", seen->count, bits,
                        power, total, total ? (double)power / (double)total : 0.0);
}

static json_t *describe_round(const struct devnet_rpc *rpc, const struct seen_round *seen)
{
    return json_pack("{s:i,s:o,s:o,s:o,s:o}", "round", (int)seen->round.round, "prevotes",
                     list_votes(rpc, seen, false), "prevotes_bit_array",
                     format_bit_array(seen, false), "precommits", list_votes(rpc, seen, true),
                     "precommits_bit_array", format_bit_array(seen, true));
}

/* Lists the earlier rounds, whose votes a devnet does not keep, the present one and, once that has
 * begun, the next one. */
static json_t *list_rounds(const struct devnet_rpc *rpc, const struct seen_round *seen)
{
    int32_t present = seen->round.round;
    int32_t last = seen->round.step > DEVNET_STEP_NEW_HEIGHT ? present + 1 : present;
    json_t *rounds = json_array();
    for (int64_t r = present > ROUNDS_LISTED ? present - ROUNDS_LISTED : 0; r <= last; r++) {
        struct seen_round other = *seen;
        other.round = devnet_round_make(seen->round.height, (int32_t)r, seen->round.step);
        json_array_append_new(rounds, describe_round(rpc, r == present ? seen : &other));
    }
    return rounds;
}

static json_t *describe_proposer(const struct devnet_rpc *rpc, const struct seen_round *seen)
{
    const struct model *model = app_model(rpc->ledger->app);
    int32_t round = seen->round.round;
    uint32_t validator = model_proposer(model, round < 100 ? (uint32_t)round : 0);
    for (uint32_t i = 0; i < seen->count; i++)
        if (app_validator(rpc->ledger->app, seen->members[i].member.address) == validator)
            return json_pack("{s:o,s:i}", "address",
                             rpc_json_hex(seen->members[i].member.address, ADDRESS_SIZE), "index",
                             (int)i);
    return json_pack("{s:s,s:i}", "address", "", "index", -1);
}

json_t *rpc_consensus_state(struct rpc_call *call)
{
    const struct devnet_rpc *rpc = call->rpc;
    int64_t height = (int64_t)model_height(app_model(rpc->ledger->app)).n + 1;
    struct seen_round seen = {.round = devnet_round_make(height, 0, DEVNET_STEP_NEW_HEIGHT)};
    const struct time_stamp start = devnet_time_of_ms(rpc->round_ms);
    const struct hash *hash = &rpc->proposal.hash;
    if (!devnet_ledger_members(rpc->ledger, height, &seen.members, &seen.count))
        return rpc_fail(call, "the set of height %" PRId64 " is not known", height);
    if (height == rpc->ledger->head)
        see_last_commit(rpc, &seen);
    else if (!rpc->catching_up && !node_peers_is_cut_off(&rpc->peers))
        see_published_votes(rpc, &seen);
    json_t *state = json_pack(
        "{s:{s:o,s:o,s:o,s:s,s:s,s:o,s:o}}", "round_state", "height/round/step",
        json_sprintf("%" PRId64 "/%" PRId32 "/%d", height, seen.round.round, (int)seen.round.step),
        "start_time", rpc_json_time(&start), "proposal_block_hash",
        rpc_json_hex(hash->bytes, hash->none ? 0 : HASH_SIZE), "locked_block_hash", "",
        "valid_block_hash", "", "height_vote_set", list_rounds(rpc, &seen), "proposer",
        describe_proposer(rpc, &seen));
    free(seen.members);
    return state;
}
