/* Counts missed blocks in a sliding window, as the Cosmos SDK's slashing module does. */
#include "sim/report/jail.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"

#define SPARE_BLOCKS 5

struct missed_span {
    uint64_t first, count;
};

/* One validator's missed blocks. The spans before `oldest` have left the window. The latest one is
 * not in the list, so that most misses touch no other memory. */
struct missed_blocks {
    struct missed_span latest;
    struct missed_span *spans;
    uint32_t oldest, span_count, room;
    uint64_t in_window; /* at most: old blocks are forgotten only when that decides */
    bool jailed;
};

struct jail_watch {
    uint64_t window, allowed;
    uint32_t count;
    struct missed_blocks *validators;
};

struct jail_watch *jail_create(uint64_t window, uint64_t must, uint32_t count)
{
    if (window == 0)
        return NULL;
    struct jail_watch *watch = array_new(1, sizeof *watch);
    *watch = (struct jail_watch){window, window - must, count,
                                 array_new(count, sizeof *watch->validators)};
    return watch;
}

void jail_destroy(struct jail_watch **watch)
{
    if (!*watch)
        return;
    for (uint32_t v = 0; v < (*watch)->count; v++)
        free((*watch)->validators[v].spans);
    free((*watch)->validators);
    free(*watch);
    *watch = NULL;
}

/* Forgets the missed blocks before `first`. The latest one is never among them. */
static void forget_blocks_before(struct missed_blocks *missed, uint64_t first)
{
    for (;;) {
        struct missed_span *span =
            missed->oldest < missed->span_count ? &missed->spans[missed->oldest] : &missed->latest;
        if (span->first >= first)
            return;
        uint64_t gone = first - span->first < span->count ? first - span->first : span->count;
        span->first += gone;
        span->count -= gone;
        missed->in_window -= gone;
        missed->oldest += span->count == 0;
    }
}

/* The count in the window never falls while blocks are missed, so the last of them decides. */
void jail_note_misses(struct jail_watch *watch, uint32_t validator, uint64_t first, uint64_t count)
{
    if (!watch || count == 0 || watch->validators[validator].jailed)
        return;
    struct missed_blocks *missed = &watch->validators[validator];
    struct missed_span *latest = &missed->latest;
    if (latest->count > 0 && latest->first + latest->count != first) {
        missed->spans =
            list_room(missed->spans, missed->span_count, &missed->room, sizeof *missed->spans);
        missed->spans[missed->span_count++] = *latest;
        latest->count = 0;
    }
    if (latest->count == 0)
        latest->first = first;
    latest->count += count;
    missed->in_window += count;
    if (missed->in_window > watch->allowed && first + count > watch->window)
        forget_blocks_before(missed, first + count - watch->window);
    missed->jailed = missed->in_window > watch->allowed;
}

void jail_note_lost(struct jail_watch *watch, uint32_t validator)
{
    if (watch && watch->allowed < watch->window)
        watch->validators[validator].jailed = true;
}

double jail_compute_sure_ms(uint64_t forgiven, int64_t block_ms, int64_t round_ms)
{
    return (double)(forgiven + SPARE_BLOCKS) * (double)(block_ms + round_ms);
}

void jail_fill_result(const struct jail_watch *watch, const struct genesis_record *records,
                      const bool *singled_out, struct report_jail *jail)
{
    double total = 0, jailed = 0;
    if (!watch)
        return;
    *jail = (struct report_jail){.known = true};
    for (uint32_t v = 0; v < watch->count; v++) {
        total += (double)records[v].power;
        if (!watch->validators[v].jailed)
            continue;
        jailed += (double)records[v].power;
        jail->count++;
        jail->by_chance += !singled_out[v];
        if (!singled_out[v] || jail->named_count == JAILED_NAMED_MAX)
            continue;
        struct report_name *name = &jail->named[jail->named_count++];
        name->validator = v;
        memcpy(name->moniker, records[v].moniker, sizeof name->moniker);
    }
    jail->power = (uint32_t)(1000 * jailed / total + 0.5);
}

void jail_describe(const struct report_jail *jail, bool cut_short, struct sheet *sentences)
{
    char names[JAILED_NAMED_MAX * (GENESIS_MONIKER_MAX + 2) + 100] = "", share[WORDS_MAX];
    size_t used = 0;
    uint32_t unlisted = jail->count - jail->by_chance - jail->named_count;
    if (!jail->known)
        return;
    if (jail->count == 0) {
        if (cut_short)
            sheet_add_with_option(
                sentences, "No validator would be jailed before the simulation ends.",
                "No validator would be jailed before the simulation ends; a later --until shows more.");
        else
            sheet_add(sentences, "No validator would be jailed.");
        return;
    }
    for (uint32_t i = 0; i < jail->named_count; i++)
        used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", i ? ", " : "",
                                 jail->named[i].moniker);
    if (unlisted)
        used += (size_t)snprintf(names + used, sizeof names - used, ", %" PRIu32 " more", unlisted);
    const char *open = cut_short ? " More could follow after the simulation ends." : "";
    report_weight(share, true, jail->power);
    if (jail->by_chance)
        (void)snprintf(names + used, sizeof names - used,
                       ". That share includes %" PRIu32 " drawn by chance", jail->by_chance);
    if (used > 0)
        sheet_add(sentences, "Would be jailed, with %s of the voting power: %s.%s", share, names,
                  open);
    else
        sheet_add(sentences,
                  "%" PRIu32
                  " validator%s, drawn by chance, would be jailed, with %s of the voting power.%s",
                  jail->by_chance, words_plural(jail->by_chance), share, open);
}
