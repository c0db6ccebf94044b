/* Extends a maintenance (extension.h). */
#include "node/status/extension.h"

#include "coord/open.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "proto/base/input.h"

/* Returns the longest time that the maintenance could have asked for at its stop. Only a chain
 * without a pause has limits, and they hold for a validator that no other node signs for. */
static int64_t find_limit_ms(const struct agent *agent)
{
    if (!settings_watches_only(agent->settings) || agent_is_follower(agent) ||
        settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        return INT64_MAX;
    int64_t jail_ms = status_get_time_to_jail_ms(agent);
    if (jail_ms == INT64_MAX)
        return OPEN_TURN_MS;
    int64_t half_ms = jail_ms < 0 ? 0 : (planned_measure_work_ms(agent) + jail_ms) / 2;
    return half_ms < OPEN_TURN_MS ? half_ms : OPEN_TURN_MS;
}

/* Writes why a longer time than `limit_ms` is not taken. */
static void explain_limit(int64_t limit_ms, struct fault *why)
{
    char limit[INPUT_DURATION_MAX];
    input_duration_text(limit_ms / 1000 * 1000, limit);
    if (limit_ms == OPEN_TURN_MS)
        (void)fault_set(why, "others expect a node back within %s", limit);
    else if (limit_ms == 0)
        (void)fault_set(why, "it is not known when the chain would jail this validator");
    else
        (void)fault_set(why, "work can use half of the downtime until jail, which is %s", limit);
}

const char *extension_take_time(struct agent *agent, int64_t announced_ms, bool heeds_limits,
                                char warning[FAULT_MAX])
{
    const struct work *work = &agent->alarm.work;
    int64_t wanted_ms = planned_subtract_wait_ms(agent, announced_ms);
    char time[INPUT_DURATION_MAX];
    struct fault why = {""};
    if (work->task != WORK_MAINTENANCE || wanted_ms == work->expected_ms)
        return NULL;
    int64_t limit_ms = heeds_limits ? find_limit_ms(agent) : INT64_MAX;
    if (wanted_ms < work->expected_ms)
        (void)fault_set(&why, "only a longer time replaces the first");
    else if (wanted_ms > limit_ms)
        explain_limit(limit_ms, &why);
    else if (!planned_extend_maintenance(agent, wanted_ms))
        (void)fault_set(&why, "the maintenance is overdue already");
    input_duration_text(work->expected_ms, time);
    if (*why.text)
        return text_fit(
            warning, FAULT_MAX,
            "--expected was not taken, as %.200s; the planned time stays %s from the stop",
            why.text, time);
    alarm_save_file(agent);
    agent_say(agent, LEVEL_INFO, "the maintenance is now planned to take %s from its stop", time);
    return NULL;
}
