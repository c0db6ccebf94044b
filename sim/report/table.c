#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "sim/report/condition.h"
#include "sim/report/report.h"
#include "sim/report/words.h"

#define NAME_MAX_SHOWN 40

/* --- the verdict --- */

__attribute__((format(printf, 2, 3))) static void append(char text[REPORT_VERDICT_MAX],
                                                         const char *format, ...)
{
    size_t used = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + used, REPORT_VERDICT_MAX - used, format, arguments);
    va_end(arguments);
}

static void append_given_verdict(char text[REPORT_VERDICT_MAX], const struct result *row)
{
    append(text, "%s%s", row->verdict,
           row->advises_until ? "; pass an --until that is later than --halt" : "");
}

static const char *get_separator(const char *text)
{
    return *text ? "; " : "";
}

bool report_breaks_floor(const struct result *row)
{
    bool has_restarts = !row->upgrade.kind[0] || row->upgrade.rebooted > 0;
    return row->blocks_below_floor > 0 || (strcmp(row->chain, "cosmos") == 0 && has_restarts &&
                                           row->halted_s > 0 && row->min_live < row->floor);
}

static void append_floor(char text[REPORT_VERDICT_MAX], const struct result *row)
{
    char count[WORDS_MAX];
    if (row->chain_stopped_for_good && row->cut_short) {
        append(text, "the chain was halted when the simulation ended");
    } else if (row->chain_stopped_for_good) {
        append(text, "chain stopped %s: %s", report_name_stop(row),
               row->stopped_why[0] == '\0' ? "no reason given" : row->stopped_why);
    }
    if (row->blocks_below_floor > 0) {
        append(text, "%sbroke the floor in %s block%s", text[0] == '\0' ? "" : "; ",
               words_number(count, row->blocks_below_floor), words_plural(row->blocks_below_floor));
    } else if (report_breaks_floor(row)) {
        append(text, "%sbroke the floor", get_separator(text));
    } else if (!row->chain_stopped_for_good && row->halted_s == 0) {
        append(text, "floor held"); /* while the chain is halted, no block shows that it is not */
    }
    if (row->halted_s > 0 && !row->chain_stopped_for_good) {
        append(text, "%sno block for %s", text[0] == '\0' ? "" : "; ",
               words_duration(count, words_ms(row->halted_s)));
    }
}

const char *report_obstacle(const struct result *row)
{
    if (row->done > 0 || row->failed >= row->agents || row->chain_stopped_for_good ||
        row->cut_short || strcmp(row->chain, "cosmos") == 0) {
        return NULL;
    }
    if (row->pauses > 0) {
        return "validators that left the set did not return";
    }
    if (strcmp(row->strategy, "draw") != 0) {
        return "no pause was accepted";
    }
    if (row->permits > 0) {
        return "every pause was refused or was too late";
    }
    bool full = !row->by_power && row->floor >= row->members;
    return row->joins > 0 || full ? "the floor allows no validator to be out"
                                  : "no block included a request for a turn";
}

/* The reason that most of the missing validators have, other than being lost or liars. */
static const char *explain_missing(const struct report_upgrade *u)
{
    static const char *const reasons[WHY_COUNT] = {
        [WHY_BY_HAND] = "operators are still working by hand",
        [WHY_DOWNLOAD] = "some cannot download the new binary",
        [WHY_CHECKSUM] = "some downloads do not match the plan's checksum",
        [WHY_DISK] = "some disks are full",
        [WHY_GENESIS] = "some created a different genesis",
        [WHY_START] = "the new version exits on some hosts",
        [WHY_BLOCKS] = "the new version does not sign on some hosts",
        [WHY_SPLIT] = "some compute a different state",
        [WHY_BARRED] = "some have signed these heights before",
        [WHY_UNHEARD] = "some receive no gossip",
        [WHY_WAITS] = "some are waiting for the others",
        [WHY_UNDER_WAY] = "the upgrade is still under way on some hosts"};
    int most = WHY_BY_HAND;
    for (int why = most; why < WHY_COUNT; why++)
        most = reasons[why] && u->missing[why] > u->missing[most] ? why : most;
    return u->missing[most] ? reasons[most] : "some validators are not back in the set";
}

const char *report_explain_unfinished(const struct result *row)
{
    const struct report_upgrade *u = &row->upgrade;
    if (report_is_finished(row))
        return NULL;
    if (row->cut_short)
        return strcmp(row->strategy, "real") == 0 ? "the blocks that were read end first"
                                                  : "the simulation ended first";
    if (report_explain_fatal_votes(row))
        return report_explain_fatal_votes(row);
    if (row->chain_stopped_for_good && u->kind[0])
        return "no version gets blocks from more than two thirds of the voting power";
    if (row->chain_stopped_for_good)
        return strcmp(row->chain, "cosmos") == 0 ? "the chain stops until a fix"
                                                 : "the chain stops for good";
    if (u->kind[0] && u->rebooted + row->failed < u->reboots)
        return "not all can restart in turns afterwards";
    if (u->kind[0])
        return explain_missing(u);
    if (row->failed >= row->agents)
        return "every host that was to restart is lost";
    if (report_obstacle(row))
        return report_obstacle(row);
    return row->undone_why[0] ? row->undone_why : "some validators do not return";
}

double report_get_shown_halt_s(const struct result *row)
{
    int64_t real_ms = 0;
    for (uint32_t i = 0; i < row->real_halt_count; i++)
        real_ms += row->real_halts[i].to_ms - row->real_halts[i].from_ms;
    if (row->chain_stopped_for_good)
        return REPORT_NEVER;
    if (real_ms > 0)
        return (double)real_ms / 1000;
    return row->upgrade.standstill_s > 0 ? row->upgrade.standstill_s : row->halted_s;
}

const char *report_write_time(char text[WORDS_MAX], double seconds, bool cut_short)
{
    if (seconds < REPORT_NEVER)
        return words_duration(text, seconds < 0 ? -1 : words_ms(seconds));
    snprintf(text, WORDS_MAX, "%s", cut_short ? REPORT_CUT_SHORT : "never");
    return text;
}

static void append_reboots(char text[REPORT_VERDICT_MAX], const struct result *row)
{
    char a[WORDS_MAX], b[WORDS_MAX], length[WORDS_MAX];
    const struct report_upgrade *u = &row->upgrade;
    if (u->reboots == 0)
        return;
    if (u->rebooted == 0) {
        append(text, "%suntil more validators are back, no one can restart in turns",
               get_separator(text));
        return;
    }
    append(text, "%sthen %s of %s restarted in turns", get_separator(text),
           words_number(a, u->rebooted), words_number(b, u->reboots));
    if (u->reboots_s >= 0)
        append(text, " within %s", words_duration(length, words_ms(u->reboots_s)));
    if (row->blocks_below_floor > 0)
        append(text, ", with %s block%s below the floor", words_number(a, row->blocks_below_floor),
               words_plural(row->blocks_below_floor));
}

static void append_upgrade_outcome(char text[REPORT_VERDICT_MAX], const struct result *row)
{
    char length[WORDS_MAX];
    if (row->verdict[0])
        append_given_verdict(text, row);
    else if (report_explain_fatal_votes(row))
        append(text, "the chain stops for good, since %s", row->stopped_why);
    else if (row->chain_stopped_for_good && row->cut_short)
        append(text, "the network was not back when the simulation ended: %s", row->stopped_why);
    else if (row->chain_stopped_for_good)
        append(text, "the network did not come back: %s", row->stopped_why);
    else
        append(text, "runs on the %s version after %s without a block",
               report_is_on_new_version(row) ? "new" : "old",
               words_duration(length, words_ms(row->upgrade.standstill_s)));
}

/* Appends what has followed the halt, and with `names_missing` who has not come back. */
static void append_aftermath(char text[REPORT_VERDICT_MAX], const struct result *row,
                             bool names_missing)
{
    char length[WORDS_MAX], missing[REPORT_MISSING_MAX];
    const struct report_upgrade *u = &row->upgrade;
    if (row->verdict[0])
        return;
    if (u->refused_s > 0)
        append(text, "%sall accept transactions again %s later", get_separator(text),
               words_duration(length, words_ms(u->refused_s)));
    append_reboots(text, row);
    if (names_missing && report_missing(u, missing)[0])
        append(text, "%smissing: %s", get_separator(text), missing);
}

const char *report_verdict(const struct result *row, char text[REPORT_VERDICT_MAX])
{
    char a[WORDS_MAX], b[WORDS_MAX];
    text[0] = '\0';
    if (row->verdict[0]) {
        append_given_verdict(text, row);
        return text;
    }
    if (row->upgrade.kind[0]) {
        append_upgrade_outcome(text, row);
        append_aftermath(text, row, true);
        return text;
    }
    append_floor(text, row);
    uint64_t settled = (uint64_t)row->done + row->failed;
    if (row->failed > 0) {
        append(text, "; %s lost for good", words_number(a, row->failed));
    }
    if (settled < row->agents) {
        append(text, "; %s of %s not done", words_number(a, row->agents - settled),
               words_number(b, row->agents));
    }
    if (report_obstacle(row) != NULL) {
        append(text, ", since %s", report_obstacle(row));
    } else if (settled < row->agents && row->cut_short) {
        append(text, " when the simulation ended");
    } else if (settled < row->agents && row->undone_why[0]) {
        append(text, ": %s", row->undone_why);
    }
    if (row->left_paused > 0) {
        append(text, "; %s left paused", words_number(a, row->left_paused));
    }
    if (row->violation_count > 0) {
        append(text, "; %s violation%s of invariants", words_number(a, row->violation_count),
               words_plural(row->violation_count));
    }
    return text;
}

/* --- the answer of one run --- */

/* Adds the text as a sentence, unless it is empty. */
static void add_sentence(struct sheet *sentences, const char *text, const char *ending)
{
    if (*text)
        sheet_add(sentences, "%c%s%s.", toupper((unsigned char)*text), text + 1, ending);
}

/* Adds the count and the margin in the agents' words, unless no agent has reported. */
static void describe_readiness(const struct outlook_tally *tally, struct sheet *sentences)
{
    char count[OUTLOOK_TEXT_MAX], number[WORDS_MAX];
    uint32_t silent = tally->count[OUTLOOK_SILENT];
    if (tally->count[OUTLOOK_READY] + tally->count[OUTLOOK_UNPREPARED] == 0)
        return;
    sheet_add(sentences, "At the halt, %s.", outlook_describe_count(tally, count));
    if (silent > 0)
        sheet_add(sentences, "Not checked: %s validator%s for which no agent reports.",
                  words_number(number, silent), words_plural(silent));
}

static void describe_upgrade(const struct result *row, bool names_missing, struct sheet *sentences)
{
    char outcome[REPORT_VERDICT_MAX] = "", rest[REPORT_VERDICT_MAX] = "", proviso[PROVISO_MAX];
    bool runs = !row->chain_stopped_for_good && !row->verdict[0];
    bool by_absent = row->upgrade.missing[WHY_ABSENT_WITHOUT_YES] > 0;
    if (runs)
        append(outcome, "the %schain ",
               report_is_on_new_version(row) ? "" : "upgrade fails, and the ");
    append_upgrade_outcome(outcome, row);
    if (!runs && report_breaks_floor(row))
        append(outcome, "; the floor is broken");
    add_sentence(sentences, outcome, runs ? condition_write_proviso(proviso, row->basis) : "");
    if (!by_absent)
        append_aftermath(rest, row, names_missing);
    add_sentence(sentences, rest, "");
    if (runs && !report_breaks_floor(row) && row->floor > 0 && row->min_live >= row->floor)
        sheet_add(sentences, "The floor held in every block.");
    describe_readiness(&row->upgrade.tally, sentences);
    if (row->basis && strcmp(row->chain, "kira") == 0)
        condition_add_vote_risk(sentences, row->basis, by_absent);
    if (report_needs_return_by_hand(row))
        condition_add_return_by_hand(sentences);
}

static void describe_broken_floor(const struct result *row, struct sheet *sentences)
{
    char number[WORDS_MAX];
    if (row->blocks_below_floor > 0)
        sheet_add(sentences, "The floor is broken in %s block%s.",
                  words_number(number, row->blocks_below_floor),
                  words_plural(row->blocks_below_floor));
    else
        sheet_add(sentences, "The floor is broken, with as little as %s live, so the chain halts.",
                  report_weight(number, row->by_power, row->min_live));
}

void report_describe_played_run(const struct result *row, struct sheet *sentences)
{
    char text[REPORT_VERDICT_MAX] = "";
    if (row->upgrade.kind[0]) {
        append_upgrade_outcome(text, row);
        append_aftermath(text, row, false);
    } else {
        report_verdict(row, text);
    }
    add_sentence(sentences, text, "");
}

void report_describe_run(const struct result *row, bool names_missing, struct sheet *sentences)
{
    char verdict[REPORT_VERDICT_MAX], done[WORDS_MAX], agents[WORDS_MAX], time[WORDS_MAX];
    if (report_breaks_floor(row) && !row->chain_stopped_for_good) /* or that sentence says both */
        describe_broken_floor(row, sentences);
    if (row->upgrade.kind[0]) {
        describe_upgrade(row, names_missing, sentences);
        return;
    }
    report_verdict(row, verdict);
    bool is_clean =
        row->halted_s <= 0 && !row->failed && !row->left_paused && !row->violation_count;
    if (row->chain_stopped_for_good && !row->verdict[0])
        sheet_add(sentences, "The %s.", verdict + (row->cut_short ? strlen("the ") : 0));
    else if (!report_is_finished(row))
        sheet_add(sentences, "The restarts do not finish: %s.", verdict);
    else if (row->makespan_s < 0)
        sheet_add(sentences, "No validator takes a turn: %s.", verdict);
    else
        sheet_add(sentences, "%s of %s validator%s%s restart within %s%s%s.",
                  words_number(done, row->done), words_number(agents, row->agents),
                  words_plural(row->agents), row->agents < row->members ? " with an agent" : "",
                  words_duration(time, words_ms(row->makespan_s)),
                  is_clean ? ", and the chain keeps making blocks" : "; ", is_clean ? "" : verdict);
}

/* --- the table --- */

/* in the order of the table */
enum column {
    COLUMN_STRATEGY,
    COLUMN_SEED,
    COLUMN_DONE,
    COLUMN_FLOOR,
    COLUMN_LEAST,
    COLUMN_BELOW,
    COLUMN_HALTED,
    COLUMN_MAKESPAN,
    COLUMN_RATIO,
    COLUMN_MISSED,
    COLUMN_PAUSED,
    COLUMN_COUNT,
};

static const char *const HEADS[COLUMN_COUNT][2] = {
    {"", "strategy"},  {"", "seed"},         {"done/", "agents"}, {"", "floor"},
    {"least", "live"}, {"blocks", "below"},  {"chain", "halted"}, {"total", "time"},
    {"time", "ratio"}, {"missed", "blocks"}, {"left", "paused"},
};

struct table {
    const struct result *rows;
    uint32_t count;
    bool seeds; /* a column of seeds: not all the same */
    bool shown[COLUMN_COUNT];
    int width[COLUMN_COUNT];
};

static void share_text(char text[NAME_MAX_SHOWN], const struct result *row, uint64_t live)
{
    if (row->by_power)
        report_weight(text, true, live);
    else
        snprintf(text, NAME_MAX_SHOWN, "%" PRIu64, live);
}

static void row_cells(const struct result *row, const struct result *first,
                      char cells[COLUMN_COUNT][NAME_MAX_SHOWN])
{
    const struct {
        enum column column;
        uint64_t count;
    } counts[] = {{COLUMN_SEED, row->seed},
                  {COLUMN_BELOW, row->blocks_below_floor},
                  {COLUMN_MISSED, row->missed_blocks_in_set},
                  {COLUMN_PAUSED, row->left_paused}};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
        snprintf(cells[counts[i].column], NAME_MAX_SHOWN, "%" PRIu64, counts[i].count);
    if (row->upgrade.kind[0] && !row->upgrade.reboots) /* only restarts count them */
        snprintf(cells[COLUMN_MISSED], NAME_MAX_SHOWN, "-");
    snprintf(cells[COLUMN_STRATEGY], NAME_MAX_SHOWN, "%.39s", words_strategy(row->strategy));
    snprintf(cells[COLUMN_DONE], NAME_MAX_SHOWN, "%" PRIu32 "/%" PRIu32, row->done, row->agents);
    share_text(cells[COLUMN_FLOOR], row, row->floor);
    share_text(cells[COLUMN_LEAST], row, row->min_live);
    double halt_s = report_get_shown_halt_s(row);
    if (halt_s >= REPORT_NEVER)
        snprintf(cells[COLUMN_HALTED], NAME_MAX_SHOWN, "%s",
                 row->cut_short ? "at end" : report_name_stop(row));
    else
        words_duration(cells[COLUMN_HALTED], halt_s > 0 ? words_ms(halt_s) : -1);
    words_duration(cells[COLUMN_MAKESPAN], row->makespan_s < 0 ? -1 : words_ms(row->makespan_s));
    bool both = row->makespan_s >= 0 && first->makespan_s > 0;
    if (!both || !words_fixed(cells[COLUMN_RATIO], row->makespan_s / first->makespan_s, 2))
        snprintf(cells[COLUMN_RATIO], NAME_MAX_SHOWN, "-");
}

static int larger(int a, size_t b)
{
    return (size_t)a > b ? a : (int)b;
}

static void table_measure(struct table *table)
{
    char cells[COLUMN_COUNT][NAME_MAX_SHOWN];
    for (int c = 0; c < COLUMN_COUNT; c++)
        table->width[c] = larger((int)strlen(HEADS[c][0]), strlen(HEADS[c][1]));
    for (uint32_t i = 0; i < table->count; i++) {
        table->seeds |= table->rows[i].seed != table->rows[0].seed;
        row_cells(&table->rows[i], &table->rows[0], cells);
        for (int c = 0; c < COLUMN_COUNT; c++) {
            table->width[c] = larger(table->width[c], strlen(cells[c]));
            table->shown[c] |= c < COLUMN_BELOW || (strcmp(cells[c], "0") && strcmp(cells[c], "-"));
        }
    }
    table->shown[COLUMN_SEED] = table->seeds;
    table->shown[COLUMN_RATIO] &= table->count > 1;
}

static void put_cell(FILE *out, const struct table *table, enum column column, const char *text)
{
    if (column == COLUMN_STRATEGY)
        fprintf(out, "%-*s", table->width[column], text);
    else if (table->shown[column])
        fprintf(out, "  %*s", table->width[column], text);
}

static void put_numbers(FILE *out, const struct table *table)
{
    char cells[COLUMN_COUNT][NAME_MAX_SHOWN];
    for (int line = 0; line < 2; line++) {
        for (int c = 0; c < COLUMN_COUNT; c++)
            put_cell(out, table, (enum column)c, HEADS[c][line]);
        fputc('\n', out);
    }
    for (uint32_t i = 0; i < table->count; i++) {
        row_cells(&table->rows[i], &table->rows[0], cells);
        for (int c = 0; c < COLUMN_COUNT; c++)
            put_cell(out, table, (enum column)c, cells[c]);
        fputc('\n', out);
    }
}

/* --- sentences below the table --- */

static int put_name(FILE *out, const struct table *table, const struct result *row)
{
    int at = fprintf(out, "%-*.39s", table->width[COLUMN_STRATEGY], words_strategy(row->strategy));
    if (table->seeds) {
        at += fprintf(out, "  %*" PRIu64, table->width[COLUMN_SEED], row->seed);
    }
    return at + fprintf(out, "  ");
}

static void put_violations(FILE *out, const struct table *table, const struct result *row)
{
    if (row->violation_count == 0) {
        return;
    }
    fprintf(out, "\n%.39s", words_strategy(row->strategy));
    if (table->seeds) {
        fprintf(out, ", seed %" PRIu64, row->seed);
    }
    fprintf(out, ": %" PRIu32 " violation%s of invariants\n", row->violation_count,
            words_plural(row->violation_count));
    uint32_t kept = row->violation_count < VIOLATIONS_KEPT ? row->violation_count : VIOLATIONS_KEPT;
    for (uint32_t i = 0; i < kept; i++) {
        const struct violation *v = &row->violations[i];
        fprintf(out, "  %s at height %" PRIu64, v->invariant, v->height);
        if (v->validator != VALIDATOR_NONE) {
            fprintf(out, ", validator %" PRIu32, v->validator);
        }
        fputs(": ", out);
        words_plain(out, v->text);
        fputc('\n', out);
    }
    if (row->violation_count > kept) {
        fprintf(out, "  and %" PRIu32 " more\n", row->violation_count - kept);
    }
}

static void put_table(FILE *out, const struct result *rows, uint32_t count, bool has_verdicts)
{
    if (count == 0) {
        return;
    }
    struct table table = {.rows = rows, .count = count};
    table_measure(&table);
    put_numbers(out, &table);
    fputs(has_verdicts ? "\n" : "", out);
    for (uint32_t i = 0; has_verdicts && i < count; i++) {
        char verdict[REPORT_VERDICT_MAX];
        int at = put_name(out, &table, &rows[i]);
        words_wrap(out, report_verdict(&rows[i], verdict), at, at);
    }
    fputc('\n', out);
    fputs("The floor is the least that must stay live.\n", out);
    fputs(table.shown[COLUMN_MAKESPAN] ? REPORT_TOTAL_TIME "\n" : "", out);
    for (uint32_t i = 0; i < count; i++) {
        put_violations(out, &table, &rows[i]);
    }
}

void report_table(FILE *out, const struct result *rows, uint32_t count)
{
    put_table(out, rows, count, true);
}

void report_figures(FILE *out, const struct result *rows, uint32_t count)
{
    put_table(out, rows, count, count > 1);
}

const char *report_weight(char text[WORDS_MAX], bool by_power, uint64_t weight)
{
    if (by_power)
        snprintf(text, WORDS_MAX, "%" PRIu64 ".%" PRIu64 " %%", weight / 10, weight % 10);
    else
        words_number(text, weight);
    return text;
}
