/* The open draw gives turns on a chain that cannot pause a validator (OPEN.md).
 *
 * No one joins, and no transaction is sent. At each boundary every live validator is in the queue,
 * whether it wants a turn or not. One that gets a permit and wants a turn stops its node, and its
 * missing signatures show that:
 *
 *     boundary E                                                       E + 4q
 *         |  q blocks     |  q blocks     |  q blocks     |  q blocks     |
 *         |  stop is      |  the last     |  margin       |  commits are  |  who signed none of
 *         |  given        |  signatures   |               |  counted      |  them is away
 *
 * Worked example: the Hub, blocks of 5.9 s. q = 1, so an epoch has 4 blocks. 180 validators hold T
 * = 1,000, nobody is silent, the cap is 100. The list begins with 60, 31, 12 and 2: 60 and 31 fit,
 * 60 + 31 + 12 is above the cap, and there the draw ends. At E + 4 the first of them is silent, the
 * second did not want to go: 60 are away, 40 left.
 *
 * An agent keeps the current boundary and the previous one. At each boundary it calls:
 *
 *     open_terms()     at the start and when E is a multiple of OPEN_ERA: how long a quarter is now
 *     open_follow()    what the boundary before knew of its members
 *     open_make()      the draw
 *     open_answer()    our permit, or what stands in its way
 *     open_may_stop()  right before the node is stopped
 *
 * An agent that knows less gives fewer permits, never different ones. Missing the previous boundary
 * makes it cautious, not wrong.
 *
 * Invariants, asserted:
 *   N1 who holds a permit is live.
 *   N2 away + given <= max(cap, heaviest holder + cap / 4), where there are permits.
 */
#ifndef STAGGER_COORD_OPEN_H
#define STAGGER_COORD_OPEN_H

#include "coord/charter.h"

#define OPEN_ERA 256 /* blocks whose duration sets the next quarters */
#define OPEN_TURN_MS (INT64_C(2) * 60 * 60 * 1000) /* the longest turn */
#define OPEN_MEMBERS_MAX 16384
#define OPEN_POWER_MAX (INT64_MAX / 8) /* of a set, as CometBFT has it */

/* The parameters of the draw, which follow from the chain alone. An operator can lower the cap
 * or raise the reserve locally; the others need not adapt. */
struct open_terms {
    char chain_id[CHAIN_ID_MAX];
    uint32_t quarter;   /* q: blocks in a quarter of an epoch, a power of two */
    int64_t quarter_ms; /* how long they take */
    uint32_t cap;       /* thousandths of the power that can be away by permit */
    uint32_t reserve;   /* thousandths kept for a sudden loss; 0: no reserve at all */
};

/* Computes the terms. `span_ms` is the time from header P - OPEN_ERA to header P, where P is the
 * last multiple of OPEN_ERA up to E. Returns false if there is no open draw: blocks take more
 * than a minute or less than a millisecond, or the chain ID is not valid. */
bool open_terms(struct open_terms *terms, const char *chain_id, int64_t span_ms);

static inline bool open_is_boundary(const struct open_terms *terms, struct height h)
{
    return h.n > 0 && h.n % (4 * (uint64_t)terms->quarter) == 0;
}

/* A validator of V(E + 1). */
struct open_member {
    uint8_t address[ADDRESS_SIZE];
    int64_t power;
    bool live;   /* it signed a last commit of the blocks E - q + 1 to E */
    bool latest; /* it signed the last commit of block E */
    /* open_follow() sets the fields below. */
    struct instant seen;   /* time of the last known boundary at which it was live */
    struct instant rested; /* of the last that found it silent twice in a row */
};

struct open_boundary {
    struct height height;        /* E */
    struct instant time;         /* of its header */
    struct instant begin;        /* of the header of E - q */
    uint32_t quarter;            /* q, as the terms had it */
    struct open_member *members; /* owned by the caller */
    uint32_t count;
    /* open_follow() sets the fields below. */
    struct instant since; /* every boundary since this time was followed */
    bool grown;           /* q has grown, or might have: no permits */
};

/* Fills in the fields of `now` that depend on earlier boundaries. `before` is the last boundary
 * that was followed, or NULL. */
void open_follow(struct open_boundary *now, const struct open_boundary *before);

/* Why a member has no permit. The first reason that applies is given. */
enum open_reason {
    OPEN_PERMIT,
    OPEN_NOT_MEMBER,  /* not in V(E + 1) */
    OPEN_SILENT,      /* not live */
    OPEN_TOO_HEAVY,   /* its turn and one loss would stop the chain even if all others signed */
    OPEN_OTHERS_AWAY, /* it would exceed the cap, with those that are away */
    OPEN_TOO_FEW,     /* with it and one more loss the chain would stop */
    /* The reasons below pass with time alone. */
    OPEN_NEW_PACE, /* the first boundary with longer quarters */
    OPEN_RESTED,   /* away in the last two hours: skipped at every second boundary */
    OPEN_UNKNOWN,  /* it might have been: less than two hours were followed */
    OPEN_IN_LINE,  /* others are ahead of it this time */
};
#define OPEN_REASONS (OPEN_IN_LINE + 1)

struct open_draw {
    int64_t total;   /* T */
    int64_t away;    /* silent, and not for longer than a turn */
    int64_t lacking; /* without a signature in the last commit */
    int64_t given;   /* of those with a permit */
    int64_t cap, reserve;
    bool no_reserve; /* not even the heaviest member is held in reserve */
    bool for_rested; /* members that were away lately are in the queue too */
    /* The two greatest powers of live members, or 0. They are equal if two members share it. */
    int64_t heaviest, second_heaviest;
    uint32_t permits, listed;
    const uint32_t *order;  /* the queue of live members; the first `permits` have one */
    const uint32_t *places; /* each member's index in `order`, or UINT32_MAX */
};

struct open_answer {
    enum open_reason reason;
    uint32_t who;    /* the heaviest member in its way, or VALIDATOR_NONE */
    uint32_t before; /* how many are ahead of it in the queue */
};

struct open_table;

/* Allocates a table for draws of up to `capacity` members, or returns NULL. No other call
 * allocates. */
struct open_table *open_create(uint32_t capacity);
void open_destroy(struct open_table **table);

/* Runs the draw of a boundary. The result is valid until the next draw with this table. Returns
 * NULL for a set that is empty, exceeds the capacity, has a power below 1, or sums to more than
 * OPEN_POWER_MAX. */
const struct open_draw *open_make(struct open_table *table, const struct open_terms *terms,
                                  const struct open_boundary *boundary);

/* Returns whether this member has a permit, or what it waits for. `member` is VALIDATOR_NONE for
 * a validator outside the set. `fresh` says that it certainly was not away in the last two
 * hours, although less was followed: its missed_blocks_counter is 0 or 1, over a longer window. */
struct open_answer open_answer(const struct open_draw *draw, const struct open_boundary *boundary,
                               uint32_t member, bool fresh);

/* Whether the permit of a boundary can still be used. */
enum open_stop {
    OPEN_STOP,         /* stop the node now */
    OPEN_STOP_LATE,    /* the node is past block E + q - 1 */
    OPEN_STOP_STALE,   /* the blocks are old: the chain has stopped, or the node lags */
    OPEN_STOP_HURRIED, /* blocks come much faster than the terms assume */
    OPEN_STOP_CLOCK,   /* this host's clock is behind the chain's */
};
#define OPEN_STOPS (OPEN_STOP_CLOCK + 1)

/* Checks, right before the node is stopped, that the boundary's permit is still valid at this
 * height and time. */
enum open_stop open_may_stop(const struct open_terms *terms, const struct open_boundary *boundary,
                             struct height head, struct instant now);

const char *open_reason_code(enum open_reason reason); /* "others-away" */
const char *open_reason_sentence(enum open_reason reason);
const char *open_stop_sentence(enum open_stop stop);

#endif
