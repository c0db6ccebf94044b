/* Adds what the agent knows to the question whether the node can start (coord/start.h), and
 * carries out the answer. */
#include <inttypes.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/node_options.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/state/pace.h"

#define EARLY_STILL_MS 30000

/* --- double_sign_check_height ---
 *
 * With that setting at N, a node exits if one of the latest N blocks has a signature of its own
 * key. One that is started too early looks like a bad version. */

struct signature {
    struct height block; /* HEIGHT_NONE: none is known */
    struct instant at;
};

uint32_t guard_read_double_sign_check(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    bool starts = runtime_driver(agent->settings)->starts;
    return home && starts ? node_options_read_double_sign_check(home) : 0;
}

/* Returns the height and time of the validator's last signature, from the node's signing state.
 * With a remote signer that file never changes, and no block is known. */
static struct signature read_last_signature_from_file(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    uint64_t height = place_signed_height(home);
    char path[PLACE_MAX];
    struct stat about;
    place_signed(home, path);
    if (height == 0 || stat(path, &about) != 0)
        return (struct signature){HEIGHT_NONE, INSTANT_NEVER};
    return (struct signature){height_at(height), {(int64_t)about.st_mtime * 1000}};
}

/* Returns the latest block that holds this validator's signature, as far as the view goes back, or
 * HEIGHT_NONE. If the turn has paused the validator, that is the block after the pause. */
static struct height find_last_signature_in_view(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    struct height h = view ? view_head(view) : HEIGHT_NONE, pause = agent->core.memory.pause;
    if (pause.n > 0)
        return height_after(pause, 1);
    for (; h.n > 0 && view_pulse(view, h); h = height_before(h, 1))
        if (view_signed(view, agent->core.self, h))
            return h;
    return HEIGHT_NONE;
}

/* Returns the validator's last signature from the node's signing state, or else from the view. */
static struct signature find_last_signature(const struct agent *agent)
{
    struct signature last = read_last_signature_from_file(agent);
    if (last.block.n == 0 && agent->turn.started && !agent->follow.blind)
        last = (struct signature){find_last_signature_in_view(agent), agent_now()};
    return last;
}

/* Returns the chain's latest block. Before any node has reported it, it is estimated from the time
 * since the last signature. */
static struct height estimate_chain_height(const struct agent *agent, const struct signature *last)
{
    const struct chain_facts *facts = agent_facts(agent);
    int64_t since_ms = instant_since(agent_now(), last->at);
    if (agent->feed && feed_head(agent->feed).n > 0)
        return feed_head(agent->feed);
    if (facts->status_at.known)
        return height_at((uint64_t)facts->status.latest_height);
    return height_after(last->block,
                        since_ms > 0 ? (uint64_t)(since_ms / pace_measure(agent).usual_ms) : 0);
}

uint64_t guard_count_early_blocks(const struct agent *agent, int64_t *ms)
{
    uint32_t blocks = guard_read_double_sign_check(agent);
    *ms = 0;
    if (blocks == 0 || agent_is_follower(agent))
        return 0;
    const struct signature last = find_last_signature(agent);
    uint64_t start = height_after(last.block, blocks).n,
             head = estimate_chain_height(agent, &last).n;
    if (last.block.n == 0 || start <= head)
        return 0;
    *ms = (int64_t)(start - head) * pace_measure(agent).usual_ms;
    return start - head;
}

/* Returns whether the node's start must wait because of double_sign_check_height, and records the
 * delay. The chain might need this very node, or only this node might show the blocks, so the delay
 * runs out if no block is seen. It does not begin again before the node has made progress. */
static bool delay_start_if_too_early(struct agent *agent)
{
    struct agent_node *node = &agent->node;
    int64_t now_ms = zclock_mono(), ms;
    uint64_t blocks = guard_count_early_blocks(agent, &ms);
    bool has_run_since = agent->vitals.course.rose_ms > node->early_wait.since_ms;
    if (blocks != node->early_wait.blocks || has_run_since) {
        node->early_wait.blocks = blocks;
        node->early_wait.since_ms = now_ms;
    }
    bool waits =
        blocks > 0 && stall_measure_awake_ms(node->early_wait.since_ms) < EARLY_STILL_MS + 2 * ms;
    if (waits && node->early_blocks == 0)
        agent_say(agent, LEVEL_INFO,
                  "the node starts %" PRIu64 " blocks from now: it would exit before, because of "
                  "its double_sign_check_height",
                  blocks);
    node->early_blocks = waits ? blocks : 0;
    return waits;
}

/* --- an agent that cannot write --- */

/* Returns whether the disk of the signing state has no room for a further file. The node replaces
 * that file at each vote, and stops taking blocks if it cannot. A node that a supervisor runs might
 * be root, for whom blocks are reserved, and does not see the agent's read-only mounts. */
static bool is_signing_state_unwritable(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    bool is_child = runtime_driver(agent->settings)->is_parent;
    struct statvfs disk;
    if (!key->is_local || !key->state_path || statvfs(key->state_path, &disk) != 0)
        return false;
    fsblkcnt_t free_blocks = is_child && geteuid() != 0 ? disk.f_bavail : disk.f_bfree;
    return (disk.f_blocks > 0 && free_blocks == 0) || (disk.f_files > 0 && disk.f_ffree == 0) ||
           (is_child && (disk.f_flag & ST_RDONLY));
}

/* --- the question and its answer --- */

void guard_add_start_facts(void *owner, struct start_facts *facts)
{
    struct agent *agent = owner;
    bool is_given_up = agent->owner.life.stage == LIFE_RETURNING;
    facts->signing = guard_gather_signing_facts(agent);
    if (agent->guard.key.scan)
        guard_add_key_facts(agent, facts);
    if (agent->journal && journal_trouble(agent->journal)) {
        facts->lacks_records = agent->guard.lacks_records;
        facts->is_state_unwritable = is_signing_state_unwritable(agent);
    }
    facts->is_in_maintenance =
        agent_is_in_maintenance(agent) && !(agent->instance.suspended && agent->owner.is_lent);
    if (agent->instance.suspended)
        return; /* the rules of coord/UPGRADE.md decide the rest */
    facts->is_change_unfinished |= is_given_up && agent->node.step != STEP_RESTORE;
    facts->is_too_early = agent->node.step != STEP_NONE && delay_start_if_too_early(agent);
}

enum start_answer guard_apply_start_answer(void *owner, enum start_answer answer, struct fault *why)
{
    struct agent *agent = owner;
    if (answer == START_WITH_COPY && !guard_restore_signing_state(agent, why))
        answer = START_NOT_BELOW_COPY;
    if (answer == START_WITHOUT_COPY)
        guard_drop_signing_copy(agent);
    if (answer == START_NOW && !agent->instance.suspended)
        guard_create_blank_signing_state(agent);
    if (start_is_allowed(answer))
        guard_remove_stale_socket(agent);
    agent->guard.answer = answer;
    return answer;
}

bool guard_awaits_signing_choice(const struct agent *agent)
{
    enum start_answer answer = agent->guard.answer;
    return (answer == START_NOT_BELOW_COPY || answer == START_NOT_BELOW_HALT) &&
           (agent->instance.suspended
                ? guard_is_node_proven_down(agent)
                : !agent->vitals.run.answers && !agent_is_in_maintenance(agent));
}
