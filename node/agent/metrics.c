/* Serves /metrics. Each metric's meaning is given only here; monitoring/alerts.yml has alerting
 * rules for them. */
#include "node/status/planned.h"
#include "node/upgrade/report.h"
#include "node/web/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node/agent/internal.h"
#include "node/guard/guard.h"
#include "node/agent/page.h"
#include "node/base/disk.h"
#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/feed/observer.h"
#include "node/feed/turns.h"
#include "node/notify/open_alerts.h"
#include "node/state/pace.h"
#include "node/status/concern.h"
#include "node/status/verdict.h"
#include "node/upgrade/upgrade.h"

/* Writes a gauge in seconds from a value in milliseconds. */
static void write_seconds_gauge(struct metrics *metrics, const char *name, const char *help,
                                int64_t ms)
{
    metrics_begin_family(metrics, name, METRIC_GAUGE, help);
    metrics_write_duration(metrics, ms);
}

/* --- the network --- */

/* Converts an amount of the draw into live validators of average power, rounded up. So fewer
 * validators are live than the floor has exactly if too little power is. */
static int64_t convert_to_validators(const struct draw *draw, const struct view_pulse *pulse,
                                     int64_t amount)
{
    if (!draw->by_power)
        return amount;
    if (pulse->live_weight <= 0)
        return amount > 0 ? pulse->members : 0;
    long double share = (long double)amount / (long double)pulse->live_weight * pulse->live;
    return (int64_t)share + (share > (long double)(int64_t)share);
}

/* Writes the gauges of the current draw of permits: how many validators must stay live (floor), how
 * many more cover sudden failures (reserve), how many may leave (budget), and how many are overdue
 * or in the queue. Where powers differ, the first three are also given as voting power. */
static void write_draw_metrics(struct metrics *metrics, const struct draw *draw,
                               const struct view_pulse *pulse)
{
    if (draw->by_power) {
        metrics_write_gauge(metrics, "stagger_floor_power", "Voting power that must stay live.",
                            draw->floor);
        metrics_write_gauge(metrics, "stagger_reserve_power",
                            "Voting power whose sudden failure the floor must survive in addition.",
                            draw->reserve);
        metrics_write_gauge(metrics, "stagger_budget_power",
                            "Voting power that may leave after the latest boundary.", draw->budget);
    }
    metrics_write_gauge(metrics, "stagger_floor_validators",
                        "How many of average power must stay live.",
                        convert_to_validators(draw, pulse, draw->floor));
    metrics_write_gauge(metrics, "stagger_reserve_validators",
                        "How many sudden failures the floor must survive in addition.",
                        convert_to_validators(draw, pulse, draw->reserve));
    metrics_write_gauge(metrics, "stagger_budget_validators",
                        "How many may leave after the latest boundary.",
                        convert_to_validators(draw, pulse, draw->budget));
    metrics_write_gauge(metrics, "stagger_overdue_validators",
                        "Paused for a turn, and not back in time.", draw->overdue);
    metrics_write_gauge(metrics, "stagger_waiting_validators",
                        "In the queue for a turn, those with a permit included.", draw->candidates);
}

/* Writes the number of absent validators for each reason. */
static void write_absence_metrics(struct metrics *metrics, const struct feed *feed)
{
    static const enum turns_absence kinds[] = {TURNS_GOING, TURNS_PAUSED, TURNS_LEFT, TURNS_SILENT};
    const struct view *view = feed_view(feed);
    int64_t count[TURNS_STRANGER + 1] = {0};
    for (uint32_t i = 0; i < view_count(view); i++) {
        const struct feed_validator seen = feed_validator(feed, i);
        count[turns_absence(view, &seen, i)]++;
    }
    metrics_begin_family(metrics, "stagger_absent_validators", METRIC_GAUGE,
                         "Validators that cannot be counted on, by reason.");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        metrics_write_sample(metrics, "reason", turns_absence_word(kinds[i]), count[kinds[i]]);
}

/* Writes the gauges of the chain: its height, its live and absent validators, and the draw. */
static void write_network_metrics(struct metrics *metrics, const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    metrics_begin_family(metrics, "stagger_chain", METRIC_INFO, "The chain that is followed.");
    metrics_write_sample(metrics, NULL, NULL, 1);
    metrics_write_gauge(metrics, "stagger_chain_height", "The latest block.",
                        (int64_t)view_head(view).n);
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    write_seconds_gauge(metrics, "stagger_chain_block_timestamp_seconds", "Its time, since 1970.",
                        pulse->time.ms);
    metrics_write_gauge(metrics, "stagger_validators", "Validators in the set.", pulse->members);
    metrics_write_gauge(metrics, "stagger_live_validators",
                        "Validators that the latest commits show signing.", pulse->live);
    if (view_by_power(view))
        metrics_write_gauge(metrics, "stagger_live_power",
                            "Their voting power, where powers differ.", pulse->live_weight);
    if (agent_draw(agent))
        write_draw_metrics(metrics, agent_draw(agent), pulse);
    write_absence_metrics(metrics, agent->feed);
    agent_open_draw_write_metrics(agent, metrics);
}

/* --- this validator --- */

/* Returns for how many milliseconds this validator has been out of the set, or 0 if it is in it or
 * that is not known. */
static int64_t measure_time_out_of_set(const struct agent *agent)
{
    struct height since;
    struct instant since_ms = {0};
    if (agent->feed && agent_is_ready(agent) && !agent_in_set(agent))
        (void)turns_why_absent(agent->feed, agent->core.self, &since, &since_ms);
    return since_ms.ms > 0 ? instant_since(agent_chain_time(agent), since_ms) : 0;
}

/* Writes the gauges of this validator's turn and of its membership in the set. */
static void write_turn_metrics(struct metrics *metrics, const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct validator_status status = status_compute(agent);
    metrics_begin_family(metrics, "stagger_turn_state", METRIC_GAUGE,
                         "1 for the state that this validator's turn is in.");
    for (enum coord_state state = 0; state < COORD_STATE_COUNT; state++)
        metrics_write_sample(metrics, "state", coord_state_name(state), m->state == state);
    if (!agent->follow.boundaries)
        metrics_write_gauge(metrics, "stagger_turn_place",
                            "Position in the queue, from 1; 0: in none.", status.place);
    metrics_write_gauge(metrics, "stagger_turn_failed", "1: the last work failed.",
                        m->failed && guard_has_open_failure(agent));
    metrics_write_gauge(metrics, "stagger_held", "1: turns are on hold.", m->held);
    metrics_write_gauge(metrics, "stagger_frozen", "1: too many are overdue, and no turn starts.",
                        m->frozen);
    write_seconds_gauge(metrics, "stagger_expected_seconds",
                        "How long the work of a turn should take.",
                        planned_get_expected_ms(agent, m));
    if (agent_is_follower(agent))
        return; /* alerts would take it for a validator that is out of the set */
    metrics_write_gauge(metrics, "stagger_signing", "1: the latest commits have its signature.",
                        status.set == SET_SIGNING);
    metrics_write_gauge(metrics, "stagger_in_set", "1: this validator is in the set.",
                        status.set >= SET_SILENT);
    write_seconds_gauge(metrics, "stagger_away_seconds",
                        "How long this validator has been out of the set; 0: it is in it.",
                        measure_time_out_of_set(agent));
    if (agent->core.own.known)
        metrics_write_gauge(metrics, "stagger_funded", "1: the account can pay for a turn.",
                            agent->core.own.funded);
}

static void write_block_counters(struct metrics *metrics, const struct alarm_misses *misses)
{
    metrics_begin_family(metrics, "stagger_signed_blocks", METRIC_COUNTER,
                         "Blocks with this validator's vote, since the agent's start.");
    metrics_write_sample(metrics, NULL, NULL, misses->signed_count);
    metrics_begin_family(metrics, "stagger_missed_blocks", METRIC_COUNTER,
                         "Blocks that it has missed while in the set, also in turns, since then.");
    metrics_write_sample(metrics, NULL, NULL, misses->missed_count);
}

/* Writes the version that the node has reported last, or else the installed one. */
static void write_node_version(struct metrics *metrics, const struct agent *agent)
{
    const char *version = *vitals_get_application(&agent->vitals)->version
                              ? vitals_get_application(&agent->vitals)->version
                              : agent->owner.life.version;
    metrics_begin_family(metrics, "stagger_node", METRIC_INFO, "The node's version.");
    if (*version)
        metrics_write_sample(metrics, "version", version, 1);
}

/* Writes whether the node's RPC answers and, if the node is on this chain, its height. */
static void write_node_metrics(struct metrics *metrics, const struct agent *agent)
{
    int64_t peers = vitals_count_peers(&agent->vitals);
    metrics_write_gauge(metrics, "stagger_node_up", "1: this node's RPC answers.",
                        agent->vitals.run.answers);
    if (vitals_has_any_answer(&agent->vitals))
        metrics_write_gauge(metrics, "stagger_node_height",
                            "The latest block that this node shows.",
                            (int64_t)vitals_get_height(&agent->vitals));
    if (peers >= 0)
        metrics_write_gauge(metrics, "stagger_node_peers", "Peers of this node.", peers);
}

/* --- the upgrade --- */

/* Writes a gauge for each sum of voting power that this kind of upgrade has. */
static void write_upgrade_power_metrics(struct metrics *metrics,
                                        const struct upgrade_report *upgrade)
{
    const struct report_power *power = report_get_power(upgrade);
    const struct report_readiness *sums = &upgrade->readiness;
    bool is_ladder = upgrade->subject == REPORT_LADDER;
    if (!is_ladder && !sums->is_known)
        return;
    metrics_write_gauge(metrics, "stagger_upgrade_power",
                        "Voting power that counts in the upgrade.",
                        is_ladder ? power->total : sums->total);
    metrics_write_gauge(metrics, "stagger_upgrade_needed_power",
                        "Voting power that the next chain needs.",
                        is_ladder ? power->needed : sums->needed);
    metrics_write_gauge(metrics, "stagger_upgrade_ready_power",
                        "Voting power whose agents are ready.",
                        is_ladder ? power->ready : sums->ready);
    if (is_ladder) {
        metrics_write_gauge(metrics, "stagger_upgrade_enrolled_power",
                            "Voting power whose agents see blocks of the next chain.",
                            power->enrolled);
        return;
    }
    metrics_write_gauge(metrics, "stagger_upgrade_not_ready_power",
                        "Voting power whose agents are not ready.", sums->not_ready.power);
    metrics_write_gauge(metrics, "stagger_upgrade_unknown_power",
                        "Voting power for which no agent reports.", sums->unknown.power);
}

/* Returns the block that the chain will have at about this time, or 0 if that is not known. */
static int64_t estimate_height(const struct agent *agent, int64_t time_ms)
{
    int64_t block_ms = agent_is_ready(agent) ? pace_estimate_far_block_ms(agent) : 0;
    int64_t left_ms = time_ms - agent_now().ms;
    if (time_ms == 0 || block_ms <= 0)
        return 0;
    return (int64_t)view_head(agent_view(agent)).n + (left_ms > 0 ? left_ms / block_ms : 0);
}

/* Writes the name, height and time of the next upgrade, as `stagger watch` shows it. A plan has
 * either a height or a time, so the other is an estimate. */
static void write_upgrade_schedule(struct metrics *metrics, const struct agent *agent)
{
    json_t *next = concerns_summarize_upgrade(agent);
    const char *time = in_text(next, "time");
    struct time_stamp stamp;
    int64_t time_ms = field_parse_time(time, strlen(time), &stamp) ? stamp.seconds * 1000 : 0;
    int64_t height = in_number(next, "height");
    if (height <= 0)
        height = estimate_height(agent, time_ms);
    if (json_is_object(next)) {
        metrics_begin_family(metrics, "stagger_upgrade", METRIC_INFO, "The next upgrade.");
        metrics_write_sample(metrics, "name", in_text(next, "name"), 1);
    }
    if (height > 0)
        metrics_write_gauge(metrics, "stagger_upgrade_height",
                            "At which block the upgrade comes; estimated if it has a time.",
                            height);
    if (time_ms > 0)
        write_seconds_gauge(metrics, "stagger_upgrade_timestamp_seconds",
                            "When the upgrade comes, since 1970; estimated if it has a height.",
                            time_ms);
    json_decref(next);
}

/* Writes the gauges of the next upgrade: a missing vote, what it needs, when it comes, and who is
 * ready. */
static void write_upgrade_metrics(struct metrics *metrics, const struct agent *agent)
{
    struct problem vote;
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    bool lacks = *upgrade.needs || upgrade.asks || upgrade.lacks_binary;
    metrics_write_gauge(metrics, "stagger_vote_missing",
                        "1: an upgrade comes, and this validator has not voted YES.",
                        agent->turn.started && status_explain_vote(agent, &vote));
    metrics_write_gauge(metrics, "stagger_upgrade_needs_operator",
                        "1: this node lacks something for the upgrade that comes.", lacks);
    write_upgrade_schedule(metrics, agent);
    write_upgrade_power_metrics(metrics, &upgrade);
    report_release(&upgrade);
}

/* --- the process --- */

/* Writes Prometheus' standard metrics of memory, CPU time and open descriptors. */
static void write_process_metrics(struct metrics *metrics)
{
    struct timespec used = {0};
    long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    bool known = file && fscanf(file, "%*s %ld", &pages) == 1;
    if (file)
        fclose(file);
    if (known)
        metrics_write_gauge(metrics, "process_resident_memory_bytes",
                            "Resident memory size in bytes.",
                            (int64_t)pages * sysconf(_SC_PAGESIZE));
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    metrics_begin_family(metrics, "process_cpu_seconds", METRIC_COUNTER,
                         "Total user and system CPU time spent in seconds.");
    metrics_write_duration(metrics, (int64_t)used.tv_sec * 1000 + used.tv_nsec / 1000000);
    metrics_write_gauge(metrics, "process_open_fds", "Number of open file descriptors.",
                        disk_count_open_files());
}

/* --- what the operator should know --- */

/* Returns whether an earlier entry has the same series, as two problems with different subjects
 * can. */
static bool is_series_repeated(const struct reported_list *list, const struct reported_concern *one)
{
    for (const struct reported_concern *other = list->entries; other < one; other++)
        if (other->code == one->code && other->kind == one->kind &&
            other->sent_level == one->sent_level)
            return true;
    return false;
}

/* Writes the sample of an alert, unless an earlier one has its labels. */
static void write_alert(struct metrics *metrics, const struct reported_list *list,
                        const struct reported_concern *one)
{
    const struct metrics_label labels[] = {{"code", problem_get_row(one->code)->code},
                                           {"kind", message_kind_name(one->kind)},
                                           {"level", message_level_name(one->sent_level)}};
    if (!is_series_repeated(list, one))
        metrics_write_labeled_sample(metrics, labels, sizeof labels / sizeof *labels, 1);
}

static void write_open_alerts(struct metrics *metrics, const struct open_alerts *alerts)
{
    const struct reported_list *list = &alerts->list;
    metrics_begin_family(metrics, "stagger_problem", METRIC_GAUGE,
                         "1 while the agent has an alert open for it, with or without receivers.");
    for (uint32_t i = 0; i < list->count; i++)
        write_alert(metrics, list, &list->entries[i]);
}

/* Writes the level of the most urgent concern of each kind, the number of warnings, and the
 * verdict. */
static void write_concern_metrics(struct metrics *metrics, const struct agent *agent)
{
    struct concerns *all = concerns_collect(agent);
    uint32_t warnings = 0;
    metrics_begin_family(
        metrics, "stagger_concern", METRIC_GAUGE,
        "What stagger status shows first, by kind: 1 as planned, 2 warning, 3 error, 4 critical.");
    for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++) {
        int64_t worst = 0;
        for (uint32_t i = all->count; i-- > 0;)
            if (all->list[i].kind == kind)
                worst = (int64_t)all->list[i].level + 1;
        metrics_write_sample(metrics, "kind", message_kind_name(kind), worst);
    }
    for (uint32_t i = 0; i < all->count; i++)
        warnings += all->list[i].level > MESSAGE_INFO;
    metrics_write_gauge(metrics, "stagger_warnings", "How many warnings stagger status shows.",
                        warnings);
    json_t *verdict = verdict_build_json(agent, all);
    metrics_begin_family(metrics, "stagger_verdict", METRIC_INFO,
                         "The first word of stagger status.");
    metrics_write_sample(metrics, "verdict", in_text(verdict, "word"), 1);
    json_decref(verdict);
    free(all);
}

/* Answers /metrics with all metrics that are known now, in the format that the client accepts. */
void agent_on_metrics(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    agent_notifications_end_pages(agent);
    struct metrics *metrics = metrics_begin(web_get_header(exchange, "Accept"));
    const char *type = metrics_get_content_type(metrics);
    const struct alert_origin *origin = &agent->open_alerts->origin;
    const struct metrics_label common[] = {
        {"chain_id", *agent->self.chain_id ? agent->self.chain_id : origin->chain_id},
        {"moniker", *agent->self.moniker ? agent->self.moniker : origin->moniker}};
    metrics_set_common_labels(metrics, common, sizeof common / sizeof *common);
    metrics_begin_family(metrics, "stagger_agent", METRIC_INFO,
                         "A name for this agent, by which it recognizes its own alerts.");
    metrics_write_sample(metrics, "agent", origin->agent, 1);
    metrics_write_gauge(metrics, "stagger_ready",
                        "1: the agent follows the chain, and its core runs.",
                        agent_is_following(agent));
    if (agent->self.known)
        metrics_write_gauge(metrics, "stagger_is_validator",
                            "1: the node is a validator; 0: a sentry, an RPC node or a spare.",
                            !agent_is_follower(agent));
    write_open_alerts(metrics, agent->open_alerts);
    write_concern_metrics(metrics, agent);
    metrics_write_gauge(metrics, "stagger_incident",
                        "1: the node has an outage that no work explains, or a penalty.",
                        incident_is_open(agent->alarm.incident.answer));
    write_node_version(metrics, agent);
    if (agent->self.known && !agent_is_follower(agent))
        write_block_counters(metrics, &agent->alarm.misses);
    if (agent_is_ready(agent) && agent->feed)
        write_network_metrics(metrics, agent);
    if (agent->turn.started)
        write_turn_metrics(metrics, agent);
    if (agent->feed)
        write_node_metrics(metrics, agent);
    write_upgrade_metrics(metrics, agent);
    agent_rollcall_write_metrics(agent, metrics);
    write_process_metrics(metrics);
    web_answer(exchange, 200, type, metrics_end(&metrics));
}
