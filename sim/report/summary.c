/* Reduces the rows of many runs to their summary. */
#include "sim/report/summary.h"

#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/base/random.h"

#define Z_95 1.959963984540054 /* deviations that hold 95 % of a normal distribution */
#define PRECISE 0.05

struct tally_sample {
    uint64_t seed;
    double halt_s;
    double values[SPREAD_COUNT]; /* below 0: the run has no such figure */
};

/* --- one run --- */

bool report_is_finished(const struct result *row)
{
    if (row->chain_stopped_for_good || row->undone || row->cut_short ||
        row->upgrade.missing[WHY_BY_HAND] ||
        row->upgrade.rebooted + row->failed < row->upgrade.reboots ||
        (uint64_t)row->done + row->failed < row->agents)
        return false;
    return row->makespan_s >= 0 || row->agents == 0;
}

void report_drop_open_durations(struct result *row)
{
    if (!report_is_finished(row))
        row->makespan_s = -1;
    if (row->chain_stopped_for_good)
        row->upgrade.standstill_s = -1;
    if (row->upgrade.rebooted + row->failed < row->upgrade.reboots)
        row->upgrade.reboots_s = -1;
}

bool report_is_on_new_version(const struct result *row)
{
    const struct report_upgrade *u = &row->upgrade;
    return !row->chain_stopped_for_good && (u->attempt < 0 ? u->attempts == 1 : u->attempt == 0);
}

bool report_needs_return_by_hand(const struct result *row)
{
    return strcmp(row->chain, "dcl") == 0 && strcmp(row->strategy, "draw") == 0 &&
           row->upgrade.kind[0] && row->upgrade.attempt > 0;
}

const char *report_name_stop(const struct result *row)
{
    bool takes_fix = strcmp(row->chain, "cosmos") == 0 ||
                     (strcmp(row->chain, "dcl") == 0 && row->upgrade.kind[0]);
    return takes_fix ? "until a fix" : "for good";
}

bool summary_has_bad_case(const struct summary *summary)
{
    return summary->runs >= RARE_IN;
}

/* Rounds as a row does, so that a summary of saved rows is the same. */
static double round_to_ms(double seconds)
{
    return seconds < 0 ? -1 : (double)words_ms(seconds) / 1000;
}

static double measure_halt_s(const struct result *row)
{
    double seconds = row->upgrade.kind[0] ? row->upgrade.standstill_s : row->halted_s;
    return row->chain_stopped_for_good || seconds < 0 ? REPORT_NEVER : round_to_ms(seconds);
}

bool report_has_long_halt(const struct result *row, double long_s)
{
    return measure_halt_s(row) > long_s;
}

static struct tally_sample take_sample(const struct result *row)
{
    bool stopped = row->chain_stopped_for_good;
    double standstill_s = stopped ? REPORT_NEVER : round_to_ms(row->upgrade.standstill_s);
    return (struct tally_sample){
        row->seed,
        measure_halt_s(row),
        {[SPREAD_MAKESPAN] = report_is_finished(row) ? round_to_ms(row->makespan_s) : REPORT_NEVER,
         [SPREAD_LIVE] = (double)row->min_live,
         [SPREAD_WALL] = row->wall_s,
         [SPREAD_HALTED] = stopped ? REPORT_NEVER : round_to_ms(row->halted_s),
         [SPREAD_STANDSTILL] = row->upgrade.kind[0] ? standstill_s : -1,
         [SPREAD_WAIT] = row->wait_s > 0 ? round_to_ms(row->wait_s) : -1,
         [SPREAD_JAILED] = row->jail.known ? (double)row->jail.count : -1,
         [SPREAD_UNATTENDED] = row->unattended.known ? (double)row->unattended.power : -1,
         [SPREAD_NEEDED] = row->unattended.known ? (double)row->unattended.needed : -1}};
}

/* --- counting --- */

/* Counts one more run for this validator and text. */
static void count_run_for(struct report_counts *counts, uint32_t validator, const char *text)
{
    uint32_t i = 0;
    while (i < counts->count &&
           (counts->list[i].validator != validator || strcmp(counts->list[i].text, text) != 0))
        i++;
    if (i == counts->count) {
        counts->list =
            list_room(counts->list, counts->count++, &counts->room, sizeof *counts->list);
        counts->list[i] = (struct report_count){.validator = validator};
        (void)snprintf(counts->list[i].text, sizeof counts->list[i].text, "%s", text);
    }
    counts->list[i].runs++;
}

void tally_add(struct tally *tally, const struct result *row)
{
    struct summary *s = &tally->counted;
    const char *reason = report_explain_unfinished(row);
    tally->samples =
        list_room(tally->samples, (uint32_t)s->runs, &tally->room, sizeof *tally->samples);
    tally->samples[s->runs++] = take_sample(row);
    s->upgrade = row->upgrade.kind[0] != '\0';
    s->by_power = row->by_power;
    s->violations += row->violation_count;
    s->finished += report_is_finished(row);
    s->cut_short += row->cut_short;
    /* an upgrade begins with a halt: what counts there is whether the new version comes up */
    s->halts += s->upgrade ? !report_is_on_new_version(row)
                           : row->chain_stopped_for_good || row->halted_s > 0;
    s->floor_breaks += report_breaks_floor(row);
    s->is_kira = strcmp(row->chain, "kira") == 0;
    s->stop = report_name_stop(row);
    if (row->upgrade.missing[WHY_LOST] > 0 && row->upgrade.came > s->most_left)
        s->most_left = row->upgrade.came;
    s->stops += row->chain_stopped_for_good && !row->cut_short;
    s->needs_return_by_hand |= report_needs_return_by_hand(row);
    s->stops_by_absent += row->upgrade.missing[WHY_ABSENT_WITHOUT_YES] > 0;
    for (int why = 0; why < WHY_COUNT; why++)
        s->missing[why] += row->upgrade.missing[why];
    s->jails += row->jail.count > 0;
    s->jail_lists_cut += row->jail.count > row->jail.by_chance + row->jail.named_count;
    for (uint32_t i = 0; i < row->jail.named_count; i++)
        count_run_for(&s->jailed, row->jail.named[i].validator, row->jail.named[i].moniker);
    if (reason)
        count_run_for(&s->reasons, 0, reason);
    if (row->chain_stopped_for_good && !row->cut_short)
        count_run_for(&s->stop_reasons, 0, reason);
}

/* --- statistics --- */

static double find_square_root(double x)
{
    return x > 0 ? exact_exp(exact_log(x) / 2) : 0;
}

struct report_chance summary_estimate_chance(uint64_t count, uint64_t runs)
{
    if (runs == 0)
        return (struct report_chance){.high = 1};
    double n = (double)runs, share = (double)count / n, square = Z_95 * Z_95;
    double middle = (share + square / (2 * n)) / (1 + square / n);
    double half =
        Z_95 * find_square_root(share * (1 - share) / n + square / (4 * n * n)) / (1 + square / n);
    return (struct report_chance){count, runs, share, count == 0 ? 0 : middle - half,
                                  count == runs ? 1 : middle + half};
}

static uint64_t count_long_halts(const struct tally *tally, double long_s)
{
    uint64_t count = 0;
    for (uint64_t k = 0; k < tally->counted.runs; k++)
        count += tally->samples[k].halt_s > long_s;
    return count;
}

bool tally_is_precise(const struct tally *tally, double long_s)
{
    const struct summary *s = &tally->counted;
    const uint64_t counts[] = {count_long_halts(tally, long_s), s->halts, s->finished, s->jails};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        struct report_chance chance = summary_estimate_chance(counts[i], s->runs);
        if (chance.high - chance.low > 2 * PRECISE)
            return false;
    }
    return true;
}

static int compare_values(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

/* Returns the least of the sorted values that `percent` of them do not exceed. */
static double pick_percentile(const double *values, uint64_t count, uint64_t percent)
{
    return values[(count * percent + 99) / 100 - 1];
}

/* Sorts the values and returns their spread. The median is the mean of the middle two. Its interval
 * lies between the ranks n / 2 -+ 0.98 sqrt(n), whatever the distribution is. That of the 95th percentile is found alike; with too few runs for it, it reaches down to the median's. */
static struct report_spread measure_spread(double *values, uint64_t count)
{
    if (count == 0)
        return (struct report_spread){-1, -1, -1, -1, -1, -1, 0, -1, -1};
    qsort(values, count, sizeof *values, compare_values);
    double upper = values[count / 2];
    double rank = (double)count / 2 - Z_95 / 2 * find_square_root((double)count);
    uint64_t outside = rank > 1 ? (uint64_t)rank - 1 : 0;
    double tail = 0.05 * (double)count, doubt = Z_95 * find_square_root(0.95 * tail);
    return (struct report_spread){
        .min = values[0],
        .most_low = values[count >= RARE_IN ? count - 2 - (uint64_t)(tail + doubt) : outside],
        .most_high = values[count - 1 - (tail > doubt ? (uint64_t)(tail - doubt) : 0)],
        .median = upper < REPORT_NEVER ? (values[(count - 1) / 2] + upper) / 2 : REPORT_NEVER,
        .most = pick_percentile(values, count, 95),
        .max = values[count - 1],
        .median_low = rank < 1 ? 0 : values[outside],
        .median_high = rank < 1 ? REPORT_NEVER : values[count - 1 - outside],
        .count = count};
}

enum report_figure summary_get_main_figure(const struct summary *summary)
{
    return summary->upgrade ? SPREAD_STANDSTILL : SPREAD_MAKESPAN;
}

/* Sets the percentiles from the sorted values of the main figure, and the lowest seed of a run that
 * lies in their middle. */
static void describe_main_figure(const struct tally *tally, const double *values, uint64_t count,
                                 struct summary *s)
{
    double middle = count ? values[(count - 1) / 2] : -1;
    for (uint32_t i = 0; i < PERCENTILES; i++)
        s->percentiles[i] = count ? pick_percentile(values, count, i + 1) : -1;
    s->typical_seed = UINT64_MAX;
    for (uint64_t k = 0; k < s->runs; k++) {
        const struct tally_sample *sample = &tally->samples[k];
        if (compare_values(&sample->values[summary_get_main_figure(s)], &middle) == 0 &&
            sample->seed < s->typical_seed)
            s->typical_seed = sample->seed;
    }
}

static int compare_by_validator(const void *a, const void *b)
{
    const struct report_count *x = a, *y = b;
    return (x->validator > y->validator) - (x->validator < y->validator);
}

static int compare_most_frequent_first(const void *a, const void *b)
{
    const struct report_count *x = a, *y = b;
    if (x->runs != y->runs)
        return x->runs > y->runs ? -1 : 1;
    return strcmp(x->text, y->text);
}

struct summary tally_summarise(struct tally *tally, double long_s)
{
    struct summary s = tally->counted;
    s.long_s = long_s;
    s.long_halts = count_long_halts(tally, long_s);
    double *values = array_new(s.runs, sizeof *values);
    for (int i = 0; i < SPREAD_COUNT; i++) {
        uint64_t count = 0;
        for (uint64_t k = 0; k < s.runs; k++)
            if (tally->samples[k].values[i] >= 0)
                values[count++] = tally->samples[k].values[i];
        s.spreads[i] = measure_spread(values, count);
        if (i == SPREAD_NEEDED)
            s.needed =
                count > 0 && count == s.runs ? values[count - 1 - (count - 1) / RARE_IN] : -1;
        if (i == (int)summary_get_main_figure(&s))
            describe_main_figure(tally, values, count, &s);
    }
    if (s.jailed.count)
        qsort(s.jailed.list, s.jailed.count, sizeof *s.jailed.list, compare_by_validator);
    if (s.reasons.count)
        qsort(s.reasons.list, s.reasons.count, sizeof *s.reasons.list, compare_most_frequent_first);
    if (s.stop_reasons.count)
        qsort(s.stop_reasons.list, s.stop_reasons.count, sizeof *s.stop_reasons.list,
              compare_most_frequent_first);
    free(values);
    free(tally->samples);
    *tally = (struct tally){.room = 0};
    return s;
}

void summary_add_missed(struct summary *summary, const uint32_t *missed, uint64_t runs,
                        uint32_t count)
{
    double *values = array_new(runs, sizeof *values);
    summary->missed = array_new(count, sizeof *summary->missed);
    summary->missed_count = count;
    for (uint32_t v = 0; runs > 0 && v < count; v++) {
        for (uint64_t i = 0; i < runs; i++)
            values[i] = missed[i * count + v];
        struct report_spread spread = measure_spread(values, runs);
        summary->missed[v] = (struct report_missed){(uint32_t)spread.median, (uint32_t)spread.most};
    }
    free(values);
}

double summary_advise_enrolment_s(const struct summary *s)
{
    const double step = 300; /* people write whole minutes */
    double most = s->spreads[SPREAD_STANDSTILL].most;
    if (most < 0 || most >= REPORT_NEVER || 20 * s->halts > s->runs)
        return -1;
    return ((double)(int64_t)(most / step) + 1) * step;
}

bool summary_is_long_halt_rare(const struct summary *summary)
{
    return RARE_IN * summary->long_halts < summary->runs;
}

void summary_clear(struct summary *summary)
{
    free(summary->missed);
    free(summary->jailed.list);
    free(summary->reasons.list);
    free(summary->stop_reasons.list);
    *summary = (struct summary){.runs = 0};
}
