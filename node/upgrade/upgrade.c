/* Creates the upgrade's state, and passes each event and operator's command to the kind of
 * upgrade that the plan needs. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/exit_status.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/binary/unchanged.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/releases.h"
#include "node/upgrade/loss.h"

/* --- events --- */

static void prepare_rolling_binary(struct agent *agent)
{
    next_binary_prepare(agent, rolling_needs_binary(agent) ? agent->upgrade->rolling.name : "",
                        NULL);
}

/* Prepares the binary of the next upgrade, even after the halt: a node that lacks it then still
 * needs it. A binary that is there can also disappear again. */
static void prepare_next_binary(struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct next_binary *program = &agent->upgrade->program;
    bool late = halt->core.memory.state > LADDER_READY &&
                halt->core.memory.state != LADDER_PROVEN && halt_get_attempt(halt).new_program;
    if (*agent->node.missed && strcmp(agent->node.missed, halt->kept.name) != 0) {
        prepare_rolling_binary(agent);
        return;
    }
    if (late) {
        ready_retry_download_soon(program->ready);
        if (ready_get_state(program->ready) == READY_OK)
            return;
    }
    if (late || halt_is_planned(halt))
        next_binary_prepare(agent, halt->kept.name, NULL);
    else
        prepare_rolling_binary(agent);
}

/* Carries a confirmation from the time of the vote over to the plan, once that is followed here. */
static void apply_early_confirmation(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    const struct upgrade_rolling *rolling = &upgrade->rolling;
    const struct query_plan *plan = &agent_facts(agent)->next;
    struct fault fault;
    uint8_t id[HASH_SIZE];
    if (!plan->present || !confirmed_has_proposal(&upgrade->notes, plan))
        return;
    plan_compute_id(plan, id);
    bool halts = plan_get_method(plan) == METHOD_HALT && halt_is_planned(&upgrade->halt) &&
                 memcmp(id, upgrade->halt.core.memory.plan.id, HASH_SIZE) == 0;
    bool rolls = rolling_is_pending(agent) &&
                 plan_combine_fingerprint(rolling->name, rolling->time_s, rolling->content) ==
                     plan_compute_fingerprint(plan);
    /* After the plan's time, a confirmation would also start a node that is in maintenance. */
    if (halts && agent_is_in_maintenance(agent) && agent_now().ms >= chain_upgrade_time(plan).ms)
        return;
    if ((halts || rolls) && confirmed_save_plan(agent, &fault) &&
        (halts ? halt_confirm(&upgrade->halt, &fault) : rolling_confirm(agent, &fault)))
        confirmed_save_proposal(&upgrade->notes, NULL, NULL);
}

void upgrade_poll(struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    if (look_is_awaited(&agent->look))
        return;
    if (!agent->instance.suspended) {
        confirmed_check_plan(agent);
        at_height_poll(agent);
    }
    situation_watch_halt(agent);
    if (agent->turn.started && !agent->follow.halted && !life_awaits_upgrade(&agent->owner.life))
        verdict_follow_plans(agent);
    reopen_restart_if_due(&agent->upgrade->halt);
    era_follow_node(agent);
    if (!upgrade->timed) {
        prospect_poll_note(agent);
        return;
    }
    rolling_detect_missed_halt(agent);
    plan_requests_poll(agent);
    prospect_refresh_records(agent);
    loss_poll(agent);
    rolling_outcome_poll(agent);
    if (upgrade_mode(agent) == UPGRADE_OFF)
        return;
    if (upgrade->at_height.plan.height == 0)
        prepare_next_binary(agent);
    if (!missed_switch_precedes(agent, &agent_facts(agent)->next))
        halt_poll(&agent->upgrade->halt);
    rolling_prepare(agent);
    apply_early_confirmation(agent);
    prospect_poll_note(agent);
    releases_poll(agent);
    upgrade_services_poll(agent);
    rolling_hold_poll(agent);
    rolling_request_if_due(agent);
}

void upgrade_note_turn_step(struct agent *agent, enum coord_step_kind step)
{
    if (!agent->upgrade->timed || !agent->runtime || step != agent->core.memory.step)
        return;
    if (step == STEP_STOP) {
        (void)rolling_note_request(agent); /* a turn can end between two polls */
        plan_requests_check_before_install(agent);
        rolling_outcome_note_stop(agent);
    } else if (step == STEP_REINIT) {
        missed_switch_note_install(agent);
        rolling_outcome_poll(agent);
    }
}

void upgrade_on_gossip(struct agent *agent, bool first)
{
    halt_on_gossip(&agent->upgrade->halt, first);
    if (!first) /* before the next block can bring a permit */
        rolling_hold_poll(agent);
}

void upgrade_write_record(const struct agent *agent, struct record *record)
{
    record->outcome = rolling_hold_describe_own(agent);
}

/* --- the operator's commands --- */

/* Saves the operator's `stagger upgrade go`, and lets the upgrade continue. One with a halt comes
 * before an earlier one that is still to be installed in a turn, as it does in the status. */
static bool confirm_upgrade(struct agent *agent, struct fault *fault)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool rolls = rolling_is_pending(agent) && !(rolling_is_overtaken(agent) && upgrade->halt.asks);
    if (!confirmed_save_plan(agent, fault) ||
        !(rolls ? rolling_confirm(agent, fault) : halt_confirm(&agent->upgrade->halt, fault)))
        return false;
    if (ready_get_state(upgrade->program.ready) == READY_UNTRIED)
        prepare_next_binary(agent);
    agent_say_of_upgrade(agent, LEVEL_INFO, rolls ? upgrade->rolling.name : upgrade->halt.kept.name,
                         "the operator confirms it");
    if (!rolls)
        halt_on_gossip(&agent->upgrade->halt, false);
    agent->callbacks.announce(agent);
    return true;
}

/* Returns the proposal that `go` confirms now, or NULL. A scheduled plan that needs it comes
 * first. */
static const struct query_plan *find_proposal_to_confirm(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    bool is_needed = (rolling_is_pending(agent) && !rolling_is_allowed(agent)) ||
                     (halt_is_active(halt) && halt->asks);
    return is_needed || agent->follow.halted || agent->instance.suspended
               ? NULL
               : confirmed_find_proposal(agent);
}

/* Adds to the answer of `go` or `give-up` what the upgrade can lose, and returns the answer. */
static json_t *add_loss(const struct agent *agent, json_t *answer)
{
    json_set(answer, "loss", loss_describe_coming(agent));
    return answer;
}

static json_t *confirm_proposal(struct agent *agent, const struct query_plan *plan)
{
    struct fault fault;
    char text[FAULT_MAX];
    if (!confirmed_save_proposal(&agent->upgrade->notes, plan, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    snprintf(text, sizeof text,
             "upgrade %s is confirmed: this host installs it if proposal %" PRIu64 " takes effect",
             name_shorten(plan->name).text, plan->proposal);
    agent_say(agent, LEVEL_INFO, "%s", text);
    json_t *answer = add_loss(agent, json_pack("{s:b, s:o}", "ok", 1, "text", json_text(text)));
    json_set(answer, "asking", json_boolean(agent->upgrade->loss.is_asking));
    return answer;
}

/* Also confirms a proposal that is about to replace the plan which `go` has just confirmed, and
 * says so in the answer. The operator has voted for it, or it has passed. */
static void confirm_replacement(struct agent *agent, json_t *answer)
{
    const struct query_plan *plan = find_proposal_to_confirm(agent);
    json_t *more = plan ? confirm_proposal(agent, plan) : NULL;
    if (more)
        json_set(answer, "text",
                 json_sprintf("%s; proposal %" PRIu64 " would replace that plan: %s",
                              in_text(answer, "text"), plan->proposal, in_text(more, "text")));
    json_decref(more);
}

#define WAY_BACK "; `stagger tx submit-upgrade --back` proposes to return from one that is final"

/* Returns the sentence that tells the operator why `stagger upgrade go`, `retry`, `trust` or
 * `give-up` has no upgrade to act on. */
static const char *explain_no_upgrade(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool told = upgrade->halt.begun && agent->chain && chain_facts(agent->chain)->plan_at.known;
    const struct coord_memory *m = &agent->core.memory;
    bool asked = *upgrade->rolling.name && upgrade->rolling.stage == ROLLING_ASKED;
    if (!upgrade->timed)
        return "plans of this chain have a height, and need no confirmation";
    if (upgrade_mode(agent) == UPGRADE_OFF)
        return "upgrade.mode is off: take this node through upgrades by hand";
    if (!upgrade->halt.on)
        return "runtime.driver is none: this agent cannot change the node";
    if (!told)
        return "this agent is asking where the chain is: try again in a few seconds";
    if (!agent_facts(agent)->next.present && agent_facts(agent)->ballot_count > 0)
        return "an upgrade is still being voted on, as `stagger chain plan` shows: it can be "
               "confirmed once it has passed, or is the only proposal with this validator's YES";
    if (asked && m->errand == ERRAND_REBOOT)
        return "its turn is requested already: `stagger status --watch` shows how it goes";
    if (asked && !m->failed && rolling_outcome_is_undone(agent))
        return "its version was undone here: `stagger reboot --to` with its name installs it again";
    return asked && m->failed
               ? "its turn failed: `stagger explain` shows why, and `stagger reboot --to` with its "
                 "name requests the next one"
               : "no upgrade that halts the chain is scheduled or in progress" WAY_BACK;
}

#define LET_GO "this node needs your confirmation: `stagger upgrade go`"
/* Returns why the operator's command is not possible now, or NULL if it is. */
static const char *find_command_obstacle(const struct halt *halt, enum ladder_command command)
{
    const struct ladder_memory *m = &halt->core.memory;
    bool asks = halt->asks && m->state <= LADDER_READY;
    if (command == LADDER_TRUST) {
        if (m->state == LADDER_HALTED || m->state == LADDER_AGREEING)
            return NULL;
        return asks
                   ? LET_GO
                   : "no last block and no genesis is being compared now: `stagger upgrade status` "
                     "shows how far it is";
    }
    if (m->state == LADDER_PROVEN)
        return "the upgrade is over" WAY_BACK;
    if (m->state == LADDER_FAILED)
        return "this attempt is abandoned already, and waits for the others: `stagger upgrade "
               "status` shows them";
    if (m->begun && m->state == LADDER_STOPPING)
        return "this attempt is being abandoned already";
    if (m->begun)
        return NULL;
    if (asks)
        return LET_GO;
    return halt->core.behind.n > 0 || m->state >= LADDER_HALTED
               ? "the chain has halted, and no attempt has begun: see `stagger upgrade status`"
               : "nothing has begun: the chain continues. `stagger tx cancel-upgrade` proposes to "
                 "cancel the upgrade";
}

/* Converts "give-up", "retry" or "trust" into the state machine's command. */
static enum ladder_command parse_operator_command(const char *word)
{
    if (strcmp(word, "give-up") == 0)
        return LADDER_GIVE_UP;
    return strcmp(word, "retry") == 0 ? LADDER_RETRY : LADDER_TRUST;
}

/* Passes the operator's command to the state machine; "retry" also has the binary installed again.
 * Returns NULL, or the reason if a "give-up" had no effect. */
static const char *dispatch_operator_command(struct agent *agent, enum ladder_command command)
{
    struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    if (command == LADDER_RETRY) {
        if (halt->kept.placed == m->attempt + 1)
            halt->kept.placed = 0;                  /* there may be another program */
        if (ready_get_digest(halt->program->ready)) /* the others are told which file it is */
            next_binary_prepare(agent, halt->kept.name, NULL);
        halt_lend_node(halt);
    }
    halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = command});
    bool has_left = ladder_is_follower(&halt->core) && m->left > m->attempt;
    if (command != LADDER_GIVE_UP || (m->given_up && m->stalled) || has_left)
        return NULL;
    return m->blind
               ? "a remote signer knows what this validator has signed last, so it cannot abandon "
                 "an attempt by itself: stop the node, and return to the old version by hand"
               : "an attempt can be abandoned only in the first half of its trial";
}

/* Returns whether `word` confirms the halt at an agreed height, and no upgrade of the chain's. */
static bool confirms_agreed_halt(const struct agent *agent, const char *word)
{
    return strcmp(word, "go") == 0 && agreed_might_have_halted(agent) &&
           !rolling_is_pending(agent) && !halt_is_active(&agent->upgrade->halt);
}

/* Returns whether the upgrade has installed its version and started the node with it. */
static bool is_new_version_started(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct life *life = &agent->owner.life;
    if (agent->instance.suspended)
        return halt_is_launched(&agent->upgrade->halt);
    return at_height->early ||
           (life_awaits_upgrade(life) && life_is_about(life, &at_height->plan) &&
            (!life_owes_install(life) || agent->node.step == STEP_START));
}

json_t *upgrade_refusal(const struct agent *agent, const char *word)
{
    const struct halt *halt = &agent->upgrade->halt;
    bool go = strcmp(word, "go") == 0, turn = strcmp(word, "turn") == 0;
    if (strcmp(word, "restart") == 0)
        return is_new_version_started(agent) ? NULL : report_refuse_turn(agent);
    if (strcmp(word, "patch") == 0) /* only a patch undoes a version that has come too early */
        return agent->upgrade->at_height.early ? NULL : report_refuse_turn(agent);
    if (strcmp(word, "cancel") == 0)
        return agreed_refuse_cancel(agent);
    if (strcmp(word, "repeat-rehearsal") == 0)
        return NULL;
    if (confirms_agreed_halt(agent, word) || (go && find_proposal_to_confirm(agent)))
        return NULL;
    json_t *barred =
        turn || !halt_is_active(&agent->upgrade->halt) ? report_refuse_turn(agent) : NULL;
    if (turn || barred)
        return barred;
    if (!(go && rolling_is_pending(agent)) && !halt_is_active(&agent->upgrade->halt))
        return json_refusal(COMMAND_REFUSED, halt->on && !halt->begun ? "starting" : "no-upgrade",
                            "%s", explain_no_upgrade(agent));
    const char *why = go ? NULL : find_command_obstacle(halt, parse_operator_command(word));
    return why ? json_refusal(COMMAND_REFUSED, "too-late", "%s", why) : NULL;
}

/* Returns the answer to a command that was carried out: the upgrade's sentence, and then `note`. */
static json_t *answer_with_state(const struct agent *agent, const char *note)
{
    struct upgrade_report now;
    json_t *answer = json_pack("{s:b}", "ok", 1);
    report_collect(agent, &now);
    size_t used = strlen(now.text);
    if (*note)
        text_fit(now.text + used, sizeof now.text - used, "; %s", note);
    if (*now.text)
        json_set(answer, "text", json_text(now.text));
    report_release(&now);
    return answer;
}

/* Saves that the operator accepts the loss of whatever `go` confirms now. Returns NULL, or a
 * refusal if that cannot be saved. */
static json_t *accept_loss(struct agent *agent)
{
    struct fault fault;
    const struct query_plan *proposal = find_proposal_to_confirm(agent);
    if (!proposal && !halt_is_active(&agent->upgrade->halt))
        return NULL;
    if (!loss_accept(agent, proposal, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    agent_say(agent, LEVEL_UNUSUAL, "the operator accepts what a return from the upgrade loses");
    return NULL;
}

json_t *upgrade_command(struct agent *agent, const char *word)
{
    struct fault fault;
    if (strcmp(word, "accept-loss") == 0) {
        json_t *failure = accept_loss(agent);
        if (failure)
            return failure;
        word = "go";
    }
    bool go = strcmp(word, "go") == 0;
    if (strcmp(word, "cancel") == 0)
        return agreed_cancel(agent);
    if (strcmp(word, "repeat-rehearsal") == 0) {
        agent->upgrade->halt.rehearsal.again_ms = 0;
        return json_pack("{s:b}", "ok", 1);
    }
    if (strcmp(word, "repeat-test") == 0) {
        ready_test_again(agent->upgrade->program.ready);
        return json_pack("{s:b}", "ok", 1);
    }
    if (confirms_agreed_halt(agent, word))
        return agreed_confirm_halt(agent);
    if (go && find_proposal_to_confirm(agent))
        return confirm_proposal(agent, find_proposal_to_confirm(agent));
    json_t *refusal = upgrade_refusal(agent, word);
    if (go && agent->upgrade->halt.on && strcmp(in_text(refusal, "code"), "no-upgrade") == 0) {
        agent->queries.plan_asked_ms = 0; /* the operator might have voted a moment ago */
        json_set(refusal, "asking", json_true());
    }
    if (refusal)
        return refusal;
    if (go && !confirm_upgrade(agent, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    const char *why = go ? NULL : dispatch_operator_command(agent, parse_operator_command(word));
    if (why)
        return json_refusal(COMMAND_REFUSED, "too-late", "%s", why);
    json_t *answer = answer_with_state(
        agent, strcmp(word, "retry") == 0 ? halt_explain_kept_genesis(&agent->upgrade->halt) : "");
    if (go)
        confirm_replacement(agent, answer);
    return go || strcmp(word, "give-up") == 0 ? add_loss(agent, answer) : answer;
}

bool upgrade_is_idle(const struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct pending_verdict *open = &agent->upgrade->open;
    struct upgrade_report report;
    report_collect(agent, &report);
    bool none = report.subject == REPORT_NOTHING && facts->plan_at.known && !facts->next.present &&
                facts->ballot_count == 0 && (!*open->name || open->late);
    report_release(&report);
    return none && agent->turn.started && !agent->follow.blind && !agent->instance.suspended;
}

/* --- creation and destruction --- */

void upgrade_restore_state(struct agent *agent)
{
    plan_notes_free(&agent->upgrade->notes);
    agent->upgrade->notes = plan_notes_load(agent_dir(agent));
    halt_restore_from_journal(&agent->upgrade->halt);
    reopen_restore_state(&agent->upgrade->halt);
    if (agent->upgrade->timed && upgrade_mode(agent) != UPGRADE_OFF)
        rolling_restore_state(agent);
    verdict_restore_pending(agent);
}

bool upgrade_create(struct agent *agent, struct fault *fault)
{
    struct upgrade *upgrade = agent->upgrade = calloc(1, sizeof *upgrade);
    assert(upgrade);
    upgrade->halt.agent = agent;
    upgrade->halt.program = &upgrade->program;
    upgrade->timed = settings_chain(agent->settings)->plans_have_time;
    agreed_open(agent);
    return next_binary_open(agent, fault) && node_height_open(agent, fault) &&
           at_height_open(agent, fault) && halt_open(&agent->upgrade->halt, fault);
}

void upgrade_destroy(struct agent *agent)
{
    if (!agent->upgrade)
        return;
    situation_close(agent);
    node_height_close(agent);
    at_height_close(agent);
    agreed_close(agent);
    halt_close(&agent->upgrade->halt);
    sentries_close(agent, &agent->upgrade->readiness.sentries);
    loss_close(&agent->upgrade->loss);
    plan_notes_free(&agent->upgrade->notes);
    json_decref(agent->upgrade->rolling.wait.spent);
    space_check_cancel(&agent->upgrade->room);
    ready_destroy(&agent->upgrade->program.ready);
    image_watch_destroy(&agent->upgrade->program.images);
    unchanged_destroy_watch(&agent->upgrade->program.unchanged);
    free(agent->upgrade);
    agent->upgrade = NULL;
}
