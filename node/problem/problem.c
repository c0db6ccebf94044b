/* Sets the fields of a problem (problem.h). Each is made safe to show here, once. */
#include "node/problem/problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"
#include "proto/base/url_secret.h"

struct problem problem_make(enum problem_code code)
{
    return (struct problem){.code = code};
}

struct problem problem_make_about(enum problem_code code, const char *subject)
{
    struct problem problem = {.code = code};
    text_utf8(subject, problem.subject, sizeof problem.subject); /* as a file gives it back */
    return problem;
}

struct problem problem_make_because(enum problem_code code, const char *why)
{
    struct problem problem = {.code = code};
    problem_explain(&problem, "%s", why);
    return problem;
}

/* Returns whether the field has room for the whole clause. */
__attribute__((format(printf, 3, 0))) static bool add_clause(char *field, size_t size,
                                                             const char *format, va_list list)
{
    char clause[2 * PROBLEM_WHY_MAX], whole[4 * PROBLEM_WHY_MAX];
    (void)vsnprintf(clause, sizeof clause, format, list);
    if (!*clause)
        return true;
    text_fit(whole, sizeof whole, "%s%s%s", field, *field ? "; " : "", clause);
    url_hide_secrets(whole, sizeof whole);
    text_shown(whole, field, size);
    return strlen(whole) < size;
}

void problem_explain(struct problem *problem, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    problem->is_cut |= !add_clause(problem->why, sizeof problem->why, format, list);
    va_end(list);
}

void problem_warn(struct problem *problem, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)add_clause(problem->risk, sizeof problem->risk, format, list);
    va_end(list);
}

void problem_quote(struct problem *problem, enum quote_source source, const char *words)
{
    char whole[2 * PROBLEM_QUOTE_MAX];
    if (!*words)
        return;
    text_fit(whole, sizeof whole, "%s", words);
    url_hide_secrets(whole, sizeof whole);
    text_shown(whole, problem->quote, sizeof problem->quote);
    stranger_disarm_text(problem->quote);
    problem->quoted = source;
}

bool problem_has_command(const struct problem *problem, const struct shell_line *command)
{
    for (const struct advice *step = problem->steps; step < problem->steps + problem->step_count;
         step++)
        if (step->command.size == command->size &&
            memcmp(step->command.bytes, command->bytes, command->size) == 0)
            return shell_has_command(command);
    return false;
}

void problem_advise(struct problem *problem, struct advice step)
{
    if (!advice_exists(&step) || problem_has_command(problem, &step.command) ||
        problem->step_count == PROBLEM_STEPS_MAX)
        return;
    text_shown(step.sentence, step.sentence, sizeof step.sentence);
    problem->steps[problem->step_count++] = step;
}

struct problem problem_omit_last_resorts(struct problem problem)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < problem.step_count; i++)
        if (!problem.steps[i].is_last_resort)
            problem.steps[kept++] = problem.steps[i];
    problem.step_count = kept;
    return problem;
}

void problem_add_name(struct problem *problem, const char *role, const char *name)
{
    struct problem_names *group = problem->names;
    char shown[PROBLEM_ROLE_MAX];
    text_shown(role, shown, sizeof shown);
    while (group < problem->names + problem->group_count && strcmp(group->role, shown) != 0)
        group++;
    if (group == problem->names + PROBLEM_GROUPS_MAX)
        return;
    if (group == problem->names + problem->group_count) {
        problem->group_count++;
        memcpy(group->role, shown, sizeof shown);
    }
    group->count++;
    if (name && group->listed < PROBLEM_NAMES_MAX)
        text_shown(name_cut(name, PROBLEM_NAME_MAX - 1).text, group->list[group->listed++],
                   PROBLEM_NAME_MAX);
}

void problem_add_validators(struct problem *problem, const char *role, const json_t *list,
                            size_t count)
{
    char address[16];
    for (size_t i = 0; i < count; i++) {
        const json_t *who = json_array_get(list, i);
        const char *name = in_bool(who, "me") ? "this validator" : in_text(who, "moniker");
        text_fit(address, sizeof address, "%.8s", in_text(who, "address"));
        problem_add_name(problem, role, !who ? NULL : *name ? name : address);
    }
}

struct shell_line problem_get_remedy(const struct problem *problem)
{
    for (uint32_t i = 0; i < problem->step_count; i++)
        if (advice_offers_command(&problem->steps[i]))
            return problem->steps[i].command;
    return (struct shell_line){.count = 0};
}
