/* Puts the summary of many runs into words: the headline, the probabilities and the tables. */
#include "sim/report/answer.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/input.h"
#include "sim/report/condition.h"

#define REASONS_SHOWN 3
#define POWER_REMARK                                                                               \
    "That is a share of the voting power, not of the validators: it is missed sooner if large ones work by hand"
#define CUT_SHORT_REMARK "\"" REPORT_CUT_SHORT "\" means not before the simulation ended"

/* --- figures as text --- */

/* Writes a share in percent, with enough decimals that one of the runs shows. */
static const char *write_percent(char text[WORDS_MAX], double share, uint64_t runs)
{
    unsigned decimals = 1;
    for (uint64_t shown = 1000; shown < runs && decimals < 6; shown *= 10)
        decimals++;
    return words_fixed(text, 100 * share, decimals);
}

const char *answer_write_chance(char text[ANSWER_TEXT_MAX], uint64_t count, uint64_t runs)
{
    char n[2][WORDS_MAX], p[3][WORDS_MAX];
    struct report_chance c = summary_estimate_chance(count, runs);
    (void)snprintf(text, ANSWER_TEXT_MAX, "%s of %s run%s (%s %%; 95 %% interval %s to %s %%)",
                   words_number(n[0], count), words_number(n[1], runs), words_plural(runs),
                   write_percent(p[0], c.share, runs), write_percent(p[1], c.low, runs),
                   write_percent(p[2], c.high, runs));
    return text;
}

const char *answer_write_time(char text[WORDS_MAX], const struct summary *s, double seconds)
{
    return report_write_time(text, seconds, s->cut_short > 0);
}

/* Writes a number of validators, which as a median can end in a half, or a share of the power. */
static const char *write_amount(char text[WORDS_MAX], bool by_power, double amount)
{
    if (amount < 0)
        return "-";
    if (by_power)
        return report_weight(text, true, (uint64_t)amount);
    return amount > (double)(uint64_t)amount ? words_fixed(text, amount, 1)
                                             : words_number(text, (uint64_t)amount);
}

/* --- one summary --- */

void answer_say(struct answer *answer, const char *format, ...)
{
    char text[ANSWER_HEADLINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (answer->headline[0])
        sheet_add(&answer->findings, "%s", text);
    else
        (void)text_shown(text, answer->headline, sizeof answer->headline);
}

/* Adds the risk of KIRA's paused and jailed validators. It comes first if it decides the answer. */
static void add_vote_risk(struct answer *answer, const struct basis *basis)
{
    char proviso[PROVISO_MAX];
    struct sheet findings = {.count = 0};
    bool applies = false, has_happened = false;
    for (const struct summary *s = answer->summaries; s < answer->summaries + answer->count; s++) {
        applies |= s->upgrade && s->is_kira;
        has_happened |= s->stops_by_absent > 0;
    }
    if (!applies)
        return;
    bool is_open = *condition_write_proviso(proviso, basis) && !has_happened;
    size_t end = strlen(answer->headline) - 1;
    if (is_open && !answer->leads_with_failure)
        (void)snprintf(answer->headline + end, sizeof answer->headline - end, "%s.", proviso);
    answer->good &= !is_open;
    bool comes_first = is_open || has_happened;
    if (comes_first)
        condition_add_vote_risk(&findings, basis, has_happened);
    sheet_append(&findings, &answer->findings);
    if (!comes_first)
        condition_add_vote_risk(&findings, basis, false);
    sheet_clear(&answer->findings);
    answer->findings = findings;
}

void answer_add_chain_risks(struct answer *answer, const struct basis *basis)
{
    bool needs_return_by_hand = false;
    for (const struct summary *s = answer->summaries; s < answer->summaries + answer->count; s++)
        needs_return_by_hand |= s->needs_return_by_hand;
    if (needs_return_by_hand)
        condition_add_return_by_hand(&answer->findings);
    add_vote_risk(answer, basis);
}

/* Returns whether a new version that is not up might have come up in a longer simulation. */
static bool may_come_up_later(const struct summary *summaries, uint32_t count)
{
    for (const struct summary *s = summaries; s < summaries + count; s++)
        if (s->upgrade && s->halts && s->cut_short)
            return true;
    return false;
}

const char *answer_name_failed_upgrade(const struct summary *summaries, uint32_t count)
{
    return may_come_up_later(summaries, count)
               ? "The new version is not up when the simulation ends"
               : "The new version does not come up";
}

const char *answer_write_long(char text[ANSWER_TEXT_MAX], const struct summary *s)
{
    char time[INPUT_DURATION_MAX];
    bool is_open = s->cut_short > 0 && s->long_halts > 0 &&
                   (s->spreads[SPREAD_HALTED].max >= REPORT_NEVER ||
                    (s->upgrade && s->spreads[SPREAD_STANDSTILL].count < s->runs));
    input_duration_text(words_ms(s->long_s), time);
    (void)snprintf(text, ANSWER_TEXT_MAX, "over %s%s", time,
                   is_open ? ", or beyond the end of the simulation," : "");
    return text;
}

const char *answer_write_runs(char text[ANSWER_TEXT_MAX], uint64_t count, uint64_t runs)
{
    char n[2][WORDS_MAX];
    (void)snprintf(text, ANSWER_TEXT_MAX, "%s of %s run%s",
                   count ? words_number(n[0], count) : "none", words_number(n[1], runs),
                   words_plural(runs));
    return text;
}

void answer_say_broken_floor(struct answer *answer, const char *extent)
{
    size_t end = strlen(answer->headline);
    answer->breaks_floor = true;
    if (end == 0)
        answer_say(answer, "The floor is broken in %s.", extent);
    else
        (void)snprintf(answer->headline + end - 1, sizeof answer->headline - end + 1,
                       "; the floor is broken in %s.", extent);
}

const char *answer_write_help(char text[ANSWER_TEXT_MAX], const struct summary *s)
{
    char needed[WORDS_MAX], least[WORDS_MAX], most[WORDS_MAX];
    const struct report_spread *had = &s->spreads[SPREAD_UNATTENDED];
    if (s->needed < 0 || !summary_has_bad_case(s))
        return NULL;
    report_weight(least, true, (uint64_t)had->min);
    report_weight(most, true, (uint64_t)had->max);
    if (s->needed >= UNATTENDED_NEVER)
        (void)snprintf(
            text, ANSWER_TEXT_MAX,
            "a long halt is not rarer than 1 in %d even if all voting power %supgrades unattended.",
            RARE_IN, s->missing[WHY_LOST] > 0 ? "that is not lost " : "");
    else if (s->needed > 0)
        (void)snprintf(
            text, ANSWER_TEXT_MAX,
            "a long halt is rarer than 1 in %d if at least %s of the voting power upgrades "
            "unattended, by an agent; in these runs %s%s%s does.",
            RARE_IN, report_weight(needed, true, (uint64_t)s->needed), least,
            had->max > had->min ? " to " : "", had->max > had->min ? most : "");
    else
        (void)snprintf(
            text, ANSWER_TEXT_MAX,
            "a long halt is rarer than 1 in %d even if no voting power upgrades unattended.",
            RARE_IN);
    return text;
}

/* Returns whether half of all runs or more have an end, and so the median is known. */
static bool has_median(const struct summary *s)
{
    double median = s->spreads[summary_get_main_figure(s)].median;
    return median >= 0 && median < REPORT_NEVER;
}

/* Returns whether the most frequent reason for a run that does not finish is in the headline. */
static bool leads_with_reason(const struct summary *s)
{
    return !s->upgrade && !s->stops && summary_is_long_halt_rare(s) && !has_median(s) &&
           s->reasons.count > 0;
}

/* Answers with what has gone wrong, if the chain stops for good, an upgrade ends on the old
 * version, or restarts are likely to halt the chain or not to finish. Returns whether it has. */
static bool say_failure(struct answer *answer, const struct summary *s)
{
    char runs[ANSWER_TEXT_MAX], length[ANSWER_TEXT_MAX];
    if (s->upgrade && s->spreads[SPREAD_STANDSTILL].count == 0)
        answer_say(answer, "The simulation ends before the halt.");
    else if (s->stops)
        answer_say(answer, "The chain stops %s in %s%s%s.", s->stop,
                   answer_write_runs(runs, s->stops, s->runs), s->upgrade ? ", since " : "",
                   s->upgrade ? s->stop_reasons.list[0].text : "");
    else if (s->upgrade && s->halts)
        answer_say(answer, "%s in %s.",
                   s->cut_short ? answer_name_failed_upgrade(s, 1)
                                : "The upgrade fails, and the network returns to the old version,",
                   answer_write_runs(runs, s->halts, s->runs));
    else if (leads_with_reason(s))
        answer_say(answer, "The restarts do not finish in %s, %s %s.",
                   answer_write_runs(runs, s->runs - s->finished, s->runs),
                   s->reasons.count > 1 ? "mostly since" : "since", s->reasons.list[0].text);
    else if (!has_median(s) && !s->long_halts) /* no validator has an agent */
        answer_say(answer, "The chain halts in %s.", answer_write_runs(runs, s->halts, s->runs));
    else if (!has_median(s) || (!s->upgrade && !summary_is_long_halt_rare(s)))
        answer_say(answer, "The chain halts for %s in %s.", answer_write_long(length, s),
                   answer_write_runs(runs, s->long_halts, s->runs));
    return answer->headline[0] != '\0';
}

static bool is_bad_version_given(const struct summary *s)
{
    struct assumption bad;
    return basis_find_assumption(s->basis, "bad-version", &bad) && bad.origin == ORIGIN_GIVEN;
}

/* Answers with the validators that a bad version keeps away from a chain that continues, if there
 * are any. Returns whether it has. */
static bool say_bad_hosts(struct answer *answer, const struct summary *s)
{
    char runs[ANSWER_TEXT_MAX];
    bool has_bad_hosts = s->missing[WHY_START] > 0 || s->missing[WHY_BLOCKS] > 0;
    if (!s->upgrade || !has_bad_hosts || !is_bad_version_given(s) || s->finished == s->runs)
        return false;
    answer_say(answer, "The chain continues, but some validators do not come back, in %s.",
               answer_write_runs(runs, s->runs - s->finished, s->runs));
    return true;
}

/* Says how long the halt or the restarts take: in the middle of all runs, and in the bad case. */
static void say_duration(struct answer *answer, const struct summary *s)
{
    char time[WORDS_MAX], runs[ANSWER_TEXT_MAX], length[ANSWER_TEXT_MAX];
    const struct report_spread *spread = &s->spreads[summary_get_main_figure(s)];
    if (!has_median(s))
        return;
    answer_write_time(time, s, spread->median);
    if (s->upgrade && !s->long_halts)
        answer_say(answer, "The chain typically halts for %s, and for %s in the worst of %s run%s.",
                   time, answer_write_time(length, s, spread->max), words_number(runs, s->runs),
                   words_plural(s->runs));
    else if (!s->upgrade && !s->halts)
        answer_say(answer, "The restarts typically take %s, and the chain keeps making blocks.",
                   time);
    else if (s->upgrade)
        answer_say(answer, "The chain typically halts for %s, and for %s in %s.", time,
                   answer_write_long(length, s), answer_write_runs(runs, s->long_halts, s->runs));
    else
        answer_say(answer, "The restarts typically take %s, and the chain halts in %s.", time,
                   answer_write_runs(runs, s->halts, s->runs));
    if (!summary_has_bad_case(s))
        return;
    if (spread->most < REPORT_NEVER)
        answer_say(answer, "In the bad case, 1 run in 20, %s %s or more.",
                   s->upgrade ? "it halts for" : "they take",
                   answer_write_time(time, s, spread->most));
    else
        answer_say(answer, "In the bad case, 1 run in 20, no end is seen.");
}

/* Says how likely a long halt is, and how little the runs can show. */
static void say_chance_of_long_halt(struct answer *answer, const struct summary *s)
{
    char time[INPUT_DURATION_MAX], p[3][WORDS_MAX];
    struct report_chance c = summary_estimate_chance(s->long_halts, s->runs);
    input_duration_text(words_ms(s->long_s), time);
    write_percent(p[2], c.high, s->runs);
    if (s->upgrade && s->spreads[SPREAD_STANDSTILL].count == 0)
        return;
    if (s->long_halts)
        answer_say(answer, "The chance of a halt of over %s is %s %% (95 %% interval %s to %s %%).",
                   time, write_percent(p[0], c.share, s->runs), write_percent(p[1], c.low, s->runs),
                   p[2]);
    else
        answer_say(answer,
                   "With %s run%s, the chance of a halt of over %s can still be up to %s %%.",
                   words_number(p[0], s->runs), words_plural(s->runs), time, p[2]);
}

/* Says how often something happens, with the interval, unless it never does. */
static void say_chance(struct answer *answer, const char *what, uint64_t count, uint64_t runs)
{
    char chance[ANSWER_TEXT_MAX];
    if (count > 0)
        answer_say(answer, "%s in %s.", what, answer_write_chance(chance, count, runs));
}

static void say_who_is_jailed(struct answer *answer, const struct summary *s)
{
    char chance[ANSWER_TEXT_MAX];
    say_chance(answer, "A validator would be jailed", s->jails, s->runs);
    for (uint32_t i = 0; i < s->jailed.count; i++)
        answer_say(answer, "Jailed in %s: %s",
                   answer_write_chance(chance, s->jailed.list[i].runs, s->runs),
                   s->jailed.list[i].text);
}

/* Says how often runs do not finish, and why, as far as the headline has not. */
static void say_unfinished(struct answer *answer, const struct summary *s)
{
    char count[WORDS_MAX];
    uint64_t unfinished = s->runs - s->finished;
    bool is_said = (s->upgrade && unfinished == s->stops) || leads_with_reason(s);
    if (is_said && s->reasons.count == 1)
        return;
    say_chance(answer, s->upgrade ? "The upgrade does not finish" : "The restarts do not finish",
               unfinished, s->runs);
    for (uint32_t i = 0; i < s->reasons.count && i < REASONS_SHOWN; i++)
        answer_say(answer, "Why, in %s run%s: %s.", words_number(count, s->reasons.list[i].runs),
                   words_plural(s->reasons.list[i].runs), s->reasons.list[i].text);
}

void answer_explain_power(struct sheet *findings, const struct summary *s)
{
    char option[ANSWER_TEXT_MAX] = "";
    if (!s->by_power || s->needed <= 0 || s->needed >= UNATTENDED_NEVER || !summary_has_bad_case(s))
        return;
    double left = s->most_left > 0 ? s->most_left : 1000; /* thousandths that are not lost */
    int by_hand = (int)(100 * (left - s->needed) / left);
    if (!s->vary[0][0] && by_hand >= 4)
        (void)snprintf(
            option, sizeof option,
            "; pass --vary no-agent=%d%%,%d%%,%d%%,%d%% to see how many can work by hand",
            by_hand / 4, by_hand / 2, 3 * by_hand / 4, by_hand);
    sheet_add_with_option(findings, POWER_REMARK ".", POWER_REMARK "%s.", option);
}

/* Says why most validators are missing after upgrades that do not finish, and what can be done. */
static void say_remedy(struct answer *answer, const struct summary *s)
{
    int most = 0;
    for (int why = 0; why < WHY_COUNT; why++)
        most =
            why != WHY_WAITS && why != WHY_LIES && s->missing[why] > s->missing[most] ? why : most;
    if (s->finished < s->runs && s->missing[most] > 0 && most != WHY_ABSENT_WITHOUT_YES)
        answer_say(answer, "Most of the missing validators are those %s. To do: %s.",
                   report_reasons[most].why, report_reasons[most].remedy);
    if (s->upgrade && s->is_kira && s->halts > s->stops && is_bad_version_given(s))
        answer_say(answer, "To find a broken version before the halt, run `stagger upgrade "
                           "rehearse --name NAME` on a validator's host.");
}

/* Says what would make a long halt rare, and which max_enrolment_duration is enough. */
static void say_advice(struct answer *answer, const struct summary *s)
{
    char help[ANSWER_TEXT_MAX], time[WORDS_MAX];
    if (answer_write_help(help, s))
        answer_say(answer, "A%s", help + 1);
    answer_explain_power(&answer->findings, s);
    if (s->enrolment && summary_advise_enrolment_s(s) < 0)
        answer_say(answer, "No max_enrolment_duration helps: the upgrade fails too often.");
    else if (s->enrolment)
        answer_say(answer, "Recommended max_enrolment_duration: %s",
                   words_duration(time, words_ms(summary_advise_enrolment_s(s))));
}

static void say_broken_floor(struct answer *answer, const struct summary *s)
{
    char runs[ANSWER_TEXT_MAX], least[WORDS_MAX], extent[2 * ANSWER_TEXT_MAX];
    if (s->floor_breaks == 0)
        return;
    (void)snprintf(extent, sizeof extent, "%s, with as %s as %s live",
                   answer_write_runs(runs, s->floor_breaks, s->runs),
                   s->by_power ? "little" : "few",
                   write_amount(least, s->by_power, s->spreads[SPREAD_LIVE].min));
    answer_say_broken_floor(answer, extent);
}

/* Writes the headline and the findings of one summary, the most important first. */
static void say_all(struct answer *answer, const struct summary *s)
{
    char count[WORDS_MAX], condition[CONDITION_MAX];
    if (s->violations)
        answer_say(answer, "These runs have %s violation%s of invariants.",
                   words_number(count, s->violations), words_plural(s->violations));
    /* On a Cosmos chain, a break of the floor is a halt, whose length says more. */
    bool is_halt_worse =
        s->stops > 0 || (!s->upgrade && s->by_power && !summary_is_long_halt_rare(s));
    if (!is_halt_worse)
        say_broken_floor(answer, s);
    answer->leads_with_failure = say_failure(answer, s) || say_bad_hosts(answer, s);
    if (is_halt_worse)
        say_broken_floor(answer, s);
    say_duration(answer, s);
    if (condition_write(condition, s->basis))
        answer_say(answer, "%s", condition);
    say_chance_of_long_halt(answer, s);
    bool is_before_halt = s->upgrade && s->spreads[SPREAD_STANDSTILL].count == 0;
    if (is_before_halt || (s->upgrade && s->stops && s->halts > s->stops))
        say_chance(answer, answer_name_failed_upgrade(s, 1), s->halts, s->runs);
    say_unfinished(answer, s);
    say_remedy(answer, s);
    say_who_is_jailed(answer, s);
    say_advice(answer, s);
    answer->is_rare = summary_is_long_halt_rare(s);
    answer->good = answer->is_rare && !answer->breaks_floor && !s->halts &&
                   s->finished == s->runs && !s->jails && !s->violations;
    answer_add_chain_risks(answer, s->basis);
}

/* Adds a row with the spread of one figure, if any run has it. */
static void add_spread(struct sheet *sheet, const char *name, const struct summary *s,
                       enum report_figure figure)
{
    char text[WORDS_MAX];
    const struct report_spread *spread = &s->spreads[figure];
    const double values[] = {spread->min, spread->median, spread->max, spread->most};
    if (!spread->count)
        return;
    sheet_add(sheet, "%s", name);
    for (size_t i = 0; i + 1 < sheet->columns; i++) {
        if (figure == SPREAD_LIVE) /* less is worse there, so its upper percentile says nothing */
            sheet_add(sheet, "%s", i == 3 ? "" : write_amount(text, s->by_power, values[i]));
        else if (figure == SPREAD_JAILED)
            sheet_add(sheet, "%s", write_amount(text, false, values[i]));
        else
            sheet_add(sheet, "%s", answer_write_time(text, s, values[i]));
    }
}

static void add_spreads(struct sheet *sheet, const struct summary *s)
{
    static const char *const titles[] = {"", "min", "median", "max", "95 of 100"};
    for (size_t i = 0; i < sizeof titles / sizeof *titles - !summary_has_bad_case(s); i++)
        sheet_add_column(sheet, "", titles[i]);
    add_spread(sheet, "no block", s, SPREAD_STANDSTILL);
    add_spread(sheet, "total time", s, SPREAD_MAKESPAN);
    add_spread(sheet, "a wait", s, SPREAD_WAIT);
    if (!s->upgrade && s->halts)
        add_spread(sheet, "halted", s, SPREAD_HALTED);
    if (s->jails)
        add_spread(sheet, "jailed", s, SPREAD_JAILED);
    if (!s->upgrade)
        add_spread(sheet, "min live", s, SPREAD_LIVE);
}

/* --- several summaries next to each other --- */

/* What decides the columns of a comparison. */
struct comparison {
    bool upgrades, restarts, floor_breaks, halts, long_halts, unfinished, jails, enrolment;
    bool few_runs; /* of a summary, whose bad case is then its worst run */
};

static struct comparison survey_summaries(const struct answer *answer)
{
    struct comparison has = {.upgrades = false};
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct summary *s = &answer->summaries[i];
        has.upgrades |= s->upgrade;
        has.restarts |= s->runs && !s->upgrade;
        has.floor_breaks |= s->floor_breaks > 0;
        has.halts |= s->halts > 0;
        has.long_halts |= s->long_halts > 0;
        has.unfinished |= s->finished < s->runs;
        has.jails |= s->jails > 0;
        has.enrolment |= s->enrolment;
        has.few_runs |= s->runs > 0 && !summary_has_bad_case(s);
    }
    return has;
}

static void add_failure_columns(struct answer *answer, struct comparison has)
{
    struct sheet *sheet = &answer->compared;
    if (!has.restarts && may_come_up_later(answer->summaries, answer->count))
        sheet_add_column(sheet, "not up at", "the end");
    else if (has.upgrades)
        sheet_add_column(sheet, has.restarts ? "halts, or does" : "does not",
                         has.restarts ? "not come up" : "come up");
    else
        sheet_add_column(sheet, "chain", "halts");
    sheet_add_column(sheet, "95 %", "interval");
}

static void add_chance_cells(struct sheet *sheet, uint64_t count, uint64_t runs)
{
    char a[WORDS_MAX], b[WORDS_MAX];
    struct report_chance c = summary_estimate_chance(count, runs);
    sheet_add(sheet, "%s %%", write_percent(a, c.share, runs));
    sheet_add(sheet, "%s to %s %%", write_percent(a, c.low, runs), write_percent(b, c.high, runs));
}

void answer_add_columns(struct answer *answer)
{
    struct sheet *sheet = &answer->compared;
    struct comparison has = survey_summaries(answer);
    const char *bad_case = has.few_runs ? "worst" : "95 of 100";
    answer->labels = sheet->columns;
    if (has.long_halts) {
        sheet_add_column(sheet, "long", "halt");
        sheet_add_column(sheet, "95 %", "interval");
    }
    if (has.halts)
        add_failure_columns(answer, has);
    sheet_add_column(sheet, "", "runs");
    if (has.floor_breaks)
        sheet_add_column(sheet, "below", "floor");
    if (has.unfinished)
        sheet_add_column(sheet, "runs not", "finished");
    if (has.upgrades || has.halts) {
        sheet_add_column(sheet, "no block,", "median");
        sheet_add_column(sheet, "no block,", bad_case);
    }
    sheet_add_column(sheet, "total time,", "median");
    sheet_add_column(sheet, "total time,", bad_case);
    if (has.restarts)
        sheet_add_column(sheet, "min live,", "median");
    if (has.jails)
        sheet_add_column(sheet, "jailed,", bad_case);
    if (has.enrolment)
        sheet_add_column(sheet, "advised", "enrolment");
}

void answer_add_figures(struct answer *answer, const struct summary *s)
{
    char a[WORDS_MAX];
    struct sheet *sheet = &answer->compared;
    struct comparison has = survey_summaries(answer);
    const struct report_spread *halt = &s->spreads[s->upgrade ? SPREAD_STANDSTILL : SPREAD_HALTED];
    const double times[] = {halt->median, halt->most, s->spreads[SPREAD_MAKESPAN].median,
                            s->spreads[SPREAD_MAKESPAN].most};
    if (s->runs == 0) { /* interrupted before it */
        sheet_add(sheet, "-");
        while (sheet->count % sheet->columns)
            sheet_add(sheet, "%s", "");
        return;
    }
    if (has.long_halts)
        add_chance_cells(sheet, s->long_halts, s->runs);
    if (has.halts)
        add_chance_cells(sheet, s->halts, s->runs);
    sheet_add(sheet, "%s", words_number(a, s->runs));
    if (has.floor_breaks)
        sheet_add(sheet, "%s", words_number(a, s->floor_breaks));
    if (has.unfinished)
        sheet_add(sheet, "%s", words_number(a, s->runs - s->finished));
    for (size_t i = has.upgrades || has.halts ? 0 : 2; i < sizeof times / sizeof *times; i++)
        sheet_add(sheet, "%s", answer_write_time(a, s, times[i]));
    if (has.restarts)
        sheet_add(sheet, "%s", write_amount(a, s->by_power, s->spreads[SPREAD_LIVE].median));
    if (has.jails)
        sheet_add(sheet, "%s", write_amount(a, false, s->spreads[SPREAD_JAILED].most));
    if (has.enrolment)
        sheet_add(sheet, "%s",
                  answer_write_time(a, s, s->enrolment ? summary_advise_enrolment_s(s) : -1));
}

void answer_explain_words(struct answer *answer)
{
    bool cut_short = false, never = false, lists_cut = false, jails_open = false;
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct summary *s = &answer->summaries[i];
        cut_short |= s->cut_short > 0;
        jails_open |= s->cut_short > 0 && s->spreads[SPREAD_JAILED].count > 0;
        lists_cut |= s->jail_lists_cut > 0;
        never |= !s->cut_short && s->finished < s->runs;
    }
    sheet_add(&answer->remarks, REPORT_TOTAL_TIME);
    if (lists_cut)
        sheet_add(&answer->remarks,
                  "A run names at most %d jailed validators, so the list of names is cut and its "
                  "counts are lower bounds.",
                  JAILED_NAMED_MAX);
    if (jails_open)
        sheet_add(&answer->remarks,
                  "Validators count as jailed only until the simulation ends; more could follow.");
    if (never)
        sheet_add(&answer->remarks,
                  "A run that does not finish has no duration, and counts as \"never\".");
    if (cut_short)
        sheet_add_with_option(&answer->remarks, CUT_SHORT_REMARK ".",
                              CUT_SHORT_REMARK "; a later --until shows more.");
}

void answer_describe_runs(struct answer *answer, const struct summary *summaries, uint32_t count)
{
    *answer = (struct answer){.summaries = summaries, .count = count};
    if (summaries[0].runs == 0) {
        answer_say(answer, "No run was completed.");
        return;
    }
    say_all(answer, &summaries[0]);
    add_spreads(&answer->figures, &summaries[0]);
    answer_explain_words(answer);
    if (count == 1)
        return;
    sheet_add_column(&answer->compared, "", "strategy");
    answer_add_columns(answer);
    for (uint32_t i = 0; i < count; i++) {
        sheet_add(&answer->compared, "%s", words_strategy(summaries[i].strategy));
        answer_add_figures(answer, &summaries[i]);
    }
}

void answer_print(FILE *out, const struct answer *answer)
{
    words_wrap(out, answer->headline, 0, 0);
    fputs(answer->findings.count ? "\n" : "", out);
    sheet_print_lines(out, &answer->findings);
    if (answer->figures.count) {
        fputc('\n', out);
        sheet_print(out, &answer->figures, 1);
    }
    if (answer->compared.count) {
        fputc('\n', out);
        sheet_print(out, &answer->compared, answer->labels);
    }
    sheet_print_lines(out, &answer->remarks);
}

void answer_clear(struct answer *answer)
{
    sheet_clear(&answer->findings);
    sheet_clear(&answer->figures);
    sheet_clear(&answer->compared);
    sheet_clear(&answer->remarks);
}
