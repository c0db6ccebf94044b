/* Weighs the obstacles of a request in the draw, and names the main one (draw_wait.h). */
#include "node/status/draw_wait.h"

#include <inttypes.h>

#include "node/base/share.h"
#include "node/state/permit.h"
#include "node/status/status.h"

#define HELD_MS 1800000
#define DRAW_WEIGHT 64 /* of the latest draw; each further one takes an eighth of it */
#define FADING 8
#define TELLING_WEIGHT 160 /* three draws in a row, or every third one */

bool draw_wait_is_queued(const struct agent *agent)
{
    return agent->turn.started && agent->follow.boundaries && !agent_is_follower(agent) &&
           agent->core.memory.state == COORD_WAITING;
}

/* --- weighing --- */

/* Returns this host's clock minus the chain's. A header has the time of the previous block's
 * votes. */
static int64_t measure_clock_ms(const struct open_boundary *at, struct height head,
                                struct instant now)
{
    int64_t block_ms = instant_since(at->time, at->begin) / at->quarter;
    return instant_since(now, at->time) - (int64_t)(head.n - at->height.n + 1) * block_ms;
}

/* A node that has signed the latest commits does not lag, so blocks that seem old tell of its
 * clock. */
static enum draw_obstacle find_obstacle(const struct boundary *latest, enum open_reason reason,
                                        struct height head, struct instant now)
{
    enum open_stop stop = open_may_stop(latest->terms, latest->at, head, now);
    bool is_ahead = measure_clock_ms(latest->at, head, now) > 2 * latest->terms->quarter_ms;
    if (reason == OPEN_SILENT || reason == OPEN_NOT_MEMBER)
        return HELD_BY_UNSIGNED;
    if (reason == OPEN_TOO_HEAVY)
        return HELD_BY_HEAVY;
    if (stop == OPEN_STOP_CLOCK || (stop == OPEN_STOP_STALE && is_ahead))
        return HELD_BY_CLOCK;
    if (reason == OPEN_OTHERS_AWAY)
        return HELD_BY_AWAY;
    if (reason == OPEN_TOO_FEW)
        return HELD_BY_THIN;
    if (stop == OPEN_STOP_LATE)
        return HELD_BY_LATE;
    return stop == OPEN_STOP ? HELD_BY_QUEUE : HELD_BY_PACE;
}

/* Keeps the figures that the obstacle's sentence needs. */
static void keep_figures(struct draw_wait *wait, const struct boundary *latest,
                         enum draw_obstacle obstacle, int64_t clock_ms)
{
    const struct open_draw *draw = latest->draw;
    if (obstacle == HELD_BY_CLOCK)
        wait->clock_ms = clock_ms;
    if (obstacle == HELD_BY_THIN)
        wait->signed_percent = 100 - 100 * (double)draw->lacking / (double)draw->total;
    if (obstacle == HELD_BY_AWAY)
        wait->away_percent = share_compute_percent(draw->away, draw->total);
}

/* Returns whether a request of a KIRA or DCL validator waits, in the queue or to join it. */
static bool awaits_pause(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    return agent->turn.started && !settings_watches_only(agent->settings) &&
           !agent_is_follower(agent) && memory->errand != ERRAND_NONE &&
           coord_between_turns(memory->state);
}

/* Returns whether this answer to a join leaves the wait to the draw, unlike a hold or the hours. */
static bool is_reason_of_draw(enum coord_reason reason)
{
    return reason == REASON_NONE || reason == REASON_HISTORY || reason == REASON_TOO_FEW ||
           reason == REASON_JOINS_EXHAUSTED || reason == REASON_FOREIGN_HALF ||
           reason == REASON_WOULD_WITHHOLD || reason == REASON_STAND_BACK;
}

/* Returns whether nothing but the draw keeps the request waiting. */
static bool is_held_by_draw(const struct agent *agent)
{
    if (!agent_is_ready(agent) || agent->turn.policy.group_withholds)
        return false;
    if (awaits_pause(agent))
        return is_reason_of_draw(coord_may_join(&agent->core, agent_view(agent))) &&
               !status_compute(agent).still;
    return draw_wait_is_queued(agent) &&
           coord_may_stop(&agent->core, agent_view(agent)) == REASON_NONE &&
           !permit_check_duration(agent, agent->core.memory.expected_ms).code;
}

/* Adds the time since the previous call, if the draw held the request up then and does now. */
static void count_held_time(struct draw_wait *wait, bool is_held)
{
    int64_t before_ms = wait->block_ms;
    wait->block_ms = is_held ? zclock_mono() : 0;
    if (is_held && before_ms != 0 && wait->block_ms - before_ms < HELD_MS / 2) /* or it is a halt */
        wait->held_ms += wait->block_ms - before_ms;
}

void draw_wait_poll(struct agent *agent)
{
    if (awaits_pause(agent))
        count_held_time(&agent->turn.draw_wait, is_held_by_draw(agent));
    else if (!draw_wait_is_queued(agent))
        agent->turn.draw_wait = (struct draw_wait){.held_ms = 0};
}

void draw_wait_take_block(struct agent *agent)
{
    struct draw_wait *wait = &agent->turn.draw_wait;
    struct boundary latest;
    count_held_time(wait, is_held_by_draw(agent));
    if (wait->block_ms == 0)
        return;
    if (!boundaries_latest(agent->follow.boundaries, &latest) ||
        latest.at->height.n == wait->weighed.n)
        return;
    const struct height head = view_head(agent_view(agent));
    uint32_t member = boundary_member(&latest, agent->self.validator);
    enum open_reason reason = open_answer(latest.draw, latest.at, member, true).reason;
    enum draw_obstacle obstacle = find_obstacle(&latest, reason, head, agent_now());
    for (uint32_t i = 0; i < HELD_BY_COUNT; i++)
        wait->weights[i] -= wait->weights[i] / FADING;
    if (obstacle != HELD_BY_CLOCK && obstacle != HELD_BY_LATE && obstacle != HELD_BY_UNSIGNED)
        wait->weights[HELD_BY_CLOCK] /= 2; /* it has been set, or is only just wrong */
    wait->weights[obstacle] += DRAW_WEIGHT;
    wait->weighed = latest.at->height;
    keep_figures(wait, &latest, obstacle, measure_clock_ms(latest.at, head, agent_now()));
}

/* --- the warning --- */

static enum draw_obstacle find_main_obstacle(const struct draw_wait *wait)
{
    enum draw_obstacle heaviest = HELD_BY_QUEUE + 1;
    for (enum draw_obstacle one = heaviest; one < HELD_BY_COUNT; one++)
        if (wait->weights[one] > wait->weights[heaviest])
            heaviest = one;
    return wait->weights[heaviest] >= TELLING_WEIGHT ? heaviest : HELD_BY_QUEUE;
}

static const char *describe_away(const struct draw_wait *wait, const struct open_boundary *at,
                                 char text[FAULT_MAX])
{
    char known[INPUT_DURATION_MAX], doubt[FAULT_MAX] = "";
    for (uint32_t i = 0; i < at->count && instant_since(at->time, at->since) < OPEN_TURN_MS; i++)
        if (!at->members[i].live && at->members[i].seen.ms == at->since.ms)
            text_fit(doubt, sizeof doubt, "; this node has the blocks of only %s to show that",
                     concern_format_duration(instant_since(at->time, at->since), known));
    return text_fit(
        text, FAULT_MAX,
        "validators with %.1f %% of the voting power are down, which leaves no room for "
        "this one. They count until they sign again, "
        "are jailed, or have been down for two hours%s",
        wait->away_percent, doubt);
}

static const char *describe_obstacle(const struct draw_wait *wait, const struct open_boundary *at,
                                     char text[FAULT_MAX])
{
    char by[INPUT_DURATION_MAX];
    switch (find_main_obstacle(wait)) {
    case HELD_BY_CLOCK:
        return text_fit(text, FAULT_MAX,
                        "this host's clock is about %s %s the chain's, so no permit can be used",
                        concern_format_duration(imaxabs(wait->clock_ms), by),
                        wait->clock_ms < 0 ? "behind" : "ahead of");
    case HELD_BY_AWAY:
        return describe_away(wait, at, text);
    case HELD_BY_THIN:
        return text_fit(
            text, FAULT_MAX,
            "the chain's commits have the signatures of only %.0f %% of the voting power, "
            "too close to two thirds for this turn and one more loss; the missing validators "
            "are down, or their votes come too late",
            wait->signed_percent);
    case HELD_BY_HEAVY:
        return "this validator has so much voting power that the chain would stop without it "
               "and one more";
    case HELD_BY_UNSIGNED:
        return "the commits that the draw counts often lack this validator's signature";
    case HELD_BY_LATE:
        return "the agent gets the blocks too late to use a permit, since the node answers slowly";
    case HELD_BY_PACE:
        return "the chain's blocks have changed their pace, which the draw follows "
               "every 256 blocks";
    default:
        return "others were ahead in each draw so far, which is chance and passes by itself";
    }
}

static const char *describe_wait_for_pause(const struct agent *agent, char text[FAULT_MAX])
{
    const struct agent_reason why = status_compute(agent).why;
    const struct draw *draw = agent_draw(agent);
    const char *sentence = why.code ? reason_get_cause(&why) : "it is joining the queue again";
    if (!draw || draw->live_count >= draw->reference_count)
        return text_fit(text, FAULT_MAX, "%s", sentence);
    return text_fit(text, FAULT_MAX, "%.280s. Only %u of %u validators are live", sentence,
                    draw->live_count, draw->reference_count);
}

static const char *describe_cause(const struct agent *agent, char text[FAULT_MAX])
{
    struct boundary latest;
    if (awaits_pause(agent))
        return describe_wait_for_pause(agent, text);
    if (boundaries_latest(agent->follow.boundaries, &latest))
        return describe_obstacle(&agent->turn.draw_wait, latest.at, text);
    const struct agent_permit permit = permit_decide(agent, agent->core.memory.expected_ms);
    return text_fit(text, FAULT_MAX, "%s", reason_get_cause(&permit.why));
}

static bool are_others_down(const struct agent *agent)
{
    const struct draw *draw = agent_draw(agent);
    return awaits_pause(agent) ? draw && draw->live_count < draw->reference_count
                               : find_main_obstacle(&agent->turn.draw_wait) == HELD_BY_AWAY;
}

static struct advice advise_skipping_turn(const struct agent *agent)
{
    if (agent->core.memory.errand != ERRAND_REBOOT)
        return advice_mention(SHELL_LINE("stagger", "pause", "--force", "--reason", "urgent"),
                              "if the work cannot wait, choose a quiet moment to force it");
    return advice_say("if the work cannot wait, choose a quiet moment for the same command with "
                      "--now, which takes no turn; the chain stops if a third is down");
}

/* Returns whether the round has no join left for this validator, and will last for long. */
static bool is_next_round_far(const struct agent *agent)
{
    if (!awaits_pause(agent) || !agent_is_ready(agent) ||
        coord_may_join(&agent->core, agent_view(agent)) != REASON_JOINS_EXHAUSTED ||
        agent->core.memory.state == COORD_WAITING || agent->core.memory.flight.kind != TX_OTHER)
        return false;
    const struct validator_status status = status_compute(agent);
    return status_estimate_wait(agent, &status).in_ms >= 2 * HELD_MS;
}

void concerns_check_draw(const struct agent *agent, struct concerns *all)
{
    const struct draw_wait *wait = &agent->turn.draw_wait;
    char cause[FAULT_MAX], waited[INPUT_DURATION_MAX];
    bool is_clock = find_main_obstacle(wait) == HELD_BY_CLOCK;
    bool is_due = wait->held_ms >= HELD_MS || (is_clock && agent->follow.clock_off_ms == 0);
    if ((!is_due && !is_next_round_far(agent)) || !is_held_by_draw(agent))
        return;
    struct problem problem = problem_make(PROBLEM_TURN_HELD_BY_DRAW);
    problem_explain(&problem, "it has waited for %s; %s",
                    concern_format_duration(wait->held_ms, waited), describe_cause(agent, cause));
    if (is_clock)
        problem_advise(&problem, advice_offer(SHELL_LINE("timedatectl", "set-ntp", "true"),
                                              "correct it by chrony, or by systemd"));
    if (are_others_down(agent))
        problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "chain", "validators"),
                                                "see who is down"));
    problem_advise(&problem, advise_skipping_turn(agent));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}
