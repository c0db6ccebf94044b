/* Finds out what the core would answer to an operator's command, without giving it. */
#include "node/agent/desk.h"
#include "node/agent/internal.h"

/* Tries an operator's command on a copy of the core, and returns why it would be refused, or
 * REASON_NONE. Only the four reasons that a turn never gives count, so a delayed turn is no
 * refusal. For `force` any reason counts, unless the turn starts at once. */
enum coord_reason agent_rehearse(const struct agent *agent, enum coord_command command)
{
    struct coord core = agent->core;
    struct coord_effects effects;
    struct coord_event event = {.kind = EVENT_OPERATOR};
    event.operator.command = command;
    event.now = agent_clock(agent);
    event.view = agent_view(agent);
    coord_step(&core, &event, &effects);
    enum coord_state state = core.memory.state;
    bool begun =
        state != agent->core.memory.state && (state == COORD_PAUSING || state == COORD_OFFLINE);
    for (uint32_t i = 0; i < effects.count; i++) {
        if (effects.list[i].kind != EFFECT_SAY)
            continue;
        enum coord_reason reason = effects.list[i].say.reason;
        if (reason == REASON_BUSY || reason == REASON_NOT_PAUSED || reason == REASON_NOTHING ||
            reason == REASON_AT_WORK ||
            ((command == COMMAND_FORCE || command == COMMAND_FORCE_REBOOT) && !begun &&
             reason != REASON_NONE))
            return reason;
    }
    return REASON_NONE;
}

/* Returns whether the core runs and can take commands. */
bool agent_hears_commands(const struct agent *agent)
{
    return agent->turn.started && (agent->follow.ready || agent->follow.blind) && agent_view(agent);
}
