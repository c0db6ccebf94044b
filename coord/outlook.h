/* Counts before a halt who is ready for it, and how many can be spared (UPGRADE.md, "Before the
 * halt"). No host can know that the network will continue, but only that enough are ready, or that
 * too few can be. The answer is shown and sent. The ladder does not read it.
 *
 *     each validator --> outlook_classify() --> tally --> outlook_decide() --> answer
 *
 * Example: of five validators, one has not voted YES, so four are in the set after the halt, and
 * three are needed. Two are ready, one has not confirmed, and one has no agent. The answer is not
 * known, since the last one might upgrade by hand.
 *
 *   O1 only hosts that have said so count as ready, and only while their validators sign.
 *   O2 a validator of which nothing is known never makes the answer "will not", and pages no one.
 *   O3 a rehearsal that has not ended only turns "enough" into "not known", with no alert.
 *   O4 a host whose binary gets its first try needs no person, so it causes no alert either.
 *   O5 for a fork, only the hosts of one release add up, with those whose release is not known.
 *   O6 the answer is never "enough" if missing votes take the set below min_validators.
 */
#ifndef STAGGER_COORD_OUTLOOK_H
#define STAGGER_COORD_OUTLOOK_H

#include <stddef.h>

#include "coord/units.h"

#define OUTLOOK_DOUBT_MS (INT64_C(6) * 3600 * 1000) /* time enough to reach people */
#define OUTLOOK_NEAR_BLOCKS 150 /* so many can come at any time on a chain that idles */
#define OUTLOOK_TEXT_MAX 200

/* What a validator means for the halt. */
enum outlook_part {
    OUTLOOK_SILENT,      /* no agent reports for it */
    OUTLOOK_NOT_SIGNING, /* its host is prepared, but its node might not reach the halt */
    OUTLOOK_UNCONFIRMED, /* its agent waits for its operator */
    OUTLOOK_UNPREPARED,  /* its host lacks the binary, or something else */
    OUTLOOK_FAILED,      /* the rehearsal has failed there */
    OUTLOOK_READY,
    OUTLOOK_LEAVING,       /* the chain will pause it for lack of a YES */
    OUTLOOK_BLOCKING,      /* the same, but it is out of the set already, which stops the chain */
    OUTLOOK_OUTSIDE,       /* it is out of the set, and the plan does not touch it */
    OUTLOOK_TRYING,        /* its binary is being downloaded, or gets its first try */
    OUTLOOK_OTHER_RELEASE, /* its host would build a different genesis than those that count */
    OUTLOOK_PART_COUNT,
};

/* The sum to which a part belongs. */
enum outlook_share {
    OUTLOOK_SHARE_NONE, /* it is not in the set after the halt */
    OUTLOOK_SHARE_READY,
    OUTLOOK_SHARE_LACKING,
    OUTLOOK_SHARE_UNKNOWN,
};

struct outlook_validator {
    bool is_in_set;
    bool is_inactive;    /* KIRA does not pause such a validator */
    bool is_not_signing; /* it is in the set, and has missed the latest blocks */
    bool lacks_yes;      /* it could vote on the plan, and has not voted YES */
    /* What its agent reports: a part that has a share. */
    enum outlook_part host;
};

/* Starts as zeros. */
struct outlook_tally {
    int64_t power[OUTLOOK_PART_COUNT];
    uint32_t count[OUTLOOK_PART_COUNT];
    uint64_t min_validators; /* the chain's; 0: it has none */
    bool are_votes_unknown;
    bool awaits_rehearsal;           /* this host's first one with the new binary has not ended */
    int64_t least_power, most_power; /* of one validator in the set after the halt */
};

/* The hosts that have prepared one release for a fork. */
struct outlook_release {
    int64_t ready;    /* their voting power that the tally has as ready */
    int64_t prepared; /* all their voting power */
    bool is_of_plan;  /* the plan names it */
};

/* OUTLOOK_WILL_CONTINUE means that enough are ready. */
enum outlook_answer { OUTLOOK_NOT_KNOWN, OUTLOOK_WILL_CONTINUE, OUTLOOK_WILL_NOT };

struct outlook {
    enum outlook_answer answer;
    bool is_fatal; /* the chain stops for good, whatever the hosts do after the halt */
    bool
        is_below_minimum; /* without those that the chain will pause, too few validators are left */
    /* These are sums of voting power in the set after the halt. */
    int64_t total, needed, ready, lacking, unknown;
    int64_t trying; /* a part of `unknown` */
};

struct outlook_timing {
    int64_t left_ms;      /* until the halt */
    int64_t cancel_ms;    /* from proposing a cancellation until it takes effect */
    bool is_vote_open;    /* missing votes can still come */
    bool expects_reports; /* this agent hears others, and the upgrade relies on agents */
};

enum outlook_alert { OUTLOOK_QUIET, OUTLOOK_WARN, OUTLOOK_PAGE };

enum outlook_part outlook_classify(const struct outlook_validator *validator);
enum outlook_share outlook_get_share(enum outlook_part part);
/* Returns how many validators are in the set after the halt. */
uint32_t outlook_count_staying(const struct outlook_tally *tally);
void outlook_count(struct outlook_tally *tally, enum outlook_part part, int64_t power);
struct outlook outlook_decide(const struct outlook_tally *tally);

/* Returns which of these releases counts for a fork, given a tally in which all of them add up. It
 * is the one that gives the best answer, then the plan's, then that with most power, then the
 * first. `count` is at least 1. */
uint32_t outlook_choose_release(const struct outlook_tally *tally,
                                const struct outlook_release *releases, uint32_t count);

/* Returns whether enough are ready with a further ready validator of this power, and too few if it
 * leaves the set. `staying` is `others` without those that are about to leave it. */
bool outlook_needs_validator(const struct outlook_tally *others,
                             const struct outlook_tally *staying, int64_t power);

/* Writes the count and its margin, and returns `text`: "4 of 5 validators are ready, and 4 are
 * needed: none to spare". It adds the voting power if that differs between them. */
const char *outlook_describe_count(const struct outlook_tally *tally, char text[OUTLOOK_TEXT_MAX]);

/* Returns how urgent the answer is. "Will not" warns from the end of the vote, and pages when twice
 * the time of a cancellation remains: once to call people, and once to cancel. */
enum outlook_alert outlook_choose_alert(const struct outlook *outlook,
                                        const struct outlook_timing *timing);
bool outlook_is_page_due(const struct outlook_timing *timing);

#endif
