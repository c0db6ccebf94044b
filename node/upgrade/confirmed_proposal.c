/* Remembers which proposal `stagger upgrade go` has confirmed before its plan is scheduled. */
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"

const struct query_plan *confirmed_find_proposal(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_plan *found = NULL;
    for (uint32_t i = 0; agent->upgrade->halt.on && i < facts->ballot_count; i++) {
        const struct chain_ballot *ballot = &facts->ballots[i];
        if (ballot->scheduled ||
            !(ballot->plan.vote_over || chain_voted_yes(ballot, agent->self.account)))
            continue;
        if (found)
            return NULL;
        found = &ballot->plan;
    }
    return found;
}

static json_t *identify_proposal(const struct query_plan *plan)
{
    return json_pack("{s:o, s:o}", "proposal", json_number(plan->proposal), "plan",
                     json_fingerprint(plan_compute_fingerprint(plan)));
}

bool confirmed_save_proposal(struct plan_notes *notes, const struct query_plan *plan,
                             struct fault *fault)
{
    if (plan_notes_put(notes, "confirmed", plan ? identify_proposal(plan) : NULL, fault))
        return true;
    plan_notes_put(notes, "confirmed", NULL, NULL); /* what is refused must not count */
    return false;
}

bool confirmed_has_proposal(const struct plan_notes *notes, const struct query_plan *plan)
{
    const json_t *note = plan_notes_get(notes, "confirmed");
    json_t *identity = note ? identify_proposal(plan) : NULL;
    bool is_same = json_equal(note, identity);
    json_decref(identity);
    return is_same;
}
