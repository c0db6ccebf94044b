/* `stagger upgrade history`: lists the versions that were tried, and their results. Most comes from
 * the agent's history file; the chain and this host's genesis supply earlier upgrades. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node/base/table.h"
#include "node/chain/session.h"
#include "node/command/chain_decided.h"
#include "node/command/upgrade.h"
#include "node/upgrade/history.h"
#include "proto/genesis/state.h"
#include "proto/base/utc.h"
#include "proto/base/versions.h"
#include "node/base/disk.h"

#define COMMAND "upgrade history"
#define SHOWN_MAX 64    /* of a name that is drawn */
#define TIMES_MAX 20000 /* bytes of the genesis's rollback_times */

/* --- upgrades that the chain and the genesis record --- */

/* Compares two history entries like strcmp(): by time if `entry` has one (KIRA), and else by
 * height. */
static int compare_entries(const json_t *known, const json_t *entry)
{
    const char *time = in_text(entry, "time");
    int64_t one = in_number(known, "height"), other = in_number(entry, "height");
    return *time ? strcmp(in_text(known, "time"), time) : (one > other) - (one < other);
}

/* Inserts the entry into the sorted history, unless it is there already. An entry without a name
 * matches by its time alone. Takes ownership of the entry. */
static void insert_entry(json_t *list, json_t *entry)
{
    const char *name = in_text(entry, "name");
    size_t place = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *known = json_array_get(list, i);
        int order = compare_entries(known, entry);
        if (order == 0 && (!*name || strcmp(in_text(known, "name"), name) == 0)) {
            json_decref(entry);
            return;
        }
        place += order <= 0 && place == i;
    }
    (void)json_array_insert_new(list, place, entry);
}

/* Adds an upgrade that was planned for a Unix time to the history, unless it is there. `source`
 * says where it is known from; `verdict` is "pass", "fail", "unknown", or NULL if it is still to
 * come. */
static void insert_entry_at_time(json_t *list, const char *source, const char *name, int64_t time_s,
                                 const char *verdict, const char *reason)
{
    char time[UTC_TEXT_MAX];
    insert_entry(list, json_pack("{s:s, s:o, s:s, s:s?, s:s?}", "source", source, "name",
                                 json_some(name), "time", utc_text_whole(time_s * 1000, time),
                                 "verdict", verdict, "reason", reason));
}

/* Adds an upgrade that was planned for a block height to the history. */
static void insert_entry_at_height(json_t *list, const struct query_plan *plan, const char *verdict)
{
    insert_entry(list, json_pack("{s:s, s:o, s:I, s:s?, s:n}", "source", "chain", "name",
                                 json_text(plan->name), "height", (json_int_t)plan->height,
                                 "verdict", verdict, "reason"));
}

/* Adds all upgrades that the chain has applied to the history. Only DCL keeps that list. */
static void add_applied_upgrades(json_t *list, struct session *session)
{
    struct chain_decided decided;
    chain_decided_ask(session, &decided);
    for (uint32_t i = 0; i < decided.count; i++)
        if (decided.list[i].applied > 0)
            insert_entry_at_height(list, decided.list[i].plan, "pass");
    chain_decided_end(&decided);
}

/* Compares the version that the node reports with those of the plan. */
static enum history_match match_nodes_version(struct session *session,
                                              const struct query_plan *plan)
{
    struct reply_abci_info application;
    struct fault unused;
    json_t *result = session_call(session, "abci_info", NULL,
                                  session_facts(session)->status_at.endpoint, NULL, &unused);
    bool answers = result && reply_abci_info(result, &application, &unused);
    json_decref(result);
    return history_match_version(plan, answers ? application.version : "");
}

/* Adds the plan that the chain runs by. One in turns becomes that at its time, whether or not
 * anyone has installed it, and so does a switch whose handler the running version has. */
static void add_current_plan(json_t *list, struct session *session, const struct query_plan *plan)
{
    const char *doubt = NULL;
    if (plan->instate && plan->skip_handler) {
        if (match_nodes_version(session, plan) != HISTORY_SAME_VERSION)
            doubt = "it is installed in turns, and the node does not report its version";
    } else if (plan->instate && match_nodes_version(session, plan) == HISTORY_OTHER_VERSION) {
        doubt = "the chain has executed it, and the node reports a different version";
    }
    insert_entry_at_time(list, "chain", plan->name, plan->upgrade_time_s,
                         doubt ? "unknown" : "pass", doubt);
}

/* Adds the chain's current, scheduled and applied upgrades to the history. Returns false with a
 * fault if the chain cannot be queried. */
static bool add_upgrades_from_chain(json_t *list, const struct settings *settings,
                                    struct fault *fault)
{
    struct session *session = session_open_any(COMMAND, settings, fault);
    bool good = session && session_ask(session, CHAIN_STATUS | CHAIN_PLAN, NULL, fault);
    const struct chain_facts *facts = good ? session_facts(session) : NULL;
    const struct query_plan *next = good && facts->next.present ? &facts->next : NULL;
    if (good && facts->current.present)
        add_current_plan(list, session, &facts->current);
    if (next && next->upgrade_time_s > 0)
        insert_entry_at_time(list, "chain", next->name, next->upgrade_time_s, NULL, NULL);
    else if (next)
        insert_entry_at_height(list, next, NULL);
    if (good)
        add_applied_upgrades(list, session);
    session_close(&session);
    return good;
}

/* Adds a failed upgrade for each of the genesis's rollback_times (KIP_65): the plans that the
 * network has rolled back. No RPC reports them. */
static void add_rollbacks_from_genesis(json_t *list, const struct settings *settings)
{
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    char path[4096];
    struct fault ignored;
    size_t size;
    snprintf(path, sizeof path, "%.4000s/config/genesis.json", home ? home : "");
    struct state *genesis = home && disk_allows(path, R_OK) ? state_open(path, &ignored) : NULL;
    const struct state_part *part =
        genesis ? state_find(state_root(genesis), "rollback_times") : NULL;
    char *text = part ? state_text(genesis, part, TIMES_MAX, &size, &ignored) : NULL;
    for (char *at = text; at && *at;) {
        size_t digits = strspn(at, "0123456789");
        if (digits > 0 && digits < 12)
            insert_entry_at_time(list, "genesis", NULL, strtoll(at, NULL, 10), "fail",
                                 "the network returned to the old version");
        at += digits > 0 ? digits : 1;
    }
    free(text);
    state_close(&genesis);
}

/* --- text output --- */

/* Returns the table's word for an upgrade's result. One without a result is "scheduled", or "in
 * progress" once its planned time has come, since it can still be rolled back then. */
static const char *format_verdict(const char *verdict, const char *planned)
{
    char now[UTC_TEXT_MAX];
    utc_text_whole((int64_t)time(NULL) * 1000, now);
    if (strcmp(verdict, "pass") == 0)
        return "PASS";
    if (strcmp(verdict, "fail") == 0)
        return "FAIL";
    if (strcmp(verdict, "off") == 0)
        return "off";
    if (*verdict)
        return verdict;
    return *planned && strcmp(planned, now) <= 0 ? "in progress" : "scheduled";
}

static void print_history_table(const json_t *list)
{
    const json_t *entry;
    size_t i;
    struct table *table = table_create("FROM TO VERDICT PLANNED_FOR WHY");
    json_array_foreach(list, i, entry)
    {
        const char *planned = in_text(entry, "time"), *from = in_text(entry, "from"),
                   *name = in_text(entry, "name");
        table_cell(table, "%s", *from ? from : "-");
        table_cell(table, "%s", *name ? name : "-");
        table_cell(table, "%s", format_verdict(in_text(entry, "verdict"), planned));
        if (*planned)
            table_cell(table, "%s", planned);
        else
            table_cell(table, "block %" PRId64, in_number(entry, "height"));
        table_cell(table, "%s", in_text(entry, "reason"));
    }
    table_print(table, stdout);
    table_destroy(&table);
    json_array_foreach(list, i, entry)
    {
        if (json_object_get(entry, "lost"))
            print_line(stdout, "%s", in_text(json_object_get(entry, "lost"), "text"));
    }
}

/* Draws the path from version to version on standard output, if at least two upgrades have passed
 * or failed. */
static void draw_version_graph(const json_t *list)
{
    struct version_try tries[HISTORY_MAX];
    char names[HISTORY_MAX + 1][SHOWN_MAX];
    const json_t *entry;
    size_t i, count = 0;
    json_array_foreach(list, i, entry)
    {
        const char *verdict = in_text(entry, "verdict"), *name = in_text(entry, "name");
        bool passed = strcmp(verdict, "pass") == 0;
        if (!*name || count == HISTORY_MAX || (!passed && strcmp(verdict, "fail") != 0))
            continue;
        if (count == 0)
            text_shown(*in_text(entry, "from") ? in_text(entry, "from") : "?", names[HISTORY_MAX],
                       SHOWN_MAX);
        text_shown(name, names[count], SHOWN_MAX);
        tries[count] = (struct version_try){names[count], passed};
        count++;
    }
    if (count > 1) {
        putchar('\n');
        versions_draw(stdout, "", names[HISTORY_MAX], tries, count);
    }
}

/* --- the command --- */

static int run_upgrade_history(struct command_call *call)
{
    const bool *json = call->wishes;
    struct fault fault;
    json_t *list = history_read(settings_text(call->settings, SETTING_AGENT_DIR), &fault);
    if (!list) {
        stderr_say(COMMAND, "note: what the agent knows is missing here: %s", fault.text);
        list = json_array();
    }
    bool asked = add_upgrades_from_chain(list, call->settings, &call->fault);
    add_rollbacks_from_genesis(list, call->settings);
    size_t count = json_array_size(list);
    if (*json)
        json_print(json_pack("{s:O}", "upgrades", list));
    else if (count > 0) {
        print_history_table(list);
        draw_version_graph(list);
    } else if (asked)
        puts("no upgrade is known");
    json_decref(list);
    return asked || count > 0 ? COMMAND_DONE : COMMAND_NO_NETWORK;
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){{"json", NULL, "print one JSON object", .at = 0}, {0}},
    .settings = (const enum setting[]){SETTING_AGENT_DIR, SETTING_PROCESS_HOME, SETTING_CHAIN_KIND,
                                       SETTING_CHAIN_NODE, SETTING_CHAIN_OTHERS,
                                       SETTING_CHAIN_CA_FILE, SETTING_CHAIN_TIMEOUT, SETTING_COUNT},
    .wishes = sizeof(bool),
    .for_all = true,
    .rights = COMMAND_LOWERED};

const struct command upgrade_history = {
    COMMAND,
    "Shows which versions this network has tried, and how that ended: all upgrades that this "
    "host's\nagent has seen, and others that the chain and this host's genesis know.",
    run_upgrade_history, .input = &input, .only_asks = true};
