/* Says why an upgrade's halt lasts, how urgent that is, and what the operator has to do next.
 * DIAGNOSIS.md has the table. One function serves KIRA's fork and switch, a voted height and an
 * announced one.
 *
 *     facts about the network, this host and its node --> diagnosis_decide() --> situation
 *                                                                                level
 *                                                                                advice
 *
 * Example: the new version has exited twice for an unknown flag. While no one is seen to
 * continue, the version fails here. Once a node of chain.others shows new blocks, only this host is
 * behind. Both are critical, and both advise correcting the flag.
 *
 *   D1 it only informs. Nothing stops, starts or changes a node because of it.
 *   D2 every halt is critical after an hour.
 *   D3 a snapshot is advised only while the chain continues, and on KIRA only once the upgrade is
 *      final.
 *   D4 giving up is advised only if other agents report a failure too, and never to a host that is
 *      working or only lacks the votes of others. Nor is it in a return, which it would only repeat.
 *   D5 an error that is not known blames the binary only if other agents report a failure too. */
#ifndef STAGGER_COORD_DIAGNOSIS_H
#define STAGGER_COORD_DIAGNOSIS_H

#include <stdbool.h>
#include <stdint.h>

/* These are in the order of the table, in which the first row that applies counts. */
enum situation {
    SITUATION_NONE, /* there is no halt; diagnosis_decide() never returns this */
    SITUATION_SKIPPED,
    SITUATION_RETURNING,
    SITUATION_UNMANAGED,
    SITUATION_LACKING,
    SITUATION_BEHIND,
    SITUATION_DISAGREEMENT,
    SITUATION_VERSION_FAILS,
    SITUATION_CANNOT_VOTE,
    SITUATION_WORKING,
    SITUATION_TOO_FEW,
    SITUATION_UNKNOWN,
    SITUATION_COUNT,
};

enum diagnosis_level { DIAGNOSIS_INFO, DIAGNOSIS_WARNING, DIAGNOSIS_ERROR, DIAGNOSIS_CRITICAL };

/* The operator's next step. */
enum diagnosis_advice {
    ADVISE_NOTHING,
    ADVISE_SKIP,
    ADVISE_BY_HAND,
    /* These supply what the host lacks. */
    ADVISE_BRING_BINARY,
    ADVISE_CONFIRM,
    ADVISE_MEND_HOST,
    ADVISE_MAKE_ROOM,
    ADVISE_MEND_STEP,
    ADVISE_CHOOSE_SIGNING_STATE,
    /* These follow from the cause of the node's failure. */
    ADVISE_FIND_CAUSE, /* the log, and each way out with its condition */
    ADVISE_FIX_BINARY,
    ADVISE_EARLIER_VERSION,
    ADVISE_FIX_FLAG,
    ADVISE_GIVE_RESOURCES,
    ADVISE_REPLACE_STATE, /* the right binary, and then data that the wrong one has not touched */
    ADVISE_GIVE_UP,
    ADVISE_FIX_OR_LOSE, /* a return would lose records, so the operator has to choose */
    /* These let the validator vote. */
    ADVISE_START_SIGNER,
    ADVISE_SETTLE_SIGNING_STATE,
    ADVISE_CHECK_PEERS,
    ADVISE_RESTART,
    /* These end a disagreement. */
    ADVISE_TAKE_RELEASE,
    ADVISE_CALL_OUTSIDERS,
    ADVISE_COMPARE,
    /* These bring the missing votes. */
    ADVISE_AWAIT_OTHERS, /* it is too early to look for a fault */
    ADVISE_CALL,
    ADVISE_CHECK_PEERS_AND_CALL,
    ADVISE_FIND_OWN_VOTE,
    ADVISE_SEND_TRANSACTION,
    ADVISE_LOOK,
    ADVISE_COUNT,
};

/* --- the facts --- */

/* What a fresh source shows of the chain after the halt. */
enum halt_course {
    COURSE_UNSEEN,    /* no new blocks are seen */
    COURSE_CONTINUES, /* blocks that this node lacks keep coming */
    COURSE_SKIPPED,   /* it is past a voted plan's height, and has not applied the plan */
    COURSE_COUNT,
};

/* What keeps this host from starting the version. */
enum halt_need {
    NEEDS_NOTHING,
    NEEDS_BINARY,
    NEEDS_CONFIRMATION,
    NEEDS_HOST, /* a right, a setting of the agent, or room for the backup */
    NEEDS_ROOM, /* the node has found its disk full */
    NEEDS_STEP, /* a step or hook keeps failing */
    NEEDS_SIGNING_CHOICE,
    NEEDS_COUNT,
};

/* Why the version exits or hangs. */
enum halt_defect {
    DEFECT_NONE,
    DEFECT_UNKNOWN,
    DEFECT_BINARY, /* it lacks a handler, expects other stores, or cannot be loaded */
    DEFECT_TOO_EARLY,
    DEFECT_FLAG,
    DEFECT_RESOURCES, /* memory, descriptors, a right or a port */
    DEFECT_STATE,     /* it has computed a different state from the chain's, and has stored it */
    DEFECT_COUNT,
};

enum halt_dispute {
    DISPUTE_NONE,
    DISPUTE_GENESIS,
    DISPUTE_HASH, /* no block has come for half a minute, and proposals are rejected for a hash */
    DISPUTE_COUNT,
};

/* How this host's release compares with the plan's, or else with the one that has most power. */
enum halt_release { RELEASE_UNDECIDED, RELEASE_LEADS, RELEASE_OUTSIDE, RELEASE_COUNT };

/* What keeps a node that runs the version from voting. */
enum halt_muteness {
    MUTE_NOT,
    MUTE_SIGNER,
    MUTE_SIGNING_STATE,
    MUTE_ALONE,   /* it has no peers, which can be because all others are still at work */
    MUTE_CUT_OFF, /* it has no peers, and others are seen to vote */
    MUTE_COUNT,
};

enum halt_activity {
    ACTIVITY_NONE,
    ACTIVITY_UNSEEN, /* a step or a start is in progress, and the agent cannot see its progress */
    ACTIVITY_WORKS,
    ACTIVITY_READY, /* this host has done its part, and waits for the others */
    ACTIVITY_COUNT,
};

enum halt_votes {
    VOTES_NOT_LACKING, /* they are enough, or cannot be counted */
    VOTES_LACKING,
    VOTES_LACK_OTHERS,   /* none of any other validator is seen, which can be due to the peers */
    VOTES_LACK_OWN,      /* this validator is among the missing ones */
    VOTES_LACK_OWN_IDLE, /* the same, on a chain whose nodes vote only for a transaction */
    VOTES_COUNT,
};

/* Whether the network can return to the old version by its agents. */
enum halt_way_back {
    RETURN_NEVER, /* the upgrade is at a height */
    RETURN_UNCALLED,
    RETURN_CALLED,  /* other agents report a failure, and this host can still join them */
    RETURN_HELD,    /* it would lose records, so the agent waits for a fix */
    RETURN_OVERDUE, /* the attempt has had its time, and only the consent to a loss is lacking */
    RETURN_OVER,    /* KIRA's upgrade is final */
    RETURN_COUNT,
};

/* What KIRA's agents report of the validators that are missing. */
enum halt_absence {
    ABSENCE_ORDINARY, /* they are still at work, or the upgrade is at a height */
    ABSENCE_MUTE,     /* they have started their nodes, and do not vote */
    ABSENCE_UNBEGUN,  /* they have not begun, or have fallen silent */
    ABSENCE_COUNT,
};

struct diagnosis_facts {
    enum halt_course course;
    bool is_return;    /* the agents have abandoned an attempt, or are abandoning one */
    bool is_unmanaged; /* someone else upgrades this host */
    /* These are about the present attempt. */
    enum halt_need need;
    enum halt_defect defect;
    enum halt_dispute dispute;
    enum halt_release release;
    enum halt_muteness muteness;
    enum halt_activity activity;
    enum halt_votes votes;
    enum halt_way_back way_back;
    enum halt_absence absence;
    bool is_frozen;  /* its node runs and takes no block, and its peers are not the cause */
    bool is_first;   /* its node answers at the height, and no other validator is seen to be back */
    bool risks_jail; /* the chain might continue unseen, and the validator would soon be jailed */
    /* These say how long something has lasted. */
    int64_t halted_ms, mute_ms;
    int64_t unchanged_ms; /* no step has begun here, and no more voting power has come */
    enum situation known; /* an earlier result's `row`, */
    int64_t known_ms;     /* and for how long that has applied */
};

struct diagnosis {
    enum situation situation;
    enum diagnosis_level level;
    enum diagnosis_advice advice;
    enum situation row; /* differs only within a return, where it is that of the present attempt */
};

struct diagnosis diagnosis_decide(const struct diagnosis_facts *facts);

/* Returns whether a snapshot is among the ways out for an error that is not known (D3). */
bool diagnosis_allows_snapshot(const struct diagnosis_facts *facts);

/* Returns the situation's name, such as "too_few", or NULL for SITUATION_NONE. */
const char *diagnosis_name_situation(enum situation situation);

#endif
