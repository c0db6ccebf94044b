/* Remembers in which era each version has run (era.h). */
#include "coord/era.h"

#include <string.h>

/* Returns the version's place in the list, or that of the oldest entry if it has none. */
static uint32_t find_place(const struct era_versions *versions, uint64_t fingerprint)
{
    uint32_t place = 0;
    while (place + 1 < ERA_VERSIONS_MAX && versions->list[place].fingerprint != fingerprint)
        place++;
    return place;
}

static const struct era_version *find_version(const struct era_versions *versions,
                                              uint64_t fingerprint)
{
    const struct era_version *found = &versions->list[find_place(versions, fingerprint)];
    return fingerprint != 0 && found->fingerprint == fingerprint ? found : NULL;
}

static void continue_era(struct era_versions *versions, uint64_t earlier, uint64_t era)
{
    for (uint32_t i = 0; i < ERA_VERSIONS_MAX; i++)
        if (versions->list[i].fingerprint != 0 && versions->list[i].era == earlier)
            versions->list[i].era = era;
}

bool era_note_version(struct era_versions *versions, uint64_t fingerprint, uint64_t era)
{
    struct era_version *list = versions->list;
    const struct era_version *known = find_version(versions, fingerprint);
    if (list[0].fingerprint == fingerprint && list[0].era == era)
        return false;
    if (known)
        continue_era(versions, known->era, era);
    memmove(&list[1], &list[0], find_place(versions, fingerprint) * sizeof *list);
    list[0] = (struct era_version){fingerprint, era};
    return true;
}

bool era_has_version(const struct era_versions *versions, uint64_t fingerprint, uint64_t era)
{
    const struct era_version *known = find_version(versions, fingerprint);
    return known && known->era == era;
}

bool era_comes_after_version(const struct era_versions *versions, uint64_t fingerprint,
                             uint64_t era)
{
    const struct era_version *known = find_version(versions, fingerprint);
    return known && known->era < era;
}

bool era_has_ended_for(const struct era_versions *versions, uint64_t fingerprint)
{
    const struct era_version *known = find_version(versions, fingerprint);
    return known && known->era != versions->list[0].era;
}

bool era_is_upgrade_repeated(int64_t *past_ns, const struct era_sight *sight)
{
    if (sight->is_past)
        *past_ns = sight->written_ns;
    return sight->says_needed && sight->written_ns > *past_ns;
}
