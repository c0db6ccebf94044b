/* When the next step can matter: what a shell may leave out. */
#include "coord/coord_internal.h"

#define PROOF_MS                                                                                   \
    3000 /* how much later than usual the block may come that follows on a transaction's */
#define WATCH_BLOCKS 60 /* how often a member without work looks at its place in the set */

/* A block's time is the shortest between two: a mean would count the rest between transactions,
 * which can be ten minutes. */
int64_t wake_measure_quiet_ms(const struct coord *c, const struct view *view)
{
    int64_t least_ms = c->policy->still_ms - PROOF_MS;
    struct height h = c->head;
    const struct view_pulse *next = view_pulse(view, h), *pulse;
    for (; (pulse = view_pulse(view, height_before(h, 1))) && h.n > 1; h = height_before(h, 1)) {
        int64_t ms = instant_since(next->time, pulse->time);
        least_ms = ms >= 0 && ms < least_ms ? ms : least_ms;
        next = pulse;
    }
    return least_ms + PROOF_MS;
}

struct instant wake_resting(const struct coord *c, const struct view *view)
{
    return instant_after(c->head_seen, wake_measure_quiet_ms(c, view));
}

static struct height next_boundary(const struct coord *c, const struct charter *charter)
{
    return height_after(charter_boundary(charter, c->head), charter->epoch_blocks);
}

/* A boundary, since that is where a member without work asks what has become of it. */
static struct height watch_block(const struct coord *c, const struct charter *charter)
{
    struct height watch = charter_boundary(charter, height_after(c->head, WATCH_BLOCKS));
    return watch.n > c->head.n ? watch : next_boundary(c, charter);
}

/* Refusals that an event or a draw lifts, and no block between them. */
static bool lasts_for_an_epoch(const struct coord *c)
{
    enum coord_reason reason = c->told;
    return (reason == REASON_STAND_BACK && c->head.n >= c->stood.n + 2) || reason == REASON_HOLD ||
           reason == REASON_FROZEN || reason == REASON_STORE || reason == REASON_NO_YES_VOTE ||
           reason == REASON_FUNDS || reason == REASON_FOREIGN_HALF ||
           reason == REASON_WOULD_WITHHOLD;
}

static struct height next_block(const struct coord *c, const struct charter *charter)
{
    struct height next = height_after(c->head, 1);
    if (c->head.n == 0 || c->memory.trial)
        return next;
    bool resting = c->memory.errand == ERRAND_NONE && !c->recovering && c->own.known &&
                   c->own.status == COORD_ACTIVE &&
                   !rules_unvoted(c); /* then no pause by hand may be missed */
    switch (c->memory.state) {
    case COORD_IDLE:
    case COORD_DONE:
        if (resting)
            return watch_block(c, charter);
        return c->memory.errand == ERRAND_NONE || lasts_for_an_epoch(c) ? next_boundary(c, charter)
                                                                        : next;
    case COORD_WAITING:
        return c->permit.n > c->decided.n || c->memory.flight.kind != TX_OTHER
                   ? next
                   : next_boundary(c, charter);
    case COORD_OFFLINE: /* somebody else may bring us back */
        return turn_stays_down(c) && rules_unvoted(c) ? next : next_boundary(c, charter);
    default:
        return next;
    }
}

/* Out without a YES vote: when the unpause must be sent even if the node is not back. */
static struct instant forced_return_at(const struct coord *c, const struct view *view)
{
    if (turn_stays_down(c) && !turn_owes_unpause(c, view))
        return INSTANT_NEVER;
    int64_t left_ms = instant_since(c->plan.upgrade_time, c->head_time);
    int64_t wait_ms = left_ms - rules_return_ms(c, view);
    if (turn_stays_down(c) && c->memory.flight.kind != TX_OTHER) {
        int64_t lost_ms = instant_since(turn_find_unpause_deadline(c, view), c->head_time);
        wait_ms = lost_ms > wait_ms ? lost_ms : wait_ms;
    }
    return instant_after(instant_after(c->head_seen, wait_ms > 0 ? wait_ms : 0), 1);
}

/* Whether a waiting member may have to move a still chain on since its head came. */
static bool may_move_chain(const struct coord *c, const struct view *view)
{
    return c->memory.state == COORD_WAITING && !view_empty_blocks(view) &&
           c->nudged.n < c->head.n && c->memory.flight.kind == TX_OTHER &&
           view_pulse(view, c->head) && coord_in_set(c, view);
}

/* Whether the mere lapse of time ends the turn. An instant that changes nothing would be asked for again and again: a step of the
 * runtime under way ends it when it is done. */
static bool may_rest(const struct coord *c, const struct view *view)
{
    bool works = c->memory.step != STEP_NONE && c->again.ms == INSTANT_NEVER.ms;
    return c->memory.state == COORD_SETTLING && !works && !view_empty_blocks(view) &&
           view_pulse(view, c->head) && coord_in_set(c, view) && turn_node_in_step(c, view);
}

struct coord_deadline coord_deadline(const struct coord *c, const struct view *view)
{
    struct coord_deadline d = {c->retry, next_block(c, view_charter(view))};
    struct instant more = INSTANT_NEVER;
    bool rare = !view_empty_blocks(view);
    if (rare && (c->memory.state == COORD_WAITING || c->memory.state == COORD_OFFLINE))
        /* a block that we do not see makes the chain look still, and the next boundary may be hours away */
        d.block = height_after(c->head, 1);
    bool away = c->memory.state >= COORD_PAUSED && c->memory.state <= COORD_SYNCING;
    if (silent_turns(c, view)) /* nothing that the lapse of time alone would bring about */
        more = c->again;
    else if (away && rules_unvoted(c))
        more = forced_return_at(c, view);
    else if (may_move_chain(c, view))
        more = filler_find_moment(c, view);
    else if (may_rest(c, view))
        more = wake_resting(c, view);
    more = c->again.ms < more.ms ? c->again : more;
    d.at = more.ms < d.at.ms ? more : d.at;
    return d;
}
