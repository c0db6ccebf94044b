/* Answers the questions about the agent's state that several of its parts have. */
#include "node/chain/proposals.h"
#include "node/chain/submit.h"
#include "node/state/state.h"

#include <stdlib.h>
#include <string.h>

#define TROUBLE_GAP_MS 20000 /* of progress, after which a problem is over */
#define IDLE_CHAIN_MS 660000 /* a chain without empty blocks makes one every ten minutes */
#define TX_BLOCK_MS 30000    /* a transaction causes a block within this time on any chain */
#define STILL_BLOCKS 5
#define SLOW_SHARE 8       /* one in so many blocks can be slow on any chain */
#define SLOW_ROUND_MS 5000 /* a block takes so long if its proposer is down */

const struct chain_facts *agent_facts(const struct agent *agent)
{
    /* Without a chain, the slashing rules count as known, and as having no limit. */
    static const struct chain_facts none = {.patience = {.known = true}};
    return agent->chain ? chain_facts(agent->chain) : &none;
}

bool agent_is_upgrade_in_vote(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return facts->ballot_count > 0 || (facts->proposals && facts->proposals->count > 0);
}

bool agent_is_ready(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    return agent->turn.started && agent->follow.ready && view &&
           view_pulse(view, view_head(view)) != NULL;
}

bool agent_has_unread_blocks(const struct agent *agent)
{
    uint64_t read = view_head(feed_view(agent->feed)).n;
    return feed_head(agent->feed).n > read ||
           (agent->vitals.run.answers && agent->vitals.run.answer.block.height > read);
}

const struct draw *agent_draw(const struct agent *agent)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    return view ? view_draw(view, charter_boundary(view_charter(view), view_head(view))) : NULL;
}

bool agent_in_set(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    return view_in_set(view, agent->core.self, height_after(view_head(view), 1));
}

bool agent_is_away(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool has_no_pause = settings_watches_only(agent->settings) || agent_is_follower(agent);
    bool stops = (has_no_pause || agent->group || agent->turn.kept.stops_node) &&
                 m->step == STEP_STOP && agent->runtime && runtime_traits(agent->runtime)->starts;
    return m->state == COORD_OFFLINE && !stops;
}

bool agent_is_own_validator(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    static const uint8_t untold[ADDRESS_SIZE];
    return agent_is_follower(agent) || memcmp(address, agent->self.validator, ADDRESS_SIZE) == 0 ||
           memcmp(address, untold, ADDRESS_SIZE) == 0;
}

bool agent_is_following(const struct agent *agent)
{
    return agent_is_ready(agent) && !agent->follow.blind && !agent->log.waiting_for[0];
}

const struct coord_memory *agent_find_turn_memory(const struct agent *agent)
{
    if (agent->turn.started)
        return &agent->core.memory;
    return agent->journal && agent->found.kind == JOURNAL_KEPT ? &agent->found.memory : NULL;
}

bool agent_node_is_wanted(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    return !memory || memory->state != COORD_OFFLINE;
}

bool agent_node_is_meant_to_run(const struct agent *agent)
{
    if (agent->instance.suspended || agent->follow.halted)
        return false;
    return agent_node_is_wanted(agent) || agent_turn_cannot_start(agent);
}

bool agent_is_in_maintenance(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    return memory && coord_in_maintenance(memory);
}

bool agent_turn_cannot_start(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return agent->turn.started && (m->step == STEP_START || m->step == STEP_RESTORE) &&
           m->attempts > 0;
}

bool agent_node_is_between_starts(const struct agent *agent)
{
    enum vitals_process_state state = agent->vitals.process.state;
    return state == VITALS_PROCESS_STARTING ||
           (state == VITALS_PROCESS_DOWN && agent_turn_cannot_start(agent));
}

bool agent_is_idle(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return (m->state == COORD_IDLE || m->state == COORD_DONE) && m->errand == ERRAND_NONE &&
           m->later_ms == 0 && m->step == STEP_NONE && !owner_is_restarting(&agent->owner);
}

bool agent_upgrade_has_node(const struct agent *agent)
{
    enum owner_cause cause = agent->owner.doing.cause;
    return agent->instance.suspended || cause == CAUSE_HEIGHT || cause == CAUSE_SETTING;
}

bool agent_node_is_upgrading(const struct agent *agent)
{
    return agent_upgrade_has_node(agent) || agent->node.awaits_upgrade;
}

bool agent_node_or_chain_is_upgrading(const struct agent *agent)
{
    return agent_node_is_upgrading(agent) || agent->follow.halted;
}

bool agent_node_is_free(const struct agent *agent)
{
    return agent->runtime && agent->owner.doing.cause == CAUSE_NONE &&
           agent->owner.wanted[CAUSE_TURN] == WANT_NOTHING && !agent->instance.suspended &&
           !agent_is_in_maintenance(agent) &&
           (!agent->turn.started || agent_node_is_wanted(agent) || agent_turn_cannot_start(agent));
}

int64_t agent_misses_left(const struct agent *agent)
{
    const struct chain_patience *patience = &agent_facts(agent)->patience;
    if (agent_is_follower(agent))
        return INT64_MAX;
    if (!patience->known)
        return -1;
    if (patience->limit.window == 0)
        return INT64_MAX;
    uint64_t used = patience->limit.must + patience->own.missed;
    return patience->limit.window > used ? (int64_t)(patience->limit.window - used) : 0;
}

int64_t agent_tolerated_downtime_ms(const struct agent *agent)
{
    int64_t left = agent_misses_left(agent);
    if (left < 0)
        return 0;
    return left == INT64_MAX ? left : left * agent_pace_ms(agent);
}

/* --- the chain's time and block interval --- */

void agent_wake_at(const struct agent *agent, struct wake *wake, struct instant at)
{
    int64_t delay_ms = instant_since(at, agent_clock(agent));
    if (at.ms == INSTANT_NEVER.ms)
        wake_stop(wake);
    else
        wake_set(wake, delay_ms > 0 ? delay_ms : 0);
}

struct instant agent_chain_time(const struct agent *agent)
{
    int64_t since_ms = instant_since(agent_clock(agent), agent->core.head_seen);
    return instant_after(agent->core.head_time, since_ms > 0 ? since_ms : 0);
}

/* Inserts a gap into the `count` that are sorted. For so few, qsort() takes several times as
 * long. */
static void insert_gap(int64_t gaps[VIEW_BLOCKS_KEPT], size_t count, int64_t gap_ms)
{
    size_t place = count;
    for (; place > 0 && gaps[place - 1] > gap_ms; place--)
        gaps[place] = gaps[place - 1];
    gaps[place] = gap_ms;
}

/* Writes the times between the view's blocks, the shortest first, and returns their number. */
static size_t list_gaps(const struct agent *agent, int64_t gaps[VIEW_BLOCKS_KEPT])
{
    const struct view *view = agent_view(agent);
    size_t count = 0;
    if (!view) /* the blocks are about to be read again */
        return 0;
    struct height h = view_head(view);
    const struct view_pulse *pulse = view_pulse(view, h), *before;
    for (; pulse && h.n > 1 && (before = view_pulse(view, height_before(h, 1))); pulse = before) {
        insert_gap(gaps, count++, instant_since(pulse->time, before->time));
        h = before->height;
    }
    return count;
}

int64_t agent_block_ms(const struct agent *agent)
{
    /* The median is used so that an outage among the gaps changes nothing. */
    int64_t gaps[VIEW_BLOCKS_KEPT];
    size_t count = list_gaps(agent, gaps);
    return count > 0 && gaps[count / 2] > 0 ? gaps[count / 2] : 0;
}

int64_t agent_pace_ms(const struct agent *agent)
{
    int64_t ms = agent->follow.blind ? 0 : agent_block_ms(agent);
    if (ms > 0)
        return ms;
    /* An agent that has restarted and can read no blocks still has to count the missed ones. */
    bool is_changing = life_is_changing(&agent->owner.life);
    int64_t default_ms = settings_ms(agent->settings, SETTING_CHARTER_BLOCK_TIME);
    int64_t signing_ms = agent->follow.blind ? agent->vitals.signing.block_ms : 0;
    if (is_changing && agent->guard.trial.record.block_ms > 0)
        return agent->guard.trial.record.block_ms;
    /* A version that lags must not set the pace by which it is judged. */
    return signing_ms > 0 && (!is_changing || signing_ms < default_ms) ? signing_ms : default_ms;
}

uint64_t agent_find_signalled_height(const struct agent *agent)
{
    const struct chain_proposals *proposals = agent_facts(agent)->proposals;
    return proposals && proposals->signal.height > 0 ? (uint64_t)proposals->signal.height + 1 : 0;
}

int64_t agent_measure_usual_gap_ms(const struct agent *agent)
{
    int64_t gaps[VIEW_BLOCKS_KEPT];
    size_t count = list_gaps(agent, gaps);
    return count + 2 < VIEW_BLOCKS_KEPT ? -1 : gaps[count - 1 - count / SLOW_SHARE];
}

bool agent_has_regular_blocks(const struct agent *agent)
{
    int64_t gap_ms = agent_measure_usual_gap_ms(agent);
    return gap_ms >= 0 &&
           (gap_ms <= STILL_BLOCKS * agent_block_ms(agent) || gap_ms <= SLOW_ROUND_MS);
}

bool agent_may_idle(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    int64_t idle_ms = agent->writer.empty_block_ms;
    if (!view)
        return false;
    return !view_empty_blocks(view) ||
           (idle_ms > 0 && (idle_ms < INT64_MAX || !agent_has_regular_blocks(agent)));
}

/* Returns the longest time without a block that is normal on a chain that waits for
 * transactions. */
static int64_t longest_normal_gap_ms(const struct agent *agent)
{
    int64_t idle_ms = agent->writer.empty_block_ms;
    /* After its start, a node refuses transactions until its first block. */
    bool might_be_refused = agent->rpc &&
                            agent->vitals.run.began_ms > agent->follow.block_seen_ms &&
                            rpc_endpoint_count(agent->rpc) == 1;
    int64_t refused_ms = submit_get_refused_ms(agent->chain, agent->send.ticket);
    int64_t pending_since_ms = refused_ms > 0 ? refused_ms : agent->send.sent_ms;
    if (agent->send.ticket != 0 && !might_be_refused &&
        stall_measure_awake_ms(pending_since_ms) > TX_BLOCK_MS)
        return TX_BLOCK_MS; /* the agent's pending transaction should cause a block */
    const struct view *view = agent_view(agent);
    bool has_empty_blocks =
        view ? view_empty_blocks(view) : settings_chain(agent->settings)->empty_blocks;
    return idle_ms > 0 && idle_ms < INT64_MAX && has_empty_blocks ? idle_ms + TX_BLOCK_MS
                                                                  : IDLE_CHAIN_MS;
}

int64_t agent_get_idle_gap_ms(const struct agent *agent)
{
    bool may_idle = agent_view(agent) ? agent_may_idle(agent)
                                      : !settings_chain(agent->settings)->empty_blocks ||
                                            agent->writer.empty_block_ms > 0;
    return may_idle ? longest_normal_gap_ms(agent) : 0;
}

int64_t agent_silent_ms(const struct agent *agent, int64_t least_ms)
{
    const struct view *view = agent_view(agent);
    const struct view_pulse *pulse = view ? view_pulse(view, view_head(view)) : NULL;
    if (!pulse)
        return 0;
    int64_t silent_ms = agent->follow.block_seen_ms > 0
                            ? zclock_mono() - agent->follow.block_seen_ms
                            : instant_since(agent_now(), pulse->time);
    int64_t usual_ms =
        agent_may_idle(agent) ? longest_normal_gap_ms(agent) : STILL_BLOCKS * agent_block_ms(agent);
    if (agent_may_idle(agent) && agent->follow.block_seen_ms == 0)
        usual_ms *= 2; /* an empty block's header has the time of the block before it */
    return silent_ms > usual_ms && silent_ms > least_ms ? silent_ms : 0;
}

int64_t agent_measure_trouble_ms(const struct agent *agent)
{
    const struct agent_log *log = &agent->log;
    bool is_over = log->progresses && zclock_mono() - log->trouble_ms >= TROUBLE_GAP_MS;
    return log->trouble_since_ms == 0 || is_over ? 0 : zclock_mono() - log->trouble_since_ms;
}
