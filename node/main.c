/* The command table: the one file that sees both shells, node/ and sim/. */
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/setup/program.h"
#include "node/stretch/stretch.h"
#include "proto/base/input.h"
#include "sim/demo/demo.h"
#include "sim/devnet/devnet.h"
#include "sim/run/sim.h"

#ifdef NDEBUG
#error "assertions are part of stagger and stay on in every build; do not define NDEBUG"
#endif

extern const char stagger_commit[];              /* made by node/package/commit.cmake */
extern const char *const stagger_libraries[][2]; /* name, version; by libraries.cmake */

static int command_help(int argc, char **argv);
static int command_version(int argc, char **argv);
static int command_sim(int argc, char **argv);

static const struct row {
    const char *name;
    const char *about;
    const struct command *command;
    int (*run)(int argc, char **argv); /* or this; argv[0] is its own name */
} rows[] = {
    {"chain", "inspect a network: status, validators, upgrade plan, properties", &command_chain,
     NULL},
    {"setup", "find the node on this host and write the agent's configuration", &command_setup,
     NULL},
    {"run", "run the agent, next to one validator's node", NULL, command_run},
    {"status", "what is wrong, what to type, and what the agent is doing", NULL, command_status},
    {"ok-to-stop", "check whether a turn could start now", &command_ok_to_stop, NULL},
    {"pause", "take this validator out of the set for maintenance", &command_pause, NULL},
    {"unpause", "end the maintenance and return the validator to the set", &command_unpause, NULL},
    {"reboot", "restart the node (not the host) when its turn comes", &command_reboot, NULL},
    {"cancel", "cancel a restart, or a pause that is waiting for its turn", &command_cancel, NULL},
    {"hold", "start no turns until `stagger unhold`", &command_hold, NULL},
    {"unhold", "allow turns again", &command_unhold, NULL},
    {"unfreeze", "allow turns although other validators are overdue", &command_unfreeze, NULL},
    {"forget", "start from scratch, for a different chain or validator key", &command_forget, NULL},
    {"signing-state", "choose the signing state, after a snapshot or a reset",
     &command_signing_state, NULL},
    {"explain", "what the agent has decided, and why", &command_explain, NULL},
    {"wait", "wait until this validator is out, back, done or idle", &command_wait, NULL},
    {"notify", "show who gets which alerts; --test sends a test message", &command_notify, NULL},
    {"gossip-key", "print what other agents need to connect to this one", &command_gossip_key,
     NULL},
    {"keys", "create, import, list and delete account keys", NULL, command_keys},
    {"backup", "list, make and restore backups of the node's data", &command_backup, NULL},
    {"upgrade", "upgrades that halt the chain: what comes, who is ready, what to do",
     &command_upgrade, NULL},
    {"genesis", "make, check and compare genesis files", &command_genesis, NULL},
    {"update-genesis", "the same as `stagger genesis update`", &genesis_update, NULL},
    {"rollback-genesis", "the same as `stagger genesis rollback`", &genesis_rollback, NULL},
    {"tx", "send one transaction, or sign it offline", NULL, command_tx},
    {"replay", "repeat an agent's decisions from its journal, to check them", &command_replay,
     NULL},
    {"turns", "whose turn it is, computed from a node's blocks", &command_turns, NULL},
    {"watch", "show a network on a live page; needs no agent", NULL, command_watch},
    {"sim", "simulate the upgrade of a whole network", NULL, command_sim},
    {"devnet", "run a whole network on this machine", NULL, devnet_main},
    {"demo", "watch a network install a new version, one node after another", NULL, demo_main},
    {"--help", "show this list", NULL, command_help},
    {"--version", "the version and its commit; --json adds the libraries", NULL, command_version},
};

#define ROW_COUNT (sizeof rows / sizeof rows[0])

/* Standard output may be a full disk or a closed pipe: known only after the last byte. */
static int written(void)
{
    return fflush(stdout) == 0 && !ferror(stdout) ? 0 : 1;
}

static int command_help(int argc, char **argv)
{
    (void)argc;
    (void)argv;
    puts("usage: stagger COMMAND [OPTIONS]\n");
    for (size_t i = 0; i < ROW_COUNT; i++)
        printf("  %-16s %s\n", rows[i].name, rows[i].about);
    puts("\n`stagger COMMAND --help` lists the options of a command.");
    return written();
}

static void version_json(void)
{
    json_t *libraries = json_array();
    for (size_t i = 0; stagger_libraries[i][0]; i++)
        json_array_append_new(libraries, json_pack("{s:s, s:s}", "name", stagger_libraries[i][0],
                                                   "version", stagger_libraries[i][1]));
    json_print(json_pack("{s:s, s:s, s:b, s:o}", "version", STAGGER_VERSION, "commit",
                         stagger_commit, "portable", STAGGER_PORTABLE, "libraries", libraries));
}

static int command_version(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--json") == 0) {
        version_json();
        return written();
    }
    printf("stagger " STAGGER_VERSION " (commit %s)\n", stagger_commit);
    return written();
}

/* A real chain's past is read by one shell and shown by the other. */
static int command_sim(int argc, char **argv)
{
    return sim_main(argc, argv, stretch_read);
}

/* What other programs call it. */
static const char *usual_name(const char *name)
{
    static const char *const others[][2] = {
        {"help", "--help"}, {"-h", "--help"}, {"version", "--version"}, {"-V", "--version"}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(name, others[i][0]) == 0)
            return others[i][1];
    return name;
}

/* What was waited for in vain is no mistake of who typed the command. */
static int status_of(int status)
{
    return status == 1 && input_was_late() ? 3 : status;
}

int main(int argc, char **argv)
{
    char quoted[INPUT_QUOTE_MAX];
    if (argc < 2) {
        fputs("stagger: no command given; `stagger --help` lists them\n", stderr);
        return 1;
    }
    if (argc > 2 && strcmp(argv[1], "help") == 0) { /* "help tx pause" is "tx pause --help" */
        memmove(argv + 1, argv + 2, (size_t)(argc - 2) * sizeof *argv);
        argv[argc - 1] = "--help";
    }
    said_units_by(node_unit_tell);
    const char *name = usual_name(argv[1]);
    struct input_nearest nearest = {name, NULL, 0};
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (strcmp(name, rows[i].name) == 0)
            return status_of(rows[i].command ? command_do(rows[i].command, argc - 1, argv + 1)
                                             : rows[i].run(argc - 1, argv + 1));
        input_nearest_offer(&nearest, rows[i].name);
    }
    fprintf(stderr, "stagger: there is no command '%s'%s; `stagger --help` lists them\n",
            input_quote(name, quoted), input_hint(&nearest).text);
    return 1;
}
