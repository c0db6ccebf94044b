/* Tests settings as people type them, and as earlier releases understood them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/node/settings_case.h"

/* Case, quotes, blanks and comments around a value do not change it. Shell syntax and broken values
 * are refused. */
static void spellings_of_a_value_are_equivalent(void **state)
{
    static const char *const kinds[] = {
        "DCL", "\"dcl\"", "'Dcl'", "dcl   ", "dcl # x", "dcl\t; y", "\302\240dcl \302\240"};
    static const char *const shells[] = {"a && b", "a > b", "a $HOME", "a --home ~/.x",
                                         "a --home=~/.x"};
    static const char *const lists[] = {"http://a,http://b",    "http://a http://b",
                                        "http://a\n  http://b", "\"http://a\thttp://b\"",
                                        "http://a , http://b,", "HTTP://a,Http://b"};
    const char *urls[SETTINGS_LIST_MAX + 1];
    char text[160];
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct settings *settings = fresh();
        snprintf(text, sizeof text, "[Chain]\rKind = %s\r\rothers = \"http://a\", 'http://b'",
                 kinds[i]);
        accepted(settings, text);
        assert_ptr_equal(settings_chain(settings), &chain_dcl);
        assert_int_equal(settings_urls(settings, urls), 3);
        assert_string_equal(urls[2], "http://b");
        settings_destroy(&settings);
    }
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        struct settings *settings = fresh();
        snprintf(text, sizeof text, "[chain]\nothers = %s\n", lists[i]);
        accepted(settings, text);
        assert_int_equal(settings_urls(settings, urls), 3);
        assert_string_equal(urls[2], "http://b");
        settings_destroy(&settings);
    }
    struct settings *indented = fresh(); /* with the backslash of a shell's line */
    accepted(indented, "[process]\nargs = start \\\n    --x\n    grace = 2m\n");
    assert_string_equal(settings_text(indented, SETTING_PROCESS_ARGS), "start --x");
    assert_int_equal(settings_ms(indented, SETTING_PROCESS_GRACE), 120000);
    settings_destroy(&indented);
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        snprintf(text, sizeof text, "[hooks]\npre_stop = %s\n", shells[i]);
        refused(text, "a.conf:2: hooks.pre_stop: ", "this runs without a shell");
    }
    refused("[agent]\ndir = \"./state\n", "a.conf:2: agent.dir: ", "quotation marks");
    refused("[agent]\ndir = $HOME/state\n", "a.conf:2: agent.dir: ", "variables");
    refused("[agent]\ndir = # none\n", "a.conf:2: agent.dir: ", "it is empty");
    refused("[chain]\nid = ; none\n", "a.conf:2: chain.id: ", "it is empty");
    refused("[chain]\nid = caf\xe9\n", "a.conf:2: chain.id: ", "not in UTF-8");
}

/* A path can contain any letters. Typographic quotes and dashes, as copied from a web page, are
 * refused. */
static void non_ascii_is_accepted_except_lookalikes(void **state)
{
    static const char command[] =
        "/srv/j\xc3\xb6rg/stop.sh \"\xe2\x80\x9cnow\xe2\x80\x9d\" \xc3\xa9";
    char text[160];
    (void)state;
    struct settings *settings = fresh();
    snprintf(text, sizeof text, "[hooks]\npre_stop = %s\n", command);
    accepted(settings, text);
    assert_string_equal(settings_text(settings, SETTING_HOOKS_PRE_STOP), command);
    settings_destroy(&settings);
    refused(
        "[hooks]\npre_stop = sh -c \xe2\x80\x9c"
        "a\xe2\x80\x9d\n",
        "a.conf:2: hooks.pre_stop: ", "character 7 of it is U+201C, which only looks like a quo");
    refused("[hooks]\npre_stop = node \xe2\x80\x93home x\n", "a.conf:2: hooks.pre_stop: ",
            "character 6 of it is U+2013, which only looks like a hyphen");
    refused("[agent]\ndir = \xe2\x80\x9c/srv/a\xe2\x80\x9d\n", "a.conf:2: agent.dir: ",
            "character 1 of it is U+201C, which only looks like a quotation mark");
    refused("[chain]\nid = caf\xc3\xa9\n", "a.conf:2: chain.id: ",
            "character 4 of it is U+00E9, which is not ASCII; expected 1 to 50");
}

static void comments_are_stripped_outside_quotes(void **state)
{
    (void)state;
    struct settings *settings = fresh();
    assert_int_equal(setenv("HOME", "/srv/op", 1), 0);
    accepted(settings, "# gew\xe4hlt\n[agent] # mine\n"
                       "dir = \"./my state\"                ; where it lies\n"
                       "control = ~/control\n"
                       "[gossip]\ndomain = hetzner-fsn1 # rack 7   ; \"x\n"
                       "[hooks]\npre_stop = sh -c \"a ; b # c\" it # own\n"
                       "   more ; too\n"
                       "post_stop = sh -c 'echo $X > /dev/null && b'\n");
    assert_string_equal(settings_text(settings, SETTING_AGENT_DIR), "./my state");
    assert_string_equal(settings_text(settings, SETTING_AGENT_CONTROL), "/srv/op/control");
    assert_string_equal(settings_text(settings, SETTING_GOSSIP_DOMAIN), "hetzner-fsn1");
    assert_string_equal(settings_text(settings, SETTING_HOOKS_PRE_STOP),
                        "sh -c \"a ; b # c\" it more");
    settings_destroy(&settings);
}

/* Values that earlier releases passed on literally, and that worked that way, are still accepted
 * unchanged. */
static void literal_shell_characters_still_work(void **state)
{
    static const char *const commands[] = {
        "post --channel #ops <b>down</b> costs $5 if >=2 are out",
        "ssh node1 systemctl stop dcld && ~/bin/tell $HOME > /dev/null",
        "timeout 60 /usr/bin/ssh -q node1 a | b &",
    };
    (void)state;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        struct settings *settings = fresh();
        char text[160];
        snprintf(text, sizeof text, "[hooks]\npre_stop = %s\n", commands[i]);
        accepted(settings, text);
        assert_string_equal(settings_text(settings, SETTING_HOOKS_PRE_STOP), commands[i]);
        settings_destroy(&settings);
    }
    struct settings *settings = fresh();
    accepted(settings, "[gossip]\ndomain = rack #4 # in Falkenstein\n[tx]\ngas = 7 #few\n");
    assert_string_equal(settings_text(settings, SETTING_GOSSIP_DOMAIN), "rack #4");
    assert_int_equal(settings_whole(settings, SETTING_TX_GAS), 7);
    settings_destroy(&settings);
}

/* Earlier releases took '#' and '~' in a path literally, so a folder that they have created is
 * found again. */
static void existing_literal_path_is_kept(void **state)
{
    char folder[] = "settings-XXXXXX", path[96], text[200];
    (void)state;
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/state # mine", folder);
    for (int there = 0; there < 2; there++) {
        struct settings *settings = fresh();
        assert_true(!there || mkdir(path, 0700) == 0);
        snprintf(text, sizeof text, "[agent]\ndir = %s\n", path);
        accepted(settings, text);
        assert_int_equal(strcmp(settings_text(settings, SETTING_AGENT_DIR), path) == 0, there);
        settings_destroy(&settings);
    }
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings_of_a_value_are_equivalent),
        cmocka_unit_test(non_ascii_is_accepted_except_lookalikes),
        cmocka_unit_test(comments_are_stripped_outside_quotes),
        cmocka_unit_test(literal_shell_characters_still_work),
        cmocka_unit_test(existing_literal_path_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
