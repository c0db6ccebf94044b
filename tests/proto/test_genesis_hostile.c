/* Genesis files that nobody should have to read: cut off, damaged, large, too deep. Each gives an
 * error line or a genesis, in bounded memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/support/effort.h"
#include "tests/proto/genesis_text.h"

#define ROOM 128
#define MB ((size_t)1 << 20)

/* Whatever the text: a genesis that holds, or one line about it. */
static bool read_anyhow(const struct text *text)
{
    struct genesis genesis;
    struct fault fault;
    bool read = sample_read(text, &genesis, &fault);
    if (read) {
        assert_true(genesis.record_count >= 1 && genesis.chain_id[0] != '\0');
        assert_true(genesis.initial_height >= 1);
        genesis_clear(&genesis);
    } else {
        assert_null(genesis.records);
        assert_int_equal(strncmp(fault.text, "g.json: ", 8), 0);
        assert_ptr_equal(strchr(fault.text, '\n'), NULL);
        assert_true(strlen(fault.text) > 20);
    }
    return read;
}

static void truncations_check(const struct text *whole)
{
    assert_true(read_anyhow(whole));
    for (size_t size = 0; size < whole->size; size++) {
        /* a copy of just this size, so that reading behind it shows */
        struct text cut = {malloc(size + 1), size, size + 1};
        assert_non_null(cut.data);
        memcpy(cut.data, whole->data, size);
        cut.data[size] = '\0';
        assert_false(read_anyhow(&cut));
        text_clear(&cut);
    }
}

static void test_every_truncation(void **state)
{
    struct text full = sample_full(), small = sample_small(1);
    truncations_check(&full);
    truncations_check(&small);
    text_clear(&full);
    text_clear(&small);
    (void)state;
}

static void test_every_changed_byte(void **state)
{
    struct text text = sample_small(1);
    uint32_t read = 0;
    for (size_t i = 0; i < text.size; i++) {
        char was = text.data[i];
        for (int byte = (int)i % ONE_IN(8); byte < 256; byte += ONE_IN(8)) {
            text.data[i] = (char)byte;
            read += read_anyhow(&text) ? 1 : 0;
        }
        text.data[i] = was;
    }
    /* at least the original at every place, and other digits of the rank */
    assert_true(read > text.size / ONE_IN(8));
    text_clear(&text);
    (void)state;
}

/* In the full sample one change a byte and class of characters: all of them would take minutes. */
static void test_changed_bytes_of_everything(void **state)
{
    static const char OTHERS[] = "\"{}[],:0-9eE+.\\ntx\x01\x7f\x80\xc3\xff";
    struct text text = sample_full();
    for (size_t i = 0; i < text.size; i += ONE_IN(7)) {
        char was = text.data[i];
        for (const char *other = OTHERS; *other != '\0'; other++) {
            text.data[i] = *other;
            read_anyhow(&text);
        }
        text.data[i] = was;
    }
    text_clear(&text);
    (void)state;
}

static void test_brackets(void **state)
{
    static const char *const BEFORE[] = {"", "{\"a\":", "{\"app_state\":{\"customstaking\":"};
    for (size_t i = 0; i < sizeof(BEFORE) / sizeof(BEFORE[0]); i++) {
        struct text text = {0};
        text_add(&text, "%s%0*d", BEFORE[i], 200000, 0);
        memset(text.data + strlen(BEFORE[i]), '[', 200000);
        assert_false(read_anyhow(&text));
        text_clear(&text);
    }
    struct text objects = {0};
    for (int i = 0; i < 2000; i++) {
        text_add(&objects, "{\"app_state\":");
    }
    assert_false(read_anyhow(&objects));
    text_clear(&objects);
    (void)state;
}

static void test_allowed_depth(void **state)
{
    struct fault fault;
    struct genesis genesis;
    for (int depth = 190; depth <= 290; depth += 100) {
        struct text text = sample_small(1);
        text.size--;
        text_add(&text, ",\"deep\":%0*d", depth, 0);
        memset(text.data + text.size - depth, '[', (size_t)depth);
        text_add(&text, "%0*d}", depth, 0);
        memset(text.data + text.size - depth - 1, ']', (size_t)depth);
        assert_int_equal(sample_read(&text, &genesis, &fault), depth == 190);
        if (depth == 190) {
            genesis_clear(&genesis);
        } else {
            assert_non_null(strstr(fault.text, "nested deeper than any genesis (200 levels)"));
        }
        text_clear(&text);
    }
    (void)state;
}

/* --- large files --- */

static size_t peak_kb(void)
{
    struct rusage usage;
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    return (size_t)usage.ru_maxrss;
}

/* Records of people who are no validators, before and behind those who are. */
static void test_large_file_in_little_memory(void **state)
{
    char address[PIECE_MAX];
    struct text before = {0}, piece = {0}, after = sample_small(2);
    text_add(&before, "{\"app_state\":{\"customgov\":{\"identity_records\":[");
    text_add(&piece,
             "{\"id\":\"7\",\"address\":\"%s\",\"key\":\"moniker\",\"value\":\"nobody at all\"},",
             sample_account("kira", 77, address));
    struct text behind =
        text_replaced(&after, "{\"chain_id\":\"small-1\",\"app_state\":{", "{}]},");
    behind.size -= 2;
    text_add(&behind, "},\"chain_id\":\"large-1\"}");
    char path[] = "/tmp/test_genesis.XXXXXX";
    int descriptor = mkstemp(path);
    assert_true(descriptor >= 0);
    FILE *file = fdopen(descriptor, "w");
    assert_non_null(file);
    fputs(before.data, file);
    for (size_t size = 0; size < 96 * MB; size += piece.size)
        fputs(piece.data, file);
    fputs(behind.data, file);
    assert_int_equal(fclose(file), 0);
    size_t peak = peak_kb();
    struct genesis genesis;
    struct fault fault;
    if (!genesis_read(state_open(path, &fault), &genesis, &fault)) {
        fail_msg("%s", fault.text);
    }
    assert_int_equal(unlink(path), 0);
    assert_int_equal(genesis.record_count, 2);
    assert_string_equal(genesis.chain_id, "large-1");
    genesis_clear(&genesis);
    assert_true(peak_kb() - peak < 32 * 1024);
    text_clear(&before);
    text_clear(&piece);
    text_clear(&behind);
    text_clear(&after);
    (void)state;
}

/* --- files --- */

static void path_refused(const char *path, const char *word)
{
    struct genesis genesis;
    struct fault fault;
    assert_false(genesis_read(state_open(path, &fault), &genesis, &fault));
    assert_null(genesis.records);
    assert_ptr_equal(strchr(fault.text, '\n'), NULL);
    assert_int_equal(strncmp(fault.text, path, strlen(path)), 0);
    assert_non_null(strstr(fault.text, word));
}

static void test_no_files(void **state)
{
    char folder[] = "/tmp/test_genesis.XXXXXX", path[ROOM];
    assert_non_null(mkdtemp(folder));
    path_refused(folder, "a folder");
    snprintf(path, sizeof(path), "%s/file", folder);
    path_refused(path, "No such file");
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    fclose(file);
    path_refused(path, "empty");
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(folder), 0);
    path_refused("/dev/null", "empty");
    (void)state;
}

static void test_strange_file_name(void **state)
{
    struct genesis genesis;
    struct fault fault;
    char name[700];
    memset(name, 'n', sizeof(name));
    strcpy(name + sizeof(name) - 10, "end\n.json");
    assert_false(genesis_read(state_open(name, &fault), &genesis, &fault));
    assert_int_equal(strncmp(fault.text, "...nnn", 6), 0);
    assert_non_null(strstr(fault.text, "end?.json: "));
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_truncation),
        cmocka_unit_test(test_every_changed_byte),
        cmocka_unit_test(test_changed_bytes_of_everything),
        cmocka_unit_test(test_brackets),
        cmocka_unit_test(test_allowed_depth),
        cmocka_unit_test(test_large_file_in_little_memory),
        cmocka_unit_test(test_no_files),
        cmocka_unit_test(test_strange_file_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
