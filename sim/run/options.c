#include "sim/run/options.h"

#include <assert.h>
#include <string.h>

#include "proto/base/input.h"
#include "proto/base/option.h"
#include "sim/report/words.h"
#include "proto/base/url_secret.h"

#define EPOCH_LATENCIES 16 /* an epoch lasts as many median latencies, ... */
#define EPOCH_MOST 60      /* ... or this many blocks: a round has 20 epochs */

struct options {
    struct option_row list[KEYS_MAX + 3];
    uint32_t count;
};

static const struct {
    struct option_row row;
    enum options_action action;
} actions[] = {
    {{"list-faults", NULL, "list the sets of random faults, and the faults of scenario files",
      false},
     OPTIONS_LIST_FAULTS},
    {{"list-scenarios", NULL, "list the built-in scenarios", false}, OPTIONS_LIST_SCENARIOS},
    {{"help", NULL, "show this text", false}, OPTIONS_HELP},
};

#define ACTION_COUNT (sizeof actions / sizeof *actions)

/* The keys, and behind them the actions. Of an option given twice the last one counts. */
static void list_build(struct options *options)
{
    const struct config_key *key;
    *options = (struct options){.count = 0};
    for (; (key = config_key(options->count)) != NULL; options->count++) {
        assert(options->count < KEYS_MAX);
        options->list[options->count] =
            (struct option_row){key->name, key->argument ? key->example : NULL, key->about, true};
    }
    for (size_t i = 0; i < ACTION_COUNT; i++)
        options->list[options->count + i] = actions[i].row;
}

/* A pause has to reach a block of its epoch, from the slowest hosts too. */
static void epoch_settle(struct sim_config *c)
{
    int64_t blocks = (EPOCH_LATENCIES * c->latency_ms + c->block_time_ms - 1) / c->block_time_ms;
    if (!config_given(c, "epoch-blocks") && blocks > c->epoch_blocks)
        c->epoch_blocks = blocks < EPOCH_MOST ? (uint32_t)blocks : EPOCH_MOST;
}

/* `--utc-hour best` is a grid of all hours. */
static bool hours_settle(struct sim_config *config, char error[CONFIG_ERROR_MAX])
{
    char values[200] = "utc-hour=0:00";
    if (config->utc_minute != UTC_HOUR_BEST)
        return true;
    for (int hour = 1; hour < 24; hour++)
        snprintf(values + strlen(values), sizeof values - strlen(values), ",%d:00", hour);
    if (config->vary[1].key[0])
        return input_fail(error,
                          "--utc-hour: best varies the hour, so --vary can be given once only");
    return config_set(config, "--utc-hour", "vary", values, error);
}

/* Without a word on that, a network that is made up after a Cosmos chain is played by every strategy, ten times, and a
 * grid as often as it needs. The page of one upgrade compares the strategies. */
static void runs_settle(struct sim_config *config)
{
    bool varies = config->vary[0].key[0], any_strategy = !config_given(config, "strategy");
    bool shown = (config->chain == CHAIN_OPEN || config_given(config, "network")) &&
                 !config->genesis[0] && !config->node[0] && !config->upgrade.kind && any_strategy &&
                 !config->scenario[0];
    bool open = !config->runs && !config->many_seeds;
    config->compare |= shown && !varies;
    config->runs_by_default = shown && !config_given(config, "validators");
    config->runs_as_needed = open && varies;
    if (config->runs_as_needed)
        config->runs = RUNS_ENOUGH;
    else if (open && config->runs_by_default && !config->trace[0])
        config->runs = 10;
    if (open && !varies && config->upgrade.kind && config->html[0] && any_strategy &&
        !config->compare) {
        size_t used = strlen(config->command);
        snprintf(config->command + used, sizeof config->command - used, " --compare");
        config->compare = true;
    }
    if (!config->runs)
        return;
    config->seed_last = config->seed_first + config->runs - 1;
    config->many_seeds = true;
}

static bool key_read(struct sim_config *config, const struct config_key *key, const char *value,
                     char error[CONFIG_ERROR_MAX])
{
    char where[48];
    const struct config_key *other;
    for (uint32_t i = 0; (other = config_key(i)) != NULL; i++)
        if (config->given[i] && other != key && config_excludes(other, key))
            return input_fail(error, "--%s and --%s exclude each other; pass one of them",
                              other->name, key->name);
    config->late.is_repeated |= strcmp(key->name, "late") == 0 && config_given(config, "late");
    snprintf(where, sizeof where, "--%s", key->name);
    return config_set(config, where, key->name, value ? value : "", error);
}

static bool refuse_missing(const struct config_key *key, char error[CONFIG_ERROR_MAX])
{
    char expected[CONFIG_ERROR_MAX];
    config_expected(key, expected);
    return input_fail(error, "--%s: its value is missing; expected %.300s; for example '--%s %s'",
                      key->name, expected, key->name, key->example);
}

/* Files for --merge: the next one, or all of them behind "--". */
static bool word_read(struct sim_config *config, const char *word, char error[CONFIG_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    if (config->merge_count)
        return config_set(config, "--merge", "merge", word, error);
    return input_fail(error,
                      "unexpected word '%s'; every setting is an option, such as --validators 100; "
                      "see stagger sim --help",
                      input_quote(word, quoted));
}

/* Reads up to the end or the first action. */
static bool words_read(struct sim_config *config, const struct options *options, int argc,
                       char **argv, enum options_action *action, char error[CONFIG_ERROR_MAX])
{
    struct option_reader reader = {.command = "sim",
                                   .list = options->list,
                                   .count = options->count + ACTION_COUNT,
                                   .argc = argc,
                                   .argv = argv};
    const char *value;
    bool good = true;
    for (int found; good && (found = option_next(&reader, &value, error)) != OPTION_END;) {
        if (found == OPTION_WRONG && reader.at + 1 < argc &&
            strcmp(argv[reader.at + 1], "--help") == 0) { /* instead of a value */
            *action = OPTIONS_HELP;
            return true;
        }
        if (found == OPTION_WRONG)
            return reader.lacks ? refuse_missing(config_key(reader.lacks - 1), error) : false;
        if (found >= (int)options->count) {
            *action = actions[found - (int)options->count].action;
            return true;
        }
        good = found == OPTION_WORD ? word_read(config, value, error)
                                    : key_read(config, config_key((uint32_t)found), value, error);
    }
    return good;
}

/* Leaves out the seeds, and what would write over results. */
static void command_keep(struct sim_config *c)
{
    static const char out[] =
        " mpi seed seeds runs vary shard shrink jobs json csv trace html save quiet ";
    size_t used = (size_t)snprintf(c->command, sizeof c->command, "stagger sim");
    const struct config_key *key;
    char name[48];
    for (uint32_t i = 0; (key = config_key(i)) != NULL && used < sizeof c->command; i++) {
        snprintf(name, sizeof name, " %s ", key->name);
        if (!c->given[i] || strstr(out, name))
            continue;
        used += (size_t)snprintf(c->command + used, sizeof c->command - used, " --%s", key->name);
        if (key->argument && used < sizeof c->command)
            used += words_shell(c->command + used, sizeof c->command - used, c->given[i]);
    }
    url_hide_secrets(c->command, sizeof c->command); /* it is shown on pages */
}

/* Putting results together takes nothing that is about a run, and a real chain's past little of it. */
static bool only_check(const struct sim_config *config, const char *with, const char *only,
                       char error[CONFIG_ERROR_MAX])
{
    char option[48];
    const struct config_key *key;
    for (uint32_t i = 0; (key = config_key(i)) != NULL; i++) {
        snprintf(option, sizeof option, "--%s ", key->name);
        if (config->given[i] && strcmp(key->name, with) != 0 && !strstr(only, option))
            return input_fail(error, "--%s and --%s exclude each other: pass only %swith --%s",
                              with, key->name, only, with);
    }
    return true;
}

static bool replay_check(const struct sim_config *config, char error[CONFIG_ERROR_MAX])
{
    if (config_given(config, "reboot") && config->reboot.kind != DURATION_CONSTANT)
        return input_fail(error, "--reboot: with --replay one duration, for example '--reboot 2m'");
    if (config->save[0] && !strchr(config->replay, ':'))
        return input_fail(error, "--save: these answers are saved already; copy the file");
    return only_check(
        config, "replay",
        "--from --to --save --reboot --slashing --seed --json --trace --html --quiet ", error);
}

/* A contradiction may lie between the command line and the scenario: names both. */
static bool whole_check(const struct sim_config *config, char error[CONFIG_ERROR_MAX])
{
    char wrong[CONFIG_ERROR_MAX], quoted[INPUT_QUOTE_MAX];
    if (config_check(config, wrong))
        return true;
    if (config->scenario[0] && strncmp(wrong, "--", 2) == 0)
        return input_fail(error, "scenario '%s': %.440s", input_quote(config->scenario, quoted),
                          wrong);
    return input_fail(error, "%s", wrong);
}

bool options_read(struct sim_config *config, int argc, char **argv, enum options_action *action,
                  char error[CONFIG_ERROR_MAX])
{
    struct options options;
    char scenario[sizeof config->scenario];
    list_build(&options);
    config_default(config);
    *action = OPTIONS_RUN;
    if (!words_read(config, &options, argc, argv, action, error))
        return false;
    if (*action != OPTIONS_RUN)
        return true;
    command_keep(config);
    if (config->merge_count)
        return only_check(config, "merge", "files, --json and --quiet ", error);
    if (config->replay[0])
        return replay_check(config, error);
    if (config->from || config->to || config->save[0])
        return input_fail(error, "--%s: it is for --replay, which is missing; pass both",
                          config->from ? "from"
                          : config->to ? "to"
                                       : "save");
    memcpy(scenario, config->scenario, sizeof scenario);
    if (scenario[0] && !scenario_read(config, scenario, error))
        return false;
    if (!hours_settle(config, error))
        return false;
    runs_settle(config);
    epoch_settle(config);
    return whole_check(config, error);
}

static void print_keys_by_section(FILE *out)
{
    static const char *const headings[] = {
        [SECTION_WORLD] = "The network and its charter",
        [SECTION_PEOPLE] = "Operators and hosts",
        [SECTION_NETWORK] = "Gossip and faults",
        [SECTION_UPGRADE] = "An upgrade",
        [SECTION_RUN] = "The run",
        [SECTION_REPLAY] =
            "Instead of a run: what happened on a real chain, and the same with agents",
        [SECTION_OUTPUT] = "Output"};
    _Static_assert(sizeof headings / sizeof *headings == SECTION_COUNT, "a section has no heading");
    const struct config_key *key;
    for (int section = 0; section < SECTION_COUNT; section++) {
        fprintf(out, "\n%s:\n", headings[section]);
        for (uint32_t i = 0; (key = config_key(i)) != NULL; i++)
            if ((int)key->section == section)
                option_help(out, key->name, key->argument, key->about);
    }
}

void options_usage(FILE *out, bool is_full)
{
    static const char examples[] =
        "    stagger sim --validators 100 --html page.html\n"
        "    stagger sim --network osmosis --reboot 2m\n"
        "    stagger sim --genesis set.csv --upgrade switch --no-agent 30% --runs 400\n";
    const struct config_key *key;
    fprintf(out,
            "Usage: stagger sim [OPTION]...\n"
            "Simulates how a whole network restarts or upgrades, validator by validator.\n"
            "\nExamples:\n%s%s",
            examples, is_full ? "" : "\n");
    if (is_full)
        print_keys_by_section(out);
    for (uint32_t i = 0; !is_full && (key = config_key(i)) != NULL; i++)
        if (option_is_used_in(examples, key->name))
            option_help(out, key->name, key->argument, key->about);
    fputs("\nInstead of a run:\n", out);
    for (size_t i = 0; i < ACTION_COUNT; i++)
        option_help(out, actions[i].row.name, NULL, actions[i].row.help);
    fputs("\nDurations are written 250ms, 300s, 5m, 2h or 7d, fractions 0.1, 10% or 2/3.\n"
          "If an option is passed twice, the last one counts. Options overrule scenarios.\n"
          "An output file is called FILE.part until it is complete.\n"
          "Exit status: 0 all is well; 1 usage or input error; 3 an invariant was violated;\n"
          "4 some agents did not finish, although they could have; 5 the simulated chain\n"
          "stopped for good.\n",
          out);
    if (!is_full)
        option_print_full_help_hint(out, "sim");
}

void options_list_faults(FILE *out)
{
    uint32_t count;
    fputs("Sets of random faults (--faults NAME):\n", out);
    for (uint32_t i = 0; fault_set_names[i]; i++)
        fprintf(out, "  %-16s %s\n", fault_set_names[i], fault_sets[i].about);
    const struct fault_form *forms = fault_forms(&count);
    fputs("\nFaults of scenario files (at TIME FAULT ..., every TIME FAULT ... until TIME):\n",
          out);
    for (uint32_t i = 0; i < count; i++)
        fprintf(out, "  %s%s%s\n%19s%s\n", forms[i].name, *forms[i].form ? " " : "", forms[i].form,
                "", forms[i].about);
    fputs(
        "\nWHO is 3, 3,5,7, 10%, half, out (all that are out of the set then), no-agent or all.\n",
        out);
}

void options_list_scenarios(FILE *out)
{
    uint32_t count;
    char about[SCENARIO_LINE_MAX];
    const struct scenario *list = scenarios(&count);
    for (uint32_t i = 0; i < count; i++)
        fprintf(out, "%-20s %s\n", list[i].name, scenario_format_about(&list[i], about));
}
