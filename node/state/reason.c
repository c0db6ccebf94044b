#include "node/state/reason.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"

struct agent_reason reason_format(const char *code, bool lasts, const char *format, ...)
{
    struct agent_reason why = {.code = code, .lasts = lasts};
    va_list list;
    va_start(list, format);
    vsnprintf(why.sentence, sizeof why.sentence, format, list);
    va_end(list);
    return why;
}

struct agent_reason reason_advise(struct agent_reason why, struct advice step)
{
    char before[sizeof why.sentence];
    struct advice *place = why.steps;
    while (place < why.steps + PROBLEM_STEPS_MAX - 1 && advice_exists(place))
        place++;
    *place = step;
    if (!*why.cause)
        memcpy(why.cause, why.sentence, sizeof why.cause);
    memcpy(before, why.sentence, sizeof before);
    text_fit(why.sentence, sizeof why.sentence, "%s; %s", before, advice_describe(step).text);
    return why;
}

void reason_pass_steps(const struct agent_reason *why, struct problem *problem)
{
    for (uint32_t i = 0; i < PROBLEM_STEPS_MAX; i++)
        problem_advise(problem, why->steps[i]);
}

const char *reason_get_cause(const struct agent_reason *why)
{
    static const char *const causes[REASON_COUNT] = {
        [REASON_HOLD] = "turns are on hold",
        [REASON_FROZEN] = "turns are frozen, since too many validators are overdue from theirs",
        [REASON_BY_HAND] = "this validator was paused by hand, and stays paused until you end that",
        [REASON_AT_WORK] = "this validator is paused for work by hand",
        [REASON_BY_UPGRADE] =
            "the chain paused this validator at an upgrade because it had not voted YES; it "
            "returns by itself once its node follows the chain"};
    for (enum coord_reason reason = 0; advice_exists(why->steps) && reason < REASON_COUNT; reason++)
        if (causes[reason] && strcmp(why->code, coord_reason_code(reason)) == 0)
            return causes[reason];
    return *why->cause ? why->cause : why->sentence;
}
