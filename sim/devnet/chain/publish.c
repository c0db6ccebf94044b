/* Publishes the votes for the next block to the nodes (devnet/round_file.h).
 *
 * A devnet's nodes sign only precommits, and only when enough of them are there. So when a block is
 * late, a node's sign of life stands for its prevote for no block. As in CometBFT, that vote stays
 * for the round even if the node stops, and the round then waits for precommits. */
#include <string.h>

#include "proto/base/encoding.h"
#include "sim/devnet/chain/internal.h"

#define ALIVE_MS (DEVNET_HELLO_MS * 3 / 2)

/* Returns whether the node has just reported that it works on the next block and would sign it. */
static bool would_vote(const struct chain *c, uint32_t node, int64_t now_ms)
{
    const struct chain_peer *peer = &c->peers.list[node];
    return chain_peers_present(&c->peers, node, c->state.height, now_ms) &&
           now_ms - peer->heard_ms < ALIVE_MS &&
           (c->state.first || peer->height + 1 >= c->state.height);
}

/* Adds the prevotes of a late block: those of the nodes that are there, and the earlier ones of
 * this round. If they are enough, the nodes that are there precommit. */
static void add_late_votes(const struct chain *c, int64_t now_ms, struct devnet_round *round)
{
    const struct chain_set *set = &c->state.set;
    bool is_same_round = c->published.height == round->height && c->published.round == round->round;
    int64_t power = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        uint32_t node = set->validators[i];
        if (would_vote(c, node, now_ms) ||
            (is_same_round && c->published.votes[node] != DEVNET_NO_VOTE)) {
            round->votes[node] = DEVNET_PREVOTED;
            power += set->members[i].power;
        }
    }
    bool is_decided = chain_set_decides(set, power);
    round->step = is_decided ? DEVNET_STEP_PRECOMMIT : DEVNET_STEP_PREVOTE;
    for (uint32_t i = 0; is_decided && i < set->count; i++)
        if (would_vote(c, set->validators[i], now_ms))
            round->votes[set->validators[i]] = DEVNET_PRECOMMITTED;
}

/* Adds the proposed block and the signatures for it. */
static void add_signed_votes(const struct chain *c, struct devnet_round *round)
{
    const struct commit *commit = &c->votes.commit;
    round->step = DEVNET_STEP_PREVOTE;
    hex_encode_upper(c->block.id.hash.bytes, sizeof round->block / 2, round->block);
    for (uint32_t i = 0; i < commit->count; i++)
        if (commit->sigs[i].flag == COMMIT_FOR_BLOCK)
            round->votes[c->state.set.validators[i]] = DEVNET_PREVOTED;
}

static bool is_same_round_state(const struct devnet_round *a, const struct devnet_round *b)
{
    return a->height == b->height && a->round == b->round && a->step == b->step &&
           strcmp(a->block, b->block) == 0 && strcmp(a->votes, b->votes) == 0;
}

void chain_publish_round(struct chain *c)
{
    int64_t now_ms = zclock_mono();
    bool idles = c->dir->empty_blocks_ms > c->dir->block_time_ms;
    bool has_votes =
        c->published.height == c->state.height && c->published.step >= DEVNET_STEP_PREVOTE;
    struct devnet_round round = devnet_round_make(c->state.height, c->round, DEVNET_STEP_PROPOSE);
    if (c->stage == STAGE_END)
        return;
    if (c->stage == STAGE_REST)
        round.step = idles ? DEVNET_STEP_IDLE : DEVNET_STEP_NEW_HEIGHT;
    else if (c->stage == STAGE_VOTES)
        add_signed_votes(c, &round);
    else if (has_votes || c->round > 0 || !chain_has_enough_nodes(c, now_ms))
        add_late_votes(c, now_ms, &round);
    if (!is_same_round_state(&round, &c->published))
        devnet_round_write(c->dir, &round);
    c->published = round;
}
