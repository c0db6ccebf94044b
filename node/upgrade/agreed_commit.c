/* Takes each change of an upgrade at an agreed height into its file, the log and the history. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/versions.h"

/* --- the history --- */

/* Ends the entries of earlier plans that were moved, renamed or cancelled. */
static void close_earlier_entries(struct agent *agent)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    json_t *list = history_read(agent_dir(agent), NULL);
    const json_t *entry;
    size_t i;
    json_array_foreach(list, i, entry)
    {
        struct height_plan plan = {.height = (uint64_t)in_number(entry, "height")};
        snprintf(plan.name, sizeof plan.name, "%s", in_text(entry, "name"));
        if (history_is_agreed(entry) && !*in_text(entry, "verdict") &&
            !agreed_is_plan(record, &plan))
            verdict_record_agreed(agent, &plan, "off",
                                  record->stage == AGREED_CANCELLED ? "cancelled by the operator"
                                                                    : "moved by the operator");
    }
    json_decref(list);
}

void agreed_update_history(struct agent *agent, bool has_succeeded)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    close_earlier_entries(agent);
    if (has_succeeded)
        verdict_record_agreed(agent, &record->plan, "pass", NULL);
    else if (record->stage == AGREED_MISSED)
        verdict_record_agreed(agent, &record->plan, "fail", "the node did not halt at that height");
    else if (!record->is_repeated && agreed_find_wanted_height(record) > 0 &&
             !versions_is_current(agent, &record->plan))
        verdict_record_agreed(agent, &record->plan, NULL, NULL);
}

/* --- a change --- */

/* Logs a change from the record `before` to the present one, and writes it to the history. */
static void report_change(struct agent *agent, const struct agreed_record *before)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    bool is_new = record->stage != before->stage || record->plan.height != before->plan.height ||
                  strcmp(record->plan.name, before->plan.name) != 0;
    bool is_armed = record->stage == AGREED_PLANNED && agreed_is_armed(record);
    bool is_newly_armed =
        is_armed && (!agreed_is_armed(before) || record->loaded != before->loaded);
    char text[UPGRADE_TEXT_MAX];
    if (record->stage == AGREED_NONE && before->stage == AGREED_CANCELLED)
        agent_say_of_upgrade(agent, LEVEL_INFO, NULL,
                             "upgrade %s is cancelled, and the node will not halt for it",
                             name_shorten(before->plan.name).text);
    if (record->stage == AGREED_NONE || (!is_new && !is_newly_armed))
        return;
    agreed_report_describe(agent, text, sizeof text);
    agent_say(agent, record->stage == AGREED_MISSED ? LEVEL_BROKEN : LEVEL_INFO, "%.800s", text);
    agreed_update_history(agent, false);
}

bool agreed_commit(struct agent *agent, const struct agreed_record *next)
{
    struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record before = agreed->record;
    struct fault fault;
    if (!agreed->is_unsaved && agreed_record_equals(&before, next))
        return true;
    agreed->record = *next;
    if (before.stage == AGREED_NONE && next->stage == AGREED_NONE && !agreed->is_unsaved)
        return true;
    report_change(agent, &before);
    agent_mark_crash_point(agent);
    agreed->is_unsaved = !agreed_record_save(agent_dir(agent), next, &fault);
    if (agreed->is_unsaved)
        agreed->trouble = reason_format(AGREED_TROUBLE, true, "%s", fault.text);
    agent_mark_crash_point(agent);
    return !agreed->is_unsaved;
}
