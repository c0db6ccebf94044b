/* The text of replies before anyone reads values: limits, JSON and the envelope. */
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/rpc/kinds.h"
#include "node/rpc/reply.h"
#include "node/rpc/rpc.h"

#define HEAD "{\"jsonrpc\":\"2.0\",\"id\":7,"

/* --- limits and JSON --- */

static bool is_parsed(const char *text, size_t size, const char *words)
{
    struct fault fault = {""};
    json_t *tree = rpc_parse(text, size, &fault);
    bool good = tree != NULL;
    json_decref(tree);
    if (!good && strstr(fault.text, words) == NULL)
        fail_msg("\"%s\" has no \"%s\"", fault.text, words);
    return good;
}

static void test_limits(void **state)
{
    static const char *const quoted[] = {
        "[\"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[\"]",
        "[\"\\\\\\\"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[\\\\\",-1]",
        "[-0.5,\"-0\"]",
    };
    char text[RPC_DEPTH_MAX * 2 + 3];
    (void)state;
    memset(text, '[', RPC_DEPTH_MAX + 1);
    memset(text + RPC_DEPTH_MAX + 1, ']', RPC_DEPTH_MAX + 1);
    assert_true(is_parsed(text + 1, RPC_DEPTH_MAX * 2, ""));
    assert_false(is_parsed(text, RPC_DEPTH_MAX * 2 + 2, "nests deeper than 32"));
    for (size_t i = 0; i < sizeof quoted / sizeof quoted[0]; i++)
        assert_true(is_parsed(quoted[i], strlen(quoted[i]), ""));
    assert_false(is_parsed("[-0]", 4, "the number -0"));
    assert_false(is_parsed("[\"-0", 4, "is not JSON"));
}

/* --- memory --- */

/* Returns `begin`, `count` times `piece`, and `end`, to be freed. A %zu in the piece is its number. */
static char *repeat_piece(const char *begin, const char *piece, size_t count, const char *end)
{
    char *text;
    size_t size;
    const char *number = strstr(piece, "%zu");
    FILE *file = open_memstream(&text, &size);
    fputs(begin, file);
    for (size_t i = 0; i < count; i++)
        if (number)
            fprintf(file, "%.*s%zu%s", (int)(number - piece), piece, i, number + strlen("%zu"));
        else
            fputs(piece, file);
    fputs(end, file);
    assert_int_equal(fclose(file), 0);
    return text;
}

static const struct {
    const char *begin, *piece, *end;
} shapes[] = {
    {"[", "{},", "0]"},
    {"[", "[],", "0]"},
    {"[", "0,", "0]"},
    {"[", "\"\",", "0]"},
    {"[", "[[[[{\"a\":{\"b\":1.5}}]]]],", "0]"},
    {"{", "\"%zu\":0,", "\"\":0}"},
    {"{", "\"%zu\":\"\",", "\"\":0}"},
};

static size_t allocated, allocated_most;

static void *allocate_counted(size_t size)
{
    void *memory = malloc(size);
    allocated += malloc_usable_size(memory) + sizeof(size_t);
    allocated_most = allocated > allocated_most ? allocated : allocated_most;
    return memory;
}

static void free_counted(void *memory)
{
    allocated -= memory ? malloc_usable_size(memory) + sizeof(size_t) : 0;
    free(memory);
}

static void test_no_tree_takes_more_than_was_measured(void **state)
{
    (void)state;
    json_set_alloc_funcs(allocate_counted, free_counted);
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        /* Lists and objects have just doubled their room at this count. */
        char *text = repeat_piece(shapes[i].begin, shapes[i].piece, 8193, shapes[i].end);
        struct sieve sieve = {.memory = 0};
        assert_int_equal(sieve_pass(&sieve, text, strlen(text), NULL), strlen(text));
        allocated_most = 0;
        assert_true(is_parsed(text, strlen(text), ""));
        assert_in_range(sieve.memory, allocated_most + strlen(text), 3 * allocated_most);
        free(text);
    }
    json_set_alloc_funcs(malloc, free);
}

static void test_wide_texts_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        char *text = repeat_piece(shapes[i].begin, shapes[i].piece, 600000, shapes[i].end);
        assert_false(is_parsed(text, strlen(text), "more than 32 MB of memory"));
        free(text);
    }
}

#define A16 "AAAAAAAAAAAAAAAA"
#define A64 A16 A16 A16 A16
#define A256 A64 A64 A64 A64

static void test_true_replies_of_large_chains_fit(void **state)
{
    static const struct {
        const char *kind, *begin, *piece;
        size_t count;
    } replies[] = {
        {"block", "{\"txs\":[", "\"" A256 A64 A16 "\",", 85000},
        {RPC_BLOCK_WITHOUT_TXS, "{\"txs\":[", "\"" A256 A256 "\",", 120000},
        {"commit", "{\"signatures\":[",
         "{\"block_id_flag\":2,\"validator_address\":\"" A16 A16
         "AAAAAAAA\",\"timestamp\":\"" A16 A16 "\",\"signature\":\"" A64 A16 "AAAAAAAA\"},",
         REPLY_MEMBERS_MAX},
        {"block_results", "{\"txs_results\":[",
         "{\"code\":0,\"data\":\"" A64 "\",\"log\":\"\",\"info\":\"\",\"gas_wanted\":\"200000\","
         "\"gas_used\":\"100000\",\"events\":[\"" A256 A256 A256 "\"],\"codespace\":\"\"},",
         25000},
        {"consensus_state", "{\"prevotes\":[", "\"" A64 A64 A16 A16 "\",", 200 * 2 * 350},
    };
    struct fault fault;
    (void)state;
    for (size_t i = 0; i < sizeof replies / sizeof *replies; i++) {
        struct sieve sieve = {.limit = rpc_kind_find(replies[i].kind).limit};
        (void)sieve_pass(&sieve, replies[i].begin, strlen(replies[i].begin), NULL);
        for (size_t k = 0; k < replies[i].count; k++)
            (void)sieve_pass(&sieve, replies[i].piece, strlen(replies[i].piece), NULL);
        if (!sieve_check_limit(&sieve, &fault))
            fail_msg("%s: %zu bytes: %s", replies[i].kind, sieve.memory, fault.text);
    }
}

/* Returns what a sieve for block_results keeps of a text that arrives in pieces of this size, to be freed. */
static char *pass_in_pieces(const char *text, size_t piece)
{
    struct sieve sieve = {.limit = rpc_kind_find("block_results").limit};
    size_t size = strlen(text), kept = 0;
    char *out = calloc(1, size + 1);
    for (size_t at = 0; at < size; at += piece)
        kept += sieve_pass(&sieve, text + at, size - at < piece ? size - at : piece, out + kept);
    return out;
}

static void test_unread_parts_arrive_empty(void **state)
{
    static const char *const cases[][2] = {
        {"{\"events\" : [{\"a\":\"]\\\"}\"},[\"\\\\\"]],\"b\":[1]}", "{\"events\" : [],\"b\":[1]}"},
        {"[{\"events\":{\"events\":[1]}},[2]]", "[{\"events\":{}},[2]]"},
        {"[{\"events\":null},[2]]", NULL},
        {"{\"a\":\"events\",\"b\":[\"events\",[1]],\"events2\":[1],\"event\":[1]}", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        for (size_t piece = 1; piece <= strlen(cases[i][0]); piece++) {
            char *kept = pass_in_pieces(cases[i][0], piece);
            assert_string_equal(kept, cases[i][1] ? cases[i][1] : cases[i][0]);
            free(kept);
        }
}

static void test_a_log_is_cut_between_characters(void **state)
{
    static const char piece[] = "a\\\"\\ud83d\\ude00\xe4\xb8\x96\\\\";
    (void)state;
    for (size_t shift = 0; shift < sizeof piece; shift++) {
        char *begin = repeat_piece("{\"log\":\"", "x", shift, "");
        char *text = repeat_piece(begin, piece, 1000, "\",\"code\":5}");
        char *kept = pass_in_pieces(text, 7);
        json_t *whole = json_loads(text, 0, NULL), *cut = json_loads(kept, 0, NULL);
        assert_in_range(strlen(kept), SIEVE_CUT_BYTES, SIEVE_CUT_BYTES + 50);
        assert_int_equal(in_number(cut, "code"), 5);
        assert_memory_equal(in_text(cut, "log"), in_text(whole, "log"),
                            strlen(in_text(cut, "log")));
        json_decref(whole);
        json_decref(cut);
        free(begin);
        free(text);
        free(kept);
    }
}

static void test_json(void **state)
{
    static const struct {
        const char *text, *words;
    } wrong[] = {
        {"", "is empty"},
        {" ", "is not JSON"},
        {"1", "is not JSON"},
        {"{}x", "is not JSON at byte 3"},
        {"{} {}", "is not JSON"},
        {"{\"a\":1,\"a\":1}", "duplicate object key"},
        {"{\"a\":1,\"\\u0061\":1}", "duplicate object key"},
        {"{\"a\":01}", "is not JSON"},
        {"{\"a\":+1}", "is not JSON"},
        {"{\"a\":.5}", "is not JSON"},
        {"{\"a\":1e999}", "is not JSON"},
        {"{\"a\":99999999999999999999}", "is not JSON"},
        {"{\"a\":NaN}", "is not JSON"},
        {"{'a':1}", "is not JSON"},
        {"{\"a\":1,}", "is not JSON"},
        {"{\"a\":\"\xff\"}", "is not JSON"},
        {"{\"a\":\"\xc0\x80\"}", "is not JSON"},
        {"{\"a\":\"\\ud800\"}", "is not JSON"},
        {"{\"a\":\"\n\"}", "is not JSON"},
        {"{\"a\\u0000\":1}", "is not JSON"},
        {"\xef\xbb\xbf{}", "is not JSON"},
        {"{\"a\":1/**/}", "is not JSON"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        if (is_parsed(wrong[i].text, strlen(wrong[i].text), wrong[i].words))
            fail_msg("%s is parsed", wrong[i].text);
    assert_false(is_parsed("{}\0", 3, "is not JSON"));
    assert_true(is_parsed("{\"a\":\"\\u0000\"}", 14, ""));
}

/* --- the envelope --- */

/* "result", "code message data", or the fault */
static void read_envelope(const char *text, char words[FAULT_MAX])
{
    struct rpc_envelope envelope;
    struct fault fault = {""};
    json_t *tree = rpc_parse(text, strlen(text), &fault);
    assert_non_null(tree);
    if (!rpc_envelope(tree, 7, &envelope, &fault))
        (void)snprintf(words, FAULT_MAX, "%s", fault.text);
    else if (envelope.result != NULL)
        (void)snprintf(words, FAULT_MAX, "result");
    else
        (void)snprintf(words, FAULT_MAX, "%d %s %s", (int)envelope.error_code,
                       envelope.error_message, envelope.error_data);
    json_decref(tree);
}

static void test_envelope(void **state)
{
    static const struct {
        const char *text, *words;
    } replies[] = {
        {HEAD "\"result\":{}}", "result"},
        {HEAD "\"result\":null}", "result"},
        {HEAD "\"error\":{\"code\":-1,\"message\":\"m\",\"data\":\"d\"}}", "-1 m d"},
        {HEAD "\"error\":{\"code\":-1,\"message\":\"m\"}}", "-1 m "},
        {HEAD "\"error\":{\"code\":-1,\"message\":\"m\",\"dats\":\"d\"}}",
         "reply.error: data is missing, and \"dats\" is not known"},
        {HEAD "\"error\":{\"code\":-1,\"message\":\"m\",\"data\":5}}",
         "reply.error.data: is not text"},
        {HEAD "\"error\":{\"code\":-1.5,\"message\":\"m\"}}",
         "reply.error.code: is not a whole number"},
        {HEAD "\"error\":{\"code\":-1,\"message\":null}}", "reply.error.message: is not text"},
        {HEAD "\"error\":{\"message\":\"m\"}}", "reply.error.code: is missing"},
        {HEAD "\"error\":{\"code\":1}}", "reply.error.message: is missing"},
        {HEAD "\"error\":null}", "reply.error: is null, expected an object"},
        {HEAD "\"error\":{},\"result\":{}}", "reply: has both result and error"},
        {HEAD "\"resalt\":{}}", "reply: has neither result nor error"},
        {"{\"jsonrpc\":\"2.0\",\"id\":8,\"result\":{}}", "reply: its id is not 7, the request's"},
        {"{\"jsonrpc\":\"2.0\",\"id\":\"7\",\"result\":{}}",
         "reply: its id is not 7, the request's"},
        {"{\"jsonrpc\":\"2.0\",\"id\":-1,\"result\":{}}", "reply: its id is not 7, the request's"},
        {"{\"jsonrpc\":\"2.0\",\"id\":null,\"error\":{\"code\":1,\"message\":\"m\"}}", "1 m "},
        {"{\"jsonrpc\":\"2.0\",\"id\":8,\"error\":{\"code\":1,\"message\":\"m\"}}",
         "reply: its id is not 7, the request's"},
        {"{\"id\":7,\"result\":{}}", "reply.jsonrpc: is missing"},
        {"{\"jsonrpc\":2.0,\"id\":7,\"result\":{}}", "reply.jsonrpc: is a number, expected text"},
        {"[]", "reply: is a list, expected an object"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof replies / sizeof replies[0]; i++) {
        char words[FAULT_MAX];
        read_envelope(replies[i].text, words);
        if (strcmp(words, replies[i].words) != 0)
            fail_msg("%s: \"%s\"", replies[i].text, words);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_no_tree_takes_more_than_was_measured),
        cmocka_unit_test(test_wide_texts_are_refused),
        cmocka_unit_test(test_unread_parts_arrive_empty),
        cmocka_unit_test(test_a_log_is_cut_between_characters),
        cmocka_unit_test(test_true_replies_of_large_chains_fit),
        cmocka_unit_test(test_json),
        cmocka_unit_test(test_envelope),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
