/* The texts that explain why validators are missing after an upgrade, and what can be done about
 * it. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "sim/report/report.h"
#include "sim/report/words.h"

#define NEW_VERSION_REMEDY                                                                         \
    "a version that works, by `stagger upgrade prepare`; on KIRA, then `stagger upgrade retry`"

const struct report_reason report_reasons[WHY_COUNT] = {
    [WHY_LOST] = {"whose host is lost", "start the validator on a different host"},
    [WHY_ASLEEP] = {"without an agent, and no one has done anything by hand",
                    "reach the operators; an agent would have done it"},
    [WHY_BY_HAND] = {"without an agent, whose operators are still working on it",
                     "wait, or help them"},
    [WHY_DOWNLOAD] = {"that could not download the new binary",
                      "install it with `stagger upgrade prepare`"},
    [WHY_CHECKSUM] = {"whose download does not match the plan's checksum",
                      "compare the plan's checksum with the release"},
    [WHY_DISK] = {"whose disk is full", "free space for a copy of the data and the export"},
    [WHY_GENESIS] = {"that created a different genesis and were not started",
                     "compare the exports, then `stagger upgrade retry`"},
    [WHY_START] = {"on which the new version exits", NEW_VERSION_REMEDY},
    [WHY_BLOCKS] = {"on which the new version runs and does not sign", NEW_VERSION_REMEDY},
    [WHY_SPLIT] = {"that compute a different state than the others",
                   "the others' binary, and a copy of their data"},
    [WHY_BARRED] = {"that have signed these heights before",
                    "wait: they join when the others have passed these heights"},
    [WHY_UNHEARD] = {"that receive no gossip", "check their network"},
    [WHY_WAITS] = {"that are waiting for the others", "nothing: the others have to come first"},
    [WHY_LIES] = {"that lie", "none"},
    [WHY_LATE] = {"whose operators are late", "reach the operators"},
    [WHY_UNDER_WAY] = {"on which the upgrade is still under way", "wait"},
    [WHY_ABSENT_WITHOUT_YES] = {"paused or jailed, without a YES",
                                "before the upgrade, each has to vote YES or return to the set, "
                                "or the network has to cancel the plan"},
    [WHY_SET_WITHOUT_YES] = {"without a YES, which is the whole set",
                             "validators have to vote YES, or the network has to cancel the plan"},
};

const char *report_explain_fatal_votes(const struct result *row)
{
    if (row->upgrade.missing[WHY_ABSENT_WITHOUT_YES])
        return "a paused or jailed validator has not voted YES";
    if (row->upgrade.missing[WHY_SET_WITHOUT_YES])
        return "no validator in the set has voted YES, so all are paused";
    return NULL;
}

const char *report_missing(const struct report_upgrade *upgrade, char text[REPORT_MISSING_MAX])
{
    char number[WORDS_MAX];
    size_t used = 0;
    text[0] = '\0';
    for (int why = 0; why < WHY_COUNT; why++) {
        if (!upgrade->missing[why])
            continue;
        used += (size_t)snprintf(text + used, REPORT_MISSING_MAX - used, "%s%s %s (%s)",
                                 used ? "; " : "", words_number(number, upgrade->missing[why]),
                                 report_reasons[why].why, report_reasons[why].remedy);
        assert(used < REPORT_MISSING_MAX);
    }
    return text;
}
