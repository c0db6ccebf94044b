/* Describes an upgrade at an agreed height, in a sentence and as JSON. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/versions.h"

#define PHRASE_MAX 600
#define UNLOGGED_ADVICE "; set the node's log_level to info, or the agent might miss its halt"

/* --- in words --- */

/* Returns the state as one word for programs. */
static const char *name_state(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    if (record->stage != AGREED_PLANNED)
        return agreed_name_stage(record->stage);
    if (*agreed->trouble.text)
        return "blocked";
    if (!agreed_is_armed(record))
        return "arming";
    return record->loaded == record->plan.height ? "armed" : "moving";
}

/* Writes whether the node will halt at the plan's height, and what is still to happen for that. */
static void describe_arming(const struct agent *agent, char text[PHRASE_MAX])
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    bool is_armed = agreed_is_armed(record);
    if (*agreed->trouble.text)
        snprintf(text, PHRASE_MAX, "%s: %s", is_armed ? "armed, but not safe" : "not armed",
                 agreed->trouble.text);
    else if (is_armed && record->loaded != record->plan.height)
        snprintf(text, PHRASE_MAX,
                 "still armed for height %" PRIu64 ", until the node has restarted in its turn",
                 record->loaded);
    else if (is_armed)
        snprintf(text, PHRASE_MAX, "armed (the node %s)",
                 record->proof == PROOF_QUERY ? "reports that halt height"
                                              : "was started with that halt height");
    else
        snprintf(text, PHRASE_MAX, "not armed yet, until the node %s",
                 record->loaded == record->plan.height ? "answers again"
                                                       : "has restarted in its turn");
}

void agreed_report_explain_arming(const struct agent *agent, char *text, size_t size)
{
    char arming[PHRASE_MAX];
    if (agent->upgrade->agreed->record.stage != AGREED_PLANNED) {
        agreed_report_describe(agent, text, size);
        return;
    }
    describe_arming(agent, arming);
    text_fit(text, size, "%s%s", arming, agreed_is_halt_unlogged(agent) ? UNLOGGED_ADVICE : "");
}

void agreed_report_describe(const struct agent *agent, char *text, size_t size)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    const char *name = record->plan.name;
    uint64_t height = record->plan.height;
    char arming[PHRASE_MAX];
    describe_arming(agent, arming);
    if (record->stage == AGREED_NONE)
        snprintf(text, size, "the upgrade is cancelled, and the node will not halt for it");
    else if (record->stage == AGREED_PLANNED)
        snprintf(text, size, "upgrade %s comes at the agreed height %" PRIu64 ": %s%s",
                 name_shorten(name).text, height, arming,
                 agreed_is_halt_unlogged(agent) ? UNLOGGED_ADVICE : "");
    else if (record->stage == AGREED_MISSED)
        snprintf(text, size,
                 "the node did not halt at the agreed height %" PRIu64 " of upgrade %s, and %s",
                 height, name_shorten(name).text,
                 versions_is_current(agent, &record->plan) ? "its version is on trial now"
                                                           : "still runs the old version");
    else if (record->stage == AGREED_CANCELLED && record->is_stuck)
        snprintf(text, size, "upgrade %s is cancelled, and the halted node is started again",
                 name_shorten(name).text);
    else if (record->stage == AGREED_CANCELLED && agent->node.agreed.restart_by > 0)
        snprintf(text, size,
                 "upgrade %s is cancelled, and the node %s armed for height %" PRIu64
                 " until it has restarted in its turn",
                 name_shorten(name).text, record->loaded > 0 ? "is still" : "might be",
                 agent->node.agreed.restart_by);
    else if (record->stage == AGREED_CANCELLED)
        snprintf(text, size, "upgrade %s is cancelled", name_shorten(name).text);
    else
        snprintf(text, size, "upgrade %s at the agreed height %" PRIu64 " is %s",
                 name_shorten(name).text, height,
                 record->stage == AGREED_HALTED ? "due: the node has halted" : "installed");
}

/* --- the status --- */

struct agreed_summary agreed_summarize(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    return (struct agreed_summary){
        .record = &agreed->record,
        .trouble = *agreed->damage.text ? agreed->damage.text : agreed->trouble.text,
        .refusal = agreed->refusal.text,
        .restart_by = agent->node.agreed.restart_by,
        .head = node_height_estimate_head(agent),
        .is_installed_late = agreed->record.stage == AGREED_MISSED &&
                             versions_is_current(agent, &agreed->record.plan),
        .can_name_it = versions_get_kind(agent->settings) == VERSIONS_IN_TREE};
}

static json_t *build_plan_json(const struct agent *agent, const char *text)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    bool is_armed = agreed_is_armed(record) && record->stage != AGREED_INSTALLED;
    return json_pack("{s:o, s:o, s:s, s:b, s:o, s:s?, s:o}", "name", json_text(record->plan.name),
                     "height", json_number(record->plan.height), "state", name_state(agent),
                     "armed", is_armed, "armed_height",
                     is_armed ? json_number(record->loaded) : json_null(), "proof",
                     is_armed ? agreed_name_proof(record->proof) : NULL, "text", json_text(text));
}

json_t *agreed_report_json(const struct agent *agent, json_t *upgrade)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    char own[UPGRADE_TEXT_MAX];
    const char *program;
    if (record->stage == AGREED_NONE)
        return upgrade;
    agreed_report_describe(agent, own, sizeof own);
    if (!json_is_object(upgrade))
        upgrade = report_merge_json(report_build_common_json(record->plan.name,
                                                             json_number(record->plan.height),
                                                             READY_NOTHING, false, own),
                                    json_pack("{s:n}", "needs"));
    json_t *plan = build_plan_json(agent, own);
    bool is_shown = (uint64_t)in_number(upgrade, "height") == record->plan.height &&
                    strcmp(in_text(upgrade, "name"), record->plan.name) == 0;
    if (is_shown)
        json_object_update_new(
            upgrade, json_pack("{s:s, s:b}", "kind", "agreed", "armed", in_bool(plan, "armed")));
    char text[2 * UPGRADE_TEXT_MAX] = "";
    if (!is_shown) {
        snprintf(text, sizeof text, "%s; also, %s", in_text(upgrade, "text"), own);
    } else if (record->stage == AGREED_PLANNED && !json_object_get(upgrade, "needs")) {
        bool is_ready = at_height_get_readiness(agent, &program) == READY_OK;
        snprintf(text, sizeof text, "%s; %s", own, program);
        json_set(upgrade, "needs", is_ready ? json_null() : json_hide_secrets(program));
    }
    if (*text)
        json_set(upgrade, "text", json_hide_secrets(text));
    json_set(upgrade, "agreed", plan);
    return upgrade;
}
