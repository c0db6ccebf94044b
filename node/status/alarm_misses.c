/* Passes the view's blocks to the rule of missed blocks (coord/misses.h), and says which of them
 * planned work has missed. */
#include "node/feed/turns.h"
#include "node/guard/guard.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"

/* Returns whether planned work explains the missed blocks that are read now. A node that is the
 * only source shows its missed blocks before the turn ends. Once a spare has taken over, the work
 * costs no more blocks until the key is taken back. */
static bool is_absence_planned(const struct agent *agent)
{
    return planned_is_on_time(agent) &&
           (!guard_signs_elsewhere(agent) || planned_returns_from_spare(agent));
}

static enum misses_vote classify_vote(const struct agent *agent, const struct view *view,
                                      uint32_t self, const struct view_pulse *block)
{
    const struct alarm_misses *misses = &agent->alarm.misses;
    char sign = turns_sign(view, self, block->height);
    if (sign != '0')
        return sign == '1' ? MISSES_VOTED : MISSES_OUT_OF_SET;
    const struct feed_validator known = feed_validator(agent->feed, self);
    if (feed_has_voted_nil(&known, block->height))
        return MISSES_VOTED;
    return misses->is_planned || block->time.ms <= misses->planned_until.ms ? MISSES_PLANNED
                                                                            : MISSES_ABSENT;
}

/* Returns how many of the view's latest blocks the rule lacks, as far as their votes are known. */
static uint64_t count_new_blocks(const struct agent *agent, const struct view *view)
{
    uint64_t count = 0;
    for (; count + 2 < VIEW_BLOCKS_KEPT; count++) {
        const struct view_pulse *block = view_pulse(view, height_before(view_head(view), count));
        if (!block || block->height.n <= view_first(view).n ||
            block->height.n < agent->follow.signatures_from.n ||
            !misses_is_block_new(&agent->alarm.misses.rule, block->height, block->time))
            break;
    }
    return count;
}

/* Returns until when planned work explains missed blocks, now that it has ceased to. A spare's
 * first vote can be known before the blocks that were missed just before it are read. */
static struct instant find_end_of_planned_misses(const struct agent *agent, const struct view *view,
                                                 uint32_t self)
{
    bool has_spare_begun = planned_is_on_time(agent) && guard_signs_elsewhere(agent);
    for (uint64_t back = has_spare_begun ? count_new_blocks(agent, view) : 0; back-- > 0;) {
        const struct view_pulse *block = view_pulse(view, height_before(view_head(view), back));
        if (back == 0 || turns_sign(view, self, block->height) == '1')
            return block->time;
    }
    return agent->alarm.misses.rule.latest.time;
}

/* Adds a block to the counters, unless an earlier agent might have counted it. */
static void count_vote(struct agent *agent, enum misses_vote vote, struct instant time)
{
    struct alarm_misses *misses = &agent->alarm.misses;
    int64_t run_ms = zclock_mono() - agent->vitals.opened_ms;
    if (time.ms < agent_now().ms - run_ms)
        return;
    misses->signed_count += vote == MISSES_VOTED;
    misses->missed_count += vote == MISSES_ABSENT || vote == MISSES_PLANNED;
}

void alarm_count_misses(struct agent *agent, const struct view *view)
{
    struct alarm_misses *misses = &agent->alarm.misses;
    uint32_t self = view_find(view, agent->self.validator);
    if (!agent->alarm.file.is_loaded || !agent->feed || self == VALIDATOR_NONE)
        return;
    bool is_planned = is_absence_planned(agent);
    if (misses->is_planned && !is_planned)
        misses->planned_until = find_end_of_planned_misses(agent, view, self);
    misses->is_planned = is_planned;
    for (uint64_t back = count_new_blocks(agent, view); back-- > 0;) {
        const struct view_pulse *block = view_pulse(view, height_before(view_head(view), back));
        enum misses_vote vote = classify_vote(agent, view, self, block);
        misses_take_block(&misses->rule, (struct misses_block){block->height, block->time, vote});
        count_vote(agent, vote, block->time);
    }
    if (misses->rule.answer == MISSES_FEW)
        misses->critical_ms = 0;
    else if (misses->critical_ms == 0)
        misses->critical_ms = zclock_mono();
}
