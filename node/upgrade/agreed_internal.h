/* Declares what the files of an upgrade at an agreed height (agreed.h) share with each other, and
 * with the rest of this folder. */
#ifndef STAGGER_NODE_UPGRADE_AGREED_INTERNAL_H
#define STAGGER_NODE_UPGRADE_AGREED_INTERNAL_H

#include "node/driver/node_log.h"
#include "node/state/reason.h"
#include "node/upgrade/agreed.h"

/* All times are of zclock_mono(). */
#define AGREED_TROUBLE "agreed" /* the code of each reason in `trouble` */

enum agreed_witness { WITNESS_BY_FEED, WITNESS_OF_OTHERS, WITNESS_OF_GROUP, WITNESS_KIND_COUNT };

/* What the agent has seen since a run of the node has ended. */
struct agreed_absence {
    int64_t since_ms; /* 0: the node is not known to be down */
    int64_t polled_ms;
    uint64_t first_heights[WITNESS_KIND_COUNT];
    uint64_t witnessed; /* the highest block to which a witness has risen */
};

struct agreed_watch {
    uint64_t ticket;             /* of the query in progress */
    int64_t asked_ms, heard_ms;  /* when the latest query began, and the latest that has ended */
    uint32_t refusals;           /* of the query, in a row */
    uint64_t stored, applied;    /* the node's heights, */
    int64_t first_ms, latest_ms; /* and its first and latest answer with them */
    int64_t keeper_ms;           /* when the supervisor was last looked at */
    struct node_log log;
    struct log_position since; /* the halt is searched from here, */
    struct log_position mark;  /* and from here after a later answer from far below the height */
    int64_t marked_ms;
    int64_t read_ms; /* when the latest search began */
    uint64_t logged;
    struct agreed_absence absence;
};

struct agreed {
    struct agreed_record record;
    bool is_unsaved;
    struct fault damage;         /* of the record, when the agent started */
    struct agent_reason trouble; /* what keeps the agent from doing its part */
    struct fault refusal;        /* of the turn */
    struct agreed_watch watch;
    int64_t wanted_ms;   /* when the operator began to ask for a plan that is not taken yet */
    int64_t edited_ms;   /* when app.toml was last changed */
    int64_t turn_ms;     /* no turn is requested before */
    uint64_t exited_run; /* the latest that had exited at the previous poll */
    bool is_file_set;    /* app.toml had the height that was written, at the latest look */
    bool is_starting;    /* a start is being decided, and no node was found running */
};

/* --- agreed.c --- */

void agreed_open(struct agent *agent);
void agreed_close(struct agent *agent);
/* Does the periodic work. `ours` means that no turn is using the node. */
void agreed_poll(struct agent *agent, bool ours);

/* Returns the plan if the node has halted for it; otherwise its height is 0. */
struct height_plan agreed_get_due_plan(const struct agent *agent);
/* Returns the plan that comes first: the agreed one, or `scheduled`. */
struct height_plan agreed_choose_next_plan(const struct agent *agent, struct height_plan scheduled);
/* Returns whether app.toml's halt-height is the agent's, and not one that the operator has set. */
bool agreed_owns_setting(const struct agent *agent);
/* Returns whether the node has stopped, and is to be started again as it is. */
bool agreed_needs_restart(const struct agent *agent);

/* --- agreed_start.c --- */

/* Moves the stage of the node's run by what is known now, and keeps the record's last block fresh.
 * `ours` means that no turn or maintenance is using the node, and `is_starting` that the start gate
 * is asking. */
void agreed_follow_evidence(struct agent *agent, struct agreed_record *record, bool ours,
                            bool is_starting);
/* Takes an event after which the node can start, as long as no node runs on its present data. */
void agreed_clear_node(const struct agent *agent, struct agreed_record *record,
                       enum agreed_event event);
struct announced_verdict agreed_judge_start(const struct agent *agent);
/* Returns whether the node is down, and a start could take the old version past a halt that the
 * agent has not seen (A3). */
bool agreed_lacks_evidence(const struct agent *agent);
/* Returns whether it might have halted, and its log and the witnesses have had their time. */
bool agreed_needs_operator(const struct agent *agent);
/* Returns whether this agent has stopped the node, or is stopping it. */
bool agreed_was_stop_own(const struct agent *agent);

/* --- agreed_node.c --- */

void agreed_node_open(struct agent *agent);
void agreed_node_close(struct agent *agent);
/* Asks the node and its supervisor whatever is due. */
void agreed_node_look(struct agent *agent);
/* Forgets what the node has said, because a different process of it is about to run. */
void agreed_node_forget(struct agent *agent);
/* Returns what is known of the node. `is_starting` means that it is about to be started. */
struct agreed_sight agreed_node_get_sight(struct agent *agent, bool ours, bool is_starting);
/* Returns the node's process, or 0 if it is not known. */
int agreed_node_get_pid(const struct agent *agent);

/* --- agreed_host.c --- */

/* Returns whether the supervisor's restarts have to be off: a start could take the node past the
 * height. */
bool agreed_fears_restarts(const struct agreed_record *record, const struct keeper_facts *keeper);
/* Returns whether the node's unit does not restart it, as the plan demands. */
bool agreed_is_unit_unattended(const struct agent *agent);
/* Returns whether the node might exit at its halt height without a word. */
bool agreed_is_halt_unlogged(const struct agent *agent);
/* Returns what this host lacks for arming, as far as that is known. Its code is NULL if nothing. */
struct agent_reason agreed_find_host_trouble(const struct agent *agent,
                                             const struct agreed_record *record);

/* --- agreed_commit.c --- */

/* Makes `next` the record, logs what has changed, and saves it. Returns false if it is not saved;
 * the polls then try again. */
bool agreed_commit(struct agent *agent, const struct agreed_record *next);
/* Writes the plan's state to the history. `has_succeeded`: the validator signs with its version. */
void agreed_update_history(struct agent *agent, bool has_succeeded);

/* --- agreed_report.c --- */

/* Writes the state of the plan as a sentence. */
void agreed_report_describe(const struct agent *agent, char *text, size_t size);
/* Does the same without the plan's name and height, as long as it is still to come. */
void agreed_report_explain_arming(const struct agent *agent, char *text, size_t size);
struct upgrade_report;
/* Adds the announced height to the report. An empty report is then about that height. */
void agreed_add_to_report(const struct agent *agent, struct upgrade_report *report);

#endif
