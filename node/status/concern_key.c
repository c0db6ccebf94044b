/* Reports that the node's key signs on a different host (coord/key.h), and what the operator can do. */
#include <inttypes.h>

#include "node/guard/guard.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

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
    return advice;
}

struct advice status_advise_on_key(const struct agent *agent)
{
    const struct key_sight sight = guard_get_key_sight(agent);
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
