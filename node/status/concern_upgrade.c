/* Finds the concerns about the next upgrade: its vote, what is missing for it, and how it ended.
 * concern_halt.c reports the halt. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/driver/remedy.h"
#include "node/runtime/services.h"
#include "node/state/pace.h"
#include "node/status/checklist.h"
#include "node/status/concern.h"
#include "node/status/concern_outlook.h"
#include "node/status/status.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/lacks.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/rolling_hold.h"
#include "node/upgrade/situation.h"
#include "node/upgrade/upgrade.h"
#include "node/upgrade/versions.h"

#define FEW_READY_MS 21600000 /* before an upgrade: time enough to reach people */
#define SOON_MS 3600000       /* whatever is missing then cannot wait for the morning */

/* --- the vote --- */

/* Adds a warning about a missing vote, which quotes the proposal's title, description and memo. */
static void add_vote_concern(const struct agent *agent, struct problem problem,
                             const struct query_plan *plan, struct concerns *all)
{
    const char *title = strcmp(plan->title, plan->name) == 0 ? "" : plan->title;
    char words[PROBLEM_QUOTE_MAX];
    text_fit(words, sizeof words, "%.100s%s%.220s%s%.160s", title,
             *title && *plan->description ? " / " : "", plan->description,
             (*title || *plan->description) && *plan->memo ? " / " : "", plan->memo);
    problem_quote(&problem, QUOTE_PROPOSAL, words);
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* Reports a proposal for an upgrade, or for its cancellation, that lacks this validator's vote. */
static void check_upgrade_votes(const struct agent *agent, struct concerns *all)
{
    const struct chain_ballot *cancel;
    struct problem problem;
    char number[24];
    if (!agent->chain || !agent->turn.started)
        return;
    concern_mark_known(all, MESSAGE_VOTE, agent_facts(agent)->plan_at.known);
    if (agent_is_follower(agent))
        return;
    if (status_explain_vote(agent, &problem)) {
        add_vote_concern(agent, problem, &chain_unvoted(agent->chain, agent->self.account)->plan,
                         all);
    } else if ((cancel = chain_undecided(agent->chain, agent->self.account))) {
        text_fit(number, sizeof number, "%" PRIu64, cancel->plan.proposal);
        problem = problem_make_about(PROBLEM_CANCEL_VOTE_MISSING, number);
        problem_explain(&problem, "it would cancel the upgrade %s",
                        name_shorten(cancel->plan.name).text);
        problem_advise(&problem,
                       advice_offer(advice_build_vote_command(&cancel->plan), "vote yes, or no"));
        add_vote_concern(agent, problem, &cancel->plan, all);
    }
}

/* --- what is missing --- */

/* Returns whether the node lacks something for the upgrade, such as its binary or disk space. */
static bool is_something_missing(const struct upgrade_report *plan)
{
    return plan->tells_needs ? *plan->needs != '\0' : plan->binary != READY_OK;
}

/* Returns whether the upgrade lacks something or a confirmation. A binary that is being
 * downloaded or tested does not count, nor does a plan that is being voted on. */
static bool is_node_unready(const struct upgrade_report *plan)
{
    if (plan->is_proposed || report_awaits_binary(plan))
        return false;
    return is_something_missing(plan) || plan->asks;
}

/* Returns the blocks until the plan's height, or 0 if it has a time or they are not known. */
static int64_t count_blocks_left(const struct agent *agent, const struct upgrade_report *plan)
{
    if (!agent_is_ready(agent) || plan->has_countdown)
        return 0;
    int64_t blocks = (int64_t)plan->height - (int64_t)view_head(agent_view(agent)).n;
    return blocks > 0 && blocks < INT32_MAX ? blocks : 0;
}

/* Returns the rough time until the plan's time or height, or FEW_READY_MS if that is not known. A
 * chain that can idle is expected to. */
static int64_t estimate_time_left_ms(const struct agent *agent, const struct upgrade_report *plan)
{
    int64_t blocks = count_blocks_left(agent, plan);
    if (plan->has_countdown)
        return plan->left_ms;
    return blocks > 0 ? blocks * pace_estimate_far_block_ms(agent) : FEW_READY_MS;
}

/* That is more than having no concern, which a binary on its way, a mere proposal or a halt height
 * that waits for its turn does not raise. */
bool concerns_is_node_ready(const struct agent *agent, const struct upgrade_report *plan)
{
    enum report_arming arming = plan->announced.arming;
    bool is_unarmed = arming == ARMING_WAITS || arming == ARMING_MOVES ||
                      arming == ARMING_BLOCKED || arming == ARMING_MISSED;
    if (report_awaits_binary(plan) || (plan->is_proposed && plan->binary != READY_OK) ||
        (plan->announced.is_shown && is_unarmed))
        return false;
    return !is_something_missing(plan) && !plan->asks &&
           !(agent->follow.halted && agent->node.fails) && plan->facts.need == NEEDS_NOTHING &&
           plan->facts.defect == DEFECT_NONE;
}

static json_t *summarize_upgrade(const struct agent *agent, const struct upgrade_report *plan)
{
    int64_t in_ms = estimate_time_left_ms(agent, plan);
    bool is_estimated = !*plan->time && in_ms != FEW_READY_MS;
    json_t *time = is_estimated ? agent_time_json((struct instant){agent_now().ms + in_ms})
                                : json_some(plan->time);
    return json_pack("{s:o, s:o, s:o?, s:o, s:b, s:b, s:b, s:o}", "name", json_text(plan->name),
                     "kind", json_some(plan->kind), "height",
                     plan->height > 0 ? json_number(plan->height) : NULL, "time", time, "estimated",
                     is_estimated, "stands", plan->has_halted, "ready",
                     concerns_is_node_ready(agent, plan), "text", json_text(plan->text));
}

json_t *concerns_summarize_upgrade(const struct agent *agent)
{
    struct upgrade_report plan;
    report_collect_any_plan(agent, &plan);
    json_t *summary =
        plan.subject == REPORT_NOTHING ? json_null() : summarize_upgrade(agent, &plan);
    report_release(&plan);
    return summary;
}

/* Adds what the upgrade lacks, which comes `when`. The confirmation is the command to type only if
 * nothing else is missing, or if the binary waits for it. */
static void explain_lacks(const struct agent *agent, const struct upgrade_report *plan,
                          const char *when, struct problem *problem)
{
    const struct advice confirm =
        advice_offer(SHELL_LINE("stagger", "upgrade", "go"), "confirm it%s",
                     agent_is_in_maintenance(agent) ? " for the node in maintenance" : "");
    problem_explain(problem, "the upgrade %s%s", when,
                    plan->asks ? ", and will not start here until you confirm it" : "");
    if (plan->asks && (!is_something_missing(plan) || plan->binary == READY_UNTRIED))
        problem_advise(problem, confirm);
    if (is_something_missing(plan))
        lacks_explain(agent, plan, problem);
    if (plan->asks)
        problem_advise(problem, advice_withhold_if(true, advice_add_condition("then ", confirm)));
}

/* Reports what the upgrade that comes in `in_ms` still needs here. It is critical in the last
 * hour. */
static void report_node_unready(const struct agent *agent, const struct upgrade_report *plan,
                                int64_t in_ms, struct concerns *all)
{
    const struct pace pace = pace_measure(agent);
    int64_t blocks = pace_is_uneven(pace) ? count_blocks_left(agent, plan) : 0;
    bool soon = in_ms < SOON_MS || (blocks > 0 && pace_is_within_burst(pace, blocks));
    char left[INPUT_DURATION_MAX], when[INPUT_DURATION_MAX + 100];
    concern_format_duration(in_ms > 0 ? in_ms : -in_ms, left);
    if (blocks > 0)
        snprintf(when, sizeof when,
                 "comes in %" PRId64
                 " block%s (about %s on an idle chain, sooner with transactions)",
                 blocks, blocks == 1 ? "" : "s", left);
    else if (in_ms == FEW_READY_MS) /* the time is only a guess */
        snprintf(when, sizeof when, "is scheduled");
    else if (in_ms < 1000 && in_ms > -1000)
        snprintf(when, sizeof when, "is due now");
    else
        snprintf(when, sizeof when, in_ms > 0 ? "comes in %s" : "was due %s ago", left);
    struct problem problem = problem_make_about(
        is_something_missing(plan) ? PROBLEM_UPGRADE_UNREADY : PROBLEM_UPGRADE_UNCONFIRMED,
        plan->name);
    problem.stage = soon;
    explain_lacks(agent, plan, when, &problem);
    struct concern *concern =
        concern_add(agent, all, soon ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
    if (blocks > 0) /* a plan that is gone before then counts as cancelled */
        concern->due_ms = agent_now().ms + blocks * pace.busy_ms;
    else if (in_ms != FEW_READY_MS)
        concern->due_ms = agent_now().ms + in_ms;
}

/* Reports that this node is not ready for the upgrade, or that the host must be rebooted. */
static void check_own_readiness(const struct agent *agent, const struct upgrade_report *plan,
                                struct concerns *all)
{
    enum coord_state state = agent->core.memory.state;
    bool now = false, between = state == COORD_IDLE || state == COORD_DONE;
    char boot[FAULT_MAX];
    if (plan->subject != REPORT_NOTHING && is_node_unready(plan) && !readiness_is_trying(agent)) {
        report_node_unready(agent, plan, estimate_time_left_ms(agent, plan), all);
    } else if (between && agent->core.memory.errand == ERRAND_NONE && agent->node.services &&
               services_describe_pending_reboot(agent->node.services, boot, &now) && now) {
        struct problem problem = problem_make(PROBLEM_REBOOT_DUE);
        problem_explain(&problem, "the plan of upgrade %s asks for it",
                        name_shorten(services_get_reboot_plan(agent->node.services)).text);
        problem_advise(&problem, /* a turn refuses the pause */
                       (struct advice){.command = remedy_make_reboot_command(agent->settings)});
        if (!services_may_reboot_host(agent->settings))
            problem_advise(&problem,
                           advice_say("the agent does it where agent.reboot_required is set"));
        concern_add(agent, all, MESSAGE_WARNING, problem);
    }
}

/* Returns the time by which the network's answer is urgent. On an idle chain, a few transactions
 * can bring a height that is near at once. */
static int64_t estimate_time_to_act_ms(const struct agent *agent, const struct upgrade_report *plan)
{
    int64_t blocks = count_blocks_left(agent, plan);
    if (blocks > 0 && pace_is_uneven(pace_measure(agent)) &&
        pace_is_within_burst(pace_measure(agent), blocks))
        return 0;
    return estimate_time_left_ms(agent, plan);
}

/* Before a halt, reports whether this node and the network are ready. In the halt, a concern about
 * readiness ends only when its cause has. */
static void check_upgrade_plan(const struct agent *agent, const struct upgrade_report *plan,
                               struct concerns *all)
{
    const struct chain_facts *facts = agent_facts(agent);
    /* a plan that the others have carried out, and that is being looked at again for this node */
    bool passes = facts->next.present && plan->subject == REPORT_NOTHING &&
                  settings_chain(agent->settings)->plans_have_time;
    bool known = agent->turn.started && facts->plan_at.known && !passes;
    bool stands = situation_is_chain_halted(agent, HALT_LIKELY) || plan->tells_halt;
    concern_mark_known(all, MESSAGE_UNREADY,
                       plan->ladder.makes_blocks ||
                           (stands && situation_is_host_cured(agent, plan)));
    if (halt_has_network_left(agent))
        return; /* that is the node's concern */
    if (!stands && known) {
        concern_mark_known(all, MESSAGE_UNREADY, true);
        check_own_readiness(agent, plan, all);
    }
    if (!stands && agent->turn.started && facts->plan_at.known)
        concerns_check_outlook(agent, plan, estimate_time_to_act_ms(agent, plan), all);
}

/* --- its end --- */

/* Reports that the new chain makes blocks and can still be rolled back. */
static void report_upgrade_trial(const struct agent *agent, const struct halt_summary *summary,
                                 const struct upgrade_report *plan, struct concerns *all)
{
    if (summary->ladder->memory.state != LADDER_ENROLLED || !summary->attempt.new_program ||
        summary->is_past_return)
        return;
    struct problem problem = problem_make_about(PROBLEM_CHAIN_ON_TRIAL, summary->name);
    problem_explain(&problem,
                    "it can be rolled back until block %" PRIu64
                    ": that would lose everything since the halt",
                    plan->ladder.proof);
    if (!agent_is_follower(agent) && plan->ladder.power.returning < plan->ladder.power.needed)
        problem_explain(&problem, "too few agents could do that, so the operators would have to "
                                  "return by hand");
    if (*plan->ladder.transactions)
        problem_explain(&problem, "transactions are %s", plan->ladder.transactions);
    concern_add(agent, all, MESSAGE_INFO, problem);
}

/* Reports that the new version runs although the old one's settings could not be saved. */
static void report_unsaved_settings(const struct agent *agent, const struct halt_summary *summary,
                                    struct concerns *all)
{
    if (!summary->lacks_settings)
        return;
    struct problem problem = problem_make_about(PROBLEM_SETTINGS_UNSAVED, summary->name);
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "explain"), "see why"));
    problem_advise(&problem, advice_say("if the new version changes them and the network returns, "
                                        "restore them by hand"));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* Reports that the upgrade is final, or that it has failed. All failed attempts are one case. */
static void report_upgrade_verdict(const struct agent *agent, const struct halt_summary *summary,
                                   const struct upgrade_report *plan, struct concerns *all)
{
    const struct ladder_memory *m = &summary->ladder->memory;
    bool fresh = summary->attempt.new_program;
    uint32_t left = m->attempt + (m->state == LADDER_FAILED);
    if (m->state == LADDER_PROVEN) {
        const char *loss = loss_describe_present(agent);
        struct problem problem = problem_make_about(
            fresh ? PROBLEM_UPGRADE_DONE : PROBLEM_UPGRADE_ABANDONED, summary->name);
        problem_explain(&problem, "block %" PRIu64 " makes it final%s%s", m->seen.n,
                        *loss ? "; " : ". You need to do nothing", loss);
        struct concern *concern =
            concern_add(agent, all, fresh && !*loss ? MESSAGE_INFO : MESSAGE_WARNING, problem);
        /* Stored alerts have this key. */
        text_fit(concern->about, sizeof concern->about, "%.100s %" PRIu32 " 1", summary->name,
                 left);
    } else if (left > 0 || plan->facts.is_return) {
        struct problem problem = problem_make_about(PROBLEM_UPGRADE_RETURNS, summary->name);
        if (plan->problem.code == PROBLEM_UPGRADE_RETURNS)
            problem = plan->problem;
        else if (!plan->tells_halt)
            problem_explain(&problem, "%s", plan->text);
        for (uint32_t i = 0; i < problem.step_count; i++)
            problem.steps[i].is_conditional = true; /* the return needs no one */
        concern_add(agent, all, MESSAGE_ERROR, problem);
    }
}

/* --- a node that it has left behind --- */

static struct advice advise_by_report(const struct agent *agent, const struct upgrade_report *plan)
{
    const struct shell_line show = SHELL_LINE("stagger", "upgrade", "status");
    if (plan->subject != REPORT_ROLLING)
        return advice_offer(show, "see how far its installation is");
    if (plan->asks)
        return advice_offer(SHELL_LINE("stagger", "upgrade", "go"),
                            "once its binary is in place, install it");
    if (plan->lacks_binary)
        return advice_offer(versions_advise(agent, plan->name), "bring its binary");
    return *plan->needs ? advice_offer(show, "see what its installation still needs")
                        : advice_say("wait, since the agent installs it");
}

struct advice advise_on_passed_upgrade(const struct agent *agent)
{
    struct upgrade_report plan;
    report_collect(agent, &plan);
    const struct advice step = advise_by_report(agent, &plan);
    report_release(&plan);
    return step;
}

/* --- the entry point --- */

/* Returns whether an attempt has failed, and no later one has made a block. Each attempt begins
 * without the troubles of the previous one, which does not show that they are over. */
static bool is_between_attempts(const struct ladder_memory *memory)
{
    return memory->state == LADDER_FAILED ||
           (memory->attempt > 0 && memory->state != LADDER_ENROLLED &&
            memory->state != LADDER_PROVEN);
}

void concerns_check_upgrade(const struct agent *agent, struct concerns *all)
{
    const struct halt_summary summary = halt_summarize(agent);
    bool some = summary.ladder && summary.ladder->memory.state != LADDER_NONE;
    struct upgrade_report report;
    const struct upgrade_report *plan = &report;
    report_collect(agent, &report);
    concern_mark_known(all, MESSAGE_DIGEST, some || agent->turn.started);
    concern_mark_known(all, MESSAGE_TRIAL, some || agent->turn.started);
    concern_mark_known(all, MESSAGE_VERDICT, some || agent->turn.started);
    check_upgrade_votes(agent, all);
    if (some) {
        report_upgrade_verdict(agent, &summary, plan, all);
        report_upgrade_trial(agent, &summary, plan, all);
        report_unsaved_settings(agent, &summary, all);
    }
    check_upgrade_plan(agent, plan, all);
    if (some && is_between_attempts(&summary.ladder->memory))
        all->known &= ~(1u << MESSAGE_UNREADY | 1u << MESSAGE_DIGEST);
    if (rolling_hold_is_on(agent))
        concern_add(agent, all, MESSAGE_WARNING, rolling_hold_make_problem(agent));
    concerns_check_loss(agent, all);
    report_release(&report);
}
