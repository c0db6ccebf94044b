/* Gathers the facts by which coord/announced.h decides whether the old version can start, and
 * keeps in the record what a later agent needs of them. */
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/runtime/node_progress.h"
#include "node/state/pace.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"

static constexpr int64_t SILENT_MS = 30'000;  /* by which a node that runs has shown itself */
static constexpr int64_t WATCHED_MS = 30'000; /* the longest gap between two polls of one watch */

static uint64_t get_armed_height(const struct agreed_record *record)
{
    const bool is_armed = record->stage == AGREED_PLANNED && record->loaded == record->plan.height;
    return is_armed ? record->plan.height : 0;
}

static bool does_start_need_evidence(const struct agreed_record *record)
{
    return get_armed_height(record) > 0 && record->sdk != SDK_STAYS;
}

/* --- the facts --- */

/* Returns the latest block of the node, of the feed or of the journal, if there is one. A chain
 * that rests has been at its block until the node's peers were last level with it. */
static struct announced_block find_seen_block(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct dated_block *head = &vitals->course.head;
    const struct view *view = agent_view(agent);
    const struct view_pulse *pulse = view ? view_pulse(view, view_head(view)) : nullptr;
    if (pulse && pulse->height.n > head->height)
        return (struct announced_block){.height = pulse->height.n, .made_ms = pulse->time.ms};
    const int64_t to_unix_ms = vitals->now.ms - vitals->now_ms;
    struct announced_block seen = {.height = head->height, .made_ms = head->made_ms + to_unix_ms};
    if (vitals_is_node_resting(vitals))
        seen.made_ms = vitals->course.asked_ms + to_unix_ms;
    else if (head->time.ms < seen.made_ms)
        seen.made_ms = head->time.ms;
    return seen;
}

/* Returns that block or the stored one, with a pace that blocks have shown. A header can be older
 * than the stored date, since an empty block has the time of the block before it. */
static struct announced_block find_last_block(const struct agent *agent,
                                              struct announced_block stored)
{
    struct announced_block last = find_seen_block(agent);
    const int64_t median_ms = agent_block_ms(agent), busy_ms = pace_measure(agent).busy_ms;
    if (last.height < stored.height)
        last = stored;
    else if (last.made_ms < stored.made_ms && stored.made_ms <= agent_now().ms)
        last.made_ms = stored.made_ms;
    if (median_ms == 0 || (agent->follow.blind && stored.busy_ms > 0))
        last.busy_ms = stored.busy_ms;
    else
        last.busy_ms = busy_ms < median_ms ? busy_ms : median_ms;
    return last;
}

bool agreed_was_stop_own(const struct agent *agent)
{
    return agent->guard.signing.was_stopped || agent->node.step == STEP_STOP;
}

static struct announced_stop find_own_stop(const struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (!agreed_was_stop_own(agent) || run->answered_ms == 0 ||
        !vitals_has_run_ended(&agent->vitals))
        return (struct announced_stop){};
    return (struct announced_stop){run->answer.block.height, run->ended_ms - run->answered_ms,
                                   run->answer.is_catching_up};
}

/* Returns the height that this kind of witness has shown since the node went down, or 0. The feed
 * also reads blocks from before then, and so it goes by their dates. It passes its own height on as
 * that of chain.others. */
static uint64_t read_witness(const struct agent *agent, enum agreed_witness witness,
                             int64_t down_ms)
{
    const struct vitals *vitals = &agent->vitals;
    const struct vitals_course *course = &vitals->course;
    if (witness == WITNESS_BY_FEED) {
        const int64_t age_ms = instant_since(vitals->now, course->head.time);
        return age_ms < vitals->now_ms - down_ms ? course->head.height : 0;
    }
    if (witness == WITNESS_OF_GROUP)
        return course->reports[VITALS_MEMBERS].heard_ms > down_ms ? group_find_head(agent) : 0;
    const struct height_report *others = &course->reports[VITALS_OTHERS];
    return others->heard_ms > down_ms && vitals->facts.feed.seen_ms <= down_ms ? others->height : 0;
}

/* Notes the highest block to which a witness has risen since the node went down. */
static void follow_witnesses(struct agent *agent, struct agreed_absence *absence)
{
    for (enum agreed_witness witness = 0; witness < WITNESS_KIND_COUNT; witness++) {
        const uint64_t height = read_witness(agent, witness, absence->since_ms);
        uint64_t *first = &absence->first_heights[witness];
        if (*first == 0)
            *first = witness == WITNESS_BY_FEED ? agent->vitals.course.head.height : height;
        if (height > *first && height > absence->witnessed)
            absence->witnessed = height;
    }
}

static struct announced_verdict judge_start(const struct agent *agent,
                                            const struct agreed_record *record)
{
    const struct agreed_absence *absence = &agent->upgrade->agreed->watch.absence;
    const struct announced_facts facts = {
        .armed_height = get_armed_height(record),
        .stays_at_height = record->sdk == SDK_STAYS,
        .has_halted = record->stage == AGREED_HALTED,
        .is_cleared = record->run == RUN_CLEARED || record->run == RUN_STUCK,
        .witnessed = absence->witnessed,
        .head = vitals_find_head(&agent->vitals),
        .stop = find_own_stop(agent),
        .last = find_last_block(agent, record->last),
        .now_ms = agent_now().ms,
        .has_witness = agent->group || (agent->rpc && rpc_endpoint_count(agent->rpc) > 1),
        .down_ms = absence->since_ms > 0 ? zclock_mono() - absence->since_ms : 0};
    return announced_judge_start(&facts);
}

struct announced_verdict agreed_judge_start(const struct agent *agent)
{
    return judge_start(agent, &agent->upgrade->agreed->record);
}

/* --- the record --- */

static bool is_node_seen_up(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    return vitals->run.answers ||
           (vitals->process.state == VITALS_PROCESS_UP && !vitals_has_run_ended(vitals));
}

static int64_t find_last_write_ns(const struct agent *agent)
{
    return node_progress_find_last_write_ns(place_home(agent->settings));
}

/* Returns whether a node can have run on the data since it was cleared. A change is no sign of that
 * if it comes in a turn or a maintenance, while the agent watches and sees no node. */
static bool follow_data(const struct agent *agent, struct agreed_record *record, bool ours)
{
    const int64_t polled_ms = agent->upgrade->agreed->watch.absence.polled_ms;
    const bool is_work_watched = !ours && polled_ms > 0 && zclock_mono() - polled_ms < WATCHED_MS;
    const int64_t written_ns = find_last_write_ns(agent);
    if (written_ns <= record->cleared_ns)
        return false;
    record->cleared_ns = written_ns;
    return !is_work_watched;
}

void agreed_clear_node(const struct agent *agent, struct agreed_record *record,
                       enum agreed_event event)
{
    record->cleared_ns = find_last_write_ns(agent);
    agreed_take_event(record, event);
}

/* A driver that is the node's parent asks the gate again by itself, and needs no restart. */
static void take_evidence(const struct agent *agent, struct agreed_record *record)
{
    const bool retries = runtime_driver(agent->settings)->is_parent;
    agreed_clear_node(agent, record, retries ? AGREED_START_IS_ALLOWED : AGREED_EVIDENCE_COMES);
}

void agreed_follow_evidence(struct agent *agent, struct agreed_record *record, bool ours,
                            bool is_starting)
{
    struct agreed_absence *absence = &agent->upgrade->agreed->watch.absence;
    const bool is_up = !is_starting && is_node_seen_up(agent);
    const bool needs_evidence = does_start_need_evidence(record);
    const bool is_cleared = record->run == RUN_CLEARED || record->run == RUN_STUCK;
    const bool has_run = needs_evidence && is_cleared && !is_up && follow_data(agent, record, ours);
    if (has_run || (is_up && (needs_evidence || record->run != RUN_STUCK)))
        agreed_take_event(record, AGREED_NODE_RUNS);
    const bool is_down =
        !is_up && (is_starting || record->run == RUN_HELD || vitals_has_run_ended(&agent->vitals));
    if (!is_down || has_run)
        *absence = (struct agreed_absence){};
    if (is_down && absence->since_ms == 0)
        absence->since_ms = zclock_mono();
    absence->polled_ms = zclock_mono();
    if (is_down)
        follow_witnesses(agent, absence);
    const bool awaits_evidence =
        record->run == RUN_HELD || (needs_evidence && record->run == RUN_OPEN);
    if (is_down && awaits_evidence && judge_start(agent, record).answer == ANNOUNCED_START)
        take_evidence(agent, record);
    const struct announced_block last = find_last_block(agent, record->last);
    if (needs_evidence && announced_is_block_outdated(record->last, last, record->plan.height))
        record->last = last;
}

/* --- for the status --- */

static bool is_long_silent(const struct agent *agent)
{
    return zclock_mono() - agent->upgrade->agreed->watch.latest_ms >= SILENT_MS;
}

/* Returns whether the node's run has ended, or nothing has shown one for long. */
static bool is_node_absent(const struct agent *agent)
{
    if (agent->upgrade->agreed->watch.absence.since_ms > 0)
        return true;
    return agent->runtime && is_long_silent(agent) && !guard_is_node_seen_running(agent);
}

bool agreed_lacks_evidence(const struct agent *agent)
{
    const enum announced_answer answer = agreed_judge_start(agent).answer;
    return (answer == ANNOUNCED_WAIT || answer == ANNOUNCED_PAGE) && is_node_absent(agent);
}

/* A later SDK exits if it is started at its height. That does no harm, but only its log tells. */
bool agreed_might_have_halted(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const uint64_t height = get_armed_height(&agreed->record);
    if (height == 0 || agreed->record.sdk != SDK_STAYS)
        return agreed_lacks_evidence(agent);
    return is_long_silent(agent) && !node_log_is_available(&agreed->watch.log) &&
           node_height_estimate_head(agent) >= height;
}

bool agreed_needs_operator(const struct agent *agent)
{
    return agreed_might_have_halted(agent) && is_long_silent(agent) &&
           !agent_is_in_maintenance(agent) && agreed_judge_start(agent).answer != ANNOUNCED_WAIT;
}
