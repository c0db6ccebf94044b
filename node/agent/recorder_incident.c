/* Records each incident with its cause (recorder.h). coord/incident.h decides when there is one.
 *
 *     open --> has cost something: its first event --> over: its last blocks --> its last event
 *       +--> over without any cost, or an upgrade explains it: no event
 *
 * An incident that opens again while its last blocks are awaited stays one. So a freeze and the
 * jail that it leads to have one record. */
#include <string.h>

#include "node/agent/recorder_internal.h"

constexpr int64_t LAST_BLOCKS_MS = 60000;  /* in which the agent also learns of a penalty */
constexpr int64_t CLOCK_SLACK_MS = 300000; /* a smaller error of the host's clock is not known */

/* --- the cause --- */

static void set_cause(json_t *end, enum problem_code code, const char *subject)
{
    char headline[PROBLEM_HEADLINE_MAX];
    json_set(end, "cause", json_string(problem_get_row(code)->code));
    json_set(end, "headline", json_text(problem_write_headline(code, subject, false, headline)));
}

static void set_unseen_stop(json_t *end, enum unseen_stop stop)
{
    const bool is_host = stop == UNSEEN_HOST_DOWN;
    json_set(end, "cause", json_string(is_host ? "host-down" : "unseen-stop"));
    json_set(end, "headline",
             json_string(is_host ? "the host has gone down"
                                 : "its node has stopped while no agent ran"));
}

/* Returns whether a cause of this rank replaces the present one, and stores the rank if so. */
static bool raise_rank(struct incident_record *incident, enum cause_rank rank)
{
    if (rank <= incident->rank)
        return false;
    incident->rank = rank;
    return true;
}

static enum cause_rank rank_concern(const struct concern *concern)
{
    const struct problem_row *row = concern_get_row(concern);
    if (concern->level <= MESSAGE_INFO)
        return RANK_NONE;
    switch (concern->problem.code) {
    case PROBLEM_NODE_STARTING:
    case PROBLEM_NODE_IN_REPAIR:
    case PROBLEM_SIGNATURE_AWAITED:
    case PROBLEM_SYNC_UNPROVEN:
    case PROBLEM_AGENT_LACKS_NODE:
    case PROBLEM_AGENT_LACKS_BLOCKS:
    case PROBLEM_FOLLOWER_BEHIND:
    case PROBLEM_NO_BLOCKS:
        return RANK_SYMPTOM;
    case PROBLEM_NODE_DOWN:
    case PROBLEM_NODE_SILENT:
    case PROBLEM_NODE_HANGS:
    case PROBLEM_NODE_STUCK:
    case PROBLEM_NODE_LAGS:
    case PROBLEM_NODE_LEFT_BEHIND:
    case PROBLEM_NODE_EXITS:
    case PROBLEM_CHAIN_STOPPED:
        return RANK_NODE_STATE;
    case PROBLEM_TURN_OVERDUE:
    case PROBLEM_MAINTENANCE_OVERDUE:
    case PROBLEM_SPARE_SILENT:
        return RANK_REASON;
    default:
        break;
    }
    if (row->tells_rows == ROWS_OF_PROGRESS || (row->kind == MESSAGE_NODE && row->explains_silence))
        return concern->level >= MESSAGE_ERROR ? RANK_REASON : RANK_NONE;
    return row->is_symptom ? RANK_SYMPTOM : RANK_NONE;
}

void recorder_find_cause(struct agent *agent, const struct concerns *all)
{
    struct incident_record *incident = &agent->recorder->incident;
    if (!incident->end || incident->until_ms != 0)
        return;
    for (const struct concern *concern = all->list; concern < all->list + all->count; concern++) {
        const struct problem *problem = &concern->problem;
        const bool is_penalty = concern_get_row(concern)->is_penalty;
        const enum cause_rank rank = is_penalty ? RANK_SYMPTOM : rank_concern(concern);
        if (is_penalty)
            json_set(incident->end, "penalty", json_string(concern_get_row(concern)->code));
        const bool is_better = raise_rank(incident, rank);
        if (is_better)
            set_cause(incident->end, problem->code, problem->subject);
        if (rank >= RANK_NODE_STATE && *problem->quote &&
            (is_better || !json_object_get(incident->end, "quote"))) {
            json_auto_t *fields = problem_build_json(problem);
            json_object_set(incident->end, "quote", json_object_get(fields, "quote"));
        }
        if (rank != RANK_NONE && concern->level == MESSAGE_CRITICAL)
            incident->is_paged = true;
    }
}

/* Takes the cause from the vitals, for an incident that is too short for a problem. */
static void glimpse_cause(struct agent *agent)
{
    struct incident_record *incident = &agent->recorder->incident;
    const struct vitals *vitals = &agent->vitals;
    const bool has_exited =
        vitals->exits.count > 0 && vitals->exits.times_ms[0] >= vitals->outage.since_ms;
    if (vitals->outage.was_down && raise_rank(incident, RANK_GLIMPSE))
        set_cause(incident->end,
                  has_exited || vitals_has_run_ended(vitals) ? PROBLEM_NODE_DOWN
                                                             : PROBLEM_NODE_SILENT,
                  "");
}

/* Takes a stop that no agent has seen as the cause, if it lies within the incident. The node's own
 * events lack the downtime before the agent's start. */
static void find_unseen_cause(const struct agent *agent, struct incident_record *incident,
                              int64_t until_ms)
{
    const int64_t opened_ms = agent->recorder->node.opened_ms;
    const int64_t down_ms = (until_ms < opened_ms ? until_ms : opened_ms) - incident->since_ms;
    const enum unseen_stop stop = recorder_find_unseen_stop(agent, incident->since_ms, until_ms);
    if (stop == UNSEEN_NOTHING)
        return;
    if (raise_rank(incident, RANK_UNSEEN_STOP))
        set_unseen_stop(incident->end, stop);
    if (down_ms > 0 && !incident->is_inherited)
        json_set(incident->end, "unseen_down_ms", json_integer(down_ms));
}

/* --- the events --- */

static struct incident_record create_incident(struct agent *agent, int64_t since_ms)
{
    json_t *end = json_pack("{s:I, s:i}", "incident", (json_int_t)recorder_make_id(agent->recorder),
                            "out_ms", 0);
    set_cause(end, agent_is_follower(agent) ? PROBLEM_FOLLOWER_BEHIND : PROBLEM_NOT_SIGNING, "");
    return (struct incident_record){.end = end, .since_ms = since_ms};
}

static json_t *build_time_json(const struct agent *agent, int64_t time_ms)
{
    return events_build_time_json(recorder_to_unix_ms(agent->recorder, time_ms));
}

static void write_beginning(struct agent *agent, struct incident_record *incident)
{
    if (incident->is_announced)
        return;
    incident->is_announced = true;
    recorder_write_event(agent, "incident",
                         json_pack("{s:s, s:O, s:o, s:O, s:O}", "change", "begins", "incident",
                                   json_object_get(incident->end, "incident"), "since",
                                   build_time_json(agent, incident->since_ms), "cause",
                                   json_object_get(incident->end, "cause"), "headline",
                                   json_object_get(incident->end, "headline")));
}

static void write_end(struct agent *agent, const struct incident_record *incident)
{
    const int64_t lasted_ms = incident->until_ms - incident->since_ms;
    json_t *fields = json_pack("{s:s, s:o, s:o, s:I}", "change", "ends", "since",
                               build_time_json(agent, incident->since_ms), "until",
                               build_time_json(agent, incident->until_ms), "lasted_ms",
                               (json_int_t)(lasted_ms > 0 ? lasted_ms : 0));
    json_object_update(fields, incident->end);
    recorder_write_event(agent, "incident", fields);
}

void recorder_announce_incident(struct agent *agent)
{
    write_beginning(agent, &agent->recorder->incident);
}

/* Converts the time of a block to the recorder's clock. */
static int64_t convert_block_time_ms(const struct agent *agent, int64_t time_ms)
{
    return recorder_from_unix_ms(agent->recorder, time_ms + agent->follow.clock_off_ms);
}

int64_t recorder_write_past_incident(struct agent *agent, const struct silent_run *run,
                                     int64_t until_ms)
{
    struct incident_record past =
        create_incident(agent, convert_block_time_ms(agent, run->since_ms));
    json_auto_t *end = past.end;
    past.until_ms = convert_block_time_ms(agent, until_ms);
    recorder_add_number(end, "out_ms", run->out_ms);
    find_unseen_cause(agent, &past, past.until_ms);
    write_beginning(agent, &past);
    write_end(agent, &past);
    return in_number(end, "incident");
}

/* --- its blocks --- */

bool recorder_is_in_incident(const struct agent *agent, const struct counted_block *block)
{
    const struct incident_record *incident = &agent->recorder->incident;
    const int64_t made_ms = convert_block_time_ms(agent, block->time_ms);
    if (!incident->end || (incident->until_ms != 0 && block->height > incident->until_height))
        return false;
    if (incident->since_height == 0)
        return made_ms >= incident->since_ms;
    return block->height > incident->since_height && made_ms >= incident->since_ms - CLOCK_SLACK_MS;
}

void recorder_extend_incident(struct agent *agent, int64_t block_ms)
{
    struct incident_record *incident = &agent->recorder->incident;
    const int64_t since_ms = convert_block_time_ms(agent, block_ms);
    if (since_ms < incident->since_ms)
        incident->since_ms = since_ms;
    find_unseen_cause(agent, incident, recorder_now_ms(agent->recorder));
}

/* --- its beginning and its end --- */

static void begin_incident(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    const struct vitals *vitals = &agent->vitals;
    recorder->incident = create_incident(agent, recorder_now_ms(recorder));
    if (vitals->outage.since_ms != 0 && !agent->alarm.incident.follows_work) {
        recorder->incident.since_ms -= zclock_mono() - vitals->outage.since_ms;
        recorder->incident.since_height = vitals->outage.height;
    } else if (vitals_can_see_signatures(vitals) || vitals_is_node_in_sync(vitals)) {
        recorder->incident.since_height = vitals->course.head.height;
    }
    find_unseen_cause(agent, &recorder->incident, recorder_now_ms(recorder));
    recorder->has_changed = true;
}

static void forget_incident(struct recorder *recorder)
{
    json_decref(recorder->incident.end);
    recorder->incident = (struct incident_record){};
    recorder->has_changed = true;
}

/* Returns whether the incident is worth a record, even if it has missed no block. */
static bool has_cost_something(const struct agent *agent)
{
    const struct incident_record *incident = &agent->recorder->incident;
    return incident->is_paged || incident->has_node_stopped ||
           json_object_get(incident->end, "unseen_blocks");
}

static void end_incident(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    if (has_cost_something(agent))
        recorder_announce_incident(agent);
    if (recorder->incident.is_announced) {
        recorder_write_misses(agent, true);
        write_end(agent, &recorder->incident);
    }
    forget_incident(recorder);
    recorder_write_signed(agent, true);
}

static void continue_incident(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    struct incident_record *incident = &recorder->incident;
    if (!incident->end)
        begin_incident(agent);
    incident->until_ms = 0;
    incident->has_node_stopped |= recorder->node.down_ms != 0 || incident->rank == RANK_UNSEEN_STOP;
    glimpse_cause(agent);
    if (has_cost_something(agent) &&
        recorder_now_ms(recorder) - incident->since_ms >= INCIDENT_YOUNG_MS)
        recorder_announce_incident(agent);
}

/* Returns whether the incident can cost no more blocks, and no penalty for them is to come. */
static bool are_costs_known(const struct agent *agent)
{
    const struct recorder *recorder = agent->recorder;
    const bool is_in_set =
        agent_is_follower(agent) || (agent_is_ready(agent) && agent_in_set(agent));
    if (recorder_is_count_complete(agent) && is_in_set)
        return true;
    return recorder_now_ms(recorder) - recorder->incident.until_ms >= LAST_BLOCKS_MS &&
           !recorder_is_reading_gap(recorder);
}

/* Returns whether the agent's very first start might still be bringing the node up. */
static bool is_taking_over(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    const bool has_worked = recorder->blocks.signed_count > 0 ||
                            (agent_is_follower(agent) && vitals_is_node_in_sync(&agent->vitals));
    if ((has_worked && agent->vitals.outage.since_ms == 0 &&
         !incident_is_open(agent->alarm.incident.answer)) ||
        recorder_now_ms(recorder) - recorder->node.opened_ms >= WORK_START_MS)
        recorder->is_first_start = false;
    return recorder->is_first_start;
}

void recorder_follow_incident(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    struct incident_record *incident = &recorder->incident;
    const enum incident_answer answer = agent->alarm.incident.answer;
    if (!agent->alarm.file.is_loaded || is_taking_over(agent))
        return;
    if (incident_is_open(answer)) {
        continue_incident(agent);
        return;
    }
    if (!incident->end)
        return;
    if (incident->until_ms == 0 && answer == INCIDENT_IN_UPGRADE && !incident->is_announced) {
        forget_incident(recorder);
        return;
    }
    if (incident->until_ms == 0) {
        incident->until_ms = recorder_now_ms(recorder);
        incident->until_height = agent->vitals.course.head.height;
        recorder->has_changed = true;
    }
    if (are_costs_known(agent))
        end_incident(agent);
}
