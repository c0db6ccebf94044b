/* Tests which ways out a node gets (coord/way_out.h), and the comparison that they rest on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/vitals_read.h"
#include "coord/way_out.h"

static void check_promises(const struct way_out_facts *facts)
{
    const struct ways_out ways = way_out_choose(facts);
    const bool has_changed = facts->version == VITALS_CHANGED || facts->settings == VITALS_CHANGED;
    if (facts->chain == WAY_OUT_CHAIN_HALTED)
        assert_int_equal(ways.data, WAY_OUT_NO);
    if (ways.data == WAY_OUT_YES)
        assert_int_equal(facts->chain, WAY_OUT_CHAIN_CONTINUES);
    if (ways.data != WAY_OUT_NO && facts->cause != ERROR_WRONG_HASH)
        assert_true(facts->cause == ERROR_UNKNOWN && !has_changed && facts->has_failed);
    if (ways.undoes_patch)
        assert_true(facts->has_patch && !has_changed);
    if (ways.awaits_release)
        assert_int_not_equal(facts->chain, WAY_OUT_CHAIN_CONTINUES);
    assert_int_equal(ways.settings == WAY_OUT_YES, facts->settings == VITALS_CHANGED);
    const bool is_of_host = facts->cause == ERROR_HOST_LACKS || facts->cause == ERROR_KILLED ||
                            facts->cause == ERROR_SIGNER_AWAY ||
                            (facts->cause == ERROR_FLAG && facts->settings == VITALS_CHANGED);
    if (facts->version == VITALS_CHANGED)
        assert_int_equal(ways.version, is_of_host ? WAY_OUT_IF : WAY_OUT_YES);
    if (facts->version == VITALS_UNCHANGED && facts->cause == ERROR_UNKNOWN)
        assert_int_equal(ways.version, WAY_OUT_NO);
    if (has_changed)
        assert_false(ways.is_restart_first);
}

static void all_facts_keep_the_promises(void **)
{
    constexpr int CHANGES = VITALS_CHANGE_UNDONE + 1;
    for (int cause = 0; cause <= ERROR_WRONG_HASH; cause++)
        for (int changes = 0; changes < CHANGES * CHANGES; changes++)
            for (int rest = 0; rest < 16 * (WAY_OUT_CHAIN_HALTED + 1); rest++)
                check_promises(
                    &(struct way_out_facts){.cause = (enum error_cause)cause,
                                            .version = (enum vitals_change)(changes % CHANGES),
                                            .settings = (enum vitals_change)(changes / CHANGES),
                                            .was_restart_tried = rest & 1,
                                            .has_failed = rest & 2,
                                            .answers = rest & 4,
                                            .has_patch = rest & 8,
                                            .chain = (enum way_out_chain)(rest / 16)});
}

static void an_unchanged_node_gets_one_restart_and_then_new_data(void **)
{
    struct way_out_facts facts = {.version = VITALS_UNCHANGED,
                                  .settings = VITALS_UNCHANGED,
                                  .has_failed = true,
                                  .chain = WAY_OUT_CHAIN_CONTINUES};
    assert_true(way_out_choose(&facts).is_restart_first);
    facts.was_restart_tried = true;
    assert_false(way_out_choose(&facts).is_restart_first);
    assert_int_equal(way_out_choose(&facts).data, WAY_OUT_YES);
}

static void a_node_without_an_error_or_with_signatures_keeps_its_data(void **)
{
    for (int i = 0; i < 2; i++) {
        struct way_out_facts facts = {.version = VITALS_UNCHANGED,
                                      .settings = VITALS_UNCHANGED,
                                      .was_restart_tried = true,
                                      .answers = i == 0,
                                      .has_failed = i == 1,
                                      .does_key_sign = i == 1,
                                      .chain = WAY_OUT_CHAIN_CONTINUES};
        assert_int_equal(way_out_choose(&facts).data, WAY_OUT_NO);
        assert_true(way_out_choose(&facts).is_restart_first);
        facts.cause = ERROR_WRONG_HASH;
        assert_int_equal(way_out_choose(&facts).data, WAY_OUT_YES);
    }
}

static void without_a_comparison_each_way_has_its_condition(void **)
{
    const struct ways_out ways = way_out_choose(&(struct way_out_facts){.has_failed = true});
    assert_int_equal(ways.version, WAY_OUT_IF);
    assert_int_equal(ways.settings, WAY_OUT_IF);
    assert_int_equal(ways.data, WAY_OUT_IF);
}

static void what_is_outside_comes_first(void **)
{
    struct way_out_facts facts = {.version = VITALS_UNCHANGED, .settings = VITALS_UNCHANGED};
    assert_int_equal(way_out_choose(&facts).outside, WAY_OUT_NOTHING_OUTSIDE);
    facts.has_signer = true;
    assert_int_equal(way_out_choose(&facts).outside, WAY_OUT_CHECK_SIGNER);
    facts.answers = true;
    assert_int_equal(way_out_choose(&facts).outside, WAY_OUT_CHECK_PEERS);
    facts.has_failed = true;
    assert_int_equal(way_out_choose(&facts).outside, WAY_OUT_ASK_CHAIN);
    assert_true(way_out_choose(&facts).awaits_release);
    facts.chain = WAY_OUT_CHAIN_CONTINUES;
    assert_int_equal(way_out_choose(&facts).outside, WAY_OUT_NOTHING_OUTSIDE);
}

static void a_patch_that_has_worked_is_suspected_unless_the_host_is_to_blame(void **)
{
    struct way_out_facts facts = {.version = VITALS_UNCHANGED,
                                  .settings = VITALS_UNCHANGED,
                                  .has_patch = true,
                                  .has_failed = true};
    assert_true(way_out_choose(&facts).undoes_patch);
    facts.cause = ERROR_HOST_LACKS;
    assert_false(way_out_choose(&facts).undoes_patch);
}

static struct vitals_basis make_basis(uint64_t config)
{
    return (struct vitals_basis){
        .installed = 7, .has_files = true, .file_count = 1, .files = {{"config.toml", config}}};
}

static void an_edit_counts_once_the_node_has_loaded_it_or_is_down(void **)
{
    struct vitals vitals = {.run = {.basis = make_basis(1), .stage = VITALS_UNANSWERED},
                            .working = {.basis = make_basis(1)},
                            .next_basis = make_basis(2)};
    assert_int_equal(vitals_find_settings_change(&vitals), VITALS_UNCHANGED);
    vitals.run.stage = VITALS_EXITED;
    assert_int_equal(vitals_find_settings_change(&vitals), VITALS_CHANGED);
    vitals.run.basis = make_basis(2);
    vitals.next_basis = make_basis(1);
    assert_int_equal(vitals_find_settings_change(&vitals), VITALS_CHANGE_UNDONE);
    assert_int_equal(vitals_find_version_change(&vitals), VITALS_UNCHANGED);
    vitals.working.basis = (struct vitals_basis){};
    assert_int_equal(vitals_find_settings_change(&vitals), VITALS_CHANGE_UNKNOWN);
    assert_int_equal(vitals_find_version_change(&vitals), VITALS_CHANGE_UNKNOWN);
}

static void a_further_file_is_no_change_but_a_missing_one_is(void **)
{
    const struct vitals_basis one = make_basis(1);
    struct vitals_basis two = one;
    two.files[two.file_count++] = (struct vitals_file){"old.toml", 5};
    assert_int_equal(vitals_compare_settings(&one, &two), VITALS_UNCHANGED);
    assert_int_equal(vitals_compare_settings(&two, &one), VITALS_CHANGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_facts_keep_the_promises),
        cmocka_unit_test(an_unchanged_node_gets_one_restart_and_then_new_data),
        cmocka_unit_test(a_node_without_an_error_or_with_signatures_keeps_its_data),
        cmocka_unit_test(without_a_comparison_each_way_has_its_condition),
        cmocka_unit_test(what_is_outside_comes_first),
        cmocka_unit_test(a_patch_that_has_worked_is_suspected_unless_the_host_is_to_blame),
        cmocka_unit_test(an_edit_counts_once_the_node_has_loaded_it_or_is_down),
        cmocka_unit_test(a_further_file_is_no_change_but_a_missing_one_is)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
