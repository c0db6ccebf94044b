/* Compares the upgrade's state transitions and its ladder of attempts with the tables in
 * coord/UPGRADE.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/upgrade.h"

#define TEXT_MAX 65536
#define S 500 /* the last block before the halt */
#define T LADDER_TRIAL

/* Writes the allowed transitions as UPGRADE.md lists them. */
static void render_transitions(char *text, size_t size)
{
    size_t used = 0;
    for (int from = 0; from < LADDER_STATE_COUNT; from++) {
        used += (size_t)snprintf(text + used, size - used, "%s ->",
                                 ladder_state_name((enum ladder_state)from));
        for (int to = 0; to < LADDER_STATE_COUNT; to++)
            if (ladder_moves((enum ladder_state)from, (enum ladder_state)to))
                used += (size_t)snprintf(text + used, size - used, " %s",
                                         ladder_state_name((enum ladder_state)to));
        used += (size_t)snprintf(text + used, size - used, "\n");
        assert_true(used < size);
    }
}

static void the_page_lists_the_table(void **state)
{
    (void)state;
    static char page[TEXT_MAX];
    char table[2048];
    FILE *file = fopen(STAGGER_SOURCE_DIR "/coord/UPGRADE.md", "r");
    assert_non_null(file);
    page[fread(page, 1, sizeof page - 1, file)] = '\0';
    assert_int_equal(fclose(file), 0);
    char *from = strstr(page, "<!-- upgrade moves -->\n```\n");
    assert_non_null(from);
    from += strlen("<!-- upgrade moves -->\n```\n");
    char *end = strstr(from, "```\n<!-- /upgrade moves -->");
    assert_non_null(end);
    *end = '\0';
    render_transitions(table, sizeof table);
    assert_string_equal(from, table);
}

/* PROVEN is reachable from every state. FAILED follows only STOPPING, and PROVEN only ENROLLED. */
static void every_state_can_end_well(void **state)
{
    (void)state;
    bool ends[LADDER_STATE_COUNT] = {[LADDER_PROVEN] = true};
    for (int round = 0; round < LADDER_STATE_COUNT; round++)
        for (int a = 0; a < LADDER_STATE_COUNT; a++)
            for (int b = 0; b < LADDER_STATE_COUNT; b++)
                ends[a] |= ladder_moves((enum ladder_state)a, (enum ladder_state)b) && ends[b];
    for (int s = 0; s < LADDER_STATE_COUNT; s++) {
        assert_true(ends[s]);
        assert_int_equal(ladder_moves((enum ladder_state)s, LADDER_FAILED), s == LADDER_STOPPING);
        assert_int_equal(ladder_moves((enum ladder_state)s, LADDER_PROVEN), s == LADDER_ENROLLED);
    }
}

static void the_ladder_is_as_the_page_says(void **state)
{
    (void)state;
    static const struct {
        enum ladder_kind kind;
        uint32_t attempt;
        enum ladder_form form;
        uint64_t first;
    } rungs[] = {
        {LADDER_FORK_ID, 0, FORM_UPDATED, 1},
        {LADDER_FORK_ID, 1, FORM_RETURNED, S + 1},
        {LADDER_FORK_ID, 2, FORM_RETURNED, S + T + 2},
        {LADDER_FORK, 0, FORM_UPDATED, S + 1},
        {LADDER_FORK, 1, FORM_RETURNED, S + T + 2},
        {LADDER_FORK, 2, FORM_RETURNED, S + 2 * T + 3},
        {LADDER_SWITCH_SKIP, 0, FORM_DATA, S + 1},
        {LADDER_SWITCH_SKIP, 1, FORM_DATA, S + 1},
        {LADDER_SWITCH_SKIP, 2, FORM_RETURNED, S + T + 2},
        {LADDER_SWITCH_SKIP, 3, FORM_RETURNED, S + 2 * T + 3},
        {LADDER_SWITCH, 0, FORM_DATA, S + 1},
        {LADDER_SWITCH, 1, FORM_RETURNED, S + T + 2},
    };
    for (size_t i = 0; i < sizeof rungs / sizeof *rungs; i++) {
        struct ladder_rung rung =
            ladder_rung(rungs[i].kind, height_at(S), LADDER_TRIAL, rungs[i].attempt);
        assert_int_equal(rung.form, rungs[i].form);
        assert_int_equal(rung.first.n, rungs[i].first);
        assert_int_equal(rung.new_program, rungs[i].attempt == 0);
        assert_int_equal(rung.new_id, rungs[i].attempt == 0 && rungs[i].kind == LADDER_FORK_ID);
        assert_int_equal(rung.skip, rungs[i].attempt == 1 && rungs[i].kind == LADDER_SWITCH_SKIP);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_page_lists_the_table),
        cmocka_unit_test(every_state_can_end_well),
        cmocka_unit_test(the_ladder_is_as_the_page_says),
    };
    return cmocka_run_group_tests_name("upgrade_table", tests, NULL, NULL);
}
