/* Finds the concerns about a node that is not a validator: whether it really is none, whether its
 * turn ends in time, and whether it is in sync. concern_node.c reports one that is down or
 * stuck. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/state/role.h"
#include "node/status/follower.h"
#include "node/status/planned.h"

#define SETTLE_MS 30000 /* a short lag is not worth a message */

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
    if (has_unattended_validator(agent))
        concern_add(all, MESSAGE_NODE, MESSAGE_CRITICAL, "role", 0,
                    "its node has a validator's key, but the agent is set up for a node that is "
                    "not a validator: it cannot restart the node safely; %s",
                    role_advise_promotion(agent));
    else if (agent->role.doubt != DOUBT_NONE)
        concern_add(all, MESSAGE_NODE, MESSAGE_CRITICAL, "role", 0,
                    "its node signs for no validator, although %s: a node whose "
                    "priv_validator_key.json is missing invents a new key. If it should validate, "
                    "check its key and chain.node, and `stagger reboot` once the key is back; if "
                    "not, set chain.validator = no and restart the agent",
                    is_of_account ? "its account has a validator that signs nothing"
                                  : doubts[agent->role.doubt]);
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
    struct advice next = remedy_advise(SHELL_LINE("stagger", "unpause"), " ends it");
    if (!coord_in_maintenance(m))
        next = guard_is_node_rising(agent) || status_is_version_young(agent)
                   ? (struct advice){.text = ""}
                   : advise_undo(agent);
    if (!*next.text)
        next = remedy_advise_log(agent->settings);
    concern_set_remedy(agent,
                       concern_add(all, MESSAGE_NODE, MESSAGE_CRITICAL, "turn",
                                   agent_now().ms - took_ms,
                                   "its %s is taking longer than the planned %s: %s so far; %s",
                                   coord_in_maintenance(m) ? "maintenance" : "restart",
                                   concern_format_duration(agent->alarm.work.expected_ms, meant),
                                   concern_format_duration(took_ms, took), next.text),
                       next.remedy);
}

/* --- between turns --- */

/* Reports a node that does not answer, for too short a time to count as down, or that takes blocks
 * but is behind. */
static void check_follower_sync(const struct agent *agent, struct concerns *all)
{
    const struct advice log = remedy_advise_log(agent->settings);
    uint64_t own = agent->guard.progress.height, head = guard_chain_height(agent);
    char state[100] = "does not answer";
    if (follower_is_in_sync(agent) || planned_explains_absence(agent))
        return;
    if (status_node_answers(agent) && head > own)
        snprintf(state, sizeof state, "is at block %" PRIu64 ", %" PRIu64 " behind the chain", own,
                 head - own);
    else if (status_node_answers(agent))
        snprintf(state, sizeof state, "is catching up, at block %" PRIu64, own);
    struct concern *concern = concern_add(
        all, MESSAGE_NODE, MESSAGE_WARNING, "sync", 0,
        "its node %s: if that lasts, check its peers and its disk; %s", state, log.text);
    if (concern_set_remedy(agent, concern, log.remedy))
        concern->settle_ms = SETTLE_MS;
}

/* Returns whether the list already says that the node is down, stuck or behind. */
static bool is_node_reported_down(const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_NODE && strcmp(all->list[i].about, "down") == 0)
            return true;
    return false;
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
    if (is_upgrading || is_node_reported_down(all))
        return;
    if (coord_between_turns(agent->core.memory.state))
        check_follower_sync(agent, all);
    else
        check_follower_turn(agent, all);
}
