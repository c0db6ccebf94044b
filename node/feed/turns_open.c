/* Formats the "open" draw, the one for chains without a pause, as JSON and as text. */

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/table.h"
#include "node/feed/observer.h"
#include "node/feed/turns.h"

/* Returns the validators in the order in which they can go down, as a new array: position, whether
 * permitted now, address and power. The one with the address `self` is marked "me". */
static json_t *make_queue_json(const struct boundary *boundary, const uint8_t *self)
{
    const struct open_draw *d = boundary->draw;
    json_t *line = json_array();
    for (uint32_t i = 0; i < d->listed; i++) {
        const struct open_member *member = &boundary->at->members[d->order[i]];
        json_array_append_new(
            line, json_pack("{s:i, s:b, s:o, s:o, s:b}", "place", i + 1, "permit", i < d->permits,
                            "address", json_hex(member->address, ADDRESS_SIZE), "power",
                            json_integer(member->power), "me",
                            self && memcmp(self, member->address, ADDRESS_SIZE) == 0));
    }
    return line;
}

/* Returns which validators of an ordinary Cosmos SDK chain can go down in the epoch that starts at
 * `boundary`, as a new object with the keys of node/guide/JSON.md. `self` is this validator's
 * address, or NULL. */
json_t *turns_open_json(const struct boundary *boundary, const char *chain_id, const uint8_t *self)
{
    const struct open_draw *d = boundary->draw;
    char time[TURNS_TIME_MAX];
    return json_pack("{s:s, s:o, s:s, s:i, s:o, s:o, s:o, s:o, s:o, s:i, s:o}", "chain_id",
                     chain_id, "boundary", json_number(boundary->at->height.n), "time",
                     turns_time(boundary->at->time, time), "members", (int)boundary->at->count,
                     "power", json_integer(d->total), "power_away", json_integer(d->away),
                     "power_lacking", json_integer(d->lacking), "power_given",
                     json_integer(d->given), "power_cap", json_integer(d->cap), "permit_count",
                     (int)d->permits, "order", make_queue_json(boundary, self));
}

/* Returns a new object for the live page of an ordinary Cosmos SDK chain. "open" has the epoch's
 * heights and how much voting power is and can be down. "line" is the queue for planned downtime,
 * with validators as indexes in `view`. */
json_t *turns_open_page(const struct boundary *boundary, const struct view *view)
{
    const struct open_draw *d = boundary->draw;
    json_t *permits = json_array(), *next = json_array();
    for (uint32_t i = 0; i < d->listed && i < d->permits + OBSERVER_QUEUE_MAX; i++)
        json_array_append_new(
            i < d->permits ? permits : next,
            json_integer(view_find(view, boundary->at->members[d->order[i]].address)));
    return json_pack("{s:{s:o, s:o, s:o, s:o}, s:{s:o, s:o, s:i}}", "open", "boundary",
                     json_number(boundary->at->height.n), "next",
                     json_number(boundary->at->height.n + 4 * (uint64_t)boundary->at->quarter),
                     "power", json_integer(d->total), "cap", json_integer(d->cap), "line",
                     "permits", permits, "next", next, "waiting", (int)(d->listed - d->permits));
}

/* Returns the number at `key` as a percentage of the object's total "power". */
static double percent_of_power(const json_t *object, const char *key)
{
    int64_t whole = in_number(object, "power");
    return whole > 0 ? 100.0 * (double)in_number(object, key) / (double)whole : 0;
}

/* Writes one line on how much voting power is down and how many validators can go down, from an
 * object of turns_open_json(). Returns `text`. */
const char *turns_open_line(const json_t *object, char text[TURNS_OPEN_MAX])
{
    snprintf(text, TURNS_OPEN_MAX,
             "block %" PRId64 ": %.1f %% of the voting power is down and %.1f %% may be; %" PRId64
             " of %" PRId64 " validators may go now",
             in_number(object, "boundary"), percent_of_power(object, "power_away"),
             percent_of_power(object, "power_cap"), in_number(object, "permit_count"),
             in_number(object, "members"));
    return text;
}

/* Prints an object from turns_open_json() as a summary line and a table of the queue. */
void turns_open_print(const json_t *object, FILE *out)
{
    const json_t *order = json_object_get(object, "order");
    struct table *table = table_create("PLACE> PERMIT ADDRESS POWER> US");
    char text[TURNS_OPEN_MAX];
    fprintf(out, "%s\n", turns_open_line(object, text));
    for (size_t i = 0; i < json_array_size(order); i++) {
        const json_t *v = json_array_get(order, i);
        table_values(table, v, "place permit address power");
        table_cell(table, "%s", in_bool(v, "me") ? "<--" : "");
    }
    table_print(table, out);
    table_destroy(&table);
}
