/* Detects a halt and follows an attempt's progress, from the blocks that the node has stored and
 * executed. */
#include <string.h>

#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/upgrade/internal.h"
#include "node/state/pace.h"
#include "node/vitals/writer.h"
#include "proto/base/encoding.h"
#include "proto/base/json_file.h"
#include "proto/block/header.h"

#define EARLY_MS 1000   /* before the plan's time */
#define HASTE_MS 100    /* between two polls while every moment counts */
#define CALM_MS 1000    /* between two polls otherwise */
#define RESTING_MS 5000 /* before its time, which our clock may not know */
#define ASLEEP_MS 3600000
#define FALLS_MIN 2 /* one may be a kill, after which it has blocks to execute still */
#define SIGNED_MAX 65536
#define HALT_BLOCKS 3 /* that can have the plan's time or a later one */

/* --- detecting the halt and new blocks --- */

/* Returns whether an upgrade is scheduled or has halted the chain, and the node has not been
 * stopped for it. */
static bool is_before_node_stop(enum ladder_state state)
{
    return state == LADDER_PREPARING || state == LADDER_READY || state == LADDER_HALTED;
}

/* Returns the milliseconds between two polls of the node, at most ASLEEP_MS. */
static int64_t choose_poll_interval(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    if (halt_is_launched(halt))
        return m->answered ? CALM_MS / 2 : HASTE_MS;
    if (halt->agent->instance.suspended || !is_before_node_stop(m->state))
        return ASLEEP_MS;
    int64_t left_ms = m->plan.time.ms - EARLY_MS - upgrade_now(halt->agent).ms;
    if (left_ms > 0)
        return left_ms < RESTING_MS ? left_ms : RESTING_MS;
    return m->state == LADDER_HALTED || halt->policy.asks ? CALM_MS : HASTE_MS;
}

void node_height_schedule_poll(struct agent *agent)
{
    /* This is called at every event. The interval runs from the latest poll, or constant gossip
     * would keep postponing the next one. */
    const struct node_height *node = &agent->upgrade->node;
    int64_t left_ms = node->looked_ms + choose_poll_interval(&agent->upgrade->halt) - zclock_mono();
    if (!writer_awaits_heights(agent))
        wake_set(node->look, left_ms > 0 ? left_ms : 0);
}

/* Notes that the node was polled just now, and sets the timer for the next poll. */
static void schedule_next_poll(struct agent *agent)
{
    agent->upgrade->node.looked_ms = zclock_mono();
    node_height_schedule_poll(agent);
}

/* Returns the first block with a time at or after `due`, which is the last that the old binary
 * executes, and sets `executed` to its height. It might be old if the others have continued.
 * Returns NULL unless the view has that block and both of its neighbours. */
static const struct view_pulse *find_first_due_block(const struct view *view, struct instant due,
                                                     struct height *executed)
{
    struct height h = height_before(view_head(view), 1);
    const struct view_pulse *pulse = view_pulse(view, h), *early = NULL;
    while (pulse && pulse->time.ms >= due.ms) {
        early = view_pulse(view, height_before(h, 1));
        *executed = h;
        if (early && early->time.ms < due.ms)
            return pulse;
        h = height_before(h, 1);
        pulse = early;
    }
    return NULL;
}

/* Passes the node's stored and executed heights to the state machine, which detects the halt: KIRA
 * executes the first block at or after the plan's time, and never the next, so a node that has
 * stored that next one has halted for good, however slow it is. The validator set after it decides
 * the upgrade, so unless it is the latest block read, this only asks the feed to read on. */
static void report_node_heights(struct halt *halt, const struct vitals_answer *status)
{
    struct agent *agent = halt->agent;
    const struct view *view = agent_view(agent);
    uint64_t stored = status->block.height;
    struct ladder_event event = {.kind = LADDER_NODE};
    if (!view || !agent->follow.ready || strcmp(status->chain_id, agent->self.chain_id) != 0)
        return;
    if (view_head(view).n != stored) {
        feed_look(agent->feed);
        return;
    }
    const struct view_pulse *pulse =
        view_pulse(view, height_at(vitals_get_application(&agent->vitals)->applied));
    struct height executed;
    event.node.is_last = find_first_due_block(view, halt->core.memory.plan.time, &executed) &&
                         executed.n + 1 == stored;
    event.node.stored = height_at(stored);
    event.node.applied = height_at(vitals_get_application(&agent->vitals)->applied);
    event.node.time = pulse ? pulse->time : (struct instant){0};
    memcpy(event.node.hash, status->hash, HASH_SIZE);
    voters_follow_set(halt);
    halt->event(halt, event);
}

/* Fills event->node with the heights, time and hash at which the chain has halted, from blocks that
 * the agent has read earlier. Returns false if they do not show the halt. */
static bool infer_halt_from_blocks(const struct halt *halt, struct ladder_event *event)
{
    const struct view *view = agent_view(halt->agent);
    struct instant due = halt->core.memory.plan.time;
    struct height executed;
    const struct view_pulse *pulse =
        view && halt->agent->follow.ready ? find_first_due_block(view, due, &executed) : NULL;
    if (!pulse)
        return false;
    event->node.stored = height_after(executed, 1);
    event->node.is_last = true;
    event->node.applied = executed;
    event->node.time = pulse->time;
    memcpy(event->node.hash, view_pulse(view, event->node.stored)->hash, HASH_SIZE);
    return true;
}

/* Reads the last vote from the node's signing state. Returns false if there is no such file or
 * vote. */
static bool read_last_vote(const struct halt *halt, struct vote *vote)
{
    char path[PLACE_MAX], error[INPUT_ERROR_MAX];
    uint8_t bytes[COMMIT_VOTE_MAX];
    place_signed(halt->home, path);
    json_t *state = json_file_read(path, SIGNED_MAX, error);
    const char *text = json_string_value(json_object_get(state, "signbytes"));
    size_t size = text ? strlen(text) / 2 : 0;
    bool good = size > 0 && size <= sizeof bytes && hex_decode(text, strlen(text), bytes, size) &&
                commit_vote_read(bytes, size, vote);
    json_decref(state);
    return good;
}

/* Fills event->node with the block of this validator's last precommit, as that of the halt; returns
 * false without one. All hosts might have lost power before any agent saw that block, but the
 * precommits are on their disks, and two thirds of them for one hash have committed it. */
static bool infer_halt_from_precommit(const struct halt *halt, struct ladder_event *event)
{
    struct vote vote;
    if (!read_last_vote(halt, &vote) || !vote.precommit || vote.block.none || vote.height < 2 ||
        strcmp(vote.chain_id, halt->agent->self.chain_id) != 0)
        return false;
    event->node.stored = height_at((uint64_t)vote.height);
    event->node.applied = height_before(event->node.stored, 1);
    event->node.time = (struct instant){time_stamp_ms(&vote.time)};
    memcpy(event->node.hash, vote.block.bytes, HASH_SIZE);
    return true;
}

bool node_height_shows_halt(const struct agent *agent, struct instant time)
{
    const struct vitals_application *node = vitals_get_application(&agent->vitals);
    const struct ladder_plan plan = {.time = time};
    return node->stored == vitals_get_height(&agent->vitals) &&
           ladder_stands(&plan, height_at(node->stored), height_at(node->applied),
                         node->stored_time);
}

bool node_height_keeps_exiting(const struct agent *agent)
{
    bool exits_in_turn = agent_turn_cannot_start(agent) &&
                         agent->core.memory.attempts >= FALLS_MIN &&
                         !guard_is_new_version_silent(agent);
    const struct vitals_exits *exits = &agent->vitals.exits;
    int64_t due_for_ms =
        instant_since(upgrade_now(agent), agent->upgrade->halt.kept.memory.plan.time);
    bool exits_since_plan = agent->upgrade->halt.on && !agent->upgrade->at_height.is_supervised &&
                            exits->without_answer >= FALLS_MIN &&
                            zclock_mono() - exits->times_ms[FALLS_MIN - 1] <= due_for_ms;
    return exits_since_plan || exits_in_turn;
}

/* Tells the state machine where the chain has halted if the node keeps exiting, from blocks read
 * earlier or else from its last precommit. An old binary that is restarted at the halt exits at
 * once and answers nothing. */
static void report_halt_of_exiting_node(struct halt *halt)
{
    struct ladder_event event = {.kind = LADDER_NODE};
    if (!node_height_keeps_exiting(halt->agent) ||
        (!infer_halt_from_blocks(halt, &event) && !infer_halt_from_precommit(halt, &event)))
        return;
    voters_follow_set(halt);
    halt->event(halt, event);
}

/* Tells the state machine that the node answers and which block of the attempt it has. The node
 * has verified that block itself. */
static void report_attempt_progress(struct halt *halt, const struct vitals_answer *status)
{
    const struct ladder_memory *m = &halt->core.memory;
    struct ladder_rung attempt = halt_get_attempt(halt);
    const char *chain_id = attempt.new_id ? halt->kept.chain_id : halt->agent->self.chain_id;
    if (strcmp(status->chain_id, chain_id) != 0)
        return;
    if (!m->answered)
        halt->event(halt, (struct ladder_event){.kind = LADDER_ANSWERED});
    struct ladder_event event = {.kind = LADDER_BLOCK};
    event.block.attempt = attempt.attempt;
    event.block.height = height_at(status->block.height);
    if (event.block.height.n >= attempt.first.n && event.block.height.n > m->seen.n)
        halt->event(halt, event);
}

/* --- requests to the node --- */

/* Passes the node's height to the state machine of an upgrade with a halt. An upgrade at a height
 * is woken when the node begins or ceases to answer. */
static void on_node_seen(struct agent *agent, enum heights_news news)
{
    struct upgrade *upgrade = agent->upgrade;
    const struct vitals_answer *status = news >= HEIGHTS_TOLD ? &agent->vitals.run.answer : NULL;
    if (status && halt_is_launched(&upgrade->halt))
        report_attempt_progress(&upgrade->halt, status);
    else if (status && is_before_node_stop(upgrade->halt.core.memory.state))
        report_node_heights(&upgrade->halt, status);
    else if (news == HEIGHTS_TOLD_ANEW ||
             (news == HEIGHTS_FELL_SILENT && upgrade->at_height.is_supervised))
        wake_set(upgrade->at_height.soon, 0);
    schedule_next_poll(agent);
}

/* Polls the node: for an attempt's progress, or for the halt once the plan is due. */
static void on_poll_due(void *owner)
{
    struct agent *agent = owner;
    bool due = !agent->instance.suspended &&
               is_before_node_stop(agent->upgrade->halt.core.memory.state) &&
               choose_poll_interval(&agent->upgrade->halt) <= CALM_MS;
    if (halt_is_launched(&agent->upgrade->halt))
        writer_ask_stored_height(agent);
    else if (due && agent_node_is_between_starts(agent))
        report_halt_of_exiting_node(&agent->upgrade->halt);
    else if (due)
        writer_ask_heights(agent);
    schedule_next_poll(agent);
}

void node_height_record_exit(struct agent *agent)
{
    struct halt *halt = &agent->upgrade->halt;
    if (halt_is_launched(halt))
        halt_steps_report_exit(halt);
}

/* --- the chain's height --- */

/* Estimates by the clock how many blocks have followed `head`, if that is still the last block from
 * the journal; otherwise returns 0. The node might have reached the upgrade's height unobserved.
 * On an idle chain that block stays the latest for minutes, which a node in sync shows. */
static uint64_t estimate_unseen_blocks(const struct agent *agent, struct height head)
{
    const struct view_pulse *pulse = head.n > 0 ? view_pulse(agent_view(agent), head) : NULL;
    if (!pulse || head.n != agent->found.head.n || agent_block_ms(agent) <= 0)
        return 0;
    if (agent_may_idle(agent) && agent->vitals.run.answers &&
        !agent->vitals.run.answer.is_catching_up && vitals_get_height(&agent->vitals) >= head.n)
        return 0;
    return pace_estimate_blocks(pace_measure(agent), instant_since(agent_now(), pulse->time));
}

/* Returns `read`, or a later block that the node has shown. */
static uint64_t add_node_height(const struct agent *agent, uint64_t read)
{
    uint64_t head = read > 0 && read < vitals_get_height(&agent->vitals)
                        ? vitals_get_height(&agent->vitals)
                        : read;
    return head < agent->guard.needed.height ? agent->guard.needed.height : head;
}

uint64_t node_height_find_seen_head(const struct agent *agent)
{
    return add_node_height(agent, agent->feed ? feed_head(agent->feed).n : 0);
}

uint64_t node_height_estimate_head(const struct agent *agent)
{
    struct height read = agent->feed ? feed_head(agent->feed) : HEIGHT_NONE;
    return add_node_height(agent, read.n + estimate_unseen_blocks(agent, read));
}

struct height node_height_find_reached(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    if (!halt_is_planned(halt) || upgrade_now(agent).ms < halt->core.memory.plan.time.ms ||
        node_height_keeps_exiting(agent))
        return HEIGHT_NONE;
    uint64_t shown = vitals_get_height(&agent->vitals), signed_to = place_signed_height(halt->home);
    return height_at(shown > signed_to ? shown : signed_to);
}

uint64_t node_height_bound_missed_blocks(const struct agent *agent, struct instant due)
{
    int64_t missed_ms = due.ms - vitals_get_answer(&agent->vitals)->block.time.ms;
    return HALT_BLOCKS +
           (uint64_t)(missed_ms > 0 ? 2 * missed_ms / pace_measure(agent).busy_ms : 0);
}

/* --- opening and closing --- */

bool node_height_open(struct agent *agent, struct fault *fault)
{
    struct node_height *node = &agent->upgrade->node;
    writer_listen_to_heights(agent, on_node_seen);
    return wake_open(&node->look, agent->loop, on_poll_due, agent, fault);
}

void node_height_close(struct agent *agent)
{
    struct node_height *node = &agent->upgrade->node;
    writer_listen_to_heights(agent, NULL);
    wake_destroy(&node->look);
}
