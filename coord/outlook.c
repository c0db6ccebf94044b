/* Counts who is ready for a halt, and decides how urgent that is (outlook.h). */
#include "coord/outlook.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum outlook_share outlook_get_share(enum outlook_part part)
{
    static const enum outlook_share shares[OUTLOOK_PART_COUNT] = {
        [OUTLOOK_READY] = OUTLOOK_SHARE_READY,
        [OUTLOOK_UNCONFIRMED] = OUTLOOK_SHARE_LACKING,
        [OUTLOOK_UNPREPARED] = OUTLOOK_SHARE_LACKING,
        [OUTLOOK_FAILED] = OUTLOOK_SHARE_LACKING,
        [OUTLOOK_OTHER_RELEASE] = OUTLOOK_SHARE_LACKING,
        [OUTLOOK_SILENT] = OUTLOOK_SHARE_UNKNOWN,
        [OUTLOOK_NOT_SIGNING] = OUTLOOK_SHARE_UNKNOWN,
        [OUTLOOK_TRYING] = OUTLOOK_SHARE_UNKNOWN};
    assert(part < OUTLOOK_PART_COUNT);
    return shares[part];
}

enum outlook_part outlook_classify(const struct outlook_validator *validator)
{
    assert(outlook_get_share(validator->host) != OUTLOOK_SHARE_NONE);
    if (!validator->is_in_set)
        return validator->lacks_yes && !validator->is_inactive ? OUTLOOK_BLOCKING : OUTLOOK_OUTSIDE;
    if (validator->lacks_yes)
        return OUTLOOK_LEAVING;
    if (validator->host == OUTLOOK_READY && validator->is_not_signing)
        return OUTLOOK_NOT_SIGNING;
    return validator->host;
}

void outlook_count(struct outlook_tally *tally, enum outlook_part part, int64_t power)
{
    assert(part < OUTLOOK_PART_COUNT);
    tally->power[part] += power;
    tally->count[part]++;
    if (outlook_get_share(part) == OUTLOOK_SHARE_NONE)
        return;
    if (tally->least_power == 0 || power < tally->least_power)
        tally->least_power = power;
    if (power > tally->most_power)
        tally->most_power = power;
}

uint32_t outlook_count_staying(const struct outlook_tally *tally)
{
    uint32_t count = 0;
    for (enum outlook_part part = 0; part < OUTLOOK_PART_COUNT; part++)
        count += outlook_get_share(part) != OUTLOOK_SHARE_NONE ? tally->count[part] : 0;
    return count;
}

static int64_t sum_power(const struct outlook_tally *tally, enum outlook_share share)
{
    int64_t sum = 0;
    for (enum outlook_part part = 0; part < OUTLOOK_PART_COUNT; part++)
        sum += outlook_get_share(part) == share ? tally->power[part] : 0;
    return sum;
}

struct outlook outlook_decide(const struct outlook_tally *tally)
{
    struct outlook outlook = {
        .ready = sum_power(tally, OUTLOOK_SHARE_READY),
        .lacking = sum_power(tally, OUTLOOK_SHARE_LACKING),
        .unknown = sum_power(tally, OUTLOOK_SHARE_UNKNOWN),
        .trying = tally->power[OUTLOOK_TRYING],
    };
    outlook.total = outlook.ready + outlook.lacking + outlook.unknown;
    outlook.needed = 2 * outlook.total / 3 + 1;

    /* CometBFT can neither remove a validator that is not in the set, nor the last one. */
    outlook.is_fatal = tally->count[OUTLOOK_BLOCKING] > 0 ||
                       (outlook.total == 0 && tally->count[OUTLOOK_LEAVING] > 0);
    outlook.is_below_minimum =
        tally->count[OUTLOOK_LEAVING] > 0 && outlook_count_staying(tally) < tally->min_validators;
    bool has_too_few = outlook.lacking > 0 && outlook.ready + outlook.unknown < outlook.needed;
    if (outlook.is_fatal || has_too_few)
        outlook.answer = OUTLOOK_WILL_NOT;
    else if (outlook.ready >= outlook.needed && !tally->are_votes_unknown &&
             !tally->awaits_rehearsal && !outlook.is_below_minimum)
        outlook.answer = OUTLOOK_WILL_CONTINUE;
    return outlook;
}

bool outlook_is_page_due(const struct outlook_timing *timing)
{
    return timing->left_ms <= 2 * timing->cancel_ms;
}

enum outlook_alert outlook_choose_alert(const struct outlook *outlook,
                                        const struct outlook_timing *timing)
{
    if (timing->is_vote_open)
        return OUTLOOK_QUIET;
    if (outlook->answer == OUTLOOK_WILL_NOT)
        return outlook_is_page_due(timing) ? OUTLOOK_PAGE : OUTLOOK_WARN;
    if (outlook->is_below_minimum)
        return OUTLOOK_WARN;
    if (outlook->ready + outlook->trying >= outlook->needed)
        return OUTLOOK_QUIET;
    bool is_near = timing->expects_reports && timing->left_ms < OUTLOOK_DOUBT_MS;
    return is_near || outlook->lacking > 0 ? OUTLOOK_WARN : OUTLOOK_QUIET;
}

/* --- one release for a fork --- */

/* Returns a number that is higher for the better answer, and then for the plan's release. `rest`
 * has only the ready power of hosts whose release is not known. */
static int rank_release(const struct outlook *rest, const struct outlook_release *release)
{
    int64_t ready = rest->ready + release->ready;
    return 4 * (ready >= rest->needed) + 2 * (ready + rest->unknown >= rest->needed) +
           release->is_of_plan;
}

uint32_t outlook_choose_release(const struct outlook_tally *tally,
                                const struct outlook_release *releases, uint32_t count)
{
    struct outlook rest = outlook_decide(tally);
    uint32_t best = 0;
    assert(count > 0);
    for (uint32_t i = 0; i < count; i++)
        rest.ready -= releases[i].ready;
    for (uint32_t i = 1; i < count; i++) {
        int lead = rank_release(&rest, &releases[i]) - rank_release(&rest, &releases[best]);
        if (lead > 0 || (lead == 0 && releases[i].prepared > releases[best].prepared))
            best = i;
    }
    return best;
}

/* --- the margin --- */

static bool has_enough_with(struct outlook_tally tally, int64_t power)
{
    tally.power[OUTLOOK_READY] += power;
    const struct outlook outlook = outlook_decide(&tally);
    return outlook.ready >= outlook.needed;
}

/* A permit might stay unused, so that its holder's vote is there after all. */
bool outlook_needs_validator(const struct outlook_tally *others,
                             const struct outlook_tally *staying, int64_t power)
{
    return (has_enough_with(*others, power) || has_enough_with(*staying, power)) &&
           !has_enough_with(*staying, 0);
}

#define AMOUNT_MAX 24

/* Writes a number of validators, or with a `total` a share of that voting power, rounded down. Real
 * powers have a dozen digits. Returns `text`. */
static const char *write_amount(int64_t amount, int64_t total, char text[AMOUNT_MAX])
{
    int64_t unit = total > INT64_MAX / 1000 ? 1000 : 1;
    int64_t tenths = total > 0 ? amount / unit * 1000 / (total / unit) : 0;
    if (total <= 0)
        snprintf(text, AMOUNT_MAX, "%" PRId64, amount);
    else if (amount > 0 && tenths == 0)
        snprintf(text, AMOUNT_MAX, "<0.1 %%");
    else
        snprintf(text, AMOUNT_MAX, "%d.%d %%", (int)(tenths / 10), (int)(tenths % 10));
    return text;
}

static int64_t round_tenths_up(int64_t amount, int64_t total)
{
    int64_t unit = total > INT64_MAX / 2000 ? 2000 : 1;
    return (amount / unit * 1000 + total / unit - 1) / (total / unit);
}

/* Does the same for what a block needs, but rounded up, since 66.6 % is too little. */
static const char *write_needed(int64_t needed, int64_t total, char text[AMOUNT_MAX])
{
    return total > 0 ? write_amount(round_tenths_up(needed, total), 1000, text)
                     : write_amount(needed, total, text);
}

/* Writes the share that is ready. One that is just enough is not rounded to less than is needed. */
static const char *write_ready(int64_t ready, int64_t needed, int64_t total, char text[AMOUNT_MAX])
{
    bool is_just_enough = total > 0 && ready >= needed &&
                          round_tenths_up(ready, total) == round_tenths_up(needed, total);
    return is_just_enough ? write_needed(needed, total, text) : write_amount(ready, total, text);
}

const char *outlook_describe_count(const struct outlook_tally *tally, char text[OUTLOOK_TEXT_MAX])
{
    const struct outlook outlook = outlook_decide(tally);
    bool is_by_power = tally->least_power != tally->most_power;
    int64_t ready = tally->count[OUTLOOK_READY], total = is_by_power ? outlook.total : 0;
    const int64_t all = outlook_count_staying(tally);
    char power[60] = "", margin[40] = "none to spare", amount[AMOUNT_MAX];
    int64_t needed = is_by_power ? outlook.needed : 2 * all / 3 + 1;
    int64_t spare = (is_by_power ? outlook.ready : ready) - needed;
    if (is_by_power)
        snprintf(power, sizeof power, ", with %s of the voting power",
                 write_ready(outlook.ready, needed, total, amount));
    if (spare > 0)
        snprintf(margin, sizeof margin, "%s to spare", write_amount(spare, total, amount));
    else if (spare < 0)
        snprintf(margin, sizeof margin, "%s too %s", write_amount(-spare, total, amount),
                 is_by_power ? "little" : "few");
    snprintf(text, OUTLOOK_TEXT_MAX,
             "%" PRId64 " of %" PRId64 " validator%s %s ready%s, and %s %s needed: %s", ready, all,
             all == 1 ? "" : "s", ready == 1 || all == 1 ? "is" : "are", power,
             write_needed(needed, total, amount), needed == 1 || is_by_power ? "is" : "are",
             margin);
    return text;
}
