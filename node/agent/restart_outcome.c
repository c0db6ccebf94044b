/* Tells a command that waits how a restart without a turn has ended (restart.h). */
#include "node/agent/restart.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"

#define RESTARTED "the node was restarted"

/* Returns the failure of a restart after which the node has had its time in vain, or NULL. A node
 * that migrates or catches up is waited for. A halt or being out of the set has no deadline, and
 * does not explain a node that does not answer. */
static json_t *judge_overdue_node(const struct agent *agent, int64_t since_ms, const char *done)
{
    enum alarm_answer answer = agent->excuses.answer;
    bool is_working = guard_is_node_migrating(agent) || (agent->vitals.run.answer.is_catching_up &&
                                                         vitals_is_node_rising(&agent->vitals));
    bool is_gone =
        !agent->vitals.run.answers && (answer == ALARM_HALT || answer == ALARM_OUT_OF_SET);
    if (zclock_mono() - since_ms < vitals_get_limit_ms(&agent->vitals, VITALS_START_LIMIT) ||
        is_working || (answer != ALARM_RINGS && !is_gone))
        return NULL;
    const char *lack = agent_is_follower(agent) ? "nothing shows that it is in sync"
                                                : "nothing shows that the validator signs";
    return json_refusal(COMMAND_FAILED, "node", "%s, but %s: `stagger status` shows more", done,
                        agent->vitals.run.answers ? lack : "it does not answer yet");
}

static bool awaits_no_block(enum alarm_answer answer)
{
    return answer == ALARM_IDLE_CHAIN || answer == ALARM_HALT || answer == ALARM_UPGRADE_STEP;
}

json_t *restart_judge_outcome(const struct agent *agent)
{
    const enum alarm_answer answer = agent->excuses.answer;
    int64_t started_ms = agent->vitals.run.began_ms;
    const char *text = NULL;
    if (owner_is_restarting(&agent->owner))
        return NULL;
    if (*agent->node.restart.failure)
        return json_refusal(
            COMMAND_FAILED, "step", "%s%s", agent->node.restart.failure,
            owner_repeats_start(&agent->owner) ? "; the start is repeated until it succeeds" : "");
    if (vitals_is_crashing(&agent->vitals))
        return json_refusal(COMMAND_FAILED, "node", "the node keeps exiting: %s",
                            last_words_describe_exit(agent).text);
    if (!agent->vitals.run.answers)
        return judge_overdue_node(agent, started_ms, RESTARTED);
    /* A block has the signatures for the previous block, which can be from before the stop. */
    if (agent->vitals.signatures.evidence.height > agent->node.restart.height + 2 &&
        agent->vitals.signatures.evidence.made_ms > started_ms)
        text = agent_is_follower(agent) ? "restarted, and in sync again"
                                        : "restarted, and signing again";
    else if (answer == ALARM_OUT_OF_SET)
        text = "restarted; the validator is out of the set";
    else if (awaits_no_block(answer))
        text = "restarted; no block has come since";
    return text ? json_pack("{s:b, s:s, s:s}", "ok", 1, "code", "done", "text", text)
                : judge_overdue_node(agent, started_ms, RESTARTED);
}

bool restart_awaits_released_node(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    const enum alarm_answer answer = agent->excuses.answer;
    const struct dated_block *evidence = &agent->vitals.signatures.evidence;
    /* A node with a third of the power takes the spare's blocks as if they were new. */
    bool is_dated_later =
        instant_since(agent_now(), evidence->time) < zclock_mono() - key->released_ms;
    bool has_signed = evidence->height > key->released_height + 2 &&
                      evidence->made_ms > key->released_ms && is_dated_later;
    if (key->released_ms == 0 || (has_signed && !agent->vitals.run.answer.is_catching_up))
        return false;
    return !agent->vitals.run.answers || agent->vitals.run.answer.is_catching_up ||
           (answer != ALARM_OUT_OF_SET && !awaits_no_block(answer));
}

json_t *restart_judge_released_node(const struct agent *agent)
{
    int64_t released_ms = agent->guard.key.released_ms, started_ms = agent->vitals.run.began_ms;
    return judge_overdue_node(agent, started_ms > released_ms ? started_ms : released_ms,
                              "the key was released");
}
