/* Estimates the time until this validator's turn, or until its return to the set. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "node/chain/submit.h"
#include "node/state/pace.h"
#include "node/status/follower.h"
#include "node/status/status.h"
#include "proto/base/input.h"
#include "node/state/permit.h"
#include "node/status/planned.h"

#define LEAVE_BLOCKS 3  /* from a permit: the pause, and two until the set is without us */
#define RETURN_BLOCKS 5 /* a block of the node's own, the unpause, two into the set, one signed */
#define MINUTE_MS INT64_C(60000)
#define TAKEN_MS 15000 /* in which a transaction that a node has taken causes a block */
#define PLACES_MAX 256
/* beyond what it has announced, somebody may still be back soon */
#define OVERRUN_MS (5 * MINUTE_MS)
#define ESTIMATE_MAX_MS (INT64_C(30) * 86400 * 1000) /* beyond that nobody knows */

/* Builds an estimate whose basis is the formatted text. It is unknown if `in_ms` is negative or
 * too large. */
__attribute__((format(printf, 3, 4))) static struct status_estimate make_estimate(
    const char *what, int64_t in_ms, const char *format, ...)
{
    struct status_estimate e = {.what = what};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(e.from, sizeof e.from, format, arguments);
    va_end(arguments);
    e.known = in_ms >= 0 && in_ms <= ESTIMATE_MAX_MS;
    e.in_ms = e.known ? in_ms : 0;
    return e;
}

/* Returns the time of a block during a turn. Where turns take transactions, those keep an idle
 * chain busy. */
static int64_t get_turn_pace_ms(const struct agent *agent)
{
    const struct pace pace = pace_measure(agent);
    return settings_watches_only(agent->settings) ? agent_pace_ms(agent) : pace.busy_ms;
}

/* Returns the blocks until the next draw of permits, at the end of this epoch. */
static int64_t count_blocks_to_draw(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    struct height head = view_head(view);
    return (int64_t)(view_charter(view)->epoch_blocks -
                     (head.n - charter_boundary(view_charter(view), head).n));
}

static int64_t estimate_next_draw_ms(const struct agent *agent)
{
    return count_blocks_to_draw(agent) * get_turn_pace_ms(agent);
}

/* The places for validators that are out, each with the time from now at which it is free again,
 * by the durations that they have announced. */
struct places {
    int64_t free_ms[PLACES_MAX];
    uint32_t count;
};

/* Adds a place (room for one validator to be out) that becomes free in `free_ms`, unless the list
 * is full. */
static void add_place(struct places *places, int64_t free_ms)
{
    if (places->count < PLACES_MAX)
        places->free_ms[places->count++] = free_ms > 0 ? free_ms : 0;
}

/* Returns the downtime that validator `v` announced when it joined the queue, or 0 for this
 * validator. */
static int64_t get_announced_ms(const struct agent *agent, uint32_t v)
{
    return v == agent->core.self ? 0 : view_validator(agent_view(agent), v)->join_class * MINUTE_MS;
}

/* Simulates one turn of `work_ms`: it takes the place that is free first, at the next draw of
 * permits from then on. Returns the time until that turn begins. */
static int64_t take_place(const struct agent *agent, struct places *places, int64_t work_ms)
{
    int64_t epoch_ms = view_charter(agent_view(agent))->epoch_blocks * get_turn_pace_ms(agent);
    int64_t soon_ms = estimate_next_draw_ms(agent);
    uint32_t first = 0;
    for (uint32_t i = 1; i < places->count; i++)
        if (places->free_ms[i] < places->free_ms[first])
            first = i;
    int64_t late_ms = places->free_ms[first] - soon_ms;
    int64_t at_ms = soon_ms + (late_ms > 0 ? (late_ms + epoch_ms - 1) / epoch_ms * epoch_ms : 0);
    places->free_ms[first] = at_ms + work_ms;
    return at_ms;
}

/* Adds a place for each other validator that is out for a turn; it becomes free when the announced
 * downtime ends. One that is OVERRUN_MS beyond that might never return, and adds none. */
static void add_occupied_places(const struct agent *agent, struct places *places)
{
    const struct view *view = agent_view(agent);
    for (uint32_t v = 0; v < view_count(view); v++) {
        int64_t paused_ms = status_get_validator(agent, v).pause_ms.ms;
        if (!view_validator(view, v)->paused_after_join || v == agent->core.self)
            continue;
        int64_t left_ms = get_announced_ms(agent, v);
        if (paused_ms > 0)
            left_ms -= agent_chain_time(agent).ms - paused_ms;
        if (left_ms > -OVERRUN_MS)
            add_place(places, left_ms);
    }
}

/* Estimates the time until this validator's turn by simulating the turns of those ahead in the
 * queue, with their announced downtimes. A cancelled join of this validator is in the draw, but
 * does not count as ahead. */
static struct status_estimate estimate_turn_from_queue(const struct agent *agent,
                                                       const struct draw *d,
                                                       const struct validator_status *status)
{
    uint32_t end = status->place ? status->place - 1 : d->candidates, before = 0, given = 0;
    uint32_t room = d->budget > 0 ? d->budget_count : 0;
    struct places places = {.count = 0};
    for (uint32_t i = 0; i < room; i++)
        add_place(&places, i < d->permits ? get_announced_ms(agent, d->order[i]) : 0);
    add_occupied_places(agent, &places);
    if (places.count == 0)
        return make_estimate(
            "turn", -1, "more validators must be live first%s",
            status->place ? "; the turn then comes by itself, unless you run `stagger cancel`"
                          : "");
    for (uint32_t i = 0; i < end; i++) {
        int64_t work_ms = get_announced_ms(agent, d->order[i]);
        before += work_ms > 0;
        given += work_ms > 0 && i < d->permits;
        if (i >= d->permits)
            (void)take_place(agent, &places, work_ms);
    }
    int64_t at_ms = take_place(agent, &places, 0);
    if (before == 0 && room > 0)
        return make_estimate("turn", at_ms, "the next draw allows %u, and no one is ahead", room);
    return make_estimate(
        "turn", at_ms,
        "%u ahead%s, %u with a permit%s; %u at a time, %u of them out, by the times that "
        "they have announced; each epoch draws again among equals",
        before, status->place ? "" : " once this validator is in the queue", given,
        room == 0 ? ", and one has to return first" : "", places.count, places.count - room);
}

/* Returns whether no transaction of this agent will bring the block that it needs. A node that has
 * just started takes none before its next block. */
static bool awaits_empty_block(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    int64_t seen_ms = agent->follow.block_seen_ms, sent_ms = agent->send.sent_ms;
    if (settings_watches_only(agent->settings) || !pace_is_uneven(pace_measure(agent)))
        return false;
    if (planned_return_needs_block(agent) && agent->vitals.run.began_ms > seen_ms)
        return true;
    if (core->memory.flight.refused || core->retry.ms != INSTANT_NEVER.ms)
        return true;
    if (agent->send.ticket != 0)
        return submit_get_refused_ms(agent->chain, agent->send.ticket) > seen_ms ||
               (sent_ms > seen_ms && zclock_mono() - sent_ms >= TAKEN_MS);
    if (core->memory.state != COORD_WAITING)
        return coord_between_turns(core->memory.state) && core->memory.flight.kind == TX_OTHER &&
               coord_may_join(core, agent_view(agent)) != REASON_NONE;
    return !coord_makes_blocks(core, agent_view(agent)) &&
           (view_budget(agent_view(agent)) > 0 || core->fillers >= COORD_FILLERS_MAX);
}

/* Returns the time until so many empty blocks have come. The first one is never promised for the
 * next seconds, since only the nodes' own timers know its moment. */
static int64_t estimate_empty_blocks_ms(const struct agent *agent, int64_t blocks)
{
    int64_t idle_ms = pace_measure(agent).idle_ms, seen_ms = agent->follow.block_seen_ms;
    int64_t least_ms = idle_ms < PACE_REST_MS ? idle_ms : PACE_REST_MS;
    int64_t rest_ms = idle_ms - (seen_ms > 0 ? zclock_mono() - seen_ms : 0);
    return (rest_ms > least_ms ? rest_ms : least_ms) + (blocks - 1) * idle_ms;
}

/* Delays an estimate of the turn by the empty blocks that have to come first. */
static struct status_estimate add_empty_blocks(const struct agent *agent, struct status_estimate e,
                                               bool has_permit)
{
    const struct coord *core = &agent->core;
    if (!e.known || !awaits_empty_block(agent))
        return e;
    if (core->memory.state != COORD_WAITING || has_permit ||
        coord_makes_blocks(core, agent_view(agent)))
        return make_estimate(e.what, e.in_ms + estimate_empty_blocks_ms(agent, 1),
                             "the next empty block; then %.200s", e.from);
    return make_estimate(e.what,
                         e.in_ms + estimate_empty_blocks_ms(agent, count_blocks_to_draw(agent) + 1),
                         "the empty blocks up to the next draw; then %.200s", e.from);
}

/* Returns why no draw in sight gives this validator a turn. `code` is its present reason to
 * wait. */
static const char *explain_no_turn_in_sight(const char *code)
{
    if (strcmp(code, open_reason_code(OPEN_OTHERS_AWAY)) == 0 ||
        strcmp(code, open_reason_code(OPEN_TOO_FEW)) == 0)
        return "too much voting power is down";
    return strcmp(code, "no-draw") == 0 ? "the first turns have not been drawn yet"
                                        : "it is not known yet which draw will give it a turn";
}

/* Estimates the time until this validator's turn on an ordinary Cosmos SDK chain: until the first
 * draw that would give it a permit if the others stay as they are. */
static struct status_estimate estimate_turn_in_open_draw(const struct agent *agent)
{
    struct boundaries *boundaries = agent->follow.boundaries;
    struct height head = view_head(agent_view(agent)), next = HEIGHT_NONE;
    struct boundary latest;
    const char *code = permit_decide(agent, permit_get_requested_ms(agent)).why.code;
    if (!code)
        return make_estimate("turn", 0, "this validator has a permit");
    if (boundaries && boundaries_latest(boundaries, &latest))
        next = boundaries_next(boundaries, boundary_member(&latest, agent->self.validator),
                               permit_has_no_recent_misses(agent));
    if (next.n <= head.n)
        return make_estimate("turn", -1, "%s", explain_no_turn_in_sight(code));
    return make_estimate("turn", (int64_t)(next.n - head.n) * get_turn_pace_ms(agent),
                         "by the queue at block %" PRIu64 ", if the others stay as they are",
                         next.n);
}

/* Estimates the time until this validator's turn begins. */
static struct status_estimate estimate_turn(const struct agent *agent,
                                            const struct validator_status *status)
{
    if (settings_watches_only(agent->settings))
        return estimate_turn_in_open_draw(agent);
    const struct draw *d = agent_draw(agent);
    if (status->permit)
        return make_estimate("turn", LEAVE_BLOCKS * get_turn_pace_ms(agent),
                             "this validator has a permit; %d blocks to leave the set",
                             LEAVE_BLOCKS);
    return d ? estimate_turn_from_queue(agent, d, status)
             : make_estimate("turn", estimate_next_draw_ms(agent), "the first draw of the chain");
}

struct feed_validator status_get_validator(const struct agent *agent, uint32_t validator)
{
    const struct view *view = agent_view(agent);
    if (agent->feed)
        return feed_validator(agent->feed, validator);
    bool member = view_in_set(view, validator, height_after(view_head(view), 1));
    struct height pause = view_validator(view, validator)->pause;
    return (struct feed_validator){
        .member = member,
        .pause = pause,
        .since = !member && pause.n > 0 ? height_after(pause, 2) : HEIGHT_NONE,
    };
}

bool status_is_maintenance_inherited(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return agent_is_ready(agent) && coord_in_maintenance(m) && m->pause.n == 0 &&
           !agent_in_set(agent) && !settings_watches_only(agent->settings) &&
           agent->core.own.status != COORD_INACTIVE && agent->core.own.status != COORD_JAILED;
}

struct instant status_get_turn_start(const struct agent *agent)
{
    int64_t since_ms = agent->excuses.turn.since_ms;
    return (struct instant){agent_now().ms - (since_ms != 0 ? zclock_mono() - since_ms : 0)};
}

/* Returns when this validator paused, or INSTANT_NEVER if neither view nor feed remembers. */
static struct instant find_pause_time(const struct agent *agent)
{
    const struct height pause = agent->core.memory.pause;
    const struct view_pulse *pulse = view_pulse(agent_view(agent), pause);
    const struct feed_validator seen = status_get_validator(agent, agent->core.self);
    if (status_is_maintenance_inherited(agent))
        return status_get_turn_start(agent);
    if (pulse)
        return pulse->time;
    return seen.pause.n == pause.n && seen.pause_ms.ms > 0 ? seen.pause_ms : INSTANT_NEVER;
}

/* Estimates the time until the validator is back in the set, from the planned duration of the work
 * on its node. It is unknown if that has passed, or if the duration or the time of the pause is not
 * known. */
static struct status_estimate estimate_return_from_work(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    struct instant since = find_pause_time(agent);
    bool by_hand = m->errand == ERRAND_MAINTENANCE;
    char expected[INPUT_DURATION_MAX], began[48] = "it has begun";
    int64_t expected_ms = planned_get_expected_ms(agent, m);
    if (expected_ms == 0 || since.ms == INSTANT_NEVER.ms)
        return make_estimate("return", -1, "%s",
                             by_hand && expected_ms == 0
                                 ? "no expected time was given for the maintenance"
                                 : "it is no longer known when this turn began");
    input_duration_text(expected_ms, expected);
    if (m->pause.n > 0)
        snprintf(began, sizeof began, "%s block %" PRIu64,
                 settings_watches_only(agent->settings) ? "it began at" : "paused in", m->pause.n);
    int64_t left_ms =
        expected_ms + 2 * get_turn_pace_ms(agent) - instant_since(agent_chain_time(agent), since);
    if (left_ms < 0)
        return make_estimate("return", -1, "%s, for the planned %s, which is over", began,
                             expected);
    return make_estimate("return", left_ms + RETURN_BLOCKS * get_turn_pace_ms(agent),
                         "%s, the work is planned to take %s, and %d blocks to return", began,
                         expected, RETURN_BLOCKS);
}

int64_t status_get_inactive_ms(const struct agent *agent)
{
    const struct coord_self *own = &agent->core.own;
    int64_t left_ms = own->known && own->status == COORD_INACTIVE
                          ? instant_since(own->inactive_until, agent_chain_time(agent))
                          : 0;
    return left_ms > 0 ? left_ms : 0;
}

/* Estimates the time until this validator is back in the set after its turn. */
static struct status_estimate estimate_return(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    uint32_t settle = view_charter(agent_view(agent))->settle_blocks;
    int64_t inactive_ms = status_get_inactive_ms(agent);
    int blocks = state == COORD_UNPAUSING ? RETURN_BLOCKS - 1 : RETURN_BLOCKS;
    if (state == COORD_OFFLINE)
        return estimate_return_from_work(agent);
    if (state == COORD_SETTLING)
        return make_estimate("return", (settle + 2) * get_turn_pace_ms(agent),
                             "%u blocks, %u of them with this validator's signature", settle + 2,
                             settle);
    if (inactive_ms > 0)
        return make_estimate("return", inactive_ms + blocks * get_turn_pace_ms(agent),
                             "when the chain allows its return, and %d blocks to return", blocks);
    if (awaits_empty_block(agent))
        return make_estimate("return",
                             estimate_empty_blocks_ms(agent, 1) + blocks * get_turn_pace_ms(agent),
                             "the next empty block, and %d blocks to return", blocks);
    return make_estimate("return", blocks * get_turn_pace_ms(agent), "%d blocks to return", blocks);
}

/* Estimates the time until the turn of a validator that has joined the queue as often as one round
 * (charter.round_blocks) allows: until the first draw of the next round. */
static struct status_estimate estimate_turn_in_next_round(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    const struct charter *charter = view_charter(view);
    uint64_t next = charter_round(charter, view_head(view)).n + charter->round_blocks;
    return make_estimate("turn",
                         (int64_t)(next - view_head(view).n) * pace_measure(agent).idle_ms +
                             estimate_next_draw_ms(agent),
                         "the next round, from block %" PRIu64 ", allows new joins", next);
}

struct status_estimate status_estimate_wait(const struct agent *agent,
                                            const struct validator_status *status)
{
    /* No time is promised while something else has to change first. */
    enum coord_state state = agent->core.memory.state;
    bool between = coord_between_turns(state);
    bool leaving = state == COORD_PAUSING || state == COORD_PAUSED || state == COORD_LEFT;
    if (agent_is_follower(agent))
        return follower_estimate_return(agent);
    if (!agent_is_ready(agent) || (between && !status->wanted))
        return (struct status_estimate){.what = NULL};
    const char *what = between || leaving ? "turn" : "return";
    if (status->still)
        return make_estimate(what, -1, "no new blocks are seen, and it needs one first");
    if (status->why.code && strcmp(status->why.code, "joins-exhausted") == 0)
        return estimate_turn_in_next_round(agent);
    if (status->why.code && status->why.lasts)
        return make_estimate(what, -1, "first this has to change: %s", status->why.sentence);
    if (between)
        return add_empty_blocks(agent, estimate_turn(agent, status), status->permit);
    if (leaving)
        return add_empty_blocks(agent,
                                make_estimate("turn", LEAVE_BLOCKS * get_turn_pace_ms(agent),
                                              "%d blocks to leave the set", LEAVE_BLOCKS),
                                true);
    return estimate_return(agent);
}
