/* `stagger upgrade COMMAND`: the table of subcommands for upgrades that halt the chain. */
#include "node/command/upgrade.h"

static const struct command_family family = {
    .begin = "usage: stagger upgrade COMMAND [OPTIONS]\n\nUpgrades that halt the chain.\n",
    .end = "\n`stagger upgrade COMMAND --help` lists the options of a command.",
    .columns = 8,
    .expected = "expected a command",
    .list = {
        {&upgrade_status, "what comes, whether this node is ready, and who is not"},
        {&upgrade_history, "which versions were tried, and how that ended"},
        {&upgrade_run, "take this host through it in the foreground, without a service"},
        {&upgrade_go, "confirm it, on KIRA if upgrade.mode is ask"},
        {&upgrade_give_up, "KIRA: abandon this attempt, if enough of the others do too"},
        {&upgrade_retry, "KIRA: try this attempt again, with a different binary or repaired data"},
        {&upgrade_trust,
         "KIRA: start with this node's genesis although others have a different one"},
        {&upgrade_prepare,
         "put the binary of an upgrade in place; with --height, schedule it here"},
        {&upgrade_cancel, "drop the upgrade that `prepare --height` has scheduled"},
        {&upgrade_rehearse, "KIRA: try it with today's state, while the node keeps running"},
        {&upgrade_step, ""}}};

const struct command command_upgrade = {"upgrade", .family = &family};
