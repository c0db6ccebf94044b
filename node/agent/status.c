/* What `status` answers. */
#include <stdlib.h>
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/page.h"
#include "node/agent/recorder.h"
#include "node/base/json_value.h"
#include "node/driver/remedy.h"
#include "node/guard/last_words.h"
#include "node/events/events.h"
#include "node/binary/plan_info.h"
#include "node/feed/turns.h"
#include "node/group/group.h"
#include "node/guard/boot_bar.h"
#include "node/guard/evidence.h"
#include "node/rollcall/rollcall.h"
#include "node/runtime/boot_bar_files.h"
#include "node/runtime/services.h"
#include "node/status/alarm.h"
#include "node/status/checklist.h"
#include "node/status/concern.h"
#include "node/upgrade/checklist.h"
#include "node/status/planned.h"
#include "node/status/standing.h"
#include "node/chain/proposals.h"
#include "node/upgrade/prospect.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/bech32.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/state/pace.h"

#define LISTED_MAX 100 /* entries of a list; how many there are is told beside it */

/* NULL: null, as json_pack() has it behind "o?". */
static json_t *number_if(bool known, uint64_t number)
{
    return known ? json_number(number) : NULL;
}

json_t *agent_said_since(const struct agent *agent, uint64_t count, enum coord_level least,
                         uint64_t from, uint64_t below)
{
    static const char *const levels[] = {"debug", "info", "unusual", "broken"};
    const struct agent_log *voice = &agent->log;
    json_t *list = json_array();
    uint64_t oldest =
        voice->line_count > AGENT_LOG_LINES_MAX ? voice->line_count - AGENT_LOG_LINES_MAX : 0;
    for (uint64_t i = count > oldest ? count : oldest; i < voice->line_count; i++) {
        const struct agent_log_line *said = &voice->lines[i % AGENT_LOG_LINES_MAX];
        if (said->level >= least && said->height >= from && said->height < below)
            json_array_append_new(
                list, json_pack("{s:o, s:o, s:s, s:o}", "time", agent_time_json(said->at), "height",
                                json_number(said->height), "level", levels[said->level], "text",
                                json_text(said->text)));
    }
    return list;
}

/* --- who is down --- */

/* The feed looks back no further than it must, and a turn may have begun before that. */
static struct feed_validator seen_of(const struct agent *agent, uint32_t validator)
{
    struct feed_validator seen = status_get_validator(agent, validator);
    const struct coord_memory *m = &agent->core.memory;
    bool ours =
        validator == agent->core.self && m->state >= COORD_LEFT && m->state < COORD_SETTLING;
    if (ours && !seen.member && seen.pause.n == 0 && m->pause.n > 0) {
        seen.pause = m->pause;
        seen.since = height_after(m->pause, 2);
    }
    return seen;
}

static json_t *absent_json(const struct agent *agent, const struct feed_validator *seen,
                           uint32_t validator, enum turns_absence why)
{
    const struct view_validator *v = view_validator(agent_view(agent), validator);
    bool paused = why == TURNS_PAUSED;
    bool turn = v->join.n > 0 && (paused ? view_paused_since_join(v) : why == TURNS_GOING);
    struct height since = paused ? seen->pause : seen->since;
    struct instant time = paused ? seen->pause_ms : seen->since_ms;
    if (why == TURNS_SILENT) {
        time = seen->silence.time;
        since = seen->silence.since;
    }
    json_t *object = agent_validator_json(agent, validator);
    json_object_update_new(object,
                           json_pack("{s:s, s:o?, s:o?, s:b, s:o?}", "why", turns_absence_word(why),
                                     "since", number_if(since.n > 0, since.n), "since_time",
                                     time.ms > 0 ? agent_time_json(time) : NULL, "turn", turn,
                                     "class_minutes", number_if(turn, v->join_class)));
    return object;
}

static json_t *down_json(const struct agent *agent)
{
    json_t *list = json_array();
    uint32_t count = 0;
    for (uint32_t v = 0; v < view_count(agent_view(agent)); v++) {
        const struct feed_validator seen = seen_of(agent, v);
        enum turns_absence why = turns_absence(agent_view(agent), &seen, v);
        bool counts = why != TURNS_PRESENT && (why != TURNS_STRANGER || v == agent->core.self) &&
                      !(v == agent->core.self && agent_is_follower(agent));
        if (counts && count++ < LISTED_MAX)
            json_array_append_new(list, absent_json(agent, &seen, v, why));
    }
    return json_pack("{s:o, s:i}", "down", list, "down_count", count);
}

/* --- the chain and whose turn it is --- */

static json_t *permits_json(const struct agent *agent, const struct draw *d)
{
    json_t *list = json_array();
    for (uint32_t r = 0; r < d->permits && r < LISTED_MAX; r++) {
        const struct view_validator *v = view_validator(agent_view(agent), d->order[r]);
        json_t *object = agent_validator_json(agent, d->order[r]);
        json_object_update_new(object, json_pack("{s:i, s:b}", "class_minutes", v->join_class,
                                                 "used", v->pause.n > d->boundary.n));
        json_array_append_new(list, object);
    }
    return list;
}

static json_t *draw_json(const struct agent *agent)
{
    const struct draw *d = agent_draw(agent);
    uint32_t rank = UINT32_MAX;
    if (!d)
        return NULL;
    view_reason(agent_view(agent), d, agent->core.self, &rank);
    uint64_t next = d->boundary.n + view_charter(agent_view(agent))->epoch_blocks;
    json_t *object = agent_draw_json(agent, d);
    json_object_update_new(object, json_pack("{s:o, s:o, s:o?}", "next_boundary", json_number(next),
                                             "permits", permits_json(agent, d), "rank",
                                             number_if(rank != UINT32_MAX, rank + UINT64_C(1))));
    return object;
}

static json_t *chain_json(const struct agent *agent, const struct validator_status *stand)
{
    struct height head = view_head(agent_view(agent));
    const struct view_pulse *pulse = view_pulse(agent_view(agent), head);
    json_t *object = json_pack(
        "{s:o, s:o?, s:o, s:o?, s:o?, s:b, s:b, s:b, s:o?, s:b, s:o?}", "head", json_number(head.n),
        "head_time", pulse ? agent_time_json(pulse->time) : NULL, "block_ms",
        json_integer(agent_block_ms(agent)), "members", pulse ? json_integer(pulse->members) : NULL,
        "live", pulse ? json_integer(pulse->live) : NULL, "in_set", stand->set != SET_OUT,
        "signing", stand->set == SET_SIGNING, "still", stand->still, "place",
        number_if(stand->place > 0, stand->place), "permit", stand->permit, "draw",
        draw_json(agent));
    int64_t usual_ms = pace_measure(agent).usual_ms;
    if (agent_may_idle(agent) && usual_ms >= PACE_REST_MS)
        json_set(object, "idle_block_ms", json_integer(usual_ms));
    json_object_update_new(object, down_json(agent));
    json_object_update_new(object, agent_boundary_json(agent));
    return object;
}

/* --- our turn --- */

/* One by height has no time. */
static json_t *plan_json(const struct coord_plan *plan)
{
    bool timed = plan->upgrade_time.ms != INSTANT_NEVER.ms;
    return plan->pending ? json_pack("{s:b, s:o?}", "voted_yes", plan->voted_yes, "upgrade_time",
                                     timed ? agent_time_json(plan->upgrade_time) : NULL)
                         : NULL;
}

static json_t *turn_json(const struct agent *agent)
{
    static const char *const errands[] = {"none", "reboot", "maintenance"};
    static const char *const txs[] = {"transaction", "join", "pause", "unpause", "activate"};
    const struct coord_memory *m = &agent->core.memory;
    const struct coord_self *own = &agent->core.own;
    bool away = !coord_between_turns(m->state);
    bool by_hand = m->errand == ERRAND_MAINTENANCE || away;
    bool flies = m->flight.kind != TX_OTHER && !m->flight.refused;
    return json_pack(
        "{s:s, s:s, s:o, s:b, s:o?, s:b, s:b, s:b, s:o?, s:b, s:o?, s:s?, s:o?, s:o?, s:b}",
        "state", coord_state_name(m->state), "errand", errands[m->errand], "expected_ms",
        json_integer(planned_get_expected_ms(agent, m)), "reboot_later", m->later_ms > 0,
        "operator_reason", by_hand ? json_some(agent->turn.reason) : NULL, "forced",
        m->forced && away, "held", m->held, "frozen", m->frozen, "frozen_since",
        number_if(m->frozen, m->frozen_since.n), "gave_up", m->failed, "failure",
        m->failed || m->attempts > 0 ? json_some(last_words_describe_failure(agent).text) : NULL,
        "in_flight", flies ? txs[m->flight.kind] : NULL, "funded",
        own->known ? json_boolean(own->funded) : NULL, "plan", plan_json(&agent->core.plan),
        "failure_past", m->failed && !guard_has_open_failure(agent));
}

/* --- our node --- */

/* Returns the command that lifts the boot bar without an agent, or NULL if no bar is in force. */
static json_t *name_lift_command(const struct agent *agent)
{
    char line[SHELL_TEXT_MAX];
    if (!boot_bar_holds(agent))
        return NULL;
    const struct shell_line lift = boot_bar_make_lift_command(agent->settings);
    return json_some(shell_write_line(&lift, line));
}

/* Returns the command that shows the node's log, or NULL if its place is not known. */
static json_t *name_log_command(const struct agent *agent)
{
    char line[SHELL_TEXT_MAX];
    const struct shell_line show = remedy_make_log_command(agent->settings);
    return json_some(shell_write_line(&show, line));
}

static json_t *runtime_json(const struct agent *agent, const char *target)
{
    static const char *const steps[] = {"none", "stop", "reinitialise", "start", "restore"};
    static const char *const healths[] = {"unknown", "down", "starting", "up"};
    const struct runtime *runtime = agent->runtime;
    int percent = agent->node.percent;
    if (!runtime)
        return NULL;
    bool is_by_hand = life_runs_own_version(&agent->owner.life, agent->owner.requests.era);
    bool is_unknown = guard_has_previous_version(agent) && guard_cannot_judge_image(agent);
    return json_pack(
        "{s:s, s:s, s:o, s:o, s:s, s:i, s:o?, s:o, s:b, s:b, s:o, s:o?, s:o, s:o?, s:o?, s:o?}",
        "driver", runtime_name(runtime), "health", healths[agent->vitals.process.state], "installed",
        json_some(is_unknown ? "" : runtime_installed(runtime)), "target", json_some(target),
        "step", steps[agent->core.memory.step], "attempts", agent->core.memory.attempts, "percent",
        percent < 0 ? NULL : json_integer(percent), "text",
        json_some(agent->node.step != STEP_NONE ? agent->node.text : ""), "owes_start",
        agent->owner.owes_start, "by_hand", is_by_hand, "replaced",
        json_some(is_by_hand ? agent->owner.life.way_back.previous : ""), "lift_boot_bar",
        name_lift_command(agent), "sha256", json_some(recorder_get_sha256(agent)), "log_command",
        name_log_command(agent), "spare_unnoticed", json_string(guard_explain_missing_witness(agent)),
        "start_unchecked", json_string(guard_explain_missing_evidence(agent)));
}

static json_t *node_json(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    struct problem problem;
    bool down = status_explain_node_down(agent, true, &problem);
    int64_t peers = vitals_count_peers(vitals);
    if (!agent->feed && !down)
        return NULL;
    return json_pack(
        "{s:b, s:o?, s:b, s:b, s:o, s:o?, s:o?, s:I, s:s, s:s?, s:s?}", "answers",
        vitals->run.answers, "head",
        number_if(vitals_has_any_answer(vitals), vitals_get_height(vitals)), "catching_up",
        vitals->run.answer.is_catching_up, "conflict", vitals->facts.feed.has_conflict, "text",
        json_some(vitals->run.why_silent), "down",
        down ? json_text(problem_describe(problem).text) : NULL, "peers",
        number_if(peers >= 0, (uint64_t)peers), "run", (json_int_t)vitals->run.number, "stage",
        vitals_name_stage(vitals->run.stage), "course", vitals_name_course(vitals->course.kind),
        "course_shown_by", vitals_name_source(vitals->course.shown_by));
}

/* What the version on trial still has to show. */
static void write_missing_proof(const struct agent *agent, char *text, size_t size)
{
    const struct verdict_evidence *evidence = &agent->guard.trial.evidence;
    int64_t began_ms =
        evidence->period.ms > evidence->counting.ms ? evidence->period.ms : evidence->counting.ms;
    int64_t left_ms =
        VERDICT_PERIOD_MS - (evidence->period.ms ? stall_read_awake_ms() - began_ms : 0);
    bool signs = !agent_is_follower(agent) && (!agent_is_ready(agent) || agent_in_set(agent));
    char left[INPUT_DURATION_MAX];
    concern_format_duration(left_ms > 0 ? left_ms : 0, left);
    if (guard_is_on_new_chain(agent))
        snprintf(text, size, "the trial waits until the agent follows the node's new chain");
    else if (evidence->period.ms == 0)
        snprintf(text, size, "its node has to follow a chain that makes blocks, for %s", left);
    else if (left_ms <= 0 && vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_IDLES)
        snprintf(text, size, "the trial waits for the idle chain's next block");
    else if (left_ms > 0 && signs && settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        snprintf(text, size, "its node has to stay in sync for %s more (%s)", left,
                 GUARD_SIGNATURE_PROVES_NOTHING);
    else if (left_ms > 0 || agent_is_follower(agent))
        snprintf(text, size, "its node has to stay in sync%s for %s more", signs ? " and sign" : "",
                 left);
    else
        snprintf(text, size, "the validator has to sign about as many blocks as before");
}

json_t *agent_trial_json(const struct agent *agent)
{
    const struct guard_trial *trial = &agent->guard.trial;
    const struct verdict_account *account = &trial->record.account;
    char needs[FAULT_MAX];
    if (!guard_has_previous_version(agent) || agent->core.memory.step == STEP_REINIT)
        return json_null();
    write_missing_proof(agent, needs, sizeof needs);
    return json_pack("{s:s, s:o, s:o, s:b, s:s, s:o, s:o?, s:I, s:I}", "subject",
                     agent->owner.life.subject == LIFE_OF_DATA ? "snapshot" : "version", "version",
                     json_some(agent->owner.life.version), "previous",
                     json_some(runtime_previous(agent->runtime)), "can_return",
                     guard_can_roll_back(agent), "needs", needs, "missed",
                     json_number(account->missed + guard_count_unseen_misses(agent)), "budget",
                     number_if(account->budget != VERDICT_NO_BUDGET, account->budget), "signed",
                     (json_int_t)trial->evidence.signatures, "blocks",
                     (json_int_t)trial->evidence.signatures + trial->evidence.misses);
}

/* --- gossip --- */

static json_t *member_json(const struct agent *agent, const uint8_t *address)
{
    uint32_t validator = view_find(agent_view(agent), address);
    return validator != VALIDATOR_NONE
               ? agent_validator_json(agent, validator)
               : json_pack("{s:s, s:o}", "moniker", "", "address", json_hex(address, ADDRESS_SIZE));
}

static json_t *members_json(const struct agent *agent)
{
    json_t *equivocators = json_array(), *others = json_array();
    struct record record;
    char charter[16];
    uint32_t count = agent_view(agent) ? gossip_count(agent->gossip) : 0; /* not during a trial */
    for (uint32_t m = 0; m < count; m++) {
        const struct gossip_entry entry = gossip_entry(agent->gossip, m);
        if (entry.is_void && json_array_size(equivocators) < LISTED_MAX)
            json_array_append_new(equivocators, member_json(agent, entry.address));
        if (!entry.known || !gossip_record(agent->gossip, m, &record) ||
            record.charter == agent->charter.id || json_array_size(others) >= LISTED_MAX)
            continue;
        snprintf(charter, sizeof charter, "%08x", (unsigned)record.charter);
        json_t *other = member_json(agent, entry.address);
        json_object_set_new(other, "charter", json_string(charter));
        json_array_append_new(others, other);
    }
    return json_pack("{s:o, s:o}", "equivocators", equivocators, "other_charters", others);
}

static json_t *gossip_json(const struct agent *agent)
{
    static const char *const doubles[] = {"no", "heard", "void"};
    if (!agent->gossip)
        return json_pack("{s:s}", "level", "off");
    const struct gossip_stats stats = gossip_stats(agent->gossip);
    json_t *object =
        json_pack("{s:s, s:i, s:i, s:i, s:i, s:o, s:s}", "level",
                  stats.bound > 0 ? "connected" : "alone", "peers", stats.peers, "bound",
                  stats.bound, "members", stats.members, "heard", stats.known, "silent_ms",
                  json_integer(stats.silent_ms), "double", doubles[gossip_double(agent->gossip)]);
    json_object_update_new(object, members_json(agent));
    return object;
}

/* --- what is wrong --- */

static json_t *journal_json(const struct agent *agent)
{
    static const char *const kinds[] = {"none", "kept", "damaged"};
    return agent->journal
               ? json_pack("{s:o, s:b, s:s, s:o}", "trouble",
                           json_some(journal_trouble(agent->journal)), "gap",
                           journal_has_gap(agent->journal), "found", kinds[agent->found.kind],
                           "text", json_some(agent->found.text))
               : NULL;
}

/* Returns the texts of all concerns that are a warning or worse. */
static json_t *warnings_json(const struct concerns *all)
{
    json_t *lines = json_array();
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].level > MESSAGE_INFO)
            json_array_append_new(lines, json_text(problem_describe(all->list[i].problem).text));
    return lines;
}

static json_t *account_json(const struct agent *agent)
{
    char text[BECH32_TEXT_MAX];
    return agent->chain && !agent_is_follower(agent) &&
                   bech32_encode(chain_account_prefix(agent->chain), agent->self.account,
                                 ACCOUNT_ADDRESS_SIZE, text)
               ? json_string(text)
               : NULL;
}

/* The host that a plan wants to be booted. */
static json_t *reboot_json(const struct agent *agent)
{
    char text[FAULT_MAX];
    bool now;
    return json_some(agent->node.services &&
                             services_describe_pending_reboot(agent->node.services, text, &now)
                         ? text
                         : "");
}

json_t *agent_status(const struct agent *agent)
{
    static const char *const stages[] = {"connecting", "reading", "running", "stopping"};
    const struct agent_self *self = &agent->self;
    struct concerns *all = concerns_collect(agent);
    const struct validator_status stand = status_compute_with_concerns(agent, all);
    json_t *object = json_pack(
        "{s:b, s:o, s:s, s:o, s:o, s:o, s:o?, s:o?}", "ok", 1, "time", agent_time_json(agent_now()),
        "stage", stages[agent->follow.stage], "waiting_for", json_some(agent->log.waiting_for),
        "chain_id", json_some(status_get_chain_id(agent)), "moniker", json_some(self->moniker),
        "address", self->known && !self->is_follower ? json_hex(self->validator, ADDRESS_SIZE) : NULL,
        "account", account_json(agent));
    json_set(object, "progresses", json_boolean(agent->log.progresses));
    json_set(object, "validator", self->known ? json_boolean(!self->is_follower) : json_null());
    if (agent->turn.started)
        json_object_update_new(object, turn_json(agent));
    json_object_update_new(object, status_build_json(agent, &stand));
    if (agent_is_ready(agent))
        json_object_update_new(object, chain_json(agent, &stand));
    struct upgrade_report upgrade;
    report_collect_any_plan(agent, &upgrade);
    json_t *sent = report_to_json(&upgrade);
    upgrade_add_checksums(agent, &upgrade, sent);
    json_object_update_new(object,
                           json_pack("{s:o, s:o, s:o?, s:o?, s:o, s:o?}", "upgrade", sent, "reboot",
                                     reboot_json(agent), "runtime",
                                     runtime_json(agent, stand.target), "node", node_json(agent),
                                     "gossip", gossip_json(agent), "journal", journal_json(agent)));
    json_t *report = rollcall_get(agent->rollcall);
    status_add_upgrade(agent, all, &upgrade, object);
    json_set(object, "platform", json_string(plan_info_get_platform()));
    report_release(&upgrade);
    json_set(object, "events_version", json_integer(EVENTS_VERSION));
    json_set(object, "prepared", status_list_prepared_versions(agent));
    json_set(object, "evidence", alarm_build_json(agent));
    json_set(object, "incident", json_some(incident_get_code(agent->alarm.incident.answer)));
    json_t *request = recorder_describe_request(agent);
    json_set(object, "request", request ? request : json_null());
    json_set(object, "trial", agent_trial_json(agent));
    json_set(object, "proposals", proposals_list_json(agent_facts(agent)));
    json_set(object, "proposed", proposals_summarize(agent_facts(agent)));
    json_set(object, "group", group_build_json(agent));
    json_set(object, ROLLCALL_KEY, report ? json_incref(report) : json_null());
    json_object_update_new(object, concerns_json(agent, all));
    json_set(object, "warnings", warnings_json(all));
    free(all);
    proposals_add_json(agent_facts(agent)->proposals, object);
    return object;
}
