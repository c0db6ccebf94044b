/* Drives the state machine of an upgrade with a halt: passes events to ladder_step() and
 * performs its effects. No other file calls it. */
#include <assert.h>
#include <string.h>

#include "node/backup/version_copy.h"
#include "node/base/name_text.h"
#include "node/base/node_options.h"
#include "node/home/places.h"
#include "node/upgrade/hindrance.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/old_version.h"
#include "proto/base/encoding.h"

#define HOME_MS 10000  /* between two checks of the node's home */
#define ALONE_MS 10000 /* without a chain that answers */
#define YEAR_S ((int64_t)365 * 86400)
/* After the upgrade the agent stays at least TOLD_MS: if it left before the others heard that it is
 * through, they would wait for all of LINGER_MS. */
#define TOLD_MS 5000
/* A follower hears no agents. It stays up this long after the halt for a validator behind it, which
 * might still lack the last block. */
#define FOLLOWER_AGREE_MS 10000

/* --- effects --- */

/* Writes a message of the upgrade's state machine to the agent's log. */
static void log_ladder_message(struct halt *halt, const struct ladder_say *what)
{
    static const enum coord_level levels[] = {[LADDER_INFO] = LEVEL_INFO,
                                              [LADDER_UNUSUAL] = LEVEL_UNUSUAL,
                                              [LADDER_BROKEN] = LEVEL_BROKEN};
    char text[300];
    agent_say_of_upgrade(halt->agent, levels[ladder_level(what)], halt->kept.name, "%s",
                         ladder_sentence(what, text, sizeof text));
}

/* Makes the validators' present STALLED reports (no block for too long) irrevocable, here and in
 * what gossip relays, if the first effect asks for that. It does so even while the journal cannot
 * be written, because the state that depends on them is written later. */
static void keep_stalled_records(struct halt *halt, const struct ladder_effects *effects)
{
    if (effects->count == 0 || effects->list[0].kind != LADDER_PERSIST || !effects->list[0].keep)
        return;
    uint32_t attempt = halt->core.memory.attempt;
    if (halt->agent->gossip)
        gossip_keep(halt->agent->gossip, attempt);
    if (halt->voters.self != VALIDATOR_NONE)
        roll_keep(&halt->voters.roll, attempt, halt->voters.self);
}

/* Begins the new version's era once its attempt is final. That comes before the journal has it,
 * because an agent that finds the upgrade over there resumes its turns. */
static void enter_era_if_final(struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    if (!m->over || !halt_get_attempt(halt).new_program)
        return;
    requests_enter_era(&halt->agent->owner.requests, (uint64_t)(m->plan.time.ms / 1000));
    agent_save_record(halt->agent);
}

/* Writes the state machine's memory, the validator set and its irrevocable gossip records to the
 * journal and syncs it, after recording a finished attempt in the history and in the era. On
 * failure it sets halt->broken and returns false. */
static bool persist_state(struct halt *halt)
{
    struct agent *agent = halt->agent;
    const struct ladder_memory before = halt->kept.memory;
    voters_save(halt);
    verdict_record_attempt(halt, &before);
    loss_record_if_final(halt);
    enter_era_if_final(halt);
    halt->kept.memory = halt->core.memory;
    halt->kept.charter = agent->charter.id;
    journal_append_upgrade(agent->journal, &halt->kept);
    voters_save_final_records(halt);
    halt->broken = !agent_sync(agent);
    if (halt->broken)
        halt->kept.memory = before; /* the history has had no room either */
    return !halt->broken;
}

/* Carries out one effect of the state machine. Returns false if the effects that follow must not be
 * performed. */
static bool perform_effect(struct halt *halt, const struct ladder_effect *effect)
{
    switch (effect->kind) {
    case LADDER_PERSIST:
        return persist_state(halt);
    case LADDER_PREPARE: /* report_if_prepared() says when it is */
    case LADDER_READ:    /* dispatch_event(), behind all other effects */
        return true;
    case LADDER_STOP:
        halt_steps_ask(halt, WANT_STOP, effect);
        return true;
    case LADDER_BUILD:
        halt_steps_ask(halt, WANT_BUILD, effect);
        return true;
    case LADDER_LAUNCH:
        halt_steps_ask(halt, WANT_LAUNCH, effect);
        return true;
    case LADDER_ANNOUNCE:
        halt->agent->callbacks.announce(halt->agent);
        return true;
    case LADDER_SAY:
        log_ladder_message(halt, &effect->say);
        return true;
    }
    assert(!(bool)"an effect that upgrade.h does not name");
    return false;
}

/* --- events --- */

static void dispatch_event(struct halt *halt, struct ladder_event event);

/* Tells the state machine that its deadline has come. */
static void on_deadline(void *owner)
{
    dispatch_event(owner, (struct ladder_event){.kind = LADDER_TIME});
}

/* Reads what the validator has signed last, and passes it to the state machine. */
static void report_signing_state(struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    struct ladder_event event = {.kind = LADDER_SIGNED};
    struct ladder_signed own;
    struct fault fault;
    char plan[HEX_TEXT(HASH_SIZE)];
    int attempt;
    hex_encode(m->plan.id, HASH_SIZE, plan);
    memcpy(event.signing.own, m->own, sizeof event.signing.own);
    event.signing.known = attempt_read_signing_state(halt->home, plan, &attempt, &own, &fault);
    if (event.signing.known) {
        bool has_new_id = attempt == 0 && m->plan.kind == LADDER_FORK_ID;
        event.signing.own[has_new_id] = halt_raise_to_copy(
            halt, has_new_id ? halt->kept.chain_id : halt->agent->self.chain_id, own);
    } else {
        agent_say(halt->agent, LEVEL_UNUSUAL, "%s", fault.text);
    }
    dispatch_event(halt, event);
}

/* Sets the policy for this node's role, and for what a return would lose. The wait for the others' reports grows by the stalls in it,
 * since the agent has heard no one during those. */
static void adapt_policy(struct halt *halt)
{
    const struct ladder *core = &halt->core;
    const bool has_missed = core->memory.state <= LADDER_READY;
    const struct instant since = has_missed ? core->missed : core->memory.since;
    const struct instant now = agent_clock(halt->agent);
    const int64_t waited_ms = since.ms > 0 && since.ms < now.ms ? now.ms - since.ms : 0;
    const int64_t began_ms = zclock_mono() - waited_ms;
    loss_update_policy(halt);
    halt->policy.has_late_fix = old_version_has_come_late(halt->agent);
    halt->policy.is_follower = agent_is_follower(halt->agent);
    halt->policy.has_version = ready_get_state(halt->program->ready) == READY_OK;
    halt->policy.agree_ms =
        halt->policy.is_follower ? FOLLOWER_AGREE_MS : ladder_policy_default().agree_ms;
    if (stall_has_come_since(began_ms))
        halt->policy.agree_ms += waited_ms - stall_measure_awake_ms(began_ms);
}

/* Passes an event to the state machine and performs its effects, as long as the journal can be
 * written. After a stall, its deadline and the news of others wait for the fresh look. */
static void dispatch_event(struct halt *halt, struct ladder_event event)
{
    struct agent *agent = halt->agent;
    struct ladder_effects effects;
    if (!halt->begun && event.kind != LADDER_START)
        return;
    if ((event.kind == LADDER_TIME || event.kind == LADDER_HEARD) &&
        look_is_pending(&agent->look)) {
        wake_set(halt->time, LOOK_POLL_MS); /* or the stall would count as a lack of blocks */
        return;
    }
    event.now = agent_clock(agent);
    event.roll = &halt->voters.roll;
    event.self = halt->voters.self;
    agent_mark_crash_point(agent);
    const struct ladder_memory *m = &halt->core.memory;
    enum ladder_state state = m->state;
    uint32_t attempt = m->attempt;
    adapt_policy(halt);
    ladder_step(&halt->core, &event, &effects);
    adapt_policy(halt); /* for the deadline of a new state */
    upgrade_update_halted(agent);
    /* Report it at once: after the end, a new agent replaces this one before the next check. */
    agent->log.urgent += m->state != state || m->attempt != attempt;
    keep_stalled_records(halt, &effects);
    bool durable = !halt->broken, reads = false;
    for (uint32_t i = 0; durable && i < effects.count; i++) {
        agent_mark_crash_point(agent);
        durable = perform_effect(halt, &effects.list[i]);
        reads |= effects.list[i].kind == LADDER_READ;
    }
    agent_wake_at(agent, halt->time, ladder_deadline(&halt->core));
    node_height_schedule_poll(agent);
    agent_changed(agent);
    if (durable && reads)
        report_signing_state(halt);
}

/* --- starting the state machine --- */

/* Tells gossip which plan's records to follow. */
static void set_gossip_plan(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    if (halt->agent->gossip)
        gossip_follow(halt->agent->gossip, m->state == LADDER_NONE ? NULL : m->plan.id);
}

/* Initializes the state machine and, if the journal has an upgrade, resumes that as after a crash:
 * every effect that was not performed is requested again. */
static void start_state_machine(struct halt *halt)
{
    struct ladder_event event = {.kind = LADDER_START};
    event.start.kept = true;
    event.start.memory = halt->kept.memory;
    halt->begun = true;
    ladder_init(&halt->core, &halt->policy);
    if (halt->kept.memory.state == LADDER_NONE)
        return;
    voters_note_genesis(halt, halt->kept.memory.attempt, halt->kept.memory.genesis);
    dispatch_event(halt, event);
    set_gossip_plan(halt);
    voters_read_gossip(halt);
}

/* Returns whether the node is off the chain that this agent follows: it is being stopped or runs
 * for an upgrade that is not final, or the upgrade is final under a new chain id that the agent has
 * not adopted yet. */
static bool has_node_left_chain(const struct halt *halt, const struct ladder_memory *m)
{
    bool new_id = ladder_rung(m->plan.kind, m->last, halt->policy.trial, m->attempt).new_id;
    return (m->state > LADDER_HALTED && m->state != LADDER_PROVEN) ||
           (m->state == LADDER_PROVEN && new_id &&
            strcmp(halt->kept.chain_id, halt->agent->self.chain_id) != 0);
}

/* Restores the binary's URL, checksum and version from the journal, for an agent that starts
 * when no chain reports the plan any more. */
static void restore_binary_source(struct halt *halt)
{
    const struct journal_upgrade *kept = &halt->kept;
    struct resource *source = &halt->program->source;
    source->form = *kept->program.version ? RESOURCE_SOURCES : RESOURCE_FILE;
    snprintf(source->url, sizeof source->url, "%s", kept->program.url);
    snprintf(source->checksum, sizeof source->checksum, "%s", kept->program.checksum);
    snprintf(source->version, sizeof source->version, "%s", kept->program.version);
}

void halt_restore_from_journal(struct halt *halt)
{
    struct agent *agent = halt->agent;
    uint32_t count;
    if (!halt->on || !agent->found.upgraded)
        return;
    halt->kept = agent->found.upgrade;
    restore_binary_source(halt);
    const struct ladder_memory *m = &halt->kept.memory;
    bool away = has_node_left_chain(halt, m);
    if (m->state == LADDER_PROVEN && !away)
        halt->kept = (struct journal_upgrade){.go = false};
    if (m->state == LADDER_NONE)
        return;
    struct journal_voter *voters = journal_voters(agent->journal, &count);
    bool noted = voters && voters_replace(halt, voters, count);
    halt->voters.noted = noted;
    if (!away)
        return;
    agent->instance.suspended = true;
    agent->charter.id = halt->kept.charter;
    if (noted)
        start_state_machine(halt);
    else
        agent_wait_for(agent,
                       "the journal no longer shows who takes part in upgrade %s: start the "
                       "node as the others do, and move the journal away",
                       name_shorten(halt->kept.name).text);
}

/* Starts the state machine and gossip from the journal alone, if the upgrade is due, the old binary
 * exits at each start and no known chain answers: the others might have continued. If a chain
 * answers after all, the agent begins as usual. A large node takes long to exit, so the core might
 * already run without blocks. If the journal has the halt, it is enough that none can be read: a
 * node on older data answers, and never reaches it. */
static void start_without_chain(struct halt *halt)
{
    struct agent *agent = halt->agent;
    const struct ladder_memory *m = &halt->kept.memory;
    struct fault fault;
    bool due = m->state != LADDER_NONE && m->state <= LADDER_HALTED &&
               upgrade_now(agent).ms >= m->plan.time.ms;
    bool sees = agent->turn.started && !agent->follow.blind;
    bool is_halt_out_of_sight = m->state == LADDER_HALTED && agent->follow.blind;
    if (halt->begun || !halt->voters.noted || !due || sees || !agent->runtime ||
        (!agent_node_is_between_starts(agent) && !is_halt_out_of_sight) ||
        zclock_mono() - agent->follow.unheard_ms < ALONE_MS)
        return;
    agent_say(agent, LEVEL_UNUSUAL,
              "upgrade %s is due, and no node of the chain answers: asking the other agents",
              name_shorten(halt->kept.name).text);
    agent->charter.id = halt->kept.charter;
    start_state_machine(halt);
    if (!agent->callbacks.talk(agent, &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

/* --- the plan --- */

/* Copies the binary's URL, checksum and version into the state that the journal stores. */
static void remember_binary_source(struct halt *halt)
{
    const struct resource *from = &halt->program->source;
    struct journal_upgrade *kept = &halt->kept;
    snprintf(kept->program.url, sizeof kept->program.url, "%s", from->url);
    snprintf(kept->program.checksum, sizeof kept->program.checksum, "%s", from->checksum);
    snprintf(kept->program.version, sizeof kept->program.version, "%s",
             from->form == RESOURCE_SOURCES ? from->version : "");
}

/* Resets the stored state for a newly scheduled plan: its name and chain id, no confirmation,
 * nothing installed, and no exit of the node that could be its halt. */
static void remember_new_plan(struct halt *halt, const struct query_plan *plan,
                              enum ladder_kind kind)
{
    struct journal_upgrade *kept = &halt->kept;
    snprintf(kept->name, sizeof kept->name, "%s", plan->name);
    snprintf(kept->chain_id, sizeof kept->chain_id, "%s",
             kind == LADDER_FORK_ID ? plan->new_chain_id : halt->agent->self.chain_id);
    /* The first report to the other agents already has a confirmation from the time of the vote. */
    kept->go = confirmed_has_proposal(&halt->agent->upgrade->notes, plan) &&
               agent_now().ms < chain_upgrade_time(plan).ms;
    halt_update_confirmation_need(halt);
    kept->placed = 0;
}

/* Converts the chain's plan into the form that the state machine takes. */
static struct ladder_plan make_ladder_plan(const struct halt *halt, const struct query_plan *plan)
{
    struct ladder_plan told = {.kind = plan_get_halt_kind(halt->agent, plan),
                               .time = chain_upgrade_time(plan)};
    plan_compute_id(plan, told.id);
    told.enrolment_ms = (plan->max_enrolment_s < YEAR_S ? plan->max_enrolment_s : YEAR_S) * 1000;
    return told;
}

/* Returns whether this node has carried out the switch that is followed here, and the chain has not
 * got past it. The node's version has come early, and the others might have halted. */
static bool has_only_node_passed_plan(const struct halt *halt)
{
    const struct query_plan *current = &agent_facts(halt->agent)->current;
    uint8_t id[HASH_SIZE];
    if (!halt_is_planned(halt) || !current->present || !current->instate)
        return false;
    plan_compute_id(current, id);
    return memcmp(id, halt->core.memory.plan.id, HASH_SIZE) == 0 &&
           plan_get_method(current) == METHOD_HALT && !plan_is_past(halt->agent, current);
}

/* Returns whether the switch that is followed here is one that the node has missed, and has got
 * in a turn. The chain has carried it out, so there is nothing left to prepare or to confirm. */
static bool is_plan_left_to_turn(const struct halt *halt)
{
    const struct upgrade_rolling *rolling = &halt->agent->upgrade->rolling;
    bool is_allowed = rolling->stage == ROLLING_GO || rolling->stage == ROLLING_ASKED;
    return halt_is_planned(halt) && is_allowed && !*halt->agent->node.missed &&
           strcmp(rolling->name, halt->kept.name) == 0 &&
           rolling->time_s * 1000 == halt->core.memory.plan.time.ms &&
           plan_find_passed_switch(halt->agent);
}

/* Tells the state machine when the chain schedules, replaces or cancels a plan with a halt. */
static void follow_scheduled_plan(struct halt *halt)
{
    struct agent *agent = halt->agent;
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_HALT);
    const struct ladder_memory *m = &halt->core.memory;
    bool past =
        plan ? m->state < LADDER_HALTED && plan_is_past(agent, plan) : is_plan_left_to_turn(halt);
    struct ladder_event event = {.kind = LADDER_PLAN, .plan.pending = plan && !past};
    if (!facts->plan_at.known || (!plan && has_only_node_passed_plan(halt)))
        return;
    plan = past ? NULL : plan;
    if (plan)
        event.plan.plan = make_ladder_plan(halt, plan);
    else if (!past && !plan_is_cancellation_known(agent, m->plan.time))
        return;
    bool same = memcmp(m->plan.id, event.plan.plan.id, HASH_SIZE) == 0;
    bool none = m->state == LADDER_NONE, planned = halt_is_planned(halt);
    bool news = plan ? (none || planned || m->state == LADDER_PROVEN) && (none || !same) : planned;
    if (plan && news)
        remember_new_plan(halt, plan, event.plan.plan.kind);
    if (plan && (news || planned)) { /* the chain may stand before the next look */
        next_binary_read_plan(agent, plan);
        remember_binary_source(halt);
    }
    if (!news)
        return;
    dispatch_event(halt, event);
    set_gossip_plan(halt);
    if (!plan)
        halt->kept = (struct journal_upgrade){.go = false};
}

/* Checks that a new image would bring a new binary (`runs-installed`). */
static bool check_binary_is_in_image(const struct settings *settings, struct runtime *runtime,
                                     struct fault *fault)
{
    return settings_given(settings, SETTING_DOCKER_PROGRAM) ||
           !runtime_find_volume_binary(runtime).is_lasting ||
           fault_set(fault,
                     "a new image would change nothing, as the container starts its binary "
                     "from a volume: make it start the image's, and name that in docker.program");
}

/* Checks every HOME_MS before the halt that the node's data can be replaced (attempt_fits()), and
 * that the old binary can be run, whose export becomes the genesis. Sets halt->hindrance to the
 * obstacle or "", halt->is_host_unfit, and halt->remote if the node has a remote signer. */
static void check_node_home(struct halt *halt)
{
    struct agent *agent = halt->agent;
    char signer[NODE_CONFIG_VALUE_MAX];
    struct runtime_beside old;
    struct fault fault = {""};
    if (!halt_is_planned(halt) || zclock_mono() < halt->home_at_ms)
        return;
    halt->home_at_ms = zclock_mono() + HOME_MS;
    halt->is_host_unfit = hindrance_applies_to_halt(agent);
    halt->remote = node_options_find_value(halt->home, "priv_validator_laddr", signer);
    bool fits =
        *halt->home ? attempt_fits(halt->home, &fault) : fault_set(&fault, "%s", HALT_NO_HOME_TEXT);
    if (fits && agent->runtime)
        fits = runtime_beside(agent->runtime, runtime_version(agent->runtime), &old, &fault) &&
               check_binary_is_in_image(agent->settings, agent->runtime, &fault);
    if (!fits && strcmp(fault.text, halt->hindrance) != 0)
        agent_say_of_upgrade(agent, LEVEL_UNUSUAL, halt->kept.name, "%.280s", fault.text);
    text_fit(halt->hindrance, sizeof halt->hindrance, "%s", fits ? "" : fault.text);
}

/* Sends LADDER_PREPARED to the state machine if it waits for that, the new binary has passed its
 * test, and check_node_home() has found no obstacle. */
static void report_if_prepared(struct halt *halt)
{
    if (halt->core.memory.state == LADDER_PREPARING && !*halt->hindrance &&
        ready_get_state(halt->program->ready) == READY_OK)
        dispatch_event(halt, (struct ladder_event){.kind = LADDER_PREPARED, .ok = true});
}

/* Returns whether the plan's time has come while the node is stopped for a maintenance, and the
 * operator has not confirmed the upgrade since. Its data might be half unpacked. */
static bool is_held_by_maintenance(const struct halt *halt)
{
    return agent_is_in_maintenance(halt->agent) && !halt->agent->vitals.run.answers &&
           !halt->agent->owner.is_lent &&
           instant_since(agent_now(), halt->core.memory.plan.time) >= 0;
}

void halt_lend_node(struct halt *halt)
{
    halt->agent->owner.is_lent |= is_held_by_maintenance(halt);
    agent_save_record(halt->agent);
}

void halt_update_confirmation_need(struct halt *halt)
{
    halt->asks = (upgrade_mode(halt->agent) != UPGRADE_AUTO && !halt->kept.go) ||
                 is_held_by_maintenance(halt);
    halt->policy.asks = halt->asks || *halt->hindrance;
}

bool halt_confirm(struct halt *halt, struct fault *fault)
{
    halt->kept.go = true;
    halt->kept.memory = halt->core.memory;
    journal_append_upgrade(halt->agent->journal, &halt->kept);
    if (!journal_sync(halt->agent->journal, fault)) {
        halt->kept.go = false; /* nor is it to be once the disk has room */
        journal_append_upgrade(halt->agent->journal, &halt->kept);
        return false;
    }
    halt_lend_node(halt);
    halt_update_confirmation_need(halt);
    return true;
}

/* --- the end --- */

/* Leaves no way back from the version that the upgrade has made final. That includes the agent's
 * copy of a binary which a fix has replaced since, or the next restart would count as a patch. */
static void forget_earlier_versions(const struct halt *halt)
{
    struct runtime *runtime = halt->agent->runtime;
    (void)!runtime_forget_way_back(runtime, NULL);
    if (halt->program->has_tree)
        version_copy_remove_outdated(&halt->program->tree, runtime_installed(runtime));
}

/* Restarts the agent once the upgrade can no longer be rolled back and the others have had time to
 * hear that. First it saves a new chain id in agent.json, and the closed mempool in config.toml. */
static void finish_if_final(struct halt *halt)
{
    struct agent *agent = halt->agent;
    struct fault fault;
    if (halt->core.memory.state != LADDER_PROVEN || !agent->instance.suspended ||
        agent->instance.restarts || !agent->runtime)
        return;
    if (!halt->through_ms)
        halt->through_ms = zclock_mono();
    int64_t since_ms = zclock_mono() - halt->through_ms;
    if (since_ms < TOLD_MS || (since_ms < LINGER_MS && !linger_have_all_seen_final_block(halt)))
        return;
    if (halt_get_attempt(halt).new_id && !agent_file_renew(agent, halt->kept.chain_id, &fault)) {
        agent_wait_for(agent, "%s", fault.text);
        return;
    }
    forget_earlier_versions(halt);
    reopen_save_closed_mempool(halt);
    agent_request_restart(agent);
}

/* --- periodic work and gossip --- */

void halt_poll(struct halt *halt)
{
    struct agent *agent = halt->agent;
    if (!halt->on)
        return;
    if (halt->broken && !agent->log.journal_unsynced && persist_state(halt))
        start_state_machine(halt);
    adapt_policy(halt);
    halt->policy.reached = node_height_find_reached(agent);
    voters_follow_set(halt);
    start_without_chain(halt);
    if (!halt->begun && !agent->instance.suspended && halt->voters.roll.count > 0 &&
        agent->turn.started && !agent->follow.blind)
        start_state_machine(halt);
    if (halt->begun) {
        if (!agent->instance.suspended)
            follow_scheduled_plan(halt);
        check_node_home(halt);
        if (halt_is_planned(halt))
            rehearse_compute_checksum(halt);
        report_if_prepared(halt);
    }
    if (halt->begun && !agent->instance.suspended) {
        halt_update_confirmation_need(halt);
        rehearse_if_due(halt);
    }
    halt_follow_validators(halt);
    halt_watch_next_plan(halt);
    finish_if_final(halt);
}

void halt_on_gossip(struct halt *halt, bool first)
{
    if (!halt->begun)
        return;
    if (first) {
        set_gossip_plan(halt);
        if (halt->agent->instance.suspended)
            voters_restore_final_records(halt);
    }
    voters_read_gossip(halt);
    dispatch_event(halt, (struct ladder_event){.kind = LADDER_HEARD});
}

/* --- opening and closing --- */

bool halt_open(struct halt *halt, struct fault *fault)
{
    struct agent *agent = halt->agent;
    const char *home = place_home(agent->settings);
    halt->voters.self = VALIDATOR_NONE;
    halt->event = dispatch_event;
    if (!settings_chain(agent->settings)->plans_have_time ||
        !runtime_driver(agent->settings)->starts)
        return true;
    if (upgrade_mode(agent) == UPGRADE_OFF) /* by hand it goes on with its signing state */
        return !home || attempt_unhide_signing_state(home, fault);
    halt->on = true;
    snprintf(halt->home, sizeof halt->home, "%s", home ? home : "");
    halt->policy = ladder_policy_default();
    halt->policy.vouches = agent->config.vouches;
    halt->asks = halt->policy.asks = true;
    adapt_policy(halt);
    ladder_init(&halt->core, &halt->policy);
    return wake_open(&halt->time, agent->loop, on_deadline, halt, fault);
}

void halt_close(struct halt *halt)
{
    if (!halt->on)
        return;
    errand_leave(&halt->work.errand); /* it keeps running, and the next agent waits for it */
    if (halt->follow.ticket != 0)
        rpc_cancel(halt->agent->rpc, halt->follow.ticket);
    if (halt->next_plan.ticket != 0)
        rpc_cancel(halt->agent->rpc, halt->next_plan.ticket);
    errand_cancel(&halt->announced.errand);
    if (halt->rehearsal.errand)
        errand_end(halt->rehearsal.errand); /* it cleans up behind itself */
    errand_leave(&halt->rehearsal.errand);
    wake_destroy(&halt->time);
    voters_free(&halt->voters);
}
