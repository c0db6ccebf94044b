/* Can this node of a group be stopped now? GROUP.md has the rule, its promise and its terms.
 *
 *     each second    group_see_chain()     how high the chain is
 *                    group_see_member()    what each member's RPC has answered
 *     before a turn, and again after its hooks
 *                    group_decide()
 *     `gap_ms` after the node has stopped
 *                    group_find_rival()    did another one go down in the same moment?
 *
 * Instants are those of the agent's monotonic clock, which is above 0. Only `date` and `clock` are
 * Unix time. A struct group_watch is a plain value, and none of it has to survive the agent. */
#ifndef STAGGER_COORD_GROUP_H
#define STAGGER_COORD_GROUP_H

#include "coord/units.h"

#define GROUP_MEMBERS_MAX 15
#define GROUP_OWN GROUP_MEMBERS_MAX /* the place of this node as its agent reaches it */
#define GROUP_NOBODY UINT32_MAX

/*     |<------------------------- slot_ms ------------------------>|
 *     | window_ms: a stop can begin | stop_ms: it ends | 2 skew_ms |   the next member's slot */
struct group_terms {
    uint32_t count, keep;
    int64_t slot_ms, window_ms, stop_ms;
    int64_t skew_ms;  /* by which a member's clock can differ from the agent's */
    int64_t trial_ms; /* in sync for so long, a member is steady */
    int64_t lost_ms;  /* not steady for so long, and not in sync, it is lost */
    int64_t gap_ms;   /* the longest time between two looks; a stopped node stays down as long */
    int64_t proof_ms; /* for so long the own node has to lag or hang before that is certain */
};

/* Returns the terms that follow from the operator's four numbers. */
struct group_terms group_make_terms(uint32_t count, uint32_t keep, int64_t slot_ms,
                                    int64_t trial_ms);

enum group_health {
    GROUP_UNSEEN,
    GROUP_CLOSED, /* nothing listens on its port */
    GROUP_SILENT, /* it gives no answer, or none of a node of this chain */
    GROUP_BEHIND,
    GROUP_IN_SYNC,
};

/* One request for a member's status. */
struct group_look {
    struct instant asked, answered;
    enum group_health claim; /* BEHIND: it says that it catches up; IN_SYNC: it does not */
    struct height height;
    struct instant date; /* HTTP's Date, in whole seconds; 0: there was none */
    bool is_new_node;    /* a different node answered last time */
};

/* A member's port has closed, it has answered, and its port has closed again before it was
 * steady. */
struct group_relapse {
    struct instant began;   /* the first of the two; 0: there was no relapse */
    struct instant doubted; /* since when it had not been steady */
};

struct group_member {
    /* The caller sets these. */
    bool is_validator;
    bool has_other_key;         /* it has shown a consensus key that is not this node's */
    bool is_identified;         /* its node id is known, so it is found among peers */
    uint32_t peers;             /* the members to which it is connected, one bit each */
    struct instant peers_asked; /* 0: they are not known */
    uint64_t version;           /* stands for the one that it reports; 0: not known */
    bool lacks_target; /* that is known to differ from the version that is to be installed */
    /* group_see_member() sets these. */
    struct group_look look;
    enum group_health health;
    struct instant since;         /* it has been in sync, or not, without a break */
    struct instant answers_since; /* without a break */
    struct instant doubted;       /* since when it is not steady; INSTANT_NEVER: it was lately */
    struct instant fell;          /* its port last closed, if it has not been steady since; 0: no */
    struct group_relapse relapse; /* the latest */
    bool was_open;                /* it has answered since its port was last closed */
    struct instant went_down;     /* its port last closed, unless it keeps crashing; 0: never */
    uint64_t version_before;      /* its port first closed since it was steady */
    /* group_see_links() sets these. */
    uint32_t had_peers; /* of a validator, at any time */
    bool is_cut;        /* a sentry that such a validator has lost */
    /* group_see_member() sets this too. */
    uint64_t version_at_fall; /* when its port closed at `went_down` */
};

struct group_watch {
    struct group_terms terms;
    uint32_t self; /* the caller sets this node's place in the sorted list, once it is known */
    uint32_t twin; /* and a member that is the same node as another one */
    struct group_member members[GROUP_MEMBERS_MAX + 1];
    struct height top; /* of the chain */
    struct instant top_since;
};

/* Begins to watch a group, of which nothing is known. */
void group_init(struct group_watch *group, const struct group_terms *terms, struct instant now);

/* Fixes the height by which the next looks are judged. `known` is the best that the agent knows
 * without the members. */
void group_see_chain(struct group_watch *group, struct height known, struct instant now);

/* Takes in a look at a member, or at GROUP_OWN. */
void group_see_member(struct group_watch *group, uint32_t member, const struct group_look *look);

/* Finds the sentries that have lost their link to a validator, from the members' `peers`. The next
 * looks take them for not in sync. */
void group_see_links(struct group_watch *group);

/* Returns whether the member has gone down since `since`, and reports the version that it had. */
bool group_has_returned_unchanged(const struct group_watch *group, uint32_t member,
                                  struct instant since);

/* What is asked of this node. */
struct group_request {
    struct instant now, clock;
    struct instant since;        /* it has waited */
    struct instant repeated;     /* when the operator last asked for it */
    struct instant looked_after; /* an earlier look allows nothing: the end of the hooks */
    bool installs;               /* a version that can be bad */
    bool is_validator;           /* also if it is jailed or paused */
    bool shares_signer;          /* other nodes sign for its validator */
    bool needs_permit;           /* of the open draw, in the moment of the stop */
    bool is_mute;                /* it alone signs for a validator in the set, and does not */
    bool is_for_halt;            /* the chain has halted for an upgrade, and this is part of it */
    /* The turn has not begun, and the version has to come in order: to sentries first, and to an
     * unhealthy node only if it was asked for since. */
    bool keeps_order;
    struct instant mute_since;
    /* A member was seen to give this version up, perhaps by an earlier agent. That lasts until the
     * operator asks again. */
    bool is_held_back;
    uint32_t held_back_by;
};

enum group_reason {
    GROUP_GO,
    GROUP_GO_UNHEALTHY,
    GROUP_GO_UPGRADE,
    /* All is well, and the moment is still to come. */
    GROUP_WAIT_LOOK,
    GROUP_WAIT_SLOT,
    /* A member is in the way. */
    GROUP_WAIT_TRIAL,   /* it is in sync, and not steady yet */
    GROUP_WAIT_TURN,    /* it is down, and not lost yet */
    GROUP_WAIT_SUSPECT, /* it is lost, perhaps to the version that is to be installed */
    GROUP_WAIT_RELAPSE, /* it went down twice, as after a failed trial of that version */
    GROUP_WAIT_KEEP,    /* it is down, and too few are left without it */
    GROUP_WAIT_LINK,    /* `validator` is not connected to it */
    GROUP_WAIT_PEERS,   /* it is a validator whose connections are not known */
    GROUP_WAIT_CLOCK,   /* its clock differs, or is not known */
    /* The settings are. */
    GROUP_TOO_SMALL, /* fewer than `keep` members can ever count for this node */
    GROUP_NOT_LISTED,
    GROUP_LISTED_TWICE,
    /* The order of versions is. */
    GROUP_WAIT_SENTRY,    /* it has not had a slot in which to try the version */
    GROUP_WAIT_UNCHANGED, /* it went down, and has returned with the version that it had */
    GROUP_WAIT_HEALTH,    /* this node has become unhealthy since the request */
    GROUP_REASON_COUNT,
};

struct group_answer {
    enum group_reason reason;
    uint32_t member, validator; /* GROUP_NOBODY if the reason names none */
    uint32_t helpers;           /* the steady members that count for this node */
    int64_t wait_ms;            /* until the slot, the end of the trial, or the member's loss */
};

/* Returns whether this node can be stopped now, or the first reason against it. */
struct group_answer group_decide(const struct group_watch *group,
                                 const struct group_request *request);

/* Returns a member that might be installing the same version, so that this node, which has stopped,
 * has to start again as it was. Returns GROUP_NOBODY if it can go on. */
uint32_t group_find_rival(const struct group_watch *group, const struct group_request *request);

/* Returns whether the member has stayed in sync for a trial. */
bool group_is_steady(const struct group_watch *group, uint32_t member, struct instant now);

/* Returns the time until this node's next window opens by `clock`, or 0 while it is open. */
int64_t group_measure_wait_ms(const struct group_watch *group, struct instant clock);

static inline bool group_allows(enum group_reason reason)
{
    return reason <= GROUP_GO_UPGRADE;
}

/* Returns whether the node can be stopped now, or in its slot if nothing changes. */
static inline bool group_is_ready(enum group_reason reason)
{
    return reason <= GROUP_WAIT_SLOT;
}

#endif
