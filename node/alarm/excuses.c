/* Gathers the excuses of the last alarm (excuses.h). */
#include "node/alarm/excuses.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/light_save.h"
#include "node/guard/guard.h"
#include "node/upgrade/report.h"
#include "proto/base/input.h"

#define TURN_FILE "turn-began"
#define STATE_SYNC_FILE "state-sync-began"

constexpr int64_t AROUND_BLOCKS = 12; /* that a turn takes in addition to its work */

/* Returns how long ago `at_ms` was, or ALARM_NEVER for 0. */
static int64_t measure_age_ms(int64_t at_ms)
{
    return at_ms == 0 ? ALARM_NEVER : zclock_mono() - at_ms;
}

/* --- the starts of excuses, each in a file of its own --- */

/* Returns how long ago the excuse began by the file `name`, and writes that if it is missing. If it
 * cannot be written, the deadline holds until the agent ends. */
static int64_t recall_excuse_age_ms(const char *dir, const char *name)
{
    char text[24] = "";
    size_t size;
    bool is_missing;
    struct fault ignored;
    uint64_t began_ms;
    const int64_t now_ms = agent_now().ms;
    if (file_load(dir, name, text, sizeof text - 1, &size, &is_missing, &ignored) &&
        input_whole(text, &began_ms) && began_ms <= (uint64_t)now_ms)
        return now_ms - (int64_t)began_ms;
    text_fit(text, sizeof text, "%" PRId64, now_ms);
    (void)!light_save_text(dir, name, text, strlen(text), &ignored);
    return 0;
}

/* Returns for how long an excuse has lasted, and begins it if it is new. */
static int64_t continue_excuse(struct excuse_start *start, const char *dir, const char *name)
{
    if (start->since_ms == 0)
        *start = (struct excuse_start){.since_ms = zclock_mono() - recall_excuse_age_ms(dir, name)};
    return zclock_mono() - start->since_ms;
}

static void end_excuse(struct excuse_start *start, const char *dir, const char *name)
{
    if (!start->is_removed)
        file_remove(dir, name);
    *start = (struct excuse_start){.is_removed = true};
}

/* --- a turn --- */

int64_t excuses_measure_turn_ms(struct agent *agent)
{
    return continue_excuse(&agent->excuses.turn, agent_dir(agent), TURN_FILE);
}

/* Returns how long the latest request has been worked on, in a turn that has lasted `turn_ms`. One
 * that only waits for the next turn, or repeats a pause, does not count. */
static int64_t measure_request_ms(const struct agent *agent, int64_t turn_ms)
{
    const struct coord_memory *memory = &agent->core.memory;
    const int64_t request_ms = measure_age_ms(agent->turn.obeyed_ms);
    const bool has_begun = memory->errand == ERRAND_NONE ||
                           (memory->errand == ERRAND_REBOOT && memory->state == COORD_OFFLINE);
    return has_begun && request_ms < turn_ms ? request_ms : turn_ms;
}

static void add_turn_facts(struct agent *agent, struct alarm_facts *facts)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    if (!memory)
        return;
    if (coord_between_turns(memory->state)) {
        end_excuse(&agent->excuses.turn, agent_dir(agent), TURN_FILE);
        return;
    }
    facts->turn_ms = measure_request_ms(agent, excuses_measure_turn_ms(agent));
    facts->planned_ms = memory->expected_ms + (AROUND_BLOCKS * facts->pace_ms);
}

/* --- an upgrade, and a state sync --- */

/* Adds the facts about an upgrade in progress. Its diagnosis has a time for each situation, so the
 * alarm waits until that is critical, or until blocks exist that the validator misses. Of a host
 * that someone else upgrades, only a migration is known. */
static void add_upgrade_facts(struct agent *agent, struct alarm_facts *facts)
{
    struct agent_excuses *excuses = &agent->excuses;
    struct upgrade_report upgrade;
    const bool is_upgrading = agent_node_or_chain_is_upgrading(agent);
    if (!is_upgrading || !guard_might_migrate_unseen(agent))
        excuses->step_ms = 0;
    else if (excuses->step_ms == 0)
        excuses->step_ms = zclock_mono();
    excuses->has_upgrade_failed = false;
    if (!is_upgrading)
        return;
    report_collect(agent, &upgrade);
    const struct diagnosis *diagnosis = &upgrade.diagnosis;
    const bool is_diagnosed = diagnosis->situation != SITUATION_NONE;
    const bool is_in_time = is_diagnosed && diagnosis->situation != SITUATION_UNMANAGED &&
                            diagnosis->level < DIAGNOSIS_CRITICAL;
    excuses->has_upgrade_failed = is_diagnosed && diagnosis->level == DIAGNOSIS_CRITICAL;
    facts->step_ms = is_in_time ? 0 : measure_age_ms(excuses->step_ms);
    facts->is_migrating = guard_is_node_migrating(agent);
    facts->is_upgrade_past = !is_diagnosed || upgrade.facts.course != COURSE_UNSEEN;
    report_release(&upgrade);
}

/* Only a block ends a state sync, so a node that keeps exiting gains no time. */
static void add_state_sync(struct agent *agent, struct alarm_facts *facts)
{
    const struct vitals_run *run = &agent->vitals.run;
    struct excuse_start *start = &agent->excuses.state_sync;
    if (run->answers && run->answer.block.height > 0)
        end_excuse(start, agent_dir(agent), STATE_SYNC_FILE);
    else if (run->answers && run->answer.is_catching_up)
        facts->state_sync_ms = continue_excuse(start, agent_dir(agent), STATE_SYNC_FILE);
}

/* --- the answer --- */

enum alarm_answer excuses_decide(const struct vitals *vitals, struct alarm_facts facts,
                                 struct last_excuse *excused)
{
    const uint64_t head = vitals->course.head.height;
    const uint64_t signed_to = vitals->signatures.evidence.height;
    if (excused->height == 0)
        excused->height = head;
    facts.excused_ms = measure_age_ms(excused->at_ms);
    facts.blocks_since =
        height_before(height_at(head), signed_to > excused->height ? signed_to : excused->height).n;
    const enum alarm_answer answer = alarm_decide(&facts);
    if (alarm_is_excuse(answer) && answer != ALARM_CATCHING_UP) /* which has had its minute */
        *excused = (struct last_excuse){.at_ms = zclock_mono(), .height = head};
    return answer;
}

void excuses_poll(struct agent *agent)
{
    struct agent_excuses *excuses = &agent->excuses;
    excuses->facts = vitals_describe_for_alarm(&agent->vitals);
    add_state_sync(agent, &excuses->facts);
    add_turn_facts(agent, &excuses->facts);
    add_upgrade_facts(agent, &excuses->facts);
    excuses->answer = excuses_decide(&agent->vitals, excuses->facts, &excuses->excused);
    const bool is_excused_by_turn =
        excuses->answer == ALARM_TURN || excuses->answer == ALARM_RETURNING;
    excuses->has_rung =
        excuses->answer == ALARM_RINGS ||
        (excuses->has_rung && is_excused_by_turn && vitals_is_node_silent(&agent->vitals));
}
