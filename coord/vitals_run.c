/* Begins and ends the runs of the node, counts its exits, and says which run's word holds. */
#include <string.h>

#include "coord/vitals_internal.h"

constexpr int64_t HEIGHTS_FRESH_MS = 5000;
constexpr int64_t PEERS_FRESH_MS = 100000;
/* A node repeats its complaint every few seconds, or once in each start. */
constexpr int64_t SIGNER_AWAY_MS = 180000;
constexpr uint32_t CRASHING_EXITS = 2; /* one exit can be a kill */

/* --- the beginning and the end --- */

/* This is the only place that replaces the run, so nothing of the old one can stay (rule 1). */
static void begin_run(struct vitals *vitals, enum vitals_origin origin, int64_t began_ms)
{
    struct vitals_run ended = vitals->run;
    ended.answer = *vitals_get_answer(vitals);
    ended.status = *vitals_get_status(vitals);
    ended.application = *vitals_get_application(vitals);
    ended.failure = *vitals_get_failure(vitals);
    ended.complaint = *vitals_get_complaint(vitals);
    if (ended.answered_ms == 0)
        ended.answered_ms = vitals->previous.answered_ms;
    vitals->previous = ended;
    vitals->run =
        (struct vitals_run){.number = ended.number + 1, .origin = origin, .began_ms = began_ms};
    vitals_take_sign(vitals, VITALS_SIGN_START);
}

static void note_lack_of_answers(struct vitals *vitals)
{
    if (vitals->unanswered_ms == 0)
        vitals->unanswered_ms = vitals->now_ms;
    vitals_begin_outage(vitals, vitals->unanswered_ms);
}

static void end_run(struct vitals *vitals, enum vitals_sign sign)
{
    struct vitals_run *run = &vitals->run;
    const bool was_running = !vitals_has_run_ended(vitals);
    run->answers = run->has_told_version = run->vote.is_in_halt = false;
    run->awaited_ms = run->peers_counted_ms = run->busy_ms = 0;
    vitals_take_sign(vitals, sign);
    note_lack_of_answers(vitals);
    if (!was_running)
        return;
    run->ended_ms = vitals->now_ms;
    vitals_note_end_in_outage(vitals);
}

/* A node that is started again and again, while nothing comes of that, stays in one run. Otherwise
 * it would count as just started for ever. */
void vitals_take_start(struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool is_repeated =
        run->origin == VITALS_BY_AGENT && run->answered_ms == 0 && !vitals_has_run_ended(vitals);
    if (!is_repeated)
        begin_run(vitals, VITALS_BY_AGENT, vitals->now_ms);
}

void vitals_take_stop(struct vitals *vitals)
{
    end_run(vitals, VITALS_SIGN_STOP);
}

void vitals_infer_run(struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    begin_run(vitals, VITALS_INFERRED,
              run->asked_ms > run->ended_ms ? run->asked_ms : run->ended_ms);
}

/* Only a change counts, since a node that was started by hand answers while its driver sees none. */
void vitals_take_process(struct vitals *vitals, struct vitals_process process)
{
    const struct vitals_process before = vitals->process;
    const bool has_changed = process.state != before.state;
    vitals->process = process;
    if (vitals_has_run_ended(vitals)) {
        if (has_changed && process.state == VITALS_PROCESS_UP)
            begin_run(vitals, VITALS_BY_SUPERVISOR, vitals->now_ms);
    } else if (process.has_exited && !before.has_exited) {
        end_run(vitals, VITALS_SIGN_EXIT);
    } else if (has_changed && process.state == VITALS_PROCESS_DOWN) {
        end_run(vitals, VITALS_SIGN_STOP);
    }
}

/* --- exits --- */

static void push_time(int64_t times_ms[VITALS_EXITS_KEPT], int64_t at_ms)
{
    memmove(&times_ms[1], times_ms, (VITALS_EXITS_KEPT - 1) * sizeof *times_ms);
    times_ms[0] = at_ms;
}

static void note_unasked_exit(struct vitals *vitals)
{
    if (vitals->exits.is_back && vitals->facts.is_left_alone)
        push_time(vitals->exits.unasked_ms, vitals->now_ms);
    vitals->exits.is_back = false;
}

/* A supervisor can restart a node faster than its driver looks, so a further exit is that of a run
 * which no one has seen. */
static void count_exit(struct vitals *vitals)
{
    struct vitals_exits *exits = &vitals->exits;
    if (vitals->run.is_exit_counted)
        begin_run(vitals, VITALS_BY_SUPERVISOR, vitals->now_ms);
    vitals->run.is_exit_counted = true;
    exits->count++;
    exits->without_block++;
    exits->without_answer++;
    exits->latest_run = vitals->run.number;
    push_time(exits->times_ms, vitals->now_ms);
}

void vitals_take_exit(struct vitals *vitals, enum vitals_exit_kind kind)
{
    if (kind == VITALS_EXIT_REPORTED)
        count_exit(vitals);
    else if (vitals_has_run_ended(vitals))
        return;
    if (kind != VITALS_EXIT_EXPECTED)
        note_unasked_exit(vitals);
    end_run(vitals, VITALS_SIGN_EXIT);
}

/* A follower's freeze counts as an exit, since no missed block would show it. */
void vitals_follow_unasked_exits(struct vitals *vitals)
{
    const bool is_frozen =
        vitals_is_follower(vitals) &&
        vitals_measure_unanswered_ms(vitals) >= vitals_get_limit_ms(vitals, VITALS_DOWN_LIMIT);
    if (is_frozen)
        note_unasked_exit(vitals);
    else if (!vitals->facts.is_left_alone || vitals->run.answers)
        vitals->exits.is_back = vitals->facts.is_left_alone;
}

bool vitals_is_crashing(const struct vitals *vitals)
{
    return vitals->exits.without_block >= CRASHING_EXITS;
}

void vitals_forget_failures(struct vitals *vitals)
{
    vitals->run.failure = vitals->previous.failure = (struct vitals_failure){};
    vitals->run.complaint = vitals->previous.complaint = (struct vitals_complaint){};
    vitals->exits.without_block = 0;
}

/* --- whose word holds --- */

const struct vitals_answer *vitals_get_answer(const struct vitals *vitals)
{
    return vitals->run.answered_ms != 0 ? &vitals->run.answer : &vitals->previous.answer;
}

const struct vitals_answer *vitals_get_status(const struct vitals *vitals)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const bool is_told = memcmp(vitals->run.status.address, untold, sizeof untold) != 0;
    return is_told ? &vitals->run.status : &vitals->previous.status;
}

const struct vitals_application *vitals_get_application(const struct vitals *vitals)
{
    return vitals->run.application_ms != 0 ? &vitals->run.application
                                           : &vitals->previous.application;
}

uint64_t vitals_get_height(const struct vitals *vitals)
{
    return vitals_get_answer(vitals)->block.height;
}

bool vitals_has_any_answer(const struct vitals *vitals)
{
    return vitals->run.answered_ms != 0 || vitals->previous.answered_ms != 0;
}

const char *vitals_get_version(const struct vitals *vitals)
{
    return vitals->run.has_told_version ? vitals->run.application.version : "";
}

bool vitals_has_fresh_heights(const struct vitals *vitals)
{
    return vitals->run.answers && vitals_is_recent(vitals, vitals->run.paired_ms, HEIGHTS_FRESH_MS);
}

uint64_t vitals_find_executed_height(const struct vitals *vitals)
{
    const uint64_t stored = vitals_get_height(vitals);
    const uint64_t applied = vitals_get_application(vitals)->applied;
    return applied > 0 && applied < stored ? applied : stored;
}

const struct vitals_failure *vitals_get_failure(const struct vitals *vitals)
{
    const struct vitals_failure *own = &vitals->run.failure, *earlier = &vitals->previous.failure;
    const bool is_earlier_open =
        vitals->run.answered_ms == 0 || failure_stays_with_data(earlier->line.kind);
    return own->line.kind == FAILURE_NONE && is_earlier_open ? earlier : own;
}

enum failure_kind vitals_get_failure_kind(const struct vitals *vitals)
{
    return vitals_get_failure(vitals)->line.kind;
}

const struct vitals_complaint *vitals_get_complaint(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return *run->complaint.line == '\0' && run->answered_ms == 0 ? &vitals->previous.complaint
                                                                 : &run->complaint;
}

bool vitals_is_signer_away(const struct vitals *vitals)
{
    return vitals_is_recent(vitals, vitals_get_complaint(vitals)->read_ms, SIGNER_AWAY_MS);
}

/* --- its peers --- */

int64_t vitals_count_peers(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return vitals_is_recent(vitals, run->peers_counted_ms, PEERS_FRESH_MS)
               ? (int64_t)run->peer_count
               : -1;
}

int64_t vitals_measure_alone_ms(const struct vitals *vitals)
{
    return vitals->facts.needs_peers && vitals_count_peers(vitals) == 0
               ? vitals->now_ms - vitals->run.alone_ms + 1
               : 0;
}
