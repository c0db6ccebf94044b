/* Writes the events, keeps what is open across a restart, and records the agent's own life and its
 * problems (recorder.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/base/disk.h"
#include "node/base/recent.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define RECENT_EVENTS_MAX 128
#define SAVE_MS 10000 /* blocks that were only signed are saved no more often */
#define VERSION_MS 5000
#define PROBLEM_END_MS 10000 /* a problem that returns sooner has not ended */
#define PROBLEM_KEY_MAX (PROBLEM_SUBJECT_MAX + 64)

/* --- events --- */

/* Writes the events that are not in the file yet, as far as the disk takes them. */
static bool write_unwritten_events(struct agent *agent, struct fault *fault)
{
    struct recorder *recorder = agent->recorder;
    for (; recorder->unwritten_count > 0; recorder->unwritten_count--) {
        size_t index = json_array_size(recorder->recent) - recorder->unwritten_count;
        if (!events_append(agent_dir(agent), json_array_get(recorder->recent, index), fault))
            return false;
    }
    return true;
}

void recorder_write_event(struct agent *agent, const char *type, json_t *fields)
{
    struct recorder *recorder = agent->recorder;
    json_t *event = events_create(type, agent_now().ms, recorder->blocks.height);
    bool was_failing = recorder->unwritten_count > 0;
    struct fault fault;
    json_object_update_new(event, events_hide_secrets(fields));
    json_decref(fields);
    if (json_array_size(recorder->recent) == RECENT_EVENTS_MAX)
        json_array_remove(recorder->recent, 0);
    json_array_append_new(recorder->recent, event);
    recorder->event_count++;
    recorder->unwritten_count += recorder->unwritten_count < RECENT_EVENTS_MAX;
    recorder->has_changed = true;
    if (!write_unwritten_events(agent, &fault) && !was_failing)
        agent_say(agent, LEVEL_UNUSUAL, "%s; the agent keeps the latest events until it can be",
                  fault.text);
}

uint64_t recorder_count_events(const struct agent *agent)
{
    return agent->recorder ? agent->recorder->event_count : 0;
}

json_t *recorder_list_events_since(const struct agent *agent, uint64_t count)
{
    const json_t *recent = agent->recorder ? agent->recorder->recent : NULL;
    uint64_t wanted = recorder_count_events(agent) - count;
    size_t size = json_array_size(recent);
    json_t *list = json_array();
    for (size_t i = wanted < size ? size - wanted : 0; i < size; i++)
        json_array_append(list, json_array_get(recent, i));
    return list;
}

json_t *recorder_list_unwritten_events(const struct agent *agent)
{
    size_t count = agent->recorder ? agent->recorder->unwritten_count : 0;
    return recorder_list_events_since(agent, recorder_count_events(agent) - count);
}

json_t *recorder_build_quote_json(const char *text)
{
    return *text ? json_pack("{s:s, s:o}", "from", "driver", "text", json_text(text)) : NULL;
}

void recorder_add_number(json_t *object, const char *key, int64_t more)
{
    json_set(object, key, json_integer(in_number(object, key) + more));
}

/* --- what is open --- */

static const char *const work_keys[WORK_PLACE_COUNT] = {"work", "next_restart", "next_maintenance",
                                                        "on_trial"};

static json_t *build_work_json(const struct piece *work)
{
    return json_pack("{s:o, s:o, s:I, s:b, s:b, s:b, s:I, s:i}", "result",
                     events_hide_secrets(work->result), "request_id", json_number(work->request_id),
                     "step_count", (json_int_t)work->step_count, "has_touched_node",
                     work->has_touched_node, "has_restored", work->has_restored, "is_plain_restart",
                     work->is_plain_restart, "failure_gist", (json_int_t)work->failure_gist,
                     "state", (int)work->state);
}

static struct piece parse_work(const json_t *object)
{
    json_t *result = json_object_get(object, "result");
    return (struct piece){.result = json_is_object(result) ? json_incref(result) : NULL,
                          .request_id = (uint64_t)in_number(object, "request_id"),
                          .step_count = in_number(object, "step_count"),
                          .has_touched_node = in_bool(object, "has_touched_node"),
                          .has_restored = in_bool(object, "has_restored"),
                          .is_plain_restart = in_bool(object, "is_plain_restart"),
                          .failure_gist = (uint32_t)in_number(object, "failure_gist"),
                          .state = (enum coord_state)in_number(object, "state")};
}

static json_t *build_blocks_json(const struct block_count *blocks)
{
    const struct block_gap *gap = &blocks->gap;
    return json_pack("{s:I, s:o, s:I, s:b, s:I, s:I, s:I, s:{s:o, s:o, s:I, s:I}}",
                     "missed_in_work", (json_int_t)blocks->missed_in_work, "height",
                     json_number(blocks->height), "time_ms", (json_int_t)blocks->time_ms,
                     "is_member", blocks->is_member, "watched_ms", (json_int_t)blocks->watched_ms,
                     "missed", (json_int_t)blocks->missed, "missed_since_ms",
                     (json_int_t)blocks->missed_since_ms, "gap", "next", json_number(gap->next),
                     "end", json_number(gap->end), "since_ms", (json_int_t)gap->since_ms,
                     "until_ms", (json_int_t)gap->until_ms);
}

static struct block_count parse_blocks(const json_t *object)
{
    const json_t *gap = json_object_get(object, "gap");
    return (struct block_count){.height = (uint64_t)in_number(object, "height"),
                                .time_ms = in_number(object, "time_ms"),
                                .is_member = in_bool(object, "is_member"),
                                .watched_ms = in_number(object, "watched_ms"),
                                .missed = in_number(object, "missed"),
                                .missed_since_ms = in_number(object, "missed_since_ms"),
                                .missed_in_work = in_number(object, "missed_in_work"),
                                .gap = {.next = (uint64_t)in_number(gap, "next"),
                                        .end = (uint64_t)in_number(gap, "end"),
                                        .since_ms = in_number(gap, "since_ms"),
                                        .until_ms = in_number(gap, "until_ms")}};
}

static json_t *build_node_json(const struct node_record *node)
{
    const int64_t down_until_ms = node->unwatched_ms != 0 ? node->unwatched_ms : agent_now().ms;
    const int64_t stop_ms = node->unwatched_stop_ms != 0 ? node->unwatched_stop_ms : node->stop_ms;
    return json_pack("{s:I, s:I, s:I, s:o, s:o, s:o, s:s, s:{s:i, s:o, s:o}}", "stop_began_ms",
                     (json_int_t)stop_ms, "down_since_ms", (json_int_t)node->down_ms,
                     "down_until_ms", (json_int_t)(node->down_ms != 0 ? down_until_ms : 0), "name",
                     json_text(node->name), "reported", json_text(node->reported), "stamp",
                     json_fingerprint(node->digest.stamp), "sha256", node->digest.sha256, "process",
                     "pid", (int)node->process.pid, "start", json_number(node->process.start),
                     "boot", json_text(node->process.boot));
}

static void parse_node(const json_t *object, struct node_record *node)
{
    const json_t *process = json_object_get(object, "process");
    node->opened_ms = agent_now().ms;
    node->down_ms = in_number(object, "down_since_ms");
    node->unwatched_ms = in_number(object, "down_until_ms");
    node->process.pid = (pid_t)in_number(process, "pid");
    node->process.start = (uint64_t)in_number(process, "start");
    text_fit(node->process.boot, sizeof node->process.boot, "%s", in_text(process, "boot"));
    int OPENED survivor = node->process.pid > 0 ? identity_open(&node->process) : -1;
    node->unwatched_stop_ms = survivor >= 0 ? 0 : in_number(object, "stop_began_ms");
    node->digest.stamp = in_fingerprint(object, "stamp");
    text_fit(node->name, sizeof node->name, "%s", in_text(object, "name"));
    text_fit(node->reported, sizeof node->reported, "%s", in_text(object, "reported"));
    text_fit(node->digest.sha256, sizeof node->digest.sha256, "%s", in_text(object, "sha256"));
}

static void save_open_things(struct agent *agent, bool is_stopped)
{
    struct recorder *recorder = agent->recorder;
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    json_t *object =
        json_pack("{s:i, s:b, s:s, s:o, s:o, s:o}", "version", EVENTS_VERSION, "is_stopped",
                  is_stopped, "boot", boot, "blocks", build_blocks_json(&recorder->blocks), "node",
                  build_node_json(&recorder->node), "problems", json_incref(recorder->problems));
    json_set(object, "unread_works", json_incref(recorder->unread_works));
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        if (recorder->works[place].result)
            json_set(object, work_keys[place], build_work_json(&recorder->works[place]));
    (void)!events_save_open(agent_dir(agent), object); /* the next beats try again */
    recorder->has_changed = false;
    recorder->saved_ms = zclock_mono();
}

void recorder_save(struct agent *agent)
{
    if (agent->recorder->has_changed)
        save_open_things(agent, false);
}

/* --- the agent's life --- */

static void write_agent_event(struct agent *agent, const char *change, const char *why)
{
    recorder_write_event(agent, "agent",
                         json_pack("{s:s, s:s, s:s}", "change", change, "agent_version",
                                   STAGGER_VERSION, "why", why));
}

static const char *explain_start(const json_t *saved)
{
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    if (!saved)
        return "first";
    if (!events_has_text(saved, "boot", boot))
        return "after-boot";
    return in_bool(saved, "is_stopped") ? "after-stop" : "after-crash";
}

void recorder_open(struct agent *agent)
{
    struct recorder *recorder = agent->recorder = calloc(1, sizeof *recorder);
    json_auto_t *file = json_load(agent_dir(agent), EVENTS_OPEN_FILE);
    const json_t *saved = in_number(file, "version") == EVENTS_VERSION ? file : NULL;
    json_t *problems = json_object_get(saved, "problems");
    json_t *unread = json_object_get(saved, "unread_works");
    assert(recorder);
    recorder->unread_works = json_is_array(unread) ? json_incref(unread) : json_array();
    recorder->recent = json_array();
    recorder->problems = json_is_object(problems) ? json_incref(problems) : json_object();
    recorder->blocks = parse_blocks(json_object_get(saved, "blocks"));
    parse_node(json_object_get(saved, "node"), &recorder->node);
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        recorder->works[place] = parse_work(json_object_get(saved, work_keys[place]));
    if (recorder->blocks.watched_ms == 0)
        recorder->blocks.watched_ms = agent_now().ms;
    write_agent_event(agent, "starts", explain_start(saved));
    recorder_save(agent);
}

void recorder_close(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    if (!recorder)
        return;
    if (recorder->blocks.gap.ticket != 0)
        rpc_cancel(agent->rpc, recorder->blocks.gap.ticket);
    recorder_write_misses(agent, true);
    write_agent_event(agent, "stops", agent->instance.restarts ? "renewal" : "signal");
    save_open_things(agent, true);
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        json_decref(recorder->works[place].result);
    json_decref(recorder->unread_works);
    json_decref(recorder->problems);
    json_decref(recorder->recent);
    free(recorder);
    agent->recorder = NULL;
}

void recorder_poll(struct agent *agent)
{
    if (!agent->recorder)
        return;
    recorder_follow_node(agent);
    recorder_follow_work(agent);
    recorder_save(agent);
}

/* Each piece of work looks at the version itself. Between them it changes only by hand. */
static bool is_version_due(const struct agent *agent)
{
    const struct recorder *recorder = agent->recorder;
    const struct node_record *node = &recorder->node;
    bool is_all_known =
        *node->digest.sha256 && (!agent->vitals.run.answers ||
                                 strcmp(node->reported, vitals_get_version(&agent->vitals)) == 0);
    return !is_all_known || agent->node.step != STEP_NONE ||
           !is_recent(recorder->version_ms, VERSION_MS);
}

void recorder_beat(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    struct fault unused;
    if (!recorder)
        return;
    if (agent_is_following(agent) && !agent->follow.blind &&
        (agent->vitals.run.answers || agent->follow.halted))
        recorder->blocks.watched_ms = agent_now().ms;
    (void)write_unwritten_events(agent, &unused);
    if (agent_is_ready(agent)) /* an idle chain brings no block */
        recorder_count_blocks(agent);
    if (is_version_due(agent)) {
        recorder->version_ms = zclock_mono();
        recorder_look_at_version(agent);
    }
    recorder_read_gap(agent);
    recorder_find_unseen_starts(agent);
    recorder_write_misses(agent, false);
    recorder_drop_waiting_work(agent);
    recorder->has_changed |= zclock_mono() - recorder->saved_ms >= SAVE_MS;
    recorder_poll(agent);
}

/* --- problems --- */

static void write_problem_event(struct agent *agent, const char *change,
                                const struct concern *concern)
{
    json_t *fields =
        json_pack("{s:s, s:s, s:s}", "change", change, "level", message_level_name(concern->level),
                  "kind", message_kind_name(concern->kind));
    json_object_update_new(fields, problem_build_json(&concern->problem));
    recorder_write_event(agent, "problem", fields);
}

/* Returns what the event about the problem's end needs, as a new object. */
static json_t *build_open_problem_json(const struct concern *concern)
{
    const struct problem *problem = &concern->problem;
    char headline[PROBLEM_HEADLINE_MAX];
    json_auto_t *open = json_pack(
        "{s:s, s:s, s:o, s:o*, s:I}", "kind", message_kind_name(concern->kind), "code",
        concern_get_row(concern)->code, "headline",
        json_text(problem_write_headline(problem->code, problem->subject, false, headline)),
        "subject", *problem->subject ? json_text(problem->subject) : NULL, "since_ms",
        (json_int_t)agent_now().ms);
    return events_hide_secrets(open);
}

/* Records a listed concern if it is new or worse, and returns its entry among the open problems. */
static json_t *follow_concern(struct agent *agent, const struct concern *concern)
{
    json_auto_t *fresh = build_open_problem_json(concern);
    char key[PROBLEM_KEY_MAX];
    text_fit(key, sizeof key, "%s %s", in_text(fresh, "code"), in_text(fresh, "subject"));
    json_t *open = json_object_get(agent->recorder->problems, key);
    bool is_worse = concern->level > message_parse_level(in_text(open, "level")) ||
                    concern->problem.stage > in_number(open, "stage");
    if (open && !is_worse)
        return open;
    write_problem_event(agent, open ? "worsens" : "begins", concern);
    if (!open) {
        open = fresh;
        json_object_set_nocheck(agent->recorder->problems, key, open);
    }
    json_set(open, "level", json_string(message_level_name(concern->level)));
    json_set(open, "stage", json_integer(concern->problem.stage));
    return json_object_get(agent->recorder->problems, key);
}

static void write_problem_end(struct agent *agent, json_t *open)
{
    json_t *fields =
        json_pack("{s:s, s:I}", "change", "ends", "lasted_ms",
                  (json_int_t)(in_number(open, "gone_ms") - in_number(open, "since_ms")));
    json_object_update(fields, open);
    json_object_del(fields, "since_ms");
    json_object_del(fields, "gone_ms");
    recorder_write_event(agent, "problem", fields);
}

void recorder_take_concerns(struct agent *agent, const struct concerns *all)
{
    const int64_t now_ms = agent_now().ms;
    const char *key;
    json_t *open;
    void *next;
    if (!agent->recorder)
        return;
    json_object_foreach(agent->recorder->problems, key, open)
    {
        /* What cannot be checked now is not over. */
        unsigned kind = message_parse_kind(in_text(open, "kind"));
        if (!json_object_get(open, "gone_ms") && (kind >= MESSAGE_TEST || all->known >> kind & 1))
            json_set(open, "gone_ms", json_integer(now_ms));
    }
    for (const struct concern *concern = all->list; concern < all->list + all->count; concern++) {
        bool is_early =
            agent->follow.stage == AGENT_CONNECTING && concern->listed_ms < PROBLEM_END_MS;
        if (concern->level > MESSAGE_INFO && !is_early)
            json_object_del(follow_concern(agent, concern), "gone_ms");
    }
    json_object_foreach_safe(agent->recorder->problems, next, key, open)
    {
        if (json_object_get(open, "gone_ms") &&
            now_ms - in_number(open, "gone_ms") >= PROBLEM_END_MS) {
            write_problem_end(agent, open);
            json_object_del(agent->recorder->problems, key);
        }
    }
    recorder_save(agent);
}
