/* Turns the vitals into the two summaries that decisions use: the node's health, and the state that
 * the core gets. */
#ifndef STAGGER_COORD_VITALS_JUDGE_H
#define STAGGER_COORD_VITALS_JUDGE_H

#include "coord/coord.h"
#include "coord/vitals.h"

/* --- the node's health ---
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

enum health_state {
    HEALTH_WORKS,   /* it answers or signs, and nothing speaks against it */
    HEALTH_SILENT,  /* no recent block shows that it works, which can be the chain's fault */
    HEALTH_HALTED,  /* it runs, and has halted for an upgrade */
    HEALTH_UNHEARD, /* it has just exited, or ceased to answer */
    HEALTH_BROKEN,  /* it is down or stuck, has failed, or cannot sign */
};

/* What the vitals cannot know. */
struct health_facts {
    bool is_halt_planned;  /* the chain has halted for an upgrade */
    bool is_upgrading;     /* an upgrade has the node, so that no blocks are expected */
    bool is_left_at_halt;  /* it has missed an upgrade, or its own settings have stopped it */
    bool is_being_stopped; /* it still answers after its stop */
};

struct node_health {
    enum health_state state;
    bool is_alone;    /* it has had neither a peer nor a new block for a minute */
    bool is_unsteady; /* it keeps exiting, or has missed the latest blocks of a chain that rests */
    bool is_proven;   /* it answers and keeps up, so what was wrong with it is over */
};

struct node_health vitals_judge_health(const struct vitals *vitals, struct health_facts facts);

static inline bool health_is_running(struct node_health health)
{
    return health.state <= HEALTH_HALTED;
}

/* Returns whether nothing shows that the node's vote would be missing at a halt. */
static inline bool health_is_ready(struct node_health health)
{
    return health.state != HEALTH_BROKEN && !health.is_alone && !health.is_unsteady;
}

/* --- the core's state of the node --- */

/* Why the core has to leave a node alone that does not answer. The journal's format has no word for
 * that, and the core starts any node that it cannot reach, so the node is described as reachable. */
enum node_patience {
    PATIENCE_NONE,
    PATIENCE_UNSEEN,   /* no block shows whether it runs: it is described as catching up */
    PATIENCE_SLOW,     /* it is seen to run: the same, and with its key */
    PATIENCE_REPAIRED, /* it votes after a failed rollback: it is described as in step */
};

struct node_state_facts {
    uint64_t head;            /* the best height by which its lag is measured */
    bool is_answer_ignored;   /* a maintenance has it down, so a stranger's node answers */
    bool has_own_key;         /* by its latest answer */
    bool is_version_on_trial; /* and its turn is not over */
    bool has_rollback_failed; /* between turns */
    enum node_patience patience;
    /* What a trial or an upgrade makes of the node. It can also hold the node to be catching up. */
    struct coord_node verdict;
};

/* Returns the node's state as the core has to know it. */
struct coord_node vitals_describe_for_core(const struct vitals *vitals,
                                           struct node_state_facts facts);

#endif
