/* Makes the verdict (verdict.h). */
#include "node/status/verdict.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/status/standing.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"
#include "proto/base/shown.h"

/* Returns the concern that is the headline, or NULL if the validator's status is. */
static const struct concern *find_leading_concern(const struct concerns *all)
{
    const struct concern *first = all->count > 0 ? &all->list[0] : NULL;
    return first && (first->level > MESSAGE_INFO || !concern_get_row(first)->is_aside) ? first
                                                                                       : NULL;
}

void verdict_write_headline(const struct agent *agent, const struct concerns *all, char *text,
                            size_t size)
{
    const struct concern *first = find_leading_concern(all);
    char headline[PROBLEM_HEADLINE_MAX];
    if (first)
        text_fit(
            text, size, "%s",
            problem_write_headline(first->problem.code, first->problem.subject, false, headline));
    else
        concerns_describe_status(agent, text, size);
}

static bool has_code(const struct agent_reason *why, const char *code)
{
    return why->code && strcmp(why->code, code) == 0;
}

/* Returns whether a request waits because the network cannot spare this validator, which is more
 * than a wait in the queue. */
static bool is_turn_refused(const struct agent *agent, const struct validator_status *status)
{
    const struct draw *draw = agent_draw(agent);
    const struct agent_reason *why = &status->why;
    if (!status->wanted)
        return false;
    return (has_code(why, view_reason_code(VIEW_BEYOND_BUDGET)) && (!draw || draw->permits == 0)) ||
           has_code(why, open_reason_code(OPEN_OTHERS_AWAY)) ||
           has_code(why, open_reason_code(OPEN_TOO_FEW)) ||
           has_code(why, open_reason_code(OPEN_TOO_HEAVY));
}

/* Returns "rollback", "snapshot", "restart" or "maintenance" while one is requested or done, or else NULL. */
static const char *name_work(const struct agent *agent, const struct validator_status *status)
{
    const struct coord_memory *m = &agent->core.memory;
    if (!agent->turn.started)
        return NULL;
    if (status->is_rollback)
        return "rollback";
    if (m->errand == ERRAND_MAINTENANCE)
        return "maintenance";
    if (requests_has_waiting_load(&agent->owner.requests) ||
        (m->state == COORD_OFFLINE && agent->owner.life.subject == LIFE_OF_DATA))
        return "snapshot";
    /* A request ends with its installation. */
    return m->errand == ERRAND_REBOOT || m->state == COORD_OFFLINE ? "restart" : NULL;
}

static bool is_halted_for_upgrade(const struct agent *agent)
{
    struct upgrade_report upgrade;
    report_collect_any_plan(agent, &upgrade);
    bool has_halted = upgrade.has_halted;
    report_release(&upgrade);
    return has_halted;
}

static bool is_waiting_for_turn(const struct agent *agent)
{
    return !agent->turn.started || coord_between_turns(agent->core.memory.state);
}

static bool is_work_the_news(const struct agent *agent, const struct validator_status *status)
{
    return (name_work(agent, status) || !is_waiting_for_turn(agent)) && !status->still &&
           !is_halted_for_upgrade(agent);
}

/* Writes the sentence for a node that does its job or its planned work. Returns false if it does
 * neither. */
static bool describe_good_state(const struct agent *agent, const struct validator_status *status,
                                char text[MESSAGE_TEXT_MAX])
{
    const char *work = name_work(agent, status);
    bool tells_work = is_work_the_news(agent, status);
    const char *job = agent_is_follower(agent) ? "this node keeps up with the chain"
                                               : "this validator is signing blocks";
    const char *trial = agent->owner.life.subject == LIFE_OF_DATA ? "; its snapshot is on trial"
                                                                  : "; its new version is on trial";
    if (tells_work && is_turn_refused(agent, status))
        text_fit(text, MESSAGE_TEXT_MAX, "the node stays up: %s",
                 *status->why.shortage ? status->why.shortage
                                       : "this validator cannot be spared now");
    else if (tells_work && work)
        text_fit(text, MESSAGE_TEXT_MAX, "a %s is %s",
                 *status->target && strcmp(work, "restart") == 0 ? "patch" : work,
                 is_waiting_for_turn(agent) ? "waiting for its turn" : "in progress");
    else if (tells_work)
        text_fit(text, MESSAGE_TEXT_MAX, "the node is on its way back");
    else if (status->is_working)
        text_fit(text, MESSAGE_TEXT_MAX, "%s%s", job,
                 guard_has_previous_version(agent) && agent->core.memory.step != STEP_REINIT ? trial
                                                                                             : "");
    return tells_work || status->is_working;
}

static void describe_problems(const struct concerns *all, char text[MESSAGE_TEXT_MAX])
{
    const struct problem *worst = &all->list[0].problem;
    char headline[PROBLEM_HEADLINE_MAX], others[48] = "";
    uint32_t more = 0;
    while (more + 1 < all->count && all->list[more + 1].level > MESSAGE_INFO)
        more++;
    if (more > 0)
        text_fit(others, sizeof others, " (and %u more problem%s)", more, more == 1 ? "" : "s");
    text_fit(text, MESSAGE_TEXT_MAX, "%s%s",
             problem_write_headline(worst->code, worst->subject, true, headline), others);
}

/* Returns why the turn is refused. It leaves out the figures if the verdict's sentence has them. */
static json_t *make_refusal_json(const struct agent_reason *why, bool has_figures)
{
    return has_figures && why->limit
               ? json_sprintf("without this validator, the network would have less than %s",
                              why->limit)
               : json_text(why->sentence);
}

json_t *verdict_build_json(const struct agent *agent, const struct concerns *all)
{
    static const char *const words[] = {[MESSAGE_INFO] = "NO ALARM",
                                        [MESSAGE_WARNING] = "WARNING",
                                        [MESSAGE_ERROR] = "ERROR",
                                        [MESSAGE_CRITICAL] = "CRITICAL"};
    const struct validator_status status = status_compute_with_concerns(agent, all);
    const struct concern *first = find_leading_concern(all);
    const char *word = words[first ? first->level : MESSAGE_INFO];
    char sentence[MESSAGE_TEXT_MAX];
    bool is_refused = is_turn_refused(agent, &status), has_figures = false;
    if (first && first->level > MESSAGE_INFO) {
        describe_problems(all, sentence);
    } else if (describe_good_state(agent, &status, sentence)) {
        word = "OK";
        has_figures = is_work_the_news(agent, &status);
        first = NULL;
    } else if (first) {
        describe_problems(all, sentence);
    } else {
        concerns_describe_status(agent, sentence, sizeof sentence);
    }
    return json_pack("{s:s, s:o, s:s?, s:s?, s:b, s:o?}", "word", word, "sentence",
                     json_text(sentence), "problem", first ? concern_get_row(first)->code : NULL,
                     "work", name_work(agent, &status), "refused", is_refused, "refusal",
                     is_refused ? make_refusal_json(&status.why, has_figures) : NULL);
}
