/* Life: from the settings to a running core, and the way back. */
#include "node/agent/agent.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent/arming.h"
#include "node/agent/boot_pause.h"
#include "node/agent/desk.h"
#include "node/agent/halt_wal.h"
#include "node/agent/host.h"
#include "node/agent/backups.h"
#include "node/agent/internal.h"
#include "node/agent/snapshot.h"
#include "node/alarm/excuses.h"
#include "node/state/damage.h"
#include "node/state/permit.h"
#include "node/agent/peers.h"
#include "node/agent/precheck.h"
#include "node/agent/recorder.h"
#include "node/agent/role.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/chain/session.h"
#include "node/group/group.h"
#include "node/keys/account_open.h"
#include "node/rollcall/rollcall.h"
#include "node/runtime/services.h"
#include "node/settings/limits.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/notify/alerts.h"
#include "node/notify/queue.h"
#include "node/upgrade/upgrade.h"
#include "node/guard/guard.h"
#include "node/rpc/spare.h"
#include "node/vitals/writer.h"

/* --- creation --- */

/* Something that is seen from outside has changed: who waits for it, and systemd. */
static void on_changed(struct agent *agent)
{
    char status[200];
    if (!look_is_awaited(&agent->look))
        agent_control_changed(agent);
    agent_notifications_poll(agent);
    if (!agent->config.notify)
        return;
    /* A node that stays down on purpose brings no blocks, and systemctl must not wait for them. */
    const bool is_ready =
        agent->turn.started && (!agent->follow.blind || agent_is_in_maintenance(agent));
    if (is_ready && !agent->instance.told_ready) {
        agent->instance.told_ready = true;
        agent->config.notify(agent->config.owner, "READY=1");
    }
    const char *what = agent->log.waiting_for[0] ? agent->log.waiting_for
                       : agent->turn.started     ? coord_state_name(agent->core.memory.state)
                                                 : "starting";
    snprintf(status, sizeof status, "STATUS=%.180s", what);
    if (strcmp(status, agent->instance.notified) == 0)
        return;
    memcpy(agent->instance.notified, status, sizeof status);
    agent->config.notify(agent->config.owner, status);
}

static void on_event(struct agent *agent, struct coord_event *event)
{
    bool rests_on_blocks = event->kind == EVENT_BLOCK || event->kind == EVENT_PERMIT;
    if (!agent_look_holds_event(agent, event->kind) &&
        (agent_prove_blocks(agent) || !rests_on_blocks))
        agent_step(agent, event);
}

/* Requests a turn, as an operator would by `stagger reboot --to`. */
static bool order_reboot(struct agent *agent, enum request_owner owner, uint64_t plan,
                         const char *target, struct fault *fault)
{
    struct agent_request request = {
        .question = ASK_REBOOT, .expected_ms = EXPECTED_UNSAID, .owner = owner, .plan = plan};
    if (!*target) /* a restart alone is short, and must not be refused as too long */
        request.expected_ms =
            permit_limit_duration_ms(agent, settings_ms(agent->settings, SETTING_AGENT_EXPECTED));
    if (strlen(target) >= sizeof request.target)
        return fault_set(fault, "%.100s... is longer than a target can be", target);
    snprintf(request.target, sizeof request.target, "%s", target);
    json_t *answer = agent_order(agent, NULL, &request);
    (void)fault_set(fault, "%s", in_text(answer, "text"));
    json_decref(answer);
    return answer == NULL;
}

/* Withdraws a request, as an operator would by `stagger cancel`. A turn that has begun continues. */
static void withdraw_reboot(struct agent *agent, enum request_owner owner)
{
    const struct agent_request cancel = {
        .question = ASK_CANCEL, .expected_ms = EXPECTED_UNSAID, .owner = owner};
    if (agent->core.memory.errand == ERRAND_REBOOT &&
        coord_between_turns(agent->core.memory.state) &&
        requests_withdraw(&agent->owner.requests, owner))
        json_decref(agent_order(agent, NULL, &cancel));
}

/* Ends the requests that were carried out, once no trial or upgrade can undo them. */
static void settle_requests(struct agent *agent)
{
    if (agent->turn.started && agent_is_idle(agent) && !agent_node_or_chain_is_upgrading(agent) &&
        !agent->core.memory.trial && agent->owner.life.stage == LIFE_PROVEN)
        requests_settle(&agent->owner.requests);
    agent_save_record(agent);
}

/* The others may have said before us what we wait for. */
static void announce(struct agent *agent)
{
    agent_peers_announce(agent);
    agent_peers_listen(agent);
}

/* Another validator stands in the set in our place, and our node signs for it: it has changed its key. */
static bool has_new_key(const struct agent *agent)
{
    if (!settings_watches_only(agent->settings) || agent_is_follower(agent) ||
        !agent_is_ready(agent) || agent_in_set(agent))
        return false;
    const struct view *view = agent_view(agent);
    uint32_t shown = agent->vitals.run.answers ? view_find(view, vitals_get_status(&agent->vitals)->address) : VALIDATOR_NONE;
    return shown != VALIDATOR_NONE && shown != agent->core.self &&
           view_in_set(view, shown, height_after(view_head(view), 1)) &&
           agent->node.step == STEP_NONE;
}

/* The node has read a signing state that no longer counts, and signs nothing until it is started again. */
static void restart_for_signing(struct agent *agent)
{
    struct fault ignored;
    const struct coord_memory *m = &agent->core.memory;
    if (agent->guard.signing.needs_restart && agent->turn.started && m->errand == ERRAND_NONE &&
        m->step == STEP_NONE)
        (void)order_reboot(agent, REQUEST_OF_SIGNING_STATE, 0, "", &ignored);
}

/* Returns whether no turn can begin now, because of the node's group or a snapshot's obstacle, or because the turn could not start the node again. A maintenance
 * needs `unpause` anyway. */
static bool withholds_turn(struct agent *agent)
{
    const bool holds_snapshot = snapshot_holds_turn(agent);
    return group_withholds_turn(agent) || holds_snapshot ||
           ((guard_bars_restart(agent) || agent->node.findings.holds_turn) &&
            agent->core.memory.errand != ERRAND_MAINTENANCE);
}

/* Tells the core when that changes. A group's window is short, so a permit that the agent has is offered at once. */
static void update_withholding(struct agent *agent)
{
    bool withholds = withholds_turn(agent);
    if (withholds == agent->turn.policy.group_withholds)
        return;
    agent->turn.policy.group_withholds = withholds;
    if (agent->turn.started && agent->follow.ready)
        journal_append_core(agent->journal, &agent->core);
    if (withholds)
        return;
    agent_event(agent, &(struct coord_event){.kind = EVENT_TIME});
    agent_offer_permit(agent);
    agent_offer_permit_to_follower(agent);
}

/* Lets each part draw its conclusions from what the agent has seen, and act on them. */
static void judge_facts(struct agent *agent)
{
    struct fault fault;
    agent_resume_key_releases(agent);
    agent_continue_maintenance(agent);
    boot_pause_poll(agent);
    precheck_poll(agent);
    agent_tell_migration(agent, guard_migrates_without_backup(agent));
    if (!agent->group) /* a group does this after each look at its members */
        update_withholding(agent);
    agent_role_poll(agent);
    restart_for_signing(agent);
    agent_chain_beat(agent);
    agent_blocks_beat(agent);
    agent_blind_poll(agent);
    agent_offer_permit_to_follower(agent);
    upgrade_poll(agent);
    arming_poll(agent);
    halt_wal_poll(agent);
    settle_requests(agent);
    agent_rollcall_poll(agent);
    excuses_poll(agent);
    alarm_poll(agent);
    agent_decide(agent);
    agent_take_held_requests(agent);
    agent_page_poll(agent);
    recorder_beat(agent);
    agent_control_changed(agent);
    agent_notifications_poll(agent);
    alerts_poll_if_due(agent->alerts, &agent->open_alerts->origin, agent->turn.hasty);
    agent_host_beat(agent);
    agent_poll_backups(agent);
    snapshot_poll(agent);
    if (agent->journal && journal_is_long(agent->journal) && agent->follow.ready &&
        !journal_rotate(agent->journal, agent_view(agent),
                        agent->turn.started ? &agent->core : NULL, agent_now(), &fault))
        agent_say(agent, LEVEL_UNUSUAL, "%s", fault.text);
}

/* Returns whether no one has asked for an exit of the node. A trial and an upgrade judge the exits
 * of their versions themselves. */
static bool is_node_left_alone(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    bool is_kept_up = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    bool is_in_work =
        (memory && !coord_between_turns(memory->state)) || owner_is_restarting(&agent->owner);
    bool is_judged = guard_has_previous_version(agent) || agent_node_or_chain_is_upgrading(agent);
    return is_kept_up && !is_in_work && !is_judged && !guard_signs_elsewhere(agent);
}

static void on_beat(void *owner)
{
    struct agent *agent = owner;
    wake_set_as_beat(agent->instance.beat, STALL_BEAT_MS);
    stall_watch();
    if (has_new_key(agent)) {
        agent_request_restart(agent);
        return;
    }
    agent_sync_beat(agent);
    (void)agent_prove_blocks(agent); /* before the guard's verdicts */
    writer_poll(agent, is_node_left_alone(agent));
    guard_poll(agent);
    agent_look_poll(agent);
    if (look_is_pending(&agent->look))
        wake_set(agent->instance.beat, LOOK_POLL_MS);
    if (look_is_awaited(&agent->look))
        agent_decide(agent); /* a second signer is killed at once */
    else
        judge_facts(agent);
}

/* Names the setting as well. */
static bool refuse_account(const struct settings *settings, struct fault *fault)
{
    const struct fault why = *fault;
    enum setting way;
    if (!account_way(settings, &way, fault))
        return fault_within(fault, "account");
    return settings_refuse(settings, way, fault, "%s", why.text);
}

static bool open_account(struct agent *agent, struct fault *fault)
{
    uint8_t key[ACCOUNT_PUBLIC_SIZE];
    if (!settings_need_account(agent->settings))
        return true; /* nothing is ever signed; start.c sees who we are */
    agent->self.signer = signer_from_settings(agent->settings, fault);
    if (!agent->self.signer)
        return refuse_account(agent->settings, fault);
    signer_public_key(agent->self.signer, key);
    account_address(key, agent->self.account);
    return true;
}

/* Upgrades may have given the chain another id than the settings know. */
static const char *expected_chain(const struct agent *agent)
{
    const char *chain_id = settings_text(agent->settings, SETTING_CHAIN_ID);
    bool old = chain_id && (strcmp(chain_id, agent->self.before) == 0 ||
                            strcmp(chain_id, agent->self.configured) == 0);
    return old ? agent->self.chain_id : chain_id;
}

static bool open_network(struct agent *agent, struct fault *fault)
{
    agent->rpc = session_rpc(agent->settings, agent->loop, fault);
    if (agent->rpc)
        rpc_spare_providers(agent->rpc);
    agent->chain = agent->rpc ? session_network(agent->settings, agent->loop, agent->rpc,
                                                expected_chain(agent), fault)
                              : NULL;
    return agent->chain != NULL;
}

/* --- the operator's limits, which change while it runs --- */

/* The core holds on to agent->turn.policy; the journal tells whoever replays it. */
static void set_policy(struct agent *agent, const struct coord_policy *policy)
{
    agent->turn.policy = *policy;
    agent->turn.policy.is_follower = agent_is_follower(agent);
    agent->turn.policy.in_group = agent->group || agent->turn.kept.stops_node;
    agent->turn.policy.group_withholds = withholds_turn(agent);
    agent->turn.policy.node_migrates = guard_migrates_without_backup(agent);
    if (alerts_block(agent->alerts))
        agent->turn.policy.hours_from_min = agent->turn.policy.hours_to_min = COORD_HOURS_NONE;
    if (!agent->turn.started || !agent->follow.ready)
        return;
    journal_append_core(agent->journal, &agent->core);
    agent_event(agent, &(struct coord_event){.kind = EVENT_TIME});
}

static void on_alerts(void *owner)
{
    struct agent *agent = owner;
    struct coord_policy policy;
    struct fault fault;
    if (limits_policy(agent->settings, &policy, &fault))
        set_policy(agent, &policy);
}

static bool take_limits(struct agent *agent, const struct settings *settings, struct fault *fault)
{
    const struct alerts_config config = {
        .loop = agent->loop, .settings = settings, .owner = agent, .changed = on_alerts};
    struct coord_policy policy;
    struct alerts *alerts;
    if (!limits_policy(settings, &policy, fault) || !alerts_create(&config, &alerts, fault))
        return false;
    alerts_destroy(&agent->alerts);
    agent->alerts = alerts;
    agent->settings = settings;
    set_policy(agent, &policy);
    if (limits_find_idle_limit(settings))
        agent_say(agent, LEVEL_UNUSUAL, "%s", limits_find_idle_limit(settings));
    return true;
}

static bool open_all(struct agent *agent, struct fault *fault)
{
    const char *dir = agent_dir(agent);
    if (!wake_open(&agent->instance.beat, agent->loop, on_beat, agent, fault) ||
        !wake_open(&agent->turn.wake, agent->loop, agent_time, agent, fault) ||
        !wake_open(&agent->follow.again, agent->loop, agent_retry_following, agent, fault) ||
        !group_open(agent, update_withholding, fault) ||
        !take_limits(agent, agent->settings, fault) ||
        !(folder_make_for_agent(dir, fault) || fault_within(fault, "agent.dir")) ||
        !open_account(agent, fault) || !agent_file_read(agent, fault) ||
        !agent_role_open(agent, fault) || !open_network(agent, fault) ||
        !agent_rollcall_start(agent, fault) || !agent_control_start(agent, fault) ||
        !agent_web_start(agent, fault))
        return false;
    damage_check_records(agent);
    agent_load_record(agent);
    writer_open(agent);
    recorder_open(agent);
    agent_notifications_start(agent);
    agent_host_start(agent);
    return guard_open(agent, fault) && upgrade_create(agent, fault) &&
           agent_open_known(agent, fault);
}

struct agent *agent_create(const struct agent_config *config, struct fault *fault)
{
    struct agent *agent = calloc(1, sizeof *agent);
    const char *die_at = getenv("STAGGER_TEST_DIE_AT"); /* agent_mark_crash_point() */
    assert(agent);
    agent->config = *config;
    agent->callbacks = (struct agent_callbacks){.step = on_event,
                                                .changed = on_changed,
                                                .block = agent_page_record_block,
                                                .accepts = agent_accepts,
                                                .ask = agent_ask_owner,
                                                .ended = agent_end_step,
                                                .turn = order_reboot,
                                                .withdraw = withdraw_reboot,
                                                .talk = agent_peers_start,
                                                .announce = announce,
                                                .rest = agent_suspend_for_upgrade};
    agent->loop = config->loop;
    agent->settings = config->settings;
    agent->log.clock_base_ms = zclock_time() - zclock_mono();
    agent->node.percent = -1;
    agent->follow.unheard_ms = agent->look.done_ms = zclock_mono();
    agent->log.die_at = die_at ? strtoull(die_at, NULL, 10) : 0;
    if (!open_all(agent, fault)) {
        agent_destroy(&agent);
        return NULL;
    }
    wake_set_as_beat(agent->instance.beat, STALL_BEAT_MS);
    agent_connect(agent);
    return agent;
}

/* --- the end --- */

static void say_goodbye(struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    if (agent->turn.started && !coord_between_turns(state))
        agent_say(agent, LEVEL_UNUSUAL,
                  "stopped in the middle of a turn (%s): the next start finishes it",
                  coord_state_name(state));
}

void agent_destroy(struct agent **a)
{
    struct agent *agent = *a;
    if (!agent)
        return;
    stall_end_watch();
    concerns_destroy(agent); /* what is taken apart here is no news */
    message_queue_destroy(
        &agent->messages); /* may run the loop, whose handlers need all of the agent */
    say_goodbye(agent);
    wake_destroy(&agent->instance.beat);
    wake_destroy(&agent->turn.wake);
    wake_destroy(&agent->node.wake);
    wake_destroy(&agent->node.decision);
    wake_destroy(&agent->follow.again);
    agent_control_stop(agent);
    recorder_close(agent);
    agent_web_stop(agent);
    rollcall_destroy(&agent->rollcall);
    agent_peers_stop(agent);
    agent_blocks_stop(agent);
    upgrade_destroy(agent);
    free(agent->open_alerts);
    alerts_destroy(&agent->alerts);
    group_close(agent);
    agent_host_end(agent);
    view_destroy(&agent->follow.blind);
    runtime_destroy(&agent->runtime, !agent->instance.restarts);
    guard_close(agent);
    services_destroy(&agent->node.services);
    chain_destroy(&agent->chain);
    rpc_destroy(&agent->rpc);
    journal_close(&agent->journal);
    if (agent->instance.forgets)
        agent_forget_files(agent);
    signer_destroy(&agent->self.signer);
    free(agent);
    *a = NULL;
}

bool agent_reload(struct agent *agent, const struct settings *settings, struct fault *fault)
{
    const bool has_new_witnesses = !settings_same(agent->settings, settings, SETTING_CHAIN_OTHERS);
    const bool can_reopen_key = !settings_given(settings, SETTING_ACCOUNT_KEY) ||
                                settings_given(settings, SETTING_ACCOUNT_PASSPHRASE_FILE);
    if (has_new_witnesses && !can_reopen_key)
        return fault_set(fault, "without account.passphrase_file, chain.others needs a restart");
    if (!take_limits(agent, settings, fault))
        return false;
    agent_say(agent, LEVEL_INFO, "settings read again: limits and log level have been updated");
    if (has_new_witnesses) {
        agent_say(agent, LEVEL_INFO, "chain.others has changed, so the agent begins again");
        agent_request_restart(agent);
    }
    return true;
}
