/* Decides whether an option can have an effect in a run, from the bits of enum config_scope in the
 * table of keys, and says why not. */
#include <string.h>

#include "sim/config/people.h"

/* Returns what the key needs in this kind of run. */
static uint32_t find_scope(const struct sim_config *c, const struct config_key *key)
{
    uint32_t scope = config_get_scope(key);
    bool is_plain_upgrade = c->upgrade.kind && !c->upgrade.then_reboot;
    return (scope & OR_OF_UPGRADES) && is_plain_upgrade ? OF_SOMEBODY : scope;
}

static bool is_cosmos_chain(const struct sim_config *c)
{
    return c->chain == CHAIN_OPEN;
}

static bool plays_strategy(const struct sim_config *c, enum strategy strategy)
{
    return c->compare || c->strategy == strategy;
}

static bool can_fork(const struct sim_config *c)
{
    enum upgrade_kind kind = c->upgrade.kind;
    return kind == UPGRADE_FORK || kind == UPGRADE_FORK_ID ||
           (kind == UPGRADE_ANY && !is_cosmos_chain(c));
}

/* Returns whether something can go wrong in an upgrade that an operator has to repair. */
static bool has_faults_to_repair(const struct sim_config *c)
{
    for (uint32_t i = 0; i < c->fault_count; i++)
        if (c->faults[i].kind != FAULT_ASLEEP && c->faults[i].kind != FAULT_LOSE_HOST)
            return true;
    return c->fault_set != 0 || config_has_bad_upgrade(c);
}

/* Returns whether any operator has something to do by hand. */
static bool has_manual_work(const struct sim_config *c)
{
    bool without_agent =
        c->agents >= 0 ? c->agents < (int64_t)c->members : config_part(c->no_agent, c->members) > 0;
    if (without_agent || !c->upgrade.kind)
        return without_agent;
    if (plays_strategy(c, STRATEGY_CHAT) || (c->strategy == STRATEGY_COSMOVISOR && can_fork(c)))
        return true;
    return (is_cosmos_chain(c) || c->strategy != STRATEGY_DRAW) && has_faults_to_repair(c);
}

/* Returns whether operators do that work. In restarts they only do if --people says when. */
static bool do_people_act(const struct sim_config *c)
{
    return has_manual_work(c) && c->people.kind != DURATION_NEVER &&
           (c->upgrade.kind || config_given(c, "people"));
}

static bool has_restarts(const struct sim_config *c)
{
    return !c->upgrade.kind || c->upgrade.then_reboot;
}

const char *config_explain_wrong_kind(const struct sim_config *c, const struct config_key *key)
{
    uint32_t scope = find_scope(c, key);
    if ((scope & OF_UPGRADES) && !c->upgrade.kind)
        return "without --upgrade";
    if (!(scope & OF_TURNS) || has_restarts(c))
        return NULL;
    if (is_cosmos_chain(c))
        return "in an upgrade; leave out --upgrade to simulate restarts";
    if ((scope & OF_COSMOS) || !plays_strategy(c, STRATEGY_DRAW))
        return "in an upgrade";
    return "in an upgrade, unless --then-reboot is given";
}

/* Explains what the kind of chain lacks for the key, or returns NULL. */
static const char *explain_wrong_chain(const struct sim_config *c, uint32_t scope)
{
    if ((scope & OF_PAUSES) && is_cosmos_chain(c))
        return "on a Cosmos chain, which cannot pause validators";
    if ((scope & OF_KIRA) && c->chain != CHAIN_KIRA)
        return "on any chain but KIRA";
    if ((scope & OF_COSMOS) && !is_cosmos_chain(c))
        return "on any but a Cosmos chain";
    if ((scope & OF_MESSAGES) && is_cosmos_chain(c) && !c->upgrade.kind)
        return "in restarts on a Cosmos chain";
    return NULL;
}

/* Explains why the key is about people who do nothing in this run, or returns NULL. */
static const char *explain_idle_people(const struct sim_config *c, const struct config_key *key)
{
    uint32_t scope = find_scope(c, key);
    bool by_hours = c->hours[0] != c->hours[1] && has_restarts(c);
    bool in_shifts = c->people.kind == DURATION_NIGHT || c->people.kind == DURATION_DAY;
    bool is_sleep = strcmp(key->name, "sleep") == 0;
    if ((scope & OF_BY_HAND) && !has_manual_work(c))
        return "while every validator has an agent; pass --no-agent as well";
    if (is_sleep && (!do_people_act(c) || in_shifts))
        return "unless --people is a duration";
    if ((scope & OF_CLOCK) && !by_hours && !has_manual_work(c))
        return "while every validator has an agent that can act at any hour; "
               "pass --no-agent as well";
    if ((scope & OF_CLOCK) && !by_hours && !do_people_act(c))
        return "unless --people says when operators act";
    if ((scope & OF_ZONES) && !people_have_zones(c))
        return "while operators are spread evenly around the world; pass --zones as well";
    if ((scope & OF_CLOCK) && !by_hours && !in_shifts && c->sleep[0] == c->sleep[1] &&
        config_given(c, "sleep"))
        return "while operators never sleep";
    return NULL;
}

/* Returns whether the key is a fraction above 0 that is rounded to no validator. */
static bool is_rounded_to_nobody(const struct sim_config *c, const struct config_key *key)
{
    char text[CONFIG_TEXT_MAX];
    double fraction;
    if (config_get_list(key) == LIST_NO_VOTE && c->absent.paused + c->absent.jailed > 0)
        return false; /* for those it is a probability */
    return config_text(c, key, text) && input_fraction(text, &fraction) &&
           config_part(fraction, c->members) == 0;
}

/* Explains why the key needs agents where this strategy has none, or returns NULL. */
static const char *explain_wrong_strategy(const struct sim_config *c, const struct config_key *key)
{
    static const char *const only_by_agents[] = {"hours", "late", "loss"};
    bool needs_agents = find_scope(c, key) & OF_AGENTS;
    bool restarts_with_pauses = !c->upgrade.kind && !is_cosmos_chain(c);
    for (size_t i = 0; i < sizeof only_by_agents / sizeof *only_by_agents; i++)
        needs_agents |= restarts_with_pauses && strcmp(key->name, only_by_agents[i]) == 0;
    return needs_agents && !plays_strategy(c, STRATEGY_DRAW) ? "with any --strategy but stagger"
                                                             : NULL;
}

/* Explains which other option the key lacks, or returns NULL. */
static const char *explain_missing_option(const struct sim_config *c, const struct config_key *key)
{
    uint32_t scope = find_scope(c, key);
    const struct fault_set *set = &fault_sets[c->fault_set];
    if ((scope & OF_FORKS) && !can_fork(c) && !has_faults_to_repair(c))
        return "in an upgrade that needs no new genesis, unless it is rolled back";
    if ((scope & OF_HOSTILE) && config_part(c->hostile, c->members) == 0)
        return "without --hostile";
    if ((scope & OF_TABLES) && !c->from_table)
        return "unless --genesis is a table";
    if (strcmp(key->name, "decimal-mark") == 0 && !c->table_has_marks)
        return "since no power in the table has a point or a comma";
    if ((scope & OF_SEEDS) && !c->many_seeds)
        return "in a single run";
    if ((scope & OF_ROWS) && !c->json[0] && !c->csv[0])
        return "without --json or --csv, whose rows have the hash";
    if ((scope & OF_SOMEBODY) && is_rounded_to_nobody(c, key))
        return "since it is less than one validator";
    if (strcmp(key->name, "faults") == 0 && c->fault_set && is_cosmos_chain(c) &&
        !(set->crash_host > 0) && !(set->loss > 0))
        return "in an upgrade of a Cosmos chain, where agents need not agree";
    return NULL;
}

const char *config_explain_no_effect(const struct sim_config *c, const struct config_key *key)
{
    const char *why = explain_wrong_chain(c, find_scope(c, key));
    why = why ? why : config_explain_wrong_kind(c, key);
    why = why ? why : explain_wrong_strategy(c, key);
    why = why ? why : explain_idle_people(c, key);
    return why ? why : explain_missing_option(c, key);
}
