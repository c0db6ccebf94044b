/* The upgrade state machine: how one validator's agent takes its node through a halt of the chain,
 * and rolls it back (UPGRADE.md).
 *
 * The member (coord.h) decides who can leave a running chain. Here the chain has halted, and no
 * block shows what the others do. So decisions rest on blocks if there are any, and otherwise on
 * signed records and statements (roll.h). A halt is followed by a ladder of attempts. Each has a
 * binary, a state and a first height h0, and its first T blocks are its trial.
 *
 *     node, chain, operator, clock -- event --> ladder_step(ladder, &event, &effects) -- effects --> shell
 *                                                     ^
 *     records and statements ------> roll ------------+  borrowed for the step
 *
 * A step is a pure function of the ladder's state, the event and the roll: no clock, file, entropy
 * or allocation. PERSIST is always the first effect, and nothing after it can run until the memory
 * is durable. All other effects must be safe to run twice, because they are requested again after a
 * crash.
 *
 *     NONE -> PREPARING -> READY -> HALTED -> STOPPING -> BUILDING -> AGREEING -> LAUNCHED -> ENROLLED -> PROVEN
 *                                                ^  |  ^                             |            |
 *                                                |  |  +------ too few blocks -------+------------+
 *                                                |  +--> FAILED --- certificate ---> BUILDING, the next attempt
 *                                                +-- ...
 *
 * Worked example: s = 500, a fork that keeps its id, T = 60, four validators. The new program makes
 * block 501, then none. After 30 minutes all say STALLED. Each stops its node, finds that it has
 * signed no block 561, and says for good that it has left attempt 0. Three such statements are a
 * certificate: with it the old program begins at h0 = 562 with the state of the halt, and its block
 * 622 ends the upgrade.
 *
 * Invariants, asserted here or checked by the search after every step
 * (tests/coord/upgrade_world.h):
 *   L1 a state changes only along the table of ladder_moves().
 *   L2 the attempt and `left` never go down; who is in attempt n has left those below it.
 *   L3 a statement that an attempt is left comes after the node has stopped durably, and never from
 *      a validator that has signed the proving block h0 + T in that attempt, unless a certificate
 *      was there first.
 *   L4 a node is launched only when the journal knows the attempt, its genesis and the signing
 *      state.
 *   L5 the signing state of a chain id never goes down.
 *   L6 the data of the halt may go only when an attempt is proven.
 *   L7 so never are two attempts of one upgrade both proven, while less than a third lie.
 *
 * The names start with ladder_, because node/upgrade/ uses the prefix upgrade_.
 *
 * Memory: struct ladder is a plain value of the caller; it points to the policy only.
 */
#ifndef STAGGER_COORD_UPGRADE_H
#define STAGGER_COORD_UPGRADE_H

#include <stddef.h>

#include "coord/roll.h"

#define LADDER_TRIAL 60                                  /* T */
#define LADDER_ENROLMENT_MIN_MS (INT64_C(5) * 60 * 1000) /* public plans specify 60 s */

/* Journals store these numbers, so new ones go at the end. */
enum ladder_state {
    LADDER_NONE,
    LADDER_PREPARING, /* a plan is known; the binary is fetched and tested */
    LADDER_READY,
    LADDER_HALTED,   /* the chain has halted; agents compare their last blocks */
    LADDER_STOPPING, /* the node is being stopped, then its signing state is read */
    LADDER_BUILDING, /* data and genesis of the attempt are being made from those of the halt */
    LADDER_AGREEING, /* the genesis is reported; waiting for those of the others */
    LADDER_BARRED,   /* has signed at these heights before; joins after them */
    LADDER_LAUNCHED,
    LADDER_ENROLLED, /* a block of this attempt was seen */
    LADDER_FAILED,   /* has left this attempt, and waits for the others to do so */
    LADDER_PROVEN,
    LADDER_STATE_COUNT,
};

enum ladder_kind {
    LADDER_SWITCH,      /* the same chain, a new binary */
    LADDER_SWITCH_SKIP, /* the same, and the old binary can skip the plan; no supported chain can */
    LADDER_FORK,        /* a new genesis under the same id */
    LADDER_FORK_ID,     /* a new genesis under a new id */
    LADDER_KIND_COUNT,
};

struct ladder_plan {
    uint8_t id[HASH_SIZE]; /* tells plans apart */
    enum ladder_kind kind;
    struct height height; /* the block that the old binary cannot execute, or HEIGHT_NONE */
    struct instant time;  /* without a height: it executes just one block from this header time */
    int64_t enrolment_ms; /* the plan's max_enrolment_duration; 0: the policy's */
};

/* Returns whether a node has halted for this plan: the plan is due, and the binary cannot
 * execute the next block. `stored` is its latest stored block, `applied` its latest executed
 * one, and `time` the time of that one. */
bool ladder_stands(const struct ladder_plan *plan, struct height stored, struct height applied,
                   struct instant time);

enum ladder_form {
    FORM_DATA,     /* the data of the halt */
    FORM_UPDATED,  /* a genesis for the new binary, made from the state of the halt */
    FORM_RETURNED, /* a genesis for the old binary, made from the same, without the plan */
};

/* One attempt: a row of the table in UPGRADE.md. */
struct ladder_rung {
    uint32_t attempt;
    bool new_program, new_id;
    bool skip; /* the old binary is told to skip the plan */
    enum ladder_form form;
    struct height first; /* h0 */
};

/* Returns the binary, form of data and first height of an attempt, after a halt at block `last`
 * and with trials of `trial` blocks. */
struct ladder_rung ladder_rung(enum ladder_kind kind, struct height last, uint32_t trial,
                               uint32_t attempt);

/* What a validator signed last under one chain id. */
struct ladder_signed {
    struct height height;
    uint32_t round, step;
};

/* Returns whether `a` is later than `b`, by height, round and step. */
static inline bool ladder_signed_after(struct ladder_signed a, struct ladder_signed b)
{
    if (a.height.n != b.height.n)
        return a.height.n > b.height.n;
    return a.round != b.round ? a.round > b.round : a.step > b.step;
}

/* The operator's settings and the protocol's constants: const, shared. */
struct ladder_policy {
    uint32_t trial; /* T; tests make it short */
    /* The node counts as halted once its state has been one block behind for this long. That
     * allows two polls, because a single one can catch a working binary in the middle of a
     * block. */
    int64_t still_ms;
    int64_t agree_ms;     /* wait for the others' reports if agents hold too little power */
    int64_t enrolment_ms; /* wait for a block, unless the plan specifies it */
    int64_t build_ms;     /* limit for a build that does not end */
    int64_t retry_ms;
    bool asks;             /* waits in READY for the operator's confirmation */
    bool vouches;          /* the operator must confirm a genesis if agents hold too little power */
    bool is_follower;      /* the node is not a validator, and hears no agents */
    bool has_version;      /* the new version is here, and has passed its test */
    struct height reached; /* by the old version here, which can still catch up; or HEIGHT_NONE */
    /* The chain was seen to have records that a genesis would lose. */
    bool has_unexported_records;
    /* A genesis would lose funds, or that is not known, and the operator has not accepted it. */
    bool guards_funds;
    /* A fixed old version has come after a vote in this return, so only the next attempt has a
     * genesis that names its release. */
    bool has_late_fix;
};

struct ladder_policy ladder_policy_default(void);

/* The state that must survive a restart of the agent. */
struct ladder_memory {
    enum ladder_state state;
    struct ladder_plan plan;
    struct height last; /* s */
    uint8_t last_hash[HASH_SIZE];
    uint8_t genesis[HASH_SIZE]; /* the hash that this agent reports for this attempt */
    uint32_t attempt;
    uint32_t left;  /* as in this agent's latest statement */
    int64_t agents; /* the greatest power of agents heard at once, including this one */
    struct ladder_signed own[2]; /* under the old id and the new one */
    struct height seen;          /* the latest block of this attempt */
    struct instant since;        /* the halt, the certificate, the launch or the latest block */
    uint32_t ends;               /* builds or starts in a row that failed */
    bool begun;                  /* the first attempt has begun */
    bool launched, answered;     /* in this attempt: the node was started; its RPC has answered */
    bool stalled;                /* this agent reports STALLED */
    bool given_up;               /* the operator has run give-up */
    bool voted;                  /* this validator has signed the proving block of this attempt */
    bool over;                   /* the proving block of this attempt exists */
    bool blind;                  /* the signing state cannot be read: a remote signer */
    bool lost;    /* an earlier journal was lost: the node might have signed in any attempt */
    bool trusted; /* the operator vouches for this node's genesis */
    bool borrow;  /* this node's data does not reach s */
};

enum ladder_event_kind {
    LADDER_START,    /* the agent starts, with the memory of its journal or without */
    LADDER_PLAN,     /* an upgrade is scheduled, or no longer */
    LADDER_PREPARED, /* answers PREPARE */
    LADDER_NODE,     /* the node's heights: at first and at every change */
    LADDER_STOPPED,  /* answers STOP */
    LADDER_SIGNED,   /* answers READ */
    LADDER_BUILT,    /* answers BUILD */
    LADDER_ANSWERED, /* the RPC of the launched node answers */
    LADDER_ENDED,    /* the node has exited, or could not be started */
    LADDER_BLOCK,    /* a committed block of this attempt, with its commit verified */
    LADDER_HEARD,    /* the roll has changed */
    LADDER_OPERATOR,
    LADDER_TIME,  /* the instant that ladder_deadline() asked for */
    LADDER_SHOWN, /* to a follower: another node's chain begins with a genesis */
    LADDER_EVENT_COUNT,
};

enum ladder_command {
    LADDER_GIVE_UP, /* leave this attempt, if the others do */
    LADDER_RETRY,   /* the same attempt with a different binary, or repaired data */
    LADDER_TRUST,   /* launch with this node's genesis, whatever the others report */
    LADDER_COMMAND_COUNT,
};

struct ladder_event {
    enum ladder_event_kind kind;
    struct instant now;
    const struct roll *roll; /* borrowed for the step */
    uint32_t self; /* this validator's index in it; VALIDATOR_NONE: not in U, so it only follows */
    union {
        struct {
            bool kept;
            struct ladder_memory memory;
        } start;
        struct {
            bool pending;
            struct ladder_plan plan;
        } plan;
        bool ok; /* PREPARED, STOPPED */
        struct {
            struct height stored, applied; /* latest in the store, and in the application's state */
            struct instant time;     /* of the applied block or, if unknown, of the stored one */
            uint8_t hash[HASH_SIZE]; /* the stored one's */
            bool is_last;            /* the stored one is known to be block s of the chain */
        } node;
        struct {
            bool known;                  /* false: a remote signer has it */
            struct ladder_signed own[2]; /* under the old id and the new: the journal knows both */
        } signing;
        struct {
            uint32_t attempt;
            bool ok, trusted; /* trusted: it is the one that the operator has configured */
            uint8_t genesis[HASH_SIZE]; /* its SHA-256; FORM_DATA has none */
            bool has_votes; /* FORM_DATA: the validator has signed on no other data since s */
        } built;
        struct {
            uint32_t attempt;
            struct height height;
        } block;
        struct {
            struct height first;
            bool is_new_id;
            struct height stored; /* this node's latest block of the old chain, */
            uint64_t missed;      /* and how many more that can have had */
        } shown;
        enum ladder_command command;
    };
};

enum ladder_effect_kind {
    /* store ladder_memory() and every statement of the roll; with `keep`, roll_keep() first */
    LADDER_PERSIST,
    LADDER_PREPARE, /* fetch, verify and test the plan's binary; check disk space */
    /* stop the node until a later LAUNCH, even across a reboot; cancels a BUILD or LAUNCH */
    LADDER_STOP,
    LADDER_READ, /* read the signing state of the node, which has stopped */
    /* Copy the data of the halt once, and build that of `rung` from the copy. It gets a signing
     * state of at least `own`, because the journal might be lost before the launch. */
    LADDER_BUILD,
    LADDER_LAUNCH,   /* run the node as `rung` says, with a signing state of at least `own` */
    LADDER_ANNOUNCE, /* this agent's record has changed */
    LADDER_SAY,
};

enum ladder_level { LADDER_INFO, LADDER_UNUSUAL, LADDER_BROKEN };

struct ladder_say {
    uint32_t line;
    int64_t number[3];
};

struct ladder_effect {
    enum ladder_effect_kind kind;
    union {
        bool keep;
        struct {
            struct ladder_rung rung;
            struct ladder_signed own;
            bool borrow; /* this node's data does not reach s: fetch the others' genesis or data */
        } node;
        struct ladder_say say;
    };
};

#define LADDER_EFFECTS_MAX 24

struct ladder_effects {
    uint32_t count;
    struct ladder_effect list[LADDER_EFFECTS_MAX];
};

struct ladder {
    const struct ladder_policy *policy;
    struct ladder_memory memory;
    /* The fields below are not stored, but learned again after a restart. */
    struct instant now, again; /* the latest event's time; when a failed step is retried */
    struct height behind;      /* the block that the node has stored but not executed */
    /* Block s of a switch, while the node has executed it and has no later one. Its version has
     * been installed early, or by hand. */
    struct height passed;
    uint8_t node_hash[HASH_SIZE]; /* of whichever of those two is set */
    bool has_last;                /* the node's latest block is known to be block s */
    struct instant still;         /* since when it has been one block behind */
    struct instant missed; /* since when the others report a last block that this node lacks */
    bool stopped;          /* the node has stopped, its signing state is awaited */
    uint32_t beyond; /* 1 + the attempt whose blocks the node makes without a journal; 0: none */
    uint32_t told;   /* the latest waiting message, which is not repeated */
};

void ladder_init(struct ladder *ladder, const struct ladder_policy *policy);

/* Applies one event, and overwrites `effects` with what the caller must do. */
void ladder_step(struct ladder *ladder, const struct ladder_event *event,
                 struct ladder_effects *effects);

/* Returns when to send the next LADDER_TIME, or INSTANT_NEVER. */
struct instant ladder_deadline(const struct ladder *ladder);
/* Returns when the agent will report STALLED if no block comes, or INSTANT_NEVER if it already
 * does or cannot. */
struct instant ladder_patience(const struct ladder *ladder);
/* Returns whether the node was launched on the data of the halt, and the next attempt would lose
 * records. Its exits are then no reason to report STALLED before the enrolment time is over. */
bool ladder_awaits_fix(const struct ladder *ladder);
/* Returns whether the present or coming attempt has the data of the halt, and leaving it can lose
 * funds. Then only the operator's give-up makes this validator report STALLED. It still reports
 * BARRED, and follows the others. */
bool ladder_awaits_consent(const struct ladder *ladder);
/* Returns when the agent would report STALLED if it had that consent, which can be in the past.
 * Returns INSTANT_NEVER unless it awaits one. */
struct instant ladder_held_patience(const struct ladder *ladder);

const struct ladder_memory *ladder_memory(const struct ladder *ladder);
/* Returns whether a memory that was read from a journal could have been written by
 * ladder_step(). */
bool ladder_memory_valid(const struct ladder_memory *memory);

struct roll_record ladder_record(const struct ladder *ladder); /* to publish */
bool ladder_may_drop(const struct ladder *ladder); /* the data of the halt can be deleted */

/* Returns whether the node is not a validator and has signed nothing since the halt. It can then
 * leave an attempt by itself, at LADDER_GIVE_UP: it has no vote that could end up on two chains. */
bool ladder_is_follower(const struct ladder *ladder);

/* Which validators the upgrade waits for, and what operators can do about it. */
struct ladder_wait {
    struct ladder_say say;         /* LINE_NONE: the diagnosis has the advice */
    struct roll_question question; /* the missing validators fail it in roll_says() */
};

/* Describes what the upgrade waits for, or returns false if it waits for no one. `self` is as in
 * events. The question's hash points into the ladder. */
bool ladder_wait(const struct ladder *ladder, const struct roll *roll, uint32_t self,
                 struct ladder_wait *wait);

/* Returns whether the state machine allows this transition. */
bool ladder_moves(enum ladder_state from, enum ladder_state to);
const char *ladder_state_name(enum ladder_state state); /* "ENROLLED" */

/* Formats a log message of the upgrade. Returns `text`. */
const char *ladder_sentence(const struct ladder_say *say, char *text, size_t size);
enum ladder_level ladder_level(const struct ladder_say *say);

#endif
