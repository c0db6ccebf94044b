/* Asks the node for its version and its heights (sight.h). */
#include "node/state/sight.h"

#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/chain/proposals.h"
#include "node/state/state.h"
#include "proto/base/text.h"

#define VERSION_MS 30000  /* until the page asks again, unless the node has been away */
#define REFUSED_MS 300000 /* until the page asks again for a version that was not told */

static void tell_listener(struct agent *agent, enum sight_news news,
                          const struct reply_status *status)
{
    if (agent->sight.listener)
        agent->sight.listener(agent, news, status);
}

static void on_status_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct node_sight *sight = &agent->sight;
    struct reply_status status;
    struct fault ignored;
    sight->ticket = 0;
    if (answer->outcome != RPC_OK || !reply_status(answer->result, &status, &ignored) ||
        status.latest_height < 0) {
        tell_listener(agent, SIGHT_NOTHING, NULL);
        return;
    }
    enum sight_news news = sight_is_fresh(agent) ? SIGHT_STORED : SIGHT_STORED_ANEW;
    sight->stored = (uint64_t)status.latest_height;
    sight->stored_ms = status.latest_time_ms;
    sight->is_catching_up = status.catching_up;
    sight->answered_ms = zclock_mono();
    tell_listener(agent, news, &status);
}

void sight_request_stored(struct agent *agent)
{
    if (agent->sight.ticket == 0)
        agent->sight.ticket = rpc_call(agent->rpc, "status", NULL, 0, on_status_answered, agent);
}

static void take_version(struct node_sight *sight, const struct rpc_answer *answer)
{
    const json_t *info =
        answer->outcome == RPC_OK ? json_object_get(answer->result, "response") : NULL;
    sight->version_due_ms = zclock_mono() + (info ? VERSION_MS : REFUSED_MS);
    if (answer->outcome == RPC_FAILED)
        return;
    sight->is_version_current = true;
    text_fit(sight->version, sizeof sight->version, "%s", in_text(info, "version"));
}

/* The block store is asked after the application. In this order the application lags by no more
 * than the difference, whatever the store has gained since. */
static void on_abci_info_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct node_sight *sight = &agent->sight;
    struct reply_abci_info info;
    struct fault ignored;
    bool was_silent = sight->is_silent;
    sight->ticket = 0;
    sight->is_silent = answer->outcome == RPC_FAILED;
    take_version(sight, answer);
    enum sight_news news = sight->is_silent && !was_silent ? SIGHT_FELL_SILENT : SIGHT_NOTHING;
    if (answer->outcome == RPC_OK && reply_abci_info(answer->result, &info, &ignored) &&
        info.last_height > 0) {
        news = SIGHT_APPLIED;
        sight->applied = (uint64_t)info.last_height;
        sight->app_version = info.app_version;
        sight_request_stored(agent);
    }
    tell_listener(agent, news, NULL);
}

void sight_request(struct agent *agent)
{
    if (agent->sight.ticket == 0)
        agent->sight.ticket =
            rpc_call(agent->rpc, "abci_info", NULL, 0, on_abci_info_answered, agent);
}

bool sight_is_upgrade_in_vote(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return facts->ballot_count > 0 || (facts->proposals && facts->proposals->count > 0);
}

/* During a vote, the version shows whether the node runs the upgrade too early. */
void sight_poll_version(struct agent *agent, bool answers)
{
    struct node_sight *sight = &agent->sight;
    bool is_awaited =
        !sight->is_version_current && agent->runtime && runtime_traits(agent->runtime)->reinit;
    bool is_wanted = agent->page || (!sight->is_version_current && sight_is_upgrade_in_vote(agent));
    if (!answers || agent->node.step != STEP_NONE) {
        sight->is_version_current = false;
        sight->version_due_ms = 0;
    } else if (is_awaited || (is_wanted && zclock_mono() >= sight->version_due_ms)) {
        sight_request(agent);
    }
}

void sight_forget(struct agent *agent)
{
    struct node_sight *sight = &agent->sight;
    if (sight->ticket > 0)
        rpc_cancel(agent->rpc, sight->ticket);
    sight->ticket = 0;
    sight->answered_ms = 0;
    sight->is_silent = false;
}

bool sight_is_fresh(const struct agent *agent)
{
    int64_t answered_ms = agent->sight.answered_ms;
    return is_recent(answered_ms, SIGHT_FRESH_MS);
}

const char *sight_get_version(const struct agent *agent)
{
    return agent->sight.is_version_current ? agent->sight.version : "";
}
