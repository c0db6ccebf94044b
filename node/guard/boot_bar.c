/* Keeps the bar's file and the container's restart policy in line with the agent (boot_bar.h). */
#include "node/guard/boot_bar.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/runtime/boot_bar_files.h"

#define LOOK_MS 1000   /* between two looks at a container whose policy is the agent's concern */
#define RETRY_MS 30000 /* until a change that the Engine has refused is tried again */

static_assert(BOOT_BAR_POLICY_MAX == KEEPER_POLICY_MAX, "any policy can be saved");

struct boot_bar {
    bool is_up;
    struct keeper *keeper;
    char policy[KEEPER_POLICY_MAX]; /* that the container gets back; "": none */
    bool is_watching;               /* the container's policy, at the latest poll */
    int64_t looked_ms, retried_ms;  /* zclock_mono() */
    struct fault file_trouble, policy_trouble;
};

static bool is_supervised_by(const struct agent *agent, enum runtime_keeper kind)
{
    return runtime_driver(agent->settings)->keeper == kind;
}

/* --- when the bar is up --- */

/* Returns whether any maintenance stops the node. On a chain with a pause, only `pause --stop` and
 * a group make the agent do that. */
static bool is_stop_implied(const struct agent *agent)
{
    return settings_watches_only(agent->settings) || agent_is_follower(agent) || agent->group;
}

/* Returns whether a maintenance stops the node, or has stopped it, and only `unpause` ends that.
 * Without a journal, owner.json tells. A node that is lent to the ladder can run. */
static bool is_stopped_until_unpause(const struct agent *agent)
{
    const struct coord_memory *turn = agent_find_turn_memory(agent);
    bool is_in_maintenance = turn ? coord_in_maintenance(turn) : agent->turn.kept.is_in_maintenance;
    bool is_lent = agent->owner.is_lent && !(turn && turn->step == STEP_STOP);
    bool awaits_turn = agent->node.lapsed_ms != 0;
    return is_in_maintenance && (is_stop_implied(agent) || agent->turn.kept.stops_node) &&
           !awaits_turn && !*agent->turn.until_boot && !is_lent;
}

/* Returns whether the node has halted at an announced height, or is down and might have. */
static bool is_at_announced_halt(const struct agent *agent)
{
    return agent->node.agreed.has_halted ||
           (agent->node.agreed.is_start_unsafe && !guard_is_node_seen_running(agent));
}

/* Returns whether the agent has yet to start the node. A bar stays until then, or a boot could pass
 * by a start gate that has a reason to wait. */
static bool is_own_start_ahead(const struct agent *agent)
{
    const struct coord_memory *turn = agent_find_turn_memory(agent);
    bool is_returning = turn && !*agent->turn.until_boot &&
                        (turn->state == COORD_OFFLINE || turn->state == COORD_SYNCING);
    return is_returning || agent->owner.owes_start || agent->owner.doing.cause != CAUSE_NONE;
}

/* Returns whether the key has signed elsewhere, and the node's own cannot be compared with it, as
 * while the disk of its home is not mounted. */
static bool is_key_unchecked(const struct agent *agent)
{
    return agent->guard.key.evidence.is_open && !agent->guard.key.is_local;
}

static bool should_bar_be_up(const struct agent *agent, bool is_up)
{
    if (!is_supervised_by(agent, KEEPER_UNIT) && !is_supervised_by(agent, KEEPER_CONTAINER))
        return false;
    if (guard_signs_elsewhere(agent))
        return true;
    if (guard_awaits_witness(agent)) /* where its operator starts the node, there was none */
        return is_up || guard_get_witness_stage(agent) != WITNESS_WAITING;
    if (runtime_is_starting(agent->runtime) && !runtime_waits_at_gate(agent->runtime))
        return is_up; /* the start lifts it, and it must not come back before systemd has acted */
    if (is_stopped_until_unpause(agent) || is_at_announced_halt(agent))
        return true;
    return is_up && !guard_is_node_seen_running(agent) &&
           (is_own_start_ahead(agent) || is_key_unchecked(agent));
}

/* --- the file --- */

static void set_bar(struct agent *agent, bool is_up, bool has_file)
{
    struct boot_bar *bar = agent->node.boot_bar;
    const char *dir = agent_dir(agent);
    struct fault why = {""};
    bar->is_up = is_up;
    bar->file_trouble.text[0] = '\0';
    if (is_up == has_file)
        return;
    if (is_up && !file_save(dir, BOOT_BAR_FILE, "", 0, &why))
        (void)fault_set(&bar->file_trouble,
                        "a boot would start the node, since the file " BOOT_BAR_FILE
                        " in agent.dir %.200s",
                        why.text);
    else if (!is_up && !file_remove(dir, BOOT_BAR_FILE))
        (void)fault_set(&bar->file_trouble, "the file " BOOT_BAR_FILE " in agent.dir keeps the "
                                            "node from starting, and cannot be removed");
}

/* --- the restart policy --- */

bool boot_bar_save_policy(struct agent *agent, const char *policy)
{
    struct boot_bar *bar = agent->node.boot_bar;
    if (strcmp(bar->policy, policy) != 0 &&
        !file_save(agent_dir(agent), BOOT_BAR_POLICY_FILE, policy, strlen(policy), NULL))
        return false;
    snprintf(bar->policy, sizeof bar->policy, "%s", policy);
    return true;
}

/* Returns whether a rollback can still bring back an earlier container, whose restarts are off. */
static bool can_earlier_container_return(const struct agent *agent)
{
    return guard_has_previous_version(agent) || agent->owner.life.stage == LIFE_RETURNING;
}

/* Switches the restarts off or on again, by facts that are known. */
static void change_policy(struct agent *agent, bool must_be_off)
{
    struct boot_bar *bar = agent->node.boot_bar;
    const struct keeper_facts *facts = keeper_get_facts(bar->keeper);
    const char *failure = facts->trouble.text;
    if (must_be_off && facts->restarts && facts->can_change) {
        if (boot_bar_save_policy(agent, facts->policy))
            keeper_set_policy(bar->keeper, KEEPER_POLICY_OFF);
        else
            failure = "it cannot be noted in agent.dir";
    } else if (!must_be_off && !facts->restarts && facts->can_change) {
        keeper_set_policy(bar->keeper, bar->policy);
    } else if (!must_be_off && facts->restarts && !*failure &&
               !can_earlier_container_return(agent)) {
        (void)file_remove(agent_dir(agent), BOOT_BAR_POLICY_FILE);
        bar->policy[0] = '\0';
    }
    bar->policy_trouble.text[0] = '\0';
    if (*failure && bar->is_up && facts->restarts)
        (void)fault_set(&bar->policy_trouble,
                        "a boot might start the node, since the container's restart policy cannot "
                        "be switched off: %.250s",
                        failure);
    else if (*failure && !must_be_off && !facts->restarts)
        (void)fault_set(&bar->policy_trouble,
                        "the container's restart policy %s cannot be put back: %.250s", bar->policy,
                        failure);
}

/* Keeps the facts about the container fresh. Those from before the watch are discarded, and so is a
 * refusal after a while. An announced height reports a refusal itself, and needs it to stay. */
static void watch_container(struct agent *agent, bool was_watching)
{
    struct boot_bar *bar = agent->node.boot_bar;
    int64_t now_ms = zclock_mono();
    bool retries = *bar->policy_trouble.text && !agent->node.agreed.fears_restarts &&
                   now_ms - bar->retried_ms >= RETRY_MS;
    if (!was_watching || retries) {
        bar->retried_ms = now_ms;
        keeper_forget(bar->keeper);
    }
    if (!keeper_get_facts(bar->keeper)->is_known || now_ms - bar->looked_ms >= LOOK_MS) {
        bar->looked_ms = now_ms;
        keeper_look(bar->keeper);
    }
}

/* Steps change policies themselves, so none is put back during one. But a step can wait for ever,
 * as a start does at the gate, so the bar switches the policy off in any of them. */
static void keep_policy(struct agent *agent)
{
    struct boot_bar *bar = agent->node.boot_bar;
    bool must_be_off = bar->is_up || agent->node.agreed.fears_restarts;
    bool was_watching = bar->is_watching;
    bar->is_watching = must_be_off || *bar->policy;
    if (!bar->is_watching) {
        bar->policy_trouble.text[0] = '\0';
        return;
    }
    bool is_free = agent->node.step == STEP_NONE || bar->is_up;
    if (is_free && was_watching && keeper_get_facts(bar->keeper)->is_known)
        change_policy(agent, must_be_off);
    watch_container(agent, was_watching);
}

/* --- for the agent --- */

bool boot_bar_update(struct agent *agent)
{
    struct boot_bar *bar = agent->node.boot_bar;
    if (!bar || !agent->runtime)
        return true;
    const bool has_file = boot_bar_has_file(agent_dir(agent));
    set_bar(agent, should_bar_be_up(agent, has_file), has_file);
    if (!is_supervised_by(agent, KEEPER_CONTAINER))
        return true;
    keep_policy(agent);
    const struct keeper_facts *facts = keeper_get_facts(bar->keeper);
    return !bar->is_up || (facts->is_known && !facts->restarts) || *bar->policy_trouble.text;
}

void boot_bar_lift(struct agent *agent)
{
    if (agent->node.boot_bar)
        set_bar(agent, false, boot_bar_has_file(agent_dir(agent)));
}

bool boot_bar_is_unheeded(const struct agent *agent)
{
    if (!agent->runtime || !is_supervised_by(agent, KEEPER_UNIT))
        return false;
    /* The drop-in counts at once, although the driver's latest look can be from before it. */
    bool has_dropin = !settings_given(agent->settings, SETTING_SYSTEMD_BUS) &&
                      boot_bar_has_dropin(agent->settings);
    return !has_dropin &&
           !boot_bar_is_file_of(runtime_get_bar_file(agent->runtime), agent_dir(agent));
}

bool boot_bar_can_pause_wait(const struct agent *agent, bool has_stop)
{
    return (has_stop || is_stop_implied(agent)) && guard_is_node_seen_running(agent) &&
           !agent->node.halted && vitals_judge_chain(&agent->vitals) != VERDICT_CHAIN_HALTED;
}

bool boot_bar_forbids_pause(const struct agent *agent, bool has_stop)
{
    return boot_bar_is_unheeded(agent) && boot_bar_can_pause_wait(agent, has_stop);
}

bool boot_bar_is_up(const struct agent *agent)
{
    return agent->node.boot_bar && agent->node.boot_bar->is_up;
}

bool boot_bar_holds(const struct agent *agent)
{
    if (!boot_bar_is_up(agent))
        return false;
    if (!is_supervised_by(agent, KEEPER_CONTAINER))
        return !*boot_bar_get_trouble(agent) && !boot_bar_is_unheeded(agent);
    const struct keeper_facts *facts = keeper_get_facts(agent->node.boot_bar->keeper);
    return facts->is_known && !facts->restarts;
}

const char *boot_bar_get_trouble(const struct agent *agent)
{
    const struct boot_bar *bar = agent->node.boot_bar;
    if (!bar)
        return "";
    bool is_file_needed = is_supervised_by(agent, KEEPER_UNIT);
    return is_file_needed ? bar->file_trouble.text : bar->policy_trouble.text;
}

struct keeper *boot_bar_get_keeper(const struct agent *agent)
{
    return agent->node.boot_bar->keeper;
}

bool boot_bar_owes_policy(const struct agent *agent)
{
    return *agent->node.boot_bar->policy != '\0';
}

void boot_bar_open(struct agent *agent)
{
    struct boot_bar *bar = calloc(1, sizeof *bar);
    assert(bar);
    bar->keeper = keeper_create(agent->loop, agent->settings);
    if (is_supervised_by(agent, KEEPER_CONTAINER))
        boot_bar_load_policy(agent_dir(agent), bar->policy);
    agent->node.boot_bar = bar;
}

void boot_bar_close(struct agent *agent)
{
    struct boot_bar *bar = agent->node.boot_bar;
    if (!bar)
        return;
    keeper_destroy(&bar->keeper);
    free(bar);
    agent->node.boot_bar = NULL;
}
