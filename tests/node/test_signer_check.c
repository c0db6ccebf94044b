/* Tests setting double_sign_check_height in a node's config.toml for one start, and reading what
 * the node logs about it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "coord/key_check.h"
#include "node/base/file.h"
#include "node/base/node_options.h"
#include "node/base/reason.h"
#include "node/home/config_edit.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"
#include "tests/node/lines.h"

static char home[] = "/tmp/signer-check-XXXXXX", folder[100];

static int create_home(void **state)
{
    (void)state;
    if (!mkdtemp(home))
        return -1;
    (void)snprintf(folder, sizeof folder, "%s/config", home);
    return mkdir(folder, 0700);
}

static int remove_home(void **state)
{
    (void)state;
    file_remove(folder, "config.toml");
    return rmdir(folder) | rmdir(home);
}

static void write_config(const char *text)
{
    assert_true(file_save(folder, "config.toml", text, strlen(text), NULL));
}

static void expect_config(const char *text)
{
    struct config_file file;
    assert_true(config_file_read(home, "config.toml", &file, NULL));
    assert_string_equal(file.text, text);
    free(file.text);
}

static void the_check_is_set_and_leaves_no_trace(void **state)
{
    static const char *const configs[] = {
        "[consensus]\ndouble_sign_check_height = 0\nx = 1\n",
        "[consensus]\r\n  double-sign-check-height=1 # mine\r\n",
        "[consensus]\ndouble_sign_check_height = 0",
        "[ consensus ]\n# double_sign_check_height = 5\n",
        "moniker = \"consensus\"\n[rpc]\n",
    };
    char value[NODE_CONFIG_VALUE_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++) {
        write_config(configs[i]);
        assert_true(signer_check_set(home, NULL));
        assert_true(signer_check_set(home, NULL));
        assert_true(node_config_value(home, "consensus.double_sign_check_height", value));
        assert_int_equal(strtol(value, NULL, 10), KEY_CHECK_BLOCKS);
        assert_int_equal(node_options_read_double_sign_check(home), 0); /* it delays no start */
        assert_true(signer_check_remove(home, NULL));
        expect_config(configs[i]);
    }
}

static void the_operators_own_check_stays(void **state)
{
    static const char own[] = "[consensus]\ndouble_sign_check_height = 8 # mine\n";
    (void)state;
    write_config(own);
    assert_true(signer_check_set(home, NULL));
    expect_config(own);
    assert_true(signer_check_remove(home, NULL));
    expect_config(own);
    assert_int_equal(node_options_read_double_sign_check(home), 8);
}

static void no_table_is_defined_twice(void **state)
{
    static const char inline_table[] = "consensus = { timeout_commit = \"1s\" }\n";
    (void)state;
    write_config(inline_table);
    assert_false(signer_check_set(home, NULL));
    expect_config(inline_table);
}

static void a_users_own_file_is_changed_in_any_group_and_a_strangers_in_none(void **state)
{
    constexpr uid_t user = 61234;
    static const char config[] = "[consensus]\ndouble_sign_check_height = 0\n";
    char path[sizeof folder + sizeof "/config.toml"];
    struct fault cause;
    (void)state;
    write_config(config);
    (void)snprintf(path, sizeof path, "%s/config.toml", folder);
    if (chown(home, user, 0) != 0 || chown(folder, user, 0) != 0 || chmod(path, 0666) != 0) {
        skip(); /* files of different users need root */
    }
    for (uid_t owner = 0; owner <= user; owner += user) {
        assert_int_equal(chown(path, owner, user + 1), 0);
        assert_int_equal(seteuid(user), 0);
        enum signer_check_obstacle obstacle = signer_check_find_obstacle(home, &cause);
        bool is_set = signer_check_set(home, NULL);
        assert_int_equal(seteuid(0), 0);
        assert_int_equal(obstacle, owner == user ? SIGNER_CHECK_POSSIBLE : SIGNER_CHECK_UNWRITABLE);
        assert_int_equal(is_set, owner == user);
    }
}

static void a_node_that_does_not_catch_up_first_cannot_look(void **state)
{
    static const struct {
        const char *config;
        char *flag;
        enum signer_check_obstacle obstacle;
    } cases[] = {
        {"block_sync = false\n", nullptr, SIGNER_CHECK_TOO_EARLY},
        {"fast_sync = false # old\r\n", nullptr, SIGNER_CHECK_TOO_EARLY},
        {"block_sync = true\n", "--block_sync=false", SIGNER_CHECK_TOO_EARLY},
        {"block_sync = false\n", "--block_sync=true", SIGNER_CHECK_POSSIBLE},
        {"fast_sync = true\n", nullptr, SIGNER_CHECK_POSSIBLE},
        {"# block_sync = false\n[blocksync]\nversion = \"v0\"\n", nullptr, SIGNER_CHECK_POSSIBLE},
    };
    struct fault cause;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *const args[] = {"start", cases[i].flag, nullptr};
        write_config(cases[i].config);
        node_options_set_command("simd", args);
        enum signer_check_obstacle obstacle = signer_check_find_obstacle(home, &cause);
        node_options_set_command("simd", nullptr);
        assert_int_equal(obstacle, cases[i].obstacle);
    }
}

static void each_logger_shows_the_hit(void **state)
{
    static const char *const lines[] = {
        "I[2024-05-01|10:00:00.000] found signature from the same key module=consensus idx=0 height=51",
        "\033[32mINF\033[0m Found signature from the same key \033[36mheight=\033[0m51 idx=0",
        "{\"level\":\"info\",\"height\":51,\"message\":\"found signature from the same key\"}",
    };
    uint64_t height;
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert_true(reason_read_found_signature(read_line(lines[i]), &height));
        assert_int_equal(height, 51);
    }
    assert_true(reason_read_found_signature(
        read_line("panic: Failed to start consensus state: found signature from the same key"),
        &height));
    assert_int_equal(height, 0);
    assert_false(reason_read_found_signature(read_line("INF committed state height=51"), &height));
}

static void a_node_that_listens_keeps_its_own_state_for_the_agent(void **state)
{
    static const char *const configs[][2] = {
        {"priv_validator_state_file = \"data/mine.json\"\r\n[rpc]\r\n", "/data/mine.json"},
        {"  priv-validator-state-file='mine.json' # mine", "/mine.json"},
        {"moniker = \"x\"\n[rpc]\n", "/data/priv_validator_state.json"},
    };
    char value[NODE_CONFIG_VALUE_MAX], path[PLACE_MAX], blocker[PATH_MAX];
    (void)state;
    (void)snprintf(blocker, sizeof blocker, "%s/" NODE_OPTIONS_LISTENING_FILE, home);
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++) {
        write_config(configs[i][0]);
        assert_true(signer_check_set_listening(home, NULL));
        assert_true(signer_check_set_listening(home, NULL));
        assert_true(signer_check_is_listening(home));
        assert_true(node_config_value(home, "priv_validator_state_file", value));
        assert_string_equal(value, NODE_OPTIONS_LISTENING_FILE);
        assert_int_equal(access(blocker, R_OK), 0);
        place_signed(home, path);
        assert_string_equal(path + strlen(home), configs[i][1]);
        assert_true(signer_check_remove_listening(home, NULL));
        assert_false(signer_check_is_listening(home));
        signer_check_delete_listening_state(home);
        assert_int_equal(access(blocker, F_OK), -1);
        assert_false(signer_check_is_of_sei(home));
        expect_config(configs[i][0]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_check_is_set_and_leaves_no_trace),
        cmocka_unit_test(the_operators_own_check_stays),
        cmocka_unit_test(no_table_is_defined_twice),
        cmocka_unit_test(a_users_own_file_is_changed_in_any_group_and_a_strangers_in_none),
        cmocka_unit_test(a_node_that_does_not_catch_up_first_cannot_look),
        cmocka_unit_test(a_node_that_listens_keeps_its_own_state_for_the_agent),
        cmocka_unit_test(each_logger_shows_the_hit),
    };
    return cmocka_run_group_tests(tests, create_home, remove_home);
}
