/* Reports that the node's key signs on a different host (coord/key.h), and what the operator can
 * do. */
#include "node/status/concern_key.h"

#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

#define SHARED_SIGNER                                                                              \
    "if the nodes share a remote signer, set runtime.signs_on = yes instead, and restart the agent"

/* Explains that the key has kept signing while a start waited, on a host where the agent sees no
 * signing state. */
static struct problem explain_unseen_state(void)
{
    struct problem problem = problem_make(PROBLEM_KEY_IN_DOUBT);
    problem_explain(&problem, "its key has signed while its node seemed to be down: either that "
                              "node does not answer at chain.node, or a different host signs");
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "unpause"),
                                          "fix that, and then let it start"));
    problem_advise(&problem, advice_say(SHARED_SIGNER));
    return problem;
}

/* Explains that the key signs while the node's signing state does not change, or cannot be seen. */
static struct problem explain_unused_file(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    struct problem problem =
        problem_make(key->is_in_doubt ? PROBLEM_KEY_IN_DOUBT : PROBLEM_SIGNING_STATE_UNUSED);
    if (key->is_in_doubt && !key->history.latest.has_file && !key->history.is_file_unused)
        return explain_unseen_state();
    if (key->is_in_doubt)
        problem_explain(&problem, "its signing state stood still");
    problem_explain(&problem, "either the node does not use %.200s, or a different host signs",
                    key->state_path ? key->state_path : "that file");
    problem_advise(&problem,
                   key->is_in_doubt
                       ? advice_offer(SHELL_LINE("stagger", "unpause"),
                                      "its next start waits until you have found out "
                                      "which, and let it start")
                       : advice_say("correct process.home, or set runtime.signs_on if the "
                                    "node has a remote signer"));
    return problem;
}

/* Returns what the operator can do after this answer of key_judge_release(). */
static struct advice advise_on_release(const struct agent *agent, enum key_release release)
{
    switch (release) {
    case KEY_HAS_TWIN:
        return advice_say("to sign here, first stop that node for good");
    case KEY_NOT_QUIET: {
        uint32_t blocks = KEY_QUIET_BLOCKS - guard_get_key_sight(agent).quiet;
        return advice_say("to sign here, stop the other node for good, and wait for %" PRIu32
                          " more block%s without its signature",
                          blocks, blocks == 1 ? "" : "s");
    }
    case KEY_NEEDS_FORCE:
        return advice_mention(SHELL_LINE("stagger", "unpause", "--force"),
                              "only if the other node is stopped for good, copy its "
                              "priv_validator_state.json here and let this one sign");
    default:
        return advice_offer(SHELL_LINE("stagger", "unpause"),
                            "if the other node is stopped for good and is not just restarting, let "
                            "this one sign again");
    }
}

struct problem status_explain_key(const struct agent *agent, enum key_release release)
{
    const struct guard_key *key = &agent->guard.key;
    uint64_t height = key->evidence.signature.point.height;
    bool signs = release == KEY_HAS_TWIN || release == KEY_NOT_QUIET;
    bool is_unstoppable =
        guard_does_second_signer_run(agent) &&
        (!runtime_driver(agent->settings)->starts || *agent->node.restart.failure);
    struct problem problem =
        problem_make(signs ? PROBLEM_KEY_ELSEWHERE : PROBLEM_KEY_WAS_ELSEWHERE);
    if (release == KEY_HAS_TWIN)
        problem_explain(&problem, "it signs at %s", key->evidence.member);
    else if (height > 0)
        problem_explain(&problem, "its latest signature is for block %" PRIu64, height);
    if (signs)
        problem_explain(&problem, "two signers would cost the validator its stake");
    else if (release == KEY_RELEASED)
        problem_explain(&problem, "it is silent now");
    else
        problem_explain(&problem, "%s that this is over",
                        guard_get_key_sight(agent).has_answer ? "no new blocks show"
                                                              : "no node of chain.others shows");
    if (is_unstoppable)
        problem_advise(&problem, advice_say("the agent cannot stop this node: kill it now"));
    problem_advise(&problem, advise_on_release(agent, release));
    if (!is_unstoppable && (!key->history.latest.has_file || key->history.is_file_unused))
        problem_advise(&problem, advice_say(SHARED_SIGNER));
    return problem;
}

struct problem status_explain_present_key(const struct agent *agent)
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
    const struct problem key = status_explain_present_key(agent);
    struct problem problem = problem_make(PROBLEM_SPARE_SILENT);
    int64_t silent_ms = status_measure_spare_silence_ms(agent);
    char took[INPUT_DURATION_MAX];
    const bool sees_blocks = guard_get_key_sight(agent).sees_new_blocks ||
                             vitals_judge_chain(&agent->vitals) != VERDICT_CHAIN_UNKNOWN;
    problem_explain(&problem,
                    sees_blocks ? "its key has signed elsewhere, and not for %s"
                                : "its key has signed elsewhere %s ago, and the agent sees no "
                                  "blocks that would show whether it still does",
                    concern_format_duration(silent_ms, took));
    problem_advise(&problem, advice_say("check the other host, since this node is kept down"));
    for (uint32_t i = 0; i < key.step_count; i++)
        problem_advise(&problem, key.steps[i]);
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = agent_now().ms - silent_ms;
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
                      !guard_does_second_signer_run(agent) &&
                      guard_get_witness_stage(agent) != WITNESS_PAGED;
    struct concern *concern = concern_add(agent, all, is_planned ? MESSAGE_INFO : MESSAGE_CRITICAL,
                                          status_explain_present_key(agent));
    if (is_planned)
        concern->settle_ms = PROBLEM_NEVER_SENT;
    /* The signatures of a node that runs here cannot be told from the spare's. */
    bool signs_here = guard_does_second_signer_run(agent) && agent->vitals.run.answers &&
                      !vitals_is_node_silent(&agent->vitals);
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
    if (made_up != 0 && vitals_find_head(&agent->vitals) > 0) {
        struct problem problem = problem_make(PROBLEM_SIGNING_STATE_FOREIGN);
        problem_explain(&problem, "it has height %" PRIu64 ", and the node signs nothing with it",
                        made_up);
        problem_advise(&problem,
                       advice_say("stop the node, and put its own priv_validator_state.json back"));
        concern_add(agent, all, MESSAGE_ERROR, problem);
    }
    if (key->is_local && !guard_signs_elsewhere(agent) &&
        (key->is_in_doubt || key->history.is_file_unused))
        concern_add(agent, all, key->is_in_doubt ? MESSAGE_CRITICAL : MESSAGE_WARNING,
                    explain_unused_file(agent));
}

/* --- a start that needs a witness --- */

static struct advice advise_on_word(void)
{
    return advice_mention(
        SHELL_LINE("stagger", "unpause", "--force"),
        "only if no spare runs, and this node has the latest signing state, start "
        "it on your word");
}

struct problem status_explain_ended_request(const struct agent *agent)
{
    struct problem problem =
        problem_make_because(PROBLEM_SPARE_NOT_RULED_OUT, guard_explain_ended_request(agent));
    problem_explain(&problem, "the maintenance continues, whatever a witness shows later");
    problem_advise(&problem,
                   advice_offer(SHELL_LINE("stagger", "unpause"),
                                "once a witness works, and any spare is stopped, ask again"));
    problem_advise(&problem, advise_on_word());
    return problem;
}

static struct problem explain_stuck_line(const char *trouble)
{
    struct problem problem = problem_make_because(PROBLEM_SPARE_NOT_RULED_OUT, trouble);
    problem_explain(&problem, "an earlier release has set a priv_validator_state_file there with "
                              "which the node cannot vote");
    problem_advise(&problem, advice_say("let the agent write that file and its folder again, or "
                                        "restore your own line, which follows the comment"));
    return problem;
}

void concerns_check_witness(const struct agent *agent, struct concerns *all)
{
    const enum witness_stage stage = guard_get_witness_stage(agent);
    const char *trouble = agent->guard.key.wait.trouble.text;
    const char *lack = stage == WITNESS_WAITING ? guard_explain_missing_evidence(agent) : nullptr;
    if (guard_signs_elsewhere(agent))
        return;
    if (stage == WITNESS_ENDED || stage == WITNESS_PAGED) {
        concern_add(agent, all, MESSAGE_CRITICAL, status_explain_ended_request(agent));
    } else if (stage == WITNESS_INHERITED && *trouble) {
        concern_add(agent, all, MESSAGE_CRITICAL, explain_stuck_line(trouble));
    } else if (lack) {
        struct problem problem = problem_make_because(PROBLEM_SPARE_NOT_RULED_OUT, lack);
        problem_advise(&problem, advise_on_word());
        concern_add(agent, all, MESSAGE_INFO, problem)->settle_ms = PROBLEM_NEVER_SENT;
    }
}
