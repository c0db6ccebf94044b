#include "node/command/chain.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#define MS_PER_S 1000

void account_text(const struct chain *chain, const uint8_t account[ACCOUNT_ADDRESS_SIZE],
                  char text[BECH32_TEXT_MAX])
{
    if (!bech32_encode(chain_account_prefix(chain), account, ACCOUNT_ADDRESS_SIZE, text))
        snprintf(text, BECH32_TEXT_MAX, "-");
}

json_t *json_account(const struct chain_look *look, const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    char text[BECH32_TEXT_MAX];
    account_text(look->chain, account, text);
    return *text == '-' ? json_null() : json_string(text);
}

const char *status_text(enum coord_status status)
{
    static const char *const names[] = {
        [COORD_UNKNOWN] = "UNKNOWN",  [COORD_ACTIVE] = "ACTIVE", [COORD_INACTIVE] = "INACTIVE",
        [COORD_IS_PAUSED] = "PAUSED", [COORD_JAILED] = "JAILED",
    };
    return names[status];
}

uint64_t min_validators(const struct settings *settings, const struct chain_facts *facts)
{
    return settings_given(settings, SETTING_CHARTER_MIN_VALIDATORS)
               ? settings_whole(settings, SETTING_CHARTER_MIN_VALIDATORS)
               : facts->properties.min_validators;
}

bool charter_read(const struct settings *settings, const struct chain_facts *facts,
                  struct charter *charter, struct fault *fault)
{
    uint64_t least = min_validators(settings, facts);
    return settings_charter(settings, facts->status.chain_id, least ? least : 1, charter, fault);
}

bool charter_take(void *at, const char *value, struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    *(const char **)at = value;
    return (strlen(value) == 8 && strspn(value, "0123456789abcdef") == 8) ||
           fault_set(fault,
                     "\"%s\" is not accepted; expected 8 hex digits in lower case, as in a join's "
                     "memo",
                     input_quote(value, quoted));
}

int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * MS_PER_S + now.tv_nsec / 1000000;
}

void span_text(int64_t ms, char text[SPAN_TEXT_MAX])
{
    bool past = ms < 0;
    uint64_t s = (past ? (uint64_t)(-(ms + 1)) + 1 : (uint64_t)ms) / MS_PER_S;
    char amount[SPAN_TEXT_MAX - 8];
    if (s < 60)
        snprintf(amount, sizeof amount, "%" PRIu64 "s", s);
    else if (s < 3600)
        snprintf(amount, sizeof amount, "%" PRIu64 "m %02" PRIu64 "s", s / 60, s % 60);
    else if (s < 86400)
        snprintf(amount, sizeof amount, "%" PRIu64 "h %02" PRIu64 "m", s / 3600, s / 60 % 60);
    else
        snprintf(amount, sizeof amount, "%" PRIu64 "d %02" PRIu64 "h", s / 86400, s / 3600 % 24);
    snprintf(text, SPAN_TEXT_MAX, past ? "%s ago" : "in %s", amount);
}

/* --- the command --- */

enum { STATUS = 1, VALIDATORS = 2, PLAN = 3, PROPERTIES = 4 };

static int run(struct command_call *call)
{
    static enum command_status (*const topics[])(struct chain_look *) = {
        [STATUS] = chain_look_status,
        [VALIDATORS] = chain_look_validators,
        [PLAN] = chain_look_plan,
        [PROPERTIES] = chain_look_properties,
    };
    const bool *json = call->wishes;
    session_learn_kind(call->settings);
    struct session *session = session_open(call->command->name, call->settings, &call->fault);
    if (!session)
        return COMMAND_USAGE;
    struct chain_look look = {.settings = call->settings,
                              .session = session,
                              .chain = session_chain(session),
                              .driver = chain_driver_of(session_chain(session)),
                              .facts = session_facts(session),
                              .json = *json,
                              .fault = &call->fault};
    enum command_status status = topics[call->command->bit](&look);
    session_close(&session);
    return (int)status;
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){
            {"json", NULL, "print one JSON object instead of a table", .at = 0}, {0}},
    .settings = (const enum setting[]){SETTING_CHAIN_KIND, UP_TO, SETTING_CHAIN_IN_FLIGHT,
                                       SETTING_CHARTER_MIN_VALIDATORS, SETTING_COUNT},
    .wishes = sizeof(bool),
    .for_all = true,
    .rights = COMMAND_LOWERED};

static const struct command topics[] = {
    {"chain status",
     "Compares the nodes, and shows where they disagree. For each: chain id, latest block and its "
     "age,\nwhether it is catching up, version, its validator and the validator's voting power. "
     "Exit status\n3 if none of them can be trusted.",
     run, &input, .bit = STATUS, .only_asks = true},
    {"chain validators",
     "Lists all validators: whether each is in the set and signed the last block, how many are\n"
     "ACTIVE and in the set, and on KIRA how far that is above min_validators.",
     run, &input, .bit = VALIDATORS, .only_asks = true},
    {"chain plan",
     "Shows the current and the next upgrade plan, and the files that it specifies. On KIRA it also\n"
     "shows who has not voted YES.",
     run, &input, .bit = PLAN, .only_asks = true},
    {"chain properties", "Shows KIRA's network properties and execution fees.", run, &input,
     .bit = PROPERTIES, .only_asks = true},
    {0}};

static const struct command_family family = {
    .begin = "usage: stagger chain TOPIC [OPTIONS]\n\nInspects a network.\n",
    .end = "\nExit status 0: done; 1: a usage or configuration error; 3: the network did not "
           "answer.\n\n`stagger chain TOPIC --help` lists the options.",
    .columns = 12,
    .kind = "topic",
    .rows = topics};

const struct command command_chain = {"chain", .family = &family};
