/* Keeps a bad rolling release from spreading (PROTOCOL.md, "The first trial").
 *
 *     each validator's report --> spread_count() --> tally --> spread_decide() --> go, or why not
 *
 * Example: five validators could take their turns, and say so. The one with the lowest lot hears of
 * no one ahead for half a minute, and joins the queue. It undoes the version in its trial, which can
 * be its host's fault. The next one undoes it too, so the other three start no turn for that plan.
 * One operator types the request all the same, the version passes there, and the last two follow.
 *
 *   S1 reports only withhold: no answer here gives a permit, or brings a turn forward.
 *   S2 only reports with the plan's fingerprint count, so a new plan starts with none.
 *   S3 one success outweighs any number of failures, and ends every wait.
 *   S4 nothing waits that a person has typed, whose pause is sent, or that has missed a halt.
 *   S5 until a success, an agent asks for its turn only once it has come first for
 *      SPREAD_LISTEN_MS, and takes the request back as soon as it no longer does.
 *   S6 no validator delays the others for more than SPREAD_DELAY_MS. */
#ifndef STAGGER_COORD_SPREAD_H
#define STAGGER_COORD_SPREAD_H

#include "coord/digest.h"
#include "coord/request.h"

constexpr uint32_t SPREAD_UNDONE_MIN = 2; /* one failure can be that of its host */
constexpr int64_t SPREAD_LISTEN_MS = 30'000;
constexpr int64_t SPREAD_DELAY_MS = 30 * 60'000;

/* What a host says of a plan's version. The numbers are on the wire. Of the last three, a higher one
 * comes first. */
enum spread_result {
    SPREAD_UNTRIED,
    SPREAD_UNDONE,
    SPREAD_PASSED,
    SPREAD_OFFERED, /* it could take its turn now */
    SPREAD_QUEUED,  /* it has asked for its turn, and can still take that back */
    SPREAD_TRYING,  /* it gives way to no one: it is in its turn or on trial, or that is typed */
};

/* Where a validator is, by the blocks. */
enum spread_presence {
    SPREAD_PRESENT, /* in the set, or on a turn that is not overdue */
    SPREAD_PUT_OUT, /* by the chain, or overdue: a release that fails there can cause both */
    SPREAD_LEFT,    /* by a pause of its own */
};

struct spread_report {
    uint64_t plan; /* its fingerprint */
    enum spread_result result;
    enum spread_presence presence;
    bool is_stale; /* its agent has fallen silent */
    uint32_t validator;
    uint64_t lot;     /* spread_compute_lot() */
    int64_t spent_ms; /* for which it has delayed the others */
};

/* The caller sets `plan`, and the rest starts as zeros. */
struct spread_tally {
    uint64_t plan;
    uint32_t undone, passed;
    struct spread_report first; /* in the order; its result is SPREAD_UNTRIED if there is no one */
};

/* This validator's turn for the plan, whether it is requested already or not. */
struct spread_turn {
    uint32_t self;
    bool is_requested;
    bool is_typed;        /* the operator has asked for the same version */
    bool has_begun;       /* its pause is sent, or it needed none; the trial belongs to it */
    bool has_missed_halt; /* the plan has halted the chain, which now needs its version */
    enum spread_ability {
        SPREAD_UNABLE,   /* it could not take its turn now */
        SPREAD_HINDERED, /* the same, but a request would show its operator what to mend */
        SPREAD_ABLE,
    } ability;
    int64_t first_ms; /* for which no one has been ahead of it: spread_pass_time() */
};

enum spread_answer {
    /* The turn can be requested. */
    SPREAD_WORKS_ELSEWHERE,
    SPREAD_IS_TYPED,
    SPREAD_HAS_BEGUN,
    SPREAD_IS_NEEDED, /* the validator does not sign again without the version */
    SPREAD_IS_FIRST,
    /* It cannot, and a request that waits is taken back. */
    SPREAD_HOLDS,
    SPREAD_AWAITS_FIRST,
    SPREAD_CANNOT_GO,
    SPREAD_LISTENS,
};

static inline bool spread_withholds(enum spread_answer answer)
{
    return answer >= SPREAD_HOLDS;
}

/* --- the reports --- */

/* The validator can be VALIDATOR_NONE. The view must have a block. */
enum spread_presence spread_find_presence(const struct view *view, uint32_t validator);

/* Returns the validator's place among those with the same result. The lowest comes first. */
uint64_t spread_compute_lot(struct digest *digest, uint64_t plan,
                            const uint8_t address[ADDRESS_SIZE]);

/* Adds a report to the tally, and returns whether it counts as a success or a failure. Pass one for
 * each validator, and spread_choose_report() for this one. */
bool spread_count(struct spread_tally *tally, const struct spread_report *report);

/* --- this validator --- */

/* Returns what the requests and the member's memory say about the turn for this plan. The caller
 * adds the other facts. */
struct spread_turn spread_describe_turn(const struct requests *requests, const struct coord *core,
                                        uint64_t plan, const char *version);

/* What the chain would make of this validator's turn now. */
struct spread_prospect {
    enum spread_ability ability;
    enum coord_reason obstacle; /* unless it is able */
    bool has_room;              /* the draw has a permit to give, or the turn needs none */
};

/* Judges a turn that takes `expected_ms`, at the view's latest block. The view must have one. */
struct spread_prospect spread_judge_prospect(const struct coord *core, const struct view *view,
                                             const struct spread_turn *turn, int64_t expected_ms);

/* Returns what this validator tells the others while it has no result. */
enum spread_result spread_choose_report(const struct spread_turn *turn);

enum spread_answer spread_decide(const struct spread_tally *tally, const struct spread_turn *turn);

/* Lets time pass after a decision. It updates turn->first_ms, and returns how much the caller adds
 * to the `spent_ms` of tally->first. */
int64_t spread_pass_time(const struct spread_tally *tally, struct spread_turn *turn, bool has_room,
                         int64_t elapsed_ms);

/* Returns about how long the wait for tally->first still lasts. `turn_ms` is how long it takes until
 * that validator is back from its turn, and is negative by the time since then. */
int64_t spread_estimate_wait_ms(const struct spread_tally *tally, int64_t turn_ms);

/* What a host knows of a version for which a turn has stopped its node. */
struct spread_trial {
    enum request_stage stage; /* of the request for it */
    bool is_given_up;         /* it was installed and given up, and its signer is not to blame */
    bool was_installed;       /* it was seen to be */
    bool is_previous_back;    /* the version from before the turn is seen to be installed */
};

/* Returns what this host reports about the version. It is SPREAD_UNTRIED while the trial lasts, and
 * if the turn has ended without a verdict on it. */
enum spread_result spread_judge_trial(const struct spread_trial *trial);

#endif
