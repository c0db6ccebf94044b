/* Simulates the hosts, nodes and gossip of upgrade_world.h, and checks its invariants. */
#include "tests/coord/upgrade_world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define NOON 1000000 /* every agent's clock between two actions */
#define LONG_MS (INT64_C(24) * 3600 * 1000)
#define ROUNDS_MAX 400

/* Records a violated invariant, unless one is recorded already. */
static void record_violation(struct world *w, const char *rule, const char *detail)
{
    if (!w->broken) {
        w->broken = rule;
        w->detail = detail;
    }
}

uint32_t world_honest(const struct world *world)
{
    return world->setup->count - world->setup->liars;
}

static bool has_agent(const struct world *w, uint32_t who)
{
    return who >= w->setup->without_agent && who < world_honest(w);
}

static bool has_remote_signer(const struct world *w, uint32_t who)
{
    return who >= w->setup->without_agent && who < w->setup->without_agent + w->setup->blind;
}

/* Returns the lying validators, one bit each. */
static uint32_t liar_mask(const struct world *w)
{
    return ((1u << w->setup->liars) - 1) << world_honest(w);
}

/* Returns whether the validators in this bit mask are more than two thirds. */
static bool is_quorum(const struct world *w, uint32_t signers)
{
    uint32_t count = 0;
    for (; signers; signers &= signers - 1)
        count++;
    return 3 * count > 2 * w->setup->count;
}

bool world_committed(const struct world *world, uint32_t attempt, uint64_t place)
{
    return attempt < ATTEMPTS_SEEN && place <= world->setup->trial &&
           is_quorum(world, world->votes[attempt][place] | liar_mask(world));
}

static struct ladder_rung rung_of_attempt(const struct world *w, uint32_t attempt)
{
    return ladder_rung(w->setup->kind, height_at(LAST_BLOCK), w->setup->trial, attempt);
}

/* Returns the validators that have left this attempt, and the liars, who can claim so, one bit
 * each. */
static uint32_t mask_of_those_who_left(const struct world *w, uint32_t attempt)
{
    uint32_t left = liar_mask(w);
    for (uint32_t i = w->setup->without_agent; i < world_honest(w); i++)
        left |= (uint32_t)(w->hosts[i].ladder.memory.left > attempt) << i;
    return left;
}

/* Returns whether attempts j and k have both committed a block at one height under one chain ID. */
static bool attempts_share_height(const struct world *w, uint32_t j, uint32_t k)
{
    struct ladder_rung a = rung_of_attempt(w, j), b = rung_of_attempt(w, k);
    for (uint64_t p = 0; p <= w->setup->trial && a.new_id == b.new_id; p++)
        if (world_committed(w, k, p) && b.first.n + p >= a.first.n &&
            world_committed(w, j, b.first.n + p - a.first.n))
            return true;
    return false;
}

/* Checks one-verdict, one-block and one-proven. */
static void check_block_invariants(struct world *w)
{
    int proven = 0;
    for (uint32_t k = 0; k < ATTEMPTS_SEEN; k++) {
        if (!w->votes[k][0])
            continue;
        bool proof = world_committed(w, k, w->setup->trial);
        proven += proof;
        if (proof && is_quorum(w, mask_of_those_who_left(w, k)))
            record_violation(w, "one-verdict",
                             "an attempt is proven, and left by more than two thirds");
        for (uint32_t j = 0; j < k; j++)
            if (w->votes[j][0] && attempts_share_height(w, j, k))
                record_violation(w, "one-block", "two blocks of one height under one id");
    }
    if (proven > 1)
        record_violation(w, "one-proven", "two attempts have the block that proves them");
}

/* --- effects and events --- */

/* Carries out PERSIST: stores the agent's memory and the statements that it knows, and checks
 * the memory. */
static void write_journal(struct world *w, struct host *h, uint32_t who, bool keep)
{
    struct roll roll = {.voices = h->voices, .count = w->setup->count};
    if (keep)
        roll_keep(&roll, h->ladder.memory.attempt, who);
    h->journal = h->ladder.memory;
    h->noted = true;
    for (uint32_t i = 0; i < w->setup->count; i++)
        h->kept[i] =
            (struct roll_voice){.left = h->voices[i].left, .against = h->voices[i].against};
    if (!ladder_memory_valid(&h->journal))
        record_violation(w, "legal-memory", ladder_state_name(h->journal.state));
}

/* Carries out PERSIST at once, and records the other effects as the host's pending work. */
static void apply_effects(struct world *w, uint32_t who, const struct ladder_effects *effects)
{
    struct host *h = &w->hosts[who];
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct ladder_effect *e = &effects->list[i];
        if (e->kind == LADDER_PERSIST && i > 0)
            record_violation(w, "durable-first", "PERSIST is not the first effect");
        if (e->kind == LADDER_PERSIST)
            write_journal(w, h, who, e->keep);
        h->read |= e->kind == LADDER_READ;
        if (e->kind == LADDER_STOP) {
            h->stop = true;
            h->build = h->launch = false;
        }
        if (e->kind != LADDER_BUILD && e->kind != LADDER_LAUNCH)
            continue;
        h->build = e->kind == LADDER_BUILD;
        h->launch = !h->build;
        h->order = *e;
    }
}

void world_step(struct world *world, uint32_t who, struct ladder_event event)
{
    struct ladder_effects effects;
    struct roll roll = {world->hosts[who].voices, world->setup->count, world->setup->count, NULL};
    event.roll = &roll;
    event.self = who;
    if (!event.now.ms)
        event.now = world->now;
    ladder_step(&world->hosts[who].ladder, &event, &effects);
    apply_effects(world, who, &effects);
}

/* Starts the host's agent from its journal, with no work pending. */
static void start_agent(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    ladder_init(&h->ladder, &w->policy);
    for (uint32_t i = 0; i < w->setup->count; i++)
        h->voices[i] =
            (struct roll_voice){.power = 1, .left = h->kept[i].left, .against = h->kept[i].against};
    h->stop = h->read = h->build = h->launch = false;
    world_step(w, who,
               (struct ladder_event){.kind = LADDER_START, .start = {h->noted, h->journal}});
}

/* --- the host's work --- */

static void stop_node(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    h->stop = h->up = h->boots = false;
    world_step(w, who, (struct ladder_event){.kind = LADDER_STOPPED, .ok = true});
}

static void report_signing_state(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    struct ladder_event event = {.kind = LADDER_SIGNED};
    event.signing.known = !has_remote_signer(w, who);
    event.signing.own[h->new_id] = h->file;
    h->read = false;
    world_step(w, who, event);
}

/* Returns whether `a` is later than `b`, by height and round. */
static bool is_later_signature(struct ladder_signed a, struct ladder_signed b)
{
    return a.height.n != b.height.n ? a.height.n > b.height.n : a.round > b.round;
}

/* Builds the node's data for the requested attempt, checks data-kept, and reports the genesis to
 * the agent. */
static void build_attempt_data(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    const struct ladder_rung *rung = &h->order.node.rung;
    if (rung->attempt > 0 && !h->copy && !h->order.node.borrow)
        record_violation(w, "data-kept", "an attempt begins, and the data of the halt are gone");
    h->build = false;
    h->copy = true;
    h->data = rung->attempt;
    h->first = rung->first;
    h->head = height_before(rung->first, 1);
    h->new_id = rung->new_id;
    if (!has_remote_signer(w, who)) { /* that of the halt, and never below what the agent knows */
        h->file =
            (struct ladder_signed){.height = rung->new_id ? HEIGHT_NONE : height_at(LAST_BLOCK)};
        if (is_later_signature(h->order.node.own, h->file))
            h->file = h->order.node.own;
    }
    struct ladder_event event = {.kind = LADDER_BUILT,
                                 .built = {.attempt = rung->attempt, .ok = true}};
    memset(event.built.genesis, 1 + (int)rung->attempt, HASH_SIZE);
    world_step(w, who, event);
}

/* Starts the node, checks that the journal knows its attempt, and reports its first answer. */
static void launch_node(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    const struct ladder_effect *order = &h->order;
    h->launch = false;
    if (h->data != order->node.rung.attempt || h->journal.attempt != h->data ||
        !h->journal.launched)
        record_violation(w, "durable-first", "a node starts, and the journal does not know of it");
    if (!h->up && !has_remote_signer(w, who) && is_later_signature(order->node.own, h->file))
        h->file = order->node.own;
    h->up = h->boots = true;
    world_step(w, who, (struct ladder_event){.kind = LADDER_ANSWERED});
}

/* Carries out one piece of the host's pending work, if there is any. */
static void run_pending_work(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    if (h->read)
        report_signing_state(w, who);
    else if (h->stop)
        stop_node(w, who);
    else if (h->build)
        build_attempt_data(w, who);
    else if (h->launch)
        launch_node(w, who);
}

/* --- nodes --- */

/* Returns the position of the node's next block in its attempt, from 0. */
static uint64_t next_block_in_trial(const struct host *h)
{
    return h->head.n + 1 - h->first.n;
}

static bool can_sign_next_block(const struct world *w, uint32_t who)
{
    const struct host *h = &w->hosts[who];
    struct ladder_signed next = {.height = height_after(h->head, 1), .round = h->data};
    return h->up && h->data < ATTEMPTS_SEEN && next_block_in_trial(h) <= w->setup->trial &&
           is_later_signature(next, h->file);
}

/* Returns whether an honest agent is leaving or has left the attempt of host `who`, or still
 * could, since it has not seen half of the trial. */
static bool is_anyone_out_of_step(const struct world *w, uint32_t who)
{
    uint32_t attempt = w->hosts[who].data;
    uint64_t half = rung_of_attempt(w, attempt).first.n + w->setup->trial / 2;
    for (uint32_t i = w->setup->without_agent; i < world_honest(w); i++) {
        const struct ladder_memory *m = &w->hosts[i].ladder.memory;
        bool behind = m->attempt != attempt || m->seen.n < half;
        if (m->left > attempt || m->state == LADDER_STOPPING || (i != who && behind))
            return true;
    }
    return false;
}

/* Lets the node sign its next block, and checks signs-once. */
static void sign_next_block(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    uint32_t *votes = &w->votes[h->data][next_block_in_trial(h)];
    if (*votes >> who & 1)
        record_violation(w, "signs-once", "a validator signs twice for one id, height and round");
    w->late |= next_block_in_trial(h) == w->setup->trial && is_anyone_out_of_step(w, who);
    *votes |= 1u << who;
    h->file = (struct ladder_signed){.height = height_after(h->head, 1), .round = h->data};
}

bool world_signed(const struct world *world, uint32_t who)
{
    const struct host *h = &world->hosts[who];
    return is_quorum(world, world->votes[h->data][next_block_in_trial(h)]);
}

/* Returns whether the node's next block has a quorum, counting the liars if `from_liars` is set.
 * Liars sign for whom they like, and any node can get a block that one node has. */
static bool can_get_block(const struct world *w, uint32_t who, bool from_liars)
{
    const struct host *h = &w->hosts[who];
    return h->up && h->data < ATTEMPTS_SEEN && next_block_in_trial(h) <= w->setup->trial &&
           is_quorum(w,
                     w->votes[h->data][next_block_in_trial(h)] | (from_liars ? liar_mask(w) : 0));
}

/* Reports the node's latest block to its agent, if it has one of the attempt. */
static void report_latest_block(struct world *w, uint32_t who)
{
    const struct host *h = &w->hosts[who];
    if (has_agent(w, who) && h->up && h->head.n >= h->first.n)
        world_step(w, who,
                   (struct ladder_event){.kind = LADDER_BLOCK, .block = {h->data, h->head}});
}

/* Adds the next block to the node, with the liars' signatures if it needs them. */
static void commit_next_block(struct world *w, uint32_t who)
{
    struct host *h = &w->hosts[who];
    uint32_t *votes = &w->votes[h->data][next_block_in_trial(h)];
    *votes |= is_quorum(w, *votes) ? 0 : liar_mask(w);
    h->head.n++;
    report_latest_block(w, who);
}

/* --- gossip --- */

/* Passes the record of agent `from`, and all statements that it knows, to agent `to`. */
static void gossip_to(struct world *w, uint32_t from, uint32_t to)
{
    const struct host *f = &w->hosts[from];
    struct roll roll = {w->hosts[to].voices, w->setup->count, w->setup->count, NULL};
    struct roll_record record = ladder_record(&f->ladder);
    roll_hear(&roll, from, &record);
    for (uint32_t i = 0; i < w->setup->count; i++)
        roll_claim(&roll, i, f->voices[i].left, f->voices[i].against);
    roll_claim(&roll, from, f->ladder.memory.left, 0);
    world_step(w, to, (struct ladder_event){.kind = LADDER_HEARD});
}

/* Gives agent `to` a false record from the liar `from`. */
static void tell_lie(struct world *w, uint32_t from, uint32_t to, enum world_lie what)
{
    static const enum roll_word words[LIE_COUNT] = {ROLL_STALLED, ROLL_GIVEN_UP, ROLL_LAUNCHED,
                                                    ROLL_PROVEN, ROLL_BARRED};
    const struct ladder_memory *m = &w->hosts[to].ladder.memory;
    struct roll roll = {w->hosts[to].voices, w->setup->count, w->setup->count, NULL};
    /* with the hashes that it expects */
    struct roll_record record = ladder_record(&w->hosts[to].ladder);
    record.word = words[what];
    record.seen = what == LIE_PROVEN ? height_at(UINT64_MAX) : HEIGHT_NONE;
    roll_hear(&roll, from, &record);
    if (what == LIE_LEFT)
        roll_claim(&roll, from, m->attempt + 1, 0);
    world_step(w, to, (struct ladder_event){.kind = LADDER_HEARD});
}

/* --- actions --- */

static void append_action(struct world_action *list, uint32_t *count, struct world_action action)
{
    if (*count < ACTIONS_MAX)
        list[(*count)++] = action;
}

uint32_t world_actions(const struct world *world, struct world_action actions[ACTIONS_MAX])
{
    uint32_t n = 0, honest = world_honest(world);
    for (uint32_t i = 0; i < honest; i++) {
        const struct host *h = &world->hosts[i];
        if (can_sign_next_block(world, i))
            append_action(actions, &n, (struct world_action){.act = ACT_VOTE, .who = i});
        if (can_get_block(world, i, true))
            append_action(actions, &n, (struct world_action){.act = ACT_BLOCK, .who = i});
        if (!has_agent(world, i))
            continue;
        if (h->stop || h->read || h->build || h->launch)
            append_action(actions, &n, (struct world_action){.act = ACT_WORK, .who = i});
        for (uint32_t j = 0; j < honest; j++)
            if (i != j && has_agent(world, j))
                append_action(actions, &n,
                              (struct world_action){.act = ACT_GOSSIP, .who = i, .from = j});
        for (uint32_t j = honest; j < world->setup->count; j++)
            for (uint32_t what = 0; what < LIE_COUNT; what++)
                append_action(actions, &n, (struct world_action){ACT_LIE, i, j, what});
        append_action(actions, &n, (struct world_action){.act = ACT_TIME, .who = i});
        append_action(actions, &n, (struct world_action){.act = ACT_CRASH, .who = i});
        append_action(actions, &n, (struct world_action){.act = ACT_FORGET, .who = i});
        append_action(actions, &n, (struct world_action){.act = ACT_GIVE_UP, .who = i});
    }
    return n;
}

/* Reports the upgrade plan to the agent, and that its preparation succeeded. */
static void report_plan_prepared(struct world *w, uint32_t who)
{
    struct ladder_plan plan = {.id = {1},
                               .kind = w->setup->kind,
                               .height = {w->by_time ? 0 : LAST_BLOCK},
                               .time = {w->by_time ? DUE_MS : INSTANT_NEVER.ms},
                               .enrolment_ms = w->setup->enrolment_ms};
    world_step(w, who, (struct ladder_event){.kind = LADDER_PLAN, .plan = {true, plan}});
    world_step(w, who, (struct ladder_event){.kind = LADDER_PREPARED, .ok = true});
}

/* Reboots the host. With `forget`, its journal is lost. */
static void reboot_host(struct world *w, uint32_t who, bool forget)
{
    struct host *h = &w->hosts[who];
    w->crashes++;
    h->up = h->boots;
    if (forget) {
        h->noted = false;
        memset(h->kept, 0, sizeof h->kept);
    }
    start_agent(w, who);
    if (forget)
        report_plan_prepared(w, who);
    report_latest_block(w, who);
}

void world_act(struct world *world, const struct world_action *action)
{
    uint32_t who = action->who;
    switch (action->act) {
    case ACT_WORK:
        run_pending_work(world, who);
        break;
    case ACT_VOTE:
        sign_next_block(world, who);
        break;
    case ACT_BLOCK:
        commit_next_block(world, who);
        break;
    case ACT_GOSSIP:
        gossip_to(world, action->from, who);
        break;
    case ACT_LIE:
        world->lies++;
        tell_lie(world, action->from, who, (enum world_lie)action->what);
        break;
    case ACT_TIME:
        world_step(world, who, (struct ladder_event){.kind = LADDER_TIME, .now = {NOON + LONG_MS}});
        break;
    case ACT_CRASH:
    case ACT_FORGET:
        reboot_host(world, who, action->act == ACT_FORGET);
        break;
    case ACT_GIVE_UP:
        world_step(world, who,
                   (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
        break;
    case ACT_COUNT:
        break;
    }
    for (uint32_t i = 0; i < world_honest(world); i++)
        if (ladder_may_drop(&world->hosts[i].ladder))
            world->hosts[i].copy = false;
    world_settle(world);
    check_block_invariants(world);
}

/* Sets an instant to `to`, unless it is INSTANT_NEVER. */
static void normalize_instant(struct instant *t, int64_t to)
{
    if (t->ms != INSTANT_NEVER.ms)
        t->ms = to;
}

void world_settle(struct world *world)
{
    for (uint32_t i = 0; i < world_honest(world); i++) {
        struct host *h = &world->hosts[i];
        if (!has_agent(world, i))
            continue;
        h->ladder.now.ms = NOON;
        normalize_instant(&h->ladder.memory.since, NOON);
        normalize_instant(&h->journal.since, NOON);
        normalize_instant(&h->ladder.still, NOON);
        normalize_instant(&h->ladder.missed, NOON);
        normalize_instant(&h->ladder.again, NOON + 1);
        h->ladder.told = 0;
        h->ladder.memory.ends = h->journal.ends = 0;
    }
}

/* --- running all hosts, from the halt to the end --- */

bool world_work(struct world *world, uint32_t who)
{
    const struct host *h = &world->hosts[who];
    bool any = h->stop || h->read || h->build || h->launch;
    run_pending_work(world, who);
    return any;
}

/* Lets every host carry out all its pending work. Returns whether there was any. */
static bool finish_all_work(struct world *w)
{
    bool any = false;
    for (uint32_t i = w->setup->without_agent; i < world_honest(w); i++)
        while (world_work(w, i))
            any = true;
    return any;
}

void world_gossip(struct world *world)
{
    for (uint32_t i = world->setup->without_agent; i < world_honest(world); i++)
        for (uint32_t j = world->setup->without_agent; j < world_honest(world); j++)
            if (i != j)
                gossip_to(world, i, j);
}

bool world_blocks(struct world *world)
{
    struct world *w = world;
    bool any = false;
    for (uint32_t i = 0; i < world_honest(w); i++) {
        uint32_t attempt = w->hosts[i].data;
        bool works = attempt < ATTEMPTS_SEEN && (w->setup->works >> attempt & 1 ||
                                                 world_committed(w, attempt, w->setup->trial / 2));
        if (works && can_sign_next_block(w, i)) {
            sign_next_block(w, i);
            any = true;
        }
    }
    for (uint32_t i = 0; i < world_honest(w); i++)
        for (; can_get_block(w, i, false); any = true)
            commit_next_block(w, i);
    return any;
}

/* Starts attempt 0 on a host without an agent, as its operator would, who then does nothing
 * more. */
static void start_by_hand(const struct world *w, struct host *h)
{
    struct ladder_rung rung = rung_of_attempt(w, 0);
    h->data = 0;
    h->first = rung.first;
    h->head = height_before(rung.first, 1);
    h->new_id = rung.new_id;
    h->file.height = rung.new_id ? HEIGHT_NONE : height_at(LAST_BLOCK);
    h->up = h->boots = true;
}

void world_plan(struct world *world, const struct world_setup *setup)
{
    *world = (struct world){.setup = setup,
                            .by_time = world->by_time,
                            .policy = ladder_policy_default(),
                            .now = {NOON}};
    world->policy.trial = setup->trial;
    struct ladder_event node = {
        .kind = LADDER_NODE,
        .node = {
            .stored = {LAST_BLOCK}, .applied = {LAST_BLOCK - 1}, .time = {DUE_MS}, .hash = {7}}};
    for (uint32_t i = 0; i < world_honest(world); i++) {
        struct host *h = &world->hosts[i];
        h->file.height.n = h->head.n = LAST_BLOCK;
        h->first.n = 1;
        h->data = UINT32_MAX;
        if (!has_agent(world, i)) {
            start_by_hand(world, h);
            continue;
        }
        start_agent(world, i);
        report_plan_prepared(world, i);
        world_step(world, i, node);
    }
}

void world_begin(struct world *world, const struct world_setup *setup)
{
    world_plan(world, setup);
    for (int round = 0; round < 8; round++) {
        world_gossip(world);
        for (uint32_t i = setup->without_agent; i < world_honest(world) && round < 2; i++)
            world_step(world, i, (struct ladder_event){.kind = LADDER_TIME, .now = {NOON + 20000}});
        finish_all_work(world);
    }
    world_settle(world);
}

/* Returns the attempt that is proven for this host, or UINT32_MAX. A host that has lost its
 * journal counts if its node is past the trial. */
static uint32_t proven_attempt_of(const struct world *w, uint32_t who)
{
    const struct host *h = &w->hosts[who];
    const struct ladder_memory *m = &h->ladder.memory;
    bool there =
        !m->begun && h->up && h->data < ATTEMPTS_SEEN && next_block_in_trial(h) > w->setup->trial;
    if (m->state == LADDER_PROVEN)
        return m->attempt;
    return there ? h->data : UINT32_MAX;
}

static bool have_all_proven_one_attempt(const struct world *w)
{
    uint32_t first = proven_attempt_of(w, w->setup->without_agent);
    for (uint32_t i = w->setup->without_agent; i < world_honest(w); i++)
        if (first == UINT32_MAX || proven_attempt_of(w, i) != first)
            return false;
    return true;
}

bool world_drain(struct world *world)
{
    for (int round = 0; round < ROUNDS_MAX && !have_all_proven_one_attempt(world) && !world->broken;
         round++) {
        bool moved = finish_all_work(world);
        world_gossip(world);
        moved |= finish_all_work(world);
        moved |= world_blocks(world);
        check_block_invariants(world);
        for (uint32_t i = world->setup->without_agent; !moved && i < world_honest(world); i++)
            world_step(world, i,
                       (struct ladder_event){.kind = LADDER_TIME, .now = {NOON + LONG_MS}});
        world_settle(world);
    }
    return have_all_proven_one_attempt(world);
}

void world_tell(const struct world *world, const struct world_action *action)
{
    static const char *const acts[ACT_COUNT] = {
        "works",      "signs",   "gets a block",      "hears from", "is lied to by",
        "waits long", "reboots", "loses its journal", "gives up"};
    static const char *const lies[LIE_COUNT] = {"STALLED", "LEFT", "RUNS", "PROVEN", "BARRED"};
    printf("%u %s", action->who, acts[action->act]);
    if (action->act == ACT_GOSSIP || action->act == ACT_LIE)
        printf(" %u %s", action->from, action->act == ACT_LIE ? lies[action->what] : "");
    printf("\t|");
    for (uint32_t i = 0; i < world_honest(world); i++) {
        const struct host *h = &world->hosts[i];
        const struct ladder_memory *m = &h->ladder.memory;
        printf(" %s%s/%u l%u s%" PRIu64 "%s%s |", ladder_state_name(m->state),
               m->stalled ? "*" : "", m->attempt, m->left, m->seen.n, m->voted ? " voted" : "",
               h->up ? " up" : "");
    }
    printf("%s\n", world->late ? " late" : "");
}
