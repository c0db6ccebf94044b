/* Gathers the excuses and the other facts for the last alarm, and keeps its answer (alarm.h). */
#include "node/status/alarm.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/home/places.h"
#include "node/status/concern.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"
#include "node/upgrade/situation.h"

#define STATE_SYNC_FILE "state-sync-began"
#define AROUND_BLOCKS 12 /* that a turn takes in addition to its work */
#define UNMEASURED_PACE_MS 6000
#define MIGRATION_PAUSE_MS 30000 /* a migration can rest for so long */
#define RERUN_MS 3000      /* after an exit, work shows within this time that it has begun again */
#define FROZEN_MS 15000    /* without an answer, after which a sentry has gone down */
#define FIRST_LOOK_MS 5000 /* in which a node that works shows a new agent a signature */
#define PAST_BLOCKS 2      /* nodes can have stored so many blocks beyond an upgrade's height */

/* Returns how long ago `at_ms` was, or ALARM_NEVER for 0. */
static int64_t measure_age_ms(int64_t at_ms)
{
    return at_ms == 0 ? ALARM_NEVER : zclock_mono() - at_ms;
}

static int64_t measure_block_age_ms(const struct dated_block *block)
{
    return block->height == 0 ? ALARM_NEVER : zclock_mono() - block->made_ms;
}

/* Keeps in *since_ms since when `is_so` has held without a break, and returns for how long. */
static int64_t track_duration_ms(int64_t *since_ms, bool is_so)
{
    if (!is_so)
        *since_ms = 0;
    else if (*since_ms == 0)
        *since_ms = zclock_mono();
    return measure_age_ms(*since_ms);
}

/* --- the node's exits --- */

/* Notes the exits that no one has asked for. A trial and an upgrade judge the exits of their
 * versions themselves. A sentry's freeze counts too, since no missed block would show it. */
static void track_exits(struct agent *agent)
{
    struct node_exits *exits = &agent->alarm.exits;
    const struct feed_own *own = agent_get_own_node(agent);
    if (!agent->runtime)
        return;
    bool has_fallen = runtime_falls(agent->runtime) > exits->falls;
    bool is_frozen = agent_is_follower(agent) && status_measure_unanswered_ms(agent) >= FROZEN_MS;
    bool has_closed = agent->follow.ready && (is_frozen || guard_shows_exit(agent));
    bool is_kept_up = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    bool is_left_alone = is_kept_up && !owner_is_restarting(&agent->owner) &&
                         agent->alarm.work.task == WORK_NONE &&
                         !guard_has_previous_version(agent) &&
                         !agent_node_or_chain_is_upgrading(agent) && !guard_signs_elsewhere(agent);
    exits->falls = runtime_falls(agent->runtime);
    if (has_fallen)
        exits->latest_ms = zclock_mono();
    if ((has_fallen || has_closed) && exits->has_answered && is_left_alone) {
        memmove(&exits->at_ms[1], exits->at_ms, sizeof exits->at_ms - sizeof *exits->at_ms);
        exits->at_ms[0] = zclock_mono();
    }
    if (has_fallen || has_closed || !is_left_alone)
        exits->has_answered = false;
    else if (own->answers && own->seen_ms > exits->latest_ms)
        exits->has_answered = true;
}

/* Returns whether the node fails in a way that rules out a migration. After an exit, one can have
 * begun again. A version that keeps exiting has to stay up for longer before that is believed. */
static bool is_node_failing(const struct agent *agent)
{
    if (agent->guard.cause.exits == 0 || agent->alarm.exits.latest_ms == 0)
        return agent->node.fails || guard_is_crashing(agent);
    return measure_age_ms(agent->alarm.exits.latest_ms) <
           (guard_is_crashing(agent) ? WORK_START_MS : RERUN_MS);
}

/* --- an upgrade --- */

/* Returns whether the version is new to the node's data, and so might convert them. */
static bool is_version_new(const struct agent *agent)
{
    return agent->follow.halted || agent->owner.life.stage == LIFE_FINAL ||
           (guard_has_previous_version(agent) && !agent->guard.trial.evidence.has_opened &&
            !guard_has_signed_since_start(agent));
}

/* Returns whether the node, which does not answer, might be loading or converting its data. */
static bool might_load(const struct agent *agent)
{
    bool is_opening = is_version_new(agent) || (agent->feed && feed_own(agent->feed)->seen_ms <
                                                                   agent->queries.node_started_ms);
    bool is_started = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    return is_opening && is_started && agent->runtime && !agent->guard.progress.answers &&
           runtime_health(agent->runtime) != RUNTIME_DOWN && !agent_is_in_maintenance(agent) &&
           !is_node_failing(agent);
}

/* Returns whether the agent can see the node's processes or its data. */
static bool can_watch_work(const struct agent *agent)
{
    return runtime_pid(agent->runtime) > 0 || place_home(agent->settings);
}

/* Updates whether the node is seen to load its data, which with a new version counts as a
 * migration. */
static void watch_migration(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    bool is_possible = might_load(agent), is_watched = is_possible && can_watch_work(agent);
    if (!is_watched)
        alarm->works = (struct node_progress){.sampled_ms = 0};
    else if (node_progress_is_active(&alarm->works, runtime_pid(agent->runtime),
                                     place_home(agent->settings)))
        alarm->worked_ms = zclock_mono();
    alarm->is_loading = is_watched &&
                        stall_measure_awake_ms(alarm->worked_ms) < MIGRATION_PAUSE_MS &&
                        alarm->worked_ms > alarm->exits.latest_ms;
    alarm->is_migrating = alarm->is_loading && is_version_new(agent);
    alarm->might_migrate_unseen = is_possible && !is_watched && is_version_new(agent) &&
                                  !agent->node.fails && !guard_is_crashing(agent);
}

/* Adds the facts about an upgrade in progress. Its diagnosis has a time for each situation, so the
 * alarm waits until that is critical, or until blocks exist that the validator misses. Of a host
 * that someone else upgrades, only a migration is known. */
static void add_upgrade_facts(struct agent *agent, struct alarm_facts *facts)
{
    struct agent_alarm *alarm = &agent->alarm;
    struct upgrade_report upgrade;
    if (!agent_node_or_chain_is_upgrading(agent)) {
        facts->step_ms = track_duration_ms(&alarm->step_ms, false);
        return;
    }
    report_collect(agent, &upgrade);
    const struct diagnosis *diagnosis = &upgrade.diagnosis;
    bool is_diagnosed = diagnosis->situation != SITUATION_NONE;
    bool is_in_time = is_diagnosed && diagnosis->situation != SITUATION_UNMANAGED &&
                      diagnosis->level < DIAGNOSIS_CRITICAL;
    facts->step_ms = track_duration_ms(&alarm->step_ms, alarm->might_migrate_unseen);
    if (is_in_time)
        facts->step_ms = 0;
    facts->is_migrating = alarm->is_migrating;
    facts->is_upgrade_past = !is_diagnosed || upgrade.facts.course != COURSE_UNSEEN;
    report_release(&upgrade);
}

/* --- the other facts --- */

/* Returns whether the validator is known to be out of the set: by the view if that has the latest
 * block, or else by its node. */
static bool is_out_of_set(const struct agent *agent)
{
    const struct agent_alarm *alarm = &agent->alarm;
    const struct reply_status *status = &alarm->sight.status;
    if (agent_is_ready(agent) && view_head(agent_view(agent)).n + 1 >= alarm->latest.height)
        return !agent_in_set(agent);
    return alarm->sight.answers && !status->catching_up && status->voting_power == 0 &&
           !status->head_only && memcmp(status->address, agent->self.validator, ADDRESS_SIZE) == 0;
}

/* Measures how blocks come. The results stay while the view has too few of them. */
static void measure_blocks(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    int64_t pace_ms = agent_block_ms(agent), gap_ms = agent_measure_usual_gap_ms(agent);
    if (pace_ms > 0)
        alarm->pace_ms = pace_ms;
    if (gap_ms >= 0 && view_empty_blocks(agent_view(agent)))
        alarm->regular_gap_ms = agent_has_regular_blocks(agent) ? gap_ms : 0;
}

/* Returns the longest normal time without a block on a chain that idles, or 0 on any other. Regular
 * blocks disprove config.toml only if they come sooner than it says: empty ones are regular too. */
static int64_t find_idle_gap_ms(const struct agent *agent)
{
    int64_t gap_ms = agent->alarm.regular_gap_ms;
    bool is_disproved = gap_ms > 0 && gap_ms < agent->guard.progress.idle_ms &&
                        settings_chain(agent->settings)->empty_blocks; /* or it was a burst */
    return is_disproved ? 0 : agent_get_idle_gap_ms(agent);
}

/* Returns how long the latest request has been worked on, in a turn that has lasted `turn_ms`. One
 * that only waits for the next turn, or repeats a pause, does not count. */
static int64_t measure_request_ms(const struct agent *agent, int64_t turn_ms)
{
    const struct coord_memory *memory = &agent->core.memory;
    int64_t request_ms = measure_age_ms(agent->turn.obeyed_ms);
    bool has_begun = memory->errand == ERRAND_NONE ||
                     (memory->errand == ERRAND_REBOOT && memory->state == COORD_OFFLINE);
    return has_begun && request_ms < turn_ms ? request_ms : turn_ms;
}

/* Lets any turn count as an excuse, even a repair, with a new time for each request. */
static void add_turn_facts(struct agent *agent, struct alarm_facts *facts)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    facts->turn_ms = ALARM_NEVER;
    if (!memory)
        return;
    if (coord_between_turns(memory->state)) {
        alarm_end_excuse(agent, &agent->alarm.turn, ALARM_TURN_FILE);
        return;
    }
    facts->turn_ms = measure_request_ms(
        agent, alarm_continue_excuse(agent, &agent->alarm.turn, ALARM_TURN_FILE));
    facts->planned_ms = planned_get_expected_ms(agent, memory) + AROUND_BLOCKS * facts->pace_ms;
}

/* Returns for how long the node has been in state sync, or ALARM_NEVER if it does not show that
 * now. Only a block ends it, so a node that keeps exiting gains no time. */
static int64_t track_state_sync_ms(struct agent *agent)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    if (!sight->answers)
        return ALARM_NEVER;
    if (sight->block.height > 0)
        alarm_end_excuse(agent, &agent->alarm.state_sync, STATE_SYNC_FILE);
    else if (sight->status.catching_up)
        return alarm_continue_excuse(agent, &agent->alarm.state_sync, STATE_SYNC_FILE);
    return ALARM_NEVER;
}

static struct alarm_facts gather_facts(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    const struct alarm_sight *sight = &alarm->sight;
    struct alarm_facts facts = {.evidence_ms = alarm_measure_evidence_ms(agent),
                                .watched_ms = track_duration_ms(&alarm->started_ms, true),
                                .block_ms = measure_block_age_ms(&alarm->latest),
                                .is_dated_by_header = alarm->latest.is_dated_by_header,
                                .pace_ms = alarm->pace_ms > 0 ? alarm->pace_ms : UNMEASURED_PACE_MS,
                                .idle_ms = find_idle_gap_ms(agent),
                                .has_unseen_blocks =
                                    guard_chain_height(agent) > alarm->latest.height + PAST_BLOCKS,
                                .is_halt_proven = guard_is_halt_proven(agent),
                                .is_sentry = alarm_watches_sentry(agent),
                                .is_out_of_set = is_out_of_set(agent),
                                .rose_ms = measure_age_ms(sight->rose_ms),
                                .alone_ms = witness_measure_alone_ms(agent),
                                .state_sync_ms = track_state_sync_ms(agent)};
    add_turn_facts(agent, &facts);
    add_upgrade_facts(agent, &facts);
    return facts;
}

/* Completes the facts by when an excuse has last applied, decides, and notes a present excuse. */
static enum alarm_answer decide_with_excuse(const struct agent_alarm *alarm,
                                            struct alarm_facts *facts, struct last_excuse *excused)
{
    if (excused->height == 0)
        excused->height = alarm->latest.height;
    uint64_t from =
        alarm->evidence.height > excused->height ? alarm->evidence.height : excused->height;
    facts->excused_ms = measure_age_ms(excused->at_ms);
    facts->blocks_since = height_before(height_at(alarm->latest.height), from).n;
    enum alarm_answer answer = alarm_decide(facts);
    if (alarm_is_excuse(answer) && answer != ALARM_CATCHING_UP) /* which has had its minute */
        *excused = (struct last_excuse){.at_ms = zclock_mono(), .height = alarm->latest.height};
    return answer;
}

/* Decides the answer that the operator gets, for which only planned work is an excuse. */
static void decide_shown_answer(struct agent *agent, struct alarm_facts facts)
{
    struct agent_alarm *alarm = &agent->alarm;
    int64_t spare_ms = status_measure_spare_silence_ms(agent);
    facts.turn_ms = planned_is_on_time(agent) ? planned_measure_work_ms(agent) : ALARM_NEVER;
    facts.planned_ms = ALARM_NEVER;
    facts.unanswered_ms = status_measure_unanswered_ms(agent);
    /* That time is not counted in an upgrade's halt, whose steps are excuses of their own. */
    if (agent->follow.halted && !status_node_answers(agent))
        facts.unanswered_ms = facts.evidence_ms;
    if (spare_ms < facts.evidence_ms) /* a member of the group can be the only one to show it */
        facts.evidence_ms = spare_ms;
    alarm->had_outage = alarm->is_silent && (alarm->had_outage || concerns_have_outage(agent));
    facts.had_outage = alarm->had_outage;
    enum alarm_answer answer = decide_with_excuse(alarm, &facts, &alarm->excused);
    agent->log.urgent += answer == ALARM_RINGS && alarm->answer != ALARM_RINGS;
    alarm->answer = answer;
}

/* --- the time to jail --- */

static enum jail_membership find_membership(const struct agent *agent,
                                            const struct alarm_facts *facts)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    if (facts->is_sentry || facts->is_out_of_set)
        return MEMBERSHIP_OUT_OF_SET;
    bool has_power = sight->answers && !sight->status.catching_up && sight->status.voting_power > 0;
    return agent_is_ready(agent) || has_power ? MEMBERSHIP_IN_SET : MEMBERSHIP_UNKNOWN;
}

/* Returns whether the chain is known to make no blocks. It can rest, but not in an upgrade, where
 * a node that is cut off would look the same. */
static bool does_chain_stand(const struct agent *agent, const struct alarm_facts *facts)
{
    if (agent_node_or_chain_is_upgrading(agent) || at_height_is_stopped_before(agent))
        return situation_is_chain_halted(agent, HALT_PROVEN);
    return facts->is_halt_proven || (facts->idle_ms > 0 && !agent->alarm.is_silent);
}

/* KIRA counts missed blocks in a row, so each signature gives the whole limit back. A maintenance
 * whose validator signs on elsewhere gives the agent nothing to count. */
static void advance_jail_clock(struct agent *agent, const struct alarm_facts *of_alarm)
{
    struct agent_alarm *alarm = &agent->alarm;
    const struct jail_facts facts = {
        .now_ms = zclock_mono(),
        .signed_ms = status_does_spare_sign(agent) ? zclock_mono() : alarm->evidence.made_ms,
        .pace_ms = of_alarm->pace_ms,
        .limit_ms = alarm->jail.limit_ms,
        .left_ms =
            settings_watches_only(agent->settings) ? alarm->jail.left_ms : alarm->jail.limit_ms,
        .membership = find_membership(agent, of_alarm),
        .does_chain_stand = does_chain_stand(agent, of_alarm),
        .is_work_on_time = planned_is_on_time(agent)};
    enum jail_answer answer = jail_clock_advance(&alarm->jail_clock, &facts);
    if (of_alarm->watched_ms < FIRST_LOOK_MS ||
        (answer == JAIL_NEAR_IN_WORK && settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON)))
        answer = JAIL_FAR;
    agent->log.urgent += answer != JAIL_FAR && alarm->jail_answer == JAIL_FAR;
    alarm->jail_answer = answer;
}

/* --- the whole --- */

/* There are two answers, since a repair must be left to finish although it excuses nothing. If the
 * alarm that is shown let a further restart begin, a slow node might never get through its
 * start. */
void alarm_poll(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    measure_blocks(agent);
    alarm_ask_node(agent);
    track_exits(agent);
    watch_migration(agent);
    struct alarm_facts facts = gather_facts(agent);
    alarm->answer_for_restart = decide_with_excuse(alarm, &facts, &alarm->excused_for_restart);
    alarm->is_silent = alarm_is_node_silent(&facts);
    planned_follow_turn(agent);
    if (agent_is_ready(agent))
        alarm_count_misses(agent, agent_view(agent));
    decide_shown_answer(agent, facts);
    alarm->jail = status_find_jail_distance(agent);
    advance_jail_clock(agent, &facts);
    alarm_save_file(agent);
}

json_t *alarm_build_json(const struct agent *agent)
{
    int64_t age_ms = alarm_measure_evidence_ms(agent);
    enum alarm_answer answer = alarm_pages(&agent->alarm) ? ALARM_RINGS : agent->alarm.answer;
    return json_pack("{s:s, s:o?, s:b}", "code", alarm_get_code(answer), "age_ms",
                     age_ms == ALARM_NEVER ? NULL : json_integer(age_ms), "silent",
                     agent->alarm.is_silent);
}
