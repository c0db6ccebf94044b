/* Queries DCL for its trustees and its approved and rejected upgrades, and formats the result. */
#include "node/command/chain_decided.h"

#include <string.h>

#define PAGES_MAX 100 /* of accounts */

/* Sends the query to the node that supplied the chain's status. Returns true if the reply has code
 * 0; the caller then destroys the reply. */
static bool query_successfully(struct session *session, const struct query *query,
                               struct reply_query *reply)
{
    if (!session_query(session, query, session_facts(session)->status_at.endpoint, reply))
        return false;
    if (reply->code == 0)
        return true;
    reply_query_destroy(reply);
    return false;
}

/* Counts the trustees in the chain's paged list of accounts. Returns 0 if a query fails or there
 * are too many pages. */
static uint32_t count_trustees(struct session *session)
{
    uint8_t key[QUERY_KEY_MAX];
    size_t key_size = 0;
    uint32_t count = 0;
    for (uint32_t page = 0; page < PAGES_MAX; page++) {
        struct query query;
        struct reply_query reply;
        query_trustees(key, key_size, &query);
        if (!query_successfully(session, &query, &reply))
            return 0;
        bool good =
            query_trustees_read(reply.value, reply.value_size, &count, key, &key_size, NULL);
        reply_query_destroy(&reply);
        if (!good || key_size == 0)
            return good ? count : 0;
    }
    return 0;
}

/* Fetches the approved upgrades, or the rejected ones, into `list`. It stays empty on an error. */
static void query_decided_upgrades(struct session *session, bool approved,
                                   struct query_ballots *list)
{
    struct fault unused;
    struct query query;
    struct reply_query reply;
    query_decided(approved, &query);
    if (!query_successfully(session, &query, &reply))
        return;
    if (!query_ballots_read(&query_dcl, reply.value, reply.value_size, list, &unused))
        *list = (struct query_ballots){0};
    reply_query_destroy(&reply);
}

/* Returns the height at which the upgrade of this name was applied; 0 if it was not, or on an
 * error. */
static int64_t query_applied_height(struct session *session, const char *name)
{
    struct query query;
    struct reply_query reply;
    int64_t height = 0;
    query_applied(name, &query);
    if (!query_successfully(session, &query, &reply))
        return 0;
    if (!query_applied_read(reply.value, reply.value_size, &height, NULL))
        height = 0;
    reply_query_destroy(&reply);
    return height;
}

/* Queries the upgrades that DCL's trustees have approved, or else rejected, and appends each to
 * `decided` with the height at which it was applied, or 0. */
static void add_decided_upgrades(struct session *session, struct chain_decided *decided,
                                 bool approved)
{
    struct query_ballots *list = approved ? &decided->approved : &decided->rejected;
    query_decided_upgrades(session, approved, list);
    for (uint32_t i = 0; i < list->count; i++) {
        const struct query_plan *plan = &list->ballots[i].plan;
        int64_t height = query_applied_height(session, plan->name);
        bool later = !approved && height != plan->height; /* a namesake was approved later */
        decided->list[decided->count].plan = plan;
        decided->list[decided->count].rejected = !approved;
        decided->list[decided->count++].applied = later ? 0 : height;
    }
}

void chain_decided_ask(struct session *session, struct chain_decided *decided)
{
    const struct chain_driver *driver = chain_driver_of(session_chain(session));
    *decided = (struct chain_decided){0};
    if (!driver->actions[TX_DO_APPROVE_UPGRADE])
        return;
    decided->trustees = count_trustees(session);
    add_decided_upgrades(session, decided, true);
    add_decided_upgrades(session, decided, false);
}

void chain_decided_end(struct chain_decided *decided)
{
    query_ballots_destroy(&decided->approved);
    query_ballots_destroy(&decided->rejected);
}

uint32_t chain_decided_needed(const struct chain_decided *decided)
{
    return (2 * decided->trustees + 2) / 3;
}

/* --- output --- */

/* Returns "applied" or "scheduled" if the plan is that, and else `otherwise`. Even a rejected plan
 * can be either: dcld up to 1.5.2 schedules an upgrade when enough trustees have rejected it. */
static const char *name_upgrade_state(const struct chain_look *look, const struct query_plan *plan,
                                      int64_t applied, const char *otherwise)
{
    const struct query_plan *next = &look->facts->next;
    bool scheduled =
        next->present && next->height == plan->height && strcmp(next->name, plan->name) == 0;
    if (applied > 0)
        return "applied";
    return scheduled ? "scheduled" : otherwise;
}

json_t *chain_decided_json(const struct chain_look *look, const struct chain_decided *decided)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < decided->count; i++) {
        const struct query_plan *plan = decided->list[i].plan;
        int64_t applied = decided->list[i].applied;
        const char *otherwise = decided->list[i].rejected ? "rejected" : "replaced";
        json_array_append_new(
            list, json_pack("{s:o, s:I, s:s, s:o, s:o}", "name", json_text(plan->name), "height",
                            (json_int_t)plan->height, "state",
                            name_upgrade_state(look, plan, applied, otherwise), "applied",
                            applied > 0 ? json_integer(applied) : json_null(), "info",
                            json_text(plan->info)));
    }
    return list;
}

void chain_decided_lines(const struct chain_look *look, const struct chain_decided *decided)
{
    json_t *list = chain_decided_json(look, decided);
    if (json_array_size(list) > 0) {
        putchar('\n');
        table_list("DECIDED HEIGHT STATE", list, "name height state", stdout);
    }
    json_decref(list);
}
