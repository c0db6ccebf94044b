/* `stagger history`: lists the agent's events, then its incidents and its work, and adds up what a
 * monthly report needs. It reads only files, so it works without an agent. */
#include "node/command/history.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/command/control.h"
#include "node/events/events.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/utc.h"

#define COMMAND "history"
#define DAY_CHARS 10 /* "2027-01-31" */

struct wishes {
    int64_t since_ms; /* Unix time; 0: from the first event */
    bool json;
};

struct report {
    const struct wishes *wishes;
    uint64_t listed;
    json_t *rows;
    struct history_totals totals;
};

static bool take_since(void *at, const char *value, struct fault *fault)
{
    char whole[UTC_TEXT_MAX];
    struct utc_time time;
    int64_t ms;
    text_fit(whole, sizeof whole, "%s%s", value, strlen(value) == DAY_CHARS ? " 00:00" : "");
    if (input_duration(value, &ms))
        *(int64_t *)at = ms < zclock_time() ? zclock_time() - ms : 1;
    else if (utc_read(whole, strlen(whole), &time) && time.seconds > 0)
        *(int64_t *)at = time.seconds * 1000 + time.nanos / 1000000;
    else
        return fault_set(fault, "expected a duration such as 30d, or a time in UTC such as "
                                "2027-01-31 or 2027-01-31T18:00:00Z");
    return true;
}

static bool does_agent_listen(const struct settings *settings)
{
    char path[CONTROL_PATH_MAX];
    struct fault unused;
    if (!control_path(settings, path, &unused))
        return false;
    int OPENED agent =
        control_ask_agent(settings, path, json_pack("{s:s}", "command", "turns"), &unused);
    return agent >= 0;
}

static void print_event(const json_t *event, int64_t time_ms)
{
    char moment[EVENTS_MOMENT_MAX];
    print_line(stdout, "%s  %-8s %s", events_format_moment(time_ms, moment), in_text(event, "type"),
               events_describe(event).text);
    if (events_has_text(event, "type", "result") && json_object_get(event, "asked_by"))
        print_line(stdout, "%29s asked by %s%s%s", "", events_describe_caller(event).text,
                   *in_text(event, "reason") ? ": " : "", in_text(event, "reason"));
    if (*events_get_quote(event))
        print_line(stdout, "%29s \"%s\"", "", events_get_quote(event));
}

static void take_event(void *owner, json_t *event)
{
    struct report *report = owner;
    int64_t time_ms = events_read_time_ms(event, "time");
    if (history_is_repetition(report->rows, event))
        return;
    history_add_to_totals(&report->totals, event);
    history_add_to_rows(report->rows, event);
    /* For people, the totals say what those counts do. */
    if (time_ms < report->wishes->since_ms ||
        (!report->wishes->json && events_has_text(event, "type", "signed")))
        return;
    if (report->wishes->json) {
        fputs(report->listed == 0 ? "{\"events\":[" : ",", stdout);
        (void)json_dumpf(event, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    } else {
        print_event(event, time_ms);
    }
    report->listed++;
}

static void print_end_as_json(const struct report *report, const json_t *rows, const json_t *totals,
                              uint64_t skipped)
{
    printf("%s],\"skipped_lines\":%" PRIu64 ",\"rows\":",
           report->listed == 0 ? "{\"events\":[" : "", skipped);
    (void)json_dumpf(rows, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    fputs(",\"totals\":", stdout);
    (void)json_dumpf(totals, stdout, JSON_COMPACT);
    puts("}");
}

static void print_end(const struct report *report, const json_t *rows, const json_t *totals)
{
    if (report->totals.first_ms == 0) {
        puts("no event is recorded yet");
        return;
    }
    history_print_rows(rows);
    if (report->listed > 0 || json_array_size(rows) > 0)
        putchar('\n');
    history_print_totals(totals);
}

static int list_history(struct command_call *call)
{
    const char *dir = settings_text(call->settings, SETTING_AGENT_DIR);
    const struct wishes *wishes = call->wishes;
    json_auto_t *all_rows = json_array();
    struct report report = {
        .wishes = wishes, .rows = all_rows, .totals = {.since_ms = wishes->since_ms}};
    struct fault fault;
    uint64_t skipped = 0;
    if (!events_read(dir, take_event, &report, &skipped, &fault))
        return command_fail(call, COMMAND_USAGE,
                            "%s: %s; run this with sudo, or pass the agent's --config", dir,
                            fault.text);
    json_auto_t *open = json_load(dir, EVENTS_OPEN_FILE);
    history_drop_ended(all_rows, open);
    history_add_open_rows(all_rows, open);
    history_add_open_totals(&report.totals, open, open && does_agent_listen(call->settings));
    json_auto_t *rows = history_select_rows(all_rows, wishes->since_ms);
    json_auto_t *totals = history_finish_totals(&report.totals);
    if (wishes->json)
        print_end_as_json(&report, rows, totals, skipped);
    else
        print_end(&report, rows, totals);
    (void)fflush(stdout);
    if (skipped > 0 && !report.wishes->json)
        stderr_say(COMMAND, "note: %" PRIu64 " %s skipped: torn, or of a later format", skipped,
                   skipped == 1 ? "line is" : "lines are");
    return COMMAND_DONE;
}

static const struct command_option options[] = {
    {"since", "WHEN",
     "begin this long ago, as with 30d, or at this time in UTC, as with 2027-01-31",
     offsetof(struct wishes, since_ms), .take = take_since},
    {"json", NULL, "print one JSON object", .at = offsetof(struct wishes, json)},
    {0}};

static const struct command_input input = {.options = options,
                                           .settings = control_settings,
                                           .wishes = sizeof(struct wishes),
                                           .rights = COMMAND_LOWERED};

const struct command command_history = {
    COMMAND,
    "Lists who has asked for what and why, each step and result, each problem, and each start and\n"
    "stop of the agent and the node. It ends with a row for each incident and each piece of work,\n"
    "and the totals: restarts, downtime, missed and signed blocks, and the time that was not seen.\n"
    "It reads the agent's files, so it needs no running agent.",
    list_history, .input = &input, .only_asks = true};
