#include "node/chain/session.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/wake.h"
#include "node/chain/internal.h"
#include "node/chain/obstacle.h"
#include "node/base/stderr.h"
#include "proto/base/json_file.h"
#include "node/base/rights.h"

#define AGENT_PATH_MAX 4200
#define AGENT_FILE_MAX 4000
#define NOTES_MAX (2 * RPC_ENDPOINTS_MAX)

struct session {
    const char *command;
    zloop_t *loop;
    bool borrows_loop;
    struct rpc *rpc;
    struct chain *chain;
    bool waits;    /* the loop runs for an answer */
    bool compared; /* as it was opened: the first to ask for that has it already */
    char notes[NOTES_MAX][FAULT_MAX];
    uint32_t note_count;
};

/* --- the loop --- */

/* Called by what was waited for. */
static void session_end(struct session *session)
{
    session->waits = false;
    zloop_timer(session->loop, 1, 1, loop_end, NULL);
}

static void session_run(struct session *session)
{
    session->waits = true;
    while (session->waits)
        zloop_start(session->loop);
}

/* --- opening --- */

/* Returns whether --node names what is usually a public RPC. A proxy can be the only way to it, and sees nothing but its host's name. */
static bool is_public_node(const struct settings *settings)
{
    return settings_source(settings, SETTING_CHAIN_NODE) == SETTING_FROM_FLAG &&
           strncasecmp(settings_text(settings, SETTING_CHAIN_NODE), "https://",
                       strlen("https://")) == 0;
}

struct rpc *session_rpc(const struct settings *settings, zloop_t *loop, struct fault *fault)
{
    const char *urls[SETTINGS_LIST_MAX + 1];
    struct rpc_config config = {
        .urls = urls,
        .url_count = settings_urls(settings, urls),
        .begins_with_own = !is_public_node(settings),
        .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
        .timeout_ms = settings_ms(settings, SETTING_CHAIN_TIMEOUT),
        .in_flight_max = (uint32_t)settings_whole(settings, SETTING_CHAIN_IN_FLIGHT),
    };
    return rpc_create(loop, &config, fault);
}

struct chain *session_network(const struct settings *settings, zloop_t *loop, struct rpc *rpc,
                              const char *chain_id, struct fault *fault)
{
    struct chain_config config = {
        .loop = loop,
        .rpc = rpc,
        .driver = settings_chain(settings),
        .prefix = settings_text(settings, SETTING_CHAIN_PREFIX),
        .denom = settings_text(settings, SETTING_CHAIN_DENOM),
        .chain_id = chain_id,
    };
    return chain_create(&config, fault);
}

static struct session *open_on(const char *command, const struct settings *settings,
                               const char *chain_id, zloop_t *loop, struct fault *fault)
{
    struct session *session = calloc(1, sizeof *session);
    if (!session) {
        fault_set(fault, "out of memory");
        return NULL;
    }
    zsys_handler_set(NULL); /* the terminal's signals keep their usual meaning */
    session->command = command;
    session->loop = loop ? loop : zloop_new();
    session->borrows_loop = loop != NULL;
    assert(session->loop);
    session->rpc = session_rpc(settings, session->loop, fault);
    if (session->rpc) {
        rpc_allow_large_blocks(session->rpc);
        session->chain = session_network(settings, session->loop, session->rpc, chain_id, fault);
    }
    if (!session->chain)
        session_close(&session);
    return session;
}

/* Returns agent.json, which node/state/self.c writes, or NULL. */
static json_t *read_agent_file(const struct settings *settings)
{
    char path[AGENT_PATH_MAX], error[INPUT_ERROR_MAX];
    if (!settings_find_agent_dir(settings))
        return NULL;
    snprintf(path, sizeof path, "%s/agent.json", settings_text(settings, SETTING_AGENT_DIR));
    RIGHTS_OF_AGENT(settings_text(settings, SETTING_AGENT_DIR));
    return json_file_read(path, AGENT_FILE_MAX, error);
}

void session_recall_kind(struct settings *learnt, const struct settings *of_agent)
{
    json_auto_t *agent = read_agent_file(of_agent);
    const char *kind = json_string_value(json_object_get(agent, "kind"));
    struct fault unused;
    if (kind && settings_is_default(learnt, SETTING_CHAIN_KIND))
        (void)!settings_read_flag(learnt, SETTING_CHAIN_KIND, kind, &unused);
}

/* agent.json says what the settings called the chain when it changed its id. */
const char *session_chain_id(const struct settings *settings, char id[CHAIN_ID_MAX])
{
    const char *given = settings_text(settings, SETTING_CHAIN_ID), *now = NULL;
    if (!given || settings_source(settings, SETTING_CHAIN_ID) == SETTING_FROM_FLAG ||
        !settings_find_agent_dir(settings))
        return given;
    json_t *agent = read_agent_file(settings);
    const char *before = json_string_value(json_object_get(agent, "before"));
    const char *configured = json_string_value(json_object_get(agent, "configured"));
    if ((before && strcmp(given, before) == 0) || (configured && strcmp(given, configured) == 0))
        now = json_string_value(json_object_get(agent, "chain_id"));
    snprintf(id, CHAIN_ID_MAX, "%s", now ? now : given);
    json_decref(agent);
    return id;
}

void session_learn_kind(struct settings *settings)
{
    session_learn_kind_in(NULL, settings);
}

void session_learn_kind_in(zloop_t *loop, struct settings *settings)
{
    static const enum setting kept[] = {SETTING_CHAIN_NODE, SETTING_CHAIN_OTHERS,
                                        SETTING_CHAIN_CA_FILE, SETTING_COUNT};
    struct reply_abci_info info = {.last_height = 0};
    struct fault unused;
    if (!settings_is_default(settings, SETTING_CHAIN_KIND))
        return;
    /* a node that does not answer is waited for by whoever asks it next */
    struct settings *brief = settings_part(settings, kept, &unused);
    struct session *session =
        brief && settings_read_flag(brief, SETTING_CHAIN_TIMEOUT, "2s", &unused)
            ? session_open_in(loop, "", brief, &unused)
            : NULL;
    json_t *result =
        session ? session_call(session, "abci_info", NULL, RPC_ANY, NULL, &unused) : NULL;
    if (result && reply_abci_info(result, &info, &unused) && *info.data)
        (void)!settings_read_flag(settings, SETTING_CHAIN_KIND,
                                  chain_driver_of_program(info.data)->name, &unused);
    json_decref(result);
    session_close(&session);
    settings_destroy(&brief);
}

bool session_query(struct session *session, const struct query *query, uint32_t endpoint,
                   struct reply_query *reply)
{
    struct fault unused;
    json_t *result =
        session_call(session, "abci_query", params_query(query, 0), endpoint, NULL, &unused);
    bool good = result && reply_query(result, reply, &unused);
    json_decref(result);
    return good;
}

bool session_plan(struct session *session, bool next, uint32_t endpoint, struct query_plan *plan)
{
    const struct query_chain *chain = chain_driver_of(session->chain)->query;
    struct query query;
    struct reply_query reply;
    *plan = (struct query_plan){.present = false};
    if (!query_plan(chain, next, &query) || !session_query(session, &query, endpoint, &reply))
        return false;
    if (reply.code == 0 && !query_plan_read(chain, reply.value, reply.value_size, plan, NULL))
        plan->present = false;
    reply_query_destroy(&reply);
    return plan->present;
}

/* While an upgrade is on trial no file says yet that the chain has another name. */
static bool is_renamed(struct session *session, const char *id, char now[CHAIN_ID_MAX])
{
    const struct chain_comparison *all = chain_comparison(session->chain);
    struct query_plan plan;
    session_compare(session);
    session->compared = true;
    if (all->count == 0 || all->witnesses[0].verdict != CHAIN_FOREIGN)
        return false;
    snprintf(now, CHAIN_ID_MAX, "%s", all->witnesses[0].status.chain_id);
    return session_plan(session, false, 0, &plan) && strcmp(plan.old_chain_id, id) == 0 &&
           strcmp(plan.new_chain_id, now) == 0;
}

/* Returns whether a node's plan can replace the chain's id. It cannot if the operator has typed
 * that id, or has typed the node and left the account to the installed configuration. */
static bool can_follow_new_id(const struct settings *settings)
{
    bool is_unnamed;
    bool is_node_typed = settings_file(settings, &is_unnamed) && is_unnamed &&
                         settings_source(settings, SETTING_CHAIN_NODE) > SETTING_FROM_FILE;
    return settings_chain(settings)->plans_have_time && !is_node_typed &&
           settings_source(settings, SETTING_CHAIN_ID) != SETTING_FROM_FLAG;
}

struct session *session_open(const char *command, const struct settings *settings,
                             struct fault *fault)
{
    char id[CHAIN_ID_MAX], now[CHAIN_ID_MAX];
    const char *known = session_chain_id(settings, id);
    struct session *session = open_on(command, settings, known, NULL, fault);
    if (!session || !known || !can_follow_new_id(settings) || !is_renamed(session, known, now))
        return session;
    session_close(&session);
    return open_on(command, settings, now, NULL, fault);
}

struct session *session_open_any(const char *command, const struct settings *settings,
                                 struct fault *fault)
{
    return open_on(command, settings, NULL, NULL, fault);
}

struct session *session_open_in(zloop_t *loop, const char *command, const struct settings *settings,
                                struct fault *fault)
{
    return open_on(command, settings, NULL, loop, fault);
}

void session_close(struct session **session)
{
    if (!*session)
        return;
    chain_destroy(&(*session)->chain);
    rpc_destroy(&(*session)->rpc);
    if (!(*session)->borrows_loop)
        zloop_destroy(&(*session)->loop);
    free(*session);
    *session = NULL;
}

struct chain *session_chain(struct session *session)
{
    return session->chain;
}

zloop_t *session_loop(struct session *session)
{
    return session->loop;
}

const struct chain_facts *session_facts(const struct session *session)
{
    return chain_facts(session->chain);
}

/* --- asking --- */

static bool note_is_new(struct session *session, const char *line)
{
    for (uint32_t i = 0; i < session->note_count; i++)
        if (strcmp(session->notes[i], line) == 0)
            return false;
    if (session->note_count < NOTES_MAX)
        snprintf(session->notes[session->note_count++], FAULT_MAX, "%s", line);
    return true;
}

static void notes_tell(struct session *session)
{
    const char *line;
    for (uint32_t i = 0; (line = chain_warning(session->chain, i, NULL)) != NULL; i++)
        if (note_is_new(session, line))
            stderr_say(session->command, "note: %s", line);
}

struct asking {
    struct session *session;
    struct fault *fault;
    bool good;
};

static void ask_answered(void *owner, const struct fault *fault)
{
    struct asking *asking = owner;
    asking->good = fault == NULL;
    if (fault)
        *asking->fault = *fault;
    session_end(asking->session);
}

bool session_ask(struct session *session, uint32_t topics, const uint8_t *account,
                 struct fault *fault)
{
    struct asking asking = {.session = session, .fault = fault};
    chain_ask(session->chain, topics, account, ask_answered, &asking);
    session_run(session);
    notes_tell(session);
    return asking.good;
}

static void compared(void *owner)
{
    session_end(owner);
}

void session_compare(struct session *session)
{
    if (!session->compared) {
        chain_compare(session->chain, compared, session);
        session_run(session);
    }
    session->compared = false;
}

static void on_obstacle_searched(void *owner)
{
    session_end(owner);
}

const char *session_find_obstacle(struct session *session)
{
    obstacle_search(session->chain, on_obstacle_searched, session);
    session_run(session);
    return obstacle_get_sentence(session->chain);
}

json_t *session_call(struct session *session, const char *method, json_t *params, uint32_t endpoint,
                     enum rpc_failure *failure, struct fault *fault)
{
    struct rpc_asked asked;
    rpc_ask(session->rpc, method, &params, &asked, 1, endpoint, NULL);
    if (failure)
        *failure = asked.failure;
    if (!asked.result)
        *fault = asked.fault;
    return asked.result;
}

struct submitting {
    struct session *session;
    struct chain_result *result;
};

/* What is wrong is told while it is waited for. */
static void submit_goes_on(void *owner, const char *line)
{
    const struct submitting *submitting = owner;
    (void)line;
    notes_tell(submitting->session);
}

static void submitted(void *owner, const struct chain_result *result)
{
    struct submitting *submitting = owner;
    *submitting->result = *result;
    session_end(submitting->session);
}

void session_submit(struct session *session, struct chain_submission *submission,
                    struct chain_result *result)
{
    struct submitting submitting = {.session = session, .result = result};
    submission->say = submit_goes_on;
    submission->done = submitted;
    submission->owner = &submitting;
    chain_submit(session->chain, submission);
    session_run(session);
    notes_tell(session);
}

/* --- blocks --- */

#define PACE_BLOCKS 100
#define PACE_REACH 10000000 /* blocks ahead: years */

static bool commit_read(struct session *session, int64_t height, uint32_t endpoint,
                        struct reply_commit *commit, struct fault *fault)
{
    json_t *result = session_call(session, "commit", params_height(height), endpoint, NULL, fault);
    if (!result)
        return false;
    bool good = reply_commit(result, commit, fault);
    json_decref(result);
    if (good && commit->commit.height != height) {
        reply_commit_destroy(commit);
        good =
            fault_set(fault, "commit: height %" PRId64 " was asked for, the answer is of %" PRId64,
                      height, commit->commit.height);
    }
    return good;
}

static int64_t header_time_s(struct session *session, int64_t height)
{
    struct reply_commit commit;
    struct fault ignored;
    if (!commit_read(session, height, session_facts(session)->status_at.endpoint, &commit,
                     &ignored))
        return 0;
    int64_t time_s = commit.header.time.seconds;
    reply_commit_destroy(&commit);
    return time_s;
}

int64_t session_time_s(struct session *session, int64_t height)
{
    const struct reply_status *status = &session_facts(session)->status;
    int64_t top = status->latest_height, now_s = status->latest_time_ms / 1000;
    int64_t from =
        top - PACE_BLOCKS > status->earliest_height ? top - PACE_BLOCKS : status->earliest_height;
    if (height <= top)
        return header_time_s(session, height);
    int64_t then_s =
        from > 0 && from < top && height - top < PACE_REACH ? header_time_s(session, from) : 0;
    return then_s == 0 ? 0 : now_s + (now_s - then_s) * (height - top) / (top - from);
}

static void commit_count(const struct chain_facts *facts, const struct commit *commit, bool latest,
                         struct liveness *liveness)
{
    for (uint32_t i = 0; i < commit->count; i++) {
        const struct commit_sig *sig = &commit->sigs[i];
        if (sig->flag != COMMIT_FOR_BLOCK)
            continue;
        const struct member *member = chain_member_at(facts, sig->address);
        if (!member)
            continue;
        size_t place = (size_t)(member - facts->set);
        liveness->signed_any[place] = 1;
        if (latest)
            liveness->signed_latest[place] = 1;
    }
}

bool session_liveness(struct session *session, struct liveness *liveness, struct fault *fault)
{
    const struct chain_facts *facts = session_facts(session);
    assert(facts->status_at.known && facts->set_at.known);
    int64_t top = facts->status.latest_height, first = facts->status.earliest_height;
    *liveness = (struct liveness){.height = top,
                                  .signed_latest = calloc(facts->set_count + 1, 1),
                                  .signed_any = calloc(facts->set_count + 1, 1)};
    assert(liveness->signed_latest && liveness->signed_any);
    uint32_t endpoint = facts->status_at.endpoint;
    for (int64_t h = top; h > top - SESSION_COMMITS && h >= first && h > 0; h--) {
        struct reply_commit commit;
        if (!commit_read(session, h, endpoint, &commit, fault)) {
            liveness_destroy(liveness);
            return false;
        }
        commit_count(facts, &commit.commit, h == top, liveness);
        reply_commit_destroy(&commit);
        liveness->blocks++;
    }
    for (uint32_t i = 0; i < facts->set_count; i++)
        liveness->live += liveness->signed_any[i];
    return true;
}

void liveness_destroy(struct liveness *liveness)
{
    free(liveness->signed_latest);
    free(liveness->signed_any);
    *liveness = (struct liveness){0};
}
