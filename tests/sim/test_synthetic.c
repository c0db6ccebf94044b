/* Tests that synthetic networks are reproducible and plausible. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sim/genesis/synthetic.h"

static void test_network_is_reproducible_and_plausible(void **state)
{
    struct genesis first, second, other;
    uint32_t counts[STATUS_JAILED + 1] = {0}, prefix = 0;
    genesis_synthetic(&first, "synthetic-1", 90, 6, 3, 1, 0);
    genesis_synthetic(&second, "synthetic-1", 90, 6, 3, 1, 0);
    genesis_synthetic(&other, "synthetic-2", 90, 6, 3, 1, 70);
    assert_int_equal(first.record_count, 100);
    assert_memory_equal(first.records, second.records, 100 * sizeof(*first.records));
    assert_memory_not_equal(first.records[0].address, other.records[0].address, ADDRESS_SIZE);
    assert_int_equal(first.properties.min_validators, 61);
    assert_int_equal(other.properties.min_validators, 70);
    for (uint32_t i = 0; i < 100; i++) {
        const struct genesis_record *record = &first.records[i];
        counts[record->status]++;
        prefix += prefix == i && record->status == STATUS_ACTIVE ? 1 : 0;
        assert_true(record->power == 1 && record->balance == GENESIS_BALANCE_DEFAULT);
        assert_true(record->streak <= record->rank && record->streak >= 0);
        assert_true(record->status == STATUS_INACTIVE || record->inactive_until_ms == 0);
    }
    assert_int_equal(counts[STATUS_ACTIVE], 90);
    assert_int_equal(counts[STATUS_INACTIVE], 6);
    assert_int_equal(counts[STATUS_PAUSED], 3);
    assert_int_equal(counts[STATUS_JAILED], 1);
    assert_true(prefix < 90);
    assert_string_equal(first.records[42].moniker, "val-0042");
    assert_int_equal(first.initial_height, 1);
    genesis_clear(&first);
    genesis_clear(&second);
    genesis_clear(&other);
    assert_null(first.records);
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_network_is_reproducible_and_plausible)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
