/* Hosts: nodes that stop and start by choice or by accident, catch up, and are seen signing again. */
#include "sim/config/people.h"
#include "sim/world/world.h"

#define SYNC_MS 1000     /* a node's start and handshake */
#define SYNC_BLOCK_MS 10 /* for each block it missed */
#define HEAL_MS 500
#define LATENCY_SIGMA 0.5
#define FORECAST_MIN_MS 1000

/* What an agent believes its reboot takes: off by the forecast's relative error. */
static int64_t draw_forecast(const struct world *w, uint32_t v, int64_t reboot_ms)
{
    struct random random = random_stream(w->seed, STREAM_FORECAST, v);
    double off = 1 + w->config->forecast * random_normal(&random);
    int64_t believed = (int64_t)((double)reboot_ms * (off > 0 ? off : 0));
    return believed > FORECAST_MIN_MS ? believed : FORECAST_MIN_MS;
}

void host_update_summary(struct world *w, uint32_t v)
{
    const struct host *h = &w->hosts[v];
    bool is_heard = !h->deaf && !h->mute && h->version != VERSION_MUTE;
    w->summaries[v] = (struct host_summary){.changed_ms = h->changed_ms,
                                            .up = h->up,
                                            .up_before = h->up_before,
                                            .signs = h->up && h->synced && is_heard,
                                            .is_cut = h->cut > 0,
                                            .is_awaited = h->up && h->rebooted && !h->returned};
}

void hosts_start(struct world *w)
{
    for (uint32_t v = 0; v < w->count; v++) {
        struct random random = random_stream(w->seed, STREAM_LATENCY, v);
        struct host *h = &w->hosts[v];
        h->up = h->synced = true;
        host_update_summary(w, v);
        h->latency_ms = random_lognormal_ms(&random, w->config->latency_ms, LATENCY_SIGMA);
        random = random_stream(w->seed, STREAM_REBOOT, v);
        h->reboot_ms = duration_draw_ms(&w->config->reboot, v, &random);
        w->agents[v].expected_ms = draw_forecast(w, v, h->reboot_ms);
    }
}

bool host_sees(const struct world *w, uint32_t v)
{
    const struct host *h = &w->hosts[v];
    return h->up && h->synced && !h->deaf && !h->cut;
}

static void open_bar(struct world *w, uint32_t v, enum report_bar_kind kind)
{
    uint32_t *open = &w->open_bars[2 * v + (kind != BAR_OUT)];
    if (w->history && !*open)
        *open = history_bar(w->history, (struct report_bar){v, kind, w->now_ms, INT64_MAX});
}

static void close_bar(struct world *w, uint32_t v, bool out)
{
    uint32_t *open = &w->open_bars[2 * v + !out];
    if (*open)
        w->history->bars[*open - 1].to_ms = w->now_ms;
    *open = 0;
}

/* The next header tells the time of the latest commit, and who was up then counts. */
static void note_change(struct world *w, struct host *h)
{
    if (h->changed_ms <= w->committed_ms)
        h->up_before = h->up;
    h->changed_ms = w->now_ms;
}

void host_down(struct world *w, uint32_t v, bool fault)
{
    struct host *h = &w->hosts[v];
    if (!h->up)
        return;
    note_change(w, h);
    h->up = h->synced = false;
    host_update_summary(w, v);
    h->fault = fault;
    h->chosen = !fault;
    h->down_height = model_height(w->chain).n;
    h->generation++;
    trace_host(w->trace, w->now_ms, v, false, fault);
    open_bar(w, v, fault ? BAR_FAULT : BAR_DOWN);
}

/* The upgrade forces a validator back into the set whose node is down: from here on it is down by need. */
void host_forced(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    if (h->up || h->fault)
        return;
    h->fault = true;
    trace_host(w->trace, w->now_ms, v, false, true);
}

static void in_step(struct world *w, const struct happening *h)
{
    if (w->hosts[h->who].generation == h->what)
        host_synced(w, h->who);
}

void host_up(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    if (h->up || h->lost)
        return;
    uint64_t head = model_height(w->chain).n;
    uint64_t missed = head > h->down_height ? head - h->down_height : 0;
    note_change(w, h);
    h->up = true;
    h->rebooted |= h->chosen;
    host_update_summary(w, v);
    trace_host(w->trace, w->now_ms, v, true, !h->chosen);
    close_bar(w, v, false);
    world_later(w, SYNC_MS + h->catch_up_ms + (int64_t)missed * SYNC_BLOCK_MS, in_step, v,
                h->generation);
    versions_started(w, v);
}

void host_boots(struct world *w, const struct happening *h)
{
    if (w->hosts[h->who].generation == h->what)
        host_up(w, h->who);
}

void host_synced(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    if (!h->up || h->version == VERSION_HANGS)
        return;
    h->synced = true;
    host_update_summary(w, v);
    h->synced_height = model_height(w->chain).n;
    agents_tell_node(w, v, false);
    blocks_poke(w);
}

void host_heard_again(struct world *w, uint32_t v)
{
    if (w->hosts[v].up)
        world_later(w, HEAL_MS, in_step, v, w->hosts[v].generation);
}

static void end_step(struct world *w, uint32_t v, enum coord_step_kind step, int64_t in_ms, bool ok)
{
    uint64_t generation = w->hosts[v].generation;
    world_later(w, in_ms, agents_step, v, generation << 8 | (uint64_t)step << 1 | ok);
}

/* What the next reinitialisation comes to: the same for every strategy. */
enum host_end host_ends(struct world *w, uint32_t v)
{
    struct random random =
        random_stream(w->seed, STREAM_FAIL, (uint64_t)v << 32 | w->hosts[v].tries++);
    bool hangs = random_unit(&random) < w->bad_image;
    bool fails = random_unit(&random) < w->config->fail;
    bool for_good = random_below(&random, 2) == 0;
    return hangs ? HOST_HANGS : !fails ? HOST_WELL : for_good ? HOST_LOST : HOST_AGAIN;
}

/* What a reinitialisation comes to: --fail, and a bad image. One that is under way already, for an agent that
 * has crashed since, goes on and ends when it would have. */
static void reinitialise(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    if (h->hung || h->busy_ms > w->now_ms)
        return;
    enum host_end end = host_ends(w, v);
    h->hung = end == HOST_HANGS;
    h->busy_ms = w->now_ms + h->reboot_ms;
    if (end == HOST_LOST)
        host_lose(w, v);
    else if (!h->hung)
        end_step(w, v, STEP_REINIT, h->reboot_ms, end == HOST_WELL);
}

/* It never comes back, and nor does its agent. */
void host_lose(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    bool counts = w->agents[v].wants && !h->returned && !h->lost;
    h->lost = true;
    w->undone -= counts;
    w->result->failed += counts;
    agents_die(w, v, 0);
}

/* The runtime does one thing after the other: a start waits for the reinitialisation before it. */
static void begin_step(struct world *w, uint32_t v, enum coord_step_kind step)
{
    struct host *h = &w->hosts[v];
    bool starts = step == STEP_START || step == STEP_RESTORE;
    int64_t wait_ms = starts && h->busy_ms > w->now_ms ? h->busy_ms - w->now_ms : 0;
    if (step == STEP_STOP)
        host_down(w, v, false);
    if (step == STEP_REINIT || step == STEP_RESTORE)
        versions_install(w, v, step == STEP_RESTORE);
    if (step == STEP_RESTORE && h->up)
        host_down(w, v, false);
    if (step == STEP_REINIT)
        reinitialise(w, v);
    else if (!(starts && h->hung))
        end_step(w, v, step, wait_ms, true);
}

/* A simulated host is one whose operator's commands install and restore its versions. */
static struct life_sight look_at_versions(const struct world *w, uint32_t v)
{
    const struct coord_memory *turn = &w->agents[v].core.memory;
    return (struct life_sight){.installed = "",
                               .previous = "",
                               .target = "new",
                               .backup = "",
                               .runs_commands = true,
                               .has_restore_command = true,
                               .is_reboot = turn->errand == ERRAND_REBOOT,
                               .has_turn_failed = turn->failed,
                               .is_turn_offline = turn->state == COORD_OFFLINE};
}

enum coord_step_kind host_end_owners_step(struct world *w, uint32_t v, enum coord_step_kind step,
                                          bool ok)
{
    struct host *h = &w->hosts[v];
    const struct life_sight versions = look_at_versions(w, v);
    if (owner_get_driver_step(h->doing.step) != step)
        return step;
    enum coord_step_kind asked = owner_get_asked_step(h->doing.goal);
    if (ok)
        life_take_event(&w->lives[v], &versions, life_judge_success(&w->lives[v], &versions, step));
    w->owner.doing = h->doing;
    (void)owner_end_step(&w->owner, ok);
    h->doing = w->owner.doing;
    return asked;
}

void host_ask_owner(struct world *w, uint32_t v, enum coord_step_kind step)
{
    const struct owner_sight sight = {.is_turn_running = true,
                                      .is_turn_away = true,
                                      .turn_step = step,
                                      .versions = look_at_versions(w, v)};
    struct owner_record *owner = &w->owner;
    struct host *h = &w->hosts[v];
    owner->doing = h->doing;
    owner->life = w->lives[v];
    owner_ask(owner, CAUSE_TURN, owner_goal_for_step(step));
    struct owner_action action = owner_decide(owner, &sight);
    if (action.verb == OWNER_INTERRUPT) {
        (void)owner_end_step(owner, false);
        action = owner_decide(owner, &sight);
    }
    h->doing = owner->doing;
    enum coord_step_kind decided = owner_get_driver_step(h->doing.step);
    if (action.verb == OWNER_BEGIN) {
        life_take_event(&w->lives[v], &sight.versions, h->doing.event);
        begin_step(w, v, decided);
    }
    if (h->hung) /* no result will come, and the turn asks again */
        (void)host_end_owners_step(w, v, decided, false);
}

static void note_returned(struct world *w, uint32_t v, int64_t time_ms)
{
    struct host *h = &w->hosts[v];
    h->returned = true;
    host_update_summary(w, v);
    if (!w->agents[v].wants)
        return;
    w->undone--;
    w->result->done++;
    w->result->makespan_s = (double)(time_ms - w->first_block_ms) / 1000;
}

/* For the page: who is out of the set. */
static void note_sets(struct world *w)
{
    for (uint32_t v = 0; v < w->count; v++)
        if (model_in_set(w->chain, v))
            close_bar(w, v, true);
        else if (w->agents[v].wants)
            open_bar(w, v, BAR_OUT);
}

/* A member of V(h-1) whose signature stands in block h's last commit has been seen signing. */
void hosts_seen_signing(struct world *w, int64_t time_ms)
{
    uint64_t head = model_height(w->chain).n;
    if (w->history)
        note_sets(w);
    for (uint32_t v = 0; v < w->count; v++)
        if (w->summaries[v].is_awaited && model_in_set(w->chain, v) &&
            view_signed(w->views[0], v, height_at(head)) && head > w->hosts[v].down_height + 1)
            note_returned(w, v, time_ms);
}
