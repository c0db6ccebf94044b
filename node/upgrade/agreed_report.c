/* Describes an upgrade at an agreed height, in a sentence and in the report. */
#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/versions.h"
#include "proto/base/url_secret.h"

#define PHRASE_MAX 600
#define UNLOGGED_ADVICE "; set the node's log_level to info, or the agent might miss its halt"

/* --- in words --- */

static enum report_arming classify_arming(const struct agent *agent)
{
    static const enum report_arming stages[] = {[AGREED_HALTED] = ARMING_HALTED,
                                                [AGREED_INSTALLED] = ARMING_INSTALLED,
                                                [AGREED_MISSED] = ARMING_MISSED,
                                                [AGREED_CANCELLED] = ARMING_CANCELLED};
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    if (record->stage != AGREED_PLANNED)
        return stages[record->stage];
    if (*agreed->trouble.sentence)
        return ARMING_BLOCKED;
    if (!agreed_is_armed(record))
        return ARMING_WAITS;
    return record->loaded == record->plan.height ? ARMING_DONE : ARMING_MOVES;
}

/* Writes whether the node will halt at the plan's height, and what is still to happen for that. */
static void describe_arming(const struct agent *agent, char text[PHRASE_MAX])
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    bool is_armed = agreed_is_armed(record);
    if (*agreed->trouble.sentence)
        snprintf(text, PHRASE_MAX, "%s: %s", is_armed ? "armed, but not safe" : "not armed",
                 agreed->trouble.sentence);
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
                 record->loaded == record->plan.height ? "answers again" : "has restarted");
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
    else if (record->stage == AGREED_CANCELLED && record->run == RUN_STUCK)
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
        .trouble = *agreed->damage.text ? agreed->damage.text : agreed->trouble.sentence,
        .cause = *agreed->damage.text ? agreed->damage.text : reason_get_cause(&agreed->trouble),
        .steps = agreed->trouble.steps,
        .refusal = agreed->refusal.text,
        .restart_by = agent->node.agreed.restart_by,
        .head = node_height_estimate_head(agent),
        .is_installed_late = agreed->record.stage == AGREED_MISSED &&
                             versions_is_current(agent, &agreed->record.plan),
        .can_name_it = versions_get_kind(agent->settings) == VERSIONS_IN_TREE};
}

static void fill_announced(const struct agent *agent, struct report_announced *announced)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    announced->arming = classify_arming(agent);
    announced->is_armed = agreed_is_armed(record) && record->stage != AGREED_INSTALLED;
    announced->height = record->plan.height;
    announced->armed_height = record->loaded;
    announced->proof = announced->is_armed ? agreed_name_proof(record->proof) : NULL;
    text_fit(announced->name, sizeof announced->name, "%s", record->plan.name);
    agreed_report_describe(agent, announced->text, sizeof announced->text);
}

void agreed_add_to_report(const struct agent *agent, struct upgrade_report *report)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    struct report_announced *announced = &report->announced;
    char text[REPORT_TEXT_MAX] = "";
    const char *program;
    if (record->stage == AGREED_NONE)
        return;
    fill_announced(agent, announced);
    if (report->subject == REPORT_NOTHING) {
        report_begin(report, REPORT_ANNOUNCED, announced->name, READY_NOTHING, announced->text);
        report_set_needs(report, "");
        report->height = announced->height;
    }
    announced->is_shown =
        report->height == announced->height && strcmp(report->name, announced->name) == 0;
    if (announced->is_shown)
        report->kind = "agreed";
    if (!announced->is_shown) {
        text_fit(text, sizeof text, "%s; also, %s", report->text, announced->text);
    } else if (record->stage == AGREED_PLANNED && !report->tells_needs) {
        bool is_ready = at_height_get_readiness(agent, &program) == READY_OK;
        text_fit(text, sizeof text, "%s; %s", announced->text, program);
        report_set_needs(report, is_ready ? "" : program);
        url_hide_secrets(report->needs, sizeof report->needs);
    }
    if (*text)
        report_set_sentence(report, text);
}
