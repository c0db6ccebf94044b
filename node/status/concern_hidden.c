/* Lets a problem that hides the node's own pass on that one's steps and quotation. A jailed validator
 * misses no blocks, and a new agent has seen none, so its frozen node can have no concern. */
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/status/concern.h"
#include "node/status/status.h"

/* Returns the error with which the node has stopped working, or "". */
static const char *find_nodes_error(const struct agent *agent)
{
    const struct failure_line *failure = &vitals_get_failure(&agent->vitals)->line;
    const struct node_words *words = last_words_get(agent);
    if (failure->kind != FAILURE_NONE && !failure->is_measured)
        return failure->kind != FAILURE_NEEDS_UPGRADE ? failure->text : "";
    if (agent->vitals.outage.since_ms == 0)
        return "";
    if (words->rank >= WORDS_ERROR)
        return words->quote;
    words = &agent->guard.last_words.of_failure;
    return agent_turn_cannot_start(agent) && words->rank >= WORDS_ERROR ? words->quote : "";
}

/* Returns whether the concern says that the validator or the node does not do its job. */
static bool is_about_absence(const struct concern *concern)
{
    const bool is_of_kind = concern->kind == MESSAGE_NODE || concern->kind == MESSAGE_AWAY ||
                            concern->kind == MESSAGE_SIGNING;
    const bool is_of_spare = problem_is_of_case(concern->case_of, PROBLEM_KEY_ELSEWHERE) ||
                             concern->case_of == PROBLEM_SPARE_SILENT;
    return is_of_kind && !is_of_spare && concern->level >= MESSAGE_ERROR;
}

/* Returns whether the concern has no steps of its own for the node: it is a penalty, the agent's
 * lack of a node, or only remembered. */
static bool can_hide_node(const struct concern *concern)
{
    const enum problem_code code = concern->problem.code;
    const bool is_out = code == PROBLEM_JAILED || code == PROBLEM_INACTIVE ||
                        code == PROBLEM_OUT_OF_SET || code == PROBLEM_LEFT_SET;
    return is_about_absence(concern) &&
           (is_out || concern->is_remembered || code == PROBLEM_AGENT_LACKS_NODE);
}

/* Puts the node's steps before the concern's own, which keep their room. With `is_listed` the node
 * has a concern too, and only its command to type is repeated. */
static void put_steps_first(const struct agent *agent, const struct problem *node, bool is_listed,
                            struct problem *problem)
{
    const struct problem own = *problem;
    problem->step_count = 0;
    for (uint32_t i = 0; i < node->step_count; i++) {
        const struct advice step = node->steps[i];
        const bool is_offered =
            advice_offers_command(&step) && advice_is_safe(agent, &step.command);
        if (problem->step_count + own.step_count < PROBLEM_STEPS_MAX && (is_offered || !is_listed))
            problem_advise(problem, advice_withhold_if(!is_offered, step));
        if (is_offered && is_listed)
            break;
    }
    for (uint32_t i = 0; i < own.step_count; i++)
        problem_advise(problem, own.steps[i]);
    if (is_listed)
        return;
    if (!problem_is_of_case(own.code, node->code) && own.code != PROBLEM_AGENT_LACKS_NODE) {
        char headline[PROBLEM_HEADLINE_MAX];
        problem_explain(problem, "%s", problem_write_headline(node->code, "", false, headline));
    }
    if (problem->quoted == QUOTE_NONE)
        problem_quote(problem, node->quoted, node->quote);
}

void concerns_pass_on_nodes_steps(const struct agent *agent, struct concerns *all)
{
    const struct problem *listed = nullptr;
    struct problem node;
    bool is_hidden = false;
    for (const struct concern *one = all->list; one < all->list + all->count; one++) {
        is_hidden |= can_hide_node(one);
        if (!listed && !one->is_remembered && one->level == MESSAGE_CRITICAL &&
            problem_is_of_case(one->problem.code, PROBLEM_NODE_DOWN))
            listed = &one->problem;
    }
    if (!is_hidden || guard_signs_elsewhere(agent) || agent_node_or_chain_is_upgrading(agent))
        return;
    if (listed)
        node = *listed;
    else if (!status_explain_silent_node(agent, &node))
        return;
    bool is_listed = listed != nullptr;
    for (struct concern *one = all->list; one < all->list + all->count; one++) {
        if (!can_hide_node(one))
            continue;
        put_steps_first(agent, &node, is_listed, &one->problem);
        is_listed = true;
    }
}

void concerns_add_nodes_error(const struct agent *agent, struct concerns *all)
{
    for (struct concern *one = all->list; one < all->list + all->count; one++)
        if (is_about_absence(one) && one->problem.quoted == QUOTE_NONE)
            problem_quote(&one->problem, QUOTE_NODE, find_nodes_error(agent));
}
