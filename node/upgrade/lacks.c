/* Puts what this host lacks for an upgrade into a problem (lacks.h). */
#include "node/upgrade/lacks.h"

#include "node/state/state.h"

static bool explain_binary(const struct checklist_facts *facts, struct problem *problem)
{
    enum ready_state state = facts->binary_state;
    if (facts->needs_no_binary ||
        (state != READY_ABSENT && state != READY_UNFIT && state != READY_UNTRIED))
        return false;
    problem_explain(problem, "%s%s", state == READY_ABSENT ? "its binary is missing: " : "",
                    facts->binary.reason);
    if (shell_has_command(&facts->binary.command))
        problem_advise(problem, advice_offer(facts->binary.command, "%s",
                                             state == READY_ABSENT  ? "bring the binary"
                                             : state == READY_UNFIT ? "bring the right one"
                                                                    : "accept it"));
    return true;
}

static bool explain_rehearsal(const struct checklist_facts *facts, struct problem *problem)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    const struct rehearsal *rehearsal = &upgrade->ladder.rehearsal;
    enum rehearsal_part part =
        upgrade->ladder.has_rehearsal ? rehearsal_find_blocker(rehearsal) : REHEARSAL_PART_COUNT;
    if (upgrade->has_name_check && upgrade->name_check.state == REHEARSAL_FAILED) {
        problem_explain(problem, "its binary has failed on a throwaway chain");
        problem_quote(problem, QUOTE_DRIVER, upgrade->name_check.text);
        problem_advise(problem,
                       advice_offer(facts->replacement,
                                    "bring the release of dcld that was made for this name"));
        return true;
    }
    if (part == REHEARSAL_PART_COUNT)
        return false;
    problem_explain(problem, "the rehearsal has failed");
    problem_quote(problem, QUOTE_DRIVER, rehearsal->parts[part].text);
    problem_advise(problem, part == REHEARSAL_NEW_VERSION
                                ? advice_offer(facts->replacement, "bring a fixed binary")
                                : advice_say("a fork needs the export of the running version, so "
                                             "install a fixed build of that, or cancel the plan"));
    return true;
}

static bool explain_host(const struct checklist_facts *facts, struct problem *problem)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    problem_explain(problem, "%s", facts->obstacle);
    for (uint32_t i = 0; i < upgrade->hindrance_count; i++) {
        problem_explain(problem, "%s", upgrade->hindrances[i].reason);
        problem_advise(problem, upgrade->hindrances[i].step);
    }
    problem_explain(problem, "%s", facts->by_hand);
    return *facts->obstacle || upgrade->hindrance_count > 0 || *facts->by_hand;
}

bool lacks_explain_facts(const struct checklist_facts *facts, struct problem *problem)
{
    bool has_lack = explain_binary(facts, problem);
    has_lack |= explain_rehearsal(facts, problem);
    has_lack |= explain_host(facts, problem);
    return has_lack;
}

void lacks_explain(const struct agent *agent, const struct upgrade_report *upgrade,
                   struct problem *problem)
{
    struct checklist_facts facts = checklist_derive_facts(upgrade, 0, agent_is_follower(agent));
    checklist_add_host_facts(agent, &facts);
    if (!lacks_explain_facts(&facts, problem))
        problem_explain(problem, "%s", *upgrade->needs ? upgrade->needs : upgrade->text);
}
