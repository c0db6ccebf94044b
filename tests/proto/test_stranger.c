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
#define KEY "0123456789abcdef0123456789abcdef"
#define HASH "89abcdef" KEY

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

static void hide_in_address(char *text, size_t size)
{
    (void)url_hide_in_address(text, size);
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
         "https://h/x?a=***&Access_Token=***&X-Amz-Signature=***: 404"},
        {"{\"any\":\"https://h/?key=secret\"}", "{\"any\":\"https://h/?key=***\"}"},
        {"https://h/x?checksum=sha256:00&archive=false", NULL},
        {"see 'https://h/?4f9c2b7e'.", "see 'https://h/?***'."},
        {"https://h/?id=x&checksum=file:https://u:p@h/sums?k=1",
         "https://h/?id=***&checksum=file:https://***@h/sums?k=***"},
        {"curl 'http://localhost:26657/block?height=5'", NULL},
        {"Post \"https://me:hunt...", "Post \"https://***..."},
        {"http://localhost:266...", NULL},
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
        {"https://rpc.example/" HASH "/", "https://rpc.example/***/"},
        {"https://rpc.example/apikey=" KEY "/status", "https://rpc.example/apikey=***"},
        {"https://rpc.example/v2/aB-dEfGhIjKlM_nOpQrStUvWxYzAbC", "https://rpc.example/v2/***"},
        {"https://h/key-123e4567-e89b-12d3-a456-42f6b4a7c0d0", "https://h/***"},
        {"https://rpc.example/0123456789ab...", "https://rpc.example/***..."},
        {"https://files.example/" KEY "/noded.tar.gz", "https://files.example/***/noded.tar.gz"},
        {"https://files.example/" HASH "/noded.tar.gz: 404", NULL},
        {"https://files.example/" HASH "/noded?checksum=sha256:" HASH, NULL},
        {"https://github.com/a/b/releases/download/v19.2.0-rc1/gaiad-" HASH "-linux-amd64", NULL},
        {"https://files.example/gaiad-hotfix-2027-01-05/sekaid-linux-amd64-3f2a9c1", NULL},
        {"https://ipfs.example/ipfs/bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgt", NULL},
        {"unix:///var/lib/docker/volumes/" KEY "/signer.sock", NULL},
    };
    static const struct change addresses[] = {{"me:x@rpc.example/" KEY, "***@rpc.example/***"}};
    (void)state;
    check_changes(cases, COUNT(cases), hide_secrets);
    check_changes(addresses, COUNT(addresses), hide_in_address);
}

static void test_values_of_secret_names(void **)
{
    static const struct change cases[] = {
        {"host=db password=hunter2 sslmode=off", "host=db password=*** sslmode=off"},
        {"PGPASSWORD='a b' DB_PASS=a&b,c x", "PGPASSWORD='***' DB_PASS=*** x"},
        {"{\"api_key\": \"a\\\"b\", \"n\":1}", "{\"api_key\": \"***\", \"n\":1}"},
        {"err=\"bad {\\\"token\\\":\\\"abc\\\"}\"", "err=\"bad {\\\"token\\\":\\\"***\\\"}\""},
        {"auth.secret = \"abc\"", "auth.secret = \"***\""},
        {"{User:anna Password:hunter}", "{User:anna Password:***}"},
        {"Authorization: Bearer abc failed", "Authorization: Bearer *** failed"},
        {"X-Api-Key: hunter2", "X-Api-Key: ***"},
        {"noded --db-password hunter2 --token=a", "noded --db-password *** --token=***"},
        {"license_key=" KEY, "license_key=***"},
        {"password= sslmode=off", NULL},
        {"notify.matrix_token: cannot be read; web.token_file = /etc/t0ken", NULL},
        {"/etc/stagger/token:12: invalid token: expired", NULL},
        {"store key=bank pub_key=" KEY " hash=" HASH, NULL},
        {"stagger tx join --key validator1 --passphrase-file /etc/p4ssphrase", NULL},
        {"PWD=/home/node bypass=true", NULL},
    };
    check_changes(cases, COUNT(cases), hide_secrets);
}

static void test_a_cut_leaves_no_half_of_a_secret(void **)
{
    static const char text[] = "Post \"https://anna:hunter2hunter2@rpc.example/" KEY "\": refused";
    char shown[sizeof text];
    for (size_t size = 4; size <= sizeof shown; size++) {
        text_shown(text, shown, size);
        assert_null(strstr(shown, "hunt"));
        assert_null(strstr(shown, "012345"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text_for_people),
        cmocka_unit_test(test_names_for_programs),
        cmocka_unit_test(test_urls_for_programs),
        cmocka_unit_test(test_secrets_in_urls),
        cmocka_unit_test(test_keys_in_paths),
        cmocka_unit_test(test_values_of_secret_names),
        cmocka_unit_test(test_a_cut_leaves_no_half_of_a_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
