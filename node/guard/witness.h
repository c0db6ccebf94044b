/* Lets the node start after a maintenance only on evidence that no spare signs, or on its
 * operator's word (coord/witness.h). A command ends the maintenance as ever, and its start waits at
 * the gate. So the rule holds for each command.
 *
 * The file `awaits-witness` has the stage, and the times of the stop and of the request in
 * milliseconds: "waiting 1799568900136 1799569500000". It exists only while a start is restricted,
 * and one that cannot be read counts as "held". */
#ifndef STAGGER_NODE_GUARD_WITNESS_H
#define STAGGER_NODE_GUARD_WITNESS_H

#include "node/state/state.h"

/* Moves the stage to where the present facts lead, and stores it. Call it around each step of the
 * core, so that no poll has to see a maintenance or its end. */
void guard_follow_maintenance(struct agent *agent);
/* Does the same after a typed command that was accepted, or a start. */
void guard_take_witness_event(struct agent *agent, enum witness_event event);

static inline enum witness_stage guard_get_witness_stage(const struct agent *agent)
{
    return agent->guard.key.wait.stage;
}

/* Returns whether the node is kept down for want of evidence, although no maintenance does that. */
static inline bool guard_awaits_witness(const struct agent *agent)
{
    const enum witness_stage stage = guard_get_witness_stage(agent);
    return stage == WITNESS_WAITING || stage == WITNESS_ENDED || stage == WITNESS_INHERITED;
}

/* Returns why a pause is refused that would stop this node while it works, with both ways out; or
 * nullptr. The caller decides whether its pause does that, ends with a boot, or is a repair. */
const char *guard_explain_missing_witness(const struct agent *agent);

/* Returns why no evidence is in sight for a start that needs some, or nullptr. */
const char *guard_explain_missing_evidence(const struct agent *agent);

/* Returns why the latest request has ended without a start. */
const char *guard_explain_ended_request(const struct agent *agent);

#endif
