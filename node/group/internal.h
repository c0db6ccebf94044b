/* Declares the state that the files of this module share. */
#ifndef STAGGER_NODE_GROUP_INTERNAL_H
#define STAGGER_NODE_GROUP_INTERNAL_H

#include "node/group/group.h"
#include "node/group/list.h"
#include "node/rpc/http.h"
#include "node/rpc/reply.h"

#define GROUP_WHY_MAX 160

enum probe_kind { PROBE_STATUS, PROBE_PEERS, PROBE_PEER_HEIGHTS, PROBE_VERSION, PROBE_KIND_COUNT };

/* One kind of request to one member, of which at most one is in flight. */
struct group_probe {
    uint32_t member;
    enum probe_kind kind;
    bool is_in_flight;
    struct instant asked;
};

/* What a member has said of itself, beyond what the rule needs. */
struct member_facts {
    struct group_probe probes[PROBE_KIND_COUNT];
    struct reply_status status; /* the latest; all zero before the first */
    char why[GROUP_WHY_MAX];    /* the latest look has failed */
    char name[120];             /* its moniker and its address; "" before its first status */
    char version[64];           /* of its application, as it has last reported it */
    uint64_t app_version;       /* of that answer */
    bool is_version_current;    /* it has answered without a break since then */
};

/* The step STOP that is in progress. */
struct group_stop {
    bool is_open;
    bool overrules;
    bool is_repeated;            /* an earlier try might have taken the node down */
    struct instant hooks_ended;  /* 0: not yet */
    bool waits;                  /* for the slot, or for a look */
    enum group_reason passed_as; /* once it no longer waits */
    bool has_stopped, is_withdrawn;
};

struct agent_group {
    struct agent *agent;
    void (*looked)(struct agent *agent);
    struct group_list list;
    struct group_watch rule;
    struct member_facts facts[GROUP_MEMBERS_MAX + 1];
    struct rpc_http *http;
    struct wake *tick;
    struct instant wanted;         /* since when a turn is requested; 0: none is */
    struct instant restart_wanted; /* likewise by an upgrade, without a turn and without a halt */
    struct instant repeated;       /* when a reboot of the operator was last accepted */
    struct instant opened;         /* the agent's start; 0 once it has been without a request */
    struct group_stop stop;
    bool has_ended_stop;      /* since the agent's start */
    struct group_answer told; /* the latest obstacle in the log */
    struct instant told_at;
    bool has_told_of_role;
    bool was_cut; /* this sentry, before its latest stop */
    /* when it was first and last seen without its link; 0: never */
    int64_t cut_since_ms, cut_until_ms;
};

static inline struct instant group_now(void)
{
    return (struct instant){zclock_mono()};
}

/* Asks every member that is not being asked already (watch.c). */
void group_look_now(struct agent_group *group);

/* Returns the rule's answer for the requested turn, or for one that would be requested now
 * (gate.c). */
struct group_answer group_ask_rule(const struct agent *agent);

/* Tells the rule which members lack the version that is to be installed (gate.c). */
void group_compare_versions(struct agent *agent);

/* Returns whether a version is to be installed whose failure on a different member might not show,
 * since the versions cannot be told apart (gate.c). */
bool group_is_blind_to_versions(const struct agent *agent);

/* Returns whether a requested turn has not begun, or its node has not been stopped, because of this
 * answer (gate.c). */
bool group_is_waited_for(const struct agent *agent, enum group_reason reason);

/* Puts an obstacle into words (report.c). */
struct agent_reason group_describe_answer(const struct agent *agent,
                                          const struct group_answer *answer);

#endif
