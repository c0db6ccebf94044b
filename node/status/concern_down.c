/* Detects that the node is down although it should run. That is an emergency until the node answers
 * again, unless planned work explains it (planned.h). */
#include <inttypes.h>

#include "node/driver/remedy.h"
#include "node/home/halt_settings.h"
#include "node/home/databases.h"
#include "node/home/holder.h"
#include "node/home/node_user.h"
#include "node/home/places.h"
#include "node/status/concern.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/upgrade/report.h"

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
    if (agent->follow.halted || vitals_is_halt_proven(&agent->vitals))
        return "the chain makes no new blocks";
    return agent->vitals.run.answers ? "its node shows no new blocks"
                                     : "its node does not answer, so no new blocks are seen";
}

void status_explain_peers(const struct agent *agent, struct problem *problem)
{
    int64_t peers = vitals_count_peers(&agent->vitals);
    if (peers >= 0)
        problem_explain(problem, "it has %" PRId64 " peer%s", peers, peers == 1 ? "" : "s");
}

struct problem status_explain_start(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_NODE_STARTING);
    problem_advise(&problem,
                   advice_add_condition("wait for that, or ", remedy_advise_log(agent->settings)));
    return problem;
}

/* Returns whether the node has not answered for longer than even a replay of blocks may take. */
static bool is_unanswered_for_long(const struct agent *agent)
{
    return vitals_measure_unanswered_ms(&agent->vitals) >=
           SILENT_RETRIES * agent->turn.policy.retry_ms;
}

/* Returns whether the runtime's driver sees that the node is running. */
static bool can_runtime_see_node(const struct agent *agent)
{
    return agent->runtime && runtime_sees_node(agent->runtime);
}

/* Returns whether the node has not answered for long enough to count as down. It gets more time
 * if it is seen running and misses no blocks, because it might be replaying. On a chain that idles,
 * a node that hangs misses none either. */
static bool is_silent_for_too_long(const struct agent *agent)
{
    int64_t retries_ms = GONE_RETRIES * agent->turn.policy.retry_ms,
            missed = vitals_measure_unsigned_ms(&agent->vitals);
    /* an agent that has just been started does not know, and must not wait to find out */
    bool awaited = !agent->turn.started || (agent_is_ready(agent) && agent_in_set(agent));
    int64_t down_ms = vitals_get_limit_ms(&agent->vitals, VITALS_DOWN_LIMIT);
    if (agent->vitals.run.answers || agent->vitals.unanswered_ms == 0)
        return false;
    const bool is_between_turns = coord_between_turns(agent->core.memory.state);
    const bool is_put_out = agent->vitals.facts.role == VITALS_OUT_OF_SET && is_between_turns;
    if (agent_is_follower(agent) || is_put_out) /* no signature shows that it works without RPC */
        return vitals_measure_unanswered_ms(&agent->vitals) >=
               (is_between_turns ? down_ms : retries_ms);
    bool would_misses_show = !agent_may_idle(agent) || guard_is_node_loading(agent);
    if (missed == 0 && ((can_runtime_see_node(agent) && would_misses_show) ||
                        vitals_signs_without_rpc(&agent->vitals)))
        return is_unanswered_for_long(agent);
    return missed >= down_ms || vitals_measure_unanswered_ms(&agent->vitals) >=
                                    (awaited && down_ms < retries_ms ? down_ms : retries_ms);
}

bool status_is_node_worked_on(const struct agent *agent)
{
    /* A node that fails to start again and again still has the old version. */
    const struct coord_memory *m = &agent->core.memory;
    return m->errand != ERRAND_NONE || (m->step != STEP_NONE && m->attempts == 0);
}

/* Returns whether the node runs, and has not had the time of a restart since its start. To advise a
 * further restart then can keep a node that starts slowly from ever coming up. */
static bool is_within_expected_time(const struct agent *agent)
{
    return can_runtime_see_node(agent) && vitals_measure_opening_ms(&agent->vitals) <
                                              settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
}

/* Explains a node that runs, but neither answers nor signs. */
static struct problem explain_hanging_node(const struct agent *agent, bool needs_time)
{
    struct problem problem =
        problem_make(agent_is_follower(agent) ? PROBLEM_NODE_SILENT : PROBLEM_NODE_HANGS);
    if (agent_is_follower(agent))
        problem_explain(&problem, "it is running");
    const struct advice restart =
        advice_add_condition("if it hangs, ", advise_undo_or_restart(agent));
    if (!needs_time) {
        advise_ways_out(agent, ERROR_UNKNOWN, restart, &problem);
        return problem;
    }
    problem_advise(&problem, advice_withhold_if(true, restart));
    problem_advise(&problem, advice_add_condition("it may still be loading its data, so ",
                                                  remedy_advise_log(agent->settings)));
    return problem;
}

/* Explains a node that keeps voting without an answer. No rollback is named, since a proxy can be
 * the cause. */
static struct problem explain_voting_node(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_NODE_VOTES_UNSEEN);
    problem_explain(&problem, "the agent sees no blocks");
    problem_advise(&problem, advice_say("check chain.node, and any proxy before it"));
    problem_advise(&problem, remedy_advise_log(agent->settings));
    return problem;
}

bool status_explain_own_halt(const struct agent *agent, uint64_t shown, struct problem *problem)
{
    char text[FAULT_MAX];
    if (!agent->node.halted ||
        !halt_settings_have_stopped_node(agent->settings, shown, text, sizeof text))
        return false;
    *problem = problem_make_because(PROBLEM_NODE_HALTED, text);
    problem_advise(problem, advise_next_version(agent));
    problem_advise(problem, advice_say("%s%s", problem->step_count > 0 ? "by hand, " : "",
                                       halt_settings_advise(agent->settings, text)));
    return true;
}

/* Returns whether the previous version is being restored, and has not failed yet. The last exit is
 * then that of a different binary, so it says nothing about the one that is installed. */
static bool is_exited_version_replaced(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->step == STEP_RESTORE && m->attempts == 0 && !guard_is_plain_restart(agent);
}

/* Explains that the node is down because of `trouble`, and how to start it. */
static struct problem explain_exited_node(const struct agent *agent, const char *trouble,
                                          const struct node_words *words)
{
    struct problem problem = problem_make(PROBLEM_NODE_DOWN);
    if (status_explain_own_halt(agent, agent->node.facts.shown, &problem))
        return problem;
    if (agent->node.halted) /* the setting has just been removed */
        return problem_make_because(PROBLEM_NODE_HALTED, trouble);
    last_words_explain(&problem, trouble, words);
    if (is_exited_version_replaced(agent)) {
        problem_explain(&problem, "the agent is bringing back the previous version");
        problem_advise(&problem, remedy_advise_log(agent->settings));
        return problem;
    }
    advise_ways_out(agent, words->cause, advise_start(agent), &problem);
    return problem;
}

/* Explains why the start that the agent owes has failed, and how to end its repetitions. */
static struct problem explain_owed_start(const struct agent *agent, const char *trouble,
                                         const struct node_words *words)
{
    struct problem problem = problem_make(PROBLEM_NODE_DOWN);
    problem_explain(&problem, "its start is owed, and is repeated until it succeeds");
    last_words_explain(&problem, trouble, words);
    advise_ways_out(agent, words->cause, remedy_advise_log(agent->settings), &problem);
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "pause", "--reason", "repair"),
                                            "to end the repetitions, which needs no turn"));
    return problem;
}

/* Explains a node that does not answer for no known reason. `out` means that a turn has the
 * validator out of the set. */
static struct problem explain_unreachable_node(const struct agent *agent, bool out)
{
    struct problem problem = problem_make(PROBLEM_NODE_SILENT);
    problem_advise(&problem, advise_looking_outside(agent, last_words_get(agent)->cause));
    problem_advise(&problem, advise_start(agent));
    problem_advise(&problem,
                   advice_add_condition("if it runs, ", runtime_driver(agent->settings)->starts
                                                            ? advise_restart(agent)
                                                            : advice_say("correct chain.node")));
    advise_ways_out(agent, last_words_get(agent)->cause, ADVICE_NONE, &problem);
    if (last_words_get(agent)->rank >= WORDS_ERROR)
        problem_quote(&problem, QUOTE_NODE, last_words_get(agent)->quote);
    if (out && is_unanswered_for_long(agent) && !settings_watches_only(agent->settings) &&
        agent->core.own.status == COORD_IS_PAUSED)
        problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "tx", "unpause", "--force"),
                                                "or return to the set without it"));
    return problem;
}

/* Explains a node that the agent starts as a user who cannot open its data. Returns false if that
 * is not so. */
static bool explain_roots_data(const struct agent *agent, struct problem *problem)
{
    struct fault why;
    struct shell_line chown;
    if (!runtime_driver(agent->settings)->is_parent ||
        !home_explain_roots_data(agent->settings, &why, &chown))
        return false;
    *problem = problem_make(PROBLEM_NODE_DOWN);
    problem_explain(problem, "%s", why.text);
    problem_advise(problem, (struct advice){.command = chown});
    return true;
}

/* Explains a node that might have halted at the agreed height, where no start is safe. */
static struct problem explain_unsafe_start(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_NODE_MAYBE_HALTED);
    problem_advise(&problem, remedy_advise_log(agent->settings));
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "upgrade", "go"),
                                            "if it has halted there, install the new version"));
    problem_advise(&problem,
                   advice_mention(SHELL_LINE("stagger", "reboot"), "otherwise start the old one"));
    return problem;
}

/* Whatever has the databases while the node answers is that node, however its command reads. */
static struct holder find_stray_node(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (!agent->runtime || !home || !agent->vitals.run.answers || can_runtime_see_node(agent))
        return holder_describe(0);
    int pid = databases_find_holder(home);
    return holder_describe(pid == runtime_pid(agent->runtime) ? 0 : pid);
}

bool status_is_node_stray(const struct agent *agent)
{
    return find_stray_node(agent).pid != 0;
}

/* Explains a node that answers and has its databases, although the driver's own has `trouble`.
 * Returns false if that is not so. An operator who reads "down" might start a spare. */
static bool explain_stray_node(const struct agent *agent, const char *trouble,
                               struct problem *problem)
{
    const struct holder holder = find_stray_node(agent);
    if (holder.pid == 0)
        return false;
    *problem = problem_make(PROBLEM_NODE_STRAY);
    problem_explain(problem, "it is %s", holder.text);
    last_words_explain(problem, trouble, last_words_get(agent));
    problem_advise(problem, advice_say("if something else has started it, stop that"));
    problem_advise(problem, remedy_advise_log(agent->settings));
    return true;
}

bool status_explain_node_down(const struct agent *agent, bool lasts, struct problem *problem)
{
    if (agent->node.agreed.is_start_unsafe && !agent_is_in_maintenance(agent)) {
        *problem = explain_unsafe_start(agent);
        return true;
    }
    /* The message of the node's last exit stays the cause while it is started again and again. */
    enum coord_state state = agent->core.memory.state;
    const char *trouble = agent->runtime ? agent->node.trouble : "";
    bool out = agent->turn.started && state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    bool is_owed =
        owner_repeats_start(&agent->owner) && !agent->node.halted && !can_runtime_see_node(agent);
    /* A driver that is the node's parent repeats the start itself, and has the later reason. */
    const struct node_words *words = last_words_get(agent);
    if (is_owed && !(*trouble && runtime_traits(agent->runtime)->is_parent)) {
        trouble = *agent->node.restart.failure ? agent->node.failure : "";
        words = *trouble ? &agent->guard.last_words.of_failure : words;
    }
    if (!*trouble && vitals_is_crashing(&agent->vitals))
        trouble = agent->guard.cause.last_exit;
    /* A stop does not reach a stray node, so it explains nothing about that. */
    if (!lasts && agent->node.step == STEP_STOP && *agent->node.trouble &&
        explain_stray_node(agent, trouble, problem))
        return true;
    if (!agent_node_is_meant_to_run(agent) || planned_explains_absence(agent) ||
        ((lasts || !*trouble) && !is_silent_for_too_long(agent)))
        return false;
    /* Between the tries of a turn's start, only the step has the reason. */
    if (!*trouble && agent->core.memory.step == STEP_START && !can_runtime_see_node(agent))
        trouble = agent->node.failure;
    if (*trouble && !agent->node.halted &&
        (explain_stray_node(agent, trouble, problem) || explain_roots_data(agent, problem)))
        return true;
    if (is_owed)
        *problem = explain_owed_start(agent, trouble, words);
    else if (*trouble)
        *problem = explain_exited_node(agent, trouble, words);
    else if (vitals_is_starting(&agent->vitals) &&
             (can_runtime_see_node(agent) || !planned_is_overdue(agent)))
        *problem = status_explain_start(agent);
    else if (vitals_is_signing_unseen(&agent->vitals))
        *problem = explain_voting_node(agent);
    else if (guard_is_node_loading(agent) || is_within_expected_time(agent))
        *problem = explain_hanging_node(agent, true);
    else if (can_runtime_see_node(agent) && !out && !is_unanswered_for_long(agent))
        *problem = explain_hanging_node(agent, false);
    else
        *problem = explain_unreachable_node(agent, out);
    return true;
}

bool status_explain_silent_node(const struct agent *agent, struct problem *problem)
{
    const struct vitals *vitals = &agent->vitals;
    if (status_explain_node_down(agent, false, problem))
        return problem->code != PROBLEM_NODE_STARTING;
    const bool is_silent = !vitals->run.answers && !vitals_signs_without_rpc(vitals) &&
                           !vitals_is_node_voting(vitals) &&
                           vitals_measure_unanswered_ms(vitals) > 0;
    const bool has_lasted =
        vitals->outage.was_critical ||
        vitals_measure_unanswered_ms(vitals) >= vitals_get_limit_ms(vitals, VITALS_DOWN_LIMIT);
    if (!is_silent || !has_lasted || !agent_node_is_meant_to_run(agent) ||
        planned_explains_absence(agent) || vitals_is_starting(&agent->vitals))
        return false;
    *problem = can_runtime_see_node(agent)
                   ? explain_hanging_node(agent, guard_is_node_loading(agent) ||
                                                     is_within_expected_time(agent))
                   : explain_unreachable_node(agent, false);
    return true;
}
