/* The vitals: the one picture of the agent's node and of the chain that it follows. VITALS.md has
 * the rules and the table of stages.
 *
 *     driver, RPC, blocks, log, files, other nodes --events--> vitals_step() --> struct vitals
 *
 * This file has the picture, vitals_event.h what changes it, and vitals_read.h the questions that
 * it answers. Times that end in _ms are of one monotonic clock, and 0 means never. Every answer is
 * as of `now_ms`, the time of the latest event. */
#ifndef STAGGER_COORD_VITALS_H
#define STAGGER_COORD_VITALS_H

#include "coord/charter.h"
#include "coord/failure.h"
#include "coord/request.h"
#include "coord/signing_pace.h"
#include "coord/units.h"
#include "coord/verdict.h"

#define VITALS_NEVER INT64_MAX /* the age of what has not happened */
#define VITALS_EXITS_KEPT 3
#define VITALS_VERSION_MAX 64
#define VITALS_MONIKER_MAX 80
#define VITALS_TEXT_MAX 384
#define VITALS_FILES_MAX 8
#define VITALS_FILE_NAME_MAX 40

/* --- a run of the node --- */

enum vitals_stage {
    VITALS_UNSEEN,
    VITALS_OPENING, /* it has been started, and has not answered yet */
    VITALS_SYNCING,
    VITALS_FOLLOWING,
    VITALS_STUCK,
    VITALS_UNANSWERED,
    VITALS_EXITED,
    VITALS_STOPPED,
    VITALS_STAGE_COUNT,
};

enum vitals_origin {
    VITALS_FROM_BEFORE,   /* it is what the agent has found at its own start */
    VITALS_BY_AGENT,      /* the start gate has allowed it */
    VITALS_BY_SUPERVISOR, /* the driver has seen it begin */
    VITALS_INFERRED,      /* a node answers after the previous run has ended */
};

/* Why a question has brought no answer. */
enum vitals_silence {
    VITALS_SILENCE_NONE,
    VITALS_SILENCE_CLOSED,  /* nothing listens on the node's port */
    VITALS_SILENCE_SLOW,    /* a timeout or a proxy's limit is in the way */
    VITALS_SILENCE_FOREIGN, /* a node of a different chain has answered */
    VITALS_SILENCE_OTHER,
};

/* A block, and when it was made by this host's clock. That can be before the host's boot. */
struct dated_block {
    uint64_t height;     /* 0: there is none */
    struct instant time; /* of its header */
    int64_t made_ms;
    bool is_dated_by_header; /* it was not seen to arrive */
};

/* What a node says of itself. One that shows only a block leaves all but the first two zero. */
struct vitals_answer {
    struct dated_block block; /* the latest that it has stored */
    char chain_id[CHAIN_ID_MAX];
    uint8_t hash[HASH_SIZE];
    bool is_catching_up;
    uint8_t address[ADDRESS_SIZE]; /* of its consensus key */
    int64_t voting_power;
    uint16_t rpc_port;
    char moniker[VITALS_MONIKER_MAX];
};

/* What its application says. That is a request of its own, since it can hang in a migration. */
struct vitals_application {
    uint64_t applied; /* the latest block that it has executed */
    /* The block store as it was just after that, so the application lags by no more. */
    uint64_t stored;
    struct instant stored_time;
    char version[VITALS_VERSION_MAX];
    uint64_t app_version;
};

struct vitals_failure {
    struct failure_line line;
    uint64_t height;  /* of the node then */
    int64_t found_ms; /* 0: by an earlier agent */
};

/* The log's latest word that the remote signer is away. */
struct vitals_complaint {
    char line[NODE_QUOTE_MAX]; /* "": there is none */
    int64_t read_ms;
};

/* The validator's latest vote for a block that the chain has not made. */
struct vitals_vote {
    uint64_t height; /* 0: the node has shown none */
    int64_t round;
    int64_t first_ms; /* when the node has first shown it */
    bool is_in_halt;  /* the node still shows it, and the chain is believed to have halted */
};

/* One of the node's settings files, by a fingerprint of what its operator has written. */
struct vitals_file {
    char name[VITALS_FILE_NAME_MAX];
    uint64_t content;
};

/* The version and the settings with which a run begins. A fingerprint of 0 is not known. */
struct vitals_basis {
    char version[REQUEST_VERSION_MAX]; /* as the driver calls it, or "" */
    uint64_t installed;                /* of that version's files, or of its image */
    uint64_t program;                  /* of the file that a supervisor starts */
    uint64_t arguments;
    bool has_files; /* they are known */
    uint32_t file_count;
    struct vitals_file files[VITALS_FILES_MAX];
};

/* How a version or the settings compare with those of the last run that has worked. */
enum vitals_change {
    VITALS_CHANGE_UNKNOWN,
    VITALS_UNCHANGED,
    VITALS_CHANGED,
    VITALS_CHANGE_UNDONE, /* the latest run had a change, and the next one will not */
};

/* All that is known of one process of the node. A start erases it. */
struct vitals_run {
    uint64_t number;
    enum vitals_origin origin;
    int64_t began_ms;   /* 0: before the agent's start */
    int64_t process_ms; /* when the process of such a run began; 0: not known */
    enum vitals_stage stage;
    int64_t stage_ms;
    int64_t ended_ms;
    bool is_exit_counted;
    struct vitals_basis basis;

    bool answers; /* to the latest question for its status */
    enum vitals_silence silence;
    char why_silent[VITALS_TEXT_MAX];
    char foreign_chain[CHAIN_ID_MAX];
    bool was_closed;            /* its port has been closed since its latest answer */
    int64_t awaited_ms;         /* since when a question is open */
    int64_t asked_ms, heard_ms; /* of the latest question that has ended */
    int64_t answered_ms;
    struct vitals_answer answer;
    struct vitals_answer status; /* its latest answer that was more than a block, */
    int64_t status_ms;           /* and when that came, or else its first answer */
    int64_t height_ms;           /* since when it has shown that height */
    int64_t rose_ms;
    int64_t gained_ms;     /* when it has last taken a block while it was catching up */
    uint64_t first_height; /* of the first of its answers in a row that has had a block */
    int64_t back_ms;       /* its first answer after it was down in the present outage */

    struct vitals_application application;
    int64_t application_ms; /* when that has last answered, */
    int64_t paired_ms;      /* and the block store after it */
    bool awaits_store;
    bool is_application_silent;
    bool has_told_version; /* since its latest silence */

    uint32_t peer_count;
    int64_t peers_counted_ms, alone_ms; /* the second is since when it has had no peer */
    int64_t consensus_asked_ms;         /* since when the question about its consensus is open */
    int64_t busy_ms;                    /* when it was last seen to work on its data */

    struct vitals_vote vote;
    struct vitals_failure failure;
    struct vitals_complaint complaint;
};

/* --- the driver --- */

enum vitals_process_state {
    VITALS_PROCESS_UNKNOWN,
    VITALS_PROCESS_DOWN,
    VITALS_PROCESS_STARTING, /* or about to be started again */
    VITALS_PROCESS_UP,
};

struct vitals_process {
    enum vitals_process_state state;
    bool has_exited; /* it is down, or waits for its restart, because it has exited by itself */
    bool sees_runs;  /* the driver sees each start and each end, unlike `command` and `none` */
};

/* The exits that a driver has reported. */
struct vitals_exits {
    uint64_t count;
    uint64_t latest_run;
    int64_t times_ms[VITALS_EXITS_KEPT]; /* the latest first */
    uint32_t without_block, without_answer;
    /* These are the outages of a node that had been back and was left alone, the latest first. */
    int64_t unasked_ms[VITALS_EXITS_KEPT];
    bool is_back;
};

/* --- the chain --- */

enum vitals_source {
    VITALS_PEERS,     /* the majority of the node's peers, who work on the reported height */
    VITALS_OTHERS,    /* the nodes of chain.others */
    VITALS_MEMBERS,   /* the highest node of the group */
    VITALS_OUTSIDE,   /* the majority of the node's and the group's peers that are strangers */
    VITALS_STRANGERS, /* the nodes of chain.others that are not the operator's own */
    VITALS_REPORT_COUNT,
    VITALS_OWN_NODE = VITALS_REPORT_COUNT,
    VITALS_FEED,
    VITALS_NO_SOURCE,
};

/* The height that someone else reports. */
struct height_report {
    uint64_t height;
    uint32_t count; /* of the nodes that report it */
    int64_t heard_ms;
    int64_t since_ms; /* when it reached this height */
    bool has_risen;   /* it got there by rising */
    /* Most of those nodes were on their way to the next block when they last spoke. A connection
     * that dies silently keeps showing that, so it confirms no halt. */
    bool is_under_way;
};

/* A halt that strangers have confirmed. Only a new block ends it. It is stored. */
struct vitals_halt {
    uint64_t height; /* 0: there is none */
    struct instant since;
};

struct vitals_course {
    enum verdict_chain kind; /* a halt counts here only while it is being confirmed */
    enum vitals_source shown_by;
    int64_t since_ms;
    struct dated_block head; /* the latest that the node or the feed has shown */
    int64_t rose_ms;         /* when any run of the node has last taken a block */
    struct vitals_halt halt;
    struct height_report reports[VITALS_REPORT_COUNT];
    int64_t asked_ms;       /* when the others were last asked for their heights, */
    int64_t first_asked_ms; /* and when first since the node has shown its present one */
};

/* --- signatures, which are no facts of a run: a spare can have made them --- */

struct vitals_signatures {
    struct dated_block evidence; /* the latest block with one; of a follower, the latest in sync */
    struct instant voted_after;  /* that signature was made after this time */
    uint64_t proven_run;         /* the latest during which one has ended an outage */
    uint64_t checked_height;     /* the latest block whose signatures were read */
    uint64_t due_from;           /* none was due up to this block */
    bool is_returning;           /* the node was not meant to run, and is not in sync yet */
    /* On a chain that rests, the node's latest commit shows a missing vote long before a block. */
    uint64_t commit_height;
    int64_t absent_ms; /* since when two commits in a row lack the vote */
};

/* The node's signing state, which is all that shows its votes while its RPC is silent. */
struct vitals_signing {
    struct signing_pace pace;
    uint64_t counted;   /* the latest block by which that was measured, */
    int64_t counted_ms; /* and its time */
    uint64_t first_height;
    int64_t first_ms; /* of its first rise */
    int64_t block_ms; /* the time between two heights since then; 0: not known yet */
};

/* The time since which the node has not worked. It is stored. */
struct vitals_outage {
    int64_t since_ms;     /* 0: there is none */
    struct instant since; /* the same by the wall clock */
    struct instant ended; /* when a run has last ended in it; that is not stored */
    uint64_t height;      /* the chain's latest block at the later of those; 0: not known */
    bool was_down;        /* the node has given no answer at some time */
    bool was_critical;
};

/* --- what only the agent can know --- */

/* Which evidence shows that the node works. */
enum vitals_role {
    VITALS_VALIDATOR,
    VITALS_SHARES_SIGNER, /* other nodes sign for the validator too */
    VITALS_OUT_OF_SET,
    VITALS_FOLLOWER,
};

/* The times between two blocks. */
struct vitals_pace {
    int64_t usual_ms, busy_ms, mean_ms;
    int64_t measured_ms; /* the latest that blocks have shown; 0: none has */
    bool may_rest;       /* the chain makes blocks only for transactions */
    int64_t rest_ms;     /* the longest normal time without a block there; 0 on any other chain */
    int64_t empty_ms;    /* for which the node's settings let it wait; INT64_MAX: for ever */
};

/* The blocks that the agent reads. */
struct vitals_feed {
    bool is_following;   /* the agent has the latest block */
    uint64_t head, read; /* the best known height, and the latest block that was read */
    int64_t seen_ms;     /* when that arrived */
    int64_t still_ms;    /* for how long none has come, if that is too long; or 0 */
    bool is_live;        /* the latest commits have the validator */
    struct instant unsigned_since;
    bool lacks_final_vote; /* on a chain that rests, the latest block lacks the validator's vote */
    bool has_conflict;     /* the node has a different block from the verified chain */
};

struct vitals_facts {
    enum vitals_role role;
    bool is_wanted;        /* the node should be running now */
    bool is_start_delayed; /* the gate holds it for a moment, and not for a witness */
    bool is_left_alone;    /* no work of the agent's explains an exit */
    bool needs_peers;
    bool cannot_sign; /* it has a wrong key, or a signing state that no longer counts */
    struct vitals_pace pace;
    struct vitals_feed feed;
    /* These are about the signing state. */
    bool is_signing_watched;
    bool must_keep_pace;        /* otherwise any rise counts, as on a chain that rests */
    int64_t signing_stalled_ms; /* of the agent, since that state was last level */
    uint64_t signed_height;     /* read only while `lacks_final_vote`; 0: not known */
};

/* --- the whole --- */

/* It starts as zero. */
struct vitals {
    int64_t now_ms;
    struct instant now; /* the same by the wall clock */
    int64_t opened_ms;  /* of the first event */
    int64_t stall_ms;   /* when the agent's latest stall has ended */
    struct vitals_facts facts;
    struct vitals_process process;

    struct vitals_run run;
    /* The run before it. An answer or a failure that it has not had is that of an earlier one. */
    struct vitals_run previous;
    struct {          /* the last run that has worked, which is stored */
        uint64_t run; /* 0: it was before the agent's start */
        struct vitals_basis basis;
    } working;
    struct vitals_basis next_basis; /* what a start would load; it is current in an outage */
    struct vitals_exits exits;
    int64_t unanswered_ms; /* since when no run has both answered and worked */
    int64_t silence_ms;    /* how long the latest such time has lasted */
    int64_t wanted_ms;     /* since when the node should be running */

    struct vitals_course course;
    struct vitals_signatures signatures;
    struct vitals_signing signing;
    struct vitals_outage outage;
    int64_t worked_ms; /* when anything has last shown what would end an outage */
};

#endif
