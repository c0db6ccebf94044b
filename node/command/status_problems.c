/* Prints the verdict, the problems and the notes of a status (status_problems.h). */
#include "node/command/status_problems.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/command/commands.h"
#include "node/command/status_page.h"
#include "node/notify/message.h"
#include "proto/base/shown.h"

#define DAY_CHARS 10 /* "2026-11-21" */
#define LINE_BYTES 2048

void status_print_line(FILE *out, const char *label, const char *format, ...)
{
    char text[LINE_BYTES];
    va_list list;
    va_start(list, format);
    if (vsnprintf(text, sizeof text, format, list) >= LINE_BYTES)
        text_mark_cut(text, sizeof text);
    va_end(list);
    if (*text)
        print_line(out, "%-10s %s", label, text);
}

bool status_take_command(struct status_printer *printer, const char *command)
{
    return *command && !json_object_get(printer->commands, command) &&
           json_object_set_new_nocheck(printer->commands, command, json_true()) == 0;
}

const char *status_format_moment(const json_t *status_json, const char *time, char text[MOMENT_MAX])
{
    char clock[16];
    bool is_today = !*time || strncmp(time, in_text(status_json, "time"), DAY_CHARS) == 0;
    snprintf(text, MOMENT_MAX, "%.10s%s%s", is_today ? "" : time, is_today ? "" : " ",
             status_page_format_clock(time, clock));
    return text;
}

static bool is_problem(const json_t *concern)
{
    return concern && strcmp(in_text(concern, "level"), "info") != 0;
}

static const json_t *get_concerns(const json_t *status_json)
{
    return json_object_get(status_json, "concerns");
}

bool status_has_code(const json_t *status_json, const char *code)
{
    for (size_t i = 0; *code && i < json_array_size(get_concerns(status_json)); i++)
        if (strcmp(in_text(json_array_get(get_concerns(status_json), i), "code"), code) == 0)
            return true;
    return false;
}

/* --- the fields of a problem --- */

static void print_names(FILE *out, const json_t *group)
{
    const json_t *list = json_object_get(group, "list");
    char text[LINE_BYTES] = "";
    int64_t named = 0;
    for (size_t used = 0; named < (int64_t)json_array_size(list) && named < PROBLEM_NAMES_MAX;
         named++)
        used += strlen(text_fit(text + used, sizeof text - used, "%s%s", named > 0 ? ", " : "",
                                name_shorten(in_list(list, (size_t)named)).text));
    if (in_number(group, "count") > named)
        status_print_line(out, "who", "%s: %s and %" PRId64 " more", in_text(group, "role"), text,
                          in_number(group, "count") - named);
    else
        status_print_line(out, "who", "%s: %s", in_text(group, "role"), text);
}

/* Prints why it is so, and who has a part in it. */
static void print_cause(const struct status_printer *printer, const json_t *concern)
{
    const json_t *quote = json_object_get(concern, "quote"), *group;
    const char *why = in_text(concern, "why");
    size_t i;
    status_print_line(printer->out, "why", "%s", why);
    if (quote)
        status_print_line(
            printer->out, *why ? "" : "why", "%s \"%s\"",
            problem_introduce_quote(problem_parse_quote_source(in_text(quote, "from"))),
            in_text(quote, "text"));
    status_print_line(printer->out, *why || quote ? "" : "why", "%s", in_text(concern, "votes"));
    json_array_foreach(json_object_get(concern, "names"), i, group)
        print_names(printer->out, group);
}

/* Prints the steps. Only the problem that `leads` has the line "to type", so that a reader in a
 * hurry finds one command. A command that an earlier problem has had is left out. Its sentence
 * stays if it is new, since it can have a condition, and the next step can refer to it. */
static void print_steps(struct status_printer *printer, const json_t *concern, bool leads)
{
    const json_t *step;
    size_t i;
    json_array_foreach(json_object_get(concern, "steps"), i, step)
    {
        const char *text = in_text(step, "text"), *command = in_text(step, "command");
        if (*command && !status_take_command(printer, command)) {
            if (*text && strcmp(text, in_text(printer->commands, command)) != 0)
                status_print_line(printer->out, "to do", "%s (the command is above)", text);
            continue;
        }
        if (*command)
            (void)json_object_set_new_nocheck(printer->commands, command, json_text(text));
        if (!*command || (leads && strcmp(command, in_text(concern, "remedy")) == 0)) {
            status_print_line(printer->out, "to do", "%s", text);
            status_print_line(printer->out, "to type", "%s", command);
        } else {
            status_print_line(printer->out, "to do", "%s%s`%s`", text, *text ? ": " : "", command);
        }
    }
}

static void print_fields(struct status_printer *printer, const json_t *concern, bool leads)
{
    print_cause(printer, concern);
    print_steps(printer, concern, leads);
    status_print_line(printer->out, "risk", "%s", in_text(concern, "risk"));
    if (leads && in_bool(concern, "in_repair"))
        status_print_line(printer->out, "note", "a repair is in progress");
}

/* --- the list --- */

/* Returns the problem or the note that the verdict names, or NULL. */
static const json_t *find_leading_concern(const json_t *status_json)
{
    const json_t *first = json_array_get(get_concerns(status_json), 0);
    bool is_named = *in_text(json_object_get(status_json, "verdict"), "problem");
    return is_named || is_problem(first) ? first : NULL;
}

static void print_verdict(FILE *out, const json_t *status_json)
{
    const json_t *verdict = json_object_get(status_json, "verdict");
    status_print_line(out, "verdict", "%s: %s", in_text(verdict, "word"),
                      in_text(verdict, "sentence"));
}

void status_print_problems(struct status_printer *printer)
{
    const json_t *status = printer->status, *first = find_leading_concern(status), *concern;
    char since[MOMENT_MAX];
    print_verdict(printer->out, status);
    if (first)
        print_fields(printer, first, is_problem(first));
    else
        status_print_line(printer->out, "why", "%s",
                          in_text(json_object_get(status, "verdict"), "refusal"));
    if (is_problem(first) && *in_text(first, "since"))
        status_print_line(printer->out, "since", "%s",
                          status_format_moment(status, in_text(first, "since"), since));
    if (is_problem(first) && *in_text(first, "manual"))
        status_print_line(printer->out, "manual", "\"%s\" in OPERATOR.md",
                          in_text(first, "manual"));
    for (size_t i = 1; is_problem(concern = json_array_get(get_concerns(status), i)); i++) {
        status_print_line(printer->out, in_text(concern, "level"), "since %s: %s",
                          status_format_moment(status, in_text(concern, "since"), since),
                          in_text(concern, "headline"));
        print_fields(printer, concern, false);
    }
}

void status_print_notes(struct status_printer *printer)
{
    const json_t *concern;
    size_t i;
    json_array_foreach(get_concerns(printer->status), i, concern)
    {
        if (is_problem(concern) || concern == find_leading_concern(printer->status))
            continue;
        status_print_line(printer->out, "note", "%s", in_text(concern, "headline"));
        print_fields(printer, concern, false);
    }
}

void status_print_past(FILE *out, const json_t *status_json, bool wants_details)
{
    const json_t *past = json_object_get(status_json, "past"), *last = NULL;
    const char *failure = in_text(status_json, "failure");
    bool has_failed = in_bool(status_json, "failure_past");
    const char *more = " (more with --details)";
    char moment[MOMENT_MAX];
    if (has_failed)
        status_print_line(out, "earlier", "a turn has failed, and was undone%s%s",
                          wants_details && *failure ? ": " : "", wants_details ? failure : more);
    for (size_t i = 0; i < json_array_size(past); i++) {
        const json_t *ended = json_array_get(past, i);
        if (wants_details)
            status_print_line(out, "over", "%s %s: %s",
                              status_format_moment(status_json, in_text(ended, "ended"), moment),
                              in_text(ended, "headline"), in_text(ended, "text"));
        else if (!has_failed && strcmp(in_text(ended, "ended"), in_text(last, "ended")) > 0)
            last = ended;
    }
    /* The headline of this kind does not say what is over. */
    bool is_care = strcmp(in_text(last, "kind"), message_kind_name(MESSAGE_CARE)) == 0;
    if (last)
        status_print_line(out, "over", "%s %s%s",
                          status_format_moment(status_json, in_text(last, "ended"), moment),
                          in_text(last, is_care ? "text" : "headline"), more);
}
