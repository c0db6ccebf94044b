/* Reads the node's signing state and asks for its height, for the history of
 * coord/key_history.h. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/guard/key_internal.h"
#include "node/home/places.h"

#define BLANK_RECENT_MS 120000

void key_locate_state_file(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const char *home = place_home(agent->settings);
    char path[PLACE_MAX];
    if (home)
        place_signed(home, path);
    key->is_path_new |= home && key->state_path && strcmp(key->state_path, path) != 0;
    free(key->state_path);
    key->state_path = home ? strdup(path) : NULL;
}

/* Returns whether only the operator's health check says that the node is down. That can fail while
 * the node signs, and without the signing state nothing would show that. */
static bool is_exit_unproven(const struct agent *agent)
{
    const struct key_history *history = &agent->guard.key.history;
    return runtime_driver(agent->settings)->runs_commands && !agent->guard.signing.was_stopped &&
           !agent_is_in_maintenance(agent) &&
           (!history->latest.has_file || history->is_file_unused);
}

/* Returns whether the node is down, even if it only waits for its supervisor to start it again. In
 * a maintenance it is, unless something shows that it runs: not every driver can tell. */
static bool is_node_down(const struct agent *agent)
{
    if (agent->runtime && runtime_has_exited(agent->runtime) && !guard_is_node_seen_running(agent))
        return true;
    return agent_is_in_maintenance(agent) && agent->node.step == STEP_NONE
               ? !guard_is_node_seen_running(agent)
               : guard_is_node_proven_down(agent);
}

/* Takes a blank file of which the agent has no copy for a reset. The signatures of the last minutes
 * still count, since this host might be a new one next to the validator's. */
static void note_reset(struct key_reading *reading, const struct stat *about)
{
    int64_t reset_ms = (int64_t)about->st_ctime * 1000;
    if (reading->file.height > 0 || reading->copy.height > 0)
        return;
    if (reset_ms > reading->at.ms - BLANK_RECENT_MS)
        reset_ms = reading->at.ms - BLANK_RECENT_MS;
    if (reset_ms > reading->begun.ms)
        reading->begun.ms = reset_ms;
}

static void read_state_file(const struct agent *agent, struct key_reading *reading)
{
    const char *path = agent->guard.key.state_path;
    struct signing_state file;
    struct stat about;
    bool is_read = signing_state_read(path, &file), is_there = file.content != NULL;
    bool has_times = stat(path, &about) == 0;
    reading->file = file.point;
    signing_state_clear(&file);
    reading->is_file_exact =
        !has_times || about.st_mtime >= (reading->at.ms - reading->at_ms) / 1000;
    /* The home of a container or a command need not have the file, and an upgrade with a halt hides
     * it. */
    reading->has_file =
        is_read && (is_there || agent->guard.signing.copy.content ||
                    (runtime_driver(agent->settings)->is_parent && !agent->instance.suspended));
    if (is_there && has_times)
        note_reset(reading, &about);
}

struct key_reading key_begin_reading(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    struct key_reading reading = {.votes_taken = key->history.votes_taken,
                                  .at_ms = zclock_mono(),
                                  .at = agent_now(),
                                  .pace_ms = agent_pace_ms(agent),
                                  .copy = agent->guard.signing.copy.point,
                                  .is_copy_final = agent->guard.signing.is_final};
    if (key->genesis.ms <= reading.at.ms)
        reading.begun.ms = key->genesis.ms - 1;
    if (key->state_path)
        read_state_file(agent, &reading);
    return reading;
}

enum key_node key_judge_unheard_node(const struct agent *agent)
{
    return is_node_down(agent) && !is_exit_unproven(agent) ? KEY_NODE_DOWN : KEY_NODE_SILENT;
}

bool key_is_answer_foreign(const struct agent *agent)
{
    return runtime_driver(agent->settings)->is_parent && !agent->guard.key.has_seen_file_rise &&
           guard_is_node_proven_down(agent);
}

void key_complete_reading(const struct agent *agent, struct key_reading *reading,
                          const struct rpc_answer *answer)
{
    struct reply_status status;
    struct fault ignored;
    bool answers = answer && answer->outcome == RPC_OK &&
                   reply_status(answer->result, &status, &ignored) && status.latest_height >= 0 &&
                   strcmp(status.chain_id, agent->guard.key.chain_id) == 0;
    if (!answers || key_is_answer_foreign(agent)) {
        if (reading->node == KEY_NODE_DOWN)
            reading->node = key_judge_unheard_node(agent);
        reading->is_running = guard_is_node_seen_running(agent);
        return;
    }
    reading->node = status.catching_up ? KEY_NODE_SYNCING : KEY_NODE_VOTING;
    reading->height = (uint64_t)status.latest_height;
    if (reading->height > 0)
        reading->block_time.ms = status.latest_time_ms;
}
