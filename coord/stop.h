/* Can the node stop? Every stop that stagger decides on asks this one table: a typed command, its
 * dry run, an advised command, the agent's own work, `setup`, and the last look before the stop.
 * It holds the invariant `checked-before-stop`.
 *
 *     who wants the stop, and is it forced? ---+
 *                                              +--> stop_decide() --> go, wait, or refuse
 *     the draw, the group, the host: facts ----+
 *
 * The parts that know an obstacle only say whether it is there. Nothing but the table says what
 * --force or --now overrules.
 *
 *   S1 an obstacle that does not hold the stop alone does not hold it next to another one. So a
 *      caller can ask about the obstacles one by one, and look only for those that matter.
 *   S2 force never makes a stop harder.
 *   S3 nothing holds the kill of a second signer.
 *
 * A refusal costs nothing while the node works. So the obstacles of the host and of the chain are
 * facts about a working node, and never hold the repair of one that does not work.
 *
 * Example: config.toml has a mistake, and the node signs. `reboot --now` is refused, since the node
 * could not start again. `reboot --now --force` goes ahead, and so does `pause`. */
#ifndef STAGGER_COORD_STOP_H
#define STAGGER_COORD_STOP_H

#include <stdint.h>

enum stop_cause {
    STOP_FOR_TURN,        /* a restart or a patch, typed or of the agent's own */
    STOP_FOR_RESTART_NOW, /* a plain `reboot --now` */
    STOP_FOR_PATCH_NOW,   /* `reboot --now --to` */
    STOP_FOR_SNAPSHOT,    /* `reboot --snapshot` */
    STOP_FOR_SNAPSHOT_NOW,
    STOP_FOR_MAINTENANCE,     /* `pause` */
    STOP_FOR_MAINTENANCE_NOW, /* `pause --force` */
    STOP_FOR_ROLLBACK,
    STOP_FOR_ROLLBACK_NOW, /* also any rollback within the version's own turn */
    STOP_FOR_SETUP,        /* `setup --start` and `--give-back` */
    STOP_FOR_ARMING,       /* the node has to load a setting for an upgrade, and has no turn */
    STOP_FOR_SWITCH,       /* an upgrade has halted the chain */
    STOP_FOR_REPAIR,       /* the agent undoes a version that fails, or restarts a stuck node */
    STOP_FOR_KEY,          /* the node's key signs elsewhere */
    STOP_CAUSE_COUNT,
};

/* The order chooses the obstacle that the operator is told. */
enum stop_obstacle {
    STOP_KEY_IN_DOUBT,   /* the restarted node could be a second signer */
    STOP_MIGRATES,       /* the node migrates its data, or the agent is starting it */
    STOP_NO_BACKUP,      /* it migrates, and no backup could bring the data back */
    STOP_IN_HALT,        /* the chain has halted for an upgrade, which has the node */
    STOP_IN_FAILED_HALT, /* the same, and that upgrade has failed on this host */
    STOP_CHAIN_HALTED,   /* for whatever reason, and no upgrade has ended that for good */
    STOP_OTHER_CHANGE,   /* it is on trial, or waits for its turn and cannot be replaced */
    STOP_CHAIN_UNSEEN,   /* the node does not work, and nothing shows that the chain continues */
    STOP_ALWAYS_NEEDED,  /* no wait lets the chain spare the node */
    STOP_GETS_NO_TURN,   /* no wait brings a turn for this work */
    STOP_GROUP_NEEDS,
    STOP_UNNOTICED, /* while the node is down, a boot or a spare would go unnoticed */
    STOP_IN_MAINTENANCE,
    STOP_NEEDED_NOW, /* the chain would stop, as long as others are down */
    STOP_NOT_ITS_TURN,
    STOP_HEIGHT_NEAR,      /* a turn's own blocks could bring an upgrade's height */
    STOP_NO_START_COMMAND, /* the driver could not start any node again */
    STOP_CANNOT_START,     /* the node works, and its next start would fail */
    STOP_LOSES_DATA,
    STOP_OBSTACLE_COUNT,
};

struct stop_wish {
    enum stop_cause cause;
    /* By --force; for `setup`, by the operator's yes; for an arming, by its last moment. */
    bool is_forced;
};

struct stop_facts {
    bool has[STOP_OBSTACLE_COUNT];
};

enum stop_answer { STOP_GO, STOP_WAIT, STOP_REFUSE };

struct stop_verdict {
    enum stop_answer answer;
    enum stop_obstacle obstacle; /* the first with that answer; STOP_OBSTACLE_COUNT for a go */
};

/* Returns the strictest answer that one of the obstacles gives. Work that was accepted before its
 * obstacle came waits for a refusal too. */
struct stop_verdict stop_decide(struct stop_wish wish, const struct stop_facts *facts);

/* Returns what stop_decide() answers if this is the only obstacle. */
enum stop_answer stop_judge_obstacle(struct stop_wish wish, enum stop_obstacle obstacle);

/* Returns whether this obstacle would keep the node running. */
static inline bool stop_heeds(struct stop_wish wish, enum stop_obstacle obstacle)
{
    return stop_judge_obstacle(wish, obstacle) != STOP_GO;
}

/* The voting power of a set whose members stay in it while their nodes are down. */
struct stop_powers {
    int64_t own;
    int64_t live_others; /* of the other validators that sign */
    int64_t total;
};

/* Returns the facts with STOP_ALWAYS_NEEDED or STOP_NEEDED_NOW, if the chain would make no blocks
 * without this validator. */
struct stop_facts stop_weigh_powers(struct stop_powers powers);

#endif
