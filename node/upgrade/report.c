/* Computes the status of the present upgrade, of whichever kind. Other modules only display it. */
#include <string.h>

#include "node/base/exit_status.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/hindrance.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/rolling_hold.h"
#include "node/binary/plan_info.h"
#include "node/binary/unchanged.h"

static bool does_any_step_have_command(const struct problem *problem)
{
    for (uint32_t i = 0; i < problem->step_count; i++)
        if (shell_has_command(&problem->steps[i].command))
            return true;
    return false;
}

/* Writes the upgrade's sentence, and a command unless its problem has one or it `is_over`. */
static void describe_upgrade(const struct agent *agent, bool is_over, char text[UPGRADE_TEXT_MAX])
{
    struct upgrade_report report;
    const char *advice = "; `stagger upgrade status` shows who is missing";
    report_collect(agent, &report);
    bool is_on_trial = report.subject == REPORT_LADDER && !report.tells_halt;
    if (is_over || does_any_step_have_command(&report.problem))
        advice = "";
    else if (agent->instance.suspended && !is_on_trial)
        advice = "; `stagger upgrade retry` starts the node again";
    text_fit(text, UPGRADE_TEXT_MAX, "%.600s%s",
             *report.text ? report.text : "an upgrade is using this node", advice);
    report_release(&report);
}

json_t *report_refuse_turn(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool held = agent->instance.suspended, together = upgrade->halt.begun;
    bool over = together && upgrade->halt.core.memory.state == LADDER_PROVEN;
    bool ours =
        agent->follow.halted && !agent->node.halted && (together || upgrade->at_height.manages);
    char text[UPGRADE_TEXT_MAX];
    if (!held && !ours)
        return NULL;
    if (!held && together && upgrade->halt.asks && halt_is_ready(&upgrade->halt))
        snprintf(text, sizeof text, "upgrade %s needs your confirmation: `stagger upgrade go`",
                 name_shorten(upgrade->halt.kept.name).text);
    else if (!halt_is_active(&upgrade->halt) && agent_is_in_maintenance(agent))
        snprintf(text, sizeof text,
                 "an upgrade waits for the maintenance: `stagger unpause` ends that");
    else
        describe_upgrade(agent, over, text);
    return json_refusal(held ? COMMAND_NO_NETWORK : COMMAND_REFUSED, held ? "not-ready" : "halted",
                        "no turn starts before this is over: %s", text);
}

/* --- KIRA's plans without a halt --- */

/* Describes the pending rolling upgrade: its time, its binary, and what it still needs. */
static void fill_rolling(const struct agent *agent, struct upgrade_report *report)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    char text[UPGRADE_TEXT_MAX], *when = report->time;
    const char *needs, *unused;
    bool ready = rolling_is_ready(agent, &needs), is_held = rolling_hold_is_on(agent);
    const bool asks = !rolling_is_allowed(agent) && !is_held;
    const char *state = "not ready: ";
    bool is_refused = ready && !asks && *rolling->refusal.text;
    const bool awaits_trial =
        ready && !asks && !is_refused && rolling_hold_describe_wait(agent, &report->first_trial);

    if (is_held) {
        state = "held, since other validators have undone it";
        needs = "";
    } else if (awaits_trial) {
        state = report->first_trial.text;
    } else if (is_refused) {
        needs = rolling_get_lasting_refusal(agent);
        state = *needs ? state : "its turn was refused, and is requested again";
    } else if (ready) {
        state =
            asks ? "ready, and needs your confirmation: `stagger upgrade go`" : "turn requested";
    }
    const char *due = "is installed in this node's next turn, and takes effect at";
    if (*agent->node.missed) /* the time of a plan that the agent has never seen is not known */
        due = agent->upgrade->missed.proposal ? "halted the chain at" : "halted the chain before";
    turns_time((struct instant){rolling->time_s * 1000}, when);
    snprintf(text, sizeof text, "upgrade %s %s %s%s: %s%s", name_shorten(rolling->name).text, due,
             when, *agent->node.missed ? ", and the others have continued without this node" : "",
             state, needs);
    report->turn = ready && !asks && !is_refused ? REPORT_TURN_REQUESTED : REPORT_TURN_WAITS;
    if (awaits_trial)
        report->turn = REPORT_TURN_AWAITS_TRIAL;
    if (is_held)
        report->turn = REPORT_TURN_HELD;
    if (*agent->node.missed)
        report->turn = REPORT_TURN_MISSED;
    enum ready_state binary = services_are_pulling_images(agent->node.services)
                                  ? READY_FETCHING
                                  : rolling_get_binary_state(agent, &unused);
    report_begin(report, REPORT_ROLLING, rolling->name, binary, text);
    report_set_needs(report, needs);
    report->kind = "rolling";
    report->has_countdown = true;
    report->left_ms = rolling->time_s * 1000 - agent_now().ms;
    report->asks = asks;
}

struct turn_state {
    enum report_turn code;
    const char *phrase;
};

/* Returns whether the rolling upgrade's turn is pending, has failed or is done. */
static struct turn_state find_turn_state(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct request *request = next_binary_find_request(agent);
    const bool is_undone = rolling_outcome_is_undone(agent);
    if (is_undone && request && request->stage != REQUEST_FAILED)
        return (struct turn_state){REPORT_TURN_FAILED,
                                   "its version was rolled back here; `stagger reboot --to` "
                                   "installs it again"};
    if (!is_undone && (m->errand == ERRAND_REBOOT || m->state == COORD_OFFLINE))
        return (struct turn_state){REPORT_TURN_REQUESTED, "its turn is requested, or in progress"};
    if (is_undone || (request ? request->stage == REQUEST_FAILED : m->failed))
        return (struct turn_state){REPORT_TURN_FAILED,
                                   "its turn failed: `stagger explain` shows why, "
                                   "and `stagger reboot --to` requests the next one"};
    return (struct turn_state){REPORT_TURN_DONE, "it was installed here in its turn"};
}

/* Describes a rolling upgrade with nothing left to request: its turn is requested or over, or
 * the operator installs all of it. Returns false if there is none. */
static bool fill_settled(const struct agent *agent, const struct query_plan *plan,
                         struct upgrade_report *report)
{
    char text[UPGRADE_TEXT_MAX], when[TURNS_TIME_MAX];
    if (!plan || upgrade_mode(agent) == UPGRADE_OFF)
        return false;
    turns_time(chain_upgrade_time(plan), when);
    bool has_no_turn = agent->upgrade->program.unneeded && !upgrade_services_have_work(agent, plan);
    if (has_no_turn)
        snprintf(text, sizeof text,
                 "upgrade %s has only %.200s, for %s: the node does not change, and you install "
                 "the rest; or set upgrade.resources, so that the agent does it",
                 name_shorten(plan->name).text, agent->upgrade->program.services, when);
    else if (strcmp(agent->upgrade->rolling.name, plan->name) == 0)
        snprintf(text, sizeof text, "upgrade %s of %s: %s", name_shorten(plan->name).text, when,
                 find_turn_state(agent).phrase);
    else
        return false;
    report_begin(report, REPORT_SETTLED, plan->name, ready_get_state(agent->upgrade->program.ready),
                 text);
    report_set_needs(report, "");
    report->kind = "rolling";
    report->turn = has_no_turn ? REPORT_TURN_NEEDLESS : find_turn_state(agent).code;
    memcpy(report->time, when, sizeof when);
    memcpy(report->own_services, agent->upgrade->program.services, sizeof report->own_services);
    return true;
}

/* Describes a plan that is being voted on, while a better one can still be proposed. Returns
 * false if there is none. */
static bool fill_proposal(const struct agent *agent, struct upgrade_report *report)
{
    const struct query_plan *plan = plan_find_proposed(agent_facts(agent));
    struct resource program;
    struct fault fault = {""};
    char text[UPGRADE_TEXT_MAX], *when = report->time;
    if (!plan || !runtime_driver(agent->settings)->starts)
        return false;
    bool is_there = next_binary_is_in_place(agent, plan->name);
    bool has_source = resource_find_binary(plan, agent->settings, &program, &fault);
    char binary[UPGRADE_TEXT_MAX] = "its binary is in place";
    if (!is_there)
        text_fit(binary, sizeof binary, "%s%.400s",
                 has_source ? "its binary will be downloaded from " : "",
                 has_source ? plan_info_redact_url(program.url).text : fault.text);
    report->asks = plan->vote_over && upgrade_mode(agent) == UPGRADE_ASK &&
                   !plan_leaves_node_unchanged(agent, plan) &&
                   !confirmed_has_proposal(&agent->upgrade->notes, plan);
    report->services = upgrade_services_json(agent, plan);
    turns_time(chain_upgrade_time(plan), when);
    snprintf(text, sizeof text, "upgrade %s %s, for %s: %.440s", name_shorten(plan->name).text,
             plan->vote_over ? "has passed its vote" : "is being voted on", when, binary);
    report_begin(report, REPORT_PROPOSAL, plan->name, READY_NOTHING, text);
    report_set_needs(report, is_there || has_source ? "" : fault.text);
    report->kind = "proposed";
    report->is_proposed = true;
    return true;
}

const char *report_explain_unmanaged(const struct agent *agent)
{
    if (!agent->upgrade || !agent->upgrade->timed)
        return NULL;
    if (upgrade_mode(agent) == UPGRADE_OFF)
        return "upgrade.mode is off";
    return runtime_driver(agent->settings)->starts ? NULL : "runtime.driver is none";
}

/* Describes KIRA's coming plan, if this agent leaves upgrades to its operator. */
static void fill_unmanaged(const struct agent *agent, struct upgrade_report *report)
{
    const struct query_plan *plan = report_explain_unmanaged(agent) ? plan_find_open(agent) : NULL;
    char text[UPGRADE_TEXT_MAX];
    if (!plan)
        return;
    report->is_proposed = plan != &agent_facts(agent)->next && plan != &agent_facts(agent)->current;
    report->kind = report->is_proposed ? "proposed" : chain_upgrade_kind(plan);
    snprintf(text, sizeof text, "upgrade %s %s %s, and this agent does not install it",
             name_shorten(plan->name).text, report->is_proposed ? "is proposed for" : "comes at",
             turns_time(chain_upgrade_time(plan), report->time));
    report_begin(report, REPORT_UNMANAGED, plan->name, READY_NOTHING, text);
    report_set_needs(report, "");
    (void)chain_doubt(agent->chain, report->doubt);
    situation_add_to_report(agent, report);
}

/* --- any upgrade --- */

static void fill_height(const struct agent *agent, struct upgrade_report *report)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    char text[UPGRADE_TEXT_MAX];
    const char *unused;
    if (!at_height_describe(agent, text, sizeof text))
        return;
    report_begin(report, REPORT_HEIGHT, at_height->plan.name,
                 at_height_get_readiness(agent, &unused), text);
    report->height = at_height->plan.height;
    report->has_halted = at_height_has_halted(agent);
    if (report->binary == READY_NOTHING && versions_are_unseen(agent))
        report_set_needs(report, ""); /* as far as the agent can tell */
    if (at_height->early)
        report_set_needs(report, text);
    report->risks_jail = at_height_risks_jail(agent);
}

/* Returns whether this host's turn for the rolling plan, or its trial, is still to end. */
static bool is_rolling_under_way(const struct agent *agent)
{
    return *agent->upgrade->rolling.name &&
           (find_turn_state(agent).code == REPORT_TURN_REQUESTED || rolling_outcome_is_open(agent));
}

/* Describes a scheduled rolling plan with nothing left to request, or a proposal. The proposal comes
 * first once this host is through with the plan. Returns false if there is neither. */
static bool fill_settled_or_proposal(const struct agent *agent, struct upgrade_report *report)
{
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_ROLLING);
    if (plan && is_rolling_under_way(agent))
        return fill_settled(agent, plan, report) || fill_proposal(agent, report);
    return fill_proposal(agent, report) || fill_settled(agent, plan, report);
}

/* Describes the first of these that exists: an upgrade with a halt, a rolling one, a proposed one,
 * a mempool that is still closed after one, or an upgrade at a height. */
static void fill_subject(const struct agent *agent, struct upgrade_report *report)
{
    const struct halt *halt = &agent->upgrade->halt;
    char text[UPGRADE_TEXT_MAX];
    if (halt_fill_report(halt, report))
        return;
    if (rolling_is_pending(agent) && agent->runtime)
        fill_rolling(agent, report);
    else if (fill_settled_or_proposal(agent, report))
        return;
    else if (reopen_describe_mempool(halt, text, sizeof text))
        report_begin(report, REPORT_MEMPOOL, runtime_version(agent->runtime), READY_OK, text);
    else
        fill_height(agent, report);
}

/* Returns whether the upgrade's binary is missing or unfit, or has failed its trial. */
static bool lacks_binary(const struct agent *agent, const struct upgrade_report *report)
{
    const struct upgrade *upgrade = agent->upgrade;
    enum ready_state state = report->subject == REPORT_ROLLING
                                 ? report->binary
                                 : ready_get_state(upgrade->program.ready);
    if (upgrade->at_height.plan.height > 0)
        return at_height_lacks_version(agent);
    return state == READY_ABSENT || state == READY_UNFIT ||
           (halt_is_planned(&upgrade->halt) && !agent->follow.halted &&
            rehearse_find_blocker(&upgrade->halt) == REHEARSAL_NEW_VERSION);
}

/* Returns whether the binary that is in place is a download that has matched its checksum. */
static bool is_binary_checked(const struct agent *agent, const struct upgrade_report *report)
{
    const struct next_binary *program = &agent->upgrade->program;
    return report->ladder.has_checksum && ready_get_digest(program->ready) &&
           !fetch_is_from_operator(&program->tree, report->name) &&
           ready_get_change(program->ready) == FETCH_AS_PREPARED;
}

/* Adds a warning to the description of an upgrade that is still to come, if its version is the one
 * that runs. */
static void warn_if_unchanged(const struct agent *agent, struct upgrade_report *report)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool is_ahead = !report->has_halted && !life_awaits_upgrade(&agent->owner.life);
    if (!is_ahead || upgrade->program.unneeded ||
        !unchanged_has_match(upgrade->program.unchanged) || report->binary != READY_OK)
        return;
    size_t used = strlen(report->text);
    text_fit(report->warning, sizeof report->warning, UNCHANGED_WARNING);
    text_fit(report->text + used, sizeof report->text - used, "; but " UNCHANGED_WARNING);
}

void report_collect(const struct agent *agent, struct upgrade_report *report)
{
    *report = (struct upgrade_report){.subject = REPORT_NOTHING};
    fill_subject(agent, report);
    agreed_add_to_report(agent, report);
    if (report->subject == REPORT_NOTHING)
        return;
    report->has_read_chain = agent->chain != NULL;
    if (agent->chain)
        (void)chain_doubt(agent->chain, report->doubt);
    report->lacks_binary = lacks_binary(agent, report);
    if (!report->services)
        report->services = upgrade_services_json(agent, NULL);
    report->ladder.is_checked = is_binary_checked(agent, report);
    warn_if_unchanged(agent, report);
    name_check_add_to_report(agent, report);
    hindrance_add_to_report(agent, report);
    readiness_add_sums(agent, report);
    situation_add_to_report(agent, report);
}

void report_collect_any_plan(const struct agent *agent, struct upgrade_report *report)
{
    report_collect(agent, report);
    if (report->subject == REPORT_NOTHING)
        fill_unmanaged(agent, report);
}

void report_collect_with_rolling(const struct agent *agent, struct upgrade_report *report)
{
    report_collect(agent, report);
    const bool is_free = report->subject == REPORT_NOTHING || report->subject == REPORT_PROPOSAL;
    const struct query_plan *plan = plan_find_latest(agent);
    if (!is_free || !agent->runtime || plan_get_method(plan) != METHOD_ROLLING ||
        plan_compute_fingerprint(plan) != rolling_compute_fingerprint(&agent->upgrade->rolling))
        return;
    report_release(report);
    *report = (struct upgrade_report){.subject = REPORT_NOTHING};
    (void)fill_settled(agent, plan, report);
}

uint64_t report_get_height(const struct agent *agent)
{
    struct upgrade_report report;
    report_collect(agent, &report);
    uint64_t height = report.height;
    report_release(&report);
    return height;
}
