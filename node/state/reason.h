/* The reason why the agent waits or refuses something, as its operator is shown it. */
#ifndef STAGGER_NODE_STATE_REASON_H
#define STAGGER_NODE_STATE_REASON_H

#include "node/problem/table.h"
#include "node/state/state.h"

struct agent_reason {
    const char *code; /* of coord.h, view.h, or "agent", "node"; NULL: there is no obstacle */
    bool lasts;       /* new blocks alone do not remove it */
    char sentence[FAULT_MAX];
    char cause[FAULT_MAX]; /* the same without advice and quotation, if it has either; or "" */
    char shortage[80];     /* how many are live and needed, if that is the obstacle; or "" */
    struct shell_line remedy;
    enum problem_code problem; /* that says the same; PROBLEM_NONE: there is none */
};

/* Builds a reason from its code and a formatted sentence, without a remedy. `lasts` means that new
 * blocks alone do not remove it. */
__attribute__((format(printf, 3, 4))) struct agent_reason reason_format(const char *code,
                                                                        bool lasts,
                                                                        const char *format, ...);

/* Returns the sentence without the remedy and the node's words, for a problem that has fields for
 * those. */
const char *reason_get_cause(const struct agent_reason *why);

#endif
