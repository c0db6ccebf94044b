/* Follows the reported problems from their beginnings to their ends (reported.h). */
#include "node/notify/reported.h"

#include <string.h>

#include "node/notify/queue.h"

#define RETIRE_MS 120000 /* for which an outage's alert stands without a symptom or evidence */
#define LAPSE_MS 600000

static bool is_page(const struct reported_concern *reported)
{
    return !reported->once &&
           (reported->level == MESSAGE_CRITICAL || reported->sent_level == MESSAGE_CRITICAL);
}

static bool is_same_case(const struct reported_concern *reported, const struct concern *concern)
{
    return reported->kind == concern->kind && strcmp(reported->about, concern->about) == 0;
}

/* --- beginnings --- */

/* Returns the entry for the same problem as `concern` among those already reported, or NULL. An
 * outage joins no page that was sent for something else, since a pager would not ring for that. */
static struct reported_concern *find_reported(struct reported_list *list,
                                              const struct concern *concern)
{
    const bool needs_own_page = concern->is_outage && !concern->is_about_misses;
    for (struct reported_concern *one = list->entries; one < list->entries + list->count; one++) {
        const bool is_other_page = is_page(one) && !one->is_outage;
        if (is_same_case(one, concern) && !(needs_own_page && is_other_page))
            return one;
    }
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
        if (is_same_case(reported, &all->list[i]))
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
        bool is_serious =
            (concern->level >= level && !concern->is_about_misses) || concern->is_recovering;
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

/* Returns whether the end of this problem reads as an all-clear, whatever its text. */
static bool ends_with_outage(const struct reported_concern *reported)
{
    return !reported->once &&
           (reported->kind == MESSAGE_NODE || reported->kind == MESSAGE_AWAY ||
            reported->kind == MESSAGE_SIGNING || reported->kind == MESSAGE_FAILED);
}

/* Returns whether evidence has ended the outage of this alert, whatever else is listed. */
static bool is_end_proven(const struct reported_concern *reported, const struct concerns *all)
{
    return reported->is_outage && (all->proven >> reported->kind & 1) &&
           !does_outage_continue(all, reported, MESSAGE_CRITICAL);
}

/* Returns whether an outage's alert has to stay open after that outage: its missed blocks are still
 * critical, or no signature can end it, as outside the set. */
static bool has_outlasted_outage(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *rest = find_concern(all, reported);
    if (is_end_proven(reported, all))
        return rest && rest->level == MESSAGE_CRITICAL && rest->problem.code == reported->code;
    const bool is_calm = reported->is_outage && !does_outage_continue(all, reported, MESSAGE_ERROR);
    const bool lacks_only_signature =
        reported->kind == MESSAGE_SIGNING && (all->proven >> MESSAGE_NODE & 1);
    return reported_track_duration_ms(&reported->calm_ms, is_calm) >=
           (lacks_only_signature ? MESSAGE_SETTLE_MS : RETIRE_MS);
}

/* Lets such an alert stand for no further outage. Returns whether it has changed. */
static bool retire_outage_if_due(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *rest = find_concern(all, reported);
    if (!has_outlasted_outage(reported, all))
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

/* Returns whether a page's problem is listed. A warning that is left of an outage is not that. */
static bool is_problem_listed(const struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *concern = find_concern(all, reported);
    if (concern && (concern->level >= MESSAGE_ERROR || !ends_with_outage(reported)))
        return true;
    return does_outage_continue(all, reported, MESSAGE_ERROR);
}

/* Returns whether a page has waited in vain for evidence of its end, while the node works. No
 * signature comes from a validator that others have outranked, for example. */
static bool has_lapsed(const struct reported_concern *reported)
{
    return is_page(reported) && reported->unshown_ms != 0 &&
           zclock_mono() - reported->unshown_ms >= LAPSE_MS;
}

/* Compares a reported problem with the present concerns, and sets its `is_over`. Returns whether a
 * stored field has changed. */
static bool track_end(struct reported_concern *reported, const struct concerns *all)
{
    const struct concern *concern = find_concern(all, reported);
    bool has_changed = retire_outage_if_due(reported, all);
    bool is_gone = !concern && (all->known >> reported->kind & 1) &&
                   !does_outage_continue(all, reported, MESSAGE_WARNING);
    if (concern)
        reported->relapse_ms = concern->relapse_ms;
    (void)reported_track_duration_ms(&reported->unshown_ms,
                                     all->does_node_work && !is_problem_listed(reported, all));
    int64_t gone_ms = reported_track_duration_ms(&reported->gone_ms, is_gone);
    reported->is_over = is_end_proven(reported, all) || has_lapsed(reported) ||
                        gone_ms >= choose_wait_ms(reported, all);
    return has_changed;
}

/* A penalty and missed blocks are no symptoms of one outage. They are pages all the same. */
static bool is_absence_paged(enum message_kind kind, enum message_level level, bool is_outage)
{
    return is_outage ||
           (level == MESSAGE_CRITICAL && (kind == MESSAGE_AWAY || kind == MESSAGE_SIGNING));
}

/* Returns whether no concern says that the validator is out of work, and each page about that is
 * over. Missed blocks count only if they have paged. Track all problems first. */
static bool is_outage_over(const struct reported_list *list, const struct concerns *all)
{
    for (const struct concern *one = all->list; one < all->list + all->count; one++) {
        const enum message_level level = one->is_about_misses ? MESSAGE_INFO : one->level;
        if (one->is_recovering || is_absence_paged(one->kind, level, one->is_outage))
            return false;
    }
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (is_absence_paged(one->kind, one->level, one->is_outage) && !one->is_over)
            return false;
    return true;
}

/* Notes the present time for each receiver at which the page about an outage is open. */
static void note_paged_receivers(struct reported_list *list)
{
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
            if (one->is_outage && one->kind != MESSAGE_HALTED && (one->sent_to >> type & 1))
                list->paged_ms[type] = zclock_mono();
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
    note_paged_receivers(list);
    for (uint32_t i = 0; i < list->count; i++)
        changed |= track_end(&list->entries[i], all);
    const bool is_well = is_outage_over(list, all);
    for (uint32_t i = 0; i < list->count; i++) {
        struct reported_concern *reported = &list->entries[i];
        if (!reported->is_over)
            continue;
        const bool is_proven = is_end_proven(reported, all);
        const bool can_wait = !is_proven && !has_lapsed(reported);
        if (!is_well && can_wait && ends_with_outage(reported)) {
            changed |= withhold_end(reported);
            continue;
        }
        if (on_end && !reported->once)
            on_end(owner, reported, is_well && (is_proven || reported->gone_ms != 0));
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

bool reported_has_outage_page(const struct reported_list *list)
{
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (is_page(one) && one->is_outage && !one->is_over)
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

uint32_t reported_list_covered_receivers(const struct reported_list *list,
                                         const struct concern *concern)
{
    uint32_t covered = 0;
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        if (list->paged_ms[type] != 0 &&
            zclock_mono() - list->paged_ms[type] < concern->looks_back_ms)
            covered |= 1u << type;
    return covered;
}

/* --- repeats --- */

/* Returns the concern of a page's own case, if that is a critical outage, or else NULL. A page about
 * missed blocks leaves an outage to the page that this has got. A node that is kept down for its key
 * has an outage too. */
static const struct concern *find_own_outage(const struct reported_concern *reported,
                                             const struct concerns *all)
{
    const struct concern *concern = find_concern(all, reported);
    if (!concern || concern->level != MESSAGE_CRITICAL || !is_page(reported))
        return NULL;
    const struct problem_row *row = concern_get_case(concern);
    const bool is_held_for_key = row->explains_silence && row->topic == PROBLEM_OF_KEY;
    return reported->is_outage || concern->is_about_misses || is_held_for_key ? concern : NULL;
}

/* Returns the first critical concern that says why the node does not work, or NULL. */
static const struct concern *find_present_symptom(const struct concerns *all)
{
    for (const struct concern *one = all->list; one < all->list + all->count; one++)
        if (one->level == MESSAGE_CRITICAL &&
            (one->is_outage || concern_get_case(one)->explains_silence))
            return one;
    return NULL;
}

const struct concern *reported_find_repeat(const struct reported_list *list,
                                           const struct reported_concern *reported,
                                           const struct concerns *all, uint32_t *receivers)
{
    const struct concern *own = find_own_outage(reported, all);
    *receivers = reported->sent_to;
    if (own)
        *receivers &= ~reported_list_covered_receivers(list, own);
    if (own || !reported->is_outage)
        return own;
    for (const struct reported_concern *one = list->entries; one < list->entries + list->count;
         one++)
        if (one->is_outage && (one < reported || find_own_outage(one, all)))
            *receivers &= ~one->sent_to;
    return find_present_symptom(all);
}
