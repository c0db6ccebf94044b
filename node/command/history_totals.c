/* Adds up what a monthly report needs (history.h). */
#include <czmq.h>
#include <inttypes.h>

#include "node/base/json_value.h"
#include "node/command/history.h"
#include "node/events/events.h"

constexpr int64_t WATCHED_LAG_MS = 60000; /* by which the record of a running agent can be behind */
constexpr int64_t UNSEEN_MIN_MS = 1000;
constexpr size_t UNSEEN_PRINTED = 5;

/* Returns how much of a period is in the report. */
static int64_t measure_within(const struct history_totals *totals, int64_t since_ms,
                              int64_t until_ms)
{
    const int64_t from_ms = since_ms > totals->since_ms ? since_ms : totals->since_ms;
    return until_ms > from_ms ? until_ms - from_ms : 0;
}

/* --- the time that was not seen --- */

static int64_t get_bound_ms(const json_t *pair, size_t index)
{
    return json_integer_value(json_array_get(pair, index));
}

/* Adds a period, and joins it with those that it touches. The list stays in the order of time. */
static void add_unseen(struct history_totals *totals, int64_t since_ms, int64_t until_ms)
{
    const int64_t ms = since_ms > 0 ? measure_within(totals, since_ms, until_ms) : 0;
    if (ms < UNSEEN_MIN_MS)
        return;
    if (!totals->unseen)
        totals->unseen = json_array();
    since_ms = until_ms - ms;
    size_t place = json_array_size(totals->unseen);
    for (; place > 0; place--) {
        const json_t *pair = json_array_get(totals->unseen, place - 1);
        if (get_bound_ms(pair, 0) <= until_ms)
            break;
    }
    for (; place > 0; place--) {
        const json_t *pair = json_array_get(totals->unseen, place - 1);
        if (get_bound_ms(pair, 1) < since_ms)
            break;
        since_ms = get_bound_ms(pair, 0) < since_ms ? get_bound_ms(pair, 0) : since_ms;
        until_ms = get_bound_ms(pair, 1) > until_ms ? get_bound_ms(pair, 1) : until_ms;
        json_array_remove(totals->unseen, place - 1);
    }
    json_array_insert_new(totals->unseen, place,
                          json_pack("[I, I]", (json_int_t)since_ms, (json_int_t)until_ms));
}

/* --- the counts --- */

/* Adds the blocks of a period. If the report begins within it, its part of them goes by the time,
 * and its missed blocks are those that the report has counted so far. */
static void add_signed(struct history_totals *totals, const json_t *counts, int64_t since_ms,
                       int64_t until_ms)
{
    int64_t due = events_read_count(counts, "due");
    int64_t missed = due - events_read_count(counts, "signed");
    if (since_ms < totals->since_ms && since_ms < until_ms) {
        const double share =
            (double)measure_within(totals, since_ms, until_ms) / (double)(until_ms - since_ms);
        missed = missed < totals->missed ? missed : totals->missed;
        due = (int64_t)(share * (double)due);
        due = due > missed ? due : missed;
    }
    totals->due_count += due;
    totals->signed_count += missed > 0 ? due - missed : due;
}

/* Adds the downtime with which an incident has begun before the agent's start. */
static void add_unseen_downtime(struct history_totals *totals, int64_t since_ms, const json_t *end)
{
    const int64_t until_ms = since_ms + events_read_count(end, "unseen_down_ms");
    totals->down_ms += measure_within(totals, since_ms, until_ms);
}

void history_add_to_totals(struct history_totals *totals, const json_t *event)
{
    const int64_t time_ms = events_read_time_ms(event, "time");
    const int64_t since_ms = events_read_time_ms(event, "since");
    if (totals->first_ms == 0 || events_is_count_whole(event))
        totals->counted_ms = time_ms;
    if (totals->first_ms == 0) {
        totals->first_ms = time_ms;
        add_unseen(totals, totals->since_ms, time_ms);
    }
    if (time_ms < totals->since_ms)
        return;
    if (events_has_text(event, "type", "node") && events_has_text(event, "change", "starts")) {
        totals->restarts++;
        totals->down_ms +=
            measure_within(totals, time_ms - events_read_count(event, "down_ms"), time_ms);
    } else if (events_has_text(event, "type", "incident")) {
        add_unseen_downtime(totals, since_ms, event);
    } else if (events_has_text(event, "type", "unseen")) {
        add_unseen(totals, since_ms, events_read_time_ms(event, "until"));
    } else if (events_has_text(event, "type", "signed")) {
        add_signed(totals, event, since_ms, time_ms);
    } else {
        totals->missed += events_read_count(event, "missed");
    }
}

void history_add_open_totals(struct history_totals *totals, const json_t *open, bool has_agent)
{
    const int64_t now_ms = zclock_time();
    if (totals->first_ms == 0 || !open) {
        add_unseen(totals, totals->first_ms == 0 ? totals->since_ms : totals->counted_ms, now_ms);
        return;
    }
    const json_t *blocks = json_object_get(open, "blocks");
    const json_t *work = json_object_get(json_object_get(open, "work"), "result");
    const int64_t watched_ms = events_read_open_time_ms(open, blocks, "watched_ms");
    const int64_t down_since_ms =
        events_read_open_time_ms(open, json_object_get(open, "node"), "down_since_ms");
    if (in_number(blocks, "time_ms") >= totals->since_ms) {
        totals->missed += events_read_count(blocks, "missed") + events_read_count(work, "missed") +
                          events_read_count(json_object_get(blocks, "run"), "missed");
        add_signed(totals, blocks, events_read_count(blocks, "due_since_ms"),
                   events_read_count(blocks, "time_ms"));
    }
    const json_t *incident = json_object_get(open, "incident");
    add_unseen_downtime(totals, events_read_open_time_ms(open, incident, "since_ms"),
                        json_object_get(incident, "end"));
    if (down_since_ms > 0)
        totals->down_ms += measure_within(totals, down_since_ms, has_agent ? now_ms : watched_ms);
    if (!has_agent || now_ms - watched_ms > WATCHED_LAG_MS || in_bool(blocks, "is_behind"))
        add_unseen(totals, watched_ms, now_ms);
}

json_t *history_finish_totals(struct history_totals *totals)
{
    json_auto_t *pairs = totals->unseen;
    json_t *periods = json_array();
    const int64_t since_ms = totals->since_ms > 0 ? totals->since_ms : totals->first_ms;
    int64_t unseen_ms = 0;
    totals->unseen = nullptr;
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        const json_t *pair = json_array_get(pairs, i);
        unseen_ms += get_bound_ms(pair, 1) - get_bound_ms(pair, 0);
        json_array_append_new(
            periods, json_pack("{s:o, s:o}", "since", events_build_time_json(get_bound_ms(pair, 0)),
                               "until", events_build_time_json(get_bound_ms(pair, 1))));
    }
    return json_pack("{s:o?, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:o}", "since",
                     since_ms > 0 ? events_build_time_json(since_ms) : nullptr, "until",
                     events_build_time_json(zclock_time()), "restarts",
                     (json_int_t)totals->restarts, "down_ms", (json_int_t)totals->down_ms, "missed",
                     (json_int_t)totals->missed, "signed", (json_int_t)totals->signed_count, "due",
                     (json_int_t)totals->due_count, "unseen_ms", (json_int_t)unseen_ms, "unseen",
                     periods);
}

/* --- for people --- */

static void print_period(const json_t *period)
{
    char since[EVENTS_MOMENT_MAX], until[EVENTS_MOMENT_MAX];
    printf("%14s from %s to %s\n", "",
           events_format_moment(events_read_time_ms(period, "since"), since),
           events_format_moment(events_read_time_ms(period, "until"), until));
}

static void print_unseen(const json_t *totals)
{
    char duration[EVENTS_DURATION_MAX];
    const json_t *periods = json_object_get(totals, "unseen");
    const size_t count = json_array_size(periods);
    if (count == 0) {
        puts("not seen       nothing: the agent has seen all blocks");
        return;
    }
    printf("not seen       %s: those blocks are not counted, so the totals can be too low\n",
           events_format_duration(in_number(totals, "unseen_ms"), duration));
    for (size_t i = 0; i < count && i < UNSEEN_PRINTED; i++)
        print_period(json_array_get(periods, i));
    if (count > UNSEEN_PRINTED)
        printf("%14s and %zu more, which --json lists\n", "", count - UNSEEN_PRINTED);
}

/* The share is rounded down, so that 100 % means that no block was missed. */
static void print_share(int64_t signed_count, int64_t due)
{
    if (due == 0)
        return;
    const int64_t hundredths = (int64_t)(10000.0 * (double)signed_count / (double)due);
    printf("signed         %" PRId64 ".%02" PRId64 " %%: %" PRId64 " of %" PRId64 " blocks\n",
           hundredths / 100, hundredths % 100, signed_count, due);
}

void history_print_totals(const json_t *totals)
{
    char duration[EVENTS_DURATION_MAX], since[EVENTS_MOMENT_MAX], until[EVENTS_MOMENT_MAX];
    printf("totals from %s to %s UTC\n",
           events_format_moment(events_read_time_ms(totals, "since"), since),
           events_format_moment(events_read_time_ms(totals, "until"), until));
    printf("restarts       %" PRId64 "\n", in_number(totals, "restarts"));
    printf("downtime       %s\n", events_format_duration(in_number(totals, "down_ms"), duration));
    printf("missed blocks  %" PRId64 "\n", in_number(totals, "missed"));
    print_share(in_number(totals, "signed"), in_number(totals, "due"));
    print_unseen(totals);
}
