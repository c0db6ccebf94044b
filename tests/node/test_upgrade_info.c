/* Tests parsing an upgrade plan's `info`, in the forms that real chains have used: it gives the
 * binary's URL, or one line about what is wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/binary/plan_info.h"
#include "proto/query/query.h"

#define SUM "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define SHA512                                                                                     \
    "cf83e1357eefb8bdf1542850d66d8007d620e4050b5715dc83f4a921d36ce9ce"                             \
    "47d0d13c5d85f2b0ff8318d2877eec2f63b931bd47417a81a538327af927da3e"
#define BIN "https://example.org/dcl/releases/download/v1.6.0/dcld"

struct row {
    const char *info;
    enum plan_info_kind kind;
    const char *url, *checksum; /* "sha256:...", "" for none */
    const char *says;           /* part of the fault */
};

static const struct row rows[] = {
    /* DCL and the documents of Cosmos SDK */
    {"{\"binaries\":{\"linux/amd64\":\"" BIN "?checksum=sha256:" SUM "\"}}", PLAN_INFO_BINARY, BIN,
     "sha256:" SUM, ""},
    {"{\"binaries\":{\"linux/arm64\":\"https://a.org/arm\",\"linux/amd64\":\"" BIN "\",\"any\":"
     "\"https://a.org/any\"}}",
     PLAN_INFO_BINARY, BIN, "", ""},
    {"{\"binaries\":{\"darwin/arm64\":\"https://a.org/mac\",\"any\":\"" BIN "\"}}",
     PLAN_INFO_BINARY, BIN, "", ""},
    {"\n  { \"binaries\" : { \"linux/amd64\" : \"" BIN "\" } }\r\n", PLAN_INFO_BINARY, BIN, "", ""},
    {"{\"Binaries\":{\"any\":\"" BIN "\"},\"notes\":\"x\"}", PLAN_INFO_BINARY, BIN, "", ""},
    /* checksums */
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=" SUM "\"}}", PLAN_INFO_BINARY, BIN, "sha256:" SUM,
     ""},
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=sha512%3A" SHA512 "\"}}", PLAN_INFO_BINARY, BIN,
     "sha512:" SHA512, ""},
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=md5:D41D8CD98F00B204E9800998ECF8427E\"}}",
     PLAN_INFO_BINARY, BIN, "md5:d41d8cd98f00b204e9800998ecf8427e", ""},
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=sha256:1234\"}}", PLAN_INFO_INVALID, "", "",
     "expected sha256: and 64 hex digits"},
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=\"}}", PLAN_INFO_INVALID, "", "",
     "expected sha256:"},
    {"{\"binaries\":{\"any\":\"" BIN "?checksum=sha256:%zz\"}}", PLAN_INFO_INVALID, "", "",
     "cannot be read"},
    /* the server's parameters stay, and go-getter's are removed */
    {"{\"binaries\":{\"any\":\"" BIN "?token=a&archive=false&checksum=" SUM "&part=2#top\"}}",
     PLAN_INFO_BINARY, BIN "?token=a&part=2", "sha256:" SUM, ""},
    {"{\"binaries\":{\"any\":\"https://a.org/x.tar.gz//bin/sub?checksum=" SUM "\"}}",
     PLAN_INFO_BINARY, "https://a.org/x.tar.gz", "sha256:" SUM, ""},
    /* a URL of the JSON object */
    {" https://example.org/plan.json?checksum=sha256:" SUM "\n", PLAN_INFO_INDIRECT,
     "https://example.org/plan.json", "sha256:" SUM, ""},
    /* plain text for people */
    {"", PLAN_INFO_NONE, "", "", ""},
    {" \n", PLAN_INFO_NONE, "", "", ""},
    {"Upgrade to v1.6.0", PLAN_INFO_NONE, "", "", ""},
    {"https://example.org/notes has what is new", PLAN_INFO_NONE, "", "", ""},
    {"{}", PLAN_INFO_NONE, "", "", "binaries"},
    {"{\"binaries\":{}}", PLAN_INFO_NONE, "", "", "binaries"},
    /* failed attempts to specify a binary */
    {"{\"binaries\":{\"linux/arm64\":\"https://a.org/arm\"}}", PLAN_INFO_INVALID, "", "",
     "neither linux/amd64 nor any"},
    {"{\"binaries\":{\"any\":7}}", PLAN_INFO_INVALID, "", "", "neither"},
    {"{'binaries':{'any':'" BIN "'}}", PLAN_INFO_INVALID, "", "", "not JSON"},
    {"{\\\"binaries\\\":{}}", PLAN_INFO_INVALID, "", "", "not JSON"},
    {"{\"binaries\":{\"any\":\"git::https://github.com/a/b.git\"}}", PLAN_INFO_INVALID, "", "",
     "only http:// and https://"},
    {"{\"binaries\":{\"any\":\"/usr/bin/dcld\"}}", PLAN_INFO_INVALID, "", "", "only http://"},
    {"{\"binaries\":{\"any\":\"https://a.org/a b\"}}", PLAN_INFO_INVALID, "", "",
     "no such characters"},
};

/* Each `info` in the table gives the expected kind, URL and checksum, or the expected error. */
static void test_forms(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct row *row = &rows[i];
        struct plan_info_source source;
        struct fault fault = {""};
        char checksum[PLAN_INFO_CHECKSUM_MAX + 10] = "";
        enum plan_info_kind kind = plan_info_find_binary(row->info, "linux/amd64", &source, &fault);
        if (kind != row->kind)
            fail_msg("%s: kind %d, expected %d: %s", row->info, (int)kind, (int)row->kind,
                     fault.text);
        if (*row->says)
            assert_non_null(strstr(fault.text, row->says));
        if (kind != PLAN_INFO_BINARY && kind != PLAN_INFO_INDIRECT)
            continue;
        if (*source.kind)
            snprintf(checksum, sizeof checksum, "%s:%s", source.kind, source.checksum);
        assert_string_equal(source.url, row->url);
        assert_string_equal(checksum, row->checksum);
    }
}

static void test_url_options_are_parsed(void **state)
{
    struct plan_info_source source;
    struct fault fault;
    (void)state;
    assert_true(
        plan_info_parse_address("https://a.org/x.zip//bin/sub/?archive=false", &source, &fault));
    assert_string_equal(source.folder, "bin/sub");
    assert_true(source.plain);
    assert_true(plan_info_parse_address(
        "HTTPS://a.org/x?archive=zip&checksum=file:https://a.org/sums", &source, &fault));
    assert_string_equal(source.list, "https://a.org/sums");
    assert_false(source.plain);
    assert_string_equal(source.kind, "");
    assert_false(plan_info_parse_address("https://a.org/x?checksum=file:/a/list", &source, &fault));
}

static void test_url_length_limit_is_exact(void **state)
{
    static char text[3 * PLAN_INFO_URL_MAX];
    struct plan_info_source source;
    struct fault fault;
    (void)state;
    for (size_t length = PLAN_INFO_URL_MAX - 40; length < PLAN_INFO_URL_MAX + 40; length++) {
        memset(text, 'a', length);
        text[length] = '\0';
        memcpy(text, "https://a/", 10);
        enum plan_info_kind kind = plan_info_find_binary(text, "linux/amd64", &source, &fault);
        assert_int_equal(kind, length < PLAN_INFO_URL_MAX ? PLAN_INFO_INDIRECT : PLAN_INFO_INVALID);
    }
}

/* URLs for every platform make a long text. It is read up to a limit, which the error states. */
static void test_long_info_is_read_up_to_limit(void **state)
{
    static char text[QUERY_INFO_MAX];
    struct plan_info_source source;
    struct fault fault;
    (void)state;
    size_t size =
        (size_t)snprintf(text, sizeof text, "{\"binaries\":{\"any\":\"" BIN "\"},\"x\":\"");
    memset(text + size, 'x', sizeof text - size);
    memcpy(text + sizeof text - 20, "\"}", 3);
    assert_int_equal(plan_info_find_binary(text, "linux/amd64", &source, &fault), PLAN_INFO_BINARY);
    memcpy(text + sizeof text - 20, "xxxxxxxxxxxxxxxx...", 20);
    assert_int_equal(plan_info_find_binary(text, "linux/amd64", &source, &fault),
                     PLAN_INFO_INVALID);
    assert_non_null(strstr(fault.text, "longer than 16383 bytes"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms),
        cmocka_unit_test(test_url_options_are_parsed),
        cmocka_unit_test(test_url_length_limit_is_exact),
        cmocka_unit_test(test_long_info_is_read_up_to_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
