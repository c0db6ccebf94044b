/* Records when the node stops and answers again, and which version it has (recorder.h). */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/base/disk.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define FIRST_ANSWER_MS 5000 /* a node that answers a new agent later was not up before it */
#define EVIDENCE_MS 30000    /* for which a new agent looks for the end of a downtime */
#define IMAGE_ID_PREFIX "sha256:"

/* --- the version --- */

/* Finds the installed binary, or else the one that the node's process runs. */
static bool find_binary(const struct agent *agent, char path[COSMOVISOR_PATH_MAX])
{
    struct cosmovisor tree;
    int pid = agent->guard.loaded.process.pid;
    if (cosmovisor_find(&tree, agent->settings, NULL) && cosmovisor_binary(&tree, NULL, path, NULL))
        return true;
    text_fit(path, COSMOVISOR_PATH_MAX, "/proc/%d/exe", pid);
    return pid > 0 && agent->recorder->node.down_ms == 0;
}

static void update_digest(const struct agent *agent, struct digest *digest)
{
    char path[COSMOVISOR_PATH_MAX];
    if (runtime_traits(agent->runtime)->takes_image) {
        const char *id = strstr(runtime_version(agent->runtime), IMAGE_ID_PREFIX);
        text_fit(digest->sha256, sizeof digest->sha256, "%s",
                 id ? id + strlen(IMAGE_ID_PREFIX) : "");
    } else if (find_binary(agent, path)) {
        digest_update(digest, path);
    } else if (agent->node.step == STEP_REINIT || agent->node.step == STEP_START) {
        *digest = (struct digest){0};
    }
}

void recorder_look_at_version(struct agent *agent)
{
    struct node_record *node = &agent->recorder->node;
    if (!agent->runtime)
        return;
    const char *name = runtime_installed(agent->runtime);
    const uint64_t stamp = node->digest.stamp;
    update_digest(agent, &node->digest);
    if (strcmp(name, node->name) != 0 || stamp != node->digest.stamp)
        node->reported[0] = '\0';
    text_fit(node->name, sizeof node->name, "%s", name);
    if (node->down_ms == 0 && agent->vitals.run.answers && *vitals_get_version(&agent->vitals))
        text_fit(node->reported, sizeof node->reported, "%s", vitals_get_version(&agent->vitals));
}

json_t *recorder_build_version_json(const struct recorder *recorder)
{
    const struct node_record *node = &recorder->node;
    return json_pack("{s:o, s:o, s:o}", "name", json_some(node->name), "reported",
                     json_some(node->reported), "sha256", json_some(node->digest.sha256));
}

const char *recorder_get_sha256(const struct agent *agent)
{
    return agent->recorder ? agent->recorder->node.digest.sha256 : "";
}

/* --- stops and starts --- */

static json_t *build_node_event_json(const struct agent *agent, const char *change, const char *why)
{
    const char *name = agent->runtime ? runtime_installed(agent->runtime) : "";
    const json_t *work = recorder_find_costly_work(agent->recorder);
    return json_pack("{s:s, s:s, s:o, s:O*}", "change", change, "why", why, "node_version",
                     json_some(*name ? name : vitals_get_version(&agent->vitals)), "work",
                     json_object_get(work, "work"));
}

static void add_downtime_until(const struct recorder *recorder, int64_t until_ms)
{
    const struct node_record *node = &recorder->node;
    const struct piece *work = &recorder->works[WORK_CURRENT];
    int64_t since_ms = node->down_ms > work->began_ms ? node->down_ms : work->began_ms;
    if (node->down_ms != 0 && since_ms < until_ms)
        recorder_add_number(work->result, "down_ms", until_ms - since_ms);
}

void recorder_add_downtime(const struct recorder *recorder)
{
    add_downtime_until(recorder, recorder_now_ms(recorder));
}

static void note_node_up(struct agent *agent, int64_t up_ms)
{
    struct node_record *node = &agent->recorder->node;
    json_t *work = recorder_find_costly_work(agent->recorder);
    json_t *fields = build_node_event_json(agent, "starts", work ? "work" : "recovery");
    json_set(fields, "down_ms", json_integer(up_ms > node->down_ms ? up_ms - node->down_ms : 0));
    if (work)
        add_downtime_until(agent->recorder, up_ms);
    node->down_ms = node->unwatched_ms = node->answered_ms = 0;
    recorder_write_event(agent, "node", fields);
}

static void note_node_down(struct agent *agent, const char *why, const char *quote, int64_t for_ms)
{
    struct node_record *node = &agent->recorder->node;
    if (node->answered_ms != 0)
        note_node_up(agent, node->answered_ms);
    node->unwatched_ms = 0;
    node->process.pid = 0;
    if (node->down_ms != 0)
        return;
    node->down_ms = recorder_now_ms(agent->recorder) - for_ms;
    if (node->unwatched_stop_ms != 0)
        node->down_ms = node->unwatched_stop_ms;
    node->unwatched_stop_ms = node->stop_ms = 0;
    json_t *fields = build_node_event_json(agent, "stops", why);
    if (*quote)
        json_set(fields, "quote", recorder_build_quote_json(quote));
    recorder_write_event(agent, "node", fields);
}

/* Returns for how long the node has given no answer, or 0. A node that has frozen has given none
 * since its latest one, long before a question times out. */
static int64_t measure_silence_ms(const struct vitals *vitals)
{
    int64_t since_ms = vitals->unanswered_ms;
    if (vitals->run.answers || since_ms == 0)
        return 0;
    if (vitals->run.answered_ms != 0 && vitals->run.silence == VITALS_SILENCE_SLOW &&
        vitals->outage.since_ms != 0)
        since_ms = vitals->run.answered_ms;
    return zclock_mono() -
           (vitals->run.answered_ms > since_ms ? vitals->run.answered_ms : since_ms);
}

void recorder_note_node_down(struct agent *agent, const char *why, const char *quote)
{
    note_node_down(agent, why, quote, measure_silence_ms(&agent->vitals));
}

void recorder_take_exit(struct agent *agent, const char *text)
{
    if (!agent->recorder)
        return;
    const json_t *work = recorder_find_costly_work(agent->recorder);
    bool is_failure =
        work && !events_has_text(work, "kind", "maintenance") &&
        !(events_has_text(work, "kind", "upgrade") && agent->owner.life.owed != STEP_NONE);
    recorder_note_node_down(agent, "exit", is_failure ? "" : text);
    if (is_failure)
        recorder_note_failure(agent, "run", text);
    recorder_save(agent);
}

void recorder_follow_node(struct agent *agent)
{
    struct node_record *node = &agent->recorder->node;
    const int64_t now_ms = recorder_now_ms(agent->recorder);
    /* A node that has never answered has not stopped, and a new agent has yet to ask it. */
    bool is_known = agent->recorder->blocks.height > 0 &&
                    (agent->turn.started || agent_measure_trouble_ms(agent) > 0);
    const struct vitals *vitals = &agent->vitals;
    const bool works = vitals_is_node_up(vitals);
    /* Until a rollback starts the node, it is the failed version that still answers. */
    bool is_up = works && (agent->node.step != STEP_RESTORE || runtime_is_starting(agent->runtime));
    if (node->answered_ms == 0 && now_ms - node->opened_ms > FIRST_ANSWER_MS)
        node->unwatched_ms = 0;
    if (node->down_ms != 0 && node->answered_ms == 0 && is_up) {
        if (node->unwatched_ms != 0)
            node->answered_ms = now_ms; /* recorder_find_unseen_starts() finds out since when */
        else
            note_node_up(agent, now_ms);
    }
    if (agent->vitals.run.answers)
        node->unwatched_stop_ms = 0;
    if (works || vitals->unanswered_ms == 0 || !is_known || node->down_ms != 0)
        return;
    if (agent->node.step == STEP_STOP || agent_is_in_maintenance(agent))
        recorder_note_node_down(agent, "work", "");
    else if (measure_silence_ms(vitals) >= vitals_get_limit_ms(vitals, VITALS_BROKEN_LIMIT))
        recorder_note_node_down(agent, "no-answer", "");
}

/* --- starts that no agent has seen --- */

/* Returns the node's process if that is known and still runs, or NULL. */
static const struct identity *find_process(const struct agent *agent)
{
    const struct identity *process = &agent->guard.loaded.process;
    int OPENED handle = process->pid > 0 ? identity_open(process) : -1;
    return handle >= 0 ? process : NULL;
}

/* The node that runs now must have started within that time, if its process is known. */
enum unseen_stop recorder_find_unseen_stop(const struct agent *agent, int64_t since_ms,
                                           int64_t until_ms)
{
    const struct recorder *recorder = agent->recorder;
    const struct identity *process = find_process(agent);
    const int64_t start_ms =
        process ? recorder_from_unix_ms(recorder, identity_find_start_ms(process)) : until_ms;
    const bool is_before_agent = since_ms < recorder->node.opened_ms + FIRST_ANSWER_MS;
    const bool has_start = start_ms >= since_ms - FIRST_ANSWER_MS && start_ms <= until_ms;
    return is_before_agent && has_start ? recorder->node.unseen_stop : UNSEEN_NOTHING;
}

/* Returns the latest time at which the node is known not to have worked: an agent has seen that,
 * its process had not started, or it has missed a block. */
static int64_t find_last_down_ms(const struct recorder *recorder, const struct identity *process)
{
    const struct node_record *node = &recorder->node;
    const int64_t miss_ms = recorder_from_unix_ms(recorder, recorder->blocks.last_miss_ms);
    int64_t last_ms = recorder_from_unix_ms(recorder, identity_find_start_ms(process));
    if (node->unwatched_ms > last_ms)
        last_ms = node->unwatched_ms;
    if (miss_ms > last_ms)
        last_ms = miss_ms;
    return last_ms < node->answered_ms ? last_ms : node->answered_ms;
}

/* Ends a downtime that was over when this agent started. Without evidence of an earlier end, it has
 * lasted until the first answer. */
static void end_unwatched_downtime(struct agent *agent)
{
    const struct recorder *recorder = agent->recorder;
    const struct identity *process = find_process(agent);
    const int64_t answered_ms = recorder->node.answered_ms;
    bool is_reading = recorder_has_gap(recorder);
    if (process && agent_is_ready(agent) && !is_reading)
        note_node_up(agent, find_last_down_ms(recorder, process));
    else if (!agent->vitals.run.answers || !place_home(agent->settings) ||
             (!is_reading && recorder_now_ms(agent->recorder) - answered_ms >= EVIDENCE_MS))
        note_node_up(agent, answered_ms);
}

/* Records a restart that only the node's new process shows, as after a boot of the host. */
static void follow_process(struct agent *agent)
{
    struct node_record *node = &agent->recorder->node;
    const struct identity *known = &node->process;
    const struct identity *process = &agent->guard.loaded.process;
    bool is_known = process->pid == known->pid && process->start == known->start &&
                    strcmp(process->boot, known->boot) == 0;
    if (is_known || !find_process(agent))
        return;
    if (known->pid != 0) {
        note_node_down(agent, "unseen", "", agent->vitals.silence_ms);
        note_node_up(agent, recorder_now_ms(agent->recorder));
    }
    node->process = *process;
    agent->recorder->has_changed = true;
}

void recorder_find_unseen_starts(struct agent *agent)
{
    if (agent->recorder->node.answered_ms != 0)
        end_unwatched_downtime(agent);
    if (agent->recorder->node.down_ms == 0 && agent->vitals.run.answers)
        follow_process(agent);
}
