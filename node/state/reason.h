/* The reason why the agent waits or refuses something, as its operator is shown it. */
#ifndef STAGGER_NODE_STATE_REASON_H
#define STAGGER_NODE_STATE_REASON_H

#include "node/problem/problem.h"
#include "node/state/state.h"

struct agent_reason {
    const char *code; /* of coord.h, view.h, or "agent", "node"; NULL: there is no obstacle */
    bool lasts;       /* new blocks alone do not remove it */
    char sentence[FAULT_MAX];
    char cause[FAULT_MAX]; /* the same without advice and quotation, if it has either; or "" */
    char shortage[80];     /* how many are live and needed, if that is the obstacle; or "" */
    const char *limit;     /* the rule that needs so many, if there is a shortage */
    struct advice steps[PROBLEM_STEPS_MAX]; /* what the sentence advises; the rest is empty */
    enum problem_code problem;              /* that says the same; PROBLEM_NONE: there is none */
};

/* Builds a reason from its code and a formatted sentence, without steps. `lasts` means that new
 * blocks alone do not remove it. */
__attribute__((format(printf, 3, 4))) struct agent_reason reason_format(const char *code,
                                                                        bool lasts,
                                                                        const char *format, ...);

/* Returns the reason with a further step, which its sentence then ends with. */
struct agent_reason reason_advise(struct agent_reason why, struct advice step);

/* Returns the sentence without the steps and the node's words, for a problem that has fields for
 * those. */
const char *reason_get_cause(const struct agent_reason *why);
/* Gives the reason's steps to a problem that has its cause, or is shown in its place. */
void reason_pass_steps(const struct agent_reason *why, struct problem *problem);

#endif
