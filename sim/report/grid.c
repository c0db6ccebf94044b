/* Puts the summaries of a grid into words. A value is called better or worse than another only if
 * their 95 % intervals do not overlap, so that neither an hour nor a validator is ranked by
 * luck. */
#include <string.h>

#include "sim/report/answer.h"
#include "sim/report/condition.h"

#define HOUR_KEY "utc-hour="
#define LABEL_MAX (2 * CONDITION_VARIED_MAX + 8)
#define COMPARED_MIN 8 /* the fewest runs that give a median a 95 % interval */
#define EQUALS_MAX 600 /* characters of a list of hours */

static const struct report_spread *get_main_spread(const struct summary *s)
{
    return &s->spreads[summary_get_main_figure(s)];
}

static struct report_chance estimate_halts(const struct summary *s)
{
    return summary_estimate_chance(s->halts, s->runs);
}

static struct report_chance estimate_long_halts(const struct summary *s)
{
    return summary_estimate_chance(s->long_halts, s->runs);
}

static bool is_clearly_safer(const struct summary *a, const struct summary *b)
{
    return estimate_long_halts(a).high < estimate_long_halts(b).low;
}

static bool has_clearly_shorter_bad_case(const struct summary *a, const struct summary *b)
{
    return get_main_spread(a)->most >= 0 && a->upgrade == b->upgrade &&
           get_main_spread(a)->most_high < get_main_spread(b)->most_low;
}

/* Orders cells by the chance of a long halt, and where that is the same, by the bad case. */
static bool is_better(const struct summary *a, const struct summary *b)
{
    if (a->long_halts * b->runs != b->long_halts * a->runs)
        return a->long_halts * b->runs < b->long_halts * a->runs;
    return get_main_spread(a)->most < get_main_spread(b)->most;
}

static bool is_clearly_faster(const struct summary *a, const struct summary *b)
{
    return get_main_spread(a)->median >= 0 && a->upgrade == b->upgrade &&
           get_main_spread(a)->median_high < get_main_spread(b)->median_low;
}

/* Returns whether a cell has so few runs that it could not show a difference, whatever they are. */
static bool has_too_few_runs(const struct answer *answer)
{
    for (const struct summary *s = answer->summaries; s < answer->summaries + answer->count; s++)
        if (s->runs > 0 && s->runs < COMPARED_MIN)
            return true;
    return false;
}

/* The cells at both ends, by is_better(), by their probability of any halt, by their median, by
 * their bad case and by their stops. */
struct extremes {
    const struct summary *best, *worst, *safest, *riskiest, *fastest, *slowest, *shortest, *longest;
    const struct summary *fewest_stops, *most_stops;
    uint64_t runs, halts, stops, unfinished, jails, violations;
};

/* Finds the extremes among the cells that were played. They are NULL if there is none. */
static struct extremes find_extremes(const struct summary *cells, uint32_t count)
{
    struct extremes e = {.runs = 0};
    for (const struct summary *s = cells; s < cells + count; s++) {
        if (s->runs == 0)
            continue;
        if (!e.safest)
            e.best = e.worst = e.shortest = e.longest = e.safest = e.riskiest = e.fastest =
                e.slowest = e.fewest_stops = e.most_stops = s;
        if (s->stops * e.fewest_stops->runs < e.fewest_stops->stops * s->runs)
            e.fewest_stops = s;
        if (s->stops * e.most_stops->runs > e.most_stops->stops * s->runs)
            e.most_stops = s;
        if (is_better(s, e.best))
            e.best = s;
        if (is_better(e.worst, s))
            e.worst = s;
        if (get_main_spread(s)->most < get_main_spread(e.shortest)->most)
            e.shortest = s;
        if (get_main_spread(s)->most > get_main_spread(e.longest)->most)
            e.longest = s;
        if (estimate_halts(s).share < estimate_halts(e.safest).share)
            e.safest = s;
        if (estimate_halts(s).share > estimate_halts(e.riskiest).share)
            e.riskiest = s;
        if (get_main_spread(s)->median < get_main_spread(e.fastest)->median)
            e.fastest = s;
        if (get_main_spread(s)->median > get_main_spread(e.slowest)->median)
            e.slowest = s;
        e.runs += s->runs;
        e.halts += s->halts;
        e.stops += s->stops;
        e.unfinished += s->runs - s->finished;
        e.jails += s->jails;
        e.violations += s->violations;
    }
    return e;
}

/* Writes a cell's values: "lost=18 and reboot=5m". */
static const char *write_varied(char text[CONDITION_VARIED_MAX], const struct answer *answer,
                                const char *varied)
{
    return answer->is_for_page && *varied ? condition_write_varied(text, varied) : varied;
}

/* Writes a cell's values: "lost=18 and reboot=5m". */
static const char *write_label(char text[LABEL_MAX], const struct answer *answer,
                               const struct summary *s)
{
    char first[CONDITION_VARIED_MAX], second[CONDITION_VARIED_MAX];
    (void)snprintf(text, LABEL_MAX, "%s%s%s", write_varied(first, answer, s->vary[0]),
                   s->vary[1][0] ? " and " : "", write_varied(second, answer, s->vary[1]));
    return text;
}

/* Says in how many runs something happens, in the cells with the least and the most of it. All
 * cells have the same seeds, so their runs cannot be added up to a narrower interval. */
static void compare_counts(struct answer *answer, const char *what, const struct summary *low,
                           uint64_t least, const struct summary *high, uint64_t most)
{
    char few[ANSWER_TEXT_MAX], many[ANSWER_TEXT_MAX], labels[2][LABEL_MAX];
    answer_write_runs(few, least, low->runs);
    answer_write_runs(many, most, high->runs);
    if (summary_estimate_chance(least, low->runs).high <
        summary_estimate_chance(most, high->runs).low)
        answer_say(answer, "%s in %s with %s, and in %s with %s.", what, many,
                   write_label(labels[0], answer, high), few, write_label(labels[1], answer, low));
    else if (strcmp(few, many) == 0)
        answer_say(answer, "%s in %s with each value.", what, many);
    else
        answer_say(answer, "%s in up to %s%s.", what, many,
                   has_too_few_runs(answer) ? "" : ", with no clear difference between the values");
}

static void describe_stops(struct answer *answer, const struct extremes *e)
{
    char what[ANSWER_TEXT_MAX];
    if (!e->most_stops->stops)
        return;
    (void)snprintf(what, sizeof what, "The chain stops %s", e->most_stops->stop);
    compare_counts(answer, what, e->fewest_stops, e->fewest_stops->stops, e->most_stops,
                   e->most_stops->stops);
}

static void describe_long_halts(struct answer *answer, const struct extremes *e)
{
    char length[ANSWER_TEXT_MAX], what[2 * ANSWER_TEXT_MAX];
    (void)snprintf(what, sizeof what, "The chain halts for %s",
                   answer_write_long(length, e->worst));
    if (e->worst->long_halts)
        compare_counts(answer, what, e->best, e->best->long_halts, e->worst, e->worst->long_halts);
    else if (!answer->headline[0] && !e->unfinished)
        answer_say(answer, "No run has a halt of %s.", length);
}

static void describe_bad_cases(struct answer *answer, const struct extremes *e)
{
    char least[WORDS_MAX], most[WORDS_MAX], low[LABEL_MAX], high[LABEL_MAX];
    double shortest = get_main_spread(e->shortest)->most,
           longest = get_main_spread(e->longest)->most;
    if (shortest < 0 || shortest >= REPORT_NEVER || e->shortest->upgrade != e->longest->upgrade)
        return;
    const char *what = e->shortest->upgrade ? "halt" : "total time";
    const char *which = summary_has_bad_case(e->shortest) && summary_has_bad_case(e->longest)
                            ? "bad case, 1 run in 20"
                            : "worst run";
    const char *worst =
        longest < REPORT_NEVER ? answer_write_time(most, e->longest, longest) : "without an end";
    answer_write_time(least, e->shortest, shortest);
    if (!has_too_few_runs(answer) && has_clearly_shorter_bad_case(e->shortest, e->longest))
        answer_say(answer, "In the %s, the %s is %s with %s, and %s with %s.", which, what, least,
                   write_label(low, answer, e->shortest), worst,
                   write_label(high, answer, e->longest));
    else
        answer_say(answer, "In the %s, the %s is %s%s.", which, what,
                   longest < REPORT_NEVER ? "up to " : "", worst);
}

/* Adds what would help in the best cell, or in the worst if that one needs no help. */
static void describe_help(struct answer *answer, const struct extremes *e)
{
    char help[ANSWER_TEXT_MAX], label[LABEL_MAX];
    const struct summary *cell = summary_is_long_halt_rare(e->best) ? e->worst : e->best;
    if (answer_write_help(help, cell))
        sheet_add(&answer->findings, "With %s, %s", write_label(label, answer, cell), help);
    answer_explain_power(&answer->findings, cell);
}

/* Says how often restarts halt the chain, or an upgrade does not end on the new version, unless all
 * such runs have been counted as stops. */
static void describe_halts(struct answer *answer, const struct extremes *e)
{
    const char *what = e->riskiest->upgrade
                           ? answer_name_failed_upgrade(answer->summaries, answer->count)
                           : "The chain halts";
    if (e->halts > e->stops)
        compare_counts(answer, what, e->safest, e->safest->halts, e->riskiest, e->riskiest->halts);
}

/* Says in how many runs the floor is broken, in the cell in which that is most frequent. */
static void describe_broken_floor(struct answer *answer)
{
    char runs[ANSWER_TEXT_MAX], label[LABEL_MAX], extent[ANSWER_TEXT_MAX + LABEL_MAX + 8];
    const struct summary *worst = NULL;
    for (const struct summary *s = answer->summaries; s < answer->summaries + answer->count; s++)
        if (s->floor_breaks > 0 &&
            (!worst || s->floor_breaks * worst->runs > worst->floor_breaks * s->runs))
            worst = s;
    if (!worst)
        return;
    (void)snprintf(extent, sizeof extent, "%s with %s",
                   answer_write_runs(runs, worst->floor_breaks, worst->runs),
                   write_label(label, answer, worst));
    answer_say_broken_floor(answer, extent);
}

static void describe_durations(struct answer *answer, const struct extremes *e)
{
    char least[WORDS_MAX], most[WORDS_MAX], low[LABEL_MAX], high[LABEL_MAX];
    const char *what = e->fastest->upgrade ? "halt" : "total time";
    double fastest = get_main_spread(e->fastest)->median;
    double slowest = get_main_spread(e->slowest)->median;
    if (fastest < 0 || fastest >= REPORT_NEVER || e->fastest->upgrade != e->slowest->upgrade)
        return;
    answer_write_time(least, e->fastest, fastest);
    answer_write_time(most, e->slowest, slowest);
    if (!is_clearly_faster(e->fastest, e->slowest) && slowest < REPORT_NEVER)
        answer_say(answer, "The median %s is %s%s%s%s.", what, least,
                   strcmp(least, most) ? " to " : "", strcmp(least, most) ? most : "",
                   has_too_few_runs(answer) ? "" : "; the values make no clear difference to it");
    else
        answer_say(answer, "The median %s is %s with %s, and %s with %s.", what, least,
                   write_label(low, answer, e->fastest),
                   slowest < REPORT_NEVER ? most : "without an end",
                   write_label(high, answer, e->slowest));
}

/* --- the best hour --- */

static const char *get_hour(const struct summary *s, int axis)
{
    return s->vary[axis] + strlen(HOUR_KEY);
}

/* Returns whether two cells differ in nothing but the hour, which is on axis `axis`. */
static bool differs_only_in_hour(const struct summary *a, const struct summary *b, int axis)
{
    return b->runs > 0 && strcmp(a->vary[!axis], b->vary[!axis]) == 0;
}

/* Returns whether `a` typically takes less time than `b`. Twice the time counts even if the
 * intervals overlap, since the cells have the same seeds, which those do not allow for. */
static bool is_typically_shorter(const struct summary *a, const struct summary *b)
{
    double median = get_main_spread(a)->median;
    return is_clearly_faster(a, b) || (median > 0 && 2 * median < get_main_spread(b)->median);
}

static bool is_clearly_less_risky(const struct summary *a, const struct summary *b)
{
    return is_clearly_safer(a, b) || has_clearly_shorter_bad_case(a, b);
}

/* Returns the best of the cells like `first`: of those that are not clearly riskier than the
 * safest, the one with the shortest median. */
static const struct summary *find_best_hour(const struct answer *answer,
                                            const struct summary *first, int axis)
{
    const struct summary *end = answer->summaries + answer->count, *safest = first;
    for (const struct summary *s = first; s < end; s++)
        if (differs_only_in_hour(first, s, axis) && is_better(s, safest))
            safest = s;
    const struct summary *best = safest;
    for (const struct summary *s = first; s < end; s++)
        if (differs_only_in_hour(first, s, axis) && !is_clearly_less_risky(safest, s) &&
            get_main_spread(s)->median >= 0 &&
            get_main_spread(s)->median < get_main_spread(best)->median)
            best = s;
    return best;
}

/* Lists the other hours among the cells like `first` that are as good as the best one, within
 * chance. Returns the worst of the others, or NULL if none is clearly worse. */
static const struct summary *compare_hours(const struct answer *answer, const struct summary *first,
                                           int axis, char equals[EQUALS_MAX])
{
    const struct summary *best = find_best_hour(answer, first, axis), *worst = NULL;
    size_t used = 0;
    equals[0] = '\0';
    for (const struct summary *s = first; s < answer->summaries + answer->count; s++) {
        if (s == best || !differs_only_in_hour(first, s, axis))
            continue;
        if (is_clearly_less_risky(best, s) || is_typically_shorter(best, s))
            worst =
                !worst || get_main_spread(worst)->median < get_main_spread(s)->median ? s : worst;
        else if (used < EQUALS_MAX)
            used += (size_t)snprintf(equals + used, EQUALS_MAX - used, "%s%s", used ? ", " : "",
                                     get_hour(s, axis));
    }
    return worst;
}

/* Returns whether the cell is the first of those that differ only in the hour. */
static bool begins_hours(const struct answer *answer, const struct summary *s, int axis)
{
    return s->runs && strcmp(s->vary[axis], answer->summaries[0].vary[axis]) == 0;
}

/* Answers which hour is best, if nothing else is varied. */
static void name_best_hour(struct answer *answer, int axis)
{
    char equals[EQUALS_MAX], times[2][WORDS_MAX];
    const struct summary *best = find_best_hour(answer, answer->summaries, axis);
    const struct summary *worst = compare_hours(answer, answer->summaries, axis, equals);
    if (!worst) {
        answer_say(answer, "No hour is clearly better than another.");
        return;
    }
    double least = get_main_spread(best)->median, most = get_main_spread(worst)->median;
    if (least < 0 || most <= least || most >= REPORT_NEVER)
        answer_say(answer, "The best hour is %s UTC, and the worst is %s UTC.",
                   get_hour(best, axis), get_hour(worst, axis));
    else
        answer_say(answer, "The best hour is %s UTC: %s %s then, and %s at %s UTC.",
                   get_hour(best, axis),
                   best->upgrade ? "the chain typically halts for" : "the restarts typically take",
                   answer_write_time(times[0], best, least),
                   answer_write_time(times[1], worst, most), get_hour(worst, axis));
    answer_say(answer, "%s%s.",
               *equals ? "As good, within chance: " : "All other hours are clearly worse", equals);
}

/* Answers which hour is best for each value of the other axis. */
static void name_best_hours(struct answer *answer, int axis)
{
    char equals[EQUALS_MAX], varied[CONDITION_VARIED_MAX], list[ANSWER_HEADLINE_MAX / 2] = "";
    const struct summary *end = answer->summaries + answer->count;
    size_t used = 0;
    for (const struct summary *s = answer->summaries; s < end && used < sizeof list; s++) {
        if (!begins_hours(answer, s, axis))
            continue;
        bool is_clear = compare_hours(answer, s, axis, equals) != NULL;
        used += (size_t)snprintf(
            list + used, sizeof list - used, "%s%s%s with %s", used ? ", and " : "",
            is_clear ? get_hour(find_best_hour(answer, s, axis), axis) : "any",
            is_clear ? " UTC" : "", write_varied(varied, answer, s->vary[!axis]));
    }
    answer_say(answer, "The best hour is %s.", list);
    for (const struct summary *s = answer->summaries; s < end; s++)
        if (begins_hours(answer, s, axis) && compare_hours(answer, s, axis, equals) && *equals)
            answer_say(answer, "With %s, as good within chance: %s.",
                       write_varied(varied, answer, s->vary[!axis]), equals);
}

/* Answers which hour is best, if the hour is varied. */
static void describe_best_hours(struct answer *answer)
{
    const struct summary *first = answer->summaries;
    for (int axis = 0; axis < 2; axis++) {
        if (strncmp(first->vary[axis], HOUR_KEY, strlen(HOUR_KEY)) != 0)
            continue;
        if (has_too_few_runs(answer))
            answer_say(answer, "The runs are too few to compare the hours.");
        else if (first->vary[!axis][0])
            name_best_hours(answer, axis);
        else
            name_best_hour(answer, axis);
    }
}

/* --- the whole --- */

/* Adds a finding for each cell in which runs did not finish or a named validator was jailed. */
static void describe_cells(struct answer *answer)
{
    char label[LABEL_MAX], count[WORDS_MAX], runs[WORDS_MAX];
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct summary *s = &answer->summaries[i];
        write_label(label, answer, s);
        words_number(runs, s->runs);
        for (uint32_t k = 0; k < s->reasons.count; k++)
            sheet_add(&answer->remarks, "With %s, %s of %s runs do not finish, since %s.", label,
                      words_number(count, s->reasons.list[k].runs), runs, s->reasons.list[k].text);
        for (uint32_t k = 0; k < s->jailed.count; k++)
            sheet_add(&answer->remarks, "With %s, %s would be jailed in %s of %s runs.", label,
                      s->jailed.list[k].text, words_number(count, s->jailed.list[k].runs), runs);
    }
}

static void tabulate_cells(struct answer *answer)
{
    char key[VARIED_MAX];
    const struct summary *cells = answer->summaries;
    int axes = cells[0].vary[1][0] ? 2 : 1;
    for (int axis = 0; axis < axes; axis++) {
        const char *first = cells[0].vary[axis];
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(first, "="), first);
        sheet_add_column(&answer->compared, "", key);
    }
    answer_add_columns(answer);
    for (uint32_t i = 0; i < answer->count; i++) {
        for (int axis = 0; axis < axes; axis++)
            sheet_add(&answer->compared, "%s", strchr(cells[i].vary[axis], '=') + 1);
        answer_add_figures(answer, &cells[i]);
    }
}

static void describe_grid(struct answer *answer, const struct basis *basis)
{
    char number[WORDS_MAX], runs[ANSWER_TEXT_MAX], condition[CONDITION_MAX];
    struct extremes e = find_extremes(answer->summaries, answer->count);
    tabulate_cells(answer);
    if (e.runs == 0) {
        answer_say(answer, "No run was completed.");
        return;
    }
    if (e.violations)
        answer_say(answer, "Invariants are violated in these runs.");
    /* No hour is a good one if the chain can stop for good at each. */
    if (e.fewest_stops->stops > 0)
        describe_stops(answer, &e);
    describe_broken_floor(answer);
    describe_best_hours(answer);
    answer->leads_with_failure = e.stops > 0 || e.violations > 0 || answer->breaks_floor;
    if (e.fewest_stops->stops == 0)
        describe_stops(answer, &e);
    if (e.riskiest->upgrade)
        describe_halts(answer, &e);
    bool is_duration_first =
        e.worst->upgrade ? !e.worst->long_halts : summary_is_long_halt_rare(e.worst);
    if (is_duration_first)
        describe_durations(answer, &e);
    describe_long_halts(answer, &e);
    if (!is_duration_first)
        describe_durations(answer, &e);
    if (e.unfinished > (e.riskiest->upgrade ? e.halts : 0))
        answer_say(answer, "%s in %s.",
                   e.riskiest->upgrade ? "The upgrade does not finish"
                                       : "The restarts do not finish",
                   answer_write_runs(runs, e.unfinished, e.runs));
    describe_bad_cases(answer, &e);
    if (!e.riskiest->upgrade)
        describe_halts(answer, &e);
    if (condition_write(condition, basis))
        answer_say(answer, "%s", condition);
    describe_help(answer, &e);
    if (has_too_few_runs(answer))
        sheet_add_with_option(
            &answer->findings, "The runs are too few to compare the medians.",
            "The runs are too few to compare the medians; leave out --runs, or pass at least %d.",
            COMPARED_MIN);
    if (e.jails)
        answer_say(answer, "Validators would be jailed in %s run%s.", words_number(number, e.jails),
                   words_plural(e.jails));
    answer->is_rare = summary_is_long_halt_rare(e.worst);
    answer->good = answer->is_rare && !answer->breaks_floor && !e.halts && !e.unfinished &&
                   !e.jails && !e.violations;
    answer_add_chain_risks(answer, basis);
    answer_explain_words(answer);
    describe_cells(answer);
}

void answer_describe_grid(struct answer *answer, const struct summary *cells, uint32_t count,
                          const struct basis *basis)
{
    *answer = (struct answer){.summaries = cells, .count = count};
    describe_grid(answer, basis);
}

void answer_describe_grid_for_page(struct answer *answer, const struct answer *grid,
                                   const struct basis *basis)
{
    *answer =
        (struct answer){.summaries = grid->summaries, .count = grid->count, .is_for_page = true};
    describe_grid(answer, basis);
}
