/* Can the node start? Every start asks this one function: a turn, a restore, an upgrade, the
 * restart after a crash, and the agent's own start. It holds the invariants `one-signer`,
 * `state-rises`, `held-down` and `whole`.
 *
 * key.h says when the validator's key counts as signing elsewhere.
 *
 * The signing state (priv_validator_state.json) is what keeps a validator from signing one height
 * twice. The agent has a copy of the highest one that it has seen. A file that is lower or missing,
 * as after unpacking a snapshot, is answered like this:
 *
 *     the network has restarted                                   start on the operator's file, and drop the copy
 *     the chain had halted at the copy's height                   ask: validators sometimes reset the file on purpose then
 *     the copy was read after the node's last exit                put the copy back, and start
 *     the chain has passed everything the node can have signed    put the copy back, and start
 *     otherwise                                                   ask: the node might have signed more than the copy says
 */
#ifndef STAGGER_COORD_START_H
#define STAGGER_COORD_START_H

#include <stdbool.h>
#include <stdint.h>

/* The latest vote or proposal that a validator has signed. All zero: it has signed nothing. */
struct signing_point {
    uint64_t height;
    uint32_t round, step;
};

/* Returns whether `one` comes before `other`. */
bool signing_is_lower(struct signing_point one, struct signing_point other);

struct signing_facts {
    /* False with a remote signer, and with a file that cannot be read for want of rights. */
    bool is_guarded;
    struct signing_point file; /* all zero if it is missing or damaged */
    struct signing_point copy; /* all zero if there is none for this key and chain */
    bool is_copy_final;    /* it was read after the node's last exit, which the agent has seen */
    bool has_chain_halted; /* at the copy's height */
    /* another node shows new blocks above everything that this one can have signed */
    bool has_chain_passed;
    bool has_network_restarted;
};

struct start_facts {
    bool is_in_maintenance;
    bool is_held_by_other;     /* another stagger works on the node */
    bool is_change_unfinished; /* of the data, or the previous version has yet to return */
    bool is_data_in_use;       /* a node that is not the driver's holds the databases */
    bool is_at_halt_height;    /* its settings have stopped it, and a start would take it further */
    bool might_have_halted;    /* nothing shows that it is below that height (announced.h) */
    bool awaits_height;        /* the same, while a witness is still being asked */
    bool is_too_early;         /* for its double_sign_check_height */
    struct signing_facts signing;
    bool signs_elsewhere; /* its local key has, and the operator has not released the node since */
    bool awaits_evidence; /* other nodes are being asked about that */
    /* Its key has signed while its signing state stood still or could not be seen, and the operator
     * has not released the node since. */
    bool has_left_its_state;
    /* These are set only while the agent cannot write its own files. */
    bool lacks_records;       /* one could not be read, and might have forbidden this start */
    bool is_state_unwritable; /* the node could not save its signing state either */
};

enum start_answer {
    START_NOW,
    START_WITH_COPY,    /* after the agent's copy of the signing state is put back */
    START_WITHOUT_COPY, /* after the agent has dropped its copy */
    START_NOT_IN_MAINTENANCE,
    START_NOT_WHILE_HELD,
    START_NOT_ON_DATA_IN_USE,
    START_NOT_ON_A_MIXTURE,
    START_NOT_AT_HALT_HEIGHT,
    START_NOT_IF_HALTED_UNSEEN,
    START_NOT_BELOW_HALT, /* the signing state is lower than at the chain's halt */
    START_NOT_BELOW_COPY, /* it is lower, and the copy might be too */
    START_NOT_YET,
    START_NOT_AS_SECOND_SIGNER,
    START_NOT_BEFORE_EVIDENCE,
    START_NOT_WITH_LEFT_STATE,
    START_NOT_WITHOUT_RECORDS,
    START_NOT_ON_FULL_DISK,
    START_NOT_BEFORE_HEIGHT_IS_KNOWN,
};

/* Returns whether the node can start now and with which signing state, or the first reason
 * against it. */
enum start_answer start_decide(const struct start_facts *facts);

static inline bool start_is_allowed(enum start_answer answer)
{
    return answer <= START_WITHOUT_COPY;
}

/* Returns whether the start is only delayed, and will come without anyone's help. */
static inline bool start_is_delayed(enum start_answer answer)
{
    return answer == START_NOT_YET || answer == START_NOT_BEFORE_EVIDENCE ||
           answer == START_NOT_BEFORE_HEIGHT_IS_KNOWN;
}

#endif
