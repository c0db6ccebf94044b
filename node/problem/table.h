/* What is the same for each occurrence of a problem: its code, kind, headline and times. The rows
 * are in rows.h. */
#ifndef STAGGER_NODE_PROBLEM_TABLE_H
#define STAGGER_NODE_PROBLEM_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#define PROBLEM_ABOUT_MAX 160
#define PROBLEM_SUBJECT_MAX 132

/* Values of settle_ms. */
#define PROBLEM_DOWN_SETTLE_MS 30000 /* a restart is not worth reporting */
#define PROBLEM_NEVER_SENT INT64_MAX

/* Receivers choose their alerts by the kind. Its name is stored in files and settings. */
enum message_kind {
    MESSAGE_VOTE,
    MESSAGE_UNREADY,
    MESSAGE_FEW_READY,
    MESSAGE_FAILED,
    MESSAGE_AWAY,
    MESSAGE_FROZEN,
    MESSAGE_HALTED,
    MESSAGE_DIGEST,
    MESSAGE_TRIAL,
    MESSAGE_VERDICT,
    MESSAGE_NODE,
    MESSAGE_SIGNING,
    MESSAGE_NETWORK,
    MESSAGE_CARE,
    MESSAGE_PROPOSAL,
    MESSAGE_TEST, /* must stay last: it is never raised */
    MESSAGE_KIND_COUNT,
};

enum problem_code {
    PROBLEM_NONE,
#define ROW(name, ...) PROBLEM_##name,
#include "node/problem/rows.h"
#undef ROW
    PROBLEM_COUNT,
};

enum problem_owner { PROBLEM_OF_VALIDATOR, PROBLEM_OF_UPGRADE, PROBLEM_OF_NETWORK };

/* Where `stagger check` lists a problem, if its kind and owner do not say that. */
enum problem_topic {
    PROBLEM_OF_ANY,
    PROBLEM_OF_KEY,
    PROBLEM_OF_ALERTS,
    PROBLEM_OF_DISK,
    PROBLEM_OF_GROUP,
    PROBLEM_OF_AGENT,
};

/* The rows of an upgrade's checklist that a problem can tell of. */
enum problem_rows {
    ROWS_NONE,
    ROWS_OF_HOST,
    ROWS_OF_ARMING,
    ROWS_OF_VOTE,
    ROWS_OF_NETWORK,
    ROWS_OF_FALLBACK,
    ROWS_OF_PROGRESS,
    ROWS_OF_INSTALL,
};

struct problem_row {
    const char *code;
    const char *headline;
    const char *with_subject; /* the headline if there is a subject; NULL: it is the same */
    bool is_of_node;          /* the headline lacks its first word, which is "its" or "this" */
    enum problem_owner whose;
    enum problem_topic topic;
    enum problem_rows tells_rows;
    bool is_event;          /* its end is not reported */
    bool is_aside;          /* as a note, it is not the headline of a status */
    bool reports_held_turn; /* so its alert in Prometheus holds no turn (notify/alerts.h) */
    int64_t settle_ms;      /* it is not sent before it lasts this long; 0: the default */
    const char *manual;     /* its entry in OPERATOR.md, or NULL */

    /* The rest belongs to its case, and is the same in all rows of that. */
    enum message_kind kind;
    const char *about;     /* tells the cases of a kind apart */
    const char *about_end; /* not NULL: each subject is a case, and stands before these words */
    bool is_outage;        /* while it is critical */
    bool is_symptom;       /* of an outage, at any level */
    bool is_penalty;       /* which the alert about the outage before it does not cover */
    bool explains_silence; /* it says that the node or the validator does not work, or why */
    bool explains_silence_in_upgrade;
    bool is_told_by_halt; /* the diagnosis of a halt hides it */
    int64_t relapse_ms;   /* a symptom's end is not sent before it is gone this long */
};

const struct problem_row *problem_get_row(enum problem_code code);
/* Returns the problem with this published code, or PROBLEM_NONE. */
enum problem_code problem_parse_code(const char *code);

/* Writes the key of the problem's case within its kind, and returns `about`. */
const char *problem_name_case(enum problem_code code, const char *subject,
                              char about[PROBLEM_ABOUT_MAX]);
/* Returns whether the two problems are of one case, given that their subjects are the same. */
bool problem_is_of_case(enum problem_code code, enum problem_code other);
/* Returns the first problem of this case, or else of its kind, and writes its subject. */
enum problem_code problem_find_by_case(enum message_kind kind, const char *about,
                                       char subject[PROBLEM_SUBJECT_MAX]);

#endif
