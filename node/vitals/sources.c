/* Asks the node's peers and the nodes of chain.others for their heights when the node's next block
 * is late, and the node for the number of its peers. */
#include <string.h>

#include "node/base/node_options.h"
#include "node/base/recent.h"
#include "node/home/places.h"
#include "node/rpc/reply_peers.h"
#include "node/rpc/spare.h"
#include "node/vitals/internal.h"
#include "node/vitals/witness.h"
#include "proto/base/input.h"

constexpr int64_t ASK_ON_TRIAL_MS = 1000;
constexpr int64_t ASK_MS = 5000;
constexpr int64_t ASK_AT_REST_MS = 60000;
constexpr int64_t COUNT_MS = 30000; /* between two questions to a node that has some peers */
constexpr int64_t CONFIG_MS = 60000;
constexpr int64_t OLD_BLOCKS = 10;
constexpr uint64_t AHEAD_BLOCKS = 3;
constexpr uint64_t NS_PER_MS = 1000000;

/* --- the number of peers --- */

static void take_peer_count(struct agent *agent, const struct rpc_answer *answer)
{
    json_t *peers = answer->outcome == RPC_OK ? reply_list_peer_ids(answer->result) : nullptr;
    if (peers)
        writer_take_answer(agent, answer,
                           (struct vitals_event){.kind = VITALS_PEER_COUNT,
                                                 .peer_count = (uint32_t)json_array_size(peers)});
    json_decref(peers);
}

static void on_peers_listed(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    agent->writer.witnesses.count_ticket = 0;
    take_peer_count(agent, answer);
    if (vitals_count_peers(&agent->vitals) >= 0)
        agent->writer.witnesses.count_asked_ms = 0; /* only a vain question has to wait */
}

static void poll_peer_count(struct agent *agent)
{
    struct writer_witnesses *all = &agent->writer.witnesses;
    const struct vitals_run *run = &agent->vitals.run;
    if (!run->answers)
        all->count_asked_ms = 0;
    const int64_t fresh_ms = vitals_measure_alone_ms(&agent->vitals) > 0 ? ASK_MS : COUNT_MS;
    if (!run->answers || all->count_ticket != 0 || is_recent(run->peers_counted_ms, fresh_ms) ||
        is_recent(all->count_asked_ms, COUNT_MS))
        return;
    all->count_asked_ms = zclock_mono();
    all->count_ticket = rpc_call(agent->rpc, "net_info", nullptr, 0, on_peers_listed, agent);
}

/* --- their heights --- */

static void on_peer_heights(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    agent->writer.witnesses.peers_ticket = 0;
    if (!rpc_failure_is_timeout(answer->failure))
        writer_take_answer(agent, answer, (struct vitals_event){.kind = VITALS_CONSENSUS_TOLD});
    take_peer_count(agent, answer);
    if (answer->outcome == RPC_OK && answer->mark == vitals_mark_question(&agent->vitals))
        witness_take_own_peers(agent, answer->result);
}

void writer_ask_peers(struct agent *agent)
{
    struct writer_witnesses *all = &agent->writer.witnesses;
    if (all->peers_ticket != 0)
        return;
    all->peers_ticket =
        rpc_call(agent->rpc, "dump_consensus_state", nullptr, 0, on_peer_heights, agent);
    if (all->peers_ticket != 0)
        writer_take_event(
            agent, (struct vitals_event){.kind = VITALS_CONSENSUS_ASKED,
                                         .question.mark = vitals_mark_question(&agent->vitals)});
}

static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    agent->writer.witnesses.others_ticket = 0;
    witness_take_others(agent);
}

static bool is_on_trial(const struct agent *agent)
{
    return agent->owner.life.stage == LIFE_ON_TRIAL;
}

/* Returns whether the node takes blocks that are long past, although it does not say that it is
 * catching up. Only others can tell whether it is behind or the host's clock is wrong. That matters
 * for a follower, and for a validator that misses blocks with a version on trial: it shows those
 * misses only at its own pace. */
static bool takes_old_blocks(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool misses_on_trial = is_on_trial(agent) && !agent->guard.trial.evidence.has_signed_last;
    if (!(agent_is_follower(agent) || misses_on_trial) || !agent_is_ready(agent) ||
        vitals->run.answer.is_catching_up)
        return false;
    const struct view *view = agent_view(agent);
    return vitals_is_node_rising(vitals) &&
           instant_since(agent_now(), view_pulse(view, view_head(view))->time) >
               OLD_BLOCKS * vitals->facts.pace.usual_ms;
}

/* Returns whether the feed gets blocks. Without the node, it reads a few at a time. */
static bool is_fed(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const int64_t batch_ms =
        vitals->run.answers ? 0 : rpc_choose_head_age_ms(vitals->facts.pace.usual_ms);
    return agent->follow.ready &&
           is_recent(agent->follow.block_seen_ms,
                     vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT) + batch_ms);
}

/* No one has to be asked while the feed gets blocks, because it follows the others by itself. */
static void ask_for_heights(struct agent *agent)
{
    struct writer_witnesses *all = &agent->writer.witnesses;
    const struct vitals *vitals = &agent->vitals;
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_OTHERS_ASKED});
    if (is_fed(agent) && feed_head(agent->feed).n > vitals_get_height(vitals))
        witness_take_height(agent, VITALS_OTHERS, feed_head(agent->feed).n);
    if (is_fed(agent) && !takes_old_blocks(agent))
        return;
    if (vitals->run.answers)
        writer_ask_peers(agent);
    if (rpc_endpoint_count(agent->rpc) > 1 && all->others_ticket == 0)
        all->others_ticket = chain_compare(agent->chain, on_endpoints_compared, agent);
}

void writer_ask_others(struct agent *agent)
{
    if (!is_recent(agent->vitals.course.asked_ms, ASK_MS))
        ask_for_heights(agent);
}

bool writer_awaits_others(const struct agent *agent)
{
    return agent->writer.witnesses.others_ticket != 0 || agent->writer.witnesses.peers_ticket != 0;
}

bool writer_wants_peer_heights(const struct agent *agent)
{
    return is_recent(agent->vitals.course.asked_ms, ASK_MS) &&
           !is_recent(agent->follow.block_seen_ms,
                      vitals_get_limit_ms(&agent->vitals, VITALS_LATE_LIMIT));
}

/* --- each second --- */

/* Returns how long the node's config.toml lets the chain wait for a transaction before it makes an
 * empty block: 0 for not at all, or INT64_MAX for ever. */
static int64_t read_empty_block_interval_ms(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t ns = 0;
    if (node_options_find_value(home, "create_empty_blocks_interval", value) &&
        input_nanoseconds(value, &ns) && ns >= NS_PER_MS)
        return (int64_t)(ns / NS_PER_MS);
    const bool waits_for_ever =
        node_options_find_value(home, "create_empty_blocks", value) && strcmp(value, "false") == 0;
    return waits_for_ever ? INT64_MAX : 0;
}

static void read_config(struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (!home || is_recent(agent->writer.witnesses.config_ms, CONFIG_MS))
        return;
    agent->writer.witnesses.config_ms = zclock_mono();
    agent->writer.empty_block_ms = read_empty_block_interval_ms(home);
    witness_read_own_nodes(agent, home);
    writer_refresh_facts(agent);
}

/* Returns how often others are asked while the node shows no new block. That is seldom on a chain
 * that rests, but a node that is stuck there looks just the same. So the first question about each
 * height does not wait. */
static int64_t choose_asking_interval_ms(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (is_on_trial(agent))
        return ASK_ON_TRIAL_MS;
    const bool rests =
        vitals->run.answers && vitals_judge_chain(vitals) == VERDICT_CHAIN_IDLES &&
        vitals->course.reports[VITALS_PEERS].height < vitals_get_height(vitals) + AHEAD_BLOCKS;
    if (!rests)
        return ASK_MS;
    return vitals->course.asked_ms <= vitals->run.height_ms ? 0 : ASK_AT_REST_MS;
}

void writer_poll_sources(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool has_new_block =
        vitals->run.answers &&
        is_recent(vitals->run.height_ms, vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT));
    poll_peer_count(agent);
    if (!agent->runtime || (has_new_block && !takes_old_blocks(agent)))
        return;
    read_config(agent);
    if (!is_recent(vitals->course.asked_ms, choose_asking_interval_ms(agent)))
        ask_for_heights(agent);
}
