/* Runs the roll call (rollcall/rollcall.h) while no block comes, and writes its metrics. */
#include "node/rollcall/rollcall.h"
#include "node/rpc/spare.h"

#include <string.h>

#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/upgrade/report.h"
#include "node/upgrade/situation.h"
#include "node/vitals/writer.h"

#define LATE_BLOCKS 2 /* after so long without a block, the nodes are asked for their votes */
#define LATE_MS 3000

/* A node that is cut off from the chain votes for its own next block too, so that vote shows nothing
 * unless the chain has halted. */
void agent_report_votes(struct agent *agent)
{
    const json_t *call = rollcall_get(agent->rollcall);
    writer_take_votes(agent, call,
                      call && (situation_is_chain_halted(agent, HALT_LIKELY) ||
                               vitals_is_halt_proven(&agent->vitals)));
}

/* Tells those who watch the status or the page at once. */
static void on_rollcall_changed(void *owner)
{
    struct agent *agent = owner;
    agent_report_votes(agent);
    agent_changed(agent);
    agent_page_publish(agent);
}

bool agent_rollcall_start(struct agent *agent, struct fault *fault)
{
    const struct rollcall_config config = {.loop = agent->loop,
                                           .settings = agent->settings,
                                           .rpc = agent->rpc,
                                           .has_own_node = true,
                                           .folder = agent_dir(agent),
                                           .changed = on_rollcall_changed,
                                           .owner = agent};
    agent->rollcall = rollcall_create(&config, fault);
    return agent->rollcall != NULL;
}

/* Returns whether the chain is known to make blocks, even if this node does not. */
static bool is_chain_moving(const struct agent *agent)
{
    int64_t quiet_ms = zclock_mono() - agent->follow.block_seen_ms;
    if (!agent->vitals.run.answers) /* the feed then reads a few blocks at a time */
        quiet_ms -= rpc_choose_head_age_ms(agent_pace_ms(agent));
    bool has_new_block = agent->follow.ready && agent->follow.block_seen_ms > 0 &&
                         (quiet_ms < LATE_MS || quiet_ms < LATE_BLOCKS * agent_pace_ms(agent));
    return (has_new_block && !agent->follow.halted) || vitals_is_left_behind(&agent->vitals);
}

/* Returns the block after which the agent knows the chain to have stopped, or 0. */
static int64_t find_last_block(const struct agent *agent)
{
    if (agent_silent_ms(agent, HALTED_MS) > 0)
        return (int64_t)view_head(agent_view(agent)).n;
    return agent->follow.halted ? (int64_t)report_get_height(agent) : 0;
}

void agent_rollcall_poll(struct agent *agent)
{
    rollcall_learn_names(agent->rollcall, agent_facts(agent));
    /* A node without peers misses all votes, so the validators would all look missing. */
    bool is_cut_off = vitals_measure_alone_ms(&agent->vitals) > 0 &&
                      !vitals_is_halt_proven(&agent->vitals) && !agent->follow.halted;
    if (is_chain_moving(agent) || is_cut_off) {
        rollcall_stop(agent->rollcall);
        agent_report_votes(agent);
        return;
    }
    struct rollcall_hints hints = {
        .may_idle = agent_may_idle(agent) || !settings_chain(agent->settings)->empty_blocks,
        .raises_alarm = true,
        .block_seen_ms = agent->follow.block_seen_ms,
        .halt_block = find_last_block(agent),
        .has_halted = agent->follow.halted,
    };
    memcpy(hints.chain_id, agent->self.chain_id, sizeof hints.chain_id);
    memcpy(hints.self, agent->self.validator, sizeof hints.self);
    rollcall_run(agent->rollcall, &hints);
    agent_report_votes(agent);
    if (rollcall_get(agent->rollcall))
        writer_ask_others(agent);
}

/* Writes one sample for each missing validator, heaviest first. */
static void write_missing_validators(struct metrics *metrics, const json_t *missing)
{
    metrics_begin_family(metrics, "stagger_roll_call_missing_power", METRIC_GAUGE,
                         "Voting power of each validator that has not voted for the next block.");
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *who = json_array_get(missing, i);
        const struct metrics_label labels[] = {{"moniker", in_text(who, "moniker")},
                                               {"address", in_text(who, "address")}};
        metrics_write_labeled_sample(metrics, labels, sizeof labels / sizeof labels[0],
                                     in_number(who, "power"));
    }
}

void agent_rollcall_write_metrics(const struct agent *agent, struct metrics *metrics)
{
    static const char *const sums[][3] = {
        {"total", "stagger_roll_call_power", "Voting power of the validators of the next block."},
        {"needed", "stagger_roll_call_needed_power", "Voting power that the next block needs."},
        {"back", "stagger_roll_call_back_power", "Voting power that has voted for the next block."},
        {"lacking", "stagger_roll_call_lacking_power",
         "Voting power that the next block still lacks."},
        {"missing_count", "stagger_roll_call_missing_validators",
         "Validators that have not voted."},
    };
    const json_t *report = rollcall_get(agent->rollcall);
    metrics_write_gauge(metrics, "stagger_halted", "1: no block comes, as far as the nodes show.",
                        report != NULL);
    if (!report)
        return;
    metrics_begin_family(metrics, "stagger_roll_call", METRIC_INFO,
                         "Whether the votes for the next block are counted, or why not.");
    metrics_write_sample(metrics, "state", in_text(report, "state"), 1);
    if (!rollcall_is_counted(report))
        return;
    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++)
        metrics_write_gauge(metrics, sums[i][1], sums[i][2], in_number(report, sums[i][0]));
    if (json_object_get(report, "own_vote"))
        metrics_write_gauge(metrics, "stagger_roll_call_own_vote",
                            "1: this validator has voted for the next block.",
                            in_bool(report, "own_vote"));
    write_missing_validators(metrics, json_object_get(report, "missing"));
}
