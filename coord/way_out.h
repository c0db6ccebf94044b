/* Chooses the ways out for a node that exits or hangs. Errors have no end, but the ways out are few,
 * and what has changed since the node last worked says which one fits. VITALS.md has the table.
 *
 *     the proven cause, the two changes, the chain --> way_out_choose() --> version, settings,
 *                                                                           restart, data
 *
 *   W1 the data are never replaced in a halt, and without a condition only while the chain is seen
 *      to continue.
 *   W2 they are not replaced while a change or a proven cause explains the failure, unless they
 *      have a wrong state. Nor are they while the node only lacks peers, or its key signs.
 *   W3 a changed version is given up without a condition only if no other cause is proven. */
#ifndef STAGGER_COORD_WAY_OUT_H
#define STAGGER_COORD_WAY_OUT_H

#include "coord/vitals.h"

enum way_out_chain { WAY_OUT_CHAIN_UNKNOWN, WAY_OUT_CHAIN_CONTINUES, WAY_OUT_CHAIN_HALTED };

struct way_out_facts {
    enum error_cause cause; /* ERROR_UNKNOWN unless the node's words or its driver prove one */
    enum vitals_change version, settings;
    bool was_restart_tried;
    bool lacks_peers;   /* it answers, has logged no failure, and has no peer */
    bool does_key_sign; /* blocks have the validator's signature, by this node or by a spare */
    enum way_out_chain chain;
};

enum way_out_fit {
    WAY_OUT_NO,
    WAY_OUT_IF, /* only the operator knows whether it fits, so it is named with its condition */
    WAY_OUT_YES,
};

struct ways_out {
    enum way_out_fit version, settings, data;
    bool is_restart_first; /* otherwise a start follows the other steps */
};

struct ways_out way_out_choose(const struct way_out_facts *facts);

/* Returns whether the chain is seen to continue without the node, or to have halted. */
enum way_out_chain way_out_judge_chain(const struct vitals *vitals);

#endif
