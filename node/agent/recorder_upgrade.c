/* Records how far each upgrade has come (recorder.h).
 *
 *     scheduled --> prepared --> confirmed --> halted --> first-block --> final
 *         +--> cancelled                          +--> returned --^
 *
 * The upgrade's report shows each change up to the first block, and upgrades.json has the verdict.
 * A change is recorded once, but a return and a first block once for each attempt. */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/base/recent.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/history.h"
#include "node/upgrade/report.h"
#include "node/upgrade/upgrade.h"

constexpr int64_t LOOK_MS = 3000; /* between two looks, unless an upgrade is in progress */
constexpr size_t UPGRADES_MAX = 8;

/* --- a plan ---
 *
 * Its record has `target`, and either `upgrade_time` or `upgrade_height`. Those are keys of its
 * events too. */

static bool is_same_plan(const json_t *plan, const char *name, int64_t time_ms, int64_t height)
{
    const int64_t own_ms = events_read_time_ms(plan, "upgrade_time");
    return events_has_text(plan, "target", name) && own_ms / 1000 == time_ms / 1000 &&
           (own_ms != 0 || in_number(plan, "upgrade_height") == height);
}

static json_t *build_plan_json(const struct upgrade_report *report)
{
    json_t *plan = json_pack("{s:o, s:{}}", "target", json_text(report->name), "recorded");
    if (*report->time)
        json_set(plan, "upgrade_time", json_string(report->time));
    else
        json_set(plan, "upgrade_height", json_number(report->height));
    return plan;
}

static json_t *find_record(const struct recorder *recorder, const json_t *plan)
{
    for (size_t i = 0; i < json_array_size(recorder->upgrades); i++) {
        json_t *record = json_array_get(recorder->upgrades, i);
        if (is_same_plan(record, in_text(plan, "target"), events_read_time_ms(plan, "upgrade_time"),
                         in_number(plan, "upgrade_height")))
            return record;
    }
    return nullptr;
}

/* Returns a new reference to the plan's entry in upgrades.json if that has ended, or else NULL. */
static json_t *find_verdict(const struct agent *agent, const json_t *plan)
{
    json_auto_t *entries = history_read(agent_dir(agent), nullptr);
    for (size_t i = json_array_size(entries); i-- > 0;) {
        json_t *entry = json_array_get(entries, i);
        if (is_same_plan(plan, in_text(entry, "name"), events_read_time_ms(entry, "time"),
                         in_number(entry, "height")))
            return *in_text(entry, "verdict") && *in_text(entry, "ended") ? json_incref(entry)
                                                                          : nullptr;
    }
    return nullptr;
}

/* --- its events --- */

static bool is_recorded(const json_t *record, const char *change, uint32_t attempt)
{
    return in_number(json_object_get(record, "recorded"), change) > (int64_t)attempt;
}

/* Records a change with the further keys of `more`, unless this attempt has had it. It takes the
 * reference, which can be NULL. */
static void write_change(struct agent *agent, json_t *record, const char *change, uint32_t attempt,
                         json_t *more)
{
    json_auto_t *details = more;
    if (is_recorded(record, change, attempt))
        return;
    json_set(json_object_get(record, "recorded"), change, json_integer(attempt + 1));
    json_t *fields = json_pack("{s:s}", "change", change);
    json_object_update(fields, record);
    json_object_del(fields, "recorded");
    if (details)
        json_object_update(fields, details);
    recorder_write_event(agent, "upgrade", fields);
}

static bool is_confirmed(const struct agent *agent, const struct upgrade_report *report)
{
    const bool needs_confirmation =
        *report->time && report->subject != REPORT_UNMANAGED &&
        report->turn != REPORT_TURN_NEEDLESS && report->turn != REPORT_TURN_HELD &&
        settings_choice(agent->settings, SETTING_UPGRADE_MODE) == UPGRADE_ASK;
    return needs_confirmation && !report->asks;
}

/* Records the attempts of KIRA's upgrade. A genesis begins a chain with heights of its own. */
static void follow_attempt(struct agent *agent, json_t *record, const struct report_ladder *ladder)
{
    if (ladder->attempt > 0)
        write_change(agent, record, "returned", ladder->attempt,
                     json_pack("{s:i}", "attempt", (int)ladder->attempt));
    if (ladder->seen == 0 || is_recorded(record, "first-block", ladder->attempt))
        return;
    if (halt_summarize(agent).attempt.form != FORM_DATA)
        recorder_begin_chain(agent, ladder->first);
    write_change(agent, record, "first-block", ladder->attempt,
                 json_pack("{s:i, s:o}", "attempt", (int)ladder->attempt, "block",
                           json_number(ladder->first)));
}

static void follow_report(struct agent *agent, json_t *record, const struct upgrade_report *report)
{
    const bool is_ladder = report->subject == REPORT_LADDER;
    write_change(agent, record, "scheduled", 0, nullptr);
    if (report->binary == READY_OK)
        write_change(agent, record, "prepared", 0, nullptr);
    if (is_confirmed(agent, report))
        write_change(agent, record, "confirmed", 0, nullptr);
    if (report->has_halted || (is_ladder && agent->follow.halted))
        write_change(
            agent, record, "halted", 0,
            json_pack("{s:o*}", "block", report->height ? json_number(report->height) : nullptr));
    if (is_ladder)
        follow_attempt(agent, record, &report->ladder);
}

/* Records the first block that the node has executed after an upgrade's height. */
static void follow_height(struct agent *agent, json_t *record)
{
    const int64_t height = in_number(record, "upgrade_height");
    if (height > 0 && is_recorded(record, "halted", 0) && agent->vitals.run.answers &&
        !life_owes_install(&agent->owner.life) &&
        vitals_find_executed_height(&agent->vitals) > (uint64_t)height)
        write_change(agent, record, "first-block", 0,
                     json_pack("{s:I}", "block", (json_int_t)height + 1));
}

/* Records the upgrade's verdict, and returns whether it has one. The chain can pass a height while
 * this node is still working on it, and then the verdict waits. */
static bool follow_verdict(struct agent *agent, json_t *record)
{
    const bool is_at_height = in_number(record, "upgrade_height") > 0;
    if (is_at_height && is_recorded(record, "halted", 0) && agent_node_is_upgrading(agent))
        return false;
    json_auto_t *entry = find_verdict(agent, record);
    if (!entry)
        return false;
    const bool is_off = events_has_text(entry, "verdict", "off");
    write_change(agent, record, is_off ? "cancelled" : "final", 0,
                 json_pack("{s:s, s:o}", "verdict", in_text(entry, "verdict"), "text",
                           json_some(in_text(entry, "reason"))));
    return true;
}

/* --- all of them --- */

static bool is_scheduled(const struct upgrade_report *report)
{
    const bool has_plan = report->subject != REPORT_NOTHING && report->subject != REPORT_JOURNAL &&
                          report->subject != REPORT_MEMPOOL;
    return has_plan && !report->is_proposed && *report->name &&
           (*report->time || report->height > 0);
}

/* Returns the record of the report's upgrade, which it adds if that is new. Returns NULL if the
 * upgrade has ended. */
static json_t *find_or_add_record(struct agent *agent, const struct upgrade_report *report)
{
    json_t *upgrades = agent->recorder->upgrades;
    json_auto_t *plan = build_plan_json(report);
    json_t *record = find_record(agent->recorder, plan);
    if (record)
        return record;
    json_auto_t *verdict = find_verdict(agent, plan);
    if (verdict)
        return nullptr;
    if (json_array_size(upgrades) >= UPGRADES_MAX)
        json_array_remove(upgrades, 0);
    json_array_append(upgrades, plan);
    return plan;
}

void recorder_follow_upgrades(struct agent *agent, bool is_forced)
{
    struct recorder *recorder = agent->recorder;
    struct upgrade_report report;
    const bool is_due = is_forced || agent_node_or_chain_is_upgrading(agent) ||
                        !is_recent(recorder->upgrade_ms, LOOK_MS);
    if (!agent->upgrade || !is_due)
        return;
    recorder->upgrade_ms = zclock_mono();
    report_collect_any_plan(agent, &report);
    json_t *shown = is_scheduled(&report) ? find_or_add_record(agent, &report) : nullptr;
    if (shown)
        follow_report(agent, shown, &report);
    const bool is_ahead = report.has_countdown && report.left_ms > 0;
    report_release(&report);
    for (size_t i = json_array_size(recorder->upgrades); i-- > 0;) {
        json_t *record = json_array_get(recorder->upgrades, i);
        follow_height(agent, record);
        if ((record != shown || !is_ahead) && follow_verdict(agent, record))
            json_array_remove(recorder->upgrades, i);
    }
}
