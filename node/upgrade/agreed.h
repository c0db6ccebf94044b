/* Carries out an upgrade at a height that the validators have agreed on without a plan on the
 * chain. Nothing stops the old version there but the node's own setting `halt-height`.
 *
 *     stagger upgrade prepare --name v2 --height 500
 *       |
 *       v
 *     the record  --> suspend the supervisor's restarts --> app.toml --> an ordinary turn --> armed
 *                                                                                              |
 *     it signs <-- START <-- app.toml as before <-- backup, install <-- STOP <-- the node halts <+
 *                  \________________________ at_height.c, as for a voted plan ______________/
 *
 * If no turn comes in time, node/agent/arming.h restarts the node without one.
 *
 * Each file calls only those below it:
 *
 *     agreed_request.c   the operator's commands, and the plans that are refused
 *     agreed.c           keeps app.toml, the supervisor and the turn in line with the record
 *     agreed_start.c     the evidence on which the old version can start (coord/announced.h)
 *     agreed_host.c      what on this host stands against arming
 *     agreed_node.c      watches the node: its heights, its output, the height that it reports
 *     agreed_commit.c    takes each change into the file, the log and the history
 *     agreed_report.c    the status
 *     agreed_record.h    what is stored, the rules, and their invariants
 *
 * Every poll compares what is with what should be, and so does every start of the node. So it does
 * not matter where an agent was killed, or whether a restore or a new version has replaced
 * app.toml. */
#ifndef STAGGER_NODE_UPGRADE_AGREED_H
#define STAGGER_NODE_UPGRADE_AGREED_H

#include <jansson.h>

#include "node/state/state.h"
#include "node/upgrade/agreed_record.h"

/* --- the operator's commands; each returns the answer --- */

/* Takes or moves the plan, or with `only_checks` says whether it would. The refusal "asking" means
 * that the agent is looking at the node first: ask again in a moment. */
json_t *agreed_take_plan(struct agent *agent, const char *name, uint64_t height, bool stays_down,
                         bool only_checks);
json_t *agreed_cancel(struct agent *agent);
/* Returns why there is nothing to cancel, or NULL if there is. */
json_t *agreed_refuse_cancel(const struct agent *agent);
/* Returns whether only the operator can tell that the node has halted: it is down, and nothing shows
 * whether it has come to the height. */
bool agreed_might_have_halted(const struct agent *agent);
/* Takes the operator's word that it has halted, so that the new version is installed. */
json_t *agreed_confirm_halt(struct agent *agent);
/* Takes his word that it has not, so that the old version can start once. */
void agreed_deny_halt(struct agent *agent);

/* --- the question before each start of the node (coord/start.h) --- */

/* Brings app.toml in line with the plan, and says in `facts` whether the node has halted for it. */
void agreed_add_start_facts(struct agent *agent, struct start_facts *facts);
/* Notes a start as the proof that the node has the height, or explains a refusal in `why`. The gate
 * asks for no facts if it finds the node running, and such a start proves nothing. */
void agreed_take_start_answer(struct agent *agent, enum start_answer answer, struct fault *why);
/* Notes that a start has passed the gate for the last time, which uses its evidence up. */
void agreed_note_launch(struct agent *agent);
/* Stores at once what the agent's own stop of the node shows, since the host might boot next. */
void agreed_note_stop(struct agent *agent);

/* --- the turn --- */

/* Notes why a plain restart that the agent has requested was refused after the driver's check. */
void agreed_note_turn_refusal(struct agent *agent, const char *text);

/* Returns whether the node runs, and would load the plan's height if it were restarted. One that
 * does not run might have been stopped on purpose, and loads it at its start. */
bool agreed_can_restart_arm(const struct agent *agent);

/* --- for the status --- */

struct agreed_summary {
    const struct agreed_record *record;
    const char *trouble;        /* what keeps the agent from doing its part; "" if nothing does */
    const char *cause;          /* the same without its advice, */
    const struct advice *steps; /* which is PROBLEM_STEPS_MAX of these */
    const char *refusal;        /* why the turn was refused; "" if it was not */
    uint64_t restart_by;    /* the node has to be restarted before this height; 0: it need not */
    uint64_t head;          /* of the chain, as far as it is known */
    bool can_name_it;       /* `stagger reboot --to NAME` would install the plan's version */
    bool is_installed_late; /* the height was missed, and the plan's version is installed now */
};

struct agreed_summary agreed_summarize(const struct agent *agent);

#endif
