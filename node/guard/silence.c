/* Finds out what a node does while its RPC gives no answer (evidence.h). That silence alone proves
 * nothing: a proxy can be busy, or the node can listen on a different port. */
#include "node/base/disk.h"
#include "node/guard/evidence.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/state/pace.h"

#define RISING_BLOCKS 3 /* a signing state counts as rising for so long, or for RISING_MS */
#define RISING_MS 5000
#define LAST_VOTES 2   /* that a node can cast beyond the latest block that the agent has seen */
#define LOOKS 2        /* the kernel's list of locks can skip one while it changes */
#define FRESH_MS 3000  /* for so long, an answer shows that the node runs */
#define PACE_BLOCKS 10 /* fewer show no pace */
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

/* Measures the time between two blocks by a signing state that has just risen to `height`. */
static void measure_signing_pace(struct guard_silence *silence, uint64_t height)
{
    if (silence->first_ms == 0 || height < silence->first_height) {
        silence->first_ms = silence->rose_ms;
        silence->first_height = height;
    } else if (height - silence->first_height >= PACE_BLOCKS) {
        silence->pace_ms =
            (silence->rose_ms - silence->first_ms) / (int64_t)(height - silence->first_height);
    }
}

void guard_follow_signing_state(struct agent *agent)
{
    struct guard_silence *silence = &agent->guard.silence;
    const struct guard_signing *signing = &agent->guard.signing;
    uint64_t height = signing->copy.point.height, counted = agent->guard.trial.record.counted.n;
    if (!signing->path || signing->read_ms == silence->read_ms)
        return;
    if (counted != silence->counted || !life_is_changing(&agent->owner.life))
        silence->skipped = 0; /* blocks show what was missed */
    if (silence->read_ms == 0) {
        silence->rose_ms = find_last_signature_ms(agent);
    } else if (height > silence->height) {
        uint64_t between = (uint64_t)((signing->read_ms - silence->read_ms) / agent_pace_ms(agent));
        uint64_t from = (silence->height > counted ? silence->height : counted) + between + 1;
        silence->skipped += height > from && counted > 0 ? height - from : 0;
        silence->rose_ms = signing->read_ms;
        measure_signing_pace(silence, height);
    }
    silence->height = height;
    silence->counted = counted;
    silence->read_ms = signing->read_ms;
}

/* Returns whether the node has signed a block that the agent has not seen, in a run of its own. */
static bool has_signed_unseen(const struct agent *agent)
{
    return agent->guard.signing.path && agent->guard.silence.read_ms != 0 &&
           agent->guard.silence.height > agent->guard.trial.record.counted.n + LAST_VOTES;
}

bool guard_is_signing_state_rising(const struct agent *agent)
{
    const struct guard_silence *silence = &agent->guard.silence;
    int64_t span_ms = RISING_BLOCKS * agent_pace_ms(agent);
    return agent->guard.signing.path && silence->read_ms != 0 &&
           zclock_mono() - silence->rose_ms < (span_ms > RISING_MS ? span_ms : RISING_MS);
}

uint64_t guard_count_unseen_misses(const struct agent *agent)
{
    const struct guard_silence *silence = &agent->guard.silence;
    uint64_t unseen = agent->guard.trial.unseen;
    if (!has_signed_unseen(agent))
        return unseen;
    uint64_t misses = silence->skipped;
    if (!guard_is_signing_state_rising(agent))
        misses += (uint64_t)((zclock_mono() - silence->rose_ms) / agent_pace_ms(agent));
    return misses < unseen ? misses : unseen;
}
