/* Follows the reported problems to their ends (reported.h). */
#include "node/notify/reported.h"

/* Returns the concern of the same case as a reported problem, or NULL if the list has none. */
static const struct concern *find_concern(const struct concerns *all,
                                          const struct reported_concern *reported)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == reported->kind && strcmp(all->list[i].about, reported->about) == 0)
            return &all->list[i];
    return NULL;
}

/* Returns whether a reported outage continues, with its first symptom or a different one. The
 * alert of a halted chain stands for a dead node only until blocks come, which that node misses. */
static bool does_outage_continue(const struct concerns *all,
                                 const struct reported_concern *reported)
{
    const struct concern *first = find_concern(all, reported);
    for (uint32_t i = 0; reported->is_outage && i < all->count; i++) {
        const struct concern *concern = &all->list[i];
        bool is_serious = concern->level >= MESSAGE_ERROR || concern->is_recovering;
        bool is_symptom =
            reported->kind != MESSAGE_HALTED && (concern->same_outage_as >> reported->kind & 1);
        if ((concern == first && concern->is_outage) || (is_serious && is_symptom))
            return true;
    }
    return false;
}

int64_t reported_track_duration_ms(int64_t *since_ms, bool is_so)
{
    if (!is_so)
        *since_ms = 0;
    else if (*since_ms == 0)
        *since_ms = zclock_mono();
    return is_so ? zclock_mono() - *since_ms : -1;
}

/* Lets an alert stand for no further outage once its own has long been over. It can stay open for
 * days after that, as a lesser concern or for lack of news. Returns whether it has changed. */
static bool retire_outage_if_due(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *rest = find_concern(all, reported);
    bool is_calm = reported->is_outage && !does_outage_continue(all, reported);
    if (reported_track_duration_ms(&reported->calm_ms, is_calm) < MESSAGE_RELAPSE_MS)
        return false;
    reported->is_outage = false;
    reported->level = rest ? rest->level : MESSAGE_INFO;
    return true;
}

/* Returns how long a problem has to be gone before it is over (N6). */
static int64_t choose_wait_ms(const struct reported_concern *reported, const struct concerns *all)
{
    if (reported->once)
        return 0;
    if (reported->is_outage && reported->kind != MESSAGE_HALTED && all->is_relapse_likely)
        return MESSAGE_RELAPSE_MS;
    return reported->relapse_ms > 0 ? reported->relapse_ms : MESSAGE_SETTLE_MS;
}

bool reported_track(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *concern = find_concern(all, reported);
    bool is_gone =
        !concern && (all->known >> reported->kind & 1) && !does_outage_continue(all, reported);
    if (concern)
        reported->relapse_ms = concern->relapse_ms;
    reported->is_over =
        reported_track_duration_ms(&reported->gone_ms, is_gone) >= choose_wait_ms(reported, all);
    return retire_outage_if_due(reported, all);
}

/* A penalty is no symptom of an outage, but a case of its own. It is a page all the same. */
static bool is_absence_paged(enum message_kind kind, enum message_level level, bool is_outage)
{
    return is_outage || (kind == MESSAGE_AWAY && level == MESSAGE_CRITICAL);
}

bool reported_is_outage_over(const struct queue_file *file, const struct concerns *all)
{
    for (const struct concern *one = all->list; one < all->list + all->count; one++)
        if (one->is_recovering || is_absence_paged(one->kind, one->level, one->is_outage))
            return false;
    for (uint32_t i = 0; i < file->reported_count; i++)
        if (file->reported[i].is_outage && !file->reported[i].is_over)
            return false;
    return true;
}

bool reported_ends_with_outage(const struct reported_concern *reported)
{
    return !reported->once &&
           (reported->kind == MESSAGE_NODE || reported->kind == MESSAGE_AWAY ||
            reported->kind == MESSAGE_SIGNING || reported->kind == MESSAGE_FAILED);
}

bool reported_withhold_end(struct reported_concern *reported)
{
    if (reported->is_outage || reported->level == MESSAGE_INFO)
        return false;
    reported->level = MESSAGE_INFO;
    return true;
}

uint32_t reported_list_paged_receivers(const struct queue_file *file)
{
    uint32_t paged = 0;
    for (const struct reported_concern *one = file->reported;
         one < file->reported + file->reported_count; one++)
        if (is_absence_paged(one->kind, one->level, one->is_outage))
            paged |= one->sent_to;
    return paged;
}
