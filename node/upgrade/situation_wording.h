/* What situation_words.c and situation_steps.c make a halt's problem from. */
#ifndef STAGGER_NODE_UPGRADE_SITUATION_WORDING_H
#define STAGGER_NODE_UPGRADE_SITUATION_WORDING_H

#include "node/upgrade/situation.h"

struct wording {
    const struct agent *agent;
    const struct upgrade_report *report;
    const struct situation_facts *facts;
    struct diagnosis diagnosis;
};

static inline bool wording_is_in_attempt(const struct wording *w)
{
    return w->report->subject == REPORT_LADDER;
}

/* Adds the steps for the diagnosis's advice, and what follows if they are not taken. */
void situation_add_steps(const struct wording *w, struct problem *problem);

/* Returns the step for a host that someone else upgrades. */
struct advice situation_advise_by_hand(const struct wording *w);

#endif
