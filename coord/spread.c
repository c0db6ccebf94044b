/* Decides whether the others' failures hold the turn for a rolling plan (spread.h). */
#include "coord/spread.h"

#include <string.h>

#include "coord/view_internal.h"

bool spread_has_validator_left(const struct view *view, uint32_t validator)
{
    if (validator == VALIDATOR_NONE)
        return true;
    if (view_in_set(view, validator, height_after(view_head(view), 1)))
        return false;
    return !view_validator(view, validator)->paused_after_join ||
           track_is_overdue(&view->tracks[validator], view_pulse(view, view_head(view))->time);
}

/* A success still shows that the version works after its validator has left. */
bool spread_count(struct spread_tally *tally, const struct spread_report *report)
{
    if (tally->plan == 0 || report->plan != tally->plan)
        return false;
    const bool has_passed = report->result == SPREAD_PASSED;
    const bool is_undone = report->result == SPREAD_UNDONE && !report->has_left;
    tally->passed += has_passed;
    tally->undone += is_undone;
    return has_passed || is_undone;
}

/* A turn that was given back has to join again, so its pause no longer counts as sent. */
struct spread_turn spread_describe_turn(const struct requests *requests,
                                        const struct coord_memory *memory, uint64_t plan,
                                        const char *version)
{
    const bool is_out = memory->state >= COORD_PAUSING && memory->state <= COORD_OFFLINE;
    struct spread_turn turn = {};
    for (const struct request *one = requests->list; one < requests->list + requests->count;
         one++) {
        const bool is_for_version = strcmp(one->version, version) == 0;
        if (one->stage != REQUEST_WAITING || !one->needs_turn)
            continue;
        turn.is_typed |= one->owner == REQUEST_OF_OPERATOR && is_for_version;
        if (one->plan == plan || is_for_version)
            turn.is_pause_sent = is_out && memory->errand == ERRAND_REBOOT;
    }
    return turn;
}

enum spread_answer spread_decide(const struct spread_tally *tally, const struct spread_turn *turn)
{
    if (tally->passed > 0)
        return SPREAD_WORKS_ELSEWHERE;
    if (tally->undone < SPREAD_UNDONE_MIN)
        return SPREAD_TOO_FEW_FAILED;
    if (turn->is_typed)
        return SPREAD_IS_TYPED;
    if (turn->is_pause_sent)
        return SPREAD_HAS_BEGUN;
    return turn->is_paused_for_plan || turn->has_missed_halt ? SPREAD_IS_NEEDED : SPREAD_HOLDS;
}

/* A request is cancelled if the operator rolls its version back during the trial. */
enum spread_result spread_judge_trial(const struct spread_trial *trial)
{
    if (trial->stage == REQUEST_FAILED || trial->stage == REQUEST_CANCELLED)
        return trial->is_given_up ? SPREAD_UNDONE : SPREAD_UNTRIED;
    const bool stays = trial->is_in_place && !trial->is_given_up;
    return trial->stage == REQUEST_DONE && stays ? SPREAD_PASSED : SPREAD_UNTRIED;
}
