/* Tests the diagnosis of a halt (coord/diagnosis.h). It goes through all combinations of the facts,
 * and compares each result with the table of coord/DIAGNOSIS.md, which is written here a second
 * time as one condition for each row. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/diagnosis.h"

#define MINUTES(count) ((count) * INT64_C(60000))
#define COUNT_OF(list) ((unsigned)(sizeof(list) / sizeof *(list)))

static const int64_t mute_times[] = {MINUTES(1) - 1, MINUTES(1), MINUTES(5) - 1, MINUTES(5)};
static const int64_t times[] = {MINUTES(5) - 1, MINUTES(5), MINUTES(30) - 1, MINUTES(30)};

/* Takes the next digit of this base from a number. */
static unsigned take_digit(uint32_t *number, unsigned base)
{
    unsigned digit = *number % base;
    *number /= base;
    return digit;
}

/* Fills in the facts that choose the row. Returns false if `number` is beyond the last one. */
static bool fill_row_facts(uint32_t number, struct diagnosis_facts *facts)
{
    facts->course = take_digit(&number, COURSE_COUNT);
    facts->is_return = take_digit(&number, 2);
    facts->is_unmanaged = take_digit(&number, 2);
    facts->need = take_digit(&number, NEEDS_COUNT);
    facts->defect = take_digit(&number, DEFECT_COUNT);
    facts->dispute = take_digit(&number, DISPUTE_COUNT);
    facts->muteness = take_digit(&number, MUTE_COUNT);
    facts->mute_ms = mute_times[take_digit(&number, COUNT_OF(mute_times))];
    facts->activity = take_digit(&number, ACTIVITY_COUNT);
    facts->votes = take_digit(&number, VOTES_COUNT);
    facts->is_first = facts->muteness == MUTE_ALONE;
    facts->is_frozen = facts->course == COURSE_CONTINUES && facts->votes % 2 == 0;
    return number == 0;
}

/* Fills in the facts that choose only the advice or the level. */
static bool fill_other_facts(uint32_t number, struct diagnosis_facts *facts)
{
    facts->release = take_digit(&number, RELEASE_COUNT);
    facts->way_back = take_digit(&number, RETURN_COUNT);
    facts->absence = take_digit(&number, ABSENCE_COUNT);
    facts->risks_jail = take_digit(&number, 2);
    facts->halted_ms = MINUTES(60) - take_digit(&number, 2);
    facts->known_ms = times[take_digit(&number, COUNT_OF(times))];
    facts->unchanged_ms = times[take_digit(&number, COUNT_OF(times))];
    return number == 0;
}

static enum situation find_expected_row(const struct diagnosis_facts *f)
{
    static const int64_t mute_limits[MUTE_COUNT] = {[MUTE_NOT] = INT64_MAX,
                                                    [MUTE_SIGNER] = MINUTES(1),
                                                    [MUTE_SIGNING_STATE] = 15000,
                                                    [MUTE_ALONE] = MINUTES(5),
                                                    [MUTE_CUT_OFF] = MINUTES(1)};
    const bool applies[SITUATION_COUNT] = {
        [SITUATION_SKIPPED] = f->course == COURSE_SKIPPED,
        [SITUATION_UNMANAGED] = f->is_unmanaged,
        [SITUATION_LACKING] = f->need != NEEDS_NOTHING,
        [SITUATION_BEHIND] = f->course == COURSE_CONTINUES &&
                             (f->activity != ACTIVITY_WORKS || f->defect != DEFECT_NONE),
        [SITUATION_DISAGREEMENT] = f->dispute != DISPUTE_NONE,
        [SITUATION_VERSION_FAILS] = f->defect != DEFECT_NONE,
        [SITUATION_CANNOT_VOTE] = f->mute_ms >= mute_limits[f->muteness],
        [SITUATION_WORKING] = f->activity == ACTIVITY_WORKS,
        [SITUATION_TOO_FEW] = f->activity == ACTIVITY_READY && f->votes != VOTES_NOT_LACKING,
        [SITUATION_UNKNOWN] = true};
    enum situation row = SITUATION_NONE;
    while (!applies[row])
        row++;
    return row;
}

/* Returns the row's own level, for a row that has lasted `known_ms`. */
static enum diagnosis_level find_expected_level(const struct diagnosis_facts *f, enum situation row)
{
    bool is_long = f->known_ms >= MINUTES(30);
    bool is_unchanged = f->known_ms >= MINUTES(5) && f->unchanged_ms >= MINUTES(5);
    bool is_calm =
        row == SITUATION_WORKING ||
        (row == SITUATION_UNMANAGED && f->need == NEEDS_NOTHING && f->defect == DEFECT_NONE);
    bool is_late = f->activity == ACTIVITY_UNSEEN ? f->unchanged_ms >= MINUTES(30) : is_unchanged;
    if (f->risks_jail || f->way_back == RETURN_OVERDUE)
        return DIAGNOSIS_CRITICAL;
    if (is_calm)
        return is_long ? DIAGNOSIS_WARNING : DIAGNOSIS_INFO;
    if (row == SITUATION_UNKNOWN)
        return is_late ? DIAGNOSIS_CRITICAL : DIAGNOSIS_INFO;
    if (row != SITUATION_TOO_FEW || is_long || (is_unchanged && f->absence != ABSENCE_ORDINARY))
        return DIAGNOSIS_CRITICAL;
    return is_unchanged || f->absence == ABSENCE_UNBEGUN ? DIAGNOSIS_WARNING : DIAGNOSIS_INFO;
}

/* Returns whether the advice keeps the promises of the header, and does no harm. */
static bool is_advice_sound(const struct diagnosis_facts *f, struct diagnosis found)
{
    bool is_quiet = found.situation == SITUATION_WORKING || found.situation == SITUATION_RETURNING;
    bool is_open = f->way_back != RETURN_NEVER && f->way_back != RETURN_OVER;
    if (diagnosis_allows_snapshot(f) && (f->course != COURSE_CONTINUES || is_open))
        return false;
    if (is_quiet != (found.advice == ADVISE_NOTHING))
        return false;
    if (found.situation == SITUATION_DISAGREEMENT) /* which keeps the data */
        return found.advice >= ADVISE_TAKE_RELEASE && found.advice <= ADVISE_COMPARE;
    switch (found.advice) {
    case ADVISE_GIVE_UP:
        return f->way_back == RETURN_CALLED && !f->is_return && f->course == COURSE_UNSEEN &&
               found.level == DIAGNOSIS_CRITICAL && found.row != SITUATION_TOO_FEW;
    case ADVISE_FIX_OR_LOSE:
        return (f->way_back == RETURN_HELD || f->way_back == RETURN_OVERDUE) &&
               f->course == COURSE_UNSEEN && found.level == DIAGNOSIS_CRITICAL &&
               found.row != SITUATION_TOO_FEW;
    case ADVISE_FIX_BINARY:
        return f->defect == DEFECT_BINARY || (f->is_return && f->way_back == RETURN_CALLED) ||
               (f->defect == DEFECT_STATE && f->way_back != RETURN_NEVER);
    case ADVISE_FIND_CAUSE:
        return f->defect == DEFECT_UNKNOWN &&
               (f->way_back != RETURN_CALLED || f->course == COURSE_CONTINUES);
    case ADVISE_REPLACE_STATE:
        return f->defect == DEFECT_STATE && f->way_back == RETURN_NEVER;
    case ADVISE_RESTART:
        return f->is_frozen && f->defect == DEFECT_NONE && f->muteness < MUTE_ALONE;
    case ADVISE_CHECK_PEERS:
        return !f->is_frozen || f->muteness >= MUTE_ALONE;
    case ADVISE_AWAIT_OTHERS:
        return found.level == DIAGNOSIS_INFO && f->activity == ACTIVITY_READY &&
               (f->is_first || f->votes == VOTES_LACK_OTHERS);
    case ADVISE_CHECK_PEERS_AND_CALL:
        return found.level > DIAGNOSIS_INFO;
    case ADVISE_TAKE_RELEASE:
        return f->release == RELEASE_OUTSIDE;
    default:
        return true;
    }
}

static bool is_result_right(struct diagnosis_facts *f)
{
    enum situation row = f->known = find_expected_row(f);
    enum diagnosis_level level = find_expected_level(f, row);
    bool returns = f->is_return && level == DIAGNOSIS_INFO;
    const struct diagnosis found = diagnosis_decide(f);
    if (returns)
        level = DIAGNOSIS_ERROR;
    return found.row == row && found.situation == (returns ? SITUATION_RETURNING : row) &&
           found.level == (f->halted_ms >= MINUTES(60) ? DIAGNOSIS_CRITICAL : level) &&
           is_advice_sound(f, found);
}

/* Returns whether a fact is set that an earlier row of the table hides in any case. */
static bool has_hidden_facts(const struct diagnosis_facts *f)
{
    int rows = (f->course == COURSE_SKIPPED) + (f->need != NEEDS_NOTHING) + f->is_unmanaged +
               (f->dispute != DISPUTE_NONE) + (f->defect != DEFECT_NONE) +
               (f->muteness != MUTE_NOT);
    return rows > 1 || f->mute_ms != MINUTES(5) || (rows > 0 && f->votes > VOTES_LACKING) ||
           f->need > NEEDS_BINARY;
}

static void all_combinations_follow_the_table(void **state)
{
    (void)state;
    struct diagnosis_facts facts = {.course = COURSE_UNSEEN};
    uint32_t other = 0, wrong = 0;
    for (uint32_t number = 0; fill_row_facts(number, &facts); number++) {
        if (!fill_other_facts(other++, &facts))
            other = 0;
        wrong += !is_result_right(&facts);
    }
    assert_int_equal(wrong, 0);
}

static void each_row_has_its_level_and_advice_at_all_times(void **state)
{
    (void)state;
    struct diagnosis_facts facts = {.course = COURSE_UNSEEN};
    bool was_advised[ADVISE_COUNT] = {false};
    uint32_t wrong = 0;
    for (uint32_t number = 0; fill_row_facts(number, &facts); number++) {
        was_advised[diagnosis_decide(&facts).advice] = true;
        for (uint32_t other = 0; !has_hidden_facts(&facts) && fill_other_facts(other, &facts);
             other++) {
            wrong += !is_result_right(&facts);
            was_advised[diagnosis_decide(&facts).advice] = true;
        }
    }
    assert_int_equal(wrong, 0);
    for (int advice = 0; advice < ADVISE_COUNT; advice++)
        assert_true(was_advised[advice]);
}

/* Otherwise a host that has worked for long would page in the moment in which it is done. */
static void a_new_row_does_not_inherit_the_time_of_the_last(void **state)
{
    (void)state;
    const struct diagnosis_facts facts = {.activity = ACTIVITY_READY,
                                          .votes = VOTES_LACKING,
                                          .absence = ABSENCE_MUTE,
                                          .halted_ms = MINUTES(40),
                                          .unchanged_ms = MINUTES(40),
                                          .known = SITUATION_WORKING,
                                          .known_ms = MINUTES(40)};
    assert_int_equal(diagnosis_decide(&facts).situation, SITUATION_TOO_FEW);
    assert_int_equal(diagnosis_decide(&facts).level, DIAGNOSIS_INFO);
}

static void a_signing_state_that_is_ahead_for_a_moment_pages_no_one(void **state)
{
    (void)state;
    const struct diagnosis_facts facts = {
        .muteness = MUTE_SIGNING_STATE, .mute_ms = 3000, .activity = ACTIVITY_READY};
    assert_int_equal(diagnosis_decide(&facts).level, DIAGNOSIS_INFO);
}

static void scripts_can_rely_on_the_names(void **state)
{
    (void)state;
    static const char *const names[] = {"skipped", "returning",    "unmanaged",     "lacking",
                                        "behind",  "disagreement", "version_fails", "cannot_vote",
                                        "working", "too_few",      "unknown"};
    assert_null(diagnosis_name_situation(SITUATION_NONE));
    assert_int_equal(COUNT_OF(names), SITUATION_COUNT - 1);
    for (unsigned i = 0; i < COUNT_OF(names); i++)
        assert_string_equal(diagnosis_name_situation(SITUATION_SKIPPED + i), names[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_combinations_follow_the_table),
        cmocka_unit_test(each_row_has_its_level_and_advice_at_all_times),
        cmocka_unit_test(a_new_row_does_not_inherit_the_time_of_the_last),
        cmocka_unit_test(a_signing_state_that_is_ahead_for_a_moment_pages_no_one),
        cmocka_unit_test(scripts_can_rely_on_the_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
