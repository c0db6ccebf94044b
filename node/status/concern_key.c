/* Reports that the node's key signs on a different host (coord/key.h), and what the operator can
 * do. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/status/concern.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/status/symptoms.h"
#include "proto/base/shown.h"

/* Explains that the key has kept signing while a start waited, on a host where the agent sees no
 * signing state. */
static struct advice explain_unseen_state(void)
{
    return (struct advice){
        .text = "its key has signed while its node seemed to be down: either that node does not "
                "answer at chain.node, or a different host signs. Fix that, and then run `stagger "
                "unpause`. If the nodes share a remote signer, set runtime.signs_on = yes instead, "
                "and restart the agent",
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

/* Adds what the operator has to do because the agent cannot end the node, or cannot see how it
 * signs. */
static void add_limits(const struct agent *agent, struct advice *advice)
{
    const struct key_reading *latest = &agent->guard.key.history.latest;
    size_t used = strlen(advice->text);
    const char *more = "";
    if (guard_does_second_signer_run(agent) &&
        (!runtime_driver(agent->settings)->starts || *agent->node.restart.failure))
        more = ". The agent cannot stop this node: kill it now";
    else if (!latest->has_file || agent->guard.key.history.is_file_unused)
        more = ". If the nodes share a remote signer, set runtime.signs_on = yes instead, "
               "and restart the agent";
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

/* Reports that no node signs. That is a case of its own, so that it is notified although the
 * operator knows of the spare. */
static void report_silent_spare(const struct agent *agent, struct concerns *all)
{
    const struct advice advice = status_advise_on_key(agent);
    int64_t silent_ms = status_measure_spare_silence_ms(agent);
    char took[INPUT_DURATION_MAX];
    concern_set_remedy(
        agent,
        concern_add(all, MESSAGE_SIGNING, MESSAGE_CRITICAL, "spare", agent_now().ms - silent_ms,
                    "no node has been seen to sign for %s: check the other host, since this node "
                    "is kept down; %s",
                    concern_format_duration(silent_ms, took), advice.text),
        advice.remedy);
}

/* Returns whether the spare stands in for a maintenance. One that was silent before that began does
 * not, so `pause` alone lowers no level. */
static bool is_spare_planned(const struct agent *agent)
{
    int64_t silent_ms = status_measure_spare_silence_ms(agent);
    bool was_silent = silent_ms < INT64_MAX && silent_ms > planned_measure_work_ms(agent) &&
                      guard_get_key_sight(agent).quiet > 0;
    return agent_is_in_maintenance(agent) && !was_silent;
}

void concerns_report_key_elsewhere(const struct agent *agent, struct concerns *all)
{
    bool is_returning = planned_returns_from_spare(agent);
    /* Without a maintenance the concern is critical already, and no `unpause` lowers that. */
    bool is_planned = agent_is_in_maintenance(agent) && (is_spare_planned(agent) || is_returning) &&
                      !guard_does_second_signer_run(agent);
    const struct advice advice = status_advise_on_key(agent);
    struct concern *concern =
        concern_add(all, MESSAGE_NODE, is_planned ? MESSAGE_INFO : MESSAGE_CRITICAL,
                    CONCERN_ELSEWHERE, 0, "%s", advice.text);
    if (concern_set_remedy(agent, concern, advice.remedy) && is_planned)
        concern->settle_ms = CONCERN_NEVER_SENT;
    /* The signatures of a node that runs here cannot be told from the spare's. */
    bool signs_here = guard_does_second_signer_run(agent) && status_node_answers(agent) &&
                      !agent->alarm.is_silent;
    if (status_does_spare_sign(agent))
        all->known |= 1u << MESSAGE_NODE | 1u << MESSAGE_AWAY | 1u << MESSAGE_SIGNING;
    else if (status_is_spare_silent(agent) && !is_returning && !status_is_known_out_of_set(agent) &&
             !signs_here)
        report_silent_spare(agent, all);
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
