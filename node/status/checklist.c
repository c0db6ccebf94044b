/* Builds the checklist of this agent's upgrade. It adds what the concerns have found to the facts,
 * so that both give the same advice, and it drops the commands that the agent would refuse. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/home/halt_settings.h"
#include "node/status/checklist.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/history.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/roster.h"

/* Returns the worst concern which says that the upgrade does not go as planned, or NULL. */
static const struct concern *find_trouble(const struct concerns *all, enum checklist_phase phase)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct concern *concern = &all->list[i];
        bool is_note =
            concern->kind == MESSAGE_CARE || concern->kind == MESSAGE_VOTE ||
            (concern->kind == MESSAGE_VERDICT &&
             (phase == CHECKLIST_OVER || problem_get_remedy(&concern->problem).count == 0));
        if (concern_get_row(concern)->whose == PROBLEM_OF_UPGRADE &&
            concern->level > MESSAGE_INFO && !is_note)
            return concern;
    }
    return NULL;
}

/* Returns the worst concern that tells of these rows, or NULL. */
static const struct concern *find_teller(const struct concerns *all, enum problem_rows rows)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (concern_get_row(&all->list[i])->tells_rows == rows)
            return &all->list[i];
    return NULL;
}

/* Gives each row that is not in order the code of the problem that tells of it. That of the
 * host tells of each of its tasks, unless it has had no room for all. */
static void name_problems(const struct concerns *all, json_t *checklist)
{
    static const struct {
        const char *name;
        enum problem_rows told_as;
    } names[] = {{"binary", ROWS_OF_HOST},       {"host", ROWS_OF_HOST},
                 {"confirmation", ROWS_OF_HOST}, {"rehearsal", ROWS_OF_HOST},
                 {"arming", ROWS_OF_ARMING},     {"vote", ROWS_OF_VOTE},
                 {"network", ROWS_OF_NETWORK},   {"fallback", ROWS_OF_FALLBACK},
                 {"progress", ROWS_OF_PROGRESS}, {"install", ROWS_OF_INSTALL}};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        json_t *row = (json_t *)checklist_find_row(checklist, names[i].name);
        const struct concern *teller = find_teller(all, names[i].told_as);
        if (!row || !teller || strcmp(in_text(row, "level"), "ok") == 0)
            continue;
        if (names[i].told_as != ROWS_OF_HOST || (checklist_is_task(row) && !teller->problem.is_cut))
            json_set(row, "problem", json_string(concern_get_row(teller)->code));
    }
}

static bool is_checklist_command(const struct shell_line *command)
{
    return strcmp(shell_word_at(command, 1), "upgrade") == 0 &&
           strcmp(shell_word_at(command, 2), "status") == 0;
}

static void add_trouble(const struct concerns *all, struct checklist_facts *facts)
{
    const struct concern *trouble =
        facts->phase >= CHECKLIST_RUNNING ? find_trouble(all, facts->phase) : NULL;
    const struct diagnosis *diagnosis = &facts->upgrade->diagnosis;
    facts->is_stuck = facts->upgrade->tells_halt ? diagnosis->level == DIAGNOSIS_WARNING ||
                                                       diagnosis->level == DIAGNOSIS_CRITICAL
                                                 : trouble != NULL;
    const struct concern *told = trouble ? trouble : find_teller(all, ROWS_OF_PROGRESS);
    const struct shell_line remedy = told ? problem_get_remedy(&told->problem) : facts->remedy;
    if ((trouble || remedy.count > 0) && !is_checklist_command(&remedy))
        facts->remedy = remedy;
}

static void add_arming_trouble(const struct agent *agent, struct checklist_facts *facts)
{
    struct concerns *found = concerns_create();
    concerns_check_agreed(agent, found);
    facts->arming.command = (struct shell_line){.count = 0};
    if (found->count > 0) {
        text_fit(facts->late_arming, sizeof facts->late_arming, "%s",
                 problem_summarize(found->list[0].problem).text);
        facts->arming.command = problem_get_remedy(&found->list[0].problem);
    }
    free(found);
}

static void drop_refused_commands(const struct agent *agent, struct checklist_facts *facts)
{
    struct shell_line *const commands[] = {&facts->binary.command, &facts->replacement,
                                           &facts->network.command, &facts->vote_command};
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
        if (!advice_is_safe(agent, commands[i]))
            *commands[i] = (struct shell_line){.count = 0};
    if ((facts->upgrade->asks || facts->can_confirm_early) &&
        !advice_is_safe(agent, &facts->confirmation))
        facts->confirmation = (struct shell_line){.count = 0};
}

json_t *status_build_checklist(const struct agent *agent, const struct concerns *all,
                               const struct upgrade_report *upgrade)
{
    uint64_t head = agent_is_ready(agent) ? view_head(agent_view(agent)).n : 0;
    struct checklist_facts facts = checklist_derive_facts(upgrade, head, agent_is_follower(agent));
    if (facts.phase != CHECKLIST_NONE) {
        facts.is_ready = concerns_is_node_ready(agent, facts.upgrade);
        checklist_add_own_facts(agent, &facts);
        if (facts.vote == CHECKLIST_VOTE_OPEN)
            facts.vote_command = advice_build_vote_command(facts.proposal);
        if (upgrade->announced.arming != ARMING_ABSENT)
            add_arming_trouble(agent, &facts);
        add_trouble(all, &facts);
        drop_refused_commands(agent, &facts);
    }
    json_t *checklist = checklist_build(&facts);
    name_problems(all, checklist);
    json_decref(facts.causes);
    return checklist;
}

void status_add_upgrade(const struct agent *agent, const struct concerns *all,
                        const struct upgrade_report *upgrade, json_t *status)
{
    struct prospect prospect = prospect_collect(agent, upgrade);
    json_set(status, "outlook", prospect_build_json(&prospect));
    json_set(status, ROSTER_KEY, roster_collect(agent, upgrade, &prospect));
    prospect_free(&prospect);
    json_set(status, "loss", loss_describe_coming(agent));
    json_set(status, "lost", loss_list_past(agent));
    json_set(status, CHECKLIST_KEY, status_build_checklist(agent, all, upgrade));
}

/* --- versions without a plan --- */

struct prepared_list {
    const struct agent *agent;
    json_t *names;
};

/* Returns whether the agent knows that the node has run this version, as a patch that was
 * undone, or in an upgrade. */
static bool has_version_run(const struct agent *agent, const char *name)
{
    const struct requests *requests = &agent->owner.requests;
    for (const struct request *one = requests->list; one < requests->list + requests->count; one++)
        if (one->stage >= REQUEST_CARRIED_OUT && one->stage <= REQUEST_FAILED &&
            strcmp(one->version, name) == 0)
            return true;
    return guard_has_version_failed(agent, name) || history_has_version_run(agent_dir(agent), name);
}

static void on_unused_version_found(void *owner, const char *name)
{
    const struct prepared_list *list = owner;
    if (!has_version_run(list->agent, name))
        (void)json_array_append_new(list->names, json_text(name));
}

json_t *status_list_prepared_versions(const struct agent *agent)
{
    struct prepared_list list = {agent, json_array()};
    halt_settings_list_unused_versions(agent->settings, UINT64_MAX, on_unused_version_found, &list);
    return list.names;
}
