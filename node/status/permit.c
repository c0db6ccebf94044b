/* Decides whether the node may stop on a chain without a pause, and advises on jail (status.h). */
#include <inttypes.h>

#include "node/feed/turns.h"
#include "node/status/status.h"
#include "proto/base/input.h"

#define MUTE_MS 10000
#define LOOK_MS 50
#define MINUTE_MS 60000
#define RESTART_MS 15000 /* no node is back in less */

/* --- the draw --- */

static struct agent_reason explain_no_draw_yet(const struct boundaries *boundaries)
{
    struct height first = boundaries_first(boundaries);
    if (first.n == HEIGHT_NEVER.n)
        return agent_because("no-draw", true,
                             "this chain's blocks come too rarely for turns, or too fast: choose a "
                             "quiet moment, and stop the node by hand");
    return agent_because("no-draw", false,
                         "the first turns are drawn at block %" PRIu64
                         ": until then it is not known how fast this chain's blocks come",
                         first.n);
}

/* Puts the draw's refusal into words. `place` is the validator's position in the queue. */
static struct agent_reason explain_draw_refusal(const struct boundary *latest,
                                                struct open_answer answer, uint32_t place)
{
    bool lasts = answer.reason == OPEN_TOO_HEAVY || answer.reason == OPEN_NOT_MEMBER;
    const char *code = open_reason_code(answer.reason);
    if (answer.reason == OPEN_IN_LINE)
        return agent_because(
            code, lasts,
            "block %" PRIu64 ": number %" PRIu32 " of %" PRIu32 " in the queue, and "
            "%" PRIu32 " could go",
            latest->at->height.n, place, latest->draw->listed, latest->draw->permits);
    return agent_because(code, lasts, "block %" PRIu64 ": %s", latest->at->height.n,
                         open_reason_sentence(answer.reason));
}

/* Returns whether the latest draw lets the node stop now, or else why not. */
static struct agent_permit find_permit_in_draw(const struct agent *agent)
{
    const struct boundaries *boundaries = agent->follow.boundaries;
    struct boundary latest;
    if (!boundaries_latest(boundaries, &latest))
        return (struct agent_permit){.why = explain_no_draw_yet(boundaries)};
    uint32_t member = boundary_member(&latest, agent->self.validator);
    struct open_answer answer = open_answer(latest.draw, latest.at, member, agent_is_fresh(agent));
    enum open_stop stop =
        open_may_stop(latest.terms, latest.at, view_head(agent_view(agent)), agent_now());
    bool stands = answer.reason == OPEN_PERMIT || answer.reason == OPEN_IN_LINE;
    bool fits = answer.reason == OPEN_PERMIT || answer.reason >= OPEN_NEW_PACE;
    struct agent_permit permit = {.fits = fits, .place = stands ? answer.before + 1 : 0};
    if (answer.reason != OPEN_PERMIT)
        permit.why = explain_draw_refusal(&latest, answer, permit.place);
    else if (stop != OPEN_STOP)
        permit.why =
            agent_because("lapsed", stop == OPEN_STOP_CLOCK, "%s", open_stop_sentence(stop));
    else if (agent_silent_ms(agent, latest.terms->quarter_ms) > 0)
        permit.why =
            agent_because("still", false, "the chain makes no new blocks, and may need this node");
    return permit;
}

/* --- the permit --- */

struct agent_permit agent_permit(const struct agent *agent, int64_t expected_ms)
{
    struct agent_permit permit = {.why =
                                      agent_because("agent", false, "reading the chain's blocks")};
    if (!agent->follow.boundaries || !agent_is_ready(agent))
        return permit;
    if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        return (struct agent_permit){.fits = true};
    permit.why = agent_too_long(agent, expected_ms);
    return permit.why.code ? permit : find_permit_in_draw(agent);
}

/* Returns whether the network would miss the node. It would not if the node signs nothing or the
 * chain has halted. A node that does not answer, with no other source of blocks, is helped by a
 * stop. */
static bool is_node_needed(const struct agent *agent)
{
    bool answers = agent_own(agent)->answers;
    return agent_is_ready(agent) && !agent->core.node.halted &&
           coord_is_missed(&agent->core, agent_view(agent)) &&
           (answers || agent_silent_ms(agent, MUTE_MS) == 0);
}

int64_t agent_permit_stays_ms(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool upgrade = agent->node.holder == HELD_BY_UPGRADE; /* nobody goes on without it */
    bool free = !agent->follow.boundaries || upgrade || m->forced || !is_node_needed(agent);
    return free || !agent_permit(agent, m->expected_ms).why.code ? 0 : LOOK_MS;
}

/* --- what a plain chain of Cosmos SDK forgives ---
 *
 * A turn uses at most half of the blocks that may still be missed, and ends before an upgrade. Out of jail leads only the operator's key,
 * which is on no host. */

static const struct agent_reason nothing = {.code = NULL};

/* Writes the duration rounded down to minutes, as in "14m", or to seconds below a minute. */
static const char *format_rounded_duration(int64_t ms, char text[INPUT_DURATION_MAX])
{
    input_duration_text(ms < MINUTE_MS ? ms / 1000 * 1000 : ms / MINUTE_MS * MINUTE_MS, text);
    return text;
}

int64_t agent_wanted_ms(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->errand != ERRAND_NONE ? m->expected_ms
                                    : settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
}

/* Returns the time until the chain jails the validator if it signs nothing from now on:
 * INT64_MAX for never, 0 if that is not known. */
static int64_t compute_forgiven_ms(const struct agent *agent)
{
    int64_t left = agent_misses_left(agent);
    if (left < 0)
        return 0;
    return left == INT64_MAX ? left : left * agent_pace_ms(agent);
}

int64_t agent_away_ms(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool away = agent->turn.started && m->pause.n > 0 && m->state >= COORD_OFFLINE &&
                m->state <= COORD_SETTLING;
    if (!away || agent->core.head.n < m->pause.n)
        return 0;
    return (int64_t)(agent->core.head.n - m->pause.n) * agent_pace_ms(agent) +
           instant_since(agent_chain_time(agent), agent->core.head_time);
}

int64_t agent_jail_in_ms(const struct agent *agent)
{
    int64_t left_ms = compute_forgiven_ms(agent);
    int64_t since_ms = zclock_mono() - agent_facts(agent)->self_at.read_ms;
    if (left_ms == INT64_MAX)
        return left_ms;
    return left_ms > since_ms ? left_ms - since_ms : 0;
}

/* Returns the name of the chain's command-line program, for advice. */
static const char *get_chain_command(const struct agent *agent)
{
    const char *name = settings_text(agent->settings, SETTING_PROCESS_NAME);
    const char *told = agent_facts(agent)->patience.program;
    if (name)
        return name;
    return *told ? told : "PROGRAM";
}

static const char *get_chain_id(const struct agent *agent)
{
    return agent->self.chain_id[0] ? agent->self.chain_id : agent_facts(agent)->status.chain_id;
}

struct advice agent_jail_sentence(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    struct advice advice = {.text = ""};
    char time[TURNS_TIME_MAX], line[SHELL_TEXT_MAX];
    if (p->own.for_good) {
        snprintf(
            advice.text, sizeof advice.text,
            "this validator has signed one height twice, and the chain never takes it back: keep "
            "its node stopped, look for a second node with its key, and start again with a new key");
    } else if (strcmp(get_chain_command(agent), "story") ==
               0) { /* it has a transaction of its own for that */
        advice.remedy = SHELL_LINE("story", "validator", "unjail", "--help");
        snprintf(advice.text, sizeof advice.text,
                 "the chain has jailed this validator: `%s` shows how "
                 "its operator's key returns it to the set. Let the node catch up first",
                 shell_write_line(&advice.remedy, line));
    } else {
        advice.remedy = SHELL_LINE(get_chain_command(agent), "tx", "slashing", "unjail",
                                   "--chain-id", get_chain_id(agent), "--from", "KEY");
        snprintf(
            advice.text, sizeof advice.text,
            "the chain has jailed this validator%s%s: its operator's key returns it to the "
            "set, from the host or the device that has it: `%s` (of %s). Let the node catch up first",
            p->own.jailed_until_ms > 0 ? " until " : "",
            p->own.jailed_until_ms > 0 ? turns_time((struct instant){p->own.jailed_until_ms}, time)
                                       : "",
            shell_write_line(&advice.remedy, line), p->who.address);
    }
    return advice;
}

bool agent_names_validator(const struct agent *agent)
{
    static const uint8_t none[ADDRESS_SIZE];
    const struct chain_facts *facts = agent_facts(agent);
    return facts->status_at.known && facts->status_at.endpoint == 0 &&
           memcmp(facts->status.address, none, sizeof none) != 0;
}

bool agent_is_outside(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    bool told = facts->set_at.known && facts->status_at.known &&
                (agent->self.known || agent_names_validator(agent));
    return settings_watches_only(agent->settings) && told &&
           agent->follow.stage == AGENT_CONNECTING && !chain_record_of(facts, agent->self.account);
}

struct advice agent_outside_sentence(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    struct advice advice = {.text = ""};
    char line[SHELL_TEXT_MAX], *text = advice.text;
    size_t size = sizeof advice.text;
    if (p->who.found && (p->who.jailed || p->own.for_good))
        return agent_jail_sentence(agent);
    if (p->who.found)
        advice.remedy =
            SHELL_LINE(get_chain_command(agent), "tx", "staking", "delegate", p->who.address,
                       "AMOUNT", "--chain-id", get_chain_id(agent), "--from", "KEY");
    if (p->who.found)
        snprintf(text, size,
                 "this validator is not in the set, but it is not jailed: others have more stake. "
                 "`%s` adds some",
                 shell_write_line(&advice.remedy, line));
    else if (p->staked_elsewhere)
        snprintf(text, size,
                 "%s signs for no validator of chain %s, which cannot tell why, since stakes are "
                 "kept elsewhere: check there whether it is jailed, and return it to the set there "
                 "once the node has caught up; or set chain.node to the validator's own node",
                 rpc_endpoint_url(agent->rpc, 0), get_chain_id(agent));
    else
        snprintf(
            text, size,
            "%s signs for no validator of chain %s: set chain.node to the validator's own node",
            rpc_endpoint_url(agent->rpc, 0), get_chain_id(agent));
    return advice;
}

bool agent_is_fresh(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    int64_t window_ms = (int64_t)p->limit.window * agent_pace_ms(agent);
    return p->known && p->own.missed <= 1 && window_ms > OPEN_TURN_MS + 2 * MINUTE_MS;
}

/* Refuses work that would not end well before a scheduled upgrade's height. The code is NULL
 * otherwise. */
static struct agent_reason check_upgrade_window(const struct agent *agent, int64_t expected_ms)
{
    const struct query_plan *next = &agent_facts(agent)->next;
    uint64_t head = view_head(agent_view(agent)).n;
    int64_t blocks =
        next->present && next->height > (int64_t)head ? next->height - (int64_t)head : 0;
    int64_t margin_ms = agent->turn.policy.window_margin_ms;
    if (blocks == 0 || blocks > (expected_ms + margin_ms) / agent_pace_ms(agent))
        return nothing;
    return agent_because("window", true,
                         "an upgrade comes at block %" PRId64 " and needs this node: the next turn "
                         "starts after that block",
                         next->height);
}

/* A quarter leaves room for the blocks that are missed until the turn comes. */
int64_t agent_fit_expected_ms(const struct agent *agent, int64_t expected_ms)
{
    int64_t left_ms = compute_forgiven_ms(agent);
    if (!settings_watches_only(agent->settings))
        return expected_ms;
    if (expected_ms > left_ms / 2 && left_ms / 4 >= RESTART_MS)
        expected_ms = left_ms / 4;
    return expected_ms < OPEN_TURN_MS ? expected_ms : OPEN_TURN_MS;
}

struct agent_reason agent_too_long(const struct agent *agent, int64_t expected_ms)
{
    int64_t left_ms = compute_forgiven_ms(agent);
    char wanted[INPUT_DURATION_MAX], left[INPUT_DURATION_MAX], half[INPUT_DURATION_MAX];
    if (!agent_facts(agent)->patience.known)
        return agent_because(
            "patience", false,
            "the chain has not answered yet after how many missed blocks it jails a validator");
    format_rounded_duration(expected_ms, wanted);
    if (expected_ms > left_ms / 2)
        return agent_because("jail", true,
                             "the work takes %s, and the chain jails this validator after %s of "
                             "downtime from now: a turn can use half of that, %s. Pass --expected "
                             "if it is shorter, or wait until missed blocks are forgotten",
                             wanted, format_rounded_duration(left_ms, left),
                             format_rounded_duration(left_ms / 2, half));
    if (expected_ms > OPEN_TURN_MS)
        return agent_because("too-long", true,
                             "the work takes %s, and others expect a node back within %s: split "
                             "the work, or choose a quiet moment for `stagger pause --force`",
                             wanted, format_rounded_duration(OPEN_TURN_MS, half));
    return check_upgrade_window(agent, expected_ms);
}
