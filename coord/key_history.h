/* The one rule for every signature of the validator's key that the agent reads, at all times and
 * from every source (invariants `key-watched` and `own-is-own`). It knows the history of the
 * signing state, and nothing of the node's health.
 *
 *     any source ----> key_take_vote(), key_take_block_time() --+
 *                                                               +--> struct key_history --> key_judge()
 *     the file, then the node's height ----> key_take_reading() +
 *
 * A signature is foreign in one of two ways.
 *
 * 1. It is above the state that was read after it had been seen: key_is_foreign() in key.h.
 * 2. It is above a state at which the node stood, and is dated before the node left it. A node that
 *    returns from an outage signs old heights as it catches up, so its present state proves nothing
 *    about the blocks that it has missed. Each reading therefore leaves a note. One vote can be in
 *    flight between its date and the file, so it takes signatures at two heights:
 *
 *        blocks     101  102  103  104  105  106  107
 *        this key    x    .    .    x    x    x    x           104 and 105 are foreign, although the state is 107 by now
 *        the note    |----- the state stood at 101 ----|
 *
 * The end of a note is dated by this host's clock and by the times of the blocks, whichever makes
 * it earlier. So a clock that is wrong or has stepped, or a node on a different host, can hide a
 * foreign signature, but makes no own one look foreign.
 *
 *   H1 a state that someone else has raised, as in a failback, covers all signatures up to it.
 *   H2 signatures from before a release, a reset or the genesis stay settled.
 *   H3 a signature that is neither verified nor shown by the node itself does not count while the
 *      node signs.
 *   H4 no height that the node has reached in consensus is foreign for being above the file: the
 *      home might have moved. If the key signs there and the file stands still, the file is called
 *      unused, and proves nothing until it rises again.
 *
 * Times that end in _ms are from a clock that never steps. */
#ifndef STAGGER_COORD_KEY_HISTORY_H
#define STAGGER_COORD_KEY_HISTORY_H

#include "coord/key.h"

#define KEY_NOTES_MAX 8
#define KEY_VOTES_MAX 16

enum key_node {
    KEY_NODE_SILENT,  /* it does not answer, and might sign all the same */
    KEY_NODE_DOWN,    /* for certain */
    KEY_NODE_SYNCING, /* it fetches blocks, and does not vote */
    KEY_NODE_VOTING,
};

/* One look at the node. Fill it in this order. */
struct key_reading {
    uint64_t votes_taken; /* as the history has it */
    int64_t at_ms;
    struct instant at;    /* the same moment by this host's clock */
    int64_t pace_ms;      /* the usual time between two blocks */
    struct instant begun; /* the genesis, or a reset of the file: no earlier signature counts */

    bool has_file; /* false if the agent cannot see the signing state */
    struct signing_point file;
    bool is_file_exact;        /* as is_state_exact in key.h */
    struct signing_point copy; /* the agent's (start.h) */
    bool is_copy_final;

    enum key_node node;
    bool is_running; /* a silent node's process is known to run */
    uint64_t height; /* of its latest block, if it answers, */
    struct instant block_time;
};

/* A signature of the key, as a source has shown it. */
struct key_vote {
    struct key_signature signature;
    /* It is in a block. Until then a commit is one node's collection, to which that node can add a
     * late vote of its own. */
    bool is_final;
    bool is_proven;  /* it is verified, or the own node has shown it */
    uint64_t number; /* key_take_vote() sets it */
};

/* The node has signed nothing above `highest` before `until_ms`. */
struct key_note {
    struct signing_point highest;
    int64_t since_ms, until_ms;
    /* the least that this host's clock has been ahead of the steady one since */
    int64_t clock_offset_ms;
};

/* It starts as all zero. The caller can read all of it, and stores the first two. */
struct key_history {
    struct instant settled_until;
    bool is_file_unused;

    struct key_reading latest;
    struct signing_point highest_own; /* state to which the node itself has raised the file */
    uint64_t voting_at;               /* the greatest height that it has reached in consensus */
    int64_t rose_ms;                  /* when the file last rose, or was first read */
    int64_t idle_since_ms;            /* since when it has been down or syncing; 0: it is not */
    bool has_chain_offset;
    int64_t chain_offset_ms; /* the chain's clock is at least so far ahead of the steady one */

    struct key_note notes[KEY_NOTES_MAX];
    uint32_t note_count;
    /* a new agent needs time to read the blocks of a note that it has loaded */
    int64_t keeps_notes_until_ms;
    struct key_vote votes[KEY_VOTES_MAX]; /* those that might be foreign */
    uint32_t vote_count;
    uint64_t votes_taken;
};

/* Takes note that a block with this time exists by now. */
void key_take_block_time(struct key_history *history, struct instant time, int64_t now_ms);

/* Returns whether the signature might be foreign, for all that is known so far. One that is not
 * need not be verified or taken. */
bool key_is_in_question(const struct key_history *history, struct key_signature signature);
void key_take_vote(struct key_history *history, struct key_vote vote);
/* Returns whether a vote has been taken since the latest reading began. */
bool key_awaits_reading(const struct key_history *history);

void key_take_reading(struct key_history *history, const struct key_reading *reading);
/* Takes note that the agent starts the node, right after a reading. */
void key_note_start(struct key_history *history);

/* Returns the note that has lasted longest, which is the one to keep for the next agent; NULL if
 * there is none. */
const struct key_note *key_find_longest_note(const struct key_history *history);
/* Takes the note of the previous agent, before the first reading. The host must not have booted
 * since. */
void key_restore_note(struct key_history *history, struct key_note note, int64_t now_ms);

/* Accounts for all signatures up to this time, and forgets what the node has signed: the operator
 * has released the key, or the signing state or the network has begun again. */
void key_settle(struct key_history *history, struct instant until);

/* Returns whether the key has signed elsewhere, and writes the latest such signature to
 * `foreign`. */
bool key_judge(const struct key_history *history, struct key_signature *foreign);

/* Returns whether anything shows how far the node has signed. */
bool key_knows_state(const struct key_history *history);
/* Returns the height up to which no signature is in question. */
uint64_t key_find_covered_height(const struct key_history *history);
/* Returns the height from which old blocks have to be searched for the previous agent's note; 0 if
 * it has left none, or the time for that is over. The note holds whatever the file shows now. */
uint64_t key_find_noted_height(const struct key_history *history, int64_t now_ms);
/* Returns the latest time that a signature can bear which was made at this moment of the clock that
 * never steps. */
struct instant key_date_moment(const struct key_history *history, int64_t at_ms);
/* Returns the time after which a node that is down or syncing cannot have signed. */
struct instant key_find_idle_since(const struct key_history *history);

#endif
