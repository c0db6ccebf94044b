/* Computes how near the validator is to jail, and advises one that is jailed or otherwise outside
 * of the set, on a chain without a pause. */
#include <string.h>

#include "node/feed/turns.h"
#include "node/guard/guard.h"
#include "node/state/role.h"
#include "node/status/concern.h"
#include "node/status/status.h"

#define BLOCKS_MAX INT32_MAX /* a longer limit is as good as none */

/* How many missed blocks the chain forgives. */
struct forgiveness {
    bool is_known;
    uint64_t limit; /* 0: any number */
    int64_t left;   /* of those, */
    uint64_t after; /* after this block; 0: after the latest */
};

/* A Cosmos SDK chain counts within a window. KIRA counts in a row, and deactivates. */
static struct forgiveness find_forgiveness(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_slashing *slashing = &facts->patience.limit;
    uint64_t signed_at = agent->vitals.signatures.evidence.height,
             told_at = (uint64_t)facts->self_at.height;
    uint64_t in_a_row = facts->properties.max_mischance + facts->properties.mischance_confidence;
    if (agent_is_follower(agent) || (agent_is_ready(agent) && !agent_in_set(agent)))
        return (struct forgiveness){.is_known = true};
    if (!settings_watches_only(agent->settings))
        return (struct forgiveness){facts->properties_at.known, in_a_row, (int64_t)in_a_row,
                                    signed_at};
    /* The chain is asked once a minute. What was missed between then and the latest signature
     * counts too, and the caller takes all blocks after that signature as missed. */
    const struct misses *seen = &agent->alarm.misses.rule;
    uint64_t after = told_at > signed_at ? told_at : signed_at;
    int64_t left = agent_misses_left(agent);
    if (told_at > 0 && left > 0)
        left -= misses_count_above(seen, height_at(told_at)) -
                misses_count_above(seen, height_at(after));
    return (struct forgiveness){facts->patience.known, slashing->window - slashing->must, left,
                                after};
}

static bool is_without_limit(struct forgiveness blocks)
{
    return blocks.is_known && (blocks.limit == 0 || blocks.limit > BLOCKS_MAX);
}

int64_t status_count_forgiven_blocks(const struct agent *agent)
{
    const struct forgiveness blocks = find_forgiveness(agent);
    return blocks.is_known && !is_without_limit(blocks) ? (int64_t)blocks.limit : 0;
}

/* Blocks that were seen are counted. Those since then are estimated by the clock, unless the chain
 * is known to have halted. */
struct jail_distance status_find_jail_distance(const struct agent *agent)
{
    const struct agent_alarm *alarm = &agent->alarm;
    const struct forgiveness blocks = find_forgiveness(agent);
    const int64_t pace_ms = agent->vitals.facts.pace.measured_ms;
    if (is_without_limit(blocks))
        return (struct jail_distance){.limit_ms = 0};
    int64_t missed =
        blocks.after > 0 ? (int64_t)(agent->vitals.course.head.height - blocks.after) : 0;
    if (!blocks.is_known || pace_ms == 0 || pace_ms > BLOCKS_MAX ||
        agent->vitals.course.head.height == 0 || missed > BLOCKS_MAX || missed < -BLOCKS_MAX)
        return alarm->jail;
    bool has_halted = vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_HALTED;
    return (struct jail_distance){
        .limit_ms = (int64_t)blocks.limit * pace_ms,
        .left_ms = (blocks.left - missed) * pace_ms,
        .counted_ms = has_halted ? zclock_mono() : agent->vitals.course.head.made_ms,
        .is_shrinking = vitals_is_node_silent(&agent->vitals) || agent_is_away(agent)};
}

int64_t status_get_time_to_jail_ms(const struct agent *agent)
{
    const struct jail_distance jail = status_find_jail_distance(agent);
    if (jail.limit_ms == 0)
        return is_without_limit(find_forgiveness(agent)) ? INT64_MAX : -1;
    int64_t left_ms = jail.left_ms - (zclock_mono() - jail.counted_ms);
    return left_ms > 0 ? left_ms : 0;
}

/* Counts the blocks that the validator has missed since the chain was asked for its count. */
static int64_t count_unreported_misses(const struct agent *agent)
{
    const int64_t first = agent_facts(agent)->self_at.height; /* the one after that answer */
    int64_t missed = 0;
    if (!agent_is_ready(agent) || first <= 0)
        return 0;
    const struct view *view = agent_view(agent);
    const struct feed_validator known = status_get_validator(agent, agent->core.self);
    struct height h = view_head(view);
    for (uint32_t i = 0; i + 2 < VIEW_BLOCKS_KEPT && view_pulse(view, h) && h.n >= (uint64_t)first;
         i++, h.n--)
        missed += turns_sign(view, agent->core.self, h) == '0' && !feed_has_voted_nil(&known, h);
    return missed;
}

int64_t status_count_missable_blocks(const struct agent *agent)
{
    const struct jail_distance jail = status_find_jail_distance(agent);
    const int64_t pace_ms = agent->vitals.facts.pace.measured_ms;
    int64_t left = agent_misses_left(agent);
    if (left < 0 || left == INT64_MAX || status_is_known_out_of_set(agent))
        return -1;
    left -= count_unreported_misses(agent);
    if (jail.is_shrinking && pace_ms > 0)
        left -= (zclock_mono() - jail.counted_ms) / pace_ms;
    return left > 0 ? left : 0;
}

enum problem_code status_find_penalty(const struct agent *agent)
{
    const struct chain_patience *patience = &agent_facts(agent)->patience;
    if (patience->own.for_good)
        return PROBLEM_TOMBSTONED;
    if (patience->who.jailed || agent->core.own.status == COORD_JAILED)
        return PROBLEM_JAILED;
    if (agent->core.own.status == COORD_INACTIVE)
        return PROBLEM_INACTIVE;
    return agent->core.own.by_trustees ? PROBLEM_DISABLED : PROBLEM_OUT_OF_SET;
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

/* Explains a jail on an ordinary Cosmos SDK chain. `first` is a step before the unjail, or empty. */
static struct problem explain_open_jail(const struct agent *agent, struct advice first)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    struct problem problem = problem_make(p->own.for_good ? PROBLEM_TOMBSTONED : PROBLEM_JAILED);
    char time[TURNS_TIME_MAX];
    if (p->own.for_good) {
        problem_advise(&problem,
                       advice_say("keep its node stopped, look for a second node with its "
                                  "key, and start again with a new key"));
        return problem;
    }
    problem_advise(&problem, first);
    if (strcmp(get_chain_command(agent), "story") == 0) { /* it has a transaction of its own */
        problem_advise(&problem, advice_offer(SHELL_LINE("story", "validator", "unjail", "--help"),
                                              "let the node catch up, and see how its operator's "
                                              "key returns it to the set"));
        return problem;
    }
    if (p->own.jailed_until_ms > 0)
        problem_explain(&problem, "it is jailed until %s",
                        turns_time((struct instant){p->own.jailed_until_ms}, time));
    problem_advise(
        &problem,
        advice_offer(SHELL_LINE(get_chain_command(agent), "tx", "slashing", "unjail", "--chain-id",
                                get_chain_id(agent), "--from", "KEY", "--gas-prices", "PRICE"),
                     "once the node has caught up, unjail it with its operator's key"));
    problem_advise(&problem,
                   advice_say("KEY is that of %s; it has worked if it prints code: 0, and "
                              "status then shows it in the set",
                              p->who.address));
    return problem;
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
    /* A first start takes over the node's key only when all its queries are answered. */
    const uint8_t *address = agent->self.known ? agent->self.account : facts->status.address;
    return settings_watches_only(agent->settings) && told && !agent_is_follower(agent) &&
           agent->follow.stage == AGENT_CONNECTING && !chain_record_of(facts, address);
}

struct problem status_explain_outside_set(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    const char *program = get_chain_command(agent), *url = rpc_endpoint_url(agent->rpc, 0);
    struct problem problem = problem_make(PROBLEM_OUT_OF_SET);
    if (p->who.found && (p->who.jailed || p->own.for_good))
        return explain_open_jail(agent, ADVICE_NONE);
    if (p->who.found) {
        problem_explain(&problem, "it is not jailed, but others have more stake");
        problem_advise(
            &problem,
            advice_offer(SHELL_LINE(program, "tx", "staking", "delegate", p->who.address, "AMOUNT",
                                    "--chain-id", get_chain_id(agent), "--from", "KEY", "--gas",
                                    "auto", "--gas-adjustment", "1.5", "--gas-prices", "PRICE"),
                         "add some stake"));
        problem_advise(&problem, advice_mention(SHELL_LINE(program, "query", "tx", "HASH"),
                                                "it has worked if this shows code: 0"));
        return problem;
    }
    problem_explain(&problem, "%s signs for no validator of chain %s%s", url, get_chain_id(agent),
                    p->staked_elsewhere ? ", which cannot tell why, since stakes are kept elsewhere"
                                        : "");
    if (p->staked_elsewhere)
        problem_advise(&problem,
                       advice_say("check there whether it is jailed, and return it to the "
                                  "set there once the node has caught up"));
    problem_advise(&problem, advice_say("%sset chain.node to the validator's own node",
                                        p->staked_elsewhere ? "or " : ""));
    return problem;
}

struct problem status_explain_reason(const struct agent *agent, enum coord_reason reason)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    bool is_open = settings_watches_only(agent->settings);
    struct problem problem = problem_make(PROBLEM_NONE);
    if (is_open && reason == REASON_JAILED)
        return explain_open_jail(agent, ADVICE_NONE);
    if (is_open && reason == REASON_NOT_MEMBER && (p->who.found || p->staked_elsewhere))
        return status_explain_outside_set(agent);
    problem_explain(&problem, "%s", role_describe_reason(agent, reason));
    return problem;
}

struct problem status_explain_jail(const struct agent *agent)
{
    if (!agent_is_in_maintenance(agent) || !settings_watches_only(agent->settings) ||
        guard_signs_elsewhere(agent))
        return status_explain_reason(agent, REASON_JAILED);
    return explain_open_jail(
        agent, advice_offer(SHELL_LINE("stagger", "unpause"), "first end the maintenance"));
}

/* No command of stagger can overrule the trustees. */
struct problem status_explain_trustees(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_DISABLED);
    problem_explain(&problem, "the agent leaves it out of the set");
    problem_advise(&problem,
                   advice_offer(SHELL_LINE("dcld", "tx", "validator", "enable-node", "--from",
                                           "KEY", "--chain-id", agent->self.chain_id),
                                "when they agree that it returns, enable it"));
    problem_advise(&problem, advice_say("it has worked once status shows it in the set"));
    return problem;
}
