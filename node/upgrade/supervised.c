/* Adds what the switch at a height needs if systemd, Docker or the operator's commands keep the
 * node running, and not the agent. Such a node can be down because its operator has stopped it,
 * and then stays so. One that the agent has stopped is started by no one else. */
#include "node/guard/guard.h"
#include "node/home/databases.h"
#include "node/upgrade/internal.h"
#include "node/vitals/writer.h"

#define EXIT_COUNTS_MS 10000 /* a node that was restarted after an exit might exit again */

/* Returns whether a node that only the operator's commands know is gone: its RPC is closed, and no
 * process holds its databases. command.health is asked seldom, so it counts only for a node that
 * has not answered since its start, nor logged that it needs the upgrade. One that keeps exiting for
 * that can be up at each check. Only the locks tell it from a new version that was started by hand,
 * and migrates. */
static bool has_unseen_node_exited(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const char *home = agent->upgrade->program.tree.home;
    bool keeps_exiting = agent->guard.needed.height > 0 && databases_can_see_locks(home);
    bool might_be_starting = vitals->run.answered_ms == 0 && !keeps_exiting &&
                             (vitals->process.state == VITALS_PROCESS_UP ||
                              vitals_measure_watched_run_ms(vitals) < OPENING_MS);
    return vitals->run.is_application_silent && !might_be_starting && !databases_are_locked(home);
}

/* Returns whether the driver has seen the node exit by itself, and it has not run for long
 * since. */
static bool has_seen_node_exited(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    bool is_own_start = vitals->run.origin == VITALS_BY_AGENT && !vitals->run.is_exit_counted;
    int64_t exited_ms =
        vitals->exits.without_answer > 0 && !is_own_start ? vitals->exits.times_ms[0] : 0;
    if (agent->vitals.process.has_exited)
        return true;
    if (exited_ms == 0 || agent->vitals.process.state == VITALS_PROCESS_DOWN)
        return false;
    return zclock_mono() - exited_ms < EXIT_COUNTS_MS || !runtime_sees_node(agent->runtime);
}

enum height_node supervised_classify_node(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    bool is_unseen = runtime_traits(agent->runtime)->runs_commands;
    bool is_down = vitals->process.state == VITALS_PROCESS_DOWN;
    if (vitals_has_fresh_heights(vitals) && !vitals->run.is_application_silent &&
        (is_unseen || !is_down))
        return HEIGHT_NODE_ANSWERS;
    if (is_down && agent_turn_cannot_start(agent))
        return HEIGHT_NODE_ENDS;
    bool has_exited = is_unseen ? has_unseen_node_exited(agent) : has_seen_node_exited(agent);
    return has_exited ? HEIGHT_NODE_ENDS : HEIGHT_NODE_UNKNOWN;
}

/* Returns whether only upgrade-info.json suggests that the node has not passed its height long
 * ago. That file stays for good, and this agent has no record of upgrades that others have
 * installed. */
static bool might_be_past(const struct agent *agent)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    uint64_t height = facts->asked.height;
    bool is_expected = facts->planned.height == height ||
                       (uint64_t)agent->upgrade->open.height == height || facts->by_hand;
    return !is_expected && !facts->says_so && facts->signed_to + 1 < height;
}

void supervised_add_facts(struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    struct height_facts *facts = &agent->upgrade->at_height.facts;
    bool has_exited =
        runtime_traits(agent->runtime)->runs_commands
            ? vitals_is_signer_away(&agent->vitals) /* only the log shows that it was not stopped */
            : agent->vitals.process.state == VITALS_PROCESS_DOWN &&
                  agent->vitals.process.has_exited;
    /* The end of a maintenance starts no node that an upgrade has. */
    bool is_left_down = agent->guard.signing.was_stopped && !agent_is_in_maintenance(agent) &&
                        agent->vitals.process.state == VITALS_PROCESS_DOWN;
    facts->needs_start =
        life_awaits_upgrade(life) &&
        (!life->has_started || is_left_down || (facts->node == HEIGHT_NODE_ENDS && has_exited));
    facts->might_be_past = might_be_past(agent);
    /* Without a tree nothing shows that an old plan was installed, so a halt-height long after it
     * must not make it due. */
    uint64_t last = facts->shown > facts->signed_to ? facts->shown : facts->signed_to;
    if (agent->upgrade->program.kind != VERSIONS_IN_TREE && facts->asked.height + 1 < last)
        facts->halted = false;
}
