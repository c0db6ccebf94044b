/* The file chain/followers, with which a test saves the processes of validators that only have to
 * sign. The chain process signs for each follower whenever their leader does, so they halt and
 * continue with that node. Other nodes show a follower as a peer at the leader's height. It has no
 * RPC.
 *
 *     LEADER FOLLOWER...     the numbers of their nodes
 *
 * The file has to be there when the chain process starts, and can then be rewritten. */
#ifndef STAGGER_SIM_DEVNET_FOLLOWERS_H
#define STAGGER_SIM_DEVNET_FOLLOWERS_H

#include "sim/devnet/dir.h"

struct devnet_followers {
    bool is_given; /* the file exists */
    uint32_t leader;
    bool follows[DEVNET_NODES_MAX];
};

/* Reads the file. It ends at the first word that is no validator's number. */
struct devnet_followers devnet_followers_read(const struct devnet_dir *dir);

/* Returns the node whose process stands for this one: its leader, or itself. */
static inline uint32_t devnet_followers_find_speaker(const struct devnet_followers *followers,
                                                     uint32_t node)
{
    return followers->follows[node] ? followers->leader : node;
}

#endif
