/* The check for a second signer that the node makes itself at its first start after a maintenance
 * (invariant `one-signer`). The agent could only race the node's first vote.
 *
 * With double_sign_check_height, CometBFT reads its latest stored commits once, the newest first,
 * when it has caught up and before it votes. It exits at the first signature of its key, the hit:
 *
 *     blocks          101  102  ...  118  119  120
 *     a spare signs    x    .         x    x    x         the hit at 120 is above the state
 *     the chain waits  x                                  the hit at 101 is the node's own
 *     signing state    ^
 *
 * The node names the hit's height only at the log level "info". Without it, the heights that the
 * node has shown have to tell. Its next start shows how far it had come. */
#ifndef STAGGER_COORD_KEY_CHECK_H
#define STAGGER_COORD_KEY_CHECK_H

#include <stdbool.h>
#include <stdint.h>

/* The check is due so many blocks after the node's stop, and reads fewer: a node that has caught up
 * can be two blocks behind, and must not meet its own last signature. */
#define KEY_CHECK_AFTER_BLOCKS 10
#define KEY_CHECK_BLOCKS 8
#define KEY_CHECK_EXITS_MAX 3 /* without anything that tells whose the hit is */

struct key_check_facts {
    uint64_t signed_height; /* the highest that the node can have signed */
    bool has_passed;        /* it takes part in consensus */
    bool has_hit;           /* its log says so, */
    uint64_t hit_height;    /* and where; 0: it does not say */
    bool has_other_failure; /* its log has a different reason for an exit */
    uint32_t exits;
    uint64_t shown_height;   /* the highest block that it has shown; 0: none */
    bool has_shown_on_retry; /* one of those was after an exit */
};

enum key_check_verdict {
    KEY_CHECK_OPEN,    /* each start keeps the check */
    KEY_CHECK_PASSED,  /* the node runs on */
    KEY_CHECK_FOREIGN, /* the key is barred */
    KEY_CHECK_DROPPED, /* the node starts at once without the check */
};

enum key_check_verdict key_judge_check(const struct key_check_facts *facts);

#endif
