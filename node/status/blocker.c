/* Finds the one reason why the agent makes no progress, and whether new blocks alone will lift
 * it. */
#include <inttypes.h>
#include <string.h>

#include "node/feed/turns.h"
#include "node/group/group.h"
#include "node/status/follower.h"
#include "node/status/status.h"
#include "node/notify/alerts.h"
#include "node/upgrade/upgrade.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/guard/witness.h"
#include "node/runtime/start_obstacle.h"
#include "node/state/permit.h"
#include "node/status/planned.h"

#define SET(reason) (UINT64_C(1) << (reason))

/* The next blocks remove these reasons by themselves. */
static const uint64_t transient_reasons = SET(REASON_STAND_BACK) | SET(REASON_SPACING) |
                                          SET(REASON_RECHECK) | SET(REASON_RECOVERING) |
                                          SET(REASON_WOULD_WITHHOLD);
/* These prevent a turn whatever the draw says. */
static const uint64_t blocking_reasons =
    SET(REASON_HOLD) | SET(REASON_FROZEN) | SET(REASON_STORE) | SET(REASON_CATCHING_UP) |
    SET(REASON_NOT_MEMBER) | SET(REASON_NO_YES_VOTE) | SET(REASON_WINDOW) |
    SET(REASON_PEERS_AHEAD) | SET(REASON_PEERS_CONFLICT) | SET(REASON_PEERS_FAILED) |
    SET(REASON_DOMAIN) | SET(REASON_HOURS) | SET(REASON_ALERT);
/* These refusals of the core explain why this validator is out of the set. */
static const uint64_t out_of_set_reasons = SET(REASON_JAILED) | SET(REASON_TRUSTEES) |
                                           SET(REASON_BY_HAND) | SET(REASON_BY_UPGRADE) |
                                           SET(REASON_CATCHING_UP) | SET(REASON_FUNDS);
/* The next draws give these answers too, as long as nothing else changes. */
static const uint64_t lasting_draw_reasons =
    SET(VIEW_NOT_MEMBER) | SET(VIEW_TOO_MANY_JOINS) | SET(VIEW_SILENT) | SET(VIEW_TOO_HEAVY);
/* With these answers, the draw does not count this validator's join yet. */
static const uint64_t not_yet_drawn_reasons =
    SET(VIEW_NO_JOIN) | SET(VIEW_PAUSED_SINCE) | SET(VIEW_OLD_ROUND) | SET(VIEW_USED_UP);

static const struct agent_reason nothing = {.code = NULL};

/* --- in the core's words --- */

/* Says what is wrong with the node, where the core says only that it is not in sync. */
static struct agent_reason explain_node_state(const struct agent *agent, const char *code)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const struct coord_node *node = &agent->core.node;
    if ((!node->known || !node->reachable) && vitals_signs_without_rpc(&agent->vitals))
        return reason_format(code, true,
                             "this node signs, but does not answer in time: check chain.node, and "
                             "the node's RPC");
    if (!node->known || !node->reachable)
        return reason_format(code, true,
                             "this node does not answer: start it, or correct chain.node");
    if (!node->key_matches && agent->feed &&
        memcmp(agent->vitals.run.status.address, untold, sizeof untold) == 0)
        return reason_format(code, false,
                             "this node shows blocks, but not yet which key it signs with");
    if (!node->key_matches)
        return reason_format(
            code, true, "this node signs with a different key: check [account] and chain.node");
    uint64_t lag = height_before(height_at(vitals_find_head(&agent->vitals)),
                                 vitals_get_height(&agent->vitals))
                       .n;
    if (guard_judge_health(agent).is_alone)
        return reason_format(code, true,
                             "this node has no peers to catch up from: check that its sentries or "
                             "other peers run");
    if (vitals_is_sync_stalled(&agent->vitals))
        return reason_format(code, true, "this node's sync has stalled at block %" PRIu64,
                             vitals_get_height(&agent->vitals));
    if (node->lag == 0 || (agent->feed && lag == 0))
        return reason_format(code, true,
                             "this node is catching up; the agent continues once it is in sync");
    return reason_format(
        code, true, "this node is %" PRIu64 " blocks behind%s; the agent waits for it",
        agent->feed ? lag : node->lag, node->catching_up ? " and catching up" : "");
}

/* Says what a validator still needs to return, after the chain has paused it at an upgrade for its
 * missing YES. */
static struct agent_reason explain_pause_by_upgrade(const struct agent *agent, bool lasts)
{
    const struct settings *settings = agent->settings;
    bool installed = agent->core.own.upgraded && !*agent->node.missed;
    bool by_hand = settings_choice(settings, SETTING_UPGRADE_MODE) == UPGRADE_OFF ||
                   !runtime_driver(settings)->starts;
    const struct advice step =
        by_hand ? advice_say("install it by hand") : advise_on_passed_upgrade(agent);
    struct agent_reason why = reason_format(
        coord_reason_code(REASON_BY_UPGRADE), lasts,
        "the chain paused this validator at an upgrade because it had not voted YES; it returns by "
        "itself once its node %s%s",
        installed ? "is in sync" : "runs that version: ",
        installed ? "" : advice_describe(step).text);
    if (!installed)
        why.steps[0] = step;
    return why;
}

/* Writes why a turn waits before a plan's height. Returns false if the plan has a time. */
static bool explain_close_height(const struct agent *agent, char *text, size_t size)
{
    const struct coord *core = &agent->core;
    struct coord spared = *core;
    spared.plan.busy_ms = 0;
    if (core->plan.height.n == 0)
        return false;
    if (core->plan.busy_ms > 0 && agent_is_ready(agent) &&
        !coord_is_height_too_close(&spared, agent_view(agent))) {
        snprintf(text, size,
                 "the upgrade at height %" PRIu64 ", %" PRIu64
                 " blocks ahead, cannot spare this validator, and other people's transactions "
                 "could bring that height before the turn is over; the turn waits until more "
                 "validators are ready, or until after the upgrade",
                 core->plan.height.n, height_before(core->plan.height, core->head.n).n);
        return true;
    }
    snprintf(text, size,
             "a turn would not be finished before the upgrade at height %" PRIu64 ", %" PRIu64
             " blocks ahead: its own transactions make blocks, and the chain could halt there "
             "without this validator; turns start again after the upgrade",
             core->plan.height.n, height_before(core->plan.height, core->head.n).n);
    return true;
}

/* Returns the command that the core's sentence for this reason recommends, or an empty one. */
static struct shell_line find_core_remedy(enum coord_reason reason)
{
    switch (reason) {
    case REASON_HOLD:
        return SHELL_LINE("stagger", "unhold");
    case REASON_FROZEN:
        return SHELL_LINE("stagger", "unfreeze");
    case REASON_BY_HAND:
    case REASON_AT_WORK:
        return SHELL_LINE("stagger", "unpause");
    default:
        return (struct shell_line){.count = 0};
    }
}

/* Builds a reason from a problem. `lasts` means that new blocks alone do not remove it. */
static struct agent_reason make_reason_from_problem(const char *code, bool lasts,
                                                    struct problem problem)
{
    struct agent_reason why = {.code = code, .lasts = lasts, .problem = problem.code};
    char headline[PROBLEM_HEADLINE_MAX];
    memcpy(why.steps, problem.steps, problem.step_count * sizeof *why.steps);
    text_fit(why.sentence, sizeof why.sentence, "%s", problem_describe(problem).text);
    problem_write_headline(problem.code, problem.subject, false, headline);
    text_fit(why.cause, sizeof why.cause, "%s%s%s", headline, *headline && *problem.why ? ": " : "",
             problem.why);
    return why;
}

/* Returns the sentence and the remedy for a reason of the core, with details where the agent knows
 * more than the core. */
static struct agent_reason explain_reason(const struct agent *agent, enum coord_reason reason,
                                          bool lasts)
{
    struct agent_reason why = {.code = coord_reason_code(reason), .lasts = lasts};
    struct problem problem;
    if (reason == REASON_BY_UPGRADE)
        return explain_pause_by_upgrade(agent, lasts);
    if (reason == REASON_TRUSTEES)
        return make_reason_from_problem(why.code, lasts, status_explain_trustees(agent));
    if (reason == REASON_JAILED || reason == REASON_NOT_MEMBER)
        return make_reason_from_problem(why.code, lasts, status_explain_reason(agent, reason));
    if ((reason == REASON_FUNDS && status_explain_funds_for_turn(agent, &problem)) ||
        (reason == REASON_NO_YES_VOTE && status_explain_vote(agent, &problem)))
        return make_reason_from_problem(why.code, lasts, problem);
    if ((reason == REASON_ALERT && alerts_explain_block(agent->alerts, why.sentence, FAULT_MAX)) ||
        (reason == REASON_WINDOW && explain_close_height(agent, why.sentence, FAULT_MAX)))
        return why;
    snprintf(why.sentence, sizeof why.sentence, "%s", coord_reason_sentence(reason));
    why.steps[0].command = find_core_remedy(reason);
    why.problem = reason == REASON_FROZEN ? PROBLEM_TURNS_FROZEN : PROBLEM_NONE;
    return why;
}

/* Converts the core's reason into one with a sentence and a remedy. Its code is NULL for
 * REASON_NONE. */
static struct agent_reason explain_core_refusal(const struct agent *agent, enum coord_reason reason)
{
    const char *code = coord_reason_code(reason);
    bool lasts = !(transient_reasons >> reason & 1);
    if (reason == REASON_NONE)
        return nothing;
    if (reason == REASON_CATCHING_UP && agent->core.node.known)
        return explain_node_state(agent, code);
    if (reason == REASON_RECOVERING && agent->vitals.run.why_silent[0])
        return reason_format(code, lasts, "%.300s; start the node, or correct chain.node",
                             agent->vitals.run.why_silent);
    return explain_reason(agent, reason, lasts);
}

/* Returns the reason for waiting while no blocks come: this node's upgrade, a halt for an upgrade,
 * or a chain that has stopped. */
static struct agent_reason explain_no_blocks(const struct agent *agent)
{
    bool ours = agent_node_is_upgrading(agent);
    if ((ours && agent->core.node.catching_up) ||
        status_does_upgrade_fail_alone(agent)) /* the others may have gone on */
        return reason_format("upgrade", true, "this node has not finished its upgrade yet");
    if (agent->follow.halted)
        return reason_format("upgrade", true, "the chain has halted for an upgrade");
    return reason_format("still", true, "%s; the agent waits for one",
                         status_describe_stillness(agent));
}

/* Returns whether the chain has refused the last transaction, and its error is known. */
static bool was_transaction_refused(const struct agent *agent)
{
    return agent->core.memory.flight.refused && agent->send.trouble[0];
}

/* --- in the queue --- */

struct agent_reason status_explain_no_permit(const struct draw *d, enum view_reason reason,
                                             uint32_t rank)
{
    const char *code = view_reason_code(reason);
    bool lasts = lasting_draw_reasons >> reason & 1;
    if (reason == VIEW_BEYOND_BUDGET && d->permits == 0)
        return reason_advise(
            reason_format(code, lasts,
                          "this validator cannot be spared now: it is number %u of %u in the queue",
                          rank + 1, d->candidates),
            advice_mention(SHELL_LINE("stagger", "turns"), "see what limits the draw"));
    if (reason == VIEW_BEYOND_BUDGET)
        return reason_format(code, lasts,
                             "others are ahead: it is number %u of %u in the queue, and %u can go "
                             "down now",
                             rank + 1, d->candidates, d->permits);
    return reason_format(code, lasts, "epoch %" PRIu64 ": %s", d->epoch.n,
                         view_reason_sentence(reason));
}

/* Returns why a validator that waits for its turn on an ordinary Cosmos SDK chain may not stop its
 * node yet: an obstacle that the core sees, or else the lack of a permit. The code is NULL if it
 * may. */
static struct agent_reason explain_wait_in_open_draw(const struct agent *agent)
{
    enum coord_reason against = coord_may_stop(&agent->core, agent_view(agent));
    return against != REASON_NONE ? explain_core_refusal(agent, against)
                                  : permit_decide(agent, agent->core.memory.expected_ms).why;
}

/* Returns why a validator in the queue may not pause yet: an obstacle such as a hold or an alert,
 * no permit in this epoch's draw, or what keeps it from using its permit. The code is NULL if it
 * may. */
static struct agent_reason explain_wait_in_queue(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    const struct draw *d = agent_draw(agent);
    enum coord_reason against = coord_may_join(&agent->core, view);
    uint32_t rank;
    if (blocking_reasons >> against & 1)
        return explain_core_refusal(agent, against);
    if (!d)
        return reason_format("no-draw", false, "the chain is too young for a first draw");
    enum view_reason reason = view_reason(view, d, agent->core.self, &rank);
    if (reason == VIEW_PERMIT && !view_empty_blocks(view) && !d->rechecked)
        return reason_format("recheck", false,
                             "this validator has a permit, and uses it with the next block");
    if (reason == VIEW_PERMIT)
        return explain_core_refusal(agent, coord_may_pause(&agent->core, view, d, rank));
    if (not_yet_drawn_reasons >> reason & 1)
        return reason_format("next-draw", false,
                             "the next draw is the first that counts this join");
    const struct agent_reason why = status_explain_no_permit(d, reason, rank);
    return reason == VIEW_BEYOND_BUDGET ? permit_name_shortage(agent, d, why) : why;
}

/* --- out of the set, and returning --- */

#define TAKEN_MS 15000 /* in which a transaction that a node has taken causes a block */
#define AGAIN_MAX (TURNS_TIME_MAX + 20)

/* Writes "; tried again at 07:00:30 UTC", or "". It is a fixed time, because watchers
 * are shown each new sentence. */
static const char *format_retry_time(struct instant at, char text[AGAIN_MAX])
{
    char time[TURNS_TIME_MAX];
    const char *clock = at.ms != INSTANT_NEVER.ms ? strchr(turns_time(at, time), 'T') : NULL;
    *text = '\0';
    if (clock)
        snprintf(text, AGAIN_MAX, "; tried again at %.8s UTC", clock + 1);
    return text;
}

/* Returns why the stop, install, start or restore of the node has not ended: it has failed, it
 * waits for an upgrade or for double_sign_check_height, or it has taken longer than hooks.timeout.
 * Otherwise the code is NULL. */
static struct agent_reason explain_step_delay(const struct agent *agent)
{
    static const char *const steps[] = {"", "stopping", "installing a version on", "starting",
                                        "restoring"};
    const struct agent_node *node = &agent->node;
    enum coord_step_kind step = agent->core.memory.step;
    int64_t since_ms = zclock_mono() - node->step_ms;
    char again[AGAIN_MAX];
    if (step == STEP_NONE)
        return nothing;
    if (step == STEP_STOP && node->lapsed_ms > 0 && agent_is_follower(agent))
        return permit_decide(agent, agent->core.memory.expected_ms).why;
    if (agent->core.again.ms != INSTANT_NEVER.ms) {
        struct agent_reason why =
            reason_format("step", true, "%s the node has failed%s%.200s%s", steps[step],
                          *node->failure ? ": " : "", last_words_describe_failure(agent).text,
                          format_retry_time(agent->core.again, again));
        text_fit(why.cause, sizeof why.cause, "%s the node has failed", steps[step]);
        return why;
    }
    if (agent->owner.wanted[CAUSE_TURN] != WANT_NOTHING && agent_upgrade_has_node(agent))
        return reason_format("upgrade", true,
                             "an upgrade is using the node; the turn continues after the upgrade");
    if (node->early_blocks > 0)
        return reason_format("early", false,
                             "the node starts %" PRIu64 " blocks from now, since it would exit "
                             "before (double_sign_check_height)",
                             node->early_blocks);
    if (since_ms < settings_ms(agent->settings, SETTING_HOOKS_TIMEOUT))
        return nothing;
    return reason_format("step", true, "%s the node has taken %" PRId64 "m so far: %.250s",
                         steps[step], since_ms / 60000,
                         *node->text ? node->text : "its log may show why");
}

/* Returns why the validator has not returned to the set yet. */
static struct agent_reason explain_return_delay(const struct agent *agent,
                                                const struct validator_status *status)
{
    const struct coord_node *node = &agent->core.node;
    enum coord_reason told = agent->core.told;
    char time[TURNS_TIME_MAX], again[AGAIN_MAX];
    if (told == REASON_JAILED || told == REASON_TRUSTEES)
        return explain_core_refusal(agent, told);
    if (status->still)
        return explain_no_blocks(agent);
    if (status_get_inactive_ms(agent) > 0)
        return reason_format(
            "inactive", false,
            "the chain made this validator INACTIVE because it missed blocks, and allows its "
            "return from %s; the agent does that by itself: keep the node running",
            turns_time(agent->core.own.inactive_until, time));
    if (was_transaction_refused(agent))
        return reason_format("send", true, "%.250s%s", agent->send.trouble,
                             format_retry_time(agent->core.retry, again));
    if (!node->reachable && agent->runtime && *runtime_get_start_obstacle(agent->runtime))
        return reason_format("node", true, "start the node yourself, since %.250s",
                             runtime_get_start_obstacle(agent->runtime));
    if (!node->known || !node->reachable)
        return reason_format(
            "node", true, "this node does not answer yet%s%s",
            format_retry_time(agent->core.again, again),
            agent->core.again.ms != INSTANT_NEVER.ms ? " if it has not answered by then" : "");
    if (!agent->core.own.known && !agent_is_follower(agent))
        return reason_format("self", false,
                             "no node has reported its status yet; asking again every second");
    if (planned_return_needs_block(agent) && agent->send.sent_ms > agent->follow.block_seen_ms &&
        zclock_mono() - agent->send.sent_ms >= TAKEN_MS)
        return reason_format("node", false,
                             "a node that has just started takes no transaction before its next "
                             "block, which can be ten minutes away; the agent then returns by "
                             "itself, and with chain.others it need not wait");
    if (agent->core.memory.state != COORD_SYNCING)
        return nothing;
    if (node->reachable && node->key_matches && !node->catching_up && !node->lag)
        return reason_format("node", false, "this node has shown no new block yet");
    return explain_node_state(agent, "node");
}

/* --- between turns --- */

/* Returns why the validator is out of the set between turns, or why it does not join the queue. */
static struct agent_reason explain_wait_between_turns(const struct agent *agent,
                                                      const struct validator_status *status)
{
    const struct coord_memory *m = &agent->core.memory;
    enum coord_reason told = agent->core.told;
    if (status->set == SET_OUT)
        return explain_core_refusal(agent,
                                    out_of_set_reasons >> told & 1 ? told : REASON_NOT_MEMBER);
    if (!status->wanted) {
        if (m->held)
            return explain_core_refusal(agent, REASON_HOLD);
        return explain_core_refusal(agent, m->frozen ? REASON_FROZEN : REASON_NONE);
    }
    if (m->flight.kind != TX_OTHER && !m->flight.refused)
        return nothing;
    enum coord_reason reason = coord_may_join(&agent->core, agent_view(agent));
    return reason == REASON_NONE && was_transaction_refused(agent)
               ? reason_format("send", true, "%s", agent->send.trouble)
               : explain_core_refusal(agent, reason);
}

static struct agent_reason explain_snapshot_wait(enum stop_obstacle obstacle)
{
    if (obstacle == STOP_NEEDED_NOW)
        return reason_format("votes-needed", true,
                             "the snapshot waits until a new block has over two thirds of the "
                             "voting power without this validator, as it lacks its votes");
    if (obstacle == STOP_CHAIN_HALTED)
        return reason_format("chain-halted", true,
                             "the snapshot waits, since the chain has halted, and might need the "
                             "votes in the present data");
    return reason_format("chain-unseen", true,
                         "the snapshot waits, since this node does not work, and no witness shows "
                         "that the chain continues");
}

/* --- the entry point --- */

static struct agent_reason find_blocker_besides_group(const struct agent *agent,
                                                      const struct validator_status *status)
{
    enum coord_state state = agent->core.memory.state;
    struct problem down;
    const char *lack = guard_awaits_witness(agent) ? guard_explain_missing_evidence(agent) : NULL;
    if (lack)
        return reason_format("witness", true, "nothing shows that no spare signs: %s", lack);
    if (agent->log.waiting_for[0] && vitals_is_starting(&agent->vitals))
        return make_reason_from_problem("agent", true, status_explain_start(agent));
    /* No one should start a node that the agent refuses to start. */
    if (agent->log.waiting_for[0] && !agent->vitals.run.answers &&
        !start_is_allowed(agent->guard.answer) && !start_is_delayed(agent->guard.answer))
        return reason_format("agent", true, "%s", status->sentence);
    if (agent->log.waiting_for[0])
        return reason_format("agent", true, "%s", agent->log.waiting_for);
    if (!agent->turn.started)
        return reason_format("agent", false, "%s", status->sentence);
    if (agent->core.store_broken)
        return explain_core_refusal(agent, REASON_STORE);
    if (agent->core.memory.errand == ERRAND_MAINTENANCE && agent->turn.policy.node_migrates)
        return reason_format("migrating", true,
                             "the maintenance waits, since the node migrates its data, and no "
                             "backup could bring them back");
    if (status_explain_node_down(agent, true, &down))
        return make_reason_from_problem("node", true, down);
    if (state == COORD_SYNCING || state == COORD_UNPAUSING)
        return explain_return_delay(agent, status);
    if (state == COORD_OFFLINE)
        return explain_step_delay(agent);
    if (agent->core.memory.errand == ERRAND_REBOOT && coord_between_turns(state) &&
        guard_bars_restart(agent)) {
        struct agent_reason why =
            reason_format("signs-elsewhere", true,
                          "the node could not be started again: find out who signs with its key, "
                          "and then run `stagger unpause`");
        why.steps[0].command = SHELL_LINE("stagger", "unpause");
        text_fit(why.cause, sizeof why.cause,
                 "the node could not be started again before you know who signs with its key");
        return why;
    }
    if (agent->node.snapshot.verdict.answer != STOP_GO)
        return explain_snapshot_wait(agent->node.snapshot.verdict.obstacle);
    const struct start_findings *found = &agent->node.findings;
    if (found->holds_turn) {
        struct agent_reason why =
            reason_format("cannot-start", true, "the node could not start again: %s",
                          *found->of_host ? found->of_host : found->of_binary.text);
        text_fit(why.cause, sizeof why.cause, "the node could not start again");
        return why;
    }
    if (agent_is_follower(agent))
        return status->wanted || agent->core.memory.held ? follower_explain_wait(agent) : nothing;
    if (!agent_is_ready(agent))
        return explain_core_refusal(agent, REASON_CATCHING_UP);
    bool resting = (state == COORD_IDLE || state == COORD_DONE) && !status->wanted;
    if (status->wanted && coord_between_turns(state) && agent->core.node.is_need_unknown &&
        (status->still || !agent->core.node.reachable))
        return explain_core_refusal(agent, REASON_NEED_UNKNOWN);
    if (status->still && !resting)
        return explain_no_blocks(agent);
    if (state == COORD_PAUSING && agent->core.told == REASON_WINDOW)
        return explain_core_refusal(agent, REASON_WINDOW);
    if (state == COORD_WAITING)
        return settings_watches_only(agent->settings) ? explain_wait_in_open_draw(agent)
                                                      : explain_wait_in_queue(agent);
    if (resting || state == COORD_IDLE || state == COORD_DONE || state == COORD_JOINING)
        return explain_wait_between_turns(agent, status);
    return nothing;
}

/* A member that is in the way comes first, and the slot only after a hold or the like. Blocks do
 * not bring a slot nearer, so they give no estimate. */
struct agent_reason status_find_blocker(const struct agent *agent,
                                        const struct validator_status *status)
{
    const struct agent_reason other = find_blocker_besides_group(agent, status);
    struct agent_reason group = group_explain_wait(agent);
    bool is_other_worse = other.code && other.lasts && !status->still;
    if (!group.code || agent->core.memory.held || (!group.lasts && is_other_worse))
        return other;
    group.lasts = true;
    return group;
}
