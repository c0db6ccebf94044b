/* Asks the group's rule before a turn, after the hook before the stop, and after the stop. */
#include <string.h>

#include "node/base/stall.h"
#include "node/group/internal.h"
#include "node/guard/guard.h"
#include "node/state/need.h"

#define LOOK_AGAIN_MS 20
#define SLOT_AGAIN_MS 1000

/* --- the request --- */

/* Returns whether the turn names a version other than the one to which a trial would return. */
static bool installs_version(const struct agent *agent)
{
    if (!agent->runtime || agent->core.memory.errand != ERRAND_REBOOT ||
        agent_upgrade_has_node(agent))
        return false;
    const char *target = runtime_target(agent->runtime);
    return *target && !(guard_is_on_trial(agent) && agent->owner.life.wants_return);
}

static bool has_halted_for_upgrade(const struct agent *agent)
{
    return agent->follow.halted || agent->node.halted;
}

/* Returns whether the validator is in the set of a chain that moves and signs nothing, or cannot
 * sign until its node has read the signing state again. If its own blocks do not show that, the
 * last alarm does, for a request that the operator has made since its last signature. */
static bool is_validator_mute(const struct agent *agent)
{
    bool is_asked = agent->group->wanted.ms == 0 ||
                    agent->turn.asked_ms > agent->vitals.signatures.evidence.made_ms;
    bool is_overdue = agent->excuses.has_rung && is_asked && !agent_is_need_unknown(agent);
    if (agent->guard.signing.needs_restart || is_overdue)
        return true;
    /* The core judges at its own block. The view can be ahead, with the validator back in the
     * set. */
    const struct view *view = agent_view(agent);
    const struct coord *core = &agent->core;
    return agent_is_ready(agent) && view_pulse(view, core->head) &&
           view_in_set(view, core->self, height_after(core->head, 1)) &&
           vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_MOVES &&
           !coord_is_missed(core, view);
}

/* A request from before an upgrade's halt is no part of it: on all nodes at once, a pause would
 * take the whole group down just when the upgrade needs it. */
static struct group_request describe_request(const struct agent *agent)
{
    const struct agent_group *group = agent->group;
    struct instant now = group_now();
    struct instant wanted = group->wanted.ms != 0 ? group->wanted : group->restart_wanted;
    struct instant since = wanted.ms != 0 ? wanted : now;
    bool is_timed_by_chain = agent->follow.boundaries || wanted.ms != group->wanted.ms;
    bool is_validator = agent->self.known && !agent_is_follower(agent);
    bool shares_signer = settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON);
    bool signs_alone = is_validator && !shares_signer;
    bool is_asked_in_halt = has_halted_for_upgrade(agent) &&
                            (wanted.ms == 0 || agent->turn.obeyed_ms > agent->follow.block_seen_ms);
    bool is_look_old = stall_has_come_since(group->rule.members[GROUP_OWN].look.asked.ms);
    return (struct group_request){
        .now = now,
        .clock = agent_now(),
        .since = since,
        .repeated = group->repeated.ms > since.ms ? group->repeated : since,
        .looked_after = is_look_old ? now : group->stop.hooks_ended,
        .installs = installs_version(agent),
        .is_validator = is_validator,
        .shares_signer = shares_signer,
        .needs_permit = signs_alone && is_timed_by_chain,
        .is_mute = signs_alone && is_validator_mute(agent),
        .is_for_halt = group->stop.overrules || is_asked_in_halt,
        .keeps_order = !group->stop.is_open,
        .mute_since = {agent->vitals.signatures.evidence.made_ms},
        .is_held_back =
            agent->node.held_back_by > 0 && agent->node.held_back_by <= group->rule.terms.count,
        .held_back_by = agent->node.held_back_by - 1};
}

/* Returns whether the member would report a different version if it ran the binary with this name.
 * The app version is the chain's, so this node's answer counts too. */
static bool would_report_otherwise(const struct agent_group *group, uint32_t member,
                                   const char *name)
{
    const struct member_facts *facts = &group->facts[member];
    uint64_t own = group->facts[GROUP_OWN].app_version;
    uint64_t app_version = own > facts->app_version ? own : facts->app_version;
    return version_name_differs(name, facts->version) &&
           !version_name_is_ahead(name, facts->version, app_version);
}

/* The binary is asked only if that decides, and a member counts as lacking it until the answer. If
 * it cannot be asked, the name in the request has to do. */
void group_compare_versions(struct agent *agent)
{
    struct agent_group *group = agent->group;
    const struct group_request request = describe_request(agent);
    for (uint32_t i = 0; i < group->rule.terms.count; i++) {
        group->rule.members[i].lacks_target = false;
        if (!request.installs || !group->facts[i].is_version_current ||
            !group_has_returned_unchanged(&group->rule, i, request.repeated))
            continue;
        const char *target = runtime_target(agent->runtime);
        const char *name = guard_ask_version_name(agent, target);
        group->rule.members[i].lacks_target =
            !name || would_report_otherwise(group, i, *name ? name : target);
    }
}

bool group_is_blind_to_versions(const struct agent *agent)
{
    const struct agent_group *group = agent->group;
    const struct group_request request = describe_request(agent);
    for (uint32_t i = 0; request.installs && i < group->rule.terms.count; i++) {
        const struct group_member *member = &group->rule.members[i];
        bool looks_alike = !member->lacks_target &&
                           group_has_returned_unchanged(&group->rule, i, request.repeated);
        if (group->facts[i].is_version_current && (member->version == 0 || looks_alike))
            return true;
    }
    return false;
}

void group_note_reboot(struct agent *agent)
{
    if (agent->group)
        agent->group->repeated = group_now();
    agent->node.held_back_by = 0;
}

enum group_telling group_judge_telling(struct agent *agent, const char *target)
{
    const struct agent_group *group = agent->group;
    if (!group || !*target || group->rule.self == GROUP_NOBODY ||
        !group->facts[group->rule.self].is_version_current)
        return GROUP_TELLS_VERSIONS;
    const char *present = group->facts[group->rule.self].version;
    const char *name = *present ? guard_ask_version_name(agent, target) : "";
    if (!name)
        return GROUP_ASKS_VERSION;
    return would_report_otherwise(group, group->rule.self, *name ? name : target)
               ? GROUP_TELLS_VERSIONS
               : GROUP_CANNOT_TELL;
}

struct group_answer group_ask_rule(const struct agent *agent)
{
    const struct group_request request = describe_request(agent);
    return group_decide(&agent->group->rule, &request);
}

/* --- before the turn --- */

/* Returns whether the core would end its node's return for a restart, because no blocks come. That
 * request can be older than the return, if the turn was given back. */
static bool is_return_stalled(const struct coord *core)
{
    const struct coord_memory *m = &core->memory;
    return m->state == COORD_SYNCING && m->errand == ERRAND_REBOOT && !m->trial &&
           core->node.known && core->node.halted;
}

/* A validator that pauses for its turn joins the chain's queue in its window. From then on the slot
 * is no reason to leave a permit unused, or the two might never meet: it waits for that when
 * paused. */
bool group_is_waited_for(const struct agent *agent, enum group_reason reason)
{
    const struct coord_memory *m = &agent->core.memory;
    bool is_queued = m->state == COORD_JOINING || m->state == COORD_WAITING;
    if (agent->group->stop.waits || is_return_stalled(&agent->core))
        return !group_allows(reason);
    if (!agent->turn.started || agent->group->wanted.ms == 0 || !coord_between_turns(m->state))
        return false;
    if (is_queued && group_get_paused_wait_ms(agent) > 0)
        return !group_is_ready(reason);
    return !group_allows(reason);
}

/* Logs what the turn waits for, when that changes. */
static void log_obstacle(struct agent *agent, const struct group_answer *answer)
{
    struct group_answer *told = &agent->group->told;
    if (answer->reason == GROUP_WAIT_LOOK ||
        (answer->reason == told->reason && answer->member == told->member))
        return;
    *told = *answer;
    agent->group->told_at = group_now();
    if (!group_allows(answer->reason))
        agent_say(agent, LEVEL_INFO, "not now: %s", group_describe_answer(agent, answer).sentence);
    else if (answer->reason == GROUP_GO_UNHEALTHY)
        agent_say(agent, LEVEL_INFO, "this node is not healthy, so it need not wait for its group");
}

/* A request keeps its time while the core is suspended, and one from the journal is as old as the
 * agent. A later time would forgive the members that were lost in between. */
bool group_withholds_turn(struct agent *agent)
{
    struct agent_group *group = agent->group;
    const struct coord_memory *m = &agent->core.memory;
    if (!group)
        return false;
    if (!agent->turn.started)
        return true;
    if (m->errand == ERRAND_NONE) {
        group->wanted.ms = group->opened.ms = 0;
        group->told.reason = GROUP_GO;
        agent->node.held_back_by = 0;
        return true;
    }
    if (group->wanted.ms == 0)
        group->wanted = group->opened.ms != 0 ? group->opened : group_now();
    /* A rollback that keeps failing must not hold back the turn that would replace it. */
    bool is_step_running = m->step != STEP_NONE && agent->node.step != STEP_NONE;
    if ((!coord_between_turns(m->state) || is_step_running) && !is_return_stalled(&agent->core))
        return true;
    const struct group_answer answer = group_ask_rule(agent);
    bool waits = group_is_waited_for(agent, answer.reason);
    if (answer.reason == GROUP_WAIT_RELAPSE ||
        (answer.reason == GROUP_WAIT_UNCHANGED && !agent->guard.naming.patch.ready))
        agent->node.held_back_by = answer.member + 1;
    if (waits || group_allows(answer.reason))
        log_obstacle(agent, &answer);
    return waits || (answer.reason == GROUP_GO && has_halted_for_upgrade(agent));
}

bool group_allows_restart(struct agent *agent)
{
    if (agent->group && agent->group->restart_wanted.ms == 0)
        agent->group->restart_wanted = group_now();
    return !agent->group || group_allows(group_ask_rule(agent).reason);
}

int64_t group_get_paused_wait_ms(const struct agent *agent)
{
    if (!agent->group || settings_watches_only(agent->settings) || agent_is_follower(agent))
        return 0;
    return agent->group->rule.terms.count * agent->group->rule.terms.slot_ms;
}

/* --- the stop --- */

void group_begin_stop(struct agent *agent, bool overrules)
{
    struct agent_group *group = agent->group;
    if (!group)
        return;
    bool is_inherited = !group->has_ended_stop && agent->found.kind == JOURNAL_KEPT &&
                        agent->found.memory.step == STEP_STOP;
    if (!guard_is_on_trial(agent))
        group->was_cut =
            group->rule.self != GROUP_NOBODY && group->rule.members[group->rule.self].is_cut;
    group->stop =
        (struct group_stop){.is_open = true,
                            .overrules = overrules,
                            .is_repeated = is_inherited || agent->core.memory.attempts > 0,
                            .passed_as = overrules ? GROUP_GO_UPGRADE : GROUP_GO};
}

/* Returns whether the core has cancelled the turn, or given it up. */
static bool is_stop_called_off(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return !agent_upgrade_has_node(agent) &&
           (m->errand == ERRAND_NONE || m->state != COORD_OFFLINE);
}

/* Returns whether a validator that should wait for its slot while paused is in the set instead.
 * What let it begin without a pause might be over by then. A turn can wait while the chain stands
 * still; the restart of an upgrade was due at certain heights only. */
static bool is_needed_by_chain(const struct agent *agent)
{
    bool is_stalled = agent->core.node.known && agent->core.node.halted;
    return group_get_paused_wait_ms(agent) > 0 && agent_is_ready(agent) && agent_in_set(agent) &&
           (agent_upgrade_has_node(agent) || !is_stalled);
}

/* Returns whether the node has not answered in time, at its own address or at that of the group. */
static bool might_hang(const struct group_watch *rule)
{
    return rule->members[GROUP_OWN].health == GROUP_SILENT &&
           (rule->self == GROUP_NOBODY || rule->members[rule->self].health != GROUP_IN_SYNC);
}

/* Returns what group_check_stop() does. A turn waits here only for its slot. With its hook done,
 * and perhaps out of the set, it must not wait for another member: that can take any time. */
static int64_t judge_stop(const struct agent *agent, const struct group_answer *answer)
{
    const struct agent_group *group = agent->group;
    if (is_stop_called_off(agent))
        return GROUP_STOP_WITHDRAWN;
    if (answer->reason == GROUP_GO_UNHEALTHY || answer->reason == GROUP_GO_UPGRADE)
        return 0;
    if (group->rule.members[GROUP_OWN].look.asked.ms < group->stop.hooks_ended.ms)
        return LOOK_AGAIN_MS; /* the node might be down already */
    if (!group_is_ready(answer->reason) && might_hang(&group->rule))
        return LOOK_AGAIN_MS; /* it soon answers, or is proven to be unhealthy */
    if (!group_is_ready(answer->reason) || has_halted_for_upgrade(agent))
        return GROUP_STOP_WITHDRAWN;
    if (answer->reason == GROUP_WAIT_SLOT && is_needed_by_chain(agent))
        return GROUP_STOP_WITHDRAWN;
    if (answer->reason == GROUP_WAIT_SLOT)
        return answer->wait_ms < SLOT_AGAIN_MS ? answer->wait_ms : SLOT_AGAIN_MS;
    if (answer->reason == GROUP_WAIT_LOOK)
        return LOOK_AGAIN_MS;
    return 0;
}

int64_t group_check_stop(struct agent *agent)
{
    struct agent_group *group = agent->group;
    if (!group)
        return 0;
    struct group_stop *stop = &group->stop;
    if (stop->hooks_ended.ms == 0) {
        stop->hooks_ended = group_now();
        group_look_now(group);
    }
    const struct group_answer answer = group_ask_rule(agent);
    int64_t again_ms = judge_stop(agent, &answer);
    stop->is_withdrawn = again_ms == GROUP_STOP_WITHDRAWN;
    stop->waits = again_ms > 0;
    stop->passed_as = answer.reason;
    if (!stop->waits || answer.reason == GROUP_WAIT_SLOT)
        log_obstacle(agent, &answer);
    return again_ms;
}

bool group_delays_stop(const struct agent *agent)
{
    return agent->group && agent->group->stop.waits;
}

bool group_sees_node_closed(const struct agent *agent)
{
    return agent->group && agent->group->rule.members[GROUP_OWN].health == GROUP_CLOSED;
}

/* Returns whether the node was stopped without a turn in its group. A stop that is repeated finds
 * the node down, which shows nothing of its health. */
static bool is_stop_exempt(const struct group_stop *stop)
{
    return stop->passed_as == GROUP_GO_UPGRADE ||
           (stop->passed_as == GROUP_GO_UNHEALTHY && !stop->is_repeated);
}

int64_t group_note_stopped(struct agent *agent)
{
    struct agent_group *group = agent->group;
    if (!group || !group->stop.is_open || is_stop_exempt(&group->stop))
        return 0;
    group->stop.has_stopped = true;
    return group->rule.terms.gap_ms;
}

bool group_keeps_node_down(const struct agent *agent)
{
    return agent->group && agent->group->stop.has_stopped;
}

bool group_end_stop(struct agent *agent)
{
    struct agent_group *group = agent->group;
    if (!group)
        return false;
    const struct group_request request = describe_request(agent);
    uint32_t rival =
        group->stop.has_stopped ? group_find_rival(&group->rule, &request) : GROUP_NOBODY;
    bool is_withdrawn = group->stop.is_withdrawn || rival != GROUP_NOBODY;
    if (rival != GROUP_NOBODY)
        agent_say(agent, LEVEL_UNUSUAL,
                  "the group's member %.200s might be taking the same version: this node starts "
                  "again as it was, and waits for another turn",
                  group->list.urls[rival].shown);
    if (!is_withdrawn)
        group->restart_wanted.ms = 0;
    group->stop = (struct group_stop){.is_open = false};
    group->has_ended_stop = true;
    group->looked(agent);
    return is_withdrawn;
}
