/* Tells an agent's vitals what the writer would have heard from the node, its driver and other
 * nodes. */
#ifndef STAGGER_TESTS_NODE_TOLD_NODE_H
#define STAGGER_TESTS_NODE_TOLD_NODE_H

#include "node/vitals/writer.h"

/* Passes an event that has happened `ago_ms` before now, as news of the present run. */
void tell_past_event(struct agent *agent, int64_t ago_ms, struct vitals_event event);

static inline void tell_event(struct agent *agent, struct vitals_event event)
{
    tell_past_event(agent, 0, event);
}

/* Tells only that time has passed. */
static inline void tell_time(struct agent *agent)
{
    const struct vitals_facts facts = agent->vitals.facts;
    tell_event(agent, (struct vitals_event){.kind = VITALS_FACTS, .facts = &facts});
}

static inline void tell_answer(struct agent *agent, int64_t ago_ms, struct vitals_answer answer)
{
    tell_past_event(agent, ago_ms, (struct vitals_event){.kind = VITALS_ANSWER, .answer = &answer});
}

static inline void tell_height(struct agent *agent, uint64_t height)
{
    tell_answer(agent, 0, (struct vitals_answer){.block = {.height = height, .time = agent_now()}});
}

static inline void tell_silence(struct agent *agent, enum vitals_silence kind)
{
    tell_event(agent,
               (struct vitals_event){.kind = VITALS_SILENCE,
                                     .silence = {.kind = kind, .why = "connection refused"}});
}

static inline void tell_start(struct agent *agent, int64_t ago_ms)
{
    tell_past_event(agent, ago_ms, (struct vitals_event){.kind = VITALS_START});
}

static inline void tell_exit(struct agent *agent)
{
    tell_event(agent, (struct vitals_event){.kind = VITALS_EXIT, .exit = VITALS_EXIT_REPORTED});
}

static inline void tell_peer_count(struct agent *agent, uint32_t count)
{
    tell_event(agent, (struct vitals_event){.kind = VITALS_PEER_COUNT, .peer_count = count});
}

/* Tells of a line that the agent has found in the node's log `ago_ms` before now. */
void tell_failure(struct agent *agent, enum failure_kind kind, const char *text, int64_t ago_ms);

/* Tells that this source has been at this height for `for_ms`. */
void tell_standing_source(struct agent *agent, enum vitals_source source, uint64_t height,
                          int64_t for_ms);

#endif
