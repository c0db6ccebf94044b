/* Passes a test's events to the vitals (told_node.h). */
#include "tests/node/told_node.h"

#include "node/base/node_words.h"

static constexpr int64_t ASKING_MS = 5000;

static void pass_event(struct agent *agent, int64_t ago_ms, struct vitals_event event)
{
    event.now_ms = zclock_mono() - ago_ms;
    event.now = (struct instant){agent_now().ms - ago_ms};
    event.question = (struct vitals_question){vitals_mark_question(&agent->vitals), zclock_mono()};
    vitals_step(&agent->vitals, &event);
}

static void pass_time(struct agent *agent, int64_t ago_ms)
{
    const struct vitals_facts facts = agent->vitals.facts;
    pass_event(agent, ago_ms, (struct vitals_event){.kind = VITALS_FACTS, .facts = &facts});
}

void tell_past_event(struct agent *agent, int64_t ago_ms, struct vitals_event event)
{
    if (agent->vitals.opened_ms == 0)
        pass_time(agent, ago_ms);
    pass_event(agent, ago_ms, event);
    pass_time(agent, 0);
}

void tell_failure(struct agent *agent, enum failure_kind kind, const char *text, int64_t ago_ms)
{
    struct vitals_failure failure = {.line = {.kind = kind, .cause = node_words_find_cause(text)},
                                     .height = vitals_get_height(&agent->vitals),
                                     .found_ms = zclock_mono() - ago_ms};
    text_fit(failure.line.text, sizeof failure.line.text, "%s", text);
    tell_event(agent, (struct vitals_event){.kind = VITALS_FAILURE, .failure = &failure});
}

void tell_standing_source(struct agent *agent, enum vitals_source source, uint64_t height,
                          int64_t for_ms)
{
    const struct vitals_event report = {.kind = VITALS_REPORT,
                                        .report = {source, height, 1, false}};
    for (int64_t ago_ms = for_ms; ago_ms > 0; ago_ms -= ASKING_MS)
        pass_event(agent, ago_ms, report);
    tell_event(agent, report);
}
