/* Watches the node and its new service, until takeover_judge_progress() has an outcome. */
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/node_words.h"
#include "node/command/takeover.h"
#include "node/driver/node_output.h"
#include "node/runtime/start_gate.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LOOK_MS 500
#define BLOCK_MS_MAX 10000 /* for double_sign_check_height */

/* Times are from zclock_mono(). Each says since when something has lasted, or is 0. */
struct watch {
    struct takeover *takeover;
    enum takeover_goal goal;
    const char *unit; /* the service that is watched */
    struct takeover_progress progress;
    int64_t excused_until_ms; /* the node exits on purpose until then */
    int64_t began_ms, down_ms, same_height_ms, in_sync_ms, still_ms, agent_ms, no_agent_ms;
    bool has_counted;
    uint32_t restarts;
    char exited[IDENTITY_TEXT_MAX]; /* stagger.pid of the latest node that has exited */
    int64_t first_height, height;   /* -1: the node has not answered yet */
    char report[FAULT_MAX];         /* what the agent has last said of its node */
    int64_t log_size;               /* of node.log, when the watch began */
    const char *said;
};

/* Returns for how long a condition has lasted, and keeps its beginning in `since_ms`. */
static int64_t measure_ms(int64_t *since_ms, bool holds)
{
    if (!holds || *since_ms == 0)
        *since_ms = holds ? zclock_mono() : 0;
    return holds ? zclock_mono() - *since_ms : 0;
}

static bool is_excused(const struct watch *watch)
{
    return zclock_mono() < watch->excused_until_ms;
}

static void look_at_service(struct watch *watch)
{
    struct takeover_progress *progress = &watch->progress;
    struct systemctl_state state;
    if (!systemctl_read_state(watch->unit, &state, NULL))
        return;
    progress->has_service_failed = !state.is_active;
    uint32_t exits = watch->has_counted && state.restarts > watch->restarts
                         ? state.restarts - watch->restarts
                         : 0;
    watch->restarts = state.restarts;
    watch->has_counted = true;
    if (watch->goal == TAKEOVER_TO_AGENT)
        progress->service_exits += exits;
    else if (!is_excused(watch))
        progress->node_exits += exits;
}

static void look_at_agent(struct watch *watch)
{
    json_t *status = takeover_ask_agent(watch->takeover);
    const char *report = in_text(json_object_get(status, "runtime"), "text");
    watch->progress.awaits_agent = strcmp(in_text(status, "stage"), "running") != 0;
    watch->progress.agent_answering_ms = measure_ms(&watch->agent_ms, status != NULL);
    watch->progress.agent_silent_ms = measure_ms(&watch->no_agent_ms, status == NULL);
    if (*report && !takeover_runs_agents_node(watch->takeover))
        text_fit(watch->report, sizeof watch->report, "%s", report);
    json_decref(status);
}

/* Returns whether the agent's node has exited since the previous call. Each start rewrites
 * stagger.pid, so no run is too short to be seen. */
static bool has_node_exited(struct watch *watch)
{
    char path[HOST_PATH_MAX], text[IDENTITY_TEXT_MAX];
    RIGHTS_FOR(takeover_name_pid_file(watch->takeover, path));
    if (!disk_text(path, text, sizeof text) || takeover_runs_agents_node(watch->takeover) ||
        strcmp(text, watch->exited) == 0)
        return false;
    memcpy(watch->exited, text, sizeof text);
    return true;
}

/* Returns whether the agent leaves the node down on purpose, and notes why. */
static bool is_held_down(struct watch *watch)
{
    const struct records records = records_read(watch->takeover->settings);
    const struct start_facts lasting = {.is_in_maintenance = records.start.is_in_maintenance,
                                        .signs_elsewhere = records.start.signs_elsewhere,
                                        .has_left_its_state = records.start.has_left_its_state};
    watch->takeover->answer = start_decide(&lasting);
    watch->takeover->work = records.work;
    return !start_is_allowed(watch->takeover->answer) || records.work == RECORDS_HALT;
}

/* The previous node can have voted on the block after the first height that this one shows. */
static void look_at_node(struct watch *watch)
{
    struct takeover *takeover = watch->takeover;
    struct takeover_progress *progress = &watch->progress;
    struct reply_status status;
    bool is_agents = watch->goal == TAKEOVER_TO_AGENT;
    bool runs = !is_agents || takeover_runs_agents_node(takeover);
    bool answers = runs && takeover_ask_node(takeover, &status);
    progress->node_exits += is_agents && has_node_exited(watch) && !is_excused(watch);
    progress->is_held_down = !runs && progress->agent_answering_ms > 0 && is_held_down(watch);
    progress->down_ms = measure_ms(&watch->down_ms, !runs && !is_excused(watch));
    /* An answer now and then is no progress. */
    int64_t same_ms = measure_ms(&watch->same_height_ms,
                                 runs && !(answers && status.latest_height != watch->height));
    progress->silent_ms = answers ? 0 : same_ms;
    progress->is_in_sync = answers && !status.catching_up;
    progress->in_sync_ms = measure_ms(&watch->in_sync_ms, progress->is_in_sync);
    progress->still_ms =
        measure_ms(&watch->still_ms, answers && status.latest_height == watch->height);
    if (!answers || status.latest_height == watch->height)
        return;
    watch->height = takeover->last_height = status.latest_height;
    if (takeover->answered_ms == 0)
        takeover->answered_ms = zclock_mono();
    if (watch->first_height < 0)
        watch->first_height = watch->height;
    progress->has_taken_block = watch->height > watch->first_height;
    progress->has_signed =
        progress->is_in_sync && takeover_has_signed(takeover, &status, watch->first_height + 1);
}

static const char *describe_wait(const struct watch *watch)
{
    const struct takeover_progress *progress = &watch->progress;
    if (progress->awaits_node && watch->height < 0)
        return "waiting for the node to answer";
    if (progress->awaits_node && !(progress->is_in_sync && progress->has_taken_block))
        return "waiting for the node to take blocks";
    if (progress->awaits_node && watch->takeover->past.has_signed && !progress->has_signed)
        return "waiting for the validator's signature";
    return "waiting for the agent to read the chain";
}

/* Writes a program's line after a colon; "" for an empty one. */
static const char *quote_line(char *line, char text[FAULT_MAX])
{
    for (char *quote = strchr(line, '`'); quote; quote = strchr(quote, '`'))
        *quote = '\''; /* Between backquotes it would pass for our advice. */
    line = text_trim(line);
    return text_fit(text, FAULT_MAX, "%s%.200s", *line ? ": " : "", line);
}

/* Returns the entries of the journal since the service's start that match both words, or NULL.
 * Older ones are about a different run. With --since, --lines would keep the first lines. */
static char *read_journal(const struct watch *watch, const char *match, const char *priority)
{
    char since[40];
    snprintf(since, sizeof since, "--since=@%lld", (long long)watch->takeover->started_s);
    const struct shell_line command =
        SHELL_LINE("journalctl", "--quiet", "--no-pager", "--output=cat", since, priority, match);
    return systemctl_read_output(&command, NULL);
}

/* Quotes the line of the service's output that best explains its exit. Without one it quotes
 * systemd's first error, which says why it could not run the program, or else its last warning. */
static const char *quote_journal(const struct watch *watch, char text[FAULT_MAX])
{
    char own[HOST_WORD_MAX + 20], about[HOST_WORD_MAX + 20], line[FAULT_MAX] = "";
    snprintf(own, sizeof own, "_SYSTEMD_UNIT=%s", watch->unit);
    snprintf(about, sizeof about, "--unit=%s", watch->unit);
    const struct {
        const char *match, *priority;
        bool takes_first;
    } sources[] = {{own, "--priority=debug", false},
                   {about, "--priority=err", true},
                   {about, "--priority=warning", false}};
    for (size_t i = 0; i < sizeof sources / sizeof *sources && !*line; i++) {
        char *output = read_journal(watch, sources[i].match, sources[i].priority);
        if (output && sources[i].takes_first)
            output[strcspn(output, "\n")] = '\0';
        if (output)
            text_fit(line, sizeof line, "%s", node_words_find_in_text(output).quote);
        free(output);
    }
    return quote_line(line, text);
}

/* Quotes why the agent's node has exited. The agent reports only a start that has failed at
 * once. */
static const char *quote_exit(const struct watch *watch, char text[FAULT_MAX])
{
    if (*watch->report)
        return text_fit(text, FAULT_MAX, ": %s", watch->report);
    const char *dir = settings_text(watch->takeover->settings, SETTING_AGENT_DIR);
    return quote_line(node_output_read_last_words(dir, watch->log_size).quote, text);
}

static void explain_failure(const struct watch *watch, enum takeover_outcome outcome,
                            struct fault *why)
{
    char quoted[FAULT_MAX];
    if (outcome == TAKEOVER_SERVICE_FAILS || watch->goal == TAKEOVER_TO_UNIT)
        (void)fault_set(why,
                        "%.60s does not keep running%s; `journalctl -u %.60s -n 30` shows more",
                        watch->unit, quote_journal(watch, quoted), watch->unit);
    else
        (void)fault_set(why, "the node %s under the agent%.320s",
                        outcome == TAKEOVER_NODE_EXITS ? "keeps exiting" : "does not start",
                        quote_exit(watch, quoted));
}

static void explain_outcome(const struct watch *watch, enum takeover_outcome outcome,
                            struct fault *why)
{
    const struct takeover *takeover = watch->takeover;
    if (outcome >= TAKEOVER_SERVICE_FAILS)
        explain_failure(watch, outcome, why);
    else if (outcome == TAKEOVER_STUCK)
        (void)fault_set(why,
                        "%.60s is running, but %lld minutes have passed while %s; "
                        "`journalctl -u %.60s -n 30` shows more",
                        watch->unit, (long long)((zclock_mono() - watch->began_ms) / 60000),
                        describe_wait(watch), watch->unit);
    else if (outcome == TAKEOVER_HELD_DOWN)
        (void)fault_set(why, "the agent keeps the node down: %s",
                        start_is_allowed(takeover->answer) ? "the chain has halted for an upgrade"
                                                           : start_gate_explain(takeover->answer));
    else if (!watch->progress.awaits_node)
        (void)fault_set(why, "%.100s is running%s", watch->unit,
                        takeover->has_past ? "" : ", and the node was not restarted");
    else if (outcome == TAKEOVER_RESTS)
        (void)fault_set(
            why, "%.100s runs the node, which is in sync at block %lld and waits for the next",
            watch->unit, (long long)watch->height);
    else
        (void)fault_set(why, "%.100s runs the node, and %s", watch->unit,
                        watch->progress.has_signed ? "the validator signs" : "it takes blocks");
}

static int64_t measure_excuse_ms(const struct takeover *takeover)
{
    if (!*takeover->node.home)
        return 0;
    RIGHTS_FOR(takeover->node.home);
    return BLOCK_MS_MAX * (int64_t)node_options_read_double_sign_check(takeover->node.home);
}

enum takeover_outcome takeover_wait(struct takeover *takeover, enum takeover_goal goal,
                                    struct fault *why)
{
    bool is_agents = goal == TAKEOVER_TO_AGENT;
    struct watch watch = {.takeover = takeover,
                          .goal = goal,
                          .unit = is_agents ? takeover->agent_unit : in_list(takeover->units, 0),
                          .began_ms = zclock_mono(),
                          .excused_until_ms = zclock_mono() + measure_excuse_ms(takeover),
                          .first_height = -1,
                          .height = -1};
    watch.log_size = node_output_measure(settings_text(takeover->settings, SETTING_AGENT_DIR));
    watch.progress.awaits_node = *takeover->node.home && takeover->has_past;
    if (*takeover->node.home)
        (void)has_node_exited(&watch); /* The file can be from long ago. */
    for (;; zclock_sleep(LOOK_MS)) {
        look_at_service(&watch);
        if (is_agents)
            look_at_agent(&watch);
        if (is_agents && *takeover->node.home && !takeover_runs_agents_node(takeover))
            watch.progress.awaits_node = true;
        if (watch.progress.awaits_node)
            look_at_node(&watch);
        enum takeover_outcome outcome = takeover_judge_progress(&takeover->past, &watch.progress);
        if (outcome != TAKEOVER_WAITS) {
            explain_outcome(&watch, outcome, why);
            return outcome;
        }
        if (describe_wait(&watch) != watch.said)
            takeover_say(takeover, "%s", watch.said = describe_wait(&watch));
    }
}
