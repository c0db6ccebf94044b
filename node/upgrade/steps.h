/* The upgrades' part in the steps that the owner of the node runs for them (agent/owner.c). The
 * step in question is agent->owner.doing. */
#ifndef STAGGER_NODE_UPGRADE_STEPS_H
#define STAGGER_NODE_UPGRADE_STEPS_H

#include "node/state/state.h"

/* What the driver needs to know for a step of an upgrade. */
struct node_step {
    enum coord_step_kind kind;
    char version[RUNTIME_TARGET_MAX]; /* to install, or to run after the step */
    bool back;                        /* it is the previous version */
    struct life_upgrade upgrade;      /* at a height */
};

/* Adds to the sight how far an upgrade with a halt is. */
void upgrade_add_sight(const struct agent *agent, struct owner_sight *sight);

/* Fills in all of `step` but its kind, and the plan in the runtime's facts. The step must not run
 * if this fails. */
MUST_CHECK bool upgrade_prepare_step(struct agent *agent, struct node_step *step,
                                     struct fault *fault);

/* Begins a step in which the driver has no part. It ends in callbacks.ended(), perhaps at once. */
void upgrade_begin_work(struct agent *agent);
/* Ends such a step early, if it can be. */
void upgrade_interrupt_work(struct agent *agent);

/* Records that the step has succeeded. Returns false if it must count as failed after all. */
MUST_CHECK bool upgrade_note_step(struct agent *agent);

/* Takes the result of a change. With `is_late` it has failed because the journal cannot be
 * written. */
void upgrade_end_change(struct agent *agent, const struct owner_change *change, bool ok,
                        bool is_late, const char *text);

/* Takes note that a restart without a turn has stopped the node. A hotfix need wait no longer. */
void upgrade_note_restart_stop(struct agent *agent);

/* Has the node judged from scratch, as it has been restarted without a turn. */
void upgrade_note_restart(struct agent *agent);

/* Takes note that the node has exited by itself. */
void upgrade_note_exit(struct agent *agent);

#endif
