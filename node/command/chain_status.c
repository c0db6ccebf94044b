/* `stagger chain status`: every endpoint, and what they disagree about. */
#include <assert.h>
#include <inttypes.h>

#include "node/command/chain.h"
#include "proto/base/encoding.h"

static const char *verdict_name(enum chain_verdict verdict)
{
    static const char *const names[] = {
        [CHAIN_WELL] = "well",           [CHAIN_SILENT] = "silent",
        [CHAIN_LAGS] = "lags",           [CHAIN_FOREIGN] = "foreign",
        [CHAIN_DISPROVED] = "disproved", [CHAIN_CONTRADICTED] = "contradicted",
    };
    return names[verdict];
}

static const char *url_of(const struct chain_look *look, uint32_t endpoint)
{
    return rpc_endpoint_url(chain_rpc(look->chain), endpoint);
}

/* What the node says of itself; null where it is not asked. */
static json_t *self_json(const struct reply_status *status)
{
    json_t *self =
        json_pack("{s:I, s:b, s:o, s:o, s:o, s:o, s:I}", "earliest_height",
                  (json_int_t)status->earliest_height, "tx_index", status->tx_index, "version",
                  json_text(status->version), "moniker", json_text(status->moniker), "node_id",
                  json_text(status->node_id), "validator", json_hex(status->address, ADDRESS_SIZE),
                  "voting_power", (json_int_t)status->voting_power);
    json_t *value;
    const char *key;
    json_object_foreach(self, key, value)
    {
        if (status->head_only)
            (void)json_object_set_new(self, key, json_null());
    }
    return self;
}

static json_t *endpoint_json(const struct chain_look *look, const struct chain_witness *witness,
                             uint32_t endpoint, int64_t now)
{
    const struct reply_status *status = &witness->status;
    char time[UTC_TEXT_MAX];
    json_t *object = json_pack("{s:o, s:s, s:o, s:b}", "url", json_text(url_of(look, endpoint)),
                               "verdict", verdict_name(witness->verdict), "text",
                               json_text(witness->text), "answered", witness->answered);
    if (!witness->answered)
        return object;
    (void)json_object_update_new(
        object,
        json_pack("{s:o, s:I, s:s, s:I, s:b}", "chain_id", json_text(status->chain_id), "height",
                  (json_int_t)status->latest_height, "time",
                  utc_text_whole(status->latest_time_ms, time), "age_ms",
                  (json_int_t)(now - status->latest_time_ms), "catching_up", status->catching_up));
    (void)json_object_update_new(object, self_json(status));
    if (witness->has_hash)
        json_object_set_new(object, "hash_at_common_height", json_hex(witness->hash, HASH_SIZE));
    return object;
}

static void status_json(const struct chain_look *look, const struct chain_comparison *comparison)
{
    int64_t now = now_ms();
    json_t *endpoints = json_array();
    for (uint32_t i = 0; i < comparison->count; i++)
        json_array_append_new(endpoints, endpoint_json(look, &comparison->witnesses[i], i, now));
    json_print(json_pack(
        "{s:s, s:o, s:o, s:o}", "chain", look->driver->name, "common_height",
        comparison->height ? json_integer(comparison->height) : json_null(), "best",
        comparison->best == RPC_ANY ? json_null() : json_text(url_of(look, comparison->best)),
        "endpoints", endpoints));
}

/* --- a node that waits for its upgrade --- */

/* The plan at which this endpoint stands: it has stored the block and goes on with the program of that name, so it is
 * neither slow nor short of peers. */
static bool plan_reached(struct chain_look *look, const struct chain_witness *witness,
                         uint32_t endpoint, struct query_plan *plan)
{
    return witness->answered && session_plan(look->session, true, endpoint, plan) &&
           (look->driver->plans_have_time
                ? !plan->instate && witness->status.latest_time_ms >= chain_upgrade_time(plan).ms
                : witness->status.latest_height == plan->height);
}

/* --- for people --- */

#define MONIKER_COLUMNS 20
#define STILL_MS 30000
/* An idle chain makes a block every ten minutes, which has the time of the one before it. */
#define RESTING_MS (22 * 60000)

static const char *verdict_shown(const struct chain_look *look, const struct chain_witness *witness,
                                 int64_t age_ms)
{
    bool rests = !look->driver->empty_blocks;
    if (witness->verdict != CHAIN_WELL)
        return verdict_name(witness->verdict);
    return witness->status.catching_up                ? "catching up"
           : age_ms > (rests ? RESTING_MS : STILL_MS) ? "no new block"
                                                      : verdict_name(witness->verdict);
}

static void endpoint_row(struct table *table, const struct chain_look *look,
                         const struct chain_witness *witness, uint32_t endpoint, int64_t now)
{
    json_t *object = endpoint_json(look, witness, endpoint, now);
    char age[SPAN_TEXT_MAX] = "-";
    if (witness->answered)
        span_text(witness->status.latest_time_ms - now, age);
    table_cell(table, "%s", url_of(look, endpoint));
    table_cell(table, "%s", verdict_shown(look, witness, in_number(object, "age_ms")));
    table_values(table, object, "chain_id height");
    table_cell(table, "%s", age);
    table_values(table, object, "version voting_power");
    json_decref(object);
}

/* Who signs there, and what there is to say about it. */
static void endpoint_lines(struct chain_look *look, const struct chain_witness *witness,
                           uint32_t endpoint)
{
    char address[HEX_TEXT(ADDRESS_SIZE)];
    struct query_plan plan;
    const char *url = url_of(look, endpoint);
    hex_encode_upper(witness->status.address, ADDRESS_SIZE, address);
    if (witness->answered && witness->status.head_only)
        printf("%s serves blocks but refuses `status`, so its validator is not known\n", url);
    else if (witness->answered)
        print_line(stdout, "%s: %.*s signs as %s", url, MONIKER_COLUMNS, witness->status.moniker,
                   address);
    if (plan_reached(look, witness, endpoint, &plan))
        print_line(
            stdout,
            "%s has halted at height %" PRId64
            ", where the upgrade \"%s\" begins: it continues with the binary of that upgrade",
            url, witness->status.latest_height, plan.name);
    else if (witness->text[0])
        print_line(stdout, "%s", witness->text);
}

static void status_table(struct chain_look *look, const struct chain_comparison *comparison)
{
    int64_t now = now_ms();
    struct table *table = table_create("ENDPOINT VERDICT CHAIN HEIGHT> HEAD VERSION POWER>");
    for (uint32_t i = 0; i < comparison->count; i++)
        endpoint_row(table, look, &comparison->witnesses[i], i, now);
    table_print(table, stdout);
    table_destroy(&table);
    for (uint32_t i = 0; i < comparison->count; i++)
        endpoint_lines(look, &comparison->witnesses[i], i);
}

enum command_status chain_look_status(struct chain_look *look)
{
    session_compare(look->session);
    const struct chain_comparison *comparison = chain_comparison(look->chain);
    assert(comparison->count > 0);
    if (look->json)
        status_json(look, comparison);
    else
        status_table(look, comparison);
    if (comparison->best != RPC_ANY)
        return COMMAND_DONE;
    fault_set(look->fault, "none of these nodes can be trusted; %s", comparison->witnesses[0].text);
    return COMMAND_NO_NETWORK;
}
