/* The result of one part of a rehearsal, in which a real binary is tried before an upgrade.
 *
 *     passed      the binary has done what the upgrade will ask of it
 *     failed      it has panicked or refused, and has done so again on a fresh copy
 *     running     its first run has not ended
 *     not tried   nothing is known about the binary, and `obstacle` says why
 *
 * Decisions read `state` and `obstacle`. The text is only for people. */
#ifndef STAGGER_NODE_GENESIS_REHEARSAL_RESULT_H
#define STAGGER_NODE_GENESIS_REHEARSAL_RESULT_H

#include <jansson.h>
#include <stdint.h>

#include "proto/base/fault.h"

enum rehearsal_state {
    REHEARSAL_NOT_TRIED,
    REHEARSAL_RUNNING,
    REHEARSAL_PASSED,
    REHEARSAL_FAILED,
    REHEARSAL_STATE_COUNT,
};

enum rehearsal_obstacle {
    REHEARSAL_NO_OBSTACLE,
    REHEARSAL_NO_BINARY,
    REHEARSAL_NO_ROOM,    /* on the disk */
    REHEARSAL_UNACCEPTED, /* the binary needs a sandbox, which is missing or might hinder it */
    REHEARSAL_KILLED,     /* by a signal from outside, or for its time */
    REHEARSAL_BAD_COPY,   /* the copy of the node's data does not open */
    REHEARSAL_NO_CHAIN,   /* there is no state, or no throwaway chain, to try the binary on */
    REHEARSAL_NO_DRIVER,  /* the driver cannot run a binary away from the node's files */
    REHEARSAL_TOO_LATE,   /* the halt is near */
    REHEARSAL_HOST,       /* this host lacks something else, such as memory or a right */
    REHEARSAL_OBSTACLE_COUNT,
};

/* All zero: not tried, and no one has said why yet. */
struct rehearsal_result {
    enum rehearsal_state state;
    enum rehearsal_obstacle obstacle; /* only if it was not tried */
    int64_t took_ms;
    char text[FAULT_MAX]; /* what was done, the binary's error, or why it was not tried */
};

/* These build a result, which can quote a binary's output: they make the text safe to print,
 * and keep it from looking like a command to type. */
__attribute__((format(printf, 1, 2))) struct rehearsal_result rehearsal_pass(const char *format,
                                                                             ...);
__attribute__((format(printf, 1, 2))) struct rehearsal_result rehearsal_fail(const char *format,
                                                                             ...);
__attribute__((format(printf, 2, 3))) struct rehearsal_result rehearsal_skip(
    enum rehearsal_obstacle obstacle, const char *format, ...);

/* Returns the state for people, such as "not tried". */
const char *rehearsal_name_state(enum rehearsal_state state);

/* Returns what is known after a further run with the same binary. One that was not tried, or is
 * still running, takes back neither a pass nor a failure. */
struct rehearsal_result rehearsal_merge_results(const struct rehearsal_result *earlier,
                                                const struct rehearsal_result *later);

/* Returns a new object with the keys state, reason, took_ms and text. */
json_t *rehearsal_result_to_json(const struct rehearsal_result *result);
/* Reads such an object. Anything else, such as NULL, gives all zero. */
struct rehearsal_result rehearsal_result_from_json(const json_t *object);

/* A child process reports to the agent in lines like "failed - 1200 panic: no". */
#define REHEARSAL_LINE_MAX (FAULT_MAX + 64)
const char *rehearsal_format_line(const struct rehearsal_result *result,
                                  char line[REHEARSAL_LINE_MAX]);
/* Returns false if the line is not one of those. */
MUST_CHECK bool rehearsal_parse_line(const char *line, struct rehearsal_result *result);

#endif
