/* Tests the advice that comes with the answer before a halt (node/upgrade/prospect.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/upgrade/prospect.h"

static void only_a_paused_validator_is_told_to_unpause(void **state)
{
    (void)state;
    char line[SHELL_TEXT_MAX], text[PROSPECT_TEXT_MAX];
    struct prospect prospect = {.name = "v2",
                                .has_time = true,
                                .is_scheduled = true,
                                .timing = {.left_ms = 3600000, .cancel_ms = 600000},
                                .own = OUTLOOK_BLOCKING};
    outlook_count(&prospect.tally, OUTLOOK_BLOCKING, 0);
    prospect.outlook = outlook_decide(&prospect.tally);
    struct shell_line advice = prospect_advise(&prospect);
    assert_string_equal(shell_write_line(&advice, line), "stagger unpause");

    prospect.is_blocker_jailed = true;
    advice = prospect_advise(&prospect);
    assert_string_equal(shell_write_line(&advice, line), "stagger tx cancel-upgrade --name v2");
    assert_null(strstr(prospect_describe(&prospect, "", text), "stagger unpause"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_paused_validator_is_told_to_unpause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
