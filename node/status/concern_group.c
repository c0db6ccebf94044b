/* Finds the concern of a request that its group keeps waiting until a person acts. */
#include "node/group/group.h"
#include "node/status/concern.h"

void concerns_check_group(const struct agent *agent, struct concerns *all)
{
    const struct agent_reason why = group_explain_trouble(agent);
    if (!why.code)
        return;
    struct problem problem =
        problem_make_because(PROBLEM_TURN_HELD_BY_GROUP, reason_get_cause(&why));
    reason_pass_steps(&why, &problem);
    concern_add(agent, all, MESSAGE_WARNING, problem);
}
