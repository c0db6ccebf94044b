/* Schedules the looks at each node, and reports from the node that tells most (rollcall.h). Each
 * node has its own pace, so one that hangs delays no other. */
#include "node/rollcall/rollcall.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/session.h"
#include "node/rollcall/internal.h"

#define UNSURE_PAUSE_MS 500
#define HALTED_PAUSE_MS 750
#define RUNNING_PAUSE_MS 2000
#define PROVIDER_PAUSE_MS 2500 /* in a halt; each look takes two of its calls */
#define IDLE_PAUSE_MS 5000
#define LONG_HALT_MS 60000
#define SETTLE_MS 5000
#define SETTLE_CHECK_MS 10

struct rollcall {
    struct rollcall_config config;
    struct rpc *rpc;
    struct wake *wake;
    struct names names;
    struct rollcall_hints hints;
    int64_t hinted_ms; /* when they last called for new looks */
    bool is_running;

    struct probe probes[RPC_ENDPOINTS_MAX];
    int64_t due_ms[RPC_ENDPOINTS_MAX]; /* of each one's next look */
    uint32_t probe_count;

    enum judgement judgement; /* of the look that tells most */
    int64_t halted_block;     /* the last block of a halt */
    int64_t halted_ms;        /* since when there is a report */
    json_t *report;
    uint64_t changes;
};

/* --- choosing the node --- */

/* Returns whether the probe's node is asked. Other people's nodes are spared while the own one
 * tells all that is needed. */
static bool is_probe_needed(const struct rollcall *rollcall, const struct probe *probe)
{
    enum look_kind own = rollcall->probes[0].look.kind;
    return !rollcall->config.has_own_node || probe->endpoint == 0 ||
           (own != LOOK_NONE && own < LOOK_WAITING);
}

static bool is_on_other_chain(const struct rollcall *rollcall, const struct probe *probe)
{
    bool is_own = rollcall->config.has_own_node && probe->endpoint == 0;
    return !is_own && *rollcall->hints.chain_id && probe->look.kind != LOOK_NO_ANSWER &&
           strcmp(probe->look.chain_id, rollcall->hints.chain_id) != 0;
}

/* Returns the time of the node's latest block, for comparing nodes. One that works on the first
 * block of a chain is ahead of those that are still on the chain before it. */
static int64_t get_progress_ms(const struct look *look)
{
    if (look->kind == LOOK_NO_ANSWER)
        return INT64_MIN;
    return look->last_block == 0 && look->kind >= LOOK_WAITING ? INT64_MAX : look->block_time.ms;
}

static bool tells_more(const struct look *one, const struct look *other)
{
    if (get_progress_ms(one) != get_progress_ms(other))
        return get_progress_ms(one) > get_progress_ms(other);
    if (one->kind != other->kind)
        return one->kind > other->kind;
    if (one->tally.round != other->tally.round)
        return one->tally.round > other->tally.round;
    return one->tally.back > other->tally.back;
}

static const struct probe *choose_probe(const struct rollcall *rollcall)
{
    const struct probe *best = NULL;
    for (uint32_t i = 0; i < rollcall->probe_count; i++) {
        const struct probe *probe = &rollcall->probes[i];
        if (probe->look.kind != LOOK_NONE && !is_on_other_chain(rollcall, probe) &&
            (!best || tells_more(&probe->look, &best->look)))
            best = probe;
    }
    return best;
}

/* --- the result --- */

/* Takes ownership of the report, which can be NULL, and tells the owner if it is different. */
static void replace_report(struct rollcall *rollcall, json_t *report)
{
    bool is_same = report == rollcall->report || json_equal(report, rollcall->report);
    if (!rollcall->report)
        rollcall->halted_ms = zclock_mono();
    json_decref(rollcall->report);
    rollcall->report = report;
    rollcall->changes += !is_same;
    if (!is_same && rollcall->config.changed)
        rollcall->config.changed(rollcall->config.owner);
}

/* Chooses a node, judges its look, and builds the report. */
static void update_report(struct rollcall *rollcall)
{
    const struct probe *probe = choose_probe(rollcall);
    if (!probe) {
        rollcall->judgement = JUDGED_RUNNING;
        replace_report(rollcall, NULL);
        return;
    }
    const struct look *look = &probe->look;
    bool has_answered = look->kind != LOOK_NO_ANSWER;
    bool was_halted = rollcall->judgement == JUDGED_HALTED &&
                      (!has_answered || look->last_block == rollcall->halted_block);
    rollcall->judgement = judge_look(look, &rollcall->hints, was_halted);
    if (has_answered)
        rollcall->halted_block = look->last_block;
    replace_report(rollcall, rollcall->judgement == JUDGED_HALTED
                                 ? rollcall_build_report(
                                       look, rpc_endpoint_url(rollcall->rpc, probe->endpoint),
                                       &rollcall->names, rollcall->hints.self)
                                 : NULL);
}

/* --- when to look --- */

/* Returns the least pause for a provider of an agent, whose limit the key's watch needs. No halt
 * can be found before its latest block is late, and a long one changes slowly. */
static int64_t compute_provider_pause_ms(const struct rollcall *rollcall, const struct probe *probe)
{
    if (!rollcall->config.rpc || probe->endpoint == 0)
        return 0;
    if (rollcall->judgement == JUDGED_HALTED)
        return zclock_mono() - rollcall->halted_ms >= LONG_HALT_MS ? IDLE_PAUSE_MS
                                                                   : PROVIDER_PAUSE_MS;
    if (probe->look.kind != LOOK_RUNNING || rollcall->hints.halt_block != 0)
        return 0;
    return probe->look.block_born_ms + JUDGE_LATE_MS - zclock_mono();
}

/* Returns how long to wait after the probe's look. A node that is slow to answer, as with the
 * votes of a thousand rounds, rests for as long as the look took. */
static int64_t compute_pause_ms(const struct rollcall *rollcall, const struct probe *probe)
{
    int64_t took_ms = probe->look.looked_ms - probe->began_ms, pause_ms = RUNNING_PAUSE_MS;
    if (rollcall->judgement == JUDGED_UNSURE)
        pause_ms = UNSURE_PAUSE_MS;
    else if (rollcall->judgement == JUDGED_HALTED)
        pause_ms = HALTED_PAUSE_MS;
    else if (rollcall->hints.may_idle && probe->look.kind != LOOK_RUNNING)
        pause_ms = IDLE_PAUSE_MS;
    int64_t least_ms = compute_provider_pause_ms(rollcall, probe);
    if (pause_ms < least_ms)
        pause_ms = least_ms;
    return probe->look.kind == LOOK_COUNTED && took_ms > pause_ms ? took_ms : pause_ms;
}

/* Returns the block after which a halt is expected or was found, or 0. */
static int64_t get_halt_block(const struct rollcall *rollcall)
{
    return rollcall->judgement == JUDGED_HALTED ? rollcall->halted_block
                                                : rollcall->hints.halt_block;
}

/* Returns how old the status of a look can be. In a halt, other parts of an agent ask its node
 * anyway, and the votes show a new block before the status would. */
static int64_t choose_status_age_ms(const struct rollcall *rollcall, const struct probe *probe)
{
    return probe->endpoint == 0 && rollcall->judgement == JUDGED_HALTED ? HALTED_PAUSE_MS : 0;
}

/* Starts the looks that are due, and sets the timer for the next one. */
static void start_due_looks(void *owner)
{
    struct rollcall *rollcall = owner;
    int64_t now_ms = zclock_mono(), next_ms = INT64_MAX;
    for (uint32_t i = 0; i < rollcall->probe_count; i++) {
        struct probe *probe = &rollcall->probes[i];
        if (probe->ticket != 0 || !is_probe_needed(rollcall, probe))
            continue;
        if (rollcall->due_ms[i] <= now_ms)
            probe_start_look(probe, get_halt_block(rollcall),
                             choose_status_age_ms(rollcall, probe));
        else if (rollcall->due_ms[i] < next_ms)
            next_ms = rollcall->due_ms[i];
    }
    if (next_ms != INT64_MAX)
        wake_set(rollcall->wake, next_ms - now_ms);
}

static void on_look_ended(void *owner, struct probe *probe)
{
    struct rollcall *rollcall = owner;
    for (uint32_t i = 0; i < rollcall->probe_count; i++)
        if (!is_probe_needed(rollcall, &rollcall->probes[i]))
            probe_reset(&rollcall->probes[i]);
    update_report(rollcall);
    rollcall->due_ms[probe->endpoint] = zclock_mono() + compute_pause_ms(rollcall, probe);
    if (rollcall->is_running)
        wake_set(rollcall->wake, 0);
}

/* --- the interface --- */

struct rollcall *rollcall_create(const struct rollcall_config *config, struct fault *fault)
{
    struct rollcall *rollcall = calloc(1, sizeof *rollcall);
    assert(rollcall);
    rollcall->config = *config;
    names_open(&rollcall->names, config->folder);
    rollcall->rpc = config->rpc ? config->rpc : session_rpc(config->settings, config->loop, fault);
    if (!rollcall->rpc ||
        !wake_open(&rollcall->wake, config->loop, start_due_looks, rollcall, fault)) {
        rollcall_destroy(&rollcall);
        return NULL;
    }
    rollcall->probe_count = rpc_endpoint_count(rollcall->rpc);
    for (uint32_t i = 0; i < rollcall->probe_count; i++)
        rollcall->probes[i] = (struct probe){
            .rpc = rollcall->rpc, .endpoint = i, .done = on_look_ended, .owner = rollcall};
    return rollcall;
}

void rollcall_destroy(struct rollcall **slot)
{
    struct rollcall *rollcall = *slot;
    if (!rollcall)
        return;
    for (uint32_t i = 0; i < rollcall->probe_count; i++)
        probe_reset(&rollcall->probes[i]);
    if (!rollcall->config.rpc)
        rpc_destroy(&rollcall->rpc);
    wake_destroy(&rollcall->wake);
    names_close(&rollcall->names);
    json_decref(rollcall->report);
    free(rollcall);
    *slot = NULL;
}

void rollcall_run(struct rollcall *rollcall, const struct rollcall_hints *hints)
{
    bool is_urgent = !rollcall->is_running || hints->halt_block != rollcall->hints.halt_block ||
                     hints->may_idle != rollcall->hints.may_idle;
    rollcall->hints = *hints;
    rollcall->is_running = true;
    if (!is_urgent)
        return;
    rollcall->hinted_ms = zclock_mono();
    memset(rollcall->due_ms, 0, sizeof rollcall->due_ms);
    wake_set(rollcall->wake, 0);
}

void rollcall_stop(struct rollcall *rollcall)
{
    if (!rollcall->is_running)
        return;
    rollcall->is_running = false;
    wake_stop(rollcall->wake);
    for (uint32_t i = 0; i < rollcall->probe_count; i++)
        probe_reset(&rollcall->probes[i]);
    update_report(rollcall);
}

void rollcall_learn_names(struct rollcall *rollcall, const struct chain_facts *facts)
{
    if (names_learn(&rollcall->names, facts) && rollcall->report)
        update_report(rollcall);
}

static bool is_settled(const struct rollcall *rollcall)
{
    for (uint32_t i = 0; i < rollcall->probe_count; i++) {
        const struct probe *probe = &rollcall->probes[i];
        if (probe->look.looked_ms < rollcall->hinted_ms && is_probe_needed(rollcall, probe))
            return false;
    }
    return rollcall->judgement != JUDGED_UNSURE;
}

void rollcall_wait_until_settled(struct rollcall *rollcall)
{
    int64_t end_ms = zclock_mono() + SETTLE_MS;
    while (!is_settled(rollcall) && zclock_mono() < end_ms) {
        (void)zloop_timer(rollcall->config.loop, SETTLE_CHECK_MS, 1, loop_end, NULL);
        (void)zloop_start(rollcall->config.loop);
    }
}

const char *rollcall_explain_unreadable(const struct rollcall *rollcall)
{
    const struct probe *probe = rollcall->report ? NULL : choose_probe(rollcall);
    return probe && probe->look.kind == LOOK_UNREADABLE ? probe->look.fault.text : "";
}

uint64_t rollcall_count_changes(const struct rollcall *rollcall)
{
    return rollcall ? rollcall->changes : 0;
}

json_t *rollcall_get(const struct rollcall *rollcall)
{
    return rollcall ? rollcall->report : NULL;
}

bool rollcall_awaits_own_prevote(const struct rollcall *rollcall)
{
    return rollcall_get(rollcall) && rollcall->config.has_own_node &&
           rollcall->probes[0].look.kind == LOOK_COUNTED &&
           rollcall->probes[0].look.tally.awaits_own_prevote;
}

int64_t rollcall_get_halt_ms(const struct rollcall *rollcall)
{
    return rollcall_get(rollcall) ? zclock_mono() - rollcall->halted_ms : 0;
}
