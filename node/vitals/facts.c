/* Gathers what the vitals cannot know by themselves: the node's role, the chain's pace, and the
 * blocks that the agent reads. */
#include <string.h>

#include "node/home/places.h"
#include "node/state/pace.h"
#include "node/vitals/internal.h"

/* --- the role --- */

static bool is_follower(const struct agent *agent)
{
    if (agent->self.known)
        return agent_is_follower(agent);
    return settings_role(agent->settings) != ROLE_VALIDATOR &&
           vitals_get_status(&agent->vitals)->voting_power == 0;
}

/* Returns whether the validator is known to be out of the set: by the view if that has the latest
 * block, or else by its node. */
static bool is_out_of_set(const struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (agent_is_ready(agent) &&
        (view_head(agent_view(agent)).n + 1 >= agent->vitals.course.head.height || !run->answers))
        return !agent_in_set(agent);
    return run->answers && !run->answer.is_catching_up && run->answer.voting_power == 0 &&
           agent->self.known &&
           memcmp(run->answer.address, agent->self.validator, ADDRESS_SIZE) == 0;
}

static enum vitals_role find_role(const struct agent *agent)
{
    if (is_follower(agent))
        return VITALS_FOLLOWER;
    if (is_out_of_set(agent))
        return VITALS_OUT_OF_SET;
    return settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) ? VITALS_SHARES_SIGNER
                                                                    : VITALS_VALIDATOR;
}

static bool needs_peers(const struct agent *agent)
{
    if (!agent_is_ready(agent) || agent_is_follower(agent))
        return true;
    return view_pulse(agent_view(agent), view_head(agent_view(agent)))->members > 1;
}

/* --- the blocks --- */

/* Returns the longest normal time without a block on a chain that rests, or 0 on any other. Regular
 * blocks disprove config.toml only if they come sooner than it says: empty ones are regular too. */
static int64_t find_rest_ms(const struct agent *agent)
{
    const int64_t gap_ms = agent->writer.regular_gap_ms;
    const bool is_disproved = gap_ms > 0 && gap_ms < agent->writer.empty_block_ms &&
                              settings_chain(agent->settings)->empty_blocks; /* or it was a burst */
    return is_disproved ? 0 : agent_get_idle_gap_ms(agent);
}

/* What was measured stays while the view has too few blocks. */
static struct vitals_pace measure_pace(struct agent *agent)
{
    const int64_t measured_ms = agent_block_ms(agent);
    const int64_t gap_ms =
        agent->writer.empty_block_ms > 0 ? agent_measure_usual_gap_ms(agent) : -1;
    if (gap_ms >= 0 && view_empty_blocks(agent_view(agent)))
        agent->writer.regular_gap_ms = agent_has_regular_blocks(agent) ? gap_ms : 0;
    return (struct vitals_pace){
        .usual_ms = agent_pace_ms(agent),
        .busy_ms = pace_measure(agent).busy_ms,
        .mean_ms = pace_find_mean_ms(agent),
        .measured_ms = measured_ms > 0 ? measured_ms : agent->vitals.facts.pace.measured_ms,
        .may_rest = agent_may_idle(agent),
        .rest_ms = find_rest_ms(agent),
        .empty_ms = agent->writer.empty_block_ms};
}

static struct vitals_feed describe_feed(const struct agent *agent)
{
    struct vitals_feed feed = {.is_following = agent_is_ready(agent),
                               .seen_ms = agent->follow.block_seen_ms,
                               .still_ms = agent_silent_ms(agent, HALTED_MS),
                               .lacks_final_vote = writer_lacks_final_vote(agent)};
    if (agent->feed) {
        feed.head = feed_head(agent->feed).n;
        feed.has_conflict = feed_own(agent->feed)->conflict;
    }
    if (!feed.is_following)
        return feed;
    feed.read = view_head(agent_view(agent)).n;
    feed.is_live = view_live(agent_view(agent), agent->core.self);
    if (agent->feed && !agent->follow.blind && !feed.is_live)
        feed.unsigned_since = feed_validator(agent->feed, agent->core.self).silence.time;
    return feed;
}

/* --- the signing state --- */

/* A chain that waits for transactions has no pace to keep, unless missed blocks have a budget. */
static void add_signing_facts(const struct agent *agent, struct vitals_facts *facts)
{
    const char *home = place_home(agent->settings);
    const int64_t level_ms = agent->vitals.signing.pace.level_ms;
    const bool has_budget = life_is_changing(&agent->owner.life) &&
                            agent->guard.trial.record.account.budget != VERDICT_NO_BUDGET;
    facts->is_signing_watched = agent->guard.signing.path != nullptr;
    facts->must_keep_pace = has_budget || agent_get_idle_gap_ms(agent) == 0;
    facts->signing_stalled_ms = zclock_mono() - level_ms - stall_measure_awake_ms(level_ms);
    if (facts->feed.lacks_final_vote && home)
        facts->signed_height = place_signed_height(home);
}

void writer_refresh_facts(struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    struct vitals_facts facts = {
        .role = find_role(agent),
        .is_wanted = agent_node_is_meant_to_run(agent),
        .is_start_delayed =
            start_is_delayed(agent->guard.answer) && agent->guard.key.wait.stage != WITNESS_WAITING,
        .is_left_alone = agent->writer.is_left_alone,
        .needs_peers = needs_peers(agent),
        .cannot_sign = agent->guard.signing.needs_restart ||
                       (agent->self.known && !agent_is_own_validator(agent, run->status.address)),
        .pace = measure_pace(agent),
        .feed = describe_feed(agent)};
    add_signing_facts(agent, &facts);
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_FACTS, .facts = &facts});
}
