/* Building a world from a configuration and a network, and letting it run. */
#include "sim/world/world.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/digest.h"
#include "proto/base/input.h"
#include "sim/config/people.h"

#define UNTIL_TURNS                                                                                \
    60 /* without --until: so many turns beside those that must follow one another ... */
#define UNTIL_MORE_MS (INT64_C(24) * 3600 * 1000) /* ... and a day */
#define HOURS_MS (7 * UNTIL_MORE_MS)
#define LOWER_OUT_BLOCKS 2  /* of its turn a validator is out for at least these blocks ... */
#define LOWER_TURN_BLOCKS 4 /* ... and a place is taken for these, beside the reboot */

/* Whoever has still to claim its seat will be one. */
static bool is_member(const struct genesis *g, uint32_t v)
{
    return g->records[v].status == STATUS_ACTIVE || g->records[v].status == STATUS_NONE;
}

uint32_t world_members(const struct genesis *g)
{
    uint32_t members = 0;
    for (uint32_t v = 0; v < g->record_count; v++)
        members += is_member(g, v);
    return members;
}

static bool check_room(const struct charter *c, uint32_t members, char error[CONFIG_ERROR_MAX])
{
    return c->min_validators <= members ||
           input_fail(error,
                      "--min-validators: %" PRIu64 " is above the %" PRIu32
                      " active validators of this network; give %" PRIu32 " or less",
                      c->min_validators, members, members);
}

bool world_charter(const struct sim_config *config, const struct genesis *g,
                   struct charter *charter, char error[CONFIG_ERROR_MAX])
{
    uint32_t members = world_members(g);
    int64_t block_ms = config->block_time_ms;
    uint64_t min = config->min_validators ? config->min_validators : g->properties.min_validators;
    struct charter c = charter_default(g->chain_id, min, block_ms);
    c.epoch_blocks = config->epoch_blocks ? config->epoch_blocks : c.epoch_blocks;
    c.live_blocks = config->live_blocks ? config->live_blocks : c.live_blocks;
    c.round_blocks = config->round_blocks ? config->round_blocks : c.round_blocks;
    c.joins_max = config->joins_max ? config->joins_max : c.joins_max;
    c.reference_blocks = config->reference_blocks ? config->reference_blocks : c.reference_blocks;
    c.phi_num = config->phi_num;
    c.phi_den = config->phi_den;
    c.reserve = config->reserve;
    c.order = config->order;
    c.ramp = config->ramp;
    c.ramp_a = config->ramp_a;
    c.ramp_b = config->ramp_b;
    charter_seal(&c);
    const char *wrong = charter_check(&c, config->empty_block_ms == 0);
    if (wrong)
        return input_fail(error, "charter: %s", wrong);
    *charter = c;
    return check_room(&c, members, error);
}

/* --- who is who --- */

/* `number` of the candidates, drawn from the seed: a partial shuffle. */
static void pick_some(struct world *w, uint32_t *from, uint32_t count, uint32_t number,
                      uint64_t label, enum role role)
{
    struct random random = random_stream(w->seed, STREAM_ROLES, label);
    for (uint32_t i = 0; i < number && i < count; i++) {
        uint32_t j = i + (uint32_t)random_below(&random, count - i), swap = from[i];
        from[i] = from[j];
        from[j] = swap;
        w->roles[from[i]] = (uint8_t)role;
    }
}

static void assign_roles(struct world *w)
{
    const struct sim_config *config = w->config;
    if (config->roles) {
        memcpy(w->roles, config->roles, w->count);
        return;
    }
    uint32_t *members = array_new(w->count, sizeof *members), count = 0;
    for (uint32_t v = 0; v < w->count; v++)
        if (is_member(w->genesis, v))
            members[count++] = v;
    for (uint32_t i = 0; i < count; i++)
        w->roles[members[i]] = config->agents < 0 ? ROLE_AGENT : ROLE_BYSTANDER;
    uint32_t hostile = config_part(config->hostile, count);
    pick_some(w, members, count, hostile, 0, ROLE_HOSTILE);
    uint32_t rest = count - hostile;
    for (uint32_t i = hostile; i < count; i++)
        if (config_lists(config, LIST_NO_AGENT, members[i]))
            w->roles[members[i]] = ROLE_BYSTANDER;
    if (config->agents >= 0)
        pick_some(w, members + hostile, rest, (uint32_t)config->agents, 1, ROLE_AGENT);
    else if (!(config->lists & LIST_NO_AGENT))
        pick_some(w, members + hostile, rest, config_part(config->no_agent, count), 1,
                  ROLE_BYSTANDER);
    free(members);
}

static void make_agents(struct world *w)
{
    for (uint32_t v = 0; v < w->count; v++) {
        struct agent *a = &w->agents[v];
        struct random random = random_stream(w->seed, STREAM_ROLES, UINT64_C(1000) + v);
        a->exists = a->wants = w->roles[v] == ROLE_AGENT;
        w->sleeps[v].wake_block = a->exists ? 0 : UINT64_MAX;
        a->crash_after = -1;
        a->timer_ms = INT64_MAX;
        bool other = a->exists && random_unit(&random) < w->config->other_charter;
        a->view = other ? w->other_view : 0;
        w->result->agents += a->wants;
    }
    w->undone = w->result->agents;
}

/* --- views --- */

/* A view of V(first), which begins at block `first`. */
static struct view *make_view(const struct world *w, const struct charter *charter,
                              struct height first)
{
    struct view_config config = {
        .charter = *charter,
        .chain = w->config->chain,
        .empty_blocks = w->config->empty_block_ms == 0,
        .capacity = w->count,
    };
    struct view *view = view_create(&config);
    const struct model_set *set = model_validators(w->chain);
    struct view_change *members = array_new(set->count, sizeof *members);
    assert(view);
    for (uint32_t v = 0; v < w->count; v++)
        view_enrol(view, w->genesis->records[v].address);
    for (uint32_t i = 0; i < set->count; i++)
        members[i] = (struct view_change){set->members[i].validator, set->members[i].power};
    view_begin(view, height_at(w->genesis->initial_height), first, members, set->count);
    free(members);
    return view;
}

static void add_view(struct world *w, const struct charter *charter)
{
    assert(w->view_count < VIEWS_MAX);
    w->views[w->view_count++] = make_view(w, charter, height_at(w->genesis->initial_height));
}

uint32_t world_late_view(struct world *w)
{
    if (w->view_count == VIEWS_MAX)
        return w->view_count - 1;
    w->views[w->view_count] = make_view(w, &w->charter, height_after(model_height(w->chain), 1));
    return w->view_count++;
}

/* One for the common charter, one for each that a vote will bring, and the other charter's last. */
static bool make_views(struct world *w, char error[CONFIG_ERROR_MAX])
{
    add_view(w, &w->charter);
    w->fault_views = memory_take(&w->memory, w->fault_count, sizeof *w->fault_views);
    for (uint32_t i = 0; i < w->fault_count; i++) {
        struct charter c = w->charter;
        if (w->faults[i].kind != FAULT_MIN_VALIDATORS)
            continue;
        c.min_validators = (uint64_t)w->faults[i].count;
        charter_seal(&c);
        if (!check_room(&c, world_members(w->genesis), error))
            return false;
        if (w->view_count + 1 >= VIEWS_MAX)
            return input_fail(error,
                              "min-validators: more than %d votes in one scenario; take some out",
                              VIEWS_MAX - 2);
        w->fault_views[i] = w->view_count;
        add_view(w, &c);
    }
    if (w->config->other_charter > 0) {
        struct charter c = w->charter;
        c.settle_blocks++;
        charter_seal(&c);
        w->other_view = w->view_count;
        add_view(w, &c);
    }
    return true;
}

/* --- figures that need no run --- */

/* With everybody in the reference. */
static int64_t first_floor(const struct world *w)
{
    return charter_floor(&w->charter, world_members(w->genesis));
}

/* How many can be out at once under the budget's own rule, as they leave one by one. */
static uint32_t most_out(const struct world *w)
{
    int64_t n = world_members(w->genesis), out = 0;
    int64_t floor = first_floor(w);
    for (;; out++) {
        int64_t left = n - out;
        int64_t reserve = charter_reserve(&w->charter, left);
        if (left - floor - reserve < 1 || left - 3 * reserve - 1 < 1)
            return (uint32_t)out;
    }
}

/* With unequal powers places are no bound. What is: the power that may be out, and min_validators. */
static int64_t bound_by_power(const struct world *w)
{
    int64_t block_ms = w->config->block_time_ms, total = 0, members = world_members(w->genesis);
    int64_t count_room = members - (int64_t)w->charter.min_validators;
    double by_power = 0, by_count = 0;
    for (uint32_t v = 0; v < w->count; v++) {
        const struct genesis_record *r = &w->genesis->records[v];
        double out_ms = (double)(w->hosts[v].reboot_ms + LOWER_OUT_BLOCKS * block_ms);
        total += is_member(w->genesis, v) ? r->power : 0;
        by_power += w->agents[v].wants ? out_ms * (double)r->power : 0;
        by_count += w->agents[v].wants ? out_ms : 0;
    }
    int64_t room = total - charter_share(&w->charter, total);
    by_power = room > 0 ? by_power / (double)room : 0;
    by_count = count_room > 0 ? by_count / (double)count_room : 0;
    return (int64_t)(by_power > by_count ? by_power : by_count);
}

static void lower_bound(struct world *w)
{
    int64_t block_ms = w->config->block_time_ms, longest_ms = 0, sum_ms = 0;
    uint32_t places = most_out(w);
    for (uint32_t v = 0; view_by_power(world_view(w)) && v < w->count; v++)
        w->power += is_member(w->genesis, v) ? w->genesis->records[v].power : 0;
    w->result->by_power = w->power > 0;
    w->result->floor = w->power ? world_share(w, w->power / 3 * 2 + 1) : (uint64_t)first_floor(w);
    for (uint32_t v = 0; v < w->count; v++) {
        int64_t reboot_ms = w->hosts[v].reboot_ms;
        if (!w->agents[v].wants)
            continue;
        sum_ms += reboot_ms + LOWER_OUT_BLOCKS * block_ms;
        if (reboot_ms + LOWER_TURN_BLOCKS * block_ms > longest_ms)
            longest_ms = reboot_ms + LOWER_TURN_BLOCKS * block_ms;
    }
    int64_t by_places_ms = places ? sum_ms / places : 0;
    if (view_by_power(world_view(w)))
        by_places_ms = bound_by_power(w);
    w->places = places;
    w->result->lower_bound_s =
        (double)(by_places_ms > longest_ms ? by_places_ms : longest_ms) / 1000;
    w->longest_ms = longest_ms;
}

/* --- building --- */

static void make_chain(struct world *w)
{
    struct model_config config = {
        .kind = w->config->chain,
        .properties = w->genesis->properties,
        .initial_height = height_at(w->genesis->initial_height),
        .genesis_time_ms = w->genesis->genesis_time_ms,
        .records = w->genesis->records,
        .record_count = w->genesis->record_count,
    };
    config.properties.min_validators = w->charter.min_validators;
    config.properties.guard |= w->config->guard;
    w->chain = model_create(&config);
    assert(w->chain);
    if (w->genesis->plan.pending)
        *model_plan(w->chain) = w->genesis->plan;
    w->plan_told = w->genesis->plan.pending;
}

static void allocate(struct world *w)
{
    w->hosts = world_array(w, sizeof *w->hosts);
    w->lives = world_array(w, sizeof *w->lives);
    w->agents = world_array(w, sizeof *w->agents);
    w->policies = world_array(w, sizeof *w->policies);
    w->summaries = world_array(w, sizeof *w->summaries);
    w->sleeps = world_array(w, sizeof *w->sleeps);
    w->roles = world_array(w, sizeof *w->roles);
    w->missing = world_array(w, sizeof *w->missing);
    w->missing_next = world_array(w, sizeof *w->missing_next);
    w->open_bars = world_array(w, 2 * sizeof *w->open_bars);
    w->digest = digest_create();
    assert(w->digest);
}

static void make_policies(struct world *w)
{
    const struct sim_config *c = w->config;
    struct coord_policy policy = coord_policy_default();
    policy.max_offline = c->max_offline;
    policy.own_floor = c->own_floor;
    policy.freeze = c->freeze;
    policy.sends_fillers = true;
    for (uint32_t v = 0; v < w->count; v++) {
        int32_t hours[2];
        people_hours(c, w->seed, v, hours);
        policy.hours_from_min = hours[0];
        policy.hours_to_min = hours[1];
        w->policies[v] = policy;
    }
}

static void tell_world(const struct world *w)
{
    trace_chain(w->trace, w->config->chain, w->charter.chain_id, &w->charter);
    for (uint32_t v = 0; v < w->count; v++)
        trace_member(w->trace, v, &w->genesis->records[v], model_in_set(w->chain, v),
                     w->agents[v].wants);
    trace_members_end(w->trace);
}

struct world *world_create(const struct sim_config *config, const struct genesis *genesis,
                           uint64_t seed, struct trace *trace, struct result *result,
                           char error[CONFIG_ERROR_MAX])
{
    struct world *w = array_new(1, sizeof *w);
    *w = (struct world){
        .config = config, .genesis = genesis, .seed = seed, .trace = trace, .result = result};
    w->count = genesis->record_count;
    w->now_ms = w->start_ms = genesis->genesis_time_ms;
    *result = (struct result){.strategy = strategy_name(config->strategy),
                              .seed = seed,
                              .validators = w->count,
                              .makespan_s = -1};
    if (!world_charter(config, genesis, &w->charter, error)) {
        world_destroy(&w);
        return NULL;
    }
    allocate(w);
    assign_roles(w);
    make_policies(w);
    make_chain(w);
    result->members = model_active_count(w->chain);
    hosts_start(w);
    faults_create(w);
    if (!make_views(w, error)) {
        world_destroy(&w);
        return NULL;
    }
    make_agents(w);
    hostile_create(w);
    talk_create(w);
    plain_create(w);
    checks_create(w);
    lower_bound(w);
    tell_world(w);
    return w;
}

void world_destroy(struct world **world)
{
    struct world *w = *world;
    if (!w)
        return;
    talk_destroy(w);
    for (uint32_t i = 0; i < w->view_count; i++)
        view_destroy(&w->views[i]);
    model_destroy(&w->chain);
    digest_destroy(&w->digest);
    queue_clear(&w->queue);
    memory_clear(&w->memory);
    free(w->mempool);
    free(w->block_txs);
    free(w->block_notes);
    free(w->faults);
    free(w);
    *world = NULL;
}

/* --- running --- */

/* See queue_ahead(). */
static void expect(const struct world *w, const struct happening *next)
{
    if (!talk_expect(w, next) && next->who < w->count) {
        queue_ahead(&w->agents[next->who], sizeof *w->agents);
        queue_ahead(&w->hosts[next->who], sizeof *w->hosts);
        queue_ahead(&w->policies[next->who], sizeof *w->policies);
        queue_ahead(view_validator(world_view(w), next->who), sizeof(struct view_validator));
    }
}

/* A chain that stands still for good and no fault that could still end: nothing will ever happen. */
static bool nothing_can_happen(const struct world *w)
{
    return w->stalled && w->faults_left == 0 && w->now_ms - w->committed_ms > UNTIL_MORE_MS;
}

/* The last end of a fault and the window's opening; where operators have maintenance hours, a week of them. */
static void know_plans(struct world *w)
{
    const struct sim_config *c = w->config;
    int64_t last_ms = c->open_ms;
    for (uint32_t i = 0; i < w->fault_count; i++) {
        int64_t end_ms = w->faults[i].at_ms + w->faults[i].for_ms;
        last_ms = end_ms > last_ms ? end_ms : last_ms;
    }
    w->plans_ms = w->start_ms + last_ms + (c->hours[0] == c->hours[1] ? 0 : HOURS_MS);
}

/* Nothing is planned any more, and nobody has joined, paused or returned for longer than any rule makes anyone wait. */
static bool nothing_moves(struct world *w)
{
    if (w->now_ms <= w->plans_ms)
        w->quiet_blocks = 0;
    return w->faults_left == 0 && w->quiet_blocks > 2 * (uint64_t)w->charter.round_blocks;
}

static bool all_settled(const struct world *w)
{
    for (uint32_t v = 0; world_draws(w) && v < w->count; v++) {
        const struct agent *a = &w->agents[v];
        bool at_rest = a->core.memory.state == COORD_DONE || a->core.memory.state == COORD_IDLE;
        if (a->exists && !w->hosts[v].lost && (!a->alive || !at_rest || !model_in_set(w->chain, v)))
            return false;
    }
    return true;
}

static void open_window(struct world *w)
{
    w->opened = true;
    w->first_block_ms = w->header_ms;
    for (uint32_t v = 0; w->config->open_ms && world_draws(w) && v < w->count; v++)
        if (w->agents[v].wants)
            agents_command(w, v, COMMAND_REBOOT, w->agents[v].expected_ms);
}

/* The bound on progress: twice as many of the longest turns as have to follow one another, sixty more, and a
 * day for faults and rounds. */
static int64_t last_instant(const struct world *w)
{
    if (w->config->until_ms)
        return w->start_ms + w->config->until_ms;
    int64_t hand_overs = w->places ? (w->result->agents + w->places - 1) / w->places : 0;
    return w->plans_ms + (2 * hand_overs + UNTIL_TURNS) * w->longest_ms + UNTIL_MORE_MS;
}

static void show_progress(struct world *w)
{
    char text[64];
    if (!w->progress)
        return;
    uint32_t agents = w->result->agents ? w->result->agents : 1;
    snprintf(text, sizeof text, "block %" PRIu64 ", %" PRIu32 " of %" PRIu32 " done",
             w->result->blocks, w->result->done, w->result->agents);
    progress_step(w->progress, (uint64_t)(agents - w->undone) * 1000 / agents, text);
}

static void after_block(struct world *w)
{
    if (!w->opened && w->now_ms - w->start_ms >= w->config->open_ms)
        open_window(w);
    bool done = w->undone == 0 && w->faults_left == 0 && all_settled(w);
    w->over |= done || nothing_moves(w);
    show_progress(w);
}

/* Undone, and neither its image nor the chain's owners stand against it. */
static bool could_be_done(const struct world *w, uint32_t v)
{
    const struct host *h = &w->hosts[v];
    const struct genesis_record *r = model_record(w->chain, v);
    const struct view *view = world_view(w);
    const struct draw *draw =
        view_draw(view, charter_boundary(&w->charter, model_height(w->chain)));
    bool barred = r->trustee_disabled || r->status == STATUS_JAILED ||
                  (draw && view_reason(view, draw, v, NULL) == VIEW_TOO_HEAVY);
    return w->agents[v].wants && !h->returned && !h->lost && !barred &&
           !w->agents[v].core.memory.failed;
}

static bool anybody_undone(const struct world *w)
{
    bool undone = false;
    for (uint32_t v = 0; v < w->count; v++)
        undone = undone || could_be_done(w, v);
    return undone && w->places > 0;
}

/* The refusal that most of those without a turn heard last. */
static void tell_undone(const struct world *w)
{
    uint32_t counts[REASON_COUNT] = {0}, most = REASON_NONE;
    for (uint32_t v = 0; v < w->count; v++)
        if (w->agents[v].wants && !w->hosts[v].returned && !w->hosts[v].lost)
            counts[w->agents[v].core.told]++;
    for (uint32_t reason = REASON_NONE + 1; reason < REASON_COUNT; reason++)
        if (counts[reason] > (most == REASON_NONE ? 0 : counts[most]))
            most = reason;
    if (most != REASON_NONE)
        snprintf(w->result->undone_why, sizeof w->result->undone_why, "%s",
                 coord_reason_sentence((enum coord_reason)most));
}

/* A chain without a quorum at the end has been halted since its latest block: for good, unless --until has ended the run. */
static void note_open_halt(struct world *w, int64_t until_ms)
{
    struct result *r = w->result;
    r->cut_short = w->config->until_ms && !w->over && (w->undone > 0 || w->stalled);
    int64_t from_ms = w->committed_ms + 3 * w->config->block_time_ms;
    int64_t to_ms = r->cut_short ? until_ms : w->now_ms;
    if (!w->stalled || r->chain_stopped_for_good)
        return;
    if (r->cut_short && to_ms > from_ms) {
        r->halted_s += (double)(to_ms - from_ms) / 1000;
        if (w->history)
            history_halt(w->history, (struct report_halt){.from_ms = from_ms, .to_ms = to_ms});
    }
    r->chain_stopped_for_good = !r->cut_short;
    if (r->chain_stopped_for_good)
        snprintf(r->stopped_why, sizeof r->stopped_why, "a third of the set does not sign");
}

void world_run(struct world *w)
{
    struct happening next;
    know_plans(w);
    int64_t until_ms = last_instant(w);
    blocks_start(w);
    talk_start(w);
    agents_start(w);
    while (!w->over && queue_take(&w->queue, &next) && next.at_ms <= until_ms) {
        uint64_t blocks = w->result->blocks;
        w->now_ms = next.at_ms;
        w->result->events++;
        if (w->queue.count > 0)
            expect(w, &w->queue.heap[0]);
        ((world_event *)next.event)(w, &next);
        if (w->result->blocks > blocks)
            after_block(w);
        w->over |= nothing_can_happen(w);
    }
    checks_end(w);
    note_open_halt(w, until_ms);
    w->result->undone = anybody_undone(w);
    tell_undone(w);
}
