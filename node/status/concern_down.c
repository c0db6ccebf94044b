/* Detects that the node is down although it should run. That is an emergency until the node answers
 * again, unless planned work explains it (planned.h). */
#include <inttypes.h>

#include "node/driver/remedy.h"
#include "node/home/databases.h"
#include "node/home/holder.h"
#include "node/home/node_user.h"
#include "node/home/places.h"
#include "node/status/concern.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/status/symptoms.h"
#include "node/guard/guard.h"
#include "node/guard/unseen.h"
#include "node/guard/witness.h"
#include "node/upgrade/situation.h"

/* In multiples of limits.retry: the same for a node that is out of the set and has just been
 * started, and for one that replays blocks. */
#define GONE_RETRIES 4
#define SILENT_RETRIES 120

bool status_does_upgrade_fail_alone(const struct agent *agent)
{
    struct upgrade_report upgrade;
    if (!agent_node_or_chain_is_upgrading(agent))
        return false;
    report_collect(agent, &upgrade);
    bool continues = upgrade.facts.course != COURSE_UNSEEN;
    report_release(&upgrade);
    return continues;
}

const char *status_describe_stillness(const struct agent *agent)
{
    if (status_does_upgrade_fail_alone(agent))
        return "the chain continues without its node";
    if (agent->follow.halted || guard_is_halt_proven(agent))
        return "the chain makes no new blocks";
    return status_node_answers(agent) ? "its node shows no new blocks"
                                      : "its node does not answer, so no new blocks are seen";
}

const char *status_describe_peers(const struct agent *agent, char text[STATUS_PEERS_MAX])
{
    int64_t peers = witness_count_peers(agent);
    *text = '\0';
    if (peers >= 0)
        snprintf(text, STATUS_PEERS_MAX, "; it has %" PRId64 " peer%s", peers,
                 peers == 1 ? "" : "s");
    return text;
}

struct advice advise_on_starting_node(const struct agent *agent)
{
    const struct advice log = remedy_advise_log(agent->settings);
    struct advice advice = {.remedy = log.remedy};
    text_fit(advice.text, sizeof advice.text,
             "its node is starting, and has not opened its RPC yet: wait for that; %s", log.text);
    return advice;
}

/* Returns whether the node has not answered for longer than even a replay of blocks may take. */
static bool is_unanswered_for_long(const struct agent *agent)
{
    return status_measure_unanswered_ms(agent) >= SILENT_RETRIES * agent->turn.policy.retry_ms;
}

/* Returns whether the runtime's driver sees that the node is running. */
static bool can_runtime_see_node(const struct agent *agent)
{
    return agent->runtime && runtime_sees_node(agent->runtime);
}

/* Returns whether the node has not answered for long enough to count as down. It gets more time
 * if it is seen running and misses no blocks, because it might be replaying. On a chain that idles,
 * a node that hangs misses none either. */
static bool is_node_down(const struct agent *agent)
{
    int64_t retries_ms = GONE_RETRIES * agent->turn.policy.retry_ms,
            missed = status_measure_unsigned_ms(agent);
    /* an agent that has just been started does not know, and must not wait to find out */
    bool awaited = !agent->turn.started || (agent_is_ready(agent) && agent_in_set(agent));
    if (status_node_answers(agent) || agent->node.gone_ms == 0)
        return false;
    if (agent_is_follower(agent)) /* no signature shows that it works without its RPC */
        return status_measure_unanswered_ms(agent) >=
               (coord_between_turns(agent->core.memory.state) ? SYMPTOM_GONE_MS : retries_ms);
    bool would_misses_show = !agent_may_idle(agent) || agent->alarm.is_loading;
    if (missed == 0 &&
        ((can_runtime_see_node(agent) && would_misses_show) || status_signs_without_rpc(agent)))
        return is_unanswered_for_long(agent);
    return missed >= SYMPTOM_GONE_MS ||
           status_measure_unanswered_ms(agent) >=
               (awaited && SYMPTOM_GONE_MS < retries_ms ? SYMPTOM_GONE_MS : retries_ms);
}

bool status_is_node_worked_on(const struct agent *agent)
{
    /* A node that fails to start again and again still has the old version. */
    const struct coord_memory *m = &agent->core.memory;
    return m->errand != ERRAND_NONE || (m->step != STEP_NONE && m->attempts == 0);
}

/* Advises on a node that runs, but neither answers nor signs. */
static struct advice advise_on_hanging_node(const struct agent *agent)
{
    const struct advice mend = advise_undo_or_restart(agent),
                        log = remedy_advise_log(agent->settings);
    bool can_mend = shell_has_command(&mend.remedy) && !agent->alarm.is_loading;
    struct advice advice = {.remedy = can_mend ? mend.remedy : log.remedy};
    text_fit(advice.text, sizeof advice.text,
             "its node is running, but %s: if it hangs, %s; it may still be "
             "loading its data: %s",
             agent_is_follower(agent) ? "does not answer" : "neither answers nor signs", mend.text,
             log.text);
    return advice;
}

/* Advises on a node that keeps voting without an answer. No rollback is named, since a proxy can be
 * the cause. */
static struct advice advise_on_voting_node(const struct agent *agent)
{
    const struct advice log = remedy_advise_log(agent->settings);
    struct advice advice = {.remedy = log.remedy};
    text_fit(advice.text, sizeof advice.text,
             "its node keeps voting, but does not answer, so the agent sees no blocks: check "
             "chain.node, and any proxy before it; %s",
             log.text);
    return advice;
}

/* Explains that the node is down because of `trouble`, and how to start it. If its own settings
 * have halted it, `trouble` already says what to do. */
static struct advice advise_on_exited_node(const struct agent *agent, const char *trouble)
{
    const struct advice next =
        agent->node.halted ? advise_next_version(agent) : advise_start(agent);
    struct advice advice = {.remedy = next.remedy};
    const char *cure = situation_advise_on_exit(trouble), *last_exit = agent->guard.cause.last_exit;
    if (!*cure && guard_is_crashing(agent) && *situation_advise_on_exit(last_exit)) {
        trouble = last_exit; /* only the node's log has its error */
        cure = situation_advise_on_exit(last_exit);
    }
    text_fit(advice.text, sizeof advice.text, "its node is down: %.*s%s%s%s",
             agent->node.halted ? FAULT_MAX : 250, trouble, cure, *next.text ? "; " : "",
             next.text);
    return advice;
}

/* Explains why the start that the agent owes has failed, and how to end its repetitions. */
static struct advice advise_on_owed_start(const struct agent *agent, const char *trouble)
{
    const struct advice log = remedy_advise_log(agent->settings);
    struct advice advice = {.remedy = log.remedy};
    text_fit(advice.text, sizeof advice.text,
             "its node is down: %.250s%s; its start is owed, and is repeated until it succeeds; "
             "`stagger pause --reason repair` ends that, and needs no turn; %s",
             trouble, situation_advise_on_exit(trouble), log.text);
    return advice;
}

/* Advises on a node that does not answer for no known reason. `out` means that a turn has the
 * validator out of the set. */
static struct advice advise_on_unreachable_node(const struct agent *agent, bool out)
{
    const struct advice start = advise_start(agent), restart = advise_restart(agent);
    struct advice advice = {.remedy =
                                shell_has_command(&start.remedy) ? start.remedy : restart.remedy};
    bool can_leave_it = out && is_unanswered_for_long(agent) &&
                        !settings_watches_only(agent->settings) &&
                        agent->core.own.status == COORD_IS_PAUSED;
    text_fit(
        advice.text, sizeof advice.text, "its node does not answer: %s; if it runs, %s%s",
        start.text, runtime_driver(agent->settings)->starts ? restart.text : "correct chain.node",
        can_leave_it ? ", or `stagger tx unpause --force` to return to the set without it" : "");
    return advice;
}

/* Advises on a node that the agent starts as a user who cannot open its data. Returns false if that
 * is not so. */
static bool advise_on_roots_data(const struct agent *agent, struct advice *advice)
{
    struct fault why;
    if (!runtime_driver(agent->settings)->is_parent ||
        !home_explain_roots_data(agent->settings, &why, &advice->remedy))
        return false;
    text_fit(advice->text, sizeof advice->text, "its node is down: %s", why.text);
    return true;
}

/* Whatever has the databases while the node answers is that node, however its command reads. */
static struct holder find_stray_node(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (!agent->runtime || !home || !status_node_answers(agent) || can_runtime_see_node(agent))
        return holder_describe(0);
    int pid = databases_find_holder(home);
    return holder_describe(pid == runtime_pid(agent->runtime) ? 0 : pid);
}

bool status_is_node_stray(const struct agent *agent)
{
    return find_stray_node(agent).pid != 0;
}

/* Advises on a node that answers and has its databases, although the driver's own has `trouble`.
 * Returns false if that is not so. An operator who reads "down" might start a spare. */
static bool advise_on_stray_node(const struct agent *agent, const char *trouble,
                                 struct advice *advice)
{
    const struct holder holder = find_stray_node(agent);
    if (holder.pid == 0)
        return false;
    const struct advice log = remedy_advise_log(agent->settings);
    advice->remedy = log.remedy;
    text_fit(advice->text, sizeof advice->text,
             "its node runs, but the driver does not see it: it is %s. If something else has "
             "started it, stop that; %s. The driver reports: %.250s",
             holder.text, log.text, trouble);
    return true;
}

bool status_explain_node_down(const struct agent *agent, bool lasts, struct advice *advice)
{
    /* The message of the node's last exit stays the cause while it is started again and again. */
    enum coord_state state = agent->core.memory.state;
    const char *trouble = agent->runtime ? agent->node.trouble : "";
    bool out = agent->turn.started && state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    bool is_owed =
        owner_repeats_start(&agent->owner) && !agent->node.halted && !can_runtime_see_node(agent);
    /* A driver that is the node's parent repeats the start itself, and has the later reason. */
    if (is_owed && !(*trouble && runtime_traits(agent->runtime)->is_parent))
        trouble = agent->node.restart.failure;
    if (!*trouble && guard_is_crashing(agent))
        trouble = agent->guard.cause.last_exit;
    /* A stop does not reach a stray node, so it explains nothing about that. */
    if (!lasts && agent->node.step == STEP_STOP && *agent->node.trouble &&
        advise_on_stray_node(agent, trouble, advice))
        return true;
    if (!status_is_meant_to_run(agent) || planned_explains_absence(agent) ||
        ((lasts || !*trouble) && !is_node_down(agent)))
        return false;
    /* Between the tries of a turn's start, only the step has the reason. */
    if (!*trouble && agent->core.memory.step == STEP_START && !can_runtime_see_node(agent))
        trouble = agent->node.failure;
    if (*trouble && !agent->node.halted &&
        (advise_on_stray_node(agent, trouble, advice) || advise_on_roots_data(agent, advice)))
        return true;
    if (agent->node.agreed.is_start_unsafe)
        *advice = (struct advice){
            .text = "its node does not answer, and might have halted at the agreed height: if its "
                    "log ends there, `stagger upgrade go` installs the new version; "
                    "otherwise `stagger reboot` starts the old one",
            .remedy = remedy_advise_log(agent->settings).remedy};
    else if (is_owed)
        *advice = advise_on_owed_start(agent, trouble);
    else if (*trouble)
        *advice = advise_on_exited_node(agent, trouble);
    else if (status_is_node_starting(agent) &&
             (can_runtime_see_node(agent) || !planned_is_overdue(agent)))
        *advice = advise_on_starting_node(agent);
    else if (unseen_is_node_signing(agent))
        *advice = advise_on_voting_node(agent);
    else if (agent->alarm.is_loading ||
             (can_runtime_see_node(agent) && !out && !is_unanswered_for_long(agent)))
        *advice = advise_on_hanging_node(agent);
    else
        *advice = advise_on_unreachable_node(agent, out);
    return true;
}
