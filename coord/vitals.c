/* Passes each event to the part of the vitals that it is about, and draws the conclusions. */
#include <assert.h>

#include "coord/vitals_internal.h"

static void take_facts(struct vitals *vitals, const struct vitals_facts *facts)
{
    vitals->facts = *facts;
    if (!facts->is_wanted)
        vitals->wanted_ms = 0;
    else if (vitals->wanted_ms == 0)
        vitals->wanted_ms = vitals->now_ms;
}

static void take_stall(struct vitals *vitals)
{
    vitals->stall_ms = vitals->now_ms;
    vitals->run.awaited_ms = 0;
    vitals_take_sign(vitals, VITALS_SIGN_STALL);
}

static void take_recollection(struct vitals *vitals, struct vitals_outage outage,
                              struct vitals_halt halt)
{
    const int64_t age_ms = instant_since(vitals->now, outage.since);
    vitals->course.halt = halt;
    if (outage.since.ms == 0)
        return;
    vitals->outage = outage;
    vitals->outage.since_ms = vitals->now_ms - (age_ms > 0 ? age_ms : 0);
}

static void take_failure(struct vitals *vitals, const struct vitals_failure *failure)
{
    vitals->run.failure = *failure;
    vitals->previous.failure = (struct vitals_failure){};
}

static void take_block(struct vitals *vitals, const struct vitals_event *event)
{
    const struct dated_block block =
        vitals_date_block(vitals, event->block.dated, event->block.is_new);
    (void)vitals_keep_later_block(&vitals->course.head, block);
    vitals_take_signatures(vitals, block, event->block.previous_time, event->block.has_vote);
}

static void take_question_to_others(struct vitals *vitals)
{
    struct vitals_course *course = &vitals->course;
    if (course->asked_ms <= vitals->run.height_ms)
        course->first_asked_ms = vitals->now_ms;
    course->asked_ms = vitals->now_ms;
}

static void outdate_heights(struct vitals_run *run)
{
    run->paired_ms = 0;
    run->awaits_store = run->is_application_silent = false;
}

static void take_event(struct vitals *vitals, const struct vitals_event *event)
{
    switch (event->kind) {
    case VITALS_FACTS:
        take_facts(vitals, event->facts);
        break;
    case VITALS_STALL:
        take_stall(vitals);
        break;
    case VITALS_RECALL:
        take_recollection(vitals, event->recalled.outage, event->recalled.halt);
        break;
    case VITALS_CRITICAL:
        vitals->outage.was_critical = vitals->outage.since_ms != 0;
        break;
    case VITALS_CHANGE:
        vitals_forget_failures(vitals);
        break;
    case VITALS_PROCESS:
        vitals_take_process(vitals, event->process);
        break;
    case VITALS_PROCESS_AGE:
        vitals->run.process_ms = vitals->now_ms - event->age_ms;
        break;
    case VITALS_START:
        vitals_take_start(vitals);
        break;
    case VITALS_STOP:
        vitals_take_stop(vitals);
        break;
    case VITALS_EXIT:
        vitals_take_exit(vitals, event->exit);
        break;
    case VITALS_FAILURE:
        take_failure(vitals, event->failure);
        break;
    case VITALS_COMPLAINT:
        vitals_take_complaint(vitals, event->complaint.line, event->complaint.after_ms);
        break;
    case VITALS_BUSY:
        vitals->run.busy_ms = vitals->now_ms;
        break;
    case VITALS_HEIGHTS_OUTDATED:
        outdate_heights(&vitals->run);
        break;
    case VITALS_SIGNING_STATE:
        vitals_take_signing_state(vitals, event);
        break;
    case VITALS_RUN_BASIS:
        vitals->run.basis = *event->basis;
        break;
    case VITALS_NEXT_BASIS:
        vitals->next_basis = *event->basis;
        break;
    case VITALS_WORKING_BASIS:
        vitals->working.run = vitals->run.number;
        vitals->working.basis = vitals->next_basis = *event->basis;
        break;
    case VITALS_KEPT_BASIS:
        vitals->working.basis = *event->basis;
        break;
    case VITALS_BLOCK:
        take_block(vitals, event);
        break;
    case VITALS_SIGNATURES:
        vitals_take_signatures(vitals, event->block.dated, event->block.previous_time,
                               event->block.has_vote);
        break;
    case VITALS_LATEST_COMMIT:
        vitals_take_latest_commit(vitals, event->block.dated.height, event->block.has_vote);
        break;
    case VITALS_OTHERS_ASKED:
        take_question_to_others(vitals);
        break;
    case VITALS_REPORT:
        vitals_take_report(vitals, event);
        break;
    default:
        vitals_take_news_of_run(vitals, event);
    }
}

void vitals_step(struct vitals *vitals, const struct vitals_event *event)
{
    assert(event->kind < VITALS_EVENT_COUNT);
    vitals->now_ms = event->now_ms;
    vitals->now = event->now;
    if (vitals->opened_ms == 0) {
        vitals->opened_ms = vitals->run.stage_ms = event->now_ms;
        vitals->run.number = 1;
    }
    take_event(vitals, event);
    vitals_judge_course(vitals);
    vitals_judge_stage(vitals);
    vitals_follow_unasked_exits(vitals);
    vitals_judge_outage(vitals);
}
