/* Watches an upgrade's halt over time: how long each thing has lasted, and whether the others have
 * skipped the plan (situation.h). The halt's beginning and its latest lasting row are noted, so
 * that a restart of the agent lowers no level. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/vitals/witness.h"
#include "node/home/places.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"

#define LASTS_MS 15000   /* a row that applies for less does not interrupt the one before it */
#define HEARS_MS 20000   /* in which a new agent learns what was so before its start */
#define SAMPLES_MS 60000 /* a step that has lasted so long is watched for work on the databases */
#define ASK_MS 5000
#define LOST_MS 45000 /* for so long a fact can be missing only because an answer was lost */

/* --- whether the chain has applied the plan --- */

static void on_applied_height(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct situation_watch *watch = &agent->upgrade->situation;
    struct reply_query reply;
    struct fault ignored;
    int64_t height;
    watch->ticket = 0;
    if (answer->outcome != RPC_OK || !reply_query(answer->result, &reply, &ignored))
        return;
    bool is_past = reply.height == 0 || (uint64_t)reply.height >= watch->asked.height;
    if (reply.code == 0 && is_past &&
        query_applied_read(reply.value, reply.value_size, &height, &ignored))
        watch->answer = height > 0 ? PLAN_APPLIED : PLAN_SKIPPED;
    reply_query_destroy(&reply);
}

/* A plan that was announced, written by hand or cancelled is never applied either. */
static bool is_plan_voted(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_plan *plan = &at_height->plan;
    bool was_scheduled = at_height->named.height == plan->height ||
                         (uint64_t)agent->upgrade->open.height == plan->height;
    return !agreed_is_plan(agreed_summarize(agent).record, plan) && !at_height->facts.by_hand &&
           !at_height->facts.off && (was_scheduled || at_height->facts.says_so);
}

/* Asks the nodes of chain.others that are past the height, one after the other. The question is
 * about the past, so the age of their latest block does not matter. It is repeated after a skip,
 * since that node can be wrong. */
static void ask_whether_applied(struct agent *agent)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    const struct height_plan *plan = &agent->upgrade->at_height.plan;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    struct query query;
    if (watch->ticket != 0 || agent->upgrade->timed || all->count < 2 || !is_plan_voted(agent))
        return;
    if (watch->asked.height != plan->height || strcmp(watch->asked.name, plan->name) != 0)
        watch->answer = PLAN_NOT_KNOWN;
    if (watch->answer == PLAN_APPLIED || agent_clock(agent).ms - watch->asked_ms < ASK_MS)
        return;
    watch->asked = *plan;
    watch->endpoint = watch->endpoint % (all->count - 1) + 1;
    const struct chain_witness *other = &all->witnesses[watch->endpoint];
    bool is_past = (uint64_t)other->status.latest_height > plan->height;
    if (!is_past &&
        vitals_find_head(&agent->vitals) > plan->height) /* the comparison is from before */
        (void)chain_compare(agent->chain, NULL, NULL);
    if (!is_past && vitals_find_head(&agent->vitals) <= plan->height)
        return;
    watch->asked_ms = agent_clock(agent).ms;
    if (!is_past || strcmp(other->status.chain_id, agent->self.chain_id) != 0 || !other->answered ||
        witness_is_other_behind(agent, watch->endpoint))
        return;
    query_applied(plan->name, &query);
    watch->ticket = rpc_call(agent->rpc, "abci_query", params_query(&query, 0), watch->endpoint,
                             on_applied_height, agent);
}

/* --- whether the chain has halted --- */

/* Returns whether a node at the upgrade's height runs the new version, by its answer to abci_info.
 * The old one has not executed that height, unless it halts only at the next. */
static bool shows_new_version(const struct agent *agent, const struct reply_abci_info *info)
{
    uint64_t height = agent->upgrade->at_height.plan.height;
    bool is_installed = at_height_is_on_trial(agent) && !life_owes_install(&agent->owner.life);
    const char *own = vitals_get_version(&agent->vitals);
    if ((uint64_t)info->last_height < height || !*info->version)
        return false;
    if (is_installed && *own)
        return strcmp(info->version, own) == 0;
    return at_height_find_last_old_block(agent) == height &&
           strcmp(info->version, vitals_get_application(&agent->vitals)->version) != 0;
}

static void on_version_told(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct situation_watch *watch = &agent->upgrade->situation;
    struct reply_abci_info info;
    struct fault ignored;
    watch->upgraded.ticket = 0;
    if (answer->outcome == RPC_OK && reply_abci_info(answer->result, &info, &ignored) &&
        shows_new_version(agent, &info))
        watch->upgraded.shown_ms = agent_clock(agent).ms;
}

/* Asks the strangers in chain.others for their versions, one after the other, while they seem to
 * prove a halt. */
static void ask_for_versions(struct agent *agent)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    int64_t now_ms = agent_clock(agent).ms;
    if (watch->upgraded.ticket != 0 || agent->upgrade->timed || all->count < 2 ||
        agent_misses_left(agent) == INT64_MAX || now_ms - watch->upgraded.asked_ms < ASK_MS ||
        now_ms - watch->upgraded.shown_ms < LASTS_MS || !vitals_is_halt_proven(&agent->vitals))
        return;
    uint32_t endpoint = watch->upgraded.endpoint = watch->upgraded.endpoint % (all->count - 1) + 1;
    const struct chain_witness *other = &all->witnesses[endpoint];
    if (other->verdict != CHAIN_WELL || !witness_is_other_current(agent, endpoint) ||
        witness_is_own_node(agent, other->status.node_id))
        return;
    watch->upgraded.asked_ms = now_ms;
    watch->upgraded.ticket =
        rpc_call(agent->rpc, "abci_info", NULL, endpoint, on_version_told, agent);
}

/* Returns whether the node has seen so many votes for its next block that the others could not
 * continue without those validators. */
static bool sees_blocking_votes(const struct agent *agent)
{
    const json_t *call = rollcall_get(agent->rollcall);
    return rollcall_is_counted(call) &&
           in_number(call, "back") > in_number(call, "total") - in_number(call, "needed");
}

static bool is_halt_at_height_proven(const struct agent *agent)
{
    const struct height_report *others = &agent->vitals.course.reports[VITALS_STRANGERS];
    int64_t shown_ms = agent->upgrade->situation.upgraded.shown_ms;
    uint64_t last_old = at_height_find_last_old_block(agent);
    if (!vitals_is_halt_proven(&agent->vitals))
        return false;
    if (!vitals_is_report_fresh(&agent->vitals,
                                VITALS_STRANGERS)) /* then peers prove it, which tell no version */
        return vitals_get_height(&agent->vitals) > last_old || sees_blocking_votes(agent);
    return others->height > last_old ||
           (shown_ms != 0 && agent_clock(agent).ms - shown_ms < LASTS_MS + ASK_MS * 2);
}

static bool is_halt_in_attempt_proven(const struct agent *agent)
{
    struct upgrade_report report;
    report_collect(agent, &report);
    bool stands = report.subject == REPORT_LADDER && report.tells_halt &&
                  report.facts.course == COURSE_UNSEEN && report.others_height == 0;
    report_release(&report);
    return stands;
}

bool situation_is_chain_halted(const struct agent *agent, enum halt_evidence evidence)
{
    if (evidence == HALT_PROVEN)
        return agent->upgrade->timed ? is_halt_in_attempt_proven(agent)
                                     : is_halt_at_height_proven(agent);
    return agent->follow.halted ||
           (agent->upgrade && at_height_is_stopped_before(agent) &&
            vitals_find_head(&agent->vitals) <= at_height_find_last_old_block(agent));
}

/* Each start begins well, so after a failure only a node that runs the version shows a cure. Before
 * any failure, KIRA's binary is enough. */
bool situation_is_host_cured(const struct agent *agent, const struct upgrade_report *report)
{
    const struct halt *halt = &agent->upgrade->halt;
    struct situation_facts facts;
    if (!situation_gather_facts(agent, report, &facts))
        return report->subject == REPORT_LADDER && report->binary == READY_OK;
    if (facts.has_failed_rehearsal)
        return false;
    if (facts.is_started && facts.of.activity == ACTIVITY_READY && facts.of.defect == DEFECT_NONE)
        return report->subject == REPORT_LADDER || report->diagnosis.row == SITUATION_TOO_FEW;
    return report->subject == REPORT_LADDER && report->binary == READY_OK &&
           halt->core.memory.ends == 0;
}

/* --- how long things have lasted --- */

static enum situation parse_situation(const char *name)
{
    for (enum situation one = SITUATION_SKIPPED; one < SITUATION_COUNT; one++)
        if (strcmp(name, diagnosis_name_situation(one)) == 0)
            return one;
    return SITUATION_NONE;
}

/* Begins to watch a halt, or continues where an earlier agent has left off. */
static void open_watch(struct agent *agent, const struct upgrade_report *report)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    const json_t *note = plan_notes_get(&agent->upgrade->notes, SITUATION_NOTE);
    int64_t now_ms = agent_clock(agent).ms;
    watch->opened_ms = watch->began_ms = watch->changed_ms = watch->worked_ms = now_ms;
    if (strcmp(in_text(note, "name"), report->name) != 0 || in_number(note, "since_ms") > now_ms)
        return;
    watch->began_ms = in_number(note, "began_ms");
    watch->known = parse_situation(in_text(note, "row"));
    watch->known_ms = watch->changed_ms = in_number(note, "since_ms");
    if (watch->known != SITUATION_WORKING)
        watch->worked_ms = watch->known_ms;
}

/* Notes which row applies, and saves one that lasts. A lost answer makes the row `unknown` for a
 * moment, which does not interrupt a wait. */
static void track_row(struct agent *agent, const char *name, enum situation row)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    int64_t now_ms = agent_clock(agent).ms;
    bool might_be_lost = row == SITUATION_UNKNOWN && watch->present == SITUATION_TOO_FEW;
    if (might_be_lost && now_ms - watch->present_seen_ms < LOST_MS)
        return;
    if (row != watch->present)
        watch->present_ms = might_be_lost ? watch->present_seen_ms : now_ms;
    watch->present = row;
    watch->present_seen_ms = now_ms;
    if (row == watch->known || now_ms - watch->present_ms < LASTS_MS)
        return;
    watch->known = row;
    watch->known_ms = watch->present_ms;
    plan_notes_put(&agent->upgrade->notes, SITUATION_NOTE,
                   json_pack("{s:o, s:I, s:s, s:I}", "name", json_text(name), "began_ms",
                             (json_int_t)watch->began_ms, "row", diagnosis_name_situation(row),
                             "since_ms", (json_int_t)watch->known_ms),
                   NULL);
}

/* Notes when a step begins, shows progress, or more voting power comes. What a new agent finds out
 * at first is no news, and neither is a count that was lost and comes again. */
static void track_progress(struct agent *agent, const struct upgrade_report *report,
                           const struct situation_facts *facts)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    int64_t now_ms = agent_clock(agent).ms;
    uint32_t stage = report->ladder.attempt << 16 | (uint32_t)report->ladder.state << 8 |
                     (uint32_t)agent->node.step;
    int64_t *most_back = facts->is_counted ? &watch->counted_back : &watch->reported_back;
    bool is_news = now_ms - watch->opened_ms >= HEARS_MS || watch->began_ms == watch->opened_ms;
    if (stage != watch->stage)
        watch->counted_back = watch->reported_back = 0;
    if (is_news && (stage != watch->stage || facts->back > *most_back))
        watch->changed_ms = now_ms;
    if (is_news && (stage != watch->stage || agent->node.percent != watch->percent))
        watch->worked_ms = now_ms;
    if (facts->back > *most_back)
        *most_back = facts->back;
    watch->stage = stage;
    watch->percent = agent->node.percent;
    bool is_step_slow =
        agent->upgrade->halt.work.errand && now_ms - watch->changed_ms >= SAMPLES_MS;
    if (!is_step_slow)
        watch->works = (struct node_progress){.sampled_ms = 0};
    else if (node_progress_is_active(&watch->works, 0, place_home(agent->settings)))
        watch->worked_ms = now_ms;
}

/* Returns for how long the node can have logged something unread: its log is searched only after
 * half a minute without a block. */
static int64_t measure_unread_ms(const struct agent *agent)
{
    int64_t running_ms = zclock_mono() - agent->vitals.run.began_ms;
    return running_ms < HALTED_MS ? running_ms : HALTED_MS;
}

/* Returns for how long the validator had been mute before that could be seen. A signing state shows
 * as ahead only once no one is seen beyond the stalled node. If its peers show that they wait too,
 * it has been ahead since either height last changed. Otherwise the node might be catching up. */
static int64_t measure_unnoticed_ms(const struct agent *agent, enum halt_muteness muteness)
{
    int64_t shown_ms = agent->vitals.run.height_ms, raised_ms = agent->guard.signing.raised_ms;
    if (muteness == MUTE_SIGNING_STATE && situation_is_signing_state_ahead(agent) &&
        vitals_is_report_fresh(&agent->vitals, VITALS_PEERS))
        return zclock_mono() - (shown_ms > raised_ms ? shown_ms : raised_ms);
    return muteness == MUTE_SIGNER ? measure_unread_ms(agent) : 0;
}

static void track_others_and_vote(struct agent *agent, const struct situation_facts *facts)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    int64_t now_ms = agent_clock(agent).ms;
    if (facts->others_height > watch->others_height) {
        watch->others_height = facts->others_height;
        watch->rose_ms = now_ms;
    }
    if (facts->of.is_return && agent->upgrade->halt.core.memory.state == LADDER_FAILED)
        watch->others_height = 0; /* the next attempt has heights of its own */
    if (facts->of.muteness == MUTE_NOT && now_ms - watch->mute_seen_ms < LOST_MS &&
        zclock_mono() - agent->vitals.run.began_ms > now_ms - watch->mute_seen_ms)
        return; /* the same run of the node might only have lost an answer */
    if (facts->of.muteness != MUTE_NOT)
        watch->mute_seen_ms = now_ms;
    if (!situation_is_as_mute(watch, facts->of.muteness))
        watch->mute_ms = now_ms - measure_unnoticed_ms(agent, facts->of.muteness);
    watch->muteness = facts->of.muteness;
}

/* Forgets the halt once it is known to be over. A new agent first has to find out where it is. */
static void close_watch(struct agent *agent)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    if (watch->opened_ms != 0 || vitals_is_node_rising(&agent->vitals))
        plan_notes_put(&agent->upgrade->notes, SITUATION_NOTE, NULL, NULL);
    situation_close(agent);
}

void situation_watch_halt(struct agent *agent)
{
    struct upgrade_report report;
    struct situation_facts facts;
    if (!agent_node_or_chain_is_upgrading(agent) && !at_height_is_stopped_before(agent)) {
        close_watch(agent);
        return;
    }
    report_collect(agent, &report);
    if (report.diagnosis.situation != SITUATION_NONE && agent->upgrade->situation.opened_ms == 0)
        open_watch(agent, &report);
    if (situation_gather_facts(agent, &report, &facts)) {
        track_progress(agent, &report, &facts);
        track_others_and_vote(agent, &facts);
        track_row(agent, report.name, report.diagnosis.row);
        ask_whether_applied(agent);
        ask_for_versions(agent);
    } else {
        close_watch(agent);
    }
    report_release(&report);
}

void situation_close(struct agent *agent)
{
    struct situation_watch *watch = &agent->upgrade->situation;
    if (watch->ticket != 0)
        rpc_cancel(agent->rpc, watch->ticket);
    if (watch->upgraded.ticket != 0)
        rpc_cancel(agent->rpc, watch->upgraded.ticket);
    *watch = (struct situation_watch){.opened_ms = 0};
}
