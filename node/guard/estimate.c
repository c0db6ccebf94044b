/* Estimates the blocks that a version on trial has missed while the agent saw none (evidence.h). */
#include "node/base/disk.h"
#include "node/base/recent.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/vitals/writer.h"

constexpr uint64_t AHEAD_BLOCKS = 3;
constexpr int64_t FAR_BLOCKS = 10;
constexpr uint64_t LAST_VOTES = 2; /* that a node can cast beyond the latest block that was seen */
constexpr int64_t ASK_MS = 5000;   /* between two questions to the sources */
constexpr int64_t ANSWER_MS = 2000;
constexpr int64_t SOURCES_MS = 10000; /* for the sources to answer, before the clock is believed */
constexpr int64_t NS_PER_MS = 1000000;

bool guard_awaits_sources(const struct agent *agent)
{
    return look_is_pending(&agent->look) || is_recent(agent->vitals.opened_ms, SOURCES_MS);
}

/* --- a version that was installed in a halt --- */

static bool are_peers_beyond(const struct vitals *vitals, enum vitals_source peers, uint64_t halt)
{
    return vitals_is_report_fresh(vitals, peers) &&
           vitals->course.reports[peers].height >= halt + AHEAD_BLOCKS;
}

bool guard_trial_awaits_chain(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const uint64_t halt = agent->guard.trial.patched_at;
    if (halt == 0 || are_peers_beyond(vitals, VITALS_PEERS, halt) ||
        are_peers_beyond(vitals, VITALS_OUTSIDE, halt))
        return false;
    return life_is_changing(&agent->owner.life) && vitals_find_head(vitals) <= halt + 1 &&
           vitals_get_failure_kind(vitals) == FAILURE_NONE;
}

bool guard_sees_halt_continue(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool has_source = vitals->run.answers || vitals_is_report_fresh(vitals, VITALS_OTHERS) ||
                            vitals_is_report_fresh(vitals, VITALS_MEMBERS);
    return has_source && guard_trial_awaits_chain(agent);
}

/* --- the blocks that have come --- */

/* Returns how many blocks the last `ms` have had beyond those that the agent has seen. A report of
 * chain.others from that time gives their number. The clock adds only what can have come since
 * that report, and only once they have stopped answering. */
static uint64_t estimate_blocks_within(const struct agent *agent, int64_t ms)
{
    const struct height_report *others = &agent->vitals.course.reports[VITALS_OTHERS];
    const struct trial_record *record = &agent->guard.trial.record;
    const struct height seen = agent->follow.ready ? view_head(agent_view(agent)) : record->counted;
    const uint64_t by_clock = (uint64_t)(ms / agent_pace_ms(agent));
    if (seen.n == 0 || !is_recent(others->heard_ms, ms + ASK_MS))
        return by_clock;
    uint64_t reported = height_before(height_at(others->height), seen.n).n;
    if (!agent->follow.ready && record->counts_from.ms != 0 && by_clock < reported)
        reported = by_clock; /* a maintenance's blocks do not count */
    if (is_recent(others->heard_ms, SOURCES_MS))
        return reported;
    return reported + (uint64_t)((zclock_mono() - others->heard_ms) / agent_pace_ms(agent));
}

/* Returns whether the node, which answers, shows all blocks of the last `ms`. */
static bool does_node_show_all_blocks(const struct vitals *vitals, int64_t ms)
{
    const struct height_report *peers = &vitals->course.reports[VITALS_PEERS];
    const int64_t late_ms = vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT);
    if (is_recent(peers->heard_ms, ASK_MS) &&
        peers->height < vitals_get_height(vitals) + AHEAD_BLOCKS)
        return true;
    const bool keeps_up = ms <= FAR_BLOCKS * vitals->facts.pace.usual_ms &&
                          is_recent(vitals->course.rose_ms, late_ms + ANSWER_MS);
    return !vitals->run.answer.is_catching_up &&
           (keeps_up || vitals_judge_chain(vitals) == VERDICT_CHAIN_IDLES);
}

uint64_t guard_count_unseen_blocks(const struct agent *agent, struct instant since)
{
    const struct vitals *vitals = &agent->vitals;
    const int64_t ms = instant_since(agent_now(), since);
    if (ms <= 0 || vitals_judge_chain(vitals) == VERDICT_CHAIN_HALTED ||
        guard_sees_halt_continue(agent))
        return 0;
    const bool are_all_seen = vitals->run.answers
                                  ? does_node_show_all_blocks(vitals, ms)
                                  : is_recent(agent->follow.block_seen_ms,
                                              vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT));
    return are_all_seen ? 0 : estimate_blocks_within(agent, ms);
}

/* --- those of them that the node has signed --- */

/* Returns when the node has last written its signing state, as a time of zclock_mono(). */
static int64_t find_last_signature_ms(const char *path)
{
    const int64_t age_ms = agent_now().ms - (disk_read_mtime_ns(path) / NS_PER_MS);
    return zclock_mono() - (age_ms > 0 ? age_ms : 0);
}

/* During a change, the latest block that the agent has seen is the latest one in its account, which
 * outlasts a restart of the agent. */
void guard_report_signing_state(struct agent *agent)
{
    const struct guard_signing *signing = &agent->guard.signing;
    const struct trial_record *record = &agent->guard.trial.record;
    if (!signing->path || signing->read_ms == agent->vitals.signing.pace.read_ms)
        return;
    struct vitals_event event = {.kind = VITALS_SIGNING_STATE,
                                 .signing.reading = {signing->copy.point.height,
                                                     find_last_signature_ms(signing->path),
                                                     signing->read_ms}};
    if (life_is_changing(&agent->owner.life)) {
        event.signing.counted = record->counted.n;
        event.signing.counted_ms = zclock_mono() - instant_since(agent_now(), record->counted_at);
    } else if (agent_is_ready(agent) && agent->follow.block_seen_ms != 0) {
        event.signing.counted = view_head(agent_view(agent)).n;
        event.signing.counted_ms = agent->follow.block_seen_ms;
    }
    writer_take_event(agent, event);
}

bool guard_has_signed_since_start(const struct agent *agent)
{
    return agent->node.step == STEP_NONE && vitals_has_signing_state_risen(&agent->vitals);
}

uint64_t guard_count_unseen_misses(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct guard_trial *trial = &agent->guard.trial;
    const bool has_signed_unseen =
        agent->guard.signing.path &&
        vitals->signing.pace.height > trial->record.counted.n + LAST_VOTES;
    if (!has_signed_unseen)
        return trial->unseen;
    const uint64_t misses =
        signing_pace_count_misses(&vitals->signing.pace, zclock_mono(), vitals->facts.pace.mean_ms);
    return misses < trial->unseen ? misses : trial->unseen;
}
