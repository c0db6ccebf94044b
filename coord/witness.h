/* May the node start after a maintenance, in which its operator might have let a spare sign? Only
 * on evidence, or on his word (invariant `one-signer`). A witness is a node of chain.others or of
 * the group.
 *
 *     FREE --a maintenance--> HELD --any command ends it--> WAITING --evidence: the start--> FREE
 *                                                            |   |
 *                  two minutes, or the key signs: ENDED <----+   +----> CLEARED: his word
 *                                                   |
 *                      the maintenance continues: PAGED
 *
 *   W1 a witness that is silent, stuck, behind or on a different chain shows nothing.
 *   W2 only a signature or a vote above the node's own signing state counts as the key's.
 *   W3 a request that has ended stays so. The operator might be starting his spare by now.
 *   W4 none of this lifts the bar of a key that has signed elsewhere (key.h).
 *
 * Example: the node has signed block 100, and `unpause` comes at block 104. Block 106 is dated
 * after that, and no commit from 101 to 105 has the key, so the node starts. */
#ifndef STAGGER_COORD_WITNESS_H
#define STAGGER_COORD_WITNESS_H

#include <stddef.h>

#include "coord/key.h"

constexpr int64_t WITNESS_WAIT_MS = 120'000;
constexpr int64_t WITNESS_HEARD_MS = 600'000; /* for so long an answer permits a pause */
constexpr uint32_t WITNESS_LEVEL_NODES = 2;

/* --- before the stop --- */

struct witness_pause {
    /* The agent would stop a working validator's node, which has a key file, until `unpause`. */
    bool stops_validator;
    bool has_standing_word; /* chain.others = none */
    int64_t unheard_ms;     /* since the latest answer of any witness; INT64_MAX: there is none */
};

/* Returns whether a typed pause is refused, because nothing could show that its end is safe. */
bool witness_refuses_pause(struct witness_pause pause);

/* --- the evidence --- */

/* What one witness has shown. */
struct witness_report {
    bool answers;  /* for this chain, as far as is known, and it is not a node with the key */
    bool is_fresh; /* all of this is from after the request, and from the last seconds */
    uint64_t head; /* its latest block; the ten commits below that were searched */
    struct instant head_time;
    bool has_risen;   /* lately, and since the request */
    int64_t still_ms; /* for so long it has shown this head */
    /* The rest is asked of one that stands still. */
    bool was_asked_for_votes;
    bool has_shown_votes; /* all that it has for the next block */
    bool is_overtaken;    /* one of its peers, or any source, has a later block */
    uint32_t level_nodes; /* its peers and further witnesses, except the operator's own */
};

struct witness_sight {
    const struct witness_report *reports;
    size_t count;
    struct instant now, asked;
    int64_t pace_ms, busy_ms; /* between two blocks: usually, and while transactions come */
    struct signing_point own; /* the node's signing state */
    uint64_t signed_at;       /* the latest commit with the key, from any source */
    bool has_twin; /* one of the witnesses runs with the key, and might be about to sign */
    struct signing_point voted; /* its latest vote for a block that is not decided yet */
};

/* Among several witnesses the last of these counts. */
enum witness_finding {
    WITNESS_NOT_SET,
    WITNESS_SILENT,
    WITNESS_BEHIND,
    WITNESS_HIDES_VOTES,  /* it stands still, and does not show the votes for the next block */
    WITNESS_STANDS_ALONE, /* it stands still, and too few nodes confirm that the chain does */
    WITNESS_HAS_KEY,      /* it runs with it, whatever the others show */
    WITNESS_SEES_KEY,     /* in one of its latest ten blocks */
    WITNESS_AWAITED,      /* nothing is wrong, and its next block or answer should tell */
    WITNESS_SEES_HALT,    /* evidence, on a chain that has halted or rests */
    WITNESS_SEES_BLOCKS,  /* evidence */
    WITNESS_SEES_VOTE,    /* of the key, whatever the others show */
};

/* Returns what the witnesses show, taken together. */
enum witness_finding witness_weigh(const struct witness_sight *sight);

/* Returns for how long a witness has to show one block before it counts as standing still. */
int64_t witness_get_still_ms(int64_t busy_ms);

/* Returns whether the finding is evidence, or should lead to some without anyone's help. */
static inline bool witness_is_promising(enum witness_finding finding)
{
    return finding >= WITNESS_AWAITED && finding != WITNESS_SEES_VOTE;
}

/* --- the end of a maintenance --- */

enum witness_stage {
    WITNESS_FREE,      /* starts need no evidence */
    WITNESS_HELD,      /* the node was down in a maintenance that needs `unpause` */
    WITNESS_WAITING,   /* that has ended, and the start waits */
    WITNESS_CLEARED,   /* the start needs no evidence */
    WITNESS_ENDED,     /* the request has ended, and the maintenance has yet to continue */
    WITNESS_PAGED,     /* it continues, and the operator has to know */
    WITNESS_INHERITED, /* release 0.9.0 has left its own look for a spare, which is cleared away */
    WITNESS_STAGE_COUNT,
};

/* The first that applies is the reason of a verdict. */
enum witness_reason {
    WITNESS_FOR_NODE_BACK,
    WITNESS_FOR_MAINTENANCE, /* which needs `unpause`, and has the node down */
    WITNESS_FOR_OTHER_PAUSE, /* a boot ends it, or the node answers */
    WITNESS_FOR_OTHER_NODE,  /* it runs, and has not shown the validator's key */
    WITNESS_FOR_NO_KEY,
    WITNESS_FOR_UPGRADE,
    WITNESS_FOR_SIGNATURE,
    WITNESS_FOR_WORD,
    WITNESS_FOR_VOTE,
    WITNESS_FOR_TIME,
    WITNESS_FOR_REQUEST, /* none of the above: the node is wanted, and down */
    WITNESS_REASON_COUNT,
};

enum witness_node {
    WITNESS_NODE_DOWN,
    WITNESS_NODE_SILENT,    /* its process runs */
    WITNESS_NODE_OTHER_KEY, /* it answers */
    WITNESS_NODE_BACK,      /* it answers as the validator */
};

struct witness_facts {
    enum witness_node node;
    bool is_in_maintenance, ends_with_boot;
    bool has_key; /* a validator's, in a file, and the agent starts the node */
    /* On KIRA, the ladder has the node, or the validator has to return before a plan's time. */
    bool is_upgrade_due;
    bool signs_elsewhere;
    bool has_standing_word; /* chain.others = none */
    int64_t waited_ms;      /* since the request, or the latest evidence after it */
    enum witness_finding finding;
};

struct witness_verdict {
    enum witness_stage stage; /* the next one */
    enum witness_reason reason;
    bool has_evidence;
    bool lets_start;
};

struct witness_verdict witness_decide(enum witness_stage stage, const struct witness_facts *facts);

enum witness_event {
    WITNESS_ON_UNPAUSE,
    WITNESS_ON_WORD, /* `unpause --force`, or a yes in a terminal */
    WITNESS_ON_PAUSE,
    WITNESS_ON_START,
    WITNESS_ON_START_WITH_OTHER_KEY, /* which says nothing about the validator's */
    WITNESS_EVENT_COUNT,
};

/* Returns the stage after a typed command that was accepted, or after a start of the node. */
enum witness_stage witness_take_event(enum witness_stage stage, enum witness_event event);

#endif
