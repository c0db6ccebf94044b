/* Reports that the node's key signs on a different host (coord/key.h), and what the operator can do. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

/* Explains that the key has kept signing while a start waited, on a host where the agent sees no signing state. */
static struct advice explain_unseen_state(void)
{
    return (struct advice){
        .text =
            "its key has signed while its node seemed to be down: either that node does not answer at "
            "chain.node, or a different host signs. Fix that, and then run `stagger unpause`. If the nodes share a "
            "remote signer, set runtime.signs_on = yes instead, and restart the agent",
        .remedy = SHELL_LINE("stagger", "unpause")};
}

/* Explains that the key signs while the node's signing state does not change, or cannot be seen. */
static struct advice explain_unused_file(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    struct advice advice = {.text = ""};
    if (key->is_in_doubt && !key->history.latest.has_file && !key->history.is_file_unused)
        return explain_unseen_state();
    if (key->is_in_doubt)
        advice.remedy = SHELL_LINE("stagger", "unpause");
    text_fit(advice.text, sizeof advice.text,
             "its key has signed while its signing state stood still: either the node does not use "
             "%.200s, or a different host signs. %s",
             key->state_path ? key->state_path : "that file",
             key->is_in_doubt
                 ? "Its next start waits until you have found out which, and run `stagger unpause`"
                 : "Correct process.home, or set runtime.signs_on if the node has a remote signer");
    return advice;
}

/* Adds what the operator has to do because the agent cannot end the node, or cannot see how it signs. */
static void add_limits(const struct agent *agent, struct advice *advice)
{
    const struct key_reading *latest = &agent->guard.key.history.latest;
    size_t used = strlen(advice->text);
    const char *more = "";
    if (guard_does_second_signer_run(agent) &&
        (!runtime_driver(agent->settings)->starts || *agent->node.restart.failure))
        more = ". The agent cannot stop this node: kill it now";
    else if (!latest->has_file || agent->guard.key.history.is_file_unused)
        more =
            ". If the nodes share a remote signer, set runtime.signs_on = yes instead, and restart the agent";
    text_fit(advice->text + used, sizeof advice->text - used, "%s", more);
}

struct advice status_explain_key(const struct agent *agent, enum key_release release)
{
    const struct key_evidence *seen = &agent->guard.key.evidence;
    const struct key_sight sight = guard_get_key_sight(agent);
    struct advice advice = {.text = ""};
    char where[40] = "";
    if (seen->signature.point.height > 0)
        snprintf(where, sizeof where, " (block %" PRIu64 ")", seen->signature.point.height);
    switch (release) {
    case KEY_HAS_TWIN:
        text_fit(
            advice.text, sizeof advice.text,
            "its key signs elsewhere, at %s: two signers would cost the validator its stake. To "
            "sign here, first stop that node for good",
            seen->member);
        break;
    case KEY_NOT_QUIET:
        text_fit(
            advice.text, sizeof advice.text,
            "its key signs elsewhere%s: two signers would cost the validator its stake. To sign "
            "here, stop the other node for good, and wait for %" PRIu32
            " more blocks without its signature",
            where, KEY_QUIET_BLOCKS - sight.quiet);
        break;
    case KEY_NEEDS_FORCE:
        text_fit(advice.text, sizeof advice.text,
                 "its key has signed elsewhere%s, and %s that this is over: only if the other node "
                 "is stopped for good, copy its priv_validator_state.json here and run `stagger "
                 "unpause --force`",
                 where, sight.has_answer ? "no new blocks show" : "no node of chain.others shows");
        break;
    case KEY_RELEASED:
        advice.remedy = SHELL_LINE("stagger", "unpause");
        text_fit(advice.text, sizeof advice.text,
                 "its key has signed elsewhere%s, and is silent now: if the other node is stopped "
                 "for good and is not just restarting, `stagger unpause` lets this one sign again",
                 where);
        break;
    }
    add_limits(agent, &advice);
    return advice;
}

struct advice status_advise_on_key(const struct agent *agent)
{
    const struct key_sight sight = guard_get_key_sight(agent);
    if (!guard_signs_elsewhere(agent))
        return explain_unused_file(agent);
    return status_explain_key(agent, key_judge_release(&sight, false));
}

void concerns_report_key_elsewhere(const struct agent *agent, struct concerns *all)
{
    /* With runtime.signs_on another node is meant to take over in a maintenance. */
    bool is_planned = settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
                      agent_is_in_maintenance(agent) && !guard_is_node_seen_running(agent);
    const struct advice advice = status_advise_on_key(agent);
    concern_set_remedy(agent,
                       concern_add(all, MESSAGE_NODE, is_planned ? MESSAGE_INFO : MESSAGE_CRITICAL,
                                   CONCERN_ELSEWHERE, 0, "%s", advice.text),
                       advice.remedy);
}

void concerns_check_signing_file(const struct agent *agent, struct concerns *all)
{
    const struct guard_key *key = &agent->guard.key;
    uint64_t made_up = agent->guard.signing.made_up_height;
    if (made_up != 0 && guard_chain_height(agent) > 0)
        concern_add(
            all, MESSAGE_CARE, MESSAGE_ERROR, "key", 0,
            "its signing state has height %" PRIu64 ", far beyond this chain's: the node signs "
            "nothing with it. Stop the node, and put its own priv_validator_state.json back",
            made_up);
    if (!key->is_local || guard_signs_elsewhere(agent) ||
        !(key->is_in_doubt || key->history.is_file_unused))
        return;
    const struct advice advice = explain_unused_file(agent);
    concern_set_remedy(agent,
                       concern_add(all, key->is_in_doubt ? MESSAGE_NODE : MESSAGE_CARE,
                                   key->is_in_doubt ? MESSAGE_CRITICAL : MESSAGE_WARNING,
                                   CONCERN_ELSEWHERE, 0, "%s", advice.text),
                       advice.remedy);
}
