/* Plays a change on copies of the owner's record and of the core (preview.h). */
#include "coord/preview.h"

#include <assert.h>

#include "coord/change.h"
#include "coord/coord_internal.h"

struct preview preview_begin(const struct owner_record *record)
{
    struct preview preview = {
        .record = {.requests = record->requests,
                   .versions = record->versions,
                   .life = record->life},
        .versions = {.installed = "", .previous = "", .target = "", .backup = ""}};
    (void)requests_end_outdated(&preview.record.requests);
    return preview;
}

static void add_decided_steps(struct preview *preview, const struct owner_sight *sight)
{
    struct owner_record *record = &preview->record;
    struct owner_action action;
    while ((action = owner_decide(record, sight)).verb == OWNER_BEGIN) {
        assert(preview->count < PREVIEW_STEPS_MAX);
        preview->steps[preview->count++] =
            (struct preview_step){record->doing.step, record->doing.cause, action.reason};
        life_take_event(&record->life, &preview->versions, record->doing.event);
        life_take_event(&record->life, &preview->versions,
                        life_judge_success(&record->life, &preview->versions,
                                           owner_get_driver_step(record->doing.step)));
        (void)owner_end_step(record, true);
    }
}

void preview_add_goal(struct preview *preview, enum owner_cause cause, enum owner_goal goal)
{
    owner_ask(&preview->record, cause, goal);
    add_decided_steps(preview, &(struct owner_sight){.is_turn_running = true});
}

static void add_turn_step(struct preview *preview, enum coord_step_kind step)
{
    owner_ask(&preview->record, CAUSE_TURN, owner_goal_for_step(step));
    add_decided_steps(preview, &(struct owner_sight){.is_turn_running = true,
                                                     .is_turn_away = true,
                                                     .turn_step = step,
                                                     .versions = preview->versions});
}

void preview_add_turn(struct preview *preview, enum coord_step_kind first)
{
    struct change change = {.step = first};
    while (change.step != STEP_NONE) {
        add_turn_step(preview, change.step);
        (void)change_ended(&change, true, CHANGE_NO_WAY_BACK);
    }
}

bool preview_add_command(struct preview *preview, const struct coord *core,
                         const struct coord_event *command)
{
    struct coord after = *core;
    struct coord_effects effects;
    coord_step(&after, command, &effects);
    const struct coord_memory *memory = &after.memory;
    bool waits = memory->errand != ERRAND_NONE && memory->state != COORD_OFFLINE && !memory->forced;
    if (memory->errand == ERRAND_REBOOT || command->operator.command == COMMAND_REBOOT)
        preview_add_turn(preview, STEP_STOP);
    else if (memory->errand == ERRAND_NONE)
        preview_add_turn(preview, memory->step);
    else if (!coord_in_maintenance(&core->memory) &&
             (coord_stops_node(&after) || silent_turns(&after, command->view)))
        add_turn_step(preview, STEP_STOP);
    return waits;
}
