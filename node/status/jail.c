/* Computes how near the validator is to jail, and advises one that is jailed or otherwise outside
 * of the set, on a chain without a pause. */
#include <string.h>

#include "node/feed/turns.h"
#include "node/state/role.h"
#include "node/status/status.h"

int64_t status_get_turn_downtime_ms(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool away = agent->turn.started && m->pause.n > 0 && m->state >= COORD_OFFLINE &&
                m->state <= COORD_SETTLING;
    if (!away || agent->core.head.n < m->pause.n)
        return 0;
    return (int64_t)(agent->core.head.n - m->pause.n) * agent_pace_ms(agent) +
           instant_since(agent_chain_time(agent), agent->core.head_time);
}

int64_t status_get_time_to_jail_ms(const struct agent *agent)
{
    int64_t left_ms = agent_tolerated_downtime_ms(agent);
    int64_t since_ms = zclock_mono() - agent_facts(agent)->self_at.read_ms;
    if (left_ms == INT64_MAX)
        return left_ms;
    return left_ms > since_ms ? left_ms - since_ms : 0;
}

/* Returns the name of the chain's command-line program, for advice. */
static const char *get_chain_command(const struct agent *agent)
{
    const char *name = settings_text(agent->settings, SETTING_PROCESS_NAME);
    const char *told = agent_facts(agent)->patience.program;
    if (name)
        return name;
    return *told ? told : "PROGRAM";
}

/* Returns the chain id that the agent remembers, or else the one that the node reports. */
static const char *get_chain_id(const struct agent *agent)
{
    return agent->self.chain_id[0] ? agent->self.chain_id : agent_facts(agent)->status.chain_id;
}

struct advice advise_unjail(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    struct advice advice = {.text = ""};
    char time[TURNS_TIME_MAX], line[SHELL_TEXT_MAX];
    if (p->own.for_good) {
        snprintf(
            advice.text, sizeof advice.text,
            "this validator has signed one height twice, and the chain never takes it back: keep "
            "its node stopped, look for a second node with its key, and start again with a new key");
    } else if (strcmp(get_chain_command(agent), "story") ==
               0) { /* it has a transaction of its own for that */
        advice.remedy = SHELL_LINE("story", "validator", "unjail", "--help");
        snprintf(advice.text, sizeof advice.text,
                 "the chain has jailed this validator: `%s` shows how "
                 "its operator's key returns it to the set. Let the node catch up first",
                 shell_write_line(&advice.remedy, line));
    } else {
        advice.remedy =
            SHELL_LINE(get_chain_command(agent), "tx", "slashing", "unjail", "--chain-id",
                       get_chain_id(agent), "--from", "KEY", "--gas-prices", "PRICE");
        snprintf(
            advice.text, sizeof advice.text,
            "the chain has jailed this validator%s%s: once the node has caught up, `%s` returns it, with "
            "its operator's key (of %s). It has worked if it prints code: 0, and `stagger status` then "
            "shows it in the set",
            p->own.jailed_until_ms > 0 ? " until " : "",
            p->own.jailed_until_ms > 0 ? turns_time((struct instant){p->own.jailed_until_ms}, time)
                                       : "",
            shell_write_line(&advice.remedy, line), p->who.address);
    }
    return advice;
}

bool status_has_node_reported_key(const struct agent *agent)
{
    static const uint8_t none[ADDRESS_SIZE];
    const struct chain_facts *facts = agent_facts(agent);
    return facts->status_at.known && facts->status_at.endpoint == 0 &&
           memcmp(facts->status.address, none, sizeof none) != 0;
}

bool status_is_outside_at_start(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    bool told = facts->set_at.known && facts->status_at.known &&
                (agent->self.known || status_has_node_reported_key(agent));
    return settings_watches_only(agent->settings) && told && !agent_is_follower(agent) &&
           agent->follow.stage == AGENT_CONNECTING && !chain_record_of(facts, agent->self.account);
}

struct advice advise_outside_set(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    struct advice advice = {.text = ""};
    char line[SHELL_TEXT_MAX], *text = advice.text;
    size_t size = sizeof advice.text;
    if (p->who.found && (p->who.jailed || p->own.for_good))
        return advise_unjail(agent);
    if (p->who.found)
        advice.remedy =
            SHELL_LINE(get_chain_command(agent), "tx", "staking", "delegate", p->who.address,
                       "AMOUNT", "--chain-id", get_chain_id(agent), "--from", "KEY", "--gas",
                       "auto", "--gas-adjustment", "1.5", "--gas-prices", "PRICE");
    if (p->who.found)
        snprintf(text, size,
                 "this validator is not in the set, but it is not jailed: others have more stake. "
                 "`%s` adds some. It has worked if `%s query tx HASH` shows code: 0",
                 shell_write_line(&advice.remedy, line), get_chain_command(agent));
    else if (p->staked_elsewhere)
        snprintf(text, size,
                 "%s signs for no validator of chain %s, which cannot tell why, since stakes are "
                 "kept elsewhere: check there whether it is jailed, and return it to the set there "
                 "once the node has caught up; or set chain.node to the validator's own node",
                 rpc_endpoint_url(agent->rpc, 0), get_chain_id(agent));
    else
        snprintf(
            text, size,
            "%s signs for no validator of chain %s: set chain.node to the validator's own node",
            rpc_endpoint_url(agent->rpc, 0), get_chain_id(agent));
    return advice;
}

struct advice advise_on_core_reason(const struct agent *agent, enum coord_reason reason)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    bool is_open = settings_watches_only(agent->settings);
    struct advice advice = {.text = ""};
    if (is_open && reason == REASON_JAILED)
        return advise_unjail(agent);
    if (is_open && reason == REASON_NOT_MEMBER && (p->who.found || p->staked_elsewhere))
        return advise_outside_set(agent);
    snprintf(advice.text, sizeof advice.text, "%s", role_describe_reason(agent, reason));
    return advice;
}
