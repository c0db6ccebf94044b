/* Turns the agent's status into the line and the exit status of a Nagios check. */
#include "node/command/status_check.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "proto/base/shown.h"

#define LINE_MAX_BYTES 600
#define SHOWN_MAX 3

enum check_level status_check_convert_level(enum message_level level)
{
    if (level == MESSAGE_CRITICAL)
        return CHECK_CRITICAL;
    return level == MESSAGE_INFO ? CHECK_OK : CHECK_WARNING;
}

/* Returns the check level of one entry of the status's list of problems ("concerns"). */
static enum check_level get_concern_level(const json_t *concern)
{
    return status_check_convert_level(message_parse_level(in_text(concern, "level")));
}

/* Prints text safely, with '/' for '|', which starts the performance data in a Nagios line. */
static void print_check_text(FILE *out, const char *text)
{
    char line[LINE_MAX_BYTES], shown[LINE_MAX_BYTES];
    snprintf(line, sizeof line, "%s", text);
    for (char *c = line; (c = strchr(c, '|'));)
        *c = '/';
    fputs(text_shown(line, shown, sizeof shown), out);
}

/* Ends the line with the number of live validators and the Nagios performance data, if they are
 * known. The floor is the threshold of the value in whose unit it is: validators, or voting power
 * where their powers differ. */
static void print_performance_data(FILE *out, const json_t *status)
{
    const json_t *draw = json_object_get(status, "draw");
    int64_t live = in_number(status, "live"), members = in_number(status, "members");
    bool by_power = in_bool(draw, "by_power");
    if (json_is_integer(json_object_get(status, "live"))) {
        fprintf(out,
                "; %" PRId64 " of %" PRId64 "%s live | live=%" PRId64 ";;%" PRId64 ":;0;%" PRId64,
                live, members, in_bool(status, "still") ? " were" : "", live,
                by_power ? 0 : in_number(draw, "floor"), members);
        if (by_power)
            fprintf(out, " live_power=%" PRId64 ";;%" PRId64 ":;0;%" PRId64,
                    in_number(draw, "live"), in_number(draw, "floor"), in_number(draw, "members"));
        fprintf(out, " height=%" PRId64, in_number(status, "head"));
    }
    fputc('\n', out);
}

/* Prints the check's line, with the first few problems of the worst level in `list`. Returns that
 * level. */
static enum check_level print_check_line(FILE *out, const json_t *status, const json_t *list)
{
    static const char *const words[] = {"OK", "WARNING", "CRITICAL"};
    enum check_level worst = get_concern_level(json_array_get(list, 0)); /* none is info */
    const char *name = in_text(status, "moniker");
    fprintf(out, "%s: ", words[worst]);
    if (*name) {
        print_check_text(out, name);
        fputs(": ", out);
    }
    for (size_t i = 0; worst > CHECK_OK && i < json_array_size(list) && i < SHOWN_MAX; i++) {
        const json_t *concern = json_array_get(list, i);
        if (get_concern_level(concern) < worst)
            break;
        fputs(i > 0 ? "; " : "", out);
        print_check_text(out, in_text(concern, "text"));
    }
    if (worst == CHECK_OK)
        print_check_text(out, in_text(status, "headline"));
    print_performance_data(out, status);
    return worst;
}

/* Turns an OK into a warning while the agent takes no commands, unless its node is known to be a
 * validator. Scripts wait for OK before they send one. */
static void warn_of_start(json_t *list, const json_t *status)
{
    char text[LINE_MAX_BYTES];
    if (in_bool(status, "validator") || *in_text(status, "state") ||
        get_concern_level(json_array_get(list, 0)) != CHECK_OK)
        return;
    text_fit(text, sizeof text, "its agent is not ready: %s", in_text(status, "state_sentence"));
    json_array_clear(list);
    json_array_append_new(list, json_pack("{s:s, s:s}", "level", "warning", "text", text));
}

enum check_level status_check(FILE *out, const json_t *status)
{
    json_t *list = json_deep_copy(json_object_get(status, "concerns"));
    warn_of_start(list, status);
    enum check_level worst = print_check_line(out, status, list);
    json_decref(list);
    return worst;
}

enum check_level status_check_unknown(FILE *out, const char *why)
{
    char shown[LINE_MAX_BYTES];
    fprintf(out, "UNKNOWN: %s\n", text_shown(why, shown, sizeof shown));
    return CHECK_UNKNOWN;
}
