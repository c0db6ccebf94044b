/* Finds the concerns about a node that is not a validator: whether it really is none, whether its
 * turn ends in time, and whether it is in sync. concern_node.c reports one that is down or
 * stuck. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/state/role.h"
#include "node/status/follower.h"
#include "node/status/planned.h"

/* --- its role --- */

/* Returns whether the node has a validator's key, and the agent cannot act for that validator. A
 * validator outside of the set does not count if the operator has declared the node to be none. */
static bool has_unattended_validator(const struct agent *agent)
{
    const uint8_t *address = role_get_node_address(agent);
    const struct query_record *record =
        address ? chain_record_at(agent_facts(agent), address) : NULL;
    if (settings_role(agent->settings) == ROLE_FOLLOWER)
        return role_is_node_in_set(agent);
    if (settings_watches_only(agent->settings))
        return false;
    if (!agent->self.signer)
        return record || role_is_node_in_set(agent);
    return record && memcmp(record->account, agent->self.account, ACCOUNT_ADDRESS_SIZE) != 0;
}

/* Reports a follower whose node is a validator, or should be one. Neither has a remedy to type:
 * only the operator knows which of the two the node is meant to be. */
static void check_follower_role(const struct agent *agent, struct concerns *all)
{
    static const char *const doubts[] = {
        [DOUBT_SETTING] = "chain.validator is yes",
        [DOUBT_HAS_SIGNED] = "it has been a validator before",
        [DOUBT_REMOTE_SIGNER] = "it has a remote signer",
        [DOUBT_NAMESAKE] = "a validator with its moniker signs nothing",
    };
    bool is_of_account = agent->role.doubt == DOUBT_NAMESAKE && role_find_account_record(agent);
    if (has_unattended_validator(agent)) {
        struct problem problem =
            problem_make_because(PROBLEM_VALIDATOR_UNATTENDED, "it cannot restart the node safely");
        problem_advise(&problem, advice_say("%s", role_advise_promotion(agent)));
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
    } else if (agent->role.doubt != DOUBT_NONE) {
        struct problem problem = problem_make_because(
            PROBLEM_NO_VALIDATOR, is_of_account ? "its account has a validator that signs nothing"
                                                : doubts[agent->role.doubt]);
        problem_explain(&problem,
                        "a node whose priv_validator_key.json is missing invents a new key");
        problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "reboot"),
                                                "if it should validate, check its key and "
                                                "chain.node, and restart it once the key is back"));
        problem_advise(&problem,
                       advice_say("if not, set chain.validator = no and restart the agent"));
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
    }
}

/* --- its turn --- */

/* Reports a turn or a maintenance that has lasted longer than planned. */
static void check_follower_turn(const struct agent *agent, struct concerns *all)
{
    const struct coord_memory *m = &agent->core.memory;
    int64_t took_ms = planned_measure_work_ms(agent);
    bool awaits_stop = m->step == STEP_STOP && agent->node.lapsed_ms > 0;
    char took[INPUT_DURATION_MAX], meant[INPUT_DURATION_MAX];
    if (!planned_is_overdue(agent) || awaits_stop)
        return;
    bool can_undo = !coord_in_maintenance(m) && !vitals_is_node_rising(&agent->vitals) &&
                    !status_is_version_young(agent);
    const struct advice undo = can_undo ? advise_undo(agent) : ADVICE_NONE;
    struct problem problem = problem_make(PROBLEM_FOLLOWER_OVERDUE);
    problem_explain(&problem, "its %s is taking longer than the planned %s: %s so far",
                    coord_in_maintenance(m) ? "maintenance" : "restart",
                    concern_format_duration(agent->alarm.work.expected_ms, meant),
                    concern_format_duration(took_ms, took));
    problem_advise(&problem, advice_withhold_if(status_is_version_opening(agent), undo));
    problem_advise(&problem, advise_on_absence(agent));
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = agent_now().ms - took_ms;
}

/* --- between turns --- */

/* Reports a node that does not answer, for too short a time to count as down, or that takes blocks
 * but is behind. */
static void check_follower_sync(const struct agent *agent, struct concerns *all)
{
    uint64_t own = vitals_get_height(&agent->vitals), head = vitals_find_head(&agent->vitals);
    if (follower_is_in_sync(agent) || planned_explains_absence(agent))
        return;
    struct problem problem = problem_make(PROBLEM_FOLLOWER_BEHIND);
    if (!agent->vitals.run.answers)
        problem_explain(&problem, "its node does not answer");
    else if (head > own)
        problem_explain(&problem, "it is at block %" PRIu64 ", %" PRIu64 " behind the chain", own,
                        head - own);
    else
        problem_explain(&problem, "it is catching up, at block %" PRIu64, own);
    problem_advise(&problem, advice_say("if that lasts, check its peers and its disk"));
    problem_advise(&problem, remedy_advise_log(agent->settings));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

void concerns_check_follower(const struct agent *agent, struct concerns *all)
{
    /* What was wrong with it as a validator no longer applies. */
    concern_mark_known(all, MESSAGE_AWAY, true);
    concern_mark_known(all, MESSAGE_SIGNING, true);
    if (!agent->turn.started || agent->instance.suspended)
        return;
    bool is_upgrading = agent_node_or_chain_is_upgrading(agent);
    check_follower_role(agent, all);
    if (is_upgrading || concerns_find_case(all, PROBLEM_NODE_DOWN))
        return;
    if (coord_between_turns(agent->core.memory.state))
        check_follower_sync(agent, all);
    else
        check_follower_turn(agent, all);
}
