/* How the validator stands, computed once and then only printed (stand.c). What its operator should know of it is in concern.h.
 *
 *     core, view, feed, runtime --> agent_stand() --> struct agent_stand --> JSON (agent/status*.c) --> node/command/status_page.c
 *
 * Whatever the desk answers is taken from this value, so that no two of its lines contradict each other:
 *   S1 the sentence says of the set what `set` says, and of the chain what `still` says.
 *   S2 a place is told only while we stand in line with something to do, and place - 1 are before us.
 *   S3 an estimate is known only while blocks come and nothing else has to change first.
 *   S4 a target is what is still to be installed.
 */
#ifndef STAGGER_NODE_STAND_H
#define STAGGER_NODE_STAND_H

#include <jansson.h>

#include "node/parts/parts.h"
#include "node/runtime/remedy.h"

enum agent_set {
    SET_UNKNOWN, /* the chain cannot be read */
    SET_OUT,
    SET_SILENT, /* a member that the latest commits lack */
    SET_SIGNING,
};

/* Why nothing happens. */
struct agent_reason {
    const char *code; /* of coord.h, view.h, or "agent", "node"; NULL: nothing stands in the way */
    bool lasts;       /* until something else than the next blocks lifts it */
    char sentence[FAULT_MAX];
    struct shell_line remedy;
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

struct agent_stand agent_stand(const struct agent *agent);

/* How long until our turn, or until we are back; rough, and says from what. */
struct agent_estimate {
    bool known;
    const char *what; /* "turn", "return"; NULL: nothing to be estimated */
    int64_t in_ms;
    char from[FAULT_MAX];
};

/* when.c. It goes through the whole set, so it is no part of agent_stand(), which is asked for at every event. */
struct agent_estimate agent_estimate(const struct agent *agent, const struct agent_stand *stand);
/* How long the chain still keeps us INACTIVE, by its own clock; 0: not, or not known. */
int64_t agent_inactive_ms(const struct agent *agent);
/* By the feed, or as far as the view knows where there is none. */
struct feed_validator agent_seen(const struct agent *agent, uint32_t validator);

/* why.c: agent_stand().why, from what else stands there. */
struct agent_reason agent_why(const struct agent *agent, const struct agent_stand *stand);
__attribute__((format(printf, 3, 4))) struct agent_reason agent_because(const char *code,
                                                                        bool lasts,
                                                                        const char *format, ...);
/* Why the draw gave us nothing, with our place. */
struct agent_reason agent_no_place(const struct draw *draw, enum view_reason reason, uint32_t rank);

/* --- as JSON: new references; null where there is none --- */

json_t *agent_reason_json(const struct agent_reason *why);
/* state_sentence, why and estimate, which belong together. */
json_t *agent_stand_json(const struct agent *agent, const struct agent_stand *stand);
json_t *agent_time_json(struct instant time);

/* --- what is wrong, and the line to type --- */

/* False when the account can pay a turn, or nobody knows. */
MUST_CHECK bool agent_funds_sentence(const struct agent *agent, struct advice *advice);
/* It cannot even pay the return into the set. */
MUST_CHECK bool agent_stranded_sentence(const struct agent *agent, struct advice *advice);
/* Our node is meant to run, and does not: why, and the line to type (concern_down.c). False: it does, or a turn has it down.
 * lasts: not while it may well be back in a moment. */
MUST_CHECK bool agent_down_sentence(const struct agent *agent, bool lasts, struct advice *advice);
bool agent_signs_unheard(const struct agent *agent); /* it signs, and its RPC does not answer */
void agent_down_beat(struct agent *agent);           /* each second */
bool agent_node_answers(const struct agent *agent);
/* In the set, and for so long every block has lacked its signature: since when, as far as the view remembers (concern_down.c). */
bool agent_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since);
/* Which upgrade lacks our YES, and what to do; false: none does. */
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

/* --- permit.c: on a chain that can pause nobody, whether our node may stop, by the open draw (coord/open.h), and by what the chain forgives --- */

struct agent_permit {
    struct agent_reason why; /* it may not; code NULL: it may, at this moment */
    bool fits;               /* it would if the line began with us */
    uint32_t place;          /* in line at the latest boundary, from 1; 0: in none */
};

/* For work of so long. */
struct agent_permit agent_permit(const struct agent *agent, int64_t expected_ms);

/* The node is about to be stopped, for a turn perhaps some time behind its permit. 0: it may be; else when to ask again. */
int64_t agent_permit_stays_ms(const struct agent *agent);

/* How long the validator may be away. */

/* How long the work takes that is wanted, or would. */
int64_t agent_wanted_ms(const struct agent *agent);

/* Our node is stopped for a turn, or not back yet: since when, 0: not so. And until the chain jails the validator for that. */
int64_t agent_away_ms(const struct agent *agent);
int64_t agent_jail_in_ms(const struct agent *agent);

/* What to do about a validator in jail; the key for it is on no host. */
struct advice agent_jail_sentence(const struct agent *agent);

/* Our own node has told for which validator it signs: while it starts its latest block may be all that it shows. */
bool agent_names_validator(const struct agent *agent);

/* No block has been read yet, and the validator of our node is in no set; why (CHAIN_SELF tells), and what to do. */
bool agent_is_outside(const struct agent *agent);
struct advice agent_outside_sentence(const struct agent *agent);

/* Returns expected_ms, or less if a turn of that length would be refused. It is for the return to a previous version, which cannot wait
 * until missed blocks are forgotten. */
int64_t agent_fit_expected_ms(const struct agent *agent, int64_t expected_ms);

/* Why work of so long must not begin now; code NULL: it may. */
struct agent_reason agent_too_long(const struct agent *agent, int64_t expected_ms);

/* The chain has counted nothing against us for longer than any turn may take. */
bool agent_is_fresh(const struct agent *agent);

#endif
