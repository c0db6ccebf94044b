/* Runs `stagger sim --replay`: reads the blocks, analyses them, simulates the same with agents, and
 * writes the reports. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/config/values.h"
#include "sim/cosmos/cosmos.h"
#include "sim/base/output.h"
#include "sim/report/progress.h"
#include "sim/report/words.h"
#include "sim/history/internal.h"

#define SENTENCE_MAX 400

struct replay_job {
    const struct replay *replay;
    struct block_history history;
    struct replay_analysis analysis;
    struct simulated_run played[REPLAY_ROWS - 1];
    struct result rows[REPLAY_ROWS];
    uint32_t row_count;
    struct progress *progress;
    char note[SENTENCE_MAX];
    struct genesis_record *records; /* one for each validator of the history */
    struct basis basis;
};

/* Updates the progress bar while blocks are read. It is created at the first call, if there is a
 * text report. */
static void on_blocks_read(void *owner, uint64_t done, uint64_t total)
{
    struct replay_job *job = owner;
    if (!job->progress && job->replay->people)
        job->progress = progress_create("blocks", total);
    progress_step(job->progress, done, NULL);
}

/* --- verdicts --- */

/* Returns the largest share of the voting power that any block lacked, in thousandths. */
static uint32_t find_peak_missed_permille(const struct block_history *history)
{
    uint32_t most = 0;
    for (const struct history_block *b = history->blocks;
         b < history->blocks + history->block_count; b++) {
        uint32_t lacked = 1000 - report_share(b->power - b->missed_power, b->power);
        most = lacked > most ? lacked : most;
    }
    return most;
}

/* Writes what the halts come to, and returns the length of the text. */
static int describe_halts(const struct replay_analysis *analysis, char *text, size_t room)
{
    char all[WORDS_MAX], one[WORDS_MAX];
    uint32_t count = analysis->history.halt_count;
    words_duration(all, words_ms(report_get_shown_halt_s(&analysis->row)));
    if (analysis->lasting_ms && count == 1)
        return snprintf(text, room, "the chain is halted: no block for %s so far", all);
    if (analysis->lasting_ms)
        return snprintf(text, room,
                        "the chain is halted: no block for %s so far, and for %s in all %" PRIu32
                        " halts",
                        words_duration(one, analysis->lasting_ms), all, count);
    if (count > 1)
        return snprintf(text, room, "no block for %s in %" PRIu32 " halts, the longest %s", all,
                        count, words_duration(one, words_ms(analysis->row.upgrade.standstill_s)));
    return count ? snprintf(text, room, "no block for %s", all)
                 : snprintf(text, room, "the chain continued");
}

/* Writes the sentence that sums up the real blocks into the first result row. */
static void write_real_verdict(struct replay_job *job)
{
    struct result *row = &job->rows[0];
    char text[WORDS_MAX];
    uint32_t lacked = find_peak_missed_permille(&job->history);
    size_t room = sizeof row->verdict;
    size_t used = (size_t)describe_halts(&job->analysis, row->verdict, room);
    if (job->analysis.halt && row->makespan_s > report_get_shown_halt_s(row))
        used += (size_t)snprintf(row->verdict + used, room - used, "; the last was back after %s",
                                 words_duration(text, words_ms(row->makespan_s)));
    if (row->missed_blocks_in_set == 0)
        used += (size_t)snprintf(row->verdict + used, room - used, "; no block lacked a signature");
    else if (lacked == 0)
        used += (size_t)snprintf(row->verdict + used, room - used,
                                 "; blocks lacked less than 0.1 %% of the power");
    else
        used += (size_t)snprintf(row->verdict + used, room - used,
                                 "; blocks lacked up to %s of the power",
                                 report_weight(text, true, lacked));
    if (row->undone)
        (void)snprintf(row->verdict + used, room - used, "; %" PRIu32 " not back",
                       row->agents - row->done);
}

/* Adds to the real row the validators that have missed too many of these blocks. */
static void count_jailed(struct replay_job *job)
{
    const struct block_history *history = &job->history;
    struct jail_watch *watch = history_find_chain_kind(history) == CHAIN_OPEN
                                   ? jail_create(history->slashing_window, history->slashing_must,
                                                 history->validator_count)
                                   : NULL;
    bool *named = array_new(history->validator_count, sizeof *named);
    for (uint32_t v = 0; watch && v < history->validator_count; v++) {
        named[v] = true;
        for (uint32_t i = 0; i < history->block_count; i++)
            if (history_get_participation(&history->blocks[i], v) == HISTORY_MISSED)
                jail_note_misses(watch, v, i, 1);
    }
    jail_fill_result(watch, job->records, named, &job->rows[0].jail);
    jail_destroy(&watch);
    free(named);
}

/* Writes the sentence that sums up a simulated run into its result row. */
static void write_simulated_verdict(struct result *row, bool together)
{
    char length[WORDS_MAX];
    if (row->done < row->agents)
        (void)snprintf(row->verdict, sizeof row->verdict,
                       "%" PRIu32 " of %" PRIu32 " never get a turn, since %.180s",
                       row->agents - row->done, row->agents, report_explain_unfinished(row));
    else if (together && row->upgrade.standstill_s <= 0)
        (void)snprintf(row->verdict, sizeof row->verdict,
                       "an agent on each host, all stopped at one block; the chain continues");
    else if (together)
        (void)snprintf(row->verdict, sizeof row->verdict,
                       "an agent on each host, all stopped at one block: no block for %s",
                       words_duration(length, words_ms(row->upgrade.standstill_s)));
    else
        (void)snprintf(row->verdict, sizeof row->verdict,
                       "an agent on each host, one after another%s",
                       row->halted_s > 0 ? "" : "; the chain continues");
}

/* --- runs --- */

/* Adds the simulated rows, and a note that explains them. A halt is simulated both as a halt and in
 * turns, because only the reader knows whether the versions can run side by side. So is a forecast:
 * blocks without any restart, for which --reboot gives a duration. */
static void run_simulations(struct replay_job *job)
{
    const struct sim_config *config = job->replay->config;
    const char *reboot = config_given(config, "reboot");
    bool forecast = job->analysis.restarted == 0 && reboot;
    uint32_t ways = job->analysis.halt || forecast ? 2 : 1;
    for (uint32_t i = 0; i < ways; i++) {
        struct simulated_run *played = &job->played[job->row_count - 1];
        bool together = ways == 2 && i == 0;
        const char *why = history_simulate_restarts(&job->history, &job->analysis, together,
                                                    reboot ? config->reboot.median_ms : 0,
                                                    config->seed_first, played);
        if (why) {
            (void)snprintf(job->note, sizeof job->note, "Not simulated: %s.", why);
            return;
        }
        if (i == 1)
            played->row.strategy = "simulated turns";
        write_simulated_verdict(&played->row, together);
        job->rows[job->row_count++] = played->row;
        if (!together && played->row.done < played->row.agents &&
            history_find_chain_kind(&job->history) == CHAIN_OPEN)
            cosmos_describe_too_heavy(job->records, job->history.validator_count,
                                      &job->basis.network);
    }
    const char *at_most = job->analysis.halt ? ", at most until the chain continued" : "";
    char who[80] = "A forecast, in which all restart";
    if (!forecast && job->analysis.halt)
        (void)snprintf(who, sizeof who,
                       "Simulated as if %" PRIu32 " had restarted, which a halt does not show",
                       job->rows[1].agents);
    else if (!forecast)
        (void)snprintf(who, sizeof who, "Simulated for the %" PRIu32 " that restarted",
                       job->rows[1].agents);
    (void)snprintf(job->note, sizeof job->note, "%s: the same powers and block time; %s%s.%s", who,
                   reboot ? "each restart takes " : "restarts take as long as they did",
                   reboot ? reboot : at_most,
                   ways == 2 ? " Turns are for versions that can run side by side." : "");
}

/* --- the basis --- */

/* Adds an assumption about one of the options, which is given or else has this value and origin. */
static void assume_option(struct replay_job *job, const char *key, const char *value,
                          enum origin origin, const char *about)
{
    const char *given = config_given(job->replay->config, key);
    basis_assume(&job->basis, (struct assumption){key, given ? given : value,
                                                  given ? ORIGIN_GIVEN : origin, NULL, about});
}

/* Adds what the simulated rows assume. */
static void assume_simulation(struct replay_job *job)
{
    char text[WORDS_MAX];
    int64_t round_ms = history_measure_round_ms(&job->history, &job->analysis);
    assume_option(job, "reboot", "as on the chain", ORIGIN_MEASURED, "how long a restart takes");
    assume_option(job, "no-agent", "0", ORIGIN_DEFAULT, "validators without an agent");
    if (history_find_chain_kind(&job->history) != CHAIN_OPEN)
        return;
    (void)snprintf(text, sizeof text, "%d", REPLAY_MISSING);
    assume_option(job, "missing", text, ORIGIN_DEFAULT, "of 1,000 votes, those that are late");
    basis_assume(&job->basis,
                 (struct assumption){"failed-round",
                                     words_duration(text, round_ms ? round_ms : COSMOS_ROUND_MS),
                                     round_ms ? ORIGIN_MEASURED : ORIGIN_DEFAULT, NULL,
                                     "what a proposer that is down costs"});
}

/* Adds the assumptions, the notes on options, and the command with the heights that were read. */
static void describe_basis(struct replay_job *job)
{
    const struct sim_config *c = job->replay->config;
    const struct block_history *h = &job->history;
    char first[WORDS_MAX], last[WORDS_MAX], text[CONFIG_TEXT_MAX];
    bool is_cosmos = history_find_chain_kind(h) == CHAIN_OPEN;
    (void)snprintf(first, sizeof first, "%" PRId64, h->blocks[0].height);
    (void)snprintf(last, sizeof last, "%" PRId64, h->blocks[h->block_count - 1].height);
    assume_option(job, "replay", "", ORIGIN_GIVEN, "where the blocks come from");
    assume_option(job, "from", first, ORIGIN_DEFAULT, "the first block");
    assume_option(job, "to", last, ORIGIN_DEFAULT, "the last block");
    assume_option(job, "chain", job->rows[0].chain, h->kind[0] ? ORIGIN_MEASURED : ORIGIN_DEFAULT,
                  "whose rules apply");
    assume_option(job, "block-time", words_duration(text, job->analysis.block_ms), ORIGIN_MEASURED,
                  "the median time between blocks");
    config_slashing_text(h->slashing_window, h->slashing_must, text);
    if (is_cosmos)
        assume_option(job, "slashing", text, h->slashing_window ? ORIGIN_MEASURED : ORIGIN_DEFAULT,
                      "a validator is jailed if it signs less than this share of so many blocks");
    else if (config_given(c, "slashing"))
        sheet_add_with_option(&job->basis.notes, "",
                              "--slashing: without effect on any but a Cosmos chain");
    if (job->row_count > 1)
        assume_simulation(job);
    else if (config_given(c, "seed") || config_given(c, "reboot"))
        sheet_add_with_option(&job->basis.notes, "",
                              "--%s: without effect, since nothing is simulated",
                              config_given(c, "reboot") ? "reboot" : "seed");
    (void)snprintf(text, sizeof text, "%s%s%s%s", c->from ? "" : " --from ", c->from ? "" : first,
                   c->to ? "" : " --to ", c->to ? "" : last);
    if (job->row_count > 1)
        (void)snprintf(text + strlen(text), WORDS_MAX, " --seed %" PRIu64, c->seed_first);
    basis_set_command(&job->basis, c->command, text);
}

/* Adds the sentences about signatures that do not count as a restart. */
static void describe_votes(struct replay_job *job)
{
    char count[WORDS_MAX];
    const struct replay_analysis *analysis = &job->analysis;
    if (analysis->provisional)
        sheet_add(&job->basis.network,
                  "Blocks whose commit is provisional, so that missing votes are not counted: %s.",
                  words_number(count, analysis->provisional));
    if (analysis->late_votes)
        sheet_add(&job->basis.network, "Missed blocks that are late votes, and no restarts: %s.",
                  words_number(count, analysis->late_votes));
}

/* --- outputs --- */

/* Writes the HTML page, with the real history and a simulated one: that in turns, if anyone gets a
 * turn. */
static void write_html_page(struct replay_job *job, FILE *out)
{
    struct block_history *history = &job->history;
    char sentence[SENTENCE_MAX];
    (void)snprintf(sentence, sizeof sentence, "blocks %" PRId64 " to %" PRId64,
                   history->blocks[0].height, history->blocks[history->block_count - 1].height);
    uint32_t shown = job->row_count > 2 && job->played[1].history.bar_count > 0;
    struct report simulated = {.records = job->records,
                               .record_count = history->validator_count,
                               .rows = &job->rows[1 + shown],
                               .row_count = 1,
                               .history = job->played[shown].history};
    struct report report = {.chain_id = history->chain_id,
                            .source = job->note,
                            .basis = &job->basis,
                            .real_names = true,
                            .charter = "",
                            .records = job->records,
                            .record_count = history->validator_count,
                            .rows = job->rows,
                            .row_count = job->row_count,
                            .history = job->analysis.history,
                            .then = job->row_count > 1 ? &simulated : NULL,
                            .real = sentence};
    report_html(out, &report);
}

/* Writes the JSON rows, the page and the trace, as far as they are wanted. Returns false if the
 * trace could not be written. */
static bool write_output_files(struct replay_job *job, char error[CONFIG_ERROR_MAX])
{
    const struct replay *to = job->replay;
    for (uint32_t i = 0; to->json && i < job->row_count; i++) {
        job->rows[i].basis = &job->basis;
        report_json(to->json, &job->rows[i]);
    }
    if (to->html)
        write_html_page(job, to->html);
    return !to->trace || history_write_trace(&job->history, &job->analysis, to->trace) ||
           input_fail(error, "--trace: %.200s: could not be written in full; " OUTPUT_REMEDY,
                      to->config->trace);
}

/* Prints who would be jailed, for each row in which someone would be, or else once. */
static void print_jailed(FILE *out, const struct replay_job *job)
{
    struct sheet sentences = {.count = 0};
    for (uint32_t i = 0; i < job->row_count; i++) {
        if (job->rows[i].jail.count == 0)
            continue;
        jail_describe(&job->rows[i].jail, false, &sentences);
        int at = fprintf(out, "%s: ", job->rows[i].strategy);
        words_wrap(out, sentences.cells[sentences.count - 1], at, 2);
    }
    if (sentences.count == 0 && job->rows[0].jail.known)
        fputs("No validator would be jailed for these blocks alone.\n", out);
    sheet_clear(&sentences);
}

/* Prints the report for people: the range of blocks, the table of results and the absences. */
static void print_text_report(const struct replay_job *job)
{
    const struct block_history *history = &job->history;
    FILE *out = job->replay->people;
    char length[WORDS_MAX], time[WORDS_MAX];
    int64_t first = history->blocks[0].height,
            last = history->blocks[history->block_count - 1].height;
    words_plain(out, history->chain_id);
    fprintf(out, ", blocks %" PRId64 " to %" PRId64 " in %s, one every %s\n\n", first, last,
            words_duration(length, history->blocks[history->block_count - 1].made_ms -
                                       history->blocks[0].made_ms),
            words_duration(time, job->analysis.block_ms));
    report_table(out, job->rows, job->row_count);
    fputc('\n', out);
    words_wrap(out, job->note, 0, 0);
    print_jailed(out, job);
    history_print_absences(out, history, &job->analysis);
    sheet_print_lines(out, &job->basis.network);
    basis_print(out, &job->basis);
}

/* Reads the requested blocks from a node or a saved file. If reading ends early, it prints a note
 * and continues with what it has. */
static bool read_blocks(struct replay_job *job, char error[CONFIG_ERROR_MAX])
{
    const struct sim_config *config = job->replay->config;
    const struct history_request request = {.source = config->replay,
                                            .from = config->from,
                                            .to = config->to,
                                            .save = job->replay->save,
                                            .progress = on_blocks_read,
                                            .owner = job};
    struct fault fault;
    bool good = job->replay->read(&request, &job->history, &fault);
    progress_end(&job->progress);
    if (!good)
        return input_fail(error, "%s", fault.text);
    struct block_history *history = &job->history;
    if (history->ended[0])
        sheet_add(&job->basis.notes, "%s; what was read up to block %" PRId64 " is shown",
                  history->ended, history->blocks[history->block_count - 1].height);
    if (history->remark[0])
        sheet_add(&job->basis.notes, "%s", history->remark);
    if (config_given(config, "slashing")) {
        history->slashing_window = config->slashing.window;
        history->slashing_must = config->slashing.must;
    }
    for (uint32_t i = 0; i < history->block_count; i++)
        if (!history->blocks[i].provisional)
            return true;
    return input_fail(error,
                      "--replay: all of these commits are provisional and lack votes; a commit "
                      "is complete once the next block is there, so read them again later");
}

bool history_run_replay(const struct replay *replay, char error[CONFIG_ERROR_MAX])
{
    struct replay_job *job = array_new(1, sizeof *job);
    job->replay = replay;
    bool good = read_blocks(job, error);
    if (good) {
        history_analyse_blocks(&job->history, &job->analysis);
        job->analysis.row.seed = replay->config->seed_first; /* the seed of the simulated runs */
        job->rows[job->row_count++] = job->analysis.row;
        job->records = array_new(job->history.validator_count, sizeof *job->records);
        for (uint32_t v = 0; v < job->history.validator_count; v++)
            history_describe_validator(&job->history, v, &job->records[v]);
        write_real_verdict(job);
        count_jailed(job);
        run_simulations(job);
        describe_basis(job);
        describe_votes(job);
        basis_print_notes(&job->basis);
        good = write_output_files(job, error);
    }
    if (good && replay->people)
        print_text_report(job);
    history_destroy(&job->history);
    history_clear_analysis(&job->analysis);
    for (uint32_t i = 0; i + 1 < REPLAY_ROWS; i++)
        history_clear(&job->played[i].history);
    basis_clear(&job->basis);
    free(job->records);
    free(job);
    return good;
}
