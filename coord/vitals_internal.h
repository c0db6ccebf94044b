/* What the files of the vitals call in one another. */
#ifndef STAGGER_COORD_VITALS_INTERNAL_H
#define STAGGER_COORD_VITALS_INTERNAL_H

#include "coord/vitals_event.h"
#include "coord/vitals_read.h"

/* Returns whether `at_ms` is set, and less than `span_ms` ago. */
static inline bool vitals_is_recent(const struct vitals *vitals, int64_t at_ms, int64_t span_ms)
{
    return at_ms != 0 && vitals->now_ms - at_ms < span_ms;
}

/* Returns how long ago `at_ms` was, or VITALS_NEVER for 0. */
static inline int64_t vitals_measure_age_ms(const struct vitals *vitals, int64_t at_ms)
{
    return at_ms == 0 ? VITALS_NEVER : vitals->now_ms - at_ms;
}

static inline bool vitals_is_within(const struct vitals *vitals, int64_t at_ms,
                                    enum vitals_limit limit)
{
    return vitals_is_recent(vitals, at_ms, vitals_get_limit_ms(vitals, limit));
}

/* --- vitals_stage.c --- */

/* What moves a run to its next stage. */
enum vitals_sign {
    VITALS_SIGN_START,
    VITALS_SIGN_EXIT,
    VITALS_SIGN_STOP,
    VITALS_SIGN_STALL,
    VITALS_SIGN_NOT_OPEN,
    VITALS_SIGN_NO_ANSWER,
    VITALS_SIGN_CATCHES_UP,
    VITALS_SIGN_KEEPS_UP,
    VITALS_SIGN_LEFT_BEHIND,
    VITALS_SIGN_COUNT,
};

/* Returns the stage that follows by the table. */
enum vitals_stage vitals_find_next_stage(enum vitals_stage stage, enum vitals_sign sign);
void vitals_take_sign(struct vitals *vitals, enum vitals_sign sign);
/* Takes the sign that the node's latest answer or silence gives now. */
void vitals_judge_stage(struct vitals *vitals);

/* --- vitals_run.c --- */

void vitals_take_process(struct vitals *vitals, struct vitals_process process);
void vitals_take_start(struct vitals *vitals);
void vitals_take_stop(struct vitals *vitals);
void vitals_take_exit(struct vitals *vitals, enum vitals_exit_kind kind);
/* Begins a run for a node that answers after the present one has ended. */
void vitals_infer_run(struct vitals *vitals);
/* Forgets the failures and the exits of all runs so far. */
void vitals_forget_failures(struct vitals *vitals);
void vitals_follow_unasked_exits(struct vitals *vitals);

/* --- vitals_answer.c --- */

/* Takes an event that carries a question, unless that was for an earlier run. */
void vitals_take_news_of_run(struct vitals *vitals, const struct vitals_event *event);
void vitals_take_complaint(struct vitals *vitals, const char *line, int64_t after_ms);

/* --- vitals_course.c --- */

/* Dates a block. One that was seen to arrive is new whatever its header says, since clocks differ,
 * and the first block after a halt has a time from before it. */
struct dated_block vitals_date_block(const struct vitals *vitals, struct dated_block block,
                                     bool is_new);
/* Replaces `known` by a later block, and returns whether it did. */
bool vitals_keep_later_block(struct dated_block *known, struct dated_block block);
void vitals_take_report(struct vitals *vitals, const struct vitals_event *event);
bool vitals_is_anyone_ahead(const struct vitals *vitals);
void vitals_judge_course(struct vitals *vitals);

/* --- vitals_signing.c --- */

void vitals_take_signing_state(struct vitals *vitals, const struct vitals_event *event);

/* --- vitals_evidence.c --- */

void vitals_take_signatures(struct vitals *vitals, struct dated_block block,
                            struct instant previous_time, bool has_vote);
/* Takes the node's latest answer as evidence, where being in sync is enough. */
void vitals_take_sync(struct vitals *vitals, bool has_risen);
void vitals_take_latest_commit(struct vitals *vitals, uint64_t height, bool has_vote);
/* Begins an outage at this time, unless one stands. */
void vitals_begin_outage(struct vitals *vitals, int64_t since_ms);
/* Notes that the run has just ended in the outage, so that only a later signature ends that. */
void vitals_note_end_in_outage(struct vitals *vitals);
void vitals_judge_outage(struct vitals *vitals);

#endif
