/* Chooses the ways out for a node that exits or hangs. Errors have no end, but the ways out are few,
 * and they come in the order of their cost. VITALS.md has the table.
 *
 *     outside: the chain, the peers, the signer --> a restart --> the last change --> the data
 *
 *   W1 the data are never replaced in a halt, and without a condition only while the chain is seen
 *      to continue.
 *   W2 they are replaced only for a node that has failed. Unless they have a wrong state, they also
 *      stay while a change or a proven cause explains that, or the key signs.
 *   W3 a changed version is given up without a condition only if no other cause is proven. */
#ifndef STAGGER_COORD_WAY_OUT_H
#define STAGGER_COORD_WAY_OUT_H

#include "coord/vitals.h"

enum way_out_chain { WAY_OUT_CHAIN_UNKNOWN, WAY_OUT_CHAIN_CONTINUES, WAY_OUT_CHAIN_HALTED };

struct way_out_facts {
    enum error_cause cause; /* ERROR_UNKNOWN unless the node's words or its driver prove one */
    enum vitals_change version, settings;
    bool has_patch; /* the version has worked, and `stagger rollback` can still undo it */
    bool was_restart_tried;
    bool answers;
    bool has_failed;    /* it keeps exiting, or has logged an error with which it has stopped */
    bool has_signer;    /* a remote one */
    bool does_key_sign; /* blocks have the validator's signature, by this node or by a spare */
    enum way_out_chain chain;
};

enum way_out_fit {
    WAY_OUT_NO,
    WAY_OUT_IF, /* only the operator knows whether it fits, so it is named with its condition */
    WAY_OUT_YES,
};

/* What has to be looked at outside the node, before anything is done to it. */
enum way_out_outside {
    WAY_OUT_NOTHING_OUTSIDE,
    WAY_OUT_ASK_CHAIN, /* all nodes might have this failure */
    WAY_OUT_CHECK_PEERS,
    WAY_OUT_CHECK_SIGNER,
};

/* The members are in the order of the steps. */
struct ways_out {
    enum way_out_outside outside;
    bool is_restart_first; /* otherwise a start follows the version and the settings */
    enum way_out_fit version, settings;
    bool undoes_patch, awaits_release; /* only the operator knows whether these fit */
    enum way_out_fit data;
};

struct ways_out way_out_choose(const struct way_out_facts *facts);

/* Returns whether the chain is seen to continue without the node, or to have halted. */
enum way_out_chain way_out_judge_chain(const struct vitals *vitals);

#endif
