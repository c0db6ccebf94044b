/* Finds out whether a validator's node depends on sentries (sentries.h). */
#include "node/upgrade/sentries.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/vitals/witness.h"
#include "node/home/places.h"
#include "node/rpc/reply.h"
#include "node/upgrade/internal.h"

#define AGAIN_MS 15000
#define FEW_PEERS 4
#define MESH_PEERS 3

bool sentries_hide_node(const struct sentry_facts *facts)
{
    if (facts->peers == 0 || facts->has_validator)
        return false;
    if (facts->own_peers == facts->peers)
        return true;
    if (facts->peers >= MESH_PEERS && facts->peers + 1 == facts->members)
        return false; /* a node need not have the name of its validator */
    return facts->knows_validators && (facts->peers <= FEW_PEERS || !facts->seeks_peers);
}

/* A sentry often has the name of its validator, so this one's does not count. */
static bool is_name_of_other_validator(const struct agent *agent, const char *name)
{
    const struct chain_facts *facts = agent_facts(agent);
    for (uint32_t i = 0; *name && i < facts->record_count; i++)
        if (strcmp(facts->records[i].moniker, name) == 0 &&
            memcmp(facts->records[i].consensus, agent->self.validator, ADDRESS_SIZE) != 0)
            return true;
    return false;
}

static uint32_t count_members(const struct agent *agent)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    return view ? view_pulse(view, view_head(view))->members : agent_facts(agent)->record_count;
}

/* A node without peers shows nothing new about them. */
static void on_peers_listed(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct sentry_watch *watch = &agent->upgrade->readiness.sentries;
    const char *home = place_home(agent->settings);
    json_t *ids = answer->outcome == RPC_OK ? reply_list_peer_ids(answer->result) : NULL;
    struct sentry_facts facts = {.peers = (uint32_t)json_array_size(ids),
                                 .members = count_members(agent),
                                 .knows_validators = agent_facts(agent)->record_count > 0 &&
                                                     !settings_watches_only(agent->settings),
                                 .seeks_peers = !node_options_has_pex_off(home)};
    uint32_t validators = 0;
    watch->ticket = 0;
    if (home)
        witness_read_own_nodes(agent, home);
    for (uint32_t i = 0; i < facts.peers; i++) {
        const json_t *peer = json_array_get(json_object_get(answer->result, "peers"), i);
        facts.own_peers += witness_is_own_node(agent, in_list(ids, i));
        validators += is_name_of_other_validator(
            agent, in_text(json_object_get(peer, "node_info"), "moniker"));
    }
    /* A few validators can be behind the same sentries. */
    facts.has_validator = validators > 0 && (validators == facts.peers ||
                                             3 * (validators + 1) > 2 * count_members(agent));
    if (facts.peers > 0)
        watch->count = sentries_hide_node(&facts) ? facts.peers - validators : 0;
    json_decref(ids);
}

void sentries_poll(struct agent *agent, struct sentry_watch *watch)
{
    if (watch->ticket != 0 || agent_is_follower(agent) || !agent->vitals.run.answers ||
        (watch->asked_ms != 0 && zclock_mono() - watch->asked_ms < AGAIN_MS))
        return;
    watch->asked_ms = zclock_mono();
    watch->ticket = rpc_call(agent->rpc, "net_info", NULL, 0, on_peers_listed, agent);
}

void sentries_close(struct agent *agent, struct sentry_watch *watch)
{
    if (watch->ticket != 0)
        rpc_cancel(agent->rpc, watch->ticket);
    watch->ticket = 0;
}
