/* Follows the reported problems from their beginnings to their ends (reported.h). */
#include "node/notify/reported.h"

#include <string.h>

#include "node/notify/queue.h"

#define RETIRE_MS 120000 /* for which an outage's alert stands for the warnings that outlast it */
#define LAPSE_MS 600000

/* --- beginnings --- */

/* Returns the entry for the same problem as `concern` among those already reported, or NULL. */
static struct reported_concern *find_reported(struct reported_list *list,
                                              const struct concern *concern)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->entries[i].kind == concern->kind &&
            strcmp(list->entries[i].about, concern->about) == 0)
            return &list->entries[i];
    return NULL;
}

/* Returns the receivers that need no alert about a concern, because they have one about the same
 * outage (N3), or get the concern that it repeats. */
static uint32_t find_informed_receivers(const struct reported_list *list,
                                        const struct concern *concern,
                                        const struct audience *audience)
{
    uint32_t informed = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct reported_concern *earlier = &list->entries[i];
        if (earlier->is_outage && (concern->same_outage_as >> earlier->kind & 1))
            informed |= earlier->sent_to & ~audience->sleeping[i] & audience->routes[earlier->kind];
    }
    for (enum message_kind kind = 0; kind < MESSAGE_KIND_COUNT; kind++)
        if (concern->repeated_kinds >> kind & 1)
            informed |= audience->routes[kind];
    return informed;
}

/* Returns whether a problem is more urgent than it was reported, and notes since when its level is
 * higher. That has to last like a new problem. */
static bool track_worsening(struct reported_concern *reported, const struct concern *concern)
{
    if (concern->level <= reported->level)
        reported->worse_ms = 0;
    else if (reported->worse_ms == 0)
        reported->worse_ms = zclock_mono();
    return concern->problem.stage > reported->stage ||
           (reported->worse_ms != 0 && zclock_mono() - reported->worse_ms >= MESSAGE_SETTLE_MS);
}

void reported_note_problem(struct reported_concern *reported, const struct problem *problem,
                           enum message_level level)
{
    reported->code = problem->code;
    reported->sent_level = level;
    reported->stage = problem->stage;
    memcpy(reported->subject, problem->subject, sizeof reported->subject);
}

struct reported_concern *reported_open_if_due(struct reported_list *list,
                                              const struct concern *concern,
                                              struct audience *audience)
{
    struct reported_concern *reported = find_reported(list, concern);
    int64_t settle_ms = concern->settle_ms > 0 ? concern->settle_ms : MESSAGE_SETTLE_MS;
    bool is_event = concern_get_row(concern)->is_event;
    bool still_pages =
        reported && reported->level == MESSAGE_CRITICAL && concern->level == MESSAGE_CRITICAL;
    audience->due &= ~find_informed_receivers(list, concern, audience);
    if (reported && !concern->is_recovering && !track_worsening(reported, concern))
        audience->due &= concern->is_outage || still_pages ? ~reported->sent_to : 0;
    if (concern->is_recovering || audience->due == 0 ||
        (!reported && list->count == REPORTED_MAX) || (!is_event && concern->listed_ms < settle_ms))
        return NULL;
    if (!reported) {
        reported = &list->entries[list->count++];
        *reported = (struct reported_concern){.kind = concern->kind};
    }
    reported->once = is_event;
    reported->relapse_ms = concern->relapse_ms; /* the concern can be gone at the next look */
    reported->is_outage |= concern->is_outage;
    reported->worse_ms = 0;
    if (concern->level > reported->level)
        reported->level = concern->level;
    snprintf(reported->about, sizeof reported->about, "%s", concern->about);
    reported_note_problem(reported, &concern->problem, concern->level);
    return reported;
}

/* --- ends --- */

/* Returns the concern of the same case as a reported problem, or NULL if the list has none. */
static const struct concern *find_concern(const struct concerns *all,
                                          const struct reported_concern *reported)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == reported->kind && strcmp(all->list[i].about, reported->about) == 0)
            return &all->list[i];
    return NULL;
}

/* Returns whether a reported outage continues, with its first symptom or a different one of at
 * least this level. The alert of a halted chain stands for a dead node only until blocks come,
 * which that node misses. */
static bool does_outage_continue(const struct concerns *all,
                                 const struct reported_concern *reported, enum message_level level)
{
    const struct concern *first = find_concern(all, reported);
    for (uint32_t i = 0; reported->is_outage && i < all->count; i++) {
        const struct concern *concern = &all->list[i];
        bool is_serious = concern->level >= level || concern->is_recovering;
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

int64_t reported_measure_quiet_ms(const struct reported_concern *reported)
{
    int64_t since_ms = reported->calm_ms != 0 ? reported->calm_ms : reported->unshown_ms;
    return since_ms != 0 ? zclock_mono() - since_ms : 0;
}

static bool is_page(const struct reported_concern *reported)
{
    return !reported->once &&
           (reported->level == MESSAGE_CRITICAL || reported->sent_level == MESSAGE_CRITICAL);
}

bool reported_stays_after_relapse(const struct reported_concern *reported)
{
    const struct problem_row *jail = problem_get_row(PROBLEM_NEAR_JAIL);
    bool is_near_jail = reported->kind == jail->kind && strcmp(reported->about, jail->about) == 0;
    return reported->is_outage && reported->kind != MESSAGE_HALTED && !is_near_jail;
}

static bool is_kept_open(const struct reported_concern *reported, const struct concerns *all)
{
    return all->is_relapse_open && reported_stays_after_relapse(reported);
}

/* Returns whether the end of this problem reads as an all-clear, whatever its text. */
static bool ends_with_outage(const struct reported_concern *reported)
{
    return !reported->once &&
           (reported->kind == MESSAGE_NODE || reported->kind == MESSAGE_AWAY ||
            reported->kind == MESSAGE_SIGNING || reported->kind == MESSAGE_FAILED);
}

/* Lets an alert stand for no further outage once its own has long been over. It can stay open for
 * days after that, as a lesser concern. Returns whether it has changed. */
static bool retire_outage_if_due(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *rest = find_concern(all, reported);
    bool is_calm = reported->is_outage && !does_outage_continue(all, reported, MESSAGE_ERROR);
    if (reported_track_duration_ms(&reported->calm_ms, is_calm) < RETIRE_MS ||
        is_kept_open(reported, all))
        return false;
    reported->is_outage = false;
    reported->level = rest ? rest->level : MESSAGE_INFO;
    return true;
}

/* Returns how long a problem has to be gone before it is over (N6). */
static int64_t choose_wait_ms(const struct reported_concern *reported, const struct concerns *all)
{
    if (reported->once || (is_page(reported) && concerns_are_calm(all)))
        return 0;
    return reported->relapse_ms > 0 && !is_page(reported) ? reported->relapse_ms
                                                          : MESSAGE_SETTLE_MS;
}

/* Returns whether a page about the validator has waited in vain for evidence of its end, while the
 * node works. No signature comes from a validator that others have outranked, for example. */
static bool has_lapsed(const struct reported_concern *reported)
{
    return is_page(reported) && ends_with_outage(reported) && reported->unshown_ms != 0 &&
           zclock_mono() - reported->unshown_ms >= LAPSE_MS;
}

/* Compares a reported problem with the present concerns, and sets its `is_over`. Returns whether a
 * stored field has changed. */
static bool track_end(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *concern = find_concern(all, reported);
    bool has_changed = retire_outage_if_due(reported, all), is_kept = is_kept_open(reported, all);
    bool is_gone = !concern && (all->known >> reported->kind & 1) &&
                   !does_outage_continue(all, reported, MESSAGE_WARNING);
    if (concern)
        reported->relapse_ms = concern->relapse_ms;
    (void)reported_track_duration_ms(&reported->unshown_ms,
                                     all->does_node_work && concerns_are_calm(all) && !is_kept);
    int64_t gone_ms = reported_track_duration_ms(&reported->gone_ms, is_gone);
    reported->is_over =
        !is_kept && (gone_ms >= choose_wait_ms(reported, all) || has_lapsed(reported));
    return has_changed;
}

/* A penalty is no symptom of an outage, but a case of its own. It is a page all the same. */
static bool is_absence_paged(enum message_kind kind, enum message_level level, bool is_outage)
{
    return is_outage || (kind == MESSAGE_AWAY && level == MESSAGE_CRITICAL);
}

/* Returns whether no concern says that the validator is out of work, and each alert about an outage
 * is over or only kept open. Track all problems first. */
static bool is_outage_over(const struct reported_list *list, const struct concerns *all)
{
    for (const struct concern *one = all->list; one < all->list + all->count; one++)
        if (one->is_recovering || is_absence_paged(one->kind, one->level, one->is_outage))
            return false;
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (one->is_outage && !one->is_over && !is_kept_open(one, all))
            return false;
    return true;
}

/* Returns whether an alert about an outage stays open, so that an all-clear would not be final. */
static bool has_kept_alert(const struct reported_list *list, const struct concerns *all)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (is_kept_open(&list->entries[i], all))
            return true;
    return false;
}

/* Notes that the end of a problem has to wait, so that its return counts as news. That of an outage
 * does not, since its alert still stands. Returns whether a stored field has changed. */
static bool withhold_end(struct reported_concern *reported)
{
    if (reported->is_outage || reported->level == MESSAGE_INFO)
        return false;
    reported->level = MESSAGE_INFO;
    return true;
}

bool reported_close_ended(struct reported_list *list, const struct concerns *all,
                          reported_end_handler *on_end, void *owner)
{
    bool changed = false;
    for (uint32_t i = 0; i < list->count; i++)
        changed |= track_end(&list->entries[i], all);
    bool can_end = is_outage_over(list, all), is_well = can_end && !has_kept_alert(list, all);
    for (uint32_t i = 0; i < list->count; i++) {
        struct reported_concern *reported = &list->entries[i];
        if (!reported->is_over)
            continue;
        if (!can_end && ends_with_outage(reported)) {
            changed |= withhold_end(reported);
            continue;
        }
        if (on_end && !reported->once)
            on_end(owner, reported, is_well && reported->gone_ms != 0);
        memmove(reported, reported + 1, (--list->count - i) * sizeof *reported);
        i--;
        changed = true;
    }
    return changed;
}

/* --- what is open --- */

const struct reported_concern *reported_find_page(const struct reported_list *list)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (is_page(&list->entries[i]))
            return &list->entries[i];
    return NULL;
}

bool reported_has_paged_outage(const struct reported_list *list)
{
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (one->kind != MESSAGE_HALTED && is_absence_paged(one->kind, one->level, one->is_outage))
            return true;
    return false;
}

bool reported_shows_outage(const struct concerns *all)
{
    for (const struct concern *one = all->list; one < all->list + all->count; one++)
        if (one->kind != MESSAGE_HALTED && is_absence_paged(one->kind, one->level, one->is_outage))
            return true;
    return false;
}

uint32_t reported_list_paged_receivers(const struct reported_list *list)
{
    uint32_t paged = 0;
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (is_absence_paged(one->kind, one->level, one->is_outage))
            paged |= one->sent_to;
    return paged;
}
