/* The files of one invocation, and what it shows to people. */
#include "sim/run/job.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/report/condition.h"
#include "sim/report/jail.h"

struct job *sim_job_create(history_reader *reader)
{
    struct job *job = array_new(1, sizeof *job);
    job->source.reader = reader;
    job->group = MPI_GROUP_ALONE;
    return job;
}

void sim_job_destroy(struct job *job)
{
    answer_clear(&job->answer);
    for (uint32_t i = 0; i < job->summary_count; i++)
        summary_clear(&job->summaries[i]);
    history_clear(&job->history);
    basis_clear(&job->basis);
    genesis_clear(&job->genesis);
    network_clear_source(&job->source);
    config_clear(&job->config);
    free(job);
}

int sim_job_fail(const struct job *job)
{
    if (job->group.rank > 0)
        return RUN_WELL;
    fputs("stagger sim: ", stderr);
    for (const char *at = job->error; *at; at++)
        putc((unsigned char)*at < ' ' || *at == 0x7f ? '?' : *at, stderr);
    putc('\n', stderr);
    return RUN_INPUT;
}

char **sim_job_extend_arguments(int argc, char **argv, char *const *more, int count)
{
    char **words = array_new((size_t)argc + (size_t)count, sizeof *words);
    memcpy(words, argv, (size_t)argc * sizeof *words);
    memcpy(words + argc, more, (size_t)count * sizeof *words);
    return words;
}

/* --- the files --- */

/* Returns the path of the file of names that an option can have, or "". */
static const char *get_names_path(const struct sim_config *c, const char *key)
{
    const char *value = config_given(c, key);
    if (!(c->lists & config_get_list(config_key_find(key))) || !value)
        return "";
    return value + (*value == '@');
}

/* Fails if the output would overwrite a file that the run reads. */
static bool check_not_input(struct job *job, const struct output *output)
{
    const struct sim_config *c = &job->config;
    const char *const inputs[] = {c->genesis,
                                  c->scenario,
                                  c->replay,
                                  get_names_path(c, "no-agent"),
                                  get_names_path(c, "lost"),
                                  get_names_path(c, "no-vote")};
    const uint32_t count = sizeof inputs / sizeof *inputs;
    for (uint32_t i = 0; strcmp(output->path, "-") != 0 && i < c->merge_count + count; i++)
        if (output_same(output->path, i < count ? inputs[i] : c->merge[i - count]))
            return input_fail(job->error,
                              "--%s: %.200s is an input of this run; pass a different file",
                              output->option, output->path);
    return true;
}

bool sim_job_open_outputs(struct job *job)
{
    static const char *const options[] = {"json", "csv", "trace", "html", "shrink", "save"};
    const struct sim_config *c = &job->config;
    const char *const paths[] = {c->json, c->csv, c->trace, c->html, c->shrink, c->save};
    for (size_t i = 0; i < OUTPUT_COUNT; i++) {
        job->outputs[i] =
            (struct output){.option = options[i], .path = job->group.rank > 0 ? "" : paths[i]};
        if (!check_not_input(job, &job->outputs[i]))
            return false;
    }
    bool opened = outputs_open(job->outputs, OUTPUT_COUNT, job->error);
    job->files =
        (struct row_files){job->outputs[OUTPUT_JSON].file, job->outputs[OUTPUT_CSV].file, false};
    return opened;
}

/* --- what people see --- */

FILE *sim_job_get_people_stream(const struct job *job)
{
    for (size_t i = 0; i < OUTPUT_COUNT; i++)
        if (job->outputs[i].path && strcmp(job->outputs[i].path, "-") == 0)
            return stderr;
    return stdout;
}

/* Returns whether a sentence about the network is a list that would push the answer off the
 * screen. */
static bool is_long_list(const char *sentence)
{
    return strlen(sentence) > 2 * (size_t)WORDS_COLUMNS && strstr(sentence, " left out, ");
}

void sim_job_print_opening(const struct job *job)
{
    FILE *out = sim_job_get_people_stream(job);
    if (job->group.rank > 0 || job->within)
        return;
    basis_print_notes(&job->basis);
    if (job->config.quiet || job->basis.network.count == 0)
        return;
    fprintf(out, "%s\n", job->basis.network.cells[0]);
    for (uint32_t i = 1; i < job->basis.network.count; i++) {
        const char *sentence = job->basis.network.cells[i];
        if (is_long_list(sentence))
            fprintf(out, "%.*s; they are listed below.\n", (int)strcspn(sentence, ":"), sentence);
        else
            words_wrap(out, sentence, 0, 2);
    }
    fputc('\n', out);
}

/* Prints the answer of a single run, its table, and what its figures do not show. */
static void print_rows(FILE *out, const struct job *job)
{
    const struct result *row = &job->rows[0];
    struct sheet sentences = {.count = 0};
    bool nobody = row->agents > row->failed && row->permits == 0 && row->done == 0 &&
                  !row->undone && !row->upgrade.kind[0] && !row->chain_stopped_for_good;
    report_describe_run(row, true, &sentences);
    for (uint32_t i = 0; i < sentences.count; i++) {
        fputs(i == 1 ? "\n" : "", out);
        words_wrap(out, sentences.cells[i], 0, i ? 2 : 0);
    }
    sheet_clear(&sentences);
    if (!report_explain_fatal_votes(row)) { /* then no strategy gets to do anything */
        fputc('\n', out);
        report_figures(out, job->rows, job->row_count);
    }
    if (nobody && job->config.chain == CHAIN_OPEN)
        sheet_add(&sentences, "Nobody can take a turn. Seven validators of equal power are enough "
                              "for the rule.");
    else if (nobody)
        sheet_add(&sentences,
                  "Nobody can take a turn: the floor leaves no room among %" PRIu32
                  " members. The rule needs 4 or more; lower the floor or add validators.",
                  row->members);
    jail_describe(&row->jail, row->cut_short, &sentences);
    sheet_add(&sentences, "This is one run; --runs 100 shows how likely its result is.");
    fputc('\n', out);
    sheet_print_lines(out, &sentences);
    sheet_clear(&sentences);
}

void sim_job_print_result(const struct job *job)
{
    FILE *out = sim_job_get_people_stream(job);
    if (job->config.quiet)
        return;
    condition_print_whose(out, &job->basis);
    if (job->answer.count)
        answer_print(out, &job->answer);
    else
        print_rows(out, job);
    for (uint32_t i = 1; i < job->basis.network.count; i++) {
        if (!is_long_list(job->basis.network.cells[i]))
            continue;
        fputc('\n', out);
        words_wrap(out, job->basis.network.cells[i], 0, 2);
    }
    basis_print(out, &job->basis);
    if (job->config.html[0] && strcmp(job->config.html, "-") != 0)
        fprintf(out, "The page with the pictures: %s\n", job->config.html);
}

/* A table does not say of which chain it is, so its file's name has to do. */
static const char *name_chain(const struct job *job, char name[CONFIG_TEXT_MAX])
{
    const char *path = job->config.genesis, *slash = strrchr(path, '/');
    const char *file = slash ? slash + 1 : path, *ending = strrchr(file, '.');
    if (*job->config.name)
        return job->config.name;
    if (strcmp(job->genesis.chain_id, "network") != 0 || !ending || ending == file)
        return job->genesis.chain_id;
    (void)snprintf(name, CONFIG_TEXT_MAX, "%.*s", (int)(ending - file), file);
    return name;
}

void sim_job_write_page(struct job *job)
{
    char name[CONFIG_TEXT_MAX];
    const struct sim_config *c = &job->config;
    struct charter rules;
    char charter[CHARTER_TEXT_MAX] = "", ignored[CONFIG_ERROR_MAX];
    if (!job->outputs[OUTPUT_HTML].file)
        return;
    /* only turns on a chain with pauses have a charter */
    if (job->row_count && !c->upgrade.kind && c->chain != CHAIN_OPEN &&
        world_charter(c, &job->genesis, &rules, ignored))
        (void)charter_text(&rules, charter);
    const struct report report = {
        .chain_id = name_chain(job, name),
        .long_s = (double)c->long_ms / 1000,
        .source = network_is_real(c) ? "The given network" : "An invented network",
        .charter = charter,
        .records = job->genesis.records,
        .record_count = job->genesis.record_count,
        .rows = job->rows,
        .row_count = job->row_count,
        .history = job->history,
        .answer = job->answer.count ? &job->answer : NULL,
        .basis = &job->basis,
        .real_names = network_is_real(c),
    };
    report_html(job->outputs[OUTPUT_HTML].file, &report);
}
