/* Joins the fields of a problem into one text (problem.h). */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/problem/problem.h"
#include "proto/base/shown.h"

#define PAGER_BYTES 160 /* the command to type begins within so many */
#define QUOTE_BYTES_MIN 200

const char *problem_write_headline(enum problem_code code, const char *subject, bool stands_alone,
                                   char text[PROBLEM_HEADLINE_MAX])
{
    const struct problem_row *row = problem_get_row(code);
    const char *first_word = !row->is_of_node ? "" : stands_alone ? "this " : "its ";
    size_t used = strlen(text_fit(text, PROBLEM_HEADLINE_MAX, "%s", first_word));
    (void)snprintf(text + used, PROBLEM_HEADLINE_MAX - used,
                   *subject && row->with_subject ? row->with_subject : row->headline,
                   name_shorten(subject).text);
    return text_shown(text, text, PROBLEM_HEADLINE_MAX);
}

const char *problem_introduce_quote(enum quote_source source)
{
    static const char *const openings[QUOTE_SOURCE_COUNT] = {[QUOTE_NONE] = "it says",
                                                             [QUOTE_NODE] = "the node has logged",
                                                             [QUOTE_DRIVER] = "the driver reports",
                                                             [QUOTE_SOURCE] =
                                                                 "the request has ended with",
                                                             [QUOTE_PROPOSAL] = "the proposal says",
                                                             [QUOTE_OPERATOR] = "its reason is",
                                                             [QUOTE_VALIDATORS] = "they report"};
    return openings[source];
}

/* A text in the making. It has room for all fields, and is cut only at the end. */
struct draft {
    char text[8 * PROBLEM_TEXT_MAX];
    size_t used;
    const char *joint; /* before the next clause */
    size_t remedy_at;  /* where the command to type begins; 0: it has not come */
};

__attribute__((format(printf, 2, 3))) static void append(struct draft *draft, const char *format,
                                                         ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(draft->text + draft->used, sizeof draft->text - draft->used, format, list);
    va_end(list);
    draft->used += strlen(draft->text + draft->used);
}

static void append_clause(struct draft *draft, const char *clause)
{
    if (!*clause)
        return;
    append(draft, "%s%s", draft->joint, clause);
    draft->joint = "; ";
}

/* Appends the steps. That of the command to type lacks its command, unless it `shows_remedy`. */
static void append_steps(struct draft *draft, const struct problem *problem, bool shows_remedy)
{
    bool has_remedy_come = false;
    for (const struct advice *step = problem->steps; step < problem->steps + problem->step_count;
         step++) {
        bool is_remedy = !has_remedy_come && advice_offers_command(step);
        has_remedy_come |= is_remedy;
        if (is_remedy)
            draft->remedy_at = draft->used + strlen(draft->joint) + strlen(step->sentence);
        append_clause(draft,
                      is_remedy && !shows_remedy ? step->sentence : advice_describe(*step).text);
    }
}

static void append_names(struct draft *draft, const struct problem_names *group)
{
    append_clause(draft, group->role);
    for (uint32_t i = 0; i < group->listed; i++)
        append(draft, "%s%s", i == 0 ? ": " : ", ", name_shorten(group->list[i]).text);
    if (group->count > group->listed)
        append(draft, group->listed > 0 ? " and %u more" : ": %u", group->count - group->listed);
}

/* How far forward the command to type is brought. */
enum order { CAUSE_FIRST, STEPS_FIRST, COMMAND_FIRST, WITHOUT_COMMAND };

static void write_own_words(struct draft *draft, const struct problem *problem, enum order order)
{
    const struct shell_line remedy = problem_get_remedy(problem);
    char headline[PROBLEM_HEADLINE_MAX], line[SHELL_TEXT_MAX];
    draft->used = draft->remedy_at = 0;
    append(draft, "%s", problem_write_headline(problem->code, problem->subject, false, headline));
    draft->joint = draft->used > 0 ? ": " : "";
    if (order == COMMAND_FIRST)
        append(draft, " (`%s`)", shell_write_line(&remedy, line));
    if (order != STEPS_FIRST)
        append_clause(draft, problem->why);
    append_steps(draft, problem, order < COMMAND_FIRST);
    if (order == STEPS_FIRST) {
        draft->joint = *problem->why ? ". Details: " : "; ";
        append_clause(draft, problem->why);
    }
    append_clause(draft, problem->risk);
    append_clause(draft, problem->is_in_repair ? "a repair is in progress" : "");
}

/* Ends the text with the words of others. Ours make room for the beginning of a quotation, which is
 * often the cause. */
static struct problem_text finish_text(struct draft *draft, const struct problem *problem,
                                       bool shows_votes)
{
    struct problem_text whole;
    size_t needed = strnlen(problem->quote, QUOTE_BYTES_MIN);
    if (needed > 0 && draft->used + needed + PROBLEM_ROLE_MAX > PROBLEM_TEXT_MAX) {
        text_mark_cut(draft->text, PROBLEM_TEXT_MAX - needed - PROBLEM_ROLE_MAX);
        draft->used = strlen(draft->text);
    }
    if (problem->quoted != QUOTE_NONE) {
        append_clause(draft, problem_introduce_quote(problem->quoted));
        append(draft, " \"%s\"", problem->quote);
    }
    append_clause(draft, shows_votes ? problem->votes : "");
    for (uint32_t i = 0; i < problem->group_count && (shows_votes || !*problem->votes); i++)
        append_names(draft, &problem->names[i]);
    text_shown(draft->text, whole.text, sizeof whole.text);
    return whole;
}

struct problem_text problem_describe(struct problem problem)
{
    struct draft draft;
    enum order order = CAUSE_FIRST;
    write_own_words(&draft, &problem, order);
    while (draft.remedy_at > PAGER_BYTES && order < COMMAND_FIRST && problem.code != PROBLEM_NONE)
        write_own_words(&draft, &problem, ++order);
    return finish_text(&draft, &problem, true);
}

struct problem_text problem_summarize(struct problem problem)
{
    struct draft draft;
    write_own_words(&draft, &problem, WITHOUT_COMMAND);
    return finish_text(&draft, &problem, false);
}

struct problem_text problem_summarize_fields(struct problem problem)
{
    struct draft draft;
    problem.code = PROBLEM_NONE;
    write_own_words(&draft, &problem, WITHOUT_COMMAND);
    return finish_text(&draft, &problem, true);
}
