/* Decides whether this validator can take its turn for a rolling plan (spread.h). */
#include "coord/spread.h"

#include <string.h>

#include "coord/change.h"
#include "coord/coord_internal.h"
#include "coord/view_internal.h"

/* The next validator still has to listen after that. */
constexpr int64_t SPENT_MAX_MS = SPREAD_DELAY_MS - SPREAD_LISTEN_MS;

/* --- the reports --- */

enum spread_presence spread_find_presence(const struct view *view, uint32_t validator)
{
    if (validator == VALIDATOR_NONE)
        return SPREAD_LEFT;
    if (view_in_set(view, validator, height_after(view_head(view), 1)))
        return SPREAD_PRESENT;
    if (!view_validator(view, validator)->paused_after_join)
        return view_back_since_pause(view, validator) ? SPREAD_PUT_OUT : SPREAD_LEFT;
    const struct instant now = view_pulse(view, view_head(view))->time;
    return track_is_overdue(&view->tracks[validator], now) ? SPREAD_PUT_OUT : SPREAD_PRESENT;
}

uint64_t spread_compute_lot(struct digest *digest, uint64_t plan,
                            const uint8_t address[ADDRESS_SIZE])
{
    static const char domain[] = "stagger/trial/1";
    uint8_t fingerprint[sizeof plan], hash[HASH_SIZE];
    uint64_t lot = 0;
    for (size_t i = 0; i < sizeof plan; i++)
        fingerprint[i] = (uint8_t)(plan >> (8 * (sizeof plan - 1 - i)));
    const struct digest_piece pieces[] = {
        {domain, sizeof domain - 1}, {fingerprint, sizeof fingerprint}, {address, ADDRESS_SIZE}};
    digest_sha256(digest, pieces, sizeof pieces / sizeof *pieces, hash);
    for (size_t i = 0; i < sizeof lot; i++)
        lot = lot << 8 | hash[i];
    return lot;
}

/* Returns the result that gives a report its place in the order, or SPREAD_UNTRIED.
 *
 * A silent agent that has not begun will listen again before it does, whereas a version on trial
 * runs without its agent. A failure that has cost a validator its place holds nothing, so the others
 * wait for its return. */
static enum spread_result rank_report(const struct spread_report *report)
{
    if (report->spent_ms >= SPENT_MAX_MS)
        return SPREAD_UNTRIED;
    switch (report->result) {
    case SPREAD_OFFERED:
    case SPREAD_QUEUED:
        return report->is_stale ? SPREAD_UNTRIED : report->result;
    case SPREAD_TRYING:
        return SPREAD_TRYING;
    case SPREAD_UNDONE:
        return report->presence == SPREAD_PUT_OUT ? SPREAD_TRYING : SPREAD_UNTRIED;
    default:
        return SPREAD_UNTRIED;
    }
}

static bool is_ahead(const struct spread_report *one, const struct spread_report *other)
{
    if (rank_report(one) != rank_report(other))
        return rank_report(one) > rank_report(other);
    return rank_report(one) != SPREAD_UNTRIED && one->lot < other->lot;
}

/* A success still shows that the version works after its validator has left. */
bool spread_count(struct spread_tally *tally, const struct spread_report *report)
{
    if (tally->plan == 0 || report->plan != tally->plan)
        return false;
    const bool has_passed = report->result == SPREAD_PASSED;
    const bool is_undone = report->result == SPREAD_UNDONE && report->presence == SPREAD_PRESENT;
    tally->passed += has_passed;
    tally->undone += is_undone;
    if (is_ahead(report, &tally->first))
        tally->first = *report;
    return has_passed || is_undone;
}

/* --- this validator --- */

/* A turn that was given back has to join again, so its pause no longer counts as sent. */
struct spread_turn spread_describe_turn(const struct requests *requests, const struct coord *core,
                                        uint64_t plan, const char *version)
{
    const struct coord_memory *memory = &core->memory;
    const bool is_out = memory->state >= COORD_PAUSING && memory->state <= COORD_OFFLINE;
    struct spread_turn turn = {.self = core->self};
    for (const struct request *one = requests->list; one < requests->list + requests->count;
         one++) {
        const bool is_for_version = strcmp(one->version, version) == 0;
        if (one->stage != REQUEST_WAITING || !one->needs_turn)
            continue;
        turn.is_typed |= one->owner == REQUEST_OF_OPERATOR && is_for_version;
        if (one->plan == plan || is_for_version)
            turn.is_requested = memory->errand == ERRAND_REBOOT;
    }
    turn.has_begun = turn.is_requested && is_out;
    return turn;
}

/* A validator keeps its place in the queue through a slow answer of its node, since a further join
 * would cost a fee. Its last join of a round is as good as any. */
static enum spread_ability rate_obstacle(enum coord_reason obstacle, bool is_requested)
{
    switch (obstacle) {
    case REASON_NONE:
    case REASON_STAND_BACK:
    case REASON_WOULD_WITHHOLD:
    case REASON_SPACING:
        return SPREAD_ABLE;
    case REASON_CATCHING_UP:
    case REASON_JOINS_EXHAUSTED:
        return is_requested ? SPREAD_ABLE : SPREAD_UNABLE;
    case REASON_TOO_FEW:
    case REASON_FUNDS:
    case REASON_FOREIGN_HALF:
        return SPREAD_HINDERED;
    default:
        return SPREAD_UNABLE;
    }
}

/* Returns whether the operator's own floor or cap leaves no place, although no one is in line. */
static bool is_barred_by_own_limit(const struct coord *core, const struct view *view)
{
    const struct draw *draw = coord_latest_draw(core, view);
    return draw && draw->candidates == 0 && !rules_has_own_places(core, view);
}

/* It asks a copy of the member, which has the request and the latest block. A group gives its
 * window only for a request, so that is not asked. */
struct spread_prospect spread_judge_prospect(const struct coord *core, const struct view *view,
                                             const struct spread_turn *turn, int64_t expected_ms)
{
    struct coord_policy policy = *core->policy;
    struct coord wanting = *core;
    policy.group_withholds = false;
    wanting.policy = &policy;
    wanting.head = view_head(view);
    wanting.head_time = view_pulse(view, wanting.head)->time;
    wanting.memory.errand = ERRAND_REBOOT;
    wanting.memory.expected_ms = expected_ms;
    wanting.memory.flight = (struct coord_flight){.kind = TX_OTHER};
    const struct coord_event event = {.now = wanting.head_seen};
    const struct step step = {.c = &wanting, .event = &event, .view = view};
    const struct draw *draw = coord_latest_draw(&wanting, view);
    const bool is_between = coord_between_turns(core->memory.state);
    const bool is_free = core->memory.errand == ERRAND_NONE || turn->is_requested;

    if (is_free && (is_between ? alone_may_begin(&step) : change_is_useless(&step)))
        return (struct spread_prospect){.ability = SPREAD_ABLE, .has_room = true};
    const enum coord_reason obstacle =
        is_free && is_between ? coord_may_join(&wanting, view) : REASON_BUSY;
    const bool is_barred =
        obstacle == REASON_WOULD_WITHHOLD && is_barred_by_own_limit(&wanting, view);
    return (struct spread_prospect){
        .ability = is_barred ? SPREAD_UNABLE : rate_obstacle(obstacle, turn->is_requested),
        .obstacle = obstacle,
        .has_room = !draw || draw->budget > 0};
}

enum spread_result spread_choose_report(const struct spread_turn *turn)
{
    if (turn->has_begun)
        return SPREAD_TRYING;
    if (turn->ability != SPREAD_ABLE)
        return SPREAD_UNTRIED;
    if (turn->is_typed)
        return SPREAD_TRYING;
    return turn->is_requested ? SPREAD_QUEUED : SPREAD_OFFERED;
}

static bool is_other_first(const struct spread_tally *tally, const struct spread_turn *turn)
{
    return tally->first.result != SPREAD_UNTRIED && tally->first.validator != turn->self;
}

/* A validator that is not in the order itself, because it is hindered or has spent its time, goes
 * only if no one is. */
enum spread_answer spread_decide(const struct spread_tally *tally, const struct spread_turn *turn)
{
    if (tally->passed > 0)
        return SPREAD_WORKS_ELSEWHERE;
    if (turn->is_typed)
        return SPREAD_IS_TYPED;
    if (turn->has_begun)
        return SPREAD_HAS_BEGUN;
    if (turn->has_missed_halt)
        return SPREAD_IS_NEEDED;
    if (tally->undone >= SPREAD_UNDONE_MIN)
        return SPREAD_HOLDS;
    if (is_other_first(tally, turn))
        return SPREAD_AWAITS_FIRST;
    if (turn->ability == SPREAD_UNABLE)
        return SPREAD_CANNOT_GO;
    return turn->first_ms < SPREAD_LISTEN_MS ? SPREAD_LISTENS : SPREAD_IS_FIRST;
}

/* A validator delays no one while the release is held, or while no one could get a permit. One that
 * interrupts this one's listening pays for that, or it could come and go for hours. */
int64_t spread_pass_time(const struct spread_tally *tally, struct spread_turn *turn, bool has_room,
                         int64_t elapsed_ms)
{
    const bool is_open = tally->passed == 0 && tally->undone < SPREAD_UNDONE_MIN;
    const bool is_behind = is_other_first(tally, turn);
    const int64_t lost_ms = is_behind ? turn->first_ms : 0;
    if (!is_open || is_behind)
        turn->first_ms = 0;
    else if (turn->ability == SPREAD_UNABLE) /* a slow host is so for a moment, again and again */
        turn->first_ms = turn->first_ms > elapsed_ms ? turn->first_ms - elapsed_ms : 0;
    else if (turn->first_ms < SPREAD_LISTEN_MS)
        turn->first_ms += elapsed_ms;
    const bool delays = is_open && has_room && tally->first.result != SPREAD_UNTRIED;
    return delays ? elapsed_ms + lost_ms : 0;
}

/* Once the usual time is over, only the limit is known. */
int64_t spread_estimate_wait_ms(const struct spread_tally *tally, int64_t turn_ms)
{
    const int64_t most_ms = SPREAD_DELAY_MS - tally->first.spent_ms;
    const int64_t usual_ms = turn_ms + TRIAL_EXITS_MS + SPREAD_LISTEN_MS;
    const bool is_usual =
        usual_ms > 0 && usual_ms < most_ms && tally->first.result != SPREAD_UNDONE;
    return is_usual ? usual_ms : most_ms;
}

/* An operator's rollback cancels or replaces the request, and one by hand lets it end as done. */
enum spread_result spread_judge_trial(const struct spread_trial *trial)
{
    if (trial->stage < REQUEST_DONE)
        return SPREAD_UNTRIED;
    if (trial->stage == REQUEST_FAILED)
        return trial->is_given_up ? SPREAD_UNDONE : SPREAD_UNTRIED;
    if (trial->was_installed && trial->is_previous_back)
        return SPREAD_UNDONE;
    if (trial->stage != REQUEST_DONE)
        return trial->is_given_up ? SPREAD_UNDONE : SPREAD_UNTRIED;
    return trial->is_given_up || trial->is_previous_back ? SPREAD_UNTRIED : SPREAD_PASSED;
}
