/* What the last alarm (node/status/alarm.h) has seen, and what strangers report of the chain
 * (node/guard/witness.h). All of it starts as zero, and times are from zclock_mono(). */
#ifndef STAGGER_NODE_STATE_ALARM_STATE_H
#define STAGGER_NODE_STATE_ALARM_STATE_H

#include "coord/alarm.h"
#include "coord/jail_clock.h"
#include "coord/misses.h"
#include "coord/work.h"
#include "node/rpc/failure.h"
#include "node/rpc/reply.h"
#include "node/state/guard_state.h"

#define ALARM_EXITS_KEPT 3
#define WITNESS_PEERS_MAX 64
#define WITNESS_OWN_IDS_MAX 48

/* A block, and when it was made by this host's clock. That can be before the host's boot. */
struct dated_block {
    uint64_t height;     /* 0: there is none */
    struct instant time; /* of its header */
    int64_t made_ms;
    bool is_dated_by_header; /* it was not seen to arrive */
};

/* The node, by the alarm's own requests. */
struct alarm_sight {
    uint64_t ticket;
    int64_t asked_ms;
    bool has_asked, answers;
    enum rpc_failure failure;   /* of the latest request */
    struct reply_status status; /* the latest; all zero before the first */
    int64_t status_asked_ms;    /* when that was asked for */
    int64_t rose_ms;            /* 0: its height has not been seen to rise */
    struct dated_block block;   /* the latest in `status` */
    uint64_t checked_height;    /* whose signatures were read last */
};

/* The start of an excuse, which a file in agent.dir keeps so that its deadline outlives the
 * agent. */
struct excuse_start {
    int64_t since_ms; /* 0: it has not begun, or is over */
    bool is_removed;  /* the file is known to be gone */
};

/* When an excuse has last applied. */
struct last_excuse {
    int64_t at_ms;   /* 0: never */
    uint64_t height; /* the latest block then, or at the agent's start */
};

/* How long the validator can stay silent before the chain jails it, as last seen. */
struct jail_distance {
    int64_t limit_ms;   /* without any missed block; 0: there is no limit, or none was ever seen */
    int64_t left_ms;    /* of that, */
    int64_t counted_ms; /* at this time */
    bool is_shrinking;  /* nothing shows that the validator signs */
};

/* The exits of the node that no one has asked for. */
struct node_exits {
    uint64_t falls;                  /* runtime_falls() at the latest poll */
    int64_t latest_ms;               /* 0: there was none */
    bool has_answered;               /* since then */
    int64_t at_ms[ALARM_EXITS_KEPT]; /* of those after which it had been back, the latest first */
};

/* The rule of missed blocks, and what it has to know of planned work. */
struct alarm_misses {
    struct misses rule;
    int64_t critical_ms; /* since when its answer has not been MISSES_FEW; 0: it is */
    bool is_planned;     /* work explains the missed blocks that are read now */
    /* The time of the latest block that finished work explains. A new agent reads it again. */
    struct instant planned_until;
    int64_t signed_count, missed_count; /* of the blocks that were made since the agent's start */
};

struct agent_alarm {
    struct alarm_sight sight;
    struct dated_block evidence; /* the latest block with a signature; of a sentry, in sync */
    struct dated_block latest;   /* that the node or the feed has shown */
    int64_t pace_ms;             /* the latest that was measured; 0: none */
    int64_t regular_gap_ms; /* the longest between the latest blocks if they were regular, or 0 */
    /* These are when something began or last happened; 0: it has not, or is over. */
    int64_t started_ms, step_ms, worked_ms;
    int64_t node_started_ms; /* by this agent; guard_note_start() sets it */
    struct excuse_start turn, state_sync;
    struct last_excuse excused, excused_for_restart;
    bool had_outage; /* and no evidence has come since */
    struct work work;
    struct jail_distance jail;
    struct jail_clock jail_clock;
    struct node_exits exits;
    struct alarm_misses misses;
    struct { /* what alarm.json has */
        bool is_loaded;
        int64_t saved_ms;
        struct work work;
        struct jail_distance jail;
        struct jail_clock jail_clock;
        struct instant planned_until;
        bool are_misses_recurring;
    } file;
    uint64_t step_mark; /* changes when an upgrade's step makes progress */
    struct node_progress works;
    /* These are the conclusions of the latest poll. */
    enum alarm_answer answer;             /* for what is shown and sent */
    enum alarm_answer answer_for_restart; /* for what is done: here each request has its time */
    enum jail_answer jail_answer;         /* only for what is shown and sent */
    bool is_silent;                       /* alarm_is_node_silent() */
    bool is_loading;           /* the node works, and has not opened its RPC since its start */
    bool is_migrating;         /* the same, with a new version */
    bool might_migrate_unseen; /* it has not opened it, and its work cannot be watched */
};

/* A peer of the node or of a member of its group that is not the operator's own. */
struct outside_peer {
    uint64_t id; /* a hash of its node id */
    uint64_t height;
    int64_t heard_ms;
    bool is_by_member;
};

struct agent_witnesses {
    struct height_report others;  /* the nodes of chain.others that are not the operator's own */
    struct height_report members; /* the highest node of the group */
    struct height_report outside; /* the majority of `peers`; they work on this height */
    struct outside_peer peers[WITNESS_PEERS_MAX];
    uint32_t outside_count; /* of the peers that count in `outside` */
    uint64_t own_ids[WITNESS_OWN_IDS_MAX];
    uint32_t own_id_count;
    /* These are about all peers of the node itself. */
    uint32_t peer_count;
    int64_t counted_ms, count_asked_ms; /* 0: never */
    uint64_t count_ticket;
    int64_t alone_since_ms; /* since when it has had none; 0: it has some */
    int64_t failed_ms;      /* when the node's log first showed its present failure */
    /* The last block of the halt in which the version on trial was installed; 0: there was none.
     * owner.json keeps it. */
    uint64_t patched_at;
};

#endif
