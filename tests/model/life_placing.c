/* A command that places the patch's file and requests its turn, in the search of a version's life
 * (life_world.h). */
#include "tests/model/life_world.h"

bool is_placing_event(enum event event)
{
    return event == FILE_IS_BROUGHT || event == BROKEN_FILE_IS_BROUGHT ||
           event == PLACING_CONTINUES || event >= RENAME_FAILS;
}

/* The agent can refuse a request that it would have accepted a moment before. */
static enum placing_answer run_placing_step(struct host *host)
{
    struct placer *placer = &host->placer;
    if (placer->step == PLACING_TRY)
        return has_happened(host, BROKEN_FILE_IS_BROUGHT) ? PLACING_NO : PLACING_YES;
    if (placer->step == PLACING_RENAME || placer->step == PLACING_TAKE_BACK) {
        placer->is_placed = placer->step == PLACING_RENAME;
        return PLACING_YES;
    }
    if (!placer->has_command)
        return PLACING_NO_ANSWER;
    if (!can_take_request(host))
        return PLACING_NO;
    placer->is_accepted = placer->step == PLACING_REQUEST;
    if (placer->is_accepted)
        request_turn(host, PATCH, false, false);
    return PLACING_YES;
}

static void end_placing(struct placer *placer)
{
    bool has_failed = placer->has_command && !placer->is_accepted;
    require(!has_failed || !placer->is_placed, "placed-whole");
    placer->is_at_work = false;
}

static void take_answer(struct placer *placer, enum placing_answer answer)
{
    placer->step = placing_choose_next(placer->step, answer);
    if (placing_has_ended(placer->step))
        end_placing(placer);
}

void apply_placing_event(struct host *host, enum event event)
{
    struct placer *placer = &host->placer;
    if (event == PLACER_IS_KILLED_AFTER_WORK)
        (void)run_placing_step(host);
    if (event == FILE_IS_BROUGHT || event == BROKEN_FILE_IS_BROUGHT) {
        *placer = (struct placer){.is_at_work = true, .has_command = true, .step = PLACING_TRY};
    } else if (event == PLACING_CONTINUES || event == RENAME_FAILS) {
        take_answer(placer, event == RENAME_FAILS ? PLACING_NO : run_placing_step(host));
    } else if (event == COMMAND_IS_KILLED) {
        placer->has_command = false;
    } else {
        placer->has_command &= placing_can_fail_at(placer->step);
        end_placing(placer);
    }
    require(!placer->is_placed || !has_happened(host, BROKEN_FILE_IS_BROUGHT), "placed-whole");
}
