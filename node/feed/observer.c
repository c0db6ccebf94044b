/* Builds the JSON summary of validators, permits and queue for the live page. */
#include "node/feed/observer.h"

#include <stdlib.h>

#include "node/base/json_value.h"
#include "node/feed/turns.h"

const struct draw *observer_get_current_draw(const struct view *view)
{
    if (view_chain(view) == CHAIN_OPEN)
        return NULL;
    return view_draw(view, charter_boundary(view_charter(view), view_head(view)));
}

int64_t observer_count_live(const struct view *view)
{
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    if (!pulse)
        return 0;
    return view_by_power(view) ? pulse->live_weight : pulse->live;
}

int64_t observer_count_members(const struct view *view)
{
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    if (!pulse)
        return 0;
    return view_by_power(view) ? pulse->members_weight : pulse->members;
}

static int compare_gaps(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Returns the median time between the view's blocks, or 0 if it has only one. Unlike their mean it
 * is not stretched by a halt, which would make jail or an upgrade seem further away than it is. */
static int64_t measure_median_gap_ms(const struct view *view)
{
    int64_t gaps[VIEW_BLOCKS_KEPT];
    size_t count = 0;
    for (struct height h = view_head(view); h.n > 1 && count < VIEW_BLOCKS_KEPT; h.n--) {
        const struct view_pulse *before = view_pulse(view, height_before(h, 1));
        if (!before)
            break;
        gaps[count++] = instant_since(view_pulse(view, h)->time, before->time);
    }
    qsort(gaps, count, sizeof *gaps, compare_gaps);
    return count > 0 ? gaps[count / 2] : 0;
}

/* Returns the "head" object: the latest block, the live validators and, if the epoch has them, the
 * limits on downtime, such as the floor, the least that must keep signing. */
static json_t *make_head_json(const struct view *view)
{
    const struct draw *draw = observer_get_current_draw(view);
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    json_t *head = json_object();
    json_set(head, "height", json_number(pulse->height.n));
    json_set(head, "time", json_integer(pulse->time.ms));
    json_set(head, "pace", json_integer(view_block_ms(view, view_head(view))));
    json_set(head, "median_pace", json_integer(measure_median_gap_ms(view)));
    json_set(head, "live", json_integer(observer_count_live(view)));
    json_set(head, "members", json_integer(observer_count_members(view)));
    json_set(head, "power", json_boolean(view_by_power(view)));
    json_set(head, "total_power", json_integer(pulse->members_weight));
    json_set(head, "down_power", json_integer(pulse->members_weight - pulse->live_weight));
    if (!draw)
        return head;
    json_set(head, "floor", json_integer(draw->floor));
    json_set(head, "reserve", json_integer(draw->reserve));
    json_set(head, "budget", json_integer(draw->budget));
    json_set(head, "overdue", json_integer(draw->overdue));
    json_set(head, "next", json_number(draw->boundary.n + view_charter(view)->epoch_blocks));
    return head;
}

/* Returns the letter for the validator's state, such as L for live or P for paused; observer.h
 * lists them. */
static char get_state_letter(const struct feed *feed, uint32_t validator)
{
    static const char letters[] = {[TURNS_PRESENT] = 'L', [TURNS_SILENT] = 'S',
                                   [TURNS_GOING] = 'G',   [TURNS_PAUSED] = 'P',
                                   [TURNS_LEFT] = 'O',    [TURNS_STRANGER] = '.'};
    const struct feed_validator seen = feed_validator(feed, validator);
    return letters[turns_absence(feed_view(feed), &seen, validator)];
}

/* Returns [moniker, consensus address] for a validator. */
static json_t *make_name_json(const struct feed *feed, uint32_t validator)
{
    const struct query_record *record = feed_validator(feed, validator).record;
    return json_pack("[o, o]", json_text(record ? record->moniker : ""),
                     json_hex(view_validator(feed_view(feed), validator)->address, ADDRESS_SIZE));
}

/* Returns a new object with the time since when a validator has been absent and, if that is planned
 * downtime, how many minutes it announced. */
static json_t *make_absence_json(const struct feed *feed, uint32_t validator)
{
    const struct view_validator *v = view_validator(feed_view(feed), validator);
    struct height since;
    struct instant since_ms = {0};
    enum turns_absence absence = turns_why_absent(feed, validator, &since, &since_ms);
    json_t *out = json_object();
    if (since_ms.ms > 0)
        json_set(out, "since", json_integer(since_ms.ms));
    if ((absence == TURNS_PAUSED || absence == TURNS_GOING) && v->join.n > 0 &&
        view_paused_since_join(v))
        json_set(out, "minutes", json_integer(v->join_class));
    return out;
}

/* Returns how many of the recent blocks the validator missed while in the set, or its current run
 * of missed blocks if that is longer. */
static uint32_t count_missed_blocks(const struct feed *feed, uint32_t validator)
{
    const struct view *view = feed_view(feed);
    uint32_t count = 0, row = feed_validator(feed, validator).silence.blocks;
    struct height h = view_head(view);
    for (uint32_t i = 0; i + 2 < VIEW_BLOCKS_KEPT && h.n > 1 && view_pulse(view, h); i++, h.n--)
        count += turns_sign(view, validator, h) == '0';
    return count > row ? count : row;
}

/* Adds to `object`, by validator index: monikers and addresses ("names"), absences ("out"), counts
 * of missed blocks ("missed"), and a string with a letter for each one's state ("states"). */
static void add_validator_fields(const struct feed *feed, json_t *object)
{
    uint32_t count = view_count(feed_view(feed));
    json_t *names = json_object(), *out = json_object(), *missed = json_object();
    char *states = calloc(count + 1, 1), key[12];
    for (uint32_t i = 0; states && i < count; i++) {
        states[i] = get_state_letter(feed, i);
        if (states[i] == '.')
            continue;
        snprintf(key, sizeof key, "%u", i);
        json_set(names, key, make_name_json(feed, i));
        if (states[i] != 'L')
            json_set(out, key, make_absence_json(feed, i));
        uint32_t missed_count = count_missed_blocks(feed, i);
        if (missed_count > 0)
            json_set(missed, key, json_integer(missed_count));
    }
    json_set(object, "names", names);
    json_set(object, "out", out);
    json_set(object, "missed", missed);
    json_set(object, "states", json_string(states ? states : ""));
    free(states);
}

/* Returns the queue for planned downtime as a new object: the indexes of the validators that are
 * permitted to pause in this epoch, whether they have or not, of those next, and how many wait. */
static json_t *make_queue_json(const struct view *view)
{
    const struct draw *draw = observer_get_current_draw(view);
    json_t *line = json_object(), *permits = json_array(), *next = json_array();
    for (uint32_t r = 0; draw && r < draw->candidates && r < draw->permits + OBSERVER_QUEUE_MAX;
         r++)
        json_array_append_new(r < draw->permits ? permits : next, json_integer(draw->order[r]));
    json_set(line, "permits", permits);
    json_set(line, "next", next);
    json_set(line, "waiting", json_integer(draw ? draw->candidates - draw->permits : 0));
    return line;
}

json_t *observer_make_summary(const struct feed *feed)
{
    const struct view *view = feed_view(feed);
    if (!view || !view_pulse(view, view_head(view)))
        return NULL;
    json_t *object = json_object();
    json_set(object, "chain", json_text(view_charter(view)->chain_id));
    json_set(object, "head", make_head_json(view));
    json_set(object, "line", make_queue_json(view));
    if (view_chain(view) == CHAIN_OPEN)
        json_set(object, "open", json_object());
    add_validator_fields(feed, object);
    return object;
}
