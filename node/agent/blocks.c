/* The feed: blocks into view and journal, to the core in order; the charter; the pace. */
#include <inttypes.h>
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/control/control.h"
#include "node/state/pace.h"
#include "node/status/planned.h"
#include "node/agent/page.h"
#include "node/agent/peers.h"
#include "node/agent/recorder.h"
#include "node/chain/obstacle.h"
#include "node/guard/guard.h"
#include "node/state/permit.h"
#include "node/status/alarm.h"
#include "node/status/draw_wait.h"
#include "node/feed/past.h"
#include "node/vitals/writer.h"

#define CLOCK_MAX_MS 300000  /* what our clock and the chain's may differ by */
#define CLOCK_JITTER_MS 5000 /* by which two blocks can show a different offset of one clock */
#define CLOCK_LAG_BLOCKS 2
#define PROGRESS_BLOCKS 1000
#define RECORDS_MS 60000
#define STUCK_MS 15000
#define BEGIN_ANEW_MS 5000
#define QUEUE_POLL_MS 300 /* at most, while the next block matters to a request in the queue */
#define LOADING_MS 20000
#define JAIL_FAR_MS 600000

/* --- what the feed tells --- */

static void on_begun(void *owner, const struct view_config *config, const struct view *view,
                     struct height chain_first, struct height first, const struct view_change *set,
                     uint32_t count)
{
    struct agent *agent = owner;
    journal_append_begin(agent->journal, config, view, chain_first, first, set, count);
}

static bool is_ours(const struct agent *agent, const struct view *view, const struct view_tx *tx)
{
    return tx->kind != TX_OTHER && tx->validator != VALIDATOR_NONE &&
           memcmp(view_validator(view, tx->validator)->address, agent->self.validator,
                  ADDRESS_SIZE) == 0;
}

static void on_taken(void *owner, const struct view *view, const struct view_block *block)
{
    struct agent *agent = owner;
    journal_append_block(agent->journal, view, block);
    for (uint32_t i = 0; i < block->tx_count; i++)
        if (is_ours(agent, view, &block->txs[i]))
            agent->follow.own_tx = block->height;
}

/* Of whatever transaction of our validator, also when the operator has sent it by other means. */
static void tell_included(struct agent *agent, const struct view *view, const struct view_tx *tx)
{
    bool happened = tx->kind == TX_JOIN
                        ? view_join_counts(view_chain(view), tx->code, tx->codespace)
                        : tx->code == 0;
    struct coord_event event = {.kind = EVENT_INCLUDED,
                                .included = {tx->kind, view_head(view), tx->code, happened}};
    agent_event(agent, &event);
}

static void on_resulted(void *owner, const struct view *view, const struct view_tx *txs,
                        uint32_t count)
{
    struct agent *agent = owner;
    journal_append_results(agent->journal, view, txs, count);
    agent->follow.own_tx = HEIGHT_NONE;
    for (uint32_t i = 0; agent->turn.started && !agent->follow.blind && i < count; i++)
        if (is_ours(agent, view, &txs[i]))
            tell_included(agent, view, &txs[i]);
}

/* While blocks are read it may be why that does not go on. */
static void on_note(void *owner, const char *line, bool awaits_own)
{
    struct agent *agent = owner;
    bool is_planned = awaits_own && planned_explains_absence(agent);
    if (agent->follow.ready)
        agent_say(agent, is_planned ? LEVEL_INFO : LEVEL_UNUSUAL, "%s", line);
    else
        agent_wait_for(agent, "%s", obstacle_explain_trouble(agent->chain, line));
}

static void on_progress(void *owner, const struct feed_progress *progress)
{
    struct agent *agent = owner;
    agent->follow.read_ms = zclock_mono();
    if (agent->follow.ready || progress->head.n % PROGRESS_BLOCKS != 0)
        return;
    agent_report_progress(agent, CONTROL_READING ": %" PRIu64 " of %" PRIu64, progress->head.n,
                          progress->top.n);
}

/* An old block looks like a clock that is ahead: the first one after a long pause of the chain, and
 * each that a node shows while it catches up. But a wrong clock stays wrong by the same time. */
void agent_compare_clocks(struct agent *agent, struct height height)
{
    int64_t now_ms = zclock_mono(), seen_ms = agent->follow.block_seen_ms;
    int64_t off_ms = instant_since(agent_now(), view_pulse(agent_view(agent), height)->time);
    agent->follow.block_seen_ms = now_ms;
    if (seen_ms == 0)
        return;
    if (off_ms > 0)
        off_ms = off_ms > now_ms - seen_ms ? off_ms - (now_ms - seen_ms) : 0;
    bool is_off = imaxabs(off_ms) > CLOCK_MAX_MS, was_off = agent->follow.clock_off_ms != 0;
    bool is_steady = imaxabs(off_ms - agent->follow.clock_odd_ms) <= CLOCK_JITTER_MS;
    bool is_old = off_ms > 0 && ((agent->vitals.run.answers && agent->vitals.run.answer.is_catching_up) ||
                                 vitals_find_head(&agent->vitals) > height.n + CLOCK_LAG_BLOCKS);
    agent->follow.clock_odd_ms = is_off ? off_ms : 0;
    if (is_off && (is_old || !is_steady))
        return;
    agent->follow.is_clock_known = true;
    agent->follow.clock_off_ms = is_off ? off_ms : 0;
    if (is_off && !was_off)
        agent->log.urgent++; /* the operator hears of it at once */
    else if (!is_off && was_off)
        agent_say(agent, LEVEL_INFO, "this host's clock agrees with the chain's again");
}

void agent_offer_permit(struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool waits = agent->turn.started && m->state == COORD_WAITING;
    if (!agent->follow.boundaries || agent_is_follower(agent) || !waits ||
        permit_decide(agent, m->expected_ms).why.code)
        return;
    agent_show_head(agent);
    agent_event(agent, &(struct coord_event){.kind = EVENT_PERMIT});
}

/* Returns whether the node of a turn has been away for a while, and jail is far. Blocks come from
 * providers then, and none needs an immediate reaction. */
static bool can_await_node_calmly(const struct agent *agent)
{
    return !agent->vitals.run.answers && zclock_mono() - agent->vitals.unanswered_ms >= LOADING_MS &&
           agent->node.early_blocks == 0 && agent_tolerated_downtime_ms(agent) >= JAIL_FAR_MS;
}

/* Returns whether a request waits in the queue of KIRA or DCL, or for the moment to join it. */
static bool awaits_pause_permit(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    return !settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
           agent_is_ready(agent) &&
           (state == COORD_IDLE || state == COORD_JOINING || state == COORD_WAITING);
}

/* A permit comes with a boundary, and its pause should be in the next block. So that boundary is
 * seen within a quarter of a block's time, and other blocks within half of it. All blocks matter
 * while the validator has a permit, times its join, or depends on transactions for blocks. */
static int64_t choose_queue_poll_ms(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    const struct charter *charter = view_charter(view);
    struct height head = view_head(view);
    bool has_permit =
        agent->core.self != VALIDATOR_NONE &&
        view_validator(view, agent->core.self)->permit.n + charter->epoch_blocks > head.n;
    bool does_next_block_matter = charter_is_boundary(charter, height_after(head, 1)) ||
                                  has_permit || agent->core.memory.state == COORD_IDLE ||
                                  !view_empty_blocks(view);
    int64_t ms = pace_measure(agent).busy_ms / (does_next_block_matter ? 4 : 2);
    int64_t longest_ms = does_next_block_matter ? QUEUE_POLL_MS : AGENT_IDLE_POLL_MS;
    if (ms < AGENT_TURN_POLL_MS)
        return AGENT_TURN_POLL_MS;
    return ms < longest_ms ? ms : longest_ms;
}

/* In the open draw only a boundary brings a permit, and that lasts for a quarter of 4 s or more. */
static int64_t choose_poll_ms(const struct agent *agent)
{
    struct boundary latest;
    bool is_open_draw = agent->follow.ready && agent->follow.boundaries;
    if (!agent->turn.hasty || (is_open_draw && can_await_node_calmly(agent)))
        return AGENT_IDLE_POLL_MS;
    if (awaits_pause_permit(agent))
        return choose_queue_poll_ms(agent);
    if (!is_open_draw || !draw_wait_is_queued(agent))
        return AGENT_TURN_POLL_MS;
    bool is_boundary_far = boundaries_latest(agent->follow.boundaries, &latest) &&
                           view_head(agent_view(agent)).n + latest.terms->quarter <
                               boundaries_first(agent->follow.boundaries).n;
    return is_boundary_far ? AGENT_IDLE_POLL_MS : AGENT_BOUNDARY_POLL_MS;
}

void agent_pace_feed(struct agent *agent)
{
    if (agent->feed)
        feed_pace(agent->feed, choose_poll_ms(agent));
}

static void on_block(void *owner, const struct feed *feed, struct height height)
{
    struct agent *agent = owner;
    agent->follow.signatures_from = feed_find_signatures_from(feed);
    guard_take_header(agent, height, feed_get_app_version(feed));
    if (height.n < agent->follow.signatures_from.n)
        return;
    agent->callbacks.block(agent);
    recorder_count_blocks(agent);
    alarm_count_misses(agent, feed_view(feed));
    writer_take_block(agent, feed_view(feed),
                     agent->follow.ready && feed_is_level(feed) &&
                         !(agent->vitals.run.answers && agent->vitals.run.answer.is_catching_up));
    guard_count_block(agent, feed_view(feed), height);
    if (!agent->turn.started || agent->follow.blind || !feed_is_level(feed))
        return;
    agent->node.facts.height = height.n;
    agent_runtime_block(agent);
    agent_compare_clocks(agent, height);
    writer_refresh_facts(agent);
    agent_peers_tell(agent);
    if (height.n >= coord_deadline(&agent->core, agent_view(agent)).block.n)
        agent_show_head(agent);
    agent_offer_permit(agent);
    agent_pace_feed(agent);
    if (draw_wait_is_queued(agent)) {
        draw_wait_take_block(agent);
        if (!permit_has_no_recent_misses(agent))
            feed_want_past(agent->feed); /* only the past can show that it is not rested */
    }
    agent_changed(agent);
}

static void on_commit(void *owner, const struct feed_commit *commit)
{
    guard_take_commit(owner, commit);
}

/* Returns whether a command has been read, and its decision is still to come. */
static bool is_command_undecided(const struct agent_desk *desk)
{
    return desk && (desk->check_open || desk->urgent.client);
}

/* Returns whether the agent only watches: no request, trial or upgrade can rest on the blocks. */
static bool is_at_rest(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    return agent_is_ready(agent) && core->memory.errand == ERRAND_NONE &&
           coord_between_turns(core->memory.state) && !agent->turn.hasty && !core->memory.trial &&
           agent->owner.life.stage == LIFE_PROVEN && !core->plan.pending &&
           core->plan.height.n == 0 && agent->node.agreed.height == 0 &&
           !agent_node_or_chain_is_upgrading(agent) && !is_command_undecided(agent->desk);
}

static bool can_defer_proof(void *owner, const struct commit *commit)
{
    return is_at_rest(owner) && !guard_questions_commit(owner, commit);
}

bool agent_prove_blocks(struct agent *agent)
{
    return !agent->feed || agent->follow.blind || is_at_rest(agent) || feed_prove(agent->feed);
}

static void on_own_changed(void *owner, const struct feed *feed)
{
    (void)feed;
    writer_refresh_facts(owner);
    agent_tell_node(owner);
}

/* --- its life --- */

static void on_done(void *owner, const struct fault *fault);

static bool start_feed(struct agent *agent, const struct charter *charter, struct view *kept,
                       struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    bool can_lack_record = settings_watches_only(agent->settings) || agent_is_follower(agent);
    struct feed_config config = {
        .loop = agent->loop,
        .rpc = agent->rpc,
        .own = 0,
        .chain = chain_driver_of(agent->chain),
        .charter = *charter,
        .records = facts->records,
        .record_count = facts->record_count,
        .enrolled = can_lack_record ? agent->self.validator : NULL,
        .follow = true,
        .kept = kept,
        .kept_results_due = kept && journal_results_due(agent->journal),
        .poll_ms = agent->turn.hasty ? AGENT_TURN_POLL_MS : AGENT_IDLE_POLL_MS,
        .owner = agent,
        .progress = on_progress,
        .note = on_note,
        .commit = on_commit,
        .can_defer_proof = can_defer_proof,
        .block = on_block,
        .done = on_done,
        .begun = on_begun,
        .taken = on_taken,
        .resulted = on_resulted,
        .own_changed = on_own_changed,
    };
    /* In a halt no results come, and a core that is shown no block carries out no request. */
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    bool awaits_result =
        memory && memory->flight.kind != TX_OTHER && memory->flight.kind != TX_JOIN;
    struct height own_tx = config.kept_results_due && awaits_result ? view_head(kept) : HEIGHT_NONE;
    struct feed *feed = feed_create(&config);
    if (!feed)
        return fault_set(fault, "out of memory for the chain's blocks");
    agent_blocks_stop(agent);      /* only now: whoever asks for the view always has one */
    agent->follow.own_tx = own_tx; /* perhaps ours */
    agent->charter = *charter;
    agent->feed = feed;
    agent->follow.boundaries = feed_boundaries(feed);
    feed_run(agent->feed);
    return true;
}

/* The kept blocks lack some that the draw needs, and somebody has them by now: all are read anew. */
static bool has_more(const struct agent *agent, const struct view *kept)
{
    const struct chain_comparison *others = chain_comparison(agent->chain);
    if (view_complete(kept, height_after(view_head(kept), 1)))
        return false;
    for (uint32_t i = 0; i < others->count; i++) {
        const struct chain_witness *w = &others->witnesses[i];
        if (w->verdict == CHAIN_WELL && w->answered && w->status.earliest_height > 0 &&
            (uint64_t)w->status.earliest_height < view_first(kept).n)
            return true;
    }
    return false;
}

bool agent_blocks_start(struct agent *agent, struct fault *fault)
{
    struct view_config config = feed_view_config(chain_driver_of(agent->chain), &agent->charter);
    struct view *kept = NULL;
    /* the open draw needs times that no view keeps, and is soon read */
    if (agent->follow.has_history && chain_driver_of(agent->chain)->kind != CHAIN_OPEN) {
        kept = journal_view(agent->journal, &config, fault);
        if (!kept)
            return false;
        if (has_more(agent, kept)) {
            agent_say(agent, LEVEL_INFO,
                      "missing blocks are available now: reading all of them again");
            view_destroy(&kept);
        }
    }
    return start_feed(agent, &agent->charter, kept, fault);
}

void agent_blocks_stop(struct agent *agent)
{
    agent_page_cache_network(agent);
    feed_destroy(&agent->feed);
    agent->follow.boundaries = NULL;
    agent->follow.ready = false;
}

/* Until it can be done. */
void agent_blocks_again(struct agent *agent)
{
    struct fault fault;
    if (agent->instance.suspended || agent_blocks_start(agent, &fault))
        return;
    agent_wait_for(agent, "%s", fault.text);
    wake_set(agent->follow.again, BEGIN_ANEW_MS);
}

/* The range has been read: the core can start, or go on. */
static void on_ready(struct agent *agent)
{
    uint32_t self = view_find(feed_view(agent->feed), agent->self.validator);
    agent->follow.ready = agent->follow.has_history = true;
    agent->follow.read_ms = 0;
    agent->follow.ready_ms = zclock_mono();
    if (self == VALIDATOR_NONE) {
        agent_wait_for(agent, "this validator is in none of the blocks so far: asking again");
        agent->follow.stage = AGENT_CONNECTING;
        wake_set(agent->follow.again, BEGIN_ANEW_MS);
        return;
    }
    agent_blind_end(agent);
    agent_wait_for(agent, "%s", "");
    agent->follow.stage = AGENT_RUNNING;
    agent->node.facts.height = view_head(agent_view(agent)).n;
    if (!agent->turn.started) {
        agent_core_begin(agent, self);
        agent_tell_plan(agent); /* before anything is done that it could forbid */
        /* Otherwise the core takes a spare's signature for the end of the maintenance. */
        if (agent_is_in_maintenance(agent) && !settings_watches_only(agent->settings))
            agent_tell_node(agent);
    }
    writer_refresh_facts(agent);
    agent_peers_allow(agent);
    agent_peers_announce(agent);
    agent_ask_plan(agent);
    agent_ask_node(agent);
    agent_show_head(agent);
}

/* Without blocks there is no core but a blind one. */
static void suspend(struct agent *agent)
{
    agent_page_cache_network(agent);
    agent->follow.ready = false;
    if (agent->follow.blind)
        return;
    agent_suspend(agent);
    agent->follow.stage = AGENT_READING;
}

void agent_prove_blocks_for_command(struct agent *agent)
{
    if (agent_is_ready(agent) && !agent->follow.blind && !feed_prove(agent->feed))
        suspend(agent);
}

static void on_done(void *owner, const struct fault *fault)
{
    struct agent *agent = owner;
    if (!fault) {
        on_ready(agent);
        return;
    }
    bool is_unverified = feed_ended(agent->feed) == FEED_FAILED;
    agent_wait_for(agent, "%s",
                   is_unverified ? obstacle_explain_trouble(agent->chain, fault->text)
                                 : fault->text);
    suspend(agent);
    if (feed_ended(agent->feed) == FEED_FORK)
        return; /* the operator decides: `stagger forget` */
    if (feed_ended(agent->feed) == FEED_YOUNGER) {
        agent_forget(agent);
        return;
    }
    if (feed_ended(agent->feed) == FEED_GAP)
        agent->follow.has_history = false;
    wake_set(agent->follow.again, BEGIN_ANEW_MS);
}

/* --- the validators' records --- */

static void on_records(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    const struct chain_facts *facts = chain_facts(agent->chain);
    agent->follow.records_ticket = 0;
    if (trouble) {
        agent_say(agent, LEVEL_DEBUG, "the validators' records: %s", trouble->text);
        return;
    }
    if (agent->feed)
        feed_records(agent->feed, facts->records, facts->record_count);
    agent_peers_allow(agent);
}

static void look_at_records(struct agent *agent)
{
    int64_t now_ms = zclock_mono();
    if (!agent->turn.started || agent->follow.records_ticket != 0 ||
        now_ms - agent->follow.records_asked_ms < RECORDS_MS)
        return;
    agent->follow.records_asked_ms = now_ms;
    agent->follow.records_ticket = chain_ask(agent->chain, CHAIN_RECORDS, NULL, on_records, agent);
}

/* --- the charter --- */

/* As chain and settings have it now; the feed begins again on the kept blocks when it has changed. */
static void look_at_charter(struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    uint64_t min_validators = facts->properties.min_validators;
    struct charter charter;
    struct fault fault;
    if (!agent->follow.ready || !facts->properties_at.known || min_validators == 0)
        return;
    if (min_validators == agent->charter.min_validators &&
        strcmp(agent->self.chain_id, agent->charter.chain_id) == 0)
        return; /* the charter's settings do not change while the agent runs */
    if (!settings_charter(agent->settings, agent->self.chain_id, min_validators, &charter,
                          &fault)) {
        agent_wait_for(agent, "%s", fault.text);
        return;
    }
    if (charter.id == agent->charter.id)
        return;
    struct view_config config = feed_view_config(chain_driver_of(agent->chain), &charter);
    struct view *view = journal_view(agent->journal, &config, &fault);
    if (!view) {
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
        return;
    }
    agent_say(agent, LEVEL_UNUSUAL,
              "min_validators is %" PRIu64 " now: the charter is %08" PRIx32 ", it was %08" PRIx32,
              min_validators, charter.id, agent->charter.id);
    if (!start_feed(agent, &charter, view, &fault))
        agent_wait_for(agent, "%s", fault.text);
}

static bool has_unread_blocks(const struct agent *agent)
{
    return agent->follow.ready && feed_head(agent->feed).n > view_head(agent_view(agent)).n;
}

/* Returns whether new blocks have been known for a while, and none could be read. A validator that is out of the set must not wait
 * for those. The time in which the node was down does not count, since no block was known then. */
static bool is_stuck(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    bool away = !coord_between_turns(state) && state != COORD_OFFLINE;
    return away && agent->turn.started && !agent->follow.blind && agent->follow.ready &&
           agent->node.step == STEP_NONE && agent->follow.block_seen_ms > 0 &&
           zclock_mono() - agent->follow.all_read_ms > STUCK_MS &&
           zclock_mono() - agent->follow.block_seen_ms > STUCK_MS &&
           agent_silent_ms(agent, STUCK_MS) > 0;
}

void agent_blocks_beat(struct agent *agent)
{
    if (!has_unread_blocks(agent))
        agent->follow.all_read_ms = zclock_mono();
    if (is_stuck(agent)) {
        suspend(agent);
        agent_blocks_again(agent);
    }
    draw_wait_poll(agent);
    agent_pace_feed(agent);
    look_at_records(agent);
    look_at_charter(agent);
}
