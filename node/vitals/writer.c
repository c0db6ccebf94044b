/* Passes each event to the vitals, and runs the writer's parts (writer.h). */
#include "node/vitals/internal.h"

static void step_vitals(struct vitals *vitals, struct vitals_event event)
{
    event.now_ms = zclock_mono();
    event.now = agent_now();
    vitals_step(vitals, &event);
}

void writer_take_event(struct agent *agent, struct vitals_event event)
{
    struct vitals *vitals = &agent->vitals;
    if (vitals->now_ms != 0 && stall_has_come_since(vitals->now_ms))
        step_vitals(vitals, (struct vitals_event){.kind = VITALS_STALL});
    step_vitals(vitals, event);
}

void writer_take_answer(struct agent *agent, const struct rpc_answer *answer,
                        struct vitals_event event)
{
    event.question = (struct vitals_question){answer->mark, answer->sent_ms};
    writer_take_event(agent, event);
}

void writer_open(struct agent *agent)
{
    writer_load_file(agent);
    writer_refresh_facts(agent);
    writer_listen_to_node(agent);
}

void writer_poll(struct agent *agent, bool is_left_alone)
{
    agent->writer.is_left_alone = is_left_alone;
    writer_refresh_facts(agent);
    writer_follow_driver(agent);
    writer_infer_exit(agent);
    writer_poll_questions(agent);
    writer_poll_latest_commit(agent);
    writer_poll_sources(agent);
    writer_save_file(agent);
}
