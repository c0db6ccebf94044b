/* The state of the last alarm: its excuses (node/alarm/excuses.h), on which decisions can rest, and
 * what is shown and sent (node/status/alarm.h). All of it starts as zero, and times are from
 * zclock_mono(). */
#ifndef STAGGER_NODE_STATE_ALARM_STATE_H
#define STAGGER_NODE_STATE_ALARM_STATE_H

#include "coord/alarm.h"
#include "coord/incident.h"
#include "coord/jail_clock.h"
#include "coord/misses.h"
#include "coord/work.h"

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

/* The rule of missed blocks, and what it has to know of planned work. */
struct alarm_misses {
    struct misses rule;
    int64_t critical_ms; /* since when its answer has not been MISSES_FEW; 0: it is */
    bool is_planned;     /* work explains the missed blocks that are read now */
    /* The time of the latest block that finished work explains. A new agent reads it again. */
    struct instant planned_until;
    int64_t signed_count, missed_count; /* of the blocks that were made since the agent's start */
};

struct agent_excuses {
    struct excuse_start turn, state_sync;
    int64_t step_ms; /* since when an upgrade's step excuses the node; 0: none does */
    struct last_excuse excused;
    /* These are the conclusions of the latest poll. */
    struct alarm_facts facts;
    enum alarm_answer answer; /* here each request has its time, even that for a repair */
    bool has_upgrade_failed;  /* the diagnosis of its halt is critical */
    bool has_rung;            /* and since then only a turn has excused the node's silence */
};

/* Only node/status/ writes this, and nothing that is done to the node depends on it. */
struct agent_alarm {
    struct last_excuse excused;
    struct work work;
    struct jail_distance jail;
    struct jail_clock jail_clock;
    struct alarm_misses misses;
    struct incident incident;
    struct { /* what alarm.json has */
        bool is_loaded;
        int64_t saved_ms;
        struct work work;
        struct jail_distance jail;
        struct jail_clock jail_clock;
        struct instant planned_until;
        bool are_misses_recurring;
        enum incident_answer incident;
    } file;
    /* These are the conclusions of the latest poll. */
    enum alarm_answer answer;
    enum jail_answer jail_answer;
};

#endif
