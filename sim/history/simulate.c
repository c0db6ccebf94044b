/* Simulates the restarts of a real network as agents would have done them. */
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/cosmos/cosmos.h"
#include "sim/genesis/synthetic.h"
#include "sim/history/internal.h"
#include "sim/world/world.h"

#define SLOWEST_MS 55000
#define FASTEST_MS 100
#define POWER_LOW 1000000
#define POWER_HIGH INT64_C(1000000000000000)

/* The members at the start of the replay, as input for the simulator. */
struct participants {
    uint32_t numbers[COSMOS_VALIDATORS_MAX]; /* each one's index in the history */
    struct cosmos_plan plans[COSMOS_VALIDATORS_MAX];
    uint32_t count;
    struct simulated_run *played;
    struct jail_watch *jail;
    bool has_bar[COSMOS_VALIDATORS_MAX]; /* its restart is in the history */
};

/* Returns the block whose validator set is simulated: the last before the halt, or else the
 * first. */
static const struct history_block *get_start_block(const struct block_history *history,
                                                   const struct replay_analysis *analysis)
{
    return &history->blocks[analysis->halt ? analysis->halt - 1 : 0];
}

/* Scales the powers, whatever their unit, so that they are large enough to be divided and too small
 * to overflow. */
static void scale_powers(struct participants *participants)
{
    int64_t most = 1;
    for (uint32_t i = 0; i < participants->count; i++)
        most = participants->plans[i].power > most ? participants->plans[i].power : most;
    int64_t down = most / (POWER_HIGH / COSMOS_VALIDATORS_MAX) + 1;
    int64_t up = most < POWER_LOW ? POWER_LOW / most + 1 : 1;
    for (uint32_t i = 0; i < participants->count; i++) {
        int64_t scaled = participants->plans[i].power * up / down;
        participants->plans[i].power = scaled > 0 ? scaled : 1;
    }
}

/* Lists the members with their powers and restart times. A restart_ms other than 0 replaces the
 * observed times, and applies to all if none restarted. Returns false if there are too many
 * members. */
static bool list_participants(struct participants *participants,
                              const struct block_history *history,
                              const struct replay_analysis *analysis, int64_t restart_ms)
{
    for (uint32_t v = 0; v < history->validator_count; v++) {
        if (history_get_participation(get_start_block(history, analysis), v) == HISTORY_NOT_IN_SET)
            continue;
        if (participants->count == COSMOS_VALIDATORS_MAX)
            return false;
        int64_t seen_ms = analysis->restarted > 0 || analysis->restart_ms[v] < 0
                              ? analysis->restart_ms[v]
                              : restart_ms;
        participants->numbers[participants->count] = v;
        participants->plans[participants->count++] =
            (struct cosmos_plan){.power = history->validators[v].power,
                                 .reboot = seen_ms > 0 && restart_ms ? restart_ms : seen_ms,
                                 .by_hand = -1};
    }
    scale_powers(participants);
    return true;
}

/* --- a chain without pauses --- */

/* Records a simulated block in the history and the result row, and a bar for each restart that has
 * begun. */
static void on_block_simulated(void *owner, const struct cosmos_world *w)
{
    struct participants *participants = owner;
    struct simulated_run *p = participants->played;
    uint32_t live = 0;
    int64_t power = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct cosmos_validator *v = &w->v[i];
        live += v->signs;
        power += v->signs ? v->power : 0;
        if (v->waited < 0 || participants->has_bar[i])
            continue;
        int64_t from_ms = w->begin + v->waited;
        history_bar(&p->history, (struct report_bar){participants->numbers[i], BAR_DOWN, from_ms,
                                                     from_ms + v->plan->reboot});
        participants->has_bar[i] = true;
    }
    struct report_point point =
        history_make_chart_point(p->row.by_power, w->count, live, power, w->total);
    point.height = w->height;
    point.time_ms = w->time;
    p->row.missed_blocks_in_set += w->count - live;
    p->row.floor = point.floor;
    p->row.min_live = point.live < p->row.min_live ? point.live : p->row.min_live;
    p->row.blocks++;
    if (w->halt_to > w->halt_from && p->history.point_count > 0)
        history_halt(
            &p->history,
            (struct report_halt){.from_ms = p->history.points[p->history.point_count - 1].time_ms,
                                 .to_ms = w->time});
    history_point(&p->history, point);
}

/* Fills in the parts of a simulated result that are known before the run. */
static void init_simulated_row(struct result *row, const struct block_history *history,
                               const struct replay_analysis *analysis,
                               const struct participants *participants, uint64_t seed)
{
    *row = (struct result){.strategy = "simulated",
                           .seed = seed,
                           .validators = history->validator_count,
                           .members = participants->count,
                           .min_live = UINT64_MAX,
                           .by_power = analysis->row.by_power};
    memcpy(row->chain, analysis->row.chain, sizeof row->chain);
    for (uint32_t i = 0; i < participants->count; i++) {
        double restart_s = (double)participants->plans[i].reboot / 1000;
        row->agents += participants->plans[i].reboot > 0;
        row->lower_bound_s = restart_s > row->lower_bound_s ? restart_s : row->lower_bound_s;
    }
}

/* Adds to the row who would be jailed. One is named only if it is down for more than `sure_ms`, or
 * lost. For the others it depends on who proposes. */
static void count_jailed(const struct participants *participants,
                         const struct block_history *history, double sure_ms)
{
    struct simulated_run *played = participants->played;
    struct genesis_record *records = array_new(participants->count, sizeof *records);
    bool *named = array_new(participants->count, sizeof *named);
    for (uint32_t i = 0; i < participants->count; i++) {
        history_describe_validator(history, participants->numbers[i], &records[i]);
        named[i] =
            participants->plans[i].reboot < 0 || (double)participants->plans[i].reboot > sure_ms;
    }
    jail_fill_result(participants->jail, records, named, &played->row.jail);
    for (uint32_t i = 0; i < played->row.jail.named_count; i++)
        played->row.jail.named[i].validator =
            participants->numbers[played->row.jail.named[i].validator];
    free(named);
    free(records);
}

/* Simulates the restarts with no validator paused: all at one block if `together`, otherwise in the
 * turns of the open draw. */
static void simulate_without_pauses(struct participants *participants,
                                    const struct block_history *history,
                                    const struct replay_analysis *analysis, bool together,
                                    uint64_t seed)
{
    if (history_find_chain_kind(history) == CHAIN_OPEN)
        participants->jail =
            jail_create(history->slashing_window, history->slashing_must, participants->count);
    int64_t round_ms = history_measure_round_ms(history, analysis);
    const struct cosmos_config config = {.name = history->chain_id,
                                         .validators = participants->count,
                                         .block_ms = analysis->block_ms,
                                         .round_ms = round_ms ? round_ms : COSMOS_ROUND_MS,
                                         .strategy =
                                             together ? STRATEGY_ALL_AT_ONCE : STRATEGY_DRAW,
                                         .plans = participants->plans,
                                         .together = together,
                                         .missing = REPLAY_MISSING,
                                         .jail = participants->jail,
                                         .seed = seed,
                                         .watch = on_block_simulated,
                                         .owner = participants};
    struct result result = {0};
    struct result *row = &participants->played->row;
    const struct report_history *chart = &participants->played->history;
    cosmos_simulate(&config, &result);
    row->done = chart->bar_count;
    row->undone = result.undone;
    row->cut_short = result.cut_short;
    memcpy(row->undone_why, result.undone_why, sizeof row->undone_why);
    for (uint32_t i = 0; i < chart->halt_count; i++) {
        double seconds = (double)(chart->halts[i].to_ms - chart->halts[i].from_ms) / 1000;
        double over = seconds - 3 * (double)analysis->slow_ms / 1000;
        row->halted_s += over > 0 ? over : 0;
        if (together && seconds > row->upgrade.standstill_s)
            row->upgrade.standstill_s = seconds;
    }
    double sure_ms = jail_compute_sure_ms(history->slashing_window - history->slashing_must,
                                          config.block_ms, config.round_ms);
    count_jailed(participants, history, 1000 * result.halted_s + sure_ms);
    jail_destroy(&participants->jail);
}

/* --- a chain that pauses validators --- */

/* Simulates the restarts in turns on a chain that pauses a validator for its turn. Returns false if
 * the simulator refuses the network. */
static bool simulate_with_pauses(struct participants *participants,
                                 const struct block_history *history,
                                 const struct replay_analysis *analysis, enum chain_kind kind,
                                 uint64_t seed)
{
    struct simulated_run *played = participants->played;
    struct sim_config config;
    struct genesis genesis;
    char ignored[CONFIG_ERROR_MAX];
    uint8_t roles[COSMOS_VALIDATORS_MAX];
    int64_t restarts_ms[COSMOS_VALIDATORS_MAX];
    genesis_synthetic(&genesis, history->chain_id, participants->count, 0, 0, 0, 0);
    genesis.kind = kind;
    for (uint32_t i = 0; i < participants->count; i++) {
        memcpy(genesis.records[i].address, history->validators[participants->numbers[i]].address,
               ADDRESS_SIZE);
        genesis.records[i].power = history->validators[participants->numbers[i]].power;
        bool restarts = participants->plans[i].reboot > 0;
        roles[i] = restarts ? ROLE_AGENT : ROLE_BYSTANDER;
        restarts_ms[i] = restarts ? participants->plans[i].reboot : 0;
    }
    config_default(&config);
    config.chain = kind;
    config.validators = participants->count;
    config.block_time_ms = analysis->block_ms < FASTEST_MS ? FASTEST_MS : analysis->block_ms;
    config.roles = roles;
    config.reboot = (struct duration){
        .kind = DURATION_LIST, .list_ms = restarts_ms, .list_count = participants->count};
    struct world *world = world_create(&config, &genesis, seed, NULL, &played->row, ignored);
    bool good = world != NULL;
    if (good) {
        world->history = &played->history;
        world_run(world);
        world_destroy(&world);
    }
    genesis_clear(&genesis);
    for (uint32_t i = 0; i < played->history.bar_count; i++)
        played->history.bars[i].validator =
            participants->numbers[played->history.bars[i].validator];
    played->row.strategy = "simulated";
    return good;
}

/* --- both kinds of chain --- */

/* Returns the seconds from the first stop to the last return, as for a real run; -1 if there was no
 * stop or a node never returned. */
static double measure_makespan_s(const struct report_history *h)
{
    int64_t from_ms = INT64_MAX, to_ms = INT64_MIN;
    for (uint32_t i = 0; i < h->bar_count; i++) {
        from_ms = h->bars[i].from_ms < from_ms ? h->bars[i].from_ms : from_ms;
        to_ms = h->bars[i].to_ms > to_ms ? h->bars[i].to_ms : to_ms;
    }
    return to_ms > from_ms && to_ms != INT64_MAX ? (double)(to_ms - from_ms) / 1000 : -1;
}

const char *history_simulate_restarts(const struct block_history *history,
                                      const struct replay_analysis *analysis, bool together,
                                      int64_t restart_ms, uint64_t seed,
                                      struct simulated_run *played)
{
    struct participants *participants = array_new(1, sizeof *participants);
    enum chain_kind kind = history_find_chain_kind(history);
    const char *why = NULL;
    participants->played = played;
    if (list_participants(participants, history, analysis, restart_ms))
        init_simulated_row(&played->row, history, analysis, participants, seed);
    else
        why = "more validators than an open draw can have";
    if (!why && played->row.agents == 0)
        why = "no validator restarted";
    else if (!why && !together && kind != CHAIN_OPEN)
        why = simulate_with_pauses(participants, history, analysis, kind, seed)
                  ? NULL
                  : "no validator restarted";
    else if (!why && !together && analysis->block_ms > SLOWEST_MS)
        why = "blocks are too rare for turns";
    else if (!why)
        simulate_without_pauses(participants, history, analysis, together, seed);
    played->row.makespan_s = measure_makespan_s(&played->history);
    report_drop_open_durations(&played->row);
    free(participants);
    return why;
}
