/* What the agent remembers of itself is of another chain, or of another key: it begins again as at its first start. A network that
 * begins again is recognised by its blocks (feed.h); whatever else may be a mistake in the settings, so people say it. */
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/base/json_value.h"

void agent_forget(struct agent *agent)
{
    agent_say(agent, LEVEL_UNUSUAL,
              "the agent forgets the chain and the key that it knew, and starts from scratch");
    agent->life.forgets = true;
    agent_anew(agent);
}

void agent_forget_files(struct agent *agent)
{
    struct fault fault;
    if (!agent_journal_leave(agent, agent->self.chain_id, &fault) ||
        !agent_file_remove(agent, &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

/* Our node shows another chain, another history of it, or another key than those that we remember. */
static bool is_contradicted(const struct agent *agent)
{
    const struct feed_own *own = agent_own(agent);
    const struct chain_facts *facts = agent_facts(agent);
    if (!agent->self.known)
        return false;
    if (own->ours)
        return feed_ended(agent->feed) == FEED_FORK || own->conflict ||
               !agent_is_ours(agent, own->address);
    return facts->status_at.known && facts->status_at.endpoint == 0 &&
           (strcmp(facts->status.chain_id, agent->self.chain_id) != 0 ||
            !agent_is_ours(agent, facts->status.address));
}

json_t *agent_refuse_forget(const struct agent *agent)
{
    if (is_contradicted(agent))
        return NULL;
    return json_refusal(
        COMMAND_REFUSED, "nothing",
        "its node still has the chain and the key that this agent remembers: there is nothing to forget");
}

json_t *agent_ask_forget(struct agent *agent)
{
    json_t *refusal = agent_refuse_forget(agent);
    if (refusal)
        return refusal;
    agent_forget(agent);
    return json_pack("{s:b, s:s}", "ok", 1, "state_sentence",
                     "the agent starts from scratch, as at its first start");
}
