/* Decides whether the node has an incident. The alerts, the metrics and the history all take that
 * answer. It changes what is shown, sent and recorded, and never what is done to the node.
 *
 * An incident is an outage (vitals.h) that neither planned work within its time (work.h) nor an
 * upgrade's step explains. A penalty of the chain is one too, until the validator signs.
 *
 *               an outage that work or an upgrade explains
 *     none ------------------------------------------------> explained
 *       |                                                        | its time is over
 *       | any other outage, a penalty, the last alarm,           v
 *       +----- the jail clock, or most blocks missed --------> incident
 *
 *   N1 work that begins during an incident does not explain it. Only evidence ends an incident.
 *   N2 the last alarm (alarm.h), the jail clock (jail_clock.h) and the rule of missed blocks
 *      (misses.h) open an incident whatever explains the outage.
 *   N3 being out of the set, or a halt of the chain, explains no outage.
 *   N4 an outage that has paged is an incident, whatever work was planned.
 *
 * Example: a node freezes at 12:00, and a restart at 12:02 cures it. The incident lasts from 12:00
 * to the next signature, so the missed blocks are not the restart's. */
#ifndef STAGGER_COORD_INCIDENT_H
#define STAGGER_COORD_INCIDENT_H

#include <stdbool.h>
#include <stdint.h>

/* A node can halt for an upgrade so long before the agent knows that reason. */
#define INCIDENT_YOUNG_MS 10000

/* The numbers are stored. */
enum incident_answer {
    INCIDENT_NONE,
    /* These explain an outage. */
    INCIDENT_IN_WORK,
    INCIDENT_IN_UPGRADE,
    INCIDENT_IN_RESTART, /* of a node that worked, without a turn */
    INCIDENT_AFTER_WORK, /* the node has the time of one start for its evidence */
    /* These are incidents. */
    INCIDENT_OUTAGE,
    INCIDENT_ALARM,
    INCIDENT_JAIL_NEAR,
    INCIDENT_MISSES,
    INCIDENT_PENALTY,
    INCIDENT_AFTER_PENALTY, /* the validator has not signed since */
    INCIDENT_ANSWER_COUNT,
};

/* It starts as zero. */
struct incident {
    enum incident_answer answer;
    int64_t explained_ms; /* when work, an upgrade or a restart has last explained the outage */
    bool follows_work;    /* the outage began before the incident, and was explained until then */
};

/* How far planned work or an upgrade explains an outage. */
enum incident_cover {
    COVER_ABSENT,
    COVER_ON_TIME,
    COVER_SPENT, /* it is overdue or has failed, or it is a repair */
};

struct incident_facts {
    int64_t now_ms;
    int64_t outage_since_ms; /* 0: there is no outage */
    enum incident_cover work, upgrade;
    bool is_restarting; /* without a turn */
    bool has_paged;     /* the present outage has */
    bool has_penalty;
    bool has_signed; /* since it was last out of the set; true for a node that is no validator */
    bool does_alarm_ring, is_jail_near, misses_most;
};

/* Returns the answer for these facts, after the one in `incident`. */
enum incident_answer incident_decide(const struct incident *incident,
                                     const struct incident_facts *facts);

/* Stores that answer. Call it each second. */
void incident_advance(struct incident *incident, const struct incident_facts *facts);

/* Takes note of a restart without a turn, before its stop. It explains the outage that follows,
 * unless the node has an incident or its evidence is late. */
void incident_take_restart(struct incident *incident, const struct incident_facts *facts,
                           bool is_evidence_late);

static inline bool incident_is_open(enum incident_answer answer)
{
    return answer >= INCIDENT_OUTAGE;
}

static inline bool incident_is_explained(enum incident_answer answer)
{
    return answer != INCIDENT_NONE && !incident_is_open(answer);
}

/* Returns the code of an open incident's reason, such as "penalty", or NULL for any other answer. */
const char *incident_get_code(enum incident_answer answer);

#endif
