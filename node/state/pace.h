/* Turns blocks into time on a chain that can idle.
 *
 * Such a chain has two paces. DCL makes a block within seconds while transactions come, and
 * otherwise one every ten minutes:
 *
 *     |         |         |||||||         |         |
 *       idle                busy            idle
 *
 * The measured median, agent_pace_ms(), is one or the other, by chance. Blocks that the agent's own
 * transactions cause come at the busy pace, and a height that is far away at the idle one. */
#ifndef STAGGER_NODE_STATE_PACE_H
#define STAGGER_NODE_STATE_PACE_H

#include "coord/view.h"

#define PACE_REST_MS 120000 /* if a chain that can idle takes so long for a block, it has rested */

struct agent;

struct pace_facts {
    int64_t gaps_ms[VIEW_BLOCKS_KEPT]; /* between the latest blocks, the latest first */
    size_t gap_count;
    int64_t median_ms;
    int64_t default_ms;  /* the time of a block if none is measured */
    int64_t silent_ms;   /* for which the chain is known to have made no block */
    int64_t interval_ms; /* between empty blocks, by the node's settings; 0: not known */
    bool may_idle;       /* by the kind of chain, or by the node's settings */
    bool is_idle_kind;   /* by the kind of chain */
};

struct pace {
    int64_t busy_ms, idle_ms; /* they are equal on a chain that makes blocks steadily */
    /* The idle pace if the node's settings or the blocks show that the chain rests, and otherwise
     * the median. Whatever keeps a node down or an alert back must not rest on a guess. */
    int64_t usual_ms;
};

struct pace pace_derive(const struct pace_facts *facts);
/* Returns the paces of the agent's chain. */
struct pace pace_measure(const struct agent *agent);

/* Returns the time that a block takes on average, or 0 without gaps. The latest gap comes first.
 * Unlike the median it includes slow rounds, so it tells how far the chain gets in a given time. It
 * leaves halts out, and follows a lasting change of pace within a few blocks. */
int64_t pace_derive_mean_ms(const struct pace_facts *facts);
/* Returns that of the agent's chain, or 0 if no blocks show it. */
int64_t pace_measure_mean_ms(const struct agent *agent);
/* Returns the same, or else agent_pace_ms(). */
int64_t pace_find_mean_ms(const struct agent *agent);

/* Returns the time of a block by which every output dates a height that is ahead: the idle one on a
 * chain that can idle, and otherwise the mean. */
int64_t pace_estimate_far_block_ms(const struct agent *agent);

/* Returns whether the time of a block depends on transactions. */
static inline bool pace_is_uneven(struct pace pace)
{
    return pace.idle_ms > pace.busy_ms;
}

/* Returns whether a few transactions, such as those of one turn, can bring so many blocks at any
 * moment. It is false on a chain that makes blocks steadily. */
bool pace_is_within_burst(struct pace pace, int64_t blocks);

/* Returns how many blocks can well have come unseen in this time: those of the usual pace, and on
 * a chain that rests one burst. */
uint64_t pace_estimate_blocks(struct pace pace, int64_t ms);

/* Returns the time of a block that plans for so many blocks should assume: the idle one, unless
 * they are within a burst. */
static inline int64_t pace_expect_block_ms(struct pace pace, int64_t blocks)
{
    return pace_is_within_burst(pace, blocks) ? pace.busy_ms : pace.idle_ms;
}

#endif
