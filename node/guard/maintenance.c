/* Carries a maintenance, a hold and a return to the set into a new journal. Without that, a damaged
 * journal or a fork to a new chain id would start a node whose disk is being worked on, or whose
 * key is at work elsewhere. A fork would also leave a validator paused that is on its way back. */
#include "node/guard/guard.h"

void guard_recover_maintenance(struct agent *agent)
{
    bool is_in_maintenance = agent->turn.kept.is_in_maintenance;
    bool has_forked = agent->found.kind == JOURNAL_NONE && *agent->self.before;
    struct coord_memory memory = {.held = agent->turn.kept.is_held};
    if (is_in_maintenance) {
        memory.state = COORD_OFFLINE;
        memory.errand = ERRAND_MAINTENANCE;
        memory.expected_ms = agent->turn.kept.expected_ms;
        memory.lost = true;
    } else if (agent->turn.kept.is_returning) {
        memory.state = COORD_SYNCING;
    }
    bool is_needed = has_forked ? memory.state != COORD_IDLE || memory.held
                                : is_in_maintenance && agent->found.kind == JOURNAL_DAMAGED;
    if (!is_needed || !coord_memory_valid(&memory))
        return;
    agent->found.kind = JOURNAL_KEPT;
    agent->found.memory = memory;
    snprintf(agent->found.notes[NOTE_REASON], JOURNAL_NOTE_MAX, "%s", agent->turn.reason);
    journal_append_note(agent->journal, agent_now(), NOTE_REASON, agent->turn.reason);
    journal_append_memory(agent->journal, &memory);
    (void)!agent_sync(agent);
    if (is_in_maintenance)
        agent_say(agent, LEVEL_UNUSUAL,
                  "the node was stopped for maintenance, and stays so until `stagger unpause`");
}
