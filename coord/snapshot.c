/* Decides when a snapshot can be loaded, when it has failed, and when its folders can go;
 * snapshot.h has the terms. */
#include "coord/snapshot.h"

/* Two looks at a node that keeps up can differ by so many blocks. */
static constexpr uint64_t LAG_BLOCKS = 2;

/* Returns whether the chain has got beyond the node and its votes, so that it needs neither. */
static bool has_chain_passed_node(const struct snapshot_chain *chain)
{
    const uint64_t margin = chain->is_node_broken ? 0 : LAG_BLOCKS;
    return chain->is_live && chain->head > chain->own_height + margin &&
           chain->head >= chain->signed_height + margin;
}

static enum stop_obstacle find_obstacle(const struct snapshot_chain *chain)
{
    if (chain->has_halted)
        return STOP_CHAIN_HALTED;
    if (has_chain_passed_node(chain))
        return STOP_OBSTACLE_COUNT;
    if (chain->is_node_broken) /* its last commit is from before whatever has broken it */
        return STOP_CHAIN_UNSEEN;
    const bool is_spared = 3 * chain->others_power > 2 * chain->total_power;
    return chain->might_vote && !is_spared ? STOP_NEEDED_NOW : STOP_OBSTACLE_COUNT;
}

struct stop_facts snapshot_weigh_chain(const struct snapshot_chain *chain)
{
    struct stop_facts facts = {};
    const enum stop_obstacle obstacle = find_obstacle(chain);
    if (obstacle != STOP_OBSTACLE_COUNT)
        facts.has[obstacle] = true;
    return facts;
}

/* clang-format off */
static const bool fails[SNAPSHOT_SIGN_COUNT + 1] = {
    [SNAPSHOT_OTHER_CHAIN] =     true,
    [SNAPSHOT_BEFORE_UPGRADE] =  true,
    [SNAPSHOT_HAS_SIGNED] =      false, /* the new WAL has its latest votes */
    [SNAPSHOT_NO_VOTES_BEFORE] = false, /* a return would not help the chain */
    [SNAPSHOT_CHAIN_HALTED] =    true,  /* the chain might need the votes in the replaced WAL */
    [SNAPSHOT_SIGN_COUNT] =      false,
};
/* clang-format on */

struct snapshot_verdict snapshot_judge_trial(const struct snapshot_signs *signs)
{
    enum snapshot_sign reason = 0;
    while (reason < SNAPSHOT_SIGN_COUNT && !signs->has[reason])
        reason++;
    return (struct snapshot_verdict){fails[reason], reason};
}

/* An upgrade or a patch can end the trial without a verdict, and so can a damaged record. So the
 * end of the trial is not enough for the replaced data to go. */
bool snapshot_is_spent(const struct snapshot_use *use)
{
    if (use->stage == SNAPSHOT_NONE || use->is_swapping || use->is_requested)
        return false;
    if (use->stage == SNAPSHOT_LOADED)
        return use->life == LIFE_PROVEN && use->does_node_work;
    return true;
}
