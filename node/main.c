/* The command table: the one file that sees both shells, node/ and sim/. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/setup/program.h"
#include "node/history/history.h"
#include "proto/base/input.h"
#include "proto/base/option.h"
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

/* A row has one of three ways to work. The first two have their rights set by command_do(), as the command's input says. */
static const struct row {
    const char *name;
    const char *about;
    const struct command *command;
    int (*run)(
        int argc,
        char **argv); /* looks at the line, and calls command_do(); argv[0] is its own name */
    int (*run_as_caller)(int argc, char **argv); /* touches nothing of a node or an agent */
} rows[] = {
    {"chain", "inspect a network: status, validators, upgrade plan, properties",
     .command = &command_chain},
    {"setup", "find the node on this host and write the agent's configuration",
     .command = &command_setup},
    {"run", "run the agent, next to one node", .run = command_run},
    {"status", "what is wrong, what to type, and what the agent is doing", .run = command_status},
    {"check", "go through this host once: settings, node, key, backup, alerts",
     .command = &command_check},
    {"ok-to-stop", "check whether a turn could start now", .command = &command_ok_to_stop},
    {"pause", "begin a maintenance of the node when its turn comes", .command = &command_pause},
    {"unpause", "end the maintenance, and let the validator sign again",
     .command = &command_unpause},
    {"reboot", "restart the node (not the host) when its turn comes", .command = &command_reboot},
    {"rollback", "undo the latest patch", .command = &command_rollback},
    {"host", "pause all agents of this host, reboot it, and let them return",
     .command = &command_host},
    {"cancel", "cancel a restart, or a pause that is waiting for its turn",
     .command = &command_cancel},
    {"hold", "start no turns until `stagger unhold`", .command = &command_hold},
    {"unhold", "allow turns again", .command = &command_unhold},
    {"unfreeze", "allow turns although other validators are overdue", .command = &command_unfreeze},
    {"forget", "start from scratch, for a different chain or validator key",
     .command = &command_forget},
    {"signing-state", "choose the signing state, after a snapshot or a reset",
     .command = &command_signing_state},
    {"explain", "what happened in the last turn or upgrade", .command = &command_explain},
    {"history", "who has asked for what, how it ended, and what it has cost",
     .command = &command_history},
    {"wait", "wait until this validator is out, back, done or idle", .command = &command_wait},
    {"notify", "show who gets which alerts; --test sends a test message",
     .command = &command_notify},
    {"gossip-key", "print what other agents need to connect to this one",
     .command = &command_gossip_key},
    {"keys", "create, import, list and delete account keys", .run = command_keys},
    {"backup", "list, make and restore backups of the node's data", .command = &command_backup},
    {"upgrade", "upgrades that halt the chain: what comes, who is ready, what to do",
     .command = &command_upgrade},
    {"genesis", "make, check and compare genesis files", .command = &command_genesis},
    {"update-genesis", "the same as `stagger genesis update`", .command = &genesis_update},
    {"rollback-genesis", "the same as `stagger genesis rollback`", .command = &genesis_rollback},
    {"tx", "send one transaction, or sign it offline", .run = command_tx},
    {"replay", "repeat an agent's decisions from its journal, to check them",
     .command = &command_replay},
    {"turns", "whose turn it is, computed from a node's blocks", .command = &command_turns},
    {"watch", "show a network on a live page, or all your agents in one view",
     .run = command_watch},
    {"sim", "simulate the upgrade of a whole network", .run_as_caller = command_sim},
    {"devnet", "run a whole network on this machine", .run_as_caller = devnet_main},
    {"demo", "watch a network install a new version, one node after another",
     .run_as_caller = demo_main},
    {"--help", "show an overview; with --all, this list", .run_as_caller = command_help},
    {"--version", "the version and its commit; --json adds the libraries",
     .run_as_caller = command_version},
};

#define ROW_COUNT (sizeof rows / sizeof rows[0])

/* Standard output may be a full disk or a closed pipe: known only after the last byte. */
static int written(void)
{
    return fflush(stdout) == 0 && !ferror(stdout) ? 0 : 1;
}

/* It fits a terminal of 80 by 24. */
static const char overview[] =
    "usage: stagger COMMAND [OPTIONS]\n"
    "\n"
    "Every day:\n"
    "  setup     install on this host   sudo stagger setup --start\n"
    "  check     go through the host    stagger check\n"
    "  status    see what happens now   stagger status\n"
    "  reboot    patch, in its turn     stagger reboot --to v2 --file ./noded\n"
    "  rollback  undo that patch        stagger rollback\n"
    "  upgrade   prepare for a halt     stagger upgrade prepare --name v3 --file ./v3\n"
    "  pause     begin a maintenance    stagger pause --reason 'a new disk' --wait\n"
    "  unpause   end it                 stagger unpause --wait\n"
    "With --dry-run, reboot, rollback, upgrade prepare and pause only list the steps.\n"
    "\n"
    "To look:     explain, history, watch, chain, turns, replay\n"
    "Turns:       cancel, hold, unhold, unfreeze, wait, ok-to-stop, host\n"
    "The agent:   run, notify, gossip-key, forget\n"
    "Data, keys:  backup, signing-state, keys\n"
    "KIRA, DCL:   tx, genesis\n"
    "To try:      demo, devnet, sim\n"
    "\n"
    "`stagger COMMAND --help` shows examples and options.\n"
    "`stagger --help --all` describes every command; see also `stagger --version`.";

static int command_help(int argc, char **argv)
{
    if (argc < 2 || strcmp(argv[1], "--all") != 0) {
        puts(overview);
        return written();
    }
    puts("usage: stagger COMMAND [OPTIONS]\n");
    for (size_t i = 0; i < ROW_COUNT; i++)
        printf("  %-16s %s\n", rows[i].name, rows[i].about);
    puts("\n`stagger COMMAND --help` shows examples and the usual options of a command.\n"
         "`stagger COMMAND --help --all` lists all its options.");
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
    return sim_main(argc, argv, history_read_blocks);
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

/* Returns the command that does the task of this name, or NULL. It is only a hint, since each
 * command is to have one name. */
static const char *find_command_for_task(const char *word)
{
    static const char *const tasks[][2] = {
        {"install", "sudo stagger setup --start"},
        {"patch", "stagger reboot --to NAME --file FILE"},
        {"update", "stagger reboot --to NAME --file FILE"},
        {"restart", "stagger reboot"},
        {"undo", "stagger rollback"},
        {"prepare", "stagger upgrade prepare --name NAME --file FILE"},
        {"maintain", "stagger pause --reason TEXT --wait"},
        {"maintenance", "stagger pause --reason TEXT --wait"},
    };
    for (size_t i = 0; i < sizeof tasks / sizeof *tasks; i++)
        if (strcasecmp(word, tasks[i][0]) == 0)
            return tasks[i][1];
    return NULL;
}

/* What was waited for in vain is no mistake of who typed the command. */
static int status_of(int status)
{
    return status == 1 && input_was_late() ? 3 : status;
}

static int run_row(const struct row *row, int argc, char **argv)
{
    if (row->command)
        return command_do(row->command, argc, argv);
    return row->run ? row->run(argc, argv) : row->run_as_caller(argc, argv);
}

int main(int argc, char **argv)
{
    char quoted[INPUT_QUOTE_MAX];
    if (argc < 2) {
        fputs("stagger: no command given; `stagger --help` lists them\n", stderr);
        return 1;
    }
    if (argc > 2 && strcmp(argv[1], "help") == 0 &&
        strcmp(argv[2], "--all") != 0) { /* "help tx pause" is "tx pause --help" */
        memmove(argv + 1, argv + 2, (size_t)(argc - 2) * sizeof *argv);
        argv[argc - 1] = "--help";
    }
    if (argc > 2 && strcmp(argv[1], "--all") == 0 && option_is_help(argv[2])) {
        argv[1] = "--help";
        argv[2] = "--all";
    }
    node_options_set_unit_reader(node_read_unit_command);
    const char *name = usual_name(argv[1]);
    struct input_nearest nearest = {name, NULL, 0};
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (strcmp(name, rows[i].name) == 0)
            return status_of(run_row(&rows[i], argc - 1, argv + 1));
        input_nearest_offer(&nearest, rows[i].name);
    }
    const char *command = find_command_for_task(name);
    if (command)
        fprintf(stderr, "stagger: there is no command '%s'; for that task, run `%s`\n",
                input_quote(name, quoted), command);
    else
        fprintf(stderr, "stagger: there is no command '%s'%s; `stagger --help` lists them\n",
                input_quote(name, quoted), input_hint(&nearest).text);
    return 1;
}
