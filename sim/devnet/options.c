#include "sim/devnet/options.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "proto/chain/chain.h"
#include "proto/genesis/genesis.h"
#include "proto/base/input.h"
#include "proto/base/option.h"
#include "sim/base/flags.h"
#include "sim/devnet/dir.h"

#define COUNT(list) (sizeof(list) / sizeof(list)[0])
#define DAY_MS 86400000
#define PLAIN_BLOCK_MS 250 /* the first turns are drawn after 512 blocks, or 256 of a past */

static const struct flag_row rows[OPTION_COUNT] = {
    [OPTION_CHAIN] = {"chain", CHAIN_CHOICE, VALUE_CHOICE, 0, 0, "kira",
                      "which kind of chain to run; default kira"},
    [OPTION_VALIDATORS] = {"validators", "N", VALUE_WHOLE, 1, DEVNET_NODES_MAX, "7",
                           "how many validators, each with a node; default 7"},
    [OPTION_SENTRIES] = {"sentries", "N", VALUE_WHOLE, 0, DEVNET_NODES_MAX - 1, "0",
                         "further nodes that are not validators, numbered after those; default 0"},
    [OPTION_CHAIN_ID] = {"chain-id", "ID", VALUE_NAME, 1, 50, NULL,
                         "the chain id; default CHAIN-devnet-1, such as kira-devnet-1"},
    [OPTION_MIN_VALIDATORS] =
        {"min-validators", "M", VALUE_WHOLE, 1, 16384, "1",
         "KIRA: the chain's min_validators; on DCL, which has none, the agents'\n"
         "charter.min_validators; default 1"},
    [OPTION_SEATS] = {"seats", "N", VALUE_WHOLE, 1, DEVNET_NODES_MAX, NULL,
                      "KIRA: how many validators have a seat at the start; the others claim\n"
                      "theirs with `node claim`; default all"},
    [OPTION_POOR_SEND] = {"poor-send", "AMOUNT", VALUE_WHOLE, 1, INT64_MAX, NULL,
                          "KIRA: the most that a transaction can send while there are fewer than\n"
                          "min_validators; default 1000000"},
    [OPTION_POOR_MESSAGES] = {"poor-messages", "LIST", VALUE_TEXT, 1, GENESIS_MESSAGES_MAX - 1,
                              NULL,
                              "KIRA: which other messages the chain accepts then, such as\n"
                              "activate,unpause; default: the chain's own list"},
    [OPTION_GUARD] = {"guard", NULL, VALUE_BOOL, 0, 0, NULL,
                      "KIRA: refuse pauses by the number of ACTIVE validators, as KIP_54 says,\n"
                      "not by the number of records, as sekaid does"},
    [OPTION_PROPOSAL_TIME] = {"proposal-time", "TIME", VALUE_SECONDS, 1000, DAY_MS, "5s",
                              "KIRA: how long a vote is open; whole seconds; default 5s"},
    [OPTION_ENACTMENT_TIME] =
        {"enactment-time", "TIME", VALUE_SECONDS, 1000, DAY_MS, "2s",
         "KIRA: from the end of the vote to its effect; whole seconds; default 2s"},
    [OPTION_SIGNED_BLOCKS_WINDOW] =
        {"signed-blocks-window", "N", VALUE_WHOLE, 2, APP_WINDOW_MAX, NULL,
         "cosmos: jail a validator that has missed more than half of the latest\n"
         "N blocks; by default no one is jailed"},
    [OPTION_JAIL_TIME] =
        {"jail-time", "TIME", VALUE_SECONDS, 1000, DAY_MS, "10m",
         "cosmos: from jail to the earliest `node unjail`; whole seconds;\ndefault 10m"},
    [OPTION_SEED] = {"seed", "S", VALUE_WHOLE, 0, UINT64_MAX, NULL,
                     "the same number gives the same keys; default random keys"},
    [OPTION_BASE_PORT] = {"base-port", "P", VALUE_WHOLE, 1024, 65535, NULL,
                          "node N listens on 127.0.0.1:P+N; by default P begins the first free\n"
                          "hundred ports from 26600, and later starts keep it"},
    [OPTION_BLOCK_TIME] = {"block-time", "TIME", VALUE_DURATION, 100, 3600000, "1s",
                           "time between blocks; default 1s, on cosmos 250ms"},
    [OPTION_EMPTY_BLOCKS] = {"empty-blocks", "TIME", VALUE_DURATION, 100, DAY_MS, NULL,
                             "time between empty blocks; default the block time, on DCL 10m"},
    [OPTION_TIMEOUT_PROPOSE] = {"timeout-propose", "TIME", VALUE_DURATION, 50, 3600000, "3s",
                                "how long a block waits for a proposer that is down; default 3s"},
    [OPTION_DIR] = {"dir", "DIR", VALUE_PLAIN_PATH, 0, 0, "devnet",
                    "the devnet's folder; default ./devnet"},
    [OPTION_EXTERNAL_NODES] = {"external-nodes", NULL, VALUE_BOOL, 0, 0, NULL,
                               "run only the chain process; you start the nodes, with\n"
                               "`stagger devnet node run N`"},
    [OPTION_SOFTWARE] = {"software", "VERSION", VALUE_NAME, 1, 40, NULL,
                         "for `node run` and `program`: the version that /abci_info shows. It\n"
                         "also decides which upgrades the node can execute; default v0.4.13 or\n"
                         "1.5.2"},
    [OPTION_HOME] = {"home", "DIR", VALUE_PLAIN_PATH, 0, 0, NULL,
                     "for `node run`: the home where data/upgrade-info.json is written at the\n"
                     "height of a plan; default the node's folder in the devnet"},
    [OPTION_DETACH] = {"detach", NULL, VALUE_BOOL, 0, 0, NULL,
                       "start the devnet in the background, and exit when it runs"},
    [OPTION_HELP] = {"help", NULL, VALUE_BOOL, 0, 0, NULL, "show this text"},
};

const char *devnet_option_name(enum devnet_option option)
{
    assert(option < OPTION_COUNT);
    return rows[option].name;
}

/* --- the words --- */

static bool action_read(const char *word, struct devnet_options *options, struct fault *fault)
{
    static const struct {
        const char *word;
        enum devnet_action action;
    } actions[] = {{"start", DEVNET_START},  {"stop", DEVNET_END},    {"kill", DEVNET_KILL},
                   {"run", DEVNET_RUN},      {"claim", DEVNET_CLAIM}, {"jail", DEVNET_JAIL},
                   {"unjail", DEVNET_UNJAIL}};
    char quoted[INPUT_QUOTE_MAX];
    for (uint32_t i = 0; i < COUNT(actions); i++)
        if (strcmp(word, actions[i].word) == 0) {
            options->action = actions[i].action;
            return true;
        }
    return fault_set(fault,
                     "there is no '%s' for a process; expected start, stop, kill, run or claim",
                     input_quote(word, quoted));
}

static bool node_read(const char *word, struct devnet_options *options, struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    uint64_t node;
    if (!input_whole(word, &node) || node >= DEVNET_NODES_MAX)
        return fault_set(fault, "'%s' is not a node; expected its number, 0 or more",
                         input_quote(word, quoted));
    options->process = (uint32_t)node;
    return true;
}

#define WORDS_MAX 3

static bool words_read(struct devnet_options *options, const char *const *words, uint32_t count,
                       struct fault *fault)
{
    static const struct {
        const char *word;
        uint32_t count; /* with what follows it */
        enum devnet_action action;
    } commands[] = {
        {"stop", 1, DEVNET_STOP}, {"status", 1, DEVNET_STATUS}, {"program", 2, DEVNET_PROGRAM}};
    char quoted[INPUT_QUOTE_MAX];
    bool node = count > 0 && strcmp(words[0], "node") == 0;
    bool chain = count > 0 && strcmp(words[0], "chain") == 0;
    if (count == 0)
        return true;
    options->process = DEVNET_CHAIN;
    for (uint32_t i = 0; i < COUNT(commands); i++)
        if (count == commands[i].count && strcmp(words[0], commands[i].word) == 0) {
            options->action = commands[i].action;
            options->file = count > 1 ? words[1] : NULL;
            return true;
        }
    if (node && count == 3)
        return action_read(words[1], options, fault) && node_read(words[2], options, fault);
    if (chain && count == 2 && strcmp(words[1], "claim") != 0 && !strstr(words[1], "jail"))
        return action_read(words[1], options, fault);
    if (node || chain)
        return fault_set(fault, "expected `stagger devnet %s`",
                         node ? "node start|stop|kill N` or `stagger devnet node run N"
                              : "chain start|stop|kill");
    return fault_set(
        fault,
        "there is no command '%s'%s; expected node, chain, program, status or stop, or options only",
        input_quote(words[0], quoted), count > 1 ? " with what follows it" : "");
}

/* An option that says what an action has no use for. */
static bool uses_check(const struct devnet_options *options, struct fault *fault)
{
    enum chain_kind kind = chain_drivers[options->number[OPTION_CHAIN]]->kind;
    for (uint32_t i = 0; i < OPTION_COUNT; i++) {
        bool kira_only = i >= OPTION_SEATS && i <= OPTION_ENACTMENT_TIME;
        bool node_only = i == OPTION_SOFTWARE || i == OPTION_HOME;
        bool runs_node = options->action == DEVNET_RUN && options->process != DEVNET_CHAIN;
        bool writes = options->action == DEVNET_PROGRAM && i == OPTION_SOFTWARE;
        if (options->given[i] && node_only && !runs_node && !writes)
            return fault_set(fault, "--%s is for `stagger devnet node run N`", rows[i].name);
        if (options->given[i] && options->action != DEVNET_UP && i != OPTION_DIR && !node_only)
            return fault_set(fault, "--%s has no effect here; only --dir has", rows[i].name);
        if (options->given[i] && kind != CHAIN_KIRA &&
            (kira_only || (i == OPTION_MIN_VALIDATORS && kind == CHAIN_OPEN)))
            return fault_set(fault, "--%s is for --chain kira; %s has nothing like it",
                             rows[i].name, kind == CHAIN_DCL ? "DCL" : "a plain chain");
    }
    bool has_window = options->given[OPTION_SIGNED_BLOCKS_WINDOW];
    if (has_window && kind != CHAIN_OPEN)
        return fault_set(fault, "--signed-blocks-window is for --chain cosmos");
    if (options->given[OPTION_JAIL_TIME] && !has_window)
        return fault_set(fault, "--jail-time has no effect without --signed-blocks-window");
    return true;
}

static bool sums_check(struct devnet_options *options, struct fault *fault)
{
    uint64_t *number = options->number;
    enum chain_kind kind = chain_drivers[number[OPTION_CHAIN]]->kind;
    uint64_t nodes = number[OPTION_VALIDATORS] + number[OPTION_SENTRIES];
    if (nodes > DEVNET_NODES_MAX)
        return fault_set(
            fault, "--sentries: with the validators that is %" PRIu64 " nodes; at most %d can run",
            nodes, DEVNET_NODES_MAX);
    if (options->given[OPTION_SEATS] && number[OPTION_SEATS] > number[OPTION_VALIDATORS])
        return fault_set(fault,
                         "--seats: %" PRIu64 " is above the %" PRIu64 " validators; choose a lower "
                         "one",
                         number[OPTION_SEATS], number[OPTION_VALIDATORS]);
    if (kind == CHAIN_OPEN && !options->given[OPTION_BLOCK_TIME])
        number[OPTION_BLOCK_TIME] = PLAIN_BLOCK_MS;
    if (!options->given[OPTION_EMPTY_BLOCKS])
        number[OPTION_EMPTY_BLOCKS] = kind == CHAIN_DCL && number[OPTION_BLOCK_TIME] < 600000
                                          ? 600000
                                          : number[OPTION_BLOCK_TIME];
    if (options->given[OPTION_BASE_PORT] && number[OPTION_BASE_PORT] + nodes - 1 > 65535)
        return fault_set(fault,
                         "--base-port: %s and the %" PRIu64
                         " nodes' ports above it pass 65535; choose a lower one",
                         options->text[OPTION_BASE_PORT], nodes);
    return true;
}

static struct flags flags_of(struct devnet_options *options)
{
    return (struct flags){"devnet",        rows,          OPTION_COUNT, options->given,
                          options->number, options->text, chain_names};
}

bool devnet_options_read(int argc, char **argv, struct devnet_options *options, struct fault *fault)
{
    const char *words[WORDS_MAX];
    uint32_t count;
    *options = (struct devnet_options){.action = DEVNET_UP};
    const struct flags flags = flags_of(options);
    if (!flags_read(&flags, argc, argv, words, WORDS_MAX, &count, fault))
        return false;
    if (options->given[OPTION_HELP]) {
        options->action = DEVNET_HELP;
        return true;
    }
    return words_read(options, words, count, fault) && uses_check(options, fault) &&
           sums_check(options, fault);
}

void devnet_usage(FILE *out, bool is_full)
{
    static const char examples[] = "    stagger devnet --validators 7 --dir mynet --detach\n"
                                   "    stagger devnet stop --dir mynet\n"
                                   "    stagger devnet --chain cosmos --block-time 500ms\n";
    fputs("usage: stagger devnet [OPTIONS]                      start a devnet, or continue one\n"
          "       stagger devnet stop|status [--dir DIR]\n"
          "       stagger devnet node start|stop|kill N [--dir DIR]\n"
          "       stagger devnet node claim N [--dir DIR]\n"
          "       stagger devnet node jail|unjail N [--dir DIR]\n"
          "       stagger devnet chain start|stop|kill [--dir DIR]\n"
          "       stagger devnet node run N [--dir DIR] [--software VERSION] [--home DIR]\n"
          "       stagger devnet program FILE [--dir DIR] [--software VERSION]\n\n",
          out);
    fprintf(
        out,
        "Examples:\n%s\n"
        "Runs a KIRA, DCL or Cosmos network on this machine, with an RPC for every validator.\n\n",
        examples);
    for (uint32_t i = 0; i < OPTION_COUNT; i++)
        if (is_full || i == OPTION_HELP || option_is_used_in(examples, rows[i].name))
            option_help(out, rows[i].name, rows[i].argument, rows[i].about);
    fputs(
        "\n`stop` sends SIGTERM, `kill` SIGKILL. `node run` runs one node in the foreground. `node claim` claims\n"
        "a seat for its validator (--seats). `program` writes a script that does what sekaid or dcld does with a\n"
        "node's home. Ctrl-C stops the whole devnet; the next start continues it. Times are such as 500ms, 2s or\n"
        "10m.\n",
        out);
    if (!is_full)
        option_print_full_help_hint(out, "devnet");
}
