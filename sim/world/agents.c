/* Agents: the very core of the daemon, fed with events and obeyed in its effects. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "sim/world/world.h"

#define RESTART_MS 5000
#define CODE_SHIFT 32 /* in what happens to an agent; before it is its generation */
#define TX_SHIFT 56
#define FAR_RPC_FACTOR 2 /* another node's RPC, when one's own is down */

static world_event on_show, on_node, on_start, tell_self, tell_refused, tell_time;

static struct view *view_of(const struct world *w, uint32_t v)
{
    return w->views[w->agents[v].view];
}

static struct instant clock_of(const struct world *w, uint32_t v)
{
    return (struct instant){w->now_ms + w->hosts[v].skew_ms};
}

/* The latest block that the agent's node shows. */
static uint64_t shown_head(const struct world *w, uint32_t v)
{
    uint64_t head = model_height(w->chain).n, lag = w->hosts[v].lag;
    return head >= w->genesis->initial_height + lag ? head - lag : 0;
}

struct height agent_head(const struct world *w, uint32_t v)
{
    uint64_t known = w->agents[v].core.head.n;
    uint64_t shown = host_sees(w, v) ? shown_head(w, v) : 0;
    return height_at(shown > known ? shown : known);
}

static void show_if_due(struct world *w, uint32_t v)
{
    const struct sleep *sleep = &w->sleeps[v];
    uint64_t head = shown_head(w, v);
    if (head < sleep->wake_block || head <= sleep->shown || !host_sees(w, v))
        return;
    struct agent *a = &w->agents[v];
    if (!a->alive || a->show_due)
        return;
    const struct host *h = &w->hosts[v];
    int64_t delay_ms = h->latency_ms + (h->slow ? h->slow_ms : 0);
    if (head == model_height(w->chain).n && w->committed_ms < w->now_ms)
        delay_ms = RPC_MS; /* it came long ago; only now does the agent want it */
    a->show_due = true;
    world_later(w, delay_ms, on_show, v, a->generation);
}

static void set_wake(struct world *w, uint32_t v)
{
    struct agent *a = &w->agents[v];
    struct coord_deadline d = coord_deadline(&a->core, view_of(w, v));
    w->sleeps[v].wake_block = d.block.n;
    int64_t at_ms = d.at.ms == INT64_MAX ? INT64_MAX : d.at.ms - w->hosts[v].skew_ms;
    if (at_ms != INT64_MAX && (at_ms < a->timer_ms || a->timer_ms <= w->now_ms)) {
        a->timer_ms = at_ms > w->now_ms ? at_ms : w->now_ms + 1;
        world_later(w, a->timer_ms - w->now_ms, tell_time, v, a->generation);
    }
    show_if_due(w, v);
}

/* --- effects --- */

static void send(struct world *w, uint32_t v, const struct coord_effect *e)
{
    static const enum msg_kind kinds[] = {
        [TX_PAUSE] = MSG_PAUSE, [TX_UNPAUSE] = MSG_UNPAUSE, [TX_ACTIVATE] = MSG_ACTIVATE};
    const struct host *h = &w->hosts[v];
    struct agent *a = &w->agents[v];
    enum msg_kind kind = e->send.tx <= TX_JOIN ? blocks_carrier(w) : kinds[e->send.tx];
    struct model_tx tx = blocks_tx(w, v, kind, a->core.memory.forced ? BY_OPERATOR : BY_AGENT);
    tx.timeout_height = e->send.timeout.n;
    if (e->send.tx == TX_JOIN)
        blocks_join_memo(&tx, e->send.class_minutes, e->send.charter);
    if (e->send.tx == TX_UNPAUSE)
        host_forced(w, v);
    int64_t delay_ms =
        h->latency_ms + (int64_t)random_below(&w->mempool_random, (uint64_t)h->latency_ms + 1);
    delay_ms = (delay_ms + (h->slow ? h->slow_ms : 0)) * (h->up ? 1 : FAR_RPC_FACTOR);
    bool too_early = h->up && model_height(w->chain).n <= h->synced_height && h->generation > 0;
    uint32_t code = too_early ? SDK_UNAUTHORIZED : blocks_submit(w, v, &tx, delay_ms);
    if (code) {
        uint64_t what = (uint64_t)e->send.tx << TX_SHIFT | (uint64_t)code << CODE_SHIFT;
        world_later(w, RPC_MS, tell_refused, v, what | a->generation);
    }
}

static void say(struct world *w, uint32_t v, const struct coord_say *what)
{
    char text[300];
    if (w->trace)
        trace_say(w->trace, w->now_ms, v, coord_sentence(what, text, sizeof text));
}

static void perform(struct world *w, uint32_t v, const struct coord_effect *e)
{
    struct agent *a = &w->agents[v];
    switch (e->kind) {
    case EFFECT_PERSIST:
        a->journal = *coord_memory(&a->core);
        a->journal_state = JOURNAL_KEPT;
        return;
    case EFFECT_SEND:
        send(w, v, e);
        return;
    case EFFECT_RUNTIME:
        host_ask_owner(w, v, e->step);
        return;
    case EFFECT_ASK_SELF:
        world_later(w, RPC_MS, tell_self, v, a->generation);
        return;
    case EFFECT_ASK_NODE:
        world_later(w, RPC_MS, on_node, v, a->generation);
        return;
    case EFFECT_ANNOUNCE:
        talk_news(w, v);
        return;
    case EFFECT_SAY:
        say(w, v, &e->say);
        return;
    }
    assert(!(bool)"an effect that coord.h does not name");
}

void agents_event(struct world *w, uint32_t v, struct coord_event *event)
{
    struct agent *a = &w->agents[v];
    struct coord_effects effects;
    if (!a->alive)
        return;
    enum coord_state before = a->core.memory.state;
    event->now = clock_of(w, v);
    event->view = view_of(w, v);
    coord_step(&a->core, event, &effects);
    w->result->steps++;
    checks_step(w, v, before, &effects);
    for (uint32_t i = 0; i < effects.count && a->alive; i++) {
        if (a->crash_after == 0) {
            agents_die(w, v, a->dead_ms);
            return;
        }
        a->crash_after -= a->crash_after > 0;
        perform(w, v, &effects.list[i]);
    }
    if (a->alive)
        set_wake(w, v);
}

static void show(struct world *w, uint32_t v);

/* --- life and death --- */

/* The upgrade is still wanted by whoever has not had it, also when the agent has forgotten: the daemon sees
 * by its node's version. */
static void want_reboot(struct world *w, uint32_t v)
{
    struct agent *a = &w->agents[v];
    bool told = a->core.memory.errand != ERRAND_NONE || a->core.memory.later_ms > 0;
    if (w->opened && a->wants && a->alive && !w->hosts[v].rebooted && !told &&
        !a->core.memory.failed)
        agents_command(w, v, COMMAND_REBOOT, a->expected_ms);
}

static void start(struct world *w, uint32_t v)
{
    struct agent *a = &w->agents[v];
    a->alive = true;
    a->generation++;
    w->sleeps[v].shown = 0;
    a->show_due = false;
    a->timer_ms = INT64_MAX;
    a->inbox_count = 0;
    a->crash_after = -1;
    w->hosts[v].doing = (struct owner_change){.cause = CAUSE_NONE};
    coord_init(&a->core, &w->policies[v], v);
    talk_up(w, v);
    struct coord_event event = {.kind = EVENT_START};
    w->hosts[v].forgotten |= a->journal_state != JOURNAL_KEPT;
    if (a->journal_state != JOURNAL_KEPT && w->lives[v].stage != LIFE_PROVEN)
        w->lives[v] = (struct life){.stage = LIFE_PROVEN};
    event.start.journal = a->journal_state;
    event.start.memory = a->journal;
    agents_event(w, v, &event);
    talk_news(w, v);
    if (model_plan(w->chain)->pending)
        agents_tell_plan(w, v);
    if (a->journal_state != JOURNAL_KEPT || a->core.memory.lost)
        want_reboot(w, v);
}

void agents_die(struct world *w, uint32_t v, int64_t for_ms)
{
    struct agent *a = &w->agents[v];
    if (!a->alive)
        return;
    a->alive = false;
    a->generation++;
    a->crash_after = -1;
    talk_down(w, v);
    if (!w->hosts[v].lost)
        world_later(w, for_ms ? for_ms : RESTART_MS, on_start, v, a->generation);
}

/* A command is judged by what the node shows now, however long the agent wanted to sleep. */
void agents_command(struct world *w, uint32_t v, enum coord_command command, int64_t expected_ms)
{
    if (w->agents[v].alive && w->agents[v].core.head.n > 0)
        show(w, v);
    struct coord_event event = {.kind = EVENT_OPERATOR, .operator= {command, expected_ms} };
    agents_event(w, v, &event);
}

void agents_start(struct world *w)
{
    for (uint32_t v = 0; v < w->count; v++) {
        struct agent *a = &w->agents[v];
        if (!a->exists || !world_draws(w))
            continue;
        start(w, v);
        if (a->wants && !w->config->open_ms)
            agents_command(w, v, COMMAND_REBOOT, a->expected_ms);
    }
}

void agents_block(struct world *w)
{
    uint64_t head = model_height(w->chain).n;
    for (uint32_t v = 0; world_draws(w) && v < w->count; v++) {
        uint32_t soon = v + QUEUE_AHEAD;
        if (soon < w->count && w->sleeps[soon].wake_block <= head) {
            queue_ahead(&w->hosts[soon], offsetof(struct host, reboot_ms));
            queue_ahead(&w->agents[soon], offsetof(struct agent, timer_ms));
        }
        if (w->sleeps[v].wake_block <= head)
            show_if_due(w, v);
    }
    talk_block(w);
}

/* --- what reaches an agent --- */

static void deliver_inbox(struct world *w, uint32_t v, uint64_t head)
{
    struct agent *a = &w->agents[v];
    uint32_t kept = 0, count = a->inbox_count;
    struct inbox inbox[INBOX_MAX];
    if (count == 0)
        return;
    memcpy(inbox, a->inbox, sizeof inbox);
    for (uint32_t i = 0; i < count; i++) {
        if (inbox[i].height > head) {
            a->inbox[kept++] = inbox[i];
            continue;
        }
        struct coord_event event = {.kind = EVENT_INCLUDED};
        event.included.tx = inbox[i].tx;
        event.included.height = height_at(inbox[i].height);
        event.included.code = inbox[i].code;
        event.included.happened = inbox[i].happened;
        agents_event(w, v, &event);
    }
    a->inbox_count = a->alive ? kept : 0;
}

void agents_included(struct world *w, uint32_t v, enum tx_kind tx, uint32_t code, bool happened)
{
    struct agent *a = &w->agents[v];
    if (a->alive && a->inbox_count < INBOX_MAX)
        a->inbox[a->inbox_count++] = (struct inbox){tx, model_height(w->chain).n, code, happened};
}

static void tell_peers(struct world *w, uint32_t v, uint64_t head)
{
    const struct agent *a = &w->agents[v];
    bool deciding = a->core.memory.errand != ERRAND_NONE && a->core.memory.state <= COORD_WAITING;
    if (!deciding || !charter_is_boundary(&w->charter, height_at(head)))
        return;
    struct coord_event event = {.kind = EVENT_PEERS};
    if (!talk_opinion(w, v, &event.peers))
        return;
    const struct coord_peers *known = &a->core.peers;
    bool same = known->conflict == event.peers.conflict &&
                known->failures == event.peers.failures &&
                known->domain_out == event.peers.domain_out;
    if (!same || event.peers.head.n > head || known->head.n > head)
        agents_event(w, v, &event);
}

static void show(struct world *w, uint32_t v)
{
    struct agent *a = &w->agents[v];
    uint32_t generation = a->generation;
    a->show_due = false;
    uint64_t head = shown_head(w, v);
    if (!host_sees(w, v) || head <= w->sleeps[v].shown)
        return;
    w->sleeps[v].shown = head;
    deliver_inbox(w, v, head);
    tell_peers(w, v, head);
    if (a->core.memory.state == COORD_SYNCING || a->core.memory.state == COORD_UNPAUSING)
        agents_tell_node(w, v, false);
    if (!a->alive || a->generation != generation)
        return;
    struct coord_event event = {.kind = EVENT_BLOCK, .block = height_at(head)};
    agents_event(w, v, &event);
}

void agents_tell_node(struct world *w, uint32_t v, bool stalled)
{
    const struct host *h = &w->hosts[v];
    uint64_t head = shown_head(w, v);
    struct coord_event event = {.kind = EVENT_NODE};
    event.node.reachable = h->up;
    event.node.catching_up = !h->synced || h->cut || h->deaf;
    event.node.key_matches = true;
    event.node.new_blocks = head > h->synced_height ? (uint32_t)(head - h->synced_height) : 0;
    event.node.stalled = stalled;
    agents_event(w, v, &event);
}

static bool is_over(const struct world *w, const struct happening *h)
{
    return w->agents[h->who].generation != (uint32_t)h->what;
}

static void tell_self(struct world *w, const struct happening *h)
{
    uint32_t v = h->who;
    static const enum coord_status names[] = {
        [STATUS_NONE] = COORD_UNKNOWN,      [STATUS_ACTIVE] = COORD_ACTIVE,
        [STATUS_INACTIVE] = COORD_INACTIVE, [STATUS_PAUSED] = COORD_IS_PAUSED,
        [STATUS_JAILED] = COORD_JAILED,
    };
    const struct genesis_record *r = model_record(w->chain, v);
    uint64_t needed = model_fee(w->chain, MSG_SEND) + model_fee(w->chain, MSG_PAUSE) +
                      model_fee(w->chain, MSG_UNPAUSE) + model_fee(w->chain, MSG_ACTIVATE);
    struct coord_event event = {.kind = EVENT_SELF};
    if (is_over(w, h))
        return;
    event.own.status = names[r->status];
    event.own.by_trustees = r->trustee_disabled;
    event.own.inactive_until = (struct instant){r->inactive_until_ms};
    event.own.funded = w->config->chain == CHAIN_DCL || r->balance >= needed;
    agents_event(w, v, &event);
}

void agents_tell_plan(struct world *w, uint32_t v)
{
    const struct genesis_plan *plan = model_plan(w->chain);
    struct coord_event event = {.kind = EVENT_PLAN};
    event.plan.pending = plan->pending;
    event.plan.voted_yes = model_record(w->chain, v)->voted_yes;
    event.plan.upgrade_time = (struct instant){plan->upgrade_time_ms};
    agents_event(w, v, &event);
}

static void tell_refused(struct world *w, const struct happening *h)
{
    struct coord_event event = {.kind = EVENT_REFUSED};
    if (is_over(w, h))
        return;
    event.refused.tx = (enum tx_kind)(h->what >> TX_SHIFT);
    event.refused.code = h->what >> CODE_SHIFT & 0xffffff;
    agents_event(w, h->who, &event);
}

/* The step ends whether or not the agent is there to hear it. */
void agents_step(struct world *w, const struct happening *h)
{
    struct coord_event event = {.kind = EVENT_RUNTIME};
    enum coord_step_kind step = (enum coord_step_kind)(h->what >> 1 & 127);
    event.runtime.ok = h->what & 1;
    event.runtime.step = host_end_owners_step(w, h->who, step, event.runtime.ok);
    if (w->hosts[h->who].generation != h->what >> 8)
        return;
    if (step == STEP_START || step == STEP_RESTORE)
        host_up(w, h->who);
    agents_event(w, h->who, &event);
}

static void tell_time(struct world *w, const struct happening *h)
{
    struct agent *a = &w->agents[h->who];
    if (is_over(w, h) || a->timer_ms > w->now_ms)
        return;
    a->timer_ms = INT64_MAX;
    struct coord_event event = {.kind = EVENT_TIME};
    agents_event(w, h->who, &event);
}

/* --- what was to happen to an agent, unless it has ended since --- */

static void on_show(struct world *w, const struct happening *h)
{
    if (!is_over(w, h))
        show(w, h->who);
}

static void on_node(struct world *w, const struct happening *h)
{
    if (!is_over(w, h))
        agents_tell_node(w, h->who, false);
}

static void on_start(struct world *w, const struct happening *h)
{
    if (!is_over(w, h))
        start(w, h->who);
}

void agents_under(struct world *w, uint32_t v, uint32_t view)
{
    struct agent *a = &w->agents[v];
    if (a->view == view)
        return;
    a->view = view;
    if (!a->alive)
        return;
    struct coord_event event = {.kind = EVENT_TIME}; /* let it look at once: it joins anew */
    agents_event(w, v, &event);
}
