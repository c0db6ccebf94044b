/* Finds and names the records that sekaid's export leaves out (unexported.h). */
#include "node/chain/unexported.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/phrase.h"
#include "node/chain/internal.h"
#include "node/chain/session.h"

#define PREFIXES_MAX 3
#define PART(name, store) name, store, "/store/" store "/subspace"
#define MODULE(name) PART(name, name)
#define PROPOSALS "proposals"

/* sekaid stores an empty history of fees for a validator that only claims its seat. */
static bool shows_fee(const uint8_t *pairs, size_t size)
{
    return memmem(pairs, size, "denom", strlen("denom")) != NULL;
}

/* The prefixes leave out what even an unused chain has, such as a block's list of executions. */
static const struct module {
    const char *name, *store, *path, *records;
    const char *prefixes[PREFIXES_MAX];
    /* For a module that is exported in part: a piece of the missing fields' names. NULL if the
     * export has the records, and the import drops them. */
    const char *field;
    /* Returns whether one of these records would be missed; NULL if each would. */
    bool (*shows_loss)(const uint8_t *pairs, size_t size);
} modules[] = {
    {MODULE("layer2"), "dApps and their bonds", {"dapp_", "bridge_account", "xam_"}, "", NULL},
    {MODULE("collectives"), "collectives and their bonds", {"collective_"}, "", NULL},
    {MODULE("custody"), "the custody of accounts", {"custody_"}, "", NULL},
    {MODULE("bridge"), "bridge transfers", {"bridge_"}, "", NULL},
    {MODULE("ethereum"), "relayed transactions", {"relay_"}, "", NULL},
    {MODULE("feeprocessing"), "the history of fees", {"fee_payment_history"}, "", shows_fee},
    {MODULE("multistaking"),
     "staking pools' counters and lists of delegators",
     {"\x03", "\x04", "\x05"},
     "last_",
     NULL},
    {MODULE("customgov"), "polls", {"\x06"}, "poll", NULL},
    {PART("council", "customgov"), "councilors' seats and ranks", {"\x20"}, "councilor", NULL},
    {PART("compound", "multistaking"), "settings for compounding", {"\x07"}, "compound", NULL},
    {MODULE("customstaking"),
     "jail records, without which no one is unjailed",
     {"\x06"},
     "jail",
     NULL},
    {MODULE("customslashing"), "the list of slashed validators", {"\x04"}, "slashed", NULL},
    {MODULE("recovery"), "registered holders of recovery tokens", {"\x07"}, "holder", NULL},
    {PART("roles", "customgov"), "roles' blacklists", {"\x10"}, NULL, query_shows_blacklist},
    {PART(PROPOSALS, "customgov"), "proposals that are open at the halt", {NULL}, NULL, NULL},
};
#define MODULE_COUNT ((uint32_t)(sizeof modules / sizeof *modules))
/* The question about proposals comes after those about the stores. */
#define PROPOSALS_QUESTION (MODULE_COUNT * PREFIXES_MAX)

static uint32_t find_module(const char *name)
{
    for (uint32_t i = 0; i < MODULE_COUNT; i++)
        if (strcmp(name, modules[i].name) == 0)
            return 1U << i;
    return 0;
}

bool unexported_holds_funds(uint32_t set)
{
    return (set & (find_module("layer2") | find_module("collectives") | find_module("custody") |
                   find_module("bridge"))) != 0;
}

/* --- asking a node --- */

/* Builds the next question that can still show something, from `*number` on, and sets `*number` to
 * it. Returns false if none is left. */
static bool build_next_question(uint32_t found, uint32_t *number, struct query *query)
{
    for (; *number < PROPOSALS_QUESTION; ++*number) {
        uint32_t index = *number / PREFIXES_MAX;
        const char *prefix = modules[index].prefixes[*number % PREFIXES_MAX];
        if (!prefix || (found >> index & 1))
            continue;
        *query = (struct query){.path = modules[index].path, .size = strlen(prefix)};
        memcpy(query->request, prefix, query->size);
        return true;
    }
    query_ballots(&query_kira, query);
    return *number == PROPOSALS_QUESTION;
}

static void take_proposals(struct unexported *result, const struct told *told)
{
    struct query_ballots ballots;
    struct fault unused;
    if (!told->good ||
        !query_ballots_read(&query_kira, told->value, told->size, &ballots, &unused)) {
        result->is_complete = false;
        return;
    }
    result->open_until_s = ballots.open_until_s;
    query_ballots_destroy(&ballots);
}

/* Takes the answer to a question, or its failure. An earlier release of sekaid lacks some of the
 * stores. */
static void take_answer(struct unexported *result, uint32_t number, const struct told *told)
{
    if (number == PROPOSALS_QUESTION) {
        take_proposals(result, told);
        return;
    }
    const struct module *module = &modules[number / PREFIXES_MAX];
    bool is_filled = told->good && told->size > 0 &&
                     (!module->shows_loss || module->shows_loss(told->value, told->size));
    if (is_filled || told->failure == RPC_FAILURE_TOO_LARGE)
        result->found |= 1U << number / PREFIXES_MAX;
    else if (!told->good && !told->lacks_store)
        result->is_complete = false;
}

void unexported_note_halt(struct unexported *result, int64_t halt_s)
{
    if (result->open_until_s >= halt_s)
        result->found |= find_module(PROPOSALS);
}

struct search {
    struct job job;
    uint32_t endpoint;
    struct unexported result;
    unexported_handler *done;
    void *owner;
};

static void end_search(struct job *job)
{
    const struct search search = *(struct search *)job;
    job_end(job);
    search.done(search.owner, search.result);
}

static query_handler on_answer;

static void ask_next_question(struct search *search, uint32_t number)
{
    struct query query;
    if (build_next_question(search->result.found, &number, &query))
        job_query(&search->job, "unexported records", &query, 0, search->endpoint, on_answer,
                  number);
    else
        end_search(&search->job);
}

static void on_answer(struct job *job, uint32_t number, struct told *told)
{
    struct search *search = (struct search *)job;
    take_answer(&search->result, number, told);
    ask_next_question(search, number + 1);
}

static void begin_search(struct job *job)
{
    struct search *search = (struct search *)job;
    struct fault unused;
    search->result.is_complete = compare_best(job->chain, &search->endpoint, &unused);
    if (search->result.is_complete)
        ask_next_question(search, 0);
    else
        end_search(job);
}

void unexported_ask(struct chain *chain, unexported_handler *done, void *owner)
{
    struct search *search = job_create(chain, sizeof *search, NULL);
    search->done = done;
    search->owner = owner;
    compare_first(&search->job, begin_search);
}

struct unexported unexported_ask_now(struct session *session)
{
    struct unexported result = {.is_complete = true};
    uint32_t endpoint = session_facts(session)->status_at.endpoint;
    struct query query;
    for (uint32_t i = 0; build_next_question(result.found, &i, &query); i++) {
        struct reply_query reply;
        struct told told = {.good = false};
        json_t *answer = session_call(session, "abci_query", params_query(&query, 0), endpoint,
                                      &told.failure, &told.fault);
        bool is_read = answer && reply_query(answer, &reply, &told.fault);
        json_decref(answer);
        if (is_read)
            told = (struct told){.good = reply.code == 0,
                                 .lacks_store = phrase_is_in(reply.log, PHRASE_UNKNOWN_STORE),
                                 .value = reply.value,
                                 .size = reply.value_size};
        take_answer(&result, i, &told);
        if (is_read)
            reply_query_destroy(&reply);
        else if (!result.is_complete)
            break; /* each further question could keep the operator waiting as long */
    }
    return result;
}

/* --- reading an export --- */

/* Where a search for a value is in compact JSON. */
struct value_scan {
    bool is_in_string;
    bool is_string_filled; /* the latest string, which is a key if a colon follows */
    bool has_value;
};

/* Looks for a string or a number that is neither empty nor zero, and stops the writer there. */
static bool scan_for_value(void *owner, const char *text, size_t size)
{
    struct value_scan *scan = owner;
    for (size_t i = 0; i < size && !scan->has_value; i++) {
        if (text[i] == '"')
            scan->is_in_string = !scan->is_in_string;
        else if (scan->is_in_string)
            scan->is_string_filled |= text[i] != '0';
        else if (text[i] == ':')
            scan->is_string_filled = false;
        else
            scan->has_value = scan->is_string_filled || (text[i] >= '1' && text[i] <= '9');
    }
    return !scan->has_value;
}

/* Returns whether the module's export has records. A single value is a parameter, and no record,
 * unless it is one of the fields that are looked for. */
static bool has_records(struct state *export, const struct module *module)
{
    const struct state_part *part =
        state_find(state_find(state_root(export), "app_state"), module->store);
    for (part = part && module->field ? part->first : NULL; part; part = part->next) {
        struct value_scan scan = {.has_value = false};
        const struct state_sink sink = {scan_for_value, &scan};
        struct fault unused;
        if (*module->field ? !strstr(part->name, module->field) : part->kind != '[')
            continue;
        (void)!state_write(export, part, &sink, &unused);
        if (scan.has_value || scan.is_string_filled)
            return true;
    }
    return false;
}

uint32_t unexported_find_in_export(struct state *export)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < MODULE_COUNT; i++)
        set |= (uint32_t)has_records(export, &modules[i]) << i;
    return set;
}

/* --- names --- */

json_t *unexported_to_json(uint32_t set)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < MODULE_COUNT; i++)
        if (set >> i & 1)
            (void)json_array_append_new(names, json_string(modules[i].name));
    return names;
}

uint32_t unexported_from_json(const json_t *names)
{
    uint32_t set = 0;
    for (size_t at = 0; at < json_array_size(names); at++)
        set |= find_module(in_list(names, at));
    return set;
}

uint32_t unexported_parse(const char *text)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < MODULE_COUNT; i++) {
        char name[32];
        snprintf(name, sizeof name, "(%s)", modules[i].name);
        set |= (uint32_t)(strstr(text, name) != NULL) << i;
    }
    return set;
}

const char *unexported_list(uint32_t set, char text[UNEXPORTED_TEXT_MAX])
{
    *text = '\0';
    for (uint32_t i = 0; i < MODULE_COUNT; i++) {
        size_t used = strlen(text);
        if (set >> i & 1)
            snprintf(text + used, UNEXPORTED_TEXT_MAX - used, "%s%s (%s)", used > 0 ? ", " : "",
                     modules[i].records, modules[i].name);
    }
    return text;
}

/* Returns whether the export has some of these records, and the import drops them. */
static bool has_unimported_records(uint32_t set)
{
    for (uint32_t i = 0; i < MODULE_COUNT; i++)
        if ((set >> i & 1) && !modules[i].field)
            return true;
    return false;
}

json_t *unexported_describe(struct unexported result, bool is_fork)
{
    const char *event = is_fork ? "the fork or a return" : "a return to the old version";
    char list[UNEXPORTED_TEXT_MAX];
    json_t *text;
    if (result.found != 0)
        text = json_sprintf("%s would lose %s%s, which sekaid 0.4.13 does not export%s%s", event,
                            unexported_list(result.found, list),
                            result.is_complete ? "" : " and perhaps more",
                            has_unimported_records(result.found) ? " or import" : "",
                            result.found & find_module(PROPOSALS)
                                ? ""
                                : "; a proposal that is open at the halt is lost too");
    else if (!result.is_complete)
        text = json_sprintf("it is not known what %s would lose: no node has shown whether the "
                            "chain has records that sekaid does not export",
                            event);
    else
        return json_null();
    return json_pack("{s:o, s:b, s:o}", "modules", unexported_to_json(result.found), "known",
                     result.is_complete, "text", text);
}
