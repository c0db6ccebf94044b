/* Forgets an upgrade that the network has undone (undone.h). */
#include "node/upgrade/undone.h"

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"

void undone_forget_upgrade(struct agent *agent)
{
    const struct height_plan plan = agent->owner.life.upgrade;
    struct trial_record *record = &agent->guard.trial.record;
    struct fault ignored;
    if (!agent->vitals.run.answers || vitals_get_height(&agent->vitals) >= plan.height ||
        life_is_changing(&agent->owner.life))
        return;
    agent_say(agent, LEVEL_UNUSUAL,
              "the chain has begun again before upgrade %s, which is forgotten",
              name_shorten(plan.name).text);
    (void)!history_put(agent_dir(agent),
                       json_pack("{s:o, s:n, s:o, s:s, s:s}", "name", json_text(plan.name), "time",
                                 "height", json_number(plan.height), "verdict", "off", "reason",
                                 "the network has returned to a block before it"),
                       &ignored);
    record->last_height = 0;
    record->was_upgrade_due = false;
    at_height_note(agent, LIFE_SWITCH_IS_DROPPED, &plan);
    plan_notes_put(&agent->upgrade->notes, SITUATION_NOTE, NULL, NULL);
}
