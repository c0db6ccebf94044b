/* Keeps a copy of the highest signing state that the node has had, for the rule in
 * coord/start.h. The copy is read and saved in one go, so an agent that continues after a crash
 * knows all that the one before it has seen. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/driver/daemon.h"

#define NAME "signing-state.json"
#define READ_MS 10000
#define FIND_MS 60000 /* the node's settings say where the file is */
#define PASSED_BLOCKS 3
#define FAR_BLOCKS 100000 /* no trial lasts as long */

/* --- the agent's file --- */

/* Writes the agent's copy of the signing state to its file. If that fails, it removes the old file
 * if that would mislead: the copy was dropped, or is marked as read after the node's last exit
 * ("final") and no longer is. */
static void save_signing_copy(struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    json_t *object =
        json_pack("{s:i, s:O?, s:o, s:o, s:b, s:b, s:o, s:I, s:b, s:O?, s:b}", "version", 1,
                  "state", s->copy.content, "key", json_text(s->owner.key), "network",
                  json_text(s->owner.network), "final", s->is_final, "halted", s->has_chain_halted,
                  "block", json_number(s->seen_block.n), "block_ms", (json_int_t)s->seen_time.ms,
                  "put_back", s->is_put_back, "replaced", s->replaced, "restart", s->needs_restart);
    if (json_save(agent_dir(agent), NAME, object, NULL))
        return;
    json_t *kept = json_load(agent_dir(agent), NAME);
    if (!s->copy.content || (in_bool(kept, "final") && !s->is_final))
        file_remove(agent_dir(agent), NAME);
    json_decref(kept);
}

void guard_load_signing_copy(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    json_t *kept = json_load(agent_dir(agent), NAME), *replaced = json_object_get(kept, "replaced");
    s->copy = signing_state_from_json(json_incref(json_object_get(kept, "state")));
    snprintf(s->owner.key, sizeof s->owner.key, "%s", in_text(kept, "key"));
    snprintf(s->owner.network, sizeof s->owner.network, "%s", in_text(kept, "network"));
    s->is_final = in_bool(kept, "final");
    s->has_chain_halted = in_bool(kept, "halted");
    s->seen_block = height_at((uint64_t)in_number(kept, "block"));
    s->seen_time.ms = in_number(kept, "block_ms");
    s->is_put_back = in_bool(kept, "put_back");
    s->replaced = json_is_object(replaced) ? json_incref(replaced) : NULL;
    s->needs_restart = in_bool(kept, "restart");
    json_decref(kept);
}

/* Clears the note that the agent's copy was written over the node's signing state, and frees the
 * saved content of the file that it replaced. */
static void forget_restoration(struct guard_signing *s)
{
    json_decref(s->replaced);
    s->replaced = NULL;
    s->is_put_back = false;
}

void guard_drop_signing_copy(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    if (!s->copy.content)
        return;
    forget_restoration(s);
    signing_state_clear(&s->copy);
    s->is_final = s->has_chain_halted = false;
    s->seen_block = HEIGHT_NONE;
    save_signing_copy(agent);
}

/* --- facts about the node and the chain --- */

/* Finds the path of the node's signing state. It stays NULL if the agent does not start the node,
 * or a remote signer has the state. */
static void locate_signing_file(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    const char *home = place_home(agent->settings);
    char path[PLACE_MAX];
    free(s->path);
    s->path = NULL;
    s->found_ms = zclock_mono();
    if (!home || !runtime_driver(agent->settings)->starts || place_signs_remotely(home))
        return;
    place_signed(home, path);
    s->path = strdup(path);
}

/* Returns whether the node has certainly stopped. One that does not answer might still sign, unless
 * its driver knows that it has exited. */
static bool is_node_down(const struct agent *agent)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    if (runtime_driver(agent->settings)->is_parent)
        return (agent->runtime ? runtime_pid(agent->runtime)
                               : daemon_find(place_home(agent->settings))) == 0 &&
               !node_progress_has_locked_databases(place_home(agent->settings));
    bool has_ended =
        health == RUNTIME_DOWN || (health != RUNTIME_UP && agent->guard.signing.was_stopped);
    return has_ended && !node_progress_has_locked_databases(place_home(agent->settings));
}

/* Returns whether a block belongs to a network that was restarted after the copy was read. Times
 * only rise along a chain, so a lower block with a later time is of a different one. */
static bool is_block_of_restarted_network(const struct guard_signing *s, uint64_t height,
                                          int64_t time_ms)
{
    return height > 0 && height <= s->seen_block.n && time_ms > s->seen_time.ms;
}

/* Returns whether the network has started again from a lower height. Other nodes count only while
 * this one does not answer, and only if all of them agree. */
static bool has_network_restarted(const struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    uint32_t answering = 0, later = 0;
    if (view && is_block_of_restarted_network(s, view_head(view).n,
                                              view_pulse(view, view_head(view))->time.ms))
        return true;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        if (!one->answered || one->verdict == CHAIN_FOREIGN || one->status.latest_height == 0)
            continue;
        answering++;
        later += is_block_of_restarted_network(s, (uint64_t)one->status.latest_height,
                                               one->status.latest_time_ms);
        if (i == 0)
            break;
    }
    return answering > 0 && later == answering;
}

/* Returns whether the chain has halted at the height of the copied signing state. A stalled node
 * counts as a halt if no one else can tell. It stays true until the node answers and the chain
 * moves. */
static bool has_chain_halted_at_copy(const struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    enum verdict_chain chain = guard_judge_chain(agent);
    bool answers = agent->guard.progress.answers;
    bool might_have = chain == VERDICT_CHAIN_UNKNOWN && answers && guard_is_node_stalled(agent);
    if (chain == VERDICT_CHAIN_HALTED || might_have || agent->node.halted)
        return s->has_chain_halted || guard_chain_height(agent) <= s->copy.point.height + 1;
    return s->has_chain_halted && !(answers && chain == VERDICT_CHAIN_MOVES);
}

/* Records the height that other nodes first report after this node has gone down, and clears it
 * when the node runs. */
static void record_height_while_down(struct agent *agent, bool is_down)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct height_report *others = &agent->guard.progress.others;
    if (!is_down)
        s->down_height = 0;
    else if (s->down_height == 0 && s->was_down && others->heard_ms >= s->read_ms)
        s->down_height = others->height;
}

/* --- the copy --- */

/* Makes the node's higher signing state the agent's copy. Takes ownership of the content of
 * `file`. */
static void raise_signing_copy(struct agent *agent, struct signing_state *file)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    if (!s->copy.content || !s->is_owner_current)
        s->owner = signing_owner_read(place_home(agent->settings));
    s->is_owner_current = true;
    if (file->point.height != s->copy.point.height)
        s->has_chain_halted = false;
    if (view) {
        s->seen_block = view_head(view);
        s->seen_time = view_pulse(view, s->seen_block)->time;
    }
    forget_restoration(s);
    signing_state_clear(&s->copy);
    s->copy = *file;
    file->content = NULL;
}

/* Returns how the node's key and network differ from those for which the copy was made. The copy
 * says nothing about another key, but it is kept: operators sync a node with a throwaway key, and
 * then put the validator's back. */
static enum signing_owner_change find_owner_change(const struct agent *agent)
{
    const struct signing_owner now = signing_owner_read(place_home(agent->settings));
    return signing_compare_owners(&now, &agent->guard.signing.owner);
}

/* Logs that the network has restarted, and discards the copy of the signing state. */
static void reset_after_network_restart(struct agent *agent)
{
    struct fault fault;
    agent_say(agent, LEVEL_UNUSUAL,
              "the network has restarted: the signing state from before that no longer counts");
    if (!guard_reset_signing_state(agent, &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

/* Returns whether a signing state lies far beyond both the copy and the chain. A version on trial
 * can bring such a file. As a copy it would outlast that version, and keep the validator from ever
 * signing again. */
static bool is_implausible_height(const struct agent *agent, struct signing_point point)
{
    const struct guard_signing *s = &agent->guard.signing;
    return (agent->guard.trial.record.stage >= TRIAL_INSTALLED ||
            point.height == s->made_up_height) &&
           s->copy.content && point.height > s->copy.point.height + FAR_BLOCKS &&
           point.height > guard_chain_height(agent) + FAR_BLOCKS;
}

/* Reads the node's signing state, and makes it the agent's copy if it is higher and plausible.
 * Drops the copy if a running node has a lower state and a different network. Returns whether
 * the copy must be saved. */
static bool update_copy_from_file(struct agent *agent, bool is_down)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    bool was_final = s->is_final, rises = false;
    bool is_read = signing_state_read(s->path, &file);
    if (file.content && is_implausible_height(agent, file.point)) {
        s->made_up_height = file.point.height;
        s->is_final = false;
    } else if (file.content) {
        if (signing_is_lower(file.point, s->copy.point) && !is_down &&
            find_owner_change(agent) == OWNER_OTHER_NETWORK)
            guard_drop_signing_copy(agent);
        rises = signing_is_lower(s->copy.point, file.point);
        if (!signing_is_lower(file.point, s->copy.point))
            s->is_final = is_down;
    }
    s->is_file_lower = is_read && signing_is_lower(file.point, s->copy.point) &&
                       find_owner_change(agent) != OWNER_OTHER_KEY;
    if (rises)
        raise_signing_copy(agent, &file);
    s->is_final = s->is_final && is_down && s->copy.content;
    s->read_ms = zclock_mono();
    signing_state_clear(&file);
    return rises || s->is_final != was_final;
}

void guard_poll_signing_state(struct agent *agent, bool at_once)
{
    struct guard_signing *s = &agent->guard.signing;
    if (!agent->runtime || agent->life.suspended)
        return;
    if (s->found_ms == 0 || zclock_mono() - s->found_ms >= FIND_MS)
        locate_signing_file(agent);
    if (!s->path)
        return;
    if (s->copy.content && has_network_restarted(agent))
        reset_after_network_restart(agent);
    if (agent->guard.progress.answers && agent->node.step == STEP_NONE &&
        agent->guard.progress.rose_ms > s->read_ms + READ_MS / 2)
        s->was_stopped = false; /* someone else has started it */
    bool is_down = is_node_down(agent), had_halted = s->has_chain_halted;
    bool is_due = at_once || is_down != s->was_down || !agent->guard.progress.answers ||
                  s->read_ms == 0 || zclock_mono() - s->read_ms >= READ_MS;
    record_height_while_down(agent, is_down);
    bool has_changed = is_due && update_copy_from_file(agent, is_down);
    s->was_down = is_down;
    s->is_owner_current &= !is_down;
    s->has_chain_halted = s->copy.content && has_chain_halted_at_copy(agent);
    if (has_changed || s->has_chain_halted != had_halted)
        save_signing_copy(agent);
}

void guard_close_signing(struct agent *agent)
{
    /* The node might have stopped with the agent. */
    struct guard_signing *s = &agent->guard.signing;
    if (s->path && !agent->life.suspended && update_copy_from_file(agent, is_node_down(agent)))
        save_signing_copy(agent);
    forget_restoration(s);
    signing_state_clear(&s->copy);
    free(s->path);
    s->path = NULL;
}

struct signing_facts guard_gather_signing_facts(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct height_report *others = &agent->guard.progress.others;
    struct signing_state file;
    locate_signing_file(agent);
    guard_poll_signing_state(agent, true);
    if (!s->path || agent->life.suspended || !signing_state_read(s->path, &file))
        return (struct signing_facts){.is_guarded = false};
    enum signing_owner_change change =
        signing_is_lower(file.point, s->copy.point) ? find_owner_change(agent) : OWNER_SAME;
    const struct signing_facts facts = {.is_guarded = change != OWNER_OTHER_KEY,
                                        .file = file.point,
                                        .copy = s->copy.point,
                                        .is_copy_final = s->is_final,
                                        .has_chain_halted = s->has_chain_halted,
                                        .has_chain_passed =
                                            s->down_height > 0 &&
                                            others->height >= s->down_height + PASSED_BLOCKS &&
                                            others->height > s->copy.point.height,
                                        .has_network_restarted = change == OWNER_OTHER_NETWORK};
    signing_state_clear(&file);
    return facts;
}

/* --- restoring and discarding the copy --- */

bool guard_restore_signing_state(struct agent *agent, struct fault *fault)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    (void)!signing_state_read(s->path, &file);
    forget_restoration(s);
    s->is_put_back = true;
    s->replaced = file.content;
    save_signing_copy(agent);
    if (!signing_state_write(s->path, s->copy.content, fault))
        return fault_within(fault, "the validator's signing state cannot be put back");
    agent_say(
        agent, LEVEL_UNUSUAL,
        "%.200s was %s, as after a snapshot: the validator's own signing state, of height %" PRIu64
        ", is back in its place",
        s->path, s->replaced ? "lower than before" : "missing", s->copy.point.height);
    return true;
}

void guard_create_blank_signing_state(struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    struct fault fault;
    if (!agent_is_follower(agent) || !s->path || disk_allows(s->path, F_OK) || errno != ENOENT)
        return;
    if (s->copy.content && find_owner_change(agent) != OWNER_OTHER_KEY)
        return;
    if (signing_state_write(s->path, NULL, &fault))
        agent_say(
            agent, LEVEL_INFO,
            "%.200s was missing, as after a snapshot: this node has never signed, and gets a blank one",
            s->path);
}

bool guard_reset_signing_state(struct agent *agent, struct fault *fault)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    bool is_read = signing_state_read(s->path, &file), is_missing = is_read && !file.content;
    bool has_copy = is_read && s->is_put_back && !signing_is_lower(file.point, s->copy.point) &&
                    !signing_is_lower(s->copy.point, file.point);
    signing_state_clear(&file);
    if ((has_copy || is_missing) &&
        !signing_state_write(s->path, has_copy ? s->replaced : NULL, fault))
        return false;
    s->needs_restart = has_copy && !is_node_down(agent);
    guard_drop_signing_copy(agent);
    return true;
}

void guard_note_start(void *owner)
{
    struct agent *agent = owner;
    struct guard_signing *s = &agent->guard.signing;
    bool has_changed = s->is_final || s->needs_restart;
    s->is_final = s->needs_restart = s->was_stopped = s->is_owner_current = false;
    s->down_height = 0;
    if (has_changed)
        save_signing_copy(agent);
}
