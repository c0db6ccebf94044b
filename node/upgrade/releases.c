/* Finds the release that counts for KIRA's fork (releases.h). */
#include "node/upgrade/releases.h"

#include <string.h>
#include <strings.h>

#include "node/upgrade/internal.h"
#include "node/upgrade/readiness.h"
#include "proto/base/encoding.h"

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

/* Returns whether a host's note would have this release for the whole `name`. */
static bool is_release_named(const char *release, const char *name)
{
    struct host_note note;
    host_note_set_release(&note, name);
    return strcasecmp(release, note.release) == 0;
}

bool releases_is_of_plan(const struct agent *agent, const char *release)
{
    return *release && (is_release_named(release, agent->upgrade->halt.kept.name) ||
                        is_release_named(release, agent->upgrade->program.source.version));
}

bool releases_explain_own(const struct agent *agent, char text[FAULT_MAX])
{
    const char *leading = releases_get_leading(agent);
    const char *own = *leading ? rehearse_get_release(&agent->upgrade->halt) : NULL;
    if (!own || !readiness_is_outvoted(agent, own))
        return false;
    text_fit(text, FAULT_MAX,
             "a fork needs one release, but this host has prepared %s, and others %s%s", own,
             leading, releases_is_of_plan(agent, leading) ? ", which the plan names" : "");
    return true;
}

/* --- in the halt --- */

#define DIGEST_BYTES (HOST_NOTE_RELEASE_MAX / 2) /* that fit into the place of a name */

/* Returns a note whose release is the beginning of this digest, or "" if that is NULL or zeros. */
static struct host_note name_by_digest(const uint8_t *digest)
{
    static const uint8_t none[DIGEST_BYTES];
    struct host_note note = {.is_told = true};
    if (digest && memcmp(digest, none, sizeof none) != 0)
        hex_encode(digest, DIGEST_BYTES, note.release);
    return note;
}

static struct host_note read_voter_release(const struct agent *agent, uint32_t who, bool is_named)
{
    const struct halt *halt = &agent->upgrade->halt;
    const uint8_t *address = halt->voters.voters[who].validator;
    struct statement statement;
    if (is_named)
        return readiness_read_note(agent, address);
    if (who == halt->voters.self)
        return name_by_digest(ready_get_digest(halt->program->ready));
    (void)readiness_read_statement(agent, address, halt->core.memory.plan.id, &statement);
    return name_by_digest(statement.program);
}

enum halt_release releases_compare_own(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    struct host_note own = readiness_read_note(agent, agent->self.validator);
    struct release_list list = {.count = 0};
    bool is_named = *own.release != '\0', has_rival_of_plan = false;
    int64_t ours = 0, rival = 0;
    if (!is_named)
        own = name_by_digest(ready_get_digest(halt->program->ready));
    for (uint32_t i = 0; *own.release && i < halt->voters.roll.count; i++) {
        const struct host_note note = read_voter_release(agent, i, is_named);
        struct outlook_release *sums =
            *note.release ? find_or_add_release(&list, note.release) : NULL;
        if (!sums)
            continue;
        sums->prepared += halt->voters.voices[i].power;
        if (strcmp(note.release, own.release) == 0)
            ours = sums->prepared;
        else if (sums->prepared > rival)
            rival = sums->prepared;
        has_rival_of_plan |= releases_is_of_plan(agent, note.release);
    }
    if (rival > 0 && releases_is_of_plan(agent, own.release))
        return RELEASE_LEADS;
    if (rival > 0 && (has_rival_of_plan || rival > ours))
        return RELEASE_OUTSIDE;
    return rival > 0 && rival < ours ? RELEASE_LEADS : RELEASE_UNDECIDED;
}
