/* Analyses the blocks of a real chain: the block time, the halt, and who was down for how long. */
#include <stdlib.h>
#include <string.h>

#include "proto/chain/chain.h"
#include "sim/base/common.h"
#include "sim/report/words.h"
#include "sim/history/internal.h"

#define HALT_BLOCKS 3 /* as in a simulated run */
/* A proposer that is down costs about so much. Even on a fast chain a shorter gap is not a halt. */
#define ROUND_MS 5000
#define DOWN_BLOCKS 2
#define WHOLE 1000 /* power is shown in thousandths */
/* The blocks for which a paused validator is out of the set before its node stops and after it
 * starts. */
#define LEAVING_BLOCKS 4

/* --- blocks --- */

/* Returns the time between blocks[i - 1] and blocks[i]. */
static int64_t get_block_gap_ms(const struct stretch *stretch, uint32_t i)
{
    return stretch->blocks[i].made_ms - stretch->blocks[i - 1].made_ms;
}

/* Sets block_ms to the median gap between blocks, and slow_ms to the gap that nine in ten do not
 * exceed. On a chain without empty blocks, slow_ms is how long it waits for a transaction. */
static void measure_block_times(const struct stretch *stretch, struct replay_analysis *analysis)
{
    uint32_t count = stretch->block_count - 1, tenth;
    int64_t *gaps = array_new(count, sizeof *gaps);
    uint32_t first = 0; /* counts blocks of round 0; the others waited for a proposer */
    for (uint32_t i = 0; i < count; i++)
        if (stretch->blocks[i + 1].round == 0)
            gaps[first++] = get_block_gap_ms(stretch, i + 1);
    for (uint32_t i = 0; i < count && first == 0; i++)
        gaps[i] = get_block_gap_ms(stretch, i + 1);
    count = first ? first : count;
    tenth = count / 10 ? count / 10 : 1;
    qsort(gaps, count, sizeof *gaps, by_number);
    analysis->block_ms = gaps[count / 2] > 0 ? gaps[count / 2] : 1;
    analysis->slow_ms = count > tenth ? gaps[count - tenth - 1] : analysis->block_ms;
    analysis->slow_ms =
        analysis->slow_ms > analysis->block_ms ? analysis->slow_ms : analysis->block_ms;
    free(gaps);
}

/* Returns the index of the block after the longest gap that slow blocks and failed rounds do not
 * explain, or 0 if there is no such gap. */
static uint32_t find_halt(const struct stretch *stretch, int64_t slow_ms)
{
    uint32_t halt = 0;
    for (uint32_t i = 1; i < stretch->block_count; i++) {
        int64_t explained = HALT_BLOCKS * slow_ms + ROUND_MS * (1 + stretch->blocks[i].round);
        if (get_block_gap_ms(stretch, i) > explained &&
            (!halt || get_block_gap_ms(stretch, i) > get_block_gap_ms(stretch, halt)))
            halt = i;
    }
    return halt;
}

double stretch_sum_halted_s(const struct report_history *h, int64_t slow_ms)
{
    int64_t halted_ms = 0;
    for (uint32_t i = 1; i < h->point_count; i++) {
        int64_t over = h->points[i].time_ms - h->points[i - 1].time_ms - HALT_BLOCKS * slow_ms;
        halted_ms += over > 0 ? over : 0;
    }
    return (double)halted_ms / 1000;
}

/* Returns whether the validators in the set at the first block have different voting powers. */
static bool has_unequal_powers(const struct stretch *stretch)
{
    int64_t first = 0;
    for (uint32_t v = 0; v < stretch->validator_count; v++) {
        if (stretch_mark(&stretch->blocks[0], v) == STRETCH_OUT)
            continue;
        if (first && stretch->validators[v].power != first)
            return true;
        first = stretch->validators[v].power;
    }
    return false;
}

struct report_point stretch_make_point(bool by_power, uint32_t members, uint32_t live,
                                       double live_power)
{
    struct report_point counted = {.live = live, .floor = 2 * members / 3 + 1, .set = members};
    struct report_point weighed = {
        .live = (uint32_t)(live_power * WHOLE), .floor = 2 * WHOLE / 3 + 1, .set = WHOLE};
    return by_power ? weighed : counted;
}

/* Adds a point for each block to the history, with how much of the set has signed it. */
static void add_chart_points(const struct stretch *stretch, struct replay_analysis *analysis)
{
    for (uint32_t i = 0; i < stretch->block_count; i++) {
        const struct stretch_block *b = &stretch->blocks[i];
        double live_power = 1 - (double)b->missed_power / (double)b->power;
        struct report_point point = stretch_make_point(analysis->row.by_power, b->members,
                                                       b->members - b->missed, live_power);
        point.height = (uint64_t)b->height;
        point.time_ms = b->made_ms;
        history_point(&analysis->history, point);
    }
}

/* --- validators --- */

/* Records the absence of validator v that begins at block `first`, and returns the index of the
 * block after it. A single missed block is ignored, unless it is the first after the halt. */
static uint32_t record_absence(const struct stretch *stretch, struct replay_analysis *analysis,
                               uint32_t v, uint32_t first)
{
    enum stretch_mark mark = stretch_mark(&stretch->blocks[first], v);
    struct absence one = {.validator = v, .out = mark == STRETCH_OUT, .before = first == 0};
    uint32_t end = first;
    while (end < stretch->block_count && stretch_mark(&stretch->blocks[end], v) == mark)
        end++;
    one.from_ms = stretch->blocks[first > 0 ? first - 1 : 0].made_ms;
    one.to_ms = end < stretch->block_count ? stretch->blocks[end].made_ms : INT64_MAX;
    one.missed = one.out ? 0 : end - first;
    bool after_halt = analysis->halt && first == analysis->halt;
    if (one.out ? first == 0 : end - first < DOWN_BLOCKS && !after_halt)
        return end;
    analysis->absences =
        list_room(analysis->absences, analysis->absence_count, &analysis->absence_room, sizeof one);
    analysis->absences[analysis->absence_count++] = one;
    history_bar(&analysis->history,
                (struct report_bar){v, one.out ? BAR_OUT : BAR_SILENT, one.from_ms, one.to_ms});
    return end;
}

/* Records every period in which a validator missed blocks, or was out of the set after having been
 * in it. */
static void find_absences(const struct stretch *stretch, struct replay_analysis *analysis)
{
    for (uint32_t v = 0; v < stretch->validator_count; v++) {
        bool met = false;
        for (uint32_t i = 0; i < stretch->block_count;) {
            enum stretch_mark mark = stretch_mark(&stretch->blocks[i], v);
            met |= mark != STRETCH_OUT;
            if (mark == STRETCH_MISSED || (mark == STRETCH_OUT && met))
                i = record_absence(stretch, analysis, v, i);
            else
                i++;
        }
    }
}

/* Sets each validator's restart time to its longest absence, and counts those that restarted and
 * returned. If there was a halt, all members restarted for as long as it lasted; an operator who
 * came later had to be called. */
static void estimate_restart_times(const struct stretch *stretch, struct replay_analysis *analysis)
{
    int64_t halt_ms = analysis->halt ? get_block_gap_ms(stretch, analysis->halt) : 0;
    bool *gone = array_new(stretch->validator_count, sizeof *gone);
    analysis->restart_ms = array_new(stretch->validator_count, sizeof *analysis->restart_ms);
    for (uint32_t v = 0; v < stretch->validator_count && halt_ms > 0; v++)
        if (stretch_mark(&stretch->blocks[analysis->halt], v) != STRETCH_OUT)
            analysis->restart_ms[v] = halt_ms;
    for (uint32_t i = 0; i < analysis->absence_count; i++) {
        const struct absence *a = &analysis->absences[i];
        int64_t away_ms =
            a->to_ms - a->from_ms - (a->out ? LEAVING_BLOCKS * analysis->block_ms : 0);
        if (a->before && a->to_ms == INT64_MAX)
            analysis->restart_ms[a->validator] = RESTART_LOST;
        else if (a->to_ms == INT64_MAX)
            gone[a->validator] = true;
        else if (a->before)
            continue;
        else if (halt_ms == 0 && away_ms > analysis->restart_ms[a->validator])
            analysis->restart_ms[a->validator] = away_ms;
    }
    for (uint32_t v = 0; v < stretch->validator_count; v++) {
        analysis->restarted += analysis->restart_ms[v] > 0 || gone[v];
        analysis->back += analysis->restart_ms[v] > 0 && !gone[v];
    }
    free(gone);
}

/* Returns the seconds from the halt, or else the first departure, to the last return; -1 if there
 * was none. A validator that was down when blocks resumed might have missed the last ones before
 * the halt too. */
static double measure_makespan_s(const struct stretch *stretch,
                                 const struct replay_analysis *analysis)
{
    int64_t from_ms = analysis->halt ? stretch->blocks[analysis->halt - 1].made_ms : INT64_MAX;
    int64_t to_ms = analysis->halt ? stretch->blocks[analysis->halt].made_ms : INT64_MIN;
    for (uint32_t i = 0; i < analysis->absence_count; i++) {
        const struct absence *a = &analysis->absences[i];
        bool halted = analysis->halt && a->from_ms < stretch->blocks[analysis->halt].made_ms &&
                      a->from_ms + LEAVING_BLOCKS * analysis->block_ms >= from_ms;
        if (a->before || a->to_ms == INT64_MAX || (analysis->halt && !halted))
            continue;
        from_ms = analysis->halt || a->from_ms > from_ms ? from_ms : a->from_ms;
        to_ms = a->to_ms > to_ms ? a->to_ms : to_ms;
    }
    return to_ms > from_ms && from_ms != INT64_MAX ? (double)(to_ms - from_ms) / 1000 : -1;
}

/* Fills in the result row that describes what really happened. */
static void fill_real_result(const struct stretch *stretch, struct replay_analysis *analysis)
{
    struct result *row = &analysis->row;
    bool by_power = row->by_power;
    *row = (struct result){.strategy = "real",
                           .by_power = by_power,
                           .validators = stretch->validator_count,
                           .members = stretch->blocks[0].members,
                           .agents = analysis->restarted,
                           .done = analysis->back,
                           .undone = analysis->back < analysis->restarted,
                           .blocks = stretch->block_count,
                           .floor = UINT64_MAX,
                           .min_live = UINT64_MAX};
    for (uint32_t i = 0; i < stretch->block_count; i++) {
        const struct report_point *p = &analysis->history.points[i];
        row->missed_blocks_in_set += stretch->blocks[i].missed;
        row->min_live = p->live < row->min_live ? p->live : row->min_live;
        row->floor = p->floor < row->floor ? p->floor : row->floor;
    }
    row->halted_s = stretch_sum_halted_s(&analysis->history, analysis->slow_ms);
    row->makespan_s = measure_makespan_s(stretch, analysis);
    row->upgrade.standstill_s =
        analysis->halt ? (double)get_block_gap_ms(stretch, analysis->halt) / 1000 : 0;
    (void)snprintf(row->chain, sizeof row->chain, "%s",
                   chain_driver_ruled(stretch_find_chain_kind(stretch))->name);
    for (uint32_t i = 0; i < analysis->absence_count; i++)
        row->left_paused += analysis->absences[i].out && analysis->absences[i].to_ms == INT64_MAX;
}

enum chain_kind stretch_find_chain_kind(const struct stretch *stretch)
{
    const struct chain_driver *driver = chain_driver_named(stretch->kind);
    return driver ? driver->kind : CHAIN_OPEN;
}

void stretch_analyse(const struct stretch *stretch, struct replay_analysis *analysis)
{
    *analysis = (struct replay_analysis){.halt = 0};
    measure_block_times(stretch, analysis);
    analysis->halt = find_halt(stretch, analysis->slow_ms);
    analysis->row.by_power = has_unequal_powers(stretch);
    add_chart_points(stretch, analysis);
    find_absences(stretch, analysis);
    estimate_restart_times(stretch, analysis);
    fill_real_result(stretch, analysis);
}

void stretch_clear_analysis(struct replay_analysis *analysis)
{
    free(analysis->absences);
    free(analysis->restart_ms);
    history_clear(&analysis->history);
}
