/* Watches the node for an upgrade at an agreed height: which halt height it reports, how far it has
 * come, and whether its output says that it has halted. */
#include <string.h>

#include "node/guard/boot_bar.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/rpc/reply.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/state/pace.h"
#include "node/vitals/writer.h"
#include "proto/query/halt.h"

#define ASK_SOON_MS 1000 /* between two looks while something is to change, */
#define ASK_MS 5000      /* and otherwise */
#define HASTE_MS 200     /* between two polls in the last blocks */
#define HASTE_BLOCKS 2
#define HASTE_FOR_MS 30000 /* a chain that rests for longer is in no hurry */
#define NEAR_BLOCKS 100    /* more than an estimate of the chain's height is off */
#define UNKNOWN_PATH 6     /* the SDK's code */
#define REFUSALS_MAX 3     /* the RPC opens a moment before the application has all its queries */
#define GONE_MS 3000       /* in which a node that runs answers */
#define JUST_NOW_MS 10000

/* --- the query Config --- */

static void send_query(struct agent *agent, void (*build)(struct query *query), rpc_done *done)
{
    struct query query;
    build(&query);
    agent->upgrade->agreed->watch.ticket =
        rpc_call(agent->rpc, "abci_query", params_query(&query, 0), 0, done, agent);
}

/* Ends the query with what the node has said. `height` is NULL if it cannot report one. */
static void take_report(struct agent *agent, enum agreed_sdk sdk, const uint64_t *height)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_record next = agreed->record;
    agreed->watch.heard_ms = agreed->watch.asked_ms;
    if (sdk != SDK_UNKNOWN || next.sdk == SDK_NOT_ASKED)
        next.sdk = sdk;
    if (next.stage != AGREED_NONE && height) {
        /* Once the plan is over, a different height is the operator's own. */
        bool is_ours = next.written > 0 || *height == next.loaded || *height == next.plan.height;
        agreed_note_report(&next, is_ours ? *height : 0, agreed_node_get_pid(agent));
    } else {
        agreed_note_no_report(&next);
    }
    (void)agreed_commit(agent, &next);
    wake_set(agent->upgrade->at_height.soon, 0);
}

/* Takes a height of 0 as the node's word, unless its SDK is one that never reports any. */
static void on_program_answered(void *owner, const struct rpc_answer *answer)
{
    static const uint64_t none = 0;
    struct agent *agent = owner;
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    struct reply_query reply;
    struct fault ignored;
    watch->ticket = 0;
    watch->heard_ms = watch->asked_ms;
    if (answer->outcome != RPC_OK || !reply_query(answer->result, &reply, &ignored))
        return;
    bool is_unreported = reply.code == 0 && query_halt_is_unreported(reply.value, reply.value_size);
    reply_query_destroy(&reply);
    take_report(agent, SDK_STAYS, is_unreported ? NULL : &none);
}

static void on_config_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct agreed *agreed = agent->upgrade->agreed;
    struct reply_query reply = {.code = UNKNOWN_PATH};
    struct query_halt halt;
    struct fault ignored;
    agreed->watch.ticket = 0;
    bool has_replied = answer->outcome == RPC_REFUSED ||
                       (answer->outcome == RPC_OK && reply_query(answer->result, &reply, &ignored));
    bool is_read = has_replied && reply.code == 0 &&
                   query_halt_read(reply.value, reply.value_size, &halt, NULL);
    bool is_refused = has_replied && reply.code == UNKNOWN_PATH;
    reply_query_destroy(&reply);
    agreed->watch.refusals = is_refused ? agreed->watch.refusals + 1 : 0;
    if (is_read && !halt.is_recent)
        take_report(agent, SDK_EXITS, NULL);
    else if (is_read && halt.height == 0)
        send_query(agent, query_program, on_program_answered);
    else if (is_read)
        take_report(agent, SDK_STAYS, &halt.height);
    else if (is_refused &&
             (agreed->record.sdk != SDK_STAYS || agreed->watch.refusals >= REFUSALS_MAX))
        take_report(agent, SDK_UNKNOWN, NULL);
    else
        agreed->watch.heard_ms = agreed->watch.asked_ms;
}

/* --- the node's output --- */

static void on_log_line(void *owner, const struct node_line *line)
{
    struct agent *agent = owner;
    uint64_t height = halt_settings_parse_log_line(line->text);
    if (height > 0)
        agent->upgrade->agreed->watch.logged = height;
}

static void on_log_read(void *owner, const struct failure_line *found)
{
    (void)owner, (void)found; /* the next poll or start uses what on_log_line() has seen */
}

/* Returns the lowest height at which the node might halt, or 0. */
static uint64_t find_next_halt(const struct agreed_record *record)
{
    bool is_loaded_first =
        record->loaded > 0 && (record->written == 0 || record->loaded < record->written);
    return is_loaded_first ? record->loaded : record->written;
}

static void mark_end_of_log(struct agreed_watch *watch)
{
    watch->mark = node_log_find_end(&watch->log);
    watch->marked_ms = zclock_mono();
}

/* Searches the node's output for the line of its halt. Strangers can write into that output, so
 * what is printed while the node is known to be far from the height does not count. A node that
 * catches up can get there between two answers, so only what it has printed before an answer is
 * passed over. */
static void follow_log(struct agent *agent, bool answers, bool is_urgent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_watch *watch = &agreed->watch;
    uint64_t height = find_next_halt(&agreed->record), head = node_height_estimate_head(agent);
    bool is_far = answers ? watch->stored + HASTE_BLOCKS < height
                          : !vitals_get_answer(&agent->vitals)->is_catching_up && head > 0 &&
                                head + NEAR_BLOCKS < height;
    if (height == 0 || is_far) {
        watch->logged = 0;
        if (answers && watch->latest_ms > watch->marked_ms) {
            watch->since = watch->mark;
            mark_end_of_log(watch);
        }
    } else if ((!answers || watch->stored >= height) &&
               (is_urgent || zclock_mono() - watch->read_ms >= ASK_SOON_MS / 2)) {
        watch->read_ms = zclock_mono();
        node_log_read(&watch->log, watch->since);
    }
}

/* --- all of it --- */

int agreed_node_get_pid(const struct agent *agent)
{
    return agent->runtime ? runtime_pid(agent->runtime) : 0;
}

void agreed_node_look(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_watch *watch = &agreed->watch;
    const struct agreed_record *record = &agreed->record;
    int64_t now_ms = zclock_mono();
    bool is_settled = record->stage == AGREED_PLANNED && agreed_is_armed(record) &&
                      !agreed_owes_restart(record, agreed_node_get_pid(agent)) &&
                      !*agreed->trouble.sentence;
    int64_t pause_ms = is_settled ? ASK_MS : ASK_SOON_MS;
    bool is_outdated = watch->asked_ms < agreed->edited_ms || watch->asked_ms < agreed->wanted_ms;
    if (watch->ticket == 0 && agent->node.step == STEP_NONE &&
        (is_outdated || now_ms - watch->asked_ms >= pause_ms)) {
        watch->asked_ms = now_ms;
        send_query(agent, query_halt, on_config_answered);
    }
    if (!keeper_get_facts(boot_bar_get_keeper(agent))->is_known ||
        now_ms - watch->keeper_ms >= pause_ms) {
        watch->keeper_ms = now_ms;
        keeper_look(boot_bar_get_keeper(agent));
    }
    writer_ask_heights(agent);
    uint64_t height = find_next_halt(record);
    if (height > 0 && record->stage != AGREED_HALTED && watch->stored + HASTE_BLOCKS >= height &&
        now_ms - watch->first_ms < HASTE_FOR_MS)
        wake_set(agent->upgrade->at_height.soon, HASTE_MS);
}

/* Takes the node's latest heights. Returns whether they are current. */
static bool follow_heights(struct agent *agent)
{
    const struct vitals_application *node = &agent->vitals.run.application;
    int64_t told_ms = agent->vitals.run.paired_ms;
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    if (told_ms == 0 || zclock_mono() - told_ms >= GONE_MS)
        return false;
    if (node->stored != watch->stored || node->applied != watch->applied)
        watch->first_ms = told_ms;
    watch->stored = node->stored;
    watch->applied = node->applied;
    watch->latest_ms = told_ms;
    return true;
}

struct agreed_sight agreed_node_get_sight(struct agent *agent, bool ours, bool is_starting)
{
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    const char *home = place_home(agent->settings);
    bool has_answered = follow_heights(agent);
    int64_t silent_ms = zclock_mono() - watch->latest_ms;
    bool is_down = is_starting || (agent->vitals.process.state == VITALS_PROCESS_DOWN) ||
                   (agent->runtime && silent_ms >= GONE_MS && !runtime_sees_node(agent->runtime));
    bool answers = has_answered && !is_down;
    /* In a maintenance the operator can have stopped it, but hardly just as its next block was
     * due. */
    bool was_block_due =
        agent_is_in_maintenance(agent) &&
        4 * (watch->latest_ms - watch->first_ms) >= 3 * pace_measure(agent).usual_ms;
    const bool is_run_unknown =
        !runtime_driver(agent->settings)->is_parent && !agreed_was_stop_own(agent);
    follow_log(agent, answers, is_starting);
    return (struct agreed_sight){.answers = answers,
                                 .stored = watch->stored,
                                 .applied = watch->applied,
                                 .rests_ms = watch->latest_ms - watch->first_ms,
                                 .is_down = is_down,
                                 .is_run_unknown = is_run_unknown,
                                 .has_just_exited =
                                     (ours || was_block_due) && silent_ms < JUST_NOW_MS,
                                 .silent_ms = silent_ms,
                                 .signed_to = is_down && home ? place_signed_height(home) : 0,
                                 .logged = watch->logged};
}

static void cancel_query(struct agent *agent)
{
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    if (watch->ticket != 0)
        rpc_cancel(agent->rpc, watch->ticket);
    watch->ticket = 0;
}

void agreed_node_forget(struct agent *agent)
{
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    cancel_query(agent);
    writer_outdate_heights(agent);
    node_log_close(&watch->log);
    mark_end_of_log(watch);
    watch->since = watch->mark;
    watch->logged = watch->stored = watch->applied = watch->refusals = 0;
}

void agreed_node_open(struct agent *agent)
{
    struct agreed_watch *watch = &agent->upgrade->agreed->watch;
    watch->log = (struct node_log){.loop = agent->loop,
                                   .settings = agent->settings,
                                   .dir = agent_dir(agent),
                                   .owner = agent,
                                   .done = on_log_read,
                                   .line = on_log_line};
    watch->since.unix_ms = 1000; /* all of it: the node might have halted while no agent ran */
    mark_end_of_log(watch);
    watch->first_ms = watch->latest_ms = zclock_mono();
}

void agreed_node_close(struct agent *agent)
{
    cancel_query(agent);
    node_log_close(&agent->upgrade->agreed->watch.log);
}
