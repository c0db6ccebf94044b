/* Puts off the check of signatures while no decision rests on the blocks (feed.h, "Proof").
 *
 * Each header has the hash of the one before, so the latest commit proves all blocks below it. But
 * its signers must be trusted: so it has to be checked before their set has moved away from the
 * last one that signatures have proven. */
#include <stdlib.h>
#include <string.h>

#include "node/base/recent.h"
#include "node/feed/internal.h"

#define PROOF_MS 60000  /* for so long at most, the own node's word is enough */
#define DRIFT_PARTS 100 /* one part of the proven set's power can move without a proof */

bool feed_has_set_signed(const struct feed *feed, const struct set *set,
                         const struct commit *commit, const struct block_id *id, uint64_t height,
                         struct fault *fault)
{
    return !set->keyed || commit_verify(commit, false, feed->config.charter.chain_id, id,
                                        (int64_t)height, set->members, set->count, fault);
}

/* A set with a key of another kind is never near, since no signature is checked from then on. */
static bool is_near_proven_set(struct feed *feed, const struct set *set)
{
    const struct set *proven = feed->proof.proven;
    int64_t total = 0, drift = 0;
    if (set == proven)
        return true;
    for (uint32_t i = 0; i < proven->count; i++)
        total += feed->powers[proven->index[i]] = proven->members[i].power;
    for (uint32_t i = 0; i < set->count; i++) {
        drift += llabs(set->members[i].power - feed->powers[set->index[i]]);
        feed->powers[set->index[i]] = 0;
    }
    for (uint32_t i = 0; i < proven->count; i++) {
        drift += feed->powers[proven->index[i]];
        feed->powers[proven->index[i]] = 0;
    }
    return set->keyed == proven->keyed && drift <= total / DRIFT_PARTS;
}

static void drop_owed_commit(struct proof *proof)
{
    free(proof->commit.sigs);
    proof->commit = (struct commit){.sigs = NULL};
    feed_set_drop(&proof->signers);
    feed_set_drop(&proof->promised);
}

void feed_note_proof(struct feed *feed, struct set *promised)
{
    struct set *proven = feed_set_hold(promised);
    feed_forget_proof(feed);
    feed->proof.proven = proven;
    feed->proof.proven_ms = zclock_mono();
}

bool feed_defer_proof(struct feed *feed, const struct slot *slot)
{
    struct proof *proof = &feed->proof;
    const struct commit *commit = &slot->block.last_commit;
    if (!feed->config.can_defer_proof || !feed->live || feed->leader != feed->own ||
        slot->block_from != feed->own || !is_recent(proof->proven_ms, PROOF_MS) ||
        !is_near_proven_set(feed, feed->before) || !is_near_proven_set(feed, feed->now) ||
        !feed->config.can_defer_proof(feed->config.owner, commit))
        return false;
    drop_owed_commit(proof);
    proof->commit = *commit;
    proof->commit.sigs = feed_room(NULL, commit->count + 1, sizeof *commit->sigs);
    if (commit->count > 0)
        memcpy(proof->commit.sigs, commit->sigs, commit->count * sizeof *commit->sigs);
    proof->id = slot->header.last_block_id;
    proof->height = slot->height - 1;
    proof->signers = feed_set_hold(feed->before);
    proof->promised = feed_set_hold(feed->now);
    return true;
}

bool feed_check_owed_commit(struct feed *feed)
{
    struct proof *proof = &feed->proof;
    struct fault fault;
    if (!proof->signers)
        return true;
    if (feed->phase == FEED_STOPPED)
        return false;
    if (feed_has_set_signed(feed, proof->signers, &proof->commit, &proof->id, proof->height,
                            &fault)) {
        feed_note_proof(feed, proof->promised);
        return true;
    }
    feed_blame(feed, CALL_LAST, proof->height + 1, feed->own, &fault);
    rpc_suspect(feed->config.rpc, feed->own, fault.text);
    feed_stop(feed, FEED_GAP, &fault);
    return false;
}

void feed_forget_proof(struct feed *feed)
{
    drop_owed_commit(&feed->proof);
    feed_set_drop(&feed->proof.proven);
    feed->proof.proven_ms = 0;
}
