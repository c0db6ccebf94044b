/* Tests that an exported state is read in every form in which people have it as a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>
#include <zlib.h>

#include "proto/base/encoding.h"
#include "tests/proto/genesis_text.h"

#define PATH "genesis_saved.json"
#define LOG "12:35PM INF asserting crisis invariants inv=1/13 module=x/crisis\n"
#define LOG_JSON "{\"level\":\"info\",\"module\":\"x/crisis\",\"message\":\"asserting\"}\n"

/* Writes the text to PATH, in this mode of gzopen(). */
static void write_test_file(const char *text, size_t size, const char *mode)
{
    gzFile file = gzopen(PATH, mode); /* "T" writes it plain, otherwise compressed */
    assert_non_null(file);
    assert_int_equal(gzwrite(file, text, (unsigned)size), size);
    assert_int_equal(gzclose(file), Z_OK);
}

/* Asserts that PATH can be read, and has the three validators of sample_full(). */
static void assert_file_has_sample(const char *what)
{
    struct genesis genesis;
    struct fault fault;
    if (!genesis_read(state_open(PATH, &fault), &genesis, &fault))
        fail_msg("%s: %s", what, fault.text);
    assert_int_equal(genesis.record_count, 3);
    assert_int_equal(genesis.records[1].status, STATUS_PAUSED);
    assert_true(genesis.records[0].sequence > 0); /* set by the second pass */
    genesis_clear(&genesis);
}

/* The genesis is found among log lines and in RPC replies, compressed or not. */
static void texts_around(void **state)
{
    static const char *const around[][2] = {
        {"", ""},
        {"\xef\xbb\xbf", ""},
        {LOG LOG LOG, ""},
        {LOG_JSON LOG, "\n"},
        {"\n\n", "\r\n" LOG "\n" LOG},
        {"// exported today\n", ""},
        {"{\"jsonrpc\":\"2.0\",\"id\":-1,\"result\":{\"genesis\":", "}}\n"},
        {"{\"genesis\":", "}"},
    };
    struct text full = sample_full();
    for (size_t i = 0; i < sizeof around / sizeof around[0]; i++) {
        struct text text = {0};
        text_add(&text, "%s", around[i][0]);
        for (size_t at = 0; at < full.size; at += 256)
            text_add(&text, "%.256s", full.data + at);
        text_add(&text, "%s", around[i][1]);
        write_test_file(text.data, text.size, "wT");
        assert_file_has_sample(around[i][0]);
        write_test_file(text.data, text.size, "w");
        assert_file_has_sample("packed");
        text_clear(&text);
    }
    text_clear(&full);
    (void)state;
}

/* A genesis in UTF-16 of either byte order is read. */
static void utf16(void **state)
{
    struct text full = sample_full();
    for (size_t big = 0; big < 2; big++) {
        char *wide = calloc(full.size + 1, 2);
        assert_non_null(wide);
        memcpy(wide, big ? "\xfe\xff" : "\xff\xfe", 2);
        for (size_t i = 0; i < full.size; i++) {
            assert_in_range(full.data[i], 1, 0x7f);
            wide[2 * i + 2 + big] = full.data[i];
        }
        write_test_file(wide, 2 * full.size + 2, "wT");
        assert_file_has_sample("UTF-16");
        free(wide);
    }
    text_clear(&full);
    (void)state;
}

/* A genesis is joined from the replies of /genesis_chunked. */
static void in_parts(void **state)
{
    struct text full = sample_full(), parts = {0};
    char data[8192];
    for (size_t at = 0, part = 0; part < 2; part++) {
        size_t size = part == 0 ? 3000 : full.size - 3000;
        assert_true(size < 6000);
        base64_encode((const uint8_t *)full.data + at, size, data);
        text_add(&parts, "{\"id\":-1,\"result\":{\"chunk\":\"%zu\",\"total\":\"2\",\"data\":\"",
                 part);
        for (size_t i = 0; i < strlen(data); i += 256)
            text_add(&parts, "%.256s", data + i);
        text_add(&parts, "\"}}\n");
        at += size;
    }
    write_test_file(parts.data, parts.size, "wT");
    assert_file_has_sample("/genesis_chunked");
    text_clear(&full);
    text_clear(&parts);
    (void)state;
}

/* A folder that was packed with tar -czf is refused, with advice on how to unpack it. */
static void an_archive(void **state)
{
    struct genesis genesis;
    char block[512] = "genesis.json";
    struct fault fault;
    memcpy(block + 257, "ustar", 5);
    write_test_file(block, sizeof block, "w");
    assert_false(genesis_read(state_open(PATH, &fault), &genesis, &fault));
    assert_non_null(strstr(fault.text, "tar -xf"));
    (void)state;
}

/* A file that is not a whole genesis is refused with a message that says what it is. */
static void what_it_is_instead(void **state)
{
    static const char *const cases[][2] = {
        {"{\"jsonrpc\":\"2.0\",\"id\":-1,\"result\":{\"chunk\":\"1\",\"total\":\"5\","
         "\"data\":\"eyJh\"}}",
         "part after part is expected"},
        {"{\"chain_id\":\"caf\xe9\"}", "not in UTF-8"},
        {"{\"chain_id\":\"a\"}\n{\"chain_id\":\"b\"}", "the JSON ends here"},
        {LOG LOG, "none of its lines begins a genesis"},
        {"[\n{\"chain_id\":\"a\"}]", "the JSON ends here"},
        {"", "empty"},
        {"PK\x03\x04", "ZIP archive"},
        {"\xfd"
         "7zXZ",
         "unxz"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct genesis genesis;
        struct fault fault;
        write_test_file(cases[i][0], strlen(cases[i][0]), "wT");
        assert_false(genesis_read(state_open(PATH, &fault), &genesis, &fault));
        if (!strstr(fault.text, cases[i][1]))
            fail_msg("%s\n  is refused with: %s", cases[i][0], fault.text);
    }
    (void)state;
}

static int remove_test_file(void **state)
{
    (void)state;
    return unlink(PATH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_around),       cmocka_unit_test(utf16),
        cmocka_unit_test(in_parts),           cmocka_unit_test(an_archive),
        cmocka_unit_test(what_it_is_instead),
    };
    return cmocka_run_group_tests(tests, NULL, remove_test_file);
}
