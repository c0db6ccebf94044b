/* Provides the helpers that finding, remembering and showing concerns have in common. */
#include <stdarg.h>
#include <string.h>

#include "node/base/table.h"
#include "node/guard/guard.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

void concern_set_case(struct concern *concern, enum problem_code code, const char *subject)
{
    concern->case_of = code;
    concern->kind = problem_get_row(code)->kind;
    problem_name_case(code, subject, concern->about);
}

static bool offers_plain_restart(const struct advice *step)
{
    const struct shell_line *line = &step->command;
    if (!advice_offers_command(step) || line->count < 2 ||
        strcmp(shell_word_at(line, 1), "reboot") != 0)
        return false;
    return line->count == 2 || (line->count == 3 && strcmp(shell_word_at(line, 2), "--now") == 0);
}

/* Lets no command that the agent would refuse be the one to type (C4), nor a restart that would
 * leave the node down. */
static void withhold_refused_commands(const struct agent *agent, struct problem *problem)
{
    for (struct advice *step = problem->steps; step < problem->steps + problem->step_count;
         step++) {
        const struct advice check = advise_before_restart(agent);
        if (advice_exists(&check) && offers_plain_restart(step))
            *step = check;
        if (advice_offers_command(step) && advice_is_safe(agent, &step->command))
            break;
        step->is_conditional = true;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < problem->step_count; i++) /* a refused command alone says nothing */
        if (*problem->steps[i].sentence || !problem->steps[i].is_conditional)
            problem->steps[kept++] = problem->steps[i];
    problem->step_count = kept;
}

struct concern *concern_add(const struct agent *agent, struct concerns *all,
                            enum message_level level, struct problem problem)
{
    struct concern *concern = &all->list[all->count];
    all->count += all->count < CONCERNS_MAX;
    withhold_refused_commands(agent, &problem);
    *concern = (struct concern){
        .problem = problem, .level = level, .settle_ms = problem_get_row(problem.code)->settle_ms};
    concern_set_case(concern, problem.code, problem.subject);
    return concern;
}

struct concern *concern_raise(struct concerns *all, struct concern *added)
{
    for (struct concern *other = all->list; other < added; other++)
        if (other->kind == added->kind && other->level < added->level &&
            strcmp(other->about, added->about) == 0) {
            *other = *added;
            all->count = (uint32_t)(added - all->list);
            return other;
        }
    return added;
}

void concern_mark_known(struct concerns *all, enum message_kind kind, bool known)
{
    all->known |= (uint32_t)known << kind;
}

bool concern_has_error(const struct concerns *all, enum message_kind kind)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == kind && all->list[i].level >= MESSAGE_ERROR)
            return true;
    return false;
}

bool concern_has_node_error(const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_NODE && all->list[i].level >= MESSAGE_ERROR &&
            concern_get_case(&all->list[i])->explains_silence)
            return true;
    return false;
}

const char *concern_format_duration(int64_t ms, char text[INPUT_DURATION_MAX])
{
    static const int64_t units[] = {86400000, 3600000, 60000};
    int64_t unit_ms = 1000;
    for (size_t i = sizeof units / sizeof *units; i-- > 0;)
        if (ms >= (i == 2 ? 1 : 2) * units[i])
            unit_ms = units[i];
    input_duration_text((ms + unit_ms / 2) / unit_ms * unit_ms, text);
    return text;
}

/* Returns whether the agent has stopped the node or is about to. Signatures in the latest blocks
 * are then older than that, or a different node's. */
static bool is_node_taken_down(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    return state == COORD_OFFLINE || state == COORD_SYNCING || agent->instance.suspended ||
           owner_is_restarting(&agent->owner) || owner_repeats_start(&agent->owner) ||
           guard_signs_elsewhere(agent);
}

void concerns_describe_status(const struct agent *agent, char *text, size_t size)
{
    static const char *const sets[] = {[SET_UNKNOWN] = "",
                                       [SET_OUT] = "out of the set",
                                       [SET_SILENT] = "in the set, but not signing",
                                       [SET_SIGNING] = "in the set and signing"};
    const struct validator_status status = status_compute(agent);
    bool said = status.set == SET_UNKNOWN || status.tells_set;
    if (agent_is_follower(agent))
        snprintf(text, size, "%s", status.sentence);
    else if (status.still && !said) /* who signed the last block signs none now */
        snprintf(text, size, "%s", status_describe_stillness(agent));
    else if (status.set == SET_SIGNING && !said &&
             (is_node_taken_down(agent) || vitals_is_node_silent(&agent->vitals)))
        snprintf(text, size, "in the set; %s", status.sentence);
    else
        snprintf(text, size, "%s%s%s", said ? "" : sets[status.set], said ? "" : "; ",
                 status.sentence);
}

bool concern_is_outage(enum problem_code case_of, enum message_level level)
{
    return problem_get_row(case_of)->is_outage && level == MESSAGE_CRITICAL;
}

struct concern *concerns_find_outage(struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (concern_is_outage(all->list[i].case_of, all->list[i].level))
            return &all->list[i];
    return NULL;
}

struct concern *concerns_find_case(struct concerns *all, enum problem_code code)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (problem_is_of_case(all->list[i].case_of, code))
            return &all->list[i];
    return NULL;
}

void concerns_make_room_for_case(struct concerns *all, enum problem_code code, const char *subject)
{
    char about[PROBLEM_ABOUT_MAX];
    uint32_t kept = 0;
    problem_name_case(code, subject, about);
    for (uint32_t i = 0; i < all->count && kept < CONCERNS_MAX - 1; i++)
        if (all->list[i].kind != problem_get_row(code)->kind ||
            strcmp(all->list[i].about, about) != 0)
            all->list[kept++] = all->list[i];
    all->count = kept;
}
