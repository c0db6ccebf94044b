/* Text from the chain and secrets in URLs: what is changed, and what stays as it is. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"
#include "proto/base/url_secret.h"

#define ROOM 200
#define COUNT(list) (sizeof(list) / sizeof *(list))

struct change {
    const char *before, *after; /* NULL: it stays */
};

static void check_changes(const struct change *cases, size_t count, void (*change)(char *, size_t))
{
    for (size_t i = 0; i < count; i++) {
        char text[ROOM];
        snprintf(text, sizeof text, "%s", cases[i].before);
        for (int pass = 0; pass < 2; pass++) { /* text can come by twice */
            change(text, sizeof text);
            assert_string_equal(text, cases[i].after ? cases[i].after : cases[i].before);
        }
        for (size_t size = 8; size <= strlen(cases[i].before) + 1; size++) {
            memset(text, '#', sizeof text);
            snprintf(text, size, "%s", cases[i].before);
            change(text, size);
            assert_true(strnlen(text, size) < size && text[size] == '#');
        }
    }
}

static void disarm_text(char *text, size_t size)
{
    (void)size;
    stranger_disarm_text(text);
}

static void hide_secrets(char *text, size_t size)
{
    (void)url_hide_secrets(text, size);
}

static void hide_path_keys(char *text, size_t size)
{
    (void)url_hide_path_keys(text, size);
}

static void test_text_for_people(void **state)
{
    static const struct change cases[] = {
        {"`touch x`", "'touch x'"}, {"a\nb\033[2J", "a?b?[2J"},
        {"a\xc2\x9b-", "a?\?-"},    {"a\xd8\x9cz", "a??z"},
        {"a\xffz", "a?z"},          {"Z\xc3\xbcrich \xe2\x9d\xa4\xef\xb8\x8f | R&D <1%>", NULL},
    };
    (void)state;
    check_changes(cases, COUNT(cases), disarm_text);
}

static void test_names_for_programs(void **state)
{
    static const struct change cases[] = {
        {"v0.4.14+build_1", NULL},
        {"V2 (beta) - Bob's", NULL},
        {"release/v1..2", NULL},
        {"../../etc", "%2E./%2E./etc"},
        {"a/..", "a/%2E."},
        {".", "%2E"},
        {"/bin/sh", "%2Fbin/sh"},
        {"-rf --all ~root", "%2Drf %2D-all %7Eroot"},
        {"a;b|c&d$(e)`f`>g", "a%3Bb%7Cc%26d%24(e)%60f%60%3Eg"},
    };
    (void)state;
    check_changes(cases, COUNT(cases), stranger_escape_name);
}

static void test_urls_for_programs(void **state)
{
    static const struct change cases[] = {
        {"https://example.org/a-b/x.zip//bin?a=1&b=2", NULL},
        {"ghcr.io/x/y@sha256:00", NULL},
        {"--host=tcp://x@y", "%2D-host=tcp://x@y"},
        {"https://example.org/$(x); y", "https://example.org/%24(x)%3B%20y"},
    };
    (void)state;
    check_changes(cases, COUNT(cases), stranger_escape_url);
}

static void test_secrets_in_urls(void **state)
{
    static const struct change cases[] = {
        {"http://me:secret@host/x: refused", "http://***@host/x: refused"},
        {"a https://t@h b tcp://u:p@ss@h:1", "a https://***@h b tcp://***@h:1"},
        {"https://me:pa/ss@host/x", "https://***@host/x"},
        {"https://h/x?a=1&Access_Token=s&X-Amz-Signature=secret: 404",
         "https://h/x?a=1&Access_Token=***&X-Amz-Signature=***: 404"},
        {"{\"any\":\"https://h/?key=secret\"}", "{\"any\":\"https://h/?key=***\"}"},
        {"https://h/x?checksum=sha256:00&archive=false", NULL},
        {"http://[::1]:26657/a@b", NULL},
        /* None of these can pass for a URL of the host behind its "@". */
        {"https://bad.example:443/x@good.example", NULL},
        {"https://bad.example:/x@good.example", NULL},
        {"https://bad.example#@good.example", NULL},
    };
    struct fault fault;
    (void)state;
    check_changes(cases, COUNT(cases), hide_secrets);
    (void)fault_set(&fault, "%s", cases[0].before);
    assert_string_equal(fault.text, cases[0].after);
}

static void test_keys_in_paths(void **state)
{
    static const struct change cases[] = {
        {"https://rpc.example/cosmos/0123456789abcdef0123456789abcdef/",
         "https://rpc.example/cosmos/***/"},
        {"https://rpc.example/123e4567-e89b-12d3-a456-426614174000", "https://rpc.example/***"},
        {"https://a123456789012345678901234.example/cosmoshub-mainnet-archive-4/rpc", NULL},
    };
    (void)state;
    check_changes(cases, COUNT(cases), hide_path_keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text_for_people),   cmocka_unit_test(test_names_for_programs),
        cmocka_unit_test(test_urls_for_programs), cmocka_unit_test(test_secrets_in_urls),
        cmocka_unit_test(test_keys_in_paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
