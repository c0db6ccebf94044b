/* Lists what a run assumes, which of its options have no effect, and the command that repeats
 * it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/config/people.h"
#include "sim/cosmos/cosmos.h"
#include "sim/report/condition.h"
#include "sim/run/describe.h"
#include "sim/run/network.h"
#include "sim/world/world.h"
#include "sim/upgrade/upgrade.h"

#define REMARK_MAX 600
#define NAMES_SHOWN 8 /* of a list */
#define ABOUT_MAX 400
#define OPTIONS_TEXT_MAX 2000

/* One assumption while it is written. */
struct draft {
    const struct sim_config *config;
    const struct genesis *genesis;
    const struct network_reading *reading;
    const char *key;
    bool given;
    char value[CONFIG_TEXT_MAX], remark[REMARK_MAX];
    enum origin origin;
};

static bool is_key(const struct draft *draft, const char *key)
{
    return strcmp(draft->key, key) == 0;
}

static void set_value(struct draft *draft, const char *value)
{
    (void)snprintf(draft->value, sizeof draft->value, "%s", value);
}

static void set_remark(struct draft *draft, const char *remark)
{
    (void)snprintf(draft->remark, sizeof draft->remark, "%s", remark);
}

/* --- values that the table of keys does not know --- */

/* Replaces the word "default" with the number that it stands for in this network. */
static void resolve_default(struct draft *draft)
{
    struct charter charter;
    char ignored[CONFIG_ERROR_MAX];
    if (is_key(draft, "enrolment"))
        set_value(draft, "30m");
    else if (is_key(draft, "reserve"))
        set_value(draft, "a 25th of the set");
    else if (is_key(draft, "freeze"))
        set_value(draft, "a 20th of the set, at least 2");
    if (!world_charter(draft->config, draft->genesis, &charter, ignored))
        return;
    const struct {
        const char *key;
        uint64_t value;
    } values[] = {{"min-validators", charter.min_validators},
                  {"live-blocks", charter.live_blocks},
                  {"round-blocks", charter.round_blocks},
                  {"joins-max", charter.joins_max},
                  {"reference-blocks", charter.reference_blocks}};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (is_key(draft, values[i].key))
            (void)snprintf(draft->value, sizeof draft->value, "%" PRIu64, values[i].value);
}

/* Completes the assumptions about where the network comes from. */
static void complete_network(struct draft *draft)
{
    const struct sim_config *c = draft->config;
    const struct network_reading *reading = draft->reading;
    if (is_key(draft, "validators")) {
        (void)snprintf(draft->value, sizeof draft->value, "%" PRIu32, c->members);
    } else if (is_key(draft, "network")) {
        set_remark(draft, "invented powers in the shape of that chain's");
    } else if (is_key(draft, "chain") && c->takes_pauses) {
        draft->origin = ORIGIN_DEFAULT;
        set_remark(draft, "since the options need its rules");
    } else if (is_key(draft, "chain") && draft->origin == ORIGIN_DEFAULT && network_is_real(c)) {
        set_remark(draft, "guessed from the powers");
    } else if (is_key(draft, "power-column") && !draft->given) {
        (void)snprintf(draft->value, sizeof draft->value, "%" PRIu32, reading->column);
        set_remark(draft, reading->title);
        draft->origin = ORIGIN_MEASURED;
    } else if (is_key(draft, "decimal-mark") && !c->decimal_mark) {
        set_value(draft, reading->decimal_mark == ',' ? "comma" : "point");
    }
}

/* Says after how long a validator is jailed. */
static void complete_slashing(struct draft *draft)
{
    const struct sim_config *c = draft->config;
    char blocks[WORDS_MAX], time[WORDS_MAX];
    uint64_t allowed = c->slashing.window - c->slashing.must;
    if (!c->slashing.window)
        set_remark(draft, "so it is open who would be jailed");
    else if (c->slashing.must == 0)
        set_remark(draft, "nobody is jailed");
    else
        (void)snprintf(draft->remark, sizeof draft->remark,
                       "jailed after more than %s missed blocks, about %s; all begin at 0",
                       words_number(blocks, allowed),
                       words_duration(time, (int64_t)allowed * c->block_time_ms));
}

/* Names the validators that are late, unless chance decides who they are. */
static void complete_late(struct draft *draft)
{
    const struct genesis *g = draft->genesis;
    const char *who = draft->config->late.numbers;
    char share[WORDS_MAX];
    double late = 0, total = 0;
    size_t used = 0;
    if (!*who || who[strspn(who, "0123456789,")]) {
        set_remark(draft, fault_percent(who) ? "drawn by chance" : "");
        return;
    }
    for (uint32_t v = 0; v < g->record_count; v++) {
        total += g->records[v].status == STATUS_ACTIVE ? (double)g->records[v].power : 0;
        if (!fault_names(who, v))
            continue;
        late += (double)g->records[v].power;
        if (used < REMARK_MAX / 2)
            used += (size_t)snprintf(draft->remark + used, REMARK_MAX - used, "%s, ",
                                     g->records[v].moniker);
    }
    (void)snprintf(draft->remark + used, REMARK_MAX - used, "%s %% of the voting power",
                   words_fixed(share, 100 * late / total, 1));
}

/* Says how many validators of the set a list has, with their share and the first names. */
static void complete_list(struct draft *draft, enum config_list list)
{
    const struct genesis *g = draft->genesis;
    char names[REMARK_MAX / 2 + GENESIS_MONIKER_MAX + 8] = "", share[WORDS_MAX];
    double listed = 0, total = 0;
    uint32_t count = 0;
    size_t used = 0;
    for (uint32_t v = 0; v < g->record_count; v++) {
        double power = g->records[v].status == STATUS_ACTIVE ? (double)g->records[v].power : 0;
        total += power;
        if (!config_lists(draft->config, list, v))
            continue;
        listed += power;
        if (used < REMARK_MAX / 2)
            used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", count ? ", " : ": ",
                                     count < NAMES_SHOWN ? g->records[v].moniker : "...");
        used = ++count > NAMES_SHOWN ? REMARK_MAX / 2 : used;
    }
    if (!draft->given)
        set_value(draft, "from the genesis");
    set_remark(draft, CONDITION_NO_MEMBER);
    if (count > 0)
        (void)snprintf(draft->remark, REMARK_MAX,
                       "%" PRIu32 " validator%s with %s %% of the voting power%s", count,
                       words_plural(count), words_fixed(share, 100 * listed / total, 1), names);
    used = strlen(draft->remark);
    if (list == LIST_NO_VOTE && draft->config->absent.without_yes > 0)
        (void)snprintf(draft->remark + used, REMARK_MAX - used,
                       ", and %" PRIu32 " paused or jailed", draft->config->absent.without_yes);
}

/* Time zones from a table count as measured only if most are known. */
static void complete_zones(struct draft *draft)
{
    uint32_t known = draft->reading->known.zones, all = draft->genesis->record_count;
    set_value(draft, "from the table");
    if (known < all)
        (void)snprintf(draft->remark, REMARK_MAX,
                       "%" PRIu32 " of %" PRIu32 " are known, the others drawn by chance", known,
                       all);
    if (2 * known <= all)
        draft->origin = ORIGIN_DEFAULT;
}

/* Completes the assumptions about operators and their hosts. */
static void complete_people(struct draft *draft)
{
    const struct sim_config *c = draft->config;
    uint32_t without = config_part(c->no_agent, c->members);
    uint32_t list = c->lists & config_get_list(config_key_find(draft->key));
    if (list)
        complete_list(draft, (enum config_list)list);
    else if (is_key(draft, "bad-version") && config_has_bad_upgrade(c))
        (void)snprintf(draft->remark, REMARK_MAX, "%" PRIu32 " validators, drawn by chance",
                       config_part(c->bad_version, c->members));
    else if (is_key(draft, "no-agent") && without == 0)
        set_remark(draft, "every validator has an agent");
    else if (is_key(draft, "no-agent"))
        (void)snprintf(draft->remark, REMARK_MAX, "%" PRIu32 " validators, drawn by chance",
                       without);
    else if (is_key(draft, "lost") && c->lost)
        set_remark(draft, "drawn by chance");
    else if (is_key(draft, "people") && !draft->given && !c->upgrade.kind)
        set_value(draft, "never");
    else if (is_key(draft, "reboot") && c->chain == CHAIN_OPEN &&
             c->reboot.kind == DURATION_CONSTANT)
        set_remark(draft, "typically; 9 in 10 within a factor of " COSMOS_RESTART_FACTOR);
    else if (is_key(draft, "zones") && !draft->given && c->has_own_zones)
        complete_zones(draft);
    else if (is_key(draft, "utc-hour") && c->utc_minute < 0)
        set_remark(draft, "drawn by chance");
    else if (is_key(draft, "strategy") && c->compare)
        set_value(draft, "draw, compared with the others");
    else if (is_key(draft, "late"))
        complete_late(draft);
    else if (is_key(draft, "slashing"))
        complete_slashing(draft);
}

/* --- the list --- */

/* Returns whether the key is part of the simulated world, and stands for its pair if it has one. */
static bool is_assumption(const struct sim_config *c, const struct config_key *key, bool given)
{
    static const char *const only_if_given[] = {"genesis", "node",    "scenario",   "agents",
                                                "want",    "upgrade", "then-reboot"};
    for (size_t i = 0; i < sizeof only_if_given / sizeof *only_if_given; i++)
        if (strcmp(key->name, only_if_given[i]) == 0)
            return given;
    if (strcmp(key->name, "network") == 0)
        return c->chain == CHAIN_OPEN && !c->genesis[0] && !c->node[0];
    if (strcmp(key->name, "no-agent") == 0)
        return !config_given(c, "agents") && !config_given(c, "want");
    return !key->command_line && strcmp(key->name, "seed") != 0;
}

/* Copies what the key means, for readers who do not type it: its text of --help, up to where that
 * lists values or the default. */
static void copy_explanation(const struct config_key *key, char about[ABOUT_MAX])
{
    static const char *const shorter[][2] = {
        {"genesis", "the file with the validators and their voting powers"},
        {"validators", "validators in the set"},
        {"want", "validators that have an agent"},
        {"scenario", "a scenario file, or a built-in scenario"},
        {"strategy", "who decides when a node stops"},
        {"no-agent", "their operators work by hand"},
        {"bad-version", "how often the new version exits, hangs or does not sign"},
        {"upgrade", "switch continues the chain with a new version; fork needs a new genesis"}};
    const char *end = strstr(key->about, " (default");
    size_t length = strcspn(key->about, ";");
    if (end && (size_t)(end - key->about) < length)
        length = (size_t)(end - key->about);
    (void)snprintf(about, ABOUT_MAX, "%.*s", (int)length, key->about);
    for (size_t i = 0; i < sizeof shorter / sizeof *shorter; i++)
        if (strcmp(key->name, shorter[i][0]) == 0)
            (void)snprintf(about, ABOUT_MAX, "%s", shorter[i][1]);
}

/* Adds what the model of a Cosmos chain assumes, and no option changes. */
static void assume_cosmos_model(const struct sim_config *c, struct basis *basis)
{
    char time[INPUT_DURATION_MAX];
    input_duration_text(c->upgrade.kind ? NETWORK_ROUND_MS : COSMOS_ROUND_MS, time);
    basis_assume(basis, (struct assumption){"failed-round", time, ORIGIN_DEFAULT,
                                            c->upgrade.kind && c->slashing.must
                                                ? "so blocks are slower, and jail comes later"
                                                : NULL,
                                            "what a proposer that is down costs"});
    basis_assume(basis, (struct assumption){"validator-set", "constant", ORIGIN_DEFAULT, NULL,
                                            "nobody joins or leaves it, even if jailed"});
}

/* Adds how many validators are paused or jailed before an upgrade of KIRA. */
static void assume_absent(const struct sim_config *c, const struct genesis *genesis,
                          const struct network_reading *reading, struct basis *basis)
{
    char count[WORDS_MAX], remark[REMARK_MAX] = "";
    uint32_t absent = c->absent.paused + c->absent.jailed;
    bool shows_states = !genesis->plain || reading->known.states || reading->min_validators;
    bool is_measured = network_is_real(c) && (absent > 0 || shows_states);
    (void)snprintf(count, sizeof count, "%" PRIu32, absent);
    if (absent > 0)
        (void)snprintf(remark, sizeof remark, "%" PRIu32 " paused, %" PRIu32 " jailed",
                       c->absent.paused, c->absent.jailed);
    basis_assume(basis, (struct assumption){CONDITION_ABSENT, count,
                                            is_measured ? ORIGIN_MEASURED : ORIGIN_DEFAULT, remark,
                                            "each of these validators has to vote YES"});
}

void describe_assumptions(const struct sim_config *c, const struct genesis *genesis,
                          const struct network_reading *reading, struct basis *basis)
{
    const struct config_key *key;
    char about[ABOUT_MAX];
    for (uint32_t i = 0; (key = config_key(i)); i++) {
        struct draft draft = {c,  genesis, reading,     key->name, c->given[i] != NULL,
                              "", "",      ORIGIN_GIVEN};
        if (!is_assumption(c, key, draft.given) || config_explain_no_effect(c, key))
            continue;
        if (!draft.given)
            draft.origin = c->measured[i] ? ORIGIN_MEASURED : ORIGIN_DEFAULT;
        if (draft.given && key->argument)
            set_value(&draft, c->given[i]);
        else
            (void)config_text(c, key, draft.value);
        if (strcmp(draft.value, "default") == 0)
            resolve_default(&draft);
        complete_network(&draft);
        complete_people(&draft);
        copy_explanation(key, about);
        basis_assume(
            basis, (struct assumption){key->name, draft.value, draft.origin, draft.remark, about});
    }
    if (c->chain == CHAIN_OPEN)
        assume_cosmos_model(c, basis);
    if (c->chain == CHAIN_KIRA && c->upgrade.kind)
        assume_absent(c, genesis, reading, basis);
}

/* --- commands --- */

void describe_commands(const struct sim_config *c, uint64_t runs, struct basis *basis)
{
    char seeds[160];
    size_t used;
    bool as_range = c->many_seeds && !c->runs;
    uint64_t all = c->shards ? c->seed_last - c->seed_first + 1 : runs;
    all = all ? all : 1;
    basis_set_command(basis, c->command, c->runs_by_default ? " --runs 1" : "");
    free(basis->run_command);
    basis->run_command = basis->command;
    basis->command = NULL;
    if (as_range)
        used = (size_t)snprintf(seeds, sizeof seeds, " --seeds %" PRIu64 "..%" PRIu64,
                                c->seed_first, c->seed_first + all - 1);
    else
        used = (size_t)snprintf(seeds, sizeof seeds, " --seed %" PRIu64, c->seed_first);
    if (c->runs || (c->runs_by_default && !as_range))
        used += (size_t)snprintf(seeds + used, sizeof seeds - used, " --runs %" PRIu64, all);
    if (c->shards)
        (void)snprintf(seeds + used, sizeof seeds - used, " --shard %" PRIu32 "/%" PRIu32, c->shard,
                       c->shards);
    basis_set_command(basis, c->command, seeds);
}

/* --- options without an effect --- */

static bool is_built_in_scenario(const char *name)
{
    uint32_t count;
    const struct scenario *list = scenarios(&count);
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(list[i].name, name) == 0)
            return true;
    return false;
}

/* Explains why a different option overrules this one, or returns NULL. */
static const char *explain_overruled(const struct sim_config *c, const struct config_key *key)
{
    if (strcmp(key->name, "chain") == 0 && c->chain_is_overruled)
        return "with --network, which is always a Cosmos chain";
    if (strcmp(key->name, "seeds") == 0 && config_given(c, "runs"))
        return "with --runs, except for the first seed";
    return NULL;
}

void describe_find_idle_options(const struct sim_config *c, const char *reasons[KEYS_MAX])
{
    bool built_in = is_built_in_scenario(c->scenario); /* its lines serve all strategies */
    for (uint32_t i = 0; i < KEYS_MAX; i++) {
        reasons[i] = NULL;
        if (!c->given[i] || (built_in && c->in_scenario[i]))
            continue;
        reasons[i] = explain_overruled(c, config_key(i));
        reasons[i] = reasons[i] ? reasons[i] : config_explain_no_effect(c, config_key(i));
    }
}

void describe_idle_options(const char *const reasons[KEYS_MAX], struct basis *basis)
{
    bool noted[KEYS_MAX] = {false};
    for (uint32_t i = 0; i < KEYS_MAX; i++) {
        char options[OPTIONS_TEXT_MAX];
        size_t used = 0;
        for (uint32_t k = i; reasons[i] && k < KEYS_MAX; k++) {
            if (noted[k] || !reasons[k] || strcmp(reasons[k], reasons[i]) != 0)
                continue;
            used += (size_t)snprintf(options + used, sizeof options - used, "%s--%s",
                                     used ? ", " : "", config_key(k)->name);
            noted[k] = true;
        }
        if (used)
            sheet_add_with_option(&basis->notes, "", "%s: without effect %s", options, reasons[i]);
    }
}
