#include "sim/run/shrink.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/config/scenario_fault.h"
#include "sim/config/scenario_write.h"

struct shrink {
    const struct sim_config *config;
    const struct genesis *genesis;
    int status; /* how it is to fail ... */
    char invariant[40];
    uint64_t seed;
    char *text; /* the smallest scenario that does so; NULL: none yet */
    uint32_t runs, lines_at_first;
    int64_t begin_ns;
};

bool shrink_wants(const struct result *failed)
{
    return run_status(failed) != RUN_WELL;
}

static bool may_run(const struct shrink *s)
{
    return s->runs < SHRINK_RUNS && clock_ns() - s->begin_ns < SHRINK_SECONDS * INT64_C(1000000000);
}

static bool fails_alike(const struct shrink *s, const struct result *r)
{
    if (run_status(r) != s->status)
        return false;
    for (uint32_t i = 0; i < r->violation_count && i < VIOLATIONS_KEPT; i++)
        if (strcmp(r->violations[i].invariant, s->invariant) == 0)
            return true;
    return s->status != RUN_VIOLATED;
}

/* --- lines --- */

static const char *line_end(const char *line)
{
    return strchr(line, '\n') + 1;
}

static uint32_t line_count(const char *text)
{
    uint32_t count = 0;
    for (; *text; text = line_end(text))
        count++;
    return count;
}

static bool begins(const char *line, const char *word)
{
    size_t length = strlen(word);
    return strncmp(line, word, length) == 0 && line[length] == ' ';
}

/* Of the others the scenario needs each: they say what network it is. */
static bool may_go(const char *line)
{
    static const char *const words[] = {"at",       "faults",   "hostile", "fail", "other-charter",
                                        "no-agent", "forecast", "loss"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (begins(line, words[i]))
            return true;
    return false;
}

/* --- one trial --- */

static char *text_of(const struct shrink *s, const struct sim_config *config)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    fprintf(out, "seed %" PRIu64 "\n", s->seed);
    scenario_write(out, config);
    fclose(out);
    return text;
}

/* Takes what the names in the scenario's lines, and the network's votes, have amounted to. */
static void take_lists(struct sim_config *config, const struct sim_config *settled)
{
    config->absent = settled->absent;
    if (!config_given(settled, "no-vote"))
        config->lists |= settled->lists & LIST_NO_VOTE;
    if (config->lists & LIST_LOST)
        config->lost = settled->lost;
    if (config->lists & LIST_NO_AGENT)
        config->no_agent = settled->no_agent;
}

/* Takes the scenario, which is freed, for the best if it fails alike; then its lines are in order again. */
static bool try_text(struct shrink *s, char *text)
{
    char error[CONFIG_ERROR_MAX];
    struct sim_config config;
    struct run run = {.config = &config, .genesis = s->genesis, .seed = s->seed};
    config_default(&config);
    bool fails = scenario_read_text(&config, "shrunk", text, strlen(text), error);
    config.chain = s->config->chain; /* as the network and the latency have settled them */
    config.block_time_ms = s->config->block_time_ms;
    config.epoch_blocks = s->config->epoch_blocks;
    config.operators = s->config->operators; /* borrowed */
    take_lists(&config, s->config);
    config.has_own_zones = s->config->has_own_zones;
    config.clock_origin_ms = s->config->clock_origin_ms;
    memcpy(config.sleep, s->config->sleep, sizeof config.sleep);
    fails = fails && config_check(&config, error);
    if (fails) {
        s->runs++;
        fails = run_one(&run) && fails_alike(s, &run.result);
    }
    free(text);
    if (fails) {
        free(s->text);
        s->text = text_of(s, &config);
    }
    config.operators = NULL;
    config_clear(&config);
    return fails;
}

/* Tries the best without those of its lines `from` to `to` that may go. */
static bool try_without(struct shrink *s, uint32_t from, uint32_t to)
{
    char *text = strdup(s->text), *end = text;
    uint32_t number = 0;
    assert(text);
    for (const char *line = s->text, *next; *line; line = next, number++) {
        next = line_end(line);
        if (number >= from && number < to && may_go(line))
            continue;
        memcpy(end, line, (size_t)(next - line));
        end += next - line;
    }
    *end = '\0';
    if (strcmp(text, s->text) != 0)
        return try_text(s, text);
    free(text);
    return false;
}

/* Tries it with these lines instead of those of a key. */
static bool try_instead(struct shrink *s, const char *key, const char *lines)
{
    size_t size;
    char *text = NULL;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    for (const char *line = s->text; *line; line = line_end(line))
        if (!begins(line, key))
            fwrite(line, 1, (size_t)(line_end(line) - line), out);
    fputs(lines, out);
    fclose(out);
    return try_text(s, text);
}

/* --- what is taken out --- */

/* All at once, then by halves, quarters and so on down to one by one, until none can go. */
static void drop_lines(struct shrink *s)
{
    uint32_t part = line_count(s->text);
    while (part > 0 && may_run(s)) {
        bool dropped = false;
        for (uint32_t at = 0; at < line_count(s->text) && may_run(s);) {
            uint32_t before = line_count(s->text);
            dropped |= try_without(s, at, at + part);
            at += part - (before - line_count(s->text));
        }
        part = part == 1 && dropped ? 1 : part / 2;
    }
}

/* One kind of them is enough, or half as many are. */
static void drop_hostile(struct shrink *s)
{
    char line[80];
    uint32_t kinds = s->config->hostile_kinds, count = s->genesis->record_count;
    bool less = false, fewer = strstr(s->text, "hostile ") != NULL;
    for (uint32_t i = 0; fewer && !less && hostile_words[i] && may_run(s); i++) {
        snprintf(line, sizeof line, "hostile-kinds %s\n", hostile_words[i]);
        less = (kinds >> i & 1) && kinds != 1u << i && try_instead(s, "hostile-kinds", line);
    }
    for (uint32_t some = config_part(s->config->hostile, count) / 2;
         fewer && some > 0 && may_run(s); some /= 2) {
        snprintf(line, sizeof line, "hostile %" PRIu32 "/%" PRIu32 "\n", some, count);
        fewer = try_instead(s, "hostile", line);
    }
}

/* Tries what the seed draws for the fault set as lines of its own. */
static void spell_out(struct shrink *s)
{
    struct result unused;
    char error[CONFIG_ERROR_MAX], *lines = NULL;
    size_t size;
    struct world *w = world_create(s->config, s->genesis, s->seed, NULL, &unused, error);
    if (!w)
        return;
    FILE *out = open_memstream(&lines, &size);
    assert(out);
    if (w->loss > s->config->loss)
        scenario_fault_write(out, &(struct sim_fault){.kind = FAULT_LOSS, .fraction = w->loss});
    for (uint32_t i = s->config->fault_count; i < w->fault_count; i++)
        if (w->faults[i].kind != FAULT_SKEW || w->faults[i].by_ms != 0) /* right by chance */
            scenario_fault_write(out, &w->faults[i]);
    fclose(out);
    try_instead(s, "faults", lines);
    free(lines);
    world_destroy(&w);
}

static bool begin(struct shrink *s)
{
    if (!try_text(s, text_of(s, s->config)))
        return false;
    if (s->config->fault_set)
        spell_out(s);
    s->lines_at_first = line_count(s->text);
    return true;
}

/* --- what is written --- */

static void put_head(const struct shrink *s, const char *command, FILE *out)
{
    fprintf(out, "# Seed %" PRIu64 " ", s->seed);
    if (s->status == RUN_VIOLATED)
        fprintf(out, "violates %s", s->invariant);
    else
        fputs(s->status == RUN_STOPPED ? "stops the chain for good" : "leaves agents undone", out);
    fprintf(out,
            " (exit status %d): %" PRIu32 " of %" PRIu32 " lines are left after %" PRIu32
            " runs%s.\n",
            s->status, line_count(s->text), s->lines_at_first, s->runs,
            may_run(s) ? "" : ", when their number or time was up");
    fprintf(out, "# Found by: %s\n", command);
    fprintf(out, "# This fails: stagger sim --scenario FILE --seed %" PRIu64 "\n", s->seed);
}

bool shrink_run(const struct sim_config *config, const struct genesis *genesis,
                const struct result *failed, const char *command, FILE *out)
{
    struct shrink s = {.config = config,
                       .genesis = genesis,
                       .status = run_status(failed),
                       .seed = failed->seed,
                       .begin_ns = clock_ns()};
    assert(shrink_wants(failed));
    if (failed->violation_count)
        snprintf(s.invariant, sizeof s.invariant, "%s", failed->violations[0].invariant);
    bool told = begin(&s);
    if (told) {
        drop_lines(&s);
        drop_hostile(&s);
        drop_lines(&s);
        put_head(&s, command, out);
        fputs(s.text, out);
    } else {
        fprintf(out,
                "# Seed %" PRIu64 " fails with exit status %d, but not as the text of a scenario "
                "does; repeat it with: %s\n",
                s.seed, s.status, command);
    }
    free(s.text);
    return told;
}
