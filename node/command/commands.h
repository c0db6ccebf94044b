/* The commands of node/. Each is a row that says what it takes, where that goes, and what it does:
 *
 *     struct wishes { bool json; const char *to; };
 *     static const struct command_option options[] = {
 *         {"json", NULL, "print JSON", .at = offsetof(struct wishes, json)},
 *         {"to", "NAME", "who gets it", .at = offsetof(struct wishes, to)},
 *         {0}};
 *     static const struct command_input input = {.options = options, .wishes = sizeof(struct wishes), .rights = COMMAND_AS_CALLER};
 *     const struct command command_greet = {"greet", "Greets people.", greet, .input = &input};
 *
 * Errors are one line on standard error, "stagger COMMAND: ...".
 */
#ifndef STAGGER_NODE_COMMANDS_H
#define STAGGER_NODE_COMMANDS_H

#include <czmq.h>
#include <jansson.h>
#include <stddef.h>
#include <stdio.h>

#include "node/base/exit_status.h"
#include "node/base/stderr.h"
#include "node/base/wake.h"
#include "node/settings/settings.h"

#define COMMAND_WORDS_MAX 64
#define COMMAND_FAMILY_MAX 12

/* An option of a command's own, as in option.h. What it is given goes to `at` in the command's
 * wishes: a switch sets a bool, a text is kept (a const char *, borrowed from the command line). With
 * a rule a number is a uint64_t, and of a choice the word is kept. Anything else is read by `take`,
 * which gets that place. */
struct command_option {
    const char *name, *argument, *help; /* {0} ends the list */
    size_t at;
    bool (*take)(void *at, const char *value, struct fault *fault);
    uint32_t only; /* for commands with one of these bits; 0: for all that share the list */
    bool many;
    struct value_rule rule;
};

/* As whom a command works when root has typed it. Whatever is chosen, a configuration that another user can write is obeyed as that user,
 * unless the command only asks. There is no default: command_do() stops at a command that leaves this out. */
enum command_rights {
    COMMAND_RIGHTS_UNSET,
    COMMAND_AS_CALLER, /* it touches nothing of a node but the files that the caller names */
    COMMAND_AS_ROOT,   /* it installs things, and lowers itself for each file of a user */
    COMMAND_LOWERED, /* as the home's owner, and root only for what the configuration names: keys, sockets, commands */
    COMMAND_AS_AGENT,      /* as the agent's user for good; where that is root, COMMAND_LOWERED */
    COMMAND_AS_HOME_OWNER, /* as the home's owner for good */
    COMMAND_AS_PROGRAM_OWNER, /* as the user who controls the program that it runs, and root only for the files that the caller names */
};

/* What a command needs beyond its rights. Zeros are nothing. */
struct command_needs {
    const char *file;    /* named by the caller, and opened first (node/base/named.h) */
    const char *program; /* for COMMAND_AS_PROGRAM_OWNER */
    bool root;           /* it needs root for a while, so the rights are only lowered */
    bool backups;        /* it writes to process.backup_dir */
    bool binaries;       /* it writes to cosmovisor's folders */
    bool only_asks;      /* with these options it is like a command with `only_asks` */
    bool no_data;        /* it changes no data, so it makes no difference as whom the node runs */
};

struct command_call;

/* What is read before a command begins; several may share it. */
struct command_input {
    const struct command_option *options;
    const enum setting *settings; /* {FROM, UP_TO, LAST, ANOTHER, ..., SETTING_COUNT}; NULL: none */
    size_t wishes;                /* their size */
    void (*clear)(void *wishes);  /* what they own, even if the command line was wrong; or NULL */
    bool bare;                    /* neither files nor the environment are read */
    /* Who may not read the installed configuration does without it: the command is about a network, or files of his own. */
    bool for_all;
    bool signs; /* with --node and no key of its own, it signs for the installed configuration */
    bool writes_config; /* --config names a file that it writes, and that is not read */
    bool
        reports_unread; /* it runs with the defaults if the settings cannot be read: see `unread` */
    enum command_rights rights;
    struct command_needs (*list_needs)(const struct command_call *call); /* or NULL */
    /* Runs a different command first, which settles its own rights, and returns its exit status; or NULL. */
    int (*run_before)(struct command_call *call);
};

#define UP_TO ((enum setting)(SETTING_COUNT + 1)) /* all from the one before to the one after */

struct command_call {
    const struct command *command;
    int argc;
    char **argv;
    void *wishes;   /* zeros, and what the options say */
    uint64_t given; /* a bit for each of the input's options */
    struct settings *settings;
    const char *config; /* NULL: nobody names one */
    char *words[COMMAND_WORDS_MAX];
    int word_count;
    struct fault unread;    /* why the settings cannot be read, for a command that reports that */
    bool has_unread_advice; /* that ends with what to type */
    struct fault fault;     /* becomes a line when the command fails; "": it has said why */
};

struct command {
    const char *name; /* "keys add" */
    const char *about;
    int (*run)(struct command_call *call);
    const struct command_input *input;
    uint32_t bit;        /* which of the options are for it */
    const char *operand; /* "NAME": the words that are no options, */
    int least, most;     /* and how many of them there are */
    /* It changes nothing, and tells only its caller what it reads. So no one gains by it, and the rights step never refuses it. */
    bool only_asks;
    /* Instead of all but the name: commands with a first word in common. */
    const struct command_family *family;
};

/* The whole of a command: options, the work, whose fault becomes a line, and whether all that was
 * printed has arrived. */
int command_do(const struct command *command, int argc, char **argv);

/* The first part of it, also for who reads the same options again: command, line and wishes of the
 * call are given. False with a fault; without one it has shown the help. Then there are no settings. */
MUST_CHECK bool command_read(struct command_call *call);

/* The step between reading and working: gives the process the rights that the command's input names. False with a fault: they cannot be
 * had, and the command must not begin. */
MUST_CHECK bool command_settle_rights(struct command_call *call);

/* Prints a note if the command has failed for lack of rights that root has given up: as whom it has worked, why, and what changes that. */
void command_explain_rights(const struct command_call *call);

/* Takes the value of an option, as it was given on the command line, into wishes. */
MUST_CHECK bool options_take(const struct command_option *option, void *wishes, const char *value,
                             struct fault *fault);

/* A `take` for texts that say nothing when they are empty. */
bool take_filled(void *at, const char *value, struct fault *fault);

/* Sets the fault; returns the status. */
__attribute__((format(printf, 3, 4))) int command_fail(struct command_call *call,
                                                       enum command_status status,
                                                       const char *format, ...);

/* The work in a process and a folder of its own, of which nothing is left (genesis/scratch.h);
 * `lacking` is the status if they cannot be made. */
int command_scratch(struct command_call *call,
                    int (*work)(struct command_call *call, const char *folder),
                    enum command_status lacking);

/* A line, whose text from outside is made harmless. */
__attribute__((format(printf, 2, 3))) void print_line(FILE *out, const char *format, ...);

/* A line of UTF-8; json_print() writes ASCII. Takes the reference. */
void json_line(json_t *value, FILE *out);

struct command_family {
    const char *begin, *end;    /* of the help, around the list */
    int columns;                /* for the names */
    const char *kind;           /* what one is called: "verb" */
    const char *expected;       /* what is said instead when there is no such one */
    const struct command *rows; /* {0} ends them; their summary is the first sentence; or else */
    struct {
        const struct command *command;
        const char *summary; /* "": it is not for people */
    } list[COMMAND_FAMILY_MAX];
};

/* The command of the family that argv[1] names; NULL: none. */
const struct command *command_of(const struct command *family, int argc, char **argv);

/* --- for the table in main.c; argv[0] is the command's own name --- */

int command_keys(int argc, char **argv);
int command_run(int argc, char **argv);
int command_status(int argc, char **argv);
int command_tx(int argc, char **argv);
int command_watch(int argc, char **argv);

extern const struct command command_backup, command_cancel, command_chain, command_check,
    command_explain, command_forget, command_genesis, command_gossip_key, command_history,
    command_hold, command_host, command_notify, command_ok_to_stop, command_pause, command_reboot,
    command_replay, command_rollback, command_setup, command_signing_state, command_turns,
    command_unfreeze, command_unhold, command_unpause, command_upgrade, command_wait,
    genesis_rollback, genesis_update;

#endif
