/* The parts of `stagger history` that follow its events.
 *
 *     events, oldest first --+--> history_rows.c     a row for each incident and piece of work
 *     events-open.json ------+--> history_totals.c   what a monthly report needs
 *
 * Times are Unix time. A report begins at `since_ms`, or with the first event if that is 0. */
#ifndef STAGGER_NODE_COMMAND_HISTORY_H
#define STAGGER_NODE_COMMAND_HISTORY_H

#include <jansson.h>
#include <stdint.h>

/* --- history_rows.c: a row is an object as JSON.md describes it --- */

/* On a full disk, an event can still fit into its file while the file of what is open stays as it
 * was. The first returns whether a later agent has therefore written this event again. The second
 * takes the work and the incident out of `open` if the rows have their end. */
bool history_is_repetition(const json_t *rows, const json_t *event);
void history_drop_ended(const json_t *rows, json_t *open);

void history_add_to_rows(json_t *rows, const json_t *event);
/* Adds the incident and the work that have not ended, and missed blocks that are in no event. */
void history_add_open_rows(json_t *rows, const json_t *open);
/* Returns a new array of the rows that reach into the report, in the order of their beginnings. */
json_t *history_select_rows(const json_t *rows, int64_t since_ms);
void history_print_rows(const json_t *rows);

/* --- history_totals.c --- */

/* It starts as zero, but for `since_ms`. */
struct history_totals {
    int64_t since_ms;
    int64_t first_ms;   /* of the oldest event, even if that is before the report */
    int64_t counted_ms; /* up to which the events have all counts */
    int64_t restarts, down_ms, missed, signed_count, due_count;
    json_t *unseen; /* pairs of times, which can overlap */
};

void history_add_to_totals(struct history_totals *totals, const json_t *event);
/* Adds what has begun and is in no event yet. `open` is NULL if that file is lost. */
void history_add_open_totals(struct history_totals *totals, const json_t *open, bool has_agent);
/* Returns the totals as a new object, and releases `totals`. */
json_t *history_finish_totals(struct history_totals *totals);
void history_print_totals(const json_t *totals);

#endif
