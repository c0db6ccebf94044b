/* `stagger history`: lists the agent's events, and adds up what a monthly report needs. It reads
 * only files, so it works without an agent. */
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
#define WATCHED_LAG_MS 60000 /* by which the record of a running agent can be behind */
#define UNSEEN_MIN_MS 1000
#define UNSEEN_PRINTED 5
#define DAY_CHARS 10 /* "2027-01-31" */
#define MOMENT_BYTES 24

struct wishes {
    int64_t since_ms; /* Unix time; 0: from the first event */
    bool json;
};

struct report {
    const struct wishes *wishes;
    int64_t first_ms; /* of the oldest event, even if that is not listed */
    uint64_t listed;
    int64_t restarts, down_ms, missed, unseen_ms;
    json_t *unseen; /* the periods, each with since and until */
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

/* --- the totals --- */

/* Returns how much of a period is in the report. */
static int64_t measure_within(const struct report *report, int64_t since_ms, int64_t until_ms)
{
    int64_t from_ms = since_ms > report->wishes->since_ms ? since_ms : report->wishes->since_ms;
    return until_ms > from_ms ? until_ms - from_ms : 0;
}

static void add_unseen(struct report *report, int64_t since_ms, int64_t until_ms)
{
    int64_t ms = since_ms > 0 ? measure_within(report, since_ms, until_ms) : 0;
    if (ms < UNSEEN_MIN_MS)
        return;
    report->unseen_ms += ms;
    json_array_append_new(report->unseen,
                          json_pack("{s:o, s:o}", "since", events_build_time_json(until_ms - ms),
                                    "until", events_build_time_json(until_ms)));
}

/* Returns a count of an event, or 0 if it cannot be one. */
static int64_t read_count(const json_t *object, const char *key)
{
    int64_t count = in_number(object, key);
    return count > 0 && count < zclock_time() ? count : 0;
}

static void add_to_totals(struct report *report, const json_t *event, int64_t time_ms)
{
    if (events_has_text(event, "type", "node") && events_has_text(event, "change", "starts")) {
        report->restarts++;
        report->down_ms += measure_within(report, time_ms - read_count(event, "down_ms"), time_ms);
    } else if (events_has_text(event, "type", "unseen")) {
        add_unseen(report, events_read_time_ms(event, "since"),
                   events_read_time_ms(event, "until"));
    } else {
        report->missed += read_count(event, "missed");
    }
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

/* Adds what has begun and is in no event yet: missed blocks, a node that is still down, and the
 * time since the agent has last seen the chain. */
static void add_open_things(struct report *report, const struct settings *settings)
{
    json_auto_t *open = json_load(settings_text(settings, SETTING_AGENT_DIR), EVENTS_OPEN_FILE);
    const json_t *blocks = json_object_get(open, "blocks");
    const json_t *work = json_object_get(json_object_get(open, "work"), "result");
    int64_t now_ms = zclock_time(), watched_ms = read_count(blocks, "watched_ms");
    int64_t down_since_ms = read_count(json_object_get(open, "node"), "down_since_ms");
    bool has_agent = does_agent_listen(settings);
    if (in_number(blocks, "time_ms") >= report->wishes->since_ms)
        report->missed += read_count(blocks, "missed") + read_count(work, "missed");
    if (down_since_ms > 0)
        report->down_ms += measure_within(report, down_since_ms, has_agent ? now_ms : watched_ms);
    if (!has_agent || now_ms - watched_ms > WATCHED_LAG_MS)
        add_unseen(report, watched_ms, now_ms);
}

/* --- printing --- */

/* Writes "2027-01-31 18:00:00", and returns `text`. */
static const char *format_moment(int64_t ms, char text[MOMENT_BYTES])
{
    char whole[UTC_TEXT_MAX];
    (void)utc_text(ms, whole);
    return text_fit(text, MOMENT_BYTES, "%.10s %.8s", whole, whole + DAY_CHARS + 1);
}

static void print_event(const json_t *event, int64_t time_ms)
{
    char moment[MOMENT_BYTES];
    print_line(stdout, "%s  %-8s %s", format_moment(time_ms, moment), in_text(event, "type"),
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
    if (report->first_ms == 0) {
        report->first_ms = time_ms;
        add_unseen(report, report->wishes->since_ms, time_ms);
    }
    if (time_ms < report->wishes->since_ms)
        return;
    add_to_totals(report, event, time_ms);
    if (report->wishes->json) {
        fputs(report->listed == 0 ? "{\"events\":[" : ",", stdout);
        (void)json_dumpf(event, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    } else {
        print_event(event, time_ms);
    }
    report->listed++;
}

static int64_t find_beginning_ms(const struct report *report)
{
    return report->wishes->since_ms > 0 ? report->wishes->since_ms : report->first_ms;
}

static void print_totals_as_json(const struct report *report, uint64_t skipped)
{
    int64_t since_ms = find_beginning_ms(report);
    json_auto_t *totals =
        json_pack("{s:o?, s:o, s:I, s:I, s:I, s:I, s:O}", "since",
                  since_ms > 0 ? events_build_time_json(since_ms) : NULL, "until",
                  events_build_time_json(zclock_time()), "restarts", (json_int_t)report->restarts,
                  "down_ms", (json_int_t)report->down_ms, "missed", (json_int_t)report->missed,
                  "unseen_ms", (json_int_t)report->unseen_ms, "unseen", report->unseen);
    printf("%s],\"skipped_lines\":%" PRIu64 ",\"totals\":",
           report->listed == 0 ? "{\"events\":[" : "", skipped);
    (void)json_dumpf(totals, stdout, JSON_COMPACT);
    puts("}");
}

static void print_unseen(const struct report *report)
{
    char duration[EVENTS_DURATION_MAX], since[MOMENT_BYTES], until[MOMENT_BYTES];
    size_t count = json_array_size(report->unseen);
    if (count == 0) {
        puts("not seen       nothing: the agent has seen all blocks");
        return;
    }
    printf("not seen       %s: the agent has seen no blocks, so the totals can be too low\n",
           events_format_duration(report->unseen_ms, duration));
    for (size_t i = 0; i < count && i < UNSEEN_PRINTED; i++) {
        const json_t *period = json_array_get(report->unseen, i);
        printf("%14s from %s to %s\n", "",
               format_moment(events_read_time_ms(period, "since"), since),
               format_moment(events_read_time_ms(period, "until"), until));
    }
    if (count > UNSEEN_PRINTED)
        printf("%14s and %zu more, which --json lists\n", "", count - UNSEEN_PRINTED);
}

static void print_totals(const struct report *report)
{
    char duration[EVENTS_DURATION_MAX], since[MOMENT_BYTES], until[MOMENT_BYTES];
    if (report->first_ms == 0) {
        puts("no event is recorded yet");
        return;
    }
    printf("%stotals from %s to %s UTC\n", report->listed > 0 ? "\n" : "",
           format_moment(find_beginning_ms(report), since), format_moment(zclock_time(), until));
    printf("restarts       %" PRId64 "\n", report->restarts);
    printf("downtime       %s\n", events_format_duration(report->down_ms, duration));
    printf("missed blocks  %" PRId64 "\n", report->missed);
    print_unseen(report);
}

static int list_history(struct command_call *call)
{
    const char *dir = settings_text(call->settings, SETTING_AGENT_DIR);
    json_auto_t *unseen = json_array();
    struct report report = {.wishes = call->wishes, .unseen = unseen};
    struct fault fault;
    uint64_t skipped = 0;
    if (!events_read(dir, take_event, &report, &skipped, &fault))
        return command_fail(call, COMMAND_USAGE,
                            "%s: %s; run this with sudo, or pass the agent's --config", dir,
                            fault.text);
    if (report.first_ms == 0)
        add_unseen(&report, report.wishes->since_ms, zclock_time());
    else
        add_open_things(&report, call->settings);
    if (report.wishes->json)
        print_totals_as_json(&report, skipped);
    else
        print_totals(&report);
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
    "stop of the agent and the node. It ends with the totals: restarts, downtime, missed blocks, "
    "and\nthe time in which the agent has seen no blocks. It reads the agent's files, so it needs "
    "no\nrunning agent.",
    list_history, .input = &input, .only_asks = true};
