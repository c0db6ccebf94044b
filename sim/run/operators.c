/* Finds validators by name and by rank, and turns --late, validators that are down and time zones
 * into parts of the configuration. */
#include "sim/run/operators.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/config/people.h"
#include "sim/config/values.h"
#include "sim/cosmos/cosmos.h"

/* --- validators by name --- */

/* Returns how many validators in the set have this name or consensus address, and sets *found to
 * the first. Letter case counts only with `exactly`. */
static uint32_t count_named(const struct genesis *genesis, const char *name, bool exactly,
                            uint32_t *found)
{
    uint8_t address[ADDRESS_SIZE];
    bool is_address = hex_decode(name, strlen(name), address, ADDRESS_SIZE);
    uint32_t count = 0;
    for (uint32_t v = 0; v < genesis->record_count; v++) {
        const struct genesis_record *record = &genesis->records[v];
        bool same =
            (exactly ? strcmp(record->moniker, name) : strcasecmp(record->moniker, name)) == 0 ||
            (is_address && memcmp(record->address, address, ADDRESS_SIZE) == 0);
        if (same && record->status == STATUS_ACTIVE && count++ == 0)
            *found = v;
    }
    return count;
}

/* Fails with the reason why no validator in the set has this name, or with one that is like it. */
static bool refuse_name(const char *option, const char *name, const struct genesis *genesis,
                        const struct network_reading *reading, char error[CONFIG_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    struct input_nearest nearest = {name, NULL, 0};
    const char *containing = NULL;
    input_quote(name, quoted);
    for (uint32_t i = 0; i < reading->left_out_count; i++)
        if (strcasecmp(reading->left_out[i].name, name) == 0)
            return input_fail(error, "--%s: the row of '%s' is left out, %s; name one in the set",
                              option, quoted, reading->left_out[i].why);
    for (const struct genesis_record *r = genesis->records;
         r < genesis->records + genesis->record_count; r++) {
        if (r->status != STATUS_ACTIVE)
            continue;
        input_nearest_offer(&nearest, r->moniker);
        containing = !containing && *name && strcasestr(r->moniker, name) ? r->moniker : containing;
    }
    const char *colon = strrchr(name, ':');
    if (colon && isdigit((unsigned char)colon[1]) && strcmp(option, "late") == 0)
        return input_fail(
            error,
            "--late: no validator in the set is called '%s'; all are late by one time, "
            "as in A,B:2h, and --vary late=A:1h,B:2h compares them",
            quoted);
    const char *like = containing ? containing : nearest.best;
    char shown[GENESIS_MONIKER_MAX];
    if (like)
        return input_fail(error, "--%s: no validator in the set is called '%s'; did you mean '%s'?",
                          option, quoted, text_shown(like, shown, sizeof shown));
    return input_fail(error, "--%s: no validator in the set is called '%s'; pass its whole name%s",
                      option, quoted,
                      strcmp(option, "late") == 0
                          ? ", or 3, up to 16 numbers such as 3,5,7, top2, 2nd or 10%"
                          : "");
}

/* Finds the one validator in the set that has this name. */
static bool find_by_name(const char *option, const char *name, const struct genesis *genesis,
                         const struct network_reading *reading, uint32_t *found,
                         char error[CONFIG_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX], address[HEX_TEXT(ADDRESS_SIZE)];
    uint32_t count = count_named(genesis, name, true, found);
    count = count ? count : count_named(genesis, name, false, found);
    if (count == 0)
        return refuse_name(option, name, genesis, reading, error);
    hex_encode_upper(genesis->records[*found].address, ADDRESS_SIZE, address);
    return count == 1 ||
           input_fail(error,
                      "--%s: %" PRIu32
                      " validators are called '%s'; pass an address, such as the first one's: %s",
                      option, count, input_quote(name, quoted), address);
}

/* Fails if --late names a rank, such as "20th" or "top12", that the set does not have. */
static bool check_late_rank(const struct sim_config *config, char error[CONFIG_ERROR_MAX])
{
    const char *who = config->late.who;
    bool top = strncmp(who, "top", 3) == 0;
    char *end;
    unsigned long rank = strtoul(who + (top ? 3 : 0), &end, 10);
    if (rank <= config->members || !(top || isalpha((unsigned char)*end)))
        return true;
    return input_fail(error,
                      "--late: there is no '%.20s' among %" PRIu32 " validators; pass a lower rank",
                      who, config->members);
}

/* Writes the validators of --late as a fault names them. A name can contain commas itself. */
static bool resolve_late_names(struct sim_config *config, const struct genesis *genesis,
                               const struct network_reading *reading, char error[CONFIG_ERROR_MAX])
{
    char names[sizeof config->late.who], *rest = NULL, *numbers = config->late.numbers;
    uint32_t v = 0, count = 0;
    size_t used = 0, room = sizeof config->late.numbers;
    memcpy(names, config->late.who, sizeof names);
    if (config_who_is_good(names)) {
        (void)snprintf(numbers, room, "%.*s", (int)room - 1, names);
        return config_check_late(config, genesis->record_count, error) &&
               check_late_rank(config, error);
    }
    const char *between = count_named(genesis, names, false, &v) ? "" : ",";
    for (char *name = strtok_r(names, between, &rest); name;
         name = strtok_r(NULL, between, &rest)) {
        if (!find_by_name("late", text_trim(name), genesis, reading, &v, error))
            return false;
        used += (size_t)snprintf(numbers + used, room - used, "%s%" PRIu32, used ? "," : "", v);
        if (++count > FAULT_WHO_MAX || used >= room)
            return input_fail(error, "--late: too many names; pass at most %d", FAULT_WHO_MAX);
    }
    return count > 0 || refuse_name("late", config->late.who, genesis, reading, error);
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

/* Replaces a fault's target such as "top2" or "2nd" with the validators' numbers. `weights` is
 * sorted, the heaviest first. */
static void resolve_ranked_target(const struct weight *weights, uint32_t count,
                                  struct sim_fault *fault)
{
    size_t digits = strspn(fault->who, "0123456789"), used = 0;
    bool top = strncmp(fault->who, "top", 3) == 0;
    if (!top && (!digits || !fault->who[digits] || !strchr("snrt", fault->who[digits])))
        return;
    uint32_t number = (uint32_t)strtoul(fault->who + (top ? 3 : 0), NULL, 10);
    number = number < count ? number : count;
    for (uint32_t i = top ? 0 : number - 1; i < number; i++)
        used += (size_t)snprintf(fault->who + used, sizeof fault->who - used, "%s%" PRIu32,
                                 used ? "," : "", weights[i].validator);
}

/* Resolves the targets of all faults that name active validators by their rank in voting power. */
static void resolve_ranked_targets(struct sim_config *config, const struct genesis *genesis)
{
    struct weight *weights = array_new(genesis->record_count, sizeof *weights);
    uint32_t count = 0;
    for (uint32_t v = 0; v < genesis->record_count; v++)
        if (genesis->records[v].status == STATUS_ACTIVE)
            weights[count++] = (struct weight){genesis->records[v].power, v};
    qsort(weights, count, sizeof *weights, compare_heaviest_first);
    for (uint32_t i = 0; count && i < config->fault_count; i++)
        resolve_ranked_target(weights, count, &config->faults[i]);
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
    struct zone_item item;
    for (uint32_t v = 0; reading->zones && v < genesis->record_count; v++)
        if (reading->zones[v].known)
            set_zone(config, v, reading->zones[v].minutes);
    if (config->has_own_zones)
        config_mark_measured(config, "zones");
    while (text && *text && config_read_zone_item(&text, &item)) {
        uint32_t v = 0;
        if (item.name[0] && !find_by_name("zones", item.name, genesis, reading, &v, error))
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
    config->operators = array_new(genesis->record_count, sizeof *config->operators);
    if (config->late.who[0] && !resolve_late_names(config, genesis, reading, error))
        return false;
    add_late_operator_faults(config);
    resolve_ranked_targets(config, genesis);
    if (config->late.numbers[0])
        memcpy(config->late.numbers, config->faults[0].who, sizeof config->late.numbers);
    add_faults_for_down_nodes(config, genesis);
    mark_singled_out(config, genesis->record_count);
    return settle_zones(config, genesis, reading, error);
}
