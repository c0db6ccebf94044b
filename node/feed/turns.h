/* One draw as an onlooker sees it: who stands in line, who holds a permit, why the budget is what it is, who is out.
 *
 *     feed (feed.h) --> draw of boundary E --> turns_json() --> turns_print()
 *
 * A report is the JSON of all that is said about one epoch, made at the very moment of the draw; the view goes on
 * afterwards. For people it is printed as tables. Validators have numbers here, as in a trace (sim/FORMATS.md): by
 * moniker as people count ("v2" before "v10"), then by address; they say nothing beyond one output. Worked example, five
 * members and nobody else:
 *
 *     budget 1 = min(5 - 4 - 0, 5 - 3 * (0 + 0) - 1) - 0
 *                    l   F   r  n        f   r         x
 */
#ifndef STAGGER_NODE_TURNS_H
#define STAGGER_NODE_TURNS_H

#include <jansson.h>
#include <stdio.h>

#include "coord/boundary.h"
#include "node/feed/feed.h"
#include "proto/base/utc.h"

/* Why somebody cannot be counted on at the moment. */
enum turns_absence {
    TURNS_PRESENT,
    TURNS_PAUSED, /* out of the set by a pause of its own */
    TURNS_LEFT,   /* out of the set for another reason: inactive, jailed, not yet claimed */
    TURNS_GOING,  /* a pause of it stands in the boundary block */
    TURNS_SILENT, /* in the set, no signature in the last k commits */
    TURNS_STRANGER, /* never in the set, in line or paused, as far as is known; told as one that left */
};

/* Numbers of the view's validators; to be freed. */
uint32_t *turns_numbers(const struct feed *feed);

/* "2026-11-21T19:15:18.298Z" */
#define TURNS_TIME_MAX UTC_TEXT_MAX
const char *turns_time(struct instant time, char text[TURNS_TIME_MAX]);

enum turns_absence turns_absence(const struct view *view, const struct feed_validator *seen,
                                 uint32_t validator);
/* With the first height of that and its time; HEIGHT_NONE and 0: longer than looked back. */
enum turns_absence turns_why_absent(const struct feed *feed, uint32_t validator,
                                    struct height *since, struct instant *since_ms);
const char *turns_absence_word(enum turns_absence absence); /* "paused" */

/* What the last commit of block h, which is that of V(h - 1), has of it: '1' its signature, '0' none; '.': it was no member. */
char turns_sign(const struct view *view, uint32_t validator, struct height h);

/* --- for programs; every value is a new reference --- */

/* The keys of a trace's world line; `members` are those of V(first), numbers of the view. */
json_t *turns_world_json(const struct feed *feed, const uint32_t *numbers, const char *prefix);
/* The keys of a trace's epoch line, and no others. */
json_t *turns_epoch_json(const struct draw *draw, const uint32_t *numbers);
/* What the budget's terms come to: l - F - r, n - 3 (f + r) - 1, the ramp if there is one; and the smallest of them. */
json_t *turns_terms_json(const struct charter *charter, const struct draw *draw);
/* The keys of an epoch line, and everything else: the report. */
json_t *turns_json(const struct feed *feed, const struct draw *draw, const uint32_t *numbers,
                   const char *prefix);

/* --- for people --- */

/* A report. known: from where on the feed had all results then (feed_known_from()). */
void turns_print(const json_t *turns, struct height known, FILE *out);

/* One line of a list of epochs; NULL: its heading. */
void turns_print_short(const struct draw *draw, FILE *out);

/* --- the open draw of a boundary: who stands in line, and what the rule allows --- */

/* The keys are promises: node/guide/JSON.md. self: whose entry says "me"; NULL: nobody's. */
json_t *turns_open_json(const struct boundary *boundary, const char *chain_id, const uint8_t *self);
void turns_open_print(const json_t *object, FILE *out);
/* "open" and "line" of the live page (observer.h); the line names validators by their numbers in the view. */
json_t *turns_open_page(const struct boundary *boundary, const struct view *view);
#define TURNS_OPEN_MAX 200
const char *turns_open_line(const json_t *object, char text[TURNS_OPEN_MAX]); /* its first line */

#endif
