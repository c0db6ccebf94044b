/* Builds the status of an upgrade from the RPC of nodes, for `stagger upgrade status --node`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "coord/upgrade.h"
#include "node/base/name_text.h"
#include "node/command/chain.h"
#include "node/command/plan_risks.h"
#include "node/command/plan_view.h"
#include "node/command/upgrade.h"
#include "node/upgrade/prospect.h"
#include "node/upgrade/roster.h"

#define COMMAND "upgrade status"
#define HOUR_MS 3600000
#define STALL_MS 60000
#define IDLE_STALL_MS (11 * 60000) /* without empty blocks, one still comes every ten minutes */
#define HALT_TIMEOUT "3s"          /* for a single look during a halt, when queries might hang */
#define TRIAL_MS (24 * HOUR_MS)    /* a trial ends within this time after the plan's */

/* --- choosing the node to query --- */

struct settings *upgrade_make_node_settings(const struct settings *settings,
                                            const char *const *urls, uint32_t count,
                                            struct fault *fault)
{
    static const enum setting kept[] = {SETTING_CHAIN_KIND, SETTING_CHAIN_CA_FILE,
                                        SETTING_CHAIN_TIMEOUT, SETTING_CHAIN_PREFIX, SETTING_COUNT};
    struct settings *fresh = settings_part(settings, kept, fault);
    char others[8192] = "";
    size_t used = 0;
    bool good = fresh && settings_read_flag(fresh, SETTING_CHAIN_NODE, urls[0], fault);
    for (uint32_t i = 1; i < count && used < sizeof others; i++)
        used += (size_t)snprintf(others + used, sizeof others - used, "%s%s", i > 1 ? "," : "",
                                 urls[i]);
    good = good && (used < sizeof others || fault_set(fault, "the URLs are too long")) &&
           (count < 2 || settings_read_flag(fresh, SETTING_CHAIN_OTHERS, others, fault));
    if (!good)
        settings_destroy(&fresh);
    return fresh;
}

/* Returns a new JSON object with a node's URL, and its chain id and height or else its error. */
static json_t *describe_node(const char *url, const struct chain_witness *witness)
{
    const struct reply_status *status = &witness->status;
    return witness->answered
               ? json_pack("{s:o, s:b, s:o, s:I}", "url", json_text(url), "answered", 1, "chain_id",
                           json_text(status->chain_id), "height", (json_int_t)status->latest_height)
               : json_pack("{s:o, s:b, s:o}", "url", json_text(url), "answered", 0, "text",
                           json_text(witness->text));
}

/* Remembers the status of the node with the newest block. */
static void record_latest_block(struct upgrade_query *query, const struct reply_status *status)
{
    int64_t known = query->latest.latest_height;
    if (known > 0 && status->latest_height > known)
        query->rose_ms = zclock_mono();
    query->latest = *status;
}

/* Queries all nodes, and appends each result to `nodes`. Returns a set of bits: the nodes whose
 * latest block is the newest. It compares times, so a halted old chain does not win over its
 * successor. */
static uint32_t find_freshest_nodes(struct upgrade_query *query, struct session *session,
                                    json_t *nodes)
{
    session_compare(session);
    const struct chain_comparison *all = chain_comparison(session_chain(session));
    const struct rpc *rpc = chain_rpc(session_chain(session));
    const struct reply_status *best = NULL;
    uint32_t freshest = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        (void)json_array_append_new(nodes, describe_node(rpc_endpoint_url(rpc, i), one));
        if (!one->answered || one->verdict == CHAIN_DISPROVED)
            continue;
        if (!best || one->status.latest_time_ms > best->latest_time_ms) {
            best = &one->status;
            freshest = 0;
        }
        if (one->status.latest_time_ms == best->latest_time_ms)
            freshest |= 1U << i;
    }
    if (best)
        record_latest_block(query, best);
    return freshest;
}

/* --- the status from that node --- */

struct node_view {
    struct upgrade_query *query;
    struct session *session;
    const struct chain_facts *facts;
    bool by_height; /* the plan is due at a height */
    struct reply_abci_info application;
};

/* Fetches the application's version and last executed height into `view->application`; zeros on an
 * error. */
static void query_abci_info(struct node_view *view)
{
    struct fault ignored;
    json_t *result = session_call(view->session, "abci_info", NULL, 0, NULL, &ignored);
    if (!result || !reply_abci_info(result, &view->application, &ignored))
        view->application = (struct reply_abci_info){.last_height = 0};
    json_decref(result);
}

/* Returns whether the chain has halted for the scheduled upgrade. A binary executes the first block
 * that is due and never the next, so its state stays one block behind its block store. */
static bool is_halted(const struct node_view *view)
{
    const struct query_plan *next = &view->facts->next;
    const struct ladder_plan plan = {.height = height_at((uint64_t)next->height),
                                     .time = {next->upgrade_time_s * 1000}};
    int64_t stored = view->facts->status.latest_height, applied = view->application.last_height;
    if (!next->present || applied < 1)
        return false;
    return ladder_stands(
        &plan, height_at((uint64_t)stored), height_at((uint64_t)applied),
        (struct instant){view->by_height ? 0 : session_time_s(view->session, applied) * 1000});
}

/* Writes a sentence on when the upgrade is due, or, if `halted`, on what the chain waits for. */
static void format_upgrade_sentence(const struct query_plan *plan, const char *chain, int64_t head,
                                    bool halted, char *text, size_t size)
{
    bool by_height = plan->height > 0;
    bool renamed = *plan->new_chain_id && strcmp(plan->new_chain_id, chain) != 0;
    char when[UTC_TEXT_MAX];
    if (halted)
        snprintf(text, size,
                 "upgrade %s: the chain %s has halted at block %" PRId64
                 " for it; %s%s when more than two thirds have the new version%s",
                 name_shorten(plan->name).text, chain, head, renamed ? plan->new_chain_id : "it",
                 renamed ? " begins" : " continues",
                 plan->instate || by_height ? "" : " and the same genesis");
    else if (by_height)
        snprintf(text, size, "upgrade %s comes at height %" PRId64 ", in %" PRId64 " blocks",
                 name_shorten(plan->name).text, plan->height, plan->height - head);
    else
        snprintf(text, size, "upgrade %s comes at %s", name_shorten(plan->name).text,
                 plan_view_format_time(plan->upgrade_time_s, when));
}

/* Returns the votes on the scheduled plan, which is first among the ballots, as new JSON; null if
 * there are none. */
static json_t *describe_votes(const struct node_view *view)
{
    const struct chain_ballot *ballot = view->facts->ballots;
    if (view->by_height || view->facts->ballot_count == 0 || !ballot->scheduled)
        return json_null();
    return json_pack("{s:i, s:o, s:b}", "yes", (int)plan_view_count_yes_votes(ballot), "not_yes",
                     plan_view_list_missing_votes(session_chain(view->session), ballot), "over",
                     ballot->plan.vote_over);
}

/* Returns the status's `upgrade` object as far as the plan itself tells it. `head` is the latest
 * block of `chain`. */
static json_t *describe_plan(const struct query_plan *plan, const char *chain, int64_t head,
                             bool halted)
{
    char text[400], when[UTC_TEXT_MAX];
    format_upgrade_sentence(plan, chain, head, halted, text, sizeof text);
    int64_t height = halted ? head : plan->height;
    json_t *upgrade =
        json_pack("{s:o, s:s, s:s, s:b, s:o, s:o, s:n, s:o}", "name", json_text(plan->name), "kind",
                  chain_upgrade_kind(plan), "program", "unknown", "stands", halted, "text",
                  json_text(text), "next_chain_id", json_some(plan->new_chain_id), "votes",
                  "height", height > 0 ? json_integer(height) : json_null());
    if (plan->height <= 0) {
        json_set(upgrade, "time", json_string(plan_view_format_time(plan->upgrade_time_s, when)));
        json_set(upgrade, "left_ms", json_integer(chain_upgrade_time(plan).ms - now_ms()));
    }
    return upgrade;
}

/* Returns the status's `upgrade` object for the scheduled plan, or JSON null if there is none. */
static json_t *describe_next_upgrade(const struct node_view *view, bool halted)
{
    const struct reply_status *status = &view->facts->status;
    char doubt[CHAIN_DOUBT_MAX];
    if (!view->facts->next.present)
        return json_null();
    json_t *upgrade =
        describe_plan(&view->facts->next, status->chain_id, status->latest_height, halted);
    json_set(upgrade, "votes", describe_votes(view));
    if (!view->by_height)
        json_set(upgrade, "doubt", json_some(chain_doubt(session_chain(view->session), doubt)));
    return upgrade;
}

/* Returns a new object with the name of the chain's last upgrade, or JSON null if there was none.
 * While that can still be rolled back, the key "proof" has the height at which it becomes final. */
static json_t *describe_current_upgrade(const struct node_view *view)
{
    const struct query_plan *plan = &view->facts->current;
    const struct reply_status *status = &view->facts->status;
    int64_t proof = status->earliest_height + LADDER_TRIAL;
    bool young = status->latest_time_ms - plan->upgrade_time_s * 1000 < TRIAL_MS;
    bool tried = young && !plan->instate && status->latest_height < proof;
    if (!plan->present)
        return json_null();
    return json_pack("{s:o, s:o}", "name", json_text(plan->name), "proof",
                     tried ? json_integer(proof) : json_null());
}

/* --- the plan for which the chain has halted --- */

/* Returns whether the remembered plan halts the chain after this block. */
static bool is_plan_due(const struct upgrade_query *query, int64_t last_block)
{
    const struct query_plan *plan = &query->plan;
    if (!plan->present || plan->height > 0)
        return plan->present && plan->height == last_block;
    return !(plan->instate && plan->skip_handler) && query->latest.latest_height == last_block &&
           query->latest.latest_time_ms >= chain_upgrade_time(plan).ms;
}

/* Reads the plan from the state before the latest block, in which a node that has just upgraded
 * still has it. The plan stays absent if the node does not keep that state. */
static void query_plan_before_latest_block(struct node_view *view)
{
    const struct query_chain *chain = chain_driver_of(session_chain(view->session))->query;
    int64_t height = view->facts->status.latest_height - 1;
    struct query request;
    struct reply_query reply;
    struct fault ignored;
    if (height < 1 || !query_plan(chain, true, &request))
        return;
    json_t *result = session_call(view->session, "abci_query", params_query(&request, height), 0,
                                  NULL, &ignored);
    if (result && reply_query(result, &reply, &ignored)) {
        if (reply.code != 0 ||
            !query_plan_read(chain, reply.value, reply.value_size, &view->query->plan, NULL))
            view->query->plan.present = false;
        reply_query_destroy(&reply);
    }
    json_decref(result);
}

/* Remembers the scheduled plan. Once the node no longer reports it, it is kept only for as long as
 * the chain stays at its block. */
static void remember_plan(struct node_view *view)
{
    struct upgrade_query *query = view->query;
    bool is_halt_seen = rollcall_get(query->rollcall) != NULL;
    if (view->facts->next.present) {
        query->plan = view->facts->next;
    } else if (!is_plan_due(query, view->facts->status.latest_height) ||
               (!view->by_height && !is_halt_seen)) {
        query->plan.present = false;
        if (view->by_height && is_halt_seen)
            query_plan_before_latest_block(view);
    }
}

/* Tells the roll call what is known about the chain. */
static void update_rollcall_hints(const struct upgrade_query *query)
{
    struct rollcall_hints hints = {.may_idle = query->driver && !query->driver->empty_blocks};
    if (query->plan.present && query->plan.height > 0)
        hints.halt_block = query->plan.height;
    rollcall_run(query->rollcall, &hints);
}

/* Adds the keys that a node's /status alone gives. */
static void add_latest_block(const struct reply_status *status, json_t *object)
{
    char time[UTC_TEXT_MAX];
    json_object_update_new(object, json_pack("{s:b, s:o, s:I, s:s}", "ok", 1, "chain_id",
                                             json_text(status->chain_id), "head",
                                             (json_int_t)status->latest_height, "head_time",
                                             utc_text_whole(status->latest_time_ms, time)));
}

void upgrade_query_add_halt(const struct upgrade_query *query, int64_t last_block, json_t *status)
{
    bool stands = in_bool(json_object_get(status, "upgrade"), "stands");
    if (!in_bool(status, "ok")) {
        json_object_update_new(status, json_pack("{s:n, s:n, s:n, s:n, s:o}", "version", "current",
                                                 "plan", "upgrade", "query_error",
                                                 json_some(in_text(status, "text"))));
        (void)json_object_del(status, "text");
    }
    add_latest_block(&query->latest, status);
    if (!stands && is_plan_due(query, last_block)) {
        json_set(status, "upgrade",
                 describe_plan(&query->plan, query->latest.chain_id, last_block, true));
        (void)json_object_del(status, "outlook");
        stands = true;
    }
    json_set(status, "still", json_boolean(!stands));
}

/* --- one query --- */

/* Returns whether no block has come for too long. The first block after a halt has a time from
 * before it, so one that was seen to arrive counts from then. */
static bool is_stalled(const struct node_view *view, const struct chain_driver *driver)
{
    int64_t most_ms = driver->empty_blocks ? STALL_MS : IDLE_STALL_MS;
    int64_t rose_ms = view->query->rose_ms;
    if (!driver->empty_blocks && rose_ms == 0)
        most_ms *= 2; /* an empty block has the time of the one before it */
    return now_ms() - view->facts->status.latest_time_ms > most_ms &&
           (rose_ms == 0 || zclock_mono() - rose_ms > most_ms);
}

/* Adds the answer before a halt, as far as a node can give it. */
static void add_outlook(const struct node_view *view, json_t *object)
{
    struct fault ignored; /* without the rules of a vote, a usual time to cancel is assumed */
    if (!view->by_height && view->facts->next.present)
        (void)!session_ask(view->session, CHAIN_PROPERTIES, NULL, &ignored);
    struct prospect prospect = prospect_collect_from_node(view->facts, (struct instant){now_ms()});
    json_set(object, "outlook", prospect_build_json(&prospect));
    json_set(object, ROSTER_KEY,
             view->by_height ? json_null() : roster_build_from_node(view->facts));
    prospect_free(&prospect);
}

/* Queries the chosen node, and adds the chain's state and its current and next upgrade to
 * `object`. */
static bool add_chain_status(struct node_view *view, json_t *object, struct fault *fault)
{
    bool has_answered = session_ask(
        view->session, CHAIN_STATUS | CHAIN_RECORDS | CHAIN_PLAN | CHAIN_VOTES, NULL, fault);
    const struct chain_driver *driver = chain_driver_of(session_chain(view->session));
    const struct chain_facts *facts = view->facts = session_facts(view->session);
    rollcall_learn_names(view->query->rollcall, facts);
    if (!has_answered)
        return false;
    view->by_height = !driver->plans_have_time;
    record_latest_block(view->query, &facts->status);
    remember_plan(view);
    update_rollcall_hints(view->query);
    query_abci_info(view);
    bool halted = is_halted(view), voted_upon = facts->ballot_count > 0 && !facts->next.present;
    add_latest_block(&facts->status, object);
    json_object_update_new(object, json_pack("{s:b, s:o, s:o, s:o, s:o}", "still",
                                             !halted && is_stalled(view, driver), "version",
                                             json_some(view->application.version), "current",
                                             describe_current_upgrade(view), "plan",
                                             voted_upon ? json_object() : json_null(), "upgrade",
                                             describe_next_upgrade(view, halted)));
    if (!halted && !driver->watches_only)
        add_outlook(view, object);
    if (!view->by_height && !halted && !view->query->config->watches) /* it can be much to read */
        json_set(object, "loss",
                 plan_risks_describe_loss(view->session, view->query->config->settings,
                                          voted_upon ? &facts->ballots->plan : &facts->next));
    return true;
}

/* Learns the kind of chain from the node of these settings, or else keeps the last one. For a
 * single look it then waits for the roll call, and shortens the timeout during a halt. */
static bool prepare_node_query(struct upgrade_query *query, struct settings *one,
                               struct fault *fault)
{
    session_learn_kind_in(query->loop, one);
    if (settings_is_default(one, SETTING_CHAIN_KIND) && query->driver &&
        !settings_read_flag(one, SETTING_CHAIN_KIND, query->driver->name, fault))
        return false;
    if (!settings_is_default(one, SETTING_CHAIN_KIND))
        query->driver = settings_chain(one);
    update_rollcall_hints(query);
    if (query->config->watches)
        return true;
    rollcall_wait_until_settled(query->rollcall);
    return !rollcall_get(query->rollcall) || !settings_is_default(one, SETTING_CHAIN_TIMEOUT) ||
           settings_read_flag(one, SETTING_CHAIN_TIMEOUT, HALT_TIMEOUT, fault);
}

/* Adds what the node with this number reports to `object`. */
static bool query_one_node(struct upgrade_query *query, uint32_t number, json_t *object,
                           struct fault *fault)
{
    const struct upgrade_observer_config *config = query->config;
    struct settings *one =
        upgrade_make_node_settings(config->settings, &config->urls[number], 1, fault);
    struct node_view view = {.query = query};
    if (one && prepare_node_query(query, one, fault))
        view.session = session_open_in(query->loop, COMMAND, one, fault);
    bool good = view.session && add_chain_status(&view, object, fault);
    session_close(&view.session);
    settings_destroy(&one);
    return good;
}

json_t *upgrade_query_nodes(struct upgrade_query *query, struct fault *fault)
{
    const struct upgrade_observer_config *config = query->config;
    struct settings *all =
        upgrade_make_node_settings(config->settings, config->urls, config->count, fault);
    struct session *session = all ? session_open_in(query->loop, COMMAND, all, fault) : NULL;
    json_t *object = session ? json_pack("{s:b, s:[]}", "ok", 0, "nodes") : NULL;
    uint32_t freshest =
        object ? find_freshest_nodes(query, session, json_object_get(object, "nodes")) : 0;
    struct fault trouble = {"no node answers"};
    bool has_answer = false;
    session_close(&session);
    settings_destroy(&all);
    query->has_latest = freshest != 0;
    /* During a halt some nodes answer no queries, so others with the same block are asked next. */
    for (uint32_t i = 0; i < config->count && !has_answer; i++)
        has_answer = (freshest >> i & 1U) != 0 && query_one_node(query, i, object, &trouble);
    if (object && !has_answer)
        json_set(object, "text", json_text(trouble.text));
    if (!config->watches && in_bool(json_object_get(object, "upgrade"), "stands"))
        rollcall_wait_until_settled(query->rollcall); /* the halt might have only just begun */
    return object;
}
