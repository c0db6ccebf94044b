/* What the guard (node/guard/guard.h) knows about the agent's own node. All of it starts as zero,
 * and times that end in _ms are from zclock_mono(). */
#ifndef STAGGER_NODE_STATE_GUARD_STATE_H
#define STAGGER_NODE_STATE_GUARD_STATE_H

#include <jansson.h>

#include "coord/era.h"
#include "coord/key_history.h"
#include "coord/start.h"
#include "coord/verdict.h"
#include "coord/witness.h"
#include "node/backup/working_copy.h"
#include "node/driver/node_log.h"
#include "node/runtime/runtime.h"
#include "node/home/signing_state.h"
#include "node/runtime/node_progress.h"
#include "node/home/cosmovisor.h"
#include "node/state/loaded.h"

struct agent;

#define GUARD_FAILED_MAX 8
#define GUARD_HASH_MAX 64

/* The signing errors in the node's log, counted by stretches of blocks. */
struct guard_signing_errors {
    struct node_log log;
    struct log_position since; /* where the present stretch has begun, */
    int64_t since_ms;          /* when, */
    uint64_t height;           /* and at which block; 0: the node is not in sync */
    uint64_t blocks, count;    /* of the stretch that was read last */
    uint32_t stretches;        /* in a row with an error for each block */
    char line[NODE_QUOTE_MAX];
};

/* How far the search for the reason of an exit has come. Only one that begins after the exit
 * counts. */
enum exit_search { EXIT_NOT_ASKED, EXIT_ASKED, EXIT_BEING_READ, EXIT_READ };

/* What the node's log says about its remote signer. */
struct guard_remote_signer {
    bool is_line_new;     /* the latest complaint has explained no exit yet */
    bool is_in_search;    /* the present search of the log has met one */
    uint32_t connections; /* of the signer, since the node's latest block or start */
    int64_t search_ms, previous_search_ms; /* when the two latest searches began */
    enum exit_search search;
    bool has_caused_exit; /* the latest exit or failed start */
};

/* The search for why the node does not work. The vitals have the failure that it has found. */
struct guard_cause {
    struct failure_line rejection;     /* of a proposed block; it is no failure of this node */
    char refused_vote[NODE_QUOTE_MAX]; /* its latest line about a round that its key has signed */
    char last_exit[RUNTIME_TEXT_MAX];  /* the driver's sentence */
    struct guard_remote_signer signer;
    bool is_saved; /* failure.json exists */
    struct node_log log;
    struct log_position since, next_since;
    struct log_position read_to;   /* the log's end when the latest search began */
    struct node_words later_words; /* the best that the present search has met after the failure */
    bool has_replayed;             /* it has met the end of a start's replay */
    uint32_t exits_at_failure;     /* those without a block, when the log last showed a failure */
    uint64_t seen_height;
    uint64_t searched_run; /* the latest whose exit has caused a search */
    int64_t read_ms;
    uint64_t ticket;
    uint64_t app_height;
    uint8_t app_hash[GUARD_HASH_MAX];
    size_t app_hash_size;
};

/* The node's own words about its exits (guard/last_words.h). */
struct guard_last_words {
    struct node_words words; /* of the latest exit */
    bool is_current;         /* the node has taken no block since, and has the same version */
    bool is_down;            /* nor has it been up */
    bool is_from_driver;
    bool is_of_step; /* that exit has failed the step which is ending */
    /* These belong to node.failure and node.cause. */
    struct node_words of_failure, of_cause;
    bool is_of_failure; /* node.failure is about the latest exit */
    /* These serve the search of the log. */
    struct node_log log;
    struct log_position run_since, next_since; /* of the run that has ended, and of the next */
    struct log_position answered_at;           /* the log's end at some answer of the node */
    uint32_t polls_left;                       /* until it is repeated; 0: it is not */
};

/* The upgrade that the node says it needs (guard/needed_upgrade.c). */
struct guard_needed_upgrade {
    uint64_t height;           /* the node is at this upgrade's height; 0: nothing shows that */
    struct height_plan logged; /* what its latest run has asked for */
    uint64_t logged_run;
    int64_t read_ms; /* when that line was read */
    /* Returns whether the chain has cancelled or moved that plan. node/upgrade sets it. */
    bool (*is_cancelled)(const struct agent *agent, const struct height_plan *plan);
    /* These serve the present search of the log. */
    uint64_t exited_run, searched_run;
    bool is_in_search; /* it has met a line that replaces `logged` by `found` */
    struct height_plan found;
};

/* The highest signing state that the agent has seen of the node's present key and chain
 * (coord/start.h). */
struct guard_signing {
    struct signing_state copy; /* without content: there is none */
    struct signing_owner owner;
    bool is_final, has_chain_halted;
    struct height seen_block; /* the chain's latest one when the copy was read, */
    struct instant seen_time; /* and its time */
    bool is_put_back;         /* the copy was restored, and the node has signed nothing since */
    json_t *replaced;         /* the file before that; NULL: it was missing */
    bool needs_restart;       /* the node runs on a state that no longer counts */
    bool has_risen;           /* the agent has seen the node's file rise */
    int64_t raised_ms;        /* zclock_mono() when the copy was last raised; 0: not in this run */
    /* The file is still that of the previous key or chain, and has this height. */
    bool is_file_inherited;
    uint64_t inherited_height;
    /* These serve the reading of the node's file. */
    char *path; /* NULL: it is not guarded */
    int64_t found_ms, read_ms;
    bool was_down, was_stopped;
    bool was_running;        /* and the file was not read since its exit */
    bool has_seen_last_run;  /* nothing shows that the node has run unseen since */
    bool is_owner_current;   /* `owner` was read since the node's last start */
    bool is_file_lower;      /* than the copy, at the latest reading */
    uint64_t down_height;    /* of the chain when the node was first seen down */
    uint64_t made_up_height; /* of the node's file, if that cannot be true; otherwise 0 */
};

/* What has shown that the node's key signs on a different host. */
struct key_evidence {
    bool is_open;
    char key[2 * ADDRESS_SIZE + 1]; /* "": whichever the node has */
    struct key_signature signature; /* the latest; height 0: there is none */
    char member[200];               /* of the group, which ran with the key; "": none */
};

/* The wait for evidence that no spare signs, after a maintenance (guard/witness.h). */
struct key_wait {
    /* These are stored. */
    enum witness_stage stage;
    struct instant stopped; /* when the node was first seen down; 0: not known */
    struct instant since;   /* the two minutes run from here */
    bool is_unsaved;
    /* Only what a witness shows after this counts: the request, or else the agent's start. */
    struct instant asked;
    int64_t asked_ms;
    enum witness_finding last_finding; /* when the latest request has ended */
    /* These serve guard/key_leftover.c. */
    int64_t stop_asked_ms;
    struct fault trouble; /* why the operator's line cannot be put back; "": nothing is wrong */
};

/* Whether the node's key signs elsewhere (coord/key_history.h). */
struct guard_key {
    /* These are stored, and so is a part of the history. */
    struct key_evidence evidence;
    struct key_wait wait;
    bool is_in_doubt; /* the key has signed, and no signing state shows that the node did */
    bool is_unused_file_accepted; /* by `unpause`, until the signing state rises again */
    bool is_unsaved;
    /* The operator has last released the key at this time and height; 0: not to this agent. */
    int64_t released_ms;
    uint64_t released_height;
    struct key_history history;
    struct key_note saved_note; /* as key-note.json has it; all zero: there is no such file */
    /* These say what is watched. */
    bool is_local; /* the node has a key, and no remote signer */
    char address[2 * ADDRESS_SIZE + 1], chain_id[CHAIN_ID_MAX];
    struct instant genesis;
    char *state_path; /* NULL: the node's home is not known */
    /* config.toml names a different file than before, which a running node does not use yet */
    bool is_path_new;
    int64_t identified_ms;
    /* These serve the readings and the sources. */
    struct key_scan *scan;
    struct wake *wake;
    struct key_reading reading; /* the latest that has asked the node, */
    uint64_t ticket;            /* while it waits for the answer */
    int64_t current_ms;         /* when the node last showed the chain's latest block */
    int64_t hastes_until_ms;
    bool has_seen_file_rise;
    /* These serve starts and releases. */
    bool has_seen_node_run;
    int64_t opened_ms;
    int64_t gate_asked_ms; /* when a start last asked, */
    int64_t gate_since_ms; /* and since when it has been asking without a stall */
    /* The time after which the node cannot have signed in that start's wait. It stays as it is once
     * a stall has interrupted the wait, since a suspended host's clocks drift apart. */
    struct instant gate_began;
    bool is_gate_interrupted;
};

/* What is stored of a version's trial, next to its life (coord/life.h). It outlasts turns,
 * maintenances and restarts of the agent. */
struct trial_record {
    struct verdict_account account;
    /* as the chain had it when the budget was fixed; each jail changes it */
    struct instant jailed_until;
    bool has_signed_last;       /* as in the evidence */
    struct height counted;      /* the latest block in the account */
    struct instant counted_at;  /* blocks are estimated from here on */
    int64_t block_ms;           /* the chain's pace then, by its blocks; 0: not known */
    struct instant counts_from; /* earlier blocks are not counted; INSTANT_NEVER: it is jailed */
    struct instant rests_since; /* a maintenance has begun; 0: there is none */
    enum backup_health health;  /* of the node before the change */
    struct height given_up_at;  /* the latest counted block of a version that was given up */
    uint64_t ran_before;        /* fingerprint of the executable before the change; 0: not seen */
    bool is_waived;             /* the operator wants no budget for the requested change */
    bool is_unrestored;   /* the node was started although the previous version has not returned */
    bool is_failure_past; /* the operator has moved on from the last failed turn */
    uint64_t last_height; /* of an upgrade, after which no version returns; 0: none is known */
    bool was_upgrade_due; /* its plan still stood at that height, or the node has halted there */
    uint64_t switched_to; /* a hash of the version's name that the latest switch has installed */
    uint64_t genesis_chain; /* a hash of the genesis' chain id before the installation, or 0 */
    uint64_t
        replaced_height; /* the latest block or vote of the data that a snapshot has replaced */
    char failed[GUARD_FAILED_MAX][RUNTIME_TARGET_MAX]; /* versions, the latest first */
};

struct guard_trial {
    struct trial_record record;
    bool is_loaded, is_unsaved;
    bool lacks_budget; /* its record was damaged, and no new budget is fixed yet */
    int64_t saved_ms;
    int64_t looked_ms; /* at the running executable */
    int64_t seen_ms;   /* at the proven version */
    struct verdict_evidence evidence;
    enum verdict verdict;
    uint64_t unseen;
    bool has_voted_nil; /* in the latest block that lacks its signature */
    struct node_progress works;
    bool was_paused; /* a maintenance has interrupted it since this agent's start */
    /* The last block of the halt in which the version was installed; 0: there was none.
     * owner.json keeps it. */
    uint64_t patched_at;
    /* in blocks of a time when no agent ran; 0: it did not sign the latest */
    struct instant signs_since;
    bool is_proven;        /* by those */
    uint64_t proof_height; /* a signature for this block proves an upgrade's version */
};

/* What a binary calls itself. */
struct version_question {
    char version[RUNTIME_TARGET_MAX], name[RUNTIME_TARGET_MAX];
    struct ready *ready; /* while that binary is being asked */
};

/* The names of a patch and of the installed binary, and what the node was before the change. */
struct guard_naming {
    struct version_question patch, installed;
    struct cosmovisor tree;
    char reported_before[64]; /* or "" */
    uint64_t content_before;  /* the fingerprint of its executables; 0: unknown */
};

/* What serves the comparison with the last run that has worked (guard/basis.h). */
struct guard_basis {
    bool is_loaded;
    uint64_t noted_run; /* the latest whose basis the vitals know, */
    pid_t noted_pid;    /* and its process then */
    uint64_t stamp;     /* of the settings when `difference` was made; 0: the node works */
    struct working_difference difference;
    /* These are about the run that has worked. */
    char program[PATH_MAX]; /* the file that a supervisor has started, or "" */
    uint64_t era;
    pid_t pid;
    uint64_t start; /* of that process */
};

struct guard_state {
    struct guard_basis basis;
    struct guard_naming naming;
    struct node_progress works; /* guard/migration.c */
    struct loaded loaded;
    struct guard_cause cause;
    struct guard_last_words last_words;
    struct guard_needed_upgrade needed;
    struct guard_signing_errors signing_errors;
    struct guard_signing signing;
    struct guard_key key;
    struct guard_trial trial;
    struct stopped_watch *stopped; /* guard/stopped.h */
    bool lacks_records;            /* one could not be read, and nothing could be written since */
    bool has_no_kept_wal;          /* the disk had none, and no step has ended since */
    enum start_answer answer;      /* to the latest question whether the node can start */
};

#endif
