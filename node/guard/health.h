/* Says whether the agent's own node works. Readiness for an upgrade, the status and the check
 * before a stop all take that from here.
 *
 *                            is checked before a stop    runs, for planned work    is ready
 *     HEALTH_WORKS           yes                         yes                       yes
 *     HEALTH_SILENT          no                          yes                       yes
 *     HEALTH_HALTED          no                          yes                       yes
 *     HEALTH_UNHEARD         no                          no                        yes
 *     HEALTH_BROKEN          no                          no                        no
 *
 * Two doubts end only readiness, since a restart can still cost the validator's signatures: having
 * no peers, and being unsteady. */
#ifndef STAGGER_NODE_GUARD_HEALTH_H
#define STAGGER_NODE_GUARD_HEALTH_H

#include "node/state/state.h"

enum health_state {
    HEALTH_WORKS,   /* it answers or signs, and nothing speaks against it */
    HEALTH_SILENT,  /* no recent block shows that it works, which can be the chain's fault */
    HEALTH_HALTED,  /* it runs, and has halted for an upgrade */
    HEALTH_UNHEARD, /* it has just exited, or ceased to answer */
    HEALTH_BROKEN,  /* it is down or stuck, has failed, or cannot sign */
};

struct health_facts {
    bool answers, signs;   /* to the latest look; the latest blocks, by its present start */
    int64_t unanswered_ms; /* since its latest answer */
    bool has_exited;
    bool has_halted;      /* for an upgrade that the agent follows */
    bool has_failed;      /* by its log, or it has stopped where the chain continues */
    bool cannot_sign;     /* it lacks its key, its signer or its signing state */
    bool is_silent;       /* by the last alarm */
    bool is_unsteady;     /* it keeps exiting, or has missed the latest blocks of an idle chain */
    int64_t alone_ms;     /* without peers; 0: it has some, or needs none */
    int64_t new_block_ms; /* since it last took a new block and did its work in one */
    bool keeps_up;        /* it shows or signs new blocks, or the chain has none */
};

struct node_health {
    enum health_state state;
    bool is_alone; /* it has had neither a peer nor a new block for a minute */
    bool is_unsteady;
    bool is_proven; /* it answers and keeps up, so what was wrong with it is over */
};

struct node_health health_decide(const struct health_facts *facts);
/* Returns that for the agent's node. */
struct node_health health_judge_node(const struct agent *agent);

static inline bool health_is_running(struct node_health health)
{
    return health.state <= HEALTH_HALTED;
}

/* Returns whether nothing shows that the node's vote would be missing at a halt. */
static inline bool health_is_ready(struct node_health health)
{
    return health.state != HEALTH_BROKEN && !health.is_alone && !health.is_unsteady;
}

/* --- single facts --- */

/* Returns whether the node has answered the latest question of the feed, or else of the
 * comparison. */
bool health_does_node_answer(const struct agent *agent);
/* Returns whether the validator is in the set, and the agent has just seen a new block. */
bool health_can_see_signatures(const struct agent *agent);
/* Returns whether one of the latest blocks has a signature from the node's present start. */
bool health_has_node_just_signed(const struct agent *agent);

#endif
