/* Decides what is special about loading a snapshot. All else is as for a patch: the turn, the gate
 * (stop.h), the life of the change (life.h) and the trial (verdict.h).
 *
 *              the command unpacks it           the turn             a failed trial
 *     NONE --> ARRIVING ------------> READY --------------> LOADED ------------------> RETURNED
 *       ^         |                     |                      |                          |
 *       +---------+---------------------+----------------------+--------------------------+
 *                                   its folders are removed
 *
 *   N1 the replaced data stay until the node has worked on the new ones (`nothing-lost`).
 *   N2 no stop takes the WAL from a validator whose votes the chain might still need. A key signs no
 *      round twice, so without its WAL a node cannot repeat them.
 *
 * node/backup/snapshot_store.h has the files, and node/guard/snapshot.h gathers the facts. */
#ifndef STAGGER_COORD_SNAPSHOT_H
#define STAGGER_COORD_SNAPSHOT_H

#include "coord/life.h"
#include "coord/stop.h"

enum snapshot_stage {
    SNAPSHOT_NONE,
    SNAPSHOT_ARRIVING,
    SNAPSHOT_READY,    /* it is whole and synced, next to the node's data */
    SNAPSHOT_LOADED,   /* it has become the node's data, and the replaced ones are next to it */
    SNAPSHOT_RETURNED, /* the replaced data are back */
    SNAPSHOT_STAGE_COUNT,
};

/* --- before the stop --- */

struct snapshot_chain {
    bool has_halted;
    bool is_node_broken; /* it is down or stuck, or has failed, and does not sign unseen */
    bool might_vote;     /* it is a validator's only node, and not known to be out of the set */
    bool is_live;        /* blocks are seen to come, or the chain rests at a present one */
    uint64_t head;       /* the chain's latest known block */
    uint64_t own_height, signed_height;
    /* Of the latest commit, if that is present; otherwise all zero. */
    int64_t others_power, total_power;
};

/* Returns what the chain has against the stop (N2): STOP_CHAIN_HALTED, STOP_CHAIN_UNSEEN,
 * STOP_NEEDED_NOW, or no obstacle. */
struct stop_facts snapshot_weigh_chain(const struct snapshot_chain *chain);

/* --- the trial --- */

/* The first fact that holds decides. */
enum snapshot_sign {
    SNAPSHOT_OTHER_CHAIN,     /* the node reports a different chain id */
    SNAPSHOT_BEFORE_UPGRADE,  /* it has stopped for an upgrade that the replaced data are past */
    SNAPSHOT_HAS_SIGNED,      /* the validator has voted on the new data */
    SNAPSHOT_NO_VOTES_BEFORE, /* the replaced data did not work, or are no validator's */
    SNAPSHOT_CHAIN_HALTED,
    SNAPSHOT_SIGN_COUNT,
};

struct snapshot_signs {
    bool has[SNAPSHOT_SIGN_COUNT];
};

struct snapshot_verdict {
    bool has_failed;           /* otherwise the ordinary rules of a trial decide */
    enum snapshot_sign reason; /* SNAPSHOT_SIGN_COUNT if no fact holds */
};

struct snapshot_verdict snapshot_judge_trial(const struct snapshot_signs *signs);

/* --- the end --- */

struct snapshot_use {
    enum snapshot_stage stage;
    enum life_stage life;
    bool is_requested; /* a request waits for its turn */
    bool is_swapping;  /* a change of the node's files is unfinished */
    bool does_node_work;
};

/* Returns whether the snapshot's folders can be removed, with the data that are in them (N1). */
bool snapshot_is_spent(const struct snapshot_use *use);

#endif
