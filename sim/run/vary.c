/* Plays a grid: checks every cell first, so that a wrong value is refused at once, and then runs
 * them one after another. */
#include "sim/run/vary.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/run/describe.h"
#include "sim/run/options.h"

#define VARY_MAX 32 /* values of one key */
#define VALUES_MAX sizeof((struct config_vary *)0)->values

struct axis {
    const char *key; /* empty: it does not vary, and has one empty value */
    char text[VALUES_MAX];
    const char *values[VARY_MAX]; /* in `text` */
    uint32_t count;
};

struct grid {
    struct job *job;
    int argc;
    char **argv;
    struct axis axes[2];
    uint32_t count;
    struct summary *cells;         /* row after row */
    const char *idle[KEYS_MAX];    /* why an option has no effect in any cell */
    const char *refused[KEYS_MAX]; /* those of them that are for a different kind of run */
    struct basis seen;             /* each assumption, as the first cell that has it */
    bool differs[2 * KEYS_MAX];    /* its value is a different one in another cell */
};

/* Splits the values of one --vary: at semicolons if there is one, otherwise at commas. */
static bool read_axis(const struct config_vary *vary, struct axis *axis,
                      char error[CONFIG_ERROR_MAX])
{
    const char *between = strchr(vary->values, ';') ? ";" : ",";
    *axis = (struct axis){.key = vary->key, .values = {""}, .count = 1};
    if (!vary->key[0])
        return true;
    memcpy(axis->text, vary->values, sizeof axis->text);
    char *at = axis->text;
    for (axis->count = 0; at; axis->count++) {
        char *end = strpbrk(at, between);
        if (axis->count == VARY_MAX || !*at || end == at)
            return input_fail(error, "--vary: %s: 1 to %d values between commas expected",
                              vary->key, VARY_MAX);
        axis->values[axis->count] = at + strspn(at, " ");
        if (end)
            *end++ = '\0';
        at = end;
    }
    return true;
}

static bool check_options(const struct sim_config *c, char error[CONFIG_ERROR_MAX])
{
    if (strcmp(c->vary[0].key, c->vary[1].key) == 0)
        return input_fail(error, "--vary: %s is there twice; write all of its values in one list",
                          c->vary[0].key);
    bool of_one = c->trace[0] || c->shrink[0] || c->shards || c->compare || c->mpi;
    return !of_one ||
           input_fail(error, "--vary: --trace, --shrink, --shard, --mpi and --compare do "
                             "not work with it; leave them out");
}

/* --- one cell --- */

/* Adds to the error of a value how to write those that contain commas, if it might be part of
 * one. */
static void advise_semicolons(const struct grid *grid)
{
    static const char *const with_commas[] = {"late", "zones", "slashing", "ramp", "hostile-kinds"};
    char *error = grid->job->error;
    for (const struct config_vary *v = grid->job->config.vary; v < grid->job->config.vary + 2;
         v++) {
        bool can_have = strstr(v->values, "lognormal:") || strstr(v->values, "list:");
        for (size_t i = 0; i < sizeof with_commas / sizeof *with_commas; i++)
            can_have |= strcmp(v->key, with_commas[i]) == 0;
        if (!can_have || strchr(v->values, ';') || strncmp(error + 2, v->key, strlen(v->key)) != 0)
            continue;
        (void)snprintf(error + strlen(error), CONFIG_ERROR_MAX - strlen(error),
                       "; in --vary, put semicolons between values that contain commas");
    }
}

/* Reads the options of cell number i into a new job, and chooses its network. Returns NULL with the
 * error in the grid's job. */
static struct job *create_cell(struct grid *grid, uint32_t i)
{
    const struct sim_config *whole = &grid->job->config;
    const uint32_t at[2] = {i / grid->axes[1].count, i % grid->axes[1].count};
    char options[2][VALUES_MAX + 40], *more[2] = {options[0], options[1]};
    int count = grid->axes[1].key[0] ? 2 : 1;
    struct job *cell = sim_job_create(NULL);
    struct sim_config *c = &cell->config;
    enum options_action action;
    for (int a = 0; a < count; a++)
        (void)snprintf(options[a], sizeof options[a], "--%s=%s", grid->axes[a].key,
                       grid->axes[a].values[at[a]]);
    char **words = sim_job_extend_arguments(grid->argc, grid->argv, more, count);
    bool good = options_read(c, grid->argc + count, words, &action, grid->job->error);
    free(words);
    if (!good)
        advise_semicolons(grid);
    for (int a = 0; a < count; a++)
        (void)snprintf(c->varied[a], sizeof c->varied[a], "%.*s", VARIED_MAX - 1, options[a] + 2);
    c->compare = false;
    c->many_seeds = true;
    c->runs = whole->runs;
    c->runs_as_needed = whole->runs_as_needed;
    c->seed_last = c->seed_first + (whole->seed_last - whole->seed_first);
    if (good && network_choose(c, &grid->job->source, &cell->genesis, grid->job->error)) {
        describe_network(c, &cell->genesis, &grid->job->source.reading, &cell->basis);
        describe_assumptions(c, &cell->genesis, &grid->job->source.reading, &cell->basis);
        return cell;
    }
    sim_job_destroy(cell);
    return NULL;
}

/* Plays the runs of cell number i, and keeps their summary. */
static bool play_cell(struct grid *grid, uint32_t i)
{
    struct job *job = grid->job, *cell = create_cell(grid, i);
    if (!cell)
        return false;
    struct sweep sweep = {.config = &cell->config,
                          .genesis = &cell->genesis,
                          .group = &cell->group,
                          .basis = &cell->basis,
                          .rows = &job->files,
                          .summaries = &grid->cells[i],
                          .asks = true};
    (void)snprintf(sweep.label, sizeof sweep.label, "%" PRIu32 " of %" PRIu32, i + 1, grid->count);
    bool ran = sweep_run(&sweep);
    if (!ran)
        memcpy(job->error, sweep.error, sizeof job->error);
    job->status = run_worse(job->status, sweep.status);
    /* these are the cell's, and only its line of the results needs them */
    free(grid->cells[i].missed);
    grid->cells[i].missed = NULL;
    grid->cells[i].records = NULL;
    grid->cells[i].basis = NULL;
    sim_job_destroy(cell);
    return ran;
}

/* --- the basis of the whole grid --- */

/* Adds the cell's assumptions to those that were seen, and notes which of them differ. */
static void merge_assumptions(struct grid *grid, const struct basis *basis)
{
    struct assumption one, known;
    for (uint32_t i = 0; basis_get_assumption(basis, i, &one); i++) {
        uint32_t k = 0;
        while (basis_get_assumption(&grid->seen, k, &known) && strcmp(known.key, one.key) != 0)
            k++;
        if (basis_get_assumption(&grid->seen, k, &known))
            grid->differs[k] |=
                strcmp(known.value, one.value) != 0 || strcmp(known.remark, one.remark) != 0;
        else
            basis_assume(&grid->seen, one);
    }
}

/* Appends the sentences that the sheet does not have yet. Cells can differ in their network. */
static void append_new_sentences(struct sheet *sheet, const struct sheet *more)
{
    for (uint32_t i = 0; i < more->count; i++) {
        uint32_t k = 0;
        while (k < sheet->count && strcmp(sheet->cells[k], more->cells[i]) != 0)
            k++;
        if (k == sheet->count)
            sheet_append_cell(sheet, more, i);
    }
}

/* Checks cell number i, and adds what it shows to what is known about the grid. */
static bool survey_cell(struct grid *grid, uint32_t i)
{
    const char *idle[KEYS_MAX];
    struct job *job = grid->job, *cell = create_cell(grid, i);
    if (!cell)
        return false;
    describe_find_idle_options(&cell->config, idle);
    for (uint32_t k = 0; config_key(k); k++) {
        const char *wrong = config_explain_wrong_kind(&cell->config, config_key(k));
        grid->idle[k] = i == 0 || grid->idle[k] ? idle[k] : NULL;
        grid->refused[k] = i == 0 || grid->refused[k] ? wrong : NULL;
    }
    append_new_sentences(&job->basis.network, &cell->basis.network);
    append_new_sentences(&job->basis.notes, &cell->basis.notes);
    if (i == 0)
        memcpy(job->genesis.chain_id, cell->genesis.chain_id, sizeof job->genesis.chain_id);
    merge_assumptions(grid, &cell->basis);
    memcpy(grid->cells[i].vary, cell->config.varied, sizeof grid->cells[i].vary);
    sim_job_destroy(cell);
    return true;
}

static const struct config_vary *find_vary(const struct sim_config *c, const char *key)
{
    for (int a = 0; a < 2; a++)
        if (strcmp(c->vary[a].key, key) == 0)
            return &c->vary[a];
    return NULL;
}

/* Fails if a key is varied that is for a different kind of run, or an hour that cannot matter. Any
 * other option without an effect gets a note. */
static bool check_keys_matter(const struct grid *grid)
{
    const struct config_key *key;
    const struct sim_config *c = &grid->job->config;
    for (uint32_t k = 0; (key = config_key(k)); k++) {
        const char *why = strcmp(key->name, "utc-hour") == 0 ? grid->idle[k] : grid->refused[k];
        if (why && find_vary(c, key->name))
            return input_fail(grid->job->error, "--%s: %s changes nothing %s",
                              c->utc_minute == UTC_HOUR_BEST ? "utc-hour best" : "vary", key->name,
                              why);
    }
    return true;
}

/* Marks each option as idle that the command line both sets and varies. */
static void mark_overruled_options(struct grid *grid)
{
    const struct config_key *key;
    const struct sim_config *c = &grid->job->config;
    for (uint32_t k = 0; (key = config_key(k)); k++) {
        bool makes_grid = c->utc_minute == UTC_HOUR_BEST && strcmp(key->name, "utc-hour") == 0;
        if (c->given[k] && !c->in_scenario[k] && !makes_grid && !grid->idle[k] &&
            find_vary(c, key->name))
            grid->idle[k] = "since --vary gives the values";
    }
}

/* Sets the command that repeats the grid. */
static void describe_grid_command(struct job *job)
{
    const struct sim_config *c = &job->config;
    char more[2 * (4 * VALUES_MAX + 200)], word[VALUES_MAX + 40];
    size_t used = 0;
    for (int a = 0; a < 2 && c->vary[a].key[0]; a++) {
        if (c->utc_minute == UTC_HOUR_BEST && strcmp(c->vary[a].key, "utc-hour") == 0)
            continue;
        (void)snprintf(word, sizeof word, "%s=%s", c->vary[a].key, c->vary[a].values);
        used += (size_t)snprintf(more + used, sizeof more - used, " --vary");
        used += words_shell(more + used, sizeof more - used, word);
    }
    if (!c->runs)
        used += (size_t)snprintf(more + used, sizeof more - used, " --seeds %" PRIu64 "..%" PRIu64,
                                 c->seed_first, c->seed_last);
    else
        used +=
            (size_t)snprintf(more + used, sizeof more - used, " --seed %" PRIu64, c->seed_first);
    if (c->runs && !c->runs_as_needed)
        (void)snprintf(more + used, sizeof more - used, " --runs %" PRIu64, c->runs);
    basis_set_command(&job->basis, c->command, more);
}

/* Completes the job's basis from what the cells have shown. */
static void describe_grid(const struct grid *grid)
{
    struct job *job = grid->job;
    struct assumption one;
    for (uint32_t i = 0; basis_get_assumption(&grid->seen, i, &one); i++) {
        const struct config_vary *vary = find_vary(&job->config, one.key);
        if (vary) {
            one.value = vary->values;
            one.remark = "varied";
        } else if (grid->differs[i]) {
            one.remark = "with the first value; it changes with what is varied";
        }
        basis_assume(&job->basis, one);
    }
    describe_idle_options(grid->idle, &job->basis);
    describe_grid_command(job);
}

/* --- the whole --- */

static bool play_cells(struct grid *grid)
{
    struct job *job = grid->job;
    for (uint32_t i = 0; i < grid->count; i++)
        if (!survey_cell(grid, i))
            return false;
    if (!check_keys_matter(grid) || !sim_job_open_outputs(job))
        return false;
    mark_overruled_options(grid);
    describe_grid(grid);
    sim_job_print_opening(job);
    for (uint32_t i = 0; i < grid->count && !run_interrupted; i++)
        if (!play_cell(grid, i))
            return false;
    answer_describe_grid(&job->answer, grid->cells, grid->count, &job->basis);
    sim_job_write_page(job);
    return true;
}

int vary_play_grid(struct job *job, int argc, char **argv)
{
    const struct sim_config *c = &job->config;
    struct grid grid = {.job = job, .argc = argc, .argv = argv};
    if (!check_options(c, job->error) || !read_axis(&c->vary[0], &grid.axes[0], job->error) ||
        !read_axis(&c->vary[1], &grid.axes[1], job->error))
        return sim_job_fail(job);
    grid.count = grid.axes[0].count * grid.axes[1].count;
    grid.cells = array_new(grid.count, sizeof *grid.cells);
    bool ran = play_cells(&grid);
    bool good = outputs_close(job->outputs, OUTPUT_COUNT, ran, job->error) && ran;
    if (good)
        sim_job_print_result(job);
    for (uint32_t i = 0; i < grid.count; i++)
        summary_clear(&grid.cells[i]);
    free(grid.cells);
    basis_clear(&grid.seen);
    if (!good)
        return sim_job_fail(job);
    return run_interrupted ? RUN_INTERRUPTED : job->status;
}
