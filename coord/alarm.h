/* The last alarm (invariant `ok-is-recent`). All other alarms look for a known problem, so an
 * unknown one would look like health. This one asks for the opposite: evidence that the validator
 * signs, or that the sentry is in sync. It rings when that is older than a minute or ten blocks,
 * whichever is longer, unless one of these excuses applies:
 *
 *     excuse                          lasts
 *     planned work (work.h)           for its time
 *     the validator is out of the set while blocks come
 *     the chain has halted            while strangers confirm it: halt_is_proven()
 *     a step of an upgrade            for ALARM_STEP_MS without progress, while no one is ahead
 *     an upgrade's migration          while the node works, and no one is ahead
 *     a sentry catches up             while its height rises
 *     a sentry is in state sync       for ALARM_STATE_SYNC_MS
 *
 * When an excuse ends, the node has the same minute to give evidence. It loses that minute if an
 * outage has been reported already, and others turn out to be ahead. On a chain that idles, blocks
 * are counted instead of timed, for as long as the next empty block is not overdue and the node
 * answers and has peers.
 *
 * Example: blocks take 6 s, and the node hangs at 12:00:00. The alarm rings at 12:01:00, even if a
 * restart begins at 12:00:30. If a restart of two minutes had stopped the working node at 12:00:00,
 * it would ring at 12:03:00. */
#ifndef STAGGER_COORD_ALARM_H
#define STAGGER_COORD_ALARM_H

#include <stdbool.h>
#include <stdint.h>

#define ALARM_NEVER INT64_MAX /* the age of what has not happened */
#define ALARM_STEP_MS (INT64_C(30) * 60000)
#define ALARM_STATE_SYNC_MS (INT64_C(60) * 60000)

/* --- the alarm --- */

/* All times are ages: how long ago something happened, or ALARM_NEVER. */
struct alarm_facts {
    int64_t evidence_ms;     /* the latest signature; of a sentry, the latest new block in sync */
    int64_t watched_ms;      /* the agent has started */
    int64_t excused_ms;      /* an excuse has last applied */
    int64_t block_ms;        /* the latest block that the agent knows of was made */
    bool is_dated_by_header; /* it was not seen to arrive, so block_ms can be too much */
    uint64_t blocks_since;   /* blocks after the evidence, the excuse or the agent's start */

    int64_t pace_ms;        /* the usual time between two blocks */
    int64_t idle_ms;        /* the longest normal one on a chain that idles; 0 on any other */
    bool has_unseen_blocks; /* others report blocks that the agent lacks */
    bool is_halt_proven;

    bool is_sentry, is_out_of_set;
    int64_t rose_ms;       /* the node's height has risen */
    int64_t state_sync_ms; /* the state sync in progress has begun */

    int64_t turn_ms;    /* the turn or maintenance in progress has begun */
    int64_t planned_ms; /* and how long it is meant to take */

    int64_t step_ms;      /* an upgrade's step in progress has begun, or shown progress */
    bool is_migrating;    /* an upgrade's version works, and has not opened its RPC */
    bool is_upgrade_past; /* someone has blocks from after the upgrade's halt */

    int64_t alone_ms; /* for so long the node has had no peers; 0: it has some, or needs none */
    int64_t unanswered_ms; /* for so long it has not answered, although it should; or 0 */
    bool had_outage;       /* an outage was reported, and no evidence has come since */
};

enum alarm_answer {
    ALARM_STARTING, /* the agent has had no time to see evidence */
    ALARM_RECENT,
    ALARM_IDLE_CHAIN,
    ALARM_RETURNING, /* an excuse has just ended */
    ALARM_RINGS,
    /* the excuses */
    ALARM_TURN,
    ALARM_OUT_OF_SET,
    ALARM_HALT,
    ALARM_UPGRADE_STEP,
    ALARM_MIGRATION,
    ALARM_CATCHING_UP,
    ALARM_STATE_SYNC,
    ALARM_ANSWER_COUNT,
};

/* Returns ALARM_RINGS, or the reason why the alarm does not ring. */
enum alarm_answer alarm_decide(const struct alarm_facts *facts);

static inline bool alarm_is_excuse(enum alarm_answer answer)
{
    return answer > ALARM_RINGS;
}

/* Returns whether the node has given no evidence for several blocks although it should have, so
 * that a restart costs no signature. That is so long before the alarm rings. */
bool alarm_is_node_silent(const struct alarm_facts *facts);

/* Returns the answer's code, such as "state-sync". */
const char *alarm_get_code(enum alarm_answer answer);

/* --- the proof of a halt ---
 *
 * A node that shows no new block looks the same whether it is stuck or the chain has halted, and so
 * do the operator's other nodes, which can share its fault. Only strangers prove a halt. */

#define HALT_PEERS_MIN 3 /* two can be the sentries of a validator that is in no group */

/* What one kind of source has reported lately. */
struct halt_witness {
    uint32_t count;   /* of the nodes that report it; 0: there is no such report */
    uint64_t height;  /* their latest block */
    int64_t still_ms; /* for how long that is known not to have risen */
};

struct halt_facts {
    uint64_t own_height;
    uint64_t member_height;     /* the greatest in the node's group; 0: none is known */
    struct halt_witness others; /* the nodes of chain.others that are not the operator's own */
    struct halt_witness peers;  /* such peers of the node and its group, by their majority */
    int64_t still_ms;           /* a block comes within this time while the chain moves */
};

bool halt_is_proven(const struct halt_facts *facts);

#endif
