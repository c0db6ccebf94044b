/* Analyses the blocks of a real chain: the block time, the halts, and who was down for how long. */
#include <stdlib.h>
#include <string.h>

#include "proto/chain/chain.h"
#include "sim/base/common.h"
#include "sim/report/words.h"
#include "sim/history/internal.h"

#define HALT_BLOCKS 3    /* as in a simulated run */
#define LATE_SHARE 0.01  /* of the votes are late even on a good network */
#define FALSE_ALARM 0.01 /* how often late votes can be taken for a restart, in a whole replay */
#define WHOLE 1000       /* power is shown in thousandths */
/* The blocks for which a paused validator is out of the set before its node stops and after it
 * starts. */
#define LEAVING_BLOCKS 4

/* --- blocks --- */

/* Returns the time between blocks[i - 1] and blocks[i]. */
static int64_t get_block_gap_ms(const struct block_history *history, uint32_t i)
{
    return history->blocks[i].made_ms - history->blocks[i - 1].made_ms;
}

static bool follows_halt(const struct block_history *history,
                         const struct replay_analysis *analysis, uint32_t i)
{
    return history_follows_halt(history, i,
                                (struct block_times){analysis->block_ms, analysis->slow_ms});
}

/* Adds every halt to the history, and notes the longest one that has ended. */
static void find_halts(const struct block_history *history, struct replay_analysis *analysis)
{
    const struct history_block *last = &history->blocks[history->block_count - 1];
    for (uint32_t i = 1; i < history->block_count; i++) {
        const struct history_block *b = &history->blocks[i];
        if (!follows_halt(history, analysis, i))
            continue;
        history_halt(&analysis->history, (struct report_halt){b[-1].made_ms, b->made_ms,
                                                              (uint64_t)b[-1].height, false});
        if (!analysis->halt ||
            get_block_gap_ms(history, i) > get_block_gap_ms(history, analysis->halt))
            analysis->halt = i;
    }
    if (analysis->lasting_ms)
        history_halt(&analysis->history,
                     (struct report_halt){last->made_ms, last->made_ms + analysis->lasting_ms,
                                          (uint64_t)last->height, true});
}

int64_t history_measure_round_ms(const struct block_history *history,
                                 const struct replay_analysis *analysis)
{
    int64_t sum = 0, rounds = 0;
    for (uint32_t i = 1; i < history->block_count; i++)
        if (history->blocks[i].round > 0 && !follows_halt(history, analysis, i)) {
            sum += get_block_gap_ms(history, i) - analysis->block_ms;
            rounds += history->blocks[i].round;
        }
    return rounds > 0 && sum > 0 ? sum / rounds : 0;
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
                                             int64_t live_power, int64_t power)
{
    struct report_point counted = {.live = live, .floor = 2 * members / 3 + 1, .set = members};
    struct report_point weighed = {
        .live = report_share(live_power, power), .floor = 2 * WHOLE / 3 + 1, .set = WHOLE};
    return by_power ? weighed : counted;
}

/* Adds a point for each block with a canonical commit, with how much of the set has signed it. */
static void add_chart_points(const struct block_history *history, struct replay_analysis *analysis)
{
    for (uint32_t i = 0; i < history->block_count; i++) {
        const struct history_block *b = &history->blocks[i];
        analysis->provisional += b->provisional;
        if (b->provisional)
            continue;
        struct report_point point =
            history_make_chart_point(analysis->row.by_power, b->members, b->members - b->missed,
                                     b->power - b->missed_power, b->power);
        point.height = (uint64_t)b->height;
        point.time_ms = b->made_ms;
        history_point(&analysis->history, point);
    }
}

/* --- validators --- */

static enum history_participation get_mark(const struct block_history *history, uint32_t i,
                                           uint32_t v)
{
    return history_get_participation(&history->blocks[i], v);
}

/* How often a validator that had signed a block was missing from the next one. */
struct lapses {
    uint64_t count, chances;
};

static struct lapses count_lapses(const struct block_history *history, uint32_t v)
{
    struct lapses lapses = {0, 0};
    for (uint32_t i = 1; i < history->block_count; i++) {
        enum history_participation before = get_mark(history, i - 1, v);
        if (before != HISTORY_SIGNED && before != HISTORY_NIL)
            continue;
        lapses.chances++;
        lapses.count += get_mark(history, i, v) == HISTORY_MISSED;
    }
    return lapses;
}

/* Returns the share of late votes, from all lapses but the one that is to be judged. */
static double estimate_late_share(struct lapses lapses)
{
    double share = lapses.count > 1 ? (double)(lapses.count - 1) / (double)lapses.chances : 0;
    return share > LATE_SHARE ? share : LATE_SHARE;
}

/* Returns how many missed blocks in a row late votes hardly ever cause, among `votes` votes of
 * which this share is late. */
static uint32_t find_least_absence(double share, uint64_t votes)
{
    uint32_t blocks = 2;
    for (double expected = (double)votes * share * share; expected > FALSE_ALARM; blocks++)
        expected *= share;
    return blocks;
}

/* Records the absence of validator v that begins at block `first`, and returns the index of the
 * block after it. Fewer than `least` missed blocks are late votes, unless they follow a halt. */
static uint32_t record_absence(const struct block_history *history,
                               struct replay_analysis *analysis, uint32_t v, uint32_t first,
                               uint32_t least)
{
    enum history_participation mark = get_mark(history, first, v);
    struct absence one = {.validator = v, .out = mark == HISTORY_NOT_IN_SET, .before = first == 0};
    uint32_t end = first;
    for (; end < history->block_count; end++) {
        enum history_participation next = get_mark(history, end, v);
        if (next != mark && (one.out || next != HISTORY_NOT_KNOWN))
            break;
        one.missed += next == HISTORY_MISSED;
    }
    one.from_ms = history->blocks[first > 0 ? first - 1 : 0].made_ms;
    one.to_ms = end < history->block_count ? history->blocks[end].made_ms : INT64_MAX;
    if (!one.out && one.missed < least && !follows_halt(history, analysis, first)) {
        analysis->late_votes += one.missed;
        return end;
    }
    analysis->absences =
        list_room(analysis->absences, analysis->absence_count, &analysis->absence_room, sizeof one);
    analysis->absences[analysis->absence_count++] = one;
    history_bar(&analysis->history,
                (struct report_bar){v, one.out ? BAR_OUT : BAR_SILENT, one.from_ms, one.to_ms});
    return end;
}

/* Records every period in which a validator was down, or was out of the set after having been in
 * it. What late votes explain depends on the network, and on the validator if it is late more
 * often. */
static void find_absences(const struct block_history *history, struct replay_analysis *analysis)
{
    struct lapses all = {0, 0}, *own = array_new(history->validator_count, sizeof *own);
    for (uint32_t v = 0; v < history->validator_count; v++) {
        own[v] = count_lapses(history, v);
        all.count += own[v].count;
        all.chances += own[v].chances;
    }
    for (uint32_t v = 0; v < history->validator_count; v++) {
        double common = estimate_late_share(all), its = estimate_late_share(own[v]);
        uint32_t least = find_least_absence(its > common ? its : common, all.chances);
        bool met = false;
        for (uint32_t i = 0; i < history->block_count;) {
            enum history_participation mark = get_mark(history, i, v);
            met |= mark != HISTORY_NOT_IN_SET;
            if (mark == HISTORY_MISSED || (mark == HISTORY_NOT_IN_SET && met))
                i = record_absence(history, analysis, v, i, least);
            else
                i++;
        }
    }
    free(own);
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
        if (a->out && a->to_ms == INT64_MAX && history_find_chain_kind(history) == CHAIN_OPEN)
            continue; /* it was outranked or jailed: such a chain has no pauses */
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

/* Returns the seconds from the first halt, or else the first departure, to the last return; -1 if
 * there was none. A validator that was down when blocks resumed might have missed the last ones
 * before the halt too. */
static double measure_makespan_s(const struct replay_analysis *analysis)
{
    const struct report_history *h = &analysis->history;
    uint32_t halts = h->halt_count - (analysis->lasting_ms > 0);
    int64_t from_ms = halts ? h->halts[0].from_ms : INT64_MAX;
    int64_t resumed_ms = halts ? h->halts[halts - 1].to_ms : INT64_MIN, to_ms = resumed_ms;
    for (uint32_t i = 0; i < analysis->absence_count; i++) {
        const struct absence *a = &analysis->absences[i];
        bool halted = halts && a->from_ms < resumed_ms &&
                      a->from_ms + LEAVING_BLOCKS * analysis->block_ms >= from_ms;
        if (a->before || a->to_ms == INT64_MAX || (halts && !halted))
            continue;
        from_ms = halts || a->from_ms > from_ms ? from_ms : a->from_ms;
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
    const struct report_history *h = &analysis->history;
    for (uint32_t i = 0; i < history->block_count; i++)
        row->missed_blocks_in_set += history->blocks[i].missed;
    for (const struct report_point *p = h->points; p < h->points + h->point_count; p++) {
        row->min_live = p->live < row->min_live ? p->live : row->min_live;
        row->floor = p->floor < row->floor ? p->floor : row->floor;
    }
    for (uint32_t i = 0; i < h->halt_count; i++)
        row->halted_s +=
            (double)(h->halts[i].to_ms - h->halts[i].from_ms - HALT_BLOCKS * analysis->slow_ms) /
            1000;
    row->real_halts = h->halts;
    row->real_halt_count = h->halt_count;
    row->cut_short = row->undone || analysis->lasting_ms;
    row->makespan_s = row->cut_short ? -1 : measure_makespan_s(analysis);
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
    struct block_times times = history_measure_block_times(history);
    *analysis =
        (struct replay_analysis){.block_ms = times.usual_ms,
                                 .slow_ms = times.slow_ms,
                                 .lasting_ms = history_measure_lasting_halt_ms(history, times)};
    find_halts(history, analysis);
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
