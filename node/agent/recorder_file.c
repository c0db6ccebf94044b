/* Keeps what has begun and not ended in EVENTS_OPEN_FILE, so that the next agent continues to count
 * (recorder.h). `stagger history` reads it too.
 *
 * Its `clock` lets the recorder's clock run on: by the monotonic clock within one boot, and by the
 * host's clock across a boot. */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/base/disk.h"
#include "node/base/json_secret.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

static const char *const work_keys[WORK_PLACE_COUNT] = {"work", "next_restart", "next_maintenance",
                                                        "on_trial"};

/* Returns a new reference to a part of the saved object, or `empty` if it is not of that type. */
static json_t *take_part(const json_t *saved, const char *key, json_t *empty)
{
    json_t *part = json_object_get(saved, key);
    if (!part || json_typeof(part) != json_typeof(empty))
        return empty;
    json_decref(empty);
    return json_incref(part);
}

/* --- work --- */

static json_t *build_work_json(const struct piece *work)
{
    return json_pack("{s:o, s:o, s:I, s:I, s:b, s:b, s:b, s:b, s:b, s:I, s:i}", "result",
                     json_copy_masked(work->result), "request_id", json_number(work->request_id),
                     "began_ms", (json_int_t)work->began_ms, "step_count",
                     (json_int_t)work->step_count, "has_touched_node", work->has_touched_node,
                     "has_started_node", work->has_started_node, "has_worked", work->has_worked,
                     "has_restored", work->has_restored, "is_plain_restart", work->is_plain_restart,
                     "failure_gist", (json_int_t)work->failure_gist, "state", (int)work->state);
}

static struct piece parse_work(const json_t *object)
{
    json_t *result = json_object_get(object, "result");
    const int64_t began_ms = in_number(object, "began_ms");
    return (struct piece){.result = json_is_object(result) ? json_incref(result) : nullptr,
                          .request_id = (uint64_t)in_number(object, "request_id"),
                          .began_ms = began_ms ? began_ms : events_read_time_ms(result, "began"),
                          .step_count = in_number(object, "step_count"),
                          .has_touched_node = in_bool(object, "has_touched_node"),
                          .has_started_node = in_bool(object, "has_started_node"),
                          .has_worked = in_bool(object, "has_worked"),
                          .has_restored = in_bool(object, "has_restored"),
                          .is_plain_restart = in_bool(object, "is_plain_restart"),
                          .failure_gist = (uint32_t)in_number(object, "failure_gist"),
                          .state = (enum coord_state)in_number(object, "state")};
}

/* --- the incident --- */

static json_t *build_incident_json(const struct incident_record *incident)
{
    return json_pack(
        "{s:o, s:i, s:b, s:b, s:b, s:I, s:o, s:I, s:o}", "end", json_copy_masked(incident->end),
        "rank", (int)incident->rank, "is_paged", incident->is_paged, "has_node_stopped",
        incident->has_node_stopped, "is_announced", incident->is_announced, "since_ms",
        (json_int_t)incident->since_ms, "since_height", json_number(incident->since_height),
        "until_ms", (json_int_t)incident->until_ms, "until_height",
        json_number(incident->until_height));
}

static struct incident_record parse_incident(const json_t *object)
{
    json_t *end = json_object_get(object, "end");
    if (in_number(end, "incident") == 0 || !*in_text(end, "cause") || !*in_text(end, "headline"))
        return (struct incident_record){};
    return (struct incident_record){.end = json_incref(end),
                                    .rank = (enum cause_rank)in_number(object, "rank"),
                                    .is_paged = in_bool(object, "is_paged"),
                                    .has_node_stopped = in_bool(object, "has_node_stopped"),
                                    .is_announced = in_bool(object, "is_announced"),
                                    .is_inherited = true,
                                    .since_ms = in_number(object, "since_ms"),
                                    .since_height = (uint64_t)in_number(object, "since_height"),
                                    .until_ms = in_number(object, "until_ms"),
                                    .until_height = (uint64_t)in_number(object, "until_height")};
}

/* --- blocks --- */

static json_t *build_blocks_json(const struct block_count *blocks)
{
    json_t *object = json_pack(
        "{s:o, s:I, s:b, s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "height",
        json_number(blocks->height), "time_ms", (json_int_t)blocks->time_ms, "is_member",
        blocks->is_member, "is_missed", blocks->is_missed, "watched_ms",
        (json_int_t)blocks->watched_ms, "missed", (json_int_t)blocks->missed, "missed_since_ms",
        (json_int_t)blocks->missed_since_ms, "missed_in_work", (json_int_t)blocks->missed_by.work,
        "missed_in_incident", (json_int_t)blocks->missed_by.incident, "signed",
        (json_int_t)blocks->signed_count, "due", (json_int_t)blocks->due_count, "due_since_ms",
        (json_int_t)blocks->due_since_ms);
    json_set(object, "is_behind",
             json_boolean(blocks->height < blocks->gap.end ||
                          (blocks->height == 0 && blocks->time_ms != 0)));
    json_set(object, "payer",
             json_pack("{s:I, s:I}", "incident", (json_int_t)blocks->payer.incident, "work",
                       (json_int_t)blocks->payer.work));
    json_set(object, "run",
             json_pack("{s:I, s:I, s:I}", "missed", (json_int_t)blocks->run.missed, "out_ms",
                       (json_int_t)blocks->run.out_ms, "since_ms",
                       (json_int_t)blocks->run.since_ms));
    return object;
}

static struct block_count parse_blocks(const json_t *object)
{
    const json_t *payer = json_object_get(object, "payer"), *run = json_object_get(object, "run");
    return (struct block_count){
        .height = (uint64_t)in_number(object, "height"),
        .time_ms = in_number(object, "time_ms"),
        .is_member = in_bool(object, "is_member"),
        .is_missed = in_bool(object, "is_missed"),
        .payer = {.incident = in_number(payer, "incident"), .work = in_number(payer, "work")},
        .run = {.missed = in_number(run, "missed"),
                .out_ms = in_number(run, "out_ms"),
                .since_ms = in_number(run, "since_ms")},
        .watched_ms = in_number(object, "watched_ms"),
        .missed = in_number(object, "missed"),
        .missed_since_ms = in_number(object, "missed_since_ms"),
        .missed_by = {.incident = in_number(object, "missed_in_incident"),
                      .work = in_number(object, "missed_in_work")},
        .signed_count = in_number(object, "signed"),
        .due_count = in_number(object, "due"),
        .due_since_ms = in_number(object, "due_since_ms")};
}

/* Records a gap that 0.8.0 has left unread. That release has counted the later blocks first. */
static void record_older_gap(struct agent *agent, const json_t *gap)
{
    const int64_t count = in_number(gap, "end") - in_number(gap, "next");
    if (count > 0)
        recorder_write_event(agent, "unseen",
                             json_pack("{s:o, s:o, s:I}", "since",
                                       events_build_time_json(in_number(gap, "since_ms")), "until",
                                       events_build_time_json(in_number(gap, "until_ms")), "blocks",
                                       (json_int_t)count));
}

static void follow_counted_time(void *owner, json_t *event)
{
    int64_t *counted_ms = owner;
    if (*counted_ms == 0 || events_is_count_whole(event))
        *counted_ms = events_read_time_ms(event, "time");
}

/* Returns the Unix time up to which the events have all counts, or 0 if there is no event. */
static int64_t find_counted_time_ms(const struct agent *agent)
{
    int64_t counted_ms = 0;
    uint64_t skipped = 0;
    struct fault unused;
    return events_read(agent_dir(agent), follow_counted_time, &counted_ms, &skipped, &unused)
               ? counted_ms
               : 0;
}

/* --- the node --- */

static json_t *build_node_json(const struct node_record *node, int64_t now_ms)
{
    const int64_t down_until_ms = node->unwatched_ms != 0 ? node->unwatched_ms : now_ms;
    const int64_t stop_ms = node->unwatched_stop_ms != 0 ? node->unwatched_stop_ms : node->stop_ms;
    return json_pack("{s:I, s:I, s:I, s:o, s:o, s:o, s:s, s:{s:i, s:o, s:o}}", "stop_began_ms",
                     (json_int_t)stop_ms, "down_since_ms", (json_int_t)node->down_ms,
                     "down_until_ms", (json_int_t)(node->down_ms != 0 ? down_until_ms : 0), "name",
                     json_text(node->name), "reported", json_text(node->reported), "stamp",
                     json_fingerprint(node->digest.stamp), "sha256", node->digest.sha256, "process",
                     "pid", (int)node->process.pid, "start", json_number(node->process.start),
                     "boot", json_text(node->process.boot));
}

static void parse_node(const json_t *object, bool has_booted, struct node_record *node)
{
    const json_t *process = json_object_get(object, "process");
    node->down_ms = in_number(object, "down_since_ms");
    node->unwatched_ms = in_number(object, "down_until_ms");
    node->process.pid = (pid_t)in_number(process, "pid");
    node->process.start = (uint64_t)in_number(process, "start");
    text_fit(node->process.boot, sizeof node->process.boot, "%s", in_text(process, "boot"));
    int OPENED survivor = node->process.pid > 0 ? identity_open(&node->process) : -1;
    node->unwatched_stop_ms = survivor >= 0 ? 0 : in_number(object, "stop_began_ms");
    const bool was_running = node->down_ms == 0 && node->unwatched_stop_ms == 0;
    if (was_running && survivor < 0 && (has_booted || node->process.pid > 0))
        node->unseen_stop = has_booted ? UNSEEN_HOST_DOWN : UNSEEN_NODE_STOP;
    node->digest.stamp = in_fingerprint(object, "stamp");
    text_fit(node->name, sizeof node->name, "%s", in_text(object, "name"));
    text_fit(node->reported, sizeof node->reported, "%s", in_text(object, "reported"));
    text_fit(node->digest.sha256, sizeof node->digest.sha256, "%s", in_text(object, "sha256"));
}

/* --- the whole --- */

void recorder_save_file(struct agent *agent, bool is_stopped)
{
    struct recorder *recorder = agent->recorder;
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    json_t *object = json_pack(
        "{s:i, s:b, s:s, s:{s:I, s:I}, s:o, s:o, s:O, s:O, s:o}", "version", EVENTS_VERSION,
        "is_stopped", is_stopped, "boot", boot, "clock", "base_ms",
        (json_int_t)recorder->clock_base_ms, "behind_ms",
        (json_int_t)recorder_to_unix_ms(recorder, 0), "blocks",
        build_blocks_json(&recorder->blocks), "node",
        build_node_json(&recorder->node, recorder_now_ms(recorder)), "problems", recorder->problems,
        "unread_works", recorder->unread_works, "upgrades", json_copy_masked(recorder->upgrades));
    if (recorder->incident.end)
        json_set(object, "incident", build_incident_json(&recorder->incident));
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        if (recorder->works[place].result)
            json_set(object, work_keys[place], build_work_json(&recorder->works[place]));
    (void)!events_save_open(agent_dir(agent), object); /* the next beats try again */
    recorder->has_changed = false;
    recorder->saved_ms = zclock_mono();
}

static int64_t find_clock_base_ms(const json_t *clock, bool has_booted)
{
    if (clock && !has_booted)
        return in_number(clock, "base_ms");
    return agent_now().ms - in_number(clock, "behind_ms") - zclock_mono();
}

const char *recorder_load_file(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    json_auto_t *file = json_load(agent_dir(agent), EVENTS_OPEN_FILE);
    const json_t *saved = in_number(file, "version") == EVENTS_VERSION ? file : nullptr;
    const json_t *blocks = json_object_get(saved, "blocks");
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    const bool has_booted = saved && !events_has_text(saved, "boot", boot);
    recorder->clock_base_ms = find_clock_base_ms(json_object_get(saved, "clock"), has_booted);
    recorder->unread_works = take_part(saved, "unread_works", json_array());
    recorder->upgrades = take_part(saved, "upgrades", json_array());
    recorder->problems = take_part(saved, "problems", json_object());
    recorder->incident = parse_incident(json_object_get(saved, "incident"));
    recorder->blocks = parse_blocks(blocks);
    recorder->node.opened_ms = recorder_now_ms(recorder);
    parse_node(json_object_get(saved, "node"), has_booted, &recorder->node);
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        recorder->works[place] = parse_work(json_object_get(saved, work_keys[place]));
    if (!saved)
        recorder->blocks.watched_ms = recorder->blocks.time_ms = find_counted_time_ms(agent);
    recorder->is_first_start = recorder->blocks.time_ms == 0;
    if (recorder->blocks.watched_ms == 0)
        recorder->blocks.watched_ms = recorder->node.opened_ms;
    record_older_gap(agent, json_object_get(blocks, "gap"));
    if (!saved)
        return "first";
    if (has_booted)
        return "after-boot";
    return in_bool(saved, "is_stopped") ? "after-stop" : "after-crash";
}
