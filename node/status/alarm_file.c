/* Keeps in alarm.json what the last alarm must not forget with a restart of the agent or a boot:
 * the work in progress, the distance to jail, which a dead node cannot be asked for, and what the
 * blocks that are read again do not show about the missed ones.
 *
 *     {"version":1,"work":{"task":3,"repair":false,"began_ms":...,"expected_ms":300000,"renewed":0},
 *      "jail":{"limit_ms":57000000,"left_ms":56400000,"counted_ms":...},
 *      "clock":{"out":false,"running":true,"signed_ms":...,"allowed_ms":56400000,"used_ms":20000,
 *               "counted_ms":...},
 *      "misses":{"recurring":false,"planned_until_ms":...},"incident":0}
 *
 * Times are Unix times. While the validator signs, jail's `counted_ms` is 0, and `clock` is null.
 * A file that cannot be read counts as empty, and nothing that is done to the node depends on it. */
#include <stdlib.h>

#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/status/alarm.h"

#define NAME "alarm.json"
#define DRIFT_SHARE 10 /* a change by less than one in so many is not worth a write, */
#define DRIFT_MS 60000 /* and a greater one is written at most so often */
#define SPAN_MAX_MS (INT64_C(1) << 42)

/* Reads a duration or a Unix time. A value that cannot be one is 0. */
static int64_t read_span_ms(const json_t *object, const char *key)
{
    int64_t ms = in_number(object, key);
    return ms > 0 && ms < SPAN_MAX_MS ? ms : 0;
}

/* Reads a Unix time as one of zclock_mono(). One that is missing or in the future is now. */
static int64_t read_time_ms(const json_t *object, const char *key)
{
    int64_t at_ms = read_span_ms(object, key), age_ms = agent_now().ms - at_ms;
    return zclock_mono() - (at_ms > 0 && age_ms > 0 ? age_ms : 0);
}

static json_int_t convert_to_unix_ms(int64_t at_ms)
{
    return agent_now().ms - (zclock_mono() - at_ms);
}

static struct jail_clock read_jail_clock(const json_t *object)
{
    if (!json_is_object(object))
        return (struct jail_clock){.has_begun = false};
    return (struct jail_clock){
        .has_begun = true,
        .is_out_of_set = in_bool(object, "out"),
        .is_running = in_bool(object, "running"),
        .signed_ms = read_span_ms(object, "signed_ms") > 0 ? read_time_ms(object, "signed_ms") : 0,
        .allowed_ms = read_span_ms(object, "allowed_ms"),
        .used_ms = read_span_ms(object, "used_ms"),
        .counted_ms = read_time_ms(object, "counted_ms")};
}

void alarm_load_file(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    json_t *kept = json_load(agent_dir(agent), NAME);
    const json_t *work = json_object_get(kept, "work"), *jail = json_object_get(kept, "jail");
    int64_t task = in_number(work, "task");
    if (json_is_object(work) && task >= 0 && task < WORK_TASK_COUNT)
        alarm->work = (struct work){.task = (enum work_task)task,
                                    .is_repair = in_bool(work, "repair"),
                                    .is_extended = in_bool(work, "extended"),
                                    .began_ms = read_time_ms(work, "began_ms"),
                                    .expected_ms = read_span_ms(work, "expected_ms"),
                                    .renewed = (uint32_t)in_number(work, "renewed")};
    alarm->jail = (struct jail_distance){.limit_ms = read_span_ms(jail, "limit_ms"),
                                         .left_ms = read_span_ms(jail, "left_ms"),
                                         .counted_ms = read_time_ms(jail, "counted_ms"),
                                         .is_shrinking = true};
    alarm->file.jail_clock = alarm->jail_clock = read_jail_clock(json_object_get(kept, "clock"));
    const json_t *misses = json_object_get(kept, "misses");
    alarm->misses.planned_until.ms = read_span_ms(misses, "planned_until_ms");
    alarm->misses.rule.answer = in_bool(misses, "recurring") ? MISSES_RECURRING : MISSES_FEW;
    alarm->file.planned_until = alarm->misses.planned_until;
    alarm->file.are_misses_recurring = in_bool(misses, "recurring");
    const int64_t incident = in_number(kept, "incident");
    if (incident > 0 && incident < INCIDENT_ANSWER_COUNT)
        alarm->incident = (struct incident){.answer = (enum incident_answer)incident,
                                            .explained_ms = zclock_mono()};
    alarm->file.incident = alarm->incident.answer;
    alarm->file.work = alarm->work;
    alarm->file.jail = alarm->jail;
    alarm->file.jail.is_shrinking = read_span_ms(jail, "counted_ms") > 0;
    alarm->file.is_loaded = true;
    json_decref(kept);
}

static bool has_work_changed(const struct work *saved, const struct work *work)
{
    return saved->task != work->task || saved->is_repair != work->is_repair ||
           saved->began_ms != work->began_ms || saved->renewed != work->renewed ||
           saved->expected_ms != work->expected_ms;
}

static bool has_jail_changed(const struct agent_alarm *alarm)
{
    const struct jail_distance *saved = &alarm->file.jail, *jail = &alarm->jail;
    if (jail->limit_ms == 0 || saved->limit_ms == 0)
        return jail->limit_ms != saved->limit_ms;
    int64_t passed_ms = jail->is_shrinking ? jail->counted_ms - saved->counted_ms : 0;
    int64_t drift_ms = llabs(jail->left_ms + passed_ms - saved->left_ms);
    return saved->is_shrinking != jail->is_shrinking ||
           (drift_ms > jail->limit_ms / DRIFT_SHARE &&
            zclock_mono() - alarm->file.saved_ms >= DRIFT_MS);
}

/* Returns whether a new agent needs the clock. A chain that jails no one causes no write. */
static bool is_clock_kept(const struct jail_clock *clock)
{
    return clock->is_out_of_set || (clock->allowed_ms > 0 && !jail_clock_is_at_start(clock));
}

/* Returns whether the saved clock would mislead a new agent. The time that has passed does not. */
static bool has_clock_changed(const struct jail_clock *saved, const struct jail_clock *clock)
{
    if (!is_clock_kept(saved) || !is_clock_kept(clock))
        return is_clock_kept(saved) != is_clock_kept(clock);
    if (saved->is_out_of_set || clock->is_out_of_set)
        return saved->is_out_of_set != clock->is_out_of_set;
    bool is_stand_outdated =
        !clock->is_running && clock->counted_ms - saved->counted_ms >= DRIFT_MS;
    return saved->is_running != clock->is_running || saved->signed_ms != clock->signed_ms ||
           saved->allowed_ms != clock->allowed_ms || is_stand_outdated;
}

static json_t *build_clock_json(const struct jail_clock *clock)
{
    if (!is_clock_kept(clock))
        return json_null();
    return json_pack("{s:b, s:b, s:I, s:I, s:I, s:I}", "out", clock->is_out_of_set, "running",
                     clock->is_running, "signed_ms",
                     clock->signed_ms != 0 ? convert_to_unix_ms(clock->signed_ms) : 0, "allowed_ms",
                     (json_int_t)clock->allowed_ms, "used_ms", (json_int_t)clock->used_ms,
                     "counted_ms", convert_to_unix_ms(clock->counted_ms));
}

static json_t *build_work_json(const struct work *work)
{
    if (!has_work_changed(&(struct work){.task = WORK_NONE}, work))
        return json_null();
    return json_pack("{s:i, s:b, s:I, s:I, s:I, s:b}", "task", (int)work->task, "repair",
                     work->is_repair, "began_ms", convert_to_unix_ms(work->began_ms), "expected_ms",
                     (json_int_t)work->expected_ms, "renewed", (json_int_t)work->renewed,
                     "extended", work->is_extended);
}

void alarm_save_file(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    const struct jail_distance *jail = &alarm->jail;
    const struct instant planned_until = alarm->misses.planned_until;
    bool is_recurring = alarm->misses.rule.answer == MISSES_RECURRING;
    if (!has_work_changed(&alarm->file.work, &alarm->work) && !has_jail_changed(alarm) &&
        !has_clock_changed(&alarm->file.jail_clock, &alarm->jail_clock) &&
        alarm->file.planned_until.ms == planned_until.ms &&
        alarm->file.are_misses_recurring == is_recurring &&
        alarm->file.incident == alarm->incident.answer)
        return;
    json_t *object =
        json_pack("{s:i, s:o, s:{s:I, s:I, s:I}, s:{s:b, s:I}}", "version", 1, "work",
                  build_work_json(&alarm->work), "jail", "limit_ms", (json_int_t)jail->limit_ms,
                  "left_ms", (json_int_t)jail->left_ms, "counted_ms",
                  jail->is_shrinking ? convert_to_unix_ms(jail->counted_ms) : 0, "misses",
                  "recurring", is_recurring, "planned_until_ms", (json_int_t)planned_until.ms);
    json_set(object, "clock", build_clock_json(&alarm->jail_clock));
    json_set(object, "incident", json_integer(alarm->incident.answer));
    if (!light_save_json(agent_dir(agent), NAME, object, NULL))
        return;
    alarm->file.work = alarm->work;
    alarm->file.jail = *jail;
    alarm->file.jail_clock = alarm->jail_clock;
    alarm->file.planned_until = planned_until;
    alarm->file.are_misses_recurring = is_recurring;
    alarm->file.incident = alarm->incident.answer;
    alarm->file.saved_ms = zclock_mono();
}
