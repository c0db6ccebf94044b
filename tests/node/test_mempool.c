/* Tests setting the mempool's size in a node's config.toml to 0 and back, with everything else left
 * as the operator wrote it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/home/mempool.h"

#define CLOSED "0 # stagger: no transactions until block 61, then "
#define TEXT_MAX 1000

static char home[] = "mempool-XXXXXX", config[120];

static void write_config(const char *text)
{
    FILE *file = fopen(config, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

/* Returns the content of config.toml in a static buffer. */
static const char *read_config(void)
{
    static char text[TEXT_MAX];
    FILE *file = fopen(config, "r");
    assert_non_null(file);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    assert_int_equal(fclose(file), 0);
    return text;
}

static int create_home(void **state)
{
    char folder[100];
    (void)state;
    if (!mkdtemp(home))
        return -1;
    snprintf(folder, sizeof folder, "%s/config", home);
    snprintf(config, sizeof config, "%s/config.toml", folder);
    return mkdir(folder, 0700);
}

static int remove_home(void **state)
{
    char command[100];
    (void)state;
    snprintf(command, sizeof command, "rm -r %s", home);
    return system(command); /* NOLINT(cert-env33-c): a folder of our own */
}

static void closing_and_opening_restores_the_file(void **state)
{
    (void)state;
    static const struct {
        const char *before, *closed;
    } cases[] = {
        {"[mempool]\nsize = 5000\n", "[mempool]\nsize = " CLOSED "size = 5000\n"},
        {"size = 1\n[rpc]\nsize = 2\n\n[ mempool ] # here\nrecheck = true\n"
         "  size=5000   # enough\ncache_size = 3\n"
         "[p2p]\nsize = 4",
         "size = 1\n[rpc]\nsize = 2\n\n[ mempool ] # here\nrecheck = true\n  size=" CLOSED
         "  size=5000   # enough\ncache_size = 3\n[p2p]\nsize = 4"},
        {"[mempool]\r\nsize = 5_000\r\n[p2p]\r\n",
         "[mempool]\r\nsize = " CLOSED "size = 5_000\r\n[p2p]\r\n"},
        {"[mempool]\n\"size\" = \"5000\"", "[mempool]\n\"size\" = " CLOSED "\"size\" = \"5000\""},
        {"mempool.size = 7\n[rpc]\n", "mempool.size = " CLOSED "mempool.size = 7\n[rpc]\n"},
        {"[mempool]\n# size = 1\nsize = 2\n", "[mempool]\n# size = 1\nsize = " CLOSED "size = 2\n"},
    };
    struct fault fault = {""};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        write_config(cases[i].before);
        assert_int_equal(mempool_read_closed_until(home).n, 0);
        assert_true(mempool_close(home, height_at(61), &fault));
        assert_string_equal(read_config(), cases[i].closed);
        assert_int_equal(mempool_read_closed_until(home).n, 61);
        assert_true(mempool_close(home, height_at(99), &fault)); /* the next upgrade */
        assert_int_equal(mempool_read_closed_until(home).n, 99);
        for (int again = 0; again < 2; again++) {
            assert_true(mempool_open(home, &fault));
            assert_string_equal(read_config(), cases[i].before);
        }
    }
}

/* A size that the operator has edited in the meantime is left alone. */
static void operator_edits_are_kept(void **state)
{
    (void)state;
    static const char *const edited[] = {
        "[mempool]\nsize = 200\n", "[mempool]\nsize = 0\n",
        "[mempool]\nsize = 200 # stagger: no transactions until block 61, then size = 5000\n",
        "[mempool]\nsize = 0 # stagger: no transactions until block soon, then size = 5000\n"};
    struct fault fault = {""};
    for (size_t i = 0; i < sizeof edited / sizeof *edited; i++) {
        write_config(edited[i]);
        assert_int_equal(mempool_read_closed_until(home).n, 0);
        assert_true(mempool_open(home, &fault));
        assert_string_equal(read_config(), edited[i]);
    }
}

static void symlink_and_mode_are_kept(void **state)
{
    (void)state;
    char place[100];
    struct stat about;
    struct fault fault = {""};
    snprintf(place, sizeof place, "%s/elsewhere.toml", home);
    write_config("[mempool]\nsize = 5000\n");
    assert_int_equal(chmod(config, 0640), 0);
    assert_int_equal(rename(config, place), 0);
    assert_int_equal(symlink("../elsewhere.toml", config), 0);
    assert_true(mempool_close(home, height_at(61), &fault));
    assert_int_equal(lstat(config, &about), 0);
    assert_true(S_ISLNK(about.st_mode));
    assert_int_equal(stat(config, &about), 0);
    assert_int_equal(about.st_mode & 07777, 0640);
    assert_int_equal(mempool_read_closed_until(home).n, 61);
    assert_int_equal(unlink(config), 0);
}

static void closing_fails_without_file_or_size(void **state)
{
    (void)state;
    struct fault fault = {""};
    assert_int_equal(mempool_read_closed_until(home).n, 0);
    assert_false(mempool_close(home, height_at(61), &fault));
    assert_non_null(strstr(fault.text, "config.toml: No such file"));
    assert_true(mempool_open(home, &fault));
    write_config("[rpc]\nsize = 5000\n");
    assert_false(mempool_close(home, height_at(61), &fault));
    assert_non_null(strstr(fault.text, "has no size in [mempool]"));
    assert_string_equal(read_config(), "[rpc]\nsize = 5000\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(closing_and_opening_restores_the_file),
        cmocka_unit_test(operator_edits_are_kept),
        cmocka_unit_test(symlink_and_mode_are_kept),
        cmocka_unit_test(closing_fails_without_file_or_size),
    };
    return cmocka_run_group_tests(tests, create_home, remove_home);
}
