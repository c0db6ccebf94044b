/* Compares what a run has begun with to what the node has last worked with (vitals_read.h). */
#include <string.h>

#include "coord/vitals_internal.h"

/* A binary that computes a different state can still take and sign a block or two. */
constexpr uint64_t WORKING_BLOCKS = 3;

bool vitals_does_run_work(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    if (!run->answers || run->answer.is_catching_up || vitals->outage.since_ms != 0 ||
        vitals_get_failure_kind(vitals) != FAILURE_NONE)
        return false;
    if (vitals_is_node_resting(vitals))
        return vitals->worked_ms >= run->began_ms && vitals->worked_ms != 0;
    const bool has_evidence = vitals->facts.role == VITALS_VALIDATOR
                                  ? vitals_has_just_signed(vitals)
                                  : vitals_is_node_in_sync(vitals);
    /* A run that a new agent has found did not begin with the first block that it has shown. */
    const bool has_lasted =
        run->origin == VITALS_FROM_BEFORE ||
        (run->first_height > 0 && run->answer.block.height >= run->first_height + WORKING_BLOCKS);
    return has_evidence && has_lasted;
}

static enum vitals_change compare_content(uint64_t worked, uint64_t other)
{
    if (worked == 0 || other == 0)
        return VITALS_CHANGE_UNKNOWN;
    return worked == other ? VITALS_UNCHANGED : VITALS_CHANGED;
}

enum vitals_change vitals_compare_versions(const struct vitals_basis *worked,
                                           const struct vitals_basis *other)
{
    const enum vitals_change installed = compare_content(worked->installed, other->installed);
    const enum vitals_change program = compare_content(worked->program, other->program);
    if (installed == VITALS_CHANGED || program == VITALS_CHANGED)
        return VITALS_CHANGED;
    return installed == VITALS_UNCHANGED ? VITALS_UNCHANGED : program;
}

enum vitals_change vitals_compare_file(const struct vitals_file *worked,
                                       const struct vitals_basis *other)
{
    for (uint32_t i = 0; i < other->file_count; i++)
        if (strcmp(other->files[i].name, worked->name) == 0)
            return worked->content == other->files[i].content ? VITALS_UNCHANGED : VITALS_CHANGED;
    return other->has_files ? VITALS_CHANGED : VITALS_CHANGE_UNKNOWN;
}

enum vitals_change vitals_compare_arguments(const struct vitals_basis *worked,
                                            const struct vitals_basis *other)
{
    return compare_content(worked->arguments, other->arguments);
}

enum vitals_change vitals_compare_settings(const struct vitals_basis *worked,
                                           const struct vitals_basis *other)
{
    if (vitals_compare_arguments(worked, other) == VITALS_CHANGED)
        return VITALS_CHANGED;
    if (!worked->has_files || !other->has_files)
        return VITALS_CHANGE_UNKNOWN;
    for (uint32_t i = 0; i < worked->file_count; i++)
        if (vitals_compare_file(&worked->files[i], other) == VITALS_CHANGED)
            return VITALS_CHANGED;
    return VITALS_UNCHANGED;
}

/* Joins the comparison of the latest run with that of the next start. A node that runs is judged by
 * what it has loaded, and one that is down by what it would load. */
static enum vitals_change join_changes(const struct vitals *vitals, enum vitals_change of_run,
                                       enum vitals_change of_next)
{
    if (of_run == VITALS_CHANGED)
        return of_next == VITALS_UNCHANGED ? VITALS_CHANGE_UNDONE : VITALS_CHANGED;
    if (of_run == VITALS_UNCHANGED && of_next == VITALS_CHANGED)
        return vitals_has_run_ended(vitals) ? VITALS_CHANGED : VITALS_UNCHANGED;
    return of_next == VITALS_CHANGE_UNKNOWN ? of_run : of_next;
}

enum vitals_change vitals_find_version_change(const struct vitals *vitals)
{
    const struct vitals_basis *worked = &vitals->working.basis;
    return join_changes(vitals, vitals_compare_versions(worked, &vitals->run.basis),
                        vitals_compare_versions(worked, &vitals->next_basis));
}

enum vitals_change vitals_find_settings_change(const struct vitals *vitals)
{
    const struct vitals_basis *worked = &vitals->working.basis;
    return join_changes(vitals, vitals_compare_settings(worked, &vitals->run.basis),
                        vitals_compare_settings(worked, &vitals->next_basis));
}

bool vitals_was_restart_tried(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool began_in_outage =
        vitals->outage.since_ms != 0 && run->began_ms >= vitals->outage.since_ms;
    return vitals_is_crashing(vitals) ||
           (began_in_outage && !vitals_is_starting(vitals) && run->number != vitals->working.run);
}
