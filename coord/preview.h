/* Tells beforehand which steps the owner would run. It asks owner_decide() on a copy of the record,
 * and lets each step succeed, so a dry run has no rules of its own. */
#ifndef STAGGER_COORD_PREVIEW_H
#define STAGGER_COORD_PREVIEW_H

#include "coord/owner.h"

#define PREVIEW_STEPS_MAX 12

struct preview {
    struct owner_record record; /* after the steps so far */
    uint32_t count;
    struct preview_step {
        enum owner_step step;
        enum owner_cause cause;
        enum owner_reason reason;
    } steps[PREVIEW_STEPS_MAX];
    struct life_sight versions; /* the caller can set what it sees of them */
};

/* Returns an empty preview for the time when the work in progress has ended. */
struct preview preview_begin(const struct owner_record *record);

/* Adds the steps that this goal leads to. */
void preview_add_goal(struct preview *preview, enum owner_cause cause, enum owner_goal goal);

/* Adds the steps of a turn, from `first` on. */
void preview_add_turn(struct preview *preview, enum coord_step_kind first);

/* Adds the steps that an operator's command leads to. Returns whether it has to wait for a turn. */
bool preview_add_command(struct preview *preview, const struct coord *core,
                         const struct coord_event *command);

#endif
