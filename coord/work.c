/* Decides what work on the node explains; work.h has the rules. */
#include "coord/work.h"

#include <assert.h>

#define BIT(task) (UINT32_C(1) << (task))

bool work_returns_from_spare(const struct work *work)
{
    return (work->renewed & BIT(WORK_RETURN)) != 0;
}

static bool is_in_progress(const struct work *work)
{
    return work->task != WORK_NONE || work_returns_from_spare(work);
}

bool work_is_overdue(const struct work *work, int64_t now_ms, int64_t around_ms)
{
    return is_in_progress(work) && now_ms - work->began_ms > work->expected_ms + around_ms;
}

bool work_is_on_time(const struct work *work, int64_t now_ms, int64_t around_ms)
{
    return is_in_progress(work) && !work->is_repair && !work_is_overdue(work, now_ms, around_ms);
}

static void begin_work(struct work *work, const struct work_facts *facts)
{
    *work = (struct work){.is_repair = !facts->does_node_work || facts->has_outage,
                          .began_ms = facts->now_ms,
                          .expected_ms = facts->expected_ms};
}

/* Gives a task a time of its own, unless it has had one (W3). */
static void renew_once(struct work *work, enum work_task task, int64_t now_ms, int64_t expected_ms)
{
    if (work->renewed & BIT(task))
        return;
    work->renewed |= BIT(task);
    work->began_ms = now_ms;
    work->expected_ms = expected_ms;
    work->is_extended = false;
}

/* Returns whether the new task has nothing to do with an earlier stop. One turn can follow another
 * without a moment between them, so the evidence of the node's return counts too. */
static bool is_new_work(const struct work *work, const struct work_facts *facts)
{
    if (work->task == WORK_NONE || facts->task == WORK_LEAVING)
        return true;
    return facts->task != WORK_RETURN &&
           (work->task == WORK_LEAVING || (facts->has_returned && facts->does_node_work));
}

static void change_task(struct work *work, const struct work_facts *facts)
{
    bool ends_maintenance = work->task == WORK_MAINTENANCE &&
                            (facts->task == WORK_PATCH || facts->task == WORK_ROLLBACK);
    bool stops_working_node = facts->task != WORK_RETURN && facts->is_in_sync;
    if (is_new_work(work, facts))
        begin_work(work, facts);
    else if ((ends_maintenance || stops_working_node) && !facts->has_outage &&
             work_is_on_time(work, facts->now_ms, facts->around_ms))
        renew_once(work, facts->task, facts->now_ms, facts->expected_ms);
}

/* Returns whether the work is over. A repair outlasts a turn that has not helped (W1). */
static bool is_over(const struct work *work, const struct work_facts *facts)
{
    if (facts->task != WORK_NONE || facts->is_restarting)
        return false;
    if (work_returns_from_spare(work))
        return facts->has_returned;
    return !work->is_repair || facts->does_node_work;
}

void work_advance(struct work *work, const struct work_facts *facts)
{
    assert(facts->task < WORK_TASK_COUNT);
    if (facts->task != work->task && facts->task != WORK_NONE)
        change_task(work, facts);
    work->task = facts->task;
    if (facts->is_stop_ahead && !work->is_repair)
        work->began_ms = facts->now_ms;
    if (facts->does_spare_sign) {
        work->is_repair = false;
        work->renewed &= ~BIT(WORK_RETURN);
    }
    if (is_over(work, facts))
        *work = (struct work){.task = WORK_NONE};
}

void work_take_command(struct work *work, const struct work_facts *facts)
{
    work->is_repair |= facts->has_outage;
}

bool work_extend(struct work *work, int64_t expected_ms, int64_t now_ms, int64_t around_ms)
{
    if (work->task != WORK_MAINTENANCE || expected_ms <= work->expected_ms)
        return false;
    if (work_is_overdue(work, now_ms, around_ms))
        return false;
    work->expected_ms = expected_ms;
    work->is_extended = true;
    return true;
}

void work_begin_return_from_spare(struct work *work, const struct work_facts *facts)
{
    work_take_command(work, facts);
    if (!work->is_repair)
        renew_once(work, WORK_RETURN, facts->now_ms, WORK_START_MS);
}
