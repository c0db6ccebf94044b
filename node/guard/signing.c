/* Keeps a copy of the highest signing state that the node has had, for the rule in
 * coord/start.h. The copy is read and saved in one go, so an agent that continues after a crash
 * knows all that the previous one has seen. Only on a slow disk, and while the node keeps signing,
 * the file lags by the time of a save. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "coord/source.h"
#include "node/base/disk.h"
#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/guard/refresh.h"
#include "node/home/places.h"
#include "node/driver/daemon.h"

#define READ_MS 10000
#define FIND_MS 60000 /* the node's settings say where the file is */
#define PASSED_BLOCKS 3
#define NEAR_BLOCKS 1000  /* by which no node is ahead of a recent block */
#define FAR_BLOCKS 100000 /* no trial lasts as long */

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

/* Returns the latest verified block if it proves that the network has restarted since the copy was
 * read, or else HEIGHT_NONE. Times only rise along a chain, so a lower block with a later time is
 * of a different one. */
static struct height find_block_of_restarted_network(const struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    const struct view *view =
        agent_is_ready(agent) && !agent->instance.suspended ? agent_view(agent) : NULL;
    struct height head = view ? view_head(view) : HEIGHT_NONE;
    return head.n > 0 && head.n <= s->seen_block.n &&
                   strcmp(agent->self.chain_id, agent->guard.key.chain_id) == 0 &&
                   view_pulse(view, head)->time.ms > s->seen_time.ms
               ? head
               : HEIGHT_NONE;
}

/* Returns whether the chain has halted at the height of the copied signing state. A stalled node
 * counts as a halt if no one else can tell. It stays true until the node answers and the chain
 * moves. */
static bool has_chain_halted_at_copy(const struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    enum verdict_chain chain = vitals_judge_chain(&agent->vitals);
    bool answers = agent->vitals.run.answers;
    if (agent->instance.suspended)
        return s->has_chain_halted;
    bool might_have =
        chain == VERDICT_CHAIN_UNKNOWN && answers && vitals_is_node_stalled(&agent->vitals);
    if (chain == VERDICT_CHAIN_HALTED || might_have || agent->node.halted)
        return s->has_chain_halted || vitals_find_head(&agent->vitals) <= s->copy.point.height + 1;
    return s->has_chain_halted && !(answers && chain == VERDICT_CHAIN_MOVES);
}

/* Records the height that other nodes first report after this node has gone down, and clears it
 * when the node runs. In an upgrade with a halt there is none, because the network can still return
 * to heights that it has passed. */
static void record_height_while_down(struct agent *agent, bool is_down)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct height_report *others = &agent->vitals.course.reports[VITALS_OTHERS];
    if (!is_down || agent->instance.suspended)
        s->down_height = 0;
    else if (s->down_height == 0 && s->was_down && others->heard_ms >= s->read_ms)
        s->down_height = others->height;
}

/* --- whose signing state it is --- */

/* Returns the key and the network in the node's home. What it does not tell is as before. */
static struct signing_owner read_owner(const struct agent *agent)
{
    const struct signing_owner *before = &agent->guard.signing.owner;
    struct signing_owner now = signing_owner_read(place_home(agent->settings));
    if (!*now.key)
        memcpy(now.key, before->key, sizeof now.key);
    if (!*now.network)
        memcpy(now.network, before->network, sizeof now.network);
    return now;
}

/* Returns whether the node still runs on the copy's chain, while its home has the genesis of the
 * next one already. */
static bool is_node_on_copys_chain_only(const struct agent *agent, const struct signing_owner *now)
{
    char copys[CHAIN_ID_MAX], homes[CHAIN_ID_MAX];
    signing_owner_get_chain_id(&agent->guard.signing.owner, copys);
    signing_owner_get_chain_id(now, homes);
    const struct vitals_run *run = &agent->vitals.run;
    return *copys && strcmp(copys, homes) != 0 && !agent->instance.suspended &&
           !guard_is_node_proven_down(agent) &&
           strcmp(run->answers ? run->answer.chain_id : run->foreign_chain, copys) == 0;
}

/* Takes up the copy for the node's key and chain id, if one of them has changed. No copy is lost by
 * that: operators sync a node with a throwaway key, and networks return to their old chain. */
static void select_signing_copy(struct agent *agent, const struct signing_state *file)
{
    const struct signing_owner now = read_owner(agent);
    bool is_lower = signing_is_lower(file->point, agent->guard.signing.copy.point);
    if (signing_compare_owners(&now, &agent->guard.signing.owner) == OWNER_OTHER &&
        (is_lower || !is_node_on_copys_chain_only(agent, &now)))
        guard_exchange_signing_copy(agent, &now, file->point.height);
}

/* Returns whether the genesis proves that the network has restarted under the copy's chain id. In
 * an upgrade with a halt the old chain gets new geneses too, and its signing state counts through
 * all. */
static bool has_new_genesis(const struct agent *agent)
{
    const struct signing_owner now = read_owner(agent);
    char chain_id[CHAIN_ID_MAX];
    signing_owner_get_chain_id(&now, chain_id);
    return signing_compare_owners(&now, &agent->guard.signing.owner) == OWNER_NEW_GENESIS &&
           !(agent->instance.suspended && strcmp(chain_id, agent->self.chain_id) == 0);
}

/* Returns whether the file is still as a previous key or chain has left it. It is the present one's
 * once it has risen. */
static bool is_file_inherited(struct guard_signing *s, const struct signing_state *file)
{
    if (s->is_file_inherited && file->point.height > s->inherited_height)
        s->is_file_inherited = false;
    s->inherited_height = file->point.height;
    return s->is_file_inherited;
}

/* --- the copy --- */

/* Makes the node's higher signing state the agent's copy. Takes ownership of the content of
 * `file`. */
static void raise_signing_copy(struct agent *agent, struct signing_state *file)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    const struct signing_owner now = s->is_owner_current ? s->owner : read_owner(agent);
    if (!s->is_owner_current && !is_node_on_copys_chain_only(agent, &now))
        s->owner = now;
    s->is_owner_current = true;
    if (file->point.height != s->copy.point.height)
        s->has_chain_halted = false;
    if (view) {
        s->seen_block = view_head(view);
        s->seen_time = view_pulse(view, s->seen_block)->time;
    }
    s->has_risen |= s->copy.content != NULL;
    s->raised_ms = zclock_mono();
    guard_forget_restoration(s);
    signing_state_clear(&s->copy);
    s->copy = *file;
    file->content = NULL;
}

/* Returns whether the node's file is the copy that the agent has put back. */
static bool is_file_put_back(const struct guard_signing *s, const struct signing_state *file)
{
    return s->is_put_back && !signing_is_lower(file->point, s->copy.point) &&
           !signing_is_lower(s->copy.point, file->point);
}

/* Discards the copy. If it is in the node's place, the file that it replaced returns. If there was
 * or is none, the node gets `fallback`, which can be NULL for a blank state. */
static bool return_to_operators_file(struct agent *agent, const json_t *fallback,
                                     struct fault *fault)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    bool is_read = signing_state_read(s->path, &file), is_missing = is_read && !file.content;
    bool has_copy = is_read && is_file_put_back(s, &file);
    /* A node that stands has read its state before the operator replaced the file. */
    bool is_replaced = is_read && signing_is_lower(file.point, s->copy.point) &&
                       agent->vitals.run.answers && vitals_is_node_stalled(&agent->vitals);
    /* The state that the node has read is in its way only if it lies beyond the latest block. Any
     * other node can vote, although it does not while the chain rests. A height from before its
     * start can be of a network that has restarted since. */
    bool can_vote = vitals_get_height(&agent->vitals) > 0 &&
                    s->copy.point.height <= vitals_get_height(&agent->vitals) &&
                    agent->vitals.run.answered_ms != 0;
    signing_state_clear(&file);
    if ((has_copy || is_missing) &&
        !signing_state_write(s->path, has_copy && s->replaced ? s->replaced : fallback, fault))
        return false;
    s->needs_restart = (has_copy || is_replaced) && !can_vote && !guard_is_node_proven_down(agent);
    guard_drop_signing_copy(agent);
    return true;
}

/* Discards the copy, since this block is of a network that has restarted. Only the operator gives
 * the key a blank state, so a node without a file of its own signs from the next block. */
static void reset_after_network_restart(struct agent *agent, struct height block)
{
    struct fault fault;
    json_t *at_block = json_pack("{s:o, s:i, s:i}", "height", json_sprintf("%" PRIu64, block.n),
                                 "round", 0, "step", 0);
    agent_say(agent, LEVEL_UNUSUAL,
              "the network has restarted: the signing state from before that no longer counts");
    if (!return_to_operators_file(agent, at_block, &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
    json_decref(at_block);
}

/* Returns whether a signing state lies far beyond both the copy and the chain, as one of a
 * different chain does. As a copy it would outlast the mistake, and keep the validator from ever
 * signing again. If no recent block shows where the chain is, the state has to be much further. */
static bool is_implausible_height(const struct agent *agent, struct signing_point point)
{
    const struct guard_signing *s = &agent->guard.signing;
    const struct dated_block *latest = &agent->vitals.course.head;
    bool is_chain_seen = !agent->instance.suspended &&
                         source_is_block_recent(latest->time, agent_now(), agent_pace_ms(agent));
    uint64_t margin = is_chain_seen ? NEAR_BLOCKS : FAR_BLOCKS;
    return (s->copy.content || is_chain_seen) && point.height > s->copy.point.height + margin &&
           point.height > latest->height + margin &&
           point.height > vitals_find_head(&agent->vitals) + margin;
}

/* Records whether the agent has seen the node's latest run. It has not if the file has risen while
 * the node seemed down, or was replaced while no agent ran. */
static void track_last_run(struct agent *agent, bool is_down, bool rises, bool is_lower)
{
    struct guard_signing *s = &agent->guard.signing;
    if (!is_down && guard_is_node_seen_running(agent))
        s->was_running = s->has_seen_last_run = true;
    else if (!s->was_running && (rises || (is_lower && s->read_ms == 0)))
        s->has_seen_last_run = false;
    s->was_running &= !is_down;
}

/* Reads the node's signing state, and makes it the agent's copy if it is higher and plausible.
 * Drops the copy if a running node has a lower state and a new genesis. Returns whether the copy
 * must be saved. */
static bool update_copy_from_file(struct agent *agent, bool is_down)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    bool was_final = s->is_final, is_read = signing_state_read(s->path, &file);
    if (is_read && (!s->is_owner_current || signing_is_lower(file.point, s->copy.point)))
        select_signing_copy(agent, &file);
    bool is_made_up = file.content && is_implausible_height(agent, file.point);
    s->made_up_height = is_made_up ? file.point.height : 0;
    if (file.content && signing_is_lower(file.point, s->copy.point) && !is_down &&
        has_new_genesis(agent))
        guard_drop_signing_copy(agent);
    bool is_own = file.content && !is_file_inherited(s, &file) && !is_made_up;
    bool rises = is_own && signing_is_lower(s->copy.point, file.point);
    s->is_file_lower = is_read && signing_is_lower(file.point, s->copy.point);
    track_last_run(agent, is_down, rises, s->is_file_lower);
    if (rises)
        raise_signing_copy(agent, &file);
    s->is_final = (s->is_final || (is_own && !s->is_file_lower)) && !is_made_up && is_down &&
                  s->has_seen_last_run && s->copy.content;
    s->read_ms = zclock_mono();
    signing_state_clear(&file);
    return rises || s->is_final != was_final;
}

void guard_poll_signing_state(struct agent *agent, bool at_once)
{
    struct guard_signing *s = &agent->guard.signing;
    if (!agent->runtime)
        return;
    if (s->found_ms == 0 || zclock_mono() - s->found_ms >= FIND_MS)
        locate_signing_file(agent);
    if (s->was_stopped && agent_node_is_free(agent) && guard_is_node_seen_running(agent))
        s->was_stopped = false; /* its next stop is not the agent's, even if no block has come */
    if (!s->path)
        return;
    struct height restarted =
        s->copy.content ? find_block_of_restarted_network(agent) : HEIGHT_NONE;
    if (restarted.n > 0)
        reset_after_network_restart(agent, restarted);
    if (agent->vitals.run.answers && agent->node.step == STEP_NONE &&
        agent->vitals.run.rose_ms > s->read_ms + READ_MS / 2)
        s->was_stopped = false; /* someone else has started it */
    bool is_down = guard_is_node_proven_down(agent), had_halted = s->has_chain_halted;
    bool is_due = at_once || is_down != s->was_down || !agent->vitals.run.answers ||
                  agent->instance.suspended || s->read_ms == 0 ||
                  zclock_mono() - s->read_ms >= READ_MS;
    record_height_while_down(agent, is_down);
    bool was_final = s->is_final;
    /* A copy that has long stood still is saved already, unless the disk has failed. */
    bool might_be_unsaved = zclock_mono() / READ_MS != s->read_ms / READ_MS;
    bool has_changed = is_due && update_copy_from_file(agent, is_down);
    s->was_down = is_down;
    s->is_owner_current &= !is_down;
    s->has_chain_halted = s->copy.content && has_chain_halted_at_copy(agent);
    if (s->has_chain_halted != had_halted || (has_changed && (at_once || is_down || was_final)))
        guard_save_signing_copy(agent);
    else if (is_due && s->raised_ms != 0 && s->copy.content &&
             (might_be_unsaved || has_changed || is_recent(s->raised_ms, READ_MS)))
        guard_refresh_saved_signing_copy(agent);
}

void guard_close_signing(struct agent *agent)
{
    /* The node might have stopped with the agent. */
    struct guard_signing *s = &agent->guard.signing;
    if (s->path &&
        (update_copy_from_file(agent, guard_is_node_proven_down(agent)) || s->raised_ms != 0))
        guard_save_signing_copy(agent);
    guard_forget_restoration(s);
    signing_state_clear(&s->copy);
    free(s->path);
    s->path = NULL;
}

struct signing_facts guard_gather_signing_facts(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    const struct height_report *others = &agent->vitals.course.reports[VITALS_OTHERS];
    struct signing_state file;
    locate_signing_file(agent);
    guard_poll_signing_state(agent, true);
    if (!s->path || !signing_state_read(s->path, &file))
        return (struct signing_facts){.is_guarded = false};
    const struct signing_facts facts = {
        .is_guarded = true,
        .file = file.point,
        .copy = s->copy.point,
        .is_copy_final = s->is_final,
        .has_chain_halted = s->has_chain_halted,
        .has_chain_passed = s->down_height > 0 &&
                            others->height >= s->down_height + PASSED_BLOCKS &&
                            others->height > s->copy.point.height,
        .has_network_restarted = s->is_file_lower && has_new_genesis(agent)};
    signing_state_clear(&file);
    return facts;
}

/* --- restoring and discarding the copy --- */

bool guard_restore_signing_state(struct agent *agent, struct fault *fault)
{
    struct guard_signing *s = &agent->guard.signing;
    struct signing_state file;
    (void)!signing_state_read(s->path, &file);
    guard_forget_restoration(s);
    if (!s->is_final) /* what the node has signed beyond the copy is not foreign */
        guard_settle_signatures(agent, guard_get_down_since(agent));
    s->is_put_back = true;
    s->replaced = file.content;
    guard_save_signing_copy(agent);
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
    const char *home = place_home(agent->settings);
    char path[PLACE_MAX];
    struct fault fault;
    if (!home || !runtime_driver(agent->settings)->starts)
        return;
    bool is_unused = place_signs_remotely(home) || (agent_is_follower(agent) && !s->copy.content);
    place_signed(home, path);
    if (is_unused && !disk_allows(path, F_OK) && errno == ENOENT &&
        signing_state_write(path, NULL, &fault))
        agent_say(agent, LEVEL_INFO,
                  "%.200s was missing, as after a snapshot: this node signs nothing itself, "
                  "and gets a blank one",
                  path);
}

bool guard_reset_signing_state(struct agent *agent, struct fault *fault)
{
    return return_to_operators_file(agent, NULL, fault);
}

void guard_note_start(void *owner)
{
    struct agent *agent = owner;
    struct guard_signing *s = &agent->guard.signing;
    bool has_changed = s->is_final || s->needs_restart;
    guard_note_key_start(agent);
    s->was_running = s->has_seen_last_run = true;
    s->is_final = s->needs_restart = s->was_stopped = s->is_owner_current = false;
    s->down_height = 0;
    if (has_changed)
        guard_save_signing_copy(agent);
}
