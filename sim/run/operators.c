/* Turns --late, lists of names, validators that are down or outside the set, and time zones into
 * parts of the configuration. */
#include "sim/run/operators.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/config/people.h"
#include "sim/config/values.h"
#include "sim/cosmos/cosmos.h"
#include "sim/genesis/monikers.h"

/* --- validators by name --- */

/* Fails if `who` is a rank, such as "20th" or "top12", that the set does not have. */
static bool check_rank(const struct sim_config *config, const char *option, const char *who,
                       char error[CONFIG_ERROR_MAX])
{
    bool top = strncmp(who, "top", 3) == 0;
    char *end;
    unsigned long rank = strtoul(who + (top ? 3 : 0), &end, 10);
    if (rank <= config->members || !(top || isalpha((unsigned char)*end)))
        return true;
    return input_fail(error,
                      "--%s: there is no '%.20s' among %" PRIu32 " validators; pass a lower rank",
                      option, who, config->members);
}

/* Writes the validators of --late as a fault names them. A name can contain commas itself. */
static bool resolve_late_names(struct sim_config *config, const struct genesis *genesis,
                               const struct network_reading *reading, char error[CONFIG_ERROR_MAX])
{
    char names[sizeof config->late.who], *rest = NULL, *numbers = config->late.numbers;
    const struct name_search search = {"late", genesis, reading};
    uint32_t v = 0, count = 0;
    size_t used = 0, room = sizeof config->late.numbers;
    memcpy(names, config->late.who, sizeof names);
    if (config_who_is_good(names)) {
        (void)snprintf(numbers, room, "%.*s", (int)room - 1, names);
        return config_check_late(config, genesis->record_count, error) &&
               check_rank(config, "late", names, error);
    }
    const char *between = monikers_is_in_set(&search, names) ? "" : ",";
    for (char *name = strtok_r(names, between, &rest); name;
         name = strtok_r(NULL, between, &rest)) {
        if (!monikers_find(&search, text_trim(name), &v, error))
            return false;
        used += (size_t)snprintf(numbers + used, room - used, "%s%" PRIu32, used ? "," : "", v);
        if (++count > FAULT_WHO_MAX || used >= room)
            return input_fail(error, "--late: too many names; pass at most %d", FAULT_WHO_MAX);
    }
    return count > 0 || monikers_find(&search, config->late.who, &v, error);
}

/* --- the targets of faults --- */

struct weight {
    int64_t power;
    uint32_t validator;
};

static int compare_heaviest_first(const void *a, const void *b)
{
    const struct weight *x = a, *y = b;
    if (x->power != y->power)
        return x->power > y->power ? -1 : 1;
    return x->validator < y->validator ? -1 : 1;
}

/* Returns whether a valid target of a fault is a rank, such as "top2" or "2nd". */
static bool is_rank(const char *who)
{
    size_t digits = strspn(who, "0123456789");
    return strncmp(who, "top", 3) == 0 || (digits && who[digits] && strchr("snrt", who[digits]));
}

/* Replaces a fault's target such as "top2" or "2nd" with the validators' numbers. `weights` is
 * sorted, the heaviest first. */
static void resolve_ranked_target(const struct weight *weights, uint32_t count,
                                  struct sim_fault *fault)
{
    size_t used = 0;
    bool top = strncmp(fault->who, "top", 3) == 0;
    if (!is_rank(fault->who))
        return;
    uint32_t number = (uint32_t)strtoul(fault->who + (top ? 3 : 0), NULL, 10);
    number = number < count ? number : count;
    for (uint32_t i = top ? 0 : number - 1; i < number; i++)
        used += (size_t)snprintf(fault->who + used, sizeof fault->who - used, "%s%" PRIu32,
                                 used ? "," : "", weights[i].validator);
}

/* Resolves the targets of the faults that name active validators by their rank in voting power. */
static void resolve_ranked_targets(const struct genesis *genesis, struct sim_fault *faults,
                                   uint32_t fault_count)
{
    struct weight *weights = array_new(genesis->record_count, sizeof *weights);
    uint32_t count = 0;
    for (uint32_t v = 0; v < genesis->record_count; v++)
        if (genesis->records[v].status == STATUS_ACTIVE)
            weights[count++] = (struct weight){genesis->records[v].power, v};
    qsort(weights, count, sizeof *weights, compare_heaviest_first);
    for (uint32_t i = 0; count && i < fault_count; i++)
        resolve_ranked_target(weights, count, &faults[i]);
    free(weights);
}

/* Inserts a fault at the start of the configuration's list. */
static void prepend_fault(struct sim_config *config, const struct sim_fault *fault)
{
    config->faults =
        realloc(config->faults, (config->fault_count + (size_t)1) * sizeof *config->faults);
    assert(config->faults);
    memmove(config->faults + 1, config->faults, config->fault_count * sizeof *config->faults);
    config->faults[0] = *fault;
    config->fault_count++;
}

/* Turns --late into faults. A late operator keeps the agent from taking a turn. In an upgrade the
 * operator does nothing until then: on a Cosmos chain the new version is not started, even by an
 * agent, and on other chains the agent tries in vain. */
static void add_late_operator_faults(struct sim_config *config)
{
    struct sim_fault fault = {.kind = FAULT_HOLD, .for_ms = config->late.ms};
    if (!config->late.who[0])
        return;
    if (config->upgrade.kind) {
        fault.kind = FAULT_ASLEEP;
        fault.for_ms += config->upgrade.halt_ms;
    }
    memcpy(fault.who, config->late.numbers, sizeof fault.who);
    config->late.who[0] = '\0';
    prepend_fault(config, &fault);
    fault.kind = FAULT_NO_START;
    if (config->upgrade.kind && config->chain != CHAIN_OPEN)
        prepend_fault(config, &fault);
}

/* Adds a lost host for each validator that was down when the network was read. */
static void add_faults_for_down_nodes(struct sim_config *config, const struct genesis *genesis)
{
    struct sim_fault fault = {.kind = FAULT_LOSE_HOST};
    for (uint32_t v = 0; v < genesis->record_count; v++)
        if (genesis->records[v].down) {
            snprintf(fault.who, sizeof fault.who, "%" PRIu32, v);
            prepend_fault(config, &fault);
        }
}

/* --- lists of names, and the validators outside the set --- */

/* Returns the status of a record, or of a row that was left out. Those are numbered after the
 * records. */
static enum genesis_status get_status(const struct name_search *search, uint32_t v)
{
    if (v < search->genesis->record_count)
        return search->genesis->records[v].status;
    const char *why = search->reading->left_out[v - search->genesis->record_count].why;
    if (strcmp(why, "paused") == 0)
        return STATUS_PAUSED;
    return strcmp(why, "jailed") == 0 ? STATUS_JAILED : STATUS_INACTIVE;
}

/* Stores who is on a list, and what that amounts to in the option's own field. `marks` is as for
 * monikers_mark(). */
static void store_list(struct sim_config *config, const struct name_search *search,
                       enum config_list list, const bool *marks)
{
    uint32_t members = 0;
    for (uint32_t v = 0; v < config->operator_count + search->reading->left_out_count; v++) {
        enum genesis_status status = get_status(search, v);
        if (!marks[v])
            continue;
        if (status == STATUS_ACTIVE || status == STATUS_NONE) {
            config->operators[v].lists |= list;
            config->operators[v].singled_out |= list != LIST_NO_VOTE;
            members++;
        } else if (list == LIST_NO_VOTE && config->chain == CHAIN_KIRA) {
            config->absent.without_yes += status != STATUS_INACTIVE;
        }
    }
    if (list == LIST_LOST)
        config->lost = members;
    else if (list == LIST_NO_AGENT)
        config->no_agent = (double)members / config->members;
    else
        config->upgrade.no_vote = (double)members / config->members;
}

/* Marks the validators that an option's value names: by a list, a file, or a rank as in --late. */
static bool mark_listed(const struct sim_config *config, const struct name_search *search,
                        bool *marks, char error[CONFIG_ERROR_MAX])
{
    const char *value = config_given(config, search->option);
    struct sim_fault ranked = {.line = 0};
    if (!config_who_is_good(value) || !is_rank(value) || monikers_is_in_set(search, value))
        return monikers_mark(search, value, marks, error);
    (void)snprintf(ranked.who, sizeof ranked.who, "%s", value);
    resolve_ranked_targets(search->genesis, &ranked, 1);
    for (uint32_t v = 0; v < config->operator_count; v++)
        marks[v] = fault_names(ranked.who, v);
    return check_rank(config, search->option, value, error);
}

/* Finds the validators of each option that lists names. */
static bool settle_lists(struct sim_config *config, struct name_search search,
                         char error[CONFIG_ERROR_MAX])
{
    const struct config_key *key;
    bool good = true;
    for (uint32_t i = 0; good && (key = config_key(i)) != NULL; i++) {
        uint32_t list = config->lists & config_get_list(key);
        if (!list)
            continue;
        bool *marks = array_new((size_t)config->operator_count + search.reading->left_out_count,
                                sizeof *marks);
        search.option = key->name;
        good = mark_listed(config, &search, marks, error);
        store_list(config, &search, (enum config_list)list, marks);
        free(marks);
    }
    return good;
}

/* Takes the missing votes from a genesis whose plan is still to come, unless --no-vote is given. A
 * genesis in which no validator has voted YES is taken not to show the votes. */
static void take_votes_from_genesis(struct sim_config *config, const struct name_search *search)
{
    const struct genesis *genesis = search->genesis;
    bool shows_votes = false;
    if (!genesis->plan.pending || genesis->plan.processed || config_given(config, "no-vote"))
        return;
    bool *marks =
        array_new((size_t)genesis->record_count + search->reading->left_out_count, sizeof *marks);
    for (uint32_t v = 0; v < genesis->record_count; v++) {
        marks[v] = !genesis->records[v].voted_yes;
        shows_votes |= genesis->records[v].voted_yes;
    }
    if (shows_votes) {
        config->lists |= LIST_NO_VOTE;
        config_mark_measured(config, "no-vote");
        store_list(config, search, LIST_NO_VOTE, marks);
    }
    free(marks);
}

/* Counts the paused and jailed validators for an upgrade of KIRA, and finds the votes. */
static void settle_absent(struct sim_config *config, const struct name_search *search)
{
    if (config->chain != CHAIN_KIRA || !config->upgrade.kind)
        return;
    for (uint32_t v = 0; v < config->operator_count + search->reading->left_out_count; v++) {
        config->absent.paused += get_status(search, v) == STATUS_PAUSED;
        config->absent.jailed += get_status(search, v) == STATUS_JAILED;
    }
    take_votes_from_genesis(config, search);
}

/* --- what is known about each operator --- */

/* Returns whether the fault is why its validator is jailed: nothing else can be, or it lasts long
 * enough by itself. */
static bool explains_jail(const struct sim_config *c, const struct sim_fault *fault)
{
    bool has_chance = c->lost || c->fail > 0 || c->fault_set || c->agents >= 0 ||
                      config_part(c->no_agent, c->members) > 0 || c->strategy == STRATEGY_CHAT;
    int64_t away_ms = fault->for_ms;
    if (c->upgrade.kind && fault->at_ms < c->upgrade.halt_ms)
        away_ms -= c->upgrade.halt_ms - fault->at_ms;
    if (fault->kind == FAULT_HOLD)
        return false;
    return !has_chance || fault->for_ms == 0 ||
           (away_ms > 0 &&
            (uint64_t)(away_ms / c->block_time_ms) > c->slashing.window - c->slashing.must);
}

/* Marks the validators that a fault or a list of restart times singles out. A list singles out
 * nobody if chance also loses hosts or fails restarts. */
static void mark_singled_out(struct sim_config *config, uint32_t count)
{
    for (uint32_t i = 0; i < config->fault_count; i++) {
        const char *who = config->faults[i].who;
        for (char *end; *who && !who[strspn(who, "0123456789,")]; who = end + (*end == ',')) {
            unsigned long v = strtoul(who, &end, 10);
            if (v < count && explains_jail(config, &config->faults[i]))
                config->operators[v].singled_out = true;
        }
    }
    if (config->reboot.kind != DURATION_LIST || config->upgrade.kind || config->lost ||
        config->fail > 0)
        return;
    for (uint32_t v = 0; v < count; v++)
        config->operators[v].singled_out |=
            (double)config->reboot.list_ms[v % config->reboot.list_count] >
            jail_compute_sure_ms(config->slashing.window - config->slashing.must,
                                 config->block_time_ms, COSMOS_ROUND_MS);
}

static void set_zone(struct sim_config *config, uint32_t v, int32_t minutes)
{
    config->operators[v].has_zone = config->has_own_zones = true;
    config->operators[v].zone_minutes = minutes;
}

/* Gives operators their time zones from the table and then from --zones, and sets the clock. */
static bool settle_zones(struct sim_config *config, const struct genesis *genesis,
                         const struct network_reading *reading, char error[CONFIG_ERROR_MAX])
{
    const char *text = config_given(config, "zones");
    const struct name_search search = {"zones", genesis, reading};
    struct zone_item item;
    for (uint32_t v = 0; reading->zones && v < genesis->record_count; v++)
        if (reading->zones[v].known)
            set_zone(config, v, reading->zones[v].minutes);
    if (config->has_own_zones)
        config_mark_measured(config, "zones");
    while (text && *text && config_read_zone_item(&text, &item)) {
        uint32_t v = 0;
        if (item.name[0] && !monikers_find(&search, item.name, &v, error))
            return false;
        if (item.name[0])
            set_zone(config, v, item.minutes);
    }
    if (people_have_zones(config) && !config_given(config, "sleep")) {
        config->sleep[0] = 23 * 60;
        config->sleep[1] = 7 * 60;
    }
    if (config->upgrade.kind)
        config->clock_origin_ms = config->upgrade.halt_ms;
    else if (config->chain != CHAIN_OPEN)
        config->clock_origin_ms = genesis->genesis_time_ms;
    return true;
}

bool operators_settle(struct sim_config *config, const struct genesis *genesis,
                      const struct network_reading *reading, char error[CONFIG_ERROR_MAX])
{
    const struct name_search search = {"", genesis, reading};
    config->operators = array_new(genesis->record_count, sizeof *config->operators);
    config->operator_count = genesis->record_count;
    if (!settle_lists(config, search, error))
        return false;
    settle_absent(config, &search);
    if (config->late.who[0] && !resolve_late_names(config, genesis, reading, error))
        return false;
    add_late_operator_faults(config);
    resolve_ranked_targets(genesis, config->faults, config->fault_count);
    if (config->late.numbers[0])
        memcpy(config->late.numbers, config->faults[0].who, sizeof config->late.numbers);
    add_faults_for_down_nodes(config, genesis);
    mark_singled_out(config, genesis->record_count);
    return settle_zones(config, genesis, reading, error);
}
