/* Checks the two latest commits of an idle chain for the validator's vote (absence.h). */
#include "node/guard/absence.h"

#include <string.h>

#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/rpc/reply.h"

#define REST_MS 2000 /* without a new block, before the node is asked */
#define AGAIN_MS 5000

/* Returns whether the validator belongs to both commits, and the final one lacks its vote. */
static bool is_absent_from_final_commit(const struct agent *agent)
{
    if (!agent_is_ready(agent) || !agent->feed || agent_is_follower(agent) ||
        !agent_may_idle(agent) || !agent_in_set(agent))
        return false;
    const struct view *view = agent_view(agent);
    const struct height head = view_head(view), before = height_before(head, 1);
    const struct feed_validator known = feed_validator(agent->feed, agent->core.self);
    return view_pulse(view, before) && view_in_set(view, agent->core.self, before) &&
           view_in_set(view, agent->core.self, head) &&
           !view_signed(view, agent->core.self, head) && !feed_has_voted_nil(&known, head);
}

static bool has_own_vote(const struct agent *agent, const struct reply_commit *reply)
{
    for (uint32_t i = 0; i < reply->commit.count; i++)
        if (reply->commit.sigs[i].flag != COMMIT_ABSENT &&
            memcmp(reply->commit.sigs[i].address, agent->self.validator, ADDRESS_SIZE) == 0)
            return true;
    return false;
}

static void on_commit_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct guard_absence *absence = &agent->guard.absence;
    struct reply_commit reply;
    struct fault ignored;
    absence->ticket = 0;
    if (answer->outcome != RPC_OK || !reply_commit(answer->result, &reply, &ignored))
        return;
    absence->checked = height_at((uint64_t)reply.commit.height);
    if (has_own_vote(agent, &reply))
        absence->since_ms = 0;
    else if (absence->since_ms == 0)
        absence->since_ms = zclock_mono();
    reply_commit_destroy(&reply);
}

void absence_poll(struct agent *agent)
{
    struct guard_absence *absence = &agent->guard.absence;
    int64_t now_ms = zclock_mono();
    if (!is_absent_from_final_commit(agent)) {
        absence->since_ms = 0;
        return;
    }
    const struct height head = view_head(agent_view(agent));
    if (absence->ticket != 0 || absence->checked.n == head.n ||
        now_ms - agent->follow.block_seen_ms < REST_MS || now_ms - absence->asked_ms < AGAIN_MS ||
        !feed_own(agent->feed)->answers)
        return;
    absence->asked_ms = now_ms;
    absence->ticket = rpc_call(agent->rpc, "commit", params_height((int64_t)head.n), 0,
                               on_commit_answered, agent);
}

int64_t absence_measure_ms(const struct agent *agent)
{
    int64_t since_ms = agent->guard.absence.since_ms;
    return since_ms != 0 && is_absent_from_final_commit(agent) ? zclock_mono() - since_ms : -1;
}

/* Returns the height of the node's signing state, or 0 if that is not known. */
static uint64_t read_signed_height(const struct settings *settings)
{
    const char *home = place_home(settings);
    return home ? place_signed_height(home) : 0;
}

bool absence_is_node_mute(const struct agent *agent)
{
    return absence_measure_ms(agent) >= 0 &&
           read_signed_height(agent->settings) + 1 < agent->guard.absence.checked.n;
}

bool absence_is_proven(const struct agent *agent)
{
    return absence_is_node_mute(agent) &&
           (read_signed_height(agent->settings) > 0 || guard_is_signer_away(agent));
}
