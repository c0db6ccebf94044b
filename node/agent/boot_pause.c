/* Ends a maintenance with the host's reboot, or with the command that has asked for it
 * (boot_pause.h). */
#include "node/agent/boot_pause.h"

#include <string.h>

#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/base/packages.h"

#define PROVISIONAL "provisional" /* in the journal, in place of a boot's id */
#define COMMAND_HAS_ENDED "the pause until the boot is over, since its command has not succeeded"

enum pause_end { ENDS_BY_HAND, ENDS_WITH_BOOT, ENDS_WITH_COMMAND };

static bool is_provisional(const struct agent *agent)
{
    return agent->desk && agent->desk->is_pause_provisional;
}

static enum pause_end get_pause_end(const struct agent *agent)
{
    if (is_provisional(agent))
        return ENDS_WITH_COMMAND;
    return *agent->turn.until_boot ? ENDS_WITH_BOOT : ENDS_BY_HAND;
}

static void record_pause_end(struct agent *agent, enum pause_end end)
{
    char boot[BOOT_ID_MAX] = "";
    bool with_command = end == ENDS_WITH_COMMAND;
    if (end != ENDS_BY_HAND)
        boot_id_read(boot);
    if (strcmp(boot, agent->turn.until_boot) == 0 && with_command == is_provisional(agent))
        return;
    memcpy(agent->turn.until_boot, boot, sizeof boot);
    if (agent->desk)
        agent->desk->is_pause_provisional = with_command;
    if (agent->journal)
        journal_append_note(agent->journal, agent_now(), NOTE_BOOT,
                            with_command ? PROVISIONAL : boot);
}

void boot_pause_take_request(struct agent *agent, bool until_boot, bool waits)
{
    if (!until_boot)
        record_pause_end(agent, ENDS_BY_HAND);
    else if (!waits)
        record_pause_end(agent, ENDS_WITH_BOOT);
    else if (agent->core.memory.errand != ERRAND_MAINTENANCE)
        record_pause_end(agent, ENDS_WITH_COMMAND);
}

bool boot_pause_confirm(struct agent *agent, const struct control_client *client)
{
    const enum pause_end before = get_pause_end(agent);
    if (packages_locked() || !control_has_read_all(client))
        return false;
    record_pause_end(agent, ENDS_WITH_BOOT);
    if (agent->journal)
        (void)!agent_sync(agent); /* if that fails, the boot ends it all the same */
    if (control_has_read_all(client))
        return true;
    record_pause_end(agent, before); /* the command has ended during the sync */
    return false;
}

static bool is_awaited(const struct agent_desk *desk)
{
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++)
        if (desk->waiters[i].client && desk->waiters[i].until_boot)
            return true;
    return false;
}

void boot_pause_poll(struct agent *agent)
{
    const struct agent_request unpause = {.question = ASK_UNPAUSE, .expected_ms = EXPECTED_UNSAID};
    if (!is_provisional(agent) || is_awaited(agent->desk))
        return;
    if (agent->core.memory.errand != ERRAND_MAINTENANCE) {
        record_pause_end(agent, ENDS_BY_HAND); /* it has been cancelled, or given up */
        return;
    }
    json_auto_t *answer = agent_order(agent, nullptr, &unpause);
    if (in_bool(answer, "ok"))
        agent_say(agent, LEVEL_UNUSUAL, COMMAND_HAS_ENDED);
}

void boot_pause_end_if_over(struct agent *agent)
{
    char boot[BOOT_ID_MAX];
    struct coord_event event = {.kind = EVENT_OPERATOR};
    event.operator.command = COMMAND_UNPAUSE;
    boot_id_read(boot);
    if (!*agent->turn.until_boot || !*boot || strcmp(boot, agent->turn.until_boot) == 0)
        return;
    bool was_provisional = strcmp(agent->turn.until_boot, PROVISIONAL) == 0;
    *agent->turn.until_boot = '\0';
    if (agent->core.memory.errand == ERRAND_MAINTENANCE) {
        if (was_provisional)
            agent_say(agent, LEVEL_UNUSUAL, COMMAND_HAS_ENDED);
        else
            agent_say(agent, LEVEL_INFO, "the host has rebooted: the pause for that is over");
        agent_event(agent, &event);
    }
    /* The note comes last, so an agent that is killed in between does all this again. */
    journal_append_note(agent->journal, agent_now(), NOTE_BOOT, "");
}
