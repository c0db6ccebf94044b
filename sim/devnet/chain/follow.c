/* Plays the validators that follow a leader (devnet/followers.h). */
#include "sim/devnet/block.h"
#include "sim/devnet/chain/internal.h"
#include "sim/devnet/heights.h"

/* Gives each follower the place of its leader, and empties that of one which has left. */
static void copy_places(struct chain *c, const struct devnet_followers *followers)
{
    if (followers->leader >= c->peers.count)
        return;
    for (uint32_t node = 0; node < c->peers.count; node++) {
        struct chain_peer *place = &c->peers.list[node];
        const bool was_asked = place->asked;
        if (followers->follows[node]) {
            *place = c->peers.list[followers->leader];
            place->asked = was_asked;
            place->follows = true;
        } else if (place->follows) {
            *place = (struct chain_peer){};
        }
    }
}

void chain_update_followers(struct chain_process *process)
{
    const struct devnet_dir *dir = process->dir;
    const struct devnet_followers before = process->followers;
    if (!before.is_given)
        return;
    process->followers = devnet_followers_read(dir);
    for (uint32_t node = 0; node < dir->genesis.count; node++)
        if (before.follows[node] && !process->followers.follows[node]) /* it stops there */
            devnet_height_publish(dir, node,
                                  devnet_height_read(dir, before.leader, HEIGHTS_ANY_PROCESS));
    for (struct chain *c = process->chains; c; c = c->next)
        copy_places(c, &process->followers);
}

/* Returns the follower's key, which is read only once; nullptr if it cannot be. */
static const struct devnet_key *find_key(struct chain *c, uint32_t node)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    struct chain_process *process = c->process;
    devnet_node_file(process->dir, node, "config/priv_validator_key.json", path);
    if (!process->has_key[node] && !devnet_key_read(path, &process->keys[node], &fault)) {
        chain_say_some(c, "%s", fault.text);
        return nullptr;
    }
    process->has_key[node] = true;
    return &process->keys[node];
}

/* Returns the validator's place in the set, if its vote for the proposed block has this flag;
 * otherwise UINT32_MAX. */
static uint32_t find_place(const struct chain *c, uint32_t node, int flag)
{
    const uint32_t place = chain_set_find(&c->state.set, node);
    return place != UINT32_MAX && (int)c->votes.commit.sigs[place].flag == flag ? place
                                                                                : UINT32_MAX;
}

void chain_vote_for_followers(struct chain *c)
{
    const struct devnet_followers *followers = &c->process->followers;
    if (!followers->is_given || c->stage != STAGE_VOTES)
        return;
    const uint32_t leader = find_place(c, followers->leader, COMMIT_FOR_BLOCK);
    if (leader == UINT32_MAX)
        return;
    const struct commit *commit = &c->votes.commit;
    const struct devnet_ballot ballot = {.chain_id = c->dir->genesis.chain_id,
                                         .height = commit->height,
                                         .round = commit->round,
                                         .id = commit->block_id,
                                         .time = commit->sigs[leader].time};
    for (uint32_t node = 0; node < c->peers.count; node++) {
        const uint32_t place = find_place(c, node, COMMIT_ABSENT);
        if (!c->peers.list[node].follows || place == UINT32_MAX)
            continue;
        struct devnet_vote vote = {.time = ballot.time};
        const struct devnet_key *key = find_key(c, node);
        if (key && devnet_vote_sign(&ballot, key->seed, vote.signature))
            chain_votes_add(&c->votes, &c->state.set, place, &vote);
    }
}
