
#include "coord/view.h"
#include "sim/base/flags.h"
#include "sim/demo/internal.h"

#define CRASH_VALIDATORS 5   /* they go one at a time */
#define UPGRADE_BLOCK_MS 500 /* sixty blocks prove a chain */

static const char *const chains[] = {[CHAIN_KIRA] = "kira", [CHAIN_DCL] = "dcl", NULL};

static const struct flag_row rows[DEMO_OPTION_COUNT] = {
    [DEMO_CHAIN] = {"chain", "kira|dcl", VALUE_CHOICE, 0, 0, "kira",
                    "which chain it is; default kira"},
    [DEMO_VALIDATORS] = {"validators", "N", VALUE_WHOLE, DEMO_VALIDATORS_MIN, DEMO_VALIDATORS_MAX,
                         "7", "validators, each with a node and an agent; default 7"},
    [DEMO_BLOCK_TIME] = {"block-time", "TIME", VALUE_DURATION, 250, 10000, "1s",
                         "between blocks; default 1s"},
    [DEMO_REBOOT] = {"reboot", "TIME", VALUE_DURATION, 100, 600000, "10s",
                     "how long the work on a stopped node takes; default 10s"},
    [DEMO_CRASH] =
        {"crash", NULL, VALUE_BOOL, 0, 0, NULL,
         "first a validator crashes, and the next refuses to go down\nuntil it is back; five validators by default"},
    [DEMO_UPGRADE] =
        {"upgrade", NULL, VALUE_BOOL, 0, 0, NULL,
         "the chain halts for a new version, and again for one that does\nnot start; KIRA only, "
         "90 seconds, blocks every 500ms and\nfaster in trials"},
    [DEMO_EMERGENCY] =
        {"emergency", NULL, VALUE_BOOL, 0, 0, NULL,
         "the chain halts at an agreed height until the roll call\npasses two thirds; DCL only, "
         "three minutes, blocks every 500ms"},
    [DEMO_DIR] =
        {"dir", "DIR", VALUE_PLAIN_PATH, 0, 0, NULL,
         "a new or empty folder for everything, which is kept;\ndefault: a temporary one, removed "
         "at the end"},
    [DEMO_KEEP] = {"keep", NULL, VALUE_BOOL, 0, 0, NULL, "keep the temporary folder"},
    [DEMO_HTML] = {"html", "FILE", VALUE_PLAIN_PATH, 0, 0, "stagger-demo.html",
                   "the page; default ./stagger-demo.html"},
    [DEMO_HELP] = {"help", NULL, VALUE_BOOL, 0, 0, NULL, "show this text"},
};

static struct flags flags_of(struct demo_options *options)
{
    return (struct flags){"demo",        rows,  DEMO_OPTION_COUNT, options->given, options->number,
                          options->text, chains};
}

/* Refuses what does not go with --emergency, and sets its defaults. */
static bool settle_emergency_options(struct demo_options *options, struct fault *fault)
{
    if (options->given[DEMO_UPGRADE])
        return fault_set(fault, "--emergency: that is a different demo; leave out --upgrade");
    if (options->given[DEMO_CHAIN] && options->number[DEMO_CHAIN] != CHAIN_DCL)
        return fault_set(fault, "--emergency: it is shown on DCL; leave out --chain");
    if (options->given[DEMO_REBOOT])
        return fault_set(fault, "--emergency: restarts take no time there; leave out --reboot");
    if (options->given[DEMO_HTML])
        return fault_set(fault, "--emergency: it has only the live page; leave out --html");
    options->number[DEMO_CHAIN] = CHAIN_DCL;
    if (!options->given[DEMO_BLOCK_TIME])
        options->number[DEMO_BLOCK_TIME] = UPGRADE_BLOCK_MS;
    return true;
}

bool demo_options_read(int argc, char **argv, struct demo_options *options, struct fault *fault)
{
    const char *word;
    uint32_t count;
    const struct flags flags = flags_of(options);
    if (!flags_read(&flags, argc, argv, &word, 0, &count, fault))
        return false;
    if (options->given[DEMO_CRASH] &&
        (options->given[DEMO_UPGRADE] || options->given[DEMO_EMERGENCY]))
        return fault_set(fault,
                         "--crash: that is a different demo; leave out --upgrade and --emergency");
    if (options->given[DEMO_CRASH] && !options->given[DEMO_VALIDATORS])
        options->number[DEMO_VALIDATORS] = CRASH_VALIDATORS;
    if (options->given[DEMO_EMERGENCY])
        return settle_emergency_options(options, fault);
    if (!options->given[DEMO_UPGRADE])
        return true;
    if (options->number[DEMO_CHAIN] != CHAIN_KIRA)
        return fault_set(
            fault, "--upgrade: DCL's chain does not halt for a new genesis; leave out --chain");
    if (options->given[DEMO_REBOOT])
        return fault_set(fault,
                         "--upgrade: no node is restarted in turns there; leave out --reboot");
    if (!options->given[DEMO_BLOCK_TIME])
        options->number[DEMO_BLOCK_TIME] = UPGRADE_BLOCK_MS;
    return true;
}

void demo_usage(FILE *out)
{
    struct demo_options none;
    const struct flags flags = flags_of(&none);
    fputs(
        "usage: stagger demo [OPTIONS]\n\nExamples:\n    stagger demo\n    stagger demo --upgrade\n\n"
        "Runs a network on this machine and installs a new "
        "version on all its nodes, one after another,\nwith an agent next to each validator. Shows "
        "a live table and a live page, and at the end a\nsummary that is checked against the "
        "chain's own blocks. About two minutes; Ctrl-C ends it and\nleaves nothing on the "
        "disk.\n\n",
        out);
    flags_usage(&flags, out);
    fputs(
        "\nTimes are such as 500ms, 2s or 1m. Exit status 0: every line of the summary is ok; 3: one is\n"
        "not; 1: a usage error, or the network did not run. The summary checks that every node was\n"
        "upgraded and every turn has ended, the floor held, no validator in the set missed a block, each\n"
        "pause had a permit, and no validator is still paused. With --upgrade or --emergency, the\n"
        "summary has different checks.\n",
        out);
}
