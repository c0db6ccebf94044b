/* Finds the concerns about upgrades that someone wants and that are not scheduled: proposals that a
 * Cosmos SDK chain is voting on, one whose version runs already, and a plan written by hand that
 * cannot be read. */
#include <inttypes.h>

#include "node/base/name_text.h"
#include "node/chain/proposals.h"
#include "node/home/upgrade_info.h"
#include "node/status/concern.h"
#include "node/upgrade/target.h"

#define LISTED_MAX 8 /* anyone can propose, and real problems need the rest of the list */

/* A proposal needs nothing of the operator yet, so it is a note, and is notified once. Its info has
 * a stranger's links, which stay out of messages. */
static void report_proposal(const struct agent *agent, enum problem_code code, uint64_t number,
                            const char *text, struct concerns *all)
{
    char subject[24];
    struct problem problem =
        problem_make_about(code, text_fit(subject, sizeof subject, "%" PRIu64, number));
    problem_explain(&problem, "%s", text);
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "chain", "plan"), "see it"));
    concern_add(agent, all, MESSAGE_INFO, problem);
}

static void check_handwritten_plan(const struct agent *agent, struct concerns *all)
{
    struct cosmovisor tree;
    struct fault fault;
    if (!cosmovisor_find(&tree, agent->settings, NULL) ||
        upgrade_info_check_readable(&tree, &fault))
        return;
    struct problem problem = problem_make_because(PROBLEM_PLAN_UNREADABLE, fault.text);
    problem_advise(&problem, advice_say("correct or remove that file"));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* From the block after the approval, the SDK refuses to run a binary that knows the upgrade. */
static void check_early_version(const struct agent *agent, struct concerns *all)
{
    const char *name = target_find_vote_on_running_version(agent);
    const char *previous = agent->owner.life.way_back.previous;
    if (!name)
        return;
    if (!*previous && agent->runtime) /* the patch is still on trial */
        previous = runtime_previous(agent->runtime);
    const struct shell_line back =
        SHELL_LINE("stagger", "reboot", "--to", *previous ? previous : "VERSION");
    struct problem problem = problem_make_about(PROBLEM_VERSION_TOO_EARLY, name);
    problem_explain(&problem, "a binary that knows an upgrade stops as soon as that is approved");
    problem_advise(
        &problem,
        advice_offer(runtime_driver(agent->settings)->starts ? back : (struct shell_line){0},
                     "return to the previous version before then"));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

void concerns_check_proposals(const struct agent *agent, struct concerns *all)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct chain_proposals *proposals = facts->proposals;
    uint32_t listed = 0;
    check_handwritten_plan(agent, all);
    check_early_version(agent, all);
    if (!proposals || !proposals->is_current)
        return;
    concern_mark_known(all, MESSAGE_PROPOSAL, !*proposals->trouble || proposals->height > 0);
    char text[PROPOSALS_TEXT_MAX];
    if (proposals_describe_signal(proposals, text))
        report_proposal(agent, PROBLEM_VERSION_SIGNALLED, proposals->signal.version, text, all);
    for (uint32_t i = proposals->count; i-- > 0 && listed < LISTED_MAX; listed++)
        if (!proposals_is_vote_over(&proposals->list[i]))
            report_proposal(agent, PROBLEM_UPGRADE_PROPOSED, proposals->list[i].id,
                            proposals_describe(facts, &proposals->list[i], text), all);
}
