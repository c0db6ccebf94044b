/* Carries out `stagger setup --start` and `--give-back`, by the rules of coord/takeover.h. This is
 * the only place in which `setup` starts or stops anything.
 *
 *     setup_takeover.c   the two commands: which goal, what is undone, what is printed
 *     takeover_facts.c   looks at units, processes and the agent's records; asks the start gate
 *     takeover_steps.c   each step as a sentence, as a line for a shell, and as an action
 *     takeover_chain.c   asks the node and the other nodes
 *     takeover_need.c    asks the stop gate whether the chain can spare the node
 *     takeover_wait.c    watches the node and its new service after the steps
 */
#ifndef STAGGER_NODE_COMMAND_TAKEOVER_H
#define STAGGER_NODE_COMMAND_TAKEOVER_H

#include "coord/takeover.h"
#include "coord/stop.h"
#include "node/agent/records.h"
#include "node/chain/session.h"
#include "node/setup/handover.h"
#include "node/setup/node_unit.h"

struct takeover {
    const struct host *host;
    const struct settings *settings; /* as the agent reads them */
    const char *config;
    char service[SETTINGS_SERVICE_MAX], agent_unit[HOST_WORD_MAX]; /* "stagger", and its unit */
    json_t *units; /* owned; the names of takeover_facts.units */
    /* The node that moves. Its home is "" if it stays where it is. */
    struct host_node node;
    bool has_transient_unit; /* node.unit is one, or was until it was stopped */
    bool is_dry, is_quiet;
    json_t *steps;           /* borrowed; gains a sentence for each step */
    struct settings *asked;  /* owned; those of the session */
    struct session *session; /* owned; NULL for a tree of files */

    /* These are from the latest look at the host. */
    struct takeover_facts facts;
    enum records_work work;
    bool is_restart_on_trial; /* a trial without a new version, which no status shows */
    enum start_answer answer;
    pid_t other_pid;            /* of a node that no agent has started; 0: none runs */
    struct node_script script;  /* that has started that node, and ends with it */
    char binary[HOST_PATH_MAX]; /* the unit's, if it is to be replaced */

    bool signs_elsewhere; /* by the blocks of other nodes */
    bool has_looked;
    bool has_changed_files;   /* since systemd last read them */
    bool has_restarted_agent; /* so it has the present settings, whatever the clock says */
    int64_t started_s;        /* Unix time of the latest start of a service, or of this command */
    int64_t began_ms;         /* zclock_mono() before this command's first step; 0: none yet */
    int64_t answered_ms;      /* and when the node has first answered after the steps */
    int64_t first_height, last_height; /* of the node before the steps, and after them */
    struct takeover_past past;
    int past_file; /* keeps `past` across a kill, and is the lock of both commands; -1: none */
    bool has_past; /* a step has stopped or started the node, in this command or a killed one */
};

/* --- takeover_facts.c --- */

/* Fills in the facts. Fails if systemd cannot be asked, or the unit would lose the version. */
MUST_CHECK bool takeover_look(struct takeover *takeover, enum takeover_goal goal,
                              struct fault *fault);
/* Looks for a node that no agent has started, and sets `other_pid` and `script`. */
void takeover_find_other_node(struct takeover *takeover);
/* Writes the path of the file that the agent's node keeps locked, and returns it. */
const char *takeover_name_pid_file(const struct takeover *takeover, char path[HOST_PATH_MAX]);
bool takeover_runs_agents_node(const struct takeover *takeover);
/* Returns the status of the running agent, which the caller frees, or NULL. */
json_t *takeover_ask_agent(const struct takeover *takeover);

/* --- takeover_steps.c --- */

#define TAKEOVER_TEXT_MAX 2000

const char *takeover_describe_step(const struct takeover *takeover, struct takeover_step step,
                                   char text[TAKEOVER_TEXT_MAX]);
/* Writes the line that does the step in a shell. It needs neither this program nor its units. */
const char *takeover_format_step(const struct takeover *takeover, struct takeover_step step,
                                 char line[TAKEOVER_TEXT_MAX]);
MUST_CHECK bool takeover_run_step(struct takeover *takeover, struct takeover_step step,
                                  struct fault *fault);
/* Prints a line of progress at once, unless the command prints JSON. */
__attribute__((format(printf, 2, 3))) void takeover_say(const struct takeover *takeover,
                                                        const char *format, ...);

/* --- takeover_chain.c --- */

/* Returns false if the node does not answer. */
bool takeover_ask_node(const struct takeover *takeover, struct reply_status *status);
/* Returns whether one of the node's last three commits above this height has its vote. */
bool takeover_has_signed(const struct takeover *takeover, const struct reply_status *status,
                         int64_t above);
struct takeover_past takeover_read_past(const struct takeover *takeover);
/* Returns whether the latest blocks of any node have a vote of the key that this host has not
 * made. */
bool takeover_see_second_signer(const struct takeover *takeover);

/* --- takeover_need.c --- */

struct setup;
/* Checks that the node can be stopped now. If the chain would halt for that, the operator is asked
 * where he can be, and `setup` keeps his yes. */
MUST_CHECK bool takeover_check_stop(const struct takeover *takeover, struct setup *setup,
                                    struct fault *fault);

/* --- takeover_wait.c --- */

/* Waits until the outcome is known. `why` then describes it. */
enum takeover_outcome takeover_wait(struct takeover *takeover, enum takeover_goal goal,
                                    struct fault *why);

#endif
