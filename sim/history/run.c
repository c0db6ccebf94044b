/* Runs `stagger sim --replay`: reads the blocks, analyses them, simulates the same with agents, and
 * writes the reports. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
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
static int find_peak_missed_permille(const struct block_history *history)
{
    double most = 0;
    for (uint32_t i = 0; i < history->block_count; i++) {
        double part = (double)history->blocks[i].missed_power / (double)history->blocks[i].power;
        most = part > most ? part : most;
    }
    return (int)(most * 1000 + 0.5);
}

/* Writes the sentence that sums up the real blocks into the first result row. */
static void write_real_verdict(struct replay_job *job)
{
    struct result *row = &job->rows[0];
    char length[WORDS_MAX], last[WORDS_MAX];
    int part = find_peak_missed_permille(&job->history), used = 0;
    size_t room = sizeof row->verdict;
    if (job->analysis.halt) {
        const struct history_block *next = &job->history.blocks[job->analysis.halt];
        int64_t halt_ms = next->made_ms - next[-1].made_ms;
        used = snprintf(row->verdict, room, "no block for %s", words_duration(length, halt_ms));
        if (row->makespan_s > (double)halt_ms / 1000)
            used +=
                snprintf(row->verdict + used, room - (size_t)used, "; the last was back after %s",
                         words_duration(last, words_ms(row->makespan_s)));
    } else {
        used = snprintf(row->verdict, room, "the chain continued");
    }
    used += snprintf(row->verdict + used, room - (size_t)used,
                     "; blocks lacked up to %d.%d %% of the power", part / 10, part % 10);
    if (row->undone)
        (void)snprintf(row->verdict + used, room - (size_t)used, "; %" PRIu32 " not back",
                       row->agents - row->done);
}

/* Writes the sentence that sums up a simulated run into its result row. */
static void write_simulated_verdict(struct result *row, bool together)
{
    char length[WORDS_MAX];
    if (row->done < row->agents)
        (void)snprintf(row->verdict, sizeof row->verdict,
                       "%" PRIu32 " of %" PRIu32 " never get a turn", row->agents - row->done,
                       row->agents);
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
    }
    const char *at_most = job->analysis.halt ? ",\nat most until the chain continued" : "";
    (void)snprintf(job->note, sizeof job->note, "%s: the same powers and block time; %s%s.%s",
                   forecast ? "A forecast, in which all restart" : "Simulated",
                   reboot ? "each restart takes " : "restarts take as long as they did",
                   reboot ? reboot : at_most,
                   ways == 2 ? "\nTurns are for versions that can run side by side." : "");
}

/* Writes the HTML page, with the real history and the first simulated one. */
static void write_html_page(struct replay_job *job, FILE *out)
{
    struct block_history *history = &job->history;
    char sentence[SENTENCE_MAX];
    struct genesis_record *records = array_new(history->validator_count, sizeof *records);
    for (uint32_t v = 0; v < history->validator_count; v++) {
        memcpy(records[v].moniker, history->validators[v].name, sizeof records[v].moniker);
        records[v].power = history->validators[v].power;
    }
    (void)snprintf(sentence, sizeof sentence, "blocks %" PRId64 " to %" PRId64,
                   history->blocks[0].height, history->blocks[history->block_count - 1].height);
    struct report simulated = {.records = records,
                               .record_count = history->validator_count,
                               .rows = &job->rows[1],
                               .row_count = job->row_count - 1,
                               .history = job->played[0].history};
    struct report report = {.chain_id = history->chain_id,
                            .source = job->note,
                            .command = job->replay->command,
                            .charter = "",
                            .records = records,
                            .record_count = history->validator_count,
                            .rows = job->rows,
                            .row_count = job->row_count,
                            .history = job->analysis.history,
                            .then = job->row_count > 1 ? &simulated : NULL,
                            .real = sentence};
    report_html(out, &report);
    free(records);
}

/* Writes the JSON rows, the page and the trace, as far as they are wanted. Returns false if the
 * trace could not be written. */
static bool write_output_files(struct replay_job *job, char error[CONFIG_ERROR_MAX])
{
    const struct replay *to = job->replay;
    for (uint32_t i = 0; to->json && i < job->row_count; i++)
        report_json(to->json, &job->rows[i]);
    if (to->html)
        write_html_page(job, to->html);
    return !to->trace || history_write_trace(&job->history, &job->analysis, to->trace) ||
           input_fail(error, "--trace: %.200s: could not be written in full; " OUTPUT_REMEDY,
                      to->config->trace);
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
    fprintf(out, "\n%s\n", job->note);
    history_print_absences(out, history, &job->analysis);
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
    if (good && job->history.ended[0])
        fprintf(stderr, "stagger sim: note: %s; what was read up to block %" PRId64 " is shown\n",
                job->history.ended, job->history.blocks[job->history.block_count - 1].height);
    return good || input_fail(error, "%s", fault.text);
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
        write_real_verdict(job);
        run_simulations(job);
        good = write_output_files(job, error);
    }
    if (good && replay->people)
        print_text_report(job);
    history_destroy(&job->history);
    history_clear_analysis(&job->analysis);
    for (uint32_t i = 0; i + 1 < REPLAY_ROWS; i++)
        history_clear(&job->played[i].history);
    free(job);
    return good;
}
