/* Can the old version start? A node of Cosmos SDK 0.47, or of an unknown SDK, exits at an announced
 * height, and executes one more block at each start. So once it was armed and is down, every start
 * asks this table. It holds the invariant `halts-at-height`.
 *
 *     a witness, the agent's own stop, the date of the last block --+
 *                                                                   +--> announced_judge_start()
 *     the halt, the operator's word --------------------------------+
 *
 * A log can show the halt, and never its absence. So nothing here says that a log was read.
 *
 * Example: blocks take six seconds, and the power fails 14,400 blocks before the height. An hour
 * later the chain can have made 1,200 at most, so the node starts. After twelve hours it starts
 * only if a witness shows that the chain is still below the height. */
#ifndef STAGGER_COORD_ANNOUNCED_H
#define STAGGER_COORD_ANNOUNCED_H

#include <stdint.h>

/* The node's last answer before a stop that the agent has made itself. */
struct announced_stop {
    uint64_t height;  /* 0: there was no such stop, or the stopped run has never answered */
    int64_t until_ms; /* from that answer until the node was down */
    bool was_catching_up;
};

/* The latest block that the agent knows from any source, and the chain's busy pace. */
struct announced_block {
    uint64_t height; /* 0: it knows none */
    int64_t made_ms; /* Unix time, by this host's clock */
    int64_t busy_ms; /* 0: no blocks have shown it */
};

struct announced_facts {
    uint64_t armed_height; /* the announced height, if the node has loaded it; otherwise 0 */
    bool stays_at_height;  /* its SDK is known to execute no further block at a start */
    bool has_halted;       /* its log, its signing state, its last answer or the operator says so */
    /* Evidence or the operator has allowed a start before, and the node has not run since. */
    bool is_cleared;
    uint64_t witnessed; /* a block that a witness has taken since the node went down, or 0 */
    uint64_t head;      /* the highest block that anyone has shown, dated or not */
    struct announced_stop stop;
    struct announced_block last;
    int64_t now_ms; /* Unix time */
    bool has_witness;
    int64_t down_ms; /* for how long this agent has known that the node is down */
};

enum announced_answer {
    ANNOUNCED_START,
    ANNOUNCED_SWITCH, /* only the new version starts */
    ANNOUNCED_WAIT,
    ANNOUNCED_PAGE, /* the node stays down until evidence comes, or the operator decides */
};

/* The first that holds decides. */
enum announced_reason {
    ANNOUNCED_HAS_HALTED,
    ANNOUNCED_NOT_ARMED,
    ANNOUNCED_START_IS_HARMLESS,
    ANNOUNCED_WAS_CLEARED,
    ANNOUNCED_WITNESS_IS_BELOW,
    ANNOUNCED_STOPPED_BELOW,
    ANNOUNCED_OUT_OF_REACH,
    ANNOUNCED_WITNESS_IS_ASKED,
    ANNOUNCED_NO_EVIDENCE,
    ANNOUNCED_REASON_COUNT,
};

struct announced_verdict {
    enum announced_answer answer;
    enum announced_reason reason;
};

struct announced_verdict announced_judge_start(const struct announced_facts *facts);

/* Returns whether `last` should replace the block that is stored for the time after a power cut.
 * That happens more often as the height comes near, so that the stored date costs little of the
 * time for which it is evidence. */
bool announced_is_block_outdated(struct announced_block stored, struct announced_block last,
                                 uint64_t height);

#endif
