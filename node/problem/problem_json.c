/* Writes a problem's code and fields as JSON (problem.h). A field that is empty has no key. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/problem/problem.h"
#include "proto/base/shown.h"

static const char *const sources[QUOTE_SOURCE_COUNT] = {[QUOTE_NONE] = "",
                                                        [QUOTE_NODE] = "node",
                                                        [QUOTE_DRIVER] = "driver",
                                                        [QUOTE_SOURCE] = "source",
                                                        [QUOTE_PROPOSAL] = "proposal",
                                                        [QUOTE_OPERATOR] = "operator",
                                                        [QUOTE_VALIDATORS] = "validators"};

enum quote_source problem_parse_quote_source(const char *name)
{
    enum quote_source source = QUOTE_SOURCE_COUNT - 1;
    while (source > QUOTE_NONE && strcmp(sources[source], name) != 0)
        source--;
    return source;
}

uint32_t problem_read_stored_case(const json_t *object, char about[PROBLEM_ABOUT_MAX])
{
    uint32_t stage = 0;
    size_t length = strlen(text_fit(about, PROBLEM_ABOUT_MAX, "%s", in_text(object, "about")));
    if (json_object_get(object, "stage"))
        return (uint32_t)in_number(object, "stage");
    for (; length > 0 && about[length - 1] == '!'; stage++)
        about[--length] = '\0';
    return stage;
}

static void set_text_if_any(json_t *object, const char *key, const char *text)
{
    if (text && *text)
        json_set(object, key, json_text(text));
}

static json_t *build_steps_json(const struct problem *problem)
{
    json_t *steps = json_array();
    char line[SHELL_TEXT_MAX];
    for (const struct advice *step = problem->steps; step < problem->steps + problem->step_count;
         step++) {
        json_t *one = json_object();
        set_text_if_any(one, "text", step->sentence);
        set_text_if_any(one, "command", shell_write_line(&step->command, line));
        json_array_append_new(steps, one);
    }
    return steps;
}

static json_t *build_names_json(const struct problem *problem)
{
    json_t *groups = json_array();
    for (const struct problem_names *group = problem->names;
         group < problem->names + problem->group_count; group++) {
        json_t *list = json_array();
        for (uint32_t i = 0; i < group->listed; i++)
            json_array_append_new(list, json_text(group->list[i]));
        json_array_append_new(groups, json_pack("{s:o, s:o, s:i}", "role", json_text(group->role),
                                                "list", list, "count", (int)group->count));
    }
    return groups;
}

/* Adds the command to type as one line and as a list of words, unless there is none. */
static void add_remedy(json_t *object, const struct problem *problem)
{
    const struct shell_line remedy = problem_get_remedy(problem);
    char line[SHELL_TEXT_MAX];
    if (!*shell_write_line(&remedy, line))
        return;
    json_t *words = json_array();
    for (uint32_t i = 0; i < remedy.count; i++)
        json_array_append_new(words, json_text(shell_word_at(&remedy, i)));
    json_set(object, "remedy", json_text(line));
    json_set(object, "remedy_words", words);
}

json_t *problem_build_json(const struct problem *problem)
{
    const struct problem_row *row = problem_get_row(problem->code);
    char headline[PROBLEM_HEADLINE_MAX];
    json_t *object = json_pack(
        "{s:s, s:o, s:i, s:o}", "code", row->code, "headline",
        json_text(problem_write_headline(problem->code, problem->subject, false, headline)),
        "stage", (int)problem->stage, "steps", build_steps_json(problem));
    set_text_if_any(object, "subject", problem->subject);
    set_text_if_any(object, "why", problem->why);
    if (problem->quoted != QUOTE_NONE)
        json_set(object, "quote",
                 json_pack("{s:s, s:o}", "from", sources[problem->quoted], "text",
                           json_text(problem->quote)));
    set_text_if_any(object, "votes", problem->votes);
    if (problem->group_count > 0)
        json_set(object, "names", build_names_json(problem));
    set_text_if_any(object, "risk", problem->risk);
    if (problem->is_in_repair)
        json_set(object, "in_repair", json_true());
    set_text_if_any(object, "manual", row->manual);
    add_remedy(object, problem);
    return object;
}
