/* Counts the time to jail; jail_clock.h has the rules. */
#include "coord/jail_clock.h"

#define SILENT_MS 20000 /* fast chains omit healthy validators from single commits */
#define SILENT_BLOCKS 3
#define SENDING_MS 10000 /* from a page that is due until it has gone out */
#define PROOF_MS 10000   /* in which sources answer, */
#define PROOF_BLOCKS 5   /* and so many blocks that they have to lack for a proof */
#define NEAR_SHARE 4

/* Starts the count again. Whether the chain has stood since an old signature is in doubt. */
static void restart_clock(struct jail_clock *clock, int64_t at_ms, bool is_fresh)
{
    *clock = (struct jail_clock){
        .has_begun = true, .is_running = is_fresh, .signed_ms = at_ms, .counted_ms = at_ms};
}

static void take_evidence(struct jail_clock *clock, const struct jail_facts *facts)
{
    int64_t signed_ms = facts->signed_ms;
    if (!clock->has_begun)
        *clock = (struct jail_clock){.has_begun = true, .counted_ms = facts->now_ms};
    if (signed_ms != 0 && (clock->signed_ms == 0 || signed_ms > clock->signed_ms))
        restart_clock(clock, signed_ms, facts->now_ms - signed_ms < SILENT_MS);
    if (facts->membership == MEMBERSHIP_OUT_OF_SET ||
        (clock->is_out_of_set && facts->membership == MEMBERSHIP_UNKNOWN)) {
        restart_clock(clock, facts->now_ms, true);
        clock->is_out_of_set = true;
    } else if (clock->is_out_of_set) {
        restart_clock(clock, facts->now_ms, true);
    }
}

static void take_rule(struct jail_clock *clock, const struct jail_facts *facts)
{
    int64_t allowed_ms = clock->allowed_ms;
    if (facts->limit_ms == 0)
        return;
    if (allowed_ms == 0)
        allowed_ms = facts->left_ms;
    else if (clock->limit > 0 && facts->limit > 0)
        allowed_ms += (facts->limit - clock->limit) * facts->pace_ms;
    clock->allowed_ms = allowed_ms > 0 ? allowed_ms : 1;
    if (facts->limit > 0)
        clock->limit = facts->limit;
}

static void count_time(struct jail_clock *clock, const struct jail_facts *facts)
{
    if (facts->does_chain_stand) {
        clock->is_running = false;
        clock->doubted_ms = 0;
        clock->counted_ms = facts->now_ms;
        return;
    }
    if (!clock->is_running && clock->doubted_ms == 0)
        clock->doubted_ms = facts->now_ms;
    /* The doubt must not last until the page is late. */
    int64_t doubt_ms = PROOF_MS + PROOF_BLOCKS * facts->pace_ms;
    int64_t spare_ms = clock->allowed_ms / 2 - clock->used_ms - SENDING_MS;
    if (clock->allowed_ms > 0 && doubt_ms > spare_ms)
        doubt_ms = spare_ms > PROOF_MS ? spare_ms : PROOF_MS;
    if (!clock->is_running && facts->now_ms - clock->doubted_ms < doubt_ms)
        return;
    clock->is_running = true;
    clock->doubted_ms = 0;
    clock->used_ms += facts->now_ms - clock->counted_ms;
    clock->counted_ms = facts->now_ms;
}

enum jail_answer jail_clock_advance(struct jail_clock *clock, const struct jail_facts *facts)
{
    take_evidence(clock, facts);
    take_rule(clock, facts);
    count_time(clock, facts);
    if (!clock->is_running || facts->limit_ms == 0 || clock->used_ms < SILENT_MS ||
        clock->used_ms < SILENT_BLOCKS * facts->pace_ms)
        return JAIL_FAR;
    if (facts->is_work_on_time)
        return jail_clock_measure_left_ms(clock) <= facts->limit_ms / NEAR_SHARE ? JAIL_NEAR_IN_WORK
                                                                                 : JAIL_FAR;
    return clock->used_ms + SENDING_MS >= clock->allowed_ms / 2 ? JAIL_HALF_USED : JAIL_FAR;
}

int64_t jail_clock_measure_left_ms(const struct jail_clock *clock)
{
    return clock->allowed_ms > clock->used_ms ? clock->allowed_ms - clock->used_ms : 0;
}

bool jail_clock_is_at_start(const struct jail_clock *clock)
{
    return !clock->is_out_of_set && clock->counted_ms - clock->signed_ms < SILENT_MS;
}
