#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "sim/devnet/chain/internal.h"
#include "sim/devnet/chain/mark.h"
#include "sim/devnet/file.h"
#include "sim/devnet/past.h"

#define LATE_BLOCKS                                                                                \
    2 /* block times that a vote is waited for: a busy machine is no network's fault */
#define HURRY_FACTOR 5

/* --- when --- */

/* Returns the time between two blocks, which is shorter while the devnet is told to hurry. */
static int64_t find_block_time_ms(const struct chain *c)
{
    char path[DEVNET_PATH_MAX];
    devnet_dir_file(c->process->dir, DEVNET_HURRY_FILE, path);
    return c->dir->block_time_ms / (devnet_exists(path) ? HURRY_FACTOR : 1);
}

/* The time after which the next block is wanted. */
static int64_t rest_until(const struct chain *c)
{
    const struct devnet_dir *dir = c->dir;
    if (c->state.height <= devnet_past_get_end(dir))
        return c->committed_ms;
    bool first = c->state.first,
         second = c->state.last_header.height == (int64_t)dir->genesis.initial_height.n;
    /* CometBFT makes a block after each one that has changed the application's state. */
    bool has_changed = c->state.last_tx_count > 0 || app_upgraded(c->state.app);
    bool wanted = c->pool->count > 0 || first || second || has_changed;
    int64_t block_ms = find_block_time_ms(c);
    bool idles = !wanted && dir->empty_blocks_ms > dir->block_time_ms;
    int64_t due = c->proposed_ms + (idles ? dir->empty_blocks_ms : block_ms);
    int64_t late_votes = c->committed_ms + block_ms / 4;
    return due > late_votes ? due : late_votes;
}

/* Whether somebody who is there and was asked has not voted for the last block. */
static bool votes_awaited(const struct chain *c, int64_t now)
{
    const struct chain_set *set = &c->state.last_set;
    const struct commit *commit = &c->state.last_votes.commit;
    for (uint32_t i = 0; !c->state.first && i < commit->count; i++)
        if (commit->sigs[i].flag == COMMIT_ABSENT && c->peers.list[set->validators[i]].asked &&
            chain_peers_present(&c->peers, set->validators[i], commit->height, now))
            return true;
    return false;
}

bool chain_has_enough_nodes(const struct chain *c, int64_t now)
{
    const struct chain_set *set = &c->state.set;
    int64_t power = 0;
    for (uint32_t i = 0; i < set->count; i++)
        if (chain_peers_present(&c->peers, set->validators[i], c->state.height, now))
            power += set->members[i].power;
    if (c->state.first && devnet_past_get_end(c->dir) > 0) /* a late node would miss all of it */
        return power == set->power;
    return chain_set_decides(set, power);
}

/* --- proposing --- */

void chain_poll(struct chain *c, uint32_t validator)
{
    struct chain_peer *peer = &c->peers.list[validator];
    if (c->stage != STAGE_VOTES || peer->asked ||
        chain_set_find(&c->state.set, validator) == UINT32_MAX ||
        !chain_peers_present(&c->peers, validator, c->state.height, zclock_mono()))
        return;
    struct devnet_frame frame = {
        .kind = FRAME_PROPOSE,
        .propose = {c->block.header.height, c->round, c->block.id, c->block.header.time,
                    zclock_time()},
    };
    if (chain_tell(c, validator, &frame))
        peer->asked = true;
}

static bool keep_mark(struct chain *c)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    struct chain_mark mark = {c->block.header.height, c->round, c->block.id};
    if (chain_mark_write(devnet_chain_file(c->dir, "proposal.json", path), &mark, &fault))
        return true;
    chain_say("%s", fault.text);
    c->process->status = 1;
    return false;
}

static void propose(struct chain *c, uint32_t proposer, int64_t now)
{
    chain_state_draft(&c->state, proposer, c->pool->txs, c->pool->count, &c->block);
    if (!keep_mark(c))
        return;
    chain_votes_clear(&c->votes);
    chain_votes_begin(&c->votes, &c->state.set, c->block.header.height, c->round, &c->block.id,
                      &c->block.header.time);
    c->stage = STAGE_VOTES;
    c->asked = c->block.header.height;
    c->proposed_ms = now;
    c->round_due_ms = now + c->dir->timeout_propose_ms;
    for (uint32_t i = 0; i < c->peers.count; i++)
        c->peers.list[i].asked = false;
    chain_poll(c, proposer);
    if (!c->peers.list[proposer].asked) { /* it went away this moment; nobody was asked */
        c->stage = STAGE_PROPOSER;
        return;
    }
    for (uint32_t i = 0; i < c->peers.count; i++)
        chain_poll(c, i);
}

/* --- votes --- */

static const char *const refusals[] = {
    [VOTE_TAKEN] = NULL,
    [VOTE_STRANGER] = "the node is not in the set",
    [VOTE_DOUBLE] = "it has voted already",
    [VOTE_TIME] = "its time is not after the block's",
    [VOTE_FORGED] = "its signature is wrong",
};

/* The votes that a vote belongs to: of the block that is proposed, or the last one while none is. */
static struct chain_votes *votes_for(struct chain *c, const struct devnet_vote *vote,
                                     const struct chain_set **set)
{
    bool proposed = c->stage == STAGE_VOTES;
    struct chain_votes *votes = proposed ? &c->votes : &c->state.last_votes;
    *set = proposed ? &c->state.set : &c->state.last_set;
    if (!proposed && (c->state.first || c->stage == STAGE_END))
        return NULL;
    return vote->height == votes->commit.height && vote->round == votes->commit.round ? votes
                                                                                      : NULL;
}

void chain_vote(struct chain *c, uint32_t validator, const struct devnet_vote *vote)
{
    const struct chain_set *set;
    struct chain_votes *votes = votes_for(c, vote, &set);
    const char *why = "it is late, or for nothing that was proposed";
    if (votes)
        why = refusals[chain_votes_take(votes, set, c->dir->genesis.chain_id, validator, vote)];
    if (why)
        chain_say_some(c,
                       "a vote of node %" PRIu32 " for block %" PRId64 ", round %" PRId32
                       ", is dropped: %s",
                       validator, vote->height, vote->round, why);
}

/* --- a block --- */

/* Appends the block's validators to chain/sets, for judges, if they are not those of the previous block. */
static void note_set(struct chain *c, const struct stored_block *block, const struct chain_set *set)
{
    char path[DEVNET_PATH_MAX], text[HEX_TEXT(HASH_SIZE)];
    if (memcmp(c->noted_set, block->header.validators_hash.bytes, HASH_SIZE) == 0)
        return;
    FILE *file = fopen(devnet_dir_file(c->dir, "chain/sets", path), "ae");
    if (!file)
        return;
    memcpy(c->noted_set, block->header.validators_hash.bytes, HASH_SIZE);
    hex_encode(c->dir->chain, HASH_SIZE, text);
    (void)fprintf(file, "%s %" PRId64, text, block->header.height);
    for (uint32_t i = 0; i < set->count; i++) {
        hex_encode_upper(set->members[i].address, ADDRESS_SIZE, text);
        (void)fprintf(file, " %s", text);
    }
    (void)fputc('\n', file);
    (void)fclose(file);
}

static void tell_block(struct chain *c, const struct stored_block *block)
{
    char hash[HEX_TEXT(HASH_SIZE)], name[HEX_TEXT(HASH_SIZE)];
    const struct chain_set *set = c->state.stopped ? &c->state.set : &c->state.last_set;
    bool is_original = c == c->process->own;
    struct devnet_frame frame = {.kind = FRAME_COMMITTED,
                                 .committed = {store_head(c->state.store)}};
    hex_encode_upper(block->id.hash.bytes, HASH_SIZE, hash);
    hex_encode(c->dir->chain, HASH_SIZE, name);
    note_set(c, block, set);
    chain_say("block %" PRId64 " %.12s round %" PRId32 " transactions %" PRIu32 " power %" PRId64
              " of %" PRId64 "%s%s",
              block->header.height, hash, c->votes.commit.round, block->tx_count, c->votes.power,
              set->power, is_original ? "" : " on ", is_original ? "" : name);
    if (app_upgraded(c->state.app))
        chain_say("%s", app_upgraded(c->state.app));
    for (uint32_t i = 0; i < c->peers.count; i++)
        (void)chain_tell(c, i, &frame);
}

static void commit(struct chain *c)
{
    struct fault fault;
    if (!chain_state_commit(&c->state, &c->block, &c->votes, &fault)) {
        chain_say("%s", fault.text);
        c->process->status = 1;
        return;
    }
    tell_block(c, &c->block);
    if (c->state.stopped) {
        c->stage = STAGE_END;
        chain_say("CONSENSUS FAILURE!!! %s", c->state.words);
        return;
    }
    chain_pool_commit(c->pool, c->state.app, c->state.last_results, c->block.tx_count);
    c->stage = STAGE_REST;
    c->committed_ms = zclock_mono();
    c->first_round = c->round = 0;
    c->round_due_ms = 0;
}

/* --- the stages: each returns when it wants to go on, 0 for at once --- */

static void next_round(struct chain *c, const char *why)
{
    chain_say("block %" PRId64 ": round %" PRId32 " ends without one, %s", c->state.height,
              c->round, why);
    c->round = c->round < INT32_MAX - 1 ? c->round + 1 : c->round;
    c->round_due_ms = 0;
    c->stage = STAGE_PROPOSER;
}

static int64_t step_rest(struct chain *c, int64_t now)
{
    int64_t due = rest_until(c), patience = c->committed_ms + LATE_BLOCKS * c->dir->block_time_ms;
    if (now < due)
        return due;
    if (now < patience && votes_awaited(c, now))
        return patience;
    c->stage = STAGE_PROPOSER;
    c->round = c->first_round;
    c->round_due_ms = 0;
    return 0;
}

static int64_t step_proposer(struct chain *c, int64_t now)
{
    if (!chain_has_enough_nodes(c, now)) {
        c->round_due_ms = 0;
        return CHAIN_NEVER;
    }
    uint32_t proposer = model_proposer(app_model(c->state.app), (uint32_t)c->round);
    if (chain_peers_present(&c->peers, proposer, c->state.height, now)) {
        propose(c, proposer, now);
        return 0;
    }
    if (c->round_due_ms == 0)
        c->round_due_ms = now + c->dir->timeout_propose_ms;
    if (now < c->round_due_ms)
        return c->round_due_ms;
    next_round(c, "its proposer is absent");
    return 0;
}

/* A proposer that hangs has told nobody of its block, whatever the others have said to us. */
static bool proposer_voted(const struct chain *c)
{
    const struct commit *commit = &c->votes.commit;
    for (uint32_t i = 0; i < commit->count; i++)
        if (memcmp(c->state.set.members[i].address, c->block.header.proposer, ADDRESS_SIZE) == 0)
            return commit->sigs[i].flag == COMMIT_FOR_BLOCK;
    return false;
}

static int64_t step_votes(struct chain *c, int64_t now)
{
    if (proposer_voted(c) && chain_set_decides(&c->state.set, c->votes.power)) {
        commit(c);
        return 0;
    }
    if (now < c->round_due_ms)
        return c->round_due_ms;
    next_round(c, "votes are missing");
    return 0;
}

int64_t chain_step(struct chain *c)
{
    int64_t due = 0;
    while (due == 0 && c->process->status < 0 && c->stage != STAGE_END) {
        int64_t now = zclock_mono();
        if (c->stage == STAGE_REST)
            due = step_rest(c, now);
        else if (c->stage == STAGE_PROPOSER)
            due = step_proposer(c, now);
        else
            due = step_votes(c, now);
    }
    return due == 0 ? CHAIN_NEVER : due;
}
