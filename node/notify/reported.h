/* Decides when the alert about a problem opens, and when it ends (N3, N6, N8 and N9 in queue.h). The
 * receivers' queue and the metrics (open_alerts.h) each keep a list by these rules.
 *
 *     has lasted --> open --+--> evidence ends its outage ------------> its end is sent
 *                     ^     +--> a page lapses --------------------------^    ^
 *                     |     +--> gone for long enough --+---------------------+
 *                     +--- a new alert, if it returns <-+ withheld: an outage continues */
#ifndef STAGGER_NODE_NOTIFY_REPORTED_H
#define STAGGER_NODE_NOTIFY_REPORTED_H

#include "node/notify/message.h"

#define REPORTED_MAX 32

/* A concern that has been reported and is not over. */
struct reported_concern {
    enum message_kind kind;
    enum message_level level; /* the highest that was reported, and that still stands */
    bool once, is_outage;
    bool is_over;       /* evidence has ended it, or it has long been gone; not stored */
    uint32_t sent_to;   /* a bit for each receiver that has got its alert, or will get it */
    int64_t relapse_ms; /* that of its concern; not stored */
    int64_t calm_ms;    /* since when nothing is left of its outage, or 0; not stored */
    int64_t unshown_ms; /* since when it is not listed, and the node works, or 0; not stored */
    int64_t worse_ms;   /* since when its level is higher; 0: it is not; not stored */
    int64_t gone_ms;    /* since when it is absent; 0: it is present; not stored */
    int64_t sent_ms[RECEIVER_TYPE_COUNT]; /* when each has last got it, or 0; not stored */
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
    /* When each receiver has last had an outage's page open, or 0; not stored. */
    int64_t paged_ms[RECEIVER_TYPE_COUNT];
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

/* Returns a bit for each receiver at which a page says that the validator is out of work. */
uint32_t reported_list_paged_receivers(const struct reported_list *list);

/* Returns whether a page about an outage is open, and no evidence has ended that outage. */
bool reported_has_outage_page(const struct reported_list *list);

/* Returns the first alert that has been critical, or NULL. */
const struct reported_concern *reported_find_page(const struct reported_list *list);

/* Returns the receivers that an outage's page has already told what a concern looks back on. */
uint32_t reported_list_covered_receivers(const struct reported_list *list,
                                         const struct concern *concern);

/* Returns the critical concern with which an entry's page can be repeated (N9), or NULL if no
 * outage of it is critical. Sets *receivers to those for which no other page says the same. */
const struct concern *reported_find_repeat(const struct reported_list *list,
                                           const struct reported_concern *reported,
                                           const struct concerns *all, uint32_t *receivers);

/* Keeps in *since_ms since when `is_so` has held without a break, and returns for how long, or -1
 * if it does not hold. */
int64_t reported_track_duration_ms(int64_t *since_ms, bool is_so);

#endif
