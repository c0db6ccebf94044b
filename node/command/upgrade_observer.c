/* Builds the status of an upgrade from the RPC of nodes, for `stagger upgrade status --node`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "coord/upgrade.h"
#include "node/command/chain.h"
#include "node/command/plan_view.h"
#include "node/command/upgrade.h"

#define COMMAND "upgrade status"
#define HOUR_MS 3600000
#define STALL_MS 60000
#define IDLE_STALL_MS (11 * 60000) /* without empty blocks, one still comes every ten minutes */
#define TRIAL_MS (24 * HOUR_MS)    /* a trial ends within this time after the plan's */

/* --- choosing the node to query --- */

/* Returns new settings with the chain's options from `settings` and these URLs as the only nodes,
 * or NULL with a fault. */
static struct settings *make_settings_for_nodes(const struct settings *settings,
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

/* Queries all nodes, appends each result to `nodes`, and returns the index of the node whose latest
 * block is the newest, or RPC_ANY if none answers. It compares times, so a halted old chain does
 * not win over its successor. */
static uint32_t choose_freshest_node(struct session *session, json_t *nodes)
{
    session_compare(session);
    const struct chain_comparison *all = chain_comparison(session_chain(session));
    const struct rpc *rpc = chain_rpc(session_chain(session));
    uint32_t best = RPC_ANY;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        (void)json_array_append_new(nodes, describe_node(rpc_endpoint_url(rpc, i), one));
        if (one->answered && one->verdict != CHAIN_DISPROVED &&
            (best == RPC_ANY ||
             one->status.latest_time_ms > all->witnesses[best].status.latest_time_ms))
            best = i;
    }
    return best;
}

/* --- the status from that node --- */

struct node_view {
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
static void format_upgrade_sentence(const struct node_view *view, bool halted, char *text,
                                    size_t size)
{
    const struct query_plan *plan = &view->facts->next;
    const char *chain = view->facts->status.chain_id;
    int64_t head = view->facts->status.latest_height;
    bool renamed = *plan->new_chain_id && strcmp(plan->new_chain_id, chain) != 0;
    char when[UTC_TEXT_MAX];
    if (halted)
        snprintf(text, size,
                 "upgrade %.60s: the chain %s has halted at block %" PRId64
                 " for it; %s%s when more than two thirds have the new version%s",
                 plan->name, chain, head, renamed ? plan->new_chain_id : "it",
                 renamed ? " begins" : " continues",
                 plan->instate || view->by_height ? "" : " and the same genesis");
    else if (view->by_height)
        snprintf(text, size, "upgrade %.60s comes at height %" PRId64 ", in %" PRId64 " blocks",
                 plan->name, plan->height, plan->height - head);
    else
        snprintf(text, size, "upgrade %.60s comes at %s", plan->name,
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

/* Returns the status's `upgrade` object for the scheduled plan, or JSON null if there is none. */
static json_t *describe_next_upgrade(const struct node_view *view, bool halted)
{
    const struct query_plan *plan = &view->facts->next;
    char text[400], when[UTC_TEXT_MAX], doubt[CHAIN_DOUBT_MAX];
    if (!plan->present)
        return json_null();
    format_upgrade_sentence(view, halted, text, sizeof text);
    int64_t height = halted ? view->facts->status.latest_height : plan->height;
    json_t *upgrade =
        json_pack("{s:o, s:s, s:s, s:b, s:o, s:o, s:o, s:o}", "name", json_text(plan->name), "kind",
                  chain_upgrade_kind(plan), "program", "unknown", "stands", halted, "text",
                  json_text(text), "next_chain_id", json_some(plan->new_chain_id), "votes",
                  describe_votes(view), "height", height > 0 ? json_integer(height) : json_null());
    if (!view->by_height) {
        int64_t left_ms = chain_upgrade_time(plan).ms - now_ms();
        (void)json_object_set_new(upgrade, "time",
                                  json_string(plan_view_format_time(plan->upgrade_time_s, when)));
        (void)json_object_set_new(upgrade, "left_ms", json_integer(left_ms));
        (void)json_object_set_new(upgrade, "doubt",
                                  json_some(chain_doubt(session_chain(view->session), doubt)));
    }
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

/* Queries the chosen node, and adds the chain's state and its current and next upgrade to
 * `object`. */
static bool add_chain_status(struct node_view *view, json_t *object, struct fault *fault)
{
    char time[UTC_TEXT_MAX];
    if (!session_ask(view->session, CHAIN_STATUS | CHAIN_RECORDS | CHAIN_PLAN | CHAIN_VOTES, NULL,
                     fault))
        return false;
    query_abci_info(view);
    const struct chain_driver *driver = chain_driver_of(session_chain(view->session));
    const struct chain_facts *facts = view->facts = session_facts(view->session);
    const struct reply_status *status = &facts->status;
    view->by_height = !driver->plans_have_time;
    bool halted = is_halted(view), voted_upon = facts->ballot_count > 0 && !facts->next.present;
    /* The chain has produced no block for too long, and not because of the plan. */
    bool still = !halted && now_ms() - status->latest_time_ms >
                                (driver->empty_blocks ? STALL_MS : IDLE_STALL_MS);
    json_t *told = json_pack(
        "{s:b, s:b, s:o, s:I, s:s, s:o, s:o, s:o, s:o}", "ok", 1, "still", still, "chain_id",
        json_text(status->chain_id), "head", (json_int_t)status->latest_height, "head_time",
        utc_text_whole(status->latest_time_ms, time), "version",
        json_some(view->application.version), "current", describe_current_upgrade(view), "plan",
        voted_upon ? json_object() : json_null(), "upgrade", describe_next_upgrade(view, halted));
    (void)json_object_update(object, told);
    json_decref(told);
    return true;
}

json_t *upgrade_query_nodes(const struct settings *settings, const char *const *urls,
                            uint32_t count, struct fault *fault)
{
    struct settings *all = make_settings_for_nodes(settings, urls, count, fault), *one = NULL;
    struct session *session = all ? session_open_any(COMMAND, all, fault) : NULL;
    json_t *object = session ? json_pack("{s:b, s:[]}", "ok", 0, "nodes") : NULL;
    uint32_t best =
        object ? choose_freshest_node(session, json_object_get(object, "nodes")) : RPC_ANY;
    session_close(&session);
    if (best != RPC_ANY)
        one = make_settings_for_nodes(settings, &urls[best], 1, fault);
    if (one)
        session_learn_kind(one);
    struct node_view view = {.session = one ? session_open_any(COMMAND, one, fault) : NULL};
    if (object && !(view.session && add_chain_status(&view, object, fault)))
        (void)json_object_set_new(object, "text",
                                  json_text(best == RPC_ANY ? "no node answers" : fault->text));
    session_close(&view.session);
    settings_destroy(&one);
    settings_destroy(&all);
    return object;
}
