/* Does the validator's key sign on a different host? Two nodes with one key cost the validator its
 * stake, and it can never return. These rules give start_decide() (start.h) its facts for the
 * invariant `one-signer`. key_history.h applies them to each signature.
 *
 * A node writes its signing state before it sends a signature. So a signature in a block that is
 * above that state was made elsewhere:
 *
 *     blocks          101  102  103  104  105  106
 *     this key         x    x    .    .    x    x         105 and 106 are foreign
 *     signing state         ^
 *
 *   K1 what was seen stays until the operator acts. Silence starts nothing, since a spare that only
 *      restarts is silent too.
 *   K2 the operator's word counts after KEY_QUIET_BLOCKS without that signature. If no blocks can
 *      be seen, it needs force. One slow block does not end the wait.
 *   K3 without evidence the node starts, after a short wait for the nodes that could have some.
 *   K4 a key that keeps signing needs no start, on this host or a different one. If no signing
 *      state shows which, each new signature begins that wait again. In the end the start is barred
 *      until the operator acts, and no node is stopped.
 */
#ifndef STAGGER_COORD_KEY_H
#define STAGGER_COORD_KEY_H

#include "coord/start.h"
#include "coord/units.h"

#define KEY_QUIET_BLOCKS 10
#define KEY_FIRST_WAIT_MS 20000 /* in doubt: see key_delays_start() */
#define KEY_WAIT_MS 2000        /* for answers that are on their way */

/* A vote of this key in a block's commit. */
struct key_signature {
    struct signing_point point;
    struct instant time; /* as its signer has stated it */
};

/* What this node can have signed. Read it after the signature. */
struct key_own {
    /* False if no file shows how far the node has come: it is unreadable, unused, or was
     * replaced. */
    bool is_state_known;
    struct signing_point state;
    /* It was written since the host's boot. Otherwise a power cut might have taken the last height
     * from it: a node syncs the file, but not its new name. */
    bool is_state_exact;
    uint64_t voting_at;        /* the height on which the running node votes; 0: none */
    bool is_down;              /* for certain, or it catches up and does not vote, */
    struct instant down_since; /* and since this time at the latest */
    /* the operator or a restart of the network has settled all earlier signatures */
    struct instant settled_until;
    /* A start of the node, and the state then; the time is 0 for none. The agent has the notes of
     * key_history.h in their place. */
    struct instant started;
    struct signing_point state_at_start;
};

/* Returns whether the signature cannot be one of this node. */
bool key_is_foreign(const struct key_own *own, struct key_signature signature);

/* What the nodes that the agent can ask have shown, apart from its own. */
struct key_sight {
    bool has_sources;     /* there are such nodes */
    bool has_answer;      /* one that is a witness (source.h) has shown its latest blocks */
    bool is_answer_due;   /* one is being asked, and has said nothing lately */
    bool is_unasked;      /* one has neither answered nor failed yet */
    bool is_signing_now;  /* the key is in the latest blocks, and they are new */
    bool has_twin;        /* a member of the group runs with this key */
    bool sees_new_blocks; /* the chain moves, */
    uint32_t quiet;       /* and so many of its latest blocks have no foreign signature */
    /* when the key was last seen in a new block, by a clock that never steps; 0: never */
    int64_t signed_ms;
    bool is_from_before_stall;  /* a source has answered shortly before one, and not since */
    struct instant signed_time; /* of its latest signature, even in an old block; 0: none */
    bool has_recent_block; /* by source_is_block_recent(), so the next one might only be slow */
};

/* Returns whether a start has to wait for evidence. It has waited for `waited_ms`. `doubt_ms` is
 * for how long the key's latest signatures could be anyone's, or negative: a host on which the
 * agent has not seen the node run can be a copy whose original has signed nothing new yet, and
 * without a signing state only the next blocks tell. */
bool key_delays_start(const struct key_sight *sight, int64_t waited_ms, int64_t doubt_ms);

/* Returns the `doubt_ms` of a start that has waited from `since_ms` until `now_ms`, if no signing
 * state shows what the node has signed. */
int64_t key_measure_doubt_ms(const struct key_sight *sight, int64_t since_ms, int64_t now_ms);
/* Returns whether the key has kept signing for so long after `since_ms` that such a start is barred
 * (K4). */
bool key_keeps_signing(const struct key_sight *sight, int64_t since_ms);
/* Returns whether such a start has to wait because a stall has outdated what the sources showed. */
bool key_awaits_answer_after_stall(const struct key_sight *sight, int64_t waited_ms);
/* Returns whether it is barred, for a wait that a stall has interrupted. After `since`, the node itself cannot
 * have signed. */
bool key_has_signed_through_stall(const struct key_sight *sight, struct instant since);

enum key_release {
    KEY_RELEASED,
    KEY_HAS_TWIN,
    KEY_NOT_QUIET,
    KEY_NEEDS_FORCE,
};

/* Decides whether the operator's word lets the node start again, after its key has signed
 * elsewhere. */
enum key_release key_judge_release(const struct key_sight *sight, bool is_forced);

#endif
