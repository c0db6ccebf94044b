/* Puts events into words (events.h). A code that this release does not know is shown as it is. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/events/events.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/utc.h"

#define SHORT_SHA256 12 /* digits */
#define DAY_CHARS 10    /* of "2027-01-31" */

/* A list of these ends with a NULL code. */
struct wording {
    const char *code, *words;
};

static const char *find_words(const struct wording *list, const char *code)
{
    while (list->code && strcmp(list->code, code) != 0)
        list++;
    return list->code ? list->words : code;
}

__attribute__((format(printf, 2, 3))) static void append(struct events_text *out,
                                                         const char *format, ...)
{
    size_t used = strlen(out->text);
    va_list list;
    va_start(list, format);
    (void)vsnprintf(out->text + used, sizeof out->text - used, format, list);
    va_end(list);
}

/* Appends `lead` and `text`, unless the text is empty. */
static void append_if_any(struct events_text *out, const char *lead, const char *text)
{
    if (*text)
        append(out, "%s%s", lead, text);
}

/* Appends `lead` and an event's time as the first column of the history has it. */
static void append_moment(struct events_text *out, const char *lead, const char *time)
{
    if (strlen(time) > DAY_CHARS)
        append(out, "%s%.*s %.8s", lead, DAY_CHARS, time, time + DAY_CHARS + 1);
}

/* --- parts --- */

const char *events_format_duration(int64_t ms, char text[EVENTS_DURATION_MAX])
{
    int64_t s = ms / 1000 + (ms % 1000 >= 500);
    if (s < 60)
        return text_fit(text, EVENTS_DURATION_MAX, "%" PRId64 "s", s);
    if (s < 3600)
        return text_fit(text, EVENTS_DURATION_MAX, "%" PRId64 "m %" PRId64 "s", s / 60, s % 60);
    if (s < 86400)
        return text_fit(text, EVENTS_DURATION_MAX, "%" PRId64 "h %" PRId64 "m", s / 3600,
                        s % 3600 / 60);
    return text_fit(text, EVENTS_DURATION_MAX, "%" PRId64 "d %" PRId64 "h", s / 86400,
                    s % 86400 / 3600);
}

const char *events_format_moment(int64_t ms, char text[EVENTS_MOMENT_MAX])
{
    char whole[UTC_TEXT_MAX];
    (void)utc_text(ms, whole);
    return text_fit(text, EVENTS_MOMENT_MAX, "%.10s %.8s", whole, whole + DAY_CHARS + 1);
}

const char *events_get_quote(const json_t *event)
{
    return in_text(json_object_get(event, "quote"), "text");
}

struct events_text events_describe_work(const json_t *event)
{
    static const struct wording kinds[] = {{"restart", "a restart"},
                                           {"patch", "a patch"},
                                           {"rollback", "a rollback"},
                                           {"maintenance", "a maintenance"},
                                           {"upgrade", "upgrade"},
                                           {"snapshot", "a snapshot"},
                                           {"take-over", "the take-over"},
                                           {"give-back", "the return to the node's unit"},
                                           {0}};
    struct events_text out = {""};
    append(&out, "%s", find_words(kinds, in_text(event, "kind")));
    append_if_any(&out, events_has_text(event, "kind", "upgrade") ? " " : " to ",
                  in_text(event, "target"));
    append_if_any(&out, " from ", in_text(event, "snapshot"));
    if (in_bool(event, "without_turn"))
        append(&out, " (without a turn)");
    return out;
}

struct events_text events_describe_caller(const json_t *event)
{
    static const struct wording owners[] = {
        {"operator", "the operator"},
        {"agent", "the agent"},
        {"plan", "the upgrade plan"},
        {"agreed-height", "the agent (to load an upgrade's height)"},
        {"signing-state", "the agent (to load the signing state)"},
        {0}};
    struct events_text out = {""};
    if (!json_object_get(event, "uid"))
        append(&out, "%s", find_words(owners, in_text(event, "asked_by")));
    else if (*in_text(event, "sudo_user"))
        append(&out, "%s (sudo, uid %" PRId64 ")", in_text(event, "sudo_user"),
               in_number(event, "uid"));
    else
        append(&out, "uid %" PRId64, in_number(event, "uid"));
    return out;
}

struct events_text events_describe_version(const json_t *version, bool is_long)
{
    const char *name = in_text(version, "name"), *reported = in_text(version, "reported");
    const char *sha256 = in_text(version, "sha256");
    struct events_text out = {""};
    append(&out, "%s", *name ? name : reported);
    if (*name && *reported && strcmp(name, reported) != 0)
        append(&out, " (%s)", reported);
    if (*sha256)
        append(&out, "%ssha256 %.*s", *out.text ? ", " : "",
               is_long ? (int)strlen(sha256) : SHORT_SHA256, sha256);
    return out;
}

struct events_text events_describe_cost(const json_t *result)
{
    char down[EVENTS_DURATION_MAX];
    int64_t missed = in_number(result, "missed"), unseen = in_number(result, "unseen_blocks");
    struct events_text out = {""};
    append(&out, "down for %s, %" PRId64 " missed %s",
           events_format_duration(in_number(result, "down_ms"), down), missed,
           missed == 1 ? "block" : "blocks");
    if (unseen > 0)
        append(&out, ", and %" PRId64 " that the agent has not seen", unseen);
    return out;
}

const char *events_describe_outcome(const json_t *result)
{
    static const struct wording outcomes[] = {{"done", "is done"},
                                              {"failed", "has failed"},
                                              {"unproven", "has not been seen to work"},
                                              {"cancelled", "is cancelled"},
                                              {"replaced", "is replaced by later work"},
                                              {"outdated", "is dropped, as an upgrade came first"},
                                              {0}};
    return find_words(outcomes, in_text(result, "outcome"));
}

/* Appends the cause of an incident, and the penalty that it has led to. */
static void append_cause(struct events_text *out, const json_t *incident)
{
    const char *cause = in_text(incident, "cause"), *penalty = in_text(incident, "penalty");
    append(out, "%s [%s]", in_text(incident, "headline"), cause);
    if (strcmp(penalty, cause) != 0)
        append_if_any(out, ", then ", penalty);
}

struct events_text events_describe_row(const json_t *row)
{
    struct events_text out = {""};
    if (events_has_text(row, "type", "incident")) {
        append(&out, "incident: ");
        append_cause(&out, row);
        return out;
    }
    json_auto_t *work = json_pack("{s:s, s:s, s:s}", "kind", in_text(row, "cause"), "target",
                                  in_text(row, "target"), "snapshot", in_text(row, "snapshot"));
    append(&out, "%s", events_describe_work(work).text);
    append_if_any(&out, ": ", in_text(row, "outcome"));
    return out;
}

/* --- the types --- */

static void describe_request(const json_t *event, struct events_text *out)
{
    append(out, "%s ", events_describe_caller(event).text);
    if (json_object_get(event, "kind"))
        append(out, "asks for %s", events_describe_work(event).text);
    else
        append(out, "runs `%s`", in_text(event, "command"));
    if (json_object_get(event, "upgrade_height"))
        append(out, " for %s at height %" PRId64, in_text(event, "target"),
               in_number(event, "upgrade_height"));
    append_if_any(out, ": ", in_text(event, "reason"));
}

static void describe_refusal(const json_t *event, struct events_text *out)
{
    append(out, "refused `%s` of %s", in_text(event, "command"),
           events_describe_caller(event).text);
    append_if_any(out, " for ", in_text(event, "target"));
    if (*in_text(event, "reason"))
        append(out, " (%s)", in_text(event, "reason"));
    append_if_any(out, ": ", in_text(event, "text"));
}

static void describe_step(const json_t *event, struct events_text *out)
{
    static const struct wording steps[] = {
        {"leave", "leaving the validator set"},
        {"stop", "stopping the node"},
        {"by-hand", "the node is left to its operator"},
        {"build", "building the new chain's data and genesis"},
        {"put-data", "putting the data and the genesis in place"},
        {"install", "installing"},
        {"write-setting", "writing a setting of the node"},
        {"restore", "restoring the previous version"},
        {"start", "starting the node"},
        {"sync", "waiting for the node to catch up with the chain"},
        {"return", "returning to the validator set"},
        {0}};
    static const struct wording failures[] = {{"stop", "the stop has failed"},
                                              {"install", "the installation has failed"},
                                              {"restore", "the rollback has failed"},
                                              {"start", "the start has failed"},
                                              {"trial", "the new version has failed its trial"},
                                              {"run", "the node does not work"},
                                              {"build", "the new chain's data cannot be built"},
                                              {"put-data", "the data cannot be put in place"},
                                              {"write-setting", "a setting cannot be written"},
                                              {0}};
    static const struct wording of_snapshot[] = {{"install", "putting the snapshot in place"},
                                                 {"restore", "restoring the previous data"},
                                                 {"trial", "the snapshot has failed its trial"},
                                                 {0}};
    const char *step = in_text(event, "step"), *version = in_text(event, "node_version");
    const bool has_own_words = events_has_text(event, "kind", "snapshot") &&
                               in_bool(event, "failed") == (strcmp(step, "trial") == 0);
    if (has_own_words && find_words(of_snapshot, step) != step) {
        append(out, "%s", find_words(of_snapshot, step));
        return;
    }
    if (in_bool(event, "failed")) {
        append(out, "%s", find_words(failures, step));
        return;
    }
    append(out, "%s%s", find_words(steps, step),
           in_bool(event, "with_data") ? " and its data" : "");
    if (strcmp(step, "install") == 0)
        append(out, " %s", *version ? version : "no new version");
    else if (strcmp(step, "restore") == 0)
        append_if_any(out, ": ", version);
}

static void describe_result(const json_t *event, struct events_text *out)
{
    const json_t *from = json_object_get(event, "from"), *to = json_object_get(event, "to");
    append(out, "%s %s", events_describe_work(event).text, events_describe_outcome(event));
    if (!json_object_get(event, "began"))
        return;
    append(out, ": %s", events_describe_cost(event).text);
    if (!json_equal(from, to))
        append_if_any(out, "; before: ", events_describe_version(from, false).text);
    append_if_any(
        out, "; tried: ", events_describe_version(json_object_get(event, "tried"), false).text);
    append_if_any(out, "; now: ", events_describe_version(to, false).text);
}

static void describe_problem(const json_t *event, struct events_text *out)
{
    char lasted[EVENTS_DURATION_MAX];
    if (events_has_text(event, "change", "ends"))
        append(out, "over after %s", events_format_duration(in_number(event, "lasted_ms"), lasted));
    else
        append(out, "%s%s", events_has_text(event, "change", "worsens") ? "worse, " : "",
               in_text(event, "level"));
    append(out, ": %s [%s]", in_text(event, "headline"), in_text(event, "code"));
}

static void describe_agent(const json_t *event, struct events_text *out)
{
    static const struct wording reasons[] = {{"first", "starts, with no earlier record"},
                                             {"after-stop", "starts"},
                                             {"after-crash", "starts after a kill or a crash"},
                                             {"after-boot", "starts after a boot of the host"},
                                             {"signal", "is stopped"},
                                             {"renewal", "begins again from its files"},
                                             {0}};
    append(out, "the agent %s %s", in_text(event, "agent_version"),
           find_words(reasons, in_text(event, "why")));
}

static void describe_node(const json_t *event, struct events_text *out)
{
    static const struct wording reasons[] = {{"work", "is stopped"},
                                             {"exit", "has exited"},
                                             {"no-answer", "no longer answers"},
                                             {"unseen", "has been down, as its new process shows"},
                                             {0}};
    char down[EVENTS_DURATION_MAX];
    if (events_has_text(event, "change", "stops")) {
        append(out, "the node %s", find_words(reasons, in_text(event, "why")));
        return;
    }
    append(out, "the node answers again after %s",
           events_format_duration(in_number(event, "down_ms"), down));
    append_if_any(out, ", with ", in_text(event, "node_version"));
}

static void describe_missed(const json_t *event, struct events_text *out)
{
    int64_t missed = in_number(event, "missed");
    const char *where = "outside planned work";
    if (in_number(event, "incident"))
        where = "in the incident";
    else if (in_number(event, "ended_work"))
        where = "in work that had ended before the agent could read them";
    append(out, "%" PRId64 " missed %s %s", missed, missed == 1 ? "block" : "blocks", where);
    append_moment(out, ", since ", in_text(event, "since"));
}

static void describe_unseen(const json_t *event, struct events_text *out)
{
    append(out, "%s",
           events_has_text(event, "why", "lost") ? "the agent has lost its count of the blocks"
                                                 : "the agent has seen no blocks");
    append_moment(out, " from ", in_text(event, "since"));
    append_moment(out, " to ", in_text(event, "until"));
}

static void describe_signed(const json_t *event, struct events_text *out)
{
    append(out, "%" PRId64 " of %" PRId64 " blocks signed", in_number(event, "signed"),
           in_number(event, "due"));
    append_moment(out, ", since ", in_text(event, "since"));
}

static void describe_incident(const json_t *event, struct events_text *out)
{
    char lasted[EVENTS_DURATION_MAX];
    if (events_has_text(event, "change", "ends"))
        append(out, "the incident is over after %s",
               events_format_duration(events_read_count(event, "lasted_ms"), lasted));
    else
        append_moment(out, "an incident has begun at ", in_text(event, "since"));
    append(out, ": ");
    append_cause(out, event);
}

static void describe_upgrade(const json_t *event, struct events_text *out)
{
    static const struct wording changes[] = {
        {"scheduled", "is scheduled"},
        {"prepared", "is prepared on this host"},
        {"confirmed", "is confirmed"},
        {"halted", "has halted the chain"},
        {"first-block", "has its first block"},
        {"returned", "is abandoned, and the network returns to the previous version"},
        {"final", "is final"},
        {"cancelled", "is cancelled"},
        {0}};
    const char *change = in_text(event, "change");
    const bool is_of_return = strcmp(change, "first-block") == 0 && in_number(event, "attempt") > 0;
    append(out, "%supgrade %s %s", is_of_return ? "the return from " : "", in_text(event, "target"),
           find_words(changes, change));
    if (strcmp(change, "scheduled") == 0 && json_object_get(event, "upgrade_height"))
        append(out, " for height %" PRId64, in_number(event, "upgrade_height"));
    else if (strcmp(change, "scheduled") == 0)
        append_moment(out, " for ", in_text(event, "upgrade_time"));
    if (json_object_get(event, "block"))
        append(out, " at height %" PRId64, in_number(event, "block"));
    if (strcmp(change, "final") == 0)
        append(out, ", and has %s",
               events_has_text(event, "verdict", "pass") ? "passed" : "failed");
    append_if_any(out, ": ", in_text(event, "text"));
}

static void describe_freed(const json_t *event, struct events_text *out)
{
    append(out, "%s", in_text(event, "text"));
}

struct events_text events_describe(const json_t *event)
{
    static const struct {
        const char *type;
        void (*describe)(const json_t *event, struct events_text *out);
    } types[] = {{"request", describe_request},   {"refusal", describe_refusal},
                 {"step", describe_step},         {"result", describe_result},
                 {"problem", describe_problem},   {"agent", describe_agent},
                 {"node", describe_node},         {"missed", describe_missed},
                 {"unseen", describe_unseen},     {"signed", describe_signed},
                 {"incident", describe_incident}, {"upgrade", describe_upgrade},
                 {"freed", describe_freed}};
    struct events_text out = {""};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (events_has_text(event, "type", types[i].type))
            types[i].describe(event, &out);
    if (!*out.text)
        append(&out, "%s", in_text(event, "type"));
    return out;
}
