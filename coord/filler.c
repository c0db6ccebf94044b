/* Decides when a member in the queue sends a filler: a transaction that only makes a block on a
 * chain without empty ones (PROTOCOL.md, "Chains without empty blocks").
 *
 *     block     10     11     12 = E    13     14      15
 *     holds     join   -      filler    -      pause   -
 *
 * Each transaction brings two blocks, since the second one confirms the state after the first. */
#include "coord/coord_internal.h"

#define SLOTS 16 /* in which members take their moments, so that one filler serves all */
#define SLOW_SLOT_MS 5000
#define AFTER_OWN_MS 2000 /* after the second block of a transaction of this member's */
#define PROBES_MAX 4      /* fillers that only look whether a silent validator signs again */
#define JOINS_KEPT 2      /* of J, for a member that sends joins in place of fillers */

/* Returns whether a validator has entered the set too lately to count as live. */
static bool has_set_just_grown(const struct coord *c, const struct view *view)
{
    const struct view_pulse *before = view_pulse(view, height_before(c->head, 2));
    return before && before->members < view_pulse(view, c->head)->members;
}

/* Returns whether the members or their signatures differ from what the latest draw has seen, or
 * that draw has not decided on this member. */
static bool is_draw_outdated(const struct coord *c, const struct view *view, const struct draw *d)
{
    const struct view_pulse *p = view_pulse(view, c->head);
    if (!d || c->permit.n == d->boundary.n ||
        view_reason(view, d, c->self, NULL) != VIEW_BEYOND_BUDGET)
        return true;
    return p->members != d->member_count || p->live != d->live_count || p->live < p->members;
}

/* Returns whether more blocks can bring the turn closer. Without a budget, only a member that
 * begins to sign does; the others' returns make their own blocks. */
static bool can_blocks_help(const struct coord *c, const struct view *view)
{
    const struct draw *d = coord_latest_draw(c, view);
    const struct view_pulse *p = view_pulse(view, c->head);
    if (!d || c->permit.n > c->decided.n)
        return true;
    if (view_budget(view) > 0) /* a permit that its holder does not use lapses with its epoch */
        return d->permits > 0 || is_draw_outdated(c, view, d);
    return p->live < p->members && (has_set_just_grown(c, view) || c->fillers < PROBES_MAX);
}

bool coord_makes_blocks(const struct coord *c, const struct view *view)
{
    if (view_empty_blocks(view) || !view_pulse(view, c->head))
        return false;
    if (c->policy->sends_fillers)
        return c->fillers < COORD_FILLERS_MAX && can_blocks_help(c, view) &&
               rules_find_obstacle(c, view) == REASON_NONE;
    return view_validator(view, c->self)->joins + JOINS_KEPT < view_charter(view)->joins_max &&
           is_draw_outdated(c, view, coord_latest_draw(c, view)) &&
           coord_may_join(c, view) == REASON_NONE;
}

/* Returns whether the next draw will probably have a permit that the latest one has not given. */
static bool is_place_free(const struct coord *c, const struct view *view, const struct draw *d)
{
    if (!d || d->permits < d->budget_count)
        return true;
    return c->policy->sends_fillers &&
           (view_budget(view) > d->permits || has_set_just_grown(c, view));
}

/* Returns how long the first member waits for a block that comes by itself. None does after the
 * two of its own transaction. */
static int64_t choose_first_wait_ms(const struct coord *c, const struct view *view)
{
    bool follows_own =
        view_validator(view, c->self)->join.n + 1 == c->head.n || c->filled.n + 2 == c->head.n;
    return c->policy->sends_fillers && follows_own ? AFTER_OWN_MS : wake_measure_quiet_ms(c, view);
}

/* A member with a permit comes first, in the draw's order, then those for whom places are left.
 * The rest only look whether something has changed. */
struct instant filler_find_moment(const struct coord *c, const struct view *view)
{
    const struct draw *d = coord_latest_draw(c, view);
    uint32_t rank, waiting = view_in_line(view, NULL, CLASS_MIN);
    uint32_t chance =
        view_pulse(view, c->head)->hash[0] ^ view_validator(view, c->self)->address[0];
    const struct instant first = instant_after(c->head_seen, choose_first_wait_ms(c, view));
    int64_t slot_ms = wake_measure_quiet_ms(c, view);
    if (d && c->permit.n == d->boundary.n && view_reason(view, d, c->self, &rank) == VIEW_PERMIT &&
        rank < SLOTS)
        return instant_after(first, slot_ms * (int64_t)rank);
    if (is_place_free(c, view, d) && waiting > 0 && waiting <= SLOTS)
        return instant_after(first, slot_ms * (int64_t)(chance % waiting));
    return instant_after(c->head_seen,
                         c->policy->still_ms + (int64_t)(chance % SLOTS) * SLOW_SLOT_MS);
}

/* A filler is not in flight: nothing depends on its fate, and any block serves as well. */
void filler_send_if_due(struct step *s)
{
    struct coord *c = s->c;
    if (view_empty_blocks(s->view) || s->event->now.ms < filler_find_moment(c, s->view).ms ||
        !turn_may_send(s))
        return;
    c->nudged = c->head;
    if (!coord_makes_blocks(c, s->view))
        return;
    if (!c->policy->sends_fillers) {
        step_say(s, SAY_MOVE_CHAIN, view_validator(s->view, c->self)->joins + 1, 0);
        turn_forget_flight(s);
        turn_send_join(s);
    } else if (c->filled.n < c->head.n && c->retry.ms == INSTANT_NEVER.ms) {
        c->filled = c->head;
        c->fillers++;
        step_say(s, SAY_FILLER, c->fillers, COORD_FILLERS_MAX);
        step_send(s, TX_OTHER, height_after(c->head, JOIN_BLOCKS), 0);
        turn_forget_flight(s);
    }
}

/* A refused filler is in no block, so it does not count. */
void filler_on_refused(struct step *s)
{
    struct coord *c = s->c;
    if (c->filled.n == 0 || c->memory.state != COORD_WAITING)
        return;
    c->filled = HEIGHT_NONE;
    c->fillers -= c->fillers > 0;
    c->retry = instant_after(s->event->now, c->policy->retry_ms);
    step_say_refusal(s);
}
