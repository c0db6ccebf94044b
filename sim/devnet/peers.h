/* The file `peers` in a node's home, with which a test decides whom the node can reach. Without it,
 * all nodes that run are its peers.
 *
 *     all | HEIGHT     it takes part in the consensus; or it is cut off from that, and gets no block above this one
 *     ID               the id of each peer, one on a line */
#ifndef STAGGER_SIM_DEVNET_PEERS_H
#define STAGGER_SIM_DEVNET_PEERS_H

#include "sim/devnet/dir.h"

#define PEERS_ALL_BLOCKS INT64_MAX

struct node_peers {
    bool is_given; /* the file exists */
    int64_t last_block;
    bool is_peer[DEVNET_NODES_MAX];
};

/* Reads the home's file. Ids of nodes that this chain does not have are left out. */
struct node_peers node_peers_read(const struct devnet_dir *dir, const char *home);

/* Returns whether the node's votes and transactions reach no one. */
bool node_peers_is_cut_off(const struct node_peers *peers);

#endif
