/* Withholds this validator's turn for a rolling plan while a different one tries its version first,
 * and holds it if that version has failed on other hosts. coord/spread.h has the rule.
 *
 *     the others' records --+
 *                           +--> spread_decide() --> no request for the turn
 *     this host's turn -----+--> its own record
 *
 * A plan that waits has no request, so it is in the way of no other. The notes "heard" and "spent"
 * outlast the agent, since a new one has heard nothing yet, and the hosts that have failed can be
 * off. */
#ifndef STAGGER_NODE_UPGRADE_ROLLING_HOLD_H
#define STAGGER_NODE_UPGRADE_ROLLING_HOLD_H

#include "node/problem/problem.h"
#include "node/state/state.h"

/* Returns whether the failures of others hold the release. */
bool rolling_hold_is_on(const struct agent *agent);

/* Returns whether the turn cannot be requested now, for that reason or for the first trial. */
bool rolling_hold_withholds_turn(const struct agent *agent);

/* Returns the warning, with the validators that have undone the version, and the causes. */
struct problem rolling_hold_make_problem(const struct agent *agent);

/* Returns the command that tries the version here all the same. It is empty if that would get no
 * turn. */
struct shell_line rolling_hold_build_override(const struct agent *agent);

/* Returns what a validator has last reported about the rolling upgrade's version. It can be this
 * one. The result is SPREAD_UNTRIED if that is nothing. */
struct record_outcome rolling_hold_find_outcome(const struct agent *agent,
                                                const uint8_t address[ADDRESS_SIZE]);

#endif
