/* Says when a validator in maintenance has to be unpaused for an upgrade, and for how long its node
 * stays down then (PROTOCOL.md, "Before an upgrade"). turn.c acts on it, and wake.c waits for
 * it. */
#include <stdckdint.h>

#include "coord/coord_internal.h"

bool turn_stays_down(const struct coord *c)
{
    return c->policy->heeds_node && coord_in_maintenance(&c->memory) && !c->memory.flight.refused;
}

bool turn_owes_unpause(const struct coord *c, const struct view *view)
{
    bool is_out_otherwise =
        c->own.known && (c->own.status == COORD_JAILED || c->own.status == COORD_INACTIVE);
    bool has_head = view_pulse(view, c->head) != NULL;
    bool is_entering = coord_was_unpaused(&c->memory) &&
                       (!has_head || c->head.n <= c->memory.entered.n + LEAVE_BLOCKS);
    /* A node on older data shows the set from before the pause. */
    bool is_in_set = has_head && c->head.n > c->memory.pause.n && coord_in_set(c, view);
    return !is_entering && !is_out_otherwise && !is_in_set;
}

struct instant turn_find_unpause_deadline(const struct coord *c, const struct view *view)
{
    struct height head = view_head(view);
    const struct view_pulse *pulse = view_pulse(view, head);
    uint64_t blocks = height_before(c->memory.flight.timeout, head.n + JOIN_BLOCKS / 2).n;
    if (!pulse || blocks == 0 || c->memory.flight.timeout.n == HEIGHT_NEVER.n)
        return (struct instant){0};
    int64_t left_ms;
    if (ckd_mul(&left_ms, blocks, view_block_ms(view, head)))
        return INSTANT_NEVER;
    return instant_after(pulse->time, left_ms > 0 ? left_ms : 0); /* headers' times can go back */
}
