/* Carries out `stagger signing-state restore|reset`, with which the operator chooses between the
 * agent's copy of the signing state and the node's lower file. */
#include <inttypes.h>

#include "node/agent/desk.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"

/* Returns the refusal of `stagger signing-state restore` or `reset` if there is nothing to choose,
 * or the node runs during a restore. Otherwise it returns NULL. */
json_t *agent_refuse_choice(const struct agent *agent, enum signing_choice choice)
{
    const struct guard_signing *signing = &agent->guard.signing;
    if (!signing->path || !signing->copy.content ||
        (agent->instance.suspended && !guard_awaits_signing_choice(agent)))
        return json_refusal(COMMAND_REFUSED, "nothing",
                            "the agent has no copy of this node's signing state");
    if (!signing->is_file_lower && !(choice == CHOICE_RESET && signing->is_put_back))
        return json_refusal(COMMAND_REFUSED, "nothing",
                            "the node's signing state is not lower than the agent's copy: "
                            "there is nothing to choose");
    if (choice == CHOICE_RESTORE && !agent->instance.suspended && agent->vitals.run.answers)
        return json_refusal(
            COMMAND_REFUSED, "running",
            "the node is running, and reads its signing state only when it starts: stop it first");
    return NULL;
}

/* Restores the agent's copy of the signing state to the node, or drops the copy, and returns the
 * command's JSON answer or refusal. */
json_t *agent_choose_signing_state(struct agent *agent, enum signing_choice choice)
{
    struct fault fault;
    guard_poll_signing_state(agent, true);
    json_t *refusal = agent_refuse_choice(agent, choice);
    if (refusal)
        return refusal;
    if (!(choice == CHOICE_RESTORE ? guard_restore_signing_state
                                   : guard_reset_signing_state)(agent, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    if (choice == CHOICE_RESET)
        agent_say(agent, LEVEL_UNUSUAL,
                  "the operator has reset the signing state: the agent drops its copy");
    guard_poll_signing_state(agent, true);
    return json_pack("{s:b, s:s}", "ok", 1, "text",
                     choice == CHOICE_RESTORE
                         ? "the validator's own signing state is back in its place"
                         : "the agent has dropped its copy: the node starts on your file");
}
