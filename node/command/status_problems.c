/* Prints the verdict, the problems and the notes of a status (status_problems.h). */
#include "node/command/status_problems.h"

#include <string.h>

#include "node/command/control.h"
#include "node/command/status_page.h"
#include "node/command/status_verdict.h"
#include "node/notify/message.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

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

/* Returns where the line has the first clause of the text, or NULL. */
static const char *find_headline(const char *line, const char *text)
{
    char headline[ONCE_LINE_MAX];
    text_fit(headline, sizeof headline, "%.*s", (int)message_measure_first_clause(text), text);
    return *headline ? strstr(line, headline) : NULL;
}

static const json_t *get_rows(const json_t *status_json)
{
    return json_object_get(json_object_get(status_json, CHECKLIST_KEY), "rows");
}

/* Returns the checklist's row that needs the operator for the same lack as the problem, or NULL. */
static const json_t *find_same_task(const json_t *status_json, const json_t *concern)
{
    const json_t *rows = get_rows(status_json);
    const char *remedy = in_text(concern, "remedy");
    if (!*remedy || strcmp(in_text(concern, "kind"), message_kind_name(MESSAGE_UNREADY)) != 0)
        return NULL;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (checklist_is_task(row) && strcmp(in_text(row, "name"), "progress") != 0 &&
            strcmp(in_text(row, "command"), remedy) == 0)
            return row;
    }
    return NULL;
}

static const char *choose_earlier(const char *one, const char *other)
{
    return one && (!other || one < other) ? one : other;
}

/* Returns where the text first has the reason or a detail of a row other than `task`, or NULL. */
static const char *find_further_lack(const char *text, const json_t *status_json,
                                     const json_t *task)
{
    const json_t *rows = get_rows(status_json);
    const char *found = NULL;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i), *details = json_object_get(row, "details");
        if (row == task || strcmp(in_text(row, "level"), "ok") == 0)
            continue;
        found = choose_earlier(found, find_headline(text, in_text(row, "reason")));
        for (size_t j = 0; j < json_array_size(details); j++) {
            const char *detail = json_string_value(json_array_get(details, j));
            found = choose_earlier(found, find_headline(text, detail ? detail : ""));
        }
    }
    return found;
}

/* Returns the clauses after the text's first command, if that is `command` and ends a clause; or
 * else NULL. */
static const char *skip_command(const char *text, const char *command)
{
    const char *open = strchr(text, '`');
    if (!open || !text_starts_with(open + 1, command) || open[1 + strlen(command)] != '`')
        return NULL;
    const char *rest = open + strlen(command) + strlen("``");
    return !*rest || *rest == ';' ? rest : NULL;
}

static const char *describe_task(const json_t *task, char text[ONCE_LINE_MAX])
{
    return text_fit(text, ONCE_LINE_MAX, "%s %s: %s", in_text(task, "name"), in_text(task, "state"),
                    in_text(task, "reason"));
}

/* Returns whether the text has the last part of the row's reason, which is the cause itself. */
static bool has_cause(const char *text, const json_t *row)
{
    const char *part = in_text(row, "reason");
    while (strstr(part, ": "))
        part = strstr(part, ": ") + strlen(": ");
    return *part && strstr(text, part);
}

/* Returns the text with the task's command before the further lacks, since it is not for them. */
static const char *add_command(const char *text, const char *further, const json_t *task,
                               char words[ONCE_LINE_MAX])
{
    const char *command = in_text(task, "command");
    char lack[ONCE_LINE_MAX];
    if (!has_cause(text, task))
        return text_fit(words, ONCE_LINE_MAX, "%s; `%s`; %s", describe_task(task, lack), command,
                        text);
    if (further - text < 2 || further[-2] != ';')
        return text;
    return text_fit(words, ONCE_LINE_MAX, "%.*s`%s`; %s", (int)(further - text), text, command,
                    further);
}

/* Returns what follows a problem's headline. What is simply missing gets the shorter words of
 * `task`, unless there is other advice than the command, or the chain has halted. Further lacks
 * keep their words. */
static const char *choose_words(const json_t *status_json, const char *text, const json_t *task,
                                char words[ONCE_LINE_MAX])
{
    const char *command = in_text(task, "command");
    const char *further = find_further_lack(text, status_json, task);
    char lack[ONCE_LINE_MAX];
    if (further && !strstr(text, command))
        return add_command(text, further, task, words);
    const char *rest = skip_command(text, command);
    if (!rest || (further ? further < rest : *rest != '\0') ||
        strcmp(in_text(task, "state"), "missing") != 0 ||
        in_bool(json_object_get(status_json, "upgrade"), "stands"))
        return text;
    return text_fit(words, ONCE_LINE_MAX, "%s; `%s`%s", describe_task(task, lack), command, rest);
}

/* Prints what follows a problem's headline, which for the worst problem is the verdict. If the
 * checklist has the same lacks, they are not told again. */
static void print_cause_and_advice(struct once *out, const json_t *status_json,
                                   const json_t *concern, bool wants_details)
{
    const json_t *task = wants_details ? NULL : find_same_task(status_json, concern);
    const char *text = skip_headline(in_text(concern, "text"));
    char words[ONCE_LINE_MAX], lack[ONCE_LINE_MAX];
    if (task)
        text = choose_words(status_json, text, task, words);
    if (concern == get_worst_concern(status_json))
        once_print_problem(out, text);
    else
        once_print_clauses(out, "", text);
    if (!task)
        return;
    if (!once_has_command(out, in_text(task, "command")))
        once_print_fact(out, "", "`%s`", in_text(task, "command"));
    for (size_t i = 0; i < json_array_size(get_rows(status_json)); i++) {
        const json_t *row = json_array_get(get_rows(status_json), i);
        if (row == task || (checklist_is_task(row) && has_cause(text, row)))
            once_count_as_said(out, describe_task(row, lack));
    }
}

static void print_worst_problem(struct once *out, const json_t *status_json, const json_t *concern,
                                bool wants_details)
{
    char since[MOMENT_MAX];
    print_cause_and_advice(out, status_json, concern, wants_details);
    if (*in_text(concern, "since"))
        once_print_fact(out, "since", "%s",
                        status_format_moment(status_json, in_text(concern, "since"), since));
}

static void print_further_problem(struct once *out, const json_t *status_json,
                                  const json_t *concern, bool wants_details)
{
    const char *text = in_text(concern, "text");
    char since[MOMENT_MAX];
    once_print_fact(out, in_text(concern, "level"), "since %s: %.*s",
                    status_format_moment(status_json, in_text(concern, "since"), since),
                    (int)message_measure_first_clause(text), text);
    print_cause_and_advice(out, status_json, concern, wants_details);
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
    else if (find_headline(verdict, in_text(worst, "text")))
        once_print_problem(out, skip_headline(in_text(worst, "text")));
    else if (find_headline(verdict, why))
        once_print_clauses(out, "why", skip_headline(why));
    for (size_t i = 1; is_problem(json_array_get(list, i)); i++)
        print_further_problem(out, status_json, json_array_get(list, i), wants_details);
}

void status_print_notes(struct once *out, const json_t *status_json)
{
    const json_t *list = json_object_get(status_json, "concerns");
    char verdict[ONCE_LINE_MAX];
    status_verdict_write(status_json, verdict, sizeof verdict);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *concern = json_array_get(list, i);
        if (!is_problem(concern) && (i > 0 || !find_headline(verdict, in_text(concern, "text"))))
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

bool status_has_upgrade_problem(const json_t *status_json, enum message_kind kind)
{
    const json_t *list = json_object_get(status_json, "concerns"), *concern;
    const char *name = in_text(json_object_get(status_json, CHECKLIST_KEY), "name");
    for (size_t i = 0; is_problem(concern = json_array_get(list, i)); i++)
        if (strcmp(in_text(concern, "kind"), message_kind_name(kind)) == 0 &&
            strstr(in_text(concern, "text"), name))
            return true;
    return false;
}
