/* Finds out what a node does while its RPC gives no answer (evidence.h). That silence alone proves
 * nothing: a proxy can be busy, or the node can listen on a different port. */
#include <stdlib.h>

#include "node/base/disk.h"
#include "node/guard/evidence.h"
#include "node/guard/witness.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/state/pace.h"

#define LAST_VOTES 2   /* that a node can cast beyond the latest block that the agent has seen */
#define LOOKS 2        /* the kernel's list of locks can skip one while it changes */
#define FRESH_MS 3000  /* for so long, an answer shows that the node runs */
#define PACE_BLOCKS 10 /* fewer show no pace */
#define CLOCKS_DIFFER_MS 100 /* between two readings of the wall clock and the monotonic one */
#define NS_PER_MS 1000000

/* --- whether it has exited --- */

/* Returns the process that holds the node's databases, or 0 if none is seen. */
static int find_node_process(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home ? databases_find_holder(home) : 0;
}

void guard_note_answering_process(struct agent *agent)
{
    agent->guard.silence.pid = find_node_process(agent);
}

bool guard_shows_exit(const struct agent *agent)
{
    const struct feed_own *own = agent_get_own_node(agent);
    int pid = agent->guard.silence.pid;
    if (!agent->runtime || !runtime_traits(agent->runtime)->runs_commands)
        return false;
    if (pid <= 0)
        return !own->answers && rpc_failure_shows_closed_port(own->failure);
    /* A proxy's 503 keeps the next request waiting, so the latest answer can be an old one. */
    if (own->answers && zclock_mono() - own->seen_ms < FRESH_MS)
        return false;
    for (int i = 0; i < LOOKS; i++)
        if (find_node_process(agent) == pid)
            return false;
    return true;
}

/* --- whether it signs --- */

/* Returns when the node has last written its signing state, as a time of zclock_mono(). */
static int64_t find_last_signature_ms(const struct agent *agent)
{
    int64_t age_ms = agent_now().ms - disk_read_mtime_ns(agent->guard.signing.path) / NS_PER_MS;
    return zclock_mono() - (age_ms > 0 ? age_ms : 0);
}

/* Measures the time between two heights of a signing state that has just risen. */
static void measure_signing_pace(struct guard_silence *silence)
{
    const struct signing_pace *signing = &silence->signing;
    if (silence->first_ms == 0 || signing->height < silence->first_height) {
        silence->first_ms = signing->rose_ms;
        silence->first_height = signing->height;
    } else if (signing->height - silence->first_height >= PACE_BLOCKS) {
        silence->pace_ms = (signing->rose_ms - silence->first_ms) /
                           (int64_t)(signing->height - silence->first_height);
    }
}

/* Returns the latest block that the agent has seen, and when. During a change that is the latest
 * one in its account, which outlasts a restart of the agent. The height is 0 if there is none. */
static struct height_report find_latest_block(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    if (life_is_changing(&agent->owner.life))
        return (struct height_report){.height = record->counted.n,
                                      .since_ms = zclock_mono() -
                                                  instant_since(agent_now(), record->counted_at)};
    if (!agent_is_ready(agent) || agent->follow.block_seen_ms == 0)
        return (struct height_report){.height = 0};
    return (struct height_report){.height = view_head(agent_view(agent)).n,
                                  .since_ms = agent->follow.block_seen_ms};
}

/* Measures the signing state against the highest block that a source shows, if that is at least
 * `least`. A source that does not rise can be stuck, and says nothing about the chain's pace. */
static void align_with_sources(struct agent *agent, uint64_t least, int64_t block_ms)
{
    const struct height_report *const reports[] = {
        &agent->guard.progress.others, &agent->witnesses.members, &agent->witnesses.outside};
    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++) {
        /* peers work on the next block */
        uint64_t height = reports[i]->height - (reports[i] == &agent->witnesses.outside);
        if (!guard_is_report_rising(agent, reports[i]) || height < least)
            continue;
        signing_pace_align(&agent->guard.silence.signing, height, reports[i]->since_ms, block_ms);
        least = height;
    }
}

void guard_follow_signing_state(struct agent *agent)
{
    struct guard_silence *silence = &agent->guard.silence;
    const struct guard_signing *signing = &agent->guard.signing;
    const struct signing_pace before = silence->signing;
    if (!signing->path || signing->read_ms == before.read_ms)
        return;
    const struct height_report latest = find_latest_block(agent);
    const struct signing_reading reading = {.height = signing->copy.point.height,
                                            .written_ms = find_last_signature_ms(agent),
                                            .read_ms = signing->read_ms};
    int64_t block_ms = pace_find_mean_ms(agent);
    signing_pace_read(&silence->signing, reading, block_ms);
    if (before.read_ms != 0 && reading.height > before.height)
        measure_signing_pace(silence);
    bool is_new = latest.height != silence->counted ||
                  llabs(latest.since_ms - silence->counted_ms) > CLOCKS_DIFFER_MS;
    if (is_new && latest.height > 0) {
        signing_pace_align(&silence->signing, latest.height, latest.since_ms, block_ms);
        signing_pace_restart_count(&silence->signing, latest.since_ms);
        silence->counted = latest.height;
        silence->counted_ms = latest.since_ms;
    }
    align_with_sources(agent, latest.height + 1, block_ms);
}

/* Returns whether the node has signed a block that the agent has not seen, in a run of its own. */
static bool has_signed_unseen(const struct agent *agent)
{
    const struct signing_pace *signing = &agent->guard.silence.signing;
    return agent->guard.signing.path && signing->read_ms != 0 &&
           signing->height > agent->guard.trial.record.counted.n + LAST_VOTES;
}

bool guard_has_signed_since_start(const struct agent *agent)
{
    int64_t started_ms = agent->queries.node_started_ms;
    return agent->guard.signing.path && agent->guard.silence.first_ms != 0 &&
           agent->node.step == STEP_NONE && agent->guard.silence.signing.rose_ms > started_ms;
}

/* A chain that waits for transactions has no pace to keep. There any rise counts, unless missed
 * blocks have a budget. */
bool guard_is_signing_state_rising(const struct agent *agent)
{
    const struct signing_pace *signing = &agent->guard.silence.signing;
    bool has_budget = life_is_changing(&agent->owner.life) &&
                      agent->guard.trial.record.account.budget != VERDICT_NO_BUDGET;
    if (!agent->guard.signing.path)
        return false;
    if (!has_budget && agent_get_idle_gap_ms(agent) > 0)
        return signing_pace_has_risen(signing, zclock_mono(), agent_pace_ms(agent));
    return signing_pace_is_kept(signing, zclock_mono(), pace_find_mean_ms(agent));
}

bool guard_is_signing_state_gaining(const struct agent *agent)
{
    return agent->guard.signing.path && signing_pace_gains(&agent->guard.silence.signing,
                                                           zclock_mono(), pace_find_mean_ms(agent));
}

uint64_t guard_count_unseen_misses(const struct agent *agent)
{
    uint64_t unseen = agent->guard.trial.unseen;
    if (!has_signed_unseen(agent))
        return unseen;
    uint64_t misses = signing_pace_count_misses(&agent->guard.silence.signing, zclock_mono(),
                                                pace_find_mean_ms(agent));
    return misses < unseen ? misses : unseen;
}
