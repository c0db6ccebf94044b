/* Finds and names the records that sekaid's export leaves out (unexported.h). */
#include "node/chain/unexported.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/chain/internal.h"
#include "node/chain/session.h"

#define PREFIXES_MAX 3
#define PART(name, store) name, store, "/store/" store "/subspace"
#define MODULE(name) PART(name, name)

/* The prefixes leave out what even an unused chain has, such as a block's list of executions. */
static const struct module {
    const char *name, *store, *path, *records;
    const char *prefixes[PREFIXES_MAX];
    /* For a module that is exported in part: a piece of the missing fields' names. */
    const char *field;
    /* A piece of every record that is not empty, or NULL. sekaid stores an empty history of fees
     * for a validator that only claims its seat. */
    const char *content;
} modules[] = {
    {MODULE("layer2"), "dApps and their bonds", {"dapp_", "bridge_account", "xam_"}, "", NULL},
    {MODULE("collectives"), "collectives and their bonds", {"collective_"}, "", NULL},
    {MODULE("custody"), "the custody of accounts", {"custody_"}, "", NULL},
    {MODULE("bridge"), "bridge transfers", {"bridge_"}, "", NULL},
    {MODULE("ethereum"), "relayed transactions", {"relay_"}, "", NULL},
    {MODULE("feeprocessing"), "the history of fees", {"fee_payment_history"}, "", "denom"},
    {MODULE("multistaking"),
     "staking pools' counters and lists of delegators",
     {"\x03", "\x04", "\x05"},
     "last_",
     NULL},
    {MODULE("customgov"), "polls", {"\x06"}, "poll", NULL},
    {PART("council", "customgov"), "councilors' seats and ranks", {"\x20"}, "councilor", NULL},
};
#define MODULE_COUNT ((uint32_t)(sizeof modules / sizeof *modules))
#define QUESTION_COUNT (MODULE_COUNT * PREFIXES_MAX)

/* --- asking a node --- */

/* Builds the next question that can still show something, from `*number` on, and sets `*number` to
 * it. Returns false if none is left. */
static bool build_next_question(uint32_t found, uint32_t *number, struct query *query)
{
    for (; *number < QUESTION_COUNT; ++*number) {
        uint32_t index = *number / PREFIXES_MAX;
        const char *prefix = modules[index].prefixes[*number % PREFIXES_MAX];
        if (!prefix || (found >> index & 1))
            continue;
        *query = (struct query){.path = modules[index].path, .size = strlen(prefix)};
        memcpy(query->request, prefix, query->size);
        return true;
    }
    return false;
}

/* Returns whether the RPC client has cut off an answer for its size. */
static bool is_answer_too_large(const char *error)
{
    return strstr(error, "reply is larger than") || strstr(error, "reply would take more than");
}

/* Takes an answer with `size` bytes of records, or an error. An earlier release of sekaid lacks
 * some of the stores. */
static void take_answer(struct unexported *result, uint32_t number, const uint8_t *pairs,
                        size_t size, const char *error)
{
    const char *content = modules[number / PREFIXES_MAX].content;
    bool is_filled = size > 0 && (!content || memmem(pairs, size, content, strlen(content)));
    if (error ? is_answer_too_large(error) : is_filled)
        result->found |= 1U << number / PREFIXES_MAX;
    else if (error && !strstr(error, "no such store"))
        result->is_complete = false;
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
    take_answer(&search->result, number, told->value, told->size,
                told->good ? NULL : told->fault.text);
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
    struct reply_query reply;
    struct query query;
    struct fault fault;
    for (uint32_t i = 0; build_next_question(result.found, &i, &query); i++) {
        json_t *answer =
            session_call(session, "abci_query", params_query(&query, 0), endpoint, NULL, &fault);
        bool is_read = answer && reply_query(answer, &reply, &fault);
        json_decref(answer);
        if (is_read) {
            take_answer(&result, i, reply.value, reply.value_size,
                        reply.code == 0 ? NULL : reply.log);
            reply_query_destroy(&reply);
            continue;
        }
        take_answer(&result, i, NULL, 0, fault.text);
        if (!result.is_complete)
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
    for (part = part ? part->first : NULL; part; part = part->next) {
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
        for (uint32_t i = 0; i < MODULE_COUNT; i++)
            set |= (uint32_t)(strcmp(in_list(names, at), modules[i].name) == 0) << i;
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

json_t *unexported_describe(struct unexported result, bool is_fork)
{
    const char *event = is_fork ? "the fork or a return" : "a return to the old version";
    char list[UNEXPORTED_TEXT_MAX];
    json_t *text;
    if (result.found != 0)
        text = json_sprintf("%s would lose %s%s, which sekaid 0.4.13 does not export", event,
                            unexported_list(result.found, list),
                            result.is_complete ? "" : " and perhaps more");
    else if (!result.is_complete)
        text = json_sprintf("it is not known what %s would lose: no node has shown whether the "
                            "chain has records that sekaid does not export",
                            event);
    else
        return json_null();
    return json_pack("{s:o, s:b, s:o}", "modules", unexported_to_json(result.found), "known",
                     result.is_complete, "text", text);
}
