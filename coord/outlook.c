/* Decides whether a network will get through a halt, and how urgent that is (outlook.h). */
#include "coord/outlook.h"

#include <assert.h>

enum outlook_part outlook_classify(const struct outlook_validator *validator)
{
    assert(validator->host <= OUTLOOK_READY);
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
}

struct outlook outlook_decide(const struct outlook_tally *tally)
{
    const int64_t *power = tally->power;
    struct outlook outlook = {
        .ready = power[OUTLOOK_READY],
        .lacking = power[OUTLOOK_UNCONFIRMED] + power[OUTLOOK_UNPREPARED] + power[OUTLOOK_FAILED],
        .unknown = power[OUTLOOK_SILENT] + power[OUTLOOK_UNTOLD] + power[OUTLOOK_NOT_SIGNING],
    };
    outlook.total = outlook.ready + outlook.lacking + outlook.unknown;
    outlook.needed = 2 * outlook.total / 3 + 1;

    /* CometBFT can neither remove a validator that is not in the set, nor the last one. */
    outlook.is_fatal = tally->count[OUTLOOK_BLOCKING] > 0 ||
                       (outlook.total == 0 && tally->count[OUTLOOK_LEAVING] > 0);
    bool has_too_few = outlook.lacking > 0 && outlook.ready + outlook.unknown < outlook.needed;
    if (outlook.is_fatal || has_too_few)
        outlook.answer = OUTLOOK_WILL_NOT;
    else if (outlook.ready >= outlook.needed && !tally->are_votes_unknown &&
             !tally->awaits_rehearsal)
        outlook.answer = OUTLOOK_WILL_CONTINUE;
    return outlook;
}

enum outlook_alert outlook_choose_alert(const struct outlook *outlook,
                                        const struct outlook_timing *timing)
{
    if (timing->is_vote_open)
        return OUTLOOK_QUIET;
    if (outlook->answer == OUTLOOK_WILL_NOT)
        return timing->left_ms <= 2 * timing->cancel_ms ? OUTLOOK_PAGE : OUTLOOK_WARN;
    if (outlook->ready >= outlook->needed)
        return OUTLOOK_QUIET;
    bool is_near = timing->expects_reports && timing->left_ms < OUTLOOK_DOUBT_MS;
    return is_near || outlook->lacking > 0 ? OUTLOOK_WARN : OUTLOOK_QUIET;
}
