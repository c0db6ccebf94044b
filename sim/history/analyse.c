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
static int64_t get_block_gap_ms(const struct block_history *history, uint32_t i)
{
    return history->blocks[i].made_ms - history->blocks[i - 1].made_ms;
}

/* Sets block_ms to the median gap between blocks, and slow_ms to the gap that nine in ten do not
 * exceed. On a chain without empty blocks, slow_ms is how long it waits for a transaction. */
static void measure_block_times(const struct block_history *history,
                                struct replay_analysis *analysis)
{
    uint32_t count = history->block_count - 1, tenth;
    int64_t *gaps = array_new(count, sizeof *gaps);
    uint32_t first = 0; /* counts blocks of round 0; the others waited for a proposer */
    for (uint32_t i = 0; i < count; i++)
        if (history->blocks[i + 1].round == 0)
            gaps[first++] = get_block_gap_ms(history, i + 1);
    for (uint32_t i = 0; i < count && first == 0; i++)
        gaps[i] = get_block_gap_ms(history, i + 1);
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
static uint32_t find_halt(const struct block_history *history, int64_t slow_ms)
{
    uint32_t halt = 0;
    for (uint32_t i = 1; i < history->block_count; i++) {
        int64_t explained = HALT_BLOCKS * slow_ms + ROUND_MS * (1 + history->blocks[i].round);
        if (get_block_gap_ms(history, i) > explained &&
            (!halt || get_block_gap_ms(history, i) > get_block_gap_ms(history, halt)))
            halt = i;
    }
    return halt;
}

double history_sum_halted_s(const struct report_history *h, int64_t slow_ms)
{
    int64_t halted_ms = 0;
    for (uint32_t i = 1; i < h->point_count; i++) {
        int64_t over = h->points[i].time_ms - h->points[i - 1].time_ms - HALT_BLOCKS * slow_ms;
        halted_ms += over > 0 ? over : 0;
    }
    return (double)halted_ms / 1000;
}

/* Returns whether the validators in the set at the first block have different voting powers. */
static bool has_unequal_powers(const struct block_history *history)
{
    int64_t first = 0;
    for (uint32_t v = 0; v < history->validator_count; v++) {
        if (history_get_participation(&history->blocks[0], v) == HISTORY_NOT_IN_SET)
            continue;
        if (first && history->validators[v].power != first)
            return true;
        first = history->validators[v].power;
    }
    return false;
}

struct report_point history_make_chart_point(bool by_power, uint32_t members, uint32_t live,
                                             double live_power)
{
    struct report_point counted = {.live = live, .floor = 2 * members / 3 + 1, .set = members};
    struct report_point weighed = {
        .live = (uint32_t)(live_power * WHOLE), .floor = 2 * WHOLE / 3 + 1, .set = WHOLE};
    return by_power ? weighed : counted;
}

/* Adds a point for each block to the history, with how much of the set has signed it. */
static void add_chart_points(const struct block_history *history, struct replay_analysis *analysis)
{
    for (uint32_t i = 0; i < history->block_count; i++) {
        const struct history_block *b = &history->blocks[i];
        double live_power = 1 - (double)b->missed_power / (double)b->power;
        struct report_point point = history_make_chart_point(analysis->row.by_power, b->members,
                                                             b->members - b->missed, live_power);
        point.height = (uint64_t)b->height;
        point.time_ms = b->made_ms;
        history_point(&analysis->history, point);
    }
}

/* --- validators --- */

/* Records the absence of validator v that begins at block `first`, and returns the index of the
 * block after it. A single missed block is ignored, unless it is the first after the halt. */
static uint32_t record_absence(const struct block_history *history,
                               struct replay_analysis *analysis, uint32_t v, uint32_t first)
{
    enum history_participation mark = history_get_participation(&history->blocks[first], v);
    struct absence one = {.validator = v, .out = mark == HISTORY_NOT_IN_SET, .before = first == 0};
    uint32_t end = first;
    while (end < history->block_count &&
           history_get_participation(&history->blocks[end], v) == mark)
        end++;
    one.from_ms = history->blocks[first > 0 ? first - 1 : 0].made_ms;
    one.to_ms = end < history->block_count ? history->blocks[end].made_ms : INT64_MAX;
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
static void find_absences(const struct block_history *history, struct replay_analysis *analysis)
{
    for (uint32_t v = 0; v < history->validator_count; v++) {
        bool met = false;
        for (uint32_t i = 0; i < history->block_count;) {
            enum history_participation mark = history_get_participation(&history->blocks[i], v);
            met |= mark != HISTORY_NOT_IN_SET;
            if (mark == HISTORY_MISSED || (mark == HISTORY_NOT_IN_SET && met))
                i = record_absence(history, analysis, v, i);
            else
                i++;
        }
    }
}

/* Sets each validator's restart time to its longest absence, and counts those that restarted and
 * returned. If there was a halt, all members restarted for as long as it lasted; an operator who
 * came later had to be called. */
static void estimate_restart_times(const struct block_history *history,
                                   struct replay_analysis *analysis)
{
    int64_t halt_ms = analysis->halt ? get_block_gap_ms(history, analysis->halt) : 0;
    bool *gone = array_new(history->validator_count, sizeof *gone);
    analysis->restart_ms = array_new(history->validator_count, sizeof *analysis->restart_ms);
    for (uint32_t v = 0; v < history->validator_count && halt_ms > 0; v++)
        if (history_get_participation(&history->blocks[analysis->halt], v) != HISTORY_NOT_IN_SET)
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
    for (uint32_t v = 0; v < history->validator_count; v++) {
        analysis->restarted += analysis->restart_ms[v] > 0 || gone[v];
        analysis->back += analysis->restart_ms[v] > 0 && !gone[v];
    }
    free(gone);
}

/* Returns the seconds from the halt, or else the first departure, to the last return; -1 if there
 * was none. A validator that was down when blocks resumed might have missed the last ones before
 * the halt too. */
static double measure_makespan_s(const struct block_history *history,
                                 const struct replay_analysis *analysis)
{
    int64_t from_ms = analysis->halt ? history->blocks[analysis->halt - 1].made_ms : INT64_MAX;
    int64_t to_ms = analysis->halt ? history->blocks[analysis->halt].made_ms : INT64_MIN;
    for (uint32_t i = 0; i < analysis->absence_count; i++) {
        const struct absence *a = &analysis->absences[i];
        bool halted = analysis->halt && a->from_ms < history->blocks[analysis->halt].made_ms &&
                      a->from_ms + LEAVING_BLOCKS * analysis->block_ms >= from_ms;
        if (a->before || a->to_ms == INT64_MAX || (analysis->halt && !halted))
            continue;
        from_ms = analysis->halt || a->from_ms > from_ms ? from_ms : a->from_ms;
        to_ms = a->to_ms > to_ms ? a->to_ms : to_ms;
    }
    return to_ms > from_ms && from_ms != INT64_MAX ? (double)(to_ms - from_ms) / 1000 : -1;
}

/* Fills in the result row that describes what really happened. */
static void fill_real_result(const struct block_history *history, struct replay_analysis *analysis)
{
    struct result *row = &analysis->row;
    bool by_power = row->by_power;
    *row = (struct result){.strategy = "real",
                           .by_power = by_power,
                           .validators = history->validator_count,
                           .members = history->blocks[0].members,
                           .agents = analysis->restarted,
                           .done = analysis->back,
                           .undone = analysis->back < analysis->restarted,
                           .blocks = history->block_count,
                           .floor = UINT64_MAX,
                           .min_live = UINT64_MAX};
    for (uint32_t i = 0; i < history->block_count; i++) {
        const struct report_point *p = &analysis->history.points[i];
        row->missed_blocks_in_set += history->blocks[i].missed;
        row->min_live = p->live < row->min_live ? p->live : row->min_live;
        row->floor = p->floor < row->floor ? p->floor : row->floor;
    }
    row->halted_s = history_sum_halted_s(&analysis->history, analysis->slow_ms);
    row->makespan_s = measure_makespan_s(history, analysis);
    row->upgrade.standstill_s =
        analysis->halt ? (double)get_block_gap_ms(history, analysis->halt) / 1000 : 0;
    (void)snprintf(row->chain, sizeof row->chain, "%s",
                   chain_driver_ruled(history_find_chain_kind(history))->name);
    for (uint32_t i = 0; i < analysis->absence_count; i++)
        row->left_paused += analysis->absences[i].out && analysis->absences[i].to_ms == INT64_MAX;
}

enum chain_kind history_find_chain_kind(const struct block_history *history)
{
    const struct chain_driver *driver = chain_driver_named(history->kind);
    return driver ? driver->kind : CHAIN_OPEN;
}

void history_analyse_blocks(const struct block_history *history, struct replay_analysis *analysis)
{
    *analysis = (struct replay_analysis){.halt = 0};
    measure_block_times(history, analysis);
    analysis->halt = find_halt(history, analysis->slow_ms);
    analysis->row.by_power = has_unequal_powers(history);
    add_chart_points(history, analysis);
    find_absences(history, analysis);
    estimate_restart_times(history, analysis);
    fill_real_result(history, analysis);
}

void history_clear_analysis(struct replay_analysis *analysis)
{
    free(analysis->absences);
    free(analysis->restart_ms);
    history_clear(&analysis->history);
}
