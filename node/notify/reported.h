/* Decides when the alert about a problem opens, and when it ends (N3, N6 and N8 in queue.h). The
 * receivers' queue and the metrics (open_alerts.h) each keep a list by these rules.
 *
 *     has lasted --> open --> gone for long enough --> is_over --+--> its end is sent
 *                     ^                                          |
 *                     +----- a new alert, if it returns <--------+--- withheld: the outage continues */
#ifndef STAGGER_NODE_NOTIFY_REPORTED_H
#define STAGGER_NODE_NOTIFY_REPORTED_H

#include "node/notify/message.h"

#define REPORTED_MAX 32

/* A concern that has been reported and is not over. */
struct reported_concern {
    enum message_kind kind;
    enum message_level level; /* the highest that was reported, and that still stands */
    bool once, is_outage;
    bool is_relapse;    /* it was opened for one; only the list of the metrics notes that */
    bool is_over;       /* it has been gone for long enough; not stored */
    uint32_t sent_to;   /* a bit for each receiver that has got its alert, or will get it */
    int64_t relapse_ms; /* that of its concern; not stored */
    int64_t calm_ms;    /* since when nothing is left of its outage, or 0; not stored */
    int64_t unshown_ms; /* since when no problem is shown, and the node works, or 0; not stored */
    int64_t worse_ms;   /* since when its level is higher; 0: it is not; not stored */
    int64_t gone_ms;    /* since when it is absent; 0: it is present; not stored */
    char id[MESSAGE_ID_MAX];
    char about[PROBLEM_ABOUT_MAX];
    /* These are of the problem that was sent last. */
    enum problem_code code;
    enum message_level sent_level;
    uint32_t stage;
    char subject[PROBLEM_SUBJECT_MAX];
};

struct reported_list {
    struct reported_concern entries[REPORTED_MAX];
    uint32_t count;
};

/* Who can get the alert about one concern. Each number has a bit for each receiver. */
struct audience {
    uint32_t due;
    uint32_t routes[MESSAGE_KIND_COUNT]; /* who gets this kind */
    uint32_t sleeping[REPORTED_MAX];     /* for whom this entry's alert stands for no other yet */
};

/* Records a problem that is new and has lasted long enough, or has become more urgent. An outage or
 * a critical problem is also due for each receiver that has no alert about it. Returns its entry,
 * and leaves in `audience->due` who is to get it; the caller adds those to `sent_to`. Returns NULL
 * if no receiver is. */
struct reported_concern *reported_open_if_due(struct reported_list *list,
                                              const struct concern *concern,
                                              struct audience *audience);

/* Notes in an entry which problem is sent. */
void reported_note_problem(struct reported_concern *reported, const struct problem *problem,
                           enum message_level level);

/* Is told of an alert that ends. If the validator `is_well`, that end is an all-clear. */
typedef void reported_end_handler(void *owner, struct reported_concern *reported, bool is_well);

/* Removes the problems that are over. Calls `on_end`, unless it is NULL, for each that is not a
 * single event. Returns whether a stored field has changed. */
bool reported_close_ended(struct reported_list *list, const struct concerns *all,
                          reported_end_handler *on_end, void *owner);

/* Returns a bit for each receiver at which an alert about an outage is open. */
uint32_t reported_list_paged_receivers(const struct reported_list *list);

/* Returns the first alert that has been critical, or NULL. */
const struct reported_concern *reported_find_page(const struct reported_list *list);

/* Returns whether an alert is open about an outage of this node or validator, or about a penalty.
 * A chain that has stopped is neither. */
bool reported_has_paged_outage(const struct reported_list *list);
/* Returns whether a concern is such an outage or penalty. */
bool reported_shows_outage(const struct concerns *all);

/* Returns whether this alert is one of those that stay open after a relapse. */
bool reported_stays_after_relapse(const struct reported_concern *reported);

/* Returns for how long this agent has seen nothing of the alert's problem, or 0. */
int64_t reported_measure_quiet_ms(const struct reported_concern *reported);

/* Keeps in *since_ms since when `is_so` has held without a break, and returns for how long, or -1
 * if it does not hold. */
int64_t reported_track_duration_ms(int64_t *since_ms, bool is_so);

#endif
