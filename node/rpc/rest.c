/* Counts a provider's answers and failures, and derives its rests from them (rest.h). */
#include "node/rpc/rest.h"

#define FREE_FAILURES 2
#define FIRST_MS 5000
#define GROWTH 4
#define LONGEST_MS 60000
#define NO_REPLY_LONGEST_MS 3000
#define LATER_MS 3000 /* no limit by the second refuses for so long */
#define GLITCH_MS 15000
#define LIMIT_MIN 30 /* after fewer answers, it was not this agent that used the limit up */
#define LIMIT_MS 600000
#define MINUTE_MS 60000
#define SHARE_SECONDS 10
#define SHARE_EIGHTHS 6 /* and one more for each minute of growth */
#define YIELD_MS 5000

static uint32_t count_recent_answers(const struct rest *rest, int64_t seconds, int64_t now_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < REST_SECONDS; i++)
        if (now_ms / 1000 - rest->minute[i].second < seconds)
            count += rest->minute[i].answers;
    return count;
}

void rest_record_answer(struct rest *rest, struct rest_call call, int64_t now_ms)
{
    struct rest_second *present = &rest->minute[now_ms / 1000 % REST_SECONDS];
    if (present->second != now_ms / 1000)
        *present = (struct rest_second){.second = now_ms / 1000};
    present->answers++;
    rest->all = (struct rest_streak){.failures = 0};
    rest->watch_failed_ms = rest->later_since_ms = 0;
    for (uint32_t i = 0; i < REST_KINDS; i++)
        if (rest->kinds[i].kind == call.kind)
            rest->kinds[i] = (struct rest_streak){.failures = 0};
}

/* Returns the streak of this kind of call. A new one takes the place of the oldest. */
static struct rest_streak *open_streak(struct rest *rest, uint32_t kind)
{
    struct rest_streak *oldest = rest->kinds;
    for (struct rest_streak *one = rest->kinds; one < rest->kinds + REST_KINDS; one++) {
        if (one->kind == kind)
            return one;
        if (one->failed_ms < oldest->failed_ms)
            oldest = one;
    }
    *oldest = (struct rest_streak){.kind = kind};
    return oldest;
}

static void extend_streak(struct rest_streak *streak, int64_t longest_ms, int64_t now_ms)
{
    int64_t rest_ms = FIRST_MS;
    streak->failed_ms = now_ms;
    if (++streak->failures <= FREE_FAILURES)
        return;
    for (uint32_t i = FREE_FAILURES + 1; i < streak->failures && rest_ms < longest_ms; i++)
        rest_ms *= GROWTH;
    streak->until_ms = now_ms + (rest_ms < longest_ms ? rest_ms : longest_ms);
}

static bool is_limit_known(const struct rest *rest, int64_t now_ms)
{
    return rest->limit > 0 && now_ms < rest->share_grows_ms + LIMIT_MS;
}

/* Records a "later", and returns whether it has lasted long enough to be a failure (R3). */
static bool record_later(struct rest *rest, int64_t now_ms)
{
    if (rest->later_since_ms == 0)
        rest->later_since_ms = now_ms;
    if (now_ms - rest->later_since_ms < LATER_MS)
        return false;
    if (rest->first_refusal_ms == 0 || now_ms - rest->first_refusal_ms >= LIMIT_MS)
        rest->first_refusal_ms = rest->later_since_ms;
    if (now_ms - rest->first_refusal_ms < GLITCH_MS)
        return true;
    uint32_t answers = count_recent_answers(rest, REST_SECONDS, rest->later_since_ms);
    if (answers >= LIMIT_MIN && rest->limit_met_ms != rest->later_since_ms) {
        rest->share_grows_ms = now_ms + (is_limit_known(rest, now_ms) ? LIMIT_MS : 0);
        rest->limit = answers;
        rest->limit_met_ms = rest->later_since_ms;
    }
    return true;
}

void rest_record_failure(struct rest *rest, struct rest_call call, enum rest_failure failure,
                         int64_t now_ms)
{
    if (call.is_for_key)
        rest->watch_failed_ms = now_ms;
    if (call.is_for_key && failure == REST_LATER)
        rest->yield_until_ms = now_ms + YIELD_MS;
    if (failure == REST_LATER && !record_later(rest, now_ms))
        return;
    if (call.sent_ms < rest->all.failed_ms)
        return; /* calls that fail together count once */
    if (failure == REST_ERROR && call.kind != 0 && rest->all.failures == 0)
        extend_streak(open_streak(rest, call.kind), LONGEST_MS, now_ms);
    extend_streak(&rest->all, failure == REST_NO_REPLY ? NO_REPLY_LONGEST_MS : LONGEST_MS, now_ms);
}

bool rest_lets_watch_try(const struct rest *rest, int64_t now_ms)
{
    return rest->watch_failed_ms == 0 || now_ms - rest->watch_failed_ms >= REST_WATCH_MS;
}

bool rest_bars_call(const struct rest *rest, struct rest_call call, int64_t now_ms)
{
    bool is_resting = now_ms < rest->all.until_ms;
    if (call.is_for_key)
        return is_resting && !rest_lets_watch_try(rest, now_ms);
    for (uint32_t i = 0; i < REST_KINDS; i++)
        is_resting |= rest->kinds[i].kind == call.kind && now_ms < rest->kinds[i].until_ms;
    return is_resting;
}

bool rest_is_kept_for_watch(const struct rest *rest, uint32_t running, int64_t now_ms)
{
    if (now_ms < rest->yield_until_ms)
        return true;
    if (!is_limit_known(rest, now_ms))
        return false;
    int64_t grown_ms = now_ms > rest->share_grows_ms ? now_ms - rest->share_grows_ms : 0;
    int64_t a_minute = rest->limit * (SHARE_EIGHTHS + grown_ms / MINUTE_MS) / 8;
    return count_recent_answers(rest, SHARE_SECONDS, now_ms) + running >=
           a_minute * SHARE_SECONDS / REST_SECONDS;
}
