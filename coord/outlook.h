/* Answers before a halt whether the network will get through it if no one acts any more
 * (UPGRADE.md, "Before the halt"). The answer is shown and sent. The ladder does not read it.
 *
 *     each validator --> outlook_classify() --> tally --> outlook_decide() --> answer
 *
 * Example: of five validators, one has not voted YES, so four are in the set after the halt, and
 * three are needed. Two are ready, one has not confirmed, and one has no agent. The answer is not
 * known, since the last one might upgrade by hand.
 *
 *   O1 only hosts that have said so count as ready, and only while their validators sign.
 *   O2 a validator of which nothing is known never makes the answer "will not", and pages no one.
 *   O3 a rehearsal that has not ended only turns "will continue" into "not known", with no alert.
 */
#ifndef STAGGER_COORD_OUTLOOK_H
#define STAGGER_COORD_OUTLOOK_H

#include "coord/units.h"

#define OUTLOOK_DOUBT_MS (INT64_C(6) * 3600 * 1000) /* time enough to reach people */

/* What a validator means for the halt. Those up to OUTLOOK_READY are in the set after it. */
enum outlook_part {
    OUTLOOK_SILENT,      /* no agent reports for it */
    OUTLOOK_UNTOLD,      /* its agent has the binary, and cannot report a confirmation */
    OUTLOOK_NOT_SIGNING, /* its host is prepared, but its node might not reach the halt */
    OUTLOOK_UNCONFIRMED, /* its agent waits for its operator */
    OUTLOOK_UNPREPARED,  /* its host lacks the binary, or something else */
    OUTLOOK_FAILED,      /* the rehearsal has failed there */
    OUTLOOK_READY,
    OUTLOOK_LEAVING,  /* the chain will pause it for lack of a YES */
    OUTLOOK_BLOCKING, /* the same, but it is out of the set already, which stops the chain */
    OUTLOOK_OUTSIDE,  /* it is out of the set, and the plan does not touch it */
    OUTLOOK_PART_COUNT,
};

struct outlook_validator {
    bool is_in_set;
    bool is_inactive;    /* KIRA does not pause such a validator */
    bool is_not_signing; /* it is in the set, and has missed the latest blocks */
    bool lacks_yes;      /* it could vote on the plan, and has not voted YES */
    /* What its agent reports: at most OUTLOOK_READY. */
    enum outlook_part host;
};

/* Starts as zeros. */
struct outlook_tally {
    int64_t power[OUTLOOK_PART_COUNT];
    uint32_t count[OUTLOOK_PART_COUNT];
    bool are_votes_unknown;
    bool awaits_rehearsal; /* this host's first one with the new binary has not ended */
};

enum outlook_answer { OUTLOOK_NOT_KNOWN, OUTLOOK_WILL_CONTINUE, OUTLOOK_WILL_NOT };

struct outlook {
    enum outlook_answer answer;
    bool is_fatal; /* the chain stops for good, whatever the hosts do after the halt */
    /* These are sums of voting power in the set after the halt. */
    int64_t total, needed, ready, lacking, unknown;
};

struct outlook_timing {
    int64_t left_ms;      /* until the halt */
    int64_t cancel_ms;    /* from proposing a cancellation until it takes effect */
    bool is_vote_open;    /* missing votes can still come */
    bool expects_reports; /* this agent hears others, and the upgrade relies on agents */
};

enum outlook_alert { OUTLOOK_QUIET, OUTLOOK_WARN, OUTLOOK_PAGE };

enum outlook_part outlook_classify(const struct outlook_validator *validator);
void outlook_count(struct outlook_tally *tally, enum outlook_part part, int64_t power);
struct outlook outlook_decide(const struct outlook_tally *tally);

/* Returns how urgent the answer is. "Will not" warns from the end of the vote, and pages when twice
 * the time of a cancellation remains: once to call people, and once to cancel. */
enum outlook_alert outlook_choose_alert(const struct outlook *outlook,
                                        const struct outlook_timing *timing);

#endif
