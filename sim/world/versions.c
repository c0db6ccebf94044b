/* Simulates new versions that do not work (--bad-version): they exit some seconds after each start,
 * hang, or sign nothing. The agent has to notice that and roll back. The simulator judges a stalled
 * node by the same rule as the daemon (coord/verdict.h). */
#include "sim/world/world.h"

#define EXIT_MIN_MS 1000
#define EXIT_MORE_MS 30000
#define RESTART_DELAY_MS 1000 /* until the driver restarts a node that has exited */
#define CHECK_MS 5000
#define FIRST_BLOCKS 3 /* after a return to the set, before it can have signed */

/* Installs a version on host v. The previous version always works; a new one is bad with the
 * probability of --bad-version. */
void versions_install(struct world *w, uint32_t v, bool previous)
{
    struct host *h = &w->hosts[v];
    struct random random = random_stream(w->seed, STREAM_VERSION, (uint64_t)v << 32 | h->tries);
    bool good = previous || random_unit(&random) >= w->config->bad_version;
    h->version = good ? VERSION_GOOD : VERSION_EXITS + (enum host_version)random_below(&random, 3);
    host_update_summary(w, v);
    h->evidence = (struct verdict_evidence){.height = 0};
    h->forgotten = false;
}

static world_event on_bad_version_timer;

/* Schedules the first exit or health check after the node of host v has started, if its version is
 * bad. */
void versions_started(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    struct random random =
        random_stream(w->seed, STREAM_VERSION, (uint64_t)v << 32 | h->generation);
    int64_t in_ms = h->version == VERSION_EXITS
                        ? EXIT_MIN_MS + (int64_t)random_below(&random, EXIT_MORE_MS)
                        : CHECK_MS;
    if (h->version != VERSION_GOOD)
        world_later(w, in_ms, on_bad_version_timer, v, h->generation);
}

/* Returns whether the node has failed for too long to catch up or to sign, by the rule of a
 * version's trial. */
static bool is_node_stalled(struct world *w, uint32_t v)
{
    struct host *h = &w->hosts[v];
    uint64_t entered = w->agents[v].core.memory.entered.n, head = model_height(w->chain).n;
    struct verdict_account account = {.budget = VERDICT_NO_BUDGET, .share_before = VERDICT_ALL};
    const struct verdict_sight sight = {.now = {w->now_ms},
                                        .limit_ms = TRIAL_LIMIT_MS,
                                        .chain = VERDICT_CHAIN_MOVES,
                                        .answers = h->synced,
                                        .is_in_sync = h->synced,
                                        .height = head,
                                        .is_in_set = entered > 0 && head > entered + FIRST_BLOCKS};
    if (sight.is_in_set && head > h->counted_height) /* no bad version signs */
        verdict_count_block(&account, &h->evidence, false);
    h->counted_height = head;
    return verdict_has_failed(verdict_judge(&account, &h->evidence, &sight));
}

/* Lets the bad version on host `who` show its fault: the node exits and is restarted, or the agent
 * is told once it has stalled. */
static void on_bad_version_timer(struct world *w, const struct happening *happening)
{
    uint32_t v = happening->who;
    struct host *h = &w->hosts[v];
    if (!h->up || h->generation != happening->what || h->version == VERSION_GOOD)
        return;
    /* An agent that has lost its journal cannot roll back, so the operator does it. */
    if (h->forgotten) {
        versions_install(w, v, true);
        host_synced(w, v);
        return;
    }
    if (h->version == VERSION_EXITS) {
        host_down(w, v, true);
        world_later(w, RESTART_DELAY_MS, host_boots, v, h->generation);
        agents_event(w, v, &(struct coord_event){.kind = EVENT_RUNTIME});
        return;
    }
    if (is_node_stalled(w, v))
        agents_tell_node(w, v, true);
    world_later(w, CHECK_MS, on_bad_version_timer, v, h->generation);
}
