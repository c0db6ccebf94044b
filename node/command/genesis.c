/* `stagger genesis COMMAND`: the table of subcommands, and the reading of their input files. */
#include "node/command/genesis.h"

#include "node/base/rights.h"

static const struct command_family family = {
    .begin = "usage: stagger genesis COMMAND [OPTIONS]\n\nTakes the state of a network to the next "
             "version or chain id.\n",
    .end = "\n`stagger genesis COMMAND --help` lists the options of a command.",
    .columns = 9,
    .expected = "expected a command, such as update, check or digest",
    .list = {{&genesis_check, "try a genesis file with the binary that will run it"},
             {&genesis_rehearse, "run an exported state on local nodes"},
             {&genesis_update, "turn an exported state into the genesis of the next version"},
             {&genesis_rollback, "turn it into a genesis for the old version, without the plan"},
             {&genesis_diff, "compare two states"},
             {&genesis_digest, "print the SHA-256 of a genesis file and of its contents"}}};

const struct command command_genesis = {"genesis", .family = &family};

struct state *genesis_open_named(const char *path, struct fault *fault)
{
    RIGHTS_FOR(path);
    return state_open(path, fault);
}

bool genesis_read_named_plan(const char *path, struct genesis_plan_file *plan, struct fault *fault)
{
    RIGHTS_FOR(path);
    return genesis_plan_read_file(path, plan, fault);
}

bool genesis_load_named_rules(struct rules *rules, const char *folder, struct fault *fault)
{
    RIGHTS_FOR(folder);
    return rules_load(rules, folder, fault);
}
