/* Prints the verdict, the problems and the notes of a status (status_problems.h). */
#include "node/command/status_problems.h"

#include <string.h>

#include "node/command/control.h"
#include "node/command/status_page.h"
#include "node/command/status_verdict.h"
#include "node/notify/message.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"

#define DAY_CHARS 10 /* "2026-11-21" */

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

static const json_t *get_worst_concern(const json_t *status_json)
{
    return json_array_get(json_object_get(status_json, "concerns"), 0);
}

/* Returns what follows the first clause of a text. */
static const char *skip_headline(const char *text)
{
    const char *rest = text + message_measure_first_clause(text);
    return rest + (*rest ? strlen(": ") : 0);
}

/* Returns whether the line has the first clause of the text. */
static bool has_headline(const char *line, const char *text)
{
    char headline[ONCE_LINE_MAX];
    text_fit(headline, sizeof headline, "%.*s", (int)message_measure_first_clause(text), text);
    return *headline && strstr(line, headline);
}

/* Returns the checklist's first row that needs the operator, if the problem is that same lack. */
static const json_t *find_same_task(const json_t *status_json, const json_t *concern)
{
    const json_t *task = checklist_find_task(json_object_get(status_json, CHECKLIST_KEY));
    bool is_same = strcmp(in_text(concern, "kind"), message_kind_name(MESSAGE_UNREADY)) == 0 &&
                   strcmp(in_text(task, "name"), "progress") != 0 && *in_text(task, "command") &&
                   strcmp(in_text(task, "command"), in_text(concern, "remedy")) == 0;
    return is_same ? task : NULL;
}

/* Returns whether the text has the reason or a detail of a row other than `task`. */
static bool has_further_lack(const char *text, const json_t *status_json, const json_t *task)
{
    const json_t *rows = json_object_get(json_object_get(status_json, CHECKLIST_KEY), "rows");
    bool has = false;
    for (size_t i = 0; i < json_array_size(rows) && !has; i++) {
        const json_t *row = json_array_get(rows, i), *details = json_object_get(row, "details");
        if (row == task || strcmp(in_text(row, "level"), "ok") == 0)
            continue;
        has = has_headline(text, in_text(row, "reason"));
        for (size_t j = 0; j < json_array_size(details) && !has; j++) {
            const char *detail = json_string_value(json_array_get(details, j));
            has = detail && has_headline(text, detail);
        }
    }
    return has;
}

/* Returns whether the text ends with its only command, so that it gives no other way. */
static bool has_one_way(const char *text)
{
    const char *open = strchr(text, '`'), *close = open ? strchr(open + 1, '`') : NULL;
    return close && !close[1];
}

/* Prints the cause of the worst problem, whose headline is the verdict, and what to do. If the
 * checklist has that problem too, its shorter words serve, unless the advice is more than its
 * command, the text names a further lack, or the chain has halted. A text that names only further
 * lacks follows those words, since the command is not for them. Either way a lack is told once. */
static void print_worst_problem(struct once *out, const json_t *status_json, const json_t *concern,
                                bool wants_details)
{
    const json_t *task = wants_details ? NULL : find_same_task(status_json, concern);
    const char *rest = skip_headline(in_text(concern, "text"));
    const char *command = in_text(task, "command");
    char since[MOMENT_MAX], text[ONCE_LINE_MAX], both[ONCE_LINE_MAX];
    text_fit(text, sizeof text, "%s %s: %s", in_text(task, "name"), in_text(task, "state"),
             in_text(task, "reason"));
    bool is_halted = in_bool(json_object_get(status_json, "upgrade"), "stands");
    bool lacks_more = task && has_further_lack(rest, status_json, task);
    if (lacks_more && !strstr(rest, command))
        rest = text_fit(both, sizeof both, "%s; `%s`; %s", text, command, rest);
    else if (task && !lacks_more && !is_halted && has_one_way(rest))
        rest = text;
    once_print_problem(out, rest);
    if (task)
        once_count_as_said(out, text);
    if (*in_text(concern, "since"))
        once_print_fact(out, "since", "%s",
                        status_format_moment(status_json, in_text(concern, "since"), since));
}

static void print_further_problem(struct once *out, const json_t *status_json,
                                  const json_t *concern)
{
    const char *text = in_text(concern, "text");
    char since[MOMENT_MAX];
    once_print_fact(out, in_text(concern, "level"), "since %s: %.*s",
                    status_format_moment(status_json, in_text(concern, "since"), since),
                    (int)message_measure_first_clause(text), text);
    once_print_clauses(out, "", skip_headline(text));
}

void status_print_problems(struct once *out, const json_t *status_json, bool wants_details)
{
    const json_t *list = json_object_get(status_json, "concerns"), *worst = json_array_get(list, 0);
    const char *why = in_text(json_object_get(status_json, "why"), "sentence");
    char verdict[ONCE_LINE_MAX];
    status_verdict_write(status_json, verdict, sizeof verdict);
    if (is_problem(worst) && *in_text(worst, "remedy"))
        out->remedy = in_text(worst, "remedy");
    once_print_fact(out, "verdict", "%s", verdict);
    if (is_problem(worst))
        print_worst_problem(out, status_json, worst, wants_details);
    else if (has_headline(verdict, in_text(worst, "text")))
        once_print_problem(out, skip_headline(in_text(worst, "text")));
    else if (has_headline(verdict, why))
        once_print_clauses(out, "why", skip_headline(why));
    for (size_t i = 1; is_problem(json_array_get(list, i)); i++)
        print_further_problem(out, status_json, json_array_get(list, i));
}

void status_print_notes(struct once *out, const json_t *status_json)
{
    const json_t *list = json_object_get(status_json, "concerns");
    char verdict[ONCE_LINE_MAX];
    status_verdict_write(status_json, verdict, sizeof verdict);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *concern = json_array_get(list, i);
        if (!is_problem(concern) && (i > 0 || !has_headline(verdict, in_text(concern, "text"))))
            once_print_clauses(out, "note", in_text(concern, "text"));
    }
}

void status_print_past(struct once *out, const json_t *status_json, bool wants_details)
{
    const json_t *past = json_object_get(status_json, "past"), *last = NULL;
    const char *failure = in_text(status_json, "failure");
    bool has_failed = in_bool(status_json, "failure_past");
    const char *more = " (more with --details)";
    char moment[MOMENT_MAX];
    if (has_failed)
        once_print_fact(out, "earlier", "a turn has failed, and was undone%s%s",
                        wants_details && *failure ? ": " : "", wants_details ? failure : more);
    for (size_t i = 0; i < json_array_size(past); i++) {
        const json_t *ended = json_array_get(past, i);
        if (wants_details)
            once_print_fact(out, "over", "%s %s: %s",
                            status_format_moment(status_json, in_text(ended, "ended"), moment),
                            in_text(ended, "headline"), in_text(ended, "text"));
        else if (!has_failed && strcmp(in_text(ended, "ended"), in_text(last, "ended")) > 0)
            last = ended;
    }
    /* The headline of this kind does not say what is over. */
    bool is_care = strcmp(in_text(last, "kind"), message_kind_name(MESSAGE_CARE)) == 0;
    if (last)
        once_print_fact(out, "over", "%s %s%s",
                        status_format_moment(status_json, in_text(last, "ended"), moment),
                        in_text(last, is_care ? "text" : "headline"), more);
}

void status_print_state(struct once *out, const json_t *status_json, const char *purpose)
{
    const char *state = in_text(status_json, "state_sentence");
    char verdict[ONCE_LINE_MAX];
    status_verdict_write(status_json, verdict, sizeof verdict);
    const char *said = strstr(verdict, state);
    if (*purpose || !said || strcmp(said, state) != 0 || is_problem(get_worst_concern(status_json)))
        once_print_fact(out, "state", "%s%s", state, purpose);
}
