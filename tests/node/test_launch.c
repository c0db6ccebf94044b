/* Tests recognizing the command line of a running node (node/base/launch.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/launch.h"

static void node_command_lines_are_recognized(void **state)
{
    static const struct {
        const char *line;
        bool starts, is;
    } lines[] = {
        {"sekaid start --home /sekai", true, true},
        {"/opt/x/cosmovisor/current/bin/dcld  start", true, true},
        {"/usr/bin/setpriv --reuid=7 --clear-groups /opt/sekaid start", true, false},
        {"runuser --user guest -- sekaid start", true, false},
        {"cometbft node --home /x", true, true},
        {"sekaid --home /sekai start", true, true},
        {"sekaid --home=/sekai --trace start --x", true, true},
        {"/usr/local/bin/story run --home /x", true, true},
        {"cometbft run", false, false},
        {"cosmovisor run run", true, false},
        {"/scaller start --restart 5", true, false},
        {"cosmovisor start --home /x", true, false},
        {"/usr/bin/docker start -a node", true, false},
        {"/scaller wait", false, false},
        {"/bin/sleep infinity", false, false},
        {"sh -c dcld start", false, false},
        {"dcld --home start", true, true}, /* ambiguous: a folder or the command */
        {"dcld --home /x status", false, false},
        {"dcld --home", false, false},
        {"sekaid started", false, false},
        {"sekaid version", false, false},
        {"start", false, false},
        {"", false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        assert_int_equal(launch_starts_node(lines[i].line), lines[i].starts);
        assert_int_equal(launch_is_node(lines[i].line), lines[i].is);
    }
}

/* A command line can have any length, even with a first word that is too long for a path. */
static void very_long_command_lines_are_handled(void **state)
{
    static char line[5000];
    (void)state;
    memset(line, 'x', sizeof line - 1);
    memcpy(line + sizeof line - 7, " start", 6);
    assert_true(launch_starts_node(line));
    memset(line, ' ', sizeof line - 1);
    assert_false(launch_is_node(line));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_command_lines_are_recognized),
        cmocka_unit_test(very_long_command_lines_are_handled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
