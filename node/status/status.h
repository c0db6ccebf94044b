/* Computes the validator's status once, for all outputs (status.c). What its operator should know
 * about it is in concern.h.
 *
 *     core, view, feed, runtime --> agent_stand() --> struct agent_stand --> JSON (agent/status*.c) --> node/command/status_page.c
 *
 * Whatever the desk answers is taken from this value, so that no two of its lines contradict each other:
 *   S1 the sentence says of the set what `set` says, and of the chain what `still` says.
 *   S2 a place is told only while we stand in line with something to do, and place - 1 are before us.
 *   S3 an estimate is known only while blocks come and nothing else has to change first.
 *   S4 a target is what is still to be installed.
 */
#ifndef STAGGER_NODE_STATUS_STATUS_H
#define STAGGER_NODE_STATUS_STATUS_H

#include <jansson.h>

#include "node/state/reason.h"
#include "node/state/state.h"
#include "node/driver/remedy.h"

enum agent_set {
    SET_UNKNOWN, /* the chain cannot be read */
    SET_OUT,
    SET_SILENT, /* a member that the latest commits lack */
    SET_SIGNING,
};

struct agent_stand {
    enum agent_set set;
    bool wanted;          /* a turn, for a reboot or a maintenance */
    bool still;           /* no block comes */
    const char *sentence; /* the core's state; static */
    uint32_t place;       /* in the present draw's line, from 1; 0: in none */
    bool permit;          /* it is ours to use */
    const char *target;   /* of the runtime, "" for none; borrowed */
    struct agent_reason why;
};

/* Returns the validator's present status. */
struct agent_stand agent_stand(const struct agent *agent);

/* A rough time until this validator's turn or return, with its basis. */
struct agent_estimate {
    bool known;
    const char *what; /* "turn", "return"; NULL: nothing to be estimated */
    int64_t in_ms;
    char from[FAULT_MAX];
};

/* Estimates the time until the turn or the return (estimate.c). It is separate from agent_stand(),
 * which runs at every event, because it goes through the whole set. */
struct agent_estimate agent_estimate(const struct agent *agent, const struct agent_stand *stand);
/* Returns how long the chain still keeps the validator INACTIVE, by the chain's clock; 0 if it
 * does not, or that is unknown. */
int64_t agent_inactive_ms(const struct agent *agent);
/* Returns a validator's membership and last pause, from the feed or, without one, from the view. */
struct feed_validator agent_seen(const struct agent *agent, uint32_t validator);

/* Returns why the agent makes no progress, from the other fields of `stand` (blocker.c). */
struct agent_reason agent_why(const struct agent *agent, const struct agent_stand *stand);
/* Explains why the draw gave this validator no permit, with its position in the queue. */
struct agent_reason agent_no_place(const struct draw *draw, enum view_reason reason, uint32_t rank);

/* --- as JSON: new references; null where there is none --- */

json_t *agent_reason_json(const struct agent_reason *why);
/* Returns the keys state_sentence, why and estimate, which belong together. */
json_t *agent_stand_json(const struct agent *agent, const struct agent_stand *stand);
json_t *agent_time_json(struct instant time);

/* --- problems, each with the command that fixes it --- */

/* Advises how to fund the account if it cannot pay for a turn. Returns false if it can, or that
 * is unknown. */
MUST_CHECK bool agent_funds_sentence(const struct agent *agent, struct advice *advice);
/* Does the same if the account cannot even pay for the return to the set. */
MUST_CHECK bool agent_stranded_sentence(const struct agent *agent, struct advice *advice);
/* Explains why the node is down although it should run, with a remedy (concern_down.c). Returns
 * false if it runs or a turn has it down; with `lasts`, also while it might be back in a moment. */
MUST_CHECK bool agent_down_sentence(const struct agent *agent, bool lasts, struct advice *advice);
bool agent_signs_unheard(const struct agent *agent); /* it signs, and its RPC does not answer */
/* Updates since when the node has not answered; call it each second. */
void agent_down_beat(struct agent *agent);
bool agent_node_answers(const struct agent *agent);
/* Returns whether the validator is in the set and all blocks of at least `least_ms` lack its
 * signature. `since` receives the first such block's time, as far as the view remembers
 * (concern_down.c). */
bool agent_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since);
/* Advises about an upgrade that lacks this validator's YES vote. Returns false if there is none. */
MUST_CHECK bool agent_vote_sentence(const struct agent *agent, struct advice *advice);

struct shell_line agent_vote_remedy(const struct query_plan *plan);

/* --- advice.c: a text is "" where there is nothing to advise --- */

/* Returns whether the agent would obey the command, and it names no version that has failed. */
bool advice_is_safe(const struct agent *agent, const struct shell_line *remedy);
struct advice advise_start(const struct agent *agent);   /* a node that is down */
struct advice advise_restart(const struct agent *agent); /* one that runs and does not work */
struct advice advise_undo(
    const struct agent *agent); /* the change that is in progress or on trial */
struct advice advise_undo_or_restart(const struct agent *agent);
struct advice advise_release(
    const struct agent *agent); /* for a node that has stopped at its halt-height */

/* Returns whether the node follows the chain, and the validator signs with it if it is in the set. */
bool agent_version_signs(const struct agent *agent);

/* --- jail.c: jail, and a validator outside of the set, on a chain without a pause --- */

/* Returns how long the node has been down for a turn, or 0 if it is not. */
int64_t agent_away_ms(const struct agent *agent);
/* Returns the time until the chain jails the validator if it signs nothing: INT64_MAX for never,
 * 0 if that is not known. */
int64_t agent_jail_in_ms(const struct agent *agent);

/* Advises how to get the validator out of jail. The key for that is on no host. */
struct advice agent_jail_sentence(const struct agent *agent);

/* Returns whether the node has reported for which validator it signs. While it starts, it might
 * show only its latest block. */
bool agent_names_validator(const struct agent *agent);

/* Returns whether the node's validator is not in the set, before any block has been read. */
bool agent_is_outside(const struct agent *agent);
/* Explains why the validator is not in the set (from CHAIN_SELF), and what to do. */
struct advice agent_outside_sentence(const struct agent *agent);

#endif
