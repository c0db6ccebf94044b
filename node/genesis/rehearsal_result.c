/* Builds, merges and encodes the results of a rehearsal's parts (rehearsal_result.h). */
#include "node/genesis/rehearsal_result.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"

static const char *const state_codes[REHEARSAL_STATE_COUNT] = {[REHEARSAL_NOT_TRIED] = "not-tried",
                                                               [REHEARSAL_RUNNING] = "running",
                                                               [REHEARSAL_PASSED] = "passed",
                                                               [REHEARSAL_FAILED] = "failed"};
static const char *const obstacle_codes[REHEARSAL_OBSTACLE_COUNT] = {
    [REHEARSAL_NO_OBSTACLE] = "-",     [REHEARSAL_NO_BINARY] = "no-binary",
    [REHEARSAL_NO_ROOM] = "no-room",   [REHEARSAL_UNACCEPTED] = "unaccepted",
    [REHEARSAL_KILLED] = "killed",     [REHEARSAL_BAD_COPY] = "bad-copy",
    [REHEARSAL_NO_CHAIN] = "no-chain", [REHEARSAL_NO_DRIVER] = "driver",
    [REHEARSAL_TOO_LATE] = "too-late", [REHEARSAL_HOST] = "host"};

__attribute__((format(printf, 3, 0))) static struct rehearsal_result build_result(
    enum rehearsal_state state, enum rehearsal_obstacle obstacle, const char *format,
    va_list arguments)
{
    struct rehearsal_result result = {.state = state, .obstacle = obstacle};
    char whole[4 * FAULT_MAX];
    (void)vsnprintf(whole, sizeof whole, format, arguments);
    text_fit(result.text, sizeof result.text, "%s", whole);
    stranger_disarm_text(result.text);
    return result;
}

struct rehearsal_result rehearsal_pass(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    struct rehearsal_result result =
        build_result(REHEARSAL_PASSED, REHEARSAL_NO_OBSTACLE, format, arguments);
    va_end(arguments);
    return result;
}

struct rehearsal_result rehearsal_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    struct rehearsal_result result =
        build_result(REHEARSAL_FAILED, REHEARSAL_NO_OBSTACLE, format, arguments);
    va_end(arguments);
    return result;
}

struct rehearsal_result rehearsal_skip(enum rehearsal_obstacle obstacle, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    struct rehearsal_result result = build_result(REHEARSAL_NOT_TRIED, obstacle, format, arguments);
    va_end(arguments);
    return result;
}

const char *rehearsal_name_state(enum rehearsal_state state)
{
    return state == REHEARSAL_NOT_TRIED ? "not tried" : state_codes[state];
}

static bool is_verdict(const struct rehearsal_result *result)
{
    return result->state == REHEARSAL_PASSED || result->state == REHEARSAL_FAILED;
}

struct rehearsal_result rehearsal_merge_results(const struct rehearsal_result *earlier,
                                                const struct rehearsal_result *later)
{
    return is_verdict(earlier) && !is_verdict(later) ? *earlier : *later;
}

/* --- encodings --- */

/* Returns the index of `code`, or -1. */
static int find_code(const char *const *codes, int count, const char *code)
{
    for (int i = 0; i < count; i++)
        if (strcmp(codes[i], code) == 0)
            return i;
    return -1;
}

/* Sets the state and the obstacle from their codes. Returns false if one is unknown. */
static bool decode_codes(const char *state_code, const char *obstacle_code,
                         struct rehearsal_result *result)
{
    int state = find_code(state_codes, REHEARSAL_STATE_COUNT, state_code);
    int obstacle = *obstacle_code
                       ? find_code(obstacle_codes, REHEARSAL_OBSTACLE_COUNT, obstacle_code)
                       : REHEARSAL_NO_OBSTACLE;
    if (state < 0 || obstacle < 0)
        return false;
    *result = (struct rehearsal_result){.state = (enum rehearsal_state)state,
                                        .obstacle = (enum rehearsal_obstacle)obstacle};
    return true;
}

json_t *rehearsal_result_to_json(const struct rehearsal_result *result)
{
    bool has_obstacle = result->obstacle != REHEARSAL_NO_OBSTACLE;
    return json_pack("{s:s, s:s?, s:I, s:o}", "state", state_codes[result->state], "reason",
                     has_obstacle ? obstacle_codes[result->obstacle] : NULL, "took_ms",
                     (json_int_t)result->took_ms, "text", json_text(result->text));
}

struct rehearsal_result rehearsal_result_from_json(const json_t *object)
{
    struct rehearsal_result result = {.state = REHEARSAL_NOT_TRIED};
    if (decode_codes(in_text(object, "state"), in_text(object, "reason"), &result)) {
        result.took_ms = in_number(object, "took_ms");
        text_fit(result.text, sizeof result.text, "%s", in_text(object, "text"));
    }
    return result;
}

const char *rehearsal_format_line(const struct rehearsal_result *result,
                                  char line[REHEARSAL_LINE_MAX])
{
    return text_fit(line, REHEARSAL_LINE_MAX, "%s %s %" PRId64 " %s", state_codes[result->state],
                    obstacle_codes[result->obstacle], result->took_ms, result->text);
}

bool rehearsal_parse_line(const char *line, struct rehearsal_result *result)
{
    char state[16], obstacle[16], digits[19];
    int used = 0;
    if (sscanf(line, "%15s %15s %18[0-9] %n", state, obstacle, digits, &used) != 3 ||
        !decode_codes(state, obstacle, result))
        return false;
    result->took_ms = strtoll(digits, NULL, 10);
    text_fit(result->text, sizeof result->text, "%s", line + used);
    return true;
}
