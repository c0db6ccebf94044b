/* Finds the release that counts for KIRA's fork (releases.h). */
#include "node/upgrade/releases.h"

#include <string.h>
#include <strings.h>

#include "node/upgrade/internal.h"
#include "node/upgrade/readiness.h"

#define RELEASES_MAX 16 /* further ones cannot be the one that counts */

/* They are sorted by name, so that all agents choose the same in a tie. */
struct release_list {
    uint32_t count;
    char names[RELEASES_MAX][HOST_NOTE_RELEASE_MAX + 1];
    struct outlook_release sums[RELEASES_MAX];
};

/* Returns the sums of this release, which are added if it is new. Returns NULL if the list is
 * full. */
static struct outlook_release *find_or_add_release(struct release_list *list, const char *name)
{
    uint32_t at = 0;
    while (at < list->count && strcmp(list->names[at], name) < 0)
        at++;
    if (at < list->count && strcmp(list->names[at], name) == 0)
        return &list->sums[at];
    if (list->count == RELEASES_MAX)
        return NULL;
    size_t later = list->count++ - at;
    memmove(list->names + at + 1, list->names + at, later * sizeof *list->names);
    memmove(list->sums + at + 1, list->sums + at, later * sizeof *list->sums);
    text_fit(list->names[at], sizeof list->names[at], "%s", name);
    list->sums[at] = (struct outlook_release){.ready = 0};
    return &list->sums[at];
}

void releases_poll(struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    char *leading = agent->upgrade->readiness.release;
    struct release_list list = {.count = 0};
    struct outlook_tally tally = {.are_votes_unknown = false};
    *leading = '\0'; /* so that all releases add up in the tally */
    if (!halt_is_planned(halt) || halt->core.memory.plan.kind < LADDER_FORK)
        return;
    for (uint32_t i = 0; i < halt->voters.roll.count; i++) {
        const struct host_note note = readiness_read_note(agent, halt->voters.voters[i].validator);
        enum outlook_part part = halt_classify_voter(halt, i);
        int64_t power = halt->voters.voices[i].power;
        bool counts = *note.release && outlook_get_share(part) != OUTLOOK_SHARE_NONE;
        struct outlook_release *sums = counts ? find_or_add_release(&list, note.release) : NULL;
        outlook_count(&tally, counts && !sums ? OUTLOOK_OTHER_RELEASE : part, power);
        if (!sums)
            continue;
        sums->ready += part == OUTLOOK_READY ? power : 0;
        sums->prepared += power;
        sums->is_of_plan = releases_is_of_plan(agent, note.release);
    }
    if (list.count > 1)
        memcpy(leading, list.names[outlook_choose_release(&tally, list.sums, list.count)],
               sizeof *list.names);
}

const char *releases_get_leading(const struct agent *agent)
{
    return agent->upgrade->readiness.release;
}

bool releases_is_outvoted(const struct agent *agent, const char *release)
{
    const char *leading = releases_get_leading(agent);
    return *leading && *release && strcmp(release, leading) != 0;
}

bool releases_is_of_plan(const struct agent *agent, const char *release)
{
    return *release && (strcasecmp(release, agent->upgrade->halt.kept.name) == 0 ||
                        strcasecmp(release, agent->upgrade->program.source.version) == 0);
}

bool releases_explain_own(const struct agent *agent, char text[FAULT_MAX])
{
    const char *leading = releases_get_leading(agent);
    const char *own = *leading ? rehearse_get_release(&agent->upgrade->halt) : NULL;
    if (!own || !releases_is_outvoted(agent, own))
        return false;
    text_fit(text, FAULT_MAX,
             "a fork needs one release, but this host has prepared %s, and others %s%s", own,
             leading, releases_is_of_plan(agent, leading) ? ", which the plan names" : "");
    return true;
}
