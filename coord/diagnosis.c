/* Decides the situation of an upgrade's halt, its level and the next step (diagnosis.h). */
#include "coord/diagnosis.h"

#include <assert.h>
#include <stddef.h>

#define MINUTE_MS INT64_C(60000)
#define SETTLES_MS 15000 /* at a new block, the signing state is read before the node's height */
#define PATIENCE_MS (5 * MINUTE_MS)
#define LONG_MS (30 * MINUTE_MS)
#define HOUR_MS (60 * MINUTE_MS)

/* --- the row --- */

static bool is_validator_mute(const struct diagnosis_facts *facts)
{
    if (facts->muteness == MUTE_ALONE)
        return facts->mute_ms >= PATIENCE_MS;
    if (facts->muteness == MUTE_SIGNING_STATE)
        return facts->mute_ms >= SETTLES_MS;
    return facts->muteness != MUTE_NOT && facts->mute_ms >= MINUTE_MS;
}

/* Returns the first row that applies, apart from that of a return. */
static enum situation find_row(const struct diagnosis_facts *facts)
{
    bool works = facts->activity == ACTIVITY_WORKS && facts->defect == DEFECT_NONE;
    if (facts->course == COURSE_SKIPPED)
        return SITUATION_SKIPPED;
    if (facts->is_unmanaged)
        return SITUATION_UNMANAGED;
    if (facts->need != NEEDS_NOTHING)
        return SITUATION_LACKING;
    if (facts->course == COURSE_CONTINUES && !works)
        return SITUATION_BEHIND;
    if (facts->dispute != DISPUTE_NONE)
        return SITUATION_DISAGREEMENT;
    if (facts->defect != DEFECT_NONE)
        return SITUATION_VERSION_FAILS;
    if (is_validator_mute(facts))
        return SITUATION_CANNOT_VOTE;
    if (works)
        return SITUATION_WORKING;
    return facts->activity == ACTIVITY_READY && facts->votes != VOTES_NOT_LACKING
               ? SITUATION_TOO_FEW
               : SITUATION_UNKNOWN;
}

/* --- the level --- */

/* KIRA pages earlier, since a return is decided at the end of the enrolment time. */
static enum diagnosis_level rate_too_few(const struct diagnosis_facts *facts, int64_t lasted_ms,
                                         int64_t waited_ms)
{
    if (lasted_ms >= LONG_MS || (facts->absence != ABSENCE_ORDINARY && waited_ms >= PATIENCE_MS))
        return DIAGNOSIS_CRITICAL;
    return waited_ms >= PATIENCE_MS || facts->absence == ABSENCE_UNBEGUN ? DIAGNOSIS_WARNING
                                                                         : DIAGNOSIS_INFO;
}

static enum diagnosis_level rate_row(const struct diagnosis_facts *facts, enum situation row)
{
    int64_t lasted_ms = row == facts->known ? facts->known_ms : 0;
    int64_t waited_ms = lasted_ms < facts->unchanged_ms ? lasted_ms : facts->unchanged_ms;
    bool is_hindered = facts->need != NEEDS_NOTHING || facts->defect != DEFECT_NONE;
    bool is_overdue = facts->activity == ACTIVITY_UNSEEN ? facts->unchanged_ms >= LONG_MS
                                                         : waited_ms >= PATIENCE_MS;
    if (facts->risks_jail || facts->way_back == RETURN_OVERDUE)
        return DIAGNOSIS_CRITICAL;
    if (row == SITUATION_WORKING || (row == SITUATION_UNMANAGED && !is_hindered))
        return lasted_ms >= LONG_MS ? DIAGNOSIS_WARNING : DIAGNOSIS_INFO;
    if (row == SITUATION_TOO_FEW)
        return rate_too_few(facts, lasted_ms, waited_ms);
    return row == SITUATION_UNKNOWN && !is_overdue ? DIAGNOSIS_INFO : DIAGNOSIS_CRITICAL;
}

/* --- the next step --- */

static bool is_return_held(const struct diagnosis_facts *facts)
{
    return facts->way_back == RETURN_HELD || facts->way_back == RETURN_OVERDUE;
}

/* Data from after the height exist only if the chain continues. KIRA's return needs this node's own
 * data, so they are not replaced before the upgrade is final. */
bool diagnosis_allows_snapshot(const struct diagnosis_facts *facts)
{
    return facts->course == COURSE_CONTINUES &&
           (facts->way_back == RETURN_NEVER || facts->way_back == RETURN_OVER);
}

/* On KIRA, `retry` follows each new binary, and makes the data again as soon as that is safe. */
static enum diagnosis_advice advise_on_defect(const struct diagnosis_facts *facts)
{
    static const enum diagnosis_advice by_cause[DEFECT_COUNT] = {
        [DEFECT_UNKNOWN] = ADVISE_FIND_CAUSE,        [DEFECT_BINARY] = ADVISE_FIX_BINARY,
        [DEFECT_TOO_EARLY] = ADVISE_EARLIER_VERSION, [DEFECT_FLAG] = ADVISE_FIX_FLAG,
        [DEFECT_RESOURCES] = ADVISE_GIVE_RESOURCES,  [DEFECT_STATE] = ADVISE_REPLACE_STATE};
    enum halt_defect defect = facts->defect;
    if (defect == DEFECT_STATE && facts->way_back != RETURN_NEVER)
        defect = DEFECT_BINARY;
    bool is_shared =
        (defect == DEFECT_BINARY || defect == DEFECT_UNKNOWN) && facts->course != COURSE_CONTINUES;
    if (is_shared && is_return_held(facts))
        return ADVISE_FIX_OR_LOSE;
    if (is_shared && facts->way_back == RETURN_CALLED)
        return facts->is_return ? ADVISE_FIX_BINARY : ADVISE_GIVE_UP;
    return by_cause[defect];
}

static enum diagnosis_advice advise_on_dispute(const struct diagnosis_facts *facts)
{
    static const enum diagnosis_advice by_release[RELEASE_COUNT] = {
        [RELEASE_UNDECIDED] = ADVISE_COMPARE,
        [RELEASE_LEADS] = ADVISE_CALL_OUTSIDERS,
        [RELEASE_OUTSIDE] = ADVISE_TAKE_RELEASE};
    return by_release[facts->release];
}

static enum diagnosis_advice advise_on_muteness(const struct diagnosis_facts *facts)
{
    if (facts->muteness == MUTE_SIGNER)
        return ADVISE_START_SIGNER;
    return facts->muteness == MUTE_SIGNING_STATE ? ADVISE_SETTLE_SIGNING_STATE : ADVISE_CHECK_PEERS;
}

/* A signing state keeps no node from taking blocks, so it is never the cause here. */
static enum diagnosis_advice advise_node_behind(const struct diagnosis_facts *facts)
{
    if (facts->defect != DEFECT_NONE)
        return advise_on_defect(facts);
    if (facts->dispute != DISPUTE_NONE)
        return facts->release == RELEASE_OUTSIDE ? ADVISE_TAKE_RELEASE : ADVISE_COMPARE;
    if (facts->muteness == MUTE_SIGNER)
        return ADVISE_START_SIGNER;
    if (facts->is_frozen && facts->muteness < MUTE_ALONE)
        return ADVISE_RESTART;
    return facts->activity == ACTIVITY_READY ? ADVISE_CHECK_PEERS : ADVISE_LOOK;
}

/* A version that runs everywhere and makes no block shows no cause. Agents report that when the
 * enrolment time is over. While votes are lacking, the failure of another host says nothing against
 * a version that runs here. */
static enum diagnosis_advice advise_while_waiting(const struct diagnosis_facts *facts,
                                                  enum situation row, enum diagnosis_level level)
{
    static const enum diagnosis_advice by_votes[VOTES_COUNT] = {
        [VOTES_LACKING] = ADVISE_CALL,
        [VOTES_LACK_OTHERS] = ADVISE_CHECK_PEERS_AND_CALL,
        [VOTES_LACK_OWN] = ADVISE_FIND_OWN_VOTE,
        [VOTES_LACK_OWN_IDLE] = ADVISE_SEND_TRANSACTION};
    bool is_early = level == DIAGNOSIS_INFO && facts->activity == ACTIVITY_READY;
    bool sees_no_others =
        row == SITUATION_TOO_FEW ? facts->votes == VOTES_LACK_OTHERS : facts->is_first;
    if (is_early && sees_no_others)
        return ADVISE_AWAIT_OTHERS;
    if (row == SITUATION_TOO_FEW)
        return by_votes[facts->votes];
    bool is_stalled = facts->activity == ACTIVITY_READY && level == DIAGNOSIS_CRITICAL;
    if (is_stalled && is_return_held(facts))
        return ADVISE_FIX_OR_LOSE;
    if (!is_stalled || facts->way_back != RETURN_CALLED)
        return ADVISE_LOOK;
    return facts->is_return ? ADVISE_FIX_BINARY : ADVISE_GIVE_UP;
}

static enum diagnosis_advice choose_advice(const struct diagnosis_facts *facts, enum situation row,
                                           enum diagnosis_level level)
{
    static const enum diagnosis_advice by_need[NEEDS_COUNT] = {
        [NEEDS_BINARY] = ADVISE_BRING_BINARY, [NEEDS_CONFIRMATION] = ADVISE_CONFIRM,
        [NEEDS_HOST] = ADVISE_MEND_HOST,      [NEEDS_ROOM] = ADVISE_MAKE_ROOM,
        [NEEDS_STEP] = ADVISE_MEND_STEP,      [NEEDS_SIGNING_CHOICE] = ADVISE_CHOOSE_SIGNING_STATE};
    switch (row) {
    case SITUATION_SKIPPED:
        return ADVISE_SKIP;
    case SITUATION_UNMANAGED:
        return ADVISE_BY_HAND;
    case SITUATION_LACKING:
        return by_need[facts->need];
    case SITUATION_BEHIND:
        return advise_node_behind(facts);
    case SITUATION_DISAGREEMENT:
        return advise_on_dispute(facts);
    case SITUATION_VERSION_FAILS:
        return advise_on_defect(facts);
    case SITUATION_CANNOT_VOTE:
        return advise_on_muteness(facts);
    case SITUATION_WORKING:
        return ADVISE_NOTHING;
    default:
        return advise_while_waiting(facts, row, level);
    }
}

/* --- the whole --- */

struct diagnosis diagnosis_decide(const struct diagnosis_facts *facts)
{
    assert(facts->need < NEEDS_COUNT && facts->defect < DEFECT_COUNT);
    assert(facts->release < RELEASE_COUNT && facts->votes < VOTES_COUNT);
    enum situation row = find_row(facts);
    enum diagnosis_level level = rate_row(facts, row);
    bool is_in_time = level == DIAGNOSIS_INFO;
    if (facts->halted_ms >= HOUR_MS)
        level = DIAGNOSIS_CRITICAL;
    if (facts->is_return && is_in_time)
        return (struct diagnosis){SITUATION_RETURNING,
                                  level > DIAGNOSIS_ERROR ? level : DIAGNOSIS_ERROR, ADVISE_NOTHING,
                                  row};
    return (struct diagnosis){row, level, choose_advice(facts, row, level), row};
}

const char *diagnosis_name_situation(enum situation situation)
{
    static const char *const names[SITUATION_COUNT] = {[SITUATION_NONE] = NULL,
                                                       [SITUATION_SKIPPED] = "skipped",
                                                       [SITUATION_RETURNING] = "returning",
                                                       [SITUATION_UNMANAGED] = "unmanaged",
                                                       [SITUATION_LACKING] = "lacking",
                                                       [SITUATION_BEHIND] = "behind",
                                                       [SITUATION_DISAGREEMENT] = "disagreement",
                                                       [SITUATION_VERSION_FAILS] = "version_fails",
                                                       [SITUATION_CANNOT_VOTE] = "cannot_vote",
                                                       [SITUATION_WORKING] = "working",
                                                       [SITUATION_TOO_FEW] = "too_few",
                                                       [SITUATION_UNKNOWN] = "unknown"};
    assert(situation < SITUATION_COUNT);
    return names[situation];
}
