/* Puts the summaries of a grid into words. A value is called better or worse than another only if
 * their 95 % intervals do not overlap, so that neither an hour nor a validator is ranked by
 * luck. */
#include <string.h>

#include "sim/report/answer.h"
#include "sim/report/condition.h"

#define HOUR_KEY "utc-hour="
#define LABEL_MAX (2 * VARIED_MAX + 8)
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

static bool halts_clearly_less(const struct summary *a, const struct summary *b)
{
    return estimate_halts(a).high < estimate_halts(b).low;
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

/* The cells at both ends, by is_better(), by their probability of any halt, by their median and by
 * their bad case. */
struct extremes {
    const struct summary *best, *worst, *safest, *riskiest, *fastest, *slowest, *shortest, *longest;
    uint64_t runs, halts, unfinished, jails, violations;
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
                e.slowest = s;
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
        e.unfinished += s->runs - s->finished;
        e.jails += s->jails;
        e.violations += s->violations;
    }
    return e;
}

/* Writes a cell's values: "lost=18 and reboot=5m". */
static const char *write_label(char text[LABEL_MAX], const struct summary *s)
{
    (void)snprintf(text, LABEL_MAX, "%s%s%s", s->vary[0], s->vary[1][0] ? " and " : "", s->vary[1]);
    return text;
}

/* All cells have the same seeds, so their runs cannot be added up to a narrower interval. */
static void describe_long_halts(struct answer *answer, const struct extremes *e)
{
    char what[ANSWER_TEXT_MAX], least[ANSWER_TEXT_MAX], most[ANSWER_TEXT_MAX], low[LABEL_MAX],
        high[LABEL_MAX];
    answer_name_long_halt(what, e->worst);
    answer_write_chance(least, e->best->long_halts, e->best->runs);
    answer_write_chance(most, e->worst->long_halts, e->worst->runs);
    if (is_clearly_safer(e->best, e->worst))
        answer_headline(answer, "%s in %s with %s, and in %s with %s.", what, least,
                        write_label(low, e->best), most, write_label(high, e->worst));
    else if (strcmp(least, most) == 0)
        answer_headline(answer, "%s in %s with each value.", what, most);
    else
        answer_headline(answer, "%s in up to %s; the values are within chance of each other.", what,
                        most);
}

static void describe_bad_cases(struct answer *answer, const struct extremes *e)
{
    char least[WORDS_MAX], most[WORDS_MAX], low[LABEL_MAX], high[LABEL_MAX];
    double shortest = get_main_spread(e->shortest)->most,
           longest = get_main_spread(e->longest)->most;
    if (shortest < 0 || shortest >= REPORT_NEVER || e->shortest->upgrade != e->longest->upgrade)
        return;
    const char *what = e->shortest->upgrade ? "halt" : "makespan";
    const char *worst =
        longest < REPORT_NEVER ? answer_write_time(most, e->longest, longest) : "without an end";
    answer_write_time(least, e->shortest, shortest);
    if (!has_too_few_runs(answer) && has_clearly_shorter_bad_case(e->shortest, e->longest))
        answer_headline(answer,
                        "In the bad case, 1 run in 20, the %s is %s with %s, and %s with %s.", what,
                        least, write_label(low, e->shortest), worst, write_label(high, e->longest));
    else
        answer_headline(answer, "In the bad case, 1 run in 20, the %s is %s%s.", what,
                        longest < REPORT_NEVER ? "up to " : "", worst);
}

/* Adds what would help in the best cell, or in the worst if that one needs no help. */
static void describe_help(struct answer *answer, const struct extremes *e)
{
    char help[ANSWER_TEXT_MAX], label[LABEL_MAX];
    const struct summary *cell = summary_is_long_halt_rare(e->best) ? e->worst : e->best;
    if (answer_write_help(help, cell))
        sheet_add(&answer->findings, "With %s, %s", write_label(label, cell), help);
    answer_explain_power(&answer->findings, cell);
}

static void describe_halts(struct answer *answer, const struct extremes *e)
{
    char n[4][WORDS_MAX], low[LABEL_MAX], high[LABEL_MAX];
    bool upgrade = e->riskiest->upgrade;
    const char *what =
        upgrade ? answer_name_failed_upgrade(answer->summaries, answer->count) : "The chain halts";
    if (e->halts == 0)
        answer_headline(answer, "%s in all %s runs.",
                        upgrade ? "The new version comes up" : "The chain continues",
                        words_number(n[0], e->runs));
    else if (halts_clearly_less(e->safest, e->riskiest))
        answer_headline(answer, "%s in %s of %s runs with %s, and in %s of %s with %s.", what,
                        words_number(n[0], e->safest->halts), words_number(n[1], e->safest->runs),
                        write_label(low, e->safest), words_number(n[2], e->riskiest->halts),
                        words_number(n[3], e->riskiest->runs), write_label(high, e->riskiest));
    else
        answer_headline(answer, "%s in %s of %s runs%s.", what, words_number(n[0], e->halts),
                        words_number(n[1], e->runs),
                        has_too_few_runs(answer) ? ""
                                                 : ", with no clear difference between the values");
}

static void describe_durations(struct answer *answer, const struct extremes *e)
{
    char least[WORDS_MAX], most[WORDS_MAX], low[LABEL_MAX], high[LABEL_MAX];
    const char *what = e->fastest->upgrade ? "halt" : "makespan";
    double fastest = get_main_spread(e->fastest)->median;
    double slowest = get_main_spread(e->slowest)->median;
    if (fastest < 0 || fastest >= REPORT_NEVER || e->fastest->upgrade != e->slowest->upgrade)
        return;
    answer_write_time(least, e->fastest, fastest);
    answer_write_time(most, e->slowest, slowest);
    if (!is_clearly_faster(e->fastest, e->slowest))
        answer_headline(answer, "The median %s is %s%s%s%s.", what, least,
                        strcmp(least, most) ? " to " : "", strcmp(least, most) ? most : "",
                        has_too_few_runs(answer) ? ""
                                                 : "; the values make no clear difference to it");
    else
        answer_headline(answer, "The median %s is %s with %s, and %s with %s.", what, least,
                        write_label(low, e->fastest),
                        slowest < REPORT_NEVER ? most : "without an end",
                        write_label(high, e->slowest));
}

/* --- the best hour --- */

/* Returns whether two cells differ in nothing but the hour, which is on axis `axis`. */
static bool differs_only_in_hour(const struct summary *a, const struct summary *b, int axis)
{
    return b->runs > 0 && strcmp(a->vary[!axis], b->vary[!axis]) == 0;
}

/* Returns the best of the cells like `first`. */
static const struct summary *find_best_hour(const struct answer *answer,
                                            const struct summary *first, int axis)
{
    const struct summary *best = first;
    for (const struct summary *s = first; s < answer->summaries + answer->count; s++)
        if (differs_only_in_hour(first, s, axis) && is_better(s, best))
            best = s;
    return best;
}

/* Adds a finding about the best hour among the cells like `first`. With one axis it is in the
 * headline too. */
static void describe_best_hour(struct answer *answer, const struct summary *first, int axis)
{
    char equals[EQUALS_MAX] = "";
    size_t used = 0, skip = strlen(HOUR_KEY);
    const struct summary *best = find_best_hour(answer, first, axis);
    const char *with = first->vary[!axis], *opening = *with ? "With " : "";
    bool any_worse = false;
    for (const struct summary *s = first; s < answer->summaries + answer->count; s++) {
        if (s == best || !differs_only_in_hour(first, s, axis))
            continue;
        if (is_clearly_safer(best, s) || has_clearly_shorter_bad_case(best, s))
            any_worse = true;
        else if (used < sizeof equals)
            used += (size_t)snprintf(equals + used, sizeof equals - used, "%s%s", used ? ", " : "",
                                     s->vary[axis] + skip);
    }
    if (!any_worse) {
        sheet_add(&answer->findings, "%s%s%so hour is clearly better than another.", opening, with,
                  *with ? ", n" : "N");
        return;
    }
    if (!*with)
        answer_headline(answer, "The best hour is %s UTC.", best->vary[axis] + skip);
    sheet_add(&answer->findings, "%s%s%she best hour is %s UTC. %s%s.", opening, with,
              *with ? ", t" : "T", best->vary[axis] + skip,
              used ? "As good, within chance: " : "All others are clearly worse", equals);
}

/* Describes the best hour for each value of the other axis, if the hour is varied. */
static void describe_best_hours(struct answer *answer)
{
    const struct summary *cells = answer->summaries;
    for (int axis = 0; axis < 2; axis++) {
        if (strncmp(cells[0].vary[axis], HOUR_KEY, strlen(HOUR_KEY)) != 0)
            continue;
        for (uint32_t i = 0; i < answer->count; i++)
            if (cells[i].runs && strcmp(cells[i].vary[axis], cells[0].vary[axis]) == 0)
                describe_best_hour(answer, &cells[i], axis);
    }
}

/* --- the whole --- */

/* Adds a finding for each cell in which runs did not finish or a named validator was jailed. */
static void describe_cells(struct answer *answer)
{
    char label[LABEL_MAX], count[WORDS_MAX], runs[WORDS_MAX];
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct summary *s = &answer->summaries[i];
        write_label(label, s);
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

void answer_describe_grid(struct answer *answer, const struct summary *cells, uint32_t count,
                          const struct basis *basis)
{
    char number[WORDS_MAX], condition[CONDITION_MAX];
    struct extremes e = find_extremes(cells, count);
    *answer = (struct answer){.summaries = cells, .count = count};
    tabulate_cells(answer);
    if (e.runs == 0) {
        answer_headline(answer, "No run was completed.");
        return;
    }
    if (condition_write(condition, basis))
        sheet_add(&answer->findings, "%s", condition);
    bool is_duration_first = answer_leads_with_duration(e.worst);
    if (is_duration_first)
        describe_durations(answer, &e);
    describe_long_halts(answer, &e);
    if (!has_too_few_runs(answer))
        describe_best_hours(answer);
    if (!is_duration_first)
        describe_durations(answer, &e);
    describe_bad_cases(answer, &e);
    describe_halts(answer, &e);
    describe_help(answer, &e);
    if (has_too_few_runs(answer))
        answer_headline(
            answer,
            "The runs are too few to compare the medians; leave out --runs, or pass at least %d.",
            COMPARED_MIN);
    if (e.unfinished > (e.riskiest->upgrade ? e.halts : 0))
        answer_headline(answer, "Runs that do not finish: %s.", words_number(number, e.unfinished));
    if (e.jails)
        answer_headline(answer, "Validators would be jailed in %s run%s.",
                        words_number(number, e.jails), words_plural(e.jails));
    if (e.violations)
        answer_headline(answer, "Invariants are violated.");
    answer->is_rare = summary_is_long_halt_rare(e.worst);
    answer->good = answer->is_rare && !e.halts && !e.unfinished && !e.jails && !e.violations;
    answer_explain_words(answer);
    describe_cells(answer);
}
