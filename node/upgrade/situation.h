/* Diagnoses an upgrade's halt (coord/DIAGNOSIS.md), and puts the result into the report. From the
 * halt until this node follows the chain again, the report's sentence is that of the diagnosis.
 *
 *     situation_watch.c   each second: how long things have lasted, whether the plan was skipped
 *     situation_facts.c   turns the agent's state into facts, for diagnosis_decide()
 *     situation_words.c   turns the result into a problem, with its cause
 *     situation_steps.c   adds the steps that lead out
 *     situation_cause.c   finds the cause of a failure in the node's own words
 *
 * Nothing here stops, starts or changes the node. */
#ifndef STAGGER_NODE_UPGRADE_SITUATION_H
#define STAGGER_NODE_UPGRADE_SITUATION_H

#include "node/driver/remedy.h"
#include "node/state/state.h"
#include "node/upgrade/report.h"

#define SITUATION_NOTE "halt" /* its key among the notes (notes.h) */

/* What has been seen of the present halt. Times are from agent_clock(), and 0 means never. */
struct situation_watch {
    int64_t opened_ms;  /* this agent has first watched it */
    int64_t began_ms;   /* the halt has begun */
    int64_t changed_ms; /* a step has begun here, or more voting power has come */
    int64_t worked_ms;  /* the present step has shown progress */
    uint32_t stage;     /* differs for each step */
    int percent;
    struct node_progress works;
    /* The most voting power that was back in this stage: by agents' reports, and by the roll call. */
    int64_t reported_back, counted_back;
    /* The latest row of the table, and the latest that has lasted; each with its beginning. */
    enum situation present, known;
    int64_t present_ms, known_ms;
    int64_t present_seen_ms; /* when `present` has last applied */
    enum halt_muteness muteness;
    int64_t mute_ms, mute_seen_ms; /* since when that has applied, and when it last did */
    uint64_t others_height;        /* the latest block after the halt that others have shown, */
    int64_t rose_ms;               /* and since when */
    uint32_t failed_stops;         /* in a row */
    /* These serve the question whether the chain has applied a voted plan. */
    struct height_plan asked;
    enum { PLAN_NOT_KNOWN, PLAN_APPLIED, PLAN_SKIPPED } answer;
    uint64_t ticket;
    uint32_t endpoint;
    int64_t asked_ms;
    /* These serve the question whether a stranger's node runs the new version. */
    struct {
        uint64_t ticket;
        uint32_t endpoint;
        int64_t asked_ms, shown_ms;
    } upgraded;
};

/* Returns whether the cause is the one that was seen last. All ways to lack peers are one. */
static inline bool situation_is_as_mute(const struct situation_watch *watch,
                                        enum halt_muteness muteness)
{
    return muteness == watch->muteness || (muteness >= MUTE_ALONE && watch->muteness >= MUTE_ALONE);
}

/* The facts, with what is needed to put them into words. */
struct situation_facts {
    struct diagnosis_facts of;
    char cause[2 * FAULT_MAX]; /* of the need or the defect, in our words or the driver's */
    struct node_words words;   /* the node's own about it */
    const char *step;          /* what this host is doing, or has done; static */
    bool is_started;           /* the node was started for the upgrade, or for a return */
    bool is_counted;           /* the votes are those of the roll call, and not agents' reports */
    bool sees_no_others;       /* the roll call has no vote of any other validator */
    bool has_failed_rehearsal; /* and nothing has shown since that it was wrong */
    int64_t back;              /* the voting power that is back, by either */
    int64_t same_genesis, other_genesis;
    uint64_t others_height;
};

/* --- at_height_report.c, halt_report.c: what each kind of upgrade tells --- */

struct halt;

/* Returns whether the upgrade that is reported has been installed, and has not succeeded yet. */
bool at_height_is_on_trial(const struct agent *agent);
/* Returns whether the chain has come to its height while the node is stopped for a maintenance. */
bool at_height_is_stopped_before(const struct agent *agent);
/* Returns the last block that nodes can have stored before they run the new version. */
uint64_t at_height_find_last_old_block(const struct agent *agent);
/* These two say in a phrase how far this host is. */
const char *at_height_describe_step(const struct agent *agent);
const char *halt_describe_step(const struct halt *halt);

/* --- situation_facts.c --- */

/* Returns the facts about the halt that the report describes. Returns false if there is none. */
bool situation_gather_facts(const struct agent *agent, const struct upgrade_report *report,
                            struct situation_facts *facts);

/* --- situation_words.c --- */

/* Adds the diagnosis to a report that is otherwise complete, if it describes a halt. */
void situation_add_to_report(const struct agent *agent, struct upgrade_report *report);

/* --- situation_cause.c --- */

/* Returns the defect that an error with this cause shows. */
enum halt_defect situation_classify_failure(enum error_cause cause);

/* Returns a step with this sentence about a setting or a flag, and with what makes the node's next
 * start use that. */
struct advice situation_advise_on_setting(const struct settings *settings, const char *sentence);

/* Returns the step after which the node starts with the arguments that have worked. */
struct advice situation_advise_on_arguments(const struct agent *agent);

/* Returns whether the validator has signed for the block that the chain waits for, and its node has
 * long lacked that vote or cannot get past it, as after a restore that has lost the WAL. */
bool situation_has_lost_own_vote(const struct agent *agent);

/* Returns whether the node rests below the height of its signing state, and no one is seen beyond
 * it. Such a validator cannot vote for the next block. A node without peers only lacks blocks,
 * unless others prove a halt. */
bool situation_is_signing_state_ahead(const struct agent *agent);

/* Says what is wrong with a signing state that is ahead, and when it can be reset. It has no remedy
 * to type, since only people can know that. */
void situation_advise_on_signing_state(const struct agent *agent, struct problem *problem);

/* --- situation_watch.c --- */

/* Updates what has been seen of the halt. Call it each second. */
void situation_watch_halt(struct agent *agent);

/* How sure an answer has to be. */
enum halt_evidence {
    HALT_LIKELY, /* for what is shown and advised */
    HALT_PROVEN, /* for what stops the time to jail */
};

/* Returns whether the chain is halted for an upgrade. That is likely once this node has halted for
 * it, or the others have come to its height. KIRA's ladder proves it while no source is ahead. At a
 * height, nodes with the old version stand whatever the chain does, so only those with the new one
 * prove it. */
bool situation_is_chain_halted(const struct agent *agent, enum halt_evidence evidence);

/* Returns whether this host has shown in a halt that what kept it from being ready is over. */
bool situation_is_host_cured(const struct agent *agent, const struct upgrade_report *report);

/* Cancels any open question, and forgets what has been seen. */
void situation_close(struct agent *agent);

#endif
