/* Keeps a second record of a maintenance, in maintenance.json. Without it a damaged journal would end the maintenance, and start a node
 * whose disk is being worked on, or whose key is at work elsewhere. */
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"

#define NAME "maintenance.json"

void guard_mark_maintenance(struct agent *agent)
{
    bool *has_mark = &agent->guard.has_maintenance_mark;
    if (!agent->turn.started || agent_is_in_maintenance(agent) == *has_mark)
        return;
    if (*has_mark) {
        file_remove(agent_dir(agent), NAME);
        *has_mark = false;
        return;
    }
    json_t *object =
        json_pack("{s:i, s:o, s:I}", "version", 1, "reason", json_text(agent->turn.reason),
                  "expected_ms", (json_int_t)agent->core.memory.expected_ms);
    *has_mark = json_save(agent_dir(agent), NAME, object, NULL);
}

void guard_recover_maintenance(struct agent *agent)
{
    json_t *mark = json_load(agent_dir(agent), NAME);
    const struct coord_memory memory = {.state = COORD_OFFLINE,
                                        .errand = ERRAND_MAINTENANCE,
                                        .expected_ms = in_number(mark, "expected_ms"),
                                        .lost = true};
    agent->guard.has_maintenance_mark = mark != NULL;
    if (mark && agent->found.kind == JOURNAL_DAMAGED && coord_memory_valid(&memory)) {
        agent->found.kind = JOURNAL_KEPT;
        agent->found.memory = memory;
        snprintf(agent->found.notes[NOTE_REASON], JOURNAL_NOTE_MAX, "%s", in_text(mark, "reason"));
        journal_append_note(agent->journal, agent_now(), NOTE_REASON, in_text(mark, "reason"));
        journal_append_memory(agent->journal, &memory);
        (void)!agent_sync(agent);
        agent_say(agent, LEVEL_UNUSUAL,
                  "the node was stopped for maintenance, and stays so until `stagger unpause`");
    }
    json_decref(mark);
}
