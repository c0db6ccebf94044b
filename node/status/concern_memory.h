/* The remembered concerns, which concern_memory.c stores and concern_keep.c reads. No check does. */
#ifndef STAGGER_NODE_STATUS_CONCERN_MEMORY_H
#define STAGGER_NODE_STATUS_CONCERN_MEMORY_H

#include "node/status/concern.h"

struct known_concern {
    enum message_kind kind;
    enum message_level level;
    bool is_earlier; /* it is from before the agent's start, and this one has not seen it */
    bool is_listed;  /* it was in the latest list, and is not only kept for lack of news */
    bool once;
    bool cancelled; /* the upgrade that it was about */
    int64_t since_ms;
    int64_t listed_ms;      /* since when it is in the list */
    int64_t due_ms;         /* of the upgrade that it is about, 0: none is known */
    int64_t ended_ms;       /* 0 while it is active */
    enum problem_code code; /* PROBLEM_NONE: an earlier release has stored it */
    enum problem_code case_of;
    uint32_t stage;
    char about[PROBLEM_ABOUT_MAX], subject[PROBLEM_SUBJECT_MAX];
    char gist[PROBLEM_HEADLINE_MAX]; /* its headline */
};

struct concern_memory {
    struct known_concern now[CONCERNS_MAX]; /* the listed ones first */
    uint32_t count;
    struct known_concern past[CONCERNS_PAST]; /* the latest first */
};

/* Returns the remembered concern in the case of this problem and subject, or NULL. */
const struct known_concern *concerns_find_remembered(const struct agent *agent,
                                                     enum problem_code code, const char *subject);

/* Returns the outage that was in the latest list, or NULL. `memory` can be NULL. */
const struct known_concern *concerns_find_listed_outage(const struct concern_memory *memory);

#endif
