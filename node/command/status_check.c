/* Turns the agent's status into the line and the exit status of a Nagios check. */
#include "node/command/status_check.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "proto/base/shown.h"

#define LINE_MAX_BYTES 600
#define SHOWN_MAX 3
#define SPARE_MS 60000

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

/* --- older agents, which send no list of concerns and run until they are restarted --- */

/* Appends a problem with this level and text to the list if `wrong` is true. */
static void add_concern_if(json_t *list, bool wrong, const char *level, const char *text)
{
    if (wrong)
        json_array_append_new(list, json_pack("{s:s, s:s}", "level", level, "text", text));
}

/* Returns whether this validator has been down for more than twice the expected time plus a minute.
 * Downtime for the operator's own maintenance is never overdue. */
static bool is_turn_overdue(const json_t *status)
{
    int64_t most_ms = 2 * in_number(status, "expected_ms") + SPARE_MS;
    const json_t *one;
    size_t i;
    json_array_foreach(json_object_get(status, "down"), i, one)
    {
        int64_t blocks = in_number(status, "head") - in_number(one, "since");
        if (in_bool(one, "me") && in_number(one, "since") > 0)
            return strcmp(in_text(status, "errand"), "maintenance") != 0 &&
                   blocks * in_number(status, "block_ms") > most_ms;
    }
    return false;
}

/* Returns a new array of problems, the worst first, for an older agent whose status lists none.
 * They are derived from its other keys. */
static json_t *derive_concerns(const json_t *status)
{
    const json_t *draw = json_object_get(status, "draw"),
                 *upgrade = json_object_get(status, "upgrade"),
                 *waits = json_object_get(status, "waiting_for"), *warning;
    const char *state = in_text(status, "state"), *critical = "critical", *other = "warning";
    bool stands = in_bool(upgrade, "stands"), still = in_bool(status, "still");
    bool known = json_object_get(status, "in_set"), in_set = in_bool(status, "in_set");
    bool away = *state && !strstr("IDLE JOINING WAITING DONE", state);
    json_t *list = json_array();
    size_t i;
    add_concern_if(list, !stands && still, critical, "the chain makes no new blocks");
    add_concern_if(list,
                   json_is_integer(json_object_get(status, "live")) && json_is_object(draw) &&
                       !in_bool(draw, "by_power") &&
                       in_number(status, "live") < in_number(draw, "floor"),
                   critical, "fewer validators are live than the floor allows");
    add_concern_if(list, known && !in_set && !away, critical,
                   "out of the set, and no turn is in progress");
    add_concern_if(list, in_set && !in_bool(status, "signing") && !away && !still, critical,
                   "in the set, but not signing");
    add_concern_if(list, is_turn_overdue(status), critical,
                   "out of the set for much longer than the work should take");
    add_concern_if(list,
                   json_is_string(json_object_get(json_object_get(status, "journal"), "trouble")),
                   critical, "the journal cannot be written");
    add_concern_if(list, json_is_string(waits), away ? critical : other,
                   in_text(status, "waiting_for"));
    add_concern_if(list, stands, other, "the chain has halted for an upgrade");
    add_concern_if(list, json_is_string(json_object_get(upgrade, "needs")), other,
                   in_text(upgrade, "text"));
    add_concern_if(list, in_bool(upgrade, "asks"), other,
                   "an upgrade needs your confirmation: `stagger upgrade go`");
    add_concern_if(list, in_bool(status, "gave_up"), other, "the last work was abandoned");
    add_concern_if(list, in_bool(status, "frozen"), other,
                   "too many validators are overdue: no turn starts");
    add_concern_if(list, json_is_false(json_object_get(status, "funded")), other,
                   "the account cannot pay for a turn");
    add_concern_if(list,
                   json_is_false(json_object_get(json_object_get(status, "plan"), "voted_yes")),
                   other, "an upgrade comes, and this validator has not voted YES");
    json_array_foreach(json_object_get(status, "warnings"), i, warning)
        add_concern_if(list, json_is_string(warning), other, json_string_value(warning));
    return list;
}

/* Prints the check's line, with the first few problems of the worst level in `list`. Returns that
 * level. */
static enum check_level print_check_line(FILE *out, const json_t *status, const json_t *list)
{
    static const char *const words[] = {"OK", "WARNING", "CRITICAL"};
    enum check_level worst = get_concern_level(json_array_get(list, 0)); /* none is info */
    const char *name = in_text(status, "moniker");
    fprintf(out, "%s: ", words[worst]);
    if (*name && !strstr(in_text(json_array_get(list, 0), "text"), name)) {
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
    const char *headline = in_text(status, "headline");
    if (worst == CHECK_OK)
        print_check_text(out, *headline ? headline : in_text(status, "state_sentence"));
    print_performance_data(out, status);
    return worst;
}

/* Turns an OK into a warning while the agent takes no commands, unless its node is known to be a
 * validator. Scripts wait for OK before they send one. */
static void warn_of_start(json_t *list, const json_t *status)
{
    const json_t *validator = json_object_get(status, "validator");
    char text[LINE_MAX_BYTES];
    if (!validator || json_is_true(validator) || *in_text(status, "state") ||
        get_concern_level(json_array_get(list, 0)) != CHECK_OK)
        return;
    text_fit(text, sizeof text, "its agent is not ready: %s", in_text(status, "state_sentence"));
    json_array_clear(list);
    add_concern_if(list, true, "warning", text);
}

json_t *status_check_list_concerns(const json_t *status)
{
    const json_t *told = json_object_get(status, "concerns");
    return json_is_array(told) ? json_deep_copy(told) : derive_concerns(status);
}

enum check_level status_check(FILE *out, const json_t *status)
{
    json_t *list = status_check_list_concerns(status);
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
