/* Checks each cell of the stop gate against the manual's table, which is written by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/stop.h"

static constexpr size_t PAGE_MAX = 32768;
static constexpr size_t CELL_MAX = 256;

static const char *const stops[STOP_CAUSE_COUNT] = {
    [STOP_FOR_TURN] = "`reboot`, `reboot --to`, or a plan's turn",
    [STOP_FOR_RESTART_NOW] = "`reboot --now`",
    [STOP_FOR_PATCH_NOW] = "`reboot --now --to`",
    [STOP_FOR_SNAPSHOT] = "`reboot --snapshot`",
    [STOP_FOR_SNAPSHOT_NOW] = "`reboot --now --snapshot`",
    [STOP_FOR_MAINTENANCE] = "`pause`",
    [STOP_FOR_MAINTENANCE_NOW] = "`pause --force`",
    [STOP_FOR_ROLLBACK] = "`rollback`",
    [STOP_FOR_ROLLBACK_NOW] = "`rollback --now`",
    [STOP_FOR_SETUP] = "`setup --start`, `setup --give-back`",
    [STOP_FOR_ARMING] = "an arming without a turn",
    [STOP_FOR_SWITCH] = "an upgrade's switch",
    [STOP_FOR_REPAIR] = "the agent's own repair",
    [STOP_FOR_KEY] = "the kill of a second signer"};

static const char *const obstacles[STOP_OBSTACLE_COUNT] = {[STOP_KEY_IN_DOUBT] = "key",
                                                           [STOP_MIGRATES] = "migration",
                                                           [STOP_NO_BACKUP] = "no backup",
                                                           [STOP_IN_HALT] = "halt",
                                                           [STOP_IN_FAILED_HALT] = "failed upgrade",
                                                           [STOP_CHAIN_HALTED] = "no blocks",
                                                           [STOP_OTHER_CHANGE] = "other change",
                                                           [STOP_CHAIN_UNSEEN] = "chain unseen",
                                                           [STOP_ALWAYS_NEEDED] = "power",
                                                           [STOP_GETS_NO_TURN] = "no turn",
                                                           [STOP_GROUP_NEEDS] = "group",
                                                           [STOP_UNNOTICED] = "boot or spare",
                                                           [STOP_IN_MAINTENANCE] = "maintenance",
                                                           [STOP_NEEDED_NOW] = "others down",
                                                           [STOP_NOT_ITS_TURN] = "turn",
                                                           [STOP_HEIGHT_NEAR] = "height",
                                                           [STOP_NO_START_COMMAND] =
                                                               "start command",
                                                           [STOP_CANNOT_START] = "start",
                                                           [STOP_LOSES_DATA] = "data"};

/* The manual's columns, by the answers without and with force. */
static const enum stop_answer columns[][2] = {{STOP_REFUSE, STOP_REFUSE},
                                              {STOP_REFUSE, STOP_GO},
                                              {STOP_WAIT, STOP_WAIT},
                                              {STOP_WAIT, STOP_GO}};

static enum stop_answer judge(enum stop_cause cause, bool is_forced, enum stop_obstacle obstacle)
{
    return stop_judge_obstacle((struct stop_wish){cause, is_forced}, obstacle);
}

static void print_row(FILE *out, enum stop_cause cause)
{
    (void)fprintf(out, "\n|%s|", stops[cause]);
    for (size_t column = 0; column < sizeof columns / sizeof *columns; column++) {
        const char *comma = "";
        for (enum stop_obstacle obstacle = 0; obstacle < STOP_OBSTACLE_COUNT; obstacle++) {
            if (judge(cause, false, obstacle) != columns[column][0] ||
                judge(cause, true, obstacle) != columns[column][1])
                continue;
            (void)fprintf(out, "%s%s", comma, obstacles[obstacle]);
            comma = ", ";
        }
        (void)fputc('|', out);
    }
    (void)fputc('\n', out);
}

static void the_manual_has_each_cell(void **state)
{
    (void)state;
    static char page[PAGE_MAX];
    char row[4 * CELL_MAX];
    FILE *in = fopen(STAGGER_SOURCE_DIR "/node/guide/FORCE.md", "r");
    assert_true(in && fread(page, 1, sizeof page - 1, in) > 0 && fclose(in) == 0);
    for (enum stop_cause cause = 0; cause < STOP_CAUSE_COUNT; cause++) {
        FILE *out = fmemopen(row, sizeof row, "w");
        assert_non_null(out);
        print_row(out, cause);
        assert_int_equal(fclose(out), 0);
        if (!strstr(page, row))
            fail_msg("node/guide/FORCE.md lacks the row%s", row);
    }
    for (enum stop_obstacle obstacle = 0; obstacle < STOP_OBSTACLE_COUNT; obstacle++) {
        (void)snprintf(row, sizeof row, "\n|%s|", obstacles[obstacle]);
        assert_non_null(strstr(page, row));
    }
}

/* Checks S1 to S3 for one stop, with each set of up to four obstacles: one for each answer. */
static void check_all_sets(enum stop_cause cause)
{
    for (uint32_t set = 0; set < UINT32_C(1) << STOP_OBSTACLE_COUNT; set++) {
        if (__builtin_popcount(set) > 4)
            continue;
        struct stop_facts facts = {};
        enum stop_answer strictest = STOP_GO;
        for (enum stop_obstacle obstacle = 0; obstacle < STOP_OBSTACLE_COUNT; obstacle++) {
            facts.has[obstacle] = set >> obstacle & 1;
            if (facts.has[obstacle] && judge(cause, false, obstacle) > strictest)
                strictest = judge(cause, false, obstacle);
        }
        const struct stop_verdict plain = stop_decide((struct stop_wish){cause, false}, &facts);
        assert_int_equal(plain.answer, strictest);
        assert_true(plain.answer == STOP_GO || (facts.has[plain.obstacle] &&
                                                judge(cause, false, plain.obstacle) == strictest));
        assert_true(stop_decide((struct stop_wish){cause, true}, &facts).answer <= plain.answer);
        assert_true(cause != STOP_FOR_KEY || plain.answer == STOP_GO);
    }
}

static void the_strictest_obstacle_decides(void **state)
{
    (void)state;
    for (enum stop_cause cause = 0; cause < STOP_CAUSE_COUNT; cause++)
        check_all_sets(cause);
}

static void the_chain_needs_more_than_two_thirds(void **state)
{
    (void)state;
    static const struct {
        struct stop_powers powers;
        bool is_always_needed, is_needed_now;
    } cases[] = {{{1, 3, 4}, false, false},    {{1, 2, 4}, false, true},
                 {{1, 2, 3}, true, false},     {{33, 67, 100}, false, false},
                 {{33, 66, 100}, false, true}, {{34, 66, 100}, true, false},
                 {{1, 0, 1}, true, false},     {{0, 1, 4}, false, false},
                 {{1, 4, 6}, false, true},     {{1, 5, 7}, false, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct stop_facts facts = stop_weigh_powers(cases[i].powers);
        assert_int_equal(facts.has[STOP_ALWAYS_NEEDED], cases[i].is_always_needed);
        assert_int_equal(facts.has[STOP_NEEDED_NOW], cases[i].is_needed_now);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_manual_has_each_cell),
                                       cmocka_unit_test(the_strictest_obstacle_decides),
                                       cmocka_unit_test(the_chain_needs_more_than_two_thirds)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
