/* Finds where an era begins, and remembers in which one each version has run (era.h). */
#include "coord/era.h"

#include <string.h>

/* --- the beginning of an era --- */

static bool is_later_upgrade(uint64_t era, uint64_t height)
{
    return height > (era > 0 ? era + ERA_NEAR_BLOCKS : 0);
}

bool era_is_begun_by(uint64_t era, uint64_t height)
{
    return era > 0 && era <= height + ERA_NEAR_BLOCKS && !is_later_upgrade(era, height);
}

static void set_fact(struct era_watch *watch, uint64_t *fact, uint64_t value)
{
    watch->has_changed |= *fact != value;
    *fact = value;
}

/* A node stops for an upgrade when it has executed the block before. */
static bool is_reached(const struct era_watch *watch, const struct era_signs *signs,
                       uint64_t height)
{
    return height > watch->since && height <= signs->head + 1;
}

uint64_t era_take_signs(struct era_watch *watch, uint64_t era, const struct era_signs *signs)
{
    if (watch->since == 0)
        set_fact(watch, &watch->since, signs->head);
    if (is_later_upgrade(era, signs->switching))
        return signs->switching;
    if (signs->head == 0)
        return 0;
    if (is_reached(watch, signs, signs->signalled) && is_later_upgrade(era, signs->signalled)) {
        set_fact(watch, &watch->executed, signs->signalled);
        return signs->signalled;
    }
    if (era_is_begun_by(era, signs->signalled))
        set_fact(watch, &watch->executed, era);
    if (signs->asked > signs->head + signs->early_blocks)
        set_fact(watch, &watch->early, signs->asked);
    bool is_due = is_reached(watch, signs, signs->asked) &&
                  (signs->asked != watch->early || signs->is_asked_installed);
    return is_due && is_later_upgrade(era, signs->asked) ? signs->asked : 0;
}

/* The version has risen somewhere after the previous header. If the era has begun in that range, it
 * is the same upgrade. So a header's height has to be stored once it is beyond the era's
 * beginning. */
uint64_t era_take_header(struct era_watch *watch, uint64_t era, uint64_t height,
                         uint64_t app_version)
{
    bool has_risen = watch->height > 0 && app_version > watch->app_version && watch->since > 0 &&
                     height > watch->since;
    bool was_beyond = watch->height > 0 && is_later_upgrade(era, watch->height + 1);
    watch->has_changed |= !was_beyond && is_later_upgrade(era, height + 1);
    watch->height = height;
    set_fact(watch, &watch->app_version, app_version);
    if (!has_risen || era > height + ERA_NEAR_BLOCKS)
        return 0;
    set_fact(watch, &watch->executed, was_beyond ? height : era);
    return was_beyond ? height : 0;
}

/* --- versions --- */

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
    if (known && era != versions->watch.executed)
        continue_era(versions, known->era, era);
    memmove(&list[1], &list[0], find_place(versions, fingerprint) * sizeof *list);
    list[0] = (struct era_version){fingerprint, era};
    return true;
}

bool era_rename_version(struct era_versions *versions, uint64_t earlier, uint64_t fingerprint)
{
    if (earlier == fingerprint || fingerprint == 0 || !find_version(versions, earlier))
        return false;
    versions->list[find_place(versions, earlier)].fingerprint = fingerprint;
    return true;
}

bool era_knows_version(const struct era_versions *versions, uint64_t fingerprint)
{
    return find_version(versions, fingerprint) != NULL;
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
