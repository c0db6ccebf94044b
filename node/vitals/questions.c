/* Turns every answer of the node into an event, whoever has asked, and asks only if the latest is
 * older than some part needs (rule 2). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/vitals/internal.h"
#include "node/vitals/witness.h"

constexpr int64_t FED_MS = 5000;      /* the feed asks more often while it works */
constexpr int64_t UNFED_MS = 1900;    /* so that every second beat asks */
constexpr int64_t VERSION_MS = 30000; /* until the page asks again, unless the node has been away */
constexpr int64_t REFUSED_MS =
    300000; /* until the page asks again for a version that was not told */

/* --- hearing --- */

static enum vitals_silence classify_failure(enum rpc_failure failure)
{
    if (rpc_failure_shows_closed_port(failure))
        return VITALS_SILENCE_CLOSED;
    const bool is_slow = rpc_failure_is_timeout(failure) || failure == RPC_FAILURE_LIMITED;
    return is_slow ? VITALS_SILENCE_SLOW : VITALS_SILENCE_OTHER;
}

static void take_silence(struct agent *agent, const struct rpc_answer *answer,
                         enum vitals_silence kind, const char *why, const char *chain_id)
{
    writer_date_found_process(agent);
    writer_take_answer(
        agent, answer,
        (struct vitals_event){.kind = VITALS_SILENCE, .silence = {kind, why, chain_id}});
    writer_infer_exit(agent);
}

static void take_failure(struct agent *agent, const struct rpc_answer *answer)
{
    take_silence(agent, answer, classify_failure(answer->failure), answer->text, nullptr);
}

/* Returns whether the node is on the agent's chain. An upgrade with a halt can change the id, and an
 * agent that has yet to connect follows its settings. */
static bool is_on_own_chain(const struct agent *agent, const struct reply_status *status)
{
    const char *expected = chain_get_id(agent->chain);
    if (!agent->self.known || agent->instance.suspended ||
        strcmp(status->chain_id, agent->self.chain_id) == 0)
        return true;
    return !agent->feed && (*expected == '\0' || strcmp(status->chain_id, expected) == 0);
}

static void take_status(struct agent *agent, const struct rpc_answer *answer,
                        enum vitals_event_kind kind, const struct reply_status *status)
{
    struct vitals_answer told = {
        .block = {.height = (uint64_t)status->latest_height, .time = {status->latest_time_ms}},
        .is_catching_up = status->catching_up,
        .voting_power = status->voting_power,
        .rpc_port = status->rpc_port};
    text_fit(told.chain_id, sizeof told.chain_id, "%s", status->chain_id);
    text_fit(told.moniker, sizeof told.moniker, "%s", status->moniker);
    memcpy(told.hash, status->latest_hash, sizeof told.hash);
    memcpy(told.address, status->address, sizeof told.address);
    witness_note_own_node(agent, status->node_id);
    writer_take_answer(agent, answer, (struct vitals_event){.kind = kind, .answer = &told});
    writer_infer_exit(agent);
    writer_check_signatures(agent);
}

static void hear_status(struct agent *agent, const struct rpc_answer *answer)
{
    const char *url = rpc_endpoint_url(agent->rpc, 0);
    struct reply_status status;
    struct fault fault;
    if (answer->outcome != RPC_OK) {
        take_failure(agent, answer);
    } else if (!reply_status(answer->result, &status, &fault)) {
        (void)fault_within(&fault, url);
        take_silence(agent, answer, VITALS_SILENCE_OTHER, fault.text, nullptr);
    } else if (!is_on_own_chain(agent, &status)) {
        (void)fault_set(&fault, "%s belongs to chain \"%s\", expected \"%s\"", url, status.chain_id,
                        agent->self.chain_id);
        take_silence(agent, answer, VITALS_SILENCE_FOREIGN, fault.text, status.chain_id);
    } else {
        take_status(agent, answer, status.head_only ? VITALS_BLOCK_FOR_STATUS : VITALS_ANSWER,
                    &status);
    }
}

/* The feed asks for the latest block in place of the status. After any failure but a timeout it
 * asks for the status, which tells more. */
static void hear_latest_block(struct agent *agent, const struct rpc_answer *answer)
{
    struct reply_status status;
    struct fault ignored;
    if (rpc_failure_is_timeout(answer->failure))
        take_failure(agent, answer);
    else if (answer->outcome == RPC_OK && reply_status(answer->result, &status, &ignored) &&
             is_on_own_chain(agent, &status))
        take_status(agent, answer, VITALS_LATEST_BLOCK, &status);
}

static void hear_application(struct agent *agent, const struct rpc_answer *answer)
{
    const json_t *info =
        answer->outcome == RPC_OK ? json_object_get(answer->result, "response") : nullptr;
    struct vitals_event event = {.kind = VITALS_APPLICATION,
                                 .application.version = in_text(info, "version")};
    struct reply_abci_info told;
    struct fault ignored;
    agent->writer.questions.version_due_ms = zclock_mono() + (info ? VERSION_MS : REFUSED_MS);
    if (answer->outcome == RPC_FAILED)
        event.kind = VITALS_APPLICATION_SILENCE;
    if (info && reply_abci_info(answer->result, &told, &ignored) && told.last_height > 0) {
        event.application.applied = (uint64_t)told.last_height;
        event.application.app_version = told.app_version;
    }
    writer_take_answer(agent, answer, event);
}

static void on_node_answered(void *owner, enum rpc_topic topic, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    if (topic == RPC_TOPIC_OTHER)
        return;
    writer_follow_driver(agent);
    if (topic == RPC_TOPIC_STATUS)
        hear_status(agent, answer);
    else if (topic == RPC_TOPIC_LATEST_BLOCK)
        hear_latest_block(agent, answer);
    else if (topic == RPC_TOPIC_APPLICATION)
        hear_application(agent, answer);
    else if (answer->outcome != RPC_FAILED)
        agent->writer.questions.votes_mark = answer->mark;
}

static uint64_t on_node_asked(void *owner, enum rpc_topic topic)
{
    struct agent *agent = owner;
    const uint64_t mark = vitals_mark_question(&agent->vitals);
    if (topic == RPC_TOPIC_STATUS || topic == RPC_TOPIC_LATEST_BLOCK)
        writer_take_event(agent,
                          (struct vitals_event){.kind = VITALS_ASKED, .question.mark = mark});
    return mark;
}

void writer_listen_to_node(struct agent *agent)
{
    rpc_listen_to_own_node(agent->rpc, (struct rpc_listener){.asked = on_node_asked,
                                                             .answered = on_node_answered,
                                                             .owner = agent});
}

void writer_take_votes(struct agent *agent, const json_t *call, bool is_halt_likely)
{
    struct vitals_event event = {.kind = VITALS_VOTE,
                                 .question.mark = vitals_mark_question(&agent->vitals)};
    if (in_bool(call, "own_vote")) {
        event.question.mark = agent->writer.questions.votes_mark;
        event.vote = (struct vitals_vote){.height = (uint64_t)in_number(call, "height"),
                                          .round = in_number(call, "round"),
                                          .is_in_halt = is_halt_likely};
    } else if (!agent->vitals.run.vote.is_in_halt) {
        return;
    }
    writer_take_event(agent, event);
}

/* --- asking for the status --- */

static void on_status_ended(void *owner, const struct rpc_answer *)
{
    ((struct agent *)owner)->writer.questions.status_ticket = 0;
}

void writer_ask_status(struct agent *agent)
{
    uint64_t *ticket = &agent->writer.questions.status_ticket;
    if (*ticket == 0)
        *ticket = rpc_call(agent->rpc, "status", nullptr, 0, on_status_ended, agent);
}

bool writer_awaits_node(const struct agent *agent)
{
    return agent->writer.questions.status_ticket != 0 || agent->writer.commits.ticket != 0;
}

/* --- asking for the heights --- */

static void end_question_for_heights(struct agent *agent, enum heights_news news)
{
    struct writer_questions *questions = &agent->writer.questions;
    questions->heights_ticket = 0;
    if (questions->heights_listener)
        questions->heights_listener(agent, news);
}

static void on_stored_height_ended(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    const struct vitals_run *run = &agent->vitals.run;
    const enum heights_news told =
        agent->writer.questions.were_heights_fresh ? HEIGHTS_TOLD : HEIGHTS_TOLD_ANEW;
    const bool is_taken = run->answers && run->asked_ms >= answer->sent_ms;
    end_question_for_heights(agent, is_taken ? told : HEIGHTS_NOT_TOLD);
}

static void ask_for_store(struct agent *agent)
{
    agent->writer.questions.heights_ticket =
        rpc_call(agent->rpc, "status", nullptr, 0, on_stored_height_ended, agent);
}

static void on_application_ended(void *owner, const struct rpc_answer *)
{
    struct agent *agent = owner;
    const struct vitals_run *run = &agent->vitals.run;
    if (run->awaits_store)
        ask_for_store(agent);
    else if (run->is_application_silent && !agent->writer.questions.was_application_silent)
        end_question_for_heights(agent, HEIGHTS_FELL_SILENT);
    else
        end_question_for_heights(agent, HEIGHTS_NOT_TOLD);
}

/* Returns false if a question for the heights is open already. */
static bool begin_question_for_heights(struct agent *agent)
{
    struct writer_questions *questions = &agent->writer.questions;
    if (questions->heights_ticket != 0)
        return false;
    questions->were_heights_fresh = vitals_has_fresh_heights(&agent->vitals);
    questions->was_application_silent = agent->vitals.run.is_application_silent;
    return true;
}

void writer_ask_heights(struct agent *agent)
{
    if (begin_question_for_heights(agent))
        agent->writer.questions.heights_ticket =
            rpc_call(agent->rpc, "abci_info", nullptr, 0, on_application_ended, agent);
}

void writer_ask_stored_height(struct agent *agent)
{
    if (begin_question_for_heights(agent))
        ask_for_store(agent);
}

void writer_outdate_heights(struct agent *agent)
{
    uint64_t *ticket = &agent->writer.questions.heights_ticket;
    if (*ticket != 0)
        rpc_cancel(agent->rpc, *ticket);
    *ticket = 0;
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_HEIGHTS_OUTDATED});
}

void writer_listen_to_heights(struct agent *agent,
                              void (*listener)(struct agent *agent, enum heights_news news))
{
    agent->writer.questions.heights_listener = listener;
}

bool writer_awaits_heights(const struct agent *agent)
{
    return agent->writer.questions.heights_ticket != 0;
}

/* --- each second --- */

/* Asks each run once for its version if the agent can install one, and now and then for the page,
 * which also shows a change by hand. During a vote, the version shows whether the node runs the
 * upgrade too early. On KIRA, the table of validators always shows it. */
static void poll_version(struct agent *agent)
{
    struct writer_questions *questions = &agent->writer.questions;
    const bool is_known = agent->vitals.run.has_told_version;
    const bool is_awaited = !is_known && agent->runtime && runtime_traits(agent->runtime)->reinit;
    const bool is_shown = settings_chain(agent->settings)->plans_have_time;
    const bool is_wanted =
        agent->page || (!is_known && (is_shown || agent_is_upgrade_in_vote(agent)));
    if (!agent->vitals.run.answers || agent->node.step != STEP_NONE)
        questions->version_due_ms = 0;
    else if (is_awaited || (is_wanted && zclock_mono() >= questions->version_due_ms))
        writer_ask_heights(agent);
}

void writer_poll_questions(struct agent *agent)
{
    if (!is_recent(agent->vitals.run.heard_ms, agent->follow.ready ? FED_MS : UNFED_MS))
        writer_ask_status(agent);
    poll_version(agent);
}
