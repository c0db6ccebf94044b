/* Reads the vitals together with what only the agent knows: whether a halt is planned. A node that
 * stays behind, or logs a failure, is at fault only if none is. */
#include "node/base/phrase.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/vitals/writer.h"

struct node_health guard_judge_health(const struct agent *agent)
{
    const struct health_facts facts = {.is_halt_planned = agent->follow.halted,
                                       .is_upgrading = agent->instance.suspended,
                                       .is_left_at_halt = agent->node.halted || *agent->node.missed,
                                       .is_being_stopped =
                                           stopped_get_verdict(agent) == STOPPED_EXITING};
    return vitals_judge_health(&agent->vitals, facts);
}

void guard_poll_execution(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool matters =
        !coord_between_turns(agent->core.memory.state) || agent->owner.life.stage != LIFE_PROVEN;
    const bool is_known = vitals_get_application(vitals)->applied == vitals_get_height(vitals);
    if (matters && !is_known && vitals->run.answers && vitals->facts.pace.may_rest)
        writer_ask_heights(agent);
}

static bool is_halt_planned(const struct agent *agent)
{
    const struct failure_line *failure = &vitals_get_failure(&agent->vitals)->line;
    const bool is_logged =
        failure->kind == FAILURE_NEEDS_UPGRADE || phrase_is_in(failure->text, PHRASE_HALT);
    return is_logged || agent->node.halted || *agent->node.missed || guard_is_at_upgrade(agent) ||
           agent->guard.trial.record.was_upgrade_due;
}

/* A lag of one block is usual while blocks come. On a chain that rests, it is all that shows a
 * stuck node. */
static bool does_chain_rest(const struct agent *agent)
{
    return vitals_does_chain_pause(&agent->vitals) && !is_halt_planned(agent);
}

bool guard_is_behind_resting_chain(const struct agent *agent)
{
    return does_chain_rest(agent) && vitals_is_anyone_beyond(&agent->vitals);
}

bool guard_lacks_latest_block(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    return does_chain_rest(agent) &&
           (vitals_is_anyone_beyond(vitals) ||
            vitals_find_executed_height(vitals) < vitals_find_head(vitals));
}

bool guard_shows_failure(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool has_logged =
        vitals_get_failure_kind(vitals) != FAILURE_NONE || vitals_is_signer_away(vitals);
    return has_logged || (vitals_is_crashing(vitals) && !vitals->run.answers) ||
           guard_is_behind_resting_chain(agent);
}

/* Returns whether peers have executed the block that the node has only stored. After an empty block
 * that is all the evidence for ten minutes, since no second block follows it. */
static bool have_peers_executed_more(const struct vitals *vitals)
{
    const struct vitals_application *own = vitals_get_application(vitals);
    const bool is_unexecuted = vitals_has_fresh_heights(vitals) && own->applied < own->stored;
    return is_unexecuted && vitals_is_report_fresh(vitals, VITALS_PEERS) &&
           vitals->course.reports[VITALS_PEERS].height > own->stored;
}

bool guard_has_failed_alone(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (vitals_get_failure_kind(vitals) != FAILURE_CONSENSUS || is_halt_planned(agent) ||
        vitals_is_signer_away(vitals))
        return false;
    return vitals_is_anyone_beyond(vitals) ||
           (vitals_does_chain_pause(vitals) && have_peers_executed_more(vitals));
}
