/* The events that change the vitals (vitals.h). */
#ifndef STAGGER_COORD_VITALS_EVENT_H
#define STAGGER_COORD_VITALS_EVENT_H

#include "coord/vitals.h"

enum vitals_event_kind {
    /* These come from the agent. */
    VITALS_FACTS,    /* time has passed */
    VITALS_STALL,    /* it has had no time */
    VITALS_RECALL,   /* an earlier agent has stored this */
    VITALS_CRITICAL, /* the operator is told that the node or the validator does not work */
    VITALS_CHANGE,   /* the node gets a new chance, so that its failures no longer count */

    /* These come from the driver. */
    VITALS_PROCESS,
    VITALS_PROCESS_AGE, /* of a node that the agent has found running */
    VITALS_START,
    VITALS_STOP,
    VITALS_EXIT,

    /* These come from the node, and carry their question. */
    VITALS_ASKED,
    VITALS_ANSWER,
    VITALS_LATEST_BLOCK,     /* it was asked for that in place of its status */
    VITALS_BLOCK_FOR_STATUS, /* it has failed to tell its status, and shown only a block */
    VITALS_SILENCE,
    VITALS_APPLICATION,
    VITALS_APPLICATION_SILENCE,
    VITALS_PEER_COUNT,
    VITALS_CONSENSUS_ASKED,
    VITALS_CONSENSUS_TOLD,
    VITALS_VOTE,

    /* These come from its log and its files. */
    VITALS_FAILURE,   /* one of the kind FAILURE_NONE ends the known one */
    VITALS_COMPLAINT, /* an empty one ends the known one */
    VITALS_BUSY,
    VITALS_HEIGHTS_OUTDATED,
    VITALS_SIGNING_STATE,
    VITALS_RUN_BASIS,     /* the present run has begun with this */
    VITALS_NEXT_BASIS,    /* a start would load this */
    VITALS_WORKING_BASIS, /* the present run works, and this much of its basis is kept */
    VITALS_KEPT_BASIS,    /* an earlier run has worked with this */

    /* These come from blocks and other nodes. */
    VITALS_BLOCK,
    VITALS_SIGNATURES, /* of a block that the node has shown */
    VITALS_LATEST_COMMIT,
    VITALS_OTHERS_ASKED,
    VITALS_REPORT,
    VITALS_EVENT_COUNT,
};

/* What a question takes along, so that its answer finds the right run. */
struct vitals_question {
    uint64_t mark; /* of vitals_mark_question() */
    int64_t asked_ms;
};

enum vitals_exit_kind {
    VITALS_EXIT_REPORTED, /* by the driver, outside of any step */
    VITALS_EXIT_INFERRED, /* from a closed port or a process that is gone */
    VITALS_EXIT_EXPECTED, /* a step has failed with it, or the operator manages the node */
};

/* What a pointer leads to is borrowed for the step. */
struct vitals_event {
    enum vitals_event_kind kind;
    int64_t now_ms;
    struct instant now;
    struct vitals_question question;
    union {
        const struct vitals_facts *facts;
        struct {
            struct vitals_outage outage;
            struct vitals_halt halt;
        } recalled;
        struct vitals_process process;
        int64_t age_ms;
        enum vitals_exit_kind exit;
        const struct vitals_answer *answer; /* its block has a height and a time */
        struct {
            enum vitals_silence kind;
            const char *why, *chain_id;
        } silence;
        struct {
            const char *version;
            uint64_t applied, app_version; /* 0: it has not told them */
        } application;
        uint32_t peer_count;
        struct vitals_vote vote;
        const struct vitals_failure *failure;
        const struct vitals_basis *basis;
        struct {
            const char *line;
            int64_t after_ms; /* it was logged after this time */
        } complaint;
        struct {
            struct signing_reading reading;
            uint64_t counted;   /* the latest block that the agent has seen, or 0, */
            int64_t counted_ms; /* and when */
        } signing;
        struct {
            struct dated_block dated;     /* for VITALS_BLOCK, only its height and its time */
            struct instant previous_time; /* of the block before it; 0: not known */
            bool is_new;                  /* it was seen to arrive */
            bool has_vote;
        } block;
        struct {
            enum vitals_source source;
            uint64_t height;
            uint32_t count;
            bool is_under_way; /* as in struct height_report */
        } report;
    };
};

/* Returns the mark for a question that is sent to the node now. It has the run's number, and
 * whether that run has ended. */
uint64_t vitals_mark_question(const struct vitals *vitals);

/* Takes in one event, and draws all conclusions from it. */
void vitals_step(struct vitals *vitals, const struct vitals_event *event);

#endif
