/* Answers the questions about the node's role that several parts have (role.h). */
#include "node/state/role.h"

#include <string.h>

const uint8_t *role_get_node_address(const struct agent *agent)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const uint8_t *address = vitals_get_status(&agent->vitals)->address;
    return memcmp(address, untold, ADDRESS_SIZE) != 0 ? address : NULL;
}

bool role_is_node_in_set(const struct agent *agent)
{
    const uint8_t *address = role_get_node_address(agent);
    if (!agent_is_follower(agent) || !address)
        return false;
    if (!agent_is_ready(agent))
        return agent->vitals.run.answers && vitals_get_status(&agent->vitals)->voting_power > 0;
    const struct view *view = agent_view(agent);
    uint32_t validator = view_find(view, address);
    return validator != VALIDATOR_NONE &&
           view_in_set(view, validator, height_after(view_head(view), 1));
}

const struct query_record *role_find_account_record(const struct agent *agent)
{
    return agent->self.signer ? chain_record_of(agent_facts(agent), agent->self.account) : NULL;
}

bool role_awaits_seat(const struct agent *agent)
{
    return agent_is_follower(agent) && agent->self.signer &&
           settings_role(agent->settings) != ROLE_FOLLOWER && !role_find_account_record(agent);
}

const char *role_advise_promotion(const struct agent *agent)
{
    if (!settings_watches_only(agent->settings))
        return "the agent needs that validator's account: run `stagger setup --validator yes "
               "--import FILE` with its key, and restart the agent";
    return settings_role(agent->settings) == ROLE_FOLLOWER
               ? "set chain.validator = auto, and restart the agent"
               : "the agent adapts to that in a moment";
}

const char *role_describe_reason(const struct agent *agent, enum coord_reason reason)
{
    if (agent_is_follower(agent) && reason == REASON_NOT_PAUSED)
        return "this node is not in maintenance: there is nothing to unpause";
    if (agent_is_follower(agent) && reason == REASON_AT_WORK)
        return "this node is paused for work by hand; `stagger unpause` ends that";
    return coord_reason_sentence(reason);
}
