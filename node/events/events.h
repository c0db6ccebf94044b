/* The events: what was requested of the agent, what it has done, and what that has cost. Each is a
 * JSON object, as JSON.md describes it, and one line of events.jsonl in the agent's folder.
 *
 *     agent/recorder.h --> events_append() --> events.jsonl --> .1 --> .2 --> .3
 *                                                   |
 *                                              events_read() --> `stagger history`, `explain`
 *
 *   E1 the files decide nothing, and a failed write stops no work.
 *   E2 a line that is torn, or of a later format, is skipped. A torn line damages no other.
 *   E3 a full file is renamed, and never rewritten, so that a log shipper can follow it.
 *   E4 no line has the password or token of a URL. */
#ifndef STAGGER_NODE_EVENTS_EVENTS_H
#define STAGGER_NODE_EVENTS_EVENTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define EVENTS_VERSION 1
#define EVENTS_FILE "events.jsonl"
#define EVENTS_OPEN_FILE "events-open.json" /* what has begun and not ended yet */
#define EVENTS_FILE_BYTES (INT64_C(4) << 20)
#define EVENTS_OLD_FILES 3
#define EVENTS_TEXT_MAX 1600
#define EVENTS_DURATION_MAX 32
#define EVENTS_MOMENT_MAX 24

/* --- events_file.c --- */

/* Returns a new event of this type, which has happened at `time_ms`. */
json_t *events_create(const char *type, int64_t time_ms, uint64_t height);

/* Appends one line, and renames a full file first. It does not wait for the disk. */
MUST_CHECK bool events_append(const char *dir, const json_t *event, struct fault *fault);

/* Replaces EVENTS_OPEN_FILE without waiting for the disk, and takes the reference. */
MUST_CHECK bool events_save_open(const char *dir, json_t *object);

/* Passes each event to `take`, oldest first, and adds the skipped lines to *skipped. A missing file
 * has no events. */
MUST_CHECK bool events_read(const char *dir, void (*take)(void *owner, json_t *event), void *owner,
                            uint64_t *skipped, struct fault *fault);

/* Returns whether the object has this text under this key. */
bool events_has_text(const json_t *object, const char *key, const char *text);

/* Returns the Unix time in milliseconds that a key spells, or 0. */
int64_t events_read_time_ms(const json_t *object, const char *key);

/* Returns a count or a duration of the object, or 0 if the value cannot be one. */
int64_t events_read_count(const json_t *object, const char *key);

/* Returns a time in a part of `open`, the content of EVENTS_OPEN_FILE, as Unix time; or 0. */
int64_t events_read_open_time_ms(const json_t *open, const json_t *part, const char *key);

/* Returns whether the counts from before this event are in events, and not only in
 * EVENTS_OPEN_FILE. If that is lost, the time since then was not seen. */
bool events_is_count_whole(const json_t *event);

json_t *events_build_time_json(int64_t time_ms);

/* --- events_text.c --- */

struct events_text {
    char text[EVENTS_TEXT_MAX];
};

/* Puts an event into words, without its time and its quote. */
struct events_text events_describe(const json_t *event);
/* Describes the work of a request or a result, such as "a patch to v2". */
struct events_text events_describe_work(const json_t *event);
/* Says who has asked for that work, such as "anna (uid 0)". */
struct events_text events_describe_caller(const json_t *event);
/* Describes a version of the node, with its whole SHA-256 if `is_long`. */
struct events_text events_describe_version(const json_t *version, bool is_long);
/* Says for how long the node of a result was down, and how many blocks it has missed. */
struct events_text events_describe_cost(const json_t *result);
/* Returns how the work of a result has ended, such as "has failed". */
const char *events_describe_outcome(const json_t *result);
/* Returns the words of the node, its driver or a stranger that an event quotes, or "". */
const char *events_get_quote(const json_t *event);
/* Describes the cause of a row of `stagger history`, and how its work has ended. */
struct events_text events_describe_row(const json_t *row);
/* Writes a Unix time as "2027-01-31 18:00:00", and returns `text`. */
const char *events_format_moment(int64_t ms, char text[EVENTS_MOMENT_MAX]);
/* Writes a duration in its two largest units, such as "2m 5s", and returns `text`. */
const char *events_format_duration(int64_t ms, char text[EVENTS_DURATION_MAX]);

#endif
