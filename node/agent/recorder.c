/* Writes the events, and records the agent's own life and its problems (recorder.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/base/json_secret.h"
#include "node/base/recent.h"
#include "node/notify/queue.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define RECENT_EVENTS_MAX 128
#define SAVE_MS 10000 /* blocks that were only signed are saved no more often */
#define VERSION_MS 5000
#define PROBLEM_END_MS 10000 /* a problem that returns sooner has not ended */
#define PROBLEM_KEY_MAX (PROBLEM_SUBJECT_MAX + 64)

/* --- the clock --- */

int64_t recorder_now_ms(const struct recorder *recorder)
{
    return recorder->clock_base_ms + zclock_mono();
}

int64_t recorder_to_unix_ms(const struct recorder *recorder, int64_t time_ms)
{
    return time_ms + (agent_now().ms - recorder_now_ms(recorder));
}

int64_t recorder_from_unix_ms(const struct recorder *recorder, int64_t unix_ms)
{
    return unix_ms - (agent_now().ms - recorder_now_ms(recorder));
}

/* An id is a time, so that it differs from earlier ones even if the saved ones are lost. */
int64_t recorder_make_id(struct recorder *recorder)
{
    const int64_t now_ms = recorder_now_ms(recorder);
    recorder->last_id = now_ms > recorder->last_id ? now_ms : recorder->last_id + 1;
    return recorder->last_id;
}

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
    const struct block_count *blocks = &recorder->blocks;
    json_t *event = events_create(type, agent_now().ms,
                                  recorder_has_gap(recorder) ? blocks->gap.end : blocks->height);
    bool was_failing = recorder->unwritten_count > 0;
    struct fault fault;
    json_object_update_new(event, json_copy_masked(fields));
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

void recorder_save(struct agent *agent)
{
    if (agent->recorder->has_changed)
        recorder_save_file(agent, false);
}

/* --- the agent's life --- */

static void write_agent_event(struct agent *agent, const char *change, const char *why)
{
    recorder_write_event(agent, "agent",
                         json_pack("{s:s, s:s, s:s}", "change", change, "agent_version",
                                   STAGGER_VERSION, "why", why));
}

void recorder_open(struct agent *agent)
{
    struct recorder *recorder = agent->recorder = calloc(1, sizeof *recorder);
    assert(recorder);
    recorder->recent = json_array();
    write_agent_event(agent, "starts", recorder_load_file(agent));
    recorder_save(agent);
}

void recorder_close(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    if (!recorder)
        return;
    recorder_forget_gap(agent);
    recorder_follow_upgrades(agent, true); /* a final upgrade replaces the agent at once */
    recorder_write_misses(agent, true);
    write_agent_event(agent, "stops", agent->instance.restarts ? "renewal" : "signal");
    recorder_save_file(agent, true);
    for (int place = 0; place < WORK_PLACE_COUNT; place++)
        json_decref(recorder->works[place].result);
    json_decref(recorder->incident.end);
    json_decref(recorder->upgrades);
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
    recorder_follow_incident(agent);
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

/* Returns whether no block can have been made that is not counted. */
static bool is_count_up_to_date(const struct agent *agent)
{
    const bool sees_chain = agent_is_following(agent) && !agent->follow.blind &&
                            (agent->vitals.run.answers || agent->follow.halted);
    return sees_chain && agent->recorder->blocks.height > 0 && !recorder_has_gap(agent->recorder);
}

void recorder_beat(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    struct fault unused;
    if (!recorder)
        return;
    (void)write_unwritten_events(agent, &unused);
    recorder_follow_upgrades(agent, false);
    if (agent_is_ready(agent)) /* an idle chain brings no block */
        recorder_count_blocks(agent);
    if (is_count_up_to_date(agent))
        recorder->blocks.watched_ms = recorder_now_ms(recorder);
    if (is_version_due(agent)) {
        recorder->version_ms = zclock_mono();
        recorder_look_at_version(agent);
    }
    recorder_read_gap(agent);
    recorder_find_unseen_starts(agent);
    recorder_write_misses(agent, false);
    recorder_write_signed(agent, false);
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
static json_t *build_open_problem_json(const struct concern *concern, int64_t now_ms)
{
    const struct problem *problem = &concern->problem;
    char headline[PROBLEM_HEADLINE_MAX];
    json_auto_t *open = json_pack(
        "{s:s, s:s, s:o, s:o*, s:I}", "kind", message_kind_name(concern->kind), "code",
        concern_get_row(concern)->code, "headline",
        json_text(problem_write_headline(problem->code, problem->subject, false, headline)),
        "subject", *problem->subject ? json_text(problem->subject) : NULL, "since_ms",
        (json_int_t)now_ms);
    return json_copy_masked(open);
}

/* Records a listed concern if it is new or worse, and returns its entry among the open problems. */
static json_t *follow_concern(struct agent *agent, const struct concern *concern)
{
    json_auto_t *fresh = build_open_problem_json(concern, recorder_now_ms(agent->recorder));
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

/* Returns whether the concern might only be that of an agent which is still connecting. One that
 * has lasted long enough to be sent is not. */
static bool is_concern_early(const struct agent *agent, const struct concern *concern)
{
    const int64_t settle_ms = concern->settle_ms != 0 ? concern->settle_ms : MESSAGE_SETTLE_MS;
    const bool is_connecting =
        agent->follow.stage == AGENT_CONNECTING && !agent->instance.suspended;
    return is_connecting && concern->listed_ms < PROBLEM_END_MS && concern->listed_ms < settle_ms;
}

void recorder_take_concerns(struct agent *agent, const struct concerns *all)
{
    const char *key;
    json_t *open;
    void *next;
    if (!agent->recorder)
        return;
    const int64_t now_ms = recorder_now_ms(agent->recorder);
    json_object_foreach(agent->recorder->problems, key, open)
    {
        /* What cannot be checked now is not over. */
        unsigned kind = message_parse_kind(in_text(open, "kind"));
        if (!json_object_get(open, "gone_ms") && (kind >= MESSAGE_TEST || all->known >> kind & 1))
            json_set(open, "gone_ms", json_integer(now_ms));
    }
    for (const struct concern *concern = all->list; concern < all->list + all->count; concern++)
        if (concern->level > MESSAGE_INFO && concern->repeated_kinds == 0 &&
            !is_concern_early(agent, concern))
            json_object_del(follow_concern(agent, concern), "gone_ms");
    recorder_find_cause(agent, all);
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
