/* The state of the present upgrade, of whichever kind, as one value. The agent decides by this
 * value, and writes JSON from it last.
 *
 *                                        +--> concerns, the checklist, metrics, gossip, waits
 *     the upgrade --> report_collect() --+
 *                                        +--> report_to_json() --> status, the live page
 *
 * No code of the agent reads that JSON back, which the lint `report` checks. The members that are
 * JSON are lists of names. They are only shown. */
#ifndef STAGGER_NODE_UPGRADE_REPORT_H
#define STAGGER_NODE_UPGRADE_REPORT_H

#include <jansson.h>

#include "coord/diagnosis.h"
#include "coord/upgrade.h"
#include "proto/base/utc.h"
#include "node/problem/problem.h"
#include "node/base/shell.h"
#include "node/binary/ready.h"
#include "node/chain/chain.h"
#include "node/genesis/rollback.h"
#include "node/upgrade/rehearsal.h"
#include "proto/base/encoding.h"

#define UPGRADE_TEXT_MAX 1600 /* a plan, its program, the network and whom it waits for */
#define REPORT_TEXT_MAX (2 * UPGRADE_TEXT_MAX)
#define REPORT_HINDRANCES_MAX 5

struct agent;

/* What a report is about. */
enum report_subject {
    REPORT_NOTHING,
    REPORT_LADDER,    /* KIRA's fork or switch */
    REPORT_JOURNAL,   /* the same, while only the journal tells of it */
    REPORT_ROLLING,   /* KIRA's rolling plan, or a switch that this node has missed */
    REPORT_SETTLED,   /* a rolling plan with nothing left to request */
    REPORT_PROPOSAL,  /* KIRA's plan before it is scheduled */
    REPORT_UNMANAGED, /* KIRA's plan, if the agent leaves upgrades to its operator */
    REPORT_MEMPOOL,   /* a mempool that is still closed after an upgrade */
    REPORT_HEIGHT,    /* a voted or an announced height */
    REPORT_ANNOUNCED, /* an announced height for which nothing is installed, as a missed one */
};

/* How far the turn for a rolling plan is. */
enum report_turn {
    REPORT_TURN_ABSENT, /* the plan is not a rolling one */
    REPORT_TURN_WAITS,
    REPORT_TURN_HELD,         /* since its version has failed on other hosts */
    REPORT_TURN_AWAITS_TRIAL, /* no validator has reported that its version works */
    REPORT_TURN_REQUESTED,
    REPORT_TURN_MISSED,
    REPORT_TURN_FAILED,
    REPORT_TURN_DONE,
    REPORT_TURN_NEEDLESS,
    REPORT_TURN_COUNT,
};

/* What a turn waits for before a rolling plan's first successful trial. */
struct report_first_trial {
    char moniker[80], address[HEX_TEXT(ADDRESS_SIZE)]; /* of the validator that is ahead, or "" */
    int64_t left_ms;                                   /* about; 0: not known */
    char text[FAULT_MAX];
};

/* Whether the node will halt at an announced height. */
enum report_arming {
    ARMING_ABSENT, /* no height is announced */
    ARMING_WAITS,
    ARMING_MOVES,
    ARMING_DONE,
    ARMING_BLOCKED,
    ARMING_HALTED,
    ARMING_INSTALLED,
    ARMING_MISSED,
    ARMING_CANCELLED,
    ARMING_COUNT,
};

struct report_announced {
    enum report_arming arming;
    bool is_shown; /* it is the upgrade that the report is about */
    bool is_armed;
    char name[RUNTIME_TARGET_MAX];
    uint64_t height, armed_height;
    const char *proof; /* how the agent knows that the node is armed; static */
    char text[UPGRADE_TEXT_MAX];
};

/* The voting power that has reached each stage of KIRA's upgrade. */
struct report_power {
    int64_t total, needed, heard, ready;
    int64_t prepared; /* it lacks at most a confirmation, or a good rehearsal */
    /* These are of the present attempt, and of the genesis that this node has. */
    int64_t halted, genesis, launched, enrolled;
    /* The power that can return to the old version, and why other power cannot. */
    int64_t returning, remote_signers, failed_returns, unaccepted_losses;
};

struct report_ladder {
    enum ladder_state state;
    uint32_t attempt;
    bool makes_blocks;           /* that attempt, now */
    uint64_t first, seen, proof; /* blocks of that attempt; 0: there is none yet */
    struct report_power power;
    json_t *missing; /* the validators that are waited for */
    /* These are in hex, or "". The second is that of the file, which a fix can have changed. */
    char genesis[HEX_TEXT(HASH_SIZE)], genesis_file[HEX_TEXT(HASH_SIZE)];
    char transactions[FAULT_MAX]; /* whether the node accepts them; "": as usual */
    bool has_remote_signer;
    bool awaits_consent;              /* loss_awaits_consent() */
    char sha256[HEX_TEXT(HASH_SIZE)]; /* of the new binary, or "" */
    bool has_checksum, is_checked;    /* there is one for the binary; its download has matched it */
    struct rehearsal_text rehearsal_summary;
    bool has_rehearsal;
    struct rehearsal rehearsal;
    bool has_checksums;
    struct rollback_checksums checksums;
    char waits_until[UTC_TEXT_MAX]; /* when this agent reports that no blocks come; "": never */
    int64_t waits_ms;
};

/* Who is ready for a height that is ahead (readiness.h). */
struct report_readiness {
    bool is_known;
    int64_t total, needed, ready;
    struct report_share {
        int64_t power, count;
        json_t *validators;
    } not_ready, unknown;
    char text[FAULT_MAX];
};

/* Something that the host lacks apart from the binary. */
struct report_hindrance {
    char reason[2 * FAULT_MAX];
    struct advice step; /* that has a command; or none */
};

struct upgrade_report {
    enum report_subject subject;
    const char *kind; /* the key `kind` of JSON.md, or NULL; static */
    bool is_proposed; /* its vote is open, or its plan is not enacted yet */
    char name[RUNTIME_TARGET_MAX];
    uint64_t height;         /* 0: it has none, or the chain has not halted at its time yet */
    char time[UTC_TEXT_MAX]; /* "": it has none */
    bool has_countdown;
    int64_t left_ms; /* until that time, if it has a countdown */
    bool has_halted; /* the upgrade keeps this node from following the chain */
    char text[REPORT_TEXT_MAX];

    /* These are set from the halt until this node follows the chain again (situation.h). */
    struct diagnosis diagnosis;
    struct diagnosis_facts facts;
    bool tells_halt;        /* otherwise the node's own concerns tell of it */
    struct problem problem; /* only if it tells the halt */
    uint64_t others_height; /* a block from after the halt that this node lacks, or 0 */

    enum ready_state binary;
    bool lacks_binary;
    bool tells_needs; /* otherwise `needs` is not filled, and `text` says what is missing */
    char needs[REPORT_TEXT_MAX];
    bool asks; /* for the operator's confirmation */
    bool risks_jail;
    char warning[REPORT_TEXT_MAX];
    struct report_hindrance hindrances[REPORT_HINDRANCES_MAX];
    uint32_t hindrance_count;
    bool has_read_chain;
    char doubt[CHAIN_DOUBT_MAX]; /* what looks wrong about the plan */

    char own_services[FAULT_MAX]; /* that the plan lists, and the operator installs */
    json_t *services;             /* those that the agent installs */
    json_t *binaries;             /* the validators, grouped by their binary */
    json_t *other_releases;       /* those with a different one in a fork's halt, by its name */

    enum report_turn turn;
    struct report_first_trial first_trial;
    bool has_name_check;
    struct rehearsal_result name_check;
    struct report_ladder ladder;
    struct report_announced announced;
    struct report_readiness readiness;
};

/* --- report.c --- */

/* Fills the report with the present upgrade. The caller releases it. */
void report_collect(const struct agent *agent, struct upgrade_report *report);
/* Does the same, and describes KIRA's coming plan even if the agent leaves that to its operator. */
void report_collect_any_plan(const struct agent *agent, struct upgrade_report *report);

/* Does the same as report_collect(). But if no upgrade is scheduled or in progress here, or a
 * proposal has taken its place, it describes the latest rolling plan, which others can still lack. */
void report_collect_with_rolling(const struct agent *agent, struct upgrade_report *report);

/* Returns the height of the present upgrade, as its report has it. */
uint64_t report_get_height(const struct agent *agent);

/* --- report_value.c --- */

/* Fills an empty report with what every upgrade has. */
void report_begin(struct upgrade_report *report, enum report_subject subject, const char *name,
                  enum ready_state binary, const char *text);
/* Replaces the report's sentence. The passwords and tokens of URLs are left out. */
void report_set_sentence(struct upgrade_report *report, const char *text);
/* Sets what the host lacks, which is "" if it lacks nothing. */
void report_set_needs(struct upgrade_report *report, const char *needs);
/* Joins the hindrance's reason and its step, and returns `text`. */
const char *report_describe_hindrance(const struct report_hindrance *hindrance,
                                      char text[UPGRADE_TEXT_MAX]);
void report_release(struct upgrade_report *report);

/* Returns whether the plan has a height, and no time. */
static inline bool report_is_at_height(const struct upgrade_report *report)
{
    return report->height > 0 && !*report->time;
}

/* Returns whether the agent is still downloading or testing the binary. */
static inline bool report_awaits_binary(const struct upgrade_report *report)
{
    return report->binary == READY_FETCHING || report->binary == READY_TESTING;
}

/* These serve the parts of the agent that know nothing else of KIRA's fork or switch. What they
 * return is zero or empty for any other upgrade. */

static inline const struct report_power *report_get_power(const struct upgrade_report *report)
{
    return &report->ladder.power;
}

static inline struct rehearsal report_get_rehearsal(const struct upgrade_report *report)
{
    return report->ladder.rehearsal;
}

/* Returns the time at which this agent reports that no blocks come. */
static inline const char *report_get_deadline(const struct upgrade_report *report)
{
    return report->ladder.waits_until;
}

/* --- report_json.c --- */

/* Returns the key `upgrade` of the status (JSON.md) as a new value. */
json_t *report_to_json(const struct upgrade_report *report);

#endif
