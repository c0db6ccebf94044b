/* Joins the events of each incident and each piece of work into one row (history.h). */
#include <assert.h>
#include <czmq.h>
#include <inttypes.h>
#include <stdlib.h>

#include "node/base/json_value.h"
#include "node/command/history.h"
#include "node/events/events.h"
#include "node/command/commands.h"

constexpr size_t REPEATED_ROWS_MAX = 16; /* so far back a repetition is looked for */

/* --- the rows --- */

/* Returns the latest row of the incident or the work with this id, or NULL. */
static json_t *find_row(const json_t *rows, const char *type, int64_t id)
{
    for (size_t i = json_array_size(rows); id != 0 && i-- > 0;)
        if (in_number(json_array_get(rows, i), type) == id)
            return json_array_get(rows, i);
    return nullptr;
}

static json_t *append_row(json_t *rows, const char *type, int64_t id)
{
    json_t *row = json_pack("{s:s, s:I, s:n, s:n, s:n, s:n, s:i, s:i, s:n}", "type", type, type,
                            (json_int_t)id, "began", "ended", "lasted_ms", "cause", "missed", 0,
                            "unseen_blocks", 0, "out_ms");
    json_array_append_new(rows, row);
    return row;
}

static void copy_key(json_t *row, const char *key, const json_t *event, const char *from)
{
    if (json_object_get(event, from))
        json_object_set(row, key, json_object_get(event, from));
}

/* Copies those of the keys that the event has. The list ends with NULL. */
static void copy_keys(json_t *row, const json_t *event, const char *const *keys)
{
    for (; *keys; keys++)
        copy_key(row, *keys, event, *keys);
}

static json_t *take_incident(json_t *rows, const json_t *event)
{
    static const char *const keys[] = {"lasted_ms", "cause",         "headline", "penalty",
                                       "quote",     "unseen_blocks", "out_ms",   nullptr};
    const int64_t id = in_number(event, "incident");
    json_t *row =
        events_has_text(event, "change", "begins") ? nullptr : find_row(rows, "incident", id);
    if (!row)
        row = append_row(rows, "incident", id);
    copy_keys(row, event, keys);
    copy_key(row, "began", event, "since");
    copy_key(row, "ended", event, "until");
    return row;
}

/* A result of 0.8.0 has no duration of its own. */
static json_t *take_work(json_t *rows, const json_t *result)
{
    static const char *const keys[] = {"began",    "lasted_ms", "missed",   "unseen_blocks",
                                       "out_ms",   "target",    "outcome",  "down_ms",
                                       "asked_by", "reason",    "snapshot", nullptr};
    const int64_t lasted_ms =
        events_read_time_ms(result, "time") - events_read_time_ms(result, "began");
    json_t *row = append_row(rows, "work", in_number(result, "work"));
    if (lasted_ms >= 0)
        json_set(row, "lasted_ms", json_integer(lasted_ms));
    copy_keys(row, result, keys);
    copy_key(row, "cause", result, "kind");
    copy_key(row, "ended", result, "time");
    return row;
}

static void add_misses(json_t *rows, int64_t incident, int64_t work, int64_t count)
{
    json_t *row =
        incident != 0 ? find_row(rows, "incident", incident) : find_row(rows, "work", work);
    if (row)
        json_set(row, "missed", json_integer(events_read_count(row, "missed") + count));
}

/* Returns whether one of the latest rows has this id and this value. */
static bool has_recent_row(const json_t *rows, const char *type, int64_t id, const char *key,
                           const json_t *value)
{
    const size_t count = json_array_size(rows);
    for (size_t i = count; id != 0 && i-- > 0 && count - i <= REPEATED_ROWS_MAX;) {
        const json_t *row = json_array_get(rows, i), *own = json_object_get(row, key);
        if (in_number(row, type) == id && (value ? json_equal(own, value) : json_is_string(own)))
            return true;
    }
    return false;
}

/* A patch that is undone after its turn has a second result, with a beginning of its own. */
static bool has_work_ended(const json_t *rows, const json_t *result)
{
    const json_t *began = json_object_get(result, "began");
    return began && has_recent_row(rows, "work", in_number(result, "work"), "began", began);
}

static bool has_incident_ended(const json_t *rows, const json_t *event)
{
    return has_recent_row(rows, "incident", in_number(event, "incident"), "ended", nullptr);
}

bool history_is_repetition(const json_t *rows, const json_t *event)
{
    if (events_has_text(event, "type", "result"))
        return has_work_ended(rows, event);
    if (!events_has_text(event, "type", "incident"))
        return false;
    return events_has_text(event, "change", "begins")
               ? has_recent_row(rows, "incident", in_number(event, "incident"), "began", nullptr)
               : has_incident_ended(rows, event);
}

void history_drop_ended(const json_t *rows, json_t *open)
{
    if (has_work_ended(rows, json_object_get(json_object_get(open, "work"), "result")))
        json_object_del(open, "work");
    if (has_incident_ended(rows, json_object_get(json_object_get(open, "incident"), "end")))
        json_object_del(open, "incident");
}

void history_add_to_rows(json_t *rows, const json_t *event)
{
    if (events_has_text(event, "type", "incident"))
        (void)take_incident(rows, event);
    else if (events_has_text(event, "type", "result") && json_object_get(event, "began"))
        (void)take_work(rows, event);
    else if (events_has_text(event, "type", "missed"))
        add_misses(rows, in_number(event, "incident"), in_number(event, "ended_work"),
                   events_read_count(event, "missed"));
}

static void mark_open(json_t *row, int64_t began_ms)
{
    json_set(row, "open", json_true());
    json_set(row, "began", events_build_time_json(began_ms));
    json_set(row, "lasted_ms",
             json_integer(zclock_time() > began_ms ? zclock_time() - began_ms : 0));
}

void history_add_open_rows(json_t *rows, const json_t *open)
{
    const json_t *incident = json_object_get(open, "incident"),
                 *work = json_object_get(open, "work");
    const json_t *blocks = json_object_get(open, "blocks");
    const json_t *result = json_object_get(work, "result");
    add_misses(rows, 0, in_number(blocks, "missed_in_work"), events_read_count(blocks, "missed"));
    if (in_bool(incident, "is_announced"))
        mark_open(take_incident(rows, json_object_get(incident, "end")),
                  events_read_open_time_ms(open, incident, "since_ms"));
    add_misses(rows, in_number(blocks, "missed_in_incident"), 0,
               events_read_count(blocks, "missed"));
    if (in_bool(work, "has_touched_node")) {
        const int64_t began_ms = events_read_open_time_ms(open, work, "began_ms");
        mark_open(take_work(rows, result),
                  began_ms != 0 ? began_ms : events_read_time_ms(result, "began"));
    }
}

struct dated_row {
    int64_t began_ms;
    size_t index;
};

static int compare_rows(const void *first, const void *second)
{
    const struct dated_row *one = first, *other = second;
    if (one->began_ms != other->began_ms)
        return one->began_ms < other->began_ms ? -1 : 1;
    return one->index < other->index ? -1 : 1;
}

json_t *history_select_rows(const json_t *rows, int64_t since_ms)
{
    struct dated_row *order = calloc(json_array_size(rows) + 1, sizeof *order);
    json_t *selected = json_array();
    size_t count = 0;
    assert(order);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const int64_t began_ms = events_read_time_ms(row, "began");
        if (in_bool(row, "open") || began_ms >= since_ms ||
            events_read_time_ms(row, "ended") >= since_ms)
            order[count++] = (struct dated_row){began_ms, i};
    }
    qsort(order, count, sizeof *order, compare_rows);
    for (size_t i = 0; i < count; i++)
        json_array_append(selected, json_array_get(rows, order[i].index));
    free(order);
    return selected;
}

/* --- for people --- */

static const char *format_cell(const json_t *row, const char *key, char text[EVENTS_DURATION_MAX])
{
    return json_is_integer(json_object_get(row, key))
               ? events_format_duration(events_read_count(row, key), text)
               : "-";
}

static void print_row(const json_t *row)
{
    char began[EVENTS_MOMENT_MAX], ended[EVENTS_MOMENT_MAX];
    char lasted[EVENTS_DURATION_MAX], out[EVENTS_DURATION_MAX];
    const int64_t ended_ms = events_read_time_ms(row, "ended");
    const char *no_end = in_bool(row, "open") ? "not yet" : "not seen";
    print_line(stdout, "%s  %-19s  %7s  %6" PRId64 "%c %10s  %s",
               events_format_moment(events_read_time_ms(row, "began"), began),
               ended_ms != 0 ? events_format_moment(ended_ms, ended) : no_end,
               format_cell(row, "lasted_ms", lasted), events_read_count(row, "missed"),
               in_number(row, "unseen_blocks") > 0 ? '+' : ' ', format_cell(row, "out_ms", out),
               events_describe_row(row).text);
}

void history_print_rows(const json_t *rows)
{
    if (json_array_size(rows) == 0)
        return;
    printf("\n%-19s  %-19s  %7s  %6s  %10s  %s\n", "began", "ended", "lasted", "missed",
           "out of set", "cause");
    for (size_t i = 0; i < json_array_size(rows); i++)
        print_row(json_array_get(rows, i));
}
