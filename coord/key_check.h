/* The look for a spare that the node makes itself after a maintenance (invariant `one-signer`). The
 * agent could only race the node's first vote.
 *
 * With double_sign_check_height, CometBFT reads its latest stored commits once, the newest first,
 * when it has caught up and before it votes. It exits at the first signature of its key, the hit:
 *
 *     blocks          101  102  ...  118  119  120
 *     a spare signs    x    .         x    x    x         the hit at 120 is above the state
 *     the chain waits  x                                  the hit at 101 is the node's own
 *     signing state    ^
 *
 * The node logs the hit's height only at the level "info". Without it, the blocks that the node
 * shows after the hit have to tell.
 *
 *   C1 the look is owed until the node has joined consensus, the hit is its own, or a source shows
 *      KEY_QUIET_BLOCKS new blocks without the key. No restart, kill or number of exits ends it.
 *   C2 a hit is foreign if it is above the signing state. If the agent cannot read that, it is
 *      foreign if it is KEY_CHECK_AFTER_BLOCKS above the node's last height, or is dated more than
 *      KEY_CHECK_AFTER_MS after the node's exit.
 *   C3 no answer proves nothing. After KEY_CHECK_EXITS_MAX exits, a hit that nothing has placed
 *      counts as foreign: the operator can lift a bar, and nothing undoes a double signature.
 *   C4 if the log might not show a hit at all, an exit counts as an own hit only when the node is
 *      level with its peers, and has no other signature. The check can find nothing else then.
 *   C5 a node with a third of the power makes its check without catching up. So it first listens:
 *      it runs with a signing state that lets it sign nothing, until it is level with its peers.
 *      If it then has no block above its own state, the chain waits for it. Otherwise it makes the
 *      check at its next start. */
#ifndef STAGGER_COORD_KEY_CHECK_H
#define STAGGER_COORD_KEY_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "coord/units.h"

/* The check is due so many blocks after the node's stop, and reads fewer: a node that has caught up
 * can be two blocks behind, and must not meet its own last signature. */
#define KEY_CHECK_AFTER_BLOCKS 10
#define KEY_CHECK_BLOCKS 8
#define KEY_CHECK_AFTER_MS 60000
#define KEY_CHECK_EXITS_MAX 3
/* A node that gets no block from its peers for so long is level, if it does not tell their heights. */
#define KEY_LISTEN_STILL_MS 30000
/* A maintenance that a boot ends owes the check only after so long. An operator whose host does not
 * come back starts his spare. */
#define KEY_CHECK_REBOOT_MS 300000

struct key_check_block {
    uint64_t height; /* 0: there is none */
    struct instant time;
};

struct key_check_facts {
    /* The node before the maintenance. */
    bool is_state_known;
    uint64_t last_height; /* the highest that it can have signed, or else has shown; 0: not known */
    struct instant exited_at;

    bool has_joined;   /* it takes part in consensus */
    bool is_key_quiet; /* as C1 asks of a source */

    bool has_hit;        /* its log says so, */
    uint64_t hit_height; /* and where; 0: it does not say */
    uint32_t hit_exits;  /* since the first hit, with that one */
    bool might_hide_hit; /* it has exited without a reason, and its log might be elsewhere */

    /* What the node has answered to questions that were asked after that hit or exit. */
    struct key_check_block shown; /* its latest block, in the first answer */
    bool is_searched;             /* all its commits above `last_height` have been read, */
    struct key_check_block found; /* and this is the latest signature of the key that was seen */
    uint64_t peers_height;        /* on which its peers vote; 0: not known */
};

enum key_check_verdict {
    KEY_CHECK_OPEN,    /* each start keeps the check */
    KEY_CHECK_PASSED,  /* it is no longer owed */
    KEY_CHECK_FOREIGN, /* the key is barred */
    KEY_CHECK_OWN,     /* the node starts at once without the check */
};

enum key_check_verdict key_judge_check(const struct key_check_facts *facts);

/* What a node shows while it listens (C5). */
struct key_listen_facts {
    uint64_t height;       /* of its latest block */
    uint64_t peers_height; /* on which its peers vote; 0: not known */
    int64_t still_ms;      /* without a new block, since it was last known to lack peers */
};

enum key_listen_verdict {
    KEY_LISTEN_OPEN,
    KEY_LISTEN_AWAITED,   /* the chain waits for this validator, so no check is owed */
    KEY_LISTEN_CAUGHT_UP, /* the node has the blocks that its check needs */
};

enum key_listen_verdict key_judge_listening(const struct key_check_facts *check,
                                            const struct key_listen_facts *facts);

#endif
