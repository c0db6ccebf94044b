/* Lets the agent forget its identity and start as for the first time, if what it remembers belongs
 * to a different chain or key. A restarted network is recognized by its blocks (feed.h). Any other
 * case might be a mistake in the settings, so the operator must ask for it. */
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/role.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/record_file.h"
#include "node/upgrade/undone.h"

void agent_forget(struct agent *agent)
{
    agent_say(agent, LEVEL_UNUSUAL,
              "the agent forgets the chain and the key that it knew, and starts from scratch");
    undone_forget_upgrade(agent);
    agent->instance.forgets = true;
    agent_request_restart(agent);
}

void agent_forget_files(struct agent *agent)
{
    struct fault fault;
    agent_role_remember_validator(agent);
    (void)!record_save_part(agent_dir(agent), RECORD_OWNER, NULL, NULL);
    if (!agent_journal_leave(agent, agent->self.chain_id, &fault) ||
        !agent_file_remove(agent, &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

/* Returns whether the agent's node shows a different chain, history or key from those that the
 * agent remembers. */
static bool node_contradicts_identity(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    if (!agent->self.known)
        return false;
    if (agent->feed && vitals_has_any_answer(&agent->vitals))
        return feed_ended(agent->feed) == FEED_FORK || agent->vitals.facts.feed.has_conflict ||
               !agent_is_own_validator(agent, vitals_get_status(&agent->vitals)->address);
    return facts->status_at.known && facts->status_at.endpoint == 0 &&
           (strcmp(facts->status.chain_id, agent->self.chain_id) != 0 ||
            !agent_is_own_validator(agent, facts->status.address));
}

/* Returns the refusal of `stagger forget` if the node still has the remembered chain and key, or
 * else NULL. */
json_t *agent_refuse_forget(const struct agent *agent)
{
    if (node_contradicts_identity(agent))
        return NULL;
    return json_refusal(COMMAND_REFUSED, "nothing",
                        "its node still has the chain and the key that this agent remembers: "
                        "there is nothing to forget");
}

/* Carries out `stagger forget`, and returns its JSON answer or refusal. */
json_t *agent_ask_forget(struct agent *agent)
{
    json_t *refusal = agent_refuse_forget(agent);
    if (refusal)
        return refusal;
    agent_forget(agent);
    return json_pack("{s:b, s:s}", "ok", 1, "state_sentence",
                     "the agent starts from scratch, as at its first start");
}
