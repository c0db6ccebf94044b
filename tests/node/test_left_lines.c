/* Tests taking out of a node's config.toml what earlier releases have put there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/base/node_options.h"
#include "node/home/config_edit.h"
#include "node/home/left_lines.h"
#include "node/home/mempool.h"
#include "node/home/places.h"

#define MARK "# stagger: for one start;"
#define STATE "stagger-signs-nothing.json"
#define LISTENS "priv_validator_state_file = \"config/" STATE "\""

static char home[] = "/tmp/left-lines-XXXXXX", folder[100];
static const char *const blanks[] = {" ", "  ", "\t", ""};

static int create_home([[maybe_unused]] void **state)
{
    if (!mkdtemp(home))
        return -1;
    (void)snprintf(folder, sizeof folder, "%s/config", home);
    return mkdir(folder, S_IRWXU);
}

static int remove_home([[maybe_unused]] void **state)
{
    file_remove(folder, "config.toml");
    file_remove(folder, STATE);
    return rmdir(folder) | rmdir(home);
}

static void write_config(const char *before, const char *blank, const char *after)
{
    char text[500];
    (void)snprintf(text, sizeof text, "%s%s%s", before, blank, after);
    assert_true(file_save(folder, "config.toml", text, strlen(text), nullptr));
}

static void expect_config(const char *text)
{
    struct config_file file;
    assert_true(config_file_read(home, "config.toml", &file, nullptr));
    assert_string_equal(file.text, text);
    free(file.text);
}

static void the_operators_check_returns_after_any_blanks([[maybe_unused]] void **state)
{
    static const char *const configs[][3] = {
        {"[consensus]\ndouble_sign_check_height = 8", MARK " double_sign_check_height = 0\nx = 1\n",
         "[consensus]\ndouble_sign_check_height = 0\nx = 1\n"},
        {"[consensus]\r\n  double-sign-check-height=8",
         MARK "   double-sign-check-height=1 # mine\r\n",
         "[consensus]\r\n  double-sign-check-height=1 # mine\r\n"},
        {"consensus.double_sign_check_height = 8", MARK "\n[rpc]\n", "[rpc]\n"},
    };
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++)
        for (size_t b = 0; b < sizeof blanks / sizeof *blanks; b++) {
            write_config(configs[i][0], blanks[b], configs[i][1]);
            assert_true(left_lines_find(home).has_check);
            assert_int_equal(node_options_read_double_sign_check(home), 0); /* it delays no start */
            assert_true(left_lines_restore(home, nullptr));
            expect_config(configs[i][2]);
        }
}

static void the_operators_own_values_stay([[maybe_unused]] void **state)
{
    static const char *const configs[] = {
        "[consensus]\ndouble_sign_check_height = 8 # mine\n",
        "[consensus]\ndouble_sign_check_height = 80 " MARK " double_sign_check_height = 0\n",
    };
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++) {
        write_config(configs[i], "", "");
        assert_true(left_lines_restore(home, nullptr));
        expect_config(configs[i]);
        assert_int_not_equal(node_options_read_double_sign_check(home), 0);
    }
}

static void the_operators_state_returns_after_any_blanks([[maybe_unused]] void **state)
{
    static const char *const configs[][3] = {
        {MARK " priv_validator_state_file = \"data/mine.json\"\r\n[rpc]\r\n",
         "priv_validator_state_file = \"data/mine.json\"\r\n[rpc]\r\n", "/data/mine.json"},
        {MARK "\nmoniker = \"x\"\n", "moniker = \"x\"\n", "/data/priv_validator_state.json"},
    };
    char path[PLACE_MAX];
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++)
        for (size_t b = 0; b < sizeof blanks / sizeof *blanks; b++) {
            write_config(LISTENS, blanks[b], configs[i][0]);
            assert_true(file_save(folder, STATE, "{}", 2, nullptr));
            assert_true(left_lines_find(home).has_listening);
            place_signed(home, path);
            assert_string_equal(path + strlen(home), configs[i][2]);
            assert_true(left_lines_restore(home, nullptr));
            expect_config(configs[i][1]);
            assert_false(left_lines_find(home).has_state);
        }
}

static void a_state_that_a_line_names_stays([[maybe_unused]] void **state)
{
    write_config(LISTENS, "", "\n"); /* a tool has dropped the comment */
    assert_true(file_save(folder, STATE, "{}", 2, nullptr));
    assert_true(left_lines_restore(home, nullptr));
    assert_true(left_lines_find(home).has_state);
}

static void the_mempools_size_returns_after_any_blanks([[maybe_unused]] void **state)
{
    for (size_t b = 0; b < sizeof blanks / sizeof *blanks; b++) {
        write_config("[mempool]\nsize = 0", blanks[b],
                     "# stagger: no transactions until block 70, then size = 5000\n");
        assert_int_equal(mempool_read_closed_until(home).n, 70);
        assert_true(mempool_close(home, height_at(80), nullptr));
        assert_true(mempool_open(home, nullptr));
        expect_config("[mempool]\nsize = 5000\n");
    }
}

int main()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_operators_check_returns_after_any_blanks),
        cmocka_unit_test(the_operators_own_values_stay),
        cmocka_unit_test(the_operators_state_returns_after_any_blanks),
        cmocka_unit_test(a_state_that_a_line_names_stays),
        cmocka_unit_test(the_mempools_size_returns_after_any_blanks),
    };
    return cmocka_run_group_tests(tests, create_home, remove_home);
}
