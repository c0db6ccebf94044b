/* From a command line to the wishes, words and settings of its command. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/base/secret.h"
#include "node/command/commands.h"
#include "proto/base/option.h"
#include "node/command/examples.h"

#define OPTIONS_OWN_MAX 48 /* more than any command has */
#define VALUES_MAX 256
#define HELP_LINES_MAX 60 /* without --all */

extern char **environ;

/* The list begins with the command's own options; its settings follow, then --config and --help. */
struct reading {
    struct command_call *call;
    const struct command_option *own[OPTIONS_OWN_MAX];
    enum setting settings[SETTING_COUNT];
    uint32_t own_count, setting_count;
    struct option_row list[OPTION_LIST_MAX];
    uint32_t config, help; /* places in it */
    struct {
        uint32_t option;
        const char *value;
    } given[VALUES_MAX];
    uint32_t given_count;
    const char *config_file;
};

/* --- what there is --- */

static void settings_choose(const enum setting *list, struct reading *reading)
{
    for (; list && *list != SETTING_COUNT; list++)
        if (*list != UP_TO)
            reading->settings[reading->setting_count++] = *list;
        else
            for (enum setting next = list[-1] + 1; next < list[1]; next++)
                reading->settings[reading->setting_count++] = next;
}

static void list_build(struct reading *reading)
{
    const struct command *command = reading->call->command;
    struct option_row *list = reading->list;
    uint32_t count = 0;
    for (const struct command_option *one = command->input->options; one && one->name; one++) {
        if (one->only && !(one->only & command->bit))
            continue;
        reading->own[count] = one;
        list[count++] = (struct option_row){one->name, one->argument, one->help, one->many};
    }
    reading->own_count = count;
    settings_choose(command->input->settings, reading);
    for (uint32_t i = 0; i < reading->setting_count; i++) {
        const struct setting_row *row = setting_row(reading->settings[i]);
        assert(row->flag);
        list[count++] = (struct option_row){row->flag, row->argument, NULL, false};
    }
    reading->config = count;
    reading->help = count + 1;
    assert(reading->help < OPTION_LIST_MAX);
    list[reading->config] = (struct option_row){"config", "FILE", NULL, false};
    list[reading->help] = (struct option_row){"help", NULL, NULL, false};
}

/* --- the words of the line --- */

/* What a setting that the word names by section and key is called here: "--gossip-off" is --no-gossip. NULL: it names none. */
static const char *flag_of(const struct reading *reading, const char *word)
{
    char name[64];
    for (uint32_t i = 0; i < reading->setting_count; i++) {
        const struct setting_row *row = setting_row(reading->settings[i]);
        snprintf(name, sizeof name, "--%s-%s", row->section, row->key);
        for (char *c = name; *c; c++)
            *c = *c == '_' ? '-' : *c;
        if (strncmp(word, name, strlen(name)) == 0 && strchr("=", word[strlen(name)]))
            return row->flag;
    }
    return NULL;
}

/* One that is no option. */
static bool word_take(struct command_call *call, char *word)
{
    char quoted[INPUT_QUOTE_MAX];
    if (call->command->most > 0 && call->word_count < COMMAND_WORDS_MAX) {
        call->words[call->word_count++] = word;
        return true;
    }
    if (secret_suspected(word))
        return fault_set(
            &call->fault,
            "an unexpected argument that could be a key; keys are not accepted on the command "
            "line, where others can see them and the shell keeps them");
    return fault_set(&call->fault, "unexpected argument '%s'; see stagger %s --help",
                     input_quote(word, quoted), call->command->name);
}

/* Collects them; *help is set as soon as it is asked for. */
static bool words_read(struct reading *reading, bool *help)
{
    struct command_call *call = reading->call;
    char error[INPUT_ERROR_MAX];
    const char *value;
    struct option_reader reader = {.command = call->command->name,
                                   .list = reading->list,
                                   .count = reading->help + 1,
                                   .argc = call->argc,
                                   .argv = call->argv};
    for (int found; (found = option_next(&reader, &value, error)) != OPTION_END;) {
        char *word = call->argv[reader.at];
        const char *flag = found == OPTION_WRONG ? flag_of(reading, word) : NULL;
        if (flag && strncmp(word + 2, flag, strlen(flag)) != 0)
            return fault_set(&call->fault, "the option for that setting is --%s", flag);
        if (found == OPTION_WRONG)
            return fault_set(&call->fault, "%s", error);
        if (found == OPTION_WORD && !word_take(call, word))
            return false;
        if (found == OPTION_WORD)
            continue;
        *help = (uint32_t)found == reading->help;
        if (*help)
            return true;
        if ((uint32_t)found == reading->config)
            reading->config_file = value;
        if (reading->given_count == VALUES_MAX)
            return fault_set(&call->fault, "more than %d options", VALUES_MAX);
        reading->given[reading->given_count].option = (uint32_t)found;
        reading->given[reading->given_count++].value = value;
    }
    return true;
}

static bool words_fit(struct command_call *call)
{
    const struct command *command = call->command;
    return (call->word_count >= command->least && call->word_count <= command->most) ||
           fault_set(&call->fault, "%s %s; see stagger %s --help",
                     call->word_count < command->least ? "expected"
                                                       : "too many arguments; expected",
                     command->operand, command->name);
}

/* --- files and the environment --- */

/* Returns whether the command line or the environment has one of these options. The list ends with
 * NULL. */
static bool has_any_option(const struct reading *reading, const char *const *names)
{
    const struct settings *settings = reading->call->settings;
    for (; *names; names++) {
        for (uint32_t i = 0; i < reading->given_count; i++)
            if (strcmp(reading->list[reading->given[i].option].name, *names) == 0)
                return true;
        for (uint32_t i = 0; i < reading->setting_count; i++)
            if (strcmp(setting_row(reading->settings[i])->flag, *names) == 0 &&
                settings_given(settings, reading->settings[i]) &&
                settings_source(settings, reading->settings[i]) == SETTING_FROM_ENVIRONMENT)
                return true;
    }
    return false;
}

enum installed_use { INSTALLED_WHOLE, INSTALLED_FOR_ACCOUNT, INSTALLED_UNUSED };

/* Returns what the installed configuration is good for. An option that names an agent, a home, a
 * store of keys or a node means a different one. But a node cannot sign. */
static enum installed_use choose_installed_use(const struct reading *reading)
{
    static const char *const places[] = {"control", "dir", "keys-dir", "process-home", nullptr};
    static const char *const keys[] = {"key", "key-file", "signer", nullptr};
    static const char *const node[] = {"node", nullptr};
    if (has_any_option(reading, places))
        return INSTALLED_UNUSED;
    if (!has_any_option(reading, node))
        return INSTALLED_WHOLE;
    bool needs_account = reading->call->command->input->signs && !has_any_option(reading, keys);
    return needs_account ? INSTALLED_FOR_ACCOUNT : INSTALLED_UNUSED;
}

/* Keeps the installed settings only if they have an account, and without chain.others. Those would
 * take a transaction that was meant for a different chain. */
static void narrow_to_account(struct command_call *call)
{
    if (settings_name_account(call->settings)) {
        settings_unset(call->settings, SETTING_CHAIN_OTHERS);
        return;
    }
    settings_destroy(&call->settings);
    call->settings = settings_create();
}

static bool installed_read(struct command_call *call)
{
    const char *command = call->command->name;
    char path[SETTINGS_PATH_MAX];
    if (settings_read_installed(call->settings, &call->fault))
        return true;
    if (!settings_denied(call->settings))
        return false;
    (void)settings_installed(path);
    if (!call->command->input->for_all) {
        call->has_unread_advice = true;
        return fault_set(&call->fault,
                         "%.200s: only root and the agent's user can read it: `sudo stagger %s`",
                         path, command);
    }
    stderr_say(
        command,
        "note: only root and the agent's user can read %.200s, so the defaults are used; `sudo "
        "stagger %s` reads it",
        path, command);
    settings_destroy(&call->settings); /* of what was read in part nothing stays */
    call->settings = settings_create();
    return true;
}

/* The environment is read first to see whether it names another one, and last since it counts more than a file. */
static bool sources_read(struct reading *reading)
{
    struct command_call *call = reading->call;
    const struct command_input *input = call->command->input;
    const char *usual = getenv("STAGGER_CONFIG");
    const char *config = reading->config_file ? reading->config_file
                         : usual && *usual    ? usual
                                              : NULL;
    if (input->bare)
        return true;
    if (reading->config_file && !*reading->config_file)
        return fault_set(&call->fault, "--config: it is empty; expected the path of a file");
    call->config = config;
    if (config && !input->writes_config &&
        (!settings_read_file(call->settings, config, &call->fault) ||
         !settings_place_agent(call->settings, config, &call->fault)))
        return false;
    if (!settings_read_environment(call->settings, environ, &call->fault))
        return false;
    const enum installed_use use = choose_installed_use(reading);
    if (config || input->writes_config || use == INSTALLED_UNUSED)
        return true;
    if (!installed_read(call))
        return false;
    if (use == INSTALLED_FOR_ACCOUNT)
        narrow_to_account(call);
    return settings_read_environment(call->settings, environ, &call->fault);
}

static bool read_or_note_sources(struct reading *reading)
{
    struct command_call *call = reading->call;
    if (sources_read(reading))
        return true;
    call->unread = call->fault;
    settings_destroy(&call->settings);
    call->settings = settings_create();
    return call->command->input->reports_unread;
}

/* --- their values --- */

bool options_take(const struct command_option *option, void *wishes, const char *value,
                  struct fault *fault)
{
    void *at = (char *)wishes + option->at;
    const struct value_rule *rule = &option->rule;
    char expected[VALUE_EXPECTED_MAX], error[INPUT_ERROR_MAX];
    uint64_t number[2];
    if (option->take)
        return option->take(at, value, fault);
    if (!option->argument)
        *(bool *)at = true;
    else if (!rule->max && !rule->words)
        *(const char **)at = value;
    else if (!value_read(rule, value, number)) {
        value_expected(rule, expected);
        value_refuse(value, expected, rule->words, NULL, error);
        return fault_set(fault, "%s", error);
    } else if (rule->words)
        *(const char **)at = rule->words[number[0]];
    else
        *(uint64_t *)at = number[0];
    return true;
}

static bool given_take(const struct reading *reading)
{
    struct command_call *call = reading->call;
    char place[64];
    for (uint32_t i = 0; i < reading->given_count; i++) {
        uint32_t option = reading->given[i].option;
        const char *value = reading->given[i].value;
        const struct command_option *own =
            option < reading->own_count ? reading->own[option] : NULL;
        snprintf(place, sizeof place, "--%s", reading->list[option].name);
        if (own && !options_take(own, call->wishes, value, &call->fault))
            return fault_within(&call->fault, place);
        if (own)
            call->given |= UINT64_C(1) << (own - call->command->input->options);
        if (!own && option < reading->config &&
            !settings_read_flag(call->settings, reading->settings[option - reading->own_count],
                                value, &call->fault))
            return false;
    }
    return true;
}

/* Who reads the node's own settings later knows how it would be started. */
static void node_tell(const struct settings *settings)
{
    const char *name = settings_text(settings, SETTING_PROCESS_NAME);
    const char *args = settings_text(settings, SETTING_PROCESS_ARGS);
    const char *unit = settings_text(settings, SETTING_SYSTEMD_UNIT);
    static char **words; /* in use until the settings are read again */
    char **earlier = words;
    words = args ? settings_words(args, NULL) : NULL;
    node_options_set_unit(unit ? unit : "");
    node_options_set_command(name ? name : getenv("DAEMON_NAME"), words);
    free(earlier); /* only now can no thread be reading them */
}

/* --- help --- */

/* How much a help shows. The usual options and settings are those that the examples use. */
enum help_extent {
    HELP_EVERYTHING,
    HELP_OWN_OPTIONS, /* all options of the command itself, and the usual settings */
    HELP_USUAL_OPTIONS,
};

static void print_setting(FILE *out, const struct setting_row *row)
{
    char expected[VALUE_EXPECTED_MAX], help[600];
    struct setting_row as_flag = *row;
    if (row->kind == SETTING_IS_SECRET) { /* a flag takes no secret itself, not even a URL */
        as_flag.max = 0;
        as_flag.argument = "FILE";
    }
    /* The default of this one depends on the driver, as its help says. */
    const char *fallback = row == setting_row(SETTING_UPGRADE_AT_HEIGHT) ? NULL : row->fallback;
    setting_expected(&as_flag, expected);
    snprintf(help, sizeof help, "%s: %s%s%s [%s.%s]", row->help, expected,
             fallback ? ", default " : "", fallback ? fallback : "", row->section, row->key);
    option_help(out, row->flag, as_flag.argument, help);
}

/* Lists the command's own options that its examples use, or the others. Returns how many. */
static uint32_t print_own_options(FILE *out, const struct reading *reading, bool are_usual)
{
    uint32_t count = 0;
    for (const struct option_row *row = reading->list; row < reading->list + reading->own_count;
         row++) {
        if (examples_use_option(reading->call->command->name, row->name) != are_usual)
            continue;
        option_help(out, row->name, row->argument, row->help);
        count++;
    }
    return count;
}

/* Lists the command's settings and --config: all of them, or those that its examples use. */
static void print_settings(FILE *out, const struct reading *reading, bool shows_all)
{
    const char *command = reading->call->command->name;
    const char *heading = "\nSettings. Each is also [section.key] in the configuration file, and\n"
                          "STAGGER_SECTION_KEY in the environment:\n";
    for (uint32_t i = reading->own_count; i <= reading->config; i++) {
        if (!shows_all && !examples_use_option(command, reading->list[i].name))
            continue;
        fputs(heading, out);
        heading = "";
        if (i < reading->config)
            print_setting(out, setting_row(reading->settings[i - reading->own_count]));
        else
            option_help(out, "config", "FILE",
                        "the configuration file; default $STAGGER_CONFIG, else "
                        "/etc/stagger/agent.conf unless ./stagger has an agent");
    }
}

static void print_help(FILE *out, const struct reading *reading, enum help_extent extent)
{
    const struct command *command = reading->call->command;
    fprintf(out, "usage: stagger %s%s%s [OPTIONS]\n\n", command->name, command->operand ? " " : "",
            command->operand ? command->operand : "");
    examples_print(out, command->name);
    fprintf(out, "%s\n\n", command->about);
    uint32_t usual = print_own_options(out, reading, true);
    if (extent != HELP_USUAL_OPTIONS) {
        if (usual > 0 && usual < reading->own_count)
            fputs("\nMore options:\n", out);
        (void)print_own_options(out, reading, false);
    }
    option_help(out, "help", NULL, "show this text");
    if (!command->input->bare || reading->setting_count > 0)
        print_settings(out, reading, extent == HELP_EVERYTHING);
    if (extent != HELP_EVERYTHING)
        option_print_full_help_hint(out, command->name);
}

static size_t count_help_lines(const struct reading *reading, enum help_extent extent)
{
    char *text = NULL;
    size_t size = 0, lines = 0;
    FILE *memory = open_memstream(&text, &size);
    assert(memory);
    print_help(memory, reading, extent);
    fclose(memory);
    for (size_t i = 0; i < size; i++)
        lines += text[i] == '\n';
    free(text);
    return lines;
}

/* Returns the fullest help that fits into HELP_LINES_MAX lines. With --all there is no limit. */
static enum help_extent choose_help_extent(const struct reading *reading)
{
    if (option_wants_full_help(reading->call->argc, reading->call->argv) ||
        count_help_lines(reading, HELP_EVERYTHING) <= HELP_LINES_MAX)
        return HELP_EVERYTHING;
    return count_help_lines(reading, HELP_OWN_OPTIONS) <= HELP_LINES_MAX ? HELP_OWN_OPTIONS
                                                                         : HELP_USUAL_OPTIONS;
}

/* --- all of it --- */

bool command_read(struct command_call *call)
{
    struct reading reading = {.call = call};
    bool help = false;
    call->settings = settings_create();
    list_build(&reading);
    bool good = words_read(&reading, &help);
    if (good && help)
        print_help(stdout, &reading, choose_help_extent(&reading));
    else if (good && read_or_note_sources(&reading) && given_take(&reading) && words_fit(call)) {
        *call->fault.text = '\0'; /* what was passed over */
        node_tell(call->settings);
        return true;
    }
    settings_destroy(&call->settings);
    return false;
}
