/* Keeps a bad rolling release from spreading (PROTOCOL.md, "A release that fails elsewhere").
 *
 *     each validator's report --> spread_count() --> tally --> spread_decide() --> hold, or why not
 *
 * Example: of five validators, the first has undone the plan's version, which can be its host's
 * fault. The second undoes it too, so the other three start no turn for that plan. One operator
 * types the request all the same, the version passes its trial there, and the last two follow.
 *
 *   S1 reports only withhold: no answer here gives a permit, or brings a turn forward.
 *   S2 only reports with the plan's fingerprint count, so a new plan starts with none.
 *   S3 one success outweighs any number of failures.
 *   S4 nothing is held that a person has typed, or that a validator needs to sign again. */
#ifndef STAGGER_COORD_SPREAD_H
#define STAGGER_COORD_SPREAD_H

#include "coord/request.h"

#define SPREAD_UNDONE_MIN 2 /* one failure can be that of its host */

/* What has become of a plan's version on one host. The numbers are on the wire. */
enum spread_result { SPREAD_UNTRIED, SPREAD_UNDONE, SPREAD_PASSED };

struct spread_report {
    uint64_t plan; /* its fingerprint */
    enum spread_result result;
    bool has_left; /* its validator has: spread_has_validator_left() */
};

/* The caller sets `plan`, and the rest starts as zeros. */
struct spread_tally {
    uint64_t plan;
    uint32_t undone, passed;
};

/* This validator's turn for the plan, whether it is requested already or not. */
struct spread_turn {
    bool is_typed;           /* the operator has asked for the same version */
    bool is_pause_sent;      /* or the work has begun without one */
    bool is_paused_for_plan; /* by the chain, so that it returns only with this version */
    bool has_missed_halt;    /* the plan has halted the chain, which now needs its version */
};

enum spread_answer {
    SPREAD_HOLDS,
    SPREAD_TOO_FEW_FAILED,
    SPREAD_WORKS_ELSEWHERE,
    SPREAD_IS_TYPED,
    SPREAD_HAS_BEGUN,
    SPREAD_IS_NEEDED, /* the validator does not sign again without the version */
};

/* Returns whether a validator is out of the set, other than for a turn that is not overdue. It can
 * be VALIDATOR_NONE. The view must have a block. */
bool spread_has_validator_left(const struct view *view, uint32_t validator);

/* Adds a report to the tally, and returns whether it counts. Pass one for each validator. */
bool spread_count(struct spread_tally *tally, const struct spread_report *report);

/* Returns what the requests and the member's memory say about the turn for this plan. The caller
 * adds the last two facts. */
struct spread_turn spread_describe_turn(const struct requests *requests,
                                        const struct coord_memory *memory, uint64_t plan,
                                        const char *version);

enum spread_answer spread_decide(const struct spread_tally *tally, const struct spread_turn *turn);

/* What a host knows of a version for which a turn has stopped its node. */
struct spread_trial {
    enum request_stage stage; /* of the request for it */
    bool is_given_up;         /* it was installed and given up, and its signer is not to blame */
    bool is_in_place;         /* no different version is seen to be installed */
};

/* Returns what this host reports about the version. It is SPREAD_UNTRIED while the trial lasts, and
 * if the turn has ended without a verdict on it. */
enum spread_result spread_judge_trial(const struct spread_trial *trial);

#endif
